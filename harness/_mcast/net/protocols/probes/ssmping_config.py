"""The settings of ssmpingd, ssmping, asmping and mcfirst.

The defaults match ssmping 0.9.1. In the original tools, most of these settings are not configurable: the
port, period and TTL are fixed.
"""

from __future__ import annotations

from dataclasses import dataclass

from _mcast.net.wire.membership import Address
from _mcast.net.wire.ssmping import DEFAULT_GROUPS, group_of

DEFAULT_PORT = 4321
DEFAULT_PERIOD_S = 1.0
DEFAULT_HOPS = 64


@dataclass(frozen=True, slots=True, kw_only=True)
class SsmpingServerConfig:
    """The settings of one ssmpingd instance for one IP ``version``.

    ``local`` is None to listen on all addresses. Answers that are longer than their request (``-v``, ``-s``)
    are rate-limited: each client gets one such answer every ``longer_every_s`` on average, and the total is
    limited to ``longer_bytes_per_s``. A request that exceeds a limit gets an answer of the same length as the
    request. If ``rationed`` is false, no limits apply, as in the original ssmpingd. That mode is intended for
    labs, where all clients are trusted.
    """

    version: int
    local: Address | None = None
    port: int = DEFAULT_PORT
    hops: int = DEFAULT_HOPS
    rationed: bool = True
    longer_every_s: float = DEFAULT_PERIOD_S
    longer_bytes_per_s: float = 1_000_000.0


@dataclass(frozen=True, slots=True, kw_only=True)
class SsmpingConfig:
    """The settings of an ssmping or asmping client. ``group`` is None for ssmping.

    ``local`` is the client address that ``server`` sees. The end of the ``group`` address is replaced with
    the fixed suffix that servers require. ``pid`` is a 32-bit value that distinguishes instances on one host.
    ``count`` is the number of requests, or None to run until interrupted. ``size`` is the requested answer
    size in bytes.
    """

    server: Address
    local: Address
    pid: int
    group: Address | None = None
    count: int | None = None
    wants_version: bool = False
    size: int | None = None
    period_s: float = DEFAULT_PERIOD_S
    port: int = DEFAULT_PORT
    hops: int = DEFAULT_HOPS

    @property
    def name(self) -> str:
        """The tool's name."""
        return "ssmping" if self.group is None else "asmping"

    @property
    def joined(self) -> Address:
        """The group that the client joins and specifies in its requests."""
        return DEFAULT_GROUPS[self.server.version] if self.group is None else group_of(self.group)

    @property
    def source(self) -> Address | None:
        """The source of a source-specific join, or None for an any-source join."""
        return self.server if self.group is None else None


@dataclass(frozen=True, slots=True, kw_only=True)
class McFirstConfig:
    """The settings of an mcfirst run, which ends after ``count`` datagrams or after ``time_s`` seconds.

    If neither limit is set, mcfirst waits for one datagram. A ``source`` of None means any source.
    ``rates_only`` suppresses the output line for each datagram.
    """

    group: Address
    port: int
    source: Address | None = None
    count: int | None = None
    time_s: float | None = None
    rates_only: bool = False

    @property
    def limit(self) -> int | None:
        """The number of datagrams after which mcfirst exits, or None if only the time limit applies."""
        return 1 if self.count is None and self.time_s is None else self.count
