"""Quorum in the model. The expected states follow corosync 3.1.7 and corosync-qdevice 3.0.3."""

import pytest

from _mcast.analysis.verdicts.judge import judge_history
from _mcast.engine.netns.network.limits import refusals
from _mcast.net.protocols.quorum.qdevice import QDevice
from _mcast.reporting.timeline.builder import quorum_events
from support.scenarios.predicted import history_of, plan_of

SCENARIO = """
    scenario: quorum
    source: made for this test
    duration: 90s
    network:
      switches: {{sw: {{count: 2, profile: class-d}}}}
      nodes:
        n: {{count: {nodes}, nics: {{eth0: {{on: sw1}}, eth1: {{on: sw2}}}}}}
        arbiter: {{on: sw2, firewall: {{iptables: [{rules}]}}}}
    traffic:
      ring: {{corosync: n, transport: udpu, {keys}}}
    timeline: [{steps}]
    expect: [{{cluster: ring, at: 85s, quorate: {quorate}}}]
"""
DEVICE = "quorum_device: arbiter"
LMS = "quorum_device: {on: arbiter, algorithm: lms}"


def cut(node):
    return f"silence: {{between: [{node}, sw1]}}"


def plan(folder, nodes, keys, *steps, quorate="all", rules=(), first_s=10):
    """Plan a cluster with one step every 20 seconds, starting at ``first_s``."""
    timeline = ", ".join(f"{{at: {first_s + 20 * index}s, {step}}}" for index, step in enumerate(steps))
    text = SCENARIO.format(nodes=nodes, keys=keys, steps=timeline, quorate=quorate, rules=", ".join(rules))
    return plan_of(folder, text.replace(", firewall: {iptables: []}", ""))


def final_quorum(made):
    (cluster,) = made.tools
    log = history_of(made).clusters
    return " ".join(node for node in cluster.hosts if log.is_quorate(cluster, node, 85))


@pytest.mark.parametrize(
    ("nodes", "keys", "steps", "quorate"),
    [
        (3, "expected_votes: 1", [cut("n3")], "n1 n2"),
        (3, "wait_for_all: on, starts: {n3: 88s}", [], ""),
        (3, "wait_for_all: on", ["crash: n3", "crash: n2", "boot: n2"], ""),
        (2, "two_node: on", [cut("n2")], "n1 n2"),
        (3, "votes: {n3: 3}", [cut("n3")], "n3"),
        (2, "auto_tie_breaker: highest", [cut("n2")], "n2"),
        (4, "allow_downscale: on, expected_votes: 2", ["shutdown: n4", "shutdown: n3"], ""),
        (2, DEVICE, [cut("n1")], "n1"),
        (2, DEVICE, ["crash: arbiter", "boot: arbiter", "crash: n1"], "n2"),
        (2, DEVICE, ["shutdown: n1", cut("n1"), "boot: n1"], "n2"),
        (2, DEVICE, ["link_down: arbiter", cut("n1")], ""),
        (2, "quorum_device: {on: arbiter, tie_breaker: highest}", [cut("n1"), "crash: n2"], "n1"),
        (2, "quorum_device: {on: arbiter, algorithm: lms, tie_breaker: n2}", [cut("n2")], "n2"),
        (3, LMS, ["crash: n1", "crash: n2"], "n3"),
    ],
)
def test_final_quorum(tmp_path, nodes, keys, steps, quorate):
    assert final_quorum(plan(tmp_path, nodes, keys, *steps)) == quorate


def test_a_ring_waits_for_an_unreachable_device_until_the_sync_timeout(tmp_path):
    made = plan(tmp_path, 3, f"wait_for_all: on, {LMS}", "crash: arbiter", "crash: n3")
    log = history_of(made).clusters
    formed_s = log.changes(made.tools[0].number, "n1", 0, 90)[-1]
    reports = log.quorum_reports(made.tools[0].number, "n1")
    assert [report.votes for report in reports[-2:]] == [5, 2]
    assert reports[-1].at_s == pytest.approx(formed_s + 30, abs=0.5)


@pytest.mark.parametrize("step", ["crash: n1", "link_down: arbiter"])
def test_omitted_heartbeats_do_not_change_the_records(tmp_path, monkeypatch, step):
    made = plan(tmp_path, 2, DEVICE, step, first_s=62)

    def reports():
        found = history_of(made).clusters.quorum_reports(made.tools[0].number, "n2")
        return [(round(report.at_s, 2), report.quorate, report.votes) for report in found]

    received = []
    receive = QDevice.receive
    monkeypatch.setattr(QDevice, "receive", lambda *given: received.append(receive(*given)))
    with_omissions, count = reports(), len(received)
    monkeypatch.setattr(QDevice, "network_changed", lambda *_, **__: None)
    assert reports() == with_omissions
    assert len(received) > 2 * count


@pytest.mark.parametrize(
    ("rules", "quorate", "runs_in_lab"),
    [
        (["-P INPUT DROP", "-A INPUT -p tcp --dport 5403 -j ACCEPT"], "n2", False),
        (["-P INPUT DROP", "-A INPUT -p udp --dport 5403 -j ACCEPT"], "", True),
        (["-A OUTPUT -p tcp --sport 5403 -j DROP"], "", True),
    ],
)
def test_firewalls_are_evaluated_for_tcp(tmp_path, rules, quorate, runs_in_lab):
    made = plan(tmp_path, 2, DEVICE, "shutdown: n1", rules=rules)
    assert final_quorum(made) == quorate
    assert any("quorum device" in text for text in refusals(made)) is not runs_in_lab


def test_a_rule_for_tcp_options_is_an_assumption(tmp_path):
    made = plan(tmp_path, 2, DEVICE, rules=["-A INPUT -p tcp --tcp-option 4 -j DROP"])
    assert any("cannot be evaluated for TCP" in assumption.reason for assumption in made.assumptions)


@pytest.mark.parametrize(
    ("keys", "steps", "quorate", "cause"),
    [
        ("two_node: on, starts: {n2: 88s}", [], "n1", "wait_for_all, which two_node implies, withholds"),
        ("two_node: on", [cut("n2")], "n1", "two_node gives quorum to any partition"),
        ("auto_tie_breaker: lowest", ["crash: n1"], "n2", "prefers a node that is not in this half"),
        (DEVICE, [cut("n1")], "n2", "votes for the partition of n1"),
        (DEVICE, ["crash: arbiter", "crash: n1"], "n2", "arbiter, which runs qnetd, is off"),
        (DEVICE, ["link_down: arbiter", "crash: n1"], "n2", "n2 cannot reach qnetd on arbiter. The link"),
        (f"votes: {{n1: 2}}, {DEVICE}", ["crash: n2"], "n1", "one vote for each node"),
    ],
)
def test_a_wrong_quorum_is_explained(tmp_path, keys, steps, quorate, cause):
    made = plan(tmp_path, 2, keys, *steps, quorate=quorate)
    (verdict,) = judge_history(history_of(made), made.expectations)
    assert cause in verdict.cause


def test_the_timeline_shows_each_gain_and_loss_of_quorum(tmp_path):
    history = history_of(plan(tmp_path, 2, "", "crash: n1", "boot: n1"))
    events = [(event.lane, event.text.split()[0]) for event in quorum_events(history, {})]
    assert events == [("n1", "gained"), ("n1", "gained"), ("n2", "gained"), ("n2", "lost"), ("n2", "gained")]
