"""Record the limitations of fencing verdicts as assumptions, and warn about timers that conflict."""

from collections.abc import Iterator

from ..assumptions import Assumption, AssumptionCode
from ..scenario.loader import LoadedVariant
from .settings.firewall import PlanWarning
from .types.conditional import AssumptionCondition, ConditionalAssumption
from .types.fencing import FencingKind
from .types.model import ExpectCluster, Plan
from .workloads.corosync import PlanCorosync

DERIVED = "fencing is derived from documented timers; no fencing software runs, and fenced nodes keep running"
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
    policy = tool.fencing
    if policy is None:
        return
    loc, text = ("traffic", name, "fencing"), f"fencing: {policy.kind.value}"
    derived = variant.assumption_at(loc, AssumptionCode.FENCING_TIMERS, DERIVED, text)
    if not policy.is_installed:
        if _expects_fencing(plan, tool):
            yield derived
        return
    yield ConditionalAssumption(assumption=derived, condition=AssumptionCondition.PREDICTED, subjects=(name,))
    if policy.kind is FencingKind.PROXMOX:
        stand_in = variant.assumption_at(loc, AssumptionCode.FENCING_TIMERS, _PROXMOX_STAND_IN, text)
        yield ConditionalAssumption(
            assumption=stand_in, condition=AssumptionCondition.IN_LAB, subjects=(name,)
        )


def find_timeout_conflicts(plan: Plan) -> Iterator[PlanWarning]:
    """Yield a warning for each cluster in which SBD distrusts the quorum device."""
    for tool in plan.tools:
        if isinstance(tool, PlanCorosync) and tool.fencing_conflict:
            remedy = 'set "watchdog" to more than the sync_timeout'
            yield ("traffic", tool.name, "fencing"), f"{tool.fencing_conflict}; {remedy}"


def _expects_fencing(plan: Plan, tool: PlanCorosync) -> bool:
    return any(
        isinstance(found, ExpectCluster) and found.tool == tool.number and found.fenced is not None
        for found in plan.expectations
    )
