"""Tree transformations: merging a variant over its base, and substituting parameters.

Both are pure. Every node keeps its position in the file it came from, so an error in a variant is reported in
that variant. Merging follows JSON Merge Patch (RFC 7396), except that some lists are appended to.
"""

import re
from collections.abc import Mapping as AnyMapping
from collections.abc import Sequence as AnySequence
from dataclasses import replace
from typing import assert_never

from _mcast.errors import Problem, ScenarioError
from .node import Mapping, Node, Scalar, ScalarValue, Sequence, is_null
from .suggestions import closest

APPENDED = frozenset({"timeline", "expect", "accept"})
"""The scenario lists that a variant appends to. All other lists are replaced."""

_EDIT_KEYS = ("add", "remove", "replace")
_PARAMETER = re.compile(r"\$\{([^{}]*)\}")


def merge(base: Node, change: Node, *, append: frozenset[str] = APPENDED) -> Node:
    """Merge ``change`` over ``base``.

    Mappings are merged key by key, and an explicit null deletes the key. A list under a top-level key in
    ``append`` is appended to the base's list, and so is any list that starts with an edit. Any other value
    replaces the base's value. If ``change`` itself is null, ``base`` is returned unchanged.
    """
    if is_null(change):
        return base
    return _merge(base, change, append)


def is_edit(item: Node) -> bool:
    """Return whether a list item adds, removes or replaces an item of the inherited list."""
    return isinstance(item, Mapping) and any(item.get(key) is not None for key in _EDIT_KEYS)


def _merge(base: Node | None, change: Node, append: frozenset[str]) -> Node:
    if base is not None and isinstance(change, Sequence) and change.items and is_edit(change.items[0]):
        inherited = base.items if isinstance(base, Sequence) else (base,)
        return Sequence(items=inherited + change.items, where=change.where)
    if not isinstance(change, Mapping) or change.replaces:
        return change
    entries: dict[str, tuple[Scalar, Node]] = {}
    if isinstance(base, Mapping):
        entries = {key.text: (key, value) for key, value in base.entries}
    for key, value in change.entries:
        old = entries.get(key.text)
        if is_null(value):
            entries.pop(key.text, None)
        elif key.text in append and old and isinstance(old[1], Sequence) and isinstance(value, Sequence):
            joined = Sequence(items=old[1].items + value.items, where=old[1].where)
            entries[key.text] = (old[0], joined)
        else:
            merged = _merge(old[1] if old else None, value, frozenset())
            both = old is not None and isinstance(old[1], Mapping) and isinstance(value, Mapping)
            entries[key.text] = (old[0] if old is not None and both else key, merged)
    return replace(base if isinstance(base, Mapping) else change, entries=tuple(entries.values()))


def put(node: Mapping, path: AnySequence[str | int], value: Node) -> Mapping:
    """Return a copy of a mapping with ``value`` at ``path``, creating missing mappings along the way.

    As in a merge, a null deletes the key. A scalar along the path is replaced by a mapping. Raises IndexError
    if a list index is out of range, and KeyError if a list is indexed by a key.
    """
    return _put_key(node, str(path[0]), path[1:], value)


def _put(node: Node, path: AnySequence[str | int], value: Node) -> Node:
    if not path:
        return value
    part, rest = path[0], path[1:]
    match node, part:
        case Sequence(), int():
            items = (*node.items[:part], _put(node.items[part], rest, value), *node.items[part + 1 :])
            return Sequence(items=items, where=node.where)
        case Sequence(), _:
            raise KeyError(part)
        case _:
            return _put_key(node, str(part), rest, value)


def _put_key(node: Node, name: str, rest: AnySequence[str | int], value: Node) -> Mapping:
    old = node if isinstance(node, Mapping) else Mapping(entries=(), where=value.where)
    if not rest and is_null(value):
        kept = tuple((key, child) for key, child in old.entries if key.text != name)
        return replace(old, entries=kept)
    below = old.get(name) or Mapping(entries=(), where=value.where)
    entries = {key.text: (key, child) for key, child in old.entries}
    key = old.key(name) or Scalar(value=name, text=name, where=value.where)
    entries[name] = (key, _put(below, rest, value))
    return replace(old, entries=tuple(entries.values()))


def substitute(node: Node, parameters: AnyMapping[str, ScalarValue]) -> Node:
    """Replace ``${name}`` in every scalar and key.

    A scalar that consists only of ``${name}`` takes the parameter's value and type. Inside other text and in
    keys, the value is converted to a string. Raises ScenarioError listing every unknown parameter.
    """
    problems: list[Problem] = []
    result = _substitute(node, parameters, problems)
    if problems:
        raise ScenarioError(tuple(problems))
    return result


def _substitute(node: Node, parameters: AnyMapping[str, ScalarValue], problems: list[Problem]) -> Node:
    match node:
        case Scalar():
            return _scalar(node, parameters, problems)
        case Sequence():
            items = tuple(_substitute(item, parameters, problems) for item in node.items)
            return Sequence(items=items, where=node.where)
        case Mapping():
            entries: dict[str, tuple[Scalar, Node]] = {}
            for old_key, old_value in node.entries:
                key = _scalar(old_key, parameters, problems)
                key = Scalar(value=key.text, text=key.text, where=key.where)
                if key.text in entries:
                    problems.append(key.where.problem(f'duplicate key "{key.text}"'))
                entries[key.text] = (key, _substitute(old_value, parameters, problems))
            return Mapping(entries=tuple(entries.values()), where=node.where)
        case _:
            assert_never(node)


def _scalar(scalar: Scalar, parameters: AnyMapping[str, ScalarValue], problems: list[Problem]) -> Scalar:
    if not isinstance(scalar.value, str) or "${" not in scalar.value:
        return scalar
    unknown = [name for name in _PARAMETER.findall(scalar.value) if name.strip() not in parameters]
    for name in unknown:
        hint = closest(name, parameters) or _listed(parameters)
        problems.append(scalar.where.problem(f'unknown parameter "{name.strip()}"{hint}'))
    if "${" in _PARAMETER.sub("", scalar.value):
        problems.append(
            scalar.where.problem('"${" has no closing "}"; the syntax for a parameter is ${name}')
        )
        return scalar
    if unknown:
        return scalar
    whole = _PARAMETER.fullmatch(scalar.value)
    if whole is not None:
        value = parameters[whole[1].strip()]
        return Scalar(value=value, text=_text(value), where=scalar.where)
    text = _PARAMETER.sub(lambda match: _text(parameters[match[1].strip()]), scalar.value)
    return Scalar(value=text, text=text, where=scalar.where)


def _text(value: ScalarValue) -> str:
    """Format a value in YAML syntax."""
    match value:
        case None:
            return "null"
        case bool():
            return "true" if value else "false"
        case _:
            return str(value)


def _listed(parameters: AnyMapping[str, ScalarValue]) -> str:
    return f"; available: {', '.join(sorted(parameters))}" if parameters else "; no parameters are defined"
