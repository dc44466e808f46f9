"""Resolve port references, which name either the port (p3) or the neighbour connected to it (n1, sw2)."""

import re
from collections.abc import Collection, Iterable, Mapping
from functools import cache

from _mcast.net.protocols.dialect import Dialect, never_pruned
from _mcast.net.protocols.port_groups import RefusedGroups, StaticGroup
from _mcast.net.protocols.storm_control import PortLimit
from _mcast.scenario.group_ranges import bounds
from _mcast.scenario.sections.switches import MldSettings
from _mcast.scenario.source import closest
from _mcast.scenario.storm_control import EVERY_PORT
from ..resolve.device_names import chassis_of, owner_of
from ..resolve.names import ErrorCollector, Loc, Names
from ..settings.behaviour import NamedPorts, Settings
from ..types.devices import Port

_PLANNED_NAME = re.compile(r"\bp[0-9]+\b")


def with_labels(text: str, ports: Iterable[Port]) -> str:
    """Replace the planned port names (p3) in a description of settings with their configured names."""
    labels = {port.name: port.label for port in ports if port.label}
    return _PLANNED_NAME.sub(lambda name: labels.get(name[0], name[0]), text) if labels else text


def _index_ports(switch: str, ports: Iterable[Port], declared: Collection[str]) -> dict[str, dict[int, str]]:
    """Build an index from port references to the numbers and names of the matching switch ports.

    A reference is a port name (Gi1/0/3, p3 or sw1:p3) or the name of a neighbouring device.
    """
    owners = {switch, chassis_of(switch)}
    found: dict[str, dict[int, str]] = {}
    for port in ports:
        own = [port.label, *port.members] if port.label else []
        own += [] if port.name in declared else [port.name]
        peers = (port.peer, chassis_of(port.peer), owner_of(port.peer))
        for name in (*own, *peers, *(f"{owner}:{name}" for owner in owners for name in own)):
            found.setdefault(name, {})[port.number] = port.name
    return found


def ports_named_in(
    switch: str,
    ports: tuple[Port, ...],
    settings: Settings,
    loc: Loc,
    names: Names,
    errors: ErrorCollector,
    *,
    complete: bool,
) -> NamedPorts:
    """Resolve the port references in the switch settings at ``loc``.

    The name of one of the switch's ports or neighbours that matches no port in ``ports`` selects nothing. See
    :func:`named_ports` for the other arguments.
    """
    declared = names.ports.get(chassis_of(switch), ())
    index = cache(lambda: _index_ports(switch, ports, declared))

    def named(written: tuple[str, ...] | None, *keys: str) -> tuple[str, ...] | None:
        if written is None:
            return None
        collector = errors if complete else None
        return _look_up(switch, ports, written, (*loc, *keys), collector, index(), names.several, declared)

    storm = None if isinstance(settings, MldSettings) else settings.storm_control
    static = settings.static_groups
    refused = settings.refused_groups
    for key, groups in (("static_groups", static), ("refused_groups", refused)):
        _check_groups(map(str, groups or ()), settings, (*loc, key), errors)
    return NamedPorts(
        router_ports=named(settings.router_ports, "router_ports"),
        fast_leave_ports=named(settings.fast_leave_ports, "fast_leave_ports"),
        no_unregistered_ports=named(settings.no_unregistered_ports, "no_unregistered_ports"),
        storm_control=None
        if storm is None
        else tuple(
            PortLimit(port=port, rate_per_s=rate)
            for name, rate in storm.items()
            for port in (
                [candidate.name for candidate in ports]
                if name == EVERY_PORT
                else named((name,), "storm_control") or ()
            )
        ),
        static_groups=None
        if static is None
        else tuple(
            StaticGroup(group=group, port=port)
            for group, written in static.items()
            for port in named(written, "static_groups", str(group)) or ()
        ),
        refused_groups=None
        if refused is None
        else tuple(
            RefusedGroups(first=bounds(groups)[0], last=bounds(groups)[1], port=port)
            for groups, written in refused.items()
            for port in named(written, "refused_groups", groups) or ()
        ),
    )


def _check_groups(groups: Iterable[str], settings: Settings, loc: Loc, errors: ErrorCollector) -> None:
    """Check that each group address in a switch's settings suits the protocol (IGMP or MLD) and can be
    joined.
    """
    dialect = Dialect.MLD if isinstance(settings, MldSettings) else Dialect.IGMP
    for text in groups:
        first, last = bounds(text)
        if Dialect.of(first) is not dialect:
            where = (
                'move it out of "mld"' if dialect is Dialect.MLD else f'move it to "mld: {{{loc[-1]}: ...}}"'
            )
            errors.add((*loc, text), f"{text} is an IPv{first.version} group; {where}")
        elif never_pruned(first) and never_pruned(last):
            errors.add(
                (*loc, text), f"{text} is always flooded to every port, so it cannot have member ports"
            )


def named_ports(
    switch: str,
    ports: tuple[Port, ...],
    written: tuple[str, ...] | None,
    loc: Loc,
    errors: ErrorCollector,
    *,
    several: Mapping[str, tuple[str, ...]],
    complete: bool,
) -> tuple[str, ...] | None:
    """Resolve a list of port names (p3, Gi1/0/3) and neighbour names (n1, sw2) to switch ports.

    ``several`` maps the name of each definition with a ``count`` to the devices that the definition creates.
    Such a name selects the ports connected to all of those devices. Unknown names are reported only if the
    network is ``complete``, because an unknown name may otherwise be a consequence of other errors.
    """
    if written is None:
        return None
    index = _index_ports(switch, ports, {port.label for port in ports})
    return _look_up(switch, ports, written, loc, errors if complete else None, index, several, ())


def _look_up(
    switch: str,
    ports: tuple[Port, ...],
    written: tuple[str, ...],
    loc: Loc,
    errors: ErrorCollector | None,
    index: Mapping[str, Mapping[int, str]],
    several: Mapping[str, tuple[str, ...]],
    declared: Collection[str],
) -> tuple[str, ...]:
    found: dict[int, str] = {}
    for position, name in enumerate(written):
        meant = (name, *several.get(name, ()))
        for each in meant:
            found.update(index.get(each, {}))
        local = name.removeprefix(f"{chassis_of(switch)}:")
        if errors is not None and not any(each in index or each in declared for each in (*meant, local)):
            there = ", ".join(f"{port.label or port.name} ({port.peer})" for port in ports[:12])
            hint = closest(name, sorted(declared)) or f"; available: {there}"
            errors.add((*loc, position), f'{switch} has no port or neighbour named "{name}"{hint}')
    return tuple(name for _, name in sorted(found.items()))
