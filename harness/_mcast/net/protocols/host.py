"""The host side of IGMP and MLD: joining, answering queries, suppressing reports and leaving.

The state machine uses no sockets or clock. It takes frames and timestamps and returns ``Send`` and
``MessageSeen`` effects, and the caller must call ``tick`` no later than ``next_deadline``. All randomness
comes from a random number generator that the caller provides.

Versions 1 and 2 follow RFC 1112 appendix I and RFC 2236 sections 3 and 6. Version 3 follows RFC 9776 sections
5 and 7.2. MLD (RFC 2710, RFC 9777) uses the same state machine, except that hosts discard messages that did
not originate on the link. ``HostConfig`` selects faulty behaviour.
"""

from __future__ import annotations

import math
from dataclasses import replace
from functools import partial
from random import Random
from typing import assert_never

from ..wire import membership
from ..wire.membership import Address, GroupRecord, Message
from . import report_size
from .deadlines import SmallDeadlines
from .dialect import Dialect, never_reported
from .effects import ANY_SOURCE, Effect, FilterMode, Send, SourceFilter
from .host_config import HostConfig
from .host_state import JoinedGroup, PendingChange, RepeatedQuery, Timer, TimerPurpose
from .intents import received_entry, sent_entry
from .query_validation import is_suspicious

NO_SOURCE = SourceFilter(mode=FilterMode.INCLUDE)
"""The source filter of a group that the host has not joined: INCLUDE mode with no sources."""

_MIN_MLD_ROBUSTNESS = 2
"""The minimum MLD robustness variable that Linux adopts from a querier (MLD_QRV_DEFAULT)."""
REPORT_DELAY_S = 0.025
"""The time that Linux takes to report a join or leave: two to three ticks at 100 Hz, its slowest clock."""
_MAX_LATENESS_S = 0.64


def latest_expiry_s(delay_s: float) -> float:
    """Round a delay up like the kernel's timer wheel, whose granularity grows with the delay."""
    return delay_s + min(delay_s / 8, _MAX_LATENESS_S)


class MembershipHost:
    """The IGMP or MLD state machine of one host interface.

    ``port`` is the interface name that appears in the effects, such as frames to send, that the state machine
    returns.
    """

    __slots__ = (
        "_answers_s",
        "_cached_state_report",
        "_changes",
        "_config",
        "_general",
        "_joined",
        "_may_ignore",
        "_newest",
        "_older_queriers",
        "_port",
        "_query_interval_s",
        "_repeat",
        "_repeat_until_s",
        "_repetition_delay_s",
        "_rng",
        "_robustness",
        "_timers",
        "_timers_stale",
        "_uses_records",
        "version",
    )

    def __init__(
        self, config: HostConfig, chance: Random, *, port: str = "eth0", repeats_late: bool = False
    ) -> None:
        self._config = config
        self._rng = chance
        self._repetition_delay_s = latest_expiry_s if repeats_late else partial(chance.uniform, 0)
        self._port = port
        self._robustness = config.robustness
        self._query_interval_s = config.query_interval_s
        self._newest = config.newest_version
        self.version = self._newest
        """The IGMP or MLD version that the host currently uses.

        The host uses its newest supported version, unless it has recently received a query of an older
        version. In that case, the host uses the oldest version that it has recently received.
        """
        self._uses_records = self.version >= config.dialect.records_version
        self._may_ignore = bool(config.ignores) or (config.linux and config.dialect is Dialect.MLD)
        self._joined: dict[Address, JoinedGroup] = {}
        self._general = Timer(TimerPurpose.ANSWER, None)
        self._timers: SmallDeadlines[Timer] = SmallDeadlines()
        self._changes: dict[Address, PendingChange] = {}
        self._older_queriers: SmallDeadlines[int] = SmallDeadlines()
        self._cached_state_report: list[Effect] = []
        """The cached current-state report for all groups. Cleared when a membership changes."""
        self._repeat: RepeatedQuery | None = None
        """The host's precomputed response to the last general query, for use if the same query is received
        again.

        The value is None if a repeated query would have a different effect, or if the host has received
        another message since that query.
        """
        self._repeat_until_s = math.inf
        self._answers_s = math.inf
        """The time at which the host must answer a repeated general query, or ``math.inf`` if no such answer
        is pending.

        The fast path ``receive_repeated_query`` sets this time.
        """
        self._timers_stale = False
        """Whether the host's timers have yet to be updated for a repeated general query.

        The fast path ``receive_repeated_query`` defers this update.
        """

    def memberships(self) -> tuple[tuple[Address, SourceFilter], ...]:
        """Return each joined group with its source filter, in the order of joining."""
        return tuple((joined_group.group, joined_group.wanted) for joined_group in self._joined.values())

    def join(self, group: Address, now: float, sources: SourceFilter = ANY_SOURCE) -> list[Effect]:
        """Join a group or change its source filter. A report is sent immediately and retransmitted later.

        Raises ValueError if ``group`` is not a multicast group of this address family.
        """
        if not group.is_multicast or not self._config.dialect.matches_family(group):
            msg = f"{group} is not a valid multicast group for {self._config.dialect.name}"
            raise ValueError(msg)
        if never_reported(group):
            return []
        return self.leave(group, now) if sources == NO_SOURCE else self._change(group, sources, now)

    def delays_report(self, sources: SourceFilter) -> bool:
        """Return whether Linux reports a new filter from a timer. Only MLDv1 and older leaves need none."""
        return self._uses_records or (self._config.dialect is Dialect.IGMP and sources != NO_SOURCE)

    def leave(self, group: Address, now: float) -> list[Effect]:
        """Leave a group. Do nothing if the host is not a member."""
        return self._change(group, NO_SOURCE, now) if group in self._joined else []

    def rejoin(self, now: float, *, carrier: bool = False) -> list[Effect]:
        """Report every group membership as a new join after the interface has come up.

        State learned on the old link is discarded. ``carrier`` is true if the interface only lost its
        carrier, in which case Linux does not report groups that are in INCLUDE mode, and still answers a
        general query that it has received (ipv6_mc_up).
        """
        self._sync_timers()
        joined, self._joined = self._joined, {}
        self._robustness = self._config.robustness
        self._forget_pending(keeps_answer=carrier and self._config.linux)
        if not (self._config.linux and self._config.dialect is Dialect.IGMP):
            self._older_queriers.clear()
            self._update_version()
        effects: list[Effect] = []
        for joined_group in joined.values():
            if (
                carrier
                and self._config.linux
                and self._uses_records
                and joined_group.wanted.mode is FilterMode.INCLUDE
            ):
                self._joined[joined_group.group] = joined_group
                continue
            effects += self._change(joined_group.group, joined_group.wanted, now)
            self._joined[joined_group.group].spoke_last |= joined_group.spoke_last
        return effects

    def set_source(self, address: Address) -> None:
        """Send all further messages from another address."""
        self._sync_timers()
        self._config = replace(self._config, address=address)
        self._cached_state_report, self._repeat = [], None
        for joined_group in self._joined.values():
            joined_group.said = (0, [])

    def report_again(self) -> list[Effect]:
        """Send a report for every group membership immediately, for use after the host's active link has
        changed.
        """
        if self._uses_records:
            return self._report_state()
        reports = (membership.Report(version=self.version, group=group) for group in self._joined)
        return [effect for report in reports for effect in self._send(report)]

    def receive(self, frame: bytes, now: float) -> list[Effect]:
        """Process a frame that the host received.

        A query starts report timers, and another host's report may cancel a pending report. Malformed frames
        are dropped.
        """
        read = self._config.dialect.parse_valid(frame)
        return (
            [received_entry(self._port, read)] if read is not None and self.receive_parsed(read, now) else []
        )

    def receive_parsed(self, read: membership.ControlFrame, now: float) -> bool:
        """Like ``receive``, but for a parsed frame. Return False if the host ignores the frame."""
        self._sync_timers()
        self._repeat = None
        config = self._config
        if read.source_mac == config.mac or (config.dialect is Dialect.MLD and config.dialect.discards(read)):
            return False
        if self._older_queriers.next_s <= now:
            self._forget_older(now)
        match read.message:
            case membership.Query() as query:
                if self._may_ignore and self._ignores(read, query):
                    return False
                self._receive_query(query, now)
                self._repeat = self._prepare_repeat(read, query)
                self._repeat_until_s = self._older_queriers.next_s
            case membership.Report(version=version, group=group):
                if version <= self._newest or config.linux:
                    self._receive_report(group)
            case membership.RecordReport() | membership.Leave():
                pass
            case _:
                assert_never(read.message)
        return True

    def receive_repeated_query(self, read: membership.ControlFrame, now: float) -> float | None:
        """Process an exact repeat of the last general query, and return the time at which the host must
        answer.

        This is a fast path for ``receive_parsed`` that covers nearly all frames that a host receives. Return
        None if the fast path does not apply. In that case nothing has changed and the caller must pass the
        frame to ``receive_parsed``.
        """
        usual = self._repeat
        if (
            usual is None
            or usual.query is not read
            or self._answers_s < math.inf
            or self._timers.next_s < math.inf
        ):
            return None
        self._timers_stale = True
        if usual.older is not None:
            self._repeat_until_s = now + usual.present_s
        self._answers_s = due_s = now + usual.response_s * self._rng.random() + usual.extra_s
        return due_s

    def answer_repeated_query(self, now: float) -> bytes | None:
        """Return the report frame that answers a repeated general query, as a fast path for ``tick``.

        The query must have been accepted by ``receive_repeated_query``. Return None if the caller must call
        ``tick`` instead.
        """
        usual = self._repeat
        if usual is None or not self._answers_s <= now < self._repeat_until_s:
            return None
        self._answers_s = math.inf
        return usual.answer

    def tick(self, now: float) -> list[Effect]:
        """Process expired timers in chronological order."""
        self._sync_timers()
        effects: list[Effect] = []
        timers, older_queriers = self._timers, self._older_queriers
        while True:
            due, older_s = timers.next_s, older_queriers.next_s
            if due > now and older_s > now:
                return effects
            if older_s <= due:
                due = older_s
                self._forget_older(due)
            for timer in timers.pop_due(due):
                effects += self._fire_timer(timer, due)

    @property
    def next_answer_s(self) -> float:
        """The earliest time at which the host may send a frame, or ``math.inf`` if nothing is scheduled.

        A caller that needs only the sent frames may delay ``tick`` until that time. Older-version queriers
        that expire in the meantime are removed on the next call to ``tick``.
        """
        return min(self._timers.next_s, self._answers_s)

    def next_deadline(self) -> float | None:
        """Return the time at which ``tick`` must next be called, or None if no timer is running."""
        self._sync_timers()
        next_s = min(self._timers.next_s, self._older_queriers.next_s)
        return next_s if next_s < math.inf else None

    # --- memberships ----------------------------------------------------------------------------------------

    def _change(self, group: Address, new: SourceFilter, now: float) -> list[Effect]:
        self._sync_timers()
        self._forget_older(now)
        known = self._joined.get(group)
        old = NO_SOURCE if known is None else known.wanted
        if old == new:
            return []
        self._cached_state_report = []
        self._repeat = None
        if known is None:
            known = self._joined[group] = JoinedGroup(group, new, Timer(TimerPurpose.ANSWER, group))
        elif new == NO_SOURCE:
            del self._joined[group]
            self._timers.discard(known.answer)
        known.wanted = new
        if self._uses_records:
            return self._change_records(group, old, new, now)
        if old == NO_SOURCE:
            known.repeats_left = self._config.robustness - 1
            return self._report(known, now)
        return self._send_leave(known) if new == NO_SOURCE else []

    def _send_leave(self, gone: JoinedGroup) -> list[Effect]:
        """Send a leave if this host was the last to report the group (RFC 2236 section 3)."""
        has_leaves = self.version >= self._config.dialect.leaves_version
        if not (gone.spoke_last and has_leaves and self._config.leaves):
            return []
        return self._send(membership.Leave(group=gone.group))

    def _change_records(
        self, group: Address, old: SourceFilter, new: SourceFilter, now: float
    ) -> list[Effect]:
        if new == NO_SOURCE and not self._config.leaves:
            if (pending := self._changes.pop(group, None)) is not None:
                self._timers.discard(pending.timer)
            return []
        change = self._changes.get(group)
        if change is None:
            change = self._changes[group] = PendingChange(Timer(TimerPurpose.REPEAT, group))
        if old.mode is not new.mode:
            change.mode_left = self._robustness
            change.sources_left.clear()
        else:
            for source in sorted(set(old.sources) ^ set(new.sources)):
                change.sources_left[source] = self._robustness
        return self._report_change(group, now)

    def _report_change(self, group: Address, now: float) -> list[Effect]:
        """Send a state-change report, and schedule the next retransmission if more retransmissions are
        required.
        """
        change = self._changes[group]
        known = self._joined.get(group)
        records = change.next_records(group, NO_SOURCE if known is None else known.wanted)
        if change.done:
            del self._changes[group]
        else:
            delay_s = self._repetition_delay_s(self._config.unsolicited_v3_s)
            self._timers.set(change.timer, now + delay_s)
        return self._send_records(records)

    # --- queries --------------------------------------------------------------------------------------------

    def _ignores(self, frame: membership.ControlFrame, query: membership.Query) -> bool:
        config = self._config
        if config.linux and config.dialect is Dialect.MLD and config.version == 2 > query.version:
            return True
        return any(
            is_suspicious(frame, doubt, config.address, config.prefix_length) for doubt in config.ignores
        )

    def _receive_query(self, query: membership.Query, now: float) -> None:
        if query.group is not None and query.group not in self._joined:
            return  # it is addressed to the group, so only members receive it
        config = self._config
        response_s = self._response_s(query)
        if query.version < self._newest:
            present_s = self._robustness * self._query_interval_s + response_s
            self._older_queriers.set(query.version, now + present_s)
            if query.version < self.version:
                self._update_version()
        if config.linux and self._uses_records and query.version == config.dialect.records_version:
            self._adopt_robustness(query.robustness)
            self._adopt_interval(query.query_interval_s)
        if not config.answers_queries:
            return
        if self._uses_records:
            self._schedule_records(query, now + response_s * self._rng.random() + config.extra_delay_s)
            return
        # A version 1 host ignores the group field (RFC 2236 section 2.4), but Linux does not.
        looks = config.linux or self._newest >= config.dialect.leaves_version
        group = query.group if looks else None
        for joined_group in self._joined.values() if group is None else self._joined_to(group):
            # Each group gets a separate random delay.
            due_s = now + response_s * self._rng.random() + config.extra_delay_s
            self._schedule_report(joined_group.answer, due_s, now + response_s + config.extra_delay_s)

    def _prepare_repeat(self, read: membership.ControlFrame, query: membership.Query) -> RepeatedQuery | None:
        """Precompute how the host would respond if it received the same query again.

        Return None if a repeated query would need full processing.
        """
        config = self._config
        older = query.version if query.version < self._newest else None
        if query.group is not None or any(
            version_seen != older for version_seen in self._older_queriers.pending()
        ):
            return None
        if self._uses_records:
            timer, report = self._general, self._cached_state_report
        elif len(self._joined) == 1:
            (known,) = self._joined.values()
            version, report = known.said
            if version != self.version:
                return None
            timer = known.answer
        else:
            return None
        frames = [effect.frame for effect in report if isinstance(effect, Send)]
        if len(frames) != 1 or not config.answers_queries:
            return None
        response_s = self._response_s(query)
        present_s = self._robustness * self._query_interval_s + response_s
        return RepeatedQuery(read, timer, response_s, config.extra_delay_s, older, present_s, frames[0])

    def _sync_timers(self) -> None:
        """Apply the timer updates that were deferred when the fast path processed a repeated
        general query.
        """
        usual = self._repeat
        if not self._timers_stale or usual is None:
            return
        self._timers_stale = False
        if usual.older is not None:
            self._older_queriers.set(usual.older, self._repeat_until_s)
        if self._answers_s < math.inf:
            self._timers.set(usual.timer, self._answers_s)
            self._answers_s = math.inf

    def _response_s(self, query: membership.Query) -> float:
        """Return the max response time that applies to a query."""
        old_form = query.version == 1 and self._config.dialect is Dialect.IGMP
        return self._config.v1_response_s if old_form else query.max_response_s

    def _adopt_robustness(self, advertised: int) -> None:
        """Adopt the querier's robustness variable (QRV) as the number of transmissions, as Linux does.

        If the QRV is 0, IGMP reverts to the host's setting (sysctl igmp_qrv) and MLD keeps the previous
        value. MLD does not go below 2 unless the host's own setting (mld_qrv) is lower.
        """
        own = self._config.robustness
        if self._config.dialect is Dialect.IGMP:
            self._robustness = advertised or own
        elif advertised:
            self._robustness = max(advertised, min(_MIN_MLD_ROBUSTNESS, own))

    def _adopt_interval(self, advertised_s: float) -> None:
        """Adopt the query interval that the querier advertises.

        The interval determines the older version querier present timeout (RFC 9776 section 8.12).
        """
        unit_s = self._config.interval_unit_s
        if unit_s:
            advertised_s = math.ceil(round(advertised_s / unit_s, 6)) * unit_s
        self._query_interval_s = advertised_s or self._config.query_interval_s

    def _forget_older(self, now: float) -> None:
        """Remove older-version queriers that have timed out."""
        if self._older_queriers.pop_due(now):
            self._update_version()

    def _joined_to(self, group: Address) -> tuple[JoinedGroup, ...]:
        known = self._joined.get(group)
        return () if known is None else (known,)

    def _update_version(self) -> None:
        """Set the host's IGMP or MLD version to the lowest version that any current querier uses (RFC 9776
        section 7.2.1).
        """
        version = min((self._newest, *self._older_queriers.pending()))
        if version != self.version:
            self.version = version
            self._uses_records = version >= self._config.dialect.records_version
            self._forget_pending(keeps_answer=self._config.linux and self._config.dialect is Dialect.IGMP)

    def _schedule_report(self, timer: Timer, due_s: float, latest_s: float) -> None:
        """Schedule a report. A running timer is reset only if it would fire too late (RFC 2236 section 3)."""
        running_s = self._timers.at(timer)
        if running_s is None or latest_s < running_s:
            self._timers.set(timer, due_s)

    def _schedule_records(self, query: membership.Query, due_s: float) -> None:
        """Schedule the response to a query according to the five rules of RFC 9776 section 5.2."""
        general_s = self._timers.at(self._general)
        if general_s is not None and general_s <= due_s and not self._config.postpones_reports:
            return
        if query.group is None:
            self._timers.set(self._general, due_s)
            return
        known = self._joined.get(query.group)
        if known is None:
            return
        pending_s = self._timers.at(known.answer)
        if pending_s is None:
            known.queried = query.sources
        elif not query.sources or not known.queried:
            known.queried = ()
        else:
            known.queried = tuple(sorted({*known.queried, *query.sources}))
        self._timers.set(known.answer, due_s if pending_s is None else min(due_s, pending_s))

    def _receive_report(self, group: Address) -> None:
        """Suppress the pending report because another member has answered (RFC 2236 section 3).

        Version 3 has no report suppression, but Linux still suppresses the answer to a group-specific query.
        """
        if self._uses_records and not self._config.linux:
            return
        for joined_group in self._joined_to(group):
            self._timers.discard(joined_group.answer)
            if self._uses_records:
                joined_group.queried = ()
            else:
                joined_group.repeats_left = 0
                joined_group.spoke_last = False

    # --- timers ---------------------------------------------------------------------------------------------

    def _fire_timer(self, timer: Timer, now: float) -> list[Effect]:
        group = timer.group
        if timer.due is TimerPurpose.REPEAT and group is not None:
            return self._report_change(group, now)
        if group is None:
            return self._report_state()
        known = self._joined[group]
        if not self._uses_records:
            return self._report(known, now)
        sources, known.queried = known.queried, ()
        record = known.current_record(sources)
        return [] if record is None else self._send_records((record,))

    def _report_state(self) -> list[Effect]:
        """Report the current state of all joined groups."""
        if not self._cached_state_report:
            found = (joined_group.current_record() for joined_group in self._joined.values())
            records = tuple(record for record in found if record is not None)
            self._cached_state_report = self._send_records(records) if records else []
        return list(self._cached_state_report)

    def _forget_pending(self, *, keeps_answer: bool) -> None:
        """Cancel pending reports, as required after a version change (RFC 9776 section 7.2.1).

        With ``keeps_answer``, the answer to a general query of version 3 remains scheduled.
        """
        answer_s = self._timers.at(self._general)
        self._repeat = None
        self._timers.clear()
        if keeps_answer and answer_s is not None:
            self._timers.set(self._general, answer_s)
        self._changes.clear()
        for joined_group in self._joined.values():
            joined_group.queried = ()
            joined_group.repeats_left = 0

    # --- sending --------------------------------------------------------------------------------------------

    def _report(self, known: JoinedGroup, now: float) -> list[Effect]:
        """Send an IGMPv1, IGMPv2 or MLDv1 report for a group.

        If the unsolicited report for a join must be repeated, schedule the next transmission (RFC 2236
        section 3).
        """
        known.spoke_last = True
        if known.repeats_left:
            known.repeats_left -= 1
            delay_s = self._repetition_delay_s(self._config.unsolicited_v2_s)
            self._timers.set(known.answer, now + delay_s)
        version, report = known.said
        if version != self.version:
            report = self._send(membership.Report(version=self.version, group=known.group))
            known.said = (self.version, report)
        return list(report)

    def _send_records(self, records: tuple[GroupRecord, ...]) -> list[Effect]:
        """Send IGMPv3 or MLDv2 group records, split across as many reports as the MTU requires."""
        room = self._config.mtu - self._config.dialect.report_header_bytes
        parts = report_size.reports(records, room)
        return [effect for part in parts for effect in self._send(membership.RecordReport(records=part))]

    def _send(self, message: Message) -> list[Effect]:
        config = self._config
        if not config.reports:
            return []
        is_leave = isinstance(message, membership.Leave)
        frame = config.dialect.frame(
            message,
            source_mac=config.mac,
            source=config.address,
            destination=None if is_leave else config.reports_to,
            hops=config.hops,
            router_alert=config.router_alert,
        )
        return [Send(port=self._port, frame=frame), sent_entry(message, config.address)]
