"""Evaluation of the expectation that the connections of a traffic entry work or fail at a given time."""

from dataclasses import replace

from _mcast.plan.types.model import ExpectConnections
from ..observations.history import History
from . import phrases
from .finding import Finding
from .model import Status
lazy from ..explanation.connections import explain_connection


def evaluate_connections(history: History, expectation: ExpectConnections) -> Finding:
    """Check that all evaluated pairs worked in the probe, or that all of them failed."""
    entry = next((entry for entry in history.plan.connections if entry.name == expectation.name), None)
    time = phrases.format_time(expectation.at_s)
    at = f"{expectation.name} at {time}"
    pairs = []
    if entry is not None:
        pairs = [pair for pair in entry.pairs if pair not in expectation.excepted]
    verb = "cannot" if expectation.must_fail else "can"
    expected = f"{at}: {phrases.count(len(pairs), 'pair')} {verb} connect"
    failed = history.connections.failed(expectation.name, expectation.at_s)
    if entry is None or failed is None:
        return Finding(status=Status.INCONCLUSIVE, expected=expected, got=f"{at}: the run has no such probe")
    if not pairs:
        return Finding(status=Status.INCONCLUSIVE, expected=expected, got=f"{at}: there is no pair to check")
    receivers = frozenset(node for node, _ in entry.addresses)
    wrong = [pair for pair in pairs if (pair in failed) is not expectation.must_fail]
    if not wrong:
        passed = Finding(status=Status.PASSED, expected=expected, got=f"{at}: as expected")
        if not expectation.must_fail:
            return passed
        # The note shows whether the connection fails for the intended reason.
        note = (
            f"{at}: {_describe(pairs[:1], 'cannot')[0]}. "
            f"{explain_connection(history, entry, pairs[0], expectation.at_s)}"
        )
        return replace(passed, notes=(note,), rests_on_absence=True, receivers=receivers)
    problems = _describe(wrong, "can" if expectation.must_fail else "cannot")
    outcome = "work" if expectation.must_fail else "fail"
    return Finding(
        status=Status.FAILED,
        expected=expected,
        got=f"{at}: {'; '.join(problems)}",
        conclusion=f'The connections of "{entry.name}" ({entry.service}) {outcome} at {time}: {problems[0]}.',
        cause="" if expectation.must_fail else explain_connection(history, entry, wrong[0], expectation.at_s),
        only_lost=not expectation.must_fail,
        receivers=receivers,
    )


def _describe(pairs: list[tuple[str, str]], verb: str) -> list[str]:
    """Return a clause for each sender, such as "n1 cannot reach n2 and n3"."""
    receivers: dict[str, list[str]] = {}
    for sender, receiver in pairs:
        receivers.setdefault(sender, []).append(receiver)
    return [f"{sender} {verb} reach {phrases.listed(names)}" for sender, names in receivers.items()]
