"""Detect plans whose delays are too short, or whose frame rates are too high, for the link relay.

The limits were measured on Linux 6.18 with one event loop on a slow core. An undelayed frame takes 30
microseconds longer through the relay than on a direct link. A delayed frame is up to a millisecond late,
because epoll rounds timeouts up to milliseconds. An otherwise idle loop relays 30,000 frames per second
without loss.
"""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.plan.topology.links import describe_link
from multicast_harness._internal.plan.types.impairment import Impairment
from multicast_harness._internal.plan.types.model import Cast, End, Plan, PlanStream

DELAY_FLOOR_S = 0.005
"""The shortest link delay, in real seconds, that the relay supports.

The value is five times the maximum time by which the relay can send a frame late.
"""
MAX_FRAMES_PER_SECOND = 10_000
"""The number of frames per second that one event loop can relay on impaired links, besides its other work."""


def _short_delays(plan: Plan) -> Iterator[tuple[str, Impairment]]:
    """Yield the link delays that are too short for the relay after they are scaled by the plan's speed.

    Each item contains a description of the link and the impairment that specifies the delay.
    """
    names = {end: describe_link((cable,)) for cable in plan.relayed for end in cable}
    changed = (impaired for action in plan.actions for impaired in action.impaired)
    for impaired in (*plan.impaired, *changed):
        for impairment in impaired.impairments:
            if 0 < impairment.delay_s / plan.speed < DELAY_FLOOR_S * 0.999:
                yield names[impaired.end], impairment


def refusals(plan: Plan) -> Iterator[str]:
    """Yield a message for each part of the plan that the link relay cannot handle.

    The relay is the userspace code that forwards frames on impaired links.
    """
    messages: dict[str, None] = {}
    for cable, impairment in _short_delays(plan):
        fastest = impairment.delay_s / DELAY_FLOOR_S
        cure = f"use speed {fastest:.4g} or less" if fastest >= 1 else "increase the delay"
        real_s = impairment.delay_s / plan.speed
        messages[
            f"link {cable}: the delay of {impairment.delay_s:g} s becomes {real_s:.3g} s at speed "
            f"{plan.speed:g}, which is below the minimum of {DELAY_FLOOR_S:g} s (delayed frames can be "
            f"forwarded up to 1 ms late); {cure}"
        ] = None
    yield from messages
    total = sum(_frames(plan, ends) for ends in plan.relayed)
    if total > MAX_FRAMES_PER_SECOND:
        yield (
            f"links with delay, duplication or a rate limit would carry up to {total:,.0f} frames per "
            f"second of real time at speed {plan.speed:g}, but a lab "
            f"can relay at most {MAX_FRAMES_PER_SECOND:,}; "
            "reduce the rate, the number of senders or the speed"
        )


def _frames(plan: Plan, cable: tuple[End, End]) -> float:
    """Return the maximum number of frames that can cross a link per real second.

    Every stream is assumed to cross a link between two switches.
    """
    hosts = {host.name for host in plan.hosts}
    host = next((end.device for end in cable if end.device in hosts), None)
    return sum(_copies(stream, host) * plan.speed / stream.period_s for stream in plan.streams)


def _copies(stream: PlanStream, host: str | None) -> int:
    """Return how many of a stream's datagrams may cross a host's link in each sending interval.

    If ``host`` is None, the result applies to any link.
    """
    senders, receivers = len(stream.senders), len(stream.receivers)
    if stream.cast is Cast.MULTICAST:
        return senders
    if host is None:
        return senders * receivers
    return (host in stream.senders) * receivers + (host in stream.receivers) * senders
