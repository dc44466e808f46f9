"""A rebooted keepalived node takes the address back despite nopreempt, unless its port has portfast."""

import pytest

pytestmark = pytest.mark.needs("keepalived")

MASTER, BACKUP = "Entering MASTER STATE", "Entering BACKUP STATE"
CONFIG = """
vrrp_instance web {{
    state BACKUP
    nopreempt
    interface eth0
    virtual_router_id 51
    priority {priority}
    virtual_ipaddress {{
        10.77.9.9/16
    }}
}}
"""


def start_keepalived(node, priority):
    config = CONFIG.format(priority=priority)
    options = ("--dont-fork", "--log-console", "--no-syslog")
    return node.start("keepalived", *options, files={"/etc/keepalived/keepalived.conf": config})


def reboot_preferred_node(lab):
    """Boot lb1 while lb2 is the master, and return the keepalived processes of both nodes."""
    lab.do(crash="lb1")
    survivor = start_keepalived(lab.nodes["lb2"], priority=100)
    survivor.wait_for(MASTER, within=10)
    lab.do(boot="lb1")
    return start_keepalived(lab.nodes["lb1"], priority=200), survivor


@pytest.mark.mcast_lab("nopreempt.scenario.yaml::no-portfast")
def test_blocking_port_makes_the_rebooted_node_the_master(mcast_lab):
    rebooted, survivor = reboot_preferred_node(mcast_lab)
    rebooted.wait_for(MASTER, within=10)
    mcast_lab.sleep(20)
    assert len(survivor.lines(BACKUP)) == 1  # only its initial state, so there are two masters
    mcast_lab.sleep(15)
    assert len(survivor.lines(BACKUP)) == 2
    assert len(rebooted.lines(BACKUP)) == 1


@pytest.mark.mcast_lab("nopreempt.scenario.yaml::portfast")
def test_edge_port_leaves_the_address_on_the_surviving_node(mcast_lab):
    rebooted, survivor = reboot_preferred_node(mcast_lab)
    mcast_lab.sleep(40)
    assert rebooted.lines(BACKUP)
    assert not rebooted.lines(MASTER)
    assert len(survivor.lines(BACKUP)) == 1
