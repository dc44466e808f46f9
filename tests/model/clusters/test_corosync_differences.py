"""Behaviour of the installed corosync that the built-in cluster node lacks."""

from dataclasses import replace

import pytest

from _mcast.analysis.observations.cluster_startup import count_startup_messages
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import ClusterFormed
from _mcast.analysis.verdicts.crashes import RING_MERGE
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all

HEAD = """\
scenario: Clusters on one switch
source: a test
duration: 30s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {a: {count: 3, on: sw1}, b: {count: 2, on: sw1}}
expect:
  - {cluster: ring, at: 29s, ring: whole}
traffic:
"""
SPLIT = "{at: 3s, partition: a3}"


def plan_of(folder, *lines):
    path = folder / "case.scenario.yaml"
    path.write_text(HEAD + "\n".join(lines))
    return build_all(path)[0]


@pytest.mark.parametrize(
    ("transport", "steps", "is_assumed"),
    [
        ("udp", SPLIT + ", {at: 18s, heal: a3}", True),
        ("udpu", SPLIT + ", {at: 18s, heal: a3}", False),
        ("udp", SPLIT, False),
        ("udp", "{at: 3s, crash: a3}, {at: 18s, boot: a3}", False),
    ],
)
def test_abort_is_an_assumption_only_after_multicast_rings_merge(tmp_path, transport, steps, is_assumed):
    plan = plan_of(tmp_path, f"  ring: {{corosync: a, transport: {transport}}}", f"timeline: [{steps}]")

    subjects = [assumption.parameter("subject") for assumption in predict(plan).outcome.assumptions]

    assert (RING_MERGE in subjects) is is_assumed


@pytest.mark.parametrize(("port", "count"), [(5405, 1), (5407, 0)])
def test_clusters_on_the_same_group_and_port_are_assumed_to_have_separate_keys(tmp_path, port, count):
    plan = plan_of(tmp_path, "  ring: {corosync: a}", f"  other: {{corosync: b, port: {port}}}")

    assert [item.code for item in plan.assumptions].count(AssumptionCode.CLUSTER_SETTING) == count


@pytest.mark.parametrize(
    ("was_alone", "together_s", "count"), [(False, 3.1, 3), (False, 20, 3), (True, 3.1, 0)]
)
def test_messages_before_the_first_ring_are_excused_for_one_token_timeout(
    tmp_path, was_alone, together_s, count
):
    plan = plan_of(tmp_path, "  ring: {corosync: b, tool: system, transport: udpu, token: 3s, messages: 1/s}")
    (tool,) = plan.tools
    rings = [
        ClusterFormed(at_s=together_s, tool=tool.number, host=host, ring="1.9", members=tool.hosts)
        for host in tool.hosts
    ]
    if was_alone:
        rings[:0] = [replace(ring, at_s=0.1, members=(ring.host,)) for ring in rings]

    assert count_startup_messages(History(rings, plan), tool.number, "b1", "b2") == count
