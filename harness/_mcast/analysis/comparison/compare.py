"""Comparison of the verdicts, switch tables and deliveries of two runs of one plan.

Differences that randomness explains are ignored (see ``Tolerance``, ``Limits`` and ``RandomImpairments``).
Differences that the test host could have caused are reported as doubts. See
docs/reference/limits.md.
"""

import math
from collections.abc import Iterable, Iterator
from functools import cached_property

from _mcast.net.protocols.totem.effects import GatherReason
from _mcast.plan.types.model import ExpectTables, Plan
from _mcast.scenario.profiles import DataPlane
from ..observations.history import History
from ..observations.model import ClusterLost, Membership, Record
from ..observations.spans import size
from ..verdicts import phrases
from ..verdicts.host_load import describe_aborts, end_time_s, losses
from ..verdicts.judge import judge_expectation
from ..verdicts.model import Status, Verdict
from .datagrams import sent_by_one
from .deliveries import Deliveries
from .divergence import PathsOfRuns
from .limits import Limits
from .model import Comparison, Difference, DifferenceKind
from .randomness import LossyLinkSides, find_random_impairments
from .reports import report_differences
from .series import read
from .tables import TableDifference, table_differences
from .tolerance import tolerance_of


def compare(plan: Plan, left_records: Iterable[Record], right_records: Iterable[Record]) -> Comparison:
    """Compare the records of two runs of a plan."""
    return _Pair(plan, tuple(left_records), tuple(right_records)).comparison()


class _Pair:
    """The two runs being compared."""

    def __init__(self, plan: Plan, left: tuple[Record, ...], right: tuple[Record, ...]) -> None:
        self._plan = plan
        self._left, self._right = History(left, plan), History(right, plan)
        self._until_s = min(plan.duration_s, self._left.known_until_s, self._right.known_until_s)
        self._tolerance = tolerance_of(plan, self._left, self._right)
        self._ways = PathsOfRuns(self._left, self._right)
        self._tables = read(left), read(right)
        self._memberships = [record for record in (*left, *right) if isinstance(record, Membership)]
        changes = (*self._changes(), *(record.at_s for record in self._memberships))
        times = (*(at_s for at_s in changes if at_s > 0), *self._initial_flood_times())
        self._limits = Limits(self._tolerance.seconds, times)

    def comparison(self) -> Comparison:
        """Find all differences between the two runs."""
        chances = find_random_impairments(self._plan)
        sides = LossyLinkSides(self._plan, chances)
        found = table_differences(self._plan, *self._tables, self._limits, self._until_s)
        by_chance = [table for table in found if sides.is_random(table.line.device, table.line.port)]
        rejoined = self._rejoined_groups()
        chosen = [
            table
            for table in found
            if table not in by_chance and table.span.from_s < rejoined.get(table.line.group, math.inf)
        ]
        loose = frozenset(table.line.device for table in by_chance)
        deliveries = Deliveries(
            self._plan,
            self._left,
            self._right,
            self._limits,
            self._ways,
            chances,
            loose=loose,
            until_s=self._until_s,
        )
        differences = [_of_table(table) for table in chosen]
        differences += [*self._of_sending(), *deliveries.differences(), *self._of_reports()]
        differences += self._of_verdicts(loose)
        doubts = [*self._unfinished()]
        certain: list[Difference] = []
        for difference in differences:
            if why := self._host_drops(difference):
                doubts.append(f"{difference.hop} at {phrases.format_time(difference.at_s)}: {why}")
            else:
                certain.append(difference)
        chance = tuple(
            f"the tables of {name} were not compared because they depend on random packet loss"
            for name in sorted(loose)
        ) + tuple(
            f"the members of {group} were not compared after {phrases.format_time(at_s)}, because a race "
            "decides which cluster nodes lose the token and join the group again"
            for group, at_s in rejoined.items()
        )
        left, right = self._names()
        return Comparison(
            left=left,
            right=right,
            tolerance=self._tolerance,
            differences=self._ordered(certain),
            doubts=tuple(dict.fromkeys((*doubts, *self._undecided(loose)))),
            chance=(*chance, *deliveries.notes()),
            quirk=self._plan.quirk,
        )

    def _rejoined_groups(self) -> dict[str, float]:
        """Return the earliest time in either run at which a cluster node may have joined its group again."""
        groups = {
            tool.number: str(tool.heard_group) for tool in self._plan.tools if tool.program == "corosync"
        }
        joined = {record.stream for record in self._memberships}
        found: dict[str, float] = {}
        for record in (*self._left.clusters.records, *self._right.clusters.records):
            is_token_lost = isinstance(record, ClusterLost) and record.why == GatherReason.TOKEN_LOST.value
            if is_token_lost and record.tool in joined:
                group, at_s = groups[record.tool], max(0.0, record.at_s - self._tolerance.seconds)
                found[group] = min(at_s, found.get(group, at_s))
        return found

    def _names(self) -> tuple[str, str]:
        left, right = (
            "" if history.started is None else history.started.backend
            for history in (self._left, self._right)
        )
        return left or "one run", (f"{right} (second run)" if right == left else right) or "the other run"

    def _changes(self) -> Iterator[float]:
        for tables in self._tables:
            yield from (turn.at_s for series in tables.values() for turn in series.turns)
        for history in (self._left, self._right):
            yield from (step.at_s for step in history.steps)

    def _initial_flood_times(self) -> Iterator[float]:
        """Yield time 0 if a Linux bridge or Open vSwitch already knew of a querier when the scenario started.

        Such a switch may still be flooding multicast at that time, without reporting the flooding.
        """
        genuine = {
            switch.name for switch in self._plan.switches if switch.data_plane is not DataPlane.EMULATED
        }
        for tables in self._tables:
            for line, series in tables.items():
                if line.table == "querier" and line.device in genuine and series.at(0.0).state:
                    yield 0.0

    def _of_sending(self) -> Iterator[Difference]:
        for stream, sender, by_left, alone in sent_by_one(self._plan, self._left, self._right, self._until_s):
            more = f"sends {phrases.count(size(alone), 'more datagram')} of {stream.name}"
            yield Difference(
                subject=DifferenceKind.SENDING,
                at_s=stream.sent_at(alone[0][0]),
                until_s=stream.sent_at(alone[-1][1] - 1),
                hop=sender,
                left=more if by_left else "does not send these datagrams",
                right="does not send these datagrams" if by_left else more,
                hosts=(sender,),
            )

    def _of_reports(self) -> Iterator[Difference]:
        seconds = self._tolerance.seconds
        return report_differences(self._plan, self._left, self._right, seconds, self._until_s)

    @cached_property
    def _verdicts(self) -> list[tuple[Verdict, Verdict]]:
        """The verdicts of both runs for each expectation on which they disagree."""
        pairs = []
        for expectation in self._plan.expectations:
            if end_time_s(expectation) <= self._until_s:
                ours, theirs = (judge_expectation(run, expectation) for run in (self._left, self._right))
                if ours.status is not theirs.status:
                    pairs.append((ours, theirs))
        return pairs

    def _of_verdicts(self, loose: frozenset[str]) -> Iterator[Difference]:
        for ours, theirs in self._verdicts:
            expectation = ours.expectation
            if Status.INCONCLUSIVE in {ours.status, theirs.status} or self._is_random(ours, loose):
                continue
            failed = ours if ours.status is Status.FAILED else theirs
            wrong = failed.first_wrong
            at_s = end_time_s(expectation) if wrong is None else wrong.at_s
            place = expectation.where.file.name if wrong is None else wrong.receiver
            yield Difference(
                subject=DifferenceKind.VERDICT,
                at_s=at_s,
                until_s=end_time_s(expectation),
                hop=expectation.switch if isinstance(expectation, ExpectTables) else place,
                left=(
                    f"evaluates the expectation on line {expectation.where.line} as {ours.status.value}: "
                    f"{ours.got}"
                ),
                right=f"evaluates it as {theirs.status.value}: {theirs.got}",
                hosts=() if wrong is None else (wrong.sender, wrong.receiver),
            )

    def _is_random(self, verdict: Verdict, loose: frozenset[str]) -> bool:
        expectation = verdict.expectation
        return isinstance(expectation, ExpectTables) and expectation.switch in loose

    def _undecided(self, loose: frozenset[str]) -> Iterator[str]:
        for ours, theirs in self._verdicts:
            if Status.INCONCLUSIVE in {ours.status, theirs.status} and not self._is_random(ours, loose):
                why = ours if ours.status is Status.INCONCLUSIVE else theirs
                line = why.expectation.where.line
                yield f"the expectation on line {line} is inconclusive in one run: {why.machine or why.got}"

    def _unfinished(self) -> Iterator[str]:
        for name, history in zip(self._names(), (self._left, self._right), strict=True):
            if not history.complete:
                yield (
                    f"{name} did not finish, so the runs were compared only up to "
                    f"{phrases.format_time(self._until_s)}"
                )

    def _host_drops(self, difference: Difference) -> str:
        """Describe drops or crashes on the test host that could have caused a difference between two runs.

        Return an empty string if there were none.
        """
        receivers = frozenset(difference.hosts[1:]) if len(difference.hosts) > 1 else None
        if difference.subject is DifferenceKind.VERDICT:
            receivers = None
        found = (
            describe_aborts(history.impairments) or losses(history, difference.until_s, receivers)
            for history in (self._left, self._right)
        )
        return next((text for text in found if text), "")

    def _ordered(self, differences: list[Difference]) -> tuple[Difference, ...]:
        """Sort the differences between two runs by time.

        The difference that explains the first diverging datagram is moved to the front.
        """
        order = list(DifferenceKind)
        differences.sort(key=lambda difference: (difference.at_s, order.index(difference.subject)))
        datagram = next((difference for difference in differences if len(difference.hosts) == 2), None)
        if datagram is None:
            return tuple(differences)
        sender, host = datagram.hosts
        hops = [end.device for end in self._ways.ends(sender, host, datagram.at_s)]
        period_s = max((stream.period_s for stream in self._plan.streams), default=0.0)
        causes = [
            difference
            for difference in differences
            if difference.subject is DifferenceKind.TABLE
            and difference.hop in hops
            and difference.at_s <= datagram.at_s + period_s
        ]
        if causes:
            together_s = causes[0].at_s + self._left.guard_s + self._right.guard_s
            first = min(
                (cause for cause in causes if cause.at_s <= together_s),
                key=lambda cause: hops.index(cause.hop),
            )
            differences.remove(first)
            differences.insert(0, first)
        return tuple(differences)


def _of_table(table: TableDifference) -> Difference:
    return Difference(
        subject=DifferenceKind.TABLE,
        at_s=table.span.from_s,
        until_s=table.span.until_s,
        hop=table.line.device,
        left=table.left,
        right=table.right,
    )
