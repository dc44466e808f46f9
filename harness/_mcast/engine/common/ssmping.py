"""The ssmping and asmping tools and their server, ssmpingd. The installed variant is ssmping 0.9.1.

Tools that have the same server host share one ssmpingd, because only one process can bind the server port.
The server belongs to the first of these tools, and runs as long as any of the tools is running.
"""

import random
from collections.abc import Iterator, Mapping

from _mcast.net.protocols.probes.output_lines import SsmpingParser
from _mcast.net.protocols.probes.ssmping import SsmpingClient
from _mcast.net.protocols.probes.ssmping_config import SsmpingConfig, SsmpingServerConfig
from _mcast.net.protocols.probes.ssmping_server import SsmpingServer
from _mcast.plan.types.implementations import Made
from _mcast.plan.types.model import Plan, PlanHost
from _mcast.plan.workloads.ssmping import HOPS, PlanAsmping, SsmpingdClients
from .host_programs import InstalledProgram, ProgramRole, ScheduledProgram, ToolKind, address_of


def _program(plan: Plan, tool: SsmpingdClients, host: PlanHost, chance: random.Random) -> SsmpingClient:
    del chance
    config = SsmpingConfig(
        server=address_of(plan.host(tool.server), tool),
        local=address_of(host, tool),
        pid=tool.number,
        group=tool.group if isinstance(tool, PlanAsmping) else None,
        count=tool.count,
        size=tool.size,
        period_s=tool.period_s,
        hops=HOPS,
    )
    return SsmpingClient(config)


def _servers(plan: Plan, tool: SsmpingdClients, installed: bool) -> Iterator[ScheduledProgram]:
    clients = (other for other in plan.tools if isinstance(other, SsmpingdClients))
    sharing = [client for client in clients if _server_of(client, installed) == _server_of(tool, installed)]
    if sharing and sharing[0].number == tool.number:
        yield ScheduledProgram(
            host=tool.server,
            role=ProgramRole.SERVER,
            program=SsmpingServer(SsmpingServerConfig(version=tool.version, rationed=False)),
            start_s=min(client.start_s for client in sharing),
            stop_s=max(client.stop_s for client in sharing),
        )


def _server_of(tool: SsmpingdClients, installed: bool) -> tuple[str, Made, int]:
    """Return the key that identifies a tool's server.

    An installed ssmpingd serves both IP versions, whereas the built-in server serves only one.
    """
    return tool.server, tool.made, 0 if installed else tool.version


def _command_lines(
    plan: Plan, tool: SsmpingdClients, interface: str
) -> Mapping[ProgramRole, tuple[str, ...]]:
    """Return the command lines of the installed ssmping programs.

    The command lines specify the interface, because lab hosts have no multicast route.
    """
    count = () if tool.count is None else ("-c", str(tool.count))
    size = () if tool.size is None else ("-s", str(tool.size))
    group = (str(tool.group),) if isinstance(tool, PlanAsmping) else ()
    server = str(address_of(plan.host(tool.server), tool))
    options = (f"-{tool.version}", "-I", interface, *count, *size)
    return {
        ProgramRole.SERVER: ("ssmpingd",),
        ProgramRole.CLIENT: (tool.program, *options, *group, server),
    }


SSMPING = ToolKind(
    program=_program,
    servers=_servers,
    installed=InstalledProgram(
        command_lines=_command_lines, reader=lambda _: SsmpingParser(), package="ssmping"
    ),
)
"""Describes how backends run ssmping and asmping, which differ only in the group that their hosts join."""
