"""The IGMP or MLD state machine of a router interface that tracks the members of its network.

It combines the querier with the membership table of RFC 9776 section 6. Joins without a source are ignored in
the range for source-specific multicast (SSM), as RFC 4604 section 3 requires.
"""

from __future__ import annotations

from dataclasses import replace

from ..wire import membership
from ..wire.pim import Hello, hello_frame
from .causes import CauseKind, TableChangeCause
from .deadlines import earliest
from .effects import Effect, Send
from .learning import MemberLearning
from .querier import Querier
from .querier_config import QuerierConfig
from .snooping_config import SnoopingConfig

HELLO_PERIOD_S = 30.0
"""The default of RFC 7761 section 4.11, where the hold time is 3.5 periods."""
_HOLD_PERIODS = 3.5


class LastHopRouter(Querier):
    """A querier on one port with a membership table, which also learns while the querier is stopped.

    With ``hello_period_s``, it sends PIM hellos while the querier runs. Switches then keep its router port if
    it loses the election. With ``excuses_own_version``, it accepts SSM joins without a source until another
    querier also forces the hosts to omit their sources.
    """

    def __init__(
        self,
        config: QuerierConfig,
        port: str,
        *,
        hello_period_s: float | None = None,
        excuses_own_version: bool = False,
    ) -> None:
        super().__init__(config, ports=(port,))
        self._port = port
        self._hello_period_s = hello_period_s
        self._next_hello_s: float | None = None
        self._rules = SnoopingConfig(
            dialect=config.dialect,
            newest_version=config.dialect.records_version,
            membership_interval_s=config.membership_interval_s,
            source_filtering=True,
            any_source_in_ssm=excuses_own_version,
        )
        self._learning = MemberLearning(self._rules)
        self._learning.querier = self

    def link_up(self, now: float) -> list[Effect]:
        """Forget all members and begin again with startup queries, as a routing daemon does after link-up."""
        effects: list[Effect] = [*self._learning.clear(TableChangeCause(kind=CauseKind.PORT_DOWN))]
        if self._running:
            effects += self.stop(now) + self.start(now)
        return effects

    def receive_confirmation(self, read: membership.ControlFrame, port: str) -> bool:
        """Return False, because every report must refresh the table."""
        del read, port
        return False

    def tick(self, now: float) -> list[Effect]:
        """Process expired timers."""
        return [*self._learning.expire(now), *super().tick(now), *self._due_hello(now)]

    def next_deadline(self) -> float | None:
        """Return the time at which ``tick`` must next be called, or None if no timer is running."""
        return earliest(super().next_deadline(), self._learning.table.next_deadline(), self._next_hello_s)

    def _receive_parsed(self, port: str, read: membership.ControlFrame, now: float) -> list[Effect]:
        return self._learn(read, now) + super()._receive_parsed(port, read, now)

    def _learn(self, read: membership.ControlFrame, now: float) -> list[Effect]:
        if self._rules.membership_interval_s != self.membership_interval_s:
            self._rules = replace(self._rules, membership_interval_s=self.membership_interval_s)
            self._learning.configure(self._rules, TableChangeCause(kind=CauseKind.CONFIGURED))
        match read.message:
            case membership.Report():
                return self._learning.report(self._port, read.message, read.source, now)
            case membership.Leave():
                return self._learning.leave(self._port, read.message, read.source, now)
            case membership.RecordReport():
                return self._learning.records(self._port, read.message, read.source, now)
            case membership.Query():
                self._learning.receive_group_query(read.message, now)
                if self._rules.any_source_in_ssm and read.message.version < self._rules.newest_version:
                    self._rules = replace(self._rules, any_source_in_ssm=False)
                    self._learning.configure(self._rules, TableChangeCause(kind=CauseKind.CONFIGURED))
                return []

    def _enter_election(self, now: float, cause: TableChangeCause) -> list[Effect]:
        self._next_hello_s = now
        return super()._enter_election(now, cause) + self._due_hello(now)

    def _due_hello(self, now: float) -> list[Effect]:
        if self._hello_period_s is None or not self._running:
            self._next_hello_s = None
            return []
        if self._next_hello_s is None or now < self._next_hello_s:
            return []
        self._next_hello_s = now + self._hello_period_s
        hello = Hello(source=self.config.address, hold_time_s=_HOLD_PERIODS * self._hello_period_s)
        return [Send(port=self._port, frame=hello_frame(hello, source_mac=self.config.mac))]
