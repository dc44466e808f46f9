"""The data model for displaying a run: events per device, switch state over time, and reception.

The ``builder`` module creates the model from a plan and its records, whichever backend and version produced
the records. Times are in scenario seconds from the start. Text fields hold complete phrases, and names are
the strings used in the scenario.
"""

import math
from dataclasses import dataclass
from enum import Enum

from _mcast.analysis.explanation.model import Explanation
from _mcast.analysis.observations.phrases import format_time
from _mcast.analysis.verdicts.model import Reception, Status, Verdict
from _mcast.assumptions import Assumption
from ..summary import Summary
from .spans import MembershipSpan


class TimelineEventKind(Enum):
    """The type of an event. The value is used in style sheets and legends."""

    QUERY = "query"
    REPORT = "report"
    LEAVE = "leave"
    JOINED = "joined"
    """A switch added a port to a group's membership."""
    FORGOTTEN = "forgotten"
    """A switch removed a port from a group because of expiry, a leave or a link failure."""
    ROUTER_PORT = "router port"
    QUERIER = "querier"
    FLOODS = "floods"
    """A switch started or stopped flooding unregistered groups."""
    STEP = "step"
    """A step of the scenario's timeline was applied."""
    LOST = "lost"
    """A receiver started to lose a stream that it had been receiving."""
    HEARD = "heard"
    """A receiver started to receive a stream again."""
    CLUSTER = "cluster"
    PROGRAM = "program"
    """One of the user's programs started or exited."""
    OUTPUT = "output"
    """One of the user's programs printed a line."""
    MACHINE = "machine"
    """The machine that ran the lab dropped or delayed traffic, independently of the simulated network."""


class LaneKind(Enum):
    """The type of device that a row of the timeline represents."""

    SWITCH = "switch"
    ROUTER = "router"
    NODE = "node"


@dataclass(frozen=True, slots=True, kw_only=True)
class Lane:
    """A device's row in the timeline. ``name`` is its name in the plan, and ``title`` is the label shown."""

    name: str
    title: str
    kind: LaneKind


@dataclass(frozen=True, slots=True, kw_only=True)
class TimelineEvent:
    """An event at a device, or a series of ``count`` identical events that ends at ``last_s``.

    ``lane`` names the device's row in the timeline. It is empty for events that concern the whole network or
    the host machine.
    """

    at_s: float
    lane: str
    kind: TimelineEventKind
    text: str
    port: str = ""
    count: int = 1
    last_s: float | None = None

    @property
    def description(self) -> str:
        """The text of the event, with the number and the end of its repetitions."""
        if self.last_s is None:
            return self.text
        return f"{self.text} ({self.count} times, last at {format_time(self.last_s)})"


class SwitchStateKind(Enum):
    """The kind of switch state shown in a timeline: group member, router port, querier or flooding."""

    MEMBER = "member"
    ROUTER_PORT = "router port"
    QUERIER = "querier"
    FLOODS = "floods"
    """The switch floods unregistered groups to every port."""


@dataclass(frozen=True, slots=True, kw_only=True)
class StateInterval:
    """A period, [from_s, until_s), during which a switch was in a given state.

    ``what`` is the group or the querier address that the state refers to.
    """

    switch: str
    fact: SwitchStateKind
    from_s: float
    until_s: float
    port: str = ""
    what: str = ""
    label: str = ""
    """The name of the port in the switch configuration."""


class Condition(Enum):
    """The state of a device or a link that is worth showing. The value is its label in a diagram."""

    OFF = "off"
    FENCED = "fenced"
    WOULD_BE_FENCED = "would be fenced"
    PAUSED = "paused"
    NO_ADDRESS = "no address"
    DOWN = "down"
    SILENT = "silent"
    IMPAIRED = "impaired"
    BLOCKED = "blocked"
    NEGOTIATING = "negotiating"
    SUSPENDED = "suspended"
    ACTIVE = "active"
    STANDBY = "standby"
    RECONFIGURED = "reconfigured"


@dataclass(frozen=True, slots=True, kw_only=True)
class ConditionInterval:
    """A period, [from_s, until_s), during which a device, or the link from its ``port``, was in a condition.

    ``peer`` is the device and the port at the other end of a link. ``member`` names the affected member link
    of an aggregated bond.
    """

    device: str
    condition: Condition
    from_s: float
    until_s: float = math.inf
    port: str = ""
    peer: tuple[str, str] = ("", "")
    member: str = ""

    @property
    def label(self) -> str:
        """The condition as a diagram shows it, such as ``down`` or ``eno2 down``."""
        return f"{self.member} {self.condition.value}".lstrip()


@dataclass(frozen=True, slots=True, kw_only=True)
class ReceptionInterval:
    """The reception of a stream between one sender and one receiver during [from_s, until_s)."""

    from_s: float
    until_s: float
    reception: Reception


@dataclass(frozen=True, slots=True, kw_only=True)
class PairTimeline:
    """The reception of a stream over time for one sender and one group member.

    The intervals in ``spans`` are ordered and contiguous.
    """

    stream: str
    group: str
    sender: str
    receiver: str
    spans: tuple[ReceptionInterval, ...]
    is_unicast: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterTimeline:
    """The membership and quorum of each of a cluster's ``size`` nodes over time.

    ``pauses`` holds the node, the start and the end of each period in which no message is delivered.
    ``impact`` is a sentence about the worst outage, and is empty if there was none. ``fenced`` holds each
    node that would be fenced but keeps running, with the start of the outage that causes the fencing.
    """

    name: str
    size: int
    spans: tuple[MembershipSpan, ...]
    pauses: tuple[tuple[str, float, float], ...]
    impact: str
    fenced: tuple[tuple[str, float], ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class LatencyBound:
    """An upper or a lower bound on the latency during a time window."""

    from_s: float
    until_s: float
    limit_s: float
    is_upper: bool
    percentile: float | None


@dataclass(frozen=True, slots=True, kw_only=True)
class LatencyTimeline:
    """The latency of a stream. ``ranges`` holds an interval's number, its lowest and its highest latency."""

    stream: str
    ranges: tuple[tuple[int, float, float], ...]
    bounds: tuple[LatencyBound, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class RunTimeline:
    """The events and results of a run, prepared for display.

    ``answer`` is the headline, which states the result of the run and its cause. ``wrong`` explains the first
    datagram that was unexpectedly lost or delivered.
    """

    title: str
    variant: str
    role: str
    backend: str
    kernel: str
    speed: float
    seed: int
    duration_s: float
    status: Status | None
    """The overall status of the run, or None if the run was interrupted or ended with an error.

    If the status is None, ``answer`` gives the reason.
    """
    answer: str
    lanes: tuple[Lane, ...]
    events: tuple[TimelineEvent, ...]
    left_out: int
    """The number of events omitted from the timeline because there are too many to display."""
    known: tuple[StateInterval, ...]
    pairs: tuple[PairTimeline, ...]
    verdicts: tuple[Verdict, ...]
    wrong: Explanation | None
    remarks: tuple[str, ...]
    assumptions: tuple[Assumption, ...] = ()
    is_withheld: bool = False
    """Whether the run meets its expectations, but a counterexample withholds the pass."""
    change: str = ""
    """The differences of a fix from its fault."""
    loss: str = ""
    """A description of the first packet loss, if any."""
    clusters: tuple[ClusterTimeline, ...] = ()
    conditions: tuple[ConditionInterval, ...] = ()
    latencies: tuple[LatencyTimeline, ...] = ()
    has_multicast: bool = True
    """Whether the snooping state is relevant. Otherwise, ``known`` and ``events`` omit it."""
    summary: Summary | None = None
    """The opening sentences of the report, or None if the run is still in progress or has no status."""
