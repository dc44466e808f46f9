"""The model's verdicts on datagrams that links delay."""

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.lab_choice import choose_for_validation
from _mcast.engine.runner import plan_file
from _mcast.engine.runner.backends import create
from _mcast.engine.runner.predict import predict
from _mcast.errors import ScenarioError
from support.scenarios.delayed_paths import DELAY_STEP, delayed_path
from support.scenarios.predicted import plan_of


def verdict_of(folder, expectation, **path):
    plan = plan_of(folder, delayed_path(expectation, **path))
    (verdict,) = predict(plan).outcome.verdicts
    return verdict


@pytest.mark.parametrize(
    ("keys", "status"),
    [
        ("to: b, at_most: 1019ms", Status.FAILED),
        ("to: b, at_most: 1020ms, at_least: 1020ms", Status.PASSED),
        ("to: c, at_most: 20ms", Status.PASSED),
        ("to: b, from: 2010ms, at_most: 900ms", Status.FAILED),
        ("to: b, from: 3s, at_most: 20ms", Status.PASSED),
    ],
)
def test_silence_includes_the_gap_that_a_growing_delay_causes(tmp_path, keys, status):
    verdict = verdict_of(tmp_path, f"silence: feed, {keys}", timeline=DELAY_STEP)
    assert verdict.status is status
    if status is Status.FAILED:
        assert verdict.first_wrong.what == "late"
        assert "sw1:p3 - sw2:p2" in verdict.cause


def test_constant_delay_causes_no_silence(tmp_path):
    assert verdict_of(tmp_path, "silence: feed, at_most: 20ms", link="delay: 1s").status is Status.PASSED


@pytest.mark.parametrize("path", [{"link": "delay: 3s"}, {"link": "delay: 1s", "node": "delay: 5s"}])
def test_run_waits_for_datagrams_in_transit(tmp_path, path):
    assert verdict_of(tmp_path, "deliver: feed, result: all", **path).status is Status.PASSED


def test_duplicates_counts_every_copy(tmp_path):
    path = {"link": "duplicate: 100%", "node": "duplicate: 100%", "stream": "rate: 1/s"}
    assert (
        verdict_of(tmp_path, "deliver: feed, to: b, result: all, duplicates: 12", **path).status
        is Status.PASSED
    )


REPAIR = "{at: 2s, repair: [sw1, sw2]}"
QUEUE = {
    "node": "rate: 10Mbit/s, queue: 1000000",
    "more": "backup: {group: 239.1.1.2, senders: c, receivers: b, rate: 1000/s, size: 1400, stop: 1s}",
}


@pytest.mark.parametrize(
    ("keys", "path", "cause"),
    [
        ("latency: {at_most: 1us}, jitter: {at_most: 1us}, reordered: 0", {}, None),
        ("latency: {at_least: 5ms, at_most: 5ms}, to: b", {"link": "delay: 2ms", "node": "delay: 3ms"}, None),
        ("latency: {at_most: 4990us}", {"link": "delay: 2ms", "node": "delay: 3ms"}, "delay 3 ms"),
        ("latency: {at_most: 800us}", {"node": "rate: 1Mbit/s"}, "at 1Mbit/s"),
        ("latency: {at_most: 50ms}", QUEUE, "because of backup"),
        ("jitter: {at_most: 1ms}", {"link": "delay: 5ms, jitter: 2ms"}, "+- 2 ms"),
        ("jitter: {at_most: 1ms}", {"timeline": DELAY_STEP}, "starting at 2.0 s"),
        ("reordered: 0", {"timeline": DELAY_STEP}, None),
        ("reordered: 0", {"link": "delay: 50ms, reorder: 20%"}, "reordering 20%"),
        ("reordered: 4, to: b", {"link": "delay: 90ms", "timeline": REPAIR}, None),
    ],
)
def test_timing_bounds_fail_with_the_cause_of_the_delay(tmp_path, keys, path, cause):
    verdict = verdict_of(tmp_path, f"deliver: feed, result: all, {keys}", **path)
    assert verdict.status is (Status.PASSED if cause is None else Status.FAILED)
    assert (cause or "") in verdict.cause


def test_sender_that_is_in_step_with_its_competitor_also_waits_for_it(tmp_path):
    more = "other: {group: 239.1.1.2, senders: c, receivers: b, rate: 50/s, size: 1400}"
    expectation = "deliver: feed, result: all, latency: {at_most: 5ms}"
    assert verdict_of(tmp_path, expectation, node="rate: 1Mbit/s", more=more).status is Status.FAILED


@pytest.mark.parametrize(
    "keys",
    [
        "result: none, latency: {at_most: 1ms}",
        "result: none, reordered: 0",
        "result: all, latency: 5ms",
        "result: all, jitter: {percentile: 99}",
        "result: all, jitter: {at_least: 2ms, at_most: 1ms}",
        "result: all, latency: {at_most: 1ms, percentile: 0}",
    ],
)
def test_timing_bound_that_cannot_be_checked_is_an_error(tmp_path, keys):
    with pytest.raises(ScenarioError):
        plan_of(tmp_path, delayed_path(f"deliver: feed, {keys}"))


@pytest.mark.parametrize(
    ("bounds", "backends"),
    [
        ("at_most: 100ms", {"netns", "virtual", "model"}),
        ("at_most: 5ms", {"virtual", "model"}),
        ("at_least: 100ms, at_most: 101ms", {"virtual", "model"}),
        ("at_most: 5us", {"virtual", "model"}),
    ],
)
def test_backend_rejects_a_bound_below_its_resolution(tmp_path, bounds, backends):
    plan = plan_of(tmp_path, delayed_path(f"deliver: feed, result: all, latency: {{{bounds}}}"))
    assert {name for name in ("netns", "virtual", "model") if not create(name).refusals(plan)} == backends
    if "virtual" in backends:
        assert choose_for_validation("auto", plan) in backends


def test_timing_bounds_survive_in_a_stored_plan(tmp_path):
    keys = "latency: {at_most: 5ms, percentile: 99.9}, jitter: {at_least: 1ms}, reordered: 0"
    plan = plan_of(tmp_path, delayed_path(f"deliver: feed, result: all, {keys}"))
    (tmp_path / "plan.json").write_text(plan_file.dump(plan))
    assert plan_file.load(tmp_path / "plan.json").expectations == plan.expectations
