"""Monitor the state of one link to one peer with pings and pongs.

Times are counted from the start of the transport, in seconds or in ticks.
"""

from __future__ import annotations

from ..probes.program import Endpoint, Transmit
from .config import ROUNDING_S, TICK_S, LinkConfig, first_tick_from, last_tick_until

_BACKOFF = 10
"""The timeout multiplier at startup and after a link goes down. It decreases by 1 per second."""
_TICKS_PER_SECOND = 5
_LATENCY_FACTOR = 2
_INITIAL_TIMEOUT_S = 20.0
"""The timeout during the first second, before kronosnet first derives it from the configured value."""


class Link:
    """Decides when to ping a peer over one link, and whether the link is up."""

    __slots__ = (
        "_backoff_tick",
        "_latency_s",
        "_period",
        "_pong_s",
        "_pongs",
        "_previous_timeout_s",
        "_samples",
        "config",
        "endpoint",
        "has_valid_mtu",
        "is_answered",
        "is_clear",
        "is_unanswered",
        "is_up",
        "peer",
        "ping_tick",
        "socket",
    )

    def __init__(self, config: LinkConfig, peer: int, socket: int) -> None:
        self.config = config
        self.peer = peer
        self.socket = socket
        self.endpoint = Endpoint(address=config.addresses[peer - 1], port=config.port)
        self.is_up = False
        self.has_valid_mtu = True
        """False after path MTU discovery has failed, which makes the link unusable for data."""
        self.ping_tick = 1
        """The tick at which the next ping is due."""
        self.is_clear = False
        """Whether the largest probe is known to be answered at once, so that it need not be sent."""
        self.is_answered = False
        """Whether regular pings are known to be answered at once. A filter may pass only larger packets."""
        self.is_unanswered = False
        """Whether the last ping is unanswered on a deterministic network, which will drop later pings too."""
        self._period = max(1, first_tick_from(config.ping_interval_s))
        self._pong_s: float | None = None
        self._pongs = 0
        self._latency_s = 0.0
        self._samples = 0
        self._backoff_tick = 0
        self._previous_timeout_s = _INITIAL_TIMEOUT_S

    def transmit(self, packet: bytes) -> Transmit:
        """Return the effect that sends a packet to the peer over this link."""
        return Transmit(payload=packet, to=self.endpoint, socket=self.socket)

    def timeout_s(self, tick: int) -> float:
        """Return the time without a pong after which the link goes down."""
        seconds = tick // _TICKS_PER_SECOND - self._backoff_tick // _TICKS_PER_SECOND
        if seconds <= 0:
            return self._previous_timeout_s
        return self.config.ping_timeout_s * max(1, _BACKOFF - seconds) + _LATENCY_FACTOR * self._latency_s

    def record_ping(self, tick: int) -> None:
        """Schedule the ping that follows the ping sent at ``tick``."""
        self.ping_tick = tick + self._period

    def expire(self, tick: int) -> bool:
        """Apply the timeout, and return whether the link went down."""
        if self._pong_s is None:
            return False
        timeout_s = self.timeout_s(tick)
        if tick * TICK_S - self._pong_s < timeout_s - ROUNDING_S:
            return False
        self._pong_s, self._pongs = None, 0
        self._backoff_tick, self._previous_timeout_s = tick, timeout_s
        was_up, self.is_up = self.is_up, False
        return was_up

    def receive_pong(self, round_trip_s: float, now: float) -> bool:
        """Process a pong, and return whether the link came up.

        A pong that took longer than the timeout keeps a link up, but does not help to bring it up.
        """
        self._pong_s = now
        self.is_unanswered = False
        if not 0 <= round_trip_s <= self.config.ping_timeout_s:
            return False
        self._samples = min(self._samples + 1, self.config.ping_precision)
        self._latency_s += (round_trip_s - self._latency_s) / self._samples
        if self.is_up:
            return False
        self.is_up = self._pongs >= self.config.pong_count
        self._pongs += 1
        return self.is_up

    def next_tick(self, tick: int) -> int:
        """Return the first tick after ``tick`` at which a ping may be due or the link may time out."""
        if self._pong_s is None:
            return tick + 1 if self.is_unanswered else self.ping_tick
        return max(tick + 1, min(self.ping_tick, first_tick_from(self._pong_s + self.config.ping_timeout_s)))

    # --- idling -------------------------------------------------------------------------------------------

    @property
    def stays_up(self) -> bool:
        """Whether the link is up and remains up if every further ping is answered immediately."""
        if not self.is_up or self._pong_s is None:
            return False
        gap_s = max(self.ping_tick * TICK_S - self._pong_s, self._period * TICK_S)
        return gap_s < self.config.ping_timeout_s - ROUNDING_S

    @property
    def stays_down(self) -> bool:
        """Whether the link is down and further pings cannot change its state."""
        return self.is_unanswered and self._pong_s is None

    def catch_up(self, now: float) -> None:
        """Account for the pings that were omitted while the link was idle.

        The peer would have answered all of them immediately if the link is up, and none if it is down.
        """
        omitted = (last_tick_until(now) - self.ping_tick) // self._period + 1
        if omitted <= 0:
            return
        self.ping_tick += omitted * self._period
        if self.is_up:
            self._pong_s = (self.ping_tick - self._period) * TICK_S
            precision = self.config.ping_precision
            added = min(omitted, precision - self._samples)
            self._latency_s *= (
                self._samples / (self._samples + added) * (1 - 1 / precision) ** (omitted - added)
            )
            self._samples += added
