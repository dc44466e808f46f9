"""Assign vertical positions to the horizontal lines between two diagram rows, so that no lines overlap.

The space between two rows is called a channel.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

LANE = 9.0
"""The vertical spacing between the horizontal lines that run between two rows of the diagram."""
_CLEAR = 5.0
"""The minimum horizontal distance in a diagram between link segments that belong to different switches."""

Key = str | int


@dataclass(frozen=True, slots=True, kw_only=True)
class Bus:
    """A horizontal line in the diagram that connects links to the boxes in the row below.

    ``ends`` holds the x positions of those connections. ``drop`` is the x position at which a vertical line
    joins from above, and may be shifted by up to ``play`` to either side. If ``drop`` is None, the line only
    connects boxes in the row below.
    """

    key: Key
    ends: tuple[float, ...]
    drop: float | None = None
    play: float = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class Channel:
    """The layout of the horizontal lines in the channel between two diagram rows.

    ``lanes`` holds each line's offset from the top of the channel. ``drops`` holds the x position of the
    vertical line that joins each line from above.
    """

    height: float
    lanes: Mapping[Key, float]
    drops: Mapping[Key, float]


def channel_of(buses: Sequence[Bus]) -> Channel:
    """Lay out the horizontal lines between two diagram rows.

    Lines whose x ranges do not overlap can share the same y position.
    """
    drops = {bus.key: _drop(bus, buses) for bus in buses if bus.drop is not None}
    reach = {bus.key: _reach((*bus.ends, drops.get(bus.key, bus.ends[0]))) for bus in buses}
    taken: list[float] = []
    lanes: dict[Key, float] = {}
    for key, (left, right) in sorted(reach.items(), key=lambda pair: pair[1]):
        if right - left < 1 and key in drops:
            lanes[key] = 0
            continue
        lane = next((number for number, until in enumerate(taken) if until + _CLEAR < left), len(taken))
        taken[lane : lane + 1] = [right]
        lanes[key] = LANE * (lane + 1)
    height = LANE * (len(taken) + 1) if buses else 0
    return Channel(height=height, lanes=lanes, drops=drops)


def _reach(places: Iterable[float]) -> tuple[float, float]:
    found = list(places)
    return min(found), max(found)


def _drop(bus: Bus, buses: Iterable[Bus]) -> float:
    """Return the x position of the vertical line that joins a horizontal line from above.

    If the horizontal line has only one downward connection, and that connection is within ``bus.play`` of the
    preferred position, the vertical line is aligned with the connection. Otherwise, the vertical line is
    placed clear of other lines.
    """
    assert bus.drop is not None
    if len(set(bus.ends)) == 1 and abs(bus.ends[0] - bus.drop) <= bus.play:
        return bus.ends[0]
    others = [end for other in buses if other is not bus for end in other.ends]
    steps = int(bus.play // _CLEAR)
    tried = [bus.drop + sign * step * _CLEAR for step in range(steps + 1) for sign in (1, -1)]
    return next((x for x in tried if all(abs(x - end) >= _CLEAR for end in others)), bus.drop)
