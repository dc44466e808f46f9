"""Predict the state of an imported network within a time limit, and compare it with the observed symptom."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.availability import Availability, clipped
from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import Transport
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.scenario.loader import LoadedVariant, load
from _mcast.scenario.source import Data
from _mcast.scenario.variant_merging import BASE
from _mcast.testing.trial import Edit, TimedBatch, duration, edited
from ..diagnosis.topics.hosts.link_directions import Delivery
from ..diagnosis.traffic import Traffic
from ..health.comparison import Aspect, HealthPattern, Property
from ..health.losses import Losses
from ..health.measurement import RunHealth, links_by_node, measure_health, run_differences
from ..health.symptom import Symptom, View
from ..ingest.draft.fault_conditions import condition_assumptions, with_switch_conditions
from ..ingest.draft.model import DraftNode
from ..ingest.draft.nodes import NodeIdentity
from ..ingest.draft.text import scenario_text
from ..ingest.load import Site
from ..ingest.valid_draft import ValidDraft, draft_site, valid_draft, with_profiles
from ..model.changes import NO_CONDITIONS, FaultConditions
from .missing_input.guesses import without_identified_folders
from .recorded_nodes import own_configs, without_icmp_limits

SETTLED_S = 45.0
"""The time by which a healthy cluster has formed."""
SHORT_S = 75.0
"""A simulated duration long enough to show any fault that does not depend on snooping timers."""
EXPIRED_S = 300.0
"""A simulated duration long enough for memberships with the default timeout of 260 s to expire."""
LONG_S = 600.0
"""A simulated duration long enough for all memberships and router ports to expire."""
PROBE = "probe"
MULTICAST_CLUSTER = "totem {\n  version: 2\n  cluster_name: unknown\n  transport: udp\n}\n"
"""The configuration that stands in for a missing corosync.conf."""
_PROBE_GROUP = "239.192.3.20"
_MAX_PAUSE = "10s"
_STALL_S = 5.0
_SHUTDOWN_S = 15.0
"""The time at which an absent node leaves. The cluster has formed by then, and settles again in time."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Forecast:
    """The model's prediction for a variant that expects a healthy network.

    ``health`` covers the time after the cluster could form. ``symptom`` contains each node's worst view, and
    is stalled if the ring stalled at some time with all its members. ``failure`` is the first expectation
    that failed. ``losses`` describes the paths of a multicast cluster, if they have been traced.
    """

    variant: LoadedVariant
    plan: Plan
    symptom: Symptom
    health: RunHealth = field(default_factory=RunHealth)
    losses: Losses | None = None
    failure: Verdict | None
    assumptions: tuple[Assumption, ...]

    def describe(self) -> str:
        """Describe the predicted state, without a final full stop."""
        if self.failure is not None and self.losses is not None and self.losses.only_multicast:
            return f"{self.losses.describe(self.symptom.size)}, so the ring fails"
        if self.failure is None or self.symptom.is_faulty:
            return self.symptom.describe() or "multicast reaches every host"
        return re.sub(r"^\S+ at [\d.]+ s: ", "", self.failure.got)

    def differences(self, observed: Symptom) -> list[Property]:
        """Return the stable properties in which this prediction differs from an observed symptom."""
        cluster = cluster_of(self.plan)
        links = [] if cluster is None else [link.number for link in cluster.knet.links]
        shown = HealthPattern()
        if cluster is not None:
            has_ring_fault = observed.has_cluster_fault or observed.is_stalled
            shown = self.health.pattern(links, self.losses if has_ring_fault else None)
        # The model has no daemon that stops, so a stopped daemon counts only through the memberships.
        holds = {key: value for key, value in shown.holds.items() if key.aspect is not Aspect.DAEMON}
        holds |= {Property(Aspect.MULTICAST, pair): arrived for pair, arrived in self.symptom.probes.items()}

        nodes = {*self.health.views, *(sender for sender, _ in self.symptom.probes)}
        uses_multicast = bool(self.symptom.probes) or cluster is None or cluster.transport.needs_multicast
        differences = run_differences(
            observed, replace(shown, holds=holds), sorted(nodes), links, uses_multicast=uses_multicast
        )
        # The model records no links to a node that is off.
        absent = self.health.views.keys() - self.symptom.views.keys()
        differences = [key for key in differences if absent.isdisjoint(key.nodes)]
        # The symptom of a host that the model lacks is not reproduced.
        differences += [Property(Aspect.MEMBERSHIP, (node,)) for node in observed.views if node not in nodes]
        if self.symptom.probes:
            for pair, has_arrived in observed.probes.items():
                if not has_arrived and pair not in self.symptom.probes:
                    differences.append(Property(Aspect.MULTICAST, pair))
        return differences

    def only_adds_direction(self, observed: Symptom) -> bool:
        """Return whether the only difference is that a loss in one direction also affects the other."""
        aspects = {key.aspect for key in self.differences(observed)}
        return aspects == {Aspect.DIRECTION} and Delivery.ALL not in self.health.symptom.directions.values()


def import_site(site: Site, nodes: tuple[NodeIdentity, ...] = ()) -> ValidDraft:
    """Import a site without its observed faults, which the diagnosis reports itself. Raises HarnessError.

    If ``nodes`` are given, they replace the site's cluster.
    """
    names = [node.name or node.address for node in site.cluster.nodes] if site.cluster else []
    assumptions = without_identified_folders(site.input_assumptions, site.inputs, names)
    drafted = without_icmp_limits(draft_site(site, site.options.vlan, assumptions, nodes=nodes))
    valid = with_profiles(valid_draft(drafted, site.devices), site.measured)
    return replace(valid, own_configs=tuple(own_configs(site, valid.draft)))


def load_draft(valid: ValidDraft, *, replays: bool = False) -> LoadedVariant:
    """Load a draft scenario without the failover test and the guessed fencing policy that the importer adds.

    Unless ``replays`` is true, interfaces that were observed to be down are brought up, and all nodes use
    the same cluster configuration. Any failure then results from a setting that the model can repair.
    """
    draft = valid.draft
    kept = tuple(entry for entry in draft.assumptions if entry.code is not AssumptionCode.FENCING_POLICY)
    nodes = draft.nodes if replays else tuple(map(_brought_up, draft.nodes))
    fencing = draft.fencing if draft.specified_fencing else ""
    draft = replace(draft, nodes=nodes, tests_failover=False, fencing=fencing, assumptions=kept)
    if replays:  # A fenced node returns idle, so the collected HA status does not apply to a past incident.
        draft = replace(draft, armed_nodes=None)
    text = scenario_text(draft, (), max_speed=valid.speed)
    variant = load(Path("case.scenario.yaml"), text=text).variant(BASE)
    edits: list[Edit] = []
    if valid.absent_nodes:
        edits.append((("timeline",), list(_shutdowns(valid))))
    if replays:
        edits += ((("traffic", "ring", "except", node), {"config": own}) for node, own in valid.own_configs)
    return edited(variant, edits) if edits else variant


def _shutdowns(valid: ValidDraft) -> Iterator[Data]:
    """Yield the steps that switch off the absent nodes, and their bridges, which may be queriers."""
    for node in valid.draft.nodes:
        if node.name in valid.absent_nodes:
            yield {"at": duration(_SHUTDOWN_S), "shutdown": node.name}
            for bridge in sorted({nic.on for nic in node.interfaces if nic.on.startswith(f"{node.name}-")}):
                yield {"at": duration(_SHUTDOWN_S + 3), "power_off": bridge}


def running_nodes(variant: LoadedVariant, cluster: PlanCorosync) -> list[str]:
    """Return the nodes that the timeline of an imported network does not switch off."""
    absent = {step.shutdown for step in variant.scenario.timeline}
    return [node for node in cluster.hosts if node not in absent]


def without_guessed_snooping(valid: ValidDraft) -> ValidDraft:
    """Return a draft whose guessed switches forward everything.

    The defaults of a switch that the importer invented are not evidence about the real network.
    """
    return with_conditions(valid, NO_CONDITIONS)


def with_conditions(valid: ValidDraft, conditions: FaultConditions) -> ValidDraft:
    """Return a draft whose switches behave as some conditions specify."""
    draft = valid.draft
    settings = {switch.name: switch.settings for switch in draft.switches}
    unknown = [switch.name for switch in draft.switches if not switch.is_read]
    entries = with_switch_conditions(settings, conditions, unknown)
    switches = tuple(replace(switch, settings=entries[switch.name]) for switch in draft.switches)
    assumptions = (*draft.assumptions, *condition_assumptions(conditions, file="model"))
    return replace(valid, draft=replace(draft, switches=switches, assumptions=assumptions))


def _brought_up(node: DraftNode) -> DraftNode:
    return replace(node, is_down=False, nics=tuple(map(_brought_up, node.nics)))


def with_probe(variant: LoadedVariant) -> LoadedVariant:
    """Add a multicast stream that represents omping, and remove all other traffic except the cluster's."""
    cluster = cluster_of(build(variant))
    others = [name for name in variant.scenario.traffic if cluster is None or name != cluster.name]
    removed = [(("traffic", name), None) for name in others]
    stream: Data = {"group": _PROBE_GROUP, "rate": "1/s"}
    return edited(variant, [(("traffic", PROBE), stream), *removed, (("expect",), [_delivery()])])


def cluster_of(plan: Plan) -> PlanCorosync | None:
    """Return the cluster of an imported network, or None if the input had no cluster configuration."""
    return next((tool for tool in plan.tools if isinstance(tool, PlanCorosync)), None)


def depends_on_snooping(plan: Plan) -> bool:
    """Return whether a network can fail minutes after its start, when snooping state expires."""
    cluster = cluster_of(plan)
    return cluster is None or cluster.transport.needs_multicast or bool(plan.vxlans or plan.streams)


def healthy_expectations(plan: Plan, end_s: float) -> list[Data]:
    """Return the expectations that a healthy network meets until ``end_s``."""
    expectations: list[Data] = [_delivery()] if any(stream.name == PROBE for stream in plan.streams) else []
    if (cluster := cluster_of(plan)) is not None:
        check: dict[str, Data] = {"cluster": cluster.name, "at": duration(end_s), "ring": "whole"}
        check |= {"quorate": "all", "since": duration(SETTLED_S), "new_rings": 0, "longest_pause": _MAX_PAUSE}
        expectations.append(check | ({"links": "up"} if cluster.transport is Transport.KNET else {}))
    return expectations


def _delivery() -> Data:
    return {"deliver": PROBE, "from": duration(SETTLED_S), "result": "all"}


def until(variant: LoadedVariant, plan: Plan, end_s: float) -> LoadedVariant:
    """Return a variant that runs until ``end_s`` and expects a healthy network."""
    edits: list[Edit] = [
        (("duration",), duration(end_s + 1)),
        (("expect",), healthy_expectations(plan, end_s)),
    ]
    return edited(variant, edits)


def forecast(
    variant: LoadedVariant, batch: TimedBatch, traffic: Traffic, losses: Losses | None = None
) -> Forecast:
    """Predict a variant created by ``until``. The result uses the same node names as the diagnosis."""
    plan = build(variant)
    prediction = batch.predict(plan)
    verdicts = prediction.outcome.verdicts
    names = node_names(plan, traffic)
    symptom, health = Symptom(), RunHealth()
    if (cluster := cluster_of(plan)) is not None:
        history = History(prediction.records, plan)
        health = measure_health(history, cluster, (SETTLED_S, plan.duration_s), names)
        running = [names[node] for node in running_nodes(variant, cluster)]
        symptom = Symptom(
            size=len(cluster.hosts),
            views={node: min(views, key=_health) for node, views in health.views.items() if node in running},
            links=links_by_node(history, cluster, plan.duration_s - 1, names),
            is_stalled=_has_stalled(Availability(history, cluster), len(running)),
        )
    return Forecast(
        variant=variant,
        plan=plan,
        symptom=replace(symptom, probes=_probes(verdicts[0], names) if plan.streams else {}),
        health=health,
        losses=losses,
        failure=next((verdict for verdict in verdicts if verdict.status is Status.FAILED), None),
        assumptions=prediction.outcome.assumptions,
    )


def node_names(plan: Plan, traffic: Traffic) -> dict[str, str]:
    """Return the name that the diagnosis uses for each planned host."""
    return {host.name: node_name(traffic, host.name, str(host.address)) for host in plan.hosts}


def node_name(traffic: Traffic, name: str, address: str) -> str:
    """Return the name that the diagnosis uses for a planned host."""
    return traffic.name_of(address if traffic.node(name) is None and traffic.node(address) else name)


def _health(view: View) -> tuple[int, bool, list[str]]:
    return view.count or 0, bool(view.is_quorate), sorted(view.members or ())


def _has_stalled(availability: Availability, size: int) -> bool:
    """Return whether a ring of ``size`` nodes stopped delivering or re-formed after ``SETTLED_S``."""
    for node, pauses in availability.pauses.items():
        was_whole = False
        for (from_s, until_s), members in availability.rings(node):
            is_whole = len(members) == size
            stalls = clipped(pauses, max(from_s, SETTLED_S), until_s)
            is_paused = any(end_s - start_s >= _STALL_S for start_s, end_s in stalls)
            if is_whole and (is_paused or (was_whole and from_s > SETTLED_S)):
                return True
            was_whole = is_whole
    return False


def _probes(verdict: Verdict, names: Mapping[str, str]) -> dict[tuple[str, str], bool]:
    matrix = verdict.matrix
    if matrix is None:
        return {}
    wrong = set(matrix.wrong)
    paths = ((sender, receiver) for sender in matrix.senders for receiver in matrix.receivers)
    return {(names[path[0]], names[path[1]]): path not in wrong for path in paths if path[0] != path[1]}
