"""Resolve the device names in a scenario, and collect validation errors.

A node definition named ``n`` with a count of 3 creates n1, n2 and n3. In a list of node names, ``n`` then
refers to all three nodes.
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from string import digits
from typing import NamedTuple

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.errors import Problem, ScenarioError
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.network import Network
from _mcast.scenario.source import closest
from _mcast.scenario.values import split_vlan
from .device_names import domain_name, interface_name
from .size_limits import find_exceeded_limits

RESERVED = frozenset({"all", "none", "members", "non-members", "router-ports"})
"""Keywords that have a special meaning in lists of node names."""

Loc = tuple[str | int, ...]


class DoubtfulWarning(NamedTuple):
    """A warning that puts a pass in doubt, because the scenario may not test what its author intends."""

    loc: Loc
    message: str


class StrictWarning(DoubtfulWarning):
    """A warning that withholds only a strict pass, because its author may well intend the input."""


class ErrorCollector:
    """Collects the validation errors of one variant so that they can all be reported at once.

    It also collects the ``assumptions`` that planning makes about valid input.
    """

    def __init__(self, variant: LoadedVariant) -> None:
        self._variant = variant
        self._found: list[Problem] = []
        self._count = 0
        self._faulty_nodes: set[str] = set()
        self._lines: dict[Loc, str] = {}
        self.assumptions: list[Assumption] = []
        self.directory = variant.file.parent
        """The folder to which the paths in the scenario are relative."""

    def __len__(self) -> int:
        """Return the number of validation errors, including errors that were counted but not listed."""
        return self._count

    def add(self, loc: Loc, message: str, *, key: bool = False, certain: bool = False) -> None:
        """Add a validation error for the value at ``loc`` in the scenario file, or for its key if ``key`` is
        true.

        Invalid parts of the scenario may already have been removed because of earlier errors. In that case,
        the new error is reported only if it cannot be a side effect of the removal. This requires that
        ``certain`` is true or that the section containing ``loc`` is unaffected.
        """
        self._count += 1
        if loc[:2] == ("network", "nodes"):
            self._faulty_nodes.update(map(str, loc[2:3]))
        if certain or not self._may_be_secondary(loc):
            self._found.append(self._variant.where(loc, key=key).problem(message))

    def assume(
        self, loc: Loc, code: AssumptionCode, reason: str, *, line: str = "", **parameters: str
    ) -> None:
        """Record an assumption about the value at ``loc`` in the scenario file.

        ``line`` identifies the device configuration line that the value came from, if that line is known.
        """
        file, _, number = line.rpartition(":")
        if not (file and number.isdecimal()):
            place = self._variant.where(loc)
            file, number = str(place.file), str(place.line)
        self.assumptions.append(code.assumption(file=file, line=int(number), reason=reason, **parameters))

    def scenario_line(self, loc: Loc) -> str:
        """Format a location in the scenario file as ``file:line``.

        The directory is omitted, so the result is the same on every host.
        """
        if loc not in self._lines:
            place = self._variant.where(loc)
            self._lines[loc] = f"{place.file.name}:{place.line}"
        return self._lines[loc]

    def add_all(self, loc: Loc, found: Iterable[tuple[str, str]]) -> None:
        """Add a validation error for each (key, message) pair.

        The keys are relative to the location ``loc``.
        """
        for key, message in found:
            self.add((*loc, key), message)

    def add_reported(self) -> None:
        """Count a validation error without listing it, because it was reported when the scenario file was
        loaded.
        """
        self._count += 1

    def add_unknown(self, loc: Loc, kind: str, name: str, known: Iterable[str]) -> None:
        """Add an error for an unknown name, suggesting the closest known name."""
        self._count += 1
        node, *interface = re.split("[.:]", name)
        if interface and self.may_lack_interfaces(node):
            return
        doubts = self._variant.doubts
        made_as = kind if kind in {"stream", "step", "image"} else "device"
        if doubts is None or not doubts.affects_name(made_as, name):
            self._found.append(self._variant.where(loc).problem(_unknown(kind, name, known)))

    def may_lack_interfaces(self, node: str) -> bool:
        """Return whether the entry of a node or its group has an error, which can omit its interfaces."""
        return not self._faulty_nodes.isdisjoint({node, node.rstrip(digits)})

    def _may_be_secondary(self, loc: Loc) -> bool:
        """Return whether an error at ``loc`` may be a side effect of removing invalid scenario entries."""
        doubts = self._variant.doubts
        if doubts is None:
            return False
        place = self._variant.where(loc[:2])
        written = self._variant.scenario.duration is not None
        return doubts.about(str(loc[0]), (place.line, place.column), duration_written=written)

    def scratch(self) -> ErrorCollector:
        """Return a separate collector for the same variant, for work whose errors are not reported."""
        return ErrorCollector(self._variant)

    def raise_all(self) -> None:
        """Raise ScenarioError if there were any errors."""
        if self._count:
            raise ScenarioError(tuple(self._found))


@dataclass(frozen=True, slots=True, kw_only=True)
class Names:
    """The names of all devices in a scenario, grouped by device type and listed in file order.

    ``several`` maps the name of each device definition that has a ``count`` to the names of the devices that
    it creates. ``levels`` groups the switches by their definition in the scenario file. ``vlans`` holds the
    VLAN IDs of each switch that has VLANs.
    """

    switches: tuple[str, ...]
    nodes: tuple[str, ...]
    routers: tuple[str, ...]
    several: dict[str, tuple[str, ...]] = field(default_factory=dict)
    levels: tuple[tuple[str, ...], ...] = ()
    vlans: dict[str, tuple[int, ...]] = field(default_factory=dict)
    starts: dict[str, float] = field(default_factory=dict)
    """Maps each node or router that starts after the beginning of the scenario to its start time."""
    interfaces: tuple[str, ...] = ()
    """The additional interfaces of multihomed nodes, such as n1.eth1."""
    router_interfaces: tuple[str, ...] = ()
    """The additional interfaces of routers. These are also included in ``routers``."""
    ports: dict[str, frozenset[str]] = field(default_factory=dict)
    """Maps each switch that has named ports to the names of its ports and neighbouring devices.

    The names include ports and devices that are left out of the plan.
    """

    @property
    def hosts(self) -> tuple[str, ...]:
        """The names of all hosts: first the nodes, then the routers, then the additional
        interfaces of nodes.
        """
        return self.nodes + self.routers + self.interfaces

    def canonical(self, name: str) -> str:
        """Return the plan's name for a default interface, e.g. ``n1`` for ``n1.eth0``.

        Any other name is returned unchanged.
        """
        host = name.rpartition(".")[0]
        return host if self.several.get(name) == (host,) else name

    def interfaces_of(self, host: str) -> tuple[str, ...]:
        """Return the names of a host's interfaces, starting with the interface named after the host.

        If ``host`` is itself an additional interface, such as n1.eth1, return only that interface.
        """
        others = (*self.interfaces, *self.router_interfaces)
        return (host, *(name for name in others if name.rpartition(".")[0] == host))

    @property
    def domains(self) -> tuple[str, ...]:
        """The names of all broadcast domains.

        A broadcast domain is a switch without VLANs (sw1) or one VLAN of a switch (sw1.20).
        """
        return tuple(domain for switch in self.switches for domain in self.domains_of(switch))

    def domains_of(self, switch: str) -> tuple[str, ...]:
        """Return the broadcast domains of a switch, in the order of its VLANs."""
        return tuple(domain_name(switch, vlan) for vlan in self.vlans.get(switch, (None,)))

    def expanded(self, name: str, among: tuple[str, ...]) -> tuple[str, ...]:
        """Expand a name to the devices that it refers to, e.g. ``n`` to n1, n2 and n3.

        Return an empty tuple unless all of the devices are in ``among``.
        """
        if name in among:
            return (name,)
        group = self.several.get(name, ())
        return group if group and set(group) <= set(among) else ()

    def who(
        self,
        who: tuple[str, ...],
        loc: Loc,
        errors: ErrorCollector,
        *,
        everyone: tuple[str, ...],
        if_outside: str = "",
        if_empty: str = "",
    ) -> tuple[str, ...]:
        """Resolve a list of host names, preserving order and removing duplicates.

        "all" expands to ``everyone``, and "-name" excludes a host. ``if_outside`` starts the error about
        hosts that are not in ``everyone``, and ``if_empty`` is the error about an empty selection.
        """
        before = len(errors)
        chosen: dict[str, None] = {}
        for index, word in enumerate(who):
            name = word.removeprefix("-")
            if word == "all":
                chosen.update(dict.fromkeys(everyone))
                continue
            hosts = self.expanded(name, self.hosts)
            if not hosts:
                errors.add_unknown((*loc, index), "node", name, (*self.hosts, *self.several))
            for host in hosts:
                if word.startswith("-"):
                    chosen.pop(host, None)
                else:
                    chosen[host] = None
        if if_outside and (outsiders := chosen.keys() - everyone):
            errors.add(loc, f"{if_outside} {', '.join(name for name in chosen if name in outsiders)}")
        if if_empty and not chosen and len(errors) == before:
            errors.add(loc, if_empty)
        return tuple(chosen)

    def known(self, kind: str, name: str, among: tuple[str, ...], loc: Loc, errors: ErrorCollector) -> bool:
        """Return whether the canonical form of ``name`` is in ``among``, and report an error otherwise."""
        if self.canonical(name) in among:
            return True
        if several := self.expanded(name, among):
            them = f"{', '.join(several[:3])}{', ...' * (len(several) > 3)}"
            hint = f"use {them}" if len(several) == 1 else "specify one of them"
            errors.add(loc, f"expected a single device name, but {name} expands to {them}; {hint}")
        else:
            errors.add_unknown(loc, kind, name, among)
        return False


def _unknown(kind: str, name: str, known: Iterable[str]) -> str:
    """Return the error message for an unknown name, suggesting the closest known name."""
    names = tuple(known)
    listed = f"; available: {', '.join(names)}" if 0 < len(names) <= 8 else ""
    return f'unknown {kind} "{name}"{closest(name, names) or listed or "; none are defined" * (not names)}'


def read_names(network: Network, errors: ErrorCollector) -> Names:
    """Collect the names of all devices, and report duplicates."""
    vlans: dict[str, tuple[int, ...]] = {}
    several: dict[str, tuple[str, ...]] = {}
    taken: dict[str, str] = {}

    def expand(section: str, name: str, count: int | None) -> tuple[str, ...]:
        if name in RESERVED:
            message = f'"{name}" is a reserved word; choose another name'
            errors.add(("network", section, name), message, key=True, certain=True)
        if objection := _name_error(name, count):
            errors.add(("network", section, name), objection, key=True, certain=True)
        names = (name,) if count is None else tuple(f"{name}{number}" for number in range(1, count + 1))
        if count is not None:
            several[name] = names
        for new in names:
            if new in taken:
                errors.add(
                    ("network", section, name),
                    f"the name {new} is already used by the entry {taken[new]}",
                    key=True,
                )
            taken[new] = f"{section}.{name}"
        return names

    levels: list[tuple[str, ...]] = []
    _check_size(network, errors)
    for section, name, entry in network.switch_entries():
        made = expand(section, name, entry.count)
        if not vlans.keys().isdisjoint(made):  # the VLANs of two entries cannot be planned as one switch
            errors.raise_all()
        levels.append(made)
        if entry.vlans:
            vlans.update(dict.fromkeys(made, tuple(entry.vlans)))
            ids = entry.vlans if entry.count else ()
            several.update({f"{name}.{vlan}": tuple(f"{new}.{vlan}" for new in made) for vlan in ids})
    routers = tuple(new for name in network.routers for new in expand("routers", name, None))
    nodes = [new for name, entry in network.nodes.items() for new in expand("nodes", name, entry.count)]
    interfaces = _interfaces(network, several)
    _add_split_groups(network, several)
    of_routers = _interfaces_of_routers(network, several)
    return Names(
        switches=tuple(name for level in levels for name in level),
        nodes=tuple(nodes),
        routers=routers + of_routers,
        several=several,
        levels=tuple(levels),
        vlans=vlans,
        starts=_starts(network, several, interfaces + of_routers),
        interfaces=interfaces,
        router_interfaces=of_routers,
    )


def _add_split_groups(network: Network, several: dict[str, tuple[str, ...]]) -> None:
    """Add the names of the groups whose nodes have separate entries, such as n and n.eth1."""
    groups: dict[str, list[str]] = {}
    for name, node in network.nodes.items():
        if node.member_of is None:
            continue
        groups.setdefault(node.member_of, []).append(name)
        for nic in node.nics or ():
            own = name if nic == node.default_nic else interface_name(name, nic)
            groups.setdefault(interface_name(node.member_of, nic), []).append(own)
    several.update({name: tuple(members) for name, members in groups.items()})


def _starts(
    network: Network, several: Mapping[str, tuple[str, ...]], interfaces: tuple[str, ...]
) -> dict[str, float]:
    found = {name: router.starts for name, router in network.routers.items() if router.starts is not None}
    for name, nodes in network.nodes.items():
        if nodes.starts is not None:
            found.update(dict.fromkeys(several.get(name, (name,)), nodes.starts))
    found.update(
        {
            interface: found[node]
            for interface in interfaces
            if (node := interface.rpartition(".")[0]) in found
        }
    )
    return found


def _interfaces(network: Network, several: dict[str, tuple[str, ...]]) -> tuple[str, ...]:
    """Return the names of the additional interfaces of multihomed nodes.

    All interface names are also added to the name lookup table ``several``.
    """
    found: list[str] = []
    for name, nodes in network.nodes.items():
        made = several.get(name, (name,))
        for nic in nodes.nics or ():
            if nic == nodes.default_nic:
                several.update({interface_name(new, nic): (new,) for new in made})
                several[interface_name(name, nic)] = made
            else:
                own = tuple(interface_name(new, nic) for new in made)
                found += own
                if nodes.count is not None:
                    several[interface_name(name, nic)] = own
    return tuple(found)


def _interfaces_of_routers(network: Network, several: dict[str, tuple[str, ...]]) -> tuple[str, ...]:
    """Return the names of the additional interfaces of multihomed routers.

    A router's first interface has the same name as the router. The interface names are also added to the name
    lookup table ``several``.
    """
    found: list[str] = []
    for name, router in network.routers.items():
        first, *others = router.nics or ("eth0",)
        if router.nics is not None:
            several[interface_name(name, first)] = (name,)
        found += (interface_name(name, nic) for nic in others)
    return tuple(found)


def _name_error(name: str, count: int | None) -> str:
    """Return an error message if a device name uses dots in an invalid way, or "" if the name is valid."""
    switch, vlan = split_vlan(name)
    if vlan:
        return (
            f'"{name}" is not a valid device name, because it means VLAN {vlan} of {switch}; use '
            f"{switch}-{vlan} instead"
        )
    if count is not None and "." in name:
        return (
            f'"count" cannot be used with a name that contains dots, because it would create {name}1; use a '
            "name without dots, or a separate entry for each device"
        )
    return ""


def _check_size(network: Network, errors: ErrorCollector) -> None:
    """Raise ScenarioError at once if the network is too large."""
    for section, message in (exceeded := list(find_exceeded_limits(network))):
        errors.add(("network", section), message)
    if exceeded:
        errors.raise_all()
