"""Resolve the links in a scenario file and assign port numbers to their ends."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from itertools import cycle, pairwise, product
from typing import assert_never

from _mcast.scenario.sections import network as written
from _mcast.scenario.sections.switches import MAX_PORTS
from ..resolve.device_names import chassis_of
from ..resolve.names import ErrorCollector, Loc, Names
from ..resolve.reachability import adjacency_lists, breadth_first_search
from .vlans import VlanLink, report_unknown_switch, resolve_vlan_links

Place = tuple[str, int | None]
"""The point at which a link attaches to a switch, as a (name, port number) pair.

The name is a switch (sw1) or one of its VLANs (sw1.20). The port number is None unless the scenario file
specifies it.
"""

_PORT = re.compile(r"p([1-9][0-9]{0,3})")


@dataclass(frozen=True, slots=True, kw_only=True)
class PortRequest:
    """A request to allocate a port on ``switch``.

    ``wanted`` is the requested port number, or None for any free port. For a host port, ``domain`` is the
    port's broadcast domain: the switch or one of its VLANs.
    """

    switch: str
    domain: str
    wanted: int | None
    peer: str
    loc: Loc


@dataclass(frozen=True, slots=True, kw_only=True)
class Link:
    """A link between two switches, before port numbers are assigned.

    ``lanes`` lists the VLANs that the link carries, each as a pair of broadcast domains.
    """

    a: Place
    b: Place
    lanes: tuple[VlanLink, ...]
    mtu: tuple[int, int] | None
    up: bool
    loc: Loc


def read_end(text: str, names: Names, loc: Loc, errors: ErrorCollector) -> tuple[Place, ...]:
    """Resolve the name of a link end to (switch, port number) pairs.

    The name may be a switch (``sw1``), a VLAN (``sw1.20``), a port (``sw1:p7``) or an entry that defines
    several switches (``sw``). Return an empty tuple on error.
    """
    name, colon, port = text.partition(":")
    switches = names.expanded(name, names.switches) or names.expanded(name, names.domains)
    match = _PORT.fullmatch(port)
    if not switches:
        groups = [several for several, made in names.several.items() if set(made) <= set(names.switches)]
        report_unknown_switch(name, names, loc, errors, others=groups)
    elif colon and match is None:
        errors.add(
            loc, f'"{text}" is not a valid port; the ports of {name} are named {name}:p1, {name}:p2 and so on'
        )
    elif colon and len(switches) > 1:
        errors.add(
            loc,
            f'"{text}" is ambiguous because {name} expands to {len(switches)} switches; specify one switch, '
            f"such as {switches[0]}:{port}",
        )
    else:
        return tuple((switch, int(match[1]) if match else None) for switch in switches)
    return ()


def check_single_attachment(name: str, entry: written.Nodes, loc: Loc, errors: ErrorCollector) -> None:
    """Report an error if a node definition without a ``count`` lists several switches for its
    only interface.
    """
    if entry.count is None and entry.member_of is None and len(set(entry.on)) > 1:
        message = (
            f'{name} has only one interface but lists several switches; set "count: {len(entry.on)}" for one '
            f'host per switch, or use "nics: {{eth0: {{on: {entry.on[0]}}}, ...}}" for one interface per '
            "switch"
        )
        errors.add((*loc, "on"), message, certain=True)


def number_ports(requests: tuple[PortRequest, ...], errors: ErrorCollector) -> tuple[int, ...]:
    """Assign a port number to each port request.

    A request that specifies no number gets the lowest free number on its switch.
    """
    holders: dict[tuple[str, int], PortRequest] = {}
    for request in requests:
        if request.wanted is not None:
            holder = holders.setdefault((request.switch, request.wanted), request)
            if holder is not request:
                port = f"{request.switch}:p{request.wanted}"
                both = f"to both {holder.peer} and {request.peer}" if holder.peer != request.peer else "twice"
                errors.add(request.loc, f"the port {port} is assigned {both}")
    following: dict[str, int] = {}
    numbers: list[int] = []
    for request in requests:
        if request.wanted is not None:
            numbers.append(request.wanted)
            continue
        number = following.get(request.switch, 1)
        while (request.switch, number) in holders:
            number += 1
        following[request.switch] = number + 1
        numbers.append(number)
    for switch in [switch for switch, number in following.items() if number > MAX_PORTS + 1]:
        loc = next(request.loc for request in requests if request.switch == switch)
        ports = following[switch] - 1
        errors.add(loc, f"{switch} has {ports} links, but a switch can have at most {MAX_PORTS} ports")
        errors.raise_all()  # planning so many hosts would take long
    return tuple(numbers)


def read_links(links: written.Links, names: Names, errors: ErrorCollector) -> tuple[Link, ...]:
    """Resolve the links between switches."""
    loc: Loc = ("network", "links")
    if isinstance(links, written.Layout):
        made = (
            ((a, b), resolve_vlan_links((a, b), None, None, names, loc, errors))
            for a, b in laid_out(links, names)
        )
        return tuple(
            Link(a=(a, None), b=(b, None), lanes=carried, mtu=None, up=True, loc=loc)
            for (a, b), carried in made
            if carried
        )
    found: list[Link] = []
    for index, link in enumerate(links):
        read = _read_link(link, names, (*loc, index), errors)
        if read is not None:
            found.append(read)
    return tuple(found)


def laid_out(layout: written.Layout, names: Names) -> Iterator[tuple[str, str]]:
    """Yield the pairs of switches that a predefined topology, such as a chain, connects.

    The upstream switch comes first in each pair.
    """
    first, others = names.switches[:1], names.switches[1:]
    match layout:
        case written.Layout.CHAIN:
            yield from pairwise(names.switches)
        case written.Layout.STAR:
            yield from product(first, others)
        case written.Layout.TREE:
            for above, level in pairwise(names.levels):
                yield from zip(cycle(above), level, strict=False)
        case _:
            assert_never(layout)


def _read_link(
    link: written.Link | tuple[str, ...], names: Names, loc: Loc, errors: ErrorCollector
) -> Link | None:
    full = link if isinstance(link, written.Link) else None
    pair = link.between if isinstance(link, written.Link) else link
    ends_loc: Loc = loc if full is None else (*loc, "between")
    ends: list[Place] = []
    for index, text in enumerate(pair):
        places = read_end(text, names, (*ends_loc, index), errors)
        if len(places) > 1:
            errors.add(
                (*ends_loc, index),
                f'"{text}" expands to {len(places)} switches, but each end of a link must be a single switch',
            )
        ends += places[:1]
    if len(ends) != 2:
        return None
    if ends[0][0] == ends[1][0]:
        errors.add(loc, f"{ends[0][0]} is linked to itself")
        return None
    full = full or written.Link(between=pair)
    carried = resolve_vlan_links((ends[0][0], ends[1][0]), full.vlan, full.vlans, names, loc, errors)
    if not carried:
        return None
    a, b = ((chassis_of(name), wanted) for name, wanted in ends)
    return Link(a=a, b=b, lanes=carried, mtu=full.mtu, up=full.state == "up", loc=loc)


def path(cables: Iterable[tuple[str, str]], start: str, goal: str) -> tuple[str, ...]:
    """Return the switches on the path from ``start`` to ``goal``, or an empty tuple if there is no path."""
    before = breadth_first_search(start, adjacency_lists(cables).__getitem__)
    if goal not in before:
        return ()
    found = [goal]
    while found[-1] != start:
        found.append(before[found[-1]])
    return tuple(reversed(found))


def describe_loop(ring: tuple[str, ...]) -> str:
    """Describe a loop of switches and how to remove it."""
    if len(ring) == 1:
        return f'two ports of {ring[0]} are connected, which forms a loop; set "spanning_tree: on"'
    if len(ring) == 2:
        return (
            f"{ring[0]} and {ring[1]} are connected twice, which forms a loop without a spanning tree; set "
            '"spanning_tree: on" to block one of the two links'
        )
    return (
        f"{', '.join(ring)} form a loop without a spanning tree; "
        'take one link down, or set "spanning_tree: on"'
    )
