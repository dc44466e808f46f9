"""Record the limitations of fencing verdicts as assumptions."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.plan.types.conditional import AssumptionCondition, ConditionalAssumption
from multicast_harness._internal.plan.types.fencing import FencingKind
from multicast_harness._internal.plan.types.model import ExpectCluster, Plan
from multicast_harness._internal.plan.workloads.corosync import PlanCorosync
from multicast_harness._internal.scenario.loader import LoadedVariant

DERIVED = "fencing is derived from documented timers; no fencing software runs, and fenced nodes keep running"
_SLOW_DEVICE = (
    "SBD distrusts a quorum device whose sync_timeout exceeds the watchdog timeout, which is not modelled"
)
_PROXMOX_STAND_IN = (
    "Proxmox VE's HA manager does not run; a stand-in with its documented timers feeds the watchdog while "
    "corosync has quorum and delivers messages"
)


def fencing_assumptions(
    variant: LoadedVariant, plan: Plan, name: str
) -> Iterator[Assumption | ConditionalAssumption]:
    """Yield the assumptions about fencing that the named cluster's expectations depend on."""
    tool = next(tool for tool in plan.tools if tool.name == name)
    assert isinstance(tool, PlanCorosync)
    policy, device = tool.fencing, tool.quorum.device
    if policy is None:
        return
    where = variant.where(("traffic", name, "fencing"), key=True)

    def assume(code: AssumptionCode, reason: str) -> Assumption:
        text = f"fencing: {policy.kind.value}"
        return code.assumption(file=str(where.file), line=where.line, text=text, reason=reason)

    derived = [assume(AssumptionCode.FENCING_TIMERS, DERIVED)]
    if policy.kind is FencingKind.SBD and device is not None and device.sync_timeout_s > policy.timeout_s:
        derived.append(assume(AssumptionCode.FENCING_TIMEOUT, _SLOW_DEVICE))
    if not policy.is_installed:
        yield from derived if _expects_fencing(plan, tool) else ()
        return
    for assumption in derived:
        yield ConditionalAssumption(
            assumption=assumption, condition=AssumptionCondition.PREDICTED, subjects=(name,)
        )
    if policy.kind is FencingKind.PROXMOX:
        stand_in = assume(AssumptionCode.FENCING_TIMERS, _PROXMOX_STAND_IN)
        yield ConditionalAssumption(
            assumption=stand_in, condition=AssumptionCondition.IN_LAB, subjects=(name,)
        )


def _expects_fencing(plan: Plan, tool: PlanCorosync) -> bool:
    return any(
        isinstance(found, ExpectCluster) and found.tool == tool.number and found.fenced is not None
        for found in plan.expectations
    )
