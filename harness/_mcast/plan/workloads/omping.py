"""Planning for omping, in which each node queries all others and they reply by unicast and multicast."""

import math
from dataclasses import dataclass, field
from typing import ClassVar, Self

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.probes.omping_config import TransportMethod
from _mcast.net.wire.membership import Address
from _mcast.net.wire.ssmping import DEFAULT_GROUPS
from _mcast.scenario.source.duration import text as seconds
lazy from _mcast.scenario.sections.tools import OmpingUse
from ..types.model import PlanStream
from ..types.tools import PlanTool
from .probe_replies import build_reply_streams, reply_size
lazy from ..types.tool_use import Use

_REPLY_SIZE = 69
"""The size, in bytes, of an omping reply over IPv4, as measured in a packet capture."""
_WAIT_INTERVALS, _MIN_WAIT_S = 3, 1.0
"""The default time for which omping waits for unfinished peers (omping's -w option).

The first value is the waiting time in query intervals, and the second value is the minimum waiting time in
seconds.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanOmping(PlanTool):
    """omping running on ``hosts``.

    A ``group`` of None selects omping's default. ``period_s`` is the interval between queries to the same
    node. ``count`` is the number of queries from each node to each peer, or None to run until ``stop_s``.
    """

    program: ClassVar[str] = "omping"

    mode: TransportMethod
    group: Address | None
    port: int
    count: int | None
    period_s: float = field()  # otherwise the base class property would become the default
    hops: int

    @classmethod
    def planned(cls, use: Use[OmpingUse]) -> Self:
        """Plan the tool from its scenario entry, collecting validation errors."""
        written = use.written
        hosts = use.hosts("omping", written.omping, least=2, too_few="omping requires at least two nodes")
        mode = TransportMethod(written.mode)
        if mode is TransportMethod.IPBC and use.common["version"] == 6:
            use.mistake("mode", "ipbc mode requires IPv4, because IPv6 has no broadcast")
        if mode is TransportMethod.IPBC and written.group is not None:
            use.mistake(
                "group",
                "a group cannot be set in ipbc mode, which sends replies to the network's broadcast address",
            )
        return cls(
            **use.common,
            hosts=hosts,
            mode=mode,
            group=written.group,
            port=written.port,
            count=written.count,
            period_s=written.interval,
            hops=written.ttl,
        )

    @property
    def ports(self) -> tuple[tuple[str, int], ...]:
        """The (host, UDP port) pairs that omping uses. All nodes use the same port number."""
        return tuple((name, self.port) for name in self.hosts)

    @property
    def asks_until_s(self) -> float:
        """The time by which all queries have been sent."""
        return math.inf if self.count is None else self.start_s + self.count * self.period_s

    @property
    def waits_s(self) -> float:
        """How long omping keeps replying to its peers after its last query."""
        return max(_MIN_WAIT_S, _WAIT_INTERVALS * self.period_s)

    @property
    def heard_group(self) -> Address:
        """The multicast group that omping joins: the configured group, or omping's default if none is
        configured.
        """
        return DEFAULT_GROUPS[self.version] if self.group is None else self.group

    @property
    def casts(self) -> tuple[AnswerCast, ...]:
        """The addressing modes of omping's replies.

        Each query gets one unicast reply and one multicast or broadcast reply.
        """
        to_all = AnswerCast.BROADCAST if self.mode is TransportMethod.IPBC else AnswerCast.MULTICAST
        return AnswerCast.UNICAST, to_all

    def answers(self) -> tuple[PlanStream, ...]:
        """Return the multicast and unicast reply streams."""
        return build_reply_streams(
            self,
            senders=self.hosts,
            port=self.port,
            source_port=self.port,
            size=reply_size(_REPLY_SIZE, self.version),
            hops=self.hops,
            source_specific=self.mode is TransportMethod.SSM,
        )

    def settings(self) -> tuple[str, ...]:
        """Return a short description of each omping setting, for the text form of a plan."""
        return (
            *(() if self.group is None else (f"group {self.group}",)),
            f"port {self.port}",
            f"one query every {seconds(self.period_s)}",
            *(() if self.mode is TransportMethod.ASM else (f"mode {self.mode.value}",)),
            *(() if self.count is None else (f"count {self.count}",)),
        )
