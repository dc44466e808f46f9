"""Infer the settings that a NetworkManager keyfile may omit, and find the required settings that it lacks.

The rules are those of NetworkManager 1.42. It derives a missing ID and UUID from the name of the file.
"""

import re
from collections.abc import Iterator, Sequence

from ..syntax.ini import IniSection

ADDRESS_KEY = re.compile(r"^address(?:es)?\d*$")
ETHERNET = ("ethernet", "802-3-ethernet")
_TYPE_SECTIONS = ("bond", "bridge", "team", "vlan", "vrf", "vxlan", "ovs-bridge", "infiniband", *ETHERNET)
_NAMED_TYPES = frozenset({"bond", "bridge", "team", "vrf"})


def setting(file: Sequence[IniSection], name: str, *keys: str) -> str:
    """Return the value that the section ``name`` gives to one of some synonymous keys, or an empty string."""
    for section in reversed(file):
        for key in keys:
            if section.name == name and section.last(key):
                return section.last(key)
    return ""


def interface_name(file: Sequence[IniSection]) -> str:
    """Return the stated interface name. Old keyfiles store it in the type-specific section."""
    return next(filter(None, (section.last("interface-name") for section in file)), "")


def connection_type(file: Sequence[IniSection]) -> str:
    """Return the stated type of a profile, or else the type that its sections imply."""
    implied = {section.name for section in file if section.name in _TYPE_SECTIONS}
    return setting(file, "connection", "type") or (implied.pop() if len(implied) == 1 else "")


def controller(file: Sequence[IniSection]) -> str:
    """Return the name or the UUID of a port's controller, or an empty string."""
    return setting(file, "connection", "controller", "master")


def port_type(file: Sequence[IniSection]) -> str:
    """Return the stated type of a port's controller, or else the type that the sections imply."""
    names = {section.name for section in file}
    implied = next((kind for kind in ("bond", "bridge", "team") if f"{kind}-port" in names), "")
    return setting(file, "connection", "port-type", "slave-type") or implied


def missing_settings(file: Sequence[IniSection]) -> Iterator[str]:
    """Yield the names of the settings without which NetworkManager does not activate a profile."""
    kind = connection_type(file)
    if not kind:
        yield "connection.type"
    if kind in _NAMED_TYPES and not interface_name(file):
        yield "connection.interface-name"
    if controller(file) and not port_type(file) and not kind.startswith("ovs-"):
        yield "connection.slave-type"
    if setting(file, "connection", "port-type", "slave-type") and not controller(file):
        yield "connection.master"
    for name in ("ipv4", "ipv6"):  # The method has a default only if the whole section is missing.
        if any(section.name == name for section in file) and not setting(file, name, "method"):
            yield f"{name}.method"
    for section in file:
        if section.last("gateway") and not has_addresses(section):
            yield f"{section.name}.address1"


def foreign_sections(file: Sequence[IniSection]) -> Iterator[str]:
    """Yield the names of the sections that belong to another type of interface or port."""
    own = {connection_type(file), *ETHERNET}
    if controller(file):
        own.add(f"{port_type(file)}-port")
    for section in file:
        if section.name in {*_TYPE_SECTIONS, "bond-port", "bridge-port"} - own:
            yield section.name


def has_addresses(section: IniSection) -> bool:
    """Return whether the section of an address family has a static address."""
    return any(ADDRESS_KEY.match(entry.key) and entry.value for entry in section.entries)


def has_default_ipv4(file: Sequence[IniSection]) -> bool:
    """Return whether a profile uses DHCP because it has no ``[ipv4]`` section."""
    if any(section.name == "ipv4" for section in file):
        return False
    return not controller(file) and connection_type(file) in {*_TYPE_SECTIONS} - {"ovs-bridge"}


def matches_any_card(file: Sequence[IniSection]) -> bool:
    """Return whether an Ethernet profile leaves the choice of its card to NetworkManager."""
    has_match = any(section.name == "match" and section.entries for section in file)
    has_address = any(setting(file, name, "mac-address") for name in ETHERNET)
    return connection_type(file) in ETHERNET and not (interface_name(file) or has_match or has_address)
