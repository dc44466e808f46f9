"""Facts about probes that received no replies, and about pings."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import ClassVar

from .observation import Fact
from .patterns import NEGLIGIBLE_LOSS


@dataclass(frozen=True, slots=True, kw_only=True)
class PeerSilent(Fact):
    """An observation that a peer never responded to the probes of the node ``where``.

    ``refused`` means that no program listens on the peer's probe port.
    """

    subject: ClassVar[str] = "loss and duplicates in probe results"
    is_always_abnormal: ClassVar[bool] = True

    peer: str
    tool: str = ""
    refused: bool = False

    def describe(self) -> str:
        """Name the peer that did not respond."""
        text = f"{self.peer or 'the server'} did not respond"
        return text + (": connection refused" if self.refused else "")


@dataclass(frozen=True, slots=True, kw_only=True)
class NothingHeard(Fact):
    """The fact that a group listener (mcfirst) received no datagrams for ``lasted_s`` seconds.

    ``lasted_s`` is None if the duration is unknown.
    """

    subject: ClassVar[str] = "loss and duplicates in probe results"
    is_always_abnormal: ClassVar[bool] = True

    group: str
    lasted_s: float | None = None

    def describe(self) -> str:
        """Name the group that delivered nothing."""
        return f"no datagrams were received for {self.group}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Pinged(Fact):
    """The result of sending echo requests in packets of ``size`` bytes.

    ``mean_s`` is the mean round-trip time. ``extras`` holds the counts of duplicate and corrupted replies.
    """

    subject: ClassVar[str] = "ping loss"

    peer: str
    size: int
    sent: int
    received: int
    mean_s: float | None = field(default=None, repr=False, compare=False)
    extras: tuple[tuple[str, int], ...] = field(default=(), repr=False)

    def describe(self) -> str:
        """Count the replies."""
        return f"{self.peer} replied to {self.received} of {self.sent} pings ({self.size} bytes each)"

    @property
    def is_abnormal(self) -> bool:
        """Whether the loss is more than negligible."""
        return self.sent - self.received > NEGLIGIBLE_LOSS * self.sent
