"""The model's event queue runs events in time order, and simultaneous events in scheduling order."""

from hypothesis import given
from hypothesis import strategies as st

from _mcast.engine.model.event_queue import Alarm, EventQueue


@given(st.lists(st.integers(0, 5), max_size=30))
def test_events_run_in_time_order_then_scheduling_order(times):
    events, seen = EventQueue(), []
    for number, at_s in enumerate(times):
        events.at(at_s, lambda entry=(at_s, number): seen.append((events.now, entry)))
    events.run_until(10)
    assert [entry for _, entry in seen] == sorted((at_s, number) for number, at_s in enumerate(times))
    assert all(now == at_s for now, (at_s, _) in seen)
    assert events.now == 10


def test_frames_arrive_in_order_before_next_event():
    events, seen = EventQueue(), []

    def receive(port, frame):
        seen.append((events.now, port, frame))
        if frame == b"first":
            events.arrive((receive, "p1", b"answer"))

    events.at(1.0, lambda: events.arrive((receive, "p1", b"first")))
    events.at(1.0, lambda: events.arrive((receive, "p2", b"second")))
    events.run_until(2.0)
    assert seen == [(1.0, "p1", b"first"), (1.0, "p1", b"answer"), (1.0, "p2", b"second")]


def test_future_events_stay_queued():
    events, seen = EventQueue(), []
    events.at(2.0, lambda: seen.append(events.now))
    events.run_until(1.999)
    assert seen == []
    assert events.next_s() == 2.0
    events.run_until(2.0)
    assert seen == [2.0]
    assert events.next_s() is None


def test_alarm_fires_at_earliest_and_previously_scheduled_deadlines():
    events, rung = EventQueue(), []
    alarm = Alarm(events, lambda: rung.append(events.now))
    for at_s in (5.0, 3.0, 4.0, None):
        alarm.set(at_s)
    events.run_until(10.0)
    assert rung == [3.0, 5.0]
    alarm.set(12.0)
    events.run_until(20.0)
    assert rung == [3.0, 5.0, 12.0]
