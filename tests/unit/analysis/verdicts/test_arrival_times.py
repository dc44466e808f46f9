"""The evaluation of recorded delays and copies, and the effect of the test host on it."""

import sys
import tracemalloc
from dataclasses import replace

import pytest

from _mcast.analysis.observations.model import Arrived, Repeated, Sent
from _mcast.analysis.observations.program_records import ProgramStarted
from _mcast.analysis.verdicts.judge import judge
from _mcast.engine.runner.predict import predict
from tests.unit.analysis.verdicts.recorded_runs import (
    DELAY,
    FAILED,
    INCONCLUSIVE,
    PASSED,
    lab_run,
    planned,
    verdict_of,
)

FEED = "traffic: {feed: {group: 239.1.1.1, senders: n1, receivers: n2, stop: 10s}}"
SLOW_LINK = f"{FEED}\ntimeline: [{{at: 4500ms, impair: {{between: [n2, sw1], delay: 10ms}}}}]"


def arrivals(delays_ms, copies=1):
    """Return the records of ten datagrams. The last of the delays also applies to the remaining datagrams."""
    records = [Sent(at_s=9.0, stream=1, sender="n1", first=0, count=10)]
    for number in range(10):
        delay_ms = delays_ms[min(number, len(delays_ms) - 1)]
        arrived = Arrived(
            at_s=number + delay_ms / 1000,
            stream=1,
            sender="n1",
            sequence=number,
            hosts=("n2",) * copies,
            delays_us=(round(delay_ms * 1000),),
        )
        records.append(arrived)
    return records


@pytest.mark.parametrize(
    ("sections", "delay_ms", "disturbances", "status"),
    [
        (FEED, 10, [], PASSED),
        (FEED, 400, [DELAY], PASSED),
        (FEED, 400, [], FAILED),
        (SLOW_LINK, 0.5, [], PASSED),
        (SLOW_LINK, 10, [], INCONCLUSIVE),
        (SLOW_LINK, 400, [DELAY], INCONCLUSIVE),
    ],
)
def test_silence_in_real_time_does_not_depend_on_the_delays_of_the_host(
    sections, delay_ms, disturbances, status
):
    records = [*arrivals([0, 0, 0, 0, 0, delay_ms]), *disturbances]
    assert verdict_of(sections, "silence: feed, until: 10s, at_most: 1s", records).status is status


@pytest.mark.parametrize(
    ("copies", "bound", "status"), [(3, 20, PASSED), (3, 10, FAILED), (300, 2990, PASSED)]
)
def test_duplicates_are_counted_exactly(copies, bound, status):
    assert (
        verdict_of(FEED, f"deliver: feed, result: all, duplicates: {bound}", arrivals([0], copies)).status
        is status
    )


@pytest.mark.parametrize(("copies", "is_storm"), [(2, False), (400, True)])
def test_cause_of_duplicates_names_the_repeating_hosts(copies, is_storm):
    repeated = [Repeated(at_s=0.0, stream=1, host=host) for host in ("n3", "idle")]
    verdict = verdict_of(FEED, "deliver: feed, result: all, duplicates: 0", arrivals([0], copies) + repeated)
    assert "idle and n3" in verdict.cause
    assert ("storm" in verdict.cause) is is_storm


def test_link_that_duplicates_frames_is_named_before_a_host_that_only_forwards_them():
    sections = f"{FEED}\ntimeline: [{{at: 500ms, impair: {{between: [n2, sw1], duplicate: 100%}}}}]"
    plan = planned(sections, "deliver: feed, result: all, duplicates: 0")
    (verdict,) = judge(plan, [*predict(plan).records, Repeated(at_s=0.0, stream=1, host="idle")])
    assert "sw1" in verdict.cause
    assert "idle" not in verdict.cause


def status_of(keys, records, backend="virtual", result="all"):
    plan = planned(FEED, f"deliver: feed, result: {result}, {keys}")
    started, *rest = lab_run(plan, records)
    return judge(plan, [replace(started, backend=backend), *rest])[0].status


@pytest.mark.parametrize(
    ("keys", "status"),
    [
        ("latency: {at_most: 10ms}", PASSED),
        ("latency: {at_most: 9999us}", PASSED),
        ("latency: {at_most: 9998us}", FAILED),
        ("latency: {at_least: 1ms}", PASSED),
        ("latency: {at_least: 1001us}", FAILED),
        ("latency: {at_most: 9ms, percentile: 90}", PASSED),
        ("latency: {at_most: 9ms, percentile: 90.1}", FAILED),
        ("latency: {at_least: 5ms, percentile: 50}", PASSED),
        ("latency: {at_least: 6ms, percentile: 50}", FAILED),
        ("latency: {at_least: 10ms, percentile: 100}", PASSED),
        ("jitter: {at_least: 9ms, at_most: 9ms}", PASSED),
        ("jitter: {at_most: 8998us}", FAILED),
        ("jitter: {at_least: 9002us}", FAILED),
        ("jitter: {at_most: 4ms, percentile: 50}", PASSED),
        ("jitter: {at_most: 3ms, percentile: 50}", FAILED),
        ("until: 5s, latency: {at_most: 5ms}", PASSED),
        ("from: 5s, latency: {at_least: 6ms}, jitter: {at_most: 4ms}", PASSED),
        ("from: 9s, jitter: {at_most: 1ms}", INCONCLUSIVE),
        ("from: 9s, reordered: 0", INCONCLUSIVE),
    ],
)
@pytest.mark.parametrize("backend", ["model", "virtual"])
def test_bounds_on_delays_of_one_to_ten_milliseconds(keys, status, backend):
    assert status_of(keys, arrivals(range(1, 11)), backend) is status


@pytest.mark.parametrize(
    ("bounds", "status"),
    [
        ("at_most: 10ms", PASSED),
        ("at_most: 9998us", INCONCLUSIVE),
        ("at_most: 9950us", INCONCLUSIVE),
        ("at_most: 9949us", FAILED),
        ("at_least: 10002us", FAILED),
    ],
)
def test_delay_that_a_program_can_have_added_in_virtual_time_is_inconclusive(bounds, status):
    started = ProgramStarted(at_s=0.0, program="daemon", host="n3", command="daemon")
    assert status_of(f"latency: {{{bounds}}}", [started, *arrivals([10])]) is status


def test_only_the_first_copy_counts_for_the_latency_and_the_order():
    copy = Arrived(
        at_s=9.5, stream=1, sender="n1", sequence=0, hosts=("n2",), delays_us=(9_500_000,), reordered=("n2",)
    )
    assert status_of("latency: {at_most: 1ms}, reordered: 0", [*arrivals([1]), copy]) is PASSED


@pytest.mark.parametrize(
    ("late", "bound", "status"),
    [
        ({"hosts": ("n3", "n2"), "delays_us": (9000, 1000)}, "1ms", PASSED),
        ({"hosts": ("n3", "n2"), "delays_us": (1000, 9000)}, "1ms", FAILED),
        ({"hosts": ("n2", "n2"), "delays_us": (1000, 9000)}, "1ms", PASSED),
        ({"flooded": ("n2",), "delays_us": (1000, 9000)}, "1ms", PASSED),
        ({"flooded": ("n2",), "delays_us": (9000, 1000)}, "1ms", FAILED),
        ({"delays_us": (5_000_000_000,)}, "4999s", FAILED),
        ({"delays_us": (5_000_000_000,)}, "5000s", PASSED),
    ],
)
def test_each_host_gets_the_delay_of_its_first_copy(late, bound, status):
    *records, last = arrivals([1])
    assert status_of(f"latency: {{at_most: {bound}}}", [*records, replace(last, **late)]) is status


@pytest.mark.parametrize(("delay_us", "status"), [(0, FAILED), (1000, PASSED)])
def test_record_of_consecutive_datagrams_applies_its_delay_to_each(delay_us, status):
    sent, first, *_ = arrivals([0])
    records = [sent, replace(first, count=10, delays_us=(delay_us,))]
    assert status_of("latency: {at_least: 1ms}", records) is status


def cost_of(keys, records):
    """Return the peak memory of an evaluation, and the number of Python lines that it executes."""
    plan = planned(FEED.replace("stop: 10s", "stop: 10s, rate: 1000/s"), f"deliver: feed, result: all{keys}")
    started, *rest = lab_run(plan, records)
    run = [replace(started, backend="virtual"), *rest]
    assert judge(plan, run)[0].status is PASSED
    lines = 0

    def count_line(*_):
        nonlocal lines
        lines += 1
        return count_line

    previous = sys.gettrace()
    tracemalloc.start()
    sys.settrace(count_line)
    try:
        judge(plan, run)
        return tracemalloc.get_traced_memory()[1], lines
    finally:
        sys.settrace(previous)
        tracemalloc.stop()


@pytest.mark.slow
def test_bounds_on_the_timing_add_at_most_a_fifth_to_the_cost_of_an_evaluation():
    sent, first, *_ = arrivals([1])
    records = [replace(sent, count=10_000)]
    records += (replace(first, at_s=number / 1000, sequence=number) for number in range(10_000))
    memory, lines = cost_of("", records)
    timed = cost_of(", latency: {at_most: 5ms}, jitter: {at_most: 1ms}, reordered: 0", records)
    assert timed[0] <= 1.2 * memory
    assert timed[1] <= 1.2 * lines


def test_lost_datagram_has_no_delay():
    records = [record for record in arrivals([1]) if getattr(record, "sequence", None) != 5]
    assert status_of("latency: {at_least: 1ms}", records, result="{loss: {at_most: 10%}}") is PASSED


@pytest.mark.parametrize("keys", ["latency: {at_most: 1s}", "jitter: {at_most: 1s}", "reordered: 0"])
def test_timing_bound_does_not_pass_without_data(keys):
    sent, *arrived = arrivals([1])
    assert status_of(keys, [sent], result="{loss: {at_most: 100%}}") is INCONCLUSIVE
    assert status_of(keys, [sent], result="{matrix: {n1: none}}") is INCONCLUSIVE
    assert status_of(keys, [sent, *(replace(record, delays_us=()) for record in arrived)]) is INCONCLUSIVE


@pytest.mark.parametrize(
    ("bounds", "delay_ms", "disturbances", "status"),
    [
        ("at_most: 100ms", 100, [], PASSED),
        ("at_most: 100ms", 110, [], INCONCLUSIVE),
        ("at_most: 100ms", 130, [], FAILED),
        ("at_most: 100ms", 500, [DELAY], INCONCLUSIVE),
        ("at_most: 100ms", 50, [DELAY], INCONCLUSIVE),
        ("at_most: 100ms", 700, [DELAY], FAILED),
        ("at_least: 100ms", 130, [], PASSED),
        ("at_least: 100ms", 110, [], INCONCLUSIVE),
        ("at_least: 100ms", 500, [DELAY], INCONCLUSIVE),
        ("at_least: 100ms", 90, [], FAILED),
    ],
)
def test_latency_in_real_time_is_inconclusive_if_the_host_can_have_decided_it(
    bounds, delay_ms, disturbances, status
):
    assert status_of(f"latency: {{{bounds}}}", [*arrivals([delay_ms]), *disturbances], "netns") is status
