"""Records the configuration lines that set the mode, VLANs, state and MTU of each switch port,
VLAN and SVI.
"""

import re

from _mcast_site.model.devices import Device
from ..base.line_coverage import LineStatus
from .setting_index import SettingIndex

_STATE = r"shutdown|disable|enable"
_PORT_KEYS = {
    "state": _STATE,
    "mode": r"switchport(?: mode .*)?|routing|port link-type .*|(?:port|interface)-mode .*",
    "vlan": (
        r"switchport access vlan.*|vlan (?:access|pvid|members) .*|port (?:access|default) vlan.*"
        r"|untagged vlan .*"
    ),
    "native": (
        r"switchport (?:trunk native|general pvid).*|vlan (?:trunk native|pvid) .*|native-vlan-id .*"
        r"|port (?:trunk|hybrid) pvid.*|dual-mode.*|untagged vlan .*"
    ),
    "vlans": (
        r"switchport (?:trunk|general) allowed .*|vlan (?:trunk allowed|participation|tagging|members) .*"
        r"|port (?:trunk (?:permit|allow-pass)|hybrid(?: (?:un)?tagged)?) vlan .*|tagged vlan .*"
        r"|vlan-id-list .*|vlan-config .*"
    ),
    "mtu": r"(?:l2 )?mtu .*|jumboframe .*",
    "members": (
        r"channel-(?:group|member) .*|port-channel \d+ mode .*|lag \d+|eth-trunk .*|addport .*"
        r"|port link-aggregation group .*|\S+-options (?:802\.3ad|redundant-parent) .*|ports .*|trunk \S+ .*"
    ),
    "lacp": (
        r"lacp mode.*|(?:link-aggregation )?mode .*|port-channel static|aggregated-ether-options lacp.*"
        r"|lag .* (?:static|dynamic).*|trunk \S+ .*"
    ),
}
"""Maps each port setting to a pattern for the configuration statements that set it on any platform.

A port's last matching statement is recorded as the source line of the setting.
"""
_DEVICE_MTU = (
    r"system (?:jumbo )?mtu (?!routing).*|default mtu .*|jumbo.*|default-max-frame-size .*|port jumbo-frame"
)
_ROUTED_MODE = r"switchport|routing|portswitch|port link-mode route|route-only"
_PHYSICAL = re.compile(
    r"(?:[a-z-]*(?:ethernet|gig(?:e|abit))|\d*ge|x?ge|gi|te|port-channel|lag|eth-trunk|route-aggregation|ae"
    r"|(?:[gxf]e|et|mge)-)? ?\d[\d/:]*(?:\.0)?",
    re.IGNORECASE,
)
_MANAGEMENT = re.compile(r"management|m-|meth", re.IGNORECASE)


def record_source_lines(index: SettingIndex) -> None:
    """Record the configuration line number of each setting that the platform parser has stored.

    The numbers are stored in the ``lines`` field of the configured object, such as a port or VLAN.
    """
    device = index.device
    used = {line.number for line, status, _ in index.coverage if status is LineStatus.USED}
    for port, setting, _ in index.of_ports(".*"):
        port.lines.setdefault("port", setting.line.number)
    for key, pattern in _PORT_KEYS.items():
        for port, setting, _ in index.of_ports(pattern):
            if setting.line.number in used:
                port.lines[key] = setting.line.number
    for setting, _ in index.find(_DEVICE_MTU):
        if setting.line.number in used and not setting.subject and device.mtu is not None:
            device.lines["mtu"] = setting.line.number
    for vlan, setting, match in index.of_vlans(
        r"(vlan (?:batch )?\d|interface vlan|vlan-id|(?:un)?tagged ).*"
    ):
        if "tagged" in match[1]:
            vlan.lines[match[1].strip()] = setting.line.number
        else:
            vlan.lines.setdefault("vlan", setting.line.number)
    _routed_lines(index)
    _inherit_lines(device)


def _routed_lines(index: SettingIndex) -> None:
    for routed, setting, _ in index.of_routed(r"(?i:interface ).*"):
        routed.lines.setdefault("port", setting.line.number)
    for routed, setting, _ in index.of_routed(".*"):
        routed.lines.setdefault("port", setting.line.number)
    for routed, setting, _ in index.of_routed(_STATE):
        if not setting.block.startswith("vlan "):
            routed.lines["state"] = setting.line.number
    for pattern in (_ROUTED_MODE, r"ip address .*|family inet.*"):
        for routed, setting, _ in index.of_routed(pattern):
            if (
                routed.vlan is None
                and _PHYSICAL.fullmatch(routed.name)
                and not _MANAGEMENT.match(routed.name)
            ):
                routed.lines.setdefault("mode", setting.line.number)


def _inherit_lines(device: Device) -> None:
    """Record source line numbers for port and LAG settings that are configured indirectly.

    A port inherits the line of a VLAN definition that lists the port, and a LAG inherits the lines of its
    member ports.
    """
    ports = {**device.ports, **device.lags}
    for vlan in device.vlans.values():
        for kind, names, keys in (
            ("tagged", vlan.tagged, ("vlans",)),
            ("untagged", vlan.untagged, ("vlan", "native")),
        ):
            for name in names if kind in vlan.lines else ():
                for key in (*keys, "port") if name in ports else ():
                    ports[name].lines.setdefault(key, vlan.lines[kind])
    listed = {name for vlan in device.vlans.values() for name in (*vlan.tagged, *vlan.untagged)}
    for lag in device.lags.values():
        for member in (device.ports[name] for name in lag.members if name in device.ports):
            if number := member.lines.get("members") or lag.lines.get("members"):
                member.lines.setdefault("port", number)
                for key in ("port", "members", "lacp"):
                    lag.lines.setdefault(key, number)
            if member.name in listed and lag.name not in listed:
                lag.lines |= {
                    key: member.lines[key] for key in ("vlan", "native", "vlans") if key in member.lines
                }
    for port in ports.values() if device.platform == "dell-os10" else ():
        if port.mode == "trunk" and "vlan" in port.lines:
            port.lines["native"] = port.lines.pop("vlan")
