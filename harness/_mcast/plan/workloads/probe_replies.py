"""Model the replies of probe tools as streams, so that the delivery of each reply can be explained.

Most tools that send requests have two reply streams, one multicast and one unicast. The tools send the
replies themselves, so these streams are not part of a plan's ``streams``. Datagram n of a stream corresponds
to reply n + 1. Its scheduled time is the nominal time of the matching request, assuming that the tool starts
without delay.
"""

from dataclasses import replace

from _mcast.net.protocols.probes.cast import AnswerCast
from ..types.model import Cast, Plan, PlanStream
from ..types.tools import PlanTool

_IPV6_EXTRA_BYTES = 12
"""The extra bytes in an IPv6 reply, which contains longer addresses."""


def all_reply_streams(plan: Plan) -> tuple[PlanStream, ...]:
    """Return the reply streams of all probe tools in a plan.

    mcfirst has no reply streams, because the datagrams that it receives belong to the sender's stream.
    """
    return tuple(stream for tool in plan.tools for stream in tool.answers())


def unicast_stream_number(multicast: int) -> int:
    """Return the stream number of a probe tool's unicast replies.

    ``multicast`` is the number of the tool itself, which is also the number of its multicast stream.
    """
    return multicast + 1


def build_reply_streams(
    tool: PlanTool,
    *,
    senders: tuple[str, ...],
    port: int,
    size: int,
    hops: int,
    source_specific: bool = False,
    source_port: int = 0,
) -> tuple[PlanStream, ...]:
    """Return a probe tool's multicast and unicast reply streams, omitting any that the tool does not use.

    Broadcast replies have no stream, because they are not sent to a group.
    """
    multicast = PlanStream(
        name=tool.name,
        number=tool.number,
        cast=Cast.MULTICAST,
        group=tool.heard_group,
        port=port,
        source_port=source_port,
        source_specific=source_specific,
        senders=senders,
        receivers=tool.hosts,
        period_s=tool.period_s,
        size=size,
        ttl=hops,
        start_s=tool.start_s,
        stop_s=min(tool.stop_s, tool.asks_until_s),
    )
    unicast = replace(
        multicast,
        number=unicast_stream_number(tool.number),
        cast=Cast.UNICAST,
        senders=tool.parties,
        receivers=tool.parties,
    )
    streams = {AnswerCast.MULTICAST: multicast, AnswerCast.UNICAST: unicast}
    return tuple(stream for cast, stream in streams.items() if cast in tool.casts)


def reply_size(of_ipv4: int, version: int) -> int:
    """Return the size in bytes of a reply for an IP version, given its size over IPv4."""
    return of_ipv4 + (_IPV6_EXTRA_BYTES if version == 6 else 0)
