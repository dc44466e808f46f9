"""Finds the recorded hosts that are guests of other recorded hosts, and their ports on the hypervisors."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from _mcast_site.collect.boot_scripts import GUEST_INTERFACE
from _mcast_site.ingest.outputs.hosts.iproute2.bridges import FORWARDING
from .link_listing import ListedLink
from .listings import Recording

_Port = tuple[str, str]
"""A host and one of its interfaces."""
_FIREWALL_PORTS = ("fwln", "fwpr", "qvb", "qvo")
"""The prefixes of the veth pairs between a guest's firewall bridge and the main bridge."""


class HostListings(NamedTuple):
    """A host's listings, and all of its interfaces."""

    name: str
    recording: Recording
    links: Mapping[str, ListedLink]


def find_guests(hosts: Sequence[HostListings]) -> dict[_Port, _Port]:
    """Map the adapter of each guest to the port on its hypervisor, and that port to the adapter.

    The hypervisor has learned the guest's MAC address on the port. Libvirt also gives the port that address,
    with another first byte. If only one guest and one port remain, they are assumed to belong together,
    because a fault can keep the bridge from learning the address.
    """
    adapters_by_mac: dict[str, _Port] = {}
    guest_ports: set[_Port] = set()
    for host in hosts:
        for link in host.links.values():
            if _is_guest_port(link):
                guest_ports.add((host.name, link.name))
            elif link.mac and link.kind in {"", "veth"}:
                adapters_by_mac[link.mac] = host.name, link.name
    if not guest_ports:
        return {}
    cables = _cables_by_mac(hosts, adapters_by_mac, guest_ports)
    return cables | _last_cable(list(adapters_by_mac.values()), guest_ports, cables)


def _cables_by_mac(
    hosts: Sequence[HostListings], adapters_by_mac: Mapping[str, _Port], guest_ports: set[_Port]
) -> dict[_Port, _Port]:
    """Return both ends of a cable for each adapter whose MAC address another host has seen on a port."""
    cables: dict[_Port, _Port] = {}
    for host in hosts:
        for mac, interface in _addresses_behind_ports(host):
            port = (host.name, interface)
            if mac not in adapters_by_mac or port not in guest_ports:
                continue
            adapter = adapters_by_mac[mac]
            guest, _ = adapter
            are_both_free = adapter not in cables and port not in cables
            if guest != host.name and are_both_free:
                cables |= {adapter: port, port: adapter}
    return cables


def _addresses_behind_ports(host: HostListings) -> list[tuple[str, str]]:
    """Return the MAC addresses that may belong to a guest, each with the name of its port."""
    # Libvirt gives the port of a guest with the address 52:... the address fe:...
    addresses = [(f"52{link.mac[2:]}", link.name) for link in host.links.values()]
    # The host reports its own gaps when its state is restored.
    listing = replace(host.recording, assumptions=[], missing=[])
    for entry, _ in listing.records(FORWARDING, r"bridge(?: -\w)* fdb show") or ():
        addresses.append((entry.mac, entry.options.get("dev", "")))
    return addresses


def _last_cable(
    adapters: Sequence[_Port], guest_ports: set[_Port], cables: Mapping[_Port, _Port]
) -> dict[_Port, _Port]:
    """Return both ends of a further cable, if exactly one guest and one port are still unconnected."""
    connected_ports = cables.keys() & guest_ports
    connected_adapters = cables.keys() - guest_ports
    hypervisors = {host for host, _ in connected_ports}
    # An adapter is taken for that of a guest if a known guest has an adapter of the same name.
    usual_names = {name for _, name in connected_adapters}
    free_adapters = []
    for host, name in adapters:
        may_belong_to_guest = name in usual_names and host not in hypervisors
        if may_belong_to_guest and (host, name) not in cables:
            free_adapters.append((host, name))
    free_ports = list(guest_ports - connected_ports)
    if len(free_adapters) != 1 or len(free_ports) != 1:
        return {}
    adapter, port = free_adapters[0], free_ports[0]
    guest, _ = adapter
    hypervisor, _ = port
    if guest == hypervisor:
        return {}
    return {adapter: port, port: adapter}


def _is_guest_port(link: ListedLink) -> bool:
    """Return whether an interface of a hypervisor leads directly to the adapter of a guest."""
    if not GUEST_INTERFACE.fullmatch(link.name) or link.name.startswith(_FIREWALL_PORTS):
        return False
    return link.kind != "bridge" and not link.routable
