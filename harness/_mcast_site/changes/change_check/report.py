"""The text and JSON reports of ``mcast check-change``."""

import shlex
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass, replace
from functools import cached_property

from _mcast.algorithms import group_by
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.errors import ExitCode
from _mcast.verdict import Claim, Context, Decision, can_hide_failure, decide
from _mcast_site.model.vlan_ranges import format_vlans
from ..needs.catalogue import QUORUM
from ..needs.delivery import Health
from ..needs.delivery_check import Pair
from ..needs.end_state.limits import IPV6_ROUTER
from .acceptance import (
    AcceptArgument,
    Doubt,
    NextStep,
    is_accepted,
    list_next_steps,
    next_step_lines,
    step_for,
)
from .blame import Culprit
from .causes import group_by_cause, is_evaluated, join_places, rank
from .check_result import CheckResult
from .comparison import NetworkComparison
from .hosts.boot_result import BOOT_TITLE, MAX_DOUBTS, MAX_DOUBTS_AFTER_FAILURE, summarise_needs
from .line_diff import BootDoubt, Downtime, Unverified
from .listings import (
    assumption_lines,
    describe_cause,
    describe_changed_files,
    doubt_lines,
    location,
    omission_lines,
    responsible_lines,
    unhealthy_need_lines,
)
from .losses import (
    ConnectivityLoss,
    IntendedLoss,
    PossibleLoss,
    advised_selector,
    is_intended,
    suggest_correction,
    unaccepted_part,
)
from .needs_check import NeedChange, NeedsComparison
from .network_report import cluster_data, comparison_data, format_pairs
from .rejections import Rejection
from .report_sections import (
    MAX_LISTED,
    ReportSection,
    cluster_section,
    loss_section,
    rejection_sections,
    vlan_section,
)
from .uncertain_failures import describe_deciding_default

NEEDS_TITLE = "Needs of the cluster"
_MAX_CAUSES = 10
"""The maximum number of causes of doubts that the report lists without ``--all``."""


@dataclass(frozen=True, kw_only=True)
class ChangeReport:
    """The result of ``mcast check-change`` after the user's ``--accept`` options have been applied."""

    result: CheckResult
    unverified: Sequence[Unverified]
    accepted: Sequence[Unverified]
    is_strict: bool
    intended: tuple[IntendedLoss, ...] = ()
    """The ports and VLANs that may lose connectivity."""
    accepts_degraded: bool = False
    requires_healthy: bool = False
    acceptances: Sequence[AcceptArgument] = ()
    """The values of ``--accept``. They have been applied to ``unverified``, but not to the assumptions."""
    unmatched: tuple[str, ...] = ()
    """The values of ``--accept`` that match no doubt. They are derived from ``acceptances``, if given."""
    changed_files: tuple[str, ...] | None = None
    """The files that differ between OLD and NEW. They are listed only for a pass, and not for a ticket."""
    lacks_most_files: bool = False
    """Whether NEW has fewer than half as many files as OLD, which suggests a wrong folder."""

    def __post_init__(self) -> None:
        if self.acceptances:
            doubts = [*self.accepted, *self.limits]
            unused = [rule.option for rule in self.acceptances if not any(map(rule.covers, doubts))]
            object.__setattr__(self, "unmatched", tuple(unused))

    def _is_accepted(self, loss: ConnectivityLoss) -> bool:
        return is_intended(loss, self.intended) or (self.accepts_degraded and loss.is_lost_redundancy)

    @property
    def losses(self) -> list[ConnectivityLoss]:
        """The losses of connectivity that the user has not accepted."""
        losses = [loss for loss in self.result.losses if not self._is_accepted(loss)]
        return [unaccepted_part(loss, self.intended) for loss in losses]

    @property
    def _correction(self) -> str:
        return suggest_correction(self.result.losses, self.intended)

    @property
    def _loss_selectors(self) -> list[str]:
        return list(dict.fromkeys(advised_selector(loss, self.intended) for loss in self.losses))

    @property
    def needs(self) -> tuple[NeedChange, ...]:
        """Each need before and after the change, unless it is traced as healthy but fails another check."""
        if self.result.needs is None:
            return ()
        return self.result.needs.without_healthy(self.result.impaired_needs(self.losses))

    @property
    def nodes(self) -> tuple[str, ...]:
        """The nodes of the cluster, if its needs were evaluated."""
        return () if self.result.needs is None else self.result.needs.nodes

    @property
    def disables_link(self) -> bool:
        """Whether a loss of redundancy may be intended. Otherwise, accepting it would hide a mistake."""
        return self.result.needs is not None and self.result.needs.disables_link

    @property
    def failed_needs(self) -> list[NeedChange]:
        """The needs that fail the check, with the outages first."""
        outages, degraded = [], []
        for need in self.needs:
            if need.is_only_listed or not (need.is_faulty and need.is_certain):
                continue
            # A fault that exists before the change fails only with --require-healthy.
            if not (need.is_worse or self.requires_healthy):
                continue
            if need.latest.is_outage:
                outages.append(need)
            else:
                degraded.append(need)
        return outages if self.accepts_degraded else outages + degraded

    @property
    def _loses_only_redundancy(self) -> bool:
        """Whether a need is worse than before, but the cluster keeps its quorum and has no outage."""
        worse = [need for need in self.needs if need.is_worse]
        keeps_quorum = self.result.needs is not None and self.result.needs.keeps_quorum
        return keeps_quorum and bool(worse) and not any(need.latest.is_outage for need in worse)

    def _is_tolerated(self, comparison: NetworkComparison) -> bool:
        """Return whether the loss in a simulation is that of a redundant link, and the user accepts it."""
        return comparison.network.is_cluster and self.accepts_degraded and self._loses_only_redundancy

    @property
    def accepted_losses(self) -> list[ConnectivityLoss]:
        """The losses of connectivity that the user has accepted."""
        return [loss for loss in self.result.losses if self._is_accepted(loss)]

    @property
    def unmatched_losses(self) -> list[str]:
        """The accepted ports and VLANs that lose no connectivity."""
        possible = [item.loss for item in self.result.unverified if isinstance(item, PossibleLoss)]
        options = []
        for entry in self.intended:
            is_matched = any(entry.is_relevant(loss) for loss in (*self.result.losses, *possible))
            if not is_matched:
                options.append(entry.option)
        return options

    @property
    def worse(self) -> list[Pair]:
        """The sender/receiver pairs, across all VLANs, that lose more traffic with the new configuration than
        with the old configuration.

        A pair appears only once, even if it loses traffic in several simulations.
        """
        pairs: list[Pair] = []
        for comparison in self.result.comparisons:
            if not self._is_tolerated(comparison):
                pairs += comparison.worse
        return list(dict.fromkeys(pairs))

    @property
    def _cluster_problems(self) -> tuple[str, ...]:
        cluster = self.result.cluster
        if cluster is None or (cluster.loses_only_paths and self.accepts_degraded):
            return ()
        return cluster.worse

    @property
    def needs_boot(self) -> bool:
        """Whether a file that was not evaluated may remove a predicted fault, even if it is accepted."""
        return any(isinstance(item, BootDoubt) and item.may_repair for item in self.result.unverified)

    @property
    def unconfirmed_failures(self) -> list[Unverified]:
        """The doubt that replaces the predicted failures if the result ``needs_boot``."""
        if not self.needs_boot or not any(section.is_failed for section in self._predicted_sections):
            return []
        reason = "the cluster has a fault unless an unevaluated file removes it"
        return [BootDoubt(file="", reason=reason, remedy=self._boot_remedy)]

    @property
    def _boot_remedy(self) -> str:
        """The next step for the unevaluated files. It advises a boot only if none has been attempted."""
        return next(item.remedy for item in self.result.unverified if isinstance(item, BootDoubt))

    @cached_property
    def sections(self) -> tuple[ReportSection, ...]:
        """The sections of the report: one for each kind of rejection and one for each simulated VLAN."""
        sections = rejection_sections(self._leading_rejections)
        if self.losses:
            sections.append(loss_section("Lost connectivity", self.losses, is_failed=True))
        if self.accepted_losses:
            title = "Accepted loss of connectivity"
            sections.append(loss_section(title, self.accepted_losses, is_failed=False))
        if self.needs_boot:
            return (*sections, *(replace(section, is_failed=False) for section in self._predicted_sections))
        consequences = [each for each in self.result.rejections if each not in self._leading_rejections]
        return (*sections, *self._predicted_sections, *rejection_sections(consequences))

    @cached_property
    def _leading_rejections(self) -> list[Rejection]:
        """The rejections that precede the needs. A fault in an unchanged file may result from an outage."""
        has_outage = not self.needs_boot and any(need.latest.is_outage for need in self.failed_needs)
        leading = [each for each in self.result.rejections if not (each.is_indirect and has_outage)]
        return sorted(leading, key=lambda rejection: rejection.is_indirect)

    @cached_property
    def _comparisons_by_vlans(self) -> list[list[NetworkComparison]]:
        return list(group_by(self.result.comparisons, lambda comparison: comparison.network.vlans).values())

    @cached_property
    def _predicted_sections(self) -> tuple[ReportSection, ...]:
        sections = [vlan_section(group, self._is_tolerated) for group in self._comparisons_by_vlans]
        if self.result.cluster is not None:
            sections.append(cluster_section(self.result.cluster, is_failed=bool(self._cluster_problems)))
        if self.result.boot is not None:
            lines = tuple(self.result.boot.lines())
            sections.append(ReportSection(title=BOOT_TITLE, lines=lines, is_failed=False, responsible=()))
        if self.result.needs is not None:
            sections.append(self._needs_section(self.result.needs))
        return tuple(sections)

    def _needs_section(self, needs: NeedsComparison, *, is_brief: bool = False) -> ReportSection:
        if self.result.boot:
            lines = summarise_needs(self.needs, self.result.boot)
        else:
            lines = unhealthy_need_lines(self.needs) if is_brief else list(map(str, self.needs))
        lines += [f"assumption: {assumption.reason}" for assumption in needs.assumptions]
        is_failed = bool(self.failed_needs)
        culprits = needs.responsible if is_failed else ()
        lines += responsible_lines(culprits)
        return ReportSection(title=NEEDS_TITLE, lines=tuple(lines), is_failed=is_failed, responsible=culprits)

    @property
    def responsible(self) -> list[Culprit]:
        """The changed configuration lines that cause the check to fail."""
        by_place = {}
        for section in self.sections:
            if not section.is_failed:
                continue
            for culprit in section.responsible:
                by_place[culprit.file, culprit.line] = culprit
        return list(by_place.values())

    @property
    def notes(self) -> list[str]:
        """Notes that state the scope of the configuration comparison, such as the VLANs that were
        excluded.
        """
        notes = list(self.result.notes)
        if self.result.skipped_vlans:
            notes.append(f"Changed, but excluded by --only-vlan: {format_vlans(self.result.skipped_vlans)}.")
        return notes

    @property
    def printed_notes(self) -> list[str]:
        """The notes, and the files that a pass covers."""
        changes = [] if self.changed_files is None else [describe_changed_files(self.changed_files)]
        return self.notes + changes

    @property
    def status(self) -> str:
        """The result in one word: passed, failed or unverified."""
        return self.exit_code.name.lower()

    @property
    def exit_code(self) -> ExitCode:
        """The exit code of ``mcast check-change``.

        A regression takes precedence over unverified configuration lines.
        """
        return self._decision.exit_code

    @cached_property
    def _decision(self) -> Decision[Doubt]:
        failures = [section for section in self.sections if section.is_failed]
        limits = [doubt for doubt in self.limits if not is_accepted(doubt, self.acceptances)]
        doubts: list[Doubt] = [*sorted(self.unverified, key=rank), *limits]
        return decide(failures, doubts, self.context)

    @property
    def context(self) -> Context:
        """The claim that a pass makes, which determines the assumptions that withhold it."""
        return Context(Claim.STRICT if self.is_strict else Claim.CHANGE)

    @property
    def limits(self) -> list[Doubt]:
        """The uncertain needs and the assumptions, which may withhold a pass like an unverified line."""
        limits: list[Doubt] = [*self.unconfirmed_failures, *self._undecided_needs(), *self.result.assumptions]
        # Even in strict mode, the harmless assumptions of the needs are only listed.
        of_needs = self.result.needs.assumptions if self.result.needs else ()
        limits += [entry for entry in of_needs if can_hide_failure(entry, Context(Claim.CHANGE))]
        return limits

    def _undecided_needs(self) -> Iterator[Unverified]:
        """Yield the needs that must be healthy because of ``--require-healthy``, but may not be."""
        if not self.requires_healthy:
            return
        for need in self.needs:
            if need.after is None or need.is_certain or need.is_only_listed:
                continue
            reason = f"the input does not decide whether {need.after.title} is healthy"
            if need.missing_input:
                reason += f" without {need.missing_input}"
            is_unknown = need.after.health is Health.UNKNOWN
            code = AssumptionCode.NOT_SIMULATED if is_unknown else AssumptionCode.NODE_PLACEMENT
            if is_unknown and self.needs_boot:
                yield BootDoubt(file="", reason=reason, code=code, remedy=self._boot_remedy)
            else:
                yield Unverified(file="", reason=reason, code=code)

    @property
    def next_steps(self) -> list[NextStep]:
        """The steps that turn an unverified result into a verdict. Any other result has none."""
        decision = self._decision
        return [] if decision.is_failed else list_next_steps(decision.doubts, self._omitted)

    @cached_property
    def causes(self) -> list[list[Unverified]]:
        """The open doubts by cause, most important first. A line that has failed a need was evaluated."""
        culprits = self.responsible if self.failed_needs else ()
        blamed = {(culprit.file, culprit.line) for culprit in culprits if culprit.line}
        doubts = [doubt for doubt in self.unverified if (doubt.file, doubt.line) not in blamed]
        return group_by_cause(sorted(doubts, key=rank), self.nodes)

    @property
    def _open_causes(self) -> list[Sequence[Doubt]]:
        """The ``causes``, followed by the ``limits`` that withhold a pass."""
        return [*self.causes, *([doubt] for doubt in self._decision.doubts[len(self.unverified) :])]

    def open_doubts(self, *, evaluated: bool) -> list[Unverified]:
        """Return the doubts in ``causes`` that result from an evaluation, or else all others."""
        return [doubt for cause in self.causes for doubt in cause if is_evaluated(doubt) is evaluated]

    @property
    def _max_causes(self) -> int:
        if self.result.boot is None:
            return _MAX_CAUSES
        return MAX_DOUBTS_AFTER_FAILURE if self._decision.is_failed else MAX_DOUBTS

    @property
    def _omitted(self) -> list[Unverified]:
        return [doubt for cause in self.causes[self._max_causes :] for doubt in cause]

    @property
    def advice(self) -> str:
        """The next step after a failure. It is empty for any other result."""
        if not self._decision.is_failed:
            return ""
        advice = "correct the change, and run the command again"
        if self.lacks_most_files:
            return f"NEW lacks most files of OLD, so check that it is the right folder; if it is, {advice}"
        if self.failed_needs and self.result.needs is not None and self.result.needs.advice:
            return f"{advice}; {self.result.needs.advice}"
        failures = [section for section in self.sections if section.is_failed]
        if self.losses and len(failures) == 1 and not self._correction:
            advice += f"; if the loss is intended, add {_loss_options(self._loss_selectors)}"
            for step in self._steps_after_losses():
                advice += f"; also {step.describe()}"
        return advice

    def _steps_after_losses(self) -> list[NextStep]:
        """Return the steps that a verdict still requires once all losses are accepted."""
        intended = (*self.intended, *map(IntendedLoss.parse, self._loss_selectors))
        remaining = [
            item
            for item in self.unverified
            if not (isinstance(item, PossibleLoss) and is_intended(item.loss, intended))
        ]
        decision = replace(self, intended=intended, unverified=remaining)._decision
        return [] if decision.is_failed else list_next_steps(decision.doubts, self._omitted)

    def as_data(self) -> dict[str, object]:
        """Return the report as a JSON document."""
        needs = self.result.needs
        fenced = needs.fenced if needs else ()
        need_assumptions = needs.assumptions if needs else ()
        return {
            "status": self.status,
            "responsible": [asdict(line) for line in self.responsible],
            "invalid": [rejection.reason for rejection in self.result.rejections],
            "losses": [asdict(loss) for loss in self.losses],
            "accepted_losses": [asdict(loss) for loss in self.accepted_losses],
            "networks": [comparison_data(comparison) for comparison in self.result.comparisons],
            "cluster": cluster_data(self.result.cluster, needs),
            "needs": [need.as_data() for need in self.needs],
            **({"boot": self.result.boot.as_data()} if self.result.boot else {}),
            "fenced": list(fenced),
            "need_assumptions": [assumption.as_data() for assumption in need_assumptions],
            "unverified": [asdict(item) for item in self.unverified],
            "accepted": [asdict(item) for item in self.accepted],
            "next_steps": [step.as_data() for step in self.next_steps],
            "advice": self.advice,
            "deciding_default": self.result.deciding_default and self.result.deciding_default.as_data(),
            "skipped_vlans": list(self.result.skipped_vlans),
            "notes": list(self.result.notes),
            **({} if self.changed_files is None else {"changed_files": list(self.changed_files)}),
            "assumptions": [assumption.as_data() for assumption in self.result.assumptions],
        }

    def _listed_assumptions(self) -> list[Assumption]:
        """Return the assumptions, except for those about a harmless setting on a responsible line."""
        blamed = {(culprit.file, culprit.line) for culprit in self.responsible if culprit.line}
        return [
            entry
            for entry in self.result.assumptions
            if entry.code is not AssumptionCode.CHANGE_OUT_OF_SCOPE or (entry.file, entry.line) not in blamed
        ]

    def lines(self, *, show_all: bool) -> Iterator[str]:
        """Yield the text report. Its last line is the verdict."""
        is_brief = self.result.boot is not None and not show_all
        omitted = [
            vlan_section(group, self._is_tolerated)
            for group in self._comparisons_by_vlans
            if is_brief and all(comparison.is_uneventful for comparison in group)
        ]
        # The healthy needs are the evidence for a pass, but they would bury the cause of another result.
        omits_healthy = not show_all and self.exit_code is not ExitCode.PASSED
        for section in self.sections:
            lines = section.lines
            if omits_healthy and section.title == NEEDS_TITLE and self.result.needs is not None:
                lines = self._needs_section(self.result.needs, is_brief=True).lines
            if section not in omitted:
                yield f"{section.title}:"
                yield from (f"  {line}" for line in lines)
                yield ""
        if omitted:
            yield "Use --all to list the simulation of each VLAN."
        has_results = any(section.title != NEEDS_TITLE for section in self.sections)
        if self.unconfirmed_failures:
            yield "These results lack the effects of the files that were not evaluated."
        elif has_results and not all(map(is_evaluated, self.unverified)):
            yield "The changes that were not evaluated could cause loss that these results do not show."
        yield from self.printed_notes
        assumptions = self._listed_assumptions()
        if self._decision.is_failed and not show_all:
            assumptions = [entry for entry in assumptions if entry.parameter("subject") != IPV6_ROUTER]
        yield from assumption_lines(assumptions, self.nodes, show_all=show_all)
        accepted = group_by_cause(self.accepted, self.nodes)
        limit = None if show_all else self._max_causes
        yield from doubt_lines("Accepted without evaluation:", accepted[:limit])
        yield from omission_lines([] if show_all else accepted[limit:])
        shown = self.causes[:limit]
        yield from doubt_lines("Findings:", [cause for cause in shown if is_evaluated(cause[0])])
        yield from doubt_lines("Not evaluated:", [cause for cause in shown if not is_evaluated(cause[0])])
        yield from omission_lines(self.causes[len(shown) :])
        if len(self._open_causes) > 1:  # The verdict has the step for a single cause.
            yield from next_step_lines(self.next_steps, show_all=show_all)
        if self.advice:
            yield f"Next step: {self.advice}"
        yield self.verdict

    @property
    def verdict(self) -> str:  # noqa: PLR0911  one return per result
        """The overall result of the configuration change check, as one line of text."""
        if verdict := self._unverified_verdict():
            return verdict
        if self._leading_rejections:
            return f"FAILED: {self._leading_rejections[0].consequence}"
        uncertainty = describe_deciding_default(self.result.deciding_default)
        if verdict := self._need_verdict():
            return verdict + uncertainty
        if self.worse:
            pairs = format_pairs(self.worse) + self._restart_clause
            return f"FAILED: more traffic is lost after the change: {pairs}{uncertainty}"
        if self._cluster_problems:
            return f"FAILED: {self._cluster_problems[0]}"
        for comparison in self.result.comparisons:
            if comparison.fences_node and comparison.fencing is not None:
                return f"FAILED: {comparison.fencing.node} would be fenced while the change is applied"
        if self.losses:
            return _loss_verdict(self.losses, self._loss_selectors, self._correction)
        return self._passed_verdict() + self.condition

    @property
    def condition(self) -> str:
        """The clauses that restrict a pass, for an unknown switch. May be empty."""
        clauses = self.result.boot.condition if self.result.boot else ""
        if any(comparison.needs_flooding for comparison in self.result.comparisons):
            clauses += "; this assumes that the switch, which is not in the input, does not snoop"
        return clauses

    @property
    def _restart_clause(self) -> str:
        """The clause that names the restarted switch, if every regression requires a restart."""
        regressions = []
        for comparison in self.result.comparisons:
            if not self._is_tolerated(comparison):
                regressions += [difference for difference in comparison.differences if difference.worse]
        if all(regression.planned.restarted for regression in regressions):
            return f", after a restart of {regressions[0].planned.restarted}"
        return ""

    def _unverified_verdict(self) -> str:
        if not self.next_steps:
            return ""
        causes = self._open_causes
        first = causes[0][0]
        problem = first.reason
        if self.causes:
            problem = describe_cause(self.causes[0])
            if first.file and not isinstance(first, Downtime):
                problem = f"{join_places(map(location, self.causes[0]))}: {problem}"
        if isinstance(first, Downtime) and self.result.needs is not None and self.result.needs.are_met:
            problem = f"the final state is predicted to be healthy, but {problem}"
        if self.is_strict and isinstance(first, Assumption):
            problem = "no traffic is lost, but the result depends on assumptions and --strict is set"
        elif len(causes) > 1:
            problem += f" (and {len(causes) - 1} more)"
        return f"UNVERIFIED: {problem}; {step_for(causes[0], self.next_steps).describe()}"

    def _passed_verdict(self) -> str:
        for need in self.needs:
            if need.is_faulty:
                return _remaining_fault(need, requires_healthy=self.requires_healthy)
        if self.accepted_losses:
            return "PASSED: no host loses traffic, apart from the accepted losses"
        if self.result.boot is not None and self.result.boot.is_conclusive:
            return "PASSED: the cluster is healthy after the reboot"
        if self.result.comparisons or self.result.cluster is not None:
            return "PASSED: no host loses traffic that it receives today"
        if self.changed_files == () and not self.accepted:
            return "PASSED: OLD and NEW do not differ"
        qualifier = "other change" if self.accepted else "change"
        return f"PASSED: no {qualifier} removes a path that a host may use"

    def _need_verdict(self) -> str:
        """Return the verdict for the most serious need that fails, or an empty string."""
        if not self.failed_needs:
            return ""
        need = self.failed_needs[0]
        result = need.latest
        if result.name == QUORUM:
            state = result.reason if need.is_worse else f"the fault remains: {result.reason}"
            if self.result.needs is not None and self.result.needs.cause:
                state += f" ({self.result.needs.cause})"
        else:
            verb = "is" if need.is_worse else "is still"
            state = f"{result.title} {verb} {result.health}: {result.reason}"
        if result.is_outage or need.before is None or not self.disables_link:
            return f"FAILED: {state}"
        return f"FAILED: {state}; if this loss of redundancy is intended, add --accept-degraded"


def _loss_verdict(losses: Sequence[ConnectivityLoss], selectors: Sequence[str], correction: str) -> str:
    first, *more = losses
    others = f" (and {len(more)} more)" if more else ""
    advice = correction or f"if this is intended, accept it with {_loss_options(selectors)}"
    return f"FAILED: {first.reason}{others}; {advice}"


def _loss_options(selectors: Sequence[str]) -> str:
    options = " ".join(f"--accept-loss {shlex.quote(name)}" for name in selectors[:MAX_LISTED])
    return f"{options}, and so on" if len(selectors) > MAX_LISTED else options


def _remaining_fault(need: NeedChange, *, requires_healthy: bool) -> str:
    result = need.latest
    if need.is_worse:
        return f"PASSED: no node loses quorum, but {result.title} is {result.health}, as accepted"
    if need.missing_input:
        return f"PASSED: nothing gets worse, but {result.title} is unverified without {need.missing_input}"
    fault = f"{result.title} is still {result.health} ({result.reason})"
    hint = "" if requires_healthy else "; --require-healthy makes this a failure"
    return f"PASSED: nothing gets worse, but {fault}{hint}"
