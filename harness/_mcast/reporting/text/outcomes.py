"""Format the outcome of a run, with its verdicts or its error, as text or JSON data.

The command line and the pytest plugin both use this module, so that their output is the same.
"""

import shlex
from collections.abc import Mapping
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption
from _mcast.engine.runner.findings import Review
from _mcast.engine.runner.outcome import Outcome
from _mcast.errors import ExitCode, HostError
from _mcast.plan.relevance import omitted_assumptions
from _mcast.verdict.acceptance import Acceptance, narrowest_entries
from _mcast.verdict.counterexamples import is_counterexample
from .assumptions import accept_hint, block, counted, counterexample_lines
from .data import as_json
from .terminal import NOT_COMPARED, Compared, collect_notes, render, summary_line
lazy from . import comparison


class ListedAssumptions:
    """Remembers which result of a session has listed an assumption, so that later results can refer to it."""

    def __init__(self) -> None:
        self._first: dict[tuple[Path, tuple[Acceptance, ...]], str] = {}

    def claim(self, outcome: Outcome) -> dict[Assumption, str]:
        """Record the assumptions of a result. Return the name of the earlier result for each repetition."""
        repeated = {}
        for assumption in _unreviewed(outcome):
            if is_counterexample(assumption):  # each result shows its own evidence
                continue
            # Each file needs its own accept entry.
            key = outcome.plan.file, narrowest_entries((assumption,), "")
            first = self._first.setdefault(key, outcome.plan.name)
            if first != outcome.plan.name:
                repeated[assumption] = first
        return repeated


def text(
    outcome: Outcome,
    *,
    colour: bool,
    all_assumptions: bool = False,
    width: int | None = None,
    listed: ListedAssumptions | None = None,
) -> str:
    """Return the text report of a run.

    If the run did not pass, the last line is the command that replays the run. An unverified run omits the
    assumptions that are already ``listed``.
    """
    if outcome.error is not None or outcome.interrupted:
        return _without_verdicts(outcome)
    repeated = {} if listed is None or all_assumptions else listed.claim(outcome)
    to_review = (item for item in _unreviewed(outcome) if item not in repeated)
    # The other assumptions may explain a failure, but they are not the reason for a withheld pass.
    lists_all = all_assumptions or outcome.strict or outcome.status is not Status.PASSED
    assumptions = _assumption_lines(outcome, repeated, show_all=all_assumptions) if lists_all else []
    return render(
        outcome.plan,
        outcome.verdicts,
        run_folder=outcome.folder,
        replay=outcome.replay,
        colour=colour,
        real_s=outcome.real_s,
        backend=outcome.backend,
        impairments=outcome.impairments,
        remarks=outcome.remarks,
        compared=_compared(outcome),
        assumptions=[*counterexample_lines(_counterexamples(outcome)), *_review_lines(outcome), *assumptions],
        unverified=outcome.exit_code is ExitCode.UNVERIFIED,
        hint=accept_hint(to_review, outcome.plan.accepted),
        width=width,
    ).rstrip("\n")


def _unreviewed(outcome: Outcome) -> tuple[Assumption, ...]:
    """Return the assumptions that withhold the pass of an unverified run. No entry accepts a failure."""
    if outcome.exit_code is not ExitCode.UNVERIFIED or outcome.status is not Status.PASSED:
        return ()
    return outcome.open_assumptions if outcome.strict else outcome.counterexamples


def _counterexamples(outcome: Outcome) -> tuple[Assumption, ...]:
    return outcome.counterexamples if outcome.status is Status.PASSED else ()


def line(outcome: Outcome, *, colour: bool, all_assumptions: bool = False) -> str:
    """Return the summary line of a passing run, followed by the details that its author should check.

    Only ``all_assumptions`` adds the assumptions, and the notes of a fault, which restate its symptom.
    """
    summary = summary_line(
        outcome.plan, outcome.verdicts, colour=colour, real_s=outcome.real_s, backend=outcome.backend
    )
    compared = _compared(outcome)
    assumptions = _assumption_lines(outcome, {}, show_all=True) if all_assumptions else []
    below = (
        *(collect_notes(outcome.verdicts) if all_assumptions or not outcome.fault_cause else ()),
        *_review_lines(outcome),
        *assumptions,
        *outcome.remarks,
        *compared.lines,
    )
    return "\n".join((summary + compared.phrase, *(f"    {remark}" for remark in below)))


def listed_assumptions(outcome: Outcome) -> tuple[Assumption, ...]:
    """Return the assumptions that are neither accepted nor printed as counterexamples or warnings."""
    printed = {*_counterexamples(outcome), *outcome.review.doubts}
    return tuple(item for item in outcome.open_assumptions if item not in printed)


def run_warnings(outcome: Outcome) -> list[str]:
    """Return the warnings that a run has added to those of its plan, which commands print before the run."""
    doubts = [item for item in outcome.open_assumptions if item in outcome.review.doubts]
    doubts = [item for item in doubts if item not in _counterexamples(outcome)]
    if outcome.exit_code is not ExitCode.UNVERIFIED:  # an unverified result must state all of its reasons
        doubts = [item for item in doubts if item not in outcome.plan.doubtful_warnings]
    return [f"warning: {warning}" for warning in (*doubts, *outcome.review.warnings)]


def _review_lines(outcome: Outcome) -> list[str]:
    cause = [f"cause: {outcome.fault_cause}"] if outcome.fault_cause else []
    return [*cause, *_change_lines(outcome.review), *outcome.review.outages, *run_warnings(outcome)]


def _change_lines(review: Review) -> list[str]:
    """Return the differences of a fix from its fault. Several differences get one line each."""
    if len(review.differences) > 1:
        return [f"change from {review.fault}:", *(f"  {line}" for line in review.differences)]
    return [review.change] if review.differences else []


def _assumption_lines(outcome: Outcome, repeated: Mapping[Assumption, str], *, show_all: bool) -> list[str]:
    """Return the accepted and the open assumptions. The ``repeated`` assumptions are only counted."""
    assumptions = listed_assumptions(outcome)
    new = [item for item in assumptions if item not in repeated]
    lines = list(map(str, outcome.accepted))
    heading = ""
    if earlier := ", ".join(dict.fromkeys(repeated[item] for item in assumptions if item in repeated)):
        heading = f"this result depends on {counted(assumptions)}, listed for {earlier}"
        if not new:
            return [*lines, heading]
        heading += " and here:"
    return [
        *lines,
        *block(new, show_all=show_all, heading=heading, omitted=omitted_assumptions(outcome.plan)),
    ]


def _compared(outcome: Outcome) -> Compared:
    """Summarise how a run compares with the run of the same scenario on another backend, if there was such a
    run.
    """
    other = outcome.other
    if other is None:
        return NOT_COMPARED
    if outcome.comparison is not None:
        phrase, lines = comparison.phrase(outcome.comparison), comparison.lines(outcome.comparison)
        passes = outcome.comparison.passes
    else:
        why = str(other.error) if other.error is not None else "the run was interrupted"
        phrase, lines, passes = f"not compared with {other.backend}", (f"{other.backend}: {why}",), False
    return Compared(phrase=f"; {phrase}", lines=lines, passes=passes, folder=other.folder)


def data(outcome: Outcome) -> dict[str, Any]:
    """Return the verdicts and metadata of a run as JSON-compatible data."""
    return {
        **as_json(outcome.plan, outcome.verdicts),
        "status": _state(outcome),
        "backend": outcome.backend,
        "kernel": outcome.kernel,
        "real_s": round(outcome.real_s, 3),
        "folder": str(outcome.folder) if outcome.folder else None,
        "error": str(outcome.error) if outcome.error else None,
        **({"fault_cause": outcome.fault_cause} if outcome.fault_cause else {}),
        **({"change": list(outcome.review.differences)} if outcome.review.differences else {}),
        **({"outages": list(outcome.review.outages)} if outcome.review.outages else {}),
        "impairments": outcome.impairments,
        "remarks": list(outcome.remarks),
        "retries": outcome.retries,
        "assumptions": [assumption.as_data() for assumption in outcome.assumptions],
        "counterexamples": [assumption.as_data() for assumption in _counterexamples(outcome)],
        "accepted": [entry.as_data() for entry in outcome.accepted],
        "warnings": list(outcome.warnings),
        "controls": [asdict(control) for control in outcome.review.controls],
        "unverified": outcome.is_unverified,
        "replay": outcome.replay,
        **({} if outcome.other is None else _compared_data(outcome, outcome.other)),
    }


def _compared_data(outcome: Outcome, other: Outcome) -> dict[str, Any]:
    """Return the JSON data for a cross-backend comparison: the second backend's run and the comparison
    result.

    The comparison result is None if either run has no verdicts.
    """
    held = outcome.comparison
    return {"comparison": None if held is None else comparison.as_data(held), "other": data(other)}


def _without_verdicts(outcome: Outcome) -> str:
    plan = outcome.plan
    words = [
        f"{plan.name} [{outcome.backend} seed={plan.seed}]  {_state(replace(outcome, status=None)).upper()}"
    ]
    if outcome.error is not None:
        words.append(str(outcome.error))
    words.extend(outcome.remarks)
    if outcome.folder is not None:
        words.append(f"    run: {outcome.folder}")
    if isinstance(outcome.error, HostError) and not plan.lab_only_features:
        target = shlex.quote(f"{plan.file}::{plan.variant}")
        words.append(f"    to simulate it without a lab: mcast predict {target}")
    words.append(f"    replay: {outcome.replay}")
    return "\n".join(words)


def describe_doubts(outcome: Outcome) -> str:
    """State in one line why a pass is withheld."""
    if outcome.counterexamples:
        return counterexample_lines(outcome.counterexamples)[0]
    return f"the run passed but depends on {counted(outcome.open_assumptions)}"


def _state(outcome: Outcome) -> str:
    if outcome.status is not None:
        is_withheld = outcome.status is Status.PASSED and outcome.exit_code is ExitCode.UNVERIFIED
        return "unverified" if is_withheld else outcome.status.value
    if outcome.is_stalled:
        return "inconclusive"
    return "interrupted" if outcome.error is None else "error"
