"""Run the change check on NEW and on the intermediate states, before they are rehearsed."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace

from _mcast.engine.batch.coordinator import Batch
from _mcast.errors import ExitCode
from _mcast_site.changes.change_check.check_result import CheckResult
from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.changes.change_check.hosts.boot_result import BOOT_TITLE
from _mcast_site.changes.change_check.line_diff import UninstalledFile, Unverified
from _mcast_site.changes.change_check.load_check import Loader, check_loading
from _mcast_site.changes.change_check.needs_check import NeedOptions
from _mcast_site.changes.change_check.report import NEEDS_TITLE, ChangeReport
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.tickets.check import Evaluate, TicketCheck
from _mcast_site.ingest.load import Site
from .coverage import as_rehearsed, without_applied
from .inputs import Rollout

_RESULTS = {
    ExitCode.PASSED: "no fault was found",
    ExitCode.UNVERIFIED: "no fault is certain, but doubts remain",
    ExitCode.FAILED: "faulty",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class EndStateCheck:
    """Checks a rollout as ``check-change`` does, except for the lines that the replica applies.

    ``evaluate`` applies the user's acceptances to a result.
    """

    rollout: Rollout
    fencing: str | None
    options: NeedOptions
    load: Loader
    evaluate: Evaluate
    on_progress: Callable[[str], None]

    def run(self) -> ChangeReport:
        """Return the report. Raises HarnessError if the input cannot be checked."""
        inputs = self.rollout.inputs
        self.on_progress("checking the new state")
        if inputs.tickets:
            check = TicketCheck(site=inputs.old, check=self._compare_edited, evaluate=self.evaluate)
            return check.run(inputs.tickets, (), steps=False)
        return self.evaluate(self._compare(inputs.old, inputs.new, self.rollout.states))

    def _compare_edited(self, old: Site, new: Site) -> CheckResult:
        """Compare the sites that the check of a ticket generates, whose lines have their own numbers."""
        versions = Cablings((old, new), self.fencing, self.options.flows, self.options.ignored).versions
        return self._compare(old, new, versions.states)

    def _compare(self, old: Site, new: Site, states: Sequence[SiteState]) -> CheckResult:
        def report_progress(_finished_networks: int, activity: str) -> None:
            self.on_progress(f"checking the new state, {activity}")

        check = ChangeCheck(old, new, fencing=self.fencing, needs=self.options)
        result = check.run(Batch(), report_progress)
        result = check_loading(result, old, new, self.load)
        result = without_applied(result, (old, new), states, keeps_model_limits=True)
        for name, folder in self.rollout.inputs.folders.items():
            self.on_progress(f"checking {name}")
            old_and_intermediate = (self.rollout.parser.old, self.rollout.folders[name])
            result = folder.add_findings(result, old_and_intermediate, self.load)
        return result


def is_left_to_lab(doubt: Unverified) -> bool:
    """Return whether a doubt exists only because the model cannot simulate a network that a lab can run."""
    return doubt.is_model_limit and not doubt.needs_input


def end_state_report(report: ChangeReport, *, is_confirmed: bool) -> ChangeReport:
    """Return a report without the doubts about the steps.

    ``is_confirmed`` is true if a lab has found the rollout safe, which settles the limits of the model.
    """
    settled = [doubt for doubt in report.unverified if is_confirmed and is_left_to_lab(doubt)]
    omitted = {*settled, *(doubt for doubt in report.unverified if isinstance(doubt, UninstalledFile))}
    result = replace(
        report.result,
        unverified=tuple(doubt for doubt in report.result.unverified if doubt not in omitted),
        assumptions=(*map(as_rehearsed, settled), *report.result.assumptions),
    )
    remaining = [doubt for doubt in report.unverified if doubt not in omitted]
    return replace(report, result=result, unverified=remaining)


def is_viable(report: ChangeReport) -> bool:
    """Return whether the cluster can run in the new state, even if the check fails for another reason."""
    return not (report.failed_needs or report.result.rejections)


def has_outage(report: ChangeReport) -> bool:
    """Return whether the new state is rejected, or fails a need for more than a loss of redundancy."""
    return bool(report.result.rejections) or any(need.latest.is_outage for need in report.failed_needs)


def describe_failure(report: ChangeReport) -> str:
    """Return a clause with the failure of the new state and its cause, or an empty string."""
    if report.exit_code is not ExitCode.FAILED:
        return ""
    return f"in the new state, {report.verdict.removeprefix('FAILED: ')}"


def end_state_lines(report: ChangeReport) -> Iterator[str]:
    """Yield the result for the new state, with the sections of the check that have failed."""
    yield f"New state: {_RESULTS[report.exit_code]}"
    yield from (f"  {need}" for need in report.failed_needs)
    for section in report.sections:
        if section.title == BOOT_TITLE or (section.is_failed and section.title != NEEDS_TITLE):
            yield f"  {section.title}:"
            yield from (f"    {line}" for line in section.lines)
