"""Keep the streams of booted nodes on the interfaces to which the nodes assign their addresses."""

from functools import partial

from _mcast.net.sockets.loop import Loop
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import Plan
from ..linux.change_watcher import ChangeWatcher
from ..linux.interfaces import ADDRESS_CHANGES, find_address
from ..linux.namespaces import Enter
from ..workloads.traffic import TrafficSockets


class BootedStreams:
    """Opens a node's sockets when an address first appears in a boot, as a service that waits for it does.

    If the address moves later, the sockets stay on their interface, as they do after a ``linux`` step.
    """

    def __init__(self, plan: Plan, traffic: TrafficSockets, enter: Enter, loop: Loop) -> None:
        self._plan = plan
        self._traffic = traffic
        self._enter = enter
        self._loop = loop
        self._watchers: dict[str, ChangeWatcher] = {}
        self._missing: dict[str, set[Address]] = {}
        """The addresses that each node has not been able to use since it booted."""

    def follow(self, node: str) -> None:
        """Start following the addresses of a node that has booted."""
        self._missing[node] = set()
        for host in self._plan.interfaces_of(node):
            self._missing[node].update(filter(None, (host.address, host.address6)))
        with self._enter(node):
            self._watchers[node] = ChangeWatcher(self._loop, ADDRESS_CHANGES, partial(self._update, node))
        self._update(node)

    def forget(self, node: str) -> None:
        """Stop following a node, if it is being followed."""
        if (watcher := self._watchers.pop(node, None)) is not None:
            watcher.close()

    def are_ready(self) -> bool:
        """Return whether all nodes can use all their addresses."""
        return not any(self._missing.values())

    def _update(self, node: str) -> None:
        with self._enter(node):
            appeared = set(filter(_is_usable, self._missing[node]))
        self._missing[node] -= appeared
        self._traffic.follow_addresses(node, is_new=bool(appeared))


def _is_usable(address: Address) -> bool:
    index, is_starting = find_address(address)
    return bool(index) and not is_starting
