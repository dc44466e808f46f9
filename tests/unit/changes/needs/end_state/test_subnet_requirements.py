"""The requirements of each address of a node (docs/reference/change-rules.md, "Addresses")."""

from itertools import permutations

import pytest

from _mcast_site.changes.needs.end_state.results import end_state_needs, subnet_routes
from _mcast_site.changes.needs.end_state.subnets import Subnets, configured_hosts, configured_nodes
from support.sites.editing import sub, write
from support.tables import row
from tests.unit.changes.needs.end_state.site_edits import (
    N1,
    N2,
    N3,
    N3_JOINS,
    SERVER,
    bridged,
    device,
    ipv6,
    stanza,
    vlan_interface,
)
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    HEALTHY,
    N3_ON_SECOND_SWITCH,
    NODES,
    SECOND_LINK,
    UNKNOWN,
    WITHOUT_N3,
    access,
    add_to_card,
    add_to_port,
    combined,
    interfaces,
    remove,
    set_port,
    trunk,
)

SUBNET = "subnet:10.0.20.0/24"
NEW_ADDRESS = sub(N3, "10.0.20.13", "10.0.20.33")
OTHER_VLAN = set_port(23, *access(30))
ALONE = sub(interfaces("n[12]"), r"auto eno2\n(.*\n)*", "")
JUMBO_CARDS = add_to_card("n?", "eno2", "mtu 9000")
HOST_PREFIX = sub(N3, "20.13/24", "20.13/32")


def switch_address(vlan: int, address: str, *settings: str, file: str = "sw.cfg"):
    return vlan_interface(vlan, f"ip address {address} 255.255.255.0", *settings, file=file)


def worsened_needs(cluster, old, new):
    before, after = end_state_needs(*cluster.change(old, new))
    return {name: need for name, need in after.items() if need.is_worse_than(before.get(name))}


@pytest.mark.parametrize(
    ("old", "new", "is_worse"),
    [
        row("the only address in a subnet loses its port", [ALONE], [add_to_port(23, "shutdown")], True),
        row("it becomes the address of a switch", [ALONE], [switch_address(20, "10.0.20.13")], True),
        row(
            "its bridge loses the card",
            [ALONE, bridged(N3, "eno2", "br0")],
            [sub(N3, "bridge-ports eno2", "bridge-ports none")],
            True,
        ),
        row(
            "a bridge filters the VLAN of a new address",
            [ALONE, bridged(N3, "eno2", "br0", "bridge-vlan-aware yes", "bridge-vids 2-9")],
            [stanza(N3, "br0.30", "inet static", "address 10.0.20.99/24")],
            True,
        ),
        row("a path that loses large packets fails entirely", [JUMBO_CARDS], [OTHER_VLAN], True),
        row("a path begins to lose large packets", [], [JUMBO_CARDS], True),
        row("an address without peers moves to a bridge", [OTHER_VLAN], [bridged(N3, "eno2", "br0")], True),
        row(
            "an address with one broken peer moves to a bridge",
            [add_to_port(21, "shutdown")],
            [bridged(N3, "eno2", "br0")],
            False,
        ),
        row("a new address does not reach any peer", [OTHER_VLAN], [NEW_ADDRESS], True),
        row(
            "a new address does not reach a new server",
            [],
            [NEW_ADDRESS, SERVER, set_port(30, *access(30))],
            True,
        ),
        row(
            "a joining node is not blamed for a peer",
            [WITHOUT_N3, SERVER, add_to_port(30, "shutdown")],
            [N3_JOINS],
            False,
        ),
        row("a host prefix cuts off former peers", [], [HOST_PREFIX], True),
        row(
            "one of two switches in the subnet is enough",
            [N3_ON_SECOND_SWITCH],
            [switch_address(30, "10.0.20.1"), switch_address(20, "10.0.20.2", file="sw2.cfg")],
            False,
        ),
        row("the switch's address is shut down", [], [switch_address(30, "10.0.20.1", "shutdown")], False),
        row("a switch gets an address in another VLAN", [], [switch_address(30, "10.0.20.1")], True),
        row(
            "a new address and its only peer both fail",
            [sub(N1, r"auto eno2\n(.*\n)*", ""), add_to_port(22, "shutdown")],
            [NEW_ADDRESS],
            True,
        ),
        row(
            "a new address does not reach a peer that reached some others",
            [add_to_port(22, "shutdown"), add_to_port(21, "switchport protected"), SERVER],
            [NEW_ADDRESS, add_to_port(23, "switchport protected")],
            True,
        ),
        row(
            "an address without a carrier moves to a bridge",
            [ALONE, add_to_port(23, "shutdown")],
            [bridged(N3, "eno2", "br0")],
            True,
        ),
    ],
)
def test_change_breaks_a_subnet_only_with_a_new_fault(shared_cluster, old, new, is_worse):
    need = worsened_needs(shared_cluster, old, new).get(SUBNET)
    assert (need is not None and need.is_outage) is is_worse


@pytest.mark.parametrize(
    ("old", "new"),
    [
        row("a server loses the node too", [SECOND_LINK, SERVER], [OTHER_VLAN]),
        row("the other link fails too", [SECOND_LINK], [OTHER_VLAN, set_port(13, *trunk("20"))]),
    ],
)
def test_other_corosync_link_does_not_always_replace_a_subnet(shared_cluster, old, new):
    assert worsened_needs(shared_cluster, old, new)[SUBNET].is_outage


def outcomes_by_subject(cluster, old, new):
    subnets = Subnets(*cluster.change(old, new))
    host, address = subnets.of_nodes[-1]
    return {result.subject: result.outcome for result in subnets.results(host, address)}


@pytest.mark.parametrize(
    ("old", "new", "health"),
    [
        row("the address was on the link", [], [HOST_PREFIX], BROKEN),
        row("an unchanged host prefix is meant to be routed", [HOST_PREFIX], [], UNKNOWN),
        row("the peer's subnet excludes the address", [sub(N1, "20.11/24", "20.11/30")], [], BROKEN),
        row(
            "a route on the link replaces the subnet",
            [],
            [HOST_PREFIX, add_to_card("n3", "eno2", "up ip route add 10.0.20.0/24 dev eno2")],
            HEALTHY,
        ),
    ],
)
def test_peer_must_not_depend_on_a_router_because_of_a_prefix_length(shared_cluster, old, new, health):
    assert outcomes_by_subject(shared_cluster, old, new)["10.0.20.11"].health is health


def test_address_is_connected_only_to_other_addresses_of_other_hosts(shared_cluster):
    duplicate, second = sub(N2, "20.12", "20.13"), add_to_card("n3", "eno2", "address 10.0.20.33/24")
    subnets = Subnets(*shared_cluster.change([duplicate, second], []))
    connections = subnets.connections(*subnets.of_nodes[-1])
    assert [(str(each.source), each.receiver) for each in connections] == [("10.0.20.13", "n1")]


def test_node_that_leaves_is_no_longer_evaluated(shared_cluster):
    leaves = sub("corosync.conf", r"node \{\nname: n3\n[^}]*\}\n", "")
    backup = write(
        "pbs/etc/network/interfaces", "auto eno1\niface eno1 inet static\n address 10.0.20.51/24\n"
    )
    old, new = shared_cluster.change([SERVER, backup], [leaves])
    assert [host.name for host in configured_hosts(old.state)] == [*NODES, "nas", "pbs"]
    assert [host.name for host in configured_hosts(new.state)] == ["n1", "n2", "nas", "pbs"]
    assert {host.name for host, _ in Subnets(old, new).of_nodes} == {"n1", "n2"}


def test_hosts_without_files_are_not_evaluated(shared_cluster):
    device = sub(
        "corosync.conf", "votequorum\n", "\\g<0>device {\nmodel: net\nnet {\nhost: 10.0.10.99\n}\n}\n"
    )
    state = shared_cluster.state(remove("n2"), device)
    assert [host.name for host in configured_nodes(state)] == ["n1", "n3"]
    assert configured_hosts(state) == configured_nodes(state)


def tagged_address(files: str, vlan: int, address: str):
    return stanza(files, f"eno2.{vlan}", "inet static", f"address {address}")


TWO_NODES = combined(sub("corosync.conf", r"node \{\nname: n2\n[^}]*\}\n", ""), remove("n2"))
MISTYPED = sub(N3, "10.0.20.13", "10.0.21.13")
NEW_SUBNET = combined(tagged_address(N1, 30, "10.0.30.11/24"), tagged_address(N2, 30, "10.0.30.12/24"))
LONE_ADDRESS = tagged_address(N3, 31, "10.0.31.13/24")


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        row("one of two nodes has a mistyped address", [TWO_NODES], [MISTYPED], "10.0.20.0/24"),
        row(
            "one of two nodes gets a further subnet",
            [TWO_NODES, sub(N1, "20.11", "21.11")],
            [LONE_ADDRESS],
            None,
        ),
        row("each of three nodes has its own subnet", [sub(N1, "20.11", "22.11")], [MISTYPED], None),
        row(
            "the other nodes get a subnet in the same change", [], [NEW_SUBNET, LONE_ADDRESS], "10.0.30.0/24"
        ),
        row("they already have it on another interface", [NEW_SUBNET], [LONE_ADDRESS], None),
        row("the node is in their subnet too", [], [add_to_card("n3", "eno2", "address 10.0.9.13/24")], None),
        row(
            "the address is of another family",
            [ipv6(interfaces("n1"), "eno2", "fd00::1/64"), ipv6(N2, "eno2", "fd00::2/64")],
            [sub(N3, r"\Z", " address 10.0.21.13/24\n")],
            None,
        ),
        row("a joining node has a mistyped address", [WITHOUT_N3], [N3_JOINS, MISTYPED], "10.0.20.0/24"),
        row(
            "the address has a peer",
            [],
            [
                MISTYPED,
                tagged_address(N1, 30, "10.0.21.11/24"),
                add_to_card("n3", "eno2", "up ip route add 10.9.0.0/24 dev eno2"),
            ],
            None,
        ),
    ],
)
def test_new_lone_address_suggests_a_subnet_only_if_the_other_nodes_have_one(
    shared_cluster, old, new, expected
):
    subnets = Subnets(*shared_cluster.change(old, new))
    suggested = [
        subnets.expected_subnet(host, address) for host, address in subnets.of_nodes if host.name == "n3"
    ]
    assert [str(subnet) for subnet in suggested if subnet] == ([expected] if expected else [])


@pytest.mark.parametrize(
    ("ignored", "names"),
    [
        row("all subnets", [], {"subnet:10.0.10.0/24", SUBNET}),
        row("the user excludes one", [SUBNET], {"subnet:10.0.10.0/24"}),
    ],
)
def test_routes_cover_each_pair_of_nodes_in_each_subnet(shared_cluster, ignored, names):
    routes = subnet_routes(shared_cluster.state(ignored=ignored))
    found = {(need.name, connection.sender, connection.receiver) for need, connection, _ in routes}
    assert found == {(name, *pair) for name in names for pair in permutations(NODES, 2)}


def test_address_on_several_cards_has_the_worst_result_of_them(shared_cluster):
    site = [
        ALONE,
        switch_address(20, "10.0.20.1"),
        stanza(N3, "eno3", "inet static", "address 10.0.20.13/24"),
        device(33, "n3 eno3", 20),
    ]
    assert worsened_needs(shared_cluster, site, [set_port(33, *access(30))])[SUBNET].is_outage


def test_gateway_is_an_outage_if_only_the_last_node_loses_it(shared_cluster):
    need = worsened_needs(shared_cluster, [], [sub(N3, " gateway.*\n", "")])["gateway:10.0.10.1"]
    assert need.is_outage
    assert set(need.pairs) == {("n3", "10.0.10.1")}
