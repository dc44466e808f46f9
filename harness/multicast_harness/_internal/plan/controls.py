"""Plan the control of a fix: a run of a fault variant with the duration and the expectations of the fix."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Any

from pydantic import BaseModel

from ..errors import ScenarioError
from ..scenario.fields import Moment
from ..scenario.loader import LoadedVariant, revise_variant
from ..scenario.sections.expectations import Expectation
from ..scenario.source import Mapping, Node, Sequence, parse, put
from .build import build
from .resolve.names import ErrorCollector
from .resolve.times import TimeResolver
from .types.model import ExpectProgram, ExpectQueries, ExpectReport, Plan


@dataclass(frozen=True, slots=True, kw_only=True)
class ControlPlan:
    """The plan of a control. ``omitted`` states why an expectation of the fix does not apply to the fault."""

    plan: Plan
    omitted: str = ""


def plan_control(fix: LoadedVariant, fix_plan: Plan, fault: LoadedVariant) -> ControlPlan:
    """Plan a fault variant with the duration, the seed and the expectations of a fix.

    An expectation about something that only the fix has, such as a new router, is omitted. Raises
    ScenarioError if no expectation applies to the fault.
    """
    shortened = _with_probe_length(with_duration(fault, fix_plan.duration_s), fix, fix_plan)
    if shortened.scenario is not fault.scenario and not _is_valid(_with_expectations(shortened, [])):
        # A step or some traffic needs the longer run. The expectations still end when those of the fix do.
        duration_s = max(fix_plan.duration_s, build(fault).duration_s)
        shortened = _with_probe_length(with_duration(fault, duration_s), fix, fix_plan)
    expectations = _portable_expectations(fix, fix_plan)
    omitted = ""
    try:
        plan = build(_with_expectations(shortened, expectations))
    except ScenarioError as error:
        applicable = [entry for entry in expectations if _is_valid(_with_expectations(shortened, [entry]))]
        if not applicable:
            raise
        plan = build(_with_expectations(shortened, applicable))
        omitted = error.problems[0].message
    # The plan of the fix can have another speed than its file, because of an option or a retry.
    speed = fix_plan.speed if fault.scenario.speed == fix.scenario.speed else plan.speed
    return ControlPlan(plan=replace(plan, seed=fix_plan.seed, speed=speed), omitted=omitted)


def with_duration(variant: LoadedVariant, duration_s: float) -> LoadedVariant:
    """Return a variant with another duration, without the steps after its end. Raises ScenarioError."""
    if variant.scenario.duration == duration_s:
        return variant
    times = TimeResolver(variant.scenario.timeline, ErrorCollector(variant))
    steps = []
    for step, node in zip(variant.scenario.timeline, _items(variant.tree, "timeline"), strict=True):
        if (times.at_s(step.at, ()) or 0.0) <= duration_s:
            steps.append(node)
    duration = parse(f"{duration_s:.9f}s", variant.file)
    # The tree can contain changes that the file does not, such as the expectations of another variant.
    tree = _with_items(put(variant.tree, ("duration",), duration), "timeline", steps)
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


def _portable_expectations(fix: LoadedVariant, plan: Plan) -> list[tuple[Expectation, Node]]:
    """Return the expectations of a fix in a form that covers the same times in any other variant."""
    times = TimeResolver(fix.scenario.timeline, ErrorCollector(fix))
    portable = []
    # The plan has the written expectations first, followed by the implicit expectations about programs.
    for written, planned in zip(fix.scenario.expect, plan.expectations, strict=False):
        expectation = _with_absolute_times(written, times)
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
        portable.append(expectation)
    return list(zip(portable, _items(fix.tree, "expect"), strict=True))


def _with_absolute_times(value: Any, times: TimeResolver) -> Any:
    """Replace the names of steps with their times, anywhere in a part of a scenario."""
    if isinstance(value, Moment):
        return Moment(offset_s=times.at_s(value, ()) or 0.0)
    if isinstance(value, BaseModel):
        update = {name: _with_absolute_times(getattr(value, name), times) for name in value.model_fields_set}
        return value.model_copy(update=update)
    if type(value) is tuple:
        return tuple(_with_absolute_times(item, times) for item in value)
    return value


def _with_expectations(variant: LoadedVariant, entries: list[tuple[Expectation, Node]]) -> LoadedVariant:
    scenario = variant.scenario.model_copy(update={"expect": tuple(written for written, _ in entries)})
    tree = _with_items(variant.tree, "expect", (node for _, node in entries))
    return replace(variant, scenario=scenario, tree=tree)


def _is_valid(variant: LoadedVariant) -> bool:
    try:
        build(variant)
    except ScenarioError:
        return False
    return True


def _items(tree: Mapping, key: str) -> tuple[Node, ...]:
    node = tree.get(key)
    return node.items if isinstance(node, Sequence) else ()


def _with_items(tree: Node, key: str, items: Iterable[Node]) -> Mapping:
    changed = put(tree, (key,), Sequence(items=tuple(items), where=tree.where))
    assert isinstance(changed, Mapping)
    return changed
