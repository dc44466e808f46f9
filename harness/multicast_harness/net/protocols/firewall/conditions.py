"""Match conditions of firewall rules, which compare packet fields with numeric ranges or names."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum


class Field(Enum):
    """A packet field that a condition tests. Numeric fields are compared with ranges, others by name."""

    VERSION = "version"
    PROTOCOL = "protocol"
    NEXT_HEADER = "next header"
    SOURCE = "source"
    DESTINATION = "destination"
    SOURCE_PORT = "source port"
    DESTINATION_PORT = "destination port"
    SOURCE_PORT_BYTES = "bytes of the source port"
    DESTINATION_PORT_BYTES = "bytes of the destination port"
    """The raw port bytes, which nft reads even from fragments that have no ports (seen on Linux 6.18)."""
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
    """The conntrack status ``snat`` or ``dnat``. Never set, because NAT rules are rejected."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RangeCondition:
    """Matches if a number is in one of the inclusive ranges or, when negated, in none of them.

    It never matches if the packet lacks the field. ``bits`` is a mask applied before the comparison.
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
    """Matches one of the names or, when negated, none of them. A trailing ``*`` makes a name a prefix."""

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
    """Matches if all conditions of any one option match. ``negated`` inverts the result."""

    options: tuple[tuple[RangeCondition | NameCondition, ...], ...]
    negated: bool = False


Condition = RangeCondition | NameCondition | AnyOf


def exactly(asked: Field, *numbers: int, negated: bool = False) -> RangeCondition:
    """Return a condition that matches any of the given numbers."""
    return RangeCondition(field=asked, ranges=tuple((number, number) for number in numbers), negated=negated)
