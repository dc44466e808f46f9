"""The ``pause`` and ``resume`` steps in the planner and in the model."""

import pytest

from _mcast.analysis.explanation import explain
from _mcast.analysis.observations.model import ToolEnded
from _mcast.analysis.verdicts.fencing import assess_cluster
from _mcast.errors import ScenarioError
from _mcast.plan.types.model import ActionKind, Cast
from support.scenarios.predicted import history_of, plan_of, records_of

SCENARIO = """
    scenario: pauses
    source: made for this test
    duration: 60s
    network:
      switches: {{sw1: {{profile: juniper-ex}}}}
      nodes: {{n: {{count: 3, on: sw1}}}}
      routers: {{r1: {{on: sw1, querier: on}}}}
    traffic: {{t: {{{traffic}}}}}
    timeline: [{steps}]
"""
CLUSTER = "corosync: n, transport: udpu"
STREAM = "group: 239.1.1.1, senders: [n1, n3], receivers: n, rate: 1/s"
ALL = ("n1", "n2", "n3")


def plan(folder, traffic, *steps, more=""):
    timeline = ", ".join(f"{{at: {step}}}" for step in steps)
    return plan_of(folder, SCENARIO.format(traffic=traffic, steps=timeline) + more)


def pause(length_s):
    return "20s, pause: n3", f"{20 + length_s}s, resume: n3"


@pytest.mark.parametrize("transport", ["udp", "udpu", "knet"])
def test_a_pause_breaks_the_ring_only_if_it_outlasts_the_token(tmp_path, transport):
    traffic = f"corosync: n, transport: {transport}"
    short = history_of(plan(tmp_path, traffic, *pause(1)))
    assert not short.clusters.changes(short.plan.tools[0].number, "n1", 19, 60)

    long = history_of(plan(tmp_path, traffic, *pause(15)))
    cluster, log = long.plan.tools[0], long.clusters
    assert [log.members(cluster.number, node, 34) for node in ALL] == [("n1", "n2"), ("n1", "n2"), ALL]
    assert [log.is_quorate(cluster, node, 34) for node in ALL] == [True, True, False]
    assert [log.members(cluster.number, node, 50) for node in ALL] == [ALL] * 3
    assert len(log.changes(cluster.number, "n3", 19, 60)) == 1  # as with corosync 3.1.7


@pytest.mark.parametrize(("step", "is_noticed_at_once"), [("crash", False), ("shutdown", True)])
def test_a_paused_node_can_stop_and_boot(tmp_path, step, is_noticed_at_once):
    history = history_of(plan(tmp_path, CLUSTER, "20s, pause: n3", f"21s, {step}: n3", "40s, boot: n3"))
    members = [history.clusters.members(history.plan.tools[0].number, "n1", at_s) for at_s in (23, 35, 55)]
    assert members == [("n1", "n2") if is_noticed_at_once else ALL, ("n1", "n2"), ALL]


@pytest.mark.parametrize(
    ("policy", "length_s", "fenced"),
    [
        ("pacemaker", 2, ()),
        ("pacemaker", 12, ("n3",)),
        ("proxmox", 7, ()),
        ("{policy: proxmox, nodes: [n1]}", 12, ("n3",)),
        ("sbd", 2, ()),
        ("sbd", 6, ("n3",)),
    ],
)
def test_a_long_pause_fences_the_node(tmp_path, policy, length_s, fenced):
    made = plan(tmp_path, f"{CLUSTER}, fencing: {policy}", *pause(length_s))
    found = assess_cluster(history_of(made), made.tools[0])
    assert (found.fenced, found.at_risk) == (fenced, ())


@pytest.mark.parametrize("impair", [(), ("0s, impair: {between: [n3, sw1], jitter: 10ms, delay: 50ms}",)])
def test_streams_from_and_to_a_paused_node_are_lost_and_explained(tmp_path, impair):
    history = history_of(plan(tmp_path, STREAM, *impair, *pause(10)))
    stream = history.plan.streams[0]
    for sender, receiver in (("n1", "n3"), ("n3", "n1")):
        heard = history.flow(stream.number, sender).heard[receiver]
        assert [heard[number] for number in (15, 25, 35)] == [1, 0, 1]
        hops = explain(history, stream, sender, receiver, 25).hops
        (stopped,) = (hop for hop in hops if not hop.passes)
        assert stopped.cause.startswith("n3 has been paused since 20.0 s")
    assert history.flow(stream.number, "n1").heard["n2"][25]


def test_a_paused_probe_answers_its_queued_requests_after_the_pause(tmp_path):
    history = history_of(plan(tmp_path, "omping: n", *pause(10)))
    tool = history.plan.tools[0]
    answers = history.flow(history.answers(tool.number, Cast.UNICAST).number, "n3").heard["n1"]
    assert all(answers[15:24])  # omping limits the rate of its answers, so only the first ones are certain
    assert not any(start < 25 < end for start, end in history.tools.reply_periods(tool.number, "n3"))


def test_a_probe_that_is_due_to_stop_during_a_pause_stops_after_it(tmp_path):
    records = records_of(plan(tmp_path, f"{CLUSTER}, stop: 22s", *pause(10)))
    ends = {record.host: record.at_s for record in records if isinstance(record, ToolEnded)}
    assert (int(ends["n1"]), int(ends["n3"])) == (22, 30)


@pytest.mark.parametrize("steps", [("9s, resume: r1",), ("7s, crash: r1", "9s, boot: r1")])
def test_a_paused_router_sends_no_queries_until_it_runs_again(tmp_path, steps):
    actions = plan(tmp_path, STREAM, "5s, pause: r1", *steps).actions
    times = {action.kind: action.at_s for action in actions}
    assert (times[ActionKind.STOP_QUERIER], times[ActionKind.START_QUERIER]) == (5, 9)


@pytest.mark.parametrize(
    ("steps", "message"),
    [
        (["resume: n1"], "n1 is not paused at that time"),
        (["pause: n1", "pause: n1"], "n1 is paused at that time"),
        (["pause: n1", "boot: n1"], "n1 is already on"),
        (["crash: n1", "pause: n1"], "n1 is off at that time"),
        (["pause: n1", "crash: n1", "resume: n1"], "n1 is not paused"),
        (["pause: sw1"], "sw1 is a switch"),
        (["crash: n1", "start_program: app"], "n1 is off at that time; boot it first"),
        (["pause: n1", "start_program: app"], "n1 is paused at that time; resume it first"),
        (["shutdown: n1", "linux: {node: n1, commands: [ip link set lo up]}"], "n1 is off at that time"),
    ],
)
def test_steps_that_need_a_running_node_are_rejected(tmp_path, steps, message):
    programs = "    programs: {app: {run: [sleep, '9'], autostart: false}}"
    with pytest.raises(ScenarioError, match=message):
        plan(tmp_path, STREAM, *(f"5s, {step}" for step in steps), more=programs)
