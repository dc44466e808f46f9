"""The hints about a querier that is in another VLAN, or behind a trunk to an unknown device."""

import pytest

from _mcast_site.changes.needs import unknown_queriers
from support.sites.editing import sub
from support.tables import row
from tests.unit.changes.needs.multicast_sites import UDP, UPLINK, bridged, own_addresses, querier_in
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    access,
    add_to_port,
    bond,
    interfaces,
    set_port,
    tagged,
    trunk,
)

RING = ("10.0.10.11", "10.0.10.12", "10.0.10.13")
IN_VLAN_10, IN_VLAN_20 = querier_in(10), querier_in(20)
ON_SECOND_SWITCH = [N3_ON_SECOND_SWITCH, querier_in(20, "sw2.cfg")]


@pytest.mark.parametrize(
    ("edits", "vlans"),
    [
        row("access ports", [], {10}),
        row("a trunk accepts the tag", [tagged(30), set_port(13, *trunk("30"))], {10, 30}),
        row("a trunk drops the tag", [tagged(30), set_port(13, *trunk("20"))], {10}),
        row(
            "the standby card is in another VLAN",
            [bond("active-backup"), set_port(23, *access(20))],
            {10, 20},
        ),
        row(
            "a bridge has two cards",
            [
                sub(interfaces("n3"), r"auto eno2\n.*\n.*\n", ""),
                bridged("n3", "eno1"),
                sub(interfaces("n3"), "ports eno1", "ports eno1 eno2"),
            ],
            {10, 20},
        ),
    ],
)
def test_vlans_in_which_the_ring_enters_the_switches(cached_cluster, edits, vlans):
    state = cached_cluster.state(UDP, *edits)
    assert unknown_queriers.entry_vlans(state, own_addresses(state, *RING)) == vlans


@pytest.mark.parametrize(
    ("edits", "queriers"),
    [
        row("none", [], set()),
        row("two VLANs", [IN_VLAN_10, IN_VLAN_20], {("sw", 10), ("sw", 20)}),
        row("two switches", [*ON_SECOND_SWITCH, IN_VLAN_10], {("sw", 10), ("sw2", 20)}),
    ],
)
def test_queriers_of_the_switches(cached_cluster, edits, queriers):
    assert unknown_queriers.switch_queriers(cached_cluster.state(UDP, *edits)) == queriers


@pytest.mark.parametrize(
    ("edits", "names"),
    [
        row("no querier", [], []),
        row("the querier is in another VLAN", [IN_VLAN_20], ["on sw is", "VLAN 20", "VLAN 10"]),
        row("the cluster's VLAN has a querier too", [IN_VLAN_10, IN_VLAN_20], []),
        row("the cluster reaches no VLAN", [IN_VLAN_20, add_to_port("1[123]", "shutdown")], []),
    ],
)
def test_hint_about_a_querier_in_another_vlan(cached_cluster, edits, names):
    state = cached_cluster.state(UDP, *edits)
    hint = unknown_queriers.describe_misplaced_querier(state, own_addresses(state, *RING))
    assert bool(hint) is bool(names)
    assert [name for name in names if name not in hint] == []


@pytest.mark.parametrize(
    ("edits", "has_hint"),
    [
        row("no trunk", [], False),
        row("the far end of a trunk is unknown", [UPLINK], True),
        row("the far end is in the input", [N3_ON_SECOND_SWITCH], False),
        row("a switch is the querier", [UPLINK, IN_VLAN_10], False),
        row("a bridge is the querier", [UPLINK, bridged("n3", "eno1", "bridge-mcquerier 1")], False),
    ],
)
def test_hint_about_a_querier_behind_a_trunk(cached_cluster, edits, has_hint):
    state = cached_cluster.state(UDP, *edits)
    hint = unknown_queriers.describe_unknown_querier(state, own_addresses(state, *RING))
    assert ("GigabitEthernet1/0/40" in hint) is has_hint
    assert bool(hint) is has_hint
