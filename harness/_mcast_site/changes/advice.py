"""Build advice for a customer with a network fault.

The advice covers the fix, its configuration commands, and the packet loss to expect until the fix is applied.
A fix that the scenario file defines is preferred. If the file defines no fix, the module searches for a fix.
"""

from dataclasses import dataclass
from pathlib import Path

from _mcast.analysis.verdicts.model import Status
from _mcast.analysis.verdicts.verification import verify
from _mcast.engine.runner.folder import SOURCE
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict
from _mcast.errors import ScenarioError
from _mcast.plan.build import build
from _mcast.plan.controls import plan_control
from _mcast.plan.types.model import Plan
from _mcast.reporting.html.customer import Advice, Change, Device
from _mcast.scenario.loader import LoadedFile, LoadedVariant, load
from _mcast.scenario.model import VariantRole
from ..emit.hosts import commands_between
from ..emit.network import DeviceCommands
from ..emit.steps import ChangeStep
from ..emit.substitution import fill_placeholders
from ..search.fix.search import apply_changes, find_fixes
from .change_check.formatting import format_forecast, format_transition
from .change_check.transition import forecast, is_unicast_cluster, predict_transitions

_SEARCH_TIMEOUT_S = 20.0
_MAX_VARIANTS = 4
"""The maximum number of variants without a role that are tried as a fix."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Remedy:
    """The plan of a fixed network, and the configuration commands that apply the fix."""

    plan: Plan
    parts: tuple[DeviceCommands, ...]

    @property
    def doubts(self) -> tuple[bool, bool]:
        """Two flags that describe the weaknesses of a fix's configuration commands.

        The first flag is true if any change has no known command, and the second is true if any command is
        unverified.
        """
        steps = [part.steps for part in self.parts]
        return any(part_steps.without for part_steps in steps), not all(
            part_steps.is_verified for part_steps in steps
        )


def advice_for(outcome: Outcome) -> tuple[Advice, Plan] | None:
    """Return advice on fixing the fault in a run, and the plan of the fixed network.

    Return None if no fix is known. Raises ScenarioError if the run's scenario can no longer be read.
    """
    if outcome.plan.configure_steps:  # advice describes the changes to a network with one configuration
        return None
    file = _source(outcome)
    variant = file.variant(outcome.plan.variant)
    if variant.role is VariantRole.FIX and outcome.status is Status.PASSED:
        return None
    remedy = _declared_fix(file, variant) or _searched_fix(file, variant)
    if remedy is None:
        return None
    steps = [
        step for part in remedy.parts for primary in part.steps.steps for step in (primary, *primary.others)
    ]
    advice = Advice(
        devices=tuple(map(_device, remedy.parts)),
        until_then=tuple(format_forecast(forecast(variant))) if not is_unicast_cluster(outcome.plan) else (),
        meanwhile=tuple(
            line.strip() for line in format_transition(predict_transitions(variant, remedy.plan))
        ),
        names={name: meaning for step in steps for name, meaning in step.names.items()},
    )
    return advice, remedy.plan


def declared_advice(outcome: Outcome) -> tuple[Advice, Plan] | None:
    """Return the changes and the plan of the fix that a run's scenario file defines, without a search."""
    if outcome.plan.configure_steps:
        return None
    try:
        file = _source(outcome)
        variant = file.variant(outcome.plan.variant)
        remedy = _declared_fix(file, variant) or _passing_variant(file, variant)
    except ScenarioError:  # The report on a run does not need the scenario file.
        return None
    return None if remedy is None else (Advice(devices=tuple(map(_device, remedy.parts))), remedy.plan)


def _source(outcome: Outcome) -> LoadedFile:
    """Load the scenario file of a run, preferring the copy in the run folder.

    If the copy cannot be loaded, use the original file, from which relative paths to custom profiles can be
    resolved.
    """
    copy = (outcome.folder or Path()) / SOURCE
    try:
        return load(copy)
    except ScenarioError:
        if not outcome.plan.file.exists():
            raise
        return load(outcome.plan.file)


def _declared_fix(file: LoadedFile, variant: LoadedVariant) -> _Remedy | None:
    """Return a fix that the scenario file defines for a variant.

    A fix whose commands are complete and verified is preferred.
    """
    remedies = (_remedy_from(variant, fix) for fix in _fixes_for(file, variant))
    return min(filter(None, remedies), key=lambda remedy: remedy.doubts, default=None)


def _fixes_for(file: LoadedFile, variant: LoadedVariant) -> list[LoadedVariant]:
    """Return the fixes that name the fault of a variant, followed by the fixes that name no fault."""
    fixes = [candidate for candidate in file.variants if candidate.role is VariantRole.FIX]
    named = [fix for fix in fixes if fix.fixes == (variant.fixes or variant.name)]
    return named + [fix for fix in fixes if not fix.fixes]


def _passing_variant(file: LoadedFile, variant: LoadedVariant) -> _Remedy | None:
    """For a failed variant without a role, return another variant that meets the same expectations."""
    if variant.role is not None:
        return None
    others = [
        candidate
        for candidate in file.variants
        if candidate is not variant and candidate.scenario.expect == variant.scenario.expect
    ]
    remedies = (_remedy_from(variant, candidate) for candidate in others[:_MAX_VARIANTS])
    return next(filter(None, remedies), None)


def _remedy_from(variant: LoadedVariant, fix: LoadedVariant) -> _Remedy | None:
    try:
        parts = commands_between(variant.scenario, fix.scenario, profiles=fix.profiles)
    except KeyError:  # the fix has different devices, and commands cannot add a device
        return None
    plan = build(fix)
    if not parts or plan.configure_steps or predict(plan).outcome.status is not Status.PASSED:
        return None
    try:
        before = predict(plan_control(fix, plan, variant).plan).outcome.status
    except ScenarioError:  # no expectation of the fix applies to the variant
        before = None
    return None if verify(before, Status.PASSED).is_refuted else _Remedy(plan=plan, parts=parts)


def _searched_fix(file: LoadedFile, variant: LoadedVariant) -> _Remedy | None:
    expect = next(iter(_fixes_for(file, variant)), None)
    if expect is None and variant.role is VariantRole.FAULT:
        return None  # the variant expects the fault itself
    try:
        found = find_fixes(variant, build(variant), expect=expect, within_s=_SEARCH_TIMEOUT_S)
    except ScenarioError:  # the model cannot evaluate the scenario
        return None
    for fix in found.fixes[:1]:
        after = apply_changes(variant, fix.moves, expect)
        return _Remedy(
            plan=fix.plan, parts=commands_between(variant.scenario, after.scenario, profiles=after.profiles)
        )
    return None


def _device(part: DeviceCommands) -> Device:
    return Device(
        name=part.device,
        title=part.title if part.platform is not None else "",
        typed=fill_placeholders(part.platform.typed) if part.platform is not None else "",
        changes=tuple(_change(step) for step in part.steps.steps),
        by_hand=part.steps.without,
        members=part.devices,
    )


def _change(step: ChangeStep) -> Change:
    return Change(
        what=step.what,
        lines=step.lines,
        by_clicks=step.by_clicks,
        keep=step.keep,
        undo=step.undo,
        proof=step.proof,
        shows=step.shows,
        watch=step.watch,
        is_verified=step.verified,
    )
