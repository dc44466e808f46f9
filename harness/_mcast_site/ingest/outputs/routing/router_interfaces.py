"""Parser for the querier on each router interface: "show ip igmp interface" and its MLD equivalent.

The formats follow the golden outputs of Cisco's genieparser for IOS, IOS XR and NX-OS. An interface named
Vlan30 is taken to be in VLAN 30.
"""

import re
from dataclasses import dataclass

from _mcast_site.facts.host_multicast import GroupJoined
from _mcast_site.facts.snooping import Family, QuerierSeen, Snooping
from ..base.output_format import (
    ADDRESS,
    IGMP_COMMAND,
    ParseContext,
    define_format,
    parse_float,
    parse_int,
    vlan_of,
)
from ..base.text import Line

_BEGUN = re.compile(
    r"^\s*(?P<name>[A-Z][\w/.:-]*\d)"
    r"(?: is (?:administratively )?(?:up|down), line protocol is |, Interface status: )"
)
_INTERVAL = re.compile(r"^\s*(?:IGMP|MLD) query interval(?: is|:) (?P<seconds>\d{1,6}) sec")
_VERSION = re.compile(r"^\s*(?:Current )?(?:IGMP|MLD) (?:router )?version(?: is|:) (?P<version>[123])\b")
_QUERIER = re.compile(
    r"^\s*(?:(?P<family>IGMP|MLD) querying router is|Active [Qq]uerier:) (?P<address>[^\s,]+)"
    r"(?P<own> \(this system\))?"
)
_OWN_ADDRESS = re.compile(r"^\s*(?:IPv6 Link-local Address|IP address): (?P<address>[^\s,]+)")
_SNOOPS = re.compile(
    r"^\s*IGMP snooping is (?P<globally>globally )?(?P<on>enabled|disabled)(?P<here> on this interface)?\b"
)
_BRIEF = re.compile(
    rf"^\s*(?P<name>[A-Z]\S*\d)\s+(?P<own>{ADDRESS})\s+(?P<address>{ADDRESS})\s+\d{{1,6}}\s+v(?P<version>[123])$"
)
_TITLE = r'^(?:IGMP|(?:ICMPv6 )?MLD) Interfaces for VRF "|^Global (?:IGMP )?State Limit ?:'
_JOINED = re.compile(r"(?P<group>2(?:2[4-9]|3\d)(?:\.\w{1,3}){3})\(\d{1,6}\)")
"""Matches a multicast group that the router itself has joined, followed by its use count in parentheses."""
_BRIEF_HEAD = re.compile(r"^\s*(?:Interface\s+IP Address\s|Count$)")
_ABOUT = re.compile(r"\b(?:IGMP|MLD)\b")
_REST = re.compile(
    r"^\s+\S|^(?:IGMP|MLD|Internet address|Multicast|No multicast|Last member|Inbound|Interface State"
    r"|Time elapsed|Current|Active|IP|IPv6|Link Local|Querier|Membership|Old|ICMPv6|General|Errors"
    r"|Packets|Interface|V[12]|v[123]-\w+:|\d+|[\w.]+\(\d+\)) ?"
)


@dataclass(slots=True, kw_only=True)
class _Interface:
    """The values collected so far for one interface in "show ip igmp interface" output."""

    name: str
    interval_s: float | None = None
    version: int | None = None
    querier: tuple[Line, re.Match[str]] | None = None
    addresses: tuple[str, ...] = ()


def _interfaces(context: ParseContext) -> None:
    """Parse the section for each router interface in ``show ip igmp interface`` or its MLD equivalent.

    Output that never mentions IGMP or MLD is ignored.
    """
    if not any(_ABOUT.search(line.text) for line in context.block.lines):
        return
    of_mld = any(re.search(r"\bMLD\b", line.text) for line in context.block.lines)
    context.name = "show ipv6 mld interface" if of_mld else "show ip igmp interface"
    family = Family.MLD if of_mld else Family.IGMP
    seen: list[_Interface] = []
    for line in context.block.lines:
        if begun := _BEGUN.match(line.text):
            seen.append(_Interface(name=begun["name"]))
        elif row := _BRIEF.match(line.text):
            own = row["own"] == row["address"]
            add_querier(context, line, (row["name"], row["address"], row["version"]), own=own)
        elif re.match(_TITLE, line.text) or not line.text or _BRIEF_HEAD.match(line.text):
            pass
        elif seen and _REST.match(line.text):
            _sentence(context, line, seen[-1])
        else:
            continue
        if line.text:
            context.at(line)
    for interface in seen:
        _querier_on(context, interface, family)


def _sentence(context: ParseContext, line: Line, interface: _Interface) -> None:
    if interval := _INTERVAL.match(line.text):
        interface.interval_s = parse_float(interval["seconds"])
    elif transport := _VERSION.match(line.text):
        interface.version = int(transport["version"])
    elif address := _OWN_ADDRESS.match(line.text):
        interface.addresses = (*interface.addresses, address["address"])
    elif querier := _QUERIER.match(line.text):
        interface.querier = (line, querier)
    elif joined := _JOINED.findall(line.text):
        for group in joined:
            context.add(line, GroupJoined, group=group, interface=interface.name)
    elif (snoops := _SNOOPS.match(line.text)) and (snoops["globally"] or snoops["here"]):
        vlan = "" if snoops["globally"] else vlan_of(interface.name)
        on = snoops["on"] == "enabled"
        context.add(line, Snooping, family=Family.IGMP, on=on, vlan=vlan)


def _querier_on(context: ParseContext, interface: _Interface, family: Family) -> None:
    if interface.querier is None:
        return
    line, querier = interface.querier
    address = querier["address"]
    if address in {"0.0.0.0", "::", "none"}:  # noqa: S104  not a bind address
        return
    context.add(
        line,
        QuerierSeen,
        family=family,
        address=address.lower() if family is Family.MLD else address,
        vlan=vlan_of(interface.name),
        port=interface.name,
        own=querier["own"] is not None or address in interface.addresses,
        version=interface.version,
        interval_s=interface.interval_s,
    )


def add_querier(
    context: ParseContext,
    line: Line,
    told: tuple[str, str, str],
    *,
    own: bool = False,
    vlan: str = "",
    interval_s: float | None = None,
) -> None:
    """Record the querier of a router interface. ``told`` is (interface name, querier address, version)."""
    name, address, version = told
    context.add(
        line,
        QuerierSeen,
        family=Family.MLD if ":" in address else Family.IGMP,
        address=address,
        vlan=vlan or vlan_of(name),
        port=name,
        own=own,
        version=parse_int(version),
        interval_s=interval_s,
    )


FORMATS = (
    define_format(
        "show ip igmp interface",
        rf"{_BEGUN.pattern}|{_TITLE}|^\s*IGMP snooping is ",
        _interfaces,
        signature=rf"{IGMP_COMMAND}|{_TITLE}|{_QUERIER.pattern}"
        r"|^\s*(?:Current )?(?:IGMP|MLD) (?:is|query\w*|snooping|\w* ?version)\b",
    ),
)
