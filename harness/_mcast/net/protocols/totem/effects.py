"""The actions that a Totem node requests and the status events that it reports.

The node's state machine returns these objects in chronological order.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum

from _mcast.net.wire.totem import Message, RingId


class GatherReason(Enum):
    """The reason why a Totem node abandons its ring and starts forming a new ring.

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
    INTERFACE_CHANGED = "its interface has gone down or come up"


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
    """An event that indicates that the Totem node is not in a ring and is trying to form a new ring."""

    why: GatherReason


@dataclass(frozen=True, slots=True, kw_only=True)
class RingInstalled:
    """An event that indicates that the Totem node has entered a new ring."""

    ring: RingId
    members: tuple[int, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class RetransmitRequested:
    """The received token requests retransmission of messages (corosync's "Retransmit List")."""


@dataclass(frozen=True, slots=True)
class Reopen:
    """A request to reopen the node's sockets, as corosync does on token loss.

    Reopening makes the host send a new membership report for the cluster's group.
    """


Effect = SendToAll | SendToNode | Delivered | Gathering | RingInstalled | RetransmitRequested | Reopen
