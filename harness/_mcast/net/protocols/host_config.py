"""IGMP and MLD settings for a host, including settings that reproduce the faults of real stacks.

The defaults follow the RFCs. Linux neither sends incorrect reports nor ignores unusual queries, so every
fault that needs such a host is available as a setting. All times are in protocol seconds.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from enum import Enum

from ..wire.membership import Address
from .dialect import Dialect

MAX_SOURCES_PER_SOCKET = {4: 10, 6: 64}
"""The default number of source filters per Linux socket: net.ipv4.igmp_max_msf and net.ipv6.mld_max_msf.

The IPv4 limit can be set per namespace, but the IPv6 limit is system-wide.
"""


class IgnoredQuery(Enum):
    """Kinds of query that a strict host treats as forged and does not answer (RFC 9776 section 9.1).

    - FROM_ZERO: the source is unspecified, as for a switch without an address (RFC 4541 section 2.1.1).
    - WITHOUT_ROUTER_ALERT: the Router Alert option is missing.
    - OFF_SUBNET: the source is outside the host's subnet. The unspecified address is in every subnet.
    - HOPS: the TTL or hop limit is not 1.
    """

    FROM_ZERO = "from-zero"
    WITHOUT_ROUTER_ALERT = "without-router-alert"
    OFF_SUBNET = "off-subnet"
    HOPS = "ttl"


@dataclass(frozen=True, slots=True, kw_only=True)
class HostConfig:
    """The membership configuration of one host. Raises ValueError for invalid values."""

    address: Address
    mac: bytes
    prefix_length: int = 0
    dialect: Dialect = Dialect.IGMP
    version: int | None = None
    """The newest version that the host supports, or None for the latest.

    The host falls back to an older version when it receives a query of that version (RFC 9776 section 7.2.1).
    """
    reports: bool = True
    """If false, the host never sends reports and relies on flooding."""
    answers_queries: bool = True
    """If false, the host reports only when it joins."""
    leaves: bool = True
    """If false, the host leaves groups without sending a leave message."""
    reports_to: Address | None = None
    """The destination address of the host's membership reports, or None for the address that the RFCs
    specify.

    In protocol versions 1 and 2, the RFCs specify the address of the reported group.
    """
    router_alert: bool = True
    hops: int = 1
    extra_delay_s: float = 0.0
    """An extra delay, in seconds, added to the random delay before the host answers a query.

    If the value exceeds the max response time, every answer is late.
    """
    ignores: tuple[IgnoredQuery, ...] = ()
    robustness: int = 2
    unsolicited_v2_s: float = 10.0
    """The unsolicited report interval for protocol versions 1 and 2 (RFC 2236 section 8.10).

    After a join, the host repeats its report within this time.
    """
    unsolicited_v3_s: float = 1.0
    """The unsolicited report interval for protocol version 3 (RFC 9776 section 8.11).

    After a join, the host repeats its report within this time.
    """
    query_interval_s: float = 125.0
    """The query interval that the host assumes when the querier does not advertise an interval."""
    interval_unit_s: float = 0.0
    """The granularity, in seconds, with which a host adopts the querier's query interval.

    The interval that a query advertises is rounded up to a multiple of this value. A value of 0 disables
    rounding.
    """
    v1_response_s: float = 10.0
    """The max response time to use for IGMPv1 queries, which have no max response time field."""
    mtu: int = 1500
    """The interface MTU. Records that do not fit are split across several reports."""
    linux: bool = False
    """Reproduce the deviations from the RFCs observed on Linux 6.18 (docs/internals/kernel-quirks.md).

    - After a group-specific query, a report without records suppresses the answer in any version.
    - Older-version IGMP queriers are remembered while the link is down.
    - A pending answer to an IGMPv3 general query is still sent after a version 2 query is received.
    - A host forced to MLDv2 ignores MLDv1 queries.
    - The robustness variable and query interval are taken from IGMPv3 and MLDv2 queries.
    """

    def __post_init__(self) -> None:
        if not 1 <= self.newest_version <= self.dialect.records_version:
            msg = f"{self.dialect.name} has no version {self.version}"
            raise ValueError(msg)
        if self.robustness < 1 or self.extra_delay_s < 0 or not 0 <= self.hops <= 255:
            raise ValueError(
                "robustness must be at least 1, the delay must not be negative, and the hop limit must be "
                "from 0 to 255"
            )

    def scaled(self, speed: float) -> HostConfig:
        """Return a copy of the host configuration with every duration divided by ``speed``.

        Counts are unchanged.
        """
        return replace(
            self,
            extra_delay_s=self.extra_delay_s / speed,
            unsolicited_v2_s=self.unsolicited_v2_s / speed,
            unsolicited_v3_s=self.unsolicited_v3_s / speed,
            query_interval_s=self.query_interval_s / speed,
            interval_unit_s=self.interval_unit_s / speed,
            v1_response_s=self.v1_response_s / speed,
        )

    @property
    def postpones_reports(self) -> bool:
        """Whether the host ignores a pending response to a general query when it schedules another response.

        Each general query then restarts the delay, contrary to RFC 9777 section 6.2 (mld_gq_start_work).
        """
        return self.linux and self.dialect is Dialect.MLD

    @property
    def newest_version(self) -> int:
        """The newest protocol version that the host supports."""
        return self.dialect.records_version if self.version is None else self.version
