"""Finds the faults that the state of hosts and switches shows, which an imported scenario may not contain."""

from collections.abc import Collection, Iterator, Sequence

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.terminal import replace_unprintable
from ..diagnosis.cause_types import Level
from ..diagnosis.causes import MODELLED_CAUSES
from ..diagnosis.diagnose import diagnose
from ..diagnosis.fact_index import FactIndex
from ..diagnosis.removals import without_removed
from ..diagnosis.review.summary import review
from ..facts.cluster import ClusterLink, ClusterSeen, TotemSettings
from ..facts.gaps import Gap, GapKind
from ..facts.hosts import CorosyncUnreachable, KnetLink, QuorumDevice
from ..facts.logs import NodeLog
from ..facts.observation import Fact
from .bundles import STDIN
from .host_inputs import CLUSTER_FILES
from .material import LineKey, Material

DIAGNOSE_ADVICE = "; run mcast diagnose"
STATUS_ADVICE = "; mcast diagnose looks for the cause"
_NO_LINE = ("", 0)


def observed_faults(material: Material, *, size: int, imported: Collection[LineKey]) -> list[Assumption]:
    """Return an assumption for each fault that the status outputs show or that the diagnosis finds.

    ``size`` is the number of configured nodes, or 0 if it is unknown. ``imported`` contains lines of the
    outputs that the importer uses. Logs are ignored, because they do not show the current state.
    """
    hosts: dict[str, list[Fact]] = {}
    not_state: set[LineKey] = {_NO_LINE}
    modelled: set[LineKey] = set()
    gaps: list[Gap] = []
    for reading in material.readings:
        if reading.sections:  # The loader reports an unrecognised file as a whole.
            gaps += (gap for gap in reading.gaps if gap.kind in {GapKind.UNEXPLAINED, GapKind.IF_MATCHED})
        for section in reading.sections:
            lines = {(reading.source, number) for number in range(section.first, section.last + 1)}
            is_log = any(isinstance(fact, NodeLog) for fact in section.facts)
            hosts.setdefault(section.host or reading.source, []).extend(() if is_log else section.facts)
            if is_log or section.is_configuration:
                not_state.update(lines, map(_line_of, section.facts))
            elif not lines.isdisjoint(imported):
                modelled |= lines
    facts = [fact for own in hosts.values() for fact in own]
    if not_state.issuperset(map(_line_of, facts)) and not_state.issuperset(map(_line_of, gaps)):
        return []
    hosts = {host: list(without_removed(own, facts)) for host, own in hosts.items()}
    statuses = _status_faults(material, hosts, size)
    found = list(dict.fromkeys(statuses.values()))
    case = FactIndex(tuple(facts))
    if not case.traffic.qnetd_host:  # The status shows whether a device that is not configured has a vote.
        not_state.update(map(_line_of, case.all(QuorumDevice)))
    causes = diagnose(case)
    for cause in causes:
        # Weaker findings only add symptoms to the finding that identifies the cause.
        cited = max(cause.supports, key=lambda evidence: evidence.weight).facts
        is_listed = statuses and (
            cause.kind.level is not Level.CAUSE or any(f in statuses for f in cited[:1])
        )
        known = not_state | modelled if cause.key in MODELLED_CAUSES else not_state
        observed = [fact for fact in cited if _line_of(fact) not in known and fact not in statuses]
        if cause.kind.fault and observed and not (is_listed or cause.explained_by):
            code = AssumptionCode.UNEXPLAINED_STATE if cause.doubtful else AssumptionCode.NODE_FAULT
            place = f" at {cause.location}" if cause.sites else ""
            problem = f"the output shows a {cause.certainty} fault{place}: {cause.title}"
            found.append(_assume(code, observed[0], problem))
    return found or _abnormal_lines(review(case, causes, gaps).unexplained, not_state | modelled)


def _abnormal_lines(gaps: Sequence[Gap], ignored: Collection[LineKey]) -> list[Assumption]:
    """Return an assumption for the first line of each file that is abnormal without a known cause."""
    first: dict[str, Gap] = {}
    for gap in gaps:
        if gap.kind is GapKind.UNEXPLAINED and _line_of(gap) not in ignored:
            first.setdefault(_line_of(gap)[0], gap)
    return [_assume(AssumptionCode.UNEXPLAINED_STATE, gap, gap.reason) for gap in first.values()]


def _line_of(item: Fact | Gap) -> LineKey:
    return (item.at.source, item.at.line) if item.at else _NO_LINE


def _assume(code: AssumptionCode, item: Fact | Gap, problem: str) -> Assumption:
    source, line = _line_of(item)
    reason = replace_unprintable(f"{problem}{DIAGNOSE_ADVICE}")
    return code.assumption(file=source or STDIN, line=line, reason=reason)


def _status_faults(material: Material, hosts: dict[str, list[Fact]], size: int) -> dict[Fact, Assumption]:
    """Map each fact that shows a degraded cluster to the assumption for its host and kind of fault."""
    nodes = {member.host for member in material.inputs.members if member.path in CLUSTER_FILES}
    others = {snapshot.host for snapshot in material.inputs.snapshots} - nodes if nodes else set()
    found: dict[Fact, Assumption] = {}
    for host in (host for host in hosts if host not in others):  # A quorum server runs no corosync.
        sources: dict[str, str] = {}
        for fact, fault in _faults(hosts[host], size):
            source = sources.setdefault(fault, _line_of(fact)[0] or STDIN)
            reason = f"the status output shows that {fault}{STATUS_ADVICE}"
            found[fact] = AssumptionCode.NODE_FAULT.assumption(file=source, reason=reason)
    return found


def _faults(facts: Sequence[Fact], size: int) -> Iterator[tuple[Fact, str]]:
    """Yield the fact and the description of each fault in the outputs of one host."""
    has_device = any(isinstance(fact, ClusterSeen) and fact.qdevice for fact in facts)
    is_denied = any(isinstance(fact, CorosyncUnreachable) and fact.is_denied for fact in facts)
    is_busy = any(isinstance(fact, CorosyncUnreachable) and fact.is_busy for fact in facts)
    transports = {fact.transport for fact in facts if isinstance(fact, TotemSettings)}
    monitors_links = not transports & {"udp", "udpu"}
    for fact in facts:
        match fact:
            case ClusterSeen() if fault := _membership_fault(fact, size):
                yield fact, fault
            case ClusterLink() if fact.faulty or (fact.lost and monitors_links):
                yield fact, f"corosync link {fact.link} is down"
            case KnetLink(connected=False):
                yield fact, f"corosync link {fact.link} is down"
            case QuorumDevice() if has_device and False in {fact.votes, fact.is_connected}:
                yield fact, "the quorum device gives no vote"
            case CorosyncUnreachable() if not is_denied:
                yield fact, "corosync is not ready" if is_busy else "corosync is not running"


def _membership_fault(seen: ClusterSeen, size: int) -> str:
    if seen.missing or (seen.count is not None and seen.count < size):
        return "nodes are missing from the membership"
    if seen.votes is not None and seen.votes < (seen.expected or 0):
        return "the cluster lacks some of its votes"
    return "the cluster has no quorum" if seen.quorate is False else ""
