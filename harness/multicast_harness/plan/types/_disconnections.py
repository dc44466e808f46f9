"""The reasons why a host or a link is not connected in a VLAN."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum


class DisconnectionKind(Enum):
    """The kind of configuration fault that disconnects a host or a link."""

    PORT_SHUT = "port-shut"
    PORT_ROUTED = "port-routed"
    PORT_MONITOR = "port-monitor"
    VLAN_MISSING = "vlan-missing"
    VLAN_SUSPENDED = "vlan-suspended"
    VLAN_NOT_ALLOWED = "vlan-not-allowed"
    TAG_MISMATCH = "tag-mismatch"
    NATIVE_MISMATCH = "native-mismatch"
    """The ends put untagged frames in different VLANs. The plan has a link between those two VLANs."""
    LAG_MISMATCH = "lag-mismatch"
    SVI_DOWN = "svi-down"
    """The switch has no address in the VLAN. Frames are still switched."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Disconnection:
    """A setting of the switch ``chassis`` that keeps frames of ``vlan`` from crossing a link.

    ``port`` is the configured name of the port, or empty if it has none. ``text`` is a clause that states the
    fault, and ``line`` is its source: the configuration line, or else the line in the scenario file.

    ``domain`` is the planned broadcast domain whose frames stop here, which may be at either end of the
    link. ``peer`` is the host or the chassis that those frames do not reach, or empty for SVI_DOWN.
    """

    kind: DisconnectionKind
    chassis: str
    port: str
    vlan: int | None
    text: str
    line: str
    domain: str
    peer: str

    def __str__(self) -> str:
        return f"{self.text} ({self.line})"
