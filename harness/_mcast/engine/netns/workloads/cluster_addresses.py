"""Record when a cluster node cannot use one of its addresses, for the built-in node and for corosync."""

import errno
import socket
from collections.abc import Iterator
from ipaddress import ip_network

from _mcast.analysis.observations.model import ClusterAddress
from _mcast.engine.common.host_programs import address_of
from _mcast.net.protocols.totem.program import DOWNCHECK_S
from _mcast.net.sockets.groups import FAMILIES, sockaddr
from _mcast.net.sockets.interfaces import interfaces
from _mcast.net.sockets.local_addresses import own_addresses
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from ..lab_part import LabContext, LabPart
from ..network.devices import Devices


class AddressWatch(LabPart):
    """Checks the addresses of one node on request, and then periodically while one of them is unusable."""

    def __init__(self, lab: LabContext, tool: PlanCorosync, host: str, devices: Devices) -> None:
        super().__init__(lab)
        self._tool, self._host = tool, host
        self._devices = devices
        self._ports = dict(_find_ports(lab.plan, tool, host))
        self._states = dict.fromkeys(self._ports, ("", ""))
        self._is_scheduled = False
        self.problem = ""
        """The result of the last check."""

    def check(self, *, is_starting: bool = False) -> str:
        """Record any change, and return the problem with the first link's address, or an empty string.

        The ports are tested only before a start, because afterwards the node itself occupies them.
        """
        with self._devices.enter_host(self._host):
            states = {address: self._inspect(address, is_starting=is_starting) for address in self._ports}
        now_s = self._clock.now()
        for address, (problem, substitute) in states.items():
            if (problem, substitute) != self._states[address]:
                self._emit(
                    ClusterAddress(
                        at_s=now_s,
                        tool=self._tool.number,
                        host=self._host,
                        address=str(address),
                        port=self._ports[address],
                        problem=problem,
                        substitute=substitute,
                    )
                )
        self._states = states
        problems = [problem for problem, _ in states.values()]
        if any(problems) and not self._is_scheduled:
            self._is_scheduled = True
            self._loop.call_at(self._clock.real(now_s + DOWNCHECK_S), self._poll)
        self.problem = problems[0]
        return self.problem

    def check_again(self) -> None:
        """Record any change while the node is running."""
        self.check()

    def _poll(self) -> None:
        self._is_scheduled = False
        self.check()

    def _inspect(self, address: Address, *, is_starting: bool) -> tuple[str, str]:
        """Return the ``problem`` and the ``substitute`` of an address in the current namespace."""
        if self._states[address][0] == "in-use" and not is_starting:
            return self._states[address]
        assigned = own_addresses()
        indexes = {own.index for own in assigned if own.address == address}
        if not indexes:
            near = (own for own in assigned if address in ip_network((own.address, own.prefix_length), False))
            return "missing", next((str(own.address) for own in near), "")
        if not any(interface.up for interface in interfaces() if interface.index in indexes):
            return "down", ""
        with socket.socket(FAMILIES[address.version], socket.SOCK_DGRAM) as sock:
            try:
                sock.bind(sockaddr(address, self._ports[address] if is_starting else 0, min(indexes)))
            except OSError as error:
                return {errno.EADDRINUSE: "in-use", errno.EADDRNOTAVAIL: "tentative"}.get(
                    error.errno or 0, ""
                ), ""
        return "", ""


def _find_ports(plan: Plan, tool: PlanCorosync, host: str) -> Iterator[tuple[Address, int]]:
    """Yield the address and the port of each of a node's links."""
    own = tool.on(host)
    for link in own.knet.links:
        yield address_of(plan.host(tool.endpoints(link)[tool.hosts.index(host)]), tool), own.port_of(link)
