"""Preliminary results of evaluating an expectation, before the validity of the run is considered.

Each kind of expectation produces a ``Finding``. ``judge`` then accounts for drops and delays on the test host
and turns the finding into a verdict.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from _mcast.plan.types.model import Audience, Subject
from . import phrases
from .conclusions import delivery_conclusion
from .model import Matrix, NodeFencing, Reception, Status
from .pairs import Selection, SilentSender, Violation

_AUDIENCES = {
    Audience.MEMBERS: "the group has no members other than the sender",
    Audience.NON_MEMBERS: "no host outside the group is monitored",
    Audience.ROUTER_PORTS: "no router is monitored",
    Audience.NAMED: "none of the named hosts can be monitored",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class Finding:
    """The preliminary result of evaluating one expectation.

    ``rests_on_absence`` means that the expectation passed because something was not delivered. ``only_lost``
    means that it failed solely because of missing datagrams. In both cases, drops on the test host that
    affect ``receivers`` make the result unreliable.

    ``conclusion`` states a failure in one sentence. ``cause`` is set only if the cause is known without
    tracing the datagram in ``first``.
    """

    status: Status
    expected: str
    got: str
    matrix: Matrix | None = None
    first: Violation | None = None
    rests_on_absence: bool = False
    only_lost: bool = False
    receivers: frozenset[str] = frozenset()
    conclusion: str = ""
    cause: str = ""
    notes: tuple[str, ...] = ()
    fencing: tuple[NodeFencing, ...] = ()
    longest_pause_s: float | None = None
    activity: tuple[str, ...] = ()
    rejected: SilentSender | None = None
    """A sender whose datagrams the kernel rejected."""
    doubt: str = ""
    """The reason why the test host's own delays can have decided the status."""


def rejected_by_kernel(senders: tuple[str, ...], error: str, expected: str) -> Finding:
    """Return a failed result for senders that sent nothing because the kernel rejected their datagrams with
    ``error``.
    """
    return Finding(
        status=Status.FAILED,
        expected=expected,
        got=f"{phrases.names(senders)} sent nothing because the kernel returned an error: {error}",
        conclusion=f"No datagrams are sent by {phrases.listed(senders)}.",
        cause=f'The kernel rejects them with the error "{error}".',
    )


def finding_without_data(
    selection: Selection, subject: Subject, expected: str, *, demands: bool
) -> Finding | None:
    """Return a finding that explains why there are no datagrams to evaluate, or None if there are datagrams.

    Set ``demands`` if the expectation requires delivery. A sender whose datagrams the kernel rejected then
    counts as a failure.
    """
    silent = [source for source in selection.silent if source.error]
    if silent and demands:
        senders = tuple(dict.fromkeys(source.sender for source in silent))
        return replace(rejected_by_kernel(senders, silent[0].error, expected), rejected=silent[0])
    span = phrases.window(subject.from_s, subject.until_s)
    if not selection.due:
        got = f"no datagrams were scheduled {span}, so there is nothing to evaluate"
    elif not selection.sent:
        error = f"; the kernel returned an error: {silent[0].error}" if silent else ""
        due = phrases.count(selection.due, "datagram")
        got = f"nothing was sent {span}, although the schedule contains {due}{error}"
    elif not selection.pairs:
        got = (
            f"there is no receiver to evaluate {span}: either {_AUDIENCES[subject.audience]}, or every "
            "datagram was sent too close to a timeline step"
        )
    else:
        return None
    return Finding(status=Status.INCONCLUSIVE, expected=expected, got=got)


def describe_unevaluated_hosts(selection: Selection, subject: Subject, *, demands: bool) -> str:
    """Describe the hosts that the expectation names but that could not be evaluated.

    Return an empty string if every host was evaluated.
    """
    if demands and selection.silent:
        silent = tuple(dict.fromkeys(source.sender for source in selection.silent))
        return f"{phrases.names(silent)} sent nothing"
    if subject.audience is Audience.NAMED:
        judged = {pair.receiver for pair in selection.pairs}
        lacking = tuple(name for name in subject.names if name not in judged and subject.senders != (name,))
        if lacking:
            return f"{phrases.names(lacking)} could not be monitored"
    return ""


def compose(
    selection: Selection,
    violations: Sequence[Violation],
    *,
    expected: str,
    got: str,
    rests_on_absence: bool,
    unjudged: str = "",
) -> Finding:
    """Combine the results of all sender/receiver pairs into one finding.

    The status is failed if there are violations. Without violations, the status is inconclusive if a host
    could not be evaluated.
    """
    status = Status.PASSED
    if violations:
        status = Status.FAILED
    elif unjudged:
        status, got = Status.INCONCLUSIVE, f"{got}, but {unjudged}"
    concerned = [impairment.pair for impairment in violations] if violations else selection.pairs
    return Finding(
        status=status,
        expected=expected,
        got=got,
        conclusion=delivery_conclusion(selection, violations) if violations else "",
        matrix=matrix_of(selection, violations),
        first=min(violations, key=lambda violation: violation.at_s, default=None),
        rests_on_absence=rests_on_absence,
        only_lost=bool(violations) and not any(violation.arrived for violation in violations),
        receivers=frozenset(pair.receiver for pair in concerned),
    )


def matrix_of(selection: Selection, violations: Sequence[Violation]) -> Matrix | None:
    """Build the delivery matrix, combining all streams of each sender/receiver pair.

    Return None if there are no pairs.
    """
    if not selection.pairs:
        return None
    sums: dict[tuple[str, str], tuple[int, int]] = {}
    for pair in selection.pairs:
        key = (pair.sender, pair.receiver)
        missing, judged = sums.get(key, (0, 0))
        sums[key] = (missing + pair.missing(), judged + pair.judged)
    hearing = {receiver for _, receiver in sums}
    receivers = tuple(host for host in selection.hosts if host in hearing)
    cells = {ends: _cell(*counts) for ends, counts in sums.items()}
    wrong = {(violation.pair.sender, violation.pair.receiver) for violation in violations}
    return build_matrix(cells, receivers, wrong)


def build_matrix(
    cells: dict[tuple[str, str], Reception], receivers: tuple[str, ...], wrong: set[tuple[str, str]]
) -> Matrix:
    """Arrange the results of (sender, receiver) pairs in rows. ``receivers`` orders the columns."""
    senders = tuple(dict.fromkeys(sender for sender, _ in cells))
    return Matrix(
        senders=senders,
        receivers=receivers,
        rows=tuple(tuple(cells.get((s, r), Reception.NOT_JUDGED) for r in receivers) for s in senders),
        wrong=tuple((s, r) for s in senders for r in receivers if (s, r) in wrong),
    )


def _cell(missing: int, judged: int) -> Reception:
    if missing == 0:
        return Reception.ALL
    return Reception.NOTHING if missing == judged else Reception.SOME
