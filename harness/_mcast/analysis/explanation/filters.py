"""Explanations for frames that a partition, ACL, port isolation, bridge firewall or storm control drops."""

from collections.abc import Sequence
from typing import assert_never

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.firewall.packet import Packet
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.types.filtering import (
    dropping_rule_of,
    partition_filters,
    query_packet,
    report_packet,
    report_source,
)
from _mcast.plan.types.filters import FilterKind, FilterRule, SwitchFilter
from _mcast.plan.types.mlag_filters import is_bypassed, member_states
from _mcast.plan.types.model import End
from ..observations.phrases import format_time
from .model import Hop, HopKind
from .network_state import DirectedLink
from .reasons import Evidence, root_cause, root_causes
from .subject import TracedDatagram


def filter_hop(case: TracedDatagram, came_in: End, port: str) -> Hop | None:
    """Return a hop that explains why a switch's packet filters drop the traced datagram.

    Return None if the filters permit the datagram.
    """
    packet, sender = case.to_packet(case.fragments), case.enters_at or case.sender
    egress = End(device=came_in.device, port=port)
    why = _Traffic(case, packet, sender, f"the datagrams from {case.sender}").forwarded(came_in, egress)
    if not why and len(case.fragments) > 1:
        subject = f"the later fragments of the datagrams from {case.sender}, which have no ports,"
        why = _Traffic(case, packet, sender, subject, later=True).forwarded(came_in, egress)
    if not why:
        return None
    cause = root_causes(case.network, [why])
    because = (f"{came_in.device} applies this filter regardless of its forwarding tables",)
    return Hop(
        kind=HopKind.SWITCH,
        device=came_in.device,
        port=port,
        passes=False,
        why=str(why),
        because=because,
        cause=cause,
    )


def explain_partition(case: TracedDatagram, cable: DirectedLink) -> str:
    """Describe the partition that drops the traced datagram on a link, or return an empty string."""
    network = case.network
    is_exempt = case.is_arp or case.message_type is not None  # a partition passes neighbour resolution
    if is_exempt or not network.is_host(cable.far.device):
        return ""
    receiver, last = network.hosts[cable.far.device], network.hosts[case.enters_at or case.sender]
    active = network.partitions(case.at_s)
    for item in partition_filters(network.plan, active, receiver):
        if item.dropping_rule(case.to_packet(case.fragments), mac_bytes(last.mac)):
            step = active[item.partition]
            return (
                f"the partition {item.partition} drops the packets from {network.hosts[case.sender].owner} "
                f"to {receiver.owner}, starting at {format_time(step.at_s)} (line {step.action.line})"
            )
    return ""


def explain_filtered_reports(
    case: TracedDatagram, path: Sequence[DirectedLink], index: int, *, records: bool
) -> Evidence:
    """Describe the packet filter that drops the receiver's membership reports at one link of a path.

    Return an empty string if no filter drops the reports.
    """
    group = case.stream.group
    packet = report_packet(report_source(case.network.hosts[case.receiver], group), group, records=records)
    subject = f"the membership reports from {case.receiver}"
    return _Traffic(case, packet, case.receiver, subject).crossing(path, index)


def explain_filtered_queries(
    case: TracedDatagram, path: Sequence[DirectedLink], index: int, querier: QuerierConfig | None
) -> Evidence:
    """Describe the packet filter that drops IGMP or MLD queries at one link of a path.

    Return an empty string if no filter drops the queries.
    """
    if querier is None:
        return ""
    sender = path[0].near.device
    return _Traffic(case, query_packet(querier.address), sender, f"the queries from {sender}").crossing(
        path, index
    )


def explain_filtered_packet(
    case: TracedDatagram, path: Sequence[DirectedLink], packet: Packet, subject: str
) -> str:
    """Describe the first packet filter on a path that drops a packet, or return an empty string."""
    traffic = _Traffic(case, packet, path[0].near.device, subject)
    return next((str(why) for index in range(len(path)) if (why := traffic.crossing(path, index))), "")


class _Traffic:
    """Checks the packets from one device against the packet filters of the switches on their path.

    Each method returns the reason why a filter drops the packets, or an empty string if no filter drops them.
    With ``later``, the fragments that follow ``packet`` are checked.
    """

    def __init__(
        self, case: TracedDatagram, packet: Packet, sender: str, subject: str, *, later: bool = False
    ) -> None:
        self._case = case
        self._packet = packet
        self._sender = sender
        self._subject = subject
        self._later = later

    def forwarded(self, ingress: End, egress: End) -> Evidence:
        """Return the reason why a switch drops the packets between two of its ports, or an empty string."""
        return self.received(ingress) or self.sent(ingress.port, egress)

    def crossing(self, path: Sequence[DirectedLink], index: int) -> Evidence:
        """Return the reason why a packet filter at either end of a link drops the packets, or an empty
        string.
        """
        ingress = path[index - 1].far.port if index else ""
        return self.sent(ingress, path[index].near) or self.received(path[index].far)

    def received(self, end: End) -> Evidence:
        """Return the reason why a filter on a switch's ingress port drops the packets, or an empty string."""
        switch = self._case.network.switches.get(end.device)
        if switch is None:
            return ""
        filters = [item for item in switch.filters if end.port in item.ingress and not item.egress]
        return self._first_drop(end.device, filters, end.port, "") or self._blocked(end)

    def sent(self, ingress: str, end: End) -> Evidence:
        """Return the reason why a filter on a switch's egress port drops the packets, or an empty string.

        ``ingress`` is the ingress port, and is empty for packets that the switch itself generates.
        """
        switch = self._case.network.switches.get(end.device)
        if switch is None:
            return ""
        filters = [
            item for item in switch.filters if end.port in item.egress and self._applies(item, ingress)
        ]
        return self._first_drop(end.device, filters, ingress, end.port)

    def _applies(self, item: SwitchFilter, ingress: str) -> bool:
        if item.ingress:
            return ingress in item.ingress
        return self._sender in item.senders if item.senders else bool(ingress)

    def _blocked(self, end: End) -> Evidence:
        config = self._case.network.behaviour(end.device, self._case.at_s, Dialect.IGMP.value)
        limits = () if config is None or not self._packet.destination.is_multicast else config.storm_control
        if not any(limit.port == end.port and not limit.rate_per_s for limit in limits):
            return ""
        place = describe_port(self._case, end.device, end.port, "storm_control")
        return root_cause(
            f"storm control on {place} of {end.device} has a "
            f"limit of 0 and drops all incoming multicast, including {self._subject}"
            + self._case.cite(end.device, "storm_control")
        )

    def _first_drop(
        self, switch: str, filters: Sequence[SwitchFilter], ingress: str, egress: str
    ) -> Evidence:
        for item in filters:
            if self._case.is_arp and item.kind not in {FilterKind.PROTECTED, FilterKind.PRIVATE_VLAN}:
                continue
            actions = (step.action for step in self._case.network.until(self._case.at_s))
            if item.mlag_port and is_bypassed(switch, item, member_states(actions)):
                continue
            if (rule := dropping_rule_of(item, self._packet, later=self._later)) is not None:
                citation = self._case.network.changes.cite_filter(switch, item, ingress, egress)
                return root_cause(self._describe(switch, item, rule, ingress, egress) + citation)
        return ""

    def _describe(self, switch: str, item: SwitchFilter, rule: FilterRule, ingress: str, egress: str) -> str:
        subject, last = self._subject, next((known.line for known in reversed(item.rules) if known.line), "")
        after = f" (after the entry at {last})" if last else ""
        entry = f'the entry "{rule.text}" ({rule.line})' if rule.text else f"its implicit deny{after}"
        match item.kind:
            case FilterKind.ACL_IN:
                place = (
                    item.mlag_port or f"{describe_port(self._case, switch, ingress, 'acl_in')} of {switch}"
                )
                return f"the inbound ACL {item.name} on {place} drops {subject} by {entry}"
            case FilterKind.ACL_OUT:
                place = (
                    item.mlag_port or f"{describe_port(self._case, switch, egress, 'acl_out')} of {switch}"
                )
                return f"the outbound ACL {item.name} on {place} drops {subject} by {entry}"
            case FilterKind.SVI_IN | FilterKind.SVI_OUT:
                direction = "inbound" if item.kind is FilterKind.SVI_IN else "outbound"
                return (
                    f"the {direction} ACL {item.name} on the VLAN interface of {switch} ({item.line}) drops "
                    f"{subject} by {entry}"
                )
            case FilterKind.PROTECTED:
                first, second = (
                    describe_port(self._case, switch, port, "protected") for port in (ingress, egress)
                )
                why = f"{switch} drops {subject} because {first} and {second} are both protected ports"
                return f"{why} ({item.line})" if item.line else why
            case FilterKind.PRIVATE_VLAN:
                place = describe_port(self._case, switch, egress, "vlan", "vlans")
                return (
                    f"{switch} drops {subject} because {self._sender} is in private VLAN {item.name}, which "
                    f"does not reach {place}; the private VLAN is defined at {item.line}"
                )
            case FilterKind.FIREWALL | FilterKind.FRAGMENTS:
                return (
                    f"{switch} passes bridged packets to its host's firewall (br_netfilter), which "
                    f"{self._describe_firewall(switch, item, rule, egress)}"
                )
            case _:
                assert_never(item.kind)

    def _describe_firewall(self, switch: str, item: SwitchFilter, rule: FilterRule, egress: str) -> str:
        if item.limit is None:
            return f"drops {self._subject} by `{rule.text}` ({item.line})"
        reassembly = f"tracks connections ({item.line}) and so reassembles {self._subject}"
        if mtu := item.limit.fragment_size:
            return f"{reassembly}; they are dropped because their fragments exceed the bridge's MTU of {mtu}"
        return (
            f"{reassembly}; bridge-nf-filter-vlan-tagged is off, so they leave the tagged "
            f"{describe_port(self._case, switch, egress)} unfragmented, and exceed the MTU of that path"
        )


def describe_port(case: TracedDatagram, switch: str, name: str, *keys: str) -> str:
    """Format a switch port with the name of the connected device and a reference to a configuration line.

    ``keys`` names port settings. The first setting whose configuration line is known provides the reference.
    """
    port = next(port for port in case.network.switches[switch].ports if port.name == name)
    lines = dict(port.lines)
    line = next((lines[key] for key in keys if key in lines), port.line)
    place = f"port {case.towards(switch, name)}"
    if not line:
        return place
    return f"{place[:-1]}, {line})" if place.endswith(")") else f"{place} ({line})"
