"""Sample the memberships and the UDP sockets of a network namespace."""

import os
from contextlib import suppress
from ipaddress import IPv6Address

from _mcast.analysis.observations.multicast import SocketsSeen
from _mcast.net.sockets.memberships import THREAD_PROC_NET, source_filters
from _mcast.net.sockets.udp_table import parse_udp_row
from _mcast.net.wire.membership import Address

_FILES = ("igmp", "igmp6", "mcfilter", "mcfilter6", "udp", "udp6")
_READ_SIZE = 1 << 12


class SocketTables:
    """The open /proc/net files of the namespace in which the object is created."""

    def __init__(self) -> None:
        self._files: dict[str, int] = {}
        for name in _FILES:
            with suppress(FileNotFoundError):  # a kernel without IPv6
                self._files[name] = os.open(THREAD_PROC_NET / name, os.O_RDONLY)

    def read(self, host: str) -> SocketsSeen:
        """Return the current state, without a time. The kernel's own memberships are omitted."""
        joined = source_filters(self._text)
        lines = (self._text("udp") + self._text("udp6")).splitlines()
        rows = sorted(filter(None, map(parse_udp_row, lines)), key=lambda row: row.port)
        return SocketsSeen(
            at_s=0.0,
            host=host,
            groups=tuple(str(group) for _, group in joined),
            interfaces=tuple(interface for interface, _ in joined),
            filters=tuple(map(str, joined.values())),
            addresses=tuple(_without_mapping(row.address) for row in rows),
            ports=tuple(row.port for row in rows),
            queued=tuple(row.receive_queue for row in rows),
            drops=tuple(row.drops for row in rows),
        )

    def close(self) -> None:
        """Close the files."""
        while self._files:
            os.close(self._files.popitem()[1])

    def _text(self, name: str) -> str:
        content = b""
        while name in self._files and (part := os.pread(self._files[name], _READ_SIZE, len(content))):
            content += part
            if len(part) < _READ_SIZE // 2:  # the kernel fills each page with lines, so this was the last
                break
        return content.decode(errors="replace")


def _without_mapping(address: Address) -> str:
    return str(address.ipv4_mapped or address) if isinstance(address, IPv6Address) else str(address)
