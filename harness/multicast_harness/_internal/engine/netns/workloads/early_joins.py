"""Join a cluster node's multicast group early, so that the kernel sends the report when the node starts.

Linux sends the first report two or three clock ticks after a join, and time compression does not shorten this
delay. At speed 100, the delay is one second of scenario time. A switch that floods unregistered groups would
then let all nodes form one ring, even if the first report would partition the cluster in a real network.

A separate socket therefore holds the membership from shortly before the node starts until the node has joined
the group itself. The kernel reference-counts group memberships, so it sends a report only for the first join.
"""

from __future__ import annotations

import socket
import time
from contextlib import ExitStack, suppress
from functools import partial

from multicast_harness._internal.engine.netns.network.devices import Devices
from multicast_harness._internal.engine.netns.recording.clock import Clock
from multicast_harness._internal.net.sockets.groups import InterfaceSelector, change_membership
from multicast_harness._internal.net.sockets.loop import Loop
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.plan.types.model import Plan

_CLOCK_MONOTONIC_COARSE = 6  # linux/time.h; the resolution of this clock is one tick
_REPORT_TICKS = 3
"""The longest delay of the first report (``igmp_ifc_start_timer`` in net/ipv4/igmp.c)."""


class EarlyJoins:
    """The temporary group memberships of cluster nodes that are about to start."""

    def __init__(self, plan: Plan, loop: Loop, clock: Clock, devices: Devices) -> None:
        self._plan = plan
        self._loop = loop
        self._clock = clock
        self._devices = devices
        self._lead_s = _REPORT_TICKS * time.clock_getres(_CLOCK_MONOTONIC_COARSE)
        self._wanted: dict[float, list[tuple[str, Address]]] = {}
        self._sockets: dict[float, ExitStack] = {}

    def add(self, host: str, group: Address, start_s: float) -> None:
        """Register a node that joins ``group`` at ``start_s``.

        The early join is skipped at speed 1. It is also skipped if a timeline step is scheduled between the
        early join and ``start_s``, because the report could then be sent before that step.
        """
        early_s = start_s - self._lead_s * self._clock.speed
        overtakes = any(early_s <= action.at_s <= start_s for action in self._plan.actions)
        if self._clock.speed > 1 and not overtakes:
            self._wanted.setdefault(start_s, []).append((host, group))

    def start(self) -> None:
        """Schedule the early joins.

        If the first node starts too soon for an early join, postpone scenario time 0 so that the node's
        report is due when the node starts.

        Call this method after the links have been impaired, and before scheduling anything else.
        """
        if not self._wanted:
            return
        if (missing_s := self._loop.now() + self._lead_s - self._clock.real(min(self._wanted))) > 0:
            self._clock.zero_s = self._clock.real(0.0) + missing_s
        for start_s in self._wanted:
            self._loop.call_at(self._clock.real(start_s) - self._lead_s, partial(self._join, start_s))

    def _join(self, start_s: float) -> None:
        sockets = self._sockets[start_s] = ExitStack()
        for host, group in self._wanted[start_s]:
            family = socket.AF_INET if group.version == 4 else socket.AF_INET6
            # If this fails, the node's own join fails too, and the node reports the error.
            with self._devices.enter_host(host), suppress(OSError):
                sock = sockets.enter_context(socket.socket(family, socket.SOCK_DGRAM))
                via = InterfaceSelector(index=self._devices.interface_index(host))
                change_membership(sock, group, via, joined=True)

    def release(self, start_s: float) -> None:
        """Close the sockets of the nodes that have started at ``start_s``."""
        if (sockets := self._sockets.pop(start_s, None)) is not None:
            sockets.close()

    def close(self) -> None:
        """Close all remaining sockets."""
        for start_s in tuple(self._sockets):
            self.release(start_s)
