"""Checks on host firewalls for the protocols, ports and addresses of the traffic in use."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import pairwise

from _mcast.net.protocols.firewall.outcomes import Extent
from _mcast.net.protocols.firewall.packet import ConntrackState, Direction, is_established
from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.cluster_location import network_of
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.diagnosis.flow_inference import application_ports
from _mcast_site.diagnosis.rule_types import Find
from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.cluster import Totem
from _mcast_site.facts.firewall import DISCOVERY_PORTS, DropLogged, ReplyDropLogged
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.host_filters import Filtered
from _mcast_site.facts.host_multicast import HostAddress, InterfaceMtu, KernelSetting
from _mcast_site.facts.hosts import UdpSocket
from _mcast_site.facts.names import join_names
from _mcast_site.facts.snooping import Family
from _mcast_site.facts.traffic import COROSYNC_PORT, QNETD_PORT
from ..hosts.host_paths import ConnectionHealth, cluster_paths
from ..hosts.host_state import host_states
from ..vrrp.state import has_one_master
from .firewall_advice import advise, describe_opening, format_remedy
from .flows import DEFAULT_FLOWS, EPHEMERAL_PORT, HostFlow, Purpose, discovery_flows, host_flows
from .host_firewall import Drop, HostFirewalls, host_firewalls

BRIDGE_FILTERS = {"bridge-nf-call-iptables": 4, "bridge-nf-call-ip6tables": 6}
_CONTAINER_BRIDGE = re.compile(r"docker\d|br-[0-9a-f]{12}$|podman\d|cni|fwbr")
_VERBS = {
    Extent.ALL: "drops",
    Extent.LARGE: "drops large packets of",
    Extent.SOME: "drops some packets of",
    Extent.UNKNOWN: "may drop",
}
_LISTINGS = {"nft": "nft list ruleset", "firewalld": "firewall-cmd --list-all", "ufw": "ufw status verbose"}


def _drops(case: FactIndex) -> list[Drop]:
    return [drop for drop in case.derived(_affected_flows) if drop.extent is not Extent.TRANSLATED]


def find_translated_sources(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find NAT rules that replace the source address of corosync's packets."""
    for drop in () if case.is_healthy else case.derived(_affected_flows):
        if drop.extent is Extent.TRANSLATED:
            host, flow = drop.firewall.where or "a host", drop.flow
            what = f"a NAT rule on {host} replaces the source address {flow.source} of corosync's packets"
            yield make_finding(
                f"{what}: {drop.rule}",
                (drop.firewall,),
                site=FaultSite(host=drop.firewall.where, link=flow.link, interface=flow.interface),
                title=what,
                remedy=f"exempt {flow.name} from source NAT on {host}, and delete its conntrack entries",
            )


def _affected_flows(case: FactIndex) -> tuple[Drop, ...]:
    firewalls = case.derived(host_firewalls)
    drops = (
        drop
        for host, firewall in firewalls.items()
        for flow in host_flows(case, host)
        for drop in (
            _drop_on_any_port(case, host, flow) or _first_packet_drop(case, firewall, flow),
            _discovery_drop(firewall, flow),
        )
    )
    return tuple(filter(None, drops))


def _drop_on_any_port(case: FactIndex, host: str, flow: HostFlow) -> Drop | None:
    """Return the drop of a flow. If an application's port is unknown, the drop must apply to every port."""
    firewall = case.derived(host_firewalls)[host]
    if flow.purpose is not Purpose.APPLICATION or flow.port:
        return firewall.drop(flow)
    sockets = (
        socket for socket in case.all(UdpSocket) if socket.where == host and flow.direction == "incoming"
    )
    ports = application_ports(sockets) or firewall.named_ports()
    drops = [firewall.drop(replace(flow, source_port=port, destination_port=port)) for port in ports]
    drop = next(filter(None, drops), None)
    is_uniform = len({other and other.extent for other in drops}) == 1
    return drop and replace(drop, flow=flow, extent=drop.extent if is_uniform else Extent.UNKNOWN)


def _first_packet_drop(case: FactIndex, firewall: HostFirewalls, flow: HostFlow) -> Drop | None:
    """Return the drop that keeps a kronosnet link from ever becoming an established connection."""
    if (
        flow.purpose is not Purpose.CLUSTER
        or not flow.is_outgoing
        or flow.state is not ConntrackState.ESTABLISHED
    ):
        return None
    drop = firewall.drop(replace(flow, state=ConntrackState.NEW))
    if drop is None or drop.extent not in {Extent.ALL, Extent.UNKNOWN}:
        return None
    is_open = is_established(Direction.OUT, partial(_passes_first_packet, case, firewall, flow))
    if is_open is None:
        return replace(drop, extent=Extent.UNKNOWN)
    return None if is_open else drop


def _passes_first_packet(
    case: FactIndex, firewall: HostFirewalls, flow: HostFlow, direction: Direction
) -> bool | None:
    """Return whether the peer can send a new packet (OUT), or whether the host accepts that packet (IN)."""
    if direction is Direction.IN:
        return _passes_if_new(firewall, flow.reverse())
    for host, of_peer in case.derived(host_firewalls).items():
        if flow.peer and case.traffic.name_of(host) == flow.peer:
            for own in host_flows(case, host):
                if own.is_outgoing and (own.link, own.destination) == (flow.link, flow.source):
                    return _passes_if_new(of_peer, own)
    return None


def _passes_if_new(firewall: HostFirewalls, flow: HostFlow) -> bool | None:
    drop = firewall.drop(replace(flow, state=ConntrackState.NEW))
    if drop is None:
        return True
    return None if drop.extent is Extent.UNKNOWN else drop.extent is not Extent.ALL


def _discovery_drop(firewall: HostFirewalls, flow: HostFlow) -> Drop | None:
    """Return the drop of a flow's neighbour discovery, if neither kind of message passes."""
    drops = [firewall.drop(message) for message in discovery_flows(flow)]
    return drops[0] if drops and all(drop and drop.extent is Extent.ALL for drop in drops) else None


def _is_certain(case: FactIndex, drop: Drop) -> bool:
    """Return whether a drop is certain, taking the rule's counter and the cluster's state into account."""
    if drop.extent is Extent.ALL and not drop.flow.is_doubtful:
        is_contradicted = drop.flow.purpose not in {Purpose.VRRP, Purpose.APPLICATION} and (
            case.is_healthy or _is_working(case, drop)
        )
        return bool(drop.packets) or not is_contradicted
    return drop.extent not in {Extent.ALL, Extent.UNKNOWN} and case.has_symptoms and drop.packets != 0


def _is_working(case: FactIndex, drop: Drop) -> bool:
    """Return whether the status output shows a flow's peers as reachable, with no retransmissions logged."""
    states = {
        peer.health
        for path in case.derived(cluster_paths)
        if (path.host.name, path.link) == (drop.firewall.where, drop.flow.link)
        for peer in path.peers
        if drop.flow.peer in {"", peer.name} or not path.link
    }
    return states == {ConnectionHealth.WORKING} and not any(
        event.what is Totem.RETRANSMITS for event in case.totem_events
    )


def evaluated_drops(purpose: Purpose, *, is_certain: bool) -> Find:
    """Return a check that finds firewalls that certainly, or only possibly, drop the flows of a purpose."""

    def find(case: FactIndex) -> Iterator[RuleFinding | None]:
        drops = (drop for drop in case.derived(_drops) if drop.flow.purpose is purpose)
        return describe_drops(case, [drop for drop in drops if _is_certain(case, drop) is is_certain])

    return find


def logged_drops(purpose: Purpose) -> Find:
    """Return a check that finds firewall log entries for the flows with the given purpose."""

    def find(case: FactIndex) -> Iterator[RuleFinding | None]:
        for entry in () if case.is_healthy and purpose is not Purpose.APPLICATION else case.all(DropLogged):
            if _logged_purpose(case, entry) is purpose:
                text = f"on {entry.where or 'a host'}, {entry.describe()}"
                yield make_finding(text, (entry,), site=FaultSite(host=entry.where))

    return find


def _logged_purpose(case: FactIndex, entry: DropLogged) -> Purpose | None:
    if entry.protocol == "VRRP":
        return Purpose.VRRP
    traffic = case.traffic
    if any(
        (flow.group, flow.port or entry.port) == (entry.destination, entry.port) for flow in traffic.flows
    ):
        return Purpose.APPLICATION
    if not entry.is_abnormal:
        return None
    if entry.protocol == "TCP":
        return Purpose.QDEVICE if entry.port == (traffic.qnetd_port or QNETD_PORT) else None
    ports = {link.port for link in traffic.links} or set(range(COROSYNC_PORT, COROSYNC_PORT + 8))
    peer = entry.destination if entry.is_outgoing else entry.source
    addresses = [address for node in traffic.nodes for _, address in node.addresses]
    is_foreign = bool(addresses) and all(map(parse_ip_address, addresses)) and peer not in addresses
    return Purpose.CLUSTER if entry.port in ports and not is_foreign else None


def find_dropped_replies(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find logged drops of the replies to service discovery, unless the input concerns other traffic."""
    traffic = case.traffic
    entries = list(case.all(ReplyDropLogged))
    if traffic.has_cluster or traffic.vrrp or traffic.vxlan or traffic.flows or case.pairs:
        ports_in_use = {flow.port for flow in traffic.flows}
        entries = [entry for entry in entries if entry.source_port in ports_in_use]
    protocols = join_names(DISCOVERY_PORTS[entry.source_port] for entry in entries)
    senders = join_names(f"port {entry.source_port} of {entry.source}" for entry in entries)
    flows: dict[str, list[HostFlow]] = {}
    for entry in entries:
        flows.setdefault(entry.where, []).append(_reply_flow(entry))
    advice = {host: advise(case, host, own) for host, own in flows.items()}
    hosts, remedy = join_names(flows) or "a host", format_remedy(f"UDP from {senders}", advice)
    for entry in entries:
        finding = make_finding(
            f"on {entry.where or 'a host'}, {entry.describe()}",
            (entry,),
            site=FaultSite(host=entry.where),
            title=f"the firewall of {hosts} drops the unicast replies to {protocols} requests",
            remedy=remedy,
        )
        own = advice[entry.where]
        yield finding and replace(finding, commands=own.commands, undo=own.undo)


def _reply_flow(entry: ReplyDropLogged) -> HostFlow:
    return HostFlow(
        purpose=Purpose.DISCOVERY,
        protocol="udp",
        source=entry.source,
        destination=entry.destination,
        source_port=entry.source_port,
        destination_port=EPHEMERAL_PORT,
        interface=entry.interface,
    )


def firewall_gaps(case: FactIndex) -> Iterator[Gap]:
    """Report the rules that may drop the traffic in use, unless the cluster is shown to be healthy."""
    for drop in case.derived(_drops):
        if not _is_certain(case, drop):
            reason = f"the firewall may drop {drop.flow.name}"
            if case.is_healthy and drop.flow.purpose is not Purpose.APPLICATION:
                yield Gap(kind=GapKind.NOT_CHECKED, reason=f"whether the firewall can drop {drop.flow.name}")
            else:
                yield Gap(kind=GapKind.UNEXPLAINED, reason=reason, at=drop.firewall.at)


def firewalls_accept_cluster(case: FactIndex) -> bool:
    """Return whether every firewall is proven to accept corosync's traffic, whatever its other rules do.

    The proof covers only corosync over IPv4 unicast, which needs no IGMP, MLD or neighbour discovery.
    """
    traffic = case.traffic
    if traffic.uses_multicast is not False or traffic.vrrp or traffic.flows or traffic.vxlan:
        return False
    firewalls = case.derived(host_firewalls)
    for host, firewall in firewalls.items():
        flows = list(host_flows(case, host))
        ring = [flow for flow in flows if flow.purpose is Purpose.CLUSTER]
        is_known = all(flow.source and flow.destination and flow.version == 4 for flow in ring)
        if not (ring and is_known):
            return False
        # Either node can send the first packet of a link.
        for state in (ConntrackState.NEW, ConntrackState.ESTABLISHED):
            flows += (replace(flow, state=state) for flow in ring)
        if not all(map(firewall.certainly_accepts, flows)):
            return False
    return bool(firewalls)


def describe_drops(case: FactIndex, drops: Sequence[Drop]) -> Iterator[RuleFinding | None]:
    """Yield one finding for each firewall rule and link. Rules with a non-zero packet counter come first."""
    groups: dict[object, list[Drop]] = {}
    for drop in sorted(drops, key=lambda drop: not drop.packets):
        key = (drop.firewall.where, drop.rule, drop.flow.link, drop.flow.is_outgoing)
        groups.setdefault(key, []).append(drop)
    hosts: dict[object, dict[str, Drop]] = {}
    for first, *_ in groups.values():
        hosts.setdefault(_effect(first), {}).setdefault(first.firewall.where, first)
    flows: dict[str, list[HostFlow]] = {}
    for drop in drops:
        flows.setdefault(drop.firewall.where, []).append(drop.flow)
    advice = {host: advise(case, host, own) for host, own in flows.items()}
    remedy = format_remedy(join_names(describe_opening(drop.flow) for drop in drops), advice)
    for group in groups.values():
        own = advice[group[0].firewall.where]
        alike = hosts[_effect(group[0])]
        is_mutual = all(_drops_both_directions(case, drop) for drop in alike.values())
        finding = _finding(group, alike, is_mutual=is_mutual)
        yield finding and replace(finding, remedy=remedy, commands=own.commands, undo=own.undo)


def _effect(drop: Drop) -> object:
    return drop.extent, drop.flow.name, drop.flow.link, drop.flow.is_outgoing


def _drops_both_directions(case: FactIndex, drop: Drop) -> bool:
    """Return whether a host that drops corosync's outgoing unicast also drops the peer's first packet."""
    flow = drop.flow
    if flow.purpose is not Purpose.CLUSTER or not flow.is_outgoing or drop.extent is not Extent.ALL:
        return False
    return _passes_if_new(case.derived(host_firewalls)[drop.firewall.where], flow.reverse()) is False


def _finding(drops: Sequence[Drop], alike: Mapping[str, Drop], *, is_mutual: bool) -> RuleFinding | None:
    """Describe the drops of one rule. The title covers all hosts in ``alike``."""
    drop = drops[0]
    flow, host = drop.flow, drop.firewall.where
    way, towards = flow.direction, "to" if flow.is_outgoing else "from"
    peers = join_names(other.flow.peer for other in drops)
    what = f"the firewall of {host or 'a host'} {_VERBS[drop.extent]} {way} {flow.name}"
    hosts = f"each of {join_names(alike)}" if len(alike) > 1 else host or "a host"
    directions = "incoming and outgoing" if is_mutual else way
    title = f"the firewall of {hosts} {_VERBS[drop.extent]} {directions} {flow.name}"
    use = flow.purpose.value + (f" link {flow.link}" if flow.link else "")
    return make_finding(
        f"{what}{f' {towards} {peers}' if peers else ''}: {drop.rule}{_counted(drop)}",
        (drop.firewall,),
        site=FaultSite(host=host, link=flow.link, interface=flow.interface),
        title=title if flow.purpose is Purpose.VRRP else f"{title}, which {use} needs",
        command=_LISTINGS.get(
            drop.firewall.tool, f"{drop.firewall.tool}{'-legacy' * drop.firewall.listing.is_legacy}-save -c"
        ),
        at=f"on {host or 'the affected host'}",
        tells="look for the rule or policy that the evidence quotes; if it has a counter, the counter rises",
    )


def _counted(drop: Drop) -> str:
    return f"; the rule has dropped {drop.packets} packets" if drop.packets else ""


def _bridged_drops(
    case: FactIndex, transit_flows: Callable[[FactIndex, KernelSetting], Iterator[HostFlow]]
) -> Iterator[tuple[KernelSetting, Drop]]:
    """Yield the firewall drops of the given flows when they are forwarded between the ports of a bridge."""
    for setting in case.all(KernelSetting):
        firewall = case.derived(host_firewalls).get(setting.where)
        if firewall is None or setting.name not in BRIDGE_FILTERS or not setting.value:
            continue
        ports = {
            (p.bridge, p.interface) for p in case.all(InterfaceMtu) if p.where == setting.where and p.bridge
        }
        for bridge, count in sorted(Counter(bridge for bridge, _ in ports).items()):
            if count > 1 and not _CONTAINER_BRIDGE.match(bridge):
                for flow in transit_flows(case, setting):
                    drop = firewall.drop(replace(flow, interface=bridge), is_bridged=True)
                    if drop and drop.extent not in {Extent.UNKNOWN, Extent.TRANSLATED}:
                        yield setting, drop
                        break


def _transit_flows(case: FactIndex, setting: KernelSetting) -> Iterator[HostFlow]:
    """Yield the flows between other hosts, or a sample multicast flow if the traffic is unknown."""
    traffic, version = case.traffic, BRIDGE_FILTERS[setting.name]
    hosts = traffic.node_names() or [""]
    flows = [flow for host in hosts if host != setting.where or not host for flow in host_flows(case, host)]
    if not flows:
        flows = [DEFAULT_FLOWS[Family.IGMP if version == 4 else Family.MLD][Filtered.MULTICAST]]
    return (
        flow
        for flow in flows
        if flow.version == version and flow.direction == "incoming" and flow.peer != (setting.where or None)
    )


def _carries_nodes(case: FactIndex, host: str, bridge: str) -> bool:
    """Return whether a bridge belongs to a host outside the cluster, or forwards a node's own traffic.

    Traffic for an address on the bridge is delivered locally. Traffic for a veth pair is forwarded.
    """
    stacks = (path.stack for path in case.derived(cluster_paths) if path.host.name == host)
    is_forwarded = any(
        upper.master == lower.name == bridge for stack in stacks for upper, lower in pairwise(stack)
    )
    return is_forwarded or case.traffic.node(host) is None


def find_bridged_drops(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find hosts whose firewall drops the traffic that a bridge forwards for guests or for a veth pair."""
    for setting, drop in () if case.is_healthy else _bridged_drops(case, _transit_flows):
        if _carries_nodes(case, setting.where, drop.flow.interface) and (
            drop.extent is Extent.ALL or case.has_symptoms
        ):
            yield _bridged_finding(case, setting, drop)


def find_bridged_drops_on_nodes(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find cluster nodes whose firewall drops bridged traffic other than the node's own."""
    for setting, drop in _bridged_drops(case, _transit_flows):
        if not _carries_nodes(case, setting.where, drop.flow.interface) and drop.packets != 0:
            yield _bridged_finding(case, setting, drop)


def find_bridged_drops_of_guests(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find hypervisors that drop bridged VRRP in the network of routers that do not agree on a master."""
    if has_one_master(case):
        return
    routers = {vrrp.where for vrrp in case.traffic.vrrp}
    addresses = case.all(HostAddress)
    networks = {network_of(fact) for fact in addresses if fact.where in routers}
    for setting, drop in _bridged_drops(case, _advertisements_of_others):
        host, bridge = case.derived(host_states)[setting.where], drop.flow.interface
        has_guests = any(port.master == bridge and port.is_guest_port for port in host.interfaces.values())
        own = {network_of(fact) for fact in addresses if (fact.where, fact.interface) == (host.name, bridge)}
        if has_guests and not networks.isdisjoint(own) and drop.packets != 0:
            yield _bridged_finding(case, setting, drop)


def _advertisements_of_others(case: FactIndex, setting: KernelSetting) -> Iterator[HostFlow]:
    """Yield the VRRP advertisements that the routers on other hosts send."""
    for router in dict.fromkeys(vrrp.where for vrrp in case.traffic.vrrp):
        for flow in host_flows(case, router):
            is_sent = flow.purpose is Purpose.VRRP and flow.is_outgoing
            if is_sent and router != setting.where and flow.version == BRIDGE_FILTERS[setting.name]:
                yield replace(flow, is_outgoing=False)


def _bridged_finding(case: FactIndex, setting: KernelSetting, drop: Drop) -> RuleFinding | None:
    is_node = case.traffic.node(setting.where) is not None
    host, bridge = setting.where or "the host", drop.flow.interface
    key, traffic = f"net.bridge.{setting.name}", f"IPv{drop.flow.version} traffic"
    return make_finding(
        f"{key} is 1 on {host}, and the firewall {_VERBS[drop.extent]} the {traffic} that "
        f"{bridge} forwards: {drop.rule}{_counted(drop)}",
        (setting, drop.firewall),
        site=FaultSite(
            host=setting.where if is_node else "", switch="" if is_node else setting.where, interface=bridge
        ),
        title=f"bridged {traffic} on {bridge} of {host} is dropped in the {drop.chain} chain",
        remedy=(
            f"accept traffic between the ports of {bridge} in the {drop.chain} chain of {host}, or, if no "
            f"guest firewall or container runtime needs it, run sysctl -w {key}=0"
        ),
    )
