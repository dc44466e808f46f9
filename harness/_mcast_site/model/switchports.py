"""Applies platform defaults to the ports of a parsed switch, and expresses the port settings as a scenario
file would.
"""

from __future__ import annotations

from dataclasses import replace

from .devices import Device, Port
from .port_vlans import DEFAULT_VLAN
from .vlan_ranges import format_ranges, vlans

_NATIVE_IS_OPTIONAL = frozenset(
    {"junos", "junos-els", "procurve", "fastiron", "netiron", "dell-os9", "routeros"}
)
"""The platforms on which a trunk port has no native (untagged) VLAN by default."""
_NATIVE_IS_ALLOWED = frozenset({"routeros", "dell-os10", "junos", "cisco-sg", "dell-os9"})
"""The platforms on which a trunk port carries its native VLAN even if the list of allowed VLANs omits that
VLAN.
"""
_ACCESS_BY_DEFAULT = frozenset({"cisco-nxos", "arista-eos"})
"""The platforms on which a port's trunk settings have no effect until the port is explicitly set to trunk
mode.
"""
_PEER_LINK_CARRIES_ALL = frozenset({"dell-os9", "dell-os10", "huawei"})
_ACCESS_MODES = frozenset({"access", "private-vlan", "dot1q-tunnel"})


def switchports(device: Device) -> dict[str, Port]:
    """Return copies of a switch's physical ports and LAGs, with the platform's defaults applied.

    In each copy, ``mode`` is access, trunk, routed, monitor or member. An access port has a ``vlan``. A trunk
    has ``allowed`` (all, none or a list) and ``native``, which is None if every VLAN is tagged. ``mtu`` is
    the size of the largest IP packet.
    """
    found = {name: _resolve(device, port) for name, port in (*device.ports.items(), *device.lags.items())}
    for routed in device.routed.values():
        if routed.vlan is None and "mode" in routed.lines:
            name = routed.name.removesuffix(".0")
            port = found.setdefault(name, Port(name=name, mtu=device.max_packet_size()))
            port.mode = "member" if port.lag else "routed"
            port.vlan, port.native, port.allowed = None, None, ""
            port.is_down, port.description = routed.is_down, routed.description or port.description
            port.lines |= {key: routed.lines[key] for key in ("port", "mode", "state") if key in routed.lines}
    return found


def _resolve(device: Device, written: Port) -> Port:
    port = replace(written, mtu=device.max_packet_size(written), lines=dict(written.lines))
    if written.mtu is None and "mtu" in device.lines:
        port.lines.setdefault("mtu", device.lines["mtu"])
    if port.mode == "default" and not (port.vlan or port.native or port.allowed):
        _fill_unconfigured(device, port)
    is_implied = port.mode in {"default", "dynamic"}
    is_access = port.vlan or not port.allowed or device.platform in _ACCESS_BY_DEFAULT
    if port.lag or port.mode in {"routed", "monitor"}:
        port.mode = "member" if port.lag else port.mode
        port.vlan, port.native, port.allowed = None, None, ""
    elif port.mode in _ACCESS_MODES or (is_implied and is_access):
        port.mode, port.vlan, port.native, port.allowed = "access", port.vlan or DEFAULT_VLAN, None, ""
    else:
        _resolve_trunk(device, port)
    return port


def _fill_unconfigured(device: Device, port: Port) -> None:
    """Derive the VLAN settings of a switch port from the port's role, if the configuration specifies no VLAN
    settings.
    """
    is_transparent = any(
        port.name in bridge.ports and not bridge.vlan_aware for bridge in device.bridges.values()
    )
    if is_transparent or (port.is_peer_link and device.platform in _PEER_LINK_CARRIES_ALL):
        port.mode, port.native, port.allowed = "trunk", DEFAULT_VLAN, "all"
    elif device.platform == "routeros" and device.bridges:
        port.mode, port.allowed = "trunk", "none"  # it admits only tagged frames and is in no VLAN


def _resolve_trunk(device: Device, port: Port) -> None:
    port.mode, port.vlan = "trunk", None
    if not port.allowed and device.platform == "dell-os10":
        port.allowed = "none"
    elif port.allowed != "none" and vlans(port.allowed) is None:
        port.allowed = "all"  # not restricted, or by a line that is already marked as not understood
    if port.native is None and device.platform not in _NATIVE_IS_OPTIONAL:
        port.native = DEFAULT_VLAN
    if port.native and port.allowed != "all" and device.platform in _NATIVE_IS_ALLOWED:
        port.allowed = format_ranges((*(vlans(port.allowed) or ()), port.native))
    if device.platform == "fastpath" and (untagged := vlans(str(port.settings.get("untagged_vlans", "")))):
        # Such a VLAN leaves the port untagged, but untagged frames arrive in another VLAN.
        port.allowed = format_ranges(set(vlans(port.allowed) or ()) - set(untagged)) or "none"
    if port.is_tagged_only or port.settings.get("native_tagged"):
        port.native = None
