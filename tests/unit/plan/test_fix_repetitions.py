"""Each step or link that a fix repeats stands for only one step or link of its fault."""

from pathlib import Path

import pytest

from _mcast.plan.fix_changes import plan_experiments
from _mcast.plan.replaced_values import find_lost_parts
from _mcast.scenario.loader import load
from _mcast.scenario.source import parse, to_data
from support.tables import row

SCENARIO = """\
scenario: A fix that omits a step
duration: 10s
network: {switches: {sw: {profile: unmanaged}}, nodes: {n: {count: 3, on: sw}}}
traffic: {feed: {group: 239.1.1.1}}
expect: [{deliver: feed, result: all}]
variants:
  broken: {role: fault, timeline: [{at: 1s, name: pull, link_down: n1}, {at: 2s, name: other, link_down: n2}]}
  fixed: {role: fix, timeline: [STEP, {at: 3s, name: repair, link_up: n1}]}
"""


@pytest.mark.parametrize(
    ("step", "names"),
    [
        row("a repeated step occurs once", "{at: 1s, name: own, link_down: n1}", ["own", "other", "repair"]),
        row(
            "another time makes another step",
            "{at: 2s, name: own, link_down: n1}",
            ["pull", "other", "own", "repair"],
        ),
    ],
)
def test_combination_has_the_steps_of_the_fault_and_of_the_fix(step, names):
    fix = load(Path("a.scenario.yaml"), text=SCENARIO.replace("STEP", step)).variant("fixed")
    (experiment,) = plan_experiments(fix)
    assert [step.name for step in experiment.combined.scenario.timeline] == names


@pytest.mark.parametrize(
    ("second", "lost"),
    [
        row("both links are revised", "{between: [a, b], mtu: 9000}", []),
        row("the second link loses its MTU", "[a, b]", [1400]),
    ],
)
def test_revised_link_replaces_only_one_of_two_parallel_links(second, lost):
    old = parse("[{between: [a, b], mtu: 1300}, {between: [a, b], mtu: 1400}]", Path("old"))
    new = parse(f"[{{between: [a, b], mtu: 9000}}, {second}]", Path("new"))
    assert [to_data(link)["mtu"] for link in find_lost_parts(("network", "links"), old, new)] == lost
