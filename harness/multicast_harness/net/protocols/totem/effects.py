"""The effects of a Totem node: requested actions and status events, returned in chronological order."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum

from multicast_harness.net.wire.totem import Message, RingId


class GatherReason(Enum):
    """The reason why a node abandons its ring to form a new one.

    The values are stored in run.jsonl and read back, so they must not change.
    """

    STARTED = "it has just started"
    CONSENSUS_EXPIRED = "not everybody agreed in time"
    TOKEN_LOST = "the token did not come"  # noqa: S105  not a password
    TOKEN_LOST_WHILE_FORMING = "the token of the new ring did not come"  # noqa: S105
    FAILED_TO_RECEIVE = "it misses messages that the others have"
    FOREIGN_MESSAGE = "a message of another ring came"
    MERGE = "another ring is near"
    JOIN = "somebody wants a new ring"


@dataclass(slots=True, kw_only=True, unsafe_hash=True)
class SendToAll:
    """Send a message to the multicast group or, with the udpu transport, to each configured node."""

    message: Message


@dataclass(slots=True, kw_only=True, unsafe_hash=True)
class SendToNode:
    """Send a token to one node."""

    node: int
    message: Message


@dataclass(slots=True, kw_only=True, unsafe_hash=True)
class Delivered:
    """A message was delivered, in the total order shared by all nodes of the ring."""

    sender: int
    data: bytes


@dataclass(frozen=True, slots=True, kw_only=True)
class Gathering:
    """The node is not in a ring and is trying to form one."""

    why: GatherReason


@dataclass(frozen=True, slots=True, kw_only=True)
class RingInstalled:
    """The node has entered a new ring. ``joined`` and ``left`` are relative to its previous ring."""

    ring: RingId
    members: tuple[int, ...]
    joined: tuple[int, ...]
    left: tuple[int, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class RetransmitRequested:
    """The received token requests retransmission of these messages (corosync's "Retransmit List")."""

    sequences: tuple[int, ...]


@dataclass(frozen=True, slots=True)
class Reopen:
    """Reopen the sockets, as corosync does on token loss. This makes the host report its group again."""


Effect = SendToAll | SendToNode | Delivered | Gathering | RingInstalled | RetransmitRequested | Reopen
