"""The Markdown, JUnit and HTML reports of ``mcast check-change`` and ``mcast rehearse``."""

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from itertools import groupby

from _mcast.assumptions import Assumption, summarize
from _mcast.errors import ExitCode
from _mcast.reporting.html.templating import render_template
from _mcast.reporting.results import Result
from _mcast.terminal import MAX_PROSE_WIDTH
from _mcast.testing.sharding.junit import junit
from _mcast.testing.sharding.record import RunResult
from _mcast_site.changes.change_check.line_diff import Unverified
from _mcast_site.changes.change_check.listings import describe_change, location
from _mcast_site.changes.change_check.report import NEEDS_TITLE, ChangeReport
from _mcast_site.changes.change_check.report_sections import ReportSection
from _mcast_site.changes.needs.delivery import Health
lazy from _mcast_site.rollouts.rehearsal.result import Rehearsal
lazy from _mcast_site.rollouts.rehearsal.runbook_text import PastedLine

_NEED_ORDER = (Health.BROKEN, Health.DEGRADED, Health.UNKNOWN, None, Health.HEALTHY)
"""The order of the needs on a page, by their state after the change. None means no longer needed."""
_MAX_MARKDOWN = 60_000
"""The maximum length of a Markdown report, in characters.

GitHub rejects a comment of more than 65,536 characters.
"""


def format_markdown(report: ChangeReport) -> str:
    """Format the ``mcast check-change`` report as Markdown for a pull request comment."""
    return _markdown("check-change", f"Network change check: {report.status}", _markdown_lines(report))


def format_rehearsal_markdown(rehearsal: Rehearsal) -> str:
    """Format the verdict, the steps, the assumptions and the commands of a rehearsal as Markdown."""
    body = list(_code(rehearsal.summary_lines(show_all=True)))
    if commands := list(_runbook_blocks(rehearsal)):
        # As one item, the commands are either complete or omitted from a truncated report.
        body.append("\n".join(("", "<details><summary>Commands</summary>", *commands, "", "</details>")))
    return _markdown("rehearse", f"Rollout rehearsal: {rehearsal.status}", body)


def _runbook_blocks(rehearsal: Rehearsal) -> Iterator[str]:
    """Yield the text of a runbook, with each block of commands in a separate code block."""
    lines = rehearsal.procedure_lines(width=MAX_PROSE_WIDTH)
    for is_pasted, block in groupby(lines, key=lambda line: isinstance(line, PastedLine)):
        # Without a comment between them, two code blocks would merge.
        yield from ("", "<!-- commands -->" if is_pasted else "<!-- text -->", *_code(block))


def _markdown(command: str, title: str, body: Iterable[str]) -> str:
    """Return a command's Markdown report. ``body`` may quote the input only in indented code blocks."""
    lines, length = [f"<!-- mcast {command} -->", f"### {title}"], 0
    for line in body:
        length += len(line) + 1
        if length > _MAX_MARKDOWN:
            lines += ["", f"The report is truncated. Run `mcast {command} --all` to see all of it."]
            break
        lines.append(line)
    return "\n".join(lines) + "\n"


def _markdown_lines(report: ChangeReport) -> Iterator[str]:
    yield from _code([report.verdict])
    yield from _block("Responsible changes", map(describe_change, report.responsible))
    for section in report.sections:
        yield from _block(section.title, section.lines)
    yield from _block("Findings", _reasons(report.open_doubts(evaluated=True)))
    yield from _block("Not evaluated", _reasons(report.open_doubts(evaluated=False)))
    yield from _block("Accepted without evaluation", _reasons(report.accepted))
    yield from _block("Notes", report.printed_notes)
    yield from _block("Assumptions", summarize(report.result.assumptions, limit=None))


def _block(title: str, lines: Iterable[str]) -> Iterator[str]:
    if shown := list(lines):
        yield from ("", f"#### {title}", *_code(shown))


def _code(lines: Iterable[str]) -> Iterator[str]:
    yield ""
    yield from (f"    {part}" for line in lines for part in re.split(r"[\r\n]+", line))


def _reasons(items: Sequence[Unverified]) -> Iterator[str]:
    for item in items:
        yield describe_change(item)
        yield f"  {item.reason}"


def format_junit(report: ChangeReport) -> str:
    """Format the ``mcast check-change`` report as JUnit XML.

    There is one test case for each section of the report, one for each configuration change that could not
    be evaluated, and one for the overall verdict.
    """
    case = partial(_case, "check-change")

    def network(section: ReportSection) -> RunResult:
        if not section.is_failed:
            return case(section.title, "passed")
        reason = "; ".join(map(describe_change, section.responsible)) or "more traffic is lost"
        return case(section.title, "failed", reason, "\n".join(section.lines))

    cases = [
        *map(network, report.sections),
        *(
            case(location(item), "unverified", item.reason, describe_change(item))
            for item in report.unverified
        ),
        *(case(location(item), "skipped", f"accepted: {item.reason}") for item in report.accepted),
        case("result", report.status, report.verdict, assumptions=report.result.assumptions),
    ]
    return junit(cases)


def format_rehearsal_junit(rehearsal: Rehearsal) -> str:
    """Format a rehearsal as JUnit XML, with a test case for each step and one for the verdict.

    A step passes only if the whole rehearsal passes, because it may merely have been predicted.
    """
    case = partial(_case, "rehearse")
    cases = []
    for step in rehearsal.runbook.all_steps:
        name = f"step {step.number}: {step.text}"
        if rehearsal.exit_code is ExitCode.PASSED:
            cases.append(case(name, "passed"))
        elif step.result.harm:
            cases.append(case(name, "failed", step.result.harm))
        else:
            cases.append(case(name, "skipped", f"the result of the rehearsal is {rehearsal.status}"))
    text = "\n".join(rehearsal.summary_lines(show_all=True))
    return junit([*cases, case("result", rehearsal.status, rehearsal.verdict, text, rehearsal.assumptions)])


def _case(
    command: str,
    name: str,
    state: str,
    reason: str = "",
    text: str = "",
    assumptions: Sequence[Assumption] = (),
) -> RunResult:
    result = Result(
        name=name, title="", backend="model", state=state, reason=reason, assumptions=tuple(assumptions)
    )
    code = ExitCode.PASSED if state == "skipped" else ExitCode[state.upper()]
    name = f"{command}::{name.replace('::', ': :')}"
    return RunResult(name=name, exit_code=code, real_s=0.0, result=result, text=text)


def format_html(report: ChangeReport) -> str:
    """Format the ``mcast check-change`` report as a self-contained HTML page."""
    title = f"Network change check: {report.status}"
    needs = [need.as_data() for need in report.needs]
    needs.sort(key=lambda need: (_NEED_ORDER.index(need["after"]), need["before"] == need["after"]))
    return render_template(
        "change.html",
        title=title,
        styles=("change.css",),
        report=report,
        location=location,
        needs=needs,
        needs_title=NEEDS_TITLE,
    )
