"""Parser for the options of a stanza in /etc/network/interfaces.

The options are documented in bridge-utils-interfaces(5), in ifupdown2's ifupdown-addons-interfaces(5), and by
ifenslave, vlan and openvswitch-switch. Option names may use hyphens or underscores.
"""

import re
from dataclasses import dataclass, field

from _mcast_site.model.host_settings.table import BRIDGE_OPTIONS, PORT_OPTIONS
from _mcast_site.model.host_settings.tools import Tool
from ..base.line_coverage import LineStatus
from .bridge_settings import parse_boolean, parse_bridge_setting, parse_port_setting, parse_unsigned
from .decisions import used_if
from .links import OVS, LinkKind, LinuxHost, LinuxLink
from .ovs_settings import parse_assignments, parse_vsctl_command
from .shared_rules import bond_option, bridge_option, mac_address, tunnel_setting

_HARMLESS = re.compile(
    r"dns-[\w-]+|gateway|metric|network|broadcast|hostname|client|vendor|leasetime|leasehours|accept-ra|autoconf"
    r"|privext|dad-(?:attempts|interval)|address-purge|arp-accept|ip6?-forward|mpls-enable"
    r"|(?:gro|lro|gso|tso|ufo|tx|rx)-offload|offload-(?:gro|lro|gso|tso|ufo|tx|rx|sg)|ethernet-wol"
    r"|bridge-(?:waitport|maxwait|vlan-stats|always-up)|(?:bridge|ovs)-ports-condone-regex"
)
"""Matches the ifupdown options that do not affect cluster traffic.

These are DNS, the default route, DHCP identifiers, offloads, counters, and boot delays.
"""
_DEFAULT_VALUE = re.compile(
    r"(?:bridge-)?vlan-protocol=802\.1q|link-down=no|link-type=veth|scope=global"
    r"|bridge-(?:learning|unicast-flood|broadcast-flood|allow-untagged)=(?:on|yes)"
    r"|bridge-(?:arp-nd-suppress|disable-mac-learning)=(?:off|no|0)"
)
_SINGLE_VALUED = re.compile(r"mtu|bond-(?!slaves|ports|arp-ip-target).*|bridge-(?:stp|mcsnoop|mcquerier)")
_OVS_TYPES = {"OVSBridge": LinkKind.BRIDGE, "OVSBond": LinkKind.BOND, "OVSPort": None, "OVSIntPort": None}
_BRIDGE = {
    **{row.ifupdown: row.keyword for row in BRIDGE_OPTIONS.values() if row.ifupdown},
    "hashel": "hash_elasticity",
    "mcstats": "stats",
}
"""Maps ifupdown2's bridge options to the names of the corresponding bridge settings.

The option names are listed without the ``bridge-`` prefix. Options that specify times use seconds.
"""
_PORT = {row.ifupdown: row.keyword for row in PORT_OPTIONS.values() if row.ifupdown}
_VXLAN = {
    "vxlan-local-tunnelip": "local",
    "vxlan-remoteip": "remote",
    "vxlan-svcnodeip": "remote",
    "vxlan-mcastgrp": "group",
    "vxlan-physdev": "over",
}


_MAX_LENGTH = 4000
"""The maximum length, in characters, of a tunnel's list of remote endpoints.

The limit allows a few hundred endpoints.
"""
_SPAN = re.compile(r"\[?(?<![\d.])(?P<first>\d{1,5})-(?P<last>\d{1,5})\]?")
_PATTERN = re.compile(r"[*?|(\\^$]")
_MAX_RANGE = 4096


@dataclass(slots=True, kw_only=True)
class Stanza:
    """An ``iface`` or ``vlan`` stanza in /etc/network/interfaces.

    ``bare`` holds an address without a prefix length, whose netmask may follow on a later line.
    """

    link: LinuxLink
    vlan: int | None = None
    bare: str = ""
    mask: str = ""
    method: str = ""
    ovs_type: str = ""
    metric: str = ""
    first_values: dict[str, str] = field(default_factory=dict)


def can_affect_traffic(key: str) -> bool:
    """Return whether an ifupdown option can affect cluster traffic.

    Unknown options are assumed to affect it.
    """
    return not _HARMLESS.fullmatch(_plain(key))


def is_multicast_option(key: str) -> bool:
    """Return whether an option is a bridge multicast setting. bridge-utils-interfaces(5) defines no such
    options.
    """
    name = _plain(key).removeprefix("bridge-")
    return _plain(key).startswith("bridge-") and (name in _BRIDGE or name in _PORT)


def parse_option(host: LinuxHost, stanza: Stanza, key: str, value: str) -> LineStatus:
    """Parse one option line of an interface stanza, and return the line's coverage status."""
    name, link = _plain(key), stanza.link
    if stanza.vlan is not None:
        return used_if(name == "bridge-igmp-querier-src" and _querier_source(host, f"{stanza.vlan}={value}"))
    if _SINGLE_VALUED.fullmatch(name) and stanza.first_values.setdefault(name, value) != value:
        host.device.tooling.repeated_options.append((link.name, name))
    if name == "metric":
        stanza.metric = value
    if not can_affect_traffic(name) or _DEFAULT_VALUE.fullmatch(f"{name}={value.lower()}"):
        return LineStatus.WITHOUT_INFLUENCE
    if name.startswith("bridge-"):
        return _bridge_option(host, link, name.removeprefix("bridge-"), value)
    if name.startswith("bond-") or name == "slaves":
        return _bond_option(host, link, name.removeprefix("bond-"), value)
    if name.startswith("ovs-"):
        return _ovs_option(host, stanza, name.removeprefix("ovs-"), value)
    return _interface_option(host, stanza, name, value) or _virtual_option(host, link, name, value)


def _plain(key: str) -> str:
    return key.lower().replace("_", "-")


# --- interfaces and addresses -------------------------------------------------------------------------------


def _interface_option(host: LinuxHost, stanza: Stanza, name: str, value: str) -> LineStatus | None:
    """Parse an option that any interface can have. Return None for all other options."""
    link, status = stanza.link, LineStatus.USED
    match name:
        case "address":
            status = used_if(_address(host, stanza, value))
        case "netmask":
            _netmask(host, stanza, value)
        case "mtu":
            link.mtu = parse_unsigned(value)
            status = used_if(link.mtu is not None)
        case "vrf":
            link.vrf = value
        case "hwaddress":
            status = mac_address(host)
        case "link-speed" | "link-duplex" | "link-autoneg" | "link-fec":
            status = host.decision.matters_on_change("link negotiation is not modelled")
        case "alias":
            link.description = value.strip('"')
            status = LineStatus.WITHOUT_INFLUENCE
        case _:
            return None
    return status


def _address(host: LinuxHost, stanza: Stanza, value: str) -> bool:
    text = value.split(maxsplit=1)[0] if value else ""
    host.add_address(stanza.link, text, stanza.mask, needs_prefix=stanza.link.name != "lo")
    stanza.bare = "" if "/" in text else text
    if stanza.method in {"manual", "dhcp"}:
        host.decision.doubt(f"ifupdown ignores addresses with the {stanza.method} method")
    return text == value


def _netmask(host: LinuxHost, stanza: Stanza, value: str) -> None:
    """Apply a ``netmask`` option to the address that precedes it in the stanza.

    If no address precedes the option, the netmask applies to the next address.
    """
    if stanza.bare:
        stanza.link.addresses.pop()
        host.add_address(stanza.link, stanza.bare, value)
    stanza.bare, stanza.mask = "", value


# --- bridges ------------------------------------------------------------------------------------------------


def _bridge_option(host: LinuxHost, link: LinuxLink, name: str, value: str) -> LineStatus:
    if name in _BRIDGE:
        link.kind = LinkKind.BRIDGE
        return used_if(parse_bridge_setting(link.bridge, _BRIDGE[name], value, in_seconds=True))
    if name in _PORT:
        return used_if(_port(host, link, _PORT[name], value))
    if name == "ports":
        return used_if(_members(host, link, value, LinkKind.BRIDGE))
    if name == "mcqv4src":
        return used_if(_querier_source(host, value))
    if name == "hw":
        return mac_address(host)
    return _bridge_vlans(host, link, name, value) or bridge_option(host, link, name, value)


def _bridge_vlans(host: LinuxHost, link: LinuxLink, name: str, value: str) -> LineStatus | None:
    """Parse a VLAN option of a bridge or a port. Return None for all other options."""
    is_stored = True
    match name:
        case "vlan-aware":
            on = parse_boolean(value)
            link.kind, link.vlan_aware = LinkKind.BRIDGE, bool(on)
            is_stored = on is not None
        case "vids" | "trunk":
            link.vlan_lists.extend(value.replace(",", " ").split())
        case "pvid":
            link.pvid = parse_unsigned(value)
            is_stored = link.pvid is not None
        case "access":
            link.access = parse_unsigned(value)
            is_stored = link.access is not None
        case "port-vids":
            for port, vids in _pairs(value):
                host.link(port).vlan_lists = [vids]
        case "port-pvids":
            for port, vid in _pairs(value):
                host.link(port).pvid = parse_unsigned(vid)
                is_stored &= vid.isdecimal()
        case _:
            return None
    return used_if(is_stored)


def _members(host: LinuxHost, link: LinuxLink, value: str, kind: LinkKind) -> bool:
    names = port_names(host, value)
    link.kind = kind
    link.members.update(dict.fromkeys(names or ()))
    link.tells_members &= names is not None
    host.decision.interfaces.update(dict.fromkeys(names or ()))
    host.decision.is_host_wide |= names is None
    return names is not None


def _port(host: LinuxHost, link: LinuxLink, name: str, value: str) -> bool:
    """Parse a port option, given as ``PORT=VALUE ...`` on a bridge or as a plain value on a port."""
    if "=" not in value:
        return parse_port_setting(link.port, name, value)
    taken = [parse_port_setting(host.link(port).port, name, setting) for port, setting in _pairs(value)]
    return all(taken)


def _querier_source(host: LinuxHost, value: str) -> bool:
    """Parse a list of ``VLAN=ADDRESS`` pairs, which set the source address for queries in each VLAN."""
    found = [(parse_unsigned(vlan), source) for vlan, source in _pairs(value)]
    for vlan, source in found:
        if vlan is not None:
            host.device.named.add(vlan)
            host.device.querier.of(vlan).settings["address"] = source
    return all(vlan is not None for vlan, _ in found)


def _pairs(value: str) -> list[tuple[str, str]]:
    return [(name, setting) for name, _, setting in (word.partition("=") for word in value.split())]


# --- bonds, VLANs, VXLANs -----------------------------------------------------------------------------------


def _bond_option(host: LinuxHost, link: LinuxLink, name: str, value: str) -> LineStatus:
    if name in {"slaves", "ports"}:
        return used_if(_members(host, link, value, LinkKind.BOND))
    if name == "master":
        if value and value != "none":
            host.join(value, link.name, LinkKind.BOND)
        return used_if(bool(value))
    if name == "primary-reselect" and value in {"1", "2"}:
        host.decision.doubt_if(
            lambda: host.device.tooling.candidates != (Tool.IFUPDOWN,),
            "ifupdown2 ignores a number here; use better or failure",
        )
    status = bond_option(link, name, value)
    if status is LineStatus.USED:
        link.kind = LinkKind.BOND
        host.expect_kind(link, LinkKind.BOND)
    return status


def _virtual_option(host: LinuxHost, link: LinuxLink, name: str, value: str) -> LineStatus:
    """Parse an option of a VLAN interface, a VXLAN tunnel, a veth pair or a VRF."""
    match name:
        case "vlan-raw-device":
            link.over = value
            reason = "the VLAN ID of this interface is unknown"
            host.decision.doubt_if(lambda: link.kind is LinkKind.PLAIN, reason)
        case "vlan-id":
            link.kind, link.vlan = LinkKind.VLAN, parse_unsigned(value)
            return used_if(link.vlan is not None)
        case "vxlan-id":
            link.kind = LinkKind.VXLAN
            return tunnel_setting(link, "vni", value)
        case _ if name in _VXLAN:
            return _of_tunnel(link, _VXLAN[name], value)
        case "veth-peer-name" if value:
            link.peer, host.link(value).peer = value, link.name
        case "vrf-table":
            link.kind = LinkKind.VRF
        case _:
            return LineStatus.NOT_UNDERSTOOD
    return LineStatus.USED


def _of_tunnel(link: LinuxLink, name: str, value: str) -> LineStatus:
    """Store a VXLAN tunnel option.

    Remote endpoints accumulate, so they may be listed on one line or on several lines.
    """
    link.kind = LinkKind.VXLAN
    remote = link.tunnel.remote if link.tunnel else ""
    if len(remote) > _MAX_LENGTH:
        return LineStatus.NOT_UNDERSTOOD
    before = [remote] if name == "remote" and remote else []
    return tunnel_setting(link, name, ", ".join((*before, *value.split())))


# --- Open vSwitch -------------------------------------------------------------------------------------------


def _ovs_option(host: LinuxHost, stanza: Stanza, name: str, value: str) -> LineStatus:
    link = stanza.link
    match name:
        case "type":
            is_stored = _ovs_type(host, stanza, value)
        case "bridge":
            is_stored = _ovs_bridge(host, stanza, value)
        case "ports":
            link.ovs_ports += value.split()
            is_stored = _members(host, link, value, LinkKind.BRIDGE)
        case "bonds":
            is_stored = _members(host, link, value, LinkKind.BOND)
        case "mtu":
            link.mtu = parse_unsigned(value)
            is_stored = link.mtu is not None
        case "options" | "extra":
            return _ovs_arguments(host, link, name, value)
        case _:
            is_stored = False
    return used_if(is_stored)


def _ovs_arguments(host: LinuxHost, link: LinuxLink, name: str, value: str) -> LineStatus:
    """Parse the commands of ``ovs_extra``, or the columns that ``ovs_options`` sets for a bridge or port."""
    words = value.replace("${IFACE}", link.name).replace("$IFACE", link.name).replace('"', "").split()
    if name == "extra":
        return parse_vsctl_command(host, words)
    return parse_assignments(link, words, is_bridge=link.kind is LinkKind.BRIDGE)


def _ovs_type(host: LinuxHost, stanza: Stanza, value: str) -> bool:
    if value == "OVSBridge":
        stanza.link.kind = LinkKind.BRIDGE
        stanza.link.as_ovs()
    elif value == "OVSBond":
        stanza.link.kind, stanza.link.software = LinkKind.BOND, OVS
    elif value == "OVSPort":
        host.decision.doubt_if(
            lambda: bool(stanza.link.addresses), "an address requires the type OVSIntPort instead"
        )
    stanza.link.is_internal = value == "OVSIntPort"
    stanza.ovs_type = value
    host.expect_kind(stanza.link, _OVS_TYPES.get(value))
    return value in _OVS_TYPES


def _ovs_bridge(host: LinuxHost, stanza: Stanza, value: str) -> bool:
    if value:
        host.join(value, stanza.link.name, LinkKind.BRIDGE)
        bridge = host.link(value)
        bridge.as_ovs()
        host.decision.doubt_if(
            lambda: _is_orphaned(stanza, bridge),
            "this port needs an ovs_type, and an entry in the ovs_ports of its bridge",
        )
    return bool(value)


def _is_orphaned(stanza: Stanza, bridge: LinuxLink) -> bool:
    """Return whether a bond, or a port with an address, may not be attached to its Open vSwitch bridge."""
    is_unlisted = bridge.is_declared and stanza.link.name not in bridge.ovs_ports
    return bool(stanza.link.addresses or stanza.link.members) and (is_unlisted or not stanza.ovs_type)


# Expansion of ifupdown interface lists, which contain names or patterns such as ``glob swp1-4.100``.


def port_names(host: LinuxHost, value: str) -> list[str] | None:
    """Return the names in an interface list, or None if a pattern cannot be expanded."""
    found: list[str] = []
    is_glob = False
    for word in value.split():
        if word in {"none", "glob"}:
            is_glob = word == "glob"
        elif word in {"regex", "all", "noregex"} or _PATTERN.search(word):
            return None
        elif is_glob and (span := _SPAN.search(word)) is not None:
            numbers = range(int(span["first"]), int(span["last"]) + 1)
            host.spare_names -= len(numbers)
            if len(numbers) > _MAX_RANGE or host.spare_names < 0:
                return None
            found.extend(f"{word[: span.start()]}{number}{word[span.end() :]}" for number in numbers)
        else:
            found.append(word)
    return found
