"""The forwarding state of the switches."""

import pytest

from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.ingest.load import load_site
from _mcast_site.ingest.site_network.wiring import Card
from support.changes.address_edits.site import healthy_site
from support.sites.editing import Files

IOS = "version 15.2\nhostname sw\nvlan 30\ninterface Vlan30\n ip address 10.7.30.2 255.255.255.0\n"
NXOS = (
    "version 9.3(10)\nhostname sw\nfeature interface-vlan\n"
    "vlan 30\ninterface Vlan30\n  ip address 10.7.30.2/24\n"
)
HUAWEI = "sysname sw\n#\nvlan batch 30\n#\ninterface Vlanif30\n ip address 10.7.30.2 255.255.255.0\n"
JUNOS = (
    "set system host-name sw\nset vlans v30 vlan-id 30\nset vlans v30 l3-interface irb.30\n"
    "set interfaces irb unit 30 family inet address 10.7.30.2/24"
)


@pytest.mark.parametrize(
    ("gateway", "short_timers", "delay_s"),
    [("interface", "cat1.cfg", 30), ("interface", "cat*.cfg", 8), ("undescribed", "cat*.cfg", 30)],
)
def test_port_blocks_for_the_longest_forward_delay_of_a_possible_root(
    tmp_path, gateway, short_timers, delay_s
):
    files = Files(healthy_site(gateway, switches=2).write(tmp_path / "site"))
    files.substitute("cat1.cfg", "^ spanning-tree portfast\n", "")
    files.substitute(short_timers, "^vtp", "spanning-tree vlan 50 forward-time 4\nvtp")
    site = load_site([files.folder])

    switching = resolve_versions((site, site)).states[0].switching

    assert switching.port_of[Card("pve1", "eno3")].delay_s == delay_s


@pytest.mark.parametrize(
    ("head", "statement"),
    [
        (IOS, " standby 1 ip"),
        (IOS, " glbp 1 ip"),
        (IOS, " vrrp 1 address-family ipv4\n  address"),
        (IOS, " ip virtual-router address"),
        (NXOS, "  hsrp 1\n    ip"),
        (NXOS, "  vrrp 1\n    address"),
        (HUAWEI, " vrrp vrid 1 virtual-ip"),
        (JUNOS, " vrrp-group 1 virtual-address"),
    ],
)
def test_vlan_interface_stores_its_virtual_address(tmp_path, head, statement):
    (tmp_path / "sw.cfg").write_text(f"{head}{statement} 10.7.30.1\n")

    (switch,) = load_site([tmp_path]).switches

    assert [interface.virtual_addresses for interface in switch.device.svis(30)] == [("10.7.30.1",)]
