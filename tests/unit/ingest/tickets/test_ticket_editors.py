"""The effect of typed commands on the saved configurations of each platform."""

import pytest

from _mcast_site.ingest.outputs.base.text import numbered_lines
from _mcast_site.ingest.tickets.cisco import CiscoEditor
from _mcast_site.ingest.tickets.editor import Command
from _mcast_site.ingest.tickets.junos import JunosEditor
from _mcast_site.ingest.tickets.reading import read_ticket
from _mcast_site.ingest.tickets.routeros import RouterOsEditor

IOS = """\
hostname rack1
vlan 40,44
ip igmp snooping vlan 44 querier
interface Port-channel1
 switchport trunk allowed vlan 40
 switchport mode trunk
interface GigabitEthernet1/0/1
 switchport trunk allowed vlan 40
 switchport trunk allowed vlan add 44
 switchport mode trunk
interface GigabitEthernet1/0/2
 switchport access vlan 44
 shutdown
interface GigabitEthernet1/0/3
 switchport trunk allowed vlan 40
 switchport mode trunk
 channel-group 1 mode active
interface Vlan44
 ip address 10.44.0.1 255.255.255.0
ip access-list extended ring
 10 permit udp any any
 20 deny ip any any
access-list 7 permit 10.0.0.1
access-list 7 permit 10.0.0.2
line vty 0 4
 transport input ssh
"""
NXOS = """\
vlan configuration 44
  ip igmp snooping querier 10.44.0.1
interface Ethernet1/1
  switchport
  switchport access vlan 44
  no shutdown
"""
EOS = """\
vlan 44
no ip igmp snooping vlan 44-45
interface Port-Channel1
   switchport mode trunk
interface Ethernet1
   channel-group 1 mode active
interface Ethernet2
interface Ethernet3
router bgp 65001
   vlan 44
      rd 1:44
"""
JUNOS_CURLY = """\
interfaces {
    ge-0/0/1 {
        description "node one";
        unit 0 {
            family ethernet-switching {
                vlan {
                    members [ ring office ];
                }
            }
        }
    }
    inactive: ge-0/0/2 {
        mtu 9000;
    }
}
vlans {
    ring {
        vlan-id 44;
    }
}
"""
JUNOS_SET = """\
set interfaces ge-0/0/1 description "node one"
set interfaces ge-0/0/1 unit 0 family ethernet-switching vlan members ring
set interfaces ge-0/0/1 unit 0 family ethernet-switching vlan members office
set interfaces ge-0/0/2 mtu 9000
deactivate interfaces ge-0/0/2
set vlans ring vlan-id 44
"""
ROUTEROS = """\
/interface bridge
add name=br0 vlan-filtering=yes
/interface ethernet
set [ find default-name=ether1 ] name=uplink
/interface bridge port
add bridge=br0 interface=uplink
add bridge=br0 interface=ether2 \\
    pvid=44
/interface bridge vlan
add bridge=br0 tagged=uplink vlan-ids=44,45
"""
GI1, GI2, GI3 = (f"interface GigabitEthernet1/0/{number} / " for number in (1, 2, 3))
PO, ALLOWED = "interface Port-channel1 / ", "switchport trunk allowed vlan"
FAMILY = "interfaces ge-0/0/1 unit 0 family ethernet-switching"


def cisco(text=IOS, platform="cisco-ios"):
    return CiscoEditor(numbered_lines(text), platform)


def junos(text=JUNOS_SET):
    return JunosEditor(numbered_lines(text), {"ge-0/0/1", "ge-0/0/2"})


def routeros():
    return RouterOsEditor(numbered_lines(ROUTEROS))


def apply(editor, commands):
    """Return the settings that the commands remove (-) and add (+), and the uncertain commands (?)."""
    before = set(dict(editor.settings()))
    for command in read_ticket(
        commands.replace("; ", "\n"), "ticket.txt", {"rack1": "cisco-ios"}, "rack1"
    ).commands:
        editor.apply(command)
    editor.finish()
    after = set(dict(editor.settings()))
    return {
        *(f"-{text}" for text in before - after),
        *(f"+{text}" for text in after - before),
        *(f"?{command.text.strip()}" for command in editor.problems),
    }


@pytest.mark.parametrize(
    ("commands", "expected"),
    [
        (
            "conf t; int gi1/0/1; sw tr all vlan add 5; end; wr",
            {f"-{GI1}{ALLOWED} 40,44", f"+{GI1}{ALLOWED} 5,40,44"},
        ),
        (f"int g1/0/1; {ALLOWED} 70", {f"-{GI1}{ALLOWED} 40,44", f"+{GI1}{ALLOWED} 70"}),
        (f"int g1/0/1; {ALLOWED} remove 40,44", {f"-{GI1}{ALLOWED} 40,44", f"+{GI1}{ALLOWED} none"}),
        (f"int g1/0/1; no {ALLOWED}; {ALLOWED} add 5", {f"-{GI1}{ALLOWED} 40,44"}),
        ("int range gi1/0/1 - 2, Gi 1/0/3; sh", {f"+{GI1}shutdown", f"+{GI3}shutdown"}),
        ("rack1(config)#int gi1/0/2; rack1(config-if)#no shut; rack1(config-if)#^Z", {f"-{GI2}shutdown"}),
        ("int gi1/0/1; no shutdown; no description; default speed", set()),
        ("default interface gi1/0/2", {f"-{GI2}shutdown", f"-{GI2}switchport access vlan 44"}),
        ("int gi1/0/2; no switchport", {f"+{GI2}no switchport", f"-{GI2}switchport access vlan 44"}),
        ("no vlan 40", {"-vlan 40"}),
        ("int gi1/0/2;  no vlan 40", {"-vlan 40"}),
        ("shutdown vlan 40", {"+vlan 40 / shutdown"}),
        ("no ip igmp snooping", {"+no ip igmp snooping"}),
        ("no ip igmp snooping vlan 44 querier", {"-ip igmp snooping vlan 44 querier"}),
        ("int gi1/0/1; mystery on; shutdown", {"+mystery on", "?mystery on", f"+{GI1}shutdown"}),
        ("int gi1/0/1;  shutdown; mystery on", {"+mystery on", f"+{GI1}shutdown"}),
        ("int gi1/0/1; ntp server 10.0.0.9", {"+ntp server 10.0.0.9"}),
        ("rack1(config)#int gi1/0/2; rack1(config-if)#ip dhcp snooping", {"+ip dhcp snooping"}),
        ("line vty 0 4;  mystery on", {"+mystery on"}),
        ("router ospf 1; area 0 stub", {"+router ospf 1", "+router ospf 1 / area 0 stub"}),
        (
            "int vlan 44; standby 1 ip 10.44.0.8; standby 1 ip 10.44.0.9",
            {"+interface Vlan44 / standby 1 ip 10.44.0.9"},
        ),
        (
            "int vlan 44; ip helper-address 10.0.0.8; ip helper-address 10.0.0.9",
            {f"+interface Vlan44 / ip helper-address 10.0.0.{host}" for host in (8, 9)},
        ),
        ("ip access-list extended ring; no 10 remark", set()),
        ("line vty 0 4; mystery on", {"+mystery on", "?mystery on"}),
        ("banner motd ^; no vlan 40; ^; vlan 9", {"+vlan 9"}),
        (
            "no access-list 7 permit 10.0.0.1",
            {"-access-list 7 permit 10.0.0.1", "-access-list 7 permit 10.0.0.2"},
        ),
        ("ip access-list extended ring; no 10", {"-ip access-list extended ring / 10 permit udp any any"}),
        (
            "int vlan 44; vrf forwarding a",
            {
                "+interface Vlan44 / vrf forwarding a",
                "-interface Vlan44 / ip address 10.44.0.1 255.255.255.0",
            },
        ),
        (
            f"int po1; {ALLOWED} add 44",
            {f"-{PO}{ALLOWED} 40", f"+{PO}{ALLOWED} 40,44", f"-{GI3}{ALLOWED} 40", f"+{GI3}{ALLOWED} 40,44"},
        ),
        (f"int gi1/0/3; no {ALLOWED}", {f"-{GI3}{ALLOWED} 40", f"?no {ALLOWED}"}),
        (
            "no interface port-channel1",
            {
                "-interface Port-channel1",
                f"-{PO}{ALLOWED} 40",
                f"-{PO}switchport mode trunk",
                f"-{GI3}channel-group 1 mode active",
                f"+{GI3}shutdown",
            },
        ),
    ],
)
def test_ios_commands_change_the_expected_settings(commands, expected):
    assert apply(cisco(), commands) == expected


@pytest.mark.parametrize(
    "commands",
    [
        "interface gi1/0/77",
        "interface range gi1/0/3 - 1",
        "no interface gi1/0/1",
        "no vlan 41",
        "int vlan 44; no ip address 10.44.0.2 255.255.255.0",
        "no ip route 10.0.0.0 255.0.0.0 10.44.0.9",
        "int gi1/0/1; exit; shutdown",
        f"int gi1/0/1; no {ALLOWED} 44",
        f"int gi1/0/1; {ALLOWED} add 5000",
        "ip access-list extended ring; no 30",
        "configure replace flash:old",
        "copy rcp://server/new running-config",
        "int vlan 44; ip ospf 1 area 0; ip ospf 1 area 7",
        "ipv6 access-list six; sequence 5 deny ipv6 any any",
        "interface gi1/0/1 gi1/0/3",
        "ip access-list extended ring; no 20 permit ip any any",
        "int gi1/0/2; no switchport access vlan 45",
        "show vlan;no vlan 40",
    ],
)
def test_uncertain_ios_command_is_reported(commands):
    assert f"?{commands.split('; ')[-1]}" in apply(cisco(), commands)


def test_numbered_rule_is_inserted_in_sequence():
    editor = cisco()
    apply(editor, "ip access-list extended ring; 15 permit igmp any any; permit tcp any any")
    rules = [text.split()[0] for text, _ in editor.lines() if text.endswith("any any")]
    assert rules == ["10", "15", "20", "30"]


def test_nxos_default_interface_restores_the_defaults_that_the_configuration_implies():
    port = "interface Ethernet1/1 / "
    assert apply(cisco(NXOS, "cisco-nxos"), "default int e1/1; int eth1/1; switchport") == {
        f"-{port}switchport access vlan 44",
        f"+{port}shutdown",
    }


def test_nxos_commands_on_one_line_are_applied_separately():
    editor = cisco(NXOS, "cisco-nxos")
    editor.apply(Command(file="ticket.txt", line=1, text="int e1/1 ; description a ; shut", device="rack1"))
    assert "interface Ethernet1/1 / shutdown" in dict(editor.settings())


def test_nxos_address_family_belongs_to_the_open_neighbour():
    commands = "router bgp 1; neighbor 10.0.0.1; address-family ipv4 unicast; next-hop-self"
    expected = "+router bgp 1 / neighbor 10.0.0.1 / address-family ipv4 unicast / next-hop-self"
    assert expected in apply(cisco(NXOS, "cisco-nxos"), commands)


def test_nxos_querier_is_removed_in_vlan_configuration_mode():
    assert apply(cisco(NXOS, "cisco-nxos"), "vlan configuration 44; no ip igmp snooping querier") == {
        "-vlan configuration 44 / ip igmp snooping querier 10.44.0.1"
    }


@pytest.mark.parametrize(
    ("commands", "expected"),
    [
        ("int et2-3; shut", {"+interface Ethernet2 / shutdown", "+interface Ethernet3 / shutdown"}),
        ("int po1; sw tr nat vlan 44", {"+interface Port-Channel1 / switchport trunk native vlan 44"}),
        ("default vlan 44", {"-vlan 44"}),
        (
            "int vxlan1; vxlan flood vtep 10.0.0.1; vxlan flood vtep 10.0.0.2; vxlan vlan remove 44",
            {
                "+interface Vxlan1",
                "+interface Vxlan1 / vxlan flood vtep 10.0.0.2",
                "?vxlan vlan remove 44",
            },
        ),
        ("ip igmp snooping vlan 44", {"-no ip igmp snooping vlan 44"}),
        (
            "router bgp 65001;    no vlan 44",
            {"-router bgp 65001 / vlan 44", "-router bgp 65001 / vlan 44 / rd 1:44"},
        ),
    ],
)
def test_eos_commands_change_the_expected_settings(commands, expected):
    assert apply(cisco(EOS, "arista-eos"), commands) == expected


@pytest.mark.parametrize("running", [JUNOS_CURLY, JUNOS_SET], ids=["curly", "set"])
@pytest.mark.parametrize(
    ("commands", "expected"),
    [
        (f"configure; set {FAMILY} vlan members 9; commit and-quit", {f"+set {FAMILY} vlan members 9"}),
        ("del int ge-0/0/1.0 fam eth vlan mem ring", {f"-set {FAMILY} vlan members ring"}),
        (
            f"delete {FAMILY} vlan",
            {f"-set {FAMILY} vlan members ring", f"-set {FAMILY} vlan members office", f"+set {FAMILY}"},
        ),
        (
            "edit vlans ring; set vlan-id 45; top",
            {"-set vlans ring vlan-id 44", "+set vlans ring vlan-id 45"},
        ),
        ("edit interfaces ge-0/0/1 unit 0; up; set disable", {"+set interfaces ge-0/0/1 disable"}),
        (
            "edit interfaces; top deactivate vlans ring; activate ge-0/0/2",
            {"+deactivate vlans ring", "-deactivate interfaces ge-0/0/2"},
        ),
        ("rename vlans ring to core", {"-set vlans ring vlan-id 44", "+set vlans core vlan-id 44"}),
        (
            "wildcard range set interfaces ge-0/0/[1-2] disable",
            {"+set interfaces ge-0/0/1 disable", "+set interfaces ge-0/0/2 disable"},
        ),
        ("wildcard range delete interfaces ge-0/0/[1-2] mtu", {"-set interfaces ge-0/0/2 mtu 9000"}),
        ("delete interfaces ge-0/0/1 disable", set()),
        ("delete vlans lab; set vlans lab vlan-id 9", {"+set vlans lab vlan-id 9"}),
        (
            "edit firewall filter f term t; set then accept; set then discard",
            {"+set firewall filter f term t then discard"},
        ),
        (
            "edit routing-options; set autonomous-system 1; set autonomous-system 2",
            {"+set routing-options autonomous-system 2"},
        ),
        ("set forwarding-options mystery enable", {"+set forwarding-options mystery enable"}),
        ("delete vlans; commit; rollback 1; commit", set()),
        (f"delete {FAMILY} vlan members 44", {f"?delete {FAMILY} vlan members 44"}),
        (
            "set interfaces ge-0/0/77 disable",
            {"+set interfaces ge-0/0/77 disable", "?set interfaces ge-0/0/77 disable"},
        ),
        ("deactivate vlans lab", {"?deactivate vlans lab"}),
        ("rollback 3", {"?rollback 3"}),
        ("commit at 23:00", {"?commit at 23:00"}),
        ("replace pattern ring with core", {"?replace pattern ring with core"}),
    ],
)
def test_junos_commands_change_the_expected_statements(running, commands, expected):
    assert apply(junos(running), commands) == expected


def test_junos_deactivation_follows_the_statements_that_it_affects():
    editor = junos()
    apply(editor, "set interfaces ge-0/0/2 mtu 1514")
    assert editor.lines()[-1][0] == "deactivate interfaces ge-0/0/2"


PORT, VLAN = "/interface bridge port add bridge=br0 interface=", "/interface bridge vlan add bridge=br0"


@pytest.mark.parametrize(
    ("commands", "expected"),
    [
        ("/interface bridge port; add bridge=br0 interface=ether3", {f"+{PORT}ether3"}),
        (
            "/interface/bridge/port/set [find interface=ether2] pvid=1",
            {f"-{PORT}ether2 pvid=44", f"+{PORT}ether2"},
        ),
        ('/int br port remove [find where interface="ether2"]', {f"-{PORT}ether2 pvid=44"}),
        ("[admin@rack1] /interface bridge> port remove [find pvid=1]", {f"-{PORT}uplink"}),
        ("/interface disable ether2", {"+/interface ethernet set [ find default-name=ether2 ] disabled=yes"}),
        ("/interface ethernet; disable ether2; enable ether2; print", set()),
        (
            "/interface bridge vlan set [find bridge=br0] tagged=ether2",
            {f"-{VLAN} tagged=uplink vlan-ids=44,45", f"+{VLAN} tagged=ether2 vlan-ids=44,45"},
        ),
        ("/system identity set name=rack2", {"+/system identity set name=rack2"}),
    ],
)
def test_routeros_commands_change_the_expected_items(commands, expected):
    assert apply(routeros(), commands) == expected


def test_routeros_interface_menu_selects_interfaces_of_any_type():
    editor = RouterOsEditor(numbered_lines(f"{ROUTEROS}/interface vrrp\nadd interface=br0 name=gateway\n"))
    expected = "+/interface vrrp add disabled=yes interface=br0 name=gateway"
    assert expected in apply(editor, "/interface disable [find]")


def test_routeros_references_follow_a_renamed_or_removed_interface():
    assert f"+{VLAN} tagged=core vlan-ids=44,45" in apply(routeros(), "/interface set uplink name=core")
    assert f"-{PORT}uplink" in apply(routeros(), "/interface bridge remove br0")


@pytest.mark.parametrize(
    "command",
    [
        "/interface bridge port remove 1",
        "/interface bridge port set numbers=0 pvid=9",
        "/interface bridge port set [find interface=ether7] pvid=9",
        "/interface bridge port set [find edge=auto] pvid=9",
        '/interface bridge port remove [find interface~"ether"]',
        "/interface bridge vlan remove [find vlan-ids=44]",
        "/interface bridge port add bridge=br0 interface=ether2",
        "/interface bridge port add bridge=br9 interface=ether3",
        "/interface ethernet disable ether77",
        "/interface ethernet disable ether1",
        ":foreach i in=[/interface find] do={/interface disable $i}",
        "/system reset-configuration",
        "/interface bridge port pvid=30",
        "/interface bridge port set ether3 [find interface=ether2] pvid=9",
        "/interface bridge port remove pvid=9 [find interface=ether2]",
        "/interface bridge port set [find interface=ether2 pvid=9",
    ],
)
def test_uncertain_routeros_command_is_reported(command):
    assert f"?{command}" in apply(routeros(), command)


@pytest.mark.parametrize(
    ("make", "commands"),
    [
        (cisco, "int gi1/0/3; channel-group 1 mode on"),
        (cisco, "ip access-list extended ring; 30 permit udp any any"),
        (cisco, "ip access-list resequence missing 10 10"),
        (routeros, "/interface bonding add name=bond9 slaves=ether2"),
        (routeros, "/interface bridge vlan add bridge=br0 vlan-ids=45"),
        (routeros, '/interface bridge set br0 comment="costs $5"'),
    ],
)
def test_command_that_a_device_rejects_is_not_applied(make, commands):
    assert apply(make(), commands) == {f"?{commands.split('; ')[-1]}"}


def test_numbered_list_is_edited_in_place_after_a_resequence():
    editor = cisco("access-list 120 permit udp any any\naccess-list 120 deny ip any any\n")

    changes = apply(
        editor, "ip access-list resequence 120 10 10; ip access-list extended 120; 15 permit tcp any any"
    )

    assert changes == {"+access-list 120 permit tcp any any"}
    assert [text.split()[2] for text, _ in editor.lines()[1:]] == ["udp", "tcp", "ip"]


def test_priority_changes_only_for_the_named_vlans():
    editor = cisco("spanning-tree vlan 7-9 priority 4096\n")

    assert apply(editor, "no spanning-tree vlan 8 priority") == {
        "-spanning-tree vlan 7-9 priority 4096",
        "+spanning-tree vlan 7,9 priority 4096",
    }
