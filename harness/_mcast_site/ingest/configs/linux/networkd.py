"""Parser for input that contains one or more systemd-networkd .netdev and .network files.

The syntax follows systemd.netdev(5) and systemd.network(5). ``[Bridge]`` configures the bridge in a .netdev
file and a port in a .network file. Each file starts with ``[NetDev]`` or ``[Match]``.
"""

from collections.abc import Sequence
from fnmatch import fnmatchcase

from _mcast_site.ingest.outputs.base.text import Line, split_before
from _mcast_site.model.devices import StaticGroupEntry
from _mcast_site.model.host_settings.table import BOND_OPTIONS, BRIDGE_OPTIONS, PORT_OPTIONS
from _mcast_site.model.host_settings.tools import Tool
from ..base.line_coverage import LineStatus, worst_status
from ..syntax.ini import Entry, IniSection, sections
from .bridge_settings import parse_boolean, parse_bridge_setting, parse_port_setting, parse_unsigned
from .decisions import UNKNOWN_INTERFACE, Decision, used_if
from .links import KINDS, LinkKind, LinuxHost, LinuxLink
from .option_effects import rule_for
from .shared_rules import bridge_option, bridge_setting, mac_address, named_bond_option, route, tunnel_setting
from .static_routes import DEFAULT, add_route

_BRIDGE = {row.networkd: row.keyword for row in BRIDGE_OPTIONS.values() if row.networkd}
_BRIDGE["IGMPVersion"] = _BRIDGE["MulticastIGMPVersion"]
_PORT = {row.networkd: row.keyword for row in PORT_OPTIONS.values()}
_BOND = {"Mode": "mode", **{row.networkd: key for key, row in BOND_OPTIONS.items() if row.networkd}}
_VXLAN = {"VNI": "vni", "Id": "vni", "Local": "local", "Remote": "remote", "Group": "group"}
_ITEM_KEYS = {
    "Route": "Destination",
    "Address": "Address",
    "IPv6Prefix": "Prefix",
    "DHCPServerStaticLease": "MACAddress",
}
"""The keys that tell repeated sections apart."""
_SHADOWED = "networkd applies only the first file that matches an interface, but the files were merged"
_MAX_SUBJECTS = 64
_MATCH_KEYS = frozenset(
    {"Name", "MACAddress", "PermanentMACAddress", "Path", "Driver", "Type", "Kind", "Property"}
)


def read(host: LinuxHost, lines: Sequence[Line]) -> None:
    """Parse all systemd-networkd files in the input."""
    host.device.tooling.candidates = (Tool.NETWORKD,)
    claimed: list[str] = []
    for file in split_before(sections(host.coverage, lines), _starts_file):
        netdev = next((section for section in file if section.name == "NetDev"), None)
        link = None if netdev is None else _declared(host, netdev)
        names = _matched(host, file) if netdev is None else ()
        subjects = names if link is None else (link.name,)
        if any(fnmatchcase(name, earlier) for name in names[:_MAX_SUBJECTS] for earlier in claimed):
            host.doubt(file[0].line, _SHADOWED)
        claimed += names[:_MAX_SUBJECTS]
        for section in file:
            _static_group(host, names, section)
            is_used = False
            for entry in section.entries:
                with host.parsing(entry.line) as decision:
                    if netdev is None:
                        fate = _of_network(host, names, section, entry)
                    else:
                        fate = _of_netdev(host, link, section, entry)
                    decision.option, decision.item = _option(file, section, entry)
                    if not decision.option:
                        fate = LineStatus.WITHOUT_INFLUENCE
                    is_known = fate is not LineStatus.NOT_UNDERSTOOD or rule_for(decision.option)
                    decision.add(fate, "" if is_known or subjects else UNKNOWN_INTERFACE)
                    _set_subjects(decision, subjects)
                    is_used |= fate is LineStatus.USED
            with host.parsing(section.line) as decision:
                decision.add(LineStatus.USED if is_used else LineStatus.WITHOUT_INFLUENCE)
                _set_subjects(decision, subjects)


def read_drop_in(host: LinuxHost, name: str, lines: Sequence[Line]) -> None:
    """Parse a file that extends the .netdev file of an interface, which other files must have declared."""
    link = host.links.get(name)
    for section in sections(host.coverage, lines):
        is_bridge = link is not None and link.kind is LinkKind.BRIDGE and section.name == "Bridge"
        host.decide(section.line, used_if(is_bridge), name)
        for entry in section.entries:
            with host.parsing(entry.line, name) as decision:
                decision.add(_of_netdev(host, link if is_bridge else None, section, entry))


def _option(file: Sequence[IniSection], section: IniSection, entry: Entry) -> tuple[str, tuple[str, ...]]:
    """Return a setting in the form of the table of effects, and the address or route that it belongs to.

    The text is empty if the setting has no effect on this kind of interface.
    """
    # A bond or a bridge resolves addresses for its ports, whereas a VLAN inherits the flag from its parent.
    if entry.key == "ARP" and _has_any(file, "Bond", "Bridge") and not _has_any(file, "VLAN"):
        return "", ()
    option = f"{section.name}.{entry.key}={entry.value}"
    if section.name in _ITEM_KEYS:
        return option, (section.last(_ITEM_KEYS[section.name]) or "default",)
    return option, ("default",) if entry.key == "Gateway" else ()


def _set_subjects(decision: Decision, names: Sequence[str]) -> None:
    """Record the interfaces that a line of a systemd-networkd file applies to.

    If ``names`` is empty or too long, the line is treated as applying to any interface.
    """
    if 0 < len(names) <= _MAX_SUBJECTS:
        decision.interfaces.update(dict.fromkeys(names))
    else:
        decision.is_host_wide = True


def _starts_file(section: IniSection, file: Sequence[IniSection]) -> bool:
    """Return whether a section starts a new systemd-networkd file after the sections in ``file``.

    A .netdev file may start with a [Match] section that selects hosts.
    """
    return section.name == "Match" or (section.name == "NetDev" and not _selects_only_hosts(file))


def _selects_only_hosts(file: Sequence[IniSection]) -> bool:
    """Return whether the sections read so far consist of a single [Match] that selects no interface."""
    is_match = len(file) == 1 and file[0].name == "Match"
    return is_match and not any(entry.key in _MATCH_KEYS for entry in file[0].entries)


# --- .netdev ------------------------------------------------------------------------------------------------


def _declared(host: LinuxHost, netdev: IniSection) -> LinuxLink | None:
    name = netdev.last("Name")
    if not name:
        return None
    link = host.link(name, KINDS.get(netdev.last("Kind").lower(), LinkKind.PLAIN))
    link.is_declared = True
    return link


def _of_netdev(host: LinuxHost, link: LinuxLink | None, section: IniSection, entry: Entry) -> LineStatus:
    if link is None:
        return LineStatus.NOT_UNDERSTOOD
    key, value = entry.key, entry.value
    match section.name, key:
        case "NetDev", "MTUBytes":
            fate = _mtu(link, value)
            if link.mtu and link.kind is LinkKind.VLAN:
                host.device.tooling.handed_down_mtus[link.name] = link.mtu
        case "NetDev", "MACAddress":
            fate = mac_address(host)
        case "NetDev", "Kind" if value.lower() in KINDS:
            host.expect_kind(link, KINDS[value.lower()])
            fate = LineStatus.USED
        case "NetDev", _:
            fate = used_if(key == "Name" and bool(section.last("Kind")))
        case "Bridge", _:
            fate = _bridge(host, link, key, value)
        case "Bond", _:
            fate = _bond(link, key, value)
        case "VLAN", _:
            fate = used_if(_vlan(link, key, value))
        case _ if section.name == "VXLAN":
            fate = tunnel_setting(link, _VXLAN.get(key, ""), value)
        case _:
            fate = LineStatus.NOT_UNDERSTOOD
    return fate


def _bond(link: LinuxLink, key: str, value: str) -> LineStatus:
    if key == "LearnPacketIntervalSec":
        value = value.removesuffix("s")
    elif key.endswith("Sec") and value[-1:].isdigit():
        value += "s"  # The default unit of networkd is seconds, whereas the kernel's is milliseconds.
    return named_bond_option(link, _BOND, key, value)


def _bridge(host: LinuxHost, link: LinuxLink, key: str, value: str) -> LineStatus:
    if key in _BRIDGE:
        return used_if(parse_bridge_setting(link.bridge, _BRIDGE[key], value))
    return bridge_setting(host, link, key, value)


def _vlan(link: LinuxLink, key: str, value: str) -> bool:
    if key == "Id":
        link.vlan = parse_unsigned(value)
    return key == "Id" and link.vlan is not None


# --- .network -----------------------------------------------------------------------------------------------


def _matched(host: LinuxHost, file: Sequence[IniSection]) -> tuple[str, ...]:
    """Return the interface names that a file matches. Patterns are not expanded."""
    found = [
        entry
        for section in file
        if section.name == "Match"
        for entry in section.entries
        if entry.key == "Name"
    ]
    names = tuple(name for entry in found for name in entry.value.split())
    if any(name.startswith("!") for name in names):
        return ()
    for name in names:
        host.link(name).tells_addresses = True
        if any(section.name == "BridgeVLAN" for section in file) and not _has_any(file, "Bridge"):
            host.link(name, LinkKind.BRIDGE)
    return names


def _has_any(file: Sequence[IniSection], *keys: str) -> bool:
    """Return whether a [Network] section of a file sets one of the keys."""
    return any(section.last(key) for section in file if section.name == "Network" for key in keys)


def _add_route(host: LinuxHost, name: str, section: IniSection, entry: Entry) -> None:
    """Store a gateway, or the route of a [Route] section at the section's first setting."""
    if (section.name, entry.key) == ("Network", "Gateway") and entry.value:
        add_route(host, DEFAULT, entry.value, name)
    elif section.name == "Route" and entry is section.entries[0]:
        destination, gateway = section.last("Destination") or DEFAULT, section.last("Gateway")
        metric, table, kind, source = map(section.last, ("Metric", "Table", "Type", "PreferredSource"))
        is_onlink = bool(parse_boolean(section.last("GatewayOnLink") or section.last("GatewayOnlink")))
        add_route(
            host,
            destination,
            gateway,
            name,
            metric=metric,
            table=table,
            kind=kind,
            is_onlink=is_onlink,
            source=source,
        )


def _of_network(host: LinuxHost, names: Sequence[str], section: IniSection, entry: Entry) -> LineStatus:
    for name in names[:_MAX_SUBJECTS]:
        _add_route(host, name, section, entry)
    if section.name == "Route":
        return route(host, section.last("Destination") or "default")
    if section.name == "Match" and entry.key == "Name":
        return used_if(bool(names))
    host.spare_names -= len(names)
    if not names or host.spare_names < 0:
        return LineStatus.NOT_UNDERSTOOD
    return worst_status([_take(host, host.link(name), section, entry) for name in names])


def _take(host: LinuxHost, link: LinuxLink, section: IniSection, entry: Entry) -> LineStatus:
    value, fate = entry.value, LineStatus.USED
    match section.name, entry.key:
        case "Network", _:
            fate = used_if(_network(host, link, entry.key, value))
        case "Address", "Address" if value:
            host.add_address(link, value)
        case ("Link", "MACAddress") | ("Match", _):
            fate = mac_address(host)
        case "Link", "MTUBytes":
            fate = _mtu(link, value)
        case "Link", ("Multicast" | "AllMulticast") if (on := parse_boolean(value)) is not None:
            link.multicast[entry.key.lower()] = on
        case "Bridge", key if key in _PORT:
            fate = used_if(parse_port_setting(link.port, _PORT[key], value))
        case "Bridge", ("Cost" | "Priority"):
            fate = bridge_option(host, link, entry.key, value)
        case "BridgeVLAN", key:
            fate = used_if(_bridge_vlan(link, section, key, value))
        case _:
            is_valid = entry.key == "MulticastGroupAddress" or (entry.key == "VLANId" and value.isdecimal())
            fate = used_if(section.name == "BridgeMDB" and is_valid)
    return fate


def _network(host: LinuxHost, link: LinuxLink, key: str, value: str) -> bool:
    match key:
        case _ if not value:  # an empty value resets settings from earlier files
            return False
        case "Bridge" | "Bond":
            host.join(value, link.name, KINDS[key.lower()])
        case "PrimarySlave" if (on := parse_boolean(value)) is not None:
            link.is_primary = on
        case "VLAN" | "VXLAN":
            for name in value.split():
                host.link(name, KINDS[key.lower()]).over = link.name
        case "VRF":
            link.vrf = value
        case "Address":
            host.add_address(link, value)
        case "DHCP" if parse_boolean(value) or value.lower() in {"both", "ipv4", "v4"}:
            link.addresses.append("dhcp")
        case "DHCP":
            return parse_boolean(value) is False or value.lower() in {"ipv6", "v6", "none"}
        case _:
            return False
    return True


def _static_group(host: LinuxHost, names: Sequence[str], section: IniSection) -> None:
    """Store the static group defined by a ``[BridgeMDB]`` section."""
    group = section.last("MulticastGroupAddress")
    if section.name == "BridgeMDB" and group and names:
        vlan = parse_unsigned(section.last("VLANId"))
        host.device.static_groups.append(StaticGroupEntry(group=group, vlan=vlan, ports=tuple(names)))


def _bridge_vlan(link: LinuxLink, section: IniSection, key: str, value: str) -> bool:
    """Store a VLAN setting of a bridge port.

    A VLAN that is untagged in only one direction cannot be stored.
    """
    if key == "VLAN":
        link.vlan_lists.append(value)
        return bool(value)
    if key == "PVID":
        link.pvid = parse_unsigned(value)
    return key in {"PVID", "EgressUntagged"} and value == section.last("PVID") == section.last(
        "EgressUntagged"
    )


def _mtu(link: LinuxLink, value: str) -> LineStatus:
    """Parse an MTU in bytes. The suffix K multiplies by 1024."""
    number = parse_unsigned(value.rstrip("Kk"))
    if number is None:
        return LineStatus.NOT_UNDERSTOOD
    link.mtu = number * 1024 if value[-1:] in {"K", "k"} else number
    return LineStatus.USED
