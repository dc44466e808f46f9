"""A lab delays a rejoin only if some phase of LACP's timers can cause that delay."""

import pytest

from _mcast.plan.lacp_phases import can_miss_lacpdu

FAST, SLOW = True, False


@pytest.mark.parametrize(
    ("silent_s", "deaf_rates", "are_both_fast", "expected"),
    [
        (60, [SLOW, SLOW], False, False),
        (64, [SLOW, SLOW], False, True),
        (92, [SLOW, SLOW], False, True),
        (500, [SLOW, SLOW], False, True),
        (10, [FAST, SLOW], False, False),
        (80, [FAST, SLOW], False, True),
        (80, [SLOW], False, True),
        (80, [FAST], False, False),
        (4, [FAST, FAST], True, False),
        (6, [FAST, FAST], True, True),
        (20, [FAST, FAST], True, False),
        (38, [FAST, FAST], True, True),
        (60, [FAST, FAST], True, False),
        (6, [FAST], True, False),
        (12, [FAST], True, True),
        (20, [FAST], True, False),
    ],
)
def test_lacpdu_can_be_missed_only_if_both_ends_can_have_slowed_down(
    silent_s, deaf_rates, are_both_fast, expected
):
    assert can_miss_lacpdu(silent_s, deaf_rates, are_both_fast=are_both_fast) is expected
