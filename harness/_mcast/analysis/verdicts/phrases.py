"""Formats time windows, ratios and bounds for verdicts. This extends ``observations.phrases``."""

from collections.abc import Iterable

from _mcast.plan.types.model import UNBOUNDED
from _mcast.text import count, join_names
from ..observations.phrases import change, format_time, names

__all__ = [
    "bounds",
    "change",
    "count",
    "elapsed",
    "format_length",
    "format_rounded_time",
    "format_time",
    "listed",
    "names",
    "number_bounds",
    "share",
    "window",
]

_MAX_LISTED = 5
_ROUNDED_FROM_S = 120.0


def elapsed(duration_s: float) -> str:
    """Format a duration for a headline: ``45 s``, or ``about 330 s`` to the nearest ten seconds."""
    if duration_s < _ROUNDED_FROM_S:
        return format_time(duration_s).replace(".0 s", " s")
    return f"about {round(duration_s, -1):.0f} s"


def listed(hosts: Iterable[str], most: int = _MAX_LISTED, noun: str = "hosts") -> str:
    """Format distinct names for a sentence: ``n1, n2 and n3``, ``n1, n2, n3, n4 and 6 other hosts``."""
    shown = list(dict.fromkeys(hosts))
    if len(shown) > most:
        shown[most - 1 :] = [f"{len(shown) - most + 1} other {noun}"]
    return join_names(shown)


def window(from_s: float, until_s: float) -> str:
    """Format a time window: ``from 25.0 s to 60.0 s``."""
    return f"from {format_time(from_s)} to {format_time(until_s)}"


def share(value: float) -> str:
    """Format a ratio as a percentage: ``12.5%``."""
    return f"{round(value * 100, 2):g}%"


def bounds(least: float, most: float) -> str:
    """Format the bounds of a ratio: ``exactly 0%``, ``at most 5%``, ``10% to 30%``."""
    if least == most:
        return f"exactly {share(least)}"
    if least <= 0:
        return f"at most {share(most)}"
    if most >= 1:
        return f"at least {share(least)}"
    return f"{share(least)} to {share(most)}"


def number_bounds(least: int, most: int) -> str:
    """Format the bounds of a count: ``0``, ``at most 5``, ``at least 4``, ``1 to 3``."""
    if least == most:
        return f"{least}"
    if most >= UNBOUNDED:
        return f"at least {least}"
    return f"{least} to {most}" if least else f"at most {most}"


def format_length(duration_s: float) -> str:
    """Format a duration in whole seconds, or with one decimal place if it is short."""
    return f"{round(duration_s, 1 if duration_s < 10 else None):g} s"


def format_rounded_time(at_s: float) -> str:
    """Format a time to a tenth of a second."""
    return format_time(round(at_s, 1))
