"""The upstream memberships of an IGMP and MLD proxy.

Like igmpproxy, the lab joins the groups on ordinary sockets. The router's kernel therefore merges the source
filters and sends the reports, and the router's firewall applies to the reports and queries.
"""

import socket
from contextlib import suppress

from _mcast.net.protocols.effects import FilterMode, TableChange
from _mcast.net.sockets.groups import FAMILIES, InterfaceSelector, change_membership
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import PlanHost
from ..linux.sockets import index_of

_Join = tuple[Address, Address | None]
"""A group and a source. The source is None for a join of all sources."""


class ProxyJoins:
    """Joins the groups of one downstream interface on ``upstream``. Use it in the router's namespace.

    Each join has a separate socket, because the kernel limits the groups and sources of a socket.
    """

    def __init__(self, upstream: PlanHost) -> None:
        self._upstream = upstream
        self._sockets: dict[_Join, socket.socket] = {}

    def follow(self, change: TableChange) -> None:
        """Follow a change in the membership table of the downstream interface."""
        group = change.group
        assert group is not None
        wanted: list[_Join] = []
        if change.present and change.filter.mode is FilterMode.INCLUDE:
            wanted += ((group, source) for source in change.filter.sources)
        elif change.present:
            wanted.append((group, None))
        for join in wanted:
            if join not in self._sockets:
                self._open(join)
        for join in [join for join in self._sockets if join[0] == group and join not in wanted]:
            self._sockets.pop(join).close()

    def reopen(self) -> None:
        """Move the joins to the current thread's namespace."""
        self.close()
        for join in self._sockets:
            self._open(join)

    def close(self) -> None:
        """Leave all groups."""
        for sock in self._sockets.values():
            sock.close()

    def _open(self, join: _Join) -> None:
        group, source = join
        sock = self._sockets[join] = socket.socket(FAMILIES[group.version], socket.SOCK_DGRAM)
        with suppress(OSError):  # The router's own commands may have removed the interface.
            interface = InterfaceSelector(index=index_of(self._upstream))
            change_membership(sock, group, interface, joined=True, source=source)
