"""Data types for the failures that an audit or a fault search injects."""

from dataclasses import dataclass
from enum import StrEnum

from _mcast.scenario.source import Data

StepData = dict[str, Data]
"""A timeline step in the syntax of a scenario file, without its time."""


class FailureKind(StrEnum):
    """The kinds of failure. A silent link keeps its carrier and drops all frames."""

    SWITCH = "switch"
    LINK_DOWN = "link-down"
    LINK_SILENT = "link-silent"
    MEMBER_DOWN = "member-down"
    MEMBER_SILENT = "member-silent"
    QUERIER = "querier"
    ROUTER = "router"
    NODE = "node"
    QUORUM_DEVICE = "quorum-device"
    LINK_FLAP = "link-flap"
    SWITCH_RESTART = "switch-restart"
    NODE_RESTART = "node-restart"


@dataclass(frozen=True, slots=True, kw_only=True)
class BlockingPort:
    """A switch port that blocks after link-up.

    ``label`` is empty for an unnamed port. ``peer`` is the host or switch at the other end, and ``devices``
    are the physical devices at both ends. ``line`` is the ``file:line`` of the responsible setting.
    """

    name: str
    switch: str
    label: str
    members: tuple[str, ...]
    peer: str
    devices: frozenset[str]
    delay_s: float
    line: str

    def __str__(self) -> str:
        return f"{self.name} ({self.line})" if self.line else self.name


@dataclass(frozen=True, slots=True, kw_only=True)
class Failure:
    """One failure, or two simultaneous failures, and the timeline steps that cause it.

    ``components`` identifies the failed components. A link has the same identifier whether it is down or
    silent. ``devices`` lists the devices that fail or are at the ends of the failed link. ``doubt`` explains
    why the simulation of this failure can hide damage, and is normally empty. If the component returns, the
    steps in ``recovery`` follow after ``returns_after_s``, and bring up the ports in ``blocking_ports``.
    """

    name: str
    text: str
    kinds: tuple[FailureKind, ...]
    components: frozenset[str]
    devices: tuple[str, ...]
    steps: tuple[StepData, ...]
    doubt: str = ""
    peer_link: tuple[str, ...] = ()
    """The ends of the MLAG peer link, if the failed link is one of its members."""
    recovery: tuple[StepData, ...] = ()
    returns_after_s: float = 0.0
    blocking_ports: tuple[BlockingPort, ...] = ()
