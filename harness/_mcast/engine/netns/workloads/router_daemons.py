"""Leave the work of a router to the user's daemons, so that the lab cannot hide their faults."""

import os
import socket
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path

from _mcast.analysis.observations.model import Remark
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.sockets.memberships import read_table
from ..lab_part import LabContext, LabPart
from ..network.devices import Devices

_CHECK_EVERY_S = 1.0
_IPROUTE2 = frozenset({"ip", "bridge", "tc"})
"""These commands open a routing socket, but are not daemons."""


class RouterDaemons(LabPart):
    """Watches the routers that run programs of the user, and recognises daemons by their sockets."""

    def __init__(self, lab: LabContext, devices: Devices) -> None:
        super().__init__(lab)
        self._devices = devices
        self._unwatched = {router.owner for router in lab.plan.routers}
        self._known_sockets: dict[str, set[str]] = {}
        """The routing sockets of each entered router that need no further search."""
        self._has_lost_querier: set[str] = set()

    def note_program(self, host: str, program: str) -> None:
        """Note that a program is about to run in the background of a host."""
        self._devices.routes.leave_to(host, program)
        if host in self._unwatched:
            self._unwatched.remove(host)
            self._check_again(host)

    def note_entry(self, device: str) -> None:
        """Note that a command of a persistent lab enters a device. The lab does not know that command."""
        for router in self._known_sockets:
            self._find_routing_daemon(router)
        if device in self._unwatched:
            self._unwatched.remove(device)
            self._known_sockets[device] = self._list_routing_sockets(device)
            self._check_again(device)

    def _check_again(self, router: str) -> None:
        self._loop.call_at(self._loop.now() + _CHECK_EVERY_S, partial(self._check, router))

    def _check(self, router: str) -> None:
        if router in self._known_sockets:
            self._find_routing_daemon(router)
        self._stop_default_queriers(router)
        self._check_again(router)

    def _find_routing_daemon(self, router: str) -> None:
        """Withdraw the routes of a router on which a process can change the routing table."""
        sockets = self._list_routing_sockets(router)
        new, self._known_sockets[router] = sockets - self._known_sockets[router], sockets
        if not new:
            return
        for program in _find_owners(new):
            if program not in _IPROUTE2:
                self._devices.routes.leave_to(router, program)

    def _list_routing_sockets(self, router: str) -> set[str]:
        """Return the inodes of the rtnetlink sockets on a router."""
        return {row[-1] for row in self._read_table(router, "netlink") if int(row[1]) == socket.NETLINK_ROUTE}

    def _stop_default_queriers(self, router: str) -> None:
        """Stop the queriers that the scenario does not request, if a program has opened an IGMP socket."""
        interfaces = [host for host in self._plan.interfaces_of(router) if host.has_default_querier]
        if not interfaces or any(
            self._plan.host(route.came_in).owner == router for route in self._plan.routes
        ):
            return  # the lab forwards the routes with its own IGMP socket
        protocols = (int(row[1].rpartition(":")[2], 16) for row in self._read_table(router, "raw"))
        if socket.IPPROTO_IGMP not in protocols:
            return
        for interface in interfaces:
            self._devices.set_querier(interface.name, Dialect.IGMP, on=False)
        if router not in self._has_lost_querier:
            self._has_lost_querier.add(router)
            text = (
                f"the lab's querier on {router} has stopped, because a program there uses IGMP; "
                'if that program sends no queries, set "querier: on" on the router'
            )
            self._emit(Remark(at_s=self._clock.now(), text=text))

    def _read_table(self, router: str, name: str) -> list[list[str]]:
        with self._devices.enter_host(router):
            return [line.split() for line in read_table(name).splitlines()[1:]]


def _find_owners(inodes: set[str]) -> Iterator[str]:
    """Yield the name of each other process that has one of the sockets open."""
    targets = {f"socket:[{inode}]" for inode in inodes}
    own = Path("/proc/self").resolve()
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):  # the process has exited, or belongs to another user
            if process != own and not targets.isdisjoint(map(os.readlink, (process / "fd").iterdir())):
                yield (process / "comm").read_text().strip()
