"""Start the built-in cluster node as corosync 3.1.7 starts when its address or port is unusable.

The rules are those of ``timer_function_netif_check_timeout`` and of the calls to ``bind`` in exec/totemudp.c
and exec/totemudpu.c. Kronosnet always starts, because its sockets are optional.
"""

from _mcast.analysis.observations.phrases import describe_address_problem
from _mcast.engine.common.corosync_log import StartFailed
from _mcast.engine.common.host_programs import FAILED, KILLED
from _mcast.net.protocols.probes.program import ProbeExited
from _mcast.net.protocols.totem.node import State
from _mcast.net.protocols.totem.program import DOWNCHECK_S, FATAL_ERROR, ClusterProgram
from .builtin_probe import BuiltinProbe
from .cluster_addresses import AddressWatch

_BIND_RETRIES = 10
_BIND_INTERVAL_S = 0.1
"""The wait before the first retry of a failed bind. Each further wait is longer by the same amount."""


class BuiltinNode(BuiltinProbe):
    """A built-in cluster node on a host whose addresses can differ from the plan. Set ``watch`` first."""

    watch: AddressWatch
    _failed_binds = 0
    _is_waiting = False

    def open(self) -> None:
        """Open the sockets, or else schedule another attempt, or else exit."""
        sockets = self._hosted.program.sockets
        if not sockets.is_optional:
            self._node.is_interface_up = self._is_interface_up
        problem = self.watch.check(is_starting=True)
        message = f"the node {describe_address_problem(problem, str(self._address), sockets.port)}"
        if not problem or sockets.is_optional:
            super().open()
        elif problem in {"in-use", "tentative"}:
            self._failed_binds += 1
            if self._failed_binds > _BIND_RETRIES:
                self._exit(FAILED, message)
            else:
                self._wait(self._failed_binds * _BIND_INTERVAL_S)
        elif sockets.group is None:  # udpu
            self._exit(FATAL_ERROR, message)
        else:
            self._wait(DOWNCHECK_S)

    def interrupt(self) -> None:
        """Stop the node, even if it is still waiting for its address."""
        if self._is_waiting:
            self._exit(0)
        super().interrupt()

    def kill(self) -> None:
        """End the node at once, even if it is still waiting for its address."""
        if self._is_waiting:
            self._exit(KILLED)
        super().kill()

    @property
    def _node(self) -> ClusterProgram:
        assert isinstance(self._hosted.program, ClusterProgram)
        return self._hosted.program

    def _is_interface_up(self) -> bool:
        # Querying the kernel for each periodic check of a ring of one would overload an accelerated lab.
        problem = self.watch.problem if self._node.totem.state is State.OPERATIONAL else self.watch.check()
        return problem not in {"missing", "down"}

    def _wait(self, delay_s: float) -> None:
        self._is_waiting = True
        self._loop.call_at(self._clock.real(self._clock.now() + delay_s), self._retry)

    def _retry(self) -> None:
        if not self._is_waiting:
            return
        if any(pause.covers(self._clock.now()) for pause in self._hosted.pauses):
            self._wait(DOWNCHECK_S)
            return
        self._is_waiting = False
        self.open()
        if self._driver is not None:
            self._node.application.count_unsent(self._clock.now() - self._hosted.start_s)
            self.start()

    def _exit(self, status: int, message: str = "") -> None:
        self._is_waiting, self._has_failed = False, True
        if message:
            self._account(StartFailed(message=message), self._clock.now())
        self._account(ProbeExited(status=status), self._clock.now())
