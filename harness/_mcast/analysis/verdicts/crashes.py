"""Crashes of installed tools, such as corosync, that no step of the scenario caused, and failed starts.

A crashed daemon looks like a network fault to its peers, so it could satisfy an expectation such as
``ring: split``. No expectation passes after such a crash. A failure remains a failure.

With the udp transport, corosync 3.1.7 can abort if a join message arrives while it recovers the messages of
an old ring. See ``engine/common/corosync_log.py`` for the race. The built-in node never aborts.
"""

import math
from collections.abc import Iterator
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.plan.types.tools import PlanTool
lazy from _mcast.plan.workloads.corosync import PlanCorosync
from ..observations.history import History
from ..observations.model import ClusterFormed, ClusterStartFailed, ToolCrashed, ToolEnded
from ..observations.phrases import format_time
from ..observations.program_log import format_status

RING_MERGE = "ring-merge"
"""The ``subject`` parameter of the assumption that corosync does not abort in a merge."""
_MERGE_REASON = (
    "corosync is assumed to keep running when its rings merge; with the udp transport, corosync 3.1.7 can "
    "then fail an assertion in orf_token_rtr"
)
_KILLED_BY_SIGNAL = 128
"""The script that runs corosync reports a fatal signal as this number plus the signal number."""
_RECORDED_WITHIN_S = 3.0
"""How long after a crash the lab may record it, because of a core dump and the exit of related daemons."""


def describe_crashes(history: History, until_s: float = math.inf) -> str:
    """Describe the crashes up to ``until_s``, or return an empty string if there were none.

    The known start-up race of corosync is omitted, because it counts as a disturbance by the test host.
    """
    raced = {record.host for record in history.impairments if record.what == "aborted"}
    described = []
    for crash in _crashes(history):
        if crash.host in raced:
            raced.remove(crash.host)
        elif crash.at_s <= until_s + _RECORDED_WITHIN_S:
            status = _KILLED_BY_SIGNAL - crash.status if crash.status > _KILLED_BY_SIGNAL else crash.status
            described.append(
                f"{crash.program} on {crash.host} exited unexpectedly with "
                f"{format_status(status)} at {format_time(crash.at_s)}"
                # A signal ends a program at any point, so its last message is not a reason.
                f"{_quote(crash.message) if status > 0 else ''}"
            )
    # A scenario can keep corosync from starting on purpose, but a cluster without SBD has no fencing.
    failures = (failure for failure in history.clusters.failed_starts if failure.program != "corosync")
    if (first := next(failures, None)) is not None and first.at_s <= until_s:
        described.append(_describe_failure(first))
    return ", and ".join(described)


def describe_failed_start(history: History, since_s: float, until_s: float) -> str:
    """Return a clause that quotes the first daemon that fails to start in a period, or an empty string."""
    for failure in history.clusters.failed_starts:
        if since_s <= failure.at_s < until_s:
            return _describe_failure(failure)
    return ""


def quote_exit(history: History, end: ToolEnded) -> str:
    """Return a clause that quotes the reason for an exit of corosync, or an empty string."""
    records: list[ClusterStartFailed | ToolCrashed] = [*history.clusters.failed_starts, *_crashes(history)]
    for record in records:
        is_same_daemon = (record.tool, record.host, record.program) == (end.tool, end.host, "corosync")
        if is_same_daemon and 0 <= end.at_s - record.at_s <= _RECORDED_WITHIN_S:
            return _quote(record.message) if end.status < _KILLED_BY_SIGNAL else ""
    return ""


def _describe_failure(failure: ClusterStartFailed) -> str:
    return f"{failure.program} does not start on {failure.host}{_quote(failure.message)}"


def _quote(message: str) -> str:
    return f', and reports "{message}"' if message else ""


def _crashes(history: History) -> list[ToolCrashed]:
    """Return one record for each crash, in chronological order."""
    crashes = {}
    for record in history.tool_exits:
        key = record.tool, record.host, record.at_s
        if isinstance(record, ToolCrashed):
            crashes[key] = record
        elif record.status > _KILLED_BY_SIGNAL:  # the run folders of earlier releases have no crash records
            crashes[key] = ToolCrashed(
                at_s=record.at_s, tool=record.tool, host=record.host, program="corosync", status=record.status
            )
    return list(crashes.values())


def merge_assumptions(history: History, tool: PlanTool, until_s: float) -> Iterator[Assumption]:
    """Yield an assumption if the parts of a built-in multicast cluster have merged, or have tried to.

    Also yield the assumptions about nodes that have lost their address.
    """
    if tool.program != "corosync":
        return
    assert isinstance(tool, PlanCorosync)
    yield from _address_assumptions(history, tool, until_s)
    if tool.transport.needs_multicast and _has_merged(history, tool, until_s):
        file = str(history.plan.file)
        yield AssumptionCode.BUILT_IN_PROGRAM.assumption(file=file, reason=_MERGE_REASON, subject=RING_MERGE)


def _address_assumptions(history: History, cluster: PlanCorosync, until_s: float) -> Iterator[Assumption]:
    """Yield an assumption for each node that had another address of the subnet in place of its own."""
    states = (state for state in history.clusters.addresses if state.tool == cluster.number)
    for node in dict.fromkeys(state.host for state in states if state.substitute and state.at_s <= until_s):
        if cluster.on(node).transport.value != "knet":
            reason = (
                f"{node} is assumed not to use another address of the subnet when it lacks its own, although "
                'corosync does so with udp and udpu, and may then not rejoin; use "tool: system" to run it'
            )
            yield AssumptionCode.BUILT_IN_PROGRAM.assumption(
                file=str(history.plan.file),
                reason=reason,
                traffic=cluster.name,
                subject="other-address",
                node=node,
            )


def _has_merged(history: History, tool: PlanTool, until_s: float) -> bool:
    """Return whether a node that had lost a running peer has formed a ring without losing another one."""
    clusters = history.clusters
    complete_rings: dict[str, ClusterFormed] = {}
    latest_members: dict[str, set[str]] = {}
    for ring in clusters.records:
        if not isinstance(ring, ClusterFormed) or ring.tool != tool.number or ring.at_s > until_s:
            continue
        earlier = complete_rings.get(ring.host)
        if earlier is not None and len(ring.members) > 1 and clusters.survives(earlier, ring.at_s):
            previous = latest_members[ring.host]
            # A peer that has restarted meanwhile joins the ring, which is not a merge.
            separated = [replace(earlier, host=peer) for peer in earlier.members if peer not in previous]
            has_running_peer = any(clusters.survives(record, ring.at_s) for record in separated)
            if has_running_peer and previous.issubset(ring.members):
                return True
        latest_members[ring.host] = set(ring.members)
        if len(ring.members) == len(tool.hosts):
            complete_rings[ring.host] = ring
    return False
