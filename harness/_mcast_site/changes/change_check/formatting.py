"""Formats the multicast loss during a change as messages. Node counts include only receivers."""

from collections.abc import Iterable, Iterator

from _mcast.analysis.verdicts.model import FencingState
from _mcast.analysis.verdicts.outages import DERIVED
from _mcast.scenario.source.duration import text as seconds
from .transition import ForecastLoss, TransitionResult, least_disruptive

_FENCING = {
    FencingState.SAFE: "no node is fenced",
    FencingState.RACE: "a node is fenced",
    FencingState.FENCED: "a node is fenced",
}


def format_forecast(loss: ForecastLoss | None) -> Iterator[str]:
    """Yield a message about the loss that occurs if nothing is changed."""
    if loss is not None and loss.at_s >= 1:
        yield (
            f"if nothing is changed: {loss.receiver} stops receiving multicast from {loss.sender} "
            f"{seconds(round(loss.at_s))} after the last join"
        )
    elif loss is not None:
        yield f"if nothing is changed: {loss.receiver} receives no multicast from {loss.sender}"


def format_transition(ways: Iterable[TransitionResult]) -> Iterator[str]:
    """Yield messages about the multicast loss while a configuration change is applied.

    The first message assumes that no precaution is taken. If any precaution reduces the loss, the best
    precaution is also described.
    """
    results = tuple(ways)
    if not results:
        return
    yield f"while the change is applied: {describe_loss(results[0])}"
    best = least_disruptive(results)
    if best is not None and best.first:  # ``first`` is the precaution to take before the change, if any.
        yield f"  {best.first}: {describe_loss(best)}"


def describe_loss(way: TransitionResult) -> str:
    """Describe the effect of a change on the receivers."""
    cut_off = _describe_recovery(way)
    if not way.gaps:
        return cut_off or "no node loses multicast"
    worst = max(way.gaps, key=lambda gap: gap.lasts_s)
    receiver_count = len({gap.receiver for gap in way.gaps})
    verb = "loses" if receiver_count == 1 else "lose"
    example = f"{worst.receiver} stops receiving from {worst.sender}"
    onset = f", starting {seconds(worst.after_s)} after the change" if worst.after_s else ""
    receivers = f"{receiver_count} of {way.nodes} nodes"
    loss = f"{receivers} {verb} multicast for up to {seconds(worst.lasts_s)}: {example}{onset}"
    if way.fencing is None:
        return loss
    outcome = _FENCING.get(way.fencing.state, "a node may be fenced")
    return f"{loss}; {outcome}: {way.fencing.text} ({DERIVED})"


def _describe_recovery(result: TransitionResult) -> str:
    """Describe when the nodes that were losing multicast before a change recover.

    Return an empty string if there are no such nodes.
    """
    count = len(result.cut_off)
    if not count:
        return ""
    affects_all = count == result.nodes
    nodes = "all nodes" if affects_all else f"{count} of {result.nodes} nodes"
    are, recover = ("is", "recovers") if count == 1 else ("are", "recover")
    if result.heard_after_s is None:
        return f"{nodes} {are} already losing multicast, and some loss continues after the change"
    recovery_time = seconds(max(1.0, result.heard_after_s))
    message = f"{nodes} {are} already losing multicast and {recover} {recovery_time} after the change"
    if not affects_all:
        message += "; no other node is affected"
    return message
