"""Resolves which switch ports lead to a host, and which lead to other switches.

The evidence is cabling files, neighbour tables, port descriptions and point-to-point subnets. The importer
and the diagnosis both use this module, so they agree on the ports that a cluster depends on.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property
from ipaddress import IPv4Interface, IPv4Network
from typing import TypeVar

from .descriptions import INTERFACE, Certainty, DeviceNames, contains_name, is_controller, words
from .devices import Device, Port
from .neighbours import DiscoveredEnd, DiscoveredLink, DiscoveredLinks
from .port_index import PortIndex


@dataclass(frozen=True, slots=True, kw_only=True)
class Candidate:
    """A switch port or LAG that may lead to a device.

    ``why`` cites the evidence. ``lag`` is the LAG that contains the port. If the evidence refers to the whole
    LAG, ``port`` is None. Both are None if a neighbour table shows a port that the configuration lacks.
    ``said`` is input text that may name the device's interface.
    """

    switch: str
    why: str
    port: Port | None = None
    lag: Port | None = None
    said: str = ""
    certainty: Certainty = Certainty.LIKELY

    @property
    def name(self) -> str:
        """The name of the port or LAG, or an empty string if no configuration defines it."""
        port = self.port or self.lag
        return "" if port is None else port.name

    @property
    def group(self) -> tuple[str, str]:
        """The switch, and the name of the LAG or else of the port."""
        return self.switch, self.name if self.lag is None else self.lag.name

    @property
    def is_down(self) -> bool:
        """Whether the port or its LAG is shut down."""
        return any(port is not None and port.is_down for port in (self.port, self.lag))

    @property
    def text(self) -> str:
        """The neighbour's interface and the descriptions of the port and its LAG."""
        return " ".join(
            (self.said, *(port.description for port in (self.port, self.lag) if port is not None))
        )

    def names_any(self, interfaces: Iterable[str]) -> bool:
        """Return whether the evidence names one of a host's interfaces or addresses."""
        return any(contains_name(self.text, name) for name in interfaces)


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchLinkEnd:
    """A port or LAG that leads to the switch ``other``. ``port`` is None if no configuration defines it."""

    switch: str
    other: str
    port: Port | None
    why: str
    certainty: Certainty = Certainty.LIKELY


_C = TypeVar("_C", bound=Candidate)


class Cabling:
    """The connections of a site's switch ports. The switches may be fragments of configurations."""

    def __init__(
        self, devices: Mapping[str, Device], tables: DiscoveredLinks, index: PortIndex | None = None
    ) -> None:
        self.devices, self.tables = devices, tables
        self.index = index or PortIndex(devices)
        self._names = DeviceNames({*devices, *tables.known})
        self._described: list[tuple[str, str]] = []
        self._by_word: dict[str, list[int]] = {}
        for switch, device in devices.items():
            for name in dict.fromkeys((*device.lags, *self.index.ports(switch))):
                for word in set(words(self.index.port(switch, name).description)):
                    self._by_word.setdefault(word, []).append(len(self._described))
                self._described.append((switch, name))

    def candidates(self, names: Sequence[str]) -> list[Candidate]:
        """Return the ports that may lead to a host, given its name followed by its addresses or aliases.

        The most certain ports come first. Among equally certain ports, enabled ports precede ports that are
        shut down, and neighbour tables precede descriptions. Management controllers are omitted.
        """
        host = next(filter(None, names), "")
        found: dict[tuple[str, str], Candidate] = {}
        for candidate in self._seen(host):
            key = candidate.switch, candidate.name or candidate.why
            if key in found:  # both ends list the link, and may use different interface names
                found[key] = replace(found[key], said=f"{found[key].said} {candidate.said}")
            else:
                found[key] = candidate
        seen = {candidate.group for candidate in found.values()}
        # If a cabling file states the host's links, a description on any other port is outdated.
        is_stated = any(link.is_stated and link.here.port for link in self.tables.leading_to(host))
        is_stated &= any(candidate.certainty > Certainty.DOUBTFUL for candidate in found.values())
        for candidate in self._naming(host, names):
            if (candidate.switch, candidate.name) not in seen:
                ranked_down = replace(candidate, certainty=Certainty.OUTDATED) if is_stated else candidate
                found.setdefault((candidate.switch, candidate.name), ranked_down)
        ranked = sorted(found.values(), key=lambda candidate: (-candidate.certainty, candidate.is_down))
        if ranked and ranked[0].certainty >= Certainty.LIKELY:
            # An outdated description must not stand in for the real port if that is in the wrong VLAN.
            return [candidate for candidate in ranked if candidate.certainty > Certainty.OUTDATED]
        return ranked

    @cached_property
    def link_ends(self) -> tuple[SwitchLinkEnd, ...]:
        """The ports and LAGs that lead to other switches. Those from neighbour tables come first."""
        ends: list[SwitchLinkEnd] = []
        stated: set[frozenset[str]] = set()
        for link in (*self.tables.cables, *self.subnet_links):
            if link.there.name in self.devices:
                if link.is_stated and link.here.port and link.there.port:
                    stated.add(frozenset((link.here.name, link.there.name)))
                for here, there in ((link.here, link.there), (link.there, link.here)):
                    port = here.port and self.devices[here.name].lags.get(here.port.lag, here.port)
                    ends.append(SwitchLinkEnd(switch=here.name, other=there.name, port=port, why=link.why))
        order = {port: position for position, port in enumerate(self._described)}
        described = [(found, other) for other in self.devices for found in self._naming(other, (other,))]
        covered = frozenset().union(*stated)
        for found, other in sorted(described, key=lambda pair: order[pair[0].switch, pair[0].name]):
            if found.switch != other and frozenset((found.switch, other)) not in stated:
                port, why, certainty = found.lag or found.port, found.why, found.certainty
                if covered >= {found.switch, other}:  # a cabling file has both switches, but not this link
                    certainty = min(certainty, Certainty.DOUBTFUL)
                ends.append(
                    SwitchLinkEnd(switch=found.switch, other=other, port=port, why=why, certainty=certainty)
                )
        confirmed = {(end.switch, end.other) for end in ends if end.certainty > Certainty.DOUBTFUL}
        doubtful = {(end.switch, end.other) for end in ends if end.certainty <= Certainty.DOUBTFUL}
        # A doubtful port beside a reliable port adds redundancy, so it needs a counterpart on the far switch.
        surplus = {pair for pair in doubtful & confirmed if pair[::-1] not in doubtful}
        return tuple(
            end
            for end in ends
            if end.certainty > Certainty.DOUBTFUL or (end.switch, end.other) not in surplus
        )

    @cached_property
    def subnet_links(self) -> tuple[DiscoveredLink, ...]:
        """The links between routed ports that share a /30 or /31, unless a table shows other neighbours."""
        subnets: dict[IPv4Network, dict[tuple[str, str], IPv4Interface]] = {}
        for switch, device in self.devices.items():
            for routed in device.routed.values():
                name = routed.name.removesuffix(".0")
                if name in self.index.ports(switch) and routed.address.endswith(("/30", "/31")):
                    with suppress(ValueError):  # a masked address
                        address = IPv4Interface(routed.address)
                        subnets.setdefault(address.network, {})[switch, name] = address
        links = []
        for subnet, addresses in subnets.items():
            ports = {switch: self.index.parsed(switch, name) for switch, name in addresses}
            is_pair = len(addresses) == len(ports) == len(set(addresses.values())) == 2
            if is_pair and not any(self.tables.at(switch, port) for switch, port in ports.items()):
                here, there = (DiscoveredEnd(name=switch, port=port) for switch, port in ports.items())
                links.append(DiscoveredLink(here=here, there=there, why=f"both ports are in {subnet}"))
        return tuple(links)

    def describes(self, switch: str, port: str, device: str) -> bool:
        """Return whether the description of a switch port names a device."""
        return self._names.certainty(self.index.port(switch, port).description, device) is not None

    def candidate(self, switch: str, port: Port | None, why: str, said: str) -> Candidate:
        """Return the candidate for a switch port or LAG."""
        lags = self.devices[switch].lags
        if port is not None and lags.get(port.name) is port:
            return Candidate(switch=switch, why=why, lag=port, said=said)
        return Candidate(switch=switch, why=why, port=port, lag=port and lags.get(port.lag), said=said)

    def _seen(self, host: str) -> Iterator[Candidate]:
        """Yield the ports on which a neighbour table shows a host."""
        for link in self.tables.leading_to(host):
            found = self.candidate(link.here.name, link.here.port, link.why, link.there.interface)
            # A description that does not name the stated host says nothing about the purpose of the link.
            is_unrelated = link.is_stated and not self.describes(found.switch, found.name, host)
            text = found.said if is_unrelated else found.text
            certainty = self._names.certainty(f"{host} {text}", host) or Certainty.CONTROLLER
            if certainty in {Certainty.OUTDATED, Certainty.DOUBTFUL}:
                certainty = Certainty.LIKELY  # the table is more reliable than the description
            elif certainty is Certainty.CONTROLLER:
                # A controller may announce the name of its host. The name of a network card shows the host.
                certainty = Certainty.LIKELY if INTERFACE.search(found.said) else Certainty.DOUBTFUL
            yield replace(found, certainty=certainty)

    def _naming(self, device: str, names: Iterable[str]) -> Iterator[Candidate]:
        """Yield the ports whose descriptions contain one of a device's names, in configuration order."""
        found: dict[int, Certainty] = {}
        for name in names:
            with_word = (self._by_word.get(word, []) for word in self._names.short_name(name))
            for position in min(with_word, key=len, default=[]):
                certainty = self._names.certainty(
                    self.index.port(*self._described[position]).description, name
                )
                if certainty is not None:
                    found[position] = max(certainty, found.get(position, certainty))
        for position, described in sorted(found.items()):
            switch, name = self._described[position]
            port = self.index.parsed(switch, name)
            certainty = self._checked(switch, port, device, described)
            if certainty > Certainty.CONTROLLER and not self.tables.contradicts(switch, port, device):
                evidence = f"{port.name} on {switch}: {port.description}"
                candidate = self.candidate(switch, port, evidence, port.description)
                yield replace(candidate, certainty=certainty)

    def _checked(self, switch: str, port: Port, device: str, certainty: Certainty) -> Certainty:
        """Check the certainty of a description against the port's settings and neighbours."""
        if certainty is Certainty.CONTROLLER and self.index.group(switch, port.name).mode == "trunk":
            certainty = Certainty.DOUBTFUL  # a trunk suggests a card that is shared with the host
        neighbours = self.tables.at(switch, port)
        if not neighbours or device in neighbours:
            return certainty
        # A controller that shares the host's card sends LLDP even if the host does not.
        is_shared = all(map(is_controller, neighbours))
        return min(certainty, Certainty.OTHER_PURPOSE if is_shared else Certainty.OUTDATED)


def most_certain(candidates: Sequence[_C], links: int = 1) -> list[_C]:
    """Return the most certain candidates for an interface that has the given number of physical links.

    A doubtful candidate is returned only if there is no better one.
    """
    ranked = sorted((candidate.certainty for candidate in candidates), reverse=True)
    reliable = [certainty for certainty in ranked if certainty > Certainty.DOUBTFUL] or ranked
    return [candidate for candidate in candidates if candidate.certainty >= reliable[:links][-1]]
