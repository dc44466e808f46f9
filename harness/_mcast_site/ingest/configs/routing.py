"""Parse the static routes, routing protocols and tunnel endpoints of a switch."""

import re
from collections import defaultdict
from dataclasses import replace
from ipaddress import IPv4Address, IPv4Network

from _mcast.net.addresses import try_parse
from _mcast.net.wire.ipv4 import ANY_ADDRESS
from _mcast_site.model.devices import Device
from _mcast_site.model.switch_settings.routing import Destination, SwitchRoute
from .base.classify import is_negated, peer_addresses
from .base.line_coverage import Clause, LineCoverage

_ADDRESS = r"(?<!\d)\d+\.\d+\.\d+\.\d+"
_ROUTE = re.compile(
    rf"(?P<table>.*?\broute(?:-static)? (?:(?:vrf|vpn-instance) \S+ )?)(?P<network>{_ADDRESS})[ /]"
    rf"(?P<mask>[\d.]+)(?P<options>.*)"
)
_LABEL = re.compile(r' (?:(?:name|tag|track) (?:"[^"]*"|\S+)|description .*|permanent)')
_METRIC = re.compile(r" metric (\d{1,10})(?!\S)")
_DISTANCE = re.compile(r"(?: distance| preference|(?<=\d)) (\d{1,10})(?!\S)")
"""Matches a distance. Without a keyword, it follows a next hop or the number of an interface."""
_DEFAULT_DISTANCES = {"comware": 60, "comware-5": 60, "huawei": 60}
_UNUSABLE_DISTANCE = 255
_DISCARD = re.compile(r"[ =](?:null ?0?|nullroute|blackhole|discard|reject)(?![^ =])", re.IGNORECASE)
_JUNOS_TARGETS = ("next-hop", "qualified-next-hop", "next-table", "discard", "reject", "receive")
_JUNOS_RANK = re.compile(r"(preference|metric) (\d{1,10})(?!\S)")
_JUNOS_LEVELS = re.compile(
    r"(?P<table>.*?\bstatic) (?:defaults|route (?P<prefix>\S+)(?: qualified-next-hop (?P<hop>\S+))?)"
)
_JUNOS_PREFERENCE = 5
_TUNNEL_SOURCE = re.compile(r"(?:interface (?:nve|vxlan).* |\bvtep-)source-interface (\S+(?: \d+)?)", re.I)
_TUNNEL_PEERS = re.compile(r"vtep|peer-ip|neighbor|rp[ -]address|vxlan")
_PROTOCOL = re.compile(r"\b(?:bgp|ospf|isis|rip|eigrp)\b")
_ADVERTISEMENT = re.compile(rf"\b(?:network|aggregate\S*)[ =]{_ADDRESS}")
_POLICY_HOPS = re.compile(r"(?:set ip|apply) .*next-hop ")


def read_routing(device: Device, coverage: LineCoverage) -> None:
    """Store the routing settings of a switch."""
    routing = device.routing
    interfaces = {name.replace(" ", "").lower(): name for name in device.routed}
    for _, clause in coverage.all_clauses():
        routing.peers.update(peer_addresses(clause))
    for clause, _ in coverage.unstored_statements():
        statement = str(clause)
        if route := _parse_route(clause, device.platform):
            routing.routes[statement] = route
            routing.peers.update(str(hop) for hop in route.next_hops if route.is_enabled)
        routing.protocols.update(_PROTOCOL.findall(statement))
        if match := _ADVERTISEMENT.search(statement):
            routing.advertised |= _addresses(match[0])
        if _POLICY_HOPS.match(clause.text):
            routing.policy_hops |= _addresses(clause.text)
        if match := _TUNNEL_SOURCE.search(statement):
            routing.tunnel_sources.add(interfaces.get(match[1].replace(" ", "").lower(), match[1]))
        if _TUNNEL_PEERS.search(statement):
            routing.tunnel_peers |= _addresses(clause.text)
        routing.filters_bridged_traffic |= clause.text == "use-ip-firewall=yes"
    if device.platform.startswith("junos"):
        _rank_junos_routes(routing.routes, coverage)


def _rank_junos_routes(routes: dict[str, SwitchRoute], coverage: LineCoverage) -> None:
    """Apply the preferences and the metrics, which Junos sets in separate statements.

    The values of a qualified next hop override those of its route, which override the defaults of the table.
    """
    levels: dict[str, tuple[str | None, ...]] = {}
    values: defaultdict[tuple[str | None, ...], dict[str, str]] = defaultdict(dict)
    for clause, _ in coverage.unstored_statements():
        if match := _JUNOS_LEVELS.match(str(clause)):
            levels[str(clause)] = match.groups()
            values[match.groups()].update(_JUNOS_RANK.findall(str(clause)))
    for statement in routes.keys() & levels.keys():
        table, prefix, hop = levels[statement]
        effective = values[table, None, None] | values[table, prefix, None] | values[table, prefix, hop]
        rank = int(effective.get("preference", _JUNOS_PREFERENCE)), int(effective.get("metric", 0))
        routes[statement] = replace(routes[statement], rank=rank)


def _parse_route(clause: Clause, platform: str) -> SwitchRoute | None:
    """Parse a usable static IPv4 route, whether or not it is negated. Return None for any other statement."""
    if clause.context[:1] == ("/ip route",):
        match = _ROUTE.fullmatch(_as_statement(clause.context[-1]))
    else:
        match = _ROUTE.fullmatch(" ".join((*clause.context, clause.text.removeprefix("no "))))
    if match is None:
        return None
    options = _LABEL.sub("", match["options"])
    try:
        prefix = IPv4Network((match["network"], match["mask"]), strict=False)
        next_hops = frozenset(map(IPv4Address, re.findall(_ADDRESS, options)))
    except ValueError:
        return None
    default, is_junos = _DEFAULT_DISTANCES.get(platform, 1), platform.startswith("junos")
    *metrics, distance = [int(number) for number in _DISTANCE.findall(options)] or [default]
    metrics += map(int, _METRIC.findall(options))
    if distance == _UNUSABLE_DISTANCE and not is_junos:
        return None
    target = _METRIC.sub("", _DISTANCE.sub("", options)).replace(" ", "").lower()
    is_attribute = is_junos and not target.startswith(_JUNOS_TARGETS)
    return SwitchRoute(
        destination=Destination(match["table"], prefix),
        next_hops=next_hops,
        interface="" if next_hops or is_attribute else target,
        rank=(distance, max(metrics, default=0)),
        discards=_DISCARD.search(str(clause)) is not None,
        is_enabled=not is_negated(clause),
    )


def _as_statement(item: str) -> str:
    """Convert the properties of a RouterOS route to the syntax of the other platforms."""
    values = {}
    for word in item.split():
        key, _, value = word.partition("=")
        values[key] = value
    table = values.get("routing-table") or values.get("routing-mark") or "main"
    destination = values.get("dst-address", str(ANY_ADDRESS))
    prefix = destination if "/" in destination else f"{destination}/32"
    return f"route vrf {table} {prefix} {values.get('gateway', 'null')} distance {values.get('distance', 1)}"


def _addresses(text: str) -> set[IPv4Address]:
    parsed = (try_parse(IPv4Address, candidate) for candidate in re.findall(_ADDRESS, text))
    return {address for address in parsed if address is not None}
