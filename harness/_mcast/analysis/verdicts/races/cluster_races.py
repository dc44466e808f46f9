"""Assumptions for verdicts on the built-in cluster node that a race or a small delay could reverse.

The built-in node follows corosync's protocol, but not the order in which real processes handle simultaneous
messages. The margins in this module come from the benchmark ``agreement.format_agreement``.
"""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from itertools import pairwise, product

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import ClusterLink, ClusterLost, ToolRecord
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import Transport
from _mcast.net.protocols.quorum.qdevice import START_AFTER_S
from _mcast.net.protocols.totem.effects import GatherReason
from _mcast.plan.snooping_settings import snooping_configurations
from _mcast.plan.types.impairment import FrameKind
from _mcast.plan.types.model import ActionKind, Expectation, ExpectCluster
from _mcast.plan.types.tools import PlanTool
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.plan.workloads.quorum_rules import device_config
from ..availability import Availability, Period, clipped
from ..cluster_periods import evaluate_cluster_expectation
from ..filters.tokens import has_stateful_token_filter
from ..host_load import end_time_s
from ..knet_recovery import CARRIER_DELAY_S, brief_returns, late_returns
from ..model import Status, Verdict
from .random_outcomes import HEAVY_LOSS, lossy_periods

DETECTION_TOKENS = 2.2
"""The token timeout plus the default consensus timeout, in token timeouts."""
_MARGIN_TOKENS = 0.3
"""The time by which corosync's events differ from those of the built-in node, in token timeouts."""
_FAILED_FIRST_MERGES = 2
"""The number of attempts that can fail while three or more nodes start at the same time."""
_JOINS_PER_S = 20
"""The rate at which a node repeats its join message by default."""
_SAFE_OUTAGE_TOKENS = 0.6
"""The outage that a ring survives at any phase of the token's retransmissions, in token timeouts."""
_SAFE_KNET_OUTAGE_TOKENS = 0.2
"""The corresponding outage for kronosnet, where one lost ping can take a link down."""
_BRIEF_LOSS_TOKENS = 0.5
"""The longest time without a ring that another phase of the timers could avoid, in token timeouts."""
_DELAYED_OUTAGES = frozenset({ActionKind.LINK_DOWN, ActionKind.REMOVE_ADDRESS})
_OUTAGE_STARTS = frozenset({*_DELAYED_OUTAGES, ActionKind.SILENCE, ActionKind.PARTITION, ActionKind.PAUSE})
_OUTAGE_ENDS = frozenset(
    {ActionKind.LINK_UP, ActionKind.RESTORE, ActionKind.HEAL, ActionKind.RESUME, ActionKind.ADD_ADDRESS}
)
_REASONS = {
    "unstable-ring": "the nodes keep forming new rings, and races decide when corosync forms each ring and "
    "which nodes it excludes",
    "flapping-link": "a link returns only briefly, and the phases of kronosnet's pings and of ARP decide "
    "which nodes merge or stall",
    "mtu-probe": "a node loses its address when a path MTU probe is about due, and a failed probe delays its "
    "return by one discovery interval for each further peer",
    "stalled-ring": "a new ring delivers no messages, and races decide which quorum state corosync keeps "
    "and when it abandons the ring",
    "split-start": "the nodes start without forming one ring, and the join messages that a switch floods "
    "before it learns the group can delay their first rings",
    "tracked-token": "a firewall accepts the token only in one conntrack state, which depends on the order "
    "in which the nodes join",
    "short-outage": "the phase of corosync's timers decides whether the ring survives a short outage",
    "device-order": "the nodes connect to qnetd while the cluster is split, and their order decides which "
    "partition gets the vote",
    "device-timeout": "a new ring waits for the quorum device, and the phase of its heartbeats decides when "
    "the wait ends",
    "device-heartbeat": "the phase of the quorum device's heartbeats decides when a node loses its vote",
    "lossy-link": "random loss decides when corosync loses its token or a link",
    "event-time": "the result changes if corosync reacts slightly sooner or later, or needs further attempts "
    "to merge its rings",
}


class ClusterRaces:
    """Finds the races on which the verdicts about one cluster depend."""

    def __init__(self, history: History, cluster: PlanTool) -> None:
        assert isinstance(cluster, PlanCorosync)
        self._history = history
        self._cluster = cluster
        self._availability = Availability(history, cluster)
        self._rings = [self._availability.rings(node) for node in cluster.hosts]
        self._detection_s = DETECTION_TOKENS * cluster.token_s
        self._margin_s = _MARGIN_TOKENS * cluster.token_s
        records: list[ToolRecord] = [*history.clusters.records, *history.tools.knet.records]
        for node in cluster.hosts:
            records += history.clusters.quorum_reports(cluster.number, node) or ()
        self._events = [record for record in records if record.tool == cluster.number]

    def assumptions(self, verdict: Verdict) -> Iterator[Assumption]:
        """Yield an assumption for each race of link recovery, and the first other race, in a verdict."""
        expectation = verdict.expectation
        from_s, until_s = _start_time_s(expectation), end_time_s(expectation)
        window = (from_s - self._margin_s, until_s)
        recoveries = self._recovery_periods.items()
        yield from (self._assumption(name) for name, periods in recoveries if clipped(periods, *window))
        follows_from_split = self._follows_from_split(verdict)
        # Nodes that never manage to merge may still form one ring if they start in another order.
        is_split_certain = follows_from_split and self._was_whole()
        # A stall also keeps qdevice from registering, which changes the pauses of later rings.
        depends_on_stall = _depends_on_membership(expectation) or self._cluster.quorum.device is not None
        unstable = [] if is_split_certain else list(self._unstable_periods())
        # The installed corosync can need another token timeout to settle.
        settling = [(start_s, end_s + self._cluster.token_s) for start_s, end_s in unstable]
        if any(start_s < until_s and from_s <= end_s for start_s, end_s in unstable):
            subject = "unstable-ring"
        elif clipped(self._stalled_periods(), *window) and depends_on_stall:
            subject = "stalled-ring"
        elif not follows_from_split and clipped(self._split_start_periods(), *window):
            subject = "split-start"
        elif not follows_from_split and self._has_stateful_token_filter:
            subject = "tracked-token"
        elif clipped(self._lossy_periods(), *window):
            subject = "lossy-link"
        elif _sees_short_outages(expectation) and clipped(self._short_outages, *window):
            subject = "short-outage"
        elif _depends_on_votes(expectation) and clipped(self._device_order_periods(), *window):
            subject = "device-order"
        elif self._depends_on_device_timeout(verdict):
            subject = "device-timeout"
        elif self._depends_on_device_heartbeat(verdict):
            subject = "device-heartbeat"
        elif clipped(settling, *window) or self._depends_on_event_times(verdict):
            subject = "event-time"
        else:
            return
        yield self._assumption(subject)

    def _assumption(self, subject: str) -> Assumption:
        reason = f'{_REASONS[subject]}; confirm the result with "tool: system"'
        file = str(self._history.plan.file)
        return AssumptionCode.BUILT_IN_PROGRAM.assumption(
            file=file, reason=reason, traffic=self._cluster.name, subject=subject
        )

    def _was_whole(self) -> bool:
        return any(len(members) == len(self._cluster.hosts) for _, members in self._rings[0])

    def _follows_from_split(self, verdict: Verdict) -> bool:
        """Return whether any split ring gives this verdict, whichever nodes it excludes."""
        expectation = verdict.expectation
        if verdict.status is Status.PASSED:
            return _requires_only_split(expectation)
        if not isinstance(expectation, ExpectCluster) or not expectation.whole:
            return False
        return not self._is_whole_at(expectation.at_s)

    def _is_whole_at(self, at_s: float) -> bool:
        log, cluster = self._history.clusters, self._cluster
        running = set(log.running(cluster.hosts, at_s))
        return all(running.issubset(log.members(cluster.number, node, at_s)) for node in running)

    @cached_property
    def _has_stateful_token_filter(self) -> bool:
        return has_stateful_token_filter(self._history.plan, self._cluster)

    @cached_property
    def _recovery_periods(self) -> dict[str, list[Period]]:
        """The periods in which a race decides when kronosnet's links return, by the subject of the race."""
        returns = brief_returns(self._history, self._cluster)
        return {
            "flapping-link": [(from_s, until_s + self._detection_s) for from_s, until_s in returns],
            "mtu-probe": [period for _, period in late_returns(self._history, self._cluster)],
        }

    def _split_start_periods(self) -> Iterator[Period]:
        """Yield the period in which the nodes of a multicast cluster can wait for peers that they have lost.

        Linux reports a group a few ticks after the join, by which time corosync has sent its first message.
        """
        start_s = self._cluster.start_s
        if self._cluster.destination is not None and not self._is_whole_at(start_s + self._cluster.token_s):
            yield start_s, start_s + 2 * self._detection_s

    def _device_order_periods(self) -> Iterator[Period]:
        """Yield the period of a split during which the quorum devices first connect.

        qnetd does not take its vote from a partition in favour of a client that connects later.
        """
        if self._cluster.quorum.device is None:
            return
        connect_s = self._cluster.start_s + START_AFTER_S
        whole_s = self._history.plan.duration_s
        for rings in self._rings:
            for (formed_s, _), members in rings:
                if len(members) > 1 and self._is_whole_at(formed_s + self._margin_s):
                    whole_s = min(whole_s, formed_s)
        if connect_s < whole_s and not self._is_whole_at(connect_s):
            yield connect_s, whole_s

    def _depends_on_device_timeout(self, verdict: Verdict) -> bool:
        """Return whether a verdict can change if a wait for the quorum device ends sooner or later."""
        device, expectation = device_config(self._cluster), verdict.expectation
        if device is None or not isinstance(expectation, ExpectCluster):
            return False
        for formed_s, until_s in self._device_waits():
            # A short wait ends with a retry of qnetd, and a long wait with a missed heartbeat.
            shift_s = min(device.heartbeat_s, 2 * (until_s - formed_s))
            first_s = expectation.since_s if expectation.throughout else expectation.at_s
            is_checked = formed_s <= expectation.at_s and first_s <= until_s + shift_s
            if is_checked and _depends_on_votes(expectation):
                return True
            is_measured = formed_s - self._detection_s <= expectation.at_s and expectation.since_s <= until_s
            if is_measured and self._is_near_pause_bound(expectation, verdict, shift_s):
                return True
        return False

    def _depends_on_device_heartbeat(self, verdict: Verdict) -> bool:
        """Return whether a check begins or ends within one heartbeat of a vote loss in an unchanged ring."""
        device, expectation = device_config(self._cluster), verdict.expectation
        if device is None or not isinstance(expectation, ExpectCluster) or not _depends_on_votes(expectation):
            return False
        times_s = (expectation.since_s, expectation.at_s) if expectation.throughout else (expectation.at_s,)
        for from_s, until_s in self._heartbeat_periods(device.heartbeat_s):
            if any(from_s < at_s < until_s for at_s in times_s):
                return True
        return False

    def _heartbeat_periods(self, heartbeat_s: float) -> Iterator[Period]:
        """Yield the periods in which qdevice can notice that qnetd has stopped replying."""
        log, number = self._history.clusters, self._cluster.number
        for node in self._cluster.hosts:
            for before, after in pairwise(log.quorum_reports(number, node) or ()):
                if after.votes < before.votes and not log.changes(number, node, before.at_s, after.at_s):
                    steps_s = (step.at_s for step in self._history.plan.actions if step.at_s <= after.at_s)
                    yield max(after.at_s - heartbeat_s, min(steps_s, default=0.0)), after.at_s + heartbeat_s

    def _device_waits(self) -> Iterator[Period]:
        """Yield the periods between a change of membership and a late count of the new votes."""
        for node, rings in zip(self._cluster.hosts, self._rings, strict=True):
            reports = self._history.clusters.quorum_reports(self._cluster.number, node) or ()
            counts_s = [report.at_s for report in reports]
            counts_s.append(math.inf)
            for (_, before), ((formed_s, ended_s), members) in pairwise(rings):
                until_s = min(counts_s[bisect_left(counts_s, formed_s)], ended_s)
                if len(members) != len(before) and until_s - formed_s > self._margin_s:
                    yield formed_s, until_s

    def _unstable_periods(self) -> Iterator[Period]:
        """Yield the periods in which a node fails to merge with a peer that it can partly reach.

        Such a node forms the same incomplete ring again. After a clean split, it forms that ring only once.
        """
        for node, rings in zip(self._cluster.hosts, self._rings, strict=True):
            if self._ends_while_merging(node, rings):
                yield rings[-1][0]
            split_s = 0.0
            for ((_, ended_s), before), ((formed_s, until_s), members) in pairwise(rings):
                if len(before) == len(self._cluster.hosts):
                    split_s = formed_s - self._detection_s
                elif (
                    members == before and ended_s == formed_s and not self._follows_interface(node, formed_s)
                ):
                    yield split_s, until_s

    def _follows_interface(self, node: str, formed_s: float) -> bool:
        """Return whether a node has formed a ring only because it noticed a change of its interface."""
        losses = (event for event in self._events if isinstance(event, ClusterLost) and event.host == node)
        reasons = [event.why for event in losses if event.at_s < formed_s]
        return reasons[-1:] == [GatherReason.INTERFACE_CHANGED.value]

    def _ends_while_merging(self, node: str, rings: list[tuple[Period, tuple[str, ...]]]) -> bool:
        """Return whether a node abandons its last ring at once, and the run ends before it forms another."""
        if not rings:
            return False
        (formed_s, _), _ = rings[-1]
        return any(formed_s <= at_s < formed_s + self._margin_s for at_s in self._losses_s[node])

    @cached_property
    def _losses_s(self) -> dict[str, list[float]]:
        """The times at which each node abandoned a ring, in ascending order."""
        times_s: dict[str, list[float]] = {node: [] for node in self._cluster.hosts}
        for event in self._events:
            if isinstance(event, ClusterLost):
                times_s[event.host].append(event.at_s)
        return times_s

    def _stalled_periods(self) -> Iterator[Period]:
        """Yield the lifetime of each ring that delivers no messages, unless another ring soon replaces it."""
        shortest_s = self._detection_s + self._availability.regular_s
        for node, rings in zip(self._cluster.hosts, self._rings, strict=True):
            for ((formed_s, until_s), members), pause in product(rings, self._availability.pauses[node]):
                is_silent = pause[0] <= formed_s and until_s <= pause[1]
                is_last = until_s >= self._availability.end_s
                if is_silent and len(members) > 1 and (is_last or until_s - formed_s > shortest_s):
                    yield formed_s, pause[1]

    @cached_property
    def _has_limited_joins(self) -> bool:
        """Whether storm control can drop some of the multicast join messages while a ring forms."""
        if self._cluster.destination is None:
            return False
        joins_per_s = _JOINS_PER_S * len(self._cluster.hosts)
        for _, config in snooping_configurations(self._history.plan):
            if any(0 < limit.rate_per_s < joins_per_s for limit in config.storm_control):
                return True
        return False

    def _lossy_periods(self) -> Iterator[Period]:
        """Yield the periods of random loss that is heavy, or that has disturbed the cluster in this run."""
        if self._has_limited_joins:
            yield 0.0, self._history.plan.duration_s
        failures_s = []
        for event in self._events:
            is_link_failure = isinstance(event, ClusterLink) and not event.up
            if is_link_failure or (isinstance(event, ClusterLost) and event.at_s > self._cluster.token_s):
                failures_s.append(event.at_s)
        for impairment, from_s, until_s in lossy_periods(self._history.plan):
            if impairment.kind in {FrameKind.IGMP, FrameKind.MLD}:
                continue
            is_heavy = impairment.effective_loss >= HEAVY_LOSS
            if is_heavy or any(from_s <= at_s <= until_s for at_s in failures_s):
                yield from_s, until_s + self._detection_s

    @cached_property
    def _short_outages(self) -> list[Period]:
        return [*self._narrowly_survived_outages(), *self._narrowly_lost_rings()]

    def _narrowly_lost_rings(self) -> Iterator[Period]:
        """Yield the periods in which a step breaks a ring, and the same members soon form another."""
        steps_s = sorted(action.at_s for action in self._history.plan.actions)
        for rings in self._rings:
            for ((previous_s, ended_s), before), ((formed_s, _), members) in pairwise(rings):
                follows_step = _has_time(steps_s, formed_s - self._detection_s, formed_s)
                if members != before or ended_s < formed_s or not follows_step:
                    continue
                recent_s = formed_s - _BRIEF_LOSS_TOKENS * self._cluster.token_s
                if not any(_has_time(times_s, previous_s, recent_s) for times_s in self._losses_s.values()):
                    yield recent_s, formed_s

    def _narrowly_survived_outages(self) -> Iterator[Period]:
        """Yield the periods in which an outage of about a token timeout could have broken the ring."""
        token_s, actions = self._cluster.token_s, self._history.plan.actions
        is_knet = self._cluster.transport is Transport.KNET
        safe_s = token_s * (_SAFE_KNET_OUTAGE_TOKENS if is_knet else _SAFE_OUTAGE_TOKENS)
        ends_s = sorted(action.at_s for action in actions if action.kind in _OUTAGE_ENDS)
        losses_s = sorted(event.at_s for event in self._events if isinstance(event, ClusterLost))
        for action in actions:
            if action.kind not in _OUTAGE_STARTS:
                continue
            from_s, until_s = action.at_s, action.at_s + token_s + self._margin_s
            delay_s = CARRIER_DELAY_S if action.kind in _DELAYED_OUTAGES else 0.0
            unsafe_s = from_s + max(safe_s - delay_s, 0.0)
            if _has_time(ends_s, unsafe_s, until_s) and not _has_time(losses_s, from_s, until_s):
                yield from_s, until_s
        if len(self._cluster.knet.links) > 1:
            return
        for event in self._events:  # a failover has no step that ends its outage
            from_s, until_s = event.at_s - token_s, event.at_s + token_s
            is_link_failure = isinstance(event, ClusterLink) and not event.up
            if is_link_failure and not _has_time(losses_s, from_s, until_s):
                yield event.at_s, until_s

    def _depends_on_event_times(self, verdict: Verdict) -> bool:
        expectation = verdict.expectation
        if isinstance(expectation, ExpectCluster):
            return self._is_near_event(expectation, verdict) or self._is_near_pause_bound(
                expectation, verdict
            )
        # The message statistics depend on how long a node takes to return to the ring.
        formed_s = self._cluster.start_s + 2 * self._detection_s
        return self._delay_s(formed_s, end_time_s(expectation)) > self._margin_s

    def _delay_s(self, from_s: float, until_s: float) -> float:
        """Return the time by which corosync can be late with the events of a period.

        If nodes join a ring, the first attempt often fails, which costs one token timeout.
        """
        longest_s = self._margin_s
        for rings in self._rings:
            for index, ((_, before), ((formed_s, _), members)) in enumerate(pairwise(rings)):
                attempts = _FAILED_FIRST_MERGES if index == 0 and len(members) > 2 else 1
                delay_s = attempts * self._cluster.token_s + self._margin_s
                if from_s - delay_s < formed_s <= until_s and not set(members) <= set(before):
                    longest_s = max(longest_s, delay_s)
        return longest_s

    def _is_near_event(self, expectation: ExpectCluster, verdict: Verdict) -> bool:
        """Return whether the verdict is reversed if the events around its times occur sooner or later."""
        shifted = [replace(expectation, at_s=at_s) for at_s in self._shifted_times_s(expectation.at_s)]
        if expectation.new_rings is not None or expectation.throughout:
            shifted += [
                replace(expectation, since_s=at_s) for at_s in self._shifted_times_s(expectation.since_s)
            ]
        opposite = Status.FAILED if verdict.status is Status.PASSED else Status.PASSED
        return any(evaluate_cluster_expectation(self._history, item).status is opposite for item in shifted)

    def _shifted_times_s(self, at_s: float) -> Iterator[float]:
        """Yield the times whose state corosync could have at ``at_s``. No event moves across a step."""
        earliest_s = max(at_s - self._delay_s(at_s, at_s), 0.0)
        latest_s = min(
            self._merge_end_s(at_s) + self._margin_s, self._history.plan.duration_s - self._margin_s
        )
        for action in self._history.plan.actions:
            if action.at_s < at_s:
                earliest_s = max(earliest_s, action.at_s)
            else:
                latest_s = min(latest_s, action.at_s - self._history.guard_s)
        if any(earliest_s < event.at_s <= at_s for event in self._events):
            yield earliest_s
        if any(at_s < event.at_s <= latest_s for event in self._events):
            yield latest_s

    def _merge_end_s(self, at_s: float) -> float:
        """Return the end of the merge that is in progress at ``at_s``, or ``at_s`` if there is none.

        The built-in node can need a second attempt for a merge that corosync completes at once.
        """
        end_s = at_s
        for node, rings in zip(self._cluster.hosts, self._rings, strict=True):
            for ((previous_s, _), before), ((formed_s, _), members) in pairwise(rings):
                is_merge = at_s < formed_s and not set(members) <= set(before)
                if is_merge and _has_time(self._losses_s[node], previous_s, at_s):
                    end_s = max(end_s, formed_s)
        return end_s

    def _is_near_pause_bound(
        self, expectation: ExpectCluster, verdict: Verdict, shift_s: float = 0.0
    ) -> bool:
        if expectation.longest_pause_s is None or verdict.longest_pause_s is None:
            return False
        least_s, most_s = expectation.longest_pause_s
        # A pause ends with a delivery, so its length also depends on the phase of the messages.
        period_s = self._cluster.period_s
        shortest_s = verdict.longest_pause_s - self._margin_s - period_s - shift_s
        delay_s = self._delay_s(expectation.since_s + self._cluster.token_s, expectation.at_s)
        longest_s = verdict.longest_pause_s + delay_s + period_s + shift_s
        if verdict.status is Status.FAILED:
            is_within_bounds = least_s <= verdict.longest_pause_s <= most_s
            return not is_within_bounds and least_s < longest_s and shortest_s < most_s
        return max(shortest_s, 0.0) < least_s or longest_s > most_s


def _start_time_s(expectation: Expectation) -> float:
    """Return the start of the period that an expectation about a cluster evaluates."""
    if not isinstance(expectation, ExpectCluster):
        return 0.0
    counters = (expectation.new_rings, expectation.longest_pause_s, expectation.fenced)
    has_window = expectation.throughout or any(counter is not None for counter in counters)
    return expectation.since_s if has_window else expectation.at_s


def _has_time(sorted_times_s: list[float], after_s: float, until_s: float) -> bool:
    return bisect_right(sorted_times_s, after_s) < bisect_right(sorted_times_s, until_s)


def _sees_short_outages(expectation: Expectation) -> bool:
    if not isinstance(expectation, ExpectCluster):
        return False
    return expectation.throughout or expectation.new_rings is not None


def _depends_on_membership(expectation: Expectation) -> bool:
    if not isinstance(expectation, ExpectCluster):
        return False
    rings = (expectation.whole, expectation.members, expectation.new_rings)
    return any(part is not None for part in rings) or _depends_on_votes(expectation)


def _depends_on_votes(expectation: Expectation) -> bool:
    if not isinstance(expectation, ExpectCluster):
        return False
    votes = (expectation.quorate, expectation.device_votes, expectation.fenced)
    return any(part is not None for part in votes)


def _requires_only_split(expectation: Expectation) -> bool:
    """Return whether an expectation requires no more than a split ring and the state of the links."""
    if not isinstance(expectation, ExpectCluster) or expectation.whole:
        return False
    state = (expectation.members, expectation.quorate, expectation.device_votes)
    history = (expectation.new_rings, expectation.longest_pause_s, expectation.fenced)
    return all(part is None for part in (*state, *history))
