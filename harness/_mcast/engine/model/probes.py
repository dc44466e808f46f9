"""Run a plan's probe tools in virtual time, using the same programs and schedule as a lab.

The model cannot run installed programs (``tool: system``). It runs the built-in program instead to predict
their results.
"""

from collections.abc import Iterable
from functools import partial

from _mcast.net.protocols.probes.program import Event, OutputLine, ProbeExited
from _mcast.net.protocols.totem.program import DOWNCHECK_S, FATAL_ERROR, ClusterProgram
from _mcast.plan.neighbours import may_change_addresses
from _mcast.plan.types.model import Plan, PlanHost
from _mcast.plan.workloads.corosync import PlanCorosync
from ..common.base import Emit
from ..common.corosync_log import StartFailed
from ..common.host_programs import FAILED, INTERRUPTS, KILLED, ProgramRole, ScheduledProgram
from ..common.paused_program import with_pauses
from ..common.probe_programs import programs_of
from ..common.probe_records import HostToolRecorder, ToolRecords
from .event_queue import EventQueue
from .flows import Flows
from .probe_driver import ProgramClock, ProgramDriver
from .steady import ClusterSkipper
from .udp import Udp

_FIRST_LISTENER_S = 1e-5
"""The earliest start of a listener. In a lab, the streams have already sent their datagrams of time 0."""


class Probes:
    """Runs all probe tools of a plan in the simulation."""

    def __init__(self, plan: Plan, events: EventQueue, udp: Udp, emit: Emit) -> None:
        self._plan = plan
        self._events = events
        self._udp = udp
        self._records = tuple(ToolRecords(tool, plan.hosts, emit) for tool in plan.tools)
        self._parts: list[_Part] = []
        """The probe programs, listed in the order in which they must be stopped."""
        self._skips_with: Flows | None = None

    def skip_steady_state(self, flows: Flows) -> None:
        """Enable steady-state skipping for clusters. ``flows`` reports changes to the network."""
        self._skips_with = flows

    def start(self, zero_s: float) -> None:
        """Schedule the start and stop of every program. Servers start first and stop last."""
        times = ProgramClock(self._events, zero_s)
        order = list(ProgramRole)
        parts = [
            _Part(
                hosted,
                self._plan.host(hosted.host),
                records.of(hosted.host),
                self._events,
                self._udp,
                times,
            )
            for tool, records in zip(self._plan.tools, self._records, strict=True)
            for hosted in programs_of(self._plan, tool, self._plan.seed)
        ]
        self._add_skippers(parts, times)
        for part in parts:
            node = part.hosted.program
            if isinstance(node, ClusterProgram) and not node.sockets.is_optional:
                assert node.sockets.local is not None
                if may_change_addresses(self._plan, self._plan.host(part.hosted.host)):
                    node.is_interface_up = partial(self._udp.is_usable, node.sockets.local)
        parts.sort(key=lambda part: order.index(part.hosted.role))
        for start_s in dict.fromkeys(map(_start_s, parts)):
            beginning = [part for part in parts if _start_s(part) == start_s]
            self._events.at(zero_s + start_s, partial(_begin, beginning))
        self._parts = parts[::-1]
        ends = {part: min(part.hosted.stop_s, self._plan.duration_s) for part in self._parts}
        for stop_s in dict.fromkeys(ends.values()):
            ending = [part for part in self._parts if ends[part] == stop_s]
            self._events.at(zero_s + stop_s, partial(_interrupt, ending))

    def _add_skippers(self, parts: list[_Part], times: ProgramClock) -> None:
        """Attach a ``ClusterSkipper`` to each cluster, which suspends its nodes during a steady state.

        A cluster is excluded if a tool other than corosync uses one of its ports, because that tool could
        receive the datagrams that would be skipped.
        """
        if self._skips_with is None:
            return
        tools = self._plan.tools
        other_ports = {getattr(tool, "port", 0) for tool in tools if not isinstance(tool, PlanCorosync)}
        for tool in tools:
            if isinstance(tool, PlanCorosync) and other_ports.isdisjoint(port for _, port in tool.ports):
                skipper = ClusterSkipper(self._events, self._skips_with, times)
                for part in parts:
                    if part.account.tool is tool:
                        part.skipper = skipper

    def finish(self) -> None:
        """Stop any programs that are still running and flush their records."""
        for part in self._parts:
            part.end()
        for records in self._records:
            records.flush()


class _Part:
    """Manages one probe program on its simulated host."""

    def __init__(
        self,
        hosted: ScheduledProgram,
        host: PlanHost,
        account: HostToolRecorder,
        events: EventQueue,
        udp: Udp,
        times: ProgramClock,
    ) -> None:
        self.hosted = hosted
        self._host = host
        self.account = account
        self.skipper: ClusterSkipper | None = None
        self._events = events
        self._udp = udp
        self._times = times
        self._at_work: ProgramDriver | None = None
        self._is_waiting = False

    def open(self) -> None:
        """Open the program's sockets.

        On failure, record the error message and exit status that the real tool would produce.
        """
        hosted = self.hosted
        if (
            isinstance(node := hosted.program, ClusterProgram)
            and node.is_interface_up
            and not node.is_interface_up()
        ):
            self._wait_for_interface(node)
            return
        try:
            self._at_work = ProgramDriver(
                with_pauses(hosted), hosted.host, self._udp, self._events, self._times, self.account
            )
        except OSError as error:
            self._fail(f"Can't open sockets: {error.strerror}")

    def _wait_for_interface(self, node: ClusterProgram) -> None:
        """Postpone the start of a udp node whose interface is down. With udpu, the node exits instead."""
        self._is_waiting = node.config.group is not None
        if self._is_waiting:
            self._events.at(self._events.now + DOWNCHECK_S, partial(self._start_again, node))
            return
        message = f"the node cannot use its address {node.sockets.local}"
        self._record(StartFailed(message=message), ProbeExited(status=FATAL_ERROR))

    def _start_again(self, node: ClusterProgram) -> None:
        if not self._is_waiting:
            return
        if any(pause.covers(self._times.now()) for pause in self.hosted.pauses):
            self._wait_for_interface(node)
            return
        self._is_waiting = False
        self.open()
        if self._at_work is not None:
            node.application.count_unsent(self._times.now() - self.hosted.start_s)
            self.start()

    def _fail(self, message: str) -> None:
        self._record(OutputLine(text=message, error=True), ProbeExited(status=FAILED))

    def _record(self, *events: Event) -> None:
        """Record events at the current time."""
        self._times.now()
        for event in events:
            self.account(event, self._times.recorded_s)

    def start(self) -> None:
        """Start the program, unless its sockets could not be opened."""
        if self._at_work is None:
            return
        if self.hosted.program.sockets.by_route and self._host.lacks_default_route:
            self._at_work.close()
            self._at_work = None
            self._fail("Can't join multicast group: No such device")
            return
        if self.skipper is not None and isinstance(self.hosted.program, ClusterProgram):
            self.skipper.add(self.hosted.program, self._at_work)
        self._at_work.start()

    def interrupt(self) -> None:
        """Interrupt the program as Ctrl-C would, or kill it if its host crashes."""
        if self._is_waiting:
            self._is_waiting = False
            self._record(ProbeExited(status=KILLED if self.hosted.killed else 0))
        if self._at_work is None or self._at_work.ended is not None:
            return
        if self.hosted.killed:
            self._at_work.close()
            self._at_work = None
            self._record(ProbeExited(status=KILLED))
        else:
            self._at_work.interrupt()

    def end(self) -> None:
        """Force the program to exit, even if it has pending work."""
        for _ in range(INTERRUPTS):
            self.interrupt()


def _start_s(part: _Part) -> float:
    hosted = part.hosted
    return max(hosted.start_s, _FIRST_LISTENER_S) if hosted.role is ProgramRole.LISTENER else hosted.start_s


def _begin(parts: Iterable[_Part]) -> None:
    """Open the sockets of all given programs, and then start the programs.

    This order ensures that every socket is open before any program sends a datagram.
    """
    for part in parts:
        part.open()
    for part in parts:
        part.start()


def _interrupt(parts: Iterable[_Part]) -> None:
    """Interrupt several programs at the same time, so that no program first receives a shutdown message from
    a peer.
    """
    for part in parts:
        part.interrupt()
