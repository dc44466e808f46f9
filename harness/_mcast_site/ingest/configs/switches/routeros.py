"""Parser for MikroTik RouterOS: bridges and their ports and VLANs, bonds, and layer 3 interfaces.

The names follow the documentation on bridging, IGMP snooping and bonding for versions 6 and 7. Snooping is
configured per bridge. Snooping and the querier are off by default, and VLAN settings take effect only with
``vlan-filtering``.
"""

import re
from dataclasses import replace

from _mcast_site.model.devices import (
    Bridge,
    Device,
    InterfaceKind,
    Port,
    RoutedInterface,
    Settings,
    State,
    StaticGroupEntry,
    Value,
    VlanInterface,
    state,
)
from _mcast_site.model.tree_settings import INHERITED, Edge, TreeProtocol, TreeScopeSettings
from _mcast_site.model.vlan_ranges import format_ranges, vlans
from ..base.line_coverage import LineCoverage
from ..base.platform import Platform
from ..linux.bonds import bond_mode
from ..linux.bridge_settings import parse_unsigned
from .addresses import add_address, parse_address
from .routeros_lines import account_for_lines
from .routeros_lists import InterfaceLists
from .routeros_tables import MenuTables, Row, tables
from .routeros_vlans import apply_bridge_settings

_ABOUT = re.compile(
    r"^#\s*(?:.{0,40} by RouterOS (?P<by>\d[\w.]*)|version: (?P<version>\d[\w.]*)"
    r"|(?:board-name:|model =) (?P<product>\S+))"
)
_TIME = re.compile(r"(?:(\d{1,5})d)?(?:(\d{1,5})h)?(?:(\d{1,5})m(?!s))?(?:(\d{1,6})s)?(?:(\d{1,6})ms)?")
_TREE_TIMERS = {"forward-delay": "forward_delay_s", "max-message-age": "max_age_s"}
_TREE: dict[tuple[str, str], dict[str, object]] = {
    ("protocol-mode", "none"): {"runs": False},
    **{("protocol-mode", name): {"protocol": TreeProtocol(name)} for name in ("stp", "rstp", "mstp")},
    **{("edge", name): {"edge": Edge.ON} for name in ("yes", "yes-discover")},
    **{("edge", name): {"auto_edge": True} for name in ("auto", "no-discover")},
    ("edge", "no"): {"auto_edge": False},
}
"""Maps the spanning tree properties and their values to fields of ``TreeScopeSettings``."""
_CLOCK = re.compile(r"(\d{1,3}):(\d\d):(\d\d)")
_BRIDGE = {
    "igmp-version": "igmp_version",
    "mld-version": "mld_version",
    "last-member-interval": "last_member_interval",
    "last-member-query-count": "last_member_count",
    "membership-interval": "membership_interval",
    "querier-interval": "other_querier_interval",
    "query-interval": "query_interval",
    "query-response-interval": "max_response",
    "startup-query-interval": "startup_interval",
    "startup-query-count": "startup_count",
    "multicast-router": "router",
    "mtu": "mtu",
}
_PORT = {
    "fast-leave": "fast_leave",
    "multicast-router": "router",
    "unknown-multicast-flood": "flood_unknown",
}
_TAGGED_ONLY = "admit-only-vlan-tagged"
_UNTAGGED_ONLY = "admit-only-untagged-and-priority-tagged"
_TAGS_BRIDGE_SINCE = (7, 16)
"""The first release in which a VLAN interface makes its bridge a tagged member of the VLAN."""
_TUNNELS = ("wireguard", "gre", "gre6", "ipip", "ipipv6", "6to4")
_INTERFACE_KINDS = {
    **{f"interface {menu}": InterfaceKind.VIRTUAL for menu in _TUNNELS},
    **dict.fromkeys(("interface vrrp", "interface veth"), InterfaceKind.SHARED),
}


def _read(coverage: LineCoverage, device: Device) -> None:
    found = tables(coverage)
    _about(device, found)
    lists = InterfaceLists(found)
    _ports(device, found)
    _limits(device, found)
    _bridges(device, found)
    _unseen_bridges(device, found)
    _bridge_ports(device, found, lists)
    _vlans(device, found, lists)
    _groups(device, found)
    _routed(device, found)
    apply_bridge_settings(device, found)
    account_for_lines(device, found, lists, coverage)


def _about(device: Device, found: MenuTables) -> None:
    for line in found.comments:
        about = _ABOUT.match(line.text.strip())
        if about is not None:
            device.release = device.release or about["by"] or about["version"] or ""
            device.product = device.product or about["product"] or ""
    for row in found.of("system identity"):
        device.host = row.get("name")


# --- ports and bridges --------------------------------------------------------------------------------------


def _port(device: Device, name: str, row: Row) -> Port:
    """Return the port or bond that an item refers to, creating a port if necessary."""
    port = device.lags.get(name) or device.port(name)
    port.lines.setdefault("port", row.line().number)
    return port


def _ports(device: Device, found: MenuTables) -> None:
    l2mtu: dict[str, int] = {}
    for row in found.rows.get("interface ethernet", ()):
        if name := row.get("name", "default-name"):
            port = _port(device, name, row)
            _fill(port, row)
            port.default_name = "" if row.get("default-name") == name else row.get("default-name")
            # ``mtu`` limits only the packets that the device routes or sends itself.
            if size := parse_unsigned(row.get("l2mtu")):
                port.mtu, port.lines["mtu"], l2mtu[name] = size, row.line("l2mtu").number, size
    for row in found.rows.get("interface bonding", ()):
        if not row.get("name"):
            continue
        lag = device.lag(row.get("name"))
        _fill(lag, row)
        lag.bundling = bond_mode(row.get("mode") or "balance-rr")
        lag.members = row.names("slaves")
        lag.lines |= {"members": row.line("slaves").number, "lacp": row.line("mode").number}
        for name in lag.members:
            member = _port(device, name, row)
            member.lag, member.mode, member.lines["members"] = lag.name, "member", lag.lines["members"]
        if lag.members and l2mtu.keys() >= set(lag.members):
            smallest = device.ports[min(lag.members, key=l2mtu.__getitem__)]
            lag.mtu, lag.lines["mtu"] = smallest.mtu, smallest.lines["mtu"]


def _limits(device: Device, found: MenuTables) -> None:
    """Store the storm control rate of each port that limits unknown multicast traffic."""
    for row in found.of("interface ethernet switch port"):
        name = row.get("name")
        if name and row.get("storm-rate") and row.get("limit-unknown-multicasts") == "yes":
            port = _port(device, name, row)
            port.settings["multicast_limit"] = f"{row.get('storm-rate')} % of unknown groups"


def _fill(port: Port, row: Row) -> None:
    port.mtu = parse_unsigned(row.get("mtu"))
    port.is_down = row.is_off
    port.description = row.get("comment")
    port.lines["port"] = row.line().number
    for key, name in (("mtu", "mtu"), ("state", "disabled")):
        if name in row.values:
            port.lines[key] = row.line(name).number


def _bridges(device: Device, found: MenuTables) -> None:
    for row in found.of("interface bridge"):
        name = row.get("name")
        snooping, querier = _state(row.get("igmp-snooping")), _state(row.get("multicast-querier"))
        if querier is State.ENABLED and not snooping.is_on:
            querier = State.WITHOUT_EFFECT
        device.bridges[name] = Bridge(
            name=name,
            vlan_aware=row.get("vlan-filtering") == "yes",
            snooping=snooping,
            querier=querier,
            settings=_settings(row, _BRIDGE),
            tree=_tree(row),
        )


def _state(configured: str) -> State:
    return state(configured == "yes") if configured else State.DEFAULT_DISABLED


def _tree(row: Row) -> TreeScopeSettings:
    """Return the spanning tree settings of a bridge or of a bridge port."""
    tree = INHERITED
    for key, text in row.values.items():
        if key in _TREE_TIMERS and type(time_s := _value(text)) in {int, float} and time_s:
            tree = tree.updated({_TREE_TIMERS[key]: float(time_s)}, row.line(key).number)
        elif (key, text) in _TREE:
            tree = tree.updated(_TREE[key, text], row.line(key).number)
    return tree


def _unseen_bridges(device: Device, found: MenuTables) -> None:
    """Add the bridges that are referenced by ports or VLANs but are not defined in the input."""
    seen = {row.get("name") for row in found.rows.get("interface bridge", ())}
    ports, tagged = found.of("interface bridge port"), found.of("interface bridge vlan")
    aware = {row.get("bridge") for row in (*ports, *tagged) if row.get("pvid", "vlan-ids")}
    for name in dict.fromkeys(row.get("bridge") for row in (*ports, *tagged)):
        if name and name not in seen and not name.startswith("*"):
            device.bridges[name] = Bridge(
                name=name, vlan_aware=name in aware, snooping=State.UNKNOWN, querier=State.UNKNOWN
            )


def _bridge_ports(device: Device, found: MenuTables, lists: InterfaceLists) -> None:
    """Add the ports to their bridges. A port that is in no active bridge is a routed port."""
    # A port belongs to only one bridge, and its own entry takes precedence over that of an interface list.
    rows = sorted(found.rows.get("interface bridge port", ()), key=lambda row: row.get("interface") in lists)
    for row in rows:
        bridge = None if row.is_off else device.bridges.get(row.get("bridge") or _only(device))
        for name, entry in lists.expand(row.names("interface")):
            port = _port(device, name, entry or row)
            if port.bridge:
                continue
            port.description = port.description or row.get("comment").replace("defconf", "")
            port.lines["mode"] = (entry.line() if entry else row.line("disabled")).number
            if bridge is not None:
                _add_to_bridge(bridge, port, row)
            elif not (row.is_off or row.get("bridge")):
                port.bridge = "unknown"
    largest = max(device.bridges.values(), key=lambda bridge: len(bridge.ports), default=None)
    for port in (*device.ports.values(), *device.lags.values()):
        if not port.bridge and not port.lag:
            port.mode = "routed"
        elif port.bridge in device.bridges and device.bridges[port.bridge] is not largest:
            port.settings["separate_bridge"] = True


def _add_to_bridge(bridge: Bridge, port: Port, row: Row) -> None:
    port.bridge, port.tree = bridge.name, _tree(row)
    bridge.ports.append(port.name)
    if settings := _settings(row, _PORT):
        bridge.port_options[port.name] = settings
    if not bridge.vlan_aware:
        return
    pvid, frame_types = parse_unsigned(row.get("pvid")) or 1, row.get("frame-types")
    port.lines |= dict.fromkeys(("vlan", "native"), row.line("pvid").number)
    if frame_types == _TAGGED_ONLY:
        port.lines["native"] = row.line("frame-types").number
    elif frame_types == _UNTAGGED_ONLY and not port.lag:
        port.mode, port.vlan, port.lines["mode"] = "access", pvid, row.line("frame-types").number
    else:
        port.native = pvid


def _only(device: Device) -> str:
    """Return the name of the device's only bridge, or "" unless there is exactly one bridge.

    A command that names no bridge is taken to refer to this bridge.
    """
    return next(iter(device.bridges)) if len(device.bridges) == 1 else ""


def _settings(row: Row, names: dict[str, str]) -> Settings:
    return {name: _value(row.values[key]) for key, name in names.items() if key in row.values}


def _value(text: str) -> Value:
    """Convert a value to a boolean, an integer or a duration in seconds. Return other text unchanged."""
    if text in {"yes", "no"}:
        return text == "yes"
    number = parse_unsigned(text)
    if number is not None:
        return number
    if clock := _CLOCK.fullmatch(text):
        return int(clock[1]) * 3600 + int(clock[2]) * 60 + int(clock[3])
    time = _TIME.fullmatch(text)
    if time is None or not text:
        return text
    days, hours, minutes, seconds, thousandths = (int(part or 0) for part in time.groups())
    whole = ((days * 24 + hours) * 60 + minutes) * 60 + seconds
    return whole + thousandths / 1000 if thousandths else whole


# --- VLANs --------------------------------------------------------------------------------------------------


def _vlans(device: Device, found: MenuTables, lists: InterfaceLists) -> None:
    """Apply the bridge VLAN table to the ports. An entry affects only the ports of its own bridge."""
    ports = {**device.ports, **device.lags}
    members: dict[tuple[str, str], set[int]] = {}
    for row in found.of("interface bridge vlan"):
        bridge = device.bridges.get(row.get("bridge") or _only(device))
        numbers = vlans(row.get("vlan-ids"))
        if numbers is None or (not bridge.vlan_aware if bridge else row.get("bridge")):
            continue
        listed = {kind: dict(lists.expand(row.names(kind))) for kind in ("tagged", "untagged")}
        for number in numbers:
            vlan = device.vlan(number)
            vlan.name = vlan.name or row.get("comment")
            vlan.lines.setdefault("vlan", row.line("vlan-ids").number)
            vlan.lines |= {kind: row.line(kind).number for kind in listed}
            vlan.tagged.extend(listed["tagged"])
            vlan.untagged.extend(listed["untagged"])
        for kind, entries in listed.items():
            for name, entry in entries.items():
                if name in ports and (bridge is None or ports[name].bridge == bridge.name):
                    members.setdefault((name, kind), set()).update(numbers)
                    if kind == "tagged":
                        ports[name].lines["vlans"] = (entry.line() if entry else row.line(kind)).number
    for name, port in ports.items():
        _mode(device, port, members.get((name, "tagged"), set()), members.get((name, "untagged"), set()))


def _mode(device: Device, port: Port, tagged: set[int], untagged: set[int]) -> None:
    pvid = port.vlan or port.native
    if pvid in tagged:
        port.settings["native_tagged"] = True
    if untagged - {pvid}:  # the port sends these VLANs untagged, but the replies arrive in another VLAN
        port.settings["untagged_vlans"] = format_ranges(untagged | {pvid} if pvid else untagged)
    if tagged and port.mode != "access":
        port.allowed = format_ranges(tagged)
        port.mode = "trunk" if port.mode == "default" else port.mode
    elif port.native is not None and port.mode == "default":
        port.mode, port.vlan, port.native = "access", port.native, None
    device.named.update({pvid} if pvid else ())


def _groups(device: Device, found: MenuTables) -> None:
    for row in found.of("interface bridge mdb"):
        ports = tuple(name for name in row.get("ports", "interface").split(",") if name)
        device.static_groups.append(
            StaticGroupEntry(group=row.get("group"), vlan=parse_unsigned(row.get("vid")), ports=ports)
        )


# --- layer 3 interfaces -------------------------------------------------------------------------------------


def _routed(device: Device, found: MenuTables) -> None:
    interfaces: dict[str, RoutedInterface] = {}
    for menu in ("ip address", "ip dhcp-client", "ipv6 address"):
        for row in (row for row in found.of(menu) if row.names("interface")):
            name, lines = row.get("interface"), dict.fromkeys(("port", "address"), row.line("address").number)
            port = device.ports.get(name) or device.lags.get(name)
            if menu == "ip address" and port is not None and port.bridge:
                name = port.bridge  # RouterOS binds the address to the bridge, its "actual-interface".
            interface = interfaces.setdefault(name, RoutedInterface(name=name, lines=lines))
            if menu == "ipv6 address":
                interface.has_ipv6 = True
                interface.ipv6_addresses += (row.get("address", "from-pool").lower(),)
            else:
                add_address(
                    interface, parse_address((row.get("address") or "dhcp", row.get("netmask") or "32"))
                )
    _link_settings(device, found, interfaces)
    kinds = {row.get("name"): kind for menu, kind in _INTERFACE_KINDS.items() for row in found.of(menu)}
    kinds["lo"] = InterfaceKind.VIRTUAL
    for name, interface in interfaces.items():
        interface.declared_kind = kinds.get(name, InterfaceKind.LINK)
    pim: set[str] = set()
    for menu in ("routing pim interface", "routing pimsm interface-template"):
        for row in found.of(menu):
            pim.update(row.names("interface", "interfaces"))
    bridges = {row.get("name"): row for row in found.rows.get("interface bridge", ())}
    for name, interface in interfaces.items():
        interface.pim = "sparse" if name in pim else ""
        if name in device.bridges:
            device.bridges[name].address = interface.address
            device.management[name] = _bridge_interface(device, interface, bridges.get(name, Row()))
        if name not in device.bridges or name in pim:
            device.routed[name] = interface


def _bridge_interface(device: Device, interface: RoutedInterface, row: Row) -> RoutedInterface:
    """Return the interface of a bridge itself, which sends and receives untagged frames in its ``pvid``."""
    own = replace(interface, parent=interface.name, pim="")
    if device.bridges[own.name].vlan_aware:
        own.vlan = parse_unsigned(row.get("pvid")) or 1
        own.is_down = row.get("frame-types") == _TAGGED_ONLY or _is_tagged(device, own.name, own.vlan)
    return own


def _link_settings(device: Device, found: MenuTables, interfaces: dict[str, RoutedInterface]) -> None:
    """Copy the state, MTU, VLAN and parent of each link to the layer 3 interface on that link."""
    links: dict[str, Row] = {}
    for menu in ("interface ethernet", "interface bonding", "interface bridge", "interface vlan"):
        links |= {row.get("name", "default-name"): row for row in found.rows.get(menu, ())}
    for row in found.of("interface vlan"):
        name, vlan_id = row.get("name"), parse_unsigned(row.get("vlan-id"))
        device.vlan_ifs[name] = VlanInterface(name=name, vlan=vlan_id, over=row.get("interface"))
        device.named.update({vlan_id} if vlan_id else ())
    for name, row in links.items():
        vlan, parent = parse_unsigned(row.get("vlan-id")), row.get("interface")
        is_down = row.is_off or (vlan is not None and not _delivers(device, parent, vlan, links))
        if name in device.ports:  # a VLAN interface can be a bridge port
            device.ports[name].is_down = is_down
        if (interface := interfaces.get(name)) is not None:
            interface.vlan, interface.parent, interface.is_down = vlan, parent, is_down
            interface.mtu = parse_unsigned(row.get("mtu"))
            interface.lines["state"] = row.line("disabled").number


def _delivers(device: Device, parent: str, vlan: int, links: dict[str, Row]) -> bool:
    """Return whether the parent of a VLAN interface passes the tagged frames of a VLAN to the interface."""
    row = links.get(parent, Row())
    if row.is_off or parent.startswith("*"):
        return False
    if row.get("vlan-filtering") != "yes":
        return True
    if release := tuple(int(part) for part in re.findall(r"\d{1,4}", device.release)[:2]):
        is_automatic = release >= _TAGS_BRIDGE_SINCE
    else:  # a configuration that never tags the bridge is probably an excerpt or from a recent release
        is_automatic = not any(_is_tagged(device, parent, number) for number in device.vlans)
    return row.get("frame-types") != _UNTAGGED_ONLY and (is_automatic or _is_tagged(device, parent, vlan))


def _is_tagged(device: Device, name: str, vlan: int) -> bool:
    return vlan in device.vlans and name in device.vlans[vlan].tagged


_CONCLUSIVE_MARKS = (
    r"# .{0,40} by RouterOS \d|#\s+platform: MikroTik|/interface[ /](?:bridge|ethernet|bonding|vlan)\b"
    r"|\[[\w.+-]+@[^\]\s]+\] ?(?:/[\w /-]*)?> "
)
PLATFORMS = (
    Platform(
        name="routeros",
        title="MikroTik RouterOS",
        profile="mikrotik",
        read=_read,
        marks=(
            _CONCLUSIVE_MARKS,
            r"/(?:ip|system|routing|interface|tool|queue|user)[ /][a-z]|set \[ ?find ",
            r"add (?:[\w.-]+=\S+ ){0,9}(?:interface|bridge|name)=",
        ),
    ),
)
