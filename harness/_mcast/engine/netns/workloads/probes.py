"""Start and stop the probe tools of a lab on their hosts according to the plan.

A tool is either a built-in program that runs on the lab's event loop in scenario time (``BuiltinProbe``), or
an installed program in a separate process (``InstalledProbe``). ``ToolRecords`` records both. Installed
servers are started before the scenario begins, so that no request is lost during their startup.
"""

import socket
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, suppress
from dataclasses import replace
from functools import partial

from _mcast.analysis.observations.model import ClusterLost, HostDisturbance, Record
from _mcast.engine.common.corosync_config import node_files
from _mcast.engine.common.corosync_log import reject_request
from _mcast.engine.common.host_programs import ProgramRole, ScheduledProgram, address_of
from _mcast.engine.common.probe_programs import KINDS, programs_of
from _mcast.engine.common.probe_records import HostToolRecorder, ToolRecords
from _mcast.net.sockets.groups import FAMILIES, InterfaceSelector, change_membership
from _mcast.net.wire.membership import Address
from _mcast.plan.neighbours import may_change_addresses
from _mcast.plan.types.actions import INTERFACE_ACTIONS
from _mcast.plan.types.implementations import Made
from _mcast.plan.types.model import Action, ActionKind, Plan
from _mcast.plan.types.outages import find_cluster_outages, find_outages, is_running
from _mcast.plan.types.tools import PlanTool
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.plan.workloads.corosync_paths import CONFIG_FILE
from _mcast.scenario.cluster_config.corosync_safety import has_quorum_device
from ..lab_part import LabContext, LabPart
from ..linux.interfaces import interface_of
from ..linux.sockets import announce
from ..network.devices import Devices
from .builtin_node import BuiltinNode
from .builtin_probe import BuiltinProbe
from .cluster_addresses import AddressWatch
from .installed_probe import EXIT_TIMEOUT_S, InstalledProbe
from .installed_programs import scheduled_command_line

_BIND_TIMEOUT_S = 20.0
"""How long an installed server may take to open its port on a busy host."""
_KILL_TIMEOUT_S = 1.0
_EXIT_MARGIN_S = 0.1
"""How long before its next start corosync must have exited, so that its ports are free."""
_RELOAD_DELAY_S = 0.05
"""The time that the nodes get to write the files of simultaneous steps before a reload."""
_LISTENER_GRACE_S = 1.5
"""The time, in seconds, that mcfirst is given to exit by itself after the scenario has ended.

mcfirst may need this time to notice that its time limit has expired.
"""
_SLACK_REAL_S = 0.005
"""The extra timing tolerance, in real seconds, for treating a probe reply as part of a regular series.

The replies in a regular series are stored in a single record.
"""
_AFTER_STEPS_S = 1e-6
"""The offset that orders an event after the timeline steps of the same time.

A program must start after its host has booted, and be killed only once its host's links are down.
"""
_BEFORE_STARTS = frozenset({ActionKind.BOOT, ActionKind.INSTALL, *INTERFACE_ACTIONS.values()})
_ADDRESS_CHANGES = frozenset({ActionKind.LINUX, *INTERFACE_ACTIONS.values()})

Part = BuiltinProbe | InstalledProbe
_CLOCK_MONOTONIC_COARSE = 6  # linux/time.h; the resolution of this clock is one tick
_REPORT_TICKS = 3
"""The longest delay of the first report (``igmp_ifc_start_timer`` in net/ipv4/igmp.c)."""


class Probes(LabPart):
    """Runs all probe tools of a lab.

    No socket or process is created until ``open`` is called, and ``close`` is safe to call in any state.
    """

    def __init__(self, lab: LabContext, devices: Devices, sandbox_of: Callable[[str], int]) -> None:
        """Initialise the tools. ``sandbox_of`` returns the mount namespace of a host's sandbox."""
        super().__init__(lab)
        plan = lab.plan
        self._sandbox_of = sandbox_of
        self._devices = devices
        self._watches: dict[tuple[int, str], AddressWatch] = {}
        """The cluster nodes whose addresses can differ from the plan, keyed by cluster and host."""
        self._records = tuple(
            ToolRecords(
                tool, plan.hosts, self._record, slack_s=_SLACK_REAL_S * plan.speed, wanted=devices.want
            )
            for tool in plan.tools
        )
        self._parts: list[tuple[ScheduledProgram, Part]] = []
        self._waiting: set[Part] = set()
        """The programs whose start has been scheduled."""
        self.when_booted: Callable[[str, Callable[[], None]], None] = lambda _, start: start()
        """Calls a function as soon as a node is no longer booting."""
        self.early_joins = _EarlyJoins(lab, devices)

    # --- phases -------------------------------------------------------------------------------------------

    def open(self) -> None:
        """Prepare the probe tools before the scenario starts. Raises LabError or HostError.

        Each participating host sends a broadcast so that the switches learn its MAC address. Third-party
        servers, such as an installed ssmpingd, are then started.
        """
        for tool, records in zip(self._plan.tools, self._records, strict=True):
            for name in tool.parties:
                with self._devices.enter_host(name):
                    announce(interface_of(self._plan.host(name)))
            for hosted in programs_of(self._plan, tool, self._plan.seed, installed=tool.made is Made.SYSTEM):
                self._parts.append((hosted, self._part(tool, hosted, records)))
        outages = find_outages(self._plan.actions)
        for hosted, part in self._parts:
            if isinstance(part, InstalledProbe) and part.sandbox is not None:
                part.sandbox()  # creating it at the start would delay the lab
            has_stopped = any(outage.from_s < hosted.start_s for outage in outages.get(hosted.host, ()))
            has_other_image = (
                self._plan.host_at(hosted.host, hosted.start_s).image != self._plan.host(hosted.host).image
            )
            if has_stopped or has_other_image:
                continue
            if isinstance(part, InstalledProbe) and hosted.role is ProgramRole.SERVER:
                part.start()
                self._loop.wait_for(part.is_bound, _BIND_TIMEOUT_S, part.unbound)

    def _part(self, tool: PlanTool, hosted: ScheduledProgram, records: ToolRecords) -> Part:
        account, devices = records.of(hosted.host), self._devices
        watch = self._watch(tool, hosted)
        if tool.made is Made.NATIVE:
            address = address_of(self._plan.host(hosted.host), tool)
            local = hosted.program.sockets.local
            if local is not None and (bound := self._plan.host_with(local)) and bound.name != hosted.host:
                hosted, address = replace(hosted, host=bound.name), local  # another interface of the node
            group = hosted.program.sockets.group
            if KINDS[type(tool)].is_service and group is not None and group.is_multicast:
                self.early_joins.add(hosted.host, group, hosted.start_s)
            if watch is None:
                return BuiltinProbe(self._lab, hosted, address, account, devices)
            node = BuiltinNode(self._lab, hosted, address, account, devices)
            node.watch = watch
            return node
        with devices.enter_host(hosted.host):
            argv = scheduled_command_line(self._plan, tool, hosted)
        probe = InstalledProbe(self._lab, hosted, argv, account, devices)
        if isinstance(tool, PlanCorosync) or self._plan.host_at(hosted.host, hosted.start_s).image:
            probe.sandbox = partial(self._sandbox_of, hosted.host)
        return probe

    def _watch(self, tool: PlanTool, hosted: ScheduledProgram) -> AddressWatch | None:
        """Return the watch of a cluster node whose addresses a command or a program may change, or None."""
        plan, host = self._plan, self._plan.host(hosted.host)
        if not isinstance(tool, PlanCorosync) or hosted.role is not ProgramRole.CLIENT:
            return None
        if tool.made is Made.SYSTEM and (host.init or tool.configurations):
            return None  # the node's own files determine its addresses
        if not may_change_addresses(plan, host):
            return None
        watch = AddressWatch(replace(self._lab, plan=plan), tool, host.name, self._devices)
        return self._watches.setdefault((tool.number, host.name), watch)

    def _record(self, record: Record) -> None:
        """Emit a tool's record. Like corosync, check the addresses of a node that has lost its ring."""
        self._emit(record)
        if isinstance(record, ClusterLost) and (watch := self._watches.get((record.tool, record.host))):
            self._loop.call_at(self._loop.now(), watch.check_again)

    def start(self) -> None:
        """Schedule the start and stop of every program. Servers start first and stop last."""
        self._schedule(self._plan, self._parts)

    def follow_reset(self, plan: Plan, node: str, at_s: float) -> None:
        """Kill a node's programs, and schedule those that start from ``at_s`` on.

        The timeline of ``plan`` includes the reset or the boot of the node at that time.
        """
        self._plan = plan
        hosts = {host.name for host in plan.interfaces_of(node)}
        for hosted, part in self._parts:
            if hosted.host in hosts:
                part.kill()
        cancelled = {part for hosted, part in self._parts if hosted.host in hosts} & self._waiting
        self._waiting -= cancelled
        added = []
        for tool, records in zip(plan.tools, self._records, strict=True):
            programs = programs_of(plan, tool, plan.seed, installed=tool.made is Made.SYSTEM)
            later = [hosted for hosted in programs if hosted.host in hosts and hosted.start_s >= at_s]
            added += [(hosted, self._part(tool, hosted, records)) for hosted in later]
        self._parts = [entry for entry in self._parts if entry[1] not in cancelled] + added
        self._schedule(plan, added)

    def _schedule(self, plan: Plan, entries: list[tuple[ScheduledProgram, Part]]) -> None:
        order = list(ProgramRole)
        step_times = {action.at_s for action in plan.actions if action.kind in _BEFORE_STARTS}
        self._waiting.update(part for _, part in entries)
        for start_s in dict.fromkeys(hosted.start_s for hosted, _ in entries):
            parts = [(hosted, part) for hosted, part in entries if hosted.start_s == start_s]
            parts.sort(key=lambda entry: order.index(entry[0].role))
            due_s = self._clock.real(start_s) + (_AFTER_STEPS_S if start_s in step_times else 0.0)
            self._loop.call_at(due_s, partial(self._begin, [part for _, part in parts]))
            self._loop.call_at(due_s, partial(self.early_joins.release, start_s))
        outages, stops = find_outages(plan.actions), find_cluster_outages(plan.actions)
        for hosted, part in _in_stop_order(entries):
            is_stopped = not is_running(outages, hosted.host, hosted.stop_s)
            starts_s = [stop.until_s for stop in stops.get(hosted.host, ()) if stop.from_s == hosted.stop_s]
            if hosted.killed:
                self._loop.call_at(self._clock.real(hosted.stop_s) + _AFTER_STEPS_S / 2, part.kill)
            elif isinstance(part, InstalledProbe) and starts_s and not is_stopped:
                timeout_s = min(EXIT_TIMEOUT_S, max(starts_s) - hosted.stop_s - _EXIT_MARGIN_S)
                self._loop.call_at(self._clock.real(hosted.stop_s), partial(part.interrupt, timeout_s))
            elif is_stopped or (
                hosted.role is not ProgramRole.LISTENER and hosted.stop_s < self._plan.duration_s
            ):
                self._loop.call_at(self._clock.real(hosted.stop_s), part.interrupt)

    def follow(self, action: Action) -> None:
        """Apply a step to the installed programs of a host. Built-in programs follow their own schedule."""
        for (_, node), watch in self._watches.items():
            if action.kind in _ADDRESS_CHANGES and self._plan.host(action.target) in self._plan.interfaces_of(
                node
            ):
                self._loop.call_at(self._loop.now(), watch.check_again)
        if action.kind is ActionKind.RELOAD_COROSYNC:
            self._loop.call_at(self._loop.now() + _RELOAD_DELAY_S, partial(self._reload, action.target))
        elif action.files and self._plan.may_reload:
            for host in self._plan.interfaces_of(action.target):
                self._replace_files(host.name, action.at_s)
        elif action.kind in {ActionKind.PAUSE, ActionKind.RESUME}:
            for hosted, part in self._parts:
                if hosted.host == action.target and isinstance(part, InstalledProbe):
                    part.set_paused(paused=action.kind is ActionKind.PAUSE)

    def clusters_on(self, node: str) -> Iterator[tuple[PlanCorosync, HostToolRecorder]]:
        """Yield each installed cluster on any interface of a node, with the node's recorder."""
        for host in self._plan.interfaces_of(node):
            for cluster, account, _ in self._corosync_on(host.name):
                yield cluster, account

    def _replace_files(self, host: str, at_s: float) -> None:
        for cluster, _, node in self._corosync_on(host):
            if node is not None:
                files = node_files(self._plan, cluster, host, at_s)
                node.send({"files": files, "has_device": has_quorum_device(files[CONFIG_FILE])})

    def _reload(self, host: str) -> None:
        for _, account, node in self._corosync_on(host):
            if node is not None:
                node.send({"reload": True})
                continue
            for event in reject_request("corosync is not running"):
                account(event, self._clock.now())

    def _corosync_on(
        self, host: str
    ) -> Iterator[tuple[PlanCorosync, HostToolRecorder, InstalledProbe | None]]:
        """Yield each installed cluster of a host, with its recorder and its process if that is running."""
        for tool, records in zip(self._plan.tools, self._records, strict=True):
            if isinstance(tool, PlanCorosync) and tool.made is Made.SYSTEM and host in tool.hosts:
                account = records.of(host)
                parts = (part for hosted, part in self._parts if hosted.role is ProgramRole.CLIENT)
                installed = (part for part in parts if isinstance(part, InstalledProbe) and part.is_running)
                yield tool, account, next((part for part in installed if part.account is account), None)

    def _begin(self, parts: list[Part]) -> None:
        """Open the sockets of all given programs, and then start the programs.

        This order ensures that every socket is open before any program sends a datagram.
        """
        parts = [part for part in parts if part in self._waiting]
        self._waiting.difference_update(parts)
        # A built-in program needs its address. The application of a cluster waits for corosync itself.
        builtin = (entry for entry in self._parts if isinstance(entry[1], BuiltinProbe))
        nodes = {part: self._plan.host(hosted.host).owner for hosted, part in builtin}
        for part in parts:
            if isinstance(part, InstalledProbe) and (
                watch := self._watches.get((part.account.tool.number, part.account.host))
            ):
                watch.check(is_starting=True)
            self.when_booted(nodes.get(part, ""), part.open)
        for part in parts:
            self.when_booted(nodes.get(part, ""), part.start)

    def finish(self) -> None:
        """Stop the probe programs that are still running at the end of the scenario, and wait for their
        output.

        Programs that only listen, such as mcfirst, are given time to exit by themselves. Such programs have
        their own time limit, and print no summary if they are interrupted.
        """
        listeners = [part for hosted, part in self._parts if hosted.role is ProgramRole.LISTENER]
        self._loop.wait_until(lambda: _have_ended(listeners), self._loop.now() + _LISTENER_GRACE_S)
        for _, part in _in_stop_order(self._parts):
            part.end()
        parts = [part for _, part in self._parts]
        end_s = self._loop.now() + EXIT_TIMEOUT_S + _KILL_TIMEOUT_S
        self._loop.wait_until(lambda: _have_ended(parts), end_s)

    # --- reporting ----------------------------------------------------------------------------------------

    def flush(self) -> None:
        """Emit the records accumulated since the last call."""
        for records in self._records:
            records.flush()

    def report_drops(self) -> None:
        """Record the number of datagrams dropped since the last call because probe programs read them too
        late.
        """
        for hosted, part in self._parts:
            if lost := part.newly_dropped():
                self._emit(
                    HostDisturbance(at_s=self._clock.now(), what="socket", count=lost, host=hosted.host)
                )

    def close(self) -> None:
        """Close all sockets, and kill all processes."""
        for _, part in reversed(self._parts):
            part.close()
        self.early_joins.close()


def _in_stop_order(entries: list[tuple[ScheduledProgram, Part]]) -> list[tuple[ScheduledProgram, Part]]:
    order = list(ProgramRole)
    return sorted(entries, key=lambda entry: -order.index(entry[0].role))


def _have_ended(parts: Iterable[Part]) -> bool:
    return all(part.has_ended for part in parts)


# Join a cluster node's multicast group early, so that the kernel sends the report when the node starts.
#
# Linux sends the first report two or three clock ticks after a join, and time compression does not shorten
# this delay. At speed 100, the delay is one second of scenario time. A switch that floods unregistered groups
# would then let all nodes form one ring, even if the first report would partition the cluster in a real
# network.
#
# A separate socket therefore holds the membership from shortly before the node starts until the node has
# joined the group itself. The kernel reference-counts group memberships, so it sends a report only for the
# first join.


class _EarlyJoins(LabPart):
    """The temporary group memberships of cluster nodes that are about to start."""

    def __init__(self, lab: LabContext, devices: Devices) -> None:
        super().__init__(lab)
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
            # If this fails, the node's own join fails too, and the node reports the error.
            with self._devices.enter_host(host), suppress(OSError):
                sock = sockets.enter_context(socket.socket(FAMILIES[group.version], socket.SOCK_DGRAM))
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
