"""Exact operations on sets of packets, for comparing two versions of a packet filter.

A set is an interval decision diagram. Each node divides the values of one variable into intervals, and leads
to another node for each interval. Equal nodes are shared, so two sets are equal if their numbers are equal.
A variable is either a packet field, or any other key, which stands for a match whose result is unknown.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Hashable, Iterable, Iterator, Mapping
from ipaddress import IPv4Address, IPv6Address
from typing import NamedTuple, NewType

from multicast_harness._internal.net.protocols.firewall.conditions import Field

Packets = NewType("Packets", int)
"""The number of a set in its ``PacketSets``."""
NO_PACKETS, ALL_PACKETS = Packets(0), Packets(1)
PROTOCOL_NUMBERS = {"icmp": 1, "igmp": 2, "tcp": 6, "udp": 17, "pim": 103, "vrrp": 112}
FIELDS = (
    *(Field.STATE, Field.IN_INTERFACE, Field.OUT_INTERFACE, Field.PROTOCOL, Field.NEXT_HEADER),
    *(Field.DESTINATION_PORT, Field.MESSAGE_TYPE, Field.MESSAGE_CODE, Field.SOURCE_PORT, Field.TCP_FLAGS),
    *(Field.DESTINATION_KIND, Field.LINK_TYPE, Field.SOURCE_KIND, Field.DESTINATION, Field.SOURCE),
    *(Field.SOURCE_MAC, Field.DSCP, Field.HOPS, Field.LENGTH),
)
"""The fields that can be variables, in the order of the diagrams. Unknown matches follow them."""

_MAX_STEPS = 30_000_000
"""The number of intervals that all operations together may process, which takes about 30 s and 500 MB."""
_COPIES_PER_STEP = 4
_END = 1 << 128
"""The end of the last interval of every node, and the level of the two constant sets."""
_INTERSECTION, _UNION, _DIFFERENCE = range(3)
_Range = tuple[int, int]


class TooComplexError(Exception):
    """Raised when the comparison of two packet filters would take too long. The message names the limit."""


class _Node(NamedTuple):
    """``ends`` holds the last value of each interval, and ``sets`` the set to which the interval leads."""

    level: int
    ends: tuple[int, ...]
    sets: tuple[Packets, ...]


class PacketSets:
    """Creates and combines sets of packets of one IP version. Each operation may raise TooComplexError."""

    def __init__(self, version: int = 4) -> None:
        self.version = version
        self._levels: dict[Hashable, int] = {field: level for level, field in enumerate(FIELDS)}
        self._last: dict[Hashable, int] = dict.fromkeys(FIELDS, 0xFF)
        self._last |= dict.fromkeys((Field.SOURCE_PORT, Field.DESTINATION_PORT), 0xFFFF)
        self._last |= dict.fromkeys((Field.SOURCE, Field.DESTINATION), 2 ** (128 if version == 6 else 32) - 1)
        self._last |= {Field.LENGTH: 2**17, Field.DSCP: 63, Field.SOURCE_MAC: 2**48 - 1}
        self._nodes = [_Node(_END, (), ()), _Node(_END, (), ())]
        self._numbers: dict[_Node, Packets] = {}
        self._results: dict[tuple[int, Packets, Packets], Packets] = {}
        self._steps = 0

    def limit_values(self, field: Field, count: int) -> None:
        """Set the number of values of a field whose values are indexes of names."""
        self._last[field] = count - 1

    def where(self, variable: Hashable, ranges: Iterable[_Range] = ((1, 1),)) -> Packets:
        """Return the packets for which a variable is in one of the inclusive ranges (default: true)."""
        ends: list[int] = []
        sets: list[Packets] = []
        end, limit = -1, self._last.get(variable, 1)
        for first, last in sorted(ranges):
            if first > min(last, limit) or last <= end:
                continue
            if first > end + 1:
                _append(ends, sets, first - 1, NO_PACKETS)
            end = last if last < limit else _END
            _append(ends, sets, end, ALL_PACKETS)
        if end < _END:
            _append(ends, sets, _END, NO_PACKETS)
        return self._node(self._levels.setdefault(variable, len(self._levels)), ends, sets)

    def intersection(self, *sets: Packets) -> Packets:
        """Return the packets that are in all sets."""
        result = ALL_PACKETS
        for packets in sets:
            result = self._apply(_INTERSECTION, result, packets)
        return result

    def union(self, *sets: Packets) -> Packets:
        """Return the packets that are in any of the sets."""
        if len(sets) <= 1:
            return sets[0] if sets else NO_PACKETS
        middle = len(sets) // 2
        return self._apply(_UNION, self.union(*sets[:middle]), self.union(*sets[middle:]))

    def difference(self, packets: Packets, excluded: Packets) -> Packets:
        """Return the packets that are not in ``excluded``."""
        return self._apply(_DIFFERENCE, packets, excluded)

    def complement(self, packets: Packets) -> Packets:
        """Return all other packets."""
        return self._apply(_DIFFERENCE, ALL_PACKETS, packets)

    def certain(self, packets: Packets, assumed: Mapping[Hashable, bool]) -> Packets:
        """Return the packets that are in a set for every result of the matches that are not ``assumed``."""
        results = {self._levels[variable]: result for variable, result in assumed.items()}
        known: dict[Packets, Packets] = {NO_PACKETS: NO_PACKETS, ALL_PACKETS: ALL_PACKETS}

        def visit(number: Packets) -> Packets:
            if number not in known:
                level, ends, sets = self._nodes[number]
                if level in results:
                    known[number] = visit(sets[results[level]])
                elif level >= len(FIELDS):
                    known[number] = min(visit(sets[0]), visit(sets[1]))
                else:
                    merged: tuple[list[int], list[Packets]] = [], []
                    for end, following in zip(ends, sets, strict=True):
                        _append(*merged, end, visit(following))
                    known[number] = self._node(level, *merged)
            return known[number]

        return visit(packets)

    def example(self, packets: Packets, *preferences: Packets) -> dict[Field, _Range]:
        """Return a range for each field that restricts a part of a set, which must not be empty.

        The part meets as many of the ``preferences`` as possible, in their order.
        """
        preferred = packets
        for preference in preferences:
            preferred = self.intersection(preferred, preference) or preferred
        chosen = {field: ranges[0] for field, ranges in next(self.regions(preferred)).items()}
        found = {}
        while (node := self._nodes[packets]).level < len(FIELDS):
            field = FIELDS[node.level]
            index = bisect_left(node.ends, chosen.get(field, (0,))[0])
            found[field], packets = chosen.get(field) or self._range(node, index), node.sets[index]
        return found

    def regions(self, packets: Packets) -> Iterator[dict[Field, list[_Range]]]:
        """Divide a set into disjoint parts, each of which restricts its fields independently."""
        node = self._nodes[packets]
        if node.level >= len(FIELDS):
            yield from [{}] if packets else []
            return
        ranges: dict[Packets, list[_Range]] = {}
        for index, following in enumerate(node.sets):
            ranges.setdefault(following, []).append(self._range(node, index))
        for following, own in ranges.items():
            for region in self.regions(following):
                yield {FIELDS[node.level]: own} | region

    def _range(self, node: _Node, index: int) -> _Range:
        return node.ends[index - 1] + 1 if index else 0, min(node.ends[index], self._last[FIELDS[node.level]])

    def _node(self, level: int, ends: list[int], sets: list[Packets]) -> Packets:
        self._steps += 1 + len(ends) // _COPIES_PER_STEP
        if self._steps > _MAX_STEPS:
            raise TooComplexError(f"more than {_MAX_STEPS:,} steps")
        if len(sets) == 1:
            return sets[0]
        node = _Node(level, tuple(ends), tuple(sets))
        number = self._numbers.setdefault(node, Packets(len(self._nodes)))
        if number == len(self._nodes):
            self._nodes.append(node)
        return number

    def _apply(self, operation: int, left: Packets, right: Packets) -> Packets:
        if operation == _DIFFERENCE:
            if not left or right in (ALL_PACKETS, left):
                return NO_PACKETS
            if not right:
                return left
        else:
            if left > right:
                left, right = right, left
            if left <= ALL_PACKETS or left == right:
                return right if (left == ALL_PACKETS) is (operation == _INTERSECTION) else left
        key = operation, left, right
        result = self._results.get(key)
        if result is None:
            result = self._results[key] = self._combine(operation, left, right)
        return result

    def _combine(self, operation: int, left: Packets, right: Packets) -> Packets:
        """Merge the intervals of two nodes.

        Where the node with fewer intervals leads to a constant set, the other node's intervals are copied or
        skipped all at once. A rule for one address can then be combined quickly with a list of thousands.
        """
        few, many = self._nodes[left], self._nodes[right]
        level = min(few.level, many.level)
        few = few if few.level == level else _Node(level, (_END,), (left,))
        many = many if many.level == level else _Node(level, (_END,), (right,))
        if is_swapped := len(few.ends) > len(many.ends):
            few, many = many, few
        is_excluded = operation == _DIFFERENCE and is_swapped
        decisive = ALL_PACKETS if operation == _UNION or is_excluded else NO_PACKETS
        can_copy = operation != _DIFFERENCE or is_swapped
        ends: list[int] = []
        sets: list[Packets] = []
        start = 0
        for end, own in zip(few.ends, few.sets, strict=True):
            stop = bisect_left(many.ends, end, start)
            if own == decisive:
                _append(ends, sets, end, ALL_PACKETS if operation == _UNION else NO_PACKETS)
            elif own <= ALL_PACKETS and can_copy:
                _append(ends, sets, many.ends[start], many.sets[start])
                ends += many.ends[start + 1 : stop + 1]
                sets += many.sets[start + 1 : stop + 1]
            else:
                self._steps += stop - start
                for index in range(start, stop + 1):
                    pair = (many.sets[index], own) if is_swapped else (own, many.sets[index])
                    _append(ends, sets, many.ends[index], self._apply(operation, pair[0], pair[1]))
            ends[-1] = end
            start = stop + (many.ends[stop] == end)
        self._steps += len(few.ends)
        return self._node(level, ends, sets)


def _append(ends: list[int], sets: list[Packets], end: int, packets: Packets) -> None:
    """Add an interval to a node, or extend the last interval if it leads to the same set."""
    if sets and sets[-1] == packets:
        ends[-1] = end
    else:
        ends.append(end)
        sets.append(packets)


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
