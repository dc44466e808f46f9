"""The results that an assessment derives from the traced connections of a state."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest
from multicast_harness._internal.changes.needs.assessment import Assessment
from multicast_harness._internal.changes.needs.delivery import Connection
from multicast_harness._internal.changes.needs.start_state.unread_addresses import UnreadAddress

from support.sites.editing import sub
from support.tables import row
from tests.unit.changes.needs.multicast_sites import UDP, multicast, with_setting, without
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    HEALTHY,
    NODES,
    QUORUM_DEVICE,
    SECOND_LINK,
    UNKNOWN,
    add_to_port,
    firewall,
    quorum,
    remove,
)

SSH = Connection(sender="n1", receiver="n3", destination=IPv4Address("10.0.10.13"), port=22)
N3_CUT_OFF = add_to_port(13, "shutdown")


@pytest.mark.parametrize(
    ("off", "health", "routes"),
    [
        row("both ends have power", [], HEALTHY, 2),
        row("the sender is off", ["n1"], BROKEN, 0),
        row("the receiver is off", ["n3"], BROKEN, 0),
        row("a third node is off", ["n2"], HEALTHY, 2),
    ],
)
def test_connection_needs_power_at_both_ends(cached_cluster, off, health, routes):
    assessment = Assessment(replace(cached_cluster.state(), off=frozenset(off)))
    assert assessment.outcome(SSH).health is health
    assert len(assessment.routes(SSH)) == routes


@pytest.mark.parametrize(
    ("off", "health"),
    [row("the host may have the address", [], UNKNOWN), row("the host is off", ["n3"], BROKEN)],
)
def test_address_from_a_file_that_the_model_does_not_read(cached_cluster, off, health):
    address = IPv4Address("10.0.10.77")
    unread = {address: UnreadAddress(host="n3", file="n3/etc/rc.local")}
    state = with_setting(replace(cached_cluster.state(), off=frozenset(off)), unread_addresses=unread)
    assert Assessment(state).outcome(replace(SSH, destination=address)).health is health


@pytest.mark.parametrize(
    ("edits", "address", "is_used"),
    [
        row("a ring address", [], "10.0.10.13", True),
        row("an address without a need", [], "10.0.20.13", False),
        row("an address of the second link", [SECOND_LINK], "10.0.20.13", True),
        row("qnetd only receives connections", [QUORUM_DEVICE], "10.0.10.99", True),
    ],
)
def test_address_is_used_by_a_need(cached_cluster, edits, address, is_used):
    assert Assessment(cached_cluster.state(*edits)).uses(IPv4Address(address)) is is_used


STATEFUL = "ct state established accept\nudp dport {} drop"


@pytest.mark.parametrize(
    ("edits", "ports"),
    [
        row("no firewall", [], set()),
        row("the first link", [firewall("n3", input=STATEFUL.format(5405))], {("n3", 5405)}),
        row("the second link", [firewall("n3", input=STATEFUL.format(5406))], {("n3", 5406)}),
    ],
)
def test_closed_ports_that_connection_tracking_keeps_reachable(cached_cluster, edits, ports):
    assert Assessment(cached_cluster.state(SECOND_LINK, *edits)).tracked_ports == ports


@pytest.mark.parametrize(
    ("edits", "nodes"),
    [
        row("no device", [], ()),
        row("all nodes reach it", [QUORUM_DEVICE], NODES),
        row("one node is cut off", [QUORUM_DEVICE, N3_CUT_OFF], ("n1", "n2")),
        row("a rule may not match", [QUORUM_DEVICE, firewall("n3", output="meta cpu 1 drop")], NODES),
    ],
)
def test_nodes_that_may_reach_the_quorum_device(cached_cluster, edits, nodes):
    assert Assessment(cached_cluster.state(*edits)).nodes_with_device() == set(nodes)


@pytest.mark.parametrize(
    ("address", "health", "rings"),
    [
        row("an unresolved name counts as working", "ring3", UNKNOWN, [NODES]),
        row("a duplicate address does not", "10.0.10.12", BROKEN, [("n1", "n2"), ("n3",)]),
    ],
)
def test_link_that_cannot_be_traced(cached_cluster, address, health, rings):
    assessment = Assessment(cached_cluster.state(sub("corosync.conf", "10.0.10.13", address)))
    assert assessment.needs["quorum"].health is health
    assert list(assessment.membership.partitions) == rings


def test_single_node_has_quorum_without_any_link(cached_cluster):
    state = cached_cluster.state(
        sub("corosync.conf", r"node \{\nname: n[23]\n[^}]*\}\n", ""), remove("n[23]")
    )
    assert Assessment(state).needs["quorum"].health is HEALTHY


@pytest.mark.parametrize(
    ("edits", "stopped", "cause"),
    [
        row("a port is down", [N3_CUT_OFF], "", "corosync link 0: "),
        row(
            "both links are down", [SECOND_LINK, add_to_port("[12]3", "shutdown")], "", "; corosync link 1: "
        ),
        row("too many votes are expected", [quorum("expected_votes: 5")], "n3", "too few nodes"),
    ],
)
def test_cause_of_a_lost_quorum(cached_cluster, edits, stopped, cause):
    assert cause in Assessment(without(cached_cluster.state(*edits), stopped)).cause


@pytest.mark.parametrize(
    ("edits", "is_reported_loss"),
    [
        row("the path works", [], True),
        row("a rule may not match", [firewall("n3", input="meta cpu 1 drop")], True),
        row("the port explains the loss", [N3_CUT_OFF], False),
        row("a rule explains the loss", [firewall("n3", input="drop")], False),
    ],
)
def test_reported_loss_applies_only_to_a_working_path(cached_cluster, edits, is_reported_loss):
    state = with_setting(cached_cluster.state(UDP, *edits), drops_multicast=True)
    outcome = Assessment(state).outcome(multicast(state))
    assert outcome.health is BROKEN
    assert ("the output of the nodes" in outcome.reason) is is_reported_loss
