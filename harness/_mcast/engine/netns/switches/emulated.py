"""An emulated vendor switch: snooping state machines controlling a kernel bridge through nftables.

The design mirrors a hardware switch. A capture socket receives every IGMP frame that arrives on a port, while
the data plane drops the frame. The state machine processes the frames, and the table changes for each batch
of frames are written to the data plane in one transaction. Relayed and generated frames are then sent on the
ports. A switch without an MLD state machine forwards MLD like any other IPv6 traffic. The state machines run
in real time, with their timers scaled by the lab's speed.
"""

from collections.abc import Iterable
from contextlib import suppress
from functools import partial

from _mcast.analysis.observations.model import PimSeen
from _mcast.engine.common.base import Emit
from _mcast.engine.common.snooping_driver import SnoopingDriver
from _mcast.net.protocols.dialect import Dialect, is_report_or_leave
from _mcast.net.protocols.effects import Send, SourceFilter, TableChange
from _mcast.net.protocols.membership import Entry
from _mcast.net.protocols.storm_control import PortLimit
from _mcast.net.sockets.bpf import CONTROL_FRAMES
from _mcast.net.sockets.loop import Alarm, Loop
from _mcast.net.sockets.packet import Tap
from _mcast.net.wire import pim
from _mcast.net.wire.malformed import Malformed
from _mcast.plan.types.model import PlanSwitch
from ..linux.namespaces import inside
from ..recording.clock import Clock
from ..recording.journal import LabJournal
from .data_plane import DataPlane
from .mac_table import flush_switch_ports


class EmulatedSwitch(SnoopingDriver):
    """Drives the snooping state machines of one switch between ``start`` and ``close``."""

    def __init__(self, switch: PlanSwitch, namespace: int, loop: Loop, clock: Clock, emit: Emit) -> None:
        self._lab_journal = LabJournal(switch.name, clock, emit)
        super().__init__(switch, self._lab_journal, Alarm(loop, self._wake), speed=clock.speed)
        self._ports = frozenset(port.name for port in switch.ports)
        self._loop, self._clock, self._emit = loop, clock, emit
        self._pim_sources: set[str] = set()
        self._flush_macs = partial(flush_switch_ports, namespace, switch.ports)
        self._data_plane = DataPlane(namespace)
        self._members: dict[Entry, SourceFilter | None] = {}
        self._routers: dict[tuple[Dialect, str], bool] = {}
        self._modes: dict[Dialect, None] = {}
        """The protocols whose forwarding rules have changed since the last data plane update."""
        self._started_s = 0.0
        self._latest_s = 0.0
        """The most recent timestamp that was passed to the switch's snooping state machines."""
        # Install the trap before any switch starts sending, or this switch would flood their messages.
        self._data_plane.install(tuple(self._planes))
        with inside(namespace):
            self._tap = Tap(program=CONTROL_FRAMES)

    def start(self) -> None:
        """Start the control plane."""
        self._started_s = self._loop.now()
        super().start()
        self._loop.watch(self._tap.fileno(), self._read)

    def topology_changed(self) -> None:
        """Flush the MAC addresses, and let the state machines handle a topology change."""
        self._flush_macs()
        super().topology_changed()

    # --- backend hooks ------------------------------------------------------------------------------------

    def _now(self) -> float:
        return self._loop.now()

    def _catch_up(self) -> float:
        self._read()
        self._latest_s = max(self._latest_s, self._loop.now())
        return self._latest_s

    def _not_before_latest(self, at_s: float) -> float:
        self._latest_s = max(self._latest_s, at_s)
        return self._latest_s

    def _wake(self, due_s: float) -> None:
        self._latest_s = max(self._latest_s, due_s)
        self._finish(self._tick(due_s))

    def _read(self) -> None:
        sends: list[Send] = []
        for frame in self._tap.frames():
            if frame.port not in self._ports:
                continue  # untrapped frames appear again on the bridge interface
            if frame.at_s < self._started_s and is_report_or_leave(frame.data):
                continue  # sent by a host's stack before it was emulated or muted
            # Process the timers that expired before the frame arrived, however late it is read. If a later
            # timer has already fired, use that time for the frame to keep the records in order.
            at_s = self._not_before_latest(frame.at_s)
            sends += self._tick(at_s)
            sends += self._receive(frame.port, frame.data, at_s)
            if pim.carries_pim(frame.data):
                self._record_hello(frame.data, at_s)
        self._finish(sends)

    def _record_hello(self, frame: bytes, at_s: float) -> None:
        with suppress(Malformed):
            hello = pim.parse_hello(frame)
            if hello is not None and (source := str(hello.source)) not in self._pim_sources:
                self._pim_sources.add(source)
                self._emit(PimSeen(at_s=self._clock.scenario(at_s), switch=self.name, source=source))

    def _before_change(self, dialect: Dialect, change: TableChange | None) -> None:
        if change is None:
            self._modes[dialect] = None
        elif change.group is None:
            self._routers[dialect, change.port] = change.present
        else:
            self._members[change.group, change.port] = change.filter if change.present else None

    def _control_storms(self, limits: tuple[PortLimit, ...]) -> None:
        self._data_plane.control_storms(limits, speed=self._speed)

    def _send(self, sends: Iterable[Send]) -> None:
        """Apply pending changes to the data plane, and then send the given frames.

        All table changes are applied in one transaction.
        """
        for dialect in self._modes:
            tables = self._planes[dialect].tables
            self._data_plane.set_mode(
                dialect,
                snooping=tables.snooping,
                unregistered=tables.unregistered,
                settings=tables.settings,
            )
        self._modes.clear()
        if self._members or self._routers:
            self._data_plane.apply(self._members, self._routers)
            self._members.clear()
            self._routers.clear()
        for send in sends:
            self._tap.send(send.port, send.frame)

    # --- teardown -----------------------------------------------------------------------------------------

    def report_drops(self) -> None:
        """Record the number of IGMP and MLD frames that the switch's capture socket dropped since the last
        call.
        """
        self._lab_journal.report_drops(self._tap)

    def close(self) -> None:
        """Close the switch's capture socket and the netlink socket of its data plane.

        The remaining resources are removed together with the network namespace.
        """
        self._loop.unwatch_and_close(self._tap)
        self._data_plane.close()
