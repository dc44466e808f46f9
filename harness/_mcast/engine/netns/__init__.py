"""The ``netns`` backend, which builds labs from real Linux network stacks with one namespace per device.

A lab creates no named objects on the host. All resources are held by the file descriptors of a single
process, so the kernel removes them when that process exits for any reason.
"""

lazy from collections.abc import Mapping

from _mcast.analysis.observations.model import Remark
from _mcast.errors import HostError
from _mcast.plan.types.model import Plan
from ..common.base import Emit, Options
lazy from ..common.neighbour_table import reserved_neighbours
lazy from ..control.host_protection import protect_host
lazy from .external.attachment import attached
lazy from .external.ports import ExternalPort
lazy from .fencing.requirements import check_real_time
lazy from .hosts import required_tools
lazy from .lab import Lab
lazy from .links.veth_wiring import VethWiring
lazy from .links.wiring import MakeWiring
lazy from .linux.error_hints import refused
lazy from .linux.userns import check_isolation, isolate
lazy from .network.limits import refusals, socket_buffer_refusals
lazy from .sandbox import cgroups
lazy from .switches import vswitchd
lazy from .workloads import installed_programs


class NetnsBackend:
    """Runs a plan in network namespaces.

    The calling process must be single-threaded and dedicated to the run. ``wiring`` creates the namespaces,
    bridges and links. If ``wiring`` is None, the built-in implementation is used.
    """

    name = "netns"
    virtual = False

    def __init__(self, wiring: MakeWiring | None = None) -> None:
        self._wiring = wiring

    def refusals(self, plan: Plan) -> tuple[str, ...]:
        """Return the reasons why this backend cannot run the plan."""
        if (plan.programs or plan.booted_nodes) and plan.speed != 1:
            return (
                "programs run in real time on this backend; set the speed to 1, or use --backend virtual",
            )
        if plan.booted_nodes and self._wiring is not None:
            return ('this backend cannot boot a node with "init"; use --backend virtual or netns',)
        if plan.speed != 1 and (plan.native_trees or any(port.runs_lacp for port in plan.live_ports_ever)):
            problem = "LACP and native spanning trees run in real time on this backend"
            return (f"{problem}; set the speed to 1, or use --backend virtual",)
        return (*refusals(plan), *socket_buffer_refusals(plan))

    def check_host(self) -> None:
        """Raise HostError with a suggested fix if this host cannot run labs."""
        check_isolation()

    def check_tools(self, plan: Plan) -> None:
        """Raise HostError with a suggested fix if the plan needs a missing program, privilege or device."""
        if plan.installed_fencing:
            check_real_time(plan)
        if plan.booted_nodes and not cgroups.is_available():
            raise HostError(
                'in namespaces, a node with "init" needs root and a kernel with cgroup v2',
                "use --backend virtual, or run as root",
            )
        self.check_programs(plan)

    def check_programs(self, plan: Plan) -> None:
        """Raise HostError with a suggested fix if the plan needs a missing program or real switch."""
        mapped = {plan.switch(name).chassis for name in plan.real_switches}
        if unmapped := [name for name in plan.requires_real if name not in mapped]:
            raise HostError(
                f"this scenario requires a real switch as {unmapped[0]}",
                "map its ports with mcast run --real-switch or pytest --harness-real-switch",
            )
        required_tools.check_tools(plan)
        vswitchd.check_tools(plan)
        if plan.tools:
            installed_programs.check_tools(plan)

    def run(self, plan: Plan, options: Options, emit: Emit) -> None:
        """Build the lab, wait for it to converge, record its timeline, optionally keep it running, and tear
        it down.

        The process is left in a separate network namespace. Raises HostRefusedError with a suggested fix if
        the kernel rejects an operation.
        """
        with reserved_neighbours(plan, emit), attached(plan, options.real_switch, emit) as external:
            self._run_isolated(plan, options, emit, external)

    def _run_isolated(
        self, plan: Plan, options: Options, emit: Emit, external: Mapping[str, ExternalPort]
    ) -> None:
        isolate()
        try:
            if not options.allow_host_control and (warning := protect_host()):
                emit(Remark(at_s=0.0, text=warning))
            with Lab(plan, options, emit, self._wiring or VethWiring, external) as lab:
                lab.build()
                lab.settle()
                if options.controller is not None:
                    lab.serve_test(options.controller)
                elif options.keep is not None and options.keep.scenario.at_rest:
                    lab.rest()
                else:
                    lab.run_timeline()
                if options.hold and (options.keep is None or options.keep.wanted()):
                    lab.hold()
        except OSError as error:
            raise refused(error) from error
