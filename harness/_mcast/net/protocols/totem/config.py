"""Totem node settings, with defaults derived in the same way as in corosync.

The defaults are those of corosync 3.1. Up to 3.0, the token timeout was 1 s. All times are in seconds.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

TOKEN_S = 3.0
TOKEN_COEFFICIENT_S = 0.65
"""The time, in seconds, added to the token timeout for each node beyond the first two."""
CONSENSUS_FACTOR = 1.2
"""The default consensus timeout, as a multiple of the token timeout."""
MERGE_S = 0.2
_HOLD = 0.8


@dataclass(frozen=True, slots=True, kw_only=True)
class TotemConfig:
    """The Totem settings that all nodes of a ring share.

    Use ``for_cluster`` to derive the settings that depend on the number of nodes.

    - ``token_s``: the time without a token after which the ring is abandoned.
    - ``retransmit_s``: the delay before the last token is retransmitted.
    - ``hold_s``: how long the representative of an idle ring holds the token.
    - ``consensus_s``: the time after which nodes that have not agreed on a new ring count as failed.
    - ``join_s``: the interval between join messages.
    - ``merge_s``: how long an idle ring waits before it looks for other rings.
    """

    token_s: float
    retransmit_s: float
    hold_s: float
    consensus_s: float
    join_s: float = 0.05
    merge_s: float = MERGE_S
    most_visits_without_progress: int = 2500
    """The number of token rotations after which a node that still lacks a message declares itself failed.

    This is corosync's ``fail_recv_const``.
    """
    idle_visits: int = 30
    """The number of token rotations without a new message after which the ring counts as idle and the token
    is held.

    This is corosync's ``seqno_unchanged_const``.
    """
    misses: int = 5
    """The number of token rotations that a node waits for a missing message before requesting retransmission.

    This is corosync's ``miss_count_const``.
    """
    window: int = 50
    """The maximum number of messages that all nodes together may send per token rotation (corosync's
    ``window_size``).
    """
    most_messages: int = 17
    """The maximum number of messages that a node may send while it holds the token (corosync's
    ``max_messages``).
    """
    join_pause_s: float = 0.0
    """The time for which a node in the gather state delays its join message.

    The delay lets one message cover several membership updates. corosync has no such delay, so if n nodes
    start together, each node sends n join messages.
    """
    hop_s: float = 0.0
    """The time that a node needs to process and forward the token.

    The representative keeps the token for this time multiplied by the number of members in each rotation.
    """
    lateness_s: Callable[[], float] = field(default=float, compare=False)
    """Returns the time by which the consensus timer of a merge expires late.

    In a partial partition, both sides start this timer together. If one side's timer expires earlier, that
    side keeps its new ring for one consensus timeout. Otherwise, both rings break up again at once.
    """
    node_ids: tuple[int, ...] = ()
    """The configured ID of each node, if the IDs differ from the nodes' numbers.

    The IDs determine the order of the nodes in a ring, and therefore its representative.
    """
    transmits_own_token: bool = False
    """Whether a ring of one sends its token through the transport, instead of handling it immediately."""
    transmits_own_joins: bool = False
    """Whether a node's own copy of its join messages passes through the transport too, as with udpu."""
    every_rotation: bool = False
    """Whether every token rotation is performed, instead of combining several idle rotations into one.

    This is necessary if the network delays the token or drops packets at random.
    """

    def id_of(self, node: int) -> int:
        """Return the configured ID of the node with the given number, which starts at 1."""
        return self.node_ids[node - 1] if 0 < node <= len(self.node_ids) else node

    @classmethod
    def for_cluster(
        cls,
        nodes: int,
        *,
        token_s: float = TOKEN_S,
        token_coefficient_s: float = TOKEN_COEFFICIENT_S,
        retransmits_before_loss: int = 4,
        retransmit_s: float | None = None,
        consensus_s: float | None = None,
    ) -> TotemConfig:
        """Return the Totem settings for a cluster with the given number of configured nodes
        (corosync.conf(5)).
        """
        token_s = total_token_s(token_s, token_coefficient_s, nodes)
        if retransmit_s is None:
            retransmit_s = token_s / (retransmits_before_loss + 0.2)
        return cls(
            token_s=token_s,
            retransmit_s=retransmit_s,
            hold_s=max(_HOLD * retransmit_s - 0.01, 0.0),
            consensus_s=CONSENSUS_FACTOR * token_s if consensus_s is None else consensus_s,
        )


def total_token_s(token_s: float, coefficient_s: float | None, nodes: int) -> float:
    """Return the token timeout with the time that corosync adds for each listed node beyond the second."""
    return token_s + (TOKEN_COEFFICIENT_S if coefficient_s is None else coefficient_s) * max(0, nodes - 2)
