"""Connections between nodes, which a lab probes at given times, and addresses that move."""

from dataclasses import dataclass

from _mcast.net.wire.membership import Address
from _mcast.scenario.source.duration import text as seconds


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanConnections:
    """The connections from each of ``senders`` to each other node in ``addresses``.

    ``protocol`` is "tcp", "udp" or "vrrp". ``size`` is the size of the IP packets, or 0 for small packets.
    """

    name: str
    addresses: tuple[tuple[str, Address], ...]
    senders: tuple[str, ...]
    protocol: str
    port: int
    group: Address | None
    size: int
    times_s: tuple[float, ...]

    @property
    def pairs(self) -> list[tuple[str, str]]:
        """The sender and the receiver of each connection."""
        return [(sender, node) for sender in self.senders for node, _ in self.addresses if node != sender]

    @property
    def nodes(self) -> tuple[str, ...]:
        """The senders and receivers, without duplicates."""
        return tuple(dict.fromkeys((*self.senders, *(node for node, _ in self.addresses))))

    @property
    def service(self) -> str:
        """The protocol with its port or group, e.g. ``TCP port 22``."""
        port = f" port {self.port}" if self.port else ""
        group = f" to {self.group}" if self.group else ""
        size = f", {self.size} bytes" if self.size else ""
        return f"{self.protocol.upper()}{port}{group}{size}"

    def __str__(self) -> str:
        receivers = ", ".join(f"{node} ({address})" for node, address in self.addresses)
        times = ", ".join(map(seconds, self.times_s)) or "no time"
        return f"{self.name}: {self.service}, from {', '.join(self.senders)} to {receivers}, at {times}"


@dataclass(frozen=True, slots=True, kw_only=True)
class AddressMove:
    """An address that the node ``new_owner`` takes over. ``old_owner`` is empty for a new address."""

    address: Address
    old_owner: str
    new_owner: str
    is_announced: bool

    @property
    def announcement(self) -> str:
        """The name of the message that updates the neighbour entries of other hosts."""
        return "gratuitous ARP" if self.address.version == 4 else "unsolicited neighbour advertisement"

    def __str__(self) -> str:
        origin = f" from {self.old_owner}" if self.old_owner else ""
        sends = "one" if self.is_announced else "no"
        return (
            f"{self.new_owner} takes the address {self.address}{origin} and sends {sends} {self.announcement}"
        )
