"""Expand the references to a scenario's ``linux_states`` in its YAML tree.

The copied commands and files keep their file positions, so later errors point into the named state.
"""

from collections.abc import Iterator

from ..errors import Problem
from .source import Mapping, Node, Scalar, Sequence, closest, entries_of, items_of, merge, node_at, put


def expand_linux_states(tree: Mapping, problems: list[Problem]) -> Mapping:
    """Replace each ``state`` key with the commands and files that it names.

    Unknown names are appended to ``problems``. Values of the wrong type remain for validation to report.
    """
    expanded = tree
    states = entries_of(tree, "linux_states")
    for path, owner in _owners(tree):
        section = node_at(owner, "linux")
        if isinstance(section, Mapping) and (named := _named_states(section, states, problems)) is not None:
            expanded = put(expanded, (*path, "linux"), _combine(named, section))
    return expanded


def _owners(tree: Mapping) -> Iterator[tuple[tuple[str | int, ...], Node]]:
    """Yield each node, router and timeline step with its path."""
    for kind in ("nodes", "routers"):
        for name, device in entries_of(tree, "network", kind).items():
            yield ("network", kind, name), device
    for index, step in enumerate(items_of(tree, "timeline")):
        yield ("timeline", index), step


def _named_states(section: Mapping, states: dict[str, Node], problems: list[Problem]) -> list[Node] | None:
    """Return the states that a ``linux`` section names, or None if it has no valid ``state`` key."""
    written = section.get("state")
    if written is None:
        return None
    names = written.items if isinstance(written, Sequence) else (written,)
    found = []
    for name in names:
        if not isinstance(name, Scalar):
            continue
        if name.text in states:
            found.append(states[name.text])
        else:
            remedy = closest(name.text, states) or '; define it under "linux_states"'
            problems.append(name.where.problem(f'unknown Linux state "{name.text}"{remedy}'))
    return found if len(found) == len(names) else None


def _combine(states: list[Node], section: Mapping) -> Mapping:
    """Return a ``linux`` section in which the content of ``states`` precedes its own."""
    entries = {key.text: (key, value) for key, value in section.entries}
    reference, _ = entries.pop("state")
    commands: list[Node] = []
    files: Node = Mapping(entries=(), where=reference.where)
    for part in (*states, section):
        commands += items_of(part, "commands")
        if isinstance(given := node_at(part, "files"), Mapping):
            files = merge(files, given)
    combined = {"commands": Sequence(items=tuple(commands), where=reference.where), "files": files}
    for name, value in combined.items():
        key, own = entries.get(name, (Scalar(value=name, text=name, where=reference.where), value))
        entries[name] = key, value if type(own) is type(value) else own
    return Mapping(entries=tuple(entries.values()), where=section.where)
