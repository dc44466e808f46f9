"""Build a plan from a scenario variant by resolving names to ports and addresses, and times to seconds.

Planning uses no I/O, clock or randomness, so a scenario file produces the same plan on every host. The
individual planning stages are in the other modules of this package. Each stage collects its errors, and all
errors are raised together.
"""

import math
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

from ..errors import Problem, ScenarioError
from ..scenario.loader import LoadedVariant, examine
from ..scenario.source.duration import text as seconds
from .checks.expectations import Expectations
from .doubtful_warnings import with_warnings
from .plan_warnings import warnings_of
from .real_switch import with_required_switches
from .resolve.names import ErrorCollector, Names, read_names
from .resolve.times import TimeResolver
from .stand_ins import with_assumptions
from .steps.bond_actions import with_arp_monitors
from .steps.late_start import check_late, disconnect_late_devices, starting_steps, without_late_members
from .steps.timeline import Timeline
from .topology.bonds import describe_for_labs
from .topology.direct_cables import with_direct_cables, with_shared_carriers
from .topology.ipv6 import has_ipv6, with_ipv6
from .topology.native_trees import linux_bridges_with_stp, plan_native_trees
from .topology.network import PlannedNetwork, plan_network, uses_port_model
from .topology.shared_rates import with_shared_rates
from .topology.vxlans import check_steps, memberships, plan_vxlans, with_vxlan_titles, with_vxlans
from .types.model import Action, Cast, Plan
from .types.outages import find_cluster_stops
from .workloads.connections import plan_connections
from .workloads.images import plan_images
from .workloads.programs import plan_programs, program_hosts
from .workloads.shared_sockets import check_ports, check_source_limits
from .workloads.tool_runs import ended_by_s, finish_tools, plan_tools
from .workloads.traffic import Streams, bulk_times, finish, plan_marks, plan_streams
lazy from .reconfiguration.findings import with_findings
lazy from .reconfiguration.states import plan_states
lazy from .topology.port_model import build_port_model
lazy from .workloads.bulk import with_bulk

if TYPE_CHECKING:
    from .reconfiguration.states import PlannedStates
    from .reconfiguration.union import NetworkUnion
    from .types.connections import PlanConnections
    from .types.expected import Expectation
    from .types.images import PlanImage
    from .types.native_tree import NativeTree
    from .types.overlays import PlanVxlan
    from .types.programs import PlanProgram

MIN_MARGIN_S = 1.0
"""The minimum time, in seconds, that a run continues after the latest time mentioned in the scenario."""
_BulkTimes = dict[str, tuple[float, float]]
"""The start and the end of each bulk flow, by its name."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Devices:
    """The network at the start of the run. ``states`` is None if the scenario has no configure steps."""

    names: Names
    network: PlannedNetwork
    states: PlannedStates | None
    native_trees: tuple[NativeTree, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class _Traffic:
    """The traffic as the scenario defines it, before the timeline and the duration apply."""

    times: TimeResolver
    drafts: Streams
    vxlans: tuple[PlanVxlan, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class _Steps:
    """The timeline, and the network and traffic that it acts on. ``network`` covers all configured states."""

    network: PlannedNetwork
    union: NetworkUnion | None
    drafts: Streams
    programs: tuple[PlanProgram, ...]
    images: tuple[PlanImage, ...]
    timeline: Timeline
    actions: tuple[Action, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class _Evaluation:
    """The duration of the run, and the parts of a plan that depend on it."""

    duration_s: float
    traffic: Streams
    bulk: _BulkTimes
    connections: tuple[PlanConnections, ...]
    expectations: tuple[Expectation, ...]


def build_all(path: Path, *, text: str | None = None) -> tuple[Plan, ...]:
    """Build a plan for each variant in a file, or in ``text`` if it is given as the file's content.

    Raises ScenarioError listing all structural and semantic errors, without duplicates.
    """
    return tuple(plan for _, plan in build_variants(path, text=text))


def build_variants(path: Path, *, text: str | None = None) -> tuple[tuple[LoadedVariant, Plan], ...]:
    """Like ``build_all``, but return each variant together with its plan."""
    loaded, found = examine(path, text=text)
    return tuple(zip(loaded.variants, build_each(loaded.variants, build, list(found)), strict=True))


def build_each(
    variants: Iterable[LoadedVariant], planner: Callable[[LoadedVariant], Plan], problems: list[Problem]
) -> tuple[Plan, ...]:
    """Plan each variant. Raises a single ScenarioError with ``problems`` and the errors of all variants."""
    plans: list[Plan] = []
    for variant in variants:
        try:
            plans.append(planner(variant))
        except ScenarioError as error:
            problems.extend(error.problems)
    if problems:
        raise ScenarioError(tuple(problems))
    return tuple(plans)


def build(
    variant: LoadedVariant, *, ipv6: bool = False, origin: LoadedVariant | None = None, is_test: bool = False
) -> Plan:
    """Build the plan for one variant.

    If ``ipv6`` is true, IPv6 is planned even if the variant does not use it. If the variant was derived from
    ``origin`` by changing its timeline, the plan has the same VLANs as the plan of ``origin``. If
    ``is_test`` is true, any host may run programs, so it receives multicast only after a ``join`` step.
    Raises ScenarioError listing all errors.
    """
    written, variant = variant, with_vxlans(with_direct_cables(variant))
    errors = ErrorCollector(variant)
    devices = _plan_initial_state(variant, written, origin or variant, errors, ipv6=ipv6, is_test=is_test)
    traffic = _plan_traffic(variant, devices, errors, is_test=is_test)
    steps = _plan_steps(variant, devices, traffic, errors)
    evaluation = _plan_evaluation(variant, devices.names, traffic.times, steps, errors, is_test=is_test)
    errors.raise_all()
    check_source_limits(steps.network.hosts, evaluation.traffic.tools, errors)
    errors.raise_all()
    plan = _assemble(variant, devices, traffic, steps, evaluation)
    plan = _with_link_loads(plan, variant, devices.names, evaluation.bulk, errors)
    return _with_assumptions_and_warnings(plan, variant, devices.names, steps, errors)


def _plan_initial_state(
    variant: LoadedVariant,
    written: LoadedVariant,
    origin: LoadedVariant,
    errors: ErrorCollector,
    *,
    ipv6: bool,
    is_test: bool,
) -> _Devices:
    """Plan the network before the first step. ``written`` is the variant without the generated devices."""
    names, network = _plan_devices(variant, origin, errors, ipv6=ipv6, is_test=is_test)
    states = _plan_states(written, origin, ipv6=ipv6) if len(errors) == 0 else None
    if states is not None:
        names, network = states.initial.names, states.initial.network
    native_trees = plan_native_trees(variant.scenario.network, names, network, errors)
    return _Devices(names=names, network=network, states=states, native_trees=native_trees)


def _plan_traffic(
    variant: LoadedVariant, devices: _Devices, errors: ErrorCollector, *, is_test: bool
) -> _Traffic:
    """Plan the streams, the VXLANs and the tools, which share one sequence of numbers."""
    scenario, names, network = variant.scenario, devices.names, devices.network
    times = TimeResolver(scenario.timeline, errors)
    streams = plan_streams(scenario.traffic, names, times, errors, program_hosts(variant, names))
    if is_test:
        streams = tuple(
            replace(stream, receivers=()) if stream.cast is Cast.MULTICAST else stream for stream in streams
        )
    vxlans = plan_vxlans(scenario.network, names, network.switches, len(streams) + 1, errors)
    streams += memberships(vxlans)
    tools = plan_tools(scenario, names, times, errors, len(streams) + 1, network.hosts)
    check_late(scenario, tools, names, errors)
    return _Traffic(times=times, drafts=Streams(streams, tools), vxlans=vxlans)


def _plan_steps(
    variant: LoadedVariant, devices: _Devices, traffic: _Traffic, errors: ErrorCollector
) -> _Steps:
    """Plan the late starts, the programs and the timeline."""
    scenario, names = variant.scenario, devices.names
    starting = tuple(starting_steps(scenario.network, names, devices.network, traffic.drafts.all))
    network = disconnect_late_devices(devices.network, names)
    union = None if devices.states is None else _merge_states(devices.states, network)
    drafts = Streams(without_late_members(traffic.drafts.all, names), traffic.drafts.tools)
    programs = tuple(plan_programs(variant, names, network.hosts, errors))
    images = plan_images(variant, errors)
    timeline = Timeline(names, network, drafts, traffic.times, errors, starting, programs, union)
    actions = with_arp_monitors(timeline.read(variant), network, drafts.all, scenario.duration, errors)
    if union is not None:
        network = union.network
    check_steps(actions, traffic.vxlans, errors)
    check_ports(network.hosts, drafts.all, drafts.tools, timeline.joiners, errors)
    return _Steps(
        network=network,
        union=union,
        drafts=drafts,
        programs=programs,
        images=images,
        timeline=timeline,
        actions=actions,
    )


def _plan_evaluation(
    variant: LoadedVariant,
    names: Names,
    times: TimeResolver,
    steps: _Steps,
    errors: ErrorCollector,
    *,
    is_test: bool,
) -> _Evaluation:
    """Plan the duration, and the traffic and the expectations that end with the run."""
    scenario, drafts = variant.scenario, steps.drafts
    expectations = Expectations(variant, names, steps.network, times, errors, steps.programs)
    expectations.outages = find_cluster_stops(steps.actions)
    expectations.connections = plan_connections(scenario, names, times, errors)
    bulk = bulk_times(scenario.traffic, times)
    # The window of a test's expectation does not extend to the steps that still lie ahead.
    actions = () if is_test and scenario.expect else steps.actions
    duration_s = _duration_s(variant, drafts, bulk, actions, expectations, errors)
    streams = finish(drafts.all, duration_s, frozenset(steps.timeline.leavers), names)
    traffic = Streams(streams, finish_tools(drafts.tools, duration_s))
    expected = expectations.read(traffic, frozenset(steps.timeline.joiners), duration_s)
    return _Evaluation(
        duration_s=duration_s,
        traffic=traffic,
        bulk=bulk,
        connections=expectations.connections,
        expectations=expected,
    )


def _assemble(
    variant: LoadedVariant, devices: _Devices, traffic: _Traffic, steps: _Steps, evaluation: _Evaluation
) -> Plan:
    """Combine the results of the phases, which must have found no errors."""
    scenario, network, vxlans = variant.scenario, steps.network, traffic.vxlans
    with_stp = linux_bridges_with_stp(scenario.network, devices.names, network.switches)
    return Plan(
        title=scenario.scenario,
        file=variant.file,
        variant=variant.name,
        role=None if variant.role is None else variant.role.value,
        speed=scenario.speed,
        seed=scenario.seed,
        backend=scenario.backend or "",
        date=scenario.date.isoformat() if scenario.date else "",
        has_fixed_environment=scenario.environment == "fixed",
        duration_s=evaluation.duration_s,
        prefix_length=scenario.network.subnet.prefixlen,
        prefix_length6=scenario.network.subnet6.prefixlen,
        ipv6=scenario.network.has_link_local_addresses(runs_programs=bool(steps.programs)),
        switches=(*with_vxlan_titles(network.switches, vxlans), *(bond.device for bond in network.bonds)),
        hosts=network.hosts,
        routes=network.routes,
        links=(*network.links, *(link for bond in network.bonds for link in bond.all_links)),
        vxlans=vxlans,
        bonds=tuple(describe_for_labs(network.bonds, network.aggregates)),
        live_ports=tuple(network.wiring.live_ports),
        native_trees=devices.native_trees,
        stp_bridges=steps.timeline.stp_bridges(with_stp),
        impaired=network.impaired,
        relayed=steps.timeline.relayed,
        streams=evaluation.traffic.all,
        tools=evaluation.traffic.tools,
        connections=evaluation.connections,
        marks=plan_marks(scenario.traffic),
        programs=steps.programs,
        images=steps.images,
        actions=steps.actions,
        expectations=evaluation.expectations,
        accepted=scenario.accepted,
        quirk=scenario.quirk or "",
        disconnections=network.wiring.disconnections,
        states=() if steps.union is None else steps.union.recorded_states(),
    )


def _with_link_loads(
    plan: Plan, variant: LoadedVariant, names: Names, bulk: _BulkTimes, errors: ErrorCollector
) -> Plan:
    """Add the bulk flows, and the rates and carriers that links share. Raises ScenarioError."""
    plan = with_shared_rates(plan)
    if bulk:
        plan = with_bulk(plan, variant, bulk, names, errors)
        errors.raise_all()
    return with_shared_carriers(plan)


def _with_assumptions_and_warnings(
    plan: Plan, variant: LoadedVariant, names: Names, steps: _Steps, errors: ErrorCollector
) -> Plan:
    union, network, timeline = steps.union, steps.network, steps.timeline
    if union is not None:
        return with_findings(plan, union, errors.assumptions, timeline.warnings)
    plan = with_assumptions(plan, variant, names, errors.assumptions)
    plan = with_required_switches(plan, variant)
    found = (*network.warnings, *timeline.warnings, *warnings_of(variant, names, plan))
    return with_warnings(replace(plan, warnings=variant.warnings), variant, found)


def build_network(variant: LoadedVariant) -> PlannedNetwork:
    """Plan the network of a valid variant. Unlike a plan, the result lists the members of every bond."""
    variant = with_vxlans(with_direct_cables(variant))
    return _plan_devices(variant, variant, ErrorCollector(variant), ipv6=False)[1]


def _plan_states(variant: LoadedVariant, origin: LoadedVariant, *, ipv6: bool) -> PlannedStates | None:
    if not variant.scenario.has_configure_steps:
        return None
    return plan_states(variant, origin, ipv6=ipv6)


def _merge_states(states: PlannedStates, at_start: PlannedNetwork) -> NetworkUnion:
    from .reconfiguration.union import NetworkUnion  # noqa: PLC0415  most scenarios have no configure steps

    return NetworkUnion(replace(states.initial, network=at_start), states.transitions)


def _plan_devices(
    variant: LoadedVariant,
    origin: LoadedVariant,
    errors: ErrorCollector,
    *,
    ipv6: bool,
    is_test: bool = False,
) -> tuple[Names, PlannedNetwork]:
    scenario = variant.scenario
    names = read_names(scenario.network, errors)
    model = None
    if uses_port_model(scenario.network) or scenario.has_configure_steps:
        model = build_port_model(variant, names, errors, origin)
        names = model.names
    runs_programs = is_test or bool(origin.scenario.programs)
    network = plan_network(
        variant, names, errors, model, runs_programs=runs_programs, bond_case=origin.bond_case
    )
    ipv6 = ipv6 or has_ipv6(scenario)
    if ipv6 or scenario.network.has_link_local_addresses(runs_programs=runs_programs):
        network = with_ipv6(network, variant, names, errors, is_link_local=not ipv6)
    return names, network


def _duration_s(
    variant: LoadedVariant,
    streams: Streams,
    bulk: _BulkTimes,
    actions: tuple[Action, ...],
    expectations: Expectations,
    errors: ErrorCollector,
) -> float:
    """Return the duration of the run, in seconds.

    If the scenario file specifies no duration, the default is the time needed to evaluate all expectations,
    plus one send interval of the slowest stream. A fix then runs at least as long as its faults.
    """
    horizon_s, period_s = expectations.horizon_s(streams)
    written_s = variant.scenario.duration
    if written_s is None:
        speed = variant.scenario.speed
        ends_s = [stream.stop_s for stream in streams.all if stream.stop_s != math.inf]
        ends_s += [end_s for tool in streams.tools if (end_s := ended_by_s(tool, speed)) != math.inf]
        times_s = [stream.start_s for stream in streams.all]
        times_s += [tool.start_of(host) for tool in streams.tools for host in tool.hosts]
        times_s += [action.at_s for action in actions]
        times_s += [start_s if stop_s == math.inf else stop_s for start_s, stop_s in bulk.values()]
        margin_s = max(MIN_MARGIN_S, period_s)
        needed_s = round(max([horizon_s, *ends_s, *times_s]) + margin_s, 6)
        return max([needed_s, *map(_fault_duration_s, variant.faults)])
    starts_s = list({stream.name: stream.start_s for stream in reversed(streams.all)}.items())
    starts_s += [
        (tool.name, max(map(tool.start_of, tool.hosts), default=tool.start_s)) for tool in streams.tools
    ]
    starts_s += [(name, start_s) for name, (start_s, _) in bulk.items()]
    for name, start_s in starts_s:
        if start_s >= written_s:
            message = (
                f"{name} starts at {seconds(start_s)}, after the end of the scenario ({seconds(written_s)})"
            )
            errors.add(("traffic", name, "start"), message)
    return written_s


def _fault_duration_s(fault: LoadedVariant) -> float:
    """Return the duration of a fault variant, or 0 if the variant is invalid."""
    try:
        return fault.scenario.duration or build(fault).duration_s
    except ScenarioError:
        return 0.0
