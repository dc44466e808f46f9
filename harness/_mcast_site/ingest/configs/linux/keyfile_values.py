"""The notation of values in a NetworkManager keyfile, which is stricter than that of nmcli.

The rules are those of NetworkManager 1.42. It reads a number with a leading zero as octal. It replaces other
invalid values with the default, or rejects the whole profile.
"""

import re
from ipaddress import IPv4Address, IPv6Address

from _mcast.net.addresses import try_parse
from _mcast_site.model.host_settings.table import BOND_MODES, BOND_OPTIONS, ValueType
from .bridge_settings import parse_boolean

_BOOLEANS = frozenset({"true", "false", "1", "0"})
_BOOLEAN_DEFAULTS = {
    **dict.fromkeys(("autoconnect", "may-fail", "stp", "multicast-snooping"), True),
    **dict.fromkeys(("never-default", "vlan-filtering", "mcast-snooping-enable"), False),
    **dict.fromkeys(("multicast-querier", "multicast-query-use-ifaddr"), False),
}
_NUMBER = r"0|[1-9]\d{0,8}"
_VLAN = r"(?:[1-9]\d{0,2}|[1-3]\d{3}|40[0-8]\d|409[0-4])"
_HEX = r"[\da-fA-F:.]"
_MAX_NUMBERS = {"vlan.id": 4094, "bridge.vlan-default-pvid": 4094, "vxlan.id": (1 << 24) - 1}
_FOREIGN_BRIDGE_KEY = re.compile(
    r"(?!(?:stp|priority|forward-delay|(?:hello|ageing)-time|max-age|vlans|interface-name"
    r"|(?:multicast|vlan|group|mac)-[a-z-]+)$)[\w-]+"
)
_VALUES = {
    r"connection\.uuid": r"(?=.{36}$)(?:[\da-fA-F]*-){4}[\da-fA-F]*|[\da-fA-F]{40}",
    r"ipv4\.method": "auto|manual|link-local|shared|disabled",
    # A missing prefix length has a default that differs between tools, and a netmask is read as a gateway.
    r"ipv4\.(?:address(?:es)?|routes?)\d*": r"(?:[\d.]+/\d+(?:,[\d.]*){0,2}(?:;|$))*",
    r"ipv6\.(?:address(?:es)?|routes?)\d*": rf"(?:[\da-fA-F]*:{_HEX}*/\d+(?:,{_HEX}*){{0,2}}(?:;|$))*",
    r"bridge(?:-port)?\.vlans": rf"(?: *{_VLAN}(?:-{_VLAN})?(?: +(?:pvid|untagged))*(?:,|$))*",
    r"ipv[46]\.route-metric": f"{_NUMBER}|-1",
    r"(?:(?:802-3-)?ethernet|infiniband)\.mtu|v(?:x)?lan\.id|bridge\.vlan-default-pvid": _NUMBER,
    r"bridge\.multicast-[a-z-]+-(?:interval|count)": _NUMBER,
    r"bridge\.multicast-hash-max": "|".join(str(1 << exponent) for exponent in range(32)),
    r"bridge\.multicast-router": "auto|disabled|enabled",
    r"bridge\.forward-delay": r"[02-9]|[12]\d|30",
    r"bridge\.max-age": r"[06-9]|[1-3]\d|40",
    r"bridge\.vlan-protocol|vlan\.protocol": r"802\.1(?:Q|ad)",
    r"bond\.mode": "|".join(("[0-6]", *BOND_MODES)).replace("lacp", r"802\.3ad"),
}
"""The valid values of the settings that the parser would otherwise accept in the notation of other tools."""
_DOMAIN = r"[a-zA-Z\d][a-zA-Z\d.-]{0,62}"
_SAFE_VALUES = {
    r"connection\.(?:timestamp|auth-retries|autoconnect-retries|wait-[\w-]+)": r"-1|\d{1,10}",
    r"connection\.autoconnect-priority": r"-?\d{1,3}",
    r"connection\.(?:lldp|mdns|llmnr|dns-over-tls|autoconnect-(?:slaves|ports))": "-1|[0-2]",
    r"ipv6\.ip6-privacy": "-1|[0-2]",
    r"ipv6\.addr-gen-mode": "[0-3]|eui64|stable-privacy|default(?:-or-eui64)?",
    r"connection\.(?:metered|multi-connect|gateway-ping-timeout)|ipv[46]\.route-table": "[0-2]",
    r"connection\.(?:permissions|secondaries)|(?:802-3-)?ethernet\.mac-address-blacklist": "",
    r"ipv[46]\.(?:may-fail|never-default|ignore-auto-(?:dns|routes)|dhcp-send-hostname)": r"\w*",
    r"ipv[46]\.(?:route-metric|dns-priority|(?:dhcp|ra)-timeout)": r"-?\d{1,9}",
    r"ipv[46]\.dns-search": rf"(?:~?(?:{_DOMAIN}|\.)(?:;|$))*",
    r"ipv[46]\.dns-options": r"(?:[a-z\d:-]+(?:;|$))*",
    r"ipv[46]\.dhcp-iaid": "mac|perm-mac|ifname|stable",
    r"ipv4\.dhcp-client-id": "mac|perm-mac|duid|stable",
    r"ipv6\.dhcp-duid": "lease|ll|llt|stable-(?:ll|llt|uuid)",
    r"ipv[46]\.dhcp-hostname": _DOMAIN,
    r"ipv[46]\.route\d+_options": r"table=\d{1,9}|onlink=true",
    r"(?:802-3-)?ethernet\.(?:wake-on-lan|speed|accept-all-mac-addresses)": "-1|0|1|64|32768",
    r"(?:802-3-)?ethernet\.auto-negotiate|bridge\.vlan-stats-enabled|bridge-port\.hairpin-mode": r"\w*",
    r"ethtool\.coalesce-adaptive-[rt]x": "[01]",
    r"ethtool\.(?:ring|coalesce|channels)-[\w-]+": _NUMBER,
    r"ethtool\.feature-\w+": "true|false",
    r"vlan\.(?:in|e)gress-priority-map": r"(?:[0-7]:[0-7](?:;|$))*",
    r"vlan\.flags|bridge\.group-forward-mask|bond-port\.(?:queue-id|prio)": "[01]",
    r"(?:vlan\.|bridge\.vlan-)protocol": r"802\.1Q",
    r"user\.[\w-]+(?:\.[\w-]+)+": r"[\w .-]*",
}
"""The values with which NetworkManager is known to load a profile, for the settings that are not modelled."""
_ADDRESS_TYPES = {"ipv4": IPv4Address, "ipv6": IPv6Address}
_TRIMMED_KEYS = "|".join((*_BOOLEAN_DEFAULTS, "id", "mtu", "timestamp", "route-metric"))
"""The keys whose meaning does not depend on trailing blanks."""
_TRAILING_BLANKS = re.compile(rf"^([ \t]*(?!(?:{_TRIMMED_KEYS}) ?=)[\w.-]+ ?=.*\S)[ \t]+$", re.MULTILINE)


def mark_trailing_blanks(text: str) -> str:
    """Spell out the blanks after a value in a saved keyfile, because they are part of the value."""
    return _TRAILING_BLANKS.sub(r"\1[U+0020]", text) if "[connection]" in text else text


def is_safe(section: str, key: str, value: str) -> bool:
    """Return whether NetworkManager is known to accept the value of a setting that is not modelled."""
    if section in _ADDRESS_TYPES and key in {"dns", "gateway"}:
        addresses = filter(None, value.split(";")) if key == "dns" else [value]
        return all(_is_address(section, address) for address in addresses)
    for names, values in _SAFE_VALUES.items():
        if re.fullmatch(names, f"{section}.{key}"):
            return re.fullmatch(values, value) is not None
    return False


def _is_address(section: str, text: str) -> bool:
    return try_parse(_ADDRESS_TYPES[section], text) is not None and "%" not in text


def is_ignored_boolean(key: str, value: str) -> bool:
    """Return whether a boolean keeps its default, because its value is a word such as ``yes``."""
    return key in _BOOLEAN_DEFAULTS and value not in _BOOLEANS


def states_default(key: str, value: str) -> bool:
    """Return whether the value of a boolean is empty or means its default, in any notation."""
    return not value or parse_boolean(value) is _BOOLEAN_DEFAULTS[key]


def is_invalid(section: str, key: str, value: str) -> bool:
    """Return whether NetworkManager may ignore or misread a setting, or reject the profile because of it."""
    name = f"{section}.{key}"
    for names, values in _VALUES.items():
        if re.fullmatch(names, name):
            if not re.fullmatch(values, value):
                return True
            return name in _MAX_NUMBERS and int(value) > _MAX_NUMBERS[name]
    if section == "bond":
        return _is_invalid_bond_option(key, value)
    return section == "bridge" and _FOREIGN_BRIDGE_KEY.fullmatch(key) is not None


def _is_invalid_bond_option(key: str, value: str) -> bool:
    """Return whether a bond option differs from the kernel's notation, which has no units or capitals."""
    row = BOND_OPTIONS.get("num_grat_arp" if key == "num_unsol_na" else key)
    if row is None:
        return key == "peer_notify_delay" or key.replace("-", "_") in BOND_OPTIONS
    if row.type is ValueType.ADDRESSES:
        return not re.fullmatch(r"[\d.,]*", value)
    return not (row.type is ValueType.INTERFACE or value in row.choices or re.fullmatch(_NUMBER, value))
