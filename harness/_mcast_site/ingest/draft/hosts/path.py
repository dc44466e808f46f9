"""The interfaces between a node's cluster address and its physical link, and their configuration lines."""

import re
from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase
from functools import cached_property

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.linux.links import PEER_PORT
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.devices import Bridge
from _mcast_site.model.hosts import HostInterface
from ..redaction import redacted_lines
from .unparsed_lines import quote_host_line, unparsed_lines
from .uplinks import Uplink

_DECLARATION = r"^\s*(?:iface |Name ?=|DEVICE=|(?:connection\.)?interface-name|Bridge |Port )"
_MAX_SEARCHED = 1000


class HostPath:
    """The stack of host interfaces that carries one node's cluster traffic.

    ``layers`` lists the interfaces from the one with the cluster address down to the bond or network card.
    """

    def __init__(self, way: Uplink) -> None:
        self.way = way
        self.device = way.host.device
        self._coverage = way.host.coverage
        self.network = self.device.network
        self.layers = tuple(layer.name for layer in self.network.main_path(way.interface))

    @cached_property
    def bridges(self) -> tuple[Bridge, ...]:
        """The bridges in the host's interface stack, starting with the bridge nearest the cluster address."""
        return tuple(self.device.bridges[name] for name in self.layers if name in self.device.bridges)

    @cached_property
    def interfaces(self) -> tuple[str, ...]:
        """The names of all interfaces that carry the cluster traffic: ``layers``, followed by any bond
        members.
        """
        bond = self.device.lags.get(self.layers[-1])
        return tuple(dict.fromkeys((*self.layers, *(bond.members if bond is not None else ()))))

    def vlans_on(self, name: str) -> list[HostInterface]:
        """Return the VLAN interfaces whose parent is the named interface."""
        interfaces = self.network.interfaces.values()
        return [upper for upper in interfaces if upper.kind == "vlan" and upper.parent == name]

    def includes(self, name: str) -> bool:
        """Return whether the named interface carries the node's cluster traffic.

        Names are also matched as glob patterns, because systemd-networkd selects interfaces by pattern.
        """
        if name in self.interfaces:
            return True
        return any(fnmatchcase(own, name) or fnmatchcase(name, own) for own in self.interfaces)

    def above(self, name: str) -> tuple[str, ...]:
        """Return the interfaces that are stacked above the named interface, towards the cluster address."""
        return self.layers[: self.layers.index(name)]

    def below(self, name: str) -> tuple[str, ...]:
        """Return the interfaces that are stacked below the named interface, towards the physical link."""
        return self.layers[self.layers.index(name) + 1 :]

    def tags(self, names: Iterable[str]) -> list[int]:
        """Return the VLAN tags that the named interfaces add, including the tags of Open vSwitch internal
        ports.
        """
        tags = (self.network.interfaces[name].vlan for name in names)
        return [tag for tag in tags if tag is not None]

    @property
    def veth_port(self) -> str:
        """The bridge port whose veth peer has the cluster address, or an empty string if there is none."""
        options = {} if self.way.bridge is None else self.way.bridge.port_options
        return str(options.get(self.way.interface, {}).get(PEER_PORT, ""))

    def uplinks(self, bridge: Bridge) -> list[str]:
        """Return the ports of a host bridge that may lead to the physical network."""
        return [port.name for port in self.network.uplinks(self.network.interfaces[bridge.name])]

    def not_understood(self) -> Iterator[Assumption]:
        """Yield an assumption for each host configuration line that was not understood.

        Lines are skipped if they apply only to interfaces that carry no cluster traffic.
        """
        for line, assumption in unparsed_lines(self._coverage):
            subjects = self._coverage.subjects(line)
            if not subjects or any(map(self.includes, subjects)):
                yield assumption

    def lines(self, interface: str, pattern: str) -> list[Line]:
        """Return the parsed configuration lines of an interface that match a regular expression."""
        lines = self._used_lines.get(interface, [])
        return [line for line in lines if re.search(pattern, line.text[:_MAX_SEARCHED], re.IGNORECASE)]

    def assume(self, code: AssumptionCode, reason: str, interface: str, pattern: str = "") -> Assumption:
        """Return an assumption that points to the last configuration line of an interface that matches
        ``pattern``.

        If no line matches, the assumption points to the line that declares the interface.
        """
        name = rf"(?<![\w.-]){re.escape(interface)}(?![\w.-])"
        candidates = (
            *(reversed(self.lines(interface, pattern)) if pattern else ()),
            *self.lines(interface, rf"{_DECLARATION}.*{name}|^\s*{name}:"),
            *self.lines(interface, ""),
        )
        line = next(iter(candidates), None)
        if line is None:
            return code.assumption(file=self._coverage.source, reason=reason)
        return self._at(line, code, reason)

    def assume_all(self, code: AssumptionCode, reason: str, interface: str, pattern: str) -> list[Assumption]:
        """Return an assumption for each configuration line of an interface that matches a pattern.

        If no line matches, return the single assumption that ``assume`` creates.
        """
        lines = self.lines(interface, pattern)
        return [self._at(line, code, reason) for line in lines] or [self.assume(code, reason, interface)]

    def _at(self, line: Line, code: AssumptionCode, reason: str) -> Assumption:
        text = quote_host_line(self._coverage, line, self._redacted)
        assumption = code.assumption(file=self._coverage.source, line=line.number, reason=reason, text=text)
        return assumption.with_topic(self._coverage.topic(line))

    @cached_property
    def _redacted(self) -> dict[int, str]:
        return redacted_lines(self._coverage)

    @cached_property
    def _used_lines(self) -> dict[str, list[Line]]:
        found: dict[str, list[Line]] = {}
        for line, fate, _ in self._coverage:
            for name in self._coverage.subjects(line) if fate is LineStatus.USED else ():
                found.setdefault(name, []).append(line)
        return found
