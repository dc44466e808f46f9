"""Evaluation of a cluster's ring membership and quorum at a given time."""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.plan.types.model import Action, ActionKind, Cast, ExpectCluster
from _mcast.plan.workloads.corosync import PlanCorosync
from ..explanation import Explanation
from ..explanation.steps import describe_interface_fault
from ..observations.history import History
from ..observations.model import ToolEnded
from ..observations.schedule import first_due
from . import phrases
from .crashes import quote_exit
from .delivery import LOST
from .finding import Finding
from .knet_recovery import describe_late_return
from .model import Status
from .pairs import Pair, Violation
lazy from ..explanation import explain
lazy from ..explanation.quorum import explain_quorum
lazy from ..explanation.trace import explain_link_failure

_STOPPED = "lost in an established ring"
_POWER_VERBS = {
    ActionKind.SHUTDOWN: "was shut down",
    ActionKind.CRASH: "crashed",
    ActionKind.BOOT: "booted",
    ActionKind.RESTART_COROSYNC: "restarted corosync",
    ActionKind.STOP_COROSYNC: "stopped corosync",
    ActionKind.START_COROSYNC: "started corosync",
    ActionKind.PAUSE: "was paused",
    ActionKind.RESUME: "resumed",
}
_MOST_PAIRS = 48
"""The maximum number of node pairs to trace in search of the cause of a cluster's failure."""


def evaluate_cluster(
    history: History, expectation: ExpectCluster, slack_s: float = 0.0, *, is_exact: bool = False
) -> Finding:
    """Check that a cluster's corosync ring membership matches the expectation.

    A match within ``slack_s`` of the expected time also passes. A match within the guard time makes a
    failure inconclusive, unless ``is_exact`` is true.
    """
    cluster = expected_cluster(history, expectation)
    at = f"{cluster.name} at {phrases.format_time(expectation.at_s)}"
    expected = f"{at}: {'; '.join(_wanted(history, expectation, cluster))}"
    wrong = tuple(_differences(history, expectation, cluster, expectation.at_s))
    got = f"{at}: {'; '.join(wrong) or 'as expected'}"
    everybody = frozenset(cluster.hosts)
    if not wrong or (slack_s and _matches_near(history, expectation, cluster, slack_s)):
        return Finding(
            status=Status.PASSED,
            expected=expected,
            got=got,
            rests_on_absence=_expects_split(expectation, cluster)
            or _expects_lost_quorum(history, expectation, cluster),
            receivers=everybody,
        )
    if not is_exact and _matches_near(history, expectation, cluster, history.guard_s):
        got = f"{got}, but the ring changed too close to that time for a reliable result"
        return Finding(status=Status.INCONCLUSIVE, expected=expected, got=got)
    losses = [] if expectation.whole is False else _relevant_losses(history, cluster, expectation.at_s)
    first = traced = None
    if losses:
        first = traced = with_failing_path(history, losses[0])
        if first is None:
            first = losses[0]
            traced = _explicable_loss(history, cluster, losses, expectation.at_s)
    cause = ""
    if expectation.whole is not False and (traced is None or _trace(history, traced).passes):
        cause = _describe_stopped_units(history, cluster, expectation.at_s)
        cause = cause or _link_failure(history, cluster, expectation)
        cause = cause or describe_power_steps(history, cluster, expectation)
        traced = None if cause else traced
    if expectation.whole is not False and (late := describe_late_return(history, cluster, expectation.at_s)):
        traced, cause = None, late
    if votes := _quorum_cause(history, expectation, cluster):
        if _is_whole(_rings(history, cluster, expectation.at_s)):  # any earlier loss is over
            first, traced, cause = None, _current_loss(history, cluster, expectation.at_s), ""
        elif traced is not None and _trace(history, traced).passes:
            traced = None
        cause = f"{cause} {votes}".lstrip()
    if failures := history.clusters.failures(cluster.number, expectation.at_s):
        if first is not None and first.at_s >= failures[0].at_s:  # the loss is a result of the exit
            first = traced = None
        cause = " ".join((*(_describe_exit(history, end) for end in failures), cause)).rstrip()
    return Finding(
        status=Status.FAILED,
        expected=expected,
        got=got,
        conclusion=_conclusion(history, expectation, cluster, first),
        first=traced,
        cause=cause,
        only_lost=not _has_excess_members(history, expectation, cluster),
        receivers=everybody,
    )


def has_state(history: History, expectation: ExpectCluster, at_s: float) -> bool:
    """Return whether the rings and the quorum match an expectation at a time, without explaining why."""
    return not any(_differences(history, expectation, expected_cluster(history, expectation), at_s))


def _conclusion(
    history: History, expectation: ExpectCluster, cluster: PlanCorosync, first: Violation | None
) -> str:
    """State how the cluster failed and, if known, when it started to lose messages."""
    state = _state(history, expectation, cluster)
    if first is None or first.what != _STOPPED:
        return f'The cluster "{cluster.name}" {state}.'
    cast, after = (
        cluster.casts[0].value if cluster.broadcast else first.pair.stream.cast.value,
        phrases.elapsed(first.at_s),
    )
    return f'The cluster "{cluster.name}" starts losing {cast} messages after {after} and {state}.'


def _state(history: History, expectation: ExpectCluster, cluster: PlanCorosync) -> str:
    """Describe the first of ring membership, quorum and ring changes that contradicts the expectation."""
    at_s, at = expectation.at_s, phrases.format_time(expectation.at_s)
    rings = _rings(history, cluster, at_s)
    is_whole = _is_whole(rings)
    has_wrong_members = any(
        set(rings.get(node, ())) != set(members) for node, members in expectation.members or ()
    )
    if has_wrong_members or expectation.whole is (not is_whole):
        if is_whole:
            return f"has all of its nodes in one ring at {at}"
        differently = has_wrong_members and _expects_split(expectation, cluster)
        return f"is split {'differently than expected ' if differently else ''}at {at}"
    quorate = _quorate(history, cluster, at_s)
    if expectation.quorate is not None and set(quorate) != set(expectation.quorate):
        only = "only " if set(quorate) < set(expectation.quorate) else ""
        return (
            f"has quorum {only}on {phrases.listed(quorate)} at {at}" if quorate else f"has no quorum at {at}"
        )
    count = len(_changes(history, cluster, expectation.since_s, at_s))
    formed = phrases.count(count, "new ring") if count else "no new ring"
    return f"forms {formed} between {phrases.format_time(expectation.since_s)} and {at}"


def _rings(history: History, cluster: PlanCorosync, at_s: float) -> dict[str, tuple[str, ...]]:
    """Return the ring members that each node sees, except for the nodes that the timeline has stopped."""
    log = history.clusters
    nodes = (node for node in cluster.hosts if log.is_running(node, at_s) or log.is_reset(node, at_s))
    return {node: log.members(cluster.number, node, at_s) for node in nodes}


def _is_whole(rings: dict[str, tuple[str, ...]]) -> bool:
    """Return whether the running nodes form one ring that contains no other node."""
    return bool(rings) and all(set(members) == set(rings) for members in rings.values())


def _quorate(history: History, cluster: PlanCorosync, at_s: float) -> tuple[str, ...]:
    return tuple(node for node in cluster.hosts if history.clusters.is_quorate(cluster, node, at_s))


def _expects_split(expectation: ExpectCluster, cluster: PlanCorosync) -> bool:
    """Return whether the expectation requires the corosync ring to break.

    Packet drops on the test host can also break a ring.
    """
    parts = any(len(members) < len(cluster.hosts) for _, members in expectation.members or ())
    broken = expectation.new_rings is not None and expectation.new_rings[0] > 0
    return expectation.whole is False or parts or broken


def _expects_lost_quorum(history: History, expectation: ExpectCluster, cluster: PlanCorosync) -> bool:
    """Return whether the expectation requires a running node to be without quorum."""
    if expectation.quorate is None:
        return False
    return not set(_rings(history, cluster, expectation.at_s)) <= set(expectation.quorate)


def _has_excess_members(history: History, expectation: ExpectCluster, cluster: PlanCorosync) -> bool:
    """Return whether nodes share a corosync ring or have quorum contrary to the expectation.

    Packet loss cannot cause either result.
    """
    rings = _rings(history, cluster, expectation.at_s)
    if expectation.whole is False and _is_whole(rings):
        return True
    if any(set(rings.get(node, ())) - set(members) for node, members in expectation.members or ()):
        return True
    if expectation.quorate is None:
        return False
    return not set(_quorate(history, cluster, expectation.at_s)) <= set(expectation.quorate)


def _relevant_losses(history: History, cluster: PlanCorosync, at_s: float) -> list[Violation]:
    """Return the first losses. A reboot that is over does not explain why the ring is still split."""
    losses = _first_losses(history, cluster, at_s)
    rings = _rings(history, cluster, at_s)
    if not losses or _is_whole(rings) or all(history.clusters.is_on(node, losses[0].at_s) for node in rings):
        return losses
    boots = (item for item in history.plan.actions if item.kind is ActionKind.BOOT and item.target in rings)
    booted_s = max((boot.at_s for boot in boots if boot.at_s <= at_s), default=0.0)
    return _first_losses(history, cluster, at_s, from_s=booted_s + cluster.period_s) or losses


def _current_loss(history: History, cluster: PlanCorosync, at_s: float) -> Violation | None:
    """Return a message that the network drops shortly before ``at_s``, or None."""
    recent = _first_losses(history, cluster, at_s, from_s=at_s - 2 * (cluster.period_s + cluster.uneven_s))
    return next((lost for lost in recent[:_MOST_PAIRS] if is_dropped(history, lost)), None)


def _first_losses(
    history: History, cluster: PlanCorosync, at_s: float, from_s: float = 0.0
) -> list[Violation]:
    """Return the first lost message of each node pair, starting with the pair that probably broke the ring.

    A node sends a message only when it holds the token, so the network may still have been healthy at the
    scheduled time of the first lost message. The lost message then also delays the messages from other nodes.
    If several node pairs start losing messages at about the same time, the pair with the most losses is
    therefore listed first.
    """
    cast = Cast.MULTICAST if cluster.transport.needs_multicast else Cast.UNICAST
    stream = history.answers(cluster.number, cast)
    if stream is None:
        return []
    found: list[tuple[int, Violation]] = []
    last_s = at_s - cluster.period_s - cluster.uneven_s  # later messages may still await the token
    running = _rings(history, cluster, at_s)
    for sender in running:
        flow = history.flow(stream.number, sender)
        for receiver in (node for node in running if node != sender):
            together_s = history.clusters.together_s(cluster.number, receiver, sender)
            start = first_due(stream, max(from_s, together_s if together_s < at_s else 0.0))
            row = flow.heard.get(receiver, bytearray(flow.count))
            lost = row.find(0, start)
            if lost >= 0 and stream.sent_at(lost) <= last_s:
                number = max(lost, row.find(0, lost + round(cluster.uneven_s / cluster.period_s)))
                pair = Pair(
                    stream=stream, sender=sender, receiver=receiver, parts=(), judged=flow.count - start
                )
                description = _STOPPED if start else LOST
                missing = row.count(0, lost, first_due(stream, at_s))
                found.append((missing, Violation(pair=pair, number=number, arrived=False, what=description)))
    earliest_s = min((violation.at_s for _, violation in found), default=0.0)
    near_s = earliest_s + cluster.period_s + cluster.uneven_s
    found.sort(key=lambda entry: (max(entry[1].at_s, near_s), -entry[0]))
    return [violation for _, violation in found]


def _explicable_loss(
    history: History, cluster: PlanCorosync, losses: list[Violation], at_s: float
) -> Violation:
    """Return a lost message whose trace shows a faulty hop, or the first of ``losses`` if none is found.

    One faulty path stalls the whole ring, so healthy pairs lose as many messages as the faulty pair. The
    search tries the first loss of each pair, and then its last loss before ``at_s``. One pair for each
    receiver comes first, so that the limited search covers as many nodes as possible.
    """
    first = losses[0]
    if is_dropped(history, replace(first, number=first.number + 1)):
        return first  # the tables were just changing, and the verdict explains the following message
    by_receiver: dict[str, Violation] = {}
    for lost in losses:
        by_receiver.setdefault(lost.pair.receiver, lost)
    others = [lost for lost in losses if by_receiver[lost.pair.receiver] is not lost]
    chosen = [*by_receiver.values(), *others][:_MOST_PAIRS]
    end = first_due(first.pair.stream, at_s - cluster.period_s - cluster.uneven_s)
    for lost in (*chosen[1:], *(last for lost in chosen if (last := _last_loss(history, lost, end)))):
        found = next((path for path in _paths(lost) if is_dropped(history, path)), None)
        if found is not None:
            is_later = found.at_s > first.at_s + cluster.period_s + cluster.uneven_s
            return replace(found, what=f"{LOST} (earlier losses are unexplained)") if is_later else found
    return first


def _last_loss(history: History, lost: Violation, end: int) -> Violation | None:
    """Return the pair's last lost message after ``lost`` and before the sequence number ``end``, or None."""
    flow = history.flow(lost.pair.stream.number, lost.pair.sender)
    number = flow.heard.get(lost.pair.receiver, bytearray(flow.count)).rfind(0, lost.number + 1, end)
    return replace(lost, number=number) if number >= 0 else None


def with_failing_path(history: History, lost: Violation) -> Violation | None:
    """Return a violation that identifies the direction and type of corosync traffic that the network drops.

    Return None if the network forwards all traffic between the two nodes.
    """
    return next((path for path in _paths(lost) if not _trace(history, path).passes), None)


def _paths(lost: Violation) -> Iterator[Violation]:
    """Yield a lost message for each direction and type of corosync traffic between its two nodes.

    A fault that affects only one direction, or only the unicast token, stops the messages in both directions.
    The first lost message therefore does not necessarily show the faulty path.
    """
    pair = lost.pair
    for stream in dict.fromkeys((pair.stream, replace(pair.stream, cast=Cast.UNICAST))):
        for sender, receiver in ((pair.sender, pair.receiver), (pair.receiver, pair.sender)):
            yield replace(lost, pair=replace(pair, stream=stream, sender=sender, receiver=receiver))


def is_dropped(history: History, lost: Violation) -> bool:
    """Return whether a hop drops or may drop a message, and the message was not delivered."""
    found = _trace(history, lost)
    return not found.passes and not found.delivered


def _trace(history: History, lost: Violation) -> Explanation:
    return explain(history, lost.pair.stream, lost.pair.sender, lost.pair.receiver, lost.at_s)


def _link_failure(history: History, cluster: PlanCorosync, expectation: ExpectCluster) -> str:
    """Explain the kronosnet link failure that disturbed the ring, even if Totem lost no message."""
    from_s = expectation.since_s - cluster.token_s if expectation.new_rings is not None else 0.0
    return explain_link_failure(history, cluster, from_s, expectation.at_s)


def _quorum_cause(history: History, expectation: ExpectCluster, cluster: PlanCorosync) -> str:
    """Explain the quorum state of the first node that contradicts the expectation.

    Return an empty string if the quorum is as expected, or if the ring membership is also wrong.
    """
    at_s = expectation.at_s
    rings_only = replace(expectation, quorate=None, new_rings=None)
    if expectation.quorate is None or any(_differences(history, rings_only, cluster, at_s)):
        return ""
    found = _quorate(history, cluster, at_s)
    wrong = [node for node in expectation.quorate if node not in found]
    wrong += [node for node in found if node not in expectation.quorate]
    current = history.clusters.as_configured(cluster, at_s)
    return explain_quorum(history, current, wrong[0], at_s) if wrong else ""


def _describe_stopped_units(history: History, cluster: PlanCorosync, at_s: float) -> str:
    """Name the booted nodes that have power but no ring. Return an empty string if there are none."""
    log = history.clusters
    booted = (node for node in cluster.hosts if history.plan.host(node).init and log.is_on(node, at_s))
    stopped = ", ".join(node for node in booted if not log.members(cluster.number, node, at_s))
    return stopped and f"Corosync has stopped or has not formed a ring on {stopped}; see the journal."


def _describe_exit(history: History, end: ToolEnded) -> str:
    time = phrases.format_time(end.at_s)
    text = f"Corosync on {end.host} exited with status {end.status} at {time}{quote_exit(history, end)}."
    for interface in history.plan.interfaces_of(end.host):
        if fault := describe_interface_fault(history, interface.name, end.at_s):
            text += f" {interface.owner} {fault}."
    return text


def describe_power_steps(history: History, cluster: PlanCorosync, expectation: ExpectCluster) -> str:
    """Describe the shutdowns, crashes, boots and pauses of cluster nodes in the expectation's time window.

    Return an empty string if there are none, or if the running nodes are not all in the same ring.
    """
    rings = _rings(history, cluster, expectation.at_s)
    steps = [
        f"{action.target} {_power_verb(action)} at {phrases.format_time(action.at_s)}"
        for action in history.plan.actions
        if action.kind in _POWER_VERBS and action.target in cluster.hosts
        if expectation.since_s <= action.at_s <= expectation.at_s
    ]
    if not steps or not all(set(rings) <= set(members) for members in rings.values()):
        return ""
    return f"{', '.join(steps)}."


def _power_verb(action: Action) -> str:
    is_reset = action.is_unplanned and action.kind is ActionKind.CRASH
    return "was reset" if is_reset else _POWER_VERBS[action.kind]


def expected_cluster(history: History, expectation: ExpectCluster) -> PlanCorosync:
    """Return the corosync cluster that an expectation refers to."""
    found = history.plan.tool(expectation.tool)
    if not isinstance(found, PlanCorosync):
        raise TypeError(f"the tool {found.name} is not a corosync cluster")
    return found


def _matches_near(
    history: History, expectation: ExpectCluster, cluster: PlanCorosync, slack_s: float
) -> bool:
    from_s, until_s = expectation.at_s - slack_s, expectation.at_s + slack_s
    reports = (history.clusters.quorum_reports(cluster.number, node) or () for node in cluster.hosts)
    voted = (report.at_s for found in reports for report in found if from_s < report.at_s <= until_s)
    times = (from_s, *sorted((*_changes(history, cluster, from_s, until_s), *voted)))
    return any(not any(_differences(history, expectation, cluster, at_s)) for at_s in times)


def _wanted(history: History, expectation: ExpectCluster, cluster: PlanCorosync) -> Iterator[str]:
    if expectation.whole is not None:
        count = len(_rings(history, cluster, expectation.at_s))
        total = f"{count}" if count == len(cluster.hosts) else f"{count} running"
        yield (
            f"all {total} nodes are in one ring"
            if expectation.whole
            else f"the {total} nodes are not all in one ring"
        )
    for node, members in expectation.members or ():
        yield f"{node} is in a ring with members {phrases.names(members)}"
    if expectation.quorate is not None:
        yield f"quorate: {phrases.names(expectation.quorate)}"
    if expectation.new_rings is not None:
        number = phrases.number_bounds(*expectation.new_rings)
        yield f"{number} new rings since {phrases.format_time(expectation.since_s)}"


def _differences(
    history: History, expectation: ExpectCluster, cluster: PlanCorosync, at_s: float
) -> Iterator[str]:
    """Describe each difference between the cluster's state at ``at_s`` and the expected state."""
    rings = _rings(history, cluster, at_s)
    is_whole = _is_whole(rings)
    if expectation.whole is not None and expectation.whole is not is_whole:
        yield (
            "all nodes are in one ring"
            if is_whole
            else "; ".join(_describe_rings(rings)) or "no node is running"
        )
    wrong = {
        node: rings.get(node, ())
        for node, members in expectation.members or ()
        if set(rings.get(node, ())) != set(members)
    }
    yield from _describe_rings(wrong)
    if expectation.quorate is not None:
        found = _quorate(history, cluster, at_s)
        if set(found) != set(expectation.quorate):
            yield f"quorate: {phrases.names(found)}"
    if expectation.new_rings is not None:
        count = len(_changes(history, cluster, expectation.since_s, at_s))
        if not expectation.new_rings[0] <= count <= expectation.new_rings[1]:
            yield f"{phrases.count(count, 'new ring')} since {phrases.format_time(expectation.since_s)}"


def _changes(history: History, cluster: PlanCorosync, from_s: float, until_s: float) -> tuple[float, ...]:
    """Return the times at which any node joined a new ring."""
    found = (history.clusters.changes(cluster.number, node, from_s, until_s) for node in cluster.hosts)
    return tuple(at_s for changes in found for at_s in changes)


def _describe_rings(rings: dict[str, tuple[str, ...]]) -> Iterator[str]:
    """Yield a description of each distinct ring, with the nodes that report it."""
    by_ring: dict[tuple[str, ...], list[str]] = {}
    for node, members in rings.items():
        by_ring.setdefault(members, []).append(node)
    alone = [nodes[0] for members, nodes in by_ring.items() if len(nodes) == 1 and members == tuple(nodes)]
    for members, nodes in by_ring.items():
        if nodes[0] in alone:
            continue
        subject = f"{phrases.listed(nodes, most=9)} {'is' if len(nodes) == 1 else 'are'}"
        if not members:
            yield f"{subject} not in any ring"
        elif members == tuple(nodes):
            yield f"{phrases.listed(nodes, most=9)} form one ring"
        else:
            yield f"{subject} in a ring with members {phrases.names(members)}"
    if alone:
        yield f"{phrases.listed(alone, most=9)} {'is' if len(alone) == 1 else 'are each'} alone in a ring"
