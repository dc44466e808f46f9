"""Checks on host output: captures, memberships, kernel settings, corosync and firewalls."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from ipaddress import ip_address

from multicast_harness.diagnostics.diagnosis.fact_index import Complaint
from multicast_harness.diagnostics.diagnosis.facts import (
    ClusterLink,
    Fact,
    Filtered,
    GroupArrived,
    GroupJoined,
    HostAddress,
    HostFilter,
    InterfaceMtu,
    JoinRefused,
    KernelSetting,
    NothingHeard,
    Pinged,
    ProbeFigures,
    ReversePathDrops,
    Totem,
    TotemLogged,
    TotemSettings,
    TunnelGroup,
)
from multicast_harness.diagnostics.diagnosis.findings import Found, found, names
from multicast_harness.diagnostics.diagnosis.firewalls import drops, interfaces_of_cluster
from multicast_harness.diagnostics.diagnosis.probe_findings import never_came
from multicast_harness.net.protocols.probes.program import Cast

_STRICT = 1
"""rp_filter 1 drops packets whose reply would use another interface. Mode 2 accepts any return route."""
_USUAL_MTU = 1500
_BY_UNICAST = frozenset({"udpu", "knet"})
_OMPING = "232.43.211.234"
"""omping's default group."""


def _own(case: Complaint) -> frozenset[str]:
    """Return the addresses of the reporting hosts. Their own datagrams do not count as arrivals."""
    addresses = {one.address.partition("/")[0] for one in case.all(HostAddress)}
    return frozenset(addresses | {one.where for one in case.all(ProbeFigures)})


def arrived_and_not_heard(case: Complaint) -> Found | None:
    """Find groups whose datagrams appear in a host's capture but did not reach its socket."""
    own = _own(case)
    shown: list[Fact] = []
    groups: list[str] = []
    for one in case.all(GroupArrived):
        deaf = [] if one.source in own else list(_deaf(case, one))
        if deaf:
            groups.append(one.group)
            shown += [one, *deaf]
    return found(
        f"datagrams for {names(groups)} reached the interface, but no application received them",
        dict.fromkeys(shown),
    )


def _deaf(case: Complaint, arrived: GroupArrived) -> Iterable[Fact]:
    for listened in case.all(NothingHeard):
        if listened.group == arrived.group and case.alike(listened.where, arrived.where):
            yield listened
    for one in case.all(ProbeFigures):
        group = one.group or (_OMPING if one.tool == "omping" else "")
        lost = one.cast is Cast.MULTICAST and one.sent and not one.received
        if lost and group == arrived.group and case.alike(one.where, arrived.where):
            yield one


def joined_elsewhere(case: Complaint) -> Found | None:
    """Find groups joined on an interface other than the cluster's or the one where their traffic arrives."""
    wrong: list[Fact] = []
    texts: list[str] = []
    for joined in case.all(GroupJoined):
        seen = {
            one.interface for one in case.all(GroupArrived) if one.group == joined.group and one.interface
        }
        right = seen or set(interfaces_of_cluster(case, joined.where))
        on = {one.interface for one in case.all(GroupJoined) if one.group == joined.group}
        if right and not right & on and joined.interface != "lo":
            wrong.append(joined)
            right_one = names(sorted(right))
            texts.append(
                f"{joined.group} is joined on {joined.interface}, but its traffic arrives on {right_one}"
            )
    return found("; ".join(dict.fromkeys(texts)), wrong)


def strict_reverse_path(case: Complaint) -> Found | None:
    """Find interfaces with strict reverse path filtering."""
    strict = [one for one in case.all(KernelSetting) if one.name == "rp_filter" and one.value == _STRICT]
    return found(f"rp_filter is 1 for {names(one.interface or 'a host' for one in strict)}", strict)


def reverse_path_dropped(case: Complaint) -> Found | None:
    """Find hosts whose reverse path filter has dropped packets."""
    drops = [one for one in case.all(ReversePathDrops) if one.packets]
    counts = names(f"{one.packets} packets" + (f" on {one.where}" if one.where else "") for one in drops)
    return found(f"rp_filter has dropped {counts}", drops)


def group_arrived(case: Complaint) -> Found | None:
    """Find multicast from other hosts that reached a host's interface."""
    own = _own(case)
    came = [one for one in case.all(GroupArrived) if one.source not in own]
    sources = names(one.source for one in came)
    return found(f"datagrams for {names(one.group for one in came)} arrived from {sources}", came)


def _logged(case: Complaint, *what: Totem) -> tuple[TotemLogged, ...]:
    return tuple(one for one in case.all(TotemLogged) if one.what in what)


def totem_lost_multicast(case: Complaint) -> Found | None:
    """Detect that corosync failed to receive multicast while its token kept circulating."""
    lost = _logged(case, Totem.RETRANSMITS, Totem.DEAF) if _logged(case, Totem.DEAF) else ()
    return found(f"corosync {names(event.what.description for event in lost)}", lost)


def totem_asks_again(case: Complaint) -> Found | None:
    """Detect corosync retransmit requests that are not accompanied by a receive failure."""
    again = _logged(case, Totem.RETRANSMITS) if not _logged(case, Totem.DEAF) else ()
    return found(f"corosync {names(event.what.description for event in again)}", again)


def totem_lost_its_token(case: Complaint) -> Found | None:
    """Detect that corosync lost its token without logging any multicast loss."""
    lost = _logged(case, Totem.RING_LOST) if not _logged(case, Totem.RETRANSMITS, Totem.DEAF) else ()
    return found("corosync lost its token", lost)


def totem_disagrees(case: Complaint) -> Found | None:
    """Detect that corosync reaches some nodes but cannot agree with them on the membership."""
    return found(f"corosync {Totem.DISAGREES.description}", _logged(case, Totem.DISAGREES))


def totem_lost_a_link(case: Complaint) -> Found | None:
    """Detect that a kronosnet link stopped responding."""
    return found(f"corosync {Totem.LINK_DOWN.description}", _logged(case, Totem.LINK_DOWN))


def totem_cannot_form(case: Complaint) -> Found | None:
    """Detect that corosync logged that it cannot form a cluster."""
    return found("corosync cannot form a cluster", _logged(case, Totem.CANNOT_FORM))


def totem_is_on_loopback(case: Complaint) -> Found | None:
    """Detect that corosync is bound to 127.0.0.1."""
    links = [one for one in case.all(ClusterLink) if one.address.startswith("127.")]
    return found("corosync is bound to 127.0.0.1", (*_logged(case, Totem.LOOPBACK), *links))


def totem_was_not_scheduled(case: Complaint) -> Found | None:
    """Detect that a host was too busy to schedule corosync."""
    return found("corosync was not scheduled in time", _logged(case, Totem.BLOCKED))


def totem_goes_by_unicast(case: Complaint) -> Found | None:
    """Detect that the cluster uses a transport that needs no multicast."""
    settings = [one for one in case.all(TotemSettings) if one.transport in _BY_UNICAST]
    return found(f"corosync's transport is {names(one.transport for one in settings)}", settings)


def totem_mtu_too_large(case: Complaint) -> Found | None:
    """Detect that corosync's netmtu exceeds the MTU of a cluster interface."""
    mtus = [one for one in case.all(InterfaceMtu) if one.interface in _cluster_interfaces(case)]
    for settings in case.all(TotemSettings):
        small = [one for one in mtus if settings.mtu is not None and one.mtu < settings.mtu]
        if small:
            text = f"netmtu is {settings.mtu}, but the MTU of {small[0].interface} is {small[0].mtu}"
            return found(text, (settings, *small))
    return None


def _cluster_interfaces(case: Complaint) -> set[str]:
    hosts = dict.fromkeys(one.where for one in case.all(HostAddress))
    return {name for host in hosts for name in interfaces_of_cluster(case, host)}


def long_pings_lost(case: Complaint) -> Found | None:
    """Find pings of a size used by hosts or corosync that were all lost while shorter packets arrived."""
    wide = [one.mtu for one in case.all(InterfaceMtu) if one.interface != "lo"]
    wide += [one.mtu for one in case.all(TotemSettings) if one.mtu is not None]
    came = [one.size for one in case.all(Pinged) if one.received]
    came += [one.size or 0 for one in case.all(ProbeFigures) if one.received]
    lost = [
        one
        for one in case.all(Pinged)
        if one.sent and not one.received and min(came, default=one.size) < one.size
        if one.size <= max(wide, default=_USUAL_MTU)
    ]
    sizes = names(f"{one.size} bytes" for one in lost)
    peers = names(one.peer for one in lost)
    return found(f"pings of {sizes} to {peers} were lost, but smaller packets were delivered", lost)


def totem_mtu_is_jumbo(case: Complaint) -> Found | None:
    """Detect a netmtu above the usual MTU when no interface is known to support jumbo frames."""
    large = [one for one in case.all(TotemSettings) if one.mtu is not None and one.mtu > _USUAL_MTU]
    wide = any(one.mtu > _USUAL_MTU and one.interface != "lo" for one in case.all(InterfaceMtu))
    return found(f"netmtu is {names(str(one.mtu) for one in large)}", () if wide else large)


def tunnel_floods_by_group(case: Complaint) -> Found | None:
    """Find VXLANs that flood through a multicast group of the underlay network."""
    tunnels = case.all(TunnelGroup)
    each = names(f"{one.interface or 'a VXLAN'} to {one.group}" for one in tunnels)
    return found(f"VXLAN flooding depends on a multicast group in the underlay network: {each}", tunnels)


def tunnel_joins_on_a_port(case: Complaint) -> Found | None:
    """Find VXLANs that joined their group on a bridge port, whose packets all go to the bridge."""
    wrong = [
        (one, port) for one in case.all(TunnelGroup) if (port := _port_of_bridge(case, one.where, one.via))
    ]
    texts = (
        f"{one.interface or 'a VXLAN'} uses {one.via}, which is a port of {port.bridge}"
        for one, port in wrong
    )
    return found(names(texts), [fact for pair in wrong for fact in pair])


def joined_on_a_port(case: Complaint) -> Found | None:
    """Find groups that a program joined on a bridge port, whose packets all go to the bridge."""
    of_tunnels = {one.group for one in case.all(TunnelGroup)}
    wrong = [
        (one, port)
        for one in case.all(GroupJoined)
        if one.group not in of_tunnels and (port := _port_of_bridge(case, one.where, one.interface))
    ]
    texts = (
        f"{one.group} is joined on {one.interface}, which is a port of {port.bridge}" for one, port in wrong
    )
    return found(names(texts), [fact for pair in wrong for fact in pair])


def _port_of_bridge(case: Complaint, host: str, interface: str) -> InterfaceMtu | None:
    """Return the fact showing that a host's interface is a bridge port, or None."""
    ports = (one for one in case.all(InterfaceMtu) if one.bridge and one.interface == interface)
    return next((one for one in ports if interface and case.alike(one.where, host)), None)


def joins_were_refused(case: Complaint) -> Found | None:
    """Find programs that reported that the kernel rejected a join."""
    refused = case.all(JoinRefused)
    at = names(one.where for one in refused) or "a host"
    groups = names(one.group for one in refused) or "a group"
    return found(f"the kernel on {at} rejected a join for {groups}: no buffer space available", refused)


def memberships_are_at_their_limit(case: Complaint) -> Found | None:
    """Find a host that has joined at least as many groups as the per-socket limit."""
    limits = [one for one in case.all(KernelSetting) if one.name == "igmp_max_memberships"]
    for limit in limits:
        joined = [
            one
            for one in case.all(GroupJoined)
            if case.alike(one.where, limit.where) and ip_address(one.group).version == 4
        ]
        if len(joined) >= limit.value > 0:
            text = f"the host has joined {len(joined)} groups, and the limit per socket is {limit.value}"
            return found(text, (limit, *joined))
    return None


# --- firewalls -------------------------------------------------------------------------------------------


def filter_drops_igmp(case: Complaint) -> Found | None:
    """Find host firewalls that drop IGMP."""
    return _drops(case, Filtered.IGMP)


def filter_drops_multicast(case: Complaint) -> Found | None:
    """Find host firewalls that drop multicast."""
    return _drops(case, Filtered.MULTICAST)


def filter_drops_reports(case: Complaint) -> Found | None:
    """Find host firewalls that drop outgoing membership reports."""
    return _drops(case, Filtered.REPORTS)


def filter_drops_sent(case: Complaint) -> Found | None:
    """Find host firewalls that drop outgoing traffic to the cluster's group."""
    return _drops(case, Filtered.SENT)


def filter_drops_probe(case: Complaint) -> Found | None:
    """Find host firewalls that drop omping's multicast but accept the cluster's."""
    figures = [one for one in case.all(ProbeFigures) if one.tool == "omping" and one.cast is Cast.MULTICAST]
    if not figures or any(one.received for one in figures) or _filters(case, Filtered.MULTICAST, True):
        return None
    return _drops(case, Filtered.PROBE)


def filter_may_drop_igmp(case: Complaint) -> Found | None:
    """Find host firewalls that may drop IGMP, depending on information missing from the input."""
    filters = _filters(case, Filtered.IGMP, None)
    return found(_rules(filters, "may drop"), filters)


def never_came_or_may_be_dropped(case: Complaint) -> Found | None:
    """Find peers whose multicast never arrived, and mention any firewall that may drop it."""
    lost = never_came(case)
    filters = _filters(case, Filtered.MULTICAST, None)
    if lost is None or not filters:
        return lost
    return found(f"{lost.text}; {_rules(filters, 'may drop')}", (*lost.facts, *filters))


def filter_lets_igmp(case: Complaint) -> Found | None:
    """Find host firewalls that drop IGMP in general but accept it from the cluster."""
    return _lets_in(case, Filtered.IGMP)


def filter_lets_multicast(case: Complaint) -> Found | None:
    """Find host firewalls that drop multicast in general but accept it from the cluster."""
    return _lets_in(case, Filtered.MULTICAST)


def _lets_in(case: Complaint, what: Filtered) -> Found | None:
    filters = _filters(case, what, False)
    spared = names(
        one.interface or one.network for each in filters for one in each.origins if one.drops is False
    )
    at = names(one.where for one in filters) or "a host"
    return found(f"{at} accepts packets from {spared or 'the cluster'}", filters)


def _filters(case: Complaint, what: Filtered, sure: bool | None) -> list[HostFilter]:
    of_it = [one for one in case.all(HostFilter) if one.drops is what and one.family is case.family]
    return [one for one in of_it if drops(case, one) is sure]


def _drops(case: Complaint, what: Filtered) -> Found | None:
    filters = _filters(case, what, True)
    return found(_rules(filters, "drops"), filters)


def _rules(filters: Sequence[HostFilter], does: str) -> str:
    """Describe the effect of the firewalls, quoting the responsible rules or policies."""
    rules = "; ".join(dict.fromkeys(one.words for one in filters))
    at = names(one.where for one in filters) or "a host"
    return f"{at} {does} {names(one.what for one in filters)}: {rules}"
