"""Text rendering of explanations: the outcome, then its cause, then the hops as evidence.

Each hop is marked ``ok`` (passes), ``STOP`` (dropped), ``LOSS`` (random), ``?`` (unknown) or ``--``
(not reached). In a long path, intermediate hops that simply forward the datagram are omitted. All reports use
the same lines.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from ..observations.phrases import format_time
from .model import Explanation, Hop, HopKind
from .rules import in_brackets

_MARKERS = {True: "ok", False: "STOP", None: "LOSS"}
_NOT_REACHED = "--"
_UNKNOWN = "?"
_MAX_PASSING = 3
"""The maximum number of switches that forward a datagram normally and are still all listed in an explanation.

If the path has more such switches, only the first and the last are shown.
"""
_INDENT = " " * 6


@dataclass(frozen=True, slots=True, kw_only=True)
class FormattedHop:
    """One hop of a datagram's path, formatted for display.

    If ``place`` is empty, the object is a placeholder for omitted hops.
    """

    sign: str
    place: str
    text: str
    reasons: tuple[str, ...] = ()


def lines(found: Explanation) -> tuple[str, ...]:
    """Render the explanation as uncoloured lines: the outcome, its cause, and the hops with their reasons."""
    label = "cause" if found.delivered is False else "reason"
    hops = (f"  {line}" for line in hop_lines(found) if line != found.summary)
    return (heading(found), f"  {label}: {found.summary}", *hops)


def heading(found: Explanation) -> str:
    """Format the heading of an explanation, such as ``n1 -> n3 239.192.1.1 at 300.0 s: not delivered``."""
    outcome = {True: "delivered", False: "not delivered", None: "delivery not observed"}[found.delivered]
    return f"{found.sender} -> {found.receiver}  {found.group} at {format_time(found.at_s)}: {outcome}"


def hop_lines(found: Explanation) -> tuple[str, ...]:
    """Render one line per hop. The reasons are listed below the hop that decided the datagram's outcome."""
    hops = format_hops(found)
    width = max(len(hop.place) for hop in hops)
    text: list[str] = []
    for hop in hops:
        text.append(f"{hop.sign:4}  {hop.place:{width}}  {hop.text}" if hop.place else f"...   {hop.text}")
        text.extend(f"{_INDENT}- {reason}" for reason in hop.reasons)
    return (*text, *contradiction_notes(found))


def format_hops(found: Explanation) -> tuple[FormattedHop, ...]:
    """Select and format the hops to display."""
    stop = found.stopped_at
    hops: list[FormattedHop] = []
    reached = True
    for hop in _shown(found.hops, stop):
        if isinstance(hop, int):
            hops.append(FormattedHop(sign="", place="", text=f"{hop} more switches"))
            continue
        decides = reached and (hop is stop or (stop in (None, found.hops[-1]) and hop.kind is HopKind.SWITCH))
        hops.append(
            FormattedHop(
                sign=_sign(hop, found) if reached else _NOT_REACHED,
                place=_place(hop),
                text=f"{hop.why}{in_brackets(hop.rule) if reached else ''}",
                reasons=tuple(_reasons(hop)) if decides else (),
            )
        )
        reached = reached and hop is not stop
    return tuple(hops)


def _sign(hop: Hop, found: Explanation) -> str:
    """Return the status marker that is displayed for a hop.

    The receiver is marked ``ok`` if the datagram reached its interface, even if the receiver did not want the
    datagram.
    """
    if hop.unknown and (hop.passes is None or not found.delivered):
        return _UNKNOWN
    return "ok" if hop.kind is HopKind.RECEIVER and found.delivered else _MARKERS[hop.passes]


def _reasons(hop: Hop) -> Iterator[str]:
    if hop.knew and not hop.passes:
        yield hop.knew
    yield from hop.because


def contradiction_notes(found: Explanation) -> Iterator[str]:
    """Yield a note if the observed delivery result contradicts the hop-by-hop explanation."""
    stop = found.stopped_at
    if found.delivered and stop is not None and stop.kind is not HopKind.RECEIVER:
        yield f"The datagram was delivered, but the run's records do not show how it passed {_place(stop)}."
    elif found.delivered is False and all(hop.passes for hop in found.hops):
        yield found.summary


def _place(hop: Hop) -> str:
    if hop.kind is HopKind.SWITCH:
        return hop.label or f"{hop.device}:{hop.port}"
    if hop.kind is HopKind.CABLE:
        return "link"
    return hop.device


def _shown(hops: Sequence[Hop], stop: Hop | None) -> list[Hop | int]:
    """Select the hops of a datagram's path to display.

    Links that do not affect the datagram are skipped. An integer in the result gives the number of switches
    omitted at that position.
    """
    kept = [hop for hop in hops if hop.kind is not HopKind.CABLE or hop.why]
    passing = [hop for hop in kept if hop.kind is HopKind.SWITCH and hop is not stop]
    hidden = passing[1:-1] if len(passing) > _MAX_PASSING else []
    found: list[Hop | int] = []
    for hop in kept:
        if not any(hop is omitted for omitted in hidden):
            found.append(hop)
        elif hop is hidden[0]:
            found.append(len(hidden))
    return found
