"""One lab from its birth to its end: build, settle, walk the timeline, record, tear down.

Settling rests on observed state: every port forwards, every query that must be out is out, every switch
knows its members (``joining``). The scenario's zero is the moment when all that holds.
"""

from __future__ import annotations

import os
import time
import traceback
from contextlib import ExitStack
from functools import partial
from importlib import import_module
from types import TracebackType
from typing import Self

from multicast_harness.backends.base import Emit, Options
from multicast_harness.backends.netns.capture import Capture
from multicast_harness.backends.netns.clock import Clock, to_microseconds
from multicast_harness.backends.netns.devices import Devices
from multicast_harness.backends.netns.joining import Joining
from multicast_harness.backends.netns.live_traffic import Deliveries
from multicast_harness.backends.netns.probes import Probes
from multicast_harness.backends.netns.query_ears import QueryEars
from multicast_harness.backends.netns.traffic import Traffic
from multicast_harness.backends.netns.veth_wiring import VethWiring
from multicast_harness.backends.netns.wiring import MakeWiring
from multicast_harness.backends.priority import ahead_of_others
from multicast_harness.backends.timeline import Timeline
from multicast_harness.errors import HarnessError
from multicast_harness.observations.model import Impaired, Phase
from multicast_harness.plan.model import Action, Plan
from multicast_harness.sockets.loop import Loop

_QUIET_S = 0.002
_ARRIVAL_LIMIT_S = 2.0
"""How long a frame is waited for that a cable holds when the scenario is over; then it is lost."""
_OCTETS_AT_ONCE = 1 << 16
_SETTLE_LIMIT_S = 10.0
_SETTLES_IN_S = 0.03
"""What settling takes on an idle machine beside the response times of hosts."""
_LATE_WORTH_TELLING_S = 0.02
"""Lateness is told from here on ..."""
_CUSTOMERS_LATE_S = 0.5
"""... or from this much of the customer's time on: less decides no verdict."""


class Lab:
    """A running plan. ``walk`` may be interrupted at any moment; ``close`` always works."""

    def __init__(self, plan: Plan, options: Options, emit: Emit, wiring: MakeWiring = VethWiring) -> None:
        self._plan = plan
        self._options = options
        self._emit = emit
        self._began_s = time.monotonic()
        self._clock = Clock(speed=plan.speed)
        self._loop = Loop()
        self._stack = ExitStack()
        self._stack.callback(self._loop.close)
        self._softnet = os.open("/proc/net/softnet_stat", os.O_RDONLY | os.O_CLOEXEC)
        self._stack.callback(os.close, self._softnet)
        self._backlog_drops = self._dropped()
        self._devices = Devices(plan, self._loop, self._clock, emit, wiring)
        devices = self._devices
        self._deliveries = Deliveries(plan)
        told = emit if options.keep is None else self._deliveries.tee(emit)
        self._traffic = Traffic(
            plan, self._loop, self._clock, told, devices.enter_host, devices.change_membership
        )
        self._joining = Joining(plan, devices, self._traffic, self._loop, self._clock, emit)
        self._tools = Probes(plan, self._loop, self._clock, emit, devices)
        self._ears = QueryEars(plan, self._loop, self._clock, emit, devices.enter_host)
        self._timeline = Timeline(plan, self._devices, self._traffic, emit)

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        try:
            self.close()
        except (HarnessError, OSError) as another:
            if error is None:
                raise
            traceback.print_exception(another)  # what broke first is told; this goes to the lab's log

    # --- phases -------------------------------------------------------------------------------------------

    def build(self) -> None:
        """Build the network and open every socket. Raises LabError or HostError; what was built is kept
        for ``close``."""
        if self._options.keep is not None:  # reads scenarios; loaded now, since a lab that runs cannot wait
            import_module("multicast_harness.backends.netns.held")
        self._phase("build")
        self._stack.callback(self._devices.close)
        self._devices.build()
        self._stack.callback(self._traffic.close)
        self._traffic.open()
        self._stack.callback(self._tools.close)
        self._tools.open()
        for switch, port in self._options.captures:
            path = self._options.folder / f"{switch}-{port}.pcap"
            with self._devices.enter_switch(switch):
                capture = Capture(port, path, self._loop)
            self._stack.callback(capture.close)

    def settle(self) -> None:
        """Switch everything on, join, and wait until the switches know it. Then the scenario begins."""
        self._phase("settle")
        self._stack.enter_context(ahead_of_others(self._devices.programs()))
        began_s = self._loop.now()
        carriers = self._plan.carriers
        if carriers:  # what they carry is there before anybody asks on it
            self._devices.start(carriers)
            self._joining.join_vxlans()
        self._devices.start(frozenset(one.name for one in self._plan.switches) - carriers)
        self._devices.announce_over_vxlans()
        self._loop.wait_for(self._devices.queriers_heard, _SETTLE_LIMIT_S, self._devices.unheard)
        # Nobody joins before the first queries are everywhere, so that who answers them is not left to luck.
        while self._loop.poll(_QUIET_S):
            pass
        self._joining.join_all()
        # What a switch has learned is on its way to the next one, over a relay perhaps: let it get there.
        while self._loop.poll(_QUIET_S):
            pass
        self._clock.start()
        # Queries and joins are older at the scenario's zero than hosts' response times explain: that is late.
        explained_s = self._joining.patience_s + _SETTLES_IN_S
        late_s = self._loop.now() - began_s - explained_s
        self._loop.worst_late_s = max(self._loop.worst_late_s, late_s)

    def walk(self) -> None:
        """Run traffic and timeline to the end of the scenario."""
        self._phase("run")
        # What was lost before the start did no harm: the switches have learned every member. Lateness since
        # the joins counts: it lies between them and the scenario's zero.
        self._backlog_drops = self._dropped()
        self._devices.impair(self._plan.impaired)
        self._stack.callback(self._ears.close)
        self._ears.start()
        self._traffic.start()
        self._tools.start()
        for action in self._plan.actions:
            self._loop.call_at(self._clock.real(action.at_s), partial(self._act, action))
        self._flush_again()
        self._loop.run_until(self._clock.real(self._plan.duration_s))
        self._tools.finish()
        self._devices.catch_up()
        self._let_arrive()

    def rest(self) -> None:
        """Leave the network as it is at second 0: nothing is sent, and no step is carried out."""
        self._devices.impair(self._plan.impaired)
        self._flush_again()

    def hold(self) -> None:
        """Keep serving the lab, and its users, until one of them interrupts."""
        self._flush()
        if (keep := self._options.keep) is not None:
            from multicast_harness.backends.netns.held import HeldLab  # noqa: PLC0415  see build

            parts = self._devices, self._traffic, self._deliveries, self._loop, self._clock
            held = HeldLab(keep, self._plan, *parts, self._emit)
            self._stack.callback(held.close)
            held.open()
        self._phase("hold", self._devices.doors())
        self._loop.run_until(float("inf"))

    def close(self) -> None:
        """Report what is left to report, and remove everything. The kernel is the last resort."""
        try:
            self._flush()
            self._phase("tear down")
        finally:
            self._stack.close()

    # --- details ------------------------------------------------------------------------------------------

    def _act(self, action: Action) -> None:
        self._timeline.carry_out(action, late_s=max(0.0, self._clock.now() - action.at_s))

    def _let_arrive(self) -> None:
        """Serve what was sent last and is still on its way, on cables and in this machine's queues."""
        end_s = self._loop.now() + _ARRIVAL_LIMIT_S
        while self._loop.poll(0.005):
            pass
        while (due_s := self._devices.last_due_s()) is not None and self._loop.now() < end_s:
            self._loop.run_until(max(min(due_s, end_s), self._loop.now()) + _QUIET_S)
        while self._loop.poll(0.005):
            pass

    def _phase(self, name: str, detail: str = "") -> None:
        self._emit(Phase(name=name, real_s=to_microseconds(time.monotonic() - self._began_s), detail=detail))

    def _flush_again(self) -> None:
        self._flush()
        self._loop.call_after_next(self._options.report_within_s, self._flush_again)

    def _flush(self) -> None:
        self._traffic.flush()
        self._traffic.report_drops()
        self._tools.flush()
        self._tools.report_drops()
        self._devices.report_drops()
        self._ears.report_drops()
        drops = self._dropped()
        if drops > self._backlog_drops:
            lost, self._backlog_drops = drops - self._backlog_drops, drops
            self._emit(Impaired(at_s=self._clock.now(), what="backlog", count=lost))
        if self._loop.worst_late_s > min(_LATE_WORTH_TELLING_S, _CUSTOMERS_LATE_S / self._clock.speed):
            late_s, self._loop.worst_late_s = self._loop.worst_late_s, 0.0
            self._emit(
                Impaired(at_s=self._clock.now(), what="late", late_s=round(late_s * self._clock.speed, 3))
            )

    def _dropped(self) -> int:
        """Return how many frames the kernel's per-CPU queues have dropped since boot, of all labs."""
        told = b""
        while part := os.pread(self._softnet, _OCTETS_AT_ONCE, len(told)):  # a page at a time
            told += part
        return sum(int(line.split()[1], 16) for line in told.splitlines())
