"""A host as a sender and receiver of packets: its addresses, routes and physical links."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from ipaddress import IPv4Interface, IPv6Interface, ip_network
from itertools import pairwise
from typing import NamedTuple

from _mcast.config.etc_hosts import HOSTS_FILE, effective_entries
from _mcast.config.linux_commands import LinuxCommand
from _mcast.net.wire.membership import Address
from _mcast_site.model.cards.uplinks import (
    BUNDLING,
    Bundling,
    ConfiguredHost,
    Exit,
    OwnAddress,
    PhysicalUplink,
)
from _mcast_site.model.devices import Device, Port
from _mcast_site.model.host_files import HostFile, StartupCommand, startup_commands
from _mcast_site.model.host_settings.defaults import USUAL_MIIMON_MS
from _mcast_site.model.host_settings.interfaces import ActiveInterface, resolve_interface
from _mcast_site.model.hosts import HostInterface, HostNetwork, HostRoute
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Subject
from ..configs.read import Configuration

__all__ = ["BUNDLING", "Bundling", "Exit", "OwnAddress", "PhysicalUplink"]


class NextHop(NamedTuple):
    """The result of a route lookup. ``address`` is the gateway, or the destination if that is on the link."""

    interface: str
    address: Address
    source: Address


@dataclass(frozen=True, slots=True, kw_only=True)
class PolicyRoute:
    """The arguments of ``ip route`` for a route outside the main table.

    The route requires its ``interface``, a ``gateway`` in a subnet of that interface, and its ``source``
    address. Each of these is optional.
    """

    arguments: tuple[str, ...]
    interface: str
    gateway: Address | None
    source: str


WHOLE_HOST = ""
"""The key of the commands that belong to no interface."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RecordedFault:
    """Recorded state that the live command ``repair`` corrects. ``setup`` creates it in a lab.

    The model does not evaluate such state. If the evidence shows a failure of the host, the fault
    ``is_disruptive`` and is predicted to block the traffic that it may affect. A lab then tests this.
    """

    repair: KernelCommand
    undo: tuple[LinuxCommand, ...]
    setup: tuple[LinuxCommand, ...] = ()
    is_disruptive: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class RecordedState:
    """The state of a host that only its archive shows. Only a lab applies its commands and routes.

    ``commands`` restore the kernel settings of each interface. The commands for the whole host, which
    include its routing rules, have the key ``WHOLE_HOST``.
    """

    commands: Mapping[str, Sequence[LinuxCommand]] = field(default_factory=dict)
    routes: tuple[PolicyRoute, ...] = ()
    faults: tuple[RecordedFault, ...] = ()
    wrong_gateways: frozenset[tuple[str, Address]] = frozenset()
    """Each peer that the evidence shows as lost, with the gateway that only OLD uses to reach it."""
    max_mtus: Mapping[str, int] = field(default_factory=dict)
    """The largest possible MTU for each name of each listed interface, or 0 if there is no known limit."""


@dataclass(frozen=True, eq=False, kw_only=True)
class Host(ConfiguredHost):
    """One version of a host. ``configuration`` is None for a stand-in, whose files are not in the input.

    ``named_address`` is the address of the host's name.
    """

    configuration: Configuration | None = None
    named_address: Address | None = None
    card_names: Mapping[str, str] = field(default_factory=dict)
    """The current name of each card that has been renamed, by the name that it had when it last worked."""
    is_router: bool = False
    recorded: RecordedState = field(default_factory=RecordedState)
    files: tuple[HostFile, ...] = ()
    """The files that configure the network. Only a rollout has them."""
    recorded_sysctls: tuple[KernelCommand, ...] = ()
    """The values of disable_ipv6 in the host's archive, as assignments."""

    @cached_property
    def names(self) -> dict[str, str]:
        """The IPv4 address of each lower-case name in the host's own /etc/hosts."""
        text = next((file.text for file in self.files if file.path == HOSTS_FILE), "")
        entries = effective_entries(text.split("\n")).values()
        return {entry.name: str(entry.address) for entry in entries if entry.address.version == 4}

    @property
    def has_unknown_address(self) -> bool:
        """Whether an active interface has a dynamic or masked address."""
        texts: list[str] = []
        for name, interface in self.tracer.interfaces.items():
            if name not in self.down:
                texts += interface.addresses or ()
        return any(text.startswith(("dhcp", "masked", "unknown")) for text in texts)

    def interface(self, name: str) -> ActiveInterface:
        """Return the state in which the configuration leaves an interface."""
        return replace(
            resolve_interface(self.tracer, name),
            addresses=tuple(str(address.value) for address in self.addresses if address.interface == name),
            routes=tuple(route for route in self.routes if route.interface == name),
        )

    @cached_property
    def meshed_bridges(self) -> frozenset[str]:
        """The Open vSwitch bridges that have several uplinks, and run RSTP on all of them."""
        names = set()
        for name, bridge in self.device.bridges.items():
            uplinks = self.device.network.uplinks(self.tracer.interfaces[name])
            # A bond takes no part in the spanning tree (ovs-vswitchd.conf.db(5)).
            has_bond = any(uplink.is_ovs_bond for uplink in uplinks)
            options = [bridge.port_options.get(uplink.name, {}) for uplink in uplinks]
            is_enabled = bridge.settings.get("rstp") and all(own.get("rstp-enable", True) for own in options)
            if len(uplinks) > 1 and is_enabled and not has_bond:
                names.add(name)
        return frozenset(names)

    @cached_property
    def routes(self) -> tuple[HostRoute, ...]:
        """The static routes that the kernel accepts, each with the interface that it uses.

        ``is_onlink`` is true only for the routes whose gateway is outside the subnets of that interface.
        """
        usable = [self._usable_route(route) for route in self.device.routes]
        return tuple(route for route in usable if route is not None)

    def _usable_route(self, route: HostRoute) -> HostRoute | None:
        """Return a configured route with its interface, or None if the kernel rejects the route."""
        gateway = route.gateway
        addresses = [own for own in self.addresses if own.value.version == route.destination.version]
        for own in addresses:
            is_near = gateway is None or gateway.is_link_local or gateway in own.value.network
            is_own = route.interface == own.interface or (not route.interface and gateway)
            if is_near and is_own:
                return replace(route, interface=own.interface, is_onlink=False)
        if gateway is None:
            return None

        # A route without a gateway also puts its destination on the link.
        interfaces = [route.interface] if route.is_onlink else []
        for other in self.device.routes:
            leads_to_gateway = other.gateway is None and gateway in other.destination
            if leads_to_gateway and route.interface in {"", other.interface}:
                interfaces.append(other.interface)
        for own in addresses:
            if own.interface in interfaces:
                return replace(route, interface=own.interface, is_onlink=True)
        return None

    @cached_property
    def startup_commands(self) -> tuple[StartupCommand, ...]:
        """The commands that the files run at boot, even if the configuration is the running state."""
        return tuple(startup_commands(self.files))

    @cached_property
    def live_commands(self) -> tuple[KernelCommand, ...]:
        """The commands with which a fix has changed the running network."""
        return next((file.commands for file in self.files if file.commands), ())

    @cached_property
    def faults(self) -> list[RecordedFault]:
        """The recorded faults that this version still has."""
        return [fault for fault in self.recorded.faults if fault.repair not in self.live_commands]

    def bridge_ports_below(self, interface: str) -> list[str]:
        """Return the ports through which a Linux bridge, or a VLAN interface on it, reaches the network."""
        ports = []
        for path in self.exits.get(interface, ()):
            for upper, lower in pairwise(path.layers):
                if upper in self.device.bridges and not self.interface(upper).is_ovs:
                    ports.append(lower)
                    break
        return ports

    def blocking_fault(self, interface: str, peer: Address, *, is_udp: bool) -> RecordedFault | None:
        """Return a fault that is predicted to block the packets from an interface to a peer, or None."""
        for fault in self.faults:
            repair = fault.repair
            if repair.options.get("--ip-proto") in {"udp", "igmp"} and not is_udp:
                continue
            layers = [layer.name for layer in self.device.network.stack(self.tracer.interfaces[interface])]
            is_on_path = repair.interface in {"", *layers} or repair.subject is Subject.ROUTE
            hop = self.next_hop(peer) if repair.subject is Subject.NEIGHBOUR else None
            is_selected = repair.network is None or (hop.address if hop else peer) in repair.network
            if fault.is_disruptive and is_on_path and is_selected:
                return fault
        return None

    def next_hop(self, destination: Address) -> NextHop | None:
        """Look up the route to an address. Return None if the host has no such route."""
        routes = [
            HostRoute(destination=own.value.network, gateway=None, interface=own.interface, line=0)
            for own in self.addresses
        ]
        matching = [route for route in (*routes, *self.routes) if destination in route.destination]
        if not matching:
            return None
        best = min(matching, key=lambda route: (-route.destination.prefixlen, route.metric))
        for prefix, length in self.device.rejected.values():
            if destination in ip_network(prefix) and best.destination.prefixlen < length:
                return None
        target = best.gateway or destination
        sources = [
            own.value
            for own in self.addresses
            if own.interface == best.interface and own.value.version == destination.version
        ]
        source = next((value for value in sources if target in value.network), sources[0])
        return NextHop(best.interface, target, source.ip)


def create_stand_in(
    name: str,
    uplinks: Mapping[PhysicalUplink, Sequence[tuple[int, IPv4Interface | IPv6Interface]]],
    routes: Sequence[HostRoute] = (),
    mtu: int | None = None,
) -> Host:
    """Return a host that has nothing but some routes and uplinks, with their VLAN tags and addresses."""
    device = Device(platform="stand-in", host=name, routes=list(routes))
    interfaces: list[HostInterface] = []
    for uplink, tagged in uplinks.items():
        by_tag: dict[int, list[str]] = {0: []}
        for tag, address in tagged:
            by_tag.setdefault(tag, []).append(str(address))
        is_bond = uplink.cards != (uplink.name,)
        if is_bond:
            mode = {Bundling.LACP: "lacp", Bundling.STATIC: "static"}.get(uplink.bundling, "active-backup")
            device.lags[uplink.name] = Port(
                name=uplink.name,
                members=list(uplink.cards),
                bundling=mode,
                settings={"miimon": USUAL_MIIMON_MS},
            )
            interfaces += (
                HostInterface(name=card, flags=("UP",), master=uplink.name) for card in uplink.cards
            )
        for tag, addresses in by_tag.items():
            interfaces.append(
                HostInterface(
                    name=f"{uplink.name}.{tag}" if tag else uplink.name,
                    flags=("UP",),
                    kind="vlan" if tag else "bond" if is_bond else "",
                    mtu=mtu,
                    parent=uplink.name if tag else "",
                    vlan=tag or None,
                    addresses=tuple(addresses),
                )
            )
    device.network = HostNetwork(interfaces)
    return Host(name=name, device=device)
