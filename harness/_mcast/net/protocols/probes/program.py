"""The interface between a probe tool's state machine and the driver that runs it.

The driver passes in datagrams and timestamps, and the program returns an ordered list of actions (effects). A
program never opens a socket, waits, prints or reads a clock, so the same code runs on a real host, in a lab
namespace and in the model. Times are in seconds on the driver's monotonic clock. In a lab and in the model,
that clock shows scenario time.

Classes that are instantiated for every datagram are not frozen, because creating a frozen instance takes more
than twice as long.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Protocol

from _mcast.net.wire.membership import Address
from .cast import AnswerCast


@dataclass(frozen=True, slots=True, kw_only=True)
class Endpoint:
    """An IP address and UDP port."""

    address: Address
    port: int


@dataclass(frozen=True, slots=True, kw_only=True)
class SocketSpec:
    """The sockets that must be open before a program starts.

    The main socket is bound to ``local`` and ``port``. A port of 0 selects any free port, and a ``local`` of
    None means all local addresses of IP ``version``. Datagrams are sent from the main socket or, if
    ``sends_from`` is set, from a send-only socket bound to that port. If ``peer`` is set, the main socket is
    connected so that it receives ICMP errors.

    If ``group`` is set, a receive-only socket is bound to the group and ``group_port``, which defaults to the
    main socket's port. ``shared`` lets other sockets bind the same group and port. The driver may discard
    group datagrams that do not start with ``group_beginning``.

    ``hops`` is the TTL or hop limit of outgoing datagrams, and ``unicast_hops`` overrides it for unicast.
    ``loop`` enables multicast loopback.
    """

    version: int
    local: Address | None
    port: int = 0
    group: Address | None = None
    group_port: int | None = None
    shared: bool = True
    hops: int = 64
    unicast_hops: int | None = None
    sends_from: int | None = None
    loop: bool = False
    broadcast: bool = False
    peer: Endpoint | None = None
    group_beginning: bytes = b""
    buffer: int | None = None
    """The send and receive buffer size in bytes, or None for the system default."""
    by_route: bool = False
    """Whether the program lets the routing table select the multicast interface instead of specifying it."""
    others: tuple[SocketSpec, ...] = ()
    """Additional unicast sockets, which may be bound to any address of the node.

    They are numbered from 1 in ``Transmit.socket`` and ``IncomingDatagram.socket``. The main socket is 0.
    """
    fragments: bool = True
    """Whether the kernel and routers may fragment datagrams. If not, the program must keep within the MTU."""
    watches_network: bool = False
    """Whether the program wants to receive ``NetworkChanged`` from a simulated network."""
    is_optional: bool = False
    """Whether the program starts even if the address is missing or the port is in use.

    The socket works as soon as the address exists, but it never works if the port was in use.
    """
    replaces_tcp: bool = False
    """Whether the socket stands in for a TCP socket, to which firewall rules for UDP do not apply."""


@dataclass(slots=True, kw_only=True, unsafe_hash=True)
class IncomingDatagram:
    """A received datagram, with its sender and whether it arrived on the group socket.

    ``hops`` is the remaining TTL or hop limit, or None if unknown. ``to`` is the local destination address if
    the socket is bound to all addresses (``SocketSpec.local`` is None).
    """

    payload: bytes
    sender: Endpoint
    by_group: bool
    hops: int | None = None
    to: Address | None = None
    socket: int = 0


@dataclass(slots=True, kw_only=True, unsafe_hash=True)
class NetworkChanged(IncomingDatagram):
    """A notice from a simulated network that it may now treat unicast datagrams differently.

    If ``is_repeatable`` is true, the network is deterministic until the next notice: identical datagrams are
    either all dropped or all delivered without delay. Real networks do not send notices.
    """

    is_repeatable: bool


@dataclass(slots=True, kw_only=True, unsafe_hash=True)
class Transmit:
    """Send a datagram from the main socket, or from the additional socket with the number ``socket``.

    If ``source`` is None, the kernel picks the source address. If the kernel rejects the datagram, the
    driver also calls ``on_error`` with the errno.
    """

    payload: bytes
    to: Endpoint
    source: Address | None = None
    socket: int = 0
    on_error: Callable[[int], None] | None = None


class Event:
    """The base class for the events and requests that a probe program returns to its driver.

    Requests to send a datagram are not part of this hierarchy. Traffic generators subclass this class to
    define custom events.
    """

    __slots__ = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class JoinRequest(Event):
    """A request to join a group on the program's multicast socket.

    If ``source`` is None, the join is for all sources. Otherwise it adds that one source.
    """

    group: Address
    source: Address | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class LeaveRequest(Event):
    """A request to leave a group, or one source of a group, that was joined with ``JoinRequest``."""

    group: Address
    source: Address | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class OutputLine(Event):
    """A line of output without its newline. If ``error`` is true, it goes to standard error."""

    text: str
    error: bool = False


@dataclass(slots=True, kw_only=True, unsafe_hash=True)
class RequestSent(Event):
    """A request was sent to ``peer``. Sequence numbers start at 1 for each peer."""

    peer: Address
    sequence: int


@dataclass(frozen=True, slots=True, kw_only=True)
class RequestSentToAll(Event):
    """An event for a single message that was sent to all of ``peers``.

    Each peer is expected to receive or answer the message.
    """

    peers: tuple[Address, ...]
    sequence: int


@dataclass(slots=True, kw_only=True, unsafe_hash=True)
class AnswerReceived(Event):
    """An event that records a received answer, which the probe tool has counted.

    ``distance`` is in hops, or None if unknown. ``size`` is the UDP payload size in bytes. mcfirst sends no
    requests, so it numbers received datagrams from 1.
    """

    peer: Address
    cast: AnswerCast
    sequence: int
    size: int
    distance: int | None = None
    duplicate: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class AnswerStatistics:
    """A probe tool's final statistics for the unicast, multicast or broadcast answers from one peer.

    ``first`` is the sequence number of the first answer, or None if no answer arrived. ``received`` excludes
    ``duplicates``. Round-trip times are in seconds, and are None if there were no answers or the tool does
    not measure them.
    """

    cast: AnswerCast
    sent: int
    received: int
    duplicates: int = 0
    first: int | None = None
    least_s: float | None = None
    mean_s: float | None = None
    most_s: float | None = None
    deviation_s: float | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class PeerStatistics(AnswerStatistics, Event):
    """The statistics that a running probe tool has computed for a peer."""

    peer: Address

    @property
    def loss(self) -> float:
        """The fraction of packets lost, from 0 to 1. The value is 0 if no packets were sent."""
        return max(0.0, 1 - self.received / self.sent) if self.sent else 0.0


@dataclass(frozen=True, slots=True, kw_only=True)
class ProbeExited(Event):
    """An event that records the exit status of a probe tool.

    The tool produces no further output or events.
    """

    status: int


Effect = Transmit | Event


class ProbeProgram(Protocol):
    """The interface of a running probe tool.

    The driver calls ``start`` first and only once, with the port that the main socket is bound to. After
    every call it checks ``next_deadline`` and calls ``tick`` at that time. Input that does not conform to the
    protocol is ignored. After ``ProbeExited``, no method returns any effects.
    """

    @property
    def sockets(self) -> SocketSpec:
        """The sockets that must be open before the program starts."""
        ...

    def start(self, now: float, port: int) -> Iterable[Effect]:
        """Start the program."""
        ...

    def receive(self, datagram: IncomingDatagram, now: float) -> Iterable[Effect]:
        """Process a received datagram."""
        ...

    def refused(self, error: int, now: float) -> Iterable[Effect]:
        """Handle the errno from a failed send, or from a failed read on the main socket."""
        ...

    def tick(self, now: float) -> Iterable[Effect]:
        """Process expired timers."""
        ...

    def next_deadline(self) -> float | None:
        """Return the time at which ``tick`` must next be called, or None if no timer is running."""
        ...

    def interrupt(self, now: float) -> Iterable[Effect]:
        """Stop the probe program as SIGINT would, and return its final output and a
        ``ProbeExited`` event.
        """
        ...

    def report(self, now: float) -> Iterable[Effect]:
        """Return the probe program's summary output without stopping the program, as omping does
        on SIGUSR1.
        """
        ...
