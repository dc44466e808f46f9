"""Give the states of a change a reported loss of multicast that no file explains."""

from collections.abc import Sequence
from dataclasses import replace

from _mcast.config.cluster import Transport
from _mcast_site.diagnosis.topics.hosts.link_directions import Delivery
from _mcast_site.facts.hosts import Neighbour
from _mcast_site.ingest.load import Site
from _mcast_site.model.changes import UnknownNetwork
from _mcast_site.site_options import MULTICAST_LOST
from .assessment import Assessment
from .evidence import SiteEvidence, read_evidence
from .state import SiteState, link_addresses

_UNRESOLVED = frozenset({"FAILED", "INCOMPLETE"})


def shows_lost_multicast(state: SiteState, site: Site) -> bool:
    """Return whether the evidence shows that a cluster loses its multicast now, although unicast arrives."""
    evidence = read_evidence(site) if state.config.transport.needs_multicast else None
    if evidence is None:
        return False
    symptom = evidence.symptom
    if any(delivery is not Delivery.ALL for delivery in symptom.directions.values()):
        return False
    lost = {pair for pair, has_arrived in symptom.probes.items() if not has_arrived}
    if lost:
        return lost <= symptom.unicast_probes
    if not (symptom.is_split or symptom.is_stalled) or symptom.paused:
        return False
    resolved = _resolved_peers(state, evidence)
    if not all(resolved):
        return False
    # A node logs that it fails to receive messages only while the unicast token still arrives. Nodes that
    # receive each other's multicast keep trying to merge, so they do not each settle in a ring of their own.
    are_all_alone = len(symptom.views) > 1 and all(view.count == 1 for view in symptom.views.values())
    return (
        bool(symptom.starved)
        or symptom.loses_multicast
        or (are_all_alone and len(resolved) >= len(state.files))
    )


def _resolved_peers(state: SiteState, evidence: SiteEvidence) -> list[bool]:
    """Return whether each entry for a ring address in the nodes' neighbour tables has been resolved."""
    addresses = {str(link_addresses(config, node).get(0)) for node, config in state.files.items()}
    entries = [entry for entry in evidence.facts.all(Neighbour) if entry.address in addresses]
    return [entry.state not in _UNRESOLVED for entry in entries]


def _may_be_size_limit(site: Site) -> bool:
    """Return whether a small MTU could have lost the messages, so that only kronosnet would avoid the loss.

    A ring with such a fault also misses messages while its small token arrives. A probe has small packets.
    """
    evidence = read_evidence(site)
    assert evidence is not None
    symptom = evidence.symptom
    return all(symptom.probes.values()) and (bool(symptom.starved) or symptom.loses_multicast)


def avoids_reported_loss(start: SiteState, end: SiteState, old: Site) -> bool:
    """Return whether a change to unicast avoids a loss that the user or the evidence of OLD reports."""
    if end.config.transport.needs_multicast or not start.config.transport.needs_multicast:
        return False
    if old.options.multicast == MULTICAST_LOST:
        return True
    if not shows_lost_multicast(start, old):
        return False
    return end.config.transport is Transport.KNET or not _may_be_size_limit(old)


def with_lost_multicast(states: Sequence[SiteState], old: Site) -> tuple[SiteState, ...]:
    """Return the states of a change to unicast, in which the network drops multicast if OLD shows that.

    The first two states are OLD and NEW. If NEW still uses multicast, the states do not change, because the
    result would depend on the unknown cause of the loss.
    """
    start, end, *_ = states
    is_lost = start.setting.conditions.network is UnknownNetwork.DROPS or avoids_reported_loss(
        start, end, old
    )
    if not is_lost or not Assessment(start).membership.is_whole:
        return tuple(states)
    setting = replace(start.setting, drops_multicast=True)
    return tuple(replace(state, setting=setting) for state in states)
