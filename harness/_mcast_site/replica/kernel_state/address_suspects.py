"""Finds the suspects among the addresses and routes of a host."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_interface, ip_network
from itertools import pairwise
from statistics import mode
from typing import NamedTuple

from _mcast.config.linux_commands import LinuxCommand, command
from _mcast.engine.netns.workloads.paths import Path
from _mcast.net.addresses import contains_network, parse_network
from .comparison import HostNetworkState, PeerComparison, PeerHost, SuspectDraft
from .link_listing import LinkAddress, ListedLink
from .link_suspects import missing_interface
from .links import add_address
from .listings import Row
from .model import DeviceChange, StateClass
from .routing import Route, route_groups

_Network = IPv4Network | IPv6Network
_MULTICAST = (ip_network("224.0.0.0/4"), ip_network("ff00::/8"))
_ADOPTED_OPTIONS: Sequence[str] = ("via", "metric")
"""The options that a host copies from a peer's route."""


class _PeerAddress(NamedTuple):
    """A cluster address of a peer, and the peer's interface that has it."""

    peer: PeerHost
    link: ListedLink
    address: LinkAddress


def extra_addresses(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the wrong interfaces and prefix lengths, and the addresses that can capture cluster traffic."""
    host = comparison.host
    for link, address in reversed(host.addresses):
        ip = address.value.ip
        is_cluster_address = ip in host.expected and address is _regular_instance(comparison, ip)
        if is_cluster_address:
            moved = _moved(comparison, link, address)
            if moved is not None:  # Its reset corrects the prefix length too.
                yield moved
            else:
                yield from _prefix_length(comparison, link, address)
        elif _can_capture_traffic(comparison, address):
            yield _additional_address(comparison, link, address)


def _can_capture_traffic(comparison: PeerComparison, address: LinkAddress) -> bool:
    """Return whether an address is usable, and overlaps with the addresses or subnets of the cluster."""
    if "dadfailed" in address.options:
        return False
    host = comparison.host
    ip = address.value.ip
    for cluster_ip in (*comparison.peer_addresses, *host.expected):
        if cluster_ip == ip or cluster_ip in address.subnet.network:
            return True
    local_subnets = {cluster_address.value.network for _, cluster_address in host.cluster_addresses}
    cluster_subnets = comparison.subnets | local_subnets
    return _is_in_any(ip, cluster_subnets)


def _additional_address(comparison: PeerComparison, link: ListedLink, address: LinkAddress) -> SuspectDraft:
    """Return the suspect whose reset deletes an address."""
    ip = address.value.ip
    without_device = " ".join(address.row.words[:-2])  # The row ends with "dev NAME".
    text = f"the additional address {without_device} on {link.name}"
    owners = [peer.name for peer in comparison.peers if ip in peer.host.expected]
    if owners:
        text += f" (the address of {owners[0]})"
    return SuspectDraft(
        state_class=StateClass.ADDRESS,
        text=text,
        row=address.row,
        commands=_removal(comparison.host, link, address),
        undo=[add_address(address)],
        caution=f"first move any service, guest or container that uses {ip}, for example as its gateway",
    )


def _delete(address: LinkAddress) -> LinuxCommand:
    return command("ip", "address", "del", *address.row.words)


def _regular_instance(comparison: PeerComparison, ip: IPv4Address | IPv6Address) -> LinkAddress:
    """Return the instance of an address that resembles the peers most, if the host has it several times."""

    def similarity(instance: tuple[ListedLink, LinkAddress]) -> tuple[bool, bool]:
        link, address = instance
        has_usual_subnet = address.value.network in comparison.subnets
        counterparts = comparison.counterparts(link).values()
        has_usual_link = any(other.name == link.name and other.routable for other in counterparts)
        return has_usual_subnet, has_usual_link

    instances = [(link, address) for link, address in comparison.host.addresses if address.value.ip == ip]
    _, regular = max(instances, key=similarity)
    return regular


def _removal(host: HostNetworkState, link: ListedLink, address: LinkAddress) -> list[LinuxCommand]:
    """Return the commands that delete an address, but not the secondary addresses in its subnet."""
    subnet = address.subnet.network
    has_siblings = any(other is not address and other.subnet.network == subnet for other in link.addresses)
    is_primary = address.value.version == 4 and "secondary" not in address.options
    if not is_primary or not has_siblings:
        return [_delete(address)]
    # The kernel deletes the secondary addresses with their primary address, unless it may promote them.
    key = f"net.ipv4.conf.{link.name.replace('.', '/')}.promote_secondaries"
    old_value = host.values.get((link.name, "net.ipv4.conf.*.promote_secondaries"), "0")
    allow_promotion = command("sysctl", "-w", f"{key}=1")
    restore_setting = command("sysctl", "-w", f"{key}={old_value}")
    return [allow_promotion, _delete(address), restore_setting]


def _moved(comparison: PeerComparison, link: ListedLink, address: LinkAddress) -> SuspectDraft | None:
    """Return a suspect if the interface that the peers use for an address is working, but is unused here."""
    host, ip = comparison.host, address.value.ip
    for peer, peer_link, peer_address in _peer_addresses(comparison, ip):
        usual_link = host.links.get(peer_link.name)
        if usual_link is None:
            continue
        has_carrier = "LOWER_UP" in usual_link.flags
        if has_carrier and host.is_free(usual_link):
            corrected = f"{ip}/{peer_address.value.network.prefixlen}"
            text = f"the address {address.value} on {link.name} ({peer.name} uses {usual_link.name})"
            return _replacement(address, corrected, usual_link, text)
    return None


def _replacement(address: LinkAddress, new_value: str, link: ListedLink, text: str) -> SuspectDraft:
    """Return the suspect that gives an address another prefix length or interface."""
    new_address = ip_interface(new_value)
    corrected = LinkAddress(
        value=new_address,
        subnet=new_address,
        options={},
        row=address.row.quoting(new_address, "dev", link.name),
    )
    # Adding first keeps the IPv4 routes of the interface. IPv6 allows only one prefix length per address.
    commands = [add_address(corrected), _delete(address)]
    undo = [add_address(address), _delete(corrected)]
    if new_address.version == 6:
        commands.reverse()
        undo.reverse()
    return SuspectDraft(
        state_class=StateClass.ADDRESS, text=text, row=address.row, commands=commands, undo=undo
    )


def _prefix_length(
    comparison: PeerComparison, link: ListedLink, address: LinkAddress
) -> Iterator[SuspectDraft]:
    """Yield a suspect if the peers in the subnet of an address use another prefix length."""
    current = address.value
    peer_lengths = {}
    for peer in comparison.peers:
        for _, peer_address in peer.host.cluster_addresses:
            if current.ip in peer_address.value.network:
                peer_lengths[peer.name] = peer_address.value.network.prefixlen
    if not peer_lengths:
        return
    # Without a majority, the shortest prefix is the one that includes all hosts.
    shortest = min(current.network.prefixlen, *peer_lengths.values())
    suffixes = {name: f"/{length}" for name, length in peer_lengths.items()}
    usual_suffix, remark = comparison.consensus(f"/{current.network.prefixlen}", suffixes, f"/{shortest}")
    corrected = ip_interface(f"{current.ip}{usual_suffix}")
    if corrected == current:
        return
    local_peers = [ip for ip in comparison.peer_addresses if ip in current.network]
    keeps_peers_local = all(ip in corrected.network for ip in local_peers)
    if keeps_peers_local:
        text = f"the prefix length of {current} on {link.name}{remark}"
        yield _replacement(address, str(corrected), link, text)


def missing_addresses(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the expected addresses that the host lacks or cannot use."""
    yield from _failed_addresses(comparison.host)
    yield from _absent_addresses(comparison)


def _failed_addresses(host: HostNetworkState) -> Iterator[SuspectDraft]:
    """Yield the expected addresses that failed duplicate address detection."""
    for link, address in host.cluster_addresses:
        if "dadfailed" in address.options:
            # A replica does not have the failed address, and "flush" succeeds without it.
            flush = command("ip", "address", "flush", "dev", link.name, "to", ip_network(address.value.ip))
            text = f"the address {address.value} on {link.name}, which failed duplicate address detection"
            yield SuspectDraft(
                state_class=StateClass.ADDRESS,
                text=text,
                row=address.row,
                commands=[flush, add_address(address)],
                undo=[flush],
            )


def _absent_addresses(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the expected addresses that the host lacks, each after its interface if that is missing too."""
    host = comparison.host
    present = [address.value.ip for _, address in host.cluster_addresses]
    created_interfaces: set[str] = set()
    for expected in host.expected:
        if expected in present:
            continue
        peer_addresses = _peer_addresses(comparison, expected)
        if not peer_addresses:
            continue
        peer, peer_link, _ = _preferred_model(peer_addresses)
        if peer_link.name in peer.own_names:
            link = host.links[peer.own_names[peer_link.name]]
            yield _absent_address(expected, peer_addresses, interface=link.name, row=link.address_row)
            continue
        interface_suspect = missing_interface(host, peer, peer_link)
        if interface_suspect is None:
            continue
        if peer_link.name not in created_interfaces:  # Several addresses can need the same interface.
            created_interfaces.add(peer_link.name)
            yield interface_suspect
        yield _absent_address(expected, peer_addresses, interface=peer_link.name, row=interface_suspect.row)


def _preferred_model(peer_addresses: Sequence[_PeerAddress]) -> _PeerAddress:
    """Prefer a peer whose interface has a counterpart here, so that no interface must be created."""
    for candidate in peer_addresses:
        if candidate.link.name in candidate.peer.own_names:
            return candidate
    return peer_addresses[0]


def _absent_address(
    ip: IPv4Address | IPv6Address, peer_addresses: Sequence[_PeerAddress], *, interface: str, row: Row
) -> SuspectDraft:
    """Return the suspect whose reset adds an address, with the prefix length that most peers use."""
    usual_length = mode(peer.address.value.network.prefixlen for peer in peer_addresses)
    address = f"{ip}/{usual_length}"
    return SuspectDraft(
        state_class=StateClass.ADDRESS,
        text=f"the missing address {address} on {interface}",
        row=row.quoting("no address", address, "dev", interface),
        commands=[command("ip", "address", "add", address, "dev", interface)],
        undo=[command("ip", "address", "del", address, "dev", interface)],
        needs=(interface, ip.version),
    )


def _peer_addresses(comparison: PeerComparison, ip: IPv4Address | IPv6Address) -> list[_PeerAddress]:
    """Return the addresses of the peers in the subnet of an own address, or else on its corosync link."""
    same_subnet = []
    same_link = []
    # Each host lists its expected addresses in the order of the corosync links.
    link_number = comparison.host.expected.index(ip)
    for peer in comparison.peers:
        for link, address in peer.host.cluster_addresses:
            peer_link_number = peer.host.expected.index(address.value.ip)
            if ip in address.value.network:
                same_subnet.append(_PeerAddress(peer, link, address))
            elif address.value.version == ip.version and peer_link_number == link_number:
                same_link.append(_PeerAddress(peer, link, address))
    return same_subnet or same_link


def extra_routes(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the routes that the kernel did not derive, except those that a host normally needs."""
    routing = comparison.host.routing
    deleted = {route.key: route for route in routing.deleted}
    for group in route_groups(routing).values():
        for index, route in enumerate(group):
            if route in routing.derived or _is_normal(comparison, route):
                continue
            if len(group) > 1:  # The protocol tells the route apart from a derived route with its key.
                reset = route.command("del", "proto", route.options.get("proto", "boot"))
                undo = route.command("prepend" if index == 0 else "append")
            elif route.key in deleted:  # The route has replaced a derived route.
                reset = deleted[route.key].command("replace")
                undo = route.command("replace")
            else:
                reset = route.command("del")
                undo = route.command("add")
            draft = SuspectDraft(
                state_class=StateClass.ROUTE,
                text=f'the route "{route.row}"',
                row=route.row,
                commands=[reset],
                undo=[undo],
                is_shared=comparison.is_shared(route.command("add")),
            )
            if _is_wide(comparison, route.destination):  # Other traffic may need the route.
                draft.exceptions = partial(_route_exceptions, comparison.host, route)
            yield draft


def add_rule_alternatives(comparison: PeerComparison, draft: SuspectDraft) -> None:
    """Store the alternatives to deleting a routing rule in its draft.

    The routes that the rule selects become its ``parts``. A rule for other traffic too gets ``exceptions``.
    """
    argv = draft.commands[0].argv
    options = dict(pairwise(argv))
    selected = _selected_destinations(argv)
    table = options.get("lookup")
    routes = comparison.host.routing.routes
    in_table = [route for route in routes if route.options.get("table", "main") == table]
    draft.parts = [route.row for route in in_table if contains_network(selected, route.destination)]

    # A rule for certain ports, or one that only rejects certain senders, has no other purpose to preserve.
    selects_ports = "sport" in argv or "dport" in argv
    only_rejects_senders = "lookup" not in argv and "to" not in argv
    is_general = not selects_ports and not only_rejects_senders
    # An exception needs a priority between this rule and the rule for the local table, which has 0.
    priority = int(options["priority"]) if options["priority"].isdecimal() else 0
    if is_general and priority > 1 and _is_wide(comparison, selected):
        draft.exceptions = partial(_rule_exceptions, comparison.host, selected, priority, draft.text)


def _selected_destinations(rule_argv: Sequence[str]) -> _Network:
    """Return the prefix after "to" in a routing rule, or all addresses if the rule is negated or has none."""
    selected = None if "not" in rule_argv else parse_network(dict(pairwise(rule_argv)).get("to", ""))
    return selected or ip_network("::/0" if "-6" in rule_argv else "0.0.0.0/0")


def _is_wide(comparison: PeerComparison, network: _Network) -> bool:
    """Return whether a prefix is a default route, or covers more than a subnet of the cluster."""
    if network.prefixlen == 0:
        return True
    return any(contains_network(network, subnet) and subnet != network for subnet in comparison.subnets)


def _remote_networks(host: HostNetworkState, paths: Sequence[Path], within: _Network) -> list[_Network]:
    """Return the connected subnets that contain the other ends of some paths, or else their addresses."""
    connected = [address.subnet.network for _, address in host.cluster_addresses]
    networks = []
    for path in paths:
        remote = path.destination if path.sender == host.name else path.source
        containing = [subnet for subnet in connected if remote in subnet]
        network = containing[0] if containing else ip_network(remote)
        if network not in networks and contains_network(within, network):
            networks.append(network)
    return networks


def _route_exceptions(host: HostNetworkState, route: Route, paths: Sequence[Path]) -> list[DeviceChange]:
    """Return the more specific routes with which some paths bypass a route, as one change."""
    added = []
    table = route.options.get("table")
    for network in _remote_networks(host, paths, route.destination):
        if table:  # A "throw" route continues the lookup with the next routing rule.
            added.append(Route(type="throw", destination=network, options={"table": table}, row=route.row))
            continue
        # The main table is the last one with routes, so the exception must name the next best route.
        best = _next_best_route(host, route, network)
        if best is not None and best.destination != network:
            added.append(replace(best, destination=network))
    if not added:
        return []
    destinations = ", ".join(str(exception.destination) for exception in added)
    change = DeviceChange(
        commands=tuple(exception.command("add") for exception in added),
        undo=tuple(exception.command("del") for exception in added),
        summary=f'exempt {destinations} from the route "{route.row}"',
    )
    return [change]


def _next_best_route(host: HostNetworkState, excluded: Route, network: _Network) -> Route | None:
    """Return the most specific other route to a network through one of the cluster's interfaces."""
    usable = []
    for route in host.routing.routes:
        if route is excluded or not route.is_plain:
            continue
        if contains_network(route.destination, network) and route.options.get("dev") in host.cluster_links:
            usable.append(route)
    return max(usable, key=lambda route: route.destination.prefixlen, default=None)


def _rule_exceptions(
    host: HostNetworkState, selected: _Network, priority: int, text: str, paths: Sequence[Path]
) -> list[DeviceChange]:
    """Return the earlier rules that select the main table for some paths, as one change."""
    networks = _remote_networks(host, paths, selected)
    if not networks:
        return []
    tool = ("ip", "-6", "rule") if selected.version == 6 else ("ip", "rule")
    commands = []
    undo = []
    for network in networks:
        rule = ("priority", priority - 1, "to", network, "lookup", "main")
        commands.append(command(*tool, "add", *rule))
        undo.append(command(*tool, "del", *rule))
    summary = f"exempt {', '.join(map(str, networks))} from {text}"
    return [DeviceChange(commands=tuple(commands), undo=tuple(undo), summary=summary)]


def _is_connected(host: HostNetworkState, route: Route) -> bool:
    """Return whether a route is equivalent to the one that the kernel derives from an address."""
    link = host.links.get(route.options.get("dev", ""))
    if link is None or not route.is_plain or route.gateways:
        return False
    source = route.options.get("src")
    for address in link.addresses:
        has_usual_source = source is None or source == str(address.value.ip)
        if address.subnet.network == route.destination and has_usual_source:
            return True
    return False


def _is_normal(comparison: PeerComparison, route: Route) -> bool:
    """Return whether a route is a connected route, or the last route to a destination that the host needs."""
    host = comparison.host
    destination = route.destination
    if not route.is_plain:
        return False
    if _is_connected(host, route):
        return True
    if destination in _MULTICAST:
        cluster_interfaces = {link.name for link, _ in host.cluster_addresses}
        return route.options.get("dev") in cluster_interfaces
    # Of several routes to one destination, the kernel lists the least preferred one last.
    alike = [other for other in host.routing.routes if other.is_plain and other.destination == destination]
    if route is not alike[-1]:
        return False
    return destination.prefixlen == 0 or _is_only_route_to_peer(comparison, destination)


def _is_only_route_to_peer(comparison: PeerComparison, destination: _Network) -> bool:
    """Return whether a prefix contains a peer that no wider route and no connected subnet covers.

    The default route does not count, because a site adds a specific route where the default is unsuitable.
    """
    host = comparison.host
    plain = [route.destination for route in host.routing.routes if route.is_plain]
    alternatives = [network for network in plain if 0 < network.prefixlen < destination.prefixlen]
    alternatives += [address.subnet.network for _, address in host.addresses]
    covered_peers = [ip for ip in comparison.peer_addresses if ip in destination]
    return any(not _is_in_any(ip, alternatives) for ip in covered_peers)


def _is_in_any(ip: IPv4Address | IPv6Address, networks: Iterable[_Network]) -> bool:
    return any(ip in network for network in networks)


def missing_routes(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the connected and local routes that are missing, and the routes that only the peers have."""
    host = comparison.host
    for route in (*_missing_own_routes(host), *_routes_of_peers(comparison)):
        # "add" fails if a route with the same key exists.
        has_equal = any(other.key == route.key for other in host.routing.routes)
        add = route.command("prepend" if has_equal else "add")
        after_verb = add.argv.index("route") + 2
        words = " ".join(add.argv[after_verb:])
        yield SuspectDraft(
            state_class=StateClass.ROUTE,
            text=f'the missing route "{words}"',
            row=route.row.quoting("no route", words),
            commands=[add],
            undo=[route.command("del")],
            needs=(route.options["dev"], route.destination.version),
            is_shared=comparison.is_shared(route.command("del", "proto", "kernel")),
        )


def _missing_own_routes(host: HostNetworkState) -> list[Route]:
    """Return the routes that follow from the host's addresses, but that the host does not have."""
    groups = route_groups(host.routing)
    missing = []
    for route in host.routing.deleted:
        group = groups.get(route.key, [])
        is_replaced = len(group) == 1 and group[0] not in host.routing.derived
        if not is_replaced:  # Otherwise the replacement is the suspect.
            missing.append(route)
    return missing + _missing_prefix_routes(host)


def _missing_prefix_routes(host: HostNetworkState) -> list[Route]:
    """Return the routes to the cluster's subnets that a program should have added instead of the kernel."""
    missing = []
    connected = [route for route in host.routing.routes if _is_connected(host, route)]
    routed = {(route.options["dev"], route.destination) for route in connected}
    for link, address in host.cluster_addresses:
        subnet = address.subnet.network
        # With this flag, the kernel leaves the route to a program such as NetworkManager.
        needs_route = "noprefixroute" in address.options and subnet.num_addresses > 1
        if needs_route and (link.name, subnet) not in routed:
            missing.append(Route(destination=subnet, options={"dev": link.name}, row=address.row))
    return missing


def _routes_of_peers(comparison: PeerComparison) -> Iterator[Route]:
    """Yield the routes of the peers that would lead this host to a remote peer or to multicast groups."""
    host = comparison.host
    if not host.routing.routes:  # The routes were not recorded.
        return
    local_subnets = _local_subnets(comparison)
    remote_peers = [ip for ip in comparison.peer_addresses if not _is_in_any(ip, local_subnets)]
    by_destination: dict[_Network, dict[str, Route]] = {}
    for peer in comparison.peers:
        for route in _adoptable_routes(host, peer, local_subnets):
            destination = route.destination
            # A sender that selects no interface uses the default route for multicast.
            carries_multicast = destination in _MULTICAST or destination.prefixlen == 0
            leads_to_remote_peer = any(ip in destination for ip in remote_peers)
            if carries_multicast or leads_to_remote_peer:
                by_destination.setdefault(destination, {})[peer.name] = route
    for by_peer in by_destination.values():
        # If all peers are local, the route may be unnecessary, so most peers must have it.
        routes = list(by_peer.values())
        is_on_most_peers = len(routes) * 2 > len(comparison.peers)
        if remote_peers or is_on_most_peers:
            yield routes[0]


def _local_subnets(comparison: PeerComparison) -> set[_Network]:
    """Return the connected subnets of a host, and those of its missing addresses, which other resets add."""
    host = comparison.host
    subnets = {address.subnet.network for _, address in host.addresses}
    for subnet in comparison.subnets:
        if any(ip in subnet for ip in host.expected):
            subnets.add(subnet)
    return subnets


def _adoptable_routes(
    host: HostNetworkState, peer: PeerHost, local_subnets: set[_Network]
) -> Iterator[Route]:
    """Yield a peer's routes that the host lacks and could use, with the host's own interface names."""
    own_destinations = {route.destination for route in host.routing.routes if route.is_plain}
    for route in peer.host.routing.routes:
        device = peer.own_names.get(route.options.get("dev", ""))
        if not route.is_plain or not device or route.destination in own_destinations:
            continue
        reaches_gateways = all(_is_in_any(gateway, local_subnets) for gateway in route.gateways)
        if reaches_gateways:
            options = {key: route.options[key] for key in _ADOPTED_OPTIONS if key in route.options}
            options["dev"] = device
            # No line shows the missing route, so it cites the first line of the host's own routes.
            yield replace(route, options=options, row=host.routing.routes[0].row)
