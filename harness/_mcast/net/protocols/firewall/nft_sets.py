"""The named sets, maps and other objects of nft tables."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from itertools import pairwise

from .nft_selectors import SELECTORS
from .nft_statements import NftStatement, join_tokens, properties_of, unquoted
from .rules import UnsupportedRuleError

_BY_TYPE = {selector.data_type: selector for selector in SELECTORS.values() if selector.data_type}
_OTHER_TYPES = frozenset(
    {"ifname", "iface_index", "ether_addr", "mark", "icmp_type", "icmpv6_type", "icmp_code", "icmpv6_code"}
    | {"ct_state", "nf_proto", "ether_type", "tcp_flag", "dscp", "uid", "gid", "pkt_type", "igmp_type"}
)
_FLAGS = frozenset({"constant", "interval", "timeout", "dynamic"})
_ELEMENT_OPTION = re.compile(
    r' (?:counter(?: packets \d+ bytes \d+)?|comment "[^"]*"|(?:timeout|expires) \w+|limit rate [^:]*)'
)
_SPACED_OPERATOR = re.compile(r" ?([-|/,]) ?")


@dataclass(slots=True, kw_only=True)
class NamedSet:
    """A named set or map, or another named object, which has only a ``declaration``.

    ``types`` holds the data type of each part of the key, unless the set was declared with ``typeof``.
    """

    statement: NftStatement
    declaration: list[str] = field(default_factory=list)
    types: tuple[str, ...] = ()
    flags: set[str] = field(default_factory=set)
    elements: list[str] = field(default_factory=list)

    @property
    def is_changing(self) -> bool:
        """Whether the members change at run time. A set without elements exists for that purpose."""
        return not self.elements or not self.flags.isdisjoint({"timeout", "dynamic"})

    def declare(self, statement: NftStatement) -> None:
        """Apply the properties of a set or map. Raises UnsupportedRuleError for an unknown property."""
        unknown = ""
        for words in properties_of(statement.words):
            match words:
                case ["elements", "=", "{", *elements, "}"]:
                    self.elements += split_elements(elements)
                    continue
                case ["type", *types]:
                    self.types = tuple(" ".join(types).partition(":")[0].strip().split(" . "))
                case ["flags", *flags] if _FLAGS.issuperset(" ".join(flags).split(" , ")):
                    self.flags.update(flags[::2])
                case ["timeout", _] | ["auto-merge"]:
                    self.flags.add(words[0])
                case ["typeof", _, *_] | ["size" | "policy" | "gc-interval", _]:
                    pass
                case ["comment", _] | ["counter"]:
                    continue
                case _:
                    unknown = join_tokens(words)
                    self.flags.add("dynamic")  # the elements may be incomplete
            self.declaration += words
        if unknown:
            raise UnsupportedRuleError(f'cannot evaluate "{unknown}" in the nft set {statement.name}')

    def problem(self) -> str:
        """Return the reason why nft rejects the set, or an empty string."""
        if self.statement.kind != "set":
            return ""
        if {"type", "typeof"}.isdisjoint(self.declaration):
            return "it has no type"
        if unknown := set(self.types) - _OTHER_TYPES - _BY_TYPE.keys():
            return f'the type "{min(unknown)}" is not recognised'
        for index, data_type in enumerate(self.types):
            if data_type in _BY_TYPE and (problem := self._invalid_part(index, data_type)):
                return problem
        return ""

    def _invalid_part(self, index: int, data_type: str) -> str:
        ranges = set()
        for element in self.elements:
            parts = element.split(" . ")
            try:
                if len(parts) != len(self.types):
                    raise ValueError(element)
                low, high = _BY_TYPE[data_type].range(parts[index])
            except ValueError:
                return f'the element "{element}" is not recognised'
            if low < high and "interval" not in self.flags:
                return f'the element "{element}" requires "flags interval"'
            ranges.add((low, high))
        may_overlap = len(self.types) > 1 or "auto-merge" in self.flags
        if not may_overlap and any(second[0] <= first[1] for first, second in pairwise(sorted(ranges))):
            return 'its elements overlap, which requires "auto-merge"'
        return ""


Sets = dict[tuple[str, str, str], NamedSet]
"""Maps (family, table, name) to a named object."""


def with_definitions(words: Iterable[str], place: NftStatement, sets: Sets) -> tuple[str, ...]:
    """Return tokens, each followed by the definition of the object that it may name."""
    tokens = []
    for word in words:
        tokens.append(word)
        if named := sets.get((place.family, place.table, unquoted(word).removeprefix("@"))):
            tokens += [*named.declaration, *named.elements]
    return tuple(tokens)


def join_value(words: Sequence[str]) -> str:
    """Join the tokens of a value, as in ``1-9``, ``syn|ack`` or ``10.0.0.1 . 22``."""
    return _SPACED_OPERATOR.sub(r"\1", " ".join(word for word in words if word not in "()"))


def split_elements(words: Sequence[str]) -> list[str]:
    """Split the tokens of a set into its elements, without their counters, comments and timers."""
    elements: list[list[str]] = [[]]
    for word in words:
        if word == ",":
            elements.append([])
        elif word not in ("{", "}", "\n"):
            elements[-1].append(word)
    if not elements[-1]:
        elements.pop()  # a trailing comma is allowed
    return [_ELEMENT_OPTION.sub("", join_value(element)) for element in elements]
