"""Comparison of probe tool results in two runs: reply loss per host and peer, and exit status.

A switch learns a new member instantly in the model but takes a moment in a lab, so a few replies at the start
are insignificant. If memberships can expire or the network changes while a tool runs, replies may be lost for
the duration of the tolerance.
"""

from collections.abc import Iterator

from _mcast.plan.types.model import Plan
from _mcast.plan.types.tools import PlanTool
from ..observations.history import History
from ..observations.probe_log import PeerAnswers
from ..observations.spans import Spans
from ..verdicts import phrases
from .model import Difference, DifferenceKind
from .tolerance import SETTLES_IN_REAL_S

_IN_FLIGHT_ALLOWANCE = 2
"""The number of probe replies by which two runs may differ because replies were still in flight.

Replies can be in flight when the probe tool starts listening and when it exits.
"""
_RANDOM_LOSS_ALLOWANCE = 0.1
"""The fraction by which the reply loss of two runs may differ if a link drops frames at random."""


def report_differences(
    plan: Plan, left: History, right: History, tolerance_s: float, until_s: float
) -> Iterator[Difference]:
    """Yield the significant differences between the probe tool results of two runs.

    Only tools that exited in both runs are compared.
    """
    for tool in plan.tools:
        for host in tool.hosts:
            ends = (left.tools.ended(tool.number, host), right.tools.ended(tool.number, host))
            if any(end is None or end.at_s > until_s for end in ends):
                continue
            pairs = list(_of_host(tool, host, left, right))
            allowed = _allowed(plan, tool, tolerance_s)
            found = [pair for pair in pairs if pair.differs > allowed]
            yield from (pair.difference(until_s) for pair in found)
            statuses = [end.status for end in ends if end is not None]
            if len(set(statuses)) > 1 and not any(pair.differs for pair in pairs):
                yield _of_status(tool, host, statuses, until_s)


class _Pair:
    """The probe tool statistics that one host reported about one peer in each of the two runs."""

    def __init__(self, tool: PlanTool, host: str, peer: str, cast: str, sides: tuple[_Side, _Side]) -> None:
        self._tool, self._host, self._peer, self._cast = tool, host, peer, cast
        self._sides = sides
        losses = [side.loss for side in sides]
        self.differs = abs(losses[0] - losses[1]) * max(side.asked for side in sides)

    def difference(self, until_s: float) -> Difference:
        """Return the difference between the probe tool statistics of the two runs.

        The difference starts at the last reply of the run in which the replies stopped first.
        """
        last = [side.heard.last_s for side in self._sides if side.heard.last_s is not None]
        at_s = self._tool.start_s if len(last) < len(self._sides) else min(last)
        ours, theirs = (side.told(self._tool, self._cast, self._peer) for side in self._sides)
        return Difference(
            subject=DifferenceKind.REPORT,
            at_s=at_s,
            until_s=until_s,
            hop=self._host,
            left=ours,
            right=theirs,
            hosts=(self._peer, self._host),
        )


class _Side:
    """The probe tool statistics that one host reported about one peer in a single run."""

    def __init__(self, heard: PeerAnswers, asked: Spans) -> None:
        self.heard = heard
        self.asked = heard.sent(asked)
        self.loss = heard.loss(asked)

    def told(self, tool: PlanTool, cast: str, peer: str) -> str:
        """Describe the fraction of a peer's responses that the host lost."""
        return (
            f"lost {phrases.share(self.loss)} of {phrases.count(self.asked, f'{cast} response')} from "
            f"{peer} ({tool.name})"
        )


def _of_host(tool: PlanTool, host: str, left: History, right: History) -> Iterator[_Pair]:
    for peer in tool.peers_of(host):
        for cast in (kind.value for kind in tool.casts):
            ours, theirs = (
                _Side(
                    run.tools.heard(tool.number, host, cast).get(peer, PeerAnswers()),
                    run.tools.requests(tool.number, host, peer),
                )
                for run in (left, right)
            )
            yield _Pair(tool, host, peer, cast, (ours, theirs))


def _of_status(tool: PlanTool, host: str, statuses: list[int], until_s: float) -> Difference:
    ours, theirs = (f"reports exit status {status} for {tool.name}" for status in statuses)
    return Difference(
        subject=DifferenceKind.REPORT, at_s=tool.start_s, until_s=until_s, hop=host, left=ours, right=theirs
    )


def _allowed(plan: Plan, tool: PlanTool, tolerance_s: float) -> float:
    """Return the number of lost probe replies by which two runs may differ."""
    requests = (min(tool.stop_s, tool.asks_until_s) - tool.start_s) / tool.period_s
    ends = (*plan.impaired, *(end for action in plan.actions for end in action.impaired))
    by_chance = any(
        0 < impairment.loss < 1 or impairment.holds_frames for end in ends for impairment in end.impairments
    )
    chance = _RANDOM_LOSS_ALLOWANCE * requests if by_chance else 0.0
    lasts_s = requests * tool.period_s
    settles_s = SETTLES_IN_REAL_S * plan.speed
    may_change = bool(plan.actions) or lasts_s + tolerance_s >= _memberships_last_s(plan)
    return _IN_FLIGHT_ALLOWANCE + chance + (tolerance_s if may_change else settles_s) / tool.period_s


def _memberships_last_s(plan: Plan) -> float:
    """Return the shortest membership timeout of any switch, or infinity if memberships never expire."""
    behaviours = [config for switch in plan.switches for config in switch.behaviour.values()]
    times = (
        config.membership_interval_s
        for config in behaviours
        if config.snooping and config.membership_interval_s
    )
    return min(times, default=float("inf"))
