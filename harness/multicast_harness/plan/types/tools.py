"""The base class of planned probe tools, which is the interface used by plans, records and verdicts.

Each tool has a subclass with its specific settings. ``PLAN_CLASSES`` lists the subclasses.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from dataclasses import dataclass
from enum import Enum
from typing import TYPE_CHECKING, Any, ClassVar, Self

from multicast_harness.net.protocols.probes.program import Cast
from multicast_harness.net.wire.membership import Address

if TYPE_CHECKING:  # avoids a circular import
    from multicast_harness.plan.types.model import PlanStream
    from multicast_harness.plan.types.tool_use import Use

STREAMS_PER_TOOL = 2
"""The stream numbers reserved per tool: the first for multicast replies, and the second for unicast."""


class Made(Enum):
    """The implementation that runs in a lab: the harness's built-in one or the installed program."""

    NATIVE = "native"
    SYSTEM = "system"


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanTool(ABC):
    """A tool that runs on ``hosts`` from ``start_s`` until it exits or is interrupted at ``stop_s``.

    ``number`` continues the numbering of the streams. ``version`` is the IP version. Times are in scenario
    seconds.
    """

    program: ClassVar[str]
    """The command name of the tool when it is installed."""
    asks: ClassVar[bool] = True
    """Whether the tool sends requests, and can therefore detect missing replies."""
    asks_group: ClassVar[bool] = False
    """Whether requests are sent to the group instead of to each peer."""

    name: str
    number: int
    made: Made
    version: int
    hosts: tuple[str, ...]
    start_s: float
    stop_s: float

    @classmethod
    @abstractmethod
    def planned(cls, use: Use[Any]) -> Self:
        """Plan the tool from its scenario entry, collecting validation errors."""

    # --- hosts --------------------------------------------------------------------------------------------

    @property
    def parties(self) -> tuple[str, ...]:
        """All hosts that run a part of the tool, without duplicates."""
        return self.hosts

    @abstractmethod
    def peers_of(self, host: str) -> tuple[str, ...]:
        """Return the peers that a host's statistics cover. Empty if the tool receives from any sender."""

    @property
    def ports(self) -> tuple[tuple[str, int], ...]:
        """The (host, UDP port) pairs that the tool's programs need exclusively."""
        return ()

    def shares_ports_with(self, other: PlanTool) -> bool:
        """Return whether one program serves both tools, in which case they may use the same port."""
        del other
        return False

    def not_heard(self, sender: str, receiver: str) -> str:
        """Describe the setting that makes ``receiver`` ignore ``sender``, or return "" if there is none."""
        del sender, receiver
        return ""

    # --- timing -------------------------------------------------------------------------------------------

    def start_of(self, host: str) -> float:
        """Return the time at which the program starts on a host."""
        del host
        return self.start_s

    @property
    @abstractmethod
    def period_s(self) -> float:
        """The interval between requests to a peer, or between received datagrams."""

    @property
    def uneven_s(self) -> float:
        """The maximum deviation from a constant rate at which datagrams are still recorded as one series."""
        return 0.0

    @property
    @abstractmethod
    def asks_until_s(self) -> float:
        """The time by which all requests have been sent, or infinity if the tool runs until interrupted."""

    @property
    def waits_s(self) -> float:
        """How long the tool waits for replies after its last request."""
        return 1.0

    # --- received traffic ---------------------------------------------------------------------------------

    @property
    @abstractmethod
    def heard_group(self) -> Address:
        """The group that the tool's hosts join."""

    @property
    @abstractmethod
    def casts(self) -> tuple[Cast, ...]:
        """The addressing modes of the datagrams that the tool counts."""

    @property
    def unicasts(self) -> bool:
        """Whether the tool's hosts send unicast datagrams to each other."""
        return Cast.UNICAST in self.casts

    @abstractmethod
    def answers(self) -> tuple[PlanStream, ...]:
        """Return the replies as streams, so that their delivery can be explained like any datagram's.

        Datagram n is reply n + 1, and is due when a tool that started without delay would request it.
        """

    # --- descriptions -------------------------------------------------------------------------------------

    @abstractmethod
    def settings(self) -> tuple[str, ...]:
        """Return descriptions of the settings, for printing a plan."""
