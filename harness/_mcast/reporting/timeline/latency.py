"""Summarise the latency of each stream over time, if an expectation bounds it or a link delays it."""

from collections.abc import Container, Iterator, Sequence
from itertools import pairwise

from _mcast.analysis.observations.flows import Flow
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.schedule import first_due
from _mcast.analysis.verdicts.pairs import select
from _mcast.plan.types.model import UNBOUNDED, ExpectDelivery, ExpectMatrix, PlanStream
from _mcast.plan.workloads.transit import longest_transit_s
from .model import LatencyBound, LatencyTimeline

INTERVALS = 200
"""The number of equal intervals into which a run is divided."""


def latencies_of(history: History) -> Iterator[LatencyTimeline]:
    """Yield the latency of each stream. If expectations check its timing, only their receivers count."""
    plan = history.plan
    timed = [
        item
        for item in plan.expectations
        if isinstance(item, ExpectDelivery | ExpectMatrix) and item.checks_timing
    ]
    if not timed and not longest_transit_s(plan):
        return
    for name in dict.fromkeys(stream.name for stream in plan.streams):
        own = [item for item in timed if plan.stream(item.subject.streams[0]).name == name]
        streams = [stream for stream in plan.streams if stream.name == name]
        receivers = {host.name for host in plan.hosts}
        if own:
            streams = [
                stream for stream in streams if any(stream.number in item.subject.streams for item in own)
            ]
            receivers = {pair.receiver for item in own for pair in select(history, item.subject).pairs}
        ranges = _ranges(history, streams, receivers)
        if ranges and (own or max(highest_s for _, _, highest_s in ranges) > history.resolution_s):
            yield LatencyTimeline(stream=name, ranges=ranges, bounds=tuple(dict.fromkeys(_bounds(own))))


def _bounds(expectations: Sequence[ExpectDelivery | ExpectMatrix]) -> Iterator[LatencyBound]:
    for expectation in expectations:
        if (latency := expectation.latency) is None:
            continue
        for limit_s, is_upper in ((latency.at_least_s, False), (latency.at_most_s, True)):
            if 0 < limit_s < UNBOUNDED:
                yield LatencyBound(
                    from_s=expectation.subject.from_s,
                    until_s=expectation.subject.until_s,
                    limit_s=limit_s,
                    is_upper=is_upper,
                    percentile=latency.percentile,
                )


def _ranges(
    history: History, streams: Sequence[PlanStream], receivers: Container[str]
) -> tuple[tuple[int, float, float], ...]:
    width_s = history.plan.duration_s / INTERVALS
    found: dict[int, set[int]] = {}
    for stream in streams:
        edges = [first_due(stream, interval * width_s) for interval in range(INTERVALS + 1)]
        for sender in stream.senders:
            flow = history.flow(stream.number, sender)
            for interval, (start, end) in enumerate(pairwise(min(edge, flow.count) for edge in edges)):
                if start < end and flow.is_timed:
                    found.setdefault(interval, set()).update(_extremes(flow, receivers, start, end))
    return tuple(
        (interval, min(delays) / 1e6, max(delays) / 1e6)
        for interval, delays in sorted(found.items())
        if delays
    )


def _extremes(flow: Flow, receivers: Container[str], start: int, end: int) -> Iterator[int]:
    """Yield the lowest and the highest delay of the datagrams in [start, end) at each receiver."""
    for host, row in (*flow.heard.items(), *flow.flooded.items()):
        if host in receivers and row.count(0, start, end) < end - start:
            delays = set(flow.delays(host, row, start, end)) if host in flow.delays_us else {0}
            yield from (min(delays), max(delays))
