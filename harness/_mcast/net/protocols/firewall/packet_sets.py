"""Exact operations on sets of packets, for comparing two versions of a packet filter.

A set is an interval decision diagram. Each node divides the values of one variable into intervals, and leads
to another node for each interval. Equal nodes are shared, so two sets are equal if their numbers are equal.
A variable is either a packet field, or any other key, which stands for a match whose result is unknown.

An address has one level for each of its digits. Two long address lists that differ in one entry then share
most of their nodes, as when each of many ports has its own clients and the same bans apply to all ports.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Hashable, Iterable, Iterator, Mapping
from ipaddress import IPv4Address, IPv6Address
from typing import NamedTuple, NewType

from .conditions import Field

Packets = NewType("Packets", int)
"""The number of a set in its ``PacketSets``."""
NO_PACKETS, ALL_PACKETS = Packets(0), Packets(1)
PROTOCOL_NUMBERS = {"icmp": 1, "igmp": 2, "tcp": 6, "udp": 17, "pim": 103, "vrrp": 112}
FIELDS = (
    Field.STATE,
    Field.IN_INTERFACE,
    Field.OUT_INTERFACE,
    Field.PROTOCOL,
    Field.NEXT_HEADER,
    Field.DESTINATION_PORT,
    Field.MESSAGE_TYPE,
    Field.MESSAGE_CODE,
    Field.SOURCE_PORT,
    Field.TCP_FLAGS,
    Field.DESTINATION_KIND,
    Field.LINK_TYPE,
    Field.SOURCE_KIND,
    Field.DESTINATION,
    Field.SOURCE,
    Field.SOURCE_MAC,
    Field.DSCP,
    Field.HOPS,
    Field.LENGTH,
)
"""The fields that can be variables, in the order of the diagrams. Unknown matches follow them."""

_ADDRESS_DIGITS = {4: (8, 8, 8, 8), 6: (16, 8, 8, 16, 8, 8, 48, 8, 8)}
"""The widths of an address's digits in bits. They are narrow where the entries of lists usually differ."""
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


class _Digit(NamedTuple):
    """The part of a field that one level tests. ``shift`` is the number of bits that later levels test."""

    field: Field
    shift: int = 0
    width: int = 0


class PacketSets:
    """Creates and combines sets of packets of one IP version. Each operation may raise TooComplexError."""

    def __init__(self, version: int = 4) -> None:
        self.version = version
        self._digits = [digit for field in FIELDS for digit in _digits(field, version)]
        self._levels: dict[Hashable, int] = {}
        for level, digit in enumerate(self._digits):
            self._levels.setdefault(digit.field, level)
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
        next_level = len(self._digits) + len(self._levels) - len(FIELDS)
        return self._divide(self._levels.setdefault(variable, next_level), ends, sets)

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
                elif level >= len(self._digits):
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
        while field := self._first_field(packets):
            value = chosen.get(field, (0,))[0]
            values, packets = next(part for part in self._intervals(packets, field) if part[0][1] >= value)
            found[field] = chosen.get(field) or values
        return found

    def regions(self, packets: Packets) -> Iterator[dict[Field, list[_Range]]]:
        """Divide a set into disjoint parts, each of which restricts its fields independently."""
        field = self._first_field(packets)
        if field is None:
            yield from [{}] if packets else []
            return
        ranges: dict[Packets, list[_Range]] = {}
        for values, following in self._intervals(packets, field):
            ranges.setdefault(following, []).append(values)
        for following, own in ranges.items():
            for region in self.regions(following):
                yield {field: own} | region

    def _first_field(self, packets: Packets) -> Field | None:
        level = self._nodes[packets].level
        return self._digits[level].field if level < len(self._digits) else None

    def _intervals(self, packets: Packets, field: Field) -> Iterator[tuple[_Range, Packets]]:
        """Yield the intervals of a set's first field, each with the set to which it leads."""
        ends: list[int] = []
        sets: list[Packets] = []

        def visit(number: Packets, level: int, base: int) -> None:
            node, (_, shift, width) = self._nodes[number], self._digits[level]
            node = node if node.level == level else _Node(level, (_END,), (number,))
            first = 0
            for end, following in zip(node.ends, node.sets, strict=True):
                last = min(end, 2**width - 1 if width else self._last[field])
                if self._first_field(following) is field:
                    for value in range(first, last + 1):
                        visit(following, level + 1, base + (value << shift))
                else:
                    _append(ends, sets, base + ((last + 1) << shift) - 1, following)
                first = last + 1

        visit(packets, self._levels[field], 0)
        for previous, end, following in zip((-1, *ends), ends, sets, strict=False):
            yield (previous + 1, end), following

    def _divide(self, level: int, ends: list[int], sets: list[Packets]) -> Packets:
        """Return the set for the intervals of a variable, with a node for each digit that they test."""
        if len(sets) == 1 or level >= len(self._digits) or not self._digits[level].shift:
            return self._node(level, ends, sets)
        _, shift, width = self._digits[level]
        divided: tuple[list[int], list[Packets]] = [], []
        digit = 0
        while digit < 2**width:
            base = digit << shift
            start, stop = bisect_left(ends, base), bisect_left(ends, base + 2**shift - 1)
            if start == stop:
                following, digit = sets[start], (ends[start] + 1) >> shift
            else:
                inner = [*(end - base for end in ends[start:stop]), _END]
                following, digit = self._divide(level + 1, inner, sets[start : stop + 1]), digit + 1
            _append(*divided, digit - 1 if digit < 2**width else _END, following)
        return self._node(level, *divided)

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


def _digits(field: Field, version: int) -> Iterator[_Digit]:
    if field not in (Field.SOURCE, Field.DESTINATION):
        yield _Digit(field)
        return
    widths = _ADDRESS_DIGITS[version or 4]
    for index, width in enumerate(widths):
        yield _Digit(field, sum(widths[index + 1 :]), width)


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
