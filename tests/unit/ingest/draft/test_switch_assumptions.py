"""A draft lists the ignored settings and the guesses that concern its VLAN, and no others."""

from pathlib import Path

import pytest

from _mcast.scenario.source import parse, to_data

SWITCH = """\
hostname {0}
vlan 10
vlan 44
 name cluster
interface GigabitEthernet1/0/1
 description {1}
 switchport access vlan 44
interface GigabitEthernet1/0/2
 description printer
 switchport access vlan 10
interface GigabitEthernet1/0/24
 description {2}
 switchport mode trunk
"""
LEFT, RIGHT = SWITCH.format("left", "n1", "right"), SWITCH.format("right", "n2", "left")
NODE, PRINTER, UPLINK = (f"interface GigabitEthernet1/0/{number}\n" for number in (1, 2, 24))
SVI = "interface Vlan{0}\n ip address 10.{0}.0.2 255.255.255.0\n"


@pytest.fixture
def assumptions(drafted):
    def run(left, right=RIGHT):
        text, _ = drafted(left__cfg=left, right__cfg=right)
        entries = to_data(parse(text, Path("draft"))).get("assumptions", [])
        return [entry for entry in entries if "fencing policy" not in entry["reason"]]

    return run


@pytest.mark.parametrize(
    "extra",
    [
        "",
        f"{PRINTER} switchport protected\n storm-control multicast level 0\n shutdown\n",
        "vlan 10\n state suspend\n",
        "ip igmp snooping vlan 10 frobnicate\n",
        f"{PRINTER} ip access-group A in\nip access-list extended A\n deny ip any any\n",
        f"{NODE} spanning-tree bpduguard enable\nntp server 192.0.2.1\n",
    ],
)
def test_settings_of_other_ports_and_vlans_are_left_out(assumptions, extra):
    assert assumptions(LEFT + extra) == []


@pytest.mark.parametrize(
    ("block", "line", "kind"),
    [
        (NODE, "storm-control multicast level 1.00", "not-modelled"),
        (NODE, "switchport mode dot1q-tunnel", "not-modelled"),
        (NODE, "frobnicate", "not-parsed"),
        (UPLINK, "spanning-tree bpduguard enable", "not-modelled"),
        (
            "ip igmp snooping querier\n" + SVI.format(10) + SVI.format(44),
            "shutdown",
            "not-modelled",
        ),
    ],
)
def test_an_ignored_setting_is_named_with_its_line(assumptions, block, line, kind):
    text = f"{LEFT}{block} {line}\n"
    found = [(entry["kind"], entry["file"], entry["line"], entry.get("text")) for entry in assumptions(text)]
    assert (kind, "left.cfg", len(text.splitlines()), line) in found


@pytest.mark.parametrize(
    ("left", "right", "words"),
    [
        (LEFT.replace(" description n1\n", ""), RIGHT, "names n1"),
        (
            LEFT.replace("description right", "description"),
            RIGHT.replace("description left", "description"),
            "link between left and right",
        ),
        (LEFT + "ip igmp snooping querier\n", RIGHT, "no IP address"),
        (
            LEFT + "interface GigabitEthernet1/0/23\n description core\n switchport mode trunk\n",
            RIGHT,
            "unknown device",
        ),
    ],
)
def test_a_guess_is_an_assumption(assumptions, left, right, words):
    (entry,) = assumptions(left, right)
    assert entry["kind"] == "guess"
    assert words in entry["reason"]


def test_a_vlan_that_the_switch_does_not_create_is_an_assumption(assumptions):
    (entry,) = assumptions(LEFT.replace("vlan 44\n name cluster\n", ""))
    assert "does not create VLAN 44" in entry["reason"]
