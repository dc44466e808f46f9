"""Create the stand-in for the gateways between a cluster's subnets, and for the path to its quorum device."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from itertools import product

from _mcast.config.linux_commands import LinuxCommand, command
from _mcast.net.wire.membership import Address
from .application import Application, addresses_on_link
from .interface_stacks import adapters_below, owners_of, vlan_tag
from .kernel_state.model import HostState, RecordedInterface, RestoreStep
from .segments import Port, Segments

ROUTER = "stand-in-router"
_FORWARDING = ("ipv4.ip_forward=1", "ipv6.conf.all.forwarding=1", "ipv4.conf.all.rp_filter=0")
_BRIDGE = "to-qnetd"


@dataclass(frozen=True, slots=True, kw_only=True)
class StandInRouter:
    """The router's state, and the segment of each of its adapters and of those of the quorum server."""

    state: HostState
    segments: Mapping[Port, int]


@dataclass(slots=True)
class _RouterBuilder:
    """Collects the interfaces of the router. On the ``untagged`` segments, a switch removes the tags."""

    segments: Segments
    untagged: set[int]
    ports: dict[Port, int] = field(default_factory=dict)
    commands: list[LinuxCommand] = field(default_factory=list)

    def add_interface_beside(self, host: HostState, interface: RecordedInterface) -> str:
        """Give the router an interface in the same network as a host's interface, and return its name.

        Return an empty string if the host's interface has no adapter on a segment.
        """
        segment = self._segment_of(host, interface)
        if segment is None:
            return ""
        adapter = f"net{segment}"
        self.ports[ROUTER, adapter] = segment
        self.commands.append(command("ip", "link", "set", "dev", adapter, "up"))
        tag = vlan_tag(host, interface.name)
        if tag is None or segment in self.untagged:
            return adapter
        vlan_interface = f"{adapter}.{tag}"
        arguments = ("link", adapter, "name", vlan_interface, "up", "type", "vlan", "id", tag)
        self.commands.append(command("ip", "link", "add", *arguments))
        return vlan_interface

    def _segment_of(self, host: HostState, interface: RecordedInterface) -> int | None:
        """Return the segment of the first adapter below an interface, or None if there is none."""
        port_segments = {**self.segments.of_port, **self.ports}
        # The adapters of guests have no segment of their own, so they take that of their link.
        for (node, link), link_adapters in self.segments.link_adapters.items():
            for adapter in link_adapters:
                port_segments[node, adapter] = self.segments.of_link[link]
        adapters = adapters_below(host, interface.name)
        if not adapters:
            return None
        return port_segments.get((host.name, adapters[0]))

    def add_gateways(self, host: HostState, interfaces: list[RecordedInterface]) -> None:
        """Take the addresses of a host's gateways in the subnets of some of its interfaces."""
        for interface in interfaces:
            for address, gateway in product(interface.addresses, host.gateways):
                if gateway not in address.network:
                    continue
                name = self.add_interface_beside(host, interface)
                if name:
                    gateway_with_prefix = f"{gateway}/{address.network.prefixlen}"
                    flags = ["nodad"] if gateway.version == 6 else []
                    self.commands.append(
                        command("ip", "address", "add", gateway_with_prefix, "dev", name, *flags)
                    )

    def bridge(self, *ends: tuple[HostState, RecordedInterface]) -> None:
        """Join the networks of two interfaces, whose VLAN tags can differ."""
        self.commands.append(command("ip", "link", "add", "name", _BRIDGE, "up", "type", "bridge"))
        bridge_ports = [self.add_interface_beside(host, interface) for host, interface in ends]
        for name in bridge_ports:
            if name:
                self.commands.append(command("ip", "link", "set", "dev", name, "master", _BRIDGE))


def create_router(
    hosts: Mapping[str, HostState], application: Application, segments: Segments, untagged: set[int]
) -> StandInRouter | None:
    """Return the router, or None if the cluster needs none."""
    builder = _RouterBuilder(segments, untagged)
    for link in segments.of_link:
        on_link = addresses_on_link(application.addresses, link)
        if not _share_subnet(hosts, on_link):
            for name, address in on_link.items():
                builder.add_gateways(hosts[name], owners_of(hosts[name], address))
    server = application.quorum_server
    if server is not None:
        nodes = [hosts[name] for name in application.addresses]
        _connect_server(builder, hosts[server.name], server.address, nodes)
    if not builder.commands:
        return None
    return StandInRouter(state=_router_state(builder), segments=builder.ports)


def _router_state(builder: _RouterBuilder) -> HostState:
    """Return a host that forwards packets between the collected interfaces."""
    settings = [f"net.{setting}" for setting in _FORWARDING]
    # Several hosts can have the same gateway, which must be added only once.
    distinct_commands = dict.fromkeys([command("sysctl", "-w", *settings), *builder.commands])
    adapters = [adapter for host, adapter in builder.ports if host == ROUTER]
    return HostState(
        name=ROUTER,
        interfaces=tuple(RecordedInterface(name=adapter) for adapter in adapters),
        steps=tuple(RestoreStep(command=restoring) for restoring in distinct_commands),
    )


def _share_subnet(hosts: Mapping[str, HostState], members: Mapping[str, Address]) -> bool:
    """Return whether the subnet of one member contains all members. The others can have a wrong prefix."""
    for name, ip in members.items():
        for address in hosts[name].addresses:
            if address.ip != ip:
                continue
            if all(member in address.network for member in members.values()):
                return True
    return False


def _connect_server(
    builder: _RouterBuilder, server: HostState, address: Address, nodes: list[HostState]
) -> None:
    """Give the quorum server a separate segment, which the router bridges or routes to the nodes."""
    owners = owners_of(server, address)
    if not owners:
        return
    owner = owners[0]
    used_segments = [*builder.segments.of_port.values(), *builder.segments.of_link.values()]
    new_segment = max(used_segments) + 1
    for adapter in adapters_below(server, owner.name):
        builder.ports[server.name, adapter] = new_segment
    for node in nodes:
        for interface in node.interfaces:
            shares_subnet = any(address in assigned.network for assigned in interface.addresses)
            if shares_subnet:
                builder.bridge((node, interface), (server, owner))
                return
    # No node is in the server's subnet, so the traffic needs the gateways of both sides.
    for host in (*nodes, server):
        builder.add_gateways(host, list(host.interfaces))
