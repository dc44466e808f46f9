"""Evaluation of a cluster expectation, whose state must hold either at one time or throughout a period.

The state of a cluster changes only with a record or a timeline step, so only those times are examined.
"""

from bisect import bisect_left
from dataclasses import replace
from itertools import pairwise

from _mcast.algorithms import merged
from _mcast.plan.types.model import ExpectCluster
from _mcast.plan.types.outages import Outage, Outages, find_restarts, is_running
from ..observations.history import History
from . import phrases
from .availability import Period
from .clusters import expected_cluster, has_state
from .finding import Finding
from .model import Status
from .outages import evaluate_state, evaluate_with_outages


def evaluate_cluster_expectation(
    history: History, expectation: ExpectCluster, slack_s: float = 0.0
) -> Finding:
    """Evaluate all keys of a cluster expectation. A period is shortened by ``slack_s`` at both ends."""
    if not expectation.throughout:
        return evaluate_with_outages(history, expectation, slack_s)
    at_end = evaluate_with_outages(history, replace(expectation, at_s=expectation.last_s), slack_s)
    finding, difference = at_end, _find_difference(history, expectation, slack_s)
    if difference is not None and (difference.status is Status.FAILED or at_end.status is not Status.FAILED):
        finding = replace(difference, fencing=at_end.fencing, longest_pause_s=at_end.longest_pause_s)
    name = expected_cluster(history, expectation).name
    period = f"{name} {phrases.window(expectation.since_s, expectation.at_s)}"

    def for_period(text: str) -> str:
        return f"{period}: {text.partition(': ')[2]}"

    got = for_period(finding.got) if finding.status is Status.PASSED else finding.got
    return replace(finding, expected=for_period(finding.expected), got=got)


def first_difference_s(history: History, expectation: ExpectCluster) -> float | None:
    """Return the first time from ``since_s`` on at which the state differs, or None if it never does."""
    found = _scan(history, expectation, 0.0)
    return found[0] if found is not None and found[1].status is Status.FAILED else None


def periods_of_state(history: History, state: ExpectCluster) -> list[Period]:
    """Return the periods of a run in which a cluster has the rings and the quorum of an expectation."""
    end_s = history.plan.duration_s
    times_s = sorted(at_s for at_s in _change_times_s(history, state) if at_s < end_s)
    periods = pairwise((*times_s, end_s))
    return merged(period for period in periods if has_state(history, state, period[0]))


def _find_difference(history: History, expectation: ExpectCluster, slack_s: float) -> Finding | None:
    """Return the result for the first time at which the state differs or is unknown, or None."""
    found = _scan(history, expectation, slack_s)
    if found is None:
        return None
    finding = found[1]
    if finding.status is Status.FAILED and _scan(history, expectation, slack_s + history.guard_s) is None:
        got = f"{finding.got}, but that is too close to the start or end of the period for a reliable result"
        return Finding(status=Status.INCONCLUSIVE, expected=finding.expected, got=got)
    return finding


def _scan(history: History, expectation: ExpectCluster, margin_s: float) -> tuple[float, Finding] | None:
    """Return the first failed result and its time, or else the first inconclusive result, or None.

    The period is shortened by ``margin_s`` at both ends. If nothing remains, its middle is examined with the
    rest of the margin as a tolerance.
    """
    cut_s = min(margin_s, (expectation.last_s - expectation.since_s) / 2)
    from_s, until_s = expectation.since_s + cut_s, expectation.last_s - cut_s
    changes_s = sorted(_change_times_s(history, expectation))
    later_s = [at_s for at_s in changes_s if from_s < at_s <= until_s]
    rejoining = _find_rejoining(history, expectation, changes_s)
    unknown = None
    for at_s in (from_s, *later_s):
        state = _without_rejoining(expectation.state_at(at_s), rejoining)
        finding = evaluate_state(history, state, margin_s - cut_s)
        if finding.status is Status.FAILED:
            return at_s, finding
        if finding.status is Status.INCONCLUSIVE:
            unknown = unknown or (at_s, finding)
    return unknown


def _find_rejoining(history: History, expectation: ExpectCluster, changes_s: list[float]) -> Outages:
    """Return the periods from each start of a stopped node until the node has quorum again.

    Both times must lie inside the expectation's period. A node that does not regain quorum by the end, or
    before it stops again, therefore has no such period, and violates the expectation from its start.
    """
    log, cluster = history.clusters, expected_cluster(history, expectation)
    found: dict[str, tuple[Outage, ...]] = {}
    for node in cluster.hosts:
        for stop in log.stops.get(node, ()):
            if stop.is_reset or stop.until_s <= expectation.since_s:
                continue
            for at_s in changes_s[bisect_left(changes_s, stop.until_s) :]:
                if at_s > expectation.last_s or not log.is_running(node, at_s):
                    break
                if log.is_quorate(cluster, node, at_s):
                    period = Outage(from_s=stop.until_s, until_s=at_s, clean=True)
                    found[node] = (*found.get(node, ()), period)
                    break
    return found


def _without_rejoining(state: ExpectCluster, rejoining: Outages) -> ExpectCluster:
    """Do not require quorum on the nodes that are rejoining, unless no other node would have to have it."""
    others = tuple(node for node in state.quorate or () if is_running(rejoining, node, state.at_s))
    return replace(state, quorate=others) if others else state


def _change_times_s(history: History, expectation: ExpectCluster) -> set[float]:
    """Return the times at which a part of the expected state can change."""
    cluster, actions = expected_cluster(history, expectation), history.plan.actions
    times_s = {*history.clusters.change_times_s(cluster.number), *map(cluster.start_of, cluster.hosts)}
    times_s.update(action.at_s for action in actions)
    for restarts in find_restarts(actions).values():
        times_s.update(restart.until_s for restart in restarts)
    if expectation.links_up or expectation.link_down:
        times_s.update(record.at_s for record in history.tools.knet.records if record.tool == cluster.number)
    return times_s
