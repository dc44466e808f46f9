"""Decide whether a stall of the test host can have changed the result of a run."""

import math
from collections.abc import Iterable
from itertools import pairwise

from _mcast.plan.workloads.real_programs import installed_clusters, runs_real_programs
from ..observations.history import History
from ..observations.model import LOGGED_PAUSE, HostDisturbance

MIN_STALL_S = 0.25
"""The real time from which a delay counts as a stall. Shorter delays are typical of a busy host."""


def describe_stall(records: Iterable[HostDisturbance]) -> str:
    """Quote corosync's longest pause, or else name the longest stall.

    Return an empty string if there is neither.
    """
    stalls = [record for record in records if record.detail]
    if not stalls:
        return ""
    return max(stalls, key=lambda record: (record.what == LOGGED_PAUSE, record.late_s)).detail


def describe_cluster_stall(history: History, until_s: float) -> str:
    """Describe a stall that was long enough to break the ring of an installed corosync.

    Return an empty string if there was no such stall before ``until_s``.
    """
    records = history.impaired_until(until_s)
    if not records:
        return ""
    token_s = min((cluster.token_s for cluster in installed_clusters(history.plan)), default=math.inf)
    stall = describe_stall(item for item in records if item.what == LOGGED_PAUSE or item.late_s >= token_s)
    return f"this host stalled the cluster ({stall})" if stall else ""


def may_pass_through_stall(history: History) -> bool:
    """Return whether a stall can have produced an expected symptom, or shortened an injected fault."""
    plan = history.plan
    if not runs_real_programs(plan):
        return any(record.late_s >= MIN_STALL_S * plan.speed for record in history.impairments)
    for step, following in pairwise(history.steps):
        planned_s = following.at_s - step.at_s
        if step.late_s - following.late_s >= max(planned_s / 2, MIN_STALL_S * plan.speed):
            return True
    return bool(describe_cluster_stall(history, plan.duration_s))
