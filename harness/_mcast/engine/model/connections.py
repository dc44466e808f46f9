"""Connection tracking for unicast UDP on one host (Linux nf_conntrack_proto_udp.c).

An accepted packet creates a connection, and a packet in the opposite direction makes it established.
Multicast and broadcast datagrams always remain new, because a reply would have to come from the group
address. Entries never expire during a run, because probe tools send more often than the kernel's 30 s
timeout.
"""

from dataclasses import dataclass

from _mcast.net.protocols.firewall.packet import ConntrackState, Direction
from _mcast.net.protocols.probes.program import Endpoint


@dataclass(slots=True)
class _Connection:
    began: Direction
    answered: bool = False


class Connections:
    """The connection table of one host, keyed by local and remote endpoint."""

    def __init__(self) -> None:
        self._known: dict[tuple[Endpoint, Endpoint], _Connection] = {}

    def state(self, direction: Direction, own: Endpoint, other: Endpoint) -> ConntrackState:
        """Return the connection tracking state of a datagram that the firewall is about to evaluate."""
        known = self._known.get((own, other))
        if known is None or (known.began is direction and not known.answered):
            return ConntrackState.NEW
        return ConntrackState.ESTABLISHED

    def passed(self, direction: Direction, own: Endpoint, other: Endpoint) -> bool:
        """Track a datagram that the firewall accepted, and return whether the table changed."""
        known = self._known.get((own, other))
        if known is None:
            self._known[own, other] = _Connection(direction)
        elif known.began is not direction and not known.answered:
            known.answered = True
        else:
            return False
        return True
