"""Parsers for ``show igmpsnooping`` and ``show ip igmp snooping querier`` on FASTPATH switches.

These include Dell's N-series, NETGEAR's M-series, UniFi switches and EdgeSwitches. The formats follow Dell's
CLI reference guide and output published by owners of UniFi switches. Each VLAN is followed by keys and values
separated by dots. The querier line is absent if no querier was ever seen.
"""

import re

from _mcast_site.facts.snooping import Family, NoQuerier, QuerierSeen, Snooping
from ..base.output_format import IGMP_COMMAND, Fields, ParseContext, define_format, parse_float, parse_int
from ..base.text import Line

_TITLE = r"^(?:Vlan|VLAN) (?P<vlan>\d{1,4}) : +(?P<family>IGMP|MLD) Snooping querier status$"
_PAIR = re.compile(r"^(?P<key>[A-Z][\w ()]+?)\.{3,} ?(?P<value>.*)$")
_OTHER_QUERIER_KEYS = ("elected querier", "last querier address")
_MODE = "igmp snooping querier vlan mode"


def _queriers(context: ParseContext) -> None:
    vlans: list[tuple[re.Match[str], Line, dict[str, str]]] = []
    for line in context.block.lines:
        if title := re.match(_TITLE, line.text):
            vlans.append((title, line, {}))
        elif vlans and (match := _PAIR.match(line.text)):
            vlans[-1][2][match["key"].lower()] = match["value"]
        elif not re.match(r"^-+$", line.text):
            continue
        context.at(line)
    for title, line, values in vlans:
        _querier(context, line, title, values)


def _querier(context: ParseContext, line: Line, title: re.Match[str], values: dict[str, str]) -> None:
    """Record the querier of a VLAN as reported by a FASTPATH switch: the switch itself, another device, or no
    querier.
    """
    vlan, family = title["vlan"], Family(title["family"])
    state = values.get("operational state", "")
    own = state == "Querier"
    unset = {"", "0.0.0.0"}  # noqa: S104  not a bind address
    other_queriers = [values[key] for key in _OTHER_QUERIER_KEYS if values.get(key, "") not in unset]
    address = values.get("querier vlan address", "") if own else next(iter(other_queriers), "")
    mode = values.get(_MODE) or values.get("mld snooping querier vlan mode")
    if address or own:
        context.add(
            line,
            QuerierSeen,
            family=family,
            address=address,
            vlan=vlan,
            version=parse_int(values.get("operational version")),
            own=own,
        )
    elif state == "Disabled" or mode == "Disable":
        context.add(line, NoQuerier, family=family, vlan=vlan, configured=mode == "Enable")


_SETTINGS = r"^(?:Admin Mode|VLAN ID|IGMP Snooping Querier Mode)\.{5,} ?\S"


def _settings(context: ParseContext) -> None:
    """Parse the global or per-VLAN snooping settings of a FASTPATH switch from key/value lines.

    Output that looks similar but is not about IGMP is rejected.
    """
    values = Fields()
    for line in context.block.lines:
        if match := _PAIR.match(line.text):
            values[match["key"].lower()] = (match["value"], line)
            context.at(line)
        elif re.match(r"^(?:Global IGMP Snooping querier status|-+)$", line.text):
            context.at(line)
    if "vlans enabled for igmp snooping" in values:
        _global(context, values)
    elif "vlan id" in values and "igmp snooping admin mode" in values:
        state, line = values["igmp snooping admin mode"]
        age_s = parse_float(values.text("group membership interval (secs)"))
        on, vlan = state.startswith("Enable"), values.text("vlan id")
        context.add(line, Snooping, family=Family.IGMP, on=on, vlan=vlan, membership_s=age_s)
    elif "igmp snooping querier mode" in values or "querier address" in values:
        _own_querier(context, values)
    else:
        context.understood.clear()


def _global(context: ParseContext, values: Fields) -> None:
    vlans, line = values["vlans enabled for igmp snooping"]
    state, first = values.get("admin mode", ("Enable", line))
    context.add(first, Snooping, family=Family.IGMP, on=state.startswith("Enable"))
    for vlan in re.findall(r"\d{1,4}", vlans) if state.startswith("Enable") else ():
        context.add(line, Snooping, family=Family.IGMP, on=True, vlan=vlan)


def _own_querier(context: ParseContext, values: Fields) -> None:
    """Record the state of the switch's own querier. This state does not show whether snooping is enabled."""
    if not values.keys() & {"igmp snooping querier mode", "admin mode"}:
        return
    mode, line = values.get("igmp snooping querier mode") or values["admin mode"]
    address = values.text("querier address")
    interval = values.text("querier query interval", values.text("query interval (secs)"))
    context.add(
        line,
        Snooping,
        family=Family.IGMP,
        on=None,
        querier=mode.startswith("Enable"),
        querier_address="" if address == "0.0.0.0" else address,  # noqa: S104  not a bind address
        query_interval_s=parse_float(interval),
    )


FORMATS = (
    define_format("show ip igmp snooping querier (Dell N-series, NETGEAR, UniFi)", _TITLE, _queriers),
    define_format(
        "show igmpsnooping (NETGEAR, UniFi, EdgeSwitch)",
        _SETTINGS,
        _settings,
        signature=rf"{IGMP_COMMAND}|\bIGMP [Ss]nooping\b|^Querier Address\.\.",
    ),
)
