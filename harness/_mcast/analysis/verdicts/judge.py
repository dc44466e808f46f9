"""Compute verdicts from a plan and the records of its run, without I/O, clocks or randomness.

Evaluation checks that the run lasted long enough, that the observed datagrams meet the expectation, and that
neither drops or delays on the test host nor the crash of an installed tool influenced the result. An
unreliable result is always inconclusive and never a pass.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import assert_never

from _mcast.plan.types.model import (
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
    ExpectTables,
    Plan,
)
from ..explanation import Explanation
from ..observations.history import History
from ..observations.model import Record, TableUpdate
from . import phrases
from .bond_limits import describe_bond_limit
from .connections import evaluate_connections
from .crashes import describe_crashes
from .delivery import evaluate_delivery, evaluate_matrix, with_duplicates
from .finding import Finding
from .host_load import (
    describe_aborts,
    describe_queue_overflow,
    describe_token_timeout,
    end_time_s,
    longest_delay_s,
    losses,
    relax_timing,
    scheduling_delay,
)
from .load import evaluate_load
from .model import OffendingDatagram, Status, Verdict
from .pairs import Violation
from .queries import evaluate_queries
from .reports import evaluate_report
from .silence import evaluate_silence
from .stalls import describe_cluster_stall
from .switch_tables import evaluate_tables, evaluated_protocols
from .timing import evaluate_recovery, evaluate_stop
lazy from .assumptions import Selector
lazy from .causes import combine_causes, explain_rejection, explain_violation
lazy from .cluster_periods import evaluate_cluster_expectation
lazy from .discovery import evaluate_discovery
lazy from .filters.changed_fragments import describe_fragment_limit
lazy from .latency import with_timing
lazy from .programs import evaluate_program

_SAME_S = 1e-9


def judge(
    plan: Plan, records: Iterable[Record], expectations: Sequence[Expectation] | None = None
) -> tuple[Verdict, ...]:
    """Evaluate expectations in order. By default, evaluate all expectations of the plan."""
    return judge_history(History(records, plan), plan.expectations if expectations is None else expectations)


def judge_history(history: History, expectations: Sequence[Expectation]) -> tuple[Verdict, ...]:
    """Evaluate expectations in order against an existing ``History``."""
    verdicts = tuple(judge_expectation(history, expectation) for expectation in expectations)
    selector = Selector(history)
    return tuple(selector.with_assumptions(verdict) for verdict in verdicts)


def overall(verdicts: Iterable[Verdict]) -> Status:
    """Combine verdicts into one status.

    Return FAILED if any verdict failed, INCONCLUSIVE if any is inconclusive or there are none, and PASSED
    otherwise.
    """
    found = {verdict.status for verdict in verdicts}
    if Status.FAILED in found:
        return Status.FAILED
    return Status.PASSED if found == {Status.PASSED} else Status.INCONCLUSIVE


def judge_expectation(history: History, expectation: Expectation) -> Verdict:
    """Evaluate and explain one expectation, without the assumptions on which the verdict depends."""
    finding = evaluate_expectation(history, expectation)
    if too_short := _too_short(history, expectation):
        return Verdict(
            expectation=expectation, status=Status.INCONCLUSIVE, expected=finding.expected, got=too_short
        )
    if finding.status is Status.PASSED and (limit := describe_bond_limit(history, expectation)):
        finding = replace(finding, status=Status.INCONCLUSIVE, got=f"{finding.got}, but {limit}")
    if history.plan.has_filters and (limit := describe_fragment_limit(history, expectation)):
        finding = replace(finding, status=Status.INCONCLUSIVE, got=f"{finding.got}, but {limit}")
    status, machine = finding.status, ""
    aborts = describe_aborts(history.impaired_until(end_time_s(expectation)))
    crashes = "" if status is Status.FAILED else describe_crashes(history, end_time_s(expectation))
    if doubt := crashes or aborts or finding.doubt or _host_interference(history, expectation, finding):
        status, machine = Status.INCONCLUSIVE, f"{doubt}, so the result is inconclusive"
    first, cause = finding.first, finding.cause
    explanation: Explanation | None = None
    if finding.rejected is not None:
        cause = f"{explain_rejection(history, finding.rejected)} {cause}".lstrip()
    if first is not None:
        explanation = explain_violation(history, first)
        cause = combine_causes(explanation, cause)
    elif isinstance(expectation, ExpectTables) and finding.status is not Status.PASSED:
        cause = _cause_of_tables(history, expectation)
    return Verdict(
        expectation=expectation,
        status=status,
        expected=finding.expected,
        got=finding.got,
        matrix=finding.matrix,
        first_wrong=None if first is None else _wrong(first),
        explanation=explanation,
        cause=cause,
        conclusion=finding.conclusion if status is Status.FAILED else "",
        machine=machine,
        notes=finding.notes if status is Status.PASSED else (),
        fencing=finding.fencing,
        longest_pause_s=finding.longest_pause_s,
        activity=finding.activity,
    )


def evaluate_expectation(  # noqa: C901, PLR0911, PLR0912  one return per kind of expectation
    history: History, expectation: Expectation, slack_s: float = 0.0
) -> Finding:
    """Compare the records with one expectation, without examining whether the run is reliable."""
    match expectation:
        case ExpectDelivery():
            return _with_further_bounds(evaluate_delivery(history, expectation), history, expectation)
        case ExpectMatrix():
            return _with_further_bounds(evaluate_matrix(history, expectation), history, expectation)
        case ExpectStop():
            return evaluate_stop(history, expectation)
        case ExpectHeal():
            return evaluate_recovery(history, expectation)
        case ExpectSilence():
            return evaluate_silence(history, expectation)
        case ExpectLoad():
            return evaluate_load(history, expectation)
        case ExpectTables():
            return evaluate_tables(history, expectation, slack_s)
        case ExpectQueries():
            return evaluate_queries(history, expectation, slack_s)
        case ExpectReport():
            return evaluate_report(history, expectation, slack_s)
        case ExpectCluster():
            return evaluate_cluster_expectation(history, expectation, slack_s)
        case ExpectConnections():
            return evaluate_connections(history, expectation)
        case ExpectProgram():
            return evaluate_program(history, expectation, slack_s)
        case ExpectFound():
            return evaluate_discovery(history, expectation, slack_s)
        case _:
            assert_never(expectation)


def _with_further_bounds(
    finding: Finding, history: History, expectation: ExpectDelivery | ExpectMatrix
) -> Finding:
    finding = with_duplicates(finding, history, expectation)
    if not expectation.checks_timing:
        return finding
    return with_timing(finding, history, expectation)


def _too_short(history: History, expectation: Expectation) -> str:
    """Return a message if the run ended before the last time that the expectation examines.

    Otherwise, return an empty string.
    """
    needed_s = end_time_s(expectation)
    if history.complete or needed_s <= history.known_until_s + _SAME_S:
        return ""
    ended = history.ended
    how = "the records are incomplete" if ended is None else ended.status
    why = f": {ended.detail}" if ended is not None and ended.detail else ""
    ended_at = phrases.format_time(history.last_at_s)
    needed = phrases.format_time(needed_s)
    return f"the run ended at {ended_at} ({how}{why}), but the expectation needs data up to {needed}"


def _host_interference(history: History, expectation: Expectation, finding: Finding) -> str:
    """Describe packet drops or delays on the test host that could have caused an evaluation result.

    Return an empty string if there were no such drops or delays.
    """
    until_s = end_time_s(expectation)
    match finding.status:
        case Status.PASSED:
            return losses(history, until_s, finding.receivers) if finding.rests_on_absence else ""
        case Status.FAILED:
            return describe_cluster_stall(history, until_s) or _load_behind_failure(
                history, expectation, finding
            )
        case Status.INCONCLUSIVE:
            return ""
        case _:
            assert_never(finding.status)


def _load_behind_failure(history: History, expectation: Expectation, finding: Finding) -> str:
    until_s = end_time_s(expectation)
    receivers = None if isinstance(expectation, ExpectTables) else finding.receivers
    if finding.only_lost and (lost := losses(history, until_s, receivers)):
        return lost
    slack_s = longest_delay_s(history, until_s)
    if not slack_s:
        return ""
    if evaluate_expectation(history, relax_timing(expectation, slack_s), slack_s).status is not Status.FAILED:
        return scheduling_delay(slack_s)
    if not finding.only_lost:
        return ""
    return describe_queue_overflow(history, slack_s) or describe_token_timeout(history, expectation, slack_s)


def _wrong(first: Violation) -> OffendingDatagram:
    return OffendingDatagram(
        sender=first.pair.sender, receiver=first.pair.receiver, at_s=first.at_s, what=first.what
    )


def _cause_of_tables(history: History, expectation: ExpectTables) -> str:
    change = history.switches.last_change(
        expectation.switch, expectation.at_s, evaluated_protocols(expectation)
    )
    if isinstance(change, TableUpdate):
        change = replace(change, port=history.plan.port_label(change.switch, change.port))
    return "" if change is None else phrases.change(change)
