"""The iptables rules that result from the files of a firewall front end, each with its source lines."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import NamedTuple
from zlib import crc32

from _mcast.net.protocols.firewall.packet import ICMP, ICMPV6
from .proxmox.files import LineProblem, SourceLine

CHAINS = {"in": "INPUT", "out": "OUTPUT", "forward": "FORWARD"}
TOOLS = {4: "iptables", 6: "ip6tables"}
FILTER_TABLE = ("*filter", *(f":{chain} ACCEPT" for chain in CHAINS.values()))
"""The first lines of a filter table that accepts by default."""


@dataclass(frozen=True, slots=True)
class Match:
    """A condition in the syntax of iptables, and the lines from which it results.

    If ``is_known`` is false, ``text`` only identifies a condition that the files do not show. Such a
    condition is written as an IP set with unknown contents.
    """

    text: str = ""
    origins: tuple[SourceLine, ...] = ()
    is_known: bool = True

    def __str__(self) -> str:
        return self.text if self.is_known else f"-m set --match-set x{crc32(self.text.encode()):x} src"


@dataclass(frozen=True, slots=True)
class CompiledRule:
    """An iptables rule, and the lines from which it results. ``accepts`` is None for an unknown verdict."""

    direction: str
    matches: tuple[Match, ...]
    accepts: bool | None
    origins: tuple[SourceLine, ...] = ()
    interface: str = ""
    is_restricted: bool = False
    """Whether this default rule matches the cluster's traffic, but other traffic only possibly."""
    is_policy: bool = False

    @property
    def is_known(self) -> bool:
        """Whether the files show all conditions of the rule for the cluster's traffic."""
        return all(match.is_known for match in self.matches)

    def text(self, *, for_cluster: bool = False, chain: str = "") -> str:
        """Return the rule in the syntax of iptables-save, either for all traffic or for the cluster's."""
        words = ["-A", chain or CHAINS[self.direction]]
        if self.interface:
            words += ["-o" if self.direction == "out" else "-i", self.interface]
        words += map(str, sorted(self.matches, key=lambda match: not match.is_known))
        if self.is_restricted and not for_cluster:
            words.append(str(Match("default", is_known=False)))
        target = {True: "ACCEPT", False: "DROP", None: "UNKNOWN"}[self.accepts]
        return " ".join(filter(None, (*words, "-j", target)))


class Setting(NamedTuple):
    """A setting that is not compiled. If ``only_restricts`` is true, removing it cannot drop a packet.

    If ``is_standard`` is true, the setting has a default value that suits every cluster.
    """

    value: str
    origins: tuple[SourceLine, ...]
    only_restricts: bool = False
    is_standard: bool = False


ESTABLISHED = Match("-m conntrack --ctstate RELATED,ESTABLISHED")
INVALID = Match("-m conntrack --ctstate INVALID")


def icmp_match(version: int, kind: str = "") -> Match:
    """Return the match for one type of ICMP or ICMPv6 message, or for all types."""
    protocol, option = (ICMP, "--icmp-type") if version == 4 else (ICMPV6, "--icmpv6-type")
    return Match(f"-p {protocol} {option} {kind}" if kind else f"-p {protocol}")


@dataclass(kw_only=True)
class CompiledFirewall:
    """The rules of a firewall by IP version, the ``lines`` of its files, and whatever has no rule."""

    is_enabled: bool = True
    rules: dict[int, list[CompiledRule]] = field(default_factory=lambda: {version: [] for version in TOOLS})
    settings: dict[str, Setting] = field(default_factory=dict)
    lines: dict[SourceLine, None] = field(default_factory=dict)
    problems: list[LineProblem] = field(default_factory=list)

    def first_missing(self, lines: Iterable[SourceLine]) -> SourceLine | None:
        """Return the first of some lines that this version of the files does not contain."""
        return next((line for line in lines if line not in self.lines), None)
