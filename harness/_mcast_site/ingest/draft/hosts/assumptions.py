"""Reports the parts of a host's configuration that could affect cluster traffic but are not modelled.

A draft scenario gives a host one address, one VLAN tag, at most one bridge and at most one bond. This module
reports an assumption wherever the host's real interfaces differ from this model. A simple, correctly
configured host produces no assumptions.
"""

from collections.abc import Iterator
from ipaddress import IPv4Interface

from _mcast.assumptions import Assumption, AssumptionCode, AssumptionTopic
from _mcast_site.ingest.configs.linux.links import OVS, vlan_list
from _mcast_site.model.devices import STANDARD_MTU, Bridge, Feature, Port, State
from _mcast_site.model.host_settings.defaults import bond_mode, resolve_bond
from ..bonds import OPTIONAL_MONITOR_MODES, bond
from ..model import DraftNode
from .path import HostPath
from .settings import unconsumed_settings
from .uplinks import Uplink, ipv4_addresses
from .vlan_bridges import VLAN_QUERIER_KEYS, has_vlan_filter, is_transparent, snoops_per_vlan

_CONTROL = AssumptionTopic.MULTICAST_CONTROL
_ADDRESS = r"addr(?:ess(?:es)?)?\d*\b|netmask|prefix|\d\.\d+/\d"
_MEMBERS = r"ports|slaves|bonds|interfaces|addif|master|controller|(?:bridge|bond) ?="
_VLAN_AWARE = r"vlan.?(?:aware|filtering)"
_PORT_VLANS = r"vids?\b|bridge.(?:access|trunk)|\bvlans? ?[=:]|_VLANS|\btag\b|trunks|vlan_mode"
_VLAN_ID = r"vlan.id|\bid ?[=:]|\btag\b"


def host_assumptions(
    node: DraftNode, way: Uplink, vlan: int | None, *, subnet: str = ""
) -> Iterator[Assumption]:
    """Yield assumptions about the host interfaces between a node's cluster address and its physical link.

    ``node`` must still be attached directly to its switch, not to its host bridge. ``vlan`` and ``subnet``
    are the cluster's VLAN and subnet.
    """
    path = HostPath(way)
    found = (
        *_addresses(path, node, subnet),
        *_tags(path, vlan),
        *_memberships(path),
        *(item for bridge in path.bridges for item in _bridge(path, node, bridge)),
        *_bond(path, node),
        *_tunnels(path),
        *_mtus(path, node),
        *unconsumed_settings(path, node),
        *path.not_understood(),
    )
    yield from dict.fromkeys(found)


# --- addresses and VLAN tags --------------------------------------------------------------------------------


def _addresses(path: HostPath, node: DraftNode, subnet: str) -> Iterator[Assumption]:
    way = path.way
    addresses = list(ipv4_addresses(path.device))
    own = next(
        (mine for name, mine in addresses if (name, str(mine.ip)) == (way.interface, node.address)), None
    )
    if own is None:
        if node.address and not node.has_made_up_address:
            reason = (
                f"{way.interface} is assumed to carry the cluster traffic, but it lacks the node's address"
            )
            yield path.assume(AssumptionCode.HOST_INTERFACE, reason, way.interface, _ADDRESS)
        return
    network = own.network
    if network.prefixlen == network.max_prefixlen or (subnet and network != IPv4Interface(subnet).network):
        reason = (
            f"{way.interface} is in {network}, but the model puts all nodes in one subnet without routing"
        )
        yield path.assume(AssumptionCode.HOST_ADDRESS, reason, way.interface, _ADDRESS)
    for name, other in addresses:
        if name != way.interface and other.ip in network:
            reason = f"{name} also has an address in the cluster's subnet, so cluster traffic may use it"
            yield path.assume(AssumptionCode.HOST_ADDRESS, reason, name, _ADDRESS)


def _tags(path: HostPath, vlan: int | None) -> Iterator[Assumption]:
    tagging = [name for name in path.layers if path.tags((name,))]
    if len(tagging) > 1:
        reason = "stacked VLAN tags are modelled as a single tag"
        yield path.assume(AssumptionCode.HOST_PATH, reason, tagging[-1], _VLAN_ID)
    bridge = path.way.bridge
    bridge_ports = (
        bridge.ports if bridge is not None and vlan is not None and is_transparent(path, bridge) else ()
    )
    for name in path.layers:
        interface = path.network.interfaces[name]
        if interface.kind != "vlan":
            continue
        if interface.vlan is None or not interface.parent:
            yield path.assume(
                AssumptionCode.HOST_INTERFACE,
                f"the VLAN ID or the parent interface of {name} is unknown",
                name,
            )
        parents = (lower for lower in path.below(name) if lower not in bridge_ports)
        for other in (upper for parent in parents for upper in path.vlans_on(parent)):
            if other.name != name and other.vlan == interface.vlan:
                reason = (
                    f"{other.name} may intercept the frames of VLAN {other.vlan} before they reach {name}"
                )
                yield path.assume(AssumptionCode.HOST_VLAN, reason, other.name, _VLAN_ID)


def _memberships(path: HostPath) -> Iterator[Assumption]:
    """Yield an assumption for each interface that carries cluster traffic but belongs to an unrelated bridge
    or bond.
    """
    device = path.device
    masters = [(name, bridge.ports) for name, bridge in device.bridges.items()]
    masters += [(name, lag.members) for name, lag in device.lags.items()]
    for master, members in masters:
        is_ovs = master in device.bridges and device.bridges[master].kind == OVS
        for member in (name for name in path.interfaces if name in members):
            if member == path.way.interface:
                is_usable = is_ovs or bool(path.veth_port)
            elif master in path.layers:
                is_usable = True
            else:  # a VLAN interface receives its frames before the parent's bridge does
                is_usable = master in device.bridges and any(
                    v.name in path.layers for v in path.vlans_on(member)
                )
            if not is_usable:
                reason = f"{member} is a port of {master}, which intercepts its traffic; this is not modelled"
                yield path.assume(AssumptionCode.HOST_SETTING, reason, member, _MEMBERS)


# --- bridges ------------------------------------------------------------------------------------------------


def _bridge(path: HostPath, node: DraftNode, bridge: Bridge) -> Iterator[Assumption]:
    name, uplinks = bridge.name, path.uplinks(bridge)
    if bridge is not path.way.bridge:
        yield path.assume(
            AssumptionCode.HOST_PATH,
            f"{name} is a second bridge on the path, and is modelled as a link",
            name,
        )
    if not uplinks:
        reason = f"{name} has no known uplink port, but the model connects it to a switch"
        yield path.assume(AssumptionCode.HOST_INTERFACE, reason, name, _MEMBERS)
    elif len(uplinks) > 1:
        reason = f"{name} has {len(uplinks)} ports, but only one of them is modelled"
        yield path.assume(AssumptionCode.HOST_PATH, reason, name, _MEMBERS)
    if bridge.vlan_aware:
        if node.vlan is None or not has_vlan_filter(path, bridge):
            yield from _vlan_filter(path, bridge)
        yield from _own_vlans(path, bridge)
    if bridge.snooping is State.UNKNOWN:
        reason = (
            f"the input does not show whether snooping is enabled on {name}; the model assumes that it is"
        )
        yield path.assume(AssumptionCode.SNOOPING_STATE, reason, name)
    if bridge.snooping.is_on is not False:
        yield from _table_entries(path, bridge)


def _table_entries(path: HostPath, bridge: Bridge) -> Iterator[Assumption]:
    """Yield assumptions about a host bridge's static groups and per-VLAN multicast settings.

    The parser stores these settings for the whole host, not per bridge.
    """
    device = path.device
    features = (*device.snooping.vlans.values(), *device.querier.vlans.values())
    if snoops_per_vlan(bridge) and has_vlan_filter(path, bridge):
        is_omitted = any(feature.settings.keys() - VLAN_QUERIER_KEYS.keys() for feature in features)
    else:
        is_omitted = any(feature != Feature() for feature in features)
    if is_omitted:
        reason = f"the per-VLAN multicast settings of {bridge.name} are not modelled"
        yield from path.assume_all(
            AssumptionCode.MULTICAST_SETTING, reason, bridge.name, r"vlan global|querier.src|mcqv4src"
        )
    for port in dict.fromkeys(port for group in device.static_groups for port in group.ports):
        if port == bridge.name or port in bridge.ports:
            reason = f"the static groups of {bridge.name} are not modelled"
            yield from path.assume_all(
                AssumptionCode.MULTICAST_SETTING, reason, port, r"\bmdb\b|GroupAddress"
            )


def _vlan_filter(path: HostPath, bridge: Bridge) -> Iterator[Assumption]:
    """Yield an assumption if a host bridge's VLAN filter drops or retags cluster traffic but is not included
    in the draft.
    """
    below, tags = path.below(bridge.name), path.tags(path.above(bridge.name))
    tag = tags[0] if tags else None
    frames = "untagged frames" if tag is None else f"VLAN {tag}"
    is_ovs = bridge.kind == OVS
    own_vlan = bridge.settings.get("pvid", bridge.settings.get("default_pvid", 1))
    if below:
        port = path.device.lags.get(below[0]) or path.device.ports.get(below[0]) or Port(name=below[0])
        if not (_ovs_passes(port, bridge, tag) if is_ovs else _passes(port, tag, own_vlan)):
            reason = f"{port.name} does not pass {frames} unchanged, but this VLAN filter is not modelled"
            owner = port.name if path.lines(port.name, _PORT_VLANS) else bridge.name
            for assumption in path.assume_all(AssumptionCode.HOST_VLAN, reason, owner, _PORT_VLANS):
                yield assumption.with_topic(_CONTROL)


def _own_vlans(path: HostPath, bridge: Bridge) -> Iterator[Assumption]:
    """Yield an assumption if a host bridge has a VLAN interface, but the bridge device is not a member of
    that VLAN.

    ifupdown2 adds this membership automatically.
    """
    tag = next(iter(path.tags(path.above(bridge.name))), None)
    is_ovs, is_ifupdown = bridge.kind == OVS, path.way.host.platform.name.startswith("linux-ifupdown")
    own_vlan = bridge.settings.get("pvid", bridge.settings.get("default_pvid", 1))
    if tag is None and not own_vlan:
        reason = f"{bridge.name} itself has no untagged VLAN, which is not modelled"
        yield path.assume(AssumptionCode.HOST_VLAN, reason, bridge.name, f"pvid|{_VLAN_AWARE}")
    # The draft attaches a veth pair to the bridge as if it had the VLANs of the bridge device.
    entry = path.device.ports.get(path.way.interface) if path.veth_port else None
    if entry is not None and entry.mode == "trunk" and entry.native != own_vlan:
        reason = f"{path.veth_port} has a different PVID from {bridge.name}, which is not modelled"
        yield path.assume(AssumptionCode.HOST_VLAN, reason, path.veth_port, "pvid")
    own_vlans = vlan_list(str(bridge.settings.get("vlans", ""))) or ()
    if tag is not None and not is_ovs and not is_ifupdown and (tag not in own_vlans or tag == own_vlan):
        reason = f"{bridge.name} itself is not a tagged member of VLAN {tag}, which is not modelled"
        yield path.assume(AssumptionCode.HOST_VLAN, reason, bridge.name, f"{_PORT_VLANS}|{_VLAN_AWARE}")


def _passes(port: Port, tag: int | None, own_vlan: object) -> bool:
    """Return whether a Linux bridge port forwards frames without changing their VLAN tagging.

    ``own_vlan`` is the PVID of the bridge itself.
    """
    untagged = port.vlan if port.mode == "access" else port.native if port.mode == "trunk" else 1
    if tag is None:
        return untagged == own_vlan
    return tag != untagged and tag in (vlan_list(port.allowed) or ())


def _ovs_passes(port: Port, bridge: Bridge, tag: int | None) -> bool:
    """Return whether an Open vSwitch port forwards frames without changing their VLAN tagging.

    By default, such a port is a trunk for all VLANs.
    """
    mode = bridge.port_options.get(port.name, {}).get("vlan_mode", "trunk")
    if port.mode == "access" or mode not in {"trunk", "native-tagged", "native-untagged"}:
        return False
    if tag is None:
        return port.mode != "trunk"
    if tag == port.native:
        return mode == "native-tagged"
    allowed = vlan_list(port.allowed) or ()
    return tag in allowed or port.allowed in {"", str(port.native)}


# --- bonds, tunnels and MTUs --------------------------------------------------------------------------------


def _bond(path: HostPath, node: DraftNode) -> Iterator[Assumption]:
    lag = path.device.lags.get(path.layers[-1])
    if lag is None or (len(lag.members) == 1 and lag.bundling != "lacp"):
        return
    drafted = bond("", path.way, (), ("",)) if lag is path.way.bond else None
    if not lag.members:
        yield path.assume(
            AssumptionCode.HOST_INTERFACE,
            f"the members of {lag.name} are unknown; it is modelled as one link",
            lag.name,
        )
    elif drafted is None:
        yield path.assume(
            AssumptionCode.HOST_BOND, f"the bond {lag.name} is modelled as one plain link", lag.name, "mode"
        )
    elif len(drafted.ends) < len(lag.members):
        reason = f"only {len(drafted.ends)} members of {lag.name} are modelled"
        yield path.assume(AssumptionCode.HOST_BOND, reason, lag.name, _MEMBERS)
    elif bond_mode(lag) not in {drafted.mode, "lacp"}:
        reason = f"the {bond_mode(lag)} mode of {lag.name} is modelled as {drafted.mode}"
        simplified = path.assume(AssumptionCode.HOST_BOND, reason, lag.name, "mode|lacp|runner")
        yield simplified.with_parameters(failover=node.name)
    elif drafted.mode in OPTIONAL_MONITOR_MODES and not _has_link_monitor(path, lag):
        reason = f"{lag.name} does not set miimon, so it may never fail over; the model assumes 100 ms"
        yield path.assume(AssumptionCode.BOND_TIMERS, reason, lag.name).with_parameters(failover=node.name)


def _has_link_monitor(path: HostPath, lag: Port) -> bool:
    """Return whether a bond monitors its links, or its files disable that explicitly."""
    is_ovs = any(bridge.kind == OVS and lag.name in bridge.ports for bridge in path.bridges)
    settings = lag.settings | resolve_bond(path.device, lag)
    return is_ovs or "miimon" in settings or "arp_interval" in settings


def _tunnels(path: HostPath) -> Iterator[Assumption]:
    for name in path.layers:
        if name in path.device.tunnels:
            reason = f"the VXLAN tunnel {name} and its underlay network are modelled as a plain link"
            pattern = r"vxlan|\b(?:vni|id|local|remote|group|link|parent|options) ?[=:]"
            for assumption in path.assume_all(AssumptionCode.VXLAN_TUNNEL, reason, name, pattern):
                yield assumption.with_topic(AssumptionTopic.VXLAN)


def _mtus(path: HostPath, node: DraftNode) -> Iterator[Assumption]:
    """Yield an assumption for each host interface whose MTU is lower than the node's MTU in the model."""
    modelled = node.mtu or STANDARD_MTU
    for name in path.interfaces:
        mtu = path.way.mtu_of(name)
        if name in path.device.ports:  # A bond member keeps its own MTU if that is set after the bond's.
            mtu = min(mtu, path.device.ports[name].mtu or mtu)
        if mtu < modelled:
            reason = (
                f"{name} has an MTU of {mtu}, but the model lets the node send packets of {modelled} bytes"
            )
            yield path.assume(AssumptionCode.HOST_MTU, reason, name, "mtu")
