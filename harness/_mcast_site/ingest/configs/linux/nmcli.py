"""Parser for pasted ``nmcli`` output about NetworkManager connections and devices (nmcli(1)).

``connection show NAME`` lists keyfile settings as ``section.key: value``. ``device show`` and plain ``nmcli``
report the current state: addresses, MTUs, and the bridge or bond of each port.
"""

import re
from collections.abc import Iterator, Sequence

from _mcast_site.ingest.outputs.base.text import Line
from ..base.line_coverage import LineStatus
from ..syntax.ini import Entry, IniSection
from .bridge_settings import parse_unsigned
from .decisions import harmless_if
from .keyfiles import CONNECTION_KINDS, read_files
from .links import LinkKind, LinuxHost, LinuxLink, address
from .static_routes import DEFAULT, add_route, network_manager_metric

_SETTING = re.compile(r"^(?P<section>[a-z0-9][\w-]*)\.(?P<key>[\w-]+): *(?P<value>.*)$")
_STATE = re.compile(r"^(?P<key>(?:GENERAL|IP[46])\.[A-Z0-9-]+)(?:\[\d+\])?: *(?P<value>.*)$")
_DEVICE = re.compile(
    r"^(?P<name>[\w.@-]+): (?P<state>connected|connecting|disconnected|unavailable|unmanaged)\b"
)
_DETAIL = re.compile(
    r"(?P<kind>[a-z-]+)(?: \([^)]*\))?, .*|inet[46] (?P<address>\S+)"
    r"|(?:master|controller) (?P<master>[^\s,]+)(?:,.*)?"
)
_MTU = re.compile(r"\bmtu (\d+)")
_REMARK = re.compile(r" \([^)]*\)$")
_HARMLESS = re.compile(
    r"GENERAL\.STATE: +(?:activated|100 .*|10 .*)"
    r"|GENERAL\.(?!STATE|MTU)[\w-]+:.*|WIRED-PROPERTIES\.CARRIER: +on"
    r"|(?:IP[46]\.(?:GATEWAY|DNS|DOMAIN|SEARCHES|WINS)|DHCP[46]\.OPTION)(?:\[\d+\])?:.*"
    r"|(?:IP[46]\.ROUTE(?:\[\d+\])?:|route[46] )(?!.*(?<![\d.])2(?:2[4-9]|3\d)\.).*"
    r'|".*"|ip[46] default(?:, ip6 default)?|DNS configuration:|(?:servers|domains|interface): .*'
    r'|Use "nmcli device show".*|"nmcli connection show".*|Consult nmcli\(1\).*|#.*|[-=]*'
)
"""Matches the lines of nmcli output that are irrelevant to cluster traffic.

These are the status of a working device, DNS, unicast routes, product names, and the hints at the end of the
output.
"""
_NOTHING = frozenset({"--", "", '""'})


def read(host: LinuxHost, lines: Sequence[Line]) -> None:
    """Parse all nmcli output in the input."""
    read_files(host, _files(lines))
    link: LinuxLink | None = None
    for line in lines:
        text = line.text.strip()
        if _SETTING.match(text) is not None:
            link = None
            continue
        with host.parsing(line) as decision:
            if (state := _STATE.match(text)) is not None:
                if state["key"] == "GENERAL.DEVICE":
                    link = host.link(state["value"])
                is_used = link is not None and _device_line(host, link, state["key"], state["value"])
            elif (device := _DEVICE.match(line.text)) is not None:
                link, is_used = host.link(device["name"]), True
                if device["state"] not in {"connected", "unmanaged"}:
                    decision.doubt("the interface is not connected, which is not modelled")
            else:
                is_used = link is not None and line.text[:1].isspace() and _detail_line(host, link, text)
            if link is not None:
                decision.interfaces[link.name] = None
            is_repeated = link is None and state is not None and state["key"].endswith(".ADDRESS")
            decision.add(
                LineStatus.USED if is_used else harmless_if(is_repeated or _HARMLESS.fullmatch(text))
            )


def _files(lines: Sequence[Line]) -> Iterator[list[IniSection]]:
    """Yield the settings of each connection as the sections of a keyfile."""
    file: dict[str, IniSection] = {}
    for line in lines:
        if (found := _SETTING.match(line.text.strip())) is None:
            continue
        section, key, value = found["section"], found["key"], _REMARK.sub("", found["value"].strip())
        if (section, key) == ("connection", "id") and file:
            yield list(file.values())
            file = {}
        entries = file.setdefault(section, IniSection(line=line, name=section)).entries
        if (section, key) == ("bond", "options"):
            # A comma also separates the addresses in arp_ip_target.
            pairs = (option.partition("=") for option in re.split(r",(?!\d)", value))
            entries.extend(Entry(line=line, key=name, value=setting) for name, _, setting in pairs)
        else:
            entries.append(Entry(line=line, key=key, value="" if _is_unset(key, value) else value))
    if file:
        yield list(file.values())


def _is_unset(key: str, value: str) -> bool:
    return value in _NOTHING or (value == "auto" and key != "method")


def _device_line(host: LinuxHost, link: LinuxLink, key: str, value: str) -> bool:
    """Parse one line of the output of ``nmcli device show``."""
    match key:
        case "GENERAL.DEVICE":
            pass
        case "GENERAL.TYPE" if value in CONNECTION_KINDS:
            link.kind = CONNECTION_KINDS[value]
        case "GENERAL.MTU" if value.isdecimal():
            link.mtu = parse_unsigned(value)
        case "IP4.ADDRESS" | "IP6.ADDRESS":
            _add(host, link, value)
        case "IP4.GATEWAY" | "IP6.GATEWAY":
            add_route(
                host, DEFAULT, value, link.name, metric=network_manager_metric(link, ""), is_onlink=True
            )
            return False
        case "IP4.ROUTE" | "IP6.ROUTE":
            options = dict(re.findall(r"(\w+) ?= ?([^\s,]+)", value))
            destination, gateway, metric, table = (
                options.get(key, "") for key in ("dst", "nh", "mt", "table")
            )
            if gateway not in {"0.0.0.0", "::"}:  # noqa: S104  the route to an attached subnet
                add_route(host, destination, gateway, link.name, metric=metric, table=table, is_onlink=True)
            return False
        case _:
            return False
    return True


def _detail_line(host: LinuxHost, link: LinuxLink, text: str) -> bool:
    """Parse an indented line under a device in the output of plain ``nmcli``."""
    detail = _DETAIL.fullmatch(text)
    if detail is None or _HARMLESS.fullmatch(text):
        return False
    if detail["address"]:
        _add(host, link, detail["address"])
    elif detail["master"]:
        master = detail["master"]
        host.join(master, link.name, host.link(master).kind if master in host.links else LinkKind.BRIDGE)
    elif size := _MTU.search(text):
        link.mtu = int(size[1])
        link.kind = CONNECTION_KINDS.get(detail["kind"], link.kind)
    return detail["kind"] is None or text.endswith(f" mtu {link.mtu}")


def _add(host: LinuxHost, link: LinuxLink, text: str) -> None:
    """Add an IP address to an interface, unless the connection settings already list the address."""
    if address(text) not in link.addresses:
        link.addresses = [existing for existing in link.addresses if existing != "dhcp"]
        host.add_address(link, text)
