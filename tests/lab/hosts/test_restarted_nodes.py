"""A switch sees the link of a node that restarts go and come: it forgets the node. The node joins anew."""

import textwrap

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all

pytestmark = pytest.mark.lab

SCENARIO = """\
scenario: a node restarts and its reports do not come through
source: RFC 4541 section 2.1.1 (4)
speed: 20
duration: 20s
network:
  {kind}: {{sw1: {{{switch}}}}}
  nodes: {{n: {{count: 2, on: sw1}}}}
traffic:
  one: {{group: 239.192.0.1, senders: n1, receivers: n, rate: 2/s}}
timeline:
  - {{at: 4s, silence: {{from: n2, to: sw1, only: igmp}}}}
  - {{at: 6s, restart_node: n2}}
expect:
  - {{switch: sw1, at: 3s, groups: {{239.192.0.1: n}}}}
  - {{switch: sw1, at: 15s, groups: {{239.192.0.1: n1}}}}
"""


WITHOUT_CARRIER = """\
scenario: a node restarts while its cable is out
source: made up
speed: 100
duration: 60s
network:
  subnet6: fd77::/64
  switches: {sw1: {profile: class-a}}
  nodes: {n: {count: 2, on: sw1}}
traffic:
  one: {group: "ff15::1", senders: n1, receivers: n2, source_specific: on, rate: 1/s}
timeline:
  - {at: 10s, link_down: n2}
  - {at: 20s, restart_node: n2}
  - {at: 30s, link_up: n2}
expect:
  - {deliver: one, from: 35s, until: 55s, result: all}
"""


def outcome_of(folder, text):
    path = folder / "restarted.scenario.yaml"
    path.write_text(textwrap.dedent(text), encoding="utf-8")
    (plan,) = build_all(path)
    with Pool(jobs=1) as pool:
        pool.submit("one", RunRequest(plan=plan, backend="netns", parent=folder / "runs"))
        outcome = pool.wait("one")
    assert outcome.error is None, outcome.error
    return outcome


@pytest.mark.parametrize(
    ("kind", "switch"),
    [
        ("switches", "profile: class-c"),
        ("bridges", ""),
        ("bridges", "emulated: on"),
    ],
)
def test_switch_flushes_entries_on_port_of_restarted_node(tmp_path, kind, switch):
    outcome = outcome_of(tmp_path, SCENARIO.format(kind=kind, switch=switch))
    assert outcome.status is Status.PASSED, [(one.expected, one.got) for one in outcome.verdicts]


def test_node_restarted_without_carrier_receives_requested_sources(tmp_path):
    outcome = outcome_of(tmp_path, WITHOUT_CARRIER)
    assert outcome.status is Status.PASSED, [(one.expected, one.got) for one in outcome.verdicts]
