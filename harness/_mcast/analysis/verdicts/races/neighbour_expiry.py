"""Find the passes of a lab that depend on the time at which a neighbour entry expires.

Linux trusts an entry for a random time of 15 to 45 s, waits 5 s, and then probes for 3 s (arp(7)). The seed
of a scenario does not control that time.
"""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.phrases import format_time
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.plan.neighbours import PROBES_S
from _mcast.plan.types.model import (
    Cast,
    Expectation,
    ExpectConnections,
    ExpectMatrix,
    ExpectProgram,
    ExpectStop,
    Subject,
)
from ..host_load import end_time_s
from ..pairs import select

_MAX_LIFETIME_S = 53.0


def neighbour_expiry_assumptions(history: History, expectation: Expectation) -> Iterator[Assumption]:
    """Yield an assumption for each step that outdates an entry shortly before a limit of the expectation."""
    if not history.has_resolved_neighbours or history.is_from_earlier_release:
        return
    limits_s = [end_time_s(expectation)]
    if isinstance(expectation, ExpectStop):
        limits_s += [expectation.earliest_s, expectation.latest_s]
    if isinstance(expectation, ExpectConnections | ExpectProgram):
        steps = _unannounced_moves(history)
    elif (subject := getattr(expectation, "subject", None)) is not None:
        if isinstance(expectation, ExpectMatrix) or getattr(expectation, "loss_at_least", 0) > 0:
            limits_s.append(subject.from_s)
        steps = _one_way_losses(history, subject)
    else:
        return
    for at_s, line in steps:
        if any(PROBES_S < limit_s - at_s < _MAX_LIFETIME_S for limit_s in limits_s):
            reason = (
                "the result can depend on a neighbour entry that expires at a random time after this step; "
                f"check it after {format_time(at_s + _MAX_LIFETIME_S)}"
            )
            yield AssumptionCode.NEIGHBOUR_TIMERS.assumption(
                file=str(history.plan.file), line=line, reason=reason
            )


def _unannounced_moves(history: History) -> Iterator[tuple[float, int]]:
    """Yield the time and the line of each step that leaves stale entries for an address."""
    for action in history.plan.actions:
        if action.move is not None and action.move.old_owner and not action.move.is_announced:
            yield action.at_s, action.line


def _one_way_losses(history: History, subject: Subject) -> Iterator[tuple[float, int]]:
    """Yield the time and the line of a one-way loss that does not stop the unicast of a subject at once."""
    plan = history.plan
    if not any(plan.stream(number).cast is Cast.UNICAST for number in subject.streams):
        return
    for item in plan.conditional_assumptions:
        if item.assumption.parameter("cause") != "one-way-loss" or item.from_s == 0:
            continue
        at_s = item.from_s - PROBES_S
        pairs = select(history, replace(subject, from_s=at_s, until_s=item.from_s)).pairs
        if any(pair.first_missing() is None for pair in pairs):
            yield at_s, item.assumption.line
