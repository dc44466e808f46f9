"""The types with which the comparison of a host describes the rest of the site, and its own results."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from enum import Enum, auto

from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.attachments import Attachment


class Severity(Enum):
    """The consequence of a difference for the result of the check."""

    LOSS = auto()
    UNVERIFIED = auto()
    LOST_REDUNDANCY = auto()
    ASSUMED = auto()


@dataclass(frozen=True, slots=True)
class HostDifference:
    """A difference in a host's state. ``subject`` is the address or the setting of ``interface``."""

    severity: Severity
    interface: str
    subject: str
    reason: str
    vlans: tuple[int, ...] = ()
    lines: tuple[Line, ...] = ()
    """The unchanged lines of the new configuration that cause the difference, if any."""
    needs_input: bool = False
    """Whether no lab resolves the doubt, for example because it shows only when a link fails or recovers."""

    def is_like(self, other: HostDifference) -> bool:
        """Return whether another difference has the same subject, and is at least as severe."""
        is_severe = other.severity in {self.severity, Severity.LOSS}
        return is_severe and (self.interface, self.subject) == (other.interface, other.subject)


@dataclass(frozen=True, slots=True, kw_only=True)
class Surroundings:
    """The facts about the rest of the site that a host's comparison needs.

    ``taken`` holds the addresses of other devices. ``packet_limits`` holds the VLANs of the switch ports
    with each packet size after the change. The simulation covers the multicast of ``simulated_bridges``.
    """

    host: str
    taken: Collection[str] = ()
    packet_limits: Mapping[int, Collection[int]] = field(default_factory=dict)
    simulated_bridges: Collection[str] = ()
    firewall_words: Collection[str] = ()
    """The words in the firewall rules and SDN files after the change, which include interface names."""
    vnets: Collection[tuple[str, int]] = ()
    """The bridge and the VLAN of each VNet after the change."""
    carried_vlans: Mapping[str, frozenset[int]] = field(default_factory=dict)
    """The VLANs that the switch port of each card carries before the change, if that port is known."""
    relabelled_cards: Collection[tuple[str, str]] = ()
    replaced_cards: Mapping[str, str] = field(default_factory=dict)
    """The card that replaces each card in its bridge or bond, and has an equivalent switch port."""
    card_names: Mapping[str, str] = field(default_factory=dict)
    """The name that each renamed card already has according to an archive, by its name in the old files."""
    recorded_addresses: Mapping[str, Collection[str]] = field(default_factory=dict)
    """The addresses of each interface according to an archive, with their prefix lengths."""
    unplugged_cards: Collection[str] = ()
    """The cards that have no carrier according to an archive."""
    disabled_cards: Collection[str] = ()
    """The cards whose switch port may be shut down."""
    port_delays_s: Mapping[str, float] = field(default_factory=dict)
    """The time for which the switch port of each card blocks after link-up, if that port is known."""
    matched_bonds: Collection[str] = ()
    """The bonds whose switch ports form a matching LAG after the change."""
    routers: Mapping[str, set[tuple[str, str]]] = field(default_factory=dict)
    """The switches and VRFs that have each address afterwards, unless the interface is down or filtered."""
    old_routers: Mapping[str, set[tuple[str, str]]] = field(default_factory=dict)
    """Like ``routers``, but before the change."""
    has_cluster: bool = False
    """Whether the input describes a cluster, so that it should also show the switch ports of the host."""

    def is_same_router(self, old_gateway: str, new_gateway: str) -> bool:
        """Return whether a new gateway is an address of the switch that has or had an old gateway."""
        old_routers = self.routers.get(old_gateway) or self.old_routers.get(old_gateway, set())
        return bool(old_routers) and old_routers <= self.routers.get(new_gateway, set())

    def lacks_port(self, attachment: Attachment) -> bool:
        """Return whether the input of a cluster does not show the switch port of an attachment."""
        return self.has_cluster and attachment.port not in self.carried_vlans

    def carries(self, attachment: Attachment) -> bool:
        """Return whether the switch may accept the frames of an attachment."""
        vlans = self.carried_vlans.get(attachment.port)
        if vlans is None or not attachment.tags:
            return True  # The port is unknown, or the frames are untagged.
        outer_tag = attachment.tags[0]
        return outer_tag in vlans

    def refers_to(self, interface: str) -> bool:
        """Return whether a firewall rule or an SDN file may name an interface, also by a wildcard."""
        if interface in self.firewall_words:
            return True
        for length in range(1, len(interface) + 1):
            # The wildcard is "+" in iptables and "*" in nftables.
            prefix = interface[:length]
            if f"{prefix}+" in self.firewall_words or f"{prefix}*" in self.firewall_words:
                return True
        return False
