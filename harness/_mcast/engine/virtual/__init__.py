"""The ``virtual`` backend, which runs netns labs in a separate kernel whose clock skips to the next event.

The kernel is User Mode Linux (UML) in time-travel mode and runs as an ordinary process. Its clock only
advances while all processes are idle. A scenario therefore runs with unscaled timers, as fast as the CPU
allows, and no event is ever late. ``GuestKernel`` starts the kernels, whose init process runs the labs.
"""

from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from dataclasses import replace
from pathlib import Path

from _mcast.errors import HostError
from _mcast.net.sockets.platform import cores
lazy from _mcast.config.ovs_commands import VSCTL
lazy from _mcast.plan.types.model import Plan
lazy from ..common.base import Emit, Options
lazy from ..common.programs import LabConnection
lazy from ..kernels import cache
lazy from ..netns import NetnsBackend
lazy from ..netns.hosts.required_tools import tool_users
lazy from ..netns.network.limits import refusals
lazy from . import memory
lazy from .connection import GuestConnection
lazy from .guest_kernel import GuestKernel
lazy from .persistent_labs import hold, limit_speed
lazy from .running_job import run

_machines: dict[Path, list[GuestKernel]] = {}
"""The guest kernels that this process has started, keyed by the path of the kernel executable.

The guest kernels are reused, and they exit with this process.
"""


class VirtualBackend:
    """Runs a plan in a kernel from the kernel wheel or from ``mcast kernel build``.

    The newest kernel is used unless a kernel is named.
    """

    virtual = False
    """Whether the backend is a pure simulation.

    This backend is not, because it builds real labs in a guest kernel.

    Like the other lab backends, this backend writes packet captures to the run folder.
    """
    computes = True
    """Whether the backend's runs are CPU-bound instead of paced by the wall clock.

    A virtual-time run is CPU-bound: the run occupies one core until the scenario ends, and has no wall-clock
    deadline.
    """

    def __init__(self, kernel: str = "") -> None:
        self.name = f"virtual:{kernel}" if kernel else "virtual"
        self._kernel = kernel

    @property
    def kernel(self) -> str:
        """The release of the kernel in which labs run."""
        return cache.release(self._found())

    def refusals(self, plan: Plan) -> tuple[str, ...]:
        """Return the reasons why this backend cannot run the plan.

        Timer limits are checked against the unscaled timers, regardless of the plan's speed.
        """
        return refusals(replace(plan, speed=1.0), virtual_time=True)

    def check_host(self) -> None:
        """Raise HostError with a suggested fix if there is no kernel that runs on this host."""
        _ = self.kernel

    def check_tools(self, plan: Plan) -> None:
        """Raise HostError with a suggested fix if a firewall, switch or tool needs a missing program."""
        NetnsBackend().check_programs(plan)

    def prepare(self) -> None:
        """Start an additional guest kernel for the labs of this process and its child processes.

        At most one kernel is started per CPU core.
        """
        kernel = self._found()
        started = _machines.setdefault(kernel, [])
        for machine in [machine for machine in started if machine.is_abandoned]:
            started.remove(machine)
            machine.close()
        if len(started) < cores():
            started.append(GuestKernel(kernel))

    @contextmanager
    def booting(self, count: int) -> Iterator[None]:
        """Start up to ``count`` kernels, and let all but the first boot while the ``with`` block uses it."""
        for _ in range(count):
            self.prepare()
        with ExitStack() as stack:
            for machine in _machines[self._found()][1:]:
                if not machine.has_had_job:  # any other kernel would let virtual time pass
                    stack.enter_context(machine.taken(beside_caller=True))
            yield

    def run(self, plan: Plan, options: Options, emit: Emit) -> None:
        """Run a lab in any free guest kernel and emit the lab's records.

        If the lab is to be left running, it is then rebuilt in a kernel that runs in real time.
        """
        keep = options.keep
        if plan.programs and options.hold:
            raise HostError(
                "a lab in virtual time cannot be left running with programs", "use --backend netns"
            )
        if keep is None or not keep.scenario.at_rest:
            self._run(plan, replace(options, hold=False, keep=None), emit)
        if not options.hold:
            return
        if keep is None:
            raise HostError(
                "cannot keep the lab running because its scenario file has changed since the run started",
                "run the scenario again",
            )
        if keep.wanted():
            hold(self._found(), limit_speed(plan, keep), keep, emit, options)

    def connect(self, plan: Plan, options: Options, emit: Emit) -> LabConnection:
        """Start a lab that a test controls, in a kernel that this process reuses for later tests."""
        return GuestConnection(self._found(), plan, options, emit)

    def _run(self, plan: Plan, options: Options, emit: Emit) -> None:
        kernel = self._found()
        memory_mb = memory.limit_mb(plan)
        # Programs get a dedicated kernel, because they could stall a shared kernel.
        # So do hosts with Open vSwitch, because a shared kernel lacks its datapath.
        has_ovs = VSCTL in tool_users(plan) or bool(plan.booted_nodes)
        is_dedicated = plan.runs_user_software or memory_mb != memory.MEMORY_MB or has_ovs
        if not is_dedicated and not _machines.get(kernel):
            self.prepare()
        if is_dedicated or not run(_machines[kernel], plan, options, emit):
            has_programs = options.programs is not None
            machine = GuestKernel(
                kernel, memory_mb=memory_mb, has_ovs_datapath=has_ovs, runs_programs=has_programs
            )
            with closing(machine):
                run((machine,), plan, options, emit)

    def _found(self) -> Path:
        return cache.find(self._kernel)
