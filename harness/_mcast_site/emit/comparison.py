"""Compare the settings of two switches, to test whether commands have the intended effect."""

from collections.abc import Collection

from _mcast.scenario.sections.switches import Switch
from ..model.changes import SettingKey
from ..model.devices import STANDARD_MTU
from ..model.port_flags import PORT_FLAGS
from .settings import settings_of

UNTAGGED_VLAN, ALLOWED = "untagged VLAN", "allowed"
_PORT_KEYS = (
    "mode",
    "state",
    "lacp",
    "lacp_rate",
    "portfast",
    "acl_in",
    "acl_out",
    *(flag.key for flag in PORT_FLAGS),
)


def comparable_settings(switch: Switch, vlans: Collection[int], mtu: int | None) -> dict[SettingKey, object]:
    """Return the settings of a switch in a form that does not depend on their notation.

    Only the membership of the ports in ``vlans`` is listed. ``mtu`` is the MTU of the network.
    """
    found: dict[SettingKey, object] = {}
    for setting, value in settings_of(switch).items():
        if setting.key not in {"mtu", "refused_groups"}:  # These are compared for each port.
            name = f"{setting.key} {setting.group}".strip()
            found[SettingKey(name, setting.vlan, setting.port)] = value
    for number, vlan in (switch.vlans or {}).items():
        found[SettingKey("state", number)] = vlan.state
        found[SettingKey("svi", number)] = vlan.svi
    found[SettingKey("stp")] = switch.stp
    for name, entries in switch.acls.items():
        found[SettingKey(f"acl {name}")] = tuple(entry.model_copy(update={"line": ""}) for entry in entries)
    for name, port in switch.ports.items():
        for key in _PORT_KEYS:
            found[SettingKey(key, port=name)] = getattr(port, key)
        found[SettingKey("refused_groups", port=name)] = switch.groups_refused_on(name)
        found[SettingKey("mtu", port=name)] = port.mtu or switch.mtu or mtu or STANDARD_MTU
        is_trunk = port.mode == "trunk"
        found[SettingKey(UNTAGGED_VLAN, port=name)] = port.native if is_trunk else port.vlan
        for number in vlans:
            found[SettingKey(ALLOWED, number, name)] = is_trunk and port.allows(number)
    return found


def changed_values(
    old: dict[SettingKey, object], new: dict[SettingKey, object]
) -> tuple[tuple[SettingKey, object], ...]:
    """Return the new value of each setting that differs. The value of a removed setting is None."""
    return tuple((key, new.get(key)) for key in {**old, **new} if old.get(key) != new.get(key))
