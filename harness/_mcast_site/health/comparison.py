"""Compare two descriptions of a cluster's health, such as the evidence and a prediction.

Only stable properties are compared: which nodes are affected, in which direction, whether multicast or
unicast fails, and roughly when. A property that either side does not know cannot differ.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum
from itertools import combinations
from typing import NamedTuple

from _mcast.analysis.verdicts.phrases import listed
from ..diagnosis.topics.hosts.link_directions import Delivery
from .symptom import Symptom, View

_TOLERANCE_S, _TOLERANCE_SHARE = 30.0, 0.25


class Aspect(StrEnum):
    """A stable property of a cluster, with the nodes to which it refers."""

    RING = "ring"
    """All nodes form one membership that has quorum and delivers messages. It refers to no node."""
    PEERS = "peers"
    """Two nodes stay in one membership."""
    LINK = "link"
    """A link carries small unicast packets between two nodes in both directions."""
    DIRECTION = "direction"
    """A link carries small unicast packets from a sender to a receiver."""
    MULTICAST = "multicast"
    """The multicast of a sender reaches a receiver."""
    RECEPTION = "reception"
    """A node receives the multicast of all other nodes."""
    DEVICE = "device"
    """All nodes have the vote of the quorum device. It refers to no node."""
    GROUP = "group"
    """Multicast arrives wherever unicast does. It refers to no node."""
    PROGRESS = "progress"
    """No ring keeps retransmitting or re-forming. It refers to no node."""
    MEMBERSHIP = "membership"
    """The membership of a node contains another node. A status may show this without naming the members."""
    QUORUM = "quorum"
    """A node has quorum."""
    DAEMON = "daemon"
    """Corosync runs on a node."""
    FENCING = "fencing"
    """A node is not fenced."""
    ONSET = "onset"
    """The time at which the loss of multicast begins. It appears only as a difference."""


class Property(NamedTuple):
    """One aspect of some nodes. ``link`` is the number of a corosync link, if the aspect concerns one."""

    aspect: Aspect
    nodes: tuple[str, ...] = ()
    link: int | None = None

    @classmethod
    def of_pair(cls, aspect: Aspect, pair: Iterable[str], link: int | None = None) -> Property:
        """Return a property that does not depend on the order of its two nodes."""
        return cls(aspect, tuple(sorted(pair)), link)


RING, DEVICE = Property(Aspect.RING), Property(Aspect.DEVICE)
GROUP, PROGRESS, ONSET = Property(Aspect.GROUP), Property(Aspect.PROGRESS), Property(Aspect.ONSET)
MULTICAST_ASPECTS = frozenset({Aspect.MULTICAST, Aspect.RECEPTION, Aspect.GROUP})
"""The aspects that follow from the delivery of multicast, so that timing cannot explain a difference."""

_PHRASES = {
    Aspect.RING: "the health of the ring",
    Aspect.PEERS: "the membership of {}",
    Aspect.MEMBERSHIP: "the membership of {}",
    Aspect.QUORUM: "the quorum of {}",
    Aspect.LINK: "the link states of {}",
    Aspect.DIRECTION: "the direction in which packets are lost between {}",
    Aspect.MULTICAST: "the multicast that reaches {}",
    Aspect.RECEPTION: "the multicast that reaches {}",
    Aspect.GROUP: "whether only multicast is lost",
    Aspect.DEVICE: "the vote of the quorum device",
    Aspect.PROGRESS: "the progress of messages",
    Aspect.DAEMON: "whether corosync runs on {}",
    Aspect.FENCING: "the fencing of {}",
    Aspect.ONSET: "the time at which the loss begins",
}


def is_roughly_equal(first_s: float, second_s: float) -> bool:
    """Return whether two durations differ by no more than protocol timers and log intervals explain."""
    return abs(first_s - second_s) <= max(_TOLERANCE_S, _TOLERANCE_SHARE * max(first_s, second_s))


class Span(NamedTuple):
    """The time from the first failure to the last recovery. ``end_s`` is None if no recovery is known."""

    start_s: float
    end_s: float | None

    def fits(self, other: Span, within_s: float) -> bool:
        """Return whether another span has roughly the same start, and the same end if this one has an end."""
        if abs(other.start_s - self.start_s) > within_s:
            return False
        return self.end_s is None or (other.end_s is not None and abs(other.end_s - self.end_s) <= within_s)


@dataclass(frozen=True, slots=True, kw_only=True)
class HealthPattern:
    """Whether each known property of a cluster holds. ``description`` states its health for the user.

    ``onset_s`` is the time from the start of all daemons to the loss of multicast, if it is known.
    """

    holds: Mapping[Property, bool] = field(default_factory=dict)
    description: str = ""
    onset_s: float | None = None
    spans: Mapping[Property, Span] = field(default_factory=dict)
    """The periods of the failures in a past incident. Each time may differ by ``tolerance_s``."""
    tolerance_s: float = 0.0

    def differences(self, other: HealthPattern) -> list[Property]:
        """Return the properties that hold in one pattern and fail in the other.

        If this pattern is the evidence, its onset may be later than that of ``other``, because a real fault
        can begin at any time after the start. An onset that is clearly earlier is a difference.
        """
        differences = [key for key, holds in self.holds.items() if other.holds.get(key, holds) != holds]
        for key, span in self.spans.items():
            if key in other.spans and not span.fits(other.spans[key], self.tolerance_s):
                differences.append(key)
        own_s, other_s = self.onset_s, other.onset_s
        if own_s is not None and other_s is not None and not is_roughly_equal(min(own_s, other_s), other_s):
            differences.append(ONSET)
        return differences


def describe_differences(differences: Iterable[Property]) -> list[str]:
    """Return one noun phrase for each kind of difference."""
    nodes: dict[str, set[str]] = {}
    for key in differences:
        named = key.nodes[1:] if key.aspect is Aspect.MULTICAST else key.nodes
        nodes.setdefault(_PHRASES[key.aspect], set()).update(named)
    return [phrase.format(listed(sorted(names)) if names else "") for phrase, names in nodes.items()]


def pattern_of(
    symptom: Symptom, nodes: Mapping[str, str], links: Collection[int], *, uses_multicast: bool
) -> HealthPattern:
    """Return the stable properties of a symptom, whether it was observed or measured in a run.

    ``nodes`` maps the names in the symptom to the names in the result, and other hosts are ignored. ``links``
    holds the numbers of the configured links.
    """
    # A single multicast ring does not monitor its link, so its link states only repeat the memberships.
    repeats_views = uses_multicast and len(links) == 1 and symptom.is_split
    entries = list(_links(replace(symptom, links={}) if repeats_views else symptom, nodes, links))
    is_disturbed = symptom.is_split or symptom.is_stalled or any(node in nodes for node in symptom.stopped)
    if uses_multicast:
        entries += _multicast_losses(symptom, is_disturbed=is_disturbed)
    # An idle ring stays whole for some time without multicast, and a broken one can be whole for a moment.
    is_about_to_fail = uses_multicast and (symptom.loses_multicast or not all(symptom.probes.values()))
    # A ring that loses multicast keeps breaking up, and any node may exit while it does.
    is_breaking_up = is_about_to_fail or (uses_multicast and symptom.is_stalled)
    if is_disturbed or (symptom.views and not is_about_to_fail):
        entries.append((RING, not is_disturbed))
        if not is_breaking_up:
            entries += _memberships(symptom, nodes)
    if symptom.is_only_stalled or (uses_multicast and symptom.is_stalled):
        entries.append((PROGRESS, False))
    if symptom.lacks_device or symptom.has_server:
        entries.append((DEVICE, not symptom.lacks_device and all(symptom.has_server.values())))

    holds: dict[Property, bool] = {}
    for key, value in entries:
        if not all(node in nodes for node in key.nodes):
            continue
        names = [nodes[node] for node in key.nodes]
        if key.aspect in {Aspect.PEERS, Aspect.LINK}:
            names.sort()
        renamed = key._replace(nodes=tuple(names))
        # If two nodes report on the same property, a failure takes precedence.
        holds[renamed] = value and holds.get(renamed, True)
    onset_s = symptom.onset_s if uses_multicast else None
    return HealthPattern(holds=holds, description=symptom.describe(), onset_s=onset_s)


def _memberships(symptom: Symptom, nodes: Collection[str]) -> Iterator[tuple[Property, bool]]:
    """Yield the running daemons, and the memberships that do not depend on the instant."""
    for node in nodes:
        yield Property(Aspect.DAEMON, (node,)), node not in symptom.stopped
    for pair in combinations(nodes, 2):
        if any(node in symptom.stopped for node in pair):
            yield Property(Aspect.PEERS, pair), False
    for node, view in symptom.agreed_views.items():
        # A stalled ring still lists the nodes that it is about to lose.
        if view.is_degraded(symptom.size) or not symptom.is_stalled:
            yield from view_properties(node, view, nodes)


def view_properties(node: str, view: View, nodes: Collection[str]) -> Iterator[tuple[Property, bool]]:
    """Yield the properties that one node's view of the cluster shows."""
    if view.is_quorate is not None:
        yield Property(Aspect.QUORUM, (node,)), view.is_quorate
    if view.count:
        yield Property(Aspect.MEMBERSHIP, (node,)), view.count > 1
    if view.members is None and view.count != 1:
        return
    for peer in nodes:
        if peer != node:
            yield Property.of_pair(Aspect.PEERS, (node, peer)), peer in (view.members or ())


def _links(
    symptom: Symptom, nodes: Collection[str], numbers: Collection[int]
) -> Iterator[tuple[Property, bool]]:
    """Yield the states of the links between the running nodes, and their delivery in each direction."""
    running = [node for node in nodes if node not in symptom.stopped]
    for node, down_links in symptom.links.items():
        down = {(link.link, link.peer) for link in down_links}
        for number in numbers:
            for peer in running:
                if peer != node:
                    yield Property(Aspect.LINK, (node, peer), number), (number, peer) not in down
    for (number, sender, receiver), delivery in symptom.directions.items():
        if number in numbers and sender in running and receiver in running:
            yield Property(Aspect.DIRECTION, (sender, receiver), number), delivery is Delivery.ALL


def _multicast_losses(symptom: Symptom, *, is_disturbed: bool) -> Iterator[tuple[Property, bool]]:
    """Yield the known delivery of multicast."""
    # A test without any loss may have ended before the fault began.
    if not all(symptom.probes.values()):
        for pair, has_arrived in symptom.probes.items():
            yield Property(Aspect.MULTICAST, pair), has_arrived
    for pair in symptom.unicast_probes:
        yield Property(Aspect.LINK, pair, 0), True
    if symptom.unicast_probes or (is_disturbed and symptom.loses_multicast):
        yield GROUP, False
    elif symptom.loses_token:
        yield GROUP, True
    if is_disturbed:
        for node in symptom.starved:
            yield Property(Aspect.RECEPTION, (node,)), False
