"""Facts from a switch's log, port status, counters and clock.

Ports have the names that the output uses, which may be abbreviated. Times are on the switch's own clock.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import Enum
from typing import ClassVar

from _mcast.text import count
from .disable_reasons import DISABLE_REASONS
from .observation import Fact


class PortState(Enum):
    """The state of a switch port. The values are part of the JSON output."""

    UP = "up"
    DOWN = "down"
    SHUT_DOWN = "shut-down"
    """An administrator disabled the port."""
    ERROR_DISABLED = "error-disabled"
    """The switch disabled the port by itself."""
    INACTIVE = "inactive"
    """The port does not forward for another reason, such as a suspended LAG member or a missing VLAN."""


class SwitchEventKind(Enum):
    """The meaning of a message in a switch's log."""

    PORT = "port"
    """A port entered another state."""
    RELOAD = "reload"
    """The switch began to restart."""
    RESTARTED = "restarted"
    WARNING = "warning"
    """The message may report a problem, but no rule evaluates it."""


def _describe_state(port: str, state: PortState, reason: str, verb: str) -> str:
    if reason in DISABLE_REASONS:
        return f"{port} {verb} disabled by {DISABLE_REASONS[reason].feature}"
    name = "shut down" if state is PortState.SHUT_DOWN else state.value
    return f"{port} {verb} {name}" + (f" ({reason})" if reason else "")


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchTime:
    """A reading of a switch's clock, in seconds since 1970 as if the local time were UTC.

    ``utc_offset_s`` is None if the time zone is unknown. If ``is_uptime`` is true, ``local_s`` counts from
    the boot instead. ``is_set`` is False for an uptime, and if the switch marks its time as unreliable.
    """

    local_s: float
    utc_offset_s: int | None = None
    has_year: bool = False
    is_set: bool = True
    is_uptime: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchEvent(Fact):
    """A message in the log of the switch ``where``. ``time`` is None unless it is exact to the second.

    ``tag`` is the identifier of the message, such as LINK-3-UPDOWN. ``state`` is the new state of ``port``.
    ``reason`` is a key of ``DISABLE_REASONS``, or else the switch's own name for the reason.
    """

    kind: SwitchEventKind
    tag: str
    time: SwitchTime | None = None
    port: str = ""
    state: PortState | None = None
    reason: str = ""

    def describe(self) -> str:
        """Describe the event as a clause."""
        if self.state is not None:
            return _describe_state(self.port, self.state, self.reason, "was")
        if self.kind is SwitchEventKind.WARNING:
            return f"the switch logged {self.tag}, which no rule evaluates"
        return (
            "the switch began to restart" if self.kind is SwitchEventKind.RELOAD else "the switch restarted"
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchLog(Fact):
    """The events in the log of the switch ``where``, in the order of their lines."""

    subject: ClassVar[str] = "restarts and port changes in the logs of switches"

    events: tuple[SwitchEvent, ...] = field(default=(), hash=False, repr=False)

    def describe(self) -> str:
        """Describe the log by its number of events."""
        return f"{count(len(self.events), 'event')} in the switch's log"


@dataclass(frozen=True, slots=True, kw_only=True)
class PortStatus(Fact):
    """The current state of a switch port. ``reason`` is as in ``SwitchEvent``."""

    subject: ClassVar[str] = "the state of switch ports"

    port: str
    state: PortState
    reason: str = ""
    description: str = field(default="", repr=False)

    def describe(self) -> str:
        """Name the port and its state."""
        return _describe_state(self.port, self.state, self.reason, "is")


@dataclass(frozen=True, slots=True, kw_only=True)
class SystemMtu(Fact):
    """The size of the largest IP packet that the gigabit ports of a switch currently forward."""

    subject: ClassVar[str] = "the MTU of switches"

    size: int

    def describe(self) -> str:
        """State the MTU."""
        return f"the system MTU is {self.size}"


@dataclass(frozen=True, slots=True, kw_only=True)
class PortCounters(Fact):
    """The cumulative packet counters of a switch port. A counter is None if the output lacks it."""

    subject: ClassVar[str] = "errors and drops on switch ports"

    port: str
    received: int | None = None
    sent: int | None = None
    input_errors: int | None = None
    crc_errors: int | None = None
    giants: int | None = None
    output_drops: int | None = None

    @property
    def damaged(self) -> int:
        """The number of damaged frames. The input errors include oversized frames, which are intact."""
        return max(self.crc_errors or 0, (self.input_errors or 0) - (self.giants or 0))

    def describe(self) -> str:
        """List the errors and drops."""
        return f"{self.port} counts {self.damaged} input errors and {self.output_drops or 0} output drops"


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchClock(Fact):
    """The time that a switch showed when the output was collected."""

    subject: ClassVar[str] = "the clocks of switches"

    time: SwitchTime

    def describe(self) -> str:
        """State whether the clock is set."""
        return f"the clock is {'set' if self.time.is_set else 'not synchronised'}"


@dataclass(frozen=True, slots=True, kw_only=True)
class LastConfigured(Fact):
    """The time of the last change that the header of a switch's configuration states."""

    time: SwitchTime

    def describe(self) -> str:
        """State that the time is known."""
        return "the configuration states the time of its last change"


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchUptime(Fact):
    """The time for which a switch had been running when the output was collected."""

    subject: ClassVar[str] = "the uptime of switches"

    uptime_s: float

    def describe(self) -> str:
        """State the uptime."""
        return f"the switch has been running for {self.uptime_s:.0f} s"
