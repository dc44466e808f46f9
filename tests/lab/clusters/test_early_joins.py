"""Switches learn the members of a cluster before its first ring forms, even at high speeds."""

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
]

SCENARIO = """\
scenario: The first reports separate the nodes of two switches without a querier
source: this test
speed: 100
duration: 30s
network:
  switches: {east: {profile: cisco-catalyst}, west: {profile: cisco-catalyst}}
  nodes: {e1: {on: east}, e2: {on: east}, w: {count: 2, on: west}}
  links: chain
traffic: {ring: {corosync: all, cluster_name: pve}}
variants:
  at-once:
    about: The nodes start with the scenario.
    expect: [{cluster: ring, at: 20s, ring: split, quorate: none}]
  later:
    about: The nodes start later.
    traffic: {ring: {start: 5s}}
    expect: [{cluster: ring, at: 20s, ring: split, quorate: none}]
  impaired:
    about: The reports of e1 are lost on its link.
    network: {nodes: {e1: {impair: {loss: 100%, only: igmp}}}}
    expect: [{switch: east, at: 20s, groups: {239.192.3.20: e2}}]
  silenced:
    about: A step at the start drops the reports of e1.
    timeline: [{at: 0s, silence: {from: e1, to: east, only: igmp}}]
    expect: [{switch: east, at: 20s, groups: {239.192.3.20: e2}}]
"""


@pytest.mark.parametrize("variant", ["at-once", "later", "impaired", "silenced"])
def test_the_first_reports_take_effect_when_the_nodes_start(tmp_path, variant):
    path = tmp_path / "early.scenario.yaml"
    path.write_text(SCENARIO, encoding="utf-8")
    (plan,) = (plan for plan in build_all(path) if plan.variant == variant)
    with Pool(jobs=1) as pool:
        pool.submit("early", RunRequest(plan=plan, backend="netns", parent=tmp_path))
        outcome = pool.wait("early")
    assert outcome.status is Status.PASSED, (outcome.error, [verdict.got for verdict in outcome.verdicts])
