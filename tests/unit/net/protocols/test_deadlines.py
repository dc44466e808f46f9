"""The timer table."""

import math

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.net.protocols.deadlines import Deadlines, SmallDeadlines

keys = st.sampled_from("abcdefghijkl")
times = st.integers(0, 20).map(float) | st.just(math.inf)
steps = st.one_of(
    st.tuples(st.just("set"), keys, times),
    st.tuples(st.just("discard"), keys, st.just(0.0)),
    st.tuples(st.just("pop"), st.just("a"), st.integers(0, 20).map(float)),
    st.tuples(st.just("clear"), st.just("a"), st.just(0.0)),
)


@given(st.lists(steps, max_size=60))
def test_deadlines_match_reference_dictionary_implementation(done):
    timers: Deadlines[str] = Deadlines()
    plain: dict[str, float] = {}
    for what, key, at in done:
        if what == "set":
            timers.set(key, at)
            plain[key] = at
        elif what == "discard":
            timers.discard(key)
            plain.pop(key, None)
        elif what == "clear":
            timers.clear()
            plain.clear()
        else:
            due = timers.pop_due(at)
            assert sorted(due) == sorted(name for name, moment in plain.items() if moment <= at)
            assert [plain[name] for name in due] == sorted(plain[name] for name in due)
            for name in due:
                del plain[name]
        finite = [moment for moment in plain.values() if moment < math.inf]
        assert timers.next() == min(finite, default=None)
        assert timers.pending() == tuple(plain)
        assert len(timers) == len(plain)
        assert {name: timers.at(name) for name in plain} == plain


def test_keys_with_same_deadline_pop_in_insertion_order():
    timers: Deadlines[str] = Deadlines()
    for key in "dbca":
        timers.set(key, 5.0)
    assert timers.pop_due(5.0) == ("d", "b", "c", "a")


@pytest.mark.parametrize("curious", [False, True])
def test_calling_next_does_not_change_pop_order(curious):
    timers: Deadlines[str] = Deadlines()
    for key, at in zip("dbca", (5.0, 4.0, 3.0, 2.0), strict=True):
        timers.set(key, at)
    for key in "abcd":
        timers.set(key, 9.0)
        if curious:
            timers.next()
    assert timers.pop_due(9.0) == ("d", "b", "c", "a")


def test_next_ignores_deadlines_at_or_after_limit():
    timers: Deadlines[str] = Deadlines()
    timers.set("a", 5.0)
    assert timers.next(5.0) is None
    assert timers.next(5.1) == 5.0
    timers.set("a", 7.0)
    assert timers.next(6.0) is None
    assert timers.next() == 7.0


def test_discarded_keys_are_removed_from_heap():
    timers: Deadlines[int] = Deadlines()
    for number in range(10_000):
        timers.set(number, 3000.0 - number)
        if number % 100:
            timers.discard(number)
    assert len(timers._heap) < 2000
    assert timers.pop_due(math.inf) == tuple(range(9900, -1, -100))


def test_a_refresh_does_not_grow_the_heap():
    timers: Deadlines[str] = Deadlines()
    for moment in range(1000):
        timers.set("a", 260.0 + moment)
    assert len(timers._heap) == 1
    assert timers.next() == 1259.0


@given(st.lists(steps, max_size=60))
def test_small_deadlines_behave_like_deadlines(done):
    many: Deadlines[str] = Deadlines()
    few: SmallDeadlines[str] = SmallDeadlines()
    for what, key, at in done:
        if what == "set":
            many.set(key, at)
            few.set(key, at)
        elif what == "discard":
            many.discard(key)
            few.discard(key)
        elif what == "clear":
            many.clear()
            few.clear()
        else:
            due, in_order = few.pop_due(at), many.pop_due(at)
            assert sorted(due) == sorted(in_order)
        assert few.next_s == (math.inf if (next_s := many.next()) is None else next_s)
        assert few.pending() == many.pending()
        assert [few.at(name) for name in "abcdefghijkl"] == [many.at(name) for name in "abcdefghijkl"]


def test_timer_handle_can_be_rescheduled_until_removed():
    timers: Deadlines[str] = Deadlines()
    timers.set("a", 10.0)
    timer = timers.timer("a")
    assert timer is not None and timers.timer("b") is None
    timer.due = 20.0
    assert timers.pop_due(15.0) == () and timers.next() == 20.0
    timer.due = 5.0
    timers.requeue(timer)
    assert timers.pop_due(5.0) == ("a",) and not timer.running
    timers.set("a", 30.0)
    timers.clear()
    assert timers.timer("a") is None and timers.next() is None
