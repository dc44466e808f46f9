"""Connect the quorum service to a cluster node's Totem ring and sockets.

Corosync synchronises its services one at a time, in the order of their IDs (exec/sync.c). The members of a
new ring therefore exchange their votes only after CPG's downlists, which name the departed nodes.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from _mcast.net.wire.malformed import Malformed
from _mcast.net.wire.membership import Address
from _mcast.net.wire.quorum import NodeInfo, pack_node_info, parse_node_info
from ..probes.program import Effect, Endpoint, IncomingDatagram, NetworkChanged, SocketSpec, Transmit
from .config import QuorumConfig
from .service import QuorumService


@dataclass(frozen=True, slots=True, kw_only=True)
class DeviceRoute:
    """The addresses of a node's connection to qnetd. If ``is_blocked``, a firewall drops the connection."""

    local: Address
    server: Endpoint
    is_blocked: bool = False


class QuorumLayer:
    """The quorum service of node ``number``. Totem numbers the nodes from 1 in the order of the node list."""

    def __init__(self, number: int, config: QuorumConfig, route: DeviceRoute | None = None) -> None:
        self.service = QuorumService(config.node_ids[number - 1], config)
        self.socket = 0
        """The number of the socket for the connection to qnetd, or 0 if the node has no quorum device."""
        self.has_left = False
        """Whether the ring has delivered this node's announcement that it is leaving."""
        self.must_send_downlist = False
        """Whether the owner has yet to send this node's downlist in the current ring."""
        self._awaited_downlists: set[int] = set()
        self._number = number
        self._ids = (0, *config.node_ids)
        self._config_version = config.config_version
        self._route = route
        self._is_alone = False

    def with_socket(self, sockets: SocketSpec) -> SocketSpec:
        """Return a node's sockets with the socket for the quorum device added, if the node has a device."""
        if self._route is None:
            return sockets
        local = self._route.local
        own = SocketSpec(version=local.version, local=local, replaces_tcp=True, is_optional=True)
        self.socket = len(sockets.others) + 1
        return replace(sockets, others=(*sockets.others, own), watches_network=True)

    def ring_formed(self, representative: int, sequence: int, members: tuple[int, ...], now: float) -> None:
        """Begin the synchronisation of a new ring."""
        ids, self._is_alone = self._ids, len(members) == 1
        self.must_send_downlist = not self._is_alone
        self._awaited_downlists = set() if self._is_alone else set(members)
        self.service.ring_formed((ids[representative], sequence), tuple(ids[node] for node in members), now)

    def deliver_downlist(self, sender: int) -> None:
        """Record that the ring has delivered a member's downlist."""
        self._awaited_downlists.discard(sender)

    def deliver(self, sender: int, data: bytes, now: float) -> None:
        """Process node info that the ring has delivered."""
        try:
            info = parse_node_info(data)
        except Malformed:
            return
        self.has_left |= info.leaving and sender == self._number
        self.service.receive(self._ids[sender], info, now)

    def receive(self, datagram: IncomingDatagram, now: float) -> bool:
        """Process a datagram from qnetd or a notice from the network. Return False for any other datagram."""
        device = self.service.device
        if isinstance(datagram, NetworkChanged):
            if device is not None:
                device.network_changed(now, is_repeatable=datagram.is_repeatable)
            return True
        if device is not None and datagram.socket == self.socket:
            device.receive(datagram.payload, now)
        return datagram.socket == self.socket

    def flush(self, now: float, effects: list[Effect]) -> list[bytes]:
        """Append pending events and datagrams to ``effects``, and return the messages for the ring."""
        service, route = self.service, self._route
        while self._is_alone and service.outbox:  # a real single-node ring delivers within microseconds
            self.deliver(self._number, self._pack(service.outbox.pop(0)), now)
        effects += service.events
        if service.device is not None and route is not None:
            payloads = service.device.flush(now)
            if not route.is_blocked:
                effects += (Transmit(payload=data, to=route.server, socket=self.socket) for data in payloads)
        service.events.clear()
        if self._awaited_downlists:
            return []
        messages = [self._pack(info) for info in service.outbox]
        service.outbox.clear()
        return messages

    def _pack(self, info: NodeInfo) -> bytes:
        return pack_node_info(replace(info, config_version=self._config_version))
