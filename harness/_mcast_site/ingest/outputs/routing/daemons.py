"""Parsers for Linux querier and routing daemons: ``mctl show igmp`` (text and JSON) and FRRouting's JSON.

The formats follow the mctl samples in the tests of Infix, and FRRouting's source (pimd/pim_cmd.c,
pim6_mld.c).
"""

import re
from typing import TypeGuard

from _mcast_site.facts.snooping import Members
from ..base.output_format import ADDRESS, ParseContext, define_format, parse_float, vlan_of
from ..base.records import Record, records
from .router_interfaces import add_querier


def read_json(context: ParseContext, data: object) -> None:
    """Parse the JSON output of mctl or FRRouting.

    An object without queriers or groups comes from another program and is ignored.
    """
    if not isinstance(data, dict):
        return
    if "multicast-queriers" in data:
        _mctl(context, data)
    else:
        _frr(context, data)
    if context.facts:
        for line in context.block.lines:
            context.at(line)


def _mctl(context: ParseContext, data: Record) -> None:
    for entry in records(data.get("multicast-queriers")):
        if address := _text(entry, "querier"):
            querier = (_text(entry, "interface"), address, _text(entry, "version"))
            vlan, interval_s = _text(entry, "vid"), parse_float(_text(entry, "interval"))
            add_querier(context, context.block.lines[0], querier, vlan=vlan, interval_s=interval_s)
    for entry in records(data.get("multicast-groups")):
        ports = entry.get("ports")
        context.facts.append(
            Members(
                where=_text(entry, "bridge"),
                at=context.at(context.block.lines[0]),
                group=_text(entry, "group"),
                ports=tuple(map(str, ports)) if isinstance(ports, list) else (),
                vlan=_text(entry, "vid"),
            )
        )


def _frr(context: ParseContext, data: Record) -> None:
    """Parse FRRouting's JSON output, which has one object per interface.

    For MLD, the interface objects are nested in one object per VRF.
    """
    line = context.block.lines[0]
    for name, entry in data.items():
        if not isinstance(entry, dict):
            continue
        if address := _text(entry, "querierIp"):
            querier = (_text({"interface": name, **entry}, "interface"), address, _text(entry, "version"))
            add_querier(context, line, querier, own=entry.get("querier") is True)
        elif groups := [
            *records(entry.get("groups")),
            *(inner for inner in entry.values() if _is_group(inner)),
        ]:
            for group in groups:
                context.add(line, Members, group=_text(group, "group"), ports=(name,), vlan=vlan_of(name))
        elif any(isinstance(inner, dict) and "querierIp" in inner for inner in entry.values()):
            _frr(context, entry)


def _is_group(value: object) -> TypeGuard[Record]:
    return isinstance(value, dict) and "group" in value


_OVERVIEW = r"^Multicast Overview$|^Interface +VID +Querier +State\b"
_ROW = re.compile(
    rf"^(?P<interface>\S+)(?: +(?P<vid>\d{{1,4}}))? +(?P<querier>{ADDRESS}) +(?:Up|Down)"
    r" +(?P<interval>\d{1,6}) +\S+ +(?P<version>[123])$"
)


def _overview(context: ParseContext) -> None:
    """Parse ``mctl show igmp``: settings, followed by a row for each interface that has a querier."""
    for line in context.block.lines:
        if row := _ROW.match(line.text):
            querier = (row["interface"], row["querier"], row["version"])
            add_querier(
                context, line, querier, vlan=row["vid"] or "", interval_s=parse_float(row["interval"])
            )
        elif re.match(rf"{_OVERVIEW}|^[A-Z][\w ()]+: ", line.text):
            context.at(line)


def _text(record: Record, key: str) -> str:
    value = record.get(key)
    return "" if value is None or isinstance(value, dict | list) else str(value)


FORMATS = (define_format("mctl show igmp", _OVERVIEW, _overview),)
