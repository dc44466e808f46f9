"""Control the rotation speed of the Totem token, and hold the token while the ring is idle.

After every message, a real token makes about thirty idle rotations and is then held by the ring's
representative. Corosync counts these rotations to detect an idle ring and a node that fails to receive, so
they cannot be omitted. Instead, the representative keeps the token for the duration of several rotations and
adds them to the token's rotation counter. Each node derives the number of token visits from that counter, so
limits that are measured in rotations keep their configured values and expire at the same times as in
corosync.
"""

from __future__ import annotations

import math

from _mcast.net.wire.totem import Token
from .config import TotemConfig

_BUSY_VISITS = 3
_MODULUS = 1 << 32
"""The value at which the token's rotation counter wraps around."""


class Pace:
    """Counts the visits of the token at one node of a ring with ``size`` members."""

    def __init__(self, config: TotemConfig, size: int, *, is_representative: bool) -> None:
        self.is_held = False
        """Whether this node believes that the representative is holding the token."""
        self.visits = 1
        """The number of token visits, including skipped rotations, that the latest visit represents."""
        self.message_s = -math.inf
        """The time at which this node last sent or received a new message."""
        self._config = config
        self._size = size
        self._rotation_s = size * config.hop_s
        self._is_representative = is_representative
        self._patience = config.idle_visits + is_representative
        self._counter = -1
        self._sequence = self._idle = self._new_messages = 0
        self._planned = 1
        self._busy_visits = 0

    def is_new(self, token: Token) -> bool:
        """Return whether the token's rotation counter has advanced. Otherwise the token is a duplicate."""
        return 0 < (token.rotation - self._counter) % _MODULUS < _MODULUS // 2

    def arrive(self, token: Token, now: float) -> bool:
        """Increment the token's rotation counter. Return whether the ring was idle since the last visit."""
        self.visits = max(1, (token.rotation - self._counter) % _MODULUS // self._size)
        self._counter = token.rotation
        token.rotation = (token.rotation + 1) % _MODULUS
        self._new_messages = token.sequence - self._sequence
        self._sequence = token.sequence
        if not self._new_messages:
            self._idle += self.visits
        elif self._is_representative or self.visits == 1 or not self._rotation_s:
            self._idle = 0
        else:  # the message may have been sent before the representative's pause
            self._idle = round(min(self.visits - 1, (now - self.message_s) / self._rotation_s))
        self.is_held = self._idle >= self._patience
        return not self._new_messages

    def sent(self, token: Token, now: float) -> None:
        """Record that this node has sent new messages during the token's current visit."""
        self._new_messages += token.sequence - self._sequence
        self._sequence = token.sequence
        self.message_s = now
        self.is_held = False
        self._idle = 0

    def expect_work(self) -> None:
        """Disable skipping for the next few rotations, while the ring forms and synchronises."""
        self._busy_visits = _BUSY_VISITS

    def cancel_hold(self) -> None:
        """Restart the count of idle visits, because a node has a message to send."""
        self.is_held = False
        self._idle = 0

    def begin_pause(self, token: Token, *, is_stalled: bool) -> float:
        """Return how long the representative keeps the token to account for the following rotations.

        Rotations are not skipped while the ring is busy. The ring is busy while it is forming or while flow
        control is delaying messages, unless the ring is stalled.
        """
        config = self._config
        if not self._rotation_s:
            return 0.0
        full = min(config.window, config.most_messages)
        is_busy = self._new_messages >= full or (
            not is_stalled and (self._busy_visits > 0 or token.sent >= full)
        )
        if is_busy or (config.every_rotation and self._size > 1):
            self._planned = 1
        else:
            fitting = int(config.hold_s / self._rotation_s)
            self._planned = max(1, min(self._patience - self._idle, fitting))
        self._busy_visits = max(0, self._busy_visits - 1)
        return self._planned * self._rotation_s

    def end_pause(self, token: Token) -> None:
        """Advance the token's rotation counter by the rotations that were skipped during the pause."""
        token.rotation = (token.rotation + (self._planned - 1) * self._size) % _MODULUS

    def shift(self, by_s: float) -> None:
        """Advance the stored timestamp by ``by_s`` seconds."""
        self.message_s += by_s
