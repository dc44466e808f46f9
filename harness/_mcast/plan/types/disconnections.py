"""Configuration faults that disconnect a host or a link from a VLAN."""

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
    """The two ends of a link have different native VLANs.

    Untagged frames cross from one VLAN to the other, so the plan contains a link between the two VLANs.
    """
    LAG_MISMATCH = "lag-mismatch"
    SVI_DOWN = "svi-down"
    """The switch virtual interface (SVI) is down, so the switch has no IP address in the VLAN.

    The switch still forwards frames in that VLAN.
    """


@dataclass(frozen=True, slots=True, kw_only=True)
class Disconnection:
    """A switch setting that prevents the frames of a VLAN from crossing a link.

    ``chassis`` names the switch, and ``vlan`` is the affected VLAN. ``port`` is the configured name of the
    port, or empty if the port is unnamed. ``text`` is a clause that describes the faulty setting. ``line`` is
    the line of the setting in the switch configuration, or else in the scenario file.

    ``domain`` is the planned broadcast domain whose frames are blocked, which may be at either end of the
    link. ``peer`` is the host or switch that the frames fail to reach, or empty for SVI_DOWN.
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
