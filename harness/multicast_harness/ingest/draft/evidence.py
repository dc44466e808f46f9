"""Data from the command output that accompanies configurations: neighbour tables and host firewalls."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace

from multicast_harness.assumptions import Assumption
from multicast_harness.ingest.outputs.base.text import Line


@dataclass(frozen=True, slots=True, kw_only=True)
class Neighbour:
    """An entry of a neighbour table: ``host`` sees the device ``name`` on its local ``port``.

    ``host`` is empty if no prompt identifies the device, in which case the file name may identify it.
    ``far_port`` and ``address`` are the neighbour's port and address. ``is_cut`` is true if the name may have
    been truncated to fit its column.
    """

    host: str
    port: str
    name: str
    source: str
    line: int
    far_port: str = ""
    address: str = ""
    is_cut: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class HostRules:
    """The firewall of a host as its tool printed it, for example iptables, ip6tables or nft."""

    host: str
    tool: str
    source: str
    lines: tuple[str, ...]
    numbers: tuple[int, ...] = ()
    """The line number in ``source`` of each entry of ``lines``."""
    assumptions: tuple[Assumption, ...] = ()
    """The parts of the output that could not be parsed or had to be guessed."""


@dataclass(slots=True, kw_only=True)
class Evidence:
    """The neighbours and firewall rules from one or more files."""

    neighbours: list[Neighbour] = field(default_factory=list)
    rules: list[HostRules] = field(default_factory=list)

    def of(self, host: str) -> Evidence:
        """Return a copy in which entries without a host are attributed to ``host``."""
        return Evidence(
            neighbours=[replace(neighbour, host=neighbour.host or host) for neighbour in self.neighbours],
            rules=[replace(rules, host=rules.host or host) for rules in self.rules],
        )

    def add(self, other: Evidence) -> None:
        """Add the entries of another file."""
        self.neighbours.extend(other.neighbours)
        self.rules.extend(other.rules)


def lines_from(lines: Sequence[Line], first: int) -> Iterator[Line]:
    """Yield the lines from index ``first`` on. Avoids a copy because a text may contain many outputs."""
    return (lines[at] for at in range(first, len(lines)))


@dataclass(frozen=True, slots=True, kw_only=True)
class ParsedOutput:
    """One parsed output: its length in lines, the line numbers used, and its neighbours or rules."""

    length: int
    used: frozenset[int]
    neighbours: Sequence[Neighbour] = ()
    rules: Sequence[HostRules] = ()
