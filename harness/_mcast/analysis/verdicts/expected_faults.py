"""State the cause of the symptom that a passing fault variant expects.

Each expected symptom is replaced with the expectation that a healthy network would meet. The run fails that
expectation, and the failure is explained like any other.
"""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.plan.symptoms import has_minimum
from _mcast.plan.types.model import (
    UNBOUNDED,
    Audience,
    DelayBounds,
    Expectation,
    ExpectCluster,
    ExpectConnections,
    ExpectDelivery,
    ExpectFound,
    ExpectHeal,
    ExpectLoad,
    ExpectMatrix,
    ExpectProgram,
    ExpectQueries,
    ExpectReport,
    ExpectSilence,
    ExpectStop,
)
from _mcast.plan.types.programs import ProgramCheck
from ..observations.history import History
from .judge import judge_expectation
from .model import Verdict
lazy from .clusters import expected_cluster

NO_SYMPTOM = "Unknown, because no expectation of this variant describes a symptom that can be traced."


def explain_expected_fault(history: History) -> str:
    """Return the cause of the last expected symptom that has one.

    The expectations of a variant follow those that it shares with its fix, so the last is the most specific.
    """
    weaker = ""
    for expectation in _healthy_expectations(history):
        verdict = judge_expectation(history, expectation)
        if verdict.cause and _shows_fault(history, verdict):
            return verdict.cause
        weaker = weaker or verdict.cause
    return weaker or NO_SYMPTOM


def expects_loss(history: History, expectation: Expectation) -> bool:
    """Return whether an expectation states a loss, or a symptom of one."""
    return next(_without_loss(history, expectation), None) is not None


def _shows_fault(history: History, verdict: Verdict) -> bool:
    """Return False for an unexplained loss, and for a loss at a host that has not asked for the stream."""
    found = verdict.explanation
    if found is None or found.delivered:
        return True
    streams = [stream for stream in history.plan.streams if stream.name == found.stream]
    is_wanted = any(
        history.members.is_member(stream.number, found.receiver, found.at_s) for stream in streams
    )
    return not found.passes and (is_wanted or not streams)


def _healthy_expectations(history: History) -> Iterator[Expectation]:
    """Yield the opposites of the expected losses, and then those of the less definite symptoms."""
    expectations = history.plan.expectations[::-1]
    for expectation in expectations:
        yield from _without_loss(history, expectation)
    for expectation in expectations:
        yield from _without_other_symptoms(expectation)


def _without_loss(history: History, expected: Expectation) -> Iterator[Expectation]:
    match expected:
        case ExpectDelivery(loss_at_least=0) | ExpectSilence(at_least_s=0):
            return
        case ExpectSilence():
            # Only the expected gap must exceed the limit, and not the shorter gaps before it.
            yield replace(expected, at_least_s=0.0, at_most_s=expected.at_least_s - history.guard_s)
        case ExpectDelivery() | ExpectStop() | ExpectMatrix():
            subject = expected.subject
            if subject.audience is not Audience.NON_MEMBERS:
                yield ExpectDelivery(where=expected.where, subject=subject, loss_at_least=0, loss_at_most=0)
        case ExpectCluster():
            yield from _healthy_cluster(history, expected)
        case ExpectReport():
            yield from _healthy_report(expected)
        case ExpectConnections(must_fail=True):
            yield replace(expected, must_fail=False)
        case ExpectFound(others=()):
            yield replace(expected, others=history.plan.tool(expected.tool).hosts)


def _without_other_symptoms(expected: Expectation) -> Iterator[Expectation]:
    if isinstance(expected, ExpectDelivery | ExpectMatrix):
        yield from _without_lateness(expected)
    match expected:
        case ExpectLoad() if expected.share_at_least:
            yield replace(expected, share_at_least=0, share_at_most=0)
        case ExpectDelivery() | ExpectMatrix() if has_minimum(expected.duplicates):
            yield replace(expected, duplicates=(0, 0))
        case ExpectDelivery() if expected.subject.audience in {Audience.NAMED, Audience.NON_MEMBERS}:
            yield ExpectLoad(
                where=expected.where, subject=expected.subject, share_at_least=0, share_at_most=0
            )
        case ExpectHeal():
            yield replace(expected, by_s=expected.since_s)
        case ExpectQueries(count=(0, 0)):
            yield replace(expected, count=(1, UNBOUNDED))
        case ExpectProgram(check=ProgramCheck.NEVER_PRINTS):
            yield replace(expected, check=ProgramCheck.PRINTS)
        case ExpectProgram(check=ProgramCheck.PRINTS):
            yield replace(expected, check=ProgramCheck.NEVER_PRINTS)
        case ExpectProgram(check=ProgramCheck.EXITS) if expected.status:
            yield replace(expected, status=0)


def _without_lateness(expected: ExpectDelivery | ExpectMatrix) -> Iterator[Expectation]:
    if (latency := expected.latency) is not None and latency.at_least_s:
        yield replace(expected, latency=DelayBounds(at_most_s=latency.at_least_s / 2))
    if (jitter := expected.jitter) is not None and jitter.at_least_s:
        yield replace(expected, jitter=DelayBounds(at_most_s=jitter.at_least_s / 2))
    if has_minimum(expected.reordered):
        yield replace(expected, reordered=(0, 0))


def _healthy_report(expected: ExpectReport) -> Iterator[ExpectReport]:
    is_late = expected.first is not None and expected.first[0] > 1
    if has_minimum(expected.loss) or is_late or expected.last_s or expected.status:
        yield replace(expected, loss=(0.0, 0.0), status=0 if expected.status else None)
    if has_minimum(expected.duplicates):
        yield replace(expected, duplicates=(0, 0))


def _healthy_cluster(history: History, expected: ExpectCluster) -> Iterator[ExpectCluster]:
    """Yield an expectation for each symptom, starting with the most direct effect of a fault."""
    hosts = expected_cluster(history, expected).hosts
    running = tuple(node for node in hosts if history.clusters.is_running(node, expected.at_s))
    plain = ExpectCluster(
        where=expected.where, tool=expected.tool, at_s=expected.at_s, since_s=expected.since_s
    )
    rings = [history.clusters.members(expected.tool, node, expected.at_s) for node in expected.quorate or ()]
    if len(set(map(frozenset, rings))) > 1:  # a split brain
        yield replace(plain, quorate=max(rings, key=len))
    if expected.whole is False or expected.members:
        yield replace(plain, whole=True)
    if expected.fenced:
        yield replace(plain, fenced=())
    if expected.quorate is not None and set(running) - set(expected.quorate):
        yield replace(plain, quorate=running)
    if expected.longest_pause_s is not None and (least_s := expected.longest_pause_s[0]):
        yield replace(plain, longest_pause_s=(0.0, least_s))
    if has_minimum(expected.new_rings):
        yield replace(plain, new_rings=(0, 0))
    if expected.link_down:
        yield replace(plain, links_up=True)
    if expected.device_votes is False:
        yield replace(plain, device_votes=True)
