"""Give a silent member link the longest LACP timeout and the latest rejoin that a real one can have.

The phase of a kernel bond cannot be chosen. A lab therefore repeats or drops LACPDUs, as if both ends had
sent one just before the silence, and again just before the repair.
"""

from collections import defaultdict
from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from functools import partial

from _mcast.net.protocols.link_aggregation import (
    FAST_INTERVAL_S,
    LACP_TICK_S,
    LONGEST_TICK,
    RETRY_S,
    SLOW_INTERVAL_S,
)
from _mcast.net.sockets.loop import Loop
from _mcast.plan.lacp_phases import LacpLink, longest_lacpdu_wait_s
from _mcast.plan.silent_periods import SilentPeriods
from _mcast.plan.types.model import End
from ..linux.nft import Rule
from .bundles import Bundles
from .last_lacpdus import DEFAULTED_LACPDU, LACPDU, LastLacpdus

_DEFAULTED_BY_S = (RETRY_S + FAST_INTERVAL_S) * LONGEST_TICK
"""The time after its last received LACPDU by which an end at the fast rate has given up its partner."""


@dataclass(slots=True)
class _Silence:
    periods: SilentPeriods
    carrier_changes: int
    fast_rates: list[bool]
    ends: set[End] = field(default_factory=set)
    """The ends whose frames have been dropped."""


class LacpSilences:
    """Follows the silences of the LACP links, and calls ``apply`` after each change of ``drops``."""

    def __init__(
        self, loop: Loop, lacpdus: LastLacpdus, bundles: Bundles, apply: Callable[[End], None]
    ) -> None:
        self.drops: dict[End, Rule] = {}
        """The match for the LACPDUs that each end must not send."""
        self._loop = loop
        self._lacpdus = lacpdus
        self._late_members = bundles.late_members
        self._apply = apply
        self._silences: dict[LacpLink, _Silence] = {}
        self._periods: dict[tuple[LacpLink, int], SilentPeriods] = defaultdict(SilentPeriods)

    def begin(self, link: LacpLink, ends: Collection[End], *, delays_timeout: bool) -> None:
        """Prepare for dropping all frames from one or both ends of a link."""
        if delays_timeout:
            self._lacpdus.repeat(ends)
        if link not in self._silences:
            rates, changes = self._lacpdus.fast_rates(link), self._lacpdus.carrier_changes(link)
            self._silences[link] = _Silence(self._periods[link, changes], changes, rates)
            self._periods[link, changes].note(self._loop.now(), is_silent=True)
            if len(ends) == 1 and rates == [True, True]:
                (receiver,) = (end for end in link if end not in ends)
                self._hide_default(receiver)
        self._silences[link].ends.update(ends)

    def end(self, link: LacpLink, *, delays_rejoin: bool) -> None:
        """Prepare for the repair of a link.

        A change of carrier restarts LACP's timers, so the link then keeps its own phase.
        """
        if (silence := self._silences.pop(link, None)) is None:
            return
        now_s, rates = self._loop.now(), silence.fast_rates
        since_s = silence.periods.first_loss_s(FAST_INTERVAL_S if all(rates) else SLOW_INTERVAL_S)
        silence.periods.note(now_s, is_silent=False)
        if rates:
            self._lacpdus.keep_recent(link)
        if not (rates and delays_rejoin) or LACPDU in map(self.drops.get, link):
            return
        deaf_rates = [rates[1 - link.index(end)] for end in silence.ends]
        wait_s = longest_lacpdu_wait_s(now_s - since_s, deaf_rates, are_both_fast=all(rates))
        if wait_s and self._lacpdus.carrier_changes(link) == silence.carrier_changes:
            for end in link:
                self._late_members.add((end.device, end.port))
                self._drop(end, LACPDU)
            self._delay_rejoin(link, silence.carrier_changes, now_s + wait_s)

    def _hide_default(self, end: End) -> None:
        """Drop the LACPDU that an end sends as it gives up, if it is in phase with its partner.

        That LACPDU would shorten the outage by 3 s. Unlike a lab's bonds, real devices rarely run in phase.
        """
        if end not in self.drops:
            self._drop(end, DEFAULTED_LACPDU)
            allow = partial(self._allow, end, DEFAULTED_LACPDU)
            self._loop.call_at(self._loop.now() + _DEFAULTED_BY_S, allow)

    def _delay_rejoin(self, link: LacpLink, carrier_changes: int, due_s: float) -> None:
        is_restarted = self._lacpdus.carrier_changes(link) != carrier_changes
        if not is_restarted and self._loop.now() < due_s:
            check = partial(self._delay_rejoin, link, carrier_changes, due_s)
            self._loop.call_at(self._loop.now() + LACP_TICK_S, check)
            return
        for end in link:
            self._late_members.discard((end.device, end.port))
            self._allow(end, LACPDU)
        if not is_restarted:
            self._lacpdus.keep_recent(link)
            self._lacpdus.repeat(link)  # restart the negotiation

    def _drop(self, end: End, match: Rule) -> None:
        self.drops[end] = match
        self._apply(end)

    def _allow(self, end: End, match: Rule) -> None:
        if self.drops.get(end) == match:
            del self.drops[end]
            self._apply(end)
