"""Merge the logs of several nodes into one sequence of events, with node names and a common clock."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from itertools import pairwise
from statistics import median_low

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.facts.event_kinds import VRRP_EVENTS, EventKind, LineOrder
from _mcast_site.facts.logs import LogEvent, NodeLog
from _mcast_site.facts.procedures import UnfinishedProcedure
from _mcast_site.facts.text import format_duration, name_node
from .procedures import find_unfinished

_MIN_SKEW_S = 2.0
"""The smallest clock difference that is corrected. Nodes log the same membership up to a second apart."""
YEAR_S = 365.25 * 86400
_COROSYNC_KINDS = frozenset(
    {
        EventKind.STARTED,
        EventKind.MEMBERSHIP,
        EventKind.LINK_UP,
        EventKind.LINK_DOWN,
        EventKind.TOKEN_LOST,
        EventKind.RETRANSMIT,
    }
)
_REORDERED = {
    LineOrder.NEWEST_FIRST: "the log lists its newest lines first, and was read in reverse",
    LineOrder.MIXED: "the lines were sorted by their timestamps, which is wrong if the clock was set back",
}
_UNREADABLE = (
    "the timestamp is in an unknown format or language, so such lines are evaluated in order, without times; "
    "use journalctl -o short-iso"
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Coverage:
    """The time span of a node's corosync log. ``is_collected`` means that the log is not truncated."""

    first_s: float | None
    last_s: float | None
    is_collected: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class MergedLogs:
    """The events of all nodes. ``undated`` holds the events without a time, in the order of their lines.

    ``removed`` holds the IDs that the logs mention but the node list no longer contains.
    """

    dated: tuple[LogEvent, ...]
    undated: tuple[LogEvent, ...]
    nodes: tuple[str, ...]
    unfinished: tuple[UnfinishedProcedure, ...]
    coverage: Mapping[str, Coverage]
    logged_since: Mapping[str, float]
    """The time from which each node's unfiltered logs reach without a gap, as far as they show it."""
    removed: frozenset[str]
    whole_sources: frozenset[str]
    start_s: float | None
    end_s: float | None
    utc_offset_s: int | None
    has_year: bool
    clock_skews: tuple[tuple[str, float], ...]
    assumptions: tuple[Assumption, ...]

    def is_whole(self, event: LogEvent) -> bool:
        """Return whether an event comes from a complete log, rather than from an excerpt."""
        return event.at is not None and event.at.source in self.whole_sources


def merge_logs(logs: Sequence[NodeLog], node_list: Mapping[str, str]) -> MergedLogs:
    """Merge logs. ``node_list`` maps node IDs and alternative host names to node names."""
    owners, names, guessed = _name_nodes(logs, node_list)
    offset_s = _common_offset(logs)
    shifts = _calendar_shifts(logs, owners, offset_s)
    skews = _clock_skews(logs, owners, shifts)
    shifts = [shift - skews.get(owner, 0.0) for owner, shift in zip(owners, shifts, strict=True)]
    events = _without_copies(
        [
            list(_convert(log, owner, shift, names))
            for log, owner, shift in zip(logs, owners, shifts, strict=True)
        ]
    )
    times = [
        time_s + shift
        for log, shift in zip(logs, shifts, strict=True)
        for time_s in (log.first_s, log.last_s)
        if time_s is not None and any(event.kind in _COROSYNC_KINDS for event in log.events)
    ]
    dated = sorted((event for event in events if event.time_s is not None), key=lambda item: item.time_s or 0)
    times = times or [event.time_s for event in (*dated[:1], *dated[-1:]) if event.time_s is not None]
    ends = [
        log.collected_s - skews.get(owner, 0)
        for log, owner in zip(logs, owners, strict=True)
        if log.collected_s
    ]
    # A node also resets the MTU of the link to itself.
    naming = (event for event in events if event.kind is not EventKind.MTU_RESET)
    peers = dict.fromkeys(node for e in naming for node in (e.peer, *(e.members or ()), *e.left) if node)
    has_ids = any(name.isdigit() for name in node_list)
    coverage = _coverage(logs, owners, shifts)
    undated = tuple(event for event in events if event.time_s is None)
    return MergedLogs(
        dated=tuple(dated),
        undated=undated,
        unfinished=tuple(find_unfinished(list(zip(logs, owners, shifts, strict=True)), (*dated, *undated))),
        nodes=tuple(dict.fromkeys((*node_list.values(), *coverage, *(e.where for e in events), *peers))),
        coverage=coverage,
        logged_since=_logged_since(logs, owners, shifts),
        removed=frozenset(node for node in peers if has_ids and node.isdigit()),
        whole_sources=frozenset(log.at.source for log in logs if log.is_whole and log.at is not None),
        start_s=min(times, default=None),
        end_s=max((*times, *ends, *(event.last_s or 0 for event in dated[-1:]))) if times else None,
        utc_offset_s=offset_s,
        has_year=any(log.has_year for log in logs),
        clock_skews=tuple(skews.items()),
        assumptions=tuple(dict.fromkeys((*_assumptions(logs, owners, skews, offset_s), *guessed))),
    )


def _source(log: NodeLog) -> str:
    return log.at.source if log.at is not None else ""


def _name_nodes(
    logs: Sequence[NodeLog], node_list: Mapping[str, str]
) -> tuple[list[str], dict[str, str], list[Assumption]]:
    """Return the name of the node that wrote each log, the name for each known node ID, and any guesses."""
    names = dict(node_list)
    hosts = [names.get(log.where) or names.get(short := log.where.partition(".")[0], short) for log in logs]
    hosts = [log.where if host.isdigit() else host for log, host in zip(logs, hosts, strict=True)]
    named = {host for host in hosts if host}
    keys = [host or f"/{_source(log)}" for log, host in zip(logs, hosts, strict=True)]
    events: dict[str, list[LogEvent]] = {}
    for key, log in zip(keys, logs, strict=True):
        events.setdefault(key, []).extend(log.events)
    owners = {key: key for key in named}
    nameless = [key for key in events if key not in named]
    candidates = {key: _possible_ids(own) for key, own in events.items()}
    inferred = {key for key in named if not candidates[key]}
    candidates |= {key: _id_lost_in_pause(key, events) for key in inferred}
    for key, own in events.items():
        node_id = min(candidates[key]) if len(candidates[key]) == 1 else ""
        if key in named:
            if node_id and key not in names.values() and key not in inferred:
                owners[key] = names.setdefault(node_id, key)
        elif not node_id:
            is_kernel = not any(event.kind in _COROSYNC_KINDS for event in own)
            alone = min(named) if is_kernel and len(named) == 1 else ""
            owners[key] = alone or (key[1:] if len(nameless) > 1 and not is_kernel else "")
        else:
            owners[key] = node_id
    unmatched = {key: candidates[key] for key in sorted(named) if owners[key] not in names.values()}
    guesses = []
    for key, node_id, is_certain in _match_ids(unmatched, events, set(names)):
        names[node_id] = key
        if not is_certain or key in inferred:
            reason = f"the ID of {key} is not in the input, and was guessed; add corosync.conf to confirm it"
            guesses.append(_guess(logs[keys.index(key)], reason))
    writers = [names.get(owners[key], owners[key]) if key not in named else owners[key] for key in keys]
    return writers, names, guesses


def _match_ids(
    hosts: Mapping[str, set[str]], events: Mapping[str, Sequence[LogEvent]], taken: set[str]
) -> Iterator[tuple[str, str, bool]]:
    """Give each host one of its possible IDs, so that it is not counted both by name and by ID.

    Yield the host, the ID and whether the ID is certain. An ID is guessed only if the logs report the same
    about every candidate, so that the choice cannot move a fault to another host.
    """
    reports: dict[str, set[tuple[str, EventKind]]] = {}
    for key, own in events.items() if hosts else ():
        for event in own:
            for name in (*event.left, *([event.peer] if event.kind is EventKind.LINK_DOWN else ())):
                reports.setdefault(name, set()).add((key, event.kind))
    has_guessed = False
    for host in sorted(hosts, key=lambda name: len(hosts[name] - taken)):
        free = sorted(hosts[host] - taken, key=lambda name: (not host.endswith(name), len(name), name))
        is_alike = len(events) > 1 and all(reports.get(name) == reports.get(free[0]) for name in free)
        if len(free) == 1 or (free and is_alike):
            has_guessed |= len(free) > 1
            taken.add(free[0])
            yield host, free[0], not has_guessed


def _possible_ids(events: Sequence[LogEvent]) -> set[str]:
    """Return the IDs that the node which logged the events can have: it is always a member, never a peer."""
    lists = [set(e.members) - set(e.joined) or set(e.members) for e in events if e.members]
    lists += [
        set(event.joined)
        for before, event in pairwise(
            event for event in events if event.kind in {EventKind.STARTED, EventKind.MEMBERSHIP}
        )
        if before.kind is EventKind.STARTED and len(event.joined) == 1
    ]
    if not lists:
        return set()
    peers = {event.peer for event in events if event.kind in {EventKind.LINK_DOWN, EventKind.LINK_UP}}
    return set.intersection(*lists) - peers


def _id_lost_in_pause(host: str, events: Mapping[str, Sequence[LogEvent]]) -> set[str]:
    """Return the ID that the other nodes lost during a host's longest pause, if they lost exactly one."""
    pauses = [
        (event.pause_s, event.time_s)
        for event in events[host]
        if event.kind is EventKind.PAUSE and event.time_s is not None
    ]
    if not pauses:
        return set()
    duration_s, end_s = max(pauses)
    lost = {
        name
        for key, own in events.items()
        for event in own
        if key != host and end_s - duration_s <= (event.time_s or 0) <= end_s
        for name in (*event.left, *([event.peer] if event.kind is EventKind.LINK_DOWN else ()))
    }
    peers = {event.peer for event in events[host]}
    return lost - peers if len(lost) == 1 else set()


def _common_offset(logs: Sequence[NodeLog]) -> int | None:
    offsets = Counter(log.utc_offset_s for log in logs if log.utc_offset_s is not None)
    return offsets.most_common(1)[0][0] if offsets else None


def _calendar_shifts(logs: Sequence[NodeLog], owners: Sequence[str], offset_s: int | None) -> list[float]:
    """Return the offset that aligns each log with the year and time zone of the other logs."""
    zones = {owner: log.utc_offset_s for log, owner in zip(logs, owners, strict=True) if log.utc_offset_s}
    ends = [(log.has_year, log.last_s) for log in logs if log.last_s is not None]
    reference_s = max(ends)[1] if ends else 0.0
    shifts = []
    for log, owner in zip(logs, owners, strict=True):
        shift = 0.0 if log.utc_offset_s is not None else -float(zones.get(owner) or offset_s or 0)
        if not log.has_year and log.last_s is not None:
            shift += shift_to_year(log.last_s, reference_s)
        shifts.append(shift)
    return shifts


def shift_to_year(time_s: float, reference_s: float) -> float:
    """Return the number of seconds from a time to the same date in the year nearest to a reference."""
    years = round((reference_s - time_s) / YEAR_S)
    when = datetime.fromtimestamp(time_s, UTC)
    when = when.replace(day=min(when.day, 28))
    return (when.replace(year=when.year + years) - when).total_seconds()


def _clock_skews(logs: Sequence[NodeLog], owners: Sequence[str], shifts: Sequence[float]) -> dict[str, float]:
    """Estimate how far each node's clock is ahead, from the times at which the nodes formed the same ring."""
    rings: dict[str, dict[str, float]] = {}
    for log, owner, shift in zip(logs, owners, shifts, strict=True):
        for event in log.events:
            if event.kind is EventKind.MEMBERSHIP and event.detail and event.time_s is not None:
                rings.setdefault(event.detail, {})[owner] = event.time_s + shift
    shared = [times for times in rings.values() if len(times) > 1]
    if not shared:
        return {}
    reference = Counter(node for times in shared for node in times).most_common(1)[0][0]
    differences: dict[str, list[float]] = {}
    for times in shared:
        for node in times if reference in times else ():
            differences.setdefault(node, []).append(times[node] - times[reference])
    skews = {node: median_low(values) for node, values in differences.items()}
    middle = median_low(skews.values())
    return {node: skew - middle if abs(skew - middle) > _MIN_SKEW_S else 0.0 for node, skew in skews.items()}


def _convert(log: NodeLog, owner: str, shift: float, names: Mapping[str, str]) -> Iterator[LogEvent]:
    def named(nodes: tuple[str, ...]) -> tuple[str, ...]:
        return nodes and tuple(map(names.get, nodes, nodes))

    changes = (event for event in log.events if event.kind in {EventKind.MEMBERSHIP, EventKind.MEMBER_FAILED})
    failed = {before.detail for before, event in pairwise(changes) if event.kind is EventKind.MEMBER_FAILED}
    for event in log.events:
        if event.kind is EventKind.LINK_CONFIGURED and (log.omitted or not log.is_whole):
            continue  # Only a complete log can show that the link never came up.
        # corosync 2.3.5 and later report the nodes that left without sending a leave message.
        is_clean = event.kind is EventKind.MEMBERSHIP and bool(event.left and event.detail)
        is_clean = is_clean and (event.planned or log.is_whole) and event.detail not in failed
        yield LogEvent(
            where=owner,
            at=event.at,
            kind=event.kind,
            count=event.count,
            recoveries=event.recoveries,
            link=event.link,
            interface=event.interface,
            detail=event.detail,
            time_s=None if event.time_s is None else event.time_s + shift,
            last_s=None if event.last_s is None else event.last_s + shift,
            peer=names.get(event.peer, event.peer),
            members=event.members and named(event.members),
            joined=named(event.joined),
            left=named(event.left),
            planned=is_clean,
        )


def _without_copies(logs: Sequence[Sequence[LogEvent]]) -> list[LogEvent]:
    """Remove events that are duplicated in two logs of the same node, such as the journal and a log file."""
    seen: dict[tuple[object, ...], int] = {}
    kept = []
    for index, events in enumerate(logs):
        for event in events:
            # keepalived console logs include no host name and may come from different routers.
            if event.time_s is not None and (event.where or event.kind not in VRRP_EVENTS):
                key = (event.where, event.kind, event.peer, event.link, event.interface, event.detail)
                second = int(event.time_s)
                if any(seen.get((*key, near), index) != index for near in (second - 1, second, second + 1)):
                    continue
                seen[(*key, second)] = index
            kept.append(event)
    return kept


def _coverage(logs: Sequence[NodeLog], owners: Sequence[str], shifts: Sequence[float]) -> dict[str, Coverage]:
    parts: dict[str, list[tuple[NodeLog, float]]] = {}
    for log, owner, shift in zip(logs, owners, shifts, strict=True):
        if any(event.kind in _COROSYNC_KINDS for event in log.events):
            parts.setdefault(owner, []).append((log, shift))
    return {
        owner: Coverage(
            first_s=min((log.first_s + shift for log, shift in own if log.first_s is not None), default=None),
            last_s=max(
                (
                    end + shift
                    for log, shift in own
                    for end in (log.last_s, log.collected_s)
                    if end is not None
                ),
                default=None,
            ),
            is_collected=any(log.collected_s is not None for log, _ in own),
        )
        for owner, own in parts.items()
    }


def _logged_since(
    logs: Sequence[NodeLog], owners: Sequence[str], shifts: Sequence[float]
) -> dict[str, float]:
    since: dict[str, float] = {}
    for log, owner, shift in zip(logs, owners, shifts, strict=True):
        # A pasted log with both the kernel's boot and the start of corosync was not filtered by program.
        is_unfiltered = {EventKind.BOOT, EventKind.STARTED} <= {event.kind for event in log.events}
        if (log.is_whole or is_unfiltered) and log.first_s is not None:
            # The journal prints a boot marker only if it also has entries of an earlier boot.
            has_marker = any(event.kind is EventKind.BOOT and not event.detail for event in log.events)
            first_s = 0.0 if has_marker and log.is_whole else log.first_s + shift
            since[owner] = min(first_s, since.get(owner, first_s))
    return since


def _assumptions(
    logs: Sequence[NodeLog], owners: Sequence[str], skews: Mapping[str, float], offset_s: int | None
) -> Iterator[Assumption]:
    timed = {
        owner: log
        for log, owner in zip(logs, owners, strict=True)
        if log.last_s is not None and any(event.kind in _COROSYNC_KINDS for event in log.events)
    }
    for owner, log in timed.items():
        node = name_node(owner) or "this node"
        if skew := skews.get(owner):
            reason = (
                f"the clock of {node} is {format_duration(abs(skew))} {'ahead of' if skew > 0 else 'behind'} "
                "the other nodes, judging by the times of common memberships; the timeline corrects this"
            )
        elif owner not in skews and len(timed) > 1:
            reason = f"the clock of {node} is assumed to agree with the clocks of the other nodes"
        else:
            continue
        yield AssumptionCode.LOG_CLOCK.assumption(file=_source(log), reason=reason, node=node)
    has_year = any(log.has_year for log in logs)
    for log in logs:
        if log.events and log.last_s is not None and offset_s is not None and log.utc_offset_s is None:
            yield _guess(log, "the log has no time zone; the time zone of the other logs is assumed")
        if log.events and log.last_s is not None and has_year and not log.has_year:
            yield _guess(log, "the log has no year; the year of the other logs is assumed")
        if log.order in _REORDERED:
            yield _guess(log, _REORDERED[log.order])
        if line := log.unreadable_line:
            yield AssumptionCode.LINE_NOT_PARSED.assumption(file=_source(log), line=line, reason=_UNREADABLE)
        elif timed and any(event.time_s is None for event in log.events):
            yield _guess(log, "some lines have no date, so their events cannot be placed on the timeline")
        if log.omitted:
            reason = f"only the latest events were evaluated; {log.omitted} older events were skipped"
            yield AssumptionCode.FILE_NOT_READ.assumption(file=_source(log), reason=reason)


def _guess(log: NodeLog, reason: str) -> Assumption:
    return AssumptionCode.LOG_TIME.assumption(file=_source(log), reason=reason)
