"""The dialect of Cisco IOS, NX-OS and Arista EOS."""

import re
from collections.abc import Collection, Iterator, Sequence

from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.tickets import cisco_syntax as syntax
from _mcast_site.ingest.tickets.cisco import CiscoEditor, walk_entries
from _mcast_site.ingest.tickets.cisco_access_lists import (
    NUMBERED_RULE,
    is_access_list,
    is_remark,
    sequenced_entries,
    split_sequence,
)
from _mcast_site.ingest.tickets.cisco_settings import ALLOWED, EOS, IOS, NXOS
from _mcast_site.ingest.tickets.editor import Entry
from _mcast_site.model.vlan_ranges import format_ranges, vlans
from .cisco_blocks import GENERATED, CiscoDraft
from .cisco_globals import is_block, vlan_set_commands, write_configuration
from .cisco_interfaces import setting_of, with_ranges
from .model import CommandDialect, Edit, EditorLine, Setting, ShownSection, UnwritableError, Version
from .privacy import SECRET, has_secret

_IN_RANGES, _GLOBALS_FIRST = 1, 2
_SNOOPING = re.compile(r"(?P<no>no )?(?:ip igmp|ipv6 mld) snooping(?: vlan \S+)?(?P<querier> querier.*)?$")
_FREE_TEXT = re.compile(
    r"(?:no )?(?:description|name|(?:\d+ )?remark|neighbor \S+ description)(?: (?P<text>.*)|$)"
)
_COMMAND = re.compile(r"[a-z]|\d+ ")
_SEPARABLE = re.compile(r"interface |vlan \d|vlan configuration |(?:no )?(?:ip igmp|ipv6 mld) snooping vlan ")
"""Matches the global lines that belong to one port or VLAN."""
_DEFINITION = re.compile(r"\S+ access-list |object-group|(?:class|policy)-map|vrf |port-profile|template")
_NUMBER = re.compile(r"\d[\d/.:]*")


class CiscoDialect(CommandDialect[CiscoEditor]):
    """Commands that take effect line by line."""

    orders = 3
    opening = ("configure terminal",)
    closing = ("end",)

    def open(self, lines: Sequence[Line], other: Sequence[Line] = ()) -> CiscoEditor:
        """Return an editor that also knows the ports and modes in the lines of another version."""
        editor = CiscoEditor(lines, self.platform)
        editor.learn(CiscoEditor(other, self.platform))
        return editor

    def normalise(self, editor: CiscoEditor, configuration: Configuration) -> None:
        """Expand interface names, group the numbered lists, and complete the port channels."""
        for number in {match["number"] for e in editor.entries if (match := NUMBERED_RULE.match(e.text))}:
            editor.group_numbered_list(number)
        _merge_interfaces(editor, configuration)
        for block in editor.entries:
            for entry in block.children:
                if entry.text.startswith(ALLOWED) and (listed := vlans(entry.text.removeprefix(ALLOWED))):
                    entry.text = f"{ALLOWED} {self._format_vlans(listed)}"
                # IOS derives the number of a remark from the entry after it.
                if self.platform == IOS and is_access_list(block.text) and is_remark(entry.text):
                    entry.text = split_sequence(entry.text)[1]
        for name in configuration.device.lags:
            self._complete_lag(editor, f"interface {name}")

    def _format_vlans(self, numbers: Sequence[int]) -> str:
        """Format a list as the device saves it. IOS does not join two consecutive VLANs into a range."""
        ranges = format_ranges(numbers).split(",")
        if self.platform == IOS:
            ranges = [part.replace("-", ",") if len(vlans(part) or ()) == 2 else part for part in ranges]
        return ",".join(ranges)

    def _complete_lag(self, editor: CiscoEditor, header: str) -> None:
        """Add the block of a port channel and the lines of its members, which a written file may omit."""
        lag = next((entry for entry in editor.entries if entry.text == header), None)
        members = editor.members(Entry(text=header))
        if lag is None and members:
            editor.entries.append(lag := Entry(text=header, origin=members[0].origin))
            if self.platform != EOS:
                _inherit(lag, members[0])
        if lag is not None and self.platform != EOS:
            for member in members:
                _inherit(member, lag)

    def sections(self, editor: CiscoEditor) -> dict[ShownSection, list[Setting]]:
        """Return the settings of each block, and the global lines by their most specific keyword."""
        sections: dict[ShownSection, list[Setting]] = {}
        texts = vlan_set_commands((), editor.entries)
        for entry in editor.entries:
            if is_block(entry):
                sections.setdefault(_block_section(entry.text), []).extend(self._settings(editor, entry))
            elif not (syntax.match_vlan_set(entry.text) or _is_implied(editor, entry.text)):
                texts.append(entry.text)
        for text in sorted(set(texts)):
            keywords = re.findall(r"[a-z][a-z-]*", " ".join(text.removeprefix("no ").split()[:2])) or [""]
            keyword = keywords[-1] if keywords[0] in {"ip", "ipv"} else keywords[0]
            sections.setdefault(ShownSection("lines", keyword), []).append((text,))
        return {section: settings for section, settings in sections.items() if settings}

    def _settings(self, editor: CiscoEditor, block: Entry) -> Iterator[Setting]:
        rules = sequenced_entries(block.children, self.platform) if is_access_list(block.text) else []
        others = set()
        for context, entry in walk_entries(block.children, (block.text,)):
            if entry not in rules and not _is_implied(editor, entry.text):
                others.add((*context, entry.text))
        # A port exists whether or not the configuration lists it.
        if not (editor.is_physical(block.text) or GENERATED.match(block.text)):
            yield (block.text,)
        yield from sorted(others)
        yield from ((block.text, split_sequence(entry.text)[1]) for entry in rules)

    def obstacle(self, setting: Setting) -> str:
        """Return the reason why a setting or a command cannot be printed, or an empty string."""
        for text in filter(None, setting):
            if free := _FREE_TEXT.fullmatch(text):
                is_secret = has_secret("", free["text"] or "", is_known=True)
            else:
                is_known = text[0].isdecimal() or syntax.is_known_command(text)
                is_secret = has_secret(text, is_known=is_known)
            if is_secret:
                return SECRET
            if "?" in text:
                return 'the switch takes a "?" as a request for help unless you press Ctrl-V before it'
            if ";" in text and self.platform != IOS:
                return 'the switch may take a ";" as the end of the command'
            if not (text.isascii() and text.isprintable()):
                return "it contains a character that a terminal may not pass on"
        return ""

    def combine(self, base: Version, source: Version, subjects: Collection[str]) -> list[EditorLine]:
        """Take some ports and VLANs from ``source``, with the features and definitions that they need."""
        own, other = self.open(base.numbered()), self.open(source.numbered())
        replaced = [entry for entry in own.entries if _belongs_to(entry, base, subjects)]
        taken = [entry for entry in other.entries if _belongs_to(entry, source, subjects)]
        present = {entry.text for entry in own.entries}
        for entry in taken:  # The list grows, because a definition can refer to another one.
            words = {word for _, line in walk_entries(entry.children) for word in line.text.split()}
            for definition in other.entries:
                name = definition.text.split()[-1]
                # The model takes a list from the source if no port has used it so far.
                is_unused = name in source.device.acls and name not in base.device.acls
                is_needed = _DEFINITION.match(definition.text) and name in words
                if is_needed and definition not in taken and (is_unused or definition.text not in present):
                    taken.append(definition)
        taken += [e for e in other.entries if e.text.startswith("feature ") and e.text not in present]
        headers = {entry.text for entry in taken}
        own.entries = [entry for entry in own.entries if entry not in replaced and entry.text not in headers]
        other.entries = taken
        added = [(text, entry) for text, entry in other.lines() if not text.startswith("!")]
        return [*base.lines_of(own.lines()), *source.lines_of(added)]

    def write(self, draft: CiscoDraft, order: int) -> list[Edit]:
        """Return the edits for one port after another, or in one of the alternative orders."""
        write_configuration(draft, globals_first=order == _GLOBALS_FIRST)
        for edit in draft.edits:
            if not all(
                _COMMAND.match(text.removeprefix("no ")) for text in (*edit.context, edit.text) if text
            ):
                raise UnwritableError("a changed line is not a configuration command")
        edits = _with_querier_first(draft.edits)
        # A range would change the members of a LAG together.
        if order == _IN_RANGES and not any(edit.awaited for edit in edits):
            return with_ranges(edits, self.platform)
        return edits

    def render(self, edits: Sequence[Edit]) -> list[str]:
        """Enter and leave the modes of the edits. VLANs, and access lists on EOS, change only at ``exit``."""
        lines: list[str] = []
        modes: tuple[str, ...] = ()
        for edit in (*edits, Edit(text="")):
            while modes != edit.context[: len(modes)]:
                lines.append(" " * len(modes) + "exit")
                modes = modes[:-1]
            lines += [" " * depth + edit.context[depth] for depth in range(len(modes), len(edit.context))]
            modes = edit.context
            if edit.text:
                lines.append(" " * len(modes) + edit.text)
        return lines


def _is_implied(editor: CiscoEditor, text: str) -> bool:
    return editor.is_default(text) or GENERATED.match(text) is not None


def _block_section(header: str) -> ShownSection:
    words = header.split()
    if words[0] in {"interface", "vlan"} and len(words) == 2:
        return ShownSection(words[0], words[1])
    if header.startswith("ip access-list "):
        return ShownSection("ip access-list", words[-1])
    pattern = re.sub(r"[^A-Za-z0-9 -]", ".", header)
    return ShownSection("section", f"^{pattern}$")


def _belongs_to(entry: Entry, version: Version, subjects: Collection[str]) -> bool:
    """Return whether a global line configures one of some ports and VLANs."""
    own = version.line_of(entry).subjects if _SEPARABLE.match(entry.text) else ()
    return any(subject in subjects for subject in _own_subjects(entry, own))


def _own_subjects(entry: Entry, subjects: Sequence[str]) -> Sequence[str]:
    """Return the subjects of an entry. The editor splits a line such as ``vlan 10,20`` into two."""
    if len(subjects) < 2:
        return subjects
    number = _NUMBER.findall(entry.text.replace("ipv6", ""))[:1]
    return [subject for subject in subjects if _NUMBER.findall(subject) == number]


def _merge_interfaces(editor: CiscoEditor, configuration: Configuration) -> None:
    """Give each interface one block under the parser's name, in which each setting appears only once."""
    ports = {*configuration.device.ports, *configuration.device.lags}
    blocks: dict[str, Entry] = {}
    for entry in [entry for entry in editor.entries if entry.text.startswith("interface ")]:
        subjects = _own_subjects(entry, configuration.coverage.subjects(Line(number=entry.origin, text="")))
        if len(subjects) == 1 and subjects[0] in ports and "." not in entry.text:
            entry.text = f"interface {subjects[0]}"
        block = blocks.setdefault(entry.text, entry)
        if block is not entry:
            editor.entries.remove(entry)
        last = {syntax.setting_key(child.text): child for child in (*block.children, *entry.children)}
        block.children = list(last.values())

    for block in blocks.values():
        routed = configuration.device.routed.get(block.text.removeprefix("interface "))
        is_down = configuration.platform.name == NXOS and routed is not None and routed.is_down
        if is_down and not setting_of(block, "shutdown"):
            block.children.append(Entry(text="shutdown", origin=block.origin))


def _inherit(block: Entry, source: Entry) -> None:
    """Copy the settings that a port channel shares with its members, unless the block has its own."""
    for entry in source.children:
        key = syntax.setting_key(entry.text)
        if syntax.LAG_SETTING.match(key) and not setting_of(block, key):
            block.children.append(Entry(text=entry.text, origin=entry.origin))


def _with_querier_first(edits: Sequence[Edit]) -> list[Edit]:
    """Reorder the snooping commands among themselves, so that a switch never snoops without its querier."""

    def rank(edit: Edit) -> bool:
        # Disabling snooping and enabling a querier are both harmless, so they come first.
        match = _SNOOPING.match(edit.text)
        assert match is not None
        return bool(match["no"]) == bool(match["querier"])

    reordered = list(edits)
    positions = [index for index, edit in enumerate(edits) if _SNOOPING.match(edit.text)]
    for position, edit in zip(
        positions, sorted((edits[index] for index in positions), key=rank), strict=True
    ):
        reordered[position] = edit
    return reordered
