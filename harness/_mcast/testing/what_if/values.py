"""Parses value lists such as ``on,off``, ``2..64`` and ``1s,"a, b"`` into scenario tree nodes.

Commas outside quotes and brackets separate the values. ``a..b`` counts from a to b in steps of one,
``a..b/n`` uses steps of n, and ``a..b*n`` multiplies by n. The numbers may have a unit, which must be the
same at both ends: ``100s..300s/50s``. Ranges use exact decimal arithmetic. Any other value is parsed as YAML,
so ``null`` removes a key.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path

from _mcast.errors import ScenarioError
from _mcast.scenario.source import Node, Scalar, parse

MAX_VALUES = 10_000
"""The maximum number of values for one ``--vary`` option. A longer list is probably a typo."""

_NUMBER = r"[0-9]+(?:\.[0-9]+)?"
_RANGE = re.compile(
    rf"(?P<first>{_NUMBER})(?P<unit1>[a-zA-Z%]*)\.\.(?P<last>{_NUMBER})(?P<unit2>[a-zA-Z%]*)"
    rf"(?:(?P<how>[/*])(?P<step>{_NUMBER})(?P<unit3>[a-zA-Z%]*))?"
)
_LOOKS_LIKE_A_RANGE = re.compile(r"[0-9][^\s:/]*\.\.[^\s:/]*[0-9]")
_CLOSING_BRACKETS = {"[": "]", "{": "}"}


class ValuesError(ValueError):
    """Raised when values cannot be parsed. The message is intended for the user."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Value:
    """One value, as display text and as a scenario tree node."""

    text: str
    node: Node


def read(text: str, place: Path) -> tuple[Value, ...]:
    """Parse the value list of a ``--vary`` option, and return the distinct values in their original order.

    ``place`` is the pseudo file name used in the source positions of the values. Raises ValuesError if the
    list is invalid.
    """
    found: dict[str, Value] = {}
    for part in _split(text):
        for item in _expand_range(part) or (part,):
            found.setdefault(item, Value(text=item, node=_node(item, place)))
    if len(found) > MAX_VALUES:
        raise ValuesError(f"too many values: got {len(found)}, but the limit is {MAX_VALUES}")
    return tuple(found.values())


def _split(text: str) -> Iterator[str]:
    """Split the text at the commas outside quotes and brackets."""
    part, open_ = "", [""]
    for character in text:
        if open_[-1] in {"'", '"'}:
            if character == open_[-1]:
                open_.pop()
        elif character in {"'", '"'} and (open_[-1] or not part.strip()):
            open_.append(character)
        elif character in _CLOSING_BRACKETS:
            open_.append(_CLOSING_BRACKETS[character])
        elif character == open_[-1]:
            open_.pop()
        elif character == "," and not open_[-1]:
            yield _require_value(part, text)
            part = ""
            continue
        part += character
    if open_[-1]:
        raise ValuesError(f"{text}: the closing {open_[-1]} is missing")
    yield _require_value(part, text)


def _require_value(part: str, text: str) -> str:
    if not text.strip():
        raise ValuesError("no values given; specify a comma-separated list, such as on,off")
    if not part.strip():
        raise ValuesError(f'"{text}": a value is missing')
    return part.strip()


def _expand_range(text: str) -> tuple[str, ...]:
    """Expand a range. Return an empty tuple if the text is not a range."""
    match = _RANGE.fullmatch(text)
    if match is None:
        if _LOOKS_LIKE_A_RANGE.fullmatch(text):
            raise ValuesError(
                f'invalid range "{text}": expected a form such as 2..64, '
                "2..64/2 (steps of 2) or 2..64*2 (doubling)"
            )
        return ()
    first, last = Decimal(match["first"]), Decimal(match["last"])
    times, step = match["how"] == "*", Decimal(match["step"] or 1)
    unit = match["unit2"]
    if (
        match["unit1"] not in {"", unit}
        or match["unit3"] not in {None, "", unit}
        or (times and match["unit3"])
    ):
        raise ValuesError(f'range "{text}" mixes units; use the same unit throughout, such as 100s..300s/50s')
    if last < first:
        raise ValuesError(f'range "{text}" is descending; put the smaller number first')
    if step <= (1 if times else 0) or (times and first == 0):
        raise ValuesError(f'range "{text}" never ends, because its step does not increase the value')
    numbers = [first]
    while (number := numbers[-1] * step if times else numbers[-1] + step) <= last:
        numbers.append(number)
        if len(numbers) > MAX_VALUES:
            raise ValuesError(f'range "{text}" has too many values; the limit is {MAX_VALUES}')
    return tuple(f"{_plain(number)}{unit}" for number in numbers)


def _plain(number: Decimal) -> str:
    """Format a number without an exponent or trailing fractional zeros."""
    shown = f"{number:f}"
    return shown.rstrip("0").rstrip(".") if "." in shown else shown


def _node(text: str, place: Path) -> Node:
    """Parse a value as YAML, with the option as its source location."""
    try:
        node = parse(text, place)
    except ScenarioError as error:
        raise ValuesError(f"{text}: {error.problems[0].message}") from error
    if isinstance(node, Scalar) or text[:1] in _CLOSING_BRACKETS:
        return node
    raise ValuesError(f'"{text}" is not a single value; enclose it in quotes')
