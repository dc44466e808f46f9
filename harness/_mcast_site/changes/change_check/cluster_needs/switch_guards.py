"""Evaluate port security, ARP inspection, BPDU guard and the routers' access lists against the nodes."""

from collections.abc import Hashable, Iterator

from _mcast.net.protocols.firewall.conditions import Field
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.crossings import traced_routes
from _mcast_site.changes.needs.end_state.subnets import configured_nodes
from _mcast_site.changes.needs.filters.access_lists import routed_filters
from _mcast_site.changes.needs.hops import PortHop
from _mcast_site.changes.needs.packets import denies_packet, describe_packet
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.needs.switching import outer_tag
from _mcast_site.ingest.configs.base.line_scope import arp_trusted_ports
from _mcast_site.ingest.configs.switches.sender_checks import (
    AddressLimit,
    read_address_limits,
    read_inspected_vlans,
)
from _mcast_site.ingest.configs.switches.setting_index import SettingIndex
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.site_network.hosts import Exit, Host
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.access_lists import denies
from _mcast_site.model.devices import VlanFilter
from ..needs_check import NeedsCheck
from ..rejections import Rejection

_TITLE = "Filters of the switches"
_Fault = tuple[Hashable, Rejection]
"""A fault, with a key that identifies it in both versions."""


def guard_rejections(needs: NeedsCheck) -> Iterator[Rejection]:
    """Yield the faults that the filters of the switches cause in NEW, but not in OLD."""
    checks = (_inspected_addresses, _overfull_ports, _guarded_bridges, _unrouted_nodes, _denied_needs)
    for find_faults in checks:
        faults = dict(find_faults(needs.after))
        if faults:
            existing = dict(find_faults(needs.before))
            yield from (fault for key, fault in faults.items() if key not in existing)


def sufficient_limit_lines(state: SiteState) -> set[tuple[str, int]]:
    """Return the port security lines that apply only to cards which send from a single MAC address."""
    lines = set()
    for switch in state.switches.values():
        limits = read_address_limits(_index(switch))
        sufficient = set()
        for port, host, card in _limited_cards(state, switch, limits):
            is_parent = any(other.parent == card for other in host.tracer.interfaces.values())
            is_plain = not is_parent and not host.tracer.interfaces[card].master
            if is_plain and not host.tracer.masters(card) and not state.shared_addresses:
                sufficient.add(port)
        coverage = switch.configuration.coverage
        for port in sufficient:
            for number in limits[port].lines:
                if sufficient.issuperset(coverage.subjects(Line(number=number, text=""))):
                    lines.add((coverage.source, number))
    return lines


def _index(switch: SiteSwitch) -> SettingIndex:
    return SettingIndex(switch.configuration.device, switch.configuration.coverage)


def _fault(switch: SiteSwitch, line: int, reason: str) -> Rejection:
    return Rejection.at(_TITLE, reason, switch.configuration.coverage.source, line)


def _limited_cards(
    state: SiteState, switch: SiteSwitch, limits: dict[str, AddressLimit]
) -> Iterator[tuple[str, Host, str]]:
    """Yield the port, the host and the card at each known link that has an address limit."""
    for card, port in state.switching.port_of.items():
        cable, host = state.cables[card], state.hosts[card.host]
        if cable.switch == switch.name and cable.port and not port.is_guess and host.configuration:
            name = switch.group(cable.port).name
            if name in limits:
                yield name, host, card.name


def _overfull_ports(assessment: Assessment) -> Iterator[_Fault]:
    """Yield the ports that learn one address, although a node shares them with its guests."""
    for switch in assessment.state.switches.values():
        limits = read_address_limits(_index(switch))
        for port, host, card in _limited_cards(assessment.state, switch, limits):
            for bridge in host.device.bridges:
                is_bridged = any(attachment.port == card for attachment in host.tracer.from_guest(bridge))
                if is_bridged and limits[port].maximum == 1:
                    reason = (
                        f"port security permits one MAC address on {port} of {switch.name}, "
                        f"but {host.name} shares that port with the guests of {bridge}"
                    )
                    yield switch.name, _fault(switch, limits[port].lines[0], reason)


def _guarded_bridges(assessment: Assessment) -> Iterator[_Fault]:
    """Yield the ports with BPDU guard to which the bridge of a node sends its BPDUs."""
    state = assessment.state
    for card in _bpdu_senders(state):
        cable = state.cables.get(card)
        if cable is None or not cable.is_known or cable.switch not in state.switches:
            continue
        switch = state.switches[cable.switch]
        port = switch.group(cable.port)
        if port.name in switch.device.scopes.bpdu_guards - switch.device.scopes.silent_ports:
            reason = f"BPDU guard disables {port.name} on {switch.name}, as a bridge of {card.host} runs STP"
            yield card, _fault(switch, port.line("port"), reason)


def _bpdu_senders(state: SiteState) -> Iterator[Card]:
    for host in configured_nodes(state):
        for name, bridge in host.device.bridges.items():
            if bridge.settings.get("stp") or bridge.settings.get("rstp"):
                untagged = [each for each in sorted(host.tracer.from_guest(name)) if not each.tags]
                yield from (Card(host.name, attachment.port) for attachment in untagged)


def _inspected_addresses(assessment: Assessment) -> Iterator[_Fault]:
    """Yield the static addresses on untrusted ports, for which DHCP snooping learns no binding."""
    state = assessment.state
    for switch in state.switches.values():
        inspected = read_inspected_vlans(_index(switch))
        if not inspected:
            continue
        trusted = arp_trusted_ports(switch.configuration.coverage)
        for node, port, vlan in _static_senders(state, switch):
            if vlan in inspected and trusted.isdisjoint((port, switch.group(port).name)):
                reason = (
                    f"ARP inspection in VLAN {vlan} drops the ARP packets of {node}, whose static address "
                    f"has no binding; trust {switch.group(port).name} on {switch.name}"
                )
                yield (switch.name, vlan), _fault(switch, inspected[vlan], reason)


def _static_senders(state: SiteState, switch: SiteSwitch) -> Iterator[tuple[str, str, int]]:
    """Yield the node, the port and the VLAN at which each static IPv4 address enters a switch."""
    for host in configured_nodes(state):
        paths: list[Exit] = []
        for address in host.addresses:
            if address.value.version == 4:
                paths += host.exits[address.interface]
        for path in paths:
            for card, port in state.switching.carriers(host.name, path.uplink):
                cable, vlan = state.cables[card], port.vlan(outer_tag(path))
                if vlan and cable.switch == switch.name and cable.port and not port.is_guess:
                    yield host.name, cable.port, vlan


def _unrouted_nodes(assessment: Assessment) -> Iterator[_Fault]:
    """Yield the nodes whose gateway denies all their packets."""
    for host in configured_nodes(assessment.state):
        addresses = [int(own.value.ip) for own in host.addresses if own.value.version == 4]
        for switch, vlan, line, vlan_filter in routed_filters(assessment, host):
            field = Field.SOURCE if vlan_filter.routed == "in" else Field.DESTINATION
            if addresses and all(denies(vlan_filter.entries, {field: (ip, ip)}) for ip in addresses):
                reason = f"the access list of VLAN {vlan} on {switch.name} routes no packet of {host.name}"
                yield host.name, _fault(switch, line, reason)


def _denied_needs(assessment: Assessment) -> Iterator[_Fault]:
    """Yield the routed needs, such as a remote quorum device, whose packets a gateway denies."""
    filters: list[tuple[SiteSwitch, int, int, VlanFilter]] = []
    for host in configured_nodes(assessment.state):
        filters += routed_filters(assessment, host)
    if not filters:
        return
    for need, connection, route in traced_routes(assessment.state):
        crossed = {(hop.vlan, hop.routed) for hop in route.hops if isinstance(hop, PortHop)}
        for switch, vlan, line, vlan_filter in filters:
            if (vlan, vlan_filter.routed) in crossed and denies_packet(vlan_filter.entries, route.packet):
                reason = (
                    f"the access list of VLAN {vlan} on {switch.name} denies "
                    f"{describe_packet(route.packet)}, which {connection.sender} needs for {need.title}"
                )
                yield (need.name, connection.sender), _fault(switch, line, reason)
