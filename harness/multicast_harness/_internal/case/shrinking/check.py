"""Check that a shortened scenario still shows the fault and verifies the fix."""

from __future__ import annotations

import tempfile
from collections.abc import Collection
from dataclasses import dataclass, replace
from pathlib import Path

from multicast_harness._internal.analysis.explanation.model import HopKind
from multicast_harness._internal.analysis.verdicts.model import Status
from multicast_harness._internal.analysis.verdicts.verification import Verification, verify
from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.engine.runner.backends import MODEL
from multicast_harness._internal.engine.runner.dispatch import Runs
from multicast_harness._internal.engine.runner.outcome import Outcome
from multicast_harness._internal.engine.runner.predict import predict_or_interrupt
from multicast_harness._internal.engine.runner.request import RunRequest
from multicast_harness._internal.errors import HarnessError
from multicast_harness._internal.files import write_atomically
from multicast_harness._internal.plan.build import build
from multicast_harness._internal.plan.controls import plan_control
from multicast_harness._internal.plan.relevance import relevant_assumptions
from multicast_harness._internal.plan.types.model import Plan
from multicast_harness._internal.replica.site_replica import plan_of
from multicast_harness._internal.scenario.loader import load
from multicast_harness._internal.testing.scenario_data import Section, dump_scenario
from ..regression import FAULT, FIX, without_empty

_AssumptionKey = tuple[AssumptionCode, tuple[tuple[str, str], ...]]
_WHOLE_SITE = "site"
"""The location label for assumptions about settings that were removed."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Behaviour:
    """The properties of a passing scenario that shrinking must preserve.

    ``drops`` holds the kind, the device and the rule of each hop at which the control loses its packets.
    ``assumptions`` holds the assumptions of both variants.
    """

    drops: frozenset[tuple[HopKind, str, str]]
    assumptions: frozenset[_AssumptionKey]


def with_lost_assumptions(short: Section, whole: Section, used: Collection[_AssumptionKey] = ()) -> Section:
    """Add the assumptions that the planner derives only from the settings that a short scenario lacks.

    ``used`` selects among the conditional assumptions. Raises ScenarioError if the short scenario is invalid.
    """
    before, after = plan_of(whole, FIX), plan_of(short, FIX)
    known = {entry.reason for entry in (*after.assumptions, *_conditional_assumptions(after))}
    conditional = [entry for entry in _conditional_assumptions(before) if _key(entry) in used]
    entries = list(short.get("assumptions", ()))
    for entry in (*relevant_assumptions(before), *conditional):
        if entry.reason not in known:
            relocated = replace(entry, file=_WHOLE_SITE, line=0)
            entries.append(without_empty(relocated.as_data()))
    return short | {"assumptions": entries}


def _conditional_assumptions(plan: Plan) -> list[Assumption]:
    return [item.assumption for item in plan.conditional_assumptions]


def _key(assumption: Assumption) -> _AssumptionKey:
    """Return the fields of an assumption that do not depend on the file or on the times of a run."""
    return assumption.code, assumption.parameters


def observe_behaviour(sections: Section, backend: str) -> Behaviour | None:
    """Run both variants and the control. Return None unless the variants pass and the fix is verified."""
    with tempfile.TemporaryDirectory(prefix="mcast-shrinking-") as folder:
        file = Path(folder) / "case.scenario.yaml"
        write_atomically(file, dump_scenario(sections))
        try:
            return _observe_file(file, backend)
        except HarnessError:
            return None


def _observe_file(file: Path, backend: str) -> Behaviour | None:
    scenario = load(file)
    fault, fix = scenario.variant(FAULT), scenario.variant(FIX)
    fix_plan = build(fix)
    assumptions: set[_AssumptionKey] = set()
    for plan in (build(fault), fix_plan):
        outcome = run_plan(plan, backend, file.parent)
        if outcome.status is not Status.PASSED:
            return None
        assumptions.update(map(_key, outcome.assumptions))
    control = run_plan(plan_control(fix, fix_plan, fault).plan, backend, file.parent)
    if verify(control.status, outcome.status) is not Verification.VERIFIED:
        return None
    drops = set()
    for verdict in control.verdicts:
        if verdict.explanation is not None and (hop := verdict.explanation.stopped_at):
            drops.add((hop.kind, hop.device, hop.rule))
    return Behaviour(drops=frozenset(drops), assumptions=frozenset(assumptions))


def run_plan(plan: Plan, backend: str, folder: Path) -> Outcome:
    """Run a plan. Raises HarnessError or KeyboardInterrupt."""
    if backend == MODEL:
        outcome = predict_or_interrupt(plan).outcome
    else:
        # Only the user's site option adds an image.
        request = RunRequest(plan=plan, backend=backend, parent=folder, allow_programs=bool(plan.images))
        with Runs() as runs:
            runs.submit(plan.variant, request)
            outcome = runs.wait(plan.variant)
    if outcome.interrupted:
        raise KeyboardInterrupt
    if outcome.error is not None:
        raise outcome.error
    return outcome
