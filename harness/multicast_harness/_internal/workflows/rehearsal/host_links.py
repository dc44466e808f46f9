"""Translate the configuration of a host into the interfaces and routes of its replica."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace

from multicast_harness._internal.ingest.draft.bonds import kernel_mode
from multicast_harness._internal.ingest.draft.site_network.hosts import Host
from multicast_harness._internal.site.attachments import OVS
from multicast_harness._internal.site.devices import Port
from multicast_harness._internal.site.hosts import HostInterface
from multicast_harness._internal.workflows.rehearsal.links import Link, LinkTable

_SUPPORTED = frozenset({"", "veth", "bond", "bridge", "vlan"})
"""The kinds of interfaces that a replica builds. A container's veth interface becomes a card."""


def host_table(host: Host, vlans: Collection[int]) -> LinkTable:
    """Return the interfaces that lead from an address to a card. Bridges carry only the given VLANs."""
    links: dict[str, Link] = {}
    for ways in host.exits.values():
        for way in ways[:1]:
            is_bond = way.uplink.cards != (way.uplink.name,)
            for card in way.uplink.cards if is_bond else ():
                links[card] = Link(master=way.uplink.name)
            for name in reversed(way.layers):
                links.setdefault(name, _link(host, host.tracer.interfaces[name], vlans))
    for name, found in host.tracer.interfaces.items():
        # A VLAN interface on a bridge port takes its frames away from the bridge.
        if found.kind == "vlan" and found.parent in links and name not in host.down:
            links.setdefault(name, _link(host, found, vlans))
    for name, link in links.items():
        if link.kind == "vlan":
            links[name] = replace(link, mtu=min(link.mtu or 0, links[link.parent].mtu or 0))
        if (master := next(iter(host.tracer.masters(name)), "")) in links.keys() & host.device.bridges.keys():
            links[name] = _as_bridge_port(host, master, name, replace(links[name], master=master), vlans)
    routes = [
        (
            str(route.destination),
            *(("via", str(route.gateway)) if route.gateway else ()),
            "dev",
            route.interface,
            "metric",
            str(route.metric),
        )
        for route in host.routes
        if route.interface in links
    ]
    return LinkTable(links=links, routes=tuple(dict.fromkeys(routes)))


def unsupported_interfaces(host: Host) -> Iterator[str]:
    """Describe the interfaces below the host's addresses that a replica cannot build."""
    for interface, ways in host.exits.items():
        if len(ways) > 1:
            yield f"{interface} of {host.name} leads to several links through a bridge"
        for name in ways[0].layers if ways else ():
            kind, bridge, bond = (
                host.tracer.interfaces[name].kind,
                host.device.bridges.get(name),
                host.device.lags.get(name),
            )
            if bridge is not None and bridge.kind == OVS:
                yield f"{name} of {host.name} is a bridge of Open vSwitch"
            elif kind not in _SUPPORTED:
                yield f"{name} of {host.name} has the type {kind}"
            elif bond is not None and not kernel_mode(bond):
                yield f"{name} of {host.name} has an unknown bonding mode"


def _link(host: Host, interface: HostInterface, vlans: Collection[int]) -> Link:
    name = interface.name
    addresses = tuple(str(own.value) for own in host.addresses if own.interface == name)
    link = Link(mtu=host.tracer.mtu(name), addresses=addresses)
    if interface.kind == "vlan":
        return replace(link, kind="vlan", parent=interface.parent, identity=("id", str(interface.vlan)))
    if (bridge := host.device.bridges.get(name)) is not None:
        options = {
            "vlan_filtering": bridge.vlan_aware,
            "mcast_snooping": bridge.snooping.is_on is not False,
            "mcast_querier": bool(bridge.querier.is_on),
        }
        words = (word for key, value in options.items() for word in (key, str(int(value))))
        link = replace(link, kind="bridge", identity=("vlan_default_pvid", "0"), options=tuple(words))
        return _as_bridge_port(host, name, name, link, vlans)
    bond = host.device.lags.get(name)
    return _as_bond(link, bond) if bond is not None and bond.members else link


def _as_bond(link: Link, bond: Port) -> Link:
    mode, settings = kernel_mode(bond), bond.settings
    identity = ["mode", mode]
    options = ["miimon", str(settings.get("miimon", 0))]
    if mode == "802.3ad":  # The kernel monitors the members of such a bond by default.
        identity += ("lacp_rate", "fast" if settings.get("lacp_rate") == "fast" else "slow")
        options = []
    elif mode == "active-backup" and settings.get("primary") in bond.members:
        options += ("primary", str(settings["primary"]))
    return replace(link, kind="bond", identity=tuple(identity), options=tuple(options))


def _as_bridge_port(host: Host, bridge: str, name: str, link: Link, vlans: Collection[int]) -> Link:
    if not host.device.bridges[bridge].vlan_aware:
        return link
    untagged, tagged = host.tracer.bridge_vlans(bridge, name, vlans)
    return replace(link, untagged=untagged, tagged=tagged)
