"""Select the assumptions on which the simulations of a change depend."""

import math
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode, AssumptionKind, AssumptionTopic
from _mcast.engine.batch.coordinator import Batch
from _mcast_site.ingest.draft.model import Draft
from _mcast_site.ingest.load import Site
from .comparison import NetworkComparison
from .inputs.recorded_faults import summarise_recorded_faults
from .losses import Finding
from .network_models import SimulatedNetwork
from .pairing import DevicePair
from .site import Deployment
from .switches.change import is_setting

_CLUSTER_GUESSES = frozenset(
    {AssumptionCode.CLUSTER_VLAN, AssumptionCode.NODE_PLACEMENT, AssumptionCode.GENERIC_SWITCH}
)


def network_assumptions(
    networks: Sequence[SimulatedNetwork],
    topology: Draft,
    devices: Sequence[DevicePair],
    *,
    has_cluster_config: bool,
) -> list[Assumption]:
    """Return the assumptions that the result depends on.

    ``topology`` is the draft from before the change that decided which networks are simulated. An
    assumption that applies both before and after the change refers to the new files.
    """
    assumptions = list(_planned_assumptions(networks))
    seen = {(assumption.reason, assumption.text) for assumption in assumptions}
    guesses = list(_guesses_before_change(networks))
    # A guess about the topology also matters if it is the reason why no network is simulated.
    if networks or _has_changed_device(devices):
        guesses += [entry for entry in topology.assumptions if entry.has_topic(AssumptionTopic.TOPOLOGY)]
    for assumption in guesses:
        if (assumption.reason, assumption.text) not in seen:
            seen.add((assumption.reason, assumption.text))
            assumptions.append(assumption)

    if has_cluster_config or any(network.is_cluster for network in networks):
        return assumptions
    if not networks:
        return []
    # The importer always drafts a cluster. Its guesses about that cluster do not affect the other networks.
    return [assumption for assumption in assumptions if assumption.code not in _CLUSTER_GUESSES]


def draft_in_vlan(site: Deployment, vlan: int, *, detected: Draft, source: str) -> Draft:
    """Draft the cluster in the VLAN that the user has selected.

    If the ``detected`` draft has a cluster, record the VLAN as a guess about its configuration ``source``.
    """
    draft = site.draft(vlan)
    if not (detected.cluster and source):
        return draft
    reason = f"VLAN {vlan} is assumed to be the cluster VLAN because it is the VLAN being checked"
    guess = AssumptionCode.CLUSTER_VLAN.assumption(file=source, reason=reason)
    return replace(draft, assumptions=(*draft.assumptions, guess.with_topic(AssumptionTopic.TOPOLOGY)))


def _planned_assumptions(networks: Sequence[SimulatedNetwork]) -> Iterator[Assumption]:
    """Yield the assumptions about the networks after the change."""
    for network in networks:
        for assumption in network.planned.draft.assumptions:
            # The networks outside the cluster always use placeholder hosts.
            if network.is_cluster or assumption.kind is not AssumptionKind.STAND_IN:
                yield assumption


def _guesses_before_change(networks: Sequence[SimulatedNetwork]) -> Iterator[Assumption]:
    """Yield the guesses about the simulated networks before the change."""
    for network in networks:
        for assumption in network.today.draft.assumptions:
            if assumption.kind is AssumptionKind.GUESS:
                yield assumption


def _has_changed_device(devices: Sequence[DevicePair]) -> bool:
    """Return whether a setting changes in any file other than the cluster configuration."""
    for pair in devices:
        if pair.old.device.cluster is None and any(is_setting(change) for change in pair.changes):
            return True
    return False


def assumptions_among(
    findings: Sequence[Finding], comparisons: Sequence[NetworkComparison], before: Site, after: Site
) -> list[Assumption]:
    """Return the assumptions among the findings that are worth reporting, given the simulations."""
    assumptions = [finding for finding in findings if isinstance(finding, Assumption)]
    assumptions = summarise_recorded_faults(assumptions, before, after)
    if any(comparison.worse for comparison in comparisons):  # This assumption limits only a pass.
        return [entry for entry in assumptions if entry.code is not AssumptionCode.CLUSTER_TRAFFIC_ONLY]
    return assumptions


def vary_vendor_defaults(
    comparisons: Sequence[NetworkComparison],
    limit: int,
    cluster_traffic: Callable[[SimulatedNetwork], dict[str, object] | None],
    batch: Batch,
    on_progress: Callable[[int, str], None],
) -> tuple[list[Assumption], list[str]]:
    """Simulate other vendor defaults. Return the assumed defaults, and the remarks on their effect."""
    limit_per_network = math.ceil(limit / max(len(comparisons), 1))
    assumptions: list[Assumption] = []
    remarks: list[str] = []
    for done, comparison in enumerate(comparisons):
        on_progress(done, "alternatives of the vendor defaults")
        traffic = cluster_traffic(comparison.network)
        sensitivity = comparison.sensitivity(limit_per_network, batch, traffic)
        assumptions += sensitivity.revise(comparison.defaults(can_fence=traffic is not None))
        remarks += [f"For VLAN {comparison.network.vlans[0]}, {text}." for text in sensitivity.remarks]
    return assumptions, remarks
