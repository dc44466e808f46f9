"""The packet flows that a host must be able to send and receive for the traffic in use."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from enum import Enum
from ipaddress import IPv6Address

from _mcast.config.cluster import Transport
from _mcast.config.corosync_flows import default_port, message_flow, token_flow
from _mcast.net.protocols.firewall.packet import ConntrackState
from _mcast_site.diagnosis.cluster_location import cluster_host_addresses, network_of
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.cluster import ClusterLink
from _mcast_site.facts.host_filters import Filtered, HostFilter
from _mcast_site.facts.host_multicast import HostAddress
from _mcast_site.facts.snooping import Family
from _mcast_site.facts.traffic import COROSYNC_PORT, ConfiguredLink
from _mcast_site.model.hosts import is_for_guests
from ..hosts.endpoints import Endpoint, flow_endpoints

EPHEMERAL_PORT = 49152
_VRRP_GROUP = "224.0.0.18"
_SOLICITATION, _ADVERTISEMENT = 135, 136
_SOLICITED_NODES = IPv6Address("ff02::1:ff00:0")


class Purpose(Enum):
    """The kind of traffic to which a flow belongs. The value is the name used in messages."""

    CLUSTER = "corosync"
    GROUP = "corosync multicast"
    QDEVICE = "the quorum device"
    VRRP = "VRRP"
    APPLICATION = "the application"
    DISCOVERY = "service discovery"


@dataclass(frozen=True, slots=True, kw_only=True)
class HostFlow:
    """The packets of one protocol between a host and one peer, in one direction.

    An empty address or interface is unknown. ``state`` is the conntrack state that the packets have.
    """

    purpose: Purpose
    protocol: str
    is_outgoing: bool = False
    source: str = ""
    destination: str = ""
    source_port: int | None = None
    destination_port: int | None = None
    state: ConntrackState = ConntrackState.NEW
    interface: str = ""
    link: str = ""
    peer: str = ""
    message_type: int | None = None
    """The type of an ICMP, ICMPv6 or IGMP message."""
    size: int = 100
    """The size of a small packet, such as a heartbeat, in bytes."""
    is_sample: bool = False
    """Whether the group and port are only examples of the host's multicast, whose real values are unknown."""
    ttl: int | None = None
    routed_to: str = ""
    """The interface to which the host forwards the packets, if it is their router."""
    is_doubtful: bool = False
    """Whether the host may not need the packets at all."""

    @property
    def version(self) -> int:
        """The IP version. It is 4 if no address is known."""
        return 6 if ":" in self.source + self.destination else 4

    @property
    def port(self) -> int | None:
        """The port of the service, which is the source port in a reply to a client."""
        return self.source_port if self.destination_port == EPHEMERAL_PORT else self.destination_port

    @property
    def is_reply(self) -> bool:
        """Whether the packets go from the port of a service to an unknown port of its client."""
        return (
            self.purpose in {Purpose.QDEVICE, Purpose.DISCOVERY} and self.destination_port == EPHEMERAL_PORT
        )

    @property
    def group(self) -> str:
        """The destination if it identifies the traffic, or else an empty string."""
        return self.destination if self.purpose in {Purpose.GROUP, Purpose.APPLICATION} else ""

    @property
    def name(self) -> str:
        """The protocol and port, such as "UDP 5405"."""
        if self.purpose is Purpose.VRRP:
            return "VRRP (IP protocol 112)"
        if self.message_type is not None:
            return "ICMPv6 neighbour discovery"
        to_group = f" to {self.group}" if self.group else ""
        return f"{self.protocol.upper()}{f' {self.port}' if self.port else ''}{to_group}"

    @property
    def direction(self) -> str:
        """The direction as an adjective."""
        return "forwarded" if self.routed_to else "outgoing" if self.is_outgoing else "incoming"

    def reverse(self) -> HostFlow:
        """Return the flow in the reply direction."""
        return replace(
            self,
            is_outgoing=not self.is_outgoing,
            source=self.destination,
            destination=self.source,
            source_port=self.destination_port,
            destination_port=self.source_port,
            state=ConntrackState.ESTABLISHED,
        )


_QUERY = HostFlow(purpose=Purpose.GROUP, protocol="igmp", destination="224.0.0.1", message_type=0x11, size=32)
_MLD_QUERY = replace(
    _QUERY, protocol="58", source="fe80::2", destination="ff02::1", message_type=130, size=72
)
_DATAGRAM = HostFlow(
    purpose=Purpose.GROUP,
    protocol="udp",
    destination="239.192.3.20",
    source_port=COROSYNC_PORT - 1,
    destination_port=COROSYNC_PORT,
    is_sample=True,
)
_DATAGRAM_6 = replace(_DATAGRAM, destination="ff15::3:14")
DEFAULT_FLOWS = {
    Family.IGMP: {
        Filtered.IGMP: _QUERY,
        Filtered.MULTICAST: _DATAGRAM,
        Filtered.PROBE: replace(
            _DATAGRAM, destination="232.43.211.234", source_port=4321, destination_port=4321
        ),
        Filtered.REPORTS: replace(_QUERY, is_outgoing=True, destination="224.0.0.22", message_type=0x22),
        Filtered.SENT: replace(_DATAGRAM, is_outgoing=True),
    },
    Family.MLD: {
        Filtered.IGMP: _MLD_QUERY,
        Filtered.MULTICAST: _DATAGRAM_6,
        Filtered.REPORTS: replace(_MLD_QUERY, is_outgoing=True, destination="ff02::16", message_type=143),
        Filtered.SENT: replace(_DATAGRAM_6, is_outgoing=True),
    },
}
"""The flows that a multicast host needs, with a group in corosync's range and the default group of omping."""


def host_flows(case: FactIndex, host: str) -> Iterator[HostFlow]:
    """Yield the flows that a host needs for the traffic in use, as far as the input shows that traffic."""
    if is_cluster_node(case, host):
        for link in _links(case, host):
            yield from _link_flows(case, host, link)
    yield from _qdevice_flows(case, host)
    for endpoint in case.derived(flow_endpoints):
        yield from _application_flows(endpoint) if endpoint.host.name == host else ()
    instances = [vrrp for vrrp in case.traffic.vrrp if case.may_be_same_host(vrrp.where, host)]
    is_configured = any(vrrp.addresses for vrrp in instances)
    for vrrp in instances:
        # A log shows that VRRP is in use, but only the configuration shows whether it uses multicast.
        if vrrp.addresses or vrrp.interface or not is_configured:
            own = next((fact.ip for fact in _addresses(case, host) if fact.interface == vrrp.interface), "")
            flow = HostFlow(purpose=Purpose.VRRP, protocol="112", interface=vrrp.interface)
            for peer in [peer for peer in vrrp.peers if parse_ip_address(peer)] or [""]:
                own = own if (":" in own) == (":" in peer) else ""
                yield replace(flow, source=peer, destination=own if peer else _VRRP_GROUP, peer=peer)
                yield replace(flow, is_outgoing=True, source=own, destination=peer or _VRRP_GROUP, peer=peer)


def _application_flows(end: Endpoint) -> Iterator[HostFlow]:
    flow = end.flow
    base = HostFlow(
        purpose=Purpose.APPLICATION,
        protocol=flow.protocol,
        source=flow.source,
        destination=flow.group,
        source_port=flow.port,
        destination_port=flow.port,
        ttl=flow.ttl or 1,
    )
    for route in end.routes:
        for name, _ in route.outgoing:
            yield replace(base, source=route.source or flow.source, interface=route.incoming, routed_to=name)
    if end.sends or (end.receives and not flow.senders and not end.arrivals):
        # Many receivers also send, as the members of a cluster do.
        interface = next(iter(end.specified_interfaces), "")
        yield replace(base, is_outgoing=True, interface=interface, is_doubtful=not end.sends)
    # A sender may join its own group, although no other host sends to it.
    is_only_sender = flow.senders == (end.host.name,) and not end.arrivals
    if (end.receives and not is_only_sender) or (end.arrivals and not end.routes and not end.sends):
        for interface in end.incoming or end.joined or [""]:
            yield replace(base, source=end.source, interface=interface, is_doubtful=not end.receives)


def reply_flow(case: FactIndex, end: Endpoint) -> HostFlow:
    """Return a receiver's unicast reply to a datagram that a host has sent from an ephemeral port."""
    flow = end.flow
    receivers = (name for name in flow.receivers if name != end.host.name)
    addresses = [fact.ip for name in receivers for fact in _addresses(case, name) if fact.interface != "lo"]
    neighbours = (address for address in addresses if ":" not in address and end.interfaces_towards(address))
    source = next(neighbours, "") if flow.version == 4 else _MLD_QUERY.source
    return HostFlow(
        purpose=Purpose.APPLICATION,
        protocol=flow.protocol,
        source=source,
        source_port=flow.port,
        destination_port=EPHEMERAL_PORT,
        interface=next(iter(end.specified_interfaces or end.interfaces_towards(source) or end.joined), ""),
    )


def discovery_flows(flow: HostFlow) -> tuple[HostFlow, ...]:
    """Return the neighbour solicitation and advertisement that precede a corosync flow over IPv6.

    The result is empty for other flows. See RFC 4861, section 7.2.
    """
    if flow.purpose is not Purpose.CLUSTER or ":" not in flow.source or ":" not in flow.destination:
        return ()
    base = replace(
        flow, protocol="58", source_port=None, destination_port=None, state=ConntrackState.UNTRACKED
    )
    group = _SOLICITED_NODES + (int(IPv6Address(flow.destination)) & 0xFFFFFF)
    return (
        replace(base, message_type=_SOLICITATION, destination=str(group)),
        replace(base, message_type=_ADVERTISEMENT),
    )


def filtered_flows(case: FactIndex, dropped: HostFilter) -> Iterator[HostFlow]:
    """Yield the flows that must pass so that a host receives or sends a kind of multicast traffic.

    A membership needs both queries and reports, so both are included if either is dropped.
    """
    membership = (Filtered.IGMP, Filtered.REPORTS)
    kinds = membership if dropped.drops in membership else (dropped.drops,)
    flows = [flow for kind, flow in DEFAULT_FLOWS[dropped.family].items() if kind in kinds]
    # If the cluster's interface is unknown, it may be any interface that has an address.
    addressed = dict.fromkeys(fact.interface for fact in _addresses(case, dropped.where))
    candidates = [name for name in addressed if name != "lo" and not is_for_guests(name)]
    for interface in cluster_interfaces(case, dropped.where) or candidates or ("",):
        yield from (replace(flow, interface=interface) for flow in flows)


def cluster_interfaces(case: FactIndex, where: str) -> tuple[str, ...]:
    """Return a host's interfaces that receive a flow, or are in the network of a node or a probe."""
    addresses = case.derived(_cluster_addresses)
    names = [fact.interface for fact in addresses if fact.where in {where, ""}]
    for end in case.derived(flow_endpoints):
        names += (end.incoming or end.joined) if end.host.name == where and end.receives else ()
    return tuple(dict.fromkeys(names))


def _cluster_addresses(case: FactIndex) -> tuple[HostAddress, ...]:
    return cluster_host_addresses(case.facts)


def is_cluster_node(case: FactIndex, host: str) -> bool:
    """Return whether a host is, or may be, a node of the cluster.

    A host is excluded only if its addresses are known and the node list does not contain it.
    """
    traffic = case.traffic
    is_listed = any(parse_ip_address(address) for node in traffic.nodes for _, address in node.addresses)
    is_stranger = is_listed and bool(host and _addresses(case, host)) and traffic.node(host) is None
    return traffic.has_cluster and not is_stranger


def _links(case: FactIndex, host: str) -> tuple[ConfiguredLink, ...]:
    """Return the configured links, or the links in the host's status output with their default ports."""
    shown = {int(s.link) for s in case.all(ClusterLink) if s.where == host and s.link.isdecimal()}
    numbers = sorted(shown) if case.traffic.transport == "knet" and shown else [0]
    return case.traffic.links or tuple(ConfiguredLink(number=n, port=default_port(n)) for n in numbers)


def _link_flows(case: FactIndex, host: str, link: ConfiguredLink) -> Iterator[HostFlow]:
    traffic, number = case.traffic, str(link.number)
    own, interface = _own_address(case, host, number)
    port = link.port or COROSYNC_PORT
    # Kronosnet uses the same port at both ends, and both ends send, so conntrack sees a connection.
    is_symmetric = traffic.transport in {"knet", ""}
    transport = (
        Transport.KNET if is_symmetric else Transport.UDP if traffic.transport == "udp" else Transport.UDPU
    )
    messages, token = message_flow(transport, port), token_flow(transport, port)
    source_port = EPHEMERAL_PORT if messages.is_ephemeral else messages.source_port
    flow = HostFlow(
        purpose=Purpose.CLUSTER,
        protocol=link.protocol if link.protocol == "sctp" else "udp",
        source_port=source_port,
        destination_port=port,
        state=ConntrackState.ESTABLISHED if is_symmetric else ConntrackState.NEW,
        interface=interface,
        link=number,
    )
    peers = {peer.address(number) for peer in traffic.peers(host, number)} - {own}
    for address in sorted(filter(parse_ip_address, peers)) or [""]:
        to_peer = replace(flow, peer=traffic.name_of(address))
        yield replace(to_peer, source=address, destination=own)
        yield replace(to_peer, is_outgoing=True, source=own, destination=address)
        if not traffic.transport and case.has_symptoms:
            # The other transports send the token in one direction, so conntrack sees no connection.
            yield replace(to_peer, source=address, destination=own, state=ConntrackState.NEW)
        if traffic.transport == "udpu":
            of_token = replace(to_peer, source_port=token.source_port)
            yield replace(of_token, is_outgoing=True, source=own, destination=address)
            yield replace(of_token, source=address, destination=own)
        if traffic.transport == "udp" and parse_ip_address(link.group):
            yield replace(to_peer, purpose=Purpose.GROUP, source=address, destination=link.group)
    if traffic.transport == "udp" and parse_ip_address(link.group):
        yield replace(flow, purpose=Purpose.GROUP, is_outgoing=True, source=own, destination=link.group)


def _own_address(case: FactIndex, host: str, link: str) -> tuple[str, str]:
    """Return a host's address and interface on a link. Either may be empty."""
    if (held := case.traffic.ring_address(host, link)) is not None:
        return held.ip, held.interface
    node = case.traffic.node(host)
    names = [node.address(link)] if node else []
    names += [
        status.address for status in case.all(ClusterLink) if (status.where, status.link) == (host, link)
    ]
    own = next(filter(parse_ip_address, names), "")
    return own, next((fact.interface for fact in _addresses(case, host) if fact.ip == own), "")


def _qdevice_flows(case: FactIndex, host: str) -> Iterator[HostFlow]:
    traffic = case.traffic
    if not traffic.qnetd_host:
        return
    server = next(iter(parse_ip_address(traffic.qnetd_host)), None)
    near = next((fact for fact in _addresses(case, host) if server and server in network_of(fact)), None)
    request = HostFlow(
        purpose=Purpose.QDEVICE,
        protocol="tcp",
        destination=str(server or ""),
        source_port=EPHEMERAL_PORT,
        destination_port=traffic.qnetd_port,
        interface=near.interface if near else "",
    )
    if traffic.qnetd_host in case.host_aliases(host):
        clients = {
            fact.ip
            for fact in traffic.host_addresses
            if near and traffic.node(fact.where) and network_of(fact) == network_of(near)
        }
        requests = [replace(request, source=a, peer=traffic.name_of(a)) for a in sorted(clients) or [""]]
    elif is_cluster_node(case, host):
        requests = [
            replace(request, is_outgoing=True, source=near.ip if near else "", peer=traffic.qnetd_host)
        ]
    else:
        requests = []
    for flow in requests:
        yield from (flow, flow.reverse())


def _addresses(case: FactIndex, host: str) -> list[HostAddress]:
    return [fact for fact in case.all(HostAddress) if fact.where == host and fact.interface]
