"""The summary of everything that a listener observed, in order of first appearance.

Timestamps are in seconds since listening started. As in events, ``here`` marks outgoing traffic.
"""

from __future__ import annotations

from dataclasses import dataclass

from multicast_harness.net.protocols.dialect import Dialect
from multicast_harness.net.protocols.listening.frames import Vlans
from multicast_harness.net.wire.membership import Address


@dataclass(frozen=True, slots=True, kw_only=True)
class QuerierSummary:
    """One observed querier.

    ``general`` and ``specific`` count queries. ``moments_s`` holds the times of the first few general
    queries, ``last_s`` the time of the last, and ``every_s`` the median interval. ``robustness`` and
    ``query_interval_s`` are the values advertised in IGMPv3 and MLDv2 queries. ``wins`` is true if this was
    the elected querier when listening ended. ``asked_after_losing`` counts queries sent while a querier with
    a better address was active.
    """

    address: Address
    mac: bytes
    here: bool
    versions: tuple[int, ...]
    general: int
    specific: int
    moments_s: tuple[float, ...]
    last_s: float | None
    every_s: float | None
    longest_gap_s: float | None
    max_response_s: float | None
    robustness: int | None
    query_interval_s: float | None
    wins: bool
    asked_after_losing: int
    other_macs: int
    faults: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class NetworkSummary:
    """One protocol in one VLAN.

    ``silent_s`` is the time since the last general query, or None if there was none. ``other_querier_s`` and
    ``membership_s`` are the intervals in effect on this network (RFC 9776 section 8).
    """

    dialect: Dialect
    vlans: Vlans
    queriers: tuple[QuerierSummary, ...]
    silent_s: float | None
    longest_silence_s: float
    other_querier_s: float
    membership_s: float

    @property
    def has_query(self) -> bool:
        """Whether there was a general query that hosts accept."""
        return self.silent_s is not None

    @property
    def querier_timed_out(self) -> bool:
        """Whether there was a querier that has since timed out."""
        return self.silent_s is not None and self.silent_s > self.other_querier_s


@dataclass(frozen=True, slots=True, kw_only=True)
class ReportingHost:
    """A host that reported a group. ``left_s`` is the time at which it left, or None if it did not."""

    address: Address
    version: int
    reports: int
    first_s: float
    last_s: float
    left_s: float | None
    sources: tuple[Address, ...] | None
    here: bool
    faults: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Group:
    """A reported group. ``ran_out_s`` is the time at which it aged out, or None if it did not."""

    dialect: Dialect
    vlans: Vlans
    group: Address
    hosts: tuple[ReportingHost, ...]
    ran_out_s: float | None


@dataclass(frozen=True, slots=True, kw_only=True)
class StreamSummary:
    """The traffic from one source to one group.

    ``received`` and ``sent`` count incoming and outgoing packets. ``has_query`` is whether this host, or a
    guest behind the interface, is a member, or None if that is unknown. ``reported`` is whether any host was
    seen reporting the group. ``pruned`` is whether a snooping switch may prune the group.
    """

    vlans: Vlans
    group: Address
    source: Address
    port: int | None
    received: int
    sent: int
    first_s: float
    last_s: float
    asked: bool | None
    reported: bool
    pruned: bool

    @property
    def flooded(self) -> bool:
        """Whether it arrived although this host has not joined, and a snooping switch could prune it."""
        return self.asked is False and self.pruned and self.received > 0


@dataclass(frozen=True, slots=True, kw_only=True)
class OwnMembership:
    """A group that this host's kernel has joined. ``reports`` counts the reports sent while listening."""

    group: Address
    reports: int
    last_s: float | None


@dataclass(frozen=True, slots=True, kw_only=True)
class RouterSummary:
    """A multicast router that sent PIM hellos, and the hold time of the last one."""

    vlans: Vlans
    router: Address
    hellos: int
    hold_time_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class OmittedFrames:
    """A number of frames missing from a summary, with a phrase that describes them."""

    count: int
    what: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Summary:
    """The whole summary. ``own`` is None if this host's memberships are unknown, as with a capture."""

    listened_s: float
    networks: tuple[NetworkSummary, ...]
    groups: tuple[Group, ...]
    streams: tuple[StreamSummary, ...]
    routers: tuple[RouterSummary, ...]
    own: tuple[OwnMembership, ...] | None
    damaged: tuple[OmittedFrames, ...]
    lacking: tuple[OmittedFrames, ...]
    notes: tuple[str, ...] = ()
    """Remarks about the listening session itself, as full sentences."""

    @property
    def saw_querier(self) -> bool:
        """Whether there was a query in any network."""
        return any(network.has_query for network in self.networks)

    @property
    def flooded(self) -> tuple[StreamSummary, ...]:
        """The streams received for groups that this host has not joined."""
        return tuple(stream for stream in self.streams if stream.flooded)
