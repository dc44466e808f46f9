"""What is set for single ports: router ports, groups and fast leave."""

from pathlib import Path

from click.testing import CliRunner

from _mcast_site.cli.configs.importing import command

CATALYST = """\
hostname core
vlan 44
ip igmp snooping vlan 44 mrouter interface Gi1/0/24
ip igmp snooping vlan 44 static 239.192.3.20 interface GigabitEthernet1/0/1
ip igmp snooping vlan 44 static 239.192.3.21 interface GigabitEthernet1/0/9
ipv6 mld snooping vlan 44 static FF15::44 interface GigabitEthernet1/0/1
interface GigabitEthernet1/0/1
 description n1
 switchport access vlan 44
interface GigabitEthernet1/0/9
 switchport access vlan 44
interface GigabitEthernet1/0/24
 description edge
 switchport mode trunk
"""
PROCURVE = """\
; J9726A Configuration Editor; Created on release #YA.16.10.0009
hostname "edge"
interface 1
   name "n2"
   exit
interface 24
   name "core"
   exit
vlan 44
   name "cluster"
   untagged 1
   tagged 24
   ip igmp
   ip igmp fastleave 1
   exit
"""


def test_settings_name_the_ports_that_are_in_use(drafted):
    _, network = drafted(core__cfg=CATALYST, edge__cfg=PROCURVE)
    core, edge = (network["switches"][name]["vlans"]["44"] for name in ("core", "edge"))
    assert core["router_ports"] == ["GigabitEthernet1/0/24"]
    assert core["static_groups"] == {"239.192.3.20": ["GigabitEthernet1/0/1"]}
    assert core["mld"]["static_groups"] == {"ff15::44": ["GigabitEthernet1/0/1"]}
    assert edge["fast_leave_ports"] == ["1"]


def test_trunk_without_vlan_is_not_a_router_port(drafted):
    edge = CATALYST.replace("core", "edge")
    edge = edge.replace("edge\n sw", "core\n switchport trunk allowed vlan 5\n sw")
    _, network = drafted(core__cfg=CATALYST, edge__cfg=edge)
    assert "router_ports" not in network["switches"]["edge"]["vlans"]["44"]


def test_manually_moved_node_loses_static_groups_of_old_port(drafted, tmp_path):
    text, _ = drafted(core__cfg=CATALYST, edge__cfg=PROCURVE)
    file = tmp_path / "x.scenario.yaml"
    moved = text.replace('n1: {on: "core:GigabitEthernet1/0/1",', "n1: {on: edge, vlan: 44,")
    assert moved != text
    file.write_text(moved, encoding="utf-8")
    names = ["core.cfg", "edge.cfg", "corosync.conf", "-o", str(file)]
    assert CliRunner().invoke(command, names, catch_exceptions=False).exit_code == 0
    again = Path(file).read_text(encoding="utf-8")
    assert "router_ports: [GigabitEthernet1/0/24]" in again
    assert "static_groups" not in again
