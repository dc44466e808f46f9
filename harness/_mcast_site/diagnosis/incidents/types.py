"""The incident timeline of a cluster, which merges the logs of its nodes.

Times are in seconds since 1970, on one clock for all nodes. A time is None if the log lines have no dates.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from enum import Enum

from _mcast.assumptions import Assumption
from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.observation import Place
from _mcast_site.facts.procedures import UnfinishedProcedure

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


class Scope(Enum):
    """The part of the cluster that an incident affects. The values are part of the JSON output."""

    NODE = "node"
    """One node lost its connection to all of its peers, possibly on only one link."""
    PAIR = "pair"
    """Only the connection between two nodes failed."""
    LINK = "link"
    """The same corosync link failed between all nodes, which indicates a shared switch or network."""
    PARTITION = "partition"
    """The cluster split into groups of nodes."""
    CRASH = "crash"
    """A node or its corosync process stopped without a shutdown."""
    PAUSE = "pause"
    """The corosync process of a node was not scheduled."""
    RESTART = "restart"
    """A node or its corosync process was stopped or started cleanly."""
    UNKNOWN = "unknown"

    @property
    def is_host_fault(self) -> bool:
        """Whether a node stopped running, so that the network does not explain the incident."""
        return self in {Scope.CRASH, Scope.PAUSE}


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkOutage:
    """A period in which ``node`` considered a link to ``peer`` to be down.

    ``ended`` is False if the log does not show that the link came back. ``link`` is None if the log does not
    specify the link, and ``peer`` is empty for a ring of corosync 1 or 2.
    """

    node: str
    peer: str
    link: int | None
    start_s: float | None
    end_s: float | None = None
    ended: bool = False
    planned: bool = False
    at: Place | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeState:
    """A node's view of the cluster from ``start_s`` until ``end_s``.

    ``members`` and ``quorate`` are None if the log does not show them. ``running`` is False while corosync
    was stopped.
    """

    node: str
    start_s: float
    end_s: float
    members: tuple[str, ...] | None = None
    quorate: bool | None = None
    running: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class Incident:
    """A triggering event and the events that followed it, on all nodes.

    ``events`` includes the trigger. ``nodes`` and ``link`` name the suspected part of the cluster, as
    ``scope`` describes. ``ongoing`` is True if a failure lasts until the logs end; ``end_s`` is then the time
    of the last event. ``summary`` states what failed and ``impact`` what followed. Both are clauses without a
    final full stop. A ``minor`` incident is a brief disturbance without consequences, such as a few
    retransmissions.
    """

    trigger: LogEvent
    events: tuple[LogEvent, ...]
    outages: tuple[LinkOutage, ...] = ()
    start_s: float | None = None
    end_s: float | None = None
    ongoing: bool = False
    has_ended: bool = False
    """Whether the logs show the end. An incident can be neither ongoing nor ended where the logs stop."""
    planned: bool = False
    minor: bool = False
    scope: Scope = Scope.UNKNOWN
    nodes: tuple[str, ...] = ()
    link: int | None = None
    summary: str = ""
    impact: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Timeline:
    """The merged events of all nodes, the incidents that they form, and each node's state over time.

    All sequences are in chronological order. ``current`` contains the unplanned incidents that the diagnosis
    explains: the latest incident, and those that are close to it or still ongoing. ``impact`` is a complete
    sentence about them, or is empty if there are no logs. ``nodes`` includes peers that supplied no log.

    ``unrelated`` holds the kernel messages that belong to no incident, and the warnings that no rule
    evaluates. ``alarming`` holds the kernel messages that rule out the verdict "no fault found".
    ``whole_sources`` names the inputs that are whole logs rather than excerpts.
    """

    nodes: tuple[str, ...] = ()
    events: tuple[LogEvent, ...] = ()
    incidents: tuple[Incident, ...] = ()
    current: tuple[Incident, ...] = ()
    outages: tuple[LinkOutage, ...] = ()
    states: tuple[NodeState, ...] = ()
    unrelated: tuple[LogEvent, ...] = ()
    alarming: tuple[LogEvent, ...] = ()
    unfinished: tuple[UnfinishedProcedure, ...] = ()
    whole_sources: frozenset[str] = frozenset()
    start_s: float | None = None
    end_s: float | None = None
    impact: str = ""
    assumptions: tuple[Assumption, ...] = ()
    utc_offset_s: int | None = None
    has_year: bool = True
    clock_skews: tuple[tuple[str, float], ...] = ()
    """The seconds by which each node's clock is ahead. The times of the events are already corrected."""

    @property
    def faults(self) -> tuple[LogEvent, ...]:
        """The events in the incidents being diagnosed (``current``), excluding clean stops and starts."""
        return tuple(event for incident in self.current for event in incident.events if not event.planned)

    def next_event(self, host: str, kind: EventKind, after_s: float) -> LogEvent | None:
        """Return the first event of a kind that a host logged after a time, or None if there is none."""
        own = (event for event in self.events if event.where == host and event.kind is kind)
        return next((event for event in own if (event.time_s or 0) > after_s), None)

    def is_excerpt(self, event: LogEvent) -> bool:
        """Return whether an event comes from a log excerpt, whose lines the user selected as relevant."""
        return event.at is None or event.at.source not in self.whole_sources

    def format_time(self, time_s: float | None) -> str:
        """Format a time as the nodes' local time, such as "2026-03-09 03:00:10" or "9 Mar 03:00:10"."""
        if time_s is None:
            return "an unknown time"
        local = _EPOCH + timedelta(seconds=time_s + (self.utc_offset_s or 0))
        return f"{local:%Y-%m-%d %H:%M:%S}" if self.has_year else f"{local.day} {local:%b %H:%M:%S}"
