"""Timeline events for the kronosnet links and the data MTU of cluster nodes."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.analysis.observations.model import ClusterLink
from multicast_harness._internal.analysis.observations.phrases import names
from multicast_harness._internal.reporting.timeline.model import Event, EventKind

_SIMULTANEOUS_S = 0.3
"""The time window for merging state changes of the same link number into one event.

The window is longer than kronosnet's timer interval.
"""


def knet_events(history: History, lanes: dict[str, str]) -> Iterator[Event]:
    """Yield the link and MTU changes. A node's simultaneous changes for several peers form one event."""
    groups: list[list[ClusterLink]] = []
    latest: dict[tuple[int, str, int, bool], list[ClusterLink]] = {}
    sizes: dict[tuple[int, str], int] = {}
    for record in history.tools.knet.records:
        if isinstance(record, ClusterLink):
            key = (record.tool, record.host, record.link, record.up)
            if key not in latest or record.at_s - latest[key][0].at_s > _SIMULTANEOUS_S:
                latest[key] = []
                groups.append(latest[key])
            latest[key].append(record)
        elif sizes.get((record.tool, record.host)) != record.size:
            sizes[record.tool, record.host] = record.size
            text = f"set the kronosnet data MTU to {record.size} bytes"
            yield Event(
                at_s=record.at_s, lane=lanes.get(record.host, record.host), kind=EventKind.CLUSTER, text=text
            )
    for group in groups:
        first, peers = group[0], names(tuple(record.peer for record in group))
        text = f"marked kronosnet link {first.link} to {peers} as {'up' if first.up else 'down'}"
        yield Event(
            at_s=first.at_s, lane=lanes.get(first.host, first.host), kind=EventKind.CLUSTER, text=text
        )
