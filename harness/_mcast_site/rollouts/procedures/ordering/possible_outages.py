"""Test a step against the worst case of an interruption whose extent the configurations do not show."""

import math
from dataclasses import replace

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.switching import Outage
from .assessments import assessment_of
from .steps import StepTransition
from .transients import TransientPhase, list_phases, spare_time_s


def may_lose_quorum(transition: StepTransition, outage: Outage, length_s: float) -> bool:
    """Return whether a node loses quorum if an outage adds to the interruptions that a step causes itself."""
    if outage == Outage():
        return False
    after = transition.after
    afterwards = TransientPhase(until_s=length_s, state=after, cause="")
    quorate_after = assessment_of(after).membership.quorate
    lasting = assessment_of(transition.before).membership.quorate & quorate_after
    for phase in (afterwards, *list_phases(transition)):
        # A node that starts in the step only joins later, unless the outage does not end.
        quorate = quorate_after if math.isinf(phase.until_s) else lasting
        own = phase.state.outage
        combined = Outage(cards=own.cards | outage.cards, blocked=own.blocked | outage.blocked)
        worst = replace(
            phase,
            state=replace(phase.state, outage=combined),
            until_s=min(phase.until_s, phase.since_s + length_s),
        )
        if spare_time_s(worst, after) <= 0 and not quorate <= Assessment(worst.state).membership.quorate:
            return True
    return False
