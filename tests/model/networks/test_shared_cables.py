"""A link step affects every interface on the cable that it names."""

import pytest

from support.scenarios.predicted import plan_of

SCENARIO = """
    scenario: two VLANs on one cable
    source: made for this test
    duration: 120s
    network:
      switches:
        sw1:
          profile: unmanaged
          vlans: [70, 71]
          ports: {t1: {mode: trunk}, t2: {mode: trunk}, Po1: {mode: trunk, members: [e1, e2], lacp: active}}
      nodes:
        n1:
          nics:
            v70: {on: "sw1:t1", vlan: 70, tagged: on}
            v71: {on: "sw1:t1", vlan: 71, tagged: on}
            own: {on: "sw1:t2", vlan: 70, tagged: on}
        n2:
          nics:
            v70: {bond: &bond {mode: 802.3ad, on: ["sw1:e1", "sw1:e2"]}, vlan: 70, tagged: on}
            v71: {bond: *bond, vlan: 71, tagged: on}
    timeline: [STEPS]
"""
SWITCH = {"sw1.70", "sw1.71"}
CABLE = {"n1", "n1.v71", *SWITCH}


def plan(folder, *steps):
    return plan_of(folder, SCENARIO.replace("STEPS", ", ".join(f"{{{step}}}" for step in steps)))


def affected(actions):
    ends = [end for action in actions for end in action.ends]
    ends += (entry.end for action in actions for entry in action.impaired if entry.impairments)
    return {end.device for end in ends}


@pytest.mark.parametrize(
    ("step", "devices"),
    [
        ("link_down: n1", CABLE),
        ("link_down: n1.v71", CABLE),
        ("link_down: [sw1, n1]", CABLE),
        ('silence: {between: [n1, "sw1:t1"]}', CABLE),
        ("impair: {from: n1, to: sw1, loss: 10%}", {"n1", "n1.v71"}),
        ("silence: {from: sw1, to: n1.v71}", SWITCH),
        ("link_down: n2", {"n2", "n2.v71", *SWITCH}),
        ("link_down: [n1.v71, sw1.71]", {"n1.v71", "sw1.71"}),
        ("link_down: n1.own", {"n1.own", "sw1.70"}),
    ],
)
def test_step_affects_all_vlans_of_its_cable_unless_it_names_a_vlan(tmp_path, step, devices):
    assert affected(plan(tmp_path, f"at: 10s, {step}").actions) == devices


def test_lacp_expires_in_every_vlan_of_a_silent_bond(tmp_path):
    actions = plan(tmp_path, "at: 10s, silence: {between: [n2, sw1]}").actions
    assert affected([action for action in actions if action.at_s == 100]) == {"n2", "n2.v71", *SWITCH}


@pytest.mark.parametrize(
    ("fault", "recovery"),
    [
        ("link_down: NAME", "link_up: NAME"),
        ("silence: {between: [NAME, sw1]}", "restore: {between: [NAME, sw1]}"),
        ("impair: {between: [NAME, sw1], loss: 10%}", "repair: NAME"),
    ],
)
def test_simultaneous_steps_for_each_interface_change_the_cable_once(tmp_path, fault, recovery):
    steps = [f"at: 10s, {fault}", f"at: 20s, {recovery}"]
    planned = plan(tmp_path, *(step.replace("NAME", name) for step in steps for name in ("n1", "n1.v71")))
    assert not [item for item in planned.doubtful_warnings if item.parameter("key").startswith("timeline")]
    assert affected(planned.actions[:2]) == CABLE
    assert all(len(entry.impairments) <= 1 for action in planned.actions for entry in action.impaired)
