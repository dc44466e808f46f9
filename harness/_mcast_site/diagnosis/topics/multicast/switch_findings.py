"""Checks on switch and listener output: queriers, snooping, group tables and flooding."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from _mcast.algorithms import group_by
from _mcast.net.protocols.listening.queriers import MAX_RESPONSE_S, QUERY_INTERVAL_S
from _mcast_site.diagnosis.cluster_ports import ClusterPorts
from _mcast_site.diagnosis.fact_index import FactIndex, is_unspecified_address
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.diagnosis.incidents.current_state import starved_nodes
from _mcast_site.facts.host_multicast import GroupFlooded, GroupReported, InterfaceMtu
from _mcast_site.facts.names import join_names
from _mcast_site.facts.patterns import MEMBERSHIP_S
from _mcast_site.facts.port_settings import TrunkLacks
from _mcast_site.facts.snooping import Members, QuerierSeen, RouterPorts, Snooping, TableOverflow, in_vlan
from ..hosts.host_paths import cluster_paths, has_known_path
from .bridge_queriers import failed_ring_hooks, queries_cluster
from .probe_findings import is_link_local_alias


def find_missing_querier(case: FactIndex) -> RuleFinding | None:
    """Find evidence that a VLAN has no querier, unless another fact shows a querier in that VLAN."""
    vlans = {querier.vlan for querier in case.queriers}
    unclear = set(case.unclear_vlans)
    missing = [
        absence for absence in case.missing_queriers if absence.vlan not in vlans and absence not in unclear
    ]
    texts = []
    for absence in missing:
        text = "there is no querier"
        if absence.configured:
            text = "a querier is configured but is not sending queries"
        elif absence.heard_for_s is not None:
            text = f"no query was received for {absence.heard_for_s:.0f} s"
        at = f" on {absence.where}" if absence.where else ""
        texts.append(f"{text}{in_vlan(absence.vlan)}{at}")
    return make_finding("; ".join(dict.fromkeys(texts)), missing)


def find_active_queriers(case: FactIndex) -> RuleFinding | None:
    """Find queriers that have an address, provided that no relevant VLAN is reported to have no querier."""
    queriers = case.queriers if not find_missing_querier(case) else ()
    known = join_names(f"{querier_label(querier)}{in_vlan(querier.vlan)}" for querier in queriers)
    return make_finding(f"there is a querier: {known}", queriers)


def querier_label(one: QuerierSeen) -> str:
    """Return a label for a querier, which is normally its address.

    If the switch does not report the address, the label names the switch port that leads to the querier.
    """
    return one.address or f"a device on port {one.port}"


def find_snooping_enabled(case: FactIndex) -> RuleFinding | None:
    """Find switches with snooping enabled."""
    enabled = _snooping_in_cluster_vlan(case)
    return make_finding(
        f"snooping is enabled on {join_names(switch.where or 'a switch' for switch in enabled)}", enabled
    )


def _snooping_in_cluster_vlan(case: FactIndex) -> list[Snooping]:
    """Return the snooping switches, without the VLANs and host bridges that the cluster does not use."""
    cabling, unused = case.derived(ClusterPorts), case.derived(_unused_bridges)
    return [
        switch
        for switch in case.snooping_switches
        if cabling.may_use(switch.vlan) and switch.where not in unused
    ]


def _unused_bridges(case: FactIndex) -> set[str]:
    """Return the nodes' bridges and other interfaces that lie outside the known paths, as "NAME of HOST"."""
    paths = () if case.traffic.flows or case.traffic.vrrp else case.derived(cluster_paths)
    unused = set()
    for host in {path.host.name: path.host for path in paths}.values():
        stacks = [path.stack for path in paths if path.host is host]
        used = {layer.name for stack in stacks for layer in stack}
        for interface in host.interfaces.values() if all(stacks) else ():
            if used.isdisjoint(layer.name for layer in host.stack(interface)):
                unused.add(f"{interface.name} of {host.name}")
    return unused


def find_local_querier_enabled(case: FactIndex) -> RuleFinding | None:
    """Find switches whose own querier is enabled, unless their status shows that it sends no queries."""
    inactive = {absence.where for absence in case.missing_queriers if absence.configured}
    querying = [
        switch
        for switch in case.all(Snooping)
        if queries_cluster(case, switch)
        and switch.where not in inactive
        and (switch.on is not False or switch.is_router)
        and switch.family is case.family
        and case.may_be_cluster_vlan(switch.vlan)
        and case.derived(ClusterPorts).may_use(switch.vlan)
    ]
    return make_finding(
        f"the querier is enabled on {join_names(switch.where or 'a switch' for switch in querying)}", querying
    )


def find_failed_querier_hooks(case: FactIndex) -> RuleFinding | None:
    """Find the querier lines that have no effect, if the cluster has a symptom and no other known querier."""
    if not case.has_symptoms or case.queriers or find_local_querier_enabled(case):
        return None
    hooks = failed_ring_hooks(case)
    text = f"on {join_names(hook.where for hook in hooks)}, {join_names(hook.describe() for hook in hooks)}"
    return make_finding(text, hooks)


def find_querier_not_configured(case: FactIndex) -> RuleFinding | None:
    """Find snooping switches whose querier is disabled, provided that no other querier is known."""
    if (
        case.queriers
        or find_local_querier_enabled(case)
        or find_linux_only_snooping(case)
        or find_local_querier_in_other_vlan(case)
    ):
        return None
    silent = [switch for switch in _snooping_in_cluster_vlan(case) if switch.querier is False]
    return make_finding(
        f"no querier is configured on {join_names(switch.where or 'a switch' for switch in silent)}", silent
    )


def find_snooping_disabled(case: FactIndex) -> RuleFinding | None:
    """Detect that snooping is disabled on all switches in the input."""
    settings = [
        switch for switch in case.all(Snooping) if switch.family is case.family and switch.on is not None
    ]
    if any(switch.on for switch in settings):
        return None
    return make_finding(
        f"snooping is disabled on {join_names(switch.where or 'the switch' for switch in settings)}", settings
    )


def find_flooding_switches(case: FactIndex) -> RuleFinding | None:
    """Detect that every snooping switch reports that it floods each VLAN that the cluster may use."""
    flooding = [switch for switch in case.snooping_switches if switch.floods]
    names = {switch.where for switch in flooding}
    vlans = {(switch.where, vlan) for switch in flooding for vlan in (switch.vlan, "")}
    if any(s.floods is False or (s.where, s.vlan) not in vlans for s in case.snooping_switches):
        return None
    return make_finding(f"{join_names(sorted(names)) or 'the switch'} floods all multicast", flooding)


def find_linux_only_snooping(case: FactIndex) -> RuleFinding | None:
    """Detect that the only known snooping switches are Linux bridges without their own querier."""
    if any(not switch.linux or queries_cluster(case, switch) for switch in case.snooping_switches):
        return None
    bridges = join_names(switch.where for switch in case.snooping_switches)
    return make_finding(
        f"the only device known to have snooping enabled is the Linux bridge {bridges}",
        case.snooping_switches,
    )


def find_missing_router_port(case: FactIndex) -> RuleFinding | None:
    """Find switches that have no router port in a VLAN without a known querier.

    A switch that is itself the querier needs no router port.
    """
    empty = [
        entry for entry in case.all(RouterPorts) if not entry.ports and entry.family in {None, case.family}
    ]
    others = {absence.vlan for absence in case.unclear_vlans} | {
        querier.vlan for querier in case.queriers_anywhere
    }
    empty = [
        entry
        for entry in empty
        if case.may_be_cluster_vlan(entry.vlan) and not (entry.vlan and entry.vlan in others)
    ]
    switches = join_names((entry.where or "a switch") + in_vlan(entry.vlan) for entry in empty)
    return make_finding(f"there is no router port on {switches}", empty)


def find_zero_source_queries(case: FactIndex) -> RuleFinding | None:
    """Find queries with the source address 0.0.0.0."""
    zero = [querier for querier in case.all(QuerierSeen) if querier.address == "0.0.0.0"]  # noqa: S104  not a bind address
    places = join_names((querier.where or "the network") + in_vlan(querier.vlan) for querier in zero)
    return make_finding(f"queries with source address 0.0.0.0 were seen on {places}", zero)


def find_zero_source_bridges(case: FactIndex) -> RuleFinding | None:
    """Find Linux bridges whose querier is enabled but sends from 0.0.0.0 instead of the bridge's address."""
    zero = [
        switch for switch in case.snooping_switches if switch.zero_source and queries_cluster(case, switch)
    ]
    return make_finding(
        f"the querier on {join_names(switch.where for switch in zero)} sends queries from 0.0.0.0", zero
    )


def find_long_query_interval(case: FactIndex) -> RuleFinding | None:
    """Find a query interval that is at least as long as a switch's membership interval."""
    for every_s, querier, switch in _query_intervals(case):
        if switch.membership_s is not None and every_s >= switch.membership_s:
            return _interval_mismatch(
                every_s, querier, switch, f"memberships on {{}} expire after {switch.membership_s:g} s"
            )
    return None


def find_interval_above_default_timeout(case: FactIndex) -> RuleFinding | None:
    """Find a query interval that is at least as long as the default membership interval.

    The check applies only if the switch's actual membership interval is unknown and the input shows symptoms
    of a fault, such as packet loss.
    """
    if not case.has_symptoms:
        return None
    for every_s, querier, switch in _query_intervals(case):
        if switch.membership_s is None and every_s >= MEMBERSHIP_S:
            usual = f"memberships on {{}} expire after {MEMBERSHIP_S:g} s, assuming the default timeout"
            return _interval_mismatch(every_s, querier, switch, usual)
    return None


def find_expiry_before_response(case: FactIndex) -> RuleFinding | None:
    """Find a switch whose memberships expire after the next query but before all hosts have had time to
    respond.
    """
    for every_s, querier, switch in _query_intervals(case):
        response_s = switch.response_s or MAX_RESPONSE_S
        if switch.membership_s is not None and every_s < switch.membership_s < every_s + response_s:
            ages = (
                f"hosts may take {response_s:g} s to respond, and memberships on {{}} expire after "
                f"{switch.membership_s:g} s"
            )
            return _interval_mismatch(every_s, querier, switch, ages)
    return None


def find_router_port_expiry(case: FactIndex) -> RuleFinding | None:
    """Find a switch whose router port timeout is no longer than the query interval.

    The router ports of such a switch expire before the next query arrives.
    """
    for every_s, querier, switch in _query_intervals(case):
        if switch.router_port_s and every_s >= switch.router_port_s and querier is not switch:
            return _interval_mismatch(
                every_s, querier, switch, f"router ports on {{}} expire after {switch.router_port_s:g} s"
            )
    return None


def find_short_membership_timeout(case: FactIndex) -> RuleFinding | None:
    """Find switches whose membership interval does not exceed the default query interval.

    The check applies only if the actual query interval is unknown and the input shows symptoms of a fault,
    such as packet loss.
    """
    if not case.has_symptoms or next(_query_intervals(case), None) is not None:
        return None
    early = [
        switch
        for switch in case.snooping_switches
        if switch.membership_s and switch.membership_s <= QUERY_INTERVAL_S
    ]
    at = join_names(switch.where or "the switch" for switch in early)
    shortest_s = min((switch.membership_s or 0 for switch in early), default=0)
    return make_finding(f"memberships on {at} expire after {shortest_s:g} s", early)


def _query_intervals(case: FactIndex) -> Iterator[tuple[float, Snooping | QuerierSeen, Snooping]]:
    """Yield a (query interval, querier, switch) tuple for each querier and snooping switch that share a VLAN.

    The longest query interval comes first.
    """
    intervals: list[tuple[float, Snooping | QuerierSeen]] = [
        (querier.interval_s, querier) for querier in case.queriers if querier.interval_s is not None
    ]
    intervals += [
        (switch.query_interval_s, switch)
        for switch in case.snooping_switches
        if queries_cluster(case, switch) and switch.query_interval_s is not None
    ]
    for every_s, querier in sorted(intervals, key=lambda pair: -pair[0]):
        for switch in case.snooping_switches:
            if not querier.vlan or not switch.vlan or querier.vlan == switch.vlan:
                yield every_s, querier, switch


def _interval_mismatch(
    every_s: float, querier: Snooping | QuerierSeen, switch: Snooping, ages: str
) -> RuleFinding | None:
    text = f"queries are sent every {every_s:g} s, but {ages.format(switch.where or 'the switch')}"
    return make_finding(text, dict.fromkeys((querier, switch)))


def find_competing_queriers(case: FactIndex) -> RuleFinding | None:
    """Find queriers that keep querying although another querier has a lower address."""
    losers = [querier for querier in case.queriers if querier.after_losing > 1]
    others = join_names(querier_label(querier) for querier in case.queriers if querier not in losers)
    text = (
        f"{join_names(querier_label(querier) for querier in losers)} keeps sending queries although "
        f"{others or 'another querier'} is also active"
    )
    return make_finding(text, losers)


def find_multiple_elected_queriers(case: FactIndex) -> RuleFinding | None:
    """Find a VLAN in which several devices each claim to be the querier."""
    own: dict[str, dict[str, QuerierSeen]] = {}
    for querier in case.queriers:
        if querier.own and querier.vlan and querier.where:
            own.setdefault(querier.vlan, {}).setdefault(querier.where, querier)
    for vlan, by_device in own.items():
        elected = tuple(by_device.values())
        if len({querier.address for querier in elected}) > 1:
            devices = join_names(f"{querier.where} ({querier_label(querier)})" for querier in elected)
            return make_finding(f"{devices} each claim to be the querier for VLAN {vlan}", elected)
    return None


def find_version_mismatch(case: FactIndex) -> RuleFinding | None:
    """Find a switch that does not support the IGMP or MLD version that the querier uses.

    Hosts send their membership reports in the querier's version.
    """
    for switch in case.snooping_switches:
        versions = [
            querier.version
            for querier in case.queriers
            if querier.version
            and not querier.own
            and (not querier.vlan or not switch.vlan or querier.vlan == switch.vlan)
        ]
        if switch.version is not None and versions and min(versions) > switch.version:
            family = switch.family.value
            at = f"{switch.where or 'the switch'}{in_vlan(switch.vlan)}"
            text = (
                f"the querier uses {family} version {min(versions)}, but {at} only supports up to "
                f"version {switch.version}"
            )
            return make_finding(
                text, (switch, *(querier for querier in case.queriers if querier.version == min(versions)))
            )
    return None


def find_unlearned_groups(case: FactIndex) -> RuleFinding | None:
    """Detect that the switches' group tables are not empty but contain none of the groups seen in IGMPv3
    reports.
    """
    known = {entry.group for entry in case.all(Members)}
    newest = [report for report in case.all(GroupReported) if (report.version or 0) > 2]
    if not known or any(report.group in known for report in newest):
        return None
    groups = join_names(report.group for report in newest)
    text = f"hosts sent version 3 reports for {groups}, but no group table has a matching entry"
    return make_finding(text, newest)


def find_vlan_missing_from_trunk(case: FactIndex) -> RuleFinding | None:
    """Find trunks that do not carry a VLAN that exists on the switch at the other end.

    The check does not apply if only multicast was lost.
    """
    if not case.has_symptoms or (case.pairs_with_outage and not case.unresponsive_peers):
        return None
    with_querier = {(switch.where.lower(), switch.vlan) for switch in case.all(Snooping)}
    missing = [
        (trunk, vlan)
        for trunk in case.all(TrunkLacks)
        for vlan in trunk.vlans
        if case.may_be_cluster_vlan(vlan)
        and any((word, vlan) in with_querier for word in trunk.to.lower().split())
    ]
    texts = (
        f"{trunk.port} on {trunk.where} ({trunk.to}) does not carry VLAN {vlan}" for trunk, vlan in missing
    )
    return make_finding(join_names(texts), (trunk for trunk, _ in missing))


def find_querier_in_other_vlan(case: FactIndex) -> RuleFinding | None:
    """Detect that one VLAN has a querier while another VLAN, or the cluster's VLAN, has none."""
    if case.unclear_vlans:
        return None
    with_querier = [querier for querier in case.queriers_anywhere if querier.vlan]
    queried = {querier.vlan for querier in with_querier}
    missing = [absence for absence in case.missing_queriers if absence.vlan and absence.vlan not in queried]
    text = f"VLAN {join_names(querier.vlan for querier in with_querier)} has a querier"
    if with_querier and case.vlans and not missing and not case.queriers and case.pairs_with_outage:
        return make_finding(
            f"{text}, but the cluster is in VLAN {join_names(sorted(case.vlans))}", with_querier
        )
    if not missing or not with_querier:
        return None
    return make_finding(
        f"{text}, but VLAN {join_names(absence.vlan for absence in missing)} has none",
        (*with_querier, *missing),
    )


def find_local_querier_in_other_vlan(case: FactIndex) -> RuleFinding | None:
    """Detect that the switches have a querier configured in another VLAN but not in the cluster's VLAN."""
    own = [
        switch
        for switch in case.all(Snooping)
        if (switch.on or switch.is_router) and switch.family is case.family and switch.vlan
    ]
    # The ports of the nodes show the cluster's VLAN if the hosts do not tag their frames.
    vlans = case.vlans or set(case.derived(ClusterPorts).link_vlans.values()) - {""}
    here = [switch for switch in own if switch.vlan in vlans]
    elsewhere = [switch for switch in own if switch.querier and switch not in here]
    candidates = [switch for switch in here if switch.querier is not False]
    has_loss = case.pairs_with_outage or (
        case.traffic.uses_multicast and starved_nodes(case.timeline, case.traffic)
    )
    if not any(switch.on for switch in here) or candidates or not elsewhere or case.queriers or not has_loss:
        return None
    text = (
        f"VLAN {join_names(switch.vlan for switch in elsewhere)} has a querier, but the cluster is in "
        f"VLAN {join_names(sorted(vlans))}, where no switch has a querier enabled"
    )
    return make_finding(text, (*elsewhere, *here))


def find_querier_in_other_network(case: FactIndex) -> RuleFinding | None:
    """Detect that all known queriers have addresses outside the cluster's network."""
    others = case.queriers_of_other_networks if case.pairs_with_outage and not case.queriers else ()
    queriers = join_names(f"{querier_label(querier)} in VLAN {querier.vlan}" for querier in others)
    return make_finding(
        f"the querier is {queriers}, but the cluster is in {join_names(map(str, case.networks))}", others
    )


def find_querier_for_other_family(case: FactIndex) -> RuleFinding | None:
    """Detect that there is a querier only for the IP version that the probes do not use."""
    other = [
        querier
        for querier in case.all(QuerierSeen)
        if querier.family is not case.family and not is_unspecified_address(querier.address)
    ]
    missing = case.missing_queriers
    if not other or not missing or case.queriers:
        return None
    text = (
        f"{querier_label(other[0])} sends {other[0].family.value} "
        f"queries, but there is no {case.family.value} "
        "querier"
    )
    return make_finding(text, (*other, *missing))


def find_received_queries(case: FactIndex) -> RuleFinding | None:
    """Find queriers whose queries were received by another device."""
    remote = [querier for querier in case.queriers if not querier.own]
    return make_finding(
        f"queries were received from {join_names(querier_label(querier) for querier in remote)}", remote
    )


def find_mtu_mismatch(case: FactIndex) -> RuleFinding | None:
    """Find a bridge or switch whose ports have different MTUs, unless the cluster's own ports are known."""
    bridged = (
        port for port in case.all(InterfaceMtu) if port.bridge and not has_known_path(case, port.where)
    )
    for (_, bridge), ports in group_by(bridged, lambda port: (port.where, port.bridge)).items():
        if len({port.mtu for port in ports}) > 1:
            mtus = join_names(f"{port.interface} {port.mtu}" for port in ports)
            return make_finding(f"the ports of {bridge} have different MTUs: {mtus}", ports)
    return None


def find_flooded_aliases(case: FactIndex) -> RuleFinding | None:
    """Find flooded groups that share a MAC address with a group in 224.0.0.0/24."""
    return _not_joined([stream for stream in case.all(GroupFlooded) if is_link_local_alias(stream.group)])


def find_flooded_groups(case: FactIndex) -> RuleFinding | None:
    """Find groups that arrived at a host that had not joined them."""
    return _not_joined([stream for stream in case.all(GroupFlooded) if not is_link_local_alias(stream.group)])


def _not_joined(arrived: Sequence[GroupFlooded]) -> RuleFinding | None:
    groups = join_names(stream.group for stream in arrived)
    return make_finding(f"this host received datagrams for {groups} without having joined", arrived)


def find_table_overflow(case: FactIndex) -> RuleFinding | None:
    """Find switches that reported a group table overflow."""
    full = case.all(TableOverflow)
    at = join_names(overflow.interface or overflow.where for overflow in full)
    limit = next((f" ({overflow.limit} groups)" if overflow.limit else "" for overflow in full), "")
    return make_finding(f"the group table{limit} of {at or 'the switch'} was full", full)


def find_full_table(case: FactIndex) -> RuleFinding | None:
    """Detect that the number of known groups has reached a switch's table limit."""
    limits = [
        switch
        for switch in case.snooping_switches
        if switch.table_limit and case.count_group_entries() >= switch.table_limit
    ]
    if not limits:
        return None
    text = (
        f"the switch has learned {case.count_group_entries()} groups, "
        f"and its table limit is {limits[0].table_limit}"
    )
    return make_finding(text, limits)
