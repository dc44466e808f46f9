"""Entry point of the probe tool archive (``python3 FILE.pyz omping ...``), for hosts that have only Python.

Each tool is imported on demand. Standard library only.
"""

from __future__ import annotations

import sys
from importlib import import_module

from _mcast import streams
from _mcast.errors import ExitCode, HostError

TOOLS = {
    "collect": "_mcast_site.collect.command",
    "listen": "_mcast_site.probes.listen",
    "omping": "_mcast_site.probes.omping",
    "ssmpingd": "_mcast_site.probes.ssmpingd",
    "ssmping": "_mcast_site.probes.ssmping",
    "asmping": "_mcast_site.probes.asmping",
    "mcfirst": "_mcast_site.probes.mcfirst",
}
"""Maps each probe tool's name to the module whose ``main`` function runs the tool."""

_USAGE = 1


def main(arguments: list[str] | None = None) -> int:
    """Run the tool named by the first argument, and return its exit status."""
    if arguments is None:
        streams.prepare()
    try:
        status = _run(sys.argv[1:] if arguments is None else arguments)
        sys.stdout.flush()
    except BrokenPipeError:  # the reader closed the pipe
        return ExitCode.INTERRUPTED
    except HostError as error:
        sys.stderr.write(f"{error}\n")
        return error.exit_code
    return status


def _run(names: list[str]) -> int:
    tool = names[0] if names else ""
    if tool in TOOLS:
        status = import_module(TOOLS[tool]).main(names[1:])
        assert isinstance(status, int)
        return status
    usage = f"usage: TOOL [ARGUMENTS...], where TOOL is {' | '.join(TOOLS)}; run TOOL --help for details"
    if tool in ("-h", "--help"):
        sys.stdout.write(usage + "\n")
        return 0
    from difflib import get_close_matches  # noqa: PLC0415  only needed for an unknown tool name

    close = get_close_matches(tool, TOOLS, n=1)
    hint = f"; did you mean {close[0]}?" if close else ""
    problem = f"unknown tool {tool!r}{hint}" if tool else "no tool specified"
    sys.stderr.write(f"{problem}\n{usage}\n")
    return _USAGE


if __name__ == "__main__":
    sys.exit(main())
