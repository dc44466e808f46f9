"""Model each bond as a separate device between a node or bridge and the switches that it connects to.

Like the kernel's bonding driver, a bond device such as n1.bond floods frames between n1 and the active links,
and has no forwarding tables. The standby links of an active-backup bond are up at both ends: the switches
flood traffic to those links, and the node discards that traffic. The functions in this module have no side
effects.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from ipaddress import IPv4Address

from _mcast.scenario.profiles import DataPlane
from _mcast.scenario.sections.bonds import Bond, BondMode, LacpRate
from _mcast.scenario.source.duration import text as seconds
from ..resolve import addresses
from ..resolve.device_names import bond_name, chassis_of, domain_name
from ..resolve.names import ErrorCollector, Loc, Names
from ..types.bonds import BondOptions, PlanBond
from ..types.by_protocol import NEITHER
from ..types.devices import End, PeerKind, PlanLink, PlanSwitch, Port
from .aggregates import Aggregate
from .cables import PortRequest, read_end
from .numbered_device import NumberedDevice
from .vlans import access

HOST_PORT = "bond0"
"""The name of the node-facing interface of a bond device. Programs on the node use this interface."""
_BRIDGE_NUMBER_OFFSET = 5_000_000
"""The offset that is added to a bridge's number to generate the MAC addresses of the bridge's bond.

The offset is greater than any node number, so these addresses cannot clash with the MAC addresses of node
bonds.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class PlannedBond:
    """The bond of ``host``, modelled as a separate device, with its member links in file order.

    If ``host`` is a bridge, ``stem`` is the link between the bridge and its bond. A bridge with VLANs has one
    bond device per VLAN (br.bond.20), and each device has only the member links that carry its VLAN. ``down``
    names the member links whose switch port is shut down.
    """

    host: str
    written: Bond
    device: PlanSwitch
    links: tuple[PlanLink, ...]
    stem: PlanLink | None = None
    loc: Loc = ()
    down: frozenset[str] = frozenset()
    planned_ports: tuple[tuple[str, str], ...] = ()
    """The members that use another port of the plan's device, because a ``configure`` step has moved them."""

    @property
    def all_links(self) -> tuple[PlanLink, ...]:
        """The bond's member links, plus the link from the bond to its bridge if a bridge owns the bond."""
        return self.links if self.stem is None else (self.stem, *self.links)

    @property
    def cables(self) -> tuple[str, ...]:
        """The names of the member links, e.g. ``n1.bond:eno1``."""
        return tuple(f"{link.a[0]}:{link.a[1]}" for link in self.links)


def bond_requests(
    device: NumberedDevice,
    vlan: int | None,
    bond: Bond,
    names: Names,
    taken: frozenset[str],
    errors: ErrorCollector,
) -> tuple[PortRequest, ...]:
    """Return a request for a switch port for each member link of a bond, or an empty tuple if the bond is
    invalid.

    ``taken`` holds the existing device names. If the switch aggregates all member links into one logical
    port, that port is the port of the first member link and connects directly to the node.
    """
    name = bond_name(device.name)
    if name in taken:
        errors.add(
            (*device.loc, "bond"),
            f"the bond of {device.name} needs the name {name}, which another device already uses",
        )
        return ()
    found: list[PortRequest] = []
    for index, (interface, text) in enumerate(zip(bond.interfaces, bond.on, strict=True)):
        loc = (*device.loc, "bond", "on", index)
        places = read_end(text, names, loc, errors)
        if len(places) > 1:
            errors.add(
                loc,
                f'"{text}" expands to {len(places)} switches, but a member link connects to only one switch',
            )
        for place, wanted in places[:1]:
            domain = access(place, vlan, names, (loc, (*device.loc, "vlan")), errors)
            if domain is not None:
                peer = device.name if bond.is_aggregate and index == 0 else f"{name}:{interface}"
                request = PortRequest(
                    switch=chassis_of(place), domain=domain, wanted=wanted, peer=peer, loc=loc
                )
                found.append(request)
    if len(found) != len(bond.on):
        return ()
    return tuple(
        request
        for request in found
        if not bond.is_aggregate or request.wanted is not None or request is found[0]
    )


def planned_bond(
    device: NumberedDevice,
    bond: Bond | None,
    places: Mapping[str, tuple[str, str]],
    mtus: Mapping[str, int],
    port_mtu: int | None = None,
) -> PlannedBond | None:
    """Plan the bond of a node or bridge as a separate device.

    ``places`` maps each member link to its switch port. For a bridge, ``places`` also maps the bond's name to
    the bridge port that leads to the bond. Return None if there is no bond, if the bond is aggregated into a
    single switch port, or if an error has occurred.
    """
    if bond is None or bond.is_aggregate:
        return None
    owner = device.name if device.vlan is None else chassis_of(device.name)
    name = domain_name(bond_name(owner), device.vlan)
    ends = [(each, places[f"{name}:{each}"]) for each in bond.interfaces if f"{name}:{each}" in places]
    if not ends:
        return None
    stem = places.get(name)
    number = device.number if stem is None else _BRIDGE_NUMBER_OFFSET + device.number
    device = replace(device, number=number)
    kind = PeerKind.NODE if stem is None else PeerKind.SWITCH
    ports = [_port(device, 0, HOST_PORT, stem or (device.name, "eth0"), kind)]
    ports += [
        _port(device, number, interface, end, PeerKind.SWITCH)
        for number, (interface, end) in enumerate(ends, 1)
    ]
    return PlannedBond(
        host=device.name,
        written=bond,
        loc=(*device.loc, "bond"),
        device=PlanSwitch(
            name=name,
            chassis=bond_name(owner),
            vlan=device.vlan,
            profile="",
            title=_title(owner, bond),
            data_plane=DataPlane.EMULATED,
            mac=addresses.bond_mac(device.number, len(bond.interfaces) + 1),
            address=device.address,
            mtu=device.mtu,
            behaviour=NEITHER,
            querier_ready=NEITHER,
            ports=tuple(ports),
        ),
        links=tuple(
            PlanLink(
                a=(name, interface),
                b=end,
                mtu=device.mtu,
                b_mtu=port_mtu or mtus[end[0]],
                up=True,
                blocked=interface != bond.first,
            )
            for interface, end in ends
        ),
        stem=None
        if stem is None
        else PlanLink(a=stem, b=(name, HOST_PORT), mtu=device.mtu, b_mtu=device.mtu, up=True),
    )


def _port(device: NumberedDevice, number: int, name: str, peer: tuple[str, str], kind: PeerKind) -> Port:
    return Port(
        name=name,
        number=number,
        mac=addresses.bond_mac(device.number, number),
        peer=peer[0],
        peer_port=peer[1],
        peer_kind=kind,
        mtu=device.mtu,
        up=True,
    )


def _title(host: str, bond: Bond) -> str:
    looks = f"link monitoring every {seconds(bond.miimon)}" if bond.miimon else "no link monitoring"
    if bond.arp_interval:
        looks = f"ARP monitoring every {seconds(bond.arp_interval)}"
    for key, delay_s in (("updelay", bond.updelay_s), ("downdelay", bond.downdelay_s)):
        if delay_s:
            looks += f", {key} {seconds(delay_s)}"
    primary = "" if bond.primary is None else f", primary {bond.first}"
    return f"bond of {host}: {bond.mode.value}{primary}, {looks}"


def describe_for_labs(bonds: Iterable[PlannedBond], aggregates: Iterable[Aggregate]) -> Iterator[PlanBond]:
    """Yield each VLAN of each bond in the form from which a lab builds a kernel bond."""
    for bond in bonds:
        device, port = (bond.host, "eth0") if bond.stem is None else bond.stem.a
        yield PlanBond(
            owner=chassis_of(bond.host),
            end=End(device=device, port=port),
            far_end=End(device=bond.device.name, port=HOST_PORT),
            members=bond.written.interfaces,
            options=_options(bond.written),
        )
    for aggregate in aggregates:
        if not aggregate.is_bond:
            continue
        written = aggregate.written
        host_is_fast, switch_is_fast = (
            aggregate.rate_of(written.first, side) is LacpRate.FAST for side in (0, 1)
        )
        partner_mode = BondMode.BALANCE_XOR if aggregate.is_round_robin else written.mode  # A switch hashes.
        partner = BondOptions(
            mode=partner_mode.value, is_fast=switch_is_fast, hash_policy=aggregate.policy_of(1)
        )
        for end, far_end in zip(aggregate.ends[::2], aggregate.ends[1::2], strict=True):
            yield PlanBond(
                owner=chassis_of(end.device),
                end=end,
                far_end=far_end,
                members=written.interfaces,
                options=replace(_options(written), is_fast=host_is_fast),
                partner=partner,
                has_mixed_rates=len(set(aggregate.rates)) > 1,
            )


def _options(bond: Bond) -> BondOptions:
    return BondOptions(
        mode=bond.mode.value,
        miimon_s=bond.mii_interval_s,
        updelay_s=bond.updelay_s,
        downdelay_s=bond.downdelay_s,
        arp_interval_s=bond.arp_interval,
        arp_targets=tuple(target for target in bond.arp_ip_target if isinstance(target, IPv4Address)),
        arp_validate=bond.arp_validate.value,
        primary=None if bond.primary is None else bond.interfaces.index(bond.first),
        primary_reselect=bond.primary_reselect.value,
        resend_igmp=bond.resend_igmp,
        hash_policy=bond.xmit_hash_policy,
    )
