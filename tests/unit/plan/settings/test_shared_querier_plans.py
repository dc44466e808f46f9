"""Planning of Linux bridges whose VLANs share one querier state."""

import pytest

from _mcast.errors import ScenarioError
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.build import build
from _mcast.scenario.loader import load

SHARED = "vlans: [10, 20], vlan_snooping: off"


def plan_of(folder, bridge, *steps, kind="bridges", vlan=", vlan: 20"):
    path = folder / "x.scenario.yaml"
    timeline = ", ".join(f"{{at: {10 * number}s, {step}}}" for number, step in enumerate(steps, 1))
    path.write_text(
        f"scenario: a bridge\nsource: kernel\nduration: 60s\nnetwork:\n  {kind}: {{br: {{{bridge}}}}}\n"
        f"  nodes: {{n: {{count: 2, on: br{vlan}}}}}\n"
        "traffic: {one: {group: 239.1.1.1}, six: {group: 'ff15::1'}}\n"
        f"timeline: [{timeline}]\n",
        encoding="utf-8",
    )
    return build(load(path).variants[0])


def flags(plan):
    return {config.vlan_snooping for switch in plan.switches for config in switch.behaviour.values()}


@pytest.mark.parametrize(
    ("bridge", "snoops_per_vlan"),
    [
        (SHARED, False),
        ("vlans: [10, 20]", False),
        ("vlans: {10: {name: guests}, 20: {}}, querier: on", False),
        ("vlans: [10, 20], vlan_snooping: on", True),
        ("vlans: {10: {querier: on}, 20: {}}", True),
        ("vlans: [10, 20], profile: class-c", True),
        ("vlans: [10, 20], profile: linux-4.19", False),
        ("vlans: [10, 20], profile: linux-3.9, vlan_aware: off", False),
        ("vlans: [10, 20], profile: ovs", True),
    ],
)
def test_linux_bridge_shares_its_state_by_default(tmp_path, bridge, snoops_per_vlan):
    assert flags(plan_of(tmp_path, bridge, kind="switches")) == {snoops_per_vlan}


def test_bridge_without_vlans_shares_no_state(tmp_path):
    assert flags(plan_of(tmp_path, "vlan_snooping: off", vlan="")) == {True}


@pytest.mark.parametrize("dialect", Dialect)
def test_all_vlans_query_from_one_address(tmp_path, dialect):
    plan = plan_of(tmp_path, f"{SHARED}, querier: on")
    assert len({switch.behaviour[dialect].querier.address for switch in plan.switches}) == 1


def test_other_steps_keep_the_state_shared(tmp_path):
    plan = plan_of(tmp_path, SHARED, "start_querier: br", "set: {switch: br, fast_leave: on}")
    assert {config.vlan_snooping for action in plan.actions for config in action.behaviour.values()} == {
        False
    }


@pytest.mark.parametrize("dialect", Dialect)
def test_each_mode_has_its_own_querier_and_timers(tmp_path, dialect):
    plan = plan_of(
        tmp_path,
        f"{SHARED}, querier: on, membership_interval: 100s, router_ports: [n1], fast_leave: on",
        "set: {switch: br, vlan_snooping: on}",
        "set: {switch: br, vlan_snooping: off}",
    )
    on, off = (action for action in plan.actions if action.target == "br.20")
    per_vlan = on.behaviour[dialect]
    assert "stops the bridge-wide querier" in on.text
    assert (per_vlan.vlan_snooping, per_vlan.querier, per_vlan.static_router_ports) == (True, None, ())
    assert (per_vlan.membership_interval_s, per_vlan.fast_leave) == (260, True)
    assert off.behaviour[dialect] == plan.switch("br.20").behaviour[dialect]


def test_one_vlan_can_have_a_querier_once_vlan_snooping_is_on(tmp_path):
    plan = plan_of(tmp_path, SHARED, "set: {switch: br, vlan_snooping: on}", "start_querier: br.20")
    assert [action.target for action in plan.actions if action.behaviour[Dialect.IGMP].querier] == ["br.20"]


@pytest.mark.parametrize(
    ("bridge", "step", "message"),
    [
        ("vlans: {20: {querier: on}}, vlan_snooping: off", "", '"querier" cannot be set for one VLAN'),
        (SHARED, "set: {switch: br.20, snooping: off}", '"snooping" cannot be set for one VLAN'),
        (SHARED, "start_querier: br.20", "this step cannot be applied to one VLAN"),
        (SHARED, "restart_switch: br.20", "this step cannot be applied to one VLAN"),
        (SHARED, "set: {switch: br.20, vlan_snooping: on}", "applies to the whole bridge"),
        (
            "vlans: [20], vlan_snooping: on",
            "set: {switch: br, vlan_snooping: off}",
            'starts with "vlan_snooping: off"',
        ),
    ],
)
def test_settings_that_the_kernel_would_not_apply_are_errors(tmp_path, bridge, step, message):
    with pytest.raises(ScenarioError, match=message):
        plan_of(tmp_path, bridge, *filter(None, [step]))


def test_other_platforms_cannot_share_their_state(tmp_path):
    with pytest.raises(ScenarioError, match="applies only to a Linux bridge"):
        plan_of(tmp_path, f"{SHARED}, profile: cisco-catalyst", kind="switches")
