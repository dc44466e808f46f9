"""Totem single-ring protocol messages as corosync 3.1 sends them over UDP, without encryption.

Senders use their native byte order, which the receiver detects from the leading magic number (corosync,
exec/totemsrp.c). This module encodes little-endian, like nearly all cluster hosts. Counts in a message are
range-checked before they are used.
"""

from __future__ import annotations

import struct
from dataclasses import dataclass, field
from enum import IntEnum
from typing import NamedTuple

from .malformed import Malformed, UnknownType

MAGIC = 0xC070
VERSION = 3
MAX_NODES = 384
"""The maximum number of nodes in a corosync cluster (PROCESSOR_COUNT_MAX)."""
MAX_RETRANSMITS = 30
"""The maximum length of a token's retransmit list (RETRANSMIT_ENTRIES_MAX)."""
NO_NODE = 0
"""The Totem node ID that stands for no node.

This ID appears in the header of a leave message, and in the token when all nodes have received every message.
"""
MULTICAST_HEADER = 45
"""The header size of a regular Totem multicast message, in bytes."""

_HEADER = "HBBBII"
_RING = "IQ"
_MULTICAST = struct.Struct(f"<{_HEADER}III{_RING}II")
_TOKEN = struct.Struct(f"<{_HEADER}IIII{_RING}IIII")
_WANTED = struct.Struct(f"<{_RING}I")
"""Precompiled struct layouts for Totem multicast messages, tokens and retransmission requests.

These are the most frequently used parts of Totem messages. The layouts for multicast messages and tokens
include the common message header.
"""
_ENCAPSULATED, _PLAIN = 1, 2


class MessageType(IntEnum):
    """The message type, stored in the fourth byte of every message."""

    TOKEN = 0
    MULTICAST = 1
    MERGE_DETECT = 2
    JOIN = 3
    COMMIT_TOKEN = 4
    HOLD_CANCEL = 5


class RingId(NamedTuple):
    """Identifies a ring by its representative and a sequence number that increases with each new ring."""

    representative: int
    sequence: int

    def __str__(self) -> str:
        return f"{self.representative}.{self.sequence:x}"


@dataclass(slots=True, kw_only=True, unsafe_hash=True)
class Multicast:
    """A regular Totem multicast message. ``sequence`` is its sequence number within the ring.

    The message may encapsulate a message from a previous ring.
    """

    sender: int
    ring: RingId
    sequence: int
    data: bytes
    encapsulated: bool = False
    number: int = 0
    """A counter of the messages that the sender has sent since it started."""


@dataclass(slots=True, kw_only=True)
class Token:
    """The regular Totem token, which each node updates while holding it.

    ``all_received_up_to`` is the highest sequence number up to which all nodes have every message, and
    ``held_back_by`` is the node whose missing messages keep that number from advancing. ``sent`` and
    ``backlog`` are the flow control counters for the last rotation. ``recovering`` is true while any node
    still has messages from an old ring to send.
    """

    sender: int
    ring: RingId
    sequence: int
    rotation: int
    all_received_up_to: int
    held_back_by: int
    sent: int = 0
    backlog: int = 0
    recovering: bool = False
    retransmit: list[tuple[RingId, int]] = field(default_factory=list)

    def copy(self) -> Token:
        """Return an independent copy of the token."""
        return Token(
            sender=self.sender,
            ring=self.ring,
            sequence=self.sequence,
            rotation=self.rotation,
            all_received_up_to=self.all_received_up_to,
            held_back_by=self.held_back_by,
            sent=self.sent,
            backlog=self.backlog,
            recovering=self.recovering,
            retransmit=list(self.retransmit),
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class Join:
    """A Totem join message, which lists the nodes that the sender proposes for the next ring.

    The message also lists the nodes that the sender considers failed. ``leaving`` is true if the sender is
    leaving the cluster.
    """

    sender: int
    nodes: frozenset[int]
    failed: frozenset[int]
    ring_sequence: int
    leaving: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class MergeDetect:
    """A periodic announcement from an idle ring, which lets partitioned rings find each other."""

    sender: int
    ring: RingId


@dataclass(frozen=True, slots=True, kw_only=True)
class HoldCancel:
    """A Totem message that asks the token holder to release the token, because the sender has
    data to send.
    """

    sender: int
    ring: RingId


_NO_RING = RingId(0, 0)


@dataclass(frozen=True, slots=True, kw_only=True)
class OldState:
    """A node's state in its previous ring, which the commit token carries into the new ring."""

    ring: RingId = _NO_RING
    all_received_up_to: int = 0
    delivered_up_to: int = 0
    complete: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class CommitToken:
    """The Totem token that circles a new ring twice before the first regular token.

    ``visited`` is the number of nodes that have recorded their state in the token.
    """

    sender: int
    ring: RingId
    rotation: int
    nodes: tuple[int, ...]
    states: tuple[OldState, ...]
    visited: int


Message = Multicast | Token | Join | MergeDetect | HoldCancel | CommitToken


def highest_node(message: Message) -> int:
    """Return the highest node ID that a message refers to."""
    match message:
        case Join():
            return max(message.sender, *message.nodes, *message.failed)
        case CommitToken():
            return max(message.sender, message.ring.representative, *message.nodes)
        case Token():
            return max(message.sender, message.ring.representative, message.held_back_by)
        case _:
            return max(message.sender, message.ring.representative)


def pack(message: Message) -> bytes:
    """Encode a message for transmission."""
    match message:
        case Multicast():
            return _pack_multicast(message)
        case Token():
            return _pack_token(message)
        case Join():
            head = _head(MessageType.JOIN, NO_NODE if message.leaving else message.sender)
            nodes, failed = sorted(message.nodes), sorted(message.failed)
            counts = (message.sender, len(nodes), len(failed), message.ring_sequence)
            return head + struct.pack(f"<IIIQ{len(nodes) + len(failed)}I", *counts, *nodes, *failed)
        case MergeDetect():
            head = _head(MessageType.MERGE_DETECT, message.sender)
            return head + struct.pack(f"<I{_RING}", message.sender, *message.ring)
        case HoldCancel():
            return _head(MessageType.HOLD_CANCEL, message.sender) + struct.pack(f"<{_RING}", *message.ring)
        case CommitToken():
            return _head(MessageType.COMMIT_TOKEN, message.sender) + _pack_commit_token(message)


def _pack_multicast(message: Multicast) -> bytes:
    wrapped = _ENCAPSULATED if message.encapsulated else _PLAIN
    head = (MAGIC, VERSION, MessageType.MULTICAST, wrapped, message.sender, 0)
    numbers = (message.sender, message.sequence, message.number, *message.ring, 0, 0)
    return _MULTICAST.pack(*head, *numbers) + message.data


def _pack_token(token: Token) -> bytes:
    head = (MAGIC, VERSION, MessageType.TOKEN, 0, token.sender, 0)
    lowest = token.all_received_up_to & 0xFFFFFFFF
    place = (token.sequence, token.rotation, lowest, token.held_back_by, *token.ring)
    flow = (token.backlog, token.sent, token.recovering, len(token.retransmit))
    wanted = [_WANTED.pack(*ring, sequence) for ring, sequence in token.retransmit]
    return _TOKEN.pack(*head, *place, *flow) + b"".join(wanted)


def _pack_commit_token(token: CommitToken) -> bytes:
    place = (token.rotation, *token.ring, 0, token.visited, len(token.nodes))
    nodes = struct.pack(f"<I{_RING}III{len(token.nodes)}I", *place, *token.nodes)
    return nodes + b"".join(_pack_state(state) for state in token.states)


def _head(kind: MessageType, sender: int) -> bytes:
    return struct.pack(f"<{_HEADER}", MAGIC, VERSION, kind, 0, sender, 0)


def _pack_state(state: OldState) -> bytes:
    numbers = (*state.ring, state.all_received_up_to, state.delivered_up_to, int(state.complete))
    return struct.pack(f"<{_RING}III", *numbers)


def parse(data: bytes) -> Message:
    """Parse a Totem message.

    Raises Malformed for invalid data, or UnknownType for an encrypted message or an unsupported protocol
    version.
    """
    reader = _Reader(data)
    kind, encapsulated, sender = reader.head()
    match kind:
        case MessageType.MULTICAST:
            origin, sequence, number, representative, ring, _, _ = reader.take(f"III{_RING}II")
            return Multicast(
                sender=origin,
                ring=RingId(representative, ring),
                sequence=sequence,
                number=number,
                encapsulated=encapsulated == _ENCAPSULATED,
                data=reader.rest(),
            )
        case MessageType.TOKEN:
            return _token(reader, sender)
        case MessageType.JOIN:
            origin, nodes, failed, ring = reader.take("IIIQ")
            return Join(
                sender=origin,
                nodes=frozenset(reader.nodes(nodes)),
                failed=frozenset(reader.nodes(failed)),
                ring_sequence=ring,
                leaving=sender == NO_NODE,
            )
        case MessageType.MERGE_DETECT:
            origin, *ring_id = reader.take(f"I{_RING}")
            return MergeDetect(sender=origin, ring=RingId(*ring_id))
        case MessageType.HOLD_CANCEL:
            return HoldCancel(sender=sender, ring=RingId(*reader.take(_RING)))
        case MessageType.COMMIT_TOKEN:
            return _commit_token(reader, sender)


def _token(reader: _Reader, sender: int) -> Token:
    sequence, rotation, lowest, held_back_by, representative, ring, *flow = reader.take(f"IIII{_RING}IIii")
    backlog, sent, recovering, count = flow
    if not 0 <= count <= MAX_RETRANSMITS:
        raise Malformed(f"a Totem token has an invalid retransmit list length of {count}")
    wanted = [reader.take(f"{_RING}I") for _ in range(count)]
    return Token(
        sender=sender,
        ring=RingId(representative, ring),
        sequence=sequence,
        rotation=rotation,
        all_received_up_to=lowest - (1 << 32) if lowest >> 31 else lowest,
        held_back_by=held_back_by,
        sent=sent,
        backlog=backlog,
        recovering=bool(recovering),
        retransmit=[(RingId(entry[0], entry[1]), entry[2]) for entry in wanted],
    )


def _commit_token(reader: _Reader, sender: int) -> CommitToken:
    rotation, representative, ring, _, visited, count = reader.take(f"I{_RING}III")
    nodes = reader.nodes(count)
    if not nodes or visited > count:
        raise Malformed(f"invalid Totem commit token: it claims to have visited {visited} of {count} nodes")
    states = []
    for _ in nodes:
        old, old_ring, received, delivered, complete = reader.take(f"{_RING}III")
        states.append(
            OldState(
                ring=RingId(old, old_ring),
                all_received_up_to=received,
                delivered_up_to=delivered,
                complete=bool(complete),
            )
        )
    return CommitToken(
        sender=sender,
        ring=RingId(representative, ring),
        rotation=rotation,
        nodes=nodes,
        states=tuple(states),
        visited=visited,
    )


class _Reader:
    """Reads the fields of a message sequentially, in the sender's byte order."""

    def __init__(self, data: bytes) -> None:
        self._data = data
        self._at = 0
        self._order = "<"

    def head(self) -> tuple[MessageType, int, int]:
        """Read the header and return the message type, the encapsulation flag and the sender."""
        if self._data[:2] == struct.pack(">H", MAGIC):
            self._order = ">"
        magic, version, kind, encapsulated, sender, _ = self.take(_HEADER)
        if magic != MAGIC or version != VERSION:
            raise UnknownType(f"not a version {VERSION} Totem message; it may be encrypted")
        try:
            return MessageType(kind), encapsulated, sender
        except ValueError:
            raise UnknownType(f"unknown Totem message type {kind}") from None

    def take(self, layout: str) -> tuple[int, ...]:
        """Unpack the next fields of the message with the ``struct`` format ``layout``.

        Raises Malformed if the message is too short.
        """
        size = struct.calcsize(f"={layout}")
        if self._at + size > len(self._data):
            raise Malformed(f"truncated Totem message of {len(self._data)} bytes")
        found = struct.unpack_from(self._order + layout, self._data, self._at)
        self._at += size
        return found

    def nodes(self, count: int) -> tuple[int, ...]:
        """Read ``count`` node IDs."""
        if count > MAX_NODES:
            raise Malformed(
                f"a Totem message lists {count} nodes, but a cluster can have at most {MAX_NODES}"
            )
        return self.take(f"{count}I")

    def rest(self) -> bytes:
        """Return the remaining bytes."""
        return self._data[self._at :]
