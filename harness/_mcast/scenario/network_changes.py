"""Apply the ``configure`` steps of a scenario to its network, and list the values that they change."""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from pydantic import ValidationError

from ..errors import Problem, ScenarioError
from . import validation_errors
from .loader import LoadedVariant
from .sections.network import Network
from .source import FilePosition, Mapping, Node, Sequence, entries_of, merge, node_at, put, to_data
from .vlans import with_vlans_as_mappings


@dataclass(frozen=True, slots=True, kw_only=True)
class ValueChange:
    """A value below ``network`` that differs between two states. A missing value is None."""

    path: tuple[str, ...]
    before: Node | None
    after: Node | None


def network_tree(variant: LoadedVariant) -> Node:
    """Return the YAML tree of a variant's network."""
    return variant.tree.get("network") or Mapping(entries=(), where=variant.tree.where)


def step_tree(variant: LoadedVariant, index: int) -> Mapping:
    """Return the YAML tree of the changes in the ``configure`` step with the given index."""
    changes = node_at(variant.tree, "timeline", index, "configure")
    assert changes is not None
    changes = with_vlans_as_mappings(changes, replaces=False)
    assert isinstance(changes, Mapping)
    return changes


def merge_step(network: Node, step: Mapping) -> Node:
    """Return the YAML tree of a network after a ``configure`` step."""
    return merge(network, step, append=frozenset())


def with_network(variant: LoadedVariant, network: Node) -> LoadedVariant:
    """Return a variant with another network. Raises ScenarioError if the network's structure is invalid."""
    try:
        validated = Network.model_validate(to_data(network))
    except ValidationError as error:
        raise ScenarioError(validation_errors.problems(error, network, Network)) from None
    tree = put(variant.tree, ("network",), network)
    return replace(variant, scenario=variant.scenario.model_copy(update={"network": validated}), tree=tree)


def locate_at_step(problem: Problem, step: Mapping) -> Problem:
    """Return an error of the network after a step, with a position inside that step."""
    position = FilePosition(file=problem.file, line=problem.line, column=problem.column)
    if position in positions_in(step):
        return problem
    origin = f"{problem.file.name}:{problem.line}"
    return step.where.problem(f"after this step, {origin} is invalid: {problem.message}")


def positions_in(node: Node) -> Iterator[FilePosition]:
    """Yield the file positions of a node, and of all keys and values in it."""
    yield node.where
    if isinstance(node, Mapping):
        for key, value in node.entries:
            yield key.where
            yield from positions_in(value)
    elif isinstance(node, Sequence):
        for item in node.items:
            yield from positions_in(item)


def changed_values(
    before: Node | None, after: Node | None, path: tuple[str, ...] = ()
) -> Iterator[ValueChange]:
    """Yield the scalars, lists and empty mappings that differ between two YAML trees."""
    if before is after:
        return
    present = [node for node in (before, after) if node is not None]
    keys = entries_of(before) | entries_of(after)
    if keys and all(isinstance(node, Mapping) for node in present):
        for name in keys:
            yield from changed_values(node_at(before, name), node_at(after, name), (*path, name))
    elif before is None or after is None or to_data(before) != to_data(after):
        yield ValueChange(path=path, before=before, after=after)
