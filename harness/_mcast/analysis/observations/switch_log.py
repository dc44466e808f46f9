"""The event logs of the switches, and reconstruction of their tables at any point in time."""

import math
from bisect import bisect_right
from collections.abc import Container, Iterable, Iterator
from dataclasses import dataclass, field
from ipaddress import ip_address

from _mcast.net.protocols.effects import ANY_SOURCE, FilterMode, SourceFilter
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import Plan
from .model import Igmp, Mode, TableUpdate

Event = TableUpdate | Mode | Igmp
"""An entry in a switch's log."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Tables:
    """A snapshot of one switch's tables.

    Ports are in the switch's order, and ``mode`` is None if no mode was recorded. ``groups`` covers both IPv4
    and IPv6, while the router ports, querier and mode belong to one protocol. ``filters`` maps (group, port)
    to a source filter such as "include 10.77.0.3" or "exclude 10.77.0.3", for members that do not receive
    every source.
    """

    groups: dict[str, tuple[str, ...]] = field(default_factory=dict)
    filters: dict[tuple[str, str], str] = field(default_factory=dict)
    deserted: tuple[str, ...] = ()
    """The multicast groups that the switch still treats as registered although they have no members left."""
    router_ports: tuple[str, ...] = ()
    querier: str = ""
    mode: Mode | None = None


class SwitchLog:
    """The events of all switches, in chronological order."""

    def __init__(self, plan: Plan, events: Iterable[Event]) -> None:
        self._order = {
            switch.name: {port.name: index for index, port in enumerate(switch.ports)}
            for switch in plan.switches
        }
        self._events: dict[str, list[Event]] = {name: [] for name in self._order}
        for event in events:
            self._events.setdefault(event.switch, []).append(event)
        for own in self._events.values():
            own.sort(key=lambda event: event.at_s)

    def tables_at(self, switch: str, at_s: float, protocol: str = "igmp") -> Tables:
        """Return a switch's tables at ``at_s``, including changes made at exactly that time.

        ``protocol`` ("igmp" or "mld") selects the router ports, querier and mode.
        """
        members: dict[str, dict[str, None]] = {}
        filters: dict[tuple[str, str], str] = {}
        deserted: dict[str, None] = {}
        routers: dict[str, None] = {}
        queriers: dict[str, None] = {}
        mode: Mode | None = None
        for event in self.until(switch, at_s):
            match event:
                case TableUpdate(table="member", port=""):
                    _note(deserted, event.group, event.present)
                case TableUpdate(table="member"):
                    _note(members.setdefault(event.group, {}), event.port, event.present)
                    filters[event.group, event.port] = event.filter if event.present else ""
                case TableUpdate(table="router-port") if event.protocol == protocol:
                    _note(routers, event.port, event.present)
                case TableUpdate(table="querier") if event.protocol == protocol:
                    _note(queriers, event.address, event.present)
                case Mode() if event.protocol == protocol:
                    mode = event
                case _:
                    pass
        return Tables(
            groups={group: self._sorted(switch, ports) for group, ports in sorted(members.items()) if ports},
            filters={line: text for line, text in sorted(filters.items()) if text},
            deserted=tuple(deserted),
            router_ports=self._sorted(switch, routers),
            querier=next(reversed(queriers), ""),
            mode=mode,
        )

    def periods_without_member(
        self, interface: str, group: Address, source: Address
    ) -> Iterator[tuple[float, float]]:
        """Yield the half-open periods in which a router interface has no member that wants a source."""
        since_s: float | None = 0.0
        name = str(group)
        for event in self._events.get(interface, ()):
            if not isinstance(event, TableUpdate) or event.group != name:
                continue
            is_wanted = event.present and read_filter(event.filter).passes(source)
            if is_wanted and since_s is not None:
                yield since_s, event.at_s
                since_s = None
            elif not is_wanted and since_s is None:
                since_s = event.at_s
        if since_s is not None:
            yield since_s, math.inf

    def change_times(self, switch: str, from_s: float, until_s: float) -> tuple[float, ...]:
        """Return the times in [from_s, until_s] at which table entries were added or removed."""
        times = (event.at_s for event in self.until(switch, until_s) if isinstance(event, TableUpdate))
        return tuple(dict.fromkeys(at_s for at_s in times if at_s >= from_s))

    def last_change(self, switch: str, at_s: float, protocols: Container[str]) -> TableUpdate | Mode | None:
        """Return a switch's last table or forwarding mode change for the given protocols at or before
        ``at_s``.

        Return None if there was no change. Events of the initial setup are ignored, unless they show that
        snooping was off from the start.
        """
        for event in reversed(self.until(switch, at_s)):
            if not isinstance(event, TableUpdate | Mode) or event.protocol not in protocols:
                continue
            if event.at_s > 0 or (isinstance(event, Mode) and not event.snooping):
                return event
        return None

    def until(self, switch: str, at_s: float) -> list[Event]:
        """Return a switch's events up to and including ``at_s``, in chronological order."""
        events = self._events.get(switch, [])
        return events[: bisect_right(events, at_s, key=lambda event: event.at_s)]

    def _sorted(self, switch: str, ports: Iterable[str]) -> tuple[str, ...]:
        order = self._order.get(switch, {})
        return tuple(sorted(ports, key=lambda port: (order.get(port, len(order)), port)))


def read_filter(text: str) -> SourceFilter:
    """Parse a recorded source filter such as "include 10.77.0.3" or "exclude 10.77.0.3".

    An empty string stands for a filter that accepts all sources.
    """
    if not text:
        return ANY_SOURCE
    mode, *sources = text.split()
    return SourceFilter(mode=FilterMode(mode), sources=tuple(map(ip_address, sources)))


def _note(lines: dict[str, None], key: str, present: bool) -> None:
    lines.pop(key, None)
    if present:
        lines[key] = None


def protocol_of(address: str) -> str:
    """Return the protocol that an address (or group) belongs to, "igmp" or "mld"."""
    return "mld" if ":" in address else "igmp"
