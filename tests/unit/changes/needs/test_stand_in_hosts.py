"""The stand-ins for nodes without files, for the servers that the nodes need, and for their router."""

from ipaddress import ip_address

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.flows import parse_named_flow
from _mcast_site.changes.needs.outside_hosts import ROUTER
from _mcast_site.ingest.site_network.wiring import Card
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.site_parts import (
    NO_GATEWAYS,
    NO_N3_FILES,
    NO_NODE_FILES,
    NO_SWITCH,
    add_stanza,
    addresses_of,
    ceph_conf,
    resolve_states,
    ring_address,
)
from tests.unit.changes.needs.three_nodes import (
    HEALTHY,
    NO_GATEWAY_INTERFACE,
    NODES,
    SECOND_LINK,
    access,
    add_to_card,
    combined,
    interfaces,
    port,
    quorum,
    set_port,
    totem,
    transport,
    trunk,
)

ONLY_COROSYNC = combined(NO_SWITCH, NO_NODE_FILES)
UDPU = transport("udpu")


@pytest.mark.parametrize(
    ("edits", "addresses", "gateway"),
    [
        row("a card for each link", [SECOND_LINK], ["10.0.10.13/24", "10.0.20.13/24"], "10.0.10.1"),
        row(
            "a node has the lowest address",
            [ring_address("10.0.10.11", "10.0.10.1")],
            ["10.0.10.13/24"],
            "10.0.10.2",
        ),
        row(
            "the first ring name is unresolved",
            [SECOND_LINK, ring_address("10.0.10.13", "ring3")],
            ["10.0.20.13/24"],
            "10.0.20.1",
        ),
    ],
)
def test_addresses_and_gateway_of_a_node_without_files(cached_cluster, edits, addresses, gateway):
    state = cached_cluster.state(ONLY_COROSYNC, *edits)
    assert addresses_of(state, "n3") == addresses
    assert [str(route.gateway) for route in state.hosts["n3"].routes] == [gateway]


@pytest.mark.parametrize(
    ("net_mtu", "mtu"),
    [row("jumbo packets must fit", 9000, 9000), row("small packets imply no small MTU", 1400, 1500)],
)
def test_mtu_of_a_node_without_files_suits_corosync(cached_cluster, net_mtu, mtu):
    state = cached_cluster.state(ONLY_COROSYNC, UDPU, totem(f"netmtu: {net_mtu}"))
    assert state.hosts["n3"].interface("eth0").mtu == mtu


def test_node_with_a_known_port_shows_the_vlan_of_the_other_nodes_without_files(cached_cluster):
    only_n3 = sub("sw.cfg", "^ description n[12] .*\n", "")
    state = cached_cluster.state(NO_NODE_FILES, NO_GATEWAY_INTERFACE, SECOND_LINK, only_n3)
    cable = state.cables[Card("n1", "eth0")]
    assert (cable.switch, cable.vlan) == ("sw", 10)


def outside_addresses(state) -> dict[str, list[str]]:
    """Return the addresses of the hosts that are not nodes."""
    return {name: addresses_of(state, name) for name in state.hosts if name not in NODES}


def qnetd(host: str):
    return quorum(f"device {{\nmodel: net\nvotes: 1\nnet {{\nhost: {host}\n}}\n}}")


def monitors(addresses: str):
    return ceph_conf(f"mon_host = {addresses}")


def flows_to(*destinations: str):
    return [parse_named_flow(f"tcp:{destination}:80") for destination in destinations]


@pytest.mark.parametrize(
    ("edits", "flows", "expected"),
    [
        row("qnetd in the second subnet", [qnetd("10.0.20.99")], [], {"qnetd": ["10.0.20.99/24"]}),
        row("the name of qnetd is unresolved", [qnetd("witness")], [], {}),
        row(
            "external monitors",
            [monitors("10.0.10.51 10.0.10.52")],
            [],
            {"ceph-mon": ["10.0.10.51/24"], "ceph-mon2": ["10.0.10.52/24"]},
        ),
        row("a node runs one of the monitors", [monitors("10.0.10.51 10.0.20.12")], [], {}),
        row(
            "a flow to a subnet needs no server",
            [],
            flows_to("10.0.20.0/24", "10.0.20.5"),
            {"server": ["10.0.20.5/24"]},
        ),
        row("a node is the server", [], flows_to("10.0.20.13"), {}),
        row(
            "one server has two roles",
            [qnetd("10.0.20.99")],
            flows_to("10.0.20.99"),
            {"qnetd": ["10.0.20.99/24"]},
        ),
        row(
            "the router answers for each remote server once",
            [qnetd("10.9.0.1")],
            flows_to("10.9.0.1", "10.9.0.2"),
            {ROUTER: ["10.0.10.1/24", "10.9.0.1/32", "10.9.0.2/32"]},
        ),
        row("no gateway leads to a remote server", [NO_GATEWAYS], flows_to("10.9.0.1"), {}),
    ],
)
def test_stand_ins_for_servers(cached_cluster, edits, flows, expected):
    state = cached_cluster.state(NO_SWITCH, *edits, flows=flows)
    assert outside_addresses(state) == expected
    assert all(host.is_router is (name == ROUTER) for name, host in state.hosts.items())


OWN_MONITOR, EXTERNAL_MONITOR = monitors("10.0.10.11"), monitors("10.0.10.51")
OTHER_MONITOR = monitors("10.0.10.52")


@pytest.mark.parametrize(
    ("old", "has_stand_in"),
    [
        row("OLD has no Ceph", [], True),
        row("OLD has an external monitor", [EXTERNAL_MONITOR], True),
        row("OLD has a monitor behind the gateway", [monitors("10.9.0.1 10.9.0.2")], True),
        row("a node of OLD runs the monitor", [OWN_MONITOR], False),
    ],
)
def test_new_monitor_is_a_fault_if_the_nodes_ran_the_monitors(cached_cluster, old, has_stand_in):
    _, new = resolve_states(cached_cluster, [NO_SWITCH, *old], [NO_SWITCH, OTHER_MONITOR])
    assert bool(new.owner_of(ip_address("10.0.10.52"))) is has_stand_in


def test_no_stand_in_replaces_the_lost_destination_of_a_flow(cached_cluster):
    renumbered = sub(interfaces("n3"), "10.0.20.13", "10.0.20.33")
    _, new = cached_cluster.versions([NO_SWITCH], [renumbered], flows=flows_to("10.0.20.13")).states
    assert outside_addresses(new) == {}


def frr_address(node: str, address: str):
    return write(f"{node}/etc/frr/frr.conf", f"interface lo\n ip address {address}/32\n")


def test_server_gets_no_stand_in_if_an_unread_file_may_assign_its_address(cached_cluster):
    unread = frr_address("n2", "10.0.20.52"), frr_address("n3", "10.0.20.53")
    state = cached_cluster.state(NO_SWITCH, *unread, flows=flows_to("10.0.20.53"))
    assert outside_addresses(state) == {}
    hosts = {str(address): entry.host for address, entry in state.setting.unread_addresses.items()}
    assert hosts == {"10.0.20.52": "n2", "10.0.20.53": "n3"}


@pytest.mark.parametrize(
    ("old", "new"),
    [
        row(
            "the address moves from the network file to FRR",
            [],
            [sub(interfaces("n3"), "10.0.20.13", "10.0.20.33"), frr_address("n3", "10.0.20.13")],
        ),
        row(
            "the node has no network file", [NO_N3_FILES, ceph_conf("[mon.n3]", "mon_addr = 10.0.20.53")], []
        ),
    ],
)
def test_address_is_not_unread_if_the_model_decides_about_it(cached_cluster, old, new):
    state, _ = cached_cluster.versions([NO_SWITCH, *old], new).states
    assert state.setting.unread_addresses == {}


def test_description_may_call_the_quorum_server_qdevice(cached_cluster):
    described = append("sw.cfg", port(9, "qdevice", *access(10)))
    state = cached_cluster.state(qnetd("10.0.10.99"), described, flows=flows_to("10.0.10.5"))
    assert state.cables[Card("qnetd", "eth0")].port == "GigabitEthernet1/0/9"
    assert state.cables[Card("server", "eth0")].port == ""


def test_other_server_does_not_take_the_port_of_the_quorum_server(cached_cluster):
    described = append("sw.cfg", port(9, "qdevice", *access(10)))
    state = cached_cluster.state(described, flows=flows_to("10.0.10.5"))
    assert state.cables[Card("server", "eth0")].port == ""


def route(node: str, card: str, arguments: str):
    return add_to_card(node, card, f"up ip route add {arguments}")


REMOTE = flows_to("10.9.0.1")


@pytest.mark.parametrize(
    ("edits", "gateways"),
    [
        row(
            "a second gateway in a subnet may be a mistake",
            [sub(interfaces("n3"), "gateway 10.0.10.1", "gateway 10.0.10.2")],
            ["10.0.10.1/24"],
        ),
        row(
            "one node has a route through the second subnet",
            [route("n3", "eno2", "10.8.0.0/24 via 10.0.20.1")],
            ["10.0.10.1/24", "10.0.20.1/24"],
        ),
        row(
            "the second subnet has two gateways",
            [
                route("n2", "eno2", "10.8.0.0/24 via 10.0.20.1"),
                route("n3", "eno2", "10.8.0.0/24 via 10.0.20.2"),
            ],
            ["10.0.10.1/24", "10.0.20.1/24"],
        ),
        row("a node is the gateway", [route("n3", "eno2", "10.8.0.0/24 via 10.0.20.11")], ["10.0.10.1/24"]),
        row("a route has no gateway", [route("n3", "eno2", "10.8.0.0/24 dev eno2")], ["10.0.10.1/24"]),
        row(
            "a gateway outside an ordinary subnet may be a mistake",
            [route("n3", "eno2", "10.8.0.0/24 via 10.0.99.1 dev eno2 onlink")],
            ["10.0.10.1/24"],
        ),
        row(
            "a link-local gateway is in no subnet",
            [add_stanza("n3", "eno2", "address fd00::13/64", "gateway fe80::1", method="inet6 static")],
            ["10.0.10.1/24"],
        ),
    ],
)
def test_router_has_the_first_gateway_of_each_subnet(cached_cluster, edits, gateways):
    addresses = addresses_of(cached_cluster.state(NO_SWITCH, *edits, flows=REMOTE), ROUTER)
    assert sorted(addresses) == [*gateways, "10.9.0.1/32"]


def test_new_server_gets_no_stand_in_if_the_router_has_its_address(cached_cluster):
    old = [NO_SWITCH, route("n3", "eno2", "10.8.0.0/24 via 10.0.20.1")]
    _, new = cached_cluster.versions(old, [qnetd("10.0.20.1")], flows=REMOTE).states
    assert list(outside_addresses(new)) == [ROUTER]


def routed_n3(third_octet: int):
    """Move an address of n3, and its gateway if it has one, to the subnet 10.0.30.0/24."""
    pattern = rf"10\.0\.{third_octet}\.(13?)\b"
    return combined(
        sub(interfaces("n3"), pattern, r"10.0.30.\1"), ring_address(f"10.0.{third_octet}.13", "10.0.30.13")
    )


@pytest.mark.parametrize(
    ("old", "new", "has_router"),
    [
        row("each link has one subnet", [SECOND_LINK], [], False),
        row("the second link spans two subnets", [SECOND_LINK, routed_n3(20)], [], True),
        row("only NEW spans two subnets", [], [routed_n3(10)], True),
        row("a ring name is unresolved", [ring_address("10.0.10.13", "ring3")], [], False),
    ],
)
def test_router_is_added_if_a_link_needs_it(cached_cluster, old, new, has_router):
    _, state = cached_cluster.versions([NO_SWITCH, *old], new).states
    assert (ROUTER in state.hosts) is has_router


def hosted(interface: str):
    """Give each node a /32 address whose gateway is on the link, as many hosting providers do."""
    edits = []
    for number in "123":
        text = (
            f"auto mgmt\niface mgmt inet static\n address 192.168.{number}.1/32\n"
            f"auto {interface}\niface {interface} inet6 static\n address fd00::{number}/128\n"
            f"iface {interface} inet static\n address 10.0.10.1{number}/32\n"
            f" up ip route add default via 10.0.0.1 dev {interface} onlink\n"
        )
        edits.append(write(interfaces(f"n{number}"), text))
    return combined(*edits)


ROUTER_ON_TRUNK = combined(
    NO_GATEWAY_INTERFACE, set_port("1.", *trunk("10")), append("sw.cfg", port(9, "gateway", *trunk("10")))
)


@pytest.mark.parametrize(
    ("edit", "interface"), [row("untagged", NO_SWITCH, "eno1"), row("on trunks", ROUTER_ON_TRUNK, "eno1.10")]
)
def test_router_connects_the_nodes_that_form_a_subnet_by_themselves(cached_cluster, edit, interface):
    state = cached_cluster.state(edit, hosted(interface))
    router = state.hosts[ROUTER]
    assert addresses_of(state, ROUTER) == ["10.0.0.1/32"] * 3
    assert [str(route.destination) for route in router.routes] == [f"10.0.10.1{n}/32" for n in "123"]
    assert Assessment(state).needs["link0"].health is HEALTHY


def test_each_stand_in_is_listed_with_its_addresses(cached_cluster):
    versions = cached_cluster.versions([NO_SWITCH, NO_N3_FILES], flows=REMOTE)
    code = AssumptionCode.REPLICA_STAND_IN
    of_nodes, of_router = (item.reason for item in versions.assumptions if item.code is code)
    assert "n3" in of_nodes
    assert "10.0.10.1, 10.9.0.1" in of_router
