"""Build packet headers for simulated datagrams, so that a bond can hash them to select a member link."""

from _mcast.net.protocols.link_aggregation import datagram_headers
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.topology.next_hops import NextHops
from _mcast.plan.types.model import Plan
from .cables import Datagram, DatagramType

_BROADCAST_MAC = b"\xff" * 6


class Headers:
    """Builds and caches datagram headers from the addresses of the plan's hosts."""

    def __init__(self, plan: Plan) -> None:
        self._plan = plan
        self._next_hops = NextHops(plan.hosts, plan.links)
        self._made: dict[tuple[DatagramType, str], bytes] = {}

    def of(self, datagram: Datagram) -> bytes:
        """Return the packet headers of the first frame of a datagram, which may be fragmented."""
        key = datagram.kind, datagram.to
        if key not in self._made:
            self._made[key] = self._make(*key)
        return self._made[key]

    def _make(self, kind: DatagramType, to: str) -> bytes:
        destination, mac = kind.group, _BROADCAST_MAC
        origin = self._plan.host(kind.router) if kind.router else self._plan.host_with(kind.source)
        if to:
            host = self._plan.host(to)
            next_hop = host if origin is None else self._next_hops.neighbour(origin, host)
            destination, mac = host.unicast_for(kind.group), mac_bytes(next_hop.mac)
        return datagram_headers(
            (_BROADCAST_MAC if origin is None else mac_bytes(origin.mac), mac),
            (kind.source, destination),
            (kind.source_port, kind.port),
            fragmented=len(kind.sizes) > 1,
        )
