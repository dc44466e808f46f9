"""The effects of an incident according to the logs or to a run."""

import math
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import ClusterLink, ClusterLost, Record
from _mcast.analysis.verdicts.availability import Availability
from _mcast.analysis.verdicts.fencing import assess_cluster
from _mcast.net.protocols.totem.effects import GatherReason
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast_site.diagnosis.incidents.scope import departures, race_winners
from _mcast_site.diagnosis.incidents.tracker import HOST_RESET
from _mcast_site.diagnosis.incidents.types import Incident, Timeline
from _mcast_site.facts.event_kinds import FENCING_EVENTS, EventKind
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.triggers import Trigger
from _mcast_site.health.comparison import Aspect, Property, Span
from _mcast_site.search.audit.model import FailureImpact
from .network import ReplayNetwork

TIMESTAMP_S = 1.0
"""The resolution of the timestamps in a log."""
_SIGNS_OF_LIFE = frozenset({EventKind.TOKEN_LOST, EventKind.PAUSE, EventKind.CARRIER_LOST})


def _pair(nodes: Iterable[str], link: int | None = None) -> Property:
    """Return a corosync link between two nodes or, if ``link`` is None, their common membership."""
    return Property.of_pair(Aspect.PEERS if link is None else Aspect.LINK, nodes, link)


@dataclass(frozen=True, slots=True, kw_only=True)
class IncidentOutcome:
    """The losses of an incident, and the nodes that it affected.

    ``witnesses`` are the nodes that report their losses. A node in ``at_risk`` may or may not be fenced.
    ``crashed`` holds the nodes that went down for another reason than fencing. ``fenced_s`` is the time of
    the first logged fencing. ``rebooted`` holds the nodes that were shut down on purpose. ``multicast_loss``
    is the period in which the ring missed messages although the token arrived.
    """

    losses: Mapping[Property, Span]
    witnesses: frozenset[str]
    without_quorum: frozenset[str]
    fenced: frozenset[str]
    crashed: frozenset[str]
    at_risk: frozenset[str] = frozenset()
    fenced_s: float = math.inf
    rebooted: frozenset[str] = frozenset()
    multicast_loss: Span | None = None

    @property
    def start_s(self) -> float:
        """The time of the first loss."""
        return min(span.start_s for span in self.spans)

    @property
    def end_s(self) -> float | None:
        """The time of the last recovery, or None if no recovery is known."""
        return max((span.end_s for span in self.spans if span.end_s is not None), default=None)

    @property
    def spans(self) -> list[Span]:
        """The periods of all losses, apart from those of a rebooted node if there are others."""
        spans = [span for loss, span in self.losses.items() if self.rebooted.isdisjoint(loss.nodes)]
        spans += filter(None, [self.multicast_loss])
        return spans or list(self.losses.values())

    @property
    def has_links(self) -> bool:
        """Whether the states of kronosnet's links are known."""
        return any(loss.link is not None for loss in self.losses)

    def lost_links(self, node: str) -> set[int]:
        """Return the numbers of the links that a node lost."""
        return {loss.link for loss in self.losses if loss.link is not None and node in loss.nodes}


def logged_outcome(
    incident: Incident,
    timeline: Timeline,
    network: ReplayNetwork,
    absences: Sequence[Trigger],
    quorum_losses: Sequence[LogEvent],
) -> IncidentOutcome:
    """Return the outcome in the logs, without the losses that the reset of a fenced node has caused.

    The events of an incident omit the planned ``absences`` and the ``quorum_losses`` that these caused.
    """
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

    rebooted = _apply_reboots(losses, absences, network)
    for event in quorum_losses:
        if node := network.node(event.where):
            without_quorum.add(node)
            witnesses.add(node)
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
        rebooted=rebooted,
        multicast_loss=_logged_multicast_loss(incident, losses) if network.audited.uses_multicast else None,
    )


def _apply_reboots(
    losses: dict[Property, Span], absences: Sequence[Trigger], network: ReplayNetwork
) -> frozenset[str]:
    """Record the memberships that planned shutdowns have ended, and return the nodes that were shut down."""
    rebooted = set()
    for absence in absences:
        node = network.node(absence.device)
        if node and absence.start_s is not None:
            rebooted.add(node)
            for peer in network.cluster.hosts:
                if peer != node:
                    losses.setdefault(_pair((node, peer)), Span(absence.start_s, absence.end_s))
    return frozenset(rebooted)


def _logged_multicast_loss(incident: Incident, losses: Mapping[Property, Span]) -> Span | None:
    if all(event.kind is not EventKind.RECEIVE_FAILED for event in incident.events):
        return None
    signs = {EventKind.RETRANSMIT, EventKind.RECEIVE_FAILED}
    return _until_recovery(min(e.time_s or 0 for e in incident.events if e.kind in signs), losses)


def _until_recovery(start_s: float, losses: Mapping[Property, Span]) -> Span:
    ends_s = [span.end_s for span in losses.values() if span.end_s is not None]
    return Span(start_s, max(ends_s, default=None))


def _apply_membership(
    losses: dict[Property, Span],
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
            _lose(losses, _pair((node, peer)), time_s)
    for name in event.members or event.joined:
        _recover(losses, _pair((node, network.node(name))), time_s)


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


def _follows_fencing(loss: Property, span: Span, fenced_s: Mapping[str, float]) -> bool:
    return any(fenced_s.get(node, math.inf) + TIMESTAMP_S < span.start_s for node in loss.nodes)


def _logged_link_losses(incident: Incident, network: ReplayNetwork) -> dict[Property, Span]:
    losses: dict[Property, Span] = {}
    for outage in incident.outages:
        nodes = (network.node(outage.node), network.node(outage.peer))
        if outage.link is None or outage.start_s is None or "" in nodes:
            continue
        _lose(losses, _pair(nodes, outage.link), outage.start_s)
        if outage.end_s is not None:
            _recover(losses, _pair(nodes, outage.link), outage.end_s)
    return losses


def measured_outcome(
    history: History, records: Sequence[Record], cluster: PlanCorosync, impact: FailureImpact, from_s: float
) -> IncidentOutcome:
    """Return the outcome of a run after ``from_s``, on the clock of the run."""
    losses: dict[Property, Span] = {}
    for record in records:
        if isinstance(record, ClusterLink) and record.at_s >= from_s:
            update = _recover if record.up else _lose
            update(losses, _pair((record.host, record.peer), record.link), record.at_s)
    availability = Availability(history, cluster)
    rings: list[tuple[float, str, tuple[str, ...]]] = []
    for node in cluster.hosts:
        for (formed_s, _), members in availability.rings(node):
            if formed_s >= from_s:
                rings.append((formed_s, node, members))
    for formed_s, node, members in sorted(rings):
        for peer in cluster.hosts:
            update = _recover if peer in members else _lose
            update(losses, _pair((node, peer)), formed_s)
    multicast_loss = None
    reasons = (record.why for record in records if isinstance(record, ClusterLost) and record.at_s >= from_s)
    if GatherReason.FAILED_TO_RECEIVE.value in reasons:
        pauses = assess_cluster(history, cluster, since_s=from_s).pauses
        multicast_loss = _until_recovery(min((pause.from_s for pause in pauses), default=from_s), losses)
    return IncidentOutcome(
        losses=losses,
        multicast_loss=multicast_loss,
        witnesses=frozenset(cluster.hosts),
        without_quorum=frozenset(impact.without_quorum),
        fenced=frozenset(impact.fenced),
        crashed=frozenset(cluster.hosts).difference(impact.survivors),
        at_risk=frozenset(impact.at_risk),
    )


def _lose(losses: dict[Property, Span], loss: Property, time_s: float) -> None:
    known = losses.get(loss, Span(time_s, None))
    is_recovered = known.end_s is not None and known.end_s > time_s
    losses[loss] = Span(min(known.start_s, time_s), known.end_s if is_recovered else None)


def _recover(losses: dict[Property, Span], loss: Property, time_s: float) -> None:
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

    def converted(span: Span) -> Span:
        return Span(convert(span.start_s), None if span.end_s is None else convert(span.end_s))

    losses = {loss: converted(span) for loss, span in outcome.losses.items()}
    multicast_loss = None if outcome.multicast_loss is None else converted(outcome.multicast_loss)
    return replace(outcome, losses=losses, multicast_loss=multicast_loss)
