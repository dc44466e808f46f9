"""Messages of omping 0.0.5: version 2 of the Multicast Ping Protocol (draft-ietf-mboned-ssmping-08).

A message is a type byte followed by TLV options. The protocol differs both from ssmping's older protocol and
from RFC 6450, which the draft later became. As in omping, a known option with an invalid length is treated as
absent. If an option is repeated, its last occurrence applies, except for prefix options, which form a list.

Queries and answers are handled a thousand times per second, so they have fast paths with fixed layouts. An
answer is built by copying the query's bytes.
"""

from __future__ import annotations

import struct
from dataclasses import dataclass
from enum import IntEnum
from functools import lru_cache
from ipaddress import IPv4Address, IPv6Address
from typing import Any, NamedTuple

from . import tlv
from .malformed import Malformed, UnknownType
from .membership import Address

VERSION = 2
CLIENT_ID_BYTES = 24
SESSION_BYTES = 16
MAX_SEQUENCE = (1 << 32) - 1


class MessageType(IntEnum):
    """The type of an omping message, which is stored in the first byte."""

    INIT = ord("I")
    RESPONSE = ord("S")
    QUERY = ord("Q")
    ANSWER = ord("A")


class Option(IntEnum):
    """The option types of omping messages (draft-ietf-mboned-ssmping-08 section 3)."""

    VERSION = 0
    CLIENT_ID = 1
    SEQUENCE = 2
    CLIENT_TIME = 3
    GROUP = 4
    REQUEST = 5
    SERVER_INFO = 6
    TTL = 9
    PREFIX = 10
    SESSION = 11
    SERVER_TIME = 12


@dataclass(frozen=True, slots=True, kw_only=True)
class Stamp:
    """A timestamp from the sender's clock. The seconds and microseconds are 32 bits each on the wire."""

    seconds: int
    microseconds: int


@dataclass(frozen=True, slots=True, kw_only=True)
class Prefix:
    """A range of multicast groups that a client accepts or a server offers.

    A prefix length of 0 covers the whole address family.
    """

    address: Address
    length: int

    def covers(self, group: Address) -> bool:
        """Return whether the prefix contains a group."""
        if group.version != self.address.version:
            return False
        rest = group.max_prefixlen - self.length
        return int(group) >> rest == int(self.address) >> rest


@dataclass(frozen=True, slots=True, kw_only=True)
class Message:
    """A parsed message. Absent options are None or empty, and unknown options are discarded."""

    kind: MessageType
    version: int | None = VERSION
    client_id: bytes | None = None
    sequence: int | None = None
    client_time: Stamp | None = None
    group: Address | None = None
    requested: tuple[int, ...] = ()
    server_info: bytes | None = None
    prefixes: tuple[Prefix, ...] = ()
    session: bytes | None = None
    ttl: int | None = None
    server_time: Stamp | None = None


_KINDS = {int(kind): kind for kind in MessageType}
_FAMILIES: dict[int, tuple[type[IPv4Address] | type[IPv6Address], int]] = {
    1: (IPv4Address, 4),
    2: (IPv6Address, 16),
}
"""Maps the IANA address family number to the address class and its size in bytes."""
_FAMILY_OF = {4: 1, 6: 2}
_U8 = struct.Struct("!B")
_U16 = struct.Struct("!H")
_U32 = struct.Struct("!I")
_STAMP = struct.Struct("!II")
_PREFIX = struct.Struct("!HB")


# --- complete messages --------------------------------------------------------------------------------------


def pack(message: Message) -> bytes:
    """Encode a message with its options in omping's order.

    Raises ValueError for an empty client ID, session or server info, and ValueError or struct.error for a
    number that is out of range.
    """
    if b"" in (message.client_id, message.session, message.server_info):
        msg = "the client ID, session ID and server information must not be empty"
        raise ValueError(msg)
    values: list[tuple[Option, bytes | None]] = [
        (Option.VERSION, _packed(_U8, message.version)),
        (Option.CLIENT_ID, message.client_id),
        (Option.SEQUENCE, _packed(_U32, message.sequence)),
        (Option.CLIENT_TIME, _packed_stamp(message.client_time)),
        (Option.GROUP, _packed_group(message.group)),
        (Option.REQUEST, b"".join(_U16.pack(kind) for kind in message.requested) or None),
        (Option.SERVER_INFO, message.server_info),
        *((Option.PREFIX, _packed_prefix(prefix)) for prefix in message.prefixes),
        (Option.SESSION, message.session),
        (Option.TTL, _packed(_U8, message.ttl)),
        (Option.SERVER_TIME, _packed_stamp(message.server_time)),
    ]
    options = tlv.pack((option, value) for option, value in values if value is not None)
    return bytes((message.kind,)) + options


def parse(data: bytes) -> Message:
    """Parse a message. Raises UnknownType for an unknown type and Malformed for truncated options."""
    if not data:
        msg = "an empty datagram is not a valid omping message"
        raise Malformed(msg)
    kind = _KINDS.get(data[0])
    if kind is None:
        msg = f"unknown omping message type {data[0]}: expected I, S, Q or A"
        raise UnknownType(msg)
    found = dict[int, bytes]()
    prefixes = list[Prefix]()
    for option, value in tlv.parse(data):
        if option == Option.PREFIX:
            if (prefix := _prefix(value)) is not None:
                prefixes.append(prefix)
        else:
            found[option] = value
    ttl, version = found.get(Option.TTL, b""), found.get(Option.VERSION, b"")
    sequence = found.get(Option.SEQUENCE, b"")
    return Message(
        kind=kind,
        version=version[0] if len(version) == 1 else None,
        client_id=found.get(Option.CLIENT_ID) or None,
        sequence=_U32.unpack(sequence)[0] if len(sequence) == _U32.size else None,
        client_time=_stamp(found.get(Option.CLIENT_TIME)),
        group=_group(found.get(Option.GROUP, b"")),
        requested=_requested(found.get(Option.REQUEST, b"")),
        server_info=found.get(Option.SERVER_INFO) or None,
        prefixes=tuple(prefixes),
        session=found.get(Option.SESSION) or None,
        ttl=ttl[0] if len(ttl) == 1 else None,
        server_time=_stamp(found.get(Option.SERVER_TIME)),
    )


def _packed(size: struct.Struct, number: int | None) -> bytes | None:
    return None if number is None else size.pack(number)


def _packed_stamp(stamp: Stamp | None) -> bytes | None:
    return None if stamp is None else _STAMP.pack(stamp.seconds, stamp.microseconds)


def _packed_group(group: Address | None) -> bytes | None:
    return None if group is None else _U16.pack(_FAMILY_OF[group.version]) + group.packed


def _packed_prefix(prefix: Prefix) -> bytes:
    return _PREFIX.pack(_FAMILY_OF[prefix.address.version], prefix.length) + prefix.address.packed


def _stamp(value: bytes | None) -> Stamp | None:
    if value is None or len(value) != _STAMP.size:
        return None
    seconds, microseconds = _STAMP.unpack(value)
    return Stamp(seconds=seconds, microseconds=microseconds)


def _group(value: bytes) -> Address | None:
    if len(value) < _U16.size:
        return None
    family, size = _FAMILIES.get(_U16.unpack_from(value)[0], (None, 0))
    if family is None or len(value) != _U16.size + size:
        return None
    return family(value[_U16.size :])


def _requested(value: bytes) -> tuple[int, ...]:
    if len(value) % _U16.size:
        return ()
    return tuple(kind for (kind,) in _U16.iter_unpack(value))


def _prefix(value: bytes) -> Prefix | None:
    """Parse the value of an omping prefix option.

    The address in the option may be truncated to the bytes that the prefix length covers.
    """
    if len(value) < _PREFIX.size:
        return None
    number, length = _PREFIX.unpack_from(value)
    family, size = _FAMILIES.get(number, (None, 0))
    packed = value[_PREFIX.size :]
    if family is None or length > size * 8 or not length <= len(packed) * 8 <= size * 8:
        return None
    return Prefix(address=family(packed.ljust(size, b"\0")), length=length)


# --- fast paths for queries and answers ---------------------------------------------------------------------

_HEAD = bytes((0, Option.VERSION, 0, 1, VERSION, 0, Option.CLIENT_ID, 0, CLIENT_ID_BYTES))
"""The fixed bytes that follow the message type in every omping message.

They consist of the version option and the header of the client ID option.
"""
_QUERY_HEAD = bytes((MessageType.QUERY,)) + _HEAD
_ANSWER_HEAD = bytes((MessageType.ANSWER,)) + _HEAD
_SEQUENCE_HEAD = bytes((0, Option.SEQUENCE, 0, 4))
_TIME_HEAD = bytes((0, Option.CLIENT_TIME, 0, 8))
_BODY = struct.Struct(f"!10s{CLIENT_ID_BYTES}s4sI4sII")
"""The layout of the leading fields that omping queries and answers share.

The fields are the header, client ID, sequence number and client time. The group option follows them.
"""
_GROUP_HEADS = {10: bytes((0, Option.GROUP, 0, 6, 0, 1)), 22: bytes((0, Option.GROUP, 0, 18, 0, 2))}
"""The header of the group option, keyed by the option's total size."""
_GROUP_HEAD_BYTES = 6
_SESSION_HEAD = bytes((0, Option.SESSION, 0, SESSION_BYTES))
_SESSION_OPTION_BYTES = len(_SESSION_HEAD) + SESSION_BYTES
_TTL_HEAD = bytes((0, Option.TTL, 0, 1))
_TTL_OPTION_BYTES = len(_TTL_HEAD) + 1
_NOT_IN_ANSWERS = frozenset(
    (Option.SERVER_INFO, Option.TTL, Option.PREFIX, Option.SESSION, Option.SERVER_TIME)
)


class QueryFields(NamedTuple):
    """The fields of an omping query that the server needs.

    ``plain`` is true if the query's options are in omping's standard layout.
    """

    sequence: int | None
    session: bytes | None
    has_group: bool
    wants_time: bool
    plain: bool


class Answer(NamedTuple):
    """The fields of an omping answer that a client needs.

    ``sent_us`` is the client's timestamp, in microseconds, as echoed by the server.
    """

    client_id: bytes | None
    sequence: int | None
    sent_us: int | None
    ttl: int | None


def answer_prefix(id_prefix: bytes) -> bytes:
    """Return the leading bytes shared by all omping answers to clients whose IDs start with ``id_prefix``.

    The result is valid only if servers preserve the order of the options.
    """
    return _ANSWER_HEAD + id_prefix


def query(client_id: bytes, sequence: int, stamp_us: int, group: Address, session: bytes) -> bytes:
    """Encode an omping query on the fast path, producing the same bytes as the general encoder ``pack``.

    ``client_id`` must be 24 bytes long. The timestamp's seconds are truncated to 32 bits.
    """
    seconds, microseconds = divmod(stamp_us, 10**6)
    body = _BODY.pack(
        _QUERY_HEAD, client_id, _SEQUENCE_HEAD, sequence, _TIME_HEAD, seconds & MAX_SEQUENCE, microseconds
    )
    packed = group.packed
    head = _GROUP_HEADS[_GROUP_HEAD_BYTES + len(packed)]
    return body + head + packed + tlv.pack_one(Option.SESSION, session)


def read_query(data: bytes) -> QueryFields:
    """Parse a version 2 omping query, whatever the order of its options.

    Raises Malformed if the data is not such a query.
    """
    body = _plain_body(data, _SESSION_OPTION_BYTES, _SESSION_HEAD) if data.startswith(_QUERY_HEAD) else None
    if body is not None:
        return QueryFields(body[3], data[-SESSION_BYTES:], has_group=True, wants_time=False, plain=True)
    message = parse(data)
    if message.kind is not MessageType.QUERY or message.version != VERSION:
        msg = "the message is not a version 2 omping query"
        raise Malformed(msg)
    wants_time = Option.SERVER_TIME in message.requested
    has_group = message.group is not None
    return QueryFields(message.sequence, message.session, has_group, wants_time, plain=False)


def _plain_body(data: bytes, tail_bytes: int, tail_head: bytes) -> tuple[Any, ...] | None:
    """Unpack the leading fields (``_BODY``) of a query or answer that has omping's standard layout.

    In that layout, only the group option and one more option of standard size follow those fields. Return
    None for any other layout.
    """
    group_bytes = len(data) - _BODY.size - tail_bytes
    head = _GROUP_HEADS.get(group_bytes)
    if head is None or not data.startswith(head, _BODY.size):
        return None
    body = _BODY.unpack_from(data)
    if body[2] != _SEQUENCE_HEAD or body[4] != _TIME_HEAD:
        return None
    return body if data.startswith(tail_head, _BODY.size + group_bytes) else None


def answer(data: bytes, ttl: int, *, plain: bool = False, server_time: Stamp | None = None) -> bytes:
    """Build the answer to a query by copying the query's options in order.

    Options reserved for servers are not copied. The TTL is appended, followed by the server time if given.
    ``plain`` states whether the query has omping's standard layout, as reported by ``read_query``. Raises
    Malformed if the query's options are truncated.
    """
    tail = _TTL_HEAD + bytes((ttl,))
    if (stamp := _packed_stamp(server_time)) is not None:
        tail += tlv.pack(((Option.SERVER_TIME, stamp),))
    if plain:
        return b"A" + data[1:-_SESSION_OPTION_BYTES] + tail
    kept = [(kind, value) for kind, value in tlv.parse(data) if kind not in _NOT_IN_ANSWERS]
    return b"A" + tlv.pack(kept) + tail


@lru_cache(maxsize=16)
def read_answer(data: bytes) -> Answer:
    """Parse a version 2 omping answer, whatever the order of its options.

    Raises Malformed if the data is not such an answer. The result is cached, because the same bytes arrive by
    both unicast and multicast.
    """
    body = _plain_body(data, _TTL_OPTION_BYTES, _TTL_HEAD) if data.startswith(_ANSWER_HEAD) else None
    if body is not None:
        _, client_id, _, sequence, _, seconds, microseconds = body
        return Answer(client_id, sequence, seconds * 10**6 + microseconds, data[-1])
    message = parse(data)
    if message.kind is not MessageType.ANSWER or message.version != VERSION:
        msg = "the message is not a version 2 omping answer"
        raise Malformed(msg)
    stamp = message.client_time
    sent_us = None if stamp is None else stamp.seconds * 10**6 + stamp.microseconds
    return Answer(message.client_id, message.sequence, sent_us, message.ttl)
