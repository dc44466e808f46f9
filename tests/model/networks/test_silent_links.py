"""The computed spanning tree reacts to links that keep their carrier but lose BPDUs."""

import itertools
import random
from pathlib import Path

import pytest
import yaml

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode, ScenarioError
from _mcast.plan.build import build_all
from _mcast.plan.topology.loops import find_loops
from _mcast.plan.types.model import ActionKind
from multicast_harness import run_scenario

RING = [["sw1", "sw2"], ["sw2", "sw3"], ["sw1", "sw3"]]
STP, RSTP = {"mode": "stp"}, {"mode": "rstp"}
BOTH = {"between": ["sw1", "sw2"]}
FROM_ROOT, TO_ROOT = {"from": "sw1", "to": "sw2"}, {"from": "sw2", "to": "sw1"}


def scenario(stp, *steps, links=RING, count=3, **sections):
    """Return a network whose root is sw1. The steps are pairs of a time and an action."""
    switches = {"count": count, "profile": "linux-bridge", "snooping": False} | ({"stp": stp} if stp else {})
    content = {
        "scenario": "A silent link",
        "source": "a test",
        "duration": "200s",
        "network": {
            "spanning_tree": True,
            "switches": {"sw": switches},
            "nodes": {"n": {"count": 3, "on": ["sw1", "sw2", "sw3"]}},
            "links": links,
        },
        "traffic": {"ping": {"mesh": "all", "group": "239.1.1.1"}},
        "timeline": [{"at": f"{at_s}s", **step} for at_s, step in steps],
    }
    return yaml.safe_dump(content | sections)


def plan_of(*arguments, **options):
    return build_all(Path("a.scenario.yaml"), text=scenario(*arguments, **options))[0]


def link_changes(plan):
    """Return the time, the switches and the new state of each change of a link's state."""
    states = {link.a: link.up for link in plan.links}
    found = []
    for action in plan.actions:
        if action.kind in {ActionKind.LINK_UP, ActionKind.LINK_DOWN}:
            up, (near, far) = action.kind is ActionKind.LINK_UP, action.ends
            if states[near.device, near.port] is not up:
                states[near.device, near.port] = up
                found.append((action.at_s, f"{near.device}-{far.device}", up))
    return found


def is_assumed(plan):
    return any(assumption.code is AssumptionCode.SILENT_LINK for assumption in plan.assumptions)


@pytest.mark.parametrize(("stp", "opens_s"), [(STP, 55), (RSTP, 11), (None, 55)])
@pytest.mark.parametrize(
    ("fault", "repair"),
    [
        ({"silence": BOTH}, {"restore": BOTH}),
        ({"impair": BOTH | {"loss": "100%"}}, {"repair": ["sw1", "sw2"]}),
    ],
)
def test_tree_bypasses_silent_link_until_its_repair(stp, opens_s, fault, repair):
    assert link_changes(plan_of(stp, (5, fault), (100, repair))) == [
        (opens_s, "sw1-sw2", False),
        (opens_s, "sw2-sw3", True),
        (100, "sw2-sw3", False),
        (100, "sw1-sw2", True),
    ]


def test_link_that_is_silent_from_the_start_is_bypassed():
    links = [BOTH | {"impair": {"loss": "100%"}}, *RING[1:]]
    assert (50, "sw2-sw3", True) in link_changes(plan_of(STP, links=links))


@pytest.mark.parametrize("stp", [STP, RSTP, None])
@pytest.mark.parametrize("silence", [TO_ROOT, BOTH | {"only": "multicast"}, BOTH | {"larger_than": 100}])
def test_tree_does_not_change_while_bpdus_arrive(stp, silence):
    assert link_changes(plan_of(stp, (5, {"silence": silence}))) == []


@pytest.mark.parametrize("stp", [STP, None])
def test_silence_shorter_than_max_age_changes_nothing(stp):
    assert link_changes(plan_of(stp, (5, {"silence": BOTH}), (24, {"restore": BOTH}))) == []


@pytest.mark.parametrize("stp", [STP, None])
def test_silent_link_without_an_alternative_keeps_forwarding(stp):
    plan = plan_of(stp, (5, {"silence": FROM_ROOT}), (100, {"restore": BOTH}), links=RING[:2])
    assert link_changes(plan) == []
    assert not is_assumed(plan)


@pytest.mark.parametrize("stp", [STP, None])
def test_stp_forms_a_loop_with_a_unidirectional_link(stp):
    plan = plan_of(stp, (5, {"silence": FROM_ROOT}), (100, {"restore": FROM_ROOT}))
    storms = [(action.at_s, action.storm.is_active) for action in plan.actions if action.storm]
    assert storms == [(55, True), (100, False)]
    assert AssumptionCode.BOUNDED_STORM in {assumption.code for assumption in plan.assumptions}
    kinds = [action.kind for action in plan.actions if action.at_s == 55]
    assert kinds.index(ActionKind.IMPAIR) < kinds.index(ActionKind.LINK_UP)


def test_model_rejects_the_loop_unless_the_run_ends_first(tmp_path):
    file = tmp_path / "a.scenario.yaml"
    file.write_text(scenario(STP, (5, {"silence": FROM_ROOT})))
    with pytest.raises(ScenarioError, match="sw1, sw3, sw2"):
        run_scenario(file, backend="model", folder=tmp_path)
    shorter = plan_of(STP, (5, {"silence": FROM_ROOT}), duration="50s")
    assert AssumptionCode.BOUNDED_STORM not in {assumption.code for assumption in shorter.assumptions}


def test_switch_that_only_receives_forms_no_loop():
    steps = [(5, {"silence": {"from": "sw1", "to": name}}) for name in ("sw2", "sw3")]
    assert not plan_of(STP, *steps).has_storm


def test_rstp_blocks_a_unidirectional_link():
    plan = plan_of(RSTP, (5, {"silence": FROM_ROOT}))
    assert link_changes(plan) == [(11, "sw1-sw2", False), (11, "sw2-sw3", True)]
    assert not plan.has_storm
    assert is_assumed(plan)


@pytest.mark.parametrize(("stp", "loss", "expected"), [(STP, 20, False), (STP, 80, True), (RSTP, 20, True)])
def test_heavy_loss_of_bpdus_is_an_assumption(stp, loss, expected):
    assert is_assumed(plan_of(stp, (5, {"impair": BOTH | {"loss": f"{loss}%"}}))) is expected


def trunk_plan(*timeline):
    """Return the plan of two switches with two VLANs, a port-channel and a second trunk."""
    ports = {"Po1": {"mode": "trunk", "members": ["g1", "g2"], "lacp": "off"}, "x3": {"mode": "trunk"}}
    switch = {"profile": "cisco-catalyst", "vlans": [10, 20], "stp": STP, "ports": ports}
    network = {
        "spanning_tree": True,
        "switches": {"sw1": switch, "sw2": dict(switch)},
        "nodes": {"n": {"count": 4, "on": ["sw1.10", "sw2.10", "sw1.20", "sw2.20"]}},
        "links": [[f"sw1:{port}", f"sw2:{port}"] for port in ("g1", "g2", "x3")],
    }
    traffic = {"ping": {"mesh": ["n1", "n2"], "group": "239.1.1.1"}}
    return plan_of(STP, *timeline, network=network, traffic=traffic)


def test_port_channel_is_bypassed_only_if_all_members_are_silent():
    steps = [(5, {"silence": {"between": [f"sw1:{port}", f"sw2:{port}"]}}) for port in ("g1", "g2")]
    assert link_changes(trunk_plan(steps[0])) == []
    assert is_assumed(trunk_plan(steps[0]))
    assert (55, "sw1.10-sw2.10", True) in link_changes(trunk_plan(*steps))


def test_repair_of_a_unidirectional_trunk_ends_the_storm_in_every_vlan():
    frames = {"from": "sw1:Po1", "to": "sw2:Po1"}
    plan = trunk_plan((5, {"silence": frames}), (100, {"restore": frames}))
    storms = [(action.at_s, action.storm.is_active) for action in plan.actions if action.storm]
    assert storms == [(55, True), (55, True), (100, False), (100, False)]


def test_delivery_follows_the_tree_around_a_silent_link(tmp_path):
    expect = [
        {"deliver": "ping", "to": "n2", "from": "6s", "until": "54s", "result": "none"},
        {"deliver": "ping", "from": "57s", "result": "all"},
        {"deliver": "ping", "by": "unicast", "from": "57s", "result": "all"},
    ]
    file = tmp_path / "a.scenario.yaml"
    file.write_text(scenario(STP, (5, {"silence": BOTH}), (100, {"restore": BOTH}), expect=expect))
    assert run_scenario(file, backend="model", folder=tmp_path).exit_code is ExitCode.PASSED


@pytest.mark.slow
@pytest.mark.parametrize("stp", [STP, RSTP, None])
def test_random_faults_leave_no_unbounded_loop_and_their_repair_restores_the_tree(stp):
    pairs = [list(pair) for pair in itertools.combinations(["sw1", "sw2", "sw3", "sw4", "sw5"], 2)]
    for seed in range(40):
        rng = random.Random(seed)
        links = rng.sample(pairs, 7)
        steps = []
        for link in rng.sample(links, 4):
            near, far = rng.sample(link, 2)
            frames = rng.choice(({"between": link}, {"from": near, "to": far}))
            steps += [(rng.randint(1, 99), {"silence": frames}), (rng.randint(100, 200), {"restore": frames})]
        link = rng.choice(links)
        steps += [(rng.randint(1, 99), {"link_down": link}), (rng.randint(100, 200), {"link_up": link})]
        plan = plan_of(stp, *steps, links=links, count=5, duration="400s")
        by_end = {link.a: link for link in plan.links}
        up = {link for link in plan.links if link.up}
        limited = set()
        for action in plan.actions:
            ends = (*action.ends, *(entry.end for entry in action.impaired))
            changed = {by_end.get((end.device, end.port)) for end in ends} - {None}
            if action.storm is not None:
                limited = limited | changed if action.storm.is_active else limited - changed
            elif action.kind is ActionKind.LINK_UP:
                up |= changed
            elif action.kind is ActionKind.LINK_DOWN:
                up -= changed
            assert not find_loops(up - limited), (seed, action)
        assert (up, limited) == ({link for link in plan.links if link.up}, set()), seed
