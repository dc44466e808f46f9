"""Evaluate the firewall of a RouterOS device for the IPv4 packets that it routes."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from ipaddress import IPv4Address, IPv4Network
from typing import NamedTuple

from multicast_harness._internal.net.protocols.firewall.conditions import (
    Condition,
    Field,
    NameCondition,
    UnknownMatch,
)
from multicast_harness._internal.net.protocols.firewall.names import addresses
from multicast_harness._internal.net.protocols.firewall.outcomes import FlowContext, chain_results
from multicast_harness._internal.net.protocols.firewall.packet import Direction, Packet
from multicast_harness._internal.net.protocols.firewall.rules import (
    Action,
    FirewallRule,
    Ruleset,
    Tables,
    TooManyRulesError,
    UnsupportedRuleError,
)
from multicast_harness._internal.net.wire.membership import Address
from .base.line_coverage import LineCoverage
from .switches.routeros_firewall import parse_filter_menu
from .switches.routeros_lists import InterfaceLists
from .switches.routeros_tables import tables

_INTERFACES = {"in-interface": Field.IN_INTERFACE, "out-interface": Field.OUT_INTERFACE}
_ADDRESS_LISTS = {"src-address-list": Field.SOURCE, "dst-address-list": Field.DESTINATION}
_BUILT_IN_LISTS = frozenset({"all", "static", "dynamic"})


class ForwardingDrop(NamedTuple):
    """The line of a rule that may drop a packet. It is 0 if the rules cannot be evaluated."""

    line: int
    is_certain: bool


class RouterOsForwarding:
    """The routes and the raw and filter rules of an export. Addresses are taken to be untranslated."""

    def __init__(self, ledger: LineCoverage) -> None:
        # Parsing sets the status of lines, so it must not use the configuration's own line coverage.
        self._export = tables(LineCoverage(lines=ledger.lines, source=ledger.source))
        self._lists = InterfaceLists(self._export)
        self._ruleset: Ruleset | None = None
        with suppress(UnsupportedRuleError):
            self._ruleset = self._parse_rules()

    def drop(self, packet: Packet) -> ForwardingDrop | None:
        """Return the rule that may drop a routed packet, or None if the packet passes."""
        incoming, outgoing = self._interface_to(packet.source), self._interface_to(packet.destination)
        if self._ruleset is None:
            return ForwardingDrop(0, is_certain=False)
        packet = replace(packet, interface=incoming or "unknown")
        context = FlowContext(routed_to=outgoing or "unknown")
        try:
            results = chain_results(self._ruleset, packet, Direction.IN, context)
        except TooManyRulesError:
            return ForwardingDrop(0, is_certain=False)
        # Packets that the switch chip routes bypass the firewall.
        chips = self._export.of("interface ethernet switch")
        is_offloaded = any(row.get("l3-hw-offloading") == "yes" for row in chips)
        is_path_known = bool(incoming and outgoing) and not is_offloaded
        for result in sorted(results, key=lambda result: result.passes is None):
            if result.drop is not None:
                return ForwardingDrop(result.drop.line, is_certain=is_path_known and result.passes is False)
        return None

    def _parse_rules(self) -> Ruleset:
        parsed: Tables = {}
        for menu in ("ip firewall raw", "ip firewall filter"):
            parsed |= parse_filter_menu(self._export, menu)
        for chains in parsed.values():
            for chain in chains.values():
                chain.rules[:] = map(self._resolved, chain.rules)
        return Ruleset(parsed)

    def _resolved(self, rule: FirewallRule) -> FirewallRule:
        """Replace the unknown matches that the rest of the export decides with conditions."""
        if rule.unknown_action is not None and rule.unknown_action.name == "fasttrack-connection":
            return replace(rule, action=Action.NOTHING, unknown_action=None)
        conditions, unknown = list(rule.conditions), []
        for match in rule.unknown_matches:
            condition = self._condition(match)
            if condition is None:
                unknown.append(match)
            else:
                conditions.append(condition)
        return replace(rule, conditions=tuple(conditions), unknown_matches=tuple(unknown))

    def _condition(self, match: UnknownMatch) -> Condition | None:
        key, value = match.tokens
        if field := _INTERFACES.get(key.removesuffix("-list")):
            names = self._interface_names(value)
            return None if names is None else NameCondition(field=field, names=names, negated=match.negated)
        if key in _ADDRESS_LISTS and not self._is_dynamic(value):
            rows = self._export.of("ip firewall address-list")
            entries = [row.get("address") for row in rows if row.get("list") == value]
            with suppress(ValueError):  # An entry may be a DNS name.
                return addresses(_ADDRESS_LISTS[key], entries, 4, negated=match.negated)
        needs_tunnel = key == "ipsec-policy" and value.endswith(",ipsec")
        if (needs_tunnel and not self._export.of("ip ipsec peer")) or (key, value) == (
            "connection-nat-state",
            "dstnat",
        ):
            return NameCondition(field=Field.IN_INTERFACE, names=(), negated=match.negated)  # matches nothing
        return None

    def _interface_names(self, name: str) -> tuple[str, ...] | None:
        """Return the interfaces that a name stands for, or None if the export does not list them."""
        if name == "all":
            return ("*",)
        if name == "all-vlan":
            return tuple(row.get("name") for row in self._export.of("interface vlan"))
        if name.startswith("all-") or self._lists.dependencies([name]) & _BUILT_IN_LISTS:
            return None
        return tuple(member for member, _ in self._lists.expand([name]))

    def _is_dynamic(self, name: str) -> bool:
        """Return whether a rule, a service or a script may add entries to an address list."""
        for rows in self._export.rows.values():
            for row in rows:
                if name in row.names("address-list", "address-lists") or name in row.get(
                    "source", "on-event"
                ):
                    return True
        return False

    def _interface_to(self, address: Address) -> str:
        """Return the interface that leads to an address, or an empty string if it is unknown."""
        if connected := self._longest_match("ip address", "address", "interface", address):
            return connected
        uplinks = [row.get("interface") for row in self._export.of("ip dhcp-client")]
        uplinks += [row.get("name") for row in self._export.of("interface pppoe-client")]
        uplink = uplinks[0] if len(uplinks) == 1 else ""
        gateway = self._longest_match("ip route", "dst-address", "gateway", address)
        try:
            return self._longest_match("ip address", "address", "interface", IPv4Address(gateway)) or uplink
        except ValueError:
            return gateway.rpartition("%")[2] or uplink

    def _longest_match(self, menu: str, prefix_key: str, key: str, address: Address) -> str:
        """Return a property of the item whose prefix is the longest that contains an address."""
        by_length: dict[int, str] = {}
        for row in self._export.of(menu):
            with suppress(ValueError):
                network = IPv4Network(row.get(prefix_key) or "0.0.0.0/0", strict=False)
                if address in network and row.get("routing-table", "routing-mark") in {"", "main"}:
                    by_length.setdefault(network.prefixlen, row.get(key))
        return by_length[max(by_length)] if by_length else ""
