"""Parsers for the interface addresses in ``ip -br address``, ``ip route`` and ``ifconfig`` output.

The formats follow iproute2 6.1 (ip/ipaddress.c, ip/iproute.c) and net-tools 2.10 (lib/interface.c).
Link-local (fe80::/10) and loopback addresses are ignored, because every host has them and they do not help to
locate a cluster.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from ipaddress import ip_interface

from multicast_harness.diagnostics.diagnosis.facts import HostAddress
from multicast_harness.ingest.outputs.base.output_format import OutputFormat, ParseContext, define_format
from multicast_harness.ingest.outputs.base.text import Line

_INET = re.compile(r"\binet6? (?P<address>[0-9a-fA-F.:]+/\d{1,3})\b")
_BRIEF = re.compile(
    r"^(?P<name>[\w.:-]+)(?:@\S+)? +(?:UP|DOWN|UNKNOWN|LOWERLAYERDOWN) +(?P<rest>[0-9a-fA-F.:]+/\d.*)$"
)
_ROUTE = re.compile(
    r"^(?P<network>[0-9a-fA-F.:]+/\d{1,3}) (?:.* )?dev (?P<name>\S+).* src (?P<source>[0-9a-fA-F.:]+)"
)
_ANY_ROUTE = re.compile(r"^(?:default|unreachable|blackhole|[0-9a-fA-F.:]+(?:/\d{1,3})?) .*\bdev \S+")
_IFCONFIG = re.compile(r"^(?P<name>[\w.-]+(?::\d+)?):? +(?:flags=|Link encap:)")
_IFCONFIG_DETAIL = re.compile(r"^\s*inet (?:addr:)?(?P<address>[\d.]+) .*?(?:netmask |Mask:)(?P<mask>[\d.]+)")


def addresses_in(text: str) -> Iterator[str]:
    """Yield the addresses that follow ``inet`` or ``inet6`` in the text, including their prefix lengths.

    IPv6 link-local addresses and loopback addresses are skipped.
    """
    for match in _INET.finditer(text):
        if _is_relevant(match["address"]):
            yield match["address"]


def _is_relevant(address: str) -> bool:
    try:
        known = ip_interface(address)
    except ValueError:
        return False
    return not (known.is_loopback or known.is_link_local or known.is_multicast)


def _add(sheet: ParseContext, line: Line, address: str, interface: str) -> None:
    at = sheet.at(line)
    if _is_relevant(address):
        sheet.facts.append(HostAddress(where=sheet.block.host, at=at, address=address, interface=interface))


def _brief(sheet: ParseContext) -> None:
    for line in sheet.block.lines:
        if match := _BRIEF.match(line.text):
            sheet.at(line)
            for address in match["rest"].split():
                _add(sheet, line, address, match["name"])


def _routes(sheet: ParseContext) -> None:
    for line in sheet.block.lines:
        if match := _ROUTE.match(line.text):
            prefix = match["network"].partition("/")[2]
            _add(sheet, line, f"{match['source']}/{prefix}", match["name"])
        elif _ANY_ROUTE.match(line.text):
            sheet.at(line)


def _ifconfig(sheet: ParseContext) -> None:
    name = ""
    for line in sheet.block.lines:
        if begun := _IFCONFIG.match(line.text):
            name = begun["name"]
            sheet.at(line)
        elif name and (match := _IFCONFIG_DETAIL.match(line.text)):
            _add(sheet, line, f"{match['address']}/{match['mask']}", name)
        elif name and line.text.startswith((" ", "\t")):
            sheet.at(line)


FORMATS: tuple[OutputFormat, ...] = (
    define_format("ip -br address", _BRIEF.pattern, _brief),
    define_format(
        "ip route",
        r"^default via \S+ dev |^[0-9a-fA-F.:]+/\d{1,3} .*\bdev \S+ .*\b(?:proto|scope|src) ",
        _routes,
    ),
    define_format("ifconfig", _IFCONFIG.pattern, _ifconfig),
)
