"""Checks on switch and listener output: queriers, snooping, group tables and flooding."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from multicast_harness.diagnostics.diagnosis.fact_index import Complaint, is_zero
from multicast_harness.diagnostics.diagnosis.facts import (
    GroupFlooded,
    GroupReported,
    InterfaceMtu,
    Members,
    QuerierSeen,
    RouterPorts,
    Snooping,
    TableOverflow,
    TrunkLacks,
)
from multicast_harness.diagnostics.diagnosis.findings import Found, found, names
from multicast_harness.diagnostics.diagnosis.probe_findings import is_alias

_RESPONSE_S = 10.0
"""The default maximum response time (RFC 9776 section 8.3)."""
_QUERY_INTERVAL_S = 125.0
"""The default query interval (RFC 9776 section 8.2)."""
_MEMBERSHIP_S = 260.0
"""The default group membership interval (RFC 9776 section 8.4)."""


def _in_vlan(vlan: str) -> str:
    return f" in VLAN {vlan}" if vlan else ""


def nobody_queries(case: Complaint) -> Found | None:
    """Find reports of a missing querier that no other fact contradicts for the same VLAN."""
    vlans = {one.vlan for one in case.queriers}
    unclear = set(case.unclear_vlans)
    lacking = [one for one in case.nobody_queries if one.vlan not in vlans and one not in unclear]
    texts = []
    for one in lacking:
        text = "there is no querier"
        if one.configured:
            text = "a querier is configured but is not sending queries"
        elif one.heard_for_s is not None:
            text = f"no query was received for {one.heard_for_s:.0f} s"
        at = f" on {one.where}" if one.where else ""
        texts.append(f"{text}{_in_vlan(one.vlan)}{at}")
    return found("; ".join(dict.fromkeys(texts)), lacking)


def somebody_queries(case: Complaint) -> Found | None:
    """Find queriers with an address, provided that no relevant VLAN is reported to lack one."""
    queriers = case.queriers if not nobody_queries(case) else ()
    known = names(f"{called(one)}{_in_vlan(one.vlan)}" for one in queriers)
    return found(f"there is a querier: {known}", queriers)


def called(one: QuerierSeen) -> str:
    """Return a querier's address or, if the switch does not report it, a description of its port."""
    return one.address or f"a device on port {one.port}"


def snoops(case: Complaint) -> Found | None:
    """Find switches with snooping enabled."""
    return found(
        f"snooping is enabled on {names(one.where or 'a switch' for one in case.snoops)}", case.snoops
    )


def own_querier_on(case: Complaint) -> Found | None:
    """Find switches whose own querier is enabled."""
    querying = [
        one
        for one in case.all(Snooping)
        if one.querier and one.on is not False and one.family is case.family and case.here(one.vlan)
    ]
    return found(f"the querier is enabled on {names(one.where or 'a switch' for one in querying)}", querying)


def nobody_is_told_to_ask(case: Complaint) -> Found | None:
    """Find snooping switches whose querier is disabled, provided that no other querier is known."""
    if case.queriers or own_querier_on(case) or only_linux_snoops(case) or own_querier_in_other_vlan(case):
        return None
    silent = [one for one in case.snoops if one.querier is False]
    return found(f"no querier is configured on {names(one.where or 'a switch' for one in silent)}", silent)


def nobody_snoops(case: Complaint) -> Found | None:
    """Detect that snooping is disabled on all switches in the input."""
    settings = [one for one in case.all(Snooping) if one.family is case.family and one.on is not None]
    if any(one.on for one in settings):
        return None
    return found(f"snooping is disabled on {names(one.where or 'the switch' for one in settings)}", settings)


def only_linux_snoops(case: Complaint) -> Found | None:
    """Detect that the only known snooping switches are Linux bridges without their own querier."""
    if any(not one.linux or one.querier for one in case.snoops):
        return None
    bridges = names(one.where for one in case.snoops)
    return found(f"the only device known to have snooping enabled is the Linux bridge {bridges}", case.snoops)


def no_router_port(case: Complaint) -> Found | None:
    """Find switches that have no router port in a VLAN without a known querier.

    A switch that is itself the querier needs no router port.
    """
    empty = [one for one in case.all(RouterPorts) if not one.ports and one.family in {None, case.family}]
    others = {one.vlan for one in case.unclear_vlans} | {one.vlan for one in case.queriers_anywhere}
    empty = [one for one in empty if case.here(one.vlan) and not (one.vlan and one.vlan in others)]
    switches = names((one.where or "a switch") + _in_vlan(one.vlan) for one in empty)
    return found(f"there is no router port on {switches}", empty)


def zero_querier(case: Complaint) -> Found | None:
    """Find queries with the source address 0.0.0.0."""
    zero = [one for one in case.all(QuerierSeen) if one.address == "0.0.0.0"]  # noqa: S104  not a bind address
    places = names((one.where or "the network") + _in_vlan(one.vlan) for one in zero)
    return found(f"queries with source address 0.0.0.0 were seen on {places}", zero)


def bridge_queries_from_zero(case: Complaint) -> Found | None:
    """Find Linux bridges whose querier is enabled but does not use the interface's address."""
    zero = [one for one in case.snoops if one.querier and one.zero_source]
    return found(f"the querier on {names(one.where for one in zero)} sends queries from 0.0.0.0", zero)


def queries_too_rare(case: Complaint) -> Found | None:
    """Find a query interval that is at least as long as a switch's membership interval."""
    for every_s, querier, switch in _asked_and_kept(case):
        if switch.membership_s is not None and every_s >= switch.membership_s:
            return _too_rare(
                every_s, querier, switch, f"memberships on {{}} expire after {switch.membership_s:g} s"
            )
    return None


def queries_rarer_than_usual(case: Complaint) -> Found | None:
    """Find a query interval that reaches the default membership interval, if the actual one is unknown.

    This can explain a loss, but is not reported if nothing was lost.
    """
    if not case.troubled:
        return None
    for every_s, querier, switch in _asked_and_kept(case):
        if switch.membership_s is None and every_s >= _MEMBERSHIP_S:
            usual = f"memberships on {{}} expire after {_MEMBERSHIP_S:g} s, assuming the default timeout"
            return _too_rare(every_s, querier, switch, usual)
    return None


def answers_too_late(case: Complaint) -> Found | None:
    """Find a membership interval that lasts until the next query but not until all hosts have responded."""
    for every_s, querier, switch in _asked_and_kept(case):
        response_s = switch.response_s or _RESPONSE_S
        if switch.membership_s is not None and every_s < switch.membership_s < every_s + response_s:
            ages = (
                f"hosts may take {response_s:g} s to respond, and memberships on {{}} expire after "
                f"{switch.membership_s:g} s"
            )
            return _too_rare(every_s, querier, switch, ages)
    return None


def router_ports_age(case: Complaint) -> Found | None:
    """Find a switch whose router ports expire before the next query."""
    for every_s, querier, switch in _asked_and_kept(case):
        if switch.router_port_s and every_s >= switch.router_port_s and querier is not switch:
            return _too_rare(
                every_s, querier, switch, f"router ports on {{}} expire after {switch.router_port_s:g} s"
            )
    return None


def ages_within_a_usual_interval(case: Complaint) -> Found | None:
    """Find membership intervals within the default query interval, if the actual one is unknown.

    This can explain a loss, but is not reported if nothing was lost.
    """
    if not case.troubled or next(_asked_and_kept(case), None) is not None:
        return None
    early = [one for one in case.snoops if one.membership_s and one.membership_s <= _QUERY_INTERVAL_S]
    at = names(one.where or "the switch" for one in early)
    return found(
        f"memberships on {at} expire after {min((one.membership_s or 0 for one in early), default=0):g} s",
        early,
    )


def _asked_and_kept(case: Complaint) -> Iterator[tuple[float, Snooping | QuerierSeen, Snooping]]:
    """Yield (query interval, querier, snooping switch in the same VLAN), longest interval first."""
    intervals: list[tuple[float, Snooping | QuerierSeen]] = [
        (one.interval_s, one) for one in case.queriers if one.interval_s is not None
    ]
    intervals += [
        (one.query_interval_s, one) for one in case.snoops if one.querier and one.query_interval_s is not None
    ]
    for every_s, querier in sorted(intervals, key=lambda pair: -pair[0]):
        for switch in case.snoops:
            if not querier.vlan or not switch.vlan or querier.vlan == switch.vlan:
                yield every_s, querier, switch


def _too_rare(every_s: float, querier: Snooping | QuerierSeen, switch: Snooping, ages: str) -> Found | None:
    text = f"queries are sent every {every_s:g} s, but {ages.format(switch.where or 'the switch')}"
    return found(text, dict.fromkeys((querier, switch)))


def several_ask(case: Complaint) -> Found | None:
    """Find queriers that keep querying although another querier has a lower address."""
    stubborn = [one for one in case.queriers if one.after_losing > 1]
    others = names(called(one) for one in case.queriers if one not in stubborn)
    text = (
        f"{names(called(one) for one in stubborn)} keeps sending queries although "
        f"{others or 'another querier'} is also active"
    )
    return found(text, stubborn)


def several_are_elected(case: Complaint) -> Found | None:
    """Find a VLAN in which several devices each claim to be the querier."""
    own: dict[str, dict[str, QuerierSeen]] = {}
    for one in case.queriers:
        if one.own and one.vlan and one.where:
            own.setdefault(one.vlan, {}).setdefault(one.where, one)
    for vlan, by_device in own.items():
        elected = tuple(by_device.values())
        if len({one.address for one in elected}) > 1:
            who = names(f"{one.where} ({called(one)})" for one in elected)
            return found(f"{who} each claim to be the querier for VLAN {vlan}", elected)
    return None


def reads_older_versions(case: Complaint) -> Found | None:
    """Find a switch that supports only versions older than the querier's, which hosts use to report."""
    for switch in case.snoops:
        asked = [
            one.version
            for one in case.queriers
            if one.version and not one.own and (not one.vlan or not switch.vlan or one.vlan == switch.vlan)
        ]
        if switch.version is not None and asked and min(asked) > switch.version:
            family = switch.family.value
            at = f"{switch.where or 'the switch'}{_in_vlan(switch.vlan)}"
            text = (
                f"the querier uses {family} version {min(asked)}, but {at} only supports up to "
                f"version {switch.version}"
            )
            return found(text, (switch, *(one for one in case.queriers if one.version == min(asked))))
    return None


def reports_are_not_entered(case: Complaint) -> Found | None:
    """Detect that the group tables are not empty but contain no group that was reported in version 3."""
    known = {one.group for one in case.all(Members)}
    newest = [one for one in case.all(GroupReported) if (one.version or 0) > 2]
    if not known or any(one.group in known for one in newest):
        return None
    return found(
        (
            f"hosts sent version 3 reports for {names(one.group for one in newest)}, but no group table has "
            "a matching entry"
        ),
        newest,
    )


def trunk_lacks_vlan(case: Complaint) -> Found | None:
    """Find trunks that lack a VLAN present on the peer switch, unless only multicast was lost."""
    if not case.troubled or (case.cut_off and not case.silent):
        return None
    having = {(one.where.lower(), one.vlan) for one in case.all(Snooping)}
    lacking = [
        (one, vlan)
        for one in case.all(TrunkLacks)
        for vlan in one.vlans
        if case.here(vlan) and any((word, vlan) in having for word in one.to.lower().split())
    ]
    texts = (f"{one.port} on {one.where} ({one.to}) does not carry VLAN {vlan}" for one, vlan in lacking)
    return found(names(texts), (one for one, _ in lacking))


def other_vlan_has_one(case: Complaint) -> Found | None:
    """Detect that one VLAN has a querier while another VLAN, or the cluster's VLAN, has none."""
    if case.unclear_vlans:
        return None
    having = [one for one in case.queriers_anywhere if one.vlan]
    queried = {one.vlan for one in having}
    lacking = [one for one in case.nobody_queries if one.vlan and one.vlan not in queried]
    text = f"VLAN {names(one.vlan for one in having)} has a querier"
    if having and case.vlans and not lacking and not case.queriers and case.cut_off:
        return found(f"{text}, but the cluster is in VLAN {names(sorted(case.vlans))}", having)
    if not lacking or not having:
        return None
    return found(f"{text}, but VLAN {names(one.vlan for one in lacking)} has none", (*having, *lacking))


def own_querier_in_other_vlan(case: Complaint) -> Found | None:
    """Detect that the switches have a querier configured in another VLAN but not in the cluster's."""
    own = [one for one in case.all(Snooping) if one.on and one.family is case.family and one.vlan]
    here = [one for one in own if one.vlan in case.vlans]
    elsewhere = [one for one in own if one.querier and one not in here]
    asked = [one for one in here if one.querier is not False]
    if not here or asked or not elsewhere or case.queriers or not case.cut_off:
        return None
    text = (
        f"VLAN {names(one.vlan for one in elsewhere)} has a querier, but the cluster is in "
        f"VLAN {names(sorted(case.vlans))}, where no switch has a querier enabled"
    )
    return found(text, (*elsewhere, *here))


def querier_of_other_network(case: Complaint) -> Found | None:
    """Detect that all known queriers have addresses outside the cluster's network."""
    others = case.queriers_of_other_networks if case.cut_off and not case.queriers else ()
    queriers = names(f"{called(one)} in VLAN {one.vlan}" for one in others)
    return found(f"the querier is {queriers}, but the cluster is in {names(map(str, case.networks))}", others)


def other_family_has_one(case: Complaint) -> Found | None:
    """Detect that only the other address family has a querier."""
    other = [
        one for one in case.all(QuerierSeen) if one.family is not case.family and not is_zero(one.address)
    ]
    lacking = case.nobody_queries
    if not other or not lacking or case.queriers:
        return None
    text = (
        f"{called(other[0])} sends {other[0].family.value} queries, but there is no {case.family.value} "
        "querier"
    )
    return found(text, (*other, *lacking))


def query_was_heard(case: Complaint) -> Found | None:
    """Find queriers whose queries were received by another device."""
    heard = [one for one in case.queriers if not one.own]
    return found(f"queries were received from {names(called(one) for one in heard)}", heard)


def mtus_differ(case: Complaint) -> Found | None:
    """Find a bridge or switch whose ports have different MTUs."""
    seen: dict[tuple[str, str], list[InterfaceMtu]] = {}
    for one in case.all(InterfaceMtu):
        if one.bridge:
            seen.setdefault((one.where, one.bridge), []).append(one)
    for (_, bridge), ports in seen.items():
        if len({one.mtu for one in ports}) > 1:
            mtus = names(f"{one.interface} {one.mtu}" for one in ports)
            return found(f"the ports of {bridge} have different MTUs: {mtus}", ports)
    return None


def alias_flooded(case: Complaint) -> Found | None:
    """Find flooded groups that share a MAC address with a group in 224.0.0.0/24."""
    return _not_joined([one for one in case.all(GroupFlooded) if is_alias(one.group)])


def flooded(case: Complaint) -> Found | None:
    """Find groups that arrived at a host that had not joined them."""
    return _not_joined([one for one in case.all(GroupFlooded) if not is_alias(one.group)])


def _not_joined(arrived: Sequence[GroupFlooded]) -> Found | None:
    groups = names(one.group for one in arrived)
    return found(f"this host received datagrams for {groups} without having joined", arrived)


def table_was_full(case: Complaint) -> Found | None:
    """Find switches that reported a group table overflow."""
    full = case.all(TableOverflow)
    at = names(one.interface or one.where for one in full)
    limit = next((f" ({one.limit} groups)" if one.limit else "" for one in full), "")
    return found(f"the group table{limit} of {at or 'the switch'} was full", full)


def table_is_full(case: Complaint) -> Found | None:
    """Detect that the number of known groups has reached a switch's table limit."""
    limits = [one for one in case.snoops if one.table_limit and case.groups_known() >= one.table_limit]
    if not limits:
        return None
    text = (
        f"the switch has learned {case.groups_known()} groups, and its table limit is {limits[0].table_limit}"
    )
    return found(text, limits)
