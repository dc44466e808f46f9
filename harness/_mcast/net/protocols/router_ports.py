"""The multicast router ports of a switch, either static or learned from queries and PIM hellos.

A port remains a router port as long as it is static or has an active querier or PIM neighbour. PIM neighbours
and queriers have separate timers (RFC 4541 section 2.1.1 (1), RFC 7761 section 4.3.1). A port that is down is
never a router port (measured on Linux 6.18 for learned ports). A static router port is restored as soon as
its link comes up.
"""

from __future__ import annotations

from collections.abc import Sequence

from ..wire.membership import Address
from .causes import CauseKind, TableChangeCause
from .deadlines import Deadlines
from .effects import SnoopingTable, TableChange

MAX_NEIGHBOURS = 64
"""Maximum number of PIM neighbours tracked, so that forged hellos cannot exhaust memory."""

_QUERIERS_AGED = TableChangeCause(kind=CauseKind.ROUTER_PORT_AGED)
_CROWDED = TableChangeCause(kind=CauseKind.CROWDED)
_CROWDED_NO_LONGER = TableChangeCause(kind=CauseKind.CROWDED_NO_LONGER)
_NEIGHBOUR_AGED = TableChangeCause(kind=CauseKind.PIM_NEIGHBOUR_AGED)

_Reason = tuple[str, Address | None]
"""The reason why a port was learned as a router port, as a (port, PIM neighbour address) pair.

The address is None if the port was learned from a query.
"""


class RouterPortTable:
    """The current router ports of a switch."""

    def __init__(self, ports: Sequence[str]) -> None:
        self._all = tuple(ports)
        self._static: frozenset[str] = frozenset()
        self._learnt: Deadlines[_Reason] = Deadlines()
        self._reasons_at: dict[str, dict[Address | None, None]] = {}
        self._down: set[str] = set()
        self._crowded: frozenset[str] = frozenset()
        self.ports: tuple[str, ...] = ()
        """The router ports, in the order of the switch's ports."""

    def configure(self, static: Sequence[str], cause: TableChangeCause) -> list[TableChange]:
        """Set the static router ports."""
        self._static = frozenset(static)
        return self._update_ports(cause)

    def set_over_limit(self, ports: frozenset[str]) -> list[TableChange]:
        """Set the ports that are treated as router ports because they exceed the group limit."""
        if ports == self._crowded:
            return []
        more, self._crowded = ports - self._crowded, ports
        return self._update_ports(_CROWDED if more else _CROWDED_NO_LONGER)

    def learn(self, port: str, until_s: float, cause: TableChangeCause) -> list[TableChange]:
        """Make a port a router port until ``until_s``, because a query was received on it."""
        return self._add((port, None), until_s, cause)

    def learn_neighbour(
        self, port: str, neighbour: Address, until_s: float, cause: TableChangeCause
    ) -> list[TableChange]:
        """Make a port a router port until ``until_s``, because a PIM hello was received on it."""
        known = (port, neighbour) in self._learnt
        if not known and len(self._learnt) - len(self._querier_ports()) >= MAX_NEIGHBOURS:
            return []
        return self._add((port, neighbour), until_s, cause)

    def forget_neighbour(self, port: str, neighbour: Address, cause: TableChangeCause) -> list[TableChange]:
        """Remove a PIM neighbour that sent a hello with a hold time of 0 (RFC 7761 section 4.3.1)."""
        self._remove((port, neighbour))
        return self._update_ports(cause)

    def forget_neighbours(self, cause: TableChangeCause) -> list[TableChange]:
        """Remove all PIM neighbours. Called when the switch stops learning router ports from PIM hellos."""
        for reason in self._learnt.pending():
            if reason[1] is not None:
                self._remove(reason)
        return self._update_ports(cause)

    def expire(self, now: float) -> list[TableChange]:
        """Remove expired queriers and neighbours, earliest first."""
        changes: list[TableChange] = []
        for reason in self._learnt.pop_due(now):
            self._remove(reason)
            changes += self._update_ports(_QUERIERS_AGED if reason[1] is None else _NEIGHBOUR_AGED)
        return changes

    def port_down(self, port: str, cause: TableChangeCause) -> list[TableChange]:
        """Mark a switch port as down and discard the queriers and PIM neighbours learned on that port."""
        self._down.add(port)
        for neighbour in tuple(self._reasons_at.get(port, ())):
            self._remove((port, neighbour))
        return self._update_ports(cause)

    def port_up(self, port: str, cause: TableChangeCause) -> list[TableChange]:
        """Mark a port as up, so that it can be a router port again."""
        self._down.discard(port)
        return self._update_ports(cause)

    def forget_learned(self, cause: TableChangeCause) -> list[TableChange]:
        """Remove all queriers and PIM neighbours. Static router ports remain."""
        self._learnt.clear()
        self._reasons_at.clear()
        return self._update_ports(cause)

    def clear(self, cause: TableChangeCause) -> list[TableChange]:
        """Remove all router ports. Static ports stay removed until ``configure`` is called again."""
        self._static = self._crowded = frozenset()
        return self.forget_learned(cause)

    def next_deadline(self) -> float | None:
        """Return the time at which the next learned querier or neighbour expires."""
        return self._learnt.next()

    def _querier_ports(self) -> tuple[str, ...]:
        return tuple(port for port, reasons in self._reasons_at.items() if None in reasons)

    def _add(self, reason: _Reason, until_s: float, cause: TableChangeCause) -> list[TableChange]:
        port, neighbour = reason
        new = reason not in self._learnt
        self._learnt.set(reason, until_s)
        if not new:
            return []
        self._reasons_at.setdefault(port, {})[neighbour] = None
        return self._update_ports(cause)

    def _remove(self, reason: _Reason) -> None:
        port, neighbour = reason
        self._learnt.discard(reason)
        reasons = self._reasons_at.get(port, {})
        reasons.pop(neighbour, None)
        if not reasons:
            self._reasons_at.pop(port, None)

    def _update_ports(self, cause: TableChangeCause) -> list[TableChange]:
        before = self.ports
        self.ports = tuple(
            port
            for port in self._all
            if port not in self._down
            and (port in self._static or port in self._reasons_at or port in self._crowded)
        )
        gone = [(port, False) for port in before if port not in self.ports]
        come = [(port, True) for port in self.ports if port not in before]
        return [
            TableChange(table=SnoopingTable.ROUTER_PORT, present=present, port=port, cause=cause)
            for port, present in gone + come
        ]
