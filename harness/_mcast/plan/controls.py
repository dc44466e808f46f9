"""Plan the control of a fix: a run of a fault variant with the duration and the expectations of the fix."""

from collections import abc
from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Any

from pydantic import BaseModel

from ..errors import HarnessError, ScenarioError
from ..scenario.fields import Moment
from ..scenario.loader import LoadedVariant, revise_variant
from ..scenario.profiles import Profile
from ..scenario.sections.expectations import ClusterState, Expectation, Reports, RouterState, SwitchState
from ..scenario.source import Mapping, Node, Sequence, items_of, parse, put
from .build import build
from .control_scope import limit_expectation
from .resolve.names import ErrorCollector
from .resolve.times import TimeResolver
from .traffic_changes import checked_traffic
from .types.model import Expectation as PlannedExpectation
from .types.model import ExpectCluster, ExpectProgram, ExpectQueries, ExpectReport, Plan

_CHECKS = {
    ClusterState: ("ring", "quorate", "links", "device_vote", "new_rings", "longest_pause", "fenced"),
    SwitchState: ("groups", "router_ports", "querier", "mld_router_ports", "mld_querier"),
    RouterState: ("querier", "mld_querier"),
    Reports: ("loss", "duplicates", "first", "last", "distance", "size", "exit"),
}
"""The keys of an expectation that are independent checks. Omitting one of them only weakens it."""
_HOST_SELECTIONS = ("to", "senders", "load", "queries", "on")


@dataclass(frozen=True, slots=True, kw_only=True)
class ControlPlan:
    """The plan of a control. ``omitted`` states which check of the fix does not apply to the fault.

    ``variant`` is the fault with the duration and the applicable expectations of the fix.
    """

    plan: Plan
    variant: LoadedVariant
    omitted: str = ""

    def with_profiles(self, profiles: abc.Mapping[str, Profile]) -> Plan:
        """Return the plan with the same checks and other vendor profiles. Raises ScenarioError."""
        if not profiles:
            return self.plan
        changed = build(self.variant.with_profiles(profiles))
        return replace(
            changed, seed=self.plan.seed, speed=self.plan.speed, expectations=self.plan.expectations
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class _Entry:
    """An expectation of a fix: its portable form, its YAML node and its form in the plan of the fix."""

    written: Expectation
    node: Node
    planned: PlannedExpectation


class InapplicableControlError(HarnessError):
    """Raised when no expectation of a fix applies to a fault."""


def plan_control(fix: LoadedVariant, fix_plan: Plan, fault: LoadedVariant) -> ControlPlan:
    """Plan a fault variant with the duration, the seed and the expectations of a fix.

    The expectations cover only the senders, receivers and times that the fix checks. A check of something
    that only the fix has, such as a new router, is omitted. Raises InapplicableControlError if no check
    remains, and ScenarioError if the fault is invalid.
    """
    shortened = _with_probe_length(with_duration(fault, fix_plan.duration_s), fix, fix_plan)
    if shortened.scenario is not fault.scenario and not _is_valid(shortened, []):
        # A step or some traffic needs the longer run. The expectations still end when those of the fix do.
        duration_s = max(fix_plan.duration_s, build(fault).duration_s)
        shortened = _with_probe_length(with_duration(fault, duration_s), fix, fix_plan)
    entries = _portable_expectations(fix, fix_plan)
    omitted = ""
    try:
        plan = build(_with_expectations(shortened, entries))
    except ScenarioError as error:
        omitted = _describe_own_traffic(fix, fix_plan, fault) or error.problems[0].message
        hosts = {host.name for host in build(_with_expectations(shortened, [])).hosts}
        new_hosts = {host.name for host in fix_plan.hosts} - hosts
        entries = list(filter(None, (_applicable_part(entry, shortened, new_hosts) for entry in entries)))
        plan = build(_with_expectations(shortened, entries))
    expectations: list[PlannedExpectation] = []
    for entry, expectation in zip(entries, plan.expectations, strict=False):
        limited = limit_expectation(expectation, plan, entry.planned, fix_plan)
        expectations += limited.parts
        omitted = omitted or limited.omitted
    if omitted and not expectations:
        raise InapplicableControlError(omitted)
    implicit = plan.expectations[len(entries) :]
    # The plan of the fix can have another speed than its file, because of an option or a retry.
    speed = fix_plan.speed if fault.scenario.speed == fix.scenario.speed else plan.speed
    plan = replace(plan, seed=fix_plan.seed, speed=speed, expectations=(*expectations, *implicit))
    return ControlPlan(plan=plan, variant=_with_expectations(shortened, entries), omitted=omitted)


def _applicable_part(entry: _Entry, fault: LoadedVariant, new_hosts: set[str]) -> _Entry | None:
    """Remove the hosts and the checks that only the fix has. Return None if nothing remains."""
    selections = {}
    for key in entry.written.model_fields_set.intersection(_HOST_SELECTIONS):
        selections[key] = tuple(name for name in getattr(entry.written, key) if name not in new_hosts)
    entry = _updated(entry, selections)
    if _is_valid(fault, [entry]):
        return entry
    checks = [key for key in _CHECKS.get(type(entry.written), ()) if getattr(entry.written, key) is not None]
    inapplicable = []
    for check in checks:
        alone = _updated(entry, {key: None for key in checks if key != check})
        if not _is_valid(fault, [alone]):
            inapplicable.append(check)
    return None if inapplicable == checks else _updated(entry, dict.fromkeys(inapplicable))


def _updated(entry: _Entry, values: dict[str, Any]) -> _Entry:
    return replace(entry, written=entry.written.model_copy(update=values))


def _describe_own_traffic(fix: LoadedVariant, fix_plan: Plan, fault: LoadedVariant) -> str:
    """Explain that a fix checks traffic that its fault lacks. Return an empty string if it does not."""
    checked = checked_traffic(fix_plan)
    for name in fix.scenario.traffic:
        if name in checked and name not in fault.scenario.traffic:
            return (
                f"the fault lacks the traffic {name}; define {name} in the base scenario if it only observes "
                f'the network, or give {fix.name} "role: control" if that traffic is a workaround'
            )
    return ""


def with_duration(variant: LoadedVariant, duration_s: float) -> LoadedVariant:
    """Return a variant with another duration, without the steps after its end. Raises ScenarioError."""
    if variant.scenario.duration == duration_s:
        return variant
    times = TimeResolver(variant.scenario.timeline, ErrorCollector(variant))
    steps = []
    for step, node in zip(variant.scenario.timeline, items_of(variant.tree, "timeline"), strict=True):
        if (times.at_s(step.at, ()) or 0.0) <= duration_s:
            steps.append(node)
    duration = parse(f"{duration_s:.9f}s", variant.file)
    # The tree can contain changes that the file does not, such as the expectations of another variant.
    tree = with_items(put(variant.tree, ("duration",), duration), "timeline", steps)
    return revise_variant(variant, early=lambda written: written, late=lambda _: tree)


def _with_probe_length(fault: LoadedVariant, fix: LoadedVariant, plan: Plan) -> LoadedVariant:
    """Stop each probe tool when it stops in the fix, because a shorter test is not a fix."""
    reported = {
        expectation.tool for expectation in plan.expectations if isinstance(expectation, ExpectReport)
    }
    traffic = dict(fault.scenario.traffic)
    for tool in plan.tools:
        own = traffic.get(tool.name)
        if own is None or tool.number not in reported or not tool.asks:
            continue
        until_s = min(tool.asks_until_s, tool.stop_s)
        limits = {key for key in ("count", "timeout", "interval", "stop") if hasattr(own, key)}
        written = fix.scenario.traffic[tool.name]
        has_same_limits = all(getattr(own, key) == getattr(written, key, None) for key in limits)
        if not has_same_limits or until_s >= plan.duration_s:
            unlimited = dict.fromkeys(limits & {"count", "timeout"})
            traffic[tool.name] = own.model_copy(update={**unlimited, "stop": Moment(offset_s=until_s)})
    if traffic == fault.scenario.traffic:
        return fault
    return replace(fault, scenario=fault.scenario.model_copy(update={"traffic": traffic}))


def _portable_expectations(fix: LoadedVariant, plan: Plan) -> list[_Entry]:
    """Return the expectations of a fix in a form that covers the same times in any other variant."""
    times = TimeResolver(fix.scenario.timeline, ErrorCollector(fix))
    portable = []
    # The plan has the written expectations first, followed by the implicit expectations about programs.
    nodes = items_of(fix.tree, "expect")
    for written, node, planned in zip(fix.scenario.expect, nodes, plan.expectations, strict=False):
        expectation = with_absolute_times(written, times)
        if (subject := getattr(planned, "subject", None)) is not None:
            # A fix that sends for a shorter time has not tested the rest of the window.
            streams = [plan.stream(number) for number in subject.streams]
            from_s = max(subject.from_s, min(stream.start_s for stream in streams))
            until_s = min(subject.until_s, max(stream.stop_s for stream in streams))
            window = {"until": Moment(offset_s=until_s)}
            if expectation.after is None:
                window["from_"] = Moment(offset_s=from_s)
            expectation = expectation.model_copy(update=window)
        elif isinstance(planned, ExpectQueries | ExpectProgram):
            expectation = expectation.model_copy(update={"until": Moment(offset_s=planned.until_s)})
        elif isinstance(planned, ExpectCluster) and planned.throughout:
            expectation = expectation.model_copy(update={"until": Moment(offset_s=planned.at_s)})
        portable.append(_Entry(written=expectation, node=node, planned=planned))
    return portable


def with_absolute_times(value: Any, times: TimeResolver) -> Any:
    """Replace the names of steps with their times, anywhere in a part of a scenario."""
    if isinstance(value, Moment):
        return Moment(offset_s=times.at_s(value, ()) or 0.0)
    if isinstance(value, BaseModel):
        update = {name: with_absolute_times(getattr(value, name), times) for name in value.model_fields_set}
        return value.model_copy(update=update)
    if type(value) is tuple:
        return tuple(with_absolute_times(item, times) for item in value)
    return value


def _with_expectations(variant: LoadedVariant, entries: list[_Entry]) -> LoadedVariant:
    scenario = variant.scenario.model_copy(update={"expect": tuple(entry.written for entry in entries)})
    tree = with_items(variant.tree, "expect", (entry.node for entry in entries))
    return replace(variant, scenario=scenario, tree=tree)


def _is_valid(variant: LoadedVariant, entries: list[_Entry]) -> bool:
    try:
        build(_with_expectations(variant, entries))
    except ScenarioError:
        return False
    return True


def with_items(tree: Mapping, key: str, items: Iterable[Node]) -> Mapping:
    """Return a tree with other items in a top-level list."""
    return put(tree, (key,), Sequence(items=tuple(items), where=tree.where))
