"""Parser for Junos interfaces: switch ports, LAGs and layer 3 interfaces."""

import re

from _mcast.assumptions import AssumptionTopic
from _mcast_site.model.devices import Device, Port, RoutedInterface
from _mcast_site.model.vlan_ranges import format_ranges
from ..base.notes import CodedNote, NoteCode
from ..syntax.junos_tree import JunosNode
from .addresses import add_address, parse_address
from .junos_vlans import VlanIndex

_LAYER3_INTERFACE = re.compile(
    r"^(?:irb|vlan|lo\d|fxp\d|em\d|me\d|vme|st\d|gr-|ip-|lt-|sp-|vt-|pp\d|dl\d|jsrv|vtep)"
)
_LAG = re.compile(r"^(?:ae|reth)\d+$")
_NUMBER = re.compile(r"(\d+)")
_SORT_WIDTH = 6
"""The width to which numbers in port names are padded for sorting."""
_SWITCHING = ("ethernet-switching", "bridge")
_OPTIONS = ("ether-options", "gigether-options", "fastether-options")
_PARENTS = ("802.3ad", "redundant-parent")
_LIMIT_UNITS = {"bandwidth-percentage": " %", "level": " %", "bandwidth-level": " kbps", "bandwidth": " kbps"}


def read_interfaces(device: Device, root: JunosNode, names: VlanIndex, *, is_whole: bool) -> None:
    """Parse all interfaces of a Junos configuration. The VLANs must be parsed first."""
    for node in sorted(root.below_at("interfaces"), key=_in_order):
        if node.word not in {"interface-range", "traceoptions"}:
            _interface(device, node, names, is_whole=is_whole)
    for name, numbers in names.ports.items():
        _of_vlans(device.lag(name) if _LAG.match(name) else device.port(name), numbers)
    for port in (*device.ports.values(), *device.lags.values()):
        if port.mode == "trunk" and not port.allowed and is_whole:
            port.allowed = "none"  # a Junos trunk carries only the VLANs that it is a member of
    _storm_control(device, root)
    _filters(root, names)


def _in_order(node: JunosNode) -> list[str]:
    """Return a natural sort key, so that ``ge-0/0/2`` comes before ``ge-0/0/10``."""
    return [part.zfill(_SORT_WIDTH) if part.isdigit() else part for part in _NUMBER.split(node.word)]


def _switching_families(unit: JunosNode) -> list[JunosNode]:
    return [family for name in _SWITCHING if (family := unit.at("family", name))]


def _interface(device: Device, node: JunosNode, names: VlanIndex, *, is_whole: bool) -> None:
    below = node.below_at("unit")
    switching = any(map(_switching_families, below))
    is_lag = bool(_LAG.match(node.word))
    if is_lag or not _LAYER3_INTERFACE.match(node.word):
        port = Port(name=node.word)
        has_lines = _port(device, port, node, names)
        if is_whole and not has_lines and node.word not in names.ports:
            port.mode = "routed"  # only ``family ethernet-switching`` makes an interface a switch port
        if is_lag:
            port.members = device.lag(node.word).members
            lacp = node.at("aggregated-ether-options", "lacp")
            if lacp is not None:
                lacp.use_all()
                port.lacp = "active" if lacp.at("active") else "passive"
            if node.take("aggregated-ether-options", "mc-ae"):
                port.settings["multi_chassis"] = True
            port.bundling = "lacp" if lacp is not None else "static" if is_whole else ""
            device.lags[node.word] = port
        elif switching or has_lines or not below:
            device.ports[node.word] = port
        if below and not switching:
            node.take("vlan-tagging")  # The routed units specify the tags.
        node.is_used = True
    for unit in below:
        if not _switching_families(unit) and "bridge" not in unit.value("encapsulation"):
            _routed(device, node, unit, names)


def _port(device: Device, port: Port, node: JunosNode, names: VlanIndex) -> bool:
    """Populate a ``Port`` from its Junos interface settings.

    Return True for a switch port or LAG member, and False if the interface only has layer 3 units.
    """
    port.description = node.value("description")
    port.mtu = node.number("mtu")
    port.is_down = node.take("disable")
    port.native = node.number("native-vlan-id")
    for options in _OPTIONS:
        for parent in _PARENTS:
            if lag := node.value(options, parent):
                port.lag, port.mode = lag, "member"
                device.lag(lag).members.append(port.name)
    is_switched = False
    for unit in node.below_at("unit"):
        for family in _switching_families(unit):
            is_switched = family.is_used = True
            port.description = port.description or unit.value("description")
            port.is_down |= unit.take("disable")
            _switched(device, port, family, names)
    return is_switched or bool(port.lag)


def _switched(device: Device, port: Port, found: JunosNode, names: VlanIndex) -> None:
    mode = found.value("port-mode") or found.value("interface-mode")
    port.mode = port.mode if port.mode == "member" else mode or port.mode
    port.native = found.number("native-vlan-id") or port.native
    members = found.at("vlan", "members") or found.at("vlan-id-list") or found.at("vlan-id")
    numbers: list[int] = []
    others: list[str] = []
    for member in members.below if members is not None else ():
        member.is_used = True
        known = names.of(member.word)
        if known is None:
            others.append(member.word)
            if member.word != "all":
                names.doubt(member, CodedNote(NoteCode.UNDEFINED, f"the ID of VLAN {member.word}"))
        else:
            numbers.extend(known)
    if limit := found.value("storm-control"):
        port.settings["multicast_limit"] = limit
    if "all" in others:
        port.allowed = "all"
    elif mode in {"trunk", "tagged-access"} or others:
        device.named.update(numbers)
        port.allowed = ",".join(part for part in (format_ranges(numbers), *others) if part)
    else:
        device.named.update(numbers)
        _of_vlans(port, numbers)
        if mode == "access" and members is not None and len(set(numbers)) > 1:
            names.doubt(members, "Junos rejects an access port with several VLANs")


def _of_vlans(port: Port, numbers: list[int]) -> None:
    """Add VLANs to a port, as its access VLAN or as allowed VLANs of a trunk."""
    if not numbers:
        return
    if port.mode == "trunk" or len(set(numbers)) > 1 or port.allowed:
        port.allowed = ",".join(part for part in (port.allowed, format_ranges(numbers)) if part)
    else:
        port.vlan = numbers[0]


def _routed(device: Device, node: JunosNode, unit: JunosNode, names: VlanIndex) -> None:
    name = f"{node.word}.{unit.word}"
    found = device.routed.setdefault(name, RoutedInterface(name=name, vlan=names.routed.get(name)))
    unit.is_used = True
    tag = unit.number("vlan-id")
    if tag is not None:
        found.vlan, found.parent = tag, "" if _LAYER3_INTERFACE.match(node.word) else node.word
        device.named.add(tag)
    found.description = unit.value("description") or node.value("description")
    found.is_down = unit.take("disable") or node.take("disable")
    found.mtu = unit.number("mtu") or node.number("mtu")
    found.has_ipv6 = unit.take("family", "inet6")
    found.ipv6_addresses = tuple(
        f"{text} eui-64" if unit.take("family", "inet6", "address", text, "eui-64") else text
        for text in unit.values("family", "inet6", "address")
    )
    inet = unit.at("family", "inet")
    if inet is None:
        return
    inet.is_used = True
    found.ip_mtu = inet.number("mtu")
    if inet.take("dhcp") or inet.take("dhcp-client"):
        found.address = "dhcp"
    for address in inet.below_at("address"):
        text = parse_address((address.word, "32"))
        if add_address(found, text, is_primary=address.at("primary") is not None):
            address.use_all()


def _filters(root: JunosNode, names: VlanIndex) -> None:
    """Flag the firewall filters on ports and VLANs that may drop multicast.

    Scenarios cannot model these filters.
    """
    units = (unit for interface in root.below_at("interfaces") for unit in interface.below_at("unit"))
    places = [(family, family.word) for unit in units for family in _switching_families(unit)]
    places += [(vlan, _SWITCHING[0]) for vlan in root.below_at("vlans")]
    for place, family in places:
        filters = place.at("filter") or place.at("forwarding-options", "filter")
        if filters is None:
            continue
        for name in (node.word for direction in filters.below for node in direction.below):
            found = root.at("firewall", "family", family, "filter", name)
            if found is None or _discards(found):
                names.doubt(
                    filters, f"the filter {name} may drop multicast", AssumptionTopic.MULTICAST_CONTROL
                )


def _discards(node: JunosNode) -> bool:
    return node.word in {"discard", "reject"} or any(map(_discards, node.below))


def _storm_control(device: Device, root: JunosNode) -> None:
    """Apply storm control profiles and legacy EX storm control settings to the ports."""
    profiles = root.below_at("forwarding-options", "storm-control-profiles")
    limits = {profile.word: _limit(profile.at("all") or profile) for profile in profiles}
    for port in (*device.ports.values(), *device.lags.values()):
        name = port.settings.get("multicast_limit")
        if isinstance(name, str):
            _set_limit(port, limits.get(name, f"profile {name}"))
    for entry in root.below_at("ethernet-switching-options", "storm-control", "interface"):
        limit = _limit(entry)
        if not entry.below:
            limit = ""  # The factory setting limits only floods that take most of a link's bandwidth.
        names = (*device.ports, *device.lags) if entry.word == "all" else (entry.word.partition(".")[0],)
        for name in names:
            port = device.lags.get(name) or device.port(name)
            if entry.word != "all" or "multicast_limit" not in port.settings:
                _set_limit(port, limit)


def _set_limit(port: Port, limit: str) -> None:
    """Set the multicast rate limit of a port.

    An empty ``limit`` removes any limit inherited from the ``all`` entry.
    """
    port.settings.pop("multicast_limit", None)
    if limit:
        port.settings["multicast_limit"] = limit


def _limit(node: JunosNode) -> str:
    """Return the multicast rate limit that a storm control configuration sets.

    Return an empty string if multicast is exempt from storm control.
    """
    node.use_all()
    if node.at("no-multicast") is not None:
        return ""
    for word, unit in _LIMIT_UNITS.items():
        if value := node.value(word):
            return value + unit
    return "as shipped"
