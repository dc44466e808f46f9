"""The NAT rules of a node can divert a connection, or give it a source address that corosync rejects."""

from dataclasses import replace
from ipaddress import ip_address

import pytest

from _mcast.net.protocols.firewall.packet import TCP, UDP
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Connection, ConnectionOutcome
from _mcast_site.changes.needs.filters.host_nat import with_nat
from support.sites.editing import append
from support.tables import row
from tests.unit.changes.needs.filters.rule_sets import nat
from tests.unit.changes.needs.three_nodes import BROKEN, HEALTHY, UNKNOWN, combined, interfaces

SSH = Connection(sender="n1", receiver="n3", destination=ip_address("10.0.10.13"), port=22)
UDPU = replace(SSH, protocol=UDP, port=5405, source=ip_address("10.0.10.11"))
KNET = replace(UDPU, source_port=5405)
MULTICAST = replace(UDPU, group=ip_address("239.1.1.1"))
SNAT = nat("n1", postrouting="snat ip to 10.0.10.99")
UNCERTAIN_SNAT = nat("n1", postrouting="meta cpu 1 snat ip to 10.0.10.99")
DNAT = nat("n3", prerouting="iifname eno1 dnat ip to 10.0.20.99")
UNCERTAIN_DNAT = nat("n3", prerouting="meta cpu 1 dnat ip to 10.0.20.99")
DNAT_BY_SOURCE = nat("n3", prerouting="ip saddr 10.0.20.11 dnat ip to 10.0.20.99")


def translate(state, connection, outcome=None):
    return with_nat(outcome or ConnectionOutcome(), connection, state.hosts, state.firewall)


@pytest.mark.parametrize(
    ("connection", "edit", "health", "verb"),
    [
        row("kronosnet rejects another source", KNET, SNAT, BROKEN, "replaces"),
        row("the rule may not match", KNET, UNCERTAIN_SNAT, UNKNOWN, "may replace"),
        row("udpu may accept another source", UDPU, SNAT, UNKNOWN, "replaces"),
        row("multicast may accept it too", MULTICAST, SNAT, UNKNOWN, "replaces"),
        row("TCP works from any source", replace(KNET, protocol=TCP), SNAT, HEALTHY, ""),
        row("so does UDP without a fixed source", replace(KNET, source=None), SNAT, HEALTHY, ""),
        row(
            "the rule is for another card",
            KNET,
            nat("n1", postrouting="oifname eno2 snat ip to 10.0.20.99"),
            HEALTHY,
            "",
        ),
    ],
)
def test_source_nat_of_the_sender(cached_cluster, connection, edit, health, verb):
    outcome = Assessment(cached_cluster.state(edit)).tracer.evaluate(connection)
    assert (outcome.health, outcome.is_translated) == (health, health is BROKEN)
    assert (f"n1 {verb} the source" in outcome.reason) is bool(verb)


@pytest.mark.parametrize(
    ("connection", "edit", "health", "has_remedy"),
    [
        row("the receiver diverts it", SSH, DNAT, UNKNOWN, True),
        row("the rule may not match", SSH, UNCERTAIN_DNAT, UNKNOWN, False),
        row(
            "the rule is for another card",
            replace(SSH, destination=ip_address("10.0.20.13")),
            DNAT,
            HEALTHY,
            False,
        ),
        row(
            "the sender diverts it",
            SSH,
            nat("n1", output="oifname eno1 dnat ip to 10.0.20.99"),
            UNKNOWN,
            True,
        ),
        row("the rule is for another source", SSH, DNAT_BY_SOURCE, HEALTHY, False),
        row(
            "the source is fixed",
            replace(SSH, source=ip_address("10.0.20.11")),
            DNAT_BY_SOURCE,
            UNKNOWN,
            True,
        ),
    ],
)
def test_destination_nat_at_either_end(cached_cluster, connection, edit, health, has_remedy):
    outcome = translate(cached_cluster.state(edit), connection)
    assert (outcome.health, bool(outcome.remedy)) == (health, has_remedy)
    assert (outcome.place is None) is (health is HEALTHY)


THIRD_CARD = append(interfaces("n1"), "auto ens1\niface ens1 inet static\n address 10.0.50.11/24\n")


def test_rule_of_each_end_matches_its_own_card(cached_cluster):
    other_end = append(interfaces("n3"), "auto ens9\niface ens9 inet static\n address 10.0.50.13/24\n")
    connection = replace(SSH, destination=ip_address("10.0.50.13"))
    for edit in (
        nat("n1", output="oifname ens1 dnat ip to 10.0.20.99"),
        nat("n3", prerouting="iifname ens9 dnat ip to 10.0.20.99"),
    ):
        assert translate(cached_cluster.state(THIRD_CARD, other_end, edit), connection).health is UNKNOWN


@pytest.mark.parametrize(
    ("edit", "is_translated"),
    [
        row("a diversion", DNAT, False),
        row("a possible source NAT", UNCERTAIN_SNAT, False),
        row("a certain source NAT", SNAT, True),
    ],
)
def test_nat_never_improves_a_broken_connection(cached_cluster, edit, is_translated):
    outcome = translate(cached_cluster.state(edit), KNET, ConnectionOutcome(BROKEN, "the MTU is too small"))
    assert (outcome.health, outcome.is_translated) == (BROKEN, is_translated)


@pytest.mark.parametrize(
    ("edit", "destination"),
    [
        row("the sender has no route", SNAT, "fd00::13"),
        row("the receiver lacks the address", DNAT, "10.0.10.99"),
    ],
)
def test_nat_does_not_apply_without_a_path(cached_cluster, edit, destination):
    connection = replace(KNET, destination=ip_address(destination))
    assert translate(cached_cluster.state(edit), connection) == ConnectionOutcome()


def further_addresses(family: str, *addresses: str):
    stanzas = "".join(f"iface eno2 {family} static\n address {address}\n" for address in addresses)
    return append(interfaces("n1"), stanzas)


MASQUERADING = combined(
    further_addresses("inet", "10.0.20.21/24", "10.0.21.11/24"),
    further_addresses("inet6", "fd00:20::11/64", "fd00:21::11/64", "fd00:21::21/64"),
    append(interfaces("n1"), " gateway fd00:20::1\n"),
    nat("n1", postrouting="masquerade"),
)


@pytest.mark.parametrize(
    ("source", "destination", "group", "health"),
    [
        row("the primary address", "10.0.20.11", "10.0.20.13", None, HEALTHY),
        row("a secondary address", "10.0.20.21", "10.0.20.13", None, BROKEN),
        row("the primary address of another subnet", "10.0.21.11", "10.0.21.13", None, HEALTHY),
        row("multicast gets the first address of the card", "10.0.20.11", "10.0.20.13", "239.1.1.1", HEALTHY),
        row("even in another subnet", "10.0.21.11", "10.0.21.13", "239.1.1.1", BROKEN),
        row("the only IPv6 address in the subnet", "fd00:20::11", "fd00:20::13", None, HEALTHY),
        row("an IPv6 address in another subnet", "fd00:20::11", "fd00:21::13", None, BROKEN),
        row("one of two IPv6 addresses in the subnet", "fd00:21::11", "fd00:21::13", None, UNKNOWN),
        row("any IPv6 address for a routed peer", "fd00:21::21", "fd00:99::13", None, UNKNOWN),
    ],
)
def test_masquerading_keeps_only_the_address_that_it_selects(
    cached_cluster, source, destination, group, health
):
    connection = replace(
        KNET,
        source=ip_address(source),
        destination=ip_address(destination),
        group=group and ip_address(group),
    )
    assert translate(cached_cluster.state(MASQUERADING), connection).health is health


def test_masquerading_keeps_the_only_ipv6_address_of_a_dual_stack_card(cached_cluster):
    gateway = append(interfaces("n1"), " gateway fd00:20::1\n")
    masquerade = nat("n1", postrouting="masquerade")
    state = cached_cluster.state(further_addresses("inet6", "fd00:20::11/64"), gateway, masquerade)
    connection = replace(KNET, source=ip_address("fd00:20::11"), destination=ip_address("fd00:99::13"))
    assert translate(state, connection).health is HEALTHY
