"""Flattens the scenario settings of a switch to one value per setting, VLAN and port.

Switch-wide settings apply to each VLAN, as they do in the planner. Only explicit settings are included.
Everything else has the platform's default.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from _mcast.scenario.sections.queriers import MldQuerier, Querier
from _mcast.scenario.sections.switches import MldSettings, Switch, SwitchSettings
from _mcast.scenario.storm_control import EVERY_PORT

Value = bool | int | float | str
_IGNORED_KEYS = frozenset(
    {"profile", "emulated", "count", "vlans", "vlan_snooping", "name", "address", "mtu", "bond"}
    | {"ports", "acls", "acl_in", "acl_out", "state", "svi", "private", "lines", "mlag_peer", "vlan_aware"}
    | {"forward_firewall", "svi_unit", "stp"}
)
_HANDLED_SEPARATELY = frozenset({"snooping", "querier", "mld", "storm_control", "static_groups"})
_PORT_LISTS = ("router_ports", "fast_leave_ports", "no_unregistered_ports")


@dataclass(frozen=True, slots=True, kw_only=True)
class ScenarioSetting:
    """A single setting, identified by its scenario key, such as ``querier.version``.

    ``vlan`` is None for a switch-wide setting. ``port`` and ``group`` are set if the setting applies to a
    specific port or group. ``is_named`` is true if ``port`` is the name in the switch's configuration.
    """

    key: str
    vlan: int | None = None
    port: str = ""
    group: str = ""
    is_named: bool = False


Settings = dict[ScenarioSetting, Value]


def settings_of(switch: Switch, mtu: int | None = None) -> Settings:
    """Return the settings of a switch. ``mtu`` is the network-wide MTU, if it is set explicitly."""
    found: Settings = {}
    size = switch.mtu or mtu
    if size is not None:
        found[ScenarioSetting(key="mtu")] = size
    for name, port in switch.ports.items():
        if port.mtu is not None:
            found[ScenarioSetting(key="mtu", port=name)] = port.mtu
    if switch.vlans is None or switch.shares_querier:
        found |= _of_domain((switch,), None, is_one=switch.count is None)
        return found
    if switch.snooping is not None and not any(vlan.snooping is not None for vlan in switch.vlans.values()):
        found[ScenarioSetting(key="snooping")] = switch.snooping
    for number, vlan in switch.vlans.items():
        is_one = switch.count is None and (len(switch.vlans) == 1 or vlan.address is not None)
        found |= _of_domain((switch, vlan), number, is_one=is_one)
        if ScenarioSetting(key="snooping") in found:
            found.pop(ScenarioSetting(key="snooping", vlan=number), None)
    return found


def _of_domain(layers: tuple[SwitchSettings, ...], vlan: int | None, *, is_one: bool) -> Settings:
    """Return the effective settings of one VLAN. Per-VLAN settings override the switch-wide settings.

    ``is_one`` is true if the switch's IP address belongs to this VLAN.
    """
    found: Settings = {}
    for layer in layers:
        own = dict(_explicit_settings(layer, vlan))
        keys = {setting.key for setting in own}  # a port list replaces the inherited list
        found = {setting: value for setting, value in found.items() if setting.key not in keys} | own
    if found.get(ScenarioSetting(key="querier", vlan=vlan)) is not True:
        return {setting: value for setting, value in found.items() if not setting.key.startswith("querier.")}
    addresses = [str(address) for layer in layers if (address := getattr(layer, "address", None)) is not None]
    if is_one and addresses:
        found.setdefault(ScenarioSetting(key="querier.address", vlan=vlan), addresses[-1])
    return found


def _explicit_settings(layer: SwitchSettings, vlan: int | None) -> Iterator[tuple[ScenarioSetting, Value]]:
    """Yield the settings that are explicitly specified at one level, either switch-wide or for one VLAN."""
    if layer.snooping is not None:
        yield ScenarioSetting(key="snooping", vlan=vlan), layer.snooping
    yield from _querier(layer.querier, "querier", vlan)
    if layer.mld is not None:
        yield from _mld(layer.mld, vlan)
    for group, ports in (layer.static_groups or {}).items():
        for port in ports:
            yield ScenarioSetting(key="static_groups", vlan=vlan, port=port, group=str(group)), True
    if layer.storm_control is not None:
        for port, rate in (layer.storm_control or {EVERY_PORT: False}).items():
            name = "" if port == EVERY_PORT else port
            yield ScenarioSetting(key="storm_control", vlan=vlan, port=name), rate
    for key in sorted(layer.model_fields_set - _IGNORED_KEYS - _HANDLED_SEPARATELY):
        value = getattr(layer, key)
        if key in _PORT_LISTS:
            for port in value or ():
                yield ScenarioSetting(key=key, vlan=vlan, port=port), True
        elif value is not None:
            yield ScenarioSetting(key=key, vlan=vlan), _plain(value)


def _plain(value: object) -> Value:
    """Convert a value to a scalar. A tuple or mapping becomes a comma-separated list of its items or keys."""
    if isinstance(value, bool | int | float):
        return value
    return ", ".join(map(str, value)) if isinstance(value, dict | tuple) else str(value)


def _querier(
    querier: bool | Querier | MldQuerier | None, key: str, vlan: int | None
) -> Iterator[tuple[ScenarioSetting, Value]]:
    if querier is None:
        return
    yield ScenarioSetting(key=key, vlan=vlan), querier is not False
    if isinstance(querier, bool):
        return
    for name in sorted(querier.model_fields_set):
        value = getattr(querier, name)
        if value is not None:
            yield ScenarioSetting(key=f"{key}.{name}", vlan=vlan), _plain(value)


def _mld(layer: MldSettings, vlan: int | None) -> Iterator[tuple[ScenarioSetting, Value]]:
    if layer.snooping is not None:
        yield ScenarioSetting(key="mld.snooping", vlan=vlan), layer.snooping
    yield from _querier(layer.querier, "mld.querier", vlan)
    for key in sorted(layer.model_fields_set - {"snooping", "querier"}):
        if (value := getattr(layer, key)) is not None:
            yield ScenarioSetting(key=f"mld.{key}", vlan=vlan), _plain(value)
