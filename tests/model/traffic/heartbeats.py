"""One more kind of traffic, in this module alone: nodes that let each other know that they are alive.

Every node sends a heartbeat to a group, and notes whom it has not heard for three periods. It has settings,
events and records of its own. :func:`register` enters it where the harness looks for kinds of traffic.
"""

import math
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any, ClassVar, Self

from _mcast.analysis.observations.model import ToolRecord
from _mcast.analysis.observations.record import KINDS as RECORDS
from _mcast.engine.common.event_records import COMMON, EventContext
from _mcast.engine.common.host_programs import ToolKind, address_of
from _mcast.engine.common.probe_programs import KINDS as PROGRAMS
from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.probes.program import (
    AnswerReceived,
    Effect,
    Endpoint,
    Event,
    IncomingDatagram,
    JoinRequest,
    PeerStatistics,
    ProbeExited,
    RequestSent,
    SocketSpec,
    Transmit,
)
from _mcast.net.wire.membership import Address
from _mcast.plan.types.tool_use import Use
from _mcast.plan.types.tools import PlanTool
from _mcast.plan.workloads.probe_replies import build_reply_streams
from _mcast.plan.workloads.tool_kinds import PLAN_CLASSES
from _mcast.scenario.fields import Group, HostSelection, Length
from _mcast.scenario.sections.tools import ToolUse

PORT = 5500
MISSED = 3


class HeartbeatUse(ToolUse):
    """As it is written."""

    heartbeat: HostSelection
    group: Group
    interval: Length = 1.0


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanHeartbeats(PlanTool):
    """In the plan."""

    program: ClassVar[str] = "heartbeat"

    group: Address
    interval_s: float

    @classmethod
    def planned(cls, use: Use[HeartbeatUse]) -> Self:
        written = use.written
        hosts = use.hosts("heartbeat", written.heartbeat, least=2, too_few="nobody hears it")
        return cls(**use.common, hosts=hosts, group=written.group, interval_s=written.interval)

    def peers_of(self, host: str) -> tuple[str, ...]:
        return tuple(name for name in self.hosts if name != host)

    @property
    def ports(self):
        return tuple((name, PORT) for name in self.hosts)

    @property
    def period_s(self) -> float:
        return self.interval_s

    @property
    def asks_until_s(self) -> float:
        return math.inf

    @property
    def heard_group(self) -> Address:
        return self.group

    @property
    def casts(self):
        return (AnswerCast.MULTICAST,)

    def answers(self):
        return build_reply_streams(self, senders=self.hosts, port=PORT, size=4, hops=1)

    def settings(self) -> tuple[str, ...]:
        return f"group {self.group}", f"a heartbeat every {self.interval_s:g} s"


@dataclass(frozen=True, slots=True, kw_only=True)
class Silence(Event):
    """A node has not been heard for too long."""

    peer: Address


@dataclass(frozen=True, slots=True, kw_only=True)
class PeerSilent(ToolRecord):
    """That as a record."""

    peer: str


@dataclass
class Heartbeat:
    """The program of a node."""

    own: Address
    group: Address
    peers: dict[Address, float]
    period_s: float
    sent: int = 0
    due_s: float | None = None
    heard: dict[Address, int] = field(default_factory=dict)
    silent: set[Address] = field(default_factory=set)

    @property
    def sockets(self) -> SocketSpec:
        return SocketSpec(
            version=self.own.version, local=self.own, port=PORT, group=self.group, group_port=PORT, hops=1
        )

    def start(self, now: float, port: int) -> Iterable[Effect]:
        del port
        self.peers = dict.fromkeys(self.peers, now)
        self.due_s = now
        return [JoinRequest(group=self.group), *self.tick(now)]

    def tick(self, now: float) -> Iterable[Effect]:
        if self.due_s is None or now < self.due_s:
            return []
        self.sent += 1
        payload = self.sent.to_bytes(4)
        effects: list[Effect] = [Transmit(payload=payload, to=Endpoint(address=self.group, port=PORT))]
        # All nodes have the same pace: with each heartbeat of its own one of every other is due.
        effects += [RequestSent(peer=peer, sequence=self.sent) for peer in self.peers]
        for peer, heard_s in self.peers.items():
            if now - heard_s > MISSED * self.period_s and peer not in self.silent:
                self.silent.add(peer)
                effects.append(Silence(peer=peer))
        self.due_s += self.period_s
        return effects

    def receive(self, datagram: IncomingDatagram, now: float) -> Iterable[Effect]:
        peer = datagram.sender.address
        self.peers[peer] = now
        self.silent.discard(peer)
        self.heard[peer] = self.heard.get(peer, 0) + 1
        number = int.from_bytes(datagram.payload)
        return [
            AnswerReceived(peer=peer, cast=AnswerCast.MULTICAST, sequence=number, size=len(datagram.payload))
        ]

    def next_deadline(self) -> float | None:
        return self.due_s

    def refused(self, error: int, now: float) -> Iterable[Effect]:
        del error, now
        return []

    def report(self, now: float) -> Iterable[Effect]:
        del now
        return []

    def interrupt(self, now: float) -> Iterable[Effect]:
        del now
        self.due_s = None
        return [
            *(
                PeerStatistics(
                    peer=peer, cast=AnswerCast.MULTICAST, sent=self.sent, received=self.heard.get(peer, 0)
                )
                for peer in self.peers
            ),
            ProbeExited(status=0),
        ]


def _program(plan, tool, host, chance):
    del chance
    peers = {address_of(plan.host(name), tool): 0.0 for name in tool.peers_of(host.name)}
    return Heartbeat(own=address_of(host, tool), group=tool.group, peers=peers, period_s=tool.interval_s)


def _silent(event: Silence, when: EventContext) -> PeerSilent:
    return PeerSilent(at_s=when.at_s, tool=when.tool, host=when.host, peer=when.name(event.peer))


HEARTBEAT = ToolKind(program=_program, records=COMMON | {Silence: _silent})


def register(monkeypatch: Any) -> None:
    """Enter it where the harness looks, for the time of a test."""
    monkeypatch.setitem(PLAN_CLASSES, HeartbeatUse, PlanHeartbeats)
    monkeypatch.setitem(PROGRAMS, PlanHeartbeats, HEARTBEAT)
    monkeypatch.setitem(RECORDS, "peer-silent", PeerSilent)
