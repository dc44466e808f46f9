"""Distinguish the weaknesses of a working cluster from the faults that are about to break it.

A fault of IGMP or MLD stops multicast one membership interval after it begins. If the ring has been complete
for much longer, the finding is a risk rather than a cause. An idle ring sends only its unicast token and does
not notice the loss, so the required time depends on whether the ring is known to carry messages.

The history of the ring does not show when the fault began. Unless other evidence dates the fault, the
memberships may be about to expire, so the risk makes the result unverified.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from itertools import takewhile

from ..facts.cluster import TotemSettings
from ..facts.event_kinds import EventKind
from ..facts.gaps import Gap, GapKind
from ..facts.hosts import Bond, ConfiguredInterface, KnetLink, TotemCounters
from ..facts.logs import NodeLog
from ..facts.patterns import EXPIRY_RANGE_S
from ..facts.snooping import NoQuerier, QuerierSeen, RouterPorts, Snooping
from ..facts.switch_state import LastConfigured, SwitchClock
from ..facts.text import format_duration
from ..facts.traffic import RunningDaemons
from .cause_types import Cause, CauseEvidence
from .fact_index import FactIndex
from .incidents.context import find_activities
from .incidents.current_state import collection_time, is_whole_now
from .ranking import cited_facts
from .review.health import shows_all_members
from .rule_types import Weight
from .topics.hosts.host_paths import ClusterPath, ring_paths
from .topics.hosts.host_state import host_states
from .topics.multicast.bridge_queriers import queries_cluster
from .topics.multicast.probe_findings import find_long_loss_free_run, is_link_local_alias
from .topics.simulation import QUERIER_CAUSES

_ZERO_SOURCE = "querier-zero-source"
_IGMP_FILTERS = ("host-firewall-igmp", "port-filters-igmp")
EXPIRY_CAUSES = (*QUERIER_CAUSES, *_IGMP_FILTERS)
"""The keys of the causes that stop multicast only when a membership expires."""
_IDLE_RING_S = 86400.0
"""The time within which even a quiet cluster sends a message."""
_BUSY_INTERVAL_S = 10.0
"""The longest mean interval between the messages of a ring that counts as busy."""
_CLOCK_MARGIN_S = 86400.0
"""The allowance for the unknown time zone and drift of a switch's clock."""
_MAX_CONFIGURATION_AGE_S = 5 * 365 * 86400.0
"""An older date probably comes from a clock that was never set, and that started in a year such as 1993."""


def as_risk(cause: Cause, case: FactIndex) -> Cause:
    """Return a cause as a note if it does not affect the working cluster, and otherwise unchanged."""
    if not (cause.kind.fault and case.is_healthy):
        return cause
    reason = _why_outlived(cause, case) or _why_unproven(cause, case) or _why_unused(cause, case)
    if not reason:
        return cause
    objection = CauseEvidence(text=reason, facts=(), weight=Weight.AGAINST)
    kind = replace(cause.kind, fault=False)
    may_be_new = cause.key in EXPIRY_CAUSES and not _is_old(cause, case)
    return replace(cause, kind=kind, is_risk=True, may_be_new=may_be_new, against=(*cause.against, objection))


def _is_old(cause: Cause, case: FactIndex) -> bool:
    """Return whether the input shows that a cause has existed for long enough to expire the memberships."""
    if find_long_loss_free_run(case) is not None:
        return True
    if _queriers_since_boot(cause, case):
        return case.derived(proven_multicast_period_s) is not None
    interval_s = _membership_interval_s(case)
    cited = cited_facts(cause)
    if any(isinstance(fact, NoQuerier) and (fact.heard_for_s or 0) >= interval_s for fact in cited):
        return True
    # The querier state of a switch can result from a recent change on a device that is not in the input.
    if any(isinstance(fact, NoQuerier | QuerierSeen | RouterPorts) for fact in cited):
        return False
    # Any snooping switch or bridge may have been the querier. The input has no dates for a host's settings.
    devices = {fact.where for fact in (*cited, *case.snooping_switches)}
    return all(_configuration_age_s(device, case) >= 2 * interval_s for device in devices)


def assumed_querier_ages(case: FactIndex, causes: Iterable[Cause]) -> Iterator[Gap]:
    """Yield an assumption for each risk that counts as old because the hosts create it at boot."""
    for cause in causes:
        if cause.is_risk and not cause.may_be_new and (bridges := _queriers_since_boot(cause, case)):
            reason = "the querier is assumed to have run since the last logged start of the network"
            yield Gap(kind=GapKind.GUESS, reason=reason, at=bridges[0].at)


def _queriers_since_boot(cause: Cause, case: FactIndex) -> list[ConfiguredInterface]:
    """Return the bridges that query from 0.0.0.0, if all of them start with a ring that depends on them."""
    if cause.key != _ZERO_SOURCE:
        return []
    started = {}
    for path in ring_paths(case):
        if not _needs_memberships(path, case) or _was_reconfigured(path, case):
            continue
        # The queries of a bridge do not reach a VLAN interface on top of it.
        layers = [layer.name for layer in takewhile(lambda layer: layer.kind != "vlan", path.stack)]
        for configured in path.host.all(ConfiguredInterface):
            if configured.has_querier and configured.name in layers:
                started[f"{configured.name} of {path.host.name}"] = configured
    cited = {fact.where for fact in cited_facts(cause) if isinstance(fact, Snooping)}
    return [started[name] for name in sorted(cited)] if cited <= started.keys() else []


def _needs_memberships(path: ClusterPath, case: FactIndex) -> bool:
    """Return whether a link uses an IPv4 group that switches do not flood, and no log contradicts that."""
    if any(settings.transport not in {"", "udp"} for settings in case.all(TotemSettings)):
        return False
    for link in case.traffic.links:
        is_flooded = link.group.startswith(("broadcast", "224.0.0.")) or is_link_local_alias(link.group)
        if str(link.number) == path.link and is_flooded:
            return False
    return path.prefix is not None and path.prefix.version == 4


def _was_reconfigured(path: ClusterPath, case: FactIndex) -> bool:
    """Return whether any host has reloaded its network too recently for the memberships to have expired."""
    interfaces = {"", *(layer.name for layer in path.stack)}
    since_s = (collection_time(case.timeline, case.facts) or 0.0) - 2 * _membership_interval_s(case)
    for event in case.derived(find_activities):
        is_start = event.kind is EventKind.NETWORK_STARTED and event.interface in interfaces
        if is_start and (event.time_s or 0.0) >= since_s:
            return True
    return False


def _configuration_age_s(switch: str, case: FactIndex) -> float:
    """Return the least time from the last change of a switch until the collection, or 0 if it is unknown."""
    changes = [fact.time for fact in case.all(LastConfigured) if fact.where == switch]
    now_s = collection_time(case.timeline, case.facts)
    if not changes or now_s is None or not case.timeline.has_year:
        return 0.0
    changed = max(changes, key=lambda time: time.local_s)
    age_s = now_s - (changed.local_s - (changed.utc_offset_s or 0))
    if age_s > _MAX_CONFIGURATION_AGE_S:
        return 0.0
    clocks = [fact.time for fact in case.all(SwitchClock) if fact.where == switch]
    if not clocks or changed.utc_offset_s is None or case.timeline.utc_offset_s is None:
        age_s -= _CLOCK_MARGIN_S
    # The switch's own clock corrects a wrong date, but it may have been read long after the collection.
    for clock in clocks:
        age_s = min(age_s, clock.local_s - changed.local_s)
    return age_s


def _membership_interval_s(case: FactIndex) -> float:
    """Return the longest time for which a switch keeps a membership without a report."""
    intervals_s = [switch.membership_s or 0.0 for switch in case.snooping_switches]
    return max([EXPIRY_RANGE_S[1], *intervals_s])


def _why_outlived(cause: Cause, case: FactIndex) -> str:
    """Return the evidence that memberships last despite a cause, or an empty string."""
    # A filter that drops the queries of a known querier cannot have been harmless, so it must be new.
    has_querier = bool(case.queriers) or any(
        queries_cluster(case, switch) for switch in case.snooping_switches
    )
    if cause.key not in EXPIRY_CAUSES or (cause.key in _IGMP_FILTERS and has_querier):
        return ""
    period_s = case.derived(proven_multicast_period_s)
    if period_s is None and cause.key == _ZERO_SOURCE and (probe := find_long_loss_free_run(case)):
        return f"{probe.text} (these switches evidently accept such queries)"
    if period_s is None:
        return ""
    return (
        f"the cluster has used multicast for {format_duration(period_s)} without a loss (memberships would "
        "have expired by now, unless the setting has just been changed)"
    )


def _why_unproven(cause: Cause, case: FactIndex) -> str:
    """Return the reason why the nodes' own queries from 0.0.0.0 may be harmless, or an empty string."""
    if cause.key != _ZERO_SOURCE or not all(switch.linux for switch in case.snooping_switches):
        return ""
    if not any(interface.has_querier for interface in case.all(ConfiguredInterface)):
        return ""
    return "the cluster works, and the input shows no switch that could ignore such queries"


def _why_unused(cause: Cause, case: FactIndex) -> str:
    """Return the evidence that a small MTU concerns only unused members of bonds, or an empty string."""
    if cause.key != "mtu-mismatch" or not cause.sites:
        return ""
    for site in cause.sites:
        host = case.derived(host_states).get(site.host)
        member = host.interfaces.get(site.interface) if host else None
        if host is None or member is None or member.mtu is None:
            return ""
        bonds = [bond for bond in host.all(Bond) if bond.interface == member.master]
        links = [link for link in host.all(KnetLink) if link.link == site.link and link.connected]
        is_bypassed = bool(links) and all((link.mtu or 0) > member.mtu for link in links)
        if not (is_bypassed and any(len(bond.members) > 1 for bond in bonds)):
            return ""
    return "larger packets reach every peer, so corosync does not use this member of the bond at present"


def proven_multicast_period_s(case: FactIndex) -> float | None:
    """Return for how long a multicast ring has been complete, if that proves that its memberships last.

    Return None otherwise. A ring proves nothing about the groups of other applications.
    """
    traffic = case.traffic
    if traffic.transport != "udp" or traffic.flows or traffic.vxlan:
        return None
    if not (is_whole_now(case.facts, traffic) and case.derived(shows_all_members)):
        return None
    period_s = _undisturbed_period_s(case)
    # A router port can outlast the last query by one interval, and the membership lasts for another.
    required_s = 2 * _membership_interval_s(case)
    if not _is_busy(case, period_s):
        required_s = max(required_s, _IDLE_RING_S)
    return period_s if period_s >= required_s else None


def _undisturbed_period_s(case: FactIndex) -> float:
    """Return the time from the last change or disturbance of the ring until the collection, or 0."""
    timeline = case.timeline
    now_s = collection_time(timeline, case.facts)
    # An excerpt does not show what happened after its last line.
    if now_s is None or not timeline.states or not any(log.is_whole for log in case.all(NodeLog)):
        return 0.0
    changes_s = [state.start_s for state in timeline.states]
    changes_s += [incident.end_s or now_s for incident in timeline.incidents]
    return now_s - max(changes_s)


def _is_busy(case: FactIndex, period_s: float) -> bool:
    """Return whether the ring carries messages. The status updates of pmxcfs never stop."""
    if any("pmxcfs" in daemons.names for daemons in case.all(RunningDaemons)):
        return True
    return any((ring.messages or 0) > period_s / _BUSY_INTERVAL_S for ring in case.all(TotemCounters))
