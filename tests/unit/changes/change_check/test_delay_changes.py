"""``check-change`` reports the changes that restart the spanning tree or make a port block for longer."""

import pytest

from tests.unit.changes.change_check.host_files import HOST
from tests.unit.changes.change_check.rack_files import RACK, port

FAST = RACK + port(1, "spanning-tree portfast")
RAPID = "spanning-tree mode rapid-pvst\n"
TIMER = "spanning-tree vlan 10 forward-time {}\n"
MIKROTIK = """\
# 2024-01-01 10:00:00 by RouterOS 7.15
/interface bridge
add name=br {}
/interface bridge port
add bridge=br interface=ether1 {} comment=web
"""
STP_HOST = HOST.replace("  bridge-fd 0", "  bridge-stp on\n  bridge-fd {}")


@pytest.mark.parametrize(
    ("old", "new", "text"),
    [
        (FAST, RACK, "spanning-tree portfast"),
        (FAST, FAST.replace("portfast", "portfast disable"), "spanning-tree portfast disable"),
        (RACK + "spanning-tree portfast default\n", RACK, "spanning-tree portfast default"),
        (RACK + port(4, "spanning-tree portfast trunk"), RACK + port(4, "spanning-tree portfast"), "trunk"),
        (FAST, FAST + RAPID, "rapid-pvst"),
        (FAST + RAPID, FAST + "spanning-tree mode mst\n", "mode mst"),
        (RACK, RACK + TIMER.format(20), "forward-time 20"),
        (RACK + TIMER.format(4), RACK, "forward-time 4"),
        (RACK + "no spanning-tree vlan 10\n", RACK, "no spanning-tree vlan 10"),
        (RACK, RACK + "no spanning-tree vlan 10\n", "no spanning-tree vlan 10"),
        (MIKROTIK.format("", ""), MIKROTIK.format("", "edge=no"), "edge=no"),
        (MIKROTIK.format("", ""), MIKROTIK.format("protocol-mode=mstp", ""), "protocol-mode=mstp"),
    ],
)
def test_restart_or_longer_delay_is_unverified_at_its_line(check_switches, old, new, text):
    report = check_switches(old, new)
    assert report.status == "unverified"
    assert any(item.line and text in item.text for item in report.unverified)


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (RACK, FAST),
        (RACK, RACK + "spanning-tree portfast default\n"),
        (RACK, RACK + "spanning-tree mode pvst\n"),
        (RACK, RACK + TIMER.format(4)),
        (RACK, RACK + "spanning-tree vlan 10 max-age 12\n"),
        (FAST + "spanning-tree portfast default\n", RACK + "spanning-tree portfast default\n"),
        (MIKROTIK.format("", "edge=yes"), MIKROTIK.format("", "")),
    ],
)
def test_change_without_a_long_delay_passes_with_an_assumption(check_switches, old, new):
    report = check_switches(old, new)
    assert report.status == "passed"
    assert any(assumption.line for assumption in report.result.assumptions)


@pytest.mark.parametrize(("old", "new", "status"), [(4, 15, "unverified"), (15, 4, "passed")])
def test_only_a_longer_forward_delay_of_a_host_bridge_is_unverified(check_hosts, old, new, status):
    assert check_hosts(STP_HOST.format(old), STP_HOST.format(new)).status == status
