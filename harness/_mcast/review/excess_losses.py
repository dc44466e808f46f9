"""Find a pass that expects a loss, although the run drops packets that a real network delivers."""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.model import Verdict
from _mcast.assumptions import Assumption
from _mcast.engine.runner.backends import MODEL
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import Prediction
from _mcast.plan.router_assumptions import PATH_MTU
from _mcast.plan.traffic_changes import checked_traffic
from _mcast.plan.types.bonds import MERGED_SETTINGS
from _mcast.verdict.counterexamples import as_counterexample
lazy from _mcast.analysis.verdicts.expected_faults import expects_loss

_MLAG_REASON = (
    "the MLAG peers differ in their VLANs or MTU, and the lab drops the frames that either peer drops, but a "
    "real pair forwards some of them; use the same settings on both peers"
)


def find_excess_losses(
    outcome: Outcome, history: History, prediction: Prediction | None
) -> Iterator[Assumption]:
    """Yield a counterexample for each simplification that can cause an expected loss."""
    for verdict in outcome.verdicts:
        found = list(_undiscovered_mtus(outcome, history, verdict))
        if prediction is None:  # otherwise, the model tries the settings of each peer
            merged = (
                item for item in outcome.plan.assumptions if item.parameter("subject") == MERGED_SETTINGS
            )
            found += (replace(item, reason=_MLAG_REASON) for item in merged)
        if found and expects_loss(history, verdict.expectation):
            yield from map(as_counterexample, found)


def _undiscovered_mtus(outcome: Outcome, history: History, verdict: Verdict) -> Iterator[Assumption]:
    """Yield the assumptions about the evaluated traffic that path MTU discovery would deliver."""
    for item in (*verdict.assumptions, *outcome.plan.assumptions):
        if item.parameter("subject") != PATH_MTU:
            continue
        is_simplified = outcome.backend == MODEL or item.parameter("router") in history.userspace_routers
        checked = checked_traffic(replace(outcome.plan, expectations=(verdict.expectation,)))
        if is_simplified and item.parameter("traffic") in checked:
            yield item
