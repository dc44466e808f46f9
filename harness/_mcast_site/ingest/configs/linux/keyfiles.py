"""Parser for input that contains one or more NetworkManager keyfiles (nm-settings-keyfile(5)).

Each file starts with ``[connection]``. A port refers to its bridge or bond with ``master`` or ``controller``,
either by interface name or by connection UUID.
"""

import re
from collections.abc import Container, Iterable, Iterator, Sequence

from _mcast.secrets import redact
from _mcast_site.ingest.outputs.base.text import Line, split_before
from _mcast_site.model.host_settings.table import BRIDGE_OPTIONS
from _mcast_site.model.host_settings.tools import Omission, Tool
from ..base.line_coverage import LineStatus, worst_status
from ..syntax.ini import Entry, IniSection, sections
from .bridge_settings import parse_boolean, parse_unsigned
from .decisions import UNKNOWN_INTERFACE, used_if
from .keyfile_omissions import (
    ADDRESS_KEY,
    ETHERNET,
    connection_type,
    controller,
    foreign_sections,
    has_addresses,
    has_default_ipv4,
    interface_name,
    matches_any_card,
    missing_settings,
    port_type,
    setting,
)
from .keyfile_values import is_ignored_boolean, is_invalid, is_safe, states_default
from .links import KINDS, LinkKind, LinuxHost, LinuxLink
from .shared_rules import (
    bond_option,
    bridge_option,
    bridge_setting,
    mac_address,
    parse_vlan_list,
    require_lease,
    route,
    tunnel_setting,
)
from .static_routes import DEFAULT, add_route, network_manager_metric

CONNECTION_KINDS = {**KINDS, "ovs-bridge": LinkKind.BRIDGE}
_PLAIN_TYPES = frozenset({*ETHERNET, "loopback"})
_WITHOUT_ADDRESSES = frozenset({"disabled", "ignore", "link-local"})
_REFERENCES = frozenset({"master", "controller", "parent"})
_ROUTE = re.compile(r"routes?\d*")
_ROUTE_OPTION = re.compile(r"\b(ip|nh|mt|table|type|src) ?= ?([^\s,]+)")
_VXLAN = {"id": "vni", "local": "local", "remote": "remote", "parent": "over"}
_IGNORED = {row.keyword for row in BRIDGE_OPTIONS.values() if Tool.NETWORK_MANAGER in row.ignored_by}
_HARMLESS = re.compile(
    r"(?:connection\.(?:timestamp|stable-id|read-only|metered|lldp|mdns|llmnr|dns-over-tls|mud-url|mptcp-flags"
    r"|auth-retries|autoconnect-(?:priority|retries|slaves|ports)|down-on-poweroff|wait-[\w-]+)"
    r"|ipv[46]\.(?:dns[\w-]*|dhcp-[\w-]+|gateway|route-metric|never-default|ignore-auto-(?:dns|routes)|may-fail"
    r"|(?:dad|ra|required)-timeout|addr-gen-mode|ip6-privacy|temp-[\w-]+|auto-route-ext-gw|replace-local-rule"
    r"|link-local|route\d+_options)"
    r"|(?:802-3-)?ethernet\.(?:wake-on-lan[\w-]*|auto-negotiate)|(?:proxy|user)\.[\w.-]+"
    r"|ethtool\.(?:(?:ring|coalesce|channels)-[\w-]+|feature-(?:gro|gso|lro|tso|sg|rx|tx))"
    r"|bridge\.vlan-stats-enabled|vlan\.(?:in|e)gress-priority-map)=.*"
    r"|(?:connection\.(?:multi-connect|gateway-ping-timeout)|ipv[46]\.route-table|bond-port\.(?:queue-id|prio)"
    r"|(?:802-3-)?ethernet\.speed|bridge\.group-forward-mask)=0"
    r"|(?:802-3-)?ethernet\.(?:accept-all-mac-addresses=-1|duplex=full)|bridge-port\.hairpin-mode=(?:no|false)"
    r"|vlan\.flags=1|(?:vlan\.|bridge\.vlan-)protocol=802\.1Q|(?!connection\.type=|ipv[46]\.method=)[\w.-]+="
)
"""Matches the NetworkManager settings that do not affect cluster traffic if their value is valid.

These are DNS, DHCP identifiers, the default route, proxies, offloads, default values and empty values.
``_require_leases`` evaluates ``may-fail`` together with the method.
"""


def read(host: LinuxHost, lines: Sequence[Line]) -> None:
    """Parse all NetworkManager keyfiles in the input."""
    all_sections = sections(host.coverage, lines, is_keyfile=True)
    files = tuple(split_before(all_sections, lambda section, _: section.name == "connection"))
    for file in files:
        _remove_ignored_entries(host, file)
    read_files(host, files)
    for file in files:
        host.device.tooling.omissions += _omissions(file)
        if link := host.links.get(_name(file)):
            _doubt_unchecked_values(host, link, file)
            if has_default_ipv4(file):
                link.addresses.append("dhcp")


def _doubt_unchecked_values(host: LinuxHost, link: LinuxLink, file: Sequence[IniSection]) -> None:
    """Mark the irrelevant settings whose value may be invalid, which would disable the whole profile."""
    for section in file:
        for entry in section.entries:
            if _is_irrelevant(section, entry) and not is_safe(section.name, entry.key, entry.value):
                with host.parsing(entry.line, link.name) as decision:
                    decision.matters_on_change("NetworkManager rejects the profile if this value is invalid")


def _is_irrelevant(section: IniSection, entry: Entry) -> bool:
    return _HARMLESS.fullmatch(f"{section.name}.{entry.key}={entry.value}") is not None


def _remove_ignored_entries(host: LinuxHost, file: Sequence[IniSection]) -> None:
    """Remove the booleans that keep their default, and the values that a later line replaces."""
    name = _name(file)
    if not name:
        return
    last_entries = {(section.name, entry.key): entry for section in file for entry in section.entries}
    for section in file:
        for entry in tuple(section.entries):
            if last_entries[section.name, entry.key] is not entry:
                is_harmless = last_entries[section.name, entry.key].value == entry.value
                reason = "a later line with the same key replaces this value"
            elif is_ignored_boolean(entry.key, entry.value):
                is_harmless = states_default(entry.key, entry.value)
                reason = "NetworkManager ignores this value; use true or false"
            else:
                continue
            section.entries.remove(entry)
            with host.parsing(entry.line, name) as decision:
                if not is_harmless:
                    decision.matters_on_change(reason)


def _omissions(file: Sequence[IniSection]) -> Iterator[Omission]:
    """Yield the settings that a keyfile needs but lacks, or specifies incorrectly."""
    name = _name(file)
    if not name:
        return  # Its lines are marked as not understood.
    for key in missing_settings(file):
        yield Omission(name, key, f"NetworkManager cannot use the profile of {name}, because it lacks {key}")
    for section in file:
        for entry in section.entries:
            if is_invalid(section.name, entry.key, entry.value):
                text = redact(f"{entry.key}={entry.value}")
                reason = f"NetworkManager may misread or reject the profile of {name}, because of {text}"
                yield Omission(name, entry.key, reason, is_rejected=False)
    for section_name in foreign_sections(file):
        reason = f"NetworkManager may ignore [{section_name}] in the profile of {name}, or reject the profile"
        yield Omission(name, section_name, reason, is_rejected=False)
    if matches_any_card(file):
        reason = f"NetworkManager may apply the profile {name} to any card, because it lacks interface-name"
        yield Omission(name, "connection.interface-name", reason, is_rejected=False)


def read_files(host: LinuxHost, found: Iterable[Sequence[IniSection]]) -> None:
    """Parse keyfiles that are already split into sections."""
    host.device.tooling.candidates = (Tool.NETWORK_MANAGER,)
    files = tuple(found)
    names = dict(_names(files))
    entries = (entry for file in files for section in file for entry in section.entries)
    references = {entry.value for entry in entries if entry.key in _REFERENCES}
    configured: set[str] = set()
    for file in files:
        link = _declared(host, file, names)
        subjects = () if link is None else (link.name,)
        for section in file:
            fates: list[LineStatus] = []
            for entry in section.entries:
                with host.parsing(entry.line, *subjects) as decision:
                    fates.append(_take(host, link, section, entry, names, references))
                    decision.add(
                        fates[-1],
                        UNKNOWN_INTERFACE if link is None and fates[-1] is LineStatus.NOT_UNDERSTOOD else "",
                    )
            if not section.entries or section.entries[0].line != section.line:  # nmcli prints no headers
                host.decide(
                    section.line, worst_status(fate for fate in fates if fate is LineStatus.USED), *subjects
                )
        if link is not None and not connection_type(file).startswith("ovs-"):
            if link.name in configured:
                note = "this interface has several connection profiles, and their settings were merged"
                host.doubt(file[0].line, note, link.name)
            configured.add(link.name)
            _require_leases(host, link, file)


def _require_leases(host: LinuxHost, link: LinuxLink, file: Sequence[IniSection]) -> None:
    """Record the automatic address families whose failure deactivates the whole interface."""
    for version in (4, 6):
        is_automatic = setting(file, f"ipv{version}", "method") in {"auto", "dhcp"}
        if is_automatic and parse_boolean(setting(file, f"ipv{version}", "may-fail")) is False:
            require_lease(host, link, version, "may-fail")


def _name(file: Sequence[IniSection]) -> str:
    """Return the interface name, falling back to the name or UUID of the connection."""
    return interface_name(file) or setting(file, "connection", "id", "uuid")


def _names(files: Iterable[Sequence[IniSection]]) -> Iterator[tuple[str, str]]:
    """Yield a (connection name, interface name) pair and a (UUID, interface name) pair for each keyfile."""
    for file in files:
        yield setting(file, "connection", "id"), _name(file)
        yield setting(file, "connection", "uuid"), _name(file)


def _declared(host: LinuxHost, file: Sequence[IniSection], names: dict[str, str]) -> LinuxLink | None:
    name = _name(file)
    if not name or not any(section.name == "connection" for section in file):
        return None
    kind = connection_type(file)
    link = host.link(name, CONNECTION_KINDS.get(kind))
    link.is_declared = link.tells_addresses = True
    if kind == "ovs-bridge":
        link.as_ovs()
    elif kind == "bridge":
        link.bridge.setdefault("stp", True)  # NetworkManager's default
    if master := controller(file):
        host.join(names.get(master, master), name, CONNECTION_KINDS.get(port_type(file), LinkKind.BRIDGE))
    return link


def _take(
    host: LinuxHost,
    link: LinuxLink | None,
    section: IniSection,
    entry: Entry,
    names: dict[str, str],
    references: Container[str],
) -> LineStatus:
    key, value = entry.key, entry.value
    if link is not None and value:
        if section.name in {"ipv4", "ipv6"}:
            _add_routes(host, link, section, key, value)
        elif (section.name, key) == ("connection", "zone"):
            host.device.zones[link.name] = value
    if key in {"dns", "dns-search"} and value and section.last("method") in _WITHOUT_ADDRESSES:
        host.decision.doubt(f"NetworkManager rejects {key} with this method")
    if _is_irrelevant(section, entry):
        return LineStatus.WITHOUT_INFLUENCE
    if link is None:
        return LineStatus.NOT_UNDERSTOOD
    if section.name == "connection" or key == "interface-name":
        return _connection(host, link, key, value, references)
    if key in {"mac-address", "cloned-mac-address"}:
        return mac_address(host)
    if section.name in {"ipv4", "ipv6"}:
        return _ip(host, link, section, key, value)
    return _of_type(host, link, section.name, key, names.get(value, value) if key == "parent" else value)


def _connection(
    host: LinuxHost, link: LinuxLink, key: str, value: str, references: Container[str]
) -> LineStatus:
    match key:
        case "id" | "uuid":
            return (
                LineStatus.USED if value in references or value == link.name else LineStatus.WITHOUT_INFLUENCE
            )
        case "type":
            host.expect_kind(link, CONNECTION_KINDS.get(value))
            return used_if(value in CONNECTION_KINDS or value in _PLAIN_TYPES)
        case "slave-type" | "port-type":
            return used_if(value in CONNECTION_KINDS)
        case "autoconnect":
            if not parse_boolean(value):
                link.options["autostart"] = False
            return used_if(parse_boolean(value) is not None)
        case _:
            return used_if(key in {"interface-name", "master", "controller"})


def _of_type(host: LinuxHost, link: LinuxLink, section: str, key: str, value: str) -> LineStatus:
    match section, key:
        case "bridge", _:
            return _bridge(host, link, key, value)
        case "bond", _:
            return bond_option(link, key, value)
        case "bridge-port", _:
            return (
                used_if(parse_vlan_list(link, value))
                if key == "vlans"
                else bridge_option(host, link, key, value)
            )
        case "vxlan", _:
            return tunnel_setting(link, _VXLAN.get(key, ""), value)
        case "ovs-bridge", "mcast-snooping-enable" if (on := parse_boolean(value)) is not None:
            link.bridge["snooping"] = on
        case "vlan", "id" if (vlan := parse_unsigned(value)) is not None:
            link.vlan = vlan
        case "vlan", "parent":
            link.over = value
        case (("ethernet" | "802-3-ethernet" | "infiniband"), "mtu") if (
            size := parse_unsigned(value)
        ) is not None:
            link.mtu = size or None
        case _:
            return LineStatus.NOT_UNDERSTOOD
    return LineStatus.USED


def _bridge(host: LinuxHost, link: LinuxLink, key: str, value: str) -> LineStatus:
    """Parse a bridge setting. NetworkManager uses the kernel's names and passes values on unchanged."""
    if key == "vlans":
        return used_if(parse_vlan_list(link, value))
    if key.replace("multicast", "mcast").replace("-", "_") in _IGNORED:
        return host.decision.matters_on_change("NetworkManager ignores this option")
    return bridge_setting(host, link, key, value)


def _add_routes(host: LinuxHost, link: LinuxLink, section: IniSection, key: str, value: str) -> None:
    """Store the gateway or the routes of a setting. NetworkManager adds a route to each gateway itself."""
    metric = network_manager_metric(link, section.last("route-metric"))
    table = section.last("route-table")
    if key == "gateway" or ADDRESS_KEY.match(key):
        first = re.split(r";|, ", value)[0]
        gateway = value if key == "gateway" else first.partition(",")[2]
        is_overridden = key != "gateway" and section.last("gateway")
        if gateway and not is_overridden and not parse_boolean(section.last("never-default")):
            add_route(host, DEFAULT, gateway, link.name, metric=metric, table=table, is_onlink=True)
    elif _ROUTE.fullmatch(key):
        for item in value.split(";"):
            options = dict(_ROUTE_OPTION.findall(f"{item} {section.last(f'{key}_options')}"))
            destination, gateway, own_metric, *_ = *item.strip().split(","), "", ""
            if "ip" in options:
                destination, gateway, own_metric = (options.get(name, "") for name in ("ip", "nh", "mt"))
            add_route(
                host,
                destination,
                gateway,
                link.name,
                metric=own_metric or metric,
                table=options.get("table", table),
                kind=options.get("type", ""),
                is_onlink=True,
                source=options.get("src", ""),
            )


def _ip(host: LinuxHost, link: LinuxLink, section: IniSection, key: str, value: str) -> LineStatus:
    if key == "method":
        if section.name == "ipv4" and value == "auto":
            link.addresses.append("dhcp")
        if value == "manual":
            return used_if(has_addresses(section))
        if value in _WITHOUT_ADDRESSES:
            return used_if(not has_addresses(section))
        return used_if(value in {"auto", "dhcp"})
    if ADDRESS_KEY.match(key):  # the address may be followed by a gateway
        for item in filter(None, map(str.strip, re.split(r";|, ", value))):
            address, _, gateway = item.partition(",")
            host.add_address(link, address)
            if gateway:
                host.decision.matters_for_routing()
        return LineStatus.USED
    if _ROUTE.fullmatch(key):  # a keyfile has one route per key; nmcli prints { ip = DESTINATION, ... }
        destinations = re.findall(r"\bip = ([^\s,]+)", value) or [value.partition(",")[0]]
        return worst_status([route(host, destination) for destination in destinations])
    return LineStatus.NOT_UNDERSTOOD
