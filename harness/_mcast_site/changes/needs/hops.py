"""The network cards and switch ports that a traced packet crosses."""

from dataclasses import dataclass

from _mcast_site.ingest.site_network.wiring import Card
from .switching import ActivePort


@dataclass(frozen=True, slots=True, kw_only=True)
class HostHop:
    """A card of a host, with the interfaces above it that the packet crosses and its outer VLAN tag.

    ``is_standby`` is true if the card may carry the packet only after a failover.
    """

    card: Card
    layers: tuple[str, ...]
    tag: int | None
    is_standby: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class PortHop:
    """A port or LAG, and the VLAN in which the packet crosses it.

    ``sender`` names the host's interface if the packet enters the switches at this port. ``is_standby`` is
    true if the port may carry the packet only after a failover. ``routed`` is "in" before a router, "out"
    after it, and empty if the packet is only bridged.
    """

    port: ActivePort
    vlan: int
    sender: str = ""
    is_standby: bool = False
    routed: str = ""

    @property
    def switches(self) -> set[str]:
        """The switch of the port, or both peers of an MLAG."""
        return {self.port.switch, *(switch for switch, _ in self.port.members)}
