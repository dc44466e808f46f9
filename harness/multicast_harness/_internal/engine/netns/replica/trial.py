"""The description of one experiment on a replica, and its result."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from multicast_harness._internal.engine.netns.replica.daemon_logs import DaemonCheck, DaemonState
from multicast_harness._internal.engine.netns.replica.paths import Path
from multicast_harness._internal.site.linux_commands import LinuxCommand


@dataclass(frozen=True, slots=True, kw_only=True)
class Adapter:
    """A network adapter, and the switch that it is connected to."""

    name: str
    switch: str
    has_carrier: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class TrialHost:
    """A host, with the commands that restore it and the files that its daemon sees."""

    name: str
    adapters: tuple[Adapter, ...]
    commands: tuple[LinuxCommand, ...]
    files: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True, kw_only=True)
class Stage:
    """The commands that run on each host, and the longest time for which the result is then observed."""

    commands: Mapping[str, Sequence[LinuxCommand]] = field(default_factory=dict)
    limit_s: float = 0.0


@dataclass(frozen=True, slots=True, kw_only=True)
class Observation:
    """The state at the end of a stage.

    ``restore_errors`` maps a host and the index of one of its commands to the error message. ``stage_errors``
    describes the commands of the stages that failed.
    """

    restore_errors: Mapping[tuple[str, int], str]
    stage_errors: tuple[str, ...]
    lost: frozenset[Path] = frozenset()
    daemons: Mapping[str, DaemonState] = field(default_factory=dict)
    is_healthy: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class Trial:
    """The hosts to restore, and the stages to run on them in order.

    The trial observes the daemon if there is one, and otherwise it probes the paths. The switches forward all
    frames, with or without a VLAN tag. ``switch_commands`` can change that. Probes start
    ``warm_up_s`` after their receivers have joined. ``first_sender`` names a host that uses its paths before
    the first observation.
    """

    hosts: tuple[TrialHost, ...]
    stages: tuple[Stage, ...]
    paths: tuple[Path, ...] = ()
    daemon: DaemonCheck | None = None
    switch_commands: tuple[LinuxCommand, ...] = ()
    warm_up_s: float = 0.0
    first_sender: str = ""
