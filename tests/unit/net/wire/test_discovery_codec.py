"""Messages of nodes that look for each other."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.net.wire.discovery import MINIMUM_SIZE, DiscoveryMessage, pack, parse
from _mcast.net.wire.malformed import Malformed


@given(st.booleans(), st.integers(0, 2**32 - 1), st.integers(MINIMUM_SIZE, 2000))
def test_messages_round_trip_at_any_size(is_answer, number, size):
    message = DiscoveryMessage(is_answer=is_answer, number=number)
    data = pack(message, size)
    assert len(data) == size
    assert parse(data) == message


@pytest.mark.parametrize("data", [b"", b"mcHD" + bytes(7), bytes(12), b"mchd" + bytes(8)])
def test_other_datagrams_are_malformed(data):
    with pytest.raises(Malformed):
        parse(data)
