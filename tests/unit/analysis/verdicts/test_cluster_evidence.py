"""A cluster expectation passes only if the records prove each of its parts, for each node."""

from dataclasses import replace
from itertools import permutations

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import (
    LOGGED_PAUSE,
    STALL,
    ClusterLink,
    ClusterStartFailed,
    HostDisturbance,
    StepExecuted,
    ToolCrashed,
)
from _mcast.analysis.verdicts.crashes import RING_MERGE, describe_failed_start
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.stalls import may_pass_through_stall
from tests.unit.analysis.verdicts.cluster_records import cluster, deliveries, ring, split, votes
from tests.unit.analysis.verdicts.recorded_runs import (
    DELAY,
    DROP,
    FAILED,
    INCONCLUSIVE,
    NODES,
    PASSED,
    lab_run,
    planned,
    verdict_of,
)


def link(at_s, host="n3", peer="n2", *, up):
    return ClusterLink(at_s=at_s, tool=1, host=host, peer=peer, link=0, up=up)


def pause_of_n3(from_s, until_s):
    """All nodes also pause for 4 s, so that the pause of n3 is neither the first nor the only one."""
    rest = deliveries(until_s, 100, NODES[2:]) if until_s < 100 else []
    return deliveries(1, 12) + deliveries(16, from_s) + deliveries(from_s, 100, NODES[:2]) + rest


LINKS = [link(0.5, *pair, up=True) for pair in permutations(NODES, 2)]
HEALTHY = ring(0.5) + deliveries(1, 100)
DEVICE = cluster("quorum_device: {on: idle, algorithm: lms}")


def status_of(parts, records, sections=None):
    return verdict_of(sections or cluster(), f"cluster: ring, at: 98s, {parts}", records).status


@pytest.mark.parametrize(
    ("parts", "records", "status"),
    [
        ("ring: whole, quorate: all, since: 5s, new_rings: 0, longest_pause: 9s", [DROP], PASSED),
        ("since: 5s, new_rings: {at_most: 1}", [ring(20)[-1], ring(30)[-1]], FAILED),
        ("ring: {n1: [n1, n2], n3: [n2, n3]}", split(20), FAILED),
        ("ring: split", split(98.0005), INCONCLUSIVE),
        ("ring: split", [*split(98.2), DELAY], INCONCLUSIVE),
        ("ring: split", [DELAY, DROP], FAILED),
        ("ring: {n1: n, n3: n3}", [DROP], FAILED),
        ("quorate: [n1, n2]", [DROP], FAILED),
        ("quorate: all", [*split(20), DROP], INCONCLUSIVE),
        ("ring: split, links: up", [], FAILED),
        ("longest_pause: 9s, fenced: n3", [], FAILED),
        ("links: up", [], INCONCLUSIVE),
        ("links: down", [], INCONCLUSIVE),
        ("links: up", LINKS, PASSED),
        ("links: up", [*LINKS, link(20, up=False), DELAY], FAILED),
        ("links: up", LINKS[:-1], FAILED),
        ("links: down", LINKS, FAILED),
        ("links: up", [*LINKS[:-1], link(98.0005, up=True)], INCONCLUSIVE),
    ],
)
def test_each_part_and_each_node_is_evaluated(parts, records, status):
    assert status_of(parts, HEALTHY + records) is status


@pytest.mark.parametrize(
    ("parts", "records"),
    [
        ("ring: split", HEALTHY + split(20)),
        ("ring: split, longest_pause: 9s", HEALTHY + split(20)),
        ("ring: {n1: n, n3: n3}", HEALTHY + ring(20, ("n3",))),
        ("since: 5s, new_rings: 3", HEALTHY + ring(20)),
        ("quorate: [n1, n2]", HEALTHY + split(20)),
        ("longest_pause: {at_least: 9s}", ring(0.5) + pause_of_n3(20, 40)),
        ("longest_pause: 9s, links: down", HEALTHY + LINKS[:-1]),
        ("device_vote: missing", HEALTHY + votes(1, 3)),
    ],
)
def test_drops_on_the_test_host_cannot_satisfy_an_expected_fault(parts, records):
    assert status_of(parts, records, DEVICE) is PASSED
    assert status_of(parts, [*records, DROP], DEVICE) is INCONCLUSIVE


@pytest.mark.parametrize(
    ("of_n3", "status"), [(votes(1, 5, ["n3"]), PASSED), (votes(1, 3, ["n3"]), FAILED), ([], INCONCLUSIVE)]
)
def test_each_node_must_report_the_vote_of_the_device(of_n3, status):
    assert status_of("device_vote: all", HEALTHY + votes(1, 5, NODES[:2]) + of_n3, DEVICE) is status


@pytest.mark.parametrize(
    ("parts", "period", "status"),
    [
        ("ring: whole, since: 5s, new_rings: 0", (20, 45), PASSED),
        ("ring: whole, since: 5s, new_rings: 0", (20, 55), FAILED),
        ("ring: whole, since: 5s, fenced: none", (20, 55), FAILED),
        ("ring: whole, since: 0s, new_rings: 3", (20, 55), FAILED),
        ("longest_pause: 9s", (20, 30), FAILED),
        ("since: 25s, longest_pause: 9s", (20, 30), FAILED),
        ("longest_pause: 9s", (94, 100), INCONCLUSIVE),
    ],
)
def test_later_pause_of_the_last_node_is_evaluated(parts, period, status):
    assert status_of(parts, ring(0.5) + pause_of_n3(*period)) is status


def test_link_must_come_up_again_after_a_reboot():
    sections = cluster(steps="{at: 10s, crash: n3}, {at: 20s, boot: n3}")
    again = [replace(record, at_s=21) for record in LINKS]
    assert status_of("links: up", HEALTHY + LINKS + again, sections) is PASSED
    assert status_of("links: up", HEALTHY + LINKS, sections) is FAILED


@pytest.mark.parametrize("part", [{"links_up": True}, {"device_votes": True}])
def test_cluster_without_links_or_a_device_cannot_prove_that_they_work(part):
    plan = planned("traffic: {ring: {corosync: n, transport: udpu}}", "cluster: ring, at: 98s, ring: whole")
    (verdict,) = judge(plan, lab_run(plan, HEALTHY + votes(1, 3)), [replace(plan.expectations[0], **part)])
    assert verdict.status is INCONCLUSIVE


def test_cluster_without_a_running_node_is_not_whole():
    plan = planned(
        cluster(steps="{at: 20s, crash: n1}, {at: 20s, crash: n2}, {at: 20s, crash: n3}"),
        "cluster: ring, at: 10s, ring: whole",
    )
    (verdict,) = judge(plan, lab_run(plan, HEALTHY), [replace(plan.expectations[0], at_s=30.0)])
    assert verdict.status is FAILED


def test_pauses_are_unknown_without_the_end_of_the_run():
    plan = planned(cluster(), "cluster: ring, at: 10s, longest_pause: 9s")
    records = lab_run(plan, HEALTHY + votes(99, 3))
    assert judge(plan, records)[0].status is PASSED
    assert judge(plan, records[:-1])[0].status is INCONCLUSIVE


@pytest.mark.parametrize(("index", "status"), [(0, FAILED), (1, PASSED)])
def test_only_the_named_cluster_is_evaluated(index, status):
    sections = "traffic: {other: {corosync: n, port: 6000}, ring: {corosync: n}}"
    tool = planned(sections, "cluster: ring, at: 98s, ring: whole").tools[index].number
    assert status_of("ring: whole", ring(0.5, tool=tool), sections) is status


@pytest.mark.parametrize(
    "records",
    [
        [replace(DROP, what="capture"), ToolCrashed(at_s=5, tool=1, host="n3", program="corosync", status=8)],
        [
            ClusterStartFailed(at_s=1, tool=1, host="n3", program=name, message="")
            for name in ("corosync", "sbd")
        ],
    ],
)
def test_earlier_harmless_record_does_not_hide_a_crash(records):
    assert status_of("ring: whole", HEALTHY + records[:1]) is PASSED
    assert status_of("ring: whole", HEALTHY + records) is INCONCLUSIVE


@pytest.mark.parametrize(("parts", "keys"), [("fenced: none", ""), ("ring: whole", ", tool: system")])
@pytest.mark.parametrize(("watchdog", "status"), [("5s", INCONCLUSIVE), ("35s", PASSED)])
def test_prediction_cannot_pass_if_sbd_conflicts_with_the_device(parts, keys, watchdog, status):
    sections = cluster(f"quorum_device: idle, fencing: {{policy: sbd, watchdog: {watchdog}{keys}}}")
    assert status_of(parts, HEALTHY + votes(1, 4), sections) is status


@pytest.mark.parametrize(
    ("transport", "records", "is_assumed"),
    [
        ("udp", split(20) + ring(40), True),
        ("udp", split(20) + ring(99), False),
        ("udp", ring(40), False),
        ("udpu", split(20) + ring(40), False),
    ],
)
def test_merge_of_multicast_rings_is_an_assumption(transport, records, is_assumed):
    sections = f"traffic: {{ring: {{corosync: n, transport: {transport}}}}}"
    verdict = verdict_of(sections, "cluster: ring, at: 90s, quorate: all", HEALTHY + records)
    assert any(item.parameter("subject") == RING_MERGE for item in verdict.assumptions) is is_assumed


def stall(late_s, what=STALL):
    return HostDisturbance(at_s=5.0, what=what, late_s=late_s, detail="a processor stalled")


def steps(*delays_s):
    return [
        StepExecuted(at_s=10.0 + 2 * index, text="a step", late_s=late_s)
        for index, late_s in enumerate(delays_s)
    ]


@pytest.mark.parametrize(
    ("tool", "records", "is_doubtful"),
    [
        ("", [], False),
        ("", [stall(0.3)], True),
        ("tool: system", [stall(0.3)], False),
        ("tool: system", [stall(0.3, LOGGED_PAUSE)], True),
        ("tool: system", [stall(9)], True),
        ("tool: system", steps(0, 1.2, 0), True),
        ("tool: system", steps(0, 1.2, 0.6), False),
    ],
)
def test_stall_that_can_break_a_ring_or_shorten_a_fault_puts_a_pass_in_doubt(tool, records, is_doubtful):
    plan = planned(f"traffic: {{ring: {{corosync: n, {tool}}}}}", "cluster: ring, at: 98s, ring: split")
    assert may_pass_through_stall(History(lab_run(plan, [stall(0.1), *records]), plan)) is is_doubtful


@pytest.mark.parametrize(("period", "quoted"), [((0, 5), []), ((15, 25), ["n3"]), ((25, 99), [])])
def test_failed_start_is_found_only_in_its_own_period(period, quoted):
    plan = planned(cluster(), "cluster: ring, at: 98s, ring: whole")
    failures = [
        ClusterStartFailed(at_s=at_s, tool=1, host=host, message="error")
        for at_s, host in ((10, "n1"), (20, "n3"))
    ]
    clause = describe_failed_start(History(lab_run(plan, failures), plan), *period)
    assert [node for node in NODES if node in clause] == quoted


def test_ring_of_another_cluster_does_not_prevent_fencing():
    sections = "traffic: {ring: {corosync: n, fencing: proxmox}, other: {corosync: n, port: 6000}}"
    other = planned(sections, "cluster: ring, at: 98s, ring: whole").tools[1].number
    assert status_of("fenced: none", HEALTHY + split(10) + ring(11), sections) is PASSED
    assert status_of("fenced: none", HEALTHY + split(10) + ring(11, tool=other), sections) is FAILED
