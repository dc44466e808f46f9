"""Checks which peers each node has discovered within a given time after both the node and the peer have
started.
"""

import math
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import permutations

from _mcast.plan.types.model import Cast, ExpectFound
from _mcast.plan.workloads.discovery import PlanDiscovery
from ..observations.history import History
from . import phrases
from .finding import Finding
from .model import Status
from .pairs import Pair, Violation


@dataclass(frozen=True, slots=True, kw_only=True)
class _Mismatch:
    """A peer discovery result that contradicts the expectation.

    The node either discovered ``peer`` unexpectedly, or failed to discover the peer in time.
    """

    host: str
    peer: str
    found: bool
    after_s: float
    """The time, in seconds, that the node took to discover the peer, measured from when both were running.

    The value is infinite if the peer was never discovered.
    """


def evaluate_discovery(history: History, expectation: ExpectFound, slack_s: float = 0.0) -> Finding:
    """Check that each node discovered the expected peers, with a timing tolerance of ``slack_s``."""
    tool = history.plan.tool(expectation.tool)
    assert isinstance(tool, PlanDiscovery)
    wrong = tuple(_mismatches(history, expectation, tool, slack_s))
    within = f"within {phrases.format_time(expectation.within_s)}"
    expected = f"{phrases.names(expectation.hosts)} discover{'s' * (len(expectation.hosts) == 1)} "
    expected += f"{_describe_peers(expectation, tool)} {within}"
    peers = expectation.others or tool.hosts
    if not any(peer != host for host in expectation.hosts for peer in peers):
        return Finding(status=Status.INCONCLUSIVE, expected=expected, got="there is no peer to discover")
    if not wrong:
        return Finding(
            status=Status.PASSED,
            expected=expected,
            got="as expected",
            rests_on_absence=not expectation.others,
            receivers=frozenset(tool.hosts),
        )
    missing = [failure for failure in wrong if not failure.found]
    affected = phrases.listed(failure.host for failure in missing or wrong)
    return Finding(
        status=Status.FAILED,
        expected=expected,
        got="; ".join(_describe_mismatches(wrong)),
        conclusion=f"Discovery does not find all expected peers {within} on {affected}."
        if missing
        else f"Discovery finds unexpected peers on {affected}.",
        first=_lost(history, tool, missing[0]) if missing else _arrived(history, tool, wrong[0]),
        only_lost=len(missing) == len(wrong),
        receivers=frozenset(tool.hosts),
    )


def _mismatches(
    history: History, expectation: ExpectFound, tool: PlanDiscovery, slack_s: float
) -> Iterator[_Mismatch]:
    for host in expectation.hosts:
        wanted = expectation.others or tool.hosts
        for peer in (name for name in wanted if name != host):
            after_s = first_contact_s(history, tool, host, peer) - max(
                tool.start_of(host), tool.start_of(peer)
            )
            if slack_s and abs(after_s - expectation.within_s) <= slack_s:
                continue
            found = after_s <= expectation.within_s
            if found is not bool(expectation.others):
                yield _Mismatch(host=host, peer=peer, found=found, after_s=after_s)


def first_contact_s(history: History, tool: PlanDiscovery, host: str, peer: str) -> float:
    """Return when a node first received a request or reply from a peer. Return infinity if it never did."""
    by_cast = (history.tools.heard(tool.number, host, cast.value).get(peer) for cast in Cast)
    times = (answers.first_s for answers in by_cast if answers is not None and answers.first_s is not None)
    return min(times, default=math.inf)


def _describe_peers(expectation: ExpectFound, tool: PlanDiscovery) -> str:
    if not expectation.others:
        return "no peers"
    others = {peer for host in expectation.hosts for peer in expectation.others if peer != host}
    everybody = {peer for host in expectation.hosts for peer in tool.peers_of(host)}
    return "all peers" if others == everybody else phrases.names(expectation.others)


def _describe_mismatches(wrong: tuple[_Mismatch, ...]) -> Iterator[str]:
    """Yield descriptions of the missing and unexpected discoveries of each node."""
    for host in dict.fromkeys(failure.host for failure in wrong):
        never = tuple(
            failure.peer for failure in wrong if failure.host == host and math.isinf(failure.after_s)
        )
        if never:
            yield f"{host} never discovered {phrases.listed(never, most=9)}"
        for failure in wrong:
            if failure.host == host and not math.isinf(failure.after_s):
                yield f"{host} discovered {failure.peer} after {phrases.format_time(failure.after_s)}"


def _arrived(history: History, tool: PlanDiscovery, unexpected: _Mismatch) -> Violation | None:
    """Return the first request that reached one of two nodes that should not have found each other."""
    stream = history.answers(tool.number, Cast.MULTICAST)
    for sender, receiver in permutations((unexpected.peer, unexpected.host)):
        counts = history.flow(tool.number, sender).heard.get(receiver, b"")
        if stream is not None and any(counts):
            number = next(number for number, count in enumerate(counts) if count)
            pair = Pair(stream=stream, sender=sender, receiver=receiver, parts=(), judged=1)
            return Violation(pair=pair, number=number, arrived=True, what="request arrived")
    return None


def _lost(history: History, tool: PlanDiscovery, missing: _Mismatch) -> Violation | None:
    """Return the first discovery message that was lost between two nodes.

    The lost message is the request, or the reply if the request arrived.
    """
    host, peer = missing.host, missing.peer
    number = tool.first_request(host) - 1
    came = history.flow(tool.number, host).heard.get(peer)
    if came is not None and any(came):
        cast, sender, receiver = Cast.UNICAST, peer, host
        number = next(n for n, count in enumerate(came) if count)
    else:
        cast, sender, receiver = Cast.MULTICAST, host, peer
    stream = history.answers(tool.number, cast)
    if stream is None:
        return None
    pair = Pair(stream=stream, sender=sender, receiver=receiver, parts=(), judged=1)
    description = "request lost" if cast is Cast.MULTICAST else "reply lost"
    return Violation(pair=pair, number=number, arrived=False, what=description)
