"""The fencing policy of a planned cluster. docs/reference/clusters.md gives the source of each timer."""

from dataclasses import dataclass, replace
from enum import Enum

from _mcast.net.protocols import ha_manager
from .optional import optional

PROXMOX_WATCHDOG_S = 60.0
DEVICE_FEED_S = 1.0
"""The interval at which the Proxmox multiplexer and SBD feed the watchdog device."""
SBD_WATCHDOG_S = 5.0
SBD_TIMEOUT_FACTOR = 2
"""The ratio of stonith-watchdog-timeout to the watchdog timeout that sbd(8) recommends."""
SBD_LOOP_S = 1.0
SBD_OUTDATED_S = 4.0
"""The time that SBD treats the last health report from Pacemaker as valid."""
STARTUP_GRACE_S = 20.0
BOOT_S = 60.0
"""The default time from a reset until a node's network and daemons start again."""
POWER_SWITCH_S = 1.0
"""The time that a lab's fence device needs to cut the power."""
_DECISION_S = 10.0
"""The time that Pacemaker may need to elect a coordinator and to schedule the fencing."""


class ResetCause(Enum):
    """The mechanism that has reset a node in a lab."""

    FENCE_AGENT = "fence-agent"
    WATCHDOG = "watchdog"
    PANIC = "panic"
    REBOOT = "reboot"
    POWER_OFF = "power-off"


class FencingKind(Enum):
    """The software that fences the nodes of a cluster."""

    PROXMOX = "proxmox"
    PACEMAKER = "pacemaker"
    SBD = "sbd"


@dataclass(frozen=True, slots=True, kw_only=True)
class FencingPolicy:
    """A fencing mechanism and its timers.

    If ``watchdog_s`` is None, the mechanism's default timeout applies. ``nodes`` lists the nodes with an
    active watchdog, and None means all nodes. ``delays`` pairs node names with the delay before each node is
    fenced. If ``is_installed`` is true, a lab runs the fencing software, and the fields after it apply.
    """

    kind: FencingKind
    watchdog_s: float | None = None
    nodes: tuple[str, ...] | None = None
    delays: tuple[tuple[str, float], ...] = ()
    startup_grace_s: float = STARTUP_GRACE_S
    is_installed: bool = optional(False)
    action: str = optional("reboot")
    boot_s: float = optional(BOOT_S)
    power_wait_s: float = optional(0.0)

    @property
    def timeout_s(self) -> float:
        """The watchdog timeout that is in effect."""
        default_s = PROXMOX_WATCHDOG_S if self.kind is FencingKind.PROXMOX else SBD_WATCHDOG_S
        return default_s if self.watchdog_s is None else self.watchdog_s

    @property
    def device_timeout_s(self) -> float:
        """The time after which the watchdog device resets a node on which no process feeds it."""
        return ha_manager.DEVICE_S if self.kind is FencingKind.PROXMOX else self.timeout_s

    @property
    def expiry_s(self) -> tuple[float, float]:
        """The earliest and the latest expiry of the watchdog, measured from the start of an outage."""
        if self.kind is FencingKind.PROXMOX:
            return max(0.0, self.timeout_s - ha_manager.ROUND_S), self.timeout_s
        return max(0.0, self.timeout_s - SBD_LOOP_S), self.timeout_s + SBD_OUTDATED_S

    @property
    def retry_s(self) -> float:
        """The maximum delay after the end of an outage until the watchdog is fed again."""
        return ha_manager.RETRY_S if self.kind is FencingKind.PROXMOX else SBD_LOOP_S

    @property
    def reset_within_s(self) -> float:
        """The longest time from the start of an outage until the fencing software has reset a node."""
        watchdog_s = self.expiry_s[1] + DEVICE_FEED_S + self.device_timeout_s
        agent_s = max((delay_s for _, delay_s in self.delays), default=0.0) + POWER_SWITCH_S + _DECISION_S
        if self.kind is FencingKind.SBD:  # a node that has rejoined stops only when it is reported as fenced
            return SBD_TIMEOUT_FACTOR * self.timeout_s + watchdog_s
        return agent_s if self.kind is FencingKind.PACEMAKER else watchdog_s + ha_manager.GRACE_S

    @property
    def safe_s(self) -> float:
        """The duration below which an outage cannot make the watchdog expire."""
        return max(0.0, self.expiry_s[0] - self.retry_s)

    def describe_expiry(self) -> str:
        """State how long an outage must last for the watchdog to expire."""
        earliest_s, latest_s = self.expiry_s
        return f"its watchdog expires after {earliest_s:g} to {latest_s:g} s"

    def for_working_cluster(self, sync_timeout_s: float) -> FencingPolicy:
        """Return the policy of a working cluster whose quorum device has this ``sync_timeout``.

        SBD would not have started with a shorter watchdog timeout. A longer timeout would only delay a reset.
        """
        return replace(self, watchdog_s=sync_timeout_s) if self.describe_distrust(sync_timeout_s) else self

    def describe_distrust(self, sync_timeout_s: float) -> str:
        """State why SBD distrusts a quorum device with this ``sync_timeout``. Return "" if it does not.

        SBD truncates both timeouts to whole seconds (``sbd_cpg_membership_health_update`` in sbd-cluster.c).
        """
        if self.kind is not FencingKind.SBD or int(sync_timeout_s) <= int(self.timeout_s):
            return ""
        return (
            f"SBD distrusts the quorum device, because its sync_timeout ({sync_timeout_s:g} s) exceeds the "
            f"watchdog timeout ({self.timeout_s:g} s); SBD then does not start, or resets a running node"
        )
