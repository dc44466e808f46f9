"""Converts routes, policy rules and neighbour entries to facts, and parses multicast routes and /etc/hosts.

The formats other than the listings of iproute2 follow net-tools 2.10.
"""

import re
from collections.abc import Iterable, Iterator

from _mcast_site.facts.canonical import canonical_network, parse_ip_address
from _mcast_site.facts.flows import MulticastRoute
from _mcast_site.facts.hosts import LinkMode, Neighbour, Route, RouteLookup, RouteTable, RoutingRule
from _mcast_site.facts.observation import Place
from _mcast_site.facts.traffic import NameAddress
from ..base.output_format import ParseContext, define_format, parse_int
from ..base.records import number_of
from .addresses import add_address
from .iproute2.routes import (
    NEIGHBOUR_START,
    NEIGHBOURS,
    REJECTING,
    ROUTES,
    RULE_START,
    RULES,
    NeighbourRecord,
    RouteRecord,
    RuleRecord,
)
from .iproute2.syntax import IP, MAC, ON
from .links import place_of

_ROUTE_START = (
    rf"^default via \S+ dev |^{IP}/\d{{1,3}} .*\bdev \S+ .*\b(?:proto|scope|src) "
    rf"|^(?:{'|'.join(REJECTING)}) {IP}|^{IP}(?:/\d{{1,3}})? via {IP} dev "
)
ROUTE_COMMAND = re.compile(
    r"ip (?P<options>(?:-\S+ )*)r(?:o[a-z]*)?(?: (?:s[a-z]*|l[a-z]*))?(?P<all> table (?:all|0))?$"
)
_NOT_FORWARDING = frozenset({"local", "broadcast", "multicast", "anycast"})
_TABLE_NAMES = {"": "main", "254": "main", "255": "local", "253": "default"}


def _route_text(context: ParseContext) -> None:
    entries = ROUTES.from_text(context.block.lines)
    for entry in entries:
        at, options, length = place_of(context, entry), entry.options, entry.destination.partition("/")[2]
        if length and entry.type == "unicast" and "src" in options and "via" not in options:
            add_address(context, entry.lines[0], f"{options['src']}/{length}", options.get("dev", ""))
        if "linkdown" in options and "dev" in options:
            context.add(at, LinkMode, interface=options["dev"], detected=False)
    if entries:
        # A route that cannot be parsed, such as one with masked addresses, may be the relevant one.
        skipped = (line for line in context.block.lines if line.number not in context.understood)
        is_excerpt = any(re.search(r"\bdev |\bvia |\.\.\.", line.text) for line in skipped)
        add_routes(context, entries, place_of(context, entries[0]), is_excerpt=is_excerpt)
    elif not any(line.text.strip("[ ]") for line in context.block.lines):
        add_routes(context, [], context.at(context.block.lines[0]))


def add_routes(
    context: ParseContext, entries: Iterable[RouteRecord], at: Place, *, is_excerpt: bool = False
) -> None:
    """Add a routing table. The table is considered complete only if the command had no selector."""
    command = ROUTE_COMMAND.match(context.block.command)
    version = None if command is None else 6 if "-6 " in command["options"] else 4
    routes = [route for entry in entries for route in _route(entry, version)]
    context.is_evaluated = True
    context.add(
        at,
        RouteTable,
        routes=tuple(routes),
        version=None if is_excerpt else version,
        all_tables=command is not None and bool(command["all"]),
    )


def _route(entry: RouteRecord, version: int | None) -> Iterator[Route]:
    kind, options = entry.type, entry.options
    table = _table(options.get("table", ""))
    if kind == "multicast" and table != "local":
        kind = "unicast"  # It selects an interface for a group like any other route.
    if kind in _NOT_FORWARDING or not (destination := canonical_network(entry.prefix(is_ipv6=version == 6))):
        return
    interfaces = [hop["dev"] for hop in (options, *entry.nexthops) if "dev" in hop]
    yield Route(
        destination=destination,
        kind=kind,
        interfaces=tuple(interfaces) if kind == "unicast" else (),
        gateway=next(iter(entry.gateways), ""),
        source=options.get("src", ""),
        table=table,
        metric=number_of(options, "metric") or 0,
        mtu=parse_int(options.get("mtu", "").removeprefix("lock ")),
    )


def _table(name: str) -> str:
    return _TABLE_NAMES.get(name, name)


_LOOKUP_START = rf"^(?:local |multicast )?{IP} (?:from \S+ )?(?:via .{{1,60}} )?dev \S+ .*\buid \d+"


def _route_lookups(context: ParseContext) -> None:
    """Parse ``ip route get``, which prints the selected route and a line of cached metrics."""
    for entry in ROUTES.from_text(context.block.lines):
        if "dev" in entry.options and (addresses := parse_ip_address(entry.destination)):
            context.is_evaluated = True
            context.add(
                place_of(context, entry),
                RouteLookup,
                address=str(addresses[0]),
                interface=entry.options["dev"],
                source=next(map(str, parse_ip_address(entry.options.get("src", ""))), ""),
                table=_table(entry.options.get("table", "")),
                is_local=entry.type == "local",
            )


_KERNEL_ROUTES = r"^Kernel IP routing table$|^Destination +Gateway +Genmask "
_KERNEL_ROUTE = re.compile(
    r"(?P<dst>\S+) +(?P<gateway>\S+) +(?P<mask>[\d.]+) +(?P<flags>[A-Z!]+) +"
    r"(?P<metric>[\d-]+) +\S+ +\S+ +(?P<dev>\S+)$"
)


def _kernel_routes(context: ParseContext) -> None:
    """Parse ``route -n`` and ``netstat -rn``. They print a blackhole route with the interface ``*``."""
    entries = []
    for line in context.block.lines:
        if match := _KERNEL_ROUTE.match(line.text):
            kind = (
                "unreachable" if "!" in match["flags"] else "blackhole" if match["dev"] == "*" else "unicast"
            )
            destination = "default" if match["dst"] == "default" else f"{match['dst']}/{match['mask']}"
            options = {"dev": match["dev"], "metric": match["metric"]}
            options |= {"via": match["gateway"]} if "G" in match["flags"] else {}
            entries.append(RouteRecord(type=kind, destination=destination, options=options))
        elif not re.match(_KERNEL_ROUTES, line.text):
            continue
        context.at(line)
    if entries:
        add_routes(context, entries, context.at(context.block.lines[0]))


_MULTICAST_ROUTE = re.compile(
    rf"^\((?P<source>[\w.:]+), ?(?P<group>{IP})\) +Iif: (?P<incoming>\S+)(?: +Oifs: (?P<outgoing>.*?))?"
    r"(?: +(?:State|Table): .*)?$"
)
_OUTGOING = re.compile(r"(?P<name>[^\s(]+)(?: ?\(ttl (?P<threshold>\d{1,3})\))?")


def _multicast_routes(context: ParseContext) -> None:
    """Parse ``ip mroute``, which prints a TTL threshold only if it is greater than 1."""
    for line in context.block.lines:
        if (match := _MULTICAST_ROUTE.match(line.text)) and parse_ip_address(match["group"]):
            sources = [address for address in parse_ip_address(match["source"]) if not address.is_unspecified]
            outgoing = _OUTGOING.findall(match["outgoing"] or "")
            context.add(
                line,
                MulticastRoute,
                group=match["group"],
                source=next(map(str, sources), ""),
                incoming="" if match["incoming"] == "unresolved" else match["incoming"],
                outgoing=tuple((name, int(threshold or 1)) for name, threshold in outgoing),
            )
        elif re.match(r"\s*(?:\d+ packets, \d+ bytes|Age +\d)", line.text):
            context.at(line)


_UNCONDITIONAL = frozenset({"from", "to", "lookup", "proto", *REJECTING})


def _rule_text(context: ParseContext) -> None:
    for entry in RULES.from_text(context.block.lines):
        add_rule(context, entry)


def add_rule(context: ParseContext, entry: RuleRecord) -> None:
    """Add a policy routing rule, unless it is one of the default rules."""
    options = entry.options
    prefixes = {} if "not" in options else options
    rule = RoutingRule(
        where=context.block.host,
        at=place_of(context, entry),
        priority=int(entry.priority) if entry.priority.isdecimal() else 0,
        action=next((action for action in REJECTING if action in options), "lookup"),
        table=_table(options["lookup"]) if "lookup" in options else "",
        source=canonical_network(prefixes.get("from", "")),
        destination=canonical_network(prefixes.get("to", "")),
        is_conditional=not _UNCONDITIONAL.issuperset(options),
    )
    context.is_evaluated = True
    if rule.table != "local" and (rule.priority, rule.table) not in {(32766, "main"), (32767, "default")}:
        context.facts.append(rule)


_ARP = re.compile(
    rf"^\S+ \((?P<address>[\d.]+)\) at (?:(?P<lladdr>{MAC}) \[ether\]|<incomplete>) +(?P<static>PERM )?on "
    r"(?P<dev>\S+)$"
)


def _neighbour_text(context: ParseContext) -> None:
    for line in context.block.lines:
        entries = [entry for entry in NEIGHBOURS.from_text([line]) if entry.state != "NONE"]
        if match := _ARP.match(line.text):
            state = "PERMANENT" if match["static"] else "STALE" if match["lladdr"] else "INCOMPLETE"
            options = {"dev": match["dev"], "lladdr": match["lladdr"] or "", state: ON}
            entries.append(NeighbourRecord(address=match["address"], options=options, lines=[line]))
        for entry in entries:
            add_neighbour(context, entry)


def add_neighbour(context: ParseContext, entry: NeighbourRecord) -> None:
    """Add a neighbour entry, unless it is for a multicast address."""
    context.is_evaluated = True
    at = place_of(context, entry)
    for address in parse_ip_address(entry.address):
        if not address.is_multicast:
            interface, mac = entry.options.get("dev", ""), entry.options.get("lladdr", "").lower()
            context.add(at, Neighbour, address=str(address), interface=interface, state=entry.state, mac=mac)


_STANDARD_NAME = re.compile(r"localhost[46]?(?:\.localdomain[46]?)?|ip6-\w+|ipv6-\w+")


def _names(context: ParseContext) -> None:
    """Parse /etc/hosts or the output of ``getent hosts``."""
    context.is_evaluated = True
    for line in context.block.lines:
        first, *names = line.text.partition("#")[0].split() or [""]
        addresses = parse_ip_address(first)
        if not first or (addresses and names):
            at = context.at(line)
            context.facts += [
                NameAddress(where=context.block.host, at=at, name=name, address=str(address))
                for address in addresses
                for name in names
                if not _STANDARD_NAME.fullmatch(name)
            ]


FORMATS = (
    define_format("ip neigh", rf"{NEIGHBOUR_START}|^\S+ \([\d.]+\) at ", _neighbour_text),
    define_format("ip route get", _LOOKUP_START, _route_lookups, command=r"ip (?:-[46] )?r[a-z]* g[et]* "),
    define_format("ip route", _ROUTE_START, _route_text, command=ROUTE_COMMAND.pattern),
    define_format("route -n", _KERNEL_ROUTES, _kernel_routes),
    define_format("ip mroute", _MULTICAST_ROUTE.pattern, _multicast_routes),
    define_format("ip rule", RULE_START.pattern, _rule_text),
    define_format(
        "/etc/hosts", r"^127\.0\.0\.1 +localhost\b", _names, command=r"cat /etc/hosts$|getent hosts\b"
    ),
)
