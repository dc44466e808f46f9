"""Evaluation of the parts of a cluster expectation that concern delivery pauses, fencing and links."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import combinations, islice

from _mcast.plan.types.model import UNBOUNDED, ExpectCluster
from _mcast.plan.workloads.corosync import PlanCorosync
from ..observations.history import History
from ..observations.schedule import first_due
from . import phrases
from .availability import Availability
from .clusters import describe_power_steps, evaluate_cluster, expected_cluster, is_dropped, with_failing_path
from .delivery import LOST
from .fencing import ClusterAssessment, assess_cluster, describe_conflict, describe_pause, severity
from .finding import Finding
from .model import FencingState, NodeFencing, Status
from .pairs import Pair, Violation
from .phrases import format_length
from .redundancy import (
    describe_down_links,
    down_links,
    has_link_records,
    running_nodes,
    uses_links,
    without_device_vote,
)
lazy from ..explanation import outage_reasons
lazy from ..explanation.quorum import explain_device_vote
lazy from ..explanation.trace import explain_down_link, explain_link_failure
lazy from .filters.tokens import explain_own_token

STALL_S = 30.0
"""The minimum delivery pause for a ring to count as stalled even though its membership is unchanged."""
_MAX_PAIRS = 48
_MAX_QUEUES = 8
DERIVED = "derived from documented timers"


@dataclass(frozen=True, slots=True, kw_only=True)
class Check:
    """The result of one part of a cluster expectation.

    ``problem`` is a verb phrase whose subject is the cluster, such as "stalls for 40 s". If ``is_excess`` is
    true, the outage is worse than expected, and ``node``, ``from_s`` and ``until_s`` specify where and when
    it occurred. ``cause`` explains any other failure.
    """

    status: Status
    expected: str = ""
    got: str = ""
    problem: str = ""
    note: str = ""
    is_excess: bool = False
    node: str = ""
    from_s: float = 0.0
    until_s: float = 0.0
    cause: str = ""
    rests_on_absence: bool = False
    fencing: tuple[NodeFencing, ...] = ()
    longest_pause_s: float | None = None


def evaluate_with_outages(history: History, expectation: ExpectCluster, slack_s: float = 0.0) -> Finding:
    """Evaluate all parts of a cluster expectation: membership, quorum, pauses, fencing and links."""
    cluster = expected_cluster(history, expectation)
    checks = list(_checks(history, expectation, cluster, slack_s))
    checks += _redundancy(history, expectation, cluster, slack_s)
    checks += _require_nodes(history, expectation, cluster)
    finding = _combine(history, expectation, evaluate_cluster(history, expectation, slack_s), checks)
    return _with_own_token(history, expectation, finding)


def evaluate_state(history: History, expectation: ExpectCluster, slack_s: float = 0.0) -> Finding:
    """Evaluate only the state at the expectation's time, which may be the very time of a change."""
    cluster, at_s = expected_cluster(history, expectation), expectation.at_s
    checks = list(_require_nodes(history, expectation, cluster))
    if expectation.links_up:
        checks.append(_links(history, cluster, at_s, slack_s, is_exact=True))
    elif expectation.link_down:
        checks.append(_link_down(history, cluster, at_s))
    if expectation.device_votes is not None:
        checks += _device_vote(history, cluster, at_s, is_expected=expectation.device_votes)
    finding = evaluate_cluster(history, expectation, slack_s, is_exact=True)
    return _with_own_token(history, expectation, _combine(history, expectation, finding, checks))


def _require_nodes(history: History, expectation: ExpectCluster, cluster: PlanCorosync) -> Iterator[Check]:
    """Yield an inconclusive result if a check of the running nodes has too few nodes to examine."""
    log, at_s = history.clusters, expectation.at_s
    running = running_nodes(history, cluster, at_s)
    if expectation.links_up and len(running) < 2:
        yield Check(status=Status.INCONCLUSIVE, got="fewer than two nodes are running, so there is no link")
    if running or any(log.is_reset(node, at_s) for node in cluster.hosts):
        return
    if expectation.whole is False or expectation.device_votes:
        yield Check(status=Status.INCONCLUSIVE, got="no node is running")
    counters = (expectation.new_rings, expectation.longest_pause_s, expectation.fenced)
    if all(counter is None for counter in counters):
        return
    starts_s = [expectation.since_s, *map(cluster.start_of, cluster.hosts)]
    for stops in log.stops.values():
        starts_s += [stop.until_s for stop in stops]
    in_window_s = [start_s for start_s in starts_s if expectation.since_s <= start_s <= at_s]
    if not any(running_nodes(history, cluster, start_s) for start_s in in_window_s):
        yield Check(status=Status.INCONCLUSIVE, got="no node runs in this time window")


def _with_own_token(history: History, expectation: ExpectCluster, finding: Finding) -> Finding:
    plan = history.plan
    if finding.status is not Status.FAILED or not (
        plan.linux_hosts or any(host.firewall for host in plan.hosts)
    ):
        return finding
    own_token = explain_own_token(history, expected_cluster(history, expectation), expectation.at_s)
    return replace(finding, cause=f"{finding.cause} {own_token}".strip())


def _combine(history: History, expectation: ExpectCluster, finding: Finding, checks: list[Check]) -> Finding:
    """Add the results of the other checks to the result for membership and quorum."""
    cluster = expected_cluster(history, expectation)
    if not checks:
        return finding
    at = f"{cluster.name} at {phrases.format_time(expectation.at_s)}: "
    expected = filter(None, (finding.expected.removeprefix(at), *(check.expected for check in checks)))
    wrong = [check for check in checks if check.status is not Status.PASSED]
    got = [] if finding.status is Status.PASSED else [finding.got.removeprefix(at)]
    got += [check.got for check in wrong or checks if check.got]
    finding = replace(
        finding,
        expected=at + "; ".join(expected),
        got=at + "; ".join(got) if got else finding.got,
        notes=tuple(at + check.note for check in checks if check.note),
        fencing=tuple(found for check in checks for found in check.fencing),
        longest_pause_s=next((c.longest_pause_s for c in checks if c.longest_pause_s is not None), None),
        rests_on_absence=finding.rests_on_absence or any(check.rests_on_absence for check in checks),
        receivers=frozenset(cluster.hosts),
    )
    failed = [check for check in wrong if check.status is Status.FAILED]
    if finding.status is Status.FAILED or not wrong:
        return finding
    if not failed:
        return replace(finding, status=Status.INCONCLUSIVE)
    excess = next((check for check in failed if check.is_excess), None)
    first = None
    if excess is not None:
        first = _cause(history, cluster, excess.node, excess.from_s + cluster.period_s + cluster.uneven_s)
    cause = ""
    if excess is not None and (first is None or not is_dropped(history, first)):
        cause = explain_link_failure(history, cluster, excess.from_s - 3 * cluster.token_s, expectation.at_s)
        cause = cause or describe_power_steps(history, cluster, expectation)
        if not cause:
            first = first or _overflow_during(history, cluster, excess)
    reasons = [cause, *(check.cause for check in failed)]
    if excess is not None:
        reasons.insert(1, _why_so_long(history, cluster, failed))
    return replace(
        finding,
        status=Status.FAILED,
        conclusion=f'The cluster "{cluster.name}" {" and ".join(check.problem for check in failed)}.',
        first=None if cause else first,
        cause=" ".join(dict.fromkeys(filter(None, reasons))),
        only_lost=all(check.is_excess or check.cause for check in failed),
    )


def _why_so_long(history: History, cluster: PlanCorosync, failed: list[Check]) -> str:
    """Explain which timers prolong an excessive outage, and why a fenced node has no quorum."""
    check = [check for check in failed if check.is_excess][-1]  # fencing matters more than a pause
    pauses = Availability(history, cluster).pauses_between(check.from_s, check.until_s)
    own = (pause for pause in pauses if pause.node == check.node)
    pause = max(own, key=lambda pause: pause.length_s, default=None)
    reasons = []
    if pause is not None and 2 * pause.length_s >= check.until_s - check.from_s:
        reasons.append(
            outage_reasons.explain_timers(history, cluster, pause.node, pause.from_s, pause.until_s)
        )
    if check.fencing:
        reasons.append(
            outage_reasons.explain_lost_quorum(history, cluster, check.node, check.from_s, check.until_s)
        )
    return " ".join(filter(None, reasons))


def _redundancy(
    history: History, expectation: ExpectCluster, cluster: PlanCorosync, slack_s: float
) -> Iterator[Check]:
    """Yield the link check, if the expectation requests it, and notes on lost redundancy.

    The notes list links that are down and nodes that lack the vote of the quorum device.
    """
    at_s = expectation.at_s
    if expectation.links_up:
        yield _links(history, cluster, at_s, slack_s)
    elif expectation.link_down:
        yield _link_down(history, cluster, at_s)
    elif has_link_records(history, cluster):
        for text in describe_down_links(down_links(history, cluster, at_s)):
            yield Check(status=Status.PASSED, note=f"kronosnet {text}")
    yield from _device_vote(history, cluster, at_s, is_expected=expectation.device_votes)


def _device_vote(
    history: History, cluster: PlanCorosync, at_s: float, *, is_expected: bool | None
) -> Iterator[Check]:
    """Check the vote of the quorum device. If nothing is expected, only note a missing vote."""
    wanted = (
        "the quorum device votes for all nodes" if is_expected else "a node lacks the quorum device's vote"
    )
    check = Check(
        status=Status.PASSED,
        expected="" if is_expected is None else wanted,
        rests_on_absence=is_expected is False,
    )
    running = history.clusters.running(cluster.hosts, at_s)
    if nodes := without_device_vote(history, cluster, at_s):
        current = history.clusters.as_configured(cluster, at_s)
        got = f"the quorum device gives no vote to {phrases.listed(nodes)}"
        cause = explain_device_vote(history, current, nodes[0], at_s)
        check = replace(check, note=f"{got}. {cause}")
        problem = f"lacks the vote of its quorum device at {phrases.format_time(at_s)}"
        failed = replace(check, status=Status.FAILED, got=got, problem=problem, cause=cause)
        yield failed if is_expected else check
    elif is_expected is None:
        return
    elif any(history.clusters.quorum(cluster.number, node, at_s) is None for node in running):
        yield replace(check, status=Status.INCONCLUSIVE, got="not every running node has reported its votes")
    elif not _has_device(history, cluster, at_s):
        yield replace(check, status=Status.INCONCLUSIVE, got="no node has a quorum device at that time")
    elif is_expected:
        yield check
    else:
        problem = f"has the vote of its quorum device at {phrases.format_time(at_s)}"
        yield replace(check, status=Status.FAILED, got="all nodes have the vote", problem=problem)


def _has_device(history: History, cluster: PlanCorosync, at_s: float) -> bool:
    current = history.clusters.as_configured(cluster, at_s)
    return any(current.on(node).quorum.device is not None for node in cluster.hosts)


def _link_down(history: History, cluster: PlanCorosync, at_s: float) -> Check:
    """Check that at least one link is down."""
    check = Check(status=Status.PASSED, expected="a kronosnet link is down", rests_on_absence=True)
    if not has_link_records(history, cluster):
        return replace(check, status=Status.INCONCLUSIVE, got="the run has no records of the links")
    if down := down_links(history, cluster, at_s):
        return replace(check, note="; ".join(f"kronosnet {text}" for text in describe_down_links(down)))
    problem = f"has all of its kronosnet links up at {phrases.format_time(at_s)}"
    return replace(check, status=Status.FAILED, got="all kronosnet links are up", problem=problem)


def _links(
    history: History, cluster: PlanCorosync, at_s: float, slack_s: float, *, is_exact: bool = False
) -> Check:
    """Check that all links are up. A match within ``slack_s`` of the expected time also passes."""

    def are_up_within(margin_s: float) -> bool:
        changes = (
            record.at_s for record in history.tools.knet.records if abs(record.at_s - at_s) <= margin_s
        )
        times = {max(at_s - margin_s, 0.0), *changes}
        return any(not down_links(history, cluster, moment_s) for moment_s in times if moment_s >= started_s)

    started_s = max(
        (start_s for start_s in map(cluster.start_of, cluster.hosts) if start_s <= at_s), default=0.0
    )
    check = Check(status=Status.PASSED, expected="all kronosnet links are up")
    if not has_link_records(history, cluster):
        return replace(check, status=Status.INCONCLUSIVE, got="the run has no records of the links")
    if not uses_links(history, cluster, at_s):
        return replace(check, status=Status.INCONCLUSIVE, got="no node runs kronosnet at that time")
    down = down_links(history, cluster, at_s)
    if not down or (slack_s and are_up_within(slack_s)):
        return check
    got = "; ".join(f"kronosnet {text}" for text in describe_down_links(down))
    if not is_exact and are_up_within(history.guard_s):
        got = f"{got}, but a link changed too close to that time for a reliable result"
        return replace(check, status=Status.INCONCLUSIVE, got=got)
    first = {item.link: item for item in reversed(down)}
    causes = (
        explain_down_link(history, cluster, number, (item.node, item.peer), at_s)
        for number, item in sorted(first.items())
    )
    links = f"link{'s' * (len(first) > 1)} {phrases.listed(map(str, sorted(first)), most=8)}"
    problem = f"has kronosnet {links} down at {phrases.format_time(at_s)}"
    return replace(check, status=Status.FAILED, got=got, problem=problem, cause=" ".join(causes))


def _overflow_during(history: History, cluster: PlanCorosync, check: Check) -> Violation | None:
    """Return a message that a full queue may have dropped during an outage, or None if none is found.

    A congested queue overflows only now and then, so it may drop nothing at the very start of the outage.
    """
    times_s: dict[tuple[str, str], float] = {}
    for load in sorted(history.queue_loads, key=lambda load: load.from_s):
        if load.dropped and load.at_s >= check.from_s and load.from_s <= check.until_s:
            times_s.setdefault((load.sender, load.receiver), max(load.from_s, check.from_s))
    for at_s in islice(times_s.values(), _MAX_QUEUES):
        if lost := _cause(history, cluster, check.node, at_s):
            return lost
    return None


def _cause(history: History, cluster: PlanCorosync, node: str, at_s: float) -> Violation | None:
    """Return a message that the network drops at about ``at_s``, or None. Trace ``node`` first."""
    stream = next(iter(cluster.answers()), None)
    if stream is None:
        return None
    number = first_due(stream, at_s)
    hosts = history.clusters.running(cluster.hosts, stream.sent_at(number))
    pairs = sorted(combinations(hosts, 2), key=lambda pair: node not in pair)
    for sender, receiver in pairs[:_MAX_PAIRS]:
        pair = Pair(stream=stream, sender=sender, receiver=receiver, parts=(), judged=1)
        lost = with_failing_path(history, Violation(pair=pair, number=number, arrived=False, what=LOST))
        if lost is not None:
            return lost
    return None


def _checks(
    history: History, expectation: ExpectCluster, cluster: PlanCorosync, slack_s: float
) -> Iterator[Check]:
    """Yield the results of the stall check, the ``longest_pause`` check and the ``fenced`` check."""
    has_all_records = history.ended is not None  # deliveries are buffered until the run ends
    if expectation.whole and expectation.longest_pause_s is None and has_all_records:
        yield from _stall(history, expectation, cluster, slack_s)
    conflict = describe_conflict(history, cluster, expectation.at_s)
    if conflict and expectation.fenced is None and cluster.installed_fencing is not None:
        yield Check(status=Status.INCONCLUSIVE, got=conflict)  # as in a lab, in which SBD does not start
    if expectation.longest_pause_s is None and expectation.fenced is None:
        return
    found = assess_cluster(
        history, cluster, since_s=expectation.since_s, until_s=expectation.at_s, slack_s=slack_s
    )
    checks = []
    if expectation.longest_pause_s is not None:
        checks.append(_pause(found, *expectation.longest_pause_s, slack_s))
    if expectation.fenced is not None:
        checks = [replace(check, note="") for check in checks]  # the fencing note replaces this note
        checks.append(_fencing(found, expectation.fenced))
    for check in checks:
        if has_all_records:
            yield check
        else:
            yield Check(status=Status.INCONCLUSIVE, expected=check.expected, got="the records are incomplete")


def _stall(
    history: History, expectation: ExpectCluster, cluster: PlanCorosync, slack_s: float
) -> Iterator[Check]:
    """Report a long delivery pause in a ring that is expected to contain all running nodes.

    The result is a failure if the ring stalls and the cluster has a fencing policy. Otherwise, it is only a
    note.
    """
    at_s = expectation.at_s
    observed = Availability(history, cluster)
    pauses = [
        replace(pause, until_s=at_s, is_open=False) if pause.until_s > at_s else pause
        for pause in observed.pauses_between(0.0, at_s)
    ]
    is_window = expectation.new_rings is not None or expectation.since_s > 0 or expectation.throughout
    since_s = expectation.since_s + observed.regular_s if is_window else at_s
    current = [pause for pause in pauses if pause.until_s >= min(since_s, observed.end_s)]
    worst = max(current, key=lambda pause: pause.length_s, default=None)
    if cluster.fencing is not None and worst is not None and worst.length_s >= STALL_S + slack_s:
        yield Check(
            status=Status.FAILED,
            got=describe_pause(worst),
            problem=f"stalls for {format_length(worst.length_s)}",
            is_excess=True,
            node=worst.node,
            from_s=worst.from_s,
            until_s=worst.until_s,
            longest_pause_s=worst.length_s,
        )
        return
    notable = [pause for pause in current if pause.length_s > max(cluster.token_s, 2 * observed.regular_s)]
    notable += [pause for pause in pauses if pause.length_s >= STALL_S]
    if notable and expectation.fenced is None:
        worst = max(notable, key=lambda pause: pause.length_s)
        note = f'the ring is whole, but {describe_pause(worst)}; use "longest_pause" to set a limit'
        yield Check(status=Status.PASSED, note=note, longest_pause_s=worst.length_s)


def _pause(found: ClusterAssessment, least_s: float, most_s: float, slack_s: float) -> Check:
    limits = [f"at least {least_s:g} s"] if least_s else []
    limits += [f"at most {most_s:g} s"] if most_s < UNBOUNDED else []
    longest = found.longest_pause
    length_s = 0.0 if longest is None else longest.length_s
    check = Check(
        status=Status.PASSED,
        expected=f"the longest delivery pause is {' and '.join(limits)}",
        got=describe_pause(longest),
        rests_on_absence=least_s > 0,
        longest_pause_s=length_s,
    )
    if longest is not None and length_s > most_s + slack_s:
        problem = f"stalls for {format_length(length_s)}"
        return replace(
            check,
            status=Status.FAILED,
            problem=problem,
            is_excess=True,
            node=longest.node,
            from_s=longest.from_s,
            until_s=longest.until_s,
        )
    is_short = length_s < least_s - slack_s
    unfinished = next((pause for pause in found.pauses if pause.is_open), None)
    if unfinished is not None and (is_short or most_s < UNBOUNDED):
        got = f"{describe_pause(unfinished)}, so the length of the pause is unknown; use a longer duration"
        return replace(check, status=Status.INCONCLUSIVE, got=got)
    if is_short:
        return replace(check, status=Status.FAILED, problem=f"never stalls for {least_s:g} s")
    return replace(check, note=check.got if longest is not None else "")


def _fencing(found: ClusterAssessment, expected: tuple[str, ...]) -> Check:
    def in_state(*states: FencingState) -> list[NodeFencing]:
        return [item for item in found.nodes if item.state in states]

    if found.conflict:
        return Check(
            status=Status.INCONCLUSIVE, expected=_fenced(expected), got=found.conflict, fencing=found.nodes
        )
    excess = [item for item in in_state(FencingState.FENCED) if item.node not in expected]
    racing = in_state(FencingState.RACE)
    spared = [item for item in in_state(FencingState.SAFE) if item.node in expected]
    uncertain = in_state(FencingState.UNDECIDED, FencingState.POSSIBLE, FencingState.RACE)
    status, problem, shown = Status.PASSED, "", list(found.nodes)
    if excess:
        status, problem, shown = Status.FAILED, f"fences {phrases.listed(found.fenced)}", excess
    elif racing and not any(item.node in expected for item in racing):
        excess = racing
        names = phrases.listed(item.node for item in racing)
        status, problem, shown = Status.FAILED, f"has a fencing race between {names}", racing
    elif spared:
        names = phrases.listed(item.node for item in spared)
        status, problem, shown = Status.FAILED, f"does not fence {names}", spared
    elif uncertain:
        status, shown = Status.INCONCLUSIVE, uncertain
    worst = max(shown, key=severity)
    outcome = _fenced(found.fenced)
    if status is Status.INCONCLUSIVE or excess is racing:
        outcome = f"{phrases.listed(item.node for item in shown)} may be fenced"
    got = f"{outcome}: {worst.text} ({'observed in the lab' if found.is_observed else DERIVED})"
    return Check(
        status=status,
        expected=_fenced(expected),
        got=got,
        problem=problem,
        note=got if status is Status.PASSED else "",
        is_excess=bool(excess),
        node=worst.node,
        from_s=worst.from_s or 0.0,
        until_s=(worst.from_s or 0.0) + worst.outage_s,
        rests_on_absence=bool(expected),
        fencing=found.nodes,
    )


def _fenced(nodes: tuple[str, ...]) -> str:
    return f"{phrases.listed(nodes, most=9) or 'no node'} {'are' if len(nodes) > 1 else 'is'} fenced"
