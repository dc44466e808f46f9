"""A statement that the device model does not store passes only if it cannot remove a path."""

import pytest

from _mcast_site.api.changes import check_change
from _mcast_site.changes.change_check.gate import ChangeCheck

SWITCH = """\
!RANCID-CONTENT-TYPE: arista
hostname leaf1
vlan 10
interface Ethernet1
   switchport access vlan 10
interface Ethernet2
   switchport access vlan 10
ip route 198.51.100.0/24 192.0.2.1
route-map OUT permit 10
   match ip address prefix-list LOOPBACKS
router bgp 65001
   neighbor 192.0.2.1 remote-as 65000
   neighbor 192.0.2.1 route-map OUT out
"""
VTEP = """\
interface Vxlan1
   vxlan source-interface Loopback1
   vxlan vlan 10 vni 10010
   vxlan flood vtep 192.0.2.11 192.0.2.12
"""
LEAF = SWITCH + VTEP
ROUTER = """\
# 2025-01-01 12:00:00 by RouterOS 7.16
/interface bridge
add name=br0
/interface wireless
set [ find default-name=wlan1 ] disabled=no mode=ap-bridge ssid=office
/interface bridge port
add bridge=br0 interface=ether1
add bridge=br0 interface=wlan1
/ip dhcp-server
add interface=br0 lease-time=1d name=lan
"""
FIREWALL = "name=lan\n/ip firewall filter\nadd action={} chain={} src-address=192.0.2.0/24\n"
BGP = "router bgp 65001\n"
PEER = "   neighbor 192.0.2.{0} remote-as 65000\n   neighbor 192.0.2.{0} password 7 x\n"


@pytest.mark.parametrize(
    ("old", "before", "after", "status"),
    [
        (LEAF, BGP, BGP + PEER.format(5), "passed"),
        (LEAF, BGP, BGP + "   neighbor 192.0.2.1 password 7 x\n", "unverified"),
        (LEAF, BGP, "route-map OUT permit 20\n   match tag 5\n" + BGP, "passed"),
        (LEAF, BGP, "route-map OUT deny 5\n   match tag 5\n" + BGP, "unverified"),
        (LEAF, BGP, "   match tag 5\n" + BGP, "unverified"),
        (LEAF, BGP, "vrf instance red\nno ip routing vrf red\n" + BGP, "passed"),
        (LEAF, "192.0.2.12", "192.0.2.12 192.0.2.13", "passed"),
        (LEAF, "192.0.2.12", "192.0.2.13", "unverified"),
        (LEAF, "Loopback1", "Loopback2", "unverified"),
        (SWITCH, BGP, VTEP + BGP, "passed"),
        (SWITCH, BGP, BGP + "   neighbor 192.0.2.1 shutdown\n", "unverified"),
        (SWITCH, "   neighbor 192.0.2.1 remote-as 65000\n", "", "unverified"),
        (SWITCH, "/24 192.0.2.1", "/24 192.0.2.2", "unverified"),
        (SWITCH, "198.51.100.0", "203.0.113.0", "unverified"),
        (ROUTER, "ssid=office", "ssid=office frequency=2437", "passed"),
        (ROUTER, "ssid=office", "ssid=guests", "unverified"),
        (ROUTER, "disabled=no", "disabled=yes", "unverified"),
        (ROUTER, "lease-time=1d ", "", "passed"),
        (ROUTER, "lease-time=1d", "disabled=yes", "unverified"),
        (ROUTER, "name=lan\n", FIREWALL.format("drop", "forward"), "unverified"),
        (ROUTER, "name=lan\n", FIREWALL.format("accept", "forward"), "passed"),
        (ROUTER, "name=lan\n", FIREWALL.format("drop", "input"), "unverified"),
    ],
    ids=lambda value: value.strip()[-24:],
)
def test_verdict_depends_on_the_effect_and_the_object(tmp_path, monkeypatch, old, before, after, status):
    monkeypatch.setattr(ChangeCheck, "networks", ())  # the simulation does not use these statements
    for side, text in (("old", old), ("new", old.replace(before, after))):
        (tmp_path / side).mkdir()
        (tmp_path / side / "switch.cfg").write_text(text, encoding="utf-8")
    assert check_change(tmp_path / "old", tmp_path / "new").status == status
