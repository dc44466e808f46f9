"""The predicted quorum after a sequence of steps, and its agreement with the model."""

import json
import random
from dataclasses import replace

import pytest

from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build
from _mcast.testing.trial import trial_scenario
from _mcast_site.changes.change_check.cluster_trials import measure_cluster
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.rollouts.procedures.ordering.search import Goal, OrderSearch
from support.sites.generated_sites import (
    QUORUM_DEVICE,
    VLAN,
    Site,
    Uplink,
    harmful_steps,
    parser_for,
    perform_all,
)

TWO = {"n1": "ash", "n2": "fir"}
FOUR = {"n1": "ash", "n2": "ash", "n3": "fir", "n4": "fir"}
CUT = (Uplink(allowed="1"), Uplink())
STEP_S = 60


def quorate_after(parser, *lines):
    return sorted(Assessment(perform_all(parser, *lines)[-1].after).membership.quorate)


@pytest.mark.parametrize(
    ("nodes", "quorum", "lines", "quorate"),
    [
        (TWO, "two_node: 1", ["stop corosync on n2"], ["n1"]),
        (TWO, "two_node: 1", ["stop corosync on all", "start corosync on n1"], []),
        (TWO, "two_node: 1\nwait_for_all: 0", ["stop corosync on all", "start corosync on n1"], ["n1"]),
        (TWO, "two_node: 1", ["stop corosync on n2", "restart corosync on n1"], []),
        (TWO, QUORUM_DEVICE, ["stop corosync on n1"], ["n2"]),
        (TWO, QUORUM_DEVICE, ["power off fir"], []),
        (FOUR, "last_man_standing: 1", ["stop corosync on n4", "stop corosync on n3"], ["n1", "n2"]),
        (FOUR, "last_man_standing: 1", ["stop corosync on n3 n4"], []),
        (FOUR, "auto_tie_breaker: 1", ["stop corosync on n3 n4"], ["n1", "n2"]),
        (FOUR, "auto_tie_breaker: 1", ["stop corosync on n1 n2"], []),
    ],
)
def test_quorum_depends_on_the_earlier_steps(tmp_path, nodes, quorum, lines, quorate):
    assert quorate_after(parser_for(tmp_path, Site(nodes=nodes, quorum=quorum)), *lines) == quorate


def test_reload_lowers_the_expected_votes(tmp_path):
    old = Site(nodes=FOUR, bridge=True)
    parser = parser_for(tmp_path, old, replace(old, nodes=Site().nodes, version=2))

    assert quorate_after(parser, "stop corosync on n4", "stop corosync on n3") == []
    assert quorate_after(parser, "stop corosync on n4", "apply corosync.conf", "stop corosync on n3")


def test_reload_starts_a_new_quorum_device(tmp_path):
    old = Site(nodes=TWO, bridge=True)
    parser = parser_for(tmp_path, old, replace(old, quorum=QUORUM_DEVICE, version=2))

    assert quorate_after(parser, "apply fir", "apply corosync.conf", "stop corosync on n1") == ["n2"]


@pytest.mark.parametrize("quorum", ["two_node: 1", QUORUM_DEVICE])
def test_node_of_a_pair_restarts_safely(tmp_path, quorum):
    parser = parser_for(tmp_path, Site(nodes=TWO, quorum=quorum))

    assert harmful_steps(perform_all(parser, "restart n2")) == []


def test_two_passive_lacp_ends_need_the_right_order(tmp_path):
    old = Site(uplinks=(Uplink(mode="active"), Uplink(mode="passive")))
    parser = parser_for(tmp_path, old, replace(old, uplinks=old.uplinks[::-1]))

    order = OrderSearch(parser, Goal.of(parser.new)).run(parser.old)

    assert harmful_steps(perform_all(parser, "apply ash", "apply fir")) == [1]
    assert [each.step.text for each in order.transitions] == ["apply fir", "apply ash"]


def test_step_in_a_broken_cluster_is_safe_unless_a_node_loses_quorum(tmp_path):
    parser = parser_for(tmp_path, Site(uplinks=CUT), Site())

    assert harmful_steps(perform_all(parser, "restart corosync on n3", "apply ash")) == []
    assert harmful_steps(perform_all(parser, "restart corosync on n1")) == [1]


def generate_uplink(rng):
    return Uplink(
        mode=rng.choice(["active", "passive", "passive", "on"]),
        allowed=rng.choice([f"1,{VLAN}"] * 5 + ["1"]),
        native=rng.choice([1] * 5 + [VLAN]),
    )


def generate(rng):
    """Return a site, the same site with other uplink settings, and some nodes to stop and start in turn."""
    size = rng.randint(2, 5)
    nodes = {f"n{number}": "ash" if number % 2 else "fir" for number in range(1, size + 1)}
    options = ["", "wait_for_all: 1", "last_man_standing: 1\nwait_for_all: 1", "auto_tie_breaker: 1"]
    if size == 2:
        options = ["two_node: 1", "two_node: 1\nwait_for_all: 0", "auto_tie_breaker: 1"]
    if size % 2 == 0:
        options.append(QUORUM_DEVICE)
    uplinks = generate_uplink(rng), generate_uplink(rng)
    old = Site(nodes=nodes, quorum=rng.choice(options))
    return old, replace(old, uplinks=uplinks), rng.choices(list(nodes), k=rng.randint(1, 4))


def model_network(site):
    """Return the network of a site, written independently of the importer."""
    switches = {}
    for name, uplink in zip(("ash", "fir"), site.uplinks, strict=True):
        channel = {"mode": "trunk", "vlans": uplink.allowed, "native": uplink.native, "members": ["g1", "g2"]}
        channel["lacp"] = "off" if uplink.mode == "on" else uplink.mode
        switches[name] = {"snooping": False, "vlans": {"1": {}, str(VLAN): {}}, "ports": {"po1": channel}}
    nodes = {}
    for number, (node, switch) in enumerate(site.nodes.items(), 1):
        nodes[node] = {"on": switch, "vlan": VLAN, "address": f"10.0.0.{number}"}
    nodes["qnetd"] = {"on": "fir", "vlan": VLAN, "address": "10.0.0.99"}
    network = {
        "subnet": "10.0.0.0/24",
        "switches": switches,
        "links": [["ash:po1", "fir:po1"]],
        "nodes": nodes,
    }
    return f"network: {json.dumps(network)}"


def model_result(site, timeline):
    cluster = {"corosync": list(site.nodes), "config": site.corosync_conf}
    if "device" in site.quorum:
        cluster["quorum_device"] = {"on": "qnetd"}
    duration_s = STEP_S * (len(timeline) + 1)
    steps = [{"at": f"{STEP_S * number}s", **step} for number, step in enumerate(timeline, 1)]
    scenario = trial_scenario(model_network(site), {"ring": cluster}, steps, duration_s=duration_s)
    return measure_cluster(predict(build(scenario)))


@pytest.mark.parametrize(
    "seed",
    [*range(4), *(pytest.param(n, marks=[pytest.mark.slow, pytest.mark.sweep(6)]) for n in range(4, 24))],
)
def test_needs_agree_with_the_model(tmp_path, seed):
    old, new, toggled = generate(random.Random(seed))
    parser = parser_for(tmp_path, old, new)
    is_connected = model_result(new, []).is_whole
    lines, timeline, stopped = [], [], set()
    if not is_connected:
        lines.append("apply ash fir")
        timeline.append({"silence": {"between": ["ash", "fir"]}})
    for node in toggled:
        verb = "start" if node in stopped else "stop"
        stopped ^= {node}
        lines.append(f"{verb} corosync on {node}")
        timeline.append({f"{verb}_corosync": node})

    assert (len(Assessment(parser.new).membership.partitions) == 1) == is_connected
    assert quorate_after(parser, *lines) == sorted(model_result(old, timeline).quorate)
