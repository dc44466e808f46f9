"""Streams that send in bursts, and links that lose frames in bursts."""

from itertools import groupby

import pytest

from _mcast.analysis.observations.schedule import first_due
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.backends import create
from _mcast.engine.runner.predict import predict
from _mcast.errors import ScenarioError
from support.scenarios.delayed_paths import delayed_path
from support.scenarios.predicted import history_of, plan_of

ALL = "deliver: feed, result: all"
BURSTS = "rate: 2/s, burst: 50, size: 958"
"""Each frame has 1000 bytes."""


@pytest.mark.parametrize(("at_s", "number"), [(0, 0), (0.1, 50), (0.5, 50), (0.501, 100), (4, 400)])
def test_all_datagrams_of_a_burst_are_due_at_the_same_time(tmp_path, at_s, number):
    (stream,) = plan_of(tmp_path, delayed_path(ALL, stream=BURSTS)).streams
    assert stream.sequence_at(at_s) == first_due(stream, at_s) == number
    assert stream.sent_at(number) == stream.sent_at(number + 49) >= at_s


@pytest.mark.parametrize(("node", "received"), [("", 400), ("rate: 8Mbit/s, queue: 20500", 160)])
def test_burst_overflows_a_queue_that_the_mean_rate_fits(tmp_path, node, received):
    flow = history_of(plan_of(tmp_path, delayed_path(ALL, stream=BURSTS, node=node))).flow(1, "a")
    assert (flow.sent, sum(flow.heard["b"]), sum(flow.heard["c"])) == (((0, 400),), received, 400)


def test_loss_in_a_burst_is_explained_by_the_queue(tmp_path):
    plan = plan_of(tmp_path, delayed_path(ALL, stream=BURSTS, node="rate: 8Mbit/s, queue: 20500"))
    (verdict,) = predict(plan).outcome.verdicts
    assert verdict.explanation.delivered is False
    assert "was full" in verdict.cause
    assert "in bursts of 50" in verdict.cause


def test_last_datagram_of_a_burst_waits_for_all_others(tmp_path):
    bounds = "to: b, latency: {at_least: 1ms, at_most: 50ms}, jitter: {at_least: 49ms}, reordered: 0"
    plan = plan_of(tmp_path, delayed_path(f"{ALL}, {bounds}", stream=BURSTS, node="rate: 8Mbit/s"))
    assert predict(plan).outcome.status is Status.PASSED


@pytest.mark.parametrize(("node", "is_rejected"), [("", False), ("rate: 8Mbit/s", True)])
def test_real_time_rejects_bursts_only_with_a_rate_limit(tmp_path, node, is_rejected):
    plan = plan_of(tmp_path, delayed_path(ALL, stream=BURSTS, node=node))
    assert bool(create("netns").refusals(plan)) is is_rejected
    assert not create("virtual").refusals(plan)


def test_bursts_of_loss_keep_the_overall_loss_and_have_the_mean_length(tmp_path):
    text = delayed_path(ALL, stream="rate: 2500/s", link="loss: 20%, burst: 10")
    received = history_of(plan_of(tmp_path, text)).flow(1, "a").heard["b"]
    runs = [len(list(run)) for count, run in groupby(received) if not count]
    assert sum(runs) / len(received) == pytest.approx(0.2, abs=0.05)
    assert sum(runs) / len(runs) == pytest.approx(10, abs=2)


@pytest.mark.parametrize("link", ["rate: 1Mbit/s, burst: 10", "loss: 100%, burst: 10", "loss: 90%, burst: 8"])
def test_burst_without_a_matching_loss_is_an_error(tmp_path, link):
    with pytest.raises(ScenarioError, match="burst"):
        plan_of(tmp_path, delayed_path(ALL, link=link))


def test_competing_sender_does_not_bring_two_bursts_together(tmp_path):
    more = "other: {group: 239.1.1.2, senders: c, receivers: b, rate: 5/s}"
    path = {"stream": "rate: 16/s, burst: 50, size: 958", "node": "rate: 8Mbit/s", "more": more}
    plan = plan_of(tmp_path, delayed_path(f"{ALL}, latency: {{at_most: 51ms}}", **path))
    assert predict(plan).outcome.status is Status.PASSED
