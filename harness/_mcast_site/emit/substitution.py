"""Fills in command templates with scenario values, using upper-case placeholders for missing values.

Only numbers, addresses, and names that contain no special characters are substituted, so a value cannot break
a command.
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv4Network

from _mcast.net.wire.ethernet import multicast_mac
from .settings import ScenarioSetting, Value

_FIELD = re.compile(r"\{(\w+)\}")
_NUMBERED = re.compile(r"(?:.*:)?p\d+")
_NON_ALPHANUMERIC = re.compile(r"[^A-Z0-9]+")
_PLACEHOLDERS = {
    "vlan": ("VLAN-ID", "the ID of the cluster's VLAN"),
    "vlans": ("VLANS", "the VLANs that the trunk carried before the change"),
    "vlan_name": ("VLAN-NAME", "the name of the VLAN on the switch"),
    "unit": ("UNIT", "the number of the VLAN's routed interface"),
    "address": ("ADDRESS", "an unused address in the VLAN's subnet, to use as the source of queries"),
    "address6": ("ADDRESS6", "a link-local address to use as the source of queries"),
    "mask": ("MASK", "the subnet mask of the VLAN"),
    "prefix": ("LENGTH", "the prefix length of the VLAN's subnet"),
    "port": ("PORT", "the name of the port on the switch; repeat the command for each affected port"),
    "interface": ("INTERFACE", "the interface connected to the cluster network"),
    "bond": ("BOND", "the bond's name, such as bond0"),
    "bridge": ("BRIDGE", "the bridge's name, such as vmbr0"),
    "limit": (
        "LIMIT",
        "the rate limit in this platform's unit; the scenario specifies it in packets per second",
    ),
    "limit_before": ("PREVIOUS-LIMIT", "the rate limit that was configured before the change"),
    "version": ("VERSION", "the previous version setting"),
}
GENERAL_FIELDS = frozenset(_PLACEHOLDERS)
"""The fields that any command template may use.

If the value of such a field is unknown, an upper-case placeholder is substituted.
"""
ANY_ADDRESS = ""
"""The marker value for a querier that needs a source address but can use any address."""
_VLAN_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]*")
_SAFE_NAME = re.compile(r"(?:[A-Za-z-]+ )?[A-Za-z0-9][A-Za-z0-9_./:-]*")
"""Matches a port name that is safe to insert into a command.

One space is allowed, because some platforms put a space between the port type and the port number.
"""
_ACL_NAME = re.compile(r"[A-Za-z0-9_(\[<*+@-][A-Za-z0-9_./:,()\[\]<>=*+@#%&~^-]*")
"""Matches an ACL name that a switch reads as one word. Such a name never reaches a shell."""
_TEXT = re.compile(r"[A-Za-z0-9 _.:/,-]+")


@dataclass(frozen=True, slots=True, kw_only=True)
class TemplateValues:
    """The values to substitute into the command templates of a configuration step, keyed by template field.

    ``meaning`` explains the upper-case placeholders that stand in for unknown values.
    """

    values: Mapping[str, str]
    meaning: Mapping[str, str] = field(default_factory=dict)

    def fill(self, text: str) -> str:
        """Return a template with its fields filled in."""
        return _FIELD.sub(lambda match: self._value(match[1]), text)

    def _value(self, name: str) -> str:
        return self.values[name] if name in self.values else _PLACEHOLDERS[name][0]

    def explain_placeholders(self, texts: Iterable[str]) -> dict[str, str]:
        """Return the upper-case placeholders that these templates will contain, each with its explanation."""
        names = dict.fromkeys(name for text in texts for name in _FIELD.findall(text))
        unknown = dict(_PLACEHOLDERS[name] for name in names if name not in self.values)
        return unknown | {
            self.values[name]: self.meaning[name]
            for name in names
            if name in self.meaning and name in self.values
        }


def fill_placeholders(text: str) -> str:
    """Return explanatory text with each template field replaced by its upper-case placeholder."""
    return TemplateValues(values={}).fill(text)


def quote_name(name: str) -> str:
    """Return a name for use in a sentence, quoted and escaped if it contains unusual characters."""
    return name if _TEXT.fullmatch(name) else ascii(name)


def is_safe_name(name: str) -> bool:
    """Return whether a port name can be inserted into a command unchanged."""
    return _SAFE_NAME.fullmatch(name) is not None


def is_safe_acl_name(name: str) -> bool:
    """Return whether an ACL name can be inserted into a switch command unchanged."""
    return _ACL_NAME.fullmatch(name) is not None


def is_port_number(name: str) -> bool:
    """Return whether a port is identified by its number, such as ``p3``, rather than by its neighbour."""
    return _NUMBERED.fullmatch(name) is not None


def template_fields(text: str) -> set[str]:
    """Return the names of the fields in a template."""
    return set(_FIELD.findall(text))


def template_values(
    setting: ScenarioSetting,
    value: Value | None = None,
    *,
    address: str = "",
    subnet: IPv4Network | None = None,
    vlan_name: str = "",
    mtu_header: int = 0,
    bridge: str = "",
    unit: int | None = None,
) -> TemplateValues:
    """Return the command template values for one switch setting.

    ``address`` is the querier's IP address. ``subnet`` and ``vlan_name`` are the subnet and name of the VLAN,
    if known. ``mtu_header`` is the number of bytes to add to an MTU, because scenarios specify the size of
    the IP packet. ``bridge`` is the interface name of a Linux bridge on its host, if known. ``unit`` is the
    number of the VLAN's routed interface. If there is none, a new interface is numbered after the VLAN.
    """
    found: dict[str, str] = {}
    meaning: dict[str, str] = {}
    if setting.vlan is not None:
        found |= {"vlan": str(setting.vlan), "vlan_name": f"VLAN-{setting.vlan}"}
        found["unit"] = str(setting.vlan if unit is None else unit)
        if _VLAN_NAME.fullmatch(vlan_name):
            found["vlan_name"] = vlan_name
        else:
            meaning["vlan_name"] = f"the name of VLAN {setting.vlan} on the switch"
    if bridge:
        found["bridge"] = bridge
    if setting.is_named and is_safe_name(setting.port):
        found["port"] = setting.port
    elif setting.port:
        found["port"], meaning["port"] = _port(setting.port)
    if setting.group:
        found |= {"group": setting.group, "mac": _mac(setting.group)}
    if address:
        found["address"] = address
    if subnet is not None:
        found |= {"mask": str(subnet.netmask), "prefix": str(subnet.prefixlen)}
        if not address:
            found["address"] = _PLACEHOLDERS["address"][0]
            meaning["address"] = f"an unused address in {subnet}, to use as the source of queries"
    if value is not None and not isinstance(value, bool):
        found |= _numbers(setting.key, value, mtu_header)
    return TemplateValues(values=found, meaning=meaning)


def _numbers(key: str, value: Value, mtu_header: int) -> dict[str, str]:  # noqa: PLR0911  one per key
    match key:
        case "querier.version" | "newest_version":
            return {"version": str(value)}
        case "querier.query_interval" | "querier.max_response":
            seconds = float(value)
            return {"seconds": f"{max(1, round(seconds))}", "hundredths": f"{round(seconds * 100)}"}
        case "mtu":
            return {"mtu": str(int(value) + mtu_header)}
        case "querier.address":
            return {} if value == ANY_ADDRESS else {"address": str(value)}
        case "storm_control" if value == 0:  # Zero is the same in every unit.
            return {"limit": "0"}
        case "trunk":
            return {"vlans": str(value)}
        case _:
            return {}


def _port(name: str) -> tuple[str, str]:
    """Return a placeholder and its explanation for a port identified by its number or its neighbour."""
    word = f"PORT-{_NON_ALPHANUMERIC.sub('-', name.upper()).strip('-')}"
    shown = quote_name(name)
    if is_port_number(name):
        return word, f"the port named {shown} in the scenario"
    return word, f"the port connected to {shown}"


def _mac(group: str) -> str:
    """Return the MAC address of an IPv4 group (RFC 1112 section 6.4). IPv6 groups are returned as is."""
    return group if ":" in group else multicast_mac(IPv4Address(group)).hex(":")
