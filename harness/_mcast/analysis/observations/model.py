"""The append-only records of a run, stored as one JSON object per line in ``run.jsonl``.

Timestamps (``at_s``) are seconds of scenario time since the start. Records are written as they occur, so a
run that was killed can be evaluated up to that point. Records are immutable and independent of expectations.
``KINDS`` maps each short name used in the file ("t") to its class.
"""

from dataclasses import dataclass, field

from _mcast.net.protocols.causes import NO_CAUSE, TableChangeCause
from .boots import BootRecord
from .host_checks import ConnectionsProbed, HostChecked, NeighbourFault
from .multicast import MulticastRecord
from .program_records import ProgramRecord

VIRTUAL_TIME_BUFFER_S = 30.0
"""How long a virtual-time lab buffers arrivals and losses, because each report costs many system calls."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Started:
    """The first record, which identifies the ``scenario`` file, its ``variant``, ``backend``, ``seed`` and
    ``speed``.

    ``version`` is the harness version. The ``kernel`` version and the start time ``wall_clock`` (UTC) are
    empty for the model. Runs with the same ``plan_digest`` had the same plan.
    """

    scenario: str
    variant: str
    backend: str
    seed: int
    speed: float
    kernel: str
    version: str
    wall_clock: str
    plan_digest: str
    resolves_neighbours: bool | None = None
    """Whether the hosts used ARP and neighbour discovery. Older runs lack this key."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Phase:
    """The run entered the phase ``name``: "build", "settle", "run", "hold" or "tear down".

    ``real_s`` is the real time since the start. For "hold", ``detail`` explains how to enter the lab.
    """

    name: str
    real_s: float
    detail: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Sent:
    """A record that ``count`` consecutive datagrams were sent, starting with sequence number ``first``.

    The last datagram was sent at ``at_s``. ``late_s`` is the worst delay relative to the plan. If the kernel
    rejected the send, ``error`` contains the kernel's error and the datagrams do not count as sent.
    """

    at_s: float
    stream: int
    sender: str
    first: int
    count: int
    late_s: float = 0.0
    error: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Arrived:
    """The arrival of one datagram, or of ``count`` consecutive datagrams one stream period apart.

    ``sequence`` and ``at_s`` refer to the first datagram. ``hosts`` lists the members that received it on
    their socket, repeated for duplicates. ``flooded`` lists the hosts whose interface received it although no
    socket had joined the group. Multiple records for one datagram are cumulative.

    ``delays_us`` has the one-way delay for each entry of ``hosts`` and ``flooded``, or one value for all of
    them. It is empty if the delay was not measured. The ``reordered`` hosts had already received this
    datagram or a later one.
    """

    at_s: float
    stream: int
    sender: str
    sequence: int
    hosts: tuple[str, ...] = ()
    flooded: tuple[str, ...] = ()
    count: int = 1
    delays_us: tuple[int, ...] = ()
    reordered: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Repeated:
    """The first time that a program or a redirection on ``host`` sent another host's datagram of a stream."""

    at_s: float
    stream: int
    host: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Membership:
    """A node's request to join the group of a stream, or to leave it if ``joined`` is false.

    If the kernel rejected the join, ``error`` contains its error, and the node has not actually joined.
    ``error`` is "interface changed" if the membership's interface has lost the host's address.
    """

    at_s: float
    node: str
    stream: int
    joined: bool
    error: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Igmp:
    """An IGMP or MLD message that a switch received on a port or sent itself.

    If the switch sent the message, ``sent`` is True and ``port`` is empty. ``what`` is the message type, such
    as "query", "report v3" or "leave". ``max_response_s`` is the time that a query allows for the answers.
    """

    at_s: float
    switch: str
    port: str
    what: str
    source: str
    group: str = ""
    sent: bool = False
    protocol: str = "igmp"
    max_response_s: float = 0.0


@dataclass(frozen=True, slots=True, kw_only=True)
class PimSeen:
    """The first PIM hello from ``source`` at an emulated switch of a lab, even if the switch ignores it."""

    at_s: float
    switch: str
    source: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Queried:
    """A query received on a host's interface. ``group`` is empty for a general query.

    Queries are recorded from time 0, at the hosts of a ``queries`` expectation or of a Python test.
    """

    at_s: float
    host: str
    source: str
    version: int
    group: str = ""
    protocol: str = "igmp"


@dataclass(frozen=True, slots=True, kw_only=True)
class TableUpdate:
    """An entry of the ``table`` "member", "router-port" or "querier" is now ``present``, or was removed.

    ``filter`` is a member's source filter, such as "include 10.77.0.3" or "exclude 10.77.0.3", and is empty
    for all sources. When a filter changes, the member is recorded again with the new filter. A member entry
    without a port represents a group that counts as registered although it has no members.
    """

    at_s: float
    switch: str
    table: str
    present: bool
    port: str = ""
    group: str = ""
    address: str = ""
    cause: TableChangeCause = NO_CAUSE
    filter: str = ""
    protocol: str = "igmp"


@dataclass(frozen=True, slots=True, kw_only=True)
class Mode:
    """A record of how a switch forwards multicast for groups that are not in its membership table.

    Without ``snooping``, it floods all multicast. ``unregistered`` is "flood", "router-ports" or "drop".
    """

    at_s: float
    switch: str
    snooping: bool
    unregistered: str
    cause: TableChangeCause
    protocol: str = "igmp"


@dataclass(frozen=True, slots=True, kw_only=True)
class StepExecuted:
    """The timeline step ``name`` was executed, ``late_s`` seconds after its scheduled time.

    ``devices`` lists the affected switches and hosts. If the list is empty, any device may be affected.
    """

    at_s: float
    text: str
    name: str = ""
    late_s: float = 0.0
    devices: tuple[str, ...] = ()


STALL = "stall"
LOGGED_PAUSE = "pause"


@dataclass(frozen=True, slots=True, kw_only=True)
class HostDisturbance:
    """A packet drop, delay or crash caused by the test host rather than by the scenario.

    ``what`` is "backlog" (the kernel's per-CPU queue dropped ``count`` frames), "socket" (a receive buffer of
    ``host`` overflowed), "capture", "late" (the lab's event loop ran ``late_s`` behind), or "aborted" (the
    installed corosync on ``host`` aborted because of a race while the cluster was starting).

    ``STALL`` means that a processor, or a program on ``host``, could not run for ``late_s``. ``LOGGED_PAUSE``
    is corosync's own report of such a stall. For both, ``detail`` is a clause that gives the evidence. For a
    loss on the interface to a real switch, ``what`` starts with "frames on".
    """

    at_s: float
    what: str
    count: int = 0
    host: str = ""
    late_s: float = 0.0
    detail: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class UserspaceRouting:
    """A record that the lab forwards the multicast of a router, because its kernel cannot."""

    at_s: float
    host: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Remark:
    """A note about the run that must appear in its report. It does not affect any verdict."""

    at_s: float
    text: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ToolRecord:
    """Base class for the records that a probe tool produces on one host.

    ``tool`` is the number that identifies the tool in the plan.
    """

    at_s: float
    tool: int
    host: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ToolRequests(ToolRecord):
    """A record that a probe tool sent ``count`` consecutive requests to ``peer``.

    ``first`` is the sequence number of the first request, and ``at_s`` is the time of the last request.
    """

    peer: str
    first: int
    count: int


@dataclass(frozen=True, slots=True, kw_only=True)
class ToolReplies(ToolRecord):
    """A probe tool on ``host`` received and counted ``count`` consecutive replies from ``peer``.

    ``at_s`` and ``sequence`` refer to the first reply, and ``last_s`` is the arrival time of the last.
    ``cast`` is "unicast", "multicast" or "broadcast". ``distance`` is in hops, or None if unknown. ``size``
    is the UDP payload size in bytes. A ``duplicate`` reply had already been received.
    """

    last_s: float
    peer: str
    cast: str
    sequence: int
    size: int
    count: int = 1
    distance: int | None = None
    duplicate: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class ToolStatistics(ToolRecord):
    """A probe tool's final statistics for the unicast, multicast or broadcast replies of one peer.

    ``sent`` counts the requests. ``least_s``, ``mean_s``, ``most_s`` and ``deviation_s`` describe the
    round-trip times on the tool's clock. ``first`` is the sequence number of the first reply. ``received``
    does not include ``duplicates``.
    """

    peer: str
    cast: str
    sent: int
    received: int
    duplicates: int = 0
    first: int | None = None
    least_s: float | None = None
    mean_s: float | None = None
    most_s: float | None = None
    deviation_s: float | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class ToolOutputLine(ToolRecord):
    """A line of output from a probe tool. ``error`` is True if the line was written to standard error."""

    text: str
    error: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class ToolEnded(ToolRecord):
    """A probe tool exited. If it was killed by a signal, ``status`` is the negated signal number."""

    status: int


@dataclass(frozen=True, slots=True, kw_only=True)
class ToolCrashed(ToolRecord):
    """A program of an installed tool exited, and neither a step nor its documented behaviour explains that.

    ``status`` has the same meaning as in ``ToolEnded``. ``message`` is the program's last relevant message.
    """

    program: str
    status: int
    message: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterFormed(ToolRecord):
    """A record that a cluster node joined a new corosync ring.

    ``members`` lists the nodes in the ring, and ``ring`` is the ring ID in corosync's format.
    """

    ring: str
    members: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterLost(ToolRecord):
    """A record that a cluster node left its corosync ring and is trying to form a new ring."""

    why: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterQuorum(ToolRecord):
    """A cluster node's state has changed: ``quorate``, its partition's ``votes`` or ``expected_votes``."""

    quorate: bool
    votes: int
    expected_votes: int


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterDelivered(ToolRecord):
    """A record that a cluster node delivered ``count`` consecutive messages of its own.

    ``at_s`` and ``sequence`` refer to the first message, and ``last_s`` is the delivery time of the last.
    """

    last_s: float
    sequence: int
    count: int


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterLink(ToolRecord):
    """A cluster node marked its kronosnet link with the number ``link`` to ``peer`` as ``up`` or down."""

    peer: str
    link: int
    up: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterMtu(ToolRecord):
    """A cluster node changed the maximum payload ``size`` of its kronosnet packets, in bytes."""

    size: int


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterReload(ToolRecord):
    """A record that corosync on a node received a reload request, and began to reread its file."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterReloadRejected(ToolRecord):
    """An error message of a node's corosync about a reload.

    ``is_fatal`` is true if the whole reload failed on the node. Otherwise, the message concerns one setting.
    ``was_received`` is false if the node could not send its own request, so that no node has reloaded.
    """

    message: str
    is_fatal: bool
    was_received: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterStartFailed(ToolRecord):
    """The last message of a cluster daemon that does not start.

    Corosync has exited before it accepted any client, or SBD waits for a condition that cannot arise.
    """

    message: str
    program: str = "corosync"


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterAddress(ToolRecord):
    """A lab has found that a cluster node cannot use one of its addresses, or can use it again.

    ``problem`` is "missing", "down", "tentative" or "in-use", or empty if the address is usable.
    ``substitute`` is another address of the node whose subnet contains the missing address.
    """

    address: str
    port: int
    problem: str = ""
    substitute: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class FencingReady(ToolRecord):
    """A record that the fencing software on a cluster node has taken effect."""


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeReset:
    """A running node lost its power without a timeline step.

    ``cause`` is the value of a ``ResetCause``. ``by`` is the node that ran the fence agent, if any.
    """

    at_s: float
    host: str
    cause: str
    by: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeBooted:
    """A node started again after a reset."""

    at_s: float
    host: str


@dataclass(frozen=True, slots=True, kw_only=True)
class PortState:
    """The observed state of a port that runs LACP or a spanning tree protocol in a lab.

    ``state`` is the value of a ``PortStatus``. ``member`` is the adapter, if the record is about one member
    link of a port-channel, or a VLAN such as ``sw1.20`` that blocks while the port's other VLANs forward. It
    is "LACP" if the port of a ``bond`` has lost or regained its last usable member. A "silent" port is an
    adapter whose LACP link a step has silenced.
    """

    at_s: float
    port: str
    state: str
    member: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class QueueLoad:
    """The load of the queue of a rate-limited link from ``from_s`` to ``at_s``.

    ``sender`` and ``receiver`` are switch ports, or empty for a host. ``dropped`` excludes the frames of bulk
    flows. ``wait_s`` is the longest queueing delay, and ``flows`` lists the bulk flows that caused the load.

    ``rate_bit_s`` and ``queue_bytes`` describe the queue, and ``priority`` marks the priority queue.
    ``dropped_bulk`` counts the scaled frames of bulk flows. Intervals without a drop or a wait of 50 µs are
    omitted, except the first.
    """

    at_s: float
    from_s: float
    sender: str
    receiver: str
    rate_bit_s: float
    queue_bytes: int
    priority: bool = False
    dropped: int = 0
    dropped_bulk: int = 0
    wait_s: float = 0.0
    flows: tuple[str, ...] = ()
    streams: tuple[int, ...] = ()
    """The numbers of the streams that caused the load."""
    other_share: float = 0.0
    """The share of the offered bytes that belongs to neither ``flows`` nor ``streams``."""


@dataclass(frozen=True, slots=True, kw_only=True)
class IdleBulkFlow:
    """The bulk flow ``name`` delivered no data from ``from_s`` to ``at_s``, although both nodes were running.

    ``from_s`` is absent if the flow has ended without delivering any data at all.
    """

    at_s: float
    name: str
    from_s: float | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class ReassemblyState:
    """A host's reassembly memory for an IP version has become ``full``, or has room again."""

    at_s: float
    host: str
    version: int
    full: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class Ended:
    """The last record of a run, which states how the run ended.

    ``status`` is "complete", "interrupted" or "broken" (with the reason in ``detail``). ``real_s`` is the
    duration, and ``counters`` has integer counters by name.
    """

    at_s: float
    status: str
    detail: str = ""
    real_s: float = 0.0
    counters: dict[str, int] = field(default_factory=dict)


Record = (
    Started
    | Phase
    | Sent
    | Arrived
    | Repeated
    | Membership
    | Igmp
    | PimSeen
    | Queried
    | TableUpdate
    | Mode
    | StepExecuted
    | HostDisturbance
    | Remark
    | UserspaceRouting
    | ToolRecord
    | NodeReset
    | NodeBooted
    | BootRecord
    | PortState
    | QueueLoad
    | IdleBulkFlow
    | ReassemblyState
    | ConnectionsProbed
    | NeighbourFault
    | HostChecked
    | ProgramRecord
    | MulticastRecord
    | Ended
)
