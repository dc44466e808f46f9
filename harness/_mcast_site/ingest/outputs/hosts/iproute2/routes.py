"""Parsers for ``ip route``, ``ip rule`` and ``ip neigh``."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from _mcast_site.ingest.outputs.base.records import Record, child, records
from _mcast_site.ingest.outputs.base.text import Line
from .syntax import IP, ListingParsers, ListingRecord, Options, Syntax, word_of

REJECTING = ("blackhole", "unreachable", "prohibit", "throw")
ROUTE_STATES = ("linkdown", "dead", "offload", "trap", "rt_offload", "rt_trap")
ROUTE_SYNTAX = Syntax(
    keywords={
        "via",
        "dev",
        "from",
        "nhid",
        "proto",
        "table",
        "metric",
        "scope",
        "src",
        "tos",
        "pref",
        "encap",
    },
    flags={"onlink", "pervasive", "cache", *ROUTE_STATES},
    json_names={
        **dict.fromkeys(("type", "dst", "nexthops", "nh_info", "via"), ""),
        "gateway": "via",
        "protocol": "proto",
        "prefsrc": "src",
        "to": "realm",
        "congestion": "congctl",
    },
)
_ROUTE = re.compile(
    rf"(?:(?P<type>{'|'.join(REJECTING)}|local|broadcast|multicast|anycast|unicast) )?"
    rf"(?P<destination>default|{IP}(?:/\d{{1,3}})?)"
    rf"(?P<rest>\s*| +(?:{'|'.join(sorted(ROUTE_SYNTAX.keywords))}|nexthop|\\) .*)"
)
_VALUE_PREFIX = re.compile(r" (lock|inet6?) ")
"""Matches the first word of a value that consists of two words."""


@dataclass(slots=True, kw_only=True)
class RouteRecord(ListingRecord):
    """A route. ``nexthops`` holds the options of each next hop of a multipath route."""

    type: str
    destination: str
    options: Options
    nexthops: list[Options] = field(default_factory=list)

    def __str__(self) -> str:
        words = [] if self.type == "unicast" else [self.type]
        words += [self.destination, *ROUTE_SYNTAX.words(self.options)]
        for hop in self.nexthops:
            words += ["nexthop", *ROUTE_SYNTAX.words(hop)]
        return " ".join(words)

    @property
    def gateways(self) -> list[str]:
        """The address of each next hop that has one, without its family."""
        return [hop["via"].rpartition(" ")[2] for hop in (self.options, *self.nexthops) if "via" in hop]

    def prefix(self, *, is_ipv6: bool = False) -> str:
        """Return the destination, with a prefix for a default route, which does not show its family."""
        if self.destination != "default":
            return self.destination
        # An IPv4 route names the family of an IPv6 gateway.
        gateways = (hop.get("via", "") for hop in (self.options, *self.nexthops))
        has_ipv6_gateway = any(":" in gateway and " " not in gateway for gateway in gateways)
        return "::/0" if is_ipv6 or has_ipv6_gateway or "pref" in self.options else "0.0.0.0/0"


def _routes_from_text(lines: Sequence[Line]) -> list[RouteRecord]:
    blocks: list[tuple[re.Match[str], list[Line]]] = []
    for line in lines:
        if match := _ROUTE.fullmatch(line.text):
            blocks.append((match, [line]))
        elif blocks and line.text.lstrip().startswith(("nexthop ", "cache")):
            blocks[-1][1].append(line)
    routes = []
    for match, own in blocks:
        text = " ".join([match["rest"], *(line.text for line in own[1:])]).replace("\\", " ")
        options, *hops = map(_route_options, re.split(r"\snexthop\s", text))
        kind = match["type"] or "unicast"
        routes.append(
            RouteRecord(
                type=kind, destination=match["destination"], options=options, nexthops=hops, lines=own
            )
        )
    return routes


def _route_options(text: str) -> Options:
    options = ROUTE_SYNTAX.parse(_VALUE_PREFIX.sub(r" \1+", text).split())
    return {key: value.replace("+", " ") for key, value in options.items()}


def _route_from_json(record: Record) -> Iterator[RouteRecord]:
    def options(hop: Record) -> Options:
        via = child(hop, "via")
        gateway = {"via": f"{word_of(via, 'family')} {word_of(via, 'host')}"} if via else {}
        return gateway | ROUTE_SYNTAX.convert(hop)

    yield RouteRecord(
        type=word_of(record, "type") or "unicast",
        destination=word_of(record, "dst"),
        options=options(record),
        nexthops=[options(hop) for hop in records(record.get("nexthops"))],
    )


ROUTES = ListingParsers(_routes_from_text, _route_from_json)

RULE_START = re.compile(r"^(?P<priority>\d{1,10}):\s+(?P<rest>(?:not )?from \S+ .*)$")
RULE_SYNTAX = Syntax(
    keywords={"from", "to", "iif", "oif", "lookup", "ipproto", "tos", "dscp", "proto"},
    flags={"not", "l3mdev", "nop", *REJECTING},
    json_names={
        **dict.fromkeys(("priority", "iif_detached", "oif_detached", "unresolved"), ""),
        "src": "from",
        "dst": "to",
        "table": "lookup",
        "action": "flags",
        "protocol": "proto",
        "uid_start": "uidrange",
        "sport_start": "sport",
        "dport_start": "dport",
        "suppress_prefixlen": "suppress_prefixlength",
        "flow_from": "realms",
    },
)
_SECOND_PARTS = {
    "srclen": ("from", "/"),
    "dstlen": ("to", "/"),
    "fwmask": ("fwmark", "/"),
    "dscp_mask": ("dscp", "/"),
    "sport_mask": ("sport", "/"),
    "dport_mask": ("dport", "/"),
    "flow_to": ("realms", "/"),
    "uid_end": ("uidrange", "-"),
    "sport_end": ("sport", "-"),
    "dport_end": ("dport", "-"),
}
"""The JSON keys that hold the second part of a value, each with its option and the separator."""
_FULL_MASKS = {"sport_mask": "0xffff", "dport_mask": "0xffff", "dscp_mask": "0x3f"}


@dataclass(slots=True, kw_only=True)
class RuleRecord(ListingRecord):
    """A policy routing rule."""

    priority: str
    options: Options

    def __str__(self) -> str:
        return " ".join([f"{self.priority}:", *RULE_SYNTAX.words(self.options)])


def _rules_from_text(lines: Sequence[Line]) -> list[RuleRecord]:
    rules = []
    for line in lines:
        if match := RULE_START.match(line.text):
            words = match["rest"].replace("lookup [l3mdev-table]", "l3mdev").split()
            options = RULE_SYNTAX.parse(
                [each for each in words if each not in {"[detached]", "[unresolved]"}]
            )
            rules.append(RuleRecord(priority=match["priority"], options=options, lines=[line]))
    return rules


def _rule_from_json(record: Record) -> Iterator[RuleRecord]:
    options = RULE_SYNTAX.convert(record)
    for key, (name, separator) in _SECOND_PARTS.items():
        part = options.pop(key, None)
        if part not in {None, _FULL_MASKS.get(key)}:
            options[name] = f"{options[name]}{separator}{part}" if name in options else f"{part}"
    yield RuleRecord(priority=word_of(record, "priority"), options=options)


RULES = ListingParsers(_rules_from_text, _rule_from_json)

_STATES = ("REACHABLE", "STALE", "DELAY", "PROBE", "FAILED", "INCOMPLETE", "PERMANENT", "NOARP")
NEIGHBOUR_START = rf"^{IP} dev \S+ +(?:lladdr \S+ )?[a-z_\d/ ]*(?:{'|'.join(_STATES)})\b"
_NEIGHBOUR = re.compile(rf"(?P<address>{IP}) (?P<rest>dev \S+.*)")
_USAGE = re.compile(r" (?:ref \d+ )?used [\d/]+ ?(?:probes \d+)?")
"""Matches the statistics that ``ip -s neigh`` adds to an entry."""
_NEIGHBOUR_SYNTAX = Syntax(
    keywords={"dev", "lladdr", "proto"},
    flags={"router", "proxy", "managed", "extern_learn", "extern_valid", "offload", *_STATES},
    json_names={
        **dict.fromkeys(("dst", "refcnt", "used", "confirmed", "updated", "probes"), ""),
        "state": "flags",
        "protocol": "proto",
    },
)


@dataclass(slots=True, kw_only=True)
class NeighbourRecord(ListingRecord):
    """An entry of the neighbour table. Its state is one of the flags among its options."""

    address: str
    options: Options

    def __str__(self) -> str:
        return " ".join([self.address, *_NEIGHBOUR_SYNTAX.words(self.options)])

    @property
    def state(self) -> str:
        """The state of the entry, or NONE."""
        return next((key for key in self.options if key in _STATES), "NONE")


def _neighbours_from_text(lines: Sequence[Line]) -> list[NeighbourRecord]:
    entries = []
    for line in lines:
        if match := _NEIGHBOUR.fullmatch(line.text):
            options = _NEIGHBOUR_SYNTAX.parse(_USAGE.sub("", match["rest"]).split())
            entries.append(NeighbourRecord(address=match["address"], options=options, lines=[line]))
    return entries


def _neighbour_from_json(record: Record) -> Iterator[NeighbourRecord]:
    yield NeighbourRecord(address=word_of(record, "dst"), options=_NEIGHBOUR_SYNTAX.convert(record))


NEIGHBOURS = ListingParsers(_neighbours_from_text, _neighbour_from_json)
