"""Timeline steps that stop and start hosts and switches."""

import pytest

from _mcast.errors import ScenarioError
from _mcast.plan.types.model import ActionKind, Cast
from support.scenarios.predicted import history_of, plan_of

SCENARIO = """
    scenario: power
    source: made for this test
    duration: 40s
    network:
      switches: {{sw: {{count: 2, profile: class-d}}}}
      links: [{{between: [sw1, sw2]}}]
      nodes:
        n1: {{on: sw1}}
        n2: {{on: sw2}}
        n3: {{{n3}}}
    traffic:
      ring: {{corosync: all, transport: udpu}}
    timeline: [{steps}]
    expect: [{{cluster: ring, at: 25s, quorate: all}}]
"""
MLAG = """
    scenario: power
    source: made for this test
    duration: 40s
    network:
      switches:
        sw1: {profile: class-d, mlag_peer: sw2, ports: {e1: {}, Po1: {members: [e2], lacp: active, mlag: 1}}}
        sw2: {profile: class-d, mlag_peer: sw1, ports: {e1: {}, Po1: {members: [e2], lacp: active, mlag: 1}}}
      nodes:
        n1: {on: "sw1:e1"}
        n2: {on: "sw2:e1"}
        n3: {bond: {mode: 802.3ad, on: ["sw1:e2", "sw2:e2"]}}
    traffic:
      ring: {corosync: all, transport: udpu}
    timeline: [STEPS]
"""


def plan(folder, *steps, n3="on: sw2"):
    return plan_of(folder, SCENARIO.format(steps=", ".join(f"{{{step}}}" for step in steps), n3=n3))


def rings(made, *times_s, node="n1"):
    clusters = history_of(made).clusters
    return ["".join(clusters.members(made.tools[0].number, node, at_s)) for at_s in times_s]


def test_a_shutdown_is_noticed_at_once_and_a_crash_after_the_timeouts(tmp_path):
    assert rings(plan(tmp_path, "at: 10s, shutdown: n3"), 9, 11.5) == ["n1n2n3", "n1n2"]
    assert rings(plan(tmp_path, "at: 10s, crash: n3"), 17, 19.5) == ["n1n2n3", "n1n2"]


def test_a_booted_node_rejoins_and_its_messages_keep_their_schedule(tmp_path):
    made = plan(tmp_path, "at: 10s, crash: n3", "at: 30s, boot: n3")
    assert rings(made, 9, 10, 29, 35, node="n3") == ["n1n2n3", "", "", "n1n2n3"]
    history = history_of(made)
    stream = history.answers(made.tools[0].number, Cast.UNICAST)
    row = history.flow(stream.number, "n3").heard["n1"]
    arrived = {round(stream.sent_at(number)) for number, count in enumerate(row) if count}
    assert {5, 35} <= arrived
    assert not arrived & set(range(11, 30))


def test_all_selects_only_running_nodes(tmp_path):
    assert plan(tmp_path, "at: 10s, crash: n3").expectations[0].quorate == ("n1", "n2")


def test_powered_off_switch_isolates_its_nodes_until_power_on(tmp_path):
    made = plan(tmp_path, "at: 5s, power_off: sw2", "at: 20s, power_on: sw2")
    assert rings(made, 19, 30) == ["n1", "n1n2n3"]


def test_power_does_not_bring_up_a_link_that_was_taken_down(tmp_path):
    made = plan(tmp_path, "at: 5s, power_off: sw2", "at: 6s, link_down: n3", "at: 7s, power_on: sw2")
    assert rings(made, 30) == ["n1n2"]


def test_a_link_needs_power_at_both_ends(tmp_path):
    made = plan(tmp_path, "at: 5s, crash: n3", "at: 6s, power_off: sw2", "at: 7s, boot: n3")
    assert not [action for action in made.actions if action.kind is ActionKind.LINK_UP]


@pytest.mark.parametrize(("switch", "node", "ring"), [("sw1", "n2", "n2n3"), ("sw2", "n1", "n1n3")])
def test_bond_across_two_switches_survives_loss_of_either(tmp_path, switch, node, ring):
    made = plan(tmp_path, f"at: 5s, power_off: {switch}", n3="bond: {mode: active-backup, on: [sw1, sw2]}")
    assert rings(made, 30, node=node) == [ring]
    made = plan_of(tmp_path, MLAG.replace("STEPS", f"{{at: 5s, power_off: {switch}}}"))
    assert rings(made, 30, node=node) == [ring]
    assert made.host("n3").switch != switch
    assert not any("while it is off" in assumption.reason for assumption in made.assumptions)


def test_an_mlag_bond_fails_with_both_switches_and_returns_with_one(tmp_path):
    steps = "{at: 2s, power_off: sw1}, {at: 3s, power_off: sw2}, {at: 20s, power_on: sw2}"
    assert rings(plan_of(tmp_path, MLAG.replace("STEPS", steps)), 19, 35, node="n3") == ["n3", "n2n3"]


@pytest.mark.parametrize(
    ("steps", "message"),
    [
        (["at: 5s, boot: n1"], "n1 is already on at that time"),
        (["at: 5s, crash: n1", "at: 6s, shutdown: n1"], "n1 is already off at that time"),
        (["at: 5s, shutdown: n1", "at: 6s, boot: n1"], "n1 is still shutting down"),
        (["at: 5s, crash: sw1"], "sw1 is a switch; use power_off or power_on"),
        (["at: 5s, power_off: n1"], "n1 is not a switch"),
        (["at: 5s, shutdown: n9"], 'unknown node "n9"'),
    ],
)
def test_invalid_power_steps_are_rejected(tmp_path, steps, message):
    with pytest.raises(ScenarioError, match=message):
        plan(tmp_path, *steps)
