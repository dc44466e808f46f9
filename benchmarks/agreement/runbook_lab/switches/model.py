"""The forwarding settings that a command line produces, and the interface of the interpreters."""

import re
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Protocol


class CommandError(Exception):
    """The switch rejects a line, or the interpreter does not know it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Port:
    """A physical port or a LAG. ``lag`` names the LAG of a member port.

    ``lag_mode`` is "static", "active" or "passive" for a LAG. ``ingress_rules`` holds the port's access list
    in the syntax of nftables.
    """

    description: str = ""
    is_enabled: bool = True
    mtu: int = 1500
    untagged: int | None = None
    tagged: frozenset[int] = frozenset()
    lag: str = ""
    lag_mode: str = ""
    is_lacp_fast: bool = False
    ingress_rules: tuple[str, ...] = ()


@dataclass(kw_only=True)
class Settings:
    """The state of a switch. The other mappings and sets are keyed by VLAN.

    ``queriers`` holds the source address and the interval in seconds. If ``floods_without_querier`` is false,
    a snooping VLAN stops forwarding a group when its memberships expire.
    """

    ports: dict[str, Port] = field(default_factory=dict)
    vlans: set[int] = field(default_factory=set)
    addresses: dict[int, str] = field(default_factory=dict)
    snooping: set[int] = field(default_factory=set)
    queriers: dict[int, tuple[str, int]] = field(default_factory=dict)
    floods_without_querier: bool = True


class Interpreter(Protocol):
    """The command line of a switch."""

    saved: list[str]
    """The configuration that the switch would load after a restart."""

    def enter(self, line: str) -> str:
        """Run one line, and return its output."""

    def end_session(self) -> None:
        """Log out. Raises CommandError if the session was left in a configuration mode."""

    def running(self) -> list[str]:
        """Return the configuration in a form that does not depend on the order of entry."""

    def settings(self) -> Settings: ...


def parse_vlans(text: str) -> set[int]:
    if not re.fullmatch(r"\d+(-\d+)?(,\d+(-\d+)?)*", text):
        raise CommandError(f"invalid VLAN list: {text}")
    vlans = set()
    for part in text.split(","):
        first, _, last = part.partition("-")
        vlans.update(range(int(first), int(last or first) + 1))
    return vlans


def format_vlans(vlans: Iterable[int], shortest_range: int = 3) -> str:
    runs: list[list[int]] = []
    for vlan in sorted(vlans):
        if runs and runs[-1][-1] == vlan - 1:
            runs[-1].append(vlan)
        else:
            runs.append([vlan])
    parts = (f"{run[0]}-{run[-1]}" if len(run) >= shortest_range else ",".join(map(str, run)) for run in runs)
    return ",".join(parts)
