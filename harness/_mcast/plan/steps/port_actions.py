"""Insert the actions of the ports that block after link-up into a timeline."""

import heapq
import math
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain

from ..topology.network import PlannedNetwork
from ..types.actions import Action, ActionKind
from ..types.port_blocking import PortBlocker, has_port_delays
from .late_start import LINK_FIRST_S


def with_port_delays(actions: Sequence[Action], network: PlannedNetwork) -> Sequence[Action]:
    """Return the actions, which must be sorted by time, together with those of the blocking ports."""
    later = (switch for action in actions for switch in action.switches)
    # An incomplete network lacks its invalid switches, and the planner is about to report their errors.
    if not network.complete or not has_port_delays(chain(network.switches, later)):
        return actions
    return tuple(_PortActions(network).merge(actions))


class _PortActions:
    def __init__(self, network: PlannedNetwork) -> None:
        self._hosts = network.hosts
        switches = (*network.switches, *(bond.device for bond in network.bonds))
        links = (*network.links, *(link for bond in network.bonds for link in bond.all_links))
        self._blocker = PortBlocker(switches, network.hosts, links, network.impaired)
        self._blocking: dict[float, list[Action]] = defaultdict(list)
        self._deadlines_s: list[float] = []

    def merge(self, actions: Iterable[Action]) -> Iterator[Action]:
        for host in self._hosts:
            if 0 < host.starts_s <= LINK_FIRST_S:  # the link came up at or before time 0
                start = Action(at_s=0.0, kind=ActionKind.LINK_UP, text="", line=0, target=host.name)
                yield from self._start(self._blocker.block_host(start, host.starts_s - LINK_FIRST_S))
        for action in actions:
            yield from self._release(action.at_s)
            yield from self._start(self._blocker.block_before(action))
            yield from self._follow((action,))
        yield from self._release(math.inf)

    def _start(self, actions: Sequence[Action]) -> Iterator[Action]:
        for action in actions:
            assert action.block is not None
            assert action.block.until_s is not None
            heapq.heappush(self._deadlines_s, action.block.until_s)
            self._blocking[action.block.until_s].append(action)
        return self._follow(actions)

    def _release(self, at_s: float) -> Iterator[Action]:
        while self._deadlines_s and self._deadlines_s[0] <= at_s:
            due = self._blocking.pop(heapq.heappop(self._deadlines_s), ())
            if running := [
                action for action in due if action.block and self._blocker.is_running(action.block)
            ]:
                yield from self._follow(self._blocker.release(running))

    def _follow(self, actions: Iterable[Action]) -> Iterator[Action]:
        return filter(None, map(self._blocker.follow, actions))
