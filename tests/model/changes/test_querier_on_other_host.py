"""``check-change`` simulates the querier on the bridge of a host that is not a cluster node."""

import pytest

from multicast_harness import check_change
from support.sites.generated_sites import Site

pytestmark = pytest.mark.slow

BRIDGE = """\
auto br0
iface br0 inet static
 address 10.0.0.40/24
 bridge-ports eno1
 bridge-mcqifaddr 1
 bridge-mcquerier 1
"""
PORT = """\
ip igmp snooping vlan 20 mrouter interface Gi1/0/1
{querier}
vlan 30
interface GigabitEthernet1/0/20
 description backup eno1
 switchport mode access
 switchport access vlan {vlan}
 spanning-tree portfast"""
SWITCH_QUERIER = "ip igmp snooping vlan 20 querier address 10.0.0.200\nip igmp snooping vlan 20 querier"


def write_site(folder, querier, vlan):
    site = Site(
        nodes=dict.fromkeys(("n1", "n2", "n3"), "ash"),
        transport="udp",
        switch_lines={"ash": PORT.format(querier=querier, vlan=vlan)},
        files={"backup/etc/network/interfaces": BRIDGE},
    )
    return site.write(folder)


@pytest.mark.parametrize(("vlan", "is_lost"), [(20, False), (30, True)])
def test_switch_querier_can_be_removed_only_if_the_bridge_is_in_the_vlan(tmp_path, vlan, is_lost):
    old, new = write_site(tmp_path / "old", SWITCH_QUERIER, vlan), write_site(tmp_path / "new", "!", vlan)

    networks = check_change(old, new, lab=False).as_data()["networks"]

    cluster = next(network for network in networks if network["cluster"])
    assert any(loss["restarted"] is None for loss in cluster["worse"]) is is_lost
