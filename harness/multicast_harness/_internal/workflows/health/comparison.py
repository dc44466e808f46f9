"""Compare two descriptions of a cluster's health, such as the evidence and a prediction.

Only stable properties are compared: which nodes are affected, in which direction, and whether multicast or
unicast fails. A property that either side does not know cannot differ.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from itertools import combinations
from typing import NamedTuple

from multicast_harness._internal.diagnostics.diagnosis.topics.hosts.link_directions import Delivery
from multicast_harness._internal.workflows.health.symptom import Symptom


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


@dataclass(frozen=True, slots=True, kw_only=True)
class HealthPattern:
    """Whether each known property of a cluster holds. ``description`` states its health for the user."""

    holds: Mapping[Property, bool] = field(default_factory=dict)
    description: str = ""

    def differences(self, other: HealthPattern) -> list[Property]:
        """Return the properties that hold in one pattern and fail in the other."""
        return [key for key, holds in self.holds.items() if other.holds.get(key, holds) != holds]


def pattern_of(
    symptom: Symptom, nodes: Mapping[str, str], links: Collection[int], *, uses_multicast: bool
) -> HealthPattern:
    """Return the stable properties of a present symptom, whether it was observed or measured in a run.

    ``nodes`` maps the names in the symptom to the names in the result, and other hosts are ignored. ``links``
    holds the numbers of the configured links.
    """
    entries = list(_links(symptom, nodes, links))
    is_disturbed = symptom.is_split or symptom.is_stalled or any(node in nodes for node in symptom.stopped)
    if uses_multicast:
        entries += _multicast_losses(symptom, is_disturbed=is_disturbed)
    # An idle ring stays whole for some time after a probe has shown that multicast is lost.
    is_about_to_fail = uses_multicast and not all(symptom.probes.values())
    if is_disturbed or (symptom.views and not is_about_to_fail):
        entries.append((RING, not is_disturbed))
        entries += _memberships(symptom, nodes, uses_multicast=uses_multicast)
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
    return HealthPattern(holds=holds, description=symptom.describe())


def _memberships(
    symptom: Symptom, nodes: Collection[str], *, uses_multicast: bool
) -> Iterator[tuple[Property, bool]]:
    """Yield whether each pair of nodes is in one membership, unless that depends on the instant."""
    if uses_multicast and symptom.is_stalled:
        return  # A ring that loses multicast keeps breaking up, and any node may exit while it does.
    for pair in combinations(nodes, 2):
        if any(node in symptom.stopped for node in pair):
            yield Property(Aspect.PEERS, pair), False
    for node, view in symptom.agreed_views.items():
        members: Collection[str] | None = view.members
        if members is None and view.count == 1:
            members = (node,)
        if members is None or (symptom.is_stalled and not view.is_degraded(symptom.size)):
            continue  # A stalled ring still lists the nodes that it is about to lose.
        for peer in nodes:
            if peer != node:
                yield Property(Aspect.PEERS, (node, peer)), peer in members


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
    """Yield the known losses of multicast. A successful probe may have ended before a membership expired."""
    for pair, has_arrived in symptom.probes.items():
        if not has_arrived:
            yield Property(Aspect.MULTICAST, pair), False
    for pair in symptom.unicast_probes:
        yield Property(Aspect.LINK, pair, 0), True
    if is_disturbed:
        for node in symptom.starved:
            yield Property(Aspect.RECEPTION, (node,)), False
