"""Skip the steady state of clusters in the model.

Only the cluster nodes are suspended. Switches, queriers, hosts and the timeline keep running, so no network
event is skipped, and each event that could affect a cluster first resumes its nodes. Nothing is skipped while
a link delays datagrams or drops them at random, or while a host is paused.
"""

import math
from collections.abc import Iterable

from _mcast.net.protocols.totem.program import ClusterProgram
from _mcast.net.protocols.totem.skipping import SteadyCluster
from _mcast.net.wire.membership import Address
from _mcast.plan.types.impairment import FrameKind, Impairment
from .cables import LinkEnd
from .event_queue import Alarm, EventQueue
from .flows import Flows
from .probe_driver import ProgramClock, ProgramDriver
from .reassembly import Reassembly

_CHECK_AFTER_S = 0.125
"""The delay, in seconds, between a change and the first attempt to suspend the nodes."""


class ClusterSkipper:
    """Suspends a cluster's nodes while they are in a steady state, and resumes them before any change."""

    def __init__(self, events: EventQueue, flows: Flows, clock: ProgramClock) -> None:
        self._events = events
        self._flows = flows
        self._clock = clock
        self._drivers: dict[ClusterProgram, ProgramDriver] = {}
        self._groups: set[Address] = set()
        self._cluster = SteadyCluster()
        self._alarm = Alarm(events, self._try_to_suspend)
        self._has_suspended = False
        flows.watchers.append(self._before_network_change)

    def add(self, node: ClusterProgram, driver: ProgramDriver) -> None:
        """Register a node that is about to start."""
        self._drivers[node] = driver
        if node.sockets.group is not None:
            self._groups.add(node.sockets.group)
        node.on_change = self.resume
        self.resume()

    def resume(self) -> None:
        """Resume all suspended nodes, and start to wait for a new steady state."""
        now = self._clock.now()
        self._cluster.quiet_since_s = now
        self._alarm.set(self._events.now + _CHECK_AFTER_S)
        if self._has_suspended:
            self._has_suspended = False
            for node, event, at_s in self._cluster.resume(now):
                self._drivers[node].record(event, round(at_s, 6))
            for driver in self._drivers.values():
                driver.reschedule()

    def _before_network_change(self, group: Address | None, only_multicast: bool) -> None:
        if not only_multicast or (bool(self._groups) if group is None else group in self._groups):
            self.resume()

    def _try_to_suspend(self) -> None:
        if self._flows.paused or not self._is_repeatable():
            return  # the next change schedules another attempt
        nodes = [node for node, driver in self._drivers.items() if driver.is_running]
        now = self._clock.now()
        if any(node.transport.varies for node in nodes):
            self.resume()
            return
        again_s = self._cluster.suspend(nodes, now)
        self._has_suspended = True
        for node in nodes:
            self._drivers[node].reschedule()
        if again_s < math.inf:
            self._alarm.set(self._clock.zero_s + again_s)

    def _is_repeatable(self) -> bool:
        """Return whether the network treats all of the cluster's datagrams of one type in the same way."""
        for place in self._flows.impaired:
            if isinstance(place, LinkEnd):
                if not all(impairment.is_repeatable for impairment in self._applicable(place.impairments)):
                    return False
            elif isinstance(place, Reassembly) or (self._groups and place.controls_storms):
                return False  # storm control limits only multicast
        return True

    def _applicable(self, impairments: Iterable[Impairment]) -> Iterable[Impairment]:
        others = (FrameKind.IGMP, FrameKind.MLD, *(() if self._groups else (FrameKind.MULTICAST,)))
        return (impairment for impairment in impairments if impairment.kind not in others)
