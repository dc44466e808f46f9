"""Time series of snooping table entries, used to find when two runs differ.

Each series lists the states of one entry and the cause of each change. A state lasts until the next change,
and an absent entry has the state None. Events before time 0 determine the state at time 0. ``Limits`` decides
whether a period in which the runs differ is significant.
"""

from bisect import bisect_right
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from _mcast.net.protocols.causes import NO_CAUSE, TableChangeCause
from ..observations.model import Mode, Record, TableUpdate


@dataclass(frozen=True, slots=True, kw_only=True, order=True)
class TableKey:
    """Identifies a table entry of a device. ``table`` is "member", "router-port", "querier" or "mode"."""

    device: str
    table: str
    protocol: str
    group: str = ""
    port: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class StateChange:
    """A change of a table entry to ``state`` at time ``at_s``, with the cause that the run recorded."""

    at_s: float
    state: str | None
    cause: TableChangeCause = NO_CAUSE


NEVER = StateChange(at_s=0.0, state=None)


@dataclass(slots=True)
class Series:
    """The states of one snooping table entry in one run, in chronological order.

    If several changes have the same timestamp, the last change takes precedence.
    """

    turns: list[StateChange] = field(default_factory=list)

    def add(self, turn: StateChange) -> None:
        """Append a state change to the time series, unless the new state equals the previous state."""
        if self.turns and turn.at_s <= self.turns[-1].at_s:
            self.turns.pop()
        if (self.turns[-1].state if self.turns else None) != turn.state:
            self.turns.append(turn)

    def at(self, at_s: float) -> StateChange:
        """Return the table entry's most recent state change at or before ``at_s``."""
        index = bisect_right(self.turns, at_s, key=lambda turn: turn.at_s)
        return self.turns[index - 1] if index else NEVER

    def after(self, at_s: float) -> StateChange | None:
        """Return the first state change after ``at_s``, or None if the state does not change again."""
        index = bisect_right(self.turns, at_s, key=lambda turn: turn.at_s)
        return self.turns[index] if index < len(self.turns) else None


@dataclass(frozen=True, slots=True, kw_only=True)
class Span:
    """A time interval, or a range of consecutive datagrams, in which two runs differ."""

    from_s: float
    until_s: float

    @property
    def length_s(self) -> float:
        """Return the duration of the time span in seconds."""
        return self.until_s - self.from_s


def read(records: Iterable[Record]) -> dict[TableKey, Series]:
    """Return the time series of every table entry in a run's records."""
    found: dict[TableKey, Series] = {}
    for record in records:
        match record:
            case TableUpdate(table="member", port=""):
                pass  # native Open vSwitch does not report groups without members
            case TableUpdate():
                line = TableKey(
                    device=record.switch,
                    table=record.table,
                    protocol=record.protocol,
                    group=record.group,
                    port="" if record.table == "querier" else record.port,
                )
                series = found.setdefault(line, Series())
                series.add(
                    StateChange(at_s=max(0.0, record.at_s), state=_state(record, series), cause=record.cause)
                )
            case Mode():
                line = TableKey(device=record.switch, table="mode", protocol=record.protocol)
                state = record.unregistered if record.snooping else "off"
                turn = StateChange(at_s=max(0.0, record.at_s), state=state, cause=record.cause)
                found.setdefault(line, Series()).add(turn)
            case _:
                pass
    return found


def _state(record: TableUpdate, series: Series) -> str | None:
    """Return the state of a table entry after a table update.

    The state is the source filter for a member entry, or the address for a querier entry. Removing a querier
    other than the current querier leaves the state unchanged.
    """
    if record.table != "querier":
        return record.filter if record.present else None
    known = series.turns[-1].state if series.turns else None
    if record.present:
        return record.address
    return None if known == record.address else known


def unequal_spans(left: Series, right: Series, until_s: float) -> Iterator[Span]:
    """Yield the spans of [0, until_s] in which the two series have different states."""
    times = sorted({0.0, *(turn.at_s for series in (left, right) for turn in series.turns)})
    began_s: float | None = None
    for at_s in (moment for moment in times if moment < until_s):
        alike = left.at(at_s).state == right.at(at_s).state
        if not alike and began_s is None:
            began_s = at_s
        elif alike and began_s is not None:
            yield Span(from_s=began_s, until_s=at_s)
            began_s = None
    if began_s is not None:
        yield Span(from_s=began_s, until_s=until_s)
