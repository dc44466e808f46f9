"""Assign links to switch ports.

The ports of each switch are numbered in file order: first nodes, then routers, then links to other switches.
"""

from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any

from _mcast.scenario.sections.network import Network
from ..resolve import addresses
from ..resolve.device_names import bond_name, chassis_of
from ..resolve.names import ErrorCollector, Loc, Names
from ..types.devices import End, PeerKind, PlanHost, PlanLink, Port
from ..types.disconnections import Disconnection
from ..types.live_ports import LivePort
from .aggregates import Aggregate
from .bonds import HOST_PORT, PlannedBond, bond_requests, planned_bond
from .cables import Link, PortRequest, check_single_attachment, number_ports, read_end, read_links
from .numbered_device import NumberedDevice
from .numbering import NumberedDevices
from .vlans import access

if TYPE_CHECKING:
    from .wires import Wire

Place = tuple[str, str]
"""A switch port, as a pair of the switch or VLAN name and the port name."""


@dataclass(frozen=True, slots=True, kw_only=True)
class NetworkWiring:
    """The physical connections of a network: host ports, links between switches, and bonds.

    ``places`` maps each host name to the host's switch port. The fields other than ``places``, ``links`` and
    ``bonds`` are used only for networks that are modelled port by port.
    """

    places: dict[str, Place] = field(default_factory=dict)
    links: list[tuple[PlanLink, Loc]] = field(default_factory=list)
    bonds: list[PlannedBond] = field(default_factory=list)
    aggregates: list[Aggregate] = field(default_factory=list)
    port_fields: dict[Place, dict[str, Any]] = field(default_factory=dict)
    """The ``Port`` field values derived from each switch port's settings, keyed by port."""
    port_names: dict[str, str] = field(default_factory=dict)
    """Maps references to named ports (``alder:Gi1/0/3``) to references to planned ports (``alder:p3``)."""
    access_vlans: dict[str, dict[str, int]] = field(default_factory=dict)
    """The VLAN ID of each access port, keyed by physical switch. See ``SwitchEntry.access_vlans``."""
    mlag_ports: dict[Place, tuple[Place, ...]] = field(default_factory=dict)
    """The switch and port-channel of each member link, for the ports that have members on two MLAG peers."""
    down_hosts: set[str] = field(default_factory=set)
    inactive_ends: set[End] = field(default_factory=set)
    """The ends of host links that stay down because of a configuration fault, even after a link_up step."""
    disconnections: tuple[Disconnection, ...] = ()
    live_ports: list[LivePort] = field(default_factory=list)
    blocking_switches: dict[str, tuple[str, ...]] = field(default_factory=dict)
    """The switches on which each live port is not an edge port, by the name of the port."""
    wires: list[Wire] = field(default_factory=list)
    """The physical links. They are listed only if the scenario has ``configure`` steps."""
    physical_ports: dict[End, End] = field(default_factory=dict)
    """Maps each port that has an additional name (see ``PortNumbers.name_in``) to its own name."""
    warnings: list[tuple[Loc, str]] = field(default_factory=list)


def assign_ports(
    network: Network, names: Names, devices: NumberedDevices, errors: ErrorCollector
) -> NetworkWiring:
    """Assign switch ports to all hosts and links."""
    requests, links = _requests(network, names, devices, errors)
    numbers = number_ports(requests, errors)
    places = {
        request.peer: (request.domain, f"p{number}")
        for request, number in zip(requests, numbers, strict=True)
    }
    mtus = {device.name: device.mtu for device, _ in devices.switches}
    found = [planned_bond(device, node.bond, places, mtus, node.port_mtu) for device, node in devices.nodes]
    found += [planned_bond(device, switch.bond, places, mtus) for device, switch in devices.switches]
    bonds = [bond for bond in found if bond is not None]
    places.update((bond.host, (bond.device.name, HOST_PORT)) for bond in bonds if bond.stem is None)
    return NetworkWiring(places=places, links=_links(links, requests, numbers, mtus), bonds=bonds)


def ports_of_switches(
    devices: NumberedDevices, hosts: tuple[PlanHost, ...], links: tuple[PlanLink, ...], wiring: NetworkWiring
) -> dict[str, tuple[Port, ...]]:
    """Return the connected ports of each switch, sorted by number and with the settings of named ports.

    A port connected to a host uses the MTU set for that port, and defaults to the switch's MTU. A port
    connected to another switch uses the MTU set for that end of the link.
    """
    switches = {device.name: device for device, _ in devices.switches}
    port_mtus = {device.name: node.port_mtu for device, node in devices.nodes}
    port_mtus |= {device.name: router.port_mtu for device, router in devices.routers}
    connected: dict[str, list[Port]] = {name: [] for name in switches}

    def connect(place: Place, peer: Place, kind: PeerKind, *, mtu: int | None = None, up: bool) -> None:
        if (switch := switches.get(place[0])) is None:  # a bond device has its ports already
            return
        number = int(place[1][1:])
        port = Port(
            name=place[1],
            number=number,
            mac=addresses.port_mac(switch.number, number),
            peer=peer[0],
            peer_port=peer[1],
            peer_kind=kind,
            mtu=mtu or port_mtus.get(peer[0]) or switch.mtu,
            up=up,
        )
        connected[switch.name].append(port)

    for host in hosts:
        connect((host.switch, host.port), (host.name, "eth0"), host.kind, up=host.up)
    for link in links:
        connect(link.a, link.b, PeerKind.SWITCH, mtu=link.mtu, up=link.up)
        connect(link.b, link.a, PeerKind.SWITCH, mtu=link.b_mtu, up=link.up)
    for bond, link in ((planned, link) for planned in wiring.bonds for link in planned.links):
        # The first reports are withheld from nodes, but a bridge behind a bond has to learn from them.
        kind = PeerKind.NODE if bond.stem is None else PeerKind.SWITCH
        connect(link.b, link.a, kind, mtu=link.b_mtu, up=link.up)
    for stem in (bond.stem for bond in wiring.bonds if bond.stem is not None):
        connect(stem.a, stem.b, PeerKind.SWITCH, mtu=stem.mtu, up=True)
    for live in wiring.live_ports:
        for vlan in live.vlans:
            if all(port.name != vlan.port for port in connected.get(vlan.switch, ())):
                connect((vlan.switch, vlan.port), (live.members[0].host, "eth0"), PeerKind.NODE, up=True)
    found = {name: tuple(sorted(ports, key=lambda port: port.number)) for name, ports in connected.items()}
    if not wiring.port_fields:
        return found
    return {
        name: tuple(replace(port, **wiring.port_fields[name, port.name]) for port in ports)
        for name, ports in found.items()
    }


def _requests(
    network: Network, names: Names, devices: NumberedDevices, errors: ErrorCollector
) -> tuple[tuple[PortRequest, ...], tuple[Link, ...]]:
    """Return the switch port requests and the links between switches.

    There is one request per host, followed by two requests per link.
    """
    requests: list[PortRequest] = []
    taken: frozenset[str] = frozenset()
    places_of: dict[Loc, list[tuple[str, int | None, Loc]]] = {}
    for device, written in devices.nodes:
        if written.bond is not None:
            taken = taken or frozenset((*names.hosts, *names.switches))
            requests += bond_requests(device, written.vlan, written.bond, names, taken, errors)
            continue
        if device.loc not in places_of:
            check_single_attachment(device.name, written, device.loc, errors)
            places_of[device.loc] = [
                (switch, wanted, (*device.loc, "on", index))
                for index, text in enumerate(written.on)
                for switch, wanted in read_end(text, names, (*device.loc, "on", index), errors)
            ]
        places = places_of[device.loc]
        if places:
            requests += _request(device, places[device.turn % len(places)], written.vlan, names, errors)
    for device, router in devices.routers:
        loc = (*device.loc, "on")
        for switch, wanted in read_end(router.on, names, loc, errors)[:1]:
            requests += _request(device, (switch, wanted, loc), router.vlan, names, errors)
    links = read_links(network.links, names, errors)
    of_bridges, as_links = _bridge_bond_requests(devices, names, links, errors)
    requests += of_bridges
    links += as_links
    for link in links:
        for (switch, wanted), (peer, _) in ((link.a, link.b), (link.b, link.a)):
            request = PortRequest(switch=switch, domain=switch, wanted=wanted, peer=peer, loc=link.loc)
            requests.append(request)
    return tuple(requests), links


def _bridge_bond_requests(
    devices: NumberedDevices, names: Names, links: tuple[Link, ...], errors: ErrorCollector
) -> tuple[tuple[PortRequest, ...], tuple[Link, ...]]:
    """Return the switch port requests for the bonds of bridges, and the links for aggregated bonds.

    An aggregated bond is a bond that both ends treat as a single link.
    """
    bonds = [(device, switch.bond) for device, switch in devices.switches if switch.bond is not None]
    if not bonds:
        return (), ()
    bonded = {device.name for device, _ in bonds}
    for link in links:
        for name in bonded.intersection((link.a[0], link.b[0])):
            errors.add(
                link.loc,
                f"{name} has a bond, so its links to other switches must be member links of that bond",
            )
    taken = frozenset((*names.hosts, *names.switches))
    requests: list[PortRequest] = []
    as_links: list[Link] = []
    for device, bond in bonds:
        cables = bond_requests(device, None, bond, names, taken, errors)
        if bond.is_aggregate:
            as_links += [_as_link(device, request) for request in cables[:1]]
        elif cables:
            requests += (*cables, _to_bond(device))
    return tuple(requests), tuple(as_links)


def _to_bond(bridge: NumberedDevice) -> PortRequest:
    """Return the port allocation request for the port that connects a host bridge to its uplink bond."""
    name, loc = bridge.name, (*bridge.loc, "bond")
    return PortRequest(switch=name, domain=name, wanted=None, peer=bond_name(name), loc=loc)


def _as_link(bridge: NumberedDevice, end: PortRequest) -> Link:
    """Convert a bridge's aggregated bond, which is one logical port at each end, to a single link."""
    return Link(
        a=(bridge.name, None),
        b=(end.switch, end.wanted),
        lanes=((bridge.name, end.domain),),
        mtu=None,
        up=True,
        loc=(*bridge.loc, "bond"),
    )


def _request(
    device: NumberedDevice,
    place: tuple[str, int | None, Loc],
    vlan: int | None,
    names: Names,
    errors: ErrorCollector,
) -> tuple[PortRequest, ...]:
    """Return the port request that connects a host to the switch given in ``place``.

    The result is a tuple of one request, or an empty tuple on error.
    """
    name, wanted, loc = place
    domain = access(name, vlan, names, (loc, (*device.loc, "vlan")), errors)
    if domain is None:
        return ()
    switch = chassis_of(name)
    return (PortRequest(switch=switch, domain=domain, wanted=wanted, peer=device.name, loc=loc),)


def _links(
    links: tuple[Link, ...], requests: tuple[PortRequest, ...], numbers: tuple[int, ...], mtus: dict[str, int]
) -> list[tuple[PlanLink, Loc]]:
    """Plan one logical link for each VLAN of each physical link.

    The last items of ``requests`` must be the port requests for these links, two per link.
    """
    first = len(requests) - 2 * len(links)
    planned: list[tuple[PlanLink, Loc]] = []
    for index, link in enumerate(links):
        at = first + 2 * index
        ports = tuple(f"p{numbers[end]}" for end in (at, at + 1))
        for lane in link.lanes:
            a, b = zip(lane, ports, strict=True)
            least = min(mtus.get(a[0], 1500), mtus.get(b[0], 1500))
            mtu, b_mtu = link.mtu or (least, least)
            planned.append((PlanLink(a=a, b=b, mtu=mtu, b_mtu=b_mtu, up=link.up), link.loc))
    return planned
