"""The configuration files of a host, with their paths on that host."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

from _mcast.config.etc_hosts import HOSTS_FILE
from .firewall import Table
from .scripts.kernel_commands import KernelCommand
from .scripts.startup_lines import StartupLine, boot_order, parse_startup_file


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
