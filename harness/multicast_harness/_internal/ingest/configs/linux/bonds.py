"""Bond settings, using the kernel's names and numeric values (Documentation/networking/bonding.rst)."""

from __future__ import annotations

import re
from ipaddress import IPv4Address

from multicast_harness._internal.ingest.configs.linux.bridge_settings import parse_unsigned
from multicast_harness._internal.site.devices import Settings, Value
from multicast_harness._internal.site.host_settings.defaults import is_default

_MODES = (
    "balance-rr",
    "active-backup",
    "balance-xor",
    "broadcast",
    "802.3ad",
    "balance-tlb",
    "balance-alb",
)
_RATES = {"0": "slow", "1": "fast"}
HASH_POLICIES = ("layer2", "layer3+4", "layer2+3", "encap2+3", "encap3+4", "vlan+srcmac")
_TIME = re.compile(r"(?P<number>\d{1,6}(?:\.\d+)?) ?(?P<unit>m?s|m?sec|)")
_TIMES = frozenset({"miimon", "updelay", "downdelay", "arp_interval", "peer_notif_delay"})
_NUMBERS = frozenset({"min_links", "resend_igmp", "num_grat_arp", "arp_missed_max", "lp_interval"})
_CHOICES = {
    "primary_reselect": ("always", "better", "failure"),
    "arp_validate": ("none", "active", "backup", "all", "filter", "filter_active", "filter_backup"),
    "arp_all_targets": ("any", "all"),
    "fail_over_mac": ("none", "active", "follow"),
    "ad_select": ("stable", "bandwidth", "count"),
}
"""The values of the enumerated options in the order of their numbers."""
_SYNONYMS = {"num_unsol_na": "num_grat_arp", "peer_notify_delay": "peer_notif_delay"}
FAILOVER_OPTIONS = frozenset({*_TIMES, *_NUMBERS, *_CHOICES, "arp_ip_target"})
"""The options that take effect when a member link fails or recovers."""
BRIEF_DELAY_MS = 500
"""The longest failover delay that counts as harmless. It is half the default token timeout of corosync 2."""


def bond_mode(text: str) -> str:
    """Return the name of a bonding mode.

    The mode 802.3ad is returned as ``lacp``, which is the name that the switch parsers use.
    """
    text = text.lower()
    mode = _MODES[int(text)] if text in {"0", "1", "2", "3", "4", "5", "6"} else text
    return "lacp" if mode == "802.3ad" else mode


def is_bond_mode(name: str) -> bool:
    """Return whether the kernel or Open vSwitch has a mode, given the name that ``bond_mode`` returns."""
    return name in {*_MODES, "lacp", "static", "balance-slb", "balance-tcp"}


def parse_bond_setting(settings: Settings, name: str, value: str) -> bool:
    """Store a bond setting. Return False if the setting is unknown or its value is invalid.

    The setting's name may use hyphens or underscores. Times are stored in milliseconds.
    """
    name, value = name.replace("-", "_"), value if name == "primary" else value.lower()
    name = _SYNONYMS.get(name, name)
    match name:
        case "mode":
            settings[name] = bond_mode(value)
        case "lacp_rate":
            settings[name] = _RATES.get(value, value)
        case "primary":
            settings[name] = value
        case "xmit_hash_policy":
            is_number = value in {"0", "1", "2", "3", "4", "5"}
            settings[name] = HASH_POLICIES[int(value)] if is_number else value
        case "arp_ip_target":
            return _add_arp_targets(settings, value)
        case _:
            return _parse_failover_option(settings, name, value)
    return True


def _parse_failover_option(settings: Settings, name: str, text: str) -> bool:
    """Store an option unless it has its default value. Return False if the name or value is invalid."""
    value: Value
    number, choices = parse_unsigned(text), _CHOICES.get(name, ())
    if name in _TIMES and (time := _TIME.fullmatch(text)):
        value = round(float(time["number"]) * (1000 if time["unit"] in {"s", "sec"} else 1))
    elif name in _NUMBERS and number is not None:
        value = number
    elif text in choices:
        value = text
    elif number is not None and number < len(choices):
        value = choices[number]
    else:
        return False
    settings[name] = value
    if name != "miimon" and is_default(
        name, value
    ):  # The default of miimon depends on the mode and the tool.
        del settings[name]
    return True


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
