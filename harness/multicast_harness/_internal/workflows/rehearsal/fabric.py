"""Build all switches of a replica in one Linux host, so that timeline steps can change their ports.

Each switch is a VLAN-aware bridge, each LAG is a bond, and each link between switches is a veth pair. Every
card of a host has a direct cable to its own adapter, whose role follows the port that the card is plugged
into.
"""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterable, Iterator
from dataclasses import replace

from multicast_harness._internal.ingest.draft.site_network.hosts import Bundling
from multicast_harness._internal.ingest.draft.site_network.wiring import Card
from multicast_harness._internal.site.devices import AclEntry
from multicast_harness._internal.site.linux_commands import LinuxCommand
from multicast_harness._internal.workflows.rehearsal.links import VETH_PEER, Link, LinkTable
from multicast_harness._internal.workflows.rollout.needs.switching import ActivePort, Switching

MAX_MTU = 16000
_MAX_NAME_LENGTH = 15
_BRIDGE = Link(
    kind="bridge",
    # A short ageing time stands in for the flush that follows a topology change.
    identity=("vlan_filtering", "1", "vlan_default_pvid", "0", "mcast_snooping", "0", "ageing_time", "200"),
)
_TABLE = "table bridge switches"


class Fabric:
    """Translates the forwarding state of the switches.

    The names of its interfaces stay the same in all states.
    """

    def __init__(self, cards: Iterable[Card]) -> None:
        self._names: dict[Hashable, str] = {}
        self.adapters = {card: self._name(card, f"{card.host}-{card.name}") for card in cards}

    def table(self, switching: Switching) -> LinkTable:
        """Return the interfaces of a state."""
        links = {name: Link(is_up=False) for name in self.adapters.values()}
        for port in switching.ports.values():
            links.setdefault(self._name(("switch", port.switch), port.switch), _BRIDGE)
        for port in {port.key: port for port in switching.port_of.values()}.values():
            link = self._bridge_port(port)
            if port.bundling is not Bundling.NONE:
                identity: tuple[str, ...] = ("mode", "balance-xor", "miimon", "100")
                if port.bundling is Bundling.LACP:
                    identity = ("mode", "802.3ad", "lacp_rate", "fast" if port.is_fast else "slow")
                link = replace(link, kind="bond", identity=identity)
                links |= {self.adapters[card]: Link(master=self._interface(port)) for card in port.cards}
            links[self._interface(port)] = link
        for near, far in switching.trunks:
            first, second = self._trunk_names(near, far)
            links[first] = replace(self._bridge_port(near), kind="veth", identity=("peer", "name", second))
            links[second] = replace(self._bridge_port(far), kind=VETH_PEER)
        return LinkTable(links=links)

    def access_lists(self, switching: Switching) -> LinuxCommand:
        """Return the command that replaces the access lists of all ports."""
        ports = [(self._interface(port), port) for port in switching.port_of.values()]
        for near, far in switching.trunks:
            ports += zip(self._trunk_names(near, far), (near, far), strict=True)
        chains: list[str] = []
        jumps: list[str] = []
        for name, port in dict(ports).items():
            for match, acl in (("iifname", port.acl_in), ("oifname", port.acl_out)):
                if acl is not None:
                    chain = f"acl{len(jumps) + 1}"
                    chains += (f"chain {chain} {{", *map(_rule, acl.entries), "drop", "}")
                    jumps.append(f'{match} "{name}" meta protocol ip jump {chain}')
        forward = ("chain forward {", "type filter hook forward priority 0", *jumps, "}") if jumps else ()
        lines = (_TABLE, f"delete {_TABLE}", f"{_TABLE} {{", *chains, *forward, "}")
        return LinuxCommand(("nft", "-f", "-"), "\n".join(lines) + "\n")

    def _bridge_port(self, port: ActivePort) -> Link:
        vlans = frozenset() if port.fault else port.vlans
        return Link(
            master=self._names["switch", port.switch],
            mtu=min(port.mtu, MAX_MTU),
            untagged=port.untagged if port.untagged in vlans else None,
            tagged=vlans - {port.untagged},
            is_isolated=port.is_protected,
        )

    def _interface(self, port: ActivePort) -> str:
        if port.bundling is Bundling.NONE:
            return self.adapters[port.cards[0]]
        return self._name(port.key, f"lag-{port.cards[0].host}")

    def _trunk_names(self, near: ActivePort, far: ActivePort) -> Iterator[str]:
        return (
            self._name((here.key, there.key), f"{here.switch}-{there.switch}")
            for here, there in ((near, far), (far, near))
        )

    def _name(self, key: Hashable, suggestion: str) -> str:
        """Return a valid interface name that is unique to a key."""
        if key not in self._names:
            name = re.sub(r"[^A-Za-z0-9-]", "-", suggestion)[:_MAX_NAME_LENGTH]
            taken = {"lo", "all", "default", *self._names.values()}
            if name in taken or not name[:1].isalpha():
                suffix = f"-{len(self._names) + 1}"
                name = f"p{name}"[: _MAX_NAME_LENGTH - len(suffix)] + suffix
            self._names[key] = name
        return self._names[key]


def _rule(entry: AclEntry) -> str:
    matches = {
        "ip protocol": entry.protocol,
        "ip saddr": entry.source,
        "ip daddr": entry.destination,
        "th sport": entry.source_ports,
        "th dport": entry.destination_ports,
    }
    words = [f"{name} {value}" for name, value in matches.items() if value]
    return " ".join((*words, "return" if entry.action == "permit" else "drop"))
