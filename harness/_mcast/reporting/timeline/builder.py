"""Build a run's timeline from its plan and records. This module uses no I/O, clock or randomness."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from _mcast.algorithms import group_by
from _mcast.analysis.explanation import explain
from _mcast.analysis.explanation.changed_settings import describe_settings
from _mcast.analysis.explanation.model import Explanation
from _mcast.analysis.explanation.network_state import NetworkState
from _mcast.analysis.explanation.steps import configure_times, executed_steps
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import (
    ClusterFormed,
    ClusterLink,
    ClusterLost,
    HostDisturbance,
    Record,
)
from _mcast.analysis.observations.phrases import format_time, names
from _mcast.analysis.observations.program_log import format_output, format_status
from _mcast.analysis.verdicts.host_load import describe_aborts
from _mcast.analysis.verdicts.judge import overall
from _mcast.analysis.verdicts.model import Status, Verdict, result_assumptions
from _mcast.net.protocols.totem.effects import GatherReason
from _mcast.plan.relevance import depends_on_multicast
from _mcast.plan.resolve.device_names import owner_of
from _mcast.plan.types.model import Cast, PeerKind, Plan
from _mcast.text import count
from .conditions import conditions_of
from .device_events import DeviceLogs
from .latency import latencies_of
from .model import Lane, LaneKind, RunTimeline, TimelineEvent, TimelineEventKind
from .opening import with_opening
from .receptions import pairs_of, stream_of
from .summary import Loss, headline, loss_of
from .transitions import event_of, reception_changes

MAX_EVENTS = 3000
"""The maximum number of events in a timeline. If there are more events, the least informative are omitted."""
_RING_LOSS_REASONS = {
    GatherReason.STARTED.value: "the node has just started",
    GatherReason.CONSENSUS_EXPIRED.value: "the consensus timeout expired",
    GatherReason.TOKEN_LOST.value: "the token was lost",
    GatherReason.TOKEN_LOST_WHILE_FORMING.value: "the token was lost while a new ring was forming",
    GatherReason.FAILED_TO_RECEIVE.value: "it failed to receive messages that other nodes received",
    GatherReason.FOREIGN_MESSAGE.value: "it received a message from another ring",
    GatherReason.MERGE.value: "it detected another ring to merge with",
    GatherReason.JOIN.value: "it received a join message from another node",
    GatherReason.INTERFACE_CHANGED.value: "its interface went down or came up",
}
"""The display text for each reason why a corosync node left its ring, keyed by the value in run.jsonl."""
_SIMULTANEOUS_S = 0.3
"""The time window for merging state changes of the same link number into one event.

The window is longer than kronosnet's timer interval.
"""
_KINDS = {PeerKind.NODE: LaneKind.NODE, PeerKind.ROUTER: LaneKind.ROUTER}
_REPEATED = frozenset({TimelineEventKind.QUERY, TimelineEventKind.REPORT})
_LEAST_INFORMATIVE_FIRST = (
    TimelineEventKind.REPORT,
    TimelineEventKind.QUERY,
    TimelineEventKind.LEAVE,
    TimelineEventKind.MACHINE,
    TimelineEventKind.OUTPUT,
    TimelineEventKind.JOINED,
    TimelineEventKind.ROUTER_PORT,
    TimelineEventKind.FORGOTTEN,
)
_MAX_GAP_FACTOR = 3
"""The longest gap within a series of repeated events, as a multiple of the series' average interval.

A longer gap ends the series.
"""


def build_timeline(
    plan: Plan,
    records: Iterable[Record],
    verdicts: Sequence[Verdict],
    *,
    remarks: tuple[str, ...] = (),
    error: str = "",
) -> RunTimeline:
    """Build the timeline of a run. ``error`` is the reason why an aborted run has no verdicts."""
    history = History(records, plan)
    story = timeline_from_history(history, verdicts, remarks=remarks, error=error)
    story = replace(story, conditions=conditions_of(history), latencies=tuple(latencies_of(history)))
    return with_opening(story, history)


def timeline_from_history(
    history: History, verdicts: Sequence[Verdict], *, remarks: tuple[str, ...] = (), error: str = ""
) -> RunTimeline:
    """Build the timeline of a run from a ``History``, which holds the run's records in indexed form."""
    plan, started = history.plan, history.started
    lanes = lane_names(plan)
    has_multicast = _has_multicast(history)
    log = DeviceLogs(NetworkState(history), lanes)
    pairs = pairs_of(history)
    turns = reception_changes(pairs)
    happened = [
        *_steps(history, lanes),
        *_configure_events(history, lanes),
        *(log.events() if has_multicast else ()),
        *_knet_events(history, lanes),
        *_clusters(history, lanes),
        *quorum_events(history, lanes),
        *_program_events(history, lanes),
        *_host_impairments(history, lanes),
    ]
    happened += (event_of(turn, lanes) for turn in turns)
    events, left_out = most_informative(merge_repetitions(happened), MAX_EVENTS)
    known = tuple(
        replace(state, label=plan.port_label(state.switch, state.port))
        for state in log.state_intervals(history.known_until_s)
    )
    loss = loss_of(pairs, turns)
    wrong = _first_wrong(history, verdicts, loss)
    broke = error or _incomplete(history)
    status = None if error or (broke and not verdicts) else overall(verdicts)
    return RunTimeline(
        title=plan.title,
        variant=plan.variant,
        role=plan.role or "",
        backend=started.backend if started else "",
        kernel=started.kernel if started else "",
        speed=plan.speed,
        seed=plan.seed,
        duration_s=plan.duration_s,
        status=status,
        answer=broke if status is None else headline(verdicts, loss, wrong),
        lanes=lanes_of(plan),
        events=events,
        left_out=left_out,
        known=known if has_multicast else (),
        has_multicast=has_multicast,
        pairs=pairs,
        verdicts=tuple(verdicts),
        wrong=wrong,
        remarks=remarks,
        assumptions=result_assumptions(plan, verdicts),
        loss="" if loss is None else loss.text,
    )


def _has_multicast(history: History) -> bool:
    """Return whether a run can involve multicast. A run without any traffic can only show its queriers."""
    plan = history.plan
    if history.programs.executions or not (plan.streams or plan.tools):
        return True
    return depends_on_multicast(plan) or any(stream.cast is Cast.MULTICAST for stream in plan.streams)


def _incomplete(history: History) -> str:
    """Return the reason why a run's records are incomplete, or an empty string if they are complete."""
    if history.complete:
        return ""
    if history.ended is None:
        return f"the run was killed at {format_time(history.last_at_s)}"
    detail = f": {history.ended.detail}" if history.ended.detail else ""
    return f"the run was {history.ended.status} at {format_time(history.ended.at_s)}{detail}"


def _first_wrong(history: History, verdicts: Sequence[Verdict], loss: Loss | None) -> Explanation | None:
    """Explain the delivery of the first datagram that violates an expectation.

    If no datagram violates an expectation, explain a datagram from the run's first period of packet loss.
    """
    failed = [
        verdict.explanation
        for verdict in verdicts
        if verdict.status is not Status.PASSED and verdict.explanation
    ]
    if failed:
        return min(failed, key=lambda explanation: explanation.at_s)
    if loss is None:
        return None
    pair, span = loss.pair, loss.span
    stream = stream_of(history.plan, pair)
    middle_s = (span.from_s + span.until_s) / 2
    found: Explanation | None = None
    for at_s in (span.from_s, span.from_s + stream.period_s, middle_s):
        found = explain(history, stream, pair.sender, pair.receiver, at_s)
        if found.delivered is False and not found.passes:
            break
    return None if found is None or found.delivered is None else found


def _steps(history: History, lanes: dict[str, str]) -> Iterator[TimelineEvent]:
    """Yield a timeline event for each scenario step that was applied.

    Older run records do not name the affected devices, so the names are then taken from the plan.
    """
    planned = {action.text: action.devices for action in history.plan.actions}
    internal = _parts_of_configure_steps(history)
    for step in history.steps:
        if (step.at_s, step.text) in internal:
            continue
        devices = step.devices or planned.get(step.text, ())
        lane = lanes.get(devices[0], "") if devices else ""
        yield TimelineEvent(at_s=step.at_s, lane=lane, kind=TimelineEventKind.STEP, text=step.text)


def _parts_of_configure_steps(history: History) -> set[tuple[float, str]]:
    """Return the time and text of the actions that carry out ``configure`` steps, such as a VLAN's links."""
    parts = set()
    for step in executed_steps(history, history.plan):
        # A broadcast storm is an effect of the step that its settings do not show.
        if step.configure_number and step.action.storm is None:
            parts.add((step.action.at_s, step.action.text))
    return parts


def _configure_events(history: History, lanes: dict[str, str]) -> Iterator[TimelineEvent]:
    """Yield an event for each device that an executed ``configure`` step has changed."""
    executed = history.plan.configure_steps[: len(configure_times(history))]
    for step in executed:
        for device, settings in group_by(step.settings, lambda setting: setting.device).items():
            lane = device if device in lanes.values() else ""
            text = f"configure {describe_settings(settings)}"
            yield TimelineEvent(at_s=step.at_s, lane=lane, kind=TimelineEventKind.STEP, text=text)


def _clusters(history: History, lanes: dict[str, str]) -> Iterator[TimelineEvent]:
    for record in history.clusters.records:
        yield _cluster_event(record.at_s, record.host, _ring_text(record), lanes)


def _cluster_event(at_s: float, host: str, text: str, lanes: dict[str, str]) -> TimelineEvent:
    return TimelineEvent(at_s=at_s, lane=lanes.get(host, host), kind=TimelineEventKind.CLUSTER, text=text)


def _ring_text(record: ClusterFormed | ClusterLost) -> str:
    if isinstance(record, ClusterFormed) and not record.members:
        return "stopped corosync"
    if isinstance(record, ClusterLost):
        return f"lost its ring: {_RING_LOSS_REASONS.get(record.why, record.why)}"
    others = tuple(member for member in record.members if member != record.host)
    return f"formed a ring with {names(others)}" if others else "formed a single-node ring"


def _host_impairments(history: History, lanes: dict[str, str]) -> Iterator[TimelineEvent]:
    for record in history.impairments:
        yield TimelineEvent(
            at_s=record.at_s,
            lane=lanes.get(record.host, ""),
            kind=TimelineEventKind.MACHINE,
            text=_impaired(record),
        )


def _impaired(record: HostDisturbance) -> str:
    if abort := describe_aborts((record,)):
        return abort
    if record.count:
        return f"this host dropped {count(record.count, 'frame')} ({record.what})"
    return record.detail or f"this host fell {format_time(record.late_s)} behind schedule (in scenario time)"


# Timeline events for the kronosnet links and the data MTU of cluster nodes.


def _knet_events(history: History, lanes: dict[str, str]) -> Iterator[TimelineEvent]:
    """Yield the link and MTU changes. A node's simultaneous changes for several peers form one event."""
    groups: list[list[ClusterLink]] = []
    latest: dict[tuple[int, str, int, bool], list[ClusterLink]] = {}
    sizes: dict[tuple[int, str], int] = {}
    for record in history.tools.knet.records:
        if isinstance(record, ClusterLink):
            key = (record.tool, record.host, record.link, record.up)
            if key not in latest or record.at_s - latest[key][0].at_s > _SIMULTANEOUS_S:
                latest[key] = []
                groups.append(latest[key])
            latest[key].append(record)
        elif sizes.get((record.tool, record.host)) != record.size:
            sizes[record.tool, record.host] = record.size
            text = f"set the kronosnet data MTU to {record.size} bytes"
            yield _cluster_event(record.at_s, record.host, text, lanes)
    for group in groups:
        first, peers = group[0], names(tuple(record.peer for record in group))
        text = f"marked kronosnet link {first.link} to {peers} as {'up' if first.up else 'down'}"
        yield _cluster_event(first.at_s, first.host, text, lanes)


# Timeline events for user programs: start, output and exit.


def _program_events(history: History, lanes: Mapping[str, str]) -> Iterator[TimelineEvent]:
    """Yield the events of all programs, each in the row of its host."""
    for run in history.programs.executions:
        name, lane = run.started.program, lanes.get(run.started.host, run.started.host)
        yield TimelineEvent(
            at_s=run.started.at_s, lane=lane, kind=TimelineEventKind.PROGRAM, text=f"{name} started"
        )
        for line in run.lines:
            yield TimelineEvent(
                at_s=line.at_s,
                lane=lane,
                kind=TimelineEventKind.OUTPUT,
                text=f"{name}: {format_output(line.text)}",
            )
        if run.exited is not None:
            text = f"{name} exited with {format_status(run.exited.status)}"
            yield TimelineEvent(at_s=run.exited.at_s, lane=lane, kind=TimelineEventKind.PROGRAM, text=text)


# Timeline events for the quorum of cluster nodes.


def quorum_events(history: History, lanes: dict[str, str]) -> Iterator[TimelineEvent]:
    """Yield an event each time that a node gains or loses quorum. A node starts without quorum."""
    log = history.clusters
    for tool in history.plan.tools:
        for node in tool.hosts:
            before = None
            for report in log.quorum_reports(tool.number, node) or ():
                was_quorate = before is not None and before.quorate and log.survives(before, report.at_s)
                before = report
                if report.quorate is not was_quorate:
                    change = "gained" if report.quorate else "lost"
                    text = f"{change} quorum with {report.votes} of {report.expected_votes} expected votes"
                    yield _cluster_event(report.at_s, node, text, lanes)


# Map devices to the lanes (rows) of a run's timeline.
#
# All VLANs of a switch share one lane, as do all interfaces of a host.


def lanes_of(plan: Plan) -> tuple[Lane, ...]:
    """Return a timeline lane (row) for each switch and then for each host, in the order of the plan."""
    vlans: dict[str, list[int]] = {}
    for switch in plan.switches:
        if not switch.is_bond:
            vlans.setdefault(switch.chassis, []).extend(() if switch.vlan is None else (switch.vlan,))
    found = [
        Lane(name=name, title=f"{name}{_vlan_suffix(own)}", kind=LaneKind.SWITCH)
        for name, own in vlans.items()
    ]
    hosts = (host for host in plan.hosts if host.node in {"", host.name})
    return (*found, *(Lane(name=host.name, title=host.name, kind=_KINDS[host.kind]) for host in hosts))


def lane_names(plan: Plan) -> dict[str, str]:
    """Map the name of every device in the plan to the name of its lane (row) in the timeline."""
    found = {switch.name: switch.chassis for switch in plan.switches}
    found.update({switch.name: owner_of(switch.name) for switch in plan.switches if switch.is_bond})
    return {**found, **{host.name: host.owner for host in plan.hosts}}


def _vlan_suffix(vlans: list[int]) -> str:
    if not vlans:
        return ""
    return f" (VLAN{'s' if len(vlans) > 1 else ''} {', '.join(map(str, vlans))})"


# Condense a list of events by merging repetitions and dropping the least informative events.


def merge_repetitions(events: Iterable[TimelineEvent]) -> list[TimelineEvent]:
    """Return the events in time order, with each series of repeated events merged into one event.

    Any other kind of event at the same device ends a series, so that readers can see which repetitions came
    before and after that event.
    """
    found: list[TimelineEvent] = []
    rows: dict[str, dict[tuple[TimelineEventKind, str, str], int]] = {}
    for event in sorted(events, key=lambda event: event.at_s):
        own = rows.setdefault(event.lane, {})
        if event.kind not in _REPEATED:
            own.clear()
            found.append(event)
            continue
        key = (event.kind, event.text, event.port)
        index = own.get(key)
        if index is not None and _continues_series(found[index], event.at_s):
            found[index] = replace(found[index], count=found[index].count + 1, last_s=event.at_s)
        else:
            own[key] = len(found)
            found.append(event)
    return found


def _continues_series(row: TimelineEvent, at_s: float) -> bool:
    if row.last_s is None:
        return True
    usual_s = (row.last_s - row.at_s) / (row.count - 1)
    return at_s - row.last_s <= _MAX_GAP_FACTOR * usual_s


def most_informative(events: list[TimelineEvent], most: int) -> tuple[tuple[TimelineEvent, ...], int]:
    """Select the most informative events, up to the limit ``most``.

    Return the selected events in their original order, and the number of events omitted.
    """
    surplus = len(events) - most
    if surplus <= 0:
        return tuple(events), 0
    ranks = {kind: rank for rank, kind in enumerate(_LEAST_INFORMATIVE_FIRST)}
    by_rank = sorted(
        range(len(events)), key=lambda index: (ranks.get(events[index].kind, len(ranks)), -events[index].at_s)
    )
    dropped = frozenset(by_rank[:surplus])
    return tuple(event for index, event in enumerate(events) if index not in dropped), surplus
