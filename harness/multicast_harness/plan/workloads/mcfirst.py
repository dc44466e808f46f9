"""Planning for mcfirst, which listens to a group without sending any requests."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import TYPE_CHECKING, ClassVar, Self

from multicast_harness.net.protocols.probes.program import Cast
from multicast_harness.net.wire.membership import Address
from multicast_harness.plan.types.model import PlanStream
from multicast_harness.plan.types.tools import PlanTool

if TYPE_CHECKING:
    from multicast_harness.plan.types.tool_use import Use
    from multicast_harness.scenario.tools import McfirstUse

_PERIOD_S = 1.0
"""The nominal period used to record received datagrams, because the senders and rates are unknown."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanMcfirst(PlanTool):
    """mcfirst running on ``hosts`` and listening to ``group`` on ``port``.

    If ``source`` is not empty, only datagrams from that host count. ``count`` is the number of datagrams to
    wait for, or None to run until ``stop_s``.
    """

    program: ClassVar[str] = "mcfirst"
    asks: ClassVar[bool] = False

    group: Address
    port: int
    source: str
    count: int | None

    @classmethod
    def planned(cls, use: Use[McfirstUse]) -> Self:
        """Plan the tool from its scenario entry, collecting validation errors."""
        written = use.written
        hosts = use.hosts("mcfirst", written.mcfirst)
        if written.source is not None:
            use.node("source", written.source, use.names.hosts)
        return cls(
            **use.common,
            hosts=hosts,
            group=written.group,
            port=written.port,
            source=written.source or "",
            count=1 if written.count is None and written.timeout is None else written.count,
        )

    def peers_of(self, host: str) -> tuple[str, ...]:
        """Return no peers, because mcfirst receives from any sender."""
        del host
        return ()

    @property
    def period_s(self) -> float:
        """The nominal interval between datagrams that are recorded together."""
        return _PERIOD_S

    @property
    def asks_until_s(self) -> float:
        """Infinity, because the arrival time of the datagrams is unknown."""
        return math.inf

    @property
    def heard_group(self) -> Address:
        """The configured group."""
        return self.group

    @property
    def casts(self) -> tuple[Cast, ...]:
        """Multicast only."""
        return (Cast.MULTICAST,)

    def answers(self) -> tuple[PlanStream, ...]:
        """Return no streams, because the received datagrams belong to their sender's stream."""
        return ()

    def settings(self) -> tuple[str, ...]:
        """Return descriptions of the settings."""
        return (
            f"group {self.group}",
            *((f"source {self.source}",) if self.source else ()),
            f"port {self.port}",
            *(() if self.count is None else (f"count {self.count}",)),
        )
