"""Operate one live port: follow its carriers and LACP states, and apply the forward delay.

A port is up while at least one member is usable. A Linux bond would also use a member that has no LACP
partner, but a switch suspends such a member, so it does not count here.
"""

from collections.abc import Iterable, Mapping, Sequence

from _mcast.analysis.observations.model import PortState
from _mcast.net.protocols.link_aggregation import LACP_TICK_S
from _mcast.net.sockets.loop import Alarm
from _mcast.plan.resolve.reachability import adjacency_lists, breadth_first_search
from _mcast.plan.types.live_ports import LivePort, PortStatus
from ..lab_part import LabContext, LabPart
from ..links.live_fabric import LiveFabric
from ..links.wiring import End
from .drivers import SwitchDriver
from .kernel_bonds import IDLE_POLL_S

_WHOLE_PORT = ""


class PortMonitor(LabPart):
    """Connects and disconnects the VLANs of one live port, and records its state."""

    def __init__(
        self, lab: LabContext, port: LivePort, fabric: LiveFabric, switches: Mapping[str, SwitchDriver]
    ) -> None:
        super().__init__(lab)
        self.port = port
        self._fabric = fabric
        self._switches = switches
        self._recorded: dict[str, PortStatus] = {}
        """The last recorded state of the whole port, of each member, and of each VLAN that blocked alone."""
        self._connected: list[End] = []
        """The VLANs that forward."""
        self._blocked_until_s: dict[End, float] = {}
        """The time at which each VLAN that is listening or learning starts to forward."""
        self._restarted: set[str] = set()
        self._is_closed = False
        self._alarm = Alarm(lab.loop, lambda _: self.update())

    def is_negotiating(self) -> bool:
        """Return whether any member has a carrier but is not in use."""
        return not {PortStatus.FORWARDING, PortStatus.DOWN}.issuperset(self._fabric.member_states(self.port))

    def is_blocking(self) -> bool:
        """Return whether any VLAN is waiting for the end of its forward delay."""
        return bool(self._blocked_until_s)

    def start(self) -> None:
        """Connect a port that is up before the switches start, without any forward delay."""
        is_up = self._read_members()
        if is_up:
            self._connected = self._vlans()
            self._fabric.set_vlans(self._connected, up=True)
        self._record(_WHOLE_PORT, PortStatus.FORWARDING if is_up else PortStatus.DOWN)

    def change(self, port: LivePort) -> None:
        """Apply new settings, and disconnect the VLANs that the port has lost. ``update`` does the rest."""
        if port.name != self.port.name:
            self._recorded.clear()
        self.port = port
        vlans = self._vlans()
        self._disconnect([end for end in (*self._connected, *self._blocked_until_s) if end not in vlans])

    def restart(self, adapter: str) -> None:
        """Handle an adapter's restart, which is too short to observe. The last one restarts the port."""
        self._restarted.add(adapter)
        if self._restarted.issuperset(member.host for member in self.port.members):
            self._restarted.clear()
            self._disconnect(self._vlans())
            self._interrupt_lacp()
            self.update()

    def _interrupt_lacp(self) -> None:
        """Keep the adapters of an LACP bond down until its link monitor has noticed the restart."""
        adapters = [member.host for member in self.port.members]
        if interval_s := max(map(self._fabric.lacp_monitor_s, adapters)):
            self._set_adapters(adapters, up=False)
            due_s = self._loop.now() + interval_s + LACP_TICK_S
            self._loop.call_at(due_s, lambda: self._set_adapters(adapters, up=True))

    def _set_adapters(self, adapters: Iterable[str], *, up: bool) -> None:
        for adapter in adapters:
            self._fabric.set_host_link(adapter, up=up)

    def remove(self) -> None:
        """Disconnect a port that no longer exists, and stop monitoring it."""
        self._record(_WHOLE_PORT, PortStatus.DOWN)
        self._disconnect(self._vlans())
        self.close()

    def close(self) -> None:
        """Stop monitoring."""
        self._is_closed = True

    def update(self) -> None:
        """Bring the VLANs in line with the current state of the members."""
        if self._is_closed:
            return
        if self._read_members():
            self._start_vlans()
        else:
            self._record(_WHOLE_PORT, PortStatus.DOWN)
            self._disconnect(self._vlans())

    def _vlans(self) -> list[End]:
        return [(vlan.switch, vlan.port) for vlan in self.port.vlans]

    def _read_members(self) -> bool:
        """Record the states of the members, and return whether any member is usable."""
        states = self._fabric.member_states(self.port)
        if self.port.needs_bond:
            for member, state in zip(self.port.members, states, strict=True):
                self._record(member.host, state)
        if PortStatus.NEGOTIATING in states:
            self._alarm.set(self._loop.now() + LACP_TICK_S)
        elif self.port.runs_lacp:
            self._alarm.set(self._loop.now() + IDLE_POLL_S)
        return PortStatus.FORWARDING in states

    def _start_vlans(self) -> None:
        """Start the forward delay of each VLAN that is down, and connect the VLANs that are due."""
        now_s = self._loop.now()
        delay_s = self.port.forward_delay_s / self._clock.speed
        learning = list(self._blocked_until_s)
        for end in self._vlans():
            if end not in self._connected:
                self._blocked_until_s.setdefault(end, now_s + delay_s)
        due = [end for end, until_s in self._blocked_until_s.items() if until_s <= now_s]
        for end in due:
            del self._blocked_until_s[end]
        self._connected += due
        self._record_vlans()
        self._alarm.set(min(self._blocked_until_s.values(), default=None))
        self._set_vlans(due, up=True)
        self._announce_topology_change(end for end in due if end in learning)

    def _record_vlans(self) -> None:
        """Record the state of a port that is up, and of each VLAN that blocks while others forward."""
        is_blocked = bool(self._blocked_until_s) and not self._connected
        self._record(_WHOLE_PORT, PortStatus.BLOCKING if is_blocked else PortStatus.FORWARDING)
        for end in self._vlans():
            if end in self._blocked_until_s and not is_blocked:
                self._record(end[0], PortStatus.BLOCKING)
            elif end in self._connected and end[0] in self._recorded:
                self._record(end[0], PortStatus.FORWARDING)

    def _disconnect(self, ends: Sequence[End]) -> None:
        for end in ends:
            self._blocked_until_s.pop(end, None)
        connected = [end for end in ends if end in self._connected]
        self._connected = [end for end in self._connected if end not in ends]
        self._set_vlans(connected, up=False)

    def _set_vlans(self, ends: Sequence[End], *, up: bool) -> None:
        self._fabric.set_vlans(ends, up=up)
        for switch, port in ends:
            self._switches[switch].port_changed(port, up=up)

    def _announce_topology_change(self, ends: Iterable[End]) -> None:
        """Notify the switches of each VLAN in which a port that is not an edge port has begun to forward."""
        for start, _ in ends:
            links = [link for link in self._plan.links if self._fabric.is_up(*link.a)]
            neighbours = adjacency_lists((link.a[0], link.b[0]) for link in links)
            for switch in breadth_first_search(start, neighbours.__getitem__):
                self._switches[switch].topology_changed()

    def _record(self, part: str, state: PortStatus) -> None:
        if self._recorded.get(part) is not state:
            self._recorded[part] = state
            self._emit(PortState(at_s=self._clock.now(), port=self.port.name, state=state.value, member=part))
