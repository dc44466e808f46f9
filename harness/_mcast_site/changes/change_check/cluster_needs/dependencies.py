"""Find the unchanged, ignored lines on which the result of a change depends.

Such a line matters if a need's traffic crosses it in a new way, or if it takes effect while a link is lost.
The running site shows that any other line is harmless.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property

from _mcast.assumptions import Assumption
from _mcast.net.protocols.firewall.outcomes import Extent, exact_verdict
from _mcast.net.protocols.firewall.packet import IGMP, TCP, ConntrackState, Direction, Packet
from _mcast.net.protocols.firewall.packet_state import FlowContext
from _mcast.net.protocols.firewall.rules import UnsupportedRuleError
from _mcast.net.protocols.firewall.ruleset import Ruleset
from _mcast_site.changes.needs.cablings.open_links import End
from _mcast_site.changes.needs.crossings import (
    NewCrossing,
    ProvenPaths,
    RouteSource,
    TrafficAspect,
    traced_routes,
)
from _mcast_site.changes.needs.hooks.returning_faults import returning_faults
from _mcast_site.changes.needs.hops import HostHop, PortHop
from _mcast_site.changes.needs.ignored_lines import IgnoredLine, IgnoredLines
from _mcast_site.changes.needs.packets import denies_packet
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.bundles.file_sets import NetworkFiles
from _mcast_site.ingest.configs.base.line_rules import TrafficSelector
from _mcast_site.ingest.edited_archives import rules_lost_in_reload
from _mcast_site.ingest.live_commands import is_unmodelled
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.devices import vlan_subject
from _mcast_site.model.port_index import member_vlans
from ..line_diff import Unverified

_Crossing = NewCrossing[HostHop] | NewCrossing[PortHop]
_SwitchVlan = tuple[str, int]
_NEW_PATH = frozenset({TrafficAspect.PORT, TrafficAspect.VLAN})
_OF_ONE_HOST = frozenset({TrafficAspect.SENDER, TrafficAspect.ADDRESS})
_ASPECTS = {
    TrafficSelector.ANY: frozenset(TrafficAspect),
    TrafficSelector.IPV6: frozenset(TrafficAspect),
    TrafficSelector.SENDER: frozenset({TrafficAspect.PORT, TrafficAspect.VLAN, TrafficAspect.SENDER}),
    TrafficSelector.FRAME: frozenset({TrafficAspect.PORT, TrafficAspect.VLAN, TrafficAspect.SIZE}),
    TrafficSelector.UNTAGGED: _NEW_PATH,
    TrafficSelector.MULTICAST: frozenset({TrafficAspect.GROUP}),
}
"""The differences in the traffic to which each kind of line can react."""


class LineDependencies:
    """Relates the ignored lines of a site to the states that a change leads through.

    ``versions`` begins with the state of OLD. ``sites`` holds the files from which the versions were read.
    ``possible_ports`` holds the ports to which each card with a guessed cable may lead.
    ``trace`` yields the routes of the traffic to consider.
    """

    def __init__(
        self,
        versions: Sequence[SiteState],
        sites: Sequence[Site],
        possible_ports: Mapping[Card, Sequence[End]],
        trace: RouteSource = traced_routes,
    ) -> None:
        self._trace = trace
        self._old, self._sites, self._possible_ports = versions[0], sites, possible_ports
        self._new = versions[:2][-1]
        self._lines = IgnoredLines(versions, sites[0])

    def doubts(self, states: Iterable[SiteState]) -> list[Unverified]:
        """Return a finding for each line on which any of some states depends."""
        findings: dict[tuple[object, ...], Unverified] = {}
        for state in states:
            for device, line, cause in self._dependencies(state):
                entry = self._located(line.assumption)
                # Each version of a device has its own copy of an unchanged line.
                key = device, entry.text, entry.reason, line.scope.subjects
                reason = f"{entry.reason}, and {cause}"
                finding = Unverified(
                    file=entry.file, line=entry.line, text=entry.text, reason=reason, needs_input=True
                )
                findings.setdefault(key, finding)
            for switch_vlan, finding in self._untested_vlans(state):
                findings.setdefault(switch_vlan, finding)
            for host_rule, finding in self._untested_limits(state):
                findings.setdefault(host_rule, finding)
        faults = returning_faults(self._old, self._new, self._sites, self._trace)
        lost_rules = rules_lost_in_reload(*self._sites[:2]) if len(self._sites) > 1 else ()
        for file, number, reason in (*faults, *lost_rules):
            findings[file, number] = Unverified(file=file, line=number, reason=reason, needs_input=True)
        return [*findings.values(), *_untested_commands(self._new)]

    def crossed_lines(self, state: SiteState) -> list[Assumption]:
        """Return the assumptions about all ignored lines that the traffic of a state crosses."""
        if not self._lines:
            return []
        assumptions: dict[Assumption, None] = {}
        for hop in _hops(state, self._trace):
            for _, line in self._lines_at(state, hop):
                if not line.is_failover:
                    assumptions[self._located(line.assumption)] = None
        return list(assumptions)

    @cached_property
    def _proven(self) -> ProvenPaths:
        return ProvenPaths(self._old, self._trace)

    def _dependencies(self, state: SiteState) -> Iterator[tuple[str, IgnoredLine, str]]:
        """Yield the device, the line and a clause with the cause for each dependency of a state."""
        if not self._lines:
            return
        crossings = self._proven.new_crossings(state)
        all_crossings: list[_Crossing] = [*crossings.cards, *crossings.ports]
        for crossing in all_crossings:
            for device, line in self._lines_at(state, crossing.hop):
                if _can_react(line, crossing, state):
                    yield device, line, crossing.describe()
        if lost := _lost_port(self._old, state):
            for hop in _hops(state, self._trace):
                for device, line in self._lines_at(state, hop):
                    if line.is_failover:
                        yield device, line, f"{lost} loses its link"

    def _untested_limits(self, state: SiteState) -> Iterator[tuple[tuple[str, str], Unverified]]:
        """Yield each firewall rule that limits the rate or the size of traffic that is new to its host."""
        limiting = {}
        for name in state.hosts:
            firewall = state.firewall(name)
            if firewall is not None and firewall.may_drop_partly:
                limiting[name] = firewall
        if not limiting:
            return
        for crossing in self._proven.new_crossings(state).cards:
            name = crossing.hop.card.host
            if name not in limiting:
                continue
            for packet in crossing.packets:
                direction = Direction.OUT if state.hosts[name].find(packet.source) else Direction.IN
                sustained = replace(_after_handshake(packet), interface=crossing.hop.layers[0])
                for extent, rule in limiting[name].partial_drops(direction, sustained):
                    share = "large" if extent is Extent.LARGE else "some"
                    reason = f"this rule of {name} can drop {share} packets, and {crossing.describe()}"
                    finding = Unverified(file=rule.file, line=rule.line, reason=reason, needs_input=True)
                    yield (name, rule.reason), finding

    def _untested_vlans(self, state: SiteState) -> Iterator[tuple[_SwitchVlan, Unverified]]:
        """Yield each VLAN that a switch must carry for the first time, although its file does not create it.

        The switch may store its VLANs outside the file, as it does with VTP.
        """
        undeclared = _undeclared_vlans(state)
        if not undeclared:
            return
        for hop in _hops(state, self._trace):
            if isinstance(hop, HostHop):
                continue
            for name in sorted(hop.switches):
                switch_vlan = name, hop.vlan
                if switch_vlan in undeclared and not self._proven.has_carried(*switch_vlan):
                    reason = (
                        f"the cluster begins to use VLAN {hop.vlan} on {name}, but the file does not create "
                        f'it; if {name} has this VLAN, add "vlan {hop.vlan}" to its files'
                    )
                    file = state.switches[name].configuration.coverage.source
                    yield switch_vlan, Unverified(file=file, reason=reason, needs_input=True)

    def _lines_at(self, state: SiteState, hop: HostHop | PortHop) -> Iterator[tuple[str, IgnoredLine]]:
        """Yield each line that applies to a hop, with the name of its device."""
        if isinstance(hop, HostHop):
            host = state.hosts[hop.card.host]
            for line in self._lines.of_configuration(host.configuration):
                subjects = line.scope.subjects
                if not subjects or not subjects.isdisjoint((*hop.layers, hop.card.name)):
                    yield host.name, line
            return

        for name, switch in state.switches.items():
            ports = self._ports_on(switch, hop)
            # Any switch may be the router of the VLAN.
            if ports is None and not hop.routed:
                continue
            for line in self._lines.of_switch(switch, [vlan_subject(hop.vlan), *(ports or ())]):
                if line.vlan_filter is not None and line.vlan_filter.routed:
                    applies = hop.routed == line.vlan_filter.routed
                elif line.scope.is_routed_only:
                    applies = bool(hop.routed) or line.selector is TrafficSelector.MULTICAST
                else:
                    applies = ports is not None and line.scope.trusted_ports.isdisjoint(ports)
                if applies:
                    yield name, line

    def _ports_on(self, switch: SiteSwitch, hop: PortHop) -> list[str] | None:
        """Return the ports and LAGs of a switch that a hop may cross, or None if it is on other switches."""
        port = hop.port
        ends = list(port.members)
        varied_cards = [card for card in port.cards if port.is_guess and card in self._possible_ports]
        for card in varied_cards:
            ends += self._possible_ports[card]
        names = []
        for owner, member in ends:
            if owner == switch.name:
                names += [member, switch.group(member).name]
        if not port.members and not varied_cards and port.switch == switch.name:
            # Nothing is known about this port, so it may be any port of its VLAN.
            return [name for name in switch.ports if hop.vlan in member_vlans(switch.group(name))]
        return names if names or port.switch == switch.name else None

    @cached_property
    def _joined_files(self) -> dict[str, NetworkFiles]:
        """The configurations that were parsed from several files of a host, by their names."""
        joined = {}
        for site in self._sites:
            for file in site.files:
                if isinstance(file.member, NetworkFiles):
                    joined[str(file.path)] = file.member
        return joined

    def _located(self, assumption: Assumption) -> Assumption:
        """Cite the user's own file instead of the joined files of a host."""
        joined = self._joined_files.get(assumption.file)
        if joined is None or not assumption.line:
            return assumption
        file, line = joined.locate(assumption.line)
        return replace(assumption, file=file, line=line)


def _untested_commands(state: SiteState) -> Iterator[Unverified]:
    """Yield the live commands whose effect only a lab shows, unless the state is that of a rehearsal."""
    reason = "the model does not evaluate this command; use mcast rehearse"
    for host in state.hosts.values():
        if host.recorded.faults:
            continue
        for file in host.files:
            for number, command in enumerate(file.commands, 1):
                if is_unmodelled(command):
                    yield Unverified(file=file.name, line=number, text=str(command), reason=reason)


def _can_react(line: IgnoredLine, crossing: _Crossing, state: SiteState) -> bool:
    """Return whether a line may treat the new traffic of a crossing differently from the tested traffic."""
    if line.is_failover or not _may_select(line, crossing.packets):
        return False
    # A new group also depends on IGMP, which the needs do not trace.
    has_new_group = TrafficAspect.GROUP in crossing.aspects
    if line.vlan_filter is not None and not has_new_group:
        return any(denies_packet(line.vlan_filter.entries, packet) for packet in crossing.packets)
    if line.ruleset is not None and isinstance(crossing.hop, HostHop):
        host, interface = state.hosts[crossing.hop.card.host], crossing.hop.layers[0]
        packets = list(crossing.packets)
        if has_new_group:
            packets += [_as_igmp(packet) for packet in crossing.packets]
        return any(
            _may_act_on(line.ruleset, host, replace(packet, interface=interface)) for packet in packets
        )
    if isinstance(crossing.hop, PortHop):
        if line.selector is TrafficSelector.UNTAGGED:
            return crossing.hop.vlan == crossing.hop.port.untagged and not _NEW_PATH.isdisjoint(
                crossing.aspects
            )
        if line.scope.is_uniform:  # It applies equally to the ports that already carry such traffic.
            return not _ASPECTS[line.selector].isdisjoint(crossing.switch_aspects - _OF_ONE_HOST)
    return not _ASPECTS[line.selector].isdisjoint(crossing.aspects)


def _may_select(line: IgnoredLine, packets: Sequence[Packet]) -> bool:
    """Return False if the IP version of a filter or the prefix of a routing rule excludes some packets."""
    if line.selector is TrafficSelector.IPV6:
        return any(packet.source.version == 6 for packet in packets)
    # The reverse-path filter and the replies look up a route from the destination of a packet.
    addresses = {end for packet in packets for end in (packet.source, packet.destination)}
    return not line.sources or any(address in network for address in addresses for network in line.sources)


def _after_handshake(packet: Packet) -> Packet:
    """Return a later packet of a flow. A limit on new connections does not affect a flow with replies."""
    is_symmetric = packet.source_port == packet.destination_port and not packet.destination.is_multicast
    return (
        replace(packet, state=ConntrackState.ESTABLISHED)
        if packet.protocol == TCP or is_symmetric
        else packet
    )


def _as_igmp(packet: Packet) -> Packet:
    return replace(packet, protocol=IGMP, source_port=None, destination_port=None, hops=1)


def _may_act_on(ruleset: Ruleset, host: Host, packet: Packet) -> bool:
    """Return whether the rules of a host may drop or translate a packet that it sends or receives."""
    direction = Direction.OUT if host.find(packet.source) else Direction.IN
    context = FlowContext(own=tuple(address.value for address in host.addresses))
    try:
        return not exact_verdict(ruleset, packet, direction, context).passes
    except UnsupportedRuleError:
        return True


def _undeclared_vlans(state: SiteState) -> set[_SwitchVlan]:
    """Return the VLANs whose existence on a switch its file leaves open. An access port creates its VLAN."""
    undeclared = set()
    for name, switch in state.switches.items():
        access_vlans = {port.vlan for port in switch.ports.values() if port.mode == "access"}
        for vlan in state.setting.vlans - access_vlans:
            if switch.device.has_vlan(vlan) is None:
                undeclared.add((name, vlan))
    return undeclared


def _hops(state: SiteState, trace: RouteSource) -> list[HostHop | PortHop]:
    """Return the distinct hops of all needs."""
    hops: dict[HostHop | PortHop, None] = {}
    for _, _, route in trace(state):
        hops.update(dict.fromkeys(route.hops))
    return list(hops)


def _lost_port(old: SiteState, state: SiteState) -> str:
    """Return the title of a port that has fewer links than in OLD, although its host has power."""
    linked: set[tuple[str, str]] = set()
    for port in state.switching.ports.values():
        linked.update(port.members)
    for port in old.switching.ports.values():
        is_host_off = any(card.host in state.off for card in port.cards)
        if not is_host_off and not linked.issuperset(port.members):
            return port.title
    return ""
