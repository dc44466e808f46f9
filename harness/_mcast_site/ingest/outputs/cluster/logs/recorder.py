"""Accumulate the events of one host, merging repetitions and keeping a bounded number."""

import re
from collections import defaultdict, deque
from collections.abc import Iterator
from dataclasses import dataclass

from _mcast_site.facts.event_kinds import EventKind, LineOrder
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.observation import Place
from _mcast_site.facts.procedures import Procedure, ProcedureStep
from .ordering import sort_entries
from .rules import BANNER, Entry, Handling, Message

MAX_STATE_EVENTS = 500
"""The maximum number of link events, and separately of membership events, kept per host and input file."""
_MAX_OTHER_EVENTS = 60
MAX_PENDING = 20000
"""The number of entries of one host that are sorted together."""
_MERGE_S = 60.0
"""The longest gap between repetitions of a message that still form one event."""
_START_S = 10.0
"""The maximum time between corosync's banner and its first membership."""
_DURING_START = frozenset(
    {
        EventKind.NO_LINKS,
        EventKind.LINK_CONFIGURED,
        EventKind.SERVICE_ERROR,
        EventKind.QUORUM_LOST,
        EventKind.MEMBERSHIP,
    }
)
_MAX_STEPS = 20
"""The number of steps that are kept for each procedure and target. The last step determines the state."""
_MAX_OPEN = 1000
_FIRST_MISSING = re.compile(r"Retransmit List: ([0-9a-f]{1,8})\b")
_MAX_FOLLOWED = 200
"""The number of lines of one event whose sequence numbers are read, which keeps a storm cheap to scan."""

_LINK_STATE = (EventKind.LINK_DOWN, EventKind.LINK_UP, EventKind.NO_LINKS)
_NODE_STATE = (
    EventKind.MEMBERSHIP,
    EventKind.MEMBER_FAILED,
    EventKind.TOKEN_LOST,
    EventKind.QUORUM_LOST,
    EventKind.QUORUM_GAINED,
    EventKind.STARTED,
    EventKind.STOPPING,
    EventKind.PEER_STOPPING,
    EventKind.EXITED,
    EventKind.BOOT,
    EventKind.HOST_STOPPING,
)
_TRANSITIONS = (
    EventKind.MTU_REDUCED,
    EventKind.MTU_RAISED,
    EventKind.CARRIER_LOST,
    EventKind.CARRIER_UP,
    EventKind.VRRP_MASTER,
    EventKind.VRRP_BACKUP,
    EventKind.PAUSE,
    EventKind.VRRP_STARTED,
    EventKind.VRRP_STOPPED,
    EventKind.VRRP_RESIGNED,
    EventKind.VRRP_FAULT,
    EventKind.CONFIG_ERROR,
    EventKind.RELOADED,
    EventKind.VRRP_INTERFACE_DOWN,
    EventKind.VRRP_INTERFACE_UP,
    EventKind.VRRP_CHECK_FAILED,
    EventKind.VRRP_CHECK_PASSED,
)
UNMERGED = frozenset({*_LINK_STATE, *_NODE_STATE, *_TRANSITIONS, EventKind.MTU_RESET})
"""The event kinds that represent a state change. Their repetitions are never merged."""


@dataclass(slots=True)
class Record:
    """An event that is still being accumulated.

    ``is_clean`` means that the departed nodes sent a leave message. ``position`` orders the records
    that have the same time.
    """

    message: Message
    number: int
    text: str
    time_s: float | None
    last_s: float | None
    count: int
    members: tuple[str, ...] | None = None
    is_clean: bool = False
    position: int = 0
    oldest_missing: int = -1
    recoveries: int = 0

    def follow_retransmits(self, text: str) -> None:
        """Count a recovery if the first message of a retransmit list is newer than in all earlier lists."""
        if match := _FIRST_MISSING.search(text):
            sequence = int(match[1], 16)
            self.recoveries += 0 <= self.oldest_missing < sequence
            self.oldest_missing = max(self.oldest_missing, sequence)


class Recorder:
    """Records the events of one host.

    Each event family has a separate limit, so a flood of one message cannot evict other events.
    """

    def __init__(self, number: int, text: str, time_s: float | None) -> None:
        self.first = (number, text)
        self.order = LineOrder.OLDEST_FIRST
        self.unreadable_line: int | None = None
        self.first_s = time_s
        self.last_s = time_s
        self.omitted = 0
        """The number of events that were dropped to limit memory use, excluding unevaluated warnings."""
        self.omitted_until_s = 0.0
        self._steps: dict[tuple[Procedure, str], list[Entry]] = {}
        self.traits: dict[str, tuple[int, str]] = {}
        """The first line that shows each property of the host, such as its transport."""
        self._queues: dict[str, deque[Record]] = defaultdict(lambda: deque(maxlen=_MAX_OTHER_EVENTS))
        for family in (_LINK_STATE, _NODE_STATE, (EventKind.MTU_RESET,)):
            queue: deque[Record] = deque(maxlen=MAX_STATE_EVENTS)
            self._queues.update((kind.value, queue) for kind in family)
        self._pending: list[Entry] = []
        self._recorded_s = 0.0
        self._position = 0
        self._kinds: set[str] = set()
        self._open: dict[Message, Record] = {}
        self._banner: Record | None = None
        self._membership: Record | None = None
        self._quorum_gain: Record | None = None
        self._members: tuple[str, ...] | None = None
        self._next_members: tuple[str, ...] | None = None

    def add(self, entry: Entry) -> None:
        """Accept an event or a list of members. The entries need not be in chronological order."""
        self._pending.append(entry)
        self._kinds.add(entry[0].name)
        if len(self._pending) >= MAX_PENDING:
            self._flush()

    def _flush(self) -> None:
        """Record the pending entries in chronological order."""
        entries, order = sort_entries(self._pending, self._recorded_s)
        self._pending = []
        if self.order is LineOrder.OLDEST_FIRST:
            self.order = order
        for entry in entries:
            message, number, text, time_s, count = entry
            for step in message.steps:
                self._steps.setdefault((step.procedure, step.target), []).append(entry)
            self._position += 1
            self._recorded_s = time_s or self._recorded_s
            if message.name:
                self._add_event(message, number, text, time_s, count)
            elif message.members is not None:
                self._list_members(message, number, text, time_s)
        for steps in self._steps.values():
            steps.sort(key=lambda item: item[3] or 0)
            del steps[:-_MAX_STEPS]

    def steps(self, host: str, source: str) -> Iterator[tuple[ProcedureStep, int, str]]:
        """Yield the latest steps of each procedure, each with the number and text of its line."""
        self._flush()
        for (procedure, target), entries in self._steps.items():
            for message, number, text, time_s, _ in entries:
                own = next(step for step in message.steps if step[:2] == (procedure, target))
                step = ProcedureStep(
                    where=host,
                    at=Place(source=source, line=number),
                    procedure=procedure,
                    target=target,
                    is_start=own.is_start,
                    members=own.members,
                    time_s=time_s,
                )
                yield step, number, text

    def _add_event(self, message: Message, number: int, text: str, time_s: float | None, count: int) -> None:
        if message.detail == BANNER:
            self._banner = Record(message._replace(detail=""), number, text, time_s, time_s, 1)
            self._banner.position = self._position
            return
        if self._banner is not None and (message.left or message.meaning not in _DURING_START):
            self._banner = None
        if message.steps:
            message = message._replace(steps=())  # The steps must not prevent merging.
        if message.is_merged:
            record = self._open.get(message)
            if record is not None and abs((time_s or 0) - (record.last_s or 0)) <= _MERGE_S:
                record.count += count
                record.last_s = time_s and max(time_s, record.last_s or 0)
                if record.count <= _MAX_FOLLOWED and message.meaning is EventKind.RETRANSMIT:
                    record.follow_retransmits(text)
                return
            if len(self._open) >= _MAX_OPEN:
                self._open.clear()
        elif message.left and (record := self._membership) and _announces(message, record.message):
            record.message, record.number, record.text = message, number, text
            record.position = self._position
            return
        record = Record(message, number, text, time_s, time_s, count)
        self._append(record)
        if message.is_merged:
            self._open[message] = record
        elif message.name == "membership":
            record.members, self._next_members, self._membership = self._next_members, None, record
        elif message.name == "started":
            self._members = self._membership = None

    def _append(self, record: Record) -> None:
        message = record.message
        record.position = record.position or self._position
        if message.meaning is EventKind.QUORUM_GAINED:
            self._quorum_gain = self._quorum_gain or record
        if message.name == "warning":
            self._queues[message.detail].append(record)
            return
        queue = self._queues[message.name]
        if len(queue) == queue.maxlen:
            self.omitted += 1
            self.omitted_until_s = max(self.omitted_until_s, min(record.last_s or 0, queue[0].last_s or 0))
            if (record.time_s or 0) < (queue[0].time_s or 0):
                return  # A later batch can hold older entries, which must not evict newer events.
        queue.append(record)

    def has(self, kind: EventKind) -> bool:
        """Return whether an event of a kind has been recorded."""
        return kind.value in self._kinds

    def _list_members(self, message: Message, number: int, text: str, time_s: float | None) -> None:
        """Process a list of members, which corosync logs before and after it announces a membership."""
        if message.meaning is Handling.NEXT_MEMBERS:
            self._next_members = message.members
            return
        self._confirm_start(message, time_s)
        if (record := self._membership) is not None:
            # A missing leave message would have been reported between the announcement and this line.
            record.members, record.is_clean = message.members, bool(record.message.left)
        elif message.members != self._members:
            change = Message(EventKind.MEMBERSHIP, EventKind.MEMBERSHIP.value)
            self._append(Record(change, number, text, time_s, time_s, 1, message.members))
        elif self._quorum_gain is not None:
            self._quorum_gain.members = message.members  # Quorum has returned with the same members.
        self._members, self._membership, self._quorum_gain = message.members, None, None

    def _confirm_start(self, members: Message, time_s: float | None) -> None:
        """Record a banner as a start if the node then forms a membership alone, as it does at every start.

        This is needed for excerpts that omit the initialisation of the transport.
        """
        banner, self._banner = self._banner, None
        if banner is None or banner.time_s is None or time_s is None or len(members.members or ()) != 1:
            return
        if 0 <= time_s - banner.time_s <= _START_S:
            self._append(banner)
            self._members = None

    def records(self) -> list[Record]:
        """Return the retained records in chronological order."""
        self._flush()
        queues = {id(queue): queue for queue in self._queues.values()}
        records = [record for queue in queues.values() for record in queue]
        return sorted(records, key=lambda record: (record.time_s or 0, record.position))


def _announces(message: Message, earlier: Message) -> bool:
    """Return whether a message announces the same membership change as an earlier list of departed nodes.

    corosync 3.1 logs the departed nodes before it announces the new membership.
    """
    return bool(message.detail) and not earlier.detail and earlier.left == message.left


def to_events(records: list[Record], host: str, source: str) -> Iterator[LogEvent]:
    """Convert the records of a host to events."""
    for record in records:
        message = record.message
        assert isinstance(message.meaning, EventKind)
        yield LogEvent(
            where=host,
            at=Place(source=source, line=record.number),
            kind=message.meaning,
            time_s=record.time_s,
            last_s=record.last_s,
            count=record.count,
            recoveries=record.recoveries,
            peer=message.peer,
            link=message.link,
            interface=message.interface,
            detail=message.detail,
            members=record.members,
            joined=message.joined,
            left=message.left,
            planned=record.is_clean,
        )
