"""The lifecycle of a lab: build, wait for convergence, execute and record the timeline, and tear down.

Convergence is determined from observed state. Scenario time 0 is when every port is forwarding, every initial
query has been sent, and every switch has learned its members (see ``InitialJoins``).
"""

import math
import os
import time
import traceback
from collections.abc import Callable, Mapping
from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from importlib import import_module
from types import TracebackType
from typing import Self

from _mcast.analysis.observations.model import HostDisturbance, Phase
from _mcast.errors import HarnessError, LabError
from _mcast.net.sockets.loop import Loop
from _mcast.plan.types.model import Action, Plan
from _mcast.plan.workloads.real_programs import runs_real_programs
from _mcast.plan.workloads.transit import real_time_resolution_s
from ..common.base import Emit, Options, PersistentLabSettings
from ..common.guest import is_guest_kernel
from ..common.priority import raised_priority
from ..common.timeline import Timeline
from .external.ports import ExternalPort
from .hosts.reassembly import ReassemblyMonitor
from .lab_part import LabContext
from .links.veth_wiring import VethWiring
from .links.wiring import MakeWiring
from .linux.namespaces import inside
from .network.address_moves import move_address
from .network.devices import Devices
from .network.frames_in_transit import FramesInTransit
from .persistent.live_timeline import LiveTimeline
from .persistent.live_traffic import Deliveries, LiveTraffic
from .recording.clock import Clock, to_microseconds
from .recording.exact_time import exact_time
from .recording.stalls import StallMonitor
from .sandbox.node_power import NodePower
from .sandbox.sandboxes import Sandboxes
from .state_files import record_host_states
from .workloads.bulk import BulkFlow
from .workloads.capture import Capture
from .workloads.connections import ConnectionProbes
from .workloads.initial_joins import InitialJoins
from .workloads.marking import ClusterMarks
from .workloads.query_sniffers import QuerySniffers
from .workloads.repeaters import Repeaters
from .workloads.router_daemons import RouterDaemons
from .workloads.traffic import TrafficSockets
lazy from ..common.programs import AcceptCommands, Controller
lazy from ..control import addresses
lazy from .boot.booted_nodes import BootedNodes
lazy from .fencing.devices import FencingDevices
lazy from .fencing.node_resets import NodeResets
lazy from .persistent.command_relay import CommandRelay
lazy from .persistent.daemon import LabDaemon
lazy from .persistent.lockstep import Lockstep
lazy from .sandbox.scheduled_programs import ScheduledPrograms
lazy from .workloads.multicast_watch.watch import MulticastWatch
lazy from .workloads.probes import Probes

_LAST_OUTPUT_S = 0.01
"""The time, in real seconds, for which programs are still recorded after the end of the scenario."""
_READ_SIZE = 1 << 16
_SETTLE_LIMIT_S = 10.0
_SETTLES_IN_S = 0.03
"""The time, in seconds, that a lab needs to converge on an idle host, excluding the hosts' query response
times.
"""


class Lab:
    """A lab that runs one plan in network namespaces.

    ``run_timeline`` can be interrupted at any time, and ``close`` is safe to call in any state.
    """

    def __init__(
        self,
        plan: Plan,
        options: Options,
        emit: Emit,
        wiring: MakeWiring = VethWiring,
        external: Mapping[str, ExternalPort] | None = None,
    ) -> None:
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
        self._context = context = LabContext(plan, self._loop, self._clock, emit)
        self._devices = Devices(context, wiring, external)
        devices = self._devices
        self._deliveries = Deliveries(plan)
        is_live = options.keep is not None or options.controller is not None
        sink = self._deliveries.tee(emit) if is_live else emit
        self._traffic = TrafficSockets(
            replace(context, emit=sink), devices.enter_host, devices.change_membership
        )
        devices.on_commands = self._traffic.follow_addresses
        devices.on_reset = self._reopen_sockets
        devices.runs_user_programs = bool(
            plan.programs or plan.booted_nodes or options.controller or options.keep
        )
        devices.runs_programs |= devices.runs_user_programs
        self._transit = FramesInTransit(context, devices)
        self._repeaters = Repeaters(context, devices)
        self._joining = InitialJoins(context, devices, self._traffic)
        self._sandboxes = Sandboxes.for_plan(plan, options.programs, options.images)
        self._power = NodePower(self._sandboxes, self._loop, plan.speed, plan.booted_nodes)
        self._follow_in_sandboxes: Callable[[Action], None] = self._power.follow
        """Applies an action to the sandboxes. The supervisor of the user's programs takes this task over."""
        self._stalls = StallMonitor(context)
        self._tools = self._make_tools() if plan.tools or plan.booted_nodes else None
        self._ears = QuerySniffers(context, devices.enter_host, on_all_hosts=options.controller is not None)
        self._reassembly = ReassemblyMonitor(context, devices.enter_host)
        self._marks = ClusterMarks(plan, devices.enter_host)
        self._daemons = RouterDaemons(context, devices)
        self._bulk: list[BulkFlow] = []
        self._timeline = Timeline(plan, devices, self._traffic, emit, partial(move_address, plan, devices))
        self._programs: ScheduledPrograms | None = None
        self._multicast: MulticastWatch | None = None
        self._captures: list[Capture] = []
        self._fencing: FencingDevices | None = None
        self._booted: BootedNodes | None = None
        self._followers: list[Callable[[Action], None]] = [
            self._traffic.follow,
            self._repeaters.follow,
            *(() if self._tools is None else (self._tools.follow,)),
            self._stalls.follow,
            self._update_sandboxes,
        ]
        """The functions that apply each executed action to the streams, programs and fencing devices."""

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
            traceback.print_exception(another)  # log this one and propagate the original error

    # --- phases -------------------------------------------------------------------------------------------

    def build(self) -> None:
        """Build the network and open all sockets.

        Raises LabError or HostError. Anything already built remains until ``close`` is called.
        """
        if self._options.keep is not None:  # this import is too slow to do while the lab is running
            import_module("_mcast.engine.netns.persistent.daemon")
        if self._options.controller is not None:
            import_module("_mcast.engine.netns.persistent.lockstep")
        self._phase("build")
        self._stack.callback(self._devices.close)
        self._devices.build()
        self._reassembly.scale_timeouts()
        self._stack.callback(self._marks.close)
        self._marks.install()
        self._stack.callback(self._traffic.close)
        self._traffic.open(sends=self._options.controller is None)
        self._stack.callback(self._repeaters.close)
        self._repeaters.start()
        self._stack.callback(self._sandboxes.close)
        if self._tools is not None:
            self._stack.callback(self._tools.close)
            if not self._plan.booted_nodes:
                self._tools.open()
        if self._plan.programs or self._plan.booted_nodes or self._options.controller is not None:
            self._watch_multicast()
        if self._plan.programs:
            self._open_programs()
        if self._plan.installed_fencing or self._plan.booted_nodes or self._options.programs is not None:
            self._open_fencing()
        for switch, port in self._options.captures:
            path = self._options.folder / f"{switch}-{port}.pcap"
            namespace, interface = self._devices.link_interface(switch, port)
            with inside(namespace):
                capture = Capture(interface, path, self._loop)
            self._stack.callback(capture.close)
            self._captures.append(capture)

    def settle(self) -> None:
        """Prepare the lab for the scenario, and then start the scenario clock.

        The preparation starts all devices, makes the hosts join their groups, and waits until the switches
        have learned the memberships.
        """
        self._phase("settle")
        self._stack.enter_context(raised_priority(self._devices.programs()))
        self._stalls.watch_processors(self._options.stall_log)
        began_s = self._loop.now()
        carriers = self._plan.carriers
        if carriers:  # the overlay must exist before any querier starts on it
            self._devices.start(carriers)
            self._joining.join_vxlans()
        self._devices.start(frozenset(switch.name for switch in self._plan.switches) - carriers)
        self._devices.announce_over_vxlans()
        if self._plan.booted_nodes:
            self._boot_nodes()
            began_s = self._loop.now()
        limit_s = _SETTLE_LIMIT_S + self._devices.longest_start_delay_s()
        self._loop.wait_for(self._devices.queriers_settled, limit_s, self._devices.describe_pending_queriers)
        # Let the first queries propagate before any join, so that the set of responders is deterministic.
        self._transit.propagate()
        learning_s = self._joining.join_all(self._transit.propagate)
        # Let reports propagate from switch to switch, possibly through a relay.
        self._transit.propagate()
        may_check_delays = self._plan.checks_delays or self._options.controller is not None
        if self._plan.streams and may_check_delays and is_guest_kernel():
            self._loop.is_precise = True
            self._stack.enter_context(exact_time())
        self._clock.start()
        # Settling time that the hosts' response times do not explain counts as lateness, because it ages the
        # queries and joins. So does a slow first report: Linux processes MLD queries in a work queue, and a
        # host that joins before its kernel has done so may report only at the end of the response time.
        unexplained_s = self._loop.now() - began_s - self._joining.patience_s
        late_s = max(unexplained_s, learning_s) - _SETTLES_IN_S
        self._loop.worst_late_s = max(self._loop.worst_late_s, late_s)

    def run_timeline(self) -> None:
        """Run the traffic and the timeline until the end of the scenario."""
        self._phase("run")
        # Drops before the start are harmless, because the switches have learned every member. Lateness since
        # the joins still counts, because it lengthens the time between the joins and time 0.
        self._backlog_drops = self._dropped()
        self._devices.impair(self._plan.impaired)
        self._stack.callback(self._ears.close)
        self._start_workloads()
        if self._multicast is not None:
            self._multicast.record_at_deadlines(self._plan)
        if runs_real_programs(self._plan) or self._devices.programs():
            self._stalls.watch_programs(self._devices.namespaces, self._has_paused_program)
        self._start_bulk()
        connections = self._start_connections() if self._plan.connections else None
        self._flush_again()
        self._loop.run_until(self._clock.real(self._plan.duration_s))
        for flow in self._bulk:
            flow.finish(self._emit)
        if self._programs is not None:
            self._programs.flush()
        if self._fencing is not None:
            self._fencing.resets.is_enabled = False
        if self._tools is not None:
            self._tools.finish()
        if connections is not None:
            connections.finish()
        self._devices.catch_up()
        if self._programs is not None:
            self._programs.stop_recording(self._clock.now() + _LAST_OUTPUT_S * self._plan.speed)
        self._transit.drain()
        self._stalls.finish()
        if self._booted is not None:
            self._booted.finish()
        self._report_queues(math.inf)
        if self._multicast is not None:
            self._multicast.record_all()
        record_host_states(self._plan, self._options, self._devices.enter_host)

    def rest(self) -> None:
        """Keep the network as it is at scenario time 0, without sending traffic or executing
        timeline steps.
        """
        self._devices.impair(self._plan.impaired)
        self._flush_again()

    def serve_test(self, controller: Controller) -> None:
        """Serve a test's requests until the test has finished. A stream is sent only on request."""
        assert self._options.programs is not None
        assert self._multicast is not None
        self._phase("run")
        self.rest()
        self._stack.callback(self._ears.close)
        self._ears.start()
        streams = self._create_streams()
        lockstep = Lockstep(
            self._context,
            self._power,
            self._options.programs,
            self._devices.namespaces(),
            self._executor_for,
            self._multicast,
            streams=streams,
            transit=self._transit,
            accept_commands=partial(self._accept_commands, streams),
            on_daemon=self._daemons.note_program,
        )
        self._multicast.is_paused = lockstep.has_paused_program
        self._stack.callback(lockstep.close)
        self._follow_in_sandboxes = lockstep.follow
        self._stalls.watch_programs(self._devices.namespaces, lockstep.has_paused_program)
        lockstep.serve(controller, on_flush=self._report_delays, on_reply=self._flush_captures)
        self._multicast.record_all()

    def hold(self) -> None:
        """Keep the lab running and serve user commands until a user interrupts the lab."""
        self._flush()
        if (keep := self._options.keep) is not None:
            held = self._create_daemon(keep)
            if self._booted is not None and self._fencing is not None:
                self._fencing.resets.is_enabled = True
            # No client waits for a scheduled step, and the lab remains usable, so its error is only logged.
            timeline = LiveTimeline(self._executor_for, self._loop, self._clock, partial(print, flush=True))
            held.open(timeline, self._create_streams())
        self._phase("hold", self._devices.nsenter_commands())
        self._loop.run_until(float("inf"))

    def close(self) -> None:
        """Flush the remaining records and remove the lab. The kernel cleans up anything that is left."""
        try:
            self._flush()
            self._phase("tear down")
        finally:
            self._stack.close()

    # --- helpers ------------------------------------------------------------------------------------------

    def _create_daemon(self, keep: PersistentLabSettings) -> LabDaemon:
        daemon = LabDaemon(
            self._context,
            keep,
            self._devices,
            power=self._power,
            on_entry=self._note_entry,
            allow_host_control=self._options.allow_host_control,
        )
        self._stack.callback(daemon.close)
        self._followers.append(daemon.follow)
        return daemon

    def _note_entry(self, device: str) -> None:
        self._daemons.note_entry(device)
        self._repeaters.watch(device)

    def _create_streams(self) -> LiveTraffic:
        members_of = self._devices.members_of
        return LiveTraffic(self._context, self._traffic, self._deliveries, members_of)

    def _accept_commands(
        self, streams: LiveTraffic, request: AcceptCommands, timeline: LiveTimeline
    ) -> CommandRelay:
        """Let the commands of a persistent lab use a lab that a test has controlled."""
        relay = CommandRelay(request.name, self._loop)
        self._stack.callback(relay.close)
        address = addresses.bind(request.name)
        daemon = self._create_daemon(
            PersistentLabSettings(name=request.name, address=address, scenario=request.scenario)
        )
        daemon.take_over(request.plan, timeline, streams, on_end=relay.end)
        return relay

    def _make_tools(self) -> Probes:
        return Probes(replace(self._context, emit=self._stalls.screen), self._devices, self._mount_namespace)

    def _start_workloads(self) -> None:
        """Schedule the steps and then the traffic, because simultaneous timers fire in that order."""
        if self._tools is not None:
            self._tools.early_joins.start()
        # Timers that became due during the set-up fire first. Their delay does not concern any step.
        self._loop.call_at(self._clock.real(0.0), self._report_lateness)
        after_programs = []
        for action in self._plan.actions:
            if action.program is not None and action.at_s == self._plan.host(action.target).starts_s:
                after_programs.append(action)  # it controls a program that starts at the same time
            else:
                self._loop.call_at(self._clock.real(action.at_s), partial(self._act, action))
        self._ears.start()
        self._reassembly.start()
        self._traffic.start()
        if self._tools is not None:
            self._tools.start()
        if self._programs is not None:
            self._programs.start()
        for action in after_programs:
            self._loop.call_at(self._clock.real(action.at_s), partial(self._act, action))

    def _act(self, action: Action) -> None:
        self._execute_step(action, late_s=max(0.0, self._clock.now() - action.at_s))

    def _has_paused_program(self, host: str) -> bool:
        return self._programs is not None and self._programs.has_paused_program(host)

    def _executor_for(self, plan: Plan) -> Callable[[Action], None]:
        move = partial(move_address, plan, self._devices)
        self._timeline = Timeline(plan, self._devices, self._traffic, self._emit, move)
        return self._execute_step

    def _execute_step(self, action: Action, late_s: float = 0.0) -> None:
        self._execute(action if self._fencing is None else self._fencing.resets.adapt(action), late_s)

    def _execute(self, action: Action, late_s: float = 0.0) -> None:
        if self._multicast is not None:
            self._multicast.prepare_step(action)
        self._timeline.carry_out(action, late_s)
        for follow in self._followers:
            follow(action)

    def _update_sandboxes(self, action: Action) -> None:
        self._follow_in_sandboxes(action)
        if self._booted is not None:
            self._booted.follow(action)

    def _boot_nodes(self) -> None:
        """Boot the nodes on the running switches, and then prepare the tools, which need their addresses."""
        assert self._fencing is not None and self._tools is not None
        self._phase("boot")
        # A cluster that forms during the boot must meet the same links as it does later.
        self._devices.impair(self._plan.impaired)
        self._joining.are_links_impaired = bool(self._plan.impaired)
        parts = self._power, self._fencing.resets, self._devices, self._traffic, self._tools
        self._booted = BootedNodes(self._context, *parts)
        self._stack.callback(self._booted.close)
        self._booted.start(self._options)
        self._stalls.booting = self._power.booting
        self._tools.when_booted = self._power.when_booted
        self._tools.open()

    def _mount_namespace(self, host: str) -> int:
        owner = self._plan.host(host).owner
        return self._sandboxes.mount_namespace(owner, self._devices.namespaces()[owner])

    def _start_bulk(self) -> None:
        for planned in self._plan.bulk:
            assert self._devices.relay is not None
            flow = BulkFlow(self._context, planned, self._devices.enter_host, self._devices.relay)
            self._stack.callback(flow.close)
            self._followers.append(flow.follow)
            self._bulk.append(flow)
            flow.start()

    def _start_connections(self) -> ConnectionProbes:
        probes = ConnectionProbes(self._context, self._devices.namespaces)
        self._stack.callback(probes.close)
        probes.start()
        return probes

    def _report_queues(self, now_s: float) -> None:
        if self._devices.relay is not None and self._clock.zero_s is not None:
            for record in self._devices.relay.queues.records(self._clock.zero_s, now_s):
                self._emit(record)

    def _open_fencing(self) -> None:
        follow_reset = (lambda *_: None) if self._tools is None else self._tools.follow_reset
        resets = NodeResets(self._context, self._execute, follow_reset)
        self._fencing = FencingDevices(resets, self._loop, self._devices.namespaces)
        self._stack.callback(self._fencing.close)
        self._fencing.open()
        self._followers.append(self._fencing.follow)

    def _reopen_sockets(self, node: str) -> None:
        self._traffic.follow_addresses(node, is_new=True)
        self._ears.reopen(node)
        self._repeaters.renew(node)
        self._marks.install(node)
        if self._multicast is not None:
            self._multicast.renew(node)
        self._reassembly.scale_timeouts()

    def _watch_multicast(self) -> None:
        self._multicast = MulticastWatch(
            self._loop, self._clock, self._repeaters.emit, self._devices.enter_host
        )
        self._multicast.is_paused = self._has_paused_program
        self._stack.callback(self._multicast.close)
        self._multicast.add_planned_hosts(self._plan)

    def _flush_captures(self) -> None:
        for capture in self._captures:
            capture.flush()

    def _open_programs(self) -> None:
        if self._options.programs is None:
            raise LabError("this lab has not been allowed to run the programs of the scenario")
        assert self._multicast is not None
        self._programs = ScheduledPrograms(
            replace(self._context, emit=self._multicast.emit),
            self._power,
            self._options.programs,
            self._devices.namespaces(),
            self._daemons.note_program,
        )
        self._stack.callback(self._programs.close)
        self._follow_in_sandboxes = self._programs.follow

    def _phase(self, name: str, detail: str = "") -> None:
        self._emit(Phase(name=name, real_s=to_microseconds(time.monotonic() - self._began_s), detail=detail))

    def _flush_again(self) -> None:
        self._flush()
        self._loop.call_after_next(self._options.report_within_s, self._flush_again)

    def _flush(self) -> None:
        self._traffic.flush()
        self._traffic.report_drops()
        if self._tools is not None:
            self._tools.flush()
            self._tools.report_drops()
        self._devices.report_drops()
        self._ears.report_drops()
        self._report_queues(self._loop.now())
        drops = self._dropped()
        if drops > self._backlog_drops:
            lost, self._backlog_drops = drops - self._backlog_drops, drops
            self._emit(HostDisturbance(at_s=self._clock.now(), what="backlog", count=lost))
        self._stalls.report_processors()
        self._report_lateness()

    def _report_delays(self) -> None:
        self._stalls.flush()
        self._flush()

    def _report_lateness(self) -> None:
        if self._loop.worst_late_s * self._clock.speed > real_time_resolution_s(self._clock.speed):
            late_s, self._loop.worst_late_s = self._loop.worst_late_s, 0.0
            self._emit(
                HostDisturbance(
                    at_s=self._clock.now(), what="late", late_s=round(late_s * self._clock.speed, 3)
                )
            )

    def _dropped(self) -> int:
        """Return the host-wide number of frames dropped by the kernel's per-CPU queues since boot."""
        content = b""
        while part := os.pread(self._softnet, _READ_SIZE, len(content)):  # each read returns one page
            content += part
        return sum(int(line.split()[1], 16) for line in content.splitlines())
