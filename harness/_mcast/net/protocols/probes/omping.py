"""A state machine for omping 0.0.5. Each node queries all others, which answer by unicast and multicast.

A client sends init messages to each peer until a response grants a session, and then sends one query per
period. The peer sends two answers to each query, and ends the session with a response that has no group.

The statistics and output match omping, with two exceptions. A send error is reported once and is not fatal,
because otherwise a message from an unroutable address could stop the probe. Also, queries follow a fixed
schedule, whereas the original omping sends each query slightly later than the period requires.

IDs are derived from the configuration and the random number generator, and times come from the socket driver,
so the output is deterministic. Every node receives all multicast answers. The first bytes of an answer
identify the client, so a driver can filter out the answers for other clients
(``SocketSpec.group_beginning``).
"""

from __future__ import annotations

import errno
import heapq
import math
import random
from enum import Enum

from _mcast.net.wire import omping
from _mcast.net.wire.malformed import Malformed
from _mcast.net.wire.omping import Message, MessageType, Option, Prefix
from .cast import AnswerCast
from .errors import linux_error
from .omping_config import OmpingConfig, OmpingRole, TransportMethod
from .omping_remote import Remote, Stage
from .omping_server import Server
from .omping_text import ALL_SENT, NUMBERS_EXHAUSTED, STOPPED_BY_SERVER, VERSION_RECEIVED, WAITING, Lines
from .program import (
    AnswerReceived,
    Effect,
    IncomingDatagram,
    JoinRequest,
    OutputLine,
    ProbeExited,
    RequestSent,
    SocketSpec,
    Transmit,
)

_INIT_INTERVAL_S = 1.001
"""The interval, in seconds, between init messages to a peer.

omping waits more than 1000 ms, because a peer ignores an init that arrives within 1000 ms of the previous
init.
"""
_ZERO_PERIOD_TIMEOUT_S = 0.001
_MIN_INTERVAL_S = 0.0001
"""The minimum interval, in seconds, between omping queries to a peer.

With a period of 0, the next query is sent as soon as the answer arrives, or after 1 ms if no answer arrives.
On links without delay, answers arrive instantly, so simulated time would never advance without this minimum.
"""
_MAX_OVERDUE_QUERIES = 3
"""The maximum number of overdue queries that are sent in one burst after a scheduling delay.

An omping peer accepts bursts of five queries.
"""
_ROUNDING = 1e-6
_MAX_SIMULTANEOUS_PEERS = 16
"""The maximum number of peers that omping queries at the same instant.

With more peers, the queries are spread over half a period, so that a mesh of hundreds of nodes does not
overflow the socket buffers. The other half of the period is left for the answers.
"""
_MAX_SESSION_BYTES = 64


class _Phase(Enum):
    RUNNING = "running"
    FINISHING = "finishing"
    OVER = "over"


class Omping:
    """A state machine that emulates omping and implements the ``ProbeProgram`` interface.

    On interrupt it prints the summary immediately. Like the original, it then answers its peers with stop
    messages for ``OmpingConfig.max_wait_s`` before it exits. A second interrupt makes it exit immediately.
    """

    def __init__(self, config: OmpingConfig, chance: random.Random) -> None:
        self._config = config
        self._rng = chance
        self._period_s = config.period_s or _ZERO_PERIOD_TIMEOUT_S
        peers = len(config.peers)
        self._stagger_s = (
            self._period_s / 2 / peers if peers > _MAX_SIMULTANEOUS_PEERS and config.period_s else 0.0
        )
        self._client_only = config.role is OmpingRole.CLIENT
        self._group = config.answer_destination
        self._to_all = AnswerCast.BROADCAST if config.mode is TransportMethod.IPBC else AnswerCast.MULTICAST
        self._id_start = (config.pid & 0xFFFFFFFF).to_bytes(4, "little") + config.local.packed
        self._answer_prefix = omping.answer_prefix(self._id_start)
        self._remotes = tuple(
            Remote(number, peer, config, casts=(AnswerCast.UNICAST, self._to_all))
            for number, peer in enumerate(config.peers)
        )
        self._by_address = {int(remote.address): remote for remote in self._remotes}
        self._active = len(self._remotes)
        self._lines = Lines(self._remotes)
        self._server = Server(config, chance)
        self._server.finishing = config.role is OmpingRole.VERSIONS
        for remote in self._remotes:
            remote.client_id = self._new_id()
        self._phase = _Phase.RUNNING
        self._started_s = 0.0
        self._ends_at_s = math.inf
        self._schedule_heap: list[tuple[float, int]] = []
        self._due_s = math.inf
        self._reported_errors = set[int]()

    # --- Program --------------------------------------------------------------------------------------------

    @property
    def sockets(self) -> SocketSpec:
        """The sockets that must be open before the program starts."""
        config = self._config
        return SocketSpec(
            version=config.local.version,
            local=config.local,
            port=0 if self._client_only else config.port,
            group=None if config.role is OmpingRole.VERSIONS else self._group,
            group_port=None if self._client_only else config.port,
            hops=config.hops,
            loop=config.is_self_test,
            broadcast=config.mode is TransportMethod.IPBC,
            group_beginning=self._answer_prefix,
            buffer=config.buffer,
        )

    def start(self, now: float, port: int) -> list[Effect]:
        """Join the multicast group and send an omping init message to every peer."""
        del port
        config = self._config
        effects: list[Effect] = []
        if config.role is not OmpingRole.VERSIONS:
            if config.mode is TransportMethod.ASM:
                effects.append(JoinRequest(group=self._group))
            elif config.mode is TransportMethod.SSM:
                effects += [JoinRequest(group=self._group, source=remote.address) for remote in self._remotes]
        self._started_s = self._due_s = now
        if config.timeout_s:
            self._ends_at_s = now + config.timeout_s
        for remote in self._remotes:
            self._schedule(remote, now)
        return [*effects, *self.tick(now)]

    def receive(self, datagram: IncomingDatagram, now: float) -> list[Effect] | tuple[Effect, ...]:
        """Process a received datagram."""
        data = datagram.payload
        if self._phase is _Phase.OVER or (datagram.by_group and not data.startswith(self._answer_prefix)):
            return ()
        remote = self._by_address.get(int(datagram.sender.address))
        if datagram.by_group:
            return () if remote is None else self._take_answer(remote, datagram, self._to_all, now)
        if not data or not datagram.sender.port:
            return ()
        if remote is not None:
            return self._from_peer(remote, datagram, now)
        return () if self._client_only else self._server.receive_from_unknown(datagram, now)

    def _from_peer(
        self, remote: Remote, datagram: IncomingDatagram, now: float
    ) -> list[Effect] | tuple[Effect, ...]:
        data = datagram.payload
        remote.credit_bytes += len(data)
        match data[0]:
            case MessageType.ANSWER:
                return self._take_answer(remote, datagram, AnswerCast.UNICAST, now)
            case MessageType.RESPONSE:
                return self._take_response(remote, data, now)
            case MessageType.QUERY | MessageType.INIT if not self._client_only:
                return self._server.receive(remote, datagram, now, self._stamp_us(now))
            case _:
                return ()

    def refused(self, error: int, now: float) -> tuple[Effect, ...]:
        """Print each distinct send error once, and continue."""
        del now
        if error in self._reported_errors or self._phase is _Phase.OVER:
            return ()
        self._reported_errors.add(error)
        hint = " (blocked by a firewall rule on this host?)" if error == errno.EPERM else ""
        return (OutputLine(text=f"omping: Send message error: {linux_error(error)[1]}{hint}", error=True),)

    def tick(self, now: float) -> list[Effect] | tuple[Effect, ...]:
        """Send the init messages and queries that are due, or finish if the time limit has been reached."""
        if now < self._due_s:
            return ()
        if self._phase is _Phase.FINISHING:
            return self._end()
        if self._phase is _Phase.OVER:
            return ()
        if now >= self._ends_at_s:
            return self._finish(now)
        effects: list[Effect] = []
        while self._schedule_heap and self._schedule_heap[0][0] <= now:
            due_s, number = heapq.heappop(self._schedule_heap)
            remote = self._remotes[number]
            if remote.due_s != due_s:  # it has been rescheduled
                continue
            if remote.stage is Stage.INITIAL:
                self._send_init(remote, now, effects)
            else:
                self._send_query(remote, now, effects)
        self._set_deadline()
        return effects

    def next_deadline(self) -> float | None:
        """Return the time at which ``tick`` must next be called."""
        return None if self._due_s == math.inf else self._due_s

    def interrupt(self, now: float) -> list[Effect] | tuple[Effect, ...]:
        """Print the summary and start sending stop messages to peers.

        On a second interrupt, exit immediately.
        """
        match self._phase:
            case _Phase.RUNNING:
                return self._finish(now)
            case _Phase.FINISHING:
                return self._end()
            case _Phase.OVER:
                return ()

    def report(self, now: float) -> list[Effect]:
        """Print the summary statistics followed by an empty line, as omping does."""
        del now
        return [] if self._phase is _Phase.OVER else [*self._summary(), OutputLine(text="")]

    # --- scheduling -----------------------------------------------------------------------------------------

    def _schedule(self, remote: Remote, due_s: float) -> None:
        remote.due_s = due_s
        heapq.heappush(self._schedule_heap, (due_s, remote.number))

    def _set_deadline(self) -> None:
        self._due_s = min(self._schedule_heap[0][0] if self._schedule_heap else math.inf, self._ends_at_s)

    def _round_after(self, remote: Remote, moment: float) -> float:
        """Return the time at which the next omping query to a peer is due.

        Queries follow a fixed schedule that does not depend on when earlier queries were actually sent.
        """
        period_s = self._period_s
        first_s = self._started_s + remote.number * self._stagger_s
        round_s = first_s + (math.floor((moment - first_s) / period_s) + 1) * period_s
        return round_s if round_s - moment > period_s * _ROUNDING else round_s + period_s

    def _finish(self, now: float) -> list[Effect]:
        effects: list[Effect] = [*self._summary()]
        if self._config.role is not OmpingRole.VERSIONS:
            effects += [figures for remote in self._remotes for figures in remote.statistics()]
        wait_s = self._config.max_wait_s
        if wait_s == 0:
            return effects + self._end()
        for remote in self._remotes:
            remote.stage = Stage.STOPPED
        self._schedule_heap.clear()
        self._phase = _Phase.FINISHING
        self._server.finishing = True
        self._due_s = now + wait_s
        if self._config.verbose:
            wait = "until interrupted" if wait_s == math.inf else f"for {wait_s * 1000:.0f} ms"
            effects.append(
                OutputLine(text=f"Waiting {wait} to inform other nodes about instance exit", error=True)
            )
        return effects

    def _end(self) -> list[Effect]:
        self._phase = _Phase.OVER
        self._due_s = math.inf
        return [ProbeExited(status=0)]

    def _summary(self) -> list[OutputLine]:
        return self._lines.versions() if self._config.role is OmpingRole.VERSIONS else self._lines.summary()

    # --- inits and queries ----------------------------------------------------------------------------------

    def _send_init(self, remote: Remote, now: float, effects: list[Effect]) -> None:
        wants = (Option.SERVER_INFO.value,) if self._config.role is OmpingRole.VERSIONS else ()
        prefix = Prefix(address=self._group, length=self._group.max_prefixlen)
        init = Message(kind=MessageType.INIT, client_id=remote.client_id, requested=wants, prefixes=(prefix,))
        self._print_status(remote, WAITING, effects)
        effects.append(Transmit(payload=omping.pack(init), to=remote.to))
        remote.greets_at_s = now + max(_INIT_INTERVAL_S, self._period_s)
        self._schedule(remote, remote.greets_at_s)

    def _send_query(self, remote: Remote, now: float, effects: list[Effect]) -> None:
        """Send the next query, unless all queries have been sent to this peer."""
        if self._config.count is not None and remote.sent >= self._config.count:
            self._stop(remote, ALL_SENT, now, effects)
        elif remote.sequence >= omping.MAX_SEQUENCE:
            self._stop(remote, NUMBERS_EXHAUSTED, now, effects)
        else:
            remote.sequence += 1
            remote.sent += 1
            remote.asked_at_s = now
            self._schedule(remote, self._due_after_query(remote, now))
            effects.append(Transmit(payload=self._query(remote, now), to=remote.to))
            effects.append(RequestSent(peer=remote.address, sequence=remote.sequence))

    def _due_after_query(self, remote: Remote, now: float) -> float:
        """Return the time at which to send the next query to a peer, or to stop querying the peer.

        If the last query is sent late, the stop is delayed by the same amount. Otherwise the answers to the
        overdue queries would be counted as lost.
        """
        if remote.sent == self._config.count:
            return self._round_after(remote, remote.due_s) + (now - remote.due_s)
        return self._round_after(remote, max(remote.due_s, now - _MAX_OVERDUE_QUERIES * self._period_s))

    def _query(self, remote: Remote, now: float) -> bytes:
        assert remote.session is not None, "a peer is queried only after it has granted a session"
        return omping.query(
            remote.client_id, remote.sequence, self._stamp_us(now), self._group, remote.session
        )

    def _stop(self, remote: Remote, why: str, now: float, effects: list[Effect]) -> None:
        """Stop querying a peer.

        If no other peer is being queried, wait one period for outstanding answers before finishing.
        """
        remote.stage = Stage.STOPPED
        remote.due_s = math.inf
        self._print_status(remote, why, effects)
        self._active -= 1
        if self._active == 0 and self._config.ends_alone:
            self._ends_at_s = min(self._ends_at_s, now + self._period_s)

    def _print_status(self, remote: Remote, text: str, effects: list[Effect]) -> None:
        if self._config.quiet < 2:
            effects.append(self._lines.of(remote, text))

    def _new_id(self) -> bytes:
        rest = omping.CLIENT_ID_BYTES - len(self._id_start)
        return self._id_start + self._rng.randbytes(rest)

    def _stamp_us(self, now: float) -> int:
        return round((now - self._started_s) * 1e6)

    # --- responses and answers ------------------------------------------------------------------------------

    def _take_response(self, remote: Remote, data: bytes, now: float) -> list[Effect]:
        """Process a peer's response message, which either grants or ends an omping session."""
        effects: list[Effect] = []
        if remote.stage is Stage.STOPPED:
            return effects
        try:
            message = omping.parse(data)
        except Malformed:
            return effects
        if message.version != omping.VERSION or message.client_id != remote.client_id:
            return effects
        if self._config.role is OmpingRole.VERSIONS:
            if message.server_info is not None:
                remote.info = message.server_info
                self._stop(remote, VERSION_RECEIVED, now, effects)
        elif message.group is None:
            self._take_stop(remote, now, effects)
        elif message.session is not None:
            self._take_session(remote, message.session, now, effects)
        self._set_deadline()
        return effects

    def _take_stop(self, remote: Remote, now: float, effects: list[Effect]) -> None:
        if remote.stage is Stage.ASKING:
            # This is the response to the last query, which is therefore not lost.
            remote.stage = Stage.INITIAL
            remote.sent -= 1
            remote.client_id = self._new_id()
            self._schedule(remote, max(now, remote.greets_at_s))
        else:
            self._stop(remote, STOPPED_BY_SERVER, now, effects)

    def _take_session(self, remote: Remote, session: bytes, now: float, effects: list[Effect]) -> None:
        """Start querying a peer with a newly granted session ID.

        If the new session replaces an active session, resend the last query.
        """
        if session == remote.session or len(session) > _MAX_SESSION_BYTES:
            return
        remote.session = session
        may_ask = remote.spend(len(query := self._query(remote, now)))
        if remote.stage is Stage.INITIAL:
            remote.stage = Stage.ASKING
            if self._config.quiet < 2:
                effects.append(self._lines.joined(remote, self._config.mode, self._group))
            remote.due_s = now
            if may_ask:
                self._send_query(remote, now, effects)
            else:
                self._schedule(remote, self._round_after(remote, now))
        elif may_ask:
            effects.append(Transmit(payload=query, to=remote.to))

    def _take_answer(
        self, remote: Remote, datagram: IncomingDatagram, cast: AnswerCast, now: float
    ) -> list[Effect] | tuple[Effect, ...]:
        """Count an answer if it matches a query that was sent."""
        try:
            client_id, sequence, sent_us, ttl = omping.read_answer(datagram.payload)
        except Malformed:
            return ()
        if client_id != remote.client_id or remote.stage is not Stage.ASKING:
            return ()
        if sequence is None or not 0 < sequence <= remote.sequence:
            return ()
        trip_s = None if sent_us is None else abs(self._stamp_us(now) - sent_us) / 1e6
        duplicate = remote.tallies[cast].count(sequence, trip_s)
        distance = (ttl - datagram.hops) & 0xFF if ttl and datagram.hops else None
        size = len(datagram.payload)
        answered = AnswerReceived(
            peer=remote.address,
            cast=cast,
            sequence=sequence,
            size=size,
            distance=distance,
            duplicate=duplicate,
        )
        if cast is AnswerCast.UNICAST and sequence == remote.sequence and not self._config.period_s:
            self._schedule(remote, max(now, remote.asked_at_s + _MIN_INTERVAL_S))
            self._set_deadline()
        if self._config.quiet:
            return (answered,)
        line = self._lines.answer(
            remote,
            cast,
            sequence=sequence,
            size=size,
            distance=distance,
            trip_s=trip_s,
            duplicate=duplicate,
            averages=self._config.averages,
        )
        return (answered, line)
