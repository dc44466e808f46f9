"""The state of a cluster at one time, as far as it is known."""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace
from itertools import combinations

from _mcast.analysis.verdicts.phrases import listed
from _mcast.analysis.verdicts.redundancy import DownLink, describe_down_links
from _mcast.text import describe_paths
from ..diagnosis.topics.hosts.link_directions import Delivery, LinkDirection

_MAX_GROUPS = 4


@dataclass(frozen=True, slots=True, kw_only=True)
class View:
    """One node's view of the membership and of quorum. None means that a value is unknown."""

    members: frozenset[str] | None = None
    count: int | None = None
    is_quorate: bool | None = None

    def fits(self, other: View) -> bool:
        """Return whether two views agree on every value that is known in both."""
        pairs = (
            (self.members, other.members),
            (self.count, other.count),
            (self.is_quorate, other.is_quorate),
        )
        return all(own is None or theirs is None or own == theirs for own, theirs in pairs)

    def is_degraded(self, size: int) -> bool:
        """Return whether quorum is lost, or the membership has fewer than ``size`` nodes."""
        return self.is_quorate is False or (self.count is not None and self.count < size)


@dataclass(frozen=True, slots=True, kw_only=True)
class Symptom:
    """The state of a cluster with ``size`` nodes, as far as it is known.

    ``links`` maps each node whose link states are known to the links that it considers to be down. ``probes``
    tells for each tested sender and receiver whether multicast arrived. ``is_past`` is True if the views come
    from the logs of an incident that had ended when the nodes' status was collected. ``is_disturbed`` is
    True if the input shows some other symptom, such as retransmissions. ``stopped`` names the nodes on which
    corosync is not running. ``healthy_now`` describes the latest status if that shows no fault.
    """

    size: int = 0
    views: Mapping[str, View] = field(default_factory=dict)
    links: Mapping[str, frozenset[DownLink]] = field(default_factory=dict)
    probes: Mapping[tuple[str, str], bool] = field(default_factory=dict)
    is_past: bool = False
    is_disturbed: bool = False
    stopped: tuple[str, ...] = ()
    healthy_now: str = ""
    is_stalled: bool = False
    """Whether a ring currently retransmits, loses its token or re-forms, so that messages are delayed."""
    directions: Mapping[LinkDirection, Delivery] = field(default_factory=dict)
    """The current delivery of small unicast packets, in the directions for which it is known."""
    receive_errors: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """The adapters of each node that count a significant number of damaged frames."""
    lacks_device: bool = False
    """Whether all nodes are members, but at least one lacks the vote of the quorum device."""
    has_server: Mapping[str, bool] = field(default_factory=dict)
    """Whether each running node is connected to the quorum server, as far as this is known."""
    starved: tuple[str, ...] = ()
    """The nodes that failed to receive a message during the current incident."""
    paused: tuple[str, ...] = ()
    """The nodes on which corosync was not scheduled during the current incident."""
    restarted: tuple[str, ...] = ()
    """The nodes on which corosync started around the current incident, while other nodes kept running."""
    newer_rings: Mapping[str, View] = field(default_factory=dict)
    """The last logged ring of each node whose status still shows all nodes, although that ring is smaller."""
    unicast_probes: frozenset[tuple[str, str]] = frozenset()
    """The senders and receivers between which a probe lost multicast, but received its unicast replies."""
    loses_multicast: bool = False
    """Whether a multicast ring has recently kept missing messages while its unicast token arrived."""
    loses_token: bool = False
    """Whether a multicast ring lost its unicast token without missing any message, and split for good."""
    onset_s: float | None = None
    """The longest time for which a daemon had run when the loss of multicast began."""

    @property
    def is_split(self) -> bool:
        """Whether any node has lost a member or quorum."""
        return any(view.is_degraded(self.size) for view in self.views.values())

    @property
    def has_cluster_fault(self) -> bool:
        """Whether any node has lost a member, quorum or a link."""
        return self.is_split or any(self.links.values())

    @property
    def lacks_server(self) -> bool:
        """Whether some nodes report on the quorum server, and none of them is connected to it."""
        return bool(self.has_server) and not any(self.has_server.values())

    @property
    def is_faulty(self) -> bool:
        """Whether the cluster has a fault or a probe lost multicast."""
        return self.has_cluster_fault or not all(self.probes.values())

    @property
    def is_unsettled(self) -> bool:
        """Whether the ring is stalled and the nodes disagree, so that their views depend on the instant."""
        return self.is_stalled and (self.is_past or self.agreed_views != self.views)

    @property
    def agreed_views(self) -> dict[str, View]:
        """The views that no other view contradicts."""
        known = {
            node: view.members or frozenset({node})
            for node, view in self.views.items()
            if view.members or view.count == 1
        }

        def is_contradicted(node: str) -> bool:
            overlapping = (members for members in known.values() if not members.isdisjoint(known[node]))
            return any(members != known[node] for members in overlapping)

        return {
            node: view for node, view in self.views.items() if node not in known or not is_contradicted(node)
        }

    @property
    def is_only_stalled(self) -> bool:
        """Whether the ring is stalled although no node has lost a member, quorum or a link."""
        return self.is_stalled and not self.has_cluster_fault

    @property
    def is_split_brain(self) -> bool:
        """Whether two partitions that have no member in common both have quorum now."""
        partitions = {
            frozenset({node}) if view.count == 1 else view.members
            for node, view in self.views.items()
            if view.is_quorate and view.is_degraded(self.size)
        }
        pairs = combinations(filter(None, partitions), 2)
        return not self.is_past and any(first.isdisjoint(second) for first, second in pairs)

    def describe(self) -> str:
        """Describe the state in one or more clauses, without a final full stop."""
        stopped = [f"corosync is not running on {listed(self.stopped)}"] if self.stopped else []
        clauses = [*self._memberships(), *stopped, *self._links()]
        if not self.has_cluster_fault:
            clauses += self._probes()
        clauses = clauses or (["all links are up"] if self.links else [])
        return "; ".join([*clauses, *self._directions(), *self._disturbances()])

    def _directions(self) -> Iterator[str]:
        """Describe the loss that the link states do not show: partial loss, and loss in one direction."""
        receivers: dict[tuple[str, int, str], list[str]] = {}
        for direction, delivery in sorted(self.directions.items()):
            (link, sender, receiver), reverse = direction, self.directions.get(direction.reverse())
            if delivery is Delivery.SOME:
                receivers.setdefault(("loses some packets", link, sender), []).append(receiver)
            elif delivery is Delivery.NONE and reverse is Delivery.ALL:
                receivers.setdefault(("fails only in the direction", link, sender), []).append(receiver)
        for (loss, link, sender), names in list(receivers.items())[:_MAX_GROUPS]:
            yield f"link {link} {loss} from {sender} to {listed(names)}"

    def _disturbances(self) -> Iterator[str]:
        if self.lacks_device:
            yield "the quorum device gives no vote"
        if self.is_stalled:
            yield "the ring is stalling"
        adapters = [f"{listed(names)} on {node}" for node, names in self.receive_errors.items()]
        if adapters and (self.is_faulty or self.is_stalled):
            yield f"{listed(adapters)} received damaged frames"
        if self.paused and (self.is_faulty or self.is_stalled):
            yield f"corosync was paused on {listed(self.paused)}"

    def _memberships(self) -> Iterator[str]:
        groups: dict[View, list[str]] = {}
        for node, view in sorted(self.views.items(), key=lambda entry: _order(entry[0])):
            groups.setdefault(replace(view, members=None) if view.count == 1 else view, []).append(node)
        largest = sorted(groups.items(), key=lambda group: -(group[0].count or 0))
        clauses = [self._membership(view, nodes) for view, nodes in largest]
        if len(clauses) > _MAX_GROUPS:
            clauses[_MAX_GROUPS - 1 :] = [f"{len(clauses) - _MAX_GROUPS + 1} further views differ"]
        yield from clauses

    def _membership(self, view: View, nodes: list[str]) -> str:
        quorum = {True: " with quorum", False: " without quorum", None: ""}[view.is_quorate]
        names, is_plural = listed(nodes), len(nodes) > 1
        if view.count is None:
            return f"{names} {'are' if is_plural else 'is'}{quorum}"
        if view.count == 1:
            return f"{names} {'are each' if is_plural else 'is'} alone{quorum}"
        if view.count == self.size == len(nodes):
            return f"{self._seen(view.count, ())} form one membership{quorum}"
        if view.members == frozenset(nodes):
            return f"{names} form a membership{quorum}"
        return f"{names} see{'' if is_plural else 's'} {self._seen(view.count, view.members or ())}{quorum}"

    def _seen(self, count: int, members: Collection[str]) -> str:
        if count == self.size:
            return "both nodes" if count == 2 else f"all {count} nodes"
        if members and not any(name.isdigit() for name in members):
            return listed(sorted(members, key=_order))
        return f"{count} of {self.size} nodes" if count < self.size else f"{count} nodes"

    def _links(self) -> list[str]:
        down = (link for links in self.links.values() for link in links)
        return describe_down_links(
            sorted(down, key=lambda link: (link.link, _order(link.node), _order(link.peer)))
        )

    def _probes(self) -> Iterator[str]:
        lost = [pair for pair, arrived in self.probes.items() if not arrived]
        if lost:
            senders, receivers = (sorted(set(names), key=_order) for names in zip(*lost, strict=True))
            loss = f"from {listed(senders)} does not reach {listed(receivers)}"
            if senders == receivers:
                loss = f"is lost {describe_paths(senders, receivers, listed, self.size)}"
            yield f"multicast {loss} ({len(lost)} of {len(self.probes)} tested paths)"
        elif self.probes and not self.views:
            yield "multicast arrives on all tested paths"


def _order(name: str) -> tuple[int, str]:
    """Return a sort key that puts n2 before n10."""
    return len(name), name
