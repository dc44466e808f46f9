"""One faulty pair, period or table entry fails an expectation, even if it is not the first."""

from dataclasses import replace

import pytest

from _mcast.analysis.observations.model import (
    Arrived,
    HostDisturbance,
    Membership,
    Queried,
    Sent,
    StepExecuted,
)
from _mcast.analysis.verdicts.judge import judge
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

STREAM = "traffic: {ring: {group: 239.1.1.1, rate: 1/s, senders: n, receivers: n}}"
STEP = StepExecuted(at_s=10.0, text="a step that divides the evaluated datagrams into two ranges")
REJOIN = [Membership(at_s=at_s, node="n3", stream=1, joined=at_s > 11) for at_s in (10.5, 12.5)]
MATRIX = "deliver: ring, result: {matrix: {n1: [n2, n3], n2: [n1, n3]}}"


def arrivals(first, end, sender="n2", hosts=("n3",), flooded=()):
    return Arrived(
        at_s=first, stream=1, sender=sender, sequence=first, count=end - first, hosts=hosts, flooded=flooded
    )


def sent(sender, error=""):
    return Sent(at_s=99.0, stream=1, sender=sender, first=0, count=100, error=error)


FROM_N1 = (sent("n1"), arrivals(0, 100, "n1", ("n2", "n3")))
OTHER_PAIRS = (*FROM_N1, sent("n2"), arrivals(0, 100, hosts=("n1",)))
COMPLETE = arrivals(0, 100)
WITH_GAP = (arrivals(0, 50), arrivals(60, 100))


@pytest.mark.parametrize(
    ("expectation", "records", "status"),
    [
        ("deliver: ring, result: all, duplicates: 0", [COMPLETE, STEP], PASSED),
        ("deliver: ring, result: all", [*WITH_GAP, STEP], FAILED),
        ("deliver: ring, result: all, duplicates: 0", [COMPLETE, arrivals(50, 51), DROP], FAILED),
        ("deliver: ring, result: all, duplicates: 1", [COMPLETE, arrivals(5, 6, hosts=("n1",))], FAILED),
        (
            "deliver: ring, to: n3, result: {loss: {at_most: 20%}}, duplicates: {at_least: 1}",
            WITH_GAP,
            FAILED,
        ),
        (
            "deliver: ring, to: idle, result: none",
            [STEP, arrivals(50, 51, hosts=(), flooded=("idle",))],
            FAILED,
        ),
        ("deliver: ring, to: n3, result: none", [replace(DROP, host="n1")], PASSED),
        ("deliver: ring, to: n3, result: none", [replace(DROP, host="n1"), DROP], INCONCLUSIVE),
        ("silence: ring, at_most: 2s", [COMPLETE, *REJOIN, DROP], PASSED),
        ("silence: ring, at_most: 2s", [*WITH_GAP, *REJOIN], FAILED),
        ("silence: ring, at_most: 2s", [arrivals(0, 100, hosts=(), flooded=("n3",))], FAILED),
        ("silence: ring, at_most: 10.8s", [*WITH_GAP, DELAY], INCONCLUSIVE),
        ("silence: ring, to: n3, at_least: 5s", WITH_GAP, PASSED),
        ("silence: ring, to: n3, at_least: 5s", [*WITH_GAP, DROP], INCONCLUSIVE),
        (
            "silence: ring, to: [n3, idle], at_least: 5s",
            [arrivals(0, 100, hosts=(), flooded=("idle",))],
            FAILED,
        ),
        (
            "silence: ring, to: n3, at_most: 2s",
            [REJOIN[0], arrivals(0, 11), arrivals(11, 100, hosts=(), flooded=("n3",))],
            FAILED,
        ),
    ],
)
def test_last_receiver_decides_the_verdict(expectation, records, status):
    assert verdict_of(STREAM, f"{expectation}, senders: n2", [*OTHER_PAIRS, *records]).status is status


@pytest.mark.parametrize(("hosts", "status"), [(("n1", "n3"), PASSED), (("n1",), FAILED)])
def test_each_listed_pair_of_a_matrix_needs_its_duplicates(hosts, status):
    records = [*OTHER_PAIRS, COMPLETE, arrivals(5, 6, "n1", ("n2", "n3")), arrivals(5, 6, hosts=hosts)]
    assert verdict_of(STREAM, f"{MATRIX}, duplicates: 1", records).status is status


@pytest.mark.parametrize(
    ("expectation", "records", "status"),
    [
        (MATRIX, FROM_N1, INCONCLUSIVE),
        (MATRIX, [sent("n2", "Operation not permitted")], FAILED),
        ("deliver: ring, result: {matrix: {n1: none}}", [], INCONCLUSIVE),
        ("heals: ring, after: 5s, within: 1s", FROM_N1, INCONCLUSIVE),
        ("stops: ring, between: [45s, 55s]", [sent("n1"), arrivals(0, 50, "n1", ("n2", "n3"))], INCONCLUSIVE),
    ],
)
def test_sender_that_sends_nothing_prevents_a_pass(expectation, records, status):
    assert verdict_of(STREAM, expectation, records).status is status


@pytest.mark.parametrize("disturbance", [DROP, HostDisturbance(at_s=2.0, what="aborted", host="n3")])
def test_later_disturbance_of_any_receiver_prevents_a_pass(disturbance):
    records = [*map(sent, NODES), DELAY]
    assert verdict_of(STREAM, "deliver: ring, result: none", records).status is PASSED
    assert verdict_of(STREAM, "deliver: ring, result: none", [*records, disturbance]).status is INCONCLUSIVE


@pytest.mark.parametrize(("ports", "status"), [("none", PASSED), ("n1", FAILED)])
def test_each_group_of_a_table_is_compared(ports, status):
    expectation = f"switch: sw1, at: 5s, groups: {{239.1.1.1: none, 239.1.1.2: {ports}}}"
    assert verdict_of(STREAM, expectation, []).status is status


@pytest.mark.parametrize(
    ("count", "times_s", "disturbance", "status"),
    [
        ("{at_least: 1}", (15, 15), DROP, PASSED),
        ("1", (15, 15), DROP, INCONCLUSIVE),
        ("1", (9.8, 9.8), DELAY, INCONCLUSIVE),
        ("1", (9.9995, 5), DELAY, FAILED),
    ],
)
def test_host_load_affects_a_query_count_only_if_it_can_change_the_result(
    count, times_s, disturbance, status
):
    queries = [
        Queried(at_s=at_s, host=host, source="10.77.0.9", version=2)
        for host, at_s in zip(("n2", "n3"), times_s, strict=True)
    ]
    expectation = f"queries: [n2, n3], from: 10s, count: {count}"
    assert verdict_of(STREAM, expectation, [*queries, disturbance]).status is status


@pytest.mark.parametrize(
    ("bound", "ranges"),
    [("at_most: 0%", [(50, 51, "n2")]), ("at_least: 100%", [(0, 100, "n1"), (0, 50, "n2")])],
)
def test_load_includes_the_later_datagrams_of_each_sender(bound, ranges):
    flooded = [arrivals(*numbers, hosts=(), flooded=("idle",)) for numbers in ranges]
    records = [*OTHER_PAIRS, STEP, *flooded]
    assert verdict_of(STREAM, f"load: non-members, stream: ring, {bound}", records).status is FAILED


def test_absence_of_queries_needs_a_recording_at_each_host():
    plan = planned(STREAM, "queries: n2, count: 0")
    unrecorded = replace(plan.expectations[0], hosts=("n2", "n3"))
    assert judge(plan, lab_run(plan, []))[0].status is PASSED
    assert judge(plan, lab_run(plan, []), [unrecorded])[0].status is INCONCLUSIVE


def test_silence_includes_a_later_receiver_whose_only_sender_is_rejected():
    expectation = "silence: ring, senders: [n1, n2], at_most: 2s"
    records = [*FROM_N1, sent("n2", "Operation not permitted")]
    assert verdict_of(STREAM, expectation, records).status is FAILED


def test_own_datagrams_do_not_end_a_silence():
    records = [sent("n2"), sent("n3"), arrivals(0, 100, "n3")]
    assert (
        verdict_of(STREAM, "silence: ring, senders: [n2, n3], to: n3, at_most: 2s", records).status is FAILED
    )


@pytest.mark.parametrize(
    ("second", "status"), [([arrivals(20, 100)], PASSED), ([arrivals(20, 50), arrivals(60, 100)], FAILED)]
)
def test_loss_in_any_period_of_membership_delays_the_recovery(second, status):
    rejoin = [replace(record, at_s=record.at_s + 70) for record in REJOIN]
    expectation = "heals: ring, senders: n2, after: 15s, within: 10s"
    assert verdict_of(STREAM, expectation, [*OTHER_PAIRS, *rejoin, *second]).status is status


@pytest.mark.parametrize(("end", "notes"), [(5, 0), (50, 1)])
def test_flooding_after_a_leave_is_noted_for_any_receiver(end, notes):
    records = [sent("n2"), REJOIN[0], arrivals(0, end, hosts=(), flooded=("n3",))]
    sections = STREAM + "\ntimeline: [{at: 10.5s, leave: {node: n3, stream: ring}}]"
    verdict = verdict_of(
        sections, "deliver: ring, senders: n2, to: [n1, n3], from: 20s, result: none", records
    )
    assert (verdict.status, len(verdict.notes)) == (PASSED, notes)
