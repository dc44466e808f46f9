"""The raw results of a calibration. A result is missing if its experiment was inconclusive or did not run."""

import math
from dataclasses import dataclass, field
from enum import Enum, Flag, auto
from itertools import permutations

from _mcast.net.protocols.snooping_config import HeaderCheck
from _mcast.net.wire.membership import Query
from .bench import Change, Received

IGNORED_QUERIES = (
    "the switch ignored the queries; if it accepts IGMP only from the VLAN's subnet, pass that with --subnet"
)


class Role(Flag):
    """The roles of three ports in a trial. A combination of roles is a set of receivers."""

    NONE = 0
    MEMBER = auto()
    BYSTANDER = auto()
    ROUTER = auto()
    REGISTERED = MEMBER | ROUTER
    ALL = MEMBER | BYSTANDER | ROUTER


class Trial(Enum):
    """The trials, apart from those of header checks."""

    UNREGISTERED = auto()
    LINK_LOCAL = auto()
    JOINED_V1 = auto()
    JOINED_V2 = auto()
    JOINED_V3 = auto()
    ALIAS = auto()
    ANY_SOURCE_IN_SSM = auto()
    OTHER_SOURCE = auto()
    JOINED_MLD_V1 = auto()
    JOINED_MLD_V2 = auto()
    JOINED_IPV6_LINK_LOCAL = auto()
    REPORTS = auto()
    RECORDS = auto()
    BAD_CHECKSUM = auto()
    BAD_MLD_CHECKSUM = auto()
    SUPPRESSION = auto()
    LEAVE = auto()
    GROUP_QUERY = auto()
    AGEING = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class Snapshot:
    """The forwarding state of the switch.

    ``routers`` are the ports that receive groups without joining them, and ``unregistered`` are the ports
    that receive a group without members. ``prunes`` is false if every port receives every group.
    ``is_blocked`` means that the ports block this flooding, so that no port receives any group.
    """

    prunes: bool
    routers: frozenset[str]
    unregistered: frozenset[str]
    is_blocked: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Sample:
    """A change in the switch after the stimulus at ``since_s``."""

    since_s: float
    change: Change

    def ends_after(self, other: Sample) -> bool:
        """Return whether this sample was still unchanged after the other sample had changed."""
        return self.since_s + self.change.earliest_s > other.since_s + other.change.latest_s


@dataclass(frozen=True, slots=True, kw_only=True)
class Expiry(Sample):
    """A change of forwarding, and the state of the switch afterwards."""

    state: Snapshot


@dataclass(slots=True, kw_only=True)
class Round:
    """The results of the short trials, with the calibration acting as the querier."""

    state: Snapshot
    response_s: float
    """The max response time of the group-specific query."""
    receivers: dict[Trial | HeaderCheck, Role] = field(default_factory=dict)
    """The key of a trial is a header check if the trial joins with a report that violates the check."""
    suppresses_reports: bool | None = None
    after_leave: Change | None = None
    queried_after_leave: bool = False
    after_group_query: Change | None = None
    unanswered: Change | None = None
    """The removal of a member that does not answer frequent general queries."""
    failures: dict[Trial | HeaderCheck, str] = field(default_factory=dict)
    """The reason why each inconclusive trial failed."""


@dataclass(slots=True, kw_only=True)
class TimerSamples:
    """Samples of a timer, and a canary: a membership that is kept alive to reveal a flushed table."""

    samples: dict[str, Expiry] = field(default_factory=dict)
    canary: Expiry | None = None


@dataclass(slots=True, kw_only=True)
class Silence(TimerSamples):
    """The time after the calibration's last query, with samples of the router port timer, keyed by port."""

    from_s: float = math.inf
    until_s: float = math.inf

    def expired_ports(self) -> list[str]:
        """Return the ports that stopped receiving."""
        return [port for port, sample in self.samples.items() if sample.change.happened]

    def expired_together(self) -> bool:
        """Return whether two ports expired at the same time, although their timers started at other times."""
        expired = [self.samples[port] for port in self.expired_ports()]
        return len(expired) == 2 and not any(a.ends_after(b) for a, b in permutations(expired))


@dataclass(slots=True, kw_only=True)
class Observations:
    """Everything that a calibration has observed so far."""

    ports: tuple[str, ...]
    messages: list[Received]
    problems: list[str] = field(default_factory=list)
    """The reasons why experiments were inconclusive."""
    is_complete: bool = False
    """Whether all stages have run."""
    has_other_hosts: bool = False
    latency_s: float = 0.0
    """See ``Bench.latency_s``."""
    listened_s: float = 0.0
    listened_until_s: float = math.inf
    quiet: Snapshot | None = None
    """The state after listening, before the calibration sent any query."""
    leave_queries: list[Received] = field(default_factory=list)
    """The group-specific queries that answered leaves from ``leaving_port`` after listening."""
    leaving_port: str = ""
    querying_from_s: float | None = None
    rounds: list[Round] = field(default_factory=list)
    membership: list[Sample] = field(default_factory=list)
    """The samples of the membership timer, which are recorded only if the canaries stayed registered."""
    silences: list[Silence] = field(default_factory=lambda: [Silence()])
    """The first silence, and its repetitions. The first sample and the canary are on the port ``router``."""
    router: str = ""
    expired: Snapshot | None = None
    """The state at the end of the first silence."""
    after_zero_query: Snapshot | None = None
    zero_queries_until_s: float = 0.0
    """The end of the queries from 0.0.0.0, which follow the first silence."""
    becomes_router: dict[str, bool] = field(default_factory=dict)
    """Whether a stimulus made its port a router port, keyed by the profile setting for the stimulus."""

    def counts_queries(self) -> bool:
        """Return whether the membership samples reflect the rate of queries instead of a timer."""
        if not self.membership or not self.rounds:
            return False
        first_s = self.membership[0].since_s
        if first_s < self.listened_until_s and not self.general_queries(-math.inf, self.listened_until_s):
            return False
        longest_s = max(sample.change.earliest_s for sample in self.membership)
        changes = [results.unanswered for results in self.rounds if results.unanswered]
        return bool(changes) and all(1.3 * change.latest_s < longest_s for change in changes)

    def general_queries(self, from_s: float, until_s: float) -> list[Received]:
        """Return the general queries of other devices that arrived between two times."""
        return [
            received
            for received in self.messages
            if received.is_foreign
            and isinstance(received.frame.message, Query)
            and received.frame.message.group is None
            and from_s < received.at_s < until_s
        ]
