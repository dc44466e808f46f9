"""Describe the multicast of user programs for the report of a failure."""

from collections.abc import Iterable, Iterator, Sequence

from _mcast.analysis.observations.multicast import Channel, MulticastFlow, MulticastLog
from _mcast.analysis.observations.phrases import format_time
from _mcast.text import abbreviate, count
from ..model import Explanation
from ..text import hop_lines

_MAX_HOSTS = 8
_MAX_ITEMS = 4


def describe_loss(loss: Explanation) -> Iterator[str]:
    """Yield a heading, the cause and the hops of a loss."""
    yield f"multicast loss from {loss.sender} to {loss.receiver} ({loss.stream}) at {format_time(loss.at_s)}:"
    yield f"  cause: {loss.summary}"
    yield from (f"  {line}" for line in hop_lines(loss) if line != loss.summary)


def describe_hosts(logs: Iterable[MulticastLog]) -> Iterator[str]:
    """Yield the groups and flows of each host, unless no host uses multicast."""
    states = [(log, log.state()) for log in logs]
    if not any(state.joined or state.sent for _, state in states):
        return
    for log, state in states[:_MAX_HOSTS]:
        groups = [f"{group} on {'/'.join(interfaces)}" for group, interfaces in state.joined.items()]
        yield f"multicast on {log.host}:"
        yield f"  joined: {abbreviate(groups, _MAX_ITEMS) or 'none'}"
        yield from _describe_flows("sent", state.sent)
        yield from _describe_flows("arrived", state.arrived)
        if log.missed:
            yield f"  ({count(log.missed, 'packet')} could not be counted)"


def _describe_flows(label: str, flows: Sequence[MulticastFlow]) -> Iterator[str]:
    for flow in flows[:_MAX_ITEMS]:
        yield (
            f"  {label}: {flow.count} from {flow.source} to {Channel(flow.group, flow.protocol, flow.port)} "
            f"on {flow.interface}, TTL {flow.ttl}, up to {flow.size} bytes, last at {format_time(flow.last)}"
        )
    if not flows:
        yield f"  {label}: none"
    elif len(flows) > _MAX_ITEMS:
        yield f"  ({count(len(flows) - _MAX_ITEMS, 'flow')} omitted)"
