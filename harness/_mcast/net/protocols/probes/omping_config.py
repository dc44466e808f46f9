"""The settings of omping 0.0.5.

The defaults match omping. Values that omping's command line accepts only with ``-F`` are allowed here.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from enum import Enum

from _mcast.net.wire.membership import Address
from _mcast.net.wire.ssmping import DEFAULT_GROUPS

DEFAULT_PORT = 4321
DEFAULT_PERIOD_S = 1.0
DEFAULT_HOPS = 64
_MIN_WAIT_S = 1.0
_WAIT_PERIODS = 3
_MIN_DUPLICATE_WINDOW = 1024
_DUPLICATE_WINDOW_S = 120.0


class TransportMethod(Enum):
    """The method by which omping sends its non-unicast answers.

    The options are any-source multicast, source-specific multicast and broadcast.
    """

    ASM = "asm"
    SSM = "ssm"
    IPBC = "ipbc"


class OmpingRole(Enum):
    """The role of an omping instance: send and answer queries, only send queries, or only request the peers'
    versions.
    """

    NORMAL = "normal"
    CLIENT = "client"
    VERSIONS = "versions"


@dataclass(frozen=True, slots=True, kw_only=True)
class Peer:
    """A peer node of omping, with its IP address and the name that the user specified."""

    name: str
    address: Address


@dataclass(frozen=True, slots=True, kw_only=True)
class OmpingConfig:
    """The settings of one omping instance."""

    local: Address
    peers: tuple[Peer, ...]
    """The peer nodes that omping queries. For a self-test, the only peer is the local address."""
    group: Address | None = None
    """The multicast group for answers, or None for omping's default group.

    In IPBC mode this is the broadcast address, which has no default.
    """
    port: int = DEFAULT_PORT
    period_s: float = DEFAULT_PERIOD_S
    """The interval between queries to each peer."""
    count: int | None = None
    """The number of queries per peer, or None for no limit."""
    timeout_s: float | None = None
    """The time limit, in seconds, after which omping exits unconditionally, or None for no limit."""
    hops: int = DEFAULT_HOPS
    mode: TransportMethod = TransportMethod.ASM
    role: OmpingRole = OmpingRole.NORMAL
    wait_s: float | None = None
    """The time, in seconds, for which omping keeps sending stop messages after it finishes.

    None selects three query intervals, with a minimum of 1 s. Infinity means no limit.
    """
    rate_s: float | None = None
    """The rate limit for answering one peer, as the minimum average interval between answered queries.

    None means that ``period_s`` is used, and 0 disables the limit.
    """
    quiet: int = 0
    """The quiet level. Level 1 suppresses the output line for each answer, and level 2 prints only the
    summary.
    """
    averages: bool = False
    """Whether the output line for each answer includes the average round-trip time and the loss so far."""
    finds_duplicates: bool = True
    ends_alone: bool = True
    """Whether omping exits automatically once it has sent all of its queries to every peer."""
    verbose: bool = False
    buffer: int | None = None
    """The socket buffer size in bytes, or None for the system default."""
    pid: int = 1
    """The process ID that is used as the prefix of omping's protocol IDs.

    It distinguishes instances on the same host.
    """

    @property
    def answer_destination(self) -> Address:
        """The group or broadcast address to which non-unicast answers are sent."""
        return DEFAULT_GROUPS[self.local.version] if self.group is None else self.group

    @property
    def is_self_test(self) -> bool:
        """Whether the omping run is a self-test, in which the local address is the only peer."""
        return tuple(peer.address for peer in self.peers) == (self.local,)

    @property
    def max_wait_s(self) -> float:
        """The time, in seconds, for which omping sends stop messages after printing its summary.

        The value is 0 if no peer queries this instance.
        """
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
        """The number of sequence numbers stored for duplicate detection, or 0 if duplicate detection is
        disabled.
        """
        if not self.finds_duplicates or self.period_s <= 0:
            return 0
        return max(_MIN_DUPLICATE_WINDOW, math.floor(_DUPLICATE_WINDOW_S / self.period_s) + 1)
