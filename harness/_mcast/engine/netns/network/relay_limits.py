"""Detect plans whose delays are too short, or whose frame rates are too high, for the link relay.

The limits were measured on Linux 6.18 with one event loop on a slow core. An undelayed frame takes 30
microseconds longer through the relay than on a direct link. A delayed frame can be a millisecond late while
the loop or the host does other work. An otherwise idle loop relays 30,000 frames per second without loss.
"""

from collections.abc import Iterator

from _mcast.engine.common.base import UnsupportedSetting
from _mcast.plan.snooping_settings import snooping_configurations
from _mcast.plan.types.model import Cast, End, ExpectDelivery, ExpectMatrix, Plan, PlanStream
from _mcast.plan.workloads.transit import real_time_resolution_s
from _mcast.scenario.source.duration import text as seconds

DELAY_FLOOR_S = 0.005
"""The shortest link delay, in real seconds, that the relay supports.

The value is five times the maximum time by which the relay can send a frame late.
"""
VIRTUAL_DELAY_FLOOR_S = 0.00001
"""The shortest link delay in virtual time, where the relay's own work takes a few microseconds."""
MAX_FRAMES_PER_SECOND = 10_000
"""The number of frames per second that one event loop can relay on impaired links, besides its other work."""
_LINKS_PER_PATH = 3


def refusals(plan: Plan, *, virtual_time: bool = False) -> Iterator[str]:
    """Yield a message for each part of the plan that the link relay cannot handle.

    The relay is the userspace code that forwards frames on impaired links. In virtual time, it cannot fall
    behind, so any frame rate is supported.
    """
    yield from unresolved_bounds(plan, virtual_time=virtual_time)
    floor_s = VIRTUAL_DELAY_FLOOR_S if virtual_time else DELAY_FLOOR_S
    impairments = (impairment for end in plan.impaired_ever for impairment in end.impairments)
    for delay_s in dict.fromkeys(impairment.delay_s for impairment in impairments):
        if 0 < delay_s / plan.speed < floor_s * 0.999:
            text = _describe_short_delay(delay_s, plan.speed)
            yield UnsupportedSetting(text, device="", setting=("impair", "delay"), value_s=delay_s)
    for flow in plan.bulk:
        if flow.is_tcp and plan.speed != 1:
            yield f"{flow.name}: TCP timers cannot be accelerated; use speed 1, with --backend virtual"
    if virtual_time:
        return
    yield from _limited_bursts(plan)
    total = sum(_frames(plan, ends) for ends in plan.relayed)
    for flow in plan.bulk:
        crossed = min(len(plan.relayed), _LINKS_PER_PATH)
        total += max(phase.frames_per_s for phase in flow.phases) * plan.speed * crossed
    if total > MAX_FRAMES_PER_SECOND:
        yield (
            f"links with delay, corruption, duplication or a rate limit would carry up to {total:,.0f} "
            f"frames per second of real time at speed {plan.speed:g}, but a lab "
            f"can relay at most {MAX_FRAMES_PER_SECOND:,}; "
            "reduce the rate, the number of senders or the speed, or use --backend virtual"
        )


def _limited_bursts(plan: Plan) -> Iterator[str]:
    """Yield a message if a burst may meet a limit, which recovers while the lab is still sending."""
    names = dict.fromkeys(stream.name for stream in plan.streams if stream.burst > 1)
    if not names:
        return
    has_queue = any(item.rate_bit_s for end in plan.impaired_ever for item in end.impairments)
    if has_queue or any(config.storm_control for _, config in snooping_configurations(plan)):
        yield (
            f"a lab in real time sends the bursts of {', '.join(names)} too slowly to test a rate limit or "
            "storm control; use --backend virtual"
        )


def unresolved_bounds(plan: Plan, *, virtual_time: bool) -> Iterator[str]:
    """Yield a message for each bound on a latency or a jitter that is finer than a lab can measure."""
    if virtual_time:
        return
    resolution_s = real_time_resolution_s(plan.speed)
    for expectation in plan.expectations:
        if not isinstance(expectation, ExpectDelivery | ExpectMatrix):
            continue
        name = plan.stream(expectation.subject.streams[0]).name
        for key, bounds in expectation.delay_bounds.items():
            # A narrower range would leave every result inconclusive.
            finest_s = min(bounds.at_least_s or bounds.at_most_s, bounds.at_most_s - bounds.at_least_s)
            if finest_s < resolution_s * 0.999:
                yield (
                    f'the bounds of "{key}" for {name} are too fine for a lab in real time at speed '
                    f"{plan.speed:g}, which measures delays to within {seconds(resolution_s)}; "
                    "use --backend virtual, or --harness-backend=virtual with pytest"
                )


def _describe_short_delay(delay_s: float, speed: float) -> str:
    subject = f"the link delay of {seconds(delay_s)}"
    if delay_s < VIRTUAL_DELAY_FLOOR_S * 0.999:
        return (
            f"{subject} is below the minimum of any lab; use at least {seconds(VIRTUAL_DELAY_FLOOR_S)} with "
            f"the virtual backend, or at least {seconds(DELAY_FLOOR_S)} in real time"
        )
    if speed != 1:
        subject += f" becomes {seconds(delay_s / speed)} at speed {speed:g}, which"
    fastest = delay_s / DELAY_FLOOR_S
    remedy = f"use speed {fastest:.4g} or less" if fastest >= 1 else "increase the delay"
    return (
        f"{subject} is below the minimum of {seconds(DELAY_FLOOR_S)} for a lab that runs in real time; "
        f"{remedy}, or run the scenario in virtual time (mcast run --backend virtual)"
    )


def _frames(plan: Plan, cable: tuple[End, End]) -> float:
    """Return the maximum number of frames that can cross a link per real second.

    Every stream is assumed to cross a link between two switches.
    """
    hosts = {host.name for host in plan.hosts}
    host = next((end.device for end in cable if end.device in hosts), None)
    return sum(_copies(stream, host) * plan.speed * stream.rate_per_s for stream in plan.streams)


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
