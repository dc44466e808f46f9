"""Incremental parsers that turn lines of omping, ssmping, asmping and mcfirst output into events.

The formats follow omping 0.0.5 and ssmping 0.9.1. Unrecognised lines produce no event, so interleaved prompts
and warnings are harmless. Lines are parsed independently, except where a tool spreads information over
several lines, as in ssmping's statistics. Peers are kept as printed, which for omping is the name or address
given on its command line.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, replace

from _mcast.net.addresses import try_parse
from .cast import AnswerCast
from .program import AnswerStatistics

_MS = 1000.0


@dataclass(frozen=True, slots=True, kw_only=True)
class WaitingForPeer:
    """An event for omping's message that it is waiting for a response from a peer."""

    peer: str


@dataclass(frozen=True, slots=True, kw_only=True)
class JoinEvent:
    """An event for a probe tool's message that it has joined a group.

    ``source`` is None for an any-source join. ``peer`` is empty if the message names no peer.
    """

    group: str
    source: str | None = None
    peer: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class PingStarted:
    """The start of an ssmping or asmping run, with the peer and the local address."""

    peer: str
    own: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ParsedReply:
    """A reply that a probe tool received, with the UDP payload ``size`` in bytes and the round-trip
    ``time_s``.

    A field is None if the tool did not print the value.
    """

    peer: str
    cast: AnswerCast
    sequence: int
    size: int | None = None
    distance: int | None = None
    time_s: float | None = None
    duplicate: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class ParsedStatistics(AnswerStatistics):
    """The statistics that a tool has printed for a peer. ``first`` is None unless the tool prints it."""

    peer: str


@dataclass(frozen=True, slots=True, kw_only=True)
class NoResponse:
    """An event for omping's message that it never received a response from a peer."""

    peer: str


@dataclass(frozen=True, slots=True, kw_only=True)
class PeerStopped:
    """An event for omping's message that it stopped sending requests to a peer.

    ``reason`` is the message text.
    """

    peer: str
    reason: str


@dataclass(frozen=True, slots=True, kw_only=True)
class McFirstStatistics:
    """The final statistics of mcfirst: the bytes and datagrams received, and the duration."""

    size: int
    datagrams: int
    lasted_s: float


ProbeEvent = (
    WaitingForPeer
    | JoinEvent
    | PingStarted
    | ParsedReply
    | ParsedStatistics
    | NoResponse
    | PeerStopped
    | McFirstStatistics
)

_OMPING = re.compile(r"^\s*(?P<peer>\S+)\s+: (?P<rest>.*\S)\s*$")
_O_JOINED = re.compile(r"^joined \(S,G\) = \((?:\*|(?P<source>[^,\s]+)), ?(?P<group>[^)\s]+)\), pinging$")
_O_ANSWER = re.compile(
    r"^\s*(?P<cast>unicast|multicast|broadcast), seq=(?P<seq>\d{1,18})(?P<dup> \(dup\))?,"
    r" size=(?P<size>\d{1,18}) bytes(?:, dist=(?P<dist>\d{1,18}))?(?:, time=(?P<time>-?[\d.]+) ?ms)?"
)
_O_FIGURES = re.compile(
    r"^\s*(?P<cast>unicast|multicast|broadcast), xmt/rcv/%loss = (?P<sent>\d{1,18})/(?P<received>\d{1,18})"
    r"(?:\+(?P<dup>\d{1,18}))?/(?P<loss>-?\d+)%(?: \(seq>=(?P<first>\d{1,18}) -?\d+%\))?"
    r"(?:, min/avg/max/std-dev = ?(?P<rtt>[\d./-]+)?)?"
)
_O_STOPS = (
    "given amount of query messages was sent",
    "maximum number of query messages exhausted",
    "remote version received",
    "server told us to stop",
)


class OmpingParser:
    """A stateless parser for omping's lines. An instance can be discarded at any time."""

    __slots__ = ()

    def feed(self, line: str) -> tuple[ProbeEvent, ...]:
        """Parse a line of omping output and return at most one event."""
        match = _OMPING.match(line)
        if match is None:
            return ()
        event = _omping_event(match["peer"], match["rest"])
        return () if event is None else (event,)

    def close(self) -> tuple[ProbeEvent, ...]:
        """Finish parsing and return an empty tuple of remaining events, because this parser
        buffers nothing.
        """
        return ()


def _omping_event(peer: str, rest: str) -> ProbeEvent | None:
    event: ProbeEvent | None = None
    if rest == "waiting for response msg":
        event = WaitingForPeer(peer=peer)
    elif rest == "response message never received":
        event = NoResponse(peer=peer)
    elif joined := _O_JOINED.match(rest):
        event = JoinEvent(peer=peer, group=joined["group"], source=joined["source"])
    elif answer := _O_ANSWER.match(rest):
        event = _reply(peer, answer, int(answer["size"]))
    elif figures := _O_FIGURES.match(rest):
        event = _omping_figures(peer, figures)
    elif rest.startswith(_O_STOPS):
        event = PeerStopped(peer=peer, reason=rest)
    return event


def _reply(peer: str, match: re.Match[str], size: int | None = None) -> ParsedReply:
    return ParsedReply(
        peer=peer,
        cast=AnswerCast(match["cast"]),
        sequence=int(match["seq"]),
        size=size,
        distance=try_parse(int, match["dist"] or ""),
        time_s=_seconds(match["time"]),
        duplicate=match["dup"] is not None,
    )


def _omping_figures(peer: str, match: re.Match[str]) -> ParsedStatistics:
    received = int(match["received"])
    times = _round_trip_times(match["rtt"] or "") if received else (None,) * 4
    return ParsedStatistics(
        peer=peer,
        cast=AnswerCast(match["cast"]),
        sent=int(match["sent"]),
        received=received,
        duplicates=int(match["dup"] or 0),
        first=int(match["first"]) if match["first"] else None,
        least_s=times[0],
        mean_s=times[1],
        most_s=times[2],
        deviation_s=times[3],
    )


_S_JOINED = re.compile(
    r"^\s*(?:ssmping|asmping|mcfirst) joined \((?:S|\*),G\) = "
    r"\((?:\*|(?P<source>[^,\s]+)),(?P<group>[^)\s]+)\)"
)
_S_PINGING = re.compile(r"^\s*pinging (?P<peer>\S+) from (?P<own>\S+)\s*$")
_S_ANSWER = re.compile(
    r"^\s*(?P<cast>unicast|multicast) from (?P<peer>[^,\s]+), seq=(?P<seq>\d{1,18})"
    r" dist=(?P<dist>\S+) time=(?P<time>-?[\d.]+) ms(?P<dup> \(DUP!\))?"
)
_S_TITLE = re.compile(r"^--- (?P<peer>\S+) statistics ---")
_S_SENT = re.compile(r"^(?P<sent>\d{1,18}) packets transmitted, time \d{1,18} ms")
_S_CAST = re.compile(r"^(?P<cast>unicast|multicast):\s*$")
_S_RECEIVED = re.compile(
    r"^\s*(?P<received>\d{1,18}) packets received, -?\d+% packet loss"
    r"(?: since first mc packet \(seq (?P<first>\d{1,18})\) recvd)?"
)
_S_RTT = re.compile(r"^\s*rtt min/avg/max/std-dev = (?P<rtt>[\d./]+) ms")
_M_ANSWER = re.compile(r"^Received (?P<size>\d{1,18}) bytes from (?P<peer>\S+) after [\d.]+ ms")
_M_END = re.compile(
    r"^(?P<size>\d{1,18}) bytes \(payload\) and (?P<count>\d{1,18}) packets received"
    r" in (?P<time>[\d.]+) seconds"
)


class SsmpingParser:
    """A parser for ssmping and asmping lines. It combines multi-line statistics into one event."""

    __slots__ = ("_cast", "_peer", "_pending", "_sent")

    def __init__(self) -> None:
        self._peer = ""
        self._sent = 0
        self._cast: AnswerCast | None = None
        self._pending: ParsedStatistics | None = None

    def feed(self, line: str) -> tuple[ProbeEvent, ...]:
        """Parse a line of ssmping or asmping output and return the resulting events.

        If the line ends a multi-line statistics block, the result includes the statistics event.
        """
        if self._pending is not None and (match := _S_RTT.match(line)):
            return (self._completed(_round_trip_times(match["rtt"])),)
        return (*self.close(), *self._other(line))

    def close(self) -> tuple[ProbeEvent, ...]:
        """Return the buffered statistics event, if any, without waiting for its line of round-trip times."""
        if self._pending is None:
            return ()
        return (self._completed((None, None, None, None)),)

    def _other(self, line: str) -> tuple[ProbeEvent, ...]:
        if joined := _S_JOINED.match(line):
            self._peer = joined["source"] or ""
            return (JoinEvent(group=joined["group"], source=joined["source"]),)
        if pinging := _S_PINGING.match(line):
            # ssmping prints "S" for the source named in the previous line.
            self._peer = self._peer if pinging["peer"] == "S" else pinging["peer"]
            return (PingStarted(peer=self._peer, own=pinging["own"]),)
        if answer := _S_ANSWER.match(line):
            return (_reply(answer["peer"], answer),)
        return self._statistics(line)

    def _statistics(self, line: str) -> tuple[ProbeEvent, ...]:
        if title := _S_TITLE.match(line):
            self._peer, self._cast = title["peer"], None
        elif sent := _S_SENT.match(line):
            self._sent = int(sent["sent"])
        elif cast := _S_CAST.match(line):
            self._cast = AnswerCast(cast["cast"])
        elif self._cast is not None and (match := _S_RECEIVED.match(line)):
            self._pending = ParsedStatistics(
                peer=self._peer,
                cast=self._cast,
                sent=self._sent,
                received=int(match["received"]),
                first=int(match["first"]) if match["first"] else None,
            )
            self._cast = None
            # If there were no replies, no round-trip line follows.
            return self.close() if not self._pending.received else ()
        return ()

    def _completed(self, times: tuple[float | None, ...]) -> ParsedStatistics:
        figures = self._pending
        assert figures is not None
        self._pending = None
        return replace(figures, least_s=times[0], mean_s=times[1], most_s=times[2], deviation_s=times[3])


class McFirstParser:
    """A parser for the output of mcfirst.

    The output has no sequence numbers, so the parser numbers datagrams from 1.
    """

    __slots__ = ("_count",)

    def __init__(self) -> None:
        self._count = 0

    def feed(self, line: str) -> tuple[ProbeEvent, ...]:
        """Parse a line of mcfirst output and return at most one event."""
        if joined := _S_JOINED.match(line):
            self._count = 0
            return (JoinEvent(group=joined["group"], source=joined["source"]),)
        if answer := _M_ANSWER.match(line):
            self._count += 1
            return (
                ParsedReply(
                    peer=answer["peer"],
                    cast=AnswerCast.MULTICAST,
                    sequence=self._count,
                    size=int(answer["size"]),
                ),
            )
        if end := _M_END.match(line):
            return (
                McFirstStatistics(
                    size=int(end["size"]),
                    datagrams=int(end["count"]),
                    lasted_s=_seconds(end["time"], 1) or 0.0,
                ),
            )
        return ()

    def close(self) -> tuple[ProbeEvent, ...]:
        """Finish parsing and return an empty tuple of remaining events, because this parser
        buffers nothing.
        """
        return ()


def _seconds(text: str | None, divisor: float = _MS) -> float | None:
    value = try_parse(float, text or "")
    return None if value is None else value / divisor


def _round_trip_times(text: str) -> tuple[float | None, ...]:
    """Convert four slash-separated round-trip times from milliseconds to seconds. Missing values are None."""
    parts = [_seconds(part) for part in text.split("/")][:4]
    return (*parts, *(None,) * (4 - len(parts)))
