"""Bonds of nodes: by every kind of host's configuration, by the switches' groups of ports, and at odds."""

from pathlib import Path

import pytest

from _mcast.scenario.source import parse, to_data
from _mcast_site.ingest.draft.model import Draft, DraftNode
from _mcast_site.ingest.draft.repair import remove_invalid_values
from _mcast_site.ingest.draft.text import failover_links
from tests.unit.ingest.draft.conftest import switch

IFUPDOWN = """\
auto bond0
iface bond0 inet static
 address 10.44.0.11/24
 bond-slaves eno1 eno2
 bond-mode active-backup
 bond-primary eno2
"""
NETPLAN = """\
network:
  version: 2
  ethernets: {eno1: {}, eno2: {}}
  bonds:
    bond0:
      interfaces: [eno1, eno2]
      parameters: {mode: active-backup, primary: eno2, mii-monitor-interval: 100}
      addresses: [10.44.0.11/24]
"""
NETWORKD = """\
[NetDev]
Name=bond0
Kind=bond
[Bond]
Mode=active-backup
MIIMonitorSec=100ms
[Match]
Name=eno1
[Network]
Bond=bond0
[Match]
Name=eno2
[Network]
Bond=bond0
PrimarySlave=true
[Match]
Name=bond0
[Network]
Address=10.44.0.11/24
"""
KEYFILES = """\
[connection]
id=bond0
type=bond
interface-name=bond0
[bond]
mode=active-backup
miimon=100
primary=eno2
[ipv4]
address1=10.44.0.11/24,10.44.0.1
[connection]
id=eno1
type=ethernet
interface-name=eno1
master=bond0
slave-type=bond
[connection]
id=eno2
type=ethernet
interface-name=eno2
controller=bond0
port-type=bond
"""
TO_N1 = "description n1 eno{0}\n switchport access vlan 44"
LEFT, RIGHT = "left:GigabitEthernet1/0/1", "right:GigabitEthernet1/0/1"
CORE = "core:GigabitEthernet1/0/{}"


def two_switches(first="1", second="2"):
    """Two switches, each with a cable of n1."""
    ends = {"left": first, "right": second}
    return {f"{name}__cfg": switch(name, f"1: {TO_N1.format(end)}") for name, end in ends.items()}


@pytest.mark.parametrize("text", [IFUPDOWN, NETPLAN, NETWORKD, KEYFILES])
def test_bond_has_mode_and_member_link_to_each_switch(drafted, text):
    _, network = drafted(host__txt=text, **two_switches())
    assert network["nodes"]["n1"] == {
        "bond": {"mode": "active-backup", "on": [LEFT, RIGHT], "primary": "eno2"},
        "address": "10.44.0.11",
    }


def test_member_links_follow_bond_interface_order(drafted):
    _, network = drafted(host__txt=IFUPDOWN, **two_switches("2", "1"))
    assert network["nodes"]["n1"]["bond"]["on"] == [RIGHT, LEFT]


def test_port_of_other_interface_is_not_a_bond_member_link(drafted):
    ports = (f"1: {TO_N1.format(1)}", f"2: {TO_N1.format(3)}", f"3: {TO_N1.format(2)}")
    written, network = drafted(host__txt=IFUPDOWN, core__cfg=switch("core", *ports))
    assert network["nodes"]["n1"]["bond"]["on"] == [CORE.format(1), CORE.format(3)]
    assert "eno3" not in written


def test_unknown_member_link_is_guessed(drafted):
    written, network = drafted(host__txt=IFUPDOWN, core__cfg=switch("core", f"1: {TO_N1.format(1)}"))
    assert network["nodes"]["n1"]["bond"]["on"] == [CORE.format(1), "core.44"]
    assert "n1 eno1; the switch ports of the other bond members are guessed\n" in written


LAG = (
    "1: description n1\n switchport access vlan 44\n channel-group 5 mode {mode}",
    "2: switchport access vlan 44\n channel-group 5 mode {mode}",
)


@pytest.mark.parametrize(("mode", "expected"), [("active", "802.3ad"), ("on", "balance-xor")])
def test_port_channel_is_imported_as_node_bond(drafted, mode, expected):
    text = switch("core", *(port.format(mode=mode) for port in LAG))
    text += "interface Port-channel5\n description n1\n switchport access vlan 44\n"
    _, network = drafted(core__cfg=text)
    assert network["nodes"]["n1"]["bond"] == {"mode": expected, "on": [CORE.format(1), CORE.format(2)]}
    assert network["nodes"]["n2"]["on"] == "core"


@pytest.mark.parametrize(("fast_members", "rate"), [(2, "fast"), (1, "slow")])
def test_a_port_channel_is_fast_only_if_all_of_its_members_are(drafted, fast_members, rate):
    modes = ["active\n lacp rate fast" if number < fast_members else "active" for number in range(2)]
    text = switch("core", *(port.format(mode=mode) for port, mode in zip(LAG, modes, strict=True)))
    text += "interface Port-channel5\n description n1\n switchport access vlan 44\n"
    _, network = drafted(core__cfg=text)
    assert network["switches"]["core"]["ports"]["Port-channel5"].get("lacp_rate") == rate
    assert network["nodes"]["n1"]["bond"].get("lacp_rate") is None


def test_an_lacp_bond_to_two_switches_keeps_both_ports(drafted):
    _, network = drafted(host__txt=IFUPDOWN.replace("active-backup", "802.3ad"), **two_switches())
    assert network["nodes"]["n1"]["bond"] == {"mode": "802.3ad", "on": [LEFT, RIGHT]}


@pytest.mark.parametrize(
    ("host", "port", "remark"),
    [
        ("802.3ad", "", "requires a LAG, but GigabitEthernet1/0/1 on core is not in a LAG"),
        (
            "active-backup",
            "\n channel-group 5 mode on",
            "is in Port-channel5, so half the frames may be lost",
        ),
        ("802.3ad", "\n channel-group 5 mode on", "but Port-channel5 on core uses static mode"),
    ],
)
def test_mismatch_between_bond_and_switch_ports_is_reported(drafted, host, port, remark):
    text = switch("core", *(f"{end}: {TO_N1.format(end)}{port}" for end in (1, 2)))
    written, _ = drafted(host__txt=IFUPDOWN.replace("active-backup", host), core__cfg=text)
    assert remark in written


def test_bond_under_bridge_is_assigned_to_bridge(drafted):
    bridge = "auto vmbr0\niface vmbr0 inet static\n address 10.44.0.11/24\n bridge-ports bond0.44\n"
    text = IFUPDOWN.replace(" address 10.44.0.11/24\n", "").replace("inet static", "inet manual") + bridge
    _, network = drafted(host__txt=text, **two_switches())
    assert network["switches"]["n1-vmbr0"]["bond"]["on"] == [LEFT, RIGHT]
    assert network["nodes"]["n1"] == {"on": "n1-vmbr0", "vlan": 44, "address": "10.44.0.11"}


def test_timeline_fails_over_every_bond(drafted):
    ports = [f"{n}: description n{n}\n switchport access vlan 44" for n in (1, 2)]
    written, _ = drafted(
        n1__interfaces=IFUPDOWN,
        n2__interfaces=IFUPDOWN.replace("0.11", "0.12"),
        left__cfg=switch("left", *ports, "48: description right\n switchport mode trunk"),
        right__cfg=switch("right", *ports, "48: description left\n switchport mode trunk"),
    )

    timeline = to_data(parse(written, Path("x")))["timeline"]

    assert [step["link_down"] for step in timeline] == [["n1", "right"], ["n2", "right"]]


def test_invalid_failover_step_does_not_remove_the_other_steps():
    bond = {"mode": "active-backup", "on": ("left", "right")}
    nodes = tuple(DraftNode(name=name, on="left", bond=bond) for name in ("n1", "n2"))
    draft = Draft(vlan=None, why_vlan="", subnet="", switches=(), nodes=nodes, links=(), cluster="")

    repaired = remove_invalid_values(draft, {("timeline", 0, "link_down"): "unknown link"}, ())

    assert failover_links(repaired) == [("n2", "left")]
