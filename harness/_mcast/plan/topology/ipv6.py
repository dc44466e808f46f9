"""The IPv6 part of a plan: host addresses and the MLD configuration of switches and routers.

A scenario uses IPv6 if a stream is sent to an IPv6 group, or if it has any IPv6 or MLD setting. All other
scenarios are planned without IPv6, except that switches use MLD if the hosts have link-local addresses.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from ipaddress import IPv6Address

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.wire.ipv6 import MIN_MTU
from _mcast.scenario.model import Scenario
from _mcast.scenario.profiles import Profile, load
from _mcast.scenario.sections.expectations import Expectation, Queries, RouterState, SwitchState
from _mcast.scenario.sections.network import Network, Nodes, Router
from _mcast.scenario.sections.queriers import MldQuerier
from _mcast.scenario.sections.switches import MldSettings, Switch, SwitchSettings, Vlan
from _mcast.scenario.sections.timeline import Step
from _mcast.scenario.sections.traffic import version_of
from ..resolve.addresses6 import link_local, node6, router6, usable6
from ..resolve.device_names import domain_name
from ..resolve.names import ErrorCollector, Loc, Names
from ..settings.behaviour import SwitchConfiguration, router_querier
from ..settings.emulated_hosts import emulated_mld
from ..settings.mld import apply_mld_settings, mld_factory_defaults, shares_settings
from ..types.model import HostQuerier, PeerKind, PlanHost, PlanSwitch
from .interfaces import list_node_interfaces
from .network import PlannedNetwork
from .port_names import ports_named_in
from .routers import list_router_interfaces
from .vlans import settings_of


def has_ipv6(scenario: Scenario) -> bool:
    """Return whether a scenario uses IPv6, not counting the hosts' own background traffic."""
    network = scenario.network
    return (
        any(version_of(traffic) == 6 for traffic in scenario.traffic.values())
        or any(_sets_mld(switch) for switch in (*network.switches.values(), *network.bridges.values()))
        or any(vxlan.group.version == 6 for vxlan in network.vxlans.values())
        or any(_node_uses_ipv6(nodes) for nodes in network.nodes.values())
        or any(
            router.entry.address6 or router.entry.mld_querier for router in list_router_interfaces(network)
        )
        or any(_step_uses_mld(step) for step in scenario.timeline)
        or any(step.move_address and step.move_address.address.version == 6 for step in scenario.timeline)
        or any(_expectation_uses_mld(expectation) for expectation in scenario.expect)
    )


def _sets_mld(switch: Switch) -> bool:
    return bool(switch.mld or any(vlan.mld for vlan in (switch.vlans or {}).values()))


def _node_uses_ipv6(nodes: Nodes) -> bool:
    to = None if nodes.host is None else nodes.host.reports_to
    own = nodes.host is not None and (nodes.host.mld_version or (to is not None and to.version == 6))
    own = own or any(nic.address6 for nic in (nodes.nics or {}).values())
    return bool(nodes.address6 or nodes.mld_version or nodes.mld_querier is not None or own)


def _step_uses_mld(step: Step) -> bool:
    forges = step.forge is not None and step.forge.packet.dialect is Dialect.MLD
    return bool(forges or step.start_mld_querier or step.stop_mld_querier or (step.set and step.set.mld))


def _expectation_uses_mld(expectation: Expectation) -> bool:
    match expectation:
        case SwitchState():
            return expectation.mld_querier is not None or expectation.mld_router_ports is not None
        case RouterState():
            return expectation.mld_querier is not None
        case Queries():
            return expectation.dialect is Dialect.MLD
        case _:
            return False


def with_ipv6(
    planned: PlannedNetwork,
    network: Network,
    names: Names,
    errors: ErrorCollector,
    own: Mapping[str, Profile],
    *,
    is_link_local: bool,
) -> PlannedNetwork:
    """Add IPv6 addresses and MLD configuration to a planned network.

    If ``is_link_local`` is true, configure only the switches that snoop MLD or share their IGMP settings.
    Validation errors are collected, and the devices that have errors are left without IPv6.
    """
    hosts = planned.hosts
    if not is_link_local:
        _check_mtus(hosts, network, names, errors)
        hosts = tuple(_hosts(hosts, network, names, errors))
        _check_addresses(hosts, network, names, errors)
    with_mld = {switch.name for switch in planned.switches if not is_link_local or shares_settings(switch)}
    configured = planned.configured | {
        name: planned.configured[name] | {Dialect.MLD: mld}
        for name, mld in _switches(planned, network, names, errors, own)
        if name in with_mld or mld.behaviour.snooping
    }
    switches = tuple(
        replace(
            switch,
            behaviour=configured[switch.name].each(lambda begins: begins.behaviour),
            querier_ready=configured[switch.name].each(lambda begins: begins.ready),
        )
        for switch in planned.switches
    )
    return replace(planned, hosts=hosts, switches=switches, configured=configured)


# --- hosts --------------------------------------------------------------------------------------------------


@dataclass(frozen=True, slots=True, kw_only=True)
class _HostEntry:
    """A host's definition in the scenario file, with the location of the definition.

    If the definition creates several hosts with ``count``, ``index`` is this host's position among those
    hosts.
    """

    entry: Nodes | Router
    loc: Loc
    index: int


def _host_entries(network: Network, names: Names) -> dict[str, _HostEntry]:
    found = {
        interface.name: _HostEntry(entry=interface.entry, loc=interface.loc, index=interface.index)
        for interface in list_node_interfaces(network, names)
    }
    for router in list_router_interfaces(network):
        found[router.name] = _HostEntry(entry=router.entry, loc=router.loc, index=0)
    return found


def _check_mtus(hosts: tuple[PlanHost, ...], network: Network, names: Names, errors: ErrorCollector) -> None:
    """Check that every host's MTU is large enough for IPv6, which is enabled on all hosts."""
    written = _host_entries(network, names)
    small: dict[Loc, str] = {}
    for host in hosts:
        if host.mtu < MIN_MTU:
            own = written[host.name]
            small.setdefault(("network", "mtu") if own.entry.mtu is None else (*own.loc, "mtu"), host.name)
    for loc, name in small.items():
        errors.add(
            loc,
            f"the MTU of {name} is too small for IPv6, which this scenario uses; set it to at least "
            f"{MIN_MTU}",
        )


def _hosts(
    hosts: tuple[PlanHost, ...], network: Network, names: Names, errors: ErrorCollector
) -> Iterable[PlanHost]:
    written = _host_entries(network, names)
    for host in hosts:
        own = written[host.name]
        automatic = node6 if host.kind is PeerKind.NODE else router6
        first = own.entry.address6
        address6 = (
            automatic(network.subnet6, host.number) if first is None else _offset_address(first, own.index)
        )
        addressed = replace(host, address6=address6, link_local=link_local(host.mac))
        querier = own.entry.mld_querier
        if isinstance(own.entry, Nodes):
            if own.entry.mld_version is not None:
                forced = host.forced_version | {Dialect.MLD: own.entry.mld_version}
                addressed = replace(addressed, forced_version=forced)
            if own.entry.host is not None:
                machines = host.emulated | {Dialect.MLD: emulated_mld(own.entry.host, addressed)}
                addressed = replace(addressed, emulated=machines)
        elif "mld_querier" not in own.entry.model_fields_set:
            querier = own.entry.forwarding == "members" or own.entry.proxy is not None
        yield _with_querier(addressed, querier, own.loc, errors)


def _with_querier(
    host: PlanHost, setting: MldQuerier | bool | None, loc: Loc, errors: ErrorCollector
) -> PlanHost:
    """Return the host with an MLD querier added if the scenario configures a querier for it."""
    if setting is None:
        return host
    try:
        querier = router_querier(
            setting, mac=host.mac, address=link_local(host.mac), prefix_length=64, dialect=Dialect.MLD
        )
    except ValueError as error:
        errors.add((*loc, "mld_querier"), str(error))
        return host
    own = HostQuerier(config=querier, on=setting is not False)
    return replace(host, querier=host.querier | {Dialect.MLD: own})


def _offset_address(address: IPv6Address, steps: int) -> IPv6Address:
    return IPv6Address(min(int(address) + steps, 2**128 - 1))


def _check_addresses(
    hosts: tuple[PlanHost, ...], network: Network, names: Names, errors: ErrorCollector
) -> None:
    """Check that the hosts' IPv6 addresses are unique and inside the subnet."""
    written = _host_entries(network, names)
    holders: dict[IPv6Address, str] = {}
    for host in hosts:
        if host.address6 is None:
            continue
        loc = (*written[host.name].loc, "address6")
        if host.managed and not usable6(network.subnet6, host.address6):
            inside = host.address6 in network.subnet6
            why = (
                f"it is not a host address in {network.subnet6}"
                if inside
                else f"it is outside network.subnet6 ({network.subnet6})"
            )
            message = f"{host.name} cannot use the address {host.address6}: {why}"
            errors.add(loc, message)
        elif host.address6 in holders:
            errors.add(
                loc, f"{holders[host.address6]} and {host.name} have the same address, {host.address6}"
            )
        holders.setdefault(host.address6, host.name)


# --- switches -----------------------------------------------------------------------------------------------


def _switches(
    planned: PlannedNetwork,
    network: Network,
    names: Names,
    errors: ErrorCollector,
    own: Mapping[str, Profile],
) -> Iterable[tuple[str, SwitchConfiguration]]:
    layers = _settings(network, names)
    by_chassis: dict[str, list[PlanSwitch]] = {}
    for switch in planned.switches:
        by_chassis.setdefault(switch.chassis, []).append(switch)
    for switch in planned.switches:
        profile = own.get(switch.profile) or load(switch.profile)
        written = layers.get(switch.name, ())
        filtering = [layer.source_filtering for layer, _ in written if layer.source_filtering is not None]
        # VLANs that share a querier also share its link-local address.
        configured: SwitchConfiguration | None = mld_factory_defaults(
            profile,
            planned.configured[switch.name][Dialect.IGMP],
            mac=(by_chassis[switch.chassis][0] if switch.querier_group else switch).mac,
            root=planned.tree is not None and planned.tree.starts_at(switch.name),
            source_filtering=filtering[-1] if filtering else None,
        )
        chassis = tuple(by_chassis[switch.chassis])
        if configured is not None and any(isinstance(own, Vlan) and own.svi == "down" for own, _ in written):
            configured = replace(configured, ready=replace(configured.ready, address=Dialect.MLD.unspecified))
        for settings, loc in written:
            if configured is not None and settings.mld is not None:
                among = (switch,) if loc[-2] == "vlans" else chassis
                place = (*loc, "mld")
                configured = resolve_mld_settings(
                    switch,
                    configured,
                    settings.mld,
                    place,
                    names,
                    errors,
                    complete=planned.complete,
                    among=among,
                )
        if configured is not None:
            yield switch.name, configured


def _settings(network: Network, names: Names) -> dict[str, tuple[tuple[SwitchSettings, Loc], ...]]:
    found: dict[str, tuple[tuple[SwitchSettings, Loc], ...]] = {}
    for section, switches in (("switches", network.switches), ("bridges", network.bridges)):
        for name, switch in switches.items():
            made = [
                (device, vlan)
                for device in names.several.get(name, (name,))
                for vlan in names.vlans.get(device, (None,))
            ]
            for device, vlan in made:
                found[domain_name(device, vlan)] = settings_of(switch, vlan, ("network", section, name))
    return found


def resolve_mld_settings(
    switch: PlanSwitch,
    configured: SwitchConfiguration,
    settings: MldSettings,
    loc: Loc,
    names: Names,
    errors: ErrorCollector,
    *,
    complete: bool,
    among: tuple[PlanSwitch, ...],
) -> SwitchConfiguration | None:
    """Apply MLD settings to a switch and return the new configuration, or None on error.

    ``loc`` is the location of the settings in the scenario file. ``among`` holds all VLANs that the settings
    apply to, and the settings may name ports in any of those VLANs. Unknown port names are reported only if
    ``complete`` is true, which means that no device was omitted because of errors.
    """
    before = len(errors)
    named = ports_named_in(
        switch.name if len(among) == 1 else switch.chassis,
        tuple(port for vlan in among for port in vlan.ports),
        settings,
        loc,
        errors,
        several=names.several,
        complete=complete,
        declared=names.ports.get(switch.chassis, ()),
    )
    try:
        own = named.among({port.name for port in switch.ports})
        changed = apply_mld_settings(configured, settings, own, platform=switch.platform)
    except ValueError as error:
        errors.add(loc, str(error))
        return None
    return changed if len(errors) == before else None
