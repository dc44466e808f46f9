"""Find out which unverified vendor defaults can change a verdict, by predicting their alternatives.

The search changes one value, then two values together, and so on. All switches that share a profile change
together. If a prediction uses a further unverified value, that value joins the search.

Values that change the verdict remain assumptions, so the search continues without them. The other values are
harmless only if every combination of their alternatives has been predicted, or is equivalent to a predicted
combination. A change is *inert* in a prediction if the run is the same with it, as long as the run can affect
an expectation. Any number of inert changes are inert together, so the search extends a combination only with
the other changes.

The rules that report a used value are estimates. Strict mode therefore also tries each unreported value
alone, unless the change is inert. Such a value becomes an assumption if it changes the verdict.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from math import prod

from _mcast.analysis.verdicts.defaults.reach import Influence, find_influence, is_exposed
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.backends import MODEL
from _mcast.engine.runner.cached_assumptions import cacheable_assumptions, restore_paths
from _mcast.engine.runner.findings import Control
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import Prediction
from _mcast.engine.runner.sensitivity import (
    Sensitivity,
    Unknown,
    defaults_of_violations,
    is_predictable,
    planned_defaults,
    statuses_of,
    store,
    unknown_of,
    vendor_defaults,
)
from _mcast.errors import HarnessError, ScenarioError
from _mcast.plan.controls import plan_control
from _mcast.plan.serialize.text import digest
from _mcast.plan.types.conditional import without_folder
from _mcast.plan.types.model import Plan
from _mcast.scenario import loader
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.profiles import Profile
from _mcast.scenario.profiles.alternatives import alternatives, format_value, with_values
from _mcast.scenario.profiles.descriptions import describe_value
from _mcast.verdict.acceptance import unaccepted
from .conclusion import conclude
from .other_defaults import named_profiles
from .variations import Variations

_WORK_PER_TRIAL = 2000
"""The ``Batch.work`` that a search may use for each combination that its limit allows.

Most predictions need less, so this bound ends only the search for a large plan.
"""
_NOT_MEASURABLE = frozenset(
    {
        "most_groups",
        "most_groups_per_port",
        "above_most_groups",
        "querier_yields_to_router_port",
        "on_topology_change",
        "topology_change_queries",
        "startup_interval",
        "startup_count",
        "start_delay",
    }
)
_NEEDS_QUERIER = ("querier_defaults.", "queries_from_zero", "querier_needs_address", "last_member_interval")
_EFFECTS = {"passed": "passes", "failed": "fails", "inconclusive": "is inconclusive"}

Profiles = Mapping[str, Profile]
"""Profiles, keyed by the name or path with which a scenario refers to them."""
_Changes = tuple[tuple[Unknown, object], ...]


@dataclass(frozen=True, slots=True)
class Evaluation:
    """A verdict and the assumptions that it used.

    ``clauses`` describes each part of the verdict, and has the same length for all alternatives. Without
    ``influence``, no change is inert.
    """

    clauses: tuple[str, ...]
    assumptions: tuple[Assumption, ...]
    influence: Influence | None = None

    def is_inert(self, unknown: Unknown, value: object) -> bool:
        """Return whether another value for a setting is known to leave the evaluated run unchanged."""
        if self.influence is None:
            return False
        is_used = unknown in map(unknown_of, self.assumptions)
        return self.influence.is_inert(unknown[1], value, is_used=is_used)


_REJECTED = Evaluation(("the model rejects the configuration",), ())


class AlternativeSearch:
    """Tries the alternatives of the vendor defaults that ``baseline`` used.

    ``evaluate`` returns the verdict with the given profiles in place of the original profiles. ``custom``
    holds the scenario's custom profiles. ``batch`` is the batch in which ``evaluate`` predicts.
    """

    def __init__(
        self, baseline: Evaluation, evaluate: Callable[[Profiles], Evaluation], custom: Profiles, batch: Batch
    ) -> None:
        self._baseline = baseline
        self._evaluate = evaluate
        self._custom = custom
        self._batch = batch
        self._seen: dict[Unknown, Assumption] = {}
        self._open: dict[Unknown, tuple[object, ...]] = {}
        """The alternatives of the values that have not changed the verdict so far."""
        self._tried: dict[_Changes, Evaluation] = {}
        self._predicted: dict[_Changes, Evaluation] = {}
        """Like ``_tried``, but including the trials of unreported values."""
        self._decisive: list[Assumption] = []
        self._add(baseline.assumptions)

    def run(
        self, limit: int, subject: str = "the verdict", planned: Iterable[Assumption] = ()
    ) -> Sensitivity:
        """Try at most ``limit`` combinations. ``subject`` names the verdict in the remarks.

        The ``planned`` values that the baseline has not reported are tried first, with a separate limit.
        """
        self._try_unreported(planned, limit)
        max_work = self._batch.work + limit * _WORK_PER_TRIAL
        for changes in self._untried():
            if len(self._tried) >= limit or self._batch.work >= max_work:
                needed = len(self._tried) + self._count_untried()
                remark = (
                    f"{subject} was predicted for only {len(self._tried)} of up to {needed} combinations "
                    "of unverified vendor defaults; raise the limit for alternatives to test them all"
                )
                return Sensitivity(decisive=tuple(self._decisive), remarks=(remark,))
            self._try(changes)
        if any(len(named_profiles(name, self._custom)) > 1 for name, _ in self._seen):
            return Sensitivity(decisive=tuple(self._decisive))  # these profiles were only changed together
        remarks = (f"{subject} holds for all alternatives {self._describe_open()}",) if self._open else ()
        return Sensitivity(decisive=tuple(self._decisive), harmless=tuple(self._open), remarks=remarks)

    def _try_unreported(self, planned: Iterable[Assumption], limit: int) -> None:
        """Try each alternative alone. A value that exceeds the limit becomes an assumption."""
        max_work = self._batch.work + limit * _WORK_PER_TRIAL
        for assumption in planned:
            unknown = unknown_of(assumption)
            if unknown in self._seen:
                continue
            for value in self._alternatives(unknown):
                if self._baseline.is_inert(unknown, value):
                    continue
                changes = ((unknown, value),)
                if len(self._predicted) >= limit or self._batch.work >= max_work:
                    reason = f"{assumption.reason}; raise the limit for alternatives to test it"
                    self._decisive.append(replace(assumption, reason=reason))
                # If the scenario is invalid with a value, its own settings show that the switch lacks it.
                elif (found := self._predict(changes)) is not _REJECTED and (effect := self._effect(found)):
                    self._decisive.append(_with_effect(assumption, changes, effect))
                else:
                    continue
                self._seen[unknown] = assumption
                break

    def _add(self, assumptions: Iterable[Assumption]) -> None:
        for assumption in vendor_defaults(assumptions):
            unknown = unknown_of(assumption)
            if unknown not in self._seen:
                self._seen[unknown] = assumption
                self._open[unknown] = self._alternatives(unknown)

    def _alternatives(self, unknown: Unknown) -> tuple[object, ...]:
        name, setting = unknown
        choices = (alternatives(profile, setting) for profile in named_profiles(name, self._custom).values())
        return tuple(dict.fromkeys(value for values in choices for value in values))

    def _untried(self) -> Iterator[_Changes]:
        """Yield the smallest untried combination, and start again whenever the open values change."""
        unknowns: list[Unknown] = []
        while unknowns != list(self._open):
            unknowns = list(self._open)
            for changes in self._combinations(unknowns):
                if changes not in self._tried:
                    yield changes
                if unknowns != list(self._open):
                    break

    def _combinations(self, unknowns: list[Unknown]) -> Iterator[_Changes]:
        """Yield the combinations by size. The caller must try each combination before it takes the next."""
        choices = [(unknown, value) for unknown in unknowns for value in self._open[unknown]]
        # Even an inert change is tried alone, because its prediction can report a further setting.
        yield from ((choice,) for choice in choices)
        level: dict[tuple[int, ...], Evaluation] = {(): self._baseline}
        while level:
            larger: set[tuple[int, ...]] = set()
            for indices, evaluation in level.items():
                changed = {choices[index][0] for index in indices}
                for index, (unknown, value) in enumerate(choices):
                    if unknown not in changed and not evaluation.is_inert(unknown, value):
                        larger.add(tuple(sorted((*indices, index))))
            level = {}
            for indices in sorted(larger):
                changes = tuple(choices[index] for index in indices)
                yield changes
                level[indices] = self._tried[changes]

    def _count_untried(self) -> int:
        tried = sum(self._open.keys() >= dict(changes).keys() for changes in self._tried)
        return prod(len(values) + 1 for values in self._open.values()) - 1 - tried

    def _try(self, changes: _Changes) -> None:
        found = self._tried[changes] = self._predict(changes)
        effect = self._effect(found)
        if not effect:
            self._add(found.assumptions)
            return
        for unknown, _ in changes:
            del self._open[unknown]
            self._decisive.append(_with_effect(self._seen[unknown], changes, effect))

    def _predict(self, changes: _Changes) -> Evaluation:
        if changes not in self._predicted:
            try:
                self._predicted[changes] = self._evaluate(self._changed_profiles(changes))
            except ScenarioError, ValueError:
                # For example, the scenario configures an IGMP version that the switch would not support.
                self._predicted[changes] = _REJECTED
        return self._predicted[changes]

    def _effect(self, found: Evaluation) -> str:
        """Return the first clause that differs from the baseline, or an empty string."""
        pairs = zip(self._baseline.clauses, found.clauses, strict=False)
        return next((new for old, new in pairs if new != old), "")

    def _changed_profiles(self, changes: _Changes) -> Profiles:
        values: dict[str, dict[str, object]] = {}
        for (name, setting), value in changes:
            values.setdefault(name, {})[setting] = value
        return {
            key: with_values(profile, values[name])
            for name in values
            for key, profile in named_profiles(name, self._custom).items()
        }

    def _describe_open(self) -> str:
        by_profile: dict[str, list[str]] = {}
        for (name, setting), values in self._open.items():
            by_profile.setdefault(name, []).append(
                f"{_key(setting)} ({', '.join(map(format_value, values))})"
            )
        tried = "; ".join(f"for {name}: {', '.join(settings)}" for name, settings in by_profile.items())
        condition = ", if the listed assumptions are right" if self._decisive else ""
        return f"that were tried {tried}{condition}"


def _key(setting: str) -> str:
    return setting.rpartition(".")[2]


def _with_effect(assumption: Assumption, changes: _Changes, effect: str) -> Assumption:
    """Extend an assumption with the values that change the verdict, and with the way to measure its value."""
    own, own_setting = unknown_of(assumption)
    values = " and ".join(
        f"{_key(setting)}: {format_value(value)}" + ("" if name == own else f" on {name}")
        for (name, setting), value in changes
    )
    condition = " and ".join(
        f"{'it' if name == own else name} {describe_value(setting, value, third_person=True)}"
        for (name, setting), value in sorted(changes, key=lambda change: change[0][0] != own)
    )
    remedy = "measure it with mcast calibrate"
    if _key(own_setting) in _NOT_MEASURABLE:
        remedy = "mcast calibrate cannot measure it, so look it up on your switch"
    elif own_setting.startswith(_NEEDS_QUERIER):
        remedy += " while the switch's querier is enabled"
    revised = replace(assumption, reason=f"{assumption.reason}; if {condition}, {effect}; {remedy}")
    return revised.with_parameters(**dict(assumption.parameters), reversed_by=values)


def plan_sensitivity(
    variant: LoadedVariant,
    plan: Plan,
    limit: int,
    batch: Batch,
    *,
    when: str = "",
    observed: tuple[str, ...] | None = None,
    planned: Iterable[Assumption] = (),
) -> Sensitivity:
    """Try the alternatives for ``plan``, which must be the plan of ``variant`` apart from seed and speed.

    ``when`` distinguishes the verdicts of several plans in messages, as in " with the fix". Nothing is tried
    if the predicted statuses differ from the ``observed`` statuses, for example because a control has failed.
    ``planned`` holds the defaults to try even if the prediction does not report them.
    """

    def predict(changed: Profiles) -> tuple[tuple[str, ...], Evaluation]:
        other = _plan_like(plan, variant, changed) if changed else plan
        statuses, assumptions, influence = batch.answer(_verdict_of, other)
        clauses = (
            f"line {expectation.where.line} {_EFFECTS[status]}{when}"
            for expectation, status in zip(other.expectations, statuses, strict=True)
        )
        return statuses, Evaluation(tuple(clauses), restore_paths(assumptions, other), influence)

    statuses, baseline = predict({})
    if observed not in {None, statuses}:
        return Sensitivity(statuses=statuses)
    search = AlternativeSearch(baseline, lambda changed: predict(changed)[1], variant.profiles, batch)
    return replace(search.run(limit, f"the verdict{when}", planned), statuses=statuses)


def with_alternatives(
    outcome: Outcome, limit: int, batch: Batch | None = None, *, strict: bool = False
) -> Outcome:
    """Return a run's outcome with the assumptions that can change its verdict, and update its run folder.

    The outcome is unchanged if ``limit`` is 0, if the model cannot reproduce the run, or if the plan differs
    from its scenario file. If ``strict`` is true, a pass is also tested with the defaults that it has not
    reported. Raises KeyboardInterrupt.
    """
    plan, batch = outcome.plan, batch or Batch()
    tries_all = strict and outcome.status is Status.PASSED
    planned = _exposed_defaults(plan, in_lab=outcome.backend != MODEL) if tries_all else ()
    has_defaults = planned or vendor_defaults(outcome.assumptions)
    proof = outcome.review.proof if tries_all else None
    is_wanted = limit > 0 and (has_defaults or proof is not None)
    if not (is_wanted and is_predictable(outcome) and plan.file.is_file()):
        return outcome
    try:
        variant = loader.load(plan.file).variant(plan.variant)
        rebuilt = _plan_like(plan, variant, {})
        if rebuilt != plan and digest(rebuilt) != digest(plan):  # equality is much cheaper to test
            return outcome
        found = Sensitivity(statuses=statuses_of(outcome))
        if has_defaults:
            found = plan_sensitivity(variant, plan, limit, batch, observed=found.statuses, planned=planned)
        controls = tuple(
            _revise_control(item, variant, plan, limit, batch, tries_all=item is proof)
            for item in outcome.review.controls
        )
    except HarnessError, KeyError:  # the model rejects the plan, or the file has changed
        return outcome
    for run in filter(None, (outcome, outcome.other)):
        store(found, run)
    if controls != outcome.review.controls:
        outcome = conclude(replace(outcome, review=replace(outcome.review, controls=controls)))
    return found.apply(outcome)


def _exposed_defaults(plan: Plan, *, in_lab: bool) -> tuple[Assumption, ...]:
    found = planned_defaults(plan, in_lab=in_lab)
    return found if found and is_exposed(plan) else ()


def _revise_control(
    control: Control, fix: LoadedVariant, plan: Plan, limit: int, batch: Batch, *, tries_all: bool
) -> Control:
    """Keep the assumptions of a control whose alternatives would let the fault meet the expectations."""
    if not (control.assumptions or tries_all) or control.backend != MODEL:
        return control
    fault = {fault.name: fault for fault in fix.faults}[control.fault]
    planned = plan_control(fix, plan, fault)
    defaults = _exposed_defaults(planned.plan, in_lab=False) if tries_all else ()
    if not (control.assumptions or defaults):
        return control

    def predict(changed: Profiles) -> Evaluation:
        other = planned.with_profiles(changed)
        is_violated, assumptions, influence = batch.answer(_violation_of, other)
        effect = "violates" if is_violated else "does not violate"
        clause = f"the fault {fault.name} {effect} the expectations of the fix"
        return Evaluation((clause,), restore_paths(assumptions, other), influence)

    baseline = predict({})
    found = AlternativeSearch(baseline, predict, fault.profiles, batch).run(limit, planned=defaults)
    return replace(control, assumptions=unaccepted(found.revise(baseline.assumptions), planned.plan.accepted))


def _plan_like(plan: Plan, variant: LoadedVariant, changed: Profiles) -> Plan:
    return Variations(variant, plan).plan_like(variant.with_profiles(changed))


def _verdict_of(prediction: Prediction) -> tuple[tuple[str, ...], tuple[Assumption, ...], Influence]:
    outcome = prediction.outcome
    used = vendor_defaults(cacheable_assumptions(prediction))
    return statuses_of(outcome), used, find_influence(outcome.plan, prediction.elapsed_s, prediction.records)


def _violation_of(prediction: Prediction) -> tuple[bool, tuple[Assumption, ...], Influence]:
    """Return whether a control is violated. One violation is enough, so only its defaults need to vary."""
    outcome = prediction.outcome
    violations = defaults_of_violations(outcome)
    fewest = min(violations, key=len, default=())
    used = tuple(map(without_folder, fewest))
    return bool(violations), used, find_influence(outcome.plan, prediction.elapsed_s, prediction.records)
