"""Connect the adapters of recorded hosts to plain switches, because archives do not record the cabling."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import IPv6Address

from networkx.utils import UnionFind

from multicast_harness._internal.engine.netns.replica.paths import Path
from multicast_harness._internal.engine.netns.replica.trial import Adapter, TrialHost
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.site.linux_commands import LinuxCommand, command
from multicast_harness._internal.workflows.replica.kernel_state.model import HostState, Interface

ROUTER = "stand-in-router"
QUERY_S, RESPONSE_S, MEMBERSHIP_S = 0.3, 0.1, 0.9
_MLD_QUERIER = IPv6Address("fe80::1")
_Port = tuple[str, str]
"""A host and one of its adapters."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Wiring:
    """The adapters of each host, and the router that joins the subnets of a routed cluster.

    ``link_switches`` names the switch of each link of the application. ``looping`` lists the adapters that
    stay disconnected, because their host's bridge would form a loop.
    """

    adapters: Mapping[str, tuple[Adapter, ...]]
    link_switches: Mapping[int, str]
    router: TrialHost | None
    looping: tuple[_Port, ...]


def wire(hosts: Sequence[HostState], addresses: Mapping[str, Mapping[int, Address]]) -> Wiring:
    """Create one switch for each link of the application, and one for each other subnet."""
    segments = UnionFind()
    placed = _place_links(hosts, addresses, segments)
    _place_others(hosts, addresses, placed, segments)
    names: dict[object, str] = {}

    def switch_of(member: object) -> str:
        return names.setdefault(segments[member], f"sw{len(names) + 1}")

    links = sorted({link for known in addresses.values() for link in known})
    link_switches = {link: switch_of(link) for link in links}
    switches = {(host.name, name): switch_of((host.name, name)) for host in hosts for name in _adapters(host)}
    looping = tuple(_looping(hosts, switches))
    adapters = {
        host.name: tuple(
            Adapter(
                name=name,
                switch=switches[host.name, name],
                has_carrier=interface.has_carrier and (host.name, name) not in looping,
            )
            for name, interface in _adapters(host).items()
        )
        for host in hosts
    }
    router = _router(hosts, addresses, link_switches)
    return Wiring(adapters=adapters, link_switches=link_switches, router=router, looping=looping)


def stack_of(host: HostState, name: str) -> list[Interface]:
    """Return an interface and all interfaces below it."""
    by_name = {interface.name: interface for interface in host.interfaces}
    found: dict[str, Interface] = {}
    pending = [name]
    while pending:
        if (interface := by_name.get(pending.pop())) is not None and interface.name not in found:
            found[interface.name] = interface
            pending += interface.lower
    return list(found.values())


def owners_of(host: HostState, address: Address) -> list[Interface]:
    """Return the interfaces that have an address."""
    return [
        interface for interface in host.interfaces if any(own.ip == address for own in interface.addresses)
    ]


def _adapters(host: HostState) -> dict[str, Interface]:
    return {interface.name: interface for interface in host.interfaces if _is_adapter(interface)}


def _is_adapter(interface: Interface) -> bool:
    return not interface.kind and interface.name != "lo"


def _ports_below(host: HostState, name: str) -> list[_Port]:
    return [(host.name, interface.name) for interface in stack_of(host, name) if _is_adapter(interface)]


def _place_links(
    hosts: Sequence[HostState], addresses: Mapping[str, Mapping[int, Address]], segments: UnionFind
) -> dict[_Port, int]:
    """Join the adapters below the addresses of each link, and return the link of each such adapter.

    A fault can put a further adapter below an address. An adapter that has another link's address itself, or
    that is nearer to it, therefore stays with that link.
    """
    candidates: list[tuple[int, _Port, int]] = []
    for host in hosts:
        for link, address in addresses.get(host.name, {}).items():
            stacks = (_ports_below(host, owner.name) for owner in owners_of(host, address))
            ports = next(filter(None, stacks), [])
            candidates += [(len(ports), port, link) for port in ports]
    placed: dict[_Port, int] = {}
    fewest: dict[_Port, int] = {}
    for count, port, link in sorted(candidates):
        if count == fewest.setdefault(port, count):
            placed[port] = link
            segments.union(port, link)
    return placed


def _place_others(
    hosts: Sequence[HostState],
    addresses: Mapping[str, Mapping[int, Address]],
    placed: Mapping[_Port, int],
    segments: UnionFind,
) -> None:
    """Connect the other adapters by their names and subnets.

    A host can have lost the address or the bridge port that identifies the adapter of a link. The adapter
    that has the same name as a peer's adapter, or else the first unused adapter, is then used for that link.
    """
    by_name = {name: link for (_, name), link in placed.items()}
    for host in hosts:
        free = [(host.name, name) for name in _adapters(host) if (host.name, name) not in placed]
        connected = {link for (name, _), link in placed.items() if name == host.name}
        missing = [link for link in addresses.get(host.name, {}) if link not in connected]
        addressed: set[_Port] = set()
        for interface in host.interfaces:
            ports = [port for port in _ports_below(host, interface.name) if port in free]
            for own in interface.addresses:
                if ports and not own.is_link_local:
                    addressed.update(ports)
                    segments.union(own.network, *ports)
        for port in free:
            link = by_name.get(port[1])
            if link is not None and (link in missing or port not in addressed):
                segments.union(port, link)
                connected.add(link)
        unused = [port for port in free if port[1] not in by_name]
        unused.sort(key=addressed.__contains__)
        for port, link in zip(unused, (link for link in missing if link not in connected), strict=False):
            segments.union(port, link)


def _looping(hosts: Sequence[HostState], switches: Mapping[_Port, str]) -> Iterator[_Port]:
    """Yield the adapters of the bridge ports that would close a loop through the plain switches."""
    joined = UnionFind()
    for host in hosts:
        for bridge in (interface for interface in host.interfaces if interface.kind == "bridge"):
            for name in bridge.lower:
                stack = stack_of(host, name)
                ports = [port for port in _ports_below(host, name) if _adapters(host)[port[1]].has_carrier]
                # Each VLAN is a separate broadcast domain, which this check does not follow.
                if not ports or any(interface.kind == "vlan" for interface in stack):
                    continue
                if joined[host.name, bridge.name] == joined[switches[ports[0]]]:
                    yield from ports
                joined.union((host.name, bridge.name), switches[ports[0]])


def _router(
    hosts: Sequence[HostState], addresses: Mapping[str, Mapping[int, Address]], switches: Mapping[int, str]
) -> TrialHost | None:
    """Return a router with the hosts' gateway addresses, if no subnet contains all addresses of a link."""
    gateways: dict[str, list[str]] = {}
    for link, switch in switches.items():
        members = [
            (host, addresses[host.name][link]) for host in hosts if link in addresses.get(host.name, {})
        ]
        subnets = [
            (host, own.network)
            for host, address in members
            for owner in owners_of(host, address)
            for own in owner.addresses
            if own.ip == address
        ]
        if any(all(address in subnet for _, address in members) for _, subnet in subnets):
            continue
        for host, subnet in subnets:
            for gateway in (gateway for gateway in host.gateways if gateway in subnet):
                gateways.setdefault(switch, []).append(f"{gateway}/{subnet.prefixlen}")
    if not gateways:
        return None
    settings = ("ipv4.ip_forward=1", "ipv6.conf.all.forwarding=1", "ipv4.conf.all.rp_filter=0")
    commands = [command("sysctl", "-w", f"net.{setting}") for setting in settings]
    for switch, own_addresses in gateways.items():
        commands.append(command("ip", "link", "set", "dev", switch, "up"))
        commands += (
            command("ip", "address", "add", own, "dev", switch, *(["nodad"] if ":" in own else []))
            for own in dict.fromkeys(own_addresses)
        )
    adapters = tuple(Adapter(name=switch, switch=switch) for switch in gateways)
    return TrialHost(name=ROUTER, adapters=adapters, commands=tuple(commands))


def querier_addresses(
    hosts: Sequence[HostState], paths: Sequence[Path], wiring: Wiring
) -> dict[str, Address]:
    """Choose a querier address for each switch that carries multicast, unless the multicast is tagged."""
    by_name = {host.name: host for host in hosts}
    used = {own.ip for host in hosts for interface in host.interfaces for own in interface.addresses}
    queriers: dict[str, Address] = {}
    for path in (path for path in paths if path.destination.is_multicast):
        host = by_name[path.receiver]
        for owner in owners_of(host, path.receiver_address):
            if any(interface.kind == "vlan" for interface in stack_of(host, owner.name)):
                return {}
            subnet = next(own.network for own in owner.addresses if own.ip == path.receiver_address)
            free = (address for address in subnet.hosts() if address not in used)
            if (address := next(free, None) if subnet.version == 4 else _MLD_QUERIER) is not None:
                queriers.setdefault(wiring.link_switches[path.link], address)
    return queriers


def querier_commands(queriers: Mapping[str, Address]) -> Iterator[LinuxCommand]:
    """Yield the commands that turn switches into snooping queriers with very short timers."""
    timers = {
        "mcast_query_interval": QUERY_S,
        "mcast_startup_query_interval": QUERY_S,
        "mcast_query_response_interval": RESPONSE_S,
        "mcast_membership_interval": MEMBERSHIP_S,
    }
    centiseconds = [word for name, time_s in timers.items() for word in (name, round(time_s * 100))]
    for switch, address in queriers.items():
        if address.version == 6:
            yield command(
                "sysctl",
                "-w",
                f"net.ipv6.conf.{switch}.accept_dad=0",
                f"net.ipv6.conf.{switch}.disable_ipv6=0",
            )
        yield command("ip", "address", "add", address, "dev", switch)
        bridge = ("ip", "link", "set", "dev", switch, "type", "bridge")
        yield command(*bridge, *centiseconds, "mcast_snooping", 1, "mcast_query_use_ifaddr", 1)
        yield command(*bridge, "mcast_querier", 1)
