"""Checks on ring addresses, and on the routes and neighbour entries for a node's peers."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_interface, ip_network

from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.diagnosis.graded_findings import Graded, by_health, shell
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.facts.cluster import ClusterLink, Totem
from _mcast_site.facts.host_multicast import STRICT_RP_FILTER
from _mcast_site.facts.hosts import (
    ConfiguredInterface,
    CorosyncSettings,
    GroupUnroutable,
    Neighbour,
    Route,
    RouteTable,
    RoutingRule,
)
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Fact
from .configured_state import missing_adapters
from .host_paths import (
    ClusterPath,
    ClusterStatus,
    ConnectionHealth,
    Peer,
    cluster_paths,
    is_stopped,
    ring_paths,
)
from .host_state import NO_ROUTE, HostFacts, Prefix, host_states
from .identities import find_mac_owner

_MULTICAST = ip_network("224.0.0.0/4")


def find_missing_addresses(case: FactIndex) -> Iterator[Graded]:
    """Find ring addresses that are missing from their node, if the node's address listing is complete."""
    for path in case.derived(cluster_paths):
        host = path.host
        if path.address is None or path.prefix is not None or not host.lists_all_addresses:
            continue
        name = path.stack[0].name if path.stack else ""
        usual = _usual_prefix(path)
        target = (
            shell("{} dev {}", f"{path.address}/{usual.network.prefixlen}", name) if usual and name else ""
        )
        text = f"{host.label} does not have {path.address}, its address for {path.purpose}"
        # A pasted listing may have been shortened.
        unknown = Weight.POINTS if case.has_symptoms else Weight.SUGGESTS
        finding = RuleFinding(
            text=text,
            facts=(path.stack[0] if path.stack else host.interfaces["lo"],),
            site=path.site(),
            title=text,
            at=f"on {host.label}",
            remedy=(
                f"assign {path.address} to {name or 'the cluster interface'} on {host.label}, or correct "
                f"ring{path.link}_addr in corosync.conf; then restart corosync on {host.label}"
            ),
            commands=(f"ip address add {target}",) if target else (),
            undo=(f"ip address del {target}",) if target else (),
        )
        for profile in host.all(ConfiguredInterface):
            if profile.depends_on_dhcp and any(
                ip_interface(own).ip == path.address for own in profile.addresses
            ):
                finding = _with_dhcp_timeout(finding, profile, host.label)
        for missing in case.derived(missing_adapters):
            addresses = [ip_interface(own).ip for own in missing.configured.addresses]
            if missing.host is host and path.address in addresses:
                # The address cannot be assigned until the adapter has been identified.
                finding = replace(finding, remedy=missing.finding.remedy, commands=(), undo=())
        yield Weight.PROVES if is_stopped(host) else by_health(path.health, unknown=unknown), finding


def _with_dhcp_timeout(finding: RuleFinding, profile: ConfiguredInterface, host: str) -> RuleFinding:
    """Explain a missing address that is configured in a profile which also uses DHCP."""
    text = (
        f"{finding.text}: the profile of {profile.name} also uses DHCP, and NetworkManager removes the "
        "address when DHCP times out"
    )
    remedy = f"set `ipv4.method manual` in the profile of {profile.name} on {host}, and activate the profile"
    return replace(finding, text=text, title=text, facts=(*finding.facts, profile), remedy=remedy)


def find_other_bound_addresses(case: FactIndex) -> Iterator[Graded]:
    """Find corosync daemons that are bound to a different address from the one in the node list."""
    for path in case.derived(cluster_paths):
        for ring in path.host.all(ClusterLink):
            bound = path.host.resolve(ring.address)
            # With udp and udpu, corosync-cfgtool 3.1 prints the address of a peer instead of its own.
            is_own = bound in path.host.addresses or case.traffic.transport == "knet"
            if (
                ring.link == path.link
                and is_own
                and bound
                and bound != path.address
                and not bound.is_loopback
            ):
                text = (
                    f"corosync on {path.host.label} uses {bound} for link {ring.link}, but the node list "
                    f"has {path.address}"
                )
                yield (
                    by_health(path.health, broken=Weight.POINTS, unknown=Weight.SUGGESTS),
                    RuleFinding(
                        text=text,
                        facts=(ring,),
                        site=path.site(),
                        title=text,
                        remedy=(
                            f"restart corosync on {path.host.label}; if bindnetaddr is set, set it to "
                            f"{path.address}"
                        ),
                    ),
                )


def _usual_prefix(path: ClusterPath) -> Prefix | None:
    """Return the most common prefix among the peers whose subnet contains this node's ring address."""
    held = (peer.host.addresses.get(peer.address) for peer in path.peers if peer.host and peer.address)
    prefixes = [entry[1] for entry in held if entry and path.address and path.address in entry[1].network]
    counts = Counter(prefix.network for prefix in prefixes)
    return max(prefixes, key=lambda prefix: counts[prefix.network], default=None)


def find_wrong_prefixes(case: FactIndex) -> Iterator[Graded]:
    """Find nodes whose subnet excludes a peer, although the peer's subnet includes the node's address."""
    for path in ring_paths(case):
        usual, own = _usual_prefix(path), path.prefix
        if usual is None or own is None:
            continue
        outside = [
            peer
            for peer in path.peers
            if peer.address and peer.address in usual.network and peer.address not in own.network
            if peer.health is not ConnectionHealth.WORKING
        ]
        if not outside:
            continue
        name, right = path.stack[0].name, f"{own.ip}/{usual.network.prefixlen}"
        text = f"{path.host.label} has {own} on {name}, but its peers are in {usual.network}"
        delete, add = "ip address del {} dev {}", "ip address add {} dev {}"
        yield (
            by_health(_worst(outside)),
            RuleFinding(
                text=f"{text}, so {join_names(peer.name for peer in outside)} cannot be reached directly",
                facts=(path.stack[0],),
                site=path.site(),
                title=text,
                at=f"on {path.host.label}",
                remedy=f"change the address of {name} on {path.host.label} to {right}",
                commands=(shell(delete, own, name), shell(add, right, name)),
                undo=(shell(delete, right, name), shell(add, own, name)),
            ),
        )


def _worst(peers: list[Peer]) -> ConnectionHealth:
    return (
        ConnectionHealth.BROKEN
        if any(peer.health is ConnectionHealth.BROKEN for peer in peers)
        else peers[0].health
    )


def _ring_names(host: HostFacts) -> list[str]:
    """Return the names and addresses of all links in the node list of a host."""
    names: list[str] = []
    for config in host.all(CorosyncSettings):
        names += config.ring_addresses
    return list(dict.fromkeys(names))


def find_loopback_names(case: FactIndex) -> Iterator[Graded]:
    """Find host names in the node list that a node resolves to a loopback address."""
    status = case.derived(ClusterStatus)
    for host in case.derived(host_states).values():
        for name in _ring_names(host):
            address = host.resolve(name)
            if name in host.names and address is not None and address.is_loopback:
                own = status.nodes[host.name]
                peers = [node for node in case.traffic.nodes if own is not None and node != own]
                is_working = (
                    own
                    and peers
                    and all(status.between(own, peer, "0") is ConnectionHealth.WORKING for peer in peers)
                )
                text = f"{host.label} resolves the ring address {name} to {address}"
                yield (
                    Weight.SUGGESTS if is_working else Weight.PROVES,
                    RuleFinding(
                        text=text,
                        facts=(host.names[name],),
                        site=FaultSite(host=host.name),
                        title=text,
                        command=shell("getent ahosts {}", name),
                        at=f"on {host.label}",
                        tells="the first address must be the node's address in the cluster network",
                        remedy=(
                            f"remove {name} from the line for {address} in /etc/hosts on {host.label}, "
                            "or use IP "
                            "addresses in corosync.conf; then restart corosync"
                        ),
                    ),
                )


def _is_relayed(case: FactIndex) -> bool:
    """Return whether two members may be unable to reach each other, although the membership is complete.

    Without kronosnet, the token needs only the next node, and any node can retransmit a lost message.
    """
    is_retransmitting = any(event.what is Totem.RETRANSMITS for event in case.totem_events)
    return is_retransmitting and case.traffic.transport in {"udp", "udpu"}


def _bad_routes(path: ClusterPath, *, is_relayed: bool = False) -> dict[tuple[Route, Fact], list[Peer]]:
    """Return the peers for which a node has no route, or a route that bypasses their common subnet."""
    found: dict[tuple[Route, Fact], list[Peer]] = {}
    master = path.host.interfaces.get(path.stack[0].master) if path.stack else None
    if master is not None and master.kind == "vrf":
        return found  # Interfaces in a VRF use a separate routing table.
    for peer in path.peers:
        if peer.address is None or peer.address in path.host.addresses:
            continue
        result = path.host.route(peer.address, path.address)
        if result is None:
            continue
        route = result[0]
        if peer.health is ConnectionHealth.WORKING and (route.kind == "unicast" or not is_relayed):
            continue
        is_local = path.prefix is not None and peer.address in path.prefix.network
        is_diverted = is_local and (bool(route.gateway) or not _uses_own_interface(path, route))
        if route.kind != "unicast" or is_diverted:
            found.setdefault(result, []).append(peer)
    return found


def _uses_own_interface(path: ClusterPath, route: Route) -> bool:
    """Return whether a route uses an interface with the path's address. A routed mesh has several of them."""
    if path.stack[0].name in route.interfaces:
        return True
    interfaces = (path.host.interfaces.get(name) for name in route.interfaces)
    return any(found is not None and str(path.prefix) in (found.addresses or ()) for found in interfaces)


def _is_filtered(path: ClusterPath, route: Route) -> bool:
    """Return whether strict reverse path filtering drops packets from the peers that use this route."""
    if route.kind != "unicast" or path.prefix is None or path.prefix.version != 4:
        return False
    setting = path.host.setting("rp_filter", path.stack[0].name)
    return (
        setting is not None
        and setting.value == STRICT_RP_FILTER
        and path.stack[0].name not in route.interfaces
    )


def find_bad_routes(case: FactIndex) -> Iterator[Graded]:
    """Find peers to which a node has no route, a rejecting route, or a route through another interface."""
    for path in case.derived(cluster_paths):
        is_relayed = bool(path.link) and case.derived(_is_relayed)
        for (route, fact), peers in _bad_routes(path, is_relayed=is_relayed).items():
            unknown = Weight.SUGGESTS if route.kind == "unicast" else Weight.POINTS
            weight = by_health(_worst(peers), unknown=unknown) or Weight.POINTS
            yield weight, _bad_route(path, route, fact, peers)


def _bad_route(path: ClusterPath, route: Route, fact: Fact, peers: list[Peer]) -> RuleFinding:
    host = path.host.label
    targets = join_names(f"{peer.name} ({peer.address})" for peer in peers)
    commands, undo = _route_change(path, route, fact, peers[0])
    if route is NO_ROUTE:
        text = f"{host} has no route to {targets}"
    elif route.kind != "unicast":
        text = (
            f"{host} has a {route.kind} {'rule' if isinstance(fact, RoutingRule) else 'route'} for {targets}"
        )
    else:
        via = f"the gateway {route.gateway}" if route.gateway else join_names(route.interfaces)
        text = f"{host} routes {targets} through {via} instead of directly through {path.stack[0].name}"
    source = shell(" from {}", path.address) if path.prefix is not None and path.address else ""
    return RuleFinding(
        text=f"{text}, which affects {path.purpose}",
        facts=(fact,),
        site=path.site(),
        title=text,
        command=shell("ip route get {}", peers[0].address) + source,
        at=f"on {host}",
        remedy=(
            f"run `{commands[0]}` on {host}, and update the persistent configuration"
            if commands
            else f"add a route to {peers[0].address} on {host}"
        ),
        commands=commands,
        undo=undo,
    )


def _route_change(
    path: ClusterPath, route: Route, fact: Fact, peer: Peer
) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return the command that repairs a route and the command that reverts the repair, if they are known."""
    assert peer.address is not None, "only peers with an address are looked up"
    ip = "ip -6" if peer.address.version == 6 else "ip"
    if isinstance(fact, RoutingRule):
        rule = shell(
            "priority {} from {} to {} {}",
            fact.priority,
            fact.source or "all",
            fact.destination or "all",
            fact.action,
        )
        return (f"{ip} rule del {rule}",), (f"{ip} rule add {rule}",)
    subnet = path.prefix.network if path.prefix is not None and peer.address in path.prefix.network else None
    if route is NO_ROUTE or (
        subnet is not None
        and ip_network(route.destination).prefixlen < subnet.prefixlen
        and route.table == "main"
    ):
        direct = shell("{} dev {}", subnet, path.stack[0].name) if subnet else ""
        return ((f"{ip} route add {direct}",), (f"{ip} route del {direct}",)) if direct else ((), ())
    if address := _spare_address(path, route):
        target = shell("{} dev {}", address, route.interfaces[0])
        return (f"ip address del {target}",), (f"ip address add {target}",)
    words = shell("{} {}", route.kind, route.destination).removeprefix("unicast ")
    words += shell(" via {}", route.gateway) if route.gateway else ""
    words += shell(" dev {}", route.interfaces[0]) if route.interfaces else ""
    words += shell(" table {}", route.table) if route.table != "main" else ""
    words += f" metric {route.metric}" if route.metric else ""
    return (f"{ip} route del {words}",), (f"{ip} route add {words}",)


def _spare_address(path: ClusterPath, route: Route) -> Prefix | None:
    """Return the address that creates a connected route, unless a gateway or corosync depends on it."""
    host = path.host
    if route.gateway or route.table != "main":
        return None
    for table in host.all(RouteTable):
        if any(other.gateway and other.interfaces == route.interfaces for other in table.routes):
            return None
    in_use = {path.address, *map(host.resolve, _ring_names(host))}
    addresses = []
    for interface, prefix in host.addresses.values():
        if (interface.name,) == route.interfaces and prefix.network == ip_network(route.destination):
            addresses.append(prefix)
    return addresses[0] if len(addresses) == 1 and addresses[0].ip not in in_use else None


def find_reverse_path_failures(case: FactIndex) -> Iterator[Graded]:
    """Find peers whose packets strict rp_filter drops, because they are routed through another interface."""
    for path in ring_paths(case):
        for (route, fact), peers in _bad_routes(path).items():
            if not _is_filtered(path, route):
                continue
            host, name = path.host.label, path.stack[0].name
            setting = path.host.setting("rp_filter", name)
            key = f"net.ipv4.conf.{name.replace('.', '/')}.rp_filter"
            text = (
                f"rp_filter on {host} drops the packets of {join_names(peer.name for peer in peers)}, "
                "which arrive "
                f"on {name} but are routed through {join_names(route.interfaces)}"
            )
            commands, undo = _route_change(path, route, fact, peers[0])
            yield (
                by_health(_worst(peers)),
                RuleFinding(
                    text=text,
                    facts=(fact, *filter(None, [setting])),
                    site=path.site(),
                    title=text,
                    command=shell("ip route get {}; nstat -az TcpExtIPReversePathFilter", peers[0].address),
                    at=f"on {host}",
                    tells="the route names the other interface, and the counter increases",
                    remedy=f"route the peers through {name}; if the asymmetry is intended, set {key} to 2",
                    commands=commands,
                    undo=undo,
                ),
            )


def find_unroutable_groups(case: FactIndex) -> Iterator[Graded]:
    """Find failures to join or send to a group, and check whether the routing table explains them."""
    for failure in case.all(GroupUnroutable):
        host = case.derived(host_states)[failure.where]
        tables = [table for table in host.all(RouteTable) if table.version == 4]
        routes = [route for table in tables for route in table.routes if route.kind == "unicast"]
        networks = [ip_network(route.destination) for route in routes]
        has_route = any(network.version == 4 and network.overlaps(_MULTICAST) for network in networks)
        names = list(dict.fromkeys(name for route in routes for name in route.interfaces))
        target = shell("224.0.0.0/4 dev {}", names[0] if len(names) == 1 else "INTERFACE")
        is_exact = len(names) == 1 and not has_route
        table = "; it has no default route and no route for 224.0.0.0/4" if tables and not has_route else ""
        yield (
            Weight.PROVES if table else Weight.POINTS,
            RuleFinding(
                text=f"on {host.label}, {failure.describe()}{table}",
                facts=(failure, *tables),
                site=FaultSite(host=host.name),
                title=f"{host.label} has no route or working interface for the multicast group",
                command="ip route get GROUP; ip -br link",
                at=f"on {host.label}",
                tells=(
                    "the group must be routed through the intended interface, and that interface must be up"
                ),
                remedy=f"run `ip route add {target}`, or make the program select an interface that is up",
                commands=(f"ip route add {target}",) if is_exact else (),
                undo=(f"ip route del {target}",) if is_exact else (),
            ),
        )


def find_duplicate_addresses(case: FactIndex) -> Iterator[Graded]:
    """Find ring addresses, and MAC addresses of ring interfaces, that are also in use on another host."""
    hosts = [host for host in case.derived(host_states).values() if host.name and not host.is_ambiguous]
    paths = ring_paths(case)
    for path in paths:
        assert path.address is not None, "a corosync link always has an address"
        top, owner = path.stack[0], path.host
        if str(path.prefix) in top.duplicates:
            text = f"duplicate address detection failed for {path.address} on {top.name} of {owner.label}"
            yield Weight.PROVES, _duplicate(path, text, (top,))
        for host in hosts if owner.name else ():
            held = host.addresses.get(path.address)
            if host is owner or held is None or held[0].name == "lo" or not held[0].is_enabled:
                continue
            if (
                case.derived(ClusterStatus).nodes[host.name] is case.derived(ClusterStatus).nodes[owner.name]
                and held[0].mac == top.mac
            ):
                continue  # the same host under another name
            text = (
                f"{host.name} also has {path.address} on {held[0].name}, the address of {owner.name} for "
                f"{path.purpose}"
            )
            target = shell("{} dev {}", held[1], held[0].name)
            finding = replace(
                _duplicate(path, text, (top, held[0])),
                site=FaultSite(host=host.name, peer=owner.name, link=path.link, interface=held[0].name),
                remedy=f"remove {path.address} from {held[0].name} on {host.name}",
                commands=(f"ip address del {target}",),
                undo=(f"ip address add {target}",),
            )
            yield Weight.PROVES, finding
        yield from _shared_macs(path, paths)


def _shared_macs(path: ClusterPath, paths: list[ClusterPath]) -> Iterator[Graded]:
    top = path.stack[0]
    for other in paths:
        is_neighbour = (
            path.prefix is not None and other.address is not None and other.address in path.prefix.network
        )
        if (
            top.mac
            and other.stack[0].mac == top.mac
            and is_neighbour
            and path.host.name < other.host.name
            and path.address != other.address
        ):
            text = (
                f"{path.host.label} and {other.host.label} have the same MAC address {top.mac} on "
                f"{path.purpose}"
            )
            finding = replace(
                _duplicate(path, text, (top, other.stack[0])),
                site=FaultSite(
                    host=other.host.name, peer=path.host.name, link=path.link, interface=other.stack[0].name
                ),
                command=shell("ip -br link show {}", top.name),
                at="on both nodes",
                tells="the MAC addresses must differ",
                remedy=f"give {other.stack[0].name} on {other.host.label} a unique MAC address",
            )
            yield Weight.PROVES, finding


def _duplicate(path: ClusterPath, text: str, facts: tuple[Fact, ...]) -> RuleFinding:
    is_ipv4 = path.address is not None and path.address.version == 4
    command = "arping -D -c 3 -I {} {}" if is_ipv4 else "ip -6 address show dev {} to {}"
    return RuleFinding(
        text=text,
        facts=facts,
        site=path.site(),
        title=text,
        command=shell(command, path.stack[0].name, path.address),
        at=f"on {path.host.label}",
        tells="any reply, or the flag dadfailed, shows that another device has the address",
        remedy=f"find the other device that uses {path.address}, and give it another address",
    )


def find_wrong_neighbours(case: FactIndex) -> Iterator[Graded]:
    """Find neighbour entries whose MAC address does not belong to any interface of the peer.

    With proxy ARP, which many clouds use, the MAC addresses never match, so dynamic entries prove nothing.
    """
    paths = ring_paths(case)
    entries = [
        (path, peer, entry, any(link.mac == entry.mac for link in peer.host.interfaces.values()))
        for path in paths
        for peer in path.peers
        if peer.host is not None
        and peer.address in peer.host.addresses
        and peer.host.addresses[peer.address][0].mac
        if (entry := path.host.neighbours.get((str(peer.address), path.stack[0].name))) and entry.mac
    ]
    direct_links = {path.link for path, _, _, is_right in entries if is_right}
    for path, peer, entry, is_right in entries:
        owner = next((other for other in paths if other.host is peer.host and other.link == path.link), None)
        if is_right or owner is None:
            continue
        if entry.state == "PERMANENT":
            is_hidden = case.derived(_is_relayed)
            yield (
                by_health(peer.health) or (Weight.POINTS if is_hidden else None),
                _static_entry(path, owner, entry),
            )
        elif path.link in direct_links:
            finding = _other_device(case, owner, entry, peer.name)
            text = f"{finding.text}, according to the neighbour table of {path.host.label}"
            yield by_health(peer.health, unknown=Weight.SUGGESTS), replace(finding, text=text)


def _other_device(case: FactIndex, owner: ClusterPath, entry: Neighbour, node: str) -> RuleFinding:
    """Report the device that answers for the address of a node, by its name if the input shows it."""
    claim = f"answers for {entry.address}, the address of {node}"
    device = find_mac_owner(case, entry.mac)
    if device is None:
        return _duplicate(owner, f"another device ({entry.mac}) {claim}", (entry, owner.stack[0]))
    finding = _duplicate(owner, f"{device.describe()} {claim}", (entry, owner.stack[0], device.fact))
    remedy = f"remove {entry.address} from {device.describe()}, whose MAC address is {entry.mac}"
    return replace(finding, remedy=remedy)


def _static_entry(path: ClusterPath, owner: ClusterPath, entry: Neighbour) -> RuleFinding:
    host, target = path.host.label, shell("{} dev {}", entry.address, entry.interface)
    text = (
        f"{host} has a static neighbour entry with a wrong MAC address for {owner.host.label} "
        f"({entry.address})"
    )
    return RuleFinding(
        text=f"{text}: {entry.mac} instead of {owner.stack[0].mac}",
        facts=(entry, owner.stack[0]),
        site=path.site(),
        title=text,
        command=f"ip neigh show {target}",
        at=f"on {host}",
        tells=f"the entry must have the MAC address {owner.stack[0].mac}",
        remedy=(
            f"run `ip neigh del {target}` on {host}, and remove the entry from the configuration that adds it"
        ),
        commands=(f"ip neigh del {target}",),
        undo=(f"ip neigh replace {target}" + shell(" lladdr {} nud permanent", entry.mac),),
    )
