"""Explanations of why a host received no query: either there is no querier or its queries are lost."""

from dataclasses import replace

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.wire.igmp import ALL_HOSTS
from _mcast.net.wire.mld import ALL_NODES
from _mcast.plan.types.model import Cast
from .network_state import NetworkState
from .queriers import trace_lost_queries, trace_missing_queries
from .shared_querier import explain_untagged_queries
from .trace import build_case


def explain_missing_queries(
    network: NetworkState, host: str, dialect: Dialect, at_s: float
) -> tuple[str, ...]:
    """Return the chain of reasons why a host received no query. Each reason explains the previous one.

    The result is empty if the cause is unknown. The analysis takes the protocol from a stream, so the result
    is also empty if the plan has no traffic.
    """
    if not network.plan.streams or network.reaches_real_switch(network.hosts[host].switch):
        return ()
    group = ALL_HOSTS if dialect is Dialect.IGMP else ALL_NODES
    stream = replace(network.plan.streams[0], cast=Cast.MULTICAST, group=group)
    case = build_case(network, stream, host, host, at_s)
    switch = network.hosts[host].switch
    if lost := tuple(trace_lost_queries(case, switch, host)):
        return tuple(map(str, lost))
    if untagged := explain_untagged_queries(case, switch):
        return (str(untagged),)
    return tuple(map(str, trace_missing_queries(case, switch)))
