"""Parsers for FRRouting's IGMP and MLD show commands: the querier and the groups of each interface.

The formats follow the source of releases 7 to 10 (pimd/pim_cmd.c, pim6_mld.c).
"""

import re

from ..base.output_format import ADDRESS, IGMP_COMMAND, Fields, ParseContext, define_format, parse_int
from .router_groups import add_member
from .router_interfaces import add_querier

_HEAD = r"^\s*Interface\s+State\s+Address\s+V\s+Querier\s"
_ROW = re.compile(
    r"^\s*(?P<name>\S+)\s+(?:up|down|mtrc)\s+(?P<own>\S+)\s+(?P<version>[123])\s+(?P<who>local|other)"
    r"(?:\s+(?P<address>(?=[^\s-]{0,40}(?:::|\.[^\s.]{1,3}\.))[^\s-]{2,40}))?\s+(?:[\d:.]+|--\S*)\s"
)


def _interfaces(context: ParseContext) -> None:
    """Parse FRRouting's IGMP or MLD interface table.

    Releases before 8 do not print the other querier's address.
    """
    for line in context.block.lines:
        if re.match(_HEAD, line.text):
            context.at(line)
        elif row := _ROW.match(f"{line.text} "):
            own = row["who"] == "local"
            add_querier(
                context,
                line,
                (row["name"], row["address"] or (row["own"] if own else ""), row["version"]),
                own=own,
            )


_DETAIL_START = r"^Interface : (?!global$)\S+$|^Interface \S+: MLD running$"
_NAME = re.compile(r"^Interface (?:: (?P<igmp>\S+)|(?P<mld>\S+): MLD running)$")
_PAIR = re.compile(r"^\s*(?P<key>[A-Z][\w ,*/.-]{1,30}?) *: +(?P<value>\S.*)$")


def _detail(context: ParseContext) -> None:
    """Parse FRRouting's detailed output, which has a section of key/value lines for each interface."""
    found: list[tuple[str, Fields]] = []
    for line in context.block.lines:
        if begun := _NAME.match(line.text):
            found.append((begun["igmp"] or begun["mld"], Fields()))
        elif found and (pair := _PAIR.match(line.text)):
            found[-1][1].setdefault(pair["key"], (pair["value"], line))
        elif not re.match(r"^(?:Querier|Timers|IGMP State|Flags|-+|\s.*)$", line.text):
            continue
        context.at(line)
    for name, values in found:
        if not values.keys() & {"QuerierIp", "Querier"}:
            continue
        querier, line = values.get("QuerierIp") or values["Querier"]
        own = "(this " in querier or values.text("Querier") == "local"
        address = querier.split()[0]
        if address in {"local", "other"}:
            address = values.text("Address") if own else ""
        version = values.text("Version") or values.text("MLD version")
        add_querier(context, line, (name, address, version), own=own)


_STATISTICS = r"^IGMP (?:RX )?statistics$"
_RECEIVED = ("V1 query", "V2 query", "V3 query")


def _statistics(context: ParseContext) -> None:
    """Parse FRRouting's IGMP statistics.

    Received queries imply that another querier exists, but a count of zero may only mean that the daemon
    started recently.
    """
    values = Fields()
    for line in context.block.lines:
        if pair := re.match(r"^(?P<key>\w[\w ]*?) *: +(?P<value>\S+)$", line.text):
            values[pair["key"]] = (pair["value"], line)
        elif not re.match(_STATISTICS, line.text):
            continue
        context.at(line)
    name = values.text("Interface").replace("global", "")
    nonzero = [key for key in _RECEIVED if parse_int(values.text(key))]
    if nonzero:
        add_querier(context, values[nonzero[-1]][1], (name, "", nonzero[-1][1]), own=False)
    elif parse_int(values.text("general queries sent")):
        add_querier(context, values["general queries sent"][1], (name, "", ""), own=True)


_UNPARSED_TABLES = r"^\s*Interface +(?:Address +)?(?:Source +Group|Group +Source) +(?:Socket|Timer) "
"""Matches the headings of the "show ip igmp join" and "show ip igmp sources" tables, whose rows are not
parsed.
"""
_GROUPS = r"^\s*Interface +(?:Address +)?Group +(?:Mode +Timer|Version +Uptime)"
_GROUP = re.compile(
    rf"^\s*(?P<port>\S+)\s+(?:(?:\d{{1,3}}\.){{3}}\d{{1,3}}\s+(?=\d))?(?P<group>{ADDRESS})"
    r"\s+(?:(?:EXCL|INCL|----)\s|[123]\s+[\d:.]+$)"
)


def _groups(context: ParseContext) -> None:
    """Parse FRRouting's group table, which has one row per group and interface."""
    for line in context.block.lines:
        if row := _GROUP.match(line.text):
            add_member(context, line, row["group"], row["port"])
        elif re.match(
            rf"{_GROUPS}|{_UNPARSED_TABLES}|^Total (?:IGMP|MLD) groups: |^Watermark warn limit", line.text
        ):
            context.at(line)


FORMATS = (
    define_format("show ip igmp interface (FRRouting)", _HEAD, _interfaces),
    define_format(
        "show ip igmp interface detail (FRRouting)",
        _DETAIL_START,
        _detail,
        signature=rf"{IGMP_COMMAND}|^\s*Querier(?:Ip)? *:|: MLD running$",
    ),
    define_format("show ip igmp statistics (FRRouting)", _STATISTICS, _statistics),
    define_format(
        "show ip igmp groups (FRRouting)",
        rf"{_GROUPS}|{_UNPARSED_TABLES}|^Total (?:IGMP|MLD) groups: ",
        _groups,
    ),
)
