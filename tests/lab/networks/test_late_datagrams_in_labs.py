"""A lab in virtual time measures the delay of each datagram, and waits for the datagrams in transit."""

import pytest

from _mcast.analysis.observations.model import Arrived, Remark
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.errors import ExitCode
from _mcast.review.runs import observe
from _mcast.review.stored_runs import load
from multicast_harness import run_scenario
from support.scenarios.delayed_paths import DELAY_STEP, delayed_path
from support.scenarios.predicted import plan_of

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel"), pytest.mark.xdist_group("late-datagrams")]

MESH = """\
scenario: All hosts send at the times at which the previous datagrams arrive
source: a test
duration: 100ms
network:
  switches: {sw: {profile: unmanaged}}
  nodes: {n: {count: COUNT, on: sw, impair: {delay: 2500us}}}
traffic: {feed: {mesh: n, group: 239.1.1.1, interval: 5ms}}
expect:
  - {deliver: feed, result: all, latency: {at_least: 5ms, at_most: 5ms}, jitter: {at_most: 1us}}
  - {deliver: feed, result: all, latency: {at_most: 4998us}}
  - {deliver: feed, result: all, latency: {at_least: 5002us}}
"""
OWN_QDISCS = """\
scenario: The hosts delay their own frames
source: a test
duration: 3s
network:
  switches: {sw: {profile: unmanaged}}
  nodes: {a: {on: sw, address: 10.1.0.1/24}, b: {on: sw, address: 10.1.0.2/24}}
traffic: {feed: {group: 239.1.1.1, senders: a, receivers: b, start: 1s, rate: 50/s}}
expect: [{deliver: feed, result: all}]
"""
NETEM = "tc qdisc add dev eth0 root netem"
BUSY = "bash -c 'while sleep 0.1; do echo > /dev/udp/10.1.0.2/9; done'"
"""A command that keeps a queue busy after the end of the scenario."""


def step(command):
    return f"timeline: [{{at: 500ms, linux: {{node: a, commands: [{command}]}}}}]\n"


def program(command):
    return f'programs: {{own: {{on: a, run: [sh, -c, "{command}"]}}}}\n'


def run(folder, text, backend="virtual"):
    file = folder / "a.scenario.yaml"
    file.write_text(text)
    outcome = run_scenario(str(file), backend=backend, folder=folder, allow_programs=True)
    return outcome, load(outcome.folder).records


def statuses(folder, text):
    plan = plan_of(folder, text)
    return [verdict.status for verdict in judge(plan, observe(plan, "virtual"))]


def test_delayed_datagrams_cause_silence_and_are_not_lost(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    text = delayed_path(
        "silence: feed, to: b, at_most: 1s",
        "silence: feed, to: c, at_most: 20ms",
        "deliver: feed, result: all",
        node="delay: 3s",
        timeline=DELAY_STEP,
        duration="7s",
    )
    assert statuses(tmp_path, text) == [Status.FAILED, Status.PASSED, Status.PASSED]


@pytest.mark.parametrize(
    "section",
    [
        step(f"{NETEM} delay 5s"),
        program(f"{NETEM} delay 5s; sleep 4"),
        program(f"{NETEM} delay 1s 500ms distribution normal; {BUSY}"),
        step("tc qdisc add dev eth0 root tbf rate 8kbit burst 1600 limit 100000"),
    ],
    ids=["step", "program-exits-after-the-end", "busy-with-jitter", "rate"],
)
def test_run_waits_for_the_queueing_disciplines_of_the_user(tmp_path, section):
    outcome, records = run(tmp_path, OWN_QDISCS + section)
    assert outcome.exit_code is ExitCode.PASSED
    assert not any(isinstance(record, Remark) for record in records)


def test_run_waits_for_a_link_behind_a_queueing_discipline(tmp_path):
    text = OWN_QDISCS.replace("10.1.0.2/24", "10.1.0.2/24, impair: {delay: 3s}")
    assert run(tmp_path, text + step(f"{NETEM} delay 4s"))[0].exit_code is ExitCode.PASSED


def test_late_datagrams_are_not_taken_for_the_expected_loss(tmp_path):
    text = OWN_QDISCS.replace("result: all", "result: none") + step(f"{NETEM} delay 20s")
    assert run(tmp_path, text)[0].exit_code is ExitCode.FAILED


def test_wait_for_a_queueing_discipline_is_bounded_and_reported(tmp_path):
    outcome, records = run(tmp_path, OWN_QDISCS + step(f"{NETEM} delay 200s"))
    assert outcome.exit_code is ExitCode.FAILED
    assert [type(record) for record in records if isinstance(record, Remark | Arrived)] == [Remark]


@pytest.mark.parametrize("count", [2, 16])
def test_exact_bound_agrees_with_the_model_in_any_size_of_network(tmp_path, monkeypatch, count):
    monkeypatch.chdir(tmp_path)
    plan = plan_of(tmp_path, MESH.replace("COUNT", str(count)))
    for backend in ("model", "virtual"):
        verdicts = judge(plan, observe(plan, backend))
        assert [verdict.status for verdict in verdicts] == [Status.PASSED, Status.FAILED, Status.FAILED]


def test_virtual_time_measures_latency_jitter_and_order(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    text = delayed_path(
        "deliver: feed, to: b, until: 2s, result: all, latency: {at_least: 90ms, at_most: 90ms}",
        "deliver: feed, to: b, result: all, reordered: 4, jitter: {at_least: 90ms, at_most: 90ms}",
        "deliver: feed, to: c, result: all, reordered: 0, latency: {at_most: 1us}",
        "deliver: feed, result: all, latency: {at_most: 89ms}",
        link="delay: 90ms",
        timeline="{at: 2005ms, repair: [sw1, sw2]}",
    )
    assert statuses(tmp_path, text) == [Status.PASSED, Status.PASSED, Status.PASSED, Status.FAILED]


def test_bursts_fill_a_queue_and_lose_frames_in_runs(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    text = delayed_path(
        "deliver: feed, to: b, until: 2s, result: {loss: {at_least: 60%, at_most: 60%}}, "
        "latency: {at_least: 1ms, at_most: 20ms}, jitter: {at_least: 19ms}",
        "deliver: feed, to: c, until: 2s, result: all",
        "deliver: feed, to: c, from: 2s, result: {loss: {at_least: 5%, at_most: 45%}}",
        stream="rate: 10/s, burst: 50, size: 958",
        node="rate: 8Mbit/s, queue: 20500, only: last-hop, larger_than: 900",
        timeline="{at: 1950ms, impair: {from: sw1, to: c, loss: 20%, burst: 10}}",
    )
    assert statuses(tmp_path, text) == [Status.PASSED] * 3
