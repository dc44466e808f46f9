"""Portfast and the fast LACP rate can be applied to the configurations of several platforms."""

import pytest

from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import SettingKey, SiteChange, SwitchCommands

NXOS = """\
version 9.3(10) Bios:version 05.45
hostname rack
feature lacp
interface port-channel1
  switchport mode trunk
interface Ethernet1/1
  switchport mode trunk
  channel-group 1 mode active
"""
EOS = """\
! device: rack (DCS-7050SX3-48YC8, EOS-4.30.1F)
hostname rack
spanning-tree mode mstp
interface Port-Channel1
   switchport mode trunk
interface Ethernet1
   channel-group 1 mode active
"""
AOS_CX = """\
!Version ArubaOS-CX FL.10.10.1000
hostname rack
spanning-tree
interface lag 1
    no shutdown
    vlan access 1
    lacp mode active
interface 1/1/1
    no shutdown
    lag 1
"""
JUNOS = """\
set system host-name rack
set interfaces ge-0/0/1 ether-options 802.3ad ae1
set interfaces ae1 aggregated-ether-options lacp active
set interfaces ae1 aggregated-ether-options lacp periodic slow
set interfaces ae1 unit 0 family ethernet-switching interface-mode access
set protocols rstp interface ae1
"""
ROUTEROS = """\
# 2024-01-01 10:00:00 by RouterOS 7.15
/interface bridge
add name=br
/interface bonding
add mode=802.3ad name=bond1 slaves=ether1,ether2
/interface bridge port
add bridge=br edge=no interface=bond1
/system identity
set name=rack
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "port", "commands"),
    [
        (NXOS, "port-channel1", ("port type edge trunk", "lacp rate fast")),
        (EOS, "Port-Channel1", ("spanning-tree portfast", "lacp timer fast")),
        (AOS_CX, "lag 1", ("admin-edge", "lacp rate fast")),
        (JUNOS, "ae1", ("ae1 edge", "periodic fast")),
        (ROUTEROS, "bond1", ("edge=yes", "lacp-rate=1sec")),
    ],
    ids=["nxos", "eos", "aos-cx", "junos", "routeros"],
)
def test_change_has_commands_or_a_patch(tmp_path, text, port, commands):
    file = tmp_path / "rack.cfg"
    file.write_text(text, encoding="utf-8")
    intended = (SettingKey("portfast", port=port), True), (SettingKey("lacp_rate", port=port), "fast")
    edit = SwitchCommands(device="rack", commands=(), undo=(), intended=intended)
    change = apply_change(SiteChange(edits=(edit,)), load_site([str(file)]))
    assert not change.obstacles
    assert all(command in str(change.as_data()) for command in commands)
