"""Splits a ticket into the commands for each device, and gives every other line a status."""

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace

from _mcast_site.model.names import mentions
from ..bundles import InputFileError
from ..outputs.base.terminal_cleanup import quote_depths
from ..outputs.base.text import Line, Prompt, numbered_lines
from . import markup
from .editor import Command
from .markup import Item
from .status import PENDING, LineOutcome, TicketLine, TicketLineStatus

_UNNAMED = frozenset({"", "switch", "router", "mikrotik", "localhost", "config"})
_HOST_NAME = re.compile(r"(?!pre-|post-|step|part|phase|vlan)[a-z].*[\d-]|[A-Z-]+\d")
_HASH = LineOutcome(
    TicketLineStatus.NOT_APPLIED,
    '"#" was read as a comment but may be a prompt; remove it, or replace it with "!" in a comment',
)
_IN_TEXT = LineOutcome(
    TicketLineStatus.NOT_APPLIED,
    'this text may contain a command; put the command on its own line, or start the line with "!"',
)
_DIFF = LineOutcome(
    TicketLineStatus.NOT_APPLIED,
    'the prefix "-" may be a list marker or a removal in a diff; remove it, or write the removal command',
)
_QUOTED = LineOutcome(
    TicketLineStatus.NOT_APPLIED,
    'the prefix ">" may quote an earlier version of the ticket; remove the prefix or the line',
)
_REPEATED = LineOutcome(
    TicketLineStatus.NOT_APPLIED,
    'no commands were applied to the other device; name all devices in a heading such as "! sw1, sw2"',
)
_REJECTED = LineOutcome(TicketLineStatus.UNCERTAIN, "the device may have rejected the previous command")
_OPEN_BANNER = LineOutcome(
    TicketLineStatus.UNCERTAIN, "the banner is not terminated, so the commands after it are banner text"
)
_SECOND_ROLLBACK = LineOutcome(
    TicketLineStatus.UNCERTAIN,
    'the commands before this heading were also read as a rollback; put "! Change" before those that are not',
)


@dataclass(slots=True, kw_only=True)
class Ticket:
    """The commands of a change and of its rollback, in the order in which they are entered.

    ``lines`` has one item for each line of the files. A line with a command counts as not applied until the
    outcome of that command replaces its status.
    """

    commands: list[Command] = field(default_factory=list)
    rollback: list[Command] = field(default_factory=list)
    lines: list[TicketLine] = field(default_factory=list)


def read_ticket(text: str, file: str, devices: Mapping[str, str], device: str = "") -> Ticket:
    """Assign the commands in a ticket to ``devices``, which maps lower-case names to platforms.

    ``device`` receives the commands before the first prompt or heading. Raises InputFileError if the device
    of a command is unknown.
    """
    lines = numbered_lines(text.removesuffix("\n"))
    ticket = _Reader(file, devices, device).read(lines)
    if not ticket.commands and any(line.outcome == _HASH for line in ticket.lines):
        ticket = _Reader(file, devices, device, is_hash_prompt=True).read(lines)
    _remove_quotations(ticket, quote_depths(text))
    return ticket


def _remove_quotations(ticket: Ticket, depths: list[int]) -> None:
    """Withdraw the commands that an email quotes, if it also has commands of its own."""
    own = min((depths[command.line - 1] for command in (*ticket.commands, *ticket.rollback)), default=0)
    for section in (ticket.commands, ticket.rollback):
        section[:] = [command for command in section if depths[command.line - 1] == own]
    for index, line in enumerate(ticket.lines):
        if line.command_line and depths[line.command_line - 1] > own:
            ticket.lines[index] = replace(line, outcome=_QUOTED, command_line=0)


@dataclass(slots=True, kw_only=True)
class _Output:
    """The lines that have followed a ``show`` command so far."""

    command: str
    items: dict[int, Item] = field(default_factory=dict)
    has_header: bool = False


class _Reader:
    """Reads a ticket line by line, and tracks its current devices and section."""

    def __init__(
        self, file: str, devices: Mapping[str, str], device: str, *, is_hash_prompt: bool = False
    ) -> None:
        self._ticket = Ticket()
        self._file, self._devices, self._is_hash_prompt = file, devices, is_hash_prompt
        self._selected = [device] if device else []
        self._section = self._ticket.commands
        self._outcomes: dict[int, LineOutcome] = {}
        self._command_lines: dict[int, int] = {}
        """Maps each line of a command to the first line of that command."""
        self._output: _Output | None = None
        self._banner_end = ""
        self._banner_line = 0
        self._remarks: list[str] | None = None
        """The comments since the last command, or None if the device has been named since then."""
        self._remark_line = 0
        self._rollback_line = 0
        self._heading_styles: set[str] = set()
        self._may_be_diff = False
        self._has_additions = False

    def read(self, lines: Collection[Line]) -> Ticket:
        """Return the ticket. Every line receives the one outcome that ``_read_line`` returns for it."""
        items = {line.number: markup.split_prefix(line.text) for line in lines}
        self._has_additions = any(
            item.marker == "+" and markup.is_command(item.text) for item in items.values()
        )
        in_rollback = set()
        for line in lines:
            outcome = self._read_line(line, items[line.number])
            self._outcomes[line.number] = (
                outcome if isinstance(outcome, LineOutcome) else LineOutcome(outcome)
            )
            if self._section is self._ticket.rollback:
                in_rollback.add(line.number)
        self._end_output(is_closed=False)
        if self._banner_end:
            self._outcomes[self._banner_line] = _OPEN_BANNER
        self._check_instructions(items)
        self._ticket.lines = [
            TicketLine(
                file=self._file,
                line=line.number,
                text=line.text,
                outcome=self._outcomes[line.number],
                is_rollback=line.number in in_rollback,
                command_line=self._command_lines.get(line.number, 0),
            )
            for line in lines
        ]
        return self._ticket

    def _read_line(self, line: Line, item: Item) -> LineOutcome | TicketLineStatus:  # noqa: PLR0911  one per kind of line
        if self._banner_end:
            self._banner_end = "" if self._banner_end in line.text else self._banner_end
            return TicketLineStatus.BANNER
        if self._continue_command(line):
            return PENDING
        if not item.text.strip("!#=*_~|:- "):
            return TicketLineStatus.BLANK
        if prompt := markup.split_prompt(item.text, self._devices):
            return self._read_prompt(line.number, prompt)
        if heading := self._read_heading(line.number, item.text):
            return heading
        if self._is_output(line.number, item) or markup.RESPONSE.match(item.text):
            return TicketLineStatus.OUTPUT
        if markup.REJECTION.match(item.text):
            return _REJECTED
        return self._read_text(line.number, item)

    def _read_text(self, number: int, item: Item) -> LineOutcome | TicketLineStatus:
        """Read a line that has no prompt, and that is neither a heading nor output."""
        text = item.text
        if text.startswith("#") and not text.startswith("##"):
            rest = text[1:].strip()
            if self._is_hash_prompt and not markup.is_prose(rest):
                return self._add(number, text[1:])
            if markup.is_command(rest) and not (rest[0].isupper() or markup.has_grammar(rest)):
                return _HASH
        if markup.is_comment(text) or markup.is_prose(text):
            if self._remarks is not None:
                self._remarks.append(text)
            self._remark_line, self._may_be_diff = number, False
            if markup.is_comment(text):
                return TicketLineStatus.COMMENT
            return _IN_TEXT if markup.contains_command(text) else TicketLineStatus.PROSE
        if item.marker == "-" and (self._may_be_diff or self._has_additions):
            return _DIFF
        self._may_be_diff = not item.marker
        if markup.SHOW.match(text) and markup.SHOWS_SETTINGS.search(text):
            self._remark_line = number  # its output may follow, and is then read as commands
        return self._add(number, " " * item.indent + text)

    def _read_prompt(self, number: int, prompt: Prompt) -> LineOutcome | TicketLineStatus:
        self._end_output(is_closed=True)
        self._select([prompt.host], number)
        command = prompt.command.strip()
        if not command:
            return TicketLineStatus.NAVIGATION
        if markup.is_comment(command):
            self._remark_line = number
            return TicketLineStatus.COMMENT
        if markup.SHOW.match(command):
            self._output = _Output(command=command)
        return self._add(number, prompt.command)

    def _check_instructions(self, items: Mapping[int, Item]) -> None:
        """Report the sentences that ask for a change which no command makes."""
        commands = (*self._ticket.commands, *self._ticket.rollback)
        numbers = set(re.findall(r"\d+(?:/\d+)*", " ".join(command.text for command in commands)))
        unchanged = self._devices.keys() - {command.device for command in commands}
        for number, outcome in self._outcomes.items():
            text = items[number].text
            if outcome.status is TicketLineStatus.PROSE and markup.instruction_objects(text) - numbers:
                self._outcomes[number] = _IN_TEXT
            elif outcome.status in {
                TicketLineStatus.PROSE,
                TicketLineStatus.COMMENT,
            } and markup.REPETITION.match(text):
                names_any = re.search(r"\b(?:other|second|both|all|peer) (?:\w+ )?switch", text) is not None
                if any(names_any or mentions(text, name) for name in unchanged):
                    self._outcomes[number] = _REPEATED

    # --- command output -------------------------------------------------------------------------------------

    def _is_output(self, number: int, item: Item) -> bool:
        """Return whether a line follows a ``show`` command. Further commands may follow without a prompt."""
        output, text = self._output, item.text
        if output is None:
            return False
        if item.marker in {"+", "-"} and re.search(r"compare|diff", output.command):
            return True
        is_setting = markup.is_command(text) and not markup.SHOWS_SETTINGS.search(output.command)
        if not text[0].isupper() and (is_setting or markup.TYPED.match(text)) and not text.endswith(";"):
            self._end_output(is_closed=False)
            return False
        output.has_header |= markup.HEADER.match(text) is not None
        output.items[number] = item
        if text == "end":  # the last line of a saved configuration
            self._end_output(is_closed=output.has_header)
        return True

    def _end_output(self, *, is_closed: bool) -> None:
        """Pass the lines that may be commands to the editor, which compares them with the configuration.

        ``is_closed`` is true if a prompt or the device's own last line shows where the output ends.
        """
        output, self._output = self._output, None
        if output is None or (is_closed and output.has_header):
            return
        for number, item in output.items.items():
            text = item.text
            if text == "end" or text.endswith(("{", ";")) or markup.HEADER.match(text):
                continue
            is_plain = re.match(r"[a-z][a-z-]+(?: |$)|/", text) is not None
            if markup.is_command(text) or (is_plain and (not is_closed or markup.starts_with_keyword(text))):
                self._outcomes[number] = self._add(number, " " * item.indent + text, may_be_output=True)
            elif not is_closed and markup.is_comment(text):
                self._outcomes[number] = (
                    _HASH if markup.is_command(text[1:].strip()) else LineOutcome(TicketLineStatus.COMMENT)
                )
            elif not is_closed and markup.contains_command(text):
                self._outcomes[number] = _IN_TEXT

    # --- headings -------------------------------------------------------------------------------------------

    def _read_heading(self, number: int, text: str) -> TicketLineStatus | None:
        """Select the section or the devices that a heading names. Return None for any other line."""
        if self._output is not None and re.fullmatch(r"[\w.-]+", text):  # such as a neighbour's name
            return None
        if section := markup.parse_section_heading(text, self._devices):
            status, device = section
            self._end_output(is_closed=False)
            self._select([device], number)
            is_rollback = status is TicketLineStatus.ROLLBACK_HEADING
            self._rollback_line = number if is_rollback and self._section is self._ticket.rollback else 0
            self._section = self._ticket.rollback if is_rollback else self._ticket.commands
            self._remark_line = self._remark_line if is_rollback else number
            return status
        if names := self._heading_names(text):
            self._end_output(is_closed=False)
            self._select(names, number)
            return TicketLineStatus.DEVICE_HEADING
        return None

    def _heading_names(self, text: str) -> list[str]:
        """Return the devices that a heading such as ``! sw1`` or ``On sw1:`` names.

        A name that resembles a device is also returned, so that the commands for a missing device are not
        applied to the previous one.
        """
        heading = markup.parse_device_heading(text)
        if heading is None:
            return []
        names = heading.names
        if names[0].lower() == "all switches" or (names[0].lower(), len(self._devices)) == (
            "both switches",
            2,
        ):
            return list(self._devices)
        is_similar = set(map(_without_numbers, names)) <= set(map(_without_numbers, self._devices))
        is_styled = heading.style in self._heading_styles and _HOST_NAME.match(names[0])
        if not (is_similar or heading.has_label or (is_styled and heading.style)):
            return []
        self._heading_styles.add(heading.style)
        return names

    def _select(self, names: list[str], number: int) -> None:
        self._may_be_diff = False
        if names[0].lower() in self._devices or names[0].lower() not in _UNNAMED:
            self._selected = [find_device(name, self._devices, f"{self._file}:{number}") for name in names]
            self._remarks = None
            if all(command.device not in self._selected for command in self._ticket.commands):
                self._section = self._ticket.commands  # each device has its own change and rollback

    # --- commands -------------------------------------------------------------------------------------------

    def _add(self, number: int, text: str, *, may_be_output: bool = False) -> LineOutcome:
        self._check_device(number, text.strip())
        self._remarks = []
        if banner := markup.BANNER.fullmatch(text.strip()):
            delimiter = banner[1] or "EOF"
            self._banner_end = "" if may_be_output or delimiter in banner[2] else delimiter
            self._banner_line = number
            return LineOutcome(TicketLineStatus.BANNER)
        rollback = self._ticket.rollback
        if (
            self._rollback_line
            and self._section is rollback
            and rollback[-1:]
            and rollback[-1].device in self._selected
        ):
            self._outcomes[self._rollback_line] = _SECOND_ROLLBACK
        self._rollback_line = 0
        self._command_lines[number] = number
        for device in self._selected:
            self._section.append(
                Command(
                    file=self._file,
                    line=number,
                    text=text,
                    device=device,
                    remark_line=self._remark_line,
                    may_be_output=may_be_output,
                )
            )
        return PENDING

    def _check_device(self, number: int, text: str) -> None:
        """Raise InputFileError unless the device of a command is certain."""
        others = []
        # A new session after a comment about another device may be meant for that device.
        for remark in (self._remarks or ()) if text.lower().startswith("conf") else ():
            others += [
                name for name in self._devices if name not in self._selected and mentions(remark, name)
            ]
            heading = markup.parse_device_heading(remark)
            if heading is not None and heading.style and heading.style in self._heading_styles:
                others += heading.names
        if others or not self._selected:
            example = min(self._devices.keys() & others or self._devices)
            raise InputFileError(
                f"{self._file}:{number}: the device for this command is unknown; add a heading such as "
                f'"! {example}", or use --commands DEVICE={self._file}'
            )

    def _continue_command(self, line: Line) -> bool:
        """Append a line to a RouterOS command that ends in a backslash. Return False for any other line."""
        first = self._command_lines.get(line.number - 1)
        if not first or not line.text or not self._section[-1].text.endswith("\\"):
            return False
        if any(self._devices[name] != "routeros" for name in self._selected):
            return False
        for index in range(-len(self._selected), 0):
            command = self._section[index]
            self._section[index] = replace(
                command, text=command.text[:-1] + re.sub(r"^\\\.\.\. ", "", line.text.lstrip())
            )
        self._command_lines[line.number] = first
        return True


def find_device(name: str, devices: Collection[str], place: str) -> str:
    """Return the device that a prompt, heading or option names. Raises InputFileError if there is none."""
    if name.lower() in devices:
        return name.lower()
    short = name.lower().partition(".")[0]
    # IOS truncates the host name in its prompt to 20 characters.
    matches = [device for device in devices if short in {device.partition(".")[0], device[:20]}]
    if len(matches) == 1:
        return matches[0]
    known = ", ".join(sorted(devices)[:10])
    raise InputFileError(f'{place}: there is no running configuration for "{name}"; the switches are {known}')


def _without_numbers(name: str) -> str:
    return re.sub(r"\d+", "0", name.lower().partition(".")[0])
