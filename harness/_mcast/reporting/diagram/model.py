"""The data model of a laid-out network: boxes and links with positions.

Coordinates are in SVG units, with the origin at the top left. Standalone diagrams, reports and exported files
all use this model, so they show the same diagram.
"""

from dataclasses import dataclass
from enum import Enum

BADGE_SLOT = "\ufffc"
"""A placeholder that reserves space for a port badge before or after the first line of a link's label."""
STATUS_SLOT = "\ufff9"
"""A placeholder line that reserves space for the querier badge in a switch's box."""
STATE_SLOT = "\ufffa"
"""A prefix for a line of a link's label that only reserves space for the link's state."""
GUESSED_PROFILE = "guessed switch"
"""The label that replaces the profile of a switch for which there is no configuration."""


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
class DiagramLine:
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
    is_reversed: bool = False
    """Whether the label names the port of ``b`` first."""

    @property
    def is_level(self) -> bool:
        """Whether the link is horizontal, which means that it connects adjacent boxes in one row."""
        return self.a != self.b and len({y for _, y in self.points}) == 1


@dataclass(frozen=True, slots=True, kw_only=True)
class Diagram:
    """The diagram of the whole network."""

    title: str
    boxes: tuple[Box, ...]
    lines: tuple[DiagramLine, ...]
    width: float
    height: float
    configuration: str = ""
    """The period whose configuration is drawn, if ``configure`` steps change the network."""


class HighlightKind(Enum):
    """The reason for highlighting a part of a diagram. Each value is the symbol that marks the part."""

    FAULT = "✗"
    SUSPECT = "?"
    CHANGE = "✎"


@dataclass(frozen=True, slots=True, kw_only=True)
class Highlight:
    """The boxes and lines of a diagram to mark, given by index."""

    kind: HighlightKind
    boxes: tuple[int, ...] = ()
    lines: tuple[int, ...] = ()
