"""The overview page for many runs, which shows a grid of scenarios by backend.

Failures and their reasons come first. A passing run contributes only one line. The details of other runs are
embedded in compressed form and expanded on demand, so that a page with thousands of results stays small and
opens quickly.
"""

import json
import shlex
import zlib
from base64 import b64encode
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import asdict, dataclass, replace

from _mcast.analysis.explanation.text import hop_lines
from _mcast.analysis.observations.phrases import format_time
from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.assumptions import Assumption
from _mcast.engine.runner.outcome import Outcome
from _mcast.errors import ExitCode
from ..results import STATES_BY_SEVERITY, Finding, Result
from ..text import grid
from ..text.outcomes import describe_doubts
from ..text.terminal import collect_notes
from ..timeline.summary import verdict_summary
from .assumptions import anonymized
from .masking import Mask
from .templating import render_template
lazy from ..text import comparison

_PASSED = "passed"
_STATE_BY_EXIT_CODE = {
    ExitCode.PASSED: _PASSED,
    ExitCode.UNVERIFIED: "unverified",
    ExitCode.FAILED: "failed",
    ExitCode.INTERRUPTED: "interrupted",
}
"""Maps a run's exit code to the state shown in the results grid.

A backend comparison or strict mode can change the state even if all of the run's expectations passed.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Row:
    """A row of the results grid, which holds one variant's result for each backend.

    The result is None for a backend on which the variant did not run.
    """

    results: tuple[Result | None, ...]
    number: int
    """The index of this grid row in the list of run details that is embedded in the HTML page.

    Rows are numbered from 0, starting with the most severe result.
    """

    @property
    def gravest(self) -> Result:
        """The most severe result in this grid row.

        A row holds the results of one scenario variant on all backends.
        """
        return min((result for result in self.results if result is not None), key=_severity_rank)

    @property
    def detailed(self) -> tuple[Result, ...]:
        """The results that have details to show, which are all except those of scenarios that passed."""
        return tuple(
            result for result in self.results if result and (result.is_test or result.state != _PASSED)
        )

    @property
    def assumptions(self) -> tuple[Assumption, ...]:
        """The assumptions of the results in this row that did not pass, without duplicates."""
        results = (result for result in self.results if result and result.state not in {_PASSED, "completed"})
        return tuple(dict.fromkeys(assumption for result in results for assumption in result.assumptions))


def result_of(outcome: Outcome, *, skipped: bool = False) -> Result:
    """Convert the outcome of a run to the result that the overview grid displays."""
    plan = outcome.plan
    state = _state(outcome, skipped=skipped)
    accepted = tuple(map(str, outcome.accepted))
    reviewed = (*outcome.review.outages, *map(str, outcome.review.warnings), *accepted)
    change = (outcome.review.change,) if outcome.review.change else ()
    notes = (*change, *collect_notes(outcome.verdicts, outcome.impairments, outcome.remarks), *reviewed)
    result = Result(
        name=plan.name,
        title=plan.title,
        backend=outcome.backend,
        state=state,
        notes=notes,
        accepted=accepted,
        assumptions=outcome.open_assumptions,
    )
    if state == _PASSED:
        return result
    wrong = [verdict for verdict in outcome.verdicts if verdict.status is not Status.PASSED]
    return replace(
        result,
        reason=_reason(outcome, wrong),
        findings=tuple(map(_finding, wrong)),
        again=outcome.replay,
        whole=shlex.join(("mcast", "report", str(outcome.folder))) if outcome.folder else "",
    )


def masked(result: Result, mask: Mask) -> Result:
    """Return an anonymised copy of a run result.

    The commands for repeating the run and generating its report are removed, because they contain file names.
    """
    hidden = mask.data(replace(result, again="", whole="", assumptions=()))
    name = mask.placeholder("test", result.name) if result.is_test else hidden.name
    return replace(hidden, name=name, assumptions=anonymized(result.assumptions))


def render_grid(results: Sequence[Result], *, title: str) -> str:
    """Return the HTML overview page that shows the given results as a grid."""
    backends = tuple(dict.fromkeys(result.backend for result in results))
    rows = sorted(_rows(results, backends), key=lambda row: _severity_rank(row.gravest))
    rows = [replace(row, number=number) for number, row in enumerate(rows)]
    wrong = [row for row in rows if row.gravest.state not in {_PASSED, "completed"}]
    details = {
        row.number: [asdict(replace(result, assumptions=())) for result in row.detailed]
        for row in rows
        if row.detailed
    }
    counts = {state: sum(result.state == state for result in results) for state in STATES_BY_SEVERITY}
    return render_template(
        "grid.html",
        title=title,
        styles=("grid.css",),
        scripts=("grid.js",),
        data={"details": _packed(details)},
        backends=backends,
        wrong=wrong,
        passed=rows[len(wrong) :],
        has_tests=any(result.is_test for result in results),
        counts={state: count for state, count in counts.items() if count},
    )


def _rows(results: Iterable[Result], backends: Sequence[str]) -> Iterator[Row]:
    """Yield a row of the overview grid for each scenario variant.

    Each repeated run of a variant on the same backend gets an extra row.
    """
    found: dict[tuple[str, str, int], dict[str, Result]] = {}
    for result in results:
        number = 0
        while result.backend in found.setdefault((result.name, result.title, number), {}):
            number += 1
        found[result.name, result.title, number][result.backend] = result
    for held in found.values():
        yield Row(results=tuple(held.get(backend) for backend in backends), number=0)


def _severity_rank(result: Result) -> int:
    return STATES_BY_SEVERITY.index(result.state)


def _state(outcome: Outcome, *, skipped: bool) -> str:
    if skipped:
        return "skipped"
    if outcome.error is not None:
        return "inconclusive" if outcome.is_stalled else "error"
    if outcome.interrupted or outcome.status is None:
        return "interrupted"
    if outcome.status is not Status.PASSED:
        return str(outcome.status.value)
    return _STATE_BY_EXIT_CODE.get(outcome.exit_code, "error")


def _reason(outcome: Outcome, wrong: Sequence[Verdict]) -> str:
    if outcome.error is not None:
        return str(outcome.error).strip().partition("\n")[0]
    if wrong:
        first = next((verdict for verdict in wrong if verdict.status is Status.FAILED), wrong[0])
        return verdict_summary(first)
    if outcome.exit_code is ExitCode.UNVERIFIED:
        return describe_doubts(outcome)
    if outcome.other is not None and outcome.other.error is not None:
        return f"could not be compared with {outcome.other.backend}: {_reason(outcome.other, ())}"
    if outcome.comparison is not None:
        return comparison.phrase(outcome.comparison)
    return next(iter(outcome.remarks), "the run was interrupted")


def _finding(verdict: Verdict) -> Finding:
    return Finding(
        text=verdict.expectation.where.text,
        expected=verdict.expected,
        got=verdict.got,
        why=verdict.expectation.where.why,
        evidence=tuple(_evidence(verdict)),
    )


def _evidence(verdict: Verdict) -> Iterator[str]:
    if verdict.matrix is not None and verdict.matrix.wrong:
        yield from grid.lines(verdict.matrix, lambda sign: sign)
    if (first := verdict.first_wrong) is not None:
        where = f"{first.sender} -> {first.receiver} at {format_time(first.at_s)}"
        yield f"first unexpected result: {where}, {first.what}"
    if verdict.explanation is not None:
        yield from hop_lines(verdict.explanation)
    elif verdict.machine:
        yield verdict.machine
    yield from verdict.activity


def _packed(details: object) -> str:
    """Encode data as JSON, zlib (RFC 1950) and Base64, which browsers can decode without a library."""
    return b64encode(zlib.compress(json.dumps(details, separators=(",", ":")).encode(), 9)).decode()
