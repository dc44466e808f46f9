"""A lab with a computed spanning tree gives no pass that depends on the STP of a Linux bridge."""

import shutil
import sys

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from multicast_harness import open_lab, run_scenario
from support.scenarios import feed

pytestmark = pytest.mark.lab

# With "native: on", sw1 already prunes when its ports forward at 45 s, so the members lose datagrams.
SCENARIO = """\
scenario: A restarted bridge learns the querier before its ports forward
source: a test
speed: 10
network:
  switches:
    sw1: {{profile: linux-bridge, stp: {{mode: stp}}}}
    sw2: {{profile: linux-bridge, stp: {{mode: stp}}, querier: on}}
  nodes: {{n: {{count: 4, on: sw1}}}}
  links: [[sw1, sw2]]
  spanning_tree: {{root: sw1}}
traffic: {{feed: {{group: 239.1.1.1, senders: n1, receivers: n}}}}
timeline: [{{at: 15s, restart_switch: sw1}}]
expect: [{{deliver: feed, from: {from_s}s, until: {until_s}s, result: all}}]
"""


@pytest.mark.parametrize(("from_s", "codes"), [(47, {AssumptionCode.COMPUTED_TREE}), (70, set())])
def test_pass_is_withheld_only_if_it_needs_a_bridge_that_floods(tmp_path, from_s, codes):
    path = tmp_path / "restart.scenario.yaml"
    path.write_text(SCENARIO.format(from_s=from_s, until_s=from_s + 7), encoding="utf-8")
    outcome = run_scenario(path, backend="netns", folder=tmp_path)

    assert outcome.status is Status.PASSED
    assert {item.code for item in outcome.counterexamples} == codes


NETWORK = """\
scenario: Programs on a restarted bridge
source: a test
network:
  ipv6: on
  switches:
    sw1: {profile: linux-bridge, stp: {mode: stp}}
    sw2: {profile: linux-bridge, stp: {mode: stp}, querier: on}
  nodes: {n: {count: 2, on: sw1}}
  links: [[sw1, sw2]]
  spanning_tree: {root: sw1}
"""
PROGRAMS = """\
duration: 60s
programs:
  sender: {{on: n1, run: [{python}, -IS, feed.py, send, --interface, eth0, --group, "{group}"]}}
  receiver: {{on: n2, run: [{python}, -IS, feed.py, bind, join, read, --group, "{group}"]}}
timeline: [{timeline}]
expect: [{{prints: receiver, line: got, from: 46s, until: 48s}}]
"""
RESTART = "{at: 15s, restart_switch: sw1}"


@pytest.mark.slow
@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize(
    ("group", "timeline", "is_withheld"),
    [
        ("239.1.2.3", RESTART, True),
        ("ff15::1", RESTART, True),
        ("ff15::1", "", False),
        ("224.0.0.251", RESTART, False),
        ("239.1.2.3", "", False),
    ],
)
def test_pass_is_withheld_only_if_programs_would_receive_less(tmp_path, group, timeline, is_withheld):
    shutil.copy(feed.__file__, tmp_path)
    path = tmp_path / "programs.scenario.yaml"
    programs = PROGRAMS.format(python=sys.executable, group=group, timeline=timeline)
    path.write_text(NETWORK + programs, encoding="utf-8")
    outcome = run_scenario(path, backend="virtual", folder=tmp_path, allow_programs=True)

    assert outcome.status is Status.PASSED
    codes = {item.code for item in outcome.counterexamples}
    assert codes == ({AssumptionCode.COMPUTED_TREE} if is_withheld else set())


@pytest.mark.slow
@pytest.mark.usefixtures("kernel")
def test_python_test_is_withheld_once_its_programs_would_receive_less(tmp_path):
    shutil.copy(feed.__file__, tmp_path)
    path = tmp_path / "network.scenario.yaml"
    path.write_text(NETWORK, encoding="utf-8")
    with open_lab(path, backend="virtual", directory=tmp_path, folder=tmp_path) as lab:
        lab.nodes["n2"].start(sys.executable, "-IS", "feed.py", "bind", "join", "read")
        lab.nodes["n1"].start(sys.executable, "-IS", "feed.py", "send")
        lab.sleep(15)
        assert not lab.counterexamples
        lab.do(restart_switch="sw1")
        lab.sleep(45)
        (finding,) = lab.counterexamples
        assert finding.code is AssumptionCode.COMPUTED_TREE
        lab._session.raised.add(finding)  # the plugin would otherwise fail this test too
