"""Parsers for the IGMP and MLD snooping state and tables of Cisco IOS, IOS-XE and NX-OS.

The formats of "show ip igmp snooping" and "groups" follow the Carrier Packet Transport 9.5 guide (chapter
01110), and "querier" follows the Catalyst 2960-X guide. "mrouter", the NX-OS tables and the MLD commands
follow the golden outputs of Cisco's genieparser. The sentence-style output of older switches follows the
Catalyst 2950 guide.

An empty table is recorded as evidence that the switch has no entries. A table with unrecognised rows is not
treated as empty.
"""

import re
from dataclasses import replace

from _mcast_site.facts.host_multicast import GroupReported
from _mcast_site.facts.observation import Place
from _mcast_site.facts.snooping import Family, Members, NoQuerier, QuerierSeen, RouterPorts, Snooping
from ..base.output_format import ADDRESS, IGMP_COMMAND, MULTICAST_GROUP, ParseContext, define_format
from ..base.text import Line

_PAIR = re.compile(r"^\s*(?P<key>[A-Za-z][\w /()=.,-]*?)\s*:\s*(?P<value>.*)$")
_VLAN = re.compile(r"^\s*[Vv]lan\s+(?P<vlan>\d{1,4})\s*:?\s*$")
_RULE = re.compile(r"^\s*-[- ]*$")
_ROW = re.compile(r"^\s*\d{1,4}\s+\S")
_EITHER = rf"(?P<address>{ADDRESS})"
_OF_MLD = re.compile(r"\bmld\b", re.IGNORECASE)
_OF_IGMP = re.compile(r"\bigmp\b", re.IGNORECASE)


def _family(context: ParseContext) -> Family | None:
    """Determine whether output is about IGMP or MLD, or return None if that is unknown.

    The tables of both protocols look alike, so the decision is based on the command and the first lines.
    """
    above = " ".join((context.block.command, *(line.text for line in context.block.lines[:3])))
    if _OF_MLD.search(above):
        return Family.MLD
    return Family.IGMP if _OF_IGMP.search(above) else None


def _name(context: ParseContext, family: Family | None, kind: str) -> None:
    command = "show ipv6 mld" if family is Family.MLD else "show ip igmp"
    context.name = f"{command} snooping {kind}"


_IOS_HEAD = r"^\s*Global (?:IGMP|MLD) Snooping configuration"
_OTHER_FIELDS = re.compile(
    r"(?i)^(?:TCN |Last (?:member|listener) query|Robustness|CGMP |Explicit host|Topology change|Report "
    r"|Listener message|Multicast router learning|Recent attempt|(?:Global )?PIM Snooping|(?:IGMPv3|MLDv2) )"
    r"|immediate leave|max group limit|pruning active|Admin State"
)
"""Matches the known fields of the snooping status that no rule evaluates."""
_IOS_SENTENCE = re.compile(
    r"^\s*IGMP snooping is (?P<globally>globally )?(?P<on>enabled|disabled)"
    r"(?: on this (?:Vlan|interface))?\.?$"
)


def _ios(context: ParseContext) -> None:
    """Parse the snooping status of Cisco IOS, which lists the global settings and then each VLAN's settings.

    The output states explicitly when snooping is disabled.
    """
    vlan, family = "", _family(context) or Family.IGMP
    _name(context, family, "(Cisco IOS)")
    for line in context.block.lines:
        if re.match(_IOS_HEAD, line.text) or _RULE.match(line.text):
            context.at(line)
        elif match := _VLAN.match(line.text):
            vlan = match["vlan"]
            context.at(line)
        elif match := _IOS_SENTENCE.match(line.text):
            scope = "" if match["globally"] else vlan
            context.add(line, Snooping, family=family, on=match["on"] == "enabled", vlan=scope)
        elif re.match(r"^\s*IGMP snooping .* on this Vlan$", line.text):
            context.at(line)
        elif match := _PAIR.match(line.text):
            _field(context, line, family, vlan, match)
    if not context.facts:
        context.understood.clear()  # "vlan 10" also appears in configurations


def _field(context: ParseContext, line: Line, family: Family, vlan: str, match: re.Match[str]) -> None:
    """Record a field of the snooping status. An unknown field remains unrecognised."""
    key, value = match["key"], match["value"].lower()
    if re.fullmatch(r"(?:IGMP|MLD) snooping(?: Oper State)?", key):
        context.add(line, Snooping, family=family, on=value.startswith("enabled"), vlan=vlan)
    elif key == "Flooding traffic to VLAN" and value in {"true", "false"}:
        _name(context, family, "(Arista EOS)")
        last = context.facts[-1] if context.facts else None
        if isinstance(last, Snooping) and last.vlan == vlan:
            context.facts[-1] = replace(last, at=context.at(line), floods=value == "true")
    elif key == "Recent attempt to exceed limit" and value != "no":
        context.report(line, "the switch has rejected a membership because of its group limit")
    elif _OTHER_FIELDS.search(key):
        context.at(line)


_QUERIER_HEAD = r"^\s*Vlan\s+IP Address\s+(?:IGMP |MLD )?Version\s"
_QUERIER_ROW = re.compile(rf"^\s*(?P<vlan>\d{{1,4}})\s+{_EITHER}\s+v?(?P<version>[123])\s+(?P<rest>\S.*)$")
_QUERIER_CUT = re.compile(rf"^\s*\d{{1,4}}\s+{_EITHER}$")
"""Matches a querier table row that wraps onto the next line because the address is too long."""


def _ios_querier(context: ParseContext) -> None:
    """Parse the snooping querier table of a Cisco switch.

    An empty table means that the switch knows no querier. NX-OS prints the expiry time before the port.
    """
    family, cut, unread = _family(context), "", False
    head: Place | None = None
    for line in context.block.lines:
        if not line.text:
            continue
        text, cut = f"{cut} {line.text}" if cut else line.text, ""
        if re.match(_QUERIER_HEAD, text):
            head = context.at(line)
        elif _RULE.match(text):
            context.at(line)
        elif _QUERIER_CUT.match(text):
            cut = text
            context.at(line)
        elif match := _QUERIER_ROW.match(text):
            family = family or (Family.MLD if match["address"].count(":") > 1 else Family.IGMP)
            _querier(context, line, family, match)
        elif head is not None and _ROW.match(text):
            unread = True
    family = family or Family.IGMP
    _name(context, family, "querier (Cisco)")
    if head is not None and not context.facts and not unread and not cut:
        context.add(head, NoQuerier, family=family)


def _querier(context: ParseContext, line: Line, family: Family, match: re.Match[str]) -> None:
    own = re.search(r"\b(?:switch|internal)\b", match["rest"], re.IGNORECASE) is not None
    context.add(
        line,
        QuerierSeen,
        family=family,
        address=match["address"].lower() if family is Family.MLD else match["address"],
        vlan=match["vlan"],
        port="Switch" if own else match["rest"].split()[-1],
        version=int(match["version"]),
        own=own,
    )


_GROUP_HEAD = r"^\s*Vlan\s+Group"
_KIND = r"(?:[A-Z](?:, ?[A-Z])*|(?i:igmp|mld|user|static|dynamic)(?:[, ]+(?:igmp|mld|user|static|dynamic))*)"
_GROUP_ROW = re.compile(
    rf"^\s*(?P<vlan>\d{{1,4}})\s+{_EITHER}\s+(?:(?:{_KIND}|v[123](?:,v[123])*|-)\s+){{1,3}}(?P<ports>\S.*)$"
)
_SOURCE_HEAD = r"^\s*(?:SourceIP +Expires|Host \(MAC/IP\) +Filter mode) "
_GROUP_HEADS = re.compile(rf"{_GROUP_HEAD}|{_SOURCE_HEAD}")
_SOURCE_ROW = re.compile(rf"^\s*{_EITHER}\s+(?:\S+\s+){{2}}\d+/\d+ *(?P<ports>[A-Z]\S*.*)?$")
_SOURCE_BELOW = re.compile(rf"^\s*/{_EITHER}\s+(?:{_KIND}\s+)?(?P<ports>[A-Z]\S*.*)$")
"""Matches a source address that is listed on a line below its group, as in newer releases."""
_HOST_GROUP = re.compile(rf"^\s*{_EITHER} host information for group")
_HOST_ROW = re.compile(rf"^\s*{_EITHER}\s+(?:IN|EX)CLUDE\s")
_MORE_PORTS = re.compile(r"^\s*(?P<ports>[A-Z][A-Za-z-]*\d[\w/.:, -]*)$")
_LEGEND = re.compile(r"^(?:Type|Flags): [A-Z] -|^\s+[A-Z*] - \w|^\s*Timers: ")


def _groups(context: ParseContext) -> None:
    """Parse the snooping group table of a Cisco switch. A group's port list may continue on the next line."""
    rows: list[tuple[str, str, Line, list[str]]] = []
    group = vlan = ""
    for line in context.block.lines:
        if any(form.match(line.text) for form in (_GROUP_HEADS, _RULE, _LEGEND)):
            context.at(line)
        elif match := _SOURCE_ROW.match(line.text) or _SOURCE_BELOW.match(line.text):
            _source(context, line, match, (vlan, group))
        elif match := _HOST_GROUP.match(line.text):
            group = match["address"]
            context.at(line)
        elif match := _HOST_ROW.match(line.text):
            host = match["address"]
            context.add(line, GroupReported, group=group, source=host)
        elif match := _GROUP_ROW.match(line.text):
            vlan, group = match["vlan"], match["address"].partition("/")[0].lower()
            rows.append((vlan, group, line, _ports(match["ports"])))
        elif rows and (match := _MORE_PORTS.match(line.text)):
            context.at(line)
            rows[-1][3].extend(_ports(match["ports"]))
        elif match := _ALL_GROUPS.match(line.text):
            _routers_among_groups(context, line, match)
    for vlan, group, line, ports in rows:
        context.add(line, Members, group=group, ports=tuple(ports), vlan=vlan)
    is_mld = _family(context) is Family.MLD or any(":" in group for _, group, _, _ in rows)
    _name(context, Family.MLD if is_mld else None, "groups (Cisco)")


def _source(context: ParseContext, line: Line, match: re.Match[str], of: tuple[str, str]) -> None:
    """Record the member ports from a source row in a Cisco snooping group table.

    The source belongs to the group in the preceding rows. A source without ports is stale and is skipped.
    """
    at = context.at(line)
    if match["ports"]:
        ports, source = tuple(_ports(match["ports"])), match["address"].lower()
        context.add(at, Members, group=of[1], ports=ports, vlan=of[0], source=source)


_ALL_GROUPS = re.compile(r"^\s*(?P<vlan>\d{1,4})\s+\*/\*\s+(?:v[123]|-)\s+R\s+(?P<ports>\S.*)$")


def _routers_among_groups(context: ParseContext, line: Line, match: re.Match[str]) -> None:
    """Record the router ports in an NX-OS group table, which lists them as members of all groups."""
    family, ports = _family(context), tuple(_ports(match["ports"]))
    context.add(line, RouterPorts, ports=ports, family=family, vlan=match["vlan"])


def _ports(text: str) -> list[str]:
    return [port for port in re.split(r"[,\s]+", text) if port]


_MROUTER_HEAD = r"^\s*Vlan\s+(?:[Pp]orts|Interface-ports|Router-port)\b"
_MROUTER_ROW = re.compile(r"^\s*(?P<vlan>\d{1,4})\s+(?P<ports>[A-Za-z]\S*.*)$")


def _mrouter(context: ParseContext) -> None:
    """Parse the router port table, ignoring "(dynamic)" and the age columns of NX-OS."""
    family, unread = _family(context), False
    head: Place | None = None
    nexus = False
    for line in context.block.lines:
        if re.match(_MROUTER_HEAD, line.text):
            head = context.at(line)
            nexus = "Router-port" in line.text
        elif _RULE.match(line.text) or _LEGEND.match(line.text):
            context.at(line)
        elif match := _MROUTER_ROW.match(line.text):
            ports = _ports(re.sub(r"\([^)]*\)", "", match["ports"]))
            context.add(
                line,
                RouterPorts,
                ports=tuple(ports[:1] if nexus else ports),
                family=family,
                vlan=match["vlan"],
            )
        elif head is not None and _ROW.match(line.text):
            unread = True
    _name(context, family, "mrouter (Cisco)")
    if head is not None and not context.facts and not unread:
        context.add(head, RouterPorts, ports=(), family=family)


FORMATS = (
    define_format(
        "show ip igmp snooping (Cisco IOS)",
        rf"{_IOS_HEAD}|^\s*IGMP snooping (?:is globally |[\w -]{{4,60}} this Vlan$)|^vlan \d{{1,4}}$",
        _ios,
        signature=r"^\s*(?:Global )?(?:IGMP|MLD) [Ss]nooping\b",
    ),
    define_format("show ip igmp snooping querier (Cisco)", _QUERIER_HEAD, _ios_querier),
    define_format(
        "show ip igmp snooping groups (Cisco)",
        rf"{_GROUP_HEAD}|{_HOST_GROUP.pattern}|^Type: S - Static, D - Dynamic, R - Router",
        _groups,
        signature=rf"{IGMP_COMMAND}|{_GROUP_HEAD}.*\b(?:Type|Ver|Version|Ports?)\b|{_HOST_GROUP.pattern}"
        rf"|^Type: S - Static|^\s*\d{{1,4}}\s+{MULTICAST_GROUP}",
    ),
    define_format(
        "show ip igmp snooping mrouter (Cisco)",
        rf"{_MROUTER_HEAD}|^Type: S - Static, D - Dynamic, V - vPC",
        _mrouter,
        signature=rf"{IGMP_COMMAND}|{_MROUTER_HEAD}\s*$|\bRouter-port\b|\((?:dynamic|static)\)",
    ),
)
