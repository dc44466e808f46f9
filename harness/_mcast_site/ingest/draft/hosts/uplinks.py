"""Finds the host of a node, and the interfaces of that host that a scenario represents.

On Proxmox VE, the address is on a bridge whose port is a bond. A VLAN interface may lie between any two
layers.
"""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from ipaddress import IPv4Interface, IPv6Address, ip_address
from itertools import count

from _mcast.net.addresses import try_parse
from _mcast_site.ingest.configs.pasted import with_host
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.model.attachments import inherited_mtu
from _mcast_site.model.devices import Bridge, Device, Port
from _mcast_site.model.hosts import TUNNELS

_WORDS = re.compile(r"[^A-Za-z0-9-]+")
_GENERIC_FILE_WORD = re.compile(
    r"interfaces?|net(?:work|plan|workd|cfg)?|etc|conf(?:ig)?|cfg|txt|ya?ml|log|out(?:put)?|nmconnection|lldp"
    r"|hosts?|nodes?|tmp|home|root|d|configuration|network-scripts|system-connections",
    re.IGNORECASE,
)
"""Matches generic words in file names, such as "interfaces", that must not be mistaken for host names."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Uplink:
    """The uplink of a node: the ``interface`` that has the node's ``address``, and the underlying interfaces.

    ``vlan`` is the VLAN tag that the host itself adds. ``port`` is the bond, or the lowest interface if there
    is no bond.
    """

    host: Configuration
    interface: str
    address: str
    vlan: int | None = None
    bridge: Bridge | None = None
    bond: Port | None = None
    port: str = ""

    def mtu_of(self, name: str) -> int:
        """Return the MTU of one of the host's interfaces."""
        return inherited_mtu(self.host.device, name)


def uplink(
    found: Sequence[Configuration], name: str, address: str, subnet: str = "", *, vlan: int | None = None
) -> Uplink | None:
    """Return the uplink of a node, matched by address or else by host or file name.

    For a match by name, use the interface in ``subnet``, or else one that leads to ``vlan``, or else the
    first one with a bridge or bond. If the node's address is unknown, a plain interface is the last resort.
    Return None if no configuration matches.
    """
    if way := uplink_at(sorted(found, key=lambda host: host.device.host.lower() != name.lower()), address):
        return way
    for host in found:
        if name.lower() in map(str.lower, possible_host_names(host)):
            ways = [_trace_uplink(host, owner, str(own.ip)) for owner, own in ipv4_addresses(host.device)]
            ways += [
                _trace_uplink(host, bridge.name, "")
                for bridge in host.device.bridges.values()
                if bridge.ports
            ]
            inside = (way for way in ways if is_in_subnet(way.address, subnet))
            stacked = [way for way in ways if way.bridge or way.bond]
            way = next(inside, None) or _towards(stacked, None if address else vlan)
            return way if way or address else _plain_uplink(host, [] if subnet else ways)
    return None


def ipv6_uplink(hosts: Sequence[Configuration], address: str) -> Uplink | None:
    """Return the uplink of the interface that has an IPv6 address, or None if there is no such interface.

    A scenario runs the cluster over IPv4, so the uplink has that interface's IPv4 address, or none.
    """
    if (wanted := _parse_ipv6(address)) is None:
        return None
    for host in hosts:
        for name, interface in host.device.network.interfaces.items():
            if wanted in map(_parse_ipv6, interface.addresses or ()):
                own = (str(own.ip) for owner, own in ipv4_addresses(host.device) if owner == name)
                return _trace_uplink(host, name, next(own, ""))
    return None


def _parse_ipv6(text: str) -> IPv6Address | None:
    return try_parse(IPv6Address, text.partition("/")[0])


def _plain_uplink(host: Configuration, addressed: Sequence[Uplink]) -> Uplink | None:
    """Return the first uplink with a static address, or else the first interface that uses DHCP."""
    dynamic = (name for name, interface in host.device.routed.items() if interface.address == "dhcp")
    ways = (*addressed, *(_trace_uplink(host, name, "") for name in dynamic))
    return next((way for way in ways if way.interface != "lo"), None)


def with_unique_names(found: Sequence[Configuration]) -> list[Configuration]:
    """Name each host whose file name suggests no name, or suggests the name of another host."""
    uses = Counter(name for host in filter(is_host, found) for name in set(possible_host_names(host)))
    generic = (name for number in count(1) if (name := f"host{number}") not in uses)
    named = []
    for one in found:
        names, name = possible_host_names(one), ""
        if is_host(one) and not one.device.host and (not names or uses[names[0]] > 1):
            name = next((name for name in names if uses[name] == 1), "") if names else next(generic)
        named.append(with_host(one, name) if name else one)
    return named


def uplink_at(hosts: Sequence[Configuration], address: str) -> Uplink | None:
    """Return the uplink of the first host that has an address. An interface that works takes precedence."""
    for host in hosts:
        interfaces = host.device.network.interfaces
        owners = [name for name, own in ipv4_addresses(host.device) if str(own.ip) == address]
        working = [name for name in owners if name in interfaces and interfaces[name].is_working]
        if owners:
            return _trace_uplink(host, (working or owners)[0], address)
    return None


def _towards(ways: Sequence[Uplink], vlan: int | None) -> Uplink | None:
    """Choose a host's uplink for a VLAN from a list of candidates.

    The first candidate is chosen, unless it tags its frames with a different VLAN and a later candidate does
    not.
    """
    if vlan is None or not ways or ways[0].vlan in {None, vlan}:
        return next(iter(ways), None)
    return min(ways, key=lambda way: (way.vlan != vlan, way.vlan is not None, bool(way.address)))


def sibling_uplinks(way: Uplink) -> Iterator[Uplink]:
    """Yield the uplinks of the host's other bridges that share a bond or network card with the
    given uplink.
    """
    for bridge in way.host.device.bridges.values():
        if bridge is not way.bridge and bridge.ports:
            other = _trace_uplink(way.host, bridge.name, "")
            if other.port == way.port and other.vlan != way.vlan:
                yield other


def is_host(one: Configuration) -> bool:
    """Return whether a configuration belongs to a host and defines any interfaces."""
    device = one.device
    return not one.platform.profile and bool(device.bridges or device.routed or device.lags or device.ports)


def possible_host_names(one: Configuration) -> tuple[str, ...]:
    """Return the possible names of a host.

    The names come from the host's configuration or, if that specifies no name, from the names of the
    configuration file and its directory.
    """
    if one.device.host:
        return tuple(dict.fromkeys((one.device.host, one.device.host.partition(".")[0])))
    return names_in_path(one.coverage.source)


def names_in_path(path: str) -> tuple[str, ...]:
    """Return the words in the names of a file and of its folder that may be host names."""
    folder, file = ("/", *re.split(r"[/\\]", path))[-2:]
    words = (word for part in (file, folder) for word in _WORDS.split(part))
    return tuple(word for word in words if word[:1].isalpha() and not _GENERIC_FILE_WORD.fullmatch(word))


def is_in_subnet(address: str, network: str) -> bool:
    """Return whether an address is in a network, given as a network or as an interface address."""
    try:
        return ip_address(address) in IPv4Interface(network).network
    except ValueError:
        return False


def ipv4_addresses(device: Device) -> Iterator[tuple[str, IPv4Interface]]:
    """Yield each IPv4 address of a host or switch, with the name of its interface."""
    for table in (device.bridges, device.routed, device.management):
        for name, interface in table.items():
            for text in (interface.address, *str(interface.settings.get("other_addresses", "")).split(", ")):
                with suppress(ValueError):  # DHCP, IPv6, a masked address or none
                    yield name, IPv4Interface(text)


def bridge_uplink(host: Configuration, bridge: Bridge) -> Uplink:
    """Return the uplink of a bridge, which need not have an address."""
    addresses = (str(own.ip) for owner, own in ipv4_addresses(host.device) if owner == bridge.name)
    return _trace_uplink(host, bridge.name, next(addresses, ""))


def _trace_uplink(host: Configuration, interface: str, address: str) -> Uplink:
    """Follow the layers that a scenario can represent, which end at a second bridge or at a tunnel."""
    device, port = host.device, interface
    vlan: int | None = None
    bridge: Bridge | None = None
    for layer in device.network.main_path(interface):
        port, vlan = layer.name, vlan or layer.vlan
        if layer.kind in TUNNELS or (bridge is not None and port in device.bridges):
            break
        if port in device.bridges:
            bridge = device.bridges[port]
            # If no layer follows, a port that is named like a guest port may still be the uplink.
            port = next((name for name in bridge.ports if name != interface), "")
    return Uplink(
        host=host,
        interface=interface,
        address=address,
        vlan=vlan,
        bridge=bridge,
        bond=device.lags.get(port),
        port=port,
    )
