"""Find the paths on which a modelled network loses the packets of a cluster.

A ring that loses multicast breaks up differently in every run. The paths that lose probes do not change, so
they are compared with the evidence instead.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from itertools import combinations

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner.sensitivity import Unknown, unknown_of, vendor_defaults
from _mcast.errors import ScenarioError
from _mcast.net.protocols.firewall.loading import load_ruleset
from _mcast.net.protocols.firewall.outcomes import outcome
from _mcast.net.protocols.firewall.packet import UDP, ConntrackState, Direction, Packet
from _mcast.net.protocols.firewall.rules import TooManyRulesError
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan, PlanHost
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.source import Data
from _mcast.testing.trial import Edit, TimedBatch, duration, edited
from ..diagnosis.topics.hosts.link_directions import Delivery
from ..diagnosis.traffic import Traffic
from ..health.comparison import Aspect, HealthPattern, Property
from ..health.losses import Losses
from ..health.measurement import run_differences
from ..health.symptom import Symptom
from ..ingest.draft.measured_profiles import list_alternatives
from ..ingest.valid_draft import ValidDraft
from ..model.changes import NO_CONDITIONS, FaultConditions
from .forecast import (
    LONG_S,
    MULTICAST_CLUSTER,
    SETTLED_S,
    Forecast,
    cluster_of,
    load_draft,
    node_names,
    running_nodes,
    with_conditions,
)
lazy from ..changes.needs.delivery_check import DeliveryLoss, DeliveryResult, Pair, measure_delivery
lazy from ..changes.needs.workload import Workload

_TRACE = "loss-trace"
_MIN_LOSS_S = 5.0
"""The shortest loss that breaks a ring."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LossTrace:
    """The losses between some ``nodes``, and the unverified vendor defaults on which they depend."""

    nodes: tuple[str, ...]
    losses: Losses
    unknowns: tuple[Unknown, ...]

    def explains(self, observed: Symptom) -> bool:
        """Return whether only multicast is lost, on the paths and at the time that the evidence allows."""
        losses, nodes = self.losses, self.nodes
        holds = losses.path_properties(nodes) | losses.reception_properties(nodes)
        shown = HealthPattern(holds=holds | losses.peer_properties(nodes), onset_s=losses.onset_s)
        differences = run_differences(observed, shown, nodes, (), uses_multicast=True)
        return bool(losses.only_multicast) and not differences

    def unexplained_splits(self, observed: Symptom) -> Iterator[Assumption]:
        """Yield an assumption if two nodes are apart, although only other nodes lose unicast traffic.

        An unstable ring in the model passes through such a state, so that match is no explanation.
        """
        lost = {frozenset(pair) for pair in self.losses.unicast | self.losses.multicast}
        together = {}
        for first, second in combinations(self.nodes, 2):
            if all(({first, node} in lost) == ({second, node} in lost) for node in self.nodes):
                together[Property.of_pair(Aspect.PEERS, (first, second))] = True
        shown = HealthPattern(holds=together)
        splits = run_differences(observed, shown, self.nodes, (), uses_multicast=True)
        if splits and self.losses.unicast:
            first, second = splits[0].nodes
            reason = f"{first} and {second} are apart without a loss in the model; a second fault is possible"
            yield AssumptionCode.START_MISMATCH.assumption(file="model", reason=reason)


def trace_losses(variant: LoadedVariant, plan: Plan, batch: TimedBatch, traffic: Traffic) -> LossTrace | None:
    """Predict the delivery of a cluster's multicast and of its token.

    Return None unless the plan has a cluster that uses multicast. Raises TimeLimitError.
    """
    cluster = cluster_of(plan)
    if cluster is None or not cluster.transport.needs_multicast or cluster.broadcast:
        return None
    result, names = _probe(variant, cluster, batch), _endpoint_names(plan, cluster, traffic)
    running = tuple(node_names(plan, traffic)[node] for node in running_nodes(variant, cluster))
    multicast = _lasting_losses(result.losses, names)
    losses = Losses(
        multicast=frozenset(multicast),
        unicast=frozenset(_lasting_losses(result.unicast_losses, names)),
        onset_s=min(multicast.values(), default=None),
        delayed=frozenset(pair for pair, at_s in multicast.items() if at_s > SETTLED_S),
    )
    unknowns = tuple(map(unknown_of, vendor_defaults(result.defaults)))
    return LossTrace(nodes=running, losses=losses, unknowns=unknowns)


def trace_probes(
    valid: ValidDraft, observed: Symptom, batch: TimedBatch, traffic: Traffic
) -> tuple[ValidDraft, LossTrace | None]:
    """Return a draft in which a multicast cluster represents the failed probes, and its losses.

    The losses are None unless a probe has failed and a switch is known. Raises TimeLimitError.
    """
    if all(observed.probes.values()) or not any(switch.is_read for switch in valid.draft.switches):
        return valid, None
    valid = replace(valid, draft=replace(valid.draft, cluster=MULTICAST_CLUSTER, cluster_links=()))
    try:
        variant = load_draft(valid)
        return valid, trace_losses(variant, build(variant), batch, traffic)
    except ScenarioError:  # The hosts cannot form a cluster.
        return valid, None


def with_directions(predicted: Forecast, observed: Symptom, batch: TimedBatch, traffic: Traffic) -> Forecast:
    """Add the direction of the predicted unicast losses, if the evidence shows a loss in only one direction.

    Only a cluster with a single link is traced. Raises TimeLimitError.
    """
    cluster = cluster_of(predicted.plan)
    one_way = []
    for direction, delivery in observed.directions.items():
        if delivery is Delivery.NONE and observed.directions.get(direction.reverse()) is Delivery.ALL:
            one_way += [direction, direction.reverse()]
    if cluster is None or len(cluster.knet.links) != 1 or not one_way or predicted.failure is None:
        return predicted
    names = _endpoint_names(predicted.plan, cluster, traffic)
    lost = _lasting_losses(_probe(predicted.variant, cluster, batch).unicast_losses, names)
    hosts = {names[host.name]: host for host in predicted.plan.hosts if host.name in names}
    directions = {}
    if lost:
        for direction in one_way:
            is_lost = (direction.sender, direction.receiver) in lost
            if is_lost and observed.directions[direction] is Delivery.ALL:
                ends = hosts[direction.sender], hosts[direction.receiver]
                if _needs_tracked_connection(*ends, cluster):
                    continue  # The real connection can be older than the rules, unlike that of the model.
            directions[direction] = Delivery.NONE if is_lost else Delivery.ALL
    symptom = replace(predicted.health.symptom, directions=directions)
    return replace(predicted, health=replace(predicted.health, symptom=symptom))


def _needs_tracked_connection(sender: PlanHost, receiver: PlanHost, cluster: PlanCorosync) -> bool:
    """Return whether two firewalls pass the cluster's packets only as part of an established connection."""
    port = cluster.port_of(cluster.knet.links[0])
    packet = Packet(
        protocol=UDP,
        source=sender.unicast_for(cluster.heard_group),
        destination=receiver.unicast_for(cluster.heard_group),
        source_port=port,
        destination_port=port,
    )

    def passes(state: ConntrackState) -> bool:
        for host, direction in ((sender, Direction.OUT), (receiver, Direction.IN)):
            ruleset, _ = load_ruleset(host.firewall)
            if not outcome(ruleset, replace(packet, state=state, interface=host.interface), direction).passes:
                return False
        return True

    try:
        return passes(ConntrackState.ESTABLISHED) and not passes(ConntrackState.NEW)
    except TooManyRulesError:
        return False


def _probe(variant: LoadedVariant, cluster: PlanCorosync, batch: TimedBatch) -> DeliveryResult:
    """Replace a cluster that has one link with probes that use its group and its ports, and predict them."""
    (link,) = cluster.knet.links
    workload = Workload(transport=cluster.transport.value, is_multicast=False, port=cluster.port)
    if cluster.transport.needs_multicast:
        workload = replace(workload, is_multicast=True, group=str(cluster.group), ttl=cluster.hops)
    endpoints = dict(zip(cluster.hosts, cluster.endpoints(link), strict=True))
    running: Data = [endpoints[node] for node in running_nodes(variant, cluster)]
    mesh: Data = {"mesh": running, "group": workload.group, "ttl": workload.ttl}
    edits: list[Edit] = [(("traffic", _TRACE), mesh), (("expect",), None), (("duration",), duration(LONG_S))]
    edits += [(("traffic", name), None) for name in variant.scenario.traffic]
    return measure_delivery(batch.predict(workload.apply(build(edited(variant, edits)), ())))


def _endpoint_names(plan: Plan, cluster: PlanCorosync, traffic: Traffic) -> dict[str, str]:
    """Return the diagnosis' name for the node of each interface on the cluster's first link."""
    names, endpoints = node_names(plan, traffic), cluster.endpoints(cluster.knet.links[0])
    return {endpoint: names[node] for endpoint, node in zip(endpoints, cluster.hosts, strict=True)}


def _lasting_losses(losses: Mapping[Pair, DeliveryLoss], names: Mapping[str, str]) -> dict[Pair, float]:
    """Return the time at which each loss that breaks a ring begins, by its renamed sender and receiver."""
    onsets_s = {}
    for (sender, receiver), loss in losses.items():
        if loss.breaks_cluster(_MIN_LOSS_S):
            onsets_s[names[sender], names[receiver]] = loss.at_s
    return onsets_s


def select_default(
    valid: ValidDraft, trace: LossTrace, observed: Symptom, batch: TimedBatch, traffic: Traffic
) -> FaultConditions:
    """Return the conditions with the first alternative to a vendor default that explains the evidence.

    ``trace`` is the result for the unchanged draft. Raises TimeLimitError.
    """
    for selected in list_alternatives(trace.unknowns):
        if batch.left_s < batch.within_s / 2:
            break  # The prediction and the search for a fix need the remaining time.
        conditions = FaultConditions(default=selected)
        try:
            variant = load_draft(with_conditions(valid, conditions))
            other = trace_losses(variant, build(variant), batch, traffic)
        except ScenarioError:
            continue  # The configuration contradicts this value, or a scenario cannot express it.
        if other is not None and other.explains(observed):
            return conditions
    return NO_CONDITIONS
