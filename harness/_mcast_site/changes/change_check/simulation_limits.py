"""Recognise the simulations that could hide the effect of a changed multicast setting."""

from collections.abc import Collection, Sequence

from _mcast.assumptions import Assumption, AssumptionKind, AssumptionTopic
from _mcast_site.ingest.draft.model import Draft
from _mcast_site.model.devices import vlan_subject
from .inventory import Inventory
from .line_diff import SettingChange
from .network_models import SimulatedNetwork


def why_inconclusive(
    network: SimulatedNetwork,
    changes: Sequence[SettingChange],
    inventory: Inventory,
    *,
    is_blind: bool,
    shares_queriers: bool,
) -> str:
    """Return why a network without regressions does not verify some changes, or "" if it does.

    ``is_blind`` is true if the network loses multicast before and after the change.
    ``shares_queriers`` is true if a querier in one VLAN can affect the others.
    """
    # An existing loss in this network cannot mask the effect of changes that name only other VLANs.
    other_vlans = [vlan for vlan in inventory.endpoints if vlan not in network.vlans]
    other_subjects = {vlan_subject(vlan) for vlan in other_vlans}
    changes_only_other_vlans = all(_applies_only_to(change, other_subjects) for change in changes)
    may_be_affected = network.is_cluster or shares_queriers or not changes_only_other_vlans
    if is_blind and may_be_affected:
        return "already loses multicast in the model before the change, which could mask a regression"
    endpoints = inventory.endpoints.get(network.vlans[0], ())
    has_trunk = any(port.is_trunk for _, port in endpoints)
    if network.loses_querier and has_trunk:
        return "loses its last querier, and switches or bridges behind its trunks may depend on it"
    if guess := network.guessed_link:
        return (
            f"may depend on the guessed link between {' and '.join(guess.between)}; state the cabling "
            "with port descriptions, a neighbour table or a cabling file"
        )
    return ""


def _applies_only_to(change: SettingChange, subjects: set[str]) -> bool:
    """Return whether a setting is limited to some VLANs or ports. A global setting has no subjects."""
    return bool(change.setting.subjects) and subjects.issuperset(change.setting.subjects)


def has_real_workload(network: SimulatedNetwork, inventory: Inventory) -> bool:
    """Return whether the cluster's network has its real traffic and filters, before and after the change."""
    if inventory.is_routed:
        return False  # traffic between subnets is not checked
    if not network.evaluates_connectivity:
        return False  # a filter that disconnects the nodes would go unnoticed
    if not (network.today.workload.transport and network.planned.workload.transport):
        return False  # the traffic was generic
    return not _multicast_controls(network.planned.draft)


def find_obstacles(
    networks: Sequence[SimulatedNetwork], cluster: Draft, host_files: Collection[str], *, is_unicast: bool
) -> list[Assumption]:
    """Return the assumptions on which the effect of a changed multicast setting may depend.

    ``cluster`` is the draft of the cluster after the change. ``is_unicast`` is true if it needs no multicast.
    """
    with_multicast = networks
    if is_unicast:
        with_multicast = [network for network in networks if not network.is_cluster]
    obstacles: list[Assumption] = []
    is_multicast_used = bool(with_multicast) or not is_unicast
    if is_multicast_used:
        for assumption in cluster.assumptions:
            is_about_host = assumption.file in host_files
            if is_about_host and assumption.kind is AssumptionKind.STAND_IN:
                obstacles.append(assumption)
    for network in with_multicast:
        obstacles += _multicast_controls(network.planned.draft)
    return obstacles


def _multicast_controls(draft: Draft) -> list[Assumption]:
    """Return the ignored filters and IGMP settings that the queries and reports of a network cross."""
    return [entry for entry in draft.assumptions if entry.has_topic(AssumptionTopic.MULTICAST_CONTROL)]
