"""Facts that store a host's firewall rules for later evaluation against the traffic in use."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import ClassVar

from ..model.firewall import ListedRule, Listing
from .canonical import parse_ip_address
from .observation import Fact

FRONT_ENDS = ("firewalld", "ufw")
DISCOVERY_PORTS = {427: "SLP", 1900: "SSDP", 3702: "WS-Discovery", 5353: "mDNS", 5355: "LLMNR"}
"""The UDP ports of the protocols in which a multicast request can have a unicast reply."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FirewallZone:
    """A zone of firewalld, the interfaces that are bound to it, and its other settings."""

    name: str
    interfaces: tuple[str, ...]
    settings: frozenset[tuple[str, str]]

    def is_defined_in(self, zones: Iterable[FirewallZone]) -> bool:
        """Return whether the zones of another host include this zone, with the same settings."""
        return any((zone.name, zone.settings) == (self.name, self.settings) for zone in zones)


@dataclass(frozen=True, slots=True, kw_only=True)
class FirewallRules(Fact):
    """A host's ruleset. ``tool`` is iptables, ip6tables, nft or one of ``FRONT_ENDS``."""

    subject: ClassVar[str] = "host firewall rules for the traffic in use"

    tool: str
    version: int | None = None
    """The IP version that the rules filter, or None for both."""
    listing: Listing = field(repr=False, hash=False)
    zones: tuple[FirewallZone, ...] = field(default=(), repr=False, hash=False)
    """All zones in the output of firewall-cmd, including those that are not in use."""

    @property
    def rules(self) -> tuple[ListedRule, ...]:
        """The lines of the listing."""
        return self.listing.rules

    def describe(self) -> str:
        """Return a description that names the firewall tool."""
        return f"has a firewall that {self.tool} manages" + (
            " (IPv6)" if self.tool in FRONT_ENDS and self.version == 6 else ""
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class AddressSet(Fact):
    """An IP set that firewall rules can refer to."""

    name: str
    entries: tuple[str, ...] = field(default=(), repr=False, hash=False)

    def describe(self) -> str:
        """Describe the name and size of the IP set."""
        return f"has the IP set {self.name} of size {len(self.entries)}"


@dataclass(frozen=True, slots=True, kw_only=True)
class DropLogged(Fact):
    """Packets that a host's firewall logged as dropped. ``port`` is the destination port, if there is one."""

    subject: ClassVar[str] = "firewall log entries for the traffic in use"

    protocol: str
    source: str
    destination: str
    port: int | None = None
    is_outgoing: bool = False
    times: int = 1

    def describe(self) -> str:
        """Describe the dropped packets."""
        what = self.protocol + (f" {self.port}" if self.port else "")
        times = f" ({self.times} times)" if self.times > 1 else ""
        return f"the firewall logged a drop of {what} from {self.source} to {self.destination}{times}"

    @property
    def is_abnormal(self) -> bool:
        """Whether the drop needs an explanation. A dropped datagram to a group matters only for a flow."""
        return self.port is None or not any(a.is_multicast for a in parse_ip_address(self.destination))


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplyDropLogged(Fact):
    """Unicast datagrams from one of the ``DISCOVERY_PORTS`` that a host's firewall logged as dropped."""

    source: str
    source_port: int
    destination: str
    interface: str
    times: int = 1

    def describe(self) -> str:
        """Describe the dropped replies."""
        times = f" ({self.times} times)" if self.times > 1 else ""
        return (
            f"the firewall logged a drop of a unicast {DISCOVERY_PORTS[self.source_port]} reply from port "
            f"{self.source_port} of {self.source}{times}"
        )
