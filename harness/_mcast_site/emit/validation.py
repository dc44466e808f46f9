"""Validates a platform file, and reports each error with its position in the file."""

from collections.abc import Iterator, Sequence, Set
from dataclasses import fields

from pydantic import TypeAdapter, ValidationError
from pydantic_core import ErrorDetails

from _mcast.errors import Problem, ScenarioError
from _mcast.scenario.source import Node, closest, find, to_data
from _mcast.scenario.source.node import FilePosition, path_of
from .model import ChangeKind, Platform, Procedure, StateCheck, SwitchEffect
from .substitution import GENERAL_FIELDS, template_fields

_PLATFORMS = TypeAdapter(Platform)
_TIME_FIELDS = {"seconds", "hundredths"}
_EDIT_FIELDS = {"edit", "edit_undone"}
_EXTRA_FIELDS = {
    ChangeKind.QUERIER_INTERVAL: _TIME_FIELDS,
    ChangeKind.QUERIER_MAX_RESPONSE: _TIME_FIELDS,
    ChangeKind.STATIC_GROUP: {"group", "mac"},
    ChangeKind.MTU: {"mtu"},
    ChangeKind.PORT_MTU: {"mtu"},
    ChangeKind.ACCESS_VLAN: {"vlan_before"},
    ChangeKind.NATIVE_VLAN: {"vlan_before"},
    ChangeKind.LAG_MODE: {"number", "mode", "mode_before"},
    ChangeKind.ACL_ENTRY: {"acl", "match"},
    ChangeKind.ACL_REMOVED: {"acl", "direction"},
    ChangeKind.FIREWALL: {"tool", "rule", "rule_undone"},
    ChangeKind.NFT_RULE: {"rule", "chain"},
    ChangeKind.MEMBERSHIPS: {"count", "count_before"},
    ChangeKind.UPDELAY: {"ms", "ms_before"},
    ChangeKind.NETMTU: {"mtu"},
    ChangeKind.TTL: {"ttl"},
    ChangeKind.TRANSPORT: {"transport"},
    ChangeKind.MULTICAST_ADDRESS: {"group"},
    ChangeKind.CLUSTER_TIMERS: _EDIT_FIELDS,
    ChangeKind.CLUSTER_LINKS: _EDIT_FIELDS,
    ChangeKind.LINK_MODE: _EDIT_FIELDS,
    ChangeKind.QUORUM_RULES: _EDIT_FIELDS,
    ChangeKind.QUORUM_DEVICE: _EDIT_FIELDS,
    ChangeKind.FENCE_DELAY: {"device", "seconds", "seconds_before"},
}
"""The additional command template fields that are available for each kind of change."""
_SECTION_TYPES: dict[object, type] = {"changes": Procedure, "effects": SwitchEffect, "checks": StateCheck}
_TEMPLATE_KEYS = ("lines", "clicks", "undo", "keep", "proof", "shows", "watch")


def validate(name: str, tree: Node, *, is_host: bool) -> Platform:
    """Return the platform that a file defines. Raises ScenarioError with the errors in the file."""
    data = to_data(tree)
    if not isinstance(data, dict):
        message = "a platform file must be a mapping with keys such as title, sources and changes"
        raise ScenarioError((tree.where.problem(message),))
    try:
        platform = _PLATFORMS.validate_python({"name": name, **data})
    except ValidationError as error:
        raise ScenarioError(tuple(_schema_problem(tree, details) for details in error.errors())) from error
    if problems := tuple(_reference_problems(platform, tree, is_host=is_host)):
        raise ScenarioError(problems)
    return platform


def _position(tree: Node, loc: Sequence[str | int], *, key: bool = False) -> FilePosition:
    """Return the file position of a value in a platform file.

    A platform file omits the enclosing list if a configuration change has only one procedure. In that case,
    the list index in ``loc`` is skipped.
    """
    if len(loc) > 2 and isinstance(loc[2], int) and len(path_of(tree, loc[:3])) < 3:
        loc = (*loc[:2], *loc[3:])
    return find(tree, loc, key=key)


def _schema_problem(tree: Node, details: ErrorDetails) -> Problem:
    loc = details["loc"]
    key = next((part for part in reversed(loc) if isinstance(part, str) and part != "[key]"), "")
    match details["type"]:
        case "missing":
            return _position(tree, loc[:-1]).problem(f'the required key "{key}" is missing')
        case "unexpected_keyword_argument":
            known = (field.name for field in fields(_SECTION_TYPES.get(loc[0], Platform)))
            return _position(tree, loc, key=True).problem(f'unknown key "{key}"{closest(key, known)}')
        case "enum" if key != "interrupts":
            hint = closest(key, map(str, ChangeKind)) or f"; available changes: {', '.join(ChangeKind)}"
            return _position(tree, loc).problem(f'unknown change "{key}"{hint}')
        case "dataclass_type" | "dict_type":
            reason = "expected a mapping"
        case "tuple_type":
            reason = "expected a list"
        case _:
            reason = details["msg"][:1].lower() + details["msg"][1:]
    return _position(tree, loc).problem(f'invalid value for "{key}": {reason}')


def _reference_problems(platform: Platform, tree: Node, *, is_host: bool) -> Iterator[Problem]:
    """Yield an error for each undefined source citation and each unavailable template field in a platform
    file.
    """
    for key in ("typed", "kept_in"):
        yield from _field_problems(tree, (key,), getattr(platform, key), GENERAL_FIELDS)
    for kind, ways in platform.changes.items():
        available = {*GENERAL_FIELDS, *_EXTRA_FIELDS.get(kind, ())}
        if is_host and kind is ChangeKind.MTU:
            available.add("mtu_before")
        for index, way in enumerate(ways):
            loc = ("changes", kind.value, index)
            yield from _source_problems(platform, _position(tree, (*loc, "source")), way.source)
            for key in _TEMPLATE_KEYS:
                yield from _field_problems(tree, (*loc, key), getattr(way, key), available)
    for index, row in enumerate(platform.effects):
        yield from _source_problems(platform, _position(tree, ("effects", index, "source")), row.source)
    for name, check in platform.checks.items():
        yield from _source_problems(platform, _position(tree, ("checks", name, "source")), check.source)


def _source_problems(platform: Platform, position: FilePosition, source: str) -> Iterator[Problem]:
    if source not in platform.sources:
        hint = closest(source, platform.sources)
        yield position.problem(f'source "{source}" is not defined under "sources"{hint}')


def _field_problems(
    tree: Node, loc: Sequence[str | int], text: str, available: Set[str]
) -> Iterator[Problem]:
    for name in template_fields(text) - available:
        hint = closest(name, available) or f"; available fields: {', '.join(sorted(available))}"
        yield _position(tree, loc).problem(f'unknown template field "{{{name}}}"{hint}')
