"""The requests, replies and statistics of probe tools, indexed by host, peer and addressing mode."""

from collections.abc import Iterable
from dataclasses import dataclass, field

from .knet_log import KnetLog
from .model import ToolEnded, ToolRecord, ToolReplies, ToolRequests, ToolStatistics
from .spans import Spans, normalise, size

Key = tuple[int, str, str]
"""The lookup key for probe requests: the tool's number, the host name and the peer name."""


@dataclass(slots=True)
class PeerAnswers:
    """The unicast, multicast or broadcast probe replies that a host received from one peer.

    ``answers`` contains half-open ranges of sequence numbers, which start at 1. ``distances`` and ``sizes``
    are the distinct hop counts and payload sizes seen. ``first_s`` and ``last_s`` are the arrival times of
    the first and last reply.
    """

    figures: ToolStatistics | None = None
    answers: Spans = ()
    duplicates: int = 0
    first_s: float | None = None
    last_s: float | None = None
    distances: set[int] = field(default_factory=set)
    sizes: set[int] = field(default_factory=set)
    _runs: list[tuple[int, int]] = field(default_factory=list)

    def add(self, record: ToolReplies) -> None:
        """Add the probe replies from a ``ToolReplies`` record to the replies received from this peer."""
        if record.duplicate:
            self.duplicates += record.count
        else:
            self._runs.append((record.sequence, record.sequence + record.count))
        self.first_s = record.at_s if self.first_s is None else min(self.first_s, record.at_s)
        self.last_s = record.last_s if self.last_s is None else max(self.last_s, record.last_s)
        self.sizes.add(record.size)
        if record.distance is not None:
            self.distances.add(record.distance)

    def close(self) -> None:
        """Sort and merge the ranges of replies. Call this after all records have been added."""
        self.answers = normalise(self._runs)

    @property
    def received(self) -> int:
        """The number of distinct replies that a probe tool received from the peer.

        The number comes from the tool's own statistics if available, and otherwise from the recorded replies.
        """
        return size(self.answers) if self.figures is None else self.figures.received

    def sent(self, requests: Spans) -> int:
        """Return the number of requests that a probe tool sent to the peer.

        The number comes from the tool's own statistics if available, and otherwise from ``requests``.
        """
        return size(requests) if self.figures is None else self.figures.sent

    def loss(self, requests: Spans) -> float:
        """Return the fraction of replies that were lost. Return 1.0 if no request was sent to the peer."""
        sent = self.sent(requests)
        return max(0.0, 1 - self.received / sent) if sent else 1.0

    @property
    def first(self) -> int | None:
        """The sequence number of the first reply that the tool counted, or None if there was none."""
        if self.figures is not None and self.figures.first is not None:
            return self.figures.first
        return self.answers[0][0] if self.answers else None


class ToolLog:
    """An index of the records of all tools in a run."""

    def __init__(self, records: Iterable[ToolRecord]) -> None:
        records = tuple(records)
        self.knet = KnetLog(records)
        self._heard: dict[tuple[int, str, str], dict[str, PeerAnswers]] = {}
        self._requests: dict[Key, list[tuple[int, int]]] = {}
        self._ended: dict[tuple[int, str], ToolEnded] = {}
        self._periods: dict[tuple[int, str], list[tuple[float, float]]] = {}
        for record in records:
            self._take(record)
        for peers in self._heard.values():
            for replies in peers.values():
                replies.close()

    def _take(self, record: ToolRecord) -> None:
        match record:
            case ToolReplies():
                self._of(record.tool, record.host, record.cast, record.peer).add(record)
                self._periods.setdefault((record.tool, record.host), []).append((record.at_s, record.last_s))
            case ToolStatistics():
                self._of(record.tool, record.host, record.cast, record.peer).figures = record
            case ToolRequests():
                key = (record.tool, record.host, record.peer)
                self._requests.setdefault(key, []).append((record.first, record.first + record.count))
            case ToolEnded():
                self._ended[record.tool, record.host] = record
            case _:
                return

    def _of(self, tool: int, host: str, cast: str, peer: str) -> PeerAnswers:
        return self._heard.setdefault((tool, host, cast), {}).setdefault(peer, PeerAnswers())

    def heard(self, tool: int, host: str, cast: str) -> dict[str, PeerAnswers]:
        """Return the probe replies that a host received, keyed by peer.

        ``cast`` selects unicast, multicast or broadcast replies.
        """
        return self._heard.get((tool, host, cast), {})

    def reply_periods(self, tool: int, host: str) -> tuple[tuple[float, float], ...]:
        """Return the first and last arrival time of each regular series of replies that a host received."""
        return tuple(self._periods.get((tool, host), ()))

    def requests(self, tool: int, host: str, peer: str) -> Spans:
        """Return the requests that a host sent to a peer, as spans of sequence numbers starting at 1."""
        return normalise(self._requests.get((tool, host, peer), ()))

    def all_requests(self) -> Iterable[tuple[Key, Spans]]:
        """Yield the sequence numbers of all requests, keyed by tool, host and peer."""
        for key, runs in self._requests.items():
            yield key, normalise(runs)

    def all_replies(self) -> Iterable[tuple[tuple[int, str, str, str], PeerAnswers]]:
        """Yield all received probe replies, keyed by tool, host, delivery type and peer.

        The delivery type is unicast, multicast or broadcast.
        """
        for (tool, host, cast), peers in self._heard.items():
            for peer, replies in peers.items():
                yield (tool, host, cast, peer), replies

    def ended(self, tool: int, host: str) -> ToolEnded | None:
        """Return the exit record of a probe tool on a host, or None if the tool has not exited."""
        return self._ended.get((tool, host))
