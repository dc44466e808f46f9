"""The IPv6 part of a plan: host addresses and the MLD configuration of switches and routers.

A scenario uses IPv6 if a stream is sent to an IPv6 group, or if it has any IPv6 or MLD setting. All other
scenarios are planned without IPv6, except that switches use MLD if the hosts have link-local addresses.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from ipaddress import IPv6Address

from _mcast.algorithms import group_by
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.wire.ipv6 import MIN_MTU
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.model import Scenario
from _mcast.scenario.profiles import load
from _mcast.scenario.sections.expectations import Expectation, Queries, RouterState, SwitchState
from _mcast.scenario.sections.network import Network, Nodes
from _mcast.scenario.sections.switches import MldSettings, Switch, SwitchSettings, Vlan
from _mcast.scenario.sections.timeline import Step
from _mcast.scenario.sections.traffic import version_of
from ..resolve.addresses6 import link_local, node6, router6, usable6
from ..resolve.device_names import domain_name
from ..resolve.names import ErrorCollector, Loc, Names
from ..settings.behaviour import SwitchConfiguration
from ..settings.emulated_hosts import emulated_mld
from ..settings.mld import apply_mld_settings, mld_factory_defaults, shares_settings
from ..types.model import PeerKind, PlanHost, PlanSwitch
from .interfaces import NodeInterface, list_node_interfaces
from .network import PlannedNetwork, with_querier
from .port_names import ports_named_in
from .routers import RouterInterface, list_router_interfaces
from .vlans import settings_of


def has_ipv6(scenario: Scenario) -> bool:
    """Return whether a scenario uses IPv6, not counting the hosts' own background traffic."""
    network = scenario.network
    return (
        any(version_of(traffic) == 6 for traffic in scenario.traffic.values())
        or any(_sets_mld(switch) for _, _, switch in network.switch_entries())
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
    variant: LoadedVariant,
    names: Names,
    errors: ErrorCollector,
    *,
    is_link_local: bool,
) -> PlannedNetwork:
    """Add IPv6 addresses and MLD configuration to a planned network.

    If ``is_link_local`` is true, configure only the switches that snoop MLD or share their IGMP settings.
    Validation errors are collected, and the devices that have errors are left without IPv6.
    """
    network, hosts = variant.scenario.network, planned.hosts
    if not is_link_local:
        written: _Interfaces = {each.name: each for each in list_node_interfaces(network, names)} | {
            each.name: each for each in list_router_interfaces(network)
        }
        _check_mtus(hosts, written, errors)
        hosts = tuple(_hosts(hosts, written, network, errors))
        _check_addresses(hosts, written, network, errors)
    with_mld = {switch.name for switch in planned.switches if not is_link_local or shares_settings(switch)}
    configured = planned.configured | {
        name: planned.configured[name] | {Dialect.MLD: mld}
        for name, mld in _switches(planned, variant, names, errors)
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


_Interfaces = Mapping[str, NodeInterface | RouterInterface]
"""The definition of each host in the scenario file, by the host's name."""


def _check_mtus(hosts: tuple[PlanHost, ...], written: _Interfaces, errors: ErrorCollector) -> None:
    """Check that every host's MTU is large enough for IPv6, which is enabled on all hosts."""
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
    hosts: tuple[PlanHost, ...], written: _Interfaces, network: Network, errors: ErrorCollector
) -> Iterable[PlanHost]:
    for host in hosts:
        own = written[host.name]
        automatic = node6 if host.kind is PeerKind.NODE else router6
        first, index = own.entry.address6, own.index if isinstance(own, NodeInterface) else 0
        address6 = automatic(network.subnet6, host.number) if first is None else _offset_address(first, index)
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
        loc = (*own.loc, "mld_querier")
        yield from with_querier(addressed, querier, Dialect.MLD, loc, network, errors) or (addressed,)


def _offset_address(address: IPv6Address, steps: int) -> IPv6Address:
    return IPv6Address(min(int(address) + steps, 2**128 - 1))


def _check_addresses(
    hosts: tuple[PlanHost, ...], written: _Interfaces, network: Network, errors: ErrorCollector
) -> None:
    """Check that the hosts' IPv6 addresses are unique and inside the subnet."""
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
    planned: PlannedNetwork, variant: LoadedVariant, names: Names, errors: ErrorCollector
) -> Iterable[tuple[str, SwitchConfiguration]]:
    layers = _settings(variant.scenario.network, names)
    by_chassis = group_by(planned.switches, lambda switch: switch.chassis)
    for switch in planned.switches:
        profile = variant.profiles.get(switch.profile) or load(switch.profile)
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
    for section, name, switch in network.switch_entries():
        for device in names.several.get(name, (name,)):
            for vlan in names.vlans.get(device, (None,)):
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
    name = switch.name if len(among) == 1 else switch.chassis
    ports = tuple(port for vlan in among for port in vlan.ports)
    named = ports_named_in(name, ports, settings, loc, names, errors, complete=complete)
    try:
        own = named.among({port.name for port in switch.ports})
        changed = apply_mld_settings(configured, settings, own, platform=switch.platform)
    except ValueError as error:
        errors.add(loc, str(error))
        return None
    return changed if len(errors) == before else None
