"""The terminal symbols of the grammar: addresses, ports and interfaces, partly taken from the site."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from ipaddress import ip_network
from random import Random

from benchmarks.accuracy.replica_cases.sites import Site

Identifier = Sequence[str]
"""Terms that together distinguish a changed object from the other objects of its class."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Change:
    host: str
    kind: str
    """The tool and the type of object, such as "ip route", or the kind of a fault outside the nodes."""
    commands: Sequence[str]
    identifiers: Sequence[Identifier]
    """Alternative descriptions of the object. Those of a firewall rule are added from the tool's listing."""
    devices: Sequence[str] = ()
    """For a fault outside the nodes, the devices that a report can name as its location."""
    places: Sequence[Identifier] = ()
    """Alternative names of the location, such as a switch and its port, or a node and its link."""
    summary: str = ""


Production = tuple[list[str], list[Identifier]]
"""The commands of a change, and its identifiers."""


def join(*parts: object) -> str:
    return " ".join(str(part) for part in parts if part != "")


def spell_prefix(prefix: str) -> list[str]:
    """Return the forms in which tools print a prefix."""
    network = ip_network(prefix)
    if network.prefixlen == network.max_prefixlen:
        return [str(network.network_address)]
    return [prefix, "default"] if network.prefixlen == 0 else [prefix]


class Values:
    """Random values for one change on one node. Each change concerns one of the site's networks."""

    def __init__(self, site: Site, node: int, rng: Random) -> None:
        self.site, self.node, self.rng = site, node, rng
        self.index = rng.randrange(site.links if self.chance(0.8) else len(site.networks))
        self.network = site.networks[self.index]
        self.version = self.network.subnet.version
        self.ip = "ip" if self.version == 4 else "ip -6"
        self.bits = self.network.subnet.max_prefixlen
        self.own_address = self.network.address(node)
        self.interface = self.network.devices[-1]

    def pick[Item](self, *options: Item) -> Item:
        return self.rng.choice(options)

    def word(self, words: str) -> str:
        return self.rng.choice(words.split())

    def chance(self, probability: float) -> bool:
        return self.rng.random() < probability

    def maybe(self, text: str, probability: float = 0.3) -> str:
        return text if self.chance(probability) else ""

    def some[Item](self, options: Iterable[Item], counts: Sequence[int]) -> list[Item]:
        """Return a selection in the original order. Its size is one of the counts."""
        items = list(options)
        indexes = self.rng.sample(range(len(items)), min(self.rng.choice(counts), len(items)))
        return [items[index] for index in sorted(indexes)]

    def name(self) -> str:
        stem = self.word("base edge guard local mgmt ops site svc trusted zone")
        return f"{stem}{self.rng.randrange(1, 1000)}"

    def peer(self) -> int:
        return self.pick(*(node for node in range(len(self.site.nodes)) if node != self.node))

    def unused_address(self) -> str:
        return str(self.network.subnet[self.rng.randrange(57, 63)])

    def foreign_address(self) -> str:
        if self.version == 6:
            return f"2001:db8:{self.rng.randrange(1, 4096):x}::{self.rng.randrange(1, 99)}"
        return f"{self.word('192.0.2 198.51.100 203.0.113 10.250.7 100.64.3')}.{self.rng.randrange(1, 255)}"

    def unicast_address(self) -> str:
        peer, gateway = self.network.address(self.peer()), self.network.gateway
        return self.pick(self.own_address, peer, peer, gateway, self.unused_address(), self.foreign_address())

    def address(self) -> str:
        if self.version == self.site.version and self.chance(0.2 if self.site.transport == "udp" else 0.05):
            return self.site.group
        return self.unicast_address()

    def prefix_length(self) -> int:
        if self.chance(0.5):
            return self.pick(self.bits, self.bits, self.network.subnet.prefixlen)
        return self.pick(
            self.rng.randrange(self.bits - 8, self.bits), self.pick(4, 8, 12, 16, self.bits // 2)
        )

    def prefix(self) -> str:
        length = 0 if self.chance(0.04) else self.prefix_length()
        return str(ip_network(f"{self.address()}/{length}", strict=False))

    def port(self) -> int:
        own = self.site.port + min(self.index, self.site.links - 1)
        return self.pick(
            own, own, own + self.pick(-1, 1), self.pick(22, 53, 123, 443, 2224, 3121, 4789, 8006)
        )

    def port_range(self, separator: str = "-") -> str:
        port = self.port()
        if self.chance(0.6):
            return str(port)
        return f"{max(1, port - self.pick(0, 5, 400, 4000))}{separator}{port + self.pick(1, 7, 600, 30000)}"

    def protocol(self) -> str:
        return self.word(
            f"udp udp udp tcp sctp {'icmp igmp' if self.version == 4 else 'ipv6-icmp ipv6-icmp'}"
        )

    def device(self) -> str:
        if self.chance(0.8):
            return self.pick(self.interface, *self.network.devices)
        return self.pick("lo", self.site.spare_nic, *(network.devices[-1] for network in self.site.networks))

    def mac(self) -> str:
        if self.chance(0.5):
            node = self.pick(self.node, self.peer(), self.peer())
            return self.site.mac(node, self.index, 9 if self.network.macvlan else 0)
        return "02:" + self.rng.randbytes(5).hex(":")

    def mark(self) -> int:
        return self.pick(0, 1, 2, 16, 100)

    def size(self) -> int:
        return self.pick(68, 128, 296, 576, 1000, 1280, 1400, 1450, 1492, 1500, 4000, 9000)

    def switch(self) -> str:
        return self.word("on off")
