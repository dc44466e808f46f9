"""The name of a node's default interface, such as n1.eth0, is accepted wherever the node's name is."""

import pytest

from _mcast.errors import ScenarioError
from _mcast.plan.serialize.text import describe
from support.scenarios.predicted import plan_of

HEAD = """\
scenario: Multihomed nodes
source: a test
duration: 60s
network:
  switches: {sw: {count: 2, profile: class-d}}
  nodes:
    n: {count: 3, querier: on, nics: {eth0: {on: sw1}, eth1: {on: sw2}}}
"""
STREAM = "traffic: {data: {group: 239.1.1.1}}\n"
STEPS = [
    "silence: {between: [NODE, sw1]}",
    "link_down: NODE",
    "link_down: [sw1, NODE]",
    "stop_querier: NODE",
    "leave: {node: NODE, stream: data}",
    "forge: {node: NODE, leave: {group: 239.1.1.1}}",
]
TOOLS = [
    "ssmping: n2, server: NODE",
    "mcfirst: n2, group: 232.1.1.1, port: 5000, source: NODE",
    "corosync: n, starts: {NODE: 5s}",
    "corosync: n, votes: {NODE: 2}",
    "corosync: n, except: {NODE: {port: 5407}}",
    "corosync: [NODE, n2], auto_tie_breaker: [NODE]",
]
EXPECTATIONS = ["router: NODE, at: 10s, querier: none", "queries: n2, source: NODE, count: 1"]


@pytest.mark.parametrize(
    "body",
    [
        *(f"{STREAM}timeline: [{{at: 5s, {step}}}]" for step in STEPS),
        *(f"traffic: {{probe: {{{tool}}}}}" for tool in TOOLS),
        *(f"{STREAM}expect: [{{{expectation}}}]" for expectation in EXPECTATIONS),
    ],
)
def test_default_interface_gives_the_same_plan_as_the_node(tmp_path, body):
    by_node = plan_of(tmp_path, HEAD + body.replace("NODE", "n1"))
    by_interface = plan_of(tmp_path, HEAD + body.replace("NODE", "n1.eth0"))
    # The text of a step or expectation repeats the name from the scenario file.
    assert describe(by_interface).replace("n1.eth0", "n1") == describe(by_node)
    assert by_interface.tools == by_node.tools


def test_restart_of_the_default_interface_leaves_the_other_interface_running(tmp_path):
    plan = plan_of(tmp_path, f"{HEAD}{STREAM}timeline: [{{at: 5s, restart_node: n1.eth0}}]")
    assert [action.target for action in plan.actions] == ["n1"]


def test_power_step_rejects_the_default_interface(tmp_path):
    with pytest.raises(ScenarioError, match=r"n1\.eth0 is an interface; specify the host, n1"):
        plan_of(tmp_path, f"{HEAD}{STREAM}timeline: [{{at: 5s, crash: n1.eth0}}]")
