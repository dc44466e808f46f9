"""The algorithms that qnetd uses to choose the partition that gets its vote. Heuristics are not modelled."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass

from _mcast.net.wire.quorum import NO_RING, DeviceMessage, QuorumMessageType, Ring
from ..probes.program import Endpoint
from .config import DeviceConfig
from .connection import Connection


@dataclass(slots=True, kw_only=True)
class Client:
    """The state that qnetd keeps for one connected node."""

    node: int
    endpoint: Endpoint
    connection: Connection
    heard_s: float
    idle_since_s: float | None = None
    """The time of the last heartbeat, if the client is omitting its heartbeats."""
    ring: Ring = NO_RING
    members: tuple[int, ...] = ()
    last_vote: QuorumMessageType | None = None
    unconfirmed_votes: int = 0
    retry_s: float = math.inf

    def send_vote(self, vote: QuorumMessageType, ring: Ring | None = None) -> None:
        """Send a decision, by default for the client's last known ring."""
        self.unconfirmed_votes += 1
        self.connection.send(DeviceMessage(vote, ring or self.ring))


class FiftyFiftySplit:
    """The ffsplit algorithm, which votes for a partition that has at least half of the nodes.

    It waits until the clients agree on their rings, and withdraws the vote from the losers before it grants
    the vote to the winners.
    """

    def __init__(
        self, config: DeviceConfig, node_ids: tuple[int, ...], clients: Mapping[int, Client]
    ) -> None:
        self._config = config
        self._size = len(node_ids)
        self._clients = clients
        choices: dict[str | int, int] = {"lowest": min(node_ids), "highest": max(node_ids)}
        self._preferred = choices.get(config.tie_breaker, config.tie_breaker)
        self._winners: tuple[int, ...] = ()
        self._owes_grants = False

    def membership(self, client: Client, ring: Ring, members: tuple[int, ...], now: float) -> None:
        """Process a client's new ring."""
        del now
        client.ring, client.members = ring, members
        self._decide()

    def review(self, client: Client, now: float) -> None:
        """Do nothing, because a client's quorum state does not affect the decision."""

    def confirmed(self) -> None:
        """Grant the vote if all losers have confirmed that they no longer have it."""
        losers = (client for client in self._clients.values() if client.node not in self._winners)
        if self._owes_grants and not any(client.unconfirmed_votes for client in losers):
            self._owes_grants = False
            for client in self._clients.values():
                if client.node in self._winners:
                    client.send_vote(QuorumMessageType.GRANT)

    def disconnected(self) -> None:
        """Recalculate the votes after a client has disconnected."""
        self._decide()

    def _decide(self) -> None:
        clients = self._clients
        self._owes_grants = False
        pairs = ((one, clients[node]) for one in clients.values() for node in one.members if node in clients)
        if any(first.ring != second.ring for first, second in pairs):
            return
        candidates = (client.members for client in clients.values() if 2 * len(client.members) >= self._size)
        self._winners = max(candidates, key=self._rank, default=())
        for client in clients.values():
            if client.node not in self._winners:
                client.send_vote(QuorumMessageType.DENY)
        self._owes_grants = True
        self.confirmed()

    def _rank(self, members: tuple[int, ...]) -> tuple[int, int, bool, bool]:
        connected = [node for node in members if node in self._clients]
        was_active = self._config.keeps_active_partition and any(node in self._winners for node in connected)
        return len(members), len(connected), was_active, self._preferred in members


class LastManStanding:
    """The lms algorithm, which votes for the partition with the most connected nodes, however small."""

    def __init__(self, config: DeviceConfig, clients: Mapping[int, Client]) -> None:
        self._config = config
        self._clients = clients

    def membership(self, client: Client, ring: Ring, members: tuple[int, ...], now: float) -> None:
        """Process a client's new ring.

        As in qnetd, the first vote is calculated before the client's stored ring and members are updated.
        """
        self._answer(client, ring, now)
        client.ring, client.members = ring, members

    def review(self, client: Client, now: float) -> None:
        """Recalculate a client's vote after its quorum state has changed or its retry timer has expired."""
        self._answer(client, client.ring, now)

    def confirmed(self) -> None:
        """Do nothing, because lms does not wait for confirmations."""

    def disconnected(self) -> None:
        """Do nothing. The votes of waiting clients are recalculated at the next call to ``review``."""

    def _answer(self, client: Client, ring: Ring, now: float) -> None:
        was_waiting = client.retry_s < math.inf and ring == client.ring
        vote = self._vote(client, ring)
        client.retry_s = now + self._config.heartbeat_s / 4 if vote is QuorumMessageType.WAIT else math.inf
        if vote is not QuorumMessageType.WAIT or not was_waiting:
            client.send_vote(vote, ring)

    def _vote(self, client: Client, ring: Ring) -> QuorumMessageType:
        others = [other for other in self._clients.values() if other is not client]
        peers = (other for other in others if other.node in client.members or client.node in other.members)
        sizes = Counter(known.ring for known in self._clients.values() if known.ring != NO_RING)
        if not sizes or any(peer.ring != ring for peer in peers):
            client.last_vote = QuorumMessageType.WAIT
            return QuorumMessageType.WAIT
        if len(sizes) == 1:
            wins = True
        elif client.last_vote is None and any(
            other.ring != ring and other.last_vote is QuorumMessageType.GRANT for other in others
        ):
            return QuorumMessageType.DENY  # a newcomer does not take the vote from a running partition
        else:
            (largest, most), (_, second) = sizes.most_common(2)
            wins = largest == ring if most > second else self._wins_tie(client, ring)
        client.last_vote = QuorumMessageType.GRANT if wins else QuorumMessageType.DENY
        return client.last_vote

    def _wins_tie(self, client: Client, ring: Ring) -> bool:
        choice = self._config.tie_breaker
        if isinstance(choice, int):  # qnetd then votes only for that node, and not for its partition
            return client.node == choice
        node = min(self._clients) if choice == "lowest" else max(self._clients)
        return client.node == node or self._clients[node].ring == ring
