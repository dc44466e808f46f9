"""Match conditions of firewall rules, which compare packet fields with numeric ranges or names."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum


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

    nft reads these bytes even from IP fragments that contain no port numbers (seen on Linux 6.18).
    """
    MESSAGE_TYPE = "message type"
    MESSAGE_CODE = "message code"
    HOPS = "hops"
    LENGTH = "length"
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


def exactly(asked: Field, *numbers: int, negated: bool = False) -> RangeCondition:
    """Return a condition that matches if a packet field equals any of the given numbers."""
    return RangeCondition(field=asked, ranges=tuple((number, number) for number in numbers), negated=negated)
