"""The control plane of an IGMP or MLD snooping switch.

The control plane takes the frames trapped by the data plane, with their port and timestamp, and returns an
ordered list of effects: frames to send, forwarding changes and log entries. It does not forward data itself,
but programs the data plane through ``TableChange`` and ``ForwardingMode``. It uses no sockets or clock.

The behaviour follows RFC 4541 sections 2.1 and 3. ``SnoopingConfig`` selects vendor-specific variations.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from typing import assert_never

from ..wire import membership, pim
from ..wire.malformed import Malformed, UnknownType
from ..wire.membership import Address
from ..wire.mld import ALL_NODES
from .bridge_table import ALL_SNOOPERS, BridgeDatabase
from .causes import CauseKind, TableChangeCause, caused_by
from .deadlines import deadline_after, earliest
from .dialect import Dialect
from .dialect import read as read_any
from .effects import Effect, Send, SourceFilter
from .election import Election
from .forwarding import Forwarding
from .frame_classification import FrameClassification, FrameClassifier, Renewal
from .header_checks import passes_header_checks
from .intents import received_entry, sent_entry
from .learning import MemberLearning
from .membership import Entry
from .querier import BY_CONFIGURATION, Querier
from .queued_membership import GroupQueue
from .router_ports import RouterPortTable
from .snooping_config import RelayTo, SnoopingConfig, TopologyChange
from .suppression import ReportSuppression

_STARTED = TableChangeCause(kind=CauseKind.SWITCH_STARTED)
_RESTARTED = TableChangeCause(kind=CauseKind.SWITCH_RESTARTED)
_TOPOLOGY_FLUSH = TableChangeCause(kind=CauseKind.TOPOLOGY_FLUSH)
_CONFIGURED = TableChangeCause(kind=CauseKind.CONFIGURED)
_SOURCES_NOT_KEPT = TableChangeCause(kind=CauseKind.SOURCES_NOT_KEPT)
_SWITCHED_ON = TableChangeCause(kind=CauseKind.SNOOPING_SWITCHED_ON)
_SWITCHED_OFF = TableChangeCause(kind=CauseKind.SNOOPING_SWITCHED_OFF)
_IS_OFF = TableChangeCause(kind=CauseKind.SNOOPING_OFF)
_OVERFLOWED = TableChangeCause(kind=CauseKind.TABLE_OVERFLOWED)


class SnoopingSwitch:
    """A snooping switch, or one of its VLANs.

    Call ``start`` once, then call ``tick`` no later than ``next_deadline``. Raises ValueError if the
    configuration refers to an unknown port, and KeyError for a frame or link change on an unknown port.
    """

    def __init__(self, config: SnoopingConfig, ports: Sequence[str], queue: GroupQueue | None = None) -> None:
        """Create the snooping state machine of a switch.

        Pass ``queue`` if the switch's IGMP and MLD state machines share one group ageing queue.
        """
        self._ports = tuple(ports)
        self._port_names = frozenset(ports)
        self._up = self._flooded = self._ports
        """The switch ports whose link is up (``_up``), and the subset that receives flooded frames
        (``_flooded``).

        The subset applies to frames that come from other devices.
        """
        self._down: set[str] = set()
        self._config = self._checked(config)
        self._on = config.snooping
        self._update_port_lists()
        self._learning = MemberLearning(config, queue)
        self._routers = RouterPortTable(self._ports)
        zero_wins = config.zero_is_querier and config.elected_querier_only  # also before ``start``
        self._election = Election(interval_s=config.other_querier_interval_s, zero_address_wins=zero_wins)
        self._querier: Querier | None = None
        self._queries_counted = 0
        self._elected_query: membership.Query | None = None
        """The last general query from another device that was, or still is, the elected querier."""
        self._forwarding = Forwarding()
        self._suppression = ReportSuppression()
        self._classifier = FrameClassifier(self._learning)
        self._relayed: tuple[object, tuple[Send, ...]] = (None, ())
        """The arguments and resulting send actions from the last time that the switch forwarded a control
        frame.

        These values are cached because the same query arrives repeatedly.
        """

    @property
    def config(self) -> SnoopingConfig:
        """The current configuration."""
        return self._config

    def members(self) -> tuple[Entry, ...]:
        """Return the membership table as sorted (group, port) pairs."""
        return self._learning.table.entries()

    def filters(self) -> tuple[tuple[Entry, SourceFilter], ...]:
        """Return each (group, port) membership with its source filter, sorted by group and then by port."""
        table = self._learning.table
        return tuple(
            (entry, found) for entry in table.entries() if (found := table.filter_of(entry)) is not None
        )

    def router_ports(self) -> tuple[str, ...]:
        """Return the multicast router ports, in the order of the switch's ports."""
        return self._routers.ports

    def querier_address(self) -> Address | None:
        """Return the address of the elected querier, or None if no querier is known.

        If the switch has won the election, this is the switch's own address.
        """
        return self._election.querier_address

    def start(self, now: float) -> list[Effect]:
        """Power on the switch and return its startup actions.

        The actions set the forwarding mode, add the static router ports and then send the first query.
        """
        return self._open(now, _STARTED)

    def restart(self, now: float) -> list[Effect]:
        """Power-cycle the switch. All tables are cleared and the querier sends startup queries again."""
        leave = self._leave_snoopers_group() if self._on else []
        self._on = self._config.snooping
        return leave + self._flush(_RESTARTED) + self._open(now, _RESTARTED)

    def reconfigure(self, config: SnoopingConfig, now: float) -> list[Effect]:
        """Change the configuration of the running switch.

        Entries keep their deadlines until they are refreshed. Disabling snooping clears all tables. A switch
        whose table overflowed starts snooping again with empty tables.
        """
        was_on = self._on
        self._config = self._checked(config)
        self._on = config.snooping
        self._update_port_lists()
        effects: list[Effect] = [*self._learning.configure(config, _SOURCES_NOT_KEPT)]
        if config.snooping and not was_on:
            return self._open(now, _SWITCHED_ON, again=config.remembers_querier)
        if not config.snooping:
            if was_on:
                effects += self._leave_snoopers_group()
                effects += self._flush(_SWITCHED_OFF, remember=config.remembers_querier)
            return effects + self._update_mode(now)
        effects += self._learning.configure_static(_CONFIGURED)
        effects += self._routers.configure(config.static_router_ports, _CONFIGURED)
        if not config.learn_router_from_pim:
            effects += self._routers.forget_neighbours(_CONFIGURED)
        if not config.report_suppression:
            self._suppression.clear()
        return effects + self._set_querier(now, BY_CONFIGURATION) + self._update_mode(now)

    def port_down(self, port: str, now: float) -> list[Effect]:
        """Handle a link going down by discarding the state learned on the port.

        A querier behind the port remains known until it times out (measured on Linux 6.18).
        """
        self._set_link_state(port, up=False)
        if self._config.keep_on_link_down:
            return self._update_mode(now)
        cause = TableChangeCause(kind=CauseKind.PORT_DOWN, port=port)
        effects: list[Effect] = [*self._learning.drop_port(port, cause)]
        effects += self._routers.port_down(port, cause)
        return effects + self._update_mode(now)

    def port_up(self, port: str, now: float) -> list[Effect]:
        """Handle a link coming up, or a port starting to forward on a link that is already up.

        The querier immediately queries the port (RFC 4541 section 2.1.1 (4)), except on a Linux bridge.
        """
        self._set_link_state(port, up=True)
        cause = TableChangeCause(kind=CauseKind.PORT_UP, port=port)
        effects: list[Effect] = [*self._routers.port_up(port, cause)]
        if self._querier is not None and not self._config.is_linux_bridge:
            effects += self._querier.query_port(port)
        return effects + self._update_mode(now)

    def carrier_changed(self, now: float) -> None:
        """Restart the queries of a Linux bridge, because the carrier of a port in any VLAN has changed."""
        if self._querier is not None and self._config.is_linux_bridge:
            self._querier.restart_ports(now)

    def share_database(self, database: BridgeDatabase, vlan: int) -> None:
        """Count the memberships towards the limit of a whole Linux bridge, under the given VLAN ID."""
        database.tables[self._learning.table] = vlan
        self._learning.database = database

    def overflow(self) -> list[Effect]:
        """Handle an overflow of the membership table by disabling snooping, as the Linux bridge does.

        Snooping stays disabled until the switch is restarted or reconfigured.
        """
        if not self._on:
            return []
        self._on = False
        self._forwarding.reset(keep_grace=False)  # records the overflow even if the switch already floods
        return [
            *self._flush(_OVERFLOWED, remember=self._config.remembers_querier),
            *self._forwarding.disable_pruning(self._config, _OVERFLOWED),
        ]

    def topology_change(self, now: float) -> list[Effect]:
        """Handle a spanning tree topology change anywhere in the network (RFC 4541 section 2.1.1 (4)).

        Any queries in response to the topology change are sent from the unspecified address, so that they do
        not trigger a querier election. Any global leave (a leave for group 0.0.0.0) is sent to the router
        ports. If the switch itself is the elected querier, the global leave also makes the switch send a
        query (Catalyst, ``ip igmp snooping tcn``).
        """
        if not self._on:
            return []
        match self._config.on_topology_change:
            case TopologyChange.NOTHING:
                return []
            case TopologyChange.FLUSH:
                members = self._learning.clear(_TOPOLOGY_FLUSH) + self._learning.configure_static(_CONFIGURED)
                return [*members, *self._routers.forget_learned(_TOPOLOGY_FLUSH), *self._update_mode(now)]
            case TopologyChange.QUERY:
                return self._query_without_address()
            case TopologyChange.FLOOD | TopologyChange.SOLICIT_AT_ROOT:
                self._forwarding.flood_for(self._config.topology_change_queries)
                return self._update_mode(now)
            case TopologyChange.SOLICIT:
                self._forwarding.flood_for(self._config.topology_change_queries)
                return self._update_mode(now) + self._solicit(now)
            case _:
                assert_never(self._config.on_topology_change)

    def receive(self, port: str, frame: bytes, now: float) -> list[Effect]:
        """Process a frame trapped by the data plane, and return the resulting actions, such as relaying the
        frame.

        Malformed frames are counted and dropped, and messages of unknown type are flooded (RFC 4541 section
        2.1.1 (3) and (5)). While snooping is disabled, all messages are flooded without being processed. This
        method never relays frames of other protocols. The switch learns from PIM hellos, but the data plane
        forwards them.
        """
        self._check_port(port)
        if port in self._down:
            return []
        try:
            read = self._config.dialect.parse(frame)
        except Malformed as damage:
            if not self._on or isinstance(damage, UnknownType):
                return self._relay(frame, self._flooded, port)
            return []
        if read is None:
            return self._receive_other(port, frame, now) if self._on else []
        return self._snoop(port, frame, read, now) if self._on else self._relay(frame, self._flooded, port)

    def refresh(self, port: str, frame: bytes, now: float) -> Sequence[str] | None:
        """Process a report that only confirms a membership, and return the ports to forward the report to.

        This is a fast path for ``receive`` that covers nearly all reports and produces no log entry. Return
        None if the fast path does not apply. In that case nothing has changed and the caller must pass the
        frame to ``receive``.
        """
        return self.refresh_classified(self.classify(port, frame), now)

    def refresh_classified(self, meaning: FrameClassification, now: float) -> Sequence[str] | None:
        """Refresh a membership from a report that has already been classified.

        This is the same as ``refresh``, but skips the classification of the frame.
        """
        entry = meaning.entry
        if (
            entry is None
            or meaning.config is not self._config
            or not self._on
            or meaning.port in self._down
            or not self._learning.refresh(entry, now)
        ):
            return None
        to = meaning.to
        if self._config.report_suppression:
            if meaning.has_records:
                self._suppression.note_records(entry.entry[0])
            else:
                relays, to = self._relays_report(entry.entry[0], now, has_members=True)
                if not relays:
                    return ()
        ports = self._relay_ports(to)
        if ports is not meaning.ports:
            meaning.ports = ports
            meaning.onward = tuple(name for name in ports if name != meaning.port)
        return meaning.onward

    def renewal(self, meaning: FrameClassification) -> Renewal | None:
        """Return the membership timer that a repeated report would restart, and the timer's interval.

        Call this method after a successful ``refresh`` for the report. Return None if the report does more
        than restart a timer. The result becomes invalid when the switch is reconfigured or notified of an
        event, or when a table changes. It also becomes invalid when a frame arrives that is neither a
        membership refresh nor a general query.
        """
        timer = None if meaning.entry is None else meaning.entry.timer
        if timer is None or self._config.ages_in_turn or self._config.report_suppression:
            return None
        if meaning.renewal is None or meaning.renewal[0] is not timer:
            meaning.renewal = (timer, self._config.membership_interval_s or math.inf)
        return meaning.renewal

    def classify(self, port: str, frame: bytes) -> FrameClassification:
        """Classify a frame received on a port as either a plain membership refresh or a frame that needs full
        processing.
        """
        return self._classifier.classify(port, frame, self._config)

    def tick(self, now: float) -> list[Effect]:
        """Process expired timers."""
        effects: list[Effect] = [*self._learning.expire(now), *self._routers.expire(now)]
        effects += self._election.expire(now) if self._querier is None else self._querier.tick(now)
        return effects + self._update_mode(now)

    def next_deadline(self, before_s: float = math.inf) -> float | None:
        """Return the time at which ``tick`` must next be called, or None if no timer is running.

        A caller that will call ``tick`` at ``before_s`` anyway can pass that time to make the lookup much
        cheaper. The method may then return None instead of a later deadline.
        """
        querier = self._election if self._querier is None else self._querier
        return earliest(
            self._learning.table.next_deadline(before_s),
            self._routers.next_deadline(),
            querier.next_deadline(),
            self._forwarding.next_deadline(),
        )

    def _snoop(self, port: str, frame: bytes, read: membership.ControlFrame, now: float) -> list[Effect]:
        if not self._config.recognises(router_alert=read.router_alert):
            return self._relay(frame, self._data_ports(read.destination), port)
        if not self._config.understands(read.message):
            return [received_entry(port, read), *self._relay(frame, self._flooded, port)]
        if not passes_header_checks(self._config, read):
            return []
        if self._config.rejects(read.message, port):
            return [received_entry(port, read)]
        return self._learn(port, frame, read, now)

    def _learn(self, port: str, frame: bytes, read: membership.ControlFrame, now: float) -> list[Effect]:
        """Update the switch's tables from a valid IGMP or MLD message, and forward the message."""
        effects: list[Effect] = [received_entry(port, read)]
        message = read.message
        match message:
            case membership.Query():
                effects += self._learn_from_query(port, read, message, now)
                ignored = message.group is not None and not self._config.group_queries
                return effects if ignored else effects + self._relay(frame, self._flooded, port)
            case membership.Report():
                relays, to = self._relays_report(message.group, now)
                effects += self._learning.report(port, message, read.source, now)
            case membership.Leave():
                effects += self._learning.leave(port, message, read.source, now)
                effects += self._handle_global_leave(message, now)
                relays = self._relays_leave(message, port)
                to = self._config.relay_records_to
            case membership.RecordReport():
                self._exempt_from_suppression(message)
                effects += self._learning.records(port, message, read.source, now)
                relays, to = True, self._config.relay_records_to
            case _:
                assert_never(message)
        effects += self._routers.set_over_limit(self._learning.ports_over_limit(self._ports))
        if self._learning.overflowed:
            return effects + self.overflow() + self._relay(frame, self._flooded, port)
        return effects + self._relay(frame, self._relay_ports(to), port) if relays else effects

    def _learn_from_query(
        self, port: str, read: membership.ControlFrame, query: membership.Query, now: float
    ) -> list[Effect]:
        """Learn a router port from a received query, unless the query's source address is 0.0.0.0 or ::.

        See RFC 4541 sections 2.1.1 (2) and 3.
        """
        effects: list[Effect] = []
        source, heeded = read.source, self._querier is None or self._querier.accepts_query(read)
        of_querier = query.group is None and heeded and self._election.accepts(source, now)
        is_linux_bridge = self._config.is_linux_bridge or not self._config.vlan_snooping
        if of_querier and self._election.won and is_linux_bridge:
            self._forwarding.repeat_grace_period()  # The kernel floods whenever another querier takes over.
        if of_querier:
            self._elected_query = query
        if of_querier or not self._config.elected_querier_only:
            if self._config.learn_router_from_zero or not source.is_unspecified:
                until_s = deadline_after(now, self._config.router_port_interval_s)
                cause = caused_by(CauseKind.QUERY, source)
                effects += self._routers.learn(port, until_s, cause)
            if self._querier is None:
                effects += self._election.receive_query(source, port, now)
            elif heeded:
                effects += self._querier.receive_query(source, now, port)
        self._learning.receive_group_query(query, now)
        old_form = query.version == 1 and self._config.dialect is Dialect.IGMP
        response_s = self._config.v1_response_s if old_form else query.max_response_s
        self._expect_answers(query.group, now + response_s)
        if query.group is None:
            self._forwarding.count_queries()
        return effects + self._update_mode(now, response_s)

    def _receive_other(self, port: str, frame: bytes, now: float) -> list[Effect]:
        """Learn a router port from a frame of a protocol other than the one being snooped (IGMP or MLD).

        The frame may be a PIM hello. If IGMP and MLD share their router ports, the frame may also be an MLD
        query seen by IGMP snooping, or the reverse.
        """
        found = read_any(frame) if self._config.one_list_of_routers else None
        if found is None or not isinstance(found[1].message, membership.Query):
            return self._receive_pim(port, frame, now)
        source = found[1].source
        if source.is_unspecified and not self._config.learn_router_from_zero:
            return []
        until_s = deadline_after(now, self._config.router_port_interval_s)
        cause = caused_by(CauseKind.QUERY, source)
        return [*self._routers.learn(port, until_s, cause), *self._update_mode(now)]

    def _receive_pim(self, port: str, frame: bytes, now: float) -> list[Effect]:
        """Learn a router port from a PIM hello, for the duration of the hello's hold time.

        A hold time of 0 removes the PIM neighbour (RFC 7761 section 4.3.1). The Linux bridge ignores the hold
        time. Hellos of the other address family are left to that family's state machine.
        """
        if not self._config.learn_router_from_pim:
            return []
        try:
            hello = pim.parse_hello(frame)
        except Malformed:
            return []
        if hello is None or not self._config.dialect.matches_family(hello.source):
            return []
        cause = caused_by(CauseKind.PIM_HELLO, hello.source)
        effects: list[Effect] = []
        if self._config.ignores_hold_time:
            until_s = deadline_after(now, self._config.router_port_interval_s)
            effects += self._routers.learn(port, until_s, cause)
        elif hello.hold_time_s:
            until_s = now + hello.hold_time_s
            effects += self._routers.learn_neighbour(port, hello.source, until_s, cause)
        else:
            goodbye = caused_by(CauseKind.PIM_GOODBYE, hello.source)
            effects += self._routers.forget_neighbour(port, hello.source, goodbye)
        return effects + self._update_mode(now)

    # --- relaying -------------------------------------------------------------------------------------------

    def _relays_report(
        self, group: Address, now: float, *, has_members: bool = False
    ) -> tuple[bool, RelayTo]:
        """Return whether the switch forwards a membership report, and to which ports.

        Even if joins are forwarded to all ports, answers to queries go only to router ports. Other hosts
        would otherwise suppress their own reports, whereas the switch's report suppression relies on all
        hosts answering (Dell N-Series). ``has_members`` is true if the group is known to have a member port.
        """
        to = self._config.relay_reports_to
        if not self._config.report_suppression or (
            to is RelayTo.ALL and not self._suppression.expects_answers(now)
        ):
            return True, to
        if not has_members and not self._learning.table.ports_of(group):
            self._suppression.forget(group)
        return self._suppression.relays_report(group), RelayTo.ROUTER_PORTS

    def _relays_leave(self, message: membership.Leave, port: str) -> bool:
        if not self._config.report_suppression:
            return True
        others = any(member != port for member in self._learning.table.ports_of(message.group))
        return self._suppression.relays_leave(message.group, others=others)

    def _exempt_from_suppression(self, message: membership.RecordReport) -> None:
        """Exempt the groups in an IGMPv3 or MLDv2 report from report suppression."""
        if self._config.report_suppression:
            for record in message.records:
                if not self._learning.table.ports_of(record.group):
                    self._suppression.forget(record.group)
                self._suppression.note_records(record.group)

    def _expect_answers(self, group: Address | None, until_s: float) -> None:
        """Reset report suppression after a query, so that the querier receives an answer."""
        if self._config.report_suppression:
            self._suppression.queried(group, until_s)
            if group is None:
                self._suppression.keep_exemptions(self._learning.table.ports_of)

    def _relay_ports(self, to: RelayTo) -> tuple[str, ...]:
        if self._config.floods_reports and self._forwarding.floods_everything:
            return self._flooded
        return self._routers.ports if to is RelayTo.ROUTER_PORTS else self._flooded

    def _data_ports(self, group: Address) -> tuple[str, ...]:
        """Return the egress ports for a control frame that is forwarded like multicast data, as on a Linux
        bridge.
        """
        if self._forwarding.floods_everything or group == ALL_NODES:
            return self._flooded
        return tuple(dict.fromkeys((*self._learning.table.ports_of(group), *self._routers.ports)))

    def _relay(self, frame: bytes, ports: Iterable[str], ingress: str) -> list[Effect]:
        arguments = (frame, ports, ingress)
        if arguments != self._relayed[0]:
            self._relayed = (
                arguments,
                tuple(Send(port=port, frame=frame) for port in ports if port != ingress),
            )
        return list(self._relayed[1])

    # --- messages sent by the switch ------------------------------------------------------------------------

    def _handle_global_leave(self, message: membership.Leave, now: float) -> list[Effect]:
        """Send a query immediately in response to a Catalyst global leave (group 0.0.0.0)."""
        if self._querier is None or not message.group.is_unspecified:
            return []
        return self._querier.query_now(now) + self._update_mode(now)

    def _query_without_address(self) -> list[Effect]:
        """Send a general query from the unspecified address.

        The switch repeats the last query of an IGMPv3 or MLDv2 querier, because an older version would make
        all hosts fall back to that version (RFC 4541 section 2.1.1 (4)).
        """
        dialect, query = self._config.dialect, self._elected_query
        if not self._election.lost or query is None or query.version < dialect.records_version:
            version = dialect.leaves_version if self._querier is None else self._querier.config.version
            query = membership.Query(version=version, max_response_s=self._config.topology_change_response_s)
        return self._originate(query, dialect.unspecified, self._up)

    def _leave_snoopers_group(self) -> list[Effect]:
        """Send the Done message with which a Linux bridge stops snooping, if the querier uses MLDv1."""
        config, query = self._config, self._elected_query
        is_mldv1 = config.dialect is Dialect.MLD and query is not None and query.version == 1
        if not (config.is_linux_bridge and self._election.lost and is_mldv1):
            return []
        return self._originate(membership.Leave(group=ALL_SNOOPERS), config.dialect.unspecified, self._up)

    def _solicit(self, now: float) -> list[Effect]:
        dialect, own = self._config.dialect, self._config.querier
        source = dialect.unspecified if own is None else own.address
        leave = membership.Leave(group=dialect.unspecified)
        effects = self._originate(leave, source, self._routers.ports)
        return effects + self._handle_global_leave(leave, now)

    def _originate(
        self, message: membership.Query | membership.Leave, source: Address, ports: Sequence[str]
    ) -> list[Effect]:
        """Send a message that the switch originates. If ``ports`` is empty, nothing is sent or logged."""
        if not ports:
            return []
        mac = self._config.mac if self._config.querier is None else self._config.querier.mac
        frame = self._config.dialect.frame(message, source_mac=mac, source=source)
        return [sent_entry(message, source), *(Send(port=port, frame=frame) for port in ports)]

    # --- overall state --------------------------------------------------------------------------------------

    def _open(self, now: float, cause: TableChangeCause, *, again: bool = False) -> list[Effect]:
        """Start snooping with empty tables.

        ``again`` is true when snooping resumes and the switch still knows a querier whose queries the hosts
        have already answered.
        """
        self._forwarding.reset(keep_grace=cause is _STARTED and self._config.elected_querier_only)
        effects = self._update_mode(now)
        if not self._on:
            return effects
        effects += self._learning.configure_static(_CONFIGURED)
        effects += self._routers.configure(self._config.static_router_ports, _CONFIGURED)
        effects += self._election.resume(cause) + self._set_querier(now, cause)
        if again:
            self._forwarding.skip_grace_period()
        return effects + self._update_mode(now)

    def _flush(self, cause: TableChangeCause, *, remember: bool = False) -> list[Effect]:
        """Clear all tables, keeping the known querier if ``remember`` is true.

        The switch's own querier is stopped without a log entry.
        """
        self._use_querier(None)
        self._suppression.clear()
        effects: list[Effect] = [*self._learning.clear(cause), *self._routers.clear(cause)]
        return effects + (self._election.suspend(cause) if remember else self._election.forget_all(cause))

    def _set_querier(self, now: float, cause: TableChangeCause) -> list[Effect]:
        """Update the switch's own querier and the election rules to match the configuration."""
        wanted = self._config.effective_querier()
        self._election.first_come = self._config.elected_querier_only
        # The kernel runs the timer for MLD queries that it cannot send, and treats :: as the lowest address.
        queries_in_vain = wanted is None and self._config.querier is not None
        self._election.is_deaf = queries_in_vain and self._config.elected_querier_only
        if wanted is None:
            self._election.interval_s = self._config.other_querier_interval_s
            self._election.zero_address_wins = self._config.zero_is_querier
        else:
            self._election.interval_s = wanted.other_querier_present_interval_s
            self._election.zero_address_wins = wanted.zero_address_wins
        if self._querier is not None and self._querier.config == wanted:
            return []
        before = self._querier
        self._use_querier(None)
        if wanted is not None:
            querier = Querier(wanted, ports=self._up, election=self._election)
            self._use_querier(querier)
            if before is not None and self._config.elected_querier_only:
                return querier.take_over_from(before)
        effects = [] if before is None else before.stop(now, cause)
        return effects if self._querier is None else effects + self._querier.start(now, cause)

    def _use_querier(self, querier: Querier | None) -> None:
        self._querier = querier
        self._learning.querier = querier
        self._queries_counted = 0

    def _update_mode(self, now: float, response_s: float | None = None) -> list[Effect]:
        """Update the forwarding mode after a change to the switch's state.

        ``response_s`` is the max response time of the query just received. It defaults to the max response
        time of the switch's own querier.
        """
        if not self._on:
            cause = _OVERFLOWED if self._config.snooping else _IS_OFF
            return [*self._forwarding.disable_pruning(self._config, cause)]
        own = self._querier
        if own is not None and own.general_queries > self._queries_counted:
            self._forwarding.count_queries(own.general_queries - self._queries_counted)
            self._queries_counted = own.general_queries
            self._expect_answers(None, now + own.config.max_response_s)
        if response_s is None:
            response_s = 0.0 if own is None else own.config.max_response_s
        crowded = self._routers.set_over_limit(self._learning.ports_over_limit(self._ports))
        address = self._election.querier_address
        self._learning.no_querier_known = address is None
        self._learning.router_ports = self._routers.ports
        mode = self._forwarding.update(self._config, address, bool(self._routers.ports), now, response_s)
        return [*crowded, *mode]

    def _set_link_state(self, port: str, *, up: bool) -> None:
        self._check_port(port)
        (self._down.discard if up else self._down.add)(port)
        self._update_port_lists()
        if self._querier is not None:
            self._querier.set_ports(self._up)

    def _update_port_lists(self) -> None:
        self._up = tuple(name for name in self._ports if name not in self._down)
        spared = self._config.no_unregistered_ports if self._config.spared_all_floods else frozenset()
        self._flooded = tuple(name for name in self._up if name not in spared) if spared else self._up

    def _check_port(self, port: str) -> None:
        if port not in self._port_names:
            raise KeyError(port)

    def _checked(self, config: SnoopingConfig) -> SnoopingConfig:
        if unknown := sorted(config.named_ports() - self._port_names):
            msg = f"the switch has no port {', '.join(unknown)}"
            raise ValueError(msg)
        return config
