"""The vote counting of one corosync node, with the behaviour of corosync 3.1.7.

Each node keeps its own table of members. When a ring forms, it removes the nodes that have left, and adds the
others as their node info arrives. It counts the votes again after each change to the table.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, replace

from _mcast.net.wire.quorum import NO_RING, NodeInfo, Ring
from .config import QuorumConfig


@dataclass(slots=True)
class _Member:
    votes: int
    expected_votes: int


class VoteQuorum:
    """The quorum state of the node with the ID ``node``. The caller distributes the node info."""

    def __init__(self, node: int, config: QuorumConfig) -> None:
        self.is_quorate = False
        self.has_device_vote = False
        self.due_s = math.inf
        """The end of the last_man_standing window, when ``tick`` must be called."""
        self._node = node
        self._config = config
        self._own = _Member(config.votes[config.node_ids.index(node)], config.initial_expected_votes)
        self._members = {node: self._own}
        self._last_info: dict[int, tuple[bool, bool, bool]] = {}
        """The flags in each node's last message."""
        self._claims_quorum = False
        """The quorate flag that this node advertises.

        As in corosync, the flag is overwritten when the node receives one of its own messages.
        """
        self._device_votes = config.device_votes
        self._needed = 0
        self._is_waiting = config.waits_for_all
        self._may_shrink = config.last_man_standing
        self._ring: tuple[int, ...] = ()
        self._previous_ring: tuple[int, ...] = ()
        self._extremes: dict[str, int] = {}
        """The lowest and the highest node ID of the last membership that had a majority."""
        self._recount()

    @property
    def votes(self) -> int:
        """The votes of the members, including the device's votes if this node has them."""
        return self._member_votes() + (self._device_votes if self.has_device_vote else 0)

    @property
    def expected_votes(self) -> int:
        """The highest expected votes of any member."""
        return max((member.expected_votes for member in self._members.values()), default=0)

    def info(self, *, synchronised: Ring = NO_RING, leaving: bool = False) -> NodeInfo:
        """Return this node's current node info."""
        return NodeInfo(
            votes=self._own.votes,
            expected_votes=self._own.expected_votes,
            device_votes=self._device_votes,
            quorate=self._claims_quorum,
            waiting=self._is_waiting,
            leaving=leaving,
            has_device_vote=self.has_device_vote,
            synchronised=synchronised,
        )

    def begin_ring(self, members: tuple[int, ...], now: float) -> None:
        """Begin the synchronisation of a new ring."""
        left = set(self._ring).difference(members)
        for node in left:
            self._members.pop(node, None)
        has_tie_breaker = self._config.tie_breaker is not None and self._has_extreme("lowest")
        if self._may_shrink and (
            (left and len(members) >= self._needed) or (has_tie_breaker and len(members) <= self._needed)
        ):
            self.due_s = now + self._config.last_man_standing_window_s
        self._previous_ring, self._ring = self._ring, members

    def finish_ring(self) -> None:
        """End the synchronisation of a ring."""
        self._recount()

    def receive(self, sender: int, info: NodeInfo) -> None:
        """Process the node info of a ring member, which may be this node."""
        state = (info.quorate, info.waiting, info.has_device_vote)
        known = self._members.get(sender)
        before = None if known is None else (known.votes, known.expected_votes, self._last_info.get(sender))
        self._last_info[sender] = state
        member = self._members.setdefault(sender, self._own if sender == self._node else _Member(0, 0))
        member.votes = info.votes
        if sender == self._node:
            self._claims_quorum = info.quorate
        if info.leaving:
            del self._members[sender]
        adopts = info.quorate and not self.is_quorate
        if adopts:
            self._own.expected_votes = info.expected_votes
        is_trusted = info.quorate or self._config.allow_downscale
        member.expected_votes = info.expected_votes if is_trusted else self._own.expected_votes
        if info.votes > 1:
            self._may_shrink, self.due_s = False, math.inf
        if sender == self._node or info.leaving or before != (member.votes, member.expected_votes, state):
            self._recount(may_decrease=adopts or info.leaving, shrinks=info.leaving)
        if self._claims_quorum if sender == self._node else info.quorate:
            self._is_waiting = False
        self._learn_device_votes(info)

    def reload(self, config: QuorumConfig) -> None:
        """Apply a reloaded configuration. The caller then distributes the node info.

        Corosync reads the node list, two_node, the expected votes and the quorum device again, and keeps the
        other options until it restarts (``votequorum_readconfig`` in exec/votequorum.c). Unless
        wait_for_all was set explicitly, it follows two_node.
        """
        self._config = replace(
            self._config,
            node_ids=config.node_ids,
            votes=config.votes,
            expected_votes=config.expected_votes,
            two_node=config.two_node,
            device=config.device,
        )
        self._is_waiting = self._is_waiting and self._config.waits_for_all
        if self._node in config.node_ids:
            self._own.votes = config.votes[config.node_ids.index(self._node)]
        self._device_votes = config.device_votes
        for member in self._members.values():
            member.expected_votes = config.initial_expected_votes
        self._recount(may_decrease=True)

    def tick(self, now: float) -> None:
        """Lower the expected votes to the member count if the last_man_standing window has ended."""
        if self.due_s <= now:
            self.due_s = math.inf
            if self.is_quorate:
                self._recount(may_decrease=True, shrinks=True)

    def _learn_device_votes(self, info: NodeInfo) -> None:
        adopts = info.quorate and not self.is_quorate
        votes = info.device_votes if adopts else max(self._device_votes, info.device_votes)
        if votes != self._device_votes:
            self._device_votes = votes
            self._recount()

    def _member_votes(self) -> int:
        return sum(member.votes for member in self._members.values())

    def _recount(self, *, may_decrease: bool = False, shrinks: bool = False) -> None:
        """Recalculate the expected votes and the quorum threshold, and determine whether the node is quorate.

        If ``shrinks`` is true, the number of members replaces the expected votes.
        """
        config, own = self._config, self._own
        own.expected_votes = max(own.expected_votes, self._member_votes() + self._device_votes)
        size = len(self._members) + bool(self._device_votes) if shrinks else 0
        floor = config.initial_expected_votes if config.allow_downscale else 0
        expected = max(size, floor) if size else self.expected_votes
        votes = self.votes
        needed = max(expected, votes) // 2 + 1
        self._needed = needed if may_decrease else max(needed, self._needed)
        if config.is_two_node and len(self._members) + self.has_device_vote <= 2:
            self._needed = 1
        if size:
            for member in self._members.values():
                member.expected_votes = size
        if not self._is_waiting or votes == own.expected_votes:
            self._decide(votes)

    def _decide(self, votes: int) -> None:
        has_majority = votes >= self._needed
        if has_majority:
            nodes = (self._node, *self._members)
            self._extremes = {"lowest": min(nodes), "highest": max(nodes)}
        self.is_quorate = self._claims_quorum = has_majority or self._wins_tie(votes)
        self._is_waiting = self._config.waits_for_all and not self.is_quorate

    def _wins_tie(self, votes: int) -> bool:
        """Return whether auto_tie_breaker gives quorum to a partition without a majority."""
        choice = self._config.tie_breaker
        others = len(self._previous_ring) - len(self._ring)
        if choice is None or votes != self._own.expected_votes // 2 or others >= self._needed:
            return False
        if isinstance(choice, str):
            return self._has_extreme(choice)
        # A listed node that has just left may be running in the other half, where it takes precedence.
        first = next((node for node in choice if node in self._ring or node in self._previous_ring), None)
        return first in self._ring

    def _has_extreme(self, which: str) -> bool:
        return self._extremes.get(which) in self._members
