"""Comparison of deliveries in two runs, per datagram or, where loss is random, by loss ratio."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field

from multicast_harness.analysis.comparison.datagrams import UnequalRows, unequal_rows
from multicast_harness.analysis.comparison.divergence import PathsOfRuns
from multicast_harness.analysis.comparison.limits import Limits
from multicast_harness.analysis.comparison.model import Difference, DifferenceKind
from multicast_harness.analysis.comparison.randomness import Chances, bound
from multicast_harness.analysis.comparison.series import Span
from multicast_harness.analysis.observations.history import History
from multicast_harness.analysis.observations.schedule import near
from multicast_harness.analysis.observations.spans import intersect, size
from multicast_harness.analysis.verdicts import phrases
from multicast_harness.plan.types.model import Plan, PlanStream


@dataclass(slots=True, kw_only=True)
class _Share:
    """A host's losses of one stream in both runs, summed over the senders subject to random loss."""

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
    """Compares the deliveries of two runs. ``loose`` names the switches whose tables depend on randomness."""

    def __init__(
        self,
        plan: Plan,
        left: History,
        right: History,
        limits: Limits,
        paths: PathsOfRuns,
        chances: Chances,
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
        self._shares: dict[tuple[int, str, bool], _Share] = {}

    def differences(self) -> Iterator[Difference]:
        """Yield the delivery differences. Those based on loss ratios come last."""
        for one in unequal_rows(self._plan, self._left, self._right, self._until_s):
            spans = one.spans(once=False)
            if not spans:
                continue
            ends = self._paths.ends(one.sender, one.host, spans[0].from_s)
            if any(end.device in self._loose for end in ends):
                self._left_out[one.stream.name, one.host] = None
            elif self._chances.loses(one.stream, ends):
                key = (one.stream.number, one.host, one.by_socket)
                share = _Share(stream=one.stream, host=one.host, by_socket=one.by_socket)
                self._shares.setdefault(key, share).add(one)
            elif span := self._limits.first(one.spans(once=self._chances.doubles(ends))):
                yield self._difference(one, span)
        for share in self._shares.values():
            yield from self._unlike(share)

    def notes(self) -> tuple[str, ...]:
        """Describe the deliveries that were not compared datagram by datagram."""
        found = [
            f"deliveries of {name} to {host} were not compared because they pass through a switch whose "
            "tables depend on random packet loss"
            for name, host in self._left_out
        ]
        found += [
            f"datagrams of {one.stream.name} {'delivered' if one.by_socket else 'flooded'} to {one.host} "
            f"were compared by loss ratio ({phrases.share(one.left / one.total)} and "
            f"{phrases.share(one.right / one.total)} lost)"
            for one in self._shares.values()
            if one.total
        ]
        return tuple(found)

    def _difference(self, one: UnequalRows, span: Span) -> Difference:
        sent = intersect(near(one.stream, span.from_s, span.until_s), one.sent)
        return Difference(
            subject=DifferenceKind.DELIVERY,
            at_s=span.from_s,
            until_s=span.until_s,
            hop=self._paths.where_lost(one, sent[0][0]),
            left=_got(one, one.left, sent, until_s=span.until_s),
            right=_got(one, one.right, sent),
            hosts=(one.sender, one.host),
        )

    def _unlike(self, one: _Share) -> Iterator[Difference]:
        slack = self._limits.tolerance_s / one.stream.period_s if self._limits.anything_changes else 0.0
        allowed = bound(one.total, one.left + one.right, slack * len(one.senders)) if one.total else 0.0
        if abs(one.left - one.right) <= allowed:
            return
        yield Difference(
            subject=DifferenceKind.SHARE,
            at_s=one.stream.start_s,
            until_s=self._until_s,
            hop=one.host,
            left=f"loses {one.left} of {phrases.count(one.total, 'datagram')} of {one.stream.name}",
            right=f"loses {one.right}; random loss can explain a difference of up to {allowed:.0f}",
            hosts=(one.senders[0], one.host),
        )


def _got(
    one: UnequalRows, row: bytes, sent: tuple[tuple[int, int], ...], until_s: float | None = None
) -> str:
    """Describe how many of the datagrams a host got in one run. ``until_s`` selects the long form."""
    total, missing = size(sent), sum(row.count(0, first, end) for first, end in sent)
    twice = total - missing - sum(row.count(1, first, end) for first, end in sent)
    verb = "delivers" if one.by_socket else "floods"
    doubled = f", {twice} of them more than once" if twice else ""
    if until_s is None:
        return f"{verb} {total - missing or 'none'}{doubled}"
    what = f"{phrases.count(total, 'datagram')} of {one.stream.name} from {one.sender} to {one.host}"
    return f"{verb} {total - missing or 'none'} of {what}{doubled} until {phrases.moment(until_s)}"
