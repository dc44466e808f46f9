"""Convert the options of the modelled iptables matches to conditions.

On an invalid argument, each function raises ValueError.
"""

from __future__ import annotations

from collections.abc import Collection

from .conditions import AnyOf, Condition, Field, NameCondition, RangeCondition, exactly
from .iptables_extensions import Option
from .names import ICMP_TYPES, ICMPV6_TYPES, SERVICES, TCP_FLAGS, addresses, number, number_range
from .packet import AddressType, ConntrackState

MARK_OPTIONS = ("--set-mark", "--set-xmark", "--or-mark", "--and-mark", "--xor-mark")
_ALL_BITS = 0xFFFFFFFF
_KINDS = {kind.value for kind in AddressType} | {"anycast", "blackhole", "unreachable", "prohibit", "throw"}
_LINK_TYPES = {"unicast": "host", "host": "host", "broadcast": "broadcast", "multicast": "multicast"}
_STATES = {state.value for state in ConntrackState}
_FLAGS = {name: bit for name, bit in TCP_FLAGS.items() if bit < 0x40} | {"all": 0x3F, "none": 0}
_PORT_FIELDS = {
    **dict.fromkeys(("--sport", "--sports", "--source-port", "--source-ports"), Field.SOURCE_PORT),
    **dict.fromkeys(
        ("--dport", "--dports", "--destination-port", "--destination-ports"), Field.DESTINATION_PORT
    ),
}
_MAX_PORTS = 15
"""The number of ports that multiport can store. A range counts as two ports."""
_ICMP_NAMES = {
    "any": "255",
    "ping": "8",
    "pong": "0",
    "ttl-exceeded": "11",
    "network-unreachable": "3/0",
    "host-unreachable": "3/1",
    "protocol-unreachable": "3/2",
    "port-unreachable": "3/3",
    "fragmentation-needed": "3/4",
    "communication-prohibited": "3/13",
}
_ICMPV6_NAMES = {
    "ping": "128",
    "pong": "129",
    "ttl-exceeded": "3",
    "no-route": "1/0",
    "communication-prohibited": "1/1",
    "address-unreachable": "1/3",
    "port-unreachable": "1/4",
    "router-solicitation": "133",
    "router-advertisement": "134",
    "neighbour-solicitation": "135",
    "neighbor-solicitation": "135",
    "neighbour-advertisement": "136",
    "neighbor-advertisement": "136",
    "redirect": "137",
}
"""The names of ICMPv6 types and codes that nft does not have."""


def match_conditions(option: Option, version: int) -> tuple[Condition, ...] | None:
    """Return the conditions for an option of a match, or None if the option is not modelled."""
    name, negated, value = option.name, option.negated, "".join(option.values[:1])
    condition: Condition | None = None
    match name:
        case "--icmp-type" | "--icmpv6-type":
            return _message_types(value, version, negated=negated)
        case "--syn" | "--tcp-flags":
            mask, wanted = map(_flags, option.values or ("FIN,SYN,RST,ACK", "SYN"))
            ranges = ((wanted, wanted),)
            condition = RangeCondition(field=Field.TCP_FLAGS, ranges=ranges, negated=negated, bits=mask)
        case "--src-type" | "--dst-type":
            condition = _kinds(option, version)
        case "--pkt-type":
            names = (_LINK_TYPES[_one_of(value, _LINK_TYPES)],)
            condition = NameCondition(field=Field.LINK_TYPE, names=names, negated=negated)
        case "--state" | "--ctstate":
            condition = _states(option)
        case "--src-range" | "--dst-range":
            match_field = Field.SOURCE if name == "--src-range" else Field.DESTINATION
            if "/" in value:
                raise ValueError(value)
            condition = addresses(match_field, [value], version, negated=negated)
        case "--length":
            ranges = (number_range(value, ":", {}, 0xFFFF),)
            condition = RangeCondition(field=Field.LENGTH, ranges=ranges, negated=negated)
        case "--mark":
            wanted, mask = parse_mark("--set-xmark", value)
            ranges = ((wanted, wanted),)
            condition = RangeCondition(field=Field.MARK, ranges=ranges, negated=negated, bits=mask)
        case _ if name.startswith(("--ttl-", "--hl-")):
            hops = number(value, {}, 255)
            ranges = ({"eq": (hops, hops), "lt": (0, hops - 1), "gt": (hops + 1, 255)}[name[-2:]],)
            condition = RangeCondition(field=Field.HOPS, ranges=ranges, negated=negated)
        case _ if name == "--ports" or name in _PORT_FIELDS:
            condition = _ports(option)
    return None if condition is None else (condition,)


def _flags(text: str) -> int:
    bits = 0
    for word in text.split(","):
        bits |= _FLAGS[_one_of(word, _FLAGS)]
    return bits


def _states(option: Option) -> Condition:
    """Parse a list of connection tracking states.

    ``--ctstate`` also accepts DNAT and SNAT as alternatives to the ordinary states (xt_conntrack.c).
    """
    words = option.values[0].lower().split(",")
    translated = tuple(word for word in words if word in ("dnat", "snat") and option.name == "--ctstate")
    states = tuple(sorted(_one_of(word, _STATES) for word in words if word not in translated))
    if not translated:
        return NameCondition(field=Field.STATE, names=states, negated=option.negated)
    options = (
        (NameCondition(field=Field.STATE, names=states),),
        (NameCondition(field=Field.TRANSLATED, names=translated),),
    )
    return AnyOf(options=options, negated=option.negated)


def _ports(option: Option) -> Condition:
    value = option.values[0]
    words = value.split(",") if option.name.endswith("s") else [value]
    if not all(words) or len(words) + value.count(":") > _MAX_PORTS:
        raise ValueError(value)
    ranges = tuple(number_range(word, ":", SERVICES, 0xFFFF) for word in words)
    if option.name in _PORT_FIELDS:
        return RangeCondition(field=_PORT_FIELDS[option.name], ranges=ranges, negated=option.negated)
    both = (Field.SOURCE_PORT, Field.DESTINATION_PORT)
    either = tuple((RangeCondition(field=match_field, ranges=ranges),) for match_field in both)
    return AnyOf(options=either, negated=option.negated)


def _kinds(option: Option, version: int) -> Condition:
    """Parse an addrtype match. For IPv6, all listed types must match (xt_addrtype.c, match_type6)."""
    match_field = Field.SOURCE_KIND if option.name == "--src-type" else Field.DESTINATION_KIND
    names = tuple(_one_of(word, _KINDS) for word in option.values[0].split(","))
    if version == 4:
        return NameCondition(field=match_field, names=names, negated=option.negated)
    if not set(names) <= {"unspec", "unicast", "local", "multicast"}:
        raise ValueError(option.values[0])
    alternatives = ((name, "local") if name == "unicast" else (name,) for name in names)
    return AnyOf(
        options=(tuple(NameCondition(field=match_field, names=accepted) for accepted in alternatives),),
        negated=option.negated,
    )


def _message_types(value: str, version: int, *, negated: bool) -> tuple[Condition, ...]:
    aliases, types = (_ICMP_NAMES, ICMP_TYPES) if version == 4 else (_ICMPV6_NAMES, ICMPV6_TYPES)
    word, slash, code = aliases.get(value.lower(), value).partition("/")
    kind = number(word, types, 255)
    conditions = [exactly(Field.MESSAGE_TYPE, kind)]
    if slash:
        conditions.append(exactly(Field.MESSAGE_CODE, number(code, {}, 255)))
    if (version, kind) == (4, 255):  # this type matches every message
        conditions = []
    return (AnyOf(options=(tuple(conditions),), negated=True),) if negated else tuple(conditions)


def parse_mark(option: str, word: str) -> tuple[int, int]:
    """Return the value and mask for ``RuleAction.SET_MARK`` in the --set-xmark form of ``iptables -S``."""
    first, _, second = word.partition("/")
    value = number(first, {}, _ALL_BITS)
    bits = number(second, {}, _ALL_BITS) if second else _ALL_BITS
    match option:
        case "--set-mark":
            return value, value | bits
        case "--or-mark":
            return value, value
        case "--and-mark":
            return 0, ~value & _ALL_BITS
        case "--xor-mark":
            return value, 0
        case _:
            return value, bits


def _one_of(word: str, words: Collection[str]) -> str:
    if word.lower() not in words:
        raise ValueError(word)
    return word.lower()
