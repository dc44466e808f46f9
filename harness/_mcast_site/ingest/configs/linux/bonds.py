"""Bond settings, using the kernel's names and numeric values (Documentation/networking/bonding.rst)."""

import re
from ipaddress import IPv4Address

from _mcast_site.model.devices import Settings, Value
from _mcast_site.model.host_settings.defaults import is_default
from _mcast_site.model.host_settings.table import BOND_MODES, BOND_OPTIONS, Option, ValueType
from .bridge_settings import parse_unsigned

_TIME = re.compile(r"(?P<number>\d{1,6}(?:\.\d+)?) ?(?P<unit>m?s|m?sec|)")
_SYNONYMS = {"num_unsol_na": "num_grat_arp", "peer_notify_delay": "peer_notif_delay"}
_ALWAYS_STORED = frozenset({"miimon", "lacp_rate", "xmit_hash_policy"})
"""The options whose default can depend on the mode, the tool or the distribution."""
BRIEF_DELAY_MS = 500
"""The longest failover delay that counts as harmless. It is half the default token timeout of corosync 2."""


def bond_mode(text: str) -> str:
    """Return the name of a bonding mode.

    The mode 802.3ad is returned as ``lacp``, which is the name that the switch parsers use.
    """
    text = text.lower()
    mode = BOND_MODES[int(text)] if text in {"0", "1", "2", "3", "4", "5", "6"} else text
    return "lacp" if mode == "802.3ad" else mode


def is_bond_mode(name: str) -> bool:
    """Return whether the kernel or Open vSwitch has a mode, given the name that ``bond_mode`` returns."""
    return name in {*BOND_MODES, "static", "balance-slb", "balance-tcp"}


def parse_bond_setting(settings: Settings, name: str, value: str) -> bool:
    """Store a bond setting. Return False if the setting is unknown or its value is invalid.

    The setting's name may use hyphens or underscores. Times are stored in milliseconds.
    """
    name, value = name.replace("-", "_"), value if name == "primary" else value.lower()
    name = _SYNONYMS.get(name, name)
    if name == "mode":
        settings[name] = bond_mode(value)
        return True
    row = BOND_OPTIONS.get(name)
    if row is None:
        return False
    if row.type is ValueType.ADDRESSES:
        return _add_arp_targets(settings, value)
    parsed = _parse_value(row, value)
    if parsed is None and name == "xmit_hash_policy":
        parsed = value  # No policy affects delivery, and the change check reports a new invalid value.
    if parsed is None:
        return False
    settings[name] = parsed
    if name not in _ALWAYS_STORED and not row.sends_default and is_default(name, parsed):
        del settings[name]
    return True


def _parse_value(row: Option, text: str) -> Value | None:
    """Parse the value of an option. Return None if it is invalid."""
    number = parse_unsigned(text)
    if row.type is ValueType.MILLISECONDS and (time := _TIME.fullmatch(text)):
        return round(float(time["number"]) * (1000 if time["unit"] in {"s", "sec"} else 1))
    if row.type is ValueType.NUMBER:
        return number if row.maximum is None or (number or 0) <= row.maximum else None
    if row.type is ValueType.INTERFACE or text in row.choices:
        return text
    return row.choices[number] if number is not None and number < len(row.choices) else None


def _add_arp_targets(settings: Settings, text: str) -> bool:
    """Add addresses to the ARP monitor's targets. A plus sign before an address is the notation of sysfs."""
    targets = set(str(settings.get("arp_ip_target", "")).split(",")) - {""}
    for word in text.replace(",", " ").split():
        try:
            targets.add(str(IPv4Address(word.removeprefix("+"))))
        except ValueError:
            return False
    if targets:
        settings["arp_ip_target"] = ",".join(sorted(targets))
    return True
