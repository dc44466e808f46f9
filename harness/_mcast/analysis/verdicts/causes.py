"""Choose the datagram whose trace explains a failed expectation, and state the cause."""

import re
from collections.abc import Iterator
from dataclasses import replace
from itertools import pairwise

from _mcast.net.protocols.firewall.packet import Direction
from _mcast.plan.types.model import End
from _mcast.plan.types.tools import PlanTool
from ..explanation.delays import explain_delay
from ..explanation.firewalls import drops_datagram
from ..explanation.model import Explanation, Hop, HopKind
from ..explanation.network_state import NetworkState
from ..explanation.subject import TracedDatagram
from ..explanation.trace import NO_CAUSE, explain
from ..observations.history import History
from . import phrases
from .pairs import Pair, SilentSender, Violation

_STORM_FACTOR = 20
"""The mean number of copies of a datagram above which repeaters form a loop."""
_SENTENCE_BREAK = re.compile(r"(?<=\.) ")


def explain_violation(history: History, first: Violation) -> Explanation:
    """Explain the first datagram that violates an expectation, or a related datagram that shows the fault."""
    pair, stream = first.pair, first.pair.stream
    found = explain(history, stream, pair.sender, pair.receiver, first.at_s)
    if first.is_late:
        return replace(found, summary=explain_delay(history, stream, found))
    return found if first.arrived else _explain_loss(history, first, found)


def _explain_loss(history: History, first: Violation, found: Explanation) -> Explanation:
    pair, stream = first.pair, first.pair.stream
    left_s = history.members.left_s(stream.number, pair.receiver)
    # The trace follows the first datagram of a burst, which a full queue spares.
    if found.delivered and first.number % stream.burst and left_s > first.at_s:
        suspect = _suspect(found)
        found = replace(found, delivered=False, summary=NO_CAUSE if suspect is None else suspect.cause)
    if found.delivered and left_s <= first.at_s:  # it reached only the interface
        summary = (
            f"{pair.receiver} has left {stream.group}, so its application does not receive the datagram."
        )
        return replace(found, summary=summary)
    if found.passes:
        related = (other for other in _related_traces(history, first) if not other.passes)
        found = next(related, found)
    if found.delivered is False:
        return found
    # The summary of a datagram that was not seen to be lost may describe a hop that forwards it.
    suspect = _suspect(found)
    if suspect is None:
        is_qualified = found.delivered is None and any(hop.unknown for hop in found.hops)
        return found if is_qualified else replace(found, summary=NO_CAUSE)
    if found.delivered and suspect.cause not in found.summary:
        return replace(found, summary=suspect.cause)
    return found


def _suspect(trace: Explanation) -> Hop | None:
    """Return the first hop that drops a datagram, or else the first hop that may drop it."""
    return trace.stopped_at or next((hop for hop in trace.hops if hop.passes is None), None)


def _related_traces(history: History, first: Violation) -> Iterator[Explanation]:
    pair, stream = first.pair, first.pair.stream
    # If a datagram is lost just as a switch's tables change, the next one meets the new tables.
    after_s = stream.sent_at(first.number + stream.burst)
    if after_s < min(stream.stop_s, history.known_until_s):
        after = explain(history, stream, pair.sender, pair.receiver, after_s)
        if not after.delivered:
            yield after
    for tool in history.plan.tools:
        if tool.name == stream.name:
            for other, sender, receiver in tool.related_packets(stream, pair.sender, pair.receiver):
                yield explain(history, other, sender, receiver, first.at_s)
            if tool.program == "corosync":
                yield from _ring_traces(history, tool, first)


def _ring_traces(history: History, cluster: PlanTool, first: Violation) -> Iterator[Explanation]:
    """Trace a message from each member to the next, because a fault between any two holds up the ring."""
    pair = first.pair
    together_s = history.clusters.together_s(cluster.number, pair.receiver, pair.sender)
    at_s = max(first.at_s, together_s) + cluster.uneven_s
    members = history.clusters.members(cluster.number, pair.receiver, at_s)
    if len(members) <= 2:  # the related packets have covered both directions
        return
    for sender, receiver in pairwise((*members, members[0])):
        yield explain(history, pair.stream, sender, receiver, at_s)


def explain_duplicates(history: History, pair: Pair, at_s: float) -> str:
    """Name the hosts or the link that duplicate the frames between two hosts. Return "" if there is none."""
    repeaters = sorted(history.repeaters.get(pair.stream.number, ()))
    repeated = f"The duplicates are copies that {phrases.listed(repeaters)} sent" if repeaters else ""
    if len(repeaters) > 1 and pair.duplicates() > _STORM_FACTOR * pair.duplicated():
        return f"{repeated}. These hosts repeat each other's copies, which is a packet storm."
    network = NetworkState(history, at_s)
    directions = [(pair.sender, pair.receiver)]
    if pair.stream not in history.plan.streams:  # a tool also gets two replies if its request is duplicated
        directions.append((pair.receiver, pair.sender))
    for sender, receiver in directions:
        for hop in explain(history, pair.stream, sender, receiver, at_s).hops:
            impairments, _ = network.impairments(End(device=hop.device, port=hop.port), at_s)
            if hop.kind is HopKind.CABLE and hop.cause and any(item.duplicate for item in impairments):
                return hop.cause
    return f"{repeated}." if repeaters else ""


def combine_causes(explanation: Explanation, known: str) -> str:
    """Join the summary of a trace to a cause that is known without it, and repeat no sentence."""
    if known and explanation.summary.startswith(NO_CAUSE):
        return known
    traced = _SENTENCE_BREAK.split(explanation.summary)
    further = (sentence for sentence in _SENTENCE_BREAK.split(known) if sentence not in traced)
    return " ".join((*traced, *further)).rstrip()


def explain_rejection(history: History, silent: SilentSender) -> str:
    """Name the firewall rule or missing route that made a kernel reject datagrams, or return ""."""
    stream, sender = silent.stream, silent.sender
    if silent.error == "ENETUNREACH" and history.plan.host(sender).lacks_route_to(stream.group):
        return f"{sender} has no default route for its datagrams."
    if silent.error != "EPERM":
        return ""
    network = NetworkState(history, stream.start_s)
    others = [name for name in stream.receivers if name != sender]
    for receiver in others or [sender]:
        case = TracedDatagram(
            network=network, stream=stream, sender=sender, receiver=receiver, at_s=stream.start_s
        )
        if rule := drops_datagram(case, sender, Direction.OUT):
            return f"The firewall on {sender} drops the outgoing datagrams (rule: {rule})."
    return ""
