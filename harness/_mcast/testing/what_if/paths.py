"""Paths such as ``switches.*.querier``, which select locations in a scenario file.

A path consists of keys separated by dots. A name that contains dots (``nodes.pve.example.org.mtu``) counts as
one component. ``*`` matches every existing key or list item. A list item is selected by its zero-based index
or by its ``name``. The prefix ``network`` is optional.

If a setting appears where a name is expected, it applies to all entries, so ``nodes.count`` means
``nodes.*.count``. A path may refer to a setting that the file omits, but not to a switch that does not exist.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from _mcast.scenario.keys import has_user_defined_keys, known_keys
from _mcast.scenario.source import Mapping, Node, Scalar, Sequence, closest

ANY = "*"
NETWORK = "network"
TOPOLOGY = "topology"
_FIXED = frozenset({"scenario", "source", "symptom", "about", "role", "backend", "expect", "variants"})
"""The top-level scenario keys that ``--vary`` cannot change.

These keys do not affect the network, and ``expect`` defines the columns of the results table.
"""
_MAX_LISTED = 8

Loc = tuple[str | int, ...]


class PathError(ValueError):
    """Raised when a path matches nothing. The message is intended for the user."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Path:
    """A path split into parts, starting at the root of the scenario."""

    text: str
    parts: tuple[str, ...]

    @property
    def is_early(self) -> bool:
        """Whether the path selects topology parameters, which apply before the network is expanded."""
        return self.parts[0] == TOPOLOGY

    def places(self, tree: Mapping) -> tuple[Loc, ...]:
        """Return all matching locations in tree order. Raises PathError if there are none."""
        return tuple(dict.fromkeys(_places(tree, (), self.parts)))


def parse(text: str) -> Path:
    """Parse a path. Raises PathError if it cannot be valid in any scenario."""
    parts = tuple(part.strip() for part in text.strip().split("."))
    if not all(parts):
        raise PathError(
            f'invalid path "{text}": expected keys separated by dots, such as switches.sw1.querier'
        )
    top = tuple(key for key in known_keys(()) if key not in _FIXED)
    inside = known_keys((NETWORK,))
    if parts[0] in _FIXED:
        raise PathError(f'"{parts[0]}" cannot be varied; available keys: {", ".join((*top, *inside))}')
    if parts[0] in top:
        return Path(text=text.strip(), parts=parts)
    if parts[0] in inside:
        return Path(text=text.strip(), parts=(NETWORK, *parts))
    known = (*top, *inside)
    guess = closest(parts[0], known) or f"; available keys: {', '.join(known)}"
    raise PathError(f'unknown scenario key "{parts[0]}"{guess}')


def _places(node: Node | None, loc: Loc, parts: tuple[str, ...]) -> Iterator[Loc]:
    if not parts:
        yield loc
        return
    part, rest = _first(node, parts)
    children = _children(node)
    if part == ANY:
        if not children:
            raise PathError(f"{ANY} matches nothing, because {_name(loc)} is empty")
        for name, child in children.items():
            yield from _places(child, (*loc, name), rest)
    elif (key := _key(node, part)) is not None:
        yield from _places(children[key], (*loc, key), rest)
    elif has_user_defined_keys(loc) and children and part in known_keys((*loc, ANY)):
        yield from _places(node, loc, (ANY, *parts))
    elif part in known_keys(loc) or loc == (TOPOLOGY,):
        yield from _places(None, (*loc, part), rest)
    else:
        raise PathError(_unknown(loc, part, children))


def _first(node: Node | None, parts: tuple[str, ...]) -> tuple[str, tuple[str, ...]]:
    """Split a dotted path into its first component and the rest.

    Several components are joined if together they match an existing key that contains dots.
    """
    if isinstance(node, Mapping):
        for end in range(len(parts), 1, -1):
            if node.get(key := ".".join(parts[:end])) is not None:
                return key, parts[end:]
    return parts[0], parts[1:]


def _children(node: Node | None) -> dict[str | int, Node]:
    match node:
        case Mapping():
            return {key.text: child for key, child in node.entries}
        case Sequence():
            return dict(enumerate(node.items))
        case _:
            return {}


def _key(node: Node | None, part: str) -> str | int | None:
    """Return the key or index of the child node that a path component selects, or None if no
    child matches.
    """
    match node:
        case Mapping():
            return part if node.get(part) is not None else None
        case Sequence():
            for number, item in enumerate(node.items):
                name = item.get("name") if isinstance(item, Mapping) else None
                if part == str(number) or (isinstance(name, Scalar) and name.text == part):
                    return number
    return None


def _unknown(loc: Loc, part: str, children: dict[str | int, Node]) -> str:
    """Return the error message for an unknown location, with the closest match or some alternatives."""
    missing, available = _name((*loc, part)), [str(key) for key in children] or list(known_keys(loc))
    known = (*available, *known_keys(loc), *(known_keys((*loc, ANY)) if has_user_defined_keys(loc) else ()))
    near = closest(part, known)
    for key in known:
        if near == f'; did you mean "{key}"?':
            return f'unknown path "{missing}"; did you mean "{_name((*loc, key))}"?'
    if not available:
        return f'unknown path "{missing}": {_name(loc)} is empty'
    listed = [_name((*loc, key)) for key in available[:_MAX_LISTED]]
    more = ", ..." if len(available) > len(listed) else ""
    return f'unknown path "{missing}"; available paths: {", ".join(listed)}{more}'


def _name(loc: Loc) -> str:
    """Format a location as a path, without the ``network`` prefix."""
    shown = loc[1:] if loc[:1] == (NETWORK,) and len(loc) > 1 else loc
    return ".".join(str(part) for part in shown) if shown else "the scenario"
