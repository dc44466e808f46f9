"""Report unexplained abnormal states and events, and suggest the next command to run for each."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

from _mcast_site.facts.cluster import ClusterSeen
from _mcast_site.facts.event_kinds import HOST_EVENTS, MEMBER_LOST, VRRP_EVENTS, EventKind
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.hosts import BridgePort, Interface, LinkMode, ServiceState
from _mcast_site.facts.logs import LogEvent, classify_event
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.text import name_node
from ..advice import missing_commands
from ..assessment import NextStep
from ..causes import CAUSES_BY_KEY
from ..fact_index import FactIndex
from ..graded_findings import shell
from .degradation import find_degradations

_MAX_NAMED = 3
_CAUSE_OF_EVENT = {
    EventKind.BAD_CHECKSUM: "socket-discards",
    EventKind.BRIDGE_LOOP: "bridge-loop",
    EventKind.CONNTRACK_FULL: "conntrack-full",
    EventKind.NEIGHBOUR_OVERFLOW: "neighbour-overflow",
}
"""The causes whose confirmation command is also suggested for a kernel message outside any incident."""
_LINK = (
    "ip -s link show {0}; ethtool {0}",
    "if the link is down, check the cable and the switch port; if it is up again, check the switch's log",
)
_BOND = (
    "cat /proc/net/bonding/{0}",
    "if all members failed together, check the uptime and the log of the switch that they share",
)
_PORT = (
    "bridge -d link show dev {0}",
    "a port that spanning tree blocks indicates a second path to the same switch",
)
_VRRP = (
    "ip -br address; journalctl -u keepalived -n 50",
    "the instance's interface must be up and have its own address, and its track scripts must succeed",
)
_KERNEL = ("journalctl _TRANSPORT=kernel -n 200", "the preceding kernel messages show how the problem began")
_MEMBERS = (
    "corosync-quorumtool -s; corosync-cfgtool -s; journalctl -u corosync -n 100",
    "the output shows which nodes and links are missing now, and corosync's log shows what failed first",
)
_PACEMAKER = ("journalctl -u pacemaker -n 200", "the preceding messages show which operation failed")
_COMPLETION = "the unfiltered log shows whether the procedure completed, or what it is waiting for"
_SERVICE = ("journalctl -b -u {0} -n 50", "the last messages show why the service stopped or did not start")
_FAILED_SERVICE = (
    "journalctl -u {0} -u corosync -n 100",
    "the messages before the failure show whether the service failed by itself or after corosync",
)
_UNITS = {"Pacemaker": "pacemaker", "HA manager": "pve-ha-*", "pmxcfs": "pve-cluster", "dlm_controld": "dlm"}
"""The systemd units of the services whose events do not use the name of the unit."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Lead:
    """An unexplained symptom and the suggested next check.

    The symptom is phrased as a clause. Leads are sorted by ascending ``rank``.
    """

    symptom: str
    step: NextStep
    rank: int
    host: str


def find_leads(case: FactIndex, gaps: Iterable[Gap]) -> tuple[Lead, ...]:
    """Return the most significant symptoms among the unexplained lines, with one lead for each check."""
    reasons = {(gap.at, gap.reason) for gap in gaps if gap.kind is GapKind.UNEXPLAINED}
    degraded = [
        value for value in case.derived(find_degradations) if (value.fact.at, value.symptom) in reasons
    ]
    # All facts of a JSON listing have the same place, so a degraded value must not select the other facts.
    places = {at for at, _ in reasons - {(value.fact.at, value.symptom) for value in degraded}}
    # An unexplained incident is reported at its first event, which is not always the most significant.
    incidents = [incident for incident in case.timeline.current if incident.trigger.at in places]
    places.update(event.at for incident in incidents for event in incident.events)
    facts = (*case.timeline.events, *case.timeline.unrelated, *case.facts)
    found = [lead for fact in facts if fact.at in places and (lead := _lead(fact)) is not None]
    for unfinished in case.timeline.unfinished:
        if unfinished.start.at in places:
            check = (unfinished.start.procedure.command, _COMPLETION)
            found.append(_make(unfinished.start, unfinished.describe(), check, rank=5))
    found += (_make(value.fact, value.symptom, value.check, value.interface, rank=6) for value in degraded)
    distinct: dict[str, Lead] = {}
    for lead in sorted(found, key=lambda lead: lead.rank):
        distinct.setdefault(lead.step.tells, lead)
    return tuple(distinct.values())[:_MAX_NAMED]


def next_check(case: FactIndex, leads: Iterable[Lead]) -> NextStep | None:
    """Return the first check of the leads that can add to the input, or None if there is no such check."""
    for lead in leads:
        hosts = [case.traffic.name_of(lead.host)] if lead.host else []
        if commands := missing_commands(lead.step.command, hosts, case):
            return replace(lead.step, command="; ".join(commands))
    return None


def describe_leads(leads: Sequence[Lead]) -> str:
    """Describe the symptoms in one sentence, without a final full stop."""
    return f"no cause is established, but {join_names(lead.symptom for lead in leads)}"


def _lead(fact: Fact) -> Lead | None:  # noqa: PLR0911  one case per fact type
    match fact:
        case LogEvent() if classify_event(fact) == "fault":
            return _event_lead(fact)
        case Interface() if not fact.is_working:
            return _make(fact, f"{fact.name} {fact.state}", _LINK, fact.name, rank=2)
        case LinkMode(detected=False):
            return _make(fact, fact.describe(), _LINK, fact.interface, rank=2)
        case BridgePort() if fact.state != "forwarding":
            return _make(fact, fact.describe(), _PORT, fact.interface, rank=3)
        case ServiceState() if fact.is_abnormal:
            return _make(fact, fact.describe(), _SERVICE, fact.unit or "SERVICE", rank=1)
        case ClusterSeen(votes=int(votes), expected=int(expected)) if votes < expected:
            return _make(fact, f"the cluster has only {votes} of {expected} votes", _MEMBERS, rank=0)
        case _:
            return None


def _event_lead(event: LogEvent) -> Lead:
    text, name = replace(event, count=1).describe(), event.interface or "INTERFACE"
    if event.kind in _CAUSE_OF_EVENT:
        cause = CAUSES_BY_KEY[_CAUSE_OF_EVENT[event.kind]]
        return _make(event, text, (cause.command, cause.tells), rank=2)
    if event.kind is EventKind.BOND_FAILOVER:
        text = f"the bond {name} lost all its members" if event.detail else text
        return _make(event, text, _BOND, name, rank=1 if event.detail else 3)
    if event.kind in HOST_EVENTS:
        of_log = _PACEMAKER if event.detail == "Pacemaker" else _KERNEL
        return _make(event, text, _LINK if event.interface else of_log, name, rank=2)
    if event.kind in VRRP_EVENTS:
        return _make(event, text, _VRRP, rank=1)
    if event.kind is EventKind.SERVICE_FAILED:
        return _make(event, text, _FAILED_SERVICE, _UNITS.get(event.detail, event.detail), rank=0)
    text = MEMBER_LOST if event.detail == MEMBER_LOST else text
    is_minor = event.kind in {EventKind.SERVICE_ERROR, EventKind.WARNING} and text != MEMBER_LOST
    return _make(event, text, _MEMBERS, rank=4 if is_minor else 0)


def _make(fact: Fact, text: str, check: tuple[str, str], name: str = "", *, rank: int) -> Lead:
    host = name_node(fact.where)
    step = NextStep(command=shell(check[0], name), at=f"on {host or 'the affected node'}", tells=check[1])
    return Lead(symptom=f"{text} ({host})" if host else text, step=step, rank=rank, host=fact.where)
