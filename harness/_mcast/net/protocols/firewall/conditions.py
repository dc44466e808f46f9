"""Match conditions of firewall rules, which compare packet fields with numeric ranges or names."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from enum import Enum, auto


class Field(Enum):
    """A packet field that a firewall condition tests.

    Numeric fields are compared with ranges, and all other fields are compared with names.
    """

    VERSION = "version"
    PROTOCOL = "protocol"
    NEXT_HEADER = "next header"
    SOURCE = "source"
    DESTINATION = "destination"
    SOURCE_PORT = "source port"
    DESTINATION_PORT = "destination port"
    SOURCE_PORT_BYTES = "bytes of the source port"
    DESTINATION_PORT_BYTES = "bytes of the destination port"
    """The raw bytes at the offset of the destination port.

    On Linux 6.1 to 6.18, nft reads these bytes even from IP fragments that contain no port numbers.
    """
    TCP_FLAGS = "TCP flags"
    MESSAGE_TYPE = "message type"
    MESSAGE_CODE = "message code"
    HOPS = "hops"
    LENGTH = "length"
    DSCP = "DSCP"
    SOURCE_MAC = "source MAC address"
    MARK = "mark"
    LINK_TYPE = "link type"
    SOURCE_KIND = "kind of source"
    DESTINATION_KIND = "kind of destination"
    IN_INTERFACE = "incoming interface"
    OUT_INTERFACE = "outgoing interface"
    STATE = "state"
    TRANSLATED = "translated"
    """The conntrack status ``snat`` or ``dnat``.

    No packet has this status, because the firewall model rejects NAT rules.
    """


ALL_PORTS = (Field.SOURCE_PORT, Field.DESTINATION_PORT, Field.SOURCE_PORT_BYTES, Field.DESTINATION_PORT_BYTES)


@dataclass(frozen=True, slots=True, kw_only=True)
class RangeCondition:
    """A firewall condition that compares a numeric packet field with a list of inclusive ranges.

    The condition matches if the value is in any range or, when negated, in no range. It never matches if the
    packet lacks the field. ``bits`` is a mask applied before the comparison.
    """

    field: Field
    ranges: tuple[tuple[int, int], ...]
    negated: bool = False
    bits: int = -1

    def holds(self, value: int | str | None) -> bool:
        """Return whether the condition matches this field value."""
        if not isinstance(value, int):
            return False
        return any(low <= value & self.bits <= high for low, high in self.ranges) is not self.negated


@dataclass(frozen=True, slots=True, kw_only=True)
class NameCondition:
    """A firewall condition that compares a packet field with a list of names.

    The condition matches if any name matches or, when negated, if no name matches. A name that ends with
    ``*`` matches as a prefix.
    """

    field: Field
    names: tuple[str, ...]
    negated: bool = False

    def holds(self, value: int | str | None) -> bool:
        """Return whether the condition matches this field value."""
        if not isinstance(value, str):
            return False
        found = any(
            value.startswith(name[:-1]) if name.endswith("*") else value == name for name in self.names
        )
        return found is not self.negated


@dataclass(frozen=True, slots=True, kw_only=True)
class AnyOf:
    """A firewall condition that combines several alternatives, each of which is a list of conditions.

    It matches if every condition in at least one alternative matches. ``negated`` inverts the result.
    """

    options: tuple[tuple[RangeCondition | NameCondition, ...], ...]
    negated: bool = False


Condition = RangeCondition | NameCondition | AnyOf


class MatchKind(Enum):
    """The information on which the result of an unknown match depends."""

    PACKET = auto()
    """The packet, or state that the match does not change."""
    ADDRESS_SET = auto()
    """The members of an IP set."""
    BRIDGE_PORT = auto()
    RATE = auto()
    """The rate or the amount of the traffic that reaches the rule."""
    RANDOM = auto()
    HISTORY = auto()
    """A list of earlier packets, which the match also updates."""


@dataclass(frozen=True, slots=True, kw_only=True)
class UnknownMatch:
    """A match that cannot be evaluated from the fields of a packet. Messages call it ``name``.

    Matches with the same ``tokens`` test the same property. If there are ``values``, the match tests whether
    the property has one of them. ``usual`` is the result, before negation, for a packet from a host on the
    same network: such a packet passes the reverse path check, is not tunnelled, bridged or fragmented, and
    stays below rate limits. ``subject`` names an IP set or a bridge port, and ``field`` is the address or the
    interface that it applies to. ``header`` is an equivalent condition before negation, on a field that sets
    of packets have but that single packets lack.
    """

    name: str
    tokens: tuple[str, ...]
    values: tuple[str, ...] = ()
    negated: bool = False
    kind: MatchKind = MatchKind.PACKET
    usual: bool | None = None
    subject: str = ""
    field: Field | None = None
    header: RangeCondition | None = None

    @property
    def tests_fragments(self) -> bool:
        """Whether the match examines the fragmentation fields of IPv4 or the fragment header of IPv6."""
        return self.name in {"-f", "-m frag", "ip frag-off", "exthdr frag"} or self.name.startswith("frag ")

    @property
    def assumed(self) -> bool | None:
        """The usual result after negation, or None if there is no usual result."""
        return None if self.usual is None else self.usual is not self.negated


def simple_conditions(conditions: Iterable[Condition]) -> Iterator[RangeCondition | NameCondition]:
    """Yield the conditions on single fields, including those in alternatives."""
    for condition in conditions:
        if isinstance(condition, AnyOf):
            for option in condition.options:
                yield from option
        else:
            yield condition


def exactly(asked: Field, *numbers: int, negated: bool = False) -> RangeCondition:
    """Return a condition that matches if a packet field equals any of the given numbers."""
    return RangeCondition(field=asked, ranges=tuple((number, number) for number in numbers), negated=negated)
