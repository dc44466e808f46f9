"""The cut: everything once, about equally long, and the same on every machine."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.testing.sharding.partition import MAX_SHARDS, Shard, parse_shard, partition_by_duration

SELECTIONS = st.dictionaries(st.text(max_size=4), st.floats(0, 1000), max_size=40)


@given(SELECTIONS, st.integers(1, 12), st.randoms())
def test_every_name_is_in_one_shard_regardless_of_input_order(durations_s, of, chance):
    parts = partition_by_duration(durations_s, of)
    assert len(parts) == of
    assert sorted(name for part in parts for name in part) == sorted(durations_s)
    shuffled = list(durations_s.items())
    chance.shuffle(shuffled)
    assert partition_by_duration(dict(shuffled), of) == parts


@given(SELECTIONS, st.integers(1, 12))
def test_shard_durations_differ_by_at_most_longest_run(durations_s, of):
    lengths = [sum(durations_s[name] for name in part) for part in partition_by_duration(durations_s, of)]
    rounding = 0.002 * (len(durations_s) + 1)
    assert max(lengths) - min(lengths) <= max(durations_s.values(), default=0) + rounding


def test_slow_runs_are_spread_across_shards():
    durations_s = {"a": 60.0, "b": 60.0, "c": 1.0, "d": 1.0}
    assert partition_by_duration(durations_s, 2) == (("a", "c"), ("b", "d"))


@pytest.mark.parametrize(
    ("text", "expected"),
    [("3/10", Shard(number=3, of=10)), ("1/1", Shard(number=1, of=1)), (" 2/3\r\n", Shard(number=2, of=3))],
)
def test_valid_shard_is_parsed(text, expected):
    assert parse_shard(text) == expected


@pytest.mark.parametrize(
    "text", ["0/3", "4/3", "a/b", "3", "", "/", "1/0", "-1/3", "1/3/5", f"1/{MAX_SHARDS + 1}"]
)
def test_invalid_shard_is_rejected_with_example(text):
    with pytest.raises(ValueError, match="such as 3/10 for the third of ten shards; NUMBER starts at 1"):
        parse_shard(text)
