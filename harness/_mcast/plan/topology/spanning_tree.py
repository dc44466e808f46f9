"""Compute the spanning tree of a network with redundant links, and its changes over time.

The model follows IEEE 802.1D-2004. The root is either specified or the first switch. All links have the same
cost, and ties go to the switch, and then the link, that appears first in the file. Each partition of a
divided network has its own tree, rooted at its first switch if it does not contain the root.

A link that leaves the tree stops forwarding immediately. A link that joins the tree starts forwarding after
``change_over_s``, or when the timers of the switches allow it. Every switch in that partition is then
notified of a topology change. Host ports do not affect the tree. This module uses no I/O or clock.

The ports of a silent link keep forwarding, and the tree opens another path when their last BPDU has expired.
The silent link is then taken down unless it carries a storm, because the model needs a single path.
"""

import math
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from _mcast.scenario.sections.switch_tree import SwitchTree
from ..resolve.device_names import chassis_of
from ..resolve.reachability import breadth_first_search
from ..types.devices import PlanLink
from ..types.native_tree import PortTimer
from .loops import find_loops
from .tree_protocol import PortId, TreeProtocol

SwitchPair = tuple[str, str]
"""The two switches that a link connects."""
_MAX_AGE_S = SwitchTree().max_age
"""The time after which a tree with a fixed convergence time detects a silent link."""


@dataclass(frozen=True, slots=True, kw_only=True)
class TreeSettings:
    """The spanning tree settings: the root switch and the delay before a link starts forwarding.

    The delay is in scenario time. If there are ``timers``, it is only the longest delay that they can cause.
    """

    root: str
    change_over_s: float
    is_root_specified: bool = True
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
    is_bypassed: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class BlockingEnd:
    """The end of a link, 0 or 1, that is the last to forward. ``until_s`` is None if it stays blocked.

    ``root`` is the switch whose timers the port uses.
    """

    side: int
    until_s: float | None
    root: str = field(compare=False)
    is_disputed: bool = False


def tree(
    switches: Sequence[str], links: Sequence[SwitchPair], up: Iterable[int], root: str
) -> frozenset[int]:
    """Compute the spanning tree and return the numbers of the forwarding links.

    ``up`` holds the numbers of the links that are up.
    """
    order = {name: place for place, name in enumerate(switches)}
    neighbours = _neighbours(switches, links, up)
    far = _distances(neighbours, root)
    chosen: set[int] = set()
    for name in switches:
        nearer = [there for there in neighbours[name] if far[there] < far[name]]
        if nearer:
            chosen.add(neighbours[name][min(nearer, key=order.__getitem__)])
    return frozenset(chosen)


def _distances(neighbours: Mapping[str, Mapping[str, int]], root: str) -> dict[str, int]:
    """Return the number of links between each switch and the root of its partition."""
    far: dict[str, int] = {}
    for start in sorted(neighbours, key=lambda name: chassis_of(name) != root):
        if start not in far:
            for name, before in breadth_first_search(start, neighbours.__getitem__).items():
                far[name] = far[before] + 1 if name != start else 0
    return far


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
        self._silent: set[tuple[int, int]] = set()
        """The link and the side of each port whose outgoing frames are lost."""
        self._expiring: dict[tuple[int, int], tuple[float, int]] = {}
        """The silent ports whose last BPDU is still valid, with its expiry time and the step's line."""
        self._bypassed: set[int] = set()
        """The silent links whose ports forward, but which another path has replaced."""
        self.hello_changes_s: dict[str, list[float]] = {}
        """The times at which each switch starts and stops receiving a root's BPDUs, if timers apply."""
        self.port_timers: dict[str, list[PortTimer]] = {name: [] for name in switches}
        """The periods in which the ports of each switch do not forward, if timers apply."""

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
        return tuple(change for change in self._select_links(at_s, line) if change.link != link)

    def set_silent(self, link: int, side: int, *, silent: bool, at_s: float, line: int) -> None:
        """Start or stop losing the frames that one end of a link sends. ``until`` yields the effects."""
        if silent:
            self._silent.add((link, side))
        else:
            self._silent.discard((link, side))
        self._follow_silence(link, side, at_s, line)

    def _follow_silence(self, link: int, side: int, at_s: float, line: int) -> None:
        delay_s = _MAX_AGE_S if (link, side) in self._silent else 0.0
        self._expiring[link, side] = round(at_s + delay_s, 9), line

    def _links_without_bpdus(self) -> set[int]:
        """Return the links on which the last BPDU of the designated port has expired."""
        expired = self._silent.difference(self._expiring)
        found = {link for link in self._up if {(link, 0), (link, 1)} <= expired}
        # Each link that drops out can change which end of another link is nearer to the root.
        while expired:
            far = _distances(_neighbours(self._switches, self._links, self._up - found), self._settings.root)
            ranks = {name: (far[name], place) for place, name in enumerate(self._switches)}
            designated = set()
            for link, side in expired:
                if ranks[self._links[link][side]] < ranks[self._links[link][1 - side]]:
                    designated.add(link)
            if designated & self._up <= found:
                break
            found |= designated & self._up
        return found

    def _select_links(self, at_s: float, line: int) -> tuple[Change, ...]:
        """Start the timers of the links that join the tree, and block the links that leave it."""
        lost = self._links_without_bpdus()  # both of their ports are designated, and therefore forward
        wanted = lost.union(tree(self._switches, self._links, self._up - lost, self._settings.root))
        stopped = sorted(self.forwarding - wanted)
        self.forwarding &= wanted
        self._waiting = {number: due for number, due in self._waiting.items() if number in wanted}
        for number in sorted(wanted - self.forwarding):
            self._waiting.setdefault(number, (round(at_s + self._settings.change_over_s, 9), line))
        return tuple(Change(at_s=at_s, line=line, link=number, forwards=False) for number in stopped)

    def waits(self, link: int) -> bool:
        """Return whether a link is up but is waiting for the spanning tree to converge before it forwards."""
        return link in self._waiting

    def until(self, at_s: float) -> Iterator[Change]:
        """Yield the spanning tree events that are due by ``at_s``, in chronological order.

        If events coincide, links start forwarding before switches are notified of the topology change.
        """
        for due_s, line in sorted(set(self._expiring.values())):
            if due_s <= at_s:
                yield from self._start_forwarding(due_s)
                self._expiring = {end: timer for end, timer in self._expiring.items() if timer[0] > due_s}
                yield from self._select_links(due_s, line)
                yield from self._open((), due_s, line)
        yield from self._start_forwarding(at_s)

    def _start_forwarding(self, at_s: float) -> Iterator[Change]:
        while due := sorted((due_s, number) for number, (due_s, _) in self._waiting.items() if due_s <= at_s):
            first_s = due[0][0]
            together = [number for due_s, number in due if due_s == first_s]
            line = 0
            for number in together:
                _, line = self._waiting.pop(number)
                yield from self._open((number,), first_s, line)
            names = self._connected_to(self._links[number][0] for number in together)
            yield Change(at_s=first_s, line=line, switches=names)

    def _open(self, ready: Sequence[int], at_s: float, line: int) -> Iterator[Change]:
        """Let the ``ready`` links forward, and update which silent links are bypassed."""
        before = self._bypassed & self.forwarding
        self.forwarding.update(ready)
        self._bypassed = self._find_bypassed(before)
        for number in sorted(self._bypassed - before):
            yield Change(at_s=at_s, line=line, link=number, is_bypassed=True)
        for number in sorted(before.union(ready) - self._bypassed):
            yield Change(at_s=at_s, line=line, link=number, forwards=True)
        if returned := before - self._bypassed:
            names = self._connected_to(self._links[number][0] for number in returned)
            yield Change(at_s=at_s, line=line, switches=names)

    def _find_bypassed(self, before: set[int]) -> set[int]:
        """Return the silent or recently silent links that close a loop in which no frame circulates."""
        doubtful = before.union(number for number, _ in self._silent) & self.forwarding
        used = self.forwarding - doubtful
        for number in sorted(doubtful, key=lambda number: (-len(self._directions(number)), number)):
            a, b = self._links[number]
            neighbours = _neighbours(self._switches, self._links, used)
            if b not in breadth_first_search(a, neighbours.__getitem__) or self._circulates(number, used):
                used.add(number)
        return self.forwarding - used

    def _directions(self, link: int) -> list[SwitchPair]:
        """Return the sender and the receiver of each direction in which a link delivers frames."""
        pair = self._links[link]
        return [(pair[side], pair[1 - side]) for side in (0, 1) if (link, side) not in self._silent]

    def _circulates(self, link: int, others: Iterable[int]) -> bool:
        """Return whether a link is unidirectional, and its frames return to their sender over ``others``."""
        if len(self._directions(link)) != 1:
            return False
        receivers: dict[str, list[str]] = {name: [] for name in self._switches}
        for other in others:
            for sender, receiver in self._directions(other):
                receivers[sender].append(receiver)
        sender, receiver = self._directions(link)[0]
        return sender in breadth_first_search(receiver, receivers.__getitem__)

    def links_in_use(self) -> list[int]:
        """Return the links that forward and are not bypassed. The silent links come last."""
        used = self.forwarding - self._bypassed
        return sorted(used, key=lambda number: (-len(self._directions(number)), number))

    def _connected_to(self, switches: Iterable[str]) -> tuple[str, ...]:
        neighbours = _neighbours(self._switches, self._links, self._up)
        found: set[str] = set()
        for switch in switches:
            if switch not in found:
                found.update(breadth_first_search(switch, neighbours.__getitem__))
        return tuple(name for name in self._switches if name in found)


def with_blocked_links(
    switches: Sequence[str], links: Sequence[PlanLink], settings: TreeSettings | None
) -> tuple[PlanLink, ...]:
    """Return the links, with every link that is up but outside the spanning tree marked as blocked."""
    if settings is None or settings.is_native:
        return tuple(links)
    forwarding = SpanningTree.from_links(switches, links, settings).forwarding
    return tuple(
        replace(link, up=False, blocked=True) if link.up and number not in forwarding else link
        for number, link in enumerate(links)
    )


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
        self._forwards_at_s: dict[PortId, float | None] = {}
        self._note_hellos(0.0)
        self._note_port_timers(0.0)

    def _note_port_timers(self, now_s: float) -> None:
        for number, ports in self._ports.items():
            link = self._plan_links[number]
            for (switch, name), port in zip((link.a, link.b), ports, strict=True):
                until_s = self._protocol.forwards_at_s.get(port)
                if until_s != self._forwards_at_s.get(port, -math.inf):
                    self._forwards_at_s[port] = until_s
                    self.port_timers[switch].append(PortTimer(port=name, since_s=now_s, until_s=until_s))

    def _note_hellos(self, now_s: float) -> None:
        for rank, name in enumerate(self._ranked):
            changes_s = self.hello_changes_s.setdefault(name, [])
            if self._protocol.receives_hellos(rank) is not (len(changes_s) % 2 == 1):
                changes_s.append(now_s)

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

    def _follow_silence(self, link: int, side: int, at_s: float, line: int) -> None:
        if link in self._ports:
            self._protocol.set_silent(self._ports[link][side], silent=(link, side) in self._silent)
            self._changed_s, self._line = at_s, line

    def waits(self, link: int) -> bool:
        return link in self._blocking

    def until(self, at_s: float) -> Iterator[Change]:
        while (now_s := min(self._changed_s, self._protocol.next_timer_s)) <= at_s and now_s < math.inf:
            self._changed_s = math.inf
            self._protocol.advance(now_s)
            self._note_hellos(now_s)
            self._note_port_timers(now_s)
            yield from self._follow_protocol(now_s)

    def _follow_protocol(self, now_s: float) -> Iterator[Change]:
        before, self._blocking = self._blocking, self._find_blocking_ends(now_s)
        for number, end in self._blocking.items():
            if before.get(number) != end:
                self.forwarding.discard(number)
                yield Change(at_s=now_s, line=self._line, link=number, blocking=end)
        ready = sorted(self._up.intersection(self._ports).difference(self._blocking, self.forwarding))
        # If max_age is too long for the forward delay, stale information can close a loop until it expires.
        silent = self._bypassed.union(number for number, _ in self._silent)
        intact = (number for number in (*self.forwarding, *ready) if number not in silent)
        loops = find_loops(self._plan_links[number] for number in intact)
        ready = [number for number in ready if self._plan_links[number] not in loops]
        yield from self._open(ready, now_s, self._line)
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
                    side=side,
                    until_s=None if last_s == math.inf else last_s,
                    root=root,
                    is_disputed=self._protocol.is_disputed(ports[side]),
                )
        return found
