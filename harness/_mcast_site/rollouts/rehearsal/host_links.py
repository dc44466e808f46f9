"""Translate the configuration of a host into the interfaces, bridges and routes of its replica."""

import zlib
from collections.abc import Collection, Iterator
from dataclasses import replace

from _mcast_site.ingest.live_commands import is_unmodelled
from _mcast_site.ingest.site_network.hosts import Exit, Host, PolicyRoute
from _mcast_site.model.attachments import OVS
from _mcast_site.model.cards.uplinks import kernel_mode
from _mcast_site.model.devices import Bridge, Port, Settings, State
from _mcast_site.model.host_settings import options
from _mcast_site.model.host_settings.interfaces import (
    ActiveInterface,
    ovs_bridge_columns,
    ovs_port_columns,
    port_options,
)
from _mcast_site.model.host_settings.options import translate
from _mcast_site.model.hosts import OVS_INTERNAL
from _mcast_site.model.scripts.kernel_commands import Subject, Verb, parse_kernel_command
from .links import VETH_PEER, LinkTable, ReplicaLink
from .vswitch_table import VswitchPort, VswitchTable


def host_table(host: Host, vlans: Collection[int]) -> LinkTable:
    """Return the interfaces that have an address or a querier, and those that lead from them to a card.

    Linux bridges carry only the given VLANs.
    """
    return _TableBuilder(host, vlans).build()


class _TableBuilder:
    def __init__(self, host: Host, vlans: Collection[int]) -> None:
        self._host, self._device, self._vlans = host, host.device, vlans
        self._interfaces = host.tracer.interfaces
        self._links: dict[str, ReplicaLink] = {}
        self._ovs_bridges: dict[str, Bridge] = {}
        self._ovs_bonds: dict[str, tuple[str, ...]] = {}
        """The cards of each Open vSwitch bond."""

    def build(self) -> LinkTable:
        # The order of the addresses is kept, because the first of two equal routes wins.
        for name, paths in self._host.exits.items():
            for path in paths:
                self._add_path(path)
            if name in self._device.bridges and not self._host.interface(name).is_ovs:
                self._add(name)
        self._add_internal_ports()
        self._add_upper_vlans()
        self._add_dead_ends()
        for name in self._links.keys() & self._interfaces.keys():
            self._attach(name)
        faults, neighbours = [], []
        for fault in self._host.recorded.faults:
            if fault.repair.interface not in {"", "lo", *self._links}:
                continue
            if fault.repair.subject not in {Subject.ROUTE, Subject.NEIGHBOUR}:
                faults.append(fault)
            elif fault.repair.subject is Subject.NEIGHBOUR and fault in self._host.faults:
                # Other static entries are omitted, because the hosts have different MAC addresses in a lab.
                neighbours.append(parse_kernel_command(fault.undo[0].argv).arguments)
        return LinkTable(
            links=self._links,
            routes=tuple(dict.fromkeys(self._routes())),
            setup=self._host.recorded.commands,
            faults=tuple(faults),
            repaired=tuple(fault for fault in faults if fault not in self._host.faults),
            neighbours=tuple(neighbours),
            vswitch=self._vswitch(),
        )

    def _add_dead_ends(self) -> None:
        """Add an empty bridge for each other interface without a card, because its routes attract traffic."""
        for name in self._host.exits:
            if name not in self._links and name != "lo":
                self._links[name] = ReplicaLink(kind="bridge", addresses=self._host.interface(name).addresses)

    def _add_internal_ports(self) -> None:
        """Add all internal ports of Open vSwitch, because the daemon decides which ones reach an uplink."""
        for name in self._host.exits:
            if name in self._ovs_bridges or self._interfaces[name].master in self._ovs_bridges:
                self._add(name)

    def _add_upper_vlans(self) -> None:
        """Add the VLAN interfaces of all built links, because each takes its frames away from a bridge."""
        for name, interface in self._interfaces.items():
            is_vlan_of_built_link = interface.kind == "vlan" and interface.parent in self._links
            if is_vlan_of_built_link and name not in self._host.down:
                self._add(name)

    def _add_path(self, path: Exit) -> None:
        """Add the interfaces on one path to an uplink, and record its Open vSwitch bridges."""
        self._add_bond_members(path)
        for name in path.layers:
            bridge = self._device.bridges.get(name)
            if bridge is not None and bridge.kind == OVS:
                self._ovs_bridges[name] = bridge
        for name in reversed(self._host.devices_on(path.layers)):
            if name not in self._ovs_bonds:
                self._add(name)

    def _add_bond_members(self, path: Exit) -> None:
        """Add the cards of a path whose uplink is a bond, and record the bond if Open vSwitch has it."""
        uplink = path.uplink
        is_single_card = uplink.cards == (uplink.name,)
        if self._interfaces[uplink.name].is_ovs_bond:
            # Such a bond is not a kernel interface, so its cards have no master and keep their own MTUs.
            self._ovs_bonds[uplink.name] = tuple(sorted(uplink.cards))
            for card in uplink.cards:
                self._links[card] = ReplicaLink(mtu=self._host.tracer.mtu(card))
        elif not is_single_card:
            for card in uplink.cards:
                self._links[card] = ReplicaLink(master=uplink.name)

    def _add(self, name: str) -> None:
        """Add a kernel interface. Other kinds of interface, such as a container's veth, become cards."""
        if name in self._links:
            return
        interface = self._host.interface(name)
        link = ReplicaLink(mtu=interface.mtu, addresses=interface.addresses, flags=interface.flags)
        if interface.kind == "vlan" and interface.parent:
            link = self._as_vlan(link, interface.parent, interface.vlan)
        elif interface.kind == OVS_INTERNAL or name in self._ovs_bridges:
            # The userspace datapath has no internal ports, so a veth pair takes the place of each.
            self._links[_peer_name(name)] = ReplicaLink(kind=VETH_PEER, mtu=link.mtu)
            link = replace(link, kind="veth", identity=("peer", "name", _peer_name(name)))
        elif name in self._device.bridges:
            link = self._as_bridge(link, interface)
        elif name in self._device.lags and self._device.lags[name].members:
            identity, changeable = _split_bond_options(interface, self._device.lags[name])
            link = replace(link, kind="bond", identity=identity, options=changeable)
        self._links[name] = link

    def _as_vlan(self, link: ReplicaLink, parent: str, vlan: int | None) -> ReplicaLink:
        # The kernel does not let a VLAN interface exceed the MTU of its parent.
        specified_mtu = link.mtu or 0
        parent_mtu = self._links[parent].mtu or 0
        mtu = min(specified_mtu, parent_mtu)
        return replace(link, kind="vlan", parent=parent, identity=("id", str(vlan)), mtu=mtu)

    def _routes(self) -> Iterator[tuple[str, ...]]:
        """Yield the arguments of ``ip route`` for the configured routes and the recorded policy routes."""
        for route in self._host.routes:
            if route.interface not in self._links:
                continue
            arguments = [str(route.destination)]
            if route.gateway:
                arguments += ("via", str(route.gateway))
            arguments += ("dev", route.interface, "metric", str(route.metric))
            if route.is_onlink:
                arguments.append("onlink")
            yield tuple(arguments)
        for policy_route in self._host.recorded.routes:
            if self._is_usable(policy_route) and not self._is_deleted(policy_route):
                yield policy_route.arguments
        for live in filter(is_unmodelled, self._host.live_commands):
            if live.subject is Subject.ROUTE and live.verb is Verb.ADD:
                yield live.arguments

    def _is_deleted(self, route: PolicyRoute) -> bool:
        """Return whether a fix has deleted a recorded route."""
        addition = parse_kernel_command(("ip", "route", "add", *route.arguments))
        return any(live.reverts(addition) for live in self._host.live_commands)

    def _is_usable(self, route: PolicyRoute) -> bool:
        """Return whether the kernel accepts a recorded route in this version of the host."""
        if route.interface and route.interface not in self._links:
            return False
        addresses = [address for address in self._host.addresses if address.interface in self._links]
        local_ips = {str(address.value.ip) for address in addresses}
        if route.source and route.source not in local_ips:
            return False
        if route.gateway is None or route.gateway.is_link_local:
            return True
        # Any other gateway must be in a subnet of the route's interface.
        for address in addresses:
            if address.interface == route.interface and route.gateway in address.value.network:
                return True
        return False

    # --- Linux bridges --------------------------------------------------------------------------------------

    def _as_bridge(self, link: ReplicaLink, interface: ActiveInterface) -> ReplicaLink:
        bridge = self._device.bridges[interface.name]
        accepted = dict(interface.options)
        if not bridge.vlan_aware:
            accepted.pop("mcast_vlan_snooping", None)  # The kernel rejects it without VLAN filtering.
        link = replace(link, kind="bridge", identity=("vlan_default_pvid", "0"), options=accepted)
        return self._with_vlans(link, bridge, bridge.name)

    def _attach(self, name: str) -> None:
        """Make an interface a port of its Linux bridge, if that bridge is built."""
        masters = self._host.tracer.masters(name)
        if not masters:
            return
        bridge = self._device.bridges.get(masters[0])
        if bridge is None or bridge.name not in self._links:
            return
        port = replace(self._links[name], master=bridge.name, port_options=port_options(bridge, name))
        port = self._with_vlans(port, bridge, name)
        self._links[name] = replace(port, groups=self._static_groups(bridge, name, port.vlans))
        self._add_vlan_options(bridge.name, port.vlans)

    def _add_vlan_options(self, bridge_name: str, vlans: Collection[int]) -> None:
        """Give a bridge the multicast settings of the VLANs that one of its ports carries."""
        link = self._links[bridge_name]
        vlan_options = dict(link.vlan_options)
        for vlan in vlans:
            vlan_options[vlan] = self._vlan_options(vlan)
        self._links[bridge_name] = replace(link, vlan_options=vlan_options)

    def _static_groups(
        self, bridge: Bridge, port: str, vlans: Collection[int]
    ) -> tuple[tuple[str, int | None], ...]:
        """Return the static groups of a bridge port that carries some VLANs, each with its VLAN or None."""
        # The kernel rejects a static group if the bridge does not snoop, or if the port lacks the VLAN.
        if bridge.snooping.is_on is False:
            return ()
        groups = []
        for entry in self._device.static_groups:
            has_vlan = entry.vlan is None or entry.vlan in vlans
            if port in entry.ports and has_vlan:
                groups.append((entry.group, entry.vlan))
        return tuple(groups)

    def _with_vlans(self, link: ReplicaLink, bridge: Bridge, name: str) -> ReplicaLink:
        if not bridge.vlan_aware:
            return link
        untagged, tagged = self._host.tracer.bridge_vlans(bridge.name, name, self._vlans)
        return replace(link, untagged=untagged, tagged=tagged)

    def _vlan_options(self, vlan: int) -> dict[str, str]:
        """Return the multicast settings of a VLAN, which apply if the bridge snoops per VLAN."""
        settings: Settings = {}
        for key, feature in (("snooping", self._device.snooping), ("querier", self._device.querier)):
            in_vlan = feature.vlans.get(vlan)
            if in_vlan is None:
                continue
            settings |= in_vlan.settings
            # A VLAN does not inherit these two settings from its bridge.
            if in_vlan.state in {State.ENABLED, State.DISABLED}:
                settings[key] = in_vlan.state is State.ENABLED
        return translate(settings, options.BRIDGE_VLAN)

    # --- Open vSwitch ---------------------------------------------------------------------------------------

    def _vswitch(self) -> VswitchTable:
        bridges = {}
        ports: dict[str, VswitchPort] = {}
        for name, bridge in self._ovs_bridges.items():
            bridges[_bridge_name(name)] = self._bridge_columns(bridge)
            ports |= self._vswitch_ports(bridge)
        return VswitchTable(bridges=bridges, ports=ports)

    def _bridge_columns(self, bridge: Bridge) -> dict[str, str]:
        columns = ovs_bridge_columns(bridge)
        if bridge.name in self._host.meshed_bridges:
            columns |= translate(bridge.settings, options.RSTP_BRIDGE)
        return columns

    def _vswitch_ports(self, bridge: Bridge) -> dict[str, VswitchPort]:
        """Return the built ports of a bridge, including its own internal port, by their names."""
        ports = {}
        for member in (bridge.name, *bridge.ports):
            if member not in self._links and member not in self._ovs_bonds:
                continue
            port = self._vswitch_port(bridge, member)
            # Only a bond has a name of its own. Any other port is named after its interface.
            is_bond = len(port.interfaces) > 1
            port_name = member if is_bond else port.interfaces[0]
            ports[port_name] = port
        return ports

    def _vswitch_port(self, bridge: Bridge, name: str) -> VswitchPort:
        columns = ovs_port_columns(self._device, bridge, name)
        is_internal_port = _peer_name(name) in self._links
        interfaces: tuple[str, ...]
        if is_internal_port:
            interfaces = (_peer_name(name),)
            columns["other_config:rstp-enable"] = "false"  # An internal port never runs a spanning tree.
        else:
            interfaces = self._ovs_bonds.get(name, (name,))
            if bridge.name in self._host.meshed_bridges:
                columns |= translate(bridge.port_options.get(name, {}), options.RSTP_PORT)
        return VswitchPort(bridge=_bridge_name(bridge.name), interfaces=interfaces, columns=columns)


def _peer_name(name: str) -> str:
    """Return the name of the bridge's end of the veth pair for an internal port."""
    return f"ovs-{zlib.crc32(name.encode()):08x}"


def _bridge_name(name: str) -> str:
    """Return the name of an Open vSwitch bridge in a replica. A veth may have its real name."""
    return f"ovsbr-{zlib.crc32(name.encode()):08x}"


def _split_bond_options(interface: ActiveInterface, bond: Port) -> tuple[tuple[str, ...], dict[str, str]]:
    """Return the arguments with which a bond is created, and the options that can change while it is up."""
    changeable = dict(interface.options)
    mode = changeable.pop("mode")
    # The members of a broadcast bond can lead to different hosts, so no other mode can stand for it.
    identity = ["mode", mode if mode == "broadcast" else kernel_mode(bond)]
    if "lacp_rate" in changeable:
        identity += ("lacp_rate", changeable.pop("lacp_rate"))
    return tuple(identity), changeable
