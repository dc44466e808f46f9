"""Lay out a network as rows of boxes, with links routed through the channels between the rows.

No link crosses a box. The links of a switch share a horizontal line below the switch, as in an organisation
chart. Horizontal lines that would overlap are drawn at different heights. The layout is deterministic.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import accumulate, pairwise
from math import ceil, inf, sqrt

from _mcast.analysis.observations.phrases import format_time
from _mcast.plan.types.model import Plan
from .channels import LANE, Bus, Channel, channel_of
from .devices import Network, StateLabels, devices_of
from .model import Box, BoxKind, Diagram, DiagramLine
from .rows import Item, LinkRoute, Rows, rows_of
from .shapes import Arrival, Entry, Point, Shape, gap, shape_of
from .sizes import LINE_HEIGHT, text_width, truncate

_MARGIN = 16.0
_SPACING = 28.0
"""The spacing between switches or node groups in a diagram row.

The same spacing separates the connected components of the network.
"""
_MAX_NODES_IN_ROW = 10
"""The maximum number of nodes that are drawn side by side.

In a larger network, nodes are drawn in columns.
"""
_WIDTH = 1400.0
"""The maximum width of a row of connected components in a network diagram.

Components are placed side by side until they would exceed this width.
"""
_RUNG = 20.0
"""The vertical offset of the first horizontal link between adjacent boxes, measured from the top of the
switch's box.
"""
_SWEEPS = 12
_YIELDING = 0.01
"""The layout weight of a switch or node group that has no link to the adjacent diagram row.

Rows are aligned with an adjacent row one at a time. The low weight lets an unlinked switch or group move
aside for its neighbours.
"""


def lay_out(plan: Plan, *, badges: bool = False, at_s: float = -inf) -> Diagram:
    """Lay out the network diagram of a plan.

    If the plan has more than ``MAX_NODES`` nodes, similar nodes share a box. ``badges`` reserves space for
    the querier and port badges of the run report. The diagram shows the configuration that is in force at
    ``at_s``, and by default the initial configuration.
    """
    return lay_out_state(plan.network_at(at_s), describe_period(plan, at_s), badges=badges)


def describe_period(plan: Plan, at_s: float) -> str:
    """Describe the period of the configuration at ``at_s``. Return "" if the network never changes."""
    done = plan.configure_steps_until(at_s)
    later = plan.configure_steps[len(done) :]
    since = f" from {format_time(done[-1].at_s)}" if done else ""
    until = f" until {format_time(later[0].at_s)}" if later else ""
    return f"as configured{since}{until}" if done or later else ""


def lay_out_state(
    plan: Plan, period: str, *, badges: bool = False, states: StateLabels | None = None
) -> Diagram:
    """Like ``lay_out``, but for the result of ``Plan.network_at``, whose period is stated in the title."""
    network = devices_of(plan, badges=badges, states=states)
    parts = [_Part(rows, _tallest(network)).drawn() for rows in rows_of(network)]
    boxes: list[Box] = []
    lines: list[DiagramLine] = []
    x, y, lowest, widest = _MARGIN, _MARGIN, 0.0, 0.0
    for part in parts:
        if x > _MARGIN and x + part.width > _WIDTH:
            x, y, lowest = _MARGIN, y + lowest + 2 * _SPACING, 0.0
        boxes += (replace(box, x=box.x + x, y=box.y + y) for box in part.boxes)
        lines += (_moved(line, x, y) for line in part.lines)
        x += part.width
        widest = max(widest, x)
        x += 2 * _SPACING
        lowest = max(lowest, part.height)
    return Diagram(
        title=f"{plan.title} ({period})" if period else plan.title,
        configuration=period,
        boxes=tuple(boxes),
        lines=tuple(lines),
        width=ceil(widest + _MARGIN),
        height=ceil(y + lowest + _MARGIN),
    )


def _moved(line: DiagramLine, x: float, y: float) -> DiagramLine:
    return replace(
        line,
        points=tuple((round(a + x, 1), round(b + y, 1)) for a, b in line.points),
        label_at=(round(line.label_at[0] + x, 1), round(line.label_at[1] + y, 1)),
    )


def _tallest(network: Network) -> int:
    """Return the maximum number of nodes to stack in one column of the diagram.

    The number is chosen so that the diagram is about as wide as a screen.
    """
    nodes = sum(device.kind is not BoxKind.SWITCH for device in network.devices)
    return 1 if nodes <= _MAX_NODES_IN_ROW else ceil(sqrt(1.7 * nodes))


def _tallest_beside(item: Item, row: Sequence[Item], tallest: int) -> int:
    """Return the maximum number of nodes per column for a group of nodes in a diagram row.

    The limit is lower if the row also contains switches, because the next row must start below the columns.
    """
    if all(other.is_group or not other.devices for other in row):
        return tallest
    return min(tallest, ceil(sqrt(len(item.devices) / 6)))


class _Part:
    """Lays out one connected component of the network graph."""

    def __init__(self, rows: Rows, tallest: int) -> None:
        self._rows = rows.rows
        self._routes = rows.ways
        self._row = {item.name: number for number, row in enumerate(rows.rows) for item in row}
        self._order = {item.name: place for row in rows.rows for place, item in enumerate(row)}
        self._beside = self._side_by_side()
        self._shapes = self._shaped(tallest)
        above: dict[str, list[str]] = {}
        below: dict[str, list[str]] = {}
        for way in self._routes:
            for upper, lower in pairwise(way.items):
                if self._row[upper] != self._row[lower]:
                    above.setdefault(lower, []).append(upper)
                    below.setdefault(upper, []).append(lower)
        names = [[item.name for item in row] for row in self._rows]
        self._x = spread(names, self._apart, above, below)
        self._tops: list[float] = []
        """The y position of each diagram row, from top to bottom.

        ``_channels`` and ``_lanes`` describe the horizontal lines above each row.
        """
        self._channels: list[Channel] = []
        self._lanes: list[dict[str | int, float]] = []

    def _side_by_side(self) -> dict[tuple[str, str], list[int]]:
        """Return the indices of the links between adjacent switches or node groups in a diagram row.

        The result is keyed by the names at the left and right ends of each link.
        """
        neighbours = set()
        for row in self._rows:
            solid = [item.name for item in row if item.devices]
            neighbours |= set(pairwise(solid))
        found: dict[tuple[str, str], list[int]] = {}
        for number, way in enumerate(self._routes):
            pair = (way.items[0], way.items[-1])
            for left_to_right in (pair, pair[::-1]):
                if left_to_right in neighbours:
                    found.setdefault(left_to_right, []).append(number)
        return found

    def _shaped(self, tallest: int) -> dict[str, Shape]:
        """Compute the geometry of each switch or node group, allowing for the links that enter it
        from above.
        """
        straight = {number for numbers in self._beside.values() for number in numbers}
        arrivals: dict[str, list[tuple[float, Arrival]]] = {}
        passing: dict[str, list[Arrival]] = {}
        for number, way in enumerate(self._routes):
            if number in straight:
                continue
            first, last = way.items[0], way.items[-1]
            arrival = Arrival(way=number, is_lower=True, label=way.label)
            if self._row[first] == self._row[last]:
                sign = 1 if self._order[first] < self._order[last] else -1
                arrivals.setdefault(way.lower, []).append((-sign * 1e6, arrival))
                arrivals.setdefault(way.upper, []).append(
                    (sign * 1e6, replace(arrival, is_lower=False, label=""))
                )
            else:
                arrivals.setdefault(way.lower, []).append((self._order[way.items[-2]], arrival))
            for name in way.items[1:-1]:
                passing.setdefault(name, []).append(arrival)
        sorted_ = {
            name: [entry for _, entry in sorted(found, key=lambda pair: pair[0])]
            for name, found in arrivals.items()
        }
        return {
            item.name: self._shape(item, sorted_, _tallest_beside(item, row, tallest))
            if item.devices
            else gap(passing[item.name])
            for row in self._rows
            for item in row
        }

    def _shape(self, item: Item, arrivals: dict[str, list[Arrival]], tallest: int) -> Shape:
        """Return the geometry of a switch or node group, with room for horizontal links to adjacent boxes."""
        rungs = [self._rungs(pair) for pair in self._beside if item.name in pair]
        return shape_of(item, arrivals, tallest, max((own[-1] + _RUNG / 2 for own in rungs), default=0))

    def _labels(self, pair: tuple[str, str]) -> list[str]:
        return [self._routes[number].cable.label(pair[0]) for number in self._beside.get(pair, ())]

    def _rungs(self, pair: tuple[str, str]) -> list[float]:
        """Return the vertical offset of each parallel link between two adjacent boxes, leaving space for
        labels.
        """
        heights: list[float] = []
        for label in self._labels(pair):
            lines = label.count("\n") + 1
            heights.append(max(_RUNG, (heights[-1] if heights else 0) + LINE_HEIGHT * lines + 6))
        return heights

    def _apart(self, left: str, right: str) -> float:
        room = max((text_width(label) + 16 for label in self._labels((left, right))), default=0)
        return self._shapes[left].right + self._shapes[right].left + max(_SPACING, room)

    def _channel(self, number: int) -> Channel:
        """Lay out the horizontal link lines in the space above a diagram row."""
        ends: dict[str | int, list[float]] = {}
        for index, way in enumerate(self._routes):
            for upper, lower in pairwise(way.items):
                if self._row[lower] != number or (index, True) not in self._shapes[lower].entries:
                    continue
                key = index if self._row[upper] == number else upper
                ends.setdefault(key, []).append(self._entry_x(lower, index, is_lower=True))
                if key == index:
                    ends[key].append(self._entry_x(upper, index, is_lower=False))
        return channel_of(
            [
                Bus(key=key, ends=tuple(found))
                if isinstance(key, int)
                else Bus(key=key, ends=tuple(found), drop=self._x[key], play=self._shapes[key].max_offset)
                for key, found in ends.items()
            ]
        )

    def _entry_x(self, name: str, way: int, *, is_lower: bool) -> float:
        return self._x[name] + self._shapes[name].entries[way, is_lower].points[0][0]

    def drawn(self) -> Diagram:
        """Return the diagram of one connected component of the network, without margins."""
        y = 0.0
        for number, row in enumerate(self._rows):
            channel = self._channel(number)
            self._channels.append(channel)
            y += LANE if number else 0
            self._lanes.append({key: y + lane for key, lane in channel.lanes.items()})
            y += channel.height + max(self._shapes[item.name].head for item in row)
            self._tops.append(y)
            y += max(self._shapes[item.name].height for item in row)
        left = min(self._x[item.name] - self._shapes[item.name].left for row in self._rows for item in row)
        right = max(self._x[item.name] + self._shapes[item.name].right for row in self._rows for item in row)
        return Diagram(
            title="",
            boxes=tuple(replace(box, x=round(box.x - left, 1)) for box in self._boxes()),
            lines=tuple(_moved(line, -left, 0) for line in self._lines()),
            width=right - left,
            height=y,
        )

    def _boxes(self) -> Iterator[Box]:
        for number, row in enumerate(self._rows):
            for item in row:
                for place in self._shapes[item.name].places:
                    yield Box(
                        name=place.device.name,
                        kind=place.device.kind,
                        lines=tuple(map(truncate, place.device.lines)),
                        devices=place.device.names,
                        x=self._x[item.name] + place.x,
                        y=self._tops[number] + place.y,
                        width=place.size.width,
                        height=place.size.height,
                    )

    def _lines(self) -> Iterator[DiagramLine]:
        straight = {
            number: (pair, height, label)
            for pair, numbers in self._beside.items()
            for number, height, label in zip(numbers, self._rungs(pair), self._labels(pair), strict=True)
        }
        for number, way in enumerate(self._routes):
            label = straight[number][2] if number in straight else way.label
            if number in straight:
                points, label_at = self._across(way, *straight[number])
            else:
                points, label_at = self._down(number, way)
            yield DiagramLine(
                a=way.upper,
                b=way.lower,
                label=label,
                ends=way.cable.ends,
                points=tuple(_without_bends(points)),
                up=way.cable.up,
                label_at=label_at,
                is_reversed=number in straight and straight[number][0][0] != way.items[0],
            )

    def _across(
        self, way: LinkRoute, pair: tuple[str, str], height: float, label: str
    ) -> tuple[list[Point], Point]:
        """Route a link horizontally between neighbouring boxes. Parallel links are stacked."""
        left, right = pair
        shapes = self._shapes[left], self._shapes[right]
        y = self._tops[self._row[left]] + height
        start = self._x[left] + shapes[0].places[-1].x + shapes[0].places[-1].size.width
        end = self._x[right] + shapes[1].places[0].x
        points = [(start, y), (end, y)]
        at = ((start + end - text_width(label)) / 2, y - 5 - LINE_HEIGHT * label.count("\n"))
        return points if way.items[0] == left else points[::-1], at

    def _down(self, number: int, way: LinkRoute) -> tuple[list[Point], Point]:
        """Route a link downwards between the diagram rows to the box at its lower end.

        A link between two boxes in the same row is routed above that row.
        """
        first, last = way.items[0], way.items[-1]
        entry = self._shapes[last].entries[number, True]
        points: list[Point] = []
        if self._row[first] == self._row[last]:
            points += reversed(self._entered(first, self._shapes[first].entries[number, False]))
            lane = self._lanes[self._row[first]][number]
            points += [(points[-1][0], lane), (self._entry_x(last, number, is_lower=True), lane)]
        else:
            for upper, lower in pairwise(way.items):
                start = self._channels[self._row[lower]].drops[upper]
                lane = self._lanes[self._row[lower]][upper]
                if upper == first:
                    points.append((start, self._tops[self._row[first]] + self._shapes[first].height))
                points += [(start, lane), (self._entry_x(lower, number, is_lower=True), lane)]
        points += self._entered(last, entry)
        top = self._tops[self._row[last]]
        return points, (self._x[last] + entry.label_at[0], top + entry.label_at[1])

    def _entered(self, name: str, entry: Entry) -> list[Point]:
        return [(self._x[name] + x, self._tops[self._row[name]] + y) for x, y in entry.points]


def _without_bends(points: Sequence[Point]) -> Iterator[Point]:
    """Yield only the end points and corners of a line."""
    kept: list[Point] = []
    for point in points:
        if kept and _near(kept[-1], point):
            continue
        if len(kept) > 1 and any(
            abs(kept[-2][axis] - kept[-1][axis]) < 0.1 and abs(kept[-1][axis] - point[axis]) < 0.1
            for axis in (0, 1)
        ):
            kept.pop()
        kept.append(point)
    yield from kept


def _near(a: Point, b: Point) -> bool:
    return abs(a[0] - b[0]) < 0.1 and abs(a[1] - b[1]) < 0.1


# Compute the horizontal positions of the switches and node groups in a diagram.
#
# Each switch is centred above the devices below it where possible, without overlapping its neighbours.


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
    offsets = list(accumulate(least, initial=0.0))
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
