"""Define a lasting harm, and decide whether a passing run must report it.

A harm lasts if it persists at the end of the continued run, or if it recurs after the last change. The
functions here need no records. ``lasting_harm`` and ``cluster_harms`` obtain their arguments from a run.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.plan.types.model import ActionKind, End, Plan

Period = tuple[float, float]

LASTING_S = 20.0
"""The time for which an outage must have persisted at the end. A shorter outage may be a transition."""
TOLERANCE_S = 1.0
"""The difference by which the times in a run and in its continuation can vary."""
_SAME_SUBJECT = frozenset(
    {
        AssumptionCode.EARLY_CHECK,
        AssumptionCode.SPLIT_BRAIN,
        AssumptionCode.UNEXPECTED_FENCING,
        AssumptionCode.UNEXPECTED_STALL,
    }
)
"""The warnings that already report an unstated outage of the cluster that they name."""


class HarmKind(StrEnum):
    """The kinds of harm. The values are parameters of ``accept`` entries."""

    LOSS = "loss"
    UNICAST_LOSS = "unicast-loss"
    SPLIT_BRAIN = "split-brain"
    FENCING = "fencing"
    NO_QUORUM = "no-quorum"
    STALL = "stall"
    STOPPED = "stopped"
    DEAD_LINK = "dead-link"
    NO_DEVICE_VOTE = "no-device-vote"


@dataclass(frozen=True, slots=True, kw_only=True)
class Onset:
    """The start of an outage that lasts, or of the first outage in a series."""

    since_s: float
    recurs: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Harm:
    """A lasting harm to one receiver of a stream, or to one node of a cluster."""

    kind: HarmKind
    traffic: str
    node: str
    onset: Onset


@dataclass(frozen=True, slots=True, kw_only=True)
class Outage:
    """A period of harm to one receiver of a stream, or to one node of a cluster."""

    kind: HarmKind
    traffic: str
    node: str
    from_s: float
    until_s: float

    def overlaps(self, from_s: float, until_s: float) -> bool:
        """Return whether a time or a time window reaches into the outage, and does not merely touch it."""
        return from_s < self.until_s - TOLERANCE_S and self.from_s + TOLERANCE_S < until_s

    def coincides_with(self, other: Outage) -> bool:
        """Return whether two outages are the same harm to the same traffic, at overlapping times."""
        is_same_harm = (self.kind, self.traffic) == (other.kind, other.traffic)
        return is_same_harm and self.overlaps(other.from_s, other.until_s)


def find_onset(outages: Sequence[Period], *, settled_s: float, end_s: float) -> Onset | None:
    """Return the onset of a lasting harm in a sorted list of outages, or None if they are transient.

    ``settled_s`` is the time of the last change, which can itself cause one outage.
    """
    later = [from_s for from_s, _ in outages if from_s > settled_s]
    if len(later) > 1:
        return Onset(since_s=next(from_s for from_s, until_s in outages if until_s > settled_s), recurs=True)
    if outages:
        from_s, until_s = outages[-1]
        if until_s >= end_s and end_s - from_s >= LASTING_S:
            return Onset(since_s=from_s)
    return None


def is_unplugged(plan: Plan, interface: str) -> bool:
    """Return whether the timeline leaves the link of a host's interface down, or all members of its bond."""
    down: set[End] = set()
    for action in plan.actions:
        if action.kind is ActionKind.LINK_DOWN:
            down.update(action.ends)
        elif action.kind is ActionKind.LINK_UP:
            down.difference_update(action.ends)
    if any(end.device == interface for end in down):
        return True
    host = plan.host(interface)
    bond = next((switch for switch in plan.switches if switch.name == host.switch and switch.is_bond), None)
    if bond is None:
        return False
    return all(End(device=bond.name, port=port.name) in down for port in bond.ports if port.name != host.port)


def is_reported(harm: Harm, doubt: Assumption, *, duration_s: float, horizon_s: float) -> bool:
    """Return whether another warning has the same subject, so that one ``accept`` entry remains enough.

    ``duration_s`` is the end of the run, and ``horizon_s`` is the end of its expectations.
    """
    since_s = harm.onset.since_s + TOLERANCE_S
    if doubt.code is AssumptionCode.EXPIRY_AFTER_END:
        return since_s >= duration_s
    if doubt.code is AssumptionCode.UNCHECKED_STEP:
        return horizon_s <= since_s <= duration_s + LASTING_S
    if doubt.parameter("traffic") != harm.traffic:
        return False
    if doubt.code is AssumptionCode.REMAINING_SYMPTOM:
        return harm.node in doubt.parameter("nodes").split()
    return doubt.code in _SAME_SUBJECT
