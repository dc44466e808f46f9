"""The definition of a supported platform: how to recognise and parse its configurations."""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cached_property
from itertools import islice

from _mcast_site.model.devices import STANDARD_MTU, Device
from .line_coverage import LineCoverage

FRAME_HEADER = 18
"""The size of the Ethernet header and checksum, in bytes (IEEE 802.3 clause 3).

An MTU that is configured as a frame size includes these bytes.
"""
_PROMPT = r"(?:[\w(][\w. ()/:@-]{0,60}#|\[[~*]?[\w./-]{1,60}\]|<[\w.-]{1,60}>)?"
_NUMBERS = re.compile(r"\d[\d/.:,-]*")
CONCLUSIVE_WEIGHT = 100
_WEIGHTS = (CONCLUSIVE_WEIGHT, 3, 1)
_MAX_MATCHES = 50
"""The maximum number of matches counted per pattern during platform detection.

Further matches add no evidence.
"""


class Mark:
    """A pattern that matches at the start of a line, after any prompt and indentation."""

    def __init__(self, pattern: str) -> None:
        # The regular expression engine finds a literal line feed much faster than the anchor "^".
        self._pattern = re.compile(
            rf"\n(?=(?P<line>{_PROMPT}[^\S\n]*(?:{pattern})))", re.MULTILINE | re.IGNORECASE
        )

    def matches(self, text: str) -> Iterator[str]:
        """Yield the matching text of each line that matches."""
        return (match["line"] for match in self._pattern.finditer(f"\n{text}"))


@dataclass(frozen=True, kw_only=True)
class Platform:
    """A supported configuration format, with the patterns that detect the format and the function that parses
    it.

    ``profile`` is the name of the switch profile, and is empty for host formats. ``marks`` contains patterns
    that match the start of platform-specific lines. A match of the first pattern identifies the platform
    conclusively, so that pattern has by far the highest weight. The function ``read`` populates a ``Device``.
    ``names_vlans`` is true if commands refer to VLANs by name. See ``Device`` for ``header`` and ``packet``.
    """

    name: str
    title: str
    read: Callable[[LineCoverage, Device], None]
    marks: tuple[str, ...]
    profile: str = ""
    names_vlans: bool = False
    header: int = 0
    packet: int = STANDARD_MTU

    @cached_property
    def _patterns(self) -> tuple[Mark, ...]:
        return tuple(map(Mark, self.marks))

    def match_score(self, text: str) -> int:
        """Return a score for how closely the input matches this platform, or 0 if no pattern matches."""
        found = 0
        for weight, pattern in zip(_WEIGHTS, self._patterns, strict=False):
            found += weight * sum(1 for _ in islice(pattern.matches(text), _MAX_MATCHES))
        return found

    def evidence(self, text: str) -> dict[str, int]:
        """Return the weight of each kind of line that matches a mark.

        Lines that differ only in their numbers are of one kind, so the result does not depend on the number
        of ports or VLANs.
        """
        found: dict[str, int] = {}
        for weight, pattern in zip(_WEIGHTS, self._patterns, strict=False):
            for match in pattern.matches(text):
                found.setdefault(without_numbers(match), weight)
        return found


def without_numbers(text: str) -> str:
    """Return a line in a form that is the same for every port, VLAN and address."""
    return _NUMBERS.sub("0", text.strip().lower())
