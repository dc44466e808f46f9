"""The steps that restart, stop and start a node's cluster software."""

import pytest

from _mcast.analysis.verdicts.fencing import assess_cluster
from _mcast.analysis.verdicts.judge import judge_history
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.netns.persistent.live_limits import check_live_plan
from _mcast.errors import ScenarioError
from _mcast.plan.live_steps import StepError
from _mcast.plan.types.model import ActionKind
from support.scenarios.predicted import history_of, plan_of

SCENARIO = """
    scenario: restart
    source: made for this test
    duration: 30s
    network:
      switches: {{sw: {{profile: class-d}}}}
      nodes: {{n: {{count: 3, on: sw}}, other: {{on: sw}}}}
    traffic:
      ring: {{corosync: n, transport: {transport}, fencing: {fencing}}}
    timeline: [{steps}]
    expect:
      - {{cluster: ring, at: 11.5s, ring: whole}}
      - {{cluster: ring, at: 11.5s, quorate: all}}
      - {{cluster: ring, at: 11.5s, ring: {{n1: [n2]}}, quorate: [n1, n2]}}
      - {{cluster: ring, at: 29s, ring: whole, quorate: all, fenced: []}}
      - {{cluster: ring, at: 29s, since: 20s, longest_pause: {{at_most: 3s}}}}
"""


def plan(folder, steps="{at: 10s, restart_corosync: n3}", transport="udpu", fencing="pacemaker"):
    return plan_of(folder, SCENARIO.format(steps=steps, transport=transport, fencing=fencing))


@pytest.mark.parametrize("transport", ["udp", "udpu", "knet"])
def test_node_is_missing_during_its_restart_and_rejoins_without_being_fenced(tmp_path, transport):
    made = plan(tmp_path, transport=transport)
    assert [action.kind for action in made.actions] == [ActionKind.RESTART_COROSYNC]
    statuses = [verdict.status for verdict in judge_history(history_of(made), made.expectations)]
    assert statuses == [Status.FAILED] * 2 + [Status.PASSED] * 3


def test_crash_during_a_restart_keeps_the_node_down(tmp_path):
    made = plan(tmp_path, "{at: 10s, restart_corosync: n3}, {at: 11s, crash: n3}")
    assert history_of(made).clusters.members(made.tools[0].number, "n1", 29) == ("n1", "n2")


def test_proxmox_watchdog_stays_active_during_a_restart(tmp_path):
    text = SCENARIO.replace("30s", "120s").format(
        steps="{at: 10s, restart_corosync: n3}, {at: 11s, link_down: n3}", transport="udpu", fencing="proxmox"
    )
    made = plan_of(tmp_path, text)
    assert assess_cluster(history_of(made), made.tools[0]).fenced == ("n3",)


@pytest.mark.parametrize(
    "steps",
    [
        "{at: 0s, stop_corosync: n3}, {at: 13s, start_corosync: n3}",
        "{at: 5s, stop_corosync: n3}, {at: 13s, start_corosync: n3}",
        "{at: 5s, stop_corosync: n3}",
    ],
)
def test_stopped_node_counts_like_a_node_that_is_shut_down(tmp_path, steps):
    made = plan(tmp_path, steps)
    history = history_of(made)
    assert {verdict.status for verdict in judge_history(history, made.expectations)} == {Status.PASSED}
    assert not history.clusters.is_running("n3", 12)
    assert history.clusters.is_running("n3", 14) is ("start" in steps)


@pytest.mark.parametrize(
    "steps",
    [
        "{at: 5s, start_corosync: n3}",
        "{at: 5s, reload_corosync: n3}",
        "{at: 5s, stop_corosync: n3}, {at: 6s, start_corosync: n3}",
        "{at: 5s, stop_corosync: n3}, {at: 9s, restart_corosync: n3}",
    ],
)
def test_impossible_corosync_step_is_rejected(tmp_path, steps):
    with pytest.raises(ScenarioError, match="n3"):
        plan(tmp_path, steps)


@pytest.mark.parametrize(
    ("first", "node"), [("pause", "n3"), ("crash", "n3"), ("pause", "other"), ("pause", "n9")]
)
def test_restart_needs_a_running_cluster_node(tmp_path, first, node):
    with pytest.raises(ScenarioError, match=node):
        plan(tmp_path, f"{{at: 5s, {first}: n3}}, {{at: 10s, restart_corosync: {node}}}")


def test_running_lab_rejects_an_added_restart(tmp_path):
    with pytest.raises(StepError):
        check_live_plan(plan(tmp_path, ""), plan(tmp_path), "")
