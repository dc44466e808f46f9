"""A native Open vSwitch with its own snooping, configured through OVSDB and monitored by polling.

The tables come from ``ovs-appctl mdb/show``, which is run each time the daemon's clock is advanced and after
every IGMP message. A port that the output lists with the group name ``querier`` is a router port. The
daemon's clock is advanced to match the lab's speed, so entries age in scenario seconds, accurate to about one
second plus one polling interval. Open vSwitch has no querier and takes no part in the querier election. The
records show the querier that the other devices have elected, which is inferred from the observed queries.
"""

import re
from dataclasses import replace
from ipaddress import ip_address

from _mcast.engine.common.base import Emit
from _mcast.errors import HostRefusedError
from _mcast.net.protocols.causes import CauseKind, TableChangeCause
from _mcast.net.protocols.dialect import Dialect, never_pruned, read
from _mcast.net.protocols.effects import Effect, ForwardingMode, SnoopingTable, TableChange, Unregistered
from _mcast.net.protocols.election import Election
from _mcast.net.protocols.intents import received_entry
from _mcast.net.protocols.snooping_config import RelayTo, SnoopingConfig, TopologyChange
from _mcast.net.sockets.bpf import CONTROL_FRAMES
from _mcast.net.sockets.loop import Loop
from _mcast.net.sockets.packet import Tap
from _mcast.net.wire import membership
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import PlanSwitch
from _mcast.plan.types.native_tree import NativeTree
from ..links.wiring import BRIDGE
from ..linux.namespaces import inside
from ..linux.sockets import frames_received
from ..recording.clock import Clock
from ..recording.journal import LabJournal
from .vswitchd import LIMIT_S, VERSION_HINT, BridgeSettings, Vswitchd

CLOCK_STEP_S = 0.01
"""The interval for advancing the daemon's clock and reading its tables, in real seconds."""
POLL_INTERVAL_S = 0.1
"""The interval, in seconds, for polling the Open vSwitch tables when the lab runs in real time.

At that speed, the daemon's clock needs no adjustment.
"""
DEFAULT_TABLE_SIZE = 2048
_ROUTERS = "querier"
"""The text that mdb/show prints instead of a group for a router port."""
_ROUNDS = 8
_PACKETS_RECEIVED = re.compile(r"packets received: *(\d+)")
"""Matches the per-thread packet counts in the output of dpif-netdev/pmd-stats-show."""
_READ = TableChangeCause(kind=CauseKind.READ_FROM_OPEN_VSWITCH)
_CONFIGURED = TableChangeCause(kind=CauseKind.CONFIGURED)


def bridge_settings(
    switch: PlanSwitch, behaviour: SnoopingConfig, tree: NativeTree | None = None
) -> BridgeSettings:
    """Convert snooping settings to the Open vSwitch database columns described in ovs-vswitchd.conf.db(5).

    Open vSwitch can represent a static router port only as a port that receives all multicast and all
    reports.
    """
    strict = behaviour.unregistered is not Unregistered.FLOOD
    ports: dict[str, dict[str, str]] = {}
    for port in switch.ports:
        static = port.name in behaviour.static_router_ports
        reports = static or behaviour.relay_reports_to is RelayTo.ALL
        ports[port.name] = {
            "mcast-snooping-flood": _boolean(static),
            "mcast-snooping-flood-reports": _boolean(reports),
        }
    settings = BridgeSettings(
        snooping=behaviour.snooping,
        other_config={
            "mcast-snooping-aging-time": str(round(behaviour.membership_interval_s)),
            "mcast-snooping-table-size": str(behaviour.most_groups or DEFAULT_TABLE_SIZE),
            "mcast-snooping-disable-flood-unregistered": _boolean(strict),
        },
        ports=ports,
    )
    return settings if tree is None else _with_tree(settings, switch, tree)


def _with_tree(settings: BridgeSettings, switch: PlanSwitch, tree: NativeTree) -> BridgeSettings:
    protocol = "rstp" if tree.is_rapid else "stp"
    timers = {
        "hwaddr": switch.mac,
        f"{protocol}-priority": str(tree.priority),
        f"{protocol}-forward-delay": str(round(tree.forward_delay_s)),
        f"{protocol}-max-age": str(round(tree.max_age_s)),
    }
    ports = {}
    for port in switch.ports:
        own = {f"{protocol}-port-num": str(port.number)}
        if tree.is_rapid:
            own["rstp-port-admin-edge"] = _boolean(port.name in tree.edge_ports)
            own["rstp-port-auto-edge"] = _boolean(tree.auto_edge)
        ports[port.name] = {**settings.ports[port.name], **own}
    other_config = {**settings.other_config, **timers}
    return replace(settings, other_config=other_config, ports=ports, tree_protocol=protocol)


def parse_groups(shown: str) -> tuple[tuple[int, Address | None], ...]:
    """Parse the output of mdb/show into (port number, group) pairs. The group is None for a router port.

    The columns are port, VLAN, protocol (since 3.2), GROUP and Age. Groups that are never pruned are omitted.
    The daemon's order is arbitrary, so the result is sorted by group and port.
    """
    found: list[tuple[int, Address | None]] = []
    for line in shown.splitlines()[1:]:
        words = line.split()
        group = None if words[-2] == _ROUTERS else ip_address(words[-2])
        if group is None or not never_pruned(group):
            found.append((int(words[0]), group))
    return tuple(sorted(found, key=lambda line: (str(line[1] or ""), line[0])))


class OpenVSwitch:
    """Configures and monitors one Open vSwitch. Its daemons must be brought up before ``start``."""

    def __init__(
        self,
        switch: PlanSwitch,
        namespace: int,
        loop: Loop,
        clock: Clock,
        emit: Emit,
        tree: NativeTree | None = None,
    ) -> None:
        self.name = switch.name
        self._tree = tree
        self._switch = switch
        self._behaviour = switch.behaviour[Dialect.IGMP]
        self._dialects = tuple(switch.behaviour)
        self._loop = loop
        self._clock = clock
        self._journal = LabJournal(switch.name, clock, emit)
        self._ports = {port.number: port.name for port in switch.ports}
        self.vswitchd = Vswitchd(switch.name, namespace, [(port.name, port.number) for port in switch.ports])
        self._known: dict[tuple[str, Address | None], None] = {}
        self._elections = {
            dialect: Election(
                interval_s=self._behaviour.other_querier_interval_s / clock.speed, zero_address_wins=False
            )
            for dialect in self._dialects
        }
        self._asked: dict[int, tuple[str, float]] = {}
        """The unanswered requests to the Open vSwitch daemon, keyed by request ID.

        Each value contains the method and the time at which the request was sent.
        """
        self._turned_s = 0.0
        self._same_until_s = 0.0
        """The time until which the Open vSwitch tables are assumed to be unchanged and need not be polled.

        At speed 1, the tables of an idle switch change only at whole seconds of the monotonic clock.
        """
        self._closed = False
        self._namespace = namespace
        self._missed = 0
        """The number of frames missed by the Open vSwitch daemon that are already accounted for and need not
        be reported.

        The initial value is the number of frames that arrived before the daemon started.
        """
        with inside(namespace):
            self._tap = Tap(program=CONTROL_FRAMES)

    def settings(self) -> BridgeSettings:
        """Return the switch's initial settings."""
        return bridge_settings(self._switch, self._behaviour, self._tree)

    def start(self) -> None:
        """Start advancing the Open vSwitch daemon's clock at the lab's speed, and start monitoring its
        tables.
        """
        self._turned_s = self._loop.now()
        self._missed = self._unread_frames()
        self._loop.watch(self.vswitchd.control.fileno(), self._read_answers)
        self._loop.watch(self._tap.fileno(), self._read_frames)
        self._note_mode()
        self._note_static_ports((), self._behaviour)
        self._advance_clock()

    def has_member(self, group: Address, port: str) -> bool:
        """Return whether the membership table lists a port for a group."""
        return (port, group) in self._known

    def knows(self, group: Address, port: str, sources: tuple[Address, ...] = ()) -> bool:  # noqa: ARG002
        """Return whether a switch port is ready to receive a group.

        A port is ready if it is a member of the group or a router port, which receives all groups and learns
        no members. No membership is required if snooping is off or the group is always flooded. ``sources``
        is ignored.
        """
        if not self._behaviour.snooping or never_pruned(group):
            return True
        return (port, group) in self._known or (port, None) in self._known

    def configure(self, behaviour: SnoopingConfig) -> None:
        """Apply new settings, as ``ovs-vsctl set`` would. The IGMP settings also apply to MLD."""
        if behaviour.dialect is Dialect.MLD:
            return
        # Finish all outstanding requests first. With snooping off, mdb/show is never answered and blocks all
        # later requests.
        self.vswitchd.control.call("version", limit_s=LIMIT_S)
        self._read_answers()
        before, self._behaviour = self._behaviour, behaviour
        self.vswitchd.configure(bridge_settings(self._switch, behaviour, self._tree))
        self._note_static_ports(_static_ports(before), behaviour)
        self._note_mode()
        if not behaviour.snooping:
            cause = TableChangeCause(kind=CauseKind.SNOOPING_SWITCHED_OFF)
            self._follow({}, cause)
            self._forget_queriers(cause)
        self.request_tables()

    def port_changed(self, port: str, *, up: bool) -> None:
        """Force a table refresh on the next poll. The daemon detects the port change itself."""
        del port, up
        self._same_until_s = 0.0

    def topology_changed(self) -> None:
        """Flush the learned groups and router ports, as the daemon does after an STP topology change.

        The daemon needs the request because it does not take part in the scenario's spanning tree.
        """
        self._ask("fdb/flush", BRIDGE)
        if self._behaviour.snooping and self._behaviour.on_topology_change is TopologyChange.FLUSH:
            self._ask("mdb/flush", BRIDGE)
            self.request_tables()

    def keep_reports_from_nodes(self, kept: bool) -> None:
        """Do nothing, because a snooping Open vSwitch already forwards membership reports only to router
        ports.
        """

    def restart(self) -> None:
        """Flush all learned group and MAC address entries."""
        self._ask("fdb/flush", BRIDGE)
        if self._behaviour.snooping:
            self._ask("mdb/flush", BRIDGE)
        self._forget_queriers(TableChangeCause(kind=CauseKind.SWITCH_RESTARTED))
        self.request_tables()

    def catch_up(self) -> None:
        """Wait until the Open vSwitch daemon has forwarded all pending frames.

        The method sends a series of requests to force iterations of the daemon's main loop. The daemon
        processes up to 32 frames per port between two responses.
        """
        for _ in range(_ROUNDS):
            self.vswitchd.control.call("version", limit_s=LIMIT_S)
        self._read_answers()  # the calls may have received the responses to earlier requests

    def report_lost(self) -> None:
        """Record how many frames the Open vSwitch daemon lost because it did not read them in time.

        Call this method after ``catch_up``.
        """
        if (lost := self._unread_frames() - self._missed) > 0:
            self._journal.lost(lost)
            self._missed += lost

    def _unread_frames(self) -> int:
        """Return how many frames arrived on the ports but were not read by the daemon."""
        with inside(self._namespace):
            arrived = frames_received(self._ports.values())
        shown = str(self.vswitchd.control.call("dpif-netdev/pmd-stats-show", limit_s=LIMIT_S))
        return arrived - sum(map(int, _PACKETS_RECEIVED.findall(shown)))

    # --- monitoring ---------------------------------------------------------------------------------------

    def _advance_clock(self) -> None:
        """Advance the daemon's clock to match the lab's clock, and request its tables."""
        if self._closed:
            return
        now = self._loop.now()
        for dialect, election in self._elections.items():
            self._note_queriers(dialect, election.expire(now))
        if not self._asked:  # skip a daemon that is behind, and catch up next time
            ahead_ms = int((now - self._turned_s) * (self._clock.speed - 1) * 1000)
            if ahead_ms > 0:
                self._ask("time/warp", str(ahead_ms))
                self._turned_s += ahead_ms / 1000 / (self._clock.speed - 1)
            if self._clock.speed != 1 or now >= self._same_until_s:
                self.request_tables()
                self._same_until_s = int(now) + 1
        self._loop.call_at(
            now + (POLL_INTERVAL_S if self._clock.speed == 1 else CLOCK_STEP_S), self._advance_clock
        )

    def request_tables(self) -> None:
        """Request the snooping tables from the Open vSwitch daemon, unless snooping is disabled."""
        self._same_until_s = 0.0  # the response may predate the change that we expect
        if self._behaviour.snooping:
            self._ask("mdb/show", BRIDGE)

    def _ask(self, method: str, *parameters: str) -> None:
        self._asked[self.vswitchd.control.ask(method, *parameters)] = method, self._loop.now()

    def _read_answers(self) -> None:
        for answer in self.vswitchd.control.answers():
            method, asked_s = self._asked.pop(answer.request)
            # One thread handles both requests and frames, so a frame may have waited this long too.
            self._loop.worst_late_s = max(self._loop.worst_late_s, self._loop.now() - asked_s)
            if answer.error is not None:
                msg = f"{self.name}: ovs-vswitchd rejected {method}: {answer.error}"
                raise HostRefusedError(msg, VERSION_HINT)
            if method == "mdb/show":
                found = parse_groups(str(answer.result))
                now = {(self._ports[number], group): None for number, group in found if number in self._ports}
                self._follow(now, _READ)

    def _follow(self, now: dict[tuple[str, Address | None], None], cause: TableChangeCause) -> None:
        """Compare the current Open vSwitch snooping table with the previous table, and record the removed and
        added entries.
        """
        gone = [line for line in self._known if line not in now]
        come = [line for line in now if line not in self._known]
        self._known = now
        for port, group in gone:
            self._note(port, group, False, cause)
        for port, group in come:
            self._note(port, group, True, cause)

    def _forget_queriers(self, cause: TableChangeCause) -> None:
        for dialect, election in self._elections.items():
            self._note_queriers(dialect, election.forget_all(cause))

    def _note_queriers(self, dialect: Dialect, effects: list[Effect]) -> None:
        """Record the querier that the other devices have elected.

        Open vSwitch itself ignores the querier election.
        """
        for effect in effects:
            if isinstance(effect, TableChange):
                self._journal.changed(dialect, effect, self._loop.now())

    def _note(self, port: str, group: Address | None, present: bool, cause: TableChangeCause) -> None:
        """Record a table change. Open vSwitch shares its router ports between IGMP and MLD."""
        dialects = self._dialects if group is None else (Dialect.of(group),)
        table = SnoopingTable.ROUTER_PORT if group is None else SnoopingTable.MEMBER
        change = TableChange(table=table, present=present, port=port, group=group, cause=cause)
        for dialect in dialects:
            self._journal.changed(dialect, change, self._loop.now())

    def _note_static_ports(self, before: tuple[str, ...], behaviour: SnoopingConfig) -> None:
        """Record changes to the static router ports, which mdb/show does not list."""
        after = _static_ports(behaviour)
        for port in (port for port in before if port not in after):
            self._note(port, None, False, _CONFIGURED)
        for port in (port for port in after if port not in before):
            self._note(port, None, True, _CONFIGURED)

    def _note_mode(self) -> None:
        mode = ForwardingMode(
            snooping=self._behaviour.snooping,
            unregistered=self._behaviour.unregistered,
            cause=_CONFIGURED if self._behaviour.snooping else TableChangeCause(kind=CauseKind.SNOOPING_OFF),
        )
        for dialect in self._dialects:
            self._journal.forwards(dialect, mode, self._loop.now())

    def _read_frames(self) -> None:
        for frame in self._tap.frames():
            found = read(frame.data)
            if found is None or found[0] not in self._dialects:
                continue
            dialect, control = found
            self._journal.heard(dialect, received_entry(frame.port, control), frame.at_s)
            if isinstance(control.message, membership.Query) and self._behaviour.snooping:
                elected = self._elections[dialect].receive_query(control.source, frame.port, frame.at_s)
                self._note_queriers(dialect, elected)
        self.request_tables()

    def report_drops(self) -> None:
        """Record the number of IGMP and MLD frames that the switch's capture socket dropped since the last
        call.
        """
        self._journal.report_drops(self._tap)

    def close(self) -> None:
        """Shut down the switch."""
        self._closed = True
        self._loop.unwatch_and_close(self._tap)
        if self.vswitchd.ready:
            self._loop.unwatch(self.vswitchd.control.fileno())
        self.vswitchd.close()


def _static_ports(behaviour: SnoopingConfig) -> tuple[str, ...]:
    return behaviour.static_router_ports if behaviour.snooping else ()


def _boolean(value: bool) -> str:
    return "true" if value else "false"
