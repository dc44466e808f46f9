"""Compute the horizontal positions of the switches and node groups in a diagram.

Each switch is centred above the devices below it where possible, without overlapping its neighbours.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from itertools import pairwise

_SWEEPS = 12
_YIELDING = 0.01
"""The layout weight of a switch or node group that has no link to the adjacent diagram row.

Rows are aligned with an adjacent row one at a time. The low weight lets an unlinked switch or group move
aside for its neighbours.
"""


def spread(
    rows: Sequence[Sequence[str]],
    apart: Callable[[str, str], float],
    above: Mapping[str, Sequence[str]],
    below: Mapping[str, Sequence[str]],
) -> dict[str, float]:
    """Return the x coordinate of the centre of each switch, node group or gap in the diagram's rows.

    ``apart`` returns the minimum distance between the centres of two such elements.
    """
    distances = [[apart(a, b) for a, b in pairwise(row)] for row in rows]
    places: dict[str, float] = {}
    for row, least in zip(rows, distances, strict=True):
        places |= zip(row, _apart([(0.0, 1.0)] * len(row), least), strict=True)

    def settle(number: int, first: Mapping[str, Sequence[str]], second: Mapping[str, Sequence[str]]) -> None:
        row = rows[number]
        wanted = []
        for name in row:
            near = first.get(name) or second.get(name) or (name,)
            weight = 1 if first.get(name) else _YIELDING
            wanted.append((sum(places[neighbour] for neighbour in near) / len(near), weight))
        places.update(zip(row, _apart(wanted, distances[number]), strict=True))

    for _ in range(_SWEEPS):
        for number in range(len(rows)):
            settle(number, above, below)
        for number in reversed(range(len(rows))):
            settle(number, below, above)
    return places


def _apart(wanted: Sequence[tuple[float, float]], least: Sequence[float]) -> list[float]:
    """Return the positions that are closest to the target positions while keeping the minimum spacing.

    ``wanted`` contains (target position, weight) pairs. The problem is solved by isotonic regression.
    """
    offsets = [0.0]
    for distance in least:
        offsets.append(offsets[-1] + distance)
    blocks: list[tuple[float, float, int]] = []  # touching items: mean, weight, count
    for (place, own), offset in zip(wanted, offsets, strict=True):
        mean, weight, count = place - offset, own, 1
        while blocks and blocks[-1][0] > mean:
            before, heavy, others = blocks.pop()
            mean = (mean * weight + before * heavy) / (weight + heavy)
            weight += heavy
            count += others
        blocks.append((mean, weight, count))
    starts = [mean for mean, _, count in blocks for _ in range(count)]
    return [start + offset for start, offset in zip(starts, offsets, strict=True)]
