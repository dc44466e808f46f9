"""The delivery of corosync's multicast in the simulation of a site.

A Catalyst snoops by default, and its memberships last 260 s. Without a querier, it floods a group without
members, and sends no reports to a neighbouring switch.
"""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.multicast import MulticastDelivery
from _mcast_site.ingest.site_network.wiring import STAND_IN, Cable, Card
from _mcast_site.model.changes import FaultConditions, UnknownNetwork
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.multicast_sites import (
    IPV6,
    QUERIER,
    UDP,
    UPLINK,
    bridged,
    drops_queries,
    multicast,
    querier_in,
    with_setting,
    without,
)
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    DEGRADED,
    HEALTHY,
    N3_ON_SECOND_SWITCH,
    NO_GATEWAY_INTERFACE,
    UNKNOWN,
    access,
    bond,
    firewall,
    interfaces,
    remove,
    set_port,
)

TWO_SWITCHES = N3_ON_SECOND_SWITCH
N2_DROPS, N3_DROPS = drops_queries("n2"), drops_queries("n3")
N2_MAY_DROP = firewall("n2", input="ip protocol igmp meta cpu 1 drop")
N3_MAY_DROP = firewall("n3", input="ip protocol igmp meta cpu 1 drop")
ALL_DROP = [drops_queries("n1"), N2_DROPS, N3_DROPS]
HARMLESS = firewall("n3", input="tcp dport 23 drop")
N3_LACKS_ADDRESS = sub(interfaces("n3"), "10.0.10.13", "10.0.10.99")
EDGE_PORTS = set_port("1[123]", *access(10), "spanning-tree portfast")
N3_UNLISTED = sub("corosync.conf", r"node \{\nname: n3\n[^}]*\}\n", "")
NO_SWITCH = remove("sw.cfg")
VLAN_20_QUERIER = querier_in(20)
SLOW_QUERIES = "ip igmp snooping querier query-interval 600\n"
SLOW_QUERIER = append("sw.cfg", SLOW_QUERIES)
SECOND_QUERIER = querier_in(10, "sw2.cfg")
BRIDGE_QUERIER = ("bridge-mcquerier 1", "bridge-mcqifaddr 1", "bridge-mcrouter 2")
N3_QUERIES = bridged("n3", "eno1", *BRIDGE_QUERIER)


def ring_address(node: int, address: str):
    return sub("corosync.conf", f"10.0.10.1{node}", address)


def without_ports(numbers: str):
    return sub("sw.cfg", rf"^interface GigabitEthernet1/0/{numbers}\n( .*\n)*", "")


def outcome_of(state, sender: str = "n1", receiver: str = "n3"):
    return MulticastDelivery(state).outcome(multicast(state, sender, receiver))


@pytest.mark.parametrize(
    ("edits", "health"),
    [
        row("one switch needs no querier", [], HEALTHY),
        row("two switches need a querier", [TWO_SWITCHES], BROKEN),
        row("the first switch is the querier", [TWO_SWITCHES, QUERIER], HEALTHY),
        row("the bridge of a node is the querier", [TWO_SWITCHES, N3_QUERIES], HEALTHY),
        row("the querier is in another VLAN", [TWO_SWITCHES, VLAN_20_QUERIER], BROKEN),
        row("the receiver drops the queries", [QUERIER, N3_DROPS], BROKEN),
        row("both nodes drop the queries", [QUERIER, N2_DROPS, N3_DROPS], BROKEN),
        row("only the other node drops them for certain", [QUERIER, N2_DROPS, N3_MAY_DROP], UNKNOWN),
        row("only the receiver drops them for certain", [QUERIER, N2_MAY_DROP, N3_DROPS], BROKEN),
        row(
            "it drops the queries of the second switch",
            [TWO_SWITCHES, VLAN_20_QUERIER, SECOND_QUERIER, N3_DROPS],
            BROKEN,
        ),
        row("the receiver is in another VLAN", [set_port(13, *access(20))], UNKNOWN),
        row("a switch that is not in the input does not snoop", [NO_SWITCH], HEALTHY),
        row("no port of the subnet is known", [without_ports("1[123]"), NO_GATEWAY_INTERFACE], UNKNOWN),
    ],
)
def test_multicast_from_n1_to_n3(cached_cluster, edits, health):
    assert outcome_of(cached_cluster.state(UDP, *edits)).health is health


@pytest.mark.parametrize(
    ("edit", "sender"),
    [
        row("n1 lacks its address", ring_address(1, "10.0.10.99"), "n2"),
        row("n1 is in another subnet", ring_address(1, "10.0.20.11"), "n2"),
    ],
)
def test_node_without_a_usable_address_does_not_hide_the_loss_between_the_others(
    cached_cluster, edit, sender
):
    assert outcome_of(cached_cluster.state(UDP, TWO_SWITCHES, edit), sender).health is BROKEN


def test_duplicate_address_does_not_prevent_the_simulation(cached_cluster):
    duplicate = [ring_address(3, "10.0.10.12"), sub(interfaces("n3"), "10.0.10.13", "10.0.10.12")]
    assert outcome_of(cached_cluster.state(UDP, QUERIER, N2_DROPS, *duplicate), "n1", "n2").health is BROKEN


@pytest.mark.parametrize(
    ("is_off", "health"),
    [
        row("its bridge keeps querying while corosync is stopped", False, HEALTHY),
        row("the queries end with its power", True, BROKEN),
    ],
)
def test_node_with_the_only_querier_leaves(cached_cluster, is_off, health):
    querier = bridged("n2", "eno1", *BRIDGE_QUERIER)
    state = without(cached_cluster.state(UDP, TWO_SWITCHES, querier), "n2", is_off=is_off)
    assert outcome_of(state).health is health


@pytest.mark.parametrize("keeps_running", [row("corosync is stopped", False), row("it has reloaded", True)])
def test_removed_node_does_not_hide_the_loss_between_the_others(cached_cluster, keeps_running):
    _, state = cached_cluster.versions([UDP, QUERIER, N2_DROPS], [N3_UNLISTED]).states
    if keeps_running:
        state = replace(state, running={**state.running, "n3": state.config})
    assert outcome_of(state, "n1", "n2").health is BROKEN


def test_simulation_uses_the_running_configuration_and_not_the_file(cached_cluster):
    old, new = cached_cluster.versions([UDP, TWO_SWITCHES], [ring_address(1, "10.0.20.11")]).states
    assert MulticastDelivery(replace(old, files=new.files)).outcome(multicast(old)).health is BROKEN


@pytest.mark.parametrize(
    ("switch", "health"), [row("next to its peers", "sw", HEALTHY), row("elsewhere", STAND_IN, UNKNOWN)]
)
def test_assumed_port_of_a_standby_card(cached_cluster, switch, health):
    assumed = {Card("n3", "eno2"): Cable(switch=switch, is_guess=True)}
    state = cached_cluster.state(UDP, QUERIER, bond("active-backup"), without_ports("23"), assumed=assumed)
    assert outcome_of(state).health is health


@pytest.mark.parametrize(
    ("edits", "health"),
    [
        row("the receiver answers the queries", [], HEALTHY),
        row("it drops them", [firewall("n3", input="icmpv6 type mld-listener-query drop")], BROKEN),
    ],
)
def test_ipv6_group_depends_on_mld(cached_cluster, edits, health):
    state = cached_cluster.state(UDP, IPV6, NO_SWITCH, *edits)
    assert outcome_of(state.with_conditions(FaultConditions(network=UnknownNetwork.QUERIES))).health is health


@pytest.mark.parametrize(
    ("edits", "hints"),
    [
        row("the input is complete", [], []),
        row("the querier is in another VLAN", [VLAN_20_QUERIER], ["VLAN 20"]),
        row("both apply", [VLAN_20_QUERIER, UPLINK], ["VLAN 20", "GigabitEthernet1/0/40"]),
    ],
)
def test_loss_is_explained_and_names_possible_queriers(cached_cluster, edits, hints):
    explanation, *clauses = outcome_of(cached_cluster.state(UDP, TWO_SWITCHES, *edits)).reason.split("; ")
    assert "to n3 is lost:" in explanation
    for hint, clause in zip(hints, clauses, strict=True):
        assert hint in clause


def test_loss_states_when_the_membership_expires_and_cites_the_rule(cached_cluster):
    outcome = outcome_of(cached_cluster.state(UDP, QUERIER, N2_DROPS, N3_DROPS))
    assert "is lost after 2" in outcome.reason
    assert outcome.place[0].endswith("n3/etc/nftables.conf")


def snooping_without_querier(state):
    """Let the unknown switch drop a group once its members have expired."""
    return state.with_conditions(FaultConditions(network=UnknownNetwork.SNOOPS))


@pytest.mark.parametrize(
    ("restart_s", "health"),
    [
        row("the memberships outlast the restart", 60, DEGRADED),
        row("the last query may be 125 s old", 150, BROKEN),
    ],
)
def test_restart_of_the_querier(cached_cluster, restart_s, health):
    state = cached_cluster.state(UDP, NO_SWITCH)
    before = state.with_conditions(FaultConditions(network=UnknownNetwork.QUERIES))
    during = replace(snooping_without_querier(state), previous=before, lasts_s=restart_s)
    assert outcome_of(during).health is health


def test_restart_does_not_excuse_the_loss_of_a_node_that_was_stopped(cached_cluster):
    state = cached_cluster.state(UDP, QUERIER, N3_DROPS)
    assert outcome_of(replace(state, previous=without(state, "n3"), lasts_s=10)).health is BROKEN


@pytest.mark.parametrize(
    ("edits", "cycle_s"),
    [
        row("the memberships are refreshed in time", [QUERIER], 0),
        row("they expire between two queries", [TWO_SWITCHES, QUERIER, SLOW_QUERIER], 600),
        row(
            "another VLAN has a faster querier",
            [TWO_SWITCHES, VLAN_20_QUERIER, SECOND_QUERIER, append("sw2.cfg", SLOW_QUERIES)],
            600,
        ),
        row("no query ever restores them", [TWO_SWITCHES], 0),
        row("no query reaches the VLAN of the cluster", [TWO_SWITCHES, VLAN_20_QUERIER], 0),
        row("the receiver lacks its address", [N3_LACKS_ADDRESS], 0),
    ],
)
def test_period_of_a_recurring_loss(cached_cluster, edits, cycle_s):
    state = cached_cluster.state(UDP, *edits)
    assert Assessment(state).loss_cycle_s == cycle_s
    assert MulticastDelivery(state).loss_cycle_s(multicast(state)) == cycle_s


@pytest.mark.parametrize(
    ("edits", "has_querier"),
    [
        row("no querier", [], False),
        row("a switch", [QUERIER], True),
        row("a bridge", [TWO_SWITCHES, N3_QUERIES], True),
        row("the receiver lacks its address", [QUERIER, N3_LACKS_ADDRESS], False),
    ],
)
def test_simulation_has_a_querier(cached_cluster, edits, has_querier):
    state = cached_cluster.state(UDP, *edits)
    assert MulticastDelivery(state).has_querier(multicast(state)) is has_querier


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row("no querier", [], None),
        row("the switch queries", [QUERIER], ("eno1", {"10.0.10.1"}, 60)),
        row(
            "the queries before the election do not count",
            [QUERIER, EDGE_PORTS, bridged("n2", "eno1", *BRIDGE_QUERIER)],
            ("eno1", {"10.0.10.1"}, 60),
        ),
        row("the node itself queries", [TWO_SWITCHES, N3_QUERIES], None),
        row("the ring uses IPv6", [IPV6, QUERIER], None),
    ],
)
def test_queries_that_n3_receives(cached_cluster, edits, expected):
    found = MulticastDelivery(cached_cluster.state(UDP, *edits)).received_queries("n3")
    assert found == expected


def test_queries_are_unknown_for_a_stopped_node(cached_cluster):
    state = without(cached_cluster.state(UDP, QUERIER), "n3")
    assert MulticastDelivery(state).received_queries("n3") is None


NO_SNOOPING = append("sw.cfg", "no ip igmp snooping vlan 10\n")
SW2_ROUTES = append(
    "sw2.cfg",
    "ip multicast-routing\ninterface Vlan10\n ip address 10.0.10.2 255.255.255.0\n ip pim sparse-mode\n",
)
NO_SNOOPING_ON_SW2 = append("sw2.cfg", "no ip igmp snooping vlan 10\n")


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row("no node has a firewall", [QUERIER], {}),
        row("only one node drops the queries", [QUERIER, N2_DROPS, HARMLESS], {"n2": BROKEN, "n3": HEALTHY}),
        row("all memberships lapse", [QUERIER, *ALL_DROP], dict.fromkeys(("n1", "n2", "n3"), BROKEN)),
        row("there is no querier", [N3_DROPS], {}),
        row(
            "neither switch snoops",
            [TWO_SWITCHES, SW2_ROUTES, NO_SNOOPING, NO_SNOOPING_ON_SW2, N3_DROPS],
            {},
        ),
        row("the node lacks its address", [QUERIER, N3_LACKS_ADDRESS, N3_DROPS], {}),
    ],
)
def test_firewalls_let_the_querier_refresh_the_memberships(cached_cluster, edits, expected):
    outcomes = Assessment(cached_cluster.state(UDP, *edits)).refresh_outcomes()
    assert {node: outcome.health for node, outcome in outcomes.items()} == expected


def test_memberships_are_not_evaluated_without_snooping(cached_cluster):
    state = cached_cluster.state(UDP, TWO_SWITCHES, QUERIER, SLOW_QUERIER, N3_DROPS)
    state = with_setting(state, simulates_snooping=False)
    assert Assessment(state).loss_cycle_s == 0
    assert Assessment(state).refresh_outcomes() == {}
