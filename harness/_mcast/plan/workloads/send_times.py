"""The times at which the senders of streams transmit while they compete for a limited link.

Senders that are in step always reach a full queue in the same order, so one of them can escape all loss. A
constant offset would only select another winner. Each datagram therefore has its own delay, which is a hash
of the seed, so that labs, the model and explanations use the same times.
"""

from bisect import bisect_right
from collections.abc import Iterator
from dataclasses import dataclass
from hashlib import blake2b

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.fragments import packet_sizes
from ..types.model import Cast, End, Plan, PlanStream

_MAX_DELAY_S = 1.0
_ETHERNET_HEADER = 14
_HASH_BYTES = 4


@dataclass(frozen=True, slots=True, kw_only=True)
class _Limit:
    """A limit on the frames that leave ``end``, in bytes, or in multicast packets for storm control."""

    end: End
    rate_per_s: float
    burst: int
    is_storm_control: bool = False


class SendTimes:
    """Computes when each sender transmits each datagram of a plan's streams."""

    def __init__(self, plan: Plan) -> None:
        self._plan = plan
        changes_s = {0.0, plan.duration_s, *(action.at_s for action in plan.actions)}
        for stream in plan.streams:
            changes_s |= {stream.start_s, stream.stop_s}
        self._changes_s = sorted(changes_s)
        self._competitors: dict[float, set[tuple[int, str]]] = {}
        self._owners = {host.name: host.owner for host in plan.nodes}

    def sent_at(self, stream: PlanStream, sender: str, sequence: int) -> float:
        """Return the time of a datagram, which precedes the sender's next datagram and the next step."""
        due_s = stream.sent_at(sequence)
        max_delay_s = _MAX_DELAY_S if self.competes(stream, sender, due_s) else self._plan.send_jitter_s
        if not max_delay_s or due_s >= self._changes_s[-1]:
            return due_s
        next_change_s = self._changes_s[bisect_right(self._changes_s, due_s)]
        range_s = min(stream.period_s, max_delay_s, (next_change_s - due_s) / 2)
        key = f"{self._plan.seed} {stream.number} {sender} {sequence // stream.burst}".encode()
        drawn = int.from_bytes(blake2b(key, digest_size=_HASH_BYTES).digest())
        return due_s + range_s * drawn / (1 << 8 * _HASH_BYTES)

    def competes(self, stream: PlanStream, sender: str, at_s: float) -> bool:
        """Return whether a sender and other traffic can together exceed the limit of a link at ``at_s``."""
        if not 0 <= at_s < self._plan.duration_s:
            return False
        from_s = self._changes_s[bisect_right(self._changes_s, at_s) - 1]
        if from_s not in self._competitors:
            self._competitors[from_s] = set()
            for limit in _limits_at(self._plan, from_s):
                self._competitors[from_s].update(self._competitors_for(limit, from_s))
        return (stream.number, sender) in self._competitors[from_s]

    def _competitors_for(self, limit: _Limit, at_s: float) -> list[tuple[int, str]]:
        """Return the stream numbers and senders that can use a link, unless they fit with any timing."""
        loads: dict[tuple[int, str], int] = {}
        rate_per_s = 0.0
        for stream in self._plan.streams:
            for sender in stream.senders if stream.start_s <= at_s < stream.stop_s else ():
                if load := stream.burst * self._load(limit, stream, sender):
                    loads[stream.number, sender] = load
                    rate_per_s += load / stream.period_s
        has_rival = len(loads) > 1 or self._plan.tools
        is_exceeded = sum(loads.values()) > limit.burst or rate_per_s > limit.rate_per_s
        may_drop = self._plan.bulk or (is_exceeded and has_rival)
        # The sender that always comes first would never wait, even in a queue that drops nothing.
        may_wait = has_rival and self._plan.checks_delays and not limit.is_storm_control
        if not loads or not (may_drop or may_wait):
            return []
        # Random delays can bring two bursts together, so the largest one stays on time and the others vary.
        largest = max(loads, key=loads.__getitem__)
        if not may_drop or self._plan.stream(largest[0]).burst > 1:
            del loads[largest]
        return list(loads)

    def _load(self, limit: _Limit, stream: PlanStream, sender: str) -> int:
        """Return the highest load of one period. Any datagram is assumed to cross a link between switches."""
        host, end = self._plan.host(sender), limit.end
        is_other_node = self._owners.get(end.device, host.owner) != host.owner
        if is_other_node and host.switch not in self._plan.carriers:  # A hypervisor sends for its guests.
            is_other_node = not any(end.device in vxlan.hosts.values() for vxlan in self._plan.vxlans)
        if is_other_node or (end.device, end.port) == (host.switch, host.port):
            return 0
        sizes = packet_sizes(stream.size, host.mtu, stream.group.version)
        if limit.is_storm_control:
            return len(sizes) if stream.cast is Cast.MULTICAST else 0
        copies = 1 if stream.cast is Cast.MULTICAST else len(stream.receivers)
        return copies * (sum(sizes) + len(sizes) * _ETHERNET_HEADER)


def _limits_at(plan: Plan, at_s: float) -> Iterator[_Limit]:
    impairments = {item.end: item.impairments for item in plan.impaired}
    behaviours = {switch.name: switch.behaviour.get(Dialect.IGMP) for switch in plan.switches}
    for action in plan.actions:
        if action.at_s <= at_s:
            impairments |= {item.end: item.impairments for item in action.impaired}
            if Dialect.IGMP in action.behaviour:
                behaviours[action.target] = action.behaviour[Dialect.IGMP]
    for end, active in impairments.items():
        for impairment in active:
            if impairment.rate_bit_s:
                yield _Limit(end=end, rate_per_s=impairment.rate_bit_s / 8, burst=impairment.queue_bytes)
    for switch in plan.switches:
        behaviour = behaviours[switch.name]
        limits = {} if behaviour is None else {limit.port: limit for limit in behaviour.storm_control}
        for port in switch.ports if limits else ():
            if (limit := limits.get(port.name)) and limit.rate_per_s:
                end = End(device=port.peer, port=port.peer_port)
                yield _Limit(end=end, rate_per_s=limit.rate_per_s, burst=limit.burst, is_storm_control=True)
