"""Determines the VLAN that a node would be in on each of its candidate switch ports."""

from dataclasses import dataclass, fields, replace

from _mcast_site.model.cabling import Cabling, Candidate
from _mcast_site.model.port_vlans import DEFAULT_VLAN, vlan_of_host
from .hosts.uplinks import Uplink


@dataclass(frozen=True, slots=True, kw_only=True)
class AttachmentPoint(Candidate):
    """A switch port or LAG to which a node may be connected, and the node's VLAN on that port."""

    vlan: int | None
    lacks_tag: bool = False
    """Whether the port is a trunk that tags the cluster's VLAN, although the node sends untagged frames."""
    is_certain: bool = False
    """Whether the node's link is known to carry cluster traffic, regardless of the switch port's VLAN
    settings.
    """


def in_vlan(cabling: Cabling, candidate: Candidate, vlan: int | None) -> AttachmentPoint:
    """Return the attachment point of a node that is meant to be in ``vlan``."""
    if (port := candidate.lag or candidate.port) is not None:
        vlan = vlan_of_host(cabling.devices[candidate.switch], port, vlan)
    values = {field.name: getattr(candidate, field.name) for field in fields(Candidate)}
    return AttachmentPoint(**values, vlan=vlan)


def interface_names(way: Uplink) -> list[str]:
    """Return the address of an uplink and the names of all its layers."""
    names = [way.address, way.interface, way.port]
    if way.bridge is not None:
        names.append(way.bridge.name)
    return names if way.bond is None else [*names, *way.bond.members]


def with_tags(place: AttachmentPoint, way: Uplink | None, vlan: int | None) -> AttachmentPoint:
    """Assign an attachment point to the native VLAN of its trunk if the node is known to send untagged
    frames.
    """
    trunk = place.lag or place.port
    if way is None or not way.address or way.vlan is not None or trunk is None or trunk.mode != "trunk":
        return place
    native = trunk.native or DEFAULT_VLAN
    is_lost = vlan is not None and place.vlan == vlan != native
    return replace(place, vlan=native, lacks_tag=True) if is_lost else place


def vlan_mismatch_warning(place: AttachmentPoint, node: str, way: Uplink | None, vlan: int | None) -> str:
    """Return a warning if a node's switch port only appears to be in the cluster's VLAN.

    This applies if the node sends tagged frames to an access port, or if the port has no VLAN configuration.
    Otherwise, return an empty string.
    """
    port = place.lag or place.port
    if port is None or vlan is None or place.vlan != vlan:
        return ""
    where = f"{port.name} on {place.switch}"
    if way is not None and way.vlan == vlan and port.mode == "access":
        return f"{node} sends tagged frames in VLAN {vlan}, but {where} is an access port"
    if port.mode == "default" and port.vlan is None and vlan != DEFAULT_VLAN:
        return f"{node} is in VLAN {vlan}, but {where} is not configured for that VLAN; check this port"
    return ""


def missing_vlan_remark(place: AttachmentPoint, node: str, vlan: int | None) -> str:
    """Return a message stating that a node's switch port does not connect the node to the cluster's VLAN."""
    port = place.port or place.lag
    called = "" if port is None else f"{port.name} on {place.switch}"
    if place.lacks_tag:
        return f"{called} carries VLAN {vlan} tagged, but {node} sends untagged frames"
    return f"{called} connects to {node} but does not carry VLAN {vlan}"
