"""One complete simulation run: start the network, wait for it to converge, then execute and record the
timeline.

The phases are the same as in a lab, so that a plan has the same meaning in both. Switches and queriers start
first. Nodes join their groups once every querier has sent a query. Scenario time 0 is when the switches have
finished learning the memberships. Convergence takes as long as it does for a lab on an idle host, converted
to scenario seconds.
"""

import gc
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from itertools import groupby

from _mcast.analysis.observations.model import Phase, Remark
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.host_config import HostConfig
from _mcast.net.protocols.snooping import SnoopingSwitch
from _mcast.plan.settings.hosts import (
    LearningCertainty,
    count_initial_groups,
    igmp_querier,
    learning_certainty,
    longest_response_s,
    sort_by_querier_address,
)
from _mcast.plan.types.by_protocol import ByProtocol
from _mcast.plan.types.model import Action, ActionKind, Cast, Plan, PlanHost, PlanStream
from _mcast.plan.workloads.transit import longest_transit_s
from _mcast.scenario.profiles import DataPlane
from ..common.base import Emit
from ..common.timeline import Timeline
from .event_queue import EventQueue
from .network import Network
lazy from .probes import Probes

_SETTLE_REAL_S = 0.03
"""The time, in real seconds, that a lab on an idle host needs to converge before the scenario starts."""
_MAX_SETTLE_S = 5.0
"""The maximum time, in scenario seconds, that the simulated network is given to converge before the scenario
starts.
"""
_FIRST_QUERY_TIMEOUT_S = 1000.0
"""The maximum time that a host's querier may listen before sending its first query."""
_ARRIVAL_LIMIT_REAL_S = 2.0
"""The time, in real seconds, for which a lab waits for delayed frames after the scenario has ended."""


class Simulation:
    """The simulation of one plan in virtual time."""

    def __init__(
        self,
        plan: Plan,
        emit: Emit,
        *,
        settles_in_s: float = 0.0,
        joins_after_s: float = 0.0,
        apart_s: float = 0.0,
        hosts_speed: float = 1.0,
        skips_steady_state: bool = True,
    ) -> None:
        self._plan = plan
        self._settles_in_s = settles_in_s
        self._joins_after_s = joins_after_s
        self._apart_s = apart_s
        self._emit = emit
        self._events = EventQueue()
        self._doubts: dict[tuple[int, bool, ByProtocol[HostConfig], bool, str], bool] = {}
        self._has_filters = plan.has_filters
        with _gc_disabled():
            self.network = Network(plan, self._events, emit, hosts_speed)
        self._timeline = Timeline(plan, self.network, self.network, emit)
        self._tools = Probes(plan, self._events, self.network.udp, emit) if plan.tools else None
        if self._tools is not None and skips_steady_state:
            self._tools.skip_steady_state(self.network.flows)

    def run(self) -> None:
        """Start the network and wait for it to converge, then execute and record the timeline."""
        with _gc_disabled():
            self._emit(Phase(name="settle", real_s=0.0))
            self._settle()
            self._emit(Phase(name="run", real_s=0.0))
            self._walk()

    @property
    def events(self) -> int:
        """The number of events processed so far, counting frame arrivals and timer expiries."""
        return self._events.events

    @property
    def elapsed_s(self) -> float:
        """The scenario seconds since the devices started, which includes the time before the timeline."""
        return self._events.now

    def machines(self) -> Iterator[SnoopingSwitch]:
        """Yield the state machines of all switches, with IGMP before MLD for each switch."""
        for switch in self.network.switches.values():
            yield from switch.machines()

    # --- settling -----------------------------------------------------------------------------------------

    def _settle(self) -> None:
        """Start all devices, join the initial groups, and wait for the switches to learn the memberships.

        The wait lasts as long as it would in a lab.
        """
        events, plan, network = self._events, self._plan, self.network
        carriers = plan.carriers
        if carriers:  # the overlay must exist before any querier starts on it
            self._start_switches(carriers)
            self._start_queriers(carriers)
            self._join_vxlans()
        others = frozenset(switch.name for switch in plan.switches) - carriers
        self._start_switches(others)
        if self._apart_s:
            self._join_own_groups()
        self._start_queriers(others)
        network.announce_over_vxlans()
        self._wait_for_queries()
        events.run_until(self._joins_after_s)
        joined_s = events.now
        joins = [
            (host, stream)
            for stream in plan.streams
            if stream.cast is Cast.MULTICAST
            for host in map(plan.host, stream.receivers)
        ]
        network.keep_reports_from_nodes(True)
        if not self._apart_s:
            self._join_own_groups()
        events.run_until(events.now)
        for host, stream in joins:
            network.join(host.name, stream)
            events.run_until(events.now)
        if not self._settles_in_s:  # otherwise the lab's settling time is known
            events.run_until(joined_s + min(_SETTLE_REAL_S * plan.speed, _MAX_SETTLE_S))
            self._wait_for_uncertain_joins(joins, joined_s)
        events.run_until(self._settles_in_s)
        network.keep_reports_from_nodes(False)
        events.zero_s = events.now

    def _start_queriers(self, switches: frozenset[str]) -> None:
        """Start the queriers that are initially enabled on the hosts attached to the given switches."""
        late = self._plan.late_querier
        for host in sorted(self._plan.querying_hosts, key=lambda host: host.name == late):
            if host.name == late:
                self._events.run_until(self._events.now)
            for dialect, querier in host.querier.items():
                if querier.on and host.switch in switches:
                    self.network.hosts[host.name].start_querier(dialect)
                    if self._apart_s:
                        self._events.run_until(self._events.now + self._apart_s)

    def _join_vxlans(self) -> None:
        """Make hypervisors join the underlay groups of their VXLANs."""
        for vxlan in self._plan.vxlans:
            for _, host in vxlan.endpoints:
                self.network.join(host, self._plan.stream(vxlan.stream))
                self._events.run_until(self._events.now)

    def _start_switches(self, names: frozenset[str]) -> None:
        """Start the switches, queriers last, so that every switch receives the first query.

        A Linux bridge sends its first query on the next kernel tick, unless it happens to receive another
        query before then. VLANs that share a querier state start together.
        """
        events = self._events
        switches = [switch for switch in self._plan.switches if switch.name in names]
        queriers = [switch for switch in switches if igmp_querier(switch) is not None]
        quiet = [switch for switch in switches if igmp_querier(switch) is None]
        ordered = (*quiet, *sort_by_querier_address(queriers))
        for _, together in groupby(ordered, lambda switch: switch.querier_group or switch.name):
            vlans = tuple(together)
            asks_late = igmp_querier(vlans[0]) is not None and vlans[0].data_plane is DataPlane.LINUX_BRIDGE
            if (asks_late and self._apart_s) or vlans[0].querier_group:
                events.run_until(events.now)
            for switch in vlans:
                self.network.switches[switch.name].start()
            if asks_late and vlans[0].name != self._plan.late_querier:
                events.run_until(events.now)

    def _join_own_groups(self) -> None:
        """Make hosts join the groups that their network stacks join automatically.

        At this stage, a lab assigns addresses to its Linux hosts, which makes the hosts forget any MLDv1
        querier that they have seen. They still answer a query of an MLDv2 querier.
        """
        for host in self.network.hosts.values():
            if not host.plan.emulated:
                host.rejoin((Dialect.MLD,), carrier=True)
            host.join_own_groups()

    def _wait_for_queries(self) -> None:
        """Run the simulation until every initially enabled querier on a host has sent a query or lost the
        election.
        """
        hosts = self.network.hosts
        on = [
            (hosts[host.name], dialect)
            for host in self._plan.hosts
            for dialect, querier in host.querier.items()
            if host.up and querier.on
        ]
        events = self._events
        events.run_until(events.now)
        while not all(host.is_settled(dialect) for host, dialect in on):
            next_s = events.next_s()
            if next_s is None or next_s > _FIRST_QUERY_TIMEOUT_S:
                return
            events.run_until(next_s)

    def _wait_for_uncertain_joins(self, joins: list[tuple[PlanHost, PlanStream]], joined_s: float) -> None:
        """Wait for switches to learn the memberships of hosts whose reports might not reach every switch.

        The wait lasts as long as it would in a lab.
        """
        groups = count_initial_groups(self._plan)
        places = {host.name: self._plan.place_of(host) for host, _ in joins}
        doubtful = [
            (host, stream)
            for host, stream in joins
            if host.up
            and self._may_not_get_through(host, stream)
            and learning_certainty(self._plan.switch(places[host.name][0]), host, stream, groups)
            is not LearningCertainty.NEVER
        ]
        if not any(self._is_unknown(host, stream) for host, stream in doubtful):
            return
        self._events.run_until(joined_s + longest_response_s(self._plan))
        for host, stream in doubtful:
            if self._is_unknown(host, stream):
                text = (
                    f"{places[host.name][0]} has not learned that {host.name} is a member of {stream.group}"
                )
                self._emit(Remark(at_s=0.0, text=text))

    def _is_unknown(self, host: PlanHost, stream: PlanStream) -> bool:
        switch, port = self._plan.place_of(host)
        return not self.network.switches[switch].knows(stream.group, port)

    def _may_not_get_through(self, host: PlanHost, stream: PlanStream) -> bool:
        """Return whether some switch might fail to learn a host's group membership.

        The result is cached for similar hosts.
        """
        alone = stream.source_specific and stream.senders == (host.name,)
        key = (
            stream.number,
            bool(host.firewall),
            host.emulated,
            alone,
            host.name if self._has_filters else "",
        )
        if key not in self._doubts:
            groups = count_initial_groups(self._plan)
            found = (learning_certainty(switch, host, stream, groups) for switch in self._plan.switches)
            self._doubts[key] = any(likelihood is LearningCertainty.POSSIBLE for likelihood in found)
        return self._doubts[key]

    # --- the timeline -------------------------------------------------------------------------------------

    def _walk(self) -> None:
        events, plan, network = self._events, self._plan, self.network
        zero_s = events.now
        if plan.impaired:
            network.impair(plan.impaired)
        network.flows.start(zero_s)
        network.stp_bridges.start(zero_s)
        for host in plan.query_recording_hosts:
            network.hosts[host].records_queries = True
        for actions in _group_simultaneous(plan.actions):
            events.at(zero_s + actions[0].at_s, partial(self._act, actions))
        if self._tools is not None:
            self._tools.start(zero_s)
        events.run_until(zero_s + plan.duration_s)
        last_s = network.last_arrival_s()
        events.run_until(min(last_s, events.now + _ARRIVAL_LIMIT_REAL_S * plan.speed))
        end_s = zero_s + plan.duration_s + (longest_transit_s(plan) if plan.streams else 0.0)
        while events.now < (
            last_s := min(network.last_arrival_s(), end_s)
        ):  # a later link adds its own delay
            events.run_until(last_s)
        if self._tools is not None:
            self._tools.finish()
        network.flows.finish()
        for record in network.queues.records(zero_s):
            self._emit(record)

    def _act(self, actions: Iterable[Action]) -> None:
        for action in actions:
            self._events.changes += 1
            self.network.flows.changing_all()
            self._timeline.carry_out(action)
            self.network.stp_bridges.follow(action)


def _group_simultaneous(actions: Iterable[Action]) -> Iterator[tuple[Action, ...]]:
    """Split timeline steps into batches that are executed together.

    Simultaneous topology change notifications form one batch, and every other step is a batch by itself. On a
    real link, frames take time to travel, so the resulting queries and reports arrive only after every switch
    has been notified.
    """

    def key(numbered: tuple[int, Action]) -> tuple[float, int]:
        number, action = numbered
        return action.at_s, -1 if action.kind is ActionKind.TOPOLOGY_CHANGE else number

    for _, found in groupby(enumerate(actions), key):
        yield tuple(action for _, action in found)


@contextmanager
def _gc_disabled() -> Iterator[None]:
    """Disable the cyclic garbage collector for the duration of the block.

    The protocol state machines create no reference cycles, and in a large network the collector spends a
    third of the run time scanning their objects.
    """
    was_on = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_on:
            gc.enable()
