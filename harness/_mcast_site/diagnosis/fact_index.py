"""An index of the facts extracted from one problem report, for use by the diagnosis rules.

A ``ProbePair`` holds one node's unicast and multicast statistics for one peer. Broadcast (omping's ipbc mode)
is treated as multicast.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import TypeVar, cast

from _mcast.net.protocols.probes.cast import AnswerCast
from ..facts.canonical import parse_ip_address, with_canonical_addresses
from ..facts.cluster import ClusterLink, ClusterSeen, Totem, TotemLogged, TotemSettings
from ..facts.event_kinds import EventKind
from ..facts.host_filters import HostFilter
from ..facts.host_multicast import HostAddress
from ..facts.log_context import LogContext
from ..facts.logs import NodeLog, summarise_totem
from ..facts.observation import Fact
from ..facts.patterns import (
    DOMINANT_LOSS_RATIO,
    EXPIRY_RANGE_S,
    HIGH_RATE_INTERVAL_S,
    HIGH_RATE_REQUESTS,
    NEGLIGIBLE_LOSS,
    LossPattern,
    LossShape,
    ProbeFigures,
    classify_loss,
)
from ..facts.probes import NothingHeard, PeerSilent
from ..facts.snooping import Family, Members, NoQuerier, QuerierSeen, Snooping
from .cluster_location import cluster_host_addresses, cluster_vlans, network_of, without_internal_queriers
from .incidents.current_state import lacks_nodes, latest_status
from .incidents.inputs import find_timeline
from .incidents.types import Timeline
from .removals import without_removed
from .topics.corosync.link_peers import with_link_peers
from .traffic import Traffic, find_traffic

_F = TypeVar("_F")


@dataclass(frozen=True, slots=True, kw_only=True)
class ProbePair:
    """The unicast and multicast probe statistics that one node measured for one peer in one run.

    ``unicast`` is None if only multicast was tested.
    """

    node: str
    peer: str
    multicast: ProbeFigures
    unicast: ProbeFigures | None
    pattern: LossPattern

    @property
    def unicast_good(self) -> bool:
        """Whether unicast between the two nodes can be regarded as working.

        This is the case if unicast had negligible loss, had far less loss than multicast, or was not tested.
        """
        if self.unicast is None or self.unicast.loss < NEGLIGIBLE_LOSS:
            return True
        return self.multicast.loss >= DOMINANT_LOSS_RATIO * self.unicast.loss

    @property
    def has_steady_loss(self) -> bool:
        """Whether some multicast replies were lost throughout the probe run, as far as the
        statistics show.
        """
        if self.shape is LossShape.SCATTERED:
            return True
        lasted_s, would_end_s = self.multicast.duration_s, self.pattern.turned_s
        if self.shape is not LossShape.SOME_LOST:
            return False
        if would_end_s is None or lasted_s is None or lasted_s < EXPIRY_RANGE_S[0]:
            return is_high_rate(self.multicast)
        return would_end_s > EXPIRY_RANGE_S[1]

    @property
    def has_outage(self) -> bool:
        """Whether multicast was lost permanently or for long periods, rather than sporadically, while unicast
        worked.
        """
        return self.unicast_good and self.shape is not LossShape.COMPLETE and not self.has_steady_loss

    @property
    def is_loss_free(self) -> bool:
        """Whether the probe's packet loss was negligible."""
        return self.unicast_good and self.shape is LossShape.COMPLETE

    @property
    def shape(self) -> LossShape:
        """The kind of multicast loss pattern that the probe measured."""
        return self.pattern.shape

    @property
    def facts(self) -> tuple[Fact, ...]:
        """The multicast and, if available, unicast statistics for this node and peer, as facts."""
        return (self.multicast,) if self.unicast is None else (self.unicast, self.multicast)


def is_high_rate(figures: ProbeFigures) -> bool:
    """Return whether probe requests were sent so fast that a rate limit could have dropped some of them."""
    if figures.interval_s is None:
        return figures.tool == "omping" and figures.sent >= HIGH_RATE_REQUESTS
    return figures.interval_s <= HIGH_RATE_INTERVAL_S


class FactIndex:
    """An index of the facts extracted from a problem report, with derived properties for the
    diagnosis rules.
    """

    def __init__(self, facts: Iterable[Fact], log_contexts: Iterable[LogContext] = ()) -> None:
        self.log_contexts = tuple(log_contexts)
        given = without_internal_queriers(tuple(facts))
        self.facts = with_link_peers(tuple(map(with_canonical_addresses, without_removed(given, given))))
        self._cache: dict[object, object] = {}
        self.pairs = tuple(_pairs(self.all(ProbeFigures)))
        groups = [pair.multicast.group for pair in self.pairs] or [flow.group for flow in self.traffic.flows]
        families = {
            fact.family for fact in self.facts if isinstance(fact, NoQuerier | QuerierSeen | Snooping)
        }
        families = families or {fact.family for fact in self.all(HostFilter)}
        is_mld = all(":" in group for group in groups) if groups else families == {Family.MLD}
        self.family = Family.MLD if is_mld else Family.IGMP
        self.vlans = cluster_vlans(self.facts)
        self.networks = frozenset(
            network_of(host_address) for host_address in cluster_host_addresses(self.facts)
        )

    def __iter__(self) -> Iterator[Fact]:
        return iter(self.facts)

    @classmethod
    def of(cls, facts: Iterable[Fact]) -> FactIndex:
        """Return an index of the facts. An existing index is returned unchanged, with its cached results."""
        return facts if isinstance(facts, FactIndex) else cls(facts)

    def all(self, kind: type[_F]) -> tuple[_F, ...]:
        """Return the facts of the given type, in their original order."""
        if kind not in self._cache:
            self._cache[kind] = tuple(fact for fact in self.facts if isinstance(fact, kind))
        return cast("tuple[_F, ...]", self._cache[kind])

    def derived(self, derive: Callable[[FactIndex], _F]) -> _F:
        """Return ``derive(self)``, which is computed only once."""
        if derive not in self._cache:
            self._cache[derive] = derive(self)
        return cast("_F", self._cache[derive])

    @cached_property
    def traffic(self) -> Traffic:
        """The traffic that the facts show to be in use."""
        return find_traffic(self.facts)

    @cached_property
    def timeline(self) -> Timeline:
        """The incident timeline that merges the logs of all nodes."""
        return find_timeline(self.facts, self.traffic, self.log_contexts)

    @cached_property
    def totem_events(self) -> tuple[TotemLogged, ...]:
        """The counts of corosync log messages in the current incidents, excluding planned events."""
        return summarise_totem(self.timeline.faults) if self.all(NodeLog) else self.all(TotemLogged)

    def only_multicast_lost(self, *shapes: LossShape) -> tuple[ProbePair, ...]:
        """Return the probe results that show one of the given multicast loss patterns and good unicast
        delivery.
        """
        return tuple(pair for pair in self.pairs if pair.shape in shapes and pair.unicast_good)

    @property
    def failing(self) -> tuple[ProbePair, ...]:
        """The probe results, per node and peer, that show multicast loss but good unicast delivery."""
        return tuple(
            pair for pair in self.pairs if pair.unicast_good and pair.shape is not LossShape.COMPLETE
        )

    @property
    def pairs_with_outage(self) -> tuple[ProbePair, ...]:
        """The probe results in which all multicast was lost permanently or for long periods while unicast
        worked.
        """
        return tuple(pair for pair in self.failing if pair.has_outage)

    @cached_property
    def has_symptoms(self) -> bool:
        """Whether the facts show any symptom of a fault.

        The symptoms are lost probe replies, a problem in corosync's log, and missing cluster nodes or links.
        """
        lost = any(pair.shape is not LossShape.COMPLETE or not pair.unicast_good for pair in self.pairs)
        logged = any(event.what is not Totem.LEFT for event in self.totem_events) or any(
            incident.trigger.kind is not EventKind.MEMBERSHIP for incident in self.timeline.current
        )
        apart = any(not view.is_complete for view in self.all(ClusterSeen))
        cut = any(link.faulty or link.lost for link in self.all(ClusterLink))
        silent = bool(self.unresponsive_peers or self.all(NothingHeard))
        return lost or logged or apart or cut or silent or any(f.is_symptom for f in self.facts)

    @cached_property
    def is_healthy(self) -> bool:
        """Whether status output shows a complete cluster or working links, and nothing shows a symptom."""
        has_members = any((view.count or 0) > 1 for view in self.all(ClusterSeen))
        has_links = bool(self.all(ClusterLink)) and self.traffic.transport == "knet"
        # A partition with quorum has no symptom of its own, and an isolated node can report a stale view.
        is_split = any(lacks_nodes(view, self.traffic) for view in latest_status(self.facts))
        return (has_members or has_links) and not self.has_symptoms and not is_split

    @property
    def loss_free_pairs(self) -> tuple[ProbePair, ...]:
        """The probe results, per node and peer, that show negligible packet loss."""
        return tuple(pair for pair in self.pairs if pair.is_loss_free)

    @property
    def nodes(self) -> tuple[str, ...]:
        """The nodes that reported probe statistics, in input order.

        All unnamed nodes count as a single node.
        """
        return tuple(dict.fromkeys(pair.node for pair in self.pairs))

    def host_aliases(self, host: str) -> frozenset[str]:
        """Return a host's name together with its addresses."""
        own = {host_address.ip for host_address in self.all(HostAddress) if host_address.where == host}
        return frozenset({host, *own})

    def may_be_same_host(self, one: str, other: str) -> bool:
        """Return whether two names may refer to the same host. An empty name matches any host.

        A common address is not enough, because hosts share virtual addresses and those of container bridges.
        """
        if not one or not other or one in self.host_aliases(other) or other in self.host_aliases(one):
            return True
        first, second = (self.host_aliases(name) - {name} for name in (one, other))
        return bool(first and second) and (first <= second or second <= first)

    @property
    def cluster_addresses(self) -> tuple[str, ...]:
        """The addresses listed in the cluster's configuration."""
        return tuple(address for config in self.all(TotemSettings) for address in config.addresses)

    def may_be_cluster_vlan(self, vlan: str) -> bool:
        """Return whether the cluster may be using a VLAN.

        The result is always True for a VLAN that is identified by a name instead of a number.
        """
        return not self.vlans or not vlan.isdigit() or vlan in self.vlans

    @property
    def queriers_anywhere(self) -> tuple[QuerierSeen, ...]:
        """The queriers in any VLAN that have a non-zero address and use the same IP version as the probes."""
        return tuple(
            querier
            for querier in self.all(QuerierSeen)
            if querier.family is self.family and not is_unspecified_address(querier.address)
        )

    @property
    def queriers(self) -> tuple[QuerierSeen, ...]:
        """The queriers that may be in the cluster's VLAN."""
        elsewhere = set(self.queriers_of_other_networks)
        return tuple(
            querier
            for querier in self.queriers_anywhere
            if self.may_be_cluster_vlan(querier.vlan) and querier not in elsewhere
        )

    @property
    def queriers_of_other_networks(self) -> tuple[QuerierSeen, ...]:
        """The queriers whose address is outside the cluster's networks.

        The result is empty if the cluster's VLAN is known.
        """
        if self.vlans or not self.networks:
            return ()
        return tuple(
            querier
            for querier in self.queriers_anywhere
            if querier.vlan
            and parse_ip_address(querier.address)
            and not any(
                address in network
                for address in parse_ip_address(querier.address)
                for network in self.networks
            )
        )

    @property
    def missing_queriers(self) -> tuple[NoQuerier, ...]:
        """The facts that report a missing querier for the IP version that the probes use."""
        return tuple(
            absence
            for absence in self.all(NoQuerier)
            if absence.family is self.family and self.may_be_cluster_vlan(absence.vlan)
        )

    @property
    def unclear_vlans(self) -> tuple[NoQuerier, ...]:
        """The reports of VLANs without a querier that may or may not affect the cluster.

        This applies if the cluster's VLAN is unknown and other VLANs do have a querier. Some VLANs on a
        switch need no querier, so a missing querier is significant only if multicast was lost.
        """
        with_querier = {querier.vlan for querier in self.queriers_anywhere if querier.vlan}
        missing = [
            absence for absence in self.missing_queriers if absence.vlan and absence.vlan not in with_querier
        ]
        known = self.vlans or self.has_symptoms or not with_querier
        return () if known or any(not absence.vlan for absence in self.missing_queriers) else tuple(missing)

    @property
    def snooping_switches(self) -> tuple[Snooping, ...]:
        """The switches that have snooping enabled for the IP version that the probes use."""
        return tuple(
            switch
            for switch in self.all(Snooping)
            if switch.on and switch.family is self.family and self.may_be_cluster_vlan(switch.vlan)
        )

    @property
    def unresponsive_peers(self) -> tuple[PeerSilent, ...]:
        """The peers that did not respond."""
        return self.all(PeerSilent)

    def pairs_for_peer(self, peer: str) -> tuple[ProbePair, ...]:
        """Return the probe statistics that each node measured for the given peer."""
        return tuple(pair for pair in self.pairs if pair.peer == peer)

    def pairs_for_node(self, node: str) -> tuple[ProbePair, ...]:
        """Return the probe statistics that the given node measured for each of its peers."""
        return tuple(pair for pair in self.pairs if pair.node == node)

    def partitions(self) -> tuple[tuple[str, ...], ...]:
        """Partition the nodes into sets that receive multicast only from each other.

        Return an empty tuple if there is no such partition. Detecting a partition requires probe results
        either from three nodes, two of which receive each other's multicast, or from one node on each side of
        the partition.
        """
        receives = {(pair.node, pair.peer): pair.shape is LossShape.COMPLETE for pair in self.pairs}
        names = tuple(dict.fromkeys(name for pair in self.pairs for name in (pair.node, pair.peer)))
        if len(self.nodes) < 2 or "" in names or not all(pair.unicast_good for pair in self.pairs):
            return ()
        sides: list[list[str]] = []
        for name in names:
            side = next(
                (side for side in sides if receives.get((side[0], name), receives.get((name, side[0])))), None
            )
            if side is None:
                sides.append([name])
            else:
                side.append(name)
        side_of = {name: index for index, side in enumerate(sides) for name in side}
        agrees = all(
            (side_of[node] == side_of[peer]) == received for (node, peer), received in receives.items()
        )
        several = [len(side) > 1 for side in sides]
        apart = len(sides) > 1 and (all(several) if len(self.nodes) == 2 else any(several))
        return tuple(tuple(side) for side in sides) if agrees and apart else ()

    def count_group_entries(self) -> int:
        """Return the number of multicast group entries in the parsed switch tables."""
        return len({(entry.where, entry.vlan, entry.group) for entry in self.all(Members)})


def is_unspecified_address(address: str) -> bool:
    """Return whether a querier's address is the unspecified address, 0.0.0.0 or ``::``.

    An empty string means that the address is unknown, and yields False.
    """
    return address in {"0.0.0.0", "::"}  # noqa: S104  not a bind address


def _pairs(figures: tuple[ProbeFigures, ...]) -> Iterator[ProbePair]:
    """Pair each multicast result with the adjacent unicast result for the same peer, in either order."""
    waiting: dict[tuple[str, str, str], ProbeFigures] = {}
    for result in figures:
        key = (result.where, result.tool, result.peer)
        other = waiting.pop(key, None)
        if other is not None and (other.cast is AnswerCast.UNICAST) != (result.cast is AnswerCast.UNICAST):
            yield _pair(result, other)
            continue
        if other is not None and other.cast is not AnswerCast.UNICAST:
            yield _pair(other, None)
        waiting[key] = result
    for result in waiting.values():
        if result.cast is not AnswerCast.UNICAST:
            yield _pair(result, None)


def _pair(result: ProbeFigures, other: ProbeFigures | None) -> ProbePair:
    multicast, unicast = (
        (result, other) if result.cast is not AnswerCast.UNICAST or other is None else (other, result)
    )
    return ProbePair(
        node=result.where,
        peer=result.peer,
        multicast=multicast,
        unicast=unicast,
        pattern=classify_loss(multicast),
    )
