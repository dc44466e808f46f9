"""Localisation of a delivery difference, between the host and the last point passed in both runs.

A datagram is known to have passed a switch in both runs if another host on that switch received it in both.
"""

from __future__ import annotations

from multicast_harness.analysis.comparison.datagrams import UnequalRows
from multicast_harness.analysis.explanation.network_state import NetworkState
from multicast_harness.analysis.explanation.path import path_between
from multicast_harness.analysis.observations.history import History
from multicast_harness.plan.types.model import End


class PathsOfRuns:
    """The paths of datagrams through the network of two runs."""

    def __init__(self, left: History, right: History) -> None:
        self._plan = left.plan
        self._histories = left, right
        self._scene = NetworkState(left)

    def ends(self, sender: str, host: str, at_s: float) -> tuple[End, ...]:
        """Return the link ends through which a datagram leaves the sender and each switch on its path."""
        return tuple(cable.near for cable in path_between(self._scene, sender, host, at_s))

    def where_lost(self, one: UnequalRows, number: int) -> str:
        """Describe where the runs diverged for datagram ``number``: at a link, or between two devices."""
        ends = self.ends(one.sender, one.host, one.stream.sent_at(number))
        last = max((i for i, end in enumerate(ends) if self._passed(one, number, end.device)), default=0)
        if not ends:
            return f"between {one.sender} and {one.host}"
        if last == len(ends) - 1:
            return f"the link from {ends[last].device}:{ends[last].port} to {one.host}"
        return f"between {ends[last].device} and {one.host}"

    def _passed(self, unequal: UnequalRows, number: int, switch: str) -> bool:
        flows = [history.flow(unequal.stream.number, unequal.sender) for history in self._histories]
        neighbours = (
            host.name
            for host in self._plan.hosts
            if host.switch == switch and host.name not in {unequal.sender, unequal.host}
        )
        return any(
            all(
                any(name in rows and rows[name][number] for rows in (flow.heard, flow.flooded))
                for flow in flows
            )
            for name in neighbours
        )
