"""Checks on the access lists, MTUs and VLANs of the switch ports that carry the traffic in use."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from ipaddress import IPv4Address
from itertools import dropwhile

from _mcast.config.link_rules import UNTAGGED
from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.packet_sets import PROTOCOL_NUMBERS
from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.cluster_ports import Attachment, ClusterPorts, may_carry, untagged
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.diagnosis.rule_types import Find
from _mcast_site.model.access_lists import PacketSet, deciding_entries
from _mcast_site.model.devices import Port
from _mcast_site.model.port_index import member_vlans
from ..firewall.flows import HostFlow, Purpose, host_flows
from ..hosts.quality_findings import netmtu
from .port_findings import membership

_PROTOCOLS = {**PROTOCOL_NUMBERS, "sctp": 132}


@dataclass(frozen=True, slots=True, kw_only=True)
class _Hop:
    """A switch port on the cluster's path, and the nodes whose packets enter the switch through it."""

    switch: str
    port: Port
    neighbour: str
    behind: tuple[Attachment, ...]
    site: FaultSite
    is_exact: bool = True

    def __str__(self) -> str:
        return f"{self.port.name} on {self.switch or 'the switch'} to {self.neighbour}"


def _hops(case: FactIndex) -> tuple[_Hop, ...]:
    cabling = case.derived(ClusterPorts)
    hops = [
        _Hop(
            switch=switch,
            port=port,
            neighbour=entry.node,
            behind=(entry,),
            site=FaultSite(host=entry.node, link=entry.link, switch=switch, port=port.name),
            is_exact=entry.is_exact,
        )
        for entry in cabling.attachments
        for switch, port in entry.ends
        if cabling.is_up(switch, port)
    ]
    return (*hops, *(hop for link in cabling.link_vlans for hop in _uplink_hops(cabling, link)))


def _uplink_hops(cabling: ClusterPorts, link: str) -> Iterator[_Hop]:
    vlan = cabling.link_vlans[link]
    for (switch, other), ports in cabling.uplinks.items():
        used = [port for port in ports if cabling.is_up(switch, port) and may_carry(port, vlan)]
        if len(used) == 1 and cabling.separates((switch, other), vlan):
            far = cabling.reachable(other, vlan, (switch, other))
            behind = (
                e for e in cabling.attachments if e.link == link and any(name in far for name, _ in e.ends)
            )
            yield _Hop(
                switch=switch,
                port=used[0],
                neighbour=cabling.label(switch, used[0]),
                behind=tuple(behind),
                site=FaultSite(link=link, switch=switch, port=used[0].name),
                is_exact=bool(vlan),
            )


def _crossing_flows(case: FactIndex, hop: _Hop, purpose: Purpose) -> Iterator[HostFlow]:
    """Yield the flows that cross a port. An outgoing flow of a node enters the switch."""
    inside = {case.traffic.name_of(entry.node) for entry in hop.behind}
    for entry in hop.behind:
        for flow in host_flows(case, case.traffic.name_of(entry.node)):
            # If a port's corosync link is unknown, assume that it carries the first link.
            if flow.purpose is purpose and flow.link == (entry.link or "0") and flow.peer not in inside:
                yield flow


def denied_flows(purpose: Purpose, *, is_exact: bool) -> Find:
    """Return a check that finds access lists that deny a flow on a port that carries it, or may carry it."""

    def find(case: FactIndex) -> Iterator[RuleFinding | None]:
        for hop in () if case.is_healthy else case.derived(_hops):
            has_acl = hop.port.acl_in or hop.port.acl_out
            if has_acl and hop.is_exact is is_exact and not all(e.is_working for e in hop.behind):
                yield _denial(case, hop, purpose)

    return find


def _packets(flow: HostFlow) -> PacketSet:
    """Return the packets of an IPv4 flow. An unknown address or port may have any value."""
    values = {
        Field.PROTOCOL: _PROTOCOLS.get(flow.protocol) or int(flow.protocol),
        Field.SOURCE: int(IPv4Address(flow.source)) if flow.source else None,
        Field.DESTINATION: int(IPv4Address(flow.destination)) if flow.destination else None,
        Field.SOURCE_PORT: flow.source_port,
        Field.DESTINATION_PORT: flow.destination_port,
    }
    return {field: (value, value) for field, value in values.items() if value is not None}


def _denial(case: FactIndex, hop: _Hop, purpose: Purpose) -> RuleFinding | None:
    table = case.derived(ClusterPorts).switches[hop.switch]
    for flow in _crossing_flows(case, hop, purpose):
        key, direction = ("acl_in", "inbound") if flow.is_outgoing else ("acl_out", "outbound")
        name = getattr(hop.port, key)
        if not name or flow.version != 4:
            continue
        entries = deciding_entries(table.device.acls[name], _packets(flow))
        if all(entry.action == "deny" for entry in entries):
            implicit = "" if entries[-1].line else ", because no entry permits it"
            return make_finding(
                f"the {direction} access list {name} of {hop} denies {flow.name}{implicit}",
                (table.cite(entries[-1].line or hop.port.line(key)),),
                site=hop.site,
                title=f"the access list {name} of {hop} drops {flow.name}",
                remedy=(
                    f"on {hop.switch or 'the switch'}, permit {flow.name} between the nodes at the start "
                    f"of {name}, or remove the list from {hop.port.name}"
                ),
            )
    return None


def _packet_size(case: FactIndex, link: str) -> int | None:
    """Return the size of the largest packets on a link. Kronosnet probes up to the MTU of the interfaces."""
    paths = [
        entry.path for entry in case.derived(ClusterPorts).attachments if entry.link == link and entry.path
    ]
    mtus = sorted(path.stack[0].mtu for path in paths if path.stack[0].mtu)
    if len(mtus) < 2:
        return None
    return mtus[-2] if case.traffic.transport == "knet" else min(mtus[-2], netmtu(case))


def _small_ports(case: FactIndex) -> Iterator[RuleFinding | None]:
    for hop in case.derived(_hops):
        size = _packet_size(case, hop.site.link) if hop.is_exact else None
        own = max((entry.path.stack[0].mtu or 0 for entry in hop.behind if entry.path), default=0)
        if size and hop.port.mtu and hop.port.mtu < min(size, own):
            switch = hop.switch or "the switch"
            yield make_finding(
                f"{hop} forwards packets of at most {hop.port.mtu} bytes, but the nodes send up to {size}",
                (case.derived(ClusterPorts).switches[hop.switch].cite(hop.port.line("mtu")),),
                site=hop.site,
                title=f"the MTU of {hop} is {hop.port.mtu}, but the nodes use {size}",
                remedy=f"raise the MTU of {hop.port.name} on {switch} to {size}, or lower it on all nodes",
            )


def find_small_ports(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find switch ports on the path whose configured MTU is smaller than the nodes' packets.

    If the MTU is only the assumed default of the platform, the cluster must also show a symptom.
    """
    configured = {hop.site for hop in case.derived(_hops) if "mtu" in hop.port.lines}
    return (
        found for found in _small_ports(case) if found and (case.has_symptoms or found.site in configured)
    )


def _carries_node(port: Port, entry: Attachment, vlan: int) -> bool:
    """Return whether a port sends the frames of a VLAN with the tag that the node expects."""
    tag = membership(port).egress(vlan)
    if tag == UNTAGGED and entry.tag and entry.path is not None and member_vlans(port) != {vlan}:
        # A VLAN-aware bridge below the VLAN interface may use this VLAN as the native VLAN of its uplink.
        below = dropwhile(lambda interface: not interface.vlan, entry.path.stack)
        return any(map(entry.path.host.is_bridge, below))
    return tag == (vlan if entry.tag else UNTAGGED)


def _misplaced(cabling: ClusterPorts, entry: Attachment) -> Iterator[RuleFinding | None]:
    vlan = entry.tag or cabling.link_vlans[entry.link]
    peers = [other for other in cabling.attachments if other.link == entry.link and other is not entry]
    networks = {e.path.prefix.network for e in (entry, *peers) if e.path and e.path.prefix}
    others = "the other nodes are"
    if not vlan and len(peers) == 1 and peers[0].vlan:
        others = f"{peers[0].node} is"
        vlan = peers[0].vlan  # with two nodes in different VLANs, either node may be misconfigured
    if not vlan.isdecimal() or len(networks) > 1:
        return
    for switch, port in entry.ends:
        if not cabling.is_up(switch, port) or _carries_node(port, entry, int(vlan)):
            continue
        name = f"{port.name} on {switch or 'the switch'} to {entry.node}"
        problem = (
            f"does not carry VLAN {vlan} tagged" if entry.tag else f"is in VLAN {untagged(port) or 'none'}"
        )
        need = f"{entry.node} tags its packets" if entry.tag else f"{others} in VLAN {vlan}"
        yield make_finding(
            f"{name} {problem}, but {need}",
            (cabling.switches[switch].cite(port.line("vlans" if entry.tag else "native")),),
            site=FaultSite(host=entry.node, link=entry.link, switch=switch, port=port.name),
            title=f"{name} {problem}, but {need}",
            command="show interfaces switchport",
            at=f"on {switch or 'the switch'}, or the equivalent on other platforms",
            tells=f"check the VLANs of {port.name}",
            remedy=f"make {name} {'a tagged' if entry.tag else 'an untagged'} member of VLAN {vlan}",
        )


def find_misplaced_ports(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find nodes whose switch port is not in the VLAN of their corosync link, unless they reach a peer."""
    cabling = case.derived(ClusterPorts)
    for entry in () if case.is_healthy else cabling.suspects:
        if entry.is_exact and entry.path is not None and not entry.is_working:
            yield from _misplaced(cabling, entry)
