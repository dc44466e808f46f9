"""Evaluation of how much multicast traffic reaches hosts that have not joined the group."""

from _mcast.algorithms import group_by
from _mcast.plan.types.model import ExpectLoad
from ..observations.history import History
from . import phrases
from .delivery import arrived, lost
from .finding import Finding, compose, describe_unevaluated_hosts, finding_without_data
from .pairs import Violation, select

_ROUNDING = 1e-9


def evaluate_load(history: History, expectation: ExpectLoad) -> Finding:
    """Check that every host's share of unwanted traffic is within the expected bounds.

    The share is the fraction of the datagrams sent by other hosts, while this host was not a member, that
    reached its interface.
    """
    least, most = expectation.share_at_least, expectation.share_at_most
    subject = expectation.subject
    expected = (
        f"{phrases.bounds(least, most)} of the datagrams reach each host that has not joined their group "
        f"{phrases.window(subject.from_s, subject.until_s)}"
    )
    selection = select(history, subject, unasked=True)
    if nothing := finding_without_data(selection, subject, expected, demands=False):
        return nothing
    hosts = group_by(selection.pairs, lambda pair: pair.receiver)
    violations: list[Violation] = []
    shares: dict[str, tuple[float, int, int]] = {}
    for host, pairs in hosts.items():
        judged = sum(pair.judged for pair in pairs)
        reached = judged - sum(pair.missing() for pair in pairs)
        shares[host] = (reached / judged, reached, judged)
        if reached / judged > most + _ROUNDING:
            violations += [arrived(pair) for pair in pairs if pair.first_received() is not None]
        elif reached / judged < least - _ROUNDING:
            violations += [lost(pair) for pair in pairs if pair.first_missing() is not None]
    return compose(
        selection,
        violations,
        expected=expected,
        got=_got(shares, most, violations),
        rests_on_absence=most < 1,
        unjudged=describe_unevaluated_hosts(selection, subject, demands=False),
    )


def _got(shares: dict[str, tuple[float, int, int]], most: float, violations: list[Violation]) -> str:
    wrong = dict.fromkeys(violation.pair.receiver for violation in violations)
    lowest = bool(violations) and not violations[0].arrived
    if not violations:
        lowest = most >= 1
    pick = min if lowest else max
    worst = pick(wrong or shares, key=lambda host: shares[host][0])
    value, reached, judged = shares[worst]
    received = f"received {reached} of {phrases.count(judged, 'datagram')} ({phrases.share(value)})"
    if not wrong:
        return f"the worst host, {worst}, {received}"
    total = phrases.count(len(shares), "host")
    return f"the share is outside this range on {len(wrong)} of {total}; the worst host, {worst}, {received}"
