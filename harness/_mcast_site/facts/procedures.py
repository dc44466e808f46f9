"""Procedures whose start and completion a daemon logs, such as a synchronisation or a fencing action."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum
from math import inf

from .observation import Fact
from .text import format_duration

COROSYNC_GROUP = "corosync"
"""The target of the steps that list the members of corosync."""


class Procedure(Enum):
    """A procedure, with its name in messages, its systemd units and the time after which it has stalled.

    The limit is infinite if a working daemon can wait for any length of time.
    """

    FORMATION = "the formation of a corosync membership", "-u corosync", inf
    FIRST_QUORUM = "corosync's wait for all members", "-u corosync", inf
    # corosync waits for a quorum device for up to sync_timeout, which is 30 s by default.
    SERVICE_SYNC = "corosync's service synchronisation", "-u corosync", 40.0
    DATA_SYNC = "the {} synchronisation of pmxcfs", "-u corosync -u pve-cluster", 60.0
    GROUP_ABSENCE = (
        "the wait of pmxcfs for the return of node {}",
        "-u corosync -u pve-cluster",
        inf,
    )
    RESTART_LOOP = "a series of restarts of pmxcfs on node {}", "-u pve-cluster", inf
    # This is the default of join-integration-timeout, which exceeds that of election-timeout.
    JOIN = "Pacemaker's election or join", "-u corosync -u pacemaker", 180.0
    TRANSITION = "a Pacemaker transition", "-u pacemaker", inf
    OPERATION = "an operation on the resource {}", "-u pacemaker -u pve-ha-lrm", inf
    RESOURCE_STOP = "the downtime of the resource {}", "-u pacemaker", inf
    RECOVERY_LOOP = "a series of recoveries of the resource {}", "-u pacemaker", inf
    DEMOTION = "a period without a promoted instance of {}", "-u pacemaker", inf
    ATTRIBUTE = "an abnormal state of the node attribute {}", "-u pacemaker", inf
    SHUTDOWN = "Pacemaker's shutdown", "-u pacemaker", inf
    # The Proxmox VE HA manager waits for a lock that expires after 120 s.
    FENCING = "the fencing of {}", "-u pacemaker -u pve-ha-crm", 180.0

    def __init__(self, label: str, units: str, limit_s: float) -> None:
        self.label = label
        self.command = f"journalctl {units} -n 200"
        self.limit_s = limit_s


@dataclass(frozen=True, slots=True, kw_only=True)
class ProcedureStep(Fact):
    """A log line that starts or completes a procedure. ``target`` distinguishes concurrent procedures.

    A line that lists the node IDs of ``members`` has the name of their group as its target. Only a comparison
    with other such lines shows whether it starts or completes anything.
    """

    procedure: Procedure
    target: str
    is_start: bool
    time_s: float | None
    members: frozenset[str] = frozenset()

    def describe(self) -> str:
        """Describe the step as a clause."""
        return f"{self.procedure.label.format(self.target)} {'began' if self.is_start else 'completed'}"


@dataclass(frozen=True, slots=True, kw_only=True)
class UnfinishedProcedure:
    """A procedure whose completion the logs do not show within ``waited_s`` of its start.

    Unless ``is_stalled`` is true, the logs may merely be too short, or may omit the completion.
    """

    start: ProcedureStep
    waited_s: float
    is_stalled: bool

    def describe(self) -> str:
        """Describe the missing completion as a clause."""
        if self.start.procedure in {Procedure.RESTART_LOOP, Procedure.RECOVERY_LOOP}:
            return f"{self.start.describe()}, and the logs do not show its cause"
        period = f" in the next {format_duration(self.waited_s)}" if self.waited_s >= 1 else ""
        return f"{self.start.describe()}, and the logs show no completion{period}"
