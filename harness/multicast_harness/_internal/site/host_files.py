"""The configuration files of a host, with their paths on that host."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import NamedTuple

from .firewall import Table
from .scripts.kernel_commands import KernelCommand
from .scripts.startup_lines import StartupLine, boot_order, parse_startup_file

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
        try:
            address = ip_address(first)
        except ValueError:
            continue
        for name in names:
            yield HostsEntry(name, address, number)


def effective_entries(lines: Iterable[str]) -> dict[tuple[str, int], HostsEntry]:
    """Return the entry of /etc/hosts that programs use for each name and IP version.

    With "multi on", as on Debian, glibc sorts all addresses of a name. A loopback address then comes first.
    Otherwise, the first line is assumed, and the entry lists its ``alternatives``.
    """
    listed: dict[tuple[str, int], list[HostsEntry]] = {}
    for entry in parse_hosts(lines):
        listed.setdefault((entry.name, entry.address.version), []).append(entry)
    effective = {}
    for key, entries in listed.items():
        loopback = next((entry for entry in entries if entry.address.is_loopback), None)
        others = frozenset(entry.address for entry in entries) - {entries[0].address}
        effective[key] = loopback or entries[0]._replace(alternatives=others)
    return effective


@dataclass(frozen=True, eq=False, kw_only=True)
class HostFile:
    """A file of a host. ``name`` is its name in the input, and ``text`` may contain secrets.

    ``path`` is empty if the input does not show which file of the host this is.
    """

    path: str
    name: str
    text: str = field(repr=False)
    is_ignored: bool = False
    """Whether the release of the host does not read this file at boot."""
    interface: str = ""
    """The first interface that a network file configures."""
    tables: tuple[Table, ...] = field(default=(), repr=False)
    """The tables in a file of firewall rules."""
    commands: tuple[KernelCommand, ...] = ()
    """The content of a file of commands for the running network."""
    undo: tuple[str, ...] = ()
    """The commands that revert its changes to the interfaces, the addresses and the ordinary routes."""

    @cached_property
    def settings(self) -> tuple[str, ...]:
        """The lines that are neither blank nor comments, without repeated blanks."""
        lines = (" ".join(line.split()) for line in self.text.split("\n"))
        return tuple(line for line in lines if line and not line.startswith(("#", ";")))


def files_differ(old: Sequence[HostFile], new: Sequence[HostFile]) -> bool:
    """Return whether two versions of a host differ in any setting of their files.

    Every host has an /etc/hosts, so that file is compared only if both versions contain it.
    """
    before, after = ({file.path: file.settings for file in files} for files in (old, new))
    if HOSTS_FILE not in before.keys() & after.keys():
        before.pop(HOSTS_FILE, None)
        after.pop(HOSTS_FILE, None)
    return before != after


class StartupCommand(NamedTuple):
    """A command that a host runs at boot, with its origin."""

    file: HostFile
    line: StartupLine
    command: KernelCommand


def startup_commands(files: Iterable[HostFile]) -> Iterator[StartupCommand]:
    """Yield the assignments of a host's sysctl files, and then the commands of its hooks."""
    for file in sorted(files, key=lambda file: boot_order(file.path)):
        if file.is_ignored:
            continue
        for line in parse_startup_file(file.path, file.text):
            if not line.is_teardown:
                yield from (StartupCommand(file, line, command) for command in line.commands)
