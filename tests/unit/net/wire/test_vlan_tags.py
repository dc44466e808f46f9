"""VLAN tags are taken off and put on, and frames that end inside one stay as they are."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.net.wire.ethernet import tagged, untagged

FRAME = bytes(range(12)) + b"\x08\0payload"


def test_single_and_double_tags_are_removed():
    assert untagged(FRAME) == ((), FRAME)
    once = tagged(FRAME, 20)
    assert once[12:16] == b"\x81\0\0\x14"
    assert untagged(once) == ((20,), FRAME)
    assert untagged(tagged(once, 100, 0x88A8)) == ((100, 20), FRAME)


def test_priority_bits_and_vlan_0_are_ignored():
    assert untagged(tagged(FRAME, 0xE014)) == ((20,), FRAME)
    assert untagged(tagged(FRAME, 0xE000)) == ((), FRAME)


@pytest.mark.parametrize("end", range(16))
def test_frame_truncated_inside_tag_is_unchanged(end):
    cut = tagged(FRAME, 20)[:end]
    assert untagged(cut) == ((), cut)


@given(st.binary(max_size=40), st.lists(st.integers(1, 4094), max_size=4))
def test_tags_round_trip(rest, vlans):
    frame = bytes(12) + b"\x08\0" + rest
    for vlan in reversed(vlans):
        frame = tagged(frame, vlan)
    assert untagged(frame) == (tuple(vlans), bytes(12) + b"\x08\0" + rest)
