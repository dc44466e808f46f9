"""The link monitors of active-backup bonds: updelay, downdelay, primary_reselect and the ARP monitor."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ScenarioError
from _mcast.plan.types.model import ActionKind

SCENARIO = """\
    scenario: a bond on two access switches
    source: a test
    duration: 100s
    network:
      switches: {sw: {count: 2, profile: class-c}, core: {profile: class-c}}
      links: [[sw1, core], [sw2, core]]
      nodes:
        n1: {address: 10.1.0.1/24, bond: {mode: active-backup, on: [sw1, sw2], OPTIONS}}
        gateway: {on: core, address: 10.1.0.254/24}
        # more
    timeline: [STEPS]
    """
ARP = "arp_interval: 1s, arp_ip_target: 10.1.0.254"
FLAP = "{at: 10s, link_down: [n1, sw1]}, {at: 20s, link_up: [n1, sw1]}"
NO_UPLINK = "{at: 10s, link_down: [sw1, core]}"


def failovers(plan):
    changes = (action for action in plan.actions if action.kind is ActionKind.CHANGE_OVER)
    own = (action for action in changes if action.target == "n1.bond")
    return [(action.at_s, action.ends[0].port if action.ends else None) for action in own]


def codes(plan):
    return {assumption.code for assumption in plan.assumptions}


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ("primary: eno1", [(10.1, "eno2"), (20.1, "eno1")]),
        ("primary: eno1, updelay: 30s", [(10.1, "eno2"), (50.1, "eno1")]),
        ("primary: eno1, miimon: 1s, updelay: 2900ms", [(11, "eno2"), (23, "eno1")]),
        ("primary: eno1, primary_reselect: failure", [(10.1, "eno2")]),
        ("primary: eno1, primary_reselect: better", [(10.1, "eno2")]),
        ("downdelay: 2s", [(12.1, "eno2")]),
        ("downdelay: 15s", []),
        (f"primary: eno1, {ARP}", [(13, "eno2"), (22, "eno1")]),
    ],
)
def test_options_determine_failover_and_failback(planned, options, expected):
    assert failovers(planned(FLAP, ("OPTIONS", options))) == expected


def test_updelay_is_skipped_for_the_first_member_when_none_is_up(planned):
    steps = "{at: 10s, link_down: n1}, {at: 20s, link_up: n1}"
    plan = planned(steps, ("OPTIONS", "primary: eno2, updelay: 30s"))
    assert failovers(plan) == [(10.1, None), (20.1, "eno1"), (50.1, "eno2")]


def test_updelay_ends_early_when_the_active_member_fails(planned):
    plan = planned(f"{FLAP}, {{at: 25s, link_down: n1.eno2}}", ("OPTIONS", "updelay: 30s"))
    assert failovers(plan) == [(10.1, "eno2"), (25.1, "eno1")]


@pytest.mark.parametrize("step", [NO_UPLINK, "{at: 10s, silence: {from: core, to: sw1}}"])
def test_only_the_arp_monitor_detects_a_fault_behind_the_switch(planned, step):
    plan = planned(step, ("OPTIONS", ARP))
    assert failovers(plan) == [(13, "eno2")]
    assert AssumptionCode.ARP_MONITOR not in codes(plan)
    assert failovers(planned(step, ("OPTIONS", "miimon: 100ms"))) == []


@pytest.mark.parametrize(("validate", "fails_over"), [("none", False), ("active", True), ("all", True)])
def test_probes_of_a_neighbour_hide_the_fault_without_validation(planned, validate, fails_over):
    neighbour = ("# more", "n2: {address: 10.1.0.2/24, bond: {mode: active-backup, on: [sw1, sw2], OPTIONS}}")
    plan = planned(NO_UPLINK, neighbour, ("OPTIONS", f"{ARP}, arp_validate: {validate}"))
    assert bool(failovers(plan)) is fails_over
    assert (AssumptionCode.ARP_MONITOR in codes(plan)) is not fails_over


def test_unknown_target_answers_on_every_switch_and_is_an_assumption(planned):
    options = ("OPTIONS", "arp_interval: 1s, arp_ip_target: 10.1.0.99")
    plan = planned("{at: 10s, power_off: sw1}", options)
    assert failovers(plan) == [(13, "eno2")]
    assert AssumptionCode.ARP_MONITOR in codes(plan)


@pytest.mark.parametrize(
    "options",
    [
        f"miimon: 100ms, {ARP}",
        f"updelay: 1s, {ARP}",
        "miimon: 0, downdelay: 1s",
        "arp_interval: 1s",
        "arp_ip_target: 10.1.0.254",
        'arp_interval: 1s, arp_ip_target: "fd77::1"',
    ],
)
def test_options_that_cannot_work_together_are_rejected(planned, options):
    with pytest.raises(ScenarioError) as caught:
        planned(("OPTIONS", options))
    assert [problem.line for problem in caught.value.problems] == [8]


def test_node_name_selects_the_adapters_that_its_commands_enslave(planned):
    commands = "ip link add name bond0 type bond, ip link set a master bond0, ip link set b master bond0"
    nics = "{a: {on: sw1}, b: {on: sw2}, c: {on: core}}"
    node = f"n2: {{nics: {nics}, linux: {{commands: [{commands}]}}}}"
    steps = '{at: 1s, link_down: n2}, {at: 2s, link_up: "n2:b"}'
    plan = planned(steps, ("# more", node), ("OPTIONS", "miimon: 1s"))
    assert [(action.at_s, action.ends[0].device) for action in plan.actions] == [
        (1, "n2"),
        (1, "n2.b"),
        (2, "n2.b"),
    ]
