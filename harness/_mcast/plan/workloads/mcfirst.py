"""Planning for mcfirst, which listens to a group without sending any requests."""

from dataclasses import dataclass
from typing import ClassVar, Self

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.wire.membership import Address
lazy from _mcast.scenario.sections.tools import McfirstUse
from ..types.model import PlanStream
from ..types.tools import PlanTool
lazy from ..types.tool_use import Use

_PERIOD_S = 1.0
"""The nominal period, in seconds, at which mcfirst's received datagrams are recorded.

A nominal value is used because the senders and their rates are unknown.
"""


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
            source=use.names.canonical(written.source or ""),
            count=1 if written.count is None and written.timeout is None else written.count,
        )

    def peers_of(self, host: str) -> tuple[str, ...]:
        """Return an empty tuple, because mcfirst accepts datagrams from any sender and has no fixed peers."""
        del host
        return ()

    @property
    def period_s(self) -> float:
        """The nominal interval between received datagrams, which is used to record them as a series."""
        return _PERIOD_S

    @property
    def heard_group(self) -> Address:
        """The multicast group that mcfirst listens to."""
        return self.group

    @property
    def casts(self) -> tuple[AnswerCast, ...]:
        """The addressing mode of the datagrams that mcfirst counts, which is always multicast."""
        return (AnswerCast.MULTICAST,)

    def answers(self) -> tuple[PlanStream, ...]:
        """Return an empty tuple, because mcfirst has no reply streams.

        The datagrams that mcfirst receives belong to the sender's stream.
        """
        return ()

    def listens_to(self, stream: PlanStream, sender: str) -> bool:
        """Return whether a sender's datagrams match the group, the port and the source."""
        is_multicast = stream.cast.value == AnswerCast.MULTICAST.value
        return (
            is_multicast
            and (stream.group, stream.port) == (self.group, self.port)
            and self.source in {"", sender}
        )

    def settings(self) -> tuple[str, ...]:
        """Return a short description of each mcfirst setting, for the text form of a plan."""
        return (
            f"group {self.group}",
            *((f"source {self.source}",) if self.source else ()),
            f"port {self.port}",
            *(() if self.count is None else (f"count {self.count}",)),
        )
