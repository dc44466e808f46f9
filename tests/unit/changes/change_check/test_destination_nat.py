"""An unchanged port forwarding on a node can divert the packets of a new link."""

import pytest

from tests.unit.changes.change_check.small_site import NODES, cluster, edited

pytestmark = pytest.mark.slow
SECOND_CARD = "auto eno2\niface eno2 inet static\n address 10.0.20.1{}/24\n"
TO_GUEST = "-j DNAT --to-destination 192.168.9.2"


@pytest.mark.parametrize(
    ("rule", "status"),
    [
        (f"PREROUTING -i eno2 -p udp --dport 5000:6000 {TO_GUEST}", "unverified"),
        ("PREROUTING -i eno2 -p udp -j REDIRECT --to-ports 53", "unverified"),
        (f"OUTPUT -d 10.0.20.12 {TO_GUEST}", "unverified"),
        (f"PREROUTING -i eno3 {TO_GUEST}", "passed"),
        (f"PREROUTING -p tcp --dport 80 {TO_GUEST}", "passed"),
    ],
)
def test_new_link_is_unverified_if_a_rule_diverts_it(check_hosts, rule, status):
    table = f"*nat\n:PREROUTING ACCEPT [0:0]\n:OUTPUT ACCEPT [0:0]\n-A {rule}\nCOMMIT\n"
    old = cluster() | {"pve1/etc/iptables/rules.v4": table}
    for number in NODES:
        old[f"pve{number}/etc/network/interfaces"] += SECOND_CARD.format(number)
    new = old
    for number in NODES:
        node_id = f"nodeid: {number}\n"
        new = edited(new, "corosync.conf", node_id, f"{node_id}ring1_addr: 10.0.20.1{number}\n")

    assert check_hosts(old, new, lab=False).status == status
