"""The omping tool, in its built-in and installed (omping 0.0.5) variants."""

import random
from collections.abc import Mapping
from ipaddress import IPv4Address

from _mcast.net.protocols.probes.omping import Omping
from _mcast.net.protocols.probes.omping_config import OmpingConfig, Peer, TransportMethod
from _mcast.net.protocols.probes.output_lines import OmpingParser
from _mcast.plan.types.model import Plan, PlanHost
from _mcast.plan.workloads.omping import PlanOmping
from .host_programs import InstalledProgram, ProgramRole, ToolKind, address_of

_NO_ANSWERS = 1
"""The omping quiet level that suppresses the output line for each reply.

The lines are not needed because the run's records already contain the replies.
"""


def broadcast_of(plan: Plan, host: PlanHost) -> IPv4Address:
    """Return the broadcast address of a host's network, to which omping replies in ``ipbc`` mode."""
    return plan.address_of(host).network.broadcast_address


def _program(plan: Plan, tool: PlanOmping, host: PlanHost, chance: random.Random) -> Omping:
    own = address_of(host, tool)
    addresses = [address_of(plan.host(name), tool) for name in tool.peers_of(host.name)] or [own]
    config = OmpingConfig(
        local=own,
        peers=tuple(Peer(name=str(address), address=address) for address in addresses),
        group=broadcast_of(plan, host) if tool.mode is TransportMethod.IPBC else tool.group,
        port=tool.port,
        period_s=tool.period_s,
        count=tool.count,
        hops=tool.hops,
        mode=tool.mode,
        quiet=_NO_ANSWERS,
        pid=tool.number,
    )
    return Omping(config, chance)


def _command_lines(plan: Plan, tool: PlanOmping, interface: str) -> Mapping[ProgramRole, tuple[str, ...]]:
    """Return the omping command line, which is the same on all hosts and lists every host's address.

    omping finds the interface from the local address in that list. ``-F`` allows short intervals.
    """
    del interface
    options = [f"-{tool.version}", "-F", "-i", f"{tool.period_s:g}", "-t", str(tool.hops)]
    options += ["-M", tool.mode.value]
    if tool.count is not None:
        options += ["-c", str(tool.count)]
    if tool.group is not None and tool.mode is not TransportMethod.IPBC:
        options += ["-m", str(tool.group)]
    options += ["-p", str(tool.port)]
    addresses = [str(address_of(plan.host(name), tool)) for name in tool.hosts]
    return {ProgramRole.CLIENT: (tool.program, *options, *addresses)}


OMPING = ToolKind(
    program=_program,
    installed=InstalledProgram(
        command_lines=_command_lines,
        reader=lambda _: OmpingParser(),
        needs_terminal=True,
        keeps_answers=False,
    ),
)
