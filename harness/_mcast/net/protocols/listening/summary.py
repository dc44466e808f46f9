"""The summary of the multicast traffic that a passive listener observed.

Items are listed in order of first appearance. Timestamps are in seconds since listening started. Fields named
``here`` are true for outgoing traffic, as in the listener's events.
"""

from __future__ import annotations

from dataclasses import dataclass

from _mcast.net.wire.membership import Address
from ..dialect import Dialect
from .frames import Vlans


@dataclass(frozen=True, slots=True, kw_only=True)
class QuerierSummary:
    """The summary of one querier that a listener observed.

    ``general`` and ``specific`` count queries. ``moments_s`` holds the times of the first few general
    queries, ``last_s`` the time of the last general query, and ``every_s`` the median interval.
    ``robustness`` and ``query_interval_s`` are the values advertised in IGMPv3 and MLDv2 queries. ``wins`` is
    true if this was the elected querier when listening ended. ``asked_after_losing`` counts the queries sent
    while a querier with a lower address was active.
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
    """The summary of the querier activity for one protocol in one VLAN.

    ``silent_s`` is the time since the last general query, or None if no general query was seen.
    ``other_querier_s`` and ``membership_s`` are the other querier present interval and the group membership
    interval in effect (RFC 9776 section 8).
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
        """Whether the listener saw a general query that hosts would accept."""
        return self.silent_s is not None

    @property
    def querier_timed_out(self) -> bool:
        """Whether the listener saw a querier that has since timed out."""
        return self.silent_s is not None and self.silent_s > self.other_querier_s


@dataclass(frozen=True, slots=True, kw_only=True)
class ReportingHost:
    """A host that reported a group.

    ``left_s`` is the time at which the host left the group, or None if it has not left.
    """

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
    """A group that hosts have reported.

    ``ran_out_s`` is the time at which the membership expired, or None if it has not expired.
    """

    dialect: Dialect
    vlans: Vlans
    group: Address
    hosts: tuple[ReportingHost, ...]
    ran_out_s: float | None


@dataclass(frozen=True, slots=True, kw_only=True)
class StreamSummary:
    """The summary of the multicast traffic from one source to one group.

    ``received`` and ``sent`` count incoming and outgoing packets. ``asked`` is true if the local host or a
    guest behind the interface is a member of the group, and None if the membership is unknown. ``reported``
    is true if any host was seen to report the group. ``pruned`` is true if a snooping switch may prune the
    group.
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
    ttl: int | None = None

    @property
    def flooded(self) -> bool:
        """Whether the stream was flooded to this host.

        This is the case if packets arrived for a group that the host has not joined and that a snooping
        switch could have pruned.
        """
        return self.asked is False and self.pruned and self.received > 0


@dataclass(frozen=True, slots=True, kw_only=True)
class OwnMembership:
    """A group that this host's kernel has joined.

    ``reports`` counts the membership reports that the host sent for the group during the listening session.
    """

    group: Address
    reports: int
    last_s: float | None


@dataclass(frozen=True, slots=True, kw_only=True)
class RouterSummary:
    """A multicast router that sent PIM hellos, with the hold time from its last hello."""

    vlans: Vlans
    router: Address
    hellos: int
    hold_time_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class OmittedFrames:
    """The number of frames that were left out of a listener's summary, with a description of those frames."""

    count: int
    what: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ListenerSummary:
    """The summary of everything that a listener observed.

    ``own`` lists this host's group memberships. It is None if they are unknown, as when reading a capture
    file.
    """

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
        """Whether a general query was seen for any protocol in any VLAN."""
        return any(network.has_query for network in self.networks)

    @property
    def flooded(self) -> tuple[StreamSummary, ...]:
        """The streams received for groups that this host has not joined."""
        return tuple(stream for stream in self.streams if stream.flooded)
