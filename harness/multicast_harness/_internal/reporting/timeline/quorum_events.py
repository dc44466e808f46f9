"""Timeline events for the quorum of cluster nodes."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.reporting.timeline.model import Event, EventKind


def quorum_events(history: History, lanes: dict[str, str]) -> Iterator[Event]:
    """Yield an event each time that a node gains or loses quorum. A node starts without quorum."""
    log = history.clusters
    for tool in history.plan.tools:
        for node in tool.hosts:
            before = None
            for report in log.quorum_reports(tool.number, node) or ():
                was_quorate = before is not None and before.quorate and log.survives(before, report.at_s)
                before = report
                if report.quorate is not was_quorate:
                    change = "gained" if report.quorate else "lost"
                    text = f"{change} quorum with {report.votes} of {report.expected_votes} expected votes"
                    yield Event(
                        at_s=report.at_s, lane=lanes.get(node, node), kind=EventKind.CLUSTER, text=text
                    )
