"""Find the settings of a host whose result depends on an unknown tool, or that a tool may fail to apply."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import NamedTuple

from _mcast.algorithms import group_by
from _mcast.assumptions import AssumptionCode
from ..attachments import OVS
from ..devices import Device, Port, Settings, Value
from .defaults import bond_mode, effective_bond_options, resolve_bond, resolve_bridge
from .mtus import MtuResolver
from .table import BOND_OPTIONS, BRIDGE_OPTIONS
from .tools import ANY_IFUPDOWN, Tool, format_tools

_IFCFG = "ifcfg"


class ToolDoubt(NamedTuple):
    """A doubt about one setting. The user can resolve the code ``NETWORK_TOOL`` by naming the tool."""

    interface: str
    setting: str
    reason: str
    code: AssumptionCode = AssumptionCode.HOST_SETTING


def tool_doubts(device: Device) -> Iterator[ToolDoubt]:
    """Yield the settings on which the possible tools disagree, and those with an unpredictable result."""
    tools = device.tooling.candidates
    resolvers = {tool: MtuResolver(device, tool) for tool in tools}
    for name, interface in device.network.interfaces.items():
        disagreements = list(_disagreement(name, "mtu", {tool: resolvers[tool].mtu(name) for tool in tools}))
        yield from disagreements
        reason = max((resolver.why_uncertain(interface) for resolver in resolvers.values()), default="")
        if reason and not disagreements:
            yield ToolDoubt(name, "mtu", reason, AssumptionCode.HOST_MTU)
    for bond in _linux_bonds(device):
        yield from _bond_doubts(bond, tools)
    for name, option in device.tooling.repeated_options:
        reason = f"{name} sets {option} twice, and {format_tools(tools)} may not use the last value"
        yield ToolDoubt(name, option, reason)
    for omission in device.tooling.omissions:
        yield ToolDoubt(omission.interface, omission.setting, omission.reason)
    if Tool.IFUPDOWN in tools:
        yield from _late_bonds(device)
        for name, option in device.tooling.ifupdown2_options:
            effects = {tool: "ignored" if tool is Tool.IFUPDOWN else "applied" for tool in tools}
            yield from _disagreement(name, option, effects)


def relevant_doubts(device: Device) -> Iterator[ToolDoubt]:
    """Like ``tool_doubts``, but omit an unknown MTU that cannot limit the size of a packet."""
    for doubt in tool_doubts(device):
        is_unknown_mtu = (doubt.setting, doubt.code) == ("mtu", AssumptionCode.NETWORK_TOOL)
        if not (is_unknown_mtu and _is_limited_by_bridge(device, doubt.interface)):
            yield doubt


def _is_limited_by_bridge(device: Device, name: str) -> bool:
    """Return whether a VLAN interface only serves a bridge, and has at least its MTU with every tool."""
    interfaces = device.network.interfaces
    port = interfaces[name]
    has_other_use = bool(port.addresses) or any(other.parent == name for other in interfaces.values())
    if port.kind != "vlan" or port.master not in device.bridges or has_other_use:
        return False
    resolvers = [MtuResolver(device, tool) for tool in device.tooling.candidates]
    bridge_mtus = {resolver.mtu(port.master) for resolver in resolvers}
    if len(bridge_mtus) > 1 or any(resolver.why_uncertain(port) for resolver in resolvers):
        return False
    return min(resolver.mtu(name) for resolver in resolvers) >= max(bridge_mtus)


def with_any_ifupdown(device: Device) -> Device:
    """Return a copy of a host that may have either ifupdown or ifupdown2."""
    return replace(device, tooling=replace(device.tooling, candidates=ANY_IFUPDOWN))


def guessed_settings(device: Device) -> Iterator[ToolDoubt]:
    """Yield the settings that differ if a host of Proxmox VE still has the original ifupdown."""
    if not device.tooling.is_guessed:
        return
    for doubt in tool_doubts(with_any_ifupdown(device)):
        if doubt.code is AssumptionCode.NETWORK_TOOL:
            reason = f"ifupdown2 is assumed, as in Proxmox VE 7 and later: {doubt.reason}"
            yield doubt._replace(reason=reason, code=AssumptionCode.USUAL_TOOL)


def ignored_options(device: Device) -> Iterator[ToolDoubt]:
    """Yield the bond options that would have an effect, but that none of the possible tools applies."""
    tools = device.tooling.candidates
    for bond in _linux_bonds(device):
        for key, value in effective_bond_options(bond, ()).items():
            if key in BOND_OPTIONS and BOND_OPTIONS[key].is_ignored(tools, bond_mode(bond)):
                reason = (
                    f"{key} {value} has no effect on {bond.name}, because {format_tools(tools)} ignores it"
                )
                yield ToolDoubt(bond.name, key, reason)


def ifcfg_doubts(device: Device) -> Iterator[ToolDoubt]:
    """Yield the bond options in ifcfg files that NetworkManager, which usually applies them, may reject."""
    if device.platform == _IFCFG:
        for bond in _linux_bonds(device):
            yield from _bond_doubts(bond, (Tool.NETWORK_MANAGER,))


def uncompared_options(device: Device) -> dict[str, Settings]:
    """Return the options of each bond and bridge that is defined in an ifcfg file or in Open vSwitch."""
    options = {}
    for name, interface in device.network.interfaces.items():
        bond, bridge = device.lags.get(name), device.bridges.get(name)
        if bond is not None and (device.platform == _IFCFG or interface.is_ovs_bond):
            options[name] = {**resolve_bond(device, bond), "mode": bond_mode(bond)}
        elif bridge is not None and (device.platform == _IFCFG or bridge.kind == OVS):
            options[name] = resolve_bridge(bridge)
            if bridge.querier.is_on:
                options[name]["querier"] = True
    return options


def may_be_ignored(device: Device, option: str, *, is_old_release: bool) -> bool:
    """Return whether NetworkManager may ignore a multicast option of a bridge in an ifcfg file.

    Release 1.18, which accompanies corosync 2 in RHEL 7, has only the option for snooping.
    """
    if device.platform != _IFCFG or option not in BRIDGE_OPTIONS:
        return False
    return is_old_release or Tool.NETWORK_MANAGER in BRIDGE_OPTIONS[option].ignored_by


def _linux_bonds(device: Device) -> list[Port]:
    interfaces = device.network.interfaces
    return [
        bond for name, bond in device.lags.items() if name in interfaces and not interfaces[name].is_ovs_bond
    ]


def _late_bonds(device: Device) -> Iterator[ToolDoubt]:
    """Yield the bonds that ifupdown, which follows the ``auto`` lines, creates too late or never."""
    bonds = {bond.name for bond in _linux_bonds(device)}
    for name in device.start_classes:
        interface = device.network.interfaces.get(name)
        if interface is None:
            continue
        bonds -= {name, interface.master}  # A member with bond-master starts its bond.
        for lower in device.network.lower(interface):
            if lower.name in bonds:
                reason = (
                    f"ifupdown needs an auto line for {lower.name} before that of {name}, unlike ifupdown2"
                )
                yield ToolDoubt(lower.name, "auto", reason)


def _bond_doubts(bond: Port, tools: tuple[Tool, ...]) -> Iterator[ToolDoubt]:
    has_both_monitors = bond.settings.get("miimon") and "arp_interval" in bond.settings
    # ifupdown2 3.9 discards miimon even in the modes in which it ignores the ARP monitor.
    if has_both_monitors and tools != (Tool.IFUPDOWN2_3_0,):
        reason = f"{bond.name} sets both miimon and arp_interval, and may run neither monitor; remove one"
        yield ToolDoubt(bond.name, "arp_interval", reason, AssumptionCode.ARP_MONITOR)
    effective = {tool: effective_bond_options(bond, (tool,)) for tool in tools}
    for key, row in BOND_OPTIONS.items():
        value = bond.settings.get(key)
        if value is None or (key, value) == ("min_links", 1):  # A bond always needs one link.
            continue
        results = {tool: effective[tool].get(key, row.default or "empty") for tool in tools}
        yield from _disagreement(bond.name, key, results)
        for tool in tools:
            is_rejected = tool in row.sends_default and bond_mode(bond) not in row.modes
            if (is_rejected or str(value) != row.default) and (
                problem := _problem(tool, key, value, effective[tool])
            ):
                yield ToolDoubt(bond.name, key, f"{format_tools(tools)} {problem}")
                break


def _problem(tool: Tool, key: str, value: Value, effective: Settings) -> str:
    """Return the way in which a tool may fail to apply a bond option, or an empty string."""
    row = BOND_OPTIONS[key]
    is_new_value = key in effective and str(value) in row.unsupported_values.get(tool, ())
    if tool in row.uncompared or is_new_value:
        return f"may not support {key} {value}"
    lacks_target = key == "arp_interval" and "arp_ip_target" not in effective
    if tool in row.strict_tools and (key not in effective or lacks_target):
        return f"may not set up the bond correctly, because {key} does not suit its mode or link monitor"
    if tool in row.needs_multiple and effective.get(key, value) != value:
        return f"rejects the bond, because {key} is not a multiple of miimon"
    return ""


def _disagreement(interface: str, setting: str, values: Mapping[Tool, object]) -> Iterator[ToolDoubt]:
    groups = group_by(values, lambda tool: values[tool])
    if len(groups) > 1:
        results = ", but ".join(f"{value} with {format_tools(tools)}" for value, tools in groups.items())
        reason = (
            f"the {setting} setting of {interface} is {results}; name the host's tool with --network-tool"
        )
        yield ToolDoubt(interface, setting, reason, AssumptionCode.NETWORK_TOOL)
