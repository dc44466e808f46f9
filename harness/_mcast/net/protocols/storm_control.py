"""Storm control: a limit on the rate of multicast packets that a port accepts.

Multicast above the rate is dropped, with a burst allowance of one second's worth of packets. Other traffic is
unaffected. The algorithm is the token bucket of nftables' ``limit rate over`` (net/netfilter/nft_limit.c),
which labs use. Tokens accumulate up to the burst size, and each accepted packet consumes one. This module
never reads a clock.
"""

from __future__ import annotations

import math
from dataclasses import dataclass


@dataclass(frozen=True, slots=True, kw_only=True)
class PortLimit:
    """The maximum ingress rate of ``port``, in multicast packets per second."""

    port: str
    rate_per_s: float

    @property
    def burst(self) -> int:
        """The burst size, in packets. It is 0 if the port blocks all multicast."""
        return math.ceil(self.rate_per_s)


class TokenBucket:
    """The token bucket of one port. It starts full."""

    def __init__(self, limit: PortLimit, now: float) -> None:
        self.limit = limit
        self._left = float(limit.burst)
        self._counted_s = now

    def try_consume(self, now: float) -> bool:
        """Return whether a packet that arrives at time ``now`` is within the rate limit.

        An accepted packet consumes one token.
        """
        earned = (now - self._counted_s) * self.limit.rate_per_s
        self._left = min(self._left + earned, float(self.limit.burst))
        self._counted_s = now
        if self._left < 1:
            return False
        self._left -= 1
        return True
