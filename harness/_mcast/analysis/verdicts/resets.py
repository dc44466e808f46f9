"""Determine which nodes were fenced in a lab that ran the fencing software.

A reset is a fact. The absence of a reset counts only if the software had started and had time to react. A run
shows only one phase of a Proxmox VE manager, so the node must also be safe in the other phases.
"""

from dataclasses import replace

from _mcast.plan.types.fencing import FencingKind, FencingPolicy
from ..observations.model import NodeReset
from ..observations.phrases import describe_reset
from .availability import Availability, Period
from .model import FencingState, NodeFencing
from .phrases import format_rounded_time


def observed_fencing(
    observed: Availability, policy: FencingPolicy, window: Period, derived: NodeFencing
) -> NodeFencing:
    """Return the outcome for a node. ``derived`` is the outcome that the documented timers give."""
    node = derived.node
    if (reset := _reset_of(observed, policy, window, derived)) is not None:
        from_s = reset.at_s if derived.from_s is None else min(derived.from_s, reset.at_s)
        text, is_proxmox = describe_reset(reset), policy.kind is FencingKind.PROXMOX
        if is_proxmox and derived.reset_s is not None:
            text += f"; its writes failed or blocked from {format_rounded_time(from_s)}"
        return NodeFencing(
            node=node,
            state=FencingState.FENCED,
            from_s=from_s,
            outage_s=reset.at_s - from_s,
            reset_s=(reset.at_s, reset.at_s) if is_proxmox else None,
            text=text,
        )
    if policy.kind is FencingKind.PROXMOX:
        doubt = _describe_inactive_watchdog(observed, derived)
    else:
        doubt = _describe_inactive_pacemaker(observed)
    if doubt := doubt or _describe_short_run(observed, policy, derived):
        return NodeFencing(node=node, state=FencingState.UNDECIDED, from_s=derived.from_s, text=doubt)
    if policy.kind is FencingKind.PROXMOX and derived.state is not FencingState.SAFE:
        text = f"{node} was not reset in this run, but can be in another: {derived.text}"
        return replace(derived, state=FencingState.POSSIBLE, text=text)
    text = f"{node} was not reset"
    if derived.from_s is not None:
        text += f" after its outage at {format_rounded_time(derived.from_s)}"
    if derived.state is not FencingState.SAFE:
        text += ", although it was at risk"
    return NodeFencing(
        node=node,
        state=FencingState.SAFE,
        from_s=derived.from_s,
        outage_s=derived.outage_s,
        margin_s=derived.margin_s,
        text=text,
    )


def _reset_of(
    observed: Availability, policy: FencingPolicy, window: Period, derived: NodeFencing
) -> NodeReset | None:
    """Return a node's first reset within the window, or a later reset for an outage within the window."""
    since_s, until_s = window
    if derived.state is not FencingState.SAFE and derived.from_s is not None:
        until_s = max(until_s, _decided_s(observed, policy, derived.from_s + derived.outage_s))
    owner = observed.history.plan.host(derived.node).owner
    resets = observed.history.resets
    return next((reset for reset in resets if reset.host == owner and since_s <= reset.at_s <= until_s), None)


def _describe_inactive_watchdog(observed: Availability, derived: NodeFencing) -> str:
    """State that a Proxmox node did not have an active watchdog during its outage, if that is the case."""
    node = derived.node
    active_s = _starts_s(observed).get(node)
    if not observed.running[node]:
        return ""
    if active_s is None:
        return f"{node} never works with quorum, so its watchdog never becomes active"
    if derived.state is not FencingState.SAFE and derived.from_s is not None and derived.from_s < active_s:
        return f"the outage of {node} begins before its watchdog is active; start the fault later"
    return ""


def _describe_inactive_pacemaker(observed: Availability) -> str:
    """Name a running node on which Pacemaker never took effect, if there is one."""
    history, starts_s = observed.history, _starts_s(observed)
    reset = {record.host for record in history.resets}
    for node in observed.cluster.hosts:
        if observed.running[node] and node not in starts_s and history.plan.host(node).owner not in reset:
            for failure in history.clusters.failed_starts:
                if failure.host == node:
                    return f"Pacemaker does not run on {node}, because {failure.program} does not start"
            log = f"{observed.cluster.name}-{node}.txt"
            return f"Pacemaker on {node} never finishes starting; use a longer duration, or see {log}"
    return ""


def _describe_short_run(observed: Availability, policy: FencingPolicy, derived: NodeFencing) -> str:
    if derived.state is FencingState.SAFE or derived.from_s is None:
        return ""
    decided_s = _decided_s(observed, policy, derived.from_s)
    if derived.state is not FencingState.UNDECIDED and decided_s <= observed.end_s:
        return ""
    return f"{derived.node} may still be reset after the run ends; use a longer duration"


def _decided_s(observed: Availability, policy: FencingPolicy, outage_s: float) -> float:
    """Return the time by which an outage that begins at ``outage_s`` must have caused its reset."""
    ready_s = [outage_s, *_starts_s(observed).values()]
    if policy.kind is not FencingKind.PROXMOX:  # Pacemaker waits again after each boot
        started_s = max(observed.last_start_s(node, outage_s) for node in observed.cluster.hosts)
        ready_s.append(started_s + policy.startup_grace_s)
    return max(ready_s) + policy.reset_within_s


def _starts_s(observed: Availability) -> dict[str, float]:
    """Return the time at which the fencing software first took effect on each node."""
    starts_s: dict[str, float] = {}
    for record in observed.history.clusters.fencing_starts:
        if record.tool == observed.cluster.number:
            starts_s.setdefault(record.host, record.at_s)
    return starts_s
