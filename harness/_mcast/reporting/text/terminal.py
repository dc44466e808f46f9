"""Format a run's verdicts as plain text for a terminal or a log.

A passing run gets one line. Otherwise each unmet expectation gets a block with its source line, the problem,
the cause and the evidence. The evidence consists of the expected and observed results, the reception matrix,
and the path of the first datagram that was unexpectedly lost or delivered. The assumptions, the run folder
and the replay command follow. This module performs no I/O.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from _mcast.analysis.explanation.text import hop_lines
from _mcast.analysis.observations.phrases import format_time
from _mcast.analysis.verdicts.judge import overall
from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.plan.types.model import ExpectTables, Plan
from _mcast.scenario.source.duration import format_elapsed
from _mcast.terminal import wrap_lines
from _mcast.text import count
from . import grid
from .colour import Painter

_INDENT = "    "
_LEGEND = "(rows are senders, columns are receivers; # all arrived, + some arrived, . none arrived)"


@dataclass(frozen=True, slots=True, kw_only=True)
class Compared:
    """The text for a comparison with another backend: a suffix for the first line, and detail lines."""

    phrase: str = ""
    lines: tuple[str, ...] = ()
    passes: bool = True
    folder: Path | None = None


NOT_COMPARED = Compared()


def render(  # noqa: PLR0913  one parameter for each part of the report
    plan: Plan,
    verdicts: tuple[Verdict, ...],
    *,
    run_folder: Path | None,
    replay: str,
    colour: bool,
    real_s: float,
    backend: str = "",
    impairments: str = "",
    remarks: tuple[str, ...] = (),
    compared: Compared = NOT_COMPARED,
    assumptions: Sequence[str] = (),
    unverified: bool = False,
    width: int | None = None,
    hint: Sequence[str] = (),
) -> str:
    """Return the terminal report of a run, without a trailing newline.

    ``impairments`` describes the drops and delays that the host machine caused. ``remarks`` are sentences
    about the whole run that must always be shown. ``compared`` is the comparison with another backend.
    ``assumptions`` contains the formatted list of assumptions. If ``unverified`` is true, a passing run is
    shown as unverified instead of PASSED. Everything except matrices, the ``hint`` and the footer is wrapped
    to ``width``.
    """
    painter = Painter(on=colour)
    summary = summary_line(
        plan, verdicts, colour=colour, real_s=real_s, backend=backend, unverified=unverified
    )
    lines = list(wrap_lines([summary + compared.phrase], width))
    for verdict in verdicts:
        if verdict.status is not Status.PASSED:
            lines += _block(verdict, painter, width)
    below = [f"{_INDENT}{line}" for line in assumptions]
    below += [f"{_INDENT}note: {_one_line(note)}" for note in collect_notes(verdicts, impairments, remarks)]
    below += [f"{_INDENT}{line}" for line in compared.lines]
    lines += wrap_lines(below, width)
    lines += [f"{_INDENT}{line}" for line in hint]
    if overall(verdicts) is not Status.PASSED or not compared.passes or unverified:
        folders = tuple(folder for folder in (run_folder, compared.folder) if folder is not None)
        lines += _footer(plan, folders, replay)
    return "\n".join(line.rstrip() for line in lines)


def collect_notes(
    verdicts: Sequence[Verdict], impairments: str = "", remarks: Sequence[str] = ()
) -> tuple[str, ...]:
    """Return the notes of the verdicts, the effects of host load and the remarks, without duplicates."""
    notes = (note for verdict in verdicts for note in verdict.notes)
    return tuple(dict.fromkeys(filter(None, (*notes, impairments, *remarks))))


def summary_line(
    plan: Plan,
    verdicts: tuple[Verdict, ...],
    *,
    colour: bool,
    real_s: float,
    backend: str = "",
    unverified: bool = False,
) -> str:
    """Return one line for a run, with its status and both its real and its simulated duration."""
    status = overall(verdicts)
    how = " ".join((*((backend,) if backend else ()), f"seed={plan.seed}"))
    painter = Painter(on=colour)
    word = painter.unverified() if unverified else painter.status(status)
    times = f"{format_elapsed(real_s)} ({simulated_time(plan)})"
    return f"{plan.name} [{how}]  {word}  {count_verdicts(verdicts, status)} in {times}"


def simulated_time(plan: Plan) -> str:
    """State how much scenario time a run covers, for example as ``300 s simulated``."""
    return f"{round(plan.duration_s, 3):.10g} s simulated"


def count_verdicts(verdicts: tuple[Verdict, ...], status: Status) -> str:
    """Count the expectations that have a run's status, for example as ``1 of 3 expectations``."""
    total = count(len(verdicts), "expectation")
    if status is Status.PASSED or not verdicts:
        return total
    counts = {outcome: sum(verdict.status is outcome for verdict in verdicts) for outcome in Status}
    text = f"{counts[status]} of {total}"
    if status is Status.FAILED and counts[Status.INCONCLUSIVE]:
        text += f", {counts[Status.INCONCLUSIVE]} inconclusive"
    return text


def describe_verdict(verdict: Verdict) -> list[str]:
    """Return the cause and the evidence of an unmet expectation, without its location and without colour."""
    return _block(verdict, Painter(on=False), None)[1:]


def _block(verdict: Verdict, painter: Painter, width: int | None) -> list[str]:
    where = verdict.expectation.where
    head = f"{where.file}:{where.line}  {_one_line(where.text)}"
    if verdict.status is Status.INCONCLUSIVE:
        head = f"{head}  {painter.status(verdict.status)}"
    is_cause = verdict.status is Status.FAILED and not isinstance(verdict.expectation, ExpectTables)
    cause = verdict.cause if is_cause else ""
    fields = {
        "problem:": verdict.conclusion or verdict.machine,
        "cause:": cause,
        "expected:": verdict.expected,
        "got:": verdict.got,
        "why it matters:": _one_line(where.why),
    }
    labelled = [f"{_INDENT}{label:9} {text}" for label, text in fields.items() if text]
    lines = list(wrap_lines([head, *labelled], width))
    evidence = [f"{_INDENT}{line}" for line in _evidence(verdict) if line.strip() != cause]
    if verdict.matrix is not None and verdict.matrix.wrong:
        lines += [f"{_INDENT}{row}" for row in grid.lines(verdict.matrix, painter.wrong)]
        evidence.insert(0, f"{_INDENT}{_LEGEND}")
    return [*lines, *wrap_lines(evidence, width), *(f"{_INDENT}{line}" for line in verdict.activity)]


def _evidence(verdict: Verdict) -> list[str]:
    """Return the report lines that show the evidence for an unmet expectation.

    The evidence is either the path of the first datagram that was unexpectedly lost or delivered, or the last
    change to the switch table.
    """
    lines: list[str] = []
    if (first := verdict.first_wrong) is not None:
        where = f"{first.sender} -> {first.receiver} at {format_time(first.at_s)}"
        lines.append(f"first wrong datagram: {where}, {first.what}")
    if verdict.explanation is not None:
        lines += [f"  {line}" for line in hop_lines(verdict.explanation)]
    elif verdict.cause and isinstance(verdict.expectation, ExpectTables):
        lines.append(f"last table change: {verdict.cause}")
    return lines


def _footer(plan: Plan, folders: tuple[Path, ...], replay: str) -> list[str]:
    lines = []
    if plan.speed != 1:
        lines.append(f"{_INDENT}all times are in scenario time; the run used speed {plan.speed:g}")
    lines += [f"{_INDENT}run: {folder}/" for folder in folders]
    if replay:
        lines.append(f"{_INDENT}replay: {replay}")
    return lines


def _one_line(text: str) -> str:
    return " ".join(line.strip() for line in text.splitlines())
