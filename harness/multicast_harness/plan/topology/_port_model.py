"""The port-level model of a network: its switches, its logical links and the VLANs that need planning.

It applies to networks that use named ports, VLAN tags or VLAN states. In all other networks, every listed
VLAN is a broadcast domain, and ``ports.assign_ports`` connects them directly.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from multicast_harness.assumptions import AssumptionKind
from multicast_harness.plan.resolve.names import ErrorCollector, Names
from multicast_harness.plan.topology._broadcast_domains import Domain, DomainGraph, attach_host
from multicast_harness.plan.topology._physical_links import LinkReader
from multicast_harness.plan.topology._port_channels import LogicalLink, bundle_links
from multicast_harness.plan.topology._switch_ends import Chassis, HostEnd
from multicast_harness.scenario.loader import LoadedVariant
from multicast_harness.scenario.network import Network
from multicast_harness.scenario.profiles import DataPlane, Profile, is_file, load
from multicast_harness.scenario.source import Mapping as MappingNode
from multicast_harness.scenario.source import Node, Scalar, Sequence
from multicast_harness.scenario.switches import MAX_SWITCHES, SwitchSettings
from multicast_harness.scenario.values import split_vlan


@dataclass(frozen=True, slots=True, kw_only=True)
class PortModel:
    """``names`` has the planned VLANs of each switch. ``used`` holds the domains that the hosts reach."""

    names: Names
    switches: Mapping[str, Chassis]
    links: tuple[LogicalLink, ...]
    graph: DomainGraph
    used: tuple[Domain, ...]


def build_port_model(
    variant: LoadedVariant, names: Names, errors: ErrorCollector, origin: LoadedVariant
) -> PortModel:
    """Derive the broadcast domains. The timeline and expectations of ``origin`` select additional VLANs."""
    network = variant.scenario.network
    switches = dict(_read_switches(network, names, variant.profiles, errors))
    listed = _with_vlans(
        names, {(each, vlan) for each in switches.values() for vlan in each.listed_vlans}, switches
    )
    links = bundle_links(LinkReader(network, listed, switches, errors).read(), switches, errors)
    graph = DomainGraph(links)
    used = graph.reach(attach_host(link, link.a)[0] for link in links if isinstance(link.a, HostEnd))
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
    return PortModel(names=names, switches=switches, links=links, graph=graph, used=tuple(used))


def _read_switches(
    network: Network, names: Names, own: Mapping[str, Profile], errors: ErrorCollector
) -> Iterator[tuple[str, Chassis]]:
    for section, entries in (("switches", network.switches), ("bridges", network.bridges)):
        for entry, written in entries.items():
            loc = ("network", section, entry)
            profile = _profile(written.profile, own)
            for number, vlan in (written.vlans or {}).items():
                if vlan.private is not None and vlan.model_fields_set & SwitchSettings.model_fields.keys():
                    reason = (
                        f"the multicast settings of the primary VLAN {vlan.private.primary} apply instead"
                    )
                    errors.assume((*loc, "vlans", str(number)), AssumptionKind.NOT_MODELLED, reason)
            for name in names.several[entry] if written.count else (entry,):
                chassis = Chassis(
                    name=name,
                    written=written,
                    loc=loc,
                    is_linux=profile is not None and profile.data_plane is DataPlane.LINUX_BRIDGE,
                    queries_by_default=profile is not None and bool(profile.querier),
                    scenario_line=errors.scenario_line,
                )
                yield name, chassis


def _profile(name: str, own: Mapping[str, Profile]) -> Profile | None:
    """Return a profile, or None if it is invalid. The error is reported when the switch is configured."""
    try:
        return own.get(name) if is_file(name) else load(name)
    except ValueError:
        return None


def _with_vlans(names: Names, domains: set[Domain], switches: Mapping[str, Chassis]) -> Names:
    """Return the names with the given VLANs: first the listed ones in file order, then the others by ID."""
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
    """Return the switches on which a step may start a querier in every VLAN."""
    found: set[str | None] = set()
    for step in variant.scenario.timeline:
        found.update((step.start_querier, step.start_mld_querier))
        if step.set is not None and (step.set.querier or step.set.mld):
            found.add(step.set.switch)
    return {name for name in found if name is not None}


def _port_references(
    switches: Mapping[str, Chassis], links: tuple[LogicalLink, ...]
) -> dict[str, frozenset[str]]:
    """Return the ports, member ports and neighbours of each switch with named ports."""
    found = {name: {*each.numbers, *each.channels} for name, each in switches.items() if each.written.ports}
    for link in links:
        for pair in link.members:
            for end, peer in (pair, pair[::-1]):
                if not isinstance(end, HostEnd) and end.chassis.name in found:
                    found[end.chassis.name].add(peer.name if isinstance(peer, HostEnd) else peer.chassis.name)
    return {name: frozenset(references) for name, references in found.items()}
