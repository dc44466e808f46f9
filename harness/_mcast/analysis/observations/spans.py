"""Set operations on spans, which are half-open ranges of datagram numbers such as ``((0, 5), (7, 30))``.

The ranges in a ``Spans`` value are sorted, disjoint and non-empty. Thirty thousand consecutive datagrams form
a single range, which makes them cheap to evaluate.
"""

from collections.abc import Iterable

from _mcast.algorithms import merged

Spans = tuple[tuple[int, int], ...]
"""A set of datagram numbers, stored as disjoint half-open ranges in ascending order."""
Periods = tuple[tuple[float, float], ...]
"""A set of times in the same form."""
type _Ranges[T] = tuple[tuple[T, T], ...]


def normalise[T: (int, float)](ranges: Iterable[tuple[T, T]]) -> _Ranges[T]:
    """Normalise ranges: sort them, merge those that touch or overlap, and drop empty ranges."""
    return tuple(merged((start, end) for start, end in ranges if start < end))


def intersect[T: (int, float)](left: _Ranges[T], right: _Ranges[T]) -> _Ranges[T]:
    """Return the intersection of two sets of spans."""
    found: list[tuple[T, T]] = []
    i = j = 0
    while i < len(left) and j < len(right):
        start = max(left[i][0], right[j][0])
        end = min(left[i][1], right[j][1])
        if start < end:
            found.append((start, end))
        if left[i][1] <= right[j][1]:
            i += 1
        else:
            j += 1
    return tuple(found)


def subtract[T: (int, float)](left: _Ranges[T], right: _Ranges[T]) -> _Ranges[T]:
    """Return the parts of ``left`` that are not in ``right``."""
    if not left or not right:
        return left
    excluded = normalise(right)
    starts = [left[0][0]] + [end for _, end in excluded]
    ends = [start for start, _ in excluded] + [left[-1][1]]
    return intersect(left, normalise(zip(starts, ends, strict=True)))


def size(spans: Spans) -> int:
    """Return the total number of values in a set of half-open ranges."""
    return sum(end - start for start, end in spans)
