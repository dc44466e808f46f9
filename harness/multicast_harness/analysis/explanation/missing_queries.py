"""Explanations of why a host received no query: either there is no querier or its queries are lost."""

from __future__ import annotations

from multicast_harness.analysis.explanation.network_state import Scene
from multicast_harness.analysis.explanation.queriers import lost_queries, no_query_ever, no_query_since
from multicast_harness.analysis.explanation.subject import Case
from multicast_harness.analysis.explanation.trace import hops_between
from multicast_harness.net.protocols.dialect import Dialect
from multicast_harness.plan.types.model import Cast


def why_not_asked(scene: Scene, host: str, dialect: Dialect, at_s: float) -> tuple[str, ...]:
    """Return the chain of reasons why a host received no query. Each reason explains the previous one.

    The result is empty if the cause is unknown. The analysis needs a multicast stream, so the result is also
    empty if the plan has no stream for this protocol.
    """
    streams = (stream for stream in scene.plan.streams if stream.cast is Cast.MULTICAST)
    stream = next(
        (candidate for candidate in streams if Dialect.of(candidate.group) is dialect and candidate.senders),
        None,
    )
    if stream is None:
        return ()
    case = Case(
        scene=scene, stream=stream, sender=stream.senders[0], receiver=host, at_s=at_s, tracer=hops_between
    )
    switch = scene.hosts[host].switch
    if lost := tuple(lost_queries(case, switch, host)):
        return lost
    queries = case.queries(switch)
    found = no_query_since(case, switch, queries[-1]) if queries else no_query_ever(case, switch)
    return tuple(found)
