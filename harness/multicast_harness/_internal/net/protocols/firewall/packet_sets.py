"""Exact operations on sets of packets, for comparing two versions of a packet filter.

A set is an interval decision diagram. Each node divides the values of one variable into intervals, and leads
to another node for each interval. Equal nodes are shared, so two sets are equal if their numbers are equal.
A variable is either a packet field or a string that stands for a match whose result is unknown.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping
from enum import Enum, auto
from ipaddress import IPv4Address, IPv6Address
from typing import NamedTuple, NewType

from multicast_harness._internal.net.protocols.firewall.conditions import Field

Packets = NewType("Packets", int)
"""The number of a set in its ``PacketSets``."""
NO_PACKETS, ALL_PACKETS = Packets(0), Packets(1)
PROTOCOL_NUMBERS = {"icmp": 1, "igmp": 2, "tcp": 6, "udp": 17, "pim": 103, "vrrp": 112}
FIELDS = (
    *(Field.STATE, Field.IN_INTERFACE, Field.OUT_INTERFACE, Field.PROTOCOL, Field.DESTINATION_PORT),
    *(Field.MESSAGE_TYPE, Field.MESSAGE_CODE, Field.SOURCE_PORT, Field.DESTINATION_KIND, Field.DESTINATION),
    Field.SOURCE,
)
"""The fields that can be variables, in the order of the diagrams. Unknown matches follow them."""

_MAX_STEPS = 1_000_000
"""The number of intervals that all operations together may process, which takes about a second."""
_Range = tuple[int, int]
_Branches = tuple[tuple[float, Packets], ...]
"""The last value and the set of each interval. The first interval starts at 0, and the last has no end."""


class TooComplexError(Exception):
    """Raised when the comparison of two packet filters would take too long."""


class _Node(NamedTuple):
    level: float
    branches: _Branches


class _Operation(Enum):
    INTERSECTION = auto()
    UNION = auto()
    DIFFERENCE = auto()


class PacketSets:
    """Creates and combines sets of packets. Each operation may raise TooComplexError."""

    def __init__(self) -> None:
        self._levels: dict[Field | str, int] = {field: level for level, field in enumerate(FIELDS)}
        self._nodes = [_Node(math.inf, ()), _Node(math.inf, ())]
        self._numbers: dict[_Node, Packets] = {}
        self._results: dict[tuple[_Operation, Packets, Packets], Packets] = {}
        self._certain: dict[Packets, Packets] = {}
        self._steps = 0

    def where(self, variable: Field | str, ranges: Iterable[_Range]) -> Packets:
        """Return the packets for which a variable is in one of the inclusive ranges."""
        branches: list[tuple[float, Packets]] = []
        end = -1
        for first, last in sorted(ranges):
            if first > end + 1:
                branches.append((first - 1, NO_PACKETS))
            if last > end:
                branches.append((last, ALL_PACKETS))
            end = max(end, first - 1, last)
        level = self._levels.setdefault(variable, len(self._levels))
        return self._node(level, [*branches, (math.inf, NO_PACKETS)])

    def intersection(self, *sets: Packets) -> Packets:
        """Return the packets that are in all sets."""
        result = ALL_PACKETS
        for packets in sets:
            result = self._apply(_Operation.INTERSECTION, result, packets)
        return result

    def union(self, *sets: Packets) -> Packets:
        """Return the packets that are in any of the sets."""
        if len(sets) <= 1:
            return sets[0] if sets else NO_PACKETS
        middle = len(sets) // 2
        return self._apply(_Operation.UNION, self.union(*sets[:middle]), self.union(*sets[middle:]))

    def difference(self, packets: Packets, excluded: Packets) -> Packets:
        """Return the packets that are not in ``excluded``."""
        return self._apply(_Operation.DIFFERENCE, packets, excluded)

    def certain(self, packets: Packets) -> Packets:
        """Return the packets that are in a set for every result of the unknown matches."""
        level, branches = self._nodes[packets]
        if level >= len(FIELDS):
            return ALL_PACKETS if packets == ALL_PACKETS else NO_PACKETS
        if packets not in self._certain:
            self._certain[packets] = self._node(level, [(last, self.certain(to)) for last, to in branches])
        return self._certain[packets]

    def example(self, packets: Packets, within: Packets = ALL_PACKETS) -> dict[Field, _Range]:
        """Return a range for each field that restricts a part of a set, which must not be empty.

        ``within`` contains the valid values of the fields. A field that may have any valid value is omitted.
        """
        ranges, valid = {}, self.example(within) if within != ALL_PACKETS else {}
        while (level := self._nodes[packets].level) < len(FIELDS):
            first = 0
            for last, following in self._nodes[packets].branches:
                if following != NO_PACKETS:
                    break
                first = int(last) + 1
            ranges[FIELDS[int(level)]], packets = (first, int(min(last, 2**128 - 1))), following
        return {field: found for field, found in ranges.items() if found != valid.get(field)}

    def valid(self, version: int) -> Packets:
        """Return the packets of an IP version whose numeric fields have possible values."""
        bits = dict.fromkeys((Field.PROTOCOL, Field.MESSAGE_TYPE, Field.MESSAGE_CODE), 8)
        bits |= dict.fromkeys((Field.SOURCE_PORT, Field.DESTINATION_PORT), 16)
        bits |= dict.fromkeys((Field.SOURCE, Field.DESTINATION), 32 if version == 4 else 128)
        return self.intersection(*(self.where(field, [(0, 2**size - 1)]) for field, size in bits.items()))

    def _node(self, level: float, branches: Iterable[tuple[float, Packets]]) -> Packets:
        merged: list[tuple[float, Packets]] = []
        for branch in branches:
            self._steps += 1
            if merged and merged[-1][1] == branch[1]:
                merged.pop()
            merged.append(branch)
        if self._steps > _MAX_STEPS:
            raise TooComplexError
        if len(merged) == 1:
            return merged[0][1]
        node = _Node(level, tuple(merged))
        if node not in self._numbers:
            self._numbers[node] = Packets(len(self._nodes))
            self._nodes.append(node)
        return self._numbers[node]

    def _apply(self, operation: _Operation, left: Packets, right: Packets) -> Packets:
        if (known := _shortcut(operation, left, right)) is not None:
            return known
        key = operation, left, right
        if key not in self._results:
            self._results[key] = self._combine(operation, left, right)
        return self._results[key]

    def _combine(self, operation: _Operation, left: Packets, right: Packets) -> Packets:
        level = min(self._nodes[left].level, self._nodes[right].level)
        lefts, rights = (
            self._nodes[side].branches if self._nodes[side].level == level else ((math.inf, side),)
            for side in (left, right)
        )
        branches, left_index, right_index = [], 0, 0
        while left_index < len(lefts):
            (left_last, left_set), (right_last, right_set) = lefts[left_index], rights[right_index]
            branches.append((min(left_last, right_last), self._apply(operation, left_set, right_set)))
            left_index += left_last <= right_last
            right_index += right_last <= left_last
        return self._node(level, branches)


def _shortcut(operation: _Operation, left: Packets, right: Packets) -> Packets | None:
    """Return the result of an operation if it is a constant or one of the operands, and otherwise None."""
    if operation is _Operation.DIFFERENCE:
        if left == NO_PACKETS or right in {ALL_PACKETS, left}:
            return NO_PACKETS
        return left if right == NO_PACKETS else None
    neutral = NO_PACKETS if operation is _Operation.UNION else ALL_PACKETS
    if left == neutral or right in {neutral, left}:
        return right if left == neutral else left
    return min(left, right) if min(left, right) <= ALL_PACKETS else None


def describe_packet(packets: Mapping[Field, _Range], version: int = 4) -> str:
    """Describe a packet of a set, as in "tcp from 10.0.1.1 to 10.0.2.5 port 22".

    Fields that may have any value are omitted.
    """
    first, last = packets.get(Field.PROTOCOL, (0, 255))
    names = PROTOCOL_NUMBERS if version == 4 else {"tcp": 6, "udp": 17, "icmpv6": 58}
    known = (name for name, number in names.items() if first <= number <= last)
    words = [next(known, f"protocol {first}") if Field.PROTOCOL in packets else "IP traffic"]
    for word, address, port in (
        ("from", Field.SOURCE, Field.SOURCE_PORT),
        ("to", Field.DESTINATION, Field.DESTINATION_PORT),
    ):
        if address in packets or port in packets:
            words.append(word)
        if address in packets:
            first, last = packets[address]
            number = min(first + 1, last)  # the first address may be a network's
            words.append(str(IPv4Address(number) if version == 4 else IPv6Address(number)))
        if port in packets:
            words.append(f"port {packets[port][0] or packets[port][1]}")
    return " ".join(words)
