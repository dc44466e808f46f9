"""The datagram to be explained (sender, receiver, stream and time), and lookups in the switch logs.

The lookups return facts from the run's records, such as the last table change or the last query. Other
modules derive the reasons from these facts.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from enum import Enum

from _mcast.net.protocols.firewall.frames import EPHEMERAL_PORT, udp_packet
from _mcast.net.protocols.firewall.packet import ConntrackState, Packet
from _mcast.net.protocols.fragments import packet_sizes, routers_fragment
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.net.wire.igmp import ALL_HOSTS, ALL_V3_ROUTERS
from _mcast.net.wire.mld import ALL_NODES, ALL_V2_ROUTERS
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.types.impairment import without_redundant_limits
from _mcast.plan.types.model import ActionKind, Cast, End, PlanHost, PlanStream
from _mcast.scenario.profiles import DataPlane
from ..observations.model import Igmp, TableUpdate
from ..observations.multicast import FiltersSeen
from ..observations.phrases import format_time
from ..observations.switch_log import Tables
from .bonds import headers_of, message_headers
from .live_ports import describe_suspension, live_port_effect
from .model import Hop
from .network_state import DirectedLink, Frames, NetworkState
from .path import path_between
from .queues import queue_effect
from .steps import ExecutedStep

HEADER_BYTES = {4: 28, 6: 48}
"""Combined size of the IP and UDP headers in bytes (RFC 791 section 3.1, RFC 8200 section 3, RFC 768)."""
UNSPECIFIED = frozenset({"0.0.0.0", "::"})  # noqa: S104  no socket is bound
"""The recorded source addresses of queriers that have no address."""

_MESSAGE_DSCP = {"igmp": 48, "mld": 0}
"""The DSCP with which Linux sends membership messages."""


class BridgeAssumption(Enum):
    """An assumption about whether real Linux bridges flood multicast or forward it only to members.

    The bridges do not report this state, so only the deliveries reveal it. AS_RECORDED infers the state from
    the queries that the bridges received. Bridge timers can expire late by up to an eighth of their interval.
    """

    AS_RECORDED = "as recorded"
    FLOODS = "floods"
    PRUNES = "prunes"


@dataclass(frozen=True, slots=True, kw_only=True)
class TracedDatagram:
    """A datagram of ``stream`` whose path through the network is to be explained.

    The explanation uses the state of the switch tables and links at time ``at_s``.
    """

    network: NetworkState
    stream: PlanStream
    sender: str
    receiver: str
    at_s: float
    assumed: BridgeAssumption = BridgeAssumption.AS_RECORDED
    enters_at: str = ""
    """The router interface through which the datagram enters the network that is being traced.

    The field is empty in the sender's own network.
    """
    destination: str = ""
    """The final receiver, if ``receiver`` is the interface of a router on the path."""
    tracer: Callable[[TracedDatagram], Iterator[Hop]] | None = None
    """A callback that yields the hops of a datagram, used to trace the outer packet of a VXLAN.

    If the callback is None, the outer packet is assumed to be delivered.
    """
    message_type: int | None = None
    """The ICMPv6 type, if the datagram stands for a neighbour discovery message."""
    is_arp: bool = False
    """Whether the datagram stands for an ARP packet, to which filters for IP packets do not apply."""
    is_one_datagram: bool = False
    """Whether the stream's size is that of a UDP payload, and not of a message that corosync may divide."""

    def at(self, at_s: float) -> TracedDatagram:
        """Return the datagram at another time, in the network of that time."""
        return replace(self, network=self.network.at(at_s), at_s=at_s)

    def cite(self, switch: str, *keys: str) -> str:
        """Cite the ``configure`` steps that have changed some multicast settings of a device, if any."""
        return self.network.changes.cite_snooping((switch,), *keys) if switch in self.network.switches else ""

    @property
    def group(self) -> str:
        """Return the address of the datagram's multicast group."""
        return str(self.stream.group)

    @property
    def is_broadcast(self) -> bool:
        """Return whether the stream's group is a broadcast address, which needs no membership."""
        return self.stream.cast is Cast.MULTICAST and not self.stream.group.is_multicast

    @property
    def protocol(self) -> str:
        """Return the group's membership protocol, "igmp" or "mld"."""
        return "igmp" if self.stream.group.version == 4 else "mld"

    @property
    def source(self) -> str:
        """Return the sender's source address."""
        return str(self.network.hosts[self.sender].address_for(self.stream.group))

    @property
    def payload(self) -> int:
        """Return the size in bytes of the UDP payload. Corosync divides its long messages itself."""
        size = self.stream.size
        for tool in self.network.plan.tools:
            if tool.name == self.stream.name and not self.is_one_datagram:
                return tool.first_payload(self.network.hosts[self.sender].owner, size)
        return size

    @property
    def packet(self) -> int:
        """Return the size in bytes of the IP packet, or of its largest fragment."""
        whole = self.payload + HEADER_BYTES[self.stream.group.version]
        size = min(whole, self.network.hosts[self.sender].mtu)
        if self.enters_at and self.is_fragmented_by_routers:
            return min(size, self.network.hosts[self.enters_at].mtu)
        return size

    @property
    def is_fragmented_by_routers(self) -> bool:
        """Return whether a router divides the datagram's packets if they exceed its MTU."""
        is_outer = any(vxlan.stream == self.stream.number for vxlan in self.network.plan.vxlans)
        return routers_fragment(self.stream.group.version, self.fragments, is_outer=is_outer)

    @property
    def program(self) -> str:
        """Return the program that sends the datagram, or an empty string for a plain stream."""
        return next((tool.program for tool in self.network.plan.tools if tool.name == self.stream.name), "")

    @property
    def is_observed(self) -> bool:
        """Return whether the stream stands for a datagram of a user program that the lab has observed."""
        return self.stream.number == self.network.history.observed_stream

    def recorded_filters(self, node: str) -> FiltersSeen | None:
        """Return the packet filters that a lab has recorded for a node at the traced time, or None."""
        log = self.network.history.multicast.get(node)
        if log is None:
            return None
        # The time of an observed datagram is exact, even if the trace tries the tables of a nearby time.
        return log.filters_at(self.stream.start_s if self.is_observed else self.at_s)

    @property
    def fragments(self) -> tuple[int, ...]:
        """Return the sizes of the datagram's IP packets."""
        return packet_sizes(self.payload, self.network.hosts[self.sender].mtu, self.stream.group.version)

    def to_packet(self, sizes: Sequence[int], state: ConntrackState | None = None) -> Packet:
        """Return the datagram as a filter sees it, in IP packets of the given sizes."""
        hosts = self.network.hosts
        packet = stream_packet(
            self.stream, hosts[self.sender], hosts[self.destination or self.receiver], sizes, state
        )
        started = self.network.history.started
        is_older = started is not None and started.kernel.startswith(("5.", "6."))
        return replace(packet, message_type=self.message_type, on_older_kernel=is_older)

    @property
    def frames(self) -> Frames:
        """Return the datagram's frame properties, for matching against link impairments."""
        hosts = self.network.hosts
        return Frames(
            multicast=self.stream.cast is Cast.MULTICAST,
            broadcast=self.is_broadcast,
            size=self.packet,
            hops=self.stream.hops,
            headers=headers_of(
                self.stream,
                (hosts[self.sender], hosts[self.destination or self.receiver]),
                (hosts[self.enters_at or self.sender], hosts[self.receiver]),
                is_arp=self.is_arp,
            ),
        )

    @property
    def messages(self) -> Frames:
        """Return the frame properties of the IGMP or MLD reports and queries for the datagram's group."""
        return Frames(protocol=self.protocol, size=32 if self.protocol == "igmp" else 76)

    def queries_of(self, querier: QuerierConfig | None) -> Frames:
        """Return the frame properties of a querier's general queries."""
        if querier is None:
            return self.messages
        everybody = ALL_HOSTS if self.protocol == "igmp" else ALL_NODES
        return replace(self.messages, headers=message_headers(querier.mac, querier.address, everybody))

    def reports(self, *, records: bool) -> Frames:
        """Return the frame properties of the receiver's membership reports.

        ``records`` selects IGMPv3 or MLDv2 reports instead of reports of an older version.
        """
        host, group = self.network.hosts[self.receiver], self.stream.group
        igmp = group.version == 4
        routers = ALL_V3_ROUTERS if igmp else ALL_V2_ROUTERS
        source = host.address if igmp or host.link_local is None else host.link_local
        to = routers if records else group
        return replace(self.messages, headers=message_headers(mac_bytes(host.mac), source, to))

    def path_between(self) -> tuple[DirectedLink, ...]:
        """Return the datagram's path from the sender to the receiver."""
        return path_between(self.network, self.enters_at or self.sender, self.receiver, self.at_s)

    def behaviour(self, switch: str) -> SnoopingConfig | None:
        """Return a switch's snooping configuration for the group's protocol at ``at_s``."""
        return self.network.behaviour(switch, self.at_s, self.protocol)

    def querier_of(self, device: str) -> QuerierConfig | None:
        """Return a device's querier for the group's protocol at ``at_s``. ``device`` is "" if unknown."""
        return self.network.querier_of(device, self.at_s, self.protocol) if device else None

    def tables(self, switch: str) -> Tables:
        """Return a switch's snooping tables at the time when the traced datagram is sent.

        A real Linux bridge does not report the expiry of a querier, so the expiry is inferred from the
        timeout.
        """
        known = self.network.history.switches.tables_at(switch, self.at_s, self.protocol)
        if not self.is_native(switch) or self.assumed is BridgeAssumption.PRUNES:
            return known
        forgotten = self.assumed is BridgeAssumption.FLOODS or self._querier_is_forgotten(switch)
        return replace(known, querier="") if forgotten else known

    def is_native(self, switch: str) -> bool:
        """Return whether a switch is a Linux bridge or Open vSwitch.

        These switches log less than emulated switches.
        """
        return self.network.switches[switch].data_plane is not DataPlane.EMULATED

    def _querier_is_forgotten(self, switch: str) -> bool:
        config = self.behaviour(switch)
        if config is None or config.effective_querier() is not None:
            return False
        last_s = max((query.at_s for query in self.bridge_queries(switch)), default=0.0)
        return self.at_s - last_s > config.other_querier_interval_s

    # --- switch logs ----------------------------------------------------------------------------------------

    def _lines(self, switch: str, table: str) -> Iterator[TableUpdate]:
        for event in self.network.history.switches.until(switch, self.at_s):
            if isinstance(event, TableUpdate) and event.table == table and event.protocol == self.protocol:
                yield event

    def last_member_line(self, switch: str, port: str, group: str = "") -> TableUpdate | None:
        """Return the last change to a switch port's membership of a group.

        Return None if the port was never a member.
        """
        wanted = group or self.group
        lines = [line for line in self._lines(switch, "member") if (line.port, line.group) == (port, wanted)]
        return lines[-1] if lines else None

    def last_router_line(self, switch: str, port: str) -> TableUpdate | None:
        """Return the last table update that added or removed a switch port as a router port.

        Return None if the port was never a router port.
        """
        lines = [line for line in self._lines(switch, "router-port") if line.port == port]
        return lines[-1] if lines else None

    def querier_lines(self, device: str) -> tuple[TableUpdate, ...]:
        """Return the changes to a switch's or router's querier entry, in chronological order."""
        return tuple(self._lines(device, "querier"))

    def queries(self, switch: str, *, port: str | None = None) -> tuple[Igmp, ...]:
        """Return the general queries that a switch received or sent up to ``at_s``, optionally at one port.

        Queries that a native bridge delivers to its own host stack are recorded as sent, and are omitted.
        """
        return tuple(
            event
            for event in self.network.history.switches.until(switch, self.at_s)
            if isinstance(event, Igmp)
            and (event.what, event.protocol) == ("query", self.protocol)
            and (port is None or event.port == port)
            and (not event.sent or self._may_have_sent(switch, event))
        )

    def _may_have_sent(self, switch: str, query: Igmp) -> bool:
        """Return whether a switch could have sent a query, judging by its source address.

        This is the case if the owner of the address is unknown, is the switch itself, or is a VLAN that
        shares the switch's querier. A native bridge sends queries only while it runs a querier.
        """
        owner, switches = self.network.device_with(query.source), self.network.switches
        if not owner and switch in switches and self.is_native(switch) and not switches[switch].querier_group:
            times = (query.at_s - self.network.history.guard_s, query.at_s + self.network.history.guard_s)
            return any(self.network.querier_of(switch, at_s, self.protocol) for at_s in times)
        if owner in {"", switch}:
            return True
        group = switches[switch].querier_group if switch in switches else ""
        return bool(group) and owner in switches and switches[owner].querier_group == group

    def bridge_queries(self, switch: str) -> tuple[Igmp, ...]:
        """Return the general queries of all VLANs on a bridge that share their querier state with
        ``switch``.
        """
        config = self.behaviour(switch)
        if config is None or config.vlan_snooping:
            return self.queries(switch)
        group = self.network.switches[switch].querier_group
        vlans = (vlan.name for vlan in self.network.plan.switches if vlan.querier_group == group)
        queries = (query for vlan in vlans for query in self.queries(vlan))
        return tuple(sorted(queries, key=lambda query: query.at_s))

    def messages_at(self, switch: str, port: str, start: str) -> tuple[Igmp, ...]:
        """Return the reports or leave messages for the datagram's group that a switch port received.

        ``start`` selects the message type, "report" or "leave". Reports that only refresh an existing entry
        may be missing from the records.
        """
        return tuple(
            event
            for event in self.network.history.switches.until(switch, self.at_s)
            if isinstance(event, Igmp)
            and event.port == port
            and event.what.startswith(start)
            and event.protocol == self.protocol
            and event.group in ("", self.group)
        )

    def last_step(self, device: str, *kinds: ActionKind) -> ExecutedStep | None:
        """Return the last timeline step of the given kinds that was applied to a device, or None."""
        return self.network.last_step(
            self.at_s, lambda action: action.kind in kinds and device in action.devices
        )

    def last_step_at(self, end: End, *kinds: ActionKind) -> ExecutedStep | None:
        """Return the last timeline step of the given kinds that was applied to one end of a link, or None."""
        return self.network.last_step(self.at_s, lambda action: action.kind in kinds and end in action.ends)

    def named(self, address: str) -> str:
        """Format an address with the name of its device: ``r1 (10.77.255.1)``."""
        name = self.network.device_with(address)
        return f"{name} ({address})" if name else address

    def towards(self, switch: str, port: str) -> str:
        """Format a switch port with the name of the connected device, for example ``p9 (to sw2)``."""
        peer, label = self.network.peer(switch, port), self.network.label(switch, port)
        return f"{label} (to {peer})" if peer else label

    def since(self, at_s: float) -> str:
        """Format a start time as "since 20.0 s", or as "since the start" if it is not after time 0."""
        return "since the start" if at_s <= 0 else f"since {format_time(at_s)}"


def stream_packet(
    stream: PlanStream,
    sender: PlanHost,
    receiver: PlanHost,
    sizes: Sequence[int],
    state: ConntrackState | None = None,
) -> Packet:
    """Return a stream's datagram between two interfaces, in IP packets of the given sizes."""
    if stream.cast is Cast.UNICAST:
        ends = sender.unicast_for(stream.group), receiver.unicast_for(stream.group)
    else:
        ends = sender.address_for(stream.group), stream.group
    port = stream.source_port or EPHEMERAL_PORT
    return udp_packet(
        *ends, stream.port, stream.hops, sizes, source_port=port, state=state, protocol=stream.protocol
    )


def link_effect(case: TracedDatagram, cable: DirectedLink, frames: Frames) -> tuple[bool | None, str]:
    """Return whether a link forwards the given frames, and a description of the link's effect on them.

    The link is evaluated at the time of the traced datagram. The first value is None if only some frames
    pass. The description is empty if the link has no effect.
    """
    if case.network.live_port_of(cable) is not None:
        return live_port_effect(
            case.network, cable, case.at_s, lambda link: _impairment_effect(case, link, frames)
        )
    if why := case.network.describe_outage(cable, case.at_s):
        return False, why
    passes, text = _impairment_effect(case, cable, frames)
    if passes is not False and (why := describe_suspension(case.network, cable, case.at_s)):
        return False, why
    return passes, text


def _impairment_effect(case: TracedDatagram, cable: DirectedLink, frames: Frames) -> tuple[bool | None, str]:
    impairments, step = case.network.impairments(cable.near, case.at_s)
    since = f", starting at {format_time(step.at_s)} (line {step.action.line})" if step is not None else ""
    concerned = [impairment for impairment in impairments if frames.is_affected_by(impairment)]
    for impairment in concerned:
        if impairment.effective_loss == 1:
            is_partial = impairment.is_intermittent and frames.protocol != "igmp"
            verb = "drops" if impairment.loss == 1 else "corrupts"
            return (
                None if is_partial else False,
                f"the link {cable} {verb} all {impairment.frames or 'frames'}{since}",
            )
    effects: list[tuple[bool | None, str]] = []
    if case.network.history.queue_loads:  # Runs of earlier releases did not record their queues.
        dscp = _MESSAGE_DSCP.get(frames.protocol, case.network.plan.dscp_of(case.stream.name))
        limits = (item for item in without_redundant_limits(concerned) if item.rate_bit_s)
        effects += (queue_effect(case.network, cable, limit, dscp, case.at_s) for limit in limits)
        unlimited = (impairment.without_rate_limit for impairment in concerned)
        concerned = [item for item in unlimited if not item.is_repeatable]
    if concerned:
        chance = any(impairment.effective_loss or impairment.rate_bit_s for impairment in concerned)
        listed = "; ".join(str(impairment) for impairment in concerned)
        effects.append((None if chance else True, f"the link {cable} is impaired ({listed}){since}"))
    is_certain = all(passes for passes, _ in effects)
    return (True if is_certain else None), "; ".join(text for _, text in effects if text)
