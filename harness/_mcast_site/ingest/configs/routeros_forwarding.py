"""Evaluate the firewall of a RouterOS device for the packets that it routes."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from ipaddress import ip_address, ip_network
from typing import NamedTuple

from _mcast.net.addresses import try_parse
from _mcast.net.protocols.firewall.conditions import (
    Condition,
    Field,
    NameCondition,
    RangeCondition,
    UnknownMatch,
)
from _mcast.net.protocols.firewall.difference import compare_tables
from _mcast.net.protocols.firewall.names import addresses
from _mcast.net.protocols.firewall.outcomes import chain_results
from _mcast.net.protocols.firewall.packet import ConntrackState, Direction, Packet
from _mcast.net.protocols.firewall.packet_sets import TooComplexError
from _mcast.net.protocols.firewall.packet_state import FlowContext, PacketState
from _mcast.net.protocols.firewall.rules import (
    Chain,
    FirewallRule,
    RuleAction,
    TooManyRulesError,
    UnsupportedRuleError,
)
from _mcast.net.protocols.firewall.rules import Tables as FirewallTables
from _mcast.net.protocols.firewall.ruleset import Ruleset
from _mcast.net.wire.membership import Address
from .base.line_coverage import LineCoverage
from .switches.routeros_firewall import parse_filter_menu, parse_nat_menu
from .switches.routeros_lists import InterfaceLists
from .switches.routeros_tables import tables

_INTERFACES = {"in-interface": Field.IN_INTERFACE, "out-interface": Field.OUT_INTERFACE}
_ADDRESS_LISTS = {"src-address-list": Field.SOURCE, "dst-address-list": Field.DESTINATION}
_NEVER = NameCondition(field=Field.IN_INTERFACE, names=())
_BUILT_IN_LISTS = frozenset({"all", "static", "dynamic"})


class ForwardingDrop(NamedTuple):
    """The line of a rule that may drop a packet. It is 0 if the rules cannot be evaluated."""

    packet: Packet
    line: int
    is_certain: bool


class _NatRule(NamedTuple):
    """A NAT rule, and a rule set that drops exactly the packets which it matches."""

    rule: FirewallRule
    matcher: Ruleset


class RouterOsForwarding:
    """The routes and the raw, filter and NAT rules of an export, for one IP version."""

    def __init__(self, coverage: LineCoverage, version: int) -> None:
        # Parsing sets the status of lines, so it must not use the configuration's own line coverage.
        self._export = tables(LineCoverage(lines=coverage.lines, source=coverage.source))
        self._lists = InterfaceLists(self._export)
        self._version = version
        self._menu = "ip" if version == 4 else "ipv6"
        self._rulesets: dict[tuple[str, bool], Ruleset] = {}
        with suppress(UnsupportedRuleError):
            for table in ("raw", "filter"):
                for is_translated in (False, True):
                    self._rulesets[table, is_translated] = self._parse_rules(
                        table, is_translated=is_translated
                    )
        self._nat: dict[str, list[_NatRule]] = {}
        for chain, rules in parse_nat_menu(self._export, f"{self._menu} firewall nat").items():
            self._nat[chain] = [
                self._nat_rule(rule) for rule in rules if rule.action is not RuleAction.NOTHING
            ]

    def drop(self, request: Packet, routed: Packet, reply: Packet) -> ForwardingDrop | None:
        """Return the rule that may drop a connection. ``routed`` is its request after destination NAT."""
        packets = _filtered_packets(request, routed, reply)
        drops = [
            self._drop(self._rulesets.get((table, request != routed)), packet) for table, packet in packets
        ]
        return max(filter(None, drops), key=lambda drop: drop.is_certain, default=None)

    def drops_more(
        self, old: RouterOsForwarding, request: Packet, reply_to: Callable[[Packet], Packet]
    ) -> bool:
        """Return whether only this version drops a connection, for some route and some unknown matches."""
        incoming = self._interface_to(request.source)
        for translation in self.translations("dstnat", request):
            routed = translation or request
            for outgoing in {self._interface_to(routed.destination), *self.policy_interfaces(routed)}:
                for table, packet in _filtered_packets(request, routed, reply_to(routed)):
                    path = (incoming, outgoing) if packet.source == request.source else (outgoing, incoming)
                    key = table, request != routed
                    before = _matching_rules(old._rulesets.get(key), packet, path)
                    after = _matching_rules(self._rulesets.get(key), packet, path)
                    try:
                        if compare_tables(before, after, removed=(), added=()).unexplained:
                            return True
                    except TooComplexError:
                        return True
        return False

    def policy_interfaces(self, packet: Packet) -> set[str]:
        """Return the interfaces to which a routing rule or a mangle rule may divert a packet."""
        gateways = set()
        for menu in ("routing rule", f"{self._menu} route rule", f"{self._menu} firewall mangle"):
            for row in self._export.of(menu):
                with suppress(ValueError):  # A missing or negated prefix may match.
                    if packet.source not in ip_network(row.get("src-address"), strict=False):
                        continue
                gateways.add(row.get("route-dst"))
                if (table := row.get("table", "new-routing-mark")) not in {"", "main"}:
                    gateways.add(self._gateway(packet.destination, table))
        return {self._interface_of(gateway.partition("@")[0]) for gateway in gateways if gateway}

    def translations(self, chain: str, request: Packet) -> Iterator[Packet | None]:
        """Yield each possible result of the chain srcnat or dstnat. None stands for an unknown result."""
        for rule, matcher in self._nat.get(chain, ()):
            if match := self._drop(matcher, request):
                yield self._translate(rule, request)
                if match.is_certain:
                    return
        yield request

    def skipped_source_nat(self, request: Packet) -> int:
        """Return the line of a source NAT rule that misses a packet only because of its source, or 0."""
        rules = self._nat.get("srcnat", ())
        if any(self._drop(matcher, request) for _, matcher in rules):
            return 0
        for rule, _ in rules:
            others = tuple(each for each in rule.conditions if not _tests_source(each))
            widened = self._nat_rule(replace(rule, conditions=others))
            if rule.unknown_action and self._drop(widened.matcher, request):
                return rule.line
        return 0

    def is_between(self, source: Address, destination: Address) -> bool:
        """Return whether the device reaches two addresses through different interfaces."""
        incoming, outgoing = self._interface_to(source), self._interface_to(destination)
        return bool(incoming and outgoing) and incoming != outgoing

    def next_hop(self, address: Address) -> Address | None:
        """Return a connected address itself, the gateway of a static route, or None."""
        if self._connected_interface(address):
            return address
        return try_parse(ip_address, self._gateway(address).partition("%")[0])

    def _nat_rule(self, rule: FirewallRule) -> _NatRule:
        rule = self._resolved(rule, is_translated=False)
        chain = Chain(name="forward", hook="forward", policy_text="accept")
        chain.rules.append(replace(rule, action=RuleAction.DROP, target="", unknown_action=None))
        family = "ip" if self._version == 4 else "ip6"
        return _NatRule(rule, Ruleset({(family, "filter"): {"forward": chain}}))

    def _translate(self, rule: FirewallRule, packet: Packet) -> Packet | None:
        if rule.unknown_action is None:
            return packet if rule.action in {RuleAction.ACCEPT, RuleAction.RETURN} else None
        action, ipv6_target, ipv4_target, port, *_ = rule.unknown_action.tokens
        target = ipv4_target or ipv6_target.removesuffix("/128")
        if action == "masquerade" and (hop := self.next_hop(packet.destination)):
            target = self._longest_match("address", "address", "address", hop).partition("/")[0]
        with suppress(ValueError):  # The target may be a range.
            if action in {"masquerade", "src-nat"}:
                return replace(packet, source=ip_address(target))
            if action == "dst-nat":
                return replace(
                    packet,
                    destination=ip_address(target or packet.destination),
                    destination_port=int(port) if port else packet.destination_port,
                )
        return None

    def _drop(self, ruleset: Ruleset | None, packet: Packet) -> ForwardingDrop | None:
        """Return the rule that may drop a routed packet, or None if the packet passes."""
        incoming, outgoing = self._interface_to(packet.source), self._interface_to(packet.destination)
        if ruleset is None:
            return ForwardingDrop(packet, 0, is_certain=False)
        packet = replace(packet, interface=incoming or "unknown")
        context = FlowContext(routed_to=outgoing or "unknown")
        try:
            results = chain_results(ruleset, packet, Direction.IN, context)
        except TooManyRulesError:
            return ForwardingDrop(packet, 0, is_certain=False)
        # Packets that the switch chip routes bypass the firewall.
        chips = self._export.of("interface ethernet switch")
        is_offloaded = any(row.get("l3-hw-offloading") == "yes" for row in chips)
        is_path_known = bool(incoming and outgoing) and not is_offloaded
        for result in sorted(results, key=lambda result: result.passes is None):
            if result.drop is not None:
                return ForwardingDrop(
                    packet, result.drop.line, is_certain=is_path_known and result.passes is False
                )
        return None

    def _parse_rules(self, table: str, *, is_translated: bool) -> Ruleset:
        parsed = parse_filter_menu(self._export, f"{self._menu} firewall {table}")
        for chains in parsed.values():
            for chain in chains.values():
                chain.rules[:] = [self._resolved(rule, is_translated=is_translated) for rule in chain.rules]
        return Ruleset(parsed)

    def _resolved(self, rule: FirewallRule, *, is_translated: bool) -> FirewallRule:
        """Replace the unknown matches that the rest of the export decides with conditions."""
        if rule.unknown_action is not None and rule.unknown_action.name == "fasttrack-connection":
            return replace(rule, action=RuleAction.NOTHING, unknown_action=None)
        conditions, unknown = list(rule.conditions), []
        for match in rule.unknown_matches:
            if match.tokens == ("connection-nat-state", "dstnat"):
                conditions.append(replace(_NEVER, negated=match.negated != is_translated))
                continue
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
            rows = self._export.of(f"{self._menu} firewall address-list")
            entries = [row.get("address") for row in rows if row.get("list") == value]
            with suppress(ValueError):  # An entry may be a DNS name.
                return addresses(_ADDRESS_LISTS[key], entries, self._version, negated=match.negated)
        if (key, value) == ("dst-address-type", "local"):
            own = [row.get("address").partition("/")[0] for row in self._export.of(f"{self._menu} address")]
            with suppress(ValueError):
                return addresses(Field.DESTINATION, own, self._version, negated=match.negated)
        needs_tunnel = key == "ipsec-policy" and value.endswith(",ipsec")
        if needs_tunnel and not self._export.of("ip ipsec peer"):
            return replace(_NEVER, negated=match.negated)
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
        return self._connected_interface(address) or self._interface_of(self._gateway(address))

    def _interface_of(self, gateway: str) -> str:
        uplinks = [row.get("interface") for row in self._export.of(f"{self._menu} dhcp-client")]
        uplinks += [row.get("name") for row in self._export.of("interface pppoe-client")]
        uplink = uplinks[0] if len(uplinks) == 1 else ""
        if "%" in gateway:
            return gateway.rpartition("%")[2]
        try:
            return self._connected_interface(ip_address(gateway)) or uplink
        except ValueError:
            return gateway or uplink

    def _connected_interface(self, address: Address) -> str:
        return self._longest_match("address", "address", "interface", address)

    def _gateway(self, address: Address, table: str = "main") -> str:
        return self._longest_match("route", "dst-address", "gateway", address, table)

    def _longest_match(
        self, menu: str, prefix_key: str, key: str, address: Address, table: str = "main"
    ) -> str:
        """Return a property of the item whose prefix is the longest that contains an address."""
        by_length: dict[int, str] = {}
        for row in self._export.of(f"{self._menu} {menu}"):
            prefix = row.get(prefix_key) or ("0.0.0.0/0" if self._version == 4 else "::/0")
            if self._version == 6 and menu == "address" and "/" not in prefix:
                prefix += "/64"  # An export omits the default length.
            with suppress(ValueError):
                network = ip_network(prefix, strict=False)
                if address in network and (row.get("routing-table", "routing-mark") or "main") == table:
                    by_length.setdefault(network.prefixlen, row.get(key))
        return by_length[max(by_length)] if by_length else ""


def _filtered_packets(request: Packet, routed: Packet, reply: Packet) -> list[tuple[str, Packet]]:
    """Return the packets of a connection, each with a table that must pass it."""
    later = replace(routed, state=ConntrackState.ESTABLISHED)
    return [("raw", request), ("raw", reply), ("filter", routed), ("filter", reply), ("filter", later)]


def _matching_rules(ruleset: Ruleset | None, packet: Packet, path: tuple[str, str]) -> FirewallTables:
    """Return the rules that may match a packet between two interfaces, with only their undecided matches."""
    if not ruleset:
        return {("ip", "filter"): {}}
    state = PacketState(Direction.IN, packet, ())
    for field, name in zip(_INTERFACES.values(), path, strict=True):
        state.values[field] = name
        if not name:
            state.uncertain |= {field}
    reduced: dict[str, Chain] = {}
    for hook in ("prerouting", "forward"):
        for base, chains in ruleset.base_chains(packet.version, hook):
            state.enter(base)
            for name, chain in chains.items():
                if not chain.hook or chain.hook == hook:
                    reduced[name] = replace(chain, rules=list(_undecided_parts(chain, state)))
    return {("ip", "filter"): reduced}


def _undecided_parts(chain: Chain, state: PacketState) -> Iterator[FirewallRule]:
    for rule in chain.rules:
        if state.matches_all(rule.conditions) is not False:
            undecided = tuple(each for each in rule.conditions if state.matches_all([each]) is None)
            yield replace(rule, conditions=undecided)


def _tests_source(condition: Condition) -> bool:
    return isinstance(condition, RangeCondition) and condition.field is Field.SOURCE
