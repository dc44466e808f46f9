"""A connection between two hosts, and the result of tracing it."""

from dataclasses import dataclass, field
from enum import StrEnum
from typing import NamedTuple

from _mcast.net.protocols.firewall.packet import TCP, UDP, Packet
from _mcast.net.wire.membership import Address
from .hops import HostHop, PortHop

CLIENT_PORT = 49152


class Health(StrEnum):
    """The state of a need, from the best to the worst.

    ``UNKNOWN`` means that the input does not decide it.
    """

    HEALTHY = "healthy"
    DEGRADED = "degraded"
    UNKNOWN = "unknown"
    BROKEN = "broken"

    @property
    def rank(self) -> int:
        """A number that is larger for a worse state."""
        return list(Health).index(self)


@dataclass(frozen=True, slots=True, kw_only=True)
class Connection:
    """Traffic from one host to another. Without ``source``, the sender's routes select the source address.

    With ``group``, the packets are sent to that group and get no reply. ``size`` is the size of packets that
    must not be lost, and 0 stands for the largest size on which both ends agree. ``needs_equal_mtus`` is true
    if different MTUs at the two ends impair the traffic. Unless ``may_fragment`` is true, ``size`` also
    applies to the sender's own interface.
    """

    sender: str
    receiver: str
    destination: Address
    protocol: int = TCP
    port: int = 0
    source_port: int = CLIENT_PORT
    source: Address | None = None
    group: Address | None = None
    size: int = 0
    needs_equal_mtus: bool = False
    may_fragment: bool = True
    is_one_way: bool = False
    """Whether the receiver may send nothing back, as with the token in a ring of three nodes."""

    @property
    def is_symmetric(self) -> bool:
        """Whether both ends send from the same UDP port, so that each packet counts as a reply."""
        return self.protocol == UDP and self.port == self.source_port and not self.is_one_way


class TracedRoute(NamedTuple):
    """The way of a connection in one direction. ``size`` is its largest packet that all MTUs allow."""

    packet: Packet
    hops: tuple[HostHop | PortHop, ...]
    size: int


@dataclass(frozen=True, slots=True)
class ConnectionOutcome:
    """The result for a connection. ``is_guess`` is true if a fault may be due to guessed cabling.

    ``mtu`` is the size of the largest packet that passes, and is 0 if none does. ``place`` is the file and
    line of a firewall rule that the reason cites. ``needs_tracking`` is true if the receiver's firewall
    accepts the packets only as replies to its own. ``routes`` holds the route of the requests and that of the
    replies, even if a filter drops them. It is empty if there is no path.
    """

    health: Health = Health.HEALTHY
    reason: str = ""
    is_guess: bool = False
    mtu: int = 0
    place: tuple[str, int] | None = None
    needs_tracking: bool = False
    is_translated: bool = False
    """Whether source NAT breaks the connection, which it does only if the sender opens it."""
    remedy: str = ""
    """The input that would decide an unknown outcome, if the user can always provide it."""
    routes: tuple[TracedRoute, ...] = field(default=(), compare=False, repr=False)
