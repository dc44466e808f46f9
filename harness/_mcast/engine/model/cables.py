"""Simulated links, which deliver frames to the other end and may drop, delay, corrupt or duplicate them.

A link end drops everything while it is down, and drops packets that exceed the MTU of either side. Port
filters and then impairments apply to the remaining traffic. Each end has its own seeded random generator.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import accumulate
from random import Random
from typing import Protocol

from _mcast.net.protocols.firewall.frames import EPHEMERAL_PORT, udp_packet
from _mcast.net.protocols.firewall.packet import ICMP, ICMPV6, UDP, Packet
from _mcast.net.protocols.fragments import packet_sizes, routers_fragment, udp_payload
from _mcast.net.wire.membership import Address
from _mcast.plan.types.devices import BLOCKING_PORT
from _mcast.plan.types.impairment import FrameKind, Impairment
from ..common.link_queue import FrameTraits, LinkQueue, applies_to_traits, traits_of
from ..common.rate_queue import RateQueues, StreamLoad
from .event_queue import EventQueue, Receive

ETHERNET_HEADER = 14
_VLAN_HEADER = 4
"""The number of bytes by which the kernel allows a frame to exceed the MTU (is_skb_forwardable).

The allowance is meant for a VLAN header, but also applies to untagged frames.
"""
_PORT_UNREACHABLE = {4: (ICMP, 3, 3), 6: (ICMPV6, 1, 4)}
"""The IP protocol number, ICMP type and ICMP code of a port unreachable error, keyed by IP version."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DatagramType:
    """The properties shared by all datagrams that one sender sends in a stream.

    ``sizes`` lists the sizes in bytes of one datagram's IP packets, and has several entries if the datagram
    is fragmented. ``group`` is the stream's group, even if the stream is sent by unicast. For datagrams that
    belong to no stream, ``group`` is the destination address. ``port`` is 0 for an ICMP error,
    and both ports are 0 if ``protocol`` is not UDP.
    """

    group: Address
    source: Address
    port: int
    hops: int
    kinds: frozenset[FrameKind]
    sizes: tuple[int, ...]
    source_port: int = EPHEMERAL_PORT
    protocol: int = UDP
    destination: Address | None = None
    """The receiver's address, for a datagram of a unicast stream.

    The address is set only if a switch in the network has packet filters.
    """
    router: str = ""
    """The name of the router interface that last forwarded the datagram.

    The frame uses that interface's MAC address as its source address.
    """
    is_outer: bool = False
    """Whether the datagram is the outer packet of a VXLAN."""

    def sizes_after_router(self, mtu: int) -> tuple[tuple[int, ...], ...]:
        """Return the sizes of the packets into which a router divides each packet for an egress MTU."""
        if not routers_fragment(self.group.version, self.sizes, is_outer=self.is_outer):
            return tuple((size,) for size in self.sizes)
        return tuple(packet_sizes(udp_payload(size, 4), mtu, 4) for size in self.sizes)

    @property
    def is_mutual(self) -> bool:
        """Whether both ends send from and to one fixed port, as the ends of a kronosnet link do."""
        return self.source_port == self.port and self.port not in {0, EPHEMERAL_PORT}

    def traits(self, headers: bytes = b"") -> tuple[FrameTraits, ...]:
        """Return the frame properties of each of the datagram's IP packets, for matching against link
        impairments.
        """
        return tuple(FrameTraits(kinds=self.kinds, size=size, headers=headers) for size in self.sizes)

    def packet(self) -> Packet:
        """Return the datagram's packet headers and sizes, for matching against packet filters."""
        to = self.group if self.destination is None else self.destination
        if self.port or self.protocol != UDP:
            return udp_packet(
                self.source,
                to,
                self.port,
                self.hops,
                self.sizes,
                source_port=self.source_port,
                protocol=self.protocol,
            )
        protocol, kind, code = _PORT_UNREACHABLE[to.version]
        return Packet(
            protocol=protocol,
            source=self.source,
            destination=to,
            message_type=kind,
            message_code=code,
            hops=self.hops,
        )


@dataclass(slots=True, kw_only=True)
class Datagram:
    """A datagram that is simulated individually, rather than counted in bulk with the rest of its stream.

    ``to`` names the receiver, or is empty for multicast and broadcast. A corrupted datagram is forwarded like
    any other, but no socket receives it.
    """

    kind: DatagramType
    to: str = ""
    is_corrupted: bool = False
    fragments: tuple[int, ...] = ()
    """The positions of the fragments that travel together, in their order. It is empty if all of them do."""
    identity: object = field(default_factory=object)
    """The value that all parts of a fragmented datagram share, like the identification in the IP header."""

    @property
    def positions(self) -> Sequence[int]:
        """The positions in ``kind.sizes`` of the packets that travel together."""
        return self.fragments or range(len(self.kind.sizes))

    def filtered(self, *, first: bool, later: bool) -> Datagram | None:
        """Return the part that remains if a filter permits the first fragment, the later ones, or neither."""
        if first and later:
            return self
        kept = tuple(position for position in self.positions if (later if position else first))
        return replace(self, fragments=kept) if kept else None

    def stream_load(self) -> StreamLoad | None:
        """Return the load that a queue attributes to a stream, or None if the datagram belongs to none."""
        return None

    def routed(self, kind: DatagramType, mtu: int) -> Datagram:
        """Return the datagram as a router forwards it, with the new type and the MTU of the interface."""
        if not self.fragments:
            return replace(self, kind=kind)
        starts = (0, *accumulate(map(len, self.kind.sizes_after_router(mtu))))
        fragments: list[int] = []
        for position in self.fragments:
            fragments += range(starts[position], starts[position + 1])
        return replace(self, kind=kind, fragments=tuple(fragments))


@dataclass(slots=True, kw_only=True)
class StreamDatagram(Datagram):
    """One datagram of a stream."""

    stream: int
    sender: str
    sequence: int
    sent_s: float = 0.0

    def stream_load(self) -> StreamLoad:
        """Return the load that a queue attributes to the stream."""
        return StreamLoad(stream=self.stream, size=sum(self.kind.sizes))


class Receiver(Protocol):
    """A switch or host that receives frames and datagrams."""

    def receive(self, port: str, frame: bytes) -> None:
        """Handle an IGMP, MLD or PIM frame."""

    def heeds(self, frame: bytes) -> bool:
        """Return whether receiving the same membership report again can have any effect on this device."""

    def receive_data(self, port: str, datagram: Datagram) -> None:
        """Handle a data datagram that arrives on a port."""


class _Filter(Protocol):
    """The port filters that apply to the traffic leaving a link end."""

    def passes_frame(self, frame: bytes) -> bool:
        """Return whether the port filters permit an IGMP, MLD or PIM frame."""

    def passes(self, kind: DatagramType, *, later: bool = False) -> bool:
        """Return whether the port filters permit datagrams of a type, or their later fragments."""


class LinkEnd:
    """One end of a simulated link, which sends frames from a device's port to the device ``far``.

    ``up`` is the link state, which the network sets on both ends together. ``mtu`` is the local MTU and
    ``far_mtu`` is the remote MTU.
    """

    __slots__ = (
        "_arrive",
        "_chance",
        "_events",
        "_holds",
        "_receive",
        "_seed",
        "device",
        "far",
        "far_device",
        "far_mtu",
        "far_port",
        "filter",
        "headers_of",
        "impairments",
        "is_underlay",
        "last_out_s",
        "mtu",
        "port",
        "stp_gate",
        "up",
    )

    def __init__(self, events: EventQueue, seed: int, *, device: str, port: str, mtu: int, up: bool) -> None:
        self.device = device
        self.port = port
        self.up = up
        self.mtu = mtu
        self.far_mtu = mtu
        self.far_device = ""
        self.far_port = ""
        self.impairments: tuple[Impairment, ...] = ()
        self.is_underlay = False
        self.filter: _Filter | None = None
        self.stp_gate: Callable[[bytes], Receive | None] | None = None
        """A function that returns the recipient of a control frame that crosses the link despite STP."""
        self.last_out_s = 0.0
        """The time at which the last delayed frame from this link end reaches the other end."""
        self.headers_of: Callable[[Datagram], bytes] | None = None
        """A function that returns the headers that a bond hashes to select a member link for a datagram.

        The function applies to datagrams that are sent from this end of the link.
        """
        self.far: Receiver | None = None
        self._receive: Receive | None = None
        self._arrive = events.arrive
        self._events = events
        self._seed = seed
        self._chance: Random | None = None
        """The random number generator for link impairments.

        It is created on first use, because most links need no randomness.
        """
        self._holds: LinkQueue | None = None

    def connect(self, far: Receiver, end: LinkEnd) -> None:
        """Connect this link end to the device ``far``. ``end`` is that device's end of the link."""
        self.far = far
        self._receive = far.receive
        self.far_device, self.far_port, self.far_mtu = end.device, end.port, end.mtu

    def impair(self, impairments: tuple[Impairment, ...], queues: RateQueues | None = None) -> None:
        """Replace the active impairments. ``queues`` provides the rate queues that VLANs share."""
        self._events.changes += 1
        self.impairments = impairments
        if self._chance is None or self._holds is None:
            self._chance = Random(f"{self._seed} {self.device} {self.port}")  # noqa: S311  must be reproducible
            ends = (self.device, self.port), (self.far_device, self.far_port)
            provide = None if queues is None else queues.provider(*ends)
            self._holds = LinkQueue(self._chance, 1.0, provide)
        self._holds.impair(impairments)

    @property
    def is_unimpaired(self) -> bool:
        """Whether the link delivers every IGMP, MLD and PIM frame without loss or delay."""
        return self.up and not self.impairments and self.filter is None

    # --- control ------------------------------------------------------------------------------------------

    def carry(self, frame: bytes) -> None:
        """Send an IGMP, MLD or PIM frame to the other end of the link."""
        receive, impairments = self._receive if self.up else None, self.impairments
        if self.stp_gate is not None and (recipient := self.stp_gate(frame)) is not None:
            receive, impairments = recipient, tuple(item for item in impairments if item != BLOCKING_PORT)
        if receive is None:
            return
        if self.filter is not None and not self.filter.passes_frame(frame):
            return
        if not impairments:
            self._arrive((receive, self.far_port, frame))
            return
        traits = traits_of(frame)
        if self._holds is not None and self._holds.corrupts(traits):
            return
        for out_s in self._times(traits, len(frame), impairments):
            self._deliver(out_s, partial(receive, self.far_port, frame))

    # --- data ---------------------------------------------------------------------------------------------

    def fits(self, size: int) -> bool:
        """Return whether an IP packet of the given size fits the MTU at both ends of the link."""
        return size <= min(self.mtu, self.far_mtu) + _VLAN_HEADER

    def chancy(self, kind: DatagramType) -> bool:
        """Return whether the link randomly drops or queues datagrams of the given type.

        Such datagrams must be simulated individually. So must fragmented datagrams if the link can separate
        any fragments, because all datagrams of a sender share the receiver's limits for reassembly. In a
        VXLAN underlay, an impairment may apply to the outer packet of any datagram.
        """
        if len(kind.sizes) > 1:
            may_drop_some = self.filter is not None or self.fits(kind.sizes[0]) != self.fits(kind.sizes[-1])
            if may_drop_some or any(item.holds_frames or item.larger_than for item in self.impairments):
                return True
        return any(
            impairment.holds_frames or 0 < impairment.loss < 1
            for impairment in self.impairments
            if self.is_underlay or any(applies_to_traits(impairment, traits) for traits in kind.traits())
        )

    def passes(self, kind: DatagramType) -> bool:
        """Return whether datagrams of the given type reach the other end of the link, ignoring random
        impairments.
        """
        if not self.up or not self.fits(max(kind.sizes)):
            return False
        if self.filter is not None:
            drops_later = len(kind.sizes) > 1 and not self.filter.passes(kind, later=True)
            if drops_later or not self.filter.passes(kind):
                return False
        return not self.impairments or not any(
            impairment.loss >= 1 and applies_to_traits(impairment, traits)
            for impairment in self.impairments
            for traits in kind.traits()
        )

    def carry_data(self, datagram: Datagram) -> None:
        """Send a datagram to the other end of the link.

        The link treats each fragment as a separate frame, so a datagram can arrive in several parts.
        """
        if not self.up or self.far is None:
            return
        if self.filter is not None:
            first = self.filter.passes(datagram.kind)
            later = self.filter.passes(datagram.kind, later=True) if len(datagram.kind.sizes) > 1 else first
            if (permitted := datagram.filtered(first=first, later=later)) is None:
                return
            datagram = permitted
        if self._holds is None and self.fits(datagram.kind.sizes[0]):  # this end has never been impaired
            self._deliver(self._events.now, partial(self.far.receive_data, self.far_port, datagram))
        else:
            self._carry_packets(datagram, self.far)

    def _carry_packets(self, datagram: Datagram, far: Receiver) -> None:
        """Apply the MTU and the impairments to each packet of a datagram."""
        headers = b"" if self.headers_of is None else self.headers_of(datagram)
        packets = datagram.kind.traits(headers)
        if any(item.rate_bit_s for item in self.impairments) and (load := datagram.stream_load()):
            packets = (replace(packets[0], load=load), *packets[1:])
        departures: dict[float, list[int]] = {}
        for position in datagram.positions:
            traits = packets[position]
            if not self.fits(traits.size):
                continue
            if self._holds is not None and self._holds.corrupts(traits):
                if position or datagram.kind.protocol != UDP:
                    continue  # The packet has no checksum that could be invalid.
                datagram = replace(datagram, is_corrupted=True)
            for out_s in self._times(traits, traits.size + ETHERNET_HEADER, self.impairments):
                if len(packets) == 1:
                    self._deliver(out_s, partial(far.receive_data, self.far_port, datagram))
                else:
                    departures.setdefault(out_s, []).append(position)
        for out_s, positions in departures.items():
            part = replace(datagram, fragments=tuple(positions))
            self._deliver(out_s, partial(far.receive_data, self.far_port, part))

    def _times(
        self, traits: FrameTraits, length: int, impairments: Iterable[Impairment]
    ) -> tuple[float, ...]:
        if self._chance is None or self._holds is None:
            return (self._events.now,)
        for impairment in impairments:
            if (
                impairment.has_stateless_loss
                and applies_to_traits(impairment, traits)
                and self._chance.random() < impairment.loss
            ):
                return ()
        return self._holds.pass_on(traits, length, self._events.now)

    def _deliver(self, out_s: float, call: Callable[[], None]) -> None:
        self.last_out_s = max(self.last_out_s, out_s)
        self._events.at(out_s, call)


class ReceiverGroup:
    """A set of devices that receive a frame in one batch, which is possible because their links are
    unimpaired.
    """

    def __init__(self, events: EventQueue, ends: Iterable[LinkEnd]) -> None:
        self._events = events
        self._receivers = tuple((end.far, end.far_port) for end in ends if end.far is not None)

    def receive(self, port: str, frame: bytes) -> None:
        """Deliver a frame to every device."""
        del port
        self._events.events += len(self._receivers) - 1
        for far, far_port in self._receivers:
            far.receive(far_port, frame)
