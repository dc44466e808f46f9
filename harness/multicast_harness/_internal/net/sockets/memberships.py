"""Read the current network namespace's group memberships from /proc/net/igmp and /proc/net/igmp6.

The IPv4 file prints each group as an integer in host byte order, and the IPv6 file prints it octet by octet
(ip_mc_seq_show in net/ipv4/igmp.c, igmp6_mc_seq_show in net/ipv6/mcast.c). Unrecognised lines are skipped,
because this information is not important enough to justify an error.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from ipaddress import IPv4Address, IPv6Address
from pathlib import Path

from ..wire.membership import Address

_THREAD_PROC_NET = Path("/proc/thread-self/net")
"""The /proc/net directory of the calling thread's namespace."""
_DEVICE_V4 = re.compile(r"(\d+)\t(\S+)\s*:")
_GROUP_V4 = re.compile(r"\t+([0-9A-Fa-f]{8})\s+\d+")
_LINE_V6 = re.compile(r"(\d+)\s+(\S+)\s+([0-9A-Fa-f]{32})\s")


def memberships(root: Path = _THREAD_PROC_NET) -> dict[str, tuple[Address, ...]]:
    """Return the groups that each interface has joined, in the order in which the kernel lists them.

    Files in /proc/net that cannot be read are skipped.
    """
    found: dict[str, list[Address]] = {}
    for name, parse in (("igmp", parse_igmp), ("igmp6", parse_igmp6)):
        try:
            text = (root / name).read_text(encoding="ascii", errors="replace")
        except OSError:
            continue
        for interface, group in parse(text):
            found.setdefault(interface, []).append(group)
    return {interface: tuple(groups) for interface, groups in found.items()}


def parse_igmp(text: str, byte_order: str = sys.byteorder) -> Iterator[tuple[str, Address]]:
    """Yield (interface, group) pairs from the text of /proc/net/igmp.

    ``byte_order`` is the byte order of the host that produced the text.
    """
    interface = ""
    for line in text.splitlines():
        if device := _DEVICE_V4.match(line):
            interface = device[2]
        elif (group := _GROUP_V4.match(line)) and interface:
            octets = bytes.fromhex(group[1])
            yield interface, IPv4Address(octets[::-1] if byte_order == "little" else octets)


def parse_igmp6(text: str) -> Iterator[tuple[str, Address]]:
    """Yield (interface, group) pairs from /proc/net/igmp6."""
    for line in text.splitlines():
        if match := _LINE_V6.match(line):
            yield match[2], IPv6Address(bytes.fromhex(match[3]))
