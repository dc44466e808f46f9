"""The messages of the built-in quorum service and quorum device.

These formats carry the same information as corosync's messages, but they are not wire-compatible. Only the
built-in programs use them.
"""

from __future__ import annotations

import struct
from dataclasses import dataclass
from enum import IntEnum

from .malformed import Malformed

Ring = tuple[int, int]
"""A ring ID: the node ID of the representative and the sequence number."""
NO_RING: Ring = (0, 0)

NODE_INFO_PREFIX = b"VQ"
"""The first bytes of a node info message. An application message starts with two zero bytes instead."""
_NODE_INFO = struct.Struct("<2sIII????IQQ")
_SEGMENT = struct.Struct("<2sIIIIBIQ")
_SEGMENT_PREFIX = b"QD"


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeInfo:
    """A node's votes and state, which it sends to its ring.

    ``synchronised`` is the ring for which the node has finished its part of the synchronisation, if any.
    """

    votes: int
    expected_votes: int
    device_votes: int = 0
    quorate: bool = False
    waiting: bool = False
    leaving: bool = False
    has_device_vote: bool = False
    synchronised: Ring = NO_RING
    config_version: int = 0


def pack_node_info(info: NodeInfo) -> bytes:
    """Serialise a node info message."""
    votes = (info.votes, info.expected_votes, info.device_votes)
    flags = (info.quorate, info.waiting, info.leaving, info.has_device_vote)
    return _NODE_INFO.pack(NODE_INFO_PREFIX, *votes, *flags, *info.synchronised, info.config_version)


def parse_node_info(data: bytes) -> NodeInfo:
    """Parse a node info message. Raises Malformed."""
    if len(data) != _NODE_INFO.size or not data.startswith(NODE_INFO_PREFIX):
        raise Malformed("not a node info message")
    fields = _NODE_INFO.unpack(data)[1:]
    votes, expected, device, quorate, waiting, leaving, has_vote, node, sequence, version = fields
    return NodeInfo(
        votes=votes,
        expected_votes=expected,
        device_votes=device,
        quorate=quorate,
        waiting=waiting,
        leaving=leaving,
        has_device_vote=has_vote,
        synchronised=(node, sequence),
        config_version=version,
    )


class QuorumMessageType(IntEnum):
    """The type of a message between qdevice and qnetd."""

    RECEIPT = 0
    """An acknowledgement without a message."""
    CLOSE = 1
    HELLO = 2
    WELCOME = 3
    ECHO = 4
    ECHO_REPLY = 5
    MEMBERSHIP = 6
    QUORUM = 7
    """The client's quorum state may have changed."""
    GRANT = 8
    DENY = 9
    WAIT = 10
    VOTE_REPLY = 11
    IDLE = 12
    """The client is suspending its heartbeats, because their outcome in the simulated network is known."""


@dataclass(frozen=True, slots=True)
class DeviceMessage:
    """A message between qdevice and qnetd."""

    kind: QuorumMessageType
    ring: Ring = NO_RING
    members: tuple[int, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Segment:
    """One datagram of a node's connection to qnetd.

    ``number`` counts the sender's messages from 1, and is 0 for a message that is not retransmitted.
    ``received`` is the number of the last message that the sender has received in order.
    """

    node: int
    connection: int
    number: int
    received: int
    message: DeviceMessage


def pack_segment(segment: Segment) -> bytes:
    """Serialise a segment."""
    message = segment.message
    numbers = (segment.node, segment.connection, segment.number, segment.received)
    head = _SEGMENT.pack(_SEGMENT_PREFIX, *numbers, message.kind, *message.ring)
    return head + struct.pack(f"<{len(message.members)}I", *message.members)


def parse_segment(data: bytes) -> Segment:
    """Parse a segment. Raises Malformed."""
    count, rest = divmod(len(data) - _SEGMENT.size, 4)
    if count < 0 or rest or not data.startswith(_SEGMENT_PREFIX):
        raise Malformed("not a quorum device message")
    _, node, connection, number, received, kind, representative, sequence = _SEGMENT.unpack_from(data)
    if kind >= len(QuorumMessageType):
        raise Malformed("unknown type of quorum device message")
    members = struct.unpack_from(f"<{count}I", data, _SEGMENT.size)
    message = DeviceMessage(QuorumMessageType(kind), (representative, sequence), members)
    return Segment(node=node, connection=connection, number=number, received=received, message=message)
