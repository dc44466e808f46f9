"""Send the plan's streams from the hosts' sockets and account for every datagram that arrives.

Sockets are opened in their host's namespace and served by the lab's single event loop, so nodes need no
processes. A member receives on a socket that has joined the group, and the kernel handles IGMP. A packet
socket detects datagrams that reach the interface of a non-member, and they count as flooded. Arrivals are
grouped by datagram and emitted ten times a second.

The sockets behave like those of an ordinary program. A membership stays on the interface on which the host
joined, even if commands delete that interface or move its address. Only a ``join`` step or a restart of the
host uses the new interface.
"""

import errno
import socket
from collections.abc import Container, Iterable
from dataclasses import dataclass
from functools import cached_property, partial
from ipaddress import IPv4Address
from typing import Protocol

from _mcast.analysis.observations.membership import INTERFACE_CHANGED
from _mcast.analysis.observations.model import HostDisturbance, Membership, Sent
from _mcast.engine.common.arrivals import ArrivalBuffer
from _mcast.net.sockets.groups import InterfaceSelector, count_drops
from _mcast.net.sockets.packet import newly_dropped
from _mcast.net.wire import probe
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import Action, ActionKind, Cast, Plan, PlanHost, PlanStream
from _mcast.plan.workloads.send_times import SendTimes
from _mcast.plan.workloads.shared_sockets import find_socket_sharing_streams
from ..lab_part import LabContext, LabPart
from ..linux.error_hints import SystemCallError
from ..linux.interfaces import find_address, interface_of
from ..linux.namespaces import Enter
from ..linux.sockets import (
    PORTLESS_HEADER,
    announce,
    change_membership,
    index_of,
    open_portless_receiver,
    open_receiver,
    open_tap,
    overflows,
    payload_at,
    portless_payload,
    set_socket_limits,
)
from ..recording.clock import to_microseconds
from .batch_receive import BatchReader
from .stream_senders import NO_ADDRESS, StreamSenders

_SENDS_BETWEEN_READS = 8
_SMALL_SENDS_BETWEEN_READS, _SMALL_BYTES = 32, 1500
"""The maximum number and size, in bytes, of the small datagrams that are sent between two reads of the
receiving sockets.

This many small multicast datagrams fit comfortably into the default 208 KB socket buffer.
"""
_READ_BYTES = 128
"""The number of bytes to read from each datagram.

This is enough for the IP header, the UDP header, and the payload header that identifies the datagram.
"""


class MembershipChanged(Protocol):
    """A callback for every join and leave on a node's socket."""

    def __call__(self, node: str, stream: PlanStream, *, joined: bool) -> None:
        """Handle ``node`` joining or leaving the group of ``stream``."""


ReceiverKey = tuple[str, Address, int, frozenset[int]]
"""The key of a receiving socket: the host, the address, the port, and the accepted streams.

An empty set of streams means that the socket accepts any stream. Streams that share a group and port each
have their own socket, as separate programs would. Each socket joins with its own sources, receives the
group's traffic, and keeps only the datagrams of its own stream. If a host limits the memberships per socket,
all groups of a stream share one socket bound to the wildcard address.
"""
_WILDCARD_ADDRESS = IPv4Address(0)


@dataclass(slots=True)
class _SentBatch:
    """The datagrams that one sender has sent in one stream since records were last emitted."""

    first: int
    count: int
    at_s: float
    late_s: float
    error: str


class TrafficSockets(LabPart):
    """The sockets on which the lab's hosts send and receive streams.

    ``open`` creates the sockets, and ``close`` closes them.
    """

    def __init__(self, lab: LabContext, enter: Enter, changed: MembershipChanged) -> None:
        super().__init__(lab)
        plan = lab.plan
        self._changed = changed
        self._enter = enter
        self._hosts = {host.name: host for host in plan.hosts}
        self._numbers = sender_numbers(plan)
        self._by_number = {number: name for name, number in self._numbers.items()}
        self._streams = {stream.number: stream for stream in plan.streams}
        self._senders = StreamSenders(plan)
        self._send_times = SendTimes(plan)
        self._sending = set(self._streams)
        """The streams whose senders have sockets."""
        self._receivers: dict[ReceiverKey, socket.socket] = {}
        self._taps: dict[tuple[str, int], socket.socket] = {}
        """The packet sockets that detect flooded datagrams, keyed by host and IP version."""
        self._indexes: dict[tuple[str, int], int] = {}
        """The interface index of each host for each IP version, or 0 if the host has lost its address."""
        self._moved = {host.name for host in plan.hosts if host.has_linux_state}
        """The hosts whose addresses may not be where the lab has put them."""
        self._outdated: set[str] = set()
        """The hosts whose address has moved since their sockets were opened."""
        self._joined: dict[str, set[int]] = {host.name: set() for host in plan.hosts}
        """The streams whose multicast groups each host has attempted to join, keyed by host name."""
        self._joined_on: dict[tuple[str, int], int] = {}
        """The index of the interface on which the kernel holds each (host, stream) membership."""
        self._stranded: set[tuple[str, int]] = set()
        """The memberships whose interface no longer exists, or has lost its address to another interface."""
        self._refused: set[tuple[str, int]] = set()
        """The (host, stream) pairs whose join the kernel rejected."""
        self._paused: set[str] = set()
        self._together = find_socket_sharing_streams(plan.streams)
        self._of_vxlans = frozenset(vxlan.stream for vxlan in plan.vxlans)
        """The streams whose multicast group is joined by a kernel VXLAN device instead of a socket."""
        self._arrivals = ArrivalBuffer()
        self._outgoing: dict[tuple[int, str], _SentBatch] = {}
        self._drops: dict[str, int] = {}
        self._payloads: dict[int, bytearray] = {}
        self._reader = BatchReader(_READ_BYTES)
        self.delivered = 0

    # --- sockets ------------------------------------------------------------------------------------------

    def open(self, *, sends: bool = True) -> None:
        """Open every socket that the streams need, without joining any group.

        If ``sends`` is false, only the sockets of the multicast receivers are opened until ``open_sender``.
        """
        if not sends:
            self._sending.clear()
        for host in self._plan.hosts:
            with self._enter(host.name):
                set_socket_limits(host)
                self._indexes |= _find_indexes(host, by_address=host.has_linux_state)
                self._open_host(host)

    def open_sender(self, stream: PlanStream) -> None:
        """Open the sockets of a stream that ``open`` has omitted, because a program may need their ports."""
        if stream.number not in self._sending:
            self._sending.add(stream.number)
            for host in self._plan.hosts:
                with self._enter(host.name):
                    self._open_host(host, (stream,))

    def joined_hosts(self, stream: PlanStream) -> list[str]:
        """Return the hosts that have joined the group of a stream."""
        return [host for host, streams in self._joined.items() if stream.number in streams]

    def follow_addresses(self, node: str, *, is_new: bool = False) -> None:
        """Update the interface indexes of a node after commands have removed, added or moved its addresses.

        Multicast sockets stay on their interfaces. If ``is_new`` is true, the node has a new namespace, so
        all its sockets are reopened.
        """
        for host in self._plan.interfaces_of(node):
            with self._enter(host.name):
                indexes = _find_indexes(host, by_address=True)
                has_moved = not indexes.items() <= self._indexes.items()
                self._indexes |= indexes
                if has_moved:
                    self._moved.add(host.name)
                if is_new:
                    set_socket_limits(host)
                if has_moved and not is_new:
                    self._follow_interface(host)
                self._record_stranded(host, {index for index, _ in socket.if_nameindex()})
            if is_new:
                self._restart(host)

    def follow(self, action: Action) -> None:
        """Restart the sockets of a node whose address has moved, if a step restarts the node's programs.

        The commands of a step at time 0 are part of the initial state, so the programs start after them.
        """
        is_initial = action.kind is ActionKind.LINUX and action.at_s == 0
        if not is_initial and action.kind is not ActionKind.RESTART_NODE:
            return
        for host in self._plan.interfaces_of(self._hosts[action.target].owner):
            if host.name in self._outdated:
                self._restart(host)

    def _follow_interface(self, host: PlanHost) -> None:
        """Move the sockets that detect flooding, and those for unicast, to a host's current interface."""
        self._outdated.add(host.name)
        self._close_taps({host.name})
        unicast = [stream for stream in self._plan.streams if stream.cast is Cast.UNICAST]
        for stream in unicast:
            if self._indexes[host.name, stream.group.version]:  # a link-local address includes its interface
                self._close_receiver(self._receiver_key(host, stream))
        self._open_host(host, unicast)

    def _record_stranded(self, host: PlanHost, interfaces: Container[int]) -> None:
        """Record which memberships of a host have been left behind on another interface, or work again."""
        for number in sorted(self._joined[host.name]):
            entry = (host.name, number)
            if not (joined_on := self._joined_on.get(entry)):
                continue
            current = self._indexes[host.name, self._streams[number].group.version]
            # A membership does not depend on the address, so it still works while the address is missing.
            is_stranded = joined_on not in interfaces or current not in {0, joined_on}
            if is_stranded != (entry in self._stranded):
                (self._stranded.add if is_stranded else self._stranded.discard)(entry)
                self._record_membership(*entry, joined=True, error=INTERFACE_CHANGED if is_stranded else "")

    def _restart(self, host: PlanHost) -> None:
        """Reopen all sockets of a host and join its groups again, as a program does when it starts."""
        self._outdated.discard(host.name)
        with self._enter(host.name):
            self._close({host.name})
            self._open_host(host)
        joined = sorted(self._joined[host.name])
        self._refused.update((host.name, number) for number in joined)
        for stream in (self._streams[number] for number in joined if number not in self._of_vxlans):
            self._stranded.discard((host.name, stream.number))
            is_held = self._holds_for_another(host.name, stream)
            error = "" if is_held else self._set_socket_membership(host.name, stream, joined=True)
            if not error:
                self._refused.discard((host.name, stream.number))
            self._record_membership(host.name, stream.number, joined=True, error=error)

    @cached_property
    def _members(self) -> dict[int, frozenset[str]]:
        return {stream.number: _ever_members(self._plan, stream) for stream in self._plan.streams}

    def _open_host(self, host: PlanHost, streams: Iterable[PlanStream] | None = None) -> None:
        """Open a host's packet sockets, and its sockets for the given streams or else for all streams."""
        for stream in self._plan.streams:
            if stream.number in self._sending and host.name in stream.watchers:
                self._open_tap(host, stream.group.version)
        for stream in self._plan.streams if streams is None else streams:
            self._open_stream(host, stream)
        unicast = (stream for stream in self._plan.streams if stream.cast is Cast.UNICAST)
        if any(stream.number in self._sending and host.name in stream.receivers for stream in unicast):
            announce(interface_of(host))

    def _open_stream(self, host: PlanHost, stream: PlanStream) -> None:
        if not (index := self._indexes[host.name, stream.group.version]):
            return
        if stream.cast is Cast.UNICAST and stream.number not in self._sending:
            return
        if stream.number in self._sending and host.name in stream.senders:
            may_lose_address = stream.cast is Cast.MULTICAST and host.name in self._plan.changed_interfaces
            self._senders.open(host, stream, index, binds=host.name in self._moved or may_lose_address)
        if host.name in self._members[stream.number] and stream.number not in self._of_vxlans:
            self._open_receiver(host, stream)

    def _open_receiver(self, host: PlanHost, stream: PlanStream) -> None:
        ear = self._receiver_key(host, stream)
        if ear in self._receivers:
            return
        _, address, port, own = ear
        index = self._indexes[host.name, address.version]
        if stream.is_udp:
            sock = open_receiver(address, port, index)
        else:
            sock = open_portless_receiver(address, stream.protocol, index)
        self._receivers[ear] = sock
        self._loop.watch(sock.fileno(), lambda: self._read_socket(sock, host.name, own, stream))

    def _receiver_key(self, host: PlanHost, stream: PlanStream) -> ReceiverKey:
        """Return the key of the socket on which a host receives a stream."""
        if stream.cast is Cast.UNICAST:
            return host.name, host.unicast_for(stream.group), stream.port, frozenset()
        if host.most_memberships and stream.number in self._together:
            return host.name, _WILDCARD_ADDRESS, stream.port, self._together[stream.number]
        return host.name, stream.group, stream.port, frozenset({stream.number})

    def _open_tap(self, host: PlanHost, version: int) -> None:
        if (host.name, version) in self._taps:
            return
        index = self._indexes[host.name, version]
        interface = socket.if_indextoname(index) if index else host.interface
        sock = self._taps[host.name, version] = open_tap(version, interface)
        self._loop.watch(sock.fileno(), lambda: self._read_tap(sock, host.name, version))

    def close(self) -> None:
        """Close every socket."""
        self._close(self._hosts)

    def _close(self, hosts: Container[str]) -> None:
        self._senders.close(hosts)
        self._close_taps(hosts)
        for key in [key for key in self._receivers if key[0] in hosts]:
            self._close_receiver(key)

    def _close_receiver(self, key: ReceiverKey) -> None:
        if (sock := self._receivers.pop(key, None)) is not None:
            self._drops.pop(f"{key[0]}/{sock.fileno()}", None)
            self._loop.unwatch_and_close(sock)

    def _close_taps(self, hosts: Container[str]) -> None:
        for key in [key for key in self._taps if key[0] in hosts]:
            self._loop.unwatch_and_close(self._taps.pop(key))

    # --- membership ---------------------------------------------------------------------------------------

    def join(self, node: str, stream: PlanStream) -> None:
        """Join a stream's group on a node's socket. Does nothing if the node has already joined."""
        if stream.number in self._joined[node]:
            return
        if node in self._outdated:
            self._reopen_stream(self._hosts[node], stream)
        self._change_membership(node, stream, joined=True)

    def _reopen_stream(self, host: PlanHost, stream: PlanStream) -> None:
        """Move a stream's sockets to a host's current interface, unless other groups use the receiver."""
        key = self._receiver_key(host, stream)
        if key[3].isdisjoint(self._joined[host.name]):
            self._close_receiver(key)
        with self._enter(host.name):
            self._open_stream(host, stream)

    def leave(self, node: str, stream: PlanStream) -> None:
        """Leave a stream's group on a node's socket. Does nothing if the node has not joined."""
        if stream.number in self._joined[node]:
            self._change_membership(node, stream, joined=False)

    def is_refused(self, node: str, stream: PlanStream) -> bool:
        """Return whether the kernel rejected a node's join because of a condition that the scenario sets."""
        return (node, stream.number) in self._refused

    def _change_membership(self, node: str, stream: PlanStream, *, joined: bool) -> None:
        entry = (node, stream.number)
        error = ""
        self._stranded.discard(entry)
        if entry in self._refused:
            self._refused.discard(entry)
        elif stream.number not in self._of_vxlans and not self._holds_for_another(node, stream):
            error = self._set_socket_membership(node, stream, joined=joined)
        if error:
            self._refused.add(entry)
        else:
            self._changed(node, stream, joined=joined)
        (self._joined[node].add if joined else self._joined[node].discard)(stream.number)
        self._record_membership(node, stream.number, joined=joined, error=error)

    def _record_membership(self, node: str, stream: int, *, joined: bool, error: str) -> None:
        self._emit(Membership(at_s=self._clock.now(), node=node, stream=stream, joined=joined, error=error))

    def _holds_for_another(self, node: str, stream: PlanStream) -> bool:
        """Return whether another stream needs a node's socket to be a member of the given stream's group.

        A socket can join each group only once, so such streams share the membership.
        """
        if stream.source_specific:
            return False  # each source is joined separately
        own = self._receiver_key(self._hosts[node], stream)[3]
        others = (self._streams[number] for number in own & self._joined[node] if number != stream.number)
        return any(other.group == stream.group and not self.is_refused(node, other) for other in others)

    def _set_socket_membership(self, node: str, stream: PlanStream, *, joined: bool) -> str:
        """Join or leave a stream's group on the node's socket.

        Return the name of the error if the socket has reached its membership limit, the node has no route
        for the group, or the node's Linux state prevents the change. Otherwise, return an empty string.
        """
        host = self._hosts[node]
        # A program leaves on the interface on which it joined.
        joined_on = self._joined_on.pop((node, stream.number), 0)
        index = joined_on if joined_on and not joined else self._indexes[node, stream.group.version]
        if not index:
            return NO_ADDRESS
        senders = (self._hosts[name].address_for(stream.group) for name in stream.senders)
        sources = senders if stream.source_specific else None
        via = InterfaceSelector(index=index, address=host.address_for(stream.group))
        if host.lacks_route_to(stream.group) or node in self._plan.changed_interfaces:
            # A source-specific join would select the interface by its address, which may be missing.
            by_route = host.lacks_route_to(stream.group) or (joined and host.joins_by_route(stream.group))
            own, via = via.address, InterfaceSelector(index=0 if by_route else index)
            sources = None if sources is None else (s for s in sources if s != own)
        if (ear := self._receiver_key(host, stream)) not in self._receivers:  # step not in the scenario file
            with self._enter(node):
                self._open_receiver(host, stream)
        sock = self._receivers[ear]
        try:
            change_membership(sock, stream.group, via, joined=joined, sources=sources)
        except OSError as error:
            if joined and error.errno == errno.ENOBUFS and stream.exceeds_source_limit(host):
                change_membership(sock, stream.group, via, joined=False, sources=None)  # the earlier sources
                return errno.errorcode[errno.ENOBUFS]
            if host.most_memberships and joined and error.errno == errno.ENOBUFS:
                return errno.errorcode[errno.ENOBUFS]
            if not via.index and joined and error.errno == errno.ENODEV:
                return errno.errorcode[errno.ENODEV]
            if node in self._moved:
                # Leaving fails if the interface no longer exists, which has ended the membership anyway.
                return errno.errorcode.get(error.errno or 0, str(error)) if joined else ""
            verb = "join" if joined else "leave"
            msg = f"{node} could not {verb} {stream.group}: {error.strerror}"
            raise SystemCallError(msg, error.errno) from error
        if joined:
            self._joined_on[node, stream.number] = index
        return ""

    # --- sending ------------------------------------------------------------------------------------------

    def start(self) -> None:
        """Schedule the first datagram of every stream."""
        for stream in self._plan.streams:
            if stream.senders and stream.stop_s > stream.start_s:
                self._schedule(stream, 0)

    def set_paused(self, node: str, *, paused: bool) -> None:
        """Pause or resume a node. The datagrams from and to a paused node are lost."""
        (self._paused.add if paused else self._paused.discard)(node)

    def _schedule(self, stream: PlanStream, sequence: int) -> None:
        at_s = stream.sent_at(sequence)
        if at_s < min(stream.stop_s, self._plan.duration_s):
            self._loop.call_at(self._clock.real(at_s), lambda: self._send(stream, sequence, at_s))

    def _send(self, stream: PlanStream, sequence: int, due_s: float) -> None:
        small = stream.cast is Cast.MULTICAST and stream.size <= _SMALL_BYTES
        between_reads = _SMALL_SENDS_BETWEEN_READS if small else _SENDS_BETWEEN_READS
        for count, name in enumerate(stream.senders, 1):
            at_s = self._send_times.sent_at(stream, name, sequence)
            if at_s > due_s:
                send = partial(self.send_one, stream, name, sequence, at_s)
                self._loop.call_at(self._clock.real(at_s), send)
                continue
            self.send_one(stream, name, sequence, due_s)
            if count % between_reads == 0 or stream.burst > 1:
                self._loop.poll()
        self._schedule(stream, sequence + stream.burst)

    def send_one(self, stream: PlanStream, name: str, sequence: int, due_s: float) -> None:
        """Send the datagrams of one period from one sender, starting with ``sequence``.

        Multicast is sent once to the group. Unicast is sent separately to each of the other receivers.
        """
        now_s = self._clock.now()  # reading the clock for each datagram would spread a burst in virtual time
        for number in range(sequence, sequence + stream.burst):
            self._send_datagram(stream, name, number, due_s, now_s)

    def _send_datagram(
        self, stream: PlanStream, name: str, sequence: int, due_s: float, now_s: float
    ) -> None:
        payload = self._payloads.setdefault(stream.number, bytearray(stream.size))
        probe.pack_into(payload, stream.number, self._numbers[name], sequence, round(now_s * 1e6))
        if not stream.is_udp:
            payload = bytearray(PORTLESS_HEADER) + payload
        error = "" if name in self._paused else self._senders.send(stream, name, payload)
        late_s = max(0.0, now_s - due_s)
        out = self._outgoing.get((stream.number, name))
        if out is not None and out.error == error and out.first + out.count == sequence:
            out.count += 1
            out.at_s, out.late_s = due_s, max(out.late_s, late_s)
            return
        if out is not None:
            self._report_sent(stream.number, name, out)
        self._outgoing[stream.number, name] = _SentBatch(sequence, 1, due_s, late_s, error)

    # --- receiving ----------------------------------------------------------------------------------------

    def _read_socket(self, sock: socket.socket, host: str, own: frozenset[int], opener: PlanStream) -> None:
        payloads: Iterable[bytes] = self._reader.read(sock)
        at_s = self._clock.now()
        at_us = round(at_s * 1e6)
        if not opener.is_udp:
            payloads = (portless_payload(packet, opener.group.version) for packet in payloads)
        for payload in payloads:
            if len(payload) < probe.MINIMUM_SIZE:
                continue
            magic, stream, sender, sequence, sent_us = probe.HEADER.unpack_from(payload)
            if magic != probe.MAGIC or (own and stream not in own) or host in self._paused:
                continue
            self.delivered += 1
            key = (stream, self._by_number.get(sender) or f"#{sender}", sequence)
            self._arrivals.add(key, host, at_s, (at_us - sent_us) % probe.TIME_MODULUS)

    def _read_tap(self, sock: socket.socket, host: str, version: int) -> None:
        joined = self._joined[host]
        packets = self._reader.read(sock)
        at_s = self._clock.now()
        at_us = round(at_s * 1e6)
        for packet in packets:
            start = payload_at(packet, version)
            if len(packet) < start + probe.MINIMUM_SIZE:
                continue
            magic, stream, sender, sequence, sent_us = probe.HEADER.unpack_from(packet, start)
            if magic != probe.MAGIC or stream in joined:
                continue
            key = (stream, self._by_number.get(sender) or f"#{sender}", sequence)
            self._arrivals.add(key, host, at_s, (at_us - sent_us) % probe.TIME_MODULUS, is_flooded=True)

    # --- reporting ----------------------------------------------------------------------------------------

    def flush(self) -> None:
        """Emit records for the datagrams sent and received since the last call."""
        outgoing, self._outgoing = self._outgoing, {}
        for (stream, name), out in outgoing.items():
            self._report_sent(stream, name, out)
        for record in self._arrivals.take():
            self._emit(record)

    def _report_sent(self, stream: int, name: str, out: _SentBatch) -> None:
        self._emit(
            Sent(
                at_s=out.at_s,
                stream=stream,
                sender=name,
                first=out.first,
                count=out.count,
                late_s=to_microseconds(out.late_s),
                error=out.error,
            )
        )

    def report_drops(self) -> None:
        """Record the number of datagrams that the sockets dropped since the last call.

        A socket drops datagrams if the lab does not read them in time.
        """
        for (host, *_), sock in self._receivers.items():
            drops = count_drops(sock)
            if drops and sock.type == socket.SOCK_DGRAM:
                with self._enter(host):
                    drops = min(drops, overflows())  # the socket also counts invalid checksums
            self._report_drops(f"{host}/{sock.fileno()}", host, drops)
        for (host, version), sock in self._taps.items():
            key = f"{host}/tap{version}"
            self._report_drops(key, host, self._drops.get(key, 0) + newly_dropped(sock))

    def _report_drops(self, key: str, host: str, total: int) -> None:
        if new := total - self._drops.get(key, 0):
            self._drops[key] = total
            self._emit(HostDisturbance(at_s=self._clock.now(), what="socket", count=new, host=host))


def _find_indexes(host: PlanHost, *, by_address: bool) -> dict[tuple[str, int], int]:
    """Return the index of the interface for each address of a host, or 0 if no interface has the address."""
    return {
        (host.name, address.version): find_address(address)[0] if by_address else index_of(host)
        for address in (host.address, host.address6)
        if address is not None
    }


def sender_numbers(plan: Plan) -> dict[str, int]:
    """Return the number that identifies each host in the header of its datagrams."""
    return {host.name: number for number, host in enumerate(plan.hosts, 1)}


def _ever_members(plan: Plan, stream: PlanStream) -> frozenset[str]:
    """Return the hosts that receive a stream at any time, initially or after a timeline step."""
    later = {action.target for action in plan.actions if action.stream == stream.number}
    return frozenset(stream.receivers) | later
