"""Messages of ssmping 0.9.1: the requests of ssmping and asmping, and the replies of ssmpingd.

A message is a type byte followed by TLV options. A reply is a copy of the request with a different type,
followed by any requested options. The later omping protocol (RFC 6450) uses the same port and option format,
but different messages.

Both the client and the server stop parsing at the first malformed option and use the options before it. A
client can therefore parse replies that it has truncated to 1024 bytes.
"""

from __future__ import annotations

import struct
from collections.abc import Iterator
from dataclasses import dataclass
from enum import IntEnum
from ipaddress import IPv4Address, IPv6Address

from . import tlv
from .malformed import Malformed
from .membership import Address

REQUEST = ord("Q")
REPLY = ord("A")
SERVER_VERSION = b"0.9.1 (20080418) [asm][size]"
"""The version and capability string of ssmpingd 0.9.1."""
MAX_SIZE = 65535
DEFAULT_GROUPS: dict[int, Address] = {
    4: IPv4Address("232.43.211.234"),
    6: IPv6Address("ff3e::4321:1234"),
}
"""The default group of ssmping and omping for each IP version. Both are in the SSM range (RFC 4607)."""
_GROUP_SUFFIX = {4: (0xFF, 234), 6: (0xFFFFFFFF, 0x43211234)}
"""The mask and value of the suffix that an ssmping group address must have, per IP version.

Servers send replies only to groups with this suffix.
"""
_U16 = struct.Struct("!H")
_U32 = struct.Struct("!I")
_STAMP = struct.Struct("!II")
_MICROSECONDS = 1_000_000
_OPTION_HEAD = 4
_PRINTABLE = range(ord(" "), 0x7F)


class Option(IntEnum):
    """The option types of ssmping messages."""

    CLIENT_PID = 1
    SEQUENCE = 2
    TIMESTAMP = 3
    GROUP = 4
    VERSION_REQUEST = 5
    SERVER_VERSION = 6
    REPLY_SIZE = 7
    PADDING = 8


@dataclass(frozen=True, slots=True, kw_only=True)
class SsmpingRequest:
    """A client's request.

    ``stamp_us`` is the client's clock in microseconds, and ``size`` is the requested reply size.
    """

    pid: int
    sequence: int
    stamp_us: int
    group: Address
    wants_version: bool = False
    size: int | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class RequestOptions:
    """The options of an ssmping request that the server acts on. The server only echoes all other options."""

    group: Address | None = None
    wants_version: bool = False
    size: int | None = None

    def reply_bytes(self, request_bytes: int) -> int:
        """Return the length, in bytes, of a reply that honours the options in the request."""
        length = request_bytes
        if self.wants_version and length + _OPTION_HEAD + len(SERVER_VERSION) < MAX_SIZE:
            length += _OPTION_HEAD + len(SERVER_VERSION)
        if self.size is not None and length + _OPTION_HEAD <= self.size:
            length = self.size
        return length


@dataclass(frozen=True, slots=True, kw_only=True)
class Echo:
    """The fields of an ssmping reply that a client uses.

    These are the values echoed from the request and, if present, the server's version.
    """

    pid: int
    sequence: int
    stamp_us: int
    server_version: str | None = None


def group_of(group: Address) -> Address:
    """Return ``group`` with the suffix that servers require: .234 for IPv4 and 4321:1234 for IPv6."""
    mask, own = _GROUP_SUFFIX[group.version]
    return type(group)((int(group) & ~mask) | own)


def is_served(group: Address) -> bool:
    """Return whether an ssmping server sends replies to the given group.

    The original ssmpingd checks only the address suffix, so it can be made to send to unicast addresses. No
    client requests a unicast address, and this function rejects such addresses.
    """
    return group.is_multicast and group_of(group) == group


def encode(request: SsmpingRequest) -> bytes:
    """Encode a request. Raises struct.error if the pid, sequence number or size is out of range."""
    seconds, microseconds = divmod(request.stamp_us, _MICROSECONDS)
    options: list[tlv.Option] = [
        (Option.CLIENT_PID, _U32.pack(request.pid)),
        (Option.SEQUENCE, _U32.pack(request.sequence)),
        (Option.TIMESTAMP, _STAMP.pack(seconds & 0xFFFFFFFF, microseconds)),
    ]
    if request.wants_version:
        options.append((Option.VERSION_REQUEST, b""))
    if request.size is not None:
        options.append((Option.REPLY_SIZE, _U16.pack(request.size)))
    family = b"\x01" if request.group.version == 4 else b"\x02"
    options.append((Option.GROUP, family + request.group.packed))
    return bytes((REQUEST,)) + tlv.pack(options)


def parse_request(request: bytes) -> RequestOptions | None:
    """Parse an ssmping request, stopping at the group option as a server does.

    Return None if the data is not a request.
    """
    if not request or request[0] != REQUEST:
        return None
    wants_version, size, group = False, None, None
    for kind, value in _intact(request):
        if kind == Option.VERSION_REQUEST:
            wants_version = True
        elif kind == Option.REPLY_SIZE:
            if len(value) != 2:
                break
            size = _U16.unpack(value)[0] or None
        elif kind == Option.GROUP:
            group = _group(value)
            break
    return RequestOptions(group=group, wants_version=wants_version, size=size)


def reply(request: bytes, granted: RequestOptions) -> bytes:
    """Build an ssmping reply from a copy of the request.

    The server version and padding are appended if the options in ``granted`` call for them.
    """
    room = granted.reply_bytes(len(request))
    data = bytes((REPLY,)) + request[1:]
    if granted.wants_version and len(data) + _OPTION_HEAD + len(SERVER_VERSION) <= room:
        data += tlv.pack([(Option.SERVER_VERSION, SERVER_VERSION)])
    if len(data) < room:
        data += tlv.pack([(Option.PADDING, bytes(room - len(data) - _OPTION_HEAD))])
    return data


def parse_reply(data: bytes) -> Echo:
    """Parse a reply as a client does. Requests are accepted too.

    Raises Malformed unless the pid, sequence number and timestamp all precede the first malformed option.
    """
    pid = sequence = stamp_us = version = None
    for kind, value in _intact(data):
        if kind == Option.CLIENT_PID and len(value) == 4:
            pid = _U32.unpack(value)[0]
        elif kind == Option.SEQUENCE and len(value) == 4:
            sequence = _U32.unpack(value)[0]
        elif kind == Option.TIMESTAMP and len(value) == 8:
            seconds, microseconds = _STAMP.unpack(value)
            stamp_us = seconds * _MICROSECONDS + microseconds
        elif kind == Option.SERVER_VERSION and value and version is None:
            version = _text(value)
    if pid is None or sequence is None or stamp_us is None:
        msg = "the reply lacks the client's pid, sequence number or timestamp"
        raise Malformed(msg)
    return Echo(pid=pid, sequence=sequence, stamp_us=stamp_us, server_version=version)


def _intact(data: bytes) -> Iterator[tlv.Option]:
    """Yield the TLV options of an ssmping message, stopping at the first malformed option."""
    try:
        yield from tlv.parse(data)
    except Malformed:
        return


def _group(value: bytes) -> Address | None:
    if len(value) == 5 and value[0] == 1:
        return IPv4Address(value[1:])
    if len(value) == 17 and value[0] == 2:
        return IPv6Address(value[1:])
    return None


def _text(value: bytes) -> str:
    """Sanitise untrusted text for display.

    Truncate at the first NUL and replace unprintable bytes with "?".
    """
    return "".join(chr(byte) if byte in _PRINTABLE else "?" for byte in value.partition(b"\0")[0])
