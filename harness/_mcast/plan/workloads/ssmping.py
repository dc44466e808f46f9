"""Planning for ssmping and asmping. Clients query one ssmpingd, which replies by unicast and multicast."""

import math
from dataclasses import dataclass, replace
from typing import Any, ClassVar, Self

from _mcast.net.protocols.firewall.frames import EPHEMERAL_PORT
from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.wire.membership import Address
from _mcast.net.wire.ssmping import DEFAULT_GROUPS, group_of
from _mcast.scenario.source.duration import text as seconds
lazy from _mcast.scenario.sections.tools import AsmpingUse, SsmpingUse
from ..types.model import PlanStream
from ..types.tools import PlanTool
from .probe_replies import build_reply_streams, reply_size
lazy from ..types.tool_use import Use

HOPS = 64
_PORT = 4321
_PERIOD_S = 1.0
"""The request interval, which is fixed in ssmping and asmping 0.9.1."""
_REPLY_SIZE = 38
"""The size, in bytes, of an ssmpingd reply over IPv4, as measured in a packet capture."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SsmpingdClients(PlanTool):
    """Base class for ssmping and asmping, whose clients send requests to an ssmpingd server.

    ``hosts`` are the clients, and ``server`` runs ssmpingd. ``count`` is the number of requests per client,
    or None to run until ``stop_s``. ``size`` is the requested reply size in bytes.
    """

    hears_server_alone: ClassVar[bool]

    server: str
    count: int | None
    size: int | None

    @property
    def parties(self) -> tuple[str, ...]:
        """The hosts that take part in an ssmping or asmping test: the server, followed by the clients."""
        return tuple(dict.fromkeys((self.server, *self.hosts)))

    def peers_of(self, host: str) -> tuple[str, ...]:
        """Return the server, which is the only peer of every client."""
        del host
        return (self.server,)

    @property
    def ports(self) -> tuple[tuple[str, int], ...]:
        """The server's port. Clients use ephemeral ports."""
        return ((self.server, _PORT),)

    def shares_ports_with(self, other: PlanTool) -> bool:
        """Return whether this probe tool and ``other`` are clients of the same ssmpingd server."""
        return isinstance(other, SsmpingdClients) and (self.server, self.made) == (other.server, other.made)

    @property
    def period_s(self) -> float:
        """The interval between requests."""
        return _PERIOD_S

    @property
    def asks_until_s(self) -> float:
        """The time by which all requests have been sent."""
        return math.inf if self.count is None else self.start_s + self.count * _PERIOD_S

    @property
    def casts(self) -> tuple[AnswerCast, ...]:
        """The addressing modes of the replies.

        Each request gets one unicast reply and one multicast reply.
        """
        return AnswerCast.UNICAST, AnswerCast.MULTICAST

    def answers(self) -> tuple[PlanStream, ...]:
        """Return the multicast and unicast reply streams."""
        multicast, unicast = build_reply_streams(
            self,
            senders=(self.server,),
            port=_PORT,
            size=max(self.size or 0, reply_size(_REPLY_SIZE, self.version)),
            hops=HOPS,
            source_specific=self.hears_server_alone,
        )
        # The server replies to the client's port. The unicast stream has the ports of a request.
        return replace(multicast, port=EPHEMERAL_PORT, source_port=_PORT), unicast

    def settings(self) -> tuple[str, ...]:
        """Return a short description of each client setting, for the text form of a plan."""
        return (
            f"ssmpingd on {self.server}",
            f"one request every {seconds(_PERIOD_S)}",
            *(() if self.count is None else (f"count {self.count}",)),
            *(() if self.size is None else (f"reply size {self.size} bytes",)),
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanSsmping(SsmpingdClients):
    """ssmping running on ``hosts``, which join the group with ``server`` as the only source."""

    program: ClassVar[str] = "ssmping"
    hears_server_alone: ClassVar[bool] = True

    @classmethod
    def planned(cls, use: Use[SsmpingUse]) -> Self:
        """Plan the tool from its scenario entry, collecting validation errors."""
        return cls(**use.common, **_client_fields(use, "ssmping", use.written.ssmping))

    @property
    def heard_group(self) -> Address:
        """The fixed multicast group that ssmping joins, which is the same as omping's default group."""
        return DEFAULT_GROUPS[self.version]


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanAsmping(SsmpingdClients):
    """asmping running on ``hosts``, which join ``group`` for any source.

    asmping overwrites the last part of the group address.
    """

    program: ClassVar[str] = "asmping"
    hears_server_alone: ClassVar[bool] = False

    group: Address

    @classmethod
    def planned(cls, use: Use[AsmpingUse]) -> Self:
        """Plan the tool from its scenario entry, collecting validation errors."""
        fields = _client_fields(use, "asmping", use.written.asmping)
        return cls(**use.common, **fields, group=use.written.group)

    @property
    def heard_group(self) -> Address:
        """The multicast group that asmping joins.

        asmping derives the address by overwriting the last part of the configured group address.
        """
        return group_of(self.group)

    def settings(self) -> tuple[str, ...]:
        """Return a short description of each asmping setting.

        The group is listed directly after the server.
        """
        server, *others = SsmpingdClients.settings(self)
        return server, f"group {self.group}", *others


def _client_fields(
    use: Use[SsmpingUse] | Use[AsmpingUse], key: str, written: tuple[str, ...]
) -> dict[str, Any]:
    """Resolve the server and the clients, and return the fields that both tools have."""
    server = use.names.canonical(use.written.server)
    is_known = use.node("server", server, use.names.nodes)
    hosts = use.hosts(key, written, but=server, too_few="no client nodes are selected")
    if is_known and server in hosts:
        use.mistake(key, f"{server} runs the ssmpingd server, so it cannot also be a client")
    return {"hosts": hosts, "server": server, "count": use.written.count, "size": use.written.size}
