"""Find the links of hosts whose switch ports the input does not show, and the ports that could be theirs."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property

from _mcast_site.ingest.draft.vlan import vlan_by_address
from _mcast_site.ingest.site_network.hosts import Bundling, Host, PhysicalUplink
from _mcast_site.ingest.site_network.wiring import Cable, Card, Subnet, lag_bundling, tagged_addresses
from _mcast_site.model.cards.placement import SubnetPlaces
from _mcast_site.model.descriptions import Certainty
from _mcast_site.model.devices import STANDARD_MTU, Port
from _mcast_site.model.port_index import member_vlans, untagged_vlan
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from ..catalogue import list_needs
from ..versions import Versions

End = tuple[str, str]
"""A switch and one of its physical ports."""


@dataclass(frozen=True, slots=True, kw_only=True)
class OpenLink:
    """A single card, or all cards of a bond that needs a LAG, with the traffic that its port must accept.

    ``subnet`` is that of the untagged frames, if there are any.
    """

    cards: tuple[Card, ...]
    uplink: PhysicalUplink
    subnet: Subnet | None
    tags: frozenset[int]
    mtu: int

    @property
    def host(self) -> str:
        """The name of the host."""
        return self.cards[0].host

    @property
    def title(self) -> str:
        """The name of the card or bond, with that of its host."""
        name = self.cards[0].name if len(self.cards) == 1 else self.uplink.name
        return f"{name} of {self.host}"

    def is_like(self, other: OpenLink) -> bool:
        """Return whether a link carries the same traffic, and has the same position in its bond."""
        positions = {link.uplink.cards.index(link.cards[0].name) for link in (self, other)}
        return len(positions) == 1 and (self.subnet, self.tags) == (other.subnet, other.tags)


@dataclass(frozen=True, eq=False, slots=True, kw_only=True)
class FreePort:
    """A port, LAG or MLAG that no link is known to use. ``hosts`` holds the hosts that its evidence names."""

    ends: tuple[End, ...]
    switch: str
    settings: Port
    hosts: frozenset[str]

    @property
    def title(self) -> str:
        """The name of the port, with that of its switch."""
        return f"{self.settings.name} on {self.switch}"

    def similarity(self, other: FreePort) -> tuple[bool, ...]:
        """Rank another port by whether it has the link aggregation, the switch and the mode of this port."""
        is_bundled_alike = lag_bundling(other.settings) is lag_bundling(self.settings)
        return is_bundled_alike, other.switch == self.switch, other.settings.mode == self.settings.mode

    def cables(self, link: OpenLink) -> dict[Card, Cable | None]:
        """Return the cables of a link's cards. A card gets None if the LAG has too few members."""
        cables: dict[Card, Cable | None] = dict.fromkeys(link.cards)
        for card, (switch, port) in zip(link.cards, self.ends, strict=False):
            cables[card] = Cable(switch=switch, port=port, is_guess=True)
        return cables


class OpenLinks:
    """The open links and the free ports in OLD. The cards in ``settled`` are never open."""

    def __init__(self, versions: Versions, settled: Collection[Card]) -> None:
        self._states, self._cabling, self._settled = versions.states, versions.cabling, settled
        self._old = versions.states[0]

    @cached_property
    def links(self) -> list[OpenLink]:
        """The open links of the hosts that take part in a need. The active cards of the bonds come first."""
        links: list[OpenLink] = []
        if not self._old.switches:
            return links
        for host in self._old.hosts.values():
            for uplink in host.uplinks.values():
                links += self._links_of(host, uplink)
        links = [link for link in links if link.host in self.participants]
        return sorted(links, key=lambda link: link.uplink.cards.index(link.cards[0].name))

    @cached_property
    def participants(self) -> set[str]:
        """The nodes of all versions, and the other hosts with files that any need uses in OLD."""
        names = set(self._old.setting.nodes)
        others = {name for name, host in self._old.hosts.items() if host.configuration} - names
        for need in list_needs(self._old) if others else ():
            names.update(others.intersection(connection.receiver for connection in need.connections))
        return names

    def _links_of(self, host: Host, uplink: PhysicalUplink) -> Iterator[OpenLink]:
        cards = tuple(Card(host.name, name) for name in uplink.cards)
        guessed = [card for card in cards if self._is_open(card)]
        addresses = list(tagged_addresses(host, uplink))
        if not guessed or not addresses:
            return
        # A host without files has taken its bond and its tags from the ports that name it.
        if host.configuration is None and self._old.cables[cards[0]].port:
            return
        mtu = STANDARD_MTU
        for paths in host.exits.values():
            mtu = max([mtu, *(path.mtu for path in paths if path.uplink == uplink)])
        groups = [(card,) for card in guessed] if uplink.bundling is Bundling.NONE else [cards]
        for group in groups:
            yield OpenLink(
                cards=group,
                uplink=uplink,
                subnet=next((address.network for tag, address in addresses if not tag), None),
                tags=frozenset(tag for tag, _ in addresses if tag),
                mtu=mtu,
            )

    def _is_open(self, card: Card) -> bool:
        is_known = card in self._settled or card in self._old.setting.direct_cables
        return self._old.cables[card].is_guess and not is_known

    @cached_property
    def free_ports(self) -> list[FreePort]:
        """The enabled ports whose far end is unknown, or is an unknown card of a known host."""
        open_cards = {card for link in self.links for card in link.cards}
        taken = {end for link in self._old.setting.links for end in link.ends}
        for card, cable in self._old.cables.items():
            if card not in open_cards and not cable.is_guess:
                taken.add((cable.switch, cable.port))
        hosts_by_group: dict[End, set[str]] = {}
        for name, host in self._old.hosts.items():
            for candidate in self._cabling.candidates([name, *(str(own.value.ip) for own in host.addresses)]):
                hosts_by_group.setdefault(candidate.group, set()).add(name)

        ports = []
        for ends in self._port_groups():
            switch, name = ends[0]
            settings = self._old.switches[switch].group(name)
            if taken.isdisjoint(ends) and settings.mode in {"access", "trunk"}:
                hosts = set(self._cabling.tables.at(switch, settings))
                hosts.update(hosts_by_group.get((switch, settings.name), ()))
                ports.append(FreePort(ends=ends, switch=switch, settings=settings, hosts=frozenset(hosts)))
        return ports

    def _port_groups(self) -> list[tuple[End, ...]]:
        """Return the enabled physical ports of each single port, LAG and MLAG."""
        groups: dict[object, list[End]] = {}
        for name, switch in self._old.switches.items():
            # A port with the factory settings may appear only in the version that changes it.
            ports = dict(switch.ports)
            for state in self._states:
                if name in state.switches:
                    ports.update(state.switches[name].ports)
            peer = self._old.setting.mlag_peers.get(name)
            for port in ports.values():
                if port.members or not switch.is_enabled(port.name):
                    continue
                group = switch.group(port.name)
                is_mlag = peer is not None and group.mlag is not None
                key = (frozenset((name, peer)), group.mlag) if is_mlag else (name, group.name)
                groups.setdefault(key, []).append((name, port.name))
        return [tuple(ends) for ends in groups.values()]

    def is_named(self, host: str) -> bool:
        """Return whether the evidence for any port names a host."""
        return bool(self._cabling.candidates([host]))

    def known_vlan(self, subnet: Subnet) -> int | None:
        """Return the VLAN of a subnet if a switch's address, a tag or a known port shows it, or else None."""
        return self._known_vlans.get(subnet)

    @cached_property
    def _known_vlans(self) -> dict[Subnet, int]:
        seen: dict[Subnet, list[tuple[str, int]]] = {}
        addresses: dict[Subnet, str] = {}
        for host in self._old.hosts.values():
            for uplink in host.uplinks.values():
                for tag, address in tagged_addresses(host, uplink):
                    addresses[address.network] = str(address.ip)
                    for place in [("", tag)] if tag else self._untagged_places(host, uplink):
                        seen.setdefault(address.network, []).append(place)
        subnets = SubnetPlaces()
        subnets.learn(seen)
        known = {subnet: vlan for subnet, (_, vlan) in subnets.places.items()}
        for subnet, own in addresses.items():
            if subnet not in known and (choice := vlan_by_address(self._cabling.devices, (), {"": own})):
                known[subnet] = choice.vlan or DEFAULT_VLAN
        return known

    def _untagged_places(self, host: Host, uplink: PhysicalUplink) -> Iterator[tuple[str, int]]:
        """Yield the switch and the untagged VLAN of each known port of an uplink."""
        for name in uplink.cards:
            cable = self._old.cables[Card(host.name, name)]
            is_known = cable.is_known and cable.switch in self._old.switches
            if is_known and (vlan := untagged_vlan(self._old.switches[cable.switch].group(cable.port))):
                yield cable.switch, vlan

    def possible_vlans(self, subnet: Subnet | None) -> Sequence[int | None]:
        """Return the VLANs that a subnet may be in, beginning with the VLAN that has the most free ports."""
        if subnet is None:
            return [None]
        if subnet in self._known_vlans:
            return [self._known_vlans[subnet]]
        counts = Counter(untagged_vlan(port.settings) for port in self.free_ports)
        excluded = {None, *self._known_vlans.values()}
        vlans = [vlan for vlan, _ in counts.most_common() if vlan not in excluded]
        # Every unused port is in the default VLAN, so the number of its ports shows nothing.
        return sorted(vlans, key=lambda vlan: vlan == DEFAULT_VLAN)

    def fitting_ports(self, link: OpenLink, vlan: int | None) -> list[FreePort]:
        """Return the free ports that accept a link's traffic, if its untagged frames belong to a VLAN.

        If any of these ports name the link's host, the other ports are omitted.
        """
        known_ends = set()
        for card in link.cards:
            cable = self._old.cables[card]
            if not cable.is_guess:
                known_ends.add((cable.switch, cable.port))
        fitting = [port for port in self.free_ports if _accepts(port.settings, link, vlan)]
        named = [port for port in fitting if link.host in port.hosts]
        if named:
            return self._best_named(link, named)
        return [port for port in fitting if not port.hosts and known_ends.issubset(port.ends)]

    def _best_named(self, link: OpenLink, ports: Sequence[FreePort]) -> list[FreePort]:
        """Omit ports such as "pve1 mgmt" if enough ports name the host without another purpose."""
        certainties: dict[End, Certainty] = {}
        for candidate in self._cabling.candidates([link.host]):
            certainties[candidate.group] = candidate.certainty
        likely = []
        for port in ports:
            # A port without a candidate is known by the host's address or from a neighbour table.
            certainty = certainties.get((port.switch, port.settings.name), Certainty.LIKELY)
            if certainty >= Certainty.LIKELY:
                likely.append(port)
        rivals = [other for other in self.links if other.host == link.host]
        return likely if len(likely) >= len(rivals) else list(ports)


def _accepts(port: Port, link: OpenLink, vlan: int | None) -> bool:
    """Return whether a port has the link aggregation, the MTU and the VLANs that a link needs."""
    if lag_bundling(port) is not link.uplink.bundling or (port.mtu or STANDARD_MTU) < link.mtu:
        return False
    carried, untagged = member_vlans(port), untagged_vlan(port)
    if vlan is not None and (vlan != untagged or vlan not in carried):
        return False
    return link.tags <= carried and untagged not in link.tags
