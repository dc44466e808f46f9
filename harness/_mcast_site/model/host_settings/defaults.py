"""Apply the defaults of the kernel, of Open vSwitch and of each network tool to the settings of a host.

Resolved settings omit every value that equals the default of the kernel or of Open vSwitch. They include each
default that depends on the tool or on another setting. Two versions of a file therefore have the same
resolved settings if one of them only spells out a default.
"""

from __future__ import annotations

from collections.abc import Mapping

from _mcast.config.tree_timers import FORWARD_DELAY_S, MAX_AGE_S
from ..attachments import OVS
from ..devices import Bridge, Device, Port, Settings, Value
from ..hosts import BRIDGE_PORT, OPTIONS
from . import options
from .table import ARP_MODES, BOND_MODES, BOND_OPTIONS
from .tools import Tool

KERNEL_DEFAULTS = {**OPTIONS, "bridge": {**OPTIONS["bridge"], "mcast_snooping": "1"}}
"""The default options of the kernel for each kind of interface, by their keywords in iproute2."""
USUAL_MIIMON_MS = 100
_OTHER_DEFAULTS: Mapping[str, Value] = {
    "multicast": True,
    "allmulticast": False,
    "max_groups": 0,
    "fail_mode": "standalone",
    "flood_all": False,
    "flood_reports": False,
    "bond_updelay": 0,
    "bond_downdelay": 0,
    "lacp-fallback-ab": False,
    "rstp": False,
}
"""The defaults that ``KERNEL_DEFAULTS`` lacks, including those of ovs-vswitchd.conf.db(5)."""
_OVS_DEFAULTS: Mapping[str, Value] = {**_OTHER_DEFAULTS, "membership_interval": 300, "hash_max": 2048}


def is_default(key: str, value: Value, *, is_ovs: bool = False) -> bool:
    """Return whether a stored setting has the default value of the kernel or of Open vSwitch."""
    defaults = _OVS_DEFAULTS if is_ovs else _OTHER_DEFAULTS
    if key in defaults:
        return value == defaults[key]
    for kind, translation in (("bridge", options.BRIDGE), (BRIDGE_PORT, options.BRIDGE_PORT)):
        if key in translation:
            keyword, format_value = translation[key]
            return format_value(value) == KERNEL_DEFAULTS[kind][keyword]
    return str(value) == KERNEL_DEFAULTS["bond"].get(key)


def bond_mode(bond: Port) -> str:
    """Return the mode of a bond. The mode 802.3ad is called ``lacp``."""
    return bond.bundling or "balance-rr"


def resolve_settings(device: Device, name: str) -> Settings:
    """Return the settings of an interface, without those that it has as a bridge port."""
    settings: Settings = {}
    for table in (device.ports, device.routed):
        if name in table:
            settings |= _without_defaults(table[name].settings)
    if name in device.lags:
        settings |= resolve_bond(device, device.lags[name])
    if name in device.bridges:
        settings |= resolve_bridge(device.bridges[name])
    return settings


def resolve_bond(device: Device, bond: Port) -> Settings:
    """Return the settings of a bond. A Linux bond without ``miimon`` does not run the MII monitor."""
    interface = device.network.interfaces.get(bond.name)
    if interface is not None and interface.is_ovs_bond:
        return _without_defaults(bond.settings, is_ovs=True)
    return effective_bond_options(bond, device.tooling.candidates)


def effective_bond_options(bond: Port, tools: tuple[Tool, ...]) -> Settings:
    """Return the settings of a Linux bond that any of some tools applies, and that have an effect."""
    mode = bond_mode(bond)
    settings = _without_defaults(bond.settings)
    # A module parameter can select the mode of a bond whose files specify none.
    is_mode_known = bond.bundling in BOND_MODES
    for key, row in BOND_OPTIONS.items():
        if row.is_ignored(tools, mode) or (is_mode_known and mode not in row.modes):
            settings.pop(key, None)

    miimon = bond.settings.get("miimon")
    if miimon == 0 and Tool.NETWORKD in tools:
        miimon = None  # networkd does not pass this value to the kernel.
    if not miimon and tools == (Tool.IFUPDOWN,):  # ifenslave sets the monitor before the mode enables it.
        miimon = None
        for key in options.BOND_DELAYS:
            settings.pop(key, None)
    if is_mode_known and mode not in ARP_MODES:
        settings["miimon"] = USUAL_MIIMON_MS if miimon is None else miimon
    elif Tool.NETWORK_MANAGER in tools and miimon is None and "arp_interval" not in settings:
        settings["miimon"] = USUAL_MIIMON_MS
    if settings.get("miimon"):
        settings.pop("arp_interval", None)

    for key, row in BOND_OPTIONS.items():
        if row.requires and not settings.get(row.requires):
            settings.pop(key, None)
        elif row.requires == "miimon" and key in settings:  # The kernel counts a delay in whole intervals.
            settings[key] = int(settings[key]) - int(settings[key]) % int(settings["miimon"])
    return settings


def resolve_bridge(bridge: Bridge) -> Settings:
    """Return the settings of a bridge. Only a bridge that runs STP has the timers of that protocol."""
    settings = _without_defaults(bridge.settings, is_ovs=bridge.kind == OVS)
    if settings.get("stp"):
        settings.setdefault("forward_delay", FORWARD_DELAY_S)
        settings.setdefault("max_age", MAX_AGE_S)
    return settings


def resolve_port(bridge: Bridge, name: str) -> Settings:
    """Return the settings that an interface has as a port of a bridge."""
    return _without_defaults(bridge.port_options.get(name, {}), is_ovs=bridge.kind == OVS)


def _without_defaults(settings: Settings, *, is_ovs: bool = False) -> Settings:
    return {key: value for key, value in settings.items() if not is_default(key, value, is_ovs=is_ovs)}
