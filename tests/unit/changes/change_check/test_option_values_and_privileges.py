"""``check-change`` does not pass invalid option values, or changes to an administrator's privileges."""

import pytest

from _mcast_site.ingest.configs.linux.option_values import invalid_options

INTERFACES = """\
auto bond0
iface bond0 inet static
    address 10.0.10.11/24
    bond-slaves eno1 eno2
    bond-mode 802.3ad
    bond-xmit-hash-policy layer2+3
"""
NETPLAN = """\
network:
  version: 2
  ethernets:
    eno1:
      addresses: [10.0.10.11/24]
      routes:
        - to: default
          via: 10.0.10.1
"""
IOS = """\
version 15.2
hostname sw1
enable secret 5 $1$abcd$0123456789
username admin privilege 7 secret 5 $1$abcd$0123456789
ip routing
vlan 10
interface GigabitEthernet1/0/1
 switchport access vlan 10
interface Vlan10
 ip address 10.0.10.2 255.255.255.0
ip route 0.0.0.0 0.0.0.0 10.0.10.1
"""
JUNOS = """\
set system host-name sw1
set system login class noc permissions view
set system login user admin class super-user
set system login user admin authentication encrypted-password "$6$abc$def"
set system login user ops class noc
set interfaces ge-0/0/1 unit 0 family ethernet-switching vlan members cluster
set vlans cluster vlan-id 10
"""


@pytest.mark.parametrize(
    ("line", "valid", "invalid"),
    [
        ("bond_lacp_rate {}", "fast", "quick"),
        ("bond-num-grat-arp {}", "255", "256"),
        ("bridge-portprios eno1=8 eno2={}", "16", "high"),
        ("gro-offload {}", "off", "of"),
        ("post-up ip route add 10.9.0.0/16 via {} || true", "10.0.10.1", "10.0.10.256"),
        ("- {{to: 10.9.0.0/16, via: 10.0.10.1, metric: {}}}", "100", "low"),
        ("UpDelaySec={}", "200ms", "200mss"),
        ("Gateway={}", "_dhcp4", "10.0.10.1/24"),
        ('BONDING_OPTS="mode=4 xmit_hash_policy={}"', "1", "6"),
    ],
)
def test_option_value_is_validated_in_each_format(line, valid, invalid):
    assert not list(invalid_options(line.format(valid)))
    assert len(list(invalid_options(line.format(invalid)))) == 1


@pytest.mark.parametrize(
    ("old", "new", "status"),
    [
        ("layer2+3", "layer3-4", "unverified"),
        ("layer2+3", "layer3+4", "passed"),
        ("layer3-4", "layer3+4", "passed"),
    ],
)
def test_only_a_new_invalid_hash_policy_is_unverified(check_hosts, old, new, status):
    assert check_hosts(*(INTERFACES.replace("layer2+3", policy) for policy in (old, new))).status == status


def test_new_bond_with_an_unknown_mode_is_unverified(check_hosts):
    bond = INTERFACES + "auto bond1\niface bond1 inet manual\n    bond-slaves eno3 eno4\n    bond-mode "
    assert check_hosts(INTERFACES, bond + "active-backup\n").status == "passed"
    assert check_hosts(INTERFACES, bond + "active-passive\n").status == "unverified"


@pytest.mark.parametrize(
    ("next_hop", "status"),
    [("via: 10.0.10.5", "passed"), ("via: 10.0.10.5/24", "unverified"), ("vai: 10.0.10.5", "unverified")],
)
def test_new_netplan_route_needs_a_valid_next_hop(check_hosts, next_hop, status):
    route = f"        - to: 172.16.0.0/16\n          {next_hop}\n"
    assert check_hosts({"01.yaml": NETPLAN}, {"01.yaml": NETPLAN + route}).status == status


@pytest.mark.parametrize(
    ("before", "after", "status"),
    [
        ("enable secret 5 $1$abcd$0123456789\n", "", "unverified"),
        ("$1$abcd", "$1$efgh", "passed"),
        ("privilege 7", "privilege 1", "unverified"),
        ("privilege 7", "privilege 15", "passed"),
        ("ip route", "ip route 0.0.0.0 0.0.0.0 10.0.10.9\nip route", "unverified"),
        ("ip route", "ip route 0.0.0.0 0.0.0.0 10.0.10.9 200\nip route", "passed"),
        ("class super-user", "class read-only", "unverified"),
        ("set vlans", "set system login user admin class read-only\nset vlans", "unverified"),
        ("ops class noc", "ops class super-user", "passed"),
        ("set system login class noc permissions view\n", "", "unverified"),
        ("set vlans", "set system login user new class super-users\nset vlans", "unverified"),
        ("set vlans", "set system login user new class noc\nset vlans", "passed"),
    ],
)
def test_change_of_rights_or_default_routes_on_a_switch(check_switches, before, after, status):
    old = IOS if before in IOS else JUNOS
    assert check_switches(old, old.replace(before, after)).status == status
