"""Detect plans that route more multicast than a lab's event loop can forward alongside its other work.

On Linux 6.18 and a slow core, one event loop was measured to forward 10,000 datagrams per second without
loss, while also sending and receiving those datagrams.
"""

from collections.abc import Iterator

from _mcast.plan.types.model import Cast, Plan
from _mcast.plan.types.routing import stays_on_link

MAX_DATAGRAMS_PER_SECOND = 10_000


def refusals(plan: Plan) -> Iterator[str]:
    """Yield a message if the routers would have to forward too many datagrams."""
    total = sum(
        len(stream.senders) * plan.speed * stream.rate_per_s
        for stream in plan.streams
        if stream.cast is Cast.MULTICAST and stream.ttl > 1 and not stays_on_link(stream.group)
        if any(route.includes(stream.group) and stream.ttl > route.ttl_threshold for route in plan.routes)
    )
    if total > MAX_DATAGRAMS_PER_SECOND:
        yield (
            f"the routers would forward up to {total:,.0f} datagrams per second of real time at speed "
            f"{plan.speed:g}, but a lab can route at most {MAX_DATAGRAMS_PER_SECOND:,}; reduce the rate, the "
            "number of senders or the speed"
        )
