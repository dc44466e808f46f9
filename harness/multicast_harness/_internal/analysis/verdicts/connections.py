"""Evaluation of the expectation that the connections of a traffic entry work at a given time."""

from __future__ import annotations

from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.analysis.verdicts import phrases
from multicast_harness._internal.analysis.verdicts.finding import Finding
from multicast_harness._internal.analysis.verdicts.model import Status
from multicast_harness._internal.plan.types.connections import PlanConnections
from multicast_harness._internal.plan.types.model import ExpectConnections


def evaluate_connections(history: History, expectation: ExpectConnections) -> Finding:
    """Check that no pair failed in the probe, apart from the excepted pairs."""
    entry = next((entry for entry in history.plan.connections if entry.name == expectation.name), None)
    time = phrases.format_time(expectation.at_s)
    at = f"{expectation.name} at {time}"
    pairs = [pair for pair in (entry.pairs if entry else ()) if pair not in expectation.excepted]
    expected = f"{at}: {phrases.count(len(pairs), 'pair')} can connect"
    failed = history.connections.failed(expectation.name, expectation.at_s)
    if entry is None or failed is None:
        return Finding(status=Status.INCONCLUSIVE, expected=expected, got=f"{at}: the run has no such probe")
    unreached: dict[str, list[str]] = {}
    for sender, receiver in pairs:
        if (sender, receiver) in failed:
            unreached.setdefault(sender, []).append(receiver)
    if not unreached:
        return Finding(status=Status.PASSED, expected=expected, got=f"{at}: as expected")
    problems = [f"{sender} cannot reach {phrases.listed(names)}" for sender, names in unreached.items()]
    return Finding(
        status=Status.FAILED,
        expected=expected,
        got=f"{at}: {'; '.join(problems)}",
        conclusion=f'The connections of "{entry.name}" ({entry.service}) fail at {time}: {problems[0]}.',
        cause=_cause(history, entry, unreached, expectation.at_s),
        only_lost=True,
        receivers=frozenset(node for node, _ in entry.addresses),
    )


def _cause(history: History, entry: PlanConnections, unreached: dict[str, list[str]], at_s: float) -> str:
    """Explain the first failed connection that the network drops, once a step has reconfigured it."""
    if not history.plan.configure_steps_until(at_s):
        return ""
    from multicast_harness._internal.analysis.explanation.connections import explain_connection  # noqa: PLC0415  only for failures

    for sender, receivers in unreached.items():
        if cause := explain_connection(history, entry, (sender, receivers[0]), at_s):
            return cause
    return ""
