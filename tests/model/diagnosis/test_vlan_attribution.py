"""Without a fix, the model still attributes a failing corosync link to the node in the wrong VLAN."""

import pytest

from _mcast.plan.build import build
from _mcast_site.case.attribution import UNCLASSIFIED, explained_causes
from multicast_harness import import_configurations
from support.sites.pasted_sessions import KNET_CONF, NODES, write


def plan_with_second_link_of_n3_in(folder, vlan):
    conf, switch = KNET_CONF, "version 15.2\nhostname sw1\nvlan 20\nvlan 30\nvlan 40\n"
    for node in NODES:
        conf = conf.replace(f"10.0.0.{node}\n", f"10.0.0.{node}\n  ring1_addr: 10.0.1.{node}\n")
        for link, number in enumerate((20, vlan if node == 3 else 30)):
            switch += f"interface GigabitEthernet1/{link}/{node}\n description n{node} 10.0.{link}.{node}\n"
            switch += f" switchport mode access\n switchport access vlan {number}\n"
    return build(import_configurations(write(folder, {"corosync.conf": conf, "sw1.cfg": switch})))


@pytest.mark.parametrize("vlan", [20, 40], ids=["VLAN of the first link", "unrelated VLAN"])
def test_mismatch_on_the_second_link_is_attributed_to_its_node(tmp_path, vlan):
    ((keys, sites),) = explained_causes(None, plan_with_second_link_of_n3_in(tmp_path, vlan))
    assert keys == ("vlan-mismatch",)
    assert [(site.host, site.vlan) for site in sites] == [("n3", str(vlan))]


def test_links_in_separate_vlans_are_not_a_mismatch(tmp_path):
    assert explained_causes(None, plan_with_second_link_of_n3_in(tmp_path, 30)) == [((UNCLASSIFIED,), ())]
