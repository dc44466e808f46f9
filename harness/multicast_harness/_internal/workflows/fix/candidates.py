"""Lists the candidate changes for the network of a scenario.

Changes that are already in place or that cannot have any effect are omitted.
"""

from __future__ import annotations

from itertools import chain

from multicast_harness._internal.plan.types.model import Plan
from multicast_harness._internal.scenario.loader import LoadedVariant
from multicast_harness._internal.workflows.fix.bridge_candidates import bridge_changes
from multicast_harness._internal.workflows.fix.cluster_candidates import setting_changes
from multicast_harness._internal.workflows.fix.host_candidates import host_changes
from multicast_harness._internal.workflows.fix.model import CandidateChange, Change, Place, Risk
from multicast_harness._internal.workflows.fix.port_candidates import port_changes
from multicast_harness._internal.workflows.fix.switch_candidates import switch_changes
from multicast_harness._internal.workflows.fix.traffic_candidates import (
    cluster_changes,
    group_changes,
    packet_size_changes,
)
from multicast_harness._internal.workflows.fix.vlan_candidates import vlan_changes

__all__ = ["CandidateChange", "Change", "Place", "Risk", "candidate_changes"]


def candidate_changes(variant: LoadedVariant, plan: Plan) -> tuple[CandidateChange, ...]:
    """Return all candidate changes for a network, lowest risk first."""
    network = variant.scenario.network
    found = chain(
        switch_changes(network, plan),
        port_changes(variant, plan),
        bridge_changes(network),
        host_changes(network, plan),
        vlan_changes(network),
        cluster_changes(variant, plan),
        setting_changes(plan),
        packet_size_changes(variant),
        group_changes(variant, plan),
    )
    return tuple(sorted(found, key=lambda move: move.risk))
