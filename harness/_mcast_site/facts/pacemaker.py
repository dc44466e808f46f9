"""Facts about Pacemaker's status other than cluster membership."""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import Enum
from typing import ClassVar

from .names import join_names
from .observation import Fact

PACEMAKER_DAEMONS = (
    "pacemakerd",
    "pacemaker-controld",
    "pacemaker-schedulerd",
    "pacemaker-fenced",
    "crmd",
    "pengine",
    "stonith-ng",
)
PACEMAKER_HELPERS = ("pacemaker-based", "pacemaker-attrd", "pacemaker-execd", "cib", "attrd", "lrmd")
PACEMAKER_PROGRAMS = frozenset({*PACEMAKER_DAEMONS, *PACEMAKER_HELPERS})


class PacemakerState(Enum):
    """An abnormal state of Pacemaker or of a resource. The values are part of the JSON output."""

    NO_DC = "no-dc"
    ALL_STANDBY = "all-standby"
    NONE_ACTIVE = "none-active"
    MULTIPLE_ACTIVE = "multiple-active"
    FAILED = "failed"
    BLOCKED = "blocked"
    NOT_PROMOTED = "not-promoted"
    STOPPED = "stopped"
    ACTION_FAILED = "action-failed"


_CLAUSES = {
    PacemakerState.NO_DC: "Pacemaker has no designated controller (DC)",
    PacemakerState.ALL_STANDBY: "every online node is in standby",
    PacemakerState.NONE_ACTIVE: "no resource is active",
    PacemakerState.MULTIPLE_ACTIVE: "the resource {} is active on several nodes",
    PacemakerState.FAILED: "the resource {} has failed",
    PacemakerState.BLOCKED: "the resource {} is blocked",
    PacemakerState.NOT_PROMOTED: "the resource {} has no promoted instance",
    PacemakerState.STOPPED: "the resource {} is stopped",
    PacemakerState.ACTION_FAILED: "an action of the resource {} has failed",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class PacemakerProblem(Fact):
    """An abnormal state in Pacemaker's status. ``resource`` is empty if the state concerns the cluster.

    A failed ``action`` has a ``node``. Its ``reason`` is empty if Pacemaker reports only a generic error.
    """

    subject: ClassVar[str] = "Pacemaker's controller and resources"
    is_always_abnormal: ClassVar[bool] = True

    state: PacemakerState
    resource: str = ""
    action: str = ""
    node: str = ""
    reason: str = ""

    @property
    def failure(self) -> str:
        """A clause that describes the failed action, including its node and reason."""
        reason = f" ({self.reason})" if self.reason else ""
        return f"its {self.action} action failed on {self.node}{reason}"

    def describe(self) -> str:
        """Describe the state as a clause."""
        return _CLAUSES[self.state].format(self.resource)


@dataclass(frozen=True, slots=True, kw_only=True)
class PacemakerView(Fact):
    """The parts of Pacemaker's status on which all nodes must agree.

    ``controller`` is the DC. ``locations`` holds the nodes of each resource that is not a clone, and of the
    promoted instances of each clone. ``local_time_s`` is the date of the output, as in ``ClusterSeen``.
    """

    controller: str = ""
    locations: tuple[tuple[str, tuple[str, ...]], ...] = ()
    local_time_s: float | None = field(default=None, repr=False, compare=False)

    def describe(self) -> str:
        """Describe which node is the designated controller (DC) and where each resource runs."""
        located = (f"{name} is on {', '.join(nodes)}" for name, nodes in self.locations if nodes)
        return join_names((f"the DC is {self.controller or 'not shown'}", *located))
