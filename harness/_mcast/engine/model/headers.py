"""Build packet headers for simulated datagrams, so that a bond can hash them to select a member link."""

from __future__ import annotations

from collections.abc import Iterable

from _mcast.net.protocols.link_aggregation import datagram_headers
from _mcast.net.wire.membership import Address
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.types.model import PlanHost
from .cables import Datagram, DatagramType

_BROADCAST_MAC = b"\xff" * 6


class Headers:
    """Builds and caches datagram headers from the addresses of the plan's hosts."""

    def __init__(self, hosts: Iterable[PlanHost]) -> None:
        self._by_name = {host.name: host for host in hosts}
        self._macs: dict[Address, bytes] = {
            address: mac_bytes(host.mac)
            for host in self._by_name.values()
            for address in (host.address, host.address6, host.link_local)
            if address is not None
        }
        self._made: dict[tuple[DatagramType, str], bytes] = {}

    def of(self, datagram: Datagram) -> bytes:
        """Return the packet headers of the first frame of a datagram, which may be fragmented."""
        key = datagram.kind, datagram.to
        if key not in self._made:
            self._made[key] = self._make(*key)
        return self._made[key]

    def _make(self, kind: DatagramType, to: str) -> bytes:
        destination, mac = kind.group, _BROADCAST_MAC
        if to:
            host = self._by_name[to]
            destination, mac = host.unicast_for(kind.group), mac_bytes(host.mac)
        return datagram_headers(
            (self._macs.get(kind.source, _BROADCAST_MAC), mac),
            (kind.source, destination),
            (kind.source_port, kind.port),
            fragmented=len(kind.sizes) > 1,
        )
