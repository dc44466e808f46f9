"""Generate the configuration commands for all switches in a network.

The starting state is either the platforms' default settings or the settings of another scenario.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from ipaddress import IPv4Network
from itertools import chain

from _mcast.plan.topology.numbering import device_names
from _mcast.scenario.profiles import Profile, load
from _mcast.scenario.sections.network import Link, Network
from _mcast.scenario.sections.switches import Switch
from ..model.changes import SettingKey
from . import data
from .changes import Defaults, is_verified_default, profile_defaults
from .comparison import changed_values, comparable_settings
from .model import ChangeKind, Platform
from .port_steps import port_steps
from .real_names import bridge_name, with_port_names
from .settings import ScenarioSetting, Settings, Value, settings_of
from .steps import Steps, describe_setting, steps_between

_PREPARATIONS = frozenset({ChangeKind.VLAN_SNOOPING_ON, ChangeKind.SNOOPING_OFF})
"""The kinds of configuration step that must be applied before changes to other devices.

A querier that is enabled on another device would otherwise stop the affected switches from flooding
multicast.
"""
_PORT = re.compile(r":[^:]*$")
_VLAN = re.compile(r"\.\d+$")
_Port = tuple[str, str, str]
"""A switch port's VLAN assignment, as a tuple of (connected device, switch, VLAN)."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DeviceCommands:
    """The configuration commands for one device or for several identical devices.

    ``platform`` is None if there are no command templates for the device. ``shipped`` lists the settings that
    match the platform defaults and need no command. ``names`` holds the known VLAN names.
    """

    devices: tuple[str, ...]
    title: str
    platform: Platform | None
    steps: Steps
    shipped: tuple[str, ...] = ()
    names: Mapping[int, str] = field(default_factory=dict)
    bridge: str = ""
    """The name of a Linux bridge on its host, if known."""
    units: Mapping[int, int] = field(default_factory=dict)
    """The number of the routed interface of each VLAN that has one."""
    intended: tuple[tuple[SettingKey, object], ...] = ()
    """The changed settings of a switch, with their new values."""

    @property
    def device(self) -> str:
        """The device name.

        Several devices appear as a range (``sw1 to sw3``) if possible, or else as a list.
        """
        stem = self.devices[0].rstrip("0123456789")
        number = self.devices[0].removeprefix(stem)
        row = [f"{stem}{int(number) + at}" for at in range(len(self.devices))] if number else []
        if len(row) > 1 and row == list(self.devices):
            return f"{row[0]} to {row[-1]}"
        return ", ".join(self.devices)


def commands_from_defaults(
    network: Network, only: str = "", platform: str = ""
) -> tuple[DeviceCommands, ...]:
    """Return the commands that take switches from their platform defaults to the scenario's settings.

    ``only`` selects a single switch. ``platform`` overrides the platform whose commands are used.
    """
    return tuple(
        _emitted(network, name, switch, data.platform(platform) if platform else None)
        for _, name, switch in network.switch_entries()
        if not only or only == name or only in device_names(name, switch.count)
    )


def switch_names(network: Network) -> tuple[str, ...]:
    """Return the names of all switches and bridges in a network.

    A definition with a ``count`` contributes both its own name (sw) and the names that it expands to (sw1,
    sw2).
    """
    names = ((name, *device_names(name, switch.count)) for _, name, switch in network.switch_entries())
    return tuple(dict.fromkeys(chain.from_iterable(names)))


def commands_for_changes(
    before: Network, after: Network, other: str = "", profiles: Mapping[str, Profile] | None = None
) -> tuple[DeviceCommands, ...]:
    """Return the commands for the differences between two networks that have the same switches.

    ``other`` names the fallback platform for switches whose profile has no command templates. ``profiles``
    holds the scenario's custom profiles. A measured profile uses the templates of its platform.
    """
    others = data.platform(other) if other else None
    found: list[DeviceCommands] = []
    for section, name, switch in after.switch_entries():
        old, custom = getattr(before, section)[name], (profiles or {}).get(switch.profile)
        part = _changed_switch(before, after, name, old, switch, other=others, custom=custom)
        found += [part] if part is not None else []
    found = sorted(found, key=lambda part: not any(step.kind in _PREPARATIONS for step in part.steps.steps))
    for name, router in after.routers.items():
        if router != before.routers[name]:
            steps = Steps(
                steps=(),
                without=("change the querier settings manually; there are no command templates for routers",),
            )
            found.append(DeviceCommands(devices=(name,), title="a router", platform=None, steps=steps))
    for device, texts in moved_ports(before, after).items():
        steps = Steps(steps=(), without=texts)
        found.append(DeviceCommands(devices=(device,), title="ports", platform=None, steps=steps))
    return tuple(found)


# --- one switch ---------------------------------------------------------------------------------------------


def _changed_switch(
    before: Network,
    after: Network,
    name: str,
    old: Switch,
    new: Switch,
    *,
    other: Platform | None,
    custom: Profile | None,
) -> DeviceCommands | None:
    """Return the commands for one switch, or None if it does not change."""
    if old.vlan_snooping is None and new.vlan_snooping is None and not new.shares_querier:
        old = old.model_copy(update={"vlan_snooping": True})  # the commands for one VLAN enable the option
    is_split = old.lacks_vlan_snooping and new.vlan_snooping is True
    compared = new.model_copy(update={"vlan_snooping": False}) if is_split else new
    then, now = _all_settings(before, name, old), _all_settings(after, name, compared)
    now |= {ScenarioSetting(key="vlan_snooping"): True} if is_split else {}
    _complete_mtus(then, now, before, after)
    _keep_addresses(then, now, old)
    own = _platform_of(old, "" if custom is None else custom.platform)
    platform = own or other
    ports = port_steps(platform, old, new)
    if then == now and not (ports.steps or ports.without):
        return None
    defaults = {} if own is None else profile_defaults(custom or load(old.profile))
    part = _part(name, compared, platform, then, now, after, defaults=defaults, running=old)
    steps = Steps(steps=(*ports.steps, *part.steps.steps), without=(*ports.without, *part.steps.without))
    vlans = {*(old.vlans or ()), *(new.vlans or ())}
    intended = changed_values(
        comparable_settings(old, vlans, before.mtu), comparable_settings(new, vlans, after.mtu)
    )
    return replace(part, steps=steps, intended=intended)


def _emitted(network: Network, name: str, switch: Switch, other: Platform | None) -> DeviceCommands:
    wanted = _all_settings(network, name, switch)
    platform = other or _platform_of(switch)
    defaults = _factory_defaults(switch, platform)
    shipped = {
        setting: value for setting, value in wanted.items() if is_verified_default(setting, wanted, defaults)
    }
    rest = {setting: value for setting, value in wanted.items() if setting not in shipped}
    part = _part(name, switch, platform, {}, rest, network, defaults=defaults)
    return replace(
        part, shipped=tuple(describe_setting(setting, value) for setting, value in shipped.items())
    )


def _part(
    name: str,
    switch: Switch,
    platform: Platform | None,
    before: Settings,
    after: Settings,
    network: Network,
    *,
    defaults: Defaults,
    running: Switch | None = None,
) -> DeviceCommands:
    devices = device_names(name, switch.count)
    if platform is None:
        reason = f'profile "{switch.profile}" has no command templates; use --syntax to select a platform'
        steps = Steps(steps=(), without=(reason,) if after or before else ())
        return DeviceCommands(devices=devices, title=switch.profile, platform=None, steps=steps)
    if platform.mtu_on_members:
        before = _move_mtus_to_members(before, switch)
        after = _move_mtus_to_members(after, switch)
    vlans = switch.vlans or {}
    names = {number: vlan.name for number, vlan in vlans.items() if vlan.name is not None}
    units = {number: number for number in vlans if running is not None and _has_address(running, number)}
    units |= {number: vlan.svi_unit for number, vlan in vlans.items() if vlan.svi_unit is not None}
    steps = steps_between(
        platform,
        with_port_names(before, network, name, switch),
        with_port_names(after, network, name, switch),
        vlans=() if switch.shares_querier else tuple(vlans),
        names=names,
        subnet=_subnet(network) if len(vlans) <= 1 else None,
        bridge=bridge_name(network, name),
        defaults=defaults,
        units=units,
    )
    return DeviceCommands(
        devices=devices,
        title=platform.title,
        platform=platform,
        steps=steps,
        names=names,
        bridge=bridge_name(network, name),
        units=units,
    )


def _has_address(switch: Switch, number: int) -> bool:
    """Return whether a switch has an address in a VLAN, which a running querier implies."""
    layers = (switch, (switch.vlans or {}).get(number, switch))
    return any(layer.address is not None or layer.querier for layer in layers)


def _platform_of(switch: Switch, profile: str = "") -> Platform | None:
    return data.platform_for_profile(
        profile or switch.profile, vlans=bool(switch.vlans) and not switch.shares_querier
    )


def _subnet(network: Network) -> IPv4Network | None:
    """Return the network's subnet if the scenario sets it explicitly, or None otherwise.

    An explicitly set subnet is taken to be the real subnet of the cluster's VLAN.
    """
    return network.subnet if "subnet" in network.model_fields_set else None


def _factory_defaults(switch: Switch, platform: Platform | None) -> Defaults:
    """Return the defaults of the switch's profile.

    If the platform was selected separately, return that platform's defaults. They count as unverified,
    because the profile suggests that the switch differs from them.
    """
    if platform is None:
        return {}
    if platform is _platform_of(switch):
        return profile_defaults(load(switch.profile))
    defaults = profile_defaults(load(platform.profiles[0]))
    return {key: replace(default, verified=False) for key, default in defaults.items()}


# --- link settings ------------------------------------------------------------------------------------------


def _all_settings(network: Network, name: str, switch: Switch) -> Settings:
    """Return the settings of a switch, including the settings of the links connected to the switch."""
    found = settings_of(switch, network.mtu if "mtu" in network.model_fields_set else None)
    own = device_names(name, switch.count)
    for node, entry in network.nodes.items():
        if entry.port_mtu is not None and any(_device(place) in own for place in entry.on):
            found[ScenarioSetting(key="mtu", port=node)] = entry.port_mtu
    for link in network.links if isinstance(network.links, tuple) else ():
        if isinstance(link, Link):
            found |= dict(_of_link(link, own))
    return _with_host_router_ports(found, network)


def _with_host_router_ports(settings: Settings, network: Network) -> Settings:
    """Distinguish a bridge's own host among its router ports, because the host has no bridge port.

    The host is the node from whose address the bridge sends its queries.
    """
    found: Settings = {}
    for setting, value in settings.items():
        node = network.nodes.get(setting.port) if setting.key == "router_ports" else None
        source = settings.get(ScenarioSetting(key="querier.address", vlan=setting.vlan))
        if node is not None and node.address is not None and str(node.address).partition("/")[0] == source:
            found[ScenarioSetting(key="host_router_port", vlan=setting.vlan)] = value
        else:
            found[setting] = value
    return found


def _of_link(link: Link, own: tuple[str, ...]) -> Iterator[tuple[ScenarioSetting, Value]]:
    for at, (here, there) in enumerate((link.between, link.between[::-1])):
        if _device(here) not in own:
            continue
        if link.vlans is not None:
            yield ScenarioSetting(key="trunk", port=there), ",".join(map(str, link.vlans))
        if link.mtu is not None:
            yield ScenarioSetting(key="mtu", port=there), link.mtu[at]


def _device(place: str) -> str:
    """Return the switch name in a reference such as ``sw1:p3`` or ``sw1.20``."""
    return _VLAN.sub("", _PORT.sub("", place))


def _keep_addresses(before: Settings, after: Settings, old: Switch) -> None:
    """Treat the switch's existing address in a VLAN as the old address of a new querier.

    The commands then neither set that address again nor remove it when they are undone.
    """
    addresses = [(None, old.address), *((number, vlan.address) for number, vlan in (old.vlans or {}).items())]
    for number, address in addresses:
        setting = ScenarioSetting(key="querier.address", vlan=number)
        if address is not None and setting in after:
            before.setdefault(setting, str(address))


def _move_mtus_to_members(settings: Settings, switch: Switch) -> Settings:
    """Return the settings with the MTU of each LAG on those members that have no MTU of their own."""
    moved = dict(settings)
    for name, port in switch.ports.items():
        of_lag = ScenarioSetting(key="mtu", port=name)
        if port.members and of_lag in moved:
            mtu = moved.pop(of_lag)
            for member in port.members:
                moved.setdefault(ScenarioSetting(key="mtu", port=member), mtu)
    return moved


def _complete_mtus(before: Settings, after: Settings, old: Network, new: Network) -> None:
    """Fill in the inherited MTU of ports whose MTU is set explicitly in only one of two networks.

    The old and new MTUs of each port can then be compared.
    """
    ports = [setting for setting in {**before, **after} if setting.key == "mtu" and setting.port]
    for settings, network in ((before, old), (after, new)):
        for port in ports:
            settings.setdefault(port, settings.get(ScenarioSetting(key="mtu"), network.mtu))


# Describes port VLAN changes in prose, because a scenario does not specify how a port is configured.


def moved_ports(before: Network, after: Network) -> dict[str, tuple[str, ...]]:
    """Return instructions for moving the ports of nodes and bridges to their new VLANs, keyed by switch."""
    known = set(_ports(before))
    found: dict[str, tuple[str, ...]] = {}
    for name, switch, vlan in dict.fromkeys(_ports(after)):
        if (name, switch, vlan) not in known:
            text = (
                f"move the port connected to {name} into VLAN {vlan}; if the port is a trunk, "
                "add this VLAN to it"
            )
            found[switch] = (*found.get(switch, ()), text)
    return found


def _ports(network: Network) -> Iterator[_Port]:
    for name, node in network.nodes.items():
        for switch in node.on if node.bond is None else node.bond.on:
            if node.vlan is not None:
                yield name, switch.partition(":")[0], str(node.vlan)
    for link in network.links if isinstance(network.links, tuple) else ():
        if isinstance(link, Link) and link.vlan is not None:
            for switch, other in (link.between, link.between[::-1]):
                if (found := network.switches.get(switch)) is not None and found.vlans:
                    yield other, switch, str(link.vlan)
    for _, name, switch_with_bond in network.switch_entries():
        if switch_with_bond.bond is None:
            continue
        for end in switch_with_bond.bond.on:
            switch, _, vlan = end.partition(":")[0].rpartition(".")
            if vlan.isdecimal():
                yield name, switch, vlan
