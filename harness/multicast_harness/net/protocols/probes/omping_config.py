"""The settings of omping 0.0.5.

The defaults match omping. Values that omping's command line accepts only with ``-F`` are allowed here.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from enum import Enum
from ipaddress import IPv4Address, IPv6Address

from multicast_harness.net.wire.membership import Address

DEFAULT_GROUPS: dict[int, Address] = {
    4: IPv4Address("232.43.211.234"),
    6: IPv6Address("ff3e::4321:1234"),
}
"""Default group by IP version. The IPv4 group is in the SSM range (RFC 4607), regardless of the mode."""
DEFAULT_PORT = 4321
DEFAULT_PERIOD_S = 1.0
DEFAULT_HOPS = 64
_MIN_WAIT_S = 1.0
_WAIT_PERIODS = 3
_MIN_DUPLICATE_WINDOW = 1024
_DUPLICATE_WINDOW_S = 120.0


class TransportMethod(Enum):
    """How non-unicast answers are sent: any-source multicast, source-specific multicast or broadcast."""

    ASM = "asm"
    SSM = "ssm"
    IPBC = "ipbc"


class OmpingRole(Enum):
    """Whether to send and answer queries, only send them, or only request the peers' versions."""

    NORMAL = "normal"
    CLIENT = "client"
    VERSIONS = "versions"


@dataclass(frozen=True, slots=True, kw_only=True)
class Peer:
    """Another node, with its name as the user specified it and its address."""

    name: str
    address: Address


@dataclass(frozen=True, slots=True, kw_only=True)
class OmpingConfig:
    """The settings of one omping instance."""

    local: Address
    peers: tuple[Peer, ...]
    """The other nodes. For a self-test, the only peer is ``local``."""
    group: Address | None = None
    """None selects omping's default. In IPBC mode this is the broadcast address, which has no default."""
    port: int = DEFAULT_PORT
    period_s: float = DEFAULT_PERIOD_S
    """The interval between queries to each peer."""
    count: int | None = None
    """The number of queries per peer, or None for no limit."""
    timeout_s: float | None = None
    """The time after which the program finishes unconditionally."""
    hops: int = DEFAULT_HOPS
    mode: TransportMethod = TransportMethod.ASM
    role: OmpingRole = OmpingRole.NORMAL
    wait_s: float | None = None
    """How long to send stop messages after finishing.

    None means three periods but at least 1 s, and inf means no limit.
    """
    rate_s: float | None = None
    """The minimum average interval between answered queries from one peer.

    None means the period, and 0 disables the limit.
    """
    quiet: int = 0
    """1 suppresses the line for each answer, and 2 prints only the summary."""
    averages: bool = False
    """Whether each answer's line includes the running average and loss."""
    finds_duplicates: bool = True
    ends_alone: bool = True
    """Whether to finish once all queries have been sent to every peer."""
    verbose: bool = False
    buffer: int | None = None
    """The socket buffer size in bytes, or None for the system default."""
    pid: int = 1
    """The prefix of this instance's IDs, which distinguishes instances on the same host."""

    @property
    def answer_destination(self) -> Address:
        """The group or broadcast address to which non-unicast answers are sent."""
        return DEFAULT_GROUPS[self.local.version] if self.group is None else self.group

    @property
    def is_self_test(self) -> bool:
        """Whether this is a self-test, with the local address as the only peer."""
        return tuple(peer.address for peer in self.peers) == (self.local,)

    @property
    def max_wait_s(self) -> float:
        """How long to send stop messages after the summary, or 0 if no peer queries this instance."""
        if self.is_self_test or self.role is OmpingRole.CLIENT:
            return 0.0
        if self.wait_s is None:
            return max(_MIN_WAIT_S, _WAIT_PERIODS * self.period_s)
        return self.wait_s

    @property
    def answer_period_s(self) -> float:
        """The minimum average interval between answered queries from one peer, or 0 for no limit."""
        return self.period_s if self.rate_s is None else self.rate_s

    @property
    def duplicate_window(self) -> int:
        """How many sequence numbers are stored for duplicate detection, or 0 if it is disabled."""
        if not self.finds_duplicates or self.period_s <= 0:
            return 0
        return max(_MIN_DUPLICATE_WINDOW, math.floor(_DUPLICATE_WINDOW_S / self.period_s) + 1)
