"""A stand-in for the parts of Proxmox VE that feed the watchdog, which Debian does not package.

The resource manager renews a lock in the cluster file system, which needs quorum and a ring that delivers
messages. The multiplexer feeds the device until the last renewal is too old. docs/reference/fencing.md lists
the sources of the timers.
"""

from __future__ import annotations

import fcntl
import math
import os
import struct
import time
from typing import NamedTuple

from _mcast.engine.node_programs.fencing_software import READY, ClusterState, print_line
from _mcast.engine.node_programs.isolation import WATCHDOG, is_virtual_time

_WDIOC_SETTIMEOUT = 0xC0045706
_WDIOC_GETTIMEOUT = 0x80045707
_INACTIVE_TIMEOUT_S = 65535
"""The timeout of a disabled device, from which the next instance learns that there is no lock."""
_MAGIC_CLOSE = b"V"


class ProxmoxSettings(NamedTuple):
    """The timers of one node. ``has_services`` is false if the node's resource manager is idle.

    The watchdog stays active if only corosync restarts. ``restarted_s`` is the time since such a restart has
    ended the previous instance, and ``ends_in_restart`` is true if a restart ends this instance.
    """

    has_services: bool
    timeout_s: float
    round_s: float
    retry_s: float
    device_s: float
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
        self._expires_at_s = self._inherit_expiry_s()
        self._set_timeout(settings.device_s)
        self._feed_at_s = 0.0
        self._renew_at_s = 0.0 if settings.has_services else math.inf
        self._has_expired = False
        if not settings.has_services:
            print_line(READY)

    def work(self, state: ClusterState) -> float:
        """Renew the lock and feed the device if these are due. Return the time until the next call."""
        now_s = time.monotonic()
        if now_s > self._expires_at_s and not self._has_expired:
            self._has_expired = True
            print_line("watchdog-mux: the lock has not been renewed in time; the watchdog is no longer fed")
        if self._has_expired:
            return math.inf
        if now_s >= self._renew_at_s:
            self._renew(state, now_s)
        if now_s >= self._feed_at_s:
            self._feed_at_s = now_s + self._settings.feed_s
            os.write(self._device, b"\0")
        is_blocked = self._renew_at_s <= now_s
        return (self._feed_at_s if is_blocked else min(self._feed_at_s, self._renew_at_s)) - now_s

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
        if self._expires_at_s == math.inf:
            self._disable()
        elif not self._has_expired:
            self._set_timeout(max(0.0, self._expires_at_s - time.monotonic()) + self._settings.device_s)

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
        return time.monotonic() - settings.restarted_s + timeout_s - settings.device_s

    def _set_timeout(self, timeout_s: float) -> None:
        fcntl.ioctl(self._device, _WDIOC_SETTIMEOUT, struct.pack("i", round(timeout_s)))

    def _renew(self, state: ClusterState, now_s: float) -> None:
        """Try to renew the lock. The write fails without quorum, and blocks while the ring is stalled."""
        if not state.is_quorate:
            self._renew_at_s = now_s + self._settings.retry_s
        elif state.is_delivering():
            if self._expires_at_s == math.inf:
                print_line(READY)
            self._renew_at_s = now_s + self._settings.round_s
            self._expires_at_s = now_s + self._settings.timeout_s
