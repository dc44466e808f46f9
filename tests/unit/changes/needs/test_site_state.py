"""The properties that a state derives from its devices: fencing, names, addresses, cables and firewalls."""

from dataclasses import replace
from ipaddress import ip_address

import pytest

from _mcast.net.protocols.firewall.packet import TCP, Direction, Packet
from _mcast_site.changes.needs.access import nodes_without_ssh
from _mcast_site.changes.needs.state import ForeignAddress, is_same_config, link_addresses
from _mcast_site.ingest.ha_status import HaStatus
from _mcast_site.ingest.site_network.wiring import Card
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.site_parts import (
    NO_GATEWAYS,
    NO_N3_FILES,
    NO_NODE_FILES,
    NO_SWITCH,
    hosts_file,
    proxmox_rules,
    ring_address,
)
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    NODES,
    QUORUM_DEVICE,
    SECOND_LINK,
    add_to_card,
    add_to_port,
    bond,
    combined,
    firewall,
    interfaces,
    port,
    switch,
    totem,
    transport,
    trunk,
)

ONLY_COROSYNC = combined(NO_SWITCH, NO_NODE_FILES)
UDP = transport("udp")


@pytest.mark.parametrize(
    ("policy", "is_armed", "can_fence"),
    [
        row("fencing is enabled", "pacemaker", True, True),
        row("fencing is disabled", "pacemaker", False, False),
        row("SBD ignores that setting", "sbd", False, True),
    ],
)
def test_node_can_be_fenced(cached_cluster, policy, is_armed, can_fence):
    state = cached_cluster.state(ONLY_COROSYNC, fencing=policy)
    assert replace(state, is_armed=is_armed).can_fence is can_fence


@pytest.mark.parametrize(
    ("steps", "idle"),
    [
        row("all nodes keep running", ["whole", "whole"], {"n3"}),
        row("a node has left", ["whole", "stopped"], set()),
        row("that node has returned", ["stopped", "whole", "whole"], set()),
        row("the HA services have been restarted", ["disarmed", "whole"], set()),
    ],
)
def test_node_is_idle_only_until_guests_may_have_moved(cached_cluster, steps, idle):
    start = cached_cluster.state(ONLY_COROSYNC)
    start = replace(start, setting=replace(start.setting, ha_status=HaStatus(idle_nodes=frozenset({"n3"}))))
    changes = {"whole": {}, "stopped": {"running": {"n3": start.config}}, "disarmed": {"is_armed": False}}
    state = None
    for step in steps:
        state = replace(start, previous=state, **changes[step])
    assert state.idle_nodes == idle


RING_NAMES = combined(
    NO_SWITCH,
    SECOND_LINK,
    ring_address("10.0.10.13", "ring3"),
    ring_address("10.0.20.13", "ring3b"),
    *(hosts_file(node, "10.0.10.13 ring3", "10.0.20.13 ring3b") for node in ("n1", "n2")),
)
MOVED_NAME = combined(*(hosts_file(node, "10.0.20.33 ring3b") for node in ("n1", "n2")))


@pytest.mark.parametrize(
    ("changes", "is_stale"),
    [
        row("corosync is running", {}, True),
        row("corosync starts after the edit", {"running": {}}, False),
        row("the host is new", {"hosts": {}}, False),
    ],
)
def test_edit_of_the_hosts_file_affects_only_a_later_start(cached_cluster, changes, is_stale):
    old, new = cached_cluster.versions([RING_NAMES], [MOVED_NAME]).states
    edited = replace(old, **changes).with_host(new.hosts["n1"])
    assert replace(edited, running=old.running).has_stale_names("n1") is is_stale


def test_restart_resolves_the_names_only_on_its_own_node(cached_cluster):
    old, new = cached_cluster.versions([RING_NAMES], [MOVED_NAME]).states
    state = old.with_host(new.hosts["n1"]).with_host(new.hosts["n2"]).with_current_names("n1")
    on_n1, on_n2 = (link_addresses(state.resolved_running(node), "n3") for node in ("n1", "n2"))
    assert [str(address) for address in on_n1.values()] == ["10.0.10.13", "10.0.20.33"]
    assert [str(address) for address in on_n2.values()] == ["10.0.10.13", "10.0.20.13"]


def test_unknown_host_uses_the_usual_addresses(cached_cluster):
    state = replace(cached_cluster.state(RING_NAMES), hosts={})
    assert state.resolved_file("n1") == state.config


@pytest.mark.parametrize(
    ("edits", "node", "links"),
    [
        row("kronosnet uses all links", [], "n3", [0, 1]),
        row("only the first ring is evaluated", [transport("udpu"), totem("rrp_mode: passive")], "n3", [0]),
        row("the file does not list the node", [], "n9", []),
    ],
)
def test_links_of_a_node(cached_cluster, edits, node, links):
    config = cached_cluster.state(ONLY_COROSYNC, SECOND_LINK, *edits).config
    assert list(link_addresses(config, node)) == links


def test_missing_configuration_differs_from_any_other(cached_cluster):
    assert not is_same_config(None, cached_cluster.state(ONLY_COROSYNC).config)


RING_ON_ENO2 = ring_address("10.0.10", "10.0.20")
OTHER_ROUTE = add_to_card("n3", "eno1", "up ip route add 10.8.0.0/24 via 10.0.10.1")
GATEWAY_ON_ENO2 = add_to_card("n3", "eno2", "up ip route add default via 10.0.20.1")
ROUTE_WITHOUT_GATEWAY = add_to_card("n3", "eno1", "up ip route add default dev eno1")


@pytest.mark.parametrize(
    ("edits", "link", "address"),
    [
        row("the name comes first", [hosts_file("n1", "10.0.20.13 n3")], 0, "10.0.20.13"),
        row("the default route comes next", [RING_ON_ENO2], 0, "10.0.10.13"),
        row("another route precedes it", [NO_GATEWAYS, OTHER_ROUTE, GATEWAY_ON_ENO2], 0, "10.0.20.13"),
        row(
            "a default route needs a gateway",
            [NO_GATEWAYS, ROUTE_WITHOUT_GATEWAY, RING_ON_ENO2],
            0,
            "10.0.20.13",
        ),
        row("a specific route does not count", [NO_GATEWAYS, OTHER_ROUTE, RING_ON_ENO2], 0, "10.0.20.13"),
        row("the route of a stand-in is invented", [NO_N3_FILES, SECOND_LINK], 1, "10.0.20.13"),
        row(
            "the host lacks its first ring address",
            [NO_GATEWAYS, SECOND_LINK, ring_address("10.0.10.13", "10.0.10.33")],
            0,
            "10.0.20.13",
        ),
        row(
            "any address is the last resort",
            [NO_GATEWAYS, ring_address("10.0.10.13", "ring3")],
            0,
            "10.0.10.13",
        ),
    ],
)
def test_management_address(cached_cluster, edits, link, address):
    assert str(cached_cluster.state(NO_SWITCH, *edits).management_address("n3", link)) == address


def test_management_address_follows_the_running_file_before_the_installed_file(cached_cluster):
    old, new = cached_cluster.versions([NO_SWITCH, NO_GATEWAYS], [RING_ON_ENO2]).states
    installed = replace(old, files=new.files)
    assert str(installed.management_address("n3")) == "10.0.10.13"
    assert str(replace(installed, running={}).management_address("n3")) == "10.0.20.13"
    assert str(replace(old, running={}, files={}).management_address("n3")) == "10.0.10.13"


FIRST_PORT_DOWN = add_to_port(13, "shutdown")


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row("a specific route selects no address", [NO_GATEWAYS, OTHER_ROUTE], ()),
        row("a default route without a gateway selects none", [NO_GATEWAYS, ROUTE_WITHOUT_GATEWAY], ()),
        row(
            "the default route follows another route",
            [
                OTHER_ROUTE,
                sub(interfaces("n3"), " gateway.*\n", ""),
                add_to_card("n3", "eno2", "up ip route add default via 10.0.10.1"),
            ],
            ("n3",),
        ),
        row("no address is known", [NO_N3_FILES, ring_address("10.0.10.13", "ring3")], ()),
    ],
)
def test_ssh_access_while_the_first_port_is_down(cached_cluster, edits, expected):
    assert nodes_without_ssh(cached_cluster.state(FIRST_PORT_DOWN, *edits)) == expected


THIRD_SWITCH = combined(
    append("sw.cfg", port(47, "sw3 Gi1/0/47", *trunk("10"))),
    write("sw3.cfg", switch("sw3", port(47, "sw Gi1/0/47", *trunk("10")))),
)


def test_cabled_ports_include_both_ends_of_each_link(cached_cluster):
    state = cached_cluster.state(N3_ON_SECOND_SWITCH, THIRD_SWITCH)
    found = sorted(f"{name}:{text.rpartition('/')[2]}" for name, text in state.cabled_ports)
    assert " ".join(found) == "sw2:13 sw2:23 sw2:48 sw3:47 sw:11 sw:12 sw:21 sw:22 sw:47 sw:48"


@pytest.mark.parametrize(
    ("removed", "hosts", "links"),
    [
        row("all switches exist", "", NODES, [{"sw", "sw2"}, {"sw", "sw3"}]),
        row("a switch is missing", "sw2", ["n1", "n2"], [{"sw", "sw3"}]),
    ],
)
def test_layout_omits_the_cables_of_a_missing_switch(cached_cluster, removed, hosts, links):
    state = cached_cluster.state(N3_ON_SECOND_SWITCH, THIRD_SWITCH)
    peers = {"sw": "sw2", "sw2": "sw"}
    switches = {name: found for name, found in state.switches.items() if name != removed}
    layout = replace(state, switches=switches, setting=replace(state.setting, mlag_peers=peers)).layout()
    assert {card.host for card in layout.cables} == set(hosts)
    assert sorted((link.switches for link in layout.links), key=sorted) == links
    assert layout.mlag_peers == ({} if removed else peers)


BOND = bond("active-backup")


def test_layout_has_the_uplink_of_each_card(cached_cluster):
    uplinks = cached_cluster.state(BOND).layout().uplinks
    names = [uplinks[Card(host, card)].name for host in ("n2", "n3") for card in ("eno1", "eno2")]
    assert names == ["eno1", "eno2", "bond0", "bond0"]


BRIDGE = write(
    interfaces("n3"), "auto br0\niface br0 inet static\n address 10.0.10.13/24\n bridge-ports eno1 eno2\n"
)


@pytest.mark.parametrize(
    ("edits", "changes", "cards"),
    [
        row("kronosnet uses no multicast", [], {}, []),
        row("the card of the ring address", [UDP], {}, ["eno1"]),
        row("both members of a bond", [UDP, BOND], {}, ["eno1", "eno2"]),
        row("both ports of a bridge", [UDP, BRIDGE], {}, ["eno1", "eno2"]),
        row("the host lacks its ring address", [UDP, ring_address("10.0.10.13", "10.0.10.33")], {}, []),
        row("the ring name is unresolved", [UDP, ring_address("10.0.10.13", "ring3")], {}, []),
        row("corosync is stopped", [UDP], {"running": {}}, ["eno1"]),
        row("the file is removed, but corosync runs", [UDP], {"files": {}}, ["eno1"]),
        row("the host is not a node", [UDP], {"running": {}, "files": {}}, []),
    ],
)
def test_cards_that_carry_multicast(cached_cluster, edits, changes, cards):
    state = replace(cached_cluster.state(*edits), **changes)
    assert [card.name for card in state.multicast_cards if card.host == "n3"] == cards


def test_switching_knows_the_foreign_owners_and_the_switches_with_power(cached_cluster):
    def duplicate(address: str, owner: str) -> ForeignAddress:
        return ForeignAddress(address=ip_address(address), mac="02:00:00:00:00:01", owner=owner, misled=())

    duplicates = {
        "n1": (duplicate("10.0.10.11", "a guest"),),
        "n2": (duplicate("10.0.10.12", "a printer"), duplicate("10.0.20.12", "a camera")),
    }
    state = replace(cached_cluster.state(), foreign_addresses=duplicates, off=frozenset({"sw"}))
    owners = {str(address): names for address, names in state.switching.address_owners.items()}
    assert owners == {"10.0.10.11": ["a guest"], "10.0.10.12": ["a printer"], "10.0.20.12": ["a camera"]}


def passes(state, host: str, port: int, source: str = "10.0.10.11", interface: str = "eno1"):
    """Return whether a host accepts a TCP connection, None if that is unknown, or NO_FIREWALL."""
    rules = state.firewall(host)
    if rules is None:
        return NO_FIREWALL
    packet = Packet(
        protocol=TCP,
        source=ip_address(source),
        destination=ip_address("10.0.10.13"),
        source_port=49152,
        destination_port=port,
        interface=interface,
    )
    return rules.decide(Direction.IN, packet).passes


NO_FIREWALL = "no firewall"
CLUSTER_FW = proxmox_rules("IN DROP -p tcp -dport 80")
NFTABLES = firewall("n3", input="tcp dport 80 drop")
OPEN_ON_N2, OPEN_ON_N3 = (proxmox_rules("IN ACCEPT -p tcp -dport 80", node=node) for node in ("n2", "n3"))


@pytest.mark.parametrize(
    ("edits", "host", "stopped", "expected"),
    [
        row("cluster.fw applies to a node", [CLUSTER_FW], "n3", [], False),
        row("it does not apply to another host", [CLUSTER_FW, QUORUM_DEVICE], "qnetd", [], NO_FIREWALL),
        row("host.fw takes precedence", [CLUSTER_FW, OPEN_ON_N3], "n3", [], True),
        row("pve-firewall is stopped", [CLUSTER_FW], "n3", ["n3"], NO_FIREWALL),
        row("that also removes the rules of host.fw", [CLUSTER_FW, OPEN_ON_N3], "n3", ["n3"], NO_FIREWALL),
        row("it leaves the rules of nftables", [NFTABLES], "n3", ["n3"], False),
        row("a node with files has no host.fw", [CLUSTER_FW, OPEN_ON_N2], "n3", [], False),
        row(
            "a node without files may have one like its peer",
            [CLUSTER_FW, OPEN_ON_N2, NO_N3_FILES],
            "n3",
            [],
            None,
        ),
        row("no peer has one", [CLUSTER_FW, NO_N3_FILES, firewall("n2", input="accept")], "n3", [], False),
        row(
            "its host.fw is its only file",
            [CLUSTER_FW, NO_N3_FILES, proxmox_rules(node="n3")],
            "n3",
            [],
            False,
        ),
    ],
)
def test_firewall_of_a_host(cached_cluster, edits, host, stopped, expected):
    state = replace(cached_cluster.state(*edits), unfiltered=frozenset(stopped))
    assert passes(state, host, 80) is expected


@pytest.mark.parametrize(
    ("edits", "source", "expected"),
    [
        row("the management subnet", [], "10.0.10.50", True),
        row("another subnet", [], "10.0.20.50", False),
        row(
            "the node lacks the address of its name", [hosts_file("n1", "10.0.99.13 n3")], "10.0.10.50", None
        ),
        row(
            "the node has no known address",
            [NO_N3_FILES, ring_address("10.0.10.13", "ring3")],
            "10.0.10.50",
            None,
        ),
    ],
)
def test_proxmox_firewall_accepts_ssh_from_the_management_subnet(cached_cluster, edits, source, expected):
    assert passes(cached_cluster.state(CLUSTER_FW, *edits), "n3", 22, source) is expected
