"""Templates for the files of a cluster on Catalyst switches."""

CATALYST = """\
version 15.2
hostname {0}
vtp mode transparent
spanning-tree mode rapid-pvst
vlan 44
 name cluster
{1}interface GigabitEthernet1/0/24
 description {2}
 switchport mode trunk
"""
PORT = "interface GigabitEthernet1/0/{0}\n description n{0} {1}\n switchport access vlan 44\n{2}"
FAST = " spanning-tree portfast\n"
HOST = """\
auto bond0
iface bond0 inet static
 address 10.44.0.{0}/24
 bond-slaves eno1 eno2
 bond-mode active-backup
 bond-primary eno1
 bond-miimon 100
"""
COROSYNC = """\
totem {{\n version: 2\n cluster_name: c\n transport: knet\n}}
quorum {{\n provider: corosync_votequorum\n}}
nodelist {{\n{0}}}
"""
NODE = " node {{\n  name: n{0}\n  nodeid: {0}\n  ring0_addr: 10.44.0.{0}\n }}\n"
