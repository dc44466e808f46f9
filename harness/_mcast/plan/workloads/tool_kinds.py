"""The registry of probe tools.

The registry maps the class that describes a tool in a scenario file to the class that plans the tool.
"""

from _mcast.scenario.sections.tools import (
    AsmpingUse,
    CorosyncUse,
    DiscoveryUse,
    McfirstUse,
    OmpingUse,
    SsmpingUse,
    ToolUse,
)
from ..types.tools import PlanTool
from .corosync import PlanCorosync
from .discovery import PlanDiscovery
from .mcfirst import PlanMcfirst
from .omping import PlanOmping
from .ssmping import PlanAsmping, PlanSsmping

PLAN_CLASSES: dict[type[ToolUse], type[PlanTool]] = {
    OmpingUse: PlanOmping,
    SsmpingUse: PlanSsmping,
    AsmpingUse: PlanAsmping,
    McfirstUse: PlanMcfirst,
    CorosyncUse: PlanCorosync,
    DiscoveryUse: PlanDiscovery,
}
