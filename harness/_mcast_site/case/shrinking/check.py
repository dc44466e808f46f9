"""Check that a shortened scenario still shows the fault and verifies the fix."""

from collections.abc import Collection
from dataclasses import dataclass, replace
from pathlib import Path

from _mcast.analysis.explanation.model import HopKind
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.plan.build import build
from _mcast.plan.controls import plan_control
from _mcast.plan.relevance import relevant_assumptions
from _mcast.plan.types.model import Plan
from _mcast.review.variations import without_command
from _mcast.scenario.loader import load
from _mcast.testing.scenario_check import ScenarioCheck
from _mcast.testing.scenario_data import Section
from _mcast_site.replica.plans import plan_of
from ..regression import FAULT, FIX, format_scenario, without_empty

_AssumptionKey = tuple[AssumptionCode, tuple[tuple[str, str], ...]]
_WHOLE_SITE = "site"
"""The location label for assumptions about settings that were removed."""
_GUESSED_TRANSPORT = (
    "corosync.conf sets no transport, so the transport in this file is a guess; accept it if "
    '"corosync -v" confirms it (udp for version 2, knet for version 3)'
)
"""Replaces the planner's advice to set the transport, which a short scenario has already followed."""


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
        reason = _GUESSED_TRANSPORT if entry.code is AssumptionCode.TRANSPORT else entry.reason
        if known.isdisjoint((entry.reason, reason)):
            relocated = replace(entry, file=_WHOLE_SITE, line=0, reason=reason)
            entries.append(without_empty(relocated.as_data()))
    return short | {"assumptions": entries}


def _conditional_assumptions(plan: Plan) -> list[Assumption]:
    return [item.assumption for item in plan.conditional_assumptions]


def _key(assumption: Assumption) -> _AssumptionKey:
    """Return the fields of an assumption that do not depend on the file or on the times of a run."""
    return assumption.code, without_command(assumption).parameters


def observe_behaviour(sections: Section) -> Behaviour:
    """Check a scenario in the model, and return its behaviour. Raises HarnessError if the check fails."""
    text, check = format_scenario(sections), ScenarioCheck()
    assumptions: set[_AssumptionKey] = set()
    for outcome in check.verify(text).values():
        assumptions.update(map(_key, outcome.assumptions))
    scenario = load(Path("case.scenario.yaml"), text=text)
    fix = scenario.variant(FIX)
    control = check.run(plan_control(fix, build(fix), scenario.variant(FAULT)).plan)
    drops = set()
    for verdict in control.outcome.verdicts:
        if verdict.explanation is not None and (hop := verdict.explanation.stopped_at):
            drops.add((hop.kind, hop.device, hop.rule))
    return Behaviour(drops=frozenset(drops), assumptions=frozenset(assumptions))
