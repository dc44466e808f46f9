"""Find the parts of a plan that run as separate processes, whose timers a lab does not control."""

from ..types.implementations import Made
from ..types.model import Plan
lazy from .corosync import PlanCorosync


def runs_real_programs(plan: Plan) -> bool:
    """Return whether a plan runs user programs, systemd or installed tools."""
    return bool(plan.programs or plan.booted_nodes) or any(tool.made is Made.SYSTEM for tool in plan.tools)


def installed_clusters(plan: Plan) -> list[PlanCorosync]:
    """Return the clusters that run the installed corosync."""
    if not plan.tools:
        return []
    return [tool for tool in plan.tools if isinstance(tool, PlanCorosync) and tool.made is Made.SYSTEM]
