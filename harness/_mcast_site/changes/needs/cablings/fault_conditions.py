"""Choose the conditions under which OLD has its fault, for the change check, the rehearsal and the boot.

A written fix has the conditions of its diagnosis. For any other change, they are inferred from the evidence.
"""

from dataclasses import replace

from _mcast_site.diagnosis.topics.multicast.delivery_findings import find_cluster_loss_at_expiry
from _mcast_site.ingest.draft.fault_conditions import condition_assumptions
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.wiring import STAND_IN
from _mcast_site.model.changes import NO_CONDITIONS, FaultConditions, UnknownNetwork
from _mcast_site.site_options import MULTICAST_WORKS
from ..catalogue import multicast_connections
from ..evidence import read_evidence
from ..lost_multicast import avoids_reported_loss
from ..start_state.start_comparison import agrees_with_evidence, observed_pattern
from ..state import SiteState
from ..versions import Versions
from .stated_multicast import alternative_defaults, lost_connections


def choose_conditions(versions: Versions, site: Site, diagnosed: FaultConditions) -> FaultConditions:
    """Return the ``diagnosed`` conditions if they apply to the ``site`` of OLD, or else infer some."""
    old, new = versions.states[:2]
    if diagnosed != NO_CONDITIONS and _still_apply(diagnosed, old, new, site):
        return diagnosed
    if not multicast_connections(old):
        return NO_CONDITIONS
    if not old.switches and _shows_expiry(site) and not avoids_reported_loss(old, new, site):
        return _infer_snooping(old, site)
    return _infer_default(old, site)


def with_conditions(versions: Versions, site: Site, conditions: FaultConditions) -> Versions:
    """Return the versions under some conditions, with the assumptions that state these."""
    if conditions == NO_CONDITIONS:
        return versions
    old, new = versions.states[:2]
    is_supported = avoids_reported_loss(old, new, site) or _shows_snooping(conditions.network, site)
    file = site.arguments[0] if site.arguments else ""
    assumptions = condition_assumptions(conditions, file, withholds_pass=not is_supported)
    setting = replace(old.setting, conditions=conditions)
    states = tuple(replace(state, setting=setting) for state in versions.states)
    return replace(versions, states=states, assumptions=(*assumptions, *versions.assumptions))


def _still_apply(diagnosed: FaultConditions, old: SiteState, new: SiteState, site: Site) -> bool:
    """Return whether OLD may have the diagnosed fault. The user may have added newer archives or switches."""
    observed = observed_pattern(old, site).holds
    if site.options.multicast == MULTICAST_WORKS or (observed and all(observed.values())):
        return False
    match diagnosed.network:
        case UnknownNetwork.FORWARDS:
            return True
        case UnknownNetwork.DROPS:
            return not new.config.transport.needs_multicast
        case _:
            return any(old.cables[card].switch == STAND_IN for card in old.multicast_cards)


def _infer_default(old: SiteState, site: Site) -> FaultConditions:
    """Return the first alternative to a vendor default with which OLD gains the fault of its evidence."""
    if all(observed_pattern(old, site).holds.values()) or agrees_with_evidence(old, site):
        return NO_CONDITIONS
    for default in alternative_defaults(old):
        conditions = FaultConditions(default=default)
        if agrees_with_evidence(old.with_conditions(conditions), site):
            return conditions
    return NO_CONDITIONS


def _infer_snooping(old: SiteState, site: Site) -> FaultConditions:
    """Return the snooping of an unknown switch with which the memberships of a working OLD expire."""
    if lost_connections(old):
        return NO_CONDITIONS
    with_querier = old.with_conditions(FaultConditions(network=UnknownNetwork.QUERIES))
    if lost_connections(with_querier) and agrees_with_evidence(with_querier, site):
        return with_querier.setting.conditions
    without_querier = FaultConditions(network=UnknownNetwork.SNOOPS)
    return without_querier if lost_connections(old.with_conditions(without_querier)) else NO_CONDITIONS


def _shows_expiry(site: Site) -> bool:
    """Return whether a lasting loss began one membership interval after corosync had started."""
    evidence = read_evidence(site)
    if evidence is None or evidence.symptom.healthy_now:
        return False
    return find_cluster_loss_at_expiry(evidence.facts) is not None


def _shows_snooping(network: UnknownNetwork, site: Site) -> bool:
    """Return whether the evidence shows an assumed kind of snooping. Other faults have the same symptom."""
    evidence = read_evidence(site)
    if evidence is None or network is UnknownNetwork.DROPS or not _shows_expiry(site):
        return False
    return network is UnknownNetwork.SNOOPS or bool(evidence.facts.queriers)
