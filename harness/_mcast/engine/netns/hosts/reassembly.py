"""Scale the reassembly timeout of the hosts that receive fragments, and record when their memory is full."""

from collections.abc import Callable
from contextlib import AbstractContextManager
from pathlib import Path

from _mcast.analysis.observations.model import ReassemblyState
from _mcast.plan.fragmented_flows import fragmented_flows
from ..lab_part import LabContext, LabPart
from ..linux.fragment_settings import scale_timeout, sysctl_file

_POLL_REAL_S = 0.1
_SOCKSTAT = {4: Path("/proc/thread-self/net/sockstat"), 6: Path("/proc/thread-self/net/sockstat6")}


class ReassemblyMonitor(LabPart):
    """Watches the reassembly memory of the receivers of fragmented streams."""

    def __init__(self, lab: LabContext, enter_host: Callable[[str], AbstractContextManager[None]]) -> None:
        super().__init__(lab)
        self._enter_host = enter_host
        self._polled_s = 0.0
        self._is_full: dict[tuple[str, int], bool] = {}
        for flow in fragmented_flows(lab.plan):
            for receiver in flow.receivers:
                self._is_full[lab.plan.host(receiver).owner, flow.stream.group.version] = False

    def scale_timeouts(self) -> None:
        """Divide the timeouts that still have their default values by the speed of the lab."""
        if self._clock.speed == 1:
            return
        for host, version in self._is_full:
            with self._enter_host(host):
                scale_timeout(version, self._clock.speed)

    def start(self) -> None:
        """Start polling, if the plan has fragmented streams."""
        if self._is_full:
            self._loop.call_at(self._loop.now() + _POLL_REAL_S, self._poll)

    def _poll(self) -> None:
        now_s = self._clock.now()
        for (host, version), was_full in self._is_full.items():
            with self._enter_host(host):
                used = int(_SOCKSTAT[version].read_bytes().split()[-1])  # FRAG: inuse N memory BYTES
                is_full = used > 0 and used > int(sysctl_file(version, "high_thresh").read_bytes())
            if is_full != was_full:
                self._is_full[host, version] = is_full
                # The recorded period includes all the time in which the memory may have been full.
                at_s = self._polled_s if is_full else now_s
                self._emit(ReassemblyState(at_s=at_s, host=host, version=version, full=is_full))
        self._polled_s = now_s
        self.start()
