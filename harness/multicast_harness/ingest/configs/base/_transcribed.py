"""The port-level features that a draft writes to the scenario and that the plan implements.

The lines of any other feature are stored in the ``Device``, but they remain assumptions.
"""

from __future__ import annotations

from enum import Enum, auto


class PortFeature(Enum):
    """A feature whose lines count as used once it is listed in ``TRANSCRIBED``."""

    SUSPENDED_VLAN = auto()
    VLAN_DATABASE = auto()
    """The VTP mode, which decides whether the file lists all VLANs."""
    LACP_MODE = auto()
    MLAG = auto()
    PROTECTED = auto()
    PRIVATE_VLAN = auto()
    MONITOR = auto()
    STORM_PACKETS = auto()
    """A storm control level of zero or in packets per second."""
    STORM_BANDWIDTH = auto()
    """A storm control level in bits per second, or as a percentage of a known port speed."""
    IGMP_FILTER = auto()
    PORT_ACL = auto()
    SVI_ACL = auto()


TRANSCRIBED: frozenset[PortFeature] = frozenset(PortFeature) - {PortFeature.STORM_BANDWIDTH}
"""A scenario limits packets per second, so a limit on bandwidth would depend on the size of the packets."""
