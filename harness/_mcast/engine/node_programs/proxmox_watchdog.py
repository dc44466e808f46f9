"""A stand-in for the parts of Proxmox VE that feed the watchdog, which Debian does not package.

It drives the state machine in ``net/protocols/ha_manager`` with the node's corosync, and feeds the device
until the machine's watchdog has expired.
"""

import fcntl
import math
import os
import struct
import time
from typing import NamedTuple

from _mcast.engine.node_programs.fencing_software import READY, ClusterState, print_line
from _mcast.engine.node_programs.isolation import WATCHDOG, is_virtual_time
from _mcast.net.protocols.ha_manager import DEVICE_S, EXIT_S, HaManager

_WDIOC_SETTIMEOUT = 0xC0045706
_WDIOC_GETTIMEOUT = 0x80045707
_INACTIVE_TIMEOUT_S = 65535
"""The timeout of a disabled device, from which the next instance learns that there is no lock."""
_MAGIC_CLOSE = b"V"
_GRACE_S = 0.5
"""The typical time by which the multiplexer exceeds its timeout."""
_RESEND_S = 0.1


class ProxmoxSettings(NamedTuple):
    """The timers of one node. ``has_services`` is false if the node's resource manager is idle.

    The watchdog stays active if only corosync restarts. ``restarted_s`` is the time since such a restart has
    ended the previous instance, and ``ends_in_restart`` is true if a restart ends this instance.
    """

    has_services: bool
    timeout_s: float
    phase_s: float
    feed_s: float
    restarted_s: float | None = None
    ends_in_restart: bool = False


class ProxmoxWatchdog:
    """Feeds the node's watchdog device as long as the node can renew its lock."""

    def __init__(self, settings: ProxmoxSettings) -> None:
        if not is_virtual_time():
            raise OSError("the watchdog device belongs to the host")
        self._settings = settings
        self._device = os.open(WATCHDOG, os.O_WRONLY)
        timeout_s = settings.timeout_s + _GRACE_S
        self._manager = HaManager(
            timeout_s=timeout_s,
            due_s=0.0 if settings.has_services else math.inf,
            renewed_s=self._inherit_expiry_s() - timeout_s,
            phase_s=settings.phase_s,
        )
        self._set_timeout(DEVICE_S)
        self._feed_at_s = 0.0
        self._has_expired = False
        if not settings.has_services:
            print_line(READY)

    def work(self, state: ClusterState) -> float:
        """Renew the lock and feed the device if these are due. Return the time until the next call."""
        if self._has_expired:
            return math.inf
        now_s, manager = time.monotonic(), self._manager
        if now_s <= manager.expires_s:
            self._run_manager(state, now_s)
        exits_s = manager.expires_s + EXIT_S
        if now_s >= min(self._feed_at_s, exits_s):
            self._feed_at_s = now_s + self._settings.feed_s
            os.write(self._device, b"\0")
        if now_s >= exits_s:
            self._has_expired = True
            print_line("watchdog-mux: the lock has not been renewed in time; the watchdog is no longer fed")
        due_s = now_s + _RESEND_S if manager.is_sending else manager.due_s
        return max(0.0, min(self._feed_at_s, due_s if due_s <= manager.expires_s else exits_s) - now_s)

    def descriptor(self) -> None:
        """Return None, because there is no input."""

    def dispatch(self) -> None:
        """Do nothing, because there is no input."""

    def stop(self) -> None:
        """Disable the watchdog, unless it has already expired or only corosync restarts."""
        if self._settings.ends_in_restart:
            self.lose_corosync()
        elif not self._has_expired:
            self._disable()

    def lose_corosync(self) -> None:
        """Let the device expire when it would after the last renewal, or disable it if there was none."""
        if self._manager.expires_s == math.inf:
            self._disable()
        elif not self._has_expired:
            self._set_timeout(max(0.0, self._manager.expires_s + EXIT_S - time.monotonic()) + DEVICE_S)

    def _disable(self) -> None:
        self._set_timeout(_INACTIVE_TIMEOUT_S)
        os.write(self._device, _MAGIC_CLOSE)
        os.close(self._device)

    def _inherit_expiry_s(self) -> float:
        """Return the expiry of the lock, from the timeout that the previous instance has left."""
        settings = self._settings
        if settings.restarted_s is None:
            return math.inf
        timeout_s: int = struct.unpack("i", fcntl.ioctl(self._device, _WDIOC_GETTIMEOUT, bytes(4)))[0]
        if timeout_s == _INACTIVE_TIMEOUT_S:
            return math.inf
        return time.monotonic() - settings.restarted_s + timeout_s - DEVICE_S - EXIT_S

    def _set_timeout(self, timeout_s: float) -> None:
        fcntl.ioctl(self._device, _WDIOC_SETTIMEOUT, struct.pack("i", round(timeout_s)))

    def _run_manager(self, state: ClusterState, now_s: float) -> None:
        manager = self._manager
        manager.set_quorum(now_s, is_quorate=state.is_quorate)
        if state.is_delivered:
            manager.deliver(now_s)
        was_armed = manager.renewed_s < math.inf
        manager.tick(now_s)
        if not was_armed and manager.renewed_s < math.inf:
            print_line(READY)
        if manager.is_sending and state.send():
            manager.accept()
