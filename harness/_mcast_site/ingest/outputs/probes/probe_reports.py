"""Parsers that turn the output of omping, ssmping, asmping and mcfirst into probe statistics.

Per-reply lines show when a stream stopped, whereas a summary only shows how much arrived. If the command line
is missing, omping is assumed to have used its default interval of one second, unless the run has implausibly
many requests for that rate.
"""

import re
import shlex
from bisect import bisect_left
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.probes.output_lines import (
    JoinEvent,
    McFirstParser,
    McFirstStatistics,
    NoResponse,
    OmpingParser,
    ParsedReply,
    ParsedStatistics,
    PingStarted,
    ProbeEvent,
    SsmpingParser,
    WaitingForPeer,
)
from _mcast_site.diagnosis.tally import SequenceTracker
from _mcast_site.facts.host_multicast import HostAddress
from _mcast_site.facts.observation import Place
from _mcast_site.facts.patterns import ProbeFigures
from _mcast_site.facts.probes import NothingHeard, PeerSilent
from ..base.output_format import Block, OutputFormat, ParseContext, parse_float
from ..base.text import Line
from .omping_boundaries import find_output_starts

_MIN_EXCERPT_REPLIES = 10
"""The minimum number of unicast replies that partial probe output must contain to show multicast loss.

With fewer replies, the absence of multicast replies is not counted as loss.
"""
_MAX_SLOW_REQUESTS = 2000
"""The request count at which an omping run is no longer assumed to have sent one request per second.

The usual tests send 600 requests at 1 s intervals or 10,000 requests at 1 ms intervals.
"""
_WITH_VALUE = frozenset(["-c", "-i", "-m", "-M", "-O", "-p", "-r", "-R", "-S", "-T", "-t", "-w"])
_ROUND_TRIPS = re.compile(r"^\s*[\d.]+(?:/[\d.]+){3}\s*$")
"""Matches the round-trip times from an omping summary line that a mail client has wrapped onto a new line."""
_CONCLUSION = re.compile(
    r"^\S.*?: (?:unicast [\d% to]+ lost, )?(?:multi|broad)cast [\d% to]+ lost\b"
    r"|^\S+ did not (?:respond|answer at all)\. "
    r"|^(?:unicast [\d to]+ %, )?(?:multi|broad)cast [\d to]+ % lost from |^\S+ answered nothing at all: "
)
"""Matches the conclusion that ``mcast omping`` prints, in current and older releases.

The conclusion is recognised but ignored, because only the statistics are used.
"""
_REFUSED = re.compile(r"^recv failed: Connection refused|^errno=111")


@dataclass(slots=True, kw_only=True)
class _Run:
    """The parser state for one run of a probe tool such as omping."""

    context: ParseContext
    tool: str
    node: str = ""
    peer: str = ""
    group: str = ""
    source_specific: bool = False
    interval_s: float | None = 1.0
    tallies: dict[tuple[str, AnswerCast], SequenceTracker] = field(default_factory=dict)
    last_line: dict[str, Line] = field(default_factory=dict)
    ended: set[tuple[str, AnswerCast]] = field(default_factory=set)
    begun: bool = False
    """Whether the pasted output includes the start of the probe tool's run."""
    sent: dict[str, int] = field(default_factory=dict)

    def take(self, event: ProbeEvent, line: Line) -> None:
        """Process an event that was parsed from a line of probe tool output."""
        at = self.context.at(line)
        match event:
            case WaitingForPeer():
                self.begun = True
            case JoinEvent(group=group, source=source):
                self.group, self.source_specific, self.begun = group, source is not None, True
            case PingStarted(peer=peer, own=own):
                self.node, self.peer, self.begun = own, peer, True
                if self.context.block.host not in {"", own}:
                    self.context.add(at, HostAddress, address=own)
            case ParsedReply():
                self._answer(event, line)
            case ParsedStatistics():
                self._figures(event, at)
            case NoResponse(peer=peer):
                self.context.facts.append(PeerSilent(where=self.node, at=at, peer=peer, tool=self.tool))
            case McFirstStatistics(datagrams=0, lasted_s=lasted_s):
                lasted = lasted_s or None
                self.context.facts.append(
                    NothingHeard(where=self.node, at=at, group=self.group, lasted_s=lasted)
                )

    def _answer(self, event: ParsedReply, line: Line) -> None:
        tally = self.tallies.setdefault((event.peer, event.cast), SequenceTracker())
        tally.record_reply(event.sequence, duplicate=event.duplicate, size=event.size)
        self.last_line[event.peer] = line
        self.sent[event.peer] = max(self.sent.get(event.peer, 0), event.sequence)

    def _figures(self, event: ParsedStatistics, at: Place) -> None:
        self.ended.add((event.peer, event.cast))
        tally = self.tallies.get((event.peer, event.cast))
        seen = tally is not None and tally.received == event.received and not tally.scattered
        first = event.first
        if first is None and event.cast is not AnswerCast.UNICAST and event.received:
            first = 1  # omping prints the first reply's number only if it is not 1
        self.context.facts.append(
            ProbeFigures(
                where=self.node,
                at=at,
                tool=self.tool,
                peer=event.peer,
                cast=event.cast,
                sent=event.sent,
                received=event.received,
                duplicates=max(event.duplicates, tally.duplicates if tally is not None else 0),
                first=tally.first if seen and tally is not None else first,
                last=tally.last if seen and tally is not None else None,
                gaps=tally.gaps if seen and tally is not None else None,
                interval_s=self._interval_s(event.sent),
                group=self.group,
                size=tally.size if tally is not None else None,
                source_specific=self.source_specific,
                mean_s=event.mean_s,
            )
        )

    def _interval_s(self, sent: int) -> float | None:
        unlikely = self.tool == "omping" and not self.context.block.command and sent >= _MAX_SLOW_REQUESTS
        return None if unlikely or self.tool == "mcfirst" else self.interval_s

    def close(self) -> None:
        """Derive statistics from the individual replies if the probe tool's final summary is missing."""
        for peer in dict.fromkeys(peer for peer, _ in self.tallies):
            casts = [cast for of, cast in self.tallies if of == peer]
            other = AnswerCast.BROADCAST if AnswerCast.BROADCAST in casts else AnswerCast.MULTICAST
            before = self._skipped(peer)
            for cast in (AnswerCast.UNICAST, other):
                tally = self.tallies.get((peer, cast), SequenceTracker())
                skipped, sent = _excerpt_counts(tally, before, self.sent[peer])
                if (peer, cast) in self.ended or (self.tool == "mcfirst" and cast is AnswerCast.UNICAST):
                    continue
                if skipped and not tally.received and sent < _MIN_EXCERPT_REPLIES:
                    continue
                self.context.facts.append(
                    ProbeFigures(
                        where=self.node,
                        at=self.context.at(self.last_line[peer]),
                        tool=self.tool,
                        peer=peer,
                        cast=cast,
                        sent=sent,
                        received=tally.received,
                        duplicates=tally.duplicates,
                        first=tally.first,
                        last=tally.last,
                        gaps=None if tally.scattered else tally.gaps,
                        interval_s=self._interval_s(self.sent[peer]),
                        group=self.group,
                        size=tally.size,
                        source_specific=self.source_specific,
                        skipped=skipped,
                    )
                )

    def _skipped(self, peer: str) -> int:
        """Return the number of requests that were sent to a peer before the start of the pasted output.

        The result is 0 unless the output starts in the middle of a run.
        """
        firsts = [tally.first for (of, _), tally in self.tallies.items() if of == peer and tally.first]
        return 0 if self.begun or (peer, AnswerCast.UNICAST) in self.ended else min(firsts, default=1) - 1


def _excerpt_counts(tally: SequenceTracker, before: int, last: int) -> tuple[int, int]:
    """Count the probe requests that precede an excerpt of probe output, and the requests within the excerpt.

    The excerpt may start or end between the unicast reply and the multicast reply to one request.
    """
    if before and tally.first == before + 2:
        before += 1
    if tally.last == last - 1:
        last -= 1
    return before, last - before


def _omping(block: Block) -> tuple[ParseContext, ...]:
    """Parse the output of consecutive omping runs.

    A repeated "waiting" line or summary line starts a new run.
    """
    reader = OmpingParser()
    runs: list[_Run] = []
    ending: set[tuple[str, AnswerCast | None]] = set()
    begin = find_output_starts(block.lines, max(0, len(node_arguments(block.command)) - 1))
    for line, event in _events(block.lines, reader.feed):
        mark = _end_mark(event)
        again = line.number in begin or (mark is not None and mark in ending)
        if not runs or (isinstance(event, WaitingForPeer) and ending) or again:
            runs.append(_omping_run(block))
            ending = set()
        if mark is not None:
            ending.add(mark)
        runs[-1].take(event, line)
    _take_rest(block.lines, runs)
    return _closed(runs)


def _take_rest(lines: Sequence[Line], runs: Sequence[_Run]) -> None:
    """Assign omping's conclusion lines and the continuations of wrapped lines to the preceding omping run.

    These lines produce no parser events.
    """
    owners = {number: run for run in runs for number in run.context.understood}
    starts = [min(run.context.understood) for run in runs]
    for line in lines:
        if _ROUND_TRIPS.match(line.text):
            run = owners.get(line.number - 1)
        elif _CONCLUSION.match(line.text) and (before := bisect_left(starts, line.number)):
            run = runs[before - 1]
        else:
            continue
        if run is not None:
            run.context.understood.add(line.number)


def _end_mark(event: ProbeEvent) -> tuple[str, AnswerCast | None] | None:
    match event:
        case ParsedStatistics(peer=peer, cast=cast):
            return (peer, cast)
        case NoResponse(peer=peer):
            return (peer, None)
        case _:
            return None


def _omping_run(block: Block) -> _Run:
    options = _options(block.command)
    run = _Run(context=ParseContext(block=block), tool="omping", node=block.host)
    run.interval_s = parse_float(options.get("-i")) or 1.0
    run.group = options.get("-m", "")
    return run


def _options(command: str) -> dict[str, str]:
    """Return the value of each command-line option that takes an argument."""
    words = _tokens(command)
    found: dict[str, str] = {}
    for word, value in zip(words, [*words[1:], ""], strict=False):
        if word in _WITH_VALUE:
            found[word] = value
        elif word[:2] in _WITH_VALUE:
            found[word[:2]] = word[2:]
    return found


def node_arguments(command: str) -> tuple[str, ...]:
    """Return the node arguments of an omping command line."""
    words = _tokens(command)
    start = next((at for at, word in enumerate(words) if word.rpartition("/")[2] == "omping"), None)
    if start is None:
        return ()
    nodes: list[str] = []
    skips = False
    for word in words[start + 1 :]:
        if not skips and not word.startswith("-"):
            nodes.append(word)
        skips = not skips and word in _WITH_VALUE
    return tuple(nodes)


def _tokens(command: str) -> list[str]:
    try:
        return shlex.split(command)
    except ValueError:
        return command.split()


def _ssmping(block: Block) -> tuple[ParseContext, ...]:
    reader = SsmpingParser()
    runs: list[_Run] = []
    tool = "asmping"
    line = block.lines[0]
    for line in block.lines:
        if named := re.match(r"^\s*(ssmping|asmping) joined", line.text):
            tool = named[1]
        for event in reader.feed(line.text):
            if not runs or isinstance(event, JoinEvent):
                runs.append(_Run(context=ParseContext(block=block), tool=tool, node=block.host))
            runs[-1].take(event, line)
        if runs and _REFUSED.match(line.text):
            _refused(runs[-1], line)
        if runs and _PART_OF_STATISTICS.match(line.text):
            runs[-1].context.at(line)
    for event in reader.close():
        if runs:
            runs[-1].take(event, line)
    return _closed(runs)


_PART_OF_STATISTICS = re.compile(
    r"^(?:--- \S+ statistics ---|\d+ packets transmitted, |(?:uni|multi)cast:|\s+\d+ packets received, "
    r"|Server version: )"
)


def _refused(run: _Run, line: Line) -> None:
    at = run.context.at(line)
    if not any(isinstance(fact, PeerSilent) for fact in run.context.facts):
        run.context.facts.append(
            PeerSilent(where=run.node, at=at, peer=run.peer, tool=run.tool, refused=True)
        )


def _mcfirst(block: Block) -> tuple[ParseContext, ...]:
    reader = McFirstParser()
    run = _Run(context=ParseContext(block=block), tool="mcfirst", node=block.host)
    for line, event in _events(block.lines, reader.feed):
        run.take(event, line)
    for line in block.lines:
        if re.match(r"^(?:Estimated a|A)verage rate", line.text):
            run.context.at(line)
    return _closed([run])


def _events(
    lines: Sequence[Line], feed: Callable[[str], Iterable[ProbeEvent]]
) -> Iterable[tuple[Line, ProbeEvent]]:
    """Yield the probe events parsed from each line, rejoining lines that a mail client may have wrapped."""
    for at, line in enumerate(lines):
        parsed = tuple(feed(line.text))
        if not parsed and line.text and at + 1 < len(lines) and not tuple(feed(lines[at + 1].text)):
            parsed = tuple(feed(f"{line.text} {lines[at + 1].text.lstrip()}"))
        for event in parsed:
            yield line, event


def _closed(runs: Sequence[_Run]) -> tuple[ParseContext, ...]:
    for run in runs:
        run.close()
    return tuple(run.context for run in runs)


_OMPING_LINE = (
    r"^\s*\S+\s+: (?:waiting for response msg|response message never received|joined \(S,G\) = |"
    r"\s*(?:uni|multi|broad)cast, (?:seq=|xmt/rcv))"
)

FORMATS = (
    OutputFormat(name="omping", begins=re.compile(_OMPING_LINE), read=_omping),
    OutputFormat(
        name="ssmping or asmping",
        begins=re.compile(
            r"^\s*(?:ssm|asm)ping joined|^\s*(?:uni|multi)cast from \S+, seq=|^--- \S+ statistics ---"
        ),
        read=_ssmping,
    ),
    OutputFormat(
        name="mcfirst", begins=re.compile(r"^mcfirst joined |^Received \d+ bytes from "), read=_mcfirst
    ),
)
