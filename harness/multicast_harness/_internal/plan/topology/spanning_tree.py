"""Compute the spanning tree of a network with redundant links, and its changes over time.

The model follows IEEE 802.1D-2004. The root is either specified or the first switch. All links have the same
cost, and ties go to the switch, and then the link, that appears first in the file. Each partition of a
divided network has its own tree, rooted at its first switch if it does not contain the root.

A link that leaves the tree stops forwarding immediately. A link that joins the tree starts forwarding after
``change_over_s``, or when the timers of the switches allow it. Every switch in that partition is then
notified of a topology change. Host ports do not affect the tree. This module uses no I/O or clock.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from multicast_harness._internal.plan.resolve.device_names import chassis_of
from multicast_harness._internal.plan.resolve.reachability import breadth_first_search
from multicast_harness._internal.plan.topology.loops import find_loops
from multicast_harness._internal.plan.topology.tree_protocol import PortId, TreeProtocol
from multicast_harness._internal.plan.types.devices import PlanLink
from multicast_harness._internal.scenario.sections.switch_tree import SwitchTree

SwitchPair = tuple[str, str]
"""The two switches that a link connects."""


@dataclass(frozen=True, slots=True, kw_only=True)
class TreeSettings:
    """The spanning tree settings: the root switch and the delay before a link starts forwarding.

    The delay is in scenario time. If there are ``timers``, it is only the longest delay that they can cause.
    """

    root: str
    change_over_s: float
    is_native: bool = False
    """Whether the switches of a lab run the protocol themselves, so that the plan blocks no link."""
    timers: Mapping[str, SwitchTree] = field(default_factory=dict)
    """The settings of every physical switch, if they determine the convergence time."""
    edge_ports: frozenset[tuple[str, str]] = frozenset()
    """The ports that forward as soon as their link is up, although they lead to another switch."""
    host_links: frozenset[tuple[str, str]] = frozenset()
    """Both ends of each link to a bridge that is not part of the tree."""

    def starts_at(self, switch: str) -> bool:
        """Return whether ``switch`` is the root switch or one of its VLANs."""
        return chassis_of(switch) == self.root


@dataclass(frozen=True, slots=True, kw_only=True)
class Change:
    """A spanning tree event at the time ``at_s``.

    If ``link`` is set, the link with that number starts or stops forwarding. If ``link`` is None, the
    switches in ``switches`` are notified of a topology change. ``line`` is the scenario file line of the step
    that caused the event.
    """

    at_s: float
    line: int
    link: int | None = None
    forwards: bool = False
    switches: tuple[str, ...] = ()
    blocking: BlockingEnd | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class BlockingEnd:
    """The end of a link, 0 or 1, that is the last to forward. ``until_s`` is None for an alternate port.

    ``root`` is the switch whose timers the port uses.
    """

    side: int
    until_s: float | None
    root: str = field(compare=False)


def tree(
    switches: Sequence[str], links: Sequence[SwitchPair], up: Iterable[int], root: str
) -> frozenset[int]:
    """Compute the spanning tree and return the numbers of the forwarding links.

    ``up`` holds the numbers of the links that are up.
    """
    order = {name: place for place, name in enumerate(switches)}
    neighbours = _neighbours(switches, links, up)
    far: dict[str, int] = {}
    chosen: set[int] = set()
    for start in sorted(switches, key=lambda name: (chassis_of(name) != root, order[name])):
        if start not in far:
            for name, before in breadth_first_search(start, neighbours.__getitem__).items():
                far[name] = far[before] + 1 if name != start else 0
    for name in switches:
        nearer = [there for there in neighbours[name] if far[there] < far[name]]
        if nearer:
            chosen.add(neighbours[name][min(nearer, key=order.__getitem__)])
    return frozenset(chosen)


def _neighbours(
    switches: Sequence[str], links: Sequence[SwitchPair], up: Iterable[int]
) -> Mapping[str, Mapping[str, int]]:
    """Return the adjacency map of the switches.

    For each switch, the result maps each neighbour to the lowest-numbered link that connects the two
    switches.
    """
    found: dict[str, dict[str, int]] = {name: {} for name in switches}
    for number in sorted(up):
        a, b = links[number]
        found[a].setdefault(b, number)
        found[b].setdefault(a, number)
    return found


class SpanningTree:
    """Tracks the spanning tree as links go down and come up.

    Call ``switch`` for each link change in chronological order. Between link changes, call ``until`` to
    collect the delayed events.
    """

    def __init__(
        self,
        switches: Sequence[str],
        links: Sequence[SwitchPair],
        up: Iterable[int],
        settings: TreeSettings,
    ) -> None:
        self._switches = tuple(switches)
        self._links = tuple(links)
        self._settings = settings
        self._up = set(up)
        self.forwarding: set[int] = set(tree(self._switches, self._links, self._up, settings.root))
        self._waiting: dict[int, tuple[float, int]] = {}

    @staticmethod
    def from_links(
        switches: Sequence[str], links: Sequence[PlanLink], settings: TreeSettings
    ) -> SpanningTree:
        """Return the converged tree of a network. A link that is marked as blocked counts as up."""
        up = [number for number, link in enumerate(links) if link.up or link.blocked]
        if settings.timers:
            return _TimedTree(switches, links, up, settings)
        return SpanningTree(switches, [(link.a[0], link.b[0]) for link in links], up, settings)

    def reconfigure(self, settings: TreeSettings) -> None:
        """Replace the timers and the edge ports."""
        self._settings = settings

    def switch(self, link: int, *, up: bool, at_s: float, line: int) -> tuple[Change, ...]:
        """Bring a link up or down, and return the spanning tree's immediate changes to other links."""
        if up:
            self._up.add(link)
        else:
            self._up.discard(link)
        wanted = tree(self._switches, self._links, self._up, self._settings.root)
        stopped = sorted(self.forwarding - wanted)
        self.forwarding &= wanted
        self._waiting = {number: due for number, due in self._waiting.items() if number in wanted}
        for number in sorted(wanted - self.forwarding):
            self._waiting.setdefault(number, (round(at_s + self._settings.change_over_s, 9), line))
        return tuple(
            Change(at_s=at_s, line=line, link=number, forwards=False) for number in stopped if number != link
        )

    def waits(self, link: int) -> bool:
        """Return whether a link is up but is waiting for the spanning tree to converge before it forwards."""
        return link in self._waiting

    def until(self, at_s: float) -> Iterator[Change]:
        """Yield the spanning tree events that are due by ``at_s``, in chronological order.

        If events coincide, links start forwarding before switches are notified of the topology change.
        """
        while due := sorted((due_s, number) for number, (due_s, _) in self._waiting.items() if due_s <= at_s):
            first_s = due[0][0]
            together = [number for due_s, number in due if due_s == first_s]
            line = 0
            for number in together:
                _, line = self._waiting.pop(number)
                self.forwarding.add(number)
                yield Change(at_s=first_s, line=line, link=number, forwards=True)
            names = self._connected_to(self._links[number][0] for number in together)
            yield Change(at_s=first_s, line=line, switches=names)

    def _connected_to(self, switches: Iterable[str]) -> tuple[str, ...]:
        neighbours = _neighbours(self._switches, self._links, self._up)
        found: set[str] = set()
        for switch in switches:
            if switch not in found:
                found.update(breadth_first_search(switch, neighbours.__getitem__))
        return tuple(name for name in self._switches if name in found)


class _TimedTree(SpanningTree):
    """A spanning tree that converges as the protocols and timers of its switches determine.

    ``switch`` only records a link change, and ``until`` yields its effects. All links of one timeline step
    therefore change together. Ties between parallel links go to the lowest port number at the end that is
    nearer to the root.
    """

    def __init__(
        self, switches: Sequence[str], links: Sequence[PlanLink], up: Iterable[int], settings: TreeSettings
    ) -> None:
        super().__init__(switches, [(link.a[0], link.b[0]) for link in links], up, settings)
        self._plan_links = links
        self._ranked = sorted(switches, key=lambda name: not settings.starts_at(name))
        ranks = {name: rank for rank, name in enumerate(self._ranked)}
        self._ports: dict[int, tuple[PortId, PortId]] = {}
        self._port_ids: dict[tuple[str, str], PortId] = {}
        for number, link in enumerate(links):
            a, b = (PortId(ranks[switch], int(port.removeprefix("p"))) for switch, port in (link.a, link.b))
            if link.a not in settings.host_links and a.bridge != b.bridge:
                self._ports[number] = a, b
            self._port_ids |= {link.a: a, link.b: b}
        self._protocol = TreeProtocol(
            self._timers(),
            [ports for number, ports in self._ports.items() if number in self._up],
            self._edge_ports(),
        )
        self._changed_s = math.inf
        self._line = 0
        self._forwarding_ports = set(self._protocol.forwards_at_s)
        self._blocking = self._find_blocking_ends(0.0)
        self.forwarding = {number for number, link in enumerate(links) if link.a in settings.host_links}
        self.forwarding.update(self._up.intersection(self._ports).difference(self._blocking))

    def _timers(self) -> list[SwitchTree]:
        return [self._settings.timers[chassis_of(name)] for name in self._ranked]

    def _edge_ports(self) -> set[PortId]:
        return {port for end, port in self._port_ids.items() if end in self._settings.edge_ports}

    def reconfigure(self, settings: TreeSettings) -> None:
        super().reconfigure(settings)
        self._protocol.reconfigure(self._timers(), self._edge_ports())

    def switch(self, link: int, *, up: bool, at_s: float, line: int) -> tuple[Change, ...]:
        if up:
            self._up.add(link)
        else:
            self._up.discard(link)
            self.forwarding.discard(link)
            self._blocking.pop(link, None)
        if link in self._ports:
            self._protocol.set_link(self._ports[link], up=up)
            self._changed_s, self._line = at_s, line
        return ()

    def waits(self, link: int) -> bool:
        return link in self._blocking

    def until(self, at_s: float) -> Iterator[Change]:
        while (now_s := min(self._changed_s, self._protocol.next_timer_s)) <= at_s and now_s < math.inf:
            self._changed_s = math.inf
            self._protocol.advance(now_s)
            yield from self._follow_protocol(now_s)

    def _follow_protocol(self, now_s: float) -> Iterator[Change]:
        before, self._blocking = self._blocking, self._find_blocking_ends(now_s)
        for number, end in self._blocking.items():
            if before.get(number) != end:
                self.forwarding.discard(number)
                yield Change(at_s=now_s, line=self._line, link=number, blocking=end)
        ready = sorted(self._up.intersection(self._ports).difference(self._blocking, self.forwarding))
        # If max_age is too long for the forward delay, stale information can close a loop until it expires.
        loops = find_loops(self._plan_links[number] for number in (*self.forwarding, *ready))
        for number in ready:
            if self._plan_links[number] not in loops:
                self.forwarding.add(number)
                yield Change(at_s=now_s, line=self._line, link=number, forwards=True)
        ports = {port for port, due_s in self._protocol.forwards_at_s.items() if due_s <= now_s}
        if started := ports - self._forwarding_ports:
            names = self._connected_to(self._ranked[port.bridge] for port in started)
            yield Change(at_s=now_s, line=self._line, switches=names)
        self._forwarding_ports = ports

    def _find_blocking_ends(self, now_s: float) -> dict[int, BlockingEnd]:
        found = {}
        for number, ports in self._ports.items():
            due_s = [self._protocol.forwards_at_s.get(port, math.inf) for port in ports]
            if number in self._up and (last_s := max(due_s)) > now_s:
                side = due_s.index(last_s)
                root = self._ranked[self._protocol.root_of(ports[side].bridge)]
                found[number] = BlockingEnd(
                    side=side, until_s=None if last_s == math.inf else last_s, root=root
                )
        return found
