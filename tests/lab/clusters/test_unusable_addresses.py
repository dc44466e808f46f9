"""The built-in node without its address or port. ``agreement.cluster_start_up`` compares it with corosync."""

import pytest

from _mcast.analysis.observations.model import ClusterAddress, ToolEnded
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from multicast_harness import run_scenario

pytestmark = pytest.mark.lab

SCENARIO = """\
scenario: Corosync starts before its interface has an address
duration: 30s
speed: 10
network:
  switches: {{sw1: {{profile: unmanaged}}}}
  nodes: {{n: {{count: 3, on: sw1, address: 10.50.0.1/24}}}}
traffic: {{ring: {{corosync: n, transport: {transport}}}}}
timeline:
  - {{at: 5s, stop_corosync: n3}}
  - {{at: 7s, linux: {{node: n3, commands: [ip address del 10.50.0.3/24 dev eth0]}}}}
  - {{at: 8s, start_corosync: n3}}
  - {{at: 18s, {step}}}
expect:
  - {{cluster: ring, at: 17s, ring: whole}}
  - {{cluster: ring, at: 17s, quorate: all}}
  - {{cluster: ring, at: 29s, ring: whole, quorate: all}}
"""
ADD = "linux: {{node: n3, commands: [ip address add 10.50.0.{}/24 dev eth0]}}"


def run(folder, transport, step):
    file = folder / "address.scenario.yaml"
    file.write_text(SCENARIO.format(transport=transport, step=step))
    return run_scenario(file, folder=folder)


def subjects(outcome):
    return {dict(found.parameters).get("subject") for found in outcome.assumptions}


@pytest.mark.parametrize(("transport", "joins"), [("knet", True), ("udp", True), ("udpu", False)])
def test_late_address_delays_the_node_or_ends_it_with_udpu(tmp_path, transport, joins):
    outcome = run(tmp_path, transport, ADD.format(3))
    assert [verdict.status is Status.PASSED for verdict in outcome.verdicts] == [False, False, joins]
    for verdict in outcome.verdicts:
        assert verdict.status is Status.PASSED or "address 10.50.0.3" in verdict.cause
    changes = [record for record in read(outcome.folder) if isinstance(record, ClusterAddress)]
    assert [(change.host, change.problem) for change in changes] == [("n3", "missing"), ("n3", "")]
    assert "other-address" not in subjects(outcome)


def test_other_address_of_the_subnet_is_an_assumption_with_udp(tmp_path):
    assert "other-address" in subjects(run(tmp_path, "udp", ADD.format(9)))


def test_node_that_waits_for_its_address_can_be_stopped(tmp_path):
    records = read(run(tmp_path, "udp", "stop_corosync: n3").folder)
    exits = [record for record in records if isinstance(record, ToolEnded) and record.host == "n3"]
    assert [record.status for record in exits] == [0, 0]
