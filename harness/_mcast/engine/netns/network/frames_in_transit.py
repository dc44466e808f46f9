"""Wait for the frames that the links, the switch daemons and the user's own ``tc`` queues still hold."""

from collections.abc import Iterable

from _mcast.analysis.observations.model import Remark
from _mcast.name_matching import format_names
from _mcast.plan.workloads.transit import longest_transit_s
from ..lab_part import LabContext, LabPart
from ..linux.namespaces import inside
from ..linux.qdiscs import Qdisc, read_qdiscs
from .devices import Devices

_QUIET_S = 0.002
_ARRIVAL_LIMIT_S = 2.0
"""The time, in seconds, to wait for frames after the scenario has ended, unless its links need longer."""
_QDISC_LIMIT_S = 30.0
"""The time, in real seconds, to wait for ``tc`` queues. It must be shorter than a lab's grace period."""
_QDISC_POLL_S = 0.02
_MAX_QDISCS_PER_PATH = 8

_Qdiscs = dict[tuple[str, tuple[int, int, int]], Qdisc]
"""Queueing disciplines, keyed by the name of their device and by their key in its namespace."""


class FramesInTransit(LabPart):
    """Runs a lab's event loop until the frames that have been sent so far have arrived."""

    def __init__(self, lab: LabContext, devices: Devices) -> None:
        super().__init__(lab)
        self._devices = devices

    def propagate(self) -> None:
        """Forward the frames that are in transit until the network is quiet.

        A quiet network may still have frames waiting in an Open vSwitch daemon, so each daemon must also
        confirm that it has processed its queues.
        """
        is_busy = True
        while is_busy:
            self._poll_until_quiet(_QUIET_S)
            self._devices.catch_up()
            is_busy = self._loop.poll()

    def drain(self) -> None:
        """Process the frames that are still in link queues or kernel queues at the end of the scenario."""
        self.wait_for_qdiscs()
        end_s = self._loop.now() + max(_ARRIVAL_LIMIT_S, self._link_transit_s())
        # Polling fires no timers, so the relay must be empty before it, or its frames would leave late.
        self._loop.poll()
        for _ in range(2):
            while (due_s := self._devices.last_due_s()) is not None and self._loop.now() < end_s:
                self._loop.run_until(max(min(due_s, end_s), self._loop.now()) + _QUIET_S)
            self._poll_until_quiet(0.005)

    def wait_for_qdiscs(self) -> None:
        """Wait for the datagrams that the queueing disciplines of the user's programs and commands hold.

        Later traffic can keep a queue busy, so each round waits only for the backlog at its start. A datagram
        can then enter another queue, but it passes through each queue only once.
        """
        if not self._plan.streams or not (self._devices.runs_user_programs or self._plan.linux_hosts):
            return
        qdiscs = self._read(self._devices.namespaces())
        if not any(qdisc.backlog_bytes or qdisc.longest_delay_s for qdisc in qdiscs.values()):
            return
        devices = {device for device, _ in qdiscs}
        end_s = self._loop.now() + _QDISC_LIMIT_S
        busy = _with_backlog(qdiscs)
        awaited: _Qdiscs = {}
        for rounds in range(1, _MAX_QDISCS_PER_PATH + 2):
            if not self._wait_for_backlog(busy, end_s):
                return
            self._loop.run_until(min(end_s, self._loop.now() + self._link_transit_s() + _QUIET_S))
            awaited |= busy
            busy = _with_backlog(self._read(devices))
            if not busy or (busy.keys() <= awaited.keys() and rounds >= len(awaited)):
                return

    def _wait_for_backlog(self, busy: _Qdiscs, end_s: float) -> bool:
        """Wait until the queues have sent their backlog. Record a remark and return False at ``end_s``."""
        began_s = self._loop.now()
        while busy:
            devices = sorted({device for device, _ in busy})
            if self._loop.now() >= end_s:
                text = (
                    f"the tc queues of {format_names(devices)} still hold frames after "
                    f"{_QDISC_LIMIT_S:g} s; any datagrams among them count as lost"
                )
                self._emit(Remark(at_s=self._clock.now(), text=text))
                return False
            self._loop.run_until(self._loop.now() + _QDISC_POLL_S)
            qdiscs, waited_s = self._read(devices), self._loop.now() - began_s
            busy = {key: old for key, old in busy.items() if holds_backlog(old, qdiscs.get(key), waited_s)}
        return True

    def _read(self, devices: Iterable[str]) -> _Qdiscs:
        namespaces = self._devices.namespaces()
        found: _Qdiscs = {}
        for device in devices:
            with inside(namespaces[device]):
                found |= {(device, key): qdisc for key, qdisc in read_qdiscs().items()}
        return found

    def _link_transit_s(self) -> float:
        return longest_transit_s(self._plan) / self._plan.speed if self._plan.streams else 0.0

    def _poll_until_quiet(self, quiet_s: float) -> None:
        """Process frames until none arrives for ``quiet_s``. Some labs are never quiet."""
        is_noisy = self._plan.real_ports or self._plan.has_storm or self._plan.programs
        end_s = self._loop.now() + (_ARRIVAL_LIMIT_S if is_noisy else float("inf"))
        while self._loop.poll(quiet_s) and self._loop.now() < end_s:
            pass


def _with_backlog(qdiscs: _Qdiscs) -> _Qdiscs:
    return {key: qdisc for key, qdisc in qdiscs.items() if qdisc.backlog_bytes}


def holds_backlog(before: Qdisc, now: Qdisc | None, waited_s: float) -> bool:
    """Return whether a queue can still hold a frame of its earlier backlog. It is None if it was deleted.

    Later frames can overtake the backlog in netem, so the number of sent bytes alone does not decide this.
    """
    if now is None or not now.backlog_bytes:
        return False
    return now.sent_bytes < before.sent_bytes + before.backlog_bytes or waited_s < before.longest_delay_s
