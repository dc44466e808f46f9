"""Notify programs of changes to the simulated network, so that they can omit repetitive traffic."""

from _mcast.net.protocols.probes.program import Endpoint, NetworkChanged
from _mcast.plan.types.impairment import FrameKind, Impairment
from .cables import LinkEnd
from .event_queue import EventQueue
from .flows import Flows
from .sockets import Sockets


class ChangeNotices:
    """Sends ``NetworkChanged`` to each program whose ``SocketSpec`` has ``watches_network``."""

    def __init__(self, events: EventQueue, flows: Flows) -> None:
        self._events = events
        self._flows = flows
        self._watchers: list[Sockets] = []
        self._is_pending = False

    def watch(self, sockets: Sockets) -> None:
        """Register a program's sockets to receive notifications until the sockets are closed."""
        self._watchers.append(sockets)
        self.announce()

    def announce(self) -> None:
        """Schedule a single notification for all changes that are made at the current simulated time."""
        if self._watchers and not self._is_pending:
            self._is_pending = True
            self._events.at(self._events.now, self._notify)

    def _notify(self) -> None:
        self._is_pending = False
        self._watchers = [sockets for sockets in self._watchers if sockets.is_open]
        ends = (end for end in self._flows.impaired if isinstance(end, LinkEnd))
        is_repeatable = all(_is_repeatable(impairment) for end in ends for impairment in end.impairments)
        is_repeatable &= not self._flows.paused  # a paused program answers its queued datagrams later
        for sockets in self._watchers:
            sender = Endpoint(address=sockets.wanted.local or sockets.host.plan.address, port=0)
            sockets.owner.receive(
                NetworkChanged(payload=b"", sender=sender, by_group=False, is_repeatable=is_repeatable)
            )


def _is_repeatable(impairment: Impairment) -> bool:
    """Return whether an impairment either drops or immediately forwards all unicast datagrams of one kind."""
    if impairment.kind in (FrameKind.MULTICAST, FrameKind.IGMP, FrameKind.MLD):
        return True
    return impairment.is_repeatable
