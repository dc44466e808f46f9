"""``omping``: test multicast and unicast between hosts, with the output and wire format of omping 0.0.5.

It needs only Python and no privileges. The exit codes match the original: 0 regardless of loss, 1 for usage
errors and sockets that cannot be opened, and 2 if receiving fails.
"""

from __future__ import annotations

import gc
import json
import os
import random
import sys
from collections.abc import Sequence

import multicast_harness
from _mcast.net.protocols.probes.omping import Omping
from _mcast.net.protocols.probes.omping_config import OmpingConfig
from _mcast.net.protocols.probes.omping_server import SERVER_INFO
from _mcast.net.protocols.probes.program import Event, OutputLine, PeerStatistics
from _mcast.net.sockets.groups import InterfaceSelector
from _mcast.net.sockets.local_addresses import own_addresses
from _mcast.net.sockets.platform import require_linux_for_tool
from _mcast_site.probes.omping_arguments import Arguments, UsageError, build_config, parse_arguments, parser
from _mcast_site.probes.omping_result import OmpingResult
from _mcast_site.probes.runner import run, write

_USAGE, _RECEIVE_FAILED = 1, 2
_SUMMARY_ONLY = 2
"""The omping quiet level at which this implementation adds nothing to the output that the original omping
prints.
"""


def main(words: Sequence[str] | None = None) -> int:
    """Run omping and return its exit status. ``words`` defaults to the process's arguments."""
    try:
        args = parse_arguments(sys.argv[1:] if words is None else words)
        if args.shows_version:
            name, version = SERVER_INFO.decode().split()
            write(f"{name} version {version} (implemented by mcast {multicast_harness.__version__})")
            return 0
        require_linux_for_tool("omping")
        config, via = build_config(args, own_addresses(), os.getpid())
    except UsageError as error:
        for line in str(error).splitlines():
            write(f"omping: {line}", error=True)
        if error.usage:
            write(parser().format_usage().rstrip(), error=True)
        return _USAGE
    return _run(args, config, via)


def _run(args: Arguments, config: OmpingConfig, via: InterfaceSelector) -> int:
    gc.enable()  # `mcast` disables it for short commands
    result = OmpingResult(config)
    opened = False

    def take(effect: Event, at_s: float) -> None:
        result.record_event(effect, at_s)
        if isinstance(effect, OutputLine):
            write(effect.text, error=effect.error or args.json)
        elif isinstance(effect, PeerStatistics) and result.is_complete and args.quiet < _SUMMARY_ONLY:
            for line in ("", *result.conclusion()):
                write(line, error=args.json)

    def note_opened() -> None:
        nonlocal opened
        opened = True

    try:
        status = run(Omping(config, random.SystemRandom()), via, take, opened=note_opened)
    except BrokenPipeError:  # the reader closed the pipe
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 0
    except OSError as error:
        if not opened:
            write(f"omping: Can't create/bind unicast socket: {error.strerror}", error=True)
            return _USAGE
        write(f"omping: Cannot receive message or join group: {error.strerror}", error=True)
        return _RECEIVE_FAILED
    if args.json:
        write(json.dumps(result.as_json(status)))
    return status


if __name__ == "__main__":
    sys.exit(main())
