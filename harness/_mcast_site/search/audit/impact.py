"""Measure the impact of a failure on the surviving nodes.

``observe`` runs in the same process as the prediction, which may be a worker process or a Dask worker.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import combinations

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import ClusterLink, Record
from _mcast.analysis.verdicts import phrases
from _mcast.analysis.verdicts.availability import SETTLING_S, Availability, Pause, Period, clipped, gaps
from _mcast.analysis.verdicts.fencing import assess_cluster
from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.analysis.verdicts.phrases import format_length
from _mcast.analysis.verdicts.redundancy import DownLink, describe_down_links
from _mcast.assumptions import Assumption
from _mcast.engine.runner.cached_assumptions import cacheable_assumptions
from _mcast.engine.runner.predict import Prediction
from _mcast.plan.types.fencing import FencingKind, FencingPolicy
from _mcast.plan.types.model import ExpectCluster
from _mcast.plan.workloads.corosync import PlanCorosync
from .model import FailureImpact

_LATE_S = 30.0
"""The minimum delay between a failure and a pause for which ``describe`` reports the delay."""
_Rings = dict[str, list[tuple[Period, frozenset[str]]]]


@dataclass(frozen=True, slots=True, kw_only=True)
class Observation:
    """The impact in one prediction. ``problems`` describes the first expectation that did not pass."""

    impact: FailureImpact
    problems: tuple[str, ...]
    assumptions: tuple[Assumption, ...]


def observe(prediction: Prediction) -> Observation:
    """Evaluate the prediction for a plan that ``AuditedNetwork.plan_for`` created."""
    plan = prediction.outcome.plan
    window = plan.expectations[-1]
    (cluster,) = plan.tools
    assert isinstance(window, ExpectCluster)
    assert isinstance(cluster, PlanCorosync)
    failed = (verdict for verdict in prediction.outcome.verdicts if verdict.status is not Status.PASSED)
    return Observation(
        impact=measure_impact(History(prediction.records, plan), prediction.records, cluster, window.since_s),
        problems=next(map(_problems, failed), ()),
        assumptions=cacheable_assumptions(prediction),
    )


def describe(impact: FailureImpact) -> str:
    """Describe an impact in one line, with the most harmful effect first."""
    parts = ["two parts of the cluster both have quorum"] if impact.split_brain else []
    told: set[str] = set()
    for nodes, singular, plural in (
        (impact.fenced, "is fenced", "are fenced"),
        (impact.at_risk, "may be fenced", "may be fenced"),
        (impact.without_quorum, "loses quorum", "lose quorum"),
        (impact.separated, "leaves the ring", "leave the ring"),
    ):
        if others := [node for node in nodes if node not in told]:
            is_all = len(others) == len(impact.survivors) > 2
            subject = f"all {len(others)} running nodes" if is_all else phrases.listed(others, most=4)
            parts.append(f"{subject} {singular if len(others) == 1 else plural}")
            told.update(others)
    if impact.idle_at_risk:
        parts.append(describe_idle_nodes(impact))
    if impact.without_quorum_s > impact.pause_s:
        if impact.recovers:  # Otherwise, the length is only that of the run.
            parts.append(f"quorum is lost for {format_length(impact.without_quorum_s)}")
    elif impact.pause_s:
        delay = f", starting after {format_length(impact.began_s)}" if impact.began_s >= _LATE_S else ""
        parts.append(f"delivery pauses for {format_length(impact.pause_s)}{delay}")
    if parts:
        parts.append("the cluster recovers" if impact.recovers else "the cluster does not recover")
    return "; ".join(parts) or "no effect"


def describe_idle_nodes(impact: FailureImpact) -> str:
    """Name the nodes that escape fencing only while they are idle, or return an empty string."""
    if not impact.idle_at_risk:
        return ""
    return f"an HA guest on {phrases.listed(impact.idle_at_risk, most=4)} would cause fencing"


def _problems(verdict: Verdict) -> tuple[str, ...]:
    return tuple(filter(None, (verdict.conclusion, verdict.got, verdict.cause)))


def measure_impact(
    history: History, records: Sequence[Record], cluster: PlanCorosync, from_s: float
) -> FailureImpact:
    """Return the impact of everything that happened in a run after ``from_s``."""
    observed = Availability(history, cluster)
    end_s = observed.end_s
    running = {node: periods[-1][0] for node, periods in observed.running.items() if periods[-1][1] >= end_s}
    # A node that has been restarted is not a survivor, but it can form a second ring that has quorum.
    survivors = tuple(node for node, started_s in running.items() if started_s <= from_s)
    rings: _Rings = {
        node: [
            (part, frozenset(members).intersection(survivors))
            for period, members in observed.rings(node)
            for part in clipped([period], from_s, end_s)
        ]
        for node in survivors
    }
    quorate = {node: clipped(observed.quorate(node), from_s, end_s) for node in survivors}
    inquorate = {node: found for node in survivors if (found := gaps(quorate[node], from_s, end_s))}
    partial = [
        (period, members)
        for own in rings.values()
        for period, members in own
        if len(members) < len(survivors)
    ]
    quorate_rings = {
        members for node, own in rings.items() for period, members in own if clipped(quorate[node], *period)
    }
    assessment = assess_cluster(history, cluster, since_s=from_s)
    pauses = [pause for pause in assessment.pauses if pause.node in survivors]
    longest = max(pauses, key=lambda pause: pause.length_s, default=None)
    damage = [*(period for period, _ in partial), *(gap for own in inquorate.values() for gap in own)]
    periods = [*damage, *((pause.from_s, pause.until_s) for pause in pauses)]
    fenced = tuple(node for node in assessment.fenced if node in survivors)
    at_risk = tuple(node for node in assessment.at_risk if node in survivors)
    failed_links, dead = _links(records, cluster, survivors, from_s)
    split = max((period for period, _ in partial), key=lambda period: period[1] - period[0], default=None)
    outages = [(found.from_s, found.outage_s) for found in assessment.nodes if found.node in fenced]
    expiry_s = (cluster.fencing or FencingPolicy(kind=FencingKind.PROXMOX)).expiry_s[1]
    visible = [min(start_s + expiry_s, start_s + length_s) for start_s, length_s in outages if start_s]
    visible += [] if longest is None else [min(longest.from_s + expiry_s, longest.until_s)]
    visible += [min(start_s for start_s, _ in damage)] if damage else []
    inquorate_s = [until_s - start_s for own in inquorate.values() for start_s, until_s in own]
    return FailureImpact(
        survivors=survivors,
        pause_s=0.0 if longest is None else round(longest.length_s, 1),
        recovers=all(until_s < end_s for _, until_s in periods),
        separated=_separated(survivors, {ring for _, ring in partial}, quorate_rings),
        without_quorum=tuple(inquorate),
        without_quorum_s=round(max(inquorate_s, default=0.0), 1),
        fenced=fenced,
        at_risk=at_risk,
        fencing=assessment.summary if assessment.nodes else "",
        may_fence=_may_fence(history, cluster, survivors, from_s),
        idle_at_risk=_idle_at_risk(history, cluster, survivors, from_s),
        split_brain=_has_split_brain(observed, running, assessment.pauses, from_s),
        failed_links=failed_links,
        dead_links=tuple(sorted({item.link for item in dead})),
        dead_link_notes=tuple(describe_down_links(dead)),
        split_s=None if split is None else (split[0] - from_s, split[1] - from_s),
        began_s=0.0 if longest is None else longest.from_s - from_s,
        settled_s=max(visible, default=from_s) - from_s,
    )


def _may_fence(history: History, cluster: PlanCorosync, survivors: tuple[str, ...], from_s: float) -> bool:
    for kind in FencingKind:
        policy = FencingPolicy(kind=kind).for_working_cluster(cluster.device_sync_timeout_s)
        outcome = assess_cluster(history, replace(cluster, fencing=policy), since_s=from_s)
        if not {*outcome.fenced, *outcome.at_risk}.isdisjoint(survivors):
            return True
    return False


def _idle_at_risk(
    history: History, cluster: PlanCorosync, survivors: tuple[str, ...], from_s: float
) -> tuple[str, ...]:
    """Return the survivors without an armed watchdog that a failure could fence if they had one."""
    policy = cluster.fencing
    if policy is None or policy.nodes is None:
        return ()
    outcome = assess_cluster(history, replace(cluster, fencing=replace(policy, nodes=None)), since_s=from_s)
    endangered = {*outcome.fenced, *outcome.at_risk}.difference(policy.nodes)
    return tuple(node for node in survivors if node in endangered)


def _separated(
    survivors: tuple[str, ...], partial: set[frozenset[str]], quorate: set[frozenset[str]]
) -> tuple[str, ...]:
    """Return the nodes that were missing from the main ring, or every node if there was no main ring.

    A ring is the main ring if it contains a majority of the survivors. If no ring does, a ring that has
    quorum is the main ring.
    """
    main = {members for members in partial if 2 * len(members) > len(survivors)} or partial & quorate
    if main:
        return tuple(node for node in survivors if any(node not in members for members in main))
    return survivors if partial else ()


def _has_split_brain(
    observed: Availability, started_s: Mapping[str, float], pauses: Sequence[Pause], from_s: float
) -> bool:
    """Return whether two rings without a common member worked with quorum at the same time.

    A node keeps its old quorum flag until its new ring delivers messages, so its pauses do not count.
    """
    active: set[tuple[Period, frozenset[str]]] = set()
    for node, start_s in started_s.items():
        paused = [(pause.from_s, pause.until_s) for pause in pauses if pause.node == node]
        for quorate in clipped(observed.quorate(node), max(start_s, from_s), observed.end_s):
            for working in gaps(paused, *quorate):
                for period, members in observed.rings(node):
                    active.update((part, frozenset(members)) for part in clipped([period], *working))
    return any(
        first.isdisjoint(second) and min(a[1], b[1]) - max(a[0], b[0]) > SETTLING_S
        for (a, first), (b, second) in combinations(active, 2)
    )


def _links(
    records: Iterable[Record], cluster: PlanCorosync, survivors: tuple[str, ...], from_s: float
) -> tuple[tuple[int, ...], list[DownLink]]:
    """Return the kronosnet links that failed after ``from_s``, and the links that were down at that time."""
    failed: set[int] = set()
    state: dict[tuple[str, str, int], bool] = {}
    for record in records:
        if not isinstance(record, ClusterLink):
            continue
        if record.at_s < from_s:
            state[record.host, record.peer, record.link] = record.up
        elif not record.up and record.host in survivors and record.peer in survivors:
            failed.add(record.link)
    dead = [
        DownLink(link=link, node=host, peer=peer)
        for host, peer, link in _all_links(cluster)
        if state and not state.get((host, peer, link))
    ]
    return tuple(sorted(failed)), dead


def _all_links(cluster: PlanCorosync) -> Iterator[tuple[str, str, int]]:
    for host in cluster.hosts:
        yield from (
            (host, peer, link.number) for peer in cluster.peers_of(host) for link in cluster.knet.links
        )
