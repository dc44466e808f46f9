"""A card may replace the uplink of a bridge if its switch port is equivalent."""

import pytest

from tests.unit.changes.change_check.small_site import catalyst, cluster, edited

pytestmark = pytest.mark.slow
NEW_PORT = " description mail21\n"


@pytest.mark.parametrize(
    ("port", "card", "status"),
    [
        ("", "", "passed"),
        (" switchport trunk allowed vlan 10\n", "", "failed"),
        (" shutdown\n", "", "failed"),
        ("", "auto eno2\niface eno2 inet manual\n mtu 1400\n", "failed"),
    ],
    ids=["equivalent", "fewer VLANs", "disabled", "smaller MTU"],
)
def test_bridge_moves_to_another_card(check_hosts, port, card, status):
    old = edited(cluster() | catalyst(cards=(1, 2)), "sw.cfg", NEW_PORT, NEW_PORT + port)
    new = edited(old, "pve1/etc/network/interfaces", "eno1\n", f"eno2\n{card}")

    assert check_hosts(old, new, lab=False).status == status
