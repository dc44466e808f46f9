"""Bulk flows, DSCP marks and priority queues in a lab.

The scenario in examples/congestion covers the installed corosync.
"""

import pytest

from _mcast.analysis.explanation import explain
from _mcast.analysis.explanation.trace import explain_link_failure
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner import plan_file
from multicast_harness import run_scenario

pytestmark = pytest.mark.lab

SCENARIO = """\
scenario: A busy link
source: a test
duration: {end_s}s
network:
  switches: {{sw1: {{profile: class-d}}}}
  nodes:
    n1: {{on: sw1}}
    n2: {{on: sw1, impair: {{{impair}}}}}
    n3: {{on: sw1}}
traffic: {{{traffic}}}
timeline: [{steps}]
expect: [{expect}]
"""
FEED = "senders: n1, receivers: n2, size: 1400, rate: 40/s"


@pytest.fixture
def run(tmp_path):
    def run_lab(backend, steps="", expect="", **values):
        file = tmp_path / "busy.scenario.yaml"
        file.write_text(SCENARIO.format(steps=steps, expect=expect, **values))
        outcome = run_scenario(file, backend=backend, folder=tmp_path)
        history = History(read(outcome.folder), plan_file.load(outcome.folder / "plan.json"))
        assert history.complete
        return outcome, history

    return run_lab


def lost(history, stream):
    flow = history.flow(stream.number, "n1")
    return [number for number, count in enumerate(flow.heard.get("n2", bytes(flow.count))) if not count]


def test_udp_flood_drops_only_unmarked_datagrams_and_is_named_as_the_cause(run):
    traffic = (
        f"plain: {{group: 239.1.1.1, {FEED}}}, marked: {{group: 239.1.1.2, dscp: ef, {FEED}}}, "
        "flood: {bulk: udp, from: n3, to: n2, start: 1s}"
    )
    _, history = run("netns", end_s=2.5, impair="rate: 10Gbit/s, priority: ef", traffic=traffic)
    plain, marked = history.plan.streams
    assert not lost(history, marked)
    at_s = plain.sent_at(lost(history, plain)[-1])
    (hop,) = (hop for hop in explain(history, plain, "n1", "n2", at_s).hops if hop.passes is None)
    assert (hop.device, hop.port) == ("sw1", "p2")
    assert "flood" in hop.cause
    assert explain(history, marked, "n1", "n2", at_s).passes
    assert explain(history, plain, "n1", "n2", 0.1).passes


def test_stream_with_priority_does_not_compete_for_the_full_queue(run):
    traffic = (
        f"marked: {{group: 239.1.1.2, dscp: ef, start: 1ms, {FEED}}}, "
        "video: {group: 239.1.1.1, senders: n3, receivers: n2, size: 1400, rate: 350/s}"
    )
    expect = "{deliver: marked, result: all}"
    outcome, history = run(
        "netns", expect=expect, end_s=1.5, impair="rate: 2Mbit/s, priority: ef", traffic=traffic
    )
    assert any(load.dropped for load in history.queue_loads)
    assert outcome.status is Status.PASSED
    assert "competing-senders" not in [item.parameter("cause") for item in outcome.assumptions]


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize("protocol", ["tcp", "udp"])
@pytest.mark.parametrize(
    ("steps", "keys"), [("", []), ("{at: 0s, partition: {between: [n2, n3]}}", ["traffic.backup"])]
)
def test_bulk_flow_that_delivers_nothing_withholds_the_pass(run, protocol, steps, keys):
    traffic = (
        f"feed: {{group: 239.1.1.1, {FEED}}}, "
        f"backup: {{bulk: {protocol}, from: n3, to: n2, start: 0.5s, rate: 1Mbit/s}}"
    )
    expect = "{deliver: feed, result: all}"
    outcome, _ = run("virtual", steps, expect, end_s=1.5, impair="rate: 1Gbit/s", traffic=traffic)
    assert outcome.status is Status.PASSED
    assert [item.parameter("key") for item in outcome.counterexamples] == keys


BLOCKED = "{at: 1s, partition: {between: [n2, n3]}}"
LATER = "{deliver: feed, from: 2s, result: all}"
WHOLE = "{deliver: feed, result: all}"


def blocked_for(duration_s, *starts_s):
    steps = []
    for start_s in starts_s:
        steps.append(f"{{at: {start_s}s, silence: {{from: n3, to: sw1}}}}")
        steps.append(f"{{at: {start_s + duration_s}s, repair: [n3, sw1]}}")
    return ", ".join(steps)


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize(
    ("flow", "steps", "expect", "is_withheld"),
    [
        pytest.param("tcp", BLOCKED, LATER, True, id="blocked-tcp"),
        pytest.param("udp", BLOCKED, LATER, True, id="blocked-udp"),
        pytest.param("udp", BLOCKED, WHOLE, True, id="blocked-in-most-of-the-window"),
        pytest.param("tcp", "{at: 1s, silence: {from: n2, to: sw1}}", LATER, True, id="no-acknowledgements"),
        pytest.param("udp", blocked_for(0.9, 1, 2, 3, 4), WHOLE, True, id="many-short-blocks"),
        pytest.param("udp", blocked_for(0.9, 1, 3), WHOLE, False, id="few-short-blocks"),
        pytest.param("udp", BLOCKED, "{deliver: feed, until: 1s, result: all}", False, id="earlier-window"),
        pytest.param("udp, stop: 1s", BLOCKED, LATER, False, id="planned-stop"),
        pytest.param("udp", "{at: 1s, shutdown: n3}", LATER, False, id="sender-shut-down"),
        pytest.param("udp", "{at: 1s, link_down: n3}", LATER, False, id="sender-unplugged"),
        pytest.param(
            "tcp",
            "{at: 1s, impair: {between: [n3, sw1], rate: 10kbit/s, queue: 3100}}",
            LATER,
            False,
            id="limited-tcp",
        ),
        pytest.param(
            "udp",
            "{at: 1s, impair: {between: [n3, sw1], rate: 10kbit/s, queue: 3100}}",
            LATER,
            False,
            id="limited-udp",
        ),
        pytest.param(
            "udp", "{at: 1s, silence: {from: sw1, to: n2}}", LATER.replace("all", "none"), False, id="symptom"
        ),
    ],
)
def test_bulk_flow_that_is_blocked_midway_withholds_the_pass(run, flow, steps, expect, is_withheld):
    traffic = f"feed: {{group: 239.1.1.1, {FEED}, dscp: ef}}, backup: {{bulk: {flow}, from: n3, to: n2}}"
    impair = "rate: 1Mbit/s, queue: 15000, priority: ef"
    outcome, _ = run("virtual", steps, expect, end_s=5, impair=impair, traffic=traffic)
    assert outcome.status is Status.PASSED
    assert ("traffic.backup" in [item.parameter("key") for item in outcome.counterexamples]) is is_withheld


@pytest.mark.usefixtures("kernel")
def test_tcp_flow_resumes_after_crashes_and_pauses(run):
    steps = (
        "{at: 2s, crash: n2}, {at: 3s, boot: n2}, {at: 6s, pause: n3}, {at: 9s, resume: n3}, "
        "{at: 11s, crash: n3}, {at: 14s, boot: n3}"
    )
    traffic = "backup: {bulk: tcp, from: n3, to: n2}"
    _, history = run("virtual", steps, end_s=17, impair="rate: 1Gbit/s, queue: 20000000", traffic=traffic)
    busy = [load for load in history.queue_loads if load.flows and load.sender and load.wait_s > 0.05]

    def is_busy(at_s):
        return any(load.from_s - 0.1 <= at_s <= load.at_s + 0.1 for load in busy)

    assert list(map(is_busy, (1.5, 5.5, 8, 10.5, 13, 16.5))) == [True, True, False, True, False, True]
    assert max(load.wait_s for load in busy) == pytest.approx(0.16, rel=0.05)


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize("marked", ["ring", "backup"])
def test_priority_decides_whether_the_built_in_cluster_survives(run, marked):
    marks = {"ring": 0, "backup": 0, marked: "cs6"}
    traffic = (
        f"ring: {{corosync: [n1, n2], transport: knet, token: 1s, dscp: {marks['ring']}}}, "
        f"backup: {{bulk: udp, from: n3, to: n2, start: 4s, dscp: {marks['backup']}}}"
    )
    impair = "rate: 1Mbit/s, queue: 300000, priority: cs6"
    expect = "{cluster: ring, at: 11s, since: 4s, new_rings: 0, ring: whole}"
    outcome, history = run("virtual", expect=expect, end_s=12, impair=impair, traffic=traffic)
    assert (outcome.verdicts[0].status is Status.PASSED) is (marked == "ring")
    assert ("backup" in explain_link_failure(history, history.plan.tools[0], 4, 12)) is (marked == "backup")
