"""A brief repair restarts LACP's timeout only if an LACPDU crosses the link in every phase."""

import pytest

from _mcast.plan.silent_periods import SilentPeriods


@pytest.mark.parametrize(
    ("changes_s", "interval_s", "expected_s"),
    [
        pytest.param([10], 30, 10, id="first-silence"),
        pytest.param([10, 60, 62], 30, 10, id="repair-between-two-lacpdus"),
        pytest.param([10, 60, 60], 30, 10, id="repair-without-duration"),
        pytest.param([10, 35, 60], 30, 27, id="repair-that-excludes-the-earliest-phase"),
        pytest.param([10, 60, 94], 30, 94, id="repair-longer-than-an-interval"),
        pytest.param([10, 15, 20, 25, 30, 35, 40, 45, 50], 30, 10, id="flapping-in-step-with-lacpdus"),
        pytest.param([10, 11, 20], 30, 10, id="next-lacpdu-still-to-come"),
        pytest.param([10, 11.5, 11.8], 1, 10, id="fast-rate"),
        pytest.param([10, 60, 62], 1, 62, id="repair-longer-than-the-fast-interval"),
    ],
)
def test_first_loss_precedes_a_repair_that_lacpdus_can_miss(changes_s, interval_s, expected_s):
    periods = SilentPeriods()
    for index, at_s in enumerate(changes_s):
        periods.note(at_s, is_silent=index % 2 == 0)
    assert periods.first_loss_s(interval_s) == pytest.approx(expected_s)


def test_further_step_does_not_restart_a_silence():
    periods = SilentPeriods()
    for at_s, is_silent in ((5, False), (10, True), (50, True)):
        periods.note(at_s, is_silent=is_silent)
    assert periods.first_loss_s(30) == 10
