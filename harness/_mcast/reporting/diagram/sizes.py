"""Estimate the sizes of texts and boxes. Widths assume a wide font, so that no text overflows its box."""

from collections.abc import Iterable
from dataclasses import dataclass
from unicodedata import combining, east_asian_width

from .devices import Device
from .model import BADGE_SLOT, STATE_SLOT, STATUS_SLOT

NAME_HEIGHT = 16.0
"""The height of the first text line in a device's box. That line is set in bold at 13 px."""
LINE_HEIGHT = 13.0
"""The height of each text line after the first in a device's box. These lines are set at 11 px."""
MAX_CHARACTERS = 30
"""The maximum number of characters in a line of a box's label.

A longer line is truncated, and a tooltip shows the full text.
"""
BADGE_WIDTH = 25.0
"""The space for a port badge, including the gap to the label."""
_SLOT_WIDTHS = {BADGE_SLOT: BADGE_WIDTH, STATUS_SLOT: 126.0, STATE_SLOT: 4.0}
_MARGIN = 8.0
_NARROW = frozenset("iljtfrI1.,:;|!'()[] ")
_WIDE = frozenset("mwMW@%")


def text_width(text: str, size: float = 11) -> float:
    """Return an upper bound for the width of a text, using its longest line."""
    return max((size * sum(map(_share, line)) for line in text.split("\n")), default=0)


def _share(character: str) -> float:
    if character in _SLOT_WIDTHS:
        return _SLOT_WIDTHS[character] / 11
    if combining(character):
        return 0
    if east_asian_width(character) in "WF":
        return 1.05
    if character in _NARROW:
        return 0.4
    return 0.95 if character in _WIDE else 0.72 if character.isupper() else 0.61


def truncate(line: str) -> str:
    """Truncate a line of text so that it fits in a device's box in the diagram."""
    return line if len(line) <= MAX_CHARACTERS else f"{line[: MAX_CHARACTERS - 1]}…"


@dataclass(frozen=True, slots=True, kw_only=True)
class Size:
    """The size of a box."""

    width: float
    height: float


def box_size(devices: Iterable[Device]) -> Size:
    """Return a box size that is large enough for any of the devices."""
    devices = tuple(devices)
    lines = [(*device.lines, device.state) for device in devices]
    return Size(
        width=2 * _MARGIN
        + max(
            text_width(truncate(line), 11 if number else 13.5)
            for own in lines
            for number, line in enumerate(own)
        ),
        height=2 * _MARGIN
        + NAME_HEIGHT
        + LINE_HEIGHT * (max(len(device.lines) for device in devices) - 1)
        - 2,
    )
