"""Symbolic names used in firewall rules, and parsers for numbers, ranges and addresses.

The names come from iptables' ``-p icmp -h``, nft's ``describe``, and those entries of Debian 12's
/etc/protocols and /etc/services that cluster firewalls use. On invalid input, each parser raises ValueError
with the offending token.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from ipaddress import IPv4Address, IPv6Address

from _mcast.net.wire.dscp import DSCP_NAMES
from .conditions import Field, RangeCondition

PROTOCOLS = {
    "hopopt": 0,
    "icmp": 1,
    "igmp": 2,
    "ipencap": 4,
    "tcp": 6,
    "udp": 17,
    "dccp": 33,
    "ipv6": 41,
    "ipv6-route": 43,
    "ipv6-frag": 44,
    "gre": 47,
    "esp": 50,
    "ah": 51,
    "icmpv6": 58,
    "ipv6-icmp": 58,
    "ipv6-nonxt": 59,
    "ipv6-opts": 60,
    "ospf": 89,
    "pim": 103,
    "vrrp": 112,
    "l2tp": 115,
    "sctp": 132,
    "udplite": 136,
}
SERVICES = {
    "ftp": 21,
    "ssh": 22,
    "telnet": 23,
    "smtp": 25,
    "domain": 53,
    "bootps": 67,
    "bootpc": 68,
    "tftp": 69,
    "http": 80,
    "kerberos": 88,
    "pop3": 110,
    "sunrpc": 111,
    "ntp": 123,
    "netbios-ns": 137,
    "netbios-dgm": 138,
    "netbios-ssn": 139,
    "imap": 143,
    "imap2": 143,
    "snmp": 161,
    "snmp-trap": 162,
    "bgp": 179,
    "ldap": 389,
    "https": 443,
    "microsoft-ds": 445,
    "submissions": 465,
    "isakmp": 500,
    "syslog": 514,
    "dhcpv6-client": 546,
    "dhcpv6-server": 547,
    "submission": 587,
    "ipp": 631,
    "ldaps": 636,
    "rsync": 873,
    "imaps": 993,
    "pop3s": 995,
    "openvpn": 1194,
    "nfs": 2049,
    "iscsi-target": 3260,
    "mysql": 3306,
    "ipsec-nat-t": 4500,
    "mdns": 5353,
    "postgresql": 5432,
    "http-alt": 8080,
}
ICMP_TYPES = {
    "echo-reply": 0,
    "destination-unreachable": 3,
    "source-quench": 4,
    "redirect": 5,
    "echo-request": 8,
    "router-advertisement": 9,
    "router-solicitation": 10,
    "time-exceeded": 11,
    "parameter-problem": 12,
    "timestamp-request": 13,
    "timestamp-reply": 14,
    "info-request": 15,
    "info-reply": 16,
    "address-mask-request": 17,
    "address-mask-reply": 18,
}
ICMPV6_TYPES = {
    "destination-unreachable": 1,
    "packet-too-big": 2,
    "time-exceeded": 3,
    "parameter-problem": 4,
    "echo-request": 128,
    "echo-reply": 129,
    "mld-listener-query": 130,
    "mld-listener-report": 131,
    "mld-listener-done": 132,
    "mld-listener-reduction": 132,
    "nd-router-solicit": 133,
    "nd-router-advert": 134,
    "nd-neighbor-solicit": 135,
    "nd-neighbor-advert": 136,
    "nd-redirect": 137,
    "router-renumbering": 138,
    "ind-neighbor-solicit": 141,
    "ind-neighbor-advert": 142,
    "mld2-listener-report": 143,
}
ICMP_CODES = {
    "net-unreachable": 0,
    "host-unreachable": 1,
    "prot-unreachable": 2,
    "port-unreachable": 3,
    "frag-needed": 4,
    "net-prohibited": 9,
    "host-prohibited": 10,
    "admin-prohibited": 13,
}
ICMPV6_CODES = {
    "no-route": 0,
    "admin-prohibited": 1,
    "addr-unreachable": 3,
    "port-unreachable": 4,
    "policy-fail": 5,
    "reject-route": 6,
}
IGMP_TYPES = {
    "membership-query": 0x11,
    "membership-report-v1": 0x12,
    "membership-report-v2": 0x16,
    "leave-group": 0x17,
    "membership-report-v3": 0x22,
}
TCP_FLAGS = {"fin": 1, "syn": 2, "rst": 4, "psh": 8, "ack": 16, "urg": 32, "ecn": 64, "cwr": 128}
_DSCP_CLASSES = {"be": 0} | DSCP_NAMES
_MAC = re.compile(r"[\da-fA-F]{1,2}(?::[\da-fA-F]{1,2}){5}")
_NUMBER = re.compile(r"0[xX][\da-fA-F]{1,32}|(?P<octal>0[0-7]{1,40})|0|[1-9][0-9]{0,39}")


def number(word: str, names: dict[str, int], limit: int) -> int:
    """Parse a symbolic name or a number from 0 to ``limit``."""
    found = names.get(word.lower())
    if found is not None:
        return found
    # Both tools read a number with a leading zero as octal.
    match = _NUMBER.fullmatch(word)
    if match is None or (value := int(word, 8 if match["octal"] else 0)) > limit:
        raise ValueError(word)
    return value


def number_range(word: str, separator: str, names: dict[str, int], limit: int) -> tuple[int, int]:
    """Parse a number or a range. An omitted lower bound is 0 and an omitted upper bound is ``limit``."""
    if word.lower() in names or separator not in word:
        only = number(word, names, limit)
        return only, only
    low, _, high = word.partition(separator)
    ends = number(low, names, limit) if low else 0, number(high, names, limit) if high else limit
    if ends[0] > ends[1]:
        raise ValueError(word)
    return ends


def address_range(word: str, version: int) -> tuple[int, int]:
    """Parse an address, a prefix, an address with a netmask, or a range of the form ``first-last``."""
    if "-" in word:
        low, _, high = word.partition("-")
        ends = address_range(low, version)[0], address_range(high, version)[1]
        if ends[0] > ends[1]:
            raise ValueError(word)
        return ends
    first, host_bits = masked_address(word, version)
    if host_bits & (host_bits + 1):
        raise ValueError(word)
    return first, first | host_bits


def masked_address(word: str, version: int) -> tuple[int, int]:
    """Parse an address with an optional prefix length or netmask, which need not be contiguous.

    Return the first address and the bits that the mask ignores.
    """
    address, slash, mask = word.partition("/")
    parse, size = (IPv4Address, 32) if version == 4 else (IPv6Address, 128)
    if version == 4 and slash:
        address = ".".join((address.split(".") + ["0"] * 3)[: max(4, address.count(".") + 1)])
    try:
        if mask.isdecimal() or not slash:
            host_bits = (1 << size - int(mask or size)) - 1
        else:
            host_bits = int(parse(mask)) ^ (1 << size) - 1
        return int(parse(address)) & ~host_bits, host_bits
    except ValueError:
        raise ValueError(word) from None


def header_condition(asked: Field, words: Iterable[str]) -> RangeCondition:
    """Return a condition that matches the given DSCP values or source MAC addresses."""
    ranges = []
    for word in words:
        if asked is Field.DSCP:
            ranges.append(number_range(word, "-", _DSCP_CLASSES, 63))
        elif _MAC.fullmatch(word):
            value = int.from_bytes(int(octet, 16) for octet in word.split(":"))
            ranges.append((value, value))
        else:
            raise ValueError(word)
    return RangeCondition(field=asked, ranges=tuple(ranges))


def addresses(asked: Field, words: list[str], version: int, *, negated: bool = False) -> RangeCondition:
    """Return a condition that matches the given addresses, prefixes and ranges."""
    ranges = tuple(address_range(word, version) for word in words)
    return RangeCondition(field=asked, ranges=ranges, negated=negated)
