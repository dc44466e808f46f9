"""The mcfirst tool, in its built-in and installed (ssmping 0.9.1) variants."""

import math
import random
from collections.abc import Mapping

from _mcast.net.protocols.probes.mcfirst import McFirst
from _mcast.net.protocols.probes.output_lines import McFirstParser
from _mcast.net.protocols.probes.ssmping_config import McFirstConfig
from _mcast.plan.types.model import Plan, PlanHost
from _mcast.plan.workloads.mcfirst import PlanMcfirst
from .host_programs import InstalledProgram, ProgramRole, ToolKind, address_of


def _program(plan: Plan, tool: PlanMcfirst, host: PlanHost, chance: random.Random) -> McFirst:
    del host, chance
    config = McFirstConfig(
        group=tool.group,
        port=tool.port,
        source=address_of(plan.host(tool.source), tool) if tool.source else None,
        count=tool.count,
        time_s=tool.stop_s - tool.start_s,
    )
    return McFirst(config)


def _command_lines(plan: Plan, tool: PlanMcfirst, interface: str) -> Mapping[ProgramRole, tuple[str, ...]]:
    """Return a command line with a time limit, because mcfirst prints no summary when interrupted."""
    count = () if tool.count is None else ("-c", str(tool.count))
    lasts_s = max(1, math.floor(tool.stop_s - tool.start_s))
    source = (str(address_of(plan.host(tool.source), tool)),) if tool.source else ()
    options = (f"-{tool.version}", "-I", interface, *count, "-t", str(lasts_s))
    return {ProgramRole.LISTENER: (tool.program, *options, *source, str(tool.group), str(tool.port))}


MCFIRST = ToolKind(
    program=_program,
    role=ProgramRole.LISTENER,
    installed=InstalledProgram(
        command_lines=_command_lines, reader=lambda _: McFirstParser(), package="ssmping"
    ),
)
