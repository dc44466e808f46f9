"""The defaults in a verbose RouterOS export cannot drop new traffic, but other values can."""

import pytest

from multicast_harness import check_change
from support.sites.switch_effect_sites import SINGLE, routeros, write_site

pytestmark = pytest.mark.slow
ISOLATION = "/interface ethernet switch port-isolation\nset 1 {}\n"
COMMENT = "# " + "a long remark " * 6 + "\n"


@pytest.mark.parametrize(
    ("lines", "status"),
    [
        (ISOLATION.format("!forwarding-override"), "passed"),
        (ISOLATION.format("forwarding-override=ether2"), "unverified"),
        ("/interface ethernet switch port\nset 1 !ingress-rate storm-rate=100\n", "passed"),
        ("/interface ethernet switch port\nset 1 ingress-rate=1M storm-rate=100\n", "unverified"),
        (f"{COMMENT}  that continues\n", "passed"),
        (f"/interface bridge port\n{COMMENT}  disable 1\n", "unverified"),
    ],
)
def test_only_values_other_than_defaults_are_doubts(tmp_path, lines, status):
    switch = routeros(port=" bandwidth=unlimited/unlimited").replace("filtering=yes", "filtering=no") + lines
    tagged = SINGLE + "auto eno1.40\niface eno1.40 inet static\n address 10.0.40.{number}/24\n"
    old, new = write_site(tmp_path / "old", switch), write_site(tmp_path / "new", switch, tagged)

    assert check_change(old, new, lab=False).status == status


def test_change_from_a_default_is_unverified(check_switches):
    old, new = ISOLATION.format("!forwarding-override"), ISOLATION.format("forwarding-override=ether2")

    assert check_switches(routeros() + old, routeros() + new).status == "unverified"
