"""Evaluation of delivery expectations.

Such an expectation specifies either a loss ratio for each sender/receiver pair, or a matrix of which
receivers get each sender's datagrams. Both forms can also bound the number of duplicates.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.plan.types.model import UNBOUNDED, Audience, ExpectDelivery, ExpectMatrix
from ..observations.history import History
from ..observations.spans import intersect
from . import phrases
from .finding import Finding, compose, describe_unevaluated_hosts, finding_without_data, rejected_by_kernel
from .model import Status
from .pairs import Pair, Selection, Violation, select, since_leave
lazy from .causes import explain_duplicates

_ROUNDING = 1e-9
LOST, ARRIVED, LATE = "lost", "delivered", "late"


def evaluate_delivery(history: History, expectation: ExpectDelivery) -> Finding:
    """Check that the loss ratio of every sender/receiver pair is within the expected bounds."""
    least, most = expectation.loss_at_least, expectation.loss_at_most
    subject = expectation.subject
    expected = f"{_wanted(least, most)} {phrases.window(subject.from_s, subject.until_s)}"
    selection = select(history, subject)
    if nothing := finding_without_data(selection, subject, expected, demands=most < 1):
        return nothing
    losses = [(pair, pair.missing()) for pair in selection.pairs]
    violations = []
    for pair, missing in losses:
        loss = missing / pair.judged
        if loss > most + _ROUNDING:
            violations.append(lost(pair))
        elif loss < least - _ROUNDING:
            violations.append(arrived(pair))
    finding = compose(
        selection,
        violations,
        expected=expected,
        got=_got(least, losses, violations),
        rests_on_absence=least > 0,
        unjudged=describe_unevaluated_hosts(selection, subject, demands=most < 1),
    )
    if subject.audience is not Audience.NAMED or least <= 0:
        return finding
    return replace(finding, notes=tuple(dict.fromkeys(_flooding_after_leave(history, selection))))


def _flooding_after_leave(history: History, selection: Selection) -> Iterator[str]:
    """Yield a note for each host that counts as receiving nothing only because it has left the group."""
    for pair in selection.pairs:
        flooded = history.flow(pair.stream.number, pair.sender).flooded.get(pair.receiver, b"")
        evaluated = tuple((start, end) for _, start, end in pair.parts)
        spans = intersect(evaluated, since_leave(history, pair.stream, pair.receiver))
        if any(any(flooded[start:end]) for start, end in spans):
            yield (
                f"{pair.stream.name} still reaches the interface of {pair.receiver}, which has left the "
                'group; to check that the switches prune it, use "load"'
            )


def lost(pair: Pair) -> Violation:
    """Return a violation for the first datagram that was lost between a sender and a receiver."""
    return Violation(pair=pair, number=pair.first_missing() or 0, arrived=False, what=LOST)


def arrived(pair: Pair) -> Violation:
    """Return a violation for the first datagram that was delivered from a sender to a receiver."""
    return Violation(pair=pair, number=pair.first_received() or 0, arrived=True, what=ARRIVED)


def _wanted(least: float, most: float) -> str:
    if most <= 0:
        return "all datagrams arrive"
    if least >= 1:
        return "no datagram arrives"
    return f"every sender-receiver pair loses {phrases.bounds(least, most)} of its datagrams"


def _got(least: float, losses: Sequence[tuple[Pair, int]], violations: Sequence[Violation]) -> str:
    total = phrases.count(len(losses), "pair")
    if not violations:
        judged = sum(pair.judged for pair, _ in losses)
        missing = sum(missing for _, missing in losses)
        return (
            f"{judged - missing} of {phrases.count(judged, 'datagram')} arrived across {total}, as expected"
        )
    if least >= 1:
        last_s = max(
            violation.pair.stream.sent_at(violation.pair.last_received() or 0) for violation in violations
        )
        return (
            f"{len(violations)} of {total} received datagrams, most recently at {phrases.format_time(last_s)}"
        )
    bad = {id(violation.pair) for violation in violations}
    wrong = [(pair, missing) for pair, missing in losses if id(pair) in bad]
    sign = -1 if all(violation.arrived for violation in violations) else 1
    pair, missing = max(wrong, key=lambda entry: sign * entry[1] / entry[0].judged)
    kind = "lost datagrams" if least <= 0 else "had a loss outside this range"
    return (
        f"{len(violations)} of {total} {kind}; the worst pair, {pair.sender} -> {pair.receiver}, "
        f"lost {missing} of {pair.judged} ({phrases.share(missing / pair.judged)})"
    )


def evaluate_matrix(history: History, expectation: ExpectMatrix) -> Finding:
    """Check that all of each sender's datagrams reach the listed receivers, and that no datagram reaches
    another host.
    """
    hears = {sender: frozenset(names) for sender, names in expectation.hears}
    subject = replace(
        expectation.subject, senders=tuple(name for name in expectation.subject.senders if name in hears)
    )
    expected = f"delivery matches the expected matrix {phrases.window(subject.from_s, subject.until_s)}"
    selection = select(history, subject)
    if nothing := finding_without_data(selection, subject, expected, demands=False):
        return _fail_if_rejected(nothing, selection, hears)
    violations = []
    for pair in selection.pairs:
        missing = pair.missing()
        if pair.receiver in hears[pair.sender]:
            if missing:
                violations.append(lost(pair))
        elif missing < pair.judged:
            violations.append(arrived(pair))
    finding = compose(
        selection,
        violations,
        expected=expected,
        got=_got_matrix(selection, violations),
        rests_on_absence=any(pair.receiver not in hears[pair.sender] for pair in selection.pairs),
        unjudged=_unevaluated_cells(selection, hears)
        or describe_unevaluated_hosts(selection, subject, demands=False),
    )
    return _fail_if_rejected(finding, selection, hears)


def _fail_if_rejected(finding: Finding, selection: Selection, hears: dict[str, frozenset[str]]) -> Finding:
    """Mark the finding as failed if the kernel rejected datagrams that should have been delivered."""
    refused = [source for source in selection.silent if source.error and hears[source.sender]]
    if not refused:
        return finding
    senders = tuple(dict.fromkeys(source.sender for source in refused))
    rejected = rejected_by_kernel(senders, refused[0].error, finding.expected)
    return replace(
        finding,
        status=Status.FAILED,
        got=f"{finding.got}; {rejected.got}",
        conclusion=finding.conclusion or rejected.conclusion,
        cause=rejected.cause,
        rejected=refused[0],
        only_lost=False,
    )


def _unevaluated_cells(selection: Selection, hears: dict[str, frozenset[str]]) -> str:
    judged = {(pair.sender, pair.receiver) for pair in selection.pairs}
    lacking = tuple(
        f"{sender} -> {name}"
        for sender, names in hears.items()
        for name in sorted(names)
        if name != sender and (sender, name) not in judged
    )
    return f"these pairs could not be evaluated: {', '.join(lacking[:4])}" if lacking else ""


def _got_matrix(selection: Selection, violations: Sequence[Violation]) -> str:
    total = phrases.count(len(selection.pairs), "pair")
    if not violations:
        return f"delivery matches the matrix for {total}"
    too_much = sum(violation.arrived for violation in violations)
    parts = []
    if len(violations) > too_much:
        parts.append(f"{len(violations) - too_much} lost datagrams")
    if too_much:
        parts.append(f"{too_much} received unexpected datagrams")
    return f"delivery differs from the matrix for {len(violations)} of {total}: {', '.join(parts)}"


def with_duplicates(
    finding: Finding, history: History, expectation: ExpectDelivery | ExpectMatrix
) -> Finding:
    """Add the check of duplicates to the finding about losses, if the expectation has such a bound."""
    if expectation.duplicates is None:
        return finding
    least, most = expectation.duplicates
    finding = replace(finding, expected=f"{finding.expected}, with {_wanted_duplicates(least, most)}")
    pairs = select(history, expectation.subject).pairs
    excess = [pair for pair in pairs if pair.duplicates() > most]
    pairs = _listed_pairs(pairs, expectation) or pairs  # a pair that must receive nothing has no duplicates
    wrong = excess or [pair for pair in pairs if pair.duplicates() < least]
    if finding.status is Status.FAILED or not wrong:
        return finding
    worst = max(wrong, key=Pair.duplicates)
    cause = (
        explain_duplicates(history, worst, worst.stream.sent_at(worst.first_duplicate())) if excess else ""
    )
    amount = "too many" if excess else "too few"
    return replace(
        finding,
        status=Status.FAILED,
        got=describe_duplicates(worst),
        conclusion=f'Stream "{worst.stream.name}" has {amount} duplicate datagrams.',
        cause=cause,
        only_lost=not excess,
    )


def delivering_pairs(history: History, expectation: ExpectDelivery | ExpectMatrix) -> tuple[Pair, ...]:
    """Return the pairs of an expectation, except those that a matrix forbids to deliver anything."""
    return _listed_pairs(select(history, expectation.subject).pairs, expectation)


def _listed_pairs(pairs: tuple[Pair, ...], expectation: ExpectDelivery | ExpectMatrix) -> tuple[Pair, ...]:
    if isinstance(expectation, ExpectDelivery):
        return pairs
    listed = dict(expectation.hears)
    return tuple(pair for pair in pairs if pair.receiver in listed.get(pair.sender, ()))


def describe_duplicates(pair: Pair) -> str:
    """State how many datagrams of a pair arrived more than once, and how often."""
    text = (
        f"{pair.receiver} received {pair.duplicated()} of {phrases.count(pair.judged, 'datagram')} from "
        f"{pair.sender} more than once"
    )
    return text if pair.duplicates() == pair.duplicated() else f"{text}, with {pair.duplicates()} duplicates"


def _wanted_duplicates(least: int, most: int) -> str:
    if most == 0:
        return "no duplicates"
    if most == UNBOUNDED:
        return f"at least {phrases.count(least, 'duplicate')} per pair"
    lower = "" if least == most else f"{least} to "
    return f"{lower}{phrases.count(most, 'duplicate')} per pair"
