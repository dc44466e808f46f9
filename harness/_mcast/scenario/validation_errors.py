"""Convert pydantic validation errors to user-facing problems with line and column numbers.

The conversion needs the error, the source tree and the model that the data was validated against. It relies
on pydantic's error types (https://docs.pydantic.dev/latest/errors/validation_errors/) and on the structure of
its locations, which consist of keys and indexes interleaved with union tags that do not appear in the file.
"""

from collections.abc import Iterator
from typing import Any

from pydantic import BaseModel, ValidationError
from pydantic_core import ErrorDetails

from ..errors import Problem
from .fields import DEVICE_NAME
from .keys import annotations_at
from .sections.expectations import EXPECTATIONS
from .source import Node, closest, find
from .source.node import KEY_MARK
from .strict import Strict
from .unsupported import unsupported_hint

Location = tuple[str | int, ...]

_BOUNDS = {
    "greater_than_equal": ("ge", "at least"),
    "less_than_equal": ("le", "at most"),
    "greater_than": ("gt", "more than"),
    "less_than": ("lt", "less than"),
}
_MAX_LIST_LENGTH = 80
"""The maximum length in characters of a list of keys. Longer lists are abbreviated."""
_KINDS = {
    "int": "an integer",
    "float": "a number",
    "finite": "a number",
    "string": "a string",
    "tuple": "a list",
    "list": "a list",
    "dict": "a mapping",
    "model": "a mapping",
    "mapping": "a mapping",
    "bool": "true or false",
}
"""Descriptions of expected value types, for use in error messages.

The key is the first word of a pydantic error type, such as ``int`` for ``int_parsing``.
"""
_MAX_CHOICES = 40
"""The number of valid values that an error lists. The codes of assumptions would fill a screen."""


def problems(error: ValidationError, tree: Node, model: type[BaseModel]) -> tuple[Problem, ...]:
    """Convert pydantic's validation errors to problems with file positions, keeping their order.

    ``tree`` is the YAML tree of the validated data.
    """
    return tuple(_problem(detail, tree, model) for detail in error.errors(include_url=False))


def _problem(detail: ErrorDetails, tree: Node, model: type[BaseModel]) -> Problem:
    loc: Location = detail["loc"]
    match detail["type"]:
        case "extra_forbidden":
            message = _unknown_key(str(loc[-1]), model, loc[:-1])
            return find(tree, loc, key=True).problem(message)
        case "missing":
            return find(tree, _without_last_tag(loc[:-1])).problem(f'missing key "{loc[-1]}"')
        case "model_type":
            keys = _abbreviate(_keys(model, loc))
            message = f"expected a mapping{keys and f' (keys: {keys})'}, got {_shown(detail['input'])}"
            return find(tree, loc).problem(message)
        case "union_tag_invalid":
            return find(tree, loc).problem(_unknown_expectation(detail["input"]))
        case _:
            return find(tree, _without_last_tag(loc)).problem(_message(detail))


def _unknown_key(name: str, model: type[BaseModel], loc: Location) -> str:
    """Return the message for an unknown key, suggesting where it belongs or a similar known key."""
    found = next(_models(model, loc), None)
    if found is None:
        return f'unknown key "{name}"'
    keys = _keys(model, loc)
    known = f"; valid keys: {', '.join(keys)}" if _abbreviate(keys) == ", ".join(keys) else ""
    there = f"; {found.elsewhere[name]}" if issubclass(found, Strict) and name in found.elsewhere else ""
    # A near match is a typing error. A distant match is less helpful than the hint for a known concept.
    hint = closest(name, keys, cutoff=0.85) or unsupported_hint(name, loc) or closest(name, keys)
    return f'unknown key "{name}"{there or hint or known}'


def _without_last_tag(loc: Location) -> Location:
    """Remove the trailing union tag from the error location of an expectation.

    The error then points to the start of the expectation instead of to its first value.
    """
    return loc[:-1] if len(loc) == 3 and loc[0] == "expect" and loc[-1] in EXPECTATIONS else loc


def _message(detail: ErrorDetails) -> str:
    kind, context, given = detail["type"], detail.get("ctx", {}), detail["input"]
    match kind:
        case "value_error":
            message = str(context["error"])
        case "literal_error" | "enum":
            message = _invalid_choice(given, str(context["expected"]))
        case "string_pattern_mismatch":
            noun = "key" if detail["loc"][-1:] == (KEY_MARK,) else "name"
            message = (
                f"{_shown(given)} is not a valid {noun}; start with a letter and use only letters, digits, "
                '"-" and "_"'
            )
            if context["pattern"] == DEVICE_NAME:
                message += "; dots may separate the parts of a name, and sw1.20 means VLAN 20 of sw1"
        case "too_short" | "too_long":
            limit = "at least" if kind == "too_short" else "at most"
            wanted = context["min_length" if kind == "too_short" else "max_length"]
            message = f"wrong number of entries: expected {limit} {wanted}, got {context['actual_length']}"
        case "string_too_short":
            message = f"the value is too short; the minimum length is {context['min_length']}"
        case _ if kind in _BOUNDS:
            name, words = _BOUNDS[kind]
            message = f"{_shown(given)} is out of range: it must be {words} {_number(context[name])}"
        case _ if kind.partition("_")[0] in _KINDS:
            message = f"expected {_KINDS[kind.partition('_')[0]]}, got {_shown(given)}"
        case _:
            message = detail["msg"][:1].lower() + detail["msg"][1:]
    return message


def _abbreviate(keys: tuple[str, ...]) -> str:
    """List the keys, or only the first few if the list would be too long."""
    listed = ", ".join(keys)
    return listed if len(listed) <= _MAX_LIST_LENGTH else ", ".join((*keys[:4], "..."))


def _number(bound: object) -> str:
    return f"{bound:g}" if isinstance(bound, float) else str(bound)


def _invalid_choice(given: object, expected: str) -> str:
    """Return the message for an invalid choice. Pydantic formats ``expected`` as ``'a', 'b' or 'c'``."""
    choices = [choice.strip(" '") for choice in expected.replace(" or ", ", ").split(", ")]
    if len(choices) > _MAX_CHOICES:
        return f"{_shown(given)} is not a known value{closest(str(given), choices)}"
    return f"{_shown(given)} is not one of {', '.join(choices)}{closest(str(given), choices)}"


def _shown(given: object) -> str:
    match given:
        case None:
            return "nothing"
        case dict():
            return "a mapping"
        case list() | tuple():
            return "a list"
        case bool():
            return "true" if given else "false"
        case str() | int() | float():
            text = str(given)
            return f'"{text}"' if len(text) <= 60 else f"a string of {len(text)} characters"
        case _:
            return f"a {type(given).__name__}"


def _unknown_expectation(given: object) -> str:
    kinds = ", ".join(EXPECTATIONS)
    if not isinstance(given, dict):
        return f"an expectation must be a mapping with one of the keys {kinds}; got {_shown(given)}"
    for key in given:
        if hint := unsupported_hint(str(key), ("expect",)):
            return f'unknown expectation type "{key}"{hint}'
    hints = [hint for hint in (closest(str(key), EXPECTATIONS) for key in given) if hint]
    return f"unknown expectation type; add one of the keys {kinds}{hints[0] if hints else ''}"


# --- valid keys by location ---------------------------------------------------------------------------------


def _keys(model: type[BaseModel], loc: Location) -> tuple[str, ...]:
    """Return the keys of the pydantic model at ``loc``, with inherited keys last.

    Return an empty tuple if there is no model at that location.
    """
    for found in _models(model, loc):
        fields = sorted(found.model_fields.items(), key=lambda field: field[0] not in found.__annotations__)
        return tuple(field.alias or name for name, field in fields if not field.exclude)
    return ()


def _models(annotation: Any, loc: Location) -> Iterator[type[BaseModel]]:
    """Yield the pydantic models that apply at the location ``loc``, by following type annotations.

    Several models are yielded only for an untagged union.
    """
    for found in annotations_at(annotation, loc, has_tags=True):
        if isinstance(found, type) and issubclass(found, BaseModel):
            yield found
