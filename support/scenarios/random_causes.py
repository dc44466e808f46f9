"""Compare the causes of losses after random ``configure`` steps with the causes in each state alone."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from _mcast.analysis.explanation.changed_settings import CITATION_PREFIX
from _mcast.analysis.explanation.model import Explanation
from _mcast.analysis.explanation.trace import explain
from _mcast.analysis.observations.history import History
from _mcast.engine.runner.predict import predict
from support.scenarios.random_changes import PERIOD_S, Data, RandomChanges, plan_from

_SETTLED_S = PERIOD_S - 20
_HISTORY = re.compile(
    rf"{re.escape(CITATION_PREFIX)}.*?\)\]|scenario\.yaml:\d+|line \d+|since (the start|[\d.]+ s)|at [\d.]+ s"
)
"""The parts of a cause that depend on how the network has reached its state."""
_ROOT_CAUSES = {
    "filter": r"(?:ACL \w+ on port|because port) (\w+)",
    "link": r"the link (\S+) - (\S+)",
    "inactive querier": r"querier on (\w+)[^.]* is inactive",
    "no querier": r"no querier in|runs an IGMP querier|was stopped|no longer linked",
}
"""The root causes of a snooping decision. The group of a pattern captures the place."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ComparedLoss:
    """A datagram that is lost in state ``number``, and the same datagram in that state alone."""

    number: int
    found: Explanation
    alone: Explanation
    is_new: bool
    """Whether the pair received its datagrams in the previous state."""

    @property
    def has_same_cause(self) -> bool:
        return cause_of(self.found) == cause_of(self.alone)

    @property
    def is_cited(self) -> bool:
        """Whether the cause cites the step that has led to the state."""
        return f"{CITATION_PREFIX}{self.number * PERIOD_S + 10:.1f} s" in self.found.summary


def compare_losses(changes: RandomChanges) -> Iterator[ComparedLoss]:
    """Yield the loss of each pair and stream at the end of each changed state."""
    history = history_of(changes.scenario)
    for number, state in enumerate(changes.states[1:], 1):
        alone = history_of(state)
        at_s = number * PERIOD_S + _SETTLED_S
        for stream in history.plan.streams:
            for sender in stream.senders:
                for receiver in sorted(set(stream.receivers) - {sender}):
                    found = explain(history, stream, sender, receiver, at_s)
                    if found.delivered is False:
                        yield ComparedLoss(
                            number=number,
                            found=found,
                            alone=explain(alone, stream, sender, receiver, _SETTLED_S),
                            is_new=bool(
                                explain(history, stream, sender, receiver, at_s - PERIOD_S).delivered
                            ),
                        )


def history_of(scenario: Data) -> History:
    plan = plan_from(scenario)
    return History(predict(plan).records, plan)


def cause_of(found: Explanation) -> tuple[str, ...]:
    """Return the kind and the place of a loss's cause.

    The switch at which a missing snooping entry first stops a datagram depends on the order of earlier
    events, so snooping decisions are compared by their root cause.
    """
    stop = found.stopped_at
    if stop is None:
        return ("unknown",)
    if not stop.knew:
        return (stop.kind.value, stop.device, *(_HISTORY.sub("", text) for text in (stop.why, *stop.because)))
    summary = found.summary.partition("Later in the same loss")[0]
    for kind, pattern in _ROOT_CAUSES.items():
        if match := re.search(pattern, _HISTORY.sub("", summary), re.IGNORECASE):
            return (kind, *sorted(match.groups()))
    return ("unknown", stop.device)
