"""The names and constants that the scanner of nft 1.0.6 accepts."""

from __future__ import annotations

import re
from collections.abc import Sequence

_RESERVED = """
accept add ah all and arp auto-merge bridge bytes cgroup chain comment comp constant continue counter cpu
create ct day dccp define delete describe device devices dnat drop dst dup dynamic ecn element elements eq esp
ether exists expires export exthdr fib flags flow flowtable flush frag fwd gc-interval ge get goto gt handle
hbh hook hour ibriport ibrname icmp icmpv6 igmp iif iifgroup iifname iiftype import include index inet insert
interval ip ip6 ipsec jhash jump le length limit list ll log lshift lt map mark masquerade meta meter mh
missing monitor name ne netdev nftrace nh not notrack numgen obriport obrname offload oif oifgroup oifname
oiftype or osf packets pkttype policy position priority protocol queue quota random redefine redirect reject
rename replace reset return rshift rt rt0 rt2 rtclassid rule ruleset sctp secmark set size skgid skuid snat
socket srh symhash synproxy table tcp th time timeout tproxy type typeof udp udplite undefine update vlan vmap
xor xt
"""
_KEYWORDS = frozenset(_RESERVED.split())
_VALUE_KEYWORDS = frozenset({"tcp", "udp", "udplite", "icmp", "icmpv6", "igmp", "esp", "ah", "sctp", "dccp"})
_IDENTIFIER = re.compile(r"[A-Za-z_][\w./-]{0,254}", re.ASCII)

MAC = r"[0-9a-fA-F]{1,2}(?::[0-9a-fA-F]{1,2}){5}"
DURATION = r"(?=[1-9])(?:[0-9]{1,3}d)?(?:[0-9]{1,4}h)?(?:[0-9]{1,5}m)?(?:[0-9]{1,7}s)?"
STRING = r'"[ !#-~]{0,127}"'
_NUMBER = r"(?:0|[1-9][0-9]{0,9}|0x[0-9a-fA-F]{1,8})"
_GROUP = r"[0-9a-fA-F]{1,4}"
_GROUPS = rf"(?:{_GROUP}(?::{_GROUP}){{0,5}})?"
_ADDRESS = rf"(?:[0-9]{{1,3}}(?:\.[0-9]{{1,3}}){{3}}|{_GROUPS}::{_GROUPS}|{_GROUP}(?::{_GROUP}){{7}})"
NUMERIC = re.compile(rf"{_NUMBER}(?:-{_NUMBER})?|{_ADDRESS}(?:/(?:0|[1-9][0-9]{{0,2}})|-{_ADDRESS})?")
"""Matches a number, an address, a prefix or a range."""
_OPERAND_LIST = re.compile(r"x(?:[.-]x)*|\{x(?:[.-]x)*(?:,x(?:[.-]x)*)*,?\}")


def is_identifier(word: str) -> bool:
    """Return whether a token can name a table, a chain, a set, a variable or, without quotes, a value."""
    return word not in _KEYWORDS and _IDENTIFIER.fullmatch(word) is not None


def is_constant(words: Sequence[str]) -> bool:
    """Return whether tokens form a value or a set of values, of any type.

    A token may also be the text of a variable that has been checked before.
    """
    shape = ""
    for word in words:
        is_literal = NUMERIC.fullmatch(word) or re.fullmatch(f"{STRING}|{MAC}", word) or " " in word
        shape += "x" if is_literal or word in _VALUE_KEYWORDS or is_identifier(word) else word
    return _OPERAND_LIST.fullmatch(shape) is not None
