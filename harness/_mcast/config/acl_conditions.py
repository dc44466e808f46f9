"""Convert the fields of an access list entry to match conditions, for the planner and the diagnosis."""

from __future__ import annotations

from ipaddress import IPv4Network

from ..net.protocols.firewall.conditions import Field, RangeCondition
from ..net.wire.ipv4 import ANY_ADDRESS

Range = tuple[int, int]


def address_range(prefix: IPv4Network) -> Range:
    """Return the first and last address of a prefix as numbers."""
    return int(prefix.network_address), int(prefix.broadcast_address)


def match_conditions(
    protocol: int | None,
    source: IPv4Network,
    source_ports: tuple[Range, ...],
    destination: IPv4Network,
    destination_ports: tuple[Range, ...],
) -> tuple[RangeCondition, ...]:
    """Return the conditions that an IPv4 packet must meet to match an entry with the given fields."""
    ranges = {
        Field.PROTOCOL: () if protocol is None else ((protocol, protocol),),
        Field.SOURCE: () if source == ANY_ADDRESS else (address_range(source),),
        Field.SOURCE_PORT: source_ports,
        Field.DESTINATION: () if destination == ANY_ADDRESS else (address_range(destination),),
        Field.DESTINATION_PORT: destination_ports,
    }
    return tuple(RangeCondition(field=field, ranges=spans) for field, spans in ranges.items() if spans)
