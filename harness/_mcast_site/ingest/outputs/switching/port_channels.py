"""Parsers for the state of link aggregation groups (LAGs) on Cisco, Arista, Juniper, H3C and Huawei switches.

The formats follow the device output in the tests of genieparser and ntc-templates. The meaning of each flag
is taken from the legend that the switch prints above the table.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import partial

from _mcast.algorithms import group_by
from _mcast_site.facts.names import join_names
from _mcast_site.facts.port_settings import PortProblem, PortRestriction
from _mcast_site.facts.ports import ActiveLag
from ..base.output_format import ParseContext, define_format
from ..base.text import Line

# The states of a member link, worded to follow "is" or "are".
_BUNDLED, _STANDBY, _DOWN, _NOT_BUNDLED = "bundled", "on standby", "down", "not bundled"
_SUSPENDED, _STAND_ALONE, _INCOMPATIBLE = "suspended", "stand-alone", "incompatible"
_NO_PARTNER = "without an LACP partner"
_REJECTED = frozenset({_SUSPENDED, _STAND_ALONE, _INCOMPATIBLE, _NO_PARTNER})
"""The states of a member that has a link, but whose negotiation or settings keep it out of the LAG."""


@dataclass(slots=True, kw_only=True)
class _Lag:
    """A LAG and the state of each member. ``is_down`` is True if the output states that the LAG is down."""

    name: str
    line: Line
    is_down: bool = False
    max_active: int | None = None
    members: dict[str, str] = field(default_factory=dict)


def _add_facts(context: ParseContext, lag: _Lag) -> None:
    """Record the working members of a LAG and its problem, if any. A LAG without members is unused."""
    at = context.at(lag.line)
    by_state = group_by(lag.members, lambda member: lag.members[member])
    is_up = _BUNDLED in by_state and not lag.is_down
    if is_up:
        bundled = by_state.pop(_BUNDLED)
        context.add(at, ActiveLag, port=lag.name, members=tuple(bundled))
        by_state.pop(_STANDBY, None)
        if len(bundled) == lag.max_active:
            by_state.pop(_NOT_BUNDLED, None)  # Huawei lists the members beyond the limit as unselected
    if not by_state:
        return
    if is_up:
        restriction = PortRestriction.LAG_DEGRADED
    elif _REJECTED.isdisjoint(by_state):
        restriction = PortRestriction.LAG_DOWN
    else:
        restriction = PortRestriction.LAG_NOT_FORMED
    states = ", ".join(
        f"{join_names(names)} {'is' if len(names) == 1 else 'are'} {state}"
        for state, names in by_state.items()
    )
    detail = f"is {'degraded' if is_up else 'down'}: {states}"
    context.add(at, PortProblem, restriction=restriction, port=lag.name, vlans="all", detail=detail)


# --- one row per LAG: Cisco IOS, NX-OS and Arista EOS ----------------------------------------------------

_ROW = re.compile(
    r"^\s*(?:\d{1,4}\s+)?(?P<name>(?:Po|[Pp]ort-[Cc]hannel)\d{1,4}) ?\((?P<flags>[A-Za-z]{1,3})\)\s+"
    r"(?:Eth\s+)?(?:LACP|PAgP|NONE|None|Static|STATIC|DYNAMIC|-)(?:\(\S{1,6}\))?(?P<members>\s.*)?$"
)
_MEMBER = re.compile(r"(?<![^\s,])(?P<name>[A-Za-z-]*\d[\d/.:]*) ?\((?P<flags>[\w*^+-]{1,8})\)")
_HEADING = r"^\s*(?:Group\s+)?Port-(?:[Cc]hannel)?\s+(?:Type\s+)?Protocol\s+(?:Member )?Ports$"
_LEGEND = re.compile(
    r"^\s*(?:Flags:?$|(?:Flags: +)?(?:\S{1,2}|[A-Za-z]/\w+) +- \S"
    r"|Number of (?:channel|aggregators)|Channel$|[-+ ]+$)"
)
_FLAG_WORDS = {"bndl": "P", "susp": "s", "hot-sby": "H", "indep": "I", "down": "D"}
"""The words that IOS-XE routers print instead of single letters."""
_FLAGS = {
    "D": _DOWN,
    "r": _DOWN,  # the module was removed
    "s": _SUSPENDED,
    "I": _STAND_ALONE,
    "i": _INCOMPATIBLE,
    "u": _INCOMPATIBLE,
    "H": _STANDBY,
    "P": _BUNDLED,
    "p": _BUNDLED,  # up in the delay-lacp mode of NX-OS
}
"""The member flags in order of precedence. EOS prints several flags for each member."""


def _summary(context: ParseContext) -> None:
    """Parse a port channel summary. The member list of a row may continue on the following lines."""
    context.is_evaluated = True
    lags: list[_Lag] = []
    current: _Lag | None = None
    for line in context.block.lines:
        if row := _ROW.match(line.text):
            current = _Lag(name=row["name"], line=line, is_down="U" not in row["flags"])
            lags.append(current)
            _add_members(context, current, line, row["members"] or "")
        elif current is not None and _MEMBER.match(line.text.lstrip()) and "Po" not in line.text:
            _add_members(context, current, line, line.text)
        elif _LEGEND.match(line.text) or re.match(_HEADING, line.text):
            context.at(line)
        elif _MEMBER.search(line.text):
            current = None
            context.report(line, "the state of the port channel could not be read")
    for lag in lags:
        _add_facts(context, lag)


def _add_members(context: ParseContext, lag: _Lag, line: Line, text: str) -> None:
    context.at(line)
    for member in _MEMBER.finditer(text):
        flags = _FLAG_WORDS.get(member["flags"], member["flags"])
        lag.members[member["name"]] = next((_FLAGS[flag] for flag in _FLAGS if flag in flags), _NOT_BUNDLED)
    if _MEMBER.sub("", text).strip(" ,-"):
        context.report(line, "the state of a port channel member could not be read")


# --- one section per LAG: Junos, Comware and Huawei ------------------------------------------------------


@dataclass(frozen=True, slots=True, kw_only=True)
class _Listing:
    """The patterns for the title of a LAG's section, for a member's row, and for the remaining lines."""

    title: str
    member: str
    states: Mapping[str, str]
    other: str


_JUNOS = _Listing(
    title=r"^\s*Aggregated interface: (?P<name>\S+)$",
    member=r"^\s*(?P<name>[a-z]+-\d\S*)\s+(?:Current\s.*\s(?=Collecting distributing$))?"
    r"(?P<state>Collecting distributing|Current|Defaulted|Expired|Port disabled)\b",
    states={
        "Collecting distributing": _BUNDLED,
        "Defaulted": _NO_PARTNER,
        "Expired": _NO_PARTNER,
        "Port disabled": _DOWN,
    },
    other=r"^\s*(?:LACP (?:state|protocol):|\S+\s+(?:FUP\s+)?(?:Actor|Partner)\s)",
)
_COMWARE = _Listing(
    title=r"^\s*Aggregat(?:e|ion) Interface: (?P<name>\S+)$",
    member=r"^\s*(?P<name>[A-Z][\w-]*\d/[\d/:]+)(?:\([A-Z,]+\))?\s+(?P<state>[SUI])\*?\s+\d",
    states={"S": _BUNDLED, "I": _STAND_ALONE},
    other=r"^\s*(?:(?:Loadsharing Type|Port Status|Port|Flags|\w+ Mode|Management VLANs?|System ID) ?:"
    r"|(?:Local|Remote):|[A-Z] -- |(?:Port|Actor)\s+(?:Status|Partner|Priority)\s|-+$"
    r"|\S+\s+\d.* 0x\w+, )",
)
_HUAWEI = _Listing(
    title=r"^\s*(?P<name>Eth-Trunk\d+)'s state information is:$",
    member=r"^\s*(?P<name>\w*[A-Z]\w*\d/[\d/:]+)(?:\(\w+\))?\s+(?P<state>Up|Down|Selected|Unselect|Indep)\s",
    states={"Up": _BUNDLED, "Selected": _BUNDLED, "Down": _DOWN, "Indep": _STAND_ALONE},
    other=r"^\s*(?:(?:Local|Partner|LAG ID|Working ?Mode|Preempt Delay[\w ]*|System Priority"
    r"|Operat\w+ [Ss]tatus|Least Active-linknumber|Timeout Period):|(?:Actor)?PortName\s|-+$"
    r"|\S+\s+\d+\s+\w{4}-\w{4}-\w{4}\s)",
)
_MAX_ACTIVE = re.compile(r"Max Active-linknumber: (?P<count>\d{1,3})")
_IS_DOWN = re.compile(r"Operat\w+ [Ss]tatus: down")


def _sections(listing: _Listing, context: ParseContext) -> None:
    """Parse a listing that has a section for each LAG and a row for each member."""
    context.is_evaluated = True
    lags: list[_Lag] = []
    for line in context.block.lines:
        if title := re.match(listing.title, line.text):
            lags.append(_Lag(name=title["name"], line=line))
        elif lags and (member := re.match(listing.member, line.text)):
            lags[-1].members[member["name"]] = listing.states.get(member["state"], _NOT_BUNDLED)
        elif not re.match(listing.other, line.text):
            if re.match(r"\s*\S*\d/\d", line.text):
                context.report(line, "the state of a port channel member could not be read")
            continue
        elif lags and (limit := _MAX_ACTIVE.search(line.text)):
            lags[-1].max_active = int(limit["count"])
        elif lags and _IS_DOWN.search(line.text):
            lags[-1].is_down = True
        context.at(line)
    for lag in lags:
        _add_facts(context, lag)


FORMATS = (
    define_format(
        "show etherchannel summary, show port-channel summary",
        rf"{_ROW.pattern}|{_HEADING}|^\s*Flags(?:: +D - [Dd]own\b|$)",
        _summary,
        signature=rf"{_ROW.pattern}|{_HEADING}",
    ),
    define_format(
        "show lacp interfaces (Junos)",
        _JUNOS.title,
        partial(_sections, _JUNOS),
        signature=r"^\s*LACP protocol:",
    ),
    define_format(
        "display link-aggregation verbose (Comware)",
        rf"{_COMWARE.title}|^\s*Loadsharing Type: Shar -- ",
        partial(_sections, _COMWARE),
        signature=r"^\s*Port\s+Status\s+Priority\s",
    ),
    define_format("display eth-trunk (Huawei)", _HUAWEI.title, partial(_sections, _HUAWEI)),
)
