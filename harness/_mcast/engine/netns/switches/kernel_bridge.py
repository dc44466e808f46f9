"""The native Linux bridge with the kernel's snooping and querier, configured and monitored over netlink.

A Proxmox vmbr is such a bridge. The bridge settings are the options of ``ip link ... type bridge``. The
bridge's tables are tracked through kernel notifications, and the current querier is read from the kernel
after every query. IGMP and MLD share all settings except the version.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import partial
from ipaddress import IPv4Address, ip_address

from _mcast.engine.common.base import Emit
from _mcast.net.protocols.bridge_table import is_source_list_full
from _mcast.net.protocols.causes import CauseKind, TableChangeCause
from _mcast.net.protocols.dialect import Dialect, never_pruned, read
from _mcast.net.protocols.effects import ANY_SOURCE, ForwardingMode, SnoopingTable, SourceFilter, TableChange
from _mcast.net.protocols.intents import Intent, intents, received_entry
from _mcast.net.protocols.port_groups import StaticGroup
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.net.sockets.bpf import CONTROL_AND_OUTGOING_QUERIES
from _mcast.net.sockets.loop import Loop
from _mcast.net.sockets.packet import Frame, Tap
from _mcast.net.sockets.rtnetlink import parse_attributes
from _mcast.net.wire import membership
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import PeerKind, PlanSwitch
from ..links.fabric import Fabric
from ..links.wiring import BRIDGE
from ..linux.link_states import link_attribute
from ..linux.mdb import (
    RTNLGRP_MDB,
    Member,
    MemberTable,
    RouterPort,
    parse,
    permanent_member,
    read_all_members,
    read_router_ports,
)
from ..linux.messages import mac_field
from ..linux.namespaces import inside
from ..linux.netlink import NetlinkSocket, NotificationsLostError
from ..recording.clock import Clock
from ..recording.journal import LabJournal
from .mac_table import flush_switch_ports

_HUNDREDTHS = 100
"""The number of timer units per second in the bridge's settings.

The kernel expects intervals in USER_HZ, which is hundredths of a second.
"""
_ROUTER_PORT_PERMANENT, _ROUTER_PORT_LEARNED = 2, 1
_READ = TableChangeCause(kind=CauseKind.READ_FROM_LINUX_BRIDGE)
_REPORTS_OF_A_JOIN = 2
"""The number of unsolicited reports that a Linux host sends when it joins a group.

This is the host's Robustness Variable (RFC 9776 section 8.1).
"""
_RECHECK_DELAY_S = 0.01
_POLL_FRACTION = 1 / 64
"""The interval for polling the bridge's querier state, as a fraction of the querier timeout.

The kernel's timer for that timeout can expire late by up to an eighth of its length.
"""
_DEFAULT_PRIORITY = 0x8000
# linux/if_link.h: the attributes of a bridge's RTM_NEWLINK message that identify the querier.
_QUERIER_PATH = (18, 2, 47)
"""The path of nested netlink attributes that leads to a bridge's querier state.

The attributes are IFLA_LINKINFO, IFLA_INFO_DATA and IFLA_BR_MCAST_QUERIER_STATE.
"""
_SNOOPING_PATH = (18, 2, 23)
"""The path that leads to IFLA_BR_MCAST_SNOOPING."""
_QUERIER_ADDRESSES = {Dialect.IGMP: 1, Dialect.MLD: 5}
"""The netlink attribute that holds the querier's address for each protocol.

The attributes are BRIDGE_QUERIER_IP_ADDRESS and BRIDGE_QUERIER_IPV6_ADDRESS.
"""
_OTHER_TIMERS = {Dialect.IGMP: 3, Dialect.MLD: 7}
"""The netlink attribute that holds the other querier's timer for each protocol.

The attributes are BRIDGE_QUERIER_IP_OTHER_TIMER and BRIDGE_QUERIER_IPV6_OTHER_TIMER. They are present only
while another device is the querier.
"""


def bridge_options(
    behaviour: SnoopingConfig, speed: float, mld: SnoopingConfig | None = None
) -> Mapping[str, int]:
    """Convert snooping settings to kernel bridge options, with timers scaled by ``speed``.

    Only the version is taken from ``mld``. The kernel tracks sources only if the bridge is set to IGMPv3 or
    MLDv2, regardless of which device is the querier.
    """

    def ticks(seconds: float) -> int:
        return max(1, round(seconds / speed * _HUNDREDTHS))

    options = {
        "mcast_snooping": int(behaviour.snooping),
        "mcast_membership_interval": ticks(behaviour.membership_interval_s),
        "mcast_last_member_interval": ticks(behaviour.last_member_interval_s),
        "mcast_last_member_count": behaviour.last_member_count,
        "mcast_querier_interval": ticks(behaviour.other_querier_interval_s),
        "mcast_querier": int(behaviour.querier is not None),
        "mcast_hash_max": behaviour.most_groups,
    }
    if (querier := behaviour.querier) is not None:
        options |= {
            "mcast_igmp_version": querier.version,
            "mcast_query_use_ifaddr": int(not querier.address.is_unspecified),
            "mcast_query_interval": ticks(querier.query_interval_s),
            "mcast_query_response_interval": ticks(querier.max_response_s),
            "mcast_startup_query_interval": ticks(querier.startup_query_interval_s),
            "mcast_startup_query_count": querier.startup_query_count,
            "mcast_querier_interval": ticks(querier.other_querier_present_interval_s),
        }
    else:
        options["mcast_igmp_version"] = 3 if behaviour.source_filtering else 2
    if mld is not None:
        version = 2 if mld.source_filtering else 1
        options["mcast_mld_version"] = version if mld.querier is None else mld.querier.version
    return options


class KernelBridge:
    """Configures and monitors one kernel bridge from its creation until ``close``."""

    _vlan = 0
    """The VLAN ID under which the kernel's multicast database stores this switch's entries."""

    def __init__(self, switch: PlanSwitch, fabric: Fabric, loop: Loop, clock: Clock, emit: Emit) -> None:
        self.name = switch.name
        self._switch = switch
        self._behaviour = switch.behaviour[Dialect.IGMP]
        self._mld = switch.behaviour.get(Dialect.MLD)
        self._fabric = fabric
        self._loop = loop
        self._clock = clock
        self._journal = LabJournal(switch.name, clock, emit)
        self._table = MemberTable()
        self._members: dict[tuple[Address, str], SourceFilter] = {}
        self._routers: dict[tuple[Dialect, str], None] = {}
        self._reports: dict[tuple[Address, str], int] = {}
        self._static: dict[StaticGroup, None] = {}
        self._queriers: dict[Dialect, Address] = {}
        self._queried_s = 0.0
        self._sent_s = dict.fromkeys(Dialect, 0.0)
        self._bridge_mac = mac_field(switch.mac)
        self._vlans = [self]
        """The drivers of all VLANs of the bridge, including this driver."""
        self._unplugged = {port.name for port in switch.ports if not port.up}
        self._has_overflowed = self._is_overflow_check_due = False
        self._ports = {fabric.port_index(switch.name, port.name): port.name for port in switch.ports}
        self._interfaces = {BRIDGE, *self._ports.values()}
        with inside(fabric.switch_fd(switch.name)):
            self._tap = Tap(program=CONTROL_AND_OUTGOING_QUERIES, outgoing=True)
            self._notifications = NetlinkSocket()
            self._asking = NetlinkSocket()
        self._notifications.subscribe(RTNLGRP_MDB)

    @staticmethod
    def connect_vlans(drivers: Iterable[object]) -> None:
        """Connect the VLANs of each bridge, which a lab may have built as separate kernel bridges."""
        bridges: dict[str, list[KernelBridge]] = {}
        for driver in drivers:
            if isinstance(driver, KernelBridge):
                driver._vlans = bridges.setdefault(driver._switch.chassis, [])
                driver._vlans.append(driver)

    @property
    def _dialects(self) -> tuple[Dialect, ...]:
        """The protocols whose snooping state is recorded for this bridge.

        The kernel itself always handles both IGMP and MLD.
        """
        return (Dialect.IGMP,) if self._mld is None else tuple(Dialect)

    def listen(self) -> None:
        """Enable snooping but leave the bridge's querier off.

        Snooping is enabled early because other switches may send queries before this bridge is started.
        """
        options = bridge_options(self._behaviour, self._clock.speed, self._mld)
        self._set_options({**options, "mcast_querier": 0})

    def start(self) -> None:
        """Apply the bridge's settings and start monitoring its tables."""
        self._loop.watch(self._notifications.fileno(), self._read_notifications)
        self._loop.watch(self._tap.fileno(), self._read_frames)
        self.configure(self._behaviour)

    def has_begun(self) -> bool:
        """Return whether the bridge has sent or received its first query, or has no querier to wait for.

        The kernel sends its first query on the next tick.
        """
        return self._behaviour.effective_querier() is None or self._queried_s > 0

    def has_member(self, group: Address, port: str) -> bool:
        """Return whether the membership table lists a port for a group."""
        return (group, port) in self._members

    def knows(self, group: Address, port: str, sources: tuple[Address, ...] = ()) -> bool:
        """Return whether a bridge port is ready to receive a group from the given sources.

        A port is ready if it is a member of the group. No membership is required if snooping is off or the
        group is always flooded. A port with a full source list can learn no more, so it is ready too.
        """
        if not self._behaviour.snooping or self._has_overflowed or never_pruned(group):
            return True
        known = self._members.get((group, port))
        return is_source_list_full(known) or (known is not None and all(map(known.passes, sources)))

    def configure(self, behaviour: SnoopingConfig) -> None:
        """Apply new settings, as ``ip link set`` and ``bridge link set`` would.

        MLD settings only change the MLD version. The kernel shares all other options between the protocols,
        and they are taken from the IGMP settings.
        """
        if behaviour.dialect is Dialect.MLD:
            self._mld, behaviour = behaviour, self._behaviour
        self._behaviour = behaviour
        own = None if behaviour.querier is None else behaviour.querier.address
        if isinstance(own, IPv4Address) and not own.is_unspecified:
            self._fabric.set_switch_address(self.name, own)
        for port in self._switch.ports:
            options = {
                "fastleave": int(behaviour.has_fast_leave(port.name)),
                "mcast_router": _ROUTER_PORT_PERMANENT
                if port.name in behaviour.static_router_ports
                else _ROUTER_PORT_LEARNED,
                "mcast_flood": int(port.name not in behaviour.no_unregistered_ports),
            }
            self._set_port_options(port.name, options)
        self._set_options(bridge_options(behaviour, self._clock.speed, self._mld))
        if behaviour.snooping:  # the kernel rejects entries while snooping is off
            self._enter_static_groups()
        self._note_mode(
            CauseKind.CONFIGURED if behaviour.snooping else CauseKind.SNOOPING_OFF, self._loop.now()
        )
        self._read_querier(TableChangeCause(kind=CauseKind.CONFIGURED))

    def _note_mode(self, kind: CauseKind, at_s: float) -> None:
        self._has_overflowed = kind is CauseKind.TABLE_OVERFLOWED
        mode = ForwardingMode(
            snooping=kind is CauseKind.CONFIGURED,
            unregistered=self._behaviour.unregistered,
            cause=TableChangeCause(kind=kind),
        )
        for dialect in self._dialects:
            self._journal.forwards(dialect, mode, at_s)

    def _set_options(self, options: Mapping[str, int]) -> None:
        self._fabric.bridge_options(self.name, options)

    def _set_port_options(self, port: str, options: Mapping[str, int]) -> None:
        self._fabric.port_options(self.name, port, options)

    def _enter_static_groups(self) -> None:
        """Add the configured static groups as permanent entries, and remove static entries that are no longer
        configured.

        A learned entry must be deleted first, because an existing entry cannot be made permanent.
        """
        own = [config.static_groups for config in (self._behaviour, self._mld) if config is not None]
        wanted = dict.fromkeys(static for groups in own for static in groups)
        for static in self._static:
            if static not in wanted:
                self._change_permanent(static, present=False)
        for static in wanted:
            if static not in self._static:
                if (static.group, static.port) in self._members:
                    self._change_permanent(static, present=False)
                self._change_permanent(static, present=True)
        self._static = wanted

    def _change_permanent(self, static: StaticGroup, *, present: bool) -> None:
        port = self._fabric.port_index(self.name, static.port)
        message = permanent_member(port, static.group, present=present, vlan=self._vlan)
        self._asking.request(
            (message,), f"update the static entry for {static.group} on {static.port} of {self.name}"
        )

    def keep_reports_from_nodes(self, kept: bool) -> None:
        """Stop or resume flooding multicast, including membership reports, to the ports of nodes.

        The bridge still learns memberships from the reports that the nodes send.
        """
        spared = self._behaviour.no_unregistered_ports
        for port in self._switch.ports:
            if port.peer_kind is PeerKind.NODE and port.name not in spared:
                self._fabric.port_options(self.name, port.name, {"mcast_flood": int(not kept)})

    def reported(self, group: Address, port: str) -> bool:
        """Return whether the bridge has received all the unsolicited reports that a host sends when joining a
        group on a port.
        """
        return self._reports.get((group, port), 0) >= _REPORTS_OF_A_JOIN

    def port_changed(self, port: str, *, up: bool) -> None:
        """Restart the queries of the VLANs whose separate kernel bridges cannot detect a port's change."""
        if up != (port in self._unplugged) or self._switch.querier_group:
            return
        self._unplugged ^= {port}
        for vlan in self._vlans:
            if port not in vlan._interfaces:
                # Setting the priority, even to its current value, runs br_port_state_selection.
                vlan._set_options({"priority": _DEFAULT_PRIORITY})

    def topology_changed(self) -> None:
        """Flush the MAC addresses. A Linux bridge keeps its multicast state and sends no query."""
        flush_switch_ports(self._fabric.switch_fd(self.name), self._switch.ports)

    def restart(self) -> None:
        """Clear all learned state. The bridge must be set down for the kernel to forget the querier."""
        self._set_options({"mcast_snooping": 0, "mcast_querier": 0})
        self._fabric.restart_bridge(self.name)
        self.configure(self._behaviour)

    # --- monitoring ---------------------------------------------------------------------------------------

    def _read_notifications(self) -> None:
        try:
            messages = self._notifications.receive()
        except NotificationsLostError:
            self._read_everything()
            return
        for line in (line for message in messages for line in parse(message)):
            port = self._ports.get(line.port)
            if port is None:
                continue
            if not isinstance(line, Member):
                self._note_routers()
            elif line.vlan == self._vlan:
                self._note_member((line.group, port), self._table.take(line))

    def _read_everything(self) -> None:
        """Read the bridge's whole multicast database from the kernel after netlink notifications
        were lost.
        """
        self._table = MemberTable()
        found: dict[tuple[Address, str], SourceFilter | None] = dict.fromkeys(self._members)
        for line in read_all_members(self._asking):
            if line.vlan == self._vlan and (port := self._ports.get(line.port)):
                found[line.group, port] = self._table.take(line)
        for entry, known in found.items():
            self._note_member(entry, known)
        self._note_routers()

    def _note_member(self, entry: tuple[Address, str], known: SourceFilter | None) -> None:
        """Update and record a bridge port's source filter for a group.

        A filter of None removes the membership.
        """
        group, port = entry
        if never_pruned(group) or known == self._members.get(entry):
            return
        if known is None:
            del self._members[entry]
        else:
            self._members[entry] = known
            self._schedule_overflow_check(self._loop.now())
        self._journal.changed(
            Dialect.of(group),
            TableChange(
                table=SnoopingTable.MEMBER,
                present=known is not None,
                port=port,
                group=group,
                filter=known or ANY_SOURCE,
                cause=_READ,
            ),
            self._loop.now(),
        )

    def _note_routers(self) -> None:
        """Read the bridge's router ports from the kernel and record any changes.

        Polling is needed because the kernel sends no notification when an IGMP router port also becomes an
        MLD router port, or vice versa.
        """
        found: dict[tuple[Dialect, str], None] = {}
        for line in self._router_ports():
            if (port := self._ports.get(line.port)) is not None:
                found |= dict.fromkeys((dialect, port) for dialect in line.dialects or (Dialect.IGMP,))
        changes = [(line, False) for line in self._routers if line not in found]
        changes += [(line, True) for line in found if line not in self._routers]
        self._routers = found
        for (dialect, port), present in changes:
            if dialect in self._dialects:
                change = TableChange(table=SnoopingTable.ROUTER_PORT, present=present, port=port, cause=_READ)
                self._journal.changed(dialect, change, self._loop.now())

    def _router_ports(self) -> Iterable[RouterPort]:
        return read_router_ports(self._asking)

    def _control_frames(self) -> Iterable[Frame]:
        """Return the IGMP and MLD frames that were captured on the bridge's interfaces.

        Frames captured on a bond's member links are skipped, because the same frames are also captured on the
        bond.
        """
        return (frame for frame in self._tap.frames() if frame.port in self._interfaces)

    def _read_frames(self) -> None:
        for frame in self._control_frames():
            if (found := read(frame.data)) is None:
                continue
            dialect, control = found
            seen = received_entry(frame.port, control)
            own = frame.outgoing or frame.port == BRIDGE
            if self._should_record(frame, dialect):
                self._journal.heard(dialect, replace(seen, port="", sent=True) if own else seen, frame.at_s)
            if frame.outgoing:
                continue
            for intent, group in intents(control.message):
                if intent is Intent.JOIN:
                    self._reports[group, frame.port] = self._reports.get((group, frame.port), 0) + 1
            if isinstance(control.message, membership.Query):
                self._follow_query(
                    TableChangeCause(kind=CauseKind.QUERY, address=str(seen.source)), frame.at_s
                )
            elif self._lacks_entries(control.message, frame.port):
                self._schedule_overflow_check(frame.at_s)

    def _should_record(self, frame: Frame, dialect: Dialect) -> bool:
        """Omit forwarded frames, and all but one copy of each query that the bridge sends on its ports.

        A link change restarts the ports' query timers, but not the timer of the bridge's own interface.
        """
        if not self._is_from_bridge(frame):
            return not frame.outgoing
        if not frame.outgoing:
            return frame.port != BRIDGE or not self._sent_s[dialect]
        last_s, self._sent_s[dialect] = self._sent_s[dialect], frame.at_s
        return frame.at_s > last_s + _RECHECK_DELAY_S

    def _is_from_bridge(self, frame: Frame) -> bool:
        return frame.data[6:12] == self._bridge_mac

    def _lacks_entries(self, message: membership.Message, port: str) -> bool:
        """Return whether a report may need entries that the bridge has not announced."""
        if isinstance(message, membership.RecordReport):
            return not all(self.knows(record.group, port, record.sources) for record in message.records)
        return isinstance(message, membership.Report) and not self.knows(message.group, port)

    def _schedule_overflow_check(self, reported_s: float) -> None:
        if not self._is_overflow_check_due:
            self._is_overflow_check_due = True
            self._loop.call_at(self._loop.now() + _RECHECK_DELAY_S, partial(self._check_overflow, reported_s))

    def _check_overflow(self, reported_s: float) -> None:
        """Record an overflow of the multicast database, after which the kernel silently stops snooping.

        VLANs that are separate kernel bridges share the limit too, so the driver disables their snooping.
        """
        self._is_overflow_check_due = False
        if self._has_overflowed or not self._behaviour.snooping:
            return
        if (
            link_attribute(self._fabric.bridge_link(self.name), *_SNOOPING_PATH) == b"\0"
            or self._exceeds_limit()
        ):
            for vlan in self._vlans:
                if vlan._behaviour.snooping:
                    self._fabric.bridge_options(vlan.name, {"mcast_snooping": 0})
                    vlan._note_mode(CauseKind.TABLE_OVERFLOWED, reported_s)

    def _exceeds_limit(self) -> bool:
        """Return whether VLANs that are separate kernel bridges hold too many entries for one bridge."""
        if self._switch.querier_group or len(self._vlans) == 1:
            return False
        return sum(vlan._table.database_size() for vlan in self._vlans) > self._behaviour.most_groups

    def _follow_query(self, cause: TableChangeCause, at_s: float) -> None:
        """Poll the bridge's querier state after a query, both immediately and when the querier is due to time
        out.
        """
        look = partial(self._poll_state, cause)
        look()
        # The tap may have been read before the bridge processed the frame.
        self._loop.call_at(self._loop.now() + _RECHECK_DELAY_S, look)
        self._poll_for_querier_expiry(at_s)

    def _poll_for_querier_expiry(self, queried_s: float) -> None:
        """Poll the bridge to detect when its current querier expires.

        The kernel sends no notification for the expiry, and may process the expiry late.
        """
        interval_s = self._behaviour.other_querier_interval_s / self._clock.speed
        self._queried_s = queried_s

        def look_again() -> None:
            if self._queried_s == queried_s and self._queriers and self._behaviour.querier is None:
                self._poll_state(TableChangeCause(kind=CauseKind.QUERIERS_SILENT))
                self._loop.call_at(self._loop.now() + interval_s * _POLL_FRACTION, look_again)

        if interval_s:
            self._loop.call_at(queried_s + interval_s, look_again)

    def _poll_state(self, cause: TableChangeCause) -> None:
        """Poll the parts of the bridge's multicast state for which the kernel sends no notifications."""
        self._read_querier(cause)
        if self._mld is not None:
            self._note_routers()

    def _read_querier(self, cause: TableChangeCause) -> None:
        queriers: dict[Dialect, Address] = {}
        if self._behaviour.snooping:
            queriers = self._elected_queriers()
        for dialect in self._dialects:
            before, now = self._queriers.get(dialect), queriers.get(dialect)
            for address, present in ((before, False), (now, True)):
                if address is not None and before != now:
                    change = TableChange(
                        table=SnoopingTable.QUERIER, present=present, address=address, cause=cause
                    )
                    self._journal.changed(dialect, change, self._loop.now())
        self._queriers = queriers

    def _elected_queriers(self) -> dict[Dialect, Address]:
        return queriers_in(self._fabric.bridge_link(self.name), self._own_addresses())

    def _own_addresses(self) -> dict[Dialect, Address]:
        """Return the bridge's own querier addresses. MLD queries require a link-local address."""
        behaviours = (config for config in (self._behaviour, self._mld) if config is not None)
        queriers = (config.effective_querier() for config in behaviours)
        return {querier.dialect: querier.address for querier in queriers if querier is not None}

    def report_drops(self) -> None:
        """Record the number of IGMP and MLD frames that the bridge's capture socket dropped since the last
        call.
        """
        self._journal.report_drops(self._tap)

    def close(self) -> None:
        """Close the sockets that monitor the bridge."""
        for watched in (self._tap, self._notifications):
            self._loop.unwatch_and_close(watched)
        self._asking.close()


def queriers_in(message: bytes, own: Mapping[Dialect, Address] | None = None) -> dict[Dialect, Address]:
    """Return the queriers listed in a bridge's RTM_NEWLINK message, including the bridge itself.

    Until the bridge has sent its first query, the kernel reports the unspecified address for the bridge's
    querier. If ``own`` is given, the unspecified address is replaced with the bridge's own address, or is
    omitted for a protocol in which the bridge cannot send queries.
    """
    return parse_querier_state(link_attribute(message, *_QUERIER_PATH), own)


def parse_querier_state(state: bytes, own: Mapping[Dialect, Address] | None) -> dict[Dialect, Address]:
    """Return the address of each dialect's querier from the kernel's querier state attribute."""
    named = parse_attributes(state)
    queriers = {
        dialect: ip_address(named[kind]) for dialect, kind in _QUERIER_ADDRESSES.items() if kind in named
    }
    for dialect, address in tuple(queriers.items()):
        if own is not None and address.is_unspecified and _OTHER_TIMERS[dialect] not in named:
            del queriers[dialect]
            queriers |= {dialect: own[dialect]} if dialect in own else {}
    return queriers
