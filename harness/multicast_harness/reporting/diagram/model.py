"""The data model of a laid-out network: boxes and links with positions.

Coordinates are in SVG units, with the origin at the top left. Standalone diagrams, reports and exported files
all use this model, so they show the same diagram.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum


class BoxKind(Enum):
    """The type of device that a diagram box represents. Each enum value is the CSS class of the box."""

    SWITCH = "switch"
    ROUTER = "router"
    NODE = "node"


@dataclass(frozen=True, slots=True, kw_only=True)
class Box:
    """A device drawn as a box in the network diagram.

    ``devices`` lists the plan's device names that the box represents, such as one name per VLAN of a switch.
    """

    name: str
    kind: BoxKind
    lines: tuple[str, ...]
    """The lines of a box's label: the device name, followed by details such as profile, address and querier
    role.
    """
    devices: tuple[str, ...]
    x: float
    y: float
    width: float
    height: float


@dataclass(frozen=True, slots=True, kw_only=True)
class Line:
    """A link between two boxes.

    ``ends`` contains the plan's (device, port) pairs at both ends, for all VLANs.

    ``label`` may have several lines. ``label_at`` is the start of the first line's baseline.
    """

    a: str
    b: str
    label: str
    ends: tuple[tuple[str, str], ...]
    points: tuple[tuple[float, float], ...]
    up: bool
    label_at: tuple[float, float] = (0, 0)


@dataclass(frozen=True, slots=True, kw_only=True)
class Diagram:
    """The diagram of the whole network."""

    title: str
    boxes: tuple[Box, ...]
    lines: tuple[Line, ...]
    width: float
    height: float
