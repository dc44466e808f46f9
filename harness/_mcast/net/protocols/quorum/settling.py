"""Run the quorum services of a whole cluster on an ideal network, until their state has settled.

The caller specifies the rings and the nodes that reach qnetd, so no Totem protocol runs.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping
from copy import deepcopy
from dataclasses import dataclass
from functools import lru_cache
from ipaddress import IPv4Address

from ..probes.program import Effect, Endpoint, IncomingDatagram, Transmit
from .config import DeviceConfig, QuorumConfig
from .qnetd import QNetd
from .service import QuorumService

_LOCAL = IPv4Address("127.0.0.1")
_DEVICE_TIMEOUTS = 6
"""The number of device timeouts within which qdevice replaces a lost connection and gets a vote."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Voter:
    """A node on which corosync runs. ``reaches_device`` is true if it can connect to qnetd."""

    name: str
    node_id: int
    config: QuorumConfig
    reaches_device: bool = False


Rings = tuple[tuple[Voter, ...], ...]
"""The members of each ring. Every running node is in exactly one ring."""


class SettledQuorum:
    """The quorum state of a cluster. It includes the history on which options such as wait_for_all depend.

    A new instance has no running nodes. ``advance`` returns a further instance, and never changes this one.
    """

    def __init__(self) -> None:
        self._rings: Rings = ()
        self._services: dict[str, QuorumService] = {}
        self._server: QNetd | None = None
        self._server_config: tuple[DeviceConfig, tuple[int, ...]] | None = None
        self._ports: dict[str, int] = {}
        """The client port of each node, by which the replies of qnetd are addressed."""
        self._sequence = 0
        self._now_s = 0.0

    @property
    def quorate(self) -> frozenset[str]:
        """The names of the nodes that have quorum."""
        return frozenset(name for name, service in self._services.items() if service.is_quorate)

    @property
    def is_waiting(self) -> bool:
        """Whether a node has no quorum, and wait_for_all makes it wait for all other nodes."""
        return any(service.is_waiting for service in self._services.values())

    @property
    def counts(self) -> dict[str, tuple[int, int]]:
        """The total and the expected votes that each node reports."""
        return {name: service.counts for name, service in self._services.items()}

    def advance(self, rings: Rings) -> SettledQuorum:
        """Return the state after some rings have formed.

        A node that is no longer listed stops cleanly, a new node starts, and a node whose settings have
        changed reloads them.
        """
        return self if rings == self._rings else _advance(self, rings)

    def _change(self, rings: Rings) -> None:
        old, new = _by_name(self._rings), _by_name(rings)
        for name in old:
            if name not in new:
                self._services[name].leave()
                self._exchange()
                del self._services[name]

        old_rings = {_names(ring) for ring in self._rings}
        self._rings = rings
        self._start_server(new.values())
        for name, voter in new.items():
            self._ports.setdefault(name, len(self._ports) + 1)
            if name not in old:
                self._services[name] = QuorumService(voter.node_id, voter.config)
            elif voter.config != old[name].config:
                self._services[name].reload(voter.config, self._now_s)

        for ring in rings:
            if _names(ring) in old_rings:
                continue
            self._sequence += 1
            members = tuple(sorted(voter.node_id for voter in ring))
            for voter in ring:
                self._services[voter.name].ring_formed((members[0], self._sequence), members, self._now_s)
        self._run(max((_settling_s(voter.config) for voter in new.values()), default=0.0))

    def _start_server(self, voters: Iterable[Voter]) -> None:
        """Start qnetd, or restart it if the settings of its first client have changed."""
        for voter in voters:
            if voter.config.device is None:
                continue
            wanted = voter.config.device, voter.config.node_ids
            if wanted != self._server_config:
                self._server = QNetd(Endpoint(address=_LOCAL, port=0), *wanted)
                self._server_config = wanted
            return

    def _run(self, length_s: float) -> None:
        end_s = self._now_s + length_s
        self._exchange()
        while (due_s := self._next_deadline_s()) <= end_s:
            self._now_s = max(self._now_s, due_s)
            for service in self._services.values():
                service.tick(self._now_s)
            if self._server is not None:
                self._reply(self._server.tick(self._now_s))
            self._exchange()
        self._now_s = end_s

    def _next_deadline_s(self) -> float:
        deadlines_s = [service.due_s for service in self._services.values()]
        if self._server is not None:
            deadlines_s.append(self._server.next_deadline() or math.inf)
        return min(deadlines_s, default=math.inf)

    def _exchange(self) -> None:
        """Deliver messages until no node has any left to send."""
        is_busy = True
        while is_busy:
            is_busy = False
            for ring in self._rings:
                running = [voter for voter in ring if voter.name in self._services]
                for voter in running:
                    is_busy |= self._send_to_ring(voter, running)
                    is_busy |= self._send_to_server(voter)

    def _send_to_ring(self, sender: Voter, members: Iterable[Voter]) -> bool:
        service = self._services[sender.name]
        messages, service.outbox = service.outbox, []
        service.events.clear()
        for info in messages:
            for member in members:
                self._services[member.name].receive(sender.node_id, info, self._now_s)
        return bool(messages)

    def _send_to_server(self, sender: Voter) -> bool:
        device = self._services[sender.name].device
        payloads = [] if device is None else device.flush(self._now_s)
        if self._server is None or not sender.reaches_device:
            return False
        client = Endpoint(address=_LOCAL, port=self._ports[sender.name])
        for payload in payloads:
            datagram = IncomingDatagram(payload=payload, sender=client, by_group=False)
            self._reply(self._server.receive(datagram, self._now_s))
        return bool(payloads)

    def _reply(self, effects: Iterable[Effect]) -> None:
        """Deliver the datagrams of qnetd to the nodes that it reaches."""
        devices = {}
        for name, voter in _by_name(self._rings).items():
            if voter.reaches_device and name in self._services:
                devices[self._ports[name]] = self._services[name].device
        for effect in effects:
            if isinstance(effect, Transmit) and (device := devices.get(effect.to.port)) is not None:
                device.receive(effect.payload, self._now_s)


@lru_cache(maxsize=256)
def _advance(previous: SettledQuorum, rings: Rings) -> SettledQuorum:
    # The rings and their settings are immutable, so the copy can share them.
    shared: dict[int, object] = {id(previous._rings): previous._rings}
    for voter in _by_name(previous._rings).values():
        shared[id(voter.config)] = voter.config
    following = deepcopy(previous, shared)
    following._change(rings)
    return following


def _by_name(rings: Rings) -> Mapping[str, Voter]:
    voters = {}
    for ring in rings:
        voters.update({voter.name: voter for voter in ring})
    return voters


def _names(ring: Iterable[Voter]) -> frozenset[str]:
    return frozenset(voter.name for voter in ring)


def _settling_s(config: QuorumConfig) -> float:
    """Return the time after which no timer of a node changes its quorum state any more."""
    if config.device is None:
        return config.last_man_standing_window_s
    return config.device.sync_timeout_s + _DEVICE_TIMEOUTS * config.device.timeout_s
