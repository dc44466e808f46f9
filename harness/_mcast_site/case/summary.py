"""Write the three-sentence summary of a case report: the impact, the cause and the recommended action."""

import re
from collections.abc import Mapping
from dataclasses import replace

from _mcast.errors import ExitCode
from _mcast.reporting.summary import Summary
from ..diagnosis.cause_types import Cause, Level
from ..diagnosis.incidents.types import Timeline
from ..diagnosis.ranking import cited_facts, is_strong
from ..diagnosis.topics.firewall.cited_rules import describe_unreachable_rules
from ..diagnosis.topics.pacemaker.resource_findings import states_reason
from ..diagnosis.topics.simulation import ModelFinding
from ..facts.cluster import ClusterLink, ClusterSeen, TotemLogged
from ..facts.event_kinds import FENCING_EVENTS
from ..facts.hosts import KnetLink
from ..facts.log_context import Severity
from ..facts.logs import LogEvent
from ..facts.names import join_names
from ..facts.snooping import FailedQuerierHook, Snooping
from ..health.symptom import Symptom
from ..model.names import mentions
from .missing_input.evidence_nodes import probed_owners
from .presentation.content import CaseFix, CoincidingEvent
from .reading import Reading
from .reported_cause import BlockingGuess

_LOGGED = (LogEvent, TotemLogged)
_CLAUSES = {"snooping without a querier": "a switch snoops without a querier"}
"""The wording within a sentence for the titles that are not clauses."""
_SERVICE_IMPACTS = {
    "pacemaker-no-dc": "Pacemaker has no controller, so it cannot start or recover resources.",
    "pacemaker-standby": "Pacemaker cannot run resources on any node.",
    "pacemaker-resource": "Some of the cluster's resources are not running as configured.",
    "pacemaker-stopped": "Pacemaker is not running on every node, so resources may be unprotected.",
    "pacemaker-failed": "Pacemaker failed on a node, so resources may have been left unprotected.",
    "procedure-stalled": "A cluster procedure stalled, which blocks the services that wait for it.",
    "vrrp-two-masters": "A virtual router has several masters, so its clients can reach different hosts.",
    "vrrp-no-master": "No router in the input serves a virtual address, so its clients may have no service.",
    "vrrp-no-accept": "The master drops the packets to a virtual address, so its clients have no service.",
    "vrrp-flapping": "A virtual address keeps moving between routers, which interrupts its connections.",
    "vrrp-brief-master": "A backup briefly took a virtual address, so clients may have stale ARP entries.",
    "vrrp-router-down": "A VRRP router is out of service, so it cannot take over a virtual address.",
}
"""The impact of the faults that leave corosync's membership intact, starting with the most serious."""
_MAX_LEAD_S = 30.0
"""The time before the onset within which an error is worth quoting in the summary."""
_COLLECT = "`mcast collect` on all nodes"
_BEFORE_CHANGES = "Before you change anything, "
_READ_QUOTES = "First check the errors under the coinciding events; if they do not explain the failure, "
_NO_LOSS_SHOWN = "; the excerpt does not show whether the cluster lost a node"
_PLACEHOLDER = re.compile(r"\b(?:NODE|INTERFACE|ADDRESS)\b")


def summarize(
    reading: Reading,
    timeline: Timeline,
    observed: Symptom,
    fix: CaseFix | None,
    coinciding: Mapping[CoincidingEvent, Severity],
) -> Summary:
    """Return the summary of a case. ``coinciding`` holds the unusual log lines that the report quotes."""
    summary = _summarize(reading, timeline, observed, fix)
    summary = replace(summary, cause=summary.cause + _absent_nodes(reading, observed, summary.cause))
    if reading.faults and reading.faults[0].key == "bulk-transfer":
        # The transfer would explain the errors that follow the onset.
        coinciding = {
            line: severity for line, severity in coinciding.items() if (line.before_onset_s or 0) >= 0
        }
    quotes_errors = any(severity >= Severity.WARNING for severity in coinciding.values())
    is_known = any(
        cause.kind.level is Level.CAUSE or states_reason(cause) for cause in reading.assessment.faults
    )
    if is_known or not quotes_errors or (fix is not None and fix.is_verified):
        return summary
    # No rule knows the cause, but the program that failed often states it.
    otherwise = summary.action.removeprefix(_BEFORE_CHANGES).removeprefix("To fix it, ")
    return replace(
        summary,
        cause=summary.cause + _preceding_error(coinciding),
        action=f"{_READ_QUOTES}{otherwise[:1].lower()}{otherwise[1:]}",
    )


def with_blocking_guess(summary: Summary, guess: BlockingGuess) -> Summary:
    """Name a guess, and request its input. That is the only action if the model reproduces the symptom."""
    request = f"{guess.missing_input} to the input, and diagnose again."
    return replace(
        summary,
        cause=f"{summary.cause} {guess.problem[0].upper()}{guess.problem[1:]}.",
        action=f"Add {request}" if guess.is_reproduced else f"{summary.action} Also add {request}",
    )


def _preceding_error(coinciding: Mapping[CoincidingEvent, Severity]) -> str:
    """Return a sentence that quotes the first error shortly before the onset, or an empty string."""
    for event, severity in coinciding.items():
        if severity is Severity.ERROR and 0 < (event.before_onset_s or 0) <= _MAX_LEAD_S:
            return f" This error was logged {event.timing}: `{event.text}`."
    return ""


def _absent_nodes(reading: Reading, observed: Symptom, cause: str) -> str:
    """Return a sentence about the nodes that are gone and that the cause omits, or an empty string."""
    traffic, views = reading.assessment.traffic, observed.views.values()
    collected = {traffic.name_of(snapshot.host) for snapshot in reading.material.inputs.snapshots}
    # A single node cannot tell whether its peers are gone or whether it is cut off itself.
    if len(collected) < 2 or not views or observed.is_past or not all(view.members for view in views):
        return ""
    present = collected.union(*(view.members or () for view in views))
    absent = [name for name in traffic.node_names() if name not in present and not mentions(cause, name)]
    if not absent:
        return ""
    verbs = "is in no membership and has" if len(absent) == 1 else "are in no membership and have"
    return f" Also, {join_names(absent)} {verbs} no archive."


def _summarize(reading: Reading, timeline: Timeline, observed: Symptom, fix: CaseFix | None) -> Summary:
    if reading.exit_code is ExitCode.BAD_INPUT:
        return Summary(
            impact="The impact is unknown.",
            cause="Nothing in the input was recognised.",
            action=f"Run {_COLLECT}, and pass the archives to `mcast diagnose`.",
        )
    impact = _current_impact(reading, timeline, observed) or _impact(reading, timeline, observed)
    if not (observed.is_faulty or observed.stopped):
        strong = {cause.key for cause in reading.faults if is_strong(cause)}
        impact = next((text for key, text in _SERVICE_IMPACTS.items() if key in strong), impact)
    if observed.is_split_brain:
        impact = f"The cluster has a split brain, so services can run twice: {_state(observed)}."
    cause = " ".join((_cause(reading), *describe_unreachable_rules(reading.facts, reading.assessment.faults)))
    return Summary(impact=impact, cause=cause, action=_action(reading, fix))


def _impact(reading: Reading, timeline: Timeline, observed: Symptom) -> str:
    is_fenced = any(
        event.kind in FENCING_EVENTS for incident in timeline.current for event in incident.events
    )
    starts = [found.start_s for found in timeline.current if found.ongoing and found.start_s is not None]
    if starts and observed.has_cluster_fault and not observed.is_past and not is_fenced:
        since = timeline.format_time(min(starts))
        return f"The cluster has been {_condition(observed)} since {since}: {_state(observed)}."
    if timeline.current and timeline.impact:
        return timeline.impact
    if observed.has_cluster_fault and not reading.faults and any(i.planned for i in timeline.incidents):
        return f"After a planned shutdown, {_state(observed)}."
    if observed.has_cluster_fault:
        return f"The cluster is {_condition(observed)}: {_state(observed)}."
    if observed.is_faulty:
        names = probed_owners(reading.facts)
        probes = {(names.get(a, a), names.get(b, b)): arrived for (a, b), arrived in observed.probes.items()}
        if len(probes) < len(observed.probes):  # Two addresses of one host can have different results.
            probes = dict(observed.probes)
        return f"Probes show a loss: {Symptom(probes=probes).describe()}."
    return _impact_without_symptom(reading, timeline, observed)


def _condition(observed: Symptom) -> str:
    """Return "down" if no node with a known view has quorum, and the other nodes are a minority."""
    views = observed.views
    seen = {name for node, view in views.items() for name in view.members or (node,)}
    is_down = all(view.is_quorate is False for view in views.values()) and 2 * len(seen) > observed.size > 0
    return "down" if is_down and not observed.is_past else "degraded"


def _impact_without_symptom(reading: Reading, timeline: Timeline, observed: Symptom) -> str:
    if any(isinstance(fact, ClusterSeen) and not fact.is_complete for fact in reading.facts):
        return "The cluster is degraded: a node reports that it lacks quorum or other members."
    if any(view.count == 1 for view in observed.views.values()) and not observed.size:
        return f"The impact is unknown: {observed.describe()}, but the cluster's size is not given."
    if broken := _broken_links(reading):
        return f"The cluster is degraded: {f'{observed.describe()}; ' if observed.views else ''}{broken}."
    if observed.views or (observed.links and reading.exit_code is ExitCode.PASSED):
        return _impact_with_members(reading, observed)
    unknown = timeline.impact or "The input does not show the cluster's membership, so the impact is unknown."
    if timeline.impact and not (reading.assessment.traffic.vrrp or reading.assessment.traffic.flows):
        return unknown
    return _impact_without_cluster(reading) or unknown


def _impact_without_cluster(reading: Reading) -> str:
    """Describe the impact on other traffic than that of corosync. Return an empty string for a cluster."""
    traffic = reading.assessment.traffic
    if traffic.has_cluster:
        return ""
    if traffic.vrrp:
        return (
            "No outage is visible: each virtual router has exactly one master."
            if reading.exit_code is ExitCode.PASSED
            else "The input does not show whether the virtual addresses worked, so the impact is unknown."
        )
    names = join_names(flow.name for flow in traffic.flows)
    if names and reading.faults:
        return f"Receivers may be losing multicast; the traffic in use is {names}."
    if names:
        return f"The input does not show the delivery of {names}, so the impact is unknown."
    if traffic.probes:
        return "The input has only probes, so the impact on the applications is unknown."
    return "The input shows no cluster or application, so the impact is unknown."


def _broken_links(reading: Reading) -> str:
    """Describe the failed rings and links that the observed symptom does not include."""
    facts = reading.facts
    numbers = [link.link for link in facts.all(ClusterLink) if link.faulty or link.lost]
    numbers += [link.link for link in facts.all(KnetLink) if link.connected is False]
    names = join_names(filter(None, numbers))
    return f"corosync reports a failure of {f'link {names}' if names else 'a link'}" if numbers else ""


def _impact_with_members(reading: Reading, observed: Symptom) -> str:
    """Describe the impact when no node is missing. A complete membership does not rule out an outage."""
    state = observed.describe()
    if observed.views and not observed.size:
        return f"The impact is unknown: {state}, but the cluster's size is not given."
    if all(view.count == 1 for view in observed.views.values()) and len(observed.views) > 1:
        return f"The nodes do not form one cluster: {state}."
    if reading.faults:
        return f"No node is missing ({state}), but the fault below can affect the cluster or its services."
    if reading.exit_code is ExitCode.UNVERIFIED:
        return f"No node is known to be missing ({state}), but the input does not rule out an outage."
    return f"No outage is visible: {state}."


def _current_impact(reading: Reading, timeline: Timeline, observed: Symptom) -> str:
    """Lead with the current state if the logged incidents do not describe it, or return an empty string."""
    logged = f"{timeline.impact[:1].lower()}{timeline.impact[1:]}" if timeline.current else ""
    is_ongoing = any(found.ongoing for found in timeline.current)
    if observed.healthy_now and (is_ongoing or any(map(_may_persist, reading.assessment.faults))):
        return logged and f"In the status output, {observed.healthy_now}; {logged}"
    if observed.healthy_now:
        past = f"the diagnosis concerns a past incident: {logged}" if logged else _history(timeline, observed)
        return past and f"The cluster is healthy now ({observed.healthy_now}); {past}"
    has_fault = observed.has_cluster_fault and not observed.is_past
    if (observed.stopped and not has_fault) or (has_fault and logged and not is_ongoing):
        logged = logged.replace(_NO_LOSS_SHOWN, "")
        return f"The cluster is {_condition(observed)}: {_state(observed)}{f'; {logged}' if logged else '.'}"
    return ""


def _may_persist(cause: Cause) -> bool:
    """Return whether a fault recurs, or has other evidence than the log of an incident."""
    return cause.key == "link-flapping" or not all(isinstance(fact, _LOGGED) for fact in cited_facts(cause))


def _history(timeline: Timeline, observed: Symptom) -> str:
    """Describe the latest failure of a cluster that is healthy now, or return an empty string."""
    if observed.is_past:
        return f"in an earlier status output, {observed.describe()}."
    past = [found for found in timeline.incidents if not found.planned and not found.minor]
    if not past or observed.is_faulty:
        return ""
    return f"in a past incident at {timeline.format_time(past[-1].start_s)}, {past[-1].summary}."


def _state(observed: Symptom) -> str:
    """Describe the observed memberships. Include the link states only if the cluster has not split."""
    is_split = observed.is_split
    text = (replace(observed, links={}, directions={}, is_stalled=False) if is_split else observed).describe()
    views = observed.views.values()
    if not is_split or observed.stopped or not all(view.members for view in views):
        return text
    absent = observed.size - len({name for view in views for name in view.members or ()})
    if absent <= 0 or any(view.count == 1 or view.members != frozenset(observed.views) for view in views):
        return text
    return f"{text}, but {'one node is' if absent == 1 else f'{absent} nodes are'} missing"


def _cause(reading: Reading) -> str:
    probable, alternatives = reading.assessment.faults, reading.assessment.alternatives
    if probable:
        # A fault elsewhere is more informative than a second fault on the same devices.
        others = sorted(probable[1:], key=lambda cause: cause.devices == probable[0].devices)
        more = f"; in addition, {_located(others[0])}" if others else ""
        if further := len(probable[2:]):
            more += f"; {'one further fault was' if further == 1 else f'{further} further faults were'} found"
        if predicted := [_located(cause) for cause in reading.faults if _is_only_predicted(cause)]:
            more += f"; the model also predicts that {join_names(predicted)}"
        if probable[0].kind.level is Level.CAUSE:
            return f"Most probably, {_located(probable[0])}{more}."
        why = "" if states_reason(probable[0]) else ", but not why"
        return f"The input shows that {_located(probable[0])}{why}{more}."
    if len(alternatives) > 1:
        return f"The evidence fits several causes: {'; or '.join(map(_located, alternatives))}."
    if not reading.faults:
        return f"{reading.verdict[0].upper()}{reading.verdict[1:]}."
    return _possible_cause(reading)


def _possible_cause(reading: Reading) -> str:
    cause = reading.faults[0]
    if cause.key == "link-down":
        return f"The input shows that {_located(cause)}, but not why."
    if cause.key != "bulk-transfer":
        return f"It is possible, but not established, that {_located(cause)}."
    links = {link for node in reading.assessment.traffic.nodes for link, _ in node.addresses}
    path = "corosync's only link" if len(links) == 1 else "a corosync link"
    doubt = f"It is possible, but not established, that it congested {path}."
    return f"The log shows that {_located(cause)}. {doubt}"


def _is_only_predicted(cause: Cause) -> bool:
    """Return whether a possible fault is known only from the model, whose fix includes it."""
    facts = list(cited_facts(cause))  # A hypothesis of the replica cites none.
    is_repaired = bool(facts) and all(isinstance(fact, ModelFinding) and fact.remedy for fact in facts)
    return is_repaired and cause.doubtful and not cause.explained_by


def _clause(cause: Cause) -> str:
    """Return the title of a cause as a clause that does not deny a querier which the input shows."""
    if cause.key == "snooping-without-querier":
        hooks = sorted(
            {fact.describe() for fact in cited_facts(cause) if isinstance(fact, FailedQuerierHook)}
        )
        if hooks:
            return f"{_CLAUSES.get(cause.title, cause.title)}: {join_names(hooks)}"
        for evidence in cause.against:
            if any(isinstance(fact, Snooping) and fact.querier for fact in evidence.facts):
                return "group memberships expire on a snooping switch, although a querier is enabled"
    return _CLAUSES.get(cause.title, cause.title)


def _located(cause: Cause) -> str:
    """Return the title of a cause, adding the affected devices that the title does not name."""
    title = _clause(cause)
    devices = [name for name in cause.devices if not mentions(title, name)]
    if len(devices) < len(cause.devices) or not devices:
        # The title describes one site. A site with a peer is a symptom, which the title summarises.
        places = {site.switch or site.host for site in cause.sites if not site.peer}
        others = [name for name in devices if name in places]
        return f"{title} (the same kind of fault was found on {join_names(others)})" if others else title
    return f"{title} ({cause.location if len(cause.sites) == 1 else join_names(devices)})"


def _action(reading: Reading, fix: CaseFix | None) -> str:
    step = reading.assessment.next_step
    traffic = reading.assessment.traffic
    can_collect = not reading.material.inputs.snapshots and not traffic.probes
    if step is not None:
        if can_collect and traffic.has_cluster and _PLACEHOLDER.search(step.command):
            return f"{_BEFORE_CHANGES}run {_COLLECT}, and pass the archives to `mcast diagnose`."
        at = f" {step.at}" if step.at.startswith("on ") else f" ({step.at})" if step.at else ""
        run = f"`{step.command}`{at}"
        return f"{_BEFORE_CHANGES}run {run}." if reading.faults else f"Run {run}."
    if fix is not None:
        proof = (
            f"this fix works in the {fix.tested_in}" if fix.is_verified else "this fix has not been verified"
        )
        rest = "; it does not cover every fault that was found" if fix.remaining else ""
        remaining = "".join(f" Not covered: {fault}." for fault in fix.remaining)
        return f"To fix it, {fix.text} ({proof}{rest}).{remaining}"
    return _action_without_fix(reading, can_collect=can_collect)


def _action_without_fix(reading: Reading, *, can_collect: bool) -> str:
    if reading.faults:
        return f"To fix it, {reading.faults[0].kind.remedy} (this fix has not been verified)."
    if new := next((cause for cause in reading.causes if cause.may_be_new), None):
        return f"Run omping for 10 minutes, and add its output. To remove the risk, {new.kind.remedy}."
    if reading.exit_code is ExitCode.UNVERIFIED and can_collect:
        return f"Run {_COLLECT}, because the input that is listed under the assumptions could hide a fault."
    if reading.exit_code is ExitCode.UNVERIFIED:
        return "Review the input that is listed under the assumptions, because it could hide a fault."
    if risk := next((cause for cause in reading.causes if cause.is_risk), None):
        return f"No action is needed now. To remove the risk, {risk.kind.remedy}."
    return "No action is needed in the areas that were checked."
