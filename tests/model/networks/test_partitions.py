"""Partition and heal steps: validation, prediction and explanation."""

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner import plan_file
from _mcast.engine.runner.predict import predict
from _mcast.errors import ScenarioError
from support.scenarios import partition_cases
from support.scenarios.predicted import plan_of

CLUSTER = """\
scenario: Three nodes with two kronosnet links
source: a test
duration: 200s
network:
  switches: {sw: {count: 2, profile: class-d}}
  nodes:
    n: {count: 3, nics: {eth0: {on: sw1}, eth1: {on: sw2}}}
traffic:
  ring: {corosync: n, transport: knet, links: [eth0, eth1]}
"""
QUORUM_DEVICE = """\
scenario: Two nodes with a quorum device
source: a test
duration: 60s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}, arbiter: {on: sw1}}
traffic:
  ring: {corosync: n, transport: knet, quorum_device: arbiter}
"""


def plan_with(folder, steps, expect="{cluster: ring, at: 50s, ring: whole}", network=CLUSTER):
    return plan_of(folder, f"{network}timeline: [{steps}]\nexpect: [{expect}]\n")


def failures(plan):
    verdicts = predict(plan).outcome.verdicts
    assert verdicts
    return [verdict for verdict in verdicts if verdict.status is not Status.PASSED]


@pytest.mark.parametrize("case", ["OVERLAPPING", "ROUTED", "QUERIER_ACROSS"])
def test_model_drops_exactly_the_partitioned_traffic(tmp_path, case):
    assert not failures(plan_of(tmp_path, getattr(partition_cases, case)))


def test_partition_cuts_every_link_of_an_idle_cluster_and_survives_a_reboot(tmp_path):
    steps = "{at: 100s, partition: n1}, {at: 120s, crash: n1}, {at: 125s, boot: n1}, {at: 170s, heal: n1}"
    split = "ring: {n1: n1, n2: n3, n3: n2}"
    expect = f"{{cluster: ring, at: 115s, {split}}}, {{cluster: ring, at: 165s, {split}}}"
    assert not failures(plan_with(tmp_path, steps, f"{expect}, {{cluster: ring, at: 190s, ring: whole}}"))


def test_partition_of_one_port_leaves_the_other_kronosnet_link(tmp_path):
    steps = "{at: 20s, partition: {between: [n1, all but n1], protocol: udp, port: 5405}}"
    assert not failures(plan_with(tmp_path, steps))
    (failure,) = failures(plan_with(tmp_path, steps, "{cluster: ring, at: 50s, links: up}"))
    assert "partition between n1 and [n2, n3] for UDP port 5405 drops" in failure.cause


@pytest.mark.parametrize(
    ("selection", "quorate"),
    [("protocol: tcp, port: 5403", "none"), ("protocol: tcp, port: 22", "n2"), ("protocol: udp", "n2")],
)
def test_built_in_quorum_device_counts_as_tcp(tmp_path, selection, quorate):
    steps = f"{{at: 1s, partition: {{between: [n, arbiter], {selection}}}}}, {{at: 20s, crash: n1}}"
    expect = f"{{cluster: ring, at: 55s, quorate: {quorate}}}"
    assert not failures(plan_with(tmp_path, steps, expect, QUORUM_DEVICE))


def test_cause_names_the_partition_that_is_still_active_and_its_start(tmp_path):
    steps = (
        "{at: 10s, name: first, partition: n1}, {at: 12s, partition: {from: n1, to: [n2, n3]}}, "
        "{at: 14s, heal: first}"
    )
    network = CLUSTER + "  ping: {mesh: n, group: 239.192.3.20, interval: 1s}\n"
    (failure,) = failures(plan_with(tmp_path, steps, "{deliver: ping, from: 30s, result: all}", network))
    assert "partition from n1 to [n2, n3] drops the packets from n1" in failure.cause
    assert "starting at 12.0 s" in failure.cause


def test_healing_by_name_leaves_an_identical_partition(tmp_path):
    plan = plan_with(tmp_path, "{at: 1s, name: a, partition: n1}, {at: 2s, partition: n1}, {at: 3s, heal: a}")
    assert [len(action.partitions) for action in plan.actions] == [1, 2, 1]


@pytest.mark.parametrize(
    ("steps", "is_reported"),
    [
        ("{at: 9s, partition: {between: [n1, n3]}}", True),
        ("{at: 9s, partition: {between: [n1, n3], protocol: tcp}}", False),
        ("{at: 9s, partition: n1}", False),
        ("{at: 9s, pause: n1}, {at: 14s, resume: n1}", True),
        ("{at: 9s, pause: n1}, {at: 10s, resume: n1}", False),
    ],
)
def test_faults_for_which_corosync_can_differ_are_assumptions(tmp_path, steps, is_reported):
    plan = plan_with(tmp_path, steps)
    files = [item.file for item in predict(plan).outcome.assumptions if item.code == "built-in-program"]
    assert files == ([str(plan.file)] if is_reported else [])


def test_stored_plan_includes_the_partitions(tmp_path):
    plan = plan_with(tmp_path, "{at: 1s, partition: {from: n1, to: n2, protocol: tcp, port: 80}}")
    (tmp_path / "plan.json").write_text(plan_file.dump(plan))
    assert plan_file.load(tmp_path / "plan.json").actions == plan.actions


@pytest.mark.parametrize(
    ("step", "message"),
    [
        ("partition: n9", 'unknown node "n9"'),
        ("partition: {between: [n1, [n2, n9]]}", 'unknown node "n9"'),
        ("partition: {between: [n1, n]}", "n1 is on two sides"),
        ("partition: {from: n1, to: all}", "n1 is on two sides"),
        ("partition: n", "one side of this partition has no hosts"),
        ("partition: {between: [[n1, n2]]}", "at least two sides"),
        ("partition: [n1, n2]", "list the sides as in"),
        ("partition: {from: n1}", "the sides are missing or ambiguous"),
        ("partition: {between: [n1, sw1]}", "sw1 is a switch"),
        ("partition: {between: [n1.eth1, n2]}", "n1.eth1 is an interface"),
        ("partition: {between: [n1, n2], port: 80}", '"port" requires "protocol"'),
        ("heal: all", "no partition is active"),
        ("partition: n1}, {at: 2s, heal: n2", "active at that time: between n1 and [n2, n3]"),
        ("partition: n1}, {at: 2s, heal: split", "no active partition has this name"),
        ("partition: n9}, {at: 2s, heal: all", 'unknown node "n9"'),
        ("silence: {between: [n1, n2]}", '"partition: {between:'),
    ],
)
def test_invalid_step_gives_one_specific_error(tmp_path, step, message):
    with pytest.raises(ScenarioError) as caught:
        plan_with(tmp_path, f"{{at: 1s, {step}}}")
    (problem,) = caught.value.problems
    assert message in problem.message
