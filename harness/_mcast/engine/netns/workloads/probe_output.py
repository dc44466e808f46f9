"""Convert the output of an installed probe tool to the events that the built-in program would emit.

The parsers handle individual lines. Information that a tool does not print is derived from earlier lines: the
first reply, the number of duplicates, and the source of the datagrams that mcfirst received. This module
performs no I/O.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from ipaddress import ip_address
from typing import assert_never

from _mcast.engine.common.probe_programs import installed_program
from _mcast.net.addresses import try_parse
from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.probes.output_lines import (
    JoinEvent,
    McFirstStatistics,
    NoResponse,
    ParsedReply,
    ParsedStatistics,
    PeerStopped,
    PingStarted,
    ProbeEvent,
    WaitingForPeer,
)
from _mcast.net.protocols.probes.program import (
    AnswerReceived,
    Event,
    JoinRequest,
    OutputLine,
    PeerStatistics,
    RequestSentToAll,
)
from _mcast.net.wire.membership import Address
from _mcast.plan.types.tools import PlanTool

_PER_MESSAGE = (ParsedReply, RequestSentToAll)
_NOT_PRINTED = 0
"""The placeholder that is recorded as a reply's size if the probe tool does not print the size."""


@dataclass(slots=True)
class _Seen:
    """The statistics that are derived from a probe tool's output for one peer.

    Unicast and multicast replies are tracked separately.
    """

    duplicates: int = 0
    first: int | None = None


class ToolOutput:
    """Parses the output of one run of a tool, line by line."""

    def __init__(self, tool: PlanTool) -> None:
        installed = installed_program(tool)
        self._reader = installed.reader(tool)
        self._keeps_answers = installed.keeps_answers
        self._to_all = AnswerCast.BROADCAST if AnswerCast.BROADCAST in tool.casts else AnswerCast.MULTICAST
        self._seen: dict[tuple[Address, AnswerCast], _Seen] = {}
        self._joined: Address | None = None
        """The address that the probe tool joined: the source for a source-specific join, or the group for an
        any-source join.
        """

    def feed(self, line: str) -> Iterator[Event]:
        """Yield the events for one line of standard output."""
        events = self._reader.feed(line)
        if self._keeps_answers or not any(isinstance(event, _PER_MESSAGE) for event in events):
            yield OutputLine(text=line)
        yield from self._all(events)

    def close(self) -> Iterator[Event]:
        """Yield the events that can only be determined at the end of the output."""
        yield from self._all(self._reader.close())

    def _all(self, events: Iterable[ProbeEvent | Event]) -> Iterator[Event]:
        for event in events:
            if isinstance(event, Event):
                yield event
            else:
                yield from self._events(event)

    def _events(self, event: ProbeEvent) -> Iterator[Event]:
        match event:
            case ParsedReply():
                if (peer := _address(event.peer)) is not None:
                    yield self._answered(peer, event)
            case ParsedStatistics():
                if (peer := _address(event.peer)) is not None:
                    yield self._figures(peer, event)
            case NoResponse():
                if (peer := _address(event.peer)) is not None:
                    yield PeerStatistics(peer=peer, cast=AnswerCast.UNICAST, sent=0, received=0)
                    yield PeerStatistics(peer=peer, cast=self._to_all, sent=0, received=0)
            case JoinEvent():
                if (group := _address(event.group)) is not None:
                    source = _address(event.source or "")
                    self._joined = source or group
                    yield JoinRequest(group=group, source=source)
            case McFirstStatistics():
                if self._joined is not None:
                    first = 1 if event.datagrams else None
                    yield PeerStatistics(
                        peer=self._joined,
                        cast=AnswerCast.MULTICAST,
                        sent=0,
                        received=event.datagrams,
                        first=first,
                    )
            case WaitingForPeer() | PingStarted() | PeerStopped():
                return
            case _:
                assert_never(event)

    def _answered(self, peer: Address, read: ParsedReply) -> AnswerReceived:
        seen = self._seen.setdefault((peer, read.cast), _Seen())
        if read.duplicate:
            seen.duplicates += 1
        elif seen.first is None:
            seen.first = read.sequence
        return AnswerReceived(
            peer=peer,
            cast=read.cast,
            sequence=read.sequence,
            size=_NOT_PRINTED if read.size is None else read.size,
            distance=read.distance,
            duplicate=read.duplicate,
        )

    def _figures(self, peer: Address, read: ParsedStatistics) -> PeerStatistics:
        seen = self._seen.get((peer, read.cast), _Seen())
        return PeerStatistics(
            peer=peer,
            cast=read.cast,
            sent=read.sent,
            received=read.received,
            duplicates=read.duplicates or seen.duplicates,
            first=seen.first if read.first is None else read.first,
            least_s=read.least_s,
            mean_s=read.mean_s,
            most_s=read.most_s,
            deviation_s=read.deviation_s,
        )


def _address(text: str) -> Address | None:
    return try_parse(ip_address, text.partition("%")[0])
