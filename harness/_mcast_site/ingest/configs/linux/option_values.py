"""The valid values of the host options whose changes can pass without being simulated.

The values are those of the kernel's bonding and bridge drivers, ifupdown2, netplan and systemd-networkd. An
option name is matched in lower case, without punctuation and without a prefix such as ``bond-``, so one
entry covers the spellings of all formats.
"""

import re
from collections.abc import Callable, Iterator
from ipaddress import ip_address
from itertools import pairwise

from _mcast.net.addresses import try_parse
from _mcast_site.model.host_settings.table import BOND_OPTIONS
from .bridge_settings import parse_boolean

_Check = Callable[[str], object]
_MAX_U32 = (1 << 32) - 1
_TIME = r"(?:\d+(?:\.\d+)? ?(?:[mu]?s(?:ec)?|seconds?|m(?:in)?|minutes?|hr?|hours?|d|days?|w|weeks?)? ?)+"
_PREFIX = re.compile(r"^(?:bond(?:ing)?|bridge|mstpctl|ipv[46])[-_.]")
_COMMAND = re.compile(r"(?:\S*up )?(?:\S*/)?(?:ip|route) ")
_YAML_PAIR = re.compile(r"([\w-]+): +([^\s,{}\[][^,{}]*)")
_ASSIGNMENT = re.compile(r"([\w.-]+) ?= ?(.*)")
_OPTION_LIST = re.compile(r"([\w-]+)=([^\s,\"']+)")


def _pattern(pattern: str) -> _Check:
    return re.compile(pattern).fullmatch


def _boolean(*keywords: str) -> _Check:
    return lambda value: value in keywords or parse_boolean(value) is not None


def _number(maximum: int, *keywords: str) -> _Check:
    """Return a check for a number, or for a list of ``PORT=NUMBER`` pairs."""

    def check(value: str) -> bool:
        numbers = re.sub(r"\S+=", "", value).split() if "=" in value else [value]
        return value in keywords or all(re.fullmatch(r"\d{1,10}", n) and int(n) <= maximum for n in numbers)

    return check


def _is_next_hop(value: str) -> bool:
    if value in {"_dhcp4", "_ipv6ra", "inet", "inet6"}:
        return True
    address = try_parse(ip_address, value)
    return address is not None and not address.is_multicast


def _bond_checks() -> Iterator[tuple[str, _Check]]:
    for key, row in BOND_OPTIONS.items():
        if row.choices or row.maximum:
            spellings = "|".join(filter(None, (key, row.networkd, row.netplan)))
            yield (
                re.sub(r"[-_]", "", spellings.lower()),
                _number(row.maximum or len(row.choices) - 1, *row.choices),
            )


_CHECKS: dict[str, _Check] = {
    # Bonds
    **dict(_bond_checks()),
    r"ad(?:actor)?sys(?:tem)?prio(?:rity)?": _number(65535),
    r"(?:up|down|peernotif|forward)delay|lpinterval|learnpacketinterval": _pattern(_TIME),
    # Bridges
    r"fd|hello(?:time)?|maxage|fdelay|age?ing(?:time)?|gcint|maxwait": _pattern(_TIME),
    r"bridgeprio|treeprio|(?:path)?costs?": _number(65535),
    r"(?:tree)?portprios?|txholdcount|vrrppriority": _number(255),
    r"portpathcost|treeportcost": _number(200_000_000),
    # Routes and addresses
    r"gateway\d*|via|gw": _is_next_hop,
    r"broadcast": lambda value: value in {"+", "-"} or _boolean()(value) or _is_next_hop(value),
    r"(?:route)?metric|clagdpriority|vxlanageing|pool(?:offset|size)": _number(_MAX_U32, "-1"),
    r"scope": _number(255, "global", "site", "link", "host", "nowhere"),
    r"acceptra|privext": _boolean("2"),
    r"dadattempts|ipv6duplicateaddressdetection": _number(_MAX_U32),
    r"ipforward|ipmasquerade|linklocaladdressing": _boolean("ipv4", "ipv6", "both", "fallback"),
    r"ipv6privacyextensions": _boolean("prefer-public", "kernel"),
    r"keepconfiguration": _boolean("static", "dhcp", "dhcp-on-stop", "dynamic", "dynamic-on-stop"),
    r"dhcpidentifier": _pattern("duid|mac"),
    # Name services and LLDP. NetworkManager also accepts numbers.
    r"llmnr|multicastdns": _boolean("resolve", "default", "-1", "2"),
    r"lldp": _boolean("routers-only", "default", "disable", "enable-rx", "rx", "-1"),
    r"emitlldp": _boolean("nearest-bridge", "non-tpmr-bridge", "customer-bridge"),
    r"dnssec|dnsovertls": _boolean("allow-downgrade", "opportunistic", "-1", "2"),
    r"usedomains": _boolean("route"),
    # Network cards
    r"ring[rt]x|\w+buffersize|\w+channels|\w+queue(?:s|length)": _number(_MAX_U32, "max"),
    r"ethernetwol": _pattern(r"[pumbagsfd]+(?: \S+)?"),
    # Other flags and times
    r"\w+offload|offload\w+|\w+flowcontrol|promiscuous|activeslave|vlanstats|alwaysup|arpaccept": _boolean(),
    r"ip6forward|ipv[46]forwarding|mplsenable|autoconf|addresspurge|(?:gateway)?onlink": _boolean(),
    r"(?:use|emit)(?:dns|ntp|hostname|routes|router|gateway|timezone)|sendhostname|dhcpserver": _boolean(),
    r"ipv6(?:send|accept)ra|homeaddress|managetemporaryaddress|otherinformation|announce|assign": _boolean(),
    r"\w+sec": _pattern(rf"{_TIME}|infinity|forever"),
}
_OPTIONS = tuple((re.compile(names), check) for names, check in _CHECKS.items())


def invalid_options(line: str) -> Iterator[str]:
    """Yield the names of the options in a configuration line that have an invalid value."""
    for name, text in _options(" ".join(line.partition(" #")[0].split())):
        letters = re.sub(r"[-_]", "", _PREFIX.sub("", name.lower()))
        check = next((check for names, check in _OPTIONS if names.fullmatch(letters)), None)
        value = text.strip("\"' ")
        if check is not None and value and not check(value):
            yield name


def _options(line: str) -> list[tuple[str, str]]:
    """Split a line of any format into option names and values."""
    if line.startswith(("#", ";")):
        return []
    if _COMMAND.match(line):
        return list(pairwise(re.split(r"[;&|]", line)[0].split()))
    if line.startswith("BONDING_OPTS="):
        return _OPTION_LIST.findall(line.partition("=")[2])
    if match := _ASSIGNMENT.fullmatch(line):
        return [(match[1], match[2])]
    name, _, value = line.partition(" ")
    return _YAML_PAIR.findall(line) if name == "-" or name.endswith(":") else [(name, value)]
