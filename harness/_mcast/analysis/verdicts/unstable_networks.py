"""The periods in which chance decides whether a cluster's ring readmits a node that it has excluded."""

from collections.abc import Iterator

from _mcast.algorithms import merged
from _mcast.net.protocols.ha_manager import RETRY_S
from _mcast.plan.types.model import ActionKind
from .availability import Availability, Period, clipped
from .races.random_outcomes import HEAVY_LOSS, lossy_periods

_RELINK_TOKENS = 0.5
"""The time that kronosnet can need for the two pongs that restore a link, in token timeouts."""


def unstable_periods(observed: Availability, excluded: list[Period]) -> Iterator[Period]:
    """Yield the periods of flapping, of heavy loss and of partial partitions.

    ``excluded`` contains the period of each ring in which the node lacks a majority.
    """
    plan = observed.history.plan
    yield from _flapping_periods(observed)
    losses = lossy_periods(plan)
    yield from merged(
        (from_s, until_s) for loss, from_s, until_s in losses if loss.effective_loss >= HEAVY_LOSS
    )
    steps = [step for step in plan.actions if step.kind in {ActionKind.PARTITION, ActionKind.HEAL}]
    ends_s = [*(step.at_s for step in steps[1:]), observed.end_s]
    for step, end_s in zip(steps, ends_s, strict=False):
        # After a clean split, a node stays in its first ring.
        if step.partitions and any(step.at_s < from_s and until_s < end_s for from_s, until_s in excluded):
            yield step.at_s, end_s


def _flapping_periods(observed: Availability) -> Iterator[Period]:
    """Yield each series of link failures whose intervals can be too short to renew a lock."""
    failures = []
    down_s = None
    for step in observed.history.plan.actions:
        if step.kind in {ActionKind.LINK_DOWN, ActionKind.SILENCE}:
            down_s = step.at_s
        elif step.kind in {ActionKind.LINK_UP, ActionKind.RESTORE} and down_s is not None:
            failures.append((down_s, step.at_s))
            down_s = None
    for period in merged(failures, RETRY_S + _RELINK_TOKENS * observed.cluster.token_s):
        if len(clipped(failures, *period)) > 1:
            yield period
