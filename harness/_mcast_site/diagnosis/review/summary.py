"""Review a diagnosis to show what its rules did and did not check, and which facts remain unexplained.

Each type of fact declares its topic and the fields that no rule reads. A test enforces this, so a parser
cannot collect a value that is then silently ignored.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.terminal import replace_unprintable
from _mcast_site.facts.cluster import ClusterLink, ClusterSeen, TotemLogged
from _mcast_site.facts.firewall import FirewallRules
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.host_filters import Filtered, HostFilter
from _mcast_site.facts.host_multicast import (
    GroupFlooded,
    GroupJoined,
    HostAddress,
    InterfaceMtu,
    KernelSetting,
    ReversePathDrops,
)
from _mcast_site.facts.hosts import CAPACITY_SETTINGS, Interface, QuorumDevice
from _mcast_site.facts.logs import NodeLog
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Fact, Place
from _mcast_site.facts.patterns import MEMBERSHIP_S, ProbeFigures
from _mcast_site.facts.port_settings import PortProblem, PortRestriction, TrunkLacks
from _mcast_site.facts.snooping import Family, NoQuerier, QuerierSeen, Snooping, TableOverflow
from ...facts.patterns import QUERY_INTERVAL_S
from ..cause_types import Cause
from ..fact_index import FactIndex
from ..incidents.context import find_activities
from ..ranking import cited_facts
from ..removals import NodeLists
from ..risks import assumed_querier_ages
from ..topics.corosync.contradictions import find_contradictions, find_surplus_votes
from ..topics.firewall.firewall_findings import BRIDGE_FILTERS, firewall_gaps
from ..topics.firewall.firewalls import drops_cluster_traffic, is_superseded
from ..topics.hosts.host_paths import has_known_path, ring_paths
from ..topics.multicast.switch_findings import find_flooding_switches, find_snooping_disabled
from ..topics.ports.evidence_gaps import switch_gaps
from ..topics.ports.port_findings import is_irrelevant, may_carry_cluster, misplaced_nodes
from ..topics.vrrp.state import has_one_master
from .degradation import degradation_gaps
from .flows import blocked_replies, describe_flow_guesses, unchecked_flow_subjects
from .health import is_undisturbed, outdated_status, shows_all_members, shows_working_routers
from .hosts import host_gaps, settled_deviations
from .incidents import timeline_gaps
from .limits import guess_gaps, harmless_rate_limits, limit_gaps
from .settled import settle

_UNUSED_MULTICAST = "IGMP, MLD and multicast forwarding, which the traffic in use does not need"
_MULTICAST_FACTS = (NoQuerier, QuerierSeen, Snooping, HostFilter, GroupFlooded, TableOverflow)
_EVALUATED_SETTINGS = frozenset({"rp_filter", "igmp_max_memberships", *CAPACITY_SETTINGS, *BRIDGE_FILTERS})


@dataclass(frozen=True, slots=True, kw_only=True)
class Review:
    """The topics that a diagnosis did and did not check, and the input that remains unexplained.

    Any entry in ``unexplained`` prevents the verdict "no fault found". The lines in ``assumed`` needed a
    guess, or were not evaluated but do no harm at present according to the status output. ``guesses``
    describes the values that were assumed for the flows.
    """

    checked: tuple[str, ...]
    not_checked: tuple[str, ...]
    unexplained: tuple[Gap, ...]
    assumed: tuple[Gap, ...] = ()
    guesses: tuple[str, ...] = ()


def review(facts: Iterable[Fact], causes: Sequence[Cause], gaps: Iterable[Gap] = ()) -> Review:
    """Determine which topics a diagnosis checked and which input remains unexplained.

    ``gaps`` lists the input that the parsers could not account for.
    """
    case = FactIndex.of(facts)
    found = [*(_resolve(case, gap) for gap in gaps), *_fact_gaps(case, causes), *_open_subjects(case)]
    harmless = set(case.derived(harmless_rate_limits))
    # The parsers list the activities of hosts as unknown messages, unless they turn out to be a trigger.
    activities = set(case.derived(find_activities))
    harmless.update(fact.at for cause in causes for fact in activities & cited_facts(cause) if fact.at)
    found = [gap for gap in found if gap.at not in harmless]
    unrelated = _unrelated_rate_limits(case)
    found = [gap for gap in found if gap.at not in unrelated or gap.kind is not GapKind.NOT_UNDERSTOOD]
    found += (*limit_gaps(case), *guess_gaps(case))
    assumed = [gap for gap in found if gap.kind is GapKind.IF_STATE_UNKNOWN]
    guessed = [gap for gap in found if gap.kind is GapKind.GUESS]
    skipped = join_names(str(gap.at) for gap in found if gap.kind is GapKind.SKIPPED)
    found = [
        gap for gap in found if gap.kind not in {GapKind.IF_STATE_UNKNOWN, GapKind.SKIPPED, GapKind.GUESS}
    ]
    if skipped:
        subject = replace_unprintable(f"the sentences and comments at {skipped}")
        found.append(Gap(kind=GapKind.NOT_CHECKED, reason=subject))
    found += (*misplaced_nodes(case), *firewall_gaps(case), *blocked_replies(case), *find_surplus_votes(case))
    faults = [cause for cause in causes if cause.kind.fault]
    found += () if faults else find_contradictions(case)
    located = {site.host for cause in faults for site in cause.sites}
    found += host_gaps(case, located, {fact for cause in faults for fact in cited_facts(cause)})
    guessed += (*settled_deviations(case), *assumed_querier_ages(case, causes))
    found += degradation_gaps(case, faults)
    found += () if faults else _possibly_new_risks(case, causes)
    return Review(
        checked=tuple(dict.fromkeys(fact.subject for fact in case.facts if fact.subject)),
        not_checked=tuple(dict.fromkeys(gap.reason for gap in found if gap.kind is GapKind.NOT_CHECKED)),
        unexplained=tuple(dict.fromkeys(gap for gap in found if gap.kind is not GapKind.NOT_CHECKED)),
        assumed=(*(replace(gap, kind=GapKind.NOT_UNDERSTOOD) for gap in assumed), *guessed),
        guesses=tuple(map(replace_unprintable, dict.fromkeys(describe_flow_guesses(case)))),
    )


def _possibly_new_risks(case: FactIndex, causes: Sequence[Cause]) -> Iterator[Gap]:
    """Yield a gap for each risk that may have begun too recently to have stopped multicast."""
    for cause in causes:
        if cause.may_be_new:
            # A risk needs a status output, so that line is quoted if no evidence has a line.
            facts = (*cause.supports[0].facts, *case.all(ClusterSeen))
            place = next((fact.at for fact in facts if fact.at is not None), None)
            reason = f"the cluster works, but multicast may stop within minutes if this is new: {cause.title}"
            yield Gap(kind=GapKind.INCONCLUSIVE, reason=reason, at=place)


def _unrelated_rate_limits(case: FactIndex) -> set[Place | None]:
    """Return the lines that set storm control on ports that a working cluster does not use."""
    places = set()
    for fact in case.all(PortProblem):
        is_limit = case.is_healthy and fact.is_ample_limit is not None
        if is_limit and (is_irrelevant(case, fact) or not may_carry_cluster(case, fact.vlans)):
            places.add(fact.at)
    return places


def _resolve(case: FactIndex, gap: Gap) -> Gap:
    """Decide whether a conditionally relevant input line is reported as an unexplained problem or as not
    checked.

    The decision depends on the other facts, such as whether the host passes bridged frames to its firewall.
    """
    if gap.kind is GapKind.IF_STATE_UNKNOWN:
        if gap.at is not None and gap.at.source in case.derived(_completed_sources):
            return Gap(kind=GapKind.NOT_CHECKED, reason="whether further interface files are included")
        return gap if case.is_healthy else replace(gap, kind=GapKind.NOT_UNDERSTOOD)
    if gap.kind is GapKind.IF_MEMBERS_UNKNOWN:
        is_harmless = case.derived(shows_all_members)
        return replace(gap, kind=GapKind.IF_STATE_UNKNOWN if is_harmless else GapKind.NOT_UNDERSTOOD)
    if gap.kind is GapKind.IF_ZONES_UNKNOWN:
        if gap.at is not None and gap.at.source in case.derived(_sources_with_zones):
            return Gap(kind=GapKind.NOT_CHECKED, reason="whether the configured firewalld zones are active")
        return replace(gap, kind=GapKind.NOT_UNDERSTOOD)
    return _resolve_relevance(case, settle(case, gap))


def _resolve_relevance(case: FactIndex, gap: Gap) -> Gap:
    if gap.node and case.derived(NodeLists).lacks_name(gap.node):
        return Gap(kind=GapKind.NOT_CHECKED, reason="the nodes that were removed from the cluster")
    if gap.is_uneventful and case.derived(is_undisturbed):
        return Gap(kind=GapKind.NOT_CHECKED, reason="log messages of other programs that report no problem")
    if gap.kind is GapKind.IF_BRIDGED:
        applies = not (case.is_healthy or case.derived(shows_working_routers)) and _filters_bridged_frames(
            case
        )
    elif gap.kind is GapKind.IF_TRAFFIC_UNKNOWN:
        applies = not case.traffic.transport and not case.traffic.flows
    elif gap.kind is GapKind.IF_MEMBER:
        applies = bool(case.all(GroupJoined))
    else:
        return gap
    return replace(gap, kind=GapKind.UNEXPLAINED if applies else GapKind.NOT_CHECKED)


def _completed_sources(case: FactIndex) -> set[str]:
    """Return the inputs that concern only hosts whose running state or included interface files are known."""
    hosts = _hosts_by_source(case)
    known = {interface.where for interface in case.all(Interface)}
    known.update(*(names for source, names in hosts.items() if "interfaces.d/" in source))
    return {source for source, names in hosts.items() if names <= known}


def _sources_with_zones(case: FactIndex) -> set[str]:
    """Return the inputs that concern only hosts whose firewalld zones are known."""
    known = {rules.where for rules in case.all(FirewallRules) if rules.tool == "firewalld"}
    return {source for source, names in _hosts_by_source(case).items() if names <= known}


def _hosts_by_source(case: FactIndex) -> dict[str, set[str]]:
    hosts: dict[str, set[str]] = {}
    for fact in case.facts:
        if isinstance(fact, HostAddress | InterfaceMtu) and fact.at is not None:
            hosts.setdefault(fact.at.source, set()).add(fact.where)
    return hosts


def _filters_bridged_frames(case: FactIndex) -> bool:
    """Return whether the host may pass bridged frames to its firewall.

    This is true if br_netfilter is enabled, or if the host has a bridge and the state of br_netfilter is
    unknown.
    """
    settings = [fact for fact in case.all(KernelSetting) if fact.name in BRIDGE_FILTERS]
    if settings:
        return any(setting.value for setting in settings)
    has_ports = any(fact.bridge for fact in case.all(InterfaceMtu))
    return has_ports or any(fact.linux for fact in case.all(Snooping))


def _open_subjects(case: FactIndex) -> Iterator[Gap]:
    types = dict.fromkeys(type(fact) for fact in case.facts)
    subjects = [] if case.pairs or case.traffic.uses_multicast is False else ["multicast delivery"]
    if case.traffic.vrrp and not has_one_master(case):
        subjects.append("whether each virtual router has exactly one master")
    subjects += unchecked_flow_subjects(case)
    on_paths = {InterfaceMtu, HostAddress} if ring_paths(case) else set()
    subjects += [kind.open_subject for kind in types if kind.open_subject and kind not in on_paths]
    for fact in case.facts:
        subjects += [subject for name, subject in fact.unevaluated.items() if _has_value(getattr(fact, name))]
    if case.all(QuorumDevice):
        subjects = [subject for subject in subjects if subject != ClusterSeen.unevaluated.get("qdevice")]
    for subject in dict.fromkeys(subjects):
        yield Gap(kind=GapKind.NOT_CHECKED, reason=subject)


def _has_value(value: object) -> bool:
    return value is not None and value is not False and value != ""


def _fact_gaps(case: FactIndex, causes: Sequence[Cause]) -> Iterator[Gap]:
    """Yield a ``Gap`` for each fact that indicates a problem that none of the diagnosed faults explains."""
    faults = [cause for cause in causes if cause.kind.fault]
    cited = {fact for cause in causes if cause.kind.fault or cause.is_risk for fact in cited_facts(cause)}
    yield from timeline_gaps(case.timeline, cited)
    yield from switch_gaps(case, cited)
    has_cited_event = bool(case.all(NodeLog)) or any(isinstance(fact, TotemLogged) for fact in cited)
    for pair in case.pairs:
        if not cited.isdisjoint(pair.facts):
            cited.update(pair.facts)
    # A missing node or link is an effect of any fault that is probable.
    effects = (ClusterSeen, ClusterLink) if any(not cause.doubtful for cause in faults) else ()
    symptoms = _Symptoms(case)
    for fact in case.facts:
        # One incident produces several corosync events, and the rules cite only the most significant.
        if fact in cited or isinstance(fact, effects) or (has_cited_event and isinstance(fact, TotemLogged)):
            continue
        if (gap := symptoms.of(fact)) is not None:
            yield gap


class _Symptoms:
    """Recognises the facts that indicate a problem."""

    def __init__(self, case: FactIndex) -> None:
        self._case = case
        self._queried_vlans = {querier.vlan for querier in case.queriers}
        self._unclear = set(case.unclear_vlans)
        self._floods = bool(find_snooping_disabled(case) or find_flooding_switches(case))
        self._knows_membership = any(switch.membership_s is not None for switch in case.snooping_switches)
        self._knows_interval = any(querier.interval_s for querier in case.queriers) or any(
            switch.querier and switch.query_interval_s for switch in case.snooping_switches
        )

    def of(self, fact: Fact) -> Gap | None:
        """Return a ``Gap`` for a fact that no diagnosed cause cites as evidence, or None if the fact shows no
        problem.
        """
        if isinstance(fact, HostFilter) and is_superseded(self._case, fact):
            return None
        if subject := self._unused(fact) or self._out_of_scope(fact):
            return Gap(kind=GapKind.NOT_CHECKED, reason=subject)
        if isinstance(fact, HostFilter):
            is_unneeded = self._floods and fact.drops in {Filtered.IGMP, Filtered.REPORTS}
            if drops_cluster_traffic(self._case, fact) is False or (is_unneeded and self._case.is_healthy):
                return None
            reason = f"the firewall may drop {fact.traffic}"
        elif isinstance(fact, ReversePathDrops) and fact.packets and has_known_path(self._case, fact.where):
            return Gap(kind=GapKind.NOT_CHECKED, reason="rp_filter drops of traffic other than the cluster's")
        elif isinstance(fact, TrunkLacks):
            reason = f"{fact.port} does not carry VLAN {', '.join(fact.vlans)}, which has access ports"
        elif isinstance(fact, PortProblem) and fact.restriction is PortRestriction.SHUT_DOWN:
            reason = f"{fact.port} is shut down, but appears to be in use"
        elif fact.is_abnormal or self._has_unusual_timers(fact):
            reason = fact.describe()
        else:
            return None
        return Gap(kind=GapKind.UNEXPLAINED, reason=reason, at=fact.at)

    def _unused(self, fact: Fact) -> str:
        """Return the topic of an outdated or irrelevant fact. Return an empty string for any other fact."""
        if self._case.traffic.uses_multicast is False and _concerns_only_multicast(fact):
            return _UNUSED_MULTICAST
        is_degraded = isinstance(fact, ClusterSeen) and fact.is_abnormal
        if is_degraded and fact in self._case.derived(outdated_status):
            return "why nodes or votes were missing in an earlier status output"
        is_off_path = isinstance(fact, PortProblem | TrunkLacks) and is_irrelevant(self._case, fact)
        return "switch settings that do not affect the cluster's path" if is_off_path else ""

    def _out_of_scope(self, fact: Fact) -> str:
        """Return the topic of a fact that appears to be unrelated to the cluster's traffic.

        Return an empty string for any other fact.
        """
        case = self._case
        subject = ""
        match fact:
            case NoQuerier() | HostFilter() if fact.family is not case.family:
                if isinstance(fact, NoQuerier) or case.pairs or case.cluster_addresses:
                    subject = "IPv6 multicast" if fact.family is Family.MLD else "IPv4 multicast"
            case HostFilter(drops=Filtered.PROBE):
                subject = "firewall rules for omping's default group"
            case NoQuerier() if not case.may_be_cluster_vlan(fact.vlan) or fact in self._unclear:
                subject = "VLANs that have no querier and are not known to carry cluster traffic"
            case NoQuerier() if fact.vlan in self._queried_vlans or self._floods:
                subject = "whether every device receives queries"
            case TrunkLacks() if not any(map(case.may_be_cluster_vlan, fact.vlans)):
                subject = "VLANs other than the cluster's"
            case PortProblem() if not may_carry_cluster(case, fact.vlans):
                subject = "VLANs other than the cluster's"
            case PortProblem(restriction=PortRestriction.NOT_SWITCHING):
                subject = "routed ports and SPAN destinations that are not known to lead to a cluster node"
            case KernelSetting() if fact.name not in _EVALUATED_SETTINGS and fact.value:
                subject = f"the kernel setting {fact.name}"
            case Snooping(on=True, membership_s=float(membership_s)) if not self._knows_interval:
                if membership_s <= QUERY_INTERVAL_S:
                    subject = f"whether queries arrive within the membership interval of {membership_s:g} s"
        return subject

    def _has_unusual_timers(self, fact: Fact) -> bool:
        """Return whether a querier's query interval exceeds the default Group Membership Interval."""
        if isinstance(fact, QuerierSeen):
            interval_s = fact.interval_s
        elif isinstance(fact, Snooping) and fact.querier:
            interval_s = fact.query_interval_s
        else:
            return False
        is_long = interval_s is not None and interval_s >= MEMBERSHIP_S
        return (
            is_long
            and self._case.may_be_cluster_vlan(fact.vlan)
            and not self._knows_membership
            and not self._floods
        )


def _concerns_only_multicast(fact: Fact) -> bool:
    if isinstance(fact, PortProblem):
        return fact.restriction in {PortRestriction.DROPS_IGMP, PortRestriction.DROPS_MULTICAST}
    if isinstance(fact, ProbeFigures):
        return fact.cast is not AnswerCast.UNICAST
    return isinstance(fact, _MULTICAST_FACTS)
