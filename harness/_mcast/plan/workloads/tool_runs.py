"""Plan the probe tools of a scenario: their hosts, start times and maximum durations.

Like streams, tools are first planned without an end time. :func:`finish_tools` sets the end time once the
duration of the scenario is known.
"""

from collections.abc import Iterable
from dataclasses import replace
from itertools import combinations

from _mcast.scenario.model import Scenario
from _mcast.scenario.sections.timeline import Step
from _mcast.scenario.sections.tools import ToolUse
from _mcast.scenario.sections.traffic import version_of
from ..resolve.names import ErrorCollector, Loc, Names
from ..resolve.times import TimeResolver
from ..types.devices import PlanHost
from ..types.implementations import Made
from ..types.tool_use import Common, Use
from ..types.tools import STREAMS_PER_TOOL, PlanTool
lazy from .booting import check_booted_nodes
lazy from .tool_kinds import PLAN_CLASSES

_MARGIN_S, _MARGIN_REAL_S = 3.0, 0.1
"""The extra time allowed for a probe tool to finish.

The first value covers the initial handshake, in scenario seconds. The second covers delays on a busy host, in
real seconds.
"""


def plan_tools(
    scenario: Scenario,
    names: Names,
    times: TimeResolver,
    errors: ErrorCollector,
    first_number: int,
    hosts: tuple[PlanHost, ...] = (),
) -> tuple[PlanTool, ...]:
    """Plan all probe tools of a scenario, numbering them from ``first_number``.

    A tool has no stop time yet unless the scenario file sets one.
    """
    found: list[PlanTool] = []
    for name, written in scenario.traffic.items():
        if not isinstance(written, ToolUse):
            continue
        loc: Loc = ("traffic", name)
        start_s, stop_s = times.traffic_times_s(name, written.start, written.stop)
        if (timeout_s := getattr(written, "timeout", None)) is not None:
            stop_s = min(stop_s, start_s + timeout_s)
        if written.tool == Made.SYSTEM.value and scenario.speed != 1:
            message = f"an installed program runs in real time, so speed must be 1, not {scenario.speed:g}"
            errors.add((*loc, "tool"), message)
        common = Common(
            name=name,
            number=first_number + STREAMS_PER_TOOL * len(found),
            made=Made(written.tool),
            version=version_of(written),
            start_s=start_s,
            stop_s=stop_s,
        )
        steps = _cluster_steps(scenario, times)
        use = Use(written=written, common=common, names=names, errors=errors, devices=hosts, steps=steps)
        found.append(PLAN_CLASSES[type(written)].planned(use))
    _check_ports(found, scenario.speed, errors)
    if any(host.init for host in hosts):
        check_booted_nodes(scenario, names, hosts, found, errors)
    return tuple(found)


def _cluster_steps(scenario: Scenario, times: TimeResolver) -> tuple[tuple[float, Step], ...]:
    found = []
    for index, step in enumerate(scenario.timeline):
        is_relevant = step.stop_corosync or step.start_corosync or (step.linux and step.linux.files)
        if is_relevant and (at_s := times.at_s(step.at, ("timeline", index, "at"))) is not None:
            found.append((at_s, step))
    return tuple(sorted(found, key=lambda entry: entry[0]))


def ended_by_s(tool: PlanTool, speed: float) -> float:
    """Return the latest time at which a tool ends, or infinity if it runs until the scenario ends."""
    return min(tool.asks_until_s + tool.waits_s, tool.stop_s) + _margin_s(speed)


def _margin_s(speed: float) -> float:
    """Return how much later than scheduled a tool may end, in scenario seconds."""
    return _MARGIN_S + _MARGIN_REAL_S * speed


def finish_tools(tools: Iterable[PlanTool], duration_s: float) -> tuple[PlanTool, ...]:
    """Return the tools with their stop times limited to the end of the scenario."""
    return tuple(replace(tool, stop_s=min(tool.stop_s, duration_s)) for tool in tools)


def _check_ports(tools: Iterable[PlanTool], speed: float, errors: ErrorCollector) -> None:
    """Check that no two programs on a host use the same port at the same time."""
    for tool, other in combinations(tools, 2):
        apart = ended_by_s(tool, speed) <= other.start_s or ended_by_s(other, speed) <= tool.start_s
        installed = Made.SYSTEM in {tool.made, other.made}
        if tool.shares_ports_with(other) or apart or (tool.version != other.version and not installed):
            continue
        both = sorted(set(tool.ports) & set(other.ports))
        if both:
            host, port = both[0]
            message = f'port {port} on {host} is already used by "{tool.name}", which may still be running'
            errors.add(("traffic", other.name), message)
