"""A port blocks for the forward delay of the root bridge, and not for that of its own switch."""

import json

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.plan.build import build_network
from _mcast.plan.topology.spanning_tree import tree
from _mcast.scenario.loader import load
from multicast_harness import run_scenario
from support.scenarios.predicted import plan_of

FLAP = ({"at": "5s", "link_down": "n1"}, {"at": "10s", "link_up": "n1"})


def scenario(root="core", core_s=15, edge_s=4, timeline=FLAP):
    edge = {"forward_delay": f"{edge_s}s", "max_age": "6s", "portfast": False}
    return {
        "scenario": "Switches with different timers",
        "source": "IEEE 802.1D",
        "duration": "60s",
        "network": {
            **({"spanning_tree": {"root": root}} if root else {}),
            "switches": {
                "core": {"profile": "class-d", "stp": {"forward_delay": f"{core_s}s"}},
                "edge": {"profile": "class-d", "stp": edge},
            },
            "nodes": {"n1": {"on": "edge"}, "n2": {"on": "core"}},
            "links": [["core", "edge"]],
        },
        "traffic": {"beat": {"group": "239.1.1.1", "senders": "n2", "receivers": "n1"}},
        "timeline": timeline,
        "expect": [{"deliver": "beat", "from": "20s", "until": "38s", "result": "all"}],
    }


def delay_s(plan, switch, peer):
    (port,) = (port for port in plan.switch(switch).ports if port.peer == peer)
    return port.delay.delay_s if port.delay else 0


def has_assumed_root(plan):
    return any(assumption.code is AssumptionCode.SWITCH_PORT for assumption in plan.assumptions)


@pytest.mark.parametrize(("root", "status"), [("core", Status.FAILED), ("edge", Status.PASSED)])
def test_short_forward_delay_helps_only_on_the_root(tmp_path, root, status):
    plan = plan_of(tmp_path, json.dumps(scenario(root)))

    (verdict,) = run_scenario(plan.file, backend="model", folder=tmp_path).verdicts

    assert verdict.status is status
    assert not has_assumed_root(plan)


def test_root_with_a_shorter_delay_shortens_the_block(tmp_path):
    plan = plan_of(tmp_path, json.dumps(scenario(core_s=11, edge_s=20)))
    assert delay_s(plan, "edge", "n1") == 22


def test_port_of_a_linux_host_uses_the_delay_of_the_root(tmp_path):
    written = scenario()
    written["network"]["switches"]["edge"]["ports"] = {"g1": {}}
    written["network"]["nodes"]["n1"] = {"on": "edge:g1", "linux": {"commands": ["ip link set eth0 up"]}}

    (port,) = plan_of(tmp_path, json.dumps(written)).live_ports

    assert port.forward_delay_s == 30


@pytest.mark.parametrize(
    ("edge_s", "timeline", "is_assumed"), [(4, FLAP, True), (15, FLAP, False), (4, (), False)]
)
def test_unspecified_root_has_the_longest_delay(tmp_path, edge_s, timeline, is_assumed):
    plan = plan_of(tmp_path, json.dumps(scenario(None, edge_s=edge_s, timeline=timeline)))
    assert delay_s(plan, "edge", "n1") == delay_s(plan, "edge", "core") == 30
    assert has_assumed_root(plan) == is_assumed


@pytest.mark.parametrize("step", [{"power_off": "core"}, {"silence": {"between": ["core", "edge"]}}])
def test_block_after_the_loss_of_the_root_has_an_assumption(tmp_path, step):
    written = scenario(timeline=({"at": "1s", **step}, *FLAP))
    assert has_assumed_root(plan_of(tmp_path, json.dumps(written)))


def test_portfast_applies_between_two_switches(tmp_path):
    written = scenario(None)
    written["network"]["switches"]["core"]["ports"] = {"g1": {"portfast": True}}
    written["network"]["links"] = [["core:g1", "edge"]]

    plan = plan_of(tmp_path, json.dumps(written))

    assert (delay_s(plan, "core", "edge"), delay_s(plan, "edge", "core")) == (0, 30)


def test_equal_paths_are_decided_by_file_order_instead_of_by_name():
    links = [("root", "a"), ("root", "z"), ("a", "leaf"), ("z", "leaf")]
    assert tree(["root", "z", "a", "leaf"], links, range(4), "root") == {0, 1, 3}


def test_longest_convergence_time_includes_the_maximum_age(tmp_path):
    (variant,) = load(plan_of(tmp_path, json.dumps(scenario())).file).variants
    assert build_network(variant).tree.change_over_s == 20 + 2 * 15
