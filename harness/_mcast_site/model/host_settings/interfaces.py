"""The state in which a host's configuration leaves an interface, in the vocabulary of iproute2.

A lab builds its links from this state, a runbook derives its commands and checks from it, and the file editor
verifies its edits against it.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from ..attachments import OVS, FrameTracer
from ..devices import STANDARD_MTU, Bridge, Device, Port, Settings, State
from ..hosts import OVS_INTERNAL, HostRoute
from . import options
from .defaults import bond_mode, resolve_bond, resolve_bridge, resolve_port, resolve_settings
from .options import translate

_SET_BY_COMMANDS = frozenset(
    {"mtu", "other_addresses", "autostart", *options.BRIDGE, *options.BOND}
).difference(options.ARP_MONITOR)
"""The settings that a runbook can change with ``ip``."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ActiveInterface:
    """An interface that the configuration brings up. The defaults describe an unconfigured card.

    ``options`` and ``port_options`` hold the values that differ from the kernel's defaults. ``columns`` holds
    the values of Open vSwitch by table and column, and ``other`` holds the settings that only the host's
    network tool changes.
    """

    name: str
    kind: str = ""
    parent: str = ""
    vlan: int | None = None
    master: str = ""
    mtu: int = STANDARD_MTU
    has_own_mtu: bool = False
    addresses: tuple[str, ...] = ()
    routes: tuple[HostRoute, ...] = ()
    options: Mapping[str, str] = field(default_factory=dict)
    flags: Mapping[str, str] = field(default_factory=dict)
    port_options: Mapping[str, str] = field(default_factory=dict)
    columns: Mapping[tuple[str, str], str] = field(default_factory=dict)
    other: Mapping[str, object] = field(default_factory=dict)
    is_ovs: bool = False
    """Whether Open vSwitch creates the interface."""
    is_declared: bool = False
    """Whether the interface has a stanza or a file, and is not only named by another interface."""

    @property
    def is_virtual(self) -> bool:
        """Whether ``ip link delete`` removes the interface."""
        return bool(self.kind) and not self.is_ovs


def resolve_interface(tracer: FrameTracer, name: str) -> ActiveInterface:
    """Return the state of one interface, without its addresses and routes."""
    stored, device = tracer.interfaces[name], tracer.device
    settings = resolve_settings(device, name)
    interface = ActiveInterface(
        name=name,
        kind=stored.kind,
        master="" if stored.master in tracer.down else stored.master,
        mtu=tracer.mtu(name),
        has_own_mtu=stored.mtu is not None,
        flags=translate(settings, options.FLAGS),
        other=_settings_without_command(device, name, settings),
        is_ovs=stored.is_ovs_bond or stored.kind == OVS_INTERNAL,
        is_declared=stored.addresses is not None,
    )
    if stored.kind == "vlan":
        interface = replace(interface, parent=stored.parent, vlan=stored.vlan)
    if name in device.bridges:
        interface = _as_bridge(interface, device.bridges[name])
    elif stored.kind == "bond" and not stored.is_ovs_bond:
        interface = replace(interface, options=bond_options(device, device.lags[name]))
    if interface.master in device.bridges:
        interface = _as_bridge_port(interface, device, device.bridges[interface.master])
    return interface


def _settings_without_command(device: Device, name: str, settings: Settings) -> dict[str, object]:
    """Return the settings of an interface for which a runbook has no ``ip`` command."""
    other: dict[str, object] = {key: settings[key] for key in settings.keys() - _SET_BY_COMMANDS}
    declared_addresses = device.network.interfaces[name].addresses
    if declared_addresses and "dhcp" in declared_addresses:
        other["dhcp"] = True
    if name in device.tunnels:
        other["tunnel"] = device.tunnels[name]
    port = device.lags.get(name) or device.ports.get(name)
    if port is not None and port.mode in {"access", "trunk"}:
        other["vlans"] = port.vlan, port.native, port.allowed
    return other


def _as_bridge(interface: ActiveInterface, bridge: Bridge) -> ActiveInterface:
    """Add the database columns of an Open vSwitch bridge, or the options of a Linux bridge."""
    if bridge.kind == OVS:
        columns = {("Bridge", key): value for key, value in ovs_bridge_columns(bridge).items()}
        return replace(interface, is_ovs=True, columns=columns)
    return replace(interface, options=bridge_options(bridge))


def _as_bridge_port(interface: ActiveInterface, device: Device, bridge: Bridge) -> ActiveInterface:
    if bridge.kind == OVS:
        values = ovs_port_columns(device, bridge, interface.name)
        return replace(interface, columns={("Port", key): value for key, value in values.items()})
    return replace(interface, port_options=port_options(bridge, interface.name))


def bond_options(device: Device, bond: Port) -> dict[str, str]:
    """Return the mode of a Linux bond, and the options that the kernel accepts together."""
    settings = resolve_bond(device, bond)
    values = translate(settings, options.BOND)
    values["mode"] = "802.3ad" if bond.bundling == "lacp" else bond_mode(bond)
    if settings.get("primary") not in bond.members:
        values.pop("primary", None)
    return values


def bridge_options(bridge: Bridge) -> dict[str, str]:
    """Return the options of a Linux bridge that differ from the kernel's defaults."""
    values = translate(resolve_bridge(bridge), options.BRIDGE)
    if bridge.snooping.is_on is False:
        values["mcast_snooping"] = "0"
    if bridge.querier.is_on or bridge.querier is State.WITHOUT_EFFECT:
        values["mcast_querier"] = "1"
    if bridge.vlan_aware:
        values["vlan_filtering"] = "1"
    return values


def port_options(bridge: Bridge, name: str) -> dict[str, str]:
    """Return the options of a port of a Linux bridge that differ from the kernel's defaults."""
    return translate(resolve_port(bridge, name), options.BRIDGE_PORT)


def ovs_bridge_columns(bridge: Bridge) -> dict[str, str]:
    """Return the columns of a bridge of Open vSwitch, without those of the spanning tree."""
    settings = {**resolve_bridge(bridge), "snooping": bool(bridge.snooping.is_on)}
    return translate(settings, options.OVS_BRIDGE)


def ovs_port_columns(device: Device, bridge: Bridge, name: str) -> dict[str, str]:
    """Return the columns of a port of Open vSwitch, without those of the spanning tree."""
    columns = translate(resolve_port(bridge, name), options.OVS_PORT)
    bond_or_port = device.lags.get(name) or device.ports.get(name)
    if bond_or_port is not None:
        columns |= _vlan_columns(bond_or_port)
    if device.network.interfaces[name].is_ovs_bond:
        columns |= _bond_columns(device, device.lags[name])
    return columns


def _vlan_columns(port: Port) -> dict[str, str]:
    if port.mode == "access":
        return {"tag": str(port.vlan)}
    if port.mode != "trunk":
        return {}
    columns = {}
    if port.native is not None:
        columns["tag"] = str(port.native)
    # The model lists only the native VLAN for a trunk that carries all VLANs.
    if port.allowed != str(port.native):
        columns["trunks"] = port.allowed
    return columns


def _bond_columns(device: Device, bond: Port) -> dict[str, str]:
    implied: Settings = {"bond_mode": bond.bundling}
    if bond.bundling == "lacp":
        implied = {"lacp": "active", "bond_mode": "balance-tcp"}
    return translate(implied | resolve_bond(device, bond), options.OVS_BOND)
