"""The check of a computed spanning tree, in labs whose scenario the model declines."""

import pytest

from _mcast.analysis.observations.history import History
from _mcast.assumptions import AssumptionCode
from _mcast.engine.model.limits import refusals
from _mcast.review.stp_ports import find_omitted_stp_effects
from tests.unit.review.small_runs import planned

LINUX = {"linux": {"commands": ["sysctl -w net.ipv4.ip_forward=0"]}}
PRIORITY = {"impair": {"rate": "10Mbit/s", "priority": "EF"}}
RESTART = [{"at": "15s", "restart_switch": "sw1"}]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("node", "timeline", "window", "result", "is_withheld"),
    [
        pytest.param(LINUX, RESTART, (47, 54), "all", True, id="fails with native STP"),
        pytest.param(LINUX, RESTART, (70, 77), "all", False, id="holds with native STP"),
        pytest.param(LINUX, RESTART, (70, 77), "none", True, id="not reproduced"),
        pytest.param(LINUX, [], (47, 54), "none", False, id="not reproduced, and no step"),
        pytest.param(PRIORITY, RESTART, (47, 54), "all", True, id="still declined"),
        pytest.param(PRIORITY, [], (47, 54), "all", False, id="still declined, and no step"),
    ],
)
def test_tree_is_checked_without_the_features_of_a_lab(node, timeline, window, result, is_withheld):
    bridge = {"profile": "linux-bridge", "stp": {"mode": "stp"}}
    network = {
        "switches": {"sw1": bridge, "sw2": bridge | {"querier": True}},
        "nodes": {"n1": {"on": "sw1"}, "n2": {"on": "sw1"}, "n3": {"on": "sw1", **node}},
        "links": [["sw1", "sw2"]],
        "spanning_tree": {"root": "sw1"},
    }
    traffic = {"feed": {"group": "239.1.1.1", "senders": "n1", "receivers": ["n2", "n3"]}}
    expect = [{"deliver": "feed", "from": f"{window[0]}s", "until": f"{window[1]}s", "result": result}]
    _, plan = planned(network=network, traffic=traffic, timeline=timeline, expect=expect, duration="80s")
    assert refusals(plan)

    codes = {item.code for item in find_omitted_stp_effects(plan, History((), plan))}
    assert codes == ({AssumptionCode.COMPUTED_TREE} if is_withheld else set())
