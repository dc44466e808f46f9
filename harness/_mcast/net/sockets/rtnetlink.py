"""Read-only rtnetlink dump requests (RFC 3549, rtnetlink(7)), which require no privileges."""

from __future__ import annotations

import socket
import struct
from collections.abc import Iterator

HEADER = struct.Struct("=IHHII")
"""struct nlmsghdr: the total length, type, flags, sequence number and port ID."""
LINK_BODY = struct.Struct("=BxHiII")
"""struct ifinfomsg: the family, hardware type, interface index, flags and change mask."""
ADDRESS_BODY = struct.Struct("=BBBBI")
"""struct ifaddrmsg: the family, prefix length, flags, scope and interface index."""
RTM_NEWLINK, RTM_DELLINK, RTM_GETLINK, RTM_SETLINK = 16, 17, 18, 19
RTM_NEWNEIGH, RTM_GETNEIGH = 28, 30
ATTRIBUTE = struct.Struct("=HH")
_REQUEST_DUMP = 0x301
_NLMSG_ERROR, _NLMSG_DONE = 2, 3
_TYPE_MASK = 0x3FFF
_READ_BYTES = 1 << 18


def dump(request: int, body: bytes, reply: int, subject: str) -> list[bytes]:
    """Send a dump request, and return the payloads of the messages of type ``reply``.

    Raises OSError if the request fails. ``subject`` names the requested objects in the error message.
    """
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_CLOEXEC, 0) as sock:
        sock.bind((0, 0))
        sock.send(HEADER.pack(HEADER.size + len(body), request, _REQUEST_DUMP, 1, 0) + body)
        found: list[bytes] = []
        while True:
            for kind, message in _split(sock.recv(_READ_BYTES), HEADER):
                if kind == _NLMSG_DONE:
                    return found
                if kind == _NLMSG_ERROR:
                    number = -struct.unpack_from("=i", message)[0]
                    raise OSError(number, f"the kernel rejected the request to list {subject}")
                if kind == reply:
                    found.append(message)


def parse_attributes(data: bytes) -> dict[int, bytes]:
    """Return the values of a sequence of attributes, keyed by type."""
    return {kind & _TYPE_MASK: value for kind, value in _split(data, ATTRIBUTE)}


def _split(data: bytes, header: struct.Struct) -> Iterator[tuple[int, bytes]]:
    """Yield the type and payload of each message or attribute. Both are aligned to four bytes."""
    at = 0
    while at + header.size <= len(data):
        length, kind, *_ = header.unpack_from(data, at)
        yield kind, data[at + header.size : at + length]
        at += max((length + 3) & ~3, header.size)
