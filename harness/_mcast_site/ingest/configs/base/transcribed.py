"""Lists the switch port features that are copied into a draft scenario and simulated.

Other features are stored in the parsed ``Device``, but their configuration lines are reported as assumptions.
"""

from enum import Enum, auto


class PortFeature(Enum):
    """A switch port feature that the configuration parsers recognise.

    The feature's configuration lines are marked as used only if the feature is listed in ``TRANSCRIBED``.
    """

    SUSPENDED_VLAN = auto()
    VLAN_DATABASE = auto()
    """The VTP mode, which determines whether the switch configuration lists all VLANs."""
    LACP_MODE = auto()
    MLAG = auto()
    PROTECTED = auto()
    PRIVATE_VLAN = auto()
    MONITOR = auto()
    STORM_PACKETS = auto()
    """A storm control threshold that is either zero or specified in packets per second."""
    STORM_BANDWIDTH = auto()
    """A storm control level in bits per second, or as a percentage of a known port speed."""
    IGMP_FILTER = auto()
    PORT_ACL = auto()
    SVI_ACL = auto()
    SPANNING_TREE = auto()


TRANSCRIBED: frozenset[PortFeature] = frozenset(PortFeature) - {PortFeature.STORM_BANDWIDTH}
"""The switch port features that are copied into a draft scenario.

Bandwidth-based storm control is excluded. A scenario specifies limits in packets per second, and converting a
bandwidth limit would require the packet size.
"""
