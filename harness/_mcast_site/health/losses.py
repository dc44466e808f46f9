"""The paths on which a network loses the small packets of a cluster, and the properties that follow."""

from collections.abc import Collection
from dataclasses import dataclass
from itertools import combinations, permutations

from _mcast.analysis.verdicts.phrases import listed
from _mcast.text import describe_paths
from .comparison import GROUP, Aspect, Property, is_roughly_equal

Pairs = frozenset[tuple[str, str]]
"""Senders and their receivers."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Losses:
    """The lasting losses between the nodes of a multicast cluster, from ``onset_s`` after its start."""

    multicast: Pairs = frozenset()
    unicast: Pairs = frozenset()
    onset_s: float | None = None
    delayed: Pairs = frozenset()
    """The paths whose multicast may arrive until a membership expires, so that a short probe succeeds."""

    @property
    def only_multicast(self) -> Pairs:
        """The paths that lose multicast between two nodes that exchange unicast."""
        return frozenset(pair for pair in self.multicast if self.unicast.isdisjoint(permutations(pair)))

    def describe(self, size: int) -> str:
        """Describe the paths that lose only multicast in a cluster of ``size`` nodes, as a clause."""
        senders, receivers = (sorted(set(names)) for names in zip(*self.only_multicast, strict=True))
        paths = describe_paths(senders, receivers, listed, size)
        onset = "" if is_roughly_equal(self.onset_s or 0, 0) else f" after {self.onset_s:.0f} s"
        return f"multicast {paths} is lost{onset}, while unicast arrives"

    def path_properties(self, nodes: Collection[str]) -> dict[Property, bool]:
        """Return the results that a probe has on each path."""
        holds = {}
        for pair in permutations(nodes, 2):
            if pair not in self.delayed:
                holds[Property(Aspect.MULTICAST, pair)] = pair not in self.multicast
            holds[Property.of_pair(Aspect.LINK, pair, 0)] = self.unicast.isdisjoint(permutations(pair))
        return holds

    def reception_properties(self, nodes: Collection[str]) -> dict[Property, bool]:
        """Return which nodes miss messages. A node notices that only while the unicast token arrives."""
        starved = {receiver for _, receiver in self.only_multicast}
        holds = {Property(Aspect.RECEPTION, (node,)): node not in starved for node in nodes}
        return holds | {GROUP: not starved}

    def peer_properties(self, nodes: Collection[str]) -> dict[Property, bool]:
        """Return which nodes can stay in one membership, once their ring has broken up."""
        lost = self.multicast | self.unicast
        return {
            Property.of_pair(Aspect.PEERS, pair): lost.isdisjoint(permutations(pair))
            for pair in combinations(nodes, 2)
        }
