"""The access lists on the possible paths from a node to a server that may be outside the input."""

from dataclasses import replace
from ipaddress import ip_address

import pytest

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Connection
from _mcast_site.changes.needs.filters.access_lists import (
    filters_by_path,
    interface_filters,
    list_denials,
    routed_filters,
    with_new_denials,
)
from _mcast_site.changes.needs.flows import parse_named_flow
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.ingest.site_network.wiring import Card
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.filters.rule_sets import denying
from tests.unit.changes.needs.switch_fabrics import FIRST_CARD, with_cables, with_switch_edits
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    HEALTHY,
    N3_ON_SECOND_SWITCH,
    NO_GATEWAY_INTERFACE,
    UNKNOWN,
    WITHOUT_N3,
    access,
    bond,
    combined,
    faults,
    firewall,
    interfaces,
    port,
    set_port,
    switch,
    trunk,
)

REQUESTS, REPLIES = "tcp any any eq 2049", "tcp any eq 2049 any"
LOCAL, ROUTED, REMOTE = "10.0.10.50", "10.0.30.50", "10.9.0.50"


def nfs(server: str, sender: str = "n1", receiver: str = "") -> Connection:
    return Connection(sender=sender, receiver=receiver, destination=ip_address(server), port=2049)


def denials(state, connection) -> list[bool]:
    return sorted(list_denials(Assessment(state), connection))


def device(number: int, description: str, file: str = "sw.cfg"):
    return append(file, port(number, description, *access(10)))


NAS, PRINTER, UPLINK = device(40, "nas"), device(41, "printer"), device(42, "uplink")
DEVICES = combined(NAS, PRINTER, UPLINK)
SERVER_VLAN = append("sw.cfg", "interface Vlan30\n ip address 10.0.30.1 255.255.255.0\n")
NAS_DENIED, UPLINK_DENIED = denying(40, "out", REQUESTS), denying(42, "out", REQUESTS)


@pytest.mark.parametrize(
    ("edit", "is_denied"),
    [
        row("requests that enter the node's port", denying(11, "in", REQUESTS), True),
        row("replies that leave the node's port", denying(11, "out", REPLIES), True),
        row("requests do not leave the node's port", denying(11, "out", REQUESTS), False),
        row("requests that leave the server's port", NAS_DENIED, True),
        row("replies that enter the server's port", denying(40, "in", REPLIES), True),
        row("requests do not enter the server's port", denying(40, "in", REQUESTS), False),
        row("the gateway does not see bridged packets", denying("Vlan10", "in", "ip any any"), False),
    ],
)
def test_direction_of_a_list_on_the_path_to_a_server(cached_cluster, edit, is_denied):
    state = with_switch_edits(cached_cluster.state(DEVICES), denying(12, "in", "ip any any"), edit)
    assert denials(state, nfs(LOCAL)) == [is_denied]


def test_one_list_among_several_is_enough(cached_cluster):
    harmless = [denying(11, direction, "udp any any") for direction in ("in", "out")]
    state = with_switch_edits(cached_cluster.state(DEVICES), *harmless, NAS_DENIED)
    assert denials(state, nfs(LOCAL)) == [True]
    assert [len(filters) for filters in filters_by_path(Assessment(state), nfs(LOCAL))] == [3]


INBOUND_LIST, OUTBOUND_LIST = denying("Vlan10", "in", REQUESTS), denying("Vlan30", "out", REQUESTS)
HARMLESS_LISTS = combined(denying("Vlan10", "in", "udp any any"), denying("Vlan30", "in", "udp any any"))
CORE = write("core.cfg", switch("core", "interface Vlan30\n ip address 10.0.30.2 255.255.255.0\n"))
CORE_DENIES = denying("Vlan30", "out", REQUESTS, file="core.cfg")
STATIC_ROUTES = append(
    interfaces("n1"), " up ip route add 10.0.21.0/24 dev eno2\n up ip route add 10.8.0.0/16 via 10.0.20.1\n"
)
SECOND_GATEWAY = combined(
    append("sw.cfg", "interface Vlan20\n ip address 10.0.20.1 255.255.255.0\n"),
    denying("Vlan20", "in", REQUESTS),
)
SERVER_VLAN_IS_DOWN = sub("sw.cfg", "^interface Vlan30\n", r"\g<0> shutdown\n")


@pytest.mark.parametrize(
    ("edits", "server", "is_denied"),
    [
        row("requests from the node's VLAN", [INBOUND_LIST], REMOTE, True),
        row("replies to the node's VLAN", [HARMLESS_LISTS, denying("Vlan10", "out", REPLIES)], REMOTE, True),
        row("requests to the server's VLAN", [HARMLESS_LISTS, OUTBOUND_LIST], ROUTED, True),
        row("replies from the server's VLAN", [denying("Vlan30", "in", REPLIES)], ROUTED, True),
        row(
            "the second list of the node's VLAN",
            [INBOUND_LIST, denying("Vlan10", "out", "udp any any")],
            REMOTE,
            True,
        ),
        row("the second list of the server's VLAN", [OUTBOUND_LIST, HARMLESS_LISTS], ROUTED, True),
        row("the server is in another VLAN", [HARMLESS_LISTS, OUTBOUND_LIST], REMOTE, False),
        row("the interface of that VLAN is down", [OUTBOUND_LIST, SERVER_VLAN_IS_DOWN], ROUTED, False),
        row("the list is on a switch that is not the gateway", [CORE_DENIES], ROUTED, False),
        row("the route uses a second gateway", [HARMLESS_LISTS, SECOND_GATEWAY], "10.8.0.50", True),
        row("the route does not use the second gateway", [HARMLESS_LISTS, SECOND_GATEWAY], REMOTE, False),
        row("the gateway itself is the server", [denying("Vlan10", "out", REQUESTS)], "10.0.10.1", False),
        row("the switch routes before its uplink", [DEVICES, UPLINK_DENIED], REMOTE, False),
    ],
)
def test_list_on_a_vlan_interface_of_the_gateway(cached_cluster, edits, server, is_denied):
    state = with_switch_edits(cached_cluster.state(SERVER_VLAN, CORE, STATIC_ROUTES), *edits)
    assert denials(state, nfs(server)) == [is_denied]


def test_filters_of_each_switch_that_shares_the_gateway_address(cached_cluster):
    peer = append(
        "sw2.cfg", "interface Vlan10\n ip address 10.0.10.2 255.255.255.0\n standby 1 ip 10.0.10.1\n"
    )
    lists = INBOUND_LIST, denying("Vlan10", "out", REPLIES, file="sw2.cfg")
    state = cached_cluster.state(N3_ON_SECOND_SWITCH, peer, *lists)
    found = routed_filters(Assessment(state), state.hosts["n1"])
    assert [(each.name, vlan, applied.routed) for each, vlan, _, applied in found] == [
        ("sw", 10, "in"),
        ("sw2", 10, "out"),
    ]


def test_vlan_map_is_not_a_filter_of_the_ip_interface(cached_cluster):
    vlan_map = append(
        "sw.cfg",
        "ip access-list extended all\n permit ip any any\n"
        "vlan access-map map 10\n match ip address all\n action forward\nvlan filter map vlan-list 10\n",
    )
    configured = cached_cluster.state(vlan_map, INBOUND_LIST).switches["sw"]
    assert len(configured.device.vlan_filters) == 2
    assert [applied.routed for _, applied in interface_filters(configured, 10)] == ["in"]


EXTERNAL_GATEWAY = combined(NO_GATEWAY_INTERFACE, DEVICES)
SERVER_FILES = write(
    "files/etc/network/interfaces", f"auto eth0\niface eth0 inet static\n address {LOCAL}/24\n"
)


@pytest.mark.parametrize(
    ("edits", "connection", "expected"),
    [
        row(
            "a storage is behind the port that is described so",
            [EXTERNAL_GATEWAY, NAS_DENIED],
            nfs(LOCAL),
            [True],
        ),
        row(
            "another server may be behind any port",
            [EXTERNAL_GATEWAY, NAS_DENIED],
            nfs(LOCAL, receiver="server"),
            [False, False, True],
        ),
        row(
            "a gateway is not behind the port of a storage",
            [EXTERNAL_GATEWAY, NAS_DENIED],
            nfs(REMOTE),
            [False],
        ),
        row("it is behind the uplink", [EXTERNAL_GATEWAY, UPLINK_DENIED], nfs(REMOTE), [True]),
        row(
            "without an uplink, it may be behind any port",
            [NO_GATEWAY_INTERFACE, NAS, PRINTER, NAS_DENIED],
            nfs(REMOTE),
            [False, True],
        ),
        row("no port leads to another device", [denying(11, "in", REQUESTS)], nfs(LOCAL), [True]),
        row(
            "the port of a server with files is known",
            [DEVICES, device(43, "files eth0"), SERVER_FILES, NAS_DENIED],
            nfs(LOCAL),
            [False],
        ),
        row("the node itself is the server", [EXTERNAL_GATEWAY, NAS_DENIED], nfs("10.0.10.11"), []),
        row("the node has no route", [EXTERNAL_GATEWAY, NAS_DENIED], nfs("fd00::50"), []),
    ],
)
def test_possible_places_of_a_server(cached_cluster, edits, connection, expected):
    state = cached_cluster.state(*edits)
    assert denials(state, connection) == expected
    assert len(list(filters_by_path(Assessment(state), connection))) == len(expected)


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row("requests that leave the first switch", [denying(48, "out", REQUESTS)], [True]),
        row("requests that enter the second switch", [denying(48, "in", REQUESTS, file="sw2.cfg")], [True]),
        row("the link lacks the VLAN", [set_port(48, *trunk("20"))], []),
    ],
)
def test_path_to_a_host_on_another_switch(cached_cluster, edits, expected):
    assert (
        denials(with_switch_edits(cached_cluster.state(N3_ON_SECOND_SWITCH), *edits), nfs("10.0.10.13"))
        == expected
    )


BRIDGE = combined(
    write(
        interfaces("n3"), "auto br0\niface br0 inet static\n address 10.0.10.13/24\n bridge-ports eno1 eno2\n"
    ),
    set_port(23, *access(10)),
)
BACKUP = bond("active-backup")


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row("the members of a bond", [BACKUP], [False, True]),
        row("the ports of a bridge", [BRIDGE], [False, True]),
        row("a port that drops the frames is no path", [BACKUP, set_port(23, *trunk("20"))], [False]),
    ],
)
def test_each_card_of_the_node_starts_a_path(cached_cluster, edits, expected):
    state = cached_cluster.state(NAS, *edits, denying(23, "in", REQUESTS))
    assert denials(state, nfs(LOCAL, sender="n3")) == expected


def test_gateway_filters_each_vlan_that_a_bridge_enters(cached_cluster):
    gateway = append(interfaces("n3"), " gateway 10.0.10.1\n")
    state = cached_cluster.state(BRIDGE, gateway, set_port(13, *access(20)), INBOUND_LIST)
    assert any(denials(state, nfs(REMOTE, sender="n3")))


def test_guessed_port_of_a_host_with_files_is_its_place(cached_cluster):
    state = cached_cluster.state(EXTERNAL_GATEWAY, NAS_DENIED)
    guessed = with_cables(state, {FIRST_CARD: replace(state.cables[FIRST_CARD], is_guess=True)})
    assert denials(guessed, nfs("10.0.10.13")) == [False]


FLOW = f"tcp:{LOCAL}:2049"
SERVER_PORT = device(43, "server")
FLOWS = [parse_named_flow(FLOW)]


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        row("a known port", {}, [False]),
        row("a guessed port", {"is_guess": True}, [False, True]),
        row("an unknown port", {"port": "", "vlan": 10}, [False, False, True]),
    ],
)
def test_server_without_files_may_be_anywhere_unless_its_port_is_known(cached_cluster, changes, expected):
    state = cached_cluster.state(NAS, PRINTER, SERVER_PORT, NAS_DENIED, flows=FLOWS)
    card = Card("server", "eth0")
    state = with_cables(state, {card: replace(state.cables[card], **changes)})
    assert denials(state, nfs(LOCAL, receiver="server")) == expected


PRINTER_DENIED = denying(41, "out", REQUESTS)
UNFILTERED_SWITCH = write("sw2.cfg", switch("sw2", port(1, "spare", *access(30))))
ALL_PAIRS = [("n1", "server"), ("n2", "server"), ("n3", "server")]


@pytest.mark.parametrize(
    ("old", "new", "health", "pairs"),
    [
        row("no lists", [], [], HEALTHY, []),
        row("a list for another service", [], [denying(40, "out", "udp any any")], HEALTHY, []),
        row("one possible path is denied", [], [NAS_DENIED], UNKNOWN, ALL_PAIRS),
        row("the replies on one path are denied", [], [denying(40, "in", REPLIES)], UNKNOWN, ALL_PAIRS),
        row("all possible paths are denied", [NAS_DENIED], [PRINTER_DENIED], BROKEN, ALL_PAIRS),
        row("the denial is old", [NAS_DENIED], [], HEALTHY, []),
    ],
)
def test_new_denial_on_a_possible_path_worsens_a_need(cached_cluster, old, new, health, pairs):
    before, after = cached_cluster.change([NAS, PRINTER, UNFILTERED_SWITCH, *old], new, flows=FLOWS)
    needs = with_new_denials(before, after)
    assert faults(after.needs) == {}
    assert faults(needs) == ({FLOW: health} if pairs else {})
    assert needs[FLOW].pairs == dict.fromkeys(pairs, health)
    assert (bool(needs[FLOW].remedy), needs[FLOW].is_guess) == (bool(pairs), False)


def test_new_list_on_the_gateway_breaks_the_flow_to_a_remote_server(cached_cluster):
    flow = parse_named_flow(f"tcp:{REMOTE}:2049")
    needs = with_new_denials(*cached_cluster.change([], [INBOUND_LIST], flows=[flow]))
    assert faults(needs) == {flow.text: BROKEN}


def test_possible_denial_does_not_hide_a_certain_fault(cached_cluster):
    new = [NAS_DENIED, firewall("n1", output="tcp dport 2049 drop")]
    need = with_new_denials(*cached_cluster.change([NAS, PRINTER], new, flows=FLOWS))[FLOW]
    assert (need.health, need.pairs["n1", "server"], need.pairs["n2", "server"]) == (BROKEN, BROKEN, UNKNOWN)
    assert "firewall of n1" in need.reason


def test_old_denial_is_new_for_a_node_that_joins(cached_cluster):
    old = cached_cluster.site([NAS, PRINTER, NAS_DENIED, WITHOUT_N3])
    new = cached_cluster.site([NAS, PRINTER, NAS_DENIED])
    before, after = map(Assessment, resolve_versions([old, new], flows=FLOWS).states)
    assert with_new_denials(before, after)[FLOW].pairs == {("n3", "server"): UNKNOWN}


def test_list_on_a_standby_port_does_not_affect_the_needs_between_nodes(cached_cluster):
    before, after = cached_cluster.change([BACKUP], [denying(23, "in", "tcp any any")])
    assert with_new_denials(before, after) == after.needs
