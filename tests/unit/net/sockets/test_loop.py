"""The lab's loop: order of timers, limits of waits, what is told of lateness."""

import os

import pytest

from _mcast.errors import LabError
from _mcast.net.sockets.loop import Loop


@pytest.fixture
def loop():
    loop = Loop()
    yield loop
    loop.close()


def test_timers_fire_in_deadline_order_after_stall(loop):
    fired: list[str] = []
    start = loop.now()
    loop.call_at(start + 0.003, lambda: fired.append("second"))
    loop.call_at(start + 0.001, lambda: fired.append("first"))
    loop.call_at(start + 0.003, lambda: fired.append("third, as it was set later"))
    while loop.now() < start + 0.01:
        pass  # the machine stalls
    loop.run_until(loop.now() + 0.001)
    assert fired == ["first", "second", "third, as it was set later"]


def test_timer_set_from_callback_fires_in_deadline_order(loop):
    fired: list[str] = []
    start = loop.now()

    def first() -> None:
        fired.append("first")
        loop.call_at(start + 0.002, lambda: fired.append("between"))

    loop.call_at(start + 0.001, first)
    loop.call_at(start + 0.003, lambda: fired.append("last"))
    while loop.now() < start + 0.005:
        pass
    loop.run_until(loop.now() + 0.001)
    assert fired == ["first", "between", "last"]


def test_overloaded_loop_runs_due_timers_and_still_reads_descriptors(loop):
    """Each datagram takes longer than the time to the next one."""
    reader, writer = os.pipe()
    read: list[bytes] = []
    sent: list[float] = []
    loop.watch(reader, lambda: read.append(os.read(reader, 1)))
    start = loop.now()

    def send(due_s: float) -> None:
        sent.append(due_s)
        os.write(writer, b"x")
        began = loop.now()
        while loop.now() < began + 0.002:
            pass
        loop.call_at(due_s + 0.001, lambda: send(due_s + 0.001))

    loop.call_at(start, lambda: send(start))
    loop.run_until(start + 0.0205)
    assert len(sent) == 21
    assert 10 <= len(read) <= 21
    loop.unwatch(reader)
    os.close(reader)
    os.close(writer)


def test_worst_lateness_is_recorded(loop):
    start = loop.now()
    loop.call_at(start, lambda: None)
    while loop.now() < start + 0.02:
        pass
    loop.run_until(loop.now() + 0.001)
    assert loop.worst_late_s >= 0.02


def test_a_readable_descriptor_is_served_while_waiting(loop):
    reader, writer = os.pipe()
    seen: list[bytes] = []
    loop.watch(reader, lambda: seen.append(os.read(reader, 10)))
    loop.call_at(loop.now() + 0.001, lambda: os.write(writer, b"x"))
    loop.wait_for(lambda: bool(seen), 1.0, lambda: "a byte")
    assert seen == [b"x"]
    loop.unwatch(reader)
    loop.unwatch(reader)
    os.close(reader)
    os.close(writer)


def test_wait_timeout_error_names_awaited_condition(loop):
    later = []
    loop.call_at(loop.now() + 1, lambda: later.append("fired"))
    with pytest.raises(LabError, match=r"timed out after 0\.02 s waiting for sw1 to learn n1"):
        loop.wait_for(lambda: False, 0.02, lambda: "sw1 to learn n1")
    assert not later


def test_slow_iteration_counts_as_lateness(loop):
    """Also without a timer that is due: joins made before a stall are older than the scenario's zero says."""
    reader, writer = os.pipe()

    def stall() -> None:
        os.read(reader, 10)
        end_s = loop.now() + 0.1
        while loop.now() < end_s:
            pass

    loop.watch(reader, stall)
    os.write(writer, b"x")
    loop.wait_for(lambda: loop.worst_late_s > 0, 1.0, lambda: "the stall to be told")
    assert 0.04 <= loop.worst_late_s < 1
    loop.unwatch(reader)
    os.close(reader)
    os.close(writer)


def test_call_after_next_waits_for_next_event(loop):
    """A timer and a datagram are events; the callback comes once for each time that it is set."""
    reader, writer = os.pipe()
    told: list[str] = []
    loop.watch(reader, lambda: told.append(os.read(reader, 1).decode()))
    loop.call_after_next(0.0, lambda: told.append("after the datagram"))
    loop.run_until(loop.now() + 0.002)
    assert told == []
    os.write(writer, b"x")
    assert loop.wait_until(lambda: len(told) == 2, loop.now() + 10)
    assert told == ["x", "after the datagram"]
    loop.call_after_next(0.0, lambda: told.append("after the timer"))
    loop.call_at(loop.now(), lambda: told.append("timer"))
    assert loop.wait_until(lambda: len(told) == 4, loop.now() + 10)
    assert told == ["x", "after the datagram", "timer", "after the timer"]
    os.close(reader)
    os.close(writer)


def test_endless_loop_without_timers_waits_for_descriptors(loop):
    """As that of a lab that is kept, where nobody sends or asks any more."""
    reader, writer = os.pipe()

    def end() -> None:
        raise KeyboardInterrupt

    loop.watch(reader, end)
    loop.call_at(loop.now(), lambda: os.write(writer, b"x"))
    with pytest.raises(KeyboardInterrupt):
        loop.run_until(float("inf"))
    os.close(reader)
    os.close(writer)
