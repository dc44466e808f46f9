"""The kronosnet transport of one cluster node.

A simulated network announces its changes with ``NetworkChanged``. While the network is deterministic
(``is_repeatable``), a link becomes idle and stops sending pings as soon as their outcome is known. After the
next change, the link accounts for the omitted pings and resumes its original schedule, so idling does not
affect the times of state changes. Real networks do not announce changes, so links in a lab are never idle.
"""

from __future__ import annotations

import math
from dataclasses import replace

from _mcast.net.wire import knet
from _mcast.net.wire.knet import Data
from _mcast.net.wire.malformed import Malformed
from ..probes.cast import AnswerCast
from ..probes.program import Effect, Endpoint, IncomingDatagram, NetworkChanged, SocketSpec, Transmit
from .config import ROUNDING_S, TICK_S, KnetConfig, LinkPolicy, last_tick_until
from .events import LinkChanged
from .link import Link
from .path_mtu import PathMtuDiscovery

_MAX_SEQUENCE = 0xFFFF
_MAX_FRAGMENTS = 255
_REMEMBERED_MESSAGES = 256
_REASSEMBLY_BUFFERS = 32
_SOCKET_BUFFER = 8 << 20
_WAKE_S = 0.001
"""The measured time from the end of a pause until kronosnet examines its links."""


class KnetTransport:
    """Carries Totem messages over the links to each peer. It implements the cluster node's ``Transport``."""

    cast = AnswerCast.UNICAST

    def __init__(self, config: KnetConfig) -> None:
        self._config = config
        self._crypto = config.crypto
        self._peers = {
            node: Peer(
                tuple(Link(link, node, socket) for socket, link in enumerate(config.links)), config.policy
            )
            for node in range(1, len(config.nodes) + 1)
            if node != config.own
        }
        self._links = [link for peer in self._peers.values() for link in peer.links.values()]
        self._active = dict.fromkeys(self._links)
        """The links that are not idle, as an ordered set."""
        self._discovery = PathMtuDiscovery(config, self._links, self._select_links, self._update_deadline)
        self._loopback = Endpoint(
            address=config.links[0].addresses[config.own - 1], port=config.links[0].port
        )
        self._zero_s = 0.0
        """The time of tick 0 on the driver's clock. All other times are counted from it."""
        self._heartbeat_s = TICK_S
        self._sequence = 0
        self._link_changes = 0
        self._is_repeatable = False
        self._changed_s = -math.inf
        self.due_s = math.inf

    @property
    def sockets(self) -> SocketSpec:
        """One socket for each link, which sends to the peers' addresses on that link."""
        first, *others = (
            SocketSpec(
                version=link.addresses[0].version,
                local=link.addresses[self._config.own - 1],
                port=link.port,
                fragments=False,
                is_optional=True,
                buffer=_SOCKET_BUFFER,
            )
            for link in self._config.links
        )
        return replace(first, others=tuple(others), watches_network=True)

    @property
    def _is_steady(self) -> bool:
        """Whether the state of all links and the data MTU remain the same until the network changes."""
        return self.due_s == math.inf

    @property
    def changes(self) -> int:
        """A counter that is incremented whenever the state of a link or the data MTU changes."""
        return self._link_changes + self._discovery.changes

    @property
    def varies(self) -> bool:
        """Whether consecutive messages to a peer use different links, some of which may lose them."""
        return (
            self._config.policy is LinkPolicy.ROUND_ROBIN
            and len(self._config.links) > 1
            and not self._is_steady
        )

    def start(self, now: float, effects: list[Effect]) -> None:
        """Start the timers. All peers are unreachable until they have answered enough pings."""
        del effects
        self._zero_s = now + self._config.phase_s
        self._update_deadline()

    def wake(self, paused_s: float, now: float) -> None:
        """Continue after the process has been frozen since ``paused_s``.

        The pause counts towards the link timeouts. The overdue timers expire just after the queued
        datagrams have been read, and the following ticks are counted from that time.
        """
        self._discovery.network_changed(paused_s - self._zero_s)
        self._catch_up(paused_s - self._zero_s)
        tick = last_tick_until(now + _WAKE_S - self._zero_s)
        if tick < 1:
            return
        self._zero_s = now + _WAKE_S - tick * TICK_S
        for link in self._links:
            link.is_clear = link.is_answered = link.is_unanswered = False
            link.ping_tick = max(link.ping_tick, tick)
        self._active = dict.fromkeys(self._links)
        self._heartbeat_s = tick * TICK_S
        self._discovery.due_s = max(self._discovery.due_s, self._heartbeat_s)
        self._update_deadline()

    # --- data ---------------------------------------------------------------------------------------------

    def send_to_all(self, payload: bytes, effects: list[Effect]) -> None:
        """Send a copy of a message to each reachable peer."""
        links = [link for peer in self._peers.values() for link in peer.links_for_message()]
        self._send(payload, links, effects, to_all=True)

    def send_to_node(self, node: int, payload: bytes, effects: list[Effect]) -> None:
        """Send a message to one node. The message is discarded if the node is unreachable."""
        if node == self._config.own:
            data = knet.Data(sender=node, sequence=0, to_all=False, payload=payload)
            effects.append(Transmit(payload=knet.pack(data, self._crypto), to=self._loopback))
        else:
            self._send(payload, self._peers[node].links_for_message(), effects, to_all=False)

    def _send(self, payload: bytes, links: list[Link], effects: list[Effect], *, to_all: bool) -> None:
        size = self._discovery.data_mtu
        if not links or len(payload) > size * _MAX_FRAGMENTS:
            return
        self._sequence = self._sequence % _MAX_SEQUENCE + 1
        parts = (
            [payload]
            if len(payload) <= size
            else [payload[at : at + size] for at in range(0, len(payload), size)]
        )
        for number, part in enumerate(parts, 1):
            data = knet.Data(
                sender=self._config.own,
                sequence=self._sequence,
                to_all=to_all,
                payload=part,
                fragments=len(parts),
                fragment=number,
            )
            packet = knet.pack(data, self._crypto)
            carriers = links
            if self._config.fixed_mtu:  # a fixed MTU may exceed the interface's MTU; fragmentation is off
                carriers = [link for link in links if len(packet) <= link.config.largest_udp_payload]
            effects += [link.transmit(packet) for link in carriers]

    def receive(self, datagram: IncomingDatagram, now: float, effects: list[Effect]) -> bytes | None:
        """Process a datagram, and return the Totem message that it completes, if any.

        Packets with other crypto settings or from unknown addresses are ignored, and so is data from a peer
        that is considered unreachable.
        """
        if isinstance(datagram, NetworkChanged):
            self._resume(now - self._zero_s, effects, is_repeatable=datagram.is_repeatable)
            return None
        try:
            packet, crypto = knet.parse(datagram.payload)
        except Malformed:
            return None
        peer = self._peers.get(packet.sender)
        if peer is None:
            return (
                packet.payload
                if isinstance(packet, knet.Data) and datagram.sender == self._loopback
                else None
            )
        if crypto != self._crypto.identifier or int(datagram.sender.address) not in peer.addresses:
            return None
        if isinstance(packet, knet.Data):
            return peer.receive(packet) if peer.usable else None
        link = peer.links.get(packet.link)
        if link is not None and link.endpoint.address == datagram.sender.address:
            self._receive_control(link, packet, now - self._zero_s, effects)
        return None

    # --- pings and probes ---------------------------------------------------------------------------------

    def _receive_control(
        self, link: Link, packet: knet.Ping | knet.Probe, now: float, effects: list[Effect]
    ) -> None:
        own = self._config.own
        if packet.is_reply:
            if isinstance(packet, knet.Ping):
                self._receive_pong(link, packet, now, effects)
            else:
                self._discovery.receive_reply(link, packet.size, now, effects)
            self._update_deadline()
            return
        reply: knet.Packet
        length = 0
        if isinstance(packet, knet.Ping):
            length = 0 if packet.is_timed else self._largest_ping(link)
            if packet.sequence == 0:  # the peer has sent no data since it started
                self._peers[link.peer].forget_messages()
            reply = knet.Ping(
                sender=own,
                link=packet.link,
                sent_s=packet.sent_s,
                sequence=packet.sequence,
                is_reply=True,
                is_timed=packet.is_timed,
            )
        else:
            reply = knet.Probe(sender=own, link=packet.link, size=packet.size, is_reply=True)
        effects.append(link.transmit(knet.pack(reply, self._crypto, length=length)))

    def _receive_pong(self, link: Link, pong: knet.Ping, now: float, effects: list[Effect]) -> None:
        is_typical = self._is_repeatable and pong.sent_s == now >= self._changed_s
        if pong.is_timed:
            if link not in self._active:  # the pong was delayed before the network became repeatable
                link.catch_up(now)
                self._active[link] = None
            if link.receive_pong(now - pong.sent_s, now):
                self._report(link, now, effects)
            link.is_answered |= is_typical
        elif is_typical:
            link.is_clear = True
            self._discovery.settle(link)
        if link.is_answered and link.stays_up:
            self._active.pop(link, None)
        elif link in self._active:
            self._heartbeat_s = min(self._heartbeat_s, link.next_tick(last_tick_until(now)) * TICK_S)

    def tick(self, now: float, effects: list[Effect]) -> None:
        """Send the pings and probes that are due, and take down the links whose pongs are overdue."""
        due_s = min(self._heartbeat_s, self._discovery.due_s)
        if now - self._zero_s - due_s > TICK_S:
            # All nodes of a lab stall together, so the stall must not count towards link timeouts.
            self._zero_s = now - due_s
        now -= self._zero_s
        if self._discovery.due_s <= now + ROUNDING_S:
            self._catch_up(now - TICK_S / 2)  # the timeout of a probe depends on the mean round trip
            self._discovery.tick(now, effects)
        if self._heartbeat_s <= now + ROUNDING_S:
            self._heartbeat(now, effects)
        self._update_deadline()

    def _heartbeat(self, now: float, effects: list[Effect]) -> None:
        tick = last_tick_until(now)
        following = math.inf
        for link in tuple(self._active):
            if link.stays_down:
                link.catch_up(now - TICK_S)
                del self._active[link]
                continue
            if link.expire(tick):
                self._report(link, now, effects)
            if link.ping_tick <= tick:
                link.record_ping(tick)
                if not link.is_answered:
                    link.is_unanswered = self._is_repeatable
                    self._ping(link, now, effects, is_timed=True)
                elif link.receive_pong(0.0, now):
                    self._report(link, now, effects)
            if link.is_answered and link.stays_up:
                del self._active[link]
            else:
                following = min(following, link.next_tick(tick))
        self._heartbeat_s = following * TICK_S

    def _ping(self, link: Link, now: float, effects: list[Effect], *, is_timed: bool) -> None:
        """Send a regular ping, or an untimed ping of the largest size that the interface allows."""
        ping = knet.Ping(
            sender=self._config.own,
            link=link.config.number,
            sent_s=now,
            sequence=self._sequence,
            is_timed=is_timed,
        )
        length = 0 if is_timed else self._largest_ping(link)
        effects.append(link.transmit(knet.pack(ping, self._crypto, length=length)))

    def _largest_ping(self, link: Link) -> int:
        return self._discovery.full_data_mtu(link) + knet.LARGEST_HEADER

    def _resume(self, now: float, effects: list[Effect], *, is_repeatable: bool) -> None:
        """Wake all links after a network change.

        Each link is tested with an untimed ping and pong of the maximum size. If both arrive, the probes of
        path MTU discovery will also arrive until the next change. The next regular ping tests its own size.
        """
        self._is_repeatable, self._changed_s = is_repeatable, now
        self._discovery.network_changed(now)
        tick = last_tick_until(now)
        self._catch_up(now)
        for link in self._links:
            link.is_clear = link.is_answered = link.is_unanswered = False
            self._heartbeat_s = min(self._heartbeat_s, link.next_tick(tick) * TICK_S)
            if is_repeatable:
                self._ping(link, now, effects, is_timed=False)
        self._active = dict.fromkeys(self._links)
        self._update_deadline()

    def _catch_up(self, now: float) -> None:
        for link in self._links:
            if link not in self._active:
                link.catch_up(now)

    def _report(self, link: Link, now: float, effects: list[Effect]) -> None:
        self._link_changes += 1
        peer = self._config.nodes[link.peer - 1]
        effects.append(LinkChanged(peer=peer, link=link.config.number, up=link.is_up))
        self._select_links(link)
        self._discovery.link_changed(link, now)

    def _select_links(self, link: Link) -> None:
        self._peers[link.peer].select_links()

    def _update_deadline(self) -> None:
        if not self._active:
            self._heartbeat_s = math.inf
        self.due_s = self._zero_s + min(self._heartbeat_s, self._discovery.due_s)


# The data path to one peer: the choice of links, duplicate detection and reassembly.


class Peer:
    """A remote node. ``usable`` lists the links that carry data, and is empty if the peer is unreachable."""

    __slots__ = ("_fragments", "_policy", "_seen", "_seen_before", "addresses", "links", "usable")

    def __init__(self, links: tuple[Link, ...], policy: LinkPolicy) -> None:
        self.links = {link.config.number: link for link in links}
        self.addresses = frozenset(int(link.endpoint.address) for link in links)
        """The peer's addresses as integers, for faster lookup."""
        self.usable: list[Link] = []
        self._policy = policy
        self._seen: set[int] = set()
        self._seen_before: set[int] = set()
        self._fragments: dict[int, dict[int, bytes]] = {}

    def select_links(self) -> None:
        """Update the usable links after the state of a link has changed."""
        self.usable = [link for link in self.links.values() if link.is_up and link.has_valid_mtu]
        if not self.usable:
            self.forget_messages()
        elif self._policy is LinkPolicy.PASSIVE:
            self.usable = [max(self.usable, key=lambda link: (link.config.priority, -link.config.number))]

    def links_for_message(self) -> list[Link]:
        """Return the links on which to send the next message, with all of its fragments."""
        usable = self.usable
        if len(usable) > 1 and self._policy is LinkPolicy.ROUND_ROBIN:
            usable.append(usable.pop(0))
            return usable[-1:]
        return usable

    def forget_messages(self) -> None:
        """Discard all sequence numbers and incomplete messages."""
        self._seen, self._seen_before, self._fragments = set(), set(), {}

    def receive(self, data: Data) -> bytes | None:
        """Return the message that a packet completes. Return None for duplicates and incomplete messages."""
        sequence = data.sequence
        if sequence in self._seen or sequence in self._seen_before:
            return None
        payload = self._reassemble(data) if data.fragments > 1 else data.payload
        if payload is not None:
            if len(self._seen) >= _REMEMBERED_MESSAGES:
                self._seen_before, self._seen = self._seen, set()
            self._seen.add(sequence)
        return payload

    def _reassemble(self, data: Data) -> bytes | None:
        if data.sequence not in self._fragments and len(self._fragments) >= _REASSEMBLY_BUFFERS:
            del self._fragments[next(iter(self._fragments))]
        parts = self._fragments.setdefault(data.sequence, {})
        parts[data.fragment] = data.payload
        if len(parts) < data.fragments:
            return None
        del self._fragments[data.sequence]
        return b"".join(part for _, part in sorted(parts.items()))
