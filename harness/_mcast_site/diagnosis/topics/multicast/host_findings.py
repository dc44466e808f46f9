"""Checks on host output: captures, memberships, kernel settings, corosync and firewalls."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from ipaddress import ip_address

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.diagnosis.rule_types import Find
from _mcast_site.diagnosis.traffic import UNICAST_TRANSPORTS
from _mcast_site.facts.canonical import is_loopback
from _mcast_site.facts.cluster import ClusterLink, ClusterSeen, Totem, TotemLogged, TotemSettings
from _mcast_site.facts.host_filters import Filtered, HostFilter
from _mcast_site.facts.host_multicast import (
    STRICT_RP_FILTER,
    GroupArrived,
    GroupJoined,
    HostAddress,
    InterfaceMtu,
    JoinRefused,
    KernelSetting,
    ReversePathDrops,
    TunnelGroup,
)
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.patterns import ProbeFigures
from _mcast_site.facts.probes import NothingHeard, Pinged
from _mcast_site.model.devices import STANDARD_MTU
from ..firewall.firewall_advice import with_advice
from ..firewall.firewalls import drops_cluster_traffic, host_filters, is_superseded
from ..firewall.flows import cluster_interfaces
from ..hosts.host_paths import has_known_path
from .probe_findings import find_total_loss
from .switch_findings import find_active_queriers, find_local_querier_enabled, find_snooping_disabled

_OMPING_GROUP = "232.43.211.234"
"""The default multicast group of omping."""


def _local_addresses(case: FactIndex) -> frozenset[str]:
    """Return the addresses of the hosts whose output is being diagnosed.

    Datagrams from these addresses do not count as multicast received from the network.
    """
    addresses = {host_address.ip for host_address in case.all(HostAddress)}
    return frozenset(addresses | {result.where for result in case.all(ProbeFigures)})


def find_loss_inside_host(case: FactIndex) -> RuleFinding | None:
    """Find groups whose datagrams appear in a host's packet capture but did not reach the
    receiving socket.
    """
    own = _local_addresses(case)
    shown: list[Fact] = []
    groups: list[str] = []
    for stream in case.all(GroupArrived):
        receivers = [] if stream.source in own else list(_receivers_without_data(case, stream))
        if receivers:
            groups.append(stream.group)
            shown += [stream, *receivers]
    return make_finding(
        f"datagrams for {join_names(groups)} reached the interface, but no application received them",
        dict.fromkeys(shown),
    )


def _receivers_without_data(case: FactIndex, arrived: GroupArrived) -> Iterable[Fact]:
    for listened in case.all(NothingHeard):
        if listened.group == arrived.group and case.may_be_same_host(listened.where, arrived.where):
            yield listened
    for result in case.all(ProbeFigures):
        group = result.group or (_OMPING_GROUP if result.tool == "omping" else "")
        lost = result.cast is AnswerCast.MULTICAST and result.sent and not result.received
        if lost and group == arrived.group and case.may_be_same_host(result.where, arrived.where):
            yield result


def find_join_on_wrong_interface(case: FactIndex) -> RuleFinding | None:
    """Find multicast groups that a host joined on the wrong interface.

    The correct interface is the interface on which the group's traffic arrives. If that is unknown, it is the
    cluster's interface. The flows of other applications have a separate check.
    """
    wrong: list[Fact] = []
    texts: list[str] = []
    for joined in () if case.traffic.flows else case.all(GroupJoined):
        if has_known_path(case, joined.where) and joined.group not in {
            link.group for link in case.traffic.links
        }:
            continue  # Programs other than corosync may use other interfaces on purpose.
        seen = {
            stream.interface
            for stream in case.all(GroupArrived)
            if stream.group == joined.group and stream.interface
        }
        right = seen or set(cluster_interfaces(case, joined.where))
        on = {
            membership.interface for membership in case.all(GroupJoined) if membership.group == joined.group
        }
        if right and not right & on and joined.interface != "lo":
            wrong.append(joined)
            expected = join_names(sorted(right))
            texts.append(
                f"{joined.group} is joined on {joined.interface}, but its traffic arrives on {expected}"
            )
    return make_finding("; ".join(dict.fromkeys(texts)), wrong)


def find_strict_rp_filter(case: FactIndex) -> RuleFinding | None:
    """Find interfaces with strict reverse path filtering, on hosts whose routes cannot be checked."""
    strict = [
        setting
        for setting in case.all(KernelSetting)
        if setting.name == "rp_filter"
        and setting.value == STRICT_RP_FILTER
        and not has_known_path(case, setting.where)
    ]
    return make_finding(
        f"rp_filter is 1 for {join_names(setting.interface or 'a host' for setting in strict)}", strict
    )


def find_rp_filter_drops(case: FactIndex) -> RuleFinding | None:
    """Find hosts whose reverse path filter has dropped packets, and whose routes cannot be checked."""
    drops = [
        counter
        for counter in case.all(ReversePathDrops)
        if counter.packets and not has_known_path(case, counter.where)
    ]
    counts = join_names(
        f"{counter.packets} packets" + (f" on {counter.where}" if counter.where else "") for counter in drops
    )
    return make_finding(f"rp_filter has dropped {counts}", drops)


def find_captured_multicast(case: FactIndex) -> RuleFinding | None:
    """Find multicast from other hosts that reached a host's interface."""
    own = _local_addresses(case)
    delivered = [stream for stream in case.all(GroupArrived) if stream.source not in own]
    sources = join_names(stream.source for stream in delivered)
    return make_finding(
        f"datagrams for {join_names(stream.group for stream in delivered)} arrived from {sources}", delivered
    )


def _logged(case: FactIndex, *kinds: Totem) -> tuple[TotemLogged, ...]:
    return tuple(event for event in case.totem_events if event.what in kinds)


def _describe_loss(case: FactIndex, events: Iterable[TotemLogged]) -> str:
    text = f"corosync {join_names(event.what.description for event in events)}"
    return text.replace("multicast", "messages") if case.traffic.is_unicast else text


def find_corosync_multicast_loss(case: FactIndex) -> RuleFinding | None:
    """Detect that corosync failed to receive multicast while its token kept circulating."""
    lost = _logged(case, Totem.RETRANSMITS, Totem.DEAF) if _logged(case, Totem.DEAF) else ()
    failures_first = sorted(lost, key=lambda event: event.what is not Totem.DEAF)
    return make_finding(_describe_loss(case, lost), failures_first)


def find_corosync_retransmits(case: FactIndex) -> RuleFinding | None:
    """Detect corosync retransmit requests that are not accompanied by a receive failure."""
    again = _logged(case, Totem.RETRANSMITS) if not _logged(case, Totem.DEAF) else ()
    return make_finding(_describe_loss(case, again), again)


def find_corosync_token_loss(case: FactIndex) -> RuleFinding | None:
    """Detect that corosync lost its token without logging any multicast loss or a failed link."""
    others = _logged(case, Totem.RETRANSMITS, Totem.DEAF, Totem.LINK_DOWN)
    lost = () if others else _logged(case, Totem.RING_LOST)
    return make_finding("corosync lost its token", lost)


def find_corosync_membership_conflict(case: FactIndex) -> RuleFinding | None:
    """Detect that corosync reaches some nodes but cannot agree with them on the cluster membership."""
    return make_finding(f"corosync {Totem.DISAGREES.description}", _logged(case, Totem.DISAGREES))


def find_corosync_link_down(case: FactIndex) -> RuleFinding | None:
    """Detect that a kronosnet link stopped responding."""
    return make_finding(f"corosync {Totem.LINK_DOWN.description}", _logged(case, Totem.LINK_DOWN))


def find_corosync_scheduling_pause(case: FactIndex) -> RuleFinding | None:
    """Detect that a host was too busy to schedule corosync."""
    return make_finding("corosync was not scheduled in time", _logged(case, Totem.BLOCKED))


def find_cluster_formation_failure(case: FactIndex) -> RuleFinding | None:
    """Detect that corosync logged that it cannot form a cluster."""
    return make_finding("corosync cannot form a cluster", _logged(case, Totem.CANNOT_FORM))


def find_corosync_on_loopback(case: FactIndex) -> RuleFinding | None:
    """Detect that corosync is bound to a loopback address."""
    links = [link for link in case.all(ClusterLink) if is_loopback(link.address)]
    return make_finding("corosync is bound to a loopback address", (*_logged(case, Totem.LOOPBACK), *links))


def find_unicast_transport(case: FactIndex) -> RuleFinding | None:
    """Detect that the cluster uses a transport that needs no multicast."""
    settings = [config for config in case.all(TotemSettings) if config.transport in UNICAST_TRANSPORTS]
    return make_finding(
        f"corosync's transport is {join_names(config.transport for config in settings)}", settings
    )


def find_oversized_netmtu(case: FactIndex) -> RuleFinding | None:
    """Detect that corosync's netmtu exceeds the MTU of a cluster interface."""
    names = _cluster_interfaces(case)
    mtus = [port for port in case.all(InterfaceMtu) if port.interface in names]
    for settings in case.all(TotemSettings):
        small = [port for port in mtus if settings.mtu is not None and port.mtu < settings.mtu]
        if small:
            text = f"netmtu is {settings.mtu}, but the MTU of {small[0].interface} is {small[0].mtu}"
            return make_finding(text, (settings, *small))
    return None


def _cluster_interfaces(case: FactIndex) -> set[str]:
    hosts = dict.fromkeys(host_address.where for host_address in case.all(HostAddress))
    return {name for host in hosts for name in cluster_interfaces(case, host)}


def find_large_ping_loss(case: FactIndex) -> RuleFinding | None:
    """Detect that large pings were all lost while smaller pings arrived.

    Only packet sizes that the hosts or corosync actually use are considered.
    """
    mtus = [port.mtu for port in case.all(InterfaceMtu) if port.interface != "lo"]
    mtus += [config.mtu for config in case.all(TotemSettings) if config.mtu is not None]
    delivered = [ping.size for ping in case.all(Pinged) if ping.received]
    delivered += [result.size or 0 for result in case.all(ProbeFigures) if result.received]
    lost = [
        ping
        for ping in case.all(Pinged)
        if ping.sent and not ping.received and min(delivered, default=ping.size) < ping.size
        if ping.size <= max(mtus, default=STANDARD_MTU)
    ]
    sizes = join_names(f"{ping.size} bytes" for ping in lost)
    peers = join_names(ping.peer for ping in lost)
    return make_finding(f"pings of {sizes} to {peers} were lost, but smaller packets were delivered", lost)


def find_jumbo_netmtu(case: FactIndex) -> RuleFinding | None:
    """Detect that corosync's ``netmtu`` exceeds the standard Ethernet MTU.

    The check applies only if no interface is known to support jumbo frames.
    """
    large = [
        config for config in case.all(TotemSettings) if config.mtu is not None and config.mtu > STANDARD_MTU
    ]
    wide = any(port.mtu > STANDARD_MTU and port.interface != "lo" for port in case.all(InterfaceMtu))
    return make_finding(f"netmtu is {join_names(str(config.mtu) for config in large)}", () if wide else large)


def find_multicast_vxlans(case: FactIndex) -> RuleFinding | None:
    """Find VXLANs that flood through a multicast group of the underlay network."""
    tunnels = case.all(TunnelGroup)
    description = join_names(f"{tunnel.interface or 'a VXLAN'} to {tunnel.group}" for tunnel in tunnels)
    return make_finding(
        f"VXLAN flooding depends on a multicast group in the underlay network: {description}", tunnels
    )


def find_vxlan_on_bridge_port(case: FactIndex) -> RuleFinding | None:
    """Find VXLANs that joined their multicast group on a bridge port instead of on the bridge.

    Such a join receives no traffic, because the bridge intercepts all packets that arrive on its ports.
    """
    wrong = [
        (tunnel, port)
        for tunnel in case.all(TunnelGroup)
        if (port := _port_of_bridge(case, tunnel.where, tunnel.via))
    ]
    texts = (
        f"{tunnel.interface or 'a VXLAN'} uses {tunnel.via}, which is a port of {port.bridge}"
        for tunnel, port in wrong
    )
    return make_finding(join_names(texts), [fact for pair in wrong for fact in pair])


def find_join_on_bridge_port(case: FactIndex) -> RuleFinding | None:
    """Find multicast groups that a program joined on a bridge port instead of on the bridge.

    Such a join receives no traffic, because the bridge intercepts all packets that arrive on its ports.
    """
    of_tunnels = {tunnel.group for tunnel in case.all(TunnelGroup)}
    wrong = [
        (membership, port)
        for membership in case.all(GroupJoined)
        if membership.group not in of_tunnels
        and (port := _port_of_bridge(case, membership.where, membership.interface))
    ]
    texts = (
        f"{membership.group} is joined on {membership.interface}, which is a port of {port.bridge}"
        for membership, port in wrong
    )
    return make_finding(join_names(texts), [fact for pair in wrong for fact in pair])


def _port_of_bridge(case: FactIndex, host: str, interface: str) -> InterfaceMtu | None:
    """Return the fact showing that a host's interface is a bridge port, or None."""
    ports = (port for port in case.all(InterfaceMtu) if port.bridge and port.interface == interface)
    return next((port for port in ports if interface and case.may_be_same_host(port.where, host)), None)


def find_rejected_joins(case: FactIndex) -> RuleFinding | None:
    """Find multicast group joins that a host's kernel rejected, according to program output."""
    refused = case.all(JoinRefused)
    at = join_names(join.where for join in refused) or "a host"
    groups = join_names(join.group for join in refused) or "a group"
    return make_finding(
        f"the kernel on {at} rejected a join for {groups}: no buffer space available", refused
    )


def find_membership_limit_reached(case: FactIndex) -> RuleFinding | None:
    """Find a host whose number of joined groups has reached the per-socket limit,
    ``igmp_max_memberships``.
    """
    limits = [setting for setting in case.all(KernelSetting) if setting.name == "igmp_max_memberships"]
    for limit in limits:
        joined = [
            membership
            for membership in case.all(GroupJoined)
            if case.may_be_same_host(membership.where, limit.where)
            and ip_address(membership.group).version == 4
        ]
        joined = list({(entry.group, entry.interface): entry for entry in joined}.values())
        if len(joined) >= limit.value > 0 and case.traffic.uses_multicast is not False:
            text = f"the host has joined {len(joined)} groups, and the limit per socket is {limit.value}"
            return make_finding(text, (limit, *joined))
    return None


# --- firewalls -------------------------------------------------------------------------------------------


def filter_drops(traffic: Filtered) -> Find:
    """Return a check that finds host firewalls that drop a kind of traffic."""
    return lambda case: _drops(case, traffic)


def filter_drops_known_queries(case: FactIndex) -> RuleFinding | None:
    """Find a firewall that drops IGMP, provided that the input shows a querier."""
    has_querier = find_local_querier_enabled(case) or find_active_queriers(case)
    return _drops(case, Filtered.IGMP) if has_querier else None


def filter_drops_probe(case: FactIndex) -> RuleFinding | None:
    """Find host firewalls that drop omping's multicast but accept the cluster's multicast."""
    figures = [
        result
        for result in case.all(ProbeFigures)
        if result.tool == "omping" and result.cast is AnswerCast.MULTICAST
    ]
    if not figures or any(result.received for result in figures) or _filters(case, Filtered.MULTICAST, True):
        return None
    return _drops(case, Filtered.PROBE)


def filter_may_drop_igmp(case: FactIndex) -> RuleFinding | None:
    """Find host firewalls that may drop IGMP, where the input lacks the information needed to be certain."""
    filters = _filters(case, Filtered.IGMP, None)
    return with_advice(case, make_finding(_describe_rules(filters, "may drop"), filters), filters)


def find_possible_firewall_loss(case: FactIndex) -> RuleFinding | None:
    """Find peers whose multicast never arrived, and mention any host firewall that may drop that traffic."""
    lost = find_total_loss(case)
    filters = _filters(case, Filtered.MULTICAST, None)
    if lost is None or not filters:
        return lost
    return make_finding(f"{lost.text}; {_describe_rules(filters, 'may drop')}", (*lost.facts, *filters))


def filter_accepts(traffic: Filtered) -> Find:
    """Return a check that finds firewalls that drop traffic in general but accept it from the cluster."""
    return lambda case: _accepts(case, traffic)


def _accepts(case: FactIndex, traffic: Filtered) -> RuleFinding | None:
    if _filters(case, traffic, True):
        return None  # A firewall that accepts the traffic is no evidence against another one that drops it.
    filters = _filters(case, traffic, False)
    accepted = join_names(
        origin.interface or origin.network
        for firewall in filters
        for origin in firewall.origins
        if origin.drops is False
    )
    at = join_names(firewall.where for firewall in filters) or "a host"
    return make_finding(f"{at} accepts packets from {accepted or 'the cluster'}", filters)


def _filters(case: FactIndex, traffic: Filtered, sure: bool | None) -> list[HostFilter]:
    matching = [
        firewall
        for firewall in case.derived(host_filters)
        if firewall.drops is traffic and firewall.family is case.family and not is_superseded(case, firewall)
    ]
    return [firewall for firewall in matching if drops_cluster_traffic(case, firewall) is sure]


def _drops(case: FactIndex, traffic: Filtered) -> RuleFinding | None:
    filters = _filters(case, traffic, True)
    if (
        traffic in {Filtered.IGMP, Filtered.REPORTS}
        and case.all(ClusterSeen)
        and find_snooping_disabled(case)
    ):
        return None  # without snooping, memberships do not affect forwarding
    hosts = {firewall.where for firewall in filters}
    site = FaultSite(host=hosts.pop()) if len(hosts) == 1 else None
    return with_advice(case, make_finding(_describe_rules(filters, "drops"), filters, site=site), filters)


def _describe_rules(filters: Sequence[HostFilter], does: str) -> str:
    """Describe the traffic that host firewalls drop, quoting the responsible rules or policies."""
    rules = "; ".join(dict.fromkeys(firewall.words for firewall in filters))
    at = join_names(firewall.where for firewall in filters) or "a host"
    is_plural = does == "drops" and len({firewall.where for firewall in filters} - {""}) > 1
    traffic = join_names(firewall.traffic for firewall in filters)
    return f"{at} {'drop' if is_plural else does} {traffic}: {rules}"
