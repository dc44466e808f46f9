"""The entry points of the review. ``Outcome.exit_code`` then withholds a pass that has a counterexample."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Record
from _mcast.engine.runner.findings import Review
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.sensitivity import alternatives_limit
from _mcast.scenario.loader import LoadedVariant
lazy from _mcast.engine.batch.cache import Cache
lazy from _mcast.engine.batch.coordinator import Batch
from .checks import with_review
from .conclusion import conclude
from .coverage import find_untested_recoveries
from .excess_losses import find_excess_losses
from .other_runs import reproduce, with_failing_run
from .variations import Variations
lazy from . import alternatives
lazy from .repetitions import with_repetitions


@dataclass(frozen=True, slots=True, kw_only=True)
class Audit:
    """The checks that a user can add to the review, with ``--strict`` and ``--alternatives``."""

    strict: bool = False
    alternatives: int | None = None
    uses_cache: bool = True

    @property
    def is_requested(self) -> bool:
        """Whether the audit can change an outcome."""
        return self.strict or bool(self.alternatives)

    def apply(self, outcome: Outcome, on_result: Callable[[], None] | None = None) -> Outcome:
        """Audit an outcome, and call ``on_result`` after each prediction. Raises KeyboardInterrupt."""
        if not self.is_requested:
            return outcome
        batch = Batch(cache=Cache() if self.uses_cache else None, on_result=on_result)
        limit = alternatives_limit(self.alternatives, strict=self.strict)
        outcome = alternatives.with_alternatives(outcome, limit, batch, strict=self.strict)
        return replace(with_repetitions(outcome, batch), strict=True) if self.strict else outcome


NO_AUDIT = Audit()


def assess(
    outcome: Outcome, records: Sequence[Record], variant: LoadedVariant | None, audit: Audit = NO_AUDIT
) -> Outcome:
    """Return the final outcome of a run of ``variant``, and store its review in the run folder, if any.

    Raises KeyboardInterrupt during an audit. An interrupted review is reported in the outcome.
    """
    return audit.apply(conclude(with_review(outcome, records, variant)))


def assess_so_far(
    outcome: Outcome,
    records: Sequence[Record],
    variations: Variations | None,
    sent_from_s: float,
    *,
    has_program: bool,
) -> Outcome:
    """Like ``assess``, but for one met expectation of a test that continues. Raises KeyboardInterrupt.

    The test can still check the later steps and harms. ``variations`` is None if the model cannot replay it.
    ``sent_from_s`` is the time at which the test has started the stream.
    """
    history = History(records, outcome.plan)
    prediction = None if variations is None or has_program else reproduce(outcome, records)
    doubts = (
        *outcome.plan.doubtful_warnings,
        *find_untested_recoveries(history, sent_from_s),
        *find_excess_losses(outcome, history, prediction),
    )
    outcome = replace(outcome, review=Review(doubts=doubts))
    return with_failing_run(outcome, history, prediction, variations)
