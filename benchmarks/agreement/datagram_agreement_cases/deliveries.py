"""The datagrams that a run has delivered, and the periods in which two runs differ or agree."""

import math
from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import groupby

from _mcast.analysis.observations.history import History
from _mcast.plan.types.model import Plan

NON_MEMBER = "idle"
TOLERANCE_S = 8
"""The longest difference that is ignored in a stream of one datagram per second."""
_MAX_GAP_S = 3
"""The longest agreement within one difference, so that the loss of every second datagram counts."""
_MARGIN_S = 3
"""The time at each end of a period that its expectation omits, because a random delay can move an end."""
_LOSS_TOLERANCE = 0.05
"""The largest difference that is ignored between the losses of a fast stream, in addition to sampling."""
_SIGMAS = 3
_RESULTS = {"0": "none", "1": "all, duplicates: 0", "2": "all, duplicates: {at_least: 1}"}

Deliveries = dict[str, str]
"""For each "cast sender receiver", one digit per datagram: the number of copies, which is at most 2."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Claim:
    """The ``result`` that the model delivers to a pair in a period."""

    pair: str
    from_s: int
    until_s: int
    result: str

    def overlaps(self, other: Claim) -> bool:
        """Return whether both claims concern some of the same datagrams."""
        return self.pair == other.pair and self.from_s < other.until_s and other.from_s < self.until_s

    def expectation(self) -> str:
        """Return the claim as an expectation."""
        cast, sender, receiver = self.pair.split()
        subject = f"deliver: feed, by: {cast}, senders: {sender}"
        window = f"from: {self.from_s}s, until: {self.until_s}s"
        return f"{{{subject}, to: {receiver}, {window}, result: {self.result}}}"


def deliveries_of(history: History) -> Deliveries:
    """Return the deliveries to all receivers, and to the non-member if the network has one."""
    deliveries = {}
    for stream in history.plan.streams:
        watchers = [name for name in stream.watchers if name == NON_MEMBER]
        for sender in stream.senders:
            flow = history.flow(stream.number, sender)
            for receiver in (*stream.receivers, *watchers):
                if receiver != sender:
                    rows = flow.heard if receiver in stream.receivers else flow.flooded
                    row = rows.get(receiver) or bytes(flow.count)
                    digits = "".join(str(min(copies, 2)) for copies in row)
                    deliveries[f"{stream.cast.value} {sender} {receiver}"] = digits
    return deliveries


def compress(deliveries: Deliveries) -> dict[str, str]:
    """Return the deliveries with run-length encoding, as in ``1x50 0x370``."""
    return {
        pair: " ".join(f"{copies}x{len(list(run))}" for copies, run in groupby(row))
        for pair, row in deliveries.items()
    }


def expand(compressed: dict[str, str]) -> Deliveries:
    """Undo ``compress``."""
    return {pair: "".join(run[0] * int(run[2:]) for run in runs.split()) for pair, runs in compressed.items()}


def find_differences(plan: Plan, model: Deliveries, reference: Deliveries) -> Iterator[Claim]:
    """Yield a claim that the reference contradicts for each difference above the tolerance."""
    for pair, row in model.items():
        if not _is_fast(plan):
            yield from find_different_periods(pair, row, reference[pair])
        elif result := _contradicted_result(row, reference[pair]):
            yield Claim(pair=pair, from_s=0, until_s=round(plan.duration_s), result=result)


def find_agreements(plan: Plan, model: Deliveries, reference: Deliveries) -> Iterator[Claim]:
    """Yield a claim for each period above the tolerance in which both runs deliver the same copies."""
    for pair, row in model.items():
        if _is_fast(plan):
            if row == reference[pair] and len(set(row)) == 1:
                yield Claim(pair=pair, from_s=0, until_s=round(plan.duration_s), result=_RESULTS[row[0]])
            continue
        from_s = 0
        for (copies, observed), run in groupby(zip(row, reference[pair], strict=True)):
            until_s = from_s + len(list(run))
            if copies == observed and until_s - from_s > TOLERANCE_S:
                yield _without_margins(
                    Claim(pair=pair, from_s=from_s, until_s=until_s, result=_RESULTS[copies])
                )
            from_s = until_s


def _is_fast(plan: Plan) -> bool:
    return plan.streams[0].period_s < 1


def _without_margins(claim: Claim) -> Claim:
    return replace(claim, from_s=claim.from_s + _MARGIN_S, until_s=claim.until_s - _MARGIN_S)


def find_different_periods(pair: str, row: str, reference: str) -> Iterator[Claim]:
    """Yield the model's side of each long difference in a stream of one datagram per second."""
    periods: list[Claim] = []
    for at_s, (copies, observed) in enumerate(zip(row, reference, strict=True)):
        if copies == observed:
            continue
        last = periods[-1] if periods else None
        if last and at_s - last.until_s <= _MAX_GAP_S and set(row[last.from_s : at_s]) == {copies}:
            periods[-1] = replace(last, until_s=at_s + 1)
        else:
            periods.append(Claim(pair=pair, from_s=at_s, until_s=at_s + 1, result=_RESULTS[copies]))
    for period in periods:
        # A shorter period has the same result in the reference if its differences are at its ends.
        claim = _without_margins(period)
        window = slice(claim.from_s, claim.until_s)
        if period.until_s - period.from_s > TOLERANCE_S and row[window] != reference[window]:
            yield claim


def _contradicted_result(row: str, reference: str) -> str:
    """Return a result that only the model's fast stream meets, or an empty string if the streams agree."""
    loss, observed = row.count("0") / len(row), reference.count("0") / len(reference)
    middle = (loss + observed) / 2
    if abs(loss - observed) > _LOSS_TOLERANCE + _SIGMAS * math.sqrt(2 * middle * (1 - middle) / len(row)):
        return f"{{loss: {{{'at_most' if loss < observed else 'at_least'}: {middle:.1%}}}}}"
    duplicates, observed = row.count("2") / len(row), reference.count("2") / len(reference)
    if min(duplicates, observed) == 0 and max(duplicates, observed) > _LOSS_TOLERANCE:
        count = "{at_least: 1}" if duplicates else "0"
        return f"{{loss: {{at_most: {loss + _LOSS_TOLERANCE:.1%}}}}}, duplicates: {count}"
    return ""
