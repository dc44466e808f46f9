"""Evaluation of the number of queries that hosts received in a time window."""

from collections import Counter
from collections.abc import Sequence

from _mcast.plan.types.model import UNBOUNDED, ExpectQueries
from ..explanation.network_state import NetworkState
from ..explanation.reasons import sentences
from ..observations.history import History
from ..observations.model import Queried
from . import phrases
from .finding import Finding
from .model import Status
lazy from ..explanation.missing_queries import explain_missing_queries


def evaluate_queries(history: History, expectation: ExpectQueries, slack_s: float = 0.0) -> Finding:
    """Check that each host's query count is within bounds, with a timing tolerance of ``slack_s``.

    A query received within one millisecond (real time) of either end of the window counts as neither inside
    nor outside it.
    """
    least, most = expectation.count
    window = phrases.window(expectation.from_s, expectation.until_s)
    number = phrases.number_bounds(least, most)
    expected = f"{number} {_describe_expected(expectation)} at {phrases.names(expectation.hosts)} {window}"
    hosts = frozenset(expectation.hosts)
    if unheard := tuple(host for host in expectation.hosts if host not in history.plan.query_recording_hosts):
        got = f"this run did not record queries at {phrases.names(unheard)}"
        return Finding(status=Status.INCONCLUSIVE, expected=expected, got=got)
    wrong = [host for host in expectation.hosts if not _holds(history, expectation, host, 0.0)]
    if not wrong:
        return Finding(
            status=Status.PASSED,
            expected=expected,
            got=f"{phrases.names(expectation.hosts)} received the expected number of queries",
            rests_on_absence=most < UNBOUNDED,
            receivers=hosts,
        )
    got = "; ".join(f"{host} {_describe_received(history, expectation, host)}" for host in wrong)
    if slack_s and all(_holds(history, expectation, host, slack_s) for host in wrong):
        return Finding(status=Status.PASSED, expected=expected, got=got)
    if all(_holds(history, expectation, host, history.guard_s) for host in wrong):
        got = f"{got}; however, a query arrived too close to the edge of the window for a reliable count"
        return Finding(status=Status.INCONCLUSIVE, expected=expected, got=got)
    too_few = all(_count(history, expectation, host, 0.0) < least for host in wrong)
    amount = "Too few" if too_few else "An unexpected number of"
    return Finding(
        status=Status.FAILED,
        expected=expected,
        got=got,
        conclusion=f"{amount} {_describe_expected(expectation)} reach {phrases.listed(wrong)}.",
        cause=_cause(history, expectation, wrong),
        only_lost=too_few,
        receivers=frozenset(wrong),
    )


def _cause(history: History, expectation: ExpectQueries, hosts: Sequence[str]) -> str:
    """Explain why the hosts received no general query at all.

    Return an empty string if the expectation does not require general queries, or if no such explanation
    applies.
    """
    if expectation.group or not expectation.count[0]:
        return ""
    network = NetworkState(history, expectation.until_s)
    reasons = (
        reason
        for host in hosts
        if all(query.group for query in _received(history, expectation, host, 0.0))
        for reason in explain_missing_queries(network, host, expectation.dialect, expectation.until_s)
    )
    return sentences(network, *reasons)


def _holds(history: History, expectation: ExpectQueries, host: str, slack_s: float) -> bool:
    """Return whether a host's query count can be within bounds if each end of the time window may be off by
    ``slack_s``.
    """
    least, most = expectation.count
    fewest = _count(history, expectation, host, -slack_s)
    return fewest <= most and _count(history, expectation, host, slack_s) >= least


def _count(history: History, expectation: ExpectQueries, host: str, wider_s: float) -> int:
    return sum(_matches(query, expectation) for query in _received(history, expectation, host, wider_s))


def _received(history: History, expectation: ExpectQueries, host: str, wider_s: float) -> Sequence[Queried]:
    """Return the queries of the expected protocol that a host received in the expectation's time window.

    The window is extended by ``wider_s`` at both ends.
    """
    from_s, until_s = expectation.from_s - wider_s, expectation.until_s + wider_s
    return [
        query
        for query in history.queries.get(host, ())
        if query.protocol == expectation.dialect.value and from_s <= query.at_s < until_s
    ]


def _matches(query: Queried, expectation: ExpectQueries) -> bool:
    addresses = expectation.addresses
    return (
        query.group == str(expectation.group or "")
        and expectation.version in {None, query.version}
        and (addresses is None or query.source in map(str, addresses))
    )


def _describe_expected(expectation: ExpectQueries) -> str:
    """Describe the expected queries, for example ``IGMPv3 general queries from r1``."""
    kind = f"queries for {expectation.group}" if expectation.group else "general queries"
    version = "" if expectation.version is None else f"v{expectation.version}"
    source = f" from {expectation.source}" if expectation.source else ""
    return f"{expectation.dialect.name}{version} {kind}{source}"


def _describe_received(history: History, expectation: ExpectQueries, host: str) -> str:
    """Describe the queries that a host received, for comparison with a query expectation.

    The text counts the queries that match the expectation, and any other queries for the same group. For
    example: ``received no matching queries, plus 3 IGMPv2 queries from r2 (10.77.255.2)``.
    """
    network, group = NetworkState(history), str(expectation.group or "")
    found = [query for query in _received(history, expectation, host, 0.0) if query.group == group]
    others = Counter(_kind(query, network) for query in found if not _matches(query, expectation))
    matching = len(found) - others.total()
    received = f"received {_queries(matching, 'matching')}"
    rest = " and ".join(
        f"{_queries(number, version)} from {source}" for (version, source), number in others.items()
    )
    return f"{received}, {'plus' if matching else 'but'} {rest}" if rest else received


def _queries(number: int, kind: str) -> str:
    return f"{number or 'no'} {kind} {'query' if number == 1 else 'queries'}"


def _kind(query: Queried, network: NetworkState) -> tuple[str, str]:
    """Return the protocol version and the source of a query, formatted for display."""
    device = network.device_with(query.source)
    source = f"{device} ({query.source})" if device else query.source
    return f"{query.protocol.upper()}v{query.version}", source
