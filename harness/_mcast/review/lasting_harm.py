"""Require that the expectations of a passing run state every harm that remains after the timers.

The rule needs no list of errors: whatever a variant leaves unchecked, the continued run shows whether its
streams and its clusters work. Three cases are exempt:

- The timeline stops the host, while other nodes of its cluster keep running.
- The timeline unplugs the host. This does not excuse a split brain or fencing.
- The variant is not a fix, its expectations end explicitly, and the harm begins after the run.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.judge import evaluate_expectation
from _mcast.analysis.verdicts.model import Status
from _mcast.analysis.verdicts.pairs import Pair, member_pairs
from _mcast.analysis.verdicts.phrases import format_time, listed
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.plan.traffic_changes import checked_traffic
from _mcast.plan.types.model import (
    Audience,
    Cast,
    Expectation,
    ExpectDelivery,
    ExpectMatrix,
    ExpectReport,
    ExpectSilence,
    ExpectStop,
    Plan,
    Subject,
)
from _mcast.plan.types.outages import find_pauses, is_running
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.model import VariantRole
from _mcast.verdict.counterexamples import is_counterexample
from .continuation import Continuation, has_cluster, last_change_s
from .coverage import horizon_s
from .harms import TOLERANCE_S, Harm, HarmKind, Onset, Period, find_onset, is_reported, is_unplugged
lazy from .cluster_harms import find_cluster_harms

_GAP = re.compile(b"\0{3,}")
"""Three or more consecutive lost datagrams. Shorter gaps are the normal result of a lossy link."""
_MIN_GAP_S = 3.0
_WORDING = {
    HarmKind.LOSS: ("{traffic} does not reach {nodes}", '"deliver", "stops" or "reports"'),
    HarmKind.UNICAST_LOSS: ("the unicast of {traffic} does not reach {nodes}", '"deliver" and "by: unicast"'),
    HarmKind.SPLIT_BRAIN: ("separate rings of {traffic} have quorum", '"ring"'),
    HarmKind.FENCING: ("{traffic} may fence {nodes}", '"fenced"'),
    HarmKind.NO_QUORUM: ("{traffic} has no working quorum on {nodes}", '"ring" or "quorate"'),
    HarmKind.STALL: ("the ring of {traffic} stalls on {nodes}", '"longest_pause"'),
    HarmKind.STOPPED: ("no node of {traffic} is running", '"quorate"'),
    HarmKind.DEAD_LINK: ("a kronosnet link of {traffic} is down on {nodes}", '"links"'),
    HarmKind.NO_DEVICE_VOTE: ("the quorum device of {traffic} gives no vote to {nodes}", '"device_vote"'),
}
"""The description of each harm, and the keys that state it."""


def find_lasting_harms(
    variant: LoadedVariant, history: History, continuation: Continuation, doubts: Sequence[Assumption]
) -> Iterator[Assumption]:
    """Yield each unstated harm that no counterexample in ``doubts`` reports. Raises KeyboardInterrupt."""
    plan = history.plan
    if variant.role is VariantRole.FAULT:  # it does not claim that the network works
        return
    has_subject = has_cluster(plan) or any(stream.cast is Cast.MULTICAST for stream in plan.streams)
    observed = history
    if has_subject and continuation.until_s > plan.duration_s + TOLERANCE_S:
        # If only a lab can evaluate the network, the end of its run is the only evidence.
        observed = continuation.history or history
    harms = [*_find_losses(plan, observed), *_find_probe_losses(history)]
    if has_cluster(plan):
        harms += find_cluster_harms(plan, observed)
    groups: dict[tuple[str, HarmKind], list[Harm]] = {}
    checked_s = horizon_s(plan)
    doubts = [doubt for doubt in doubts if is_counterexample(doubt)]
    for harm in harms:
        if _is_outside_claim(variant, plan, harm):
            continue
        if not any(
            is_reported(harm, doubt, duration_s=plan.duration_s, horizon_s=checked_s) for doubt in doubts
        ):
            groups.setdefault((harm.traffic, harm.kind), []).append(harm)
    for group in groups.values():
        yield _report(variant, group, plan.duration_s, observed.plan.duration_s)


def _is_outside_claim(variant: LoadedVariant, plan: Plan, harm: Harm) -> bool:
    """Return whether a harm follows a run whose expectations about the traffic all have an explicit end.

    A fix claims that the fault is gone, so it cannot limit its claim.
    """
    if variant.role is VariantRole.FIX or harm.onset.since_s + TOLERANCE_S < plan.duration_s:
        return False
    for written, planned in zip(variant.scenario.expect, plan.expectations, strict=False):
        has_end = getattr(written, "until", None) is not None or getattr(written, "at", None) is not None
        if not has_end and harm.traffic in checked_traffic(replace(plan, expectations=(planned,))):
            return False
    return True


def describe_harm(kind: HarmKind, traffic: str, nodes: Iterable[str]) -> str:
    """Return a clause such as "feed does not reach n2"."""
    return _WORDING[kind][0].format(traffic=traffic, nodes=listed(nodes))


def _report(variant: LoadedVariant, harms: list[Harm], duration_s: float, until_s: float) -> Assumption:
    """Return the assumption for the harms of one kind to one stream or cluster."""
    first = min(harms, key=lambda harm: harm.onset.since_s)
    nodes = sorted({harm.node for harm in harms})
    problem, keys = describe_harm(first.kind, first.traffic, nodes), _WORDING[first.kind][1]
    period = f"from {format_time(first.onset.since_s)} on"
    if first.onset.recurs:
        period = f"in repeated periods {period}"
    remedy = f"state it with {keys}"
    if first.onset.since_s + TOLERANCE_S >= duration_s:
        period += f", after the run has ended at {format_time(duration_s)}"
        remedy = f'set "duration: {until_s:.0f}s" and {remedy}'
    return variant.assumption_at(
        ("traffic", first.traffic),
        AssumptionCode.LASTING_HARM,
        f"{problem} {period}, and no expectation states this; repair it, or {remedy}",
        traffic=first.traffic,
        harm=first.kind.value,
        nodes=" ".join(nodes),
    )


def _find_losses(plan: Plan, observed: History) -> Iterator[Harm]:
    """Yield the lasting losses in ``observed`` that the expectations of a plan do not state.

    The unicast of a mesh is a separate harm only between hosts whose multicast arrives.
    """
    settled_s = last_change_s(observed.plan)
    broken_paths: set[tuple[str, str, str]] = set()
    for stream in sorted(observed.plan.streams, key=lambda stream: stream.cast is Cast.UNICAST):
        if stream.stop_s + TOLERANCE_S < plan.duration_s:
            continue
        kind = HarmKind.UNICAST_LOSS if stream.cast is Cast.UNICAST else HarmKind.LOSS
        end_s = min(stream.stop_s, observed.plan.duration_s)
        for pair in member_pairs(observed, stream):
            gaps = find_gaps(pair)
            # The last gap ends earlier if the member has left, or if one of the hosts has stopped.
            onset = find_onset(gaps, settled_s=settled_s, end_s=end_s - TOLERANCE_S - stream.period_s)
            if onset is None and pair.last_received() is None and gaps and gaps[-1][1] >= end_s:
                onset = Onset(since_s=gaps[0][0])  # a short run in which nothing has arrived
            if onset is None or _is_absent(observed.plan, (pair.sender, pair.receiver)):
                continue
            path = stream.name, pair.sender, pair.receiver
            if kind is HarmKind.UNICAST_LOSS and path in broken_paths:
                continue
            broken_paths.add(path)
            covering = [item for item in plan.expectations if covers(getattr(item, "subject", None), pair)]
            if not any(states_loss(item, pair.sender, pair.receiver, onset, settled_s) for item in covering):
                yield Harm(kind=kind, traffic=stream.name, node=pair.receiver, onset=onset)


def _find_probe_losses(history: History) -> Iterator[Harm]:
    """Yield a harm for each host whose probe tool loses most multicast, if only its unicast is checked."""
    reports = [item for item in history.plan.expectations if isinstance(item, ExpectReport)]
    checked = {report.tool for report in reports if report.cast == Cast.MULTICAST.value}
    for tool in history.plan.tools:
        report = next((report for report in reports if report.tool == tool.number), None)
        if report is None or tool.number in checked or tool.program == "corosync":
            continue
        for host in report.hosts:
            most_arrives = ExpectReport(
                where=report.where,
                tool=tool.number,
                cast=Cast.MULTICAST.value,
                hosts=(host,),
                peers=report.peers,
                ended_by_s=report.ended_by_s,
                loss=(0.0, 0.5),
            )
            if evaluate_expectation(history, most_arrives).status is Status.FAILED:
                yield Harm(
                    kind=HarmKind.LOSS, traffic=tool.name, node=host, onset=Onset(since_s=tool.start_s)
                )


def find_gaps(pair: Pair) -> list[Period]:
    """Return the periods in which a receiver loses every datagram of a sender."""
    gaps = []
    for row, start, end in pair.parts:
        for match in _GAP.finditer(row, start, end):
            from_s, until_s = pair.stream.sent_at(match.start()), pair.stream.sent_at(match.end())
            if until_s - from_s >= _MIN_GAP_S:
                gaps.append((from_s, until_s))
    return gaps


def _is_absent(plan: Plan, hosts: Iterable[str]) -> bool:
    """Return whether the timeline leaves one of the hosts unplugged or paused."""
    pauses = find_pauses(plan.actions)
    return any(is_unplugged(plan, host) or not is_running(pauses, host, plan.duration_s) for host in hosts)


def covers(subject: Subject | None, pair: Pair) -> bool:
    """Return whether the subject of an expectation includes a sender and a member."""
    if subject is None or pair.stream.number not in subject.streams or pair.sender not in subject.senders:
        return False
    return subject.audience is Audience.MEMBERS or pair.receiver in subject.names


def states_loss(expectation: Expectation, sender: str, receiver: str, onset: Onset, settled_s: float) -> bool:
    """Return whether an expectation that covers a sender and a receiver states their lasting loss."""
    if not isinstance(expectation, ExpectDelivery | ExpectMatrix | ExpectSilence | ExpectStop):
        return False
    # Random loss has its first long gap at any time, so a window after the last change is enough for it.
    if expectation.subject.until_s <= (settled_s if onset.recurs else onset.since_s):
        return False
    match expectation:
        case ExpectDelivery():
            return expectation.loss_at_least > 0 or (onset.recurs and expectation.loss_at_most > 0)
        case ExpectSilence():
            return expectation.at_least_s > 0 or (onset.recurs and expectation.at_most_s >= _MIN_GAP_S)
        case ExpectMatrix():
            return receiver not in dict(expectation.hears)[sender]
    return True
