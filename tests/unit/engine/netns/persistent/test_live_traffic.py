"""A stream in a persistent lab catches up after a short delay, and skips datagrams after a long delay."""

from types import SimpleNamespace

import pytest

from _mcast.engine.netns.lab_part import LabContext
from _mcast.engine.netns.persistent.live_traffic import Deliveries, LiveTraffic
from _mcast.plan.build import build_all

SCENARIO = """\
scenario: One stream
source: this test
speed: 100
duration: 10s
network:
  switches: {sw1: {profile: class-c}}
  nodes: {n: {count: 2, on: sw1}}
traffic: {beat: {group: 239.1.1.1, senders: n1, rate: 1/s}}
"""


@pytest.mark.parametrize(("stall_s", "sent", "skipped"), [(20.0, 21, 0), (100.0, 2, 123)])
def test_overdue_datagrams_are_either_sent_or_counted_as_skipped(tmp_path, stall_s, sent, skipped):
    path = tmp_path / "stream.scenario.yaml"
    path.write_text(SCENARIO, encoding="utf-8")
    (plan,) = build_all(path)
    timers, datagrams, time = [], [], SimpleNamespace(now_s=0.0)
    loop, clock = (
        SimpleNamespace(call_at=lambda *timer: timers.append(timer)),
        SimpleNamespace(speed=plan.speed, now=lambda: time.now_s, real=lambda at_s: at_s),
    )
    streams = LiveTraffic(
        LabContext(plan, loop, clock, lambda record: None),
        SimpleNamespace(
            send_one=lambda *datagram: datagrams.append(datagram),
            flush=lambda: None,
            open_sender=lambda stream: None,
            joined_hosts=lambda stream: (),
        ),
        Deliveries(plan),
        lambda group: {},
    )
    streams.start(["beat"])
    timers.pop()[1]()  # the first datagram is sent on time
    time.now_s = stall_s
    while timers[0][0] <= time.now_s:
        timers.pop()[1]()

    (state,) = streams.stream_states()
    assert (len(datagrams), state["skipped"]) == (sent, skipped)
    assert timers[0][0] == sent + skipped
