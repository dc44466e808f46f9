"""The network paths that a lab or a replica's trial probes."""

from dataclasses import dataclass
from ipaddress import IPv4Address, IPv6Address


@dataclass(frozen=True, slots=True, kw_only=True)
class Path:
    """Packets that one host must be able to send to another. The destination can be a multicast group.

    The ports are 0 for a protocol other than UDP and TCP. A source port of 0 is chosen by the kernel.
    ``link`` is the number of the corosync link. ``receiver_address`` identifies the interface that joins a
    group. If ``source`` is the unspecified address, the kernel chooses it. ``size`` is the payload in bytes.
    With ``is_echoed``, the receiver must return the payload over TCP, or over UDP without fragmentation.
    """

    sender: str
    receiver: str
    source: IPv4Address | IPv6Address
    destination: IPv4Address | IPv6Address
    receiver_address: IPv4Address | IPv6Address
    protocol: int = 17
    source_port: int = 0
    port: int = 0
    ttl: int = 64
    tos: int = 0
    """The type of service of IPv4 packets."""
    size: int = 64
    link: int = 0
    is_echoed: bool = False

    @property
    def carries_token(self) -> bool:
        """Whether the path has the same port at both ends, or is the unicast of corosync's udp transport."""
        is_udp_token = self.source_port == self.port - 1 and not self.destination.is_multicast
        return self.source_port == self.port or is_udp_token
