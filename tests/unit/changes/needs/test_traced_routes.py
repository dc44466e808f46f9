"""The addresses and the routes of a connection, and the faults that only a host's archive shows."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest

from _mcast.net.protocols.firewall.packet import TCP, UDP
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Connection
from _mcast_site.changes.needs.hops import HostHop, PortHop
from _mcast_site.ingest.site_network.hosts import RecordedFault, RecordedState
from _mcast_site.model.scripts.kernel_commands import parse_kernel_command
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    DEGRADED,
    HEALTHY,
    QUORUM_DEVICE,
    UNKNOWN,
    access,
    acl,
    add_to_card,
    add_to_port,
    bond,
    combined,
    firewall,
    interfaces,
    remove,
    set_port,
)

N1, N3 = interfaces("n1"), interfaces("n3")
SSH = Connection(sender="n1", receiver="n3", destination=IPv4Address("10.0.10.13"), port=22)
GROUP = IPv4Address("239.1.1.1")
N2_TAKES_ADDRESS = sub(interfaces("n2"), "10.0.20.12", "10.0.10.13")
NO_FILES = remove("n3")


def evaluate(state, connection=SSH):
    return Assessment(state).tracer.evaluate(connection)


@pytest.mark.parametrize(
    ("edits", "address", "health"),
    [
        row("a unique address", [], "10.0.10.13", HEALTHY),
        row("the host lacks the address", [], "10.0.10.12", BROKEN),
        row("another node has it", [N2_TAKES_ADDRESS], "10.0.10.13", BROKEN),
        row("the switch has it", [sub("sw.cfg", "10.0.10.1 ", "10.0.10.13 ")], "10.0.10.13", BROKEN),
        row("a node without files may have given it up", [N2_TAKES_ADDRESS, NO_FILES], "10.0.10.13", HEALTHY),
    ],
)
def test_address_of_a_node_is_unique(cached_cluster, edits, address, health):
    state = cached_cluster.state(*edits)
    assert Assessment(state).tracer.uniqueness(state.hosts["n3"], IPv4Address(address)).health is health


def test_duplicate_address_is_a_fault_of_the_first_owner_too(cached_cluster):
    state = cached_cluster.state(N2_TAKES_ADDRESS)
    assert Assessment(state).tracer.uniqueness(state.hosts["n2"], SSH.destination).health is BROKEN


def test_address_of_a_node_without_files_is_no_duplicate(cached_cluster):
    state = cached_cluster.state(N2_TAKES_ADDRESS, NO_FILES)
    assert Assessment(state).tracer.uniqueness(state.hosts["n2"], SSH.destination).health is HEALTHY


@pytest.mark.parametrize(("source", "health"), [("10.0.20.11", HEALTHY), ("10.0.10.99", BROKEN)])
def test_sender_must_have_the_source_address(cached_cluster, source, health):
    outcome = evaluate(cached_cluster.state(), replace(SSH, source=IPv4Address(source)))
    assert outcome.health is health
    assert {str(route.packet.source) for route in outcome.routes[:1]} <= {source}


ROUTED = combined(
    sub(N3, r"10\.0\.10\.", "10.0.30."),
    sub("corosync.conf", "10.0.10.13", "10.0.30.13"),
    set_port(13, *access(30)),
    append("sw.cfg", "interface Vlan30\n ip address 10.0.30.1 255.255.255.0\n"),
)
ROUTED_SSH = replace(SSH, destination=IPv4Address("10.0.30.13"))
NO_GATEWAY = sub(N1, " gateway.*\n", "")
OTHER_GATEWAY = sub(N1, "gateway 10.0.10.1", "gateway 10.0.10.254")
ROUTED_BOND = combined(bond("active-backup"), append(N3, " gateway 10.0.10.1\n"), ROUTED)
BOND_OF_N1 = combined(
    sub(N1, r"auto eno2\n(.*\n)*", " bond-slaves eno1 eno2\n bond-mode active-backup\n"),
    sub(N1, "(auto|iface) eno1", r"\1 bond0"),
)


@pytest.mark.parametrize(
    ("edits", "health"),
    [
        row("both nodes have a gateway", [], HEALTHY),
        row("the sender has no gateway", [NO_GATEWAY], BROKEN),
        row("DHCP may provide one", [NO_GATEWAY, sub(N1, "eno2 inet static\n.*", "eno2 inet dhcp")], UNKNOWN),
        row("the gateway is an unknown device", [OTHER_GATEWAY], UNKNOWN),
        row("the port of the receiver is down", [add_to_port(13, "shutdown")], BROKEN),
        row("a list behind the router denies it", [acl(13, "out", "deny tcp any any eq 22")], BROKEN),
    ],
)
def test_connection_between_two_subnets(cached_cluster, edits, health):
    _, after = cached_cluster.change([ROUTED], edits)
    assert after.tracer.evaluate(ROUTED_SSH).health is health


def test_route_of_a_node_without_files_is_unknown(cached_cluster):
    from_n3 = Connection(sender="n3", receiver="n1", destination=IPv4Address("10.0.20.11"))
    state = cached_cluster.state(NO_FILES)
    host = state.hosts["n3"]
    without_routes = replace(host, device=replace(host.device, routes=[]))
    assert evaluate(state.with_host(without_routes), from_n3).health is UNKNOWN


def test_router_has_no_route_to_a_subnet_without_a_gateway(cached_cluster):
    outcome = evaluate(cached_cluster.state(ROUTED, sub(N3, " gateway.*\n", "")), ROUTED_SSH)
    assert outcome.health is BROKEN
    assert outcome.reason.startswith("gateway has no route")


@pytest.mark.parametrize(
    "edits", [row("before the router", [ROUTED, BOND_OF_N1]), row("behind the router", [ROUTED_BOND])]
)
def test_weak_bond_degrades_a_routed_path(cached_cluster, edits):
    """The second member of each bond is in another VLAN."""
    assert evaluate(cached_cluster.state(*edits), replace(ROUTED_SSH, group=GROUP)).health is DEGRADED


def test_route_marks_the_ports_before_and_behind_the_router(cached_cluster):
    request, _ = evaluate(cached_cluster.state(ROUTED), ROUTED_SSH).routes
    ports = [(hop.vlan, hop.routed) for hop in request.hops if isinstance(hop, PortHop)]
    hosts = [hop.card.host for hop in request.hops if isinstance(hop, HostHop)]
    assert ports == [(10, "in"), (10, "in"), (30, "out"), (30, "out")]
    assert hosts == ["n1", "gateway", "gateway", "n3"]


def test_router_reports_packets_that_are_too_large_for_the_next_link(cached_cluster):
    state = cached_cluster.state(ROUTED, add_to_card("n3", "eno1", "mtu 1400"))
    assert evaluate(state, replace(ROUTED_SSH, size=1500)).health is HEALTHY


def test_next_hop_may_be_another_address_of_the_receiver(cached_cluster):
    route = add_to_card("n1", "eno2", "up ip route add 10.0.10.13/32 via 10.0.20.13")
    outcome = evaluate(cached_cluster.state(route, firewall("n3", input="iifname eno1 drop")))
    assert outcome.health is HEALTHY
    assert {hop.card.name for hop in outcome.routes[0].hops if isinstance(hop, HostHop)} == {"eno2"}


def test_protected_ports_on_the_path_of_the_replies_break_a_connection(cached_cluster):
    route = add_to_card("n1", "eno2", "up ip route add 10.0.10.13/32 via 10.0.20.13")
    connection = replace(SSH, source=IPv4Address("10.0.10.11"))
    for ports in ("1[13]", "2[13]"):
        state = cached_cluster.state(route, add_to_port(ports, "switchport protected"))
        assert evaluate(state, connection).health is BROKEN


def single_address(number: int):
    """Give a node a subnet of its own, with the on-link gateway that hosting providers use."""
    stanza = f"auto eno1\niface eno1 inet static\n address 10.0.10.1{number}/32\n gateway 10.255.255.1\n"
    return combined(write(interfaces(f"n{number}"), stanza), set_port(10 + number, *access(10 * number)))


SINGLE_ADDRESSES = combined(*map(single_address, (1, 2, 3)))


def test_nodes_with_single_addresses_reach_one_gateway_on_separate_links(cached_cluster):
    outcome = evaluate(cached_cluster.state(SINGLE_ADDRESSES))
    assert outcome.health is HEALTHY
    assert [hop.vlan for hop in outcome.routes[1].hops if isinstance(hop, PortHop)] == [30, 30, 10, 10]


def test_router_stands_in_for_a_server_in_another_subnet(cached_cluster):
    state = cached_cluster.state(QUORUM_DEVICE, sub("corosync.conf", "10.0.10.99", "10.9.0.5"))
    to_qnetd = Connection(sender="n1", receiver="gateway", destination=IPv4Address("10.9.0.5"), port=5403)
    assert evaluate(state, to_qnetd).health is HEALTHY


def with_record(state, node: str, **record):
    return state.with_host(replace(state.hosts[node], recorded=RecordedState(**record)))


DETOUR = add_to_card("n1", "eno1", "up ip route add 10.0.10.13/32 via 10.0.10.254")


@pytest.mark.parametrize(
    ("edits", "lost_peer", "gateway", "health"),
    [
        row("the peer is lost through this gateway", [DETOUR], "n3", "10.0.10.254", BROKEN),
        row("another peer is lost", [DETOUR], "n2", "10.0.10.254", UNKNOWN),
        row("the route now leads to the peer itself", [], "n3", "10.0.10.13", HEALTHY),
    ],
)
def test_evidence_decides_a_route_through_an_unknown_device(
    cached_cluster, edits, lost_peer, gateway, health
):
    wrong_gateways = frozenset({(lost_peer, IPv4Address(gateway))})
    state = with_record(cached_cluster.state(*edits), "n1", wrong_gateways=wrong_gateways)
    assert evaluate(state).health is health


@pytest.mark.parametrize(
    ("node", "repair", "protocol", "health"),
    [
        row("a neighbour entry of the sender", "n1", "ip neigh del 10.0.10.13 dev eno1", TCP, BROKEN),
        row("a neighbour entry of the receiver", "n3", "ip neigh del 10.0.10.11 dev eno1", TCP, BROKEN),
        row("the entry of another peer", "n1", "ip neigh del 10.0.10.12 dev eno1", TCP, HEALTHY),
        row("a queue on another card", "n1", "tc qdisc del dev eno2 root", TCP, HEALTHY),
        row(
            "a filter for UDP drops UDP", "n1", "ebtables -D OUTPUT -p ip --ip-proto udp -j DROP", UDP, BROKEN
        ),
        row("it passes TCP", "n1", "ebtables -D OUTPUT -p ip --ip-proto udp -j DROP", TCP, HEALTHY),
    ],
)
def test_recorded_fault_blocks_the_traffic_that_it_affects(cached_cluster, node, repair, protocol, health):
    fault = RecordedFault(repair=parse_kernel_command(repair.split()), undo=())
    state = with_record(cached_cluster.state(), node, faults=(fault,))
    assert evaluate(state, replace(SSH, protocol=protocol)).health is health
