"""Compute the geometry of a switch or node group in a diagram row.

The geometry consists of the box positions and the paths of the links that enter from above. A small group of
nodes is drawn side by side, and links enter at the top of each box. A larger group is drawn in columns, and
links run down beside the columns. All positions are relative to the top centre of the switch or group.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import accumulate
from math import ceil

from .devices import Device
from .rows import Item
from .sizes import LINE_HEIGHT, Size, box_size, text_width

Point = tuple[float, float]
_SPACING = 14.0
"""The spacing between adjacent node boxes in a group of nodes that are attached to the same switches."""
_BESIDE_TEXT = 5.0
_CORNER = 8.0
"""The minimum distance between a link and the corner of a box."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Arrival:
    """The end of a link that enters a switch or node group from above in the diagram.

    ``way`` is the index of the link's route.
    """

    way: int
    is_lower: bool
    label: str

    @property
    def key(self) -> tuple[int, bool]:
        """The key under which ``Shape.entries`` stores the path of this link end into its box."""
        return (self.way, self.is_lower)

    @property
    def label_width(self) -> float:
        """The width of the label, including padding."""
        return text_width(self.label) + 2 * _BESIDE_TEXT if self.label else 2 * _BESIDE_TEXT


@dataclass(frozen=True, slots=True, kw_only=True)
class Entry:
    """The final section of a link's path into a box in the diagram.

    The link descends vertically to the first point and then follows the remaining points.
    """

    points: tuple[Point, ...]
    label_at: Point


@dataclass(frozen=True, slots=True, kw_only=True)
class Place:
    """The position and size of a device's box, relative to the switch or node group that contains it."""

    device: Device
    x: float
    y: float
    size: Size


@dataclass(frozen=True, slots=True, kw_only=True)
class Shape:
    """The extent of a switch or node group in the diagram, and the positions of its boxes.

    ``head`` is the vertical space that link labels need above the boxes.
    """

    left: float
    right: float
    height: float
    head: float = 0
    places: tuple[Place, ...] = ()
    entries: Mapping[tuple[int, bool], Entry]

    @property
    def max_offset(self) -> float:
        """The maximum horizontal offset of a link on the bottom edge of a switch's box, measured from the
        centre.
        """
        return self.places[0].size.width / 2 - _CORNER if self.places else 0


def gap(ways: Sequence[Arrival]) -> Shape:
    """Return the geometry of an empty slot that lets links pass through a diagram row."""
    entry = Entry(points=((0, 0),), label_at=(0, 0))
    return Shape(left=6, right=6, height=0, entries={way.key: entry for way in ways})


def shape_of(item: Item, arrivals: Mapping[str, Sequence[Arrival]], tallest: int, least: float = 0) -> Shape:
    """Return the shape of a switch or a group of nodes.

    ``arrivals`` lists the incoming links of each device from left to right. A column has at most ``tallest``
    nodes. ``least`` is the minimum height of a box.
    """
    if tallest > 1 and len(item.devices) > 1:
        return _columns(item.devices, arrivals, tallest)
    return _side_by_side(item.devices, arrivals, least)


def _side_by_side(
    devices: Sequence[Device], arrivals: Mapping[str, Sequence[Arrival]], least: float
) -> Shape:
    size = box_size(devices)
    spans = [
        sum(arrival.label_width for arrival in own[:-1]) + 2 * _CORNER
        for own in (arrivals.get(device.name, ()) for device in devices)
    ]
    size = Size(width=max(size.width, *spans, 0), height=max(size.height, least))
    # Labels lie above the boxes and to the right of their links, so they may overhang the next box.
    rooms = [_half(arrivals.get(device.name, ())) for device in devices]
    pitch = max(size.width + _SPACING, max(rooms) + max(spans) / 2)
    start = -pitch * (len(devices) - 1) / 2
    places = []
    entries = {}
    head = 0.0
    for number, device in enumerate(devices):
        centre = start + number * pitch
        places.append(Place(device=device, x=centre - size.width / 2, y=0, size=size))
        own = arrivals.get(device.name, ())
        left = centre - sum(arrival.label_width for arrival in own[:-1]) / 2
        for arrival, before in zip(
            own, accumulate((arrival.label_width for arrival in own), initial=0.0), strict=False
        ):
            lines = arrival.label.count("\n") + 1 if arrival.label else 0
            head = max(head, lines * LINE_HEIGHT)
            x = left + before
            entries[arrival.key] = Entry(
                points=((x, 0),), label_at=(x + _BESIDE_TEXT, -5 - LINE_HEIGHT * (lines - 1))
            )
    left, right = size.width / 2 - start, max(size.width / 2, rooms[-1]) - start
    return Shape(left=left, right=right, height=size.height, head=head, places=tuple(places), entries=entries)


def _half(arrivals: Sequence[Arrival]) -> float:
    """Return the horizontal distance from a box's centre to the outer edge of its incoming links and labels.

    The links are assumed to be spread around the centre.
    """
    return (
        sum(arrival.label_width for arrival in arrivals[:-1]) / 2 + arrivals[-1].label_width
        if arrivals
        else 0
    )


def _columns(devices: Sequence[Device], arrivals: Mapping[str, Sequence[Arrival]], tallest: int) -> Shape:
    """Arrange nodes in columns. A node's links alternate between the left and right of its column."""
    columns = ceil(len(devices) / tallest)
    rows = ceil(len(devices) / columns)
    columns = ceil(len(devices) / rows)
    size = box_size(devices)
    most = max(len(arrivals.get(device.name, ())) for device in devices)
    lines = max((arrival.label.count("\n") + 1 for own in arrivals.values() for arrival in own), default=1)
    size = Size(width=size.width, height=max(size.height, (ceil(most / 2) + 1) * (LINE_HEIGHT * lines + 2)))
    stubs = [
        max(
            (arrival.label_width for device in devices for arrival in arrivals.get(device.name, ())[side::2]),
            default=0,
        )
        + 8 * max(0, ceil((most - side) / 2) - 1)
        for side in (0, 1)
    ]
    pitch = stubs[0] + size.width + stubs[1] + _SPACING
    width = pitch * columns - _SPACING
    places = []
    entries = {}
    for number, device in enumerate(devices):
        column, row = divmod(number, rows)
        x = -width / 2 + column * pitch + stubs[0]
        y = row * (size.height + _SPACING)
        places.append(Place(device=device, x=x, y=y, size=size))
        own = arrivals.get(device.name, ())
        for slot, arrival in enumerate(own):
            lane, on_right = divmod(slot, 2)
            stub_y = y + size.height * (lane + 1) / (len(own[on_right::2]) + 1)
            if on_right:
                edge = x + size.width
                down = edge + stubs[1] - 8 * lane
                text = edge + _BESIDE_TEXT
            else:
                edge = x
                down = x - stubs[0] + 8 * lane
                text = x - arrival.label_width + _BESIDE_TEXT
            baseline = stub_y - 4 - LINE_HEIGHT * arrival.label.count("\n")
            entries[arrival.key] = Entry(points=((down, stub_y), (edge, stub_y)), label_at=(text, baseline))
    height = rows * (size.height + _SPACING) - _SPACING
    return Shape(left=width / 2, right=width / 2, height=height, places=tuple(places), entries=entries)
