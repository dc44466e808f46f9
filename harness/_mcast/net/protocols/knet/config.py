"""The settings of one node's kronosnet transport."""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from enum import Enum

from _mcast.net.wire.knet import Crypto
from _mcast.net.wire.membership import Address

TICK_S = 0.2
"""The period at which kronosnet examines its timers."""
START_S = 0.5
"""The measured time that corosync 3.1.7 takes to configure its kronosnet links after it starts."""
ROUNDING_S = 1e-6
PONG_COUNT = 2
PING_PRECISION = 2048
PMTUD_INTERVAL_S = 30.0
IP_AND_UDP = {4: 28, 6: 48}
"""The length of the IP and UDP headers for each IP version."""
_LARGEST_PACKET = 65535
_SMALLEST_UDP_PAYLOAD = 508
"""The minimum IPv4 MTU minus the size of the largest headers that kronosnet supports (IPv6 and SCTP)."""


class LinkPolicy(Enum):
    """The rule that selects the links for a message, named as in corosync's ``link_mode``."""

    PASSIVE = "passive"
    ACTIVE = "active"
    ROUND_ROBIN = "rr"


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkConfig:
    """The settings of one link. ``addresses`` contains every node's address, in node list order.

    ``interface_mtu`` is the MTU of the local interface. ``ping_precision`` is the number of round trips over
    which the latency is averaged.
    """

    number: int
    addresses: tuple[Address, ...]
    port: int
    interface_mtu: int
    ping_interval_s: float
    ping_timeout_s: float
    pong_count: int = PONG_COUNT
    ping_precision: int = PING_PRECISION
    priority: int = 1

    @property
    def headers(self) -> int:
        """The length of the IP and UDP headers on this link."""
        return IP_AND_UDP[self.addresses[0].version]

    @property
    def largest_udp_payload(self) -> int:
        """The length of the largest UDP payload that the local interface sends without fragmentation."""
        return min(self.interface_mtu, _LARGEST_PACKET) - self.headers


@dataclass(frozen=True, slots=True, kw_only=True)
class KnetConfig:
    """The transport settings of the node at position ``own`` in ``nodes``, counted from 1.

    ``nodes`` holds the addresses that identify the nodes in events. A ``fixed_mtu`` other than 0 is the size
    of the largest IP packet, and replaces path MTU discovery. ``phase_s`` delays the node's timers, because
    real nodes take time to start and are not synchronised.
    """

    own: int
    nodes: tuple[Address, ...]
    links: tuple[LinkConfig, ...]
    policy: LinkPolicy = LinkPolicy.PASSIVE
    crypto: Crypto = field(default_factory=Crypto)
    fixed_mtu: int = 0
    pmtud_interval_s: float = PMTUD_INTERVAL_S
    phase_s: float = 0.0


def ping_timers(token_s: float, pong_count: int) -> tuple[float, float]:
    """Return the ping interval and timeout that corosync derives from the token timeout, in seconds."""
    token_ms = round(token_s * 1000)
    return token_ms // (2 * pong_count) / 1000, token_ms // pong_count / 1000


def smallest_data_mtu(crypto: Crypto) -> int:
    """Return the data MTU that applies until path MTU discovery has finished."""
    return crypto.data_mtu(_SMALLEST_UDP_PAYLOAD)


def first_tick_from(at_s: float) -> int:
    """Return the number of the first tick at or after a time."""
    return math.ceil((at_s - ROUNDING_S) / TICK_S)


def last_tick_until(at_s: float) -> int:
    """Return the number of the last tick at or before a time."""
    return math.floor((at_s + ROUNDING_S) / TICK_S)
