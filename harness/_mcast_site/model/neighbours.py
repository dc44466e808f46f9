"""Links between switches, and from switches to cluster nodes, according to neighbour tables.

The links in a cabling file, such as a containerlab topology, are treated as neighbour table entries.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.text import count, join_names
from .descriptions import Certainty, DeviceNames, is_controller
from .devices import Device, Port
from .names import (
    find_port,
    is_management_port,
    match_device_name,
    match_port_name,
    source_device,
    to_scenario_name,
)
from .switchports import switchports

_MAX_LISTED = 8


@dataclass(frozen=True, slots=True, kw_only=True)
class DiscoveredNeighbour:
    """An entry of an LLDP or CDP neighbour table: the device ``name`` is connected to ``port`` on ``host``.

    ``host`` is empty if no prompt identifies the local device, in which case the file name may identify it.
    ``far_port`` and ``address`` are the neighbour's port and address. ``is_cut`` is true if the name may have
    been truncated to fit its column. ``is_stated`` is true if the entry comes from a cabling file.
    """

    host: str
    port: str
    name: str
    source: str
    line: int
    far_port: str = ""
    address: str = ""
    is_cut: bool = False
    is_stated: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class DiscoveredEnd:
    """One end of a link that was found in a neighbour table.

    ``interface`` is the port name as the table prints it. ``port`` is None if no configuration defines the
    port.
    """

    name: str
    port: Port | None = None
    interface: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class DiscoveredLink:
    """A link from a neighbour table. ``here`` is always a switch, and ``why`` cites the source line."""

    here: DiscoveredEnd
    there: DiscoveredEnd
    why: str
    is_stated: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class DiscoveredLinks:
    """All links found in neighbour tables, and the names of the switches and nodes that the links may
    connect.
    """

    cables: tuple[DiscoveredLink, ...] = ()
    known: frozenset[str] = frozenset()
    _by_port: dict[tuple[str, str], list[tuple[int, str]]] = field(
        default_factory=dict, init=False, repr=False, compare=False
    )
    _by_device: dict[str, list[DiscoveredLink]] = field(
        default_factory=dict, init=False, repr=False, compare=False
    )

    def __post_init__(self) -> None:
        """Index the links by port and by the device at their far end."""
        for position, link in enumerate(self.cables):
            self._by_device.setdefault(link.there.name, []).append(link)
            for end, other in ((link.here, link.there), (link.there, link.here)):
                for name in {end.port.name, end.port.lag} - {""} if end.port is not None else ():
                    self._by_port.setdefault((end.name, name), []).append((position, other.name))

    def at(self, switch: str, port: Port) -> tuple[str, ...]:
        """Return the devices that are connected to a switch port or to another member of the port's LAG."""
        names = (port.name, port.lag, *port.members)
        found = {entry for name in names for entry in self._by_port.get((switch, name), ())}
        return tuple(name for _, name in sorted(found))

    def leading_to(self, name: str) -> Sequence[DiscoveredLink]:
        """Return the links that neighbour tables show from any switch to the named device."""
        return self._by_device.get(name, ())

    def contradicts(self, switch: str, port: Port, name: str) -> bool:
        """Return whether a port is connected to a known device, but not to the device ``name``."""
        found = self.known.intersection(self.at(switch, port))
        return bool(found) and name not in found


def discover_links(
    devices: Mapping[str, Device], neighbours: Sequence[DiscoveredNeighbour], nodes: Mapping[str, str]
) -> DiscoveredLinks:
    """Return the links in neighbour tables that involve a switch in ``devices``.

    ``nodes`` maps node names to addresses.
    """
    known = (*devices, *nodes)
    found = (_cable(devices, neighbour, nodes) for neighbour in neighbours)
    return DiscoveredLinks(cables=tuple(link for link in found if link is not None), known=frozenset(known))


def unattributed_table_remarks(
    devices: Mapping[str, Device], neighbours: Sequence[DiscoveredNeighbour]
) -> Iterator[str]:
    """Yield a remark for each file whose neighbour table cannot be attributed to a device."""
    for source in unclaimed_sources(devices, neighbours):
        yield f"the neighbour table in {source} does not identify its switch; name the file after the switch"


def unclaimed_sources(
    devices: Mapping[str, Device], neighbours: Sequence[DiscoveredNeighbour]
) -> Iterator[str]:
    """Yield each file whose neighbour table cannot be attributed to a device."""
    sources = dict.fromkeys(neighbour.source for neighbour in neighbours if not neighbour.host)
    for source in sources:
        if not source_device("", source, devices) and not any(
            match_device_name(neighbour.name, devices)
            for neighbour in neighbours
            if neighbour.source == source
        ):
            yield source


def unmatched_cables(
    devices: Mapping[str, Device], neighbours: Sequence[DiscoveredNeighbour], nodes: Mapping[str, str]
) -> Iterator[Assumption]:
    """Yield assumptions about the stated links that name an unknown port or device, or contradict others."""
    code, stated = AssumptionCode.CABLE_IGNORED, [entry for entry in neighbours if entry.is_stated]
    links = discover_links(devices, neighbours if stated else (), nodes)
    unknown: dict[str, dict[str, int]] = {}
    for entry in stated:
        link = _cable(devices, entry, nodes)
        # Without a list of nodes, any device on a switch port may be a node.
        for name in (entry.host, entry.name) if nodes or link is None else ():
            if not match_device_name(name, links.known):
                unknown.setdefault(entry.source, {}).setdefault(to_scenario_name(name), entry.line)
        for end in (end for end in (link.here, link.there) if end.name in devices) if link else ():
            if end.port is None:
                reason = f"the configuration of {end.name} has no such port"
                yield code.assumption(file=entry.source, line=entry.line, text=end.interface, reason=reason)
            elif not end.port.lag and len(others := set(links.at(end.name, end.port))) > 1:
                reason = f"{end.port.name} on {end.name} is said to lead to {join_names(sorted(others))}"
                yield code.assumption(file=entry.source, line=entry.line, reason=reason)
    for source, lines in unknown.items():
        listed = ", ".join(list(lines)[:_MAX_LISTED]) + (", ..." if len(lines) > _MAX_LISTED else "")
        reason = f"the cabling names {count(len(lines), 'device')} that the input does not describe: {listed}"
        yield code.assumption(file=source, line=min(lines.values()), reason=reason)


def _cable(
    devices: Mapping[str, Device], neighbour: DiscoveredNeighbour, nodes: Mapping[str, str]
) -> DiscoveredLink | None:
    known = (*devices, *nodes)
    if neighbour.is_stated:  # the file name says nothing about the device, even if that is named "switch"
        here = match_device_name(neighbour.host, known)
    else:
        here = source_device(neighbour.host, neighbour.source, known)
    here = here or to_scenario_name(neighbour.host.partition(".")[0])
    by_address = (
        name for name, address in nodes.items() if neighbour.address and address == neighbour.address
    )
    there = match_device_name(neighbour.name, known, is_cut=neighbour.is_cut)
    if there in nodes and DeviceNames(()).certainty(neighbour.name, there) is Certainty.CONTROLLER:
        there = to_scenario_name(neighbour.name)  # pve1.ipmi.example.com is not pve1
    there = there or next(by_address, "")
    there = there or to_scenario_name(neighbour.name.partition("(")[0].partition(".")[0])
    if not (here or here in devices) or not there or here == there:  # a pasted switch may have no name
        return None
    why = f"{here} {neighbour.port}".rstrip() + f": neighbour {there} ({neighbour.source}:{neighbour.line})"
    ends = _end(devices, here, neighbour.port), _end(devices, there, neighbour.far_port)
    ports = ((here, neighbour.port), (there, neighbour.far_port))
    if any(name in devices and is_management_port(port) for name, port in ports):
        return None
    if here not in devices:
        ends = ends[::-1]
    if neighbour.is_stated and is_controller(ends[1].interface):  # NetBox lists it as a port of its server
        ends = ends[0], replace(ends[1], name=to_scenario_name(f"{ends[1].name} {ends[1].interface}"))
    link = DiscoveredLink(here=ends[0], there=ends[1], why=why, is_stated=neighbour.is_stated)
    return link if ends[0].name in devices else None


def _end(devices: Mapping[str, Device], name: str, port: str) -> DiscoveredEnd:
    found = None
    if name in devices and port:
        found = find_port(devices[name], port)
        if found is None:  # some parsers record a routed port only as an IP interface
            ports = switchports(devices[name])
            found = ports.get(match_port_name(port, ports))
    return DiscoveredEnd(name=name, port=found, interface=port)
