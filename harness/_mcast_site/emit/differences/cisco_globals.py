"""Writes the commands for a whole configuration of Cisco IOS, NX-OS or Arista EOS.

A definition, such as a VLAN or an access list, is created before the interfaces refer to it, and is deleted
after they have stopped referring to it.
"""

import re
from collections.abc import Sequence

from _mcast_site.ingest.tickets import cisco_syntax as syntax
from _mcast_site.ingest.tickets.cisco_access_lists import is_access_list
from _mcast_site.ingest.tickets.editor import Entry
from _mcast_site.model.vlan_ranges import format_ranges, vlans
from .cisco_access_lists import write_access_list
from .cisco_blocks import GENERATED, CiscoDraft, compare_lines, find_block, negate, write_block
from .cisco_interfaces import write_interfaces
from .model import Edit

_PREREQUISITE = re.compile(r"feature |vtp |system |ip routing|ipv6 unicast-routing")
"""Matches the global settings on which VLANs and interfaces depend."""
_REFERS_TO_INTERFACES = ("router ", "line ", "mlag ", "monitor ")
_PERMANENT = re.compile(r"line |control-plane|vlan 1$|interface Vlan1$|system qos")
"""Matches the blocks that cannot be deleted."""
_ROUTE = re.compile(r"ip(?:v6)? route .*[.:][\da-fA-F]*(?:/\d+)?(?= |$)")
"""Matches a static route up to its last address. Two routes can coexist if these parts differ."""
_SNOOPING = re.compile(r"(?:no )?(?:ip igmp|ipv6 mld) snooping")


def write_configuration(draft: CiscoDraft, *, globals_first: bool) -> None:
    """Write the commands for all differences."""
    headers = {entry.text for entry in (*draft.editor.entries, *draft.target.entries) if is_block(entry)}
    present = [entry for entry in draft.editor.entries if entry.text not in headers]
    wanted = [entry for entry in draft.target.entries if entry.text not in headers]
    blocks = [entry for entry in draft.target.entries if entry.text in headers]
    additions, removals = compare_lines(draft, _plain_lines(present), _plain_lines(wanted))

    _write_lines(draft, [entry for entry in additions if _PREREQUISITE.match(entry.text)], [])
    for block in blocks:
        if not block.text.startswith(("interface ", *_REFERS_TO_INTERFACES)):
            _write_definition(draft, block)
    if not globals_first:
        write_interfaces(draft)
    for text in vlan_set_commands(present, wanted):
        draft.enter(Edit(text=text))
    _write_lines(
        draft,
        [entry for entry in additions if not _PREREQUISITE.match(entry.text)],
        [entry for entry in removals if not _PREREQUISITE.match(entry.text)],
    )
    if globals_first:
        write_interfaces(draft)
    for block in blocks:
        if block.text.startswith(_REFERS_TO_INTERFACES):
            _write_definition(draft, block)

    _delete_blocks(draft, headers.difference(block.text for block in blocks))
    _write_lines(draft, [], [entry for entry in removals if _PREREQUISITE.match(entry.text)])


def is_block(entry: Entry) -> bool:
    """Return whether a global line enters a mode."""
    return bool(entry.children) or syntax.BLOCK.match(entry.text) is not None


def _plain_lines(entries: Sequence[Entry]) -> list[Entry]:
    return [entry for entry in entries if not syntax.match_vlan_set(entry.text)]


def _write_definition(draft: CiscoDraft, wanted: Entry) -> None:
    context = (wanted.text,)
    present = find_block(draft.editor.entries, wanted.text)
    exists = present in draft.editor.entries
    if exists and is_access_list(wanted.text):
        write_access_list(draft, present, wanted)
        return
    if not exists and not GENERATED.match(wanted.text):
        draft.add("", wanted, context)
    write_block(draft, context, present, wanted)


def _write_lines(draft: CiscoDraft, additions: Sequence[Entry], removals: Sequence[Entry]) -> None:
    """Write global lines. Routes and snooping settings are removed last, so that there is no gap."""
    routes = {match[0] for entry in additions if (match := _ROUTE.match(entry.text))}
    late = []
    for entry in reversed(removals):
        route = _ROUTE.match(entry.text)
        if _SNOOPING.match(entry.text) or (route and route[0] not in routes):
            late.append(entry)
        else:
            draft.remove(negate(entry.text), entry)
    for entry in additions:
        draft.add(entry.text, entry)
    for entry in late:
        draft.remove(negate(entry.text), entry)


def _vlan_sets(entries: Sequence[Entry]) -> dict[tuple[str, str, int], str]:
    """Return the value of each setting that ``VLAN_SET`` matches, by its keywords and its VLAN."""
    values = {}
    for entry in entries:
        if match := syntax.match_vlan_set(entry.text):
            for vlan in vlans(match["vlans"]) or ():
                values[match["start"], match["keyword"] or "", vlan] = match["value"] or ""
    return values


def vlan_set_commands(present: Sequence[Entry], wanted: Sequence[Entry]) -> list[str]:
    """Return the commands that change the settings that ``VLAN_SET`` matches, one for each value.

    They name only the VLANs whose value changes, so that the spanning trees of the others are not disturbed.
    """
    old, new = _vlan_sets(present), _vlan_sets(wanted)
    commands: dict[tuple[str, str], list[int]] = {}
    for key in {**new, **old}:
        start, keyword, vlan = key
        if key not in new:
            commands.setdefault((f"no {start}", keyword), []).append(vlan)
        elif new[key] != old.get(key):
            commands.setdefault((start, keyword + new[key]), []).append(vlan)
    return [f"{start}{format_ranges(numbers)}{end}" for (start, end), numbers in commands.items()]


def _delete_blocks(draft: CiscoDraft, headers: set[str]) -> None:
    blocks = [entry for entry in reversed(draft.editor.entries) if entry.text in headers]
    blocks.sort(key=lambda block: not block.text.startswith(("interface ", *_REFERS_TO_INTERFACES)))
    for block in blocks:
        if _PERMANENT.match(block.text):
            write_block(draft, (block.text,), block, Entry(text=block.text))
        else:
            draft.remove(f"no {block.text}", block)
