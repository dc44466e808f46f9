"""Replay a switch's log to find which snooping features handled the traffic that an expectation checks."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass, field

from _mcast.analysis.observations.model import Mode, TableUpdate
from _mcast.analysis.observations.switch_log import Event
from _mcast.net.protocols.causes import UNEXPLAINED, CauseKind

_MEMBER_AGED = UNEXPLAINED | {CauseKind.MEMBER_AGED, CauseKind.SOURCE_AGED, CauseKind.MEMBER_AGED_IN_TURN}
_WAITS_FOR_QUERIER = {CauseKind.NO_QUERIER_KNOWN, CauseKind.FIRST_QUERY, CauseKind.NO_ROUTER_PORT_KNOWN}


@dataclass(slots=True, kw_only=True)
class Activity:
    """A summary of how one switch handled the traffic that an expectation checks, for either IGMP or MLD.

    Forwarding is considered only within the expectation's time window.
    """

    withheld: bool = False
    """Whether snooping stopped the switch from forwarding a group's traffic to a port that leads to a
    receiver.
    """
    unregistered: bool = False
    """Whether the switch had no members for a group whose traffic passed through the switch."""
    needed_flooding: bool = False
    """Whether a group's traffic reached a port that leads to a receiver only because the switch
    flooded it.
    """
    awaited_querier: bool = False
    """Whether the switch flooded multicast because it knew of no querier or router port."""
    lacked_querier: bool = False
    lacked_router_port: bool = False
    member_aged: bool = False
    lost_querier: bool = False
    """Whether the switch removed a querier or a router port from its tables."""
    groups: set[str] = field(default_factory=set)
    """All groups that the switch has learned."""


class _Replay:
    def __init__(self, groups: Collection[str], ports: Collection[str]) -> None:
        self.activity = Activity()
        self._members: dict[str, set[str]] = {group: set() for group in groups}
        self._ports = set(ports)
        self._routers: set[str] = set()
        self._queriers: set[str] = set()
        self._mode: Mode | None = None
        self._changed = set(groups)

    def apply(self, event: TableUpdate | Mode) -> None:
        if isinstance(event, Mode):
            self._mode = event
        elif event.table == "member":
            self.activity.groups.add(event.group)
            if event.group in self._members:
                _update(self._members[event.group], event.port, present=event.present)
                self._changed.add(event.group)
                self.activity.member_aged |= not event.present and event.cause.kind in _MEMBER_AGED
            return
        else:
            self.activity.lost_querier |= not event.present and event.at_s > 0
            if event.table == "querier":
                _update(self._queriers, event.address, present=event.present)
                return
            _update(self._routers, event.port, present=event.present)
        self._changed.update(self._members)

    def observe(self) -> None:
        """Record how the switch currently forwards each group whose table entries changed since the last
        call.
        """
        activity, mode = self.activity, self._mode
        activity.lacked_querier |= not self._queriers
        activity.lacked_router_port |= not self._routers
        if not self._ports:
            return
        for group in self._changed:
            members = self._members[group]
            has_others = bool(self._ports - members - self._routers)
            prunes = mode is not None and mode.snooping
            activity.awaited_querier |= mode is not None and mode.cause.kind in _WAITS_FOR_QUERIER
            activity.unregistered |= prunes and not members
            if mode is None or not prunes or (not members and mode.unregistered == "flood"):
                activity.needed_flooding |= has_others
            else:
                activity.withheld |= has_others or (not members and mode.unregistered == "drop")
        self._changed.clear()


def replay(
    events: Iterable[Event], protocol: str, groups: Collection[str], ports: Collection[str], from_s: float
) -> Activity:
    """Replay a switch's events and summarise how the switch handled the given groups and egress ports.

    Forwarding is considered from time ``from_s`` onwards.
    """
    state = _Replay(groups, ports)
    now_s = max(from_s, 0.0)
    for event in events:
        if isinstance(event, TableUpdate | Mode) and event.protocol == protocol:
            if event.at_s > now_s:
                state.observe()
                now_s = event.at_s
            state.apply(event)
    state.observe()
    return state.activity


def _update(entries: set[str], key: str, *, present: bool) -> None:
    if present:
        entries.add(key)
    else:
        entries.discard(key)
