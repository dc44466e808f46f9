"""Types that describe the programs which backends run on hosts for the tools of a plan.

This module performs no I/O. ``KINDS`` is the registry of tool kinds.
"""

from __future__ import annotations

import random
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from enum import Enum
from typing import Any, Protocol

from multicast_harness.engine.common.event_records import COMMON, RecordConverter
from multicast_harness.ingest.outputs.probes.probe_lines import ProbeEvent
from multicast_harness.net.protocols.probes.program import Event, Program
from multicast_harness.net.wire.membership import Address
from multicast_harness.plan.types.model import Plan, PlanHost
from multicast_harness.plan.types.tools import PlanTool


class Reader(Protocol):
    """A parser for a program's output."""

    def feed(self, line: str) -> Iterable[ProbeEvent | Event]:
        """Parse a line and return its events. Tool-specific events are used without conversion."""
        ...

    def close(self) -> Iterable[ProbeEvent]:
        """Return any events that are still buffered at the end of the output."""
        ...


class ProgramRole(Enum):
    """A host's role in a tool, in start order: roles that others depend on come first."""

    SERVER = "server"
    LISTENER = "listener"
    CLIENT = "client"


@dataclass(frozen=True, slots=True, kw_only=True)
class ScheduledProgram:
    """A program that runs on a host from ``start_s`` until it exits or is interrupted at ``stop_s``.

    omping nodes count as clients although they also answer requests. A listener exits by itself at
    ``stop_s``. ``program`` has not been started yet.
    """

    host: str
    role: ProgramRole
    program: Program
    start_s: float
    stop_s: float


def _no_servers(plan: Plan, tool: PlanTool, installed: bool) -> Iterable[ScheduledProgram]:
    del plan, tool, installed
    return ()


@dataclass(frozen=True, slots=True, kw_only=True)
class InstalledProgram:
    """The third-party program that a lab runs if the scenario specifies ``tool: system``.

    ``command_lines`` takes the plan, the tool and the name of the host's interface, and returns the command
    line for each role, servers first. ``reader`` creates the output parser for a tool.
    """

    command_lines: Callable[[Plan, Any, str], Mapping[ProgramRole, tuple[str, ...]]]
    reader: Callable[[Any], Reader]
    package: str = ""
    """The package that provides the program, or empty if it is no longer packaged."""
    needs: tuple[str, ...] = ()
    """Other programs from the same package that it calls."""
    version: tuple[str, ...] = ()
    """The command that prints its build options, which are passed to ``lacks``."""
    lacks: Callable[[Any, str], str] = lambda *_: ""
    """Describes a feature that the tool needs and this build lacks. Returns "" if nothing is missing."""
    needs_terminal: bool = False
    """Whether the program buffers its output when writing to a pipe."""
    keeps_answers: bool = True
    """Whether the output lines for individual replies are recorded verbatim."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ToolKind:
    """Describes how backends run one class of tools.

    ``program`` creates the built-in program for one of the tool's hosts from the plan, the tool, the host and
    a random generator. ``servers`` returns the programs that those hosts need elsewhere, given the plan, the
    tool, and whether the installed program is used as the server. ``records`` has the converters for events
    that map to exactly one record.
    """

    program: Callable[[Plan, Any, PlanHost, random.Random], Program]
    role: ProgramRole = ProgramRole.CLIENT
    servers: Callable[[Plan, Any, bool], Iterable[ScheduledProgram]] = _no_servers
    records: Mapping[type[Event], RecordConverter] = field(default_factory=lambda: COMMON)
    installed: InstalledProgram | None = None


def address_of(host: PlanHost, tool: PlanTool) -> Address:
    """Return the address that a host uses for a tool.

    Raises ValueError if the host has no address of the tool's IP version.
    """
    return host.address_for(tool.heard_group)
