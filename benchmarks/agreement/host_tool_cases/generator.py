"""Generate the interfaces of a host from the table of host options.

Every name contains the seed, so that one run of a tool can apply the files of many hosts.
"""

from dataclasses import dataclass, field
from random import Random

from _mcast_site.model.host_settings.table import (
    ARP_MODES,
    BOND_MODES,
    BOND_OPTIONS,
    BRIDGE_OPTIONS,
    PORT_OPTIONS,
    Option,
    ValueType,
)

_NUMBERS = {"igmp_version": (2, 3), "mld_version": (1, 2), "hash_max": (512, 8192), "min_links": (0, 1, 2)}
_NUMBERS |= dict.fromkeys(("resend_igmp", "num_grat_arp"), (0, 1, 3, 5))
_MONITORS = ("miimon", "arp_interval", "arp_ip_target")
_MISTAKE_SHARE = 0.02
"""The probability of each option that does not suit the mode or the link monitor."""


@dataclass(slots=True)
class Interface:
    """A card, bond, VLAN interface or bridge. ``is_alternative`` selects a format's second notation."""

    name: str
    kind: str
    lower: list[str] = field(default_factory=list)
    vlan: int = 0
    mtu: int = 0
    address: str = ""
    options: dict[str, object] = field(default_factory=dict)
    port_options: dict[str, object] = field(default_factory=dict)
    is_alternative: bool = False


def generate(seed: int) -> list[Interface]:
    """Return the interfaces of one host, from the bottom up. The seed must be less than 10,000."""
    rng = Random(seed)
    stack = [Interface(f"en{seed}a", "card")]
    if rng.random() < 0.7:
        stack.append(Interface(f"en{seed}b", "card"))
        cards = [card.name for card in stack]
        stack.append(Interface(f"bond{seed}", "bond", cards, options=_bond_options(rng, cards)))
    shapes = ((), ("vlan",), ("bridge",), ("bridge",), ("vlan", "bridge"), ("bridge", "vlan"))
    for kind in rng.choice(shapes):
        lower = stack[-1]
        if kind == "bridge":
            lower.port_options = _some_options(rng, PORT_OPTIONS)
            stack.append(Interface(f"br{seed}", kind, [lower.name], options=_bridge_options(rng)))
            continue
        for index in range(rng.choice((1, 1, 2))):
            vlan = 2 + 2 * (seed % 2000) + index
            name = rng.choice((f"{lower.name}.{vlan}", f"vlan{vlan}"))
            stack.append(Interface(name, kind, [lower.name], vlan=vlan))
    stack[-1].address = f"10.{seed // 250}.{seed % 250}.1/24"

    share = rng.choice((0, 0.5, 0.5, 1))
    sizes = rng.choice(((9000,), (9000,), (1400, 1500, 4000, 9000)))
    for interface in stack:
        interface.is_alternative = rng.random() < 0.4
        if rng.random() < share:
            interface.mtu = rng.choice(sizes)
    return stack


def _bond_options(rng: Random, cards: list[str]) -> dict[str, object]:
    mode = rng.choice((*BOND_MODES, "active-backup", "active-backup", "lacp", "lacp"))
    monitors = [("miimon",)] * 4 + [()]
    if mode in ARP_MODES:
        monitors += [("arp_interval", "arp_ip_target")] * 2
    monitor = rng.choice(monitors)
    options: dict[str, object] = {"mode": "802.3ad" if mode == "lacp" else mode}
    for key, row in BOND_OPTIONS.items():
        is_suitable = mode in row.modes and row.requires in {"", *options} and key not in _MONITORS
        share = 0.3 if is_suitable and not row.uncompared else _MISTAKE_SHARE
        if key in monitor or rng.random() < share:
            options[key] = rng.choice(cards) if row.type is ValueType.INTERFACE else _value(rng, key, row)
    return options


def _bridge_options(rng: Random) -> dict[str, object]:
    options = _some_options(rng, BRIDGE_OPTIONS)
    for key, values in (("stp", (False, False, True)), ("forward_delay", (0, 4, 20)), ("max_age", (10, 30))):
        if rng.random() < 0.4:
            options[key] = rng.choice(values)
    return options


def _some_options(rng: Random, table: dict[str, Option]) -> dict[str, object]:
    return {key: _value(rng, key, row) for key, row in table.items() if rng.random() < 0.15}


def _value(rng: Random, key: str, row: Option) -> object:
    if key == "miimon":
        return rng.choice((0, 50, 100, 100, 100, 100, 200))
    values = {
        ValueType.NUMBER: _NUMBERS.get(key, (1, 2, 3, 5)),
        ValueType.MILLISECONDS: (200, 250, 1000, 2000),
        ValueType.SECONDS: (2, 30, 200),
        ValueType.FLAG: (False, True),
        ValueType.CHOICE: row.choices[:3] if key == "router" else row.choices,
        ValueType.ADDRESSES: (["192.0.2.8"], ["192.0.2.8", "192.0.2.9"]),
    }
    return rng.choice(values[row.type])
