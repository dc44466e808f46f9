"""Writes the commands for the interfaces and port channels of Cisco IOS, NX-OS and Arista EOS."""

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from itertools import groupby

from _mcast_site.ingest.configs.base.line_coverage import Clause
from _mcast_site.ingest.tickets.cisco_settings import ALLOWED, IOS, NXOS
from _mcast_site.ingest.tickets.cisco_syntax import channel_protocol, setting_key
from _mcast_site.ingest.tickets.editor import Entry
from _mcast_site.model.vlan_ranges import format_ranges, vlans
from ...model.vlan_ranges import ALL_VLANS
from .cisco_blocks import CiscoDraft, compare_lines, find_block, negate, write_block
from .model import Edit

_MODE, _CHANNEL = "switchport mode", "channel-group"
_RANGES_PER_LINE = 20
"""Keeps a VLAN list well within the 254 characters of a command line."""
_RANGES_PER_COMMAND = 5
"""The number of ranges that ``interface range`` accepts on IOS."""
_LAYER = re.compile(r"(?:no )?switchport$|(?:ip )?vrf ")
"""Matches the commands that erase other settings of an interface."""
_NEEDS_MODE = re.compile(r"switchport (?:nonegotiate|port-security)")
_PORT_NUMBER = re.compile(r"interface (?P<start>[A-Za-z-]+(?:\d+/)*)(?P<number>\d+)")


def is_lag(header: str) -> bool:
    """Return whether a line opens the block of a port channel."""
    return re.fullmatch(r"(?i)interface port-channel\d+", header) is not None


def setting_of(block: Entry, key: str) -> str:
    """Return the line of a block that has a key, or an empty string."""
    return next((entry.text for entry in block.children if setting_key(entry.text) == key), "")


def write_interfaces(draft: CiscoDraft) -> None:
    """Write the commands for all interfaces that the target has. Each port channel is completed in turn."""
    wanted = {entry.text: entry for entry in draft.target.entries if entry.text.startswith("interface ")}
    pending = dict(wanted)
    for lag in [entry for entry in wanted.values() if is_lag(entry.text)]:
        members = draft.target.members(lag)
        # A port channel accepts another protocol only when it is empty. Its settings spread to its members.
        for port in (*draft.editor.members(lag), *members):
            _leave_lag(draft, wanted.get(port.text, Entry(text=port.text)))
        for block in (lag, *members):
            _write_interface(draft, pending.pop(block.text))
    for block in pending.values():
        _leave_lag(draft, block)
        _write_interface(draft, block)


def _leave_lag(draft: CiscoDraft, wanted: Entry) -> None:
    """Remove a port from its port channel, unless it can stay there."""
    old = setting_of(find_block(draft.editor.entries, wanted.text), _CHANNEL)
    new = setting_of(wanted, _CHANNEL)
    if not old or old == new:
        return
    is_same_channel = old.split()[:2] == new.split()[:2] and channel_protocol(old) == channel_protocol(new)
    # NX-OS is not known to switch between the active and passive modes in place.
    if not is_same_channel or draft.dialect.platform == NXOS:
        draft.enter(Edit(text=f"no {_CHANNEL}", context=(wanted.text,)))


def _write_interface(draft: CiscoDraft, wanted: Entry) -> None:
    context = (wanted.text,)
    is_new = all(entry.text != wanted.text for entry in draft.editor.entries)
    if is_new:
        draft.add("", wanted, context)
    present = find_block(draft.editor.entries, wanted.text)

    additions, removals = compare_lines(draft, present.children, wanted.children)
    for entry in additions:
        if entry.text == "shutdown":
            draft.add(entry.text, entry, context)
    if not is_new and _needs_shutdown(draft, present, [*additions, *removals]):
        _shut_down(draft, present)
    for entry in removals:
        if _LAYER.match(entry.text):
            draft.remove(negate(entry.text), entry, context)
    for entry in additions:
        if _LAYER.match(entry.text):
            draft.add(entry.text, entry, context)

    _write_switching(draft, present, wanted)
    is_enabled = setting_of(wanted, "shutdown") != "shutdown"
    # Some releases of IOS create a VLAN interface in the shut down state.
    may_be_down = is_new and draft.dialect.platform == IOS and wanted.text.startswith("interface Vlan")
    is_down = setting_of(present, "shutdown") == "shutdown"
    if is_enabled and (may_be_down or is_down or any(entry.text == "no shutdown" for entry in additions)):
        draft.enter(Edit(text="no shutdown", context=context))


def _needs_shutdown(draft: CiscoDraft, present: Entry, changed: Sequence[Entry]) -> bool:
    """Return whether a running port channel or member refuses one of its changed lines."""
    is_aggregated = is_lag(present.text) or bool(setting_of(present, _CHANNEL))
    if not is_aggregated or setting_of(present, "shutdown") == "shutdown":
        return False
    for entry in changed:
        if any(row.needs_shutdown for row in draft.effects.rows(Clause((present.text,), entry.text))):
            return True
    return False


def _shut_down(draft: CiscoDraft, present: Entry) -> None:
    """Shut an interface down for its change. A member first waits until the other members can take over."""
    device = draft.old.device
    port = device.ports.get(present.text.removeprefix("interface "))
    if port is not None and port.lag in device.lags and len(device.lags[port.lag].members) > 1:
        draft.enter(Edit(text="", awaited=port.lag))
    draft.enter(Edit(text="shutdown", context=(present.text,)))


def _write_switching(draft: CiscoDraft, present: Entry, wanted: Entry) -> None:
    """Prepare the settings of the new mode, change the mode, and then remove the settings of the old mode."""
    context = (wanted.text,)
    was_trunk, is_trunk = (setting_of(block, _MODE).endswith("trunk") for block in (present, wanted))

    def select(block: Entry, stage: str) -> Entry:
        lines = [entry for entry in block.children if _stage(entry.text, is_trunk=is_trunk) == stage]
        return Entry(text=block.text, children=lines)

    # The list of a port that changes its mode is edited while it has no effect.
    before_mode, after_mode = _allowed_vlan_commands(
        setting_of(present, ALLOWED), setting_of(wanted, ALLOWED)
    )
    if not is_trunk:
        before_mode, after_mode = [], [*before_mode, *after_mode]
    elif not was_trunk:
        before_mode, after_mode = [*before_mode, *after_mode], []

    for text in before_mode:
        draft.enter(Edit(text=text, context=context))
    # IOS rejects a dynamic mode while a setting that needs a static mode remains.
    for entry in compare_lines(draft, select(present, "needs mode").children, wanted.children)[1]:
        draft.remove(negate(entry.text), entry, context)
    for stage in ("other", "new mode", _MODE):
        write_block(draft, context, select(present, stage), select(wanted, stage))
    for text in after_mode:
        draft.enter(Edit(text=text, context=context))
    for stage in ("needs mode", "old mode", _CHANNEL):
        write_block(draft, context, select(present, stage), select(wanted, stage))


def _stage(text: str, *, is_trunk: bool) -> str:
    """Return the stage of ``_write_switching`` in which a line changes."""
    key = setting_key(text)
    if key in {ALLOWED, _MODE, _CHANNEL, "shutdown"} or _LAYER.match(text):
        return key
    if key.startswith(("switchport access", "switchport trunk")):
        return "new mode" if key.startswith("switchport trunk") == is_trunk else "old mode"
    return "needs mode" if _NEEDS_MODE.match(key) else "other"


def _allowed_vlan_commands(old_line: str, new_line: str) -> tuple[list[str], list[str]]:
    """Return the commands that add VLANs to a trunk, and the commands that remove VLANs from it."""
    old, new = _allowed_vlans(old_line), _allowed_vlans(new_line)
    if old == new:
        return [], []
    if new == ALL_VLANS:
        return [f"no {ALLOWED}"], []
    if not new:
        return [], [f"{ALLOWED} none"]
    lists = list(_vlan_lists(new))
    if old == ALL_VLANS and len(lists) == 1:
        return [], [f"{ALLOWED} {lists[0]}"]
    gains = [f"{ALLOWED} add {text}" for text in _vlan_lists(new - old)]
    return gains, [f"{ALLOWED} remove {text}" for text in _vlan_lists(old - new)]


def _allowed_vlans(line: str) -> frozenset[int]:
    text = line.removeprefix(ALLOWED).strip()
    return ALL_VLANS if text in {"", "all"} else frozenset(vlans(text) or ())


def _vlan_lists(numbers: Collection[int]) -> Iterator[str]:
    ranges = format_ranges(numbers).split(",") if numbers else []
    for start in range(0, len(ranges), _RANGES_PER_LINE):
        yield ",".join(ranges[start : start + _RANGES_PER_LINE])


def with_ranges(edits: Sequence[Edit], platform: str) -> list[Edit]:
    """Enter the commands that several interfaces share only once, so that they take effect together."""
    runs = [(context, list(run)) for context, run in groupby(edits, lambda edit: edit.context)]
    visits = [context for context, _ in runs]
    groups: dict[object, list[str]] = {}
    shared: dict[object, list[Edit]] = {}
    descriptions = []
    for index, (context, run) in enumerate(runs):
        key: object = index
        name = _PORT_NUMBER.fullmatch(context[0]) if len(context) == 1 else None
        # A port that is visited twice changes its port channel, for which the order of the visits matters.
        if name and visits.count(context) == 1 and all(edit.text for edit in run):
            descriptions += [edit for edit in run if setting_key(edit.text) == "description"]
            run = [edit for edit in run if setting_key(edit.text) != "description"]  # noqa: PLW2901
            key = (is_lag(context[0]), tuple(edit.text for edit in run))
            groups.setdefault(key, []).append(context[0])
        shared.setdefault(key, run)

    result = []
    for key, run in shared.items():
        if len(groups.get(key, ())) < 2:
            result += run
            continue
        for header in _range_headers(groups[key], platform):
            result += [replace(edit, context=(header,)) for edit in run]
    return [*result, *descriptions]


def _range_headers(headers: Sequence[str], platform: str) -> Iterator[str]:
    numbers: dict[str, list[int]] = {}
    for name in filter(None, map(_PORT_NUMBER.fullmatch, headers)):
        numbers.setdefault(name["start"], []).append(int(name["number"]))
    ranges = []
    for start, own in numbers.items():
        ranges += [f"{start}{part}" for part in format_ranges(own).split(",")]
    if platform != IOS:
        yield f"interface {','.join(ranges)}"
        return
    for first in range(0, len(ranges), _RANGES_PER_COMMAND):
        yield f"interface range {', '.join(ranges[first : first + _RANGES_PER_COMMAND])}"
