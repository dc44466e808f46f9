"""Classifies the error counters of an interface, whose names differ between tools and drivers."""

import re
from collections.abc import Iterable

from _mcast_site.facts.hosts import ErrorKind

_PATTERNS = {
    ErrorKind.COLLISION: re.compile(r"coll"),
    ErrorKind.TRANSMIT: re.compile(r"tx|carrier"),
    ErrorKind.OVERRUN: re.compile(r"missed|fifo|over_|buffer"),
    ErrorKind.CORRUPTION: re.compile(r"crc|fcs|align|symbol|frame"),
}
"""The first pattern that matches a part of a counter's name determines its kind."""


def error_kinds(counters: Iterable[tuple[str, int]]) -> dict[str, ErrorKind]:
    """Return the kind of each counter by its name."""
    kinds = {}
    for name, _ in counters:
        matching = (kind for kind, pattern in _PATTERNS.items() if pattern.search(name))
        kinds[name] = next(matching, ErrorKind.RECEIVE)
    return kinds
