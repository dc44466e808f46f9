"""Convert probe tool events to records, for all backends and for both built-in and installed programs.

A tool sends thousands of requests, so one record covers a series of requests that have consecutive sequence
numbers and are one tool period apart. Replies are combined in the same way as long as their size and hop
count do not change. ``flush`` writes the series that are still buffered. The only side effect is calling
``emit``.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from _mcast.analysis.observations.model import (
    ClusterDelivered,
    Membership,
    ToolEnded,
    ToolReplies,
    ToolRequests,
)
from _mcast.net.protocols.effects import ANY_SOURCE, FilterMode, SourceFilter
from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.probes.program import (
    AnswerReceived,
    Event,
    JoinRequest,
    LeaveRequest,
    PeerStatistics,
    ProbeExited,
    RequestSent,
    RequestSentToAll,
)
from _mcast.net.protocols.totem.application import MessagesRepeated
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import PlanHost
from _mcast.plan.types.tools import PlanTool
from .base import Emit
from .event_records import EventContext
from .probe_programs import KINDS

_ROUNDING_S = 1e-6
_BURST_S = 0.1
"""The time window, in seconds, for combining the backlog that a ring delivers after a pause.

Consecutive messages within this window are written as one record.
"""
_ALL = -1
"""Key used instead of a peer address for requests that are sent to all peers at once."""

MembershipCallback = Callable[[str, int, Address, SourceFilter | None], None]
"""A callback that is invoked when a probe tool's group membership changes.

The arguments are the host, the tool number, the group and the tool's source filter. The filter is None if the
tool is not a member of the group.
"""


@dataclass(slots=True)
class _Requests:
    """A series of probe requests to the same peers, with consecutive sequence numbers."""

    peers: tuple[Address, ...]
    first_s: float
    last_s: float
    first: int
    following: int


@dataclass(slots=True)
class _Answers:
    """A series of probe replies that are identical except for their sequence numbers.

    ``like`` is the first reply.
    """

    like: AnswerReceived
    first_s: float
    last_s: float
    first: int
    following: int


class ToolRecords:
    """Writes the run records of one probe tool, using a ``HostToolRecorder`` for each participating host.

    Consecutive requests or replies are merged into one record if each occurs within half a request interval
    of its expected time. ``slack_s`` is an extra tolerance for scheduling delays on a real host. ``wanted``
    is a callback that is invoked when a host joins or leaves a group.
    """

    def __init__(
        self,
        tool: PlanTool,
        hosts: Iterable[PlanHost],
        emit: Emit,
        *,
        slack_s: float = 0.0,
        wanted: MembershipCallback | None = None,
    ) -> None:
        self._names = names_by_address(hosts)
        self._tool = tool
        self._emit = emit
        self._slack_s = tool.period_s / 2 + tool.uneven_s + slack_s + _ROUNDING_S
        self._wanted = wanted
        self._accounts: dict[str, HostToolRecorder] = {}

    def of(self, host: str) -> HostToolRecorder:
        """Return the event recorder for a host, creating the recorder if necessary."""
        if host not in self._accounts:
            self._accounts[host] = HostToolRecorder(
                self._tool, host, self._names, self._emit, slack_s=self._slack_s, wanted=self._wanted
            )
        return self._accounts[host]

    def flush(self) -> None:
        """Write the buffered request and reply records of every host."""
        for account in self._accounts.values():
            account.flush()


class HostToolRecorder:
    """Converts the events of a tool's program on ``host`` to records.

    Only one join record and one leave record are written for the host, regardless of how many groups and
    sources the program joins.
    """

    def __init__(
        self,
        tool: PlanTool,
        host: str,
        names: dict[Address, str],
        emit: Emit,
        *,
        slack_s: float,
        wanted: MembershipCallback | None,
    ) -> None:
        self.tool = tool
        self.host = host
        self.has_ended = False
        self._names = names
        self._records = KINDS[type(tool)].records
        self._emit = emit
        self._period_s = tool.period_s
        self._slack_s = slack_s
        self._burst_s = _BURST_S if tool.program == "corosync" else -1.0
        self._wanted = wanted
        self._joined: dict[tuple[Address, Address | None], None] = {}
        """The (group, source) pairs that the program has joined. A source of None means any source."""
        self._requests: dict[int, _Requests] = {}
        """The buffered series of probe requests, keyed by ``_ALL`` or by the peer's address.

        The address is stored as an integer, which is faster to hash.
        """
        self._answers: dict[tuple[int, AnswerCast, bool], _Answers] = {}
        """The buffered series of probe replies, keyed by peer address, addressing mode and duplicate flag."""

    def __call__(self, event: Event, at_s: float, /) -> None:
        """Process an event from the probe program. Events must be passed in chronological order."""
        match event:
            case AnswerReceived():
                self._answered(event, at_s)
            case RequestSent():
                self._asked(int(event.peer), (event.peer,), event.sequence, at_s)
            case RequestSentToAll():
                self._asked(_ALL, event.peers, event.sequence, at_s)
            case MessagesRepeated():
                self._repeated(event)
            case JoinRequest() | LeaveRequest():
                self._change_membership(event, at_s)
            case ProbeExited():
                self.flush()
                self._leave_all(at_s)
                self.has_ended = True
                self._emit(ToolEnded(at_s=at_s, tool=self.tool.number, host=self.host, status=event.status))
            case _:
                if isinstance(event, PeerStatistics):
                    self.flush()
                when = EventContext(at_s=at_s, tool=self.tool.number, host=self.host, name=self._name)
                self._emit(self._records[type(event)](event, when))

    def flush(self) -> None:
        """Write the host's buffered request and reply records."""
        requests, self._requests = self._requests, {}
        for sent in requests.values():
            self._write_requests(sent)
        answers, self._answers = self._answers, {}
        for replies in answers.values():
            self._write_answers(replies)

    # --- memberships --------------------------------------------------------------------------------------

    def _change_membership(self, change: JoinRequest | LeaveRequest, at_s: float) -> None:
        was_member = bool(self._joined)
        if isinstance(change, JoinRequest):
            self._joined[change.group, change.source] = None
        else:
            self._joined.pop((change.group, change.source), None)
        if was_member != bool(self._joined):
            self._write_membership(at_s)
        self._update_wanted(change.group)

    def _leave_all(self, at_s: float) -> None:
        """Record that the program left all its groups, because its sockets are closed when it exits."""
        if self._joined:
            groups = dict.fromkeys(group for group, _ in self._joined)
            self._joined.clear()
            self._write_membership(at_s)
            for group in groups:
                self._update_wanted(group)

    def _write_membership(self, at_s: float) -> None:
        joined = bool(self._joined)
        self._emit(Membership(at_s=at_s, node=self.host, stream=self.tool.number, joined=joined))

    def _update_wanted(self, group: Address) -> None:
        if self._wanted is not None:
            sources = [source for joined, source in self._joined if joined == group]
            self._wanted(self.host, self.tool.number, group, _filter(sources))

    # --- runs of requests and replies ---------------------------------------------------------------------

    def _asked(self, key: int, peers: tuple[Address, ...], sequence: int, at_s: float) -> None:
        run = self._requests.get(key)
        if run is not None:
            if self._continues(run, sequence, at_s):
                run.last_s, run.following = at_s, sequence + 1
                return
            self._write_requests(run)
        self._requests[key] = _Requests(peers, at_s, at_s, sequence, sequence + 1)

    def _answered(self, event: AnswerReceived, at_s: float) -> None:
        key = (int(event.peer), event.cast, event.duplicate)
        run = self._answers.get(key)
        if run is not None:
            like = run.like
            alike = like.size == event.size and like.distance == event.distance
            if alike and self._continues(run, event.sequence, at_s):
                run.last_s, run.following = at_s, event.sequence + 1
                return
            self._write_answers(run)
        self._answers[key] = _Answers(event, at_s, at_s, event.sequence, event.sequence + 1)

    def _repeated(self, event: MessagesRepeated) -> None:
        """Add the messages of skipped periods to the buffered series of requests and replies.

        These series always exist, because a ring is suspended only after it has run for a complete period.
        """
        answers = (self._answers[int(peer), event.cast, False] for peer in event.peers)
        runs: tuple[_Requests | _Answers, ...] = (self._requests[_ALL], *answers)
        for run in runs:
            run.last_s = round(run.last_s + event.count * self._period_s, 6)
            run.following += event.count

    def _continues(self, run: _Requests | _Answers, sequence: int, at_s: float) -> bool:
        """Return whether a probe request or reply continues a buffered series.

        The request or reply must have the next sequence number and must occur at about the expected time,
        or be part of a cluster's backlog.
        """
        if sequence != run.following:
            return False
        if at_s - run.first_s <= self._burst_s:
            return True
        off_s = at_s - run.first_s - (sequence - run.first) * self._period_s
        return -self._slack_s <= off_s <= self._slack_s

    def _write_requests(self, run: _Requests) -> None:
        for peer in run.peers:
            self._emit(
                ToolRequests(
                    at_s=run.last_s,
                    tool=self.tool.number,
                    host=self.host,
                    peer=self._name(peer),
                    first=run.first,
                    count=run.following - run.first,
                )
            )

    def _write_answers(self, run: _Answers) -> None:
        like = run.like
        if self.tool.program == "corosync" and self._name(like.peer) == self.host:
            self._emit(
                ClusterDelivered(
                    at_s=run.first_s,
                    last_s=run.last_s,
                    tool=self.tool.number,
                    host=self.host,
                    sequence=run.first,
                    count=run.following - run.first,
                )
            )
            return
        self._emit(
            ToolReplies(
                at_s=run.first_s,
                last_s=run.last_s,
                tool=self.tool.number,
                host=self.host,
                peer=self._name(like.peer),
                cast=like.cast.value,
                sequence=run.first,
                size=like.size,
                count=run.following - run.first,
                distance=like.distance,
                duplicate=like.duplicate,
            )
        )

    def _name(self, address: Address) -> str:
        return self._names.get(address) or str(address)


def _filter(sources: list[Address | None]) -> SourceFilter | None:
    """Return the source filter for a group that was joined for the given sources.

    A source of None stands for any source. Return None if the list of sources is empty.
    """
    if not sources:
        return None
    named = [source for source in sources if source is not None]
    if len(named) < len(sources):
        return ANY_SOURCE
    return SourceFilter(mode=FilterMode.INCLUDE, sources=tuple(sorted(named, key=int)))


def names_by_address(hosts: Iterable[PlanHost]) -> dict[Address, str]:
    """Return a mapping from addresses to host names."""
    return {address: host.name for host in hosts for address in host.ip_addresses}
