"""The rules that decide whether the two ends of a link are compatible (IEEE 802.1Q and 802.1AX).

The planner applies them to the ports of a scenario, and the diagnosis to the ports of a parsed switch.
The needs and the change check both find their broadcast domains with ``segment_of``.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import NamedTuple, Protocol

UNTAGGED = 0
"""The VLAN tag value that represents an untagged frame. The value is 0, which is not a valid VLAN ID."""
LACP_MODES = frozenset({"active", "passive"})


@dataclass(frozen=True, slots=True, kw_only=True)
class VlanMembership:
    """The VLANs of a switching port.

    ``untagged`` is the access or native VLAN, or None if every VLAN is tagged. ``allows`` tests the allowed
    VLANs of a trunk, and is None for an access port. A trunk drops a native VLAN that it does not allow.
    """

    untagged: int | None
    allows: Callable[[int], bool] | None = None

    def carries(self, vlan: int) -> bool:
        """Return whether the port is a tagged or untagged member of a VLAN."""
        return vlan == self.untagged if self.allows is None else self.allows(vlan)

    def egress(self, vlan: int) -> int | None:
        """Return the tag with which the port sends the frames of a VLAN, or None if it does not send them."""
        if not self.carries(vlan):
            return None
        return UNTAGGED if vlan == self.untagged else vlan

    def ingress(self, tag: int) -> int | None:
        """Return the VLAN to which the port assigns frames with a tag, or None if it drops them.

        Platforms differ in whether an access port accepts the tag of its own VLAN, so this is not assumed.
        """
        if self.allows is None:
            return self.untagged if tag == UNTAGGED else None
        vlan = tag or self.untagged
        return vlan if vlan is not None and self.allows(vlan) else None


class Segment(NamedTuple):
    """A VLAN on one switch. ``bridge`` is empty unless the platform allows several bridges."""

    switch: str
    bridge: str
    vlan: int


class BridgedPort(Protocol):
    """A port or LAG that forwards frames."""

    @property
    def switch(self) -> str:
        """The name of the port's switch."""

    @property
    def bridge(self) -> str:
        """The port's bridge, as in ``Segment``."""

    @property
    def membership(self) -> VlanMembership:
        """The VLANs of the port."""


def segment_of(port: BridgedPort, tag: int | None) -> Segment | None:
    """Return the segment with which a port exchanges frames that have a tag, or None if it drops them."""
    membership, wire_tag = port.membership, tag or UNTAGGED
    vlan = membership.ingress(wire_tag)
    # The replies must have the same tag. A trunk accepts its native VLAN's tag, but does not send it.
    if vlan is None or membership.egress(vlan) != wire_tag:
        return None
    return Segment(port.switch, port.bridge, vlan)


def is_native_mismatch(near: VlanMembership, far: VlanMembership, vlan: int) -> bool:
    """Return whether one end sends a VLAN untagged, but that VLAN is not the other end's untagged VLAN."""
    return near.egress(vlan) == UNTAGGED and far.untagged != vlan


def lacks_lacp_partner(mode: str, other: str) -> bool:
    """Return whether one end uses LACP, but the other end is a static LAG ("off") or is not aggregated."""
    return mode in LACP_MODES and other not in LACP_MODES


def is_lacp_mismatch(one: str, other: str) -> bool:
    """Return whether the LACP modes at the two ends of a link prevent a LAG from forming.

    A passive end only answers LACPDUs, and a static LAG neither sends nor answers them.
    """
    return one == other == "passive" or lacks_lacp_partner(one, other) or lacks_lacp_partner(other, one)
