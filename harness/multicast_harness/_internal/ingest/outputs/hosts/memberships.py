"""Parsers for a Linux host's memberships: /proc/net/igmp and igmp6, ``ip maddr`` and ``netstat -gn``.

The formats follow Linux 6.18 (net/ipv4/igmp.c, net/ipv6/mcast.c), iproute2 6.1 and net-tools 2.10. Link-local
and interface-local groups are ignored, since every host joins some.
"""

from __future__ import annotations

import re
from ipaddress import IPv4Address, IPv4Network, IPv6Address, ip_address

from multicast_harness._internal.diagnostics.diagnosis.facts import GroupJoined
from multicast_harness._internal.ingest.outputs.base.output_format import ParseContext, define_format
from multicast_harness._internal.ingest.outputs.base.text import Line

_LINK = IPv4Network("224.0.0.0/24")
_IGMP_TITLE = r"^Idx\s+Device\s+: Count Querier\s+Group"
_DEVICE = re.compile(r"^\d+\s+(?P<name>\S+)\s*:\s+\d+\s+V[123]$")
_IGMP_GROUP = re.compile(r"^\s*(?P<group>[0-9A-F]{8})\s+\d+ \d:[0-9A-F]{8}\s+\d+$")
_IGMP6 = re.compile(r"^\d+\s+(?P<name>\S+)\s+(?P<group>[0-9a-f]{32})\s+\d+ [0-9A-F]{8} \d+$")
_MADDR = re.compile(r"^\d+:\s+(?P<name>\S+)$")
_MADDR_GROUP = re.compile(r"^\s*(?:inet6?|link)\s+(?P<group>\S+)(?: users \d+)?(?: static)?$")
_NETSTAT = re.compile(r"^(?P<name>\S+)\s+\d+\s+(?P<group>[0-9a-fA-F.:]+)$")


def _add(sheet: ParseContext, line: Line, interface: str, group: str) -> None:
    at = sheet.at(line)
    try:
        address = ip_address(group)
    except ValueError:
        return
    of_link = address in _LINK if address.version == 4 else int(address) >> 112 in {0xFF01, 0xFF02}
    if address.is_multicast and not of_link:
        sheet.facts.append(
            GroupJoined(where=sheet.block.host, at=at, group=str(address), interface=interface)
        )


def _igmp(sheet: ParseContext) -> None:
    interface = ""
    for line in sheet.block.lines:
        if device := _DEVICE.match(line.text):
            interface = device["name"]
            sheet.at(line)
        elif match := _IGMP_GROUP.match(line.text):
            # The kernel prints the address as an integer in host byte order.
            _add(sheet, line, interface, str(IPv4Address(bytes.fromhex(match["group"])[::-1])))
        elif re.match(_IGMP_TITLE, line.text):
            sheet.at(line)


def _igmp6(sheet: ParseContext) -> None:
    for line in sheet.block.lines:
        if match := _IGMP6.match(line.text):
            _add(sheet, line, match["name"], str(IPv6Address(int(match["group"], 16))))


def _maddr(sheet: ParseContext) -> None:
    interface = ""
    for line in sheet.block.lines:
        if device := _MADDR.match(line.text):
            interface = device["name"]
            sheet.at(line)
        elif interface and (match := _MADDR_GROUP.match(line.text)):
            _add(sheet, line, interface, match["group"])


def _netstat(sheet: ParseContext) -> None:
    for line in sheet.block.lines:
        if match := _NETSTAT.match(line.text):
            _add(sheet, line, match["name"], match["group"])
        elif re.match(r"^(?:IPv6/IPv4 Group|Interface +RefCnt|-{5,} -)", line.text):
            sheet.at(line)


FORMATS = (
    define_format("/proc/net/igmp", _IGMP_TITLE, _igmp),
    define_format("/proc/net/igmp6", _IGMP6.pattern, _igmp6),
    define_format("ip maddr", _MADDR.pattern, _maddr),
    define_format("netstat -g", r"^IPv6/IPv4 Group Memberships$|^Interface +RefCnt Group$", _netstat),
)
