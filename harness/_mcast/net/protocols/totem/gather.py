"""One node's view of the next ring's membership: known nodes, failed nodes and nodes that agree."""

from __future__ import annotations

from collections.abc import Callable

from _mcast.net.wire.totem import Join


class Gather:
    """The state of the Totem gather phase: this node's proposed ring membership, and the nodes that agree
    with it.
    """

    def __init__(self, node: int, id_of: Callable[[int], int] | None = None) -> None:
        self._id_of = id_of
        self._node = node
        self.nodes = {node}
        self.failed: set[int] = set()
        self.misses_messages = False
        """Whether this node has failed to receive messages and will therefore form a single-node ring."""
        self._agreed = {node}

    @property
    def proposed(self) -> tuple[int, ...]:
        """The members of the proposed ring, with the representative first."""
        return tuple(sorted(self.nodes - self.failed, key=self._id_of))

    @property
    def is_agreed(self) -> bool:
        """Whether all members of the proposed ring have sent the same membership proposal as this node."""
        return self._agreed.issuperset(self.nodes - self.failed)

    def begin(self) -> None:
        """Start a new round of membership consensus, in which no other node has agreed yet."""
        self._agreed = {self._node}

    def matches(self, join: Join) -> bool:
        """Return whether a join message matches this node's proposal."""
        return join.nodes == self.nodes and join.failed == self.failed

    def agree(self, node: int) -> None:
        """Record that a node agrees with this node's proposal."""
        self._agreed.add(node)

    def fail_unresponsive(self) -> None:
        """Mark as failed the nodes that have not agreed to the proposed membership in time."""
        self.failed |= self.nodes - self._agreed

    def learn(self, join: Join, members: frozenset[int]) -> bool:
        """Merge a join message into this node's proposed membership, and return whether the message had new
        information.

        ``members`` are the members of this node's previous ring. Lists of failed nodes are trusted only if
        they come from these members.
        """
        known = join.nodes <= self.nodes and join.failed <= self.failed
        if known or join.sender in self.failed:
            return False
        self.nodes |= join.nodes
        if self._node in join.failed:
            self.failed.add(join.sender)
        elif join.sender in members:
            self.failed |= join.failed
        return True

    def restart(self, members: tuple[int, ...]) -> None:
        """Reset the proposal to the members of a newly formed ring, on which no node has agreed yet."""
        self.nodes = set(members)
        self.failed = set()
        self._agreed = set()
