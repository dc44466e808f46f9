"""Ring membership is evaluated on every node of a cluster."""

import pytest
from factory import run
from multicast_harness.analysis.observations.model import ClusterFormed
from multicast_harness.analysis.verdicts.judge import Status, judge
from multicast_harness.plan.build import build
from multicast_harness.scenario.loader import load

SCENARIO = """\
scenario: A cluster of three nodes
source: this test
duration: 20s
network:
  switches: {sw1: {profile: class-c}}
  nodes: {n: {count: 3, on: sw1}}
traffic: {ring: {corosync: all, cluster_name: pve}}
expect: [{cluster: ring, at: 10s, ring: whole}]
"""
ALL = ("n1", "n2", "n3")


@pytest.mark.parametrize(
    ("rings", "status"),
    [
        ({"n1": ALL, "n2": ALL, "n3": ALL}, Status.PASSED),
        ({"n1": ALL, "n2": ALL, "n3": ("n3",)}, Status.FAILED),
        ({"n1": ALL, "n2": ("n2", "n3"), "n3": ("n2", "n3")}, Status.FAILED),
        ({"n1": ALL, "n2": ALL}, Status.FAILED),
    ],
)
def test_the_ring_is_whole_only_if_every_node_sees_all_members(tmp_path, rings, status):
    path = tmp_path / "cluster.scenario.yaml"
    path.write_text(SCENARIO, "utf-8")
    plan = build(load(path).variants[0])
    formed = [
        ClusterFormed(at_s=1.0, tool=plan.tools[0].number, host=host, ring="1.4", members=members)
        for host, members in rings.items()
    ]
    (verdict,) = judge(plan, run(plan, formed))
    assert verdict.status is status
    assert ("is split at 10.0 s" in verdict.conclusion) is (status is Status.FAILED)
