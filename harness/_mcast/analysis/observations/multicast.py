"""The records of the multicast that user programs send and receive, and their index for each host."""

from bisect import bisect_right
from dataclasses import dataclass, field, replace
from typing import NamedTuple


@dataclass(frozen=True, slots=True, kw_only=True)
class MulticastRecord:
    """Base class for the observations on a host that runs user programs."""

    at_s: float
    host: str


@dataclass(frozen=True, slots=True, kw_only=True)
class FlowSeen(MulticastRecord):
    """``count`` datagrams left or reached an ``interface`` from ``first_s`` to ``at_s``, without a long gap.

    ``size`` and ``source_port`` describe the last datagram. The last one with a payload of ``max_size`` bytes
    was seen at ``max_size_s``. ``outgoing`` is true if the host sent or forwarded them. ``protocol`` is the
    IP protocol, ``port`` is the UDP port or 0, and ``ttl`` is the TTL or hop limit.
    """

    outgoing: bool
    interface: str
    source: str
    group: str
    protocol: int
    port: int
    ttl: int
    source_port: int
    first_s: float
    count: int
    size: int
    max_size: int
    max_size_s: float

    @property
    def channel(self) -> Channel:
        """The destination of the datagrams."""
        return Channel(self.group, self.protocol, self.port)

    @property
    def period_s(self) -> float:
        """The mean time between the datagrams, or 0 for a single datagram."""
        return (self.at_s - self.first_s) / max(self.count - 1, 1)

    def until(self, at_s: float) -> FlowSeen:
        """Return the datagrams up to a time from ``first_s`` on, assuming that they are evenly spaced."""
        if at_s >= self.at_s:
            return self
        periods = int((at_s - self.first_s) / self.period_s)
        return replace(self, at_s=round(self.first_s + periods * self.period_s, 6), count=periods + 1)


class Channel(NamedTuple):
    """The destination of multicast datagrams. The port is 0 unless the protocol is UDP."""

    group: str
    protocol: int
    port: int

    def __str__(self) -> str:
        return f"{self.group} port {self.port}" if self.port else f"{self.group} protocol {self.protocol}"


class BoundSocket(NamedTuple):
    """A UDP socket, with the bytes in its receive queue and the number of datagrams that it has dropped."""

    address: str
    port: int
    queued: int
    drops: int


@dataclass(frozen=True, slots=True, kw_only=True)
class SocketsSeen(MulticastRecord):
    """The memberships and UDP sockets of a host have changed since the sample at ``previous_s``.

    ``groups``, ``interfaces`` and ``filters`` have one item for each membership. A filter has the form used
    in ``TableUpdate``. ``addresses``, ``ports``, ``queued`` (in bytes) and ``drops`` have one item for each
    socket. ``paused`` is true if a program is paused. ``missed`` counts the packets so far that are in no
    ``FlowSeen`` record, because there were too many.
    """

    previous_s: float = 0.0
    groups: tuple[str, ...] = ()
    interfaces: tuple[str, ...] = ()
    filters: tuple[str, ...] = ()
    addresses: tuple[str, ...] = ()
    ports: tuple[int, ...] = ()
    queued: tuple[int, ...] = ()
    drops: tuple[int, ...] = ()
    paused: bool = False
    missed: int = 0
    lacks_drop_log: bool = False
    """Whether the flows omit the datagrams that the host's own link drops."""

    @property
    def sockets(self) -> list[BoundSocket]:
        """The host's UDP sockets."""
        return list(map(BoundSocket, self.addresses, self.ports, self.queued, self.drops, strict=False))

    def joined(self, group: str) -> dict[str, str]:
        """Return the source filter of each interface on which the host has joined a group."""
        rows = zip(self.groups, self.interfaces, self.filters, strict=False)
        return {interface: sources for joined, interface, sources in rows if joined == group}


@dataclass(frozen=True, slots=True, kw_only=True)
class FiltersSeen(MulticastRecord):
    """The packet filters of a host. Its firewall has not changed since ``since_s``.

    Each item of ``rules`` is the input for the same item of ``tools``. ``unroutable`` lists the arrivals that
    reverse path filtering rejects, as "INTERFACE SOURCE". ``discards`` counts the packets that the kernel has
    refused to send. The host has so far divided ``fragmented`` datagrams into ``fragments`` packets.
    """

    since_s: float
    tools: tuple[str, ...] = ()
    rules: tuple[str, ...] = ()
    unroutable: tuple[str, ...] = ()
    discards: int = 0
    fragmented: int = 0
    fragments: int = 0

    def is_unroutable(self, interface: str, source: str) -> bool:
        """Return whether reverse path filtering is known to reject a source on an interface."""
        return f"{interface} {source}" in self.unroutable


@dataclass(frozen=True, slots=True, kw_only=True)
class MulticastFlow:
    """The datagrams with the same headers that have left or reached an interface.

    ``size`` is the largest payload in bytes. ``first`` and ``last`` are seconds of lab time.
    """

    interface: str
    source: str
    group: str
    protocol: int
    port: int
    ttl: int
    size: int
    count: int
    first: float
    last: float


@dataclass(frozen=True, slots=True, kw_only=True)
class MulticastState:
    """The groups that a node has ``joined``, each with its interfaces, and the node's flows so far.

    The flows are counted on the interfaces, so ``arrived`` includes datagrams that the firewall then drops.
    IGMP, PIM, ICMPv6, unicast and broadcast are not counted.
    """

    joined: dict[str, list[str]]
    sent: list[MulticastFlow]
    arrived: list[MulticastFlow]


@dataclass(slots=True)
class MulticastLog:
    """The multicast records of one host."""

    host: str
    sent: dict[Channel, list[FlowSeen]] = field(default_factory=dict)
    arrived: dict[Channel, list[FlowSeen]] = field(default_factory=dict)
    samples: list[SocketsSeen] = field(default_factory=list)
    filters: list[FiltersSeen] = field(default_factory=list)

    def add(self, record: MulticastRecord) -> None:
        """Add a record of the host."""
        if isinstance(record, FlowSeen):
            (self.sent if record.outgoing else self.arrived).setdefault(record.channel, []).append(record)
        elif isinstance(record, SocketsSeen):
            self.samples.append(record)
        elif isinstance(record, FiltersSeen):
            self.filters.append(record)

    @property
    def missed(self) -> int:
        """The number of packets that the lab could not count."""
        return self.samples[-1].missed if self.samples else 0

    def sample_at(self, at_s: float) -> SocketsSeen:
        """Return the last sample at or before a time. Before its first sample, the host has no sockets."""
        index = bisect_right(self.samples, at_s, key=lambda sample: sample.at_s)
        return self.samples[index - 1] if index else SocketsSeen(at_s=0.0, host=self.host)

    def sample_after(self, at_s: float) -> SocketsSeen:
        """Return the state that the first sample after a time has found."""
        changes = (sample for sample in self.samples if sample.previous_s <= at_s < sample.at_s)
        return next(changes, None) or self.sample_at(at_s)

    def filters_at(self, at_s: float) -> FiltersSeen | None:
        """Return the filters at a time, or None if they are unknown."""
        return next((seen for seen in reversed(self.filters) if seen.since_s <= at_s <= seen.at_s), None)

    def state(self) -> MulticastState:
        """Return the latest memberships and the totals of the flows."""
        sample = self.sample_at(float("inf"))
        joined = {group: list(sample.joined(group)) for group in sample.groups}
        return MulticastState(joined=joined, sent=_totals(self.sent), arrived=_totals(self.arrived))


def _totals(channels: dict[Channel, list[FlowSeen]]) -> list[MulticastFlow]:
    flows: dict[tuple[Channel, str, str, int], list[FlowSeen]] = {}
    for channel, records in channels.items():
        for seen in records:
            flows.setdefault((channel, seen.interface, seen.source, seen.ttl), []).append(seen)
    return [
        MulticastFlow(
            **channel._asdict(),
            interface=interface,
            source=source,
            ttl=ttl,
            size=max(seen.max_size for seen in records),
            count=sum(seen.count for seen in records),
            first=records[0].first_s,
            last=records[-1].at_s,
        )
        for (channel, interface, source, ttl), records in flows.items()
    ]
