"""Command lines and package checks for the probe tools installed on this host.

Installed programs always run in real time.
"""

import ctypes
import subprocess

from _mcast.engine.common.host_programs import ProgramRole, ScheduledProgram
from _mcast.engine.common.installed_corosync import observer_command
from _mcast.engine.common.probe_programs import KINDS, installed_program
from _mcast.errors import HostError
from _mcast.plan.types.implementations import Made
from _mcast.plan.types.model import Plan
from _mcast.plan.types.tools import PlanTool
from _mcast.plan.workloads.corosync import PlanCorosync
from ..linux.interfaces import interface_of
from ..linux.sockets import INTERFACE
from ..linux.tools import find_tool
from .probe_process import SETPRIV

_VERSION_TIMEOUT_S = 5.0


def check_tools(plan: Plan) -> None:
    """Raise HostError with a suggested fix if a program needed by the plan's tools is not installed."""
    for tool in plan.tools:
        if tool.made is not Made.SYSTEM:
            continue
        installed = installed_program(tool)
        packages = {SETPRIV: "util-linux"}
        plain = [host for host in (*tool.parties, *tool.helpers) if not plan.host(host).image]
        for host in plain:
            packages |= required_programs(plan, tool, host)
        for program, package in packages.items():
            if find_tool(program) is None:
                missing = f"{tool.name} (tool: system) requires {program}, which is not installed"
                raise HostError(missing, _install_hint(program, package))
        if set(plain).isdisjoint(tool.hosts):
            _check_libraries(tool)
        elif installed.version and (lacking := installed.lacks(tool, output_of(installed.version))):
            raise HostError(f"{tool.name} (tool: system) cannot run: {lacking}", "set tool: native")


def required_programs(plan: Plan, tool: PlanTool, host: str) -> dict[str, str]:
    """Return the programs that an installed tool runs on one of its hosts, each with its package."""
    installed = installed_program(tool)
    servers = [server.host for server in KINDS[type(tool)].servers(plan, tool, True)]
    programs: dict[str, str] = {}
    for role, argv in installed.command_lines(plan, tool, INTERFACE).items():
        is_server = role is ProgramRole.SERVER
        if host not in (servers if is_server else tool.hosts):
            continue
        if not installed.is_script:
            programs[argv[0]] = installed.package
        if not is_server:
            programs |= dict.fromkeys(installed.needs, installed.package)
        programs |= installed.extra_programs(plan, tool, role)
    return programs


def _check_libraries(tool: PlanTool) -> None:
    installed = installed_program(tool)
    for library in installed.libraries:
        try:
            ctypes.CDLL(library)
        except OSError:
            missing = f"{tool.name} (tool: system) requires {library} on this host, even with an image"
            raise HostError(missing, _install_hint(library, installed.package)) from None


def output_of(argv: tuple[str, ...]) -> str:
    """Run a program and return its output.

    Return an empty string if the program fails to run or times out. The lab reports such a failure later.
    """
    path = find_tool(argv[0])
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
    except OSError, subprocess.TimeoutExpired:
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
    if isinstance(tool, PlanCorosync) and plan.host(hosted.host).init:
        return observer_command(plan, tool, hosted)
    common = command_line(plan, tool, hosted.role, interface_of(plan.host(hosted.host)))
    return (*common, *installed_program(tool).arguments(plan, tool, hosted))
