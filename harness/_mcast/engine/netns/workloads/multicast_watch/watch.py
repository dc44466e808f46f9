"""Decide when to record the flows, sockets and filters of the hosts that run user programs.

A ring buffer collects each host's packets without waking the lab. The sockets are sampled when they may
have changed. Listing a firewall needs a process, so the filters are read only on request and at the end.
"""

import socket
import time
from collections.abc import Callable
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass, replace

from _mcast.analysis.observations.model import Record
from _mcast.analysis.observations.multicast import FiltersSeen, SocketsSeen
from _mcast.analysis.observations.program_records import ProgramExited, ProgramStarted
from _mcast.engine.common.base import Emit
from _mcast.engine.common.guest import is_guest_kernel
from _mcast.engine.netns.linux.drop_log import read_drops, subscribe_to_drops
from _mcast.engine.netns.linux.namespaces import Enter
from _mcast.engine.netns.linux.netlink import (
    NETLINK_NETFILTER,
    NetlinkSocket,
    NotificationsLostError,
    RefusedError,
)
from _mcast.engine.netns.linux.sockets import snmp_counter
from _mcast.engine.netns.recording.clock import Clock
from _mcast.errors import LabError
from _mcast.net.sockets.bpf import DATA_TO_GROUPS, OUTGOING_CONTROL_FRAMES
from _mcast.net.sockets.loop import Alarm, Loop
from _mcast.net.sockets.packet import Tap
from _mcast.net.sockets.packet_ring import PacketRing
from _mcast.net.wire import ethernet
from _mcast.plan.types.model import Action, Cast, ExpectProgram, Plan
from .filters import concerns_ip_tables, find_unroutable, list_legacy_rules, list_nftables_rules
from .flows import FlowCounter
from .sockets import SocketTables

_NFNLGRP_NFTABLES = 7
_RULES_PORT, _DROPS_PORT = 0x7F000001, 0x7F000002
"""Netlink port IDs above all process IDs. Random IDs would change the random timers of a seeded lab."""
_GROUP_MACS = (b"\x01\x00\x5e", b"\x33\x33")
_FIRST_SAMPLE_S = 0.25
_SAMPLE_BACKOFF = 4
"""The factor by which the interval between samples grows after the start of a program."""
_MIN_SAMPLE_GAP_S = 0.02


class MulticastWatch:
    """Observes the hosts of one lab. It does nothing until a host is added."""

    def __init__(self, loop: Loop, clock: Clock, emit: Emit, enter: Enter) -> None:
        self.is_paused: Callable[[str], bool] = lambda _: False
        """Returns whether a program on a host has been paused deliberately."""
        self._lab = _LabAccess(
            loop=loop,
            clock=clock,
            emit=emit,
            enter=enter,
            is_paused=lambda host: self.is_paused(host),  # noqa: PLW0108  the attribute is replaced later
            offset_ns=time.monotonic_ns() - time.time_ns(),
        )
        self._hosts: dict[str, _HostWatch] = {}

    def add(self, host: str) -> None:
        """Observe a host from now on."""
        if host not in self._hosts:
            self._hosts[host] = _HostWatch(host, self._lab)

    def add_planned_hosts(self, plan: Plan) -> None:
        """Observe the hosts that boot or have programs, and the hosts whose streams a program may get."""
        names = [*plan.booted_nodes, *(program.host for program in plan.programs)]
        for stream in plan.streams:
            if plan.programs and stream.cast is Cast.MULTICAST:
                names += stream.senders
        for name in names:
            self.add(plan.host(name).owner)

    def record_at_deadlines(self, plan: Plan) -> None:
        """Record the state whenever the window of an expectation about a program ends."""
        record = self.record_all if is_guest_kernel() else self.record  # a process delays a real-time lab
        for deadline_s in {each.until_s for each in plan.expectations if isinstance(each, ExpectProgram)}:
            self._lab.loop.call_at(self._lab.clock.real(deadline_s), record)

    def prepare_step(self, action: Action) -> None:
        """Record the state of a host before a step changes it."""
        if action.target in self._hosts:
            self.record(action.target)

    def renew(self, host: str) -> None:
        """Follow an observed host into the new namespace in which it boots."""
        if (old := self._hosts.pop(host, None)) is not None:
            old.record_flows()
            old.close()
            self._hosts[host] = _HostWatch(host, self._lab, missed=old.flows.missed)

    def emit(self, record: Record) -> None:
        """Emit a record of a program, and sample its host if the program has started or exited."""
        self._lab.emit(record)
        if isinstance(record, ProgramStarted | ProgramExited) and record.host in self._hosts:
            self._hosts[record.host].follow_program()

    def record(self, host: str = "") -> None:
        """Record the flows and sockets of one host, or of all hosts."""
        for name, watch in self._hosts.items():
            if host in {"", name}:
                watch.record_flows()

    def record_all(self) -> None:
        """Record everything that an explanation needs."""
        self.record()
        for watch in self._hosts.values():
            with suppress(LabError):  # without the tools, the host's filters remain unknown
                watch.record_filters()

    def close(self) -> None:
        """Stop observing all hosts."""
        while self._hosts:
            self._hosts.popitem()[1].close()


@dataclass(frozen=True, slots=True, kw_only=True)
class _LabAccess:
    loop: Loop
    clock: Clock
    emit: Emit
    enter: Enter
    is_paused: Callable[[str], bool]
    offset_ns: int
    """The difference between the monotonic clock and the timestamps of packets."""

    def to_scenario(self, at_ns: int) -> float:
        """Convert the timestamp of a packet. The result is never in the future, even if the date was set."""
        return self.clock.scenario(min((at_ns + self.offset_ns) / 1e9, self.loop.now()))


class _HostWatch:
    """Observes one network namespace."""

    def __init__(self, host: str, lab: _LabAccess, missed: int = 0) -> None:
        self._host = host
        self._lab = lab
        self.flows = FlowCounter(host, self._name_interface, lab.to_scenario, lab.emit)
        self.flows.missed = missed
        self._state: SocketsSeen | None = None
        self._sampled_s = self._rules_changed_s = self._programs_changed_s = lab.clock.now()
        self._rules: list[tuple[str, str]] | None = None
        self._alarm = Alarm(lab.loop, self._sample_again)
        self._is_closed = self._lacks_drop_log = False
        with lab.enter(host), ExitStack() as stack:
            self._tables = stack.enter_context(closing(SocketTables()))
            self._ring = stack.enter_context(closing(PacketRing(DATA_TO_GROUPS)))
            self._reports = stack.enter_context(closing(Tap(program=OUTGOING_CONTROL_FRAMES, outgoing=True)))
            self._rule_changes = stack.enter_context(NetlinkSocket(NETLINK_NETFILTER, port=_RULES_PORT))
            self._rule_changes.subscribe(_NFNLGRP_NFTABLES)
            self._drops = stack.enter_context(NetlinkSocket(NETLINK_NETFILTER, port=_DROPS_PORT))
            try:
                subscribe_to_drops(self._drops)
            except RefusedError:
                self._lacks_drop_log = True
            for descriptor, callback in (
                (self._drops.fileno(), self._count_packets),
                (self._ring.fileno(), self._count_packets),
                (self._reports.fileno(), self._follow_reports),
                (self._rule_changes.fileno(), self._follow_rules),
            ):
                lab.loop.watch(descriptor, callback)
                stack.callback(lab.loop.unwatch, descriptor)
            self._stack = stack.pop_all()

    def follow_program(self) -> None:
        """Sample the sockets now and at growing intervals, because a program has started or exited."""
        self._programs_changed_s = self._lab.clock.now()
        self._sample_again(self._lab.loop.now())

    def record_flows(self) -> None:
        """Record the datagrams so far, and the sockets."""
        self._count_packets()
        self.flows.missed += self._ring.drops()
        self.flows.flush()
        self._sample()

    def record_filters(self) -> None:
        """Record the packet filters. Raises LabError if they cannot be listed."""
        self._follow_rules()
        with self._lab.enter(self._host):
            if self._rules is None:
                self._rules = list(list_nftables_rules())
            legacy = list(list_legacy_rules())
            rules = [*legacy, *self._rules]
            record = FiltersSeen(
                at_s=self._lab.clock.now(),
                host=self._host,
                # The legacy iptables does not announce its changes.
                since_s=max(self._rules_changed_s, self._programs_changed_s if legacy else 0.0),
                tools=tuple(tool for tool, _ in rules),
                rules=tuple(text for _, text in rules),
                unroutable=tuple(find_unroutable(self.flows.sources())),
                discards=snmp_counter("Ip", "OutDiscards") if rules else 0,
                fragmented=snmp_counter("Ip", "FragOKs"),
                fragments=snmp_counter("Ip", "FragCreates"),
            )
        self._lab.emit(record)

    def close(self) -> None:
        """Close the sockets and files."""
        self._is_closed = True
        self._stack.close()

    def _count_packets(self) -> None:
        for packet in self._ring.packets():
            self.flows.add(*packet)
        try:
            for index, frame in read_drops(self._drops):
                if frame.startswith(_GROUP_MACS):
                    self.flows.add(time.time_ns(), index, True, frame[ethernet.HEADER.size :])
        except NotificationsLostError:
            self.flows.missed += 1

    def _follow_reports(self) -> None:
        """Sample the sockets soon, because a membership report may mean that they have changed."""
        if list(self._reports.frames()):
            earliest_s = self._lab.clock.real(self._sampled_s) + _MIN_SAMPLE_GAP_S
            self._alarm.set(max(self._lab.loop.now(), earliest_s))

    def _follow_rules(self) -> None:
        with suppress(NotificationsLostError):
            if not any(map(concerns_ip_tables, self._rule_changes.receive())):
                return
        self._rules, self._rules_changed_s = None, self._lab.clock.now()

    def _sample_again(self, now_s: float) -> None:
        if not self._is_closed:
            self._sample()
            age_s = self._sampled_s - self._programs_changed_s
            self._alarm.set(now_s + _FIRST_SAMPLE_S + _SAMPLE_BACKOFF * age_s)

    def _sample(self) -> None:
        previous_s, self._sampled_s = self._sampled_s, self._lab.clock.now()
        is_paused = self._lab.is_paused(self._host)
        state = replace(
            self._tables.read(self._host),
            paused=is_paused,
            missed=self.flows.missed,
            lacks_drop_log=self._lacks_drop_log,
        )
        if state != self._state:
            self._state = state
            self._lab.emit(replace(state, at_s=self._sampled_s, previous_s=previous_s))

    def _name_interface(self, index: int) -> str:
        with suppress(OSError), self._lab.enter(self._host):
            return socket.if_indextoname(index)
        return f"if{index}"  # the interface has been deleted
