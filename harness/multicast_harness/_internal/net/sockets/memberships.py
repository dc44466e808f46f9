"""Read the current network namespace's group memberships from /proc/net/igmp and /proc/net/igmp6.

The IPv4 file prints each group as an integer in host byte order, and the IPv6 file prints it octet by octet
(ip_mc_seq_show in net/ipv4/igmp.c, igmp6_mc_seq_show in net/ipv6/mcast.c). Unrecognised lines are skipped,
because this information is not important enough to justify an error.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from ipaddress import IPv4Address, IPv6Address, ip_address
from pathlib import Path

from ..wire.membership import Address

THREAD_PROC_NET = Path("/proc/thread-self/net")
"""The /proc/net directory of the calling thread's namespace."""
_DEVICE_V4 = re.compile(r"(\d+)\t(\S+)\s*:")
_GROUP_V4 = re.compile(r"\t+([0-9A-Fa-f]{8})\s+(\d{1,10})")
_LINE_V6 = re.compile(r"(\d+)\s+(\S+)\s+([0-9A-Fa-f]{32})\s+(\d{0,10})")
_FILTER = re.compile(r"(?m)^ *(\d+) +\S+ (?:0x)?([0-9a-f]+) (?:0x)?([0-9a-f]+) +(\d+) +(\d+)$")
_Row = tuple[str, str, Address, int]
"""An interface's index and name, a group, and the number of sockets that have joined it."""


def memberships(root: Path = THREAD_PROC_NET) -> dict[str, tuple[Address, ...]]:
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
    return ((interface, group) for _, interface, group, _ in _igmp_rows(text, byte_order))


def parse_igmp6(text: str) -> Iterator[tuple[str, Address]]:
    """Yield (interface, group) pairs from /proc/net/igmp6."""
    return ((interface, group) for _, interface, group, _ in _igmp6_rows(text))


def parse_source_filters(igmp: str, igmp6: str, filters: str) -> dict[tuple[str, Address], str]:
    """Map each (interface, group) pair to its filter, such as "include 10.0.0.1" or "exclude 10.0.0.1".

    ``filters`` is the text of /proc/net/mcfilter and mcfilter6, which count the sockets for each source. A
    filter is empty unless these counts prove that it applies to all sockets.
    """
    counts: dict[tuple[str, Address], dict[str, tuple[int, int]]] = {}
    for index, *addresses, including, excluding in _FILTER.findall(filters):
        group, source = (ip_address(bytes.fromhex(address)) for address in addresses)
        counts.setdefault((index, group), {})[str(source)] = int(including), int(excluding)
    found = {}
    for index, interface, group, users in (*_igmp_rows(igmp, sys.byteorder), *_igmp6_rows(igmp6)):
        sources = counts.get((index, group), {})
        if any(including >= users for including, _ in sources.values()):
            found[interface, group] = " ".join(("include", *sources))
        else:
            blocked = [source for source, (_, excluding) in sources.items() if excluding >= users]
            found[interface, group] = " ".join(("exclude", *blocked)) if blocked else ""
    return found


def _igmp_rows(text: str, byte_order: str) -> Iterator[_Row]:
    index = interface = ""
    for line in text.splitlines():
        if device := _DEVICE_V4.match(line):
            index, interface = device.groups()
        elif (group := _GROUP_V4.match(line)) and interface:
            octets = bytes.fromhex(group[1])
            address = IPv4Address(octets[::-1] if byte_order == "little" else octets)
            yield index, interface, address, int(group[2])


def _igmp6_rows(text: str) -> Iterator[_Row]:
    for line in text.splitlines():
        if match := _LINE_V6.match(line):
            yield match[1], match[2], IPv6Address(bytes.fromhex(match[3])), int(match[4] or 0)
