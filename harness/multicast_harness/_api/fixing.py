"""Search for the changes that fix a network, and verify the best change in a lab."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from multicast_harness._api.scenarios import Source, check_backend, plan_of, variant_of
from multicast_harness.assumptions import Assumption, AssumptionKind
from multicast_harness.engine.batch.coordinator import Batch
from multicast_harness.engine.runner import backends
from multicast_harness.engine.runner._cached_assumptions import cacheable_assumptions, restore_paths
from multicast_harness.engine.runner.outcome import Outcome
from multicast_harness.engine.runner.pool import Pool
from multicast_harness.engine.runner.session import RunRequest
from multicast_harness.errors import HarnessError, HostError
from multicast_harness.plan.types.model import Plan
from multicast_harness.workflows.fix._result import FixResult, LabProof
from multicast_harness.workflows.fix._side_effects import unproven_effects
from multicast_harness.workflows.fix.search import Fix, cluster_notes, find_fixes, is_healthy
from multicast_harness.workflows.fix_commands import FixCommands


def find_fix(
    scenario: Source,
    *,
    expect: Source | None = None,
    within_s: float = 60,
    platform: str = "",
    executor: Batch | None = None,
    on_progress: Callable[[int, int, int], None] = lambda *_: None,
    on_fix: Callable[[Fix], None] = lambda _: None,
) -> FixResult:
    """Search the model for the smallest sets of changes that make a scenario meet its expectations.

    ``expect`` is another variant whose expectations apply instead. ``platform`` selects the command syntax
    for switches whose profile has no command templates. ``on_progress`` receives the current set size, the
    number of sets evaluated so far, and the total number of sets. Raises HarnessError.
    """
    variant, executor = variant_of(scenario), executor or Batch()
    plan, goal = plan_of(variant), None if expect is None else variant_of(expect)
    if goal is None and is_healthy(plan, executor):
        notes = cluster_notes(plan, executor)
        return FixResult(plan=plan, assumptions=_assumptions(executor, plan), notes=notes)
    commands = FixCommands(variant=variant, plan=plan, expect=goal, platform=platform, by=executor)
    found = commands.verified_first(
        find_fixes(
            variant, plan, expect=goal, by=executor, within_s=within_s, told=on_progress, healed=on_fix
        )
    )
    if not found.fixes:
        return FixResult(plan=plan, assumptions=_assumptions(executor, plan), found=found)
    best = found.fixes[0]
    assumptions = (*_assumptions(executor, plan, best.plan), *unproven_effects(variant, plan, best.plan))
    if best.unchecked:
        reason = f"the effect of the fix on the other VLANs could not be evaluated: {best.unchecked}"
        assumptions += (Assumption(kind=AssumptionKind.NOT_MODELLED, file=str(plan.file), reason=reason),)
    return FixResult(
        plan=plan, assumptions=assumptions, found=found, instructions=tuple(commands.instructions_for(best))
    )


def verify_fix(result: FixResult, *, backend: str | None = None) -> FixResult:
    """Run the network in a lab without and with the best fix, and return the result with its ``proof``.

    A result that has no fix is returned unchanged.
    """
    if backend is not None:
        check_backend(backend)
    if result.found is None or not result.found.fixes:
        return result
    return replace(result, proof=_run_before_and_after(backend, result.plan, result.found.fixes[0]))


def _assumptions(executor: Batch, *plans: Plan) -> tuple[Assumption, ...]:
    """Return the assumptions on which the predictions for the given plans depend."""
    found = [assumption for plan in plans for assumption in plan.assumptions]
    open_plans = [plan for plan in plans if plan.conditional_assumptions]
    answers = executor.answers(cacheable_assumptions, open_plans.__getitem__, len(open_plans))
    for plan, cached in zip(open_plans, answers, strict=True):
        if not isinstance(cached, HarnessError):
            found += restore_paths(cached, plan)
    return tuple(dict.fromkeys(found))


def _run_before_and_after(backend: str | None, plan: Plan, fix: Fix) -> LabProof:
    try:
        backend = backend or backends.first_available()
    except HostError as error:
        return LabProof(error=str(error))
    with Pool() as pool:
        pool.submit("before", RunRequest(plan=plan, backend=backend, suffix="-before"))
        pool.submit("after", RunRequest(plan=fix.plan, backend=backend, suffix="-after"))
        before, after = pool.wait("before"), pool.wait("after")
    assumptions = tuple(dict.fromkeys((*before.assumptions, *after.assumptions)))
    return LabProof(before=_status_text(before), after=_status_text(after), assumptions=assumptions)


def _status_text(outcome: Outcome) -> str:
    if outcome.error is not None:
        return f"not run: {outcome.error}"
    return "interrupted" if outcome.status is None else outcome.status.value
