"""A draft contains the spanning tree settings that can delay its ports, and no others."""

from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.scenario.source import parse, to_data
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.draft.network import draft
from _mcast_site.ingest.draft.reimport.switch_merge import digests, merge_switch

PORT = "interface GigabitEthernet1/0/{}\n description {}\n switchport access vlan 44\n{}"
FAST = " spanning-tree portfast\n"
CATALYST = "version 15.2\nhostname {}\nvlan 44\n name cluster\n"
FIRST, SECOND = "GigabitEthernet1/0/1", "GigabitEthernet1/0/2"
INTERFACES = "auto br0\niface br0 inet static\n address 10.44.0.11/24\n bridge-ports eno1\n{}"
NETPLAN = """\
network:
  version: 2
  ethernets: {eno1: {}}
  bridges:
    br0:
      interfaces: [eno1]
      addresses: [10.44.0.11/24]
      parameters:
        forward-delay: 4
"""
NETWORKD = "[NetDev]\nName=br0\nKind=bridge\n[Bridge]\nForwardDelaySec=4s\nSTP=yes\n"
IP_LINK = " post-up ip link set br0 type bridge stp_state 1 forward_delay 400\n"


def rack(first="", second=FAST, more=""):
    return CATALYST.format("rack") + more + PORT.format(1, "n1", first) + PORT.format(2, "n2", second)


def settings(text):
    return draft([read(text, "rack.cfg")], vlan=44).switches[0].settings


def test_switch_with_only_edge_ports_has_no_spanning_tree_keys():
    found = settings(rack(FAST, more="spanning-tree mode rapid-pvst\n"))
    assert "stp" not in found
    assert not any("portfast" in port for port in found["ports"].values())


def test_blocking_port_and_timers_are_written_with_their_lines():
    more = "spanning-tree mode rapid-pvst\nspanning-tree vlan 44 forward-time 10\n"
    found = settings(rack(" spanning-tree portfast disable\n", more=more))
    lines = {"mode": "rack.cfg:5", "forward_delay": "rack.cfg:6"}
    assert found["stp"] == {"mode": "rstp", "forward_delay": "10s", "portfast": False, "lines": lines}
    assert found["ports"][FIRST]["portfast"] is False
    assert found["ports"][FIRST]["lines"]["portfast"] == "rack.cfg:10"
    assert found["ports"][SECOND]["portfast"] is True


def test_reimport_follows_the_configuration_and_keeps_a_manual_timer():
    before = settings(rack(more="spanning-tree mode rapid-pvst\n"))
    previous = set(digests(before))
    fixed = merge_switch("rack", before, settings(rack(FAST)), previous).settings
    assert "stp" not in fixed
    assert not any("portfast" in port for port in fixed["ports"].values())
    edited = {**before, "stp": {**before["stp"], "forward_delay": "4s"}}
    moved = merge_switch("rack", edited, settings(rack(more="!\nspanning-tree mode rapid-pvst\n")), previous)
    assert moved.settings["stp"] == {**edited["stp"], "lines": {"mode": "rack.cfg:6"}}


@pytest.mark.parametrize(("more", "is_assumed"), [("", False), ("no spanning-tree vlan 44\n", True)])
def test_loop_is_an_assumption_if_no_switch_runs_a_spanning_tree(more, is_assumed):
    switches = []
    for name in "abc":
        peers = [PORT.format(number, peer, "") for number, peer in enumerate("abc", 2) if peer != name]
        text = CATALYST.format(f"sw-{name}") + more + PORT.format(1, f"node-{name}", "")
        links = "".join(peers).replace("description ", "description sw-")
        switches.append(read(text + links, f"{name}.cfg"))
    found = draft(switches, vlan=44)
    assert found.has_ring
    assert any(item.code is AssumptionCode.SWITCH_PORT for item in found.assumptions) == is_assumed


@pytest.mark.parametrize(
    ("text", "delay_s"),
    [
        (INTERFACES.format(" bridge-stp off\n bridge-fd 4\n"), None),
        (INTERFACES.format(" bridge-stp on\n"), 15),
        (INTERFACES.format(" bridge-fd 4\n bridge-stp on\n"), 4),
        (INTERFACES.format(" bridge-stp on\n bridge-fd 0\n"), 2),
        (INTERFACES.format(IP_LINK), 4),
        (NETPLAN, 4),
        (NETWORKD, 4),
    ],
)
def test_forward_delay_of_a_linux_bridge_is_stored_in_seconds(text, delay_s):
    assert read(text).device.bridges["br0"].settings.get("forward_delay") == delay_s


def test_uplink_of_a_linux_bridge_with_stp_blocks(drafted):
    text, _ = drafted(
        rack__cfg=rack(FAST), n1__interfaces=INTERFACES.format(" bridge-stp on\n bridge-fd 4\n")
    )
    scenario = to_data(parse(text, Path("draft")))
    bridge = scenario["network"]["switches"]["n1-br0"]
    assert bridge["stp"]["forward_delay"] == "4s"
    assert bridge["ports"]["eno1"]["portfast"] == "off"
    assert any(entry["code"] == "host-setting" for entry in scenario["assumptions"])


def test_short_forward_delay_is_assumed_if_a_trunk_may_lead_to_the_root():
    uplink = "interface GigabitEthernet1/0/24\n switchport mode trunk\n"
    found = settings(rack(more="spanning-tree vlan 44 forward-time 10\n") + uplink)
    assert found["stp"]["lines"]["forward_delay"] == "rack.cfg (assumed)"
    assert "forward_delay" not in found["stp"]  # the default of the unknown root applies
