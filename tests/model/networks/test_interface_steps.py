"""Timeline steps that take an interface down or remove its addresses."""

import pytest

from _mcast.analysis.verdicts.judge import judge_history
from _mcast.analysis.verdicts.model import Status
from _mcast.errors import ScenarioError
from _mcast.plan.types.model import ActionKind
from _mcast.plan.types.resets import PowerChange, with_resets
from _mcast.reporting.timeline.conditions import conditions_of
from _mcast.reporting.timeline.model import Condition
from support.scenarios.interface_faults import STREAM_CASES, STREAMS
from support.scenarios.predicted import history_of, plan_of

CLUSTER = """
    scenario: A cluster node loses its interface
    duration: 30s
    network:
      switches: {{sw1: {{profile: class-d}}}}
      routers: {{r1: {{on: sw1}}}}
      nodes: {{n: {{count: 3, on: sw1}}}}
    traffic:
      ring: {{corosync: n, transport: {transport}, token: 2s, messages: 1/s}}
    timeline: [{steps}]
    expect: [{{cluster: ring, at: 18s, ring: whole}}]
"""
WHOLE = "n1n2n3"


def cluster(folder, *steps, transport="udpu"):
    timeline = ", ".join(f"{{{step}}}" for step in steps)
    return plan_of(folder, CLUSTER.format(transport=transport, steps=timeline))


def rings_of_n2(history, *times_s):
    number = history.plan.tools[0].number
    return ["".join(history.clusters.members(number, "n2", at_s)) for at_s in times_s]


@pytest.mark.parametrize(("fault", "repair", "expected"), STREAM_CASES)
def test_streams_follow_the_kernel_and_each_loss_names_the_step(tmp_path, fault, repair, expected):
    plan = plan_of(tmp_path, STREAMS.format(fault=fault, repair=repair))
    verdicts = judge_history(history_of(plan), plan.expectations)
    assert [verdict.status is Status.PASSED for verdict in verdicts] == expected
    for verdict in verdicts:
        assert verdict.status is Status.PASSED or plan.actions[0].text in verdict.cause


@pytest.mark.parametrize(("fault", "repair"), [case[:2] for case in STREAM_CASES])
@pytest.mark.parametrize(("transport", "ring"), [("udp", WHOLE), ("udpu", "n2"), ("knet", "n2")])
def test_only_a_udp_node_keeps_its_last_ring(tmp_path, fault, repair, transport, ring):
    plan = cluster(tmp_path, f"at: 8s, {fault}: n2", f"at: 20s, {repair}: n2", transport=transport)
    history = history_of(plan)
    assert rings_of_n2(history, 19, 29) == [ring, WHOLE]
    assert plan.actions[0].text in judge_history(history, history.plan.expectations)[0].cause
    subjects = {item.parameter("subject") for item in plan.assumptions}
    assert ("lost-interface" in subjects) is (transport != "knet")


@pytest.mark.parametrize(
    ("transport", "rings"), [("udp", ["", WHOLE]), ("udpu", ["", ""]), ("knet", ["n2", WHOLE])]
)
def test_start_without_an_address_depends_on_the_transport(tmp_path, transport, rings):
    plan = cluster(tmp_path, "at: 0s, remove_address: n2", "at: 20s, add_address: n2", transport=transport)
    history = history_of(plan)
    assert rings_of_n2(history, 19, 29) == rings
    assert plan.actions[0].text in judge_history(history, history.plan.expectations)[0].cause


def test_outage_shorter_than_the_token_timeout_keeps_the_ring(tmp_path):
    history = history_of(cluster(tmp_path, "at: 8s, remove_address: n2", "at: 8.5s, add_address: n2"))
    assert not history.clusters.changes(history.plan.tools[0].number, "n2", 5, 29)


@pytest.mark.parametrize(
    "endings", [["at: 16s, restart_node: n2"], ["at: 10s, crash: n2", "at: 16s, boot: n2"]]
)
def test_restart_and_boot_end_both_faults(tmp_path, endings):
    history = history_of(
        cluster(tmp_path, "at: 7s, remove_address: n2", "at: 8s, interface_down: n2", *endings)
    )
    assert rings_of_n2(history, 29) == [WHOLE]


def test_link_stays_down_while_the_interface_is_down(tmp_path):
    steps = "at: 5s, link_down: n2", "at: 6s, interface_down: n2", "at: 7s, link_up: n2"
    plan = cluster(tmp_path, *steps, "at: 20s, interface_up: n2")
    assert [action.at_s for action in plan.actions if action.kind is ActionKind.LINK_UP and action.ends] == [
        20
    ]


def test_fenced_node_boots_with_its_interface_up(tmp_path):
    changes = [PowerChange(at_s=12, node="n2", on=False), PowerChange(at_s=15, node="n2", on=True)]
    plan = with_resets(cluster(tmp_path, "at: 5s, interface_down: n2"), changes)
    assert [action.at_s for action in plan.actions if action.kind is ActionKind.LINK_UP] == [15]


def test_timeline_shows_the_period_without_an_address(tmp_path):
    history = history_of(cluster(tmp_path, "at: 8s, remove_address: n2", "at: 9s, add_address: n2"))
    found = [(item.device, item.condition, item.from_s, item.until_s) for item in conditions_of(history)]
    assert found == [("n2", Condition.NO_ADDRESS, 8, 9)]


@pytest.mark.parametrize(
    ("steps", "message"),
    [
        (["at: 5s, interface_up: n2"], "already up"),
        (["at: 5s, add_address: n2"], "already has its address"),
        (["at: 5s, remove_address: n2", "at: 6s, remove_address: n2.eth0"], "already removed"),
        (["at: 5s, crash: n2", "at: 6s, interface_down: n2"], "is off"),
        (["at: 5s, interface_down: r1"], "not a node"),
        (["at: 5s, interface_down: n2.eth7"], "unknown node"),
    ],
)
def test_invalid_step_is_an_error(tmp_path, steps, message):
    with pytest.raises(ScenarioError, match=message):
        cluster(tmp_path, *steps)
