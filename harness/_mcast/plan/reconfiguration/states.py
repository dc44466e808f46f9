"""Plan the network before and after each ``configure`` step, with the same devices and numbers."""

import json
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from ipaddress import IPv4Address

from _mcast.assumptions import Assumption
from _mcast.errors import ScenarioError
from _mcast.scenario.flow_style import flow
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.network_changes import (
    ValueChange,
    changed_values,
    locate_at_step,
    merge_step,
    network_tree,
    step_tree,
    with_network,
)
from _mcast.scenario.source import Mapping, Node, Scalar, find, to_data
from ..resolve.device_names import domain_name
from ..resolve.names import ErrorCollector, Names, read_names
from ..resolve.times import TimeResolver
from ..topology.direct_cables import with_direct_cables
from ..topology.ipv6 import has_ipv6, with_ipv6
from ..topology.network import PlannedNetwork, plan_network
from ..topology.numbering import written_switch_addresses
from ..topology.port_model import PortModel, build_port_model
from ..topology.shared_numbers import PortNumbers, SharedNumbers
from ..topology.switch_ends import uses_vlans
from ..types.network_states import ChangedSetting, ConfigureStep
from .limits import check_planned_change, check_scenario, check_written_change

_LINES = "lines"
"""The key under which a switch, VLAN or port lists the configuration lines of its settings."""


@dataclass(frozen=True, slots=True, kw_only=True, eq=False)
class PlannedState:
    """One configuration of the network. ``variant`` is the scenario with that network."""

    variant: LoadedVariant
    names: Names
    network: PlannedNetwork
    assumptions: tuple[Assumption, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Transition:
    """A ``configure`` step, its index in the timeline, and the state that it leads to."""

    index: int
    step: ConfigureStep
    state: PlannedState


@dataclass(frozen=True, slots=True, kw_only=True)
class PlannedStates:
    """The initial state of a network, and its transitions in chronological order."""

    initial: PlannedState
    transitions: tuple[Transition, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class _WrittenState:
    """A state before planning. ``changes`` is the first step that leads to it, if there is one."""

    variant: LoadedVariant
    changes: Mapping | None


def plan_states(variant: LoadedVariant, origin: LoadedVariant, *, ipv6: bool) -> PlannedStates:
    """Plan all states of a variant's network.

    The initial network must be valid. Steps that lead to the same configuration share one state. Raises
    ScenarioError with the errors of the first step that is invalid.
    """
    check_scenario(variant)
    written = [_WrittenState(variant=with_direct_cables(variant), changes=None)]
    network = network_tree(variant)
    numbers = {_fingerprint(network): 0}
    steps: list[tuple[int, ConfigureStep, int]] = []
    for at_s, index in _configure_times(variant):
        changes = step_tree(variant, index)
        before, network = network, merge_step(network, changes)
        values = tuple(changed_values(before, network))
        check_written_change(before, changes, values)
        number = numbers.setdefault(_fingerprint(network), len(written))
        if number == len(written):
            with _errors_at(changes):
                state = with_direct_cables(with_network(variant, network))
            written.append(_WrittenState(variant=state, changes=changes))
        step = ConfigureStep(
            at_s=round(at_s, 9),
            line=variant.where(("timeline", index)).line,
            name=variant.scenario.timeline[index].name,
            settings=tuple(_settings(values, network, changes)),
        )
        steps.append((index, step, number))
    states = _plan_all(written, origin, ipv6=ipv6)
    transitions = []
    previous = states[0]
    for index, step, number in steps:
        check_planned_change(previous.network, states[number].network, step_tree(variant, index))
        previous = states[number]
        transitions.append(Transition(index=index, step=step, state=previous))
    return PlannedStates(initial=states[0], transitions=tuple(transitions))


def _configure_times(variant: LoadedVariant) -> list[tuple[float, int]]:
    """Return the time and the index of each step. The timeline reports the steps whose time is invalid."""
    timeline = variant.scenario.timeline
    times = TimeResolver(timeline, ErrorCollector(variant))
    found = []
    for index, step in enumerate(timeline):
        at_s = None if step.configure is None else times.at_s(step.at, ("timeline", index, "at"))
        if at_s is not None:
            found.append((at_s, index))
    return sorted(found)


def _fingerprint(network: Node) -> str:
    return json.dumps(to_data(network))


@contextmanager
def _errors_at(changes: Mapping | None) -> Iterator[None]:
    """Move the positions of the errors that the block raises to the step that has caused them."""
    try:
        yield
    except ScenarioError as error:
        if changes is None:
            raise
        raise ScenarioError(tuple(locate_at_step(problem, changes) for problem in error.problems)) from None


# --- changed settings ---------------------------------------------------------------------------------------


def _settings(values: Sequence[ValueChange], network: Node, changes: Mapping) -> Iterator[ChangedSetting]:
    new_lines = {value.path for value in values if _LINES in value.path[2:]}
    for value in values:
        if value.path not in new_lines:
            yield ChangedSetting(
                path=value.path,
                before=_text(value.before),
                after=_text(value.after),
                line=_configuration_line(value.path, network) or _step_line(value.path, changes),
            )


def _text(node: Node | None) -> str:
    if node is None:
        return ""
    return f"{{{flow(node)}}}" if isinstance(node, Mapping) else flow(node)


def _configuration_line(path: Sequence[str], network: Node) -> str:
    """Return the line that the innermost ``lines`` section has for a setting, or an empty string."""
    line = ""
    node: Node | None = network
    for key in path:
        if not isinstance(node, Mapping):
            break
        lines = node.get(_LINES)
        own = lines.get(key) if isinstance(lines, Mapping) else None
        if isinstance(own, Scalar):
            line = own.text
        node = node.get(key)
    return line


def _step_line(path: Sequence[str], changes: Mapping) -> str:
    position = find(changes, path)
    return f"{position.file.name}:{position.line}"


# --- planning -----------------------------------------------------------------------------------------------


def _plan_all(written: Sequence[_WrittenState], origin: LoadedVariant, *, ipv6: bool) -> list[PlannedState]:
    with_vlans = _switches_with_vlans(written)
    ipv6 = ipv6 or any(has_ipv6(state.variant.scenario) for state in written)
    collectors = [ErrorCollector(state.variant) for state in written]
    networks = tuple(state.variant.scenario.network for state in written)
    models = []
    for state, errors in zip(written, collectors, strict=True):
        with _errors_at(state.changes):
            names = read_names(state.variant.scenario.network, errors)
            models.append(build_port_model(state.variant, names, errors, origin, with_vlans, networks))
            errors.raise_all()
    planned, runs_programs = [], bool(origin.scenario.programs)
    for state, errors, model in zip(written, collectors, _with_shared_numbers(written, models), strict=True):
        variant, names = state.variant, model.names
        with _errors_at(state.changes):
            network = plan_network(
                variant, names, errors, model, runs_programs=runs_programs, bond_case=origin.bond_case
            )
            if ipv6 or origin.scenario.network.has_link_local_addresses(runs_programs=runs_programs):
                network = with_ipv6(network, variant, names, errors, is_link_local=not ipv6)
            errors.raise_all()
        assumptions = tuple(errors.assumptions)
        planned.append(PlannedState(variant=variant, names=names, network=network, assumptions=assumptions))
    return planned


def _switches_with_vlans(written: Sequence[_WrittenState]) -> set[str]:
    found = set()
    for state in written:
        for _, name, switch in state.variant.scenario.network.switch_entries():
            if uses_vlans(switch):
                found.add(name)
    return found


def _with_shared_numbers(written: Sequence[_WrittenState], models: Sequence[PortModel]) -> list[PortModel]:
    """Return the models, each with the broadcast domains of all states and with the same numbering."""
    vlans: dict[str, tuple[int, ...]] = {}
    used: set[str] = set()
    for model in models:
        used.update(domain_name(chassis.name, vlan) for chassis, vlan in model.used)
        for switch, own in model.names.vlans.items():
            vlans[switch] = tuple(dict.fromkeys((*vlans.get(switch, ()), *own)))
    widened = [replace(model, names=replace(model.names, vlans=vlans)) for model in models]
    addresses: set[IPv4Address] = set()
    for state, model in zip(written, widened, strict=True):
        addresses |= written_switch_addresses(state.variant.scenario.network, model.names)
    shared = SharedNumbers(
        ports=PortNumbers(), written_addresses=frozenset(addresses), used_domains=frozenset(used)
    )
    return [replace(model, shared=shared) for model in widened]
