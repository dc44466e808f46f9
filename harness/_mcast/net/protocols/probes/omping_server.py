"""The server side of omping, which grants sessions, answers queries and sends stop messages.

The server cannot be used for traffic amplification. A configured peer receives no more unicast bytes than it
has sent, plus a small constant. Any other address receives only a 34-byte stop message, and only in reply to
a message at least that long. Those replies share a limit of a few per second, and no state is kept for their
addresses.
"""

from __future__ import annotations

import math
import random

from _mcast.net.wire import omping
from _mcast.net.wire.malformed import Malformed
from _mcast.net.wire.membership import Address
from _mcast.net.wire.omping import Message, MessageType, Option, Prefix, Stamp
from .omping_config import OmpingConfig
from .omping_remote import Remote
from .program import Effect, Endpoint, IncomingDatagram, Transmit

SERVER_INFO = b"omping 0.0.5"
"""The server version reported to peers. It names the omping release whose protocol this module implements."""
INIT_EVERY_S = 1.0
"""The minimum interval, in seconds, between init messages from a peer.

An init that arrives sooner is ignored.
"""
_BURST = 5
_MIN_BURST_MS = 250
"""The minimum burst tolerance, in milliseconds, of the rate limit on incoming omping queries.

The original omping uses kernel receive timestamps, but this implementation uses the time at which a datagram
is read. The tolerance prevents a backlog after a scheduling delay from being mistaken for a burst.
"""
UNKNOWN_PEER_INTERVAL_S = 0.1
_UNKNOWN_PEER_BURST = 10
MAX_QUERY_BYTES = 1472
"""The size, in bytes, of the largest omping query that fits in an Ethernet frame.

The query size is limited because the answers are sent by multicast.
"""


class Server:
    """The server side of omping, which answers init messages and queries.

    While omping is shutting down (``finishing`` is true), the server replies only with stop messages.
    """

    def __init__(self, config: OmpingConfig, chance: random.Random) -> None:
        self.finishing = False
        self._hops = config.hops
        self._group: Address = config.answer_destination
        self._to_all = Endpoint(address=self._group, port=config.port)
        self._rng = chance
        self._pid = (config.pid & 0xFFFFFFFF).to_bytes(4, "little")
        self._period_ms = math.ceil(config.answer_period_s * 1000)
        self._burst_ms = max(_BURST * self._period_ms, _MIN_BURST_MS)
        self._unknown_peer_arrival_s = -float("inf")

    # --- configured peers -----------------------------------------------------------------------------------

    def receive(
        self, remote: Remote, datagram: IncomingDatagram, now: float, stamp_us: int
    ) -> tuple[Effect, ...]:
        """Process an omping init message or query from a configured peer."""
        data = datagram.payload
        if data[0] == MessageType.QUERY:
            try:
                query = omping.read_query(data)
            except Malformed:
                return self._stop(remote, datagram)
            if self._is_answered(remote, query):
                return self._answer(remote, datagram, query, now, stamp_us)
            return self._stop(remote, datagram)
        return self._init(remote, datagram, now)

    def _is_answered(self, remote: Remote, query: omping.QueryFields) -> bool:
        return (
            not self.finishing
            and remote.own_session is not None
            and query.session == remote.own_session
            and query.sequence is not None
            and query.has_group
        )

    def _answer(
        self, remote: Remote, datagram: IncomingDatagram, query: omping.QueryFields, now: float, stamp_us: int
    ) -> tuple[Effect, ...]:
        data, sender = datagram.payload, datagram.sender
        if len(data) > MAX_QUERY_BYTES or not self._conforms(remote, now):
            return ()
        stamp = _stamp(stamp_us) if query.wants_time else None
        answer = omping.answer(data, self._hops, plain=query.plain, server_time=stamp)
        to_all = self._to_all
        if sender.port != to_all.port:
            to_all = Endpoint(address=self._group, port=sender.port)
        if not remote.spend(len(answer)):
            return (Transmit(payload=answer, to=to_all),)
        return (Transmit(payload=answer, to=sender), Transmit(payload=answer, to=to_all))

    def _conforms(self, remote: Remote, now: float) -> bool:
        """Return whether a peer's query is within the rate limit of one query per period.

        Bursts are allowed (generic cell rate algorithm). As in omping, time is counted in whole milliseconds,
        so a query that is a few microseconds early is accepted.
        """
        if self._period_ms <= 0:
            return True
        now_ms = round(now * 1e6) // 1000
        if now_ms < remote.arrives_ms - self._burst_ms:
            return False
        remote.arrives_ms = max(now_ms, remote.arrives_ms) + self._period_ms
        return True

    def _init(self, remote: Remote, datagram: IncomingDatagram, now: float) -> tuple[Effect, ...]:
        try:
            message = omping.parse(datagram.payload)
        except Malformed:
            return ()
        if self.finishing or message.version != omping.VERSION:
            return self._stop(remote, datagram)
        if not any(prefix.covers(self._group) for prefix in message.prefixes):
            offered = Prefix(address=self._group, length=self._group.max_prefixlen)
            return self._respond(remote, datagram, message, prefixes=(offered,))
        if now - remote.last_init_s < INIT_EVERY_S:
            return ()
        session = self._pid + self._rng.randbytes(omping.SESSION_BYTES - len(self._pid))
        effects = self._respond(remote, datagram, message, group=self._group, session=session)
        if effects:
            remote.last_init_s, remote.own_session = now, session
        return effects

    def _stop(self, remote: Remote, datagram: IncomingDatagram) -> tuple[Effect, ...]:
        try:
            message = omping.parse(datagram.payload)
        except Malformed:
            return ()
        return self._respond(remote, datagram, message)

    @staticmethod
    def _respond(
        remote: Remote,
        datagram: IncomingDatagram,
        message: Message,
        *,
        group: Address | None = None,
        session: bytes | None = None,
        prefixes: tuple[Prefix, ...] = (),
    ) -> tuple[Effect, ...]:
        """Send a response to an init message or query.

        A response without a group or prefixes tells the peer to stop sending queries.
        """
        response = omping.pack(
            Message(
                kind=MessageType.RESPONSE,
                client_id=message.client_id,
                sequence=message.sequence,
                group=group,
                server_info=SERVER_INFO if Option.SERVER_INFO in message.requested else None,
                prefixes=prefixes,
                session=session,
            )
        )
        if not remote.spend(len(response)):
            return ()
        return (Transmit(payload=response, to=datagram.sender),)

    # --- unknown addresses ----------------------------------------------------------------------------------

    def receive_from_unknown(self, datagram: IncomingDatagram, now: float) -> tuple[Effect, ...]:
        """Send a stop message in reply to an init message or query from an unknown address.

        These replies are rate-limited.
        """
        if now < self._unknown_peer_arrival_s - _UNKNOWN_PEER_BURST * UNKNOWN_PEER_INTERVAL_S:
            return ()
        try:
            message = omping.parse(datagram.payload)
        except Malformed:
            return ()
        client_id = message.client_id
        if message.kind not in (MessageType.INIT, MessageType.QUERY) or client_id is None:
            return ()
        stop = omping.pack(Message(kind=MessageType.RESPONSE, client_id=client_id))
        if len(client_id) > omping.CLIENT_ID_BYTES or len(stop) > len(datagram.payload):
            return ()
        self._unknown_peer_arrival_s = max(now, self._unknown_peer_arrival_s) + UNKNOWN_PEER_INTERVAL_S
        return (Transmit(payload=stop, to=datagram.sender),)


def _stamp(stamp_us: int) -> Stamp:
    seconds, microseconds = divmod(stamp_us, 10**6)
    return Stamp(seconds=seconds & omping.MAX_SEQUENCE, microseconds=microseconds)
