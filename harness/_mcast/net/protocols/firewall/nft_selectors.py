"""The selectors of nft expressions, such as ``udp dport``, and the parsers of their values.

This follows "Payload expressions", "Meta expressions" and "Conntrack expressions" in nft(8) 1.0.6.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial

from .conditions import Field, NameCondition, RangeCondition, exactly
from .names import (
    ICMP_CODES,
    ICMP_TYPES,
    ICMPV6_CODES,
    ICMPV6_TYPES,
    IGMP_TYPES,
    PROTOCOLS,
    SERVICES,
    TCP_FLAGS,
    address_range,
    number,
    number_range,
)
from .nft_statements import unquoted
from .packet import ICMP, ICMPV6, IGMP, AddressType

Range = tuple[int, int]

IPV4 = exactly(Field.VERSION, 4)
IPV6 = exactly(Field.VERSION, 6)
_ALL_BITS = 0xFFFFFFFF
_IPV6_HEADER = 40
_STATES = {"established": 0x2, "invalid": 0x1, "new": 0x8, "related": 0x4, "untracked": 0x40}
_NAME = re.compile(r'"[^"*\\]{1,15}\*?"|[A-Za-z_][\w./-]{0,14}\*?')
"""Matches the name of an interface or a helper."""
_CAPITALISED = re.compile(r"(?=.*[A-Z])[A-Za-z][\w-]*")
"""Matches a name with a capital letter. iptables accepts such names, but nft does so only for protocols."""
_NETMASK = re.compile(r"/.*[.:]|^\d+(?:\.\d+){,2}/")

UNKNOWN_SELECTOR = re.compile(
    r"(?:(?:meta )?(?:[io]if(?:type|group|kind)|sk[ug]id|nftrace|rtclassid|[io]br(?:name|iport)|cpu|cgroup)"
    r"|meta (?:priority|random|ipsec|secpath|secmark|time|day|hour|sdif|sdifname|ibrpvid|ibrvproto)"
    r"|(?:meta )?[io]if(?= (?:!= )?\d+ )"
    r"|ip (?:dscp|ecn|id|frag-off|hdrlength|checksum|option \w+(?: (?:type|length|ptr|addr|value))?)"
    r"|ip6 (?:dscp|ecn|flowlabel)|ether (?:[sd]addr|type)|vlan (?:id|dei|cfi|pcp|type)"
    r"|arp (?:[hp]type|[hp]len|operation|[sd]addr (?:ip|ether))"
    r"|tcp (?:sequence|ackseq|doff|window|checksum|urgptr|option \S+(?: (?:kind|length|size|count))?)"
    r"|udp (?:length|checksum)|icmp(?:v6)? (?:id|sequence|mtu|checksum)|igmp (?:mrt|group)|(?:ah|esp) spi"
    r"|ct (?:(?:original|reply) )?(?:direction|mark|expiration|label|zone|id|event|secmark|timeout"
    r"|expectation|l3proto|protocol|proto-(?:src|dst)|bytes|packets|avgpkt|ip6? [sd]addr|count(?: over)?)"
    r"|ct status(?= (?:!=? )?(?:expected|seen-reply|assured|confirmed|dying))"
    r"|(?:frag|hbh|rt|dst|mh) [a-z][\w-]*|exthdr \w+|socket (?:transparent|mark|wildcard)"
    r"|ipsec (?:in|out) (?:reqid|spi|ip6? [sd]addr)|numgen (?:inc|random) mod \d+(?: offset \d+)?"
    r"|fib \w+(?: \. \w+)* (?:oif|oifname|type)|@(?:ll|nh|th|ih) , \d+ , \d+) "
)
"""Matches the selectors that are recognised, but not modelled. A space follows each token."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Selector:
    """An nft selector such as ``udp dport``, which identifies a packet field to match.

    The selector includes its implicit protocol dependencies, and specifies whether values are parsed as
    numbers or as names.
    """

    field: Field
    needs: tuple[RangeCondition, ...] = ()
    ranges: Callable[[str], Range] | None = None
    names: dict[str, str] | None = None
    """Maps each token to its canonical name, for selectors whose values are names.

    If the mapping is empty, tokens are used unchanged.
    """
    limit: int = 0
    shift: int = 0
    flags: dict[str, int] | None = None
    """Maps each name to its bit, for selectors whose values are bit masks."""
    data_type: str = ""
    """The type that a named set must have, if it is checked."""

    def condition(self, words: Sequence[str], *, negated: bool = False) -> RangeCondition | NameCondition:
        """Return a condition that matches any of the values in ``words``.

        Raises ValueError if a token is invalid. The exception contains the token.
        """
        if self.flags is not None:
            return self.bit_condition([(self.bits(word),) * 2 for word in words], negated=negated)
        if self.ranges is not None:
            found = tuple(self.range(word) for word in words)
            return RangeCondition(field=self.field, ranges=found, negated=negated)
        names = self.names or {}
        known = []
        for word in words:
            if unquoted(word) not in names if names else not _NAME.fullmatch(word):
                raise ValueError(word)
            known.append(names.get(unquoted(word), unquoted(word)))
        return NameCondition(field=self.field, names=tuple(known), negated=negated)

    def range(self, word: str) -> Range:
        """Parse a token into an inclusive numeric range."""
        assert self.ranges is not None
        # Only iptables has these forms.
        if word.startswith("-") or word.endswith("-") or _NETMASK.search(word):
            raise ValueError(word)
        if self.field is not Field.PROTOCOL and _CAPITALISED.fullmatch(unquoted(word)):
            raise ValueError(word)
        low, high = self.ranges(unquoted(word))
        return low + self.shift, high + self.shift

    def bits(self, word: str) -> int:
        """Parse a number, an address, or a list of flags."""
        if self.flags is None:
            if self.ranges is None or self.shift or len(set(found := self.range(word))) > 1:
                raise ValueError(word)
            return found[0]
        bits = 0
        for name in re.split(r"[|,]", word):
            if _CAPITALISED.fullmatch(name):
                raise ValueError(name)
            bits |= number(name, self.flags, self.limit)
        return bits

    def bit_condition(
        self, ranges: Sequence[Range], mask: int = -1, *, negated: bool = False
    ) -> RangeCondition | NameCondition:
        """Return a condition that compares the masked value of the field with ranges."""
        condition = RangeCondition(field=self.field, ranges=tuple(ranges), negated=negated, bits=mask)
        if self.field is not Field.STATE:
            return condition
        names = tuple(name for name, bit in _STATES.items() if condition.holds(bit))
        return NameCondition(field=Field.STATE, names=names)


_PORTS = ("udp", "tcp", "udplite", "sctp", "dccp")
HEADER_NEEDS = {
    name: exactly(Field.PROTOCOL, PROTOCOLS[name])
    for name in (*_PORTS, "icmp", "icmpv6", "igmp", "ah", "esp")
} | {"ip": IPV4, "ip6": IPV6}
"""The condition that each header implies."""


def _numbers(names: dict[str, int], limit: int) -> Callable[[str], Range]:
    return lambda word: number_range(word, "-", names, limit)


def _numeric(
    match_field: Field, limit: int, needs: tuple[RangeCondition, ...] = (), **names: int
) -> Selector:
    return Selector(field=match_field, needs=needs, ranges=_numbers(names, limit), limit=limit)


def _selectors() -> dict[str, Selector]:
    self_named = {kind.value: kind.value for kind in AddressType} | {
        word: word for word in ("anycast", "blackhole", "unreachable", "prohibit")
    }
    # With --numeric, nft prints the kernel's constants instead of the names.
    self_named |= {"1": "unicast", "2": "local", "3": "broadcast", "4": "anycast", "5": "multicast"}
    link_types = {"0": "host", "unicast": "host", "1": "broadcast", "2": "multicast", "3": "other"}
    families = {"ipv4": 4, "2": 4, "ipv6": 6, "10": 6}
    ethertypes = {"ip": 4, "0x0800": 4, "ip6": 6, "0x86dd": 6, "arp": 0, "0x0806": 0}
    protocols = _numbers(PROTOCOLS, 255)
    ports = _numbers(SERVICES, 0xFFFF)
    found = {
        "meta l4proto": Selector(field=Field.PROTOCOL, ranges=protocols, limit=255, data_type="inet_proto"),
        "meta nfproto": Selector(field=Field.VERSION, ranges=_numbers(families, 255), limit=255),
        "meta protocol": Selector(field=Field.VERSION, ranges=_numbers(ethertypes, 255), limit=255),
        "meta length": _numeric(Field.LENGTH, 0xFFFF),
        "meta mark": _numeric(Field.MARK, _ALL_BITS),
        "meta pkttype": Selector(
            field=Field.LINK_TYPE, names=link_types | {n: n for n in link_types.values()}
        ),
        "ip protocol": Selector(field=Field.PROTOCOL, needs=(IPV4,), ranges=protocols, limit=255),
        "ip ttl": _numeric(Field.HOPS, 255, (IPV4,)),
        "ip length": _numeric(Field.LENGTH, 0xFFFF, (IPV4,)),
        "ip version": _numeric(Field.VERSION, 15, (IPV4,)),
        "ip6 version": _numeric(Field.VERSION, 15, (IPV6,)),
        "ip6 nexthdr": Selector(field=Field.NEXT_HEADER, needs=(IPV6,), ranges=protocols, limit=255),
        "ip6 hoplimit": _numeric(Field.HOPS, 255, (IPV6,)),
        "ip6 length": replace(_numeric(Field.LENGTH, 0xFFFF, (IPV6,)), shift=_IPV6_HEADER),
        "ct state": Selector(field=Field.STATE, flags=_STATES, limit=0xFF),
        "tcp flags": Selector(
            field=Field.TCP_FLAGS, needs=(HEADER_NEEDS["tcp"],), flags=TCP_FLAGS, limit=0xFF
        ),
        "ct status": Selector(field=Field.TRANSLATED, names={"snat": "snat", "dnat": "dnat"}),
        # Like NAT, a helper is never attached to a simulated connection.
        "ct helper": Selector(field=Field.TRANSLATED),
        "fib saddr type": Selector(field=Field.SOURCE_KIND, names=self_named),
        "fib daddr type": Selector(field=Field.DESTINATION_KIND, names=self_named),
    }
    for name, protocol, types in (
        ("igmp", IGMP, IGMP_TYPES),
        ("icmp", ICMP, ICMP_TYPES),
        ("icmpv6", ICMPV6, ICMPV6_TYPES),
    ):
        needs = (IPV6 if protocol == ICMPV6 else IPV4, exactly(Field.PROTOCOL, protocol))
        found[f"{name} type"] = _numeric(Field.MESSAGE_TYPE, 255, needs, **types)
        if protocol != IGMP:
            codes = ICMP_CODES if protocol == ICMP else ICMPV6_CODES
            found[f"{name} code"] = _numeric(Field.MESSAGE_CODE, 255, needs, **codes)
    for end, name in ((Field.SOURCE_PORT_BYTES, "sport"), (Field.DESTINATION_PORT_BYTES, "dport")):
        found[f"th {name}"] = Selector(field=end, ranges=ports, limit=0xFFFF, data_type="inet_service")
        for header in _PORTS:
            found[f"{header} {name}"] = replace(found[f"th {name}"], needs=(HEADER_NEEDS[header],))
    for end, name in ((Field.SOURCE, "saddr"), (Field.DESTINATION, "daddr")):
        for family, version, need in (("ip", 4, IPV4), ("ip6", 6, IPV6)):
            ranges = partial(address_range, version=version)
            found[f"{family} {name}"] = Selector(
                field=end,
                needs=(need,),
                ranges=ranges,
                limit=2 ** (32 if version == 4 else 128) - 1,
                data_type=f"ipv{version}_addr",
            )
    for key in ("iif", "iifname", "oif", "oifname"):
        match_field = Field.IN_INTERFACE if key[0] == "i" else Field.OUT_INTERFACE
        found[key] = found[f"meta {key}"] = Selector(field=match_field)
    for key in ("mark", "pkttype"):
        found[key] = found[f"meta {key}"]
    return found


SELECTORS = _selectors()
