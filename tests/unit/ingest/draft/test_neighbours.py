"""Tables of neighbours: every form is read, and names that are cut, long or foreign lead to nobody else."""

import pytest

from _mcast_site.ingest.draft.outputs import outputs
from _mcast_site.ingest.outputs.base.text import numbered_lines
from tests.unit.ingest.draft.conftest import switch

LLDP = "Device ID           Local Intf     Hold-time  Capability      Port ID\n"
CDP = "Device ID        Local Intrfce     Holdtme    Capability  Platform  Port ID\n"
NXOS_CDP = "Device-ID          Local Intrfce  Hldtme Capability  Platform      Port ID\n"
ARISTA = "Port          Neighbor Device ID       Neighbor Port ID    TTL\n---------- --- --- ---\n"
JUNOS = "Local Interface    Parent Interface    Chassis Id          Port info          System Name\n"

ARUBA = "LLDP Neighbor Information\n====\nTotal Neighbor Entries          : 1\n"
FASTPATH = "Interface  RemID   Chassis ID            Port ID             System Name\n"
RULES = "---------  ------  --------------------  ------------------  ------------------\n"

FORMS = {
    LLDP + "far                 Gi1/0/24       120        B,R             Gi1/0/1\n": ("Gi1/0/24", "Gi1/0/1"),
    CDP + "far              Gig 1/0/24        151             R S I  WS-C3850- Gig 1/0/1\n": (
        "Gig 1/0/24",
        "Gig 1/0/1",
    ),
    CDP + "far              Ten 1/1/1         151              R B             Gig 0/0\n": (
        "Ten 1/1/1",
        "Gig 0/0",
    ),
    NXOS_CDP
    + "far(FDO00000000)\n                    Eth1/5         179    S I s     N9K-9000v     Eth1/7\n": (
        "Eth1/5",
        "Eth1/7",
    ),
    ARISTA + "Et49/1        far                      Ethernet3           120\n": ("Et49/1", "Ethernet3"),
    JUNOS + "ge-0/0/1.0         ae0.0               52:54:00:00:00:01   GigabitEthernet 1/0/2  far\n": (
        "ge-0/0/1.0",
        "GigabitEthernet 1/0/2",
    ),
    "Local Intf: Gi1/0/2\nChassis id: 5254.0000.0001\nPort id: Gi0/1\nSystem Name: far\n": (
        "Gi1/0/2",
        "Gi0/1",
    ),
    "Chassis id: 5254.0000.0001\nPort id: Ethernet1/2\nLocal Port id: Eth1/9\nSystem Name: far\n": (
        "Eth1/9",
        "Ethernet1/2",
    ),
    "Device ID: far\nPlatform: a switch,  Capabilities: Switch\n"
    "Interface: GigabitEthernet1/0/1,  Port ID (outgoing port): GigabitEthernet0/2\n": (
        "GigabitEthernet1/0/1",
        "GigabitEthernet0/2",
    ),
    "Interface Ethernet1 detected 1 LLDP neighbors:\n\n"
    '  Neighbor 5254.0000.0001/"Ethernet7", age 7 seconds\n'
    "  - Chassis ID type: MAC address (4)\n    Chassis ID     : 5254.0000.0001\n"
    '  - Port ID type: Interface name (5)\n    Port ID        : "Ethernet7"\n  - System Name: "far"\n': (
        "Ethernet1",
        "Ethernet7",
    ),
    "LLDP Neighbor Information:\nLocal Information:\nIndex: 3 Time to live: 120\n"
    "Local Interface    : ge-0/0/33\nParent Interface   : -\nLocal Port ID      : 564\n\n"
    "Neighbour Information:\nChassis type       : Mac address\nChassis ID         : 52:54:00:00:00:01\n"
    "Port type          : Locally assigned\nPort ID            : 517\nPort description   : ge-0/0/23\n"
    "System name        : far\n": ("ge-0/0/33", "ge-0/0/23"),
    "Interface:    eno1, via: LLDP, RID: 1, Time: 0 day, 00:06:18\n  Chassis:\n"
    "    ChassisID:    mac 52:54:00:00:00:01\n    SysName:      far\n  Port:\n"
    "    PortID:       mac 52:54:00:00:00:02\n    PortDescr:    swp3\n": ("eno1", "swp3"),
    ARUBA
    + "\nLOCAL-PORT  CHASSIS-ID         PORT-ID     PORT-DESC   TTL   SYS-NAME\n-------------------------\n"
    + "1/1/1       52:54:00:00:00:01  1/1/7       uplink      120   far\n": ("1/1/1", "1/1/7"),
    ARUBA
    + "Port                           : 1/1/3\nNeighbor Entries               : 1\n"
    + "Neighbor Chassis-Name          : far\nNeighbor Chassis-ID            : 52:54:00:00:00:01\n"
    + "Neighbor Port-ID               : 52:54:00:00:00:02\nNeighbor Port-Desc             : eth0\n": (
        "1/1/3",
        "eth0",
    ),
    " LLDP Remote Devices Information\n\n  LocalPort | ChassisId      PortId  PortDescr SysName\n"
    "  --------- + -------------- ------- --------- ----------\n"
    "  A2        | 525400-000001  A5      A5        far...\n": ("A2", "A5"),
    " LLDP Remote Device Information Detail\n\n  Local Port   : A2\n  ChassisId    : 525400-000001\n"
    "  PortId       : 52 54 00 00 00 02\n  SysName      : far\n  PortDescr    : bond0\n": ("A2", "bond0"),
    "  Port Device ID                     | Platform          Capability\n"
    "  ---- ----------------------------- + ----------------- ----------\n"
    "  24   far                           | Cisco IOS         S\n": ("24", ""),
    "Local\n" + FASTPATH + RULES + "1/0/1      17      52:54:00:00:00:01     1/0/9               far ...\n"
    "1/0/2\n": ("1/0/1", "1/0/9"),
    "LLDP Remote Device Detail\n\nLocal Interface: Te1/0/21\n\nRemote Identifier: 202\n"
    "Chassis ID: 52:54:00:00:00:01\nPort ID: Gi1/0/1\nSystem Name: far\n": ("Te1/0/21", "Gi1/0/1"),
    " Loc PortID          Rem Host Name     Rem Port Id              Rem Chassis Id\n"
    " Te 0/3              far               TenGigabitEthernet 0/4   52:54:00:00:00:01\n": (
        "Te 0/3",
        "TenGigabitEthernet 0/4",
    ),
    " Local Interface Te 0/1 has 1 neighbor\n\n    Remote Chassis ID Subtype: Mac address (4)\n"
    "    Remote Chassis ID:  52:54:00:00:00:01\n    Remote Port ID:  TenGigabitEthernet 0/9\n"
    "    Remote System Name:  far\n": ("Te 0/1", "TenGigabitEthernet 0/9"),
    "Lcl Port Chassis ID      Port ID         Port Description            System Name\n"
    "1/1/1    5254.0000.0001  5254.0000.0002  GigabitEthernet1/1/2       far\n": (
        "1/1/1",
        "GigabitEthernet1/1/2",
    ),
    "Local port: 1/1/2\n  Neighbor: 5254.0000.0002, TTL 101 seconds\n"
    "    + Chassis ID (MAC address): 5254.0000.0001\n    + Port ID (MAC address): 5254.0000.0002\n"
    '    + System name         : "far"\n    + Port description    : "GigabitEthernet2/2"\n': (
        "1/1/2",
        "GigabitEthernet2/2",
    ),
    "System Name          Local Interface Chassis ID      Port ID\n"
    "far                  XGE1/0/1        5254-0000-0001  Ten-GigabitEthernet1/0/30\n": (
        "XGE1/0/1",
        "Ten-GigabitEthernet1/0/30",
    ),
    "LLDP neighbor-information of port 1[Ten-GigabitEthernet1/0/1]:\n LLDP neighbor index : 1\n"
    " Chassis ID          : 5254-0000-0001\n Port ID             : GigabitEthernet1/0/2\n"
    " System name         : far\n": ("Ten-GigabitEthernet1/0/1", "GigabitEthernet1/0/2"),
    "GigabitEthernet0/0/1 has 1 neighbor(s):\n\nNeighbor index :1\nChassis ID     :5254-0000-0001\n"
    "Port ID        :XGigabitEthernet0/0/2\nSystem name         :far\n": (
        "GigabitEthernet0/0/1",
        "XGigabitEthernet0/0/2",
    ),
    "Local Intf       Neighbor Dev             Neighbor Intf             Exptime(s)\n"
    "GE0/0/1          far                      GE0/0/2                   101\n": ("GE0/0/1", "GE0/0/2"),
    "# INTERFACE    ADDRESS       MAC-ADDRESS        IDENTITY  VERSION\n"
    "0 ether1       192.0.2.2     52:54:00:00:00:01  far       7.16\n": ("ether1", ""),
    " 0 interface=ether2,bridge address=192.0.2.2 mac-address=52:54:00:00:00:01\n"
    '   identity="far" platform="MikroTik" interface-name="ether5"\n': ("ether2", "ether5"),
}


def seen(text):
    return outputs(numbered_lines(text), "x").evidence.neighbours


@pytest.mark.parametrize("text", FORMS)
def test_every_neighbour_table_format_is_parsed(text):
    (one,) = seen(text)
    assert (one.name.partition("(")[0], one.port, one.far_port) == ("far", *FORMS[text])


def test_neighbour_details_do_not_leak_into_next_entry():
    nameless = (
        "Local Intf: Gi1/0/2\nChassis id: 5254.0000.0001\nPort id: Gi0/1\nSystem Name - not advertised\n"
    )
    named = "Local Intf: Gi1/0/3\nChassis id: 5254.0000.0002\nPort id: 5254.0000.0002\nSystem Name: far\n"
    (one,) = seen(nameless + named)
    assert (one.port, one.far_port) == ("Gi1/0/3", "")


def test_several_neighbours_behind_one_port():
    one = '  Neighbor {0}/"eth0", age 7 seconds\n    Chassis ID     : {0}\n  - System Name: "{1}"\n'
    text = "Interface Ethernet4 detected 2 LLDP neighbors:\n\n"
    text += one.format("5254.0000.0001", "a") + one.format("5254.0000.0002", "b")
    assert [(one.name, one.port) for one in seen(text)] == [("a", "Ethernet4"), ("b", "Ethernet4")]


def test_a_table_ends_where_a_configuration_begins():
    text = LLDP + "far                 Gi1/0/24       120        B,R             Gi1/0/1\nhostname near\n"
    assert outputs(numbered_lines(text), "x").lines == {1, 2}


def test_only_truncated_neighbour_names_are_completed(drafted):
    # The table speaks of sw1, which was not given, and of a name that fills its column.
    text = f"core#show lldp neighbors\n{LLDP}"
    text += "sw1                 Gi1/0/1        120        B,R             Gi1/0/1\n"
    text += "distribution-hall-eaGi1/0/2        120        B,R             Gi1/0/1\n"
    _, network = drafted(
        core__cfg=switch("core", "1", "2"),
        sw10__cfg=switch("sw10", "1"),
        east__cfg=switch("distribution-hall-east", "1"),
        seen__txt=text,
    )
    assert ["core:GigabitEthernet1/0/2", "distribution-hall-east:GigabitEthernet1/0/1"] in network["links"]
    assert not any("core" in near and "sw10" in far for near, far in network["links"])


def test_the_same_name_in_another_domain_is_another_switch(drafted):
    text = f"core#show lldp neighbors\n{LLDP}"
    text += "sw1.west.example    Gi1/0/1        120        B,R             Gi1/0/1\n"
    written, _ = drafted(
        core__cfg=switch("core", "1"), sw1__cfg=switch("sw1.east.example", "1"), seen__txt=text
    )
    assert ": neighbour " not in written


def test_neighbour_table_takes_precedence_over_description(drafted):
    text = LLDP + "n2                  Gi1/0/1        120        S               5254.0000.0001\n"
    written, _ = drafted(
        core__cfg=switch("core", "1: description n1", "2: description n2"), core_lldp__txt=text
    )
    assert "# core Gi1/0/1: neighbour n2 (core_lldp.txt:2)" in written
    assert "Ethernet1/0/1 on core: n1" not in written


def test_node_is_placed_on_port_in_cluster_vlan(drafted):
    rows = "n1                  Gi1/0/{0}        120        S               5254.0000.000{0}\n"
    text = LLDP + rows.format(1) + rows.format(2)
    written, _ = drafted(
        core__cfg=switch("core", "1: switchport access vlan 7", "2: switchport access vlan 44"),
        core_lldp__txt=text,
    )
    assert '{on: "core:GigabitEthernet1/0/2", address: 10.44.0.11}  # core Gi1/0/2: neighbour n1' in written


def test_management_ports_create_no_links(drafted):
    text = (
        f"core#show lldp neighbors\n{ARISTA}Ma1           edge                     Management1         120\n"
    )
    written, _ = drafted(core__cfg=switch("core", "1"), edge__cfg=switch("edge", "1"), seen__txt=text)
    assert ": neighbour " not in written


def test_neighbour_table_of_unknown_switch_is_reported(drafted):
    text = LLDP + "printer             Gi1/0/1        120        S               5254.0000.0001\n"
    written, _ = drafted(core__cfg=switch("core", "1"), seen__txt=text)
    assert "# the neighbour table in seen.txt does not identify its switch; name the file" in written


def test_ring_topology_enables_spanning_tree(drafted):
    row = "{0:<20}Gi1/0/{1}        120        B,R             Gi1/0/{2}\n"
    text = f"a#show lldp neighbors\n{LLDP}{row.format('b', 1, 1)}{row.format('c', 2, 1)}"
    text += f"b#show lldp neighbors\n{LLDP}{row.format('c', 2, 2)}"
    files = {f"{name}__cfg": switch(name, "1", "2") for name in "abc"}
    _, network = drafted(seen__txt=text, **files)
    assert len(network["links"]) == 3
    assert network["spanning_tree"] == "on"


def test_table_with_collapsed_whitespace_is_parsed():
    text = " ".join(CDP.split()) + "\nsw.lab.example\nGig 1/0/1 134 R B S C2911 Gig 0/0\n"
    text += "distribution Gig 1/0/2 173 S I WS-C3850- Gig 1/0/9\n"
    found = [(one.name, one.port, one.far_port, one.is_cut) for one in seen(text)]
    assert found == [
        ("sw.lab.example", "Gig 1/0/1", "Gig 0/0", False),
        ("distribution", "Gig 1/0/2", "Gig 1/0/9", False),
    ]


def test_port_not_configured_for_cluster_vlan_is_reported(drafted):
    ports = ("1: description n1", "2: description n2\n switchport access vlan 44")
    written, _ = drafted(core__cfg=switch("core", *ports))
    assert "# n1 is in VLAN 44, but GigabitEthernet1/0/1 on core is not configured for that VLAN;" in written
    assert "n2 is in VLAN" not in written


def test_tagged_frames_on_access_port_are_reported(drafted):
    host = "auto eth0.44\niface eth0.44 inet static\n address 10.44.0.11/24\n"
    port = "1: description n1\n switchport mode access\n switchport access vlan 44"
    written, _ = drafted(core__cfg=switch("core", port), host__txt=host)
    assert (
        "# n1 sends tagged frames in VLAN 44, but GigabitEthernet1/0/1 on core is an access port\n" in written
    )
