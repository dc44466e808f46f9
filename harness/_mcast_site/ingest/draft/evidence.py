"""Data from the command output that accompanies configurations: neighbour tables and host firewalls."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.model.neighbours import DiscoveredNeighbour
from ..outputs.base.text import Line


@dataclass(frozen=True, slots=True, kw_only=True)
class HostRules:
    """The firewall rules of a host, as printed by a tool such as iptables, ip6tables or nft."""

    host: str
    tool: str
    source: str
    lines: tuple[str, ...]
    numbers: tuple[int, ...] = ()
    """The original line number, in the file ``source``, of each line in ``lines``."""
    assumptions: tuple[Assumption, ...] = ()
    """Assumptions about the parts of the firewall listing that could not be parsed or had to be guessed."""
    is_legacy: bool = False
    """Whether the rules come from iptables-legacy. Such rules apply in addition to the iptables-nft rules."""
    filters_bridged: bool | None = None
    """Whether bridged packets traverse the rules (br_netfilter), or None if the input does not show it."""
    zones_from: str = ""
    """The network configuration whose firewalld zones these rules already include."""
    is_of_guest: bool = False
    """Whether the rules were printed from the firewall file of a Proxmox VE guest."""


@dataclass(slots=True, kw_only=True)
class Evidence:
    """The neighbour table entries and host firewall rules that were found in one or more input files."""

    neighbours: list[DiscoveredNeighbour] = field(default_factory=list)
    rules: list[HostRules] = field(default_factory=list)
    ignored: list[Assumption] = field(default_factory=list)
    """The entries of cabling files that could not be converted to neighbour entries."""

    def add_cable(self, here: tuple[str, str], there: tuple[str, str], source: str, line: int) -> None:
        """Add a link that a cabling file states, given the device and the port at each end."""
        (host, port), (name, far_port) = here, there
        self.neighbours.append(
            DiscoveredNeighbour(
                host=host, port=port, name=name, far_port=far_port, source=source, line=line, is_stated=True
            )
        )

    def ignore(self, source: str, line: int, reason: str) -> None:
        """Record that a part of a cabling file is not used."""
        self.ignored.append(AssumptionCode.CABLE_IGNORED.assumption(file=source, line=line, reason=reason))

    def of(self, host: str) -> Evidence:
        """Return a copy in which the neighbours and firewall rules that have no host name are attributed to
        ``host``.
        """
        return Evidence(
            neighbours=[replace(neighbour, host=neighbour.host or host) for neighbour in self.neighbours],
            rules=[replace(rules, host=rules.host or host) for rules in self.rules],
            ignored=self.ignored,
        )

    def add(self, other: Evidence) -> None:
        """Add the neighbours and firewall rules that were parsed from another file."""
        self.neighbours.extend(other.neighbours)
        self.rules.extend(other.rules)
        self.ignored.extend(other.ignored)


def lines_from(lines: Sequence[Line], first: int) -> Iterator[Line]:
    """Yield the lines starting at index ``first``.

    The lines are not copied, because the input may contain the output of many commands.
    """
    return (lines[at] for at in range(first, len(lines)))


@dataclass(frozen=True, slots=True, kw_only=True)
class ParsedListing:
    """The result of parsing one neighbour table or firewall listing.

    It contains the length of the output in lines, the numbers of the lines that were used, and the neighbours
    or rules.
    """

    length: int
    used: frozenset[int]
    neighbours: Sequence[DiscoveredNeighbour] = ()
    rules: Sequence[HostRules] = ()
