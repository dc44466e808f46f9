"""Run an audit: check the baseline, simulate each failure, and test remedies for the harmful failures."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass, field, replace
from functools import partial

from _mcast.analysis.verdicts.verification import Verification, verify
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.batch.coordinator import Batch, PlanFactory
from _mcast.engine.runner.cached_assumptions import planned_assumptions
from _mcast.errors import HarnessError
from _mcast.plan.relevance import relevant_assumptions
from _mcast.plan.types.conditional import without_folder
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.tools import CorosyncSettings
from _mcast.search.failures.components import SiteComponents, pairs_of
from _mcast.search.failures.model import Failure
from _mcast.search.failures.network import AuditedNetwork
from _mcast.testing.trial import GENERATED
from _mcast.verdict import Claim, Context, can_hide_failure
from . import coverage, reproduction
from .impact import Observation, describe, describe_idle_nodes, observe
from .model import AuditResult, FailureTrial, Finding, Remedy
from .reduction import read_site
from .remedies import Adviser, Candidate, remedy_change
from .returns import returns_of

OnProgress = Callable[[int, int, str], None]
"""A function that receives the number of finished predictions, their current total, and a description."""


def audit(  # noqa: PLR0913  one parameter per option
    variant: LoadedVariant,
    *,
    cluster: str | None = None,
    fencing: str | None = None,
    max_pause_s: float | None = None,
    pairs: bool = False,
    batch: Batch | None = None,
    on_progress: OnProgress | None = None,
    has_unknown_switch: Callable[[LoadedVariant], bool] = lambda _: False,
    may_run_old_corosync: Callable[[LoadedVariant], bool] = lambda _: False,
    member_names: Callable[[LoadedVariant, Plan], Mapping[str, str]] = lambda *_: {},
) -> AuditResult:
    """Predict the effect of every single failure on a scenario's cluster, and rank the harmful failures.

    ``cluster`` names the cluster if there are several, and ``fencing`` replaces its fencing policy. A
    delivery pause is harmful if it exceeds ``max_pause_s``, whose default allows for the pause that a node
    crash causes. If ``pairs`` is true, the failures that are harmless alone are also tried in pairs.
    ``has_unknown_switch`` returns whether the real network may have a switch that the scenario lacks,
    and ``may_run_old_corosync`` whether its default token timeout may be 1 s. ``member_names`` returns
    the real names of the bond members in a plan.

    After a KeyboardInterrupt, return the results so far. Raises AuditError or ScenarioError for unusable
    input, and HostError if a Dask cluster fails.
    """
    site = read_site(variant, cluster, fencing)
    limit_s = site.default_max_pause_s if max_pause_s is None else max_pause_s
    tries_old_token = site.cluster.times.token_s is None and may_run_old_corosync(variant)
    run = _Audit(variant, site, limit_s, batch or Batch(), on_progress, has_unknown_switch)
    return run.run(member_names(variant, site.plan), pairs=pairs, tries_old_token=tries_old_token)


@dataclass(slots=True)
class _Group:
    """A group of similar harmful failures, and the state of the search for their remedy."""

    trials: list[FailureTrial]
    candidates: tuple[Candidate, ...]
    remedy: Candidate | None = None
    repaired: AuditedNetwork | None = None
    fixed: list[FailureTrial] = field(default_factory=list)
    """The trials for which the remedy is verified."""


class _Audit:
    """One audit in progress. The attributes always hold a consistent partial result."""

    def __init__(
        self,
        original: LoadedVariant,
        site: AuditedNetwork,
        max_pause_s: float,
        batch: Batch,
        on_progress: OnProgress | None,
        has_unknown_switch: Callable[[LoadedVariant], bool],
    ) -> None:
        self._site = site
        self._max_pause_s = max_pause_s
        self._batch = batch
        self._on_progress = on_progress
        self._inventory = SiteComponents(site)
        self._failures: tuple[Failure, ...] = ()
        self._baseline = site.plan_for(None)
        self._common = [
            *relevant_assumptions(self._baseline),
            *coverage.audit_assumptions(original, site, self._inventory),
            *coverage.root_assumptions(original, site, self._inventory, max_pause_s, has_unknown_switch),
        ]
        """The assumptions that apply to every trial."""
        self._occasional: set[Assumption] = set()
        self._healthy: Observation | None = None
        self._trials: list[FailureTrial] = []
        self._groups: list[_Group] | None = None
        self._done = self._total = 0

    def run(self, real_names: Mapping[str, str], *, pairs: bool, tries_old_token: bool) -> AuditResult:
        """Run the audit to its end or until the user interrupts it."""
        self._failures = self._inventory.failures(real_names)
        try:
            self._check_baseline()
            if not self._unhealthy():
                self._try(self._failures)
                harmless = [trial.failure for trial in self._trials if trial.impact and not trial.severity]
                returns = tuple(returns_of(self._trials, self._site, self._inventory))
                self._failures += returns
                self._try(returns)
                if pairs:
                    self._failures += (added := pairs_of(harmless))
                    self._try(added)
                self._groups = self._group()
                self._find_remedies(self._groups)
                if tries_old_token and not self._groups:
                    self._try_old_token()
        except KeyboardInterrupt:
            return self._result(is_interrupted=True)
        return self._result(is_interrupted=False)

    def _predict(self, plan_of: PlanFactory, texts: Sequence[str]) -> Iterator[Observation | HarnessError]:
        self._total += len(texts)
        with closing(self._batch.answers(observe, plan_of, len(texts))) as answers:
            for text, answer in zip(texts, answers, strict=True):
                self._done += 1
                yield answer
                if self._on_progress is not None:
                    self._on_progress(self._done, self._total, text)

    def _check_baseline(self) -> None:
        self._healthy = self._batch.answer(observe, self._baseline)
        self._common += planned_assumptions(self._healthy.assumptions, self._baseline)

    def _unhealthy(self) -> tuple[str, ...]:
        if self._healthy is None:
            return ()
        impact = self._healthy.impact
        is_harmed = bool(impact.severity(self._max_pause_s))
        return self._healthy.problems or ((describe(impact),) if is_harmed else ())

    def _try(self, failures: Sequence[Failure]) -> None:
        texts = [failure.text for failure in failures]
        answers = self._predict(lambda index: self._site.plan_for(failures[index]), texts)
        for failure, answer in zip(failures, answers, strict=True):
            self._trials.append(self._trial(failure, answer))

    def _try_old_token(self) -> None:
        """Repeat the trials with the shorter default token timeout, and record a doubt if one does harm."""
        site = self._site.with_old_token()
        failures = [trial.failure for trial in self._trials if trial.impact]
        texts = [f"{failure.text}, with corosync 3.0" for failure in failures]
        answers = self._predict(lambda index: site.plan_for(failures[index]), texts)
        for failure, answer in zip(failures, answers, strict=True):
            if isinstance(answer, Observation) and answer.impact.severity(self._max_pause_s):
                reason = (
                    f"if the default token timeout is 1 s, as before corosync 3.1, this failure is harmful: "
                    f"{failure.text}; set the token timeout, or add the output of corosync -v"
                )
                self._common.append(
                    AssumptionCode.COROSYNC_VERSION.assumption(
                        file=str(site.variant.file), reason=reason, subject="token-default"
                    )
                )
                return

    def _trial(self, failure: Failure, answer: Observation | HarnessError) -> FailureTrial:
        if isinstance(answer, HarnessError):
            doubt = f"the failure cannot be simulated: {answer.first_message}"
            return FailureTrial(failure=failure, impact=None, doubt=doubt)
        own = self._record_assumptions(answer)
        context = Context(Claim.AUDIT, uses_multicast=self._site.uses_multicast)
        doubts = (item.reason for item in own if can_hide_failure(item, context))
        severity = answer.impact.severity(self._max_pause_s)
        # An idle node arms its watchdog as soon as an HA guest moves to it.
        idle_doubt = "" if severity else describe_idle_nodes(answer.impact)
        return FailureTrial(
            failure=failure,
            impact=answer.impact,
            severity=severity,
            ignored=coverage.deciding_settings(failure, self._common, self._inventory) if severity else (),
            doubt=failure.doubt or next(doubts, "") or idle_doubt,
        )

    def _record_assumptions(self, answer: Observation) -> list[Assumption]:
        """Store and return the assumptions of a prediction that do not apply to every trial."""
        common = set(map(without_folder, self._common))
        own = [assumption for assumption in answer.assumptions if assumption not in common]
        self._occasional.update(own)
        return own

    def _group(self) -> list[_Group]:
        """Rank the harmful failures, and group those that have the same kind, severity and remedies."""
        adviser = Adviser(self._site, self._inventory)
        groups: dict[object, _Group] = {}
        for trial in sorted((trial for trial in self._trials if trial.severity), key=_rank):
            candidates = adviser.candidates(trial)
            if trial.ignored:  # A simulation without these settings cannot confirm a remedy.
                candidates = (replace(candidates[-1], edits=()),)
            texts = tuple(candidate.text for candidate in candidates)
            key = trial.failure.kinds, trial.severity, bool(trial.ignored), texts
            groups.setdefault(key, _Group([], candidates)).trials.append(trial)
        return list(groups.values())

    def _find_remedies(self, groups: Sequence[_Group]) -> None:
        """Try each group's candidate remedies on its worst failure, and the first that works on the rest."""
        for turn in range(max((len(group.candidates) for group in groups), default=0)):
            tests = [
                (group, candidate, group.trials[0])
                for group in groups
                for candidate in group.candidates[turn : turn + 1]
                if group.remedy is None and candidate.edits
            ]
            self._verify(tests)
        self._verify(
            [(group, group.remedy, trial) for group in groups if group.remedy for trial in group.trials[1:]]
        )

    def _verify(self, tests: Sequence[tuple[_Group, Candidate, FailureTrial]]) -> None:
        """Repeat each trial with a candidate remedy, and record the remedies that are verified."""

        def plan_of(index: int) -> Plan:
            group, candidate, trial = tests[index]
            return (group.repaired or self._site.revised(candidate.edits)).plan_for(trial.failure)

        texts = [f"remedy for {trial.failure.name}" for _, _, trial in tests]
        for (group, candidate, before), answer in zip(tests, self._predict(plan_of, texts), strict=True):
            if not isinstance(answer, Observation) or answer.problems:
                continue
            severity = answer.impact.severity(self._max_pause_s)
            doubt = before.failure.doubt or describe_idle_nodes(answer.impact)
            after = FailureTrial(failure=before.failure, impact=answer.impact, severity=severity, doubt=doubt)
            if verify(before.status, after.status) is Verification.VERIFIED:
                group.repaired = group.repaired or self._site.revised(candidate.edits)
                group.remedy = candidate
                group.fixed.append(before)
                self._record_assumptions(answer)

    def _finding(self, group: _Group) -> Finding:
        worst, remedy, repaired = group.trials[0], group.remedy, group.repaired
        assert worst.impact is not None
        advice = remedy or group.candidates[-1]
        text = advice.text
        remaining = tuple(trial.failure for trial in group.trials if remedy and trial not in group.fixed)
        change = remedy_change(advice, self._site, repaired)
        return Finding(
            trials=tuple(group.trials),
            effect=describe(worst.impact),
            remedy=Remedy(text=text, is_simulated=remedy is not None, remaining=remaining, change=change),
            write_scenario=partial(
                reproduction.scenario_text, self._site, worst, self._max_pause_s, text, repaired
            ),
        )

    def _result(self, *, is_interrupted: bool) -> AuditResult:
        site, unhealthy = self._site, self._unhealthy()
        common = tuple(
            replace(item, line=0) if item.file == str(GENERATED) else item
            for item in dict.fromkeys(self._common)
        )
        harmless = (trial.impact for trial in self._trials if not trial.severity)
        depends_on_policy = not self._trials or any(impact is None or impact.may_fence for impact in harmless)
        context = Context(
            Claim.AUDIT, uses_multicast=site.uses_multicast, depends_on_policy=depends_on_policy
        )
        doubts = tuple(item for item in common if can_hide_failure(item, context))
        # An assumption about a generated step has no line in the user's files.
        located = planned_assumptions(self._occasional, self._baseline)
        generated = self._occasional.difference(map(without_folder, located))
        others = sorted({replace(item, file=str(GENERATED), line=0) for item in generated}, key=str)
        has_name = site.cluster.cluster_name != CorosyncSettings.model_fields["cluster_name"].default
        return AuditResult(
            cluster=site.cluster.name,
            cluster_name=site.cluster.cluster_name if has_name else "",
            nodes=site.cluster.hosts,
            fencing="" if site.cluster.fencing is None else site.cluster.fencing.kind.value,
            max_pause_s=self._max_pause_s,
            observed_s=site.observed_s,
            planned=0 if unhealthy else len(self._failures),
            unhealthy=unhealthy,
            dead_links=() if self._healthy is None else self._healthy.impact.dead_links,
            dead_link_notes=() if self._healthy is None else self._healthy.impact.dead_link_notes,
            trials=tuple(self._trials),
            findings=tuple(map(self._finding, self._group() if self._groups is None else self._groups)),
            doubts=doubts,
            assumptions=(*(item for item in common if item not in doubts), *located, *others),
            is_interrupted=is_interrupted,
        )


def _rank(trial: FailureTrial) -> tuple[bool, int, int, int, bool]:
    """Return a sort key that puts verified results first, then single failures, then the most harmful."""
    impact = trial.impact
    assert impact is not None
    harmed = {*impact.fenced, *impact.at_risk, *impact.without_quorum, *impact.separated}
    return bool(trial.ignored), len(trial.failure.kinds), -trial.severity, -len(harmed), impact.recovers
