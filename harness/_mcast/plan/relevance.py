"""Separate the assumptions that can affect a plan's result from those that cannot."""

from ..assumptions import Assumption, AssumptionCode
from .types.model import ActionKind, Cast, ExpectProgram, ExpectQueries, ExpectTables, Plan
from .types.tools import PlanTool
lazy from .workloads.corosync import PlanCorosync

_MULTICAST_ONLY = frozenset(
    {
        AssumptionCode.ACL_DEFAULT,  # it concerns only the treatment of IGMP
        AssumptionCode.MULTICAST_SETTING,
        AssumptionCode.MULTICAST_LINE_NOT_PARSED,
        AssumptionCode.SNOOPING_STATE,
        AssumptionCode.QUERIER,
    }
)
"""The assumptions that cannot affect unicast traffic. Any other code, including a new code, is reported."""
_MAX_FAILOVER_S = 1.0
"""The longest failover that can lose at most one of the messages that IGMP, MLD and ARP repeat."""
_RECOVERY_S = 2.0
"""The time after a failover within which a host has repeated a lost ARP request."""


def relevant_assumptions(plan: Plan) -> tuple[Assumption, ...]:
    """Return the unconditional assumptions that can affect the plan's result."""
    omitted = set(omitted_assumptions(plan))
    omitted.update(item for item in plan.assumptions if _is_about_past_failover(item, plan))
    return tuple(item for item in plan.assumptions if item not in omitted)


def _is_about_past_failover(assumption: Assumption, plan: Plan) -> bool:
    """Return whether a bond's hash selects only the frames that are lost in a failover before all checks.

    The lost frames have no lasting effect on a stream, because the bond then reports its groups again.
    """
    if assumption.code is not AssumptionCode.BOND_HASH or plan.live_ports or not plan.expectations:
        return False
    actions = [action for action in plan.actions if action.line == assumption.line]
    if not actions or actions[-1].kind is not ActionKind.REPORT_AGAIN:
        return False
    end_s = actions[-1].at_s
    final = {end.end: end.impairments for action in actions for end in action.impaired}
    if any(final.values()) or end_s - actions[0].at_s > _MAX_FAILOVER_S:
        return False
    subjects = [getattr(expectation, "subject", None) for expectation in plan.expectations]
    return all(subject is not None and subject.from_s >= end_s + _RECOVERY_S for subject in subjects)


def omitted_assumptions(plan: Plan) -> tuple[Assumption, ...]:
    """Return the assumptions about multicast, if the plan's result cannot depend on multicast."""
    candidates = tuple(item for item in plan.assumptions if item.code in _MULTICAST_ONLY)
    return () if not candidates or depends_on_multicast(plan) else candidates


def depends_on_multicast(plan: Plan) -> bool:
    """Return whether the forwarding of multicast can affect the plan's result."""
    # The groups of a user's program are unknown, and a VXLAN floods even ARP requests to a group.
    if plan.programs or plan.vxlans or any(map(_uses_multicast, plan.tools)):
        return True
    if any(isinstance(item, ExpectTables | ExpectQueries | ExpectProgram) for item in plan.expectations):
        return True
    if any(stream.group.version == 6 for stream in plan.streams):  # neighbour discovery uses multicast
        return True
    multicast = {stream.number for stream in plan.streams if stream.cast is Cast.MULTICAST}
    # On an impaired link, flooded multicast can compete with the traffic that is evaluated.
    if not plan.expectations or any(plan.impaired_ever):
        return bool(multicast)
    subjects = (getattr(expectation, "subject", None) for expectation in plan.expectations)
    return any(multicast.intersection(subject.streams) for subject in subjects if subject is not None)


def _uses_multicast(tool: PlanTool) -> bool:
    if not isinstance(tool, PlanCorosync) or tool.version == 6:
        return True
    return any(tool.on(host).transport.needs_multicast for host in tool.hosts)
