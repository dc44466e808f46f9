"""Ranks scored causes, and decides which causes explain others and how certain each cause is.

A cause is probable only if its evidence distinguishes it from the alternatives. Either a finding must show
the cause directly, or a finding must be typical of the cause while no other cause explains the same facts
equally well. An ambiguous finding affects only the order of the causes.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import product

from ..facts.cluster import TotemLogged
from ..facts.event_kinds import EventKind
from ..facts.hosts import CorosyncSettings
from ..facts.logs import LogEvent
from ..facts.observation import Fact
from .cause_types import Cause, FaultSite, Level
from .fact_index import FactIndex
from .incidents.switch_clock import NEAR_S
from .rule_types import Weight

_INCONCLUSIVE = frozenset({"link-down"})
"""The keys of causes that only restate a failure without explaining it, and so are never probable."""
DAEMON_EXITS = frozenset({"corosync-stopped", "node-crashed"})
"""The keys of causes that may result from any other fault, because corosync can abort on a faulty network."""
_HARMLESS_TO_DAEMONS = frozenset({"qdevice-no-vote", "corosync-suspended"})
"""The keys of causes that leave the network intact, and so cannot make corosync exit on another node."""


def rank(causes: Sequence[Cause], case: FactIndex) -> tuple[Cause, ...]:
    """Return the causes in the order in which they are reported, with their certainty and explanations.

    Probable faults come first, followed by the other well-supported faults, their effects, the weakly
    supported faults, and the notes.
    """
    strong = [cause for cause in causes if cause.kind.fault and is_strong(cause)]
    explained = [replace(cause, explained_by=_explanations(cause, strong, case)) for cause in causes]
    open_faults = [cause for cause in explained if cause.kind.fault and not cause.explained_by]
    judged = [
        replace(cause, doubtful=not _is_probable(cause, open_faults)) if cause.kind.fault else cause
        for cause in explained
    ]
    # On a tie, rank multicast-only causes last if the cluster is not known to use multicast.
    is_unconfirmed = (
        case.traffic.has_cluster and case.traffic.uses_multicast is None and not case.snooping_switches
    )
    firewall = next((cause for cause in judged if cause.key == "host-firewall-cluster-port"), None)

    def position(cause: Cause) -> tuple[tuple[int, ...], bool]:
        is_deferred = is_unconfirmed and cause.kind.multicast_only
        if is_deferred and firewall is not None and (is_strong(firewall) or not is_strong(cause)):
            cause = replace(cause, score=min(cause.score, firewall.score))
        # A flow that is dropped fails at once, whereas dropped queries stop it only later.
        may_drop_flow = bool(case.traffic.flows) or firewall is not None
        return _order(cause), is_deferred or (may_drop_flow and cause.key == "host-firewall-igmp")

    return tuple(sorted(judged, key=position))


def is_strong(cause: Cause) -> bool:
    """Return whether a cause has a typical finding and is not outweighed by contradicting evidence."""
    return cause.score >= Weight.POINTS and _best_weight(cause) >= Weight.POINTS


def cited_facts(cause: Cause) -> set[Fact]:
    """Return the facts that support a cause."""
    return {fact for evidence in cause.supports for fact in evidence.facts}


def _best_weight(cause: Cause) -> int:
    return max(evidence.weight for evidence in cause.supports)


def _is_distinctive(cause: Cause) -> bool:
    """Return whether a cause has a strong finding that other faults do not produce."""
    return any(evidence.weight >= Weight.POINTS and not evidence.is_ambiguous for evidence in cause.supports)


def _may_follow_other_fault(cause: Cause, open_faults: Sequence[Cause]) -> bool:
    """Return whether a cause is an exit or a silence of corosync that a proven fault may have provoked."""
    is_silence = cause.key == "corosync-suspended" and _best_weight(cause) < Weight.PROVES
    return (cause.key in DAEMON_EXITS or is_silence) and any(
        other.key not in DAEMON_EXITS
        and other.key not in _HARMLESS_TO_DAEMONS
        and other.kind.level is Level.CAUSE
        and is_strong(other)
        and _best_weight(other) >= Weight.PROVES
        for other in open_faults
    )


def _is_probable(cause: Cause, open_faults: Sequence[Cause]) -> bool:
    if cause.explained_by or cause.key in _INCONCLUSIVE or not is_strong(cause):
        return False
    if not _is_distinctive(cause) or _may_follow_other_fault(cause, open_faults):
        return False
    if _best_weight(cause) >= Weight.PROVES:
        return True
    own = cited_facts(cause)
    return not any(
        other.key != cause.key
        and is_strong(other)
        and other.score >= cause.score
        and not own.isdisjoint(cited_facts(other))
        for other in open_faults
    )


def _order(cause: Cause) -> tuple[int, int, int, int]:
    level = cause.kind.level
    if not cause.kind.fault:
        return 4, 0, -cause.score, level
    if not is_strong(cause):
        return 3, bool(cause.explained_by), -cause.score, 0
    if _INCONCLUSIVE.issuperset(cause.explained_by or (cause.key,)):
        # Unexplained failures and their effects rank below the causes that several findings support.
        return 3, 0, -Weight.POINTS, level + bool(cause.explained_by)
    return 2 if cause.explained_by else int(cause.doubtful), level, -cause.score, 0


def _explanations(effect: Cause, strong: Sequence[Cause], case: FactIndex) -> tuple[str, ...]:
    """Return the keys of the causes that together account for every site of ``effect``."""
    if not effect.kind.fault:
        return ()
    candidates = [cause for cause in strong if _may_produce(cause, effect, case)]
    keys: dict[str, None] = {}
    for site in effect.sites or (FaultSite(),):
        origins = _origins(effect, site, case)
        covering = [
            cause.key
            for cause in candidates
            if any(
                _overlaps(own, origin, case)
                for own, origin in product(cause.sites or (FaultSite(),), origins)
            )
        ]
        if not covering:
            return ()
        keys.update(dict.fromkeys(covering))
    return tuple(keys)


def _origins(effect: Cause, site: FaultSite, case: FactIndex) -> list[FaultSite]:
    """Return the sites at which a fault can produce an effect at ``site``.

    If several nodes lose each other, the cluster can fence any of them, wherever the fault is.
    """
    origins = [site]
    if effect.key == "procedure-stalled":  # Any member of a disturbed ring can be left waiting.
        for incident in case.timeline.current:
            origins += (FaultSite(host=node) for node in incident.nodes if incident.ongoing)
    if effect.kind.level is Level.CONSEQUENCE:
        facts = cited_facts(effect)
        for incident in case.timeline.current:
            if site.host in incident.nodes and not facts.isdisjoint(incident.events):
                origins += (FaultSite(host=node) for node in incident.nodes)
    return origins


def _is_provoked(effect: Cause, trigger: Cause, case: FactIndex) -> bool:
    """Return whether all evidence for a fault was logged after a trigger, on its node and in its incident."""
    if effect.key not in trigger.kind.provokes or not _is_distinctive(trigger):
        return False
    incidents = case.timeline.current
    if any(incident.ongoing for incident in incidents):
        return False  # A failure that persists needs a fault that is still present.
    starts = [fact for fact in cited_facts(trigger) if isinstance(fact, LogEvent)]
    later = set()
    for incident, start in product(incidents, starts):
        start_s = start.time_s or 0
        if (incident.start_s or 0) - start_s <= NEAR_S:
            later |= {e.at for e in incident.events if e.where == start.where and (e.time_s or 0) >= start_s}
    return all(isinstance(fact, LogEvent | TotemLogged) and fact.at in later for fact in cited_facts(effect))


def _may_produce(cause: Cause, effect: Cause, case: FactIndex) -> bool:
    if _is_provoked(effect, cause, case):
        return True
    if cause.key == "config-mismatch" and effect.key in {"no-route", "address-missing"}:
        return _may_differ_in_addresses(cause)
    return _is_known_origin(cause, effect) and not _is_provoked(cause, effect, case)


def _may_differ_in_addresses(mismatch: Cause) -> bool:
    """Return False if a mismatch cites only configurations that have the same unicast addresses."""
    versions = set()
    for fact in cited_facts(mismatch):
        if isinstance(fact, CorosyncSettings):
            addresses = (item for item in fact.settings if item[0].endswith(("_addr", ".bindnetaddr")))
            versions.add((fact.is_running, frozenset(addresses)))
        elif not isinstance(fact, LogEvent):
            return True
    # The daemon adds settings of its own, so files and running configurations are compared separately.
    return not versions or len(versions) > len({is_running for is_running, _ in versions})


def _is_known_origin(cause: Cause, effect: Cause) -> bool:
    is_shown, other_is_shown = (_best_weight(entry) >= Weight.PROVES for entry in (cause, effect))
    if {cause.key, effect.key} == DAEMON_EXITS and any(map(_cites_oom_kill, (cause, effect))):
        return _cites_oom_kill(cause)
    if cause.kind.level is effect.kind.level is Level.SYMPTOM and is_shown != other_is_shown:
        # Of two symptoms that can produce each other, the one that was measured directly is the origin.
        return is_shown and (effect.key in cause.kind.explains or cause.key in effect.kind.explains)
    if effect.key in cause.kind.explains or cause.key in effect.kind.explained_by:
        return not (cause.key in _INCONCLUSIVE and effect.key == "path-loses" and _cites_outages(effect))
    if cause.key in effect.kind.explains or effect.key in cause.kind.explained_by:
        return False
    if effect.key != "path-loses":
        is_outweighed = other_is_shown and effect.kind.level is Level.SYMPTOM and not _is_distinctive(cause)
        return cause.kind.level < effect.kind.level and not is_outweighed
    # Unicast loss is not explained by a multicast fault, or by a fault with no link to the same path.
    is_tied = is_shown or bool(cause.sites) or not cited_facts(cause).isdisjoint(cited_facts(effect))
    return cause.kind.level < effect.kind.level and is_tied and not cause.kind.multicast_only


def _cites_oom_kill(cause: Cause) -> bool:
    """Return whether a cause shows that corosync is stopped because the OOM killer terminated it."""
    return any(isinstance(fact, LogEvent) and fact.detail == "out of memory" for fact in cited_facts(cause))


def _cites_outages(cause: Cause) -> bool:
    """Return whether a cause accounts for link outages, and so is not their result."""
    return any(isinstance(fact, LogEvent) and fact.kind is EventKind.LINK_DOWN for fact in cited_facts(cause))


def _overlaps(one: FaultSite, other: FaultSite, case: FactIndex) -> bool:
    """Return whether two sites may lie on the same path. An unknown field matches any value."""
    if one.link and other.link and one.link != other.link:
        return False
    first, second = (
        {case.traffic.name_of(name) for name in (site.host, site.peer) if name} for site in (one, other)
    )
    return not first or not second or not first.isdisjoint(second)
