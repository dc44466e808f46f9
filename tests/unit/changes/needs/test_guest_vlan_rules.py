"""The need for the VLANs of the guests (docs/reference/change-rules.md, "Guests and storage")."""

import pytest

from _mcast_site.changes.needs.end_state.guest_vlans import GuestVlans
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    HEALTHY,
    N3_ON_SECOND_SWITCH,
    UNKNOWN,
    combined,
    interfaces,
    port,
    remove,
    set_port,
    trunk,
)


def allow(ports: str, vlans: str = "20,30", file: str = "sw.cfg"):
    return set_port(ports, *trunk(vlans), "switchport trunk native vlan 20", file=file)


def listing(nodes: str, vlans: str):
    return sub(interfaces(nodes), "bridge-vids .*", f"bridge-vids {vlans}")


def uplink(*settings: str):
    return append("sw.cfg", port(40, "uplink", *settings))


BRIDGES = sub(
    interfaces("n?"),
    r"auto eno2\niface eno2 inet static\n(.*\n)",
    r"auto br0\niface br0 inet static\n\1 bridge-ports eno2\n bridge-vlan-aware yes\n bridge-vids 2-4094\n",
)
WITHOUT_30 = combined(BRIDGES, allow("2.", "20"))
ALL_PORTS = allow("2.")
WITH_30 = combined(BRIDGES, ALL_PORTS)
UNLISTED = combined(WITHOUT_30, listing("n?", "20"))
NARROW_UPLINK = combined(WITHOUT_30, uplink(*trunk("10,20")))
STORAGE = sub("sw.cfg", "^vlan 30\n", "vlan 30\n name storage\n")
TWO_SWITCHES = combined(BRIDGES, N3_ON_SECOND_SWITCH, allow("2.", "20"), allow("23", "20", "sw2.cfg"))
ON_BOTH_SWITCHES = combined(ALL_PORTS, allow("23", file="sw2.cfg"))


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        row("the last port is forgotten", WITHOUT_30, [allow("2[12]")], BROKEN),
        row("the VLAN is meant for one node", NARROW_UPLINK, [allow("21")], HEALTHY),
        row("one port loses the VLAN", WITH_30, [allow("22", "20")], BROKEN),
        row("one bridge loses the VLAN", WITH_30, [listing("n3", "20")], BROKEN),
        row("a bridge lists a VLAN that its port drops", UNLISTED, [listing("n2", "20 30")], BROKEN),
        row(
            "the last bridge lists the VLAN, but its port drops it",
            combined(WITH_30, listing("n3", "20"), allow("23", "20")),
            [listing("n3", "20 30")],
            BROKEN,
        ),
        row("the uplink lacks the new VLAN", NARROW_UPLINK, [ALL_PORTS], UNKNOWN),
        row("the uplink gains it", NARROW_UPLINK, [ALL_PORTS, set_port(40, *trunk("10,20,30"))], HEALTHY),
        row("storage needs no router", NARROW_UPLINK, [ALL_PORTS, STORAGE], HEALTHY),
        row(
            "a listed VLAN is for guests despite its name",
            NARROW_UPLINK,
            [ALL_PORTS, STORAGE, listing("n3", "20 30")],
            UNKNOWN,
        ),
        row("the link between the switches lacks the VLAN", TWO_SWITCHES, [ON_BOTH_SWITCHES], BROKEN),
    ],
)
def test_changed_vlan_must_work_on_every_node(cached_cluster, old, new, expected):
    outcomes = GuestVlans(*cached_cluster.versions([old], new).states).outcomes()
    assert {vlan: outcome.health for vlan, outcome in outcomes} == {30: expected}


NO_SWITCH = combined(UNLISTED, remove("sw.cfg"))


@pytest.mark.parametrize(
    ("old", "new", "nodes"),
    [
        row("two bridges list a new VLAN", NO_SWITCH, listing("n[23]", "20 30"), ["n2", "n3"]),
        row("the ports are known", UNLISTED, listing("n2", "20 30"), []),
        row(
            "the ports of the other nodes gain a VLAN",
            combined(WITHOUT_30, sub("sw.cfg", r"^interface GigabitEthernet1/0/23\n( .*\n)*", "")),
            ALL_PORTS,
            ["n3"],
        ),
    ],
)
def test_unknown_port_may_lack_a_new_vlan(cached_cluster, old, new, nodes):
    outcomes = GuestVlans(*cached_cluster.versions([old], [new]).states).unknown_port_outcomes()
    assert {node: outcome.health for node, outcome in outcomes} == dict.fromkeys(nodes, UNKNOWN)


def guest_bridge(nodes: str, vlan: int):
    return append(interfaces(nodes), f"auto br1\niface br1 inet manual\n bridge-ports eno2.{vlan}\n")


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        row("all nodes use the same VLAN", [], [guest_bridge("n?", 30)], [HEALTHY]),
        row(
            "the first node has another tag",
            [],
            [guest_bridge("n1", 31), guest_bridge("n[23]", 30)],
            [BROKEN],
        ),
        row("one port drops the tag", [], [guest_bridge("n?", 30), allow("23", "20")], [BROKEN]),
    ],
)
def test_new_bridge_must_be_in_the_same_vlan_on_all_nodes(cached_cluster, old, new, expected):
    outcomes = GuestVlans(*cached_cluster.versions([ALL_PORTS, *old], new).states).new_bridge_outcomes()
    assert [outcome.health for _, outcome in outcomes] == expected
