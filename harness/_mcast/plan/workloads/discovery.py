"""Planning for cluster nodes that discover each other at startup."""

from dataclasses import dataclass, replace
from typing import ClassVar, Self

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.wire.membership import Address
from _mcast.scenario.source.duration import text as seconds
lazy from _mcast.scenario.sections.tools import DiscoveryUse
from ..types.model import Cast as StreamCast
from ..types.model import PlanStream
from .cluster_nodes import PlanClusterNodes, starts
from .probe_replies import build_reply_streams
lazy from ..types.tool_use import Use


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanDiscovery(PlanClusterNodes):
    """Discovery in which each of ``hosts`` sends ``count`` requests to ``group``.

    If ``count`` is None, requests continue until ``stop_s``. A host that receives a request replies by
    unicast.
    """

    program: ClassVar[str] = "discovery"
    asks_group: ClassVar[bool] = True

    group: Address
    hops: int
    size: int
    interval_s: float
    count: int | None

    @classmethod
    def planned(cls, use: Use[DiscoveryUse]) -> Self:
        """Plan the tool from its scenario entry, collecting validation errors."""
        written = use.written
        hosts = use.hosts(
            "discovery", written.discovery, least=2, too_few="discovery requires at least two nodes"
        )
        return cls(
            **use.common,
            hosts=hosts,
            group=written.group,
            port=written.port,
            hops=written.ttl,
            size=written.size,
            interval_s=written.interval,
            count=written.count,
            starts=starts(use, written.starts, hosts),
        )

    def first_request(self, host: str) -> int:
        """Return the sequence number of a node's first discovery request.

        Requests are numbered by time: request n is scheduled n - 1 periods after the tool's start time.
        """
        return 1 + round((self.start_of(host) - self.start_s) / self.interval_s)

    @property
    def period_s(self) -> float:
        """The interval between a node's requests."""
        return self.interval_s

    @property
    def heard_group(self) -> Address:
        """The group that requests are sent to."""
        return self.group

    @property
    def casts(self) -> tuple[AnswerCast, ...]:
        """The addressing mode of discovery replies, which are always unicast."""
        return (AnswerCast.UNICAST,)

    def answers(self) -> tuple[PlanStream, ...]:
        """Return the multicast request stream and the unicast reply stream."""
        (replies,) = build_reply_streams(
            self, senders=self.hosts, port=self.port, source_port=self.port, size=self.size, hops=self.hops
        )
        return replace(replies, number=self.number, cast=StreamCast.MULTICAST), replies

    def settings(self) -> tuple[str, ...]:
        """Return a short description of each discovery setting, for the text form of a plan."""
        return (
            f"group {self.group}",
            f"port {self.port}",
            f"one request every {seconds(self.interval_s)}",
            *(() if self.count is None else (f"count {self.count}",)),
            *(f"{host} starts at {seconds(at_s)}" for host, at_s in self.starts),
        )
