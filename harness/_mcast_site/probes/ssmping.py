"""``ssmping`` and ``asmping``: test unicast and multicast from one host, like ssmping 0.9.1.

These tools need only Python and no privileges. Their output, error messages and exit codes match the original
programs.
"""

from __future__ import annotations

import os
from collections.abc import Sequence

from _mcast.net.protocols.probes.ssmping import SsmpingClient
from _mcast.net.protocols.probes.ssmping_config import DEFAULT_PORT, SsmpingConfig
from _mcast.net.sockets.groups import InterfaceSelector
from _mcast.net.wire.membership import Address
from .json_statistics import as_json
from .ssmping_arguments import (
    ASMPING,
    SSMPING,
    Arguments,
    HostAddress,
    resolve_host,
    resolve_host_and_group,
    source_address,
)
from .ssmping_output import ToolOutput, report_os_error, run_tool

_PID_BITS = 0xFFFFFFFF


def main(words: Sequence[str] | None = None) -> int:
    """Run ssmping and return its exit status. ``words`` defaults to the process's arguments."""
    return run_tool(SSMPING, words, _ssmping)


def main_asmping(words: Sequence[str] | None = None) -> int:
    """Run asmping and return its exit status. ``words`` defaults to the process's arguments."""
    return run_tool(ASMPING, words, _asmping)


def _ssmping(args: Arguments) -> int:
    host = resolve_host(args.names[0], args.version)
    return _ping(args, host, None)


def _asmping(args: Arguments) -> int:
    return _ping(args, *resolve_host_and_group(args.names, args.version))


def _ping(args: Arguments, host: HostAddress, group: Address | None) -> int:
    try:
        local = source_address(host, DEFAULT_PORT)
    except OSError as error:
        return report_os_error("connect", error)
    config = SsmpingConfig(
        server=host.address,
        local=local,
        pid=os.getpid() & _PID_BITS,
        group=group,
        count=args.count,
        wants_version=args.wants_version,
        size=args.size,
    )
    client = SsmpingClient(config)
    joins = "Failed to join multicast channel" if group is None else "Failed to join multicast group"
    output = ToolOutput(args.json)
    status = output.run(
        client, args.via if args.via.index else InterfaceSelector(index=host.index), "bind", joins
    )
    output.print_json(
        {
            "tool": config.name,
            "status": status,
            "server": str(config.server),
            "local": str(config.local),
            "group": str(config.joined),
            "source": None if config.source is None else str(config.source),
            "period_s": config.period_s,
            "size": config.size,
            "server_version": client.server_version,
            "answered": any(figures.received for figures in output.figures),
        }
        | {figures.cast.value: as_json(figures) for figures in output.figures}
    )
    return status
