"""Read the current network namespace's group memberships from /proc/net/igmp and /proc/net/igmp6.

The IPv4 file prints each group as an integer in host byte order, and the IPv6 file prints it octet by octet
(ip_mc_seq_show in net/ipv4/igmp.c, igmp6_mc_seq_show in net/ipv6/mcast.c). Unrecognised lines are skipped,
because this information is not important enough to justify an error.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Iterator
from ipaddress import IPv4Address, IPv6Address, ip_address
from pathlib import Path

from ..protocols.dialect import source_specific
from ..protocols.effects import FilterMode, SourceFilter
from ..wire.membership import Address, is_automatic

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


def read_table(name: str) -> str:
    """Return a file in /proc/net of the calling thread's namespace, or "" if the kernel lacks it."""
    try:
        return (THREAD_PROC_NET / name).read_bytes().decode(errors="replace")
    except FileNotFoundError:
        return ""


def source_filters(read: Callable[[str], str] = read_table) -> dict[tuple[str, Address], SourceFilter]:
    """Map each (interface, group) pair to its source filter, without the kernel's own memberships."""
    counts: dict[tuple[str, Address], dict[Address, tuple[int, int]]] = {}
    for index, *addresses, including, excluding in _FILTER.findall(read("mcfilter") + read("mcfilter6")):
        group, source = (ip_address(bytes.fromhex(address)) for address in addresses)
        counts.setdefault((index, group), {})[source] = int(including), int(excluding)
    found = {}
    rows = (*_igmp_rows(read("igmp"), sys.byteorder), *_igmp6_rows(read("igmp6")))
    for index, interface, group, sockets in rows:
        if not is_automatic(group):
            found[interface, group] = _infer_filter(group, sockets, counts.get((index, group), {}))
    return found


def _infer_filter(group: Address, sockets: int, counts: dict[Address, tuple[int, int]]) -> SourceFilter:
    """Derive a filter from the numbers of sockets that include and that exclude each source.

    The kernel does not show the filter mode. Unless all sockets include one source, one of them may accept
    any source, which is assumed outside the range for source-specific multicast.
    """
    sources = sorted(counts, key=int)
    needed = 1 if source_specific(group) else sockets
    if any(including >= needed for including, _ in counts.values()):
        return SourceFilter(mode=FilterMode.INCLUDE, sources=tuple(sources))
    return SourceFilter(sources=tuple(source for source in sources if counts[source][1] >= sockets))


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
