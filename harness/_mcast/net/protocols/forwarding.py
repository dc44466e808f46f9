"""The forwarding mode of a snooping switch: whether it prunes, and how it treats unregistered groups.

The mode depends on whether a querier or router port is known (``FloodUntil``), on the grace period in which
hosts answer the first query, and on the spanning tree. After a topology change, all multicast is flooded
until the hosts have been queried again (RFC 4541 section 2.1.1 (4)).
"""

from __future__ import annotations

from typing import assert_never

from ..wire.membership import Address
from .causes import CauseKind, TableChangeCause
from .effects import ForwardingMode, Unregistered
from .snooping_config import FloodUntil, SnoopingConfig

ModeDecision = tuple[bool, Unregistered, CauseKind]
"""A switch's multicast forwarding mode as a tuple.

The elements are whether to prune multicast, how to forward unregistered groups, and the cause of the mode.
"""


class Forwarding:
    """Tracks a snooping switch's multicast forwarding mode and the state that determines the mode."""

    def __init__(self) -> None:
        self._mode: tuple[bool, Unregistered] | None = None
        self._querier_was_known = False
        self._grace_until_s: float | None = None
        self._flood_queries_left = 0

    @property
    def floods_everything(self) -> bool:
        """Whether the switch currently floods all multicast instead of pruning it."""
        return self._mode is not None and not self._mode[0]

    def reset(self, *, keep_grace: bool = False) -> None:
        """Reset the multicast forwarding state to its power-on values, so that the next update reports the
        mode again.

        If ``keep_grace`` is true, the switch keeps the grace period in which hosts may answer a query that
        arrived before the switch was started.
        """
        self._mode = None
        self._flood_queries_left = 0
        if not keep_grace:
            self._querier_was_known = False
            self._grace_until_s = None

    def skip_grace_period(self) -> None:
        """Make the switch prune multicast as soon as it next learns of a querier, without a grace period for
        reports.

        The grace period is unnecessary because hosts have already answered that querier's queries.
        """
        self._querier_was_known = True

    def repeat_grace_period(self) -> None:
        """Make the next update of the forwarding mode start a new grace period, although a querier is already
        known.

        During the grace period, the switch floods multicast while hosts answer a query.
        """
        self._querier_was_known = False

    def flood_for(self, queries: int) -> None:
        """Flood all multicast until the switch has received or sent the given number of general queries."""
        self._flood_queries_left = queries

    def count_queries(self, count: int = 1) -> None:
        """Count general queries that the switch received or that its own querier sent."""
        self._flood_queries_left = max(self._flood_queries_left - count, 0)

    def next_deadline(self) -> float | None:
        """Return the time at which the grace period for answering the first query ends.

        Return None if no grace period is running.
        """
        return self._grace_until_s

    def disable_pruning(self, config: SnoopingConfig, cause: TableChangeCause) -> list[ForwardingMode]:
        """Flood all multicast, and return the resulting change of forwarding mode, if any."""
        self._grace_until_s = None
        if self._mode == (False, config.unregistered):
            return []
        return self._change(False, config.unregistered, cause)

    def update(
        self,
        config: SnoopingConfig,
        querier: Address | None,
        has_router_port: bool,
        now: float,
        response_s: float,
    ) -> list[ForwardingMode]:
        """Update the forwarding mode after a change of querier, router ports or configuration.

        ``response_s`` is the max response time of the query just received, or of the switch's own queries.
        """
        known = querier is not None
        waits = config.grace and config.flood_until is FloodUntil.QUERIER
        if known and not self._querier_was_known and waits:
            self._grace_until_s = now + response_s
        self._querier_was_known = known
        if not known or (self._grace_until_s is not None and self._grace_until_s <= now):
            self._grace_until_s = None
        snooping, unregistered, kind = (
            (False, config.unregistered, CauseKind.TOPOLOGY_CHANGED)
            if self._flood_queries_left
            else self._wanted(config, querier, has_router_port)
        )
        if self._mode == (snooping, unregistered):
            return []
        address = str(querier) if kind is CauseKind.QUERIER_KNOWN else ""
        cause = TableChangeCause(kind=kind, address=address, queries=self._flood_queries_left)
        return self._change(snooping, unregistered, cause)

    def _change(
        self, snooping: bool, unregistered: Unregistered, cause: TableChangeCause
    ) -> list[ForwardingMode]:
        self._mode = (snooping, unregistered)
        return [ForwardingMode(snooping=snooping, unregistered=unregistered, cause=cause)]

    def _wanted(self, config: SnoopingConfig, querier: Address | None, has_router_port: bool) -> ModeDecision:
        rule = config.unregistered
        match config.flood_until:
            case FloodUntil.NEVER:
                return True, rule, CauseKind.CONFIGURED
            case FloodUntil.QUERIER if querier is None:
                return False, rule, CauseKind.NO_QUERIER_KNOWN
            case FloodUntil.QUERIER if self._grace_until_s is not None:
                return False, rule, CauseKind.FIRST_QUERY
            case FloodUntil.QUERIER:
                return True, rule, CauseKind.QUERIER_KNOWN
            case FloodUntil.ROUTER_PORT if has_router_port:
                return True, rule, CauseKind.ROUTER_PORT_KNOWN
            case FloodUntil.ROUTER_PORT:
                return True, Unregistered.FLOOD, CauseKind.NO_ROUTER_PORT_KNOWN
            case _:
                assert_never(config.flood_until)
