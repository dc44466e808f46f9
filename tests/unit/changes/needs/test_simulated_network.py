"""The network section that describes a state of a site to the simulation of its multicast."""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs.multicast_network import describe_network
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.multicast_sites import IPV6, UDP, bridged, own_addresses
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    access,
    add_to_port,
    bond,
    combined,
    interfaces,
    lag,
    port,
    remove,
    set_port,
    tagged,
    trunk,
)

N3 = "10.0.10.13"
PORT_13, PORT_23 = "sw:GigabitEthernet1/0/13", "sw:GigabitEthernet1/0/23"
LACP, ACTIVE_BACKUP = bond("802.3ad"), bond("active-backup")
BRIDGED = bridged("n3", "eno1")
FIRST_PORT_DOWN, SECOND_PORT_DOWN = add_to_port(13, "shutdown"), add_to_port(23, "shutdown")
BRIDGE_ON_BOTH_CARDS = combined(
    sub(interfaces("n3"), r"auto eno2\n.*\n.*\n", ""),
    BRIDGED,
    sub(interfaces("n3"), "ports eno1", "ports eno1 eno2"),
    set_port(23, *access(10)),
)
QUERIES = "bridge-mcquerier 1"


def network_of(state, *addresses: str):
    members = own_addresses(state, *(addresses or [N3]))
    return describe_network(state, members["n3"].value.network, members)


def bridges(network) -> list[str]:
    return [name for name in network["switches"] if not name.startswith("sw")]


def test_network_has_the_subnet_and_each_member(cached_cluster):
    network = network_of(cached_cluster.state(UDP), "10.0.10.11", N3)
    assert network["subnet"] == "10.0.10.0/24"
    assert {name: node["address"] for name, node in network["nodes"].items()} == {
        "n1": "10.0.10.11",
        "n3": N3,
    }


def test_ipv6_ring_leaves_the_addresses_to_the_scenario(cached_cluster):
    network = network_of(cached_cluster.state(UDP, IPV6, BRIDGED), "fd00::13")
    assert "subnet" not in network
    assert network["nodes"] == {"n3": {"on": "n3-br0"}}


@pytest.mark.parametrize(
    ("edits", "attachment"),
    [
        row("an access port", [], {"on": PORT_13}),
        row("a node without files", [remove("n3")], {"on": PORT_13}),
        row("the port has no carrier", [FIRST_PORT_DOWN], None),
        row("a tag", [tagged(10), set_port(13, *trunk("10"))], {"on": PORT_13, "vlan": 10, "tagged": True}),
        row("the port drops the tag", [tagged(10), set_port(13, *trunk("20"))], None),
        row("a bridge", [BRIDGED], {"on": "n3-br0"}),
        row("a bridge on an unknown switch", [BRIDGED, remove("sw.cfg")], {"on": "n3-br0"}),
        row("the second card of a bridge", [BRIDGE_ON_BOTH_CARDS, FIRST_PORT_DOWN], {"on": "n3-br0"}),
        row("the active card of a bond", [ACTIVE_BACKUP], {"on": PORT_13}),
        row("a single card on a static LAG", [lag("on", "13")], {"on": PORT_13}),
        row("LACP", [LACP, lag("active")], {"bond": {"mode": "802.3ad", "on": (PORT_13, PORT_23)}}),
        row(
            "a LAG with one working link",
            [LACP, lag("active"), SECOND_PORT_DOWN],
            {"bond": {"mode": "802.3ad", "on": ("sw:Port-channel1", "sw:Port-channel1")}},
        ),
    ],
)
def test_attachment_of_a_node(cached_cluster, edits, attachment):
    node = network_of(cached_cluster.state(UDP, *edits))["nodes"].get("n3")
    assert node == (attachment and {**attachment, "address": N3})


def test_bridge_is_linked_to_the_port_of_its_card(cached_cluster):
    network = network_of(cached_cluster.state(UDP, BRIDGED))
    assert network["links"] == [[PORT_13, "n3-br0:eno1"]]
    assert "bond" not in network["switches"]["n3-br0"]


def test_bridge_takes_over_the_bond_of_its_host(cached_cluster):
    on_bridge = "iface bond0 inet manual\n\\2auto br0\niface br0 inet static\n\\1 bridge-ports bond0\n"
    edit = sub(interfaces("n3"), r"iface bond0 inet static\n( address.*\n)((?: .*\n)*)", on_bridge)
    network = network_of(cached_cluster.state(UDP, LACP, lag("active"), edit))
    assert network["switches"]["n3-br0"]["bond"]["on"] == (PORT_13, PORT_23)
    assert network["links"] == []


VLAN_ON_BRIDGE = combined(
    tagged(10),
    sub(interfaces("n3"), r"eno1\.10", "br0.10"),
    append(interfaces("n3"), "auto br0\niface br0 inet manual\n bridge-ports eno1\n"),
)


@pytest.mark.parametrize(
    ("edits", "untagged", "vlans"),
    [
        row("an access port sends no tags", [BRIDGED], None, set()),
        row(
            "a native VLAN is untagged",
            [BRIDGED, set_port(13, *trunk("10,20"), "switchport trunk native vlan 10")],
            10,
            {"10", "20"},
        ),
        row(
            "the default VLAN is untagged",
            [VLAN_ON_BRIDGE, set_port(13, *trunk("1,10,20"))],
            None,
            {"10", "20"},
        ),
    ],
)
def test_plain_bridge_receives_all_vlans_of_a_trunk(cached_cluster, edits, untagged, vlans):
    bridge = network_of(cached_cluster.state(UDP, *edits))["switches"]["n3-br0"]
    assert bridge["ports"]["eno1"].get("native") == untagged
    assert set(bridge.get("vlans", ())) - {"1"} == vlans


N2_QUERIES = bridged("n2", "eno1", QUERIES)


@pytest.mark.parametrize(
    ("edits", "off", "expected"),
    [
        row("the bridge of another host queries", [N2_QUERIES], [], ["n2-br0"]),
        row("that host is off", [N2_QUERIES], ["n2"], []),
        row("that bridge does not query", [bridged("n2", "eno1")], [], []),
        row("its port has no carrier", [N2_QUERIES, add_to_port(12, "shutdown")], [], []),
        row("it has no card", [N2_QUERIES, sub(interfaces("n2"), "ports eno1", "ports none")], [], []),
        row("the member's bridge is added once", [bridged("n3", "eno1", QUERIES)], [], ["n3-br0"]),
        row(
            "the second bridge of the member queries",
            [BRIDGED, bridged("n3", "eno2", QUERIES, name="br1")],
            [],
            ["n3-br0", "n3-br1"],
        ),
    ],
)
def test_network_has_the_bridges_that_query(cached_cluster, edits, off, expected):
    network = network_of(replace(cached_cluster.state(UDP, *edits), off=frozenset(off)))
    assert bridges(network) == expected
    assert len(network["links"]) == len(expected)
    assert list(network["nodes"]) == ["n3"]


def test_bridge_that_is_no_longer_started_does_not_query(cached_cluster):
    stanza = f"auto br0\niface br0 inet manual\n bridge-ports eno2.10\n {QUERIES}\n"
    edits = [
        append(interfaces("n2"), stanza),
        set_port(22, *trunk("10,20"), "switchport trunk native vlan 20"),
    ]
    old, new = cached_cluster.versions([UDP, *edits], [sub(interfaces("n2"), "auto br0\n", "")]).states
    assert (bridges(network_of(old)), bridges(network_of(new))) == (["n2-br0"], [])


@pytest.mark.parametrize(
    ("off", "switches", "nodes"),
    [
        row("both switches have power", [], ["sw", "sw2"], ["n1", "n3"]),
        row("the second switch is off", ["sw2"], ["sw"], ["n1"]),
    ],
)
def test_network_has_only_the_switches_with_power(cached_cluster, off, switches, nodes):
    state = replace(cached_cluster.state(UDP, N3_ON_SECOND_SWITCH), off=frozenset(off))
    network = network_of(state, "10.0.10.11", N3)
    assert (list(network["switches"]), list(network["nodes"])) == (switches, nodes)


SECOND_TRUNK = combined(
    append("sw.cfg", port(47, "sw2 Gi1/0/47", *trunk("10,20"))),
    append("sw2.cfg", port(47, "sw Gi1/0/47", *trunk("10,20"))),
)


@pytest.mark.parametrize(
    ("edits", "has_loop"), [row("one trunk", [], False), row("two", [SECOND_TRUNK], True)]
)
def test_loop_enables_the_spanning_tree(cached_cluster, edits, has_loop):
    network = network_of(cached_cluster.state(UDP, N3_ON_SECOND_SWITCH, *edits))
    assert network.get("spanning_tree", False) is has_loop
