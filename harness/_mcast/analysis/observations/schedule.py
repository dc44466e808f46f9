"""Conversion of times to the sequence numbers of a stream's datagrams, with nanosecond tolerance.

Times are sums and products of decimal fractions, so 0.1 * 3 must compare equal to 0.3.
"""

from _mcast.plan.types.model import PlanStream
from .spans import Spans

_SAME_S = 1e-9


def first_due(stream: PlanStream, at_s: float) -> int:
    """Return the sequence number of a stream's first datagram that is scheduled at or after ``at_s``.

    The stream's stop time is ignored.
    """
    step = stream.burst
    number = step * max(0, round((at_s - stream.start_s) / stream.period_s))
    while stream.sent_at(number) < at_s - _SAME_S:
        number += step
    while number > 0 and stream.sent_at(number - 1) >= at_s - _SAME_S:
        number -= step
    return number


def due(stream: PlanStream, from_s: float, until_s: float) -> Spans:
    """Return the range of a stream's datagrams that are scheduled in [from_s, until_s), up to the stream's
    stop time.
    """
    start = first_due(stream, from_s)
    end = first_due(stream, min(until_s, stream.stop_s))
    return ((start, end),) if start < end else ()


def near(stream: PlanStream, from_s: float, until_s: float) -> Spans:
    """Return the sequence numbers of the datagrams scheduled from ``from_s`` to ``until_s``, inclusive."""
    start, end = first_due(stream, from_s), first_due(stream, until_s + 2 * _SAME_S)
    return ((start, end),) if start < end else ()
