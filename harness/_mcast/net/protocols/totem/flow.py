"""Totem flow control: the nodes share a send window in proportion to their backlogs."""

from __future__ import annotations

from _mcast.net.wire.totem import Token
from .config import TotemConfig


class FlowControl:
    """Tracks one Totem node's contribution to the flow control counters in the token.

    The counters hold the number of messages sent and the number of messages queued during the last token
    rotation.
    """

    def __init__(self, config: TotemConfig) -> None:
        self._config = config
        self._sent = self._backlog = self._waiting = 0

    def allowed(self, token: Token, waiting: int) -> int:
        """Return how many messages the node may send, given ``waiting`` queued messages."""
        self._waiting = waiting
        allowed = min(self._config.most_messages, max(0, self._config.window - token.sent))
        of_all = token.backlog + waiting - self._backlog
        share = self._config.window * self._backlog // of_all if of_all > 0 else 0
        return min(allowed, share) if share else allowed

    def count(self, token: Token, sent: int) -> None:
        """Update the flow control counters in the Totem token.

        This node's current values replace the values that it contributed in the previous token rotation.
        """
        token.sent = max(0, token.sent + sent - self._sent)
        token.backlog = max(0, token.backlog + self._waiting - self._backlog)
        self._sent, self._backlog = sent, self._waiting

    def reset(self) -> None:
        """Reset the counters for a new ring."""
        self._sent = self._backlog = self._waiting = 0
