"""Read and write ``plan.json``, which contains the complete plan so that a run can be re-evaluated anywhere.

The format mirrors the plan classes. An object is stored as ``{"is": class, key: value ...}`` with the keys
from ``to_keys``, and a tuple as a list. Only classes that a Plan can contain are loaded, so a file cannot
instantiate any other class.
"""

import json
import typing
from collections.abc import Iterator
from dataclasses import is_dataclass
from enum import Enum
from functools import cache
from ipaddress import IPv4Address, IPv6Address
from pathlib import Path
from typing import Any

from _mcast.algorithms import reachable
from _mcast.errors import ScenarioError
from _mcast.plan.serialize.keys import from_keys, to_keys
from _mcast.plan.types.model import Plan
from _mcast.plan.types.tools import PlanTool
lazy from _mcast.plan.serialize.tool_keys import to_specific_tool_record
lazy from _mcast.plan.workloads.tool_kinds import PLAN_CLASSES
lazy from .secret_filter import without_known_secrets

_TEXT_TYPES: dict[str, Any] = {
    "IPv4Address": IPv4Address,
    "IPv6Address": IPv6Address,
    "Path": Path,
    "bytes": bytes.fromhex,
}

_FORMER_NAMES = {"Where": "Origin"}
"""Maps former class names, which may appear in run folders of format 1, to the current names."""

_COMMON_TOOL_CLASS = "PlanTool"
"""The class name under which some stored plans contain every type of probe tool."""

_ORIGIN = "origin"
_MAX_ORIGIN_LENGTH = 8192
"""The number of characters to read from a plan file to find its origin field.

The value is twice the maximum length of a path.
"""


def dump(plan: Plan, origin: str = "") -> str:
    """Serialise a plan as JSON.

    ``origin`` identifies the scenario file and variant. If it is given, it is written first so that it can be
    read without parsing the whole plan.
    """
    if plan.programs:
        plan = without_known_secrets(plan)
    before = {_ORIGIN: origin} if origin else {}
    return json.dumps({**before, **_encode(plan)}, ensure_ascii=False)


def origin(path: Path) -> str:
    """Return the origin field of a plan file without reading the whole file.

    Return an empty string if the file has no origin field.
    """
    try:
        with path.open(encoding="utf-8") as file:
            head = file.read(_MAX_ORIGIN_LENGTH)
        before, found, rest = head.partition(f'{{"{_ORIGIN}": ')
        return str(json.JSONDecoder().raw_decode(rest)[0]) if found and not before else ""
    except OSError, ValueError:
        return ""


def load(path: Path) -> Plan:
    """Read a plan that ``dump`` wrote. Raises ScenarioError if the file does not contain a plan."""
    try:
        data = json.loads(path.read_text(encoding="utf-8"))
        if isinstance(data, dict):
            data.pop(_ORIGIN, None)
        plan = _decode(data)
    except (OSError, ValueError, KeyError, TypeError) as error:
        raise ScenarioError.for_file(path, f"not a valid plan file: {error}") from error
    if not isinstance(plan, Plan):
        raise ScenarioError.for_file(path, "not a valid plan file")
    return plan


def _encode(value: Any) -> Any:  # noqa: PLR0911  one return per type
    match value:
        case Enum():
            return {"is": type(value).__name__, "value": value.value}
        case None | bool() | int() | float() | str():
            return value
        case tuple():
            return [_encode(item) for item in value]
        case frozenset():
            return {"is": "frozenset", "items": [_encode(item) for item in sorted(value)]}
        case IPv4Address() | IPv6Address():
            return {"is": type(value).__name__, "text": str(value)}
        case Path():
            return {"is": "Path", "text": str(value)}
        case bytes():
            return {"is": "bytes", "text": value.hex()}
        case _ if is_dataclass(value):
            encoded = {key: _encode(item) for key, item in to_keys(value).items()}
            return {"is": type(value).__name__, **encoded}
        case _:
            raise TypeError(f"cannot serialise a value of type {type(value).__name__} in a plan")


def _decode(value: Any) -> Any:
    if isinstance(value, list):
        return tuple(_decode(item) for item in value)
    if not isinstance(value, dict):
        return value
    if value["is"] == _COMMON_TOOL_CLASS:
        value = to_specific_tool_record(value)
    kind: str = value["is"]
    if kind in _TEXT_TYPES:
        return _TEXT_TYPES[kind](value["text"])
    if kind == "frozenset":
        return frozenset(_decode(item) for item in value["items"])
    found = classes()[_FORMER_NAMES.get(kind, kind)]
    if issubclass(found, Enum):
        return found(value["value"])
    return found(**from_keys(found, {key: _decode(item) for key, item in value.items() if key != "is"}))


def classes() -> dict[str, type]:
    """Return every dataclass and enum that a Plan can contain, by name. The first call takes about 20 ms."""
    return _classes(*PLAN_CLASSES.values())


@cache
def _classes(*tools: type[PlanTool]) -> dict[str, type]:
    roots: list[type] = [Plan, *tools]
    return {found.__name__: found for found in reachable(roots, _field_classes)}


def _field_classes(owner: type) -> Iterator[type]:
    if is_dataclass(owner):
        for hint in typing.get_type_hints(owner).values():
            yield from _named(hint)


def _named(hint: Any) -> Iterator[type]:
    """Yield the dataclasses and enums in a type hint, recursively."""
    for part in typing.get_args(hint):
        yield from _named(part)
    if (
        isinstance(hint, type)
        and not typing.get_args(hint)
        and (is_dataclass(hint) or issubclass(hint, Enum))
    ):
        yield hint
