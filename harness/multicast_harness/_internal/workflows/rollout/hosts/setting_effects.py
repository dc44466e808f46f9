"""The possible effects of the host settings that tracing a frame does not evaluate."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from multicast_harness._internal.ingest.configs.linux.links import DOWN, PEER_PORT
from multicast_harness._internal.site.devices import STANDARD_MTU

SWITCH_INDEPENDENT = frozenset({None, "active-backup", "balance-tlb", "balance-alb", "balance-slb"})
"""The bonding modes that work on ordinary switch ports. None stands for a port without a bond."""


@dataclass(frozen=True, slots=True)
class SettingEffect:
    """The possible effect of a setting, and a test for the old and new values with which it cannot occur."""

    risk: str = "this host setting is not evaluated"
    is_safe: Callable[[Any, Any], bool] = lambda _old, _new: False


_NO_RISK = SettingEffect("", lambda _old, _new: True)
_TRACED = ("mtu", "vlans", "pvid", "default_pvid", "other_addresses", "autostart", DOWN, PEER_PORT)
_TUNING = ("xmit_hash_policy", "lacp_rate", "primary", "resend_igmp", "max_age", "bond_mode")
EFFECTS: Mapping[str, SettingEffect] = {
    **dict.fromkeys((*_TRACED, *_TUNING), _NO_RISK),
    "miimon": SettingEffect(
        "without link monitoring, the bond keeps using a failed member", lambda _, new: new
    ),
    "min_links": SettingEffect(
        "the bond goes down if it has too few members", lambda old, new: (new or 0) <= (old or 1)
    ),
    "mode": SettingEffect(
        "the switch ports must match the new bonding mode", lambda old, new: {old, new} <= SWITCH_INDEPENDENT
    ),
    "stp": SettingEffect(
        "the bridge sends BPDUs, so a switch may block or disable its port", lambda _, new: not new
    ),
    "forward_delay": SettingEffect(
        "the ports of the bridge block for longer after link-up",
        lambda old, new: not (old and new and new > old),
    ),
    "snooping": SettingEffect(
        "the bridge may drop multicast if the VLAN has no querier", lambda _, new: not new
    ),
    "querier": SettingEffect("the querier election changes in VLANs that are not simulated"),
    "filters_vlans": SettingEffect("guests may use VLAN tags that the bridge no longer handles"),
    "bridge_mtu": SettingEffect(
        "ifupdown2 resets a bridge without an MTU to 1500", lambda old, new: new or (old or 0) <= STANDARD_MTU
    ),
}
"""The effect of each setting that the trace does not decide. A setting that is missing here is unverified."""
