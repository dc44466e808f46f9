"""Querier election from the point of view of one device.

The source address of each query is remembered for the other querier present interval, and the lowest address
wins (RFC 2236 sections 3 and 7, RFC 9776 section 6.6.2). Because the losers are remembered too, a second
router that is still sending queries is known as soon as the winner times out. MLD uses the same rule (RFC
9777 section 7.6.2).

Switches without an address send queries from 0.0.0.0 or ::. RFC 4541 sections 2.1.1 and 3 exclude these from
the election, but a Linux bridge lets 0.0.0.0 beat every real address (measured on Linux 6.18).
``zero_address_wins`` selects the Linux behaviour.

A Linux bridge does not compare its own address while another querier's timer is running. It starts querying
when that timer expires, and then yields only to lower addresses (br_multicast_send_query). ``first_come``
selects this behaviour, in which losers are not remembered. When the bridge's querier is disabled, its query
timer keeps running, and the source address of its queries still counts until that timer expires.

Some devices never yield (``yields`` is false) and consider themselves the querier for as long as they are
candidates.
"""

from __future__ import annotations

from dataclasses import dataclass

from ..wire.membership import Address
from .causes import CauseKind, TableChangeCause, caused_by
from .deadlines import Deadlines, deadline_after
from .effects import Effect, SnoopingTable, TableChange

MAX_OTHER_QUERIERS = 64
"""The maximum number of other queriers that a device tracks.

The limit prevents forged queries (RFC 9776 section 9) from exhausting memory.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class ElectedQuerier:
    """The elected querier as seen by a device. ``port`` is empty if the device itself is the querier."""

    address: Address
    port: str


class Election:
    """The querier election state of one device. The device is either a candidate or a passive listener."""

    def __init__(self, *, interval_s: float, zero_address_wins: bool) -> None:
        self.interval_s = interval_s
        self.zero_address_wins = zero_address_wins
        self.first_come = False
        self.yields = True
        self.is_deaf = False
        """Whether the device ignores received queries for as long as it knows no querier."""
        self._own: Address | None = None
        self._suspended = False
        self._withdrawn_address: tuple[Address, float] | None = None
        """The source address that the device used before it withdrew from the election, with an expiry time.

        The address still takes part in address comparisons until that time.
        """
        self._other_queriers: Deadlines[Address] = Deadlines()
        self._ports: dict[Address, str] = {}
        self.elected: ElectedQuerier | None = None
        """The current querier, or None if none is known."""

    @property
    def querier_address(self) -> Address | None:
        """The address of the current querier, or None if none is known."""
        return None if self.elected is None else self.elected.address

    @property
    def won(self) -> bool:
        """Whether the local device has won the election and is the querier."""
        return self._own is not None and self.elected == ElectedQuerier(address=self._own, port="")

    @property
    def lost(self) -> bool:
        """Whether another device is the querier."""
        return self.elected is not None and not self.won

    def enter(self, own: Address, cause: TableChangeCause) -> list[Effect]:
        """Enter the querier election with the source address ``own``.

        The device wins immediately unless it knows a querier with a lower address. With ``first_come``, any
        known querier prevents the device from winning.
        """
        self._own = own
        self._withdrawn_address = None
        return self._update_winner(cause)

    def withdraw(self, cause: TableChangeCause, next_query_s: float | None = None) -> list[Effect]:
        """Leave the querier election but keep tracking other queriers.

        ``next_query_s`` is the time at which the device's next query would have been due, or None if no query
        was scheduled.
        """
        if self.first_come and next_query_s is not None and self._own is not None:
            self._withdrawn_address = None if self._own.is_unspecified else (self._own, next_query_s)
        self._own = None
        return self._update_winner(cause)

    def accepts(self, source: Address, now: float) -> bool:
        """Return whether ``source`` is the current querier, or would win the election by sending a query."""
        if source.is_unspecified and not self.zero_address_wins:
            return False
        believed = self.elected
        if self.won and not self.yields:
            return source == self._own
        if believed is None:
            left, next_query_s = self._withdrawn_address or (source, now)
            return not self.is_deaf and (now >= next_query_s or int(source) <= int(left))
        if believed.address.is_unspecified:
            return True
        return int(source) <= int(believed.address)

    def receive_query(self, source: Address, port: str, now: float) -> list[Effect]:
        """Process a query received from ``source``."""
        if source.is_unspecified and not self.zero_address_wins:
            return []
        if self._own is None and not self.first_come and self._ports.get(source) == port:
            # A known querier has repeated its query, which cannot change the winner.
            self._other_queriers.set(source, deadline_after(now, self.interval_s))
            return []
        if self.first_come:
            if not self.accepts(source, now):
                return []
            self._other_queriers.clear()
            self._ports.clear()
        if source not in self._other_queriers and len(self._other_queriers) >= MAX_OTHER_QUERIERS:
            highest = max(self._other_queriers.pending(), key=int)
            if int(source) > int(highest):
                return []
            self._forget(highest)
        self._other_queriers.set(source, deadline_after(now, self.interval_s))
        self._ports[source] = port
        return self._update_winner(caused_by(CauseKind.QUERY, source))

    def expire(self, now: float) -> list[Effect]:
        """Remove other queriers that have timed out."""
        effects: list[Effect] = []
        for address in self._other_queriers.pop_due(now):
            del self._ports[address]
            effects += self._update_winner(caused_by(CauseKind.QUERIER_SILENT, address))
        return effects

    def suspend(self, cause: TableChangeCause) -> list[Effect]:
        """Suspend the querier election: withdraw, and report no querier until ``resume`` is called.

        The addresses of other queriers are retained.
        """
        self._own = None
        self._suspended = True
        return self._update_winner(cause)

    def resume(self, cause: TableChangeCause) -> list[Effect]:
        """Resume a suspended querier election, restoring the previous querier unless that querier has timed
        out.
        """
        self._suspended = False
        return self._update_winner(cause)

    def forget_all(self, cause: TableChangeCause) -> list[Effect]:
        """Withdraw the local device from the querier election and discard all election state."""
        self._own = None
        self._suspended = False
        self._withdrawn_address = None
        self._other_queriers.clear()
        self._ports.clear()
        return self._update_winner(cause)

    def next_deadline(self) -> float | None:
        """Return the earliest time at which another querier times out, or None if no other
        querier is known.
        """
        return self._other_queriers.next()

    def _forget(self, address: Address) -> None:
        self._other_queriers.discard(address)
        del self._ports[address]

    def _winner(self) -> ElectedQuerier | None:
        if self._suspended:
            return None
        other = min(self._other_queriers.pending(), key=int, default=None)
        if self._own is not None and (other is None or not self._beats_own(other)):
            return ElectedQuerier(address=self._own, port="")
        return None if other is None else ElectedQuerier(address=other, port=self._ports[other])

    def _beats_own(self, other: Address) -> bool:
        """Return whether another querier wins the election against the local device.

        A device that queries from 0.0.0.0 yields to any querier. Another querier with the address 0.0.0.0 is
        recorded only if that address is allowed to win. With ``first_come``, any recorded querier has already
        won.
        """
        if not self.yields:
            return False
        if self.first_come:
            return True
        return self._own is not None and (self._own.is_unspecified or int(other) < int(self._own))

    def _update_winner(self, cause: TableChangeCause) -> list[Effect]:
        before, after = self.elected, self._winner()
        if before == after:
            return []
        self.elected = after
        return [
            TableChange(
                table=SnoopingTable.QUERIER,
                present=present,
                port=side.port,
                address=side.address,
                cause=cause,
            )
            for side, present in ((before, False), (after, True))
            if side is not None
        ]
