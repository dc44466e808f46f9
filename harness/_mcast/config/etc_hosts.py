"""Parse /etc/hosts, and select the address that the resolver returns for each name."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import NamedTuple

from _mcast.algorithms import group_by
from _mcast.net.addresses import try_parse

HOSTS_FILE = "/etc/hosts"


class HostsEntry(NamedTuple):
    """One name on a line of /etc/hosts. The name is in lower case, because the resolver ignores case."""

    name: str
    address: IPv4Address | IPv6Address
    line: int
    alternatives: frozenset[IPv4Address | IPv6Address] = frozenset()
    """The other addresses of the name that the resolver may prefer, depending on the routes of the host."""


def parse_hosts(lines: Iterable[str]) -> Iterator[HostsEntry]:
    """Parse /etc/hosts or the output of ``getent hosts``. A line without a valid address is skipped."""
    for number, line in enumerate(lines, 1):
        first, *names = line.partition("#")[0].lower().split() or [""]
        if (address := try_parse(ip_address, first)) is not None:
            yield from (HostsEntry(name, address, number) for name in names)


def effective_entries(lines: Iterable[str]) -> dict[tuple[str, int], HostsEntry]:
    """Return the entry of /etc/hosts that programs use for each name and IP version.

    With "multi on", as on Debian, glibc sorts all addresses of a name. A loopback address then comes first.
    Otherwise, the first line is assumed, and the entry lists its ``alternatives``.
    """
    listed = group_by(parse_hosts(lines), lambda entry: (entry.name, entry.address.version))
    effective = {}
    for key, entries in listed.items():
        loopback = next((entry for entry in entries if entry.address.is_loopback), None)
        others = frozenset(entry.address for entry in entries) - {entries[0].address}
        effective[key] = loopback or entries[0]._replace(alternatives=others)
    return effective
