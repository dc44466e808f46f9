"""Derive from a run's records which cluster nodes would be fenced, and the safety margin of the others.

The rules follow the documented timers, which docs/reference/clusters.md lists. If a lab has run the fencing
software, the recorded resets take precedence.
"""

import math
from collections.abc import Iterator
from dataclasses import dataclass, replace

from _mcast.algorithms import merged
from _mcast.plan.types.fencing import DEVICE_FEED_S, SBD_TIMEOUT_FACTOR, FencingKind, FencingPolicy
from _mcast.plan.types.outages import find_outages
from _mcast.plan.workloads.corosync import PlanCorosync
from ..observations.history import History
from .availability import SETTLING_S, Availability, Pause, Period, clipped, gaps
from .model import FencingState, NodeFencing
from .phrases import format_length, format_rounded_time
from .proxmox import ProxmoxNode, baseline_outcome
from .resets import observed_fencing

_RACE_S = 5.0
"""The head start that a node needs to be certain of winning a fencing race, even with a slow fence device."""
_QUORUM_DELAY_S = 5.0
"""The time that Pacemaker waits for additional nodes after it gains quorum."""
_SEVERITY = {state: number for number, state in enumerate(FencingState)}


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterAssessment:
    """The delivery pauses of a cluster and, if it has a fencing policy, the outcome for each node."""

    pauses: tuple[Pause, ...]
    nodes: tuple[NodeFencing, ...]
    is_observed: bool = False
    """Whether the outcomes are those of real fencing software."""
    conflict: str = ""
    """The reason why the fencing software cannot work with the cluster's settings. No node is then safe."""

    @property
    def longest_pause(self) -> Pause | None:
        """The longest pause of any node, or None if delivery never paused."""
        return max(self.pauses, key=lambda pause: pause.length_s, default=None)

    @property
    def fenced(self) -> tuple[str, ...]:
        """The nodes that are certain to be fenced."""
        return tuple(found.node for found in self.nodes if found.state is FencingState.FENCED)

    @property
    def at_risk(self) -> tuple[str, ...]:
        """The nodes that may or may not be fenced."""
        certain = {FencingState.SAFE, FencingState.FENCED}
        return tuple(found.node for found in self.nodes if found.state not in certain)

    @property
    def worst(self) -> NodeFencing | None:
        """The outcome for the node that is closest to being fenced, or None without a fencing policy."""
        return max(self.nodes, key=severity, default=None)

    @property
    def summary(self) -> str:
        """A phrase that states the smallest margin or, without a fencing policy, the longest pause."""
        if self.worst is None:
            return describe_pause(self.longest_pause)
        return self.conflict or self.worst.text


def severity(found: NodeFencing) -> tuple[int, float]:
    """Return a sort key that is greater for a node that is closer to being fenced."""
    return _SEVERITY[found.state], found.outage_s


def describe_pause(pause: Pause | None) -> str:
    """Describe a delivery pause, or the absence of any pause."""
    if pause is None:
        return "message delivery does not pause"
    end = "the run ends" if pause.is_open else format_rounded_time(pause.until_s)
    return (
        f"{pause.node} delivers no messages for {format_length(pause.length_s)}, "
        f"from {format_rounded_time(pause.from_s)} until {end}"
    )


def assess_cluster(
    history: History,
    cluster: PlanCorosync,
    *,
    since_s: float = 0.0,
    until_s: float | None = None,
    slack_s: float = 0.0,
) -> ClusterAssessment:
    """Assess the outages of a cluster that overlap a time window, which defaults to the whole run.

    ``slack_s`` is the uncertainty of the recorded times. A node is not assessed while a timeline step
    has stopped it or powered it off.
    """
    observed = Availability(history, cluster)
    window = since_s, observed.end_s if until_s is None else until_s
    pauses = tuple(observed.pauses_between(*window))
    policy = cluster.fencing
    if policy is None:
        return ClusterAssessment(pauses=pauses, nodes=())
    found: list[NodeFencing] = []
    if policy.kind is not FencingKind.PACEMAKER:
        watchdog = _Watchdog(observed, policy, window, slack_s)
        for node in cluster.hosts:
            found += watchdog.frozen(node)
            if policy.kind is FencingKind.PROXMOX:
                found += ProxmoxNode(observed, policy, node).outcomes(window)
            else:
                found += watchdog.outcomes(node)
    if policy.kind is not FencingKind.PROXMOX:
        found += _Pacemaker(observed, policy, window).outcomes(pauses)
    # A real SBD shows by itself what it does about a conflict.
    is_observed = policy.is_installed and history.started is not None and not history.is_predicted
    conflict = "" if is_observed else describe_conflict(history, cluster, window[1])
    if conflict:
        found += (
            NodeFencing(node=node, state=FencingState.UNDECIDED, text=conflict) for node in cluster.hosts
        )
    nodes = (max((item for item in found if item.node == node), key=severity) for node in cluster.hosts)
    if is_observed:
        nodes = (observed_fencing(observed, policy, window, derived) for derived in nodes)
    return ClusterAssessment(pauses=pauses, nodes=tuple(nodes), is_observed=is_observed, conflict=conflict)


def describe_conflict(history: History, cluster: PlanCorosync, at_s: float) -> str:
    """State why the fencing software cannot work with the settings in use at ``at_s``, or return ""."""
    if cluster.fencing is None or cluster.fencing.kind is not FencingKind.SBD:
        return ""
    return history.clusters.as_configured(cluster, at_s).fencing_conflict


@dataclass(frozen=True, slots=True)
class _Watchdog:
    """The rules by which the watchdog device resets a frozen node, and diskless SBD a node without quorum."""

    observed: Availability
    policy: FencingPolicy
    window: Period
    slack_s: float

    def outcomes(self, node: str) -> Iterator[NodeFencing]:
        """Yield SBD's outcome for each of a node's outages, followed by a baseline outcome."""
        policy, observed = self.policy, self.observed
        quorate = self._quorate(node)
        is_armed = False
        for on_s, off_s in observed.running[node]:
            working = clipped(quorate, on_s, off_s)
            if not working:
                continue
            is_armed = True
            outages = gaps(working, working[0][0], off_s)
            for series in merged(outages, policy.retry_s):
                if observed.overlaps(series, *self.window):
                    yield self._outcome(node, clipped(outages, *series))
        yield baseline_outcome(observed, policy, node, is_armed=is_armed)

    def frozen(self, node: str) -> Iterator[NodeFencing]:
        """Yield the outcome of each ``pause`` step, which also freezes the process that feeds the device."""
        end_s, latest_s = self.observed.end_s, self.policy.device_timeout_s
        safe_s = max(0.0, latest_s - DEVICE_FEED_S)
        pauses = self.observed.history.clusters.pauses.get(node, ())
        for from_s, until_s in clipped(((pause.from_s, pause.until_s) for pause in pauses), 0.0, end_s):
            if not self.observed.overlaps((from_s, until_s), *self.window):
                continue
            length_s = until_s - from_s
            if length_s >= safe_s:
                state = FencingState.FENCED if length_s > latest_s else FencingState.POSSIBLE
            else:
                state = FencingState.UNDECIDED if until_s >= end_s else FencingState.SAFE
            text = (
                f"{node} is paused for {format_length(length_s)}; "
                f"its watchdog device expires after {safe_s:g} to {latest_s:g} s"
            )
            yield NodeFencing(
                node=node,
                state=state,
                from_s=from_s,
                outage_s=length_s,
                margin_s=safe_s - length_s,
                text=text,
            )

    def _quorate(self, node: str) -> list[Period]:
        quorate = self.observed.quorate(node)
        if not self.observed.cluster.on(node).two_node:
            return quorate
        together = [period for period, members in self.observed.rings(node) if len(members) > 1]
        return merged(part for period in together for part in clipped(quorate, *period))

    def _outcome(self, node: str, outages: list[Period]) -> NodeFencing:
        """Assess a series of outages that are too close together for the watchdog to be fed reliably."""
        policy = self.policy
        from_s, until_s = outages[0][0], outages[-1][1]
        length_s = until_s - from_s
        unbroken_s = max(end_s - start_s for start_s, end_s in outages)
        is_open = until_s >= self.observed.end_s
        if unbroken_s >= policy.expiry_s[1] + self.observed.cluster.period_s + self.slack_s:
            state, remark = FencingState.FENCED, ""
        elif length_s >= policy.safe_s - self.slack_s:
            state = FencingState.POSSIBLE
            remark = f", and only outages shorter than {policy.safe_s:g} s are safe"
        else:
            state, remark = (FencingState.UNDECIDED if is_open else FencingState.SAFE), ""
        what = "is without its only peer" if self.observed.cluster.on(node).two_node else "is without quorum"
        if len(outages) > 1:
            what = f"has {len(outages)} outages in quick succession"
        end = ", until the run ends" if is_open else ""
        return NodeFencing(
            node=node,
            state=state,
            from_s=from_s,
            outage_s=length_s,
            margin_s=policy.safe_s - length_s,
            text=f"{node} {what} for {format_length(length_s)}{end}; {policy.describe_expiry()}{remark}",
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class _Request:
    """A decision by the quorate node ``by`` to fence ``target``, which takes effect at ``due_s``."""

    at_s: float
    due_s: float
    by: str
    target: str
    state: FencingState
    why: str


class _Pacemaker:
    """The rules by which the quorate partition of a Pacemaker cluster fences the nodes outside it."""

    def __init__(self, observed: Availability, policy: FencingPolicy, window: Period) -> None:
        self._observed = observed
        self._policy = policy
        self._window = window

    def outcomes(self, pauses: tuple[Pause, ...]) -> Iterator[NodeFencing]:
        """Yield at least one outcome for each node."""
        hosts = self._observed.cluster.hosts
        for node in hosts:
            yield self._without_request(node, [pause for pause in pauses if pause.node == node])
            yield from self._early_boots(node)
        until_s = max([self._window[1], *(pause.until_s for pause in pauses)])
        requests = sorted(
            (found for node in hosts for found in self._requests(node) if found.at_s <= until_s),
            key=lambda request: request.due_s,
        )
        first_s: dict[tuple[str, str], float] = {}
        for request in requests:
            first_s.setdefault((request.by, request.target), request.due_s)
        fenced_s: dict[str, float] = {}
        for request in requests:
            is_current = request.due_s >= self._window[0]
            if fenced_s.get(request.by, math.inf) <= request.due_s - _RACE_S or not is_current:
                continue
            state, text = request.state, f"{request.target} {request.why}"
            if abs(first_s.get((request.target, request.by), math.inf) - request.due_s) < _RACE_S:
                state = FencingState.RACE
                text = (
                    f"{request.target} and {request.by} both have quorum after the split at "
                    f"{format_rounded_time(request.at_s)}, and race to fence each other"
                )
            elif state is FencingState.FENCED:
                fenced_s.setdefault(request.target, request.due_s)
            yield NodeFencing(node=request.target, state=state, from_s=request.at_s, text=text)

    def _without_request(self, node: str, pauses: list[Pause]) -> NodeFencing:
        longest = max(pauses, key=lambda pause: (pause.is_open, pause.length_s), default=None)
        rule = "Pacemaker fences a node as soon as a quorate ring forms without it"
        if longest is None:
            return NodeFencing(node=node, state=FencingState.SAFE, text=f"{node} has no outage; {rule}")
        return NodeFencing(
            node=node,
            state=FencingState.UNDECIDED if longest.is_open else FencingState.SAFE,
            from_s=longest.from_s,
            outage_s=longest.length_s,
            text=f"{describe_pause(longest)}; {rule}",
        )

    def _early_boots(self, node: str) -> Iterator[NodeFencing]:
        """Yield an outcome for each crash after which the node boots before its fencing has completed."""
        observed, policy = self._observed, self._policy
        peers = observed.cluster.peers_of(node)
        rings = [(peer, period[0]) for peer in peers for period, _ in observed.rings(peer)]
        for outage in find_outages(observed.history.plan.actions).get(node, ()):
            is_current = self._window[0] <= outage.until_s and outage.from_s <= self._window[1]
            if outage.clean or outage.is_reset or outage.until_s >= observed.end_s or not is_current:
                continue
            noticed_s = math.inf
            for peer, at_s in rings:  # a peer that has started since the crash knows nothing about it
                if observed.last_start_s(peer, at_s) <= outage.from_s < at_s:
                    noticed_s = min(noticed_s, at_s)
            fencing_s = dict(policy.delays).get(node, 0.0) + _RACE_S
            if policy.kind is FencingKind.SBD:
                fencing_s += SBD_TIMEOUT_FACTOR * policy.timeout_s
            if outage.until_s < noticed_s + fencing_s < math.inf:
                text = (
                    f"{node} crashes at {format_rounded_time(outage.from_s)} and boots at "
                    f"{format_rounded_time(outage.until_s)}, before Pacemaker has certainly finished "
                    "fencing it"
                )
                from_s = max(noticed_s, outage.until_s)
                yield NodeFencing(node=node, state=FencingState.POSSIBLE, from_s=from_s, text=text)
                if policy.kind is FencingKind.SBD and len(peers) == 1:
                    text = f"{peers[0]} resets itself if its only peer is reset; {text}"
                    yield NodeFencing(node=peers[0], state=FencingState.POSSIBLE, from_s=from_s, text=text)

    def _requests(self, node: str) -> Iterator[_Request]:
        """Yield a fencing request for each period in which a running peer is missing from a quorate ring.

        Only the rings of ``node`` are considered. Pacemaker forgets the state of its peers when it stops.
        """
        observed = self._observed
        rings, quorate = observed.rings(node), observed.quorate(node)
        for target in observed.cluster.peers_of(node):
            without = merged(
                part
                for period, members in rings
                if target not in members
                for part in clipped(quorate, *period)
            )
            met_s = [period[0] for period, members in rings if target in members]
            for on_s, off_s in observed.running[target]:
                for period in clipped(without, on_s, off_s):
                    since_s = max(on_s, observed.last_start_s(node, period[0]))
                    if any(since_s <= at_s <= period[0] for at_s in met_s):
                        yield self._lost(node, target, period)
                    elif self._is_known_as_down(node, target, period[0]):
                        continue
                    elif (unseen := self._unseen(node, target, period)) is not None:
                        yield unseen

    def _is_known_as_down(self, node: str, target: str, at_s: float) -> bool:
        """Return whether a member of the ring of ``node`` has accounted for the last stop of ``target``.

        That member has either seen the target leave, or has fenced it at start-up while it was still off.
        """
        observed = self._observed
        stops_s = [off_s for _, off_s in observed.running[target] if off_s <= at_s]
        planned_start_s = observed.cluster.start_of(target)
        if not stops_s and observed.last_start_s(target, at_s) > planned_start_s:
            stops_s = [planned_start_s]  # A step stopped the target before it had ever run.
        if not stops_s:
            return False
        latest_s = max(stops_s[-1], observed.last_start_s(target, at_s) - self._policy.startup_grace_s)
        members = observed.history.clusters.members(observed.cluster.number, node, at_s)
        return any(observed.last_start_s(member, at_s) < latest_s for member in members)

    def _lost(self, node: str, target: str, period: Period) -> _Request:
        from_s, until_s = period
        why = f"is missing from the quorate ring of {node} at {format_rounded_time(from_s)}"
        if until_s - from_s < SETTLING_S:
            state, why = FencingState.POSSIBLE, f"{why} for less than {SETTLING_S:g} s"
        else:
            state, why = FencingState.FENCED, f"{why}; Pacemaker allows no grace period"
        return self._request(from_s, node, target, state, why)

    def _unseen(self, node: str, target: str, period: Period) -> _Request | None:
        length_s, grace_s = period[1] - period[0], self._policy.startup_grace_s
        grace_end_s = self._observed.last_start_s(node, period[0]) + grace_s
        if period[1] >= grace_end_s:
            is_certain = length_s >= grace_s + _QUORUM_DELAY_S
            state = FencingState.FENCED if is_certain else FencingState.POSSIBLE
            if length_s < _QUORUM_DELAY_S and period[1] < self._observed.end_s:
                return None
        elif period[1] >= self._observed.end_s:
            state = FencingState.UNDECIDED
        else:
            return None
        why = (
            f"does not join the quorate ring of {node} for {format_length(length_s)}; "
            f"Pacemaker waits {grace_s:g} s after it starts"
        )
        request = self._request(period[0], node, target, state, why)
        return replace(request, due_s=request.due_s + max(0.0, grace_end_s - period[0]))

    def _request(self, at_s: float, node: str, target: str, state: FencingState, why: str) -> _Request:
        due_s = at_s + dict(self._policy.delays).get(target, 0.0)
        return _Request(at_s=at_s, due_s=due_s, by=node, target=target, state=state, why=why)
