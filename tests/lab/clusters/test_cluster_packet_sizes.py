"""The built-in node and the installed corosync stall at the same port MTU."""

import shutil

import pytest

from _mcast.analysis.verdicts.model import Status
from multicast_harness import predict, run_scenario

pytestmark = [
    pytest.mark.lab,
    pytest.mark.slow,
    pytest.mark.usefixtures("kernel"),
    pytest.mark.skipif(
        not shutil.which("corosync"), reason="corosync is not installed; fix: apt-get install corosync"
    ),
]

SCENARIO = """\
scenario: A port limits the packet size
source: a test
duration: 15s
network:
  ipv6: on
  switches: {sw: {profile: class-d}}
  nodes: {n1: {on: sw}, n2: {on: sw}, n3: {on: sw, port_mtu: LIMIT}}
traffic: {ring: {corosync: all, tool: system, messages: 1/s, SETTINGS}}
expect: [{cluster: ring, at: 14s, since: 9s, longest_pause: 9s}]
"""


@pytest.mark.parametrize(
    ("settings", "mtu", "status"),
    [  # A port accepts four bytes above its MTU.
        ("transport: udpu", 1478, Status.FAILED),
        ("transport: udpu", 1479, Status.PASSED),
        ("transport: udp, group: 'ff15::1', netmtu: 1400", 1398, Status.FAILED),
        ("transport: udp, group: 'ff15::1', netmtu: 1400", 1399, Status.PASSED),
    ],
)
def test_ring_stalls_if_a_port_drops_its_largest_packet(tmp_path, settings, mtu, status):
    path = tmp_path / "size.scenario.yaml"
    path.write_text(SCENARIO.replace("SETTINGS", settings).replace("LIMIT", str(mtu)))
    assert run_scenario(path, backend="virtual", folder=tmp_path).status is status
    assert predict(path).outcome.status is status
