"""The search for a smallest healing set."""

from hypothesis import given
from hypothesis import strategies as st

from _mcast_site.replica.search import needed_items, smallest_set

ITEMS = list(range(64))


def group_of(item):
    return item % 4


@given(st.sets(st.sampled_from(ITEMS), min_size=1, max_size=4))
def test_search_finds_exactly_the_needed_items(needed):
    assert set(smallest_set(ITEMS, lambda tried: needed <= set(tried), group_of)) == needed


def test_one_item_among_64_needs_at_most_12_distinct_tests():
    for culprit in ITEMS:
        tested = set()

        def heals(tried, culprit=culprit, tested=tested):
            tested.add(frozenset(tried))
            return culprit in tried

        assert smallest_set(ITEMS, heals, group_of) == [culprit]
        assert len(tested) <= 12


def test_earlier_item_is_preferred_when_either_item_heals():
    assert smallest_set(ITEMS, lambda tried: 20 in tried or 7 in tried, group_of) == [7]


def test_harmful_item_in_another_group_does_not_hide_the_cause():
    assert smallest_set(ITEMS, lambda tried: 41 in tried and 0 not in tried, group_of) == [41]


def test_harmful_item_does_not_hide_causes_in_two_other_groups():
    found = smallest_set(ITEMS, lambda tried: {41, 42} <= set(tried) and 0 not in tried, group_of)
    assert found == [41, 42]


def test_search_returns_none_when_no_set_heals():
    assert smallest_set(ITEMS, lambda _: False, group_of) is None
    assert smallest_set([], lambda _: False, group_of) is None


def test_shrinking_finds_the_needed_items_or_none():
    for needed in ([], [3, 41]):
        assert needed_items(range(50), set(needed).issubset, 100, lambda _: None) == needed


def test_shrinking_returns_a_sufficient_set_after_its_last_trial():
    progress = []
    kept = needed_items(range(50), {3, 20}.issubset, 5, progress.append)
    assert len(progress) == 5
    assert {3, 20} < set(kept) < set(range(50))
