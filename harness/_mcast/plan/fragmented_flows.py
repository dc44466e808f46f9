"""Find the senders of a plan that fragment their datagrams, and the hosts that reassemble them."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from ..net.protocols.fragments import packet_sizes
from .types.model import ActionKind, Plan, PlanStream


@dataclass(frozen=True, slots=True, kw_only=True)
class FragmentedFlow:
    """One sender's datagrams of a stream, with their fragment sizes and all hosts that ever receive them."""

    stream: PlanStream
    sender: str
    sizes: tuple[int, ...]
    receivers: tuple[str, ...]


def fragmented_flows(plan: Plan, streams: Iterable[PlanStream] | None = None) -> Iterator[FragmentedFlow]:
    """Yield the flows whose datagrams exceed the sender's MTU. ``streams`` defaults to those of the plan."""
    joins = [action for action in plan.actions if action.kind is ActionKind.JOIN]
    for stream in plan.streams if streams is None else streams:
        for sender in stream.senders:
            sizes = packet_sizes(stream.size, plan.host(sender).mtu, stream.group.version)
            if len(sizes) == 1:
                continue
            members = (*stream.receivers, *(join.target for join in joins if join.stream == stream.number))
            receivers = tuple(name for name in dict.fromkeys(members) if name != sender)
            yield FragmentedFlow(stream=stream, sender=sender, sizes=sizes, receivers=receivers)
