"""Plan VXLAN (RFC 7348) overlay networks between hypervisors.

A plan represents an overlay as a virtual switch whose links lead to the hypervisors' bridges. A frame that
the virtual switch forwards from one bridge to another must cross the underlay between the two hypervisors.
Broadcast, multicast and unknown unicast frames are sent to an underlay group (section 4.2), and all other
frames are sent by unicast. The hypervisors' membership of that group is represented by a stream without
senders, so the group is joined, learned and explained like any other group. This module is pure.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.network import Link, Network
from _mcast.scenario.sections.switches import Switch
from _mcast.scenario.sections.vxlans import Vxlan
from ..resolve.names import ErrorCollector, Loc, Names, read_names
from ..types.actions import Action, ActionKind
from ..types.devices import PeerKind, PlanSwitch
from ..types.overlays import HEADERS, PlanVxlan
from ..types.streams import Cast, PlanStream
from .interfaces import list_node_interfaces

_SMALLEST_MTU = 68
_SWITCH_ACTIONS = frozenset(
    {
        ActionKind.CONFIGURE,
        ActionKind.START_QUERIER,
        ActionKind.STOP_QUERIER,
        ActionKind.RESTART_SWITCH,
    }
)


# --- conversion to switches and links -----------------------------------------------------------------------


def with_vxlans(variant: LoadedVariant) -> LoadedVariant:
    """Return the variant with a virtual switch and its links added for each VXLAN.

    Validation errors are reported later, by ``plan_vxlans``.
    """
    network = variant.scenario.network
    if not network.vxlans:
        return variant
    errors = ErrorCollector(variant)
    names = read_names(network, errors)
    host_mtus = {interface.name: interface.entry.mtu for interface in list_node_interfaces(network, names)}
    switches, links = dict(network.switches), list(network.links if isinstance(network.links, tuple) else ())
    for name, vxlan in network.vxlans.items():
        found = tuple(_endpoints(name, vxlan, names, errors))
        mtus = [host_mtus.get(host) or network.mtu for host, _ in found]
        mtu = min(mtus, default=network.mtu) - HEADERS[vxlan.group.version]
        switches[name] = Switch(profile="class-d", mtu=max(mtu, _SMALLEST_MTU))
        links += (Link(between=(bridge, name)) for _, bridge in found)
    together = network.model_copy(update={"switches": switches, "links": tuple(links)})
    return replace(variant, scenario=variant.scenario.model_copy(update={"network": together}))


def _endpoints(name: str, vxlan: Vxlan, names: Names, errors: ErrorCollector) -> Iterator[tuple[str, str]]:
    """Yield the (host, bridge) pairs of a VXLAN."""
    loc: Loc = ("network", "vxlans", name, "endpoints")
    nodes = (*names.nodes, *names.interfaces)
    for host, bridge in vxlan.endpoints.items():
        hosts, bridges = names.expanded(host, nodes), names.expanded(bridge, names.domains)
        if not hosts:
            errors.add_unknown((*loc, host), "node", host, (*nodes, *names.several))
        elif not bridges:
            errors.add_unknown((*loc, host), "bridge", bridge, names.domains)
        elif len(hosts) != len(bridges):
            message = (
                f"the numbers of hosts and bridges must match, but {host} expands to {len(hosts)} and "
                f"{bridge} expands to {len(bridges)}"
            )
            errors.add((*loc, host), message)
        else:
            yield from zip(hosts, bridges, strict=True)


# --- the plan -----------------------------------------------------------------------------------------------


def plan_vxlans(
    network: Network,
    names: Names,
    switches: Iterable[PlanSwitch],
    first_stream: int,
    errors: ErrorCollector,
) -> tuple[PlanVxlan, ...]:
    """Plan the VXLAN overlays and assign a stream number to each overlay.

    ``network`` must already have been processed by ``with_vxlans``.
    """
    planned = {switch.name: switch for switch in switches}
    holders: dict[int, str] = {}
    found: list[PlanVxlan] = []
    for number, (name, written) in enumerate(network.vxlans.items()):
        if name not in planned:
            continue
        loc: Loc = ("network", "vxlans", name)
        vni = number + 1 if written.vni is None else written.vni
        if holders.setdefault(vni, name) != name:
            errors.add((*loc, "vni"), f"VNI {vni} is already used by {holders[vni]}; choose a different vni")
        ports = {port.peer: port.name for port in planned[name].ports}
        endpoints = tuple(_endpoints(name, written, names, errors))
        on_port = names.who(written.on_port, (*loc, "on_port"), errors, everyone=())
        for host in on_port:
            if host not in dict(endpoints):
                errors.add((*loc, "on_port"), f"{host} is not an endpoint of {name}")
        if on_port and written.group.version == 6:
            errors.add((*loc, "on_port"), "on_port is only modelled for IGMP; use an IPv4 group")
        for port in planned[name].ports:
            if port.peer_kind is not PeerKind.SWITCH:
                errors.add(
                    loc,
                    f"{port.peer} cannot connect directly to the VXLAN {name}; connect it to a bridge "
                    "instead",
                )
        found.append(
            PlanVxlan(
                name=name,
                group=written.group,
                vni=vni,
                ttl=written.ttl,
                port=written.port,
                stream=first_stream + number,
                endpoints=tuple((ports[bridge], host) for host, bridge in endpoints if bridge in ports),
                on_port=on_port,
            )
        )
    return tuple(found)


def memberships(vxlans: Iterable[PlanVxlan]) -> tuple[PlanStream, ...]:
    """Return one stream per VXLAN that makes the hypervisors join the underlay group.

    These streams have no senders.
    """
    return tuple(
        PlanStream(
            name=vxlan.name,
            number=vxlan.stream,
            cast=Cast.MULTICAST,
            group=vxlan.group,
            port=vxlan.port,
            senders=(),
            receivers=tuple(host for _, host in vxlan.endpoints),
            period_s=1.0,
            size=HEADERS[vxlan.group.version],
            ttl=vxlan.ttl,
            start_s=0.0,
            stop_s=0.0,
        )
        for vxlan in vxlans
    )


def check_steps(actions: Iterable[Action], vxlans: Iterable[PlanVxlan], errors: ErrorCollector) -> None:
    """Reject timeline steps that treat a VXLAN as a switch, because a VXLAN has no snooping settings or
    tables.
    """
    names = {vxlan.name for vxlan in vxlans}
    for action in actions:
        if action.target in names and action.kind in _SWITCH_ACTIONS:
            message = (
                f'cannot apply the step "{action.text}": {action.target} is a VXLAN, which has no settings '
                "or tables"
            )
            errors.add(("timeline",), message)


def with_vxlan_titles(switches: Iterable[PlanSwitch], vxlans: Iterable[PlanVxlan]) -> tuple[PlanSwitch, ...]:
    """Return the switches, with a descriptive title added to each virtual switch that represents a VXLAN."""
    titles = {vxlan.name: f"VXLAN {vxlan.vni} over {vxlan.group}" for vxlan in vxlans}
    return tuple(replace(switch, title=titles.get(switch.name, switch.title)) for switch in switches)
