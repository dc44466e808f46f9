"""A host as a sender and receiver of packets: its addresses, routes and physical links."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from enum import Enum, auto
from functools import cached_property
from ipaddress import IPv4Interface, IPv6Interface, ip_interface
from typing import NamedTuple

from multicast_harness._internal.ingest.configs.read import Configuration
from multicast_harness._internal.ingest.draft.bonds import kernel_mode
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.site.attachments import FrameTracer, Tags
from multicast_harness._internal.site.devices import Device, Port
from multicast_harness._internal.site.hosts import HostInterface, HostNetwork, HostRoute


class Bundling(Enum):
    """The link aggregation that one end of a link requires of the other end."""

    NONE = auto()
    STATIC = auto()
    LACP = auto()


_BUNDLING = {"802.3ad": Bundling.LACP, "balance-xor": Bundling.STATIC}


class OwnAddress(NamedTuple):
    """An address of a host, and the interface that has it."""

    interface: str
    value: IPv4Interface | IPv6Interface


class NextHop(NamedTuple):
    """The result of a route lookup. ``address`` is the gateway, or the destination if that is on the link."""

    interface: str
    address: Address
    source: Address


@dataclass(frozen=True, slots=True, kw_only=True)
class Uplink:
    """A bond or a single network card. ``cards`` starts with the card that an active-backup bond prefers."""

    name: str
    cards: tuple[str, ...]
    bundling: Bundling = Bundling.NONE


@dataclass(frozen=True, slots=True, kw_only=True)
class Exit:
    """The uplink and the tags with which the frames of an interface leave the host.

    ``layers`` lists the interfaces that the frames pass, and ``mtu`` is the smallest MTU among them.
    """

    uplink: Uplink
    tags: Tags
    layers: tuple[str, ...]
    mtu: int


@dataclass(frozen=True, eq=False, kw_only=True)
class Host:
    """One version of a host. ``configuration`` is None for a stand-in, whose files are not in the input.

    The interfaces in ``down`` are not brought up. ``named_address`` is the address of the host's name.
    """

    name: str
    device: Device
    configuration: Configuration | None = None
    down: frozenset[str] = frozenset()
    named_address: Address | None = None
    is_router: bool = False

    @cached_property
    def tracer(self) -> FrameTracer:
        """The tracer of the host's frames."""
        return FrameTracer(self.device, self.down)

    @cached_property
    def addresses(self) -> tuple[OwnAddress, ...]:
        """The addresses that the host can use."""
        found = []
        for name, interface in self.tracer.interfaces.items():
            if name in self.down or self.tracer.masters(name):
                continue
            for text in interface.addresses or ():
                with suppress(ValueError):  # DHCP or a masked address
                    found.append(OwnAddress(name, ip_interface(text)))
        return tuple(own for own in found if not (own.value.is_loopback or own.value.is_link_local))

    @property
    def has_unknown_address(self) -> bool:
        """Whether an interface has a dynamic or masked address."""
        texts = (text for found in self.tracer.interfaces.values() for text in found.addresses or ())
        return any(text.startswith(("dhcp", "masked", "unknown")) for text in texts)

    def find(self, address: Address) -> OwnAddress | None:
        """Return the interface and the prefix length of an address, or None if the host lacks the address."""
        return next((own for own in self.addresses if own.value.ip == address), None)

    @cached_property
    def exits(self) -> dict[str, tuple[Exit, ...]]:
        """The ways out of the host for each interface that has an address."""
        return {own.interface: tuple(self._trace(own.interface)) for own in self.addresses}

    @cached_property
    def uplinks(self) -> dict[str, Uplink]:
        """The bonds and the single cards that carry an address of the host."""
        return {way.uplink.name: way.uplink for ways in self.exits.values() for way in ways}

    @cached_property
    def routes(self) -> tuple[HostRoute, ...]:
        """The static routes that the kernel accepts, each with the interface that it uses."""
        usable = []
        for route in self.device.routes:
            for own in self.addresses:
                is_near = (
                    route.gateway is None or route.gateway.is_link_local or route.gateway in own.value.network
                )
                is_own = route.interface == own.interface or (not route.interface and route.gateway)
                if is_near and is_own and own.value.version == route.destination.version:
                    usable.append(replace(route, interface=own.interface))
                    break
        return tuple(usable)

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
        target = best.gateway or destination
        sources = [
            own.value
            for own in self.addresses
            if own.interface == best.interface and own.value.version == destination.version
        ]
        source = next((value for value in sources if target in value.network), sources[0])
        return NextHop(best.interface, target, source.ip)

    def _trace(self, interface: str) -> Iterator[Exit]:
        seen = set()
        for found in sorted(self.tracer.from_host(interface)):
            if (found.link, found.tags) not in seen:
                seen.add((found.link, found.tags))
                mtu = min(map(self.tracer.mtu, found.layers))
                yield Exit(uplink=self._uplink(found.link), tags=found.tags, layers=found.layers, mtu=mtu)

    def _uplink(self, name: str) -> Uplink:
        bond = self.device.lags.get(name)
        if bond is None:
            return Uplink(name=name, cards=(name,))
        cards = [member for member in bond.members if member not in self.down] or [name]
        cards.sort(key=lambda card: card != bond.settings.get("primary"))
        bundling = _BUNDLING.get(kernel_mode(bond), Bundling.NONE)
        return Uplink(name=name, cards=tuple(cards), bundling=bundling)


def create_stand_in(
    name: str,
    uplinks: Mapping[Uplink, Sequence[tuple[int, IPv4Interface | IPv6Interface]]],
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
                name=uplink.name, members=list(uplink.cards), bundling=mode, settings={"miimon": 100}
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
