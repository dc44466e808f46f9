"""Types that describe the programs that a backend runs on hosts to implement a plan's probe tools.

This module performs no I/O. ``KINDS`` is the registry of tool kinds.
"""

import random
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from enum import Enum
from typing import Any, Protocol

from _mcast.net.protocols.probes.output_lines import ProbeEvent
from _mcast.net.protocols.probes.program import Event, ProbeProgram
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import Plan, PlanHost
from _mcast.plan.types.outages import Outage, find_cluster_outages, find_outages
from _mcast.plan.types.tools import PlanTool
from .event_records import COMMON, RecordConverter


class Reader(Protocol):
    """A parser for a program's output."""

    def feed(self, line: str) -> Iterable[ProbeEvent | Event]:
        """Parse one line of a program's output and return the events that the line represents.

        Tool-specific events are used without conversion.
        """
        ...

    def close(self) -> Iterable[ProbeEvent]:
        """Return any events that are still buffered at the end of the output."""
        ...


class ProgramRole(Enum):
    """The role of a host's program in a probe tool: server, listener or client.

    The members are listed in start order, so that programs that others depend on start first.
    """

    SERVER = "server"
    LISTENER = "listener"
    CLIENT = "client"


@dataclass(frozen=True, slots=True, kw_only=True)
class ScheduledProgram:
    """A probe program that runs on a host from ``start_s`` until it exits or is interrupted at ``stop_s``.

    An omping program has the client role although it also answers requests. A program with the listener role
    exits by itself at ``stop_s``. The ``program`` object has not been started yet. If ``killed`` is true,
    the host crashes at ``stop_s``, so the program ends without sending or printing anything. ``pauses``
    lists the periods in which the program is frozen.
    """

    host: str
    role: ProgramRole
    program: ProbeProgram
    start_s: float
    stop_s: float
    killed: bool = False
    pauses: tuple[Outage, ...] = ()


KILLED = -9
"""The exit status of a program whose host has crashed. ``subprocess`` uses this value for SIGKILL."""
FAILED = 1
INTERRUPTS = 2
"""The number of interrupts that are sent to force a probe program to exit.

After the first interrupt, a program may still be notifying its peers that it is leaving.
"""


def lives(
    plan: Plan, host: str, start_s: float, stop_s: float, *, is_cluster: bool = False
) -> Iterator[tuple[float, float, bool]]:
    """Yield the periods between ``start_s`` and ``stop_s`` in which a host is running.

    Each period has a start, an end and a flag that is true if the period ends in a crash. With
    ``is_cluster``, a stop or restart of the cluster software also ends a period.
    """
    outages = find_cluster_outages(plan.actions) if is_cluster else find_outages(plan.actions)
    for outage in outages.get(host, ()):
        if outage.from_s >= stop_s:
            break
        if outage.from_s > start_s:
            yield start_s, outage.from_s, not outage.clean
        start_s = max(start_s, outage.until_s)
        if start_s >= stop_s:
            return
    yield start_s, stop_s, False


@dataclass(frozen=True, slots=True, kw_only=True)
class InstalledProgram:
    """The third-party program that a lab runs if the scenario specifies ``tool: system``.

    ``command_lines`` takes the plan, the tool and the name of the host's interface, and returns the command
    line for each role, servers first. ``reader`` creates the output parser for a tool.
    """

    command_lines: Callable[[Plan, Any, str], Mapping[ProgramRole, tuple[str, ...]]]
    reader: Callable[[Any], Reader]
    arguments: Callable[[Plan, Any, ScheduledProgram], tuple[str, ...]] = lambda *_: ()
    """A function that returns the additional command-line arguments that are specific to one host."""
    extra_programs: Callable[[Plan, Any, ProgramRole], Mapping[str, str]] = lambda *_: {}
    """A function that returns the additional programs that a role needs, each with its package."""
    tcp_port: Callable[[Any], int | None] = lambda _: None
    """A function that returns the port of the tool's server, if the server uses TCP."""
    package: str = ""
    """The software package that provides the program.

    The field is empty if no such package exists any more.
    """
    is_script: bool = False
    """Whether the command line is a script of the harness, which joins the sandbox and starts ``needs``."""
    libraries: tuple[str, ...] = ()
    """The libraries that the script loads from this host, even if the node has an image."""
    needs: tuple[str, ...] = ()
    """Other programs from the same package that the installed program calls."""
    version: tuple[str, ...] = ()
    """The command that prints the build options of the installed third-party program.

    The command's output is passed to the ``lacks`` function, which checks for missing features.
    """
    lacks: Callable[[Any, str], str] = lambda *_: ""
    """A function that describes a required feature that the installed build of the program lacks.

    The function returns an empty string if nothing is missing.
    """
    deliberate_exits: tuple[str, ...] = ()
    """The log messages with which a daemon announces an exit that is its documented response to a fault."""
    needs_terminal: bool = False
    """Whether the program must run on a terminal, because it buffers its output when writing to a pipe."""
    keeps_answers: bool = True
    """Whether the output lines for individual replies are recorded verbatim."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ToolKind:
    """Describes how backends run one type of probe tool.

    ``program`` is a function that takes the plan, the tool, a host and a random generator, and creates the
    built-in program for that host. ``servers`` is a function that returns the server programs that must run
    on other hosts. Its arguments are the plan, the tool, and a flag that selects the installed server
    program. ``records`` holds the converters for events that map to exactly one run record. If
    ``is_service`` is true, the program starts again when its host boots.
    """

    program: Callable[[Plan, Any, PlanHost, random.Random], ProbeProgram]
    role: ProgramRole = ProgramRole.CLIENT
    servers: Callable[[Plan, Any, bool], Iterable[ScheduledProgram]] = lambda *_: ()
    records: Mapping[type[Event], RecordConverter] = field(default_factory=lambda: COMMON)
    installed: InstalledProgram | None = None
    is_service: bool = False


def address_of(host: PlanHost, tool: PlanTool) -> Address:
    """Return the address that a host uses for a tool.

    Raises ValueError if the host has no address of the tool's IP version.
    """
    return host.address_for(tool.heard_group)
