"""List the settings that a step changes on a switch, for an operator who gets no commands.

Each setting is listed in one step only. A line that concerns several ports, such as the members of a VLAN, is
listed if all its ports change in the same step. Otherwise, each step describes the settings of its own ports.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache

from _mcast.secrets import HIDDEN
from _mcast_site.changes.change_check.line_diff import (
    SettingChange,
    changed_settings,
    ignored_lines,
    indented_contexts,
)
from _mcast_site.changes.change_check.switches.multicast_settings import is_multicast_change
from _mcast_site.changes.needs.state import ByIdentity
from _mcast_site.ingest.configs.base.classify import is_negated
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.progress import quote
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.model.devices import Port, vlan_subject
from _mcast_site.model.port_index import member_vlans, untagged_vlan
from _mcast_site.model.vlan_ranges import format_ranges
from .block_headers import shared_headers

VERBS = {"added": "Add", "removed": "Remove", "moved": "Move"}
_GLOBAL_SETTINGS = ""
"""The subject of the lines that belong to neither a port nor a VLAN."""
_KEEPS_TRAFFIC_FLOWING = re.compile(
    r"^(?:access-list \S+ |(?:seq |rule )?\d+ )?permit |querier|multicast active"
)


@dataclass(frozen=True, slots=True)
class ChangedLine:
    """A line that differs between two files.

    ``subjects`` holds its ports and VLANs, and ``ports`` holds those of its ports whose settings differ.
    """

    change: SettingChange
    subjects: frozenset[str]
    ports: frozenset[str]


@lru_cache(maxsize=32)  # The search compares the same two switches once for each host.
def changed_ports(current: SiteSwitch, target: SiteSwitch) -> tuple[str, ...]:
    """Return the names of the ports and LAGs whose resolved settings differ."""
    if current is target:
        return ()
    names = dict.fromkeys((*current.ports, *target.ports))
    return tuple(name for name in names if current.port(name) != target.port(name))


def changed_lines(old: Configuration, new: Configuration) -> tuple[ChangedLine, ...]:
    """Return the lines that differ between two versions of a switch, and that may affect its traffic."""
    if old is new:
        return ()
    return _changed_lines(ByIdentity(old), ByIdentity(new))


@lru_cache(maxsize=32)
def _changed_lines(
    old_file: ByIdentity[Configuration], new_file: ByIdentity[Configuration]
) -> tuple[ChangedLine, ...]:
    """Pair each changed line with the ports and VLANs that it concerns."""
    old = SiteSwitch(name="", configuration=old_file.value)
    new = SiteSwitch(name="", configuration=new_file.value)
    ports = frozenset(changed_ports(old, new))
    ports_by_vlan = _moved_ports_by_vlan(old, new)
    unchanged_headers = {
        "removed": shared_headers(old_file.value.coverage, new_file.value.coverage),
        "added": shared_headers(new_file.value.coverage, old_file.value.coverage),
    }
    lines = []
    for change in changed_settings(old_file.value, new_file.value):
        if change.setting.line.number in unchanged_headers.get(change.kind, ()):
            continue
        subjects = set(change.setting.subjects)
        # On many platforms, the block of a VLAN lists its ports, but the parser records only the VLAN.
        if _lists_ports(change):
            for subject in change.setting.subjects:
                subjects.update(ports_by_vlan.get(subject, ()))
        changed_ports_of_line = ports & subjects
        lines.append(ChangedLine(change=change, subjects=frozenset(subjects), ports=changed_ports_of_line))
    return tuple(lines)


def _moved_ports_by_vlan(old: SiteSwitch, new: SiteSwitch) -> dict[str, set[str]]:
    """Return the ports that join or leave each declared VLAN or change its tagging, by the VLAN's subject."""
    declared = {*old.device.vlans, *new.device.vlans}
    ports_by_vlan: dict[str, set[str]] = {}
    for name in changed_ports(old, new):
        for vlan in _changed_vlans(old.port(name), new.port(name)):
            if vlan in declared:
                ports_by_vlan.setdefault(vlan_subject(vlan), set()).add(name)
    return ports_by_vlan


def _changed_vlans(old: Port, new: Port) -> set[int]:
    """Return the VLANs that a port joins or leaves, and those whose tagging changes."""
    vlans = set(member_vlans(old) ^ member_vlans(new))
    old_untagged, new_untagged = untagged_vlan(old), untagged_vlan(new)
    if old_untagged != new_untagged:
        for vlan in (old_untagged, new_untagged):
            if vlan:
                vlans.add(vlan)
    return vlans


def _lists_ports(change: SettingChange) -> bool:
    """Return whether a line of a VLAN may name the VLAN's ports."""
    words = change.setting.clause.text.replace("=", " ").split()
    # As the first word, "interface" opens a block or names a menu, and does not introduce a list of ports.
    if words[:1] == ["interface"]:
        words = words[1:]
    keywords = {"tagged", "untagged", "port", "interface", "group"}
    return not keywords.isdisjoint(words)


def moving_lines(old: SiteSwitch, new: SiteSwitch) -> Iterator[tuple[ChangedLine, frozenset[str]]]:
    """Yield each line that changes between two states of a switch, with its ports and VLANs that change."""
    for before, after in _source_pairs(old, new):
        for line in changed_lines(before, after):
            moving = _moving(line.subjects or {_GLOBAL_SETTINGS}, old, new, before, after)
            if moving:
                yield line, frozenset(moving - {_GLOBAL_SETTINGS})


def settings_to_change(old: SiteSwitch, new: SiteSwitch, *, omits_multicast: bool = False) -> list[str]:
    """Return a sentence for each setting that differs between two states of a switch, without secrets."""
    due_lines, other_lines = [], []
    for before, after in _source_pairs(old, new):
        for line in changed_lines(before, after):
            if omits_multicast and is_multicast_change(line.change):
                continue
            if _is_due(line, old, new, before, after):
                due_lines.append(line)
            else:
                other_lines.append(line)
    sentences = [_describe_line(line.change) for line in sorted(due_lines, key=_rank)]

    # A shared line that is not due yet cannot be entered as it is, so the effect on each port is described.
    undescribed_ports = _ports_of_shared_lines(other_lines) - _ports_of_shared_lines(due_lines)
    for name in changed_ports(old, new):
        if name in undescribed_ports:
            sentence = _describe_port(new, old.port(name), new.port(name))
            sentences.append(sentence)
    sentences += _describe_management(old.configuration, new.configuration)
    return list(dict.fromkeys(sentences))


def _rank(line: ChangedLine) -> int:
    """Return a sort key by which permits and queriers are added first, and removed last."""
    clause = line.change.setting.clause
    if not _KEEPS_TRAFFIC_FLOWING.search(clause.text):
        return 1
    is_turned_on = (line.change.kind == "removed") == is_negated(clause)
    return 0 if is_turned_on else 2


def _ports_of_shared_lines(lines: Sequence[ChangedLine]) -> set[str]:
    """Return the changed ports of the lines that concern several ports or VLANs."""
    ports: set[str] = set()
    for line in lines:
        if len(line.subjects) > 1:
            ports |= line.ports
    return ports


def _source_pairs(old: SiteSwitch, new: SiteSwitch) -> list[tuple[Configuration, Configuration]]:
    """Return each pair of files between which some part of a switch moves.

    During a rollout, some ports already come from the new file and others still from the old one.
    """
    separate_parts = sorted({*old.parts, *new.parts})
    pairs_by_identity = {}  # A configuration cannot be hashed.
    for subject in (_GLOBAL_SETTINGS, *separate_parts):
        before, after = old.source(subject), new.source(subject)
        pairs_by_identity[id(before), id(after)] = before, after
    return list(pairs_by_identity.values())


def _moving(
    subjects: Iterable[str], old: SiteSwitch, new: SiteSwitch, before: Configuration, after: Configuration
) -> set[str]:
    """Return the subjects that a step moves from the file ``before`` to the file ``after``."""
    return {name for name in subjects if old.source(name) is before and new.source(name) is after}


def _is_due(
    line: ChangedLine, old: SiteSwitch, new: SiteSwitch, before: Configuration, after: Configuration
) -> bool:
    """Return whether a line changes in a step, in which only some ports move from one file to the other."""
    # The most specific subjects decide: the changed ports, or else all ports and VLANs of the line.
    subjects = line.ports or line.subjects or {_GLOBAL_SETTINGS}
    moving = _moving(subjects, old, new, before, after)
    if not moving:
        return False
    if moving == subjects:
        return True
    # Only some ports of the line move, so the step describes these ports instead of the line.
    if line.ports and line.change.setting.is_stored:
        return False
    # The description of a port lacks the settings that the parser does not store, so the last step has them.
    return all(new.source(name) is after for name in subjects)


def quote_in_context(change: SettingChange) -> str:
    """Return a changed line after the headings of its blocks, without secrets."""
    headings = [quote(heading) for heading in change.setting.clause.context if heading]
    return ": ".join([*headings, change.text])


def _describe_line(change: SettingChange) -> str:
    place = f"{change.setting.file}:{change.setting.line.number}"
    return _with_text(f"{VERBS[change.kind]} the line at {place}", quote_in_context(change))


def _describe_management(old: Configuration, new: Configuration) -> Iterator[str]:
    """Describe the changed lines that do not affect traffic, without comments and headings."""
    yield from _describe_ignored_lines("Remove", old, missing_from=new)
    yield from _describe_ignored_lines("Add", new, missing_from=old)


def _describe_ignored_lines(verb: str, version: Configuration, missing_from: Configuration) -> Iterator[str]:
    """Yield an instruction for each command that only ``version`` has, and that does not affect traffic."""
    lines = list(ignored_lines(version, missing_from))
    if not lines:
        return
    unchanged_headers = shared_headers(version.coverage, missing_from.coverage)
    contexts = indented_contexts(version.coverage.lines)
    for line in lines:
        text = line.text.strip()
        is_command = text[0].islower()
        ends_block = text in {"exit", "quit", "end", "return"}
        if is_command and not ends_block and line.number not in unchanged_headers:
            instruction = f"{verb} the line at {version.coverage.source}:{line.number}"
            headings = [quote(heading) for heading in contexts[line.number] if heading[0].isalpha()]
            yield _with_text(instruction, ": ".join([*headings, quote(text)]))


def _with_text(instruction: str, text: str) -> str:
    return f"{instruction}." if HIDDEN in text else f"{instruction} ({text})."


def port_changes(old: Port, new: Port) -> list[str]:
    """Return a phrase for each change to the VLANs, the MTU and the LAG of a port."""
    parts = []
    added_vlans = member_vlans(new) - member_vlans(old)
    if added_vlans:
        parts.append(f"allow VLAN {format_ranges(added_vlans)}")
    removed_vlans = member_vlans(old) - member_vlans(new)
    if removed_vlans:
        parts.append(f"remove VLAN {format_ranges(removed_vlans)}")
    if untagged_vlan(old) != untagged_vlan(new):
        untagged = untagged_vlan(new) or "none"
        parts.append(f"set the untagged VLAN to {untagged}")
    if old.mtu != new.mtu:
        parts.append(f"allow IP packets of {new.mtu} bytes")
    if old.lag != new.lag:
        parts.append(f"join {new.lag}" if new.lag else f"leave {old.lag}")
    return parts


def _describe_port(switch: SiteSwitch, old: Port, new: Port) -> str:
    """Return a sentence that tells an operator how to change one port."""
    parts = port_changes(old, new)
    # If the port still differs after these changes, only the file can describe the remainder.
    described = replace(
        old, mode=new.mode, vlan=new.vlan, native=new.native, allowed=new.allowed, mtu=new.mtu, lag=new.lag
    )
    if described != new or not parts:
        parts.append(f"give it the settings in {switch.source(new.name).coverage.source}")
    return f"On the port {new.name} only, {' and '.join(parts)}."
