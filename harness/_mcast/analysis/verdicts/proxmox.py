"""Derive whether Proxmox VE resets a node, by replaying its HA manager over the node's records.

The records show neither the phase of the manager's round, nor the start of a stall between two messages. The
replay therefore tries all of them, and a node is safe or fenced only if they agree. Where chance
decides when the ring readmits a node, the replay also tries a run in which it does not.
"""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from dataclasses import replace
from itertools import product

from _mcast.algorithms import merged
from _mcast.net.protocols import ha_manager
from _mcast.net.protocols.ha_manager import HaManager
from _mcast.plan.types.fencing import FencingPolicy
from .availability import Availability, Period, clipped, gaps
from .knet_recovery import brief_returns
from .model import FencingState, NodeFencing
from .phrases import format_length, format_rounded_time
from .unstable_networks import unstable_periods

_PHASES = 20
_RECOVERY_S = ha_manager.ROUND_S + ha_manager.RETRY_S + ha_manager.REJOIN_S + ha_manager.FAILURE_S
"""An upper bound on the time around an outage in which a manager does not renew its lock."""


def baseline_outcome(
    observed: Availability, policy: FencingPolicy, node: str, *, is_armed: bool
) -> NodeFencing:
    """Return the outcome of a node's watchdog apart from its outages. It also applies to SBD."""
    if is_armed or not observed.running[node]:
        text = f"{node} has no outage; {policy.describe_expiry()}"
        return NodeFencing(node=node, state=FencingState.SAFE, margin_s=policy.safe_s, text=text)
    text = f"{node} never works with quorum, so the run does not show whether its watchdog is active"
    return NodeFencing(node=node, state=FencingState.UNDECIDED, text=text)


class _Replay:
    """Runs a manager on the records of a node. After the end of the run, every write succeeds.

    If ``is_lucky`` is true, each uncertainty of the records is resolved in favour of the node.
    """

    def __init__(self, observed: Availability, node: str, inquorate: list[Period], *, is_lucky: bool) -> None:
        self._delays = observed.delays(node, is_lucky=is_lucky)
        self._sent_s = [delay.sent_s for delay in self._delays]
        self._shift_s = observed.cluster.period_s if is_lucky else 0.0
        self._edges_s = [*(edge for period in inquorate for edge in period), math.inf]
        self._rings_s = [period[0] for period, _ in observed.rings(node)]
        self._stalls = observed.pauses[node]

    def last_renewal_s(self, manager: HaManager, from_s: float, until_s: float) -> float | None:
        """Return the last renewal before the watchdog expires, or None if the manager survives the period."""
        now, delivered_s = from_s, math.inf
        edge = bisect_left(self._edges_s, from_s)
        manager.set_quorum(now, is_quorate=edge % 2 == 0)
        while manager.renewed_s < until_s:
            now = min(manager.due_s, delivered_s, self._edges_s[edge])
            if now > manager.expires_s:
                return manager.renewed_s
            if now == self._edges_s[edge]:
                edge += 1
                manager.set_quorum(now, is_quorate=edge % 2 == 0)
                continue
            if now == delivered_s:
                delivered_s = math.inf
                if manager.is_sending:
                    manager.accept()
                manager.deliver(now)
            manager.tick(now)
            if not manager.is_sending:
                continue
            delivered_s = self._delivery_s(now)
            if not self._is_synchronising(now):
                manager.accept()
        return None

    def _delivery_s(self, at_s: float) -> float:
        """Return the delivery time of a message that is sent at ``at_s``."""
        index = bisect_left(self._sent_s, at_s - self._shift_s)
        if index < len(self._delays) and self._delays[index].previous_s < at_s - self._shift_s:
            return max(at_s, self._delays[index].delivered_s)
        return at_s

    def _is_synchronising(self, at_s: float) -> bool:
        """Return whether corosync rejects messages, because its latest ring has not yet delivered any."""
        ring, stall = bisect_right(self._rings_s, at_s), bisect_right(self._stalls, (at_s, math.inf))
        if not ring or not stall:
            return False
        from_s, until_s = self._stalls[stall - 1]
        return from_s < self._rings_s[ring - 1] and at_s < until_s


class ProxmoxNode:
    """The outcomes of one node. A node without HA services is assessed as the master."""

    def __init__(self, observed: Availability, policy: FencingPolicy, node: str) -> None:
        self._observed = observed
        self._policy = policy
        self._node = node
        self._is_idle = policy.nodes is not None and node not in policy.nodes
        self._inquorate = gaps(observed.quorate(node), -math.inf, observed.end_s)

    def outcomes(self, window: Period) -> Iterator[NodeFencing]:
        """Yield the outcome of each outage that overlaps the window, followed by a baseline outcome."""
        observed, policy, node = self._observed, self._policy, self._node
        blocked = [(delay.previous_s, delay.delivered_s) for delay in observed.delays(node, is_lucky=False)]
        stops = [(stop.from_s, stop.until_s) for stop in observed.history.clusters.stops.get(node, ())]
        is_armed = False
        found: list[tuple[Period, NodeFencing]] = []
        # The watchdog stays active while corosync restarts. Without any HA services, there is no master.
        for on_s, off_s in gaps(stops, observed.cluster.start_of(node), observed.end_s):
            working = gaps([*self._inquorate, *blocked], on_s, off_s)
            if not working or policy.nodes == ():
                continue
            is_armed = True
            outages = gaps(working, working[0][0], off_s)
            # A node without services can become the master again between any two outages.
            for series in merged(outages, ha_manager.RETRY_S if self._is_idle else _RECOVERY_S):
                found += self._assess(clipped(outages, *series), off_s)
            found += self._assess_chance(outages, off_s)
        for period, outcome in found:
            is_relevant = not self._is_idle or outcome.state is not FencingState.SAFE
            if is_relevant and observed.overlaps(period, *window):
                yield outcome
        if self._is_idle:
            text = f"{node} runs no HA services, so its watchdog is not active"
            yield NodeFencing(node=node, state=FencingState.SAFE, text=text)
        else:
            yield baseline_outcome(observed, policy, node, is_armed=is_armed)

    def _assess(self, outages: list[Period], off_s: float) -> Iterator[tuple[Period, NodeFencing]]:
        """Assess outages that are so close together that each can affect the renewals in the next."""
        periods = merged(outages, ha_manager.RETRY_S)
        while periods:
            renewals_s = self._replay((periods[0][0], periods[-1][1]), self._inquorate, off_s)
            fatal_s = [at_s for at_s in renewals_s if at_s is not None]
            first_s = min(fatal_s, default=math.inf)
            while periods and periods[0][1] <= first_s:
                period = periods.pop(0)
                yield period, self._outcome(clipped(outages, *period), FencingState.SAFE, [])
            if fatal_s:
                blamed = [period for period in periods if period[0] < max(fatal_s) + self._policy.timeout_s]
                period, periods = (blamed[0][0], blamed[-1][1]), periods[len(blamed) :]
                has_race = self._may_rejoin((period[0], min(fatal_s) + self._policy.timeout_s))
                is_certain = len(fatal_s) == len(renewals_s) and not (self._is_idle or has_race)
                state = FencingState.FENCED if is_certain else FencingState.POSSIBLE
                yield period, self._outcome(clipped(outages, *period), state, fatal_s)

    def _may_rejoin(self, period: Period) -> bool:
        """Return whether a link returns in a period, so briefly that a race decides about a merge."""
        returns = brief_returns(self._observed.history, self._observed.cluster)
        return any(period[0] < from_s < period[1] for from_s, _ in returns)

    def _assess_chance(self, outages: list[Period], off_s: float) -> Iterator[tuple[Period, NodeFencing]]:
        """Assess each period in which the node could have stayed excluded, as if it had."""
        observed = self._observed
        rings = observed.rings(self._node)
        excluded = [period for period, members in rings if 2 * len(members) <= len(observed.cluster.hosts)]
        if self._is_idle or not outages:
            return
        for period in clipped(unstable_periods(observed, excluded), 0.0, off_s):
            own = clipped(outages, *period)
            if not any(clipped(excluded, *outage) for outage in own):
                continue
            renewals_s = self._replay(period, merged([*self._inquorate, period]), off_s)
            if fatal_s := [at_s for at_s in renewals_s if at_s is not None]:
                outcome = self._outcome(own, FencingState.POSSIBLE, fatal_s)
                yield period, replace(outcome, text=f"{outcome.text}, if chance keeps it out of the ring")

    def _replay(self, period: Period, inquorate: list[Period], off_s: float) -> list[float | None]:
        """Return the last renewal before a reset, or None, for each phase and each uncertainty."""
        from_s, until_s = period
        found: list[float | None] = []
        if until_s - from_s + _RECOVERY_S < self._policy.timeout_s:
            return found
        for is_lucky in (False, True):
            replay = _Replay(self._observed, self._node, inquorate, is_lucky=is_lucky)
            timeout_s = self._policy.timeout_s + is_lucky * ha_manager.GRACE_S
            for phase, share in product(range(_PHASES + 1), (0.0, 0.5, 1.0)):
                due_s = from_s + 1e-3 + ha_manager.ROUND_S * phase / _PHASES
                manager = HaManager(
                    timeout_s=timeout_s,
                    due_s=due_s,
                    renewed_s=due_s - ha_manager.ROUND_S,
                    failure_s=share * ha_manager.FAILURE_S,
                    is_master=self._is_idle,
                )
                renewed_s = replay.last_renewal_s(manager, from_s, until_s)
                is_off = off_s < min(manager.expires_s, self._observed.end_s)
                found.append(None if is_off else renewed_s)
        return found

    def _outcome(self, outages: list[Period], state: FencingState, renewals_s: list[float]) -> NodeFencing:
        """Describe outages. ``renewals_s`` contains the last renewal of each replay that ends in a reset."""
        policy, node = self._policy, self._node
        from_s, until_s = outages[0][0], outages[-1][1]
        is_open = until_s >= self._observed.end_s
        has_quorum = not clipped(self._inquorate, from_s, until_s)
        what = "delivers no messages" if has_quorum else "is without quorum"
        if len(outages) > 1:
            what = f"has {len(outages)} outages in quick succession"
        end = "the run ends" if is_open else format_rounded_time(until_s)
        text = f"{node} {what} for {format_length(until_s - from_s)}"
        reset_s, margin_s = None, policy.safe_s - (until_s - from_s)
        if renewals_s:
            delay_s = policy.timeout_s + ha_manager.EXIT_S + ha_manager.DEVICE_S
            reset_s = min(renewals_s) + delay_s, max(renewals_s) + delay_s + ha_manager.GRACE_S
            verb = "resets" if state is FencingState.FENCED else "can reset"
            text += (
                f", and cannot write from {format_rounded_time(from_s)} until {end}; "
                f"{'if it is the HA master, ' * self._is_idle}its watchdog {verb} it between "
                f"{format_rounded_time(reset_s[0])} and {format_rounded_time(reset_s[1])}"
            )
        else:
            text += f"{', until the run ends' * is_open}; {policy.describe_expiry()}"
            can_expire = is_open and (has_quorum or not self._is_idle)
            state = FencingState.UNDECIDED if can_expire else state
        return NodeFencing(
            node=node,
            state=state,
            from_s=from_s,
            outage_s=until_s - from_s,
            margin_s=min(0.0, margin_s) if renewals_s else max(0.0, margin_s),
            reset_s=reset_s,
            text=text,
        )
