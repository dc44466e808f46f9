"""The resolved expectations of a plan, against which a run is evaluated."""

from dataclasses import dataclass
from enum import Enum
from pathlib import Path

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.wire.membership import Address
from .by_protocol import NEITHER, ByProtocol
from .optional import optional
from .programs import ProgramCheck

UNBOUNDED = 1_000_000_000
"""The placeholder upper bound for a probe tool statistic when the expectation sets no upper limit."""
INSTANT_S = 1e-6
"""The distance from a time to the instant just before it."""


class Audience(Enum):
    """The receivers that an expectation applies to."""

    MEMBERS = "members"
    NON_MEMBERS = "non-members"
    ROUTER_PORTS = "router-ports"
    NAMED = "named"


@dataclass(frozen=True, slots=True, kw_only=True)
class Subject:
    """The datagrams and receivers that an expectation covers.

    A datagram is covered if it belongs to one of ``streams``, comes from one of ``senders``, and is scheduled
    in [from_s, until_s).

    ``audience`` selects the receivers. MEMBERS are the hosts that had joined the group when the datagram was
    sent, excluding the sender. NON_MEMBERS are the other nodes, ROUTER_PORTS are the routers, and NAMED are
    the hosts in ``names``.
    """

    streams: tuple[int, ...]
    senders: tuple[str, ...]
    audience: Audience
    names: tuple[str, ...]
    from_s: float
    until_s: float
    only: tuple[str, ...] | None = optional(None)
    """In a control, the hosts to which the audience is limited, because the fix checks no others."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Origin:
    """The location and source text of an expectation, for use in reports."""

    file: Path
    line: int
    text: str
    why: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class DelayBounds:
    """Bounds on the latency or the jitter of each pair, or on one percentile of it."""

    at_least_s: float = 0.0
    at_most_s: float = UNBOUNDED
    percentile: float | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class _ExpectArrivals:
    """The optional bounds on the datagrams that arrive, each of which applies to every pair."""

    where: Origin
    subject: Subject
    latency: DelayBounds | None = optional(None)  # noqa: RUF009  it returns a field
    jitter: DelayBounds | None = optional(None)  # noqa: RUF009
    reordered: tuple[int, int] | None = optional(None)

    @property
    def delay_bounds(self) -> dict[str, DelayBounds]:
        """The bounds on the latency and on the jitter, by their keys in a scenario."""
        both = {"latency": self.latency, "jitter": self.jitter}
        return {key: bounds for key, bounds in both.items() if bounds is not None}

    @property
    def checks_timing(self) -> bool:
        """Whether the latency, the jitter or the order is checked."""
        return bool(self.latency or self.jitter or self.reordered)


@dataclass(frozen=True, slots=True, kw_only=True)
class ExpectDelivery(_ExpectArrivals):
    """An expectation that the loss ratio of each sender-receiver pair is within the given bounds.

    Expecting delivery of "all" datagrams gives the bounds (0, 0), and expecting "none" gives (1, 1).
    """

    loss_at_least: float
    loss_at_most: float
    duplicates: tuple[int, int] | None = optional(None)
    """The bounds on the number of copies that arrive after the first, for each pair."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ExpectMatrix(_ExpectArrivals):
    """An expectation that specifies which hosts receive the datagrams of each sender.

    The receivers listed for a sender must get every datagram. The other hosts that the expectation covers
    must get no datagrams from that sender.
    """

    hears: tuple[tuple[str, tuple[str, ...]], ...]
    duplicates: tuple[int, int] | None = optional(None)


@dataclass(frozen=True, slots=True, kw_only=True)
class ExpectStop:
    """An expectation that delivery stops within a time window.

    For each sender-receiver pair, the last datagram received must have been scheduled in [earliest_s,
    latest_s], and all earlier datagrams must arrive.
    """

    where: Origin
    subject: Subject
    earliest_s: float
    latest_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class ExpectHeal:
    """An expectation that delivery recovers by a deadline.

    For each sender-receiver pair, every datagram scheduled between ``by_s`` and the end of the expectation's
    time window must arrive.
    """

    where: Origin
    subject: Subject
    since_s: float
    by_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class ExpectSilence:
    """An expectation on the longest interval in which a receiver gets no datagram from any sender.

    The length of the interval must be within the given bounds.
    """

    where: Origin
    subject: Subject
    at_least_s: float
    at_most_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class ExpectLoad:
    """An expectation on the amount of multicast traffic that is flooded to non-member hosts.

    The bounds apply to the fraction of other hosts' datagrams that reaches hosts outside the group.
    """

    where: Origin
    subject: Subject
    share_at_least: float
    share_at_most: float


@dataclass(frozen=True, slots=True, kw_only=True)
class ExpectTables:
    """The expected snooping tables of a switch at a given time.

    For a host that runs a querier, the expectation specifies the elected querier instead. Ports are given by
    name (p3). Fields that are None and protocols without an entry are not checked. A ``querier`` entry of
    None means that the switch must not know of any querier.
    """

    where: Origin
    switch: str
    at_s: float
    groups: tuple[tuple[Address, tuple[str, ...]], ...] | None
    router_ports: ByProtocol[tuple[str, ...]] = NEITHER
    querier: ByProtocol[Address | None] = NEITHER


@dataclass(frozen=True, slots=True, kw_only=True)
class ExpectQueries:
    """The number of queries that each of ``hosts`` receives in [from_s, until_s).

    General queries are counted unless ``group`` is set. ``version`` and the source ``addresses`` are not
    checked if they are None. ``source`` is the display name of the device that owns ``addresses``.
    """

    where: Origin
    hosts: tuple[str, ...]
    from_s: float
    until_s: float
    count: tuple[int, int]
    dialect: Dialect
    version: int | None = None
    group: Address | None = None
    addresses: tuple[Address, ...] | None = None
    source: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class ExpectReport:
    """An expectation on the statistics that a probe tool, running on ``hosts``, reports about ``peers``.

    The bounds apply to every pair of a host and a different peer. Fields that are None are not checked. Loss
    is a fraction of all requests, even if the tool only starts counting at its first reply. ``first`` is the
    sequence number of the first reply, and ``last_s`` is the time of the last reply. ``distance`` is in hops,
    and ``size`` is the UDP payload of the largest reply in bytes. ``status`` is the tool's exit status on
    each of ``hosts``.
    """

    where: Origin
    tool: int
    cast: str
    hosts: tuple[str, ...]
    peers: tuple[str, ...]
    ended_by_s: float
    """The scenario time by which the probe tool is guaranteed to have exited."""
    loss: tuple[float, float] | None = None
    duplicates: tuple[int, int] | None = None
    first: tuple[int, int] | None = None
    last_s: tuple[float, float] | None = None
    distance: tuple[int, int] | None = None
    size: tuple[int, int] | None = None
    status: int | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterPhase:
    """The nodes that a period expects before ``until_s``, at which a step stops or starts a node."""

    until_s: float
    members: tuple[tuple[str, tuple[str, ...]], ...] | None
    quorate: tuple[str, ...] | None


@dataclass(frozen=True, slots=True, kw_only=True)
class ExpectCluster:
    """The expected Totem ring membership of a cluster at a given time, or throughout a period.

    ``whole`` specifies whether all nodes must be in one ring. ``members`` maps a node to the members of its
    ring. ``quorate`` lists the nodes that have quorum. ``new_rings`` bounds the total number of ring changes
    on all nodes since ``since_s``. ``longest_pause_s`` bounds the longest delivery pause since then, and
    ``fenced`` lists the nodes that are fenced. Fields that are None are not checked. ``links_up`` requires
    every kronosnet link to be up between the running nodes, and ``link_down`` requires the opposite.
    ``device_votes`` specifies whether every running node has the vote of the quorum device.

    If ``throughout`` is true, the state must hold from ``since_s`` until just before ``at_s``. ``members``
    and ``quorate`` then apply after the last of the ``phases``, because "all" means the running nodes.
    """

    where: Origin
    tool: int
    at_s: float
    whole: bool | None = None
    members: tuple[tuple[str, tuple[str, ...]], ...] | None = None
    quorate: tuple[str, ...] | None = None
    since_s: float = 0.0
    new_rings: tuple[int, int] | None = None
    longest_pause_s: tuple[float, float] | None = optional(None)
    fenced: tuple[str, ...] | None = optional(None)
    links_up: bool = optional(False)
    link_down: bool = optional(False)
    device_votes: bool | None = optional(None)
    throughout: bool = optional(False)
    phases: tuple[ClusterPhase, ...] = optional(())

    @property
    def last_s(self) -> float:
        """The last time at which the state is checked. A step at the end of a period is outside it."""
        return self.at_s - INSTANT_S if self.throughout else self.at_s

    def state_at(self, at_s: float) -> ExpectCluster:
        """Return an expectation of the state at one time, without the counters."""
        nodes = next((phase for phase in self.phases if at_s < phase.until_s), self)
        return ExpectCluster(
            where=self.where,
            tool=self.tool,
            at_s=at_s,
            whole=self.whole,
            members=nodes.members,
            quorate=nodes.quorate,
            links_up=self.links_up,
            link_down=self.link_down,
            device_votes=self.device_votes,
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class ExpectConnections:
    """An expectation that the connections of the entry ``name`` work, or fail if ``must_fail`` is true.

    The ``excepted`` pairs are not evaluated.
    """

    where: Origin
    name: str
    at_s: float
    excepted: tuple[tuple[str, str], ...] = ()
    must_fail: bool = optional(False)


@dataclass(frozen=True, slots=True, kw_only=True)
class ExpectFound:
    """An expectation that each host in ``hosts`` discovers each node in ``others``.

    Discovery must complete within ``within_s`` seconds after both have started. If ``others`` is empty, the
    hosts must not discover any node.
    """

    where: Origin
    tool: int
    hosts: tuple[str, ...]
    others: tuple[str, ...]
    within_s: float
    by_s: float
    """The latest discovery deadline among all pairs of nodes that the expectation covers."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ExpectProgram:
    """An expectation about one of the user's programs during [from_s, until_s], on each of ``hosts``.

    ``pattern`` is the regular expression for output checks, and ``status`` is the expected exit status.
    """

    where: Origin
    check: ProgramCheck
    program: str
    hosts: tuple[str, ...]
    from_s: float
    until_s: float
    pattern: str = ""
    status: int = 0


Expectation = (
    ExpectDelivery
    | ExpectMatrix
    | ExpectStop
    | ExpectHeal
    | ExpectSilence
    | ExpectLoad
    | ExpectTables
    | ExpectQueries
    | ExpectReport
    | ExpectCluster
    | ExpectConnections
    | ExpectFound
    | ExpectProgram
)
