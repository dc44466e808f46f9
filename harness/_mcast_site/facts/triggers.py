"""The logged events that can start an incident and that a replica can replay."""

from __future__ import annotations

from dataclasses import dataclass, replace
from enum import IntEnum, StrEnum

from .logs import LogEvent
from .observation import Place


class TriggerKind(StrEnum):
    """The kinds of triggers. The values are part of the JSON output."""

    CARRIER_LOSS = "carrier-loss"
    """A NIC of a node, or a switch port, lost its carrier."""
    ADAPTER_HANG = "adapter-hang"
    """A NIC kept its carrier, but stopped transmitting."""
    SWITCH_RESTART = "switch-restart"
    NETWORK_RESTART = "network-restart"
    """A network manager took the interfaces of a node down, and configured them again."""
    ADDRESS_REMOVAL = "address-removal"
    PAUSE = "pause"
    """The corosync process of a node, or the whole node, was not scheduled."""
    NODE_RESTART = "node-restart"
    """A node crashed or rebooted before it lost any link, so fencing did not cause the restart."""
    REBOOT = "reboot"
    """A node, its corosync or the qnetd host was shut down cleanly."""
    QUORUM_SERVER_LOSS = "quorum-server-loss"
    """The nodes logged that the qnetd host was unreachable, and no log shows why."""
    BULK_TRANSFER = "bulk-transfer"
    """A backup, migration or replication sent data from a node."""


class Fit(IntEnum):
    """How well the place and the time of a trigger match an incident."""

    WEAK = 1
    """The event overlaps the incident, but is more likely to be a coincidence."""
    PLAUSIBLE = 2
    CLOSE = 3


@dataclass(frozen=True, slots=True, kw_only=True)
class Trigger:
    """An event on the node or switch ``device`` that precedes or accompanies the onset of an incident.

    Times are on the clock of the incident timeline. ``start_s`` or ``end_s`` is None if no log states it.
    ``interface`` is a NIC or a switch port, and is empty if the event affects the whole device. ``peer`` is
    the node or switch at the other end of a switch port. ``at`` holds the lines that show the event.
    """

    kind: TriggerKind
    device: str
    interface: str = ""
    address: str = ""
    peer: str = ""
    start_s: float | None = None
    end_s: float | None = None
    at: tuple[Place, ...] = ()
    fit: Fit = Fit.CLOSE
    is_host_wide: bool = False
    """Whether the event affected all interfaces of the node, although the log line names one."""
    events: tuple[LogEvent, ...] = ()
    """The events in a host's log that show the start and the end."""

    def with_events(self, *events: LogEvent | None) -> Trigger:
        """Return a copy that cites some events and their lines. An argument that is None is skipped."""
        logged = tuple(event for event in events if event is not None)
        return replace(self, events=logged, at=tuple(event.at for event in logged if event.at is not None))
