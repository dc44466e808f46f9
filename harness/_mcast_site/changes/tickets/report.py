"""The report for a change that is given as commands."""

from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass, fields
from functools import cached_property
from typing import Any

from _mcast.algorithms import group_by
from _mcast_site.ingest.tickets.status import TicketLine, TicketLineStatus
from _mcast_site.model.vlan_ranges import format_ranges
from ..change_check.blame import Culprit
from ..change_check.listings import describe_change
from ..change_check.report import ChangeReport
from ..change_check.report_sections import ReportSection


def report_fields(report: ChangeReport) -> dict[str, Any]:
    """Return the arguments that recreate the part of a report that concerns the final state."""
    return {field.name: getattr(report, field.name) for field in fields(ChangeReport)}


@dataclass(frozen=True, kw_only=True)
class TicketReport(ChangeReport):
    """The result for a change that was given as commands.

    ``steps`` holds the reports for the intermediate states. If the last of them has failed, ``harmful_step``
    is the command that activated that state. ``not_restored`` lists the settings that differ after the
    rollback. ``steps`` and ``not_restored`` are None if the steps or the rollback were not checked.
    ``ticket_lines`` has the status of every line in the files of commands.
    """

    ticket_lines: tuple[TicketLine, ...] = ()
    steps: Sequence[ChangeReport] | None = None
    harmful_step: Culprit | None = None
    not_restored: tuple[Culprit, ...] | None = None

    @property
    def unmatched_losses(self) -> list[str]:
        """The accepted ports and VLANs that lose no connectivity in any state."""
        options = super().unmatched_losses
        return [name for name in options if all(name in step.unmatched_losses for step in self.steps or ())]

    @property
    def notes(self) -> list[str]:
        """The notes on the comparison, followed by the status of the lines in each file."""
        files = group_by(self.ticket_lines, lambda line: line.file)
        notes = super().notes
        for lines in files.values():
            notes += _describe_lines(lines)
        return notes

    @cached_property
    def _final_sections(self) -> tuple[ReportSection, ...]:
        return ChangeReport(**report_fields(self)).sections

    @cached_property
    def sections(self) -> tuple[ReportSection, ...]:
        """The sections for the final state, followed by those for the steps and the rollback."""
        sections = list(self._final_sections)
        if self.steps and self.harmful_step is not None:
            step, report = self.harmful_step, self.steps[-1]
            failed = [section for section in report.sections if section.is_failed and section not in sections]
            details = (line for section in failed for line in section.lines)
            lines = (f"first harmful step: {describe_change(step)}", *(f"  {line}" for line in details))
            sections.append(ReportSection(title="Steps", lines=lines, is_failed=True, responsible=(step,)))
        elif self.steps is not None:
            lines = (f"no step is harmful ({len(self.steps)} checked)",)
            sections.append(ReportSection(title="Steps", lines=lines, is_failed=False, responsible=()))
        if (left := self.not_restored) is not None:
            lines = tuple(f"not restored: {describe_change(line)}" for line in left)
            lines = lines or ("the rollback restores the original configuration",)
            sections.append(
                ReportSection(title="Rollback", lines=lines, is_failed=bool(left), responsible=left)
            )
        return tuple(sections)

    @property
    def verdict(self) -> str:
        """The overall result. A failure of the final state takes precedence over the other failures."""
        if not any(section.is_failed for section in self._final_sections):
            if self.harmful_step is not None:
                return f"FAILED: an intermediate step is harmful: {describe_change(self.harmful_step)}"
            if self.not_restored:
                return "FAILED: the rollback does not restore the original configuration"
        return super().verdict

    def as_data(self) -> dict[str, object]:
        """Return the report as a JSON document."""
        data = super().as_data()
        data["lines"] = [
            {"file": line.file, "line": line.line, **asdict(line.outcome), "rollback": line.is_rollback}
            for line in self.ticket_lines
        ]
        if self.steps is not None:
            step = None
            if self.harmful_step is not None:
                step = {**asdict(self.harmful_step), "report": self.steps[-1].as_data()}
            data["steps"] = {"checked": len(self.steps), "first_harmful": step}
        if self.not_restored is not None:
            data["rollback"] = {"differences": [asdict(line) for line in self.not_restored]}
        return data


def _describe_lines(lines: Sequence[TicketLine]) -> Iterator[str]:
    """Yield the line numbers of a file by status, and the lines at which a rollback starts."""
    groups = []
    for status in reversed(TicketLineStatus):
        numbers = [line.line for line in lines if line.outcome.status is status]
        if numbers and status is not TicketLineStatus.BLANK:
            groups.append(f"{status.replace('-', ' ')} {format_ranges(numbers)}")
    yield f"Lines of {lines[0].file}: {'; '.join(groups)}."
    for previous, line in zip((None, *lines), lines, strict=False):
        if line.is_rollback and not (previous and previous.is_rollback):
            yield f"The rollback starts at {line.file}:{line.line}."
