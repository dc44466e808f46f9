"""Connections within one subnet: the ports on their path, their bonds, and the meshes without a switch."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Connection
from _mcast_site.changes.needs.hops import HostHop, PortHop
from _mcast_site.ingest.site_network.wiring import Cable, Card
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.filters.rule_sets import denying
from tests.unit.changes.needs.switch_fabrics import (
    CHAIN,
    FIRST_CARD,
    MLAG_PAIR,
    SECOND_CARD,
    TRUNK,
    cited_line,
    split_bond,
    with_cables,
)
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    DEGRADED,
    HEALTHY,
    JUMBO_HOSTS,
    JUMBO_SWITCH,
    N3_ON_SECOND_SWITCH,
    UNKNOWN,
    access,
    acl,
    add_to_card,
    add_to_port,
    bond,
    combined,
    interfaces,
    lag,
    remove,
    set_port,
    tagged,
    trunk,
)

N1_ADDRESS, N3_ADDRESS = IPv4Address("10.0.10.11"), IPv4Address("10.0.10.13")
SSH = Connection(sender="n1", receiver="n3", destination=N3_ADDRESS, port=22)
FROM_N3 = Connection(sender="n3", receiver="n1", destination=N1_ADDRESS, port=22)
GROUP = IPv4Address("239.1.1.1")
N3 = interfaces("n3")
BACKUP, LACP = bond("active-backup"), bond("802.3ad")
PRIMARY = bond("active-backup", "bond-primary eno1")
OTHER_VLAN, PRUNED = set_port(13, *access(20)), set_port(13, *trunk("20"))
TAGGED = tagged(10)


def evaluate(state, connection=SSH):
    return Assessment(state).tracer.evaluate(connection)


def n3_has(stanzas: str, interface: str = "vmbr0"):
    """Put the first address of n3 on an interface, whose stanza continues with some lines."""
    text = f"auto {interface}\niface {interface} inet static\n address 10.0.10.13/24\n{stanzas}\n"
    return write(N3, text)


TWO_UPLINKS = n3_has(" bridge-ports eno1 eno2")
PRUNED_LEG = sub("tor-b.cfg", "allowed vlan 10,20", "allowed vlan 20")
VXLAN = "auto vxlan5\niface vxlan5 inet manual\n vxlan-id 5\n vxlan-remoteip 10.0.20.11"


@pytest.mark.parametrize(
    ("edits", "health", "cause", "line"),
    [
        row("another VLAN", [OTHER_VLAN], BROKEN, "eno1 of n3 is in VLAN 20", "switchport access vlan 20"),
        row("no native VLAN", [PRUNED], BROKEN, "untagged frames", "switchport trunk allowed vlan 20"),
        row("a pruned tag", [TAGGED, PRUNED], BROKEN, "VLAN 10 with", "switchport trunk allowed vlan 20"),
        row("a LAG that does not form", [BACKUP, lag("active")], BROKEN, "runs LACP", ""),
        row(
            "a pruned link between switches",
            [N3_ON_SECOND_SWITCH, set_port(48, *trunk("20"))],
            BROKEN,
            "no link carries VLAN 10",
            "switchport trunk allowed vlan 20",
        ),
        row(
            "an MLAG leg lacks the native VLAN",
            [MLAG_PAIR, PRUNED_LEG],
            BROKEN,
            "on tor-b",
            "switchport trunk allowed vlan 20",
        ),
        row("a bridge without ports", [n3_has(" bridge-ports none")], BROKEN, "no network card", ""),
        row("a tunnel", [n3_has(f" bridge-ports vxlan5\n{VXLAN}")], UNKNOWN, "tunnel", ""),
    ],
)
def test_reason_names_the_place_at_which_a_path_ends(cached_cluster, edits, health, cause, line):
    state = cached_cluster.state(*edits)
    outcome = evaluate(state)
    assert (outcome.health, outcome.routes) == (health, ())
    assert cause in outcome.reason
    assert cited_line(state, outcome.reason) == line


@pytest.mark.parametrize(
    ("edits", "health"),
    [
        row("only the second is in the VLAN", [OTHER_VLAN, set_port(23, *access(10))], HEALTHY),
        row("the first is down", [add_to_port(13, "shutdown"), set_port(23, *access(10))], HEALTHY),
        row("neither is in the VLAN", [OTHER_VLAN], BROKEN),
    ],
)
def test_any_uplink_of_a_bridge_can_carry_a_connection(cached_cluster, edits, health):
    assert evaluate(cached_cluster.state(TWO_UPLINKS, *edits)).health is health


@pytest.mark.parametrize("card", [row("sender", Card("n1", "eno1")), row("receiver", FIRST_CARD)])
@pytest.mark.parametrize("edit", [row("another VLAN", OTHER_VLAN), row("too small an MTU", JUMBO_HOSTS)])
def test_fault_is_a_guess_if_the_cable_at_either_end_is(cached_cluster, edit, card):
    state = cached_cluster.state(edit)
    certain = evaluate(state)
    guessed = evaluate(with_cables(state, {card: replace(state.cables[card], is_guess=True)}))
    assert (certain.health, certain.is_guess) == (BROKEN, False)
    assert (guessed.health, guessed.is_guess) == (BROKEN, True)


def test_entrance_has_a_segment_for_each_uplink(cached_cluster):
    state = cached_cluster.state(TWO_UPLINKS)
    guessed = with_cables(state, {SECOND_CARD: replace(state.cables[SECOND_CARD], is_guess=True)})
    entrance = Assessment(state).tracer.entrance(state.hosts["n3"], "vmbr0")
    assert ([segment.vlan for segment in entrance.segments], entrance.is_guess) == ([10, 20], False)
    assert Assessment(guessed).tracer.entrance(state.hosts["n3"], "vmbr0").is_guess


def test_entrance_explains_why_it_has_no_segments(cached_cluster):
    state = cached_cluster.state(PRUNED)
    entrance = Assessment(state).tracer.entrance(state.hosts["n3"], "eno1")
    assert (entrance.segments, entrance.failure.health) == ((), BROKEN)


@pytest.mark.parametrize(
    ("edits", "cable", "description"),
    [
        row(
            "a guessed port has a configured VLAN",
            [],
            Cable(switch="sw", port="GigabitEthernet1/0/13", is_guess=True),
            "is in VLAN 10 (GigabitEthernet1/0/13 on sw, ",
        ),
        row(
            "a known port has the default VLAN",
            [],
            Cable(switch="sw", port="GigabitEthernet1/0/30"),
            "is in VLAN 1 (GigabitEthernet1/0/30 on sw)",
        ),
        row("an unknown port", [], Cable(switch="sw", vlan=10, is_guess=True), "is untagged on an unknown"),
        row(
            "a tag on an unknown port",
            [TAGGED],
            Cable(switch="sw", is_guess=True),
            "is in VLAN 10 (an unknown",
        ),
    ],
)
def test_entrance_states_only_a_vlan_that_the_input_shows(cached_cluster, edits, cable, description):
    state = with_cables(cached_cluster.state(*edits), {FIRST_CARD: cable})
    host = state.hosts["n3"]
    assert description in Assessment(state).tracer.entrance(host, host.find(N3_ADDRESS).interface).description


def test_route_lists_each_card_and_port_from_the_sender_to_the_receiver(cached_cluster):
    state = cached_cluster.state(CHAIN, TAGGED, set_port(13, *TRUNK, file="sw2.cfg"))
    request, reply = evaluate(state).routes
    ports = [(hop.port.switch, hop.vlan, hop.sender) for hop in request.hops if isinstance(hop, PortHop)]
    cards = [(hop.card.host, hop.layers[0], hop.tag) for hop in request.hops if isinstance(hop, HostHop)]
    assert ports == [("sw", 10, "eno1"), *[(name, 10, "") for name in ("sw", "mid", "mid", "sw2", "sw2")]]
    assert cards == [("n1", "eno1", None), ("n3", "eno1.10", 10)]
    assert not any(hop.routed for hop in request.hops if isinstance(hop, PortHop))
    assert (request.packet.source, reply.packet.source) == (N1_ADDRESS, N3_ADDRESS)


@pytest.mark.parametrize(
    ("size", "largest"), [row("any size", 0, 1500), row("small", 1400, 1400), row("fragmented", 9000, 1500)]
)
def test_route_has_the_largest_size_that_the_connection_uses(cached_cluster, size, largest):
    routes = evaluate(cached_cluster.state(JUMBO_HOSTS), replace(SSH, size=size)).routes
    assert [route.size for route in routes] == [largest, largest]


@pytest.mark.parametrize(
    ("edit", "vlan"),
    [
        row("its own VLAN", set_port(23, *access(20)), 20),
        row("that of the active port if it has none", set_port(23, *trunk("20")), 10),
    ],
)
def test_vlan_of_a_standby_port_on_a_route(cached_cluster, edit, vlan):
    request, _ = evaluate(cached_cluster.state(PRIMARY, edit)).routes
    assert [hop.vlan for hop in request.hops if isinstance(hop, PortHop) and hop.is_standby] == [vlan]


SPLIT = split_bond("active-backup")
JUMBO_BOND = combined(add_to_card("n[12]", "eno1", "mtu 9000"), add_to_card("n3", "bond0", "mtu 9000"))
JUMBO_SW2 = sub("sw2.cfg", "system mtu 1500", "system mtu 9000")


@pytest.mark.parametrize(
    ("edits", "health", "cause"),
    [
        row("the backup is on another switch", [SPLIT], HEALTHY, ""),
        row(
            "its switch is cut off", [SPLIT, add_to_port(48, "shutdown")], DEGRADED, "does not reach VLAN 10"
        ),
        row("its port drops untagged frames", [BACKUP, set_port(23, *trunk("20"))], DEGRADED, "take over"),
        row("its switch has a smaller MTU that suffices", [SPLIT, JUMBO_SWITCH], HEALTHY, ""),
        row("both switches carry jumbo frames", [SPLIT, JUMBO_SWITCH, JUMBO_BOND, JUMBO_SW2], HEALTHY, ""),
        row("its switch drops jumbo frames", [SPLIT, JUMBO_SWITCH, JUMBO_BOND], DEGRADED, "an MTU of 1500"),
        row(
            "a port on its detour drops jumbo frames",
            [SPLIT, JUMBO_SWITCH, JUMBO_BOND, JUMBO_SW2, add_to_port(48, "mtu 4000")],
            DEGRADED,
            "1/0/48 on sw has an MTU of 4000",
        ),
        row("LACP on both members", [LACP, lag("active")], HEALTHY, ""),
        row("LACP on one member", [LACP, lag("active", "13")], DEGRADED, "is not in its LAG"),
    ],
)
def test_bond_is_degraded_if_a_member_cannot_take_over(cached_cluster, edits, health, cause):
    state = cached_cluster.state(*edits)
    # Multicast has no replies, so the bond is evaluated once at each end of a path.
    for connection in (SSH, FROM_N3):
        outcome = evaluate(state, replace(connection, group=GROUP))
        assert outcome.health is health
        assert cause in outcome.reason


def test_guessed_port_outside_a_lag_does_not_degrade_the_bond(cached_cluster):
    state = cached_cluster.state(LACP, lag("active", "13"))
    guessed = with_cables(state, {SECOND_CARD: replace(state.cables[SECOND_CARD], is_guess=True)})
    assert evaluate(guessed).health is HEALTHY


OLDER_CATALYST = sub("sw.cfg", "system mtu 1500", "system mtu routing 1500")
BACKUP_IS_DOWN = add_to_port(23, "shutdown")


@pytest.mark.parametrize(
    ("edits", "health"),
    [
        row("the switch drops jumbo frames", [], BROKEN),
        row("the switch does not show its MTU", [OLDER_CATALYST], UNKNOWN),
        row("the switch carries jumbo frames", [JUMBO_SWITCH], DEGRADED),
    ],
)
def test_lost_redundancy_does_not_hide_a_worse_fault(cached_cluster, edits, health):
    assert evaluate(cached_cluster.state(BACKUP, BACKUP_IS_DOWN, JUMBO_BOND, *edits)).health is health


def test_port_between_two_switches_limits_the_size(cached_cluster):
    jumbo = sub("sw*.cfg", "system mtu 1500", "system mtu 9000")
    outcome = evaluate(cached_cluster.state(CHAIN, JUMBO_HOSTS, jumbo))
    assert (outcome.health, outcome.mtu) == (BROKEN, 1500)
    assert "on mid" in outcome.reason


def test_node_without_files_may_have_the_mtu_of_its_peers(cached_cluster):
    state = cached_cluster.state(JUMBO_SWITCH, JUMBO_HOSTS, remove("n3"))
    assert evaluate(state, replace(SSH, needs_equal_mtus=True)).health is UNKNOWN


@pytest.mark.parametrize(
    ("ports", "health"),
    [
        row("two ports of the switch in the middle", [("mid.cfg", 1), ("mid.cfg", 2)], BROKEN),
        row("both ends of a link", [("sw.cfg", 48), ("mid.cfg", 1)], HEALTHY),
    ],
)
def test_protected_ports_are_isolated_only_within_a_switch(cached_cluster, ports, health):
    edits = [
        sub(file, rf"^interface \S+/{number}\n", r"\g<0> switchport protected\n") for file, number in ports
    ]
    assert evaluate(cached_cluster.state(CHAIN, *edits)).health is health


HARMLESS_LIST = acl(11, "in", "deny tcp any any eq 23")
LAST_PORT_DENIES = denying(13, "out", "ip host 10.0.10.11 any", file="sw2.cfg")


@pytest.mark.parametrize(
    ("connection", "ending"), [(SSH, "TCP port 22"), (replace(SSH, group=GROUP), "to 239.1.1.1")]
)
def test_access_list_on_the_last_switch_applies_after_a_harmless_one(cached_cluster, connection, ending):
    tracer = Assessment(cached_cluster.state(N3_ON_SECOND_SWITCH, HARMLESS_LIST, LAST_PORT_DENIES)).tracer
    outcome = tracer.evaluate(connection)
    assert outcome.health is tracer.reach(connection).health is BROKEN
    assert outcome.reason.startswith("the access list list-13-out of GigabitEthernet1/0/13 on sw2")
    assert outcome.reason.endswith(ending)


def mesh_stanzas(number: int, peers: tuple[int, int]) -> str:
    stanzas = ""
    for card, peer in zip(("ens1", "ens2"), peers, strict=True):
        stanzas += f"auto {card}\niface {card} inet static\n address 10.0.50.{number}/24\n"
        stanzas += f" up ip route add 10.0.50.{peer}/32 dev {card}\n"
    return stanzas


ROUTED_MESH = combined(
    append(interfaces("n1"), mesh_stanzas(1, (2, 3))),
    append(interfaces("n2"), mesh_stanzas(2, (1, 3))),
    append(N3, mesh_stanzas(3, (1, 2))),
)


def in_mesh(sender: int, receiver: int) -> Connection:
    destination = IPv4Address(f"10.0.50.{receiver}")
    return Connection(sender=f"n{sender}", receiver=f"n{receiver}", destination=destination, port=6800)


@pytest.mark.parametrize(("sender", "cards"), [(1, ["ens2", "ens1"]), (2, ["ens2", "ens2"])])
def test_packet_in_a_routed_mesh_arrives_on_the_card_that_leads_to_the_sender(cached_cluster, sender, cards):
    outcome = evaluate(cached_cluster.state(ROUTED_MESH), in_mesh(sender, 3))
    assert outcome.health is HEALTHY
    assert [hop.card.name for hop in outcome.routes[0].hops if isinstance(hop, HostHop)] == cards


def test_route_through_the_card_of_another_peer_breaks_a_routed_mesh(cached_cluster):
    wrong_card = sub(interfaces("n1"), r" up ip route add 10.0.50.3/32.*\n", "")
    _, after = cached_cluster.change([ROUTED_MESH], [wrong_card])
    assert after.tracer.evaluate(in_mesh(1, 2)).health is HEALTHY
    assert after.tracer.evaluate(in_mesh(1, 3)).health is BROKEN
    assert "leads to n2" in after.tracer.evaluate(in_mesh(1, 3)).reason


def on_mesh_hosts(stanzas: str, count: int):
    """Add stanzas to the nodes, and to a fourth host if ``count`` is 4."""
    edits = [write(interfaces("n4"), "auto lo\niface lo inet loopback\n")] if count == 4 else []
    for number in range(1, count + 1):
        text = stanzas.replace("NUMBER", str(number))
        edits.append(append(interfaces(f"n{number}"), text))
    return combined(*edits)


BROADCAST_BOND = """\
auto bond1
iface bond1 inet static
 address 10.0.50.NUMBER/24
 bond-slaves ens1 ens2
 bond-mode broadcast
"""
OVS_PORT = "auto {0}\niface {0} inet manual\n ovs_type OVSPort\n ovs_bridge vmbr1\n"
RSTP_BRIDGE = f"""\
{OVS_PORT.format("ens1")}{OVS_PORT.format("ens2")}auto vmbr1
iface vmbr1 inet static
 address 10.0.50.NUMBER/24
 ovs_type OVSBridge
 ovs_ports ens1 ens2
 up ovs-vsctl set Bridge vmbr1 rstp_enable=true
"""


@pytest.mark.parametrize(
    "edit",
    [
        row("broadcast bonds", on_mesh_hosts(BROADCAST_BOND, 3)),
        row("a ring of bridges that forward for each other", on_mesh_hosts(RSTP_BRIDGE, 4)),
    ],
)
def test_host_reaches_all_peers_in_a_mesh(cached_cluster, edit):
    state = cached_cluster.state(edit)
    assert state.setting.direct_cables
    assert [evaluate(state, in_mesh(1, peer)).health for peer in (2, 3)] == [HEALTHY, HEALTHY]


@pytest.mark.parametrize("edit", [row("a bond", BACKUP), row("a bridge", TWO_UPLINKS)])
def test_interface_with_one_direct_cable_reaches_other_hosts_through_the_switch(cached_cluster, edit):
    state = cached_cluster.state(edit, set_port(23, *access(10)))
    cables = {FIRST_CARD: Card("n2", "ens1"), Card("n2", "ens1"): FIRST_CARD}
    state = replace(state, setting=replace(state.setting, direct_cables=cables))
    assert evaluate(state, FROM_N3).health is HEALTHY
