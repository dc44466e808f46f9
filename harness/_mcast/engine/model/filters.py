"""Packet filters on simulated switch ports, such as ACLs, private VLANs and partitions.

Each filter is applied at the end of the link that sends the frames.
"""

from collections.abc import Mapping, Sequence

from _mcast.net.protocols.firewall.frames import packet_from_frame
from _mcast.net.protocols.firewall.packet import Packet
from _mcast.net.wire.membership import Address
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.types.filtering import LinkFilter, PartitionFilter, link_filters, partition_filters
from _mcast.plan.types.model import End, Plan
from _mcast.plan.types.partitions import Partition
from .cables import DatagramType, LinkEnd

_SOURCE_MAC = slice(6, 12)


def install_link_filters(
    plan: Plan, ends: Mapping[tuple[str, str], LinkEnd], partitions: Sequence[Partition] = ()
) -> None:
    """Replace the packet filters on the sending ends of the simulated links.

    The filters are those of all switch ports, and those that implement the given partitions.
    """
    macs: dict[Address | str, bytes] = {
        key: mac_bytes(host.mac) for host in plan.hosts for key in (host.name, *host.ip_addresses)
    }
    found: dict[End, Sequence[LinkFilter | PartitionFilter]] = dict(link_filters(plan))
    for host in plan.hosts:
        port = End(device=host.switch, port=host.port)
        found[port] = (*found.get(port, ()), *partition_filters(plan, partitions, host))
    for link_end in ends.values():
        link_end.filter = None
    for end, filters in found.items():
        ends[end.device, end.port].filter = _EndFilter(filters, macs) if filters else None


class _EndFilter:
    """The packet filters that apply to the traffic sent from one end of a simulated link.

    The filters never change, so the result for each datagram type is cached.
    """

    def __init__(
        self, filters: Sequence[LinkFilter | PartitionFilter], macs: Mapping[Address | str, bytes]
    ) -> None:
        self._filters = filters
        self._macs = macs
        self._results: dict[tuple[DatagramType, bool], bool] = {}

    def passes_frame(self, frame: bytes) -> bool:
        """Return whether the packet filters permit an IGMP, MLD or PIM frame."""
        return self._passes(packet_from_frame(frame), frame[_SOURCE_MAC])

    def passes(self, kind: DatagramType, *, later: bool = False) -> bool:
        """Return whether the packet filters permit datagrams of a type, or their later fragments."""
        key = (kind, later)
        if key not in self._results:
            source_mac = self._macs.get(kind.router or kind.source, b"")
            self._results[key] = self._passes(kind.packet(), source_mac, later=later)
        return self._results[key]

    def _passes(self, packet: Packet, source_mac: bytes, *, later: bool = False) -> bool:
        return not any(item.dropping_rule(packet, source_mac, later=later) for item in self._filters)
