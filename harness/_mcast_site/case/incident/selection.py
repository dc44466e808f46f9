"""Select the incident to replay. Every diagnosis imports this module, so it must not load the lab code."""

from collections.abc import Sequence

from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.incidents.triggers import find_triggers
from _mcast_site.diagnosis.incidents.types import Incident
from _mcast_site.facts.event_kinds import FENCING_EVENTS, EventKind
from _mcast_site.facts.triggers import Fit, Trigger, TriggerKind
from _mcast_site.health.symptom import Symptom
from ...diagnosis.incidents.current_state import has_departures


def past_incident(facts: FactIndex, observed: Symptom) -> Incident | None:
    """Return the latest of the most harmful incidents that are diagnosed.

    Return None if no incident has cost a link or a member, or if the cluster has not recovered.
    """
    timeline = facts.timeline
    is_ongoing = any(incident.ongoing for incident in timeline.current) and not observed.healthy_now
    is_degraded = observed.has_cluster_fault and not observed.is_past
    if (is_ongoing or is_degraded) and not _has_reset_ended_transfer(facts):
        return None
    if observed.stopped or observed.lacks_device:
        return None
    dated = [incident for incident in reversed(timeline.current) if incident.start_s is not None]
    worst = max(dated, key=_harm, default=None)
    return worst if worst is not None and any(_harm(worst)) else None


def _has_reset_ended_transfer(facts: FactIndex) -> bool:
    """Return whether the logs end with the reset of a node whose transfer is the likely trigger."""
    incidents = facts.timeline.current
    if len(incidents) != 1 or incidents[0].events[-1].kind is not EventKind.WATCHDOG_EXPIRED:
        return False
    return is_caused_by_transfer(find_triggers(facts, incidents[0]))


def is_caused_by_transfer(triggers: Sequence[Trigger]) -> bool:
    """Return whether the first trigger of an incident is a transfer, and more than a coincidence."""
    return bool(triggers) and triggers[0].kind is TriggerKind.BULK_TRANSFER and triggers[0].fit > Fit.WEAK


def _harm(incident: Incident) -> tuple[bool, bool, bool]:
    """Return whether a node was fenced, a member was lost, and a link was lost."""
    is_fenced = any(event.kind in FENCING_EVENTS for event in incident.events)
    return is_fenced, has_departures(incident), bool(incident.outages)
