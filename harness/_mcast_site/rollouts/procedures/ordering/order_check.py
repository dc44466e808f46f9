"""Report whether a change has an order of steps in which quorum holds.

The change check does not import the rehearsal. ``mcast check-change`` passes ``check_order`` to it in
``NeedOptions``.
"""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.text import join_names
from _mcast_site.changes.change_check.line_diff import REHEARSAL_REMEDY, Downtime, Unverified
from _mcast_site.changes.change_check.needs_check import OrderFindings
from _mcast_site.changes.needs.reloading import fixed_changes
from _mcast_site.changes.needs.state import SiteState, is_same_config
from .assessments import assessment_of
from .differences import switch_differs
from .reconvergence import reconvergence_assumptions
from .search import Goal, Order, OrderSearch
from .steps import StepAction
from .syntax import StepParser
from .transients import list_phases
from .vpc_suspension import suspension_assumptions

_LABEL = "a step of the change"


def check_order(old: SiteState, new: SiteState, source: str) -> OrderFindings:
    """Search for a safe order, and return the findings. ``source`` is the new corosync.conf."""
    order = _search_without_snooping(old, new)
    if order.harm and order.transitions:
        return OrderFindings(unverified=(_report_unsafe_order(order, old, new, source),))
    doubts = tuple(dict.fromkeys(_possible_outages(order)))
    has_interruptions = any(map(list_phases, order.transitions))
    findings = OrderFindings(unverified=doubts, has_interruptions=has_interruptions)
    if not order.harm and _stops_running_node(order, old):
        note = "Quorum holds only if corosync is stopped on each node while its links change"
        return replace(findings, notes=(f"{note}; {REHEARSAL_REMEDY}.",))
    return findings


def _possible_outages(order: Order) -> Iterator[Unverified]:
    """Yield the interruptions that an order may have, although the search has not predicted them."""
    for transition in order.transitions:
        start = order.transitions[0].before
        assumptions = (
            *suspension_assumptions(start, transition, _LABEL),
            *reconvergence_assumptions(transition, _LABEL),
        )
        for assumption in assumptions:
            yield Downtime(file=assumption.file, reason=assumption.reason, code=assumption.code)


def _search_without_snooping(old: SiteState, new: SiteState) -> Order:
    # Snooping is too slow to simulate for every order, and the transition covers the loss that it causes.
    start = old.without_snooping()
    end = replace(new, setting=start.setting)
    return OrderSearch(StepParser(start, end), Goal.of(end), weighs_needs=False).run(start)


def _stops_running_node(order: Order, old: SiteState) -> bool:
    # If an order starts corosync on a node that ran it at the beginning, an earlier step has stopped it.
    for transition in order.transitions:
        if any(node in old.running for node in transition.step.devices(StepAction.START)):
            return True
    return False


def _report_unsafe_order(order: Order, old: SiteState, new: SiteState, source: str) -> Unverified:
    file, steps = source, "the steps"
    switches = [name for name in new.switches if switch_differs(old, new, name)]
    if switches and is_same_config(old.config, new.config):
        # corosync.conf does not change, so the finding belongs to the first switch that does.
        file = new.switches[switches[0]].configuration.coverage.source
        steps = f"the changes to {join_names(switches)}"
    problem = _describe_problem(order, old, new, steps)
    last_step = order.transitions[-1].step
    kind = Unverified if order.transitions[-1].is_impossible else Downtime
    reason = f'{problem}; after "{last_step.text}", {order.harm}'
    return kind(file=file, reason=reason, remedy=REHEARSAL_REMEDY)


def _describe_problem(order: Order, old: SiteState, new: SiteState, steps: str) -> str:
    """Return the most specific reason why the search has found no safe order."""
    last = order.transitions[-1]
    if last.is_impossible:
        return f"no order of {steps} can be performed"
    settings_needing_restart = list(fixed_changes(old.config, new.config))
    if settings_needing_restart and last.step.devices(StepAction.RESTART):
        setting = settings_needing_restart[0]
        if assessment_of(last.after).membership.is_whole:
            return f"the new {setting} needs a restart of corosync on each node"
        return f"a rolling restart splits the cluster, because of the new {setting}"
    if order.is_exhaustive:
        return f"every order of {steps} loses quorum"
    return f"no order of {steps} was found in which quorum holds"
