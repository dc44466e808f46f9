"""The pace of a pool follows the processor time that its labs use and wait for."""

import pytest

from _mcast.engine.common.process_status import SchedulerTimes
from _mcast.engine.runner import pace


@pytest.mark.parametrize(
    ("running_s", "waiting_s", "has_room", "has_note"),
    [(1, 0, True, False), (1, 3, True, False), (12, 0, False, False), (1, 55, False, True)],
    ids=["idle host", "short waits", "labs use both cores", "labs are starved"],
)
def test_room_depends_on_the_times_of_ten_labs(monkeypatch, running_s, waiting_s, has_room, has_note):
    now_s, times = 0, SchedulerTimes(running_s=5, waiting_s=500)
    monkeypatch.setattr(pace, "cores", lambda: 2)
    monkeypatch.setattr(pace, "read_times", lambda _: times)
    measured = pace.Pace(lambda: range(10), lambda: now_s)
    assert not measured.has_room()

    now_s, times = 60, SchedulerTimes(running_s=5 + running_s, waiting_s=500 + waiting_s)

    assert measured.has_room() is has_room
    assert bool(measured.describe_slowdown()) is has_note


@pytest.mark.parametrize(
    ("background_count", "waiting_s", "has_room"),
    [(3, 0, False), (5, 0, True), (5, 55, False)],
    ids=["timelines use most time", "evaluations use the rest", "evaluations pile up"],
)
def test_background_labs_may_use_the_remaining_processor_time(
    monkeypatch, background_count, waiting_s, has_room
):
    now_s, times = 0, SchedulerTimes()
    monkeypatch.setattr(pace, "cores", lambda: 2)
    monkeypatch.setattr(pace, "read_times", lambda _: times)
    measured = pace.Pace(lambda: range(10), lambda: now_s, background=lambda: range(background_count))

    now_s, times = 60, SchedulerTimes(running_s=12, waiting_s=waiting_s)

    assert measured.has_room() is has_room
    assert not measured.describe_slowdown()
