"""Plan the network: the addresses of every device, and the ports at both ends of every link.

Devices with errors are omitted so that the others can still be validated.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.host_config import MAX_SOURCES_PER_SOCKET
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.profiles import DataPlane, Profile, is_file, load
from _mcast.scenario.sections.bonds import BondCase
from _mcast.scenario.sections.links import SpanningTree as WrittenTree
from _mcast.scenario.sections.network import Network, Nodes, Router
from _mcast.scenario.sections.nics import Plugged
from _mcast.scenario.sections.queriers import MldQuerier, Querier
from _mcast.scenario.sections.switches import Switch, SwitchSettings
from ..resolve.addresses6 import link_local
from ..resolve.device_names import chassis_of, domain_name
from ..resolve.names import DoubtfulWarning, ErrorCollector, Loc, Names
from ..settings.behaviour import (
    NO_ADDRESS,
    NamedPorts,
    SwitchConfiguration,
    apply_settings,
    factory_defaults,
    router_querier,
)
from ..settings.emulated_hosts import emulated
from ..settings.firewall import PlanWarning, read_firewall
from ..settings.linux import with_linux
from ..settings.open_vswitch import find_unsupported_settings
from ..settings.port_filters import apply_port_filters
from ..settings.shared_querier import apply_shared_queriers, with_shared_state
from ..settings.switch_entry import SwitchEntry
from ..types.by_protocol import ByProtocol
from ..types.live_ports import with_adapter_names
from ..types.model import (
    End,
    FirewallCommand,
    HostQuerier,
    ImpairedEnd,
    PeerKind,
    PlanHost,
    PlanLink,
    PlanSwitch,
    Port,
)
from ..types.routing import PlanRoute
from .aggregates import Aggregate, describe_bond, with_negotiation_times
from .bonds import PlannedBond
from .default_subnets import with_default_subnets
from .links import impaired_at_start, link_cable
from .loops import find_loops
from .numbered_device import NumberedDevice
from .numbering import NumberedDevices, number_devices
from .port_delays import PortDelays
from .port_names import ports_named_in
from .ports import NetworkWiring, Place, assign_ports, ports_of_switches
from .routers import plan_routes
from .spanning_tree import TreeSettings, with_blocked_links
from .vlans import is_svi_down, settings_of
lazy from .port_model import PortModel
lazy from .port_wiring import wire_ports

_STRICT = 1
"""The rp_filter value for strict mode (RFC 3704 section 2.2)."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PlannedNetwork:
    """The planned devices and links of a network.

    ``configured`` holds the initial configuration of each switch. ``complete`` is false if devices were
    omitted because of validation errors. In that case, an unknown name in the scenario file may simply refer
    to an omitted device.
    """

    switches: tuple[PlanSwitch, ...]
    hosts: tuple[PlanHost, ...]
    links: tuple[PlanLink, ...]
    routes: tuple[PlanRoute, ...]
    link_locs: tuple[Loc, ...]
    bonds: tuple[PlannedBond, ...]
    """The bonds that are modelled as separate devices.

    Their devices and links are not included in ``switches`` and ``links``.
    """
    aggregates: tuple[Aggregate, ...]
    """Bonds that appear as a single switch port."""
    impaired: tuple[ImpairedEnd, ...]
    tree: TreeSettings | None
    configured: dict[str, ByProtocol[SwitchConfiguration]]
    warnings: tuple[PlanWarning, ...]
    complete: bool
    wiring: NetworkWiring = field(default_factory=NetworkWiring)
    """The port names and configuration faults of a network that is modelled port by port."""
    closing_links: tuple[int, ...] = ()
    """The indexes of the links that close a loop at the start. They come up at time 0."""
    storm_free: frozenset[str] = frozenset()
    """The switches on which a loop is an error unless the network has a spanning tree."""
    states: tuple[tuple[float, PlannedNetwork], ...] = ()
    """For the union of several states, each state with the time from which it is in force."""

    def at(self, at_s: float) -> PlannedNetwork:
        """Return the state that is in force at a time."""
        return next((state for since_s, state in reversed(self.states) if since_s <= at_s), self)

    def labels(self) -> dict[End, str]:
        """Return the configured name of each named port."""
        named = ((place, fields["label"]) for place, fields in self.wiring.port_fields.items())
        return {End(device=device, port=port): label for (device, port), label in named if label}


def plan_network(
    variant: LoadedVariant,
    names: Names,
    errors: ErrorCollector,
    model: PortModel | None,
    *,
    runs_programs: bool,
    bond_case: BondCase,
) -> PlannedNetwork:
    """Resolve a variant's network, collecting errors and omitting the devices that have them.

    ``model`` is required if :func:`uses_port_model` is true, and ``names`` must then be its names. If
    ``runs_programs`` is true, the default addresses of each network are in a separate subnet.
    """
    network = variant.scenario.network
    used = None if model is None else {domain_name(chassis.name, vlan) for chassis, vlan in model.used}
    devices = number_devices(network, names, errors, used, None if model is None else model.shared)
    if model is None:
        wiring = assign_ports(network, names, devices, errors)
    else:
        wiring = wire_ports(model, devices, network.mtu, errors)
    if runs_programs:
        assigned = {} if model is None or model.shared is None else model.shared.default_addresses
        devices = with_default_subnets(devices, wiring, network.subnet, assigned)
    bonds = tuple(wiring.bonds)
    firewalls, warnings = _firewalls(network, errors)
    hosts = _hosts(network, devices, wiring.places, firewalls, errors)
    if wiring.down_hosts:
        hosts = tuple(replace(host, up=False) if host.name in wiring.down_hosts else host for host in hosts)
    hosts = with_adapter_names(hosts, wiring.live_ports)
    delays = PortDelays(devices, wiring, network.vxlans, errors)
    settings = _tree(network, names, delays, errors)
    switches = tuple(device for device, _ in devices.switches)
    links = with_blocked_links(
        [switch.name for switch in switches], [link for link, _ in wiring.links], settings
    )
    link_locs = tuple(loc for _, loc in wiring.links)
    loops = find_loops(link for link in links if link.up) if settings is None else {}
    closing = tuple(number for number, link in enumerate(links) if link in loops) if loops else ()
    if loops:  # a storm must not begin while the lab is being built
        links = tuple(replace(link, up=False) if link in loops else link for link in links)
    planned: list[PlanSwitch] = []
    configured: dict[str, ByProtocol[SwitchConfiguration]] = {}
    ports_of = ports_of_switches(devices, hosts, links, wiring)
    resolver = _PortResolver(ports_of, names, errors)
    for device, written in devices.switches:
        profile = _profile(device, written.profile, variant.profiles, errors)
        if profile is None:
            continue
        root = settings is not None and settings.starts_at(device.name)
        begins = _configured(replace(device, root=root), profile, written, resolver, errors)
        if begins is not None:
            begins = begins.in_subnet(device.prefix_length or network.subnet.prefixlen)
            configured[device.name] = ByProtocol({Dialect.IGMP: begins})
            planned.append(_switch(device, profile, written, configured[device.name], ports_of[device.name]))
    entries = {
        name: SwitchEntry(written=written, loc=device.loc, access_vlans=wiring.access_vlans.get(name, {}))
        for device, written in devices.switches
        for name in (chassis_of(device.name),)
    }
    shared = apply_shared_queriers(tuple(planned), entries, errors)
    refined = apply_port_filters(shared, entries, errors, hosts, network.subnet6, wiring.mlag_ports)
    found = _aggregates(devices, hosts, links) if model is None else wiring.aggregates
    aggregates = tuple(replace(aggregate, case=bond_case) for aggregate in found)
    tree_ports = set() if settings is None else {link.b for link in links} - settings.host_links
    return PlannedNetwork(
        switches=with_negotiation_times(delays.apply(refined, settings), aggregates, tree_ports),
        hosts=hosts,
        links=links,
        routes=plan_routes(network, hosts, links, errors),
        link_locs=link_locs,
        bonds=bonds,
        aggregates=aggregates,
        impaired=impaired_at_start(
            network, names, hosts, tuple(zip(links, link_locs, strict=True)), bonds, errors
        ),
        tree=settings,
        warnings=(*warnings, *dict.fromkeys(wiring.warnings), *_unplugged(switches, ports_of, wiring)),
        configured=with_shared_state(configured, refined),
        complete=len(errors) == 0,
        wiring=wiring,
        closing_links=closing,
        storm_free=_storm_free(network, devices),
    )


def uses_port_model(network: Network) -> bool:
    """Return whether a network's broadcast domains must be derived from its port settings.

    This is the case if the network has named ports, VLAN tags or VLAN states.
    """
    switches = [switch for _, _, switch in network.switch_entries()]
    for switch in switches:
        vlans = (switch.vlans or {}).values()
        if switch.ports or switch.mlag_peer or not switch.vlan_aware:
            return True
        if not switch.is_edge_port():
            return True
        if vlans and (switch.bond or switch.shares_querier):
            return True
        if any(vlan.state != "active" or vlan.svi != "up" or vlan.private for vlan in vlans):
            return True
    hosts: list[Nodes | Router] = [*network.nodes.values(), *network.routers.values()]
    interfaces: list[Plugged | Router] = [
        *hosts,
        *(nic for host in hosts for nic in (host.nics or {}).values()),
    ]
    bonds = [getattr(each, "bond", None) for each in (*interfaces, *switches)]
    return any(each.tagged for each in interfaces) or any(bond.port for bond in bonds if bond is not None)


def _aggregates(
    devices: NumberedDevices, hosts: tuple[PlanHost, ...], links: tuple[PlanLink, ...]
) -> Iterator[Aggregate]:
    bonds = {device.name: written.bond for device, written in devices.nodes if written.bond is not None}
    for host in hosts if bonds else ():
        bond = bonds.get(host.name)
        if bond is not None and bond.is_aggregate:
            yield Aggregate(host=host.name, written=bond, ends=host.cable)
    bridges = {device.name: switch.bond for device, switch in devices.switches if switch.bond is not None}
    for link in links if bridges else ():
        bond = bridges.get(link.a[0])
        if bond is not None and bond.is_aggregate:
            yield Aggregate(host=link.a[0], written=bond, ends=link_cable(link))


def _unplugged(
    switches: tuple[NumberedDevice, ...], ports_of: Mapping[str, tuple[Port, ...]], wiring: NetworkWiring
) -> Iterator[PlanWarning]:
    """Warn about switches that have no links.

    A variant creates such a switch by accident if it misspells a switch name.
    """
    used = {chassis_of(name) for name, ports in ports_of.items() if ports}
    used.update(name for fault in wiring.disconnections for name in (fault.chassis, fault.peer))
    for device in switches:
        if chassis_of(device.name) not in used:
            yield DoubtfulWarning(
                device.loc, f"{chassis_of(device.name)} is not connected to any other device"
            )


# --- hosts -------------------------------------------------------------------------------------------------


def _hosts(
    network: Network,
    devices: NumberedDevices,
    places: Mapping[str, Place],
    firewalls: Mapping[Loc, tuple[FirewallCommand, ...]],
    errors: ErrorCollector,
) -> tuple[PlanHost, ...]:
    hosts: list[PlanHost] = []
    for device, written in devices.nodes:
        if device.name in places:
            host = _host(device, written, places[device.name], PeerKind.NODE)
            host = replace(
                with_linux(host, written, device.loc, errors),
                firewall=firewalls[device.loc[:3]],
                image=written.image or "",
                strict_reverse_path=written.rp_filter == _STRICT,
                lacks_reverse_path_filter=written.rp_filter == 0 or not written.has_default_route,
                lacks_default_route=not (written.has_default_route or device.node),
                most_memberships=written.igmp_max_memberships or 0,
                most_sources=written.igmp_max_msf or MAX_SOURCES_PER_SOCKET[4],
            )
            if written.host is not None:
                machine = emulated(written.host, host, host.prefix_length or network.subnet.prefixlen)
                host = replace(host, emulated=ByProtocol({Dialect.IGMP: machine}))
            if written.igmp_version is not None:
                host = replace(host, forced_version=ByProtocol({Dialect.IGMP: written.igmp_version}))
            hosts += with_querier(
                host, written.querier, Dialect.IGMP, (*device.loc, "querier"), network, errors
            )
    for device, router in devices.routers:
        if device.name in places:
            host = _host(device, router, places[device.name], PeerKind.ROUTER)
            host = replace(
                with_linux(host, router, device.loc, errors),
                forwards="nics" in device.loc,
                has_unicast_routes=router.unicast_routes is not False,
                keeps_unicast_routes=router.unicast_routes is True,
                has_default_querier="querier" not in router.model_fields_set,
                image=router.image or "",
            )
            if not (host.has_unicast_routes or host.prefix_length):
                # The common subnet would be connected to the router, and other routers would answer for it.
                problem = f"{host.name} has no subnet, which a router without unicast routes needs"
                errors.add(device.loc, f'{problem}; specify an "address" such as 10.1.0.1/24', key=True)
            hosts += with_querier(
                host, router.querier, Dialect.IGMP, (*device.loc, "querier"), network, errors
            )
    return tuple(hosts)


def with_querier(
    host: PlanHost,
    setting: Querier | MldQuerier | bool | None,
    dialect: Dialect,
    loc: Loc,
    network: Network,
    errors: ErrorCollector,
) -> tuple[PlanHost, ...]:
    """Return the host with an IGMP or MLD querier added if the setting at ``loc`` configures one.

    The result is a tuple of one host, or an empty tuple on error.
    """
    if setting is None:
        return (host,)
    address = link_local(host.mac) if dialect is Dialect.MLD else host.address
    length = 64 if dialect is Dialect.MLD else host.prefix_length or network.subnet.prefixlen
    try:
        querier = router_querier(
            setting, mac=host.mac, address=address, prefix_length=length, dialect=dialect
        )
    except ValueError as error:
        errors.add(loc, str(error))
        return ()
    own = HostQuerier(config=querier, on=setting is not False)
    return (replace(host, querier=host.querier | {dialect: own}),)


def _firewalls(
    network: Network, errors: ErrorCollector
) -> tuple[dict[Loc, tuple[FirewallCommand, ...]], tuple[PlanWarning, ...]]:
    """Return the firewall commands of each node definition, keyed by its location in the scenario file.

    Also return warnings about typographic characters that were corrected in the rules.
    """
    firewalls: dict[Loc, tuple[FirewallCommand, ...]] = {}
    warnings: list[PlanWarning] = []
    for name, nodes in network.nodes.items():
        loc: Loc = ("network", "nodes", name)
        firewalls[loc], found = read_firewall(nodes.firewall, (*loc, "firewall"), errors)
        warnings.extend(found)
    return firewalls, tuple(warnings)


def _host(device: NumberedDevice, written: Nodes | Router, place: Place, kind: PeerKind) -> PlanHost:
    bond = written.bond if isinstance(written, Nodes) else None
    return PlanHost(
        name=device.name,
        kind=kind,
        number=device.number,
        mac=device.mac,
        address=device.address,
        switch=place[0],
        port=place[1],
        mtu=device.mtu,
        up=written.port == "up",
        interface=device.interface,
        node=device.node,
        prefix_length=device.prefix_length,
        bond="" if bond is None or not bond.is_aggregate else describe_bond(bond),
    )


# --- the spanning tree -------------------------------------------------------------------------------------


def _tree(network: Network, names: Names, delays: PortDelays, errors: ErrorCollector) -> TreeSettings | None:
    """Return the spanning tree settings, or None if the network has no spanning tree."""
    written = network.spanning_tree
    if not written or not names.switches:
        return None
    settings = written if isinstance(written, WrittenTree) else WrittenTree()
    root = settings.root or names.switches[0]
    loc = ("network", "spanning_tree", "root")
    if not names.known("switch", root, names.switches, loc, errors):
        root = names.switches[0]
    planned = TreeSettings(
        root=root,
        change_over_s=settings.change_over,
        is_root_specified=bool(settings.root),
        is_native=settings.native,
    )
    return delays.refine_tree(planned, has_change_over="change_over" in settings.model_fields_set)


def _storm_free(network: Network, devices: NumberedDevices) -> frozenset[str]:
    """Return the overlays, the real switches, and the switches whose own settings imply a spanning tree."""
    is_disabled = "spanning_tree" in network.model_fields_set
    found = set(network.vxlans)
    for device, written in devices.switches:
        if written.real or (written.stp is not None and not is_disabled):
            found.add(chassis_of(device.name))
    return frozenset(found)


# --- switches ----------------------------------------------------------------------------------------------


def _profile(
    device: NumberedDevice, name: str, own: Mapping[str, Profile], errors: ErrorCollector
) -> Profile | None:
    """Look up a built-in or custom vendor profile. Return None if the profile is unknown or invalid.

    ``own`` holds the user's custom profiles, keyed by the value that refers to them in the scenario. Errors
    in a custom profile are not repeated, because they were reported when the profile was read.
    """
    if is_file(name) and name not in own:
        errors.add_reported()
        return None
    try:
        profile = own[name] if is_file(name) else load(name)
    except ValueError as error:
        errors.add((*device.loc, "profile"), str(error), certain=True)
        return None
    if not is_file(name):
        profile = own.get(profile.name, profile)
    if device.loc[1] == "bridges" and profile.data_plane is not DataPlane.LINUX_BRIDGE:
        message = 'a bridge must use the profile linux-bridge; define other kinds of switch under "switches"'
        errors.add((*device.loc, "profile"), message, certain=True)
        return None
    return profile


class _PortResolver:
    """Resolves the port references in a switch's settings to planned ports.

    Switch-wide settings are resolved only once for all VLANs.
    """

    def __init__(
        self, ports_of: Mapping[str, tuple[Port, ...]], names: Names, errors: ErrorCollector
    ) -> None:
        self._ports_of = ports_of
        self._names = names
        self._errors = errors
        self._resolved: dict[tuple[str, Loc], NamedPorts] = {}

    def resolve(self, device: NumberedDevice, settings: SwitchSettings, loc: Loc) -> NamedPorts:
        """Resolve the port references in the settings at ``loc`` to the ports of one broadcast domain."""
        chassis = chassis_of(device.name)
        name = chassis if loc == device.loc else device.name
        if (name, loc) not in self._resolved:
            domains = self._names.domains_of(chassis) if name == chassis else (name,)
            ports = tuple(port for domain in domains for port in self._ports_of[domain])
            self._resolved[name, loc] = ports_named_in(
                name, ports, settings, loc, self._names, self._errors, complete=len(self._errors) == 0
            )
        return self._resolved[name, loc].among({port.name for port in self._ports_of[device.name]})


def _configured(
    device: NumberedDevice, profile: Profile, written: Switch, ports: _PortResolver, errors: ErrorCollector
) -> SwitchConfiguration | None:
    """Return a broadcast domain's initial configuration."""
    address = NO_ADDRESS if is_svi_down(written, device.vlan) else device.address
    begins = factory_defaults(profile, mac=device.mac, address=address, root=device.root)
    for settings, loc in settings_of(written, device.vlan, device.loc):
        named = ports.resolve(device, settings, loc)
        if profile.data_plane is DataPlane.OPENVSWITCH:
            errors.add_all(loc, find_unsupported_settings(settings))
        try:
            begins = apply_settings(begins, settings, named)
        except ValueError as error:
            errors.add((*loc, "querier"), str(error))
            return None
    return begins


def _switch(
    device: NumberedDevice,
    profile: Profile,
    written: Switch,
    begins: ByProtocol[SwitchConfiguration],
    ports: tuple[Port, ...],
) -> PlanSwitch:
    shares_querier = device.vlan is not None and written.shares_querier
    return PlanSwitch(
        name=device.name,
        chassis=chassis_of(device.name),
        vlan=device.vlan,
        profile=written.profile if is_file(written.profile) else profile.name,
        title=profile.title,
        data_plane=DataPlane.EMULATED if written.emulated else profile.data_plane,
        platform=profile.data_plane,
        mac=device.mac,
        address=device.address,
        mtu=device.mtu,
        behaviour=begins.each(lambda configured: configured.behaviour),
        querier_ready=begins.each(lambda configured: configured.ready),
        ports=ports,
        querier_group=chassis_of(device.name) if shares_querier else "",
        vlan_aware=written.vlan_aware,
    )
