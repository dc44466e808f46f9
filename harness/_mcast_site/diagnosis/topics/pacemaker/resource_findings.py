"""The rules for faults of Pacemaker and its resources in a cluster whose membership is complete."""

from __future__ import annotations

from collections.abc import Iterator

from _mcast.algorithms import group_by
from _mcast_site.diagnosis.cause_types import Cause, FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.diagnosis.incidents.current_state import latest_status
from _mcast_site.diagnosis.rule_types import Find
from _mcast_site.facts.event_kinds import SURVIVED_FENCING, EventKind
from _mcast_site.facts.hosts import ServiceState
from _mcast_site.facts.logs import LogEvent, classify_event
from _mcast_site.facts.names import join_names
from _mcast_site.facts.pacemaker import PacemakerProblem, PacemakerState
from _mcast_site.facts.text import name_nodes
from ..corosync.log_findings import describe
from ..hosts.host_paths import stopped_hosts

_SERVICE_EVENTS = frozenset({EventKind.SERVICE_FAILED, EventKind.SERVICE_ERROR, EventKind.WARNING})
_RESOURCE_STATES = (
    PacemakerState.MULTIPLE_ACTIVE,
    PacemakerState.FAILED,
    PacemakerState.BLOCKED,
    PacemakerState.NOT_PROMOTED,
    PacemakerState.STOPPED,
    PacemakerState.NONE_ACTIVE,
)
"""The resource states that count as faults, starting with the most serious."""


def _is_degraded(case: FactIndex) -> bool:
    return bool(stopped_hosts(case)) or any(not view.is_complete for view in latest_status(case.facts))


def _problems(case: FactIndex) -> list[PacemakerProblem]:
    """Return Pacemaker's problems.

    Return an empty list if the cluster lacks nodes or quorum, because the membership fault takes precedence.
    The review then lists Pacemaker's problems as unexplained.
    """
    return [] if _is_degraded(case) else list(case.all(PacemakerProblem))


def find_state(state: PacemakerState) -> Find:
    """Return a check that finds Pacemaker in the given state."""

    def find(case: FactIndex) -> RuleFinding | None:
        found = [problem for problem in _problems(case) if problem.state is state]
        return make_finding(found[0].describe(), found) if found else None

    return find


def find_resource_faults(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find resources that are not running as configured, and cite their failed actions."""
    problems = _problems(case)
    faults = [problem for state in _RESOURCE_STATES for problem in problems if problem.state is state]
    names = {problem.resource for problem in faults} - {""}
    more = f" ({len(names)} resources are affected)" if len(names) > 1 else ""
    failures = (problem for problem in problems if problem.state is PacemakerState.ACTION_FAILED)
    actions = group_by(failures, lambda problem: problem.resource)
    for problem in faults:
        failed = actions.get(problem.resource) or actions.get(problem.resource.removesuffix("-clone"), [])
        located = (action for action in failed if action.node)
        best = min(located, key=lambda action: (action.action == "monitor", not action.reason), default=None)
        text = f"{problem.describe()}, and {best.failure}" if best else problem.describe()
        site = FaultSite(host=best.node) if best else None
        yield make_finding(text, (problem, *failed), site=site, title=text + more)


def states_reason(cause: Cause) -> bool:
    """Return whether the title of a cause includes the reason that Pacemaker gives for an action."""
    for evidence in cause.supports:
        for fact in evidence.facts:
            if isinstance(fact, PacemakerProblem) and fact.reason and fact.failure in cause.title:
                return True
            if isinstance(fact, LogEvent) and cause.title.endswith(f" because {fact.detail}"):
                return True
            if isinstance(fact, LogEvent) and fact.detail == SURVIVED_FENCING:
                return True
    return False


def find_stopped_pacemaker(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find nodes whose Pacemaker unit is not running, unless corosync is stopped there too."""
    latest = {unit.where: unit for unit in case.all(ServiceState) if unit.unit == "pacemaker"}
    without_corosync = stopped_hosts(case)
    stopped = [
        unit
        for host, unit in latest.items()
        if unit.state in {"failed", "inactive"} and case.traffic.name_of(host) not in without_corosync
    ]
    title = f"Pacemaker is not running on {join_names(unit.where for unit in stopped) or 'a node'}"
    for unit in stopped:
        yield make_finding(unit.describe(), (unit,), site=FaultSite(host=unit.where), title=title)


def find_failed_pacemaker(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find logged failures of Pacemaker's unit that did not accompany a failure of corosync."""
    faults = [event for event in case.timeline.faults if classify_event(event) == "fault"]
    if _is_degraded(case) or any(event.kind not in _SERVICE_EVENTS for event in faults):
        return
    for event in faults:
        if event.kind is EventKind.SERVICE_FAILED and event.detail == "pacemaker":
            title = f"Pacemaker failed on {name_nodes([event.where])}"
            yield make_finding(
                describe(case.timeline, event), (event,), site=FaultSite(host=event.where), title=title
            )
