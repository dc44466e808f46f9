"""The description of one short experiment on a replica, and its result."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from _mcast.config.linux_commands import LinuxCommand
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import Plan
from ..workloads.paths import Path
from .vrrp_states import DaemonState, KeepalivedCheck


@dataclass(frozen=True, slots=True, kw_only=True)
class TrialHost:
    """A host, with the commands that restore it, the files of its daemon, and addresses to look up."""

    name: str
    commands: tuple[LinuxCommand, ...]
    files: Mapping[str, str] = field(default_factory=dict)
    lookups: tuple[Address, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Stage:
    """The commands that run on each host, and the longest time for which the result is then observed."""

    commands: Mapping[str, Sequence[LinuxCommand]] = field(default_factory=dict)
    limit_s: float = 0.0


@dataclass(frozen=True, slots=True, kw_only=True)
class Observation:
    """The state at the end of a stage.

    ``restore_errors`` maps a host and the index of one of its commands to the error message. ``stage_errors``
    describes the commands of the stages that failed. ``routes`` maps a host and each address to which it has
    a route to the interface of the source address.
    """

    restore_errors: Mapping[tuple[str, int], str]
    stage_errors: tuple[str, ...]
    lost: frozenset[Path] = frozenset()
    daemons: Mapping[str, DaemonState] = field(default_factory=dict)
    routes: Mapping[tuple[str, Address], str] = field(default_factory=dict)
    is_healthy: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class Trial:
    """The network to build, the hosts to restore in it, and the stages to run on them in order.

    The trial observes keepalived if it has a ``daemon``, and otherwise it probes the paths. Probes start
    ``warm_up_s`` after their receivers have joined. ``first_sender`` names a host that uses its paths before
    the first observation.
    """

    plan: Plan
    hosts: tuple[TrialHost, ...]
    stages: tuple[Stage, ...]
    paths: tuple[Path, ...] = ()
    daemon: KeepalivedCheck | None = None
    warm_up_s: float = 0.0
    burst: int = 1
    """The number of probes in each round, all of which must arrive."""
    first_sender: str = ""
