"""The qdevice daemon of one node, which obtains a vote from qnetd and passes it to votequorum.

The behaviour follows corosync-qdevice 3.0.3 without heuristics.
"""

from __future__ import annotations

import math
from collections.abc import Callable

from _mcast.net.wire.malformed import Malformed
from _mcast.net.wire.quorum import NO_RING, DeviceMessage, QuorumMessageType, Ring, parse_segment
from .config import DeviceConfig
from .connection import Connection

_RECONNECT_SHARE = 0.45
"""The mean of qdevice's random delay before it reconnects, as a fraction of the poll interval."""
START_AFTER_S = 4.0
"""The time for which an incomplete ring must be stable before qdevice starts. Labs use the same delay."""
_START_UP_S = 0.8
"""The measured time between the start of the real daemon and its first connection attempt."""
_VOTES = {QuorumMessageType.GRANT: True, QuorumMessageType.DENY: False, QuorumMessageType.WAIT: None}


class QDevice:
    """The client of qnetd.

    ``cast`` is called with each vote for the current ring, or with None while the daemon is waiting for a
    decision from qnetd. The real daemon repeats its vote periodically, but a repetition has an effect only
    after a new ring has formed. If ``keeps_vote`` is true, a quorate node keeps the vote when it loses its
    connection to qnetd, as it does with the lms algorithm and wait_for_all.
    """

    def __init__(
        self, node: int, config: DeviceConfig, cast: Callable[[bool | None, float], None], *, keeps_vote: bool
    ) -> None:
        self._node = node
        self._config = config
        self._cast = cast
        self._keeps_vote = keeps_vote
        self._connection: Connection | None = None
        self._is_connected = self._has_started = False
        self._closing: list[bytes] = []
        self._ring = NO_RING
        self._members: tuple[int, ...] = ()
        self._is_quorate = False
        self._vote: bool | None = None
        self._voting_since_s = 0.0
        self._poll_s = math.inf
        self._timer_s = math.inf
        """The time of the next connection attempt, connection timeout or heartbeat."""
        self._awaits_echo = False
        self._steady_since_s = math.inf
        self._is_idle = False

    @property
    def due_s(self) -> float:
        """The time at which ``tick`` must next be called."""
        retransmit_s = math.inf if self._connection is None else self._connection.due_s
        return min(self._poll_s, retransmit_s, math.inf if self._is_idle else self._timer_s)

    def flush(self, now: float) -> list[bytes]:
        """Return the datagrams to send to qnetd."""
        datagrams, self._closing = self._closing, []
        if self._connection is not None:
            datagrams += self._connection.flush(now)
        return datagrams

    def start(self, now: float, *, is_complete: bool) -> None:
        """Schedule the first connection after a ring has been synchronised, unless the daemon is running."""
        if not self._has_started:
            self._timer_s = now + _START_UP_S + (0.0 if is_complete else START_AFTER_S)

    def stop(self) -> None:
        """Close the connection."""
        if self._connection is not None:
            self._closing.append(self._connection.close())
        self._connection, self._is_connected, self._awaits_echo = None, False, False
        self._timer_s, self._is_idle = math.inf, False

    # --- notifications from votequorum ----------------------------------------------------------------------

    def ring_changed(self, ring: Ring, members: tuple[int, ...], now: float) -> None:
        """Request a vote from qnetd for a new ring."""
        self._ring, self._members = ring, members
        if self._is_connected:
            self._send_membership(now)
        elif self._vote:
            self._set_vote(vote=False, now=now)
        elif self._vote is not None:
            interval_s = self._config.poll_s
            self._poll_s = now + interval_s - (now - self._voting_since_s) % interval_s
            if self._connection is None:  # the daemon sleeps until it reconnects
                self._poll_s = max(self._poll_s, self._timer_s)

    def quorum_changed(self, now: float, *, quorate: bool) -> None:
        """Process a change in the node's quorum state."""
        self._is_quorate = quorate
        if self._is_connected:
            self._send(QuorumMessageType.QUORUM)
        elif self._vote:
            self._set_vote(vote=False, now=now)

    # --- inputs ---------------------------------------------------------------------------------------------

    def receive(self, payload: bytes, now: float) -> None:
        """Process a datagram from qnetd."""
        try:
            segment = parse_segment(payload)
        except Malformed:
            return
        if self._connection is None or segment.connection != self._connection.number:
            return
        if segment.message.kind is QuorumMessageType.CLOSE:
            self._connection = None
            self._disconnect(now, waits=True)
        elif (message := self._connection.receive(segment)) is not None:
            self._handle(message, now)

    def tick(self, now: float) -> None:
        """Process expired timers."""
        if self._poll_s <= now:
            self._set_vote(vote=self._vote, now=now)
        if self._is_idle or self._timer_s > now:
            return
        if self._connection is None:
            self._connect(now)
        elif not self._is_connected:
            self._disconnect(now, waits=False)
        elif self._awaits_echo and not self._holds_on:
            self._disconnect(now, waits=True)
        else:
            self._timer_s += self._config.heartbeat_s
            if not self._awaits_echo:
                self._awaits_echo = True
                self._send(QuorumMessageType.ECHO)

    def network_changed(self, now: float, *, is_repeatable: bool) -> None:
        """Resume sending heartbeats on their original schedule.

        If ``is_repeatable`` is true, heartbeats are suspended again after qnetd has answered a new heartbeat.
        """
        self._steady_since_s = now if is_repeatable else math.inf
        if self._is_idle:
            self._is_idle = False
            period_s = self._config.heartbeat_s
            self._timer_s += max(0, math.ceil((now - self._timer_s) / period_s)) * period_s

    # --- helpers --------------------------------------------------------------------------------------------

    @property
    def _holds_on(self) -> bool:
        return self._keeps_vote and self._is_quorate

    def _handle(self, message: DeviceMessage, now: float) -> None:
        if message.kind is QuorumMessageType.WELCOME:
            self._is_connected = True
            self._timer_s = now + self._config.heartbeat_s
            self._send_membership(now)
            self._send(QuorumMessageType.QUORUM)
        elif message.kind is QuorumMessageType.ECHO_REPLY:
            self._awaits_echo = False
            if self._timer_s - self._config.heartbeat_s > self._steady_since_s:
                self._is_idle = True
                self._send(QuorumMessageType.IDLE)
        elif message.kind in _VOTES:
            if message.ring == self._ring:
                self._set_vote(vote=_VOTES[message.kind], now=now)
            self._send(QuorumMessageType.VOTE_REPLY)

    def _connect(self, now: float) -> None:
        self._has_started = True
        self._connection = Connection(self._node, round(now * 1000) % 2**32)
        self._timer_s = now + (self._config.connect_timeout_s or self._config.heartbeat_s)
        self._send(QuorumMessageType.HELLO)

    def _disconnect(self, now: float, *, waits: bool) -> None:
        self.stop()
        if not self._holds_on:
            self._set_vote(vote=False, now=now)
        if waits:
            self._timer_s = now + _RECONNECT_SHARE * self._config.poll_s
        else:
            self._connect(now)

    def _send(self, kind: QuorumMessageType, members: tuple[int, ...] = ()) -> None:
        if self._connection is not None:
            self._connection.send(DeviceMessage(kind, self._ring, members))

    def _send_membership(self, now: float) -> None:
        self._send(QuorumMessageType.MEMBERSHIP, self._members)
        self._set_vote(vote=None, now=now)

    def _set_vote(self, *, vote: bool | None, now: float) -> None:
        if self._vote is None:
            self._voting_since_s = now
        self._vote, self._poll_s = vote, math.inf
        self._cast(vote, now)
