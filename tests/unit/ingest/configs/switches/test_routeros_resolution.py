"""RouterOS exports resolve to the same port state as the configurations of other switches."""

import pytest

from _mcast_site.ingest.configs.read import read
from _mcast_site.model.switchports import switchports

BRIDGE = """\
/interface bridge add name=br0 vlan-filtering=yes
/interface bridge port
add bridge=br0 interface=ether1
add bridge=br0 interface=ether2
add bridge=br0 interface=ether3
"""
LISTS = """\
/interface list
add name=ALL
add name=SPARE
add name=SERVERS include=ALL exclude=SPARE
/interface list member
add interface=ether1 list=ALL
add interface=ether2 list=ALL
add interface=ether2 list=SPARE
add interface=ether3 list=SERVERS disabled=yes
"""


def parse(text):
    return read(text, platform="routeros")


def line_with(found, text):
    return next(line for line in found.coverage.lines if text in line.text)


def unstored(found, text):
    return [clause.text for clause in found.coverage.unstored(line_with(found, text))]


def test_vlan_entry_applies_to_the_members_of_a_combined_list():
    found = parse(BRIDGE + LISTS + "/interface bridge vlan add bridge=br0 tagged=SERVERS vlan-ids=44,50-51")
    ports = switchports(found.device)
    assert [ports[name].allowed for name in ("ether1", "ether2", "ether3")] == ["1,44,50-51", "", ""]
    entry = line_with(found, "interface=ether1 list=ALL")
    assert ports["ether1"].line("vlans") == entry.number
    assert found.coverage.subjects(entry) == ("ether1",)
    assert {"vlan 44", "ether1"} <= set(found.coverage.subjects(line_with(found, "vlan-ids")))
    assert unstored(found, "list=SPARE") == []


def test_own_bridge_port_entry_takes_precedence_over_a_list():
    text = "/interface bridge add name=br0 vlan-filtering=yes\n" + LISTS + "/interface bridge port\n"
    found = parse(text + "add bridge=br0 interface=ALL pvid=44\nadd bridge=br0 interface=ether2 pvid=9")
    assert {name: port.vlan for name, port in switchports(found.device).items()} == {
        "ether1": 44,
        "ether2": 9,
    }


def test_list_that_a_filter_uses_is_not_stored():
    found = parse(BRIDGE + LISTS + "/interface bridge filter add action=drop in-interface-list=!SERVERS")
    assert unstored(found, "list=SPARE") == ["interface=ether2", "list=SPARE"]


def test_stored_property_does_not_hide_the_others():
    found = parse(BRIDGE + "add bpdu-guard=yes bridge=br0 interface=ether4 pvid=44 tag-stacking=yes")
    assert unstored(found, "ether4") == ["bpdu-guard=yes", "tag-stacking=yes"]


def test_vlan_entry_affects_only_the_ports_of_its_bridge():
    found = parse(
        BRIDGE + "add bridge=br1 interface=ether4\n/interface bridge add name=br1 vlan-filtering=yes\n"
        "/interface bridge vlan add bridge=br0 tagged=ether1,ether4 vlan-ids=44"
    )
    ports = switchports(found.device)
    assert (ports["ether1"].bridge, ports["ether1"].allowed) == ("br0", "1,44")
    assert (ports["ether4"].bridge, ports["ether4"].mode) == ("br1", "access")


def test_disabled_bond_is_down():
    bond = "/interface bonding add disabled=yes name=bond1 slaves=ether5,ether6"
    assert switchports(parse(BRIDGE + "add bridge=br0 interface=bond1\n" + bond).device)["bond1"].is_down


def test_l2mtu_limits_bridged_frames_and_a_renamed_port_keeps_its_default_name():
    commands = "/interface ethernet\nset [ find default-name=ether9 ] l2mtu=9092\nset ether9 name=uplink"
    port = parse(BRIDGE + commands).device.ports["uplink"]
    assert (port.default_name, port.mtu) == ("ether9", 9092)


@pytest.mark.parametrize(
    ("release", "tagged", "is_down"),
    [("7.12", "br0,ether1", False), ("7.12", "ether1", True), ("7.16.2", "ether1", False)],
)
def test_vlan_interface_needs_the_bridge_in_its_vlan(release, tagged, is_down):
    found = parse(
        f"# 2026-01-05 10:00:00 by RouterOS {release}\n{BRIDGE}"
        f"/interface bridge vlan add bridge=br0 tagged={tagged} vlan-ids=44\n"
        "/interface vlan add interface=br0 name=ring vlan-id=44\n"
        "/ip address add address=192.0.2.1/24 interface=ring"
    )
    interface = found.device.routed["ring"]
    assert (interface.vlan, interface.parent, interface.is_down) == (44, "br0", is_down)
    assert found.coverage.subjects(line_with(found, "/ip address")) == ("vlan 44",)


def test_command_with_a_path_does_not_change_the_menu():
    found = parse(BRIDGE + "/ip dns set servers=192.0.2.53\nadd bridge=br0 interface=ether4")
    assert found.device.ports["ether4"].bridge == "br0"


def test_command_with_a_script_variable_is_not_stored():
    assert "pvid=$vlan" in unstored(parse(BRIDGE + "add bridge=br0 interface=ether4 pvid=$vlan"), "ether4")
