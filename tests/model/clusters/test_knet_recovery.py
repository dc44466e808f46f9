"""The return of kronosnet links after a fault. The expected times were measured with corosync 3.1.7."""

import pytest

from _mcast.analysis.observations.model import ClusterFormed, ClusterLink
from _mcast.analysis.verdicts.availability import Availability
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner.predict import predict
from _mcast.scenario.loader import load
from _mcast.verdict.counterexamples import is_counterexample
from support.scenarios.predicted import history_of, plan_of, records_of
from tests.unit.review.small_runs import reviewed_outcome


def cluster(tmp_path, steps, *, nodes=3, token="5s", duration_s=90, expect="ring: whole"):
    text = f"""
        scenario: A cluster
        duration: {duration_s}s
        network:
          switches: {{sw1: {{profile: unmanaged}}}}
          nodes: {{n: {{count: {nodes}, on: sw1}}}}
        traffic: {{c: {{corosync: n, transport: knet, messages: 1/s, token: {token}}}}}
        timeline: [{steps}]
        expect: [{{cluster: c, at: {duration_s}s, {expect}}}]
    """
    return plan_of(tmp_path, text)


def rings_of(plan, node):
    return [item for item in records_of(plan) if isinstance(item, ClusterFormed) and item.host == node]


def lost_address(from_s, until_s):
    return f"{{at: {from_s}s, remove_address: n2}}, {{at: {until_s}s, add_address: n2}}"


@pytest.mark.parametrize(
    ("steps", "nodes", "whole_s"),
    [
        (lost_address(32, 45), 3, 78.5),
        (lost_address(24, 45), 3, 49.0),
        ("{at: 32s, interface_down: n1}, {at: 42s, interface_up: n1}", 4, 105.6),
    ],
)
def test_links_return_one_at_a_time_only_after_a_failed_mtu_probe(tmp_path, steps, nodes, whole_s):
    last = rings_of(cluster(tmp_path, steps, nodes=nodes, duration_s=110), "n1")[-1]
    assert len(last.members) == nodes
    assert last.at_s == pytest.approx(whole_s, abs=1)


def test_resumed_node_takes_its_own_links_down(tmp_path):
    steps = "{at: 80s, pause: n2}, {at: 106s, resume: n2}"
    records = records_of(cluster(tmp_path, steps, token="39100ms", duration_s=130))
    changes = [item for item in records if isinstance(item, ClusterLink) and item.at_s > 80]
    own = [item for item in changes if (item.host, item.peer) == ("n2", "n1")]
    assert [item.up for item in own] == [False, True]
    assert [item.at_s for item in own] == pytest.approx([106.0, 125.8], abs=0.5)


def test_peers_count_the_pings_that_were_queued_during_a_long_pause(tmp_path):
    steps = "{at: 15s, pause: n4}, {at: 115s, resume: n4}"
    last = rings_of(cluster(tmp_path, steps, nodes=5, token="4950ms", duration_s=125), "n1")[-1]
    assert len(last.members) == 5
    assert last.at_s == pytest.approx(117.9, abs=0.5)


def test_cause_of_a_late_return_describes_the_time_of_the_check(tmp_path):
    plan = cluster(tmp_path, lost_address(32, 45), duration_s=60)
    (verdict,) = judge(plan, records_of(plan))
    assert verdict.status is Status.FAILED
    assert "usable since 45.0 s" in verdict.cause
    assert "path MTU probe" in verdict.cause


def two_outages(up_s):
    return f"{{at: 15s, link_down: n3}}, {{at: 30s, link_up: n3}}, {{at: {30 + up_s}s, link_down: n3}}"


@pytest.mark.parametrize(
    ("steps", "duration_s", "expect", "subjects"),
    [
        (lost_address(35, 45), 60, "ring: whole", []),
        (lost_address(34, 45), 60, "ring: whole", ["mtu-probe"]),
        (lost_address(32, 45), 110, "ring: whole", []),
        (two_outages(1), 40, "ring: split", ["flapping-link"]),
        (two_outages(9), 53, "ring: split", []),
        (two_outages(1), 55, "ring: split", []),
    ],
)
def test_pass_is_withheld_only_while_a_race_decides_the_return(tmp_path, steps, duration_s, expect, subjects):
    plan = cluster(tmp_path, steps, duration_s=duration_s, expect=expect)
    prediction = predict(plan)
    assert prediction.outcome.verdicts[0].status is Status.PASSED
    outcome = reviewed_outcome(prediction, load(plan.file).variants[0])
    findings = [item for item in outcome.assumptions if item.code is AssumptionCode.BUILT_IN_PROGRAM]
    assert [item.parameter("subject") for item in findings if is_counterexample(item)] == subjects


def test_majority_keeps_some_of_its_rings_in_a_partial_partition(tmp_path):
    plan = cluster(tmp_path, "{at: 13s, partition: {between: [n2, [n1, n5]]}}", nodes=5, duration_s=120)
    pauses = Availability(history_of(plan), plan.tools[0]).pauses["n3"]
    assert len([pause for pause in pauses if pause[0] > 20]) > 2
