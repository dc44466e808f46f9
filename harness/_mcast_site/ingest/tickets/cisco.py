"""Applies configuration commands to a Cisco IOS, NX-OS or Arista EOS configuration."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import lru_cache

from _mcast_site.model.vlan_ranges import vlans
from ..configs.base.classify import rule_for
from ..configs.base.line_coverage import Clause, LineCoverage
from ..configs.base.line_rules import Impact
from ..configs.syntax.blocks import free_text_lines, statements
from ..configs.syntax.clauses import Statement
from ..outputs.base.text import Line
from . import cisco_syntax as syntax
from .cisco_access_lists import RESEQUENCE, is_access_list, split_sequence
from .cisco_settings import ALLOWED, EOS, IOS, NXOS, NXOS_DEFAULTS, CiscoSettingsEditor, find_setting
from .cisco_syntax import setting_key
from .editor import Command, CommandError, Entry
from .status import TicketLineStatus

_INDENTS = {IOS: " ", NXOS: "  ", EOS: "   "}
_LAGS = {IOS: "Port-channel", NXOS: "port-channel", EOS: "Port-Channel"}
_LOGICAL_TYPES = ("Vlan", "Loopback", "Tunnel", "Vxlan", "nve")
_INTERFACE = re.compile(r"interface ([A-Za-z-]+) ?(\d[\d/.:]*)")
_VLANS = re.compile(r"(vlan (?:configuration )?)(\d[\d, -]*)")
_LAG_VLANS = ("switchport mode", "switchport access vlan", "switchport trunk native vlan", ALLOWED)
_UNKNOWN_EFFECT = re.compile(
    r"(?:do|show|reload|copy|write|erase|clear|configure|commit|rollback|abort|end|exit|vlan database"
    r"|ip access-list resequence|no feature (?:lacp|vpc|interface-vlan|pim|nv))(?: |$)|vxlan .*\bremove "
)
_LIST_SETTING = re.compile(r"(?:no )?(?:statistics|counters|fragment|ignore|description)")
"""Matches the commands in an access list that are not entries."""
_MACROS = {"switchport host": ("switchport mode access", "spanning-tree portfast", "no channel-group")}
_ERASES = (
    (
        re.compile(r"no ip address$|ip unnumbered |(?:no )?(?:ip )?vrf (?:forwarding|member)"),
        "ip address ",
        (IOS, NXOS, EOS),
    ),
    (re.compile(r"no switchport$"), "switchport ", (IOS, NXOS)),
    (re.compile(r"switchport$"), "ip address ", (IOS, NXOS)),
)
"""The interface commands that erase other lines, with the start of those lines and the platforms."""


class CiscoEditor(CiscoSettingsEditor):
    """Edits a configuration in which each interface, VLAN and other mode is an indented block."""

    def __init__(self, lines: Sequence[Line], platform: str) -> None:
        super().__init__(platform)
        self._modes: list[tuple[int, list[Entry]]] = []
        """The open modes, each with the indentation of its command and the blocks that it configures."""
        self._uses_indentation = False
        """Whether the commands of the open mode are indented, so that an unindented command is global."""
        self._edited_members: dict[Entry, tuple[Command, ...]] = {}
        self._saved_headers: set[str] = set()
        self._comments = [
            Entry(text=line.text, origin=line.number) for line in lines if re.match(r"! ?\w", line.text)
        ]
        top_level_statements, free_text = _parse(tuple(lines))
        self.free_text = [Entry(text=line.text, origin=line.number) for line in free_text]
        blocks: dict[str, Entry] = {}
        for statement in top_level_statements:
            text = statement.format()
            if name := _INTERFACE.fullmatch(text):
                text = f"interface {name[1]}{name[2]}"
            headers = [text]
            with suppress(CommandError):
                headers = self._headers(text) if re.search(r"\d ?[,-]", text) else headers
            for header in headers:
                if header not in blocks or not syntax.BLOCK.match(header):
                    blocks[header] = Entry(text=header, origin=statement.line.number)
                    self.entries.append(blocks[header])
                self._load(blocks[header], statement.children)
        # Older releases of IOS do not save the sequence numbers of access lists.
        rules = (
            entry.text for context, entry in walk_entries(self.entries) if "access-list" in "".join(context)
        )
        self._numbers_rules = platform != IOS or any(split_sequence(rule)[0] for rule in rules)

    def _load(self, block: Entry, children: Sequence[Statement]) -> None:
        for child in children:
            text = child.format()
            if text.startswith(f"{ALLOWED} add ") and find_setting(block.children, ALLOWED):
                with suppress(CommandError):
                    self._allow_vlans(block.children, text)
                    continue
            block.children.append(Entry(text=text, origin=child.line.number))
            self._load(block.children[-1], child.children)

    def learn(self, other: CiscoEditor) -> None:
        """Learn from another version which ports and modes exist, and which ``no`` commands are saved."""
        self._saved.update(entry.text for _, entry in walk_entries(other.entries))
        self._saved_headers.update(entry.text for entry in (*self.entries, *other.entries) if entry.children)
        present = {entry.text for entry in self.entries}
        for entry in other.entries:
            if self.is_physical(entry.text) and entry.text not in present:
                self.entries.append(Entry(text=entry.text))

    def lines(self) -> list[tuple[str, Entry]]:
        """Return the configuration, after the comments that may identify its platform."""
        entries = walk_entries([*self._comments, *self.entries])
        return [(_INDENTS[self._platform] * len(context) + entry.text, entry) for context, entry in entries]

    def settings(self) -> Iterator[tuple[str, Entry]]:
        """Yield each line that does not state a default, after the headers of its blocks."""
        numbers = {block.text: number for block, number in self._numbered_lists.items()}
        for context, entry in walk_entries(self.entries):
            text = entry.text
            if context and is_access_list(context[0]) and not self._numbers_rules:
                text = split_sequence(text)[1]
            if self.is_default(text) or entry in self._numbered_lists:
                continue
            if context and context[0] in numbers:
                yield f"access-list {numbers[context[0]]} {text}", entry
            else:
                yield " / ".join((*context, text)), entry

    def is_default(self, text: str) -> bool:
        """Return whether a line only states a default."""
        is_implied = self._platform != IOS and text == "switchport mode access"
        return is_implied or syntax.DEFAULT.fullmatch(text) is not None

    def finish(self) -> None:
        """Report the commands that leave a member with other VLAN settings than its port channel."""
        super().finish()
        if self._platform == EOS:
            return
        for lag in self.entries:
            for member in self.members(lag):
                if member in self._edited_members and self._vlan_lines(member) != self._vlan_lines(lag):
                    reason = (
                        f"the VLAN settings differ from those of {lag.text}, which can suspend the member"
                    )
                    self._doubt(reason, self._edited_members[member])

    def _vlan_lines(self, port: Entry) -> set[str]:
        lines = (child.text for child in port.children if setting_key(child.text) in _LAG_VLANS)
        return {line for line in lines if not self.is_default(line)}

    # --- modes ----------------------------------------------------------------------------------------------

    def _track_reload(self, text: str) -> None:
        if reload := re.match(r"(?i)(?:do )?reload (?:(?P<start>in)|cancel)", text):
            reason = 'the switch restarts and loses unsaved changes; add "reload cancel" after the change'
            self._timers = dict.fromkeys(self._causes if reload["start"] else (), reason)

    def _execute(self, text: str) -> TicketLineStatus:
        indent, typed = len(text) - len(text.lstrip()), " ".join(text.split())
        if " ; " in typed and self._platform != IOS:
            parts = filter(str.strip, typed.split(" ; "))
            return max(
                [self._execute(" " * indent + part) for part in parts], key=list(TicketLineStatus).index
            )
        # In some modes, "host" is a keyword and does not abbreviate "hostname".
        text = typed if self._modes and typed.startswith("host ") else syntax.expand_keywords(typed)
        if not text.startswith("description "):
            text = text.partition(" !")[0]
        for status, pattern in syntax.WITHOUT_EFFECT.items():
            if pattern.fullmatch(typed) or pattern.fullmatch(text):
                self._track_reload(text)
                return status
        if text in {"exit", "exit-address-family"}:
            del self._modes[-1:]
            return TicketLineStatus.NAVIGATION
        if text in {"end", "^Z", "commit"} or text.startswith("configure session"):
            self._modes.clear()
            self.is_live = text == "commit" or (text in {"end", "^Z"} and self.is_live)
            return TicketLineStatus.SAVE if text == "commit" else TicketLineStatus.NAVIGATION
        if self._platform in RESEQUENCE and (match := RESEQUENCE[self._platform].fullmatch(text)):
            self._modes.clear()
            self._resequence(self._access_list(match["family"], match["name"]), match["numbers"])
            return TicketLineStatus.NO_EFFECT
        if _UNKNOWN_EFFECT.match(text) and not self._is_unused_feature(text.removeprefix("no feature ")):
            raise CommandError("the effect of this command on the configuration is unknown")
        mode = self._modes[-1] if self._modes else None
        self._configure(text, indent)
        enters_mode = bool(self._modes) and self._modes[-1] is not mode and not text.startswith("no ")
        return TicketLineStatus.NAVIGATION if enters_mode else TicketLineStatus.NO_EFFECT

    def _is_unused_feature(self, name: str) -> bool:
        settings = syntax.FEATURE_SETTINGS.get(name)
        if settings is None:
            return False
        return not any(settings.match(entry.text) for _, entry in walk_entries(self.entries))

    def _configure(self, text: str, indent: int) -> None:
        setting = syntax.without_negation(text)
        while len(self._modes) > 1 and indent and indent <= self._modes[-1][0]:
            self._modes.pop()
        outer = next((block.text for _, blocks in self._modes[:1] for block in blocks), "")
        # In EOS, these modes have a "vlan" command, which neither creates nor deletes the VLAN.
        has_vlans = self._platform == EOS and outer.startswith(("router bgp", "mld snooping"))
        depth = 1 if has_vlans and indent and _VLANS.fullmatch(setting) else self._nesting_depth(setting)
        if depth:
            del self._modes[depth:]
            if text == setting:
                blocks = [self._block(parent.children, text) for parent in self._modes[-1][1]]
                self._modes.append((indent, blocks))
                return
        elif not self._stays_in_mode(outer, setting, indent):
            if syntax.BLOCK.match(setting) or syntax.GLOBAL.match(setting):
                self._modes.clear()
            elif self._modes and not (self._uses_indentation or _is_management(setting)):
                self._doubt(f'this command may be global or belong to "{outer}"; indent it or add "exit"')
            self._configure_globally(text, setting, indent)
            return
        if not self._modes[-1][1]:
            raise CommandError("the command that enters this mode could not be applied")
        for block in self._modes[-1][1]:
            for part in _MACROS.get(text, (text,)):
                self._configure_block(block, part)

    def _nesting_depth(self, setting: str) -> int:
        """Return the number of open modes that enclose the mode which a command enters, or 0 if none does."""
        if setting.startswith("neighbor ") and self._platform != NXOS:
            return 0
        for depth in range(len(self._modes), 0, -1):
            if any(syntax.NESTED.match(f"{block.text}\n{setting}") for block in self._modes[depth - 1][1]):
                return depth
        return 0

    def _stays_in_mode(self, header: str, setting: str, indent: int) -> bool:
        """Return whether a command belongs to the open mode.

        A device tries the mode first and then the global commands. An unknown command counts as global unless
        it is indented, so that it is not dismissed as a setting of an unused port.
        """
        if not self._modes or syntax.BLOCK.match(setting):
            return False
        is_indented = indent > self._modes[0][0]
        self._uses_indentation |= is_indented
        commands = next(value for start, value in syntax.MODE_COMMANDS.items() if header.startswith(start))
        if syntax.GLOBAL.match(setting):
            # On NX-OS, the global snooping commands also configure a single VLAN.
            if header.startswith("vlan ") and re.match(r"\S+ (?:igmp|mld) snooping(?! vlan)", setting):
                return is_indented or commands.match(setting) is not None
            return is_indented and header.startswith(("vrf ", "vpc ", "management "))
        if header.startswith("line ") and not commands.match(setting):  # the check ignores terminal settings
            is_indented &= _is_management(setting)
        is_configured = any(
            find_setting(block.children, setting_key(setting)) for block in self._modes[-1][1]
        )
        return is_indented or is_configured or commands.match(setting) is not None

    def _configure_globally(self, text: str, setting: str, indent: int) -> None:
        if syntax.PORT_ONLY.match(setting):
            raise CommandError("this command is outside an interface or VLAN")
        is_block = syntax.BLOCK.match(setting) or setting in self._saved_headers
        if is_access_list(setting):
            self.group_numbered_list(setting.rsplit(maxsplit=1)[-1])
        if setting.startswith("shutdown vlan "):
            for header in self._headers(setting.removeprefix("shutdown ")):
                self._set(self._block(self.entries, header).children, text.partition(" vlan")[0])
        elif re.match(r"access-list \d+(?: |$)", setting):
            self._edit_numbered_list(text, setting.split()[1])
        elif match := syntax.match_vlan_set(text):
            self._set_for_vlans(match, is_removal=text != setting)
        elif not is_block or text.startswith("no monitor session"):
            for part in self._headers(text):
                self._set(self.entries, part)
        elif text == setting:
            self._modes.append((indent, []))
            self._uses_indentation = False
            self._modes[0][1].extend([self._block(self.entries, header) for header in self._headers(text)])
        else:
            headers = set(self._headers(setting))
            blocks = [entry for entry in self.entries if entry.text in headers]
            if not blocks:
                raise CommandError("the configuration does not contain the block that this command names")
            for block in blocks:
                (self._reset if text.startswith("default interface") else self._delete)(block)

    def _headers(self, text: str) -> list[str]:
        """Split a global command that lists several interfaces or VLANs into one command for each."""
        if text.startswith("interface "):
            listed = syntax.parse_interfaces(text.removeprefix("interface "))
            return [f"interface {self._interface_type(kind, number)}{number}" for kind, number in listed]
        match = _VLANS.fullmatch(text) or syntax.SNOOPING_LIST.fullmatch(text)
        if match is None:
            return [text]
        if (numbers := vlans(match[2])) is None:
            raise CommandError("this is not a valid VLAN list")
        return [f"{match[1]}{number}{text[match.end(2) :]}" for number in numbers]

    def _interface_type(self, abbreviation: str, number: str) -> str:
        """Expand an interface type, preferring the type of a configured interface with the same number."""
        names = [match for entry in self.entries if (match := _INTERFACE.fullmatch(entry.text))]
        names.sort(key=lambda match: match[2] != number)
        types = (*(match[1] for match in names), _LAGS[self._platform], *_LOGICAL_TYPES)
        return next((kind for kind in types if kind.lower().startswith(abbreviation.lower())), abbreviation)

    # --- blocks ---------------------------------------------------------------------------------------------

    def _block(self, parent: list[Entry], header: str) -> Entry:
        """Return the block with a header, and create it if necessary."""
        block = next((entry for entry in parent if entry.text == header), None)
        if block is not None:
            return block
        if self.is_physical(header):
            self._doubt(f"the configuration has no {header}")
        # Devices list VLANs and port channels before the physical ports.
        is_early = header.startswith(("vlan ", f"interface {_LAGS[self._platform]}"))
        ports = (index for index, entry in enumerate(parent) if is_early and self.is_physical(entry.text))
        block = self._insert(parent, header, next(ports, None))
        if self._platform == NXOS and header.startswith("interface Vlan"):
            self._insert(block.children, "shutdown")
        return block

    def is_physical(self, header: str) -> bool:
        """Return whether a line opens the block of a port, which can be neither created nor deleted."""
        match = _INTERFACE.fullmatch(header)
        logical = {kind.lower() for kind in (*_LOGICAL_TYPES, _LAGS[self._platform])}
        return match is not None and match[1].lower() not in logical and "." not in match[2]

    def members(self, lag: Entry) -> list[Entry]:
        """Return the member ports of a block, or an empty list if the block is not a port channel."""
        match = _INTERFACE.fullmatch(lag.text)
        if match is None or match[1].lower() != "port-channel":
            return []
        command = ["channel-group", match[2]]
        return [port for port in self.entries if any(c.text.split()[:2] == command for c in port.children)]

    def _delete(self, block: Entry) -> None:
        if self.is_physical(block.text):
            raise CommandError("a physical interface cannot be deleted")
        if self._platform != EOS:
            for member in self.members(block):
                self._set(member.children, "no channel-group")
                if self._platform == IOS:
                    self._set(member.children, "shutdown")  # IOS prevents a loop through the former members
                else:
                    self._doubt("the state of the former members of a deleted port channel is unknown")
        self._remove(self.entries, [block])

    def _reset(self, block: Entry) -> None:
        """Apply ``default interface``."""
        for child in list(block.children):
            default = NXOS_DEFAULTS.get(child.text) if self._platform == NXOS else None
            if default is not None:
                self._change(child, default)
            else:
                self._remove(block.children, [child])
            self._copy_setting(block, self.members(block), setting_key(child.text))

    def _configure_block(self, block: Entry, text: str) -> None:
        children, key = block.children, setting_key(text.removeprefix("default "))
        if is_access_list(block.text) and self._platform == EOS and text.startswith("resequence"):
            self._resequence(block, text.removeprefix("resequence"))
            return
        if is_access_list(block.text) and not _LIST_SETTING.match(text):
            self._edit_access_list(children, text)
            return
        is_routed = any(child.text == "no switchport" for child in children)
        if is_routed and text.startswith("switchport ") and self._platform != EOS:
            raise CommandError("the device rejects this command on a routed port")
        if text.startswith("no ip address ") and all(f"no {child.text}" != text for child in children):
            raise CommandError("the interface does not have this address")
        for command, start, platforms in _ERASES:
            if command.match(text) and self._platform in platforms:
                self._remove(children, [child for child in children if child.text.startswith(start)])
        if key == ALLOWED and not text.endswith(ALLOWED):
            self._allow_vlans(children, text)
        elif text.startswith("channel-group "):
            self._join_lag(block, text)
        else:
            self._set(children, text)
        self._copy_setting(block, self.members(block), key)
        if key in {*_LAG_VLANS, "channel-group"} and find_setting(children, "channel-group"):
            self._edited_members[block] = self._causes

    def _join_lag(self, port: Entry, text: str) -> None:
        """Apply ``channel-group``. A new port channel takes the settings of its first member."""
        header = f"interface {_LAGS[self._platform]}{text.split()[1]}"
        is_new = all(entry.text != header for entry in self.entries)
        lag = self._block(self.entries, header)
        for member in self.members(lag):
            mode = find_setting(member.children, "channel-group")[-1].text
            if syntax.channel_protocol(mode) != syntax.channel_protocol(text):
                raise CommandError(
                    'a port channel cannot change its protocol; enter "no channel-group" on all members first'
                )
        self._set(port.children, text.replace(" force", ""))
        if is_new or " force" in text:
            source, target = (port, lag) if is_new else (lag, port)
            for child in [*source.children, *target.children]:
                self._copy_setting(source, [target], setting_key(child.text))

    def _copy_setting(self, source: Entry, targets: Sequence[Entry], key: str) -> None:
        """Copy a setting that a port channel shares with its members. EOS does not copy settings."""
        if self._platform == EOS or not syntax.LAG_SETTING.match(key):
            return
        for target in targets:
            values = find_setting(source.children, key)
            self._put(target.children, key, values[-1].text if values else "")


def _is_management(setting: str) -> bool:
    """Return whether a global command is known not to affect forwarding, like those for NTP or logging."""
    rule = rule_for(Clause((), setting))
    return rule is not None and rule.impact is Impact.NONE


@lru_cache(maxsize=8)  # Writing and verifying a change opens several editors on the same few versions.
def _parse(lines: tuple[Line, ...]) -> tuple[Sequence[Statement], Sequence[Line]]:
    """Return the top-level statements and the free text. All editors share them, and must not change them."""
    return statements(LineCoverage(source="", lines=lines)), free_text_lines(lines)


def walk_entries(
    entries: Sequence[Entry], context: tuple[str, ...] = ()
) -> Iterator[tuple[tuple[str, ...], Entry]]:
    """Yield each entry and all entries below it, with the headers of the enclosing blocks."""
    for entry in entries:
        yield context, entry
        yield from walk_entries(entry.children, (*context, entry.text))
