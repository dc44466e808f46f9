"""Locates the part of a datagram's path on which two runs diverged.

The divergence lies between the receiving host and the last switch that the datagram passed in both runs. A
datagram is known to have passed a switch in both runs if another host on that switch received the datagram in
both runs.
"""

from collections.abc import Iterable

from _mcast.plan.types.model import End
from ..explanation.network_state import NetworkState
from ..explanation.path import path_between
from ..observations.history import History
from .datagrams import UnequalRows


class PathsOfRuns:
    """Finds the network paths of datagrams in two runs that are being compared."""

    def __init__(self, left: History, right: History) -> None:
        self._plan = left.plan
        self._histories = left, right
        self._network = NetworkState(left)

    def ends(self, sender: str, host: str, at_s: float) -> tuple[End, ...]:
        """Return the egress interfaces on a datagram's path: the sender's interface and each
        switch's port.
        """
        return tuple(cable.near for cable in path_between(self._network.at(at_s), sender, host, at_s))

    def as_planned(self, ends: Iterable[End], at_s: float) -> tuple[End, ...]:
        """Return the names by which the plan's actions know the interfaces that ``ends`` returned."""
        states = self._plan.states
        renamed = dict(states[self._network.at(at_s).configure_count].planned_ends) if states else {}
        return tuple(renamed.get(end, end) for end in ends)

    def where_lost(self, one: UnequalRows, number: int) -> str:
        """Describe where on the path of a datagram the two runs diverged.

        The location is either a link or the section of the path between two devices. ``number`` is the
        sequence number of the datagram.
        """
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
            for host in self._plan.network_at(unequal.stream.sent_at(number)).hosts
            if host.switch == switch and host.name not in {unequal.sender, unequal.host}
        )
        return any(
            all(
                any(name in rows and rows[name][number] for rows in (flow.heard, flow.flooded))
                for flow in flows
            )
            for name in neighbours
        )
