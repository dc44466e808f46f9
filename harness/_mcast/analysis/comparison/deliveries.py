"""Comparison of deliveries in two runs, per datagram or, where loss is random, by loss ratio."""

import math
from collections.abc import Iterator
from dataclasses import dataclass, field

from _mcast.plan.neighbours import PROBES_S, QUEUED_S
from _mcast.plan.types.conditional import AssumptionCondition
from _mcast.plan.types.devices import targets_bond_member
from _mcast.plan.types.model import Cast, Plan, PlanStream
from ..observations.history import History
from ..observations.schedule import near
from ..observations.spans import intersect, size
from ..verdicts import phrases
from .datagrams import UnequalRows, unequal_rows
from .divergence import PathsOfRuns
from .limits import Limits
from .model import Difference, DifferenceKind
from .randomness import RandomImpairments, bound
from .series import Span


@dataclass(slots=True, kw_only=True)
class _LossTotals:
    """The number of datagrams of one stream that a host lost in each of two runs.

    The totals are summed over the senders whose datagrams are subject to random loss.
    """

    stream: PlanStream
    host: str
    by_socket: bool
    total: int = 0
    left: int = 0
    right: int = 0
    senders: list[str] = field(default_factory=list)

    def add(self, one: UnequalRows) -> None:
        self.total += size(one.sent)
        self.left += one.missing(one.left)
        self.right += one.missing(one.right)
        self.senders.append(one.sender)


class Deliveries:
    """Compares the datagram deliveries of two runs.

    ``loose`` names the switches whose tables depend on random events.
    """

    def __init__(
        self,
        plan: Plan,
        left: History,
        right: History,
        limits: Limits,
        paths: PathsOfRuns,
        chances: RandomImpairments,
        *,
        loose: frozenset[str],
        until_s: float,
    ) -> None:
        self._plan = plan
        self._left, self._right = left, right
        self._paths = paths
        self._limits = limits
        self._chances = chances
        self._loose = loose
        self._until_s = until_s
        self._left_out: dict[tuple[str, str], None] = {}
        self._unresolved: dict[str, float] = {}
        self._shares: dict[tuple[int, str, bool], _LossTotals] = {}

    def differences(self) -> Iterator[Difference]:
        """Yield the delivery differences between the two runs. Differences in loss ratio come last."""
        for rows in unequal_rows(self._plan, self._left, self._right, self._until_s):
            spans = rows.spans(once=False)
            if not spans:
                continue
            ends = self._paths.ends(rows.sender, rows.host, spans[0].from_s)
            planned = self._paths.as_planned(ends, spans[0].from_s)
            if any(end.device in self._loose for end in ends):
                self._left_out[rows.stream.name, rows.host] = None
            elif spans[0].from_s >= (from_s := self._resolution_matters_from_s(rows.stream)):
                self._unresolved[rows.stream.name] = from_s
            elif self._chances.loses(rows.stream, planned):
                key = (rows.stream.number, rows.host, rows.by_socket)
                share = _LossTotals(stream=rows.stream, host=rows.host, by_socket=rows.by_socket)
                self._shares.setdefault(key, share).add(rows)
            elif span := self._limits.first(rows.spans(once=self._chances.doubles(planned))):
                yield self._difference(rows, span)
        for share in self._shares.values():
            yield from self._loss_difference(share)

    def _resolution_matters_from_s(self, stream: PlanStream) -> float:
        """Return the time from which the random timers of neighbour entries can decide a stream's loss."""
        has_resolved = self._left.has_resolved_neighbours or self._right.has_resolved_neighbours
        if stream.cast is not Cast.UNICAST or not has_resolved:
            return math.inf
        times_s = []
        for item in self._plan.conditional_assumptions:
            if item.condition is AssumptionCondition.PERMANENT_NEIGHBOURS and stream.name in item.subjects:
                ends_outage = item.assumption.parameter("cause") == "path-change"
                times_s.append(max(0.0, item.from_s - QUEUED_S) if ends_outage else item.from_s)
        # A bond can hash the requests to a faulty member, and the datagrams to a working member.
        times_s += [item.at_s + PROBES_S for item in self._plan.actions if targets_bond_member(item.impaired)]
        return min(times_s, default=math.inf)

    def notes(self) -> tuple[str, ...]:
        """Describe the deliveries that were not compared datagram by datagram."""
        found = [
            f"deliveries of {name} to {host} were not compared because they pass through a switch whose "
            "tables depend on random packet loss"
            for name, host in self._left_out
        ]
        found += [
            f"unicast deliveries of {name} were not compared after {phrases.format_time(from_s)}, because "
            "they depend on neighbour resolution"
            for name, from_s in self._unresolved.items()
        ]
        found += [
            f"datagrams of {share.stream.name} {'delivered' if share.by_socket else 'flooded'} "
            f"to {share.host} were compared by loss ratio "
            f"({phrases.share(share.left / share.total)} and {phrases.share(share.right / share.total)} lost)"
            for share in self._shares.values()
            if share.total
        ]
        return tuple(found)

    def _difference(self, rows: UnequalRows, span: Span) -> Difference:
        sent = intersect(near(rows.stream, span.from_s, span.until_s), rows.sent)
        return Difference(
            subject=DifferenceKind.DELIVERY,
            at_s=span.from_s,
            until_s=span.until_s,
            hop=self._paths.where_lost(rows, sent[0][0]),
            left=_describe_deliveries(rows, rows.left, sent, until_s=span.until_s),
            right=_describe_deliveries(rows, rows.right, sent),
            hosts=(rows.sender, rows.host),
        )

    def _loss_difference(self, share: _LossTotals) -> Iterator[Difference]:
        slack = self._limits.tolerance_s * share.stream.rate_per_s if self._limits.anything_changes else 0.0
        allowed = (
            bound(
                share.total, share.left + share.right, slack * len(share.senders), self._plan.loss_run_length
            )
            if share.total
            else 0.0
        )
        if abs(share.left - share.right) <= allowed:
            return
        yield Difference(
            subject=DifferenceKind.SHARE,
            at_s=share.stream.start_s,
            until_s=self._until_s,
            hop=share.host,
            left=f"loses {share.left} of {phrases.count(share.total, 'datagram')} of {share.stream.name}",
            right=f"loses {share.right}; random loss can explain a difference of up to {allowed:.0f}",
            hosts=(share.senders[0], share.host),
        )


def _describe_deliveries(
    rows: UnequalRows, row: bytes, sent: tuple[tuple[int, int], ...], until_s: float | None = None
) -> str:
    """Describe how many datagrams a host received in one run.

    The description is more detailed if the end time ``until_s`` is given.
    """
    total, missing = size(sent), sum(row.count(0, first, end) for first, end in sent)
    twice = total - missing - sum(row.count(1, first, end) for first, end in sent)
    verb = "delivers" if rows.by_socket else "floods"
    doubled = f", {twice} of them more than once" if twice else ""
    if until_s is None:
        return f"{verb} {total - missing or 'none'}{doubled}"
    datagrams = f"{phrases.count(total, 'datagram')} of {rows.stream.name} from {rows.sender} to {rows.host}"
    return f"{verb} {total - missing or 'none'} of {datagrams}{doubled} until {phrases.format_time(until_s)}"
