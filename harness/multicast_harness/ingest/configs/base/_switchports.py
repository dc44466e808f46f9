"""The ports of a switch with the defaults of its platform applied, in the terms of a scenario file."""

from __future__ import annotations

from dataclasses import replace

from multicast_harness.ingest.configs.base.model import Device, Port
from multicast_harness.ingest.configs.base.vlan_ranges import ranges, vlans

DEFAULT_VLAN = 1
_NATIVE_IS_OPTIONAL = frozenset(
    {"junos", "junos-els", "procurve", "fastiron", "netiron", "dell-os9", "routeros"}
)
"""Platforms on which a trunk has no untagged VLAN unless one is configured."""
_NATIVE_IS_ALLOWED = frozenset({"routeros", "dell-os10"})
"""Platforms on which a trunk carries its untagged VLAN even if the VLAN list omits it."""


def switchports(device: Device) -> dict[str, Port]:
    """Return copies of the physical ports and LAGs of a switch, in which nothing depends on the platform.

    ``mode`` is access, trunk, routed, monitor or member. An access port has a ``vlan``. A trunk has
    ``allowed`` (all, none or a list) and ``native``, which is None if every VLAN is tagged. ``mtu`` is the
    size of the largest IP packet.
    """
    found = {name: _resolve(device, port) for name, port in (*device.ports.items(), *device.lags.items())}
    for name, routed in device.routed.items():
        if routed.vlan is None and "mode" in routed.lines:
            port = found.setdefault(name, Port(name=name, mtu=device.longest_packet()))
            port.mode = "member" if port.lag else "routed"
            port.vlan, port.native, port.allowed = None, None, ""
            port.is_down, port.description = routed.is_down, routed.description or port.description
            port.lines |= {key: routed.lines[key] for key in ("port", "mode", "state") if key in routed.lines}
    return found


def _resolve(device: Device, written: Port) -> Port:
    port = replace(written, mtu=device.longest_packet(written), lines=dict(written.lines))
    if written.mtu is None and "mtu" in device.lines:
        port.lines.setdefault("mtu", device.lines["mtu"])
    if port.members and not port.lacp:
        port.lacp = {"lacp": "active", "static": "off"}.get(port.bundling, "")
    if port.lag or port.mode in {"routed", "monitor"}:
        port.mode = "member" if port.lag else port.mode
        port.vlan, port.native, port.allowed = None, None, ""
    elif port.mode == "access" or (port.mode == "default" and (port.vlan or not port.allowed)):
        port.mode, port.vlan, port.native, port.allowed = "access", port.vlan or DEFAULT_VLAN, None, ""
    else:
        port.mode, port.vlan, port.allowed = "trunk", None, port.allowed or "all"
        if port.native is None and device.platform not in _NATIVE_IS_OPTIONAL:
            port.native = DEFAULT_VLAN
        if port.native and port.allowed != "all" and device.platform in _NATIVE_IS_ALLOWED:
            port.allowed = ranges((*(vlans(port.allowed) or ()), port.native))
    return port
