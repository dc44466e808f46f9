"""Plain nodes use the kernel's ARP and neighbour discovery."""

import shutil

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from multicast_harness import open_lab, run_scenario
from support.scenarios.blocked_discovery import BLOCKED, WORKING, beside_rings
from support.scenarios.predicted import plan_of
from support.scenarios.swapped_cables import two_networks

pytestmark = pytest.mark.lab

FAILOVER = """\
scenario: The path between two Linux bridges moves to a second cable
source: a test
about: The bridges keep their forwarding entries for 300 s, so only a broadcast request finds the new path.
network:
  switches: {c: {count: 4, profile: class-d}}
  nodes:
    n1: {on: c1}
    n2: {on: c4}
    west:
      nics: {e0: {on: c1}, e1: {on: c2}, e2: {on: c3}}
      linux:
        managed: off
        commands:
          - ip link add name br0 type bridge mcast_snooping 0
          - ip link set e0 master br0 up
          - ip link set e1 master br0 up
          - ip link set e2 master br0 up
          - ip link set br0 up
    east:
      nics: {e0: {on: c4}, e1: {on: c2}, e2: {on: c3}}
      linux:
        managed: off
        commands:
          - ip link add name br0 type bridge mcast_snooping 0
          - ip link set e0 master br0 up
          - ip link set e1 master br0 up
          - ip link set br0 up
traffic:
  ring: {corosync: [n1, n2], transport: knet}
timeline:
  - {at: 15s, silence: {between: [east.e1, c2]}}
  - {at: 15s, linux: {node: east, commands: [ip link set e2 master br0 up]}}
expect:
  - {cluster: ring, at: 14s, ring: whole}
  - {cluster: ring, at: 88s, ring: whole}
"""
MESH = """\
scenario: Two plain nodes
source: a test
speed: {speed}
network:
  switches: {{sw: {{count: 2, profile: class-d}}}}
  links: chain
  nodes:
    n: {{count: 2, on: [sw1, sw2]}}
traffic: {{mesh: {{mesh: n, group: "{group}", interval: 1s}}}}
timeline: [{{at: 5s, silence: {{from: sw1, to: sw2}}}}]
expect:
  - {{deliver: mesh, by: unicast, senders: n2, to: n1, until: 4s, result: all}}
  - {{deliver: mesh, by: unicast, senders: n2, to: n1, from: 70s, until: 75s, result: {result}}}
"""


def write(folder, text):
    path = folder / "neighbours.scenario.yaml"
    path.write_text(text, encoding="utf-8")
    return path


@pytest.mark.usefixtures("kernel")
def test_plain_nodes_find_a_new_path_through_linux_bridges(tmp_path):
    outcome = run_scenario(write(tmp_path, FAILOVER), backend="virtual", folder=tmp_path)

    assert outcome.status is Status.PASSED
    assert not outcome.assumptions


@pytest.mark.parametrize("group", ["239.192.0.1", "ff15::1"])
def test_one_way_loss_stops_the_other_direction(tmp_path, group):
    text = MESH.format(speed=50, group=group, result="none")
    outcome = run_scenario(write(tmp_path, text), backend="netns", folder=tmp_path)

    assert outcome.status is Status.PASSED
    # The scenario does not state the loss in the silent direction, so it also gets a warning about that.
    assert {item.code for item in outcome.assumptions} <= {AssumptionCode.LASTING_HARM}


def test_delivery_that_needs_permanent_entries_does_not_pass(tmp_path):
    text = MESH.format(speed=101, group="239.192.0.1", result="all")
    outcome = run_scenario(write(tmp_path, text), backend="netns", folder=tmp_path)

    # If the kernel is installed, a retry in virtual time settles the inconclusive result.
    assert outcome.status in {Status.INCONCLUSIVE, Status.FAILED}
    assert outcome.verdicts[0].status is Status.PASSED


def test_cluster_with_swapped_cables_depends_on_the_unused_network(tmp_path):
    outcome = run_scenario(write(tmp_path, two_networks("swb", "swa")), backend="netns", folder=tmp_path)

    assert outcome.status is Status.FAILED


@pytest.mark.parametrize("model_leads", [False, True])
def test_comparison_omits_the_assumption_that_the_lab_has_tested(tmp_path, model_leads):
    text = MESH.format(speed=50, group="239.192.0.1", result="none")
    text = text.replace("senders: n2, to: n1", "senders: n1, to: n2")
    request = RunRequest(
        plan=plan_of(tmp_path, text),
        backend="netns",
        parent=tmp_path,
        compare="model",
        compare_leads=model_leads,
    )
    with Pool() as pool:
        pool.submit("compared", request)
        outcome = pool.wait("compared")

    assert outcome.status is Status.PASSED
    assert outcome.comparison.passes
    assert not outcome.assumptions


def test_lab_of_a_test_has_no_permanent_entries(tmp_path):
    path = write(tmp_path, MESH.format(speed=1, group="239.192.0.1", result="all"))
    with open_lab(path, backend="netns", folder=tmp_path / "runs") as lab:
        assert not lab.nodes["n1"].run("ip", "neighbour", "show", "nud", "permanent").stdout
        assert not [item for item in lab.assumptions if item.parameter("cause")]


@pytest.mark.parametrize("name", BLOCKED)
def test_unicast_is_lost_if_a_device_drops_neighbour_discovery(request, tmp_path, name):
    text, cause = BLOCKED[name]
    backend = "netns"
    if "storm control" in cause:  # in real time, a solicitation can win the race for the next token
        request.getfixturevalue("kernel")
        backend = "virtual"
    outcome = run_scenario(write(tmp_path, text), backend=backend, folder=tmp_path)

    assert outcome.status is Status.FAILED


@pytest.mark.usefixtures("kernel")
@pytest.mark.skipif(not shutil.which("corosync"), reason="apt-get install corosync")
@pytest.mark.parametrize(("limit", "status"), [(4, Status.FAILED), (12, Status.PASSED)])
def test_protocol_packets_of_a_ring_displace_neighbour_discovery(tmp_path, limit, status):
    text = beside_rings(limit, are_stalled=False, tool="system")

    assert run_scenario(write(tmp_path, text), backend="virtual", folder=tmp_path).status is status


@pytest.mark.parametrize("name", WORKING)
def test_unicast_arrives_if_the_neighbour_is_resolved(tmp_path, name):
    outcome = run_scenario(write(tmp_path, WORKING[name]), backend="netns", folder=tmp_path)

    assert outcome.status is Status.PASSED
