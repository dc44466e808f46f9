"""Facts that hold the device model of a switch and the observed state of its LAGs."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import ClassVar

from ..model.devices import Device, Port
from .observation import Fact, Place
from .port_settings import DescribedPort, DescribedPorts


@dataclass(frozen=True, slots=True, kw_only=True)
class PortTable(Fact):
    """The parsed configuration of a switch.

    ``ports`` contains the configured ports and LAGs that are not marked as unused, with the platform's
    defaults applied. The model's line numbers count from the start of the configuration. If that is part of
    a longer input, ``input_lines`` contains the number in the input of each configuration line.
    """

    device: Device = field(repr=False, hash=False)
    input_lines: tuple[int, ...] = field(default=(), repr=False, compare=False)
    ports: tuple[Port, ...] = field(default=(), repr=False, hash=False)

    def describe(self) -> str:
        """Describe the table by its number of ports."""
        return f"{len(self.ports)} {'port is' if len(self.ports) == 1 else 'ports are'} configured"

    def input_line(self, line: int) -> int:
        """Convert the number of a configuration line to its number in the input. 0 remains unknown."""
        return self.input_lines[line - 1] if line and self.input_lines else line

    def place(self, line: int) -> Place | None:
        """Return the location in the input of a configuration line, or of the table if ``line`` is 0."""
        return self.at and replace(self.at, line=self.input_line(line) or self.at.line)

    def cite(self, line: int) -> PortTable:
        """Return a copy that points to a configuration line, for use as evidence."""
        return replace(self, at=self.place(line))


def switch_tables(facts: Iterable[Fact]) -> dict[str, PortTable]:
    """Return the configuration of each switch by name.

    A caller of ``diagnose`` may describe a switch only with ``DescribedPorts``, which is then converted.
    """
    tables: dict[str, PortTable] = {}
    described: list[DescribedPorts] = []
    for fact in facts:
        if isinstance(fact, PortTable):
            tables[fact.where] = fact
        elif isinstance(fact, DescribedPorts):
            described.append(fact)
    for switch in described:
        if switch.where not in tables:
            ports = {port.port: _as_port(port) for port in switch.ports}
            device = Device(platform="", host=switch.where, ports=ports)
            tables[switch.where] = PortTable(where=switch.where, at=switch.at, device=device)
    return tables


def _as_port(described: DescribedPort) -> Port:
    untagged = int(described.untagged) if described.untagged.isdecimal() else None
    port = Port(name=described.port, description=described.to, lacp=described.lacp)
    port.is_down = not described.is_up
    if described.vlans == described.untagged:
        port.mode, port.vlan = "access", untagged
    else:
        port.mode, port.native, port.allowed = "trunk", untagged, described.vlans
        port.is_tagged_only = untagged is None
    port.lines = {
        "vlan": described.vlans_line,
        "vlans": described.vlans_line,
        "native": described.untagged_line,
        "lacp": described.lacp_line,
    }
    return port


@dataclass(frozen=True, slots=True, kw_only=True)
class ActiveLag(Fact):
    """A LAG that a switch reports as up, and its bundled members. A ``PortProblem`` lists failed members."""

    subject: ClassVar[str] = "the state of port channels"

    port: str
    members: tuple[str, ...]

    def describe(self) -> str:
        """List the bundled members."""
        return f"{self.port} is up with {', '.join(self.members)}"
