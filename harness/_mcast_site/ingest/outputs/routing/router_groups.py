"""Parsers for the groups on each router interface: "show ip igmp groups" and its MLD equivalent.

The formats follow the golden outputs of Cisco's genieparser for IOS, IOS-XE, IOS XR and NX-OS, including
"detail" and "membership". An interface named Vlan30 is taken to be in VLAN 30.
"""

import re

from _mcast_site.facts.host_multicast import GroupJoined, GroupReported
from _mcast_site.facts.snooping import Members
from ..base.output_format import ADDRESS, IGMP_COMMAND, MULTICAST_GROUP, ParseContext, define_format, vlan_of
from ..base.text import Line

_TITLE = r"^\s*(?:IGMP|MLD) Connected Group Membership"
_PORT = r"[A-Z][A-Za-z-]*\d[\w/.:-]*"
_TIMES = r"(?:[\dwdh:.]+|never|stopped|expired|not used)"
_ROW = re.compile(
    rf"^\s*(?P<address>{ADDRESS})\s+(?:[SDLTH*]{{1,3}}\s+)?(?P<port>{_PORT})\s+{_TIMES}\s+{_TIMES}"
    rf"(?:\s+(?P<reporter>{ADDRESS}))?(?:\s+Ac)?\s*$"
)
_NO_GROUP = re.compile(r"(?:1?\d{1,2}|2[01]\d|22[0-3])\.|[0-9a-eA-E][0-9a-fA-F]{0,3}:")
"""Matches a unicast address at the start of a table row.

The address identifies the row as a source instead of a group, even if the indentation was lost.
"""
_BARE_ADDRESS = re.compile(rf"^\s*(?P<address>{ADDRESS})$")
_PAIR = re.compile(rf"^\((?P<source>\*|{ADDRESS}), (?P<group>{ADDRESS})\)$")
_OF_PAIR = re.compile(rf"^\s*Type: \w+, Interface: (?P<port>{_PORT})$")
_REST = re.compile(
    rf"{_TITLE}|^Type: |^\s+\* - |^\s*Group Address\s|^\s*Uptime/Expires: |^% |^\s*Total (?:IGMP|MLD) groups"
)


def _groups(context: ParseContext) -> None:
    """Parse a router's IGMP or MLD group table, which has one row per group.

    If a group has sources, the group is printed on a separate line, followed by an indented row for each
    source.
    """
    if "MLD " in context.block.lines[0].text:
        context.name = "show ipv6 mld groups"
    group = source = ""
    for line in context.block.lines:
        if row := _ROW.match(line.text):
            of_source = bool(group) and (line.text.startswith(" ") or _NO_GROUP.match(row["address"]))
            source, group = (row["address"], group) if of_source else ("", row["address"])
            add_member(context, line, group, row["port"], source)
            _reported(context, line, group, row["reporter"])
            group = group if of_source else ""
        elif alone := _BARE_ADDRESS.match(line.text):
            group = alone["address"]
            context.at(line)
        elif pair := _PAIR.match(line.text):
            source, group = pair["source"].strip("*"), pair["group"]
            context.at(line)
        elif group and (port := _OF_PAIR.match(line.text)):
            add_member(context, line, group, port["port"], source)
        elif _REST.match(line.text):
            context.at(line)


def add_member(context: ParseContext, line: Line, group: str, port: str, source: str = "") -> None:
    """Record that a group has members on a router interface."""
    context.add(line, Members, group=group.lower(), ports=(port,), vlan=vlan_of(port), source=source.lower())


def _reported(context: ParseContext, line: Line, group: str, reporter: str | None) -> None:
    if reporter and reporter not in {"0.0.0.0", "::"}:  # noqa: S104  not a bind address
        context.add(line, GroupReported, group=group.lower(), source=reporter.lower())


_DETAIL = r"^\s*Interface:(?:(?:\t+| {2,})\S+| [A-Z][\w/.-]*\d)\s*$|^\s*Flags: L - Local, U - User"
_DETAIL_PAIR = re.compile(r"^\s*(?P<key>Interface|Group|Last reporter):\s+(?P<value>\S+)")
_DETAIL_SOURCE = re.compile(rf"^\s*(?P<source>{ADDRESS})\s+{_TIMES}\s+{_TIMES}\s")
_DETAIL_REST = re.compile(
    r"^\s*(?:Flags|Uptime|(?:Group|Router|Host) mode|Suppress|Group source list|Source (?:Address|list)|SS - "
    r"|Ac - |V - )"
)


def _detail(context: ParseContext) -> None:
    """Parse the ``detail`` form of a router's group listing.

    The output has key/value lines for each interface and group, and rows for the group's sources.
    """
    port = group = ""
    for line in context.block.lines:
        if pair := _DETAIL_PAIR.match(line.text):
            context.at(line)
            if pair["key"] == "Interface":
                port, group = pair["value"], ""
            elif pair["key"] == "Group":
                group = pair["value"]
                context.name = "show ipv6 mld groups detail" if ":" in group else ""
                add_member(context, line, group, port)
            elif group:
                _reported(context, line, group, pair["value"])
        elif group and (source := _DETAIL_SOURCE.match(line.text)):
            add_member(context, line, group, port, source["source"])
        elif _DETAIL_REST.match(line.text):
            context.at(line)


_LOCAL = r"^IGMP Locally Joined Group Membership for VRF"
_LOCAL_ROW = re.compile(rf"^(?P<group>{ADDRESS})\s+\S+\s+(?:Local|Static)\s+(?P<port>{_PORT})\s")


def _local(context: ParseContext) -> None:
    """Parse the groups that the switch itself has joined."""
    for line in context.block.lines:
        if row := _LOCAL_ROW.match(line.text):
            context.add(line, GroupJoined, group=row["group"], interface=row["port"])
        elif re.match(rf"{_LOCAL}|^Group Address ", line.text):
            context.at(line)


_MEMBERSHIP_TITLE = r"^ ?Channel/Group +Reporter +Uptime"
_MEMBERSHIP = re.compile(
    rf"^ ?(?P<source>\*|[^\s,]{{2,60}}),(?P<group>{ADDRESS}) +(?P<host>\S+) +(?:\S+ +){{3}}(?P<port>\S+)$"
)


def _membership(context: ParseContext) -> None:
    """Parse the ``membership`` form of a router's group listing, skipping its legend.

    The table has one row per group or (source, group) pair, and each row names the last reporter.
    """
    title = next((line.number for line in context.block.lines if re.match(_MEMBERSHIP_TITLE, line.text)), 0)
    for line in context.block.lines:
        if match := _MEMBERSHIP.match(line.text):
            add_member(context, line, match["group"], match["port"], match["source"].strip("*"))
            _reported(context, line, match["group"], match["host"])
        elif line.text and line.number <= title:
            context.at(line)


FORMATS = (
    define_format("show ip igmp groups", _TITLE, _groups),
    define_format(
        "show ip igmp groups detail",
        _DETAIL,
        _detail,
        signature=rf"{IGMP_COMMAND}|^\s*Group:\s+{MULTICAST_GROUP}|^\s*Last reporter:",
    ),
    define_format("show ip igmp local-groups", _LOCAL, _local),
    define_format("show ip igmp membership", rf"{_MEMBERSHIP_TITLE}|^Flags: A +- aggregate", _membership),
)
