"""Parser for Cisco IOS ``show ip igmp snooping querier vlan V [detail]``: the querier and its settings.

The format follows the golden outputs of Cisco's genieparser and the Catalyst 2960-X guide ("on port"). Other
vendors' switches print the same output with different capitalisation and spacing, according to a Chinese
command reference quoted in public notes.
"""

import re

from _mcast_site.facts.snooping import Family, NoQuerier, QuerierSeen, Snooping
from ..base.output_format import (
    ADDRESS,
    IGMP_COMMAND,
    Fields,
    ParseContext,
    define_format,
    parse_float,
    parse_int,
)
from ..base.text import Line

_FIRST = r"^IP address *: [^\s,]+$"
_TITLE = (
    r"^(?:Global|Vlan \d{1,4}:) +(?:IGMP|MLD) (?:switch|snooping) querier status$"
    r"|^Global Igmp Snooping Querier Configuration$"
)
_VLAN = re.compile(r"^Vlan (?P<vlan>\d{1,4}): ")
_PAIR = re.compile(r"^(?P<key>[A-Za-z][\w ()/-]*?) *: ?(?P<value>\S.*)$")
_ELECTED = re.compile(
    rf"^elected querier is (?:: )?(?P<address>{ADDRESS})"
    r"(?:\s+(?:\((?P<own>this switch querier)\)|on port (?P<port>\S+)))?$",
    re.IGNORECASE,
)


def _detail(context: ParseContext) -> None:
    """Parse the key/value lines for the elected querier, the global settings and the per-VLAN settings."""
    vlan_argument = re.search(r"\bvlan (?P<vlan>\d{1,4})\b", context.block.command)
    first = Fields()
    vlans: dict[str, Fields] = {}
    elected: dict[str, tuple[Line, re.Match[str]]] = {}
    vlan, values = "", first
    for line in context.block.lines:
        if re.match(_TITLE, line.text):
            begun = _VLAN.match(line.text)
            vlan = begun["vlan"] if begun else ""
            values = vlans.setdefault(vlan, Fields())
        elif match := _ELECTED.match(line.text):
            elected[vlan] = (line, match)
        elif pair := _PAIR.match(line.text):
            values[pair["key"].lower()] = (pair["value"], line)
        elif not re.match(r"^-+$", line.text):
            continue
        context.at(line)
    family = Family.MLD if any("MLD" in line.text for line in context.block.lines) else Family.IGMP
    for vlan, found in vlans.items():
        if vlan and "operational state" in found:
            _settings(context, family, vlan, found)
            _of_vlan(context, family, vlan, found, elected.get(vlan))
    if "ip address" in first and not elected:
        address, line = first["ip address"]
        port = first.text("port")
        version = first.text(f"{family.value.lower()} version").lstrip("v")
        if port or version:
            _querier(
                context,
                line,
                family,
                (vlan_argument["vlan"] if vlan_argument else "", address, port, version),
            )
    if not context.facts:
        context.understood.clear()  # an address alone could come from any command


def _settings(context: ParseContext, family: Family, vlan: str, values: Fields) -> None:
    state, line = values["operational state"]
    context.add(
        line,
        Snooping,
        family=family,
        on=True,
        vlan=vlan,
        querier=values.text("admin state", state).startswith("Enabled"),
        querier_address=_address(values.text("source ip address")),
        elected=state == "Querier",
        query_interval_s=parse_float(values.text("query-interval (sec)")),
    )


def _of_vlan(
    context: ParseContext,
    family: Family,
    vlan: str,
    values: Fields,
    elected: tuple[Line, re.Match[str]] | None,
) -> None:
    """Record the elected querier of a VLAN.

    If the output names no elected querier, record the switch itself, provided that its own querier is active.
    """
    state, line = values["operational state"]
    version = values.text("operational version")
    if elected is not None:
        line, match = elected
        port = "Switch" if match["own"] or state == "Querier" else match["port"] or ""
        if _address(match["address"]):
            _querier(context, line, family, (vlan, match["address"], port, version))
        else:
            context.add(line, NoQuerier, family=family, vlan=vlan)
    elif state == "Querier" and "source ip address" in values:
        _querier(context, line, family, (vlan, values["source ip address"][0], "Switch", version))


def _address(text: str) -> str:
    return "" if text in {"0.0.0.0", "::", "N/A"} else text  # noqa: S104  not a bind address


def _querier(context: ParseContext, line: Line, family: Family, details: tuple[str, str, str, str]) -> None:
    vlan, address, port, version = details
    context.add(
        line,
        QuerierSeen,
        family=family,
        address=address,
        vlan=vlan,
        port=port,
        own=port == "Switch",
        version=parse_int(version),
    )


FORMATS = (
    define_format(
        "show ip igmp snooping querier detail (Cisco)",
        rf"{_TITLE}|{_FIRST}",
        _detail,
        signature=rf"{IGMP_COMMAND}|{_TITLE}|^(?:IGMP|MLD) [Vv]ersion *:|^Max response time *:",
    ),
)
