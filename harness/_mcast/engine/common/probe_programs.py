"""Determine which programs run on which hosts for a plan's probe tools, and when.

Labs and the model run the same programs. Tools display hosts by address, as the original programs do when
they are given addresses. This module performs no I/O, and all randomness comes from the given seed.
"""

import random
from collections.abc import Iterator
from dataclasses import replace
from itertools import islice

from _mcast.errors import HostError
from _mcast.plan.types.model import Plan
from _mcast.plan.types.outages import Outages, find_pauses
from _mcast.plan.types.tools import PlanTool
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.plan.workloads.discovery import PlanDiscovery
from _mcast.plan.workloads.mcfirst import PlanMcfirst
from _mcast.plan.workloads.omping import PlanOmping
from _mcast.plan.workloads.ssmping import PlanAsmping, PlanSsmping
from .corosync import COROSYNC
from .discovery import DISCOVERY
from .host_programs import InstalledProgram, ScheduledProgram, ToolKind, lives
from .mcfirst import MCFIRST
from .omping import OMPING
from .ssmping import SSMPING

KINDS: dict[type[PlanTool], ToolKind] = {
    PlanOmping: OMPING,
    PlanSsmping: SSMPING,
    PlanAsmping: SSMPING,
    PlanMcfirst: MCFIRST,
    PlanCorosync: COROSYNC,
    PlanDiscovery: DISCOVERY,
}
"""The tool kinds that backends support, keyed by their plan class."""


def installed_program(tool: PlanTool) -> InstalledProgram:
    """Return the description of the third-party program that runs a tool with ``tool: system``.

    Raises HostError if the tool is only available as a built-in program.
    """
    installed = KINDS[type(tool)].installed
    if installed is None:
        missing = f"{tool.name} has tool: system, but {tool.program} is only available as a built-in tool"
        raise HostError(missing, "set tool: native")
    return installed


def programs_of(
    plan: Plan, tool: PlanTool, chance_seed: int, *, installed: bool = False
) -> tuple[ScheduledProgram, ...]:
    """Create the programs for a probe tool: any server first, then one program per host in order.

    With ``installed``, the result describes the third-party programs, whose server handles both IP versions
    in one process. A program ends when its host stops. For a service, the result contains a new program
    instance for each boot of the host, and for each restart of corosync.
    """
    kind = KINDS[type(tool)]
    most = None if kind.is_service else 1
    found = [
        replace(server, start_s=start_s, stop_s=stop_s, killed=killed or server.killed)
        for server in kind.servers(plan, tool, installed)
        for start_s, stop_s, killed in islice(lives(plan, server.host, server.start_s, server.stop_s), 1)
    ]
    for name in tool.hosts:
        chance = random.Random(f"{chance_seed} {tool.number} {name}")  # noqa: S311  must be reproducible
        periods = lives(
            plan, name, tool.start_of(name), tool.stop_s, is_cluster=isinstance(tool, PlanCorosync)
        )
        found.extend(
            ScheduledProgram(
                host=name,
                role=kind.role,
                program=kind.program(plan, tool, plan.host(name), chance),
                start_s=start_s,
                stop_s=stop_s,
                killed=killed,
            )
            for start_s, stop_s, killed in islice(periods, most)
        )
    pauses = find_pauses(plan.actions)
    return tuple(paused for hosted in found for paused in _add_pauses(hosted, pauses, plan.duration_s))


def _add_pauses(hosted: ScheduledProgram, pauses: Outages, end_s: float) -> Iterator[ScheduledProgram]:
    """Yield a program with the pauses of its host. Yield nothing if the pauses prevent it from starting.

    A start or stop that is due during a pause takes place when the pause ends.
    """
    for pause in pauses.get(hosted.host, ()):
        if pause.covers(hosted.start_s):
            if pause.until_s >= hosted.stop_s:
                return
            hosted = replace(hosted, start_s=pause.until_s)
        elif hosted.start_s < pause.from_s < hosted.stop_s:
            hosted = replace(hosted, pauses=(*hosted.pauses, pause))
            if pause.covers(hosted.stop_s):
                is_crash = not pause.clean and pause.until_s <= end_s
                hosted = replace(hosted, stop_s=min(pause.until_s, end_s), killed=is_crash)
    yield hosted
