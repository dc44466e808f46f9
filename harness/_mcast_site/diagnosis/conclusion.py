"""The closing lines of a probe tool's output: the losses, their probable cause and how to confirm it.

For example: "node3: unicast 0% lost, multicast 100% lost after 262 s. Probable cause: snooping without a
querier. To confirm it, run `mcast listen eth0 --for 130s`"
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from _mcast.algorithms import group_by
from _mcast.net.protocols.probes.cast import AnswerCast
from ..facts.names import join_names
from ..facts.observation import Fact
from ..facts.patterns import LossShape, ProbeFigures
from ..facts.probes import NothingHeard, PeerSilent
from .cause_types import Cause
from .diagnose import diagnose, first_finding
from .fact_index import FactIndex, ProbePair
from .findings import facts_of_pairs
from .topics.multicast.delivery_findings import describe_slow_multicast


def conclusion(
    figures: Sequence[ProbeFigures], silent: Sequence[PeerSilent | NothingHeard] = ()
) -> tuple[str, ...]:
    """Return the closing lines of a probe tool's output, with one line per set of peers that share a loss
    pattern.

    Peers with losses come first. ``figures`` contains the unicast and multicast statistics of each peer from
    one run on one node. ``silent`` lists the peers that never responded. If the statistics include ``last``
    and ``gaps`` (see ``SequenceTracker``), the lines also state when the losses occurred. The result is empty
    if there are no facts.
    """
    facts: tuple[Fact, ...] = (*figures, *silent)
    if not facts:
        return ()
    case = FactIndex(facts)
    causes = diagnose(case)
    alike = group_by(case.pairs, lambda pair: (pair.shape.name, pair.unicast_good, _loss_timing(pair)))
    lines = [_loss_line(pairs, causes) for pairs in alike.values() if not pairs[0].is_loss_free]
    lines += [_no_response_line(fact, causes) for fact in silent]
    return (*lines, _no_loss_line(case.loss_free_pairs, causes)) if case.loss_free_pairs else tuple(lines)


def _loss_line(pairs: Sequence[ProbePair], causes: tuple[Cause, ...]) -> str:
    text = f"{join_names(pair.peer for pair in pairs)}: {_losses(pairs)}{_loss_timing(pairs[0])}"
    return f"{text}. {_describe_cause(causes, facts_of_pairs(pairs))}"


def _losses(pairs: Sequence[ProbePair]) -> str:
    """Format the unicast and multicast loss percentages.

    If multicast stopped or began late, show the loss during the outage instead of the loss over the whole
    run.
    """
    unicast = [pair.unicast.loss_percent for pair in pairs if pair.unicast is not None]
    turned = pairs[0].shape in {LossShape.STOPPED, LossShape.BEGAN_LATE}
    multicast = [100 if turned else pair.multicast.loss_percent for pair in pairs]
    cast = "broadcast" if pairs[0].multicast.cast is AnswerCast.BROADCAST else "multicast"
    before = f"unicast {_percent(unicast)} lost, " if unicast else ""
    return f"{before}{cast} {_percent(multicast)} lost"


def _percent(losses: Sequence[int]) -> str:
    low, high = min(losses), max(losses)
    return f"{low}%" if low == high else f"{low} to {high}%"


def _loss_timing(pair: ProbePair) -> str:
    """Format when multicast was lost, with a leading space. Return an empty string if this is unknown."""
    at_s = pair.pattern.turned_s
    match pair.shape:
        case LossShape.STOPPED:
            return f" after {at_s:.0f} s" if at_s is not None else f" after reply {pair.pattern.turned}"
        case LossShape.BEGAN_LATE:
            if at_s is None:
                return f" before reply {pair.pattern.turned}"
            return f" in the first {at_s:.0f} s"
        case LossShape.NEVER:
            return " from the start"
        case LossShape.ON_AND_OFF:
            return " in long outages"
        case _:
            return ""


def _describe_cause(causes: tuple[Cause, ...], facts: Iterable[Fact]) -> str:
    """Describe the highest-scoring cause that any of the given facts supports.

    At most one other cause with the same score is also mentioned.
    """
    concerned = tuple(facts)
    fitting = [
        cause
        for cause in causes
        if cause.kind.fault
        and any(fact in concerned for evidence in cause.supports for fact in evidence.facts)
    ]
    if not fitting:
        return (
            "There is not enough data to determine the cause. Run `omping -c 600 -i 1 -q NODE...` on all "
            "nodes"
        )
    best = fitting[0]
    ties = [cause.title for cause in fitting[1:] if cause.score == best.score]
    titles = "; or ".join([best.title, *ties[:1]])
    return f"{best.certainty.capitalize()} cause: {titles}. To confirm it, run `{best.kind.command}`"


def _no_response_line(fact: PeerSilent | NothingHeard, causes: tuple[Cause, ...]) -> str:
    if isinstance(fact, NothingHeard):
        return f"no datagrams were received for {fact.group}. {_describe_cause(causes, [fact])}"
    return f"{fact.peer} did not respond. {_describe_cause(causes, [fact])}"


def _no_loss_line(pairs: Sequence[ProbePair], causes: tuple[Cause, ...]) -> str:
    lasted_s = max((pair.multicast.duration_s or 0.0 for pair in pairs), default=0.0)
    during = f" in {lasted_s:.0f} s" if lasted_s >= 1 else ""
    text = f"{join_names(pair.peer for pair in pairs)}: {_losses(pairs)}{during}"
    concerned = facts_of_pairs(pairs)
    for cause in causes:
        if cause.key == "duplicates" and any(fact in concerned for fact in cause.supports[0].facts):
            text += f", but {first_finding(cause)}"
    if slow := "; ".join(filter(None, map(describe_slow_multicast, pairs))):
        text += f". Multicast is delayed: {slow}"
    short = next((cause for cause in causes if cause.key == "short-test"), None)
    if short is not None:
        return f"{text}. This result is inconclusive: {first_finding(short)}. Run `{short.kind.command}`"
    return text
