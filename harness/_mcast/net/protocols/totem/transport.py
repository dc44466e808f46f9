"""The interface between a cluster node and the network, and corosync's plain UDP transports.

A transport carries serialised Totem messages between nodes, which it identifies by their position in the node
list, starting at 1. It performs no I/O: it appends the datagrams to send and the events to record to the
list of effects that the caller passes in.
"""

from __future__ import annotations

import math
from dataclasses import replace
from typing import Protocol

from _mcast.net.wire.membership import Address
from ..probes.cast import AnswerCast
from ..probes.program import Effect, Endpoint, IncomingDatagram, JoinRequest, SocketSpec, Transmit
from .group import message_port

_UNICAST_HOPS = 64


class Transport(Protocol):
    """The network layer of a cluster node."""

    @property
    def sockets(self) -> SocketSpec:
        """The sockets that must be open before the node starts."""
        ...

    @property
    def cast(self) -> AnswerCast:
        """The addressing mode of messages that are sent to all nodes."""
        ...

    @property
    def due_s(self) -> float:
        """The time at which ``tick`` must next be called, or infinity if no timer is running."""
        ...

    @property
    def changes(self) -> int:
        """A counter that is incremented whenever the transport changes how it sends or accepts messages."""
        ...

    @property
    def varies(self) -> bool:
        """Whether an unchanged network may deliver one message to a node and lose the next."""
        ...

    def start(self, now: float, effects: list[Effect]) -> None:
        """Start the transport."""

    def send_to_all(self, payload: bytes, effects: list[Effect]) -> None:
        """Send a message to all other nodes."""

    def send_to_node(self, node: int, payload: bytes, effects: list[Effect]) -> None:
        """Send a message to one node, which may be the local node."""

    def receive(self, datagram: IncomingDatagram, now: float, effects: list[Effect]) -> bytes | None:
        """Process a datagram, and return the Totem message that it completes, if any."""

    def tick(self, now: float, effects: list[Effect]) -> None:
        """Process expired timers."""


class UdpTransport:
    """Sends each Totem message in one UDP datagram.

    Messages for all nodes are sent to ``group``, which is a multicast or broadcast address. If ``group`` is
    None, each node receives a separate copy (udpu).

    The source ports matter to stateful firewalls. With a group, everything is sent from ``port - 1``. With
    udpu, only tokens are sent from ``port``, and all other messages are sent from an ephemeral port.
    """

    due_s = math.inf
    changes = 0
    varies = False

    def __init__(
        self, *, own: Address, nodes: tuple[Address, ...], group: Address | None, port: int, hops: int
    ) -> None:
        self._group = group
        self._senders = frozenset(map(int, nodes))
        """The node addresses as integers, for faster lookup."""
        self._endpoints = tuple(Endpoint(address=address, port=port) for address in nodes)
        if group is None:
            self.cast = AnswerCast.UNICAST
            self._to_all = tuple(endpoint for endpoint in self._endpoints if endpoint.address != own)
        else:
            self.cast = AnswerCast.MULTICAST if group.is_multicast else AnswerCast.BROADCAST
            self._to_all = (Endpoint(address=group, port=port),)
        source_port = message_port(port, is_udpu=group is None)
        self.sockets = SocketSpec(
            version=own.version,
            local=own,
            port=port,
            group=group,
            group_port=port,
            hops=hops if self.cast is AnswerCast.MULTICAST else _UNICAST_HOPS,
            unicast_hops=_UNICAST_HOPS,
            sends_from=None if group is None else source_port,
            broadcast=self.cast is AnswerCast.BROADCAST,
        )
        if group is None:
            self.sockets = replace(self.sockets, others=(replace(self.sockets, port=source_port),))

    def start(self, now: float, effects: list[Effect]) -> None:
        """Join the multicast group, if there is one."""
        del now
        if self._group is not None and self._group.is_multicast:
            effects.append(JoinRequest(group=self._group))

    def send_to_all(self, payload: bytes, effects: list[Effect]) -> None:
        """Send a message to all other nodes."""
        socket = len(self.sockets.others)  # only udpu has an additional socket
        effects += [Transmit(payload=payload, to=endpoint, socket=socket) for endpoint in self._to_all]

    def send_to_node(self, node: int, payload: bytes, effects: list[Effect]) -> None:
        """Send a message to one node."""
        effects.append(Transmit(payload=payload, to=self._endpoints[node - 1]))

    def send_copy(self, node: int, payload: bytes, effects: list[Effect]) -> None:
        """Send one node its copy of a message for all nodes."""
        effects.append(
            Transmit(payload=payload, to=self._endpoints[node - 1], socket=len(self.sockets.others))
        )

    def receive(self, datagram: IncomingDatagram, now: float, effects: list[Effect]) -> bytes | None:
        """Return the payload of a datagram, or None if the sender is not a node of the cluster."""
        del now, effects
        return datagram.payload if int(datagram.sender.address) in self._senders else None

    def tick(self, now: float, effects: list[Effect]) -> None:
        """Do nothing, because this transport has no timers."""
