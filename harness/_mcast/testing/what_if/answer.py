"""Predict the outcome of every combination of setting values in a what-if analysis."""

import re
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass, replace
from itertools import islice

from _mcast.analysis.verdicts.model import OffendingDatagram, Status, Verdict
from _mcast.assumptions import Assumption
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.batch.questions import Task
from _mcast.engine.runner.cached_assumptions import cacheable_assumptions, restore_paths
from _mcast.engine.runner.predict import Prediction
from _mcast.errors import HarnessError
from _mcast.plan.types.conditional import without_folder
from _mcast.plan.types.model import Origin, Plan
from _mcast.review.assess import assess
from _mcast.review.variations import without_command
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.source import to_data
from _mcast.scenario.source.duration import text as seconds
from _mcast.scenario.variant_merging import without_keys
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


def answers(question: Question, *, jobs: int | None = None, by: Batch | None = None) -> Iterator[Row]:
    """Yield a result row for each combination of setting values, in order.

    ``by`` is the batch executor for the predictions. By default, the predictions run locally in at most
    ``jobs`` processes, or in one process per core if ``jobs`` is None.
    """

    def task(number: int) -> Task:
        setting = next(islice(question.settings(), number, None))
        variant = question.scenario(setting)
        # The review plans the variant again, possibly on a host that lacks the file of its topology.
        variant, *faults = map(_with_expanded_topology, (variant, *variant.faults))
        key = repr([(item.name, to_data(item.tree)) for item in (variant, *faults)])
        return Task(question.plan(setting), (replace(variant, faults=tuple(faults)),), key)

    campaign = by or Batch(jobs=jobs)
    expectations: tuple[Origin, ...] = ()
    restored: dict[tuple[Assumption, ...], tuple[Assumption, ...]] = {(): ()}
    with closing(campaign.answers(_reviewed_row, task, question.size)) as found:
        for setting, result in zip(question.settings(), found, strict=True):
            if isinstance(result, HarnessError):
                yield Row(setting=setting, refusal=_refusal(result))
                continue
            # Expectations cannot be varied, so they are the same in all plans.
            expectations = expectations or _expectations(question.plan(setting))
            for cached in (result.assumptions, result.counterexamples):
                if cached not in restored:
                    restored[cached] = restore_paths(cached, question.plan(setting))
            yield replace(
                result,
                setting=setting,
                expectations=expectations,
                assumptions=restored[result.assumptions],
                counterexamples=restored[result.counterexamples],
            )


def _with_expanded_topology(variant: LoadedVariant) -> LoadedVariant:
    return replace(variant, written=without_keys(variant.tree, frozenset({"topology"})))


def _reviewed_row(found: Prediction, variant: LoadedVariant) -> Row:
    """Return the results of a row, without its setting and without paths. Raises KeyboardInterrupt."""
    outcome = assess(found.outcome, found.records, variant)
    if outcome.interrupted:
        raise KeyboardInterrupt
    withheld = outcome.counterexamples if outcome.status is Status.PASSED else ()
    return Row(
        setting=(),
        cells=tuple(replace(_cell(verdict), is_withheld=bool(withheld)) for verdict in outcome.verdicts),
        assumptions=cacheable_assumptions(found),
        # The commands of the review refer to the file, which lacks the settings of this row.
        counterexamples=tuple(without_folder(without_command(item)) for item in withheld),
    )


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
