"""Decide which unevaluated lines cannot hide a fault of a cluster that works.

Such a line matters only if the cluster's traffic can depend on it, and the recorded state does not show the
result. The state cannot show the effect of a higher load, or of a membership that has yet to expire.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace
from ipaddress import ip_address

from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.names import PROTOCOLS
from _mcast.net.protocols.firewall.packet import ICMPV6, IGMP
from _mcast.net.protocols.firewall.rules import Chain, FirewallRule
from _mcast_site.facts.firewall import FirewallRules
from _mcast_site.facts.gaps import Gap, GapKind, Selection, SwitchSetting
from _mcast_site.facts.logs import NodeLog
from _mcast_site.facts.observation import Place
from _mcast_site.model.devices import vlan_subject
from _mcast_site.model.hosts import TUNNELS
from ..cluster_ports import ClusterPorts, may_carry
from ..fact_index import FactIndex
from ..incidents.current_state import latest_status
from ..risks import proven_multicast_period_s
from ..topics.firewall.flows import EPHEMERAL_PORT, HostFlow, host_flows
from ..topics.hosts.host_paths import cluster_paths
from ..topics.ports.port_findings import used_ports
from .health import is_undisturbed

_UNMATCHED = "link-layer firewall rules that cannot match the cluster's traffic"
_Values = dict[Field, Collection[int | str]]


def settle(case: FactIndex, gap: Gap) -> Gap:
    """Turn a gap into an assumption or an unchecked topic if it is harmless. Return other gaps unchanged."""
    if gap.kind is GapKind.IF_MATCHED:
        if gap.at in case.derived(_unmatched_rules):
            return Gap(kind=GapKind.NOT_CHECKED, reason=_UNMATCHED)
        return replace(gap, kind=GapKind.UNEXPLAINED)
    if gap.has_ceased and case.derived(is_recorded_as_working):
        return replace(gap, kind=GapKind.GUESS, reason=f"{gap.reason}, but the cluster has worked since")
    if gap.setting is not None and (_is_off_path(case, gap.setting) or _has_no_effect(case, gap.setting)):
        return replace(gap, kind=GapKind.IF_STATE_UNKNOWN)
    return gap


def _is_working_cluster(case: FactIndex) -> bool:
    """Return whether a cluster works, and the input has no other traffic, which its status cannot cover."""
    traffic = case.traffic
    has_other_traffic = traffic.vrrp or traffic.flows or traffic.vxlan
    return (
        bool(traffic.nodes and traffic.transport) and not has_other_traffic and case.derived(is_undisturbed)
    )


def is_recorded_as_working(case: FactIndex) -> bool:
    """Return whether the status and the complete log of every node show an undisturbed cluster."""
    with_status = {case.traffic.node(view.where) for view in latest_status(case.facts)}
    with_log = {case.traffic.node(log.where) for log in case.all(NodeLog) if log.is_whole}
    return _is_working_cluster(case) and (with_status & with_log).issuperset(case.traffic.nodes)


# --- switch settings -------------------------------------------------------------------------------------


def _is_off_path(case: FactIndex, setting: SwitchSetting) -> bool:
    """Return whether a setting concerns only ports and VLANs that the cluster is known not to use."""
    if not setting.subjects or not _is_working_cluster(case):
        return False
    cabling = case.derived(ClusterPorts)
    if not cabling.attachments or not all(entry.ends and entry.vlan for entry in cabling.attachments):
        return False
    vlans = {entry.vlan for entry in cabling.attachments}
    used = {vlan_subject(int(vlan)) for vlan in vlans if vlan.isdecimal()}
    on_path = used_ports(cabling)
    # The querier, the quorum server or another switch can be behind any port of the cluster's VLAN.
    has_other_peers = case.traffic.uses_multicast or case.traffic.qnetd_host or len(cabling.switches) > 1
    for name, port in cabling.index.ports(setting.switch).items():
        may_lead_to_peer = has_other_peers and any(may_carry(port, vlan) for vlan in vlans)
        if (setting.switch, name) in on_path or may_lead_to_peer:
            used.update((name, *port.members))
    return used.isdisjoint(setting.subjects)


def _has_no_effect(case: FactIndex, setting: SwitchSetting) -> bool:
    """Return whether the nodes would already have logged any effect of a setting on the cluster."""
    if setting.selection is Selection.LOAD or not case.derived(is_recorded_as_working):
        return False
    if setting.selection is Selection.SIZE:
        return case.traffic.transport == "knet"  # Only kronosnet probes the MTU of its paths.
    if setting.selection is Selection.SENDER or case.traffic.is_unicast:
        return True
    return setting.selection is Selection.UNKNOWN and case.derived(proven_multicast_period_s) is not None


# --- link-layer rules ------------------------------------------------------------------------------------


def _unmatched_rules(case: FactIndex) -> set[Place | None]:
    """Return the lines of the firewall rules that no packet of a working cluster can match."""
    if not _is_working_cluster(case):
        return set()
    packets = case.derived(_cluster_packets)
    matched: set[Place | None] = set()
    evaluated: set[Place | None] = set()
    for firewall in case.all(FirewallRules):
        interfaces = _path_interfaces(case, firewall.where)
        if not interfaces:
            continue
        for line, chain, rule in _listed_rules(firewall):
            place = firewall.at and replace(firewall.at, line=line)
            evaluated.add(place)
            if _may_see(chain, rule, interfaces) and any(_may_match(rule, values) for values in packets):
                matched.add(place)
    return evaluated - matched


def _listed_rules(firewall: FirewallRules) -> Iterator[tuple[int, Chain, FirewallRule]]:
    """Yield each rule and each drop policy, with its input line and its chain."""
    for table in firewall.listing.tables:
        for chain in table.chains.values():
            for rule in chain.rules if chain.accepts else (chain.policy, *chain.rules):
                yield table.rules[rule.line - 1].line, chain, rule


def _path_interfaces(case: FactIndex, host: str) -> set[str]:
    """Return the interfaces that the cluster's frames can cross on a host, or none if that is unknown."""
    names: set[str] = set()
    for path in case.derived(cluster_paths):
        if path.host.name != host:
            continue
        if not path.stack or any(layer.kind in {*TUNNELS, "openvswitch"} for layer in path.stack):
            return set()
        for layer in path.stack:
            names.add(layer.name)
            # A guest can be the querier or the quorum server.
            if case.traffic.uses_multicast or not path.link:
                names.update(port.name for port in path.host.members(layer))
    return names


def _may_see(chain: Chain, rule: FirewallRule, interfaces: set[str]) -> bool:
    if chain.devices and interfaces.isdisjoint(chain.devices):
        return False
    names = ("", *interfaces)  # In some hooks, a frame has no incoming or no outgoing interface.
    return rule.can_match(Field.IN_INTERFACE, names) and rule.can_match(Field.OUT_INTERFACE, names)


def _may_match(rule: FirewallRule, values: _Values) -> bool:
    return all(rule.can_match(field, possible) for field, possible in values.items())


def _cluster_packets(case: FactIndex) -> list[_Values]:
    """Return the known fields of each kind of packet between any nodes, because a bridge can forward them."""
    hosts = dict.fromkeys(path.host.name for path in case.derived(cluster_paths))
    flows = [flow for host in hosts for flow in host_flows(case, host)]
    packets = [_known_fields(flow) for flow in flows]
    # The addresses of queries and of neighbour discovery are unknown.
    if case.traffic.uses_multicast:
        packets.append({Field.PROTOCOL: (IGMP,)})
    if any(flow.version == 6 for flow in flows):
        packets.append({Field.PROTOCOL: (ICMPV6,)})
    return packets or [{}]


def _known_fields(flow: HostFlow) -> _Values:
    values: _Values = {Field.PROTOCOL: (PROTOCOLS[flow.protocol],)}
    for field, address in ((Field.SOURCE, flow.source), (Field.DESTINATION, flow.destination)):
        if address:
            values[field] = (int(ip_address(address)),)
    for field, port in (
        (Field.SOURCE_PORT, flow.source_port),
        (Field.SOURCE_PORT_BYTES, flow.source_port),
        (Field.DESTINATION_PORT, flow.destination_port),
        (Field.DESTINATION_PORT_BYTES, flow.destination_port),
    ):
        if port is not None and port != EPHEMERAL_PORT:
            values[field] = (port,)
    return values
