"""Parsers for the interface addresses in ``ip -br address``, ``ip -o address`` and ``ifconfig`` output.

The formats follow iproute2 6.1 (ip/ipaddress.c) and net-tools 2.10 (lib/interface.c).
Link-local (fe80::/10) and loopback addresses are ignored, because every host has them and they do not help to
locate a cluster.
"""

import re

from _mcast_site.facts.host_multicast import HostAddress
from _mcast_site.facts.hosts import Interface, LinkMode
from ..base.output_format import OutputFormat, ParseContext, define_format
from ..base.text import Line
from .iproute2.links import LinkRecord
from .links import add_links, counters_fact, is_relevant_address

_INET = re.compile(r"\binet6? (?P<address>[0-9a-fA-F.:]+/\d{1,3})\b")
_BRIEF = re.compile(
    r"^(?P<name>[\w.:-]+)(?:@\S+)? +(?P<state>UP|DOWN|UNKNOWN|LOWERLAYERDOWN) +"
    r"(?P<rest>[0-9a-fA-F]*[.:][0-9a-fA-F.:]+/\d.*)$"
)
_BRIEF_LINK = re.compile(
    r"^(?P<name>[\w.:-]+)(?:@\S+)? +[A-Z]+ +(?:(?P<mac>[0-9a-f:]{17}) )?<(?P<flags>[A-Z_,-]+)>$"
)
_ONE_LINE = re.compile(r"^\d+: (?P<name>[\w.-]+) +inet6? [0-9a-fA-F.:]+/\d")
_IFCONFIG = re.compile(r"^(?P<name>[\w.-]+(?::\d+)?):? +(?:flags=|Link encap:)")
_IFCONFIG_DETAIL = re.compile(r"^\s*inet (?:addr:)?(?P<address>[\d.]+) .*?(?:netmask |Mask:)(?P<mask>[\d.]+)")
_IFCONFIG_FLAGS = re.compile(r"(?<=\d<)[A-Z_,]+(?=>)|^[A-Z ]+(?= MTU:\d)")
_IFCONFIG_COUNTER = re.compile(r"\b(packets|errors|dropped|overruns|frame|carrier|collisions)[ :](\d+)")
_IFCONFIG_NAMES = {"overruns": "fifo_errors", "frame": "frame_errors", "carrier": "carrier_errors"}


def add_address(context: ParseContext, line: Line, address: str, interface: str, tool: str = "") -> None:
    """Add an address of a host, unless it is a loopback or link-local address."""
    at = context.at(line)
    if is_relevant_address(address):
        context.add(at, HostAddress, address=address, interface=interface, tool=tool)


def _brief(context: ParseContext) -> None:
    for line in context.block.lines:
        if match := _BRIEF.match(line.text):
            context.at(line)
            for address in match["rest"].split():
                add_address(context, line, address, match["name"], "ip")
            if match["state"].endswith("DOWN"):
                context.add(line, LinkMode, interface=match["name"], detected=False)
        elif re.fullmatch(r"[\w.@:-]+ +(?:UP|DOWN|UNKNOWN|LOWERLAYERDOWN)", line.text):
            context.at(line)


def _brief_links(context: ParseContext) -> None:
    for line in context.block.lines:
        if match := _BRIEF_LINK.match(line.text):
            flags, general = tuple(match["flags"].split(",")), {"address": match["mac"] or ""}
            add_links(context, [LinkRecord(name=match["name"], flags=flags, general=general, lines=[line])])


def _one_line(context: ParseContext) -> None:
    for line in context.block.lines:
        if match := _ONE_LINE.match(line.text):
            context.at(line)
            for address in _INET.findall(line.text):
                add_address(context, line, address, match["name"], "ip")


def _ifconfig(context: ParseContext) -> None:
    name = ""
    counters: dict[tuple[str, Line], dict[str, dict[str, str]]] = {}
    sides: dict[str, dict[str, str]] = {}
    context.is_evaluated = True
    for line in context.block.lines:
        if begun := _IFCONFIG.match(line.text):
            name = begun["name"]
            sides = counters[name, line] = {}
            context.at(line)
        elif name and (match := _IFCONFIG_DETAIL.match(line.text)):
            add_address(context, line, f"{match['address']}/{match['mask']}", name, "ifconfig")
        elif name and line.text.startswith((" ", "\t")):
            context.at(line)
            for counter, count in _IFCONFIG_COUNTER.findall(line.text):
                side = "tx" if counter == "collisions" else line.text.lstrip()[:2].lower()
                sides.setdefault(side, {})[_IFCONFIG_NAMES.get(counter, counter)] = count
        # The loopback interface is left out, because ifconfig does not list secondary addresses.
        if name not in {"", "lo"} and ":" not in name and (flags := _IFCONFIG_FLAGS.search(line.text)):
            context.facts.append(_ifconfig_state(context, line, name, re.findall(r"[A-Z_]+", flags[0])))
    for (name, line), stats in counters.items():
        fact = counters_fact(context.block.host, context.at(line), name, stats)
        if fact.errors or fact.discards:
            context.facts.append(fact)


def _ifconfig_state(context: ParseContext, line: Line, name: str, flags: list[str]) -> Interface:
    """Convert the flags of ifconfig, which shows a missing carrier by omitting RUNNING."""
    carrier = ["NO-CARRIER"] if "UP" in flags and "RUNNING" not in flags else []
    return Interface(where=context.block.host, at=context.at(line), name=name, flags=(*carrier, *flags))


FORMATS: tuple[OutputFormat, ...] = (
    define_format("ip -br address", _BRIEF.pattern, _brief),
    define_format("ip -br link", _BRIEF_LINK.pattern, _brief_links),
    define_format("ip -o address", _ONE_LINE.pattern, _one_line),
    define_format("ifconfig", _IFCONFIG.pattern, _ifconfig),
)
