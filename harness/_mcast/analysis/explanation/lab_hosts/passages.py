"""The hosts on a datagram's path, each with the interfaces through which the datagram enters and leaves."""

from dataclasses import dataclass
from functools import partial

from _mcast.plan.types.model import PlanHost, PlanStream
from ..receiver_groups import is_watched_at_interface
from ..routed_path import has_other_route, networks
from ..subject import TracedDatagram


@dataclass(frozen=True, slots=True, kw_only=True)
class Passage:
    """The passage of a sender's datagrams through one host. ``stream`` has the TTL with which they arrive.

    The sender has no ``incoming`` interface, and the receiver has no ``outgoing`` interface.
    """

    host: str
    stream: PlanStream
    sender: PlanHost
    size: int
    """The size of the IP packets, in bytes."""
    incoming: PlanHost | None = None
    outgoing: PlanHost | None = None
    has_other_route: bool = False
    """Whether something other than this router's routing daemon may be meant to forward the datagrams."""
    channel: str = ""
    """The destination of a program's flow, or an empty string for a stream of the plan."""

    @property
    def key(self) -> tuple[int | str, str, str, str]:
        """The stream or channel, the sender and the interfaces, as in the ``HostChecked`` record."""
        incoming, outgoing = (host.name if host else "" for host in (self.incoming, self.outgoing))
        return self.channel or self.stream.number, self.sender.name, incoming, outgoing


def passages(case: TracedDatagram) -> list[Passage]:
    """Return the passages through the sender, the routers and the receiver, in path order.

    A datagram does not pass through a receiver that is only watched at its interface.
    """
    sender, receiver = case.network.hosts[case.sender], case.network.hosts[case.receiver]
    channel = case.stream.name if case.is_observed else ""
    passage = partial(Passage, sender=sender, size=case.packet, channel=channel)
    found = [passage(host=sender.owner, stream=case.stream, outgoing=sender)]
    for within, crossing in networks(case):
        if crossing is None:
            if not is_watched_at_interface(case):
                found.append(passage(host=receiver.owner, stream=within.stream, incoming=receiver))
            continue
        router = passage(
            host=crossing.heard.owner,
            stream=within.stream,
            incoming=crossing.heard,
            outgoing=crossing.out,
            has_other_route=has_other_route(case, crossing),
        )
        found.append(router)
    return found
