"""Packet counts per source and group, and whether this host had joined each group.

Payloads are not inspected.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from _mcast.net.wire.membership import Address
from ..dialect import is_link_local_group
from .events import Event, StreamStarted
from .frames import Datagram, ParsedFrame, Vlans
from .limits import MAX_STREAMS, BoundedTable
from .summary import StreamSummary

MembershipCheck = Callable[[Vlans, Address], bool | None]
"""A callback that returns whether this host is a member of a group, or None if the membership is unknown."""


@dataclass(slots=True, kw_only=True)
class _Flow:
    port: int | None
    ttl: int | None
    first_s: float
    last_s: float
    received: int = 0
    sent: int = 0
    asked: bool | None = None


class Streams:
    """All observed multicast data streams."""

    def __init__(self) -> None:
        self._flows: BoundedTable[tuple[Vlans, Address, Address], _Flow] = BoundedTable(MAX_STREAMS)

    def __len__(self) -> int:
        return len(self._flows)

    @property
    def untracked(self) -> int:
        """The number of packets not tracked because the stream limit was reached."""
        return self._flows.refused

    def receive(
        self, frame: ParsedFrame, data: Datagram, now: float, here: bool, asks: MembershipCheck
    ) -> list[Event]:
        """Count an incoming or outgoing packet."""
        key = frame.vlans, data.group, data.source
        flow = self._flows.get_or_create(
            key, lambda: _Flow(port=data.port, ttl=data.ttl, first_s=now, last_s=now)
        )
        if flow is None:
            return []
        flow.last_s = now
        if here:
            flow.sent += 1
        else:
            flow.received += 1
        if not flow.asked:
            flow.asked = asks(frame.vlans, data.group)
        if flow.received + flow.sent > 1:
            return []
        event = StreamStarted(
            at_s=now,
            dialect=frame.dialect,
            vlans=frame.vlans,
            group=data.group,
            source=data.source,
            port=data.port,
            asked=flow.asked,
            here=here,
        )
        return [event]

    def streams(
        self, reported: Callable[[Vlans, Address], bool], asks: MembershipCheck
    ) -> tuple[StreamSummary, ...]:
        """Return a summary of each multicast data stream, in the order in which the streams started.

        If the local host is currently a member of a group, the host counts as a member for the whole duration
        of that group's streams.
        """
        return tuple(
            StreamSummary(
                vlans=vlans,
                group=group,
                source=source,
                port=flow.port,
                ttl=flow.ttl,
                received=flow.received,
                sent=flow.sent,
                first_s=flow.first_s,
                last_s=flow.last_s,
                asked=flow.asked or asks(vlans, group),
                reported=reported(vlans, group),
                pruned=not is_link_local_group(group),
            )
            for (vlans, group, source), flow in self._flows.items()
        )
