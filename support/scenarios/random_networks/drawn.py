"""What random scenarios are made of while they are drawn, in the language's own words."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from random import Random
from typing import Any

GAP_S = 14
"""Steps stand at least this far apart, in the customer's seconds."""
LAST_S = 30
"""Nothing is done so shortly before the end."""
GENUINE = ("linux-bridge", "ovs", "ovs-strict")

Value = str | int | float | list[Any] | dict[str, Any]


@dataclass(slots=True, kw_only=True)
class Network:
    """What has been drawn so far, in the language's own words."""

    speed: int
    ipv6: bool
    versions: tuple[int, ...] = (2, 3)
    """The versions of IGMP that are asked with."""
    vlans: tuple[int, ...] = ()
    ring: bool = False
    switches: dict[str, dict[str, Any]] = field(default_factory=dict)
    routers: dict[str, dict[str, Any]] = field(default_factory=dict)
    nodes: dict[str, dict[str, Any]] = field(default_factory=dict)
    links: list[tuple[str, str]] = field(default_factory=list)
    streams: dict[str, dict[str, Any]] = field(default_factory=dict)

    def profile(self, switch: str) -> str:
        return str(self.switches[switch]["profile"])

    def genuine(self, switch: str) -> str:
        """The kind of a genuine switch, such as "ovs-strict"; empty for an emulated one."""
        profile = self.profile(switch)
        return profile if profile in GENUINE and "emulated" not in self.switches[switch] else ""


def likely(chance: Random, share: float) -> bool:
    return chance.random() < share


def some(chance: Random, names: Sequence[str], least: int, most: int) -> list[str]:
    """Some of the names, in their order."""
    left = list(names)
    wanted = min(len(left), chance.randrange(least, most + 1))
    while len(left) > wanted:
        left.pop(chance.randrange(len(left)))
    return left
