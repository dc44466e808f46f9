"""Find and validate topology files, and substitute their parameters.

A topology file is either stored near the scenario file or bundled with the package. The result is a YAML tree
with the same structure as a scenario's ``network:`` section, with source positions in the topology file.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from pydantic import ValidationError

from multicast_harness import shipped
from ..errors import Problem, ScenarioError
from . import validation_errors
from .model import Topology
from .source import Mapping, Node, Scalar, ScalarValue, closest, node_at, read, substitute, to_data

SUFFIX = ".topology.yaml"


@dataclass(frozen=True, slots=True, kw_only=True)
class Use:
    """A scenario's ``topology:`` entry: the topology's name and the parameters that it sets."""

    name: Scalar
    settings: tuple[tuple[Scalar, Node], ...]


def use_as_mapping(node: Node) -> Node:
    """Convert ``topology: chain`` to the long form ``topology: {use: chain}``, which a variant can extend."""
    if not isinstance(node, Scalar):
        return node
    key = Scalar(value="use", text="use", where=node.where)
    return Mapping(entries=((key, node),), where=node.where)


def network(node: Node, scenario: Path) -> Mapping:
    """Return the network for a ``topology:`` entry. Raises ScenarioError listing all errors."""
    use = _use(node)
    path = display_path(_path(use.name, scenario))
    tree = read(path)
    try:
        topology = Topology.model_validate(to_data(tree))
    except ValidationError as error:
        raise ScenarioError(validation_errors.problems(error, tree, Topology)) from error
    values = _values(use, topology, path)
    place = node_at(tree, "network")
    filled = None if place is None else substitute(place, values)
    if not isinstance(filled, Mapping):
        raise AssertionError("expected the validated topology to contain a network mapping")
    return filled


def find_file(node: Node, scenario: Path) -> Path:
    """Return the file that a ``topology:`` entry refers to. Raises ScenarioError."""
    return _path(_use(node).name, scenario)


def _use(node: Node) -> Use:
    if not isinstance(node, Mapping):
        raise ScenarioError(
            (node.where.problem('expected a topology name, or a mapping with "use: name" and parameters'),)
        )
    name = node.get("use")
    if name is None:
        raise ScenarioError(
            (node.where.problem('missing key "use", which specifies the name of the topology'),)
        )
    if not isinstance(name, Scalar) or not isinstance(name.value, str) or not name.value.strip():
        raise ScenarioError((name.where.problem("expected the name of a topology"),))
    settings = tuple((key, value) for key, value in node.entries if key.text != "use")
    return Use(name=name, settings=settings)


def _path(name: Scalar, scenario: Path) -> Path:
    text = name.text.strip()
    if "/" in text or text.endswith(".yaml"):
        path = scenario.parent / text
        if "\0" in text or not path.is_file():
            raise ScenarioError((name.where.problem(f'the topology file "{text}" does not exist'),))
        return path
    there = {path.name.removesuffix(SUFFIX): path for path in reversed(tuple(_candidate_files(scenario)))}
    if text not in there:
        hint = closest(text, there) or f"; available: {', '.join(sorted(there))}"
        message = (
            f'topology "{text}" was not found among the built-in topologies or in a "topologies" folder '
            f"next to or above the scenario{hint}"
        )
        raise ScenarioError((name.where.problem(message),))
    return there[text]


def display_path(path: Path) -> Path:
    """Return a path for display, relative to the current directory if the file is under it."""
    here = Path.cwd()
    return path.relative_to(here) if path.is_relative_to(here) else path


def _candidate_files(scenario: Path) -> Iterator[Path]:
    """Yield all candidate topology files, nearest first and bundled ones last."""
    near = (folder / "topologies" for folder in scenario.absolute().parents)
    for folder in (*near, shipped.folder("topologies")):
        yield from sorted(folder.glob(f"*{SUFFIX}"))


def _values(use: Use, topology: Topology, path: Path) -> dict[str, ScalarValue]:
    """Return the value of every parameter: the scenario's value, or else the topology's default."""
    problems: list[Problem] = []
    values: dict[str, ScalarValue] = dict(topology.parameters)
    for name, default in topology.parameters.items():
        if not isinstance(default, str | int | float):
            message = f'the parameter "{name}" must have a number or a string as its default value'
            raise ScenarioError((Problem(file=path, line=1, column=1, message=message),))
    for key, node in use.settings:
        if key.text not in values:
            known = f"; available: {', '.join(values)}" if values else "; the topology has no parameters"
            hint = closest(key.text, values) or known
            message = f'"{key.text}" is not a parameter of {use.name.text}{hint}'
            problems.append(key.where.problem(message))
        elif not isinstance(node, Scalar) or not _has_same_type(node.value, values[key.text]):
            message = (
                f'"{key.text}" must be {_kind(values[key.text])}, like its default value {values[key.text]}'
            )
            problems.append(node.where.problem(message))
        else:
            values[key.text] = node.value
    if problems:
        raise ScenarioError(tuple(problems))
    return values


def _has_same_type(value: ScalarValue, default: ScalarValue) -> bool:
    if isinstance(default, bool) or isinstance(value, bool):
        return isinstance(default, bool) and isinstance(value, bool)
    if isinstance(default, str):
        return value is not None
    if isinstance(default, int):
        return isinstance(value, int)
    return isinstance(value, int | float)


def _kind(default: ScalarValue) -> str:
    match default:
        case bool():
            return "true or false"
        case int():
            return "an integer"
        case float():
            return "a number"
        case _:
            return "a string"
