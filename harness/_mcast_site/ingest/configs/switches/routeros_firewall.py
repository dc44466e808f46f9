"""Parse the filter, raw and NAT rules of a RouterOS firewall into netfilter rules.

Addresses, protocols, ports and connection states become conditions. Every other property, including
interfaces and lists, becomes an unknown match. ``routeros_forwarding`` resolves these for single packets.
"""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.net.protocols.firewall.conditions import (
    Condition,
    Field,
    MatchKind,
    NameCondition,
    RangeCondition,
    UnknownMatch,
    exactly,
)
from _mcast.net.protocols.firewall.names import PROTOCOLS, addresses, number, number_range
from _mcast.net.protocols.firewall.packet import ConntrackState
from _mcast.net.protocols.firewall.rules import (
    Chain,
    FirewallRule,
    RuleAction,
    Tables,
    UnknownAction,
    UnmodelledEffect,
    UnsupportedRuleError,
    loops,
)
from _mcast_site.facts.canonical import canonical_network
from . import routeros_tables
from .routeros_lists import InterfaceLists

FILTER_MENUS = {
    "ip firewall filter": ("ip", "filter"),
    "ip firewall raw": ("ip", "raw"),
    "ipv6 firewall filter": ("ip6", "filter"),
    "ipv6 firewall raw": ("ip6", "raw"),
}
"""The netfilter family and table of each menu."""
NAT_MENUS = {"ip firewall nat": 4, "ipv6 firewall nat": 6}
"""The IP version of each menu."""
PEER_MENU = "interface wireguard peers"
_HOOKS = {"filter": ("input", "forward", "output"), "raw": ("prerouting", "output")}
_ACTIONS = {
    "accept": RuleAction.ACCEPT,
    "jump": RuleAction.JUMP,
    "return": RuleAction.RETURN,
    "notrack": RuleAction.NO_TRACKING,
    **dict.fromkeys(("drop", "reject", "tarpit"), RuleAction.DROP),
    **dict.fromkeys(("log", "passthrough"), RuleAction.NOTHING),
}
_BYPASSED_MENUS = ("ip ipsec policy", "ip firewall mangle", "ipv6 firewall mangle")
"""The features that FastTrack bypasses. Without them, it only speeds up connections that were accepted."""
_NOT_MATCHES = frozenset(
    {
        "chain",
        "action",
        "jump-target",
        "disabled",
        "comment",
        "log",
        "log-prefix",
        "reject-with",
        "hw-offload",
    }
)
_ARGUMENTS = ("to-address", "to-addresses", "to-ports", "address-list", "address-list-timeout")
"""The properties that belong to an action which is not modelled."""
_STATEFUL_MATCHES = frozenset({"limit", "dst-limit", "connection-limit", "nth", "psd", "random"})
_ADDRESSES = {"src-address": Field.SOURCE, "dst-address": Field.DESTINATION}
_PORTS = {"src-port": Field.SOURCE_PORT, "dst-port": Field.DESTINATION_PORT}
_PROTOCOLS = PROTOCOLS | {"ipsec-esp": 50, "ipsec-ah": 51}


def parse_filter_menu(export: routeros_tables.MenuTables, menu: str) -> Tables:
    """Return the chains of one of the ``FILTER_MENUS``.

    Raises UnsupportedRuleError if the export does not determine the rules and their order.
    """
    family, table = FILTER_MENUS[menu]
    has_unknown_rows = any(not row.is_added for row in export.rows.get(menu, ()))
    if has_unknown_rows or any(name == menu for name, _ in export.unclear):
        raise UnsupportedRuleError("a command modifies a rule that only the device can identify")
    chains = {hook: Chain(name=hook, hook=hook, policy_text="accept") for hook in _HOOKS[table]}
    for row in export.of(menu):
        if row.get("place-before", "copy-from"):
            raise UnsupportedRuleError("a rule refers to another rule that only the device can identify")
        if row.get("action") == "fasttrack-connection" and not any(map(export.of, _BYPASSED_MENUS)):
            continue
        rule = _parse_rule(row, 4 if family == "ip" else 6)
        chains.setdefault(row.get("chain"), Chain(name=row.get("chain"))).rules.append(rule)
        if rule.target:
            chains.setdefault(rule.target, Chain(name=rule.target))
    tables = {(family, table): chains}
    if any(loops(tables)):
        raise UnsupportedRuleError("a jump creates a loop")
    return tables


def parse_nat_menu(export: routeros_tables.MenuTables, menu: str) -> dict[str, list[FirewallRule]]:
    """Return the rules of each chain of one of the ``NAT_MENUS``.

    A rule of unknown position comes first. The device's own VPN endpoints receive the packets that no rule
    translates, so they appear as accept rules at the end.
    """
    chains: dict[str, list[FirewallRule]] = {}
    for row in sorted(export.of(menu), key=lambda row: not row.get("place-before")):
        chains.setdefault(row.get("chain"), []).append(_parse_rule(row, NAT_MENUS[menu]))
    for row in export.of("interface wireguard"):
        endpoint = replace(row, values={"protocol": "udp", "dst-port": row.get("listen-port")})
        chains.setdefault("dstnat", []).append(_parse_rule(endpoint, NAT_MENUS[menu]))
    return chains


def internal_forwardings(export: routeros_tables.MenuTables, menu: str) -> Iterator[int]:
    """Yield the lines of the NAT rules that match any destination on an interface that is not an uplink.

    The uplinks are the interfaces on which source addresses are translated, if the rules name any.
    """
    lists = InterfaceLists(export)

    def interfaces(row: routeros_tables.Row, key: str) -> set[str]:
        return {name for name, _ in lists.expand(row.names(key, f"{key}-list"))}

    rows = export.of(menu)
    uplinks = {name for row in rows for name in interfaces(row, "out-interface")}
    for row in rows:
        has_destination = row.get("dst-address", "dst-address-list", "dst-address-type")
        if uplinks and not has_destination and interfaces(row, "in-interface") - uplinks:
            yield row.line().number


def peer_addresses(export: routeros_tables.MenuTables) -> Iterator[tuple[int, str, str]]:
    """Yield the line, the interface and each allowed prefix of the WireGuard peers."""
    for row in export.of(PEER_MENU):
        for prefix in row.names("allowed-address"):
            yield row.line().number, row.get("interface"), canonical_network(prefix)


def _parse_rule(row: routeros_tables.Row, version: int) -> FirewallRule:
    conditions, unknown = [], []
    for key, written in row.values.items():
        if key in _NOT_MATCHES or key in _ARGUMENTS:
            continue
        value, negated = written.removeprefix("!"), written.startswith("!")
        try:
            conditions.append(_parse_condition(key, value, version, negated=negated))
        except ValueError:
            kind = MatchKind.RANDOM if key in _STATEFUL_MATCHES else MatchKind.PACKET
            unknown.append(UnknownMatch(name=key, tokens=(key, value), negated=negated, kind=kind))
    name = row.get("action") or "accept"
    action = _ACTIONS.get(name, RuleAction.UNKNOWN)
    lacks_protocol = row.get("port", *_PORTS) and not row.get("protocol")
    if lacks_protocol or (action is RuleAction.JUMP and not row.get("jump-target")):
        action = RuleAction.UNKNOWN  # RouterOS does not apply such a rule as it is written
    effect = UnmodelledEffect.RECORDS if name.endswith("-to-address-list") else UnmodelledEffect.DECIDES
    unknown_action = UnknownAction(name=name, tokens=(name, *map(row.get, _ARGUMENTS)), effect=effect)
    return FirewallRule(
        text=row.line().text,
        conditions=tuple(conditions),
        unknown_matches=tuple(unknown),
        action=action,
        target=row.get("jump-target") if action is RuleAction.JUMP else "",
        unknown_action=unknown_action if action is RuleAction.UNKNOWN else None,
        line=row.line().number,
    )


def _parse_condition(key: str, value: str, version: int, *, negated: bool) -> Condition:
    """Return the condition for a property. Raises ValueError if the property or its value is not modelled."""
    if key in _ADDRESSES:
        return addresses(_ADDRESSES[key], [value], version, negated=negated)
    if key in _PORTS:
        ranges = tuple(number_range(word, "-", {}, 0xFFFF) for word in value.split(","))
        return RangeCondition(field=_PORTS[key], ranges=ranges, negated=negated)
    if key == "protocol":
        return exactly(Field.PROTOCOL, number(value, _PROTOCOLS, 255), negated=negated)
    if key == "connection-state":
        names = tuple(ConntrackState(word).value for word in value.split(","))
        return NameCondition(field=Field.STATE, names=names, negated=negated)
    raise ValueError(key)
