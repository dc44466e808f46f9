"""Query a run's timeline for the switch tables, reception and recent events at a point in time."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from _mcast.analysis.verdicts.finding import build_matrix
from _mcast.analysis.verdicts.model import Matrix, Reception
from _mcast.plan.resolve.device_names import owner_of
from _mcast.plan.types.model import Plan
from ..timeline.model import PairTimeline, RunTimeline, StateInterval, SwitchStateKind, TimelineEvent
from ..timeline.summary import format_names

_SEEK_MARGIN_S = 0.05
"""The tolerance, in seconds, when playback jumps to the next change in the timeline.

Events within this margin of the current playback position are skipped.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchState:
    """The snooping state of a switch at one point in time.

    Each port is shown as the name of the attached device. ``members`` lists the member ports of each group.
    """

    name: str
    members: tuple[tuple[str, str], ...]
    router_ports: str
    querier: str
    floods: bool


class Ports:
    """Maps the switch ports of a plan to the attached devices."""

    def __init__(self, plan: Plan) -> None:
        self._peers = {
            (switch.name, port.name): owner_of(port.peer) for switch in plan.switches for port in switch.ports
        }
        self.switches = tuple(switch.name for switch in plan.switches if not switch.is_bond)

    def peer(self, switch: str, port: str) -> str:
        """Return the name of the device attached to a switch port, or the port's name if no device is
        attached.
        """
        return self._peers.get((switch, port)) or port


def switches_at(story: RunTimeline, ports: Ports, at_s: float) -> tuple[SwitchState, ...]:
    """Return the state of every switch at the given time."""
    known: dict[str, list[StateInterval]] = {name: [] for name in ports.switches}
    for state in story.known:
        if state.switch in known and _holds(state, at_s):
            known[state.switch].append(state)
    return tuple(_switch(name, own, ports) for name, own in known.items())


def _holds(state: StateInterval, at_s: float) -> bool:
    return state.from_s <= at_s < state.until_s


def _switch(name: str, known: Iterable[StateInterval], ports: Ports) -> SwitchState:
    members: dict[str, list[str]] = {}
    of: dict[SwitchStateKind, list[str]] = {fact: [] for fact in SwitchStateKind}
    for state in known:
        if state.fact is SwitchStateKind.MEMBER:
            members.setdefault(state.what, []).append(
                ports.peer(name, state.port) if state.port else "no ports"
            )
        elif state.fact is SwitchStateKind.QUERIER:
            of[state.fact].append(state.what if not state.port else ports.peer(name, state.port))
        else:
            of[state.fact].append(ports.peer(name, state.port))
    return SwitchState(
        name=name,
        members=tuple((group, format_names(set(own))) for group, own in sorted(members.items())),
        router_ports=format_names(set(of[SwitchStateKind.ROUTER_PORT])),
        querier=format_names(set(of[SwitchStateKind.QUERIER])),
        floods=bool(of[SwitchStateKind.FLOODS]),
    )


def reception_at(story: RunTimeline, at_s: float) -> Iterator[tuple[str, Matrix]]:
    """Yield the reception matrix of each stream at the given time."""
    streams: dict[str, dict[tuple[str, str], Reception]] = {}
    for pair in story.pairs:
        cells = streams.setdefault(pair.stream, {})
        key, now = (pair.sender, pair.receiver), _reception(pair, at_s)
        cells[key] = now if cells.get(key, now) is now else Reception.SOME
    for stream, cells in streams.items():
        senders = tuple(dict.fromkeys(sender for sender, _ in cells))
        receivers = tuple(dict.fromkeys((*senders, *(receiver for _, receiver in cells))))
        receivers = tuple(
            receiver for receiver in receivers if any((sender, receiver) in cells for sender in senders)
        )
        wrong = {key for key, now in cells.items() if now in {Reception.NOTHING, Reception.SOME}}
        yield stream, build_matrix(cells, receivers, wrong)


def _reception(pair: PairTimeline, at_s: float) -> Reception:
    """Return the reception of a sender-receiver pair at the given time.

    After the last datagram, the reception keeps its final value.
    """
    found = Reception.NOT_JUDGED
    for span in pair.spans:
        if span.from_s <= at_s:
            found = span.reception
    return found


def next_change(story: RunTimeline, at_s: float, *, forward: bool) -> float:
    """Return the time of the next or previous event in a run, skipping repeated events.

    If there is no such event, return the end or the start of the run, respectively.
    """
    times = [event.at_s for event in story.events if event.count == 1 and event.at_s > 0]
    if forward:
        return min((time_s for time_s in times if time_s > at_s + _SEEK_MARGIN_S), default=story.duration_s)
    return max((time_s for time_s in times if time_s < at_s - _SEEK_MARGIN_S), default=0.0)


def last_events(story: RunTimeline, at_s: float, most: int) -> tuple[TimelineEvent, ...]:
    """Return the most recent events up to the given time, oldest first."""
    return tuple(event for event in story.events if event.at_s <= at_s)[-most:] if most > 0 else ()
