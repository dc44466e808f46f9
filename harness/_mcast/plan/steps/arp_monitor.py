"""Predict which member an active-backup bond uses, if it probes its targets with the ARP monitor.

The rules are those of bond_ab_arp_inspect, bond_ab_arp_probe and bond_rcv_validate in Linux 6.1, with the
defaults of ``arp_missed_max`` and ``arp_all_targets``. All monitors run together, because the probes of one
bond are a sign of life for the others. This module uses no I/O or clock.
"""

import math
from collections import deque
from collections.abc import Iterable, Sequence

from _mcast.scenario.sections.bonds import ArpValidate
from ..resolve.device_names import chassis_of
from ..topology.bonds import PlannedBond
from ..topology.network import PlannedNetwork
from ..types.impairment import FrameKind
from ..types.model import Action, Cast, End, PlanStream
from .frame_paths import FramePaths
from .mii_monitor import Failover, select_member

_MISSED_MAX = 2
"""The number of intervals that the active member may stay silent. A backup member gets one more."""
_SETTLING_INTERVALS = 2 * (_MISSED_MAX + 2)
"""The number of intervals without any change after which the monitors only repeat themselves."""
_VALIDATES_ACTIVE = frozenset({ArpValidate.ACTIVE, ArpValidate.ALL, ArpValidate.FILTER_ACTIVE})
_VALIDATES_BACKUP = frozenset({ArpValidate.BACKUP, ArpValidate.ALL, ArpValidate.FILTER_BACKUP})
_ONLY_ARP = frozenset({ArpValidate.FILTER, ArpValidate.FILTER_ACTIVE, ArpValidate.FILTER_BACKUP})


class ArpMonitor:
    """The ARP monitor of one bond. ``bond`` is the VLAN in which it sends its probes."""

    def __init__(self, bond: PlannedBond, targets: Sequence[str]) -> None:
        self.bond = bond
        self.targets = targets
        """The hosts that have the probed addresses."""
        self.has_unknown_target = len(targets) < len(set(bond.written.arp_ip_target))
        self.failovers: list[Failover] = []
        self.depends_on_traffic = False
        """Whether frames other than the probes could have kept a member up that has lost its targets."""
        self.usable = {link.a[1] for link in bond.links if link.up}
        self.active = select_member(bond.written, self.usable, None)
        self.candidate: str | None = None
        """The member that sends the probes while no member is active."""
        self.has_reply = True
        """Whether the active member has received a reply since it became active."""
        self.silent_for = dict.fromkeys(bond.written.interfaces, 0)
        """The number of intervals since each member last received a frame that counts."""
        self._active_for = _MISSED_MAX + 1
        self.next_s = 0.0

    def end_of(self, member: str) -> End:
        """Return the bond's end of a member link."""
        return End(device=self.bond.device.name, port=member)

    def validates(self, member: str) -> bool:
        """Return whether only the bond's own probes and their replies count on a member."""
        modes = _VALIDATES_ACTIVE if member in {self.active, self.candidate} else _VALIDATES_BACKUP
        return self.bond.written.arp_validate in modes

    def inspect(self, at_s: float, line: int) -> bool:
        """Start the next interval. Return whether a member has changed its state."""
        before = set(self.usable)
        self._active_for += 1
        for member in self.silent_for:
            self.silent_for[member] += 1
            silent_for = self.silent_for[member]
            if silent_for <= 1:
                self.usable.add(member)
            elif member == self.active:
                if min(silent_for, self._active_for) > _MISSED_MAX:
                    self.usable.discard(member)
            elif silent_for > _MISSED_MAX + 1:
                self.usable.discard(member)
        active = select_member(self.bond.written, self.usable, self.active)
        if active != self.active:
            self.failovers.append(Failover(at_s=at_s, active=active, line=line))
            self.active, self.has_reply, self._active_for = active, False, 0
        return self.usable != before

    def prober(self, paths: FramePaths) -> str | None:
        """Return the member that sends this interval's probes. Without an active one, they take turns."""
        if self.active is not None:
            self.candidate = None
            return self.active
        members = self.bond.written.interfaces
        after = members.index(self.candidate or members[0]) + 1
        in_turn = (*members[after:], *members[:after])
        self.candidate = next((member for member in in_turn if paths.is_up(self.end_of(member))), None)
        return self.candidate


class ArpMonitors:
    """Runs the ARP monitors of all active-backup bonds along a timeline."""

    def __init__(self, network: PlannedNetwork, streams: Iterable[PlanStream]) -> None:
        self._paths = FramePaths(network.hosts, network.links, network.impaired, network.bonds)
        self._streams = tuple(streams)
        self._hosts = network.hosts
        self.monitors: dict[str, ArpMonitor] = {}
        """The monitors, by the name that all VLANs of a bond share."""
        for bond in network.bonds:
            if not bond.written.arp_interval:
                continue
            targets = [host.name for host in network.hosts if host.address in bond.written.arp_ip_target]
            is_targets_vlan = not self._paths.connected_to(bond.device.name).isdisjoint(targets)
            if is_targets_vlan or bond.device.chassis not in self.monitors:
                self.monitors[bond.device.chassis] = ArpMonitor(bond, targets)

    def run(self, actions: Sequence[Action], end_s: float | None) -> None:
        """Record the failovers that the actions, which must be sorted by time, cause until ``end_s``."""
        monitors = list(self.monitors.values())
        longest = max(monitor.bond.written.arp_interval * len(monitor.silent_for) for monitor in monitors)
        settling_s = _SETTLING_INTERVALS * longest
        waiting = deque(actions)
        if end_s is None:
            end_s = (actions[-1].at_s if actions else 0.0) + settling_s
        changed_s, line = 0.0, 0
        while (monitor := min(monitors, key=lambda each: each.next_s)).next_s <= end_s:
            at_s, interval_s = monitor.next_s, monitor.bond.written.arp_interval
            # The phase is unknown. In the worst case, a probe is answered just before the fault.
            while waiting and waiting[0].at_s < at_s:
                action = waiting.popleft()
                if self._paths.follow(action):
                    changed_s, line = at_s, action.line
            if at_s > changed_s + settling_s:
                if not waiting:
                    return
                if waiting[0].at_s > at_s + interval_s:
                    monitor.next_s = round(math.floor(waiting[0].at_s / interval_s) * interval_s, 9)
                    continue
            if monitor.inspect(at_s, line):
                changed_s = at_s
                self._paths.set_active(monitor.bond.device.chassis, monitor.active)
            self._probe(monitor)
            self._receive_streams(monitor, at_s)
            monitor.next_s = round(at_s + interval_s, 9)

    def _probe(self, monitor: ArpMonitor) -> None:
        """Send the probes of a monitor, and credit the members that receive them or a reply."""
        prober = monitor.prober(self._paths)
        if prober is None:
            return
        reached = self._paths.flood(monitor.end_of(prober), FrameKind.ALL)
        for listener in self.monitors.values():
            for member in listener.silent_for:
                # A validating backup member accepts only its own bond's probes, and only if they succeed.
                is_valid = listener is monitor and monitor.active is not None and monitor.has_reply
                if listener.end_of(member) in reached and (is_valid or not listener.validates(member)):
                    listener.silent_for[member] = 0
        if self._is_answered(monitor, prober, reached):
            monitor.silent_for[prober] = 0
            monitor.has_reply = True
        elif not monitor.validates(prober):
            own = monitor.end_of(prober)
            monitor.depends_on_traffic |= any(own in self._paths.sent_by(host.name) for host in self._hosts)

    def _is_answered(self, monitor: ArpMonitor, prober: str, reached: frozenset[End]) -> bool:
        own = monitor.end_of(prober)
        for target in monitor.targets:
            is_asked = End(device=target, port="eth0") in reached
            if is_asked and own in self._paths.sent_by(target, FrameKind.UNICAST):
                return True
        # A target that the scenario lacks is assumed to answer on the member's own switch.
        return monitor.has_unknown_target and self._paths.is_two_way(own)

    def _receive_streams(self, monitor: ArpMonitor, at_s: float) -> None:
        """Credit the active member if it receives a stream whose gaps are shorter than its timeout."""
        active, written = monitor.active, monitor.bond.written
        if active is None or monitor.silent_for[active] == 0:
            return
        if monitor.validates(active) or written.arp_validate in _ONLY_ARP:
            return
        owner = monitor.bond.host
        behind = {
            host.name for host in self._hosts if chassis_of(owner) in {host.name, chassis_of(host.switch)}
        }
        for stream in self._streams:
            is_steady = stream.period_s <= _MISSED_MAX * written.arp_interval
            if is_steady and stream.start_s <= at_s < stream.stop_s and behind.intersection(stream.receivers):
                kind = FrameKind.UNICAST if stream.cast is Cast.UNICAST else FrameKind.MULTICAST
                senders = (sender for sender in stream.senders if sender not in behind)
                if any(monitor.end_of(active) in self._paths.sent_by(sender, kind) for sender in senders):
                    monitor.silent_for[active] = 0
