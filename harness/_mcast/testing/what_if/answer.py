"""Predict the outcome of every combination of setting values in a what-if analysis."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass, replace
from itertools import islice

from _mcast.analysis.verdicts.model import OffendingDatagram, Status, Verdict
from _mcast.assumptions import Assumption
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.cached_assumptions import cacheable_assumptions, restore_paths
from _mcast.engine.runner.predict import Prediction, predict_or_interrupt
from _mcast.errors import HarnessError
from _mcast.plan.build import build
from _mcast.plan.types.model import Origin, Plan
from _mcast.review.assess import assess
from _mcast.review.variations import without_command
from _mcast.scenario.source.duration import text as seconds
from .question import Question, Setting, VaryError

_SHARE = re.compile(r"\(([0-9.e-]+%)\)$")
"""Matches the worst-case percentage at the end of a verdict's description of the observed result
(``got``).
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Cell:
    """The result of one expectation. ``figure`` is a short summary, which may be empty."""

    status: Status
    figure: str
    expected: str
    got: str
    first_wrong: OffendingDatagram | None
    cause: str
    is_withheld: bool = False
    """Whether the expectation is met, but a counterexample withholds the pass of its row."""

    @property
    def state(self) -> str:
        """The status of the expectation, or ``unverified`` if its pass is withheld."""
        return "unverified" if self.is_withheld else self.status.value

    @property
    def text(self) -> str:
        """The text of the cell, such as ``failed: lost at 262 s (12.67%)``."""
        return f"{self.state}: {self.figure}" if self.figure else self.state


@dataclass(frozen=True, slots=True, kw_only=True)
class Row:
    """The what-if results for one combination of setting values.

    If the combination could not be predicted, ``cells`` is empty and ``refusal`` gives the reason.
    """

    setting: Setting
    expectations: tuple[Origin, ...] = ()
    cells: tuple[Cell, ...] = ()
    refusal: str = ""
    assumptions: tuple[Assumption, ...] = ()
    counterexamples: tuple[Assumption, ...] = ()

    @property
    def has_failure(self) -> bool:
        """Whether an expectation is not met, possibly because one of the assumptions is wrong."""
        return any(cell.status is not Status.PASSED for cell in self.cells)


def answer(question: Question, setting: Setting) -> Row:
    """Predict one combination of setting values locally.

    Raises KeyboardInterrupt if the user interrupts it.
    """
    axes = (replace(axis, values=(value,)) for axis, value in zip(question.axes, setting, strict=True))
    return next(answers(replace(question, axes=tuple(axes))))


def answers(question: Question, *, jobs: int | None = None, by: Batch | None = None) -> Iterator[Row]:
    """Yield a result row for each combination of setting values, in order.

    ``by`` is the batch executor for the predictions. By default, the predictions run locally in at most
    ``jobs`` processes, or in one process per core if ``jobs`` is None.
    """

    def plan(number: int) -> Plan:
        return question.plan(next(islice(question.settings(), number, None)))

    campaign = by or Batch(jobs=jobs)
    expectations: tuple[Origin, ...] = ()
    restored: dict[tuple[Assumption, ...], tuple[Assumption, ...]] = {(): ()}
    with closing(campaign.answers(_cells_and_assumptions, plan, question.size)) as found:
        for setting, result in zip(question.settings(), found, strict=True):
            if isinstance(result, HarnessError):
                yield Row(setting=setting, refusal=_refusal(result))
                continue
            # Expectations cannot be varied, so they are the same in all plans.
            expectations = expectations or _expectations(question.plan(setting))
            row_cells, cached = result
            if cached not in restored:
                restored[cached] = restore_paths(cached, question.plan(setting))
            row = Row(
                setting=setting, expectations=expectations, cells=row_cells, assumptions=restored[cached]
            )
            yield row if row.has_failure else _reviewed(row, question)


def _reviewed(row: Row, question: Question) -> Row:
    """Apply the review to a row that meets all expectations. Raises KeyboardInterrupt."""
    variant = question.scenario(row.setting)
    prediction = predict_or_interrupt(build(variant))
    outcome = assess(prediction.outcome, prediction.records, variant)
    if outcome.interrupted:
        raise KeyboardInterrupt
    found = outcome.counterexamples if outcome.status is Status.PASSED else ()
    reviewed = (replace(_cell(verdict), is_withheld=bool(found)) for verdict in outcome.verdicts)
    # The commands of the review refer to the file, which lacks the settings of this row.
    return replace(row, cells=tuple(reviewed), counterexamples=tuple(map(without_command, found)))


def _cells_and_assumptions(found: Prediction) -> tuple[tuple[Cell, ...], tuple[Assumption, ...]]:
    return cells(found), cacheable_assumptions(found)


def cells(found: Prediction) -> tuple[Cell, ...]:
    """Return the result of each expectation."""
    return tuple(_cell(verdict) for verdict in found.outcome.verdicts)


def _expectations(plan: Plan) -> tuple[Origin, ...]:
    return tuple(expectation.where for expectation in plan.expectations)


def _refusal(error: HarnessError) -> str:
    return "; ".join(error.messages) if isinstance(error, VaryError) else str(error)


def _cell(verdict: Verdict) -> Cell:
    return Cell(
        status=verdict.status,
        figure=_figure(verdict),
        expected=verdict.expected,
        got=verdict.got,
        first_wrong=verdict.first_wrong,
        cause=verdict.cause,
    )


def _figure(verdict: Verdict) -> str:
    """Return a short summary of a verdict for a table cell.

    The summary describes the first datagram that was unexpectedly lost or delivered, and the worst
    percentage. If there is no such datagram, the verdict's ``got`` text is used.
    """
    share = _SHARE.search(verdict.got)
    if (first := verdict.first_wrong) is not None:
        moment = "" if " at " in first.what else f" at {seconds(round(first.at_s, 3))}"
        return first.what + moment + (f" ({share[1]})" if share else "")
    if verdict.status is Status.PASSED:
        return share[1] if share else ""
    return verdict.got
