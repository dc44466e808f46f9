"""The text and JSON reports of ``mcast check-change``."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Iterator, Sequence
from dataclasses import asdict, dataclass
from functools import cached_property
from itertools import groupby

from multicast_harness._internal.assumptions import MAX_SHOWN, Assumption, summarize
from multicast_harness._internal.errors import ExitCode
from multicast_harness._internal.reporting.text.data import fencing_data
from multicast_harness._internal.scenario.source.duration import text as seconds
from multicast_harness._internal.site.vlan_ranges import format_vlans
from multicast_harness._internal.workflows.change_check.blame import Culprit
from multicast_harness._internal.workflows.change_check.check_result import CheckResult
from multicast_harness._internal.workflows.change_check.cluster_check import ClusterComparison
from multicast_harness._internal.workflows.change_check.comparison import (
    DeliveryDifference,
    NetworkComparison,
)
from multicast_harness._internal.workflows.change_check.formatting import format_transition
from multicast_harness._internal.workflows.change_check.line_diff import Unverified
from multicast_harness._internal.workflows.change_check.losses import (
    ConnectivityLoss,
    IntendedLoss,
    is_intended,
)
from multicast_harness._internal.workflows.change_check.needs_check import NeedChange, NeedsComparison
from multicast_harness._internal.workflows.change_check.network_models import SimulatedNetwork
from multicast_harness._internal.workflows.change_check.rejections import Rejection
from multicast_harness._internal.workflows.needs.catalogue import QUORUM
from multicast_harness._internal.workflows.needs.delivery_check import (
    RESTART_S,
    DeliveryLoss,
    DeliveryResult,
    Pair,
)

_MAX_RESPONSIBLE = 10
_NEEDS = "Needs of the cluster"
_MAX_CUT_OFF = 5
_MAX_LISTED = 20
"""The maximum number of unverified configuration lines that the report lists without ``--all``."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ReportSection:
    """The section of a ``mcast check-change`` report that covers one VLAN or one set of equivalent VLANs.

    ``title`` never contains text from the input files.
    """

    title: str
    lines: tuple[str, ...]
    is_failed: bool
    responsible: tuple[Culprit, ...]


@dataclass(frozen=True, kw_only=True)
class ChangeReport:
    """The result of ``mcast check-change`` after the user's ``--accept`` options have been applied."""

    result: CheckResult
    unverified: Sequence[Unverified]
    accepted: Sequence[Unverified]
    is_strict: bool
    unmatched: tuple[str, ...] = ()
    """The accepted locations that match no unverified change."""
    intended: tuple[IntendedLoss, ...] = ()
    """The ports and VLANs that may lose connectivity."""
    accepts_degraded: bool = False
    requires_healthy: bool = False

    def _is_accepted(self, loss: ConnectivityLoss) -> bool:
        return is_intended(loss, self.intended) or (self.accepts_degraded and loss.is_lost_redundancy)

    @property
    def losses(self) -> list[ConnectivityLoss]:
        """The losses of connectivity that the user has not accepted."""
        return [loss for loss in self.result.losses if not self._is_accepted(loss)]

    @property
    def needs(self) -> tuple[NeedChange, ...]:
        """Each need of the cluster before and after the change."""
        return () if self.result.needs is None else self.result.needs.changes

    @property
    def failed_needs(self) -> list[NeedChange]:
        """The needs that fail the check, with the outages first."""
        outages, degraded = [], []
        for need in self.needs:
            if not (need.is_faulty and need.is_certain):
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
        is_link = comparison.network.is_cluster or comparison.network.link is not None
        return is_link and self.accepts_degraded and self._loses_only_redundancy

    @property
    def accepted_losses(self) -> list[ConnectivityLoss]:
        """The losses of connectivity that the user has accepted."""
        return [loss for loss in self.result.losses if self._is_accepted(loss)]

    @property
    def unmatched_losses(self) -> list[str]:
        """The accepted ports and VLANs that lose no connectivity."""
        options = []
        for entry in self.intended:
            is_matched = any(entry.is_relevant(loss) for loss in self.result.losses)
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

    @cached_property
    def sections(self) -> tuple[ReportSection, ...]:
        """The sections of the report: one for each invalid file and one for each simulated VLAN."""
        sections = [_rejection_section(rejection) for rejection in self.result.rejections]
        if self.losses:
            sections.append(_loss_section("Lost connectivity", self.losses, is_failed=True))
        if self.accepted_losses:
            title = "Accepted loss of connectivity"
            sections.append(_loss_section(title, self.accepted_losses, is_failed=False))

        by_vlans: dict[tuple[int, ...], list[NetworkComparison]] = {}
        for comparison in self.result.comparisons:
            by_vlans.setdefault(comparison.network.vlans, []).append(comparison)
        sections += [_vlan_section(comparisons, self._is_tolerated) for comparisons in by_vlans.values()]

        if self.result.cluster is not None:
            sections.append(_cluster_section(self.result.cluster, is_failed=bool(self._cluster_problems)))
        if self.result.needs is not None:
            sections.append(_needs_section(self.result.needs, is_failed=bool(self.failed_needs)))
        return tuple(sections)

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
            notes.append(f"Changed, but excluded by --vlan: {format_vlans(self.result.skipped_vlans)}.")
        return notes

    @property
    def status(self) -> str:
        """The result in one word: passed, failed or unverified."""
        return self.exit_code.name.lower()

    @property
    def exit_code(self) -> ExitCode:
        """The exit code of ``mcast check-change``.

        A regression takes precedence over unverified configuration lines.
        """
        if any(section.is_failed for section in self.sections):
            return ExitCode.FAILED
        rests_on_assumptions = self.is_strict and self.result.assumptions
        if self.unverified or self._undecided_needs or rests_on_assumptions:
            return ExitCode.UNVERIFIED
        return ExitCode.PASSED

    @property
    def _undecided_needs(self) -> list[NeedChange]:
        """The needs that must be healthy because of ``--require-healthy``, but whose state is uncertain."""
        if not self.requires_healthy:
            return []
        return [need for need in self.needs if need.after and not need.is_certain]

    def as_data(self) -> dict[str, object]:
        """Return the report as a JSON document."""
        cluster, needs = self.result.cluster, self.result.needs
        cluster_data = None
        if cluster is not None:
            cluster_data = {"worse": list(cluster.worse), "remarks": list(cluster.remarks)}
        fenced = needs.fenced if needs else ()
        need_assumptions = needs.assumptions if needs else ()
        return {
            "status": self.status,
            "responsible": [asdict(line) for line in self.responsible],
            "invalid": [rejection.reason for rejection in self.result.rejections],
            "losses": [asdict(loss) for loss in self.losses],
            "accepted_losses": [asdict(loss) for loss in self.accepted_losses],
            "networks": [_comparison_data(comparison) for comparison in self.result.comparisons],
            "cluster": cluster_data,
            "needs": [need.as_data() for need in self.needs],
            "fenced": list(fenced),
            "need_assumptions": [assumption.as_data() for assumption in need_assumptions],
            "unverified": [asdict(item) for item in self.unverified],
            "accepted": [asdict(item) for item in self.accepted],
            "skipped_vlans": list(self.result.skipped_vlans),
            "notes": list(self.result.notes),
            "assumptions": [assumption.as_data() for assumption in self.result.assumptions],
        }

    def lines(self, *, show_all: bool) -> Iterator[str]:
        """Yield the text report. Its last line is the verdict."""
        for section in self.sections:
            yield f"{section.title}:"
            yield from (f"  {line}" for line in section.lines)
            yield ""
        has_results = any(section.title != _NEEDS for section in self.sections)
        if has_results and self.unverified:
            yield "The changes that were not evaluated could cause loss that these results do not show."
        yield from self.notes
        yield from assumption_lines(self.result.assumptions, show_all=show_all)
        yield from _listing("Accepted without evaluation:", self.accepted, show_all=show_all)
        yield from _listing("Not evaluated:", self.unverified, show_all=show_all)
        yield self.verdict

    @property
    def verdict(self) -> str:  # noqa: PLR0911  one return per result
        """The overall result of the configuration change check, as one line of text."""
        if self.result.rejections:
            return f"FAILED: {self.result.rejections[0].consequence}"
        if verdict := self._need_verdict():
            return verdict
        if self.worse:
            return (
                f"FAILED: more traffic is lost after the change: {_pairs(self.worse)}{self._restart_clause}"
            )
        if self._cluster_problems:
            return f"FAILED: {self._cluster_problems[0]}"
        for comparison in self.result.comparisons:
            if comparison.fences_node and comparison.fencing is not None:
                return f"FAILED: {comparison.fencing.node} would be fenced while the change is applied"
        if self.losses:
            return _loss_verdict(self.losses)
        if verdict := self._unverified_verdict():
            return verdict
        return self._passed_verdict() + self.condition

    @property
    def condition(self) -> str:
        """The clauses that restrict a pass, for an unknown switch or a tolerated loss. May be empty."""
        clauses = ""
        if any(comparison.needs_flooding for comparison in self.result.comparisons):
            clauses += "; this assumes that the switch, which is not in the input, does not snoop"
        for switch, outage_s in self._tolerated_outages().items():
            clauses += (
                f"; however, a later restart of {switch} would interrupt traffic for about {outage_s:.0f} s, "
                "which is longer than today"
            )
        return clauses

    def _tolerated_outages(self) -> dict[str, float]:
        """Return the longest tolerated outage after the restart of each switch."""
        longest_s: dict[str, float] = {}
        for comparison in self.result.comparisons:
            for difference in comparison.differences:
                switch = difference.planned.restarted
                for loss in difference.tolerated.values():
                    longest_s[switch] = max(longest_s.get(switch, 0.0), loss.last_at_s - RESTART_S)
        return longest_s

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
        if self.unverified:
            count = len(self.unverified)
            changes = "1 change was" if count == 1 else f"{count} changes were"
            example = shlex.quote(location(self.unverified[0])) if count == 1 else "FILE:LINE for each change"
            return f"UNVERIFIED: {changes} not evaluated; review and then accept with --accept {example}"
        if self._undecided_needs:
            title = self._undecided_needs[0].latest.title
            return f"UNVERIFIED: the input does not decide whether {title} is healthy"
        if self.exit_code is ExitCode.UNVERIFIED:
            return "UNVERIFIED: no traffic is lost, but the result depends on assumptions and --strict is set"
        return ""

    def _passed_verdict(self) -> str:
        for need in self.needs:
            if need.is_faulty:
                return _remaining_fault(need)
        if self.accepted_losses:
            return "PASSED: no host loses traffic, apart from the accepted losses"
        if self.result.comparisons or self.result.cluster is not None:
            return "PASSED: no host loses traffic that it receives today"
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
        else:
            verb = "is" if need.is_worse else "is still"
            state = f"{result.title} {verb} {result.health}: {result.reason}"
        if result.is_outage or need.before is None:
            return f"FAILED: {state}"
        return f"FAILED: {state}; no node loses quorum, so --accept-degraded accepts this loss of redundancy"


def assumption_lines(assumptions: Sequence[Assumption], *, show_all: bool) -> Iterator[str]:
    """Yield the section of a text report that lists the assumptions, if there are any."""
    if assumptions:
        yield "Assumptions:"
        lines = list(summarize(assumptions, limit=None if show_all else MAX_SHOWN))
        if not show_all and len(lines) > MAX_SHOWN:
            lines[-1] += "; use --all to list them"
        yield from (f"  {line}" for line in lines)


def _loss_verdict(losses: Sequence[ConnectivityLoss]) -> str:
    first, *more = losses
    others = f" (and {len(more)} more)" if more else ""
    option = f"--accept-loss {shlex.quote(first.selector)}"
    return f"FAILED: {first.reason}{others}; if this is intended, accept it with {option}"


def _remaining_fault(need: NeedChange) -> str:
    result = need.latest
    if need.is_worse:
        return f"PASSED: no node loses quorum, but {result.title} is {result.health}, as accepted"
    fault = f"{result.title} is still {result.health} ({result.reason})"
    return f"PASSED: nothing gets worse, but {fault}; --require-healthy makes this a failure"


def location(item: Unverified | Culprit) -> str:
    """Return ``file:line``, or the file name for a problem with a whole file."""
    return f"{item.file}:{item.line}" if item.line else item.file


def describe_change(item: Unverified | Culprit) -> str:
    """Format a changed configuration line with its location, the type of change and the text of the line."""
    return ": ".join(filter(None, (location(item), item.change, item.text)))


def _responsible_lines(responsible: Sequence[Culprit]) -> Iterator[str]:
    yield from (f"responsible: {describe_change(line)}" for line in responsible[:_MAX_RESPONSIBLE])
    if len(responsible) > _MAX_RESPONSIBLE:
        yield f"responsible: {len(responsible) - _MAX_RESPONSIBLE} more lines; use --json to list them"


def _listing(title: str, items: Sequence[Unverified], *, show_all: bool) -> Iterator[str]:
    if not items:
        return
    yield title
    shown = items if show_all else items[:_MAX_LISTED]
    # Consecutive changes with the same reason share one line for it.
    for reason, group in groupby(shown, key=lambda item: item.reason):
        for item in group:
            yield f"  {describe_change(item)}"
        yield f"      {reason}"
    if len(shown) < len(items):
        yield f"  and {len(items) - len(shown)} more; use --all to list them"


def _rejection_section(rejection: Rejection) -> ReportSection:
    lines = (f"invalid: {rejection.reason}", *_responsible_lines(rejection.responsible))
    return ReportSection(
        title=rejection.title, lines=lines, is_failed=True, responsible=rejection.responsible
    )


def _cluster_section(cluster: ClusterComparison, *, is_failed: bool) -> ReportSection:
    lines = [f"worse: {problem}" for problem in cluster.worse]
    lines += cluster.remarks
    lines += _responsible_lines(cluster.responsible)
    title = "Cluster links and quorum"
    return ReportSection(
        title=title, lines=tuple(lines), is_failed=is_failed, responsible=cluster.responsible
    )


def _needs_section(needs: NeedsComparison, *, is_failed: bool) -> ReportSection:
    lines = [str(change) for change in needs.changes]
    lines += [f"assumption: {assumption.reason}" for assumption in needs.assumptions]
    return ReportSection(title=_NEEDS, lines=tuple(lines), is_failed=is_failed, responsible=())


def _loss_section(title: str, losses: Sequence[ConnectivityLoss], *, is_failed: bool) -> ReportSection:
    lines = []
    for loss in losses[:_MAX_LISTED]:
        lines.append(loss.reason)
        if loss.cut_off:
            names = ", ".join(loss.cut_off[:_MAX_CUT_OFF])
            if len(loss.cut_off) > _MAX_CUT_OFF:
                names += f" and {len(loss.cut_off) - _MAX_CUT_OFF} more"
            lines.append(f"  cut off: {names}")
        lines += (f"  {line}" for line in _responsible_lines(loss.responsible))
    if len(losses) > _MAX_LISTED:
        lines.append(f"and {len(losses) - _MAX_LISTED} more; use --json to list them")
    responsible = _distinct_culprits(losses) if is_failed else ()
    return ReportSection(title=title, lines=tuple(lines), is_failed=is_failed, responsible=responsible)


def _distinct_culprits(results: Sequence[ConnectivityLoss | NetworkComparison]) -> tuple[Culprit, ...]:
    culprits: list[Culprit] = []
    for result in results:
        culprits += result.responsible
    return tuple(dict.fromkeys(culprits))


def _vlan_section(
    comparisons: Sequence[NetworkComparison], is_tolerated: Callable[[NetworkComparison], bool]
) -> ReportSection:
    """Combine the simulations of one VLAN, which may carry several corosync links as well as other hosts."""
    first, *others = comparisons
    title = format_vlans(first.network.vlans)
    if first.network.is_cluster:
        title += " (cluster)"
    lines = list(_comparison_lines(first))
    for comparison in others:
        lines.append(f"{_subtitle(comparison.network, first.network)}:")
        lines += (f"  {line}" for line in _comparison_lines(comparison))
    responsible = _distinct_culprits(comparisons)
    lines += _responsible_lines(responsible)

    has_regression = any(comparison.worse and not is_tolerated(comparison) for comparison in comparisons)
    is_failed = has_regression or any(comparison.fences_node for comparison in comparisons)
    return ReportSection(title=title, lines=tuple(lines), is_failed=is_failed, responsible=responsible)


def _subtitle(network: SimulatedNetwork, cluster: SimulatedNetwork) -> str:
    """Return the subtitle for an additional simulation of the VLAN that carries the network ``cluster``."""
    if network.is_ipv6:
        return "IPv6 multicast"
    if network.link is not None:
        return f"corosync link {network.link.number}"
    nodes = {host.name for host in cluster.sample.hosts}
    subtitle = "the other hosts in this VLAN, using generic traffic"
    if any(host.name in nodes for host in network.sample.hosts):
        return f"the nodes together with {subtitle}"
    return subtitle


def _comparison_lines(comparison: NetworkComparison) -> Iterator[str]:
    yield from _scope_lines(comparison.network)
    harmless_restarts = []
    for difference in comparison.differences:
        differs = difference.worse or difference.better or difference.brief or difference.tolerated
        if difference.planned.restarted and not differs:
            harmless_restarts.append(difference.planned.restarted)
        else:
            yield from _difference_lines(difference)
    yield from _limitation_lines(comparison)
    if len(harmless_restarts) == 1:
        yield f"after a restart of {harmless_restarts[0]}: no difference"
    elif harmless_restarts:
        yield f"after a restart of any of {len(harmless_restarts)} switches: no difference"
    is_interrupted = any(result.gaps for result in comparison.transition)
    if is_interrupted or not comparison.worse:
        yield from format_transition(comparison.transition)


def _scope_lines(network: SimulatedNetwork) -> Iterator[str]:
    """Describe the traffic, the VLAN and the hosts that were simulated."""
    if network.planned.workload.transport:
        yield f"traffic: {network.planned.workload}"
    if len(network.vlans) > 1:
        yield f"these VLANs are equivalent, so only VLAN {network.vlans[0]} was simulated"
    sampled_count = len(network.today.draft.nodes)
    if sampled_count < network.sample.host_count:
        yield f"{sampled_count} hosts represent all {network.sample.host_count}"


def _limitation_lines(comparison: NetworkComparison) -> Iterator[str]:
    """Describe the losses that a simulation does not count as regressions."""
    if comparison.is_blind:
        yield "the model predicts multicast loss both before and after the change"
    without_restart = comparison.differences[0]
    today, planned = without_restart.today, without_restart.planned
    newly_disconnected = planned.unicast_losses.keys() - today.unicast_losses.keys()
    if newly_disconnected and not comparison.network.evaluates_connectivity:
        yield "the pairs that are disconnected count as lost connectivity"


def _difference_lines(difference: DeliveryDifference) -> Iterator[str]:
    today, planned = difference.today, difference.planned
    when = f"after a restart of {planned.restarted}" if planned.restarted else "over one hour"
    total = len(today.pairs)
    before = f"{_count_lossless_pairs(today)} of {total}"
    after = f"{_count_lossless_pairs(planned)} of {total}"
    yield f"{when}: {after} host pairs have no loss (today: {before})"
    yield from _lines_by_cause(difference.worse, label="worse", verb="lost")
    yield from _lines_by_cause(difference.better, label="better", verb="lost today")
    if difference.brief:
        longest = max(loss.lasts_s for loss in difference.brief.values())
        yield f"  note: {_pairs(list(difference.brief))}, briefly lost for up to {seconds(longest)}"


def _count_lossless_pairs(result: DeliveryResult) -> int:
    return len(set(result.pairs) - result.losses.keys() - result.unicast_losses.keys())


def _lines_by_cause(losses: dict[Pair, DeliveryLoss], *, label: str, verb: str) -> Iterator[str]:
    """Describe the pairs that have the same cause together, with the times of the first pair."""
    pairs_by_cause: dict[str, list[Pair]] = {}
    for pair, loss in losses.items():
        pairs_by_cause.setdefault(loss.why, []).append(pair)
    for cause, pairs in pairs_by_cause.items():
        loss = losses[pairs[0]]
        period = f"for {seconds(loss.lasts_s)}, starting at {seconds(round(loss.at_s, 1))}"
        yield f"  {label}: {_pairs(pairs)}, {verb} {period}"
        if cause:
            yield f"    {cause}"


def _pairs(pairs: Sequence[Pair]) -> str:
    """Format a single sender/receiver pair as ``n1 -> n2``, or several pairs as a count with one example."""
    (sender, receiver), *more = pairs
    return f"{len(pairs)} pairs, such as {sender} -> {receiver}" if more else f"{sender} -> {receiver}"


def _comparison_data(comparison: NetworkComparison) -> dict[str, object]:
    worse, brief, tolerated, better = [], [], [], []
    for difference in comparison.differences:
        restarted = difference.planned.restarted or None
        worse += _loss_data(difference.worse, restarted)
        brief += _loss_data(difference.brief, restarted)
        tolerated += _loss_data(difference.tolerated, restarted)
        better += _loss_data(difference.better, restarted)
    return {
        "vlans": list(comparison.network.vlans),
        "cluster": comparison.network.is_cluster,
        "fencing": None if comparison.fencing is None else fencing_data(comparison.fencing),
        "traffic": str(comparison.network.planned.workload),
        "responsible": [asdict(line) for line in comparison.responsible],
        "worse": worse,
        "brief": brief,
        "tolerated": tolerated,
        "better": better,
    }


def _loss_data(losses: dict[Pair, DeliveryLoss], restarted: str | None) -> list[dict[str, object]]:
    entries: list[dict[str, object]] = []
    for (sender, receiver), loss in losses.items():
        details = {"at_s": loss.at_s, "lasts_s": loss.lasts_s, "why": loss.why}
        entries.append({"sender": sender, "receiver": receiver, "restarted": restarted, **details})
    return entries
