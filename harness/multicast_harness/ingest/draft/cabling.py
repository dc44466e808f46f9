"""Links between switches, and from switches to cluster nodes, according to neighbour tables."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from multicast_harness.ingest.configs.base.model import Device, Port
from multicast_harness.ingest.draft.evidence import Neighbour
from multicast_harness.ingest.draft.names import called, is_of_management, name_of, port_called, whose


@dataclass(frozen=True, slots=True, kw_only=True)
class End:
    """One end of a link. ``interface`` is the port name in the neighbour table.

    ``port`` is None if no configuration defines the port.
    """

    name: str
    port: Port | None = None
    interface: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Cable:
    """A link from a neighbour table. ``here`` is always a switch, and ``why`` cites the source line."""

    here: End
    there: End
    why: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Cabling:
    """All known links, and the names of the devices that may be at their ends."""

    cables: tuple[Cable, ...] = ()
    known: frozenset[str] = frozenset()

    def at(self, switch: str, port: Port) -> tuple[str, ...]:
        """Return the devices connected to a port or to another member of its LAG."""
        names = {port.name, port.lag, *port.members} - {""}
        ends = ((link.here, link.there) for link in self.cables)
        return tuple(
            other.name
            for pair in ends
            for end, other in (pair, pair[::-1])
            if end.name == switch and end.port is not None and {end.port.name, end.port.lag} & names
        )

    def contradicts(self, switch: str, port: Port, name: str) -> bool:
        """Return whether a port is connected to a known device, but not to the device ``name``."""
        found = self.known.intersection(self.at(switch, port))
        return bool(found) and name not in found


def cabling(
    devices: Mapping[str, Device], neighbours: Sequence[Neighbour], nodes: Mapping[str, str]
) -> Cabling:
    """Return the links that involve any of these switches. ``nodes`` maps node names to addresses."""
    known = (*devices, *nodes)
    found = (_cable(devices, neighbour, nodes) for neighbour in neighbours)
    return Cabling(cables=tuple(link for link in found if link is not None), known=frozenset(known))


def unclaimed(devices: Mapping[str, Device], neighbours: Sequence[Neighbour]) -> Iterator[str]:
    """Yield a remark for each file whose neighbour table cannot be attributed to a device."""
    for source in unclaimed_sources(devices, neighbours):
        yield f"the neighbour table in {source} does not identify its switch; name the file after the switch"


def unclaimed_sources(devices: Mapping[str, Device], neighbours: Sequence[Neighbour]) -> Iterator[str]:
    """Yield each file whose neighbour table cannot be attributed to a device."""
    sources = dict.fromkeys(neighbour.source for neighbour in neighbours if not neighbour.host)
    for source in sources:
        if not whose("", source, devices) and not any(
            called(neighbour.name, devices) for neighbour in neighbours if neighbour.source == source
        ):
            yield source


def _cable(devices: Mapping[str, Device], neighbour: Neighbour, nodes: Mapping[str, str]) -> Cable | None:
    known = (*devices, *nodes)
    here = whose(neighbour.host, neighbour.source, known) or name_of(neighbour.host.partition(".")[0])
    by_address = (
        name for name, address in nodes.items() if neighbour.address and address == neighbour.address
    )
    there = called(neighbour.name, known, is_cut=neighbour.is_cut) or next(by_address, "")
    there = there or name_of(neighbour.name.partition("(")[0].partition(".")[0])
    if not here or not there or here == there:
        return None
    why = f"{here} {neighbour.port}".rstrip() + f": neighbour {there} ({neighbour.source}:{neighbour.line})"
    ends = _end(devices, here, neighbour.port), _end(devices, there, neighbour.far_port)
    ports = ((here, neighbour.port), (there, neighbour.far_port))
    if any(name in devices and is_of_management(port) for name, port in ports):
        return None
    if here not in devices:
        ends = ends[::-1]
    return Cable(here=ends[0], there=ends[1], why=why) if ends[0].name in devices else None


def _end(devices: Mapping[str, Device], name: str, port: str) -> End:
    found = port_called(devices[name], port) if name in devices and port else None
    return End(name=name, port=found, interface=port)
