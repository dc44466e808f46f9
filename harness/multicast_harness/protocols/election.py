"""Who is the querier of a network, as one device sees it.

Keeps the source addresses of queries, each until it has been silent for the other querier present interval,
and takes the lowest for the querier (RFC 2236 sections 3 and 7, RFC 9776 section 6.6.2). Since it remembers
more than the winner, a second router that still sends queries is known at once when the winner falls silent.

0.0.0.0 and :: are the sources of switches that query without an address. By RFC 4541 sections 2.1.1 and 3
they take no part; a Linux bridge lets 0.0.0.0 win over every real address (measured on Linux 6.18), which
``zero_address_wins`` selects. MLD elects by the same rule (RFC 9777 section 7.6.2).

A Linux bridge does not compare its own address as long as another querier's timer runs: it sends queries once
that has run out, and from then on gives way to lower addresses only (Linux, br_multicast_send_query).
``first_come`` selects that, and with it that those who lost are not remembered. When its querier is switched
off, the timer of its own queries runs on, and until that ends the address of those queries counts.

Some devices never give way (``yields``): while they take part they are the querier to themselves.
"""

from __future__ import annotations

from dataclasses import dataclass

from multicast_harness.protocols.causes import Cause, CauseKind, caused_by
from multicast_harness.protocols.deadlines import Deadlines, moment
from multicast_harness.protocols.effects import Effect, Table, TableChange
from multicast_harness.wire.membership import Address

MOST_HEARD = 64
"""Rivals that are remembered at most: forged queries (RFC 9776 section 9) must not eat memory."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Believed:
    """The querier that a device knows; ``port`` is empty when it is the device itself."""

    address: Address
    port: str


class Election:
    """The election as seen by one device, which may be a candidate or only listen."""

    def __init__(self, *, interval_s: float, zero_address_wins: bool) -> None:
        self.interval_s = interval_s
        self.zero_address_wins = zero_address_wins
        self.first_come = False
        self.yields = True
        self.is_deaf = False
        """Lets nobody become the querier while none is known."""
        self._own: Address | None = None
        self._rests = False
        self._bar: tuple[Address, float] | None = None
        """The source of its queries before it withdrew, and until when that counts."""
        self._rivals: Deadlines[Address] = Deadlines()
        self._ports: dict[Address, str] = {}
        self._believed: Believed | None = None

    @property
    def believed(self) -> Believed | None:
        """The querier as it stands now."""
        return self._believed

    @property
    def won(self) -> bool:
        """Whether the device itself is the querier."""
        return self._own is not None and self._believed == Believed(address=self._own, port="")

    def stand(self, own: Address, cause: Cause) -> list[Effect]:
        """Take part with this address; wins at once unless a better one is known, or any, if that counts."""
        self._own = own
        self._bar = None
        return self._settle(cause)

    def withdraw(self, cause: Cause, next_query_s: float | None = None) -> list[Effect]:
        """Take part no longer, and go on listening to the others.

        ``next_query_s``: when the next own query would have been due; None if none was.
        """
        if self.first_come and next_query_s is not None and self._own is not None:
            self._bar = None if self._own.is_unspecified else (self._own, next_query_s)
        self._own = None
        return self._settle(cause)

    def accepts(self, source: Address, now: float) -> bool:
        """Whether a query of this source would make it the querier, or is the querier's own."""
        if source.is_unspecified and not self.zero_address_wins:
            return False
        believed = self._believed
        if self.won and not self.yields:
            return source == self._own
        if believed is None:
            left, next_query_s = self._bar or (source, now)
            return not self.is_deaf and (now >= next_query_s or int(source) <= int(left))
        if believed.address.is_unspecified:
            return True
        return int(source) <= int(believed.address)

    def hear(self, source: Address, port: str, now: float) -> list[Effect]:
        """A query arrived."""
        if source.is_unspecified and not self.zero_address_wins:
            return []
        if self.first_come:
            if not self.accepts(source, now):
                return []
            self._rivals.clear()
            self._ports.clear()
        if source not in self._rivals and len(self._rivals) >= MOST_HEARD:
            highest = max(self._rivals.pending(), key=int)
            if int(source) > int(highest):
                return []
            self._forget(highest)
        self._rivals.set(source, moment(now, self.interval_s))
        self._ports[source] = port
        return self._settle(caused_by(CauseKind.QUERY, source))

    def expire(self, now: float) -> list[Effect]:
        """Forget the rivals that fell silent."""
        effects: list[Effect] = []
        for address in self._rivals.pop_due(now):
            del self._ports[address]
            effects += self._settle(caused_by(CauseKind.QUERIER_SILENT, address))
        return effects

    def rest(self, cause: Cause) -> list[Effect]:
        """Withdraw, and know no querier until ``wake``; those that were heard are still remembered."""
        self._own = None
        self._rests = True
        return self._settle(cause)

    def wake(self, cause: Cause) -> list[Effect]:
        """Know again the querier that it knew before it rested, if that has not been silent for too long."""
        self._rests = False
        return self._settle(cause)

    def forget_all(self, cause: Cause) -> list[Effect]:
        """Forget everything, and stand no longer."""
        self._own = None
        self._rests = False
        self._bar = None
        self._rivals.clear()
        self._ports.clear()
        return self._settle(cause)

    def next_deadline(self) -> float | None:
        """When the next rival will have been silent for too long."""
        return self._rivals.next()

    def _forget(self, address: Address) -> None:
        self._rivals.discard(address)
        del self._ports[address]

    def _winner(self) -> Believed | None:
        if self._rests:
            return None
        rival = min(self._rivals.pending(), key=int, default=None)
        if self._own is not None and (rival is None or not self._beats_own(rival)):
            return Believed(address=self._own, port="")
        return None if rival is None else Believed(address=rival, port=self._ports[rival])

    def _beats_own(self, rival: Address) -> bool:
        """A device that queries from 0.0.0.0 gives way to everybody; 0.0.0.0 is heard only where it may win.

        Where the first one counts, a rival that is remembered has won.
        """
        if not self.yields:
            return False
        if self.first_come:
            return True
        return self._own is not None and (self._own.is_unspecified or int(rival) < int(self._own))

    def _settle(self, cause: Cause) -> list[Effect]:
        before, after = self._believed, self._winner()
        if before == after:
            return []
        self._believed = after
        return [
            TableChange(
                table=Table.QUERIER, present=present, port=side.port, address=side.address, cause=cause
            )
            for side, present in ((before, False), (after, True))
            if side is not None
        ]
