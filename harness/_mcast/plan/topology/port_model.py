"""The port-level model of a network: its switches, its logical links and the VLANs to include in the plan.

The model is used for networks that have named ports, VLAN tags or VLAN states. In all other networks, every
VLAN in the scenario file is a broadcast domain, and ``ports.assign_ports`` connects those domains directly.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace

from _mcast.assumptions import AssumptionCode
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.profiles import DataPlane, Profile, is_file, load
from _mcast.scenario.sections.bonds import BondCase
from _mcast.scenario.sections.network import Network
from _mcast.scenario.sections.switches import MAX_SWITCHES, SwitchSettings
from _mcast.scenario.source import Mapping as MappingNode
from _mcast.scenario.source import Node, Scalar, Sequence
from _mcast.scenario.values import split_vlan
from ..resolve.names import ErrorCollector, Names
from .broadcast_domains import Domain, DomainGraph, attach_host
from .live_links import LiveGroup, LiveLinkFinder
from .physical_links import LinkReader, PhysicalLink
from .port_channels import LogicalLink, bundle_links
from .shared_numbers import SharedNumbers
from .switch_ends import Chassis, HostEnd


@dataclass(frozen=True, slots=True, kw_only=True)
class PortModel:
    """The port-level model of a network: its switches, logical links and broadcast domains.

    ``names`` includes the VLANs that the plan contains for each switch. ``used`` holds the broadcast domains
    that the hosts can reach.
    """

    names: Names
    switches: Mapping[str, Chassis]
    links: tuple[LogicalLink, ...]
    graph: DomainGraph
    used: tuple[Domain, ...]
    live: tuple[LiveGroup, ...] = ()
    shared: SharedNumbers | None = None
    """The numbering of all states, if the scenario has ``configure`` steps."""


def build_port_model(
    variant: LoadedVariant,
    names: Names,
    errors: ErrorCollector,
    origin: LoadedVariant,
    with_vlans: Collection[str] = (),
    states: tuple[Network, ...] = (),
) -> PortModel:
    """Build the port-level model of a scenario's network and derive its broadcast domains.

    VLANs that the timeline or the expectations of the variant ``origin`` refer to are also included.
    ``with_vlans`` names the switch entries that are planned per VLAN even if their settings have no VLANs.
    ``states`` are all configurations of a network that has ``configure`` steps.
    """
    network = variant.scenario.network
    switches = dict(_read_switches(network, names, variant.profiles, errors, with_vlans))
    listed = _with_vlans(
        names, {(each, vlan) for each in switches.values() for vlan in each.listed_vlans}, switches
    )
    failing = {step.power_off for step in origin.scenario.timeline if step.power_off is not None}
    is_changing = variant.scenario.has_configure_steps
    physical = LinkReader(network, listed, switches, errors, is_changing=is_changing).read()
    finder = LiveLinkFinder(variant.scenario, origin.scenario, names, errors, states)
    live = tuple(finder.find(physical, switches))
    links = _logical_links(physical, live, switches, errors, failing, origin.bond_case)
    graph = DomainGraph(links)
    attached = [attach_host(link, link.a)[0] for link in links if isinstance(link.a, HostEnd)]
    for group in live:
        attached += group.domains.values()
    used = graph.reach(attached)
    always = [
        (each, vlan) for each in switches.values() if not each.written.ports for vlan in each.listed_vlans
    ]
    wanted = graph.reach((*used, *always, *_mentioned_domains(origin, switches)))
    planned = graph.select(switches, wanted, _reconfigured_switches(origin))
    if len(planned) > MAX_SWITCHES:
        errors.add(
            ("network", "switches"),
            f"too many switches: got {len(planned)} (each VLAN in use counts as a switch), but the maximum "
            f"is {MAX_SWITCHES}",
        )
        errors.raise_all()
    names = replace(_with_vlans(names, planned, switches), ports=_port_references(switches, links))
    return PortModel(names=names, switches=switches, links=links, graph=graph, used=tuple(used), live=live)


def _logical_links(
    physical: tuple[PhysicalLink, ...],
    live: tuple[LiveGroup, ...],
    switches: Mapping[str, Chassis],
    errors: ErrorCollector,
    failing: Collection[str],
    case: BondCase,
) -> tuple[LogicalLink, ...]:
    """Return all logical links in file order. The links of live ports are not bundled."""
    separate = [link for group in live for link in group.links]
    taken = {id(link.link) for link in separate}
    others = (link for link in physical if id(link) not in taken)
    bundled = bundle_links(others, switches, errors, failing, case)
    order = {id(link): index for index, link in enumerate(physical)}
    return tuple(sorted((*bundled, *separate), key=lambda link: order[id(link.link)]))


def _read_switches(
    network: Network,
    names: Names,
    own: Mapping[str, Profile],
    errors: ErrorCollector,
    with_vlans: Collection[str],
) -> Iterator[tuple[str, Chassis]]:
    for section, entry, written in network.switch_entries():
        loc = ("network", section, entry)
        profile = _profile(written.profile, own)
        for number, vlan in (written.vlans or {}).items():
            if vlan.private is not None and vlan.model_fields_set & SwitchSettings.model_fields.keys():
                reason = f"the multicast settings of the primary VLAN {vlan.private.primary} apply instead"
                errors.assume((*loc, "vlans", str(number)), AssumptionCode.MULTICAST_SETTING, reason)
        for name in names.several[entry] if written.count else (entry,):
            chassis = Chassis(
                name=name,
                written=written,
                loc=loc,
                is_linux=profile is not None and profile.data_plane is DataPlane.LINUX_BRIDGE,
                queries_by_default=profile is not None and bool(profile.querier),
                scenario_line=errors.scenario_line,
                needs_vlans=entry in with_vlans,
            )
            yield name, chassis


def _profile(name: str, own: Mapping[str, Profile]) -> Profile | None:
    """Return the vendor profile with the given name, or None if the profile is invalid.

    An invalid profile is reported later, when the switch is configured.
    """
    try:
        return own.get(name) if is_file(name) else load(name)
    except ValueError:
        return None


def _with_vlans(names: Names, domains: set[Domain], switches: Mapping[str, Chassis]) -> Names:
    """Return a copy of the device names in which each switch has the VLANs of the given broadcast domains.

    VLANs that the scenario file lists come first, in file order. The remaining VLANs follow, sorted by ID.
    """
    found: dict[str, set[int]] = {name: set() for name, chassis in switches.items() if chassis.has_vlans}
    for chassis, vlan in domains:
        if vlan is not None:
            found[chassis.name].add(vlan)
    vlans = {}
    for name, numbers in found.items():
        listed = [vlan for vlan in switches[name].written.vlans or () if vlan in numbers]
        vlans[name] = (*listed, *sorted(numbers.difference(listed)))
    return replace(names, vlans=vlans)


def _mentioned_domains(variant: LoadedVariant, switches: Mapping[str, Chassis]) -> Iterator[Domain]:
    """Yield the VLANs that the timeline or an expectation names, as in ``sw1.20``."""
    for section in ("timeline", "expect"):
        for text in _texts(variant.tree.get(section)):
            name, vlan = split_vlan(text.partition(":")[0])
            chassis = switches.get(name)
            if vlan and chassis is not None and chassis.has_vlans and chassis.has_vlan(int(vlan)):
                yield chassis, chassis.primary(int(vlan))


def _texts(node: Node | None) -> Iterator[str]:
    match node:
        case Scalar():
            yield from (part.strip() for part in node.text.split(","))
        case MappingNode():
            yield from (text for _, value in node.entries for text in _texts(value))
        case Sequence():
            yield from (text for item in node.items for text in _texts(item))
        case _:
            pass


def _reconfigured_switches(variant: LoadedVariant) -> set[str]:
    """Return the names of the switches on which a timeline step may start a querier in every VLAN."""
    found: set[str | None] = set()
    for step in variant.scenario.timeline:
        found.update((step.start_querier, step.start_mld_querier))
        if step.set is not None and (step.set.querier or step.set.mld):
            found.add(step.set.switch)
    return {name for name in found if name is not None}


def _port_references(
    switches: Mapping[str, Chassis], links: tuple[LogicalLink, ...]
) -> dict[str, frozenset[str]]:
    """Map each switch that has named ports to the names of its ports, port-channel members and neighbouring
    devices.
    """
    found = {name: {*each.numbers, *each.channels} for name, each in switches.items() if each.written.ports}
    for link in links:
        for pair in link.members:
            for end, peer in (pair, pair[::-1]):
                if not isinstance(end, HostEnd) and end.chassis.name in found:
                    found[end.chassis.name].add(peer.name if isinstance(peer, HostEnd) else peer.chassis.name)
    return {name: frozenset(references) for name, references in found.items()}
