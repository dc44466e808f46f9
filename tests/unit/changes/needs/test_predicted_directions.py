"""The directions and the peers that a state predicts if a fault may affect only one direction."""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs import predicted_health
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.model.changes import FaultConditions
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.health_patterns import pattern
from tests.unit.changes.needs.multicast_sites import UDP, with_setting, without
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    SECOND_LINK,
    access,
    add_to_card,
    add_to_port,
    combined,
    firewall,
    interfaces,
    port,
    set_port,
    transport,
    trunk,
)

N3_CUT_OFF = add_to_port(13, "shutdown")
N3_DROPS_N1 = firewall("n3", input="ip saddr 10.0.10.11 drop")
TRUNK_LACKS_VLAN = combined(N3_ON_SECOND_SWITCH, set_port(48, *trunk("20")))
SW2_HAS_ACCESS_LIST = combined(
    append("sw2.cfg", "ip access-list extended filter\n permit ip any any\n"),
    set_port(13, *access(10), "ip access-group filter in", file="sw2.cfg"),
)
THIRD_CARD = append(interfaces("n3"), "auto eno3\niface eno3 inet static\n address 10.0.30.13/24\n")


def route(node: str, text: str):
    return add_to_card(node, "eno2", f"up ip route add {text}")


def prediction(state, text: str) -> bool | None:
    """Return whether a property holds, or None if the state does not predict it."""
    (key,) = pattern(text).holds
    assessment = Assessment(with_setting(state, simulates_snooping=False))
    return predicted_health.predict_pattern(assessment).holds.get(key)


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row("a trunk without the VLAN blocks both directions", [TRUNK_LACKS_VLAN], False),
        row("the second switch has an access list", [TRUNK_LACKS_VLAN, SW2_HAS_ACCESS_LIST], None),
        row(
            "a firewall rule shows its direction",
            [N3_DROPS_N1, N3_ON_SECOND_SWITCH, SW2_HAS_ACCESS_LIST],
            False,
        ),
        row("the receiver lacks its address", [sub(interfaces("n3"), "10.0.10.13", "10.0.10.99")], False),
        row("the sender lacks its address", [sub(interfaces("n1"), "10.0.10.11", "10.0.10.99")], False),
        row("only the receiver lacks a route", [sub(interfaces("n3"), "13/24\n gateway.*", "13/32")], None),
        row("the receiver replies on another card", [route("n3", "10.0.10.11/32 dev eno2")], None),
        row("the sender uses another card", [route("n1", "10.0.10.13/32 dev eno2")], None),
        row(
            "the receiver replies through a gateway",
            [N3_CUT_OFF, add_to_card("n3", "eno1", "up ip route add 10.0.10.11/32 via 10.0.10.1")],
            None,
        ),
        row(
            "the third card of the receiver is in the sender's VLAN",
            [N3_CUT_OFF, THIRD_CARD, append("sw.cfg", port(33, "n3 eno3", *access(10)))],
            None,
        ),
    ],
)
def test_direction_from_n1_to_n3_on_a_broken_link(cached_cluster, edits, expected):
    state = cached_cluster.state(*edits)
    assert prediction(state, "link 13/0") is False
    assert prediction(state, "direction 13/0") is expected


@pytest.mark.parametrize(
    "edit",
    [
        row("only the first node filters", firewall("n1", input="ip saddr 10.0.10.13 drop")),
        row(
            "multicast arrives without the token",
            combined(UDP, firewall("n3", input="ip daddr 10.0.10.13 drop")),
        ),
        row("both have the same ring address", sub("corosync.conf", "10.0.10.13", "10.0.10.11")),
    ],
)
def test_n1_and_n3_are_not_peers(cached_cluster, edit):
    assert prediction(cached_cluster.state(edit), "peers 13") is False


@pytest.mark.parametrize("node", ["n1", "n3"])
def test_nodes_that_disagree_about_an_address_are_not_peers(cached_cluster, node):
    moved = sub("corosync.conf", f"10.0.10.1{node[1]}", f"10.0.20.1{node[1]}")
    old, new = cached_cluster.versions([], [moved]).states
    assert prediction(replace(old, running={**old.running, node: new.config}), "peers 13") is False


def test_stopped_node_has_no_peers(cached_cluster):
    state = without(cached_cluster.state(), "n1")
    assert (prediction(state, "peers 13"), prediction(state, "peers 23")) == (False, True)


def translates(node: str):
    return combined(
        firewall(node, postrouting="ip daddr 10.0.10.11 snat to 10.0.10.99"),
        sub(f"{node}/etc/nftables.conf", "table inet filter", "table ip nat"),
        sub(f"{node}/etc/nftables.conf", "type filter", "type nat"),
    )


@pytest.mark.parametrize(
    ("edits", "first_node", "expected"),
    [
        row("a node with source NAT", [translates("n3")], "", {"n3"}),
        row("the diagnosis names a node that does not run", [], "n9", set()),
        row(
            "no status shows a minority",
            [transport("udpu"), firewall("n3", input="meta cpu 1 drop")],
            "",
            set(),
        ),
    ],
)
def test_nodes_that_start_first(cached_cluster, edits, first_node, expected):
    state = cached_cluster.state(*edits).with_conditions(FaultConditions(first_node=first_node))
    assert predicted_health.early_nodes(Assessment(state)) == expected


def test_tracked_connection_has_the_ring_address_as_its_source(cached_cluster):
    other_primary = sub(interfaces("n1"), " address 10.0.10.11/24\n", r" address 10.0.10.21/24\n\g<0>")
    assessment = Assessment(cached_cluster.state(other_primary, N3_DROPS_N1))
    assert not assessment.membership.is_whole
    assert list(predicted_health.tracked_properties(assessment)) == []


def test_nodes_with_one_working_link_stay_peers_while_a_third_node_is_isolated(cached_cluster):
    state = cached_cluster.state(SECOND_LINK, add_to_port("(?:13|23|21)", "shutdown"))
    assert prediction(state, "peers 12") is True
    assert prediction(state, "peers 13") is False
