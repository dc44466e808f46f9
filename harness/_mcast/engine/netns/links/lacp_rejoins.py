"""Give a repaired member link the latest rejoin that a real one can have.

Two ends that have given up on each other send LACPDUs only at the slow rate. If both can have sent one just
before the repair, the lab drops the link's LACPDUs for one more interval.
"""

from collections.abc import Callable, Collection
from functools import partial

from _mcast.net.protocols.link_aggregation import LACP_TICK_S
from _mcast.net.sockets.loop import Loop
from _mcast.plan.lacp_phases import LacpLink, longest_lacpdu_wait_s
from _mcast.plan.types.model import End
from .lacp_timeouts import LastLacpdus


class LateRejoins:
    """Follows the silences of LACP links. ``set_late`` starts or stops to drop the LACPDUs of a link.

    A change of carrier restarts LACP's timers, so the link then keeps its own phase.
    """

    def __init__(self, loop: Loop, lacpdus: LastLacpdus, set_late: Callable[[LacpLink, bool], None]) -> None:
        self._loop = loop
        self._lacpdus = lacpdus
        self._set_late = set_late
        self._silences: dict[LacpLink, tuple[float, int, Collection[End]]] = {}
        """The start of each silence, the carrier changes until then, and the ends whose frames it drops."""
        self._due_s: dict[LacpLink, float] = {}

    def follow(self, link: LacpLink, silent_ends: Collection[End]) -> None:
        """Handle a change in the impairments of a link."""
        now_s, changes = self._loop.now(), self._lacpdus.carrier_changes(link)
        since_s, earlier_changes, ends = self._silences.pop(link, (now_s, changes, ()))
        if silent_ends:
            self._silences[link] = since_s, earlier_changes, {*ends, *silent_ends}
            return
        rates = self._lacpdus.fast_rates(link)
        if not ends or not rates or changes != earlier_changes:
            return
        deaf_rates = [rates[1 - link.index(end)] for end in ends]
        if wait_s := longest_lacpdu_wait_s(now_s - since_s, deaf_rates, are_both_fast=all(rates)):
            self._due_s[link] = now_s + wait_s
            self._set_late(link, True)
            self._check(link, changes)

    def _check(self, link: LacpLink, changes: int) -> None:
        if link not in self._due_s:
            return
        is_restarted = self._lacpdus.carrier_changes(link) != changes
        if not is_restarted and self._loop.now() < self._due_s[link]:
            self._loop.call_at(self._loop.now() + LACP_TICK_S, partial(self._check, link, changes))
            return
        del self._due_s[link]
        self._set_late(link, False)
        if not is_restarted:
            self._lacpdus.resume(link)
