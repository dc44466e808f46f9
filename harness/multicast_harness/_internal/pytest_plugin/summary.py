"""The warnings, notes and assumptions that the plugin prints in pytest's terminal summary.

This module is loaded into every pytest run, so it imports other modules only if there is something to print.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import Any

import pytest

from ..terminal import terminal_width, wrap_lines
from .shared import ASSUMPTIONS, REMARK, RETRIES, SKIP_REASON, WARNING

MAX_LINES = 10
"""The maximum number of lines that the plugin prints after a passing session, including the headings."""


def print_summary(
    reporter: pytest.TerminalReporter, messages: list[str], *, passed: bool, warnings: Iterable[str] = ()
) -> None:
    """Print the session's messages, and the notes, retries and assumptions of its tests.

    After a passing session, one line counts the results with assumptions, and notes are omitted until the
    summary fits in ``MAX_LINES``. After a failure, only the notes of the failed tests are printed. Warnings
    and the reasons for skips are always printed in full.
    """
    config = reporter.config
    reports = [report for reports in reporter.stats.values() for report in reports]
    failed = [report for report in reports if getattr(report, "failed", False)]
    first_notes = dict.fromkeys((*messages, *_remarks(failed)))
    notes = list(dict.fromkeys((*first_notes, *_remarks(reports))))
    retries = _count_retries(reports)
    assumptions = {
        report.nodeid: getattr(report, ASSUMPTIONS) for report in reports if hasattr(report, ASSUMPTIONS)
    }
    all_notes = config.getoption("--harness-notes")
    all_assumptions = config.getoption("--harness-assumptions")
    available = MAX_LINES - 1 if config.getoption("--harness-html") else MAX_LINES  # for the report's path

    sections: dict[str, list[str]] = {}
    width = terminal_width() if passed else None  # the notes of a failed run can contain commands
    for limit in range(MAX_LINES, -1, -1):
        shown = limit if passed else len(first_notes)
        lines = _note_lines(notes, retries, len(notes) if all_notes else shown)
        sections["scenarios"] = list(wrap_lines(lines, width))
        # The heading and the count of the assumptions take two lines.
        if len("\n".join(sections["scenarios"]).splitlines()) + 2 <= available:
            break
    if all_assumptions or not passed:
        sections["assumptions"] = list(
            wrap_lines(_assumption_lines(assumptions, show_all=all_assumptions), width)
        )
    elif affected := sum(map(bool, assumptions.values())):
        results = f"{affected} of {len(assumptions)} results {'depends' if affected == 1 else 'depend'}"
        reporter.write_line(f"{results} on assumptions; use --harness-assumptions to list them")
    sections["scenario warnings"] = list(wrap_lines([*warnings, *_warning_lines(reports)], terminal_width()))
    sections["not tested"] = _skip_lines(reports)
    for heading, lines in sections.items():
        if lines:
            reporter.section(heading)
            reporter.line("\n".join(lines))


def _remarks(reports: list[Any]) -> list[str]:
    remarks = []
    for report in reports:
        for name, value in getattr(report, "user_properties", ()):
            if name == REMARK:
                remarks.append(f"{report.nodeid}: {value}")
    return remarks


def _warning_lines(reports: list[Any]) -> list[str]:
    """Return each warning once, followed by the variants to which it applies."""
    variants: dict[str, set[str]] = {}
    for report in reports:
        for name, warning in getattr(report, "user_properties", ()):
            if name == WARNING:
                variants.setdefault(warning, set()).add(report.nodeid.rpartition("::")[2].partition("[")[0])
    return [f"{warning} ({', '.join(sorted(names))})" for warning, names in sorted(variants.items())]


def _skip_lines(reports: list[Any]) -> list[str]:
    reasons = Counter(getattr(report, SKIP_REASON) for report in reports if hasattr(report, SKIP_REASON))
    return [f"{count} skipped: {reason}" for reason, count in reasons.most_common()]


def _count_retries(reports: list[Any]) -> int:
    """Return the number of retries in a session, including those in xdist workers."""
    retries = 0
    for report in reports:
        if getattr(report, "when", "") == "call":  # the teardown report repeats the properties
            retries += dict(report.user_properties).get(RETRIES, 0)
    return retries


def _note_lines(notes: list[str], retries: int, limit: int) -> list[str]:
    lines = notes[:limit]
    if omitted := len(notes) - len(lines):
        count = f"{omitted} {'note is' if omitted == 1 else 'notes are'}"
        lines.append(f"{count} not shown; use --harness-notes to list all notes")
    if retries:
        lines.append(f"{retries} {'retry' if retries == 1 else 'retries'} in total")
    return lines


def _assumption_lines(by_test: dict[str, Any], *, show_all: bool) -> list[str]:
    if not any(by_test.values()):
        return []
    from ..reporting.text.assumptions import from_data, overview  # noqa: PLC0415  needed only after scenarios ran

    results = {name: from_data(by_test[name]) for name in sorted(by_test)}
    lines = list(overview(results, show_all=show_all))
    if not show_all:
        lines.append("use --harness-assumptions to list all, or --harness-strict to fail these tests")
    return lines
