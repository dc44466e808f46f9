"""Converts the parsed configuration of a Linux host or of a cluster into facts for the diagnosis."""

import re
from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_interface

from _mcast.config.cluster import ClusterConfig, Transport
from _mcast.config.corosync_keys import ONLY_KNET
from _mcast.net.addresses import try_parse
from _mcast_site.diagnosis.corosync_settings import corosync_settings
from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.cluster import TotemSettings
from _mcast_site.facts.host_multicast import HostAddress, InterfaceMtu, TunnelGroup
from _mcast_site.facts.hosts import ConfiguredInterface
from _mcast_site.facts.observation import Fact, Place
from _mcast_site.facts.snooping import FailedQuerierHook, Family, Snooping, TaggedBridge
from _mcast_site.facts.traffic import ClusterLayout, ConfiguredLink, ConfiguredNode, RejectedSetting
from _mcast_site.model.devices import Bridge, Device, RoutedInterface, State, Value
from _mcast_site.model.host_settings.table import BOND_MODES
from _mcast_site.model.vlan_ranges import vlans
from .base.line_coverage import LineStatus
from .linux.bridge_settings import parse_unsigned
from .linux.links import OVS, PEER_PORT
from .read import Configuration

_NETWORK_MANAGER = frozenset({"networkmanager", "nmcli", "ifcfg"})
_WORD = re.compile(r"[\w.:@-]+")
_INTERFACE_NAME = re.compile(r"[\w.-]{1,15}")
"""Matches the name of an interface, but neither a pattern nor the label of an address."""


class _Places:
    """Finds the first configuration line that mentions a name or an address.

    Only lines that the parser marked as used are searched.
    """

    def __init__(self, found: Configuration) -> None:
        self._source = found.coverage.source
        self._lines: dict[str, int] = {}
        for line, fate, _ in found.coverage:
            if fate is LineStatus.USED:
                for word in ("", *_WORD.findall(line.text)):
                    self._lines.setdefault(word.rstrip(":"), line.number)

    def of(self, word: str = "") -> Place:
        """Return the location of the first configuration line that mentions ``word``.

        If no line does, return the location of the first line that the parser used.
        """
        return Place(source=self._source, line=self._lines.get(word) or self._lines.get("", 1))


def host_facts(found: Configuration) -> Iterator[Fact]:
    """Yield the addresses, bridge settings, MTUs, VXLAN groups and interfaces of a host."""
    device, places = found.device, _Places(found)
    for interface, address in _addresses(device):
        at = places.of(address.partition("/")[0])
        yield HostAddress(where=device.host, at=at, address=address, interface=interface)
    for bridge in device.bridges.values():
        yield from _snooping(device, bridge, places.of(bridge.name))
        yield from _tagged(device, bridge, places.of(bridge.name))
    mtus = {name: interface.mtu for name, interface in device.network.interfaces.items() if interface.mtu}
    # The rules compare all ports of a bridge, so they need either every port or none.
    complete = (bridge for bridge in device.bridges.values() if all(port in mtus for port in bridge.ports))
    masters = {
        port: bridge.name
        for bridge in complete
        for port in bridge.ports
        if PEER_PORT not in bridge.port_options.get(port, {})
    }
    for name, mtu in mtus.items():
        yield InterfaceMtu(
            where=device.host, at=places.of(name), interface=name, mtu=mtu, bridge=masters.get(name, "")
        )
    for tunnel in device.tunnels.values():
        if tunnel.group:
            at = places.of(tunnel.group)
            yield TunnelGroup(
                where=device.host, at=at, group=tunnel.group, interface=tunnel.name, via=tunnel.over
            )
    yield from _configured_interfaces(device, places)
    for number, hook in device.ineffective_hooks.items():
        if hook.command.settings.get("mcast_querier") == "1":
            at = Place(source=found.coverage.source, line=number)
            yield FailedQuerierHook(where=device.host, at=at, interface=hook.stanza, reason=hook.reason)


def _configured_interfaces(device: Device, places: _Places) -> Iterator[ConfiguredInterface]:
    """Yield the interfaces that start at boot and have a setting that the running state also shows."""
    addresses: dict[str, list[str]] = {}
    for name, address in _addresses(device):
        addresses.setdefault(name, []).append(address)
    # The listings of iproute2 show neither the ports nor the VLANs of Open vSwitch.
    ovs = {name for name, bridge in device.bridges.items() if bridge.kind == OVS}
    for name, interface in device.network.interfaces.items():
        tables = (device.bridges, device.routed, device.lags, device.ports)
        is_manual = any(table[name].settings.get("autostart") is False for table in tables if name in table)
        if is_manual or not _INTERFACE_NAME.fullmatch(name) or name == "lo":
            continue
        is_native = ovs.isdisjoint({name, interface.master})
        names = [member.name for member in device.network.members(interface) if is_native]
        port = (device.lags.get(name) or device.ports.get(name)) if is_native else None
        mode = port.bundling if port and port.bundling in BOND_MODES else ""
        fact = ConfiguredInterface(
            where=device.host,
            at=places.of(name),
            name=name,
            kind=interface.kind,
            members=tuple(filter(_INTERFACE_NAME.fullmatch, names)) if interface.kind != "vrf" else (),
            parent=interface.parent,
            vlan=interface.vlan if interface.kind == "vlan" else None,
            mtu=interface.mtu,
            addresses=tuple(addresses.get(name, ())),
            depends_on_dhcp=depends_on_dhcp(device, name),
            has_querier=name in device.bridges and bool(device.bridges[name].querier.is_on),
            bond_mode="802.3ad" if mode == "lacp" else mode,
            port_vlans=((port.vlan,) if port.vlan else vlans(port.allowed) or ()) if port else (),
        )
        if fact.members or fact.vlan or fact.mtu or fact.addresses or fact.port_vlans:
            yield fact


def depends_on_dhcp(device: Device, name: str) -> bool:
    """Return whether an interface keeps a static address only while a DHCP server answers.

    NetworkManager deactivates a profile whose DHCP request times out, which removes all of its addresses.
    """
    interface = device.network.interfaces.get(name) if device.network else None
    uses_dhcp = interface is not None and "dhcp" in (interface.addresses or ())
    return uses_dhcp and device.platform in _NETWORK_MANAGER


def _addresses(device: Device) -> Iterator[tuple[str, str]]:
    """Yield each interface with each of its static addresses."""
    interfaces: list[Bridge | RoutedInterface] = [*device.bridges.values(), *device.routed.values()]
    for interface in interfaces:
        if interface.name == "lo":
            continue
        for address in (interface.address, *str(interface.settings.get("other_addresses", "")).split(", ")):
            if try_parse(ip_interface, address):  # not DHCP, a masked address or none
                yield interface.name, address


def _snooping(device: Device, bridge: Bridge, at: Place) -> Iterator[Snooping]:
    querier = None if bridge.querier is State.DEFAULT_DISABLED else bridge.querier.is_on
    if bridge.snooping is State.DEFAULT_DISABLED or (bridge.snooping.is_on is None and querier is None):
        return
    for family in Family:
        yield Snooping(
            where=f"{bridge.name} of {device.host}" if device.host else bridge.name,
            at=at,
            family=family,
            on=bridge.snooping.is_on,
            querier=querier,
            membership_s=first_number(bridge.settings.get("membership_interval")),
            query_interval_s=first_number(bridge.settings.get("query_interval")),
            response_s=first_number(bridge.settings.get("max_response")),
            linux=bridge.kind != OVS,
            zero_source=family is Family.IGMP and bridge.settings.get("query_use_ifaddr") is False,
        )


def _tagged(device: Device, bridge: Bridge, at: Place) -> Iterator[TaggedBridge]:
    """Yield a fact for a snooping bridge that carries tagged traffic but does not snoop per VLAN.

    The fact applies if the host has VLAN interfaces on top of the bridge, which remove the tags only after
    bridging.
    """
    addressed = {name for name, _ in _addresses(device)}
    own = [
        str(link.vlan)
        for link in device.vlan_ifs.values()
        if link.over == bridge.name and link.vlan and link.name in addressed
    ]
    if own and bridge.kind != OVS and bridge.snooping.is_on and not bridge.settings.get("vlan_snooping"):
        ports = (device.lags.get(name) or device.ports.get(name) for name in bridge.ports)
        lists = [port.allowed for port in ports if port is not None and port.allowed]
        yield TaggedBridge(
            where=f"{bridge.name} of {device.host}" if device.host else bridge.name,
            at=at,
            vlans=",".join(lists) if bridge.vlan_aware and lists and "all" not in lists else "all",
            own=tuple(own),
            querier=bool(bridge.querier.is_on),
        )


def first_number(*values: Value | None) -> float | None:
    """Return the first value that is a number, or None if no such value is configured."""
    return next((float(value) for value in values if isinstance(value, int | float)), None)


def cluster_facts(found: Configuration) -> Iterator[Fact]:
    """Yield the transport settings, the layout and the errors of a cluster configuration."""
    cluster = found.device.cluster
    if cluster is None:
        return
    where, at = found.device.host, _Places(found).of()
    # Without a transport line, corosync 2 uses multicast and corosync 3 uses knet. Only an option that is
    # specific to knet shows that the cluster does not need multicast.
    is_knet = cluster.transport is Transport.KNET
    has_knet_option = any(key.rpartition(".")[2] in ONLY_KNET for key, _ in cluster.settings)
    needs_knet = has_knet_option or (is_knet and cluster.is_transport_set)
    names = [ring.net for ring in cluster.rings]
    names += [name for node in cluster.nodes for number, name in node.addresses if number < 2]
    ring = cluster.rings[0]
    yield TotemSettings(
        where=where,
        at=at,
        transport="" if is_knet and not needs_knet else cluster.transport.value,
        group="" if ring.is_derived else ring.group,
        addresses=tuple(dict.fromkeys(name for name in names if parse_ip_address(name))),
        port=ring.port,
        mtu=cluster.net_mtu,
        ttl=ring.ttl,
        nodes=tuple(node.name or node.address for node in cluster.nodes),
    )
    yield _layout(cluster, where, at)
    if "totem.version" in dict(cluster.settings):  # The input is a complete corosync.conf, not an excerpt.
        entries = (*cluster.settings, *_node_settings(cluster))
        yield corosync_settings(entries, where=where, at=at, is_running=False)
        for rule in cluster.rejections:
            place = replace(at, line=rule.line)
            yield RejectedSetting(where=where, at=place, rule=rule.message, needs_knet=needs_knet)


def _layout(cluster: ClusterConfig, where: str, at: Place) -> ClusterLayout:
    settings = dict(cluster.settings)
    nodes = (
        ConfiguredNode(nodeid=str(node.node_id or ""), name=node.name, addresses=node.addresses)
        for node in cluster.nodes
    )
    links = (
        ConfiguredLink(
            number=ring.number,
            port=ring.port,
            protocol=settings.get(f"totem.interface.{ring.number}.knet_transport", "udp"),
            group=ring.group,
            network=ring.net,
        )
        for ring in cluster.rings
    )
    return ClusterLayout(
        where=where,
        at=at,
        nodes=tuple(nodes),
        links=tuple(links),
        qnetd_host=settings.get("quorum.device.net.host", ""),
        qnetd_port=parse_unsigned(settings.get("quorum.device.net.port", "")),
    )


def _node_settings(cluster: ClusterConfig) -> Iterator[tuple[str, str]]:
    """Yield the node list as cmap keys and values, as ``corosync-cmapctl`` prints it."""
    for index, node in enumerate(cluster.nodes):
        values = {f"ring{number}_addr": address for number, address in node.links}
        values |= {"name": node.name, "nodeid": str(node.node_id or "")}
        if node.has_votes:
            values["quorum_votes"] = str(node.votes)
        for key, value in values.items():
            yield f"nodelist.node.{index}.{key}", value
