"""Parse the rows of /proc/net/udp and /proc/net/udp6."""

from __future__ import annotations

import re
import sys
from dataclasses import dataclass
from ipaddress import ip_address

from ..wire.membership import Address

_ROW = re.compile(
    r"\s*\d+: (?P<address>[0-9A-F]{8}|[0-9A-F]{32}):(?P<port>[0-9A-F]{4}) "
    r"(?:\S+ \S+ (?P<send>[0-9A-F]{8}):(?P<receive>[0-9A-F]{8}))?.* (?P<drops>\d{1,12}) *$"
)


@dataclass(frozen=True, slots=True, kw_only=True)
class UdpRow:
    """A UDP socket with its local address. The queues are in bytes."""

    address: Address
    port: int
    receive_queue: int
    send_queue: int
    drops: int


def parse_udp_row(line: str, byte_order: str = sys.byteorder) -> UdpRow | None:
    """Return the socket that a line describes, or None. ``byte_order`` is that of the socket's host."""
    if (row := _ROW.match(line)) is None:
        return None
    # The kernel prints each 32-bit word of the address in host byte order.
    step = -1 if byte_order == "little" else 1
    packed = b"".join(bytes.fromhex(word)[::step] for word in re.findall(".{8}", row["address"]))
    return UdpRow(
        address=ip_address(packed),
        port=int(row["port"], 16),
        receive_queue=int(row["receive"] or "0", 16),
        send_queue=int(row["send"] or "0", 16),
        drops=int(row["drops"]),
    )
