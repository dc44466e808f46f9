"""Search for the changes that fix a network, and verify the best change in a lab."""

from collections.abc import Callable, Collection
from dataclasses import replace

from _mcast.analysis.verdicts.model import Status
from _mcast.api.scenarios import Source, check_backend, plan_of, variant_of
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.lab_choice import resolve_backend
from _mcast.engine.runner import backends
from _mcast.engine.runner.cached_assumptions import cacheable_assumptions, restore_paths
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.predict import predict_or_interrupt
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.sensitivity import Sensitivity, vendor_defaults
from _mcast.errors import HostError
from _mcast.plan.build import build
from _mcast.plan.relevance import relevant_assumptions
from _mcast.plan.types.model import Plan
from _mcast.platform_names import resolve_platform
from _mcast.review.alternatives import plan_sensitivity
from _mcast.review.assess import assess
from _mcast.review.variations import without_command
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.model import VariantRole
from _mcast.verdict.acceptance import Acceptance
from ..changes.fix_commands import FixCommands
from ..emit.data import switches
from ..search.fix.result import FixResult, LabProof
from ..search.fix.search import (
    Fix,
    SearchResult,
    apply_changes,
    cluster_notes,
    find_fixes,
    inconclusive_results,
    predicted_status,
)
from ..search.fix.side_effects import unproven_effects

_SETTLED_BY_SEARCH = frozenset({AssumptionCode.UNPROVED_FIX, AssumptionCode.UNTESTED_RECOVERY})
"""The findings that do not apply to a fix whose network has failed without it."""
_EXPECTS_FAULT = (
    'the variant {} has the role "fault", so its expectations describe the symptom; '
    "use --as to select a variant that expects a working network"
)
_RECONFIGURED = (
    "the search supports only a network that keeps its configuration, but line {} is a configure step; "
    "move the changed settings into the network section, and remove the step"
)


def find_fix(
    scenario: Source,
    *,
    expect: Source | None = None,
    within_s: float = 60,
    platform: str = "",
    executor: Batch | None = None,
    on_progress: Callable[[int, int, int], None] = lambda *_: None,
    on_fix: Callable[[Fix], None] = lambda _: None,
    alternatives: int = 0,
) -> FixResult:
    """Search the model for the smallest sets of changes that make a scenario meet its expectations.

    ``expect`` is another variant whose expectations apply instead. ``platform`` selects the command syntax
    for switches whose profile has no command templates. ``on_progress`` receives the current set size, the
    number of sets evaluated so far, and the total number of sets. ``alternatives`` is the maximum number of
    combinations of unverified vendor defaults to predict, both without and with the best fix.

    A network that already meets the expectations gets no fix. Raises HarnessError, for example if the model
    cannot evaluate the scenario.
    """
    variant, executor = variant_of(scenario), executor or Batch()
    goal = None if expect is None else variant_of(expect)
    original = variant if goal is None else apply_changes(variant, (), goal)
    plan = plan_of(variant) if goal is None else build(original)
    before = executor.answer(predicted_status, plan)
    reasons = _reasons_against_search(goal or variant, plan)
    when = "" if before is Status.PASSED or reasons else " without a fix"
    assumptions, sensitivity = _assumptions(executor, original, plan, alternatives, when)
    unchanged = FixResult(plan=plan, assumptions=assumptions, sensitivities=(sensitivity,))
    if before is Status.PASSED:
        # A variant that only borrows the expectations of a fix needs no control.
        settled = () if variant.role is VariantRole.FIX else (AssumptionCode.UNPROVED_FIX,)
        assumptions = (*_review(original, plan, settled), *assumptions)  # the run may end before the fault
        return replace(unchanged, assumptions=assumptions, notes=(*cluster_notes(plan, executor), *reasons))
    if reasons:
        skipped = SearchResult(fixes=(), judged=0, size=0, is_complete=True, before=before)
        return replace(unchanged, found=skipped, notes=reasons)
    if before is Status.INCONCLUSIVE:
        results = "; ".join(executor.answer(inconclusive_results, plan))
        note = f"no fix can be verified, because the run without a change is inconclusive: {results}"
        unchanged = replace(unchanged, notes=(note,))
    platform = resolve_platform(platform, switches())
    commands = FixCommands(variant=variant, plan=plan, expect=goal, platform=platform, by=executor)
    found = find_fixes(
        variant,
        plan,
        expect=goal,
        by=executor,
        within_s=within_s,
        told=on_progress,
        healed=on_fix,
        before=before,
    )
    found = commands.verified_first(found)
    if not found.fixes:
        return replace(unchanged, found=found)
    best = found.fixes[0]
    fixed = apply_changes(variant, best.moves, goal)
    assumptions, after = _assumptions(executor, fixed, best.plan, alternatives, " with the fix")
    assumptions = (*unchanged.assumptions, *assumptions)
    assumptions += tuple(unproven_effects(variant, plan, best.plan))
    # The search has run the control, but the change may only postpone the fault.
    assumptions += _review(replace(fixed, faults=()), best.plan, _SETTLED_BY_SEARCH)
    assumptions = tuple(dict.fromkeys(assumptions))
    if best.unchecked:
        reason = f"the effect of the fix on the other VLANs could not be evaluated: {best.unchecked}"
        assumptions += (AssumptionCode.NOT_SIMULATED.assumption(file=str(plan.file), reason=reason),)
    change = commands.change_for(best)
    instructions = tuple(commands.instructions_for(best, change))
    return replace(
        unchanged,
        assumptions=assumptions,
        found=found,
        instructions=instructions,
        change=change,
        sensitivities=(sensitivity, after),
    )


def _review(
    variant: LoadedVariant, plan: Plan, settled: Collection[AssumptionCode]
) -> tuple[Assumption, ...]:
    """Return the findings about a passing plan, except the ``settled`` ones. Raises KeyboardInterrupt."""
    # The review ends at the first open counterexample, so the settled findings are accepted in advance.
    subjects = (variant.name, *(stream.name for stream in plan.streams))
    exempt = (Acceptance(code=code, subject=name, why="settled") for code in settled for name in subjects)
    prediction = predict_or_interrupt(replace(plan, accepted=(*plan.accepted, *exempt)))
    outcome = assess(prediction.outcome, prediction.records, variant)
    outcome.raise_error()
    return tuple(without_command(item) for item in outcome.review.doubts if item.code not in settled)


def _reasons_against_search(goal: LoadedVariant, plan: Plan) -> tuple[str, ...]:
    """Return the reasons why a change that meets the expectations of ``goal`` would not be a fix."""
    if not plan.expectations:
        return ("the scenario has no expectations; add an expectation that describes a working network",)
    if plan.configure_steps:
        return (_RECONFIGURED.format(plan.configure_steps[0].line),)
    return (_EXPECTS_FAULT.format(goal.name),) if goal.role is VariantRole.FAULT else ()


def verify_fix(result: FixResult, backend: str | None = None) -> FixResult:
    """Run the network in a lab without and with the best fix, and return the result with its ``proof``.

    Both runs use the same expectations. A result that has no fix is returned unchanged.
    """
    if backend is not None:
        check_backend(backend)
    if result.found is None or not result.found.fixes:
        return result
    return replace(result, proof=_run_before_and_after(backend, result, result.found.fixes[0]))


def _assumptions(
    executor: Batch, variant: LoadedVariant, plan: Plan, limit: int, when: str
) -> tuple[tuple[Assumption, ...], Sensitivity]:
    """Return the assumptions of a plan's prediction, and the effect of their alternatives.

    Raises HarnessError.
    """
    found = list(relevant_assumptions(plan))
    found += restore_paths(executor.answer(cacheable_assumptions, plan), plan)
    sensitivity = Sensitivity()
    if limit and vendor_defaults(found):
        sensitivity = plan_sensitivity(variant, plan, limit, executor, when=when)
    return sensitivity.revise(dict.fromkeys(found)), sensitivity


def _run_before_and_after(backend: str | None, result: FixResult, fix: Fix) -> LabProof:
    try:
        backend = backend or result.plan.backend or backends.first_available()
    except HostError as error:
        return LabProof(error=str(error))
    backend = resolve_backend(backend, [fix.plan, result.plan])
    with Pool() as pool:
        pool.submit("before", RunRequest(plan=result.plan, backend=backend, suffix="-before"))
        pool.submit("after", RunRequest(plan=fix.plan, backend=backend, suffix="-after"))
        before, after = pool.wait("before"), pool.wait("after")
    if len(result.sensitivities) == 2:
        before, after = result.sensitivities[0].apply(before), result.sensitivities[1].apply(after)
    assumptions = tuple(dict.fromkeys((*before.assumptions, *after.assumptions)))
    return LabProof(before=_status_text(before), after=_status_text(after), assumptions=assumptions)


def _status_text(outcome: Outcome) -> str:
    if outcome.error is not None:
        return f"not run: {outcome.error}"
    return "interrupted" if outcome.status is None else outcome.status.value
