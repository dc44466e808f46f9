"""Command lines and package checks for the probe tools installed on this host.

Installed programs always run in real time.
"""

from __future__ import annotations

import subprocess

from multicast_harness._internal.engine.common.host_programs import ProgramRole, ScheduledProgram
from multicast_harness._internal.engine.common.probe_programs import installed_program
from multicast_harness._internal.engine.netns.linux.interfaces import interface_of
from multicast_harness._internal.engine.netns.linux.sockets import INTERFACE
from multicast_harness._internal.engine.netns.workloads.probe_process import SETPRIV, find
from multicast_harness._internal.errors import HostError
from multicast_harness._internal.plan.types.implementations import Made
from multicast_harness._internal.plan.types.model import Plan
from multicast_harness._internal.plan.types.tools import PlanTool

_VERSION_TIMEOUT_S = 5.0


def check_tools(plan: Plan) -> None:
    """Raise HostError with a suggested fix if a program needed by the plan's tools is not installed."""
    for tool in plan.tools:
        if tool.made is not Made.SYSTEM:
            continue
        installed = installed_program(tool)
        command_lines = installed.command_lines(plan, tool, INTERFACE).values()
        programs = (*(argv[0] for argv in command_lines), *installed.needs)
        packages = {SETPRIV: "util-linux"} | dict.fromkeys(programs, installed.package)
        packages |= installed.extra_programs(tool)
        for program, package in packages.items():
            if find(program) is None:
                missing = f"{tool.name} (tool: system) requires {program}, which is not installed"
                raise HostError(missing, _install_hint(program, package))
        if installed.version and (lacking := installed.lacks(tool, _output_of(installed.version))):
            raise HostError(f"{tool.name} (tool: system) cannot run: {lacking}", "set tool: native")


def _output_of(argv: tuple[str, ...]) -> str:
    """Run a program and return its output.

    Return an empty string if the program fails to run or times out. The lab reports such a failure later.
    """
    path = find(argv[0])
    if path is None:
        return ""
    try:
        done = subprocess.run(  # noqa: S603  a known program by its full path, without a shell
            (path, *argv[1:]),
            capture_output=True,
            text=True,
            errors="replace",
            timeout=_VERSION_TIMEOUT_S,
            check=False,
        )
    except (OSError, subprocess.TimeoutExpired):
        return ""
    return done.stdout


def _install_hint(program: str, package: str) -> str:
    if package:
        return f"apt-get install {package}"
    return (
        f"{program} is no longer packaged; set tool: native to use the built-in implementation of the same "
        "protocol"
    )


def command_line(
    plan: Plan, tool: PlanTool, role: ProgramRole, interface: str = INTERFACE
) -> tuple[str, ...]:
    """Return the command line that a host runs for a tool in the given role."""
    return installed_program(tool).command_lines(plan, tool, interface)[role]


def scheduled_command_line(plan: Plan, tool: PlanTool, hosted: ScheduledProgram) -> tuple[str, ...]:
    """Return the complete command line of one scheduled program. Call it in the host's namespace."""
    common = command_line(plan, tool, hosted.role, interface_of(plan.host(hosted.host)))
    return (*common, *installed_program(tool).arguments(plan, tool, hosted))
