"""``--accept-degraded`` covers a lost link, but not a forgotten MTU."""

import pytest

from tests.unit.changes.change_check.small_site import NODES, cluster, edited

pytestmark = pytest.mark.slow
INTERFACES = "pve2/etc/network/interfaces"
SECOND_CARD = "auto eno2\niface eno2 inet static\n address 10.0.20.1{}/24\n mtu 9000\n"


def cluster_with_two_links():
    files = cluster()
    for number in NODES:
        files[f"pve{number}/etc/network/interfaces"] += SECOND_CARD.format(number)
        node_id = f"nodeid: {number}\n"
        files = edited(files, "corosync.conf", node_id, f"{node_id}ring1_addr: 10.0.20.1{number}\n")
    return files


@pytest.mark.parametrize("card", ["eno2", "ens1f0"])
def test_forgotten_mtu_is_not_a_loss_of_redundancy(check_hosts, card):
    old = cluster_with_two_links()
    new = edited(edited(old, INTERFACES, " mtu 9000\n", ""), INTERFACES, "eno2", card)

    report = check_hosts(old, new, accept_degraded=True, lab=False)

    assert report.status == "failed"
    assert not report.disables_link
