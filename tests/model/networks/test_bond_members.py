"""The members of port-channels: their LACP rate, and members that several VLAN interfaces share."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.plan.types.model import ActionKind
from support.scenarios.predicted import plan_of

SCENARIO = """
    scenario: two VLANs on one bond
    source: made for this test
    duration: 200s
    network:
      switches:
        sw1:
          profile: class-d
          vlans: [10, 20]
          ports: {Po1: {mode: trunk, members: [e1, e2], lacp: active SWITCH}}
      nodes:
        n1:
          nics:
            eth0: {bond: &bond {mode: 802.3ad, on: ["sw1:e1", "sw1:e2"] HOST}, vlan: 10, tagged: on}
            eth1: {bond: *bond, vlan: 20, tagged: on}
    timeline: [STEPS]
"""
SILENCE = '{at: 10s, silence: {between: ["n1:eno2", sw1]}}'


def plan(folder, steps, host="", switch=""):
    rates = [f", lacp_rate: {rate}" if rate else "" for rate in (host, switch)]
    text = SCENARIO.replace("STEPS", steps).replace(" HOST", rates[0]).replace(" SWITCH", rates[1])
    return plan_of(folder, text)


def lossy(action):
    return {impaired.end.device for impaired in action.impaired if impaired.impairments}


@pytest.mark.parametrize(
    ("host", "switch", "expected"),
    [
        ("", "", {"n1": 100, "sw1.10": 100}),
        ("fast", "", {"n1": 13, "sw1.10": 100}),
        ("fast", "fast", {"n1": 13, "sw1.10": 13}),
        ("fast", "slow", {"n1": 13, "sw1.10": 100}),
        ("", "fast", {"n1": 100, "sw1.10": 13}),
    ],
)
def test_each_end_removes_a_silent_member_at_its_own_rate(tmp_path, host, switch, expected):
    planned = plan(tmp_path, SILENCE, host, switch)
    last_change_s = {entry.end.device: action.at_s for action in planned.actions for entry in action.impaired}
    assert {device: last_change_s[device] for device in expected} == expected
    is_ambiguous = (host, switch) == ("fast", "")
    assert sum("lacp_rate" in warning.message for warning in planned.warnings) == is_ambiguous


@pytest.mark.parametrize("name", ["n1:eno2", "n1.eth1:eno2", "sw1:e2"])
def test_a_shared_member_goes_down_for_every_vlan_interface(tmp_path, name):
    actions = plan(tmp_path, f'{{at: 10s, link_down: "{name}"}}').actions
    lost = {device for action in actions if action.at_s == 10 for device in lossy(action)}
    assert lost == {"n1", "n1.eth1", "sw1.10", "sw1.20"}


def test_a_shared_member_can_be_silenced_in_one_direction_and_repaired(tmp_path):
    steps = '{at: 10s, silence: {from: "sw1:e2", to: n1}}, {at: 20s, repair: "sw1:e2"}'
    silence, repair = plan(tmp_path, steps).actions
    assert lossy(silence) == {"sw1.10", "sw1.20"}
    assert repair.kind is ActionKind.REPAIR
    assert len(repair.impaired) == 4
    assert not lossy(repair)


def test_port_starts_its_forward_delay_again_after_all_members_have_expired(tmp_path):
    steps = "{at: 10s, silence: {between: [n1, sw1]}}, {at: 20s, restore: {between: [n1, sw1]}}"
    planned = plan(tmp_path, steps, "fast", "fast, portfast: off")
    assert {(action.block.since_s, action.block.until_s) for action in planned.actions if action.block} == {
        (49, 79)
    }
    assert AssumptionCode.LACP_RECOVERY in {assumption.code for assumption in planned.assumptions}


@pytest.mark.parametrize(("mode", "is_listed"), [("balance-alb", True), ("active-backup", False)])
def test_carrier_loss_of_a_standby_member_is_an_assumption_if_peers_send_to_it(tmp_path, mode, is_listed):
    text = f"""
        scenario: the switch of a standby member loses power
        source: made for this test
        duration: 20s
        network:
          switches: {{sw: {{count: 2, profile: class-d}}}}
          links: chain
          nodes: {{n1: {{bond: {{mode: {mode}, on: [sw1, sw2]}}}}}}
        timeline: [{{at: 10s, power_off: sw2}}]
    """
    codes = {assumption.code for assumption in plan_of(tmp_path, text).assumptions}
    assert (AssumptionCode.HOST_BOND in codes) is is_listed


@pytest.mark.parametrize(
    ("restore_s", "later", "rejoins_s"),
    [
        (14, "", 16),
        (17, "", 49),
        (55, "", 82),
        (20, '{at: 22s, link_down: "n1:eno2"}, {at: 23s, link_up: "n1:eno2"}', 25),
        (20, "{at: 22s, link_down: [n1, sw1]}, {at: 23s, link_up: [n1, sw1]}", 25),
        (20, "{at: 22s, restart_node: n1}", 24),
        (20, "{at: 22s, restart_switch: sw1}", 49),
    ],
)
def test_expired_member_waits_for_a_slow_lacpdu_or_a_new_carrier(tmp_path, restore_s, later, rejoins_s):
    restore = f'{{at: {restore_s}s, restore: {{between: ["n1:eno2", sw1]}}}}'
    actions = plan(tmp_path, f"{SILENCE}, {restore}, {later}", "fast", "fast").actions
    assert {action.at_s for action in actions if "rejoins" in action.text} == {rejoins_s}
