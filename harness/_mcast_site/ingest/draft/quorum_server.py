"""Adds a cluster's qnetd host to a draft, with a placeholder router if the host is in another subnet."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Network

from _mcast_site.model.cabling import Cabling
from _mcast_site.model.names import to_scenario_name
from ..configs.read import Configuration
from .addresses import with_addresses
from .cluster_networks import QuorumServer, parse_ipv4
from .extra_interfaces import PlacedNetwork, most_used_switch, used_ports
from .hosts.uplinks import Uplink, is_host, possible_host_names, uplink
from .interface_ports import InterfaceRequest, find_ports
from .model import DraftNode, DraftSwitch
from .nodes import draft_interface

_NAMES = ("qnetd", "qdevice")
_ROUTER, _REMOTE_SWITCH = "qnetd-gateway", "qnetd-network"
_REMOTE_PREFIX = 24
_TITLE = "quorum device"


@dataclass(frozen=True, slots=True, kw_only=True)
class PlacedServer:
    """The qnetd host. If it is behind a router, ``router`` and ``switch`` are placeholders for the route."""

    node: DraftNode
    uplink: Uplink | None
    router: DraftNode | None = None
    switch: DraftSwitch | None = None
    guesses: tuple[str, ...] = ()

    @property
    def attached(self) -> DraftNode:
        """The interface that is connected to one of the cluster's switches."""
        return self.router or self.node


def place_server(
    server: QuorumServer,
    placed: PlacedNetwork,
    found: Sequence[Configuration],
    cabling: Cabling,
    others: Sequence[DraftNode],
) -> PlacedServer:
    """Attach the qnetd host to the network ``placed``. ``others`` lists the interfaces of the nodes."""
    address = server.host if parse_ipv4(server.host) else ""
    way = uplink([host for host in found if is_host(host)], "", address) if address else None
    used = {*cabling.devices, *(node.name for node in others)}
    name = next(_names(server, way, used))
    subnet, switch = placed.network.subnet, most_used_switch(placed.interfaces.values())
    guesses = [f"{_TITLE}: {server.guess}"] if server.guess else []
    if server.is_routed:
        near = DraftNode(name=_ROUTER, on=switch, vlan=placed.vlan, prefix_length=subnet.prefixlen)
        remote = _remote_subnet(address)
        node = DraftNode(name=name, on=_REMOTE_SWITCH, address=address, prefix_length=remote.prefixlen)
        far = replace(node, name=_ROUTER, nic="eth1", address="")
        near = with_addresses((*others, near), found, placed.vlan, str(subnet))[-1]
        far = with_addresses((node, far), found, None, str(remote))[-1]
        title = "placeholder for the network of the quorum device"
        return PlacedServer(
            node=node,
            uplink=way,
            router=replace(near, nics=(far,)),
            switch=DraftSwitch(
                name=_REMOTE_SWITCH, title=title, settings={"profile": "class-c"}, is_read=False
            ),
            guesses=tuple(guesses),
        )
    request = InterfaceRequest(names=(name, server.host, *_NAMES), way=way, vlan=placed.vlan)
    (ports,) = find_ports(cabling, [request], used_ports(cabling.index, others)).values()
    node = draft_interface((name, address), way, ports, switch, cabling.index)
    node = with_addresses(
        (*others, replace(node, prefix_length=subnet.prefixlen)), found, placed.vlan, str(subnet)
    )[-1]
    if not ports.selected:
        guesses.append(
            f"{_TITLE}: no port description or neighbour table names {name}, so it is placed on {switch}"
        )
    if way is not None and way.bridge is not None:
        guesses.append(f"{_TITLE}: the bridge {way.bridge.name} of {name} is assumed to forward its traffic")
    return PlacedServer(node=node, uplink=way, guesses=tuple(guesses))


def _names(server: QuorumServer, way: Uplink | None, used: Collection[str]) -> Iterator[str]:
    """Yield the possible names of the qnetd host in the scenario, best first."""
    known: tuple[str, ...] = () if parse_ipv4(server.host) else (server.host.partition(".")[0],)
    known += () if way is None else possible_host_names(way.host)[:1]
    candidates = (*map(to_scenario_name, known), *(f"{_NAMES[0]}{n or ''}" for n in range(len(used) + 1)))
    return (name for name in candidates if name and name not in used)


def _remote_subnet(address: str) -> IPv4Network:
    """Return the smallest subnet, /24 or larger, in which ``address`` is a valid host address."""
    subnet = IPv4Network((address, _REMOTE_PREFIX), strict=False)
    while address in {str(subnet[0]), str(subnet[-1])}:
        subnet = subnet.supernet()
    return subnet
