"""Derived fencing while Pacemaker and SBD start.

The expected outcomes for a single boot and for the default timeouts were observed with the real programs.
"""

import pytest

from _mcast.analysis.verdicts.model import FencingState, Status
from multicast_harness import predict

SCENARIO = """\
scenario: Two nodes
source: a test
duration: 170s
network:
  switches: {{sw1: {{profile: class-d}}}}
  nodes: {{n: {{count: 2, on: sw1}}, witness: {{on: sw1}}}}
traffic:
  ring: {{corosync: n, transport: udpu, messages: 1/s, {keys}}}
timeline: [{steps}]
expect: [{{cluster: ring, at: 169s, {expected}}}]
"""
ISOLATED_BOOT = "{at: 70s, crash: n2}, {at: 90s, partition: n2}, {at: 95s, boot: n2}, {at: 135s, heal: all}"


def outcome_of(folder, keys, steps="", expected="fenced: none"):
    file = folder / "a.scenario.yaml"
    file.write_text(SCENARIO.format(keys=keys, steps=steps, expected=expected))
    return predict(file).outcome


def states_after_boot(folder, grace, steps=ISOLATED_BOOT, expected="fenced: none"):
    keys = f"two_node: on, wait_for_all: off, fencing: {{policy: pacemaker, startup_grace: {grace}}}"
    (verdict,) = outcome_of(folder, keys, steps, expected).verdicts
    return [found.state for found in verdict.fencing]


@pytest.mark.parametrize(("grace", "state"), [("20s", FencingState.FENCED), ("60s", FencingState.SAFE)])
def test_booted_node_fences_an_unseen_peer_only_after_the_grace_period(tmp_path, grace, state):
    assert states_after_boot(tmp_path, grace) == [state, FencingState.SAFE]


def test_fencing_counts_if_the_grace_period_ends_inside_the_window(tmp_path):
    states = states_after_boot(tmp_path, "20s", expected="since: 100s, fenced: none")
    assert states == [FencingState.FENCED, FencingState.SAFE]


@pytest.mark.parametrize(("start_s", "state"), [(60, FencingState.SAFE), (15, FencingState.POSSIBLE)])
def test_initially_stopped_node_may_join_slowly_once_its_peer_has_accounted_for_it(tmp_path, start_s, state):
    steps = "{at: 0s, stop_corosync: n2}, {at: 1s, partition: n2}, "
    steps += f"{{at: {start_s}s, start_corosync: n2}}, {{at: {start_s + 8}s, heal: all}}"
    assert states_after_boot(tmp_path, "20s", steps) == [FencingState.SAFE, state]


def test_node_that_boots_first_wins_the_race(tmp_path):
    steps = f"{ISOLATED_BOOT}, {{at: 70s, crash: n1}}, {{at: 88s, boot: n1}}"
    assert states_after_boot(tmp_path, "20s", steps) == [FencingState.SAFE, FencingState.FENCED]


def test_nodes_that_boot_together_in_separate_partitions_race(tmp_path):
    steps = f"{ISOLATED_BOOT}, {{at: 70s, crash: n1}}, {{at: 95s, boot: n1}}"
    assert states_after_boot(tmp_path, "20s", steps) == [FencingState.RACE, FencingState.RACE]


@pytest.mark.parametrize(
    ("sync_timeout", "watchdog", "status"),
    [
        ("30s", "5s", Status.INCONCLUSIVE),
        ("30s", "29s", Status.INCONCLUSIVE),
        ("30.5s", "30s", Status.PASSED),
    ],
)
def test_sbd_needs_a_watchdog_timeout_of_at_least_the_sync_timeout(tmp_path, sync_timeout, watchdog, status):
    device = f"quorum_device: {{on: witness, sync_timeout: {sync_timeout}}}"
    outcome = outcome_of(tmp_path, f"{device}, fencing: {{policy: sbd, watchdog: {watchdog}}}")
    assert outcome.status is status
    assert bool(outcome.plan.tools[0].fencing_conflict) is (status is Status.INCONCLUSIVE)


def test_no_cluster_expectation_passes_if_the_real_sbd_would_not_start(tmp_path):
    keys = "quorum_device: witness, tool: system, fencing: {policy: sbd, tool: system}"
    assert outcome_of(tmp_path, keys, expected="ring: whole").status is Status.INCONCLUSIVE
