"""Resolve the hosts, bonds and links of a scenario to physical links between ports.

Each port is either named in the scenario file or created implicitly.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from _mcast.assumptions import AssumptionCode
from _mcast.config.link_rules import UNTAGGED
from _mcast.scenario.sections.bonds import Bond, BondMode
from _mcast.scenario.sections.network import Layout, Link, Network, Nodes, Router
from _mcast.scenario.sections.switch_ports import ALL_VLANS, DEFAULT_VLAN, SwitchPort
from _mcast.scenario.values import split_vlan
from ..resolve.device_names import bond_name
from ..resolve.names import ErrorCollector, Loc, Names
from .cables import check_single_attachment, laid_out, read_end
from .interfaces import list_node_interfaces
from .routers import list_router_interfaces
from .switch_ends import Chassis, HostEnd, SwitchEnd
from .vlans import access, resolve_vlan_links

_ACCESS_PORT = SwitchPort.model_construct()


@dataclass(frozen=True, slots=True, kw_only=True)
class PhysicalLink:
    """A physical link as described in the scenario file.

    A link to a port-channel represents all of its member links.

    If the link is a member of an active-backup bond at end ``a``, ``standby_member`` is the member's
    interface name.
    """

    a: SwitchEnd | HostEnd
    b: SwitchEnd
    loc: Loc
    written: Link | None = None
    standby_member: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Place:
    """A parsed reference to a switch, optionally with a VLAN (sw1.20) and a port name or number."""

    chassis: Chassis
    vlan: int | None
    port: str
    wanted: int | None
    loc: Loc


class LinkReader:
    """Resolves all links of a scenario's network to physical links, and collects validation errors.

    ``names`` must contain the VLANs that the scenario file lists for each switch. If ``is_changing`` is true,
    the network is one state of a rollout, in which only one switch of an MLAG pair may be configured yet.
    """

    def __init__(
        self,
        network: Network,
        names: Names,
        switches: Mapping[str, Chassis],
        errors: ErrorCollector,
        *,
        is_changing: bool = False,
    ) -> None:
        self._is_changing = is_changing
        self._network = network
        self._names = names
        self._switches = switches
        self._errors = errors

    def read(self) -> tuple[PhysicalLink, ...]:
        """Return all physical links in the network: first node links, then router links, and then links
        between switches.
        """
        links = [*self._hosts(), *self._links(), *self._bridge_bonds()]
        return (*links, *self._missing_peer_links(links))

    # --- references ---------------------------------------------------------------------------------------

    def _places(self, text: str, loc: Loc) -> tuple[_Place, ...]:
        """Resolve a switch reference from the scenario file to the switches that it names.

        The reference names either one switch or a set of switches defined with ``count``. Return an empty
        tuple if the reference is invalid.
        """
        name, colon, port = text.partition(":")
        switch, vlan = split_vlan(name)
        found = [self._switches.get(device) for device in self._names.several.get(switch, (switch,))]
        if switch in self._switches:
            found = [self._switches[switch]]
        chassis = [device for device in found if device is not None]
        if chassis and chassis[0].written.ports and colon:
            if vlan:
                self._errors.add(loc, f"a named port decides its VLAN itself; use {switch}:{port}")
            elif port in chassis[0].numbers or port in chassis[0].channels:
                return tuple(
                    _Place(chassis=each, vlan=None, port=port, wanted=None, loc=loc) for each in chassis
                )
            else:
                known = (f"{switch}:{known}" for known in {**chassis[0].numbers, **chassis[0].channels})
                self._errors.add_unknown(loc, "port", text, known)
            return ()
        is_unlisted = bool(vlan and chassis and chassis[0].has_vlans and chassis[0].has_vlan(int(vlan)))
        return tuple(
            _Place(
                chassis=self._switches[split_vlan(place)[0]],
                vlan=int(vlan) if vlan else None,
                port="",
                wanted=wanted,
                loc=loc,
            )
            for place, wanted in read_end(
                switch + colon + port if is_unlisted else text, self._names, loc, self._errors
            )
        )

    def _place(self, text: str, loc: Loc) -> _Place | None:
        places = self._places(text, loc)
        if len(places) > 1:
            message = (
                f'"{text}" expands to {len(places)} switches, but each end of a link must be a single switch'
            )
            self._errors.add(loc, message)
        return places[0] if places else None

    def _named_end(self, place: _Place) -> SwitchEnd:
        chassis = place.chassis
        name = chassis.channels.get(place.port, place.port)
        port, peer = chassis.ports[name], chassis.written.mlag_peer
        return SwitchEnd(
            chassis=chassis,
            name=name,
            port=port,
            key=(chassis.name, name) if port.mlag is None else (frozenset((chassis.name, peer)), port.mlag),
            loc=place.loc,
            member="" if name == place.port else place.port,
        )

    def _access_vlan(self, place: _Place, vlan: int | None, vlan_loc: Loc) -> int | None:
        """Return the VLAN ID of an unnamed access port.

        Return 0 if the switch has no VLANs, or None if the VLAN is invalid.
        """
        chassis = place.chassis
        chosen = vlan or place.vlan or (None if chassis.written.vlan_aware else DEFAULT_VLAN)
        if chassis.has_vlans and chosen and chassis.has_vlan(chosen) and place.vlan in {None, chosen}:
            return chosen
        name = chassis.name if place.vlan is None else f"{chassis.name}.{place.vlan}"
        return None if access(name, vlan, self._names, (place.loc, vlan_loc), self._errors) is None else 0

    # --- hosts --------------------------------------------------------------------------------------------

    def _hosts(self) -> Iterator[PhysicalLink]:
        places: list[_Place] = []
        by_entry: dict[Loc, list[_Place]] = {}
        for node in list_node_interfaces(self._network, self._names):
            entry, loc = node.entry, node.loc
            if entry.bond is not None:
                yield from self._host_bond(node.name, entry, entry.bond, loc)
                continue
            if loc not in by_entry:
                check_single_attachment(node.name, entry, loc, self._errors)
                by_entry[loc] = [
                    place
                    for at, text in enumerate(entry.on)
                    for place in self._places(text, (*loc, "on", at))
                ]
            if places := by_entry[loc]:
                yield from self._host_link(node.name, entry, places[node.turn % len(places)], loc)
        for router in list_router_interfaces(self._network):
            for place in self._places(router.entry.on, (*router.loc, "on"))[:1]:
                yield from self._host_link(router.name, router.entry, place, router.loc)

    def _host_link(self, name: str, entry: Nodes | Router, place: _Place, loc: Loc) -> Iterator[PhysicalLink]:
        """Yield the physical link between a host and a switch port.

        Yield nothing if the link's definition is invalid.
        """
        if place.port:
            end, tag = self._named_end(place), entry.vlan or UNTAGGED
            if entry.vlan is not None and not entry.tagged:
                self._errors.add(
                    (*loc, "vlan"),
                    f'{end.title} decides the VLAN of untagged frames; remove "vlan", or add "tagged: on" if '
                    f"{name} tags its frames itself",
                )
                return
            if entry.port_mtu is not None and end.port.mtu is not None:
                message = f'{end.title} already has an MTU under "ports"; remove "port_mtu"'
                self._errors.add((*loc, "port_mtu"), message)
        else:
            vlan = self._access_vlan(place, entry.vlan, (*loc, "vlan"))
            if vlan is None:
                return
            passes_tags = not place.chassis.written.vlan_aware and vlan != DEFAULT_VLAN
            tag = vlan if entry.tagged or passes_tags else UNTAGGED
            end = _implied_end(place, _trunk((tag,), native=False) if tag else _access_port(vlan))
        host = HostEnd(name=name, tag=tag, key=object(), port_mtu=entry.port_mtu)
        yield PhysicalLink(a=host, b=end, loc=place.loc)

    def _host_bond(self, name: str, entry: Nodes, bond: Bond, loc: Loc) -> Iterator[PhysicalLink]:
        if bond.port is not None:
            self._errors.add((*loc, "bond", "port"), '"port" applies only to the bond of a bridge; remove it')
        links = [
            link
            for place in self._bond_places(name, bond, loc)
            for link in self._host_link(name, entry, place, loc)
        ]
        for interface, link in zip(bond.interfaces, links, strict=True) if len(links) == len(bond.on) else ():
            assert isinstance(link.a, HostEnd)
            if bond.is_aggregate:
                host = replace(link.a, key=name, lacp=_lacp(bond), members=bond.interfaces, member=interface)
                host = replace(host, is_round_robin=bond.mode is BondMode.BALANCE_RR)
                yield replace(link, a=host, b=_facing_bundle(link.b, name))
            else:
                yield replace(link, standby_member=interface)

    def _bond_places(self, owner: str, bond: Bond, loc: Loc) -> tuple[_Place, ...]:
        """Return the switch or switch port to which each member link of a bond connects.

        Return an empty tuple if the bond's definition is invalid.
        """
        if (name := bond_name(owner)) in self._switches or name in self._names.nodes + self._names.routers:
            message = f"the bond of {owner} needs the name {name}, which another device already uses"
            self._errors.add((*loc, "bond"), message)
            return ()
        places = [self._place(text, (*loc, "bond", "on", index)) for index, text in enumerate(bond.on)]
        return () if None in places else tuple(place for place in places if place is not None)

    # --- switches -----------------------------------------------------------------------------------------

    def _links(self) -> Iterator[PhysicalLink]:
        loc: Loc = ("network", "links")
        links = self._network.links
        if isinstance(links, Layout):
            for pair in laid_out(links, self._names):
                yield from self._link(Link(between=pair), loc, loc)
            return
        for index, link in enumerate(links):
            if isinstance(link, Link):
                yield from self._link(link, (*loc, index), (*loc, index, "between"))
            else:
                yield from self._link(Link(between=link), (*loc, index), (*loc, index))

    def _link(self, link: Link, loc: Loc, ends_loc: Loc) -> Iterator[PhysicalLink]:
        a, b = (self._place(text, (*ends_loc, index)) for index, text in enumerate(link.between))
        if a is None or b is None:
            return
        before = len(self._errors)
        if (a.chassis, a.vlan, a.port) == (b.chassis, b.vlan, b.port):
            self._errors.add(loc, f"{link.between[0]} is linked to itself")
        elif not any(end.chassis.written.ports or end.chassis.has_every_vlan for end in (a, b)):
            first, second = (text.partition(":")[0] for text in link.between)
            resolve_vlan_links((first, second), link.vlan, link.vlans, self._names, loc, self._errors)
        elif not any(not end.port and end.chassis.has_vlans for end in (a, b)):
            for key in {"vlan", "vlans"} & link.model_fields_set:
                message = f'"{key}" applies only to unnamed ports with VLANs; set it under "ports" instead'
                self._errors.add((*loc, key), message)
        for end in (a, b):
            if end.chassis.written.bond is not None:
                self._errors.add(
                    loc,
                    f"{end.chassis.name} has a bond, so its links to other switches must be member links of "
                    "that bond",
                )
        if len(self._errors) == before:
            near, far = (self._link_end(place, link, loc) for place in (a, b))
            if near is not None and far is not None:
                yield PhysicalLink(a=near, b=far, loc=loc, written=link)

    def _link_end(self, place: _Place, link: Link | None, loc: Loc) -> SwitchEnd | None:
        """Return the switch port at one end of a link between switches.

        On a switch with VLANs, an unnamed port is a trunk by default.
        """
        if place.port:
            end = self._named_end(place)
            if link is not None and link.mtu is not None and end.port.mtu is not None:
                self._errors.add((*loc, "mtu"), f'{end.title} already has an MTU under "ports"; remove "mtu"')
            return end
        if not place.chassis.has_vlans:
            return _implied_end(place, _ACCESS_PORT)
        vlan = None if link is None else link.vlan
        if vlan is None and place.vlan is None:
            return _implied_end(place, _trunk(None if link is None else link.vlans))
        vlan = self._access_vlan(place, vlan, (*loc, "vlan"))
        return None if vlan is None else _implied_end(place, _access_port(vlan))

    def _bridge_bonds(self) -> Iterator[PhysicalLink]:
        for chassis in self._switches.values():
            bond = chassis.written.bond
            if bond is None:
                continue
            loc = (*chassis.loc, "bond")
            name = bond.port or "bond0"
            port = chassis.ports.get(name)
            if (port is None and bond.port is not None) or (port is not None and port.members):
                message = f'the bond needs an entry {name} without "members" under "ports"'
                self._errors.add((*loc, "port"), message)
                continue
            if port is None:
                name, port = "", _trunk(None) if chassis.has_vlans else _ACCESS_PORT
            if bond.is_aggregate:
                port = port.model_copy(update={"members": bond.interfaces, "lacp": _lacp(bond)})
            near = SwitchEnd(chassis=chassis, name=name, port=port, key=bond_name(chassis.name), loc=loc)
            places = self._bond_places(chassis.name, bond, chassis.loc)
            for interface, place in zip(bond.interfaces, places, strict=False):
                if not (place.port or place.vlan or chassis.has_vlans) and place.chassis.has_vlans:
                    self._access_vlan(place, None, place.loc)
                far = self._link_end(place, None, loc)
                if far is not None and bond.is_aggregate:
                    far = _facing_bundle(far, chassis.name)
                    yield PhysicalLink(a=replace(near, member=interface), b=far, loc=loc)
                elif far is not None:
                    yield PhysicalLink(
                        a=replace(near, key=object()), b=far, loc=loc, standby_member=interface
                    )

    def _missing_peer_links(self, links: list[PhysicalLink]) -> Iterator[PhysicalLink]:
        """Validate the MLAG pairs, and yield a peer link for each pair whose switches are not
        already linked.
        """
        joined = {
            frozenset((link.a.chassis, link.b.chassis)) for link in links if isinstance(link.a, SwitchEnd)
        }
        for chassis in self._switches.values():
            name, loc = chassis.written.mlag_peer, (*chassis.loc, "mlag_peer")
            if name is None or not self._names.known("switch", name, self._names.switches, loc, self._errors):
                continue
            peer = self._switches[name]
            if self._is_changing and peer.written.mlag_peer is None:
                reason = f"{name} has no MLAG peer, so the port-channels of {chassis.name} work on their own"
                self._errors.assume(loc, AssumptionCode.LAG_FAULT, reason)
            elif peer is chassis or peer.written.mlag_peer != chassis.name:
                message = (
                    f'an MLAG pair is two switches that name each other; set "mlag_peer: {chassis.name}"'
                )
                self._errors.add(loc, f"{message} on the peer")
            elif frozenset((chassis, peer)) not in joined:
                joined.add(frozenset((chassis, peer)))
                reason = f"no link joins {chassis.name} and {name}, so a peer link with all VLANs is assumed"
                self._errors.assume(loc, AssumptionCode.SWITCH_LINK, reason)
                a, b = (
                    self._link_end(_Place(chassis=end, vlan=None, port="", wanted=None, loc=loc), None, loc)
                    for end in (chassis, peer)
                )
                assert a is not None
                assert b is not None
                yield PhysicalLink(a=a, b=b, loc=loc)


def _lacp(bond: Bond) -> str:
    return "active" if bond.mode is BondMode.LACP else "off"


def _access_port(vlan: int) -> SwitchPort:
    return _ACCESS_PORT.model_copy(update={"vlan": vlan}) if vlan else _ACCESS_PORT


def _trunk(vlans: tuple[int, ...] | None, *, native: bool = True) -> SwitchPort:
    """Return the settings of an unnamed trunk port.

    If the trunk carries the default VLAN, that VLAN is the trunk's native VLAN.
    """
    native = native and (vlans is None or DEFAULT_VLAN in vlans)
    ranges = ALL_VLANS if vlans is None else tuple((vlan, vlan) for vlan in vlans)
    return _ACCESS_PORT.model_copy(
        update={"mode": "trunk", "vlans": ranges, "native": DEFAULT_VLAN if native else "none"}
    )


def _implied_end(place: _Place, port: SwitchPort) -> SwitchEnd:
    return SwitchEnd(
        chassis=place.chassis, name="", port=port, key=object(), loc=place.loc, wanted=place.wanted
    )


def _facing_bundle(end: SwitchEnd, owner: str) -> SwitchEnd:
    """Return the switch port to which a bond's member link connects.

    All unnamed switch ports that connect to the same bond are grouped into one logical port.
    """
    return end if end.name else replace(end, key=(end.chassis.name, "", owner))
