"""Find a smallest set of items that has a property, with few tests of subsets."""

from bisect import bisect_left
from collections.abc import Callable, Hashable, Iterator, Sequence
from contextlib import suppress

from .budget import OutOfTimeError

_FIRST_PREFIX, _GROWTH = 2, 4


def smallest_set[Item](
    items: Sequence[Item],
    heals: Callable[[Sequence[Item]], bool],
    group_of: Callable[[Item], Hashable] = lambda _: None,
) -> list[Item] | None:
    """Return a set of items that heals, from which no item can be removed. Earlier items are preferred.

    The empty set must not heal. Some items can do harm, so that a larger set fails where a smaller one heals.
    The search therefore also starts from single groups, and from all groups but one. Return None if none of
    these sets heals.
    """
    for start in _starting_sets(items, group_of):
        if heals(start):
            return without_redundant(_bisect(start, heals), heals)
    return None


def needed_items[Item](
    items: Sequence[Item],
    is_sufficient: Callable[[Sequence[Item]], bool],
    max_trials: int,
    on_progress: Callable[[str], None],
) -> list[Item]:
    """Shrink a sufficient set of items, possibly to nothing.

    After ``max_trials``, or if ``is_sufficient`` raises OutOfTimeError, return the smallest set so far.
    """
    smallest = tuple(range(len(items)))
    results = {smallest: True}

    def test(indexes: Sequence[int]) -> bool:
        nonlocal smallest
        subset = tuple(indexes)
        if subset not in results:
            if len(results) > max_trials:
                raise OutOfTimeError
            on_progress(f"shrinking, trial {len(results)}: {len(smallest)} of {len(items)} settings left")
            results[subset] = is_sufficient([items[index] for index in subset])
        if results[subset] and len(subset) < len(smallest):
            smallest = subset
        return results[subset]

    with suppress(OutOfTimeError):
        if not test(()):
            smallest_set(smallest, test)
    return [items[index] for index in smallest]


def without_redundant[Item](items: Sequence[Item], heals: Callable[[Sequence[Item]], bool]) -> list[Item]:
    """Remove each item that a healing set does not need, starting with the last item."""
    needed = list(items)
    for item in reversed(items):
        without_item = [other for other in needed if other is not item]
        if without_item and heals(without_item):
            needed = without_item
    return needed


def _starting_sets[Item](
    items: Sequence[Item], group_of: Callable[[Item], Hashable]
) -> Iterator[Sequence[Item]]:
    """Yield the sets to try: growing prefixes, all items, each group, and all groups but one."""
    length = _FIRST_PREFIX
    while length < len(items):
        yield items[:length]
        length *= _GROWTH
    if items:
        yield items
    groups = dict.fromkeys(map(group_of, items))
    if len(groups) < 2:
        return
    for group in groups:
        yield [item for item in items if group_of(item) == group]
    for group in groups:
        yield [item for item in items if group_of(item) != group]


def _bisect[Item](items: Sequence[Item], heals: Callable[[Sequence[Item]], bool]) -> list[Item]:
    """Reduce a healing set. The last item of the shortest healing prefix is needed, and no later item is."""
    needed: list[Item] = []
    while items:
        length = _shortest_healing_prefix(items, needed, heals)
        needed.insert(0, items[length - 1])
        items = items[: length - 1]
        if items and heals(needed):
            break
    return needed


def _shortest_healing_prefix[Item](
    items: Sequence[Item], needed: Sequence[Item], heals: Callable[[Sequence[Item]], bool]
) -> int:
    """Find by binary search how many of the first items must be added to the ``needed`` ones to heal."""
    lengths = range(len(items) - 1, 0, -1)  # All items together are known to heal.
    unneeded = bisect_left(lengths, True, key=lambda length: not heals([*items[:length], *needed]))
    return len(items) - unneeded
