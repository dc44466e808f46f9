"""Ports that block after link-up, convergence from the timers of the switches, and loops."""

from dataclasses import replace

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from _mcast.analysis.explanation.trace import explain
from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.engine.model import ModelBackend
from _mcast.engine.runner import plan_file
from _mcast.engine.runner.predict import predict
from _mcast.errors import ScenarioError
from _mcast.plan.build import build
from _mcast.plan.live_steps import LiveScenario
from _mcast.plan.topology.loops import find_loops
from _mcast.plan.topology.spanning_tree import SpanningTree, TreeSettings
from _mcast.plan.types.devices import BLOCKING_PORT, PlanLink
from _mcast.plan.types.model import ActionKind
from _mcast.plan.types.resets import PowerChange, with_resets
from _mcast.scenario.loader import load
from _mcast.scenario.sections.switch_tree import SwitchTree, TreeMode

SCENARIO = """\
scenario: Port states
source: IEEE 802.1D
duration: 100s
network: {{{network}}}
traffic: {{beat: {{group: 239.1.1.1, senders: n2, receivers: n1}}}}
timeline: [{steps}]
expect: [{expect}]
"""
SLOW = "{profile: class-d, stp: {portfast: off}}"
ONE_SWITCH = f"switches: {{sw1: {SLOW}}}, nodes: {{n: {{count: 2, on: sw1}}}}"
NAMED_PORT = "nodes: {n1: {on: 'sw1:g1'}, n2: {on: sw1}}"
FLAP = "{at: 5s, link_down: n1}, {at: 10s, link_up: n1}"
RING = """
  switches: {{sw: {{count: 3, profile: class-d{stp}}}}}, nodes: {{n1: {{on: sw2}}, n2: {{on: sw3}}}},
  links: [[sw1, sw2], [sw1, sw3], [sw2, sw3]]{tree}"""


@pytest.fixture
def variant(tmp_path):
    def write(network, steps="", expect="{deliver: beat, until: 4s, result: all}"):
        file = tmp_path / "ports.scenario.yaml"
        file.write_text(SCENARIO.format(network=network, steps=steps, expect=expect))
        return load(file).variants[0]

    return write


def blocks(plan):
    """Return the name and the period of each block of a port that is not part of the tree."""
    started = (action.block for action in plan.actions if action.kind is ActionKind.SILENCE and action.block)
    return [(block.name, block.since_s, block.until_s) for block in started]


def times(plan, kind):
    return sorted({action.at_s for action in plan.actions if action.kind is kind})


def outage(from_s, until_s):
    return (
        f"{{deliver: beat, from: {from_s + 1}s, until: {until_s - 1}s, result: none}}, "
        f"{{deliver: beat, from: {until_s + 1}s, result: all}}"
    )


def assert_passes(plan):
    assert {verdict.status for verdict in predict(plan).outcome.verdicts} == {Status.PASSED}


def explain_at(plan, at_s):
    history = History(predict(plan).records, plan)
    return explain(history, plan.streams[0], "n2", "n1", at_s).summary


# --- ports to hosts -----------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "steps",
    [
        FLAP,
        "{at: 5s, flap: {link: n1, down: 1s, up: 3s, times: 2}}",
        "{at: 10s, restart_node: n1}",
        "{at: 5s, crash: n1}, {at: 10s, boot: n1}",
        "{at: 5s, power_off: sw1}, {at: 10s, power_on: sw1}",
        f"{FLAP}, {{at: 20s, link_up: n1}}",
        f"{FLAP}, {{at: 11s, silence: {{between: [n1, sw1]}}}}, {{at: 12s, restore: {{between: [n1, sw1]}}}}",
        f"{FLAP}, {{at: 11s, impair: {{between: [n1, sw1], loss: 1%}}}}, {{at: 12s, repair: n1}}",
    ],
)
def test_port_blocks_for_twice_the_forward_delay(variant, steps):
    plan = build(variant(ONE_SWITCH, steps, outage(10, 40)))
    assert times(plan, ActionKind.TOPOLOGY_CHANGE) == [40]
    assert_passes(plan)


def test_forwarding_port_keeps_its_other_impairments(variant):
    steps = f"{FLAP}, {{at: 20s, silence: {{from: sw1, to: n1}}}}, {{at: 50s, repair: n1}}"
    assert_passes(build(variant(ONE_SWITCH, steps, outage(10, 50))))


@pytest.mark.parametrize(
    ("switch", "expected"),
    [
        ("ports: {g1: {portfast: off}}", [("sw1:g1", 10, 40)]),
        ("ports: {g1: {}}, stp: {portfast: off, forward_delay: 4s}", [("sw1:g1", 10, 18)]),
        ("ports: {g1: {}}, stp: {portfast: off, mode: rstp, auto_edge: on}", [("sw1:g1", 10, 13)]),
        ("ports: {g1: {portfast: on}}, stp: {portfast: off}", []),
        ("ports: {g1: {}}, stp: {mode: stp}", []),
    ],
)
def test_delay_follows_the_settings(variant, switch, expected):
    network = f"switches: {{sw1: {{profile: class-d, {switch}}}}}, {NAMED_PORT}"
    assert blocks(build(variant(network, FLAP))) == expected


@pytest.mark.parametrize(
    ("section", "switch", "is_blocked"),
    [
        ("bridges", "stp: {}, ports: {g1: {}}", True),
        ("bridges", "stp: {portfast: on}, ports: {g1: {portfast: on}}", True),
        ("switches", "profile: linux-4.19, emulated: on, stp: {}, ports: {g1: {}}", True),
        ("switches", "profile: ovs, stp: {}, ports: {g1: {}}", True),
        ("switches", "profile: ovs, stp: {mode: rstp}, ports: {g1: {}}", False),
        ("switches", "profile: cumulus, stp: {}, ports: {g1: {}}", False),
        ("bridges", "stp: {mode: rstp}, ports: {g1: {}}", False),
        ("bridges", "ports: {g1: {}}", False),
    ],
)
def test_stp_of_software_bridges_has_no_edge_ports(variant, section, switch, is_blocked):
    plan = build(variant(f"{section}: {{sw1: {{{switch}}}}}, {NAMED_PORT}", FLAP))
    assert blocks(plan) == ([("sw1:g1", 10, 40)] if is_blocked else [])


@pytest.mark.parametrize(
    ("settings", "steps", "is_assumed"),
    [
        ("", FLAP, True),
        ("", "{at: 5s, crash: n1}, {at: 10s, boot: n1}", True),
        ("", "{at: 10s, restart_node: n1}", True),
        ("", "{at: 5s, link_down: [sw1, sw2]}, {at: 10s, link_up: [sw1, sw2]}", False),
        (", stp: {mode: rstp}", FLAP, False),
    ],
)
def test_edge_ports_of_linux_bridge_in_a_tree_are_an_assumption(variant, settings, steps, is_assumed):
    network = RING.format(stp=settings, tree=", spanning_tree: on").replace("class-d", "linux-bridge")
    assumptions = build(variant(network, steps)).assumptions
    assert any(("subject", "edge-ports") in found.parameters for found in assumptions) is is_assumed


@pytest.mark.parametrize(
    ("base", "stp", "is_assumed"),
    [
        ("linux-bridge", "{}", True),
        ("ovs", "{}", True),
        ("linux-bridge", "{portfast: off}", False),
        ("class-d", "{}", False),
    ],
)
def test_edge_ports_of_custom_software_bridge_are_an_assumption(variant, tmp_path, base, stp, is_assumed):
    (tmp_path / "mine.profile.yaml").write_text(f"name: mine\ninherits: {base}\n")
    switch = f"{{profile: ./mine.profile.yaml, stp: {stp}}}"
    network = f"switches: {{sw1: {switch}}}, nodes: {{n: {{count: 2, on: sw1}}}}"
    assumptions = build(variant(network, FLAP)).assumptions
    assert any(("subject", "edge-ports") in found.parameters for found in assumptions) is is_assumed


@pytest.mark.parametrize(("starts_s", "until_s"), [(3, 28), (20, 45)])
def test_port_of_late_host_blocks(variant, starts_s, until_s):
    network = f"switches: {{sw1: {SLOW}}}, nodes: {{n1: {{on: sw1, starts: {starts_s}s}}, n2: {{on: sw1}}}}"
    assert_passes(build(variant(network, "", outage(starts_s, until_s))))


def test_port_channel_blocks_only_after_all_members_were_down(variant):
    bond = "{mode: 802.3ad, on: [sw1, sw1]}"
    network = f"switches: {{sw1: {SLOW}}}, nodes: {{n1: {{bond: {bond}}}, n2: {{on: sw1}}}}"
    one = "{at: 5s, link_down: 'n1:eno1'}, {at: 10s, link_up: 'n1:eno1'}"
    assert blocks(build(variant(network, one))) == []
    both = build(variant(network, f"{one}, {{at: 6s, link_down: 'n1:eno2'}}"))
    assert [block[1:] for block in blocks(both)] == [(10, 43)], "LACP converges first"


def test_bond_returns_to_a_primary_link_that_still_blocks(variant):
    bond = "{mode: active-backup, on: [sw1, sw1], primary: eno1}"
    network = f"switches: {{sw1: {SLOW}}}, nodes: {{n1: {{bond: {bond}}}, n2: {{on: sw1}}}}"
    steps = "{at: 5s, link_down: 'n1:eno1'}, {at: 10s, link_up: 'n1:eno1'}"
    assert_passes(build(variant(network, steps, outage(10, 40))))


@pytest.mark.parametrize("tree", ["on", "off"])
@pytest.mark.parametrize(("portfast", "until_s"), [("on", 10), ("off", 40)])
def test_port_to_a_bridge_follows_portfast(variant, tree, portfast, until_s):
    network = f"""spanning_tree: {tree}, links: [['sw1:g1', br]], nodes: {{n1: {{on: br}}, n2: {{on: sw1}}}},
      switches: {{sw1: {{profile: class-d, ports: {{g1: {{portfast: {portfast}}}}}}}}},
      bridges: {{br: {{}}}}"""
    steps = "{at: 5s, link_down: 'sw1:g1'}, {at: 10s, link_up: 'sw1:g1'}"
    assert_passes(build(variant(network, steps, outage(5, until_s))))


def test_querier_queries_a_port_that_starts_forwarding(variant):
    network = ONE_SWITCH.replace("class-d", "juniper-ex, querier: on")
    assert_passes(build(variant(network, FLAP, "{deliver: beat, from: 51s, result: all}")))


def test_live_steps_extend_the_actions_that_have_been_executed(variant):
    live = LiveScenario(variant=variant(ONE_SWITCH), at_rest=True)
    plan = live.plan()
    for at_s, step in (
        (5, "link_down: n1"),
        (10, "link_up: n1"),
        (20, "restart_node: n1"),
        (50, "crash: n2"),
    ):
        executed = tuple(action for action in plan.actions if action.at_s <= at_s)
        live = live.with_steps([step], at_s, plan)
        plan = live.plan()
        assert plan.actions[: len(executed)] == executed
    assert times(plan, ActionKind.RESTORE) == [50]


def test_port_blocks_again_after_a_fencing_reset(variant):
    plan = build(variant(ONE_SWITCH, FLAP, outage(10, 60)))
    changes = [PowerChange(at_s=20, node="n1", on=False), PowerChange(at_s=30, node="n1", on=True)]
    plan = with_resets(plan, changes)
    assert times(plan, ActionKind.RESTORE) == times(plan, ActionKind.TOPOLOGY_CHANGE) == [60]
    assert_passes(plan)


def test_link_up_of_a_reset_node_starts_no_timer(variant):
    plan = with_resets(build(variant(ONE_SWITCH, FLAP)), [PowerChange(at_s=7, node="n1", on=False)])
    assert not any(BLOCKING_PORT in end.impairments for end in plan.impaired_ever)
    assert times(plan, ActionKind.TOPOLOGY_CHANGE) == []


def test_explanation_names_the_port_and_its_configuration_line(variant, tmp_path):
    port = "{portfast: off, lines: {portfast: 'sw1.cfg:12'}}"
    network = (
        f"switches: {{sw1: {{ports: {{Gi1: {port}}}}}}}, nodes: {{n1: {{on: 'sw1:Gi1'}}, n2: {{on: sw1}}}}"
    )
    plan = build(variant(network, FLAP))
    assert all(part in explain_at(plan, 20) for part in ("sw1:Gi1", "10.0 s", "portfast", "sw1.cfg:12"))
    assert "portfast" not in explain_at(plan, 7).partition("Later in the same loss")[0] + explain_at(plan, 50)
    (tmp_path / "plan.json").write_text(plan_file.dump(plan))
    assert plan_file.load(tmp_path / "plan.json") == plan


# --- links between switches ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("stp", "tree", "step", "until_s"),
    [
        ("{mode: stp}", "on", "link_down: [sw1, sw3]", 40),
        ("{mode: stp}", "on", "link_down: [sw1, sw2]", 60),
        ("{mode: stp}", "on", "power_off: sw1", 40),
        ("{forward_delay: 4s, max_age: 6s}", "on", "link_down: [sw1, sw2]", 24),
        ("{mode: stp}", "{change_over: 5s}", "link_down: [sw1, sw2]", 15),
    ],
)
def test_stp_converges_as_its_timers_allow(variant, stp, tree, step, until_s):
    network = RING.format(stp=f", stp: {stp}", tree=f", spanning_tree: {tree}")
    assert_passes(build(variant(network, f"{{at: 10s, {step}}}", outage(10, until_s))))


@pytest.mark.parametrize("step", ["link_down: [sw1, sw2]", "power_off: sw1"])
def test_rstp_converges_immediately(variant, step):
    network = RING.format(stp=", stp: {mode: rstp}", tree=", spanning_tree: on")
    back = step.replace("down", "up").replace("off", "on")
    steps = f"{{at: 10.01s, {step}}}, {{at: 80.01s, {back}}}"
    assert_passes(build(variant(network, steps, "{deliver: beat, result: all}")))


@pytest.mark.parametrize(
    ("stp", "tree", "setting"),
    [(", stp: {mode: stp}", "on", "forward_delay"), ("", "on", "change_over"), (", stp: {}", "off", "mode")],
)
def test_returning_link_blocks_and_is_explained(variant, stp, tree, setting):
    network = RING.format(stp=stp, tree=f", spanning_tree: {tree}").replace(", [sw2, sw3]", "")
    steps = "{at: 5s, link_down: [sw1, sw2]}, {at: 10s, link_up: [sw1, sw2]}"
    plan = build(variant(network, steps, outage(5, 40)))
    assert_passes(plan)
    assert setting in explain_at(plan, 20)


def stale_loop():
    """Return a history in which outdated root information circulates for longer than the forward delay."""
    pairs = [("sw1", "sw2"), ("sw1", "sw3"), ("sw2", "sw3"), ("sw0", "sw1")]
    links = [
        PlanLink(a=(a, f"p{number}"), b=(b, f"p{number}"), mtu=1500, b_mtu=1500, up=True)
        for number, (a, b) in enumerate(pairs)
    ]
    timers = dict.fromkeys(("sw0", "sw1", "sw2"), SwitchTree.model_construct(forward_delay=4.0))
    return links, timers | {"sw3": SwitchTree.model_construct(mode=TreeMode.RSTP)}, [(0, 3, False)]


@st.composite
def histories(draw):
    count = draw(st.integers(2, 7))
    switch = st.integers(0, count - 1)
    links = []
    for number, (a, b) in enumerate(draw(st.lists(st.tuples(switch, switch), min_size=1, max_size=12))):
        ends = (f"sw{a}", f"p{2 * number}"), (f"sw{b}", f"p{2 * number + 1}")
        links.append(PlanLink(a=ends[0], b=ends[1], mtu=1500, b_mtu=1500, up=True))
    timers = {}
    for number in range(count):
        timers[f"sw{number}"] = SwitchTree.model_construct(
            mode=draw(st.sampled_from(TreeMode)), forward_delay=draw(st.sampled_from((4.0, 15.0)))
        )
    changes = st.tuples(st.sampled_from((0, 1, 12, 60)), st.integers(0, len(links) - 1), st.booleans())
    return links, timers, draw(st.lists(changes, max_size=10))


@pytest.mark.slow
@settings(max_examples=40, deadline=None)
@given(histories())
@example(stale_loop())
def test_timed_tree_never_forms_a_loop_and_converges(history):
    links, timers, changes = history
    tree_settings = TreeSettings(root="sw0", change_over_s=0, timers=timers)
    tree = SpanningTree.from_links(list(timers), links, tree_settings)
    now_s, current = 0, list(links)
    for wait_s, number, up in (*changes, (1000, None, False)):
        now_s += wait_s
        for _ in tree.until(now_s):
            assert not find_loops(links[forwarding] for forwarding in tree.forwarding)
        if number is not None:
            tree.switch(number, up=up, at_s=now_s, line=0)
            current[number] = replace(links[number], up=up)
    assert tree.forwarding == SpanningTree.from_links(list(timers), current, tree_settings).forwarding


# --- loops --------------------------------------------------------------------------------------------------


def test_loop_closes_at_time_zero_behind_a_rate_limit(variant):
    plan = build(variant(RING.format(stp="", tree="")))
    assert [link.up for link in plan.links] == [True, True, False]
    limit, overload, link_up = plan.actions
    assert [end.end.device for end in overload.impaired] == ["sw2", "sw3"]
    assert (limit.at_s, link_up.at_s, link_up.kind) == (0, 0, ActionKind.LINK_UP)
    assert [end.end for end in limit.impaired if end.impairments[0].rate_bit_s] == list(link_up.ends)
    assert plan.relayed == (link_up.ends,)
    assert len(plan.warnings) == 1
    assert AssumptionCode.BOUNDED_STORM in {assumption.code for assumption in plan.assumptions}
    assert ModelBackend().refusals(plan)
    assert predict(plan).outcome.status is None


def test_rate_limit_survives_repair_and_ends_with_the_loop(variant):
    steps = """{at: 1s, impair: {between: [sw2, sw3], loss: 1%}}, {at: 2s, repair: [sw2, sw3]},
      {at: 3s, link_down: [sw1, sw2]}, {at: 4s, link_up: [sw1, sw2]}"""
    plan = build(variant(RING.format(stp="", tree=""), steps))
    state, impaired = {}, {}
    for action in plan.actions:
        state.update((end.end, end.impairments) for end in action.impaired)
        impaired[action.at_s] = {end for end, impairments in state.items() if impairments}
    assert impaired[2] == impaired[0]
    assert impaired[3] == set()
    assert impaired[4].issuperset(plan.actions[-1].ends)


def test_loop_of_switches_with_stp_settings_needs_an_explicit_choice(variant):
    with pytest.raises(ScenarioError):
        build(variant(RING.format(stp=", stp: {}", tree="")))
    plan = build(variant(RING.format(stp=", stp: {}", tree=", spanning_tree: off")))
    assert ModelBackend().refusals(plan)
