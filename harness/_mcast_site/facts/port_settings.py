"""Facts about the VLANs and restrictions of single switch ports."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum
from typing import ClassVar

from .observation import Fact


@dataclass(frozen=True, slots=True, kw_only=True)
class TrunkLacks(Fact):
    """The fact that a trunk port does not carry some VLANs in which the switch has hosts.

    ``vlans`` lists the missing VLANs, and ``to`` is the port's description.
    """

    subject: ClassVar[str] = "VLANs on trunks"

    port: str
    to: str
    vlans: tuple[str, ...]

    def describe(self) -> str:
        """List the missing VLANs."""
        vlans = ", ".join(self.vlans)
        return f"{self.port} ({self.to}) does not carry VLAN {vlans}, in which this switch has hosts"


@dataclass(frozen=True, slots=True, kw_only=True)
class DescribedPort:
    """A switch port or link aggregation group (LAG), with its description and VLAN settings.

    ``to`` is the port description. ``vlans`` is a list such as ``10,20-29``, ``all`` or ``none``.
    ``untagged`` is the native VLAN, and is empty if every VLAN is tagged. ``lacp`` is active, passive or off
    for a LAG whose mode is known. ``vlans_line`` and ``untagged_line`` are the line numbers of the
    corresponding settings.
    """

    port: str
    to: str
    vlans: str
    untagged: str = ""
    lacp: str = ""
    is_up: bool = True
    vlans_line: int = 0
    untagged_line: int = 0
    lacp_line: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class DescribedPorts(Fact):
    """The ports of a switch that have descriptions, which may identify the connected devices."""

    subject: ClassVar[str] = "native VLANs and LAG modes of described links"

    ports: tuple[DescribedPort, ...]

    def describe(self) -> str:
        """Count the ports."""
        return f"{len(self.ports)} {'port has' if len(self.ports) == 1 else 'ports have'} a description"


class PortRestriction(Enum):
    """The kind of switch setting that prevents a port or a VLAN from forwarding traffic."""

    SHUT_DOWN = "shut-down"
    NOT_SWITCHING = "not-switching"
    VLAN_INACTIVE = "vlan-inactive"
    ISOLATED = "isolated"
    DROPS_IGMP = "drops-igmp"
    DROPS_MULTICAST = "drops-multicast"
    MAY_DROP = "may-drop"
    LAG_NOT_FORMED = "lag-not-formed"
    LAG_DOWN = "lag-down"
    LAG_DEGRADED = "lag-degraded"

    @property
    def is_multicast_filter(self) -> bool:
        """Whether the setting drops IGMP or multicast, or may do so."""
        return self in {PortRestriction.DROPS_IGMP, PortRestriction.DROPS_MULTICAST, PortRestriction.MAY_DROP}


@dataclass(frozen=True, slots=True, kw_only=True)
class PortProblem(Fact):
    """A switch setting that blocks traffic on a port or in a VLAN.

    ``detail`` describes the setting, and is worded to follow the port name in a message. ``groups`` lists the
    affected multicast prefixes, and is empty if all traffic is affected.
    """

    subject: ClassVar[str] = "disabled and filtered ports"
    is_always_abnormal: ClassVar[bool] = True

    restriction: PortRestriction
    port: str
    vlans: str
    detail: str
    to: str = ""
    groups: tuple[str, ...] = ()
    is_ample_limit: bool | None = None
    """Whether a storm control level is far above the rate of a cluster. It is None for other settings."""

    def describe(self) -> str:
        """Name the port and the setting."""
        return f"{self.port} ({self.to}) {self.detail}" if self.to else f"{self.port} {self.detail}"
