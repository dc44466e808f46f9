"""``ssmpingd``: answers ssmping and asmping, on IPv4 and IPv6, until it is interrupted."""

from __future__ import annotations

from collections.abc import Sequence

from _mcast.net.protocols.probes.ssmping_config import SsmpingServerConfig
from _mcast.net.protocols.probes.ssmping_server import SsmpingServer
from _mcast.net.sockets.driver import Driver
from _mcast.net.sockets.groups import InterfaceSelector
from _mcast.net.sockets.loop import Loop
from .runner import run_until_finished
from .ssmping_arguments import SSMPINGD, Arguments
from .ssmping_output import ToolOutput, report_os_error, run_tool

_VERSIONS = (4, 6)


def main(words: Sequence[str] | None = None) -> int:
    """Run ssmpingd and return its exit status. ``words`` defaults to the process's arguments."""
    return run_tool(SSMPINGD, words, _serve)


def _serve(args: Arguments) -> int:
    output, loop = ToolOutput(args.json), Loop()
    servers = {version: SsmpingServer(SsmpingServerConfig(version=version)) for version in _VERSIONS}
    drivers = list[Driver]()
    refused: OSError | None = None
    try:
        for server in servers.values():
            try:
                drivers.append(Driver(server, loop, output, via=InterfaceSelector()))
            except OSError as error:
                refused = error
                report_os_error("bind", error)
        if not drivers:
            assert refused is not None, "an error is recorded for every socket that could not be opened"
            return report_os_error("both v4 and v6 binds failed", refused)
        run_until_finished(drivers, loop)
    finally:
        for driver in drivers:
            driver.close()
        loop.close()
    output.print_json(
        {"tool": "ssmpingd", "status": 0}
        | {
            f"ipv{version}": {
                "requests": server.served.requests,
                "received_bytes": server.served.received_bytes,
                "sent_bytes": server.served.sent_bytes,
                "longer_answers": server.served.longer,
                "longer_answers_withheld": server.served.withheld,
            }
            for version, server in servers.items()
        }
    )
    return 0
