"""Parse and format durations, which are represented internally as seconds.

The input syntax is ``0``, or a number followed directly by us, ms, s, m or h (``250ms``, ``1.5s``, ``2m``).
Output never uses a unit above seconds (``260 s``, ``250 ms``, ``10 us``), so that values such as 255 s and
260 s are easy to compare.
"""

import re

MAX_DURATION_S = 366 * 86400.0
"""The maximum duration, which is one year.

A longer duration is assumed to be a typo, because the longest default protocol timer is 260 s.
"""

_MICROSECONDS = ("us", "\N{MICRO SIGN}s", "\N{GREEK SMALL LETTER MU}s")
_PER_SECOND = {**dict.fromkeys(_MICROSECONDS, 1_000_000), "ms": 1000}
_SECONDS = {"s": 1.0, "m": 60.0, "h": 3600.0}
UNITS = "|".join((*_PER_SECOND, *_SECONDS))
"""A regular expression that matches the units of a duration."""

_DURATION = re.compile(rf"(?P<number>[0-9]+(?:\.[0-9]+)?)(?P<unit>{UNITS})")
_NUMBER = re.compile(r"[0-9]+(?:\.[0-9]+)?")


def parse(value: object) -> float:
    """Parse a duration to seconds. Raises ValueError with a user-facing message."""
    text = str(value).strip()
    if isinstance(value, bool) or not isinstance(value, str | int | float):
        raise ValueError(_error_message(value, "use a value such as 250ms, 4s, 2m or 1h"))
    if text in {"0", "0.0"}:
        return 0.0
    match = _DURATION.fullmatch(text)
    if match is None:
        raise ValueError(_error_message(text, _advice(text)))
    number, unit = float(match["number"]), match["unit"]
    seconds = number / _PER_SECOND[unit] if unit in _PER_SECOND else number * _SECONDS[unit]
    if seconds > MAX_DURATION_S:
        raise ValueError(_error_message(text, "the maximum is one year"))
    return seconds


def parse_argument(argument: str) -> float:
    """Parse the value of a command-line option, where a plain number means seconds. Raises ValueError."""
    try:
        seconds = float(argument)
    except ValueError:
        return parse(argument)
    if not seconds >= 0:  # This also rejects NaN.
        raise ValueError(_error_message(argument, _advice(argument)))
    return min(seconds, MAX_DURATION_S)


def text(seconds: float) -> str:
    """Format a duration for display: ``260 s``, ``1.5 s``, ``250 ms``, ``10 us``, ``0 s``."""
    if 1e-9 <= abs(seconds) < 0.0001:
        return f"{_plain(seconds * 1_000_000)} us"
    if seconds != 0 and abs(seconds) < 0.9995:
        return f"{_plain(seconds * 1000)} ms"
    return f"{_plain(seconds)} s"


def format_elapsed(seconds: float) -> str:
    """Format an elapsed time to two significant digits or whole seconds: ``15 ms``, ``3.1 s``, ``301 s``."""
    if 0.00001 <= seconds < 0.0995:
        return f"{seconds * 1000:.2g} ms"
    return f"{seconds:.2g} s" if 0.0995 <= seconds < 99.5 else f"{seconds:.0f} s"


def _plain(number: float) -> str:
    """Format a number with at most three decimals and no trailing zeros."""
    shown = f"{number:.3f}".rstrip("0").rstrip(".")
    return "0" if shown == "-0" else shown


def _error_message(value: object, advice: str) -> str:
    if not isinstance(value, str):
        return f'"{type(value).__name__}" is not a valid duration: {advice}'
    shown = f'"{value}"' if len(value) <= 40 else f"a string of {len(value)} characters"
    return f"{shown} is not a valid duration: {advice}"


def _advice(text: str) -> str:
    if text.startswith("-"):
        return "it cannot be negative"
    if _NUMBER.fullmatch(text):
        return f"the unit is missing; use {text[:20]}s for seconds (other units: ms, m, h)"
    joined = text.replace(" ", "")
    if joined != text and _DURATION.fullmatch(joined):
        return f"use {joined[:20]} without the space"
    return "use a number followed by ms, s, m or h, such as 250ms, 4s, 2m or 1h"
