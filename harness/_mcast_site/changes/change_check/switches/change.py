"""The two versions of one switch, and the changed lines that are responsible for their differences."""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from difflib import SequenceMatcher
from functools import cached_property

from _mcast.algorithms import group_by
from _mcast.assumptions import Assumption
from _mcast_site.ingest.draft.progress import quote
from _mcast_site.ingest.draft.redaction import redacted_lines
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.devices import Device, Port, RoutedInterface, Vlan, vlan_subject
from _mcast_site.model.switchports import switchports
from _mcast_site.model.vlan_ranges import vlans as listed_vlans
from ..blame import Culprit
from ..inventory import Inventory, Usage
from ..line_diff import SettingChange, Unverified
from ..pairing import DevicePair
from .fabric import addresses

Configured = Port | Vlan | RoutedInterface | Device
"""A part of the device model that records the configuration line of each of its settings."""
_MAX_BLOCK_LINES = 20
_MAX_EXACT_LINES = 1000
"""The size above which files are aligned by a faster method that disregards frequent lines."""
_HEADER = re.compile(r"\s*(?:interface|vlan) |.*\{\s*$")
_VALUE = re.compile(r"=.*| \S+$")
_LABEL = re.compile(
    r"(?:(?:interfaces|vlans) \S+(?: unit \S+)? |vlan |lag |port-channel |snmp-server |system )?"
    r"(?:description|(?:port-|host-?|sys|switch)?name|comment)[ =]"
)


@dataclass(frozen=True, slots=True, kw_only=True)
class _FileEdits:
    """The numbers of the lines that the other version of a file lacks, and the redacted text of all lines."""

    numbers: set[int]
    texts: Mapping[int, str]


@dataclass(frozen=True, kw_only=True)
class SwitchChange:
    """A switch before and after a change.

    ``new`` uses the old names of the switch's ports, and contains every port of the old version.
    """

    name: str
    pair: DevicePair
    new: Device
    inventory: Inventory

    @property
    def old(self) -> Device:
        """The switch before the change."""
        return self.pair.old.device

    @property
    def old_ports(self) -> Mapping[str, Port]:
        """The ports and LAGs before the change, with the platform's defaults applied."""
        return self.inventory.index.ports(self.name)

    @cached_property
    def new_ports(self) -> Mapping[str, Port]:
        """The ports and LAGs after the change, with the platform's defaults applied."""
        return self.old_ports if self.new is self.old else switchports(self.new)

    @cached_property
    def old_addresses(self) -> Mapping[str, RoutedInterface]:
        """The interface of each address before the change."""
        return addresses(self.old)

    @cached_property
    def new_addresses(self) -> Mapping[str, RoutedInterface]:
        """The interface of each address after the change."""
        return self.old_addresses if self.new is self.old else addresses(self.new)

    def old_lag_or_port(self, port: Port) -> Port:
        """Return the LAG that a port belongs to before the change, or else the port itself."""
        return self.old_ports.get(port.lag, port)

    def new_lag_or_port(self, port: Port) -> Port:
        """Return the LAG that a port belongs to after the change, or else the port itself."""
        return self.new_ports.get(port.lag, port)

    def usage(self, port: str) -> Usage:
        """Return whether a device is connected to a port before the change.

        If a switch describes the ports that are in use, a port without settings that gets its first
        description is being put into service, so it was unused.
        """
        usage = self.inventory.usage(self.name, port)
        is_described = port in self.new_ports and bool(self.new_ports[port].description)
        is_put_into_service = usage is Usage.UNKNOWN and is_described and self._describes_ports
        # A node whose port is unknown may be behind this port.
        if is_put_into_service and not self.inventory.has_unplaced_nodes:
            return Usage.PRESUMED_UNUSED
        return usage

    @cached_property
    def _describes_ports(self) -> bool:
        return any(port.description for port in self.old_ports.values())

    def lines_setting(
        self, old: Iterable[Configured], new: Iterable[Configured], keys: Collection[str]
    ) -> list[SettingChange]:
        """Return the changed lines that set the given keys of the old and of the new objects."""
        return self.lines_at(_line_numbers(old, keys), _line_numbers(new, keys))

    def lines_at(self, old: Iterable[int], new: Iterable[int]) -> list[SettingChange]:
        """Return the changes that are at the given line numbers of the old and of the new file."""
        changes: list[SettingChange] = []
        for number in sorted(new):
            changes += self._by_line.get(("new", number), ())
        for number in sorted(old):
            changes += self._by_line.get(("old", number), ())
        return changes

    def lines_about(self, *subjects: str) -> list[SettingChange]:
        """Return the changed lines that configure any of the given ports or VLANs, without descriptions."""
        changes: list[SettingChange] = []
        for subject in subjects:
            changes += self._by_subject.get(subject, ())
        return changes

    def lines_about_vlans(self, vlans: Iterable[int]) -> list[SettingChange]:
        """Return the changed lines that configure any of the given VLANs."""
        subjects = [vlan_subject(vlan) for vlan in vlans]
        return self.lines_about(*subjects)

    def lines_removing(self, port: str, vlans: Collection[int]) -> list[SettingChange]:
        """Return the removed lines that made a port a member of any of the given VLANs.

        A port's VLAN list can consist of many lines, of which the parsers record only the last.
        """
        vlan_subjects = {vlan_subject(vlan) for vlan in vlans}
        declared_vlans = [self.old.vlans[vlan] for vlan in vlans if vlan in self.old.vlans]
        vlan_names = {vlan.name for vlan in declared_vlans}
        removed = []
        for change in self.lines_about(port):
            if change.kind != "removed":
                continue
            is_under_vlan = any(subject in vlan_subjects for subject in change.setting.subjects)
            if is_under_vlan or _lists_any_vlan(change.setting.clause.text, vlans, vlan_names):
                removed.append(change)
        return removed

    def version(self, change: SettingChange) -> Device:
        """Return the version of the switch that contains a changed statement."""
        return self.old if change.kind == "removed" else self.new

    def _replacement(self, change: SettingChange) -> SettingChange | None:
        """Return the added version of a statement whose value changes, or None if there is no such pair."""
        versions = self._by_statement[_statement(change)]
        kinds = [version.kind for version in versions]
        if kinds != ["removed", "added"]:
            return None
        _, added = versions
        return added

    def culprits(self, changes: Sequence[SettingChange]) -> tuple[Culprit, ...]:
        """Convert changes to responsible lines. A line that replaces another is reported once, as changed.

        If there are no changes, the changed settings of the whole switch are responsible, or else the file.
        """
        changes = changes or self._global_changes()
        if not changes:
            return (Culprit(file=self.pair.new.coverage.source, line=0, change="changed"),)

        by_place: dict[tuple[str, int], Culprit] = {}
        for change in changes:
            culprit = self._culprit(change)
            by_place.setdefault((culprit.file, culprit.line), culprit)
        return tuple(by_place.values())

    def _culprit(self, change: SettingChange) -> Culprit:
        """Return the line to cite for a change: its own line, its replacement, or the header of its block."""
        kind = change.kind
        replacement = self._replacement(change)
        if replacement is not None:
            change, kind = replacement, "changed"
        setting = change.setting
        culprit = Culprit(file=setting.file, line=setting.line.number, change=kind, text=change.text)
        header = self._edited_header(culprit)
        return culprit if header is None else header

    def _global_changes(self) -> list[SettingChange]:
        """Return the changes to stored settings that belong to no port or VLAN."""
        stored = [change for change in self.pair.changes if change.setting.is_stored]
        return [change for change in stored if is_setting(change) and not change.setting.subjects]

    def moved(self, line: int) -> Culprit:
        """Return a line of the new file that is responsible because of its position."""
        coverage = self.pair.new.coverage
        text = quote(redacted_lines(coverage).get(line, ""))
        return Culprit(file=coverage.source, line=line, change="moved", text=text)

    def _edited_header(self, culprit: Culprit) -> Culprit | None:
        """Return the edited line above a line whose own text is unchanged, or None if there is no such line.

        The meaning of a line also changes with the interface range or the name that opens its block.
        """
        edits = self._edits[culprit.file]
        if culprit.line in edits.numbers:
            return None
        first_line = max(1, culprit.line - _MAX_BLOCK_LINES + 1)
        edited_above = [number for number in range(first_line, culprit.line) if number in edits.numbers]
        if not edited_above:
            return None
        nearest = max(edited_above)
        text = edits.texts[nearest]
        if not _HEADER.match(text):
            return None
        return replace(culprit, line=nearest, change="changed", text=quote(text))

    @cached_property
    def _edits(self) -> dict[str, _FileEdits]:
        """The edited lines of the old and of the new file, by the name of the file."""
        old, new = self.pair.old.coverage, self.pair.new.coverage
        old_edited, new_edited = _unmatched(old.lines, new.lines)
        # The best alignment of all lines can skip a header that is unchanged among the headers.
        old_unchanged_headers, new_unchanged_headers = _matched_headers(old.lines, new.lines)
        return {
            old.source: _FileEdits(numbers=old_edited - old_unchanged_headers, texts=redacted_lines(old)),
            new.source: _FileEdits(numbers=new_edited - new_unchanged_headers, texts=redacted_lines(new)),
        }

    def unverified(
        self, changes: Sequence[SettingChange], reason: str, *, is_lost_redundancy: bool = False
    ) -> list[Unverified]:
        """Report changed lines as not evaluated. If there are no changes, the whole file is reported."""
        if changes:
            items = [change.unverified(reason) for change in changes]
        else:
            items = [Unverified(file=self.pair.new.coverage.source, reason=reason)]
        return [replace(item, is_lost_redundancy=is_lost_redundancy) for item in items]

    def assumption(self, changes: Sequence[SettingChange], reason: str) -> Assumption:
        """Report changed lines as one assumption, which cites the first line, or else the whole file."""
        first_item = self.unverified(changes, reason)[0]
        return first_item.out_of_scope()

    @cached_property
    def _by_line(self) -> dict[tuple[str, int], list[SettingChange]]:
        """The changes other than names and descriptions, by their file ("old" or "new") and line number."""
        index: dict[tuple[str, int], list[SettingChange]] = {}
        for change in self.pair.changes:
            if _LABEL.match(change.setting.clause.text):
                continue
            side = "old" if change.kind == "removed" else "new"
            index.setdefault((side, change.setting.line.number), []).append(change)
        return index

    @cached_property
    def _by_subject(self) -> dict[str, list[SettingChange]]:
        """The changed settings of each port or VLAN. A renamed port is listed under its old name."""
        index: dict[str, list[SettingChange]] = {}
        for change in filter(is_setting, self.pair.changes):
            for subject in change.setting.subjects:
                old_name = subject if change.kind == "removed" else self.pair.old_names.get(subject, subject)
                index.setdefault(old_name, []).append(change)
        return index

    @cached_property
    def _by_statement(self) -> dict[tuple[str, ...], list[SettingChange]]:
        """The changes, grouped by their statements without the values."""
        return group_by(self.pair.changes, _statement)


def is_setting(change: SettingChange) -> bool:
    """Return whether a changed line does more than open a block or set a name or a description."""
    text = change.setting.clause.text
    is_label = _LABEL.match(text) is not None
    opens_block = text.startswith("interface ")
    return not is_label and not opens_block


def _lists_any_vlan(statement: str, vlan_ids: Collection[int], vlan_names: Collection[str]) -> bool:
    """Return whether a VLAN statement ends with one of the names, or with a list that has one of the IDs."""
    if "vlan" not in statement:
        return False
    _, _, last_word = statement.rpartition(" ")
    if last_word in vlan_names:
        return True
    listed_ids = listed_vlans(last_word) or ()
    return any(vlan in vlan_ids for vlan in listed_ids)


def _line_numbers(items: Iterable[Configured], keys: Collection[str]) -> set[int]:
    """Return the numbers of the lines that set some keys. A key that no line sets has the number 0."""
    numbers: set[int] = set()
    for item in items:
        numbers.update(item.lines.get(key, 0) for key in keys)
    return numbers


def _unmatched(old: Sequence[Line], new: Sequence[Line]) -> tuple[set[int], set[int]]:
    """Align the old and the new lines, and return the numbers of the unmatched lines of each side."""
    old_texts = [line.text.strip() for line in old]
    new_texts = [line.text.strip() for line in new]
    matcher = SequenceMatcher(None, old_texts, new_texts, autojunk=len(old) > _MAX_EXACT_LINES)
    removed: set[int] = set()
    added: set[int] = set()
    for tag, old_start, old_end, new_start, new_end in matcher.get_opcodes():
        if tag != "equal":
            removed.update(line.number for line in old[old_start:old_end] if line.text.strip())
            added.update(line.number for line in new[new_start:new_end] if line.text.strip())
    return removed, added


def _matched_headers(old: Sequence[Line], new: Sequence[Line]) -> tuple[set[int], set[int]]:
    """Align only the lines that open a block, and return the numbers of the matched lines of each side."""
    old_headers = [line for line in old if _HEADER.match(line.text)]
    new_headers = [line for line in new if _HEADER.match(line.text)]
    old_numbers = {line.number for line in old_headers}
    new_numbers = {line.number for line in new_headers}
    removed, added = _unmatched(old_headers, new_headers)
    return old_numbers - removed, new_numbers - added


def _statement(change: SettingChange) -> tuple[str, ...]:
    """Return a statement without its value."""
    clause = change.setting.clause
    return (*clause.context, _VALUE.sub("", clause.text))
