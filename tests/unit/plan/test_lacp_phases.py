"""A lab delays a rejoin only if some phase of LACP's timers can cause that delay."""

import pytest

from _mcast.plan.lacp_phases import longest_lacpdu_wait_s

FAST, SLOW = True, False


@pytest.mark.parametrize(
    ("silent_s", "deaf_rates", "are_both_fast", "expected"),
    [
        (60, [SLOW, SLOW], False, 0),
        (64, [SLOW, SLOW], False, 33),
        (92, [SLOW, SLOW], False, 33),
        (500, [SLOW, SLOW], False, 33),
        (10, [FAST, SLOW], False, 0),
        (80, [FAST, SLOW], False, 33),
        (80, [SLOW], False, 33),
        (80, [FAST], False, 0),
        (5, [FAST, FAST], True, 0),
        (6, [FAST, FAST], True, 33),
        (20, [FAST, FAST], True, 0),
        (38, [FAST, FAST], True, 33),
        (60, [FAST, FAST], True, 0),
        (6, [FAST], True, 0),
        (10, [FAST], True, 0),
        (12, [FAST], True, 27.5),
        (20, [FAST], True, 0),
    ],
)
def test_wait_is_long_only_if_both_ends_can_have_slowed_down(silent_s, deaf_rates, are_both_fast, expected):
    assert longest_lacpdu_wait_s(silent_s, deaf_rates, are_both_fast=are_both_fast) == pytest.approx(expected)
