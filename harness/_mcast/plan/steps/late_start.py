"""Plan nodes and routers that start after the beginning of the scenario.

Until its start time, a late host is disconnected and runs nothing. The startup is expressed as ordinary
timeline steps that bring the host's link up, join its groups and start its queriers. The host's traffic is
planned as a separate stream that begins at the start time. Like the hosts that are present from time 0, a
late host is ready when it starts: the switches have already learned its groups.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from _mcast.net.protocols.dialect import Dialect
from _mcast.scenario.fields import Moment
from _mcast.scenario.model import Scenario
from _mcast.scenario.sections.network import Network
from _mcast.scenario.sections.timeline import Membership, Step
from _mcast.scenario.source.duration import text as seconds
from ..resolve.device_names import interface_name
from ..resolve.names import ErrorCollector, Loc, Names
from ..topology.bonds import PlannedBond
from ..topology.network import PlannedNetwork
from ..types.model import Cast, PlanHost, PlanStream
from ..types.tools import PlanTool

LINK_FIRST_S, JOINS_FIRST_S = 5.0, 3.0
"""The number of seconds before its start time at which a late-starting host brings its link up and joins its
groups.

The host needs this head start because a report sent while the link is coming up is lost. Linux also delays
the first report by up to three clock ticks, which is more than a second of scenario time at a speed-up factor
of 100.
"""

StartupStep = tuple[float, Loc, Step]
"""A generated timeline step that starts a late device.

The tuple holds the time, the location in the scenario file that gave rise to the step, and the step itself.
"""


def starting_steps(
    written: Network, names: Names, network: PlannedNetwork, streams: tuple[PlanStream, ...]
) -> Iterator[StartupStep]:
    """Yield the timeline steps that bring up devices that start after the beginning of the scenario.

    ``network`` and ``streams`` must be planned as if all devices were present from the beginning.
    """
    if not names.starts:
        return
    places = _start_locations(written, names)
    bonds = {bond.host: bond for bond in network.bonds}
    negotiation_times_s = {
        port.peer: port.negotiation_s for switch in network.switches for port in switch.ports
    }
    joined = {
        (host, stream.name): None
        for stream in streams
        if stream.cast is Cast.MULTICAST
        for host in stream.receivers
    }
    for host in network.hosts:
        at_s = names.starts.get(host.name)
        if at_s is None:
            continue
        loc = places[host.name]
        link_s, joins_s = _preparation_times(at_s, negotiation_times_s.get(host.name, 0.0))
        if at_s > LINK_FIRST_S:
            bond = bonds.get(host.name)
            adapter = interface_name(host.name, host.interface)
            if bond is not None or names.canonical(adapter) != host.name:
                adapter = host.name  # otherwise, this name could stand for all adapters of a Linux bond
            cables = [adapter] if host.up else []
            if bond is not None:  # a port that is shut down stays down
                cables = [name for name, link in zip(bond.cables, bond.links, strict=True) if link.up]
            for cable in cables:
                yield link_s, loc, _step(link_s, link_up=(cable,))
        for node, stream in joined:
            if node == host.name:
                join = Membership.model_construct(node=node, stream=stream)
                yield joins_s, loc, _step(joins_s, join=join)
        for dialect, key in ((Dialect.IGMP, "start_querier"), (Dialect.MLD, "start_mld_querier")):
            if dialect in host.querier and host.querier[dialect].on:
                first = host.forwards and not host.node  # the bare name would select all interfaces
                name = interface_name(host.name, host.interface) if first else host.name
                yield at_s, loc, _step(at_s, **{key: name})


def _preparation_times(starts_s: float, negotiation_s: float) -> tuple[float, float]:
    """Return the times at which a late host brings its link up and joins its groups.

    An LACP bond needs a longer head start, because reports are lost while it negotiates.
    """
    link_s = max(0.0, starts_s - LINK_FIRST_S - negotiation_s)
    joins_s = max(0.0, starts_s - JOINS_FIRST_S)
    if negotiation_s and starts_s > LINK_FIRST_S:
        joins_s = min(starts_s, max(joins_s, negotiation_s + LINK_FIRST_S - JOINS_FIRST_S))
    return link_s, joins_s


def _step(at_s: float, **action: Any) -> Step:
    return Step.model_construct(at=Moment(offset_s=at_s), **action)


def _start_locations(written: Network, names: Names) -> dict[str, Loc]:
    found: dict[str, Loc] = {}
    for section, devices in (("nodes", written.nodes), ("routers", written.routers)):
        for name in devices:
            for device in names.several.get(name, (name,)):
                loc = ("network", section, name, "starts")
                found.update(dict.fromkeys(names.interfaces_of(device), loc))
    return found


def disconnect_late_devices(network: PlannedNetwork, names: Names) -> PlannedNetwork:
    """Return the network as it is at the beginning of the scenario.

    Devices that start later are disconnected, and their queriers are off.
    """
    if not names.starts:
        return network
    bonds = tuple(_without_links(bond, names.starts.get(bond.host)) for bond in network.bonds)
    bonded = {bond.host for bond in bonds}
    hosts = tuple(
        _before_start(host, names.starts.get(host.name), bonded=host.name in bonded) for host in network.hosts
    )
    unplugged = frozenset(
        (
            *(host.name for host in hosts if not host.up),
            *(bond.device.name for bond in bonds if not bond.links[0].up),
        )
    )
    switches = tuple(
        replace(
            switch,
            ports=tuple(replace(port, up=False) if port.peer in unplugged else port for port in switch.ports),
        )
        for switch in network.switches
    )
    return replace(network, hosts=hosts, switches=switches, bonds=bonds)


def _without_links(bond: PlannedBond, starts_s: float | None) -> PlannedBond:
    if starts_s is None or starts_s <= LINK_FIRST_S:
        return bond
    return replace(bond, links=tuple(replace(link, up=False, blocked=False) for link in bond.links))


def _before_start(host: PlanHost, starts_s: float | None, *, bonded: bool) -> PlanHost:
    """Return a late-starting host in its initial state, with its link down and its queriers off.

    If the host has a bond, the host's link stays up and the bond is disconnected instead.
    """
    if starts_s is None:
        return host
    querier = host.querier.each(lambda initial: replace(initial, on=False))
    return replace(
        host, up=host.up and (bonded or starts_s <= LINK_FIRST_S), starts_s=starts_s, querier=querier
    )


def without_late_members(streams: tuple[PlanStream, ...], names: Names) -> tuple[PlanStream, ...]:
    """Return the streams with late-starting hosts removed from their initial receivers."""
    if not names.starts:
        return streams
    return tuple(
        replace(stream, receivers=tuple(name for name in stream.receivers if name not in names.starts))
        if stream.cast is Cast.MULTICAST
        else stream
        for stream in streams
    )


def check_late(scenario: Scenario, tools: tuple[PlanTool, ...], names: Names, errors: ErrorCollector) -> None:
    """Validate the devices that start after the beginning of the scenario.

    Such a device must start before the scenario ends, must not also have ``port: down``, and must not run a
    probe tool before its start time.
    """
    network, end_s = scenario.network, scenario.duration
    for section, devices in (("nodes", network.nodes), ("routers", network.routers)):
        for name, device in devices.items():
            if device.starts is not None and end_s is not None and device.starts >= end_s:
                message = f"the device must start before the end of the scenario ({seconds(end_s)})"
                errors.add(("network", section, name, "starts"), message)
            if device.starts is not None and device.port == "down":
                message = (
                    '"port: down" conflicts with "starts", which brings the link up; remove "port: down", '
                    'or use a link_up step in the timeline instead of "starts"'
                )
                errors.add(("network", section, name, "port"), message)
    for tool in tools:
        for host in tool.hosts:
            at_s = names.starts.get(host, 0.0)
            if at_s > tool.start_of(host):
                start = seconds(at_s).replace(" ", "")
                errors.add(
                    ("traffic", tool.name),
                    f"{tool.name} starts at {seconds(tool.start_of(host))}, but its host {host} does not "
                    f'start until {seconds(at_s)}; set "start: {start}"',
                )
                break
