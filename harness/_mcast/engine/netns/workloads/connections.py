"""Probe the ``connections`` entries of a plan at their times, and record the pairs that fail."""

import socket
from collections.abc import Callable, Mapping
from functools import partial
from ipaddress import IPv4Address, IPv6Address

from _mcast.analysis.observations.connection_log import connections_record
from _mcast.net.protocols.firewall.packet import VRRP
from _mcast.plan.types.connections import PlanConnections
from _mcast.plan.types.model import ExpectConnections
from ..lab_part import LabContext, LabPart
from .neighbour_faults import find_neighbour_faults
from .path_probes import Probes
from .paths import Path

_PROTOCOLS = {"tcp": socket.IPPROTO_TCP, "udp": socket.IPPROTO_UDP, "vrrp": VRRP}
_UNSPECIFIED: dict[int, IPv4Address | IPv6Address] = {4: IPv4Address(0), 6: IPv6Address(0)}
_IP_HEADER = {4: 20, 6: 40}
_UDP_HEADER = 8
_VRRP_TTL = 255
_AFTER_STEPS_S = 1e-6
_FINISH_LIMIT_S = 5.0


class ConnectionProbes(LabPart):
    """Runs all connection probes of a lab. ``namespaces`` returns the current namespace of each node."""

    def __init__(self, lab: LabContext, namespaces: Callable[[], Mapping[str, int]]) -> None:
        super().__init__(lab)
        self._entries = lab.plan.connections
        self._paths = {entry.name: [_path(entry, *pair) for pair in entry.pairs] for entry in self._entries}
        self._namespaces = namespaces
        self._remaining_s = {at_s for entry in self._entries for at_s in entry.times_s}
        expectations = lab.plan.expectations
        self._evaluated_s = {item.at_s for item in expectations if isinstance(item, ExpectConnections)}
        self._active: dict[float, Probes] = {}

    def start(self) -> None:
        """Schedule the probes. Each follows the timeline steps of its time."""
        for at_s in sorted(self._remaining_s):
            self._loop.call_at(self._clock.real(at_s) + _AFTER_STEPS_S, partial(self._probe, at_s))

    def finish(self) -> None:
        """Wait for the probes that began shortly before the end of the scenario."""
        self._loop.wait_until(lambda: not self._remaining_s, self._loop.now() + _FINISH_LIMIT_S)

    def close(self) -> None:
        """Close all sockets."""
        for probes in self._active.values():
            probes.close()

    def _probe(self, at_s: float) -> None:
        entries = [entry for entry in self._entries if at_s in entry.times_s]
        paths = dict.fromkeys(path for entry in entries for path in self._paths[entry.name])
        self._active[at_s] = Probes(tuple(paths), self._namespaces(), self._loop)
        self._active[at_s].start(partial(self._record, entries, at_s))

    def _record(self, entries: list[PlanConnections], at_s: float) -> None:
        lost = self._active.pop(at_s).lost
        self._remaining_s.remove(at_s)
        for entry in entries:
            failed = ((path.sender, path.receiver) for path in self._paths[entry.name] if path in lost)
            self._emit(connections_record(entry.name, at_s, failed))
        if lost and at_s in self._evaluated_s:  # only the verdict of an expectation has an explanation
            faults = find_neighbour_faults(self._plan, lost, self._namespaces(), at_s)
            for fault in sorted(set(faults), key=lambda fault: (fault.host, fault.address, fault.problem)):
                self._emit(fault)


def _path(entry: PlanConnections, sender: str, receiver: str) -> Path:
    addresses = dict(entry.addresses)
    address = addresses[receiver]
    source = _UNSPECIFIED[address.version]
    if entry.group is not None:  # VRRP sends on the interface of its instance, whatever the routes are
        source = addresses.get(sender, source)
    headers = {
        "tcp": 0,
        "udp": _IP_HEADER[address.version] + _UDP_HEADER,
        "vrrp": _IP_HEADER[address.version],
    }
    return Path(
        sender=sender,
        receiver=receiver,
        source=source,
        destination=entry.group or address,
        receiver_address=address,
        protocol=_PROTOCOLS[entry.protocol],
        port=entry.port,
        ttl=_VRRP_TTL,
        size=max(0, entry.size - headers[entry.protocol]),
        is_echoed=entry.protocol == "udp" or (entry.protocol == "tcp" and entry.size > 0),
    )
