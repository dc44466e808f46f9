"""The explanation of a missing path names the port at which the path ends."""

import pytest

from _mcast.config.link_rules import Segment
from _mcast_site.changes.needs.dead_ends import describe_failed_detour, describe_missing_link
from _mcast_site.ingest.site_network.wiring import STAND_IN
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.switch_fabrics import (
    CHAIN,
    FIRST_CARD,
    MLAG_PAIR,
    SECOND_CARD,
    SECOND_TRUNK,
    TRUNK,
    TWO_BRIDGES,
    cited_line,
    port_key,
    split_bond,
    with_blocked_vlan,
    with_links,
    with_switch_edits,
)
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    access,
    add_to_port,
    port,
    set_port,
    switch,
    trunk,
)

START, END = Segment("sw", "", 10), Segment("sw2", "", 10)
LINKS = "sw:48 mid:1", "mid:2 sw2:48"
NO_LINK = "no link carries VLAN 10 between sw and sw2"
FIRST_PORT_LACKS_VLAN = set_port(48, *trunk("20"))
LAST_PORT_LACKS_VLAN = set_port(48, *trunk("20"), file="sw2.cfg")
FIRST_PORT_IS_DOWN = add_to_port(48, "shutdown")
LAST_PORT_IS_DOWN = set_port(48, "shutdown", file="sw2.cfg")
SPLIT_BOND = split_bond("active-backup")
ALLOWED = "switchport trunk allowed vlan 20"


@pytest.mark.parametrize(
    ("edits", "cause", "line"),
    [
        row("the first port lacks the VLAN", [FIRST_PORT_LACKS_VLAN], "1/0/48 on sw (", ALLOWED),
        row("the last port lacks the VLAN", [LAST_PORT_LACKS_VLAN], "1/0/48 on sw2 (", ALLOWED),
        row("the last port is shut down", [LAST_PORT_IS_DOWN], "on sw2 is shut down", "shutdown"),
        row("a switch lacks the VLAN", [sub("mid.cfg", "^vlan 10\n", "")], "not active on mid", ""),
        row(
            "the nearer of two faults",
            [FIRST_PORT_IS_DOWN, LAST_PORT_LACKS_VLAN],
            "on sw is shut down",
            "shutdown",
        ),
    ],
)
def test_cause_of_a_missing_link(cached_cluster, edits, cause, line):
    state = with_links(with_switch_edits(cached_cluster.state(CHAIN), *edits), *LINKS)
    reason = describe_missing_link(state.switching, START, END)
    assert reason.startswith(NO_LINK)
    assert cause in reason
    assert cited_line(state, reason) == line


def test_disabled_link_elsewhere_is_not_the_cause(cached_cluster):
    state = with_switch_edits(cached_cluster.state(CHAIN), FIRST_PORT_IS_DOWN, LAST_PORT_IS_DOWN)
    reason = describe_missing_link(with_links(state, *LINKS).switching, END, START)
    assert "on sw2 is shut down" in reason


def test_working_link_without_the_vlan_is_named_before_a_disabled_link(cached_cluster):
    state = cached_cluster.state(
        N3_ON_SECOND_SWITCH, SECOND_TRUNK, FIRST_PORT_IS_DOWN, set_port(47, *trunk("20"))
    )
    assert "1/0/47 on sw" in describe_missing_link(state.switching, START, END)


def test_port_that_still_blocks_is_the_cause(cached_cluster):
    state = with_blocked_vlan(cached_cluster.state(CHAIN), port_key("mid", 2), 10)
    assert "still blocks GigabitEthernet1/0/2 on mid" in describe_missing_link(state.switching, START, END)


@pytest.mark.parametrize("links", [row("no cables", []), row("the cables end at another switch", LINKS[:1])])
def test_switches_that_no_cables_join_have_no_port_to_blame(cached_cluster, links):
    state = with_links(cached_cluster.state(CHAIN), *links)
    assert describe_missing_link(state.switching, START, END) == NO_LINK


def test_known_port_is_the_cause_on_a_link_to_a_switch_outside_the_input(cached_cluster):
    state = with_links(
        with_switch_edits(cached_cluster.state(CHAIN), FIRST_PORT_LACKS_VLAN),
        f"sw:48 {STAND_IN}:",
        f"{STAND_IN}: sw2:48",
    )
    assert cited_line(state, describe_missing_link(state.switching, START, END)) == ALLOWED


def test_lag_that_does_not_form_is_the_cause(cached_cluster):
    group = append("sw2.cfg", "interface Port-channel1\n switchport mode trunk\n")
    member = set_port(48, *TRUNK, "channel-group 1 mode active", file="sw2.cfg")
    state = cached_cluster.state(CHAIN, member, group)
    assert "runs LACP" in describe_missing_link(state.switching, START, END)


def test_second_peer_of_an_mlag_lacks_the_vlan(cached_cluster):
    downlink = (
        "interface port-channel9\n  switchport mode trunk\n  vpc 9\n"
        "interface Ethernet1/9\n  description edge\n  channel-group 9 mode active\n"
    )
    member = *TRUNK, "channel-group 1 mode active"
    uplinks = port(1, "tor-a Eth1/9", *member), port(2, "tor-b Eth1/9", *member)
    edge = write("edge.cfg", switch("edge", "interface Port-channel1\n switchport mode trunk\n", *uplinks))
    pruned = sub("tor-b.cfg", "vlan 1,10,20", "vlan 1,20")
    switching = cached_cluster.state(MLAG_PAIR, append("tor-?.cfg", downlink), edge, pruned).switching
    reason = describe_missing_link(switching, Segment("edge", "", 10), Segment("tor-a", "", 10))
    assert reason.endswith("VLAN 10 is not active on tor-b")


def test_separate_bridges_of_one_switch_are_the_cause(cached_cluster):
    switching = cached_cluster.state(TWO_BRIDGES).switching
    reason = describe_missing_link(switching, Segment("crs", "small", 1), Segment("crs", "large", 1))
    assert "the bridges small and large of crs" in reason


@pytest.mark.parametrize(
    ("edit", "line"),
    [
        row("another VLAN", set_port(23, *access(20), file="sw2.cfg"), "switchport access vlan 20"),
        row(
            "no untagged VLAN", set_port(23, *trunk("30"), file="sw2.cfg"), "switchport trunk allowed vlan 30"
        ),
        row("the link between the switches", FIRST_PORT_LACKS_VLAN, ALLOWED),
    ],
)
def test_cause_of_a_failed_detour(cached_cluster, edit, line):
    state = with_switch_edits(cached_cluster.state(SPLIT_BOND), edit)
    active, standby = (state.switching.port_of[card] for card in (FIRST_CARD, SECOND_CARD))
    reason = describe_failed_detour(state.switching, standby, None, active.segment(None))
    assert reason.startswith(standby.title)
    assert cited_line(state, reason) == line
