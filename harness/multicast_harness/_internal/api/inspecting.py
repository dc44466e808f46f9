"""Provide the diagnosis of host state to the runs that may need it."""

from __future__ import annotations

from ..engine.common.inspection import HostInspector, inspected_hosts
from ..plan.types.model import Plan


def inspector_for(plan: Plan) -> HostInspector | None:
    """Return the inspector for a lab run, or None if the plan knows the state of all relevant hosts."""
    if not inspected_hosts(plan):
        return None
    from ..case.lab_inspector import LabInspector  # noqa: PLC0415  most plans need none

    return LabInspector()
