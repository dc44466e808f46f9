"""Validate the values and sets with which nft compares a selector.

Each function raises ValueError, with the offending text, unless its input is known to be valid.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from _mcast.text import split_at
from .conditions import Field
from .names import header_condition, number_range
from .nft_literals import MAC, NUMERIC, STRING, is_identifier
from .nft_selectors import SELECTORS, Range
from .nft_sets import join_value
from .nft_statements import unquoted

SELECTORS_BY_TYPE = {
    "ipv4_addr": ("ip saddr", "ip daddr"),
    "ipv6_addr": ("ip6 saddr", "ip6 daddr"),
    "inet_service": ("th dport", "th sport", "tcp dport", "tcp sport", "udp dport", "udp sport"),
    "inet_proto": ("meta l4proto", "ip protocol", "ip6 nexthdr"),
    "ifname": ("iifname", "oifname"),
    "iface_index": ("iif", "oif"),
    "ether_addr": ("ether saddr", "ether daddr"),
    "mark": ("mark", "ct mark"),
    "icmp_type": ("icmp type",),
    "icmpv6_type": ("icmpv6 type",),
    "ct_state": ("ct state",),
}
_LIMITS = {
    **dict.fromkeys(("ct mark", "skuid", "skgid"), 0x7FFFFFFF),
    **dict.fromkeys(("tcp option maxseg size", "udp length", "ip frag-off", "ip id"), 0xFFFF),
}
"""The largest value of each numeric selector that is not modelled."""
_NAMES = {
    **dict.fromkeys(("ether saddr", "ether daddr"), MAC),
    **dict.fromkeys(("iiftype", "oiftype"), "ether|loopback|ppp"),
    "ct direction": "original|reply",
}
_SYMBOL = re.compile(r'[a-z][a-z0-9-]*|"[a-z0-9.]+"|TCP|UDP|ICMP')
_ELEMENT = re.compile(
    rf"(?P<key>.*?)(?: counter(?: packets \d{{1,18}} bytes \d{{1,18}})?)?(?: comment {STRING})?"
)
_MAPPING = re.compile(
    r"(?P<key>.*?(?= ?: )|[^:]*) ?: ?(?P<verdict>accept|drop|return|continue|(?:jump|goto) (?P<chain>\S+))"
)
_MAX_INTERFACE_NAME = 15
MAX_KEY_PARTS = 4


class MissingInterfaceError(ValueError):
    """Raised if nft would have to look up the index of an interface that the host lacks."""


class Element(NamedTuple):
    """The values of each part of an element's key, and the verdict and target chain of a map."""

    parts: tuple[Range, ...]
    verdict: str = ""
    chain: str = ""


@dataclass(slots=True, kw_only=True)
class Declaration:
    """A named object at one point of a script. ``keys`` holds a selector for each part of a set's key."""

    kind: str
    keys: tuple[str, ...] = ()
    properties: dict[str, str] = field(default_factory=dict)
    flags: set[str] = field(default_factory=set)
    elements: list[Element] = field(default_factory=list, compare=False)

    def check_keys(self, keys: Sequence[str]) -> None:
        """Validate that the set has the data types of the given selectors."""
        if list(map(data_type, keys)) != list(map(data_type, self.keys)):
            raise ValueError(" . ".join(keys))

    def find_conflict(self) -> str:
        """Describe the elements that nft may reject in this set, or return an empty string."""
        if len(self.elements) > int(self.properties.get("size", len(self.elements))):
            return "more elements than its size"
        for element in () if "interval" in self.flags else self.elements:
            if any(low < high for low, high in element.parts):
                return 'a range, but no "flags interval"'
        if "auto-merge" not in self.properties and have_overlap(set(self.elements)):
            return "overlapping elements"
        return ""


def require(condition: object, text: str) -> None:
    """Raise ValueError with the text unless the condition is true."""
    if not condition:
        raise ValueError(text)


def data_type(key: str) -> str:
    """Return the data type of a selector."""
    for name, keys in SELECTORS_BY_TYPE.items():
        if key in keys or (key in SELECTORS and key.removeprefix("meta ") in keys):
            return name
    raise ValueError(key)


def read_value(key: str, word: str, interfaces: Collection[str]) -> Range:
    """Return the range of a selector's value. A name is represented by a number that is unique to it."""
    selector, name = SELECTORS.get(key), key.removeprefix("meta ")
    text = unquoted(word)
    if name in ("iif", "oif") and text not in interfaces:
        raise MissingInterfaceError(text)
    if name in ("iif", "oif", "iifname", "oifname"):
        return _read_interface(word)
    if name in _NAMES and re.fullmatch(_NAMES[name], word):
        return (int.from_bytes(word.lower().encode()),) * 2
    if selector is not None and selector.names and text in selector.names:
        return (int.from_bytes(selector.names[text].encode()),) * 2
    require(NUMERIC.fullmatch(word) or _SYMBOL.fullmatch(word), word)
    if name in _LIMITS:
        low, high = number_range(text, "-", {"root": 0} if name.startswith("sk") else {}, _LIMITS[name])
    elif name in ("ip dscp", "ip6 dscp"):
        low, high = header_condition(Field.DSCP, [word]).ranges[0]
    elif selector is not None and selector.flags is not None:
        low = high = selector.bits(word)
    elif selector is not None and selector.ranges is not None:
        low, high = selector.range(word)
    else:
        raise ValueError(f"{key} {word}")
    # "ssh-http" is a single name, and a range must contain several values.
    require(low < high or "-" not in word if NUMERIC.fullmatch(word) else low == high, word)
    return low, high


def _read_interface(word: str) -> Range:
    """Return the range of the names that an interface name, or a prefix with an asterisk, matches."""
    name = unquoted(word)
    require(name != word or is_identifier(word.removesuffix("*")), word)
    require(len(name) <= _MAX_INTERFACE_NAME and re.fullmatch(r"[\w.:@+-]+\*?", name, re.ASCII), word)
    prefix, filler = name.removesuffix("*").encode(), b"\xff" if name.endswith("*") else b"\0"
    return int.from_bytes(prefix.ljust(16, b"\0")), int.from_bytes(prefix.ljust(16, filler))


def read_element(
    keys: Sequence[str], words: Sequence[str], interfaces: Collection[str], *, is_map: bool
) -> Element:
    """Parse one element of a set or a verdict map."""
    text = join_value(words)
    match = (_MAPPING if is_map else _ELEMENT).fullmatch(text)
    if match is None or not set(words).isdisjoint("{}();|"):
        raise ValueError(" ".join(words))
    values, chain = match["key"].split(" . "), match.groupdict().get("chain") or ""
    require(len(values) == len(keys) <= MAX_KEY_PARTS and (not chain or is_identifier(chain)), text)
    parts = []
    for key, value in zip(keys, values, strict=True):
        # Only numbers and addresses may have spaces around "-" and "/".
        require(NUMERIC.fullmatch(value) or value in " ".join(words), text)
        parts.append(read_value(key, value, interfaces))
    return Element(tuple(parts), match.groupdict().get("verdict") or "", chain)


def read_elements(
    keys: Sequence[str], words: Sequence[str], interfaces: Collection[str], *, is_map: bool
) -> list[Element]:
    """Parse the tokens between the braces of a set or a verdict map."""
    groups = split_at((word for word in words if word != "\n"), ",")
    if len(groups) > 1 and not groups[-1]:
        groups.pop()
    if len(keys) > 1:
        for key in keys:
            data_type(key)
    return [read_element(keys, group, interfaces, is_map=is_map) for group in groups]


def have_overlap(elements: Collection[Element]) -> bool:
    """Return whether a value matches more than one element."""
    ordered = sorted(element.parts for element in elements)
    for index, first in enumerate(ordered):
        for other in range(index + 1, len(ordered)):
            if ordered[other][0][0] > first[0][1]:
                break
            pairs = zip(first, ordered[other], strict=True)
            if all(left[0] <= right[1] and right[0] <= left[1] for left, right in pairs):
                return True
    return False
