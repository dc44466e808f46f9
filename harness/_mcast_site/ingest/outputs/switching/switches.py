"""Parsers for the IGMP and MLD snooping commands of Junos, FastIron, Open vSwitch and RouterOS.

The formats follow these sources: the columns of "show igmp-snooping vlans" (Junos 12.2, EX series), "show
igmp snooping membership" (Junos with Enhanced Layer 2 Software), "show ip multicast" as published by
administrators of the ICX 7150 and 8200, ``ovs-appctl mdb/show`` (Open vSwitch 3.1), and "/interface bridge
mdb print" (RouterOS 7, help.mikrotik.com, bridge IGMP/MLD snooping).
"""

import re

from _mcast_site.facts.observation import Place
from _mcast_site.facts.snooping import Family, Members, NoQuerier, QuerierSeen, RouterPorts, Snooping
from ..base.output_format import IGMP_COMMAND, MULTICAST_GROUP, ParseContext, define_format, parse_float
from ..base.text import Line

_JUNOS_HEAD = r"^\s*VLAN\s+Interfaces\s+Groups\s+MRouters\b"
_JUNOS_ROW = re.compile(r"^\s*(?P<vlan>[\w.-]+)\s+\d{1,6}\s+\d{1,6}\s+(?P<routers>\d{1,6})\b")


def _junos_vlans(context: ParseContext) -> None:
    """Parse Junos's "show igmp-snooping vlans" table, in which each row includes the number of multicast
    routers.
    """
    for line in context.block.lines:
        if re.match(_JUNOS_HEAD, line.text):
            context.at(line)
        elif match := _JUNOS_ROW.match(line.text):
            at, vlan = context.at(line), match["vlan"]
            context.add(at, Snooping, family=Family.IGMP, on=True, vlan=vlan)
            if match["routers"] == "0":
                context.add(at, RouterPorts, ports=(), family=Family.IGMP, vlan=vlan)


_JUNOS_VLAN = re.compile(r"^\s*V(?:lan|LAN): (?P<vlan>[\w.-]+)")
_JUNOS_INTERFACE = re.compile(r"^\s*Interface: (?P<port>[\w./:-]+)")
_JUNOS_GROUP = re.compile(r"^\s*Group: (?P<group>[\w.:]+)\s*$")
_JUNOS_REST = re.compile(
    r"^\s*(?:Instance|Learning-Domain|Group mode|Source|Last reported by|Group timeout|Type)\b.*: "
)


def _junos_membership(context: ParseContext) -> None:
    """Parse Junos's snooping membership output, a nested list of VLANs, interfaces and groups."""
    vlan = port = ""
    ports: dict[tuple[str, str], tuple[list[str], Place]] = {}
    for line in context.block.lines:
        if match := _JUNOS_VLAN.match(line.text):
            vlan = match["vlan"]
        elif match := _JUNOS_INTERFACE.match(line.text):
            port = match["port"]
        elif match := _JUNOS_GROUP.match(line.text):
            ports.setdefault((vlan, match["group"]), ([], context.at(line)))[0].append(port)
        elif not _JUNOS_REST.match(line.text):
            continue
        context.at(line)
    for (of, group), (names, at) in ports.items():
        context.add(at, Members, group=group, ports=tuple(dict.fromkeys(names)), vlan=of)


_CONFIG = re.compile(r"^\s*igmp-snooping \{|^\s*vlan (?P<vlan>[\w.-]+)(?P<end>;| \{)\s*$")


def _junos_config(context: ParseContext) -> None:
    """Parse the snooping entries ``vlan all;`` and ``vlan NAME { ... }`` under Junos's ``[edit protocols]``.

    A ``disable`` statement is taken into account.
    """
    open_vlan: tuple[str, Line] | None = None
    off = False
    for line in context.block.lines:
        match = _CONFIG.match(line.text)
        if match is not None and match["vlan"]:
            at = context.at(line)
            if match["end"] == ";":
                _add_config(context, match["vlan"], at, on=True)
            else:
                open_vlan, off = (match["vlan"], line), False
        elif line.text.strip() == "disable;":
            context.at(line)
            off = True
        elif line.text.strip() == "}":
            context.at(line)
            if open_vlan is not None:
                _add_config(context, open_vlan[0], context.at(open_vlan[1]), on=not off)
            open_vlan = None
        elif match is not None or line.text.startswith("[edit"):
            context.at(line)


def _add_config(context: ParseContext, vlan: str, at: Place, *, on: bool) -> None:
    named = "" if vlan == "all" else vlan
    context.add(at, Snooping, family=Family.IGMP, on=on, vlan=named)


_IRON = re.compile(
    r"^\s*VL(?P<vlan>\d{1,4}): (?:dft|cfg) V(?P<version>[123]), (?:vlan|glb) cfg (?P<mode>active|passive)"
    r"(?P<rest>.*)$"
)
_IRON_TIMES = re.compile(r"^\s*Version=\d, Intervals: Query=(?P<query>\d{1,6}), Group Age=(?P<age>\d{1,6})")
_IRON_OFF = re.compile(r'^\s*global "ip multicast" or vlan "multicast" is not enabled')
_IRON_OWN = re.compile(r"^\s*My Query address: (?P<address>[\w.:]+)")
_IRON_REST = re.compile(r"^\s*Summary of all vlans\.")


def _fastiron(context: ParseContext) -> None:
    """Parse FastIron's "show ip multicast" output, which has one line per VLAN.

    "active" means snooping with a querier, and "passive" means snooping without a querier.
    """
    query_s = age_s = None
    active: tuple[str, int] | None = None
    for line in context.block.lines:
        if match := _IRON_TIMES.match(line.text):
            query_s, age_s = parse_float(match["query"]), parse_float(match["age"])
            context.at(line)
        elif _IRON_OFF.match(line.text):
            context.add(line, Snooping, family=Family.IGMP, on=False)
        elif match := _IRON.match(line.text):
            at, vlan = context.at(line), match["vlan"]
            asks = match["mode"] == "active"
            active = (vlan, int(match["version"])) if asks else None
            context.add(
                at,
                Snooping,
                family=Family.IGMP,
                on=True,
                vlan=vlan,
                querier=asks,
                membership_s=age_s,
                query_interval_s=query_s,
            )
            if not asks and "no rtr port" in match["rest"]:
                context.add(at, RouterPorts, ports=(), family=Family.IGMP, vlan=vlan)
        elif match := _IRON_OWN.match(line.text):
            at = context.at(line)
            if active is not None:
                address, (vlan, version) = match["address"], active
                family = Family.MLD if ":" in address else Family.IGMP
                context.add(
                    at, QuerierSeen, family=family, address=address, vlan=vlan, version=version, own=True
                )
        elif _IRON_REST.match(line.text):
            context.at(line)


_OVS_HEAD = r"^\s*port\s+VLAN\s+(?:protocol\s+)?GROUP\s+Age\s*$"
_OVS_ROW = re.compile(
    r"^\s*(?P<port>\S+)\s+(?P<vlan>\d{1,4})\s+(?:(?:IGMP|MLD|static|UNKNOWN)\w*\s+)?"
    r"(?P<group>querier|[\w.:]+)\s+(?:\d+|-)\s*$"
)


def _open_vswitch(context: ParseContext) -> None:
    """Parse the output of ``ovs-appctl mdb/show``, which has one row per port and group.

    The row for a querier's port has "querier" in the group column and no address. The table does not show the
    querier's protocol, so MLD is assumed if all groups are IPv6.
    """
    ports: dict[tuple[str, str], tuple[list[str], Place]] = {}
    queriers: list[tuple[str, str, Place]] = []
    head: Place | None = None
    unread = False
    for line in context.block.lines:
        if re.match(_OVS_HEAD, line.text):
            head = context.at(line)
        elif match := _OVS_ROW.match(line.text):
            at = context.at(line)
            vlan = "" if match["vlan"] == "0" else match["vlan"]
            if match["group"] == "querier":
                queriers.append((vlan, match["port"], at))
            else:
                ports.setdefault((vlan, match["group"]), ([], at))[0].append(match["port"])
        elif head is not None and re.match(r"^\s*\S+\s+\d{1,4}\s+\S", line.text):
            unread = True
    for (vlan, group), (names, at) in ports.items():
        context.add(at, Members, group=group, ports=tuple(dict.fromkeys(names)), vlan=vlan)
    family = Family.MLD if ports and all(":" in group for _, group in ports) else Family.IGMP
    for vlan, port, at in queriers:
        context.add(at, RouterPorts, ports=(port,), family=family, vlan=vlan)
        context.add(at, QuerierSeen, family=family, address="", vlan=vlan, port=port)
    if head is not None and not queriers and not unread:
        context.add(head, RouterPorts, ports=(), family=family)
        if family is Family.IGMP:
            context.add(head, NoQuerier, family=family)


_ROS_HEAD = r"^\s*(?:#\s+)(?:BRIDGE\s+)?GROUP\s.*ON-PORTS"
_ROS_ROW = re.compile(
    r"^\s*\d{1,6}\s+(?:[A-Z]+\s+)?(?P<group>[0-9a-fA-F.:]+)(?:\s+(?P<vid>\d{1,4}))?"
    r"\s+(?P<port>[A-Za-z]\S*)(?:\s+(?P<bridge>\S+))?\s*$"
)
_ROS_MORE = re.compile(r"^\s{3,}(?P<port>[A-Za-z][\w.+-]*)\s*$")
_ROS_REST = re.compile(r"^\s*(?:Flags: |Columns: )")


def _routeros(context: ParseContext) -> None:
    """Parse RouterOS's multicast database table.

    Additional ports of a group appear on the lines after its numbered row.
    """
    rows: list[tuple[str, str, str, Place, list[str]]] = []
    for line in context.block.lines:
        if match := _ROS_ROW.match(line.text):
            rows.append(
                (match["group"], match["vid"] or "", match["bridge"] or "", context.at(line), [match["port"]])
            )
        elif rows and (match := _ROS_MORE.match(line.text)):
            rows[-1][4].append(match["port"])
            context.at(line)
        elif re.match(_ROS_HEAD, line.text) or _ROS_REST.match(line.text):
            context.at(line)
    for group, vlan, bridge, at, ports in rows:
        where = " of ".join(name for name in (bridge, context.block.host) if name)
        context.facts.append(Members(where=where, at=at, group=group, ports=tuple(ports), vlan=vlan))


FORMATS = (
    define_format("show igmp-snooping vlans (Junos)", _JUNOS_HEAD, _junos_vlans),
    define_format(
        "show igmp snooping membership (Junos)",
        r"^Instance: \S+\s*$|^\s*Vlan: \S+\s*$",
        _junos_membership,
        signature=rf"{IGMP_COMMAND}|^\s*Interface: \S+, Groups: \d|^\s*Group: {MULTICAST_GROUP}"
        r"|^\s*Group mode: ",
    ),
    define_format(
        "show protocols igmp-snooping (Junos)",
        r"^vlan (?:all|[\w.-]+)(?:;| \{)\s*$|^\s*igmp-snooping \{",
        _junos_config,
        signature=r"\bigmp-snooping\b|^vlan all\b|^\s*(?:disable|immediate-leave|multicast-router-interface);"
        r"|^\s*(?:l2-querier|proxy|query-interval|robust-count|version [23];)",
    ),
    define_format(
        "show ip multicast (FastIron)",
        r"^\s*VL\d{1,4}: (?:dft|cfg) V|^\s*Version=\d, Intervals: |"
        rf"{_IRON_OFF.pattern}|{_IRON_REST.pattern}",
        _fastiron,
    ),
    define_format("ovs-appctl mdb/show", _OVS_HEAD, _open_vswitch),
    define_format("/interface bridge mdb print (RouterOS)", rf"{_ROS_HEAD}|^Columns: GROUP,", _routeros),
)
