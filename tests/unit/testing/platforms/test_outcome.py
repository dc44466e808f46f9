"""Words for what was seen: from rows of datagrams to phrases."""

from ipaddress import IPv4Address
from itertools import pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.plan.types.model import Cast, PlanStream
from _mcast.testing.platforms.outcome import (
    TOLERANCE_S,
    Interval,
    _intervals,
    _pair_in_words,
    _pairs_in_words,
)


def stream(count):
    return PlanStream(
        name="cluster",
        number=1,
        cast=Cast.MULTICAST,
        group=IPv4Address("239.192.1.1"),
        port=5405,
        source_specific=False,
        senders=("n1",),
        receivers=("n1", "n2"),
        watchers=(),
        period_s=1.0,
        size=64,
        ttl=1,
        start_s=0.0,
        stop_s=float(count),
    )


def intervals(text):
    """Intervals of a row: # heard, . not heard, a datagram a second."""
    return tuple(_intervals(stream(len(text)), bytearray(sign == "#" for sign in text)))


@pytest.mark.parametrize(
    ("row", "phrase"),
    [
        ("#" * 40, "works"),
        ("." * 40, "nothing"),
        ("#" * 260 + "." * 40, "dies at 260 s"),
        ("." * 100 + "#" * 40, "nothing until 100 s"),
        ("#" * 100 + "." * 20 + "#" * 40, "works, gaps of 20 s"),
        ("#" * 100 + "." * 12 + "#" * 40, "works"),
        ("#" * 100 + ".#.#" + "." * 40, "dies at 100 s"),
        ("." * 20 + "#" * 20 + "." * 20, "nothing at first, gaps of 20 s, 20 s"),
    ],
)
def test_pair_intervals_are_described(row, phrase):
    assert _pair_in_words(intervals(row), None) == phrase


def test_pair_without_reception_is_described_as_nothing():
    assert _pair_in_words(tuple(_intervals(stream(50), None)), None) == "nothing"


def test_outage_time_is_relative_to_last_query():
    assert _pair_in_words(intervals("#" * 290 + "." * 40), 31.0) == "dies 260 s after the last query"


def test_similar_pairs_are_described_once_by_earliest_change():
    alike = [intervals("#" * 258 + "." * 42), intervals("#" * 268 + "." * 32)]
    assert _pairs_in_words(alike, None) == "dies at 260 s"
    assert _pairs_in_words([*alike, intervals("#" * 300)], None) == "dies at 260 s or works"


@given(st.text(alphabet="#.", min_size=1, max_size=60))
def test_intervals_alternate_and_lie_within_stream_duration(text):
    found = intervals(text)
    assert all(interval.heard != other.heard for interval, other in pairwise(found))
    assert all(0 <= interval.from_s < interval.until_s <= len(text) for interval in found)
    assert all(interval.until_s <= other.from_s for interval, other in pairwise(found))


def test_intervals_differing_by_more_than_response_time_are_distinguished():
    early = (
        Interval(heard=True, from_s=0.0, until_s=200.0),
        Interval(heard=False, from_s=200.0, until_s=300.0),
    )
    late_s = 200.0 + TOLERANCE_S + 20
    late = (
        Interval(heard=True, from_s=0.0, until_s=late_s),
        Interval(heard=False, from_s=late_s, until_s=300.0),
    )
    assert _pairs_in_words([early, late], None) == "dies at 200 s or dies at 240 s"
