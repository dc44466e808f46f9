"""Evaluates the IPv4 access lists (ACLs) of a switch.

The first matching entry applies, and a packet that matches no entry is denied. The planner and the diagnosis
convert entries to the same match conditions. The simulation tests single packets against the conditions,
whereas the diagnosis tests sets of packets, because it may not know every address and port.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from ipaddress import IPv4Address, IPv4Network, collapse_addresses, summarize_address_range
from itertools import compress, pairwise
from typing import NamedTuple

from _mcast.config.acl_conditions import Range, address_range, match_conditions
from _mcast.net.protocols.firewall.conditions import Field, RangeCondition
from _mcast.net.protocols.firewall.packet_sets import PROTOCOL_NUMBERS, TooComplexError
from _mcast.net.wire.ipv4 import ANY_ADDRESS
from .devices import AclEntry

MULTICAST = IPv4Network("224.0.0.0/4")
_IMPLICIT_DENY = AclEntry(action="deny")
PacketSet = Mapping[Field, Range]
"""The inclusive range of each packet field in a set of packets. A missing field may have any value."""
PERMIT_ALL = AclEntry(action="permit")


class DeniedPackets(NamedTuple):
    """Some packets that a new access list denies, with the deciding entries of the old and the new list."""

    packets: PacketSet
    permit: AclEntry
    deny: AclEntry


@lru_cache(maxsize=4096)
def _conditions(entry: AclEntry) -> tuple[RangeCondition, ...]:
    return match_conditions(
        PROTOCOL_NUMBERS.get(entry.protocol) or int(entry.protocol or 0) or None,
        IPv4Network(entry.source or ANY_ADDRESS),
        _port_ranges(entry.source_ports),
        IPv4Network(entry.destination or ANY_ADDRESS),
        _port_ranges(entry.destination_ports),
    )


def _port_ranges(ports: str) -> tuple[Range, ...]:
    first, _, last = ports.partition("-")
    return ((int(first), int(last or first)),) if ports else ()


def deciding_entries(entries: Iterable[AclEntry], packets: PacketSet) -> list[AclEntry]:
    """Return the entries that are the first match for a packet in the set, or all if the list is too complex.

    The last result has no line number if it is the implicit deny.
    """
    from .access_list_walk import first_matches  # noqa: PLC0415  for start-up time

    listed = (_IMPLICIT_DENY, *entries)
    try:
        return [listed[position] for position in first_matches(_rules(listed[1:]), packets)]
    except TooComplexError:
        return [*listed[1:], _IMPLICIT_DENY]


def _rules(entries: Iterable[AclEntry]) -> list[tuple[tuple[RangeCondition, ...], bool]]:
    return [(_conditions(entry), entry.action == "permit") for entry in entries]


def denies(entries: Iterable[AclEntry], packets: PacketSet, *, is_certain: bool = True) -> bool:
    """Return whether a list denies every packet in the set or, unless ``is_certain``, may deny any packet."""
    actions = {entry.action for entry in deciding_entries(entries, packets)}
    return actions == {"deny"} if is_certain else "deny" in actions


def matched_packets(entry: AclEntry) -> PacketSet:
    """Return the packets that an entry matches."""
    return {condition.field: condition.ranges[0] for condition in _conditions(entry)}


def denied_groups(entries: Iterable[AclEntry], packets: PacketSet) -> tuple[str, ...]:
    """Return the multicast prefixes to which a list denies every packet in the set."""
    first, last = address_range(MULTICAST)
    candidates = deciding_entries(entries, {**packets, Field.DESTINATION: (first, last)})
    destinations = [address_range(IPv4Network(entry.destination or MULTICAST)) for entry in candidates]
    # The result can change only where the destination prefix of an entry starts or ends.
    boundaries = {first, last + 1}
    for low, high in destinations:
        boundaries |= {max(low, first), min(high, last) + 1}
    denied: list[IPv4Network] = []
    for start, end in pairwise(sorted(boundaries)):
        relevant = compress(candidates, (low <= start <= high for low, high in destinations))
        if denies(relevant, {**packets, Field.DESTINATION: (start, end - 1)}):
            denied += summarize_address_range(IPv4Address(start), IPv4Address(end - 1))
    return tuple(map(str, collapse_addresses(denied)))


def matches_everything(entry: AclEntry) -> bool:
    """Return whether an access list entry has no conditions and therefore matches every packet."""
    return entry == AclEntry(action=entry.action)


def newly_denied(old: Sequence[AclEntry], new: Sequence[AclEntry]) -> Iterator[DeniedPackets]:
    """Yield an example for each pair of entries with which ``old`` permits packets and ``new`` denies them.

    Raises TooComplexError.
    """
    from .access_list_walk import new_denials  # noqa: PLC0415  for start-up time

    before, after = (_IMPLICIT_DENY, *old), (_IMPLICIT_DENY, *new)
    for packets, permit, deny in new_denials(_rules(old), _rules(new)):
        yield DeniedPackets(packets, before[permit], after[deny])
