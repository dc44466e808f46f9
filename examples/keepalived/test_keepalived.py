"""Both keepalived nodes take the virtual address if their firewalls drop VRRP, and one rule fixes that."""

import pytest

pytestmark = pytest.mark.needs("keepalived", "iptables", "ip")

VIRTUAL_ADDRESS = "10.77.9.9"
CONFIG = """
vrrp_instance web {{
    interface eth0
    virtual_router_id 51
    priority {priority}
    advert_int 1
    virtual_ipaddress {{
        {address}/16
    }}
}}
"""


def start_keepalived(node, priority):
    config = CONFIG.format(priority=priority, address=VIRTUAL_ADDRESS)
    options = ("--dont-fork", "--log-console", "--no-syslog")
    return node.start("keepalived", *options, files={"/etc/keepalived/keepalived.conf": config})


def owners(lab):
    """Return the names of the nodes that have the virtual address."""
    return [
        name
        for name, node in lab.nodes.items()
        if node.run("ip", "address", "show", "to", VIRTUAL_ADDRESS).stdout
    ]


@pytest.mark.mcast_lab("pair.scenario.yaml::udp-port-112")
def test_a_firewall_that_drops_vrrp_causes_split_brain(mcast_lab):
    start_keepalived(mcast_lab.nodes["lb1"], priority=200)
    start_keepalived(mcast_lab.nodes["lb2"], priority=100)
    mcast_lab.sleep(30)
    assert owners(mcast_lab) == ["lb1", "lb2"]


@pytest.mark.mcast_lab("pair.scenario.yaml::protocol-112")
def test_accepting_vrrp_leaves_one_master_and_allows_failover(mcast_lab):
    start_keepalived(mcast_lab.nodes["lb1"], priority=200).wait_for("Entering MASTER STATE", within=10)
    backup = start_keepalived(mcast_lab.nodes["lb2"], priority=100)
    mcast_lab.sleep(30)
    assert owners(mcast_lab) == ["lb1"]
    assert not backup.lines("Entering MASTER STATE")

    mcast_lab.do(link_down="lb1")
    backup.wait_for("Entering MASTER STATE", within=10)
    mcast_lab.wait_until(lambda: owners(mcast_lab) == ["lb2"], within=10)
