"""The combinations of options with which iptables 1.8.9 is known to load each match and target.

A usage lists groups of options. A rule needs exactly one option of each group, or at most one if the group is
in brackets. "!" marks an option that can be negated. After "=" follows the argument: a range of numbers, the
name of a type, or "*" if the parser has validated it. A semicolon separates alternative usages.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from ipaddress import ip_address

from .iptables_extensions import Extension, Option
from .names import SERVICES, number_range
from .packet import TCP, UDP

_PORTS = "[!sport=PORTS|!source-port=PORTS] [!dport=PORTS|!destination-port=PORTS]"
_RECENT = "[name=NAME] [rsource|rdest] [mask=ADDRESS]"
_RANDOM = "[random] [random-fully]"
_USAGES = {
    "tcp": f"{_PORTS} [!syn|!tcp-flags=*] [!tcp-option=1..255]",
    "udp": _PORTS,
    "sctp": _PORTS,
    "multiport": "!sports=LIST|!dports=LIST|!ports=LIST|!source-ports=LIST|!destination-ports=LIST",
    "icmp": "!icmp-type=ICMP",
    **dict.fromkeys(("icmp6", "icmpv6"), "!icmpv6-type=ICMP"),
    "addrtype": "[!src-type=*] [!dst-type=*]",
    "pkttype": "!pkt-type=*",
    "state": "!state=*",
    "conntrack": "[!ctstate=*] [ctdir=DIRECTION] [!ctorigdstport=1..65535] [!ctorigdst=ADDRESS]",
    "comment": "comment=TEXT",
    "ttl": "!ttl-eq=*|ttl-lt=*|ttl-gt=*",
    "hl": "!hl-eq=*|hl-lt=*|hl-gt=*",
    "length": "!length=*",
    **dict.fromkeys(("mark", "connmark"), "!mark=MARK"),
    "iprange": "[!src-range=RANGE] [!dst-range=RANGE]",
    "limit": "[limit=RATE] [limit-burst=1..10000]",
    "hashlimit": (
        "hashlimit=RATE|hashlimit-upto=RATE|hashlimit-above=RATE hashlimit-name=NAME [hashlimit-mode=MODE]"
        " [hashlimit-burst=1..1000] [hashlimit-srcmask=0..32] [hashlimit-dstmask=0..32]"
        " [hashlimit-htable-expire=1..86400000]"
    ),
    "connlimit": (
        "!connlimit-upto=0..65535|!connlimit-above=0..65535 [connlimit-mask=MASK]"
        " [connlimit-saddr|connlimit-daddr]"
    ),
    "recent": (
        f"!set|!remove {_RECENT}; !rcheck|!update [seconds=1..31536000] [hitcount=1..255] [rttl] {_RECENT}"
    ),
    "mac": "!mac-source=MAC",
    "dscp": "!dscp=0..63|!dscp-class=CLASS",
    "owner": "[!uid-owner=OWNER] [!gid-owner=OWNER]",
    "physdev": "[!physdev-in=NAME|!physdev-is-in] [!physdev-out=NAME|!physdev-is-out] [!physdev-is-bridged]",
    "policy": "dir=SIDE [pol=POLICY]",
    "rpfilter": "[loose] [validmark] [accept-local] [invert]",
    "rt": "!rt-type=0..255",
    **dict.fromkeys(("ACCEPT", "DROP", "RETURN", "NOTRACK", "TRACE"), ""),
    "REJECT": "[reject-with=REPLY]",
    "LOG": (
        "[log-level=LEVEL] [log-prefix=TEXT] [log-tcp-sequence] [log-tcp-options] [log-ip-options] [log-uid]"
    ),
    "NFLOG": "[nflog-group=0..65535] [nflog-prefix=TEXT] [nflog-threshold=1..65535]",
    "CT": "notrack",
    "MARK": "set-mark=MARK|set-xmark=MARK",
    "CONNMARK": "set-mark=MARK|set-xmark=MARK; save-mark|restore-mark [nfmask=BITS] [ctmask=BITS]",
    "DSCP": "set-dscp=DSCP|set-dscp-class=CLASS",
    "TCPMSS": "clamp-mss-to-pmtu|set-mss=1..65000",
    "CHECKSUM": "checksum-fill",
    "MASQUERADE": f"[to-ports=NEW_PORTS] {_RANDOM}",
    "REDIRECT": "[to-ports=NEW_PORTS|to-port=NEW_PORTS|to=NEW_PORTS] [random]",
    "SNAT": f"to-source=ENDPOINT|to=ENDPOINT {_RANDOM} [persistent]",
    "DNAT": "to-destination=ENDPOINT|to=ENDPOINT [random] [persistent]",
}
_DECIMAL = r"(?:0|[1-9]\d{0,8})"
_BITS = rf"(?:{_DECIMAL}|0x[\da-fA-F]{{1,8}})"
_PATTERNS = {
    "": "",
    "*": ".+",
    "TEXT": ".{1,255}",
    "NAME": r"\w[\w.+-]{0,14}",
    "BITS": _BITS,
    "MARK": rf"{_BITS}(?:/{_BITS})?",
    "RATE": r"(?:[1-9]\d{0,3}|10000)(?:/(?:second|sec|s|minute|min|m|hour|h|day|d))?",
    "MODE": r"(?:src|dst)(?:ip|port)(?:,(?:src|dst)(?:ip|port))*",
    "MAC": r"[\da-fA-F]{2}(?::[\da-fA-F]{2}){5}",
    "CLASS": r"(?i:cs[0-7]|af[1-4][1-3]|ef|be)",
    "DSCP": r"[1-5]?\d|6[0-3]|0x[0-3]?[\da-f]",
    "OWNER": f"{_DECIMAL}|root",
    "LEVEL": "[0-7]|emerg|panic|alert|crit|error|warning|notice|info|debug",
    "DIRECTION": "ORIGINAL|REPLY",
    "SIDE": "in|out",
    "POLICY": "ipsec|none",
    "RANGE": r"[^%-]+(?:-[^%-]+)?",
    "ICMP": r"(?!(?i:info|mld|nd|ind)\d?-|(?i:router-renumbering))[A-Za-z-]+|\d+(?:/\d+)?",
}
_REPLIES = {
    4: r"tcp-reset|icmp-(?:(?:net|host|port|proto)-unreachable|(?:net|host|admin)-prohibited)",
    6: r"tcp-reset|icmp6-(?:no-route|adm-prohibited|(?:addr|port)-unreachable|policy-fail|reject-route)",
}
_ENDPOINTS = {
    4: re.compile(r"(?P<address>[\d.]+)(?::(?P<ports>.+))?"),
    6: re.compile(r"(?P<bracket>\[)?(?P<address>[\da-fA-F:]+)(?(bracket)\](?::(?P<ports>.+))?)"),
}
_UDP_SERVICES = {"bootps", "bootpc", "tftp", "ntp", "netbios-ns", "netbios-dgm", "isakmp", "ipsec-nat-t"}
_UDP_SERVICES |= {"dhcpv6-client", "dhcpv6-server", "mdns"}
_COMMON_SERVICES = {"domain", "kerberos", "sunrpc", "snmp", "snmp-trap", "ldap", "https", "openvpn", "nfs"}
_SERVICES = {TCP: SERVICES.keys() - _UDP_SERVICES, UDP: _UDP_SERVICES | _COMMON_SERVICES}
"""The service names that Debian 12's /etc/services defines for each protocol."""


def is_known_usage(extension: Extension, version: int) -> bool:
    """Return whether a match or a built-in target is known to load with its options."""
    if extension.name not in _USAGES or (extension.name == "TCPMSS" and extension.protocol != TCP):
        return False
    options = extension.options if extension.known is not None else _group_arguments(extension.options)
    for usage in _USAGES[extension.name].split(";"):
        kinds = _argument_kinds(usage, options)
        if kinds is not None:
            try:
                return all(_is_valid(kind, value, extension.protocol, version) for kind, value in kinds)
            except ValueError:
                return False
    return False


def _group_arguments(tokens: Sequence[Option]) -> list[Option]:
    """Attach arguments to their options, for a target whose tokens the parser has stored one by one."""
    options: list[Option] = []
    for token in tokens:
        if token.name.startswith("--") or token.negated or not options:
            options.append(token)
        else:
            options[-1] = options[-1]._replace(values=(*options[-1].values, token.name))
    return options


def _argument_kinds(usage: str, options: Sequence[Option]) -> list[tuple[str, str]] | None:
    """Return the kind and the text of each option's arguments, or None if the options do not fit a usage."""
    kinds = []
    for group in usage.split():
        found: list[tuple[str, str]] = []
        for choice in group.strip("[]").split("|"):
            name, _, kind = choice.lstrip("!").partition("=")
            allowed = (option for option in options if choice.startswith("!") or not option.negated)
            found += ((kind, " ".join(option.values)) for option in allowed if option.name == f"--{name}")
        if len(found) > 1 or not (found or group.startswith("[")):
            return None
        kinds += found
    return kinds if len(kinds) == len(options) else None


def _is_valid(kind: str, value: str, protocol: int | None, version: int) -> bool:
    """Return whether an argument is valid. May also raise ValueError if it is not."""
    match kind:
        case "PORTS" | "LIST":
            return all(_is_port_range(word, protocol, in_list=kind == "LIST") for word in value.split(","))
        case "NEW_PORTS":
            is_range = re.fullmatch(r"[1-9]\d*(?:-[1-9]\d*)?", value) and number_range(value, "-", {}, 0xFFFF)
            return bool(is_range) and protocol in (TCP, UDP)
        case "ADDRESS":
            return "%" not in value and ip_address(value).version == version
        case "ENDPOINT":
            return _is_endpoint(value, protocol, version)
        case _:
            return _fits_kind(kind, value, version)


def _fits_kind(kind: str, value: str, version: int) -> bool:
    if kind == "MASK":
        kind = "0..32" if version == 4 else "0..128"
    if ".." in kind:
        low, high = map(int, kind.split(".."))
        return re.fullmatch(_DECIMAL, value) is not None and low <= int(value) <= high
    pattern = _REPLIES[version] if kind == "REPLY" else _PATTERNS[kind]
    return re.fullmatch(pattern, value, re.ASCII) is not None


def _is_endpoint(value: str, protocol: int | None, version: int) -> bool:
    match = _ENDPOINTS[version].fullmatch(value)
    if match is None or ip_address(match["address"]).version != version:
        return False
    return not match["ports"] or _is_valid("NEW_PORTS", match["ports"], protocol, version)


def _is_port_range(word: str, protocol: int | None, *, in_list: bool) -> bool:
    ends = word.split(":")
    if in_list and (not all(ends) or len({str(SERVICES.get(end, end)) for end in ends}) < len(ends)):
        return False
    # The udp match looks a name up for any protocol.
    names = SERVICES if protocol == UDP and not in_list else _SERVICES.get(protocol or 0, ())
    return all(re.fullmatch(f"{_DECIMAL}?", end) or end in names for end in ends)
