"""Combine the arrivals of stream datagrams into one record per datagram, and estimate their rate."""

from collections.abc import Iterator
from dataclasses import dataclass, field

from _mcast.analysis.observations.model import Arrived
from _mcast.plan.types.model import Cast, Plan

DatagramKey = tuple[int, str, int]
"""The stream number, the sender and the sequence number of a datagram."""


@dataclass(slots=True)
class _Arrival:
    at_s: float
    hosts: list[str] = field(default_factory=list)
    delays_us: list[int] = field(default_factory=list)
    flooded: list[str] = field(default_factory=list)
    flooded_delays_us: list[int] = field(default_factory=list)
    reordered: tuple[str, ...] = ()


class ArrivalBuffer:
    """The arrivals that have not been recorded yet. The caller adds them in chronological order."""

    def __init__(self) -> None:
        self._arrivals: dict[DatagramKey, _Arrival] = {}
        self._highest: dict[tuple[int, str, str], int] = {}
        """The highest sequence number that has arrived, for each stream, sender and receiver."""

    def __len__(self) -> int:
        return len(self._arrivals)

    def add(self, key: DatagramKey, host: str, at_s: float, delay_us: int, is_flooded: bool = False) -> None:
        """Note one copy of a datagram."""
        arrival = self._arrivals.get(key)
        if arrival is None:
            arrival = self._arrivals[key] = _Arrival(at_s)
        is_newest = self.advance(key, host)
        if not is_newest and host not in arrival.hosts and host not in arrival.flooded:
            arrival.reordered += (host,)
        if is_flooded:
            arrival.flooded.append(host)
            arrival.flooded_delays_us.append(delay_us)
        else:
            arrival.hosts.append(host)
            arrival.delays_us.append(delay_us)

    def advance(self, key: DatagramKey, host: str) -> bool:
        """Note only the order of a datagram. Return whether it is the newest that the host has received."""
        stream, sender, sequence = key
        if sequence <= self._highest.get((stream, sender, host), -1):
            return False
        self._highest[stream, sender, host] = sequence
        return True

    def take(self) -> Iterator[Arrived]:
        """Yield the records of the buffered arrivals, and empty the buffer."""
        arrivals, self._arrivals = self._arrivals, {}
        for (stream, sender, sequence), arrival in arrivals.items():
            delays_us = (*arrival.delays_us, *arrival.flooded_delays_us)
            yield Arrived(
                at_s=round(arrival.at_s, 6),
                stream=stream,
                sender=sender,
                sequence=sequence,
                hosts=tuple(arrival.hosts),
                flooded=tuple(arrival.flooded),
                delays_us=delays_us if len(set(delays_us)) > 1 else delays_us[:1],
                reordered=arrival.reordered,
            )


def deliveries_per_second(plan: Plan) -> float:
    """Return the maximum number of datagrams that the plan's streams deliver to hosts per real second."""
    total = 0.0
    for stream in plan.streams:
        watchers = len(stream.watchers) if stream.cast is Cast.MULTICAST else 0
        hearers = len(stream.receivers) + watchers
        total += len(stream.senders) * hearers * plan.speed * stream.rate_per_s
    return total
