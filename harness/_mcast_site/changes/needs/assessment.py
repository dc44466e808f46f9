"""Evaluate all needs of a cluster in one state."""

import math
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import combinations
from weakref import WeakKeyDictionary

from _mcast.assumptions import AssumptionCode
from _mcast.config.cluster import ClusterConfig, LinkMode, Transport
from _mcast.config.corosync_flows import link_flows
from _mcast.net.protocols.firewall.packet import UDP
from _mcast.net.wire.membership import Address
from .catalogue import (
    QUORUM,
    Need,
    NeedKind,
    corosync_connections,
    corosync_needs,
    list_needs,
    multicast_connections,
)
from .delivery import Connection, ConnectionOutcome, Health, TracedRoute
from .filters.routers import router_drops
from .membership import ClusterMembership, derive_membership, incompatibility
from .multicast import MulticastDelivery
from .outcome_cache import OutcomeCache
from .state import SiteState, cluster_nodes
from .tracer import Tracer

Pair = tuple[str, str]
_MEMBERSHIPS: WeakKeyDictionary[SiteState, ClusterMembership] = WeakKeyDictionary()
"""The membership of each state that has been evaluated, because the following states depend on it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class NeedResult:
    """The state of one need. ``pairs`` holds the state of each sender and receiver that is not healthy.

    ``is_redundant`` is true if the cluster keeps working although the need is not met.
    """

    name: str
    title: str
    health: Health
    reason: str = ""
    is_guess: bool = False
    is_redundant: bool = False
    is_storage: bool = False
    pairs: Mapping[Pair, Health] = field(default_factory=dict)
    place: tuple[str, int] | None = None
    """The file and line of the firewall rule that the reason cites."""
    tolerates_old_faults: bool = False
    """Whether a fault that OLD already has is only listed, even if the cluster must be healthy."""
    doubt: AssumptionCode | None = None
    """The code with which the user can accept that the state of the need is unknown."""
    remedy: str = ""
    """As in ``ConnectionOutcome``. The user must follow it, and cannot accept the doubt instead."""

    @property
    def is_outage(self) -> bool:
        """Whether the need is broken, and nothing takes its place."""
        return self.health is Health.BROKEN and not self.is_redundant

    def is_worse_than(self, before: NeedResult | None) -> bool:
        """Return whether the need, or any of its pairs, is in a worse state. A new need has no ``before``."""
        if before is None:
            return self.health is not Health.HEALTHY
        for pair, health in self.pairs.items():
            old_health = before.pairs.get(pair, Health.HEALTHY)
            if health.rank > old_health.rank:
                return True
        is_new_outage = self.is_outage and not before.is_outage and before.health is not Health.UNKNOWN
        return self.health.rank > before.health.rank or is_new_outage


class Assessment:
    """The needs of a state. ``membership`` is much cheaper than ``needs``, and each is computed on demand."""

    def __init__(self, state: SiteState) -> None:
        self.state = state
        self.tracer = Tracer(
            state.powered_hosts, state.switching, state.firewall, state.setting.direct_cables
        )
        self._traced = OutcomeCache(state, self.tracer.evaluate)
        self._multicast = MulticastDelivery(state)
        self._outcomes: dict[Connection, ConnectionOutcome] = {}

    def outcome(self, connection: Connection) -> ConnectionOutcome:
        """Return the result of one connection."""
        outcome = self._outcomes.get(connection)
        if outcome is None:
            outcome = self._untraceable(connection) or self._evaluate(connection)
            self._outcomes[connection] = outcome
        return outcome

    def routes(self, connection: Connection) -> tuple[TracedRoute, ...]:
        """Return the routes of a connection's requests and replies, without simulating snooping."""
        if connection.sender in self.state.off or connection.receiver in self.state.off:
            return ()
        return self._traced.outcome(connection).routes

    def uses(self, address: Address) -> bool:
        """Return whether a connection of any need starts or ends at an address."""
        return any(address in (connection.source, connection.destination) for connection in self.connections)

    def _untraceable(self, connection: Connection) -> ConnectionOutcome | None:
        """Return an unknown result if the destination comes from a file that the model does not read."""
        unread = self.state.setting.unread_addresses.get(connection.destination)
        if unread is None or not self.state.off.isdisjoint((connection.sender, connection.receiver)):
            return None
        reason = f"the model does not know the interface of {connection.destination} on {unread.host}"
        return ConnectionOutcome(Health.UNKNOWN, reason)

    def _evaluate(self, connection: Connection) -> ConnectionOutcome:
        """Trace a connection, and simulate the effect of snooping if it is the cluster's multicast."""
        for host in sorted((connection.sender, connection.receiver)):
            if host in self.state.off:
                return ConnectionOutcome(Health.BROKEN, f"{host} is off")
        traced = self._traced.outcome(connection)
        for dropped in router_drops(self.state, connection).values():
            if dropped.health.rank > traced.health.rank:
                traced = replace(dropped, routes=traced.routes)
        # Switches flood the link-local group of VRRP, so only corosync's group depends on snooping.
        is_snooped = connection.group is not None and connection.protocol == UDP
        # The path is known if the outcome is not broken, and at most a firewall rule is uncertain.
        has_path = traced.health is not Health.BROKEN and bool(traced.mtu or traced.place)
        if is_snooped and has_path and self.state.setting.drops_multicast:
            return ConnectionOutcome(Health.BROKEN, "the output of the nodes shows that multicast is lost")
        needs_simulation = is_snooped and has_path and self.state.setting.simulates_snooping
        if not needs_simulation:
            return traced
        simulated = self._multicast.outcome(connection)
        if simulated.health is Health.BROKEN:
            return simulated
        if simulated.health.rank > traced.health.rank:
            return replace(simulated, mtu=traced.mtu)  # Only the trace determines the MTU.
        return traced

    @cached_property
    def loss_cycle_s(self) -> float:
        """The period with which the loss of corosync's multicast comes and goes, or 0 if it does not."""
        cycle_s = 0.0
        for connection in multicast_connections(self.state):
            if self.outcome(connection).health is Health.BROKEN:
                cycle_s = max(cycle_s, self._multicast.loss_cycle_s(connection))
        return cycle_s

    def refresh_outcomes(self) -> dict[str, ConnectionOutcome]:
        """Return whether each node with a firewall keeps its membership on the snooping switches."""
        outcomes = {}
        if self.state.setting.simulates_snooping:
            for connection in multicast_connections(self.state):
                if outcome := self._multicast.refresh_outcome(connection):
                    outcomes[connection.receiver] = outcome
        return outcomes

    @cached_property
    def _corosync(self) -> list[Need]:
        return list(corosync_needs(self.state))

    @property
    def membership(self) -> ClusterMembership:
        """The memberships, the quorum and the fencing. A link whose state is unknown counts as working."""
        # The earlier states are evaluated in a loop, because a long rollout would exceed the recursion limit.
        pending = []
        state: SiteState | None = self.state
        while state is not None and state not in _MEMBERSHIPS:
            pending.append(self if state is self.state else Assessment(state))
            state = state.previous
        for assessment in reversed(pending):
            _MEMBERSHIPS[assessment.state] = assessment._derive_membership()
        return _MEMBERSHIPS[self.state]

    def _derive_membership(self) -> ClusterMembership:
        links = self._link_outcomes()
        connected_pairs = []
        for first, second in combinations(self.state.running, 2):
            if self._mismatch(first, second):
                continue
            if links_of_pair := links.get(frozenset((first, second))):
                is_connected = self._is_connected(first, links_of_pair)
            else:
                # Nothing can be traced if an address is unresolved, and an unknown link counts as working.
                is_connected = self._has_unresolved_link(first, second)
            if is_connected:
                connected_pairs.append((first, second))
        previous = None if self.state.previous is None else _MEMBERSHIPS[self.state.previous]
        return derive_membership(self.state, connected_pairs, self.nodes_with_device(), previous)

    def _link_outcomes(self) -> dict[frozenset[str], dict[int, list[ConnectionOutcome]]]:
        """Return the outcomes of corosync's connections, by their pair of nodes and then by link number."""
        links: dict[frozenset[str], dict[int, list[ConnectionOutcome]]] = {}
        for need in self._corosync:
            if need.link is None:
                continue
            for connection in need.connections:
                pair = frozenset((connection.sender, connection.receiver))
                links_of_pair = links.setdefault(pair, {})
                links_of_pair.setdefault(need.link, []).append(self.outcome(connection))
        return links

    def nodes_with_device(self) -> set[str]:
        """Return the nodes that may reach the quorum device."""
        nodes = set()
        for need in self._corosync:
            if need.kind is not NeedKind.DEVICE:
                continue
            for connection in need.connections:
                if self.outcome(connection).health is not Health.BROKEN:
                    nodes.add(connection.sender)
        return nodes

    def _mismatch(self, first: str, second: str) -> str:
        """Return why the configurations of two running nodes keep them apart, or an empty string."""
        running = self.state.running
        if setting := incompatibility(running[first], running[second]):
            return f"{first} and {second} differ in their {setting}"
        for node, peer in ((first, second), (second, first)):
            if peer not in cluster_nodes(running[node]):
                return f"the node list of {node} lacks {peer}"
        return ""

    def _has_unresolved_link(self, first: str, second: str) -> bool:
        """Return whether the input does not resolve an address on a link between two running nodes."""
        running = {node: self.state.running[node] for node in (first, second)}
        for need in corosync_needs(replace(self.state, running=running)):
            if need.kind is NeedKind.LINK and any(fault.health is Health.UNKNOWN for fault in need.faults):
                return True
        return False

    def _is_connected(self, node: str, links: Mapping[int, Sequence[ConnectionOutcome]]) -> bool:
        """Return whether a node exchanges messages with a peer, given the outcomes of each of their links."""
        config = self.state.running[node]
        data_mtu = _data_mtu(links) if config.transport is Transport.KNET else math.inf
        flows = len(link_flows(config.transport, config.port))
        for number in _by_preference(links, config):
            directions = links[number]
            failures = [outcome for outcome in directions if _drops_packets(outcome, size=data_mtu)]
            if not failures:
                has_both_directions = len(directions) > flows
                if has_both_directions:
                    return True
                continue
            # A link that drops only large packets still passes its pings, so no other link takes over.
            passes_pings = all(failure.mtu > 0 for failure in failures)
            if passes_pings and config.knet.link_mode is not LinkMode.ACTIVE:
                return False
        return False

    @cached_property
    def catalogue(self) -> list[Need]:
        """The needs other than quorum that the user has not excluded."""
        needs = [need for need in list_needs(self.state) if need.name not in self.state.setting.ignored]
        return [self._best_alternative(need) for need in needs]

    @property
    def connections(self) -> list[Connection]:
        """The connections of all needs in the catalogue."""
        return [connection for need in self.catalogue for connection in need.connections]

    @property
    def tracked_ports(self) -> set[tuple[str, int]]:
        """The hosts and UDP ports that a firewall closes, but that connection tracking keeps reachable."""
        return {(each.receiver, each.port) for each in self.connections if self.outcome(each).needs_tracking}

    def _best_alternative(self, need: Need) -> Need:
        """Return the first way to meet a need that is not broken, or else the need itself."""
        if not need.alternatives:
            return need
        for choice in (need, *need.alternatives):
            if self._result(choice).health is not Health.BROKEN:
                return choice
        return need

    @cached_property
    def needs(self) -> dict[str, NeedResult]:
        """The result of each need by its name, starting with quorum."""
        results = {need.name: self._result(need) for need in self.catalogue}
        return {QUORUM: self._quorum(results.values()), **results}

    def _result(self, need: Need) -> NeedResult:
        """Combine the outcomes of a need's connections. The worst outcome describes the whole need."""
        failing = self._failing_connections(need)
        worst_by_pair: dict[Pair, Health] = {}
        for connection in failing:
            pair = connection.sender, connection.receiver
            health = self.outcome(connection).health
            worst_so_far = worst_by_pair.get(pair, Health.HEALTHY)
            if health.rank > worst_so_far.rank:
                worst_by_pair[pair] = health

        outcomes = [*need.faults, *map(self.outcome, failing)]
        worst = max(outcomes, key=severity, default=ConnectionOutcome())
        return NeedResult(
            name=need.name,
            title=need.title,
            health=worst.health,
            reason=worst.reason,
            is_guess=worst.is_guess,
            place=worst.place,
            remedy=worst.remedy,
            is_redundant=need.kind is not NeedKind.SERVICE and self.membership.is_whole,
            is_storage=need.is_storage,
            pairs=worst_by_pair,
        )

    def _failing_connections(self, need: Need) -> list[Connection]:
        """Return the connections of a need that are not healthy, with the most informative ones first."""
        failing = []
        failure_counts: Counter[str] = Counter()
        for connection in need.connections:
            if self.outcome(connection).health is not Health.HEALTHY:
                failing.append(connection)
                failure_counts.update((connection.sender, connection.receiver))
        # The fault is most likely at the host that takes part in most failures, so describe its connections.
        return sorted(failing, key=lambda connection: failure_counts[connection.receiver], reverse=True)

    def _quorum(self, others: Iterable[NeedResult]) -> NeedResult:
        """Return the result of the quorum, which inherits the uncertainty of the corosync links."""
        membership = self.membership
        healthy = NeedResult(name=QUORUM, title="quorum", health=Health.HEALTHY)
        if not self.state.running:
            return replace(healthy, health=Health.BROKEN, reason="corosync is stopped on all nodes")
        link_names = {need.name for need in self._corosync if need.kind is NeedKind.LINK}
        links = [result for result in others if result.name in link_names]
        if membership.is_whole:
            # The membership counts an unknown link as working, so it proves nothing if all are unknown.
            if links and all(link.health is Health.UNKNOWN for link in links):
                return replace(links[0], name=QUORUM, title="quorum", is_redundant=False, pairs={})
            return healthy

        reason = membership.problem
        if membership.consequence:
            reason += f"; {membership.consequence}"
        if self._loses_only_large_packets():
            reason += ", unless kronosnet keeps or finds a smaller packet size in time"
        broken_links = [link for link in links if link.health is Health.BROKEN]
        return replace(
            healthy,
            health=Health.BROKEN,
            reason=reason,
            is_guess=any(link.is_guess for link in broken_links),
            # Each node counts as a pair, so that ``is_worse_than`` notices a further node without quorum.
            pairs={(node, node): Health.BROKEN for node in membership.without_quorum},
        )

    def _loses_only_large_packets(self) -> bool:
        """Return whether MTUs are the only fault of the kronosnet links, whose discovery may avoid it."""
        if any(config.transport is not Transport.KNET for config in self.state.running.values()):
            return False
        outcomes = map(self.outcome, corosync_connections(self.state))
        mtus = [outcome.mtu for outcome in outcomes if outcome.health is Health.BROKEN]
        return bool(mtus) and all(mtus)

    @property
    def cause(self) -> str:
        """The most likely reason why the membership is not whole."""
        for first, second in combinations(self.state.running, 2):
            if mismatch := self._mismatch(first, second):
                return mismatch
        reasons = []
        for need in self._corosync:
            result = self._result(need)
            if result.health is Health.BROKEN:
                reasons.append(f"{result.title}: {result.reason}")
        if reasons:
            return "; ".join(dict.fromkeys(reasons))
        if len(self.membership.partitions) > 1:
            return "the nodes have no corosync link in common"
        if self.membership.votes.is_waiting:
            return "wait_for_all withholds quorum until all nodes have joined"
        return "too few nodes are running"


def severity(outcome: ConnectionOutcome) -> tuple[int, bool]:
    """Rank an outcome by its health. Of two equal faults, a certain one outranks a guess."""
    return outcome.health.rank, not outcome.is_guess


def _by_preference(numbers: Iterable[int], config: ClusterConfig) -> list[int]:
    """Sort some links as kronosnet prefers them: by the highest priority, and then by the lowest number."""
    priorities = {link.number: link.priority for link in config.knet.links}
    return sorted(numbers, key=lambda number: (-priorities.get(number, 1), number))


def _drops_packets(outcome: ConnectionOutcome, size: float) -> bool:
    """Return whether a connection loses packets of a size. A broken one may still pass smaller packets."""
    return outcome.health is Health.BROKEN and outcome.mtu < size


def _data_mtu(links: Mapping[int, Sequence[ConnectionOutcome]]) -> float:
    """Return the size of kronosnet's packets. All links share the MTU of the smallest working link."""
    mtu = math.inf
    for outcomes in links.values():
        for outcome in outcomes:
            if outcome.health is not Health.BROKEN and outcome.mtu:
                mtu = min(mtu, outcome.mtu)
    return mtu
