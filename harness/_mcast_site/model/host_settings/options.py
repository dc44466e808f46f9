"""Translate the stored settings of a host's interfaces into iproute2 options and Open vSwitch columns.

Each table maps the name of a setting in the site model to the tool's keyword. A replica ignores a setting
that is missing from these tables, and ``host_coverage`` reports a change to it.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping

from ..devices import Value
from .table import BRIDGE_OPTIONS, PORT_OPTIONS, ValueType

Translation = Mapping[str, tuple[str, Callable[[Value], str]]]
"""The keyword of each setting, and the function that formats its value."""


def _number(value: Value) -> str:
    return str(int(value))


def _centiseconds(value: Value) -> str:
    return str(round(float(value) * 100))


def _on_or_off(value: Value) -> str:
    return "on" if value else "off"


def _router_type(value: Value) -> str:
    return str(BRIDGE_OPTIONS["router"].choices.index(str(value)))


def _column_value(value: Value) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def _negated(value: Value) -> str:
    return _column_value(not value)


def _other_config(*keys: str) -> Translation:
    return {key: (f"other_config:{key}", _column_value) for key in keys}


_FORMATS = {ValueType.SECONDS: _centiseconds, ValueType.CHOICE: _router_type}
BRIDGE: Translation = {
    key: (row.keyword, _FORMATS.get(row.type, _number)) for key, row in BRIDGE_OPTIONS.items()
}
_NOT_PER_VLAN = ("query_use_ifaddr", "vlan_snooping", "router", "hash_max")
BRIDGE_VLAN: Translation = {
    **{key: entry for key, entry in BRIDGE.items() if key not in _NOT_PER_VLAN},
    "version": BRIDGE["igmp_version"],
    "interval": BRIDGE["query_interval"],
}
BRIDGE_PORT: Translation = {
    key: (row.keyword, _FORMATS.get(row.type, _on_or_off)) for key, row in PORT_OPTIONS.items()
}
BOND_DELAYS = ("updelay", "downdelay")
"""The kernel accepts these options only if miimon is set."""
ARP_MONITOR = ("arp_interval", "arp_ip_target", "arp_validate")
"""The kernel accepts these options only if miimon is not set."""
BOND: Translation = {
    key: (key, str)
    for key in (
        "miimon",
        *BOND_DELAYS,
        *ARP_MONITOR,
        "xmit_hash_policy",
        "min_links",
        "resend_igmp",
        "lacp_rate",
        "primary",
    )
}
FLAGS: Translation = {key: (key, _on_or_off) for key in ("multicast", "allmulticast")}

OVS_BRIDGE: Translation = {
    "snooping": ("mcast_snooping_enable", _column_value),
    "flood_unknown": ("other_config:mcast-snooping-disable-flood-unregistered", _negated),
    "membership_interval": ("other_config:mcast-snooping-aging-time", _number),
    "hash_max": ("other_config:mcast-snooping-table-size", _number),
}
OVS_PORT: Translation = {
    "vlan_mode": ("vlan_mode", str),
    "lacp": ("lacp", str),
    "flood_all": ("other_config:mcast-snooping-flood", _column_value),
    "flood_reports": ("other_config:mcast-snooping-flood-reports", _column_value),
}
OVS_BOND: Translation = {
    **{key: (key, str) for key in ("lacp", "bond_mode", "bond_updelay", "bond_downdelay")},
    "lacp_rate": ("other_config:lacp-time", str),
    "primary": ("other_config:bond-primary", str),
    **_other_config("lacp-fallback-ab"),
}
RSTP_BRIDGE: Translation = {
    "rstp": ("rstp_enable", _column_value),
    **_other_config("rstp-priority", "rstp-forward-delay", "rstp-max-age"),
    **_other_config("rstp-transmit-hold-count", "rstp-ageing-time"),
}
RSTP_PORT: Translation = {
    **_other_config("rstp-enable", "rstp-path-cost", "rstp-port-priority", "rstp-port-num"),
    **_other_config("rstp-port-admin-edge", "rstp-port-auto-edge", "rstp-port-mcheck"),
}


def translate(settings: Mapping[str, Value], translation: Translation) -> dict[str, str]:
    """Return the keywords and values of those settings that a translation contains."""
    translated = {}
    for name, value in settings.items():
        if name in translation:
            keyword, format_value = translation[name]
            translated[keyword] = format_value(value)
    return translated
