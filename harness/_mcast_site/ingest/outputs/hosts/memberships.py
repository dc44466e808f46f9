"""Parsers for a Linux host's memberships: /proc/net/igmp and igmp6, ``ip maddr`` and ``netstat -gn``.

The formats follow Linux 6.18 (net/ipv4/igmp.c, net/ipv6/mcast.c), iproute2 6.1 and net-tools 2.10. Link-local
and interface-local groups appear only in the ``MembershipList``, since every host joins some.
"""

import re
from collections.abc import Callable, Iterator
from functools import partial
from ipaddress import IPv4Address, IPv6Address

from _mcast_site.diagnosis.flow_inference import LINK_LOCAL
from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.flows import MembershipList
from _mcast_site.facts.host_multicast import GroupJoined
from ..base.output_format import ParseContext, define_format
from ..base.text import Line

_GROUP_NAMES = {
    "all-systems.mcast.net": "224.0.0.1",
    "mdns.mcast.net": "224.0.0.251",
    "ip6-allnodes": "ff02::1",
}
_IGMP_TITLE = r"^Idx\s+Device\s+: Count Querier\s+Group"
_DEVICE = re.compile(r"^\d+\s+(?P<name>\S+)\s*:\s+\d+\s+V[123]$")
_IGMP_GROUP = re.compile(r"^\s*(?P<group>[0-9A-F]{8})\s+\d+ \d:[0-9A-F]{8}\s+\d+$")
_IGMP6 = re.compile(r"^\d+\s+(?P<name>\S+)\s+(?P<group>[0-9a-f]{32})\s+\d+ [0-9A-F]{8} \d+$")
_MADDR = re.compile(r"^\d+:\s+(?P<name>\S+)$")
_MADDR_GROUP = re.compile(r"^\s*(?:inet6?|link)\s+(?P<group>\S+)(?: users \d+)?(?: static)?$")
_NETSTAT = re.compile(r"^(?P<name>\S+)\s+\d+\s+(?P<group>[0-9a-fA-F.:]+|\S+\.mcast\.net|ip6-\w+)$")
_Entries = Iterator[tuple[Line, str, str]]
"""The line, interface and address of each entry in a listing."""


def _add_memberships(parse: Callable[[ParseContext], _Entries], context: ParseContext) -> None:
    entries: list[tuple[str, str]] = []
    for line, interface, group in parse(context):
        at = context.at(line)
        for address in parse_ip_address(_GROUP_NAMES.get(group, group)):
            if address.is_multicast:
                entries.append((str(address), interface))
                if not LINK_LOCAL.match(str(address)):
                    context.add(at, GroupJoined, group=str(address), interface=interface)
    if entries:
        first = context.at(context.block.lines[0])
        context.add(first, MembershipList, entries=tuple(entries))


def _igmp(context: ParseContext) -> _Entries:
    interface = ""
    for line in context.block.lines:
        if device := _DEVICE.match(line.text):
            interface = device["name"]
            context.at(line)
        elif match := _IGMP_GROUP.match(line.text):
            # The kernel prints the address as an integer in host byte order.
            yield line, interface, str(IPv4Address(bytes.fromhex(match["group"])[::-1]))
        elif re.match(_IGMP_TITLE, line.text):
            context.at(line)


def _igmp6(context: ParseContext) -> _Entries:
    for line in context.block.lines:
        if match := _IGMP6.match(line.text):
            yield line, match["name"], str(IPv6Address(int(match["group"], 16)))


def _maddr(context: ParseContext) -> _Entries:
    interface = ""
    for line in context.block.lines:
        if device := _MADDR.match(line.text):
            interface = device["name"]
            context.at(line)
        elif interface and (match := _MADDR_GROUP.match(line.text)):
            yield line, interface, match["group"]


def _netstat(context: ParseContext) -> _Entries:
    for line in context.block.lines:
        if match := _NETSTAT.match(line.text):
            yield line, match["name"], match["group"]
        elif re.match(r"^(?:IPv6/IPv4 Group|Interface +RefCnt|-{5,} -)", line.text):
            context.at(line)


FORMATS = (
    define_format("/proc/net/igmp", _IGMP_TITLE, partial(_add_memberships, _igmp)),
    define_format("/proc/net/igmp6", _IGMP6.pattern, partial(_add_memberships, _igmp6)),
    define_format("ip maddr", _MADDR.pattern, partial(_add_memberships, _maddr)),
    define_format(
        "netstat -g",
        r"^IPv6/IPv4 Group Memberships$|^Interface +RefCnt Group$",
        partial(_add_memberships, _netstat),
        command=r"netstat(?: -\w+)*? -\w*g[\w -]*\| *grep ",
    ),
)
