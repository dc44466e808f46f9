"""Evaluate the packet filters of the switches in a plan.

The simulator, the lab backends and the failure explanations all use this module.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from functools import lru_cache
from ipaddress import IPv4Address, IPv6Address
from itertools import product

from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.frames import packet_from_frame
from _mcast.net.protocols.firewall.packet import ICMPV6, IGMP, Direction, Packet
from _mcast.net.protocols.firewall.packet_state import PacketState
from _mcast.net.wire.membership import Address
from ..resolve.addresses import mac_bytes
from .filters import FilterKind, FilterRule, LimitEffect, SwitchFilter
from .live_ports import INNER_SUFFIX, by_interface
from .model import End, Plan, PlanHost, PlanSwitch
from .partitions import Partition

_MESSAGE_TYPES = {4: (0x11, 0x16, 0x22), 6: (130, 131, 143)}
"""The IGMP and MLD message type numbers, keyed by IP version.

Each tuple holds the types of a query, a single-group report, and an IGMPv3 or MLDv2 report.
"""
_MESSAGE_SIZES = {0x11: 32, 0x16: 32, 0x22: 40, 130: 72, 131: 72, 143: 76}
"""The smallest IP packet of each message type, including its Router Alert option."""
_ALL_HOSTS: dict[int, Address] = {4: IPv4Address("224.0.0.1"), 6: IPv6Address("ff02::1")}
_ALL_ROUTERS: dict[int, Address] = {4: IPv4Address("224.0.0.22"), 6: IPv6Address("ff02::16")}
_PORT_FIELDS = frozenset({Field.SOURCE_PORT, Field.DESTINATION_PORT})
_packet_in = lru_cache(maxsize=64)(packet_from_frame)


@lru_cache(maxsize=4096)
def _state_of(packet: Packet) -> PacketState:
    return PacketState(Direction.IN, packet, ())


def _for_later_fragments(rules: Iterable[FilterRule]) -> Iterator[FilterRule]:
    """Yield the rules for fragments without ports, which a rule with ports can permit but never denies."""
    for rule in rules:
        conditions = tuple(item for item in rule.conditions if item.field not in _PORT_FIELDS)
        if conditions == rule.conditions or not rule.drops:
            yield replace(rule, conditions=conditions)


def dropping_rule(rules: Iterable[FilterRule], packet: Packet, *, later: bool = False) -> FilterRule | None:
    """Return the rule that drops a packet, or None if the packet passes.

    With ``later``, the rules are applied to the fragments that follow the packet.
    """
    if later:
        rules = _for_later_fragments(rules)
    state = _state_of(packet)
    first = next((rule for rule in rules if all(map(state.matches, rule.conditions))), None)
    return first if first is not None and first.drops else None


def dropping_rule_of(item: SwitchFilter, packet: Packet, *, later: bool = False) -> FilterRule | None:
    """Like ``dropping_rule``, but for a switch's filter. A firewall treats fragments unlike an ACL."""
    if item.limit is not None:
        return FilterRule() if item.limit.causes(LimitEffect.DROPPED, packet) else None
    if item.kind is not FilterKind.FIREWALL:
        return dropping_rule(item.rules, packet, later=later)
    return dropping_rule(item.fragment_rules if later and item.fragment_rules else item.rules, packet)


def query_packet(source: Address) -> Packet:
    """Return an IGMP or MLD general query packet with the given source address."""
    return _message(source, _ALL_HOSTS[source.version], _MESSAGE_TYPES[source.version][0])


def report_packet(source: Address, group: Address, *, records: bool) -> Packet:
    """Return a membership report packet for a group.

    If ``records`` is true, the packet is an IGMPv3 or MLDv2 report.
    """
    _, single, several = _MESSAGE_TYPES[group.version]
    return (
        _message(source, _ALL_ROUTERS[group.version], several) if records else _message(source, group, single)
    )


def report_source(host: PlanHost, group: Address) -> Address:
    """Return the source address of a host's reports for a group."""
    return host.address if group.version == 4 else host.link_local or IPv6Address(0)


def _message(source: Address, destination: Address, message_type: int) -> Packet:
    is_mld = destination.version == 6
    return Packet(
        protocol=ICMPV6 if is_mld else IGMP,
        source=source,
        destination=destination,
        message_type=message_type,
        size=_MESSAGE_SIZES[message_type],
        hop_by_hop=is_mld,
    )


class ForwardingFilters:
    """The filters of one switch that depend on both the ingress port and the egress port."""

    def __init__(self, switch: PlanSwitch) -> None:
        self._filters = tuple(
            (frozenset(item.ingress), frozenset(item.egress), item)
            for item in switch.filters
            if item.ingress and item.egress
        )
        self.separates_fragments = any(item.fragment_rules for _, _, item in self._filters)
        """Whether a filter can drop only some fragments of a datagram."""

    def passes(self, ingress: str, egress: str, packet: Packet, *, later: bool = False) -> bool:
        """Return whether the switch may forward a packet, or its later fragments, between two ports."""
        return not any(
            ingress in sources and egress in targets and dropping_rule_of(item, packet, later=later)
            for sources, targets, item in self._filters
        )

    def passes_frame(self, ingress: str, egress: str, frame: bytes) -> bool:
        """Return whether the switch may forward a raw IGMP, MLD or PIM frame from one port to another."""
        return self.passes(ingress, egress, _packet_in(frame))


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkFilter:
    """A switch's packet filter for one direction of a link, optionally limited by source MAC address.

    If ``only`` is not empty, the filter applies only to frames from the MAC addresses in ``only``. The filter
    never applies to frames from the MAC address ``exempt``.
    """

    planned: SwitchFilter
    only: frozenset[bytes] = frozenset()
    exempt: bytes = b""

    def dropping_rule(self, packet: Packet, source_mac: bytes, *, later: bool = False) -> FilterRule | None:
        """Return the filter rule that drops a packet sent from ``source_mac``, or None if no rule drops the
        packet.
        """
        if (self.only and source_mac not in self.only) or (self.exempt and source_mac == self.exempt):
            return None
        return dropping_rule_of(self.planned, packet, later=later)


def link_filters(plan: Plan) -> dict[End, list[LinkFilter]]:
    """Return the packet filters that apply to the frames leaving each link end.

    Each list holds the egress filters of the sending end, followed by the ingress filters of the receiving
    end.
    """
    filtering = [switch for switch in plan.switches if switch.filters]
    macs = {switch.name: switch.mac for switch in plan.switches} | {
        host.name: host.mac for host in plan.hosts
    }
    found: dict[End, list[LinkFilter]] = {}
    for switch in filtering:
        for item in (item for item in switch.filters if not item.ingress):
            only = frozenset(mac_bytes(macs[name]) for name in item.senders)
            outgoing = LinkFilter(planned=item, only=only, exempt=b"" if only else mac_bytes(switch.mac))
            for port in item.egress:
                found.setdefault(End(device=switch.name, port=port), []).append(outgoing)
    live = by_interface(plan.live_ports)
    for switch in filtering:
        peers = {port.name: End(device=port.peer, port=port.peer_port) for port in switch.ports}
        for own in switch.ports:
            if own.peer in live:  # the host's adapter also sends the frames of other VLANs
                peers[own.name] = End(device=switch.name, port=own.name + INNER_SUFFIX)
        for item in (item for item in switch.filters if not item.egress):
            incoming = LinkFilter(planned=item)
            for port in item.ingress:
                found.setdefault(peers[port], []).append(incoming)
    for end, link_filter in _mlag_peer_filters(plan):
        found.setdefault(end, []).append(link_filter)
    return found


def _mlag_peer_filters(plan: Plan) -> Iterator[tuple[End, LinkFilter]]:
    """Yield the port ACLs that the other MLAG peer has on a live port, for each VLAN of that port.

    Any frame can take the member on that peer, so it must pass the ACLs of both peers.
    """
    live = by_interface(plan.live_ports)
    for switch in plan.switches:
        for port in switch.ports:
            if port.peer not in live or not port.up:
                continue
            vlans = [
                vlan for vlan in live[port.peer].vlans if plan.switch(vlan.switch).chassis != switch.chassis
            ]
            for item, vlan in product(switch.filters, vlans):
                if item.kind is FilterKind.ACL_IN and port.name in item.ingress:
                    yield End(device=vlan.switch, port=vlan.port + INNER_SUFFIX), LinkFilter(planned=item)
                elif item.kind is FilterKind.ACL_OUT and port.name in item.egress:
                    exempt = mac_bytes(plan.switch(vlan.switch).mac)
                    yield End(device=vlan.switch, port=vlan.port), LinkFilter(planned=item, exempt=exempt)


@dataclass(frozen=True, slots=True, kw_only=True)
class PartitionFilter:
    """A partition on the link to one host, with the MAC and IP addresses of the senders that it cuts off."""

    partition: Partition
    addresses: frozenset[Address | bytes]

    def dropping_rule(self, packet: Packet, source_mac: bytes, *, later: bool = False) -> FilterRule | None:
        """Return the rule that drops a packet that one of the senders sent or forwarded, or None."""
        if self.addresses.isdisjoint((packet.source, source_mac)):
            return None
        return dropping_rule(self.partition.rules, packet, later=later)


def partition_filters(
    plan: Plan, partitions: Iterable[Partition], receiver: PlanHost
) -> Iterator[PartitionFilter]:
    """Yield the filters that partitions apply to the frames on their way to a host's interface."""
    for partition in partitions:
        addresses: set[Address | bytes] = set()
        for sender in partition.senders_to(receiver.owner):
            for interface in plan.interfaces_of(sender):
                addresses.update((mac_bytes(interface.mac), *interface.ip_addresses))
        if addresses:
            yield PartitionFilter(partition=partition, addresses=frozenset(addresses))


def dropped_reports(switch: PlanSwitch, host: PlanHost, group: Address) -> bool | None:
    """Return whether a switch's filters drop a host's membership reports before snooping processes them.

    Return None if the result depends on the report's protocol version or path. A switch without snooping
    floods the reports to its neighbours, so all filters of such a switch are considered.
    """
    packets = [report_packet(report_source(host, group), group, records=records) for records in (False, True)]
    is_attached = switch.name == host.switch
    possible = False
    for item in switch.filters:
        if item.egress and switch.snoops(group):
            continue
        if is_attached and item.ingress and host.port not in item.ingress:
            continue
        dropped = [dropping_rule(item.rules, packet) is not None for packet in packets]
        if is_attached and not item.egress and all(dropped):
            return True
        possible |= any(dropped)
    return None if possible else False
