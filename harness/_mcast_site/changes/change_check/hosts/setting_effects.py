"""The possible effects of the host settings that tracing a frame does not evaluate."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from _mcast_site.ingest.configs.linux.bonds import BRIEF_DELAY_MS
from _mcast_site.ingest.configs.linux.links import DOWN, PEER_PORT
from _mcast_site.model.devices import Device, Port
from _mcast_site.model.host_settings.defaults import resolve_bond
from _mcast_site.model.host_settings.table import BOND_OPTIONS, BRIDGE_OPTIONS, SafeChange

SWITCH_INDEPENDENT = frozenset({None, "active-backup", "balance-tlb", "balance-alb", "balance-slb"})
"""The bonding modes that work on ordinary switch ports. None stands for a port without a bond."""


@dataclass(frozen=True, slots=True)
class SettingEffect:
    """The possible effect of a setting, and a test for the old and new values with which it cannot occur."""

    risk: str = "this host setting is not evaluated"
    is_safe: Callable[[Any, Any], bool] = lambda _old, _new: False


_NO_RISK = SettingEffect("", lambda _old, _new: True)
STRUCTURAL = ("mtu", "vlans", "pvid", "default_pvid", "other_addresses", "autostart", DOWN, PEER_PORT)
"""The settings that take effect through the interfaces, VLANs and addresses of a host."""


def _is_not_slower(old_ms: int | None, new_ms: int | None) -> bool:
    """Compare two delays whose default is 0. A brief delay is safe even if it is longer than before."""
    old_ms, new_ms = old_ms or 0, new_ms or 0
    return new_ms <= old_ms or new_ms <= BRIEF_DELAY_MS


def _is_not_fewer(old: int | None, new: int | None) -> bool:
    """Compare two counts whose default is 1."""
    old_count = 1 if old is None else old
    new_count = 1 if new is None else new
    return new_count >= old_count


def _is_not_longer(old_s: float | None, new_s: float | None) -> bool:
    """Compare two spanning tree timers. A bridge without STP has no timers."""
    return old_s is None or new_s is None or new_s <= old_s


_IS_SAFE: Mapping[SafeChange, Callable[[Any, Any], bool]] = {
    SafeChange.NONE: lambda _old, _new: False,
    SafeChange.ANY: lambda _old, _new: True,
    SafeChange.FROM_DEFAULT: lambda old, _: old is None,
    SafeChange.OFF: lambda _, new: not new,
    SafeChange.NOT_SLOWER: _is_not_slower,
    SafeChange.NOT_SLOWER_NOR_OFF: lambda old, new: new and _is_not_slower(old, new),
    SafeChange.NOT_SOONER: lambda old, new: (new or 0) >= (old or 0) or old <= BRIEF_DELAY_MS,
    SafeChange.NOT_FEWER: _is_not_fewer,
    SafeChange.NOT_MORE: lambda old, new: (new or 0) <= (old or 1),
}
_BOND_RISK = "the bond reacts differently to a failure"

EFFECTS: Mapping[str, SettingEffect] = {
    **dict.fromkeys((*STRUCTURAL, "bond_mode"), _NO_RISK),
    **{key: SettingEffect(row.risk or _BOND_RISK, _IS_SAFE[row.safe]) for key, row in BOND_OPTIONS.items()},
    **{key: SettingEffect(row.risk, _IS_SAFE[row.safe]) for key, row in BRIDGE_OPTIONS.items() if row.risk},
    "mode": SettingEffect(
        "the switch ports must match the new bonding mode", lambda old, new: {old, new} <= SWITCH_INDEPENDENT
    ),
    "stp": SettingEffect(
        "the bridge sends BPDUs, so a switch may block or disable its port", lambda _, new: not new
    ),
    "forward_delay": SettingEffect("the ports of the bridge block for longer after link-up", _is_not_longer),
    "max_age": SettingEffect("the bridge needs longer to replace a silent link", _is_not_longer),
    "filters_vlans": SettingEffect("guests may use VLAN tags that the bridge no longer handles"),
}
"""The effect of each setting that the trace does not decide. A setting that is missing here is unverified."""
REMEDIES = {
    "miimon": f"set miimon to a value from 1 to {BRIEF_DELAY_MS}",
    "min_links": "keep the previous minimum number of links",
    "name": "keep the interface's name, or show a renamed card in its port's description or in an archive",
    "second default route": "remove the second gateway, or give it a higher metric",
    "master": "make the interface a port of only one bond or bridge",
}
"""The steps for the settings that can take a node's uplink down, whose acceptance is not advised."""


def fail_back_members(device: Device, bond: Port) -> set[str]:
    """Return the members that a bond uses again as soon as they have a carrier, without any negotiation."""
    if bond.bundling == "lacp" or "arp_interval" in resolve_bond(device, bond):
        return set()
    if bond.bundling != "active-backup":
        return set(bond.members)
    # An active-backup bond returns only to its primary member, unless it waits for the next failure.
    if bond.settings.get("primary_reselect") == "failure":
        return set()
    primary = str(bond.settings.get("primary"))
    return {primary} if primary in bond.members else set()
