"""Parser for Junos snooping, querier and multicast routing settings."""

import re
from collections.abc import Iterable

from _mcast_site.model.devices import (
    Device,
    Feature,
    Groups,
    RoutedInterface,
    Settings,
    State,
    StaticGroupEntry,
)
from ..base.notes import CodedNote, NoteCode
from ..syntax.junos_tree import JunosNode
from .junos_vlans import VlanIndex

_INTERFACE = re.compile(r"^[a-z][\w-]*[\d/]*\.\d+$")
_TIMERS = {
    "query-interval": "interval",
    "query-response-interval": "max_response",
    "query-last-member-interval": "last_member_interval",
}
_IGMP_SETTINGS = {
    "version": "igmp_version",
    "query-interval": "igmp_interval",
    "query-response-interval": "igmp_max_response",
}


def read_protocols(device: Device, place: JunosNode, names: VlanIndex) -> None:
    """Parse the IGMP, MLD and PIM settings of a switch or routing instance.

    The VLANs and interfaces must be parsed first.
    """
    protocols = place.at("protocols")
    if protocols is not None:
        for word, groups in (("igmp-snooping", device), ("mld-snooping", device.mld)):
            _snooping(groups, protocols.children.get(word), names, place)
        _routers(device, protocols, names, place.word)
    for domain in place.below_at("bridge-domains"):
        for word, groups in (("igmp-snooping", device), ("mld-snooping", device.mld)):
            found = domain.at("protocols", word)
            if found is not None:
                for number in names.of(domain.word) or ():
                    _of_vlan(groups, found, groups.snooping.of(number), number)


# --- snooping -----------------------------------------------------------------------------------------------


def _snooping(groups: Groups, found: JunosNode | None, names: VlanIndex, place: JunosNode) -> None:
    if found is None:
        return
    if found.is_off or found.take("disable"):
        found.is_used = True
        groups.snooping.state = State.DISABLED
    vlans = found.at("vlan")
    for vlan in vlans.children.values() if vlans is not None and not found.is_off else ():
        is_all = vlan.word == "all" and "all" not in names.numbers
        if is_all and not place.word:
            _of_vlan(groups, vlan, groups.snooping, None)
            continue
        numbers = _vlans_in(place, names) if is_all else names.of(vlan.word)
        if numbers is None:
            names.doubt(vlan, CodedNote(NoteCode.UNDEFINED, f"the ID of VLAN {vlan.word}"))
            continue
        groups.named.update(numbers)
        for number in numbers:
            _of_vlan(groups, vlan, groups.snooping.of(number), number)
    of_all = vlans.at("all") if vlans is not None else None
    if of_all is not None and any(
        feature.state is State.ENABLED for feature in groups.snooping.vlans.values()
    ):
        is_off = groups.snooping.state is State.DISABLED
        groups.snooping.state = State.DEFAULT_DISABLED if is_off else groups.snooping.state


def _vlans_in(place: JunosNode, names: VlanIndex) -> tuple[int, ...]:
    """Return the VLANs of a routing instance. ``vlan all`` in that instance refers to these VLANs."""
    declared = (*place.below_at("vlans"), *place.below_at("bridge-domains"))
    return tuple(number for vlan in declared for number in names.of(vlan.word) or ())


def _of_vlan(groups: Groups, node: JunosNode, snooping: Feature, number: int | None) -> None:
    """Parse the snooping settings of a VLAN, or of all VLANs if ``number`` is None."""
    node.is_used = True
    snooping.state = State.DISABLED if node.is_off or node.take("disable") else State.ENABLED
    if node.is_off:
        return
    querier = groups.querier if number is None else groups.querier.of(number)
    for word in ("l2-querier", "igmp-querier"):
        querier_node = node.at(word)
        if querier_node is not None:
            querier_node.is_used = True
            querier.state = State.ENABLED
            if address := querier_node.value("source-address"):
                querier.settings["address"] = address
    _numbers(querier.settings, node, _TIMERS | {"version": "version"})
    _numbers(snooping.settings, node, {"robust-count": "robustness", "version": "version"})
    if node.take("immediate-leave"):
        snooping.settings["fast_leave"] = True
    proxy = node.at("proxy")
    if proxy is not None:
        proxy.use_all()
        snooping.settings["proxy"] = True
    for port in node.below_at("interface"):
        _at_port(groups, port, snooping, number)


def _at_port(groups: Groups, port: JunosNode, snooping: Feature, number: int | None) -> None:
    if port.take("multicast-router-interface"):
        before = snooping.settings.get("router_ports")
        snooping.settings["router_ports"] = f"{before}, {port.word}" if before else port.word
    for group in port.below_at("static", "group"):
        group.is_used = True
        groups.static_groups.append(StaticGroupEntry(group=group.word, vlan=number, ports=(port.word,)))


def _numbers(settings: Settings, node: JunosNode, names: dict[str, str]) -> None:
    for word, name in names.items():
        value = node.decimal(word)
        if value is not None:
            settings[name] = value


# --- routers ------------------------------------------------------------------------------------------------


def _routers(device: Device, protocols: JunosNode, names: VlanIndex, vrf: str) -> None:
    """Parse the IGMP and PIM settings of routed interfaces.

    An interface sends queries if either protocol is configured on it.
    """
    igmp = protocols.at("igmp")
    if igmp is not None:
        of_all: Settings = {}
        _numbers(of_all, igmp, _IGMP_SETTINGS)
        for entry in _interfaces(igmp, names):
            for found in _named(device, entry, names, vrf):
                found.runs_igmp = not entry.take("disable")
                found.settings.update(of_all)
                _numbers(found.settings, entry, _IGMP_SETTINGS)
                found.settings.pop("igmp", None)
                if not found.runs_igmp:
                    found.settings["igmp"] = False
                    for line in entry.children["disable"].lines:
                        found.lines["igmp"] = line.number
            entry.is_used = True
    for entry in _all_first(protocols.below_at("pim", "interface")):
        entry.is_used = True
        mode = entry.value("mode") or "sparse"
        for found in _named(device, entry, names, vrf):
            found.pim = "" if entry.take("disable") else mode
            found.runs_mld = bool(found.pim)
    for entry in _all_first(protocols.below_at("mld", "interface")):
        entry.is_used = True
        for found in _named(device, entry, names, vrf):
            found.runs_mld = not entry.take("disable")


def _interfaces(igmp: JunosNode, names: VlanIndex) -> list[JunosNode]:
    """Return the interface entries of the IGMP configuration.

    Entries that are listed without the ``interface`` keyword are included.
    """
    found = _all_first(igmp.below_at("interface"))
    for child in igmp.below:
        if _INTERFACE.match(child.word):
            found.append(child)
        elif child.word.startswith(("$", "<")):
            names.doubt(child, "expected an interface name")
    return found


def _all_first(interfaces: Iterable[JunosNode]) -> list[JunosNode]:
    """Return the interface entries of a Junos protocol, with the ``interface all`` entry first.

    This order lets the settings of individual interfaces override the settings for all interfaces.
    """
    return sorted(interfaces, key=lambda node: node.word != "all")


def _named(device: Device, node: JunosNode, names: VlanIndex, vrf: str) -> list[RoutedInterface]:
    """Return the routed interfaces that a protocol's interface entry refers to.

    The name ``all`` selects every interface of the routing instance except loopbacks.
    """
    if node.word == "all":
        found = device.routed.values()
        return [
            interface for interface in found if interface.vrf == vrf and not interface.name.startswith("lo")
        ]
    unseen = RoutedInterface(
        name=node.word, vlan=names.routed.get(node.word), address="none" if device.release else "unknown"
    )
    return [device.routed.setdefault(node.word, unseen)]
