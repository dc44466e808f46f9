"""The port numbers and switch addresses that all states of a network with ``configure`` steps share.

Each state is planned separately. Without shared numbers, a new port or VLAN would renumber the others, and
automatic switch addresses, which decide querier elections, would change.
"""

from collections.abc import Hashable
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv4Interface

_FIRST_EXTRA_PORT = 101
"""The lowest number for a port that gets another peer. The gap leaves room for the ports of later states."""


class PortNumbers:
    """Assigns each switch port the same number in every state."""

    def __init__(self) -> None:
        self._numbers: dict[tuple[str, Hashable], int] = {}
        self._used: dict[str, set[int]] = {}
        self._names: dict[tuple[str, str], dict[Hashable, str]] = {}

    def number_of(self, switch: str, identity: Hashable, preferred: int) -> int:
        """Return the number of a physical port. A new port gets the first free number from ``preferred``."""
        if (switch, identity) not in self._numbers:
            self._numbers[switch, identity] = self._allocate(switch, preferred)
        return self._numbers[switch, identity]

    def reserve(self, switch: str, number: int) -> None:
        """Record a port number that the scenario file specifies."""
        self._used.setdefault(switch, set()).add(number)

    def name_in(self, switch: str, domain: str, port: str, peer: Hashable) -> str:
        """Return the name of a physical port in one broadcast domain while it leads to ``peer``.

        A link of a plan never changes its ends. The port therefore keeps its own name only for its first
        peer, and gets an additional name for each other peer, as after a cable move or a native VLAN change.
        """
        names = self._names.setdefault((domain, port), {})
        if peer not in names:
            names[peer] = f"p{self._allocate(switch, _FIRST_EXTRA_PORT)}" if names else port
        return names[peer]

    def _allocate(self, switch: str, number: int) -> int:
        used = self._used.setdefault(switch, set())
        while number in used:
            number += 1
        used.add(number)
        return number


@dataclass(frozen=True, slots=True, kw_only=True)
class SharedNumbers:
    """The input that makes the numbering of one state agree with that of all other states."""

    ports: PortNumbers
    written_addresses: frozenset[IPv4Address]
    """The switch addresses that any state specifies."""
    used_domains: frozenset[str]
    """The broadcast domains that hosts reach in any state."""
    default_addresses: dict[str, IPv4Interface] = field(default_factory=dict)
    """The addresses that the first state has given to the devices in default subnets."""
