"""The bonds and cards of a configured host, and the addresses and VLAN tags that they carry."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from enum import Enum, auto
from functools import cached_property
from ipaddress import IPv4Interface, IPv6Interface, ip_interface
from typing import NamedTuple

from _mcast.net.wire.membership import Address
from ..attachments import OVS, Attachment, FrameTracer, Tags
from ..cabling import Candidate
from ..devices import Device, Port
from ..host_settings.defaults import bond_mode
from ..port_selection import PortRequest, SubnetTraffic
from .placement import HostRequest

CLOSEST_BOND_MODES = {
    "active-backup": "active-backup",
    "balance-alb": "balance-alb",
    "balance-rr": "balance-rr",
    "balance-slb": "balance-tlb",
    "balance-tcp": "802.3ad",
    "balance-tlb": "balance-tlb",
    "balance-xor": "balance-xor",
    "broadcast": "active-backup",
    "lacp": "802.3ad",
    "static": "balance-xor",
}
"""Maps Linux, Open vSwitch and switch bonding modes to the closest mode that scenarios support."""


def kernel_mode(bond: Port) -> str:
    """Return the bonding mode that stands for that of a host's bond, or "" if the mode is unknown."""
    return CLOSEST_BOND_MODES.get(bond_mode(bond), "")


class Bundling(Enum):
    """The link aggregation that one end of a link requires of the other end."""

    NONE = auto()
    STATIC = auto()
    LACP = auto()


BUNDLING = {"802.3ad": Bundling.LACP, "balance-xor": Bundling.STATIC, "balance-rr": Bundling.STATIC}
"""The link aggregation that the modes of a Linux bond require."""
HOST_LACP = {Bundling.LACP: "active", Bundling.STATIC: "off", Bundling.NONE: ""}
"""The LACP mode of a host's uplink. A Linux bond in 802.3ad mode is active by default."""


class OwnAddress(NamedTuple):
    """An address of a host, and the interface that has it."""

    interface: str
    value: IPv4Interface | IPv6Interface


@dataclass(frozen=True, slots=True, kw_only=True)
class PhysicalUplink:
    """A bond or a single network card. ``cards`` starts with the card that an active-backup bond prefers."""

    name: str
    cards: tuple[str, ...]
    bundling: Bundling = Bundling.NONE


@dataclass(frozen=True, slots=True, kw_only=True)
class Exit:
    """The uplink and the tags with which the frames of an interface leave the host.

    ``layers`` lists the interfaces that the frames pass, and ``mtu`` is the smallest MTU among them.
    """

    uplink: PhysicalUplink
    tags: Tags
    layers: tuple[str, ...]
    mtu: int


@dataclass(frozen=True, eq=False, kw_only=True)
class ConfiguredHost:
    """The interfaces of a host. The interfaces in ``down`` are not brought up."""

    name: str
    device: Device
    down: frozenset[str] = frozenset()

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

    def find(self, address: Address) -> OwnAddress | None:
        """Return the interface and the prefix length of an address, or None if the host lacks the address."""
        return next((own for own in self.addresses if own.value.ip == address), None)

    @cached_property
    def exits(self) -> dict[str, tuple[Exit, ...]]:
        """The paths out of the host for each interface that has an address or runs a querier."""
        attachments = {own.interface: sorted(self.tracer.from_host(own.interface)) for own in self.addresses}
        for name in self.querier_bridges:
            found = attachments.setdefault(name, sorted(self.tracer.from_host(name)))
            if all(
                own.interface != name for own in self.addresses
            ):  # Only the queries leave the host through such a bridge.
                for vlan in self._querier_vlans(name):
                    found += sorted(self.tracer.from_guest(name, (vlan,)))
        return {name: tuple(self._exits(found)) for name, found in attachments.items()}

    @cached_property
    def querier_bridges(self) -> tuple[str, ...]:
        """The Linux bridges that send queries, for the whole bridge or in some of its VLANs."""
        names = []
        for name, bridge in self.device.bridges.items():
            has_querier = bridge.querier.is_on or self._querier_vlans(name)
            if has_querier and bridge.kind != OVS and name not in self.down:
                names.append(name)
        return tuple(names)

    @cached_property
    def uplinks(self) -> dict[str, PhysicalUplink]:
        """The bonds and the single cards that carry an address or a querier of the host."""
        return {way.uplink.name: way.uplink for ways in self.exits.values() for way in ways}

    def request_ports(
        self, candidates: Sequence[Candidate], labels: Mapping[Address, Sequence[str]]
    ) -> HostRequest:
        """Describe the host to ``place_cards``.

        ``labels`` holds the words, such as "ring1", by which a description may refer to an address.
        """
        interfaces, network = self.tracer.interfaces, self.device.network
        cards = [name for name, interface in interfaces.items() if not interface.kind]
        requests = {name: self._request(uplink, labels) for name, uplink in self.uplinks.items()}
        for card in cards:
            interface = interfaces[card]
            name = interface.master if interface.master in self.device.lags else card
            if card != "lo" and name not in requests and not network.is_free_card(interface):
                requests[name] = self._request(self._uplink(name), labels)
        return HostRequest.of_uplinks(self.name, candidates, requests.values(), cards)

    def _request(self, uplink: PhysicalUplink, labels: Mapping[Address, Sequence[str]]) -> PortRequest:
        names, traffic = {uplink.name, *uplink.cards}, []
        for tag, address in tagged_addresses(self, uplink):
            names.update([str(address.ip)], labels.get(address.ip, ()))
            traffic.append(SubnetTraffic(tag, address.network))
        for ways in self.exits.values():
            names.update(name for way in ways if way.uplink == uplink for name in way.layers)
        if not traffic and uplink.name in self.uplinks:  # The uplink only carries the queries of a bridge.
            traffic.append(SubnetTraffic(None, None))
        return PortRequest(
            name=uplink.name,
            cards=uplink.cards,
            lacp=HOST_LACP[uplink.bundling],
            names=frozenset(names),
            other_names=frozenset(self.tracer.interfaces),
            traffic=tuple(traffic),
        )

    def devices_on(self, layers: Sequence[str]) -> list[str]:
        """Return the layers of a path, without the Open vSwitch bridges that it enters through another port.

        The name of such a bridge stands for its local port, which has its own MTU.
        """
        names = []
        for index, name in enumerate(layers):
            bridge = self.device.bridges.get(name)
            is_crossed = bridge is not None and index > 0 and layers[index - 1] in bridge.ports
            if not (is_crossed and self.device.bridges[name].kind == OVS):
                names.append(name)
        return names

    def _querier_vlans(self, bridge: str) -> list[int]:
        """Return the VLANs in which a bridge with per-VLAN snooping runs a querier."""
        if not self.device.bridges[bridge].settings.get("vlan_snooping"):
            return []
        return [vlan for vlan, querier in self.device.querier.vlans.items() if querier.state.is_on]

    def _exits(self, attachments: Sequence[Attachment]) -> Iterator[Exit]:
        seen = set()
        for found in attachments:
            if (found.link, found.tags) not in seen:
                seen.add((found.link, found.tags))
                mtu = min(map(self.tracer.mtu, self.devices_on(found.layers)))
                yield Exit(uplink=self._uplink(found.link), tags=found.tags, layers=found.layers, mtu=mtu)

    def _uplink(self, name: str) -> PhysicalUplink:
        bond = self.device.lags.get(name)
        if bond is None:
            return PhysicalUplink(name=name, cards=(name,))
        cards = [member for member in bond.members if member not in self.down] or [name]
        cards.sort(key=lambda card: card != bond.settings.get("primary"))
        bundling = BUNDLING.get(kernel_mode(bond), Bundling.NONE)
        if self.tracer.interfaces[name].is_ovs_bond and bond.bundling not in {"lacp", ""}:
            bundling = Bundling.NONE  # Open vSwitch runs LACP only on request, even for balance-tcp.
        return PhysicalUplink(name=name, cards=tuple(cards), bundling=bundling)


def tagged_addresses(
    host: ConfiguredHost, uplink: PhysicalUplink
) -> Iterator[tuple[int, IPv4Interface | IPv6Interface]]:
    """Yield the addresses above an uplink, each with its outer VLAN tag or 0."""
    for own in host.addresses:
        for way in host.exits[own.interface]:
            if way.uplink.name == uplink.name:
                yield (way.tags[0] if way.tags else 0), own.value
