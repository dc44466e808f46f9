"""Facts about the effect of a host's firewall on IGMP, MLD and multicast."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum
from typing import ClassVar

from .observation import Fact
from .snooping import Family


class Filtered(Enum):
    """The kinds of traffic that a host's firewall may drop.

    The inbound kinds are ``IGMP`` (which includes MLD), ``MULTICAST`` (the cluster's multicast) and ``PROBE``
    (omping's multicast). The outbound kinds are ``REPORTS`` (IGMP or MLD membership reports) and ``SENT``
    (traffic to the cluster's group).
    """

    IGMP = "IGMP"
    MULTICAST = "multicast"
    PROBE = "omping's multicast"
    REPORTS = "its own reports"
    SENT = "multicast that it sends"

    @property
    def description(self) -> str:
        """The name of this kind of traffic, for display in messages.

        The name is separate from the enum value, which is part of the JSON output and must not change.
        """
        return _TRAFFIC_DESCRIPTIONS.get(self, self.value)


_TRAFFIC_DESCRIPTIONS = {Filtered.REPORTS: "outgoing membership reports", Filtered.SENT: "outgoing multicast"}


@dataclass(frozen=True, slots=True, kw_only=True)
class Origin:
    """An ingress interface and source network, and whether a firewall drops the packets that match them.

    ``drops`` is None if this is unknown. ``interface`` is a name, or a prefix followed by ``*``. ``network``
    contains the source addresses. An empty value matches any interface or network that is not listed
    separately.
    """

    drops: bool | None
    interface: str = ""
    network: str = ""

    def describe(self) -> str:
        """Return the network and the interface."""
        return " on ".join(part for part in (self.network, self.interface) if part) or "elsewhere"


@dataclass(frozen=True, slots=True, kw_only=True)
class HostFilter(Fact):
    """The fact that a host's firewall drops a kind of traffic.

    ``words`` quotes the responsible rule or policy. If ``origins`` is empty, packets are dropped regardless
    of their ingress interface and source address. ``doubt`` names any missing information that is needed to
    be certain of the drop.

    A separate fact about omping's multicast exists only if the firewall treats that traffic differently from
    the cluster's multicast.
    """

    subject: ClassVar[str] = "host firewall rules for IGMP, MLD and multicast"

    drops: Filtered
    words: str
    family: Family = Family.IGMP
    origins: tuple[Origin, ...] = ()
    doubt: str = ""

    @property
    def traffic(self) -> str:
        """A description of the dropped traffic."""
        if self.family is Family.IGMP:
            return self.drops.description
        return Family.MLD.value if self.drops is Filtered.IGMP else f"{self.drops.description} over IPv6"

    def describe(self) -> str:
        """Return the firewall's effect and the responsible rule."""
        return f"{self._describe_effect()}: {self.words}" + (f" ({self.doubt})" if self.doubt else "")

    def _describe_effect(self) -> str:
        """Describe a firewall's effect, for example "drops IGMP, except from vmbr1"."""
        traffic = self.traffic
        if not self.origins:
            return f"drops {traffic}"
        accepted = [origin.describe() for origin in self.origins if origin.drops is False]
        dropped = [origin.describe() for origin in self.origins if origin.drops]
        if len(accepted) == len(self.origins):
            return f"accepts {traffic}"
        if not accepted or not dropped:
            return f"may drop {traffic}" + (f", except from {', '.join(accepted)}" if accepted else "")
        others = any(origin.drops and not origin.interface and not origin.network for origin in self.origins)
        return (
            f"drops {traffic}, except from {', '.join(accepted)}"
            if others
            else f"drops {traffic} from {', '.join(dropped)}"
        )
