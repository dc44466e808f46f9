"""Forward a router's multicast with packet sockets, for a kernel that cannot do so.

As in the link relay, frames keep the kernel's offload header so that offloaded checksums remain valid.
Packets that exceed the MTU of the next network are dropped instead of fragmented.
"""

import socket
from collections.abc import Container, Iterable, Sequence
from contextlib import suppress
from functools import partial
from itertools import islice

from _mcast.net.sockets.bpf import DATA_TO_GROUPS, MAX_FRAME, without_truncation
from _mcast.net.sockets.loop import Loop
from _mcast.net.sockets.packet import (
    PACKET_IGNORE_OUTGOING,
    PACKET_VNET_HDR,
    READ_AT_ONCE,
    VNET_HEADER,
    newly_dropped,
    open_packet_socket,
)
from _mcast.net.wire.malformed import Malformed
from _mcast.net.wire.routed import destination_and_hops, forwarded, source_of
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.types.model import PlanHost
from _mcast.plan.types.routing import Routing
from ..linux.interfaces import interface_of
from .forwarding_rules import ForwardingRules


class UserspaceRouter:
    """Forwards the multicast of the given IP versions for one router. Create it in the router's namespace."""

    def __init__(
        self,
        versions: Container[int],
        interfaces: Sequence[PlanHost],
        routing: Routing,
        rules: ForwardingRules,
        loop: Loop,
    ) -> None:
        self._versions = versions
        self._routing = routing
        self.rules = rules
        self._loop = loop
        self._macs = {host.name: mac_bytes(host.mac) for host in interfaces}
        self._devices = {host.name: interface_of(host) for host in interfaces}
        self._sockets = {name: _open(device) for name, device in self._devices.items()}
        for name, sock in self._sockets.items():
            loop.watch(sock.fileno(), partial(self._read, name))

    def newly_dropped(self) -> int:
        """Return the number of frames that were dropped since the last call because they were read late."""
        return sum(map(newly_dropped, self._sockets.values()))

    def _read(self, name: str) -> None:
        for data in islice(_received(self._sockets[name]), READ_AT_ONCE):
            with suppress(Malformed):
                self._forward(name, data[:VNET_HEADER], data[VNET_HEADER:])

    def _forward(self, ingress: str, offload_header: bytes, frame: bytes) -> None:
        group, hops = destination_and_hops(frame)
        if group.version not in self._versions:
            return
        # The rules come before the TTL, because a rule can raise it.
        for egress, threshold in self._routing.thresholds(ingress, group, source_of(frame)).items():
            if self.rules.permit(frame, self._devices[ingress], self._devices[egress]) and hops > threshold:
                with suppress(OSError):  # the interface is down, or the frame exceeds its MTU
                    self._sockets[egress].send(offload_header + forwarded(frame, self._macs[egress]))

    def close(self) -> None:
        """Close every socket."""
        self.rules.close()
        for sock in self._sockets.values():
            self._loop.unwatch_and_close(sock)


def _open(device: str) -> socket.socket:
    options = (PACKET_VNET_HDR, PACKET_IGNORE_OUTGOING)
    return open_packet_socket(device, without_truncation(DATA_TO_GROUPS), options, timestamps=False)


def _received(sock: socket.socket) -> Iterable[bytes]:
    while True:
        try:
            yield sock.recv(VNET_HEADER + MAX_FRAME)
        except BlockingIOError:
            return
        except OSError:  # ENETDOWN is reported once when the interface goes down
            continue
