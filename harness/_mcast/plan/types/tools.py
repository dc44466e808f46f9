"""The base class of planned probe tools, which is the interface used by plans, records and verdicts.

Each tool has a subclass with its specific settings. ``PLAN_CLASSES`` lists the subclasses.
"""

import math
from abc import ABC, abstractmethod
from dataclasses import dataclass
from typing import Any, ClassVar, Self

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.wire.membership import Address
from .implementations import Made
from .streams import Cast as StreamCast
from .streams import with_reply_ports
lazy from .fencing import FencingPolicy
lazy from .streams import PlanStream
lazy from .tool_use import Use

STREAMS_PER_TOOL = 2
"""The number of stream numbers reserved for each probe tool.

The first number is for multicast replies, and the second is for unicast replies.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanTool(ABC):
    """A probe tool that runs on ``hosts`` from ``start_s`` until it exits or is interrupted at ``stop_s``.

    Tools and streams share one sequence of numbers, so ``number`` follows the last stream number. ``version``
    is the IP version. Times are in scenario seconds.
    """

    program: ClassVar[str]
    """The name of the executable for the installed version of the probe tool."""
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
        """All hosts that run one of the tool's programs, whether client or server, without duplicates."""
        return self.hosts

    @property
    def helpers(self) -> tuple[str, ...]:
        """Additional hosts that exchange unrecorded unicast traffic with the hosts in ``parties``."""
        return ()

    @property
    def installed_fencing(self) -> FencingPolicy | None:
        """The policy of the fencing software that a lab runs on the tool's hosts, if any."""
        return None

    def peers_of(self, host: str) -> tuple[str, ...]:
        """Return the peers for which the tool on a host reports statistics, by default all other hosts.

        Return an empty tuple if the tool accepts datagrams from any sender.
        """
        return tuple(name for name in self.hosts if name != host)

    @property
    def ports(self) -> tuple[tuple[str, int], ...]:
        """The (host, UDP port) pairs that the probe tool needs for its exclusive use."""
        return ()

    def shares_ports_with(self, other: PlanTool) -> bool:
        """Return whether this tool and ``other`` use the same server program, and may therefore
        share a port.
        """
        del other
        return False

    def not_heard(self, sender: str, receiver: str) -> str:
        """Describe the probe tool setting that makes ``receiver`` ignore ``sender``.

        Return an empty string if no setting has that effect.
        """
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
        """The interval, in seconds, between the probe tool's requests to a peer.

        For a tool that sends no requests, this is the interval between received datagrams.
        """

    @property
    def uneven_s(self) -> float:
        """The tolerance, in seconds, for jitter in the timing of the probe tool's datagrams.

        Datagrams whose timing stays within this tolerance of a constant rate are recorded as one series.
        """
        return 0.0

    @property
    def asks_until_s(self) -> float:
        """The time by which all requests have been sent, or infinity if the tool runs until interrupted."""
        return math.inf

    @property
    def waits_s(self) -> float:
        """How long the tool waits for replies after its last request."""
        return 1.0

    # --- received traffic ---------------------------------------------------------------------------------

    @property
    @abstractmethod
    def heard_group(self) -> Address:
        """The multicast group that the hosts running the probe tool join."""

    @property
    @abstractmethod
    def casts(self) -> tuple[AnswerCast, ...]:
        """The kinds of datagram, unicast or multicast, that the probe tool counts."""

    @property
    def unicasts(self) -> bool:
        """Whether the tool's hosts send unicast datagrams to each other."""
        return AnswerCast.UNICAST in self.casts

    def related_packets(
        self, stream: PlanStream, sender: str, receiver: str
    ) -> tuple[tuple[PlanStream, str, str], ...]:
        """Return the stream, sender and receiver of the other packets on which an exchange depends.

        By default, a unicast request depends on its reply.
        """
        if stream.cast is not StreamCast.UNICAST or self.asks_group:
            return ()
        return ((with_reply_ports(stream), receiver, sender),)

    @abstractmethod
    def answers(self) -> tuple[PlanStream, ...]:
        """Return the tool's replies as streams, so that the delivery of each reply can be explained.

        Datagram n of a stream corresponds to reply n + 1. Its scheduled time is the nominal time of the
        matching request, assuming that the tool starts without delay.
        """

    def listens_to(self, stream: PlanStream, sender: str) -> bool:
        """Return whether the tool receives a sender's datagrams of another traffic entry."""
        del stream, sender
        return False

    def first_payload(self, host: str, size: int) -> int:
        """Return the size of the first UDP payload with which a host sends a message of ``size`` bytes."""
        del host
        return size

    @property
    def largest_payload(self) -> int:
        """The size, in bytes, of the largest UDP payload that the tool lets IP fragment."""
        return max((stream.size for stream in self.answers()), default=0)

    # --- descriptions -------------------------------------------------------------------------------------

    @abstractmethod
    def settings(self) -> tuple[str, ...]:
        """Return a short description of each of the tool's settings, for the text form of a plan."""
