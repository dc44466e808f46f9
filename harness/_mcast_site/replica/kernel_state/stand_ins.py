"""Creates a stand-in for a cluster node that has no snapshot.

A stand-in has the default state of Linux, and one adapter for each of its addresses in the node list. The
settings on which all nodes must agree are copied from a recorded host, the *model*. These are the VLAN tags,
the MTU, the prefix length, and the files that corosync reads.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from ipaddress import IPv4Address, IPv4Interface, IPv6Address, IPv6Interface, ip_interface, ip_network
from itertools import chain

from _mcast.config.linux_commands import command
from _mcast_site.changes.needs.outside_hosts import subnet_containing
from _mcast_site.changes.needs.stand_in_nodes import USUAL_PREFIX
from .comparison import HostNetworkState
from .daemon_files import AUTHKEY, COROSYNC, HOSTS
from .link_listing import LinkAddress, ListedLink
from .links import LOOPBACK_MTU, activation_steps, creation_steps, stack
from .listings import Row
from .model import HostState, RecordedInterface, RestoreStep
from .routing import Route, Routing, routing_steps

_Addresses = Sequence[IPv4Address | IPv6Address]
_NO_ROW = Row(words=(), file="", line=0)
_LOOPBACK_ENTRY = re.compile(r"(?m)^(?:127\.|::1\b).*\n")
_ANY_KEY = "0" * 256


def stand_in_host(
    name: str, model: HostNetworkState, addresses: Mapping[str, _Addresses]
) -> HostNetworkState:
    """Return the network state of a stand-in. ``addresses`` holds the addresses of every node, by link.

    The model must have all of its addresses.
    """
    interfaces = [_link("lo", LOOPBACK_MTU)]
    routing = Routing()
    ips_by_link = zip(addresses[name], model.expected, strict=False)
    for link_number, (ip, model_ip) in enumerate(ips_by_link):
        on_link, on_other_links = _split_by_link(addresses, link_number)
        model_interface, model_address = _find_address(model, model_ip)
        prefix_length = _prefix_length(model, model_address, on_link, on_other_links)
        address = ip_interface((ip, prefix_length))

        *lower_layers, top_layer = _copy_stack(f"link{link_number}", model_interface, model)
        interfaces += [*lower_layers, _with_address(top_layer, address)]
        routing.routes += _routes_to_remote_nodes(top_layer.name, address, on_link)
    by_name = {interface.name: interface for interface in interfaces}
    return HostNetworkState(
        name=f"the stand-in for {name}",
        links=by_name,
        options=(),
        routing=routing,
        entries=(),
        steps=[*creation_steps(by_name), *activation_steps(by_name), *routing_steps(routing)],
        expected=addresses[name],
    )


def _split_by_link(addresses: Mapping[str, _Addresses], link_number: int) -> tuple[_Addresses, _Addresses]:
    """Return the addresses that the nodes have on one corosync link, and all of their other addresses."""
    on_link = [by_link[link_number] for by_link in addresses.values() if link_number < len(by_link)]
    on_other_links = [ip for ip in chain.from_iterable(addresses.values()) if ip not in on_link]
    return on_link, on_other_links


def _with_address(interface: ListedLink, address: IPv4Interface | IPv6Interface) -> ListedLink:
    row = _NO_ROW.quoting(address, "dev", interface.name)
    return replace(interface, addresses=[LinkAddress(value=address, subnet=address, options={}, row=row)])


def _routes_to_remote_nodes(
    interface: str, address: IPv4Interface | IPv6Interface, node_ips: _Addresses
) -> list[Route]:
    """Return a host route to each node that is outside the subnet of the stand-in's ``address``."""
    gateway = _choose_gateway(address, node_ips)
    routes = []
    for ip in node_ips:
        if ip not in address.network:
            options = {"via": str(gateway), "dev": interface}
            routes.append(Route(destination=ip_network(ip), options=options, row=_NO_ROW))
    return routes


def _choose_gateway(
    address: IPv4Interface | IPv6Interface, node_ips: _Addresses
) -> IPv4Address | IPv6Address:
    """Return the first address of a subnet that no node uses.

    The real gateway is unknown, but the stand-in router takes whichever address the routes name.
    """
    for candidate in address.network.hosts():
        if candidate not in node_ips:
            return candidate
    # The nodes fill the subnet, so no address is left for a router. The routes then name the host itself.
    return address.ip


def _find_address(host: HostNetworkState, ip: IPv4Address | IPv6Address) -> tuple[ListedLink, LinkAddress]:
    """Return the first interface that has a cluster address, and that address. The host must have it."""
    instances = [(link, address) for link, address in host.cluster_addresses if address.value.ip == ip]
    return instances[0]


def _copy_stack(adapter: str, model_link: ListedLink, model: HostNetworkState) -> list[ListedLink]:
    """Return an adapter and the VLANs on top of it that send the same tags as an interface of the model."""
    layers = [_link(adapter, model_link.mtu)]
    for lower in reversed(stack(model_link, model.links)):
        if lower.kind == "vlan":
            parent = layers[-1]
            tagged = _link(f"{parent.name}.{lower.data.get('id')}", parent.mtu)
            layers.append(replace(tagged, kind="vlan", parent=parent.name, data=lower.data))
    return layers


def stand_in_server(name: str, address: IPv4Address | IPv6Address, nodes: Sequence[HostState]) -> HostState:
    """Return a quorum server with one adapter, and a default route unless it shares a node's subnet."""
    shared_subnet = subnet_containing(address, chain.from_iterable(node.addresses for node in nodes))
    length = USUAL_PREFIX[address.version] if shared_subnet is None else shared_subnet.prefixlen
    with_prefix = ip_interface((address, length))
    flags = ["nodad"] if address.version == 6 else []
    commands = [
        command("ip", "link", "set", "dev", "eth0", "up"),
        command("ip", "address", "add", with_prefix, "dev", "eth0", *flags),
    ]
    gateways = []
    if shared_subnet is None:
        gateway = next(other for other in with_prefix.network.hosts() if other != address)
        gateways.append(gateway)
        commands.append(command("ip", "route", "add", "default", "via", gateway))
    return HostState(
        name=name,
        interfaces=(RecordedInterface(name="eth0", addresses=(with_prefix,)),),
        gateways=tuple(gateways),
        steps=tuple(RestoreStep(command=restoring) for restoring in commands),
    )


def stand_in_files(model: HostState) -> HostState:
    """Return the model's corosync files, without the faults that are specific to one node."""
    documents = {path: model.documents[path] for path in (COROSYNC, HOSTS) if path in model.documents}
    if HOSTS in documents:  # Debian maps a host's own name to a loopback address.
        documents[HOSTS] = _LOOPBACK_ENTRY.sub("", documents[HOSTS])
    if AUTHKEY in model.documents:
        documents[AUTHKEY] = model.documents[AUTHKEY] or _ANY_KEY
    return HostState(name=model.name, documents=documents)


def _prefix_length(
    model: HostNetworkState, recorded: LinkAddress, on_link: _Addresses, on_other_links: _Addresses
) -> int:
    """Return the model's prefix length on a link, or the usual one if it could be the fault.

    A subnet is plausible if it has a gateway, or if it contains exactly the addresses on this link.
    """
    subnet = recorded.value.network
    for route in model.routing.routes:
        if any(gateway in subnet for gateway in route.gateways):
            return subnet.prefixlen
    covers_link = all(ip in subnet for ip in on_link)
    covers_other_links = any(ip in subnet for ip in on_other_links)
    if covers_link and not covers_other_links:
        return subnet.prefixlen
    return USUAL_PREFIX[subnet.version]


def _link(name: str, mtu: int) -> ListedLink:
    return ListedLink(
        name=name,
        kind="",
        parent="",
        master="",
        mtu=mtu,
        mac="",
        flags=frozenset({"UP", "LOWER_UP", "MULTICAST"}),
        general={},
        data={},
        port={},
        row=_NO_ROW,
        address_row=_NO_ROW,
    )
