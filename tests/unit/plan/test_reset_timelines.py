"""A reset and the following boot are merged into the timeline of a plan."""

from pathlib import Path

import pytest

from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all
from _mcast.plan.types.model import ActionKind
from _mcast.plan.types.outages import find_outages, find_pauses
from _mcast.plan.types.resets import PowerChange, with_resets

SCENARIO = """\
scenario: Two nodes
source: this test
duration: 100s
network:
  switches: {{sw: {{count: 2, profile: class-d}}}}
  nodes:
    n1: {{on: sw1}}
    n2: {node}
traffic: {{ring: {{corosync: [n1, n2], {ring}}}}}
timeline: [{steps}]
"""
OFF, ON = PowerChange(at_s=10, node="n2", on=False), PowerChange(at_s=50, node="n2", on=True)


def plan_of(steps="", node="{on: sw1}", ring=""):
    text = SCENARIO.format(steps=steps, node=node, ring=ring)
    return build_all(Path("two.scenario.yaml"), text=text)[0]


def link_changes(plan):
    """Return the time and the new state of each action that changes a link."""
    kinds = {ActionKind.LINK_DOWN: "down", ActionKind.LINK_UP: "up"}
    return [
        (action.at_s, kinds[action.kind]) for action in plan.actions if action.kind in kinds and action.ends
    ]


@pytest.mark.parametrize(
    "node",
    ["{on: sw1}", "{nics: {eth0: {on: sw1, address: 10.77.0.2/16}, eth1: {on: sw2, address: 10.78.0.2/16}}}"],
)
def test_reset_has_the_actions_of_a_crash_and_a_boot(node):
    def effects(plan):
        return [(action.at_s, action.kind, action.target, action.ends) for action in plan.actions]

    planned = plan_of("{at: 10s, crash: n2}, {at: 50s, boot: n2}", node)
    assert effects(with_resets(plan_of(node=node), [OFF, ON])) == effects(planned)


@pytest.mark.parametrize(
    ("steps", "expected"),
    [
        ("{at: 5s, link_down: n2}", [(5, "down")]),
        ("{at: 20s, link_down: n2}", [(10, "down")]),
        ("{at: 5s, link_down: n2}, {at: 20s, link_up: n2}", [(5, "down"), (50, "up")]),
        ("{at: 5s, link_down: n2}, {at: 60s, link_up: n2}", [(5, "down"), (60, "up")]),
        ("{at: 20s, power_off: sw2}", [(10, "down"), (50, "up")]),
    ],
)
def test_link_is_up_only_with_power_and_a_plugged_cable(steps, expected):
    assert link_changes(with_resets(plan_of(steps), [OFF, ON])) == expected


@pytest.mark.parametrize("step", ["crash", "shutdown"])
def test_power_step_returns_a_reset_node_to_the_timeline(step):
    plan = with_resets(plan_of(f"{{at: 20s, {step}: n2}}, {{at: 70s, boot: n2}}"), [OFF])
    (outage,) = find_outages(plan.actions)["n2"]
    assert (outage.from_s, outage.until_s, outage.is_reset) == (10, 70, True)
    assert link_changes(plan)[-1] == (70, "up")


@pytest.mark.parametrize(("pause_s", "expected"), [(5, [(5, 10)]), (20, [])])
def test_reset_ends_a_pause_and_cancels_its_resume_step(pause_s, expected):
    plan = with_resets(plan_of(f"{{at: {pause_s}s, pause: n2}}, {{at: 60s, resume: n2}}"), [OFF, ON])
    assert [(pause.from_s, pause.until_s) for pause in find_pauses(plan.actions).get("n2", ())] == expected
    assert ActionKind.RESUME not in {action.kind for action in plan.actions}


def test_step_on_a_reset_node_is_recorded_without_its_effect():
    plan = with_resets(plan_of("{at: 20s, name: change, linux: {node: n2, commands: [ip link]}}"), [OFF])
    (action,) = (action for action in plan.actions if action.name == "change")
    assert (action.at_s, action.commands, action.devices) == (20, (), ())


@pytest.mark.parametrize(
    "ring",
    [
        "fencing: {policy: pacemaker, tool: system}",
        "tool: system, fencing: {policy: pacemaker, boot_time: 5s}",
        "tool: system, fencing: {policy: sbd, tool: system, action: 'off'}",
        "tool: system, fencing: {policy: sbd, tool: system, watchdog: 2500ms}",
    ],
)
def test_fencing_key_without_an_effect_is_rejected(ring):
    with pytest.raises(ScenarioError):
        plan_of(ring=ring)


@pytest.mark.parametrize("action", ["off", "'off'"])
def test_action_off_is_accepted_with_and_without_quotes(action):
    plan = plan_of(ring=f"tool: system, fencing: {{policy: pacemaker, tool: system, action: {action}}}")
    assert plan.installed_fencing["n2"].action == "off"
