"""The effects of an incident according to the logs or to a run, and the differences between the two."""

from __future__ import annotations

import math
from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from typing import NamedTuple

from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.analysis.observations.model import ClusterLink, Record
from multicast_harness._internal.analysis.verdicts.availability import Availability
from multicast_harness._internal.analysis.verdicts.phrases import listed
from multicast_harness._internal.diagnostics.diagnosis.fact_types.logs import EventKind, LogEvent
from multicast_harness._internal.diagnostics.diagnosis.incidents.scope import departures, race_winners
from multicast_harness._internal.diagnostics.diagnosis.incidents.tracker import HOST_RESET
from multicast_harness._internal.diagnostics.diagnosis.incidents.types import Incident, Timeline
from multicast_harness._internal.plan.workloads.corosync import PlanCorosync
from multicast_harness._internal.workflows.audit.model import Impact
from multicast_harness._internal.workflows.case.incident.network import ReplayNetwork
from multicast_harness._internal.workflows.case.incident.selection import FENCING_EVENTS

TIMESTAMP_S = 1.0
"""The resolution of the timestamps in a log."""
_SIGNS_OF_LIFE = frozenset({EventKind.TOKEN_LOST, EventKind.PAUSE, EventKind.CARRIER_LOST})


class PeerLoss(NamedTuple):
    """The loss of a corosync link between two nodes. If ``link`` is None, they were in different rings."""

    link: int | None
    nodes: frozenset[str]

    def __str__(self) -> str:
        what = "the common membership of" if self.link is None else f"link {self.link} between"
        return f"{what} {listed(sorted(self.nodes))}"


class Span(NamedTuple):
    """The time from the first loss to the last recovery. ``end_s`` is None if no recovery is known."""

    start_s: float
    end_s: float | None


@dataclass(frozen=True, slots=True, kw_only=True)
class IncidentOutcome:
    """The losses of an incident, and the nodes that it affected.

    ``witnesses`` are the nodes that report their losses. A node in ``at_risk`` may or may not be fenced.
    ``crashed`` holds the nodes that went down for another reason than fencing. ``fenced_s`` is the time of
    the first logged fencing.
    """

    losses: Mapping[PeerLoss, Span]
    witnesses: frozenset[str]
    without_quorum: frozenset[str]
    fenced: frozenset[str]
    crashed: frozenset[str]
    at_risk: frozenset[str] = frozenset()
    fenced_s: float = math.inf

    @property
    def start_s(self) -> float:
        """The time of the first loss."""
        return min(span.start_s for span in self.losses.values())

    @property
    def end_s(self) -> float | None:
        """The time of the last recovery, or None if no recovery is known."""
        return max((span.end_s for span in self.losses.values() if span.end_s is not None), default=None)

    @property
    def has_links(self) -> bool:
        """Whether the states of kronosnet's links are known."""
        return any(loss.link is not None for loss in self.losses)

    def lost_links(self, node: str) -> set[int]:
        """Return the numbers of the links that a node lost."""
        return {loss.link for loss in self.losses if loss.link is not None and node in loss.nodes}


def logged_outcome(incident: Incident, timeline: Timeline, network: ReplayNetwork) -> IncidentOutcome:
    """Return the outcome in the logs, without the losses that the reset of a fenced node has caused."""
    losses = _logged_link_losses(incident, network)
    witnesses = {network.node(outage.node) for outage in incident.outages}
    fenced_s: dict[str, float] = {}
    without_quorum: set[str] = set()
    lasting = set(departures(incident.events))
    for event in incident.events:
        node = network.node(event.where)
        if event.time_s is None or not node:
            continue
        if event.left or event.kind in _SIGNS_OF_LIFE:
            witnesses.add(node)
        if event.kind in FENCING_EVENTS:
            # A watchdog logs the reset of its own node, and a cluster manager names its target.
            target = network.node(event.peer or event.where)
            fenced_s.setdefault(target, event.time_s)
        elif event.kind is EventKind.QUORUM_LOST and not event.planned and not fenced_s:
            without_quorum.add(node)
        elif event.kind is EventKind.MEMBERSHIP:
            _apply_membership(losses, event, event.time_s, lasting, network)

    starts = list(_unclean_starts(incident, timeline))
    restarted = {network.node(event.where) for event in starts}
    booted = {network.node(event.where) for event in starts if event.kind is not EventKind.STARTED}
    # A watchdog often resets its node before the message reaches the disk.
    fenced = (booted & without_quorum).union(fenced_s) - {""}
    for winner in race_winners(incident.events, [event.where for event in starts]):
        fenced.discard(network.node(winner))
    return IncidentOutcome(
        losses={loss: span for loss, span in losses.items() if not _follows_fencing(loss, span, fenced_s)},
        witnesses=frozenset(witnesses),
        without_quorum=frozenset(without_quorum),
        fenced=frozenset(fenced),
        # A node that has noticed nothing was down from the start, even if its peers have fenced it.
        crashed=frozenset(restarted - witnesses - {""}),
        fenced_s=min(fenced_s.values(), default=math.inf),
    )


def _apply_membership(
    losses: dict[PeerLoss, Span],
    event: LogEvent,
    time_s: float,
    lasting: Container[tuple[LogEvent, str]],
    network: ReplayNetwork,
) -> None:
    """Record the peers that a new ring has lost or regained. ``lasting`` holds the real departures."""
    node = network.node(event.where)
    for name in event.left:
        peer = network.node(name)
        if peer and (event, name) in lasting:
            _lose(losses, PeerLoss(None, frozenset((node, peer))), time_s)
    for name in event.members or event.joined:
        _recover(losses, PeerLoss(None, frozenset((node, network.node(name)))), time_s)


def _unclean_starts(incident: Incident, timeline: Timeline) -> Iterator[LogEvent]:
    """Yield the starts of a host or of corosync during an incident that no shutdown precedes."""
    stopped = set()
    for event in timeline.events:
        if not (incident.start_s or 0) <= (event.time_s or 0) <= (incident.end_s or math.inf):
            continue
        if event.kind in {EventKind.STOPPING, EventKind.HOST_STOPPING}:
            stopped.add(event.where)
        is_start = event.kind in {EventKind.BOOT, EventKind.STARTED} or event.detail == HOST_RESET
        if is_start and event.where not in stopped:
            yield event


def _follows_fencing(loss: PeerLoss, span: Span, fenced_s: Mapping[str, float]) -> bool:
    return any(fenced_s.get(node, math.inf) + TIMESTAMP_S < span.start_s for node in loss.nodes)


def _logged_link_losses(incident: Incident, network: ReplayNetwork) -> dict[PeerLoss, Span]:
    losses: dict[PeerLoss, Span] = {}
    for outage in incident.outages:
        nodes = frozenset((network.node(outage.node), network.node(outage.peer)))
        if outage.link is None or outage.start_s is None or "" in nodes:
            continue
        _lose(losses, PeerLoss(outage.link, nodes), outage.start_s)
        if outage.end_s is not None:
            _recover(losses, PeerLoss(outage.link, nodes), outage.end_s)
    return losses


def measured_outcome(
    history: History, records: Sequence[Record], cluster: PlanCorosync, impact: Impact, from_s: float
) -> IncidentOutcome:
    """Return the outcome of a run after ``from_s``, on the clock of the run."""
    losses: dict[PeerLoss, Span] = {}
    for record in records:
        if isinstance(record, ClusterLink) and record.at_s >= from_s:
            update = _recover if record.up else _lose
            update(losses, PeerLoss(record.link, frozenset((record.host, record.peer))), record.at_s)
    availability = Availability(history, cluster)
    rings: list[tuple[float, str, tuple[str, ...]]] = []
    for node in cluster.hosts:
        for (formed_s, _), members in availability.rings(node):
            if formed_s >= from_s:
                rings.append((formed_s, node, members))
    for formed_s, node, members in sorted(rings):
        for peer in cluster.hosts:
            update = _recover if peer in members else _lose
            update(losses, PeerLoss(None, frozenset((node, peer))), formed_s)
    return IncidentOutcome(
        losses=losses,
        witnesses=frozenset(cluster.hosts),
        without_quorum=frozenset(impact.without_quorum),
        fenced=frozenset(impact.fenced),
        crashed=frozenset(cluster.hosts).difference(impact.survivors),
        at_risk=frozenset(impact.at_risk),
    )


def _lose(losses: dict[PeerLoss, Span], loss: PeerLoss, time_s: float) -> None:
    known = losses.get(loss, Span(time_s, None))
    is_recovered = known.end_s is not None and known.end_s > time_s
    losses[loss] = Span(min(known.start_s, time_s), known.end_s if is_recovered else None)


def _recover(losses: dict[PeerLoss, Span], loss: PeerLoss, time_s: float) -> None:
    if (known := losses.get(loss)) is None:
        return
    # A later ring that still contains both nodes is not another recovery.
    if known.end_s is None or (loss.link is not None and time_s > known.end_s):
        losses[loss] = Span(known.start_s, time_s)


class ReplayClock:
    """Shortens the long periods in which nothing was logged, because all timers have expired by then.

    ``kept_s`` remains at both ends of such a period.
    """

    def __init__(self, times_s: Sequence[float], kept_s: float) -> None:
        ordered = sorted(times_s)
        self._cuts: list[tuple[float, float]] = []
        for before_s, after_s in pairwise(ordered):
            if after_s - before_s > 2 * kept_s:
                self._cuts.append((before_s + kept_s, after_s - kept_s))

    @property
    def is_shortened(self) -> bool:
        """Whether any period is shortened."""
        return bool(self._cuts)

    def convert(self, time_s: float) -> float:
        """Convert a time of the logs."""
        removed_s = 0.0
        for start_s, end_s in self._cuts:
            if time_s > start_s:
                removed_s += min(time_s, end_s) - start_s
        return time_s - removed_s


def on_clock(outcome: IncidentOutcome, convert: Callable[[float], float]) -> IncidentOutcome:
    """Return an outcome whose losses have converted times."""
    losses = {}
    for loss, span in outcome.losses.items():
        losses[loss] = Span(convert(span.start_s), None if span.end_s is None else convert(span.end_s))
    return replace(outcome, losses=losses)


def tolerance_s(cluster: PlanCorosync) -> float:
    """Return the time by which an event can differ between two runs of the same incident.

    The loss and the recovery of a link each depend on the phase of the pings, which are a quarter of the
    token timeout apart. The next ring also depends on the phase of the token. Both the trigger and its effect
    have a rounded timestamp.
    """
    return cluster.token_s + 2 * TIMESTAMP_S


def find_differences(logged: IncidentOutcome, replayed: IncidentOutcome, within_s: float) -> Iterator[str]:
    """Yield the differences between the logs and a replay, whose times must be on the same clock."""
    for loss, span in logged.losses.items():
        other = replayed.losses.get(loss)
        if other is None:
            yield f"{loss} is lost only in the logs"
        elif abs(other.start_s - span.start_s) > within_s:
            yield f"{loss} is lost {_offset(other.start_s - span.start_s)}"
        elif span.end_s is None or loss.nodes & logged.fenced:
            continue  # A fenced node returns when it has booted, whenever the fault ends.
        elif other.end_s is None:
            yield f"{loss} returns only in the logs"
        elif abs(other.end_s - span.end_s) > within_s:
            yield f"{loss} returns {_offset(other.end_s - span.end_s)}"
    for loss in replayed.losses:
        is_visible = bool(loss.nodes & logged.witnesses) and (loss.link is None or logged.has_links)
        if is_visible and loss not in logged.losses:
            yield f"{loss} is lost only in the replay"
    yield from _node_differences(logged, replayed)


def _node_differences(logged: IncidentOutcome, replayed: IncidentOutcome) -> Iterator[str]:
    for node in sorted(logged.crashed - replayed.crashed):
        yield f"{node} goes down without a shutdown only in the logs"
    # A run does not assess a node that has crashed, although the real cluster may fence it.
    undecided = replayed.at_risk | replayed.crashed
    for node in sorted(logged.without_quorum - replayed.without_quorum - undecided):
        yield f"{node} loses quorum only in the logs"
    for node in sorted(logged.fenced - replayed.fenced - undecided):
        yield f"{node} is fenced only in the logs"
    for node in sorted(replayed.fenced - logged.fenced):
        yield f"{node} is fenced only in the replay"


def _offset(offset_s: float) -> str:
    return f"{abs(offset_s):.0f} s {'later' if offset_s > 0 else 'earlier'} in the replay"
