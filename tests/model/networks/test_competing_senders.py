"""The timing of senders that compete for a link, and the assumption about it."""

from dataclasses import replace

import pytest

from _mcast.analysis.explanation import explain
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.predict import predict
from _mcast.plan.workloads.send_times import SendTimes
from support.scenarios.overloaded_port import overloaded_port
from support.scenarios.predicted import history_of, plan_of

WIDE_RANGE = "{loss: {at_least: 3%, at_most: 75%}}"
TWO_SENDERS = """\
scenario: Two senders share a trunk
duration: 10s
network:
  switches: {{sw1: {{profile: class-d}}, sw2: {{profile: class-d, {switch}}}}}
  links: chain
  nodes: {{n: {{count: 2, on: sw1}}, far: {{on: sw2, {node}}}}}
traffic: {{feed: {{group: 239.1.1.1, senders: n, receivers: far, {stream}}}}}
expect: [{{deliver: feed, result: {result}}}]
"""


def delays_s(plan):
    stream, times = plan.streams[0], SendTimes(plan)
    return [times.sent_at(stream, "base", number) - stream.sent_at(number) for number in range(100)]


def causes(verdict):
    return [item.parameter("cause") for item in verdict.assumptions]


@pytest.mark.parametrize(("start", "seed"), [("0s", 1), ("1ms", 1), ("0s", 2)])
def test_loss_depends_on_neither_start_nor_seed(tmp_path, start, seed):
    outcome = predict(plan_of(tmp_path, overloaded_port(start=start, seed=seed, result=WIDE_RANGE))).outcome

    assert outcome.status is Status.PASSED
    assert not outcome.assumptions


def test_cause_names_the_flooded_stream(tmp_path):
    verdict, _ = predict(plan_of(tmp_path, overloaded_port())).outcome.verdicts

    assert "camera" in verdict.cause
    assert "flooded to arm" in verdict.cause


def test_cause_names_the_stream_that_fills_the_queue(tmp_path):
    history = history_of(plan_of(tmp_path, overloaded_port()))
    control = history.plan.streams[0]
    lost = history.flow(control.number, "base").heard["arm"].index(0)

    assert "camera" in explain(history, control, "base", "arm", control.sent_at(lost)).summary


def test_delays_come_from_the_seed_and_cover_one_period(tmp_path):
    plan = plan_of(tmp_path, overloaded_port())

    assert delays_s(plan) != delays_s(replace(plan, seed=2))
    assert {int(delay_s * 50) for delay_s in delays_s(plan)} == set(range(5))


def test_streams_that_fit_keep_their_schedule(tmp_path):
    assert not any(delays_s(plan_of(tmp_path, overloaded_port(rate="3Mbit/s"))))


def test_delay_ends_before_the_next_step(tmp_path):
    plan = plan_of(tmp_path, overloaded_port() + "timeline: [{at: 5002ms, link_down: arm}]\n")

    assert 0 < delays_s(plan)[50] < 0.002


def test_storm_control_drops_datagrams_of_both_senders(tmp_path):
    text = TWO_SENDERS.format(switch="storm_control: 20/s", node="", stream="rate: 20/s", result=WIDE_RANGE)

    assert predict(plan_of(tmp_path, text)).outcome.status is Status.PASSED


def test_pass_is_unverified_if_bursts_collide_with_other_seeds(tmp_path):
    node, stream = "impair: {rate: 10Mbit/s}", "rate: 1/s, size: 60000"
    plan = plan_of(tmp_path, TWO_SENDERS.format(switch="", node=node, stream=stream, result="all"))
    verdicts = [predict(replace(plan, seed=seed)).outcome.verdicts[0] for seed in range(6)]

    found = {(verdict.status, *causes(verdict)) for verdict in verdicts}
    assert found == {(Status.FAILED,), (Status.PASSED, "competing-senders")}


@pytest.mark.parametrize(("resolves", "expected"), [(True, ["loss"]), (None, [])])
def test_lucky_pass_of_a_lab_is_unverified_unless_an_earlier_release_stored_it(tmp_path, resolves, expected):
    text = TWO_SENDERS.format(switch="", node="impair: {loss: 0.1%}", stream="rate: 1/s", result="all")
    plan = plan_of(tmp_path, text)
    started, *records = predict(plan).records

    (verdict,) = judge(plan, (replace(started, backend="netns", resolves_neighbours=resolves), *records))

    assert causes(verdict) == expected
