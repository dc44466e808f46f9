"""Evaluation of the statistics that a probe tool reported on each host about each peer.

The tool's final statistics are used if it printed any, and otherwise its recorded requests and replies. Loss
is relative to the number of requests sent, which can differ from the tool's output: asmping counts from the
first reply.
"""

import math
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import product

from _mcast.plan.types.model import Cast, ExpectReport, PlanStream
from _mcast.plan.types.tools import PlanTool
from _mcast.plan.workloads.probe_replies import all_reply_streams
from ..observations.cluster_startup import count_startup_messages
from ..observations.history import History
from ..observations.probe_log import PeerAnswers
from ..observations.spans import Spans, subtract
from . import phrases
from .finding import Finding, build_matrix
from .model import Matrix, Reception, Status
from .pairs import Pair, Violation
lazy from .causes import explain_duplicates

_ROUNDING = 1e-9


@dataclass(frozen=True, slots=True, kw_only=True)
class _Report:
    """One host's probe statistics for a peer, or for all senders if ``peer`` is empty.

    ``missing`` contains the sequence numbers of the lost replies.
    """

    host: str
    peer: str
    asked: int
    heard: PeerAnswers
    loss: float
    missing: Spans

    @property
    def of(self) -> str:
        """A label that names the reporting host and the peer."""
        return f"on {self.host} for {self.peer}" if self.peer else f"on {self.host}"


@dataclass(frozen=True, slots=True, kw_only=True)
class _OutOfRange:
    """A probe tool statistic that is outside the expected bounds.

    ``arrived`` is True if the violation was caused by a reply that was received, rather than by a lost reply.
    """

    report: _Report
    what: str
    arrived: bool
    is_duplicate: bool = False


def evaluate_report(history: History, expectation: ExpectReport, slack_s: float = 0.0) -> Finding:
    """Check that a probe tool's statistics are within the expected bounds for every host and peer.

    ``slack_s`` is the scheduling delay to tolerate. The counts may be off by the number of requests that are
    scheduled in that time.
    """
    tool = history.plan.tool(expectation.tool)
    expected = _expected(expectation, tool)
    reports = tuple(_reports(history, expectation))
    going_on = [host for host in expectation.hosts if history.tools.ended(tool.number, host) is None]
    if going_on:
        got = f"{tool.name} did not finish on {phrases.names(tuple(going_on))}"
        conclusion = f'The probe "{tool.name}" does not finish on {phrases.listed(going_on)}.'
        return Finding(status=Status.FAILED, expected=expected, got=got, conclusion=conclusion)
    missed = math.ceil(slack_s / _period_s(history, expectation)) + 1 if slack_s else 0
    wrong = [
        failure
        for report in reports
        for failure in _out_of_range(report, _loosened(expectation, report, slack_s, missed))
    ]
    statuses = list(_wrong_statuses(history, expectation))
    # A tool that only listens, such as mcfirst, has no replies to trace.
    has_replies = bool(tool.answers())
    traceable = [failure for failure in wrong if failure.report.peer and has_replies]
    violations = [_violation(history, expectation, tool, failure) for failure in traceable]
    if (wrong or statuses) and not has_replies:
        violations += _missed_by_listeners(history, tool, reports)
    first, cause = min(violations, key=lambda violation: violation.at_s, default=None), ""
    if first is not None and traceable and all(failure.is_duplicate for failure in traceable):
        cause = explain_duplicates(history, first.pair, traceable[0].report.heard.last_s or 0.0)
        first = None
    return Finding(
        status=Status.FAILED if wrong or statuses else Status.PASSED,
        expected=expected,
        got=_got(reports, wrong, statuses, expectation),
        conclusion=_conclusion(expectation, tool, wrong) if wrong or statuses else "",
        matrix=_matrix(reports, wrong),
        first=first,
        cause=cause,
        rests_on_absence=_rests_on_absence(expectation),
        only_lost=bool(wrong) and not any(failure.arrived for failure in wrong),
        receivers=frozenset(expectation.hosts),
    )


# --- reported statistics ------------------------------------------------------------------------------------


def _reports(history: History, expectation: ExpectReport) -> Iterator[_Report]:
    log, number = history.tools, expectation.tool
    for host in expectation.hosts:
        by_peer = log.heard(number, host, expectation.cast)
        if not expectation.peers:
            yield _Report(
                host=host, peer="", asked=0, heard=_merge_replies(by_peer.values()), loss=0.0, missing=()
            )
        for peer in expectation.peers:
            if peer == host:
                continue
            replies, requests = by_peer.get(peer, PeerAnswers()), log.requests(number, host, peer)
            asked, loss = replies.sent(requests), replies.loss(requests)
            missing = subtract(requests, replies.answers)
            if early := min(count_startup_messages(history, number, peer, host), (replies.first or 1) - 1):
                asked, missing = asked - early, subtract(missing, ((1, early + 1),))
                loss = max(0.0, 1 - replies.received / asked) if asked > 0 else loss
            yield _Report(host=host, peer=peer, asked=asked, heard=replies, loss=loss, missing=missing)


def _merge_replies(parts: Iterable[PeerAnswers]) -> PeerAnswers:
    """Merge the replies that a listener received from all senders."""
    whole = PeerAnswers()
    for part in parts:
        whole.duplicates += part.duplicates
        whole.distances |= part.distances
        whole.sizes |= part.sizes
        if part.last_s is not None:
            whole.last_s = part.last_s if whole.last_s is None else max(whole.last_s, part.last_s)
    return whole


# --- comparison with the expected bounds --------------------------------------------------------------------


def _period_s(history: History, expectation: ExpectReport) -> float:
    streams = (history.answers(expectation.tool, cast) for cast in (Cast.MULTICAST, Cast.UNICAST))
    return next((stream.period_s for stream in streams if stream is not None), 1.0)


def _loosened(expectation: ExpectReport, report: _Report, slack_s: float, missed: int) -> ExpectReport:
    """Widen the bounds of a probe expectation to allow for load on the test host.

    ``missed`` is the number of replies that the test host may have lost or delayed.
    """
    if not missed:
        return expectation
    if not report.asked and slack_s < expectation.ended_by_s / 2:
        return expectation  # the peer was silent for much longer than the scheduling delay
    loss, first, last_s = expectation.loss, expectation.first, expectation.last_s
    return replace(
        expectation,
        loss=None if loss is None else (loss[0], loss[1] + missed / max(1, report.asked)),
        first=None if first is None else (first[0], first[1] + missed),
        last_s=None if last_s is None else (last_s[0] - slack_s, last_s[1] + slack_s),
    )


def _out_of_range(report: _Report, expectation: ExpectReport) -> Iterator[_OutOfRange]:
    replies = report.heard
    if expectation.loss is not None:
        yield from _wrong_loss(report, expectation.loss)
    duplicates = replies.duplicates if replies.figures is None else replies.figures.duplicates
    if expectation.duplicates is not None and not _within(duplicates, expectation.duplicates):
        description = f"{phrases.count(duplicates, 'duplicate')}"
        is_excess = duplicates > expectation.duplicates[1]
        yield _OutOfRange(report=report, what=description, arrived=is_excess, is_duplicate=is_excess)
    elif expectation.duplicates is not None and expectation.loss is None and not replies.received:
        yield from _wrong_number(report, "duplicates", None, expectation.duplicates)
    if expectation.first is not None:
        yield from _wrong_number(report, "first reply", replies.first, expectation.first)
    if expectation.last_s is not None and not _in_time(replies.last_s, expectation.last_s):
        description = (
            "no reply arrived"
            if replies.last_s is None
            else f"the last reply arrived at {phrases.format_time(replies.last_s)}"
        )
        late = replies.last_s is not None and replies.last_s > expectation.last_s[1]
        yield _OutOfRange(report=report, what=description, arrived=late)
    if expectation.distance is not None:
        for hops in sorted(replies.distances) or (None,):
            yield from _wrong_number(report, "distance", hops, expectation.distance)
    if expectation.size is not None:
        yield from _wrong_number(report, "size", max(replies.sizes, default=None), expectation.size)


def _wrong_loss(report: _Report, bounds: tuple[float, float]) -> Iterator[_OutOfRange]:
    least, most = bounds
    if report.loss > most + _ROUNDING:
        yield _OutOfRange(report=report, what=_lost(report), arrived=False)
    elif report.loss < least - _ROUNDING:
        yield _OutOfRange(report=report, what=_lost(report), arrived=True)


def _lost(report: _Report) -> str:
    if not report.asked:
        return "the peer never replied"
    lost = report.asked - report.heard.received
    last = report.heard.last_s
    ended = (
        f", and the last reply arrived at {phrases.format_time(last)}" if last is not None and lost else ""
    )
    replies = "reply" if report.asked == 1 else "replies"
    return f"{lost} of {report.asked} {replies} lost ({phrases.share(report.loss)}){ended}"


def _wrong_number(
    report: _Report, name: str, value: int | None, bounds: tuple[int, int]
) -> Iterator[_OutOfRange]:
    if value is None:
        yield _OutOfRange(report=report, what=f"no value for {name} because nothing arrived", arrived=False)
    elif not _within(value, bounds):
        yield _OutOfRange(report=report, what=f"{name} {value}", arrived=True)


def _within(value: int, bounds: tuple[int, int]) -> bool:
    return bounds[0] <= value <= bounds[1]


def _in_time(at_s: float | None, bounds: tuple[float, float]) -> bool:
    return at_s is not None and bounds[0] - _ROUNDING <= at_s <= bounds[1] + _ROUNDING


def _wrong_statuses(history: History, expectation: ExpectReport) -> Iterator[str]:
    if expectation.status is None:
        return
    for host in expectation.hosts:
        ended = history.tools.ended(expectation.tool, host)
        if ended is not None and ended.status != expectation.status:
            yield f"exit status {ended.status} on {host}"


def _rests_on_absence(expectation: ExpectReport) -> bool:
    asks_for_loss = expectation.loss is not None and expectation.loss[0] > 0
    late_first = expectation.first is not None and expectation.first[0] > 1
    return asks_for_loss or late_first or expectation.last_s is not None


# --- evidence ---------------------------------------------------------------------------------------------


def _violation(history: History, expectation: ExpectReport, tool: PlanTool, wrong: _OutOfRange) -> Violation:
    """Return the datagram that demonstrates why a probe tool's statistics are out of bounds.

    The datagram is the multicast reply. If the unicast exchange that the reply depends on also failed, a
    datagram of that exchange is returned instead.
    """
    report = wrong.report
    number = _representative_number(report, arrived=wrong.arrived)
    stream = history.answers(tool.number, Cast.MULTICAST)
    sender, receiver = report.peer, report.host
    by_unicast = history.answers(tool.number, Cast.UNICAST)
    if by_unicast is not None and (stream is None or _unicast_fails(history, expectation, report, number)):
        stream, sender, receiver = by_unicast, report.host, report.peer
    if stream is None:
        raise ValueError(f"{tool.name} sends no requests, so it has no per-peer statistics to evaluate")
    pair = Pair(stream=stream, sender=sender, receiver=receiver, parts=(), judged=report.asked)
    return Violation(pair=pair, number=_due(stream, number), arrived=wrong.arrived, what=wrong.what)


def _missed_by_listeners(history: History, tool: PlanTool, reports: Sequence[_Report]) -> Iterator[Violation]:
    """Yield a datagram of each sender for which a tool that only listens has waited in vain."""
    deaf = [report.host for report in reports if report.heard.last_s is None]
    for host, stream in product(deaf, (*history.plan.streams, *all_reply_streams(history.plan))):
        ended = history.tools.ended(tool.number, host)
        number = stream.sequence_at(tool.stop_s if ended is None else ended.at_s) - 1
        for sender in stream.senders:
            if (
                sender != host
                and tool.listens_to(stream, sender)
                and number >= stream.sequence_at(tool.start_s)
            ):
                pair = Pair(stream=stream, sender=sender, receiver=host, parts=(), judged=1)
                yield Violation(pair=pair, number=number, arrived=False, what="lost")


def _representative_number(report: _Report, *, arrived: bool) -> int:
    """Return the sequence number of the probe reply that best illustrates a failure.

    If ``arrived`` is true, choose the first reply that was received. Otherwise, choose the first reply of the
    permanent loss. If the loss was not permanent, choose the first reply that was lost.
    """
    answers = report.heard.answers
    if arrived and answers:
        return answers[0][0]
    if not report.missing:
        return 1
    after = answers[-1][1] if answers else 1
    return next((start for start, end in report.missing if end > after), report.missing[0][0])


def _unicast_fails(history: History, expectation: ExpectReport, report: _Report, number: int) -> bool:
    """Return whether the unicast reply to a probe request was lost as well as the multicast reply.

    Such a loss suggests a fault in the request path or the return path.
    """
    if expectation.cast == Cast.UNICAST.value or not report.asked:
        return True
    replies = history.tools.heard(expectation.tool, report.host, Cast.UNICAST.value).get(report.peer)
    return replies is None or not any(first <= number < end for first, end in replies.answers)


def _due(stream: PlanStream, number: int) -> int:
    return max(0, min(number, stream.sequence_at(stream.stop_s)) - 1)


def _matrix(reports: Sequence[_Report], wrong: Sequence[_OutOfRange]) -> Matrix | None:
    """Build the sender/receiver matrix of the probe replies that were received.

    Return None for tools that only listen, because they have no specific peers.
    """
    cells = {(report.peer, report.host): _sign(report) for report in reports if report.peer}
    if not cells:
        return None
    receivers = tuple(dict.fromkeys(host for _, host in cells))
    bad = {(failure.report.peer, failure.report.host) for failure in wrong}
    return build_matrix(cells, receivers, bad)


def _sign(report: _Report) -> Reception:
    if not report.asked or not report.heard.received:
        return Reception.NOTHING
    return Reception.ALL if report.heard.received >= report.asked else Reception.SOME


# --- formatting ---------------------------------------------------------------------------------------------


def _conclusion(expectation: ExpectReport, tool: PlanTool, wrong: Sequence[_OutOfRange]) -> str:
    """State in one sentence how a probe tool's results failed an expectation.

    ``wrong`` lists the statistics that are out of range. The list is empty if only the tool's exit status is
    unexpected.
    """
    if not wrong:
        return f"The {tool.program} probe exits with an unexpected status."
    most = 1.0 if expectation.loss is None else expectation.loss[1]
    if lossy := [failure.report.host for failure in wrong if failure.report.loss > most + _ROUNDING]:
        return (
            f"The {tool.program} probe loses too many {expectation.cast} replies on {phrases.listed(lossy)}."
        )
    hosts = phrases.listed(failure.report.host for failure in wrong)
    return f"The {tool.program} probe reports results outside the expected range on {hosts}."


def _expected(expectation: ExpectReport, tool: PlanTool) -> str:
    wanted = []
    if expectation.loss is not None:
        wanted.append(f"{phrases.bounds(*expectation.loss)} of {expectation.cast} replies lost")
    for name, bounds in (
        ("duplicates", expectation.duplicates),
        ("first reply", expectation.first),
        ("distance", expectation.distance),
        ("size", expectation.size),
    ):
        if bounds is not None:
            wanted.append(f"{name} {phrases.number_bounds(*bounds)}")
    if expectation.last_s is not None:
        begin_s, end_s = expectation.last_s
        wanted.append(
            f"the last reply between {phrases.format_time(begin_s)} and {phrases.format_time(end_s)}"
        )
    if expectation.status is not None:
        wanted.append(f"exit status {expectation.status}")
    return f"{tool.program} reports {', '.join(wanted)}"


def _got(
    reports: Sequence[_Report],
    wrong: Sequence[_OutOfRange],
    statuses: Sequence[str],
    expectation: ExpectReport,
) -> str:
    total = phrases.count(len(reports), "report")
    if not wrong and not statuses:
        return f"{total}: {_summary(reports, expectation)}"
    parts = []
    if wrong:
        bad = len({(failure.report.host, failure.report.peer) for failure in wrong})
        parts.append(f"{bad} of {total} out of range; first {wrong[0].report.of}: {wrong[0].what}")
    return "; ".join((*parts, *statuses))


def _summary(reports: Sequence[_Report], expectation: ExpectReport) -> str:
    """Summarise the evaluated probe statistics, each as a range across all hosts and peers."""
    parts = []
    if expectation.loss is not None and reports:
        losses = [
            phrases.share(loss) for loss in (min(r.loss for r in reports), max(r.loss for r in reports))
        ]
        parts.append(f"lost {' to '.join(dict.fromkeys(losses))}")
    last = [report.heard.last_s for report in reports if report.heard.last_s is not None]
    if expectation.last_s is not None and last:
        times = dict.fromkeys((phrases.format_time(min(last)), phrases.format_time(max(last))))
        parts.append(f"last reply at {' to '.join(times)}")
    if expectation.status is not None:
        parts.append(f"exit status {expectation.status}")
    return ", ".join(parts) or "as expected"
