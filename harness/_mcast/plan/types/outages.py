"""The periods in which hosts are switched off or paused, or stop their cluster software."""

import math
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from .actions import Action, ActionKind

RESTART_S = 2.0
"""The time from a ``restart_corosync`` step to the new start. Corosync needs about 1 s to exit."""
_REPAIRS = {
    ActionKind.INTERFACE_DOWN: ActionKind.INTERFACE_UP,
    ActionKind.REMOVE_ADDRESS: ActionKind.ADD_ADDRESS,
}


@dataclass(frozen=True, slots=True, kw_only=True)
class Outage:
    """A period in which a host runs no programs.

    ``clean`` is false if the period begins with a crash, or if it is a pause that no step resumes.
    """

    from_s: float
    until_s: float = math.inf
    clean: bool
    is_reset: bool = False
    """Whether fencing caused the outage, instead of a timeline step."""

    def covers(self, at_s: float) -> bool:
        """Return whether the period includes the given time."""
        return self.from_s <= at_s < self.until_s


Outages = Mapping[str, tuple[Outage, ...]]
"""The outages of each host, in chronological order."""


def find_outages(actions: Iterable[Action]) -> Outages:
    """Return each host's outages caused by shutdowns and crashes. ``actions`` must be sorted by time."""
    return _find_periods(actions, {ActionKind.SHUTDOWN, ActionKind.CRASH}, ActionKind.BOOT)


def _find_periods(actions: Iterable[Action], starts: set[ActionKind], end: ActionKind) -> Outages:
    found: dict[str, tuple[Outage, ...]] = {}
    for action in actions:
        before = found.get(action.target, ())
        if action.kind in starts:
            clean = action.kind is not ActionKind.CRASH
            outage = Outage(from_s=action.at_s, clean=clean, is_reset=action.is_unplanned)
            found[action.target] = (*before, outage)
        elif action.kind is end:
            found[action.target] = (*before[:-1], replace(before[-1], until_s=action.at_s))
    return found


def find_cluster_stops(actions: Sequence[Action]) -> Outages:
    """Return the periods in which each host is off, or has stopped its cluster software until a later step.

    The periods are sorted by their start, and can overlap.
    """
    stops = _find_periods(actions, {ActionKind.STOP_COROSYNC}, ActionKind.START_COROSYNC)
    return _combine(find_outages(actions), stops)


def find_restarts(actions: Iterable[Action]) -> Outages:
    """Return the periods in which each host restarts its cluster software."""
    found: dict[str, tuple[Outage, ...]] = {}
    for action in actions:
        if action.kind is ActionKind.RESTART_COROSYNC:
            restart = Outage(from_s=action.at_s, until_s=action.at_s + RESTART_S, clean=True)
            found[action.target] = (*found.get(action.target, ()), restart)
    return found


def find_cluster_outages(actions: Sequence[Action]) -> Outages:
    """Return the periods in which each host runs no cluster software: its outages, stops and restarts.

    The periods are sorted by their start, and can overlap.
    """
    return _combine(find_cluster_stops(actions), find_restarts(actions))


def _combine(first: Outages, second: Outages) -> Outages:
    found = dict(first)
    for host, outages in second.items():
        found[host] = tuple(sorted((*found.get(host, ()), *outages), key=lambda outage: outage.from_s))
    return found


def find_pauses(actions: Iterable[Action]) -> Outages:
    """Return the periods in which each host is paused. A pause ends when the host resumes or crashes."""
    found: dict[str, tuple[Outage, ...]] = {}
    for action in actions:
        before = found.get(action.target, ())
        if action.kind is ActionKind.PAUSE:
            found[action.target] = (*before, Outage(from_s=action.at_s, clean=False))
        elif (
            action.kind in {ActionKind.RESUME, ActionKind.CRASH} and before and before[-1].covers(action.at_s)
        ):
            ended = replace(before[-1], until_s=action.at_s, clean=action.kind is ActionKind.RESUME)
            found[action.target] = (*before[:-1], ended)
    return found


def find_interface_faults(actions: Sequence[Action], interface: str) -> Iterator[tuple[Action, Outage]]:
    """Yield each action that takes an interface down or removes its address, with the fault's period."""
    own = [action for action in actions if action.target == interface]
    for index, action in enumerate(own):
        if (repair := _REPAIRS.get(action.kind)) is not None:
            endings = {repair, ActionKind.CRASH, ActionKind.BOOT}
            until_s = next((later.at_s for later in own[index:] if later.kind in endings), math.inf)
            yield action, Outage(from_s=action.at_s, until_s=until_s, clean=False)


def is_running(outages: Outages, host: str, at_s: float) -> bool:
    """Return whether a time lies outside all of a host's outages."""
    return not any(outage.covers(at_s) for outage in outages.get(host, ()))
