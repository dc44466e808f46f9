"""Find the neighbour entries and missing addresses that can explain failed connection probes."""

import socket
import struct
from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from ipaddress import ip_address

from _mcast.analysis.observations.host_checks import NeighbourFault
from _mcast.net.sockets.rtnetlink import RTM_GETNEIGH, RTM_NEWNEIGH, dump, parse_attributes
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import Plan
from ..linux.interfaces import all_addresses
from ..linux.namespaces import inside
from ..switches.mac_table import learned_ports
from .paths import Path

_NEIGHBOUR_BODY = struct.Struct("=B7xH2x")
"""struct ndmsg: the address family and the state."""
_NDA_DST, _NDA_LLADDR = 1, 2
_NUD_INCOMPLETE, _NUD_FAILED, _NUD_NOARP = 0x01, 0x20, 0x40


def find_neighbour_faults(
    plan: Plan, lost: Iterable[Path], namespaces: Mapping[str, int], at_s: float
) -> Iterator[NeighbourFault]:
    """Yield the faults on the end hosts of the lost paths, and on the routers."""
    owned: dict[str, frozenset[bytes]] = {}
    for owner in dict.fromkeys(host.owner for host in plan.hosts):
        with inside(namespaces[owner]):
            owned[owner] = all_addresses()
    involved = {host.owner for host in plan.hosts if host.forwards}
    for path in lost:
        involved.update((path.sender, path.receiver))
        if path.receiver_address.packed not in owned[path.receiver]:
            address = str(path.receiver_address)
            yield NeighbourFault(at_s=at_s, host=path.receiver, address=address, problem="missing")
    for host in sorted(involved):
        with inside(namespaces[host]):
            entries = list(_read_entries())
        for neighbour, mac in entries:
            if not mac:
                yield NeighbourFault(at_s=at_s, host=host, address=str(neighbour), problem="unresolved")
                continue
            holders = [owner for owner, addresses in owned.items() if neighbour.packed in addresses]
            if not holders:
                continue
            others = [
                owner for owner, addresses in owned.items() if mac in addresses and owner not in holders
            ]
            fault = partial(NeighbourFault, at_s=at_s, host=host, address=str(neighbour), mac=mac.hex(":"))
            if not any(mac in owned[holder] for holder in holders):
                yield fault(problem="stale", mac_owner=others[0] if others else "")
                continue
            for other in plan.hosts:
                if other.owner in others and other.port in learned_ports(namespaces[other.switch], mac):
                    yield fault(problem="diverted", mac_owner=other.name)


def _read_entries() -> Iterator[tuple[Address, bytes]]:
    """Yield each neighbour of the current namespace with its MAC address, which is empty if unresolved."""
    for message in dump(RTM_GETNEIGH, bytes(_NEIGHBOUR_BODY.size), RTM_NEWNEIGH, "neighbours"):
        family, state = _NEIGHBOUR_BODY.unpack_from(message)
        if family not in (socket.AF_INET, socket.AF_INET6) or state & _NUD_NOARP:
            continue
        values = parse_attributes(message[_NEIGHBOUR_BODY.size :])
        if state & (_NUD_INCOMPLETE | _NUD_FAILED):
            yield ip_address(values[_NDA_DST]), b""
        elif _NDA_LLADDR in values:
            yield ip_address(values[_NDA_DST]), values[_NDA_LLADDR]
