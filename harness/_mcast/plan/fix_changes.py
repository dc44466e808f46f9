"""Find the faults against which a fix can be tested, and apply its change to the faults that it omits.

A fix is proved by two runs that differ only in its change. A fix that omits a setting or a step of a fault
also differs from the fault in that omission, so its own run proves nothing about the fault.
"""

from dataclasses import dataclass, replace

from ..errors import ScenarioError
from ..scenario.loader import LoadedVariant, revise_variant
from ..scenario.sections.timeline import Step
from ..scenario.source import Mapping, Node, is_edit, items_of, node_at
from ..scenario.variant_merging import merge_over, without_keys
from .build import build
from .controls import with_absolute_times, with_duration, with_items
from .resolve.names import ErrorCollector
from .resolve.times import TimeResolver
from .types.model import Plan

_SETTINGS = ("images", "network", "topology", "traffic", "programs")
"""The sections that a variant can change, apart from its timeline."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Experiment:
    """A fault variant, and the run that has both that fault and the change of a fix.

    That run is the fix itself if the fix contains the fault, or if its only change is to omit the
    fault or a part of it. Otherwise, it is ``combined``, or ``obstacle`` states why there is no such run.
    """

    fault: LoadedVariant
    combined: LoadedVariant | None = None
    obstacle: str = ""

    @property
    def is_direct(self) -> bool:
        """Whether the run of the fix differs from the fault only in the change."""
        return self.combined is None and not self.obstacle


def plan_experiments(fix: LoadedVariant) -> list[Experiment]:
    """Return an experiment for each fault of a fix. The direct experiments come first."""
    experiments = [_plan_experiment(fix, fault) for fault in fix.faults]
    contained = next((item.fault.name for item in experiments if item.is_direct), None)
    for index, experiment in enumerate(experiments):
        if experiment.combined is not None and _is_same_setup(experiment.combined, experiment.fault):
            # The fix only removes a part of this fault. That is no repair of another fault that it contains.
            obstacle = f"it does not repair the fault {contained}, which it contains" if contained else ""
            experiments[index] = Experiment(fault=experiment.fault, obstacle=obstacle)
    return sorted(experiments, key=lambda experiment: not experiment.is_direct)


def _plan_experiment(fix: LoadedVariant, fault: LoadedVariant) -> Experiment:
    if fix.fixes and (_edits_timeline(fix) or _has_steps_of(fix, fault)):
        return Experiment(fault=fault)
    try:
        combined = revise_variant(fix, early=lambda _: _combined_tree(fix, fault), late=lambda tree: tree)
    except ScenarioError as error:
        return Experiment(fault=fault, obstacle=describe_invalid_combination(error))
    if _is_same_setup(combined, fix):
        return Experiment(fault=fault)
    return Experiment(fault=fault, combined=replace(combined, faults=()))


def _is_same_setup(combined: LoadedVariant, part: LoadedVariant) -> bool:
    """Return whether a combination has no other settings or steps than the fix or fault that is its part."""
    has_settings = all(getattr(combined.scenario, key) == getattr(part.scenario, key) for key in _SETTINGS)
    return has_settings and _has_steps_of(part, combined)


def plan_combination(combined: LoadedVariant, fix_plan: Plan) -> Plan:
    """Plan a fault with the change of a fix, for the duration of the fix. Raises ScenarioError."""
    plan = build(with_duration(combined, fix_plan.duration_s))
    return replace(plan, seed=fix_plan.seed, speed=fix_plan.speed)


def describe_invalid_combination(error: ScenarioError) -> str:
    """State why the change of a fix cannot be applied to a fault."""
    return f"its change cannot be applied to that fault ({error.problems[0].message})"


def _combined_tree(fix: LoadedVariant, fault: LoadedVariant) -> Mapping:
    """Return the tree of a fix, with the settings that it has not overridden and the steps of a fault."""
    merged = fault.written if fix.change is None else merge_over(fault.written, fix.change)
    settings = tuple((key, value) for key, value in merged.entries if key.text in _SETTINGS)
    others = without_keys(fix.written, frozenset(_SETTINGS))
    tree = replace(others, entries=(*others.entries, *settings))
    # The expectations can refer to the fix's name for a repeated step, and the fault's steps to its own name.
    own = list(zip(_comparable_steps(fix), items_of(fix.written, "timeline"), strict=True))
    steps = []
    for step, node in zip(_comparable_steps(fault), items_of(fault.written, "timeline"), strict=True):
        repeated = next((entry for entry in own if entry[0] == step), None)
        if repeated is not None:
            own.remove(repeated)
        steps.append(repeated[1] if repeated is not None and node_at(repeated[1], "name") else node)
    return with_items(tree, "timeline", (*steps, *(node for _, node in own)))


def _edits_timeline(fix: LoadedVariant) -> bool:
    """Return whether a fix names the steps that it removes or replaces, which makes them its change."""
    return isinstance(fix.change, Mapping) and any(map(is_edit, items_of(fix.change, "timeline")))


def _has_steps_of(variant: LoadedVariant, other: LoadedVariant) -> bool:
    return not steps_missing_from(variant, other)


def steps_missing_from(variant: LoadedVariant, other: LoadedVariant) -> list[Node]:
    """Return the steps of ``other`` that a variant lacks. Names and the notation of times are ignored."""
    own = _comparable_steps(variant)
    steps = zip(_comparable_steps(other), items_of(other.tree, "timeline"), strict=True)
    return [node for step, node in steps if step not in own]


def _comparable_steps(variant: LoadedVariant) -> list[Step]:
    """Return the steps of a variant without names, and with absolute times."""
    timeline = variant.scenario.timeline
    times = TimeResolver(timeline, ErrorCollector(variant))
    return [with_absolute_times(step, times).model_copy(update={"name": None}) for step in timeline]
