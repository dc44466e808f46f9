"""The effect of unverified vendor defaults on a verdict, and its storage in a run folder."""

import json
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from _mcast.analysis.verdicts.model import Status, result_assumptions
from _mcast.assumptions import Assumption
from _mcast.files import write_atomically
from _mcast.plan.serialize.text import digest
from _mcast.plan.types.conditional import AssumptionCondition
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.real_programs import runs_real_programs
from _mcast.scenario.profiles import DataPlane
from .outcome import Outcome

FILE = "alternatives.json"
STRICT_ALTERNATIVES = 2000

Unknown = tuple[str, str]
"""The name of a profile and one of its unverified settings."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Sensitivity:
    """The result of predicting the alternatives of the unverified values that a verdict used.

    ``decisive`` holds an assumption for each value that can change the verdict, which states how, and for
    each unreported value that strict mode could not try within its limit. As long as these assumptions
    hold, the ``harmless`` values cannot change it. ``remarks`` state what was tried. For a scenario,
    ``statuses`` holds the predicted status of each expectation with the profiles' own values.
    """

    decisive: tuple[Assumption, ...] = ()
    harmless: tuple[Unknown, ...] = ()
    remarks: tuple[str, ...] = ()
    statuses: tuple[str, ...] = ()

    def revise(self, assumptions: Iterable[Assumption]) -> tuple[Assumption, ...]:
        """Remove the assumptions about harmless values, and include the decisive assumptions."""
        decided = {*self.harmless, *map(unknown_of, self.decisive)}
        return (*(item for item in assumptions if unknown_of(item) not in decided), *self.decisive)

    def apply(self, outcome: Outcome) -> Outcome:
        """Return a run's outcome with revised assumptions, unless the run contradicts the prediction."""
        if not is_predictable(outcome) or statuses_of(outcome) != self.statuses:
            return outcome
        verdicts = (replace(item, assumptions=self.revise(item.assumptions)) for item in outcome.verdicts)
        return replace(
            outcome,
            verdicts=tuple(verdicts),
            remarks=(*outcome.remarks, *self.remarks),
            other=None if outcome.other is None else self.apply(outcome.other),
        )


def alternatives_limit(given: int | None, *, strict: bool) -> int:
    """Return the maximum number of combinations of vendor defaults to predict for one verdict.

    By default, only strict mode searches the combinations, because an untested assumption fails its build.
    """
    if given is not None:
        return given
    return STRICT_ALTERNATIVES if strict else 0


def unknown_of(assumption: Assumption) -> Unknown:
    """Return the profile and setting of an assumption. The setting is empty for all other assumptions."""
    return assumption.parameter("profile"), assumption.parameter("setting")


def vendor_defaults(assumptions: Iterable[Assumption]) -> tuple[Assumption, ...]:
    """Select the assumptions that are about the value of a profile setting."""
    return tuple(item for item in assumptions if all(unknown_of(item)))


def planned_defaults(plan: Plan, *, in_lab: bool) -> tuple[Assumption, ...]:
    """Return every unverified value that a switch of a plan has, whether or not a run uses it.

    A lab runs the real Linux bridge and Open vSwitch, so their profiles do not affect its result.
    """
    emulated = {switch.name for switch in plan.switches if switch.data_plane is DataPlane.EMULATED}
    found = []
    for item in plan.conditional_assumptions:
        is_native = in_lab and emulated.isdisjoint(item.subjects)
        if item.condition is AssumptionCondition.DEFAULT_USED and not is_native:
            found.append(item.assumption)
    return vendor_defaults(dict.fromkeys(found))


def defaults_of_violations(outcome: Outcome) -> list[tuple[Assumption, ...]]:
    """Return the vendor defaults on which each failed expectation of a run depends."""
    failed = [verdict for verdict in outcome.verdicts if verdict.status is Status.FAILED]
    return [vendor_defaults(result_assumptions(outcome.plan, (verdict,))) for verdict in failed]


def statuses_of(outcome: Outcome) -> tuple[str, ...]:
    """Return the status of each expectation of a run."""
    return tuple(verdict.status.value for verdict in outcome.verdicts)


def is_predictable(outcome: Outcome) -> bool:
    """Return whether the model can show what would have happened in a run with other vendor defaults."""
    if outcome.status is None or (outcome.comparison is not None and not outcome.comparison.passes):
        return False
    plan = outcome.plan
    return outcome.virtual or not (runs_real_programs(plan) or plan.real_ports or plan.quirk)


def store(found: Sensitivity, outcome: Outcome) -> None:
    """Write a result to the run's folder, if it has one, for the commands that evaluate the run again."""
    if outcome.folder is None:
        return
    data = {
        "plan_digest": digest(outcome.plan),
        "statuses": found.statuses,
        "decisive": [assumption.as_data() for assumption in found.decisive],
        "harmless": found.harmless,
        "remarks": found.remarks,
    }
    with suppress(OSError):  # without the file, the stored run lists all its assumptions
        write_atomically(outcome.folder / FILE, json.dumps(data))


def with_stored_sensitivity(outcome: Outcome, folder: Path) -> Outcome:
    """Apply the result in a run folder, unless it is missing, damaged or belongs to other expectations."""
    try:
        data = json.loads((folder / FILE).read_text(encoding="utf-8"))
        if data["plan_digest"] != digest(outcome.plan):
            return outcome
        found = Sensitivity(
            decisive=tuple(map(Assumption.from_data, data["decisive"])),
            harmless=tuple((str(profile), str(setting)) for profile, setting in data["harmless"]),
            remarks=tuple(map(str, data["remarks"])),
            statuses=tuple(data["statuses"]),
        )
    except OSError, ValueError, KeyError, TypeError:
        return outcome
    return found.apply(outcome)
