"""Bound the broadcast storms in the loops that no spanning tree blocks.

Every loop contains one link with a rate limit and a short queue. A circulating frame crosses that link in
each round, so the limit bounds both the frame rate and the number of frames in the lab. Such a slow storm
cannot saturate the links to the hosts, so the loss on those links is planned instead.
"""

from collections.abc import Iterable, Iterator, Sequence

from _mcast.assumptions import AssumptionCode
from ..resolve.device_names import chassis_of
from ..resolve.names import ErrorCollector, Loc
from ..resolve.reachability import adjacency_lists, breadth_first_search
from ..settings.firewall import PlanWarning
from ..topology.cables import describe_loop
from ..topology.links import Cable, Impairments, describe_link, host_cables, link_cable
from ..topology.loops import find_loops
from ..topology.network import PlannedNetwork
from ..types.actions import ActionKind, Storm
from ..types.devices import End, PlanLink
from ..types.impairment import Impairment
from .changes import Change

_RATE_BIT_S = 16_000.0
"""The rate of a storm in each direction in real time, which is at most 48 frames per second."""
_QUEUE_BYTES = 10_000
"""The smallest round queue size that holds a jumbo frame."""
_OVERLOAD = Impairment(loss=0.5)
"""The loss on a port that receives a storm from both directions of a loop, which is twice its capacity."""


class LoopSteps:
    """Tracks the loops of a network as its links go down and come up. Calls must be chronological."""

    def __init__(self, network: PlannedNetwork, impairments: Impairments, errors: ErrorCollector) -> None:
        self._network = network
        self._impairments = impairments
        self._errors = errors
        self._links: dict[Cable, PlanLink] = {}
        for link in network.links if network.tree is None else ():
            self._links[link_cable(link)] = self._links[link_cable(link)[::-1]] = link
        self._up = dict.fromkeys(link for link in self._links.values() if link.up)
        """The links that are up, in the order in which they came up."""
        self._loops: dict[PlanLink, tuple[str, ...]] = {}
        self._overloaded: list[End] = []
        self._limit = Impairment()
        self._reported: set[tuple[Loc, tuple[str, ...]]] = set()
        self.warnings: list[PlanWarning] = []

    def use_network(self, network: PlannedNetwork, impairments: Impairments) -> None:
        """Continue in another state of the network. The links of all states must be known from the start."""
        self._network = network
        self._impairments = impairments

    def start(self, speed: float) -> None:
        """Choose the rate limit for a scenario's speed."""
        self._limit = Impairment(rate_bit_s=_RATE_BIT_S / max(1.0, speed), queue_bytes=_QUEUE_BYTES)

    def set_lanes(self, lanes: Iterable[Cable], loc: Loc, *, up: bool) -> list[Change]:
        """Bring links up or down, and return the changes that start or end storms.

        The changes must precede a link that comes up, and follow a link that goes down.
        """
        links = [self._links[lane] for lane in lanes if lane in self._links]
        if not links:
            return []
        for link in links:
            if up:
                self._up.setdefault(link)
            else:
                self._up.pop(link, None)
        return self._update_loops(loc)

    def set_tree(self, links: Sequence[PlanLink], loc: Loc) -> list[Change]:
        """Replace the links that a spanning tree uses, and return the changes that start or end storms.

        Only unidirectional links can close a loop, and they must come last.
        """
        # A repaired link keeps its limit until the tree has blocked the other path.
        self._up = dict.fromkeys(sorted(links, key=lambda link: link in self._loops))
        return self._update_loops(loc)

    def _one_way_link(self, link: PlanLink) -> str:
        """Return the name of a link that closes a loop despite a spanning tree, or an empty string."""
        has_tree = self._network.tree is not None
        return describe_link((link_cable(link),), self._network.labels()) if has_tree else ""

    def _update_loops(self, loc: Loc) -> list[Change]:
        before, self._loops = self._loops, find_loops(self._up)
        changes = []
        for link, ring in self._loops.items():
            if link not in before:
                self._report(link, ring, loc)
            if before.get(link) != ring:
                changes.append(self._change(link, ring, is_active=True))
        for link, ring in before.items():
            if link not in self._loops:
                changes.append(self._change(link, ring, is_active=False))
        return [*changes, *self._update_overload()] if before or self._loops else []

    def _update_overload(self) -> Iterator[Change]:
        """Yield the changes to the loss on the host ports of the switches that a storm reaches."""
        neighbours = adjacency_lists((link.a[0], link.b[0]) for link in self._up)
        reached: set[str] = set()
        for ring in self._loops.values():
            reached.update(breadth_first_search(ring[0], neighbours.__getitem__))
        before, self._overloaded = self._overloaded, []
        for _, port in host_cables(self._network.hosts, self._network.bonds):
            if port.device in reached:
                self._overloaded.append(port)
        for ports, others, loss, text in (
            (self._overloaded, set(before), _OVERLOAD, f"overloads the host ports ({_OVERLOAD})"),
            (before, set(self._overloaded), None, "no longer overloads the host ports"),
        ):
            if changed := tuple(port for port in ports if port not in others):
                impaired = self._impairments.set_storm(changed, loss)
                yield Change(kind=ActionKind.IMPAIR, text=f"loop: the storm {text}", impaired=impaired)

    def _change(self, link: PlanLink, ring: Sequence[str], *, is_active: bool) -> Change:
        cable = link_cable(link)
        name = describe_link((cable,), self._network.labels())
        text = (
            f"loop: {name} is limited to {self._limit}"
            if is_active
            else f"loop: {name} is no longer in a loop"
        )
        return Change(
            kind=ActionKind.IMPAIR,
            text=text,
            impaired=self._impairments.set_storm(cable, self._limit if is_active else None),
            storm=Storm(switches=tuple(ring), is_active=is_active, one_way_link=self._one_way_link(link)),
        )

    def _report(self, link: PlanLink, ring: tuple[str, ...], loc: Loc) -> None:
        switches = tuple(map(chassis_of, ring))
        if (loc, switches) in self._reported:  # report a loop once, not once per VLAN
            return
        self._reported.add((loc, switches))
        problem = describe_loop(ring)
        if name := self._one_way_link(link):
            problem = (
                f"{', '.join(ring)} form a loop, because STP opens a blocked port when the link "
                f"{name} loses its BPDUs in only one direction"
            )
        if self._network.storm_free.intersection(switches):
            self._errors.add(loc, problem)
            return
        self.warnings.append((loc, f"a broadcast storm will occur: {problem}"))
        reason = (
            f"one link of the loop limits the storm ({self._limit}), and the host ports drop half of their "
            "frames instead of being saturated; a real storm can also overload the switches and hosts"
        )
        self._errors.assume(loc, AssumptionCode.BOUNDED_STORM, reason)
