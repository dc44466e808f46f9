"""Make hosts join their initial groups before the scenario starts, and wait until the switches learn them.

The wait is based on the observed switch tables. It ends when every snooping switch has learned its directly
attached members, except for members that the plan predicts the switch will never learn.

While the nodes join, kernel bridges do not forward reports to nodes. Bridges flood version 3 reports to every
port, so many simultaneous joins would overflow the host's queues. A flooded version 2 report suppresses the
reports of other members (RFC 2236 section 3), and the bridge would then never learn those members.

A kernel bridge withholds the reports by not flooding any multicast, which includes the VXLAN packets that
carry the reports of guests. The hosts on an underlay network therefore join last.
"""

from collections.abc import Callable
from functools import cached_property

from _mcast.analysis.observations.model import Remark
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.settings.hosts import (
    LearningCertainty,
    count_initial_groups,
    learning_certainty,
    longest_response_s,
    may_use_unsupported_version,
    queriers_at_start,
    refuses_group,
)
from _mcast.plan.types.live_ports import by_interface
from _mcast.plan.types.model import Cast, PeerKind, PlanHost, PlanStream, PlanSwitch, Port
from _mcast.plan.types.multicast_paths import find_domains
from _mcast.plan.types.routing import following_interfaces, proxy_upstreams, stays_on_link
from ..lab_part import LabContext, LabPart
from ..network.devices import Devices
from ..switches.kernel_bridge import KernelBridge
from .traffic import TrafficSockets

_LIMIT_S = 10.0
_MIN_REPORT_WAIT_S = 0.1
"""The minimum time, in seconds, to wait for a membership report to reach the host's switch.

On a busy system, a report that is not blocked or delayed by an impairment takes at most this long.
"""
_REAL_SWITCH_WAIT_S = 2.0
"""The minimum time, in seconds, that a real switch gets to learn its members, which cannot be observed."""
_MAX_FLOODED_JOINS = 30
"""The maximum number of simultaneous group joins for which a bridge can safely flood the membership reports.

With more joins, each report is flooded to as many ports as there are joining hosts, which overflows the
kernel's per-CPU queue of 1000 frames.
"""

Join = tuple[PlanHost, PlanStream]


class InitialJoins(LabPart):
    """Makes the hosts join the multicast groups of which they are members when the scenario starts."""

    def __init__(self, lab: LabContext, devices: Devices, traffic: TrafficSockets) -> None:
        super().__init__(lab)
        plan = lab.plan
        self._devices = devices
        self._traffic = traffic
        self._groups = count_initial_groups(plan)
        self.are_links_impaired = False
        """Whether the impairments of the plan already apply, and can drop reports."""
        self._joins: tuple[Join, ...] = tuple(
            (plan.host(node), stream)
            for stream in plan.streams
            if stream.cast is Cast.MULTICAST
            for node in stream.receivers
        )

    @cached_property
    def patience_s(self) -> float:
        """The time, in real seconds, to wait for hosts to send their membership reports."""
        response_s = longest_response_s(self._plan) / self._clock.speed
        certain = all(self._is_certain(*join) for join in self._joins)
        if self._plan.real_ports:
            return max(response_s, _REAL_SWITCH_WAIT_S)
        return response_s if certain else max(response_s, _MIN_REPORT_WAIT_S)

    def join_vxlans(self) -> None:
        """Make the hypervisors join their VXLAN underlay groups, and wait until the switches learn the
        memberships.
        """
        numbers = {vxlan.stream for vxlan in self._plan.vxlans}
        joins = [(host, stream) for host, stream in self._joins if stream.number in numbers]
        for host, stream in joins:
            self._traffic.join(host.name, stream)
        self._wait_for(
            [join for join in joins if self._is_certain(*join)], self._is_known, "the switches to learn"
        )

    def join_all(self, propagate_frames: Callable[[], None] = lambda: None) -> float:
        """Make all hosts join their initial groups, and wait until the switches learn the memberships.

        Return the real time, in seconds, spent waiting for reports that hosts normally send immediately.
        ``propagate_frames`` forwards the frames that are in transit. Raises LabError.
        """
        carriers = self._plan.carriers
        tunnels = {vxlan.stream for vxlan in self._plan.vxlans}
        outside = [(host, stream) for host, stream in self._joins if host.switch not in carriers]
        underlay = [(host, stream) for host, stream in self._joins if host.switch in carriers]
        self._devices.keep_reports_from_nodes(True, except_on=carriers)
        # Building a lab can block for seconds. The timers that became due meanwhile show no host load.
        self._loop.run_until(self._loop.now())
        self._loop.worst_late_s = 0.0
        self._devices.join_own_groups()
        if any(
            (querier.dialect, querier.version) == (Dialect.MLD, 1)
            for querier in queriers_at_start(self._plan)
        ):
            # Renewing an address can send an MLDv1 Done message, and makes Linux return to MLDv2. The query
            # that follows the Done message would cancel the pending MLDv2 reports of new joins.
            propagate_frames()
        learning_s = self._join(outside)
        if any(stream.number not in tunnels for _, stream in underlay):
            self._devices.keep_reports_from_nodes(True)
        if underlay:
            learning_s += self._join(underlay)
        self._devices.keep_reports_from_nodes(False)
        return learning_s

    def _join(self, joins: list[Join]) -> float:
        """Perform joins and wait for the switches. Return the time spent on the immediate reports."""
        for host, stream in joins:
            self._traffic.join(host.name, stream)
        if self._plan.real_ports:
            self._loop.run_until(self._loop.now() + self.patience_s)
        joined = [join for join in joins if not self._traffic.is_refused(join[0].name, join[1])]
        certain = [join for join in joined if self._is_certain(*join)]
        began_s = self._loop.now()
        self._wait_for(certain, self._is_known, "the switches to learn")
        learning_s = self._loop.now() - began_s
        if len(joins) > _MAX_FLOODED_JOINS and not self._old_versions_asked():
            self._wait_for(certain, self._is_reported, "the hosts to repeat their reports for")
        self._wait_for_uncertain_joins([join for join in joined if not self._is_certain(*join)])
        self._wait_for_routers(joined)
        return learning_s

    # --- waiting ------------------------------------------------------------------------------------------

    def _wait_for(
        self, joins: list[Join], done: Callable[[PlanHost, PlanStream], bool], description: str
    ) -> None:
        waiting = [(host, stream) for host, stream in joins if host.up]

        def all_done() -> bool:
            waiting[:] = [(host, stream) for host, stream in waiting if not done(host, stream)]
            return not waiting

        def missing() -> str:
            host, stream = waiting[0]
            count = f"{len(waiting)} memberships" if len(waiting) > 1 else "1 membership"
            return (
                f"{description} {count}, starting with {host.name} in {stream.group} "
                f"on {host.port} of {host.switch}"
            )

        self._loop.wait_for(all_done, _LIMIT_S + self.patience_s, missing)

    def _wait_for_routers(self, joins: list[Join]) -> None:
        """Wait briefly until the routers that follow memberships have learned the joins in their networks.

        A proxy then joins upstream, where the switches and further routers must learn its joins too.
        """
        routers = self._devices.helpers.routers
        upstreams = proxy_upstreams(self._plan.routes)
        expected = []
        proxied: dict[tuple[str, int], Join] = {}
        for interface in map(self._plan.host, following_interfaces(self._plan.routes)):
            domain = find_domains((interface.switch,), self._plan.links)[interface.switch]
            for host, stream in joins:
                if host.up and interface.up and host.switch in domain and not stays_on_link(stream.group):
                    sources = self._devices.sources_of(host.name, stream)
                    expected.append((interface.name, stream.group, sources))
                    if upstream := upstreams.get(interface.name):
                        proxied[upstream, stream.number] = self._plan.host(upstream), stream
        if routers is not None and expected:
            deadline_s = self._loop.now() + _MIN_REPORT_WAIT_S
            self._loop.wait_until(
                lambda: all(routers.routing.has_member(*join) for join in expected), deadline_s
            )
        if proxied:
            deadline_s = self._loop.now() + _MIN_REPORT_WAIT_S
            self._loop.wait_until(lambda: all(self._is_known(*join) for join in proxied.values()), deadline_s)
            self._wait_for_routers(list(proxied.values()))

    def _wait_for_uncertain_joins(self, joins: list[Join]) -> None:
        """Wait up to ``patience_s`` for joins that the switches may or may not learn.

        After that time, continue even if some of these joins have not been learned.
        """
        waiting = [(host, stream) for host, stream in joins if host.up]

        def all_done() -> bool:
            waiting[:] = [(host, stream) for host, stream in waiting if not self._is_known(host, stream)]
            return not waiting

        if self._loop.wait_until(all_done, self._loop.now() + self.patience_s):
            return
        for host, stream in waiting:
            switch, _ = self._plan.place_of(host)
            why = (
                "an impaired link may have lost or delayed its reports"
                if self.are_links_impaired
                else "its switch port may be down, or its Linux commands may be blocking its reports"
                if host.name in by_interface(self._plan.live_ports)
                else "the node's Linux commands may be blocking its reports"
                if host.has_linux_state
                else "the node's firewall may be blocking its outgoing reports"
                if host.firewall
                else "a port filter may be dropping the node's reports"
                if any(other.filters for other in self._plan.switches)
                else "the switch does not support the IGMP or MLD version of the node's reports"
                if may_use_unsupported_version(self._plan.switch(switch), host, stream.group)
                else "the switch's group table may be full, or the node's reports may lack the required "
                "source list"
                if stream.source_specific
                else "the switch's group table may be full"
            )
            text = f"{switch} has not learned that {host.name} is a member of {stream.group}: {why}"
            self._emit(Remark(at_s=self._clock.now(), text=text))

    # --- membership state ---------------------------------------------------------------------------------

    def _learning(self, switch: PlanSwitch, host: PlanHost, stream: PlanStream) -> LearningCertainty:
        return learning_certainty(switch, host, stream, self._groups)

    def _is_certain(self, host: PlanHost, stream: PlanStream) -> bool:
        """Return whether the plan alone determines which switches will learn a host's group membership."""
        return not self.are_links_impaired and not any(
            self._learning(switch, host, stream) is LearningCertainty.POSSIBLE
            for switch in self._plan.switches
        )

    def _is_known(self, host: PlanHost, stream: PlanStream) -> bool:
        """Return whether every switch that is expected to learn a host's group membership has learned it.

        The host's own switch must learn the membership. If that switch does not snoop, it forwards the
        report, so the neighbouring switches must learn the membership too, and so on. A switch is excluded if
        the plan predicts that it will never learn the membership. For a source-specific join, every source
        must have been learned.
        """
        waiting, seen = [(host.switch, host.port)], {host.switch}
        sources = self._devices.sources_of(host.name, stream) if stream.source_specific else ()
        while waiting:
            name, port = waiting.pop()
            switch = self._plan.switch(name)
            if self._learning(switch, host, stream) is LearningCertainty.NEVER:
                continue
            if refuses_group(switch, port, stream.group):
                continue
            driver = self._devices.switch(name)
            ports = self._bond_ports.get((name, port), [port])
            if not any(driver.knows(stream.group, own, sources) for own in ports):
                return False
            if switch.snoops(stream.group) or self._may_be_suppressed(host, stream):
                continue
            for own in switch.ports:
                if own.peer_kind is PeerKind.SWITCH and own.peer not in seen and self._is_joined(switch, own):
                    seen.add(own.peer)
                    waiting.append((own.peer, own.peer_port))
        return True

    @cached_property
    def _bond_ports(self) -> dict[tuple[str, str], list[str]]:
        """For each switch port that leads to a bond, all ports of that switch that lead to the same bond.

        A bond that balances its transmissions can send a report over any of its member links.
        """
        ports = {}
        for bond in self._plan.switches:
            if bond.is_bond:
                for link in bond.ports:
                    siblings = [other.peer_port for other in bond.ports if other.peer == link.peer]
                    ports[link.peer, link.peer_port] = siblings
        return ports

    def _may_be_suppressed(self, host: PlanHost, stream: PlanStream) -> bool:
        """Return whether a host may receive another member's report before it sends its first report.

        Linux delays that report by a few ticks, whereas an emulated host sends it immediately.
        """
        if host.emulated or stream.number not in self._early_streams:
            return False
        switch, _ = self._plan.place_of(host)
        return not self._plan.switch(switch).snoops(stream.group)

    @cached_property
    def _early_streams(self) -> set[int]:
        """The numbers of the streams for which an emulated host may send a report that suppresses others."""
        if not self._old_versions_asked():
            return set()
        return {stream.number for host, stream in self._joins if host.emulated}

    def _is_joined(self, switch: PlanSwitch, port: Port) -> bool:
        """Return whether a switch port is connected to another switch by a link that is active when the
        scenario starts.
        """
        end = (switch.name, port.name)
        return any(link.carries for link in self._plan.links if end in (link.a, link.b))

    def _is_reported(self, host: PlanHost, stream: PlanStream) -> bool:
        """Return whether a host has sent all the unsolicited membership reports for a group join.

        The lab waits for these reports because a Linux bridge would flood them.
        """
        if self._learning(self._plan.switch(host.switch), host, stream) is LearningCertainty.NEVER:
            return True
        driver = self._devices.switch(host.switch)
        return not isinstance(driver, KernelBridge) or driver.reported(stream.group, host.port)

    def _old_versions_asked(self) -> bool:
        """Return whether any host may be using a protocol version older than IGMPv3 or MLDv2."""
        versions = [pair for host in self._plan.hosts for pair in host.forced_version.items()]
        machines = (machine for host in self._plan.hosts for machine in host.emulated.values())
        versions += ((machine.dialect, machine.newest_version) for machine in machines)
        versions += ((querier.dialect, querier.version) for querier in queriers_at_start(self._plan))
        return any(version < dialect.records_version for dialect, version in versions)
