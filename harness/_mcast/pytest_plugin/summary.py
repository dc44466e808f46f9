"""The warnings, notes and assumptions that the plugin prints in pytest's terminal summary.

This module is loaded into every pytest run, so it imports other modules only if there is something to print.
"""

from collections import Counter
from collections.abc import Iterable
from typing import Any

import pytest

from ..terminal import terminal_width, wrap_lines
from .shared import ASSUMPTIONS, REMARK, RETRIES, SKIP_REASON, WARNING
lazy from ..reporting.text.assumptions import from_data, overview


def print_summary(
    reporter: pytest.TerminalReporter, messages: list[str], *, passed: bool, warnings: Iterable[str] = ()
) -> None:
    """Print the session's messages, its warnings, the reasons for skips, and the number of retries.

    The report of a failed scenario has its own notes and assumptions, so only options add them here.
    """
    config = reporter.config
    reports = [report for reports in reporter.stats.values() for report in reports]
    scenarios = [report for report in reports if hasattr(report, ASSUMPTIONS)]
    noted = reports
    if not config.getoption("--harness-notes"):
        names = {report.nodeid for report in scenarios}
        noted = [report for report in reports if getattr(report, "nodeid", "") not in names]
    notes = list(dict.fromkeys((*messages, *_remarks(noted))))
    if retries := _count_retries(reports):
        notes.append(f"{retries} {'retry' if retries == 1 else 'retries'} in total")

    width = terminal_width() if passed else None  # the notes of a failed run can contain commands
    sections = {"scenarios": list(wrap_lines(notes, width))}
    if config.getoption("--harness-assumptions") and scenarios:
        results = {report.nodeid: from_data(getattr(report, ASSUMPTIONS)) for report in scenarios}
        listed = overview(dict(sorted(results.items())), show_all=True)
        sections["assumptions"] = list(wrap_lines(listed, width))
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
