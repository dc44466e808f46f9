"""Explanations of why a host received no query: either there is no querier or its queries are lost."""

from __future__ import annotations

from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.types.model import Cast
from .network_state import NetworkState
from .queriers import trace_lost_queries, trace_never_queried, trace_no_query_since
from .shared_querier import explain_untagged_queries
from .subject import TracedDatagram
from .trace import hops_between


def explain_missing_queries(
    network: NetworkState, host: str, dialect: Dialect, at_s: float
) -> tuple[str, ...]:
    """Return the chain of reasons why a host received no query. Each reason explains the previous one.

    The result is empty if the cause is unknown. The analysis needs a multicast stream, so the result is also
    empty if the plan has no stream for this protocol.
    """
    streams = (stream for stream in network.plan.streams if stream.cast is Cast.MULTICAST)
    stream = next(
        (candidate for candidate in streams if Dialect.of(candidate.group) is dialect and candidate.senders),
        None,
    )
    if stream is None or network.reaches_real_switch(network.hosts[host].switch):
        return ()
    case = TracedDatagram(
        network=network,
        stream=stream,
        sender=stream.senders[0],
        receiver=host,
        at_s=at_s,
        tracer=hops_between,
    )
    switch = network.hosts[host].switch
    if lost := tuple(trace_lost_queries(case, switch, host)):
        return tuple(map(str, lost))
    if untagged := explain_untagged_queries(case, switch):
        return (str(untagged),)
    queries = case.queries(switch)
    found = trace_no_query_since(case, switch, queries[-1]) if queries else trace_never_queried(case, switch)
    return tuple(map(str, found))
