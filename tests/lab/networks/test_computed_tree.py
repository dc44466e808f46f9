"""A lab with a computed spanning tree gives no pass that depends on the STP of a Linux bridge."""

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from multicast_harness import run_scenario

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
