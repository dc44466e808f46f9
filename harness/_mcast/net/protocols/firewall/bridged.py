"""Reduce a ruleset to flat, stateless rules for the IP packets that a Linux bridge forwards.

With br_netfilter, a bridged packet traverses the prerouting, forward and postrouting hooks, and the bridge
device is both its input and its output interface (Linux net/bridge/br_netfilter_hooks.c). Conditions on
interfaces and connection state are therefore constant, and only conditions on header fields remain.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network

from .conditions import (
    ALL_PORTS,
    AnyOf,
    Condition,
    Field,
    MatchKind,
    NameCondition,
    RangeCondition,
    UnknownMatch,
    exactly,
    simple_conditions,
)
from .outcomes import BRIDGED_HOOKS
from .packet import ICMP, ICMPV6, IGMP, TCP, UDP, ConntrackState, Direction, Packet
from .packet_sets import Packets, PacketSets, TooComplexError
from .packet_state import PacketState
from .rules import Chain, FirewallRule, RuleAction, TooManyRulesError, UnknownAction, UnmodelledEffect
from .ruleset import Ruleset
from .set_matching import Matcher
from .set_walk import SetWalk, Step

_MAX_FLAT_RULES = 20_000
_PIM, _MLD_QUERY = 103, 130
_MESSAGES = (Field.MESSAGE_TYPE, Field.MESSAGE_CODE)
_COMMON = (Field.PROTOCOL, Field.SOURCE, Field.DESTINATION, Field.HOPS)
_UNKNOWN_FIELDS = frozenset({Field.LENGTH, Field.NEXT_HEADER, Field.TCP_FLAGS})
"""The fields that differ between packets, and that a flat rule cannot test."""
_TYPED_ADDRESSES = {
    Field.SOURCE_KIND: Field.SOURCE,
    Field.DESTINATION_KIND: Field.DESTINATION,
    Field.LINK_TYPE: Field.DESTINATION,
}
_SKIPPED = UnknownAction(name="", tokens=(), effect=UnmodelledEffect.MODIFIES)
"""Replaces the action of a rule that cannot be evaluated, so that the walker reports the rule's packets."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FlatRule:
    """A stateless firewall rule that drops or accepts the packets that meet all of its conditions.

    ``text`` is the original rule or chain policy from which the stateless rule was derived.
    """

    conditions: tuple[RangeCondition, ...]
    drops: bool
    text: str


@dataclass(frozen=True, slots=True, kw_only=True)
class BridgePath:
    """A path through a Linux bridge, given by the names of the bridge, the ingress port and the egress port.

    An unknown name is an empty string. ``broadcast`` is the broadcast address of the bridged subnet.
    ``sources`` lists the subnets and addresses from which hosts can send.
    """

    bridge: str
    broadcast: IPv4Address
    ingress: str = ""
    egress: str = ""
    sources: tuple[IPv4Network | IPv6Network, ...] = ()


def bridged_rules(ruleset: Ruleset) -> Iterator[FirewallRule]:
    """Yield every rule in the tables that filter bridged packets."""
    tables = {
        id(chains): chains
        for version in (4, 6)
        for hook in BRIDGED_HOOKS
        for _, chains in ruleset.base_chains(version, hook)
    }
    return (rule for chains in tables.values() for chain in chains.values() for rule in chain.rules)


def distinguishes_fragments(ruleset: Ruleset, version: int) -> bool:
    """Return whether the rules can treat the later fragments of a datagram differently from the first.

    Only the first fragment has ports. Connection tracking reassembles the datagram before any rule sees it.
    """
    if ruleset.uses_conntrack(version):
        return False
    for rule in bridged_rules(ruleset):
        tests_ports = any(part.field in ALL_PORTS for part in simple_conditions(rule.conditions))
        if tests_ports or any(match.tests_fragments for match in rule.unknown_matches):
            return True
    return False


def port_patterns(ruleset: Ruleset) -> tuple[NameCondition, ...]:
    """Return a condition for each bridge port name that a ``physdev`` match mentions."""
    matches = (match for rule in bridged_rules(ruleset) for match in rule.unknown_matches)
    names = (match.subject for match in matches if match.kind is MatchKind.BRIDGE_PORT)
    return tuple(_port_pattern(name) for name in dict.fromkeys(names) if name)


def _port_pattern(name: str) -> NameCondition:
    return NameCondition(field=Field.IN_INTERFACE, names=(name[:-1] + "*" if name.endswith("+") else name,))


class Flattener:
    """Converts netfilter base chains to flat lists of stateless rules, for one pair of bridge ingress and
    egress ports.

    ``skipped`` collects the rules that a packet can reach but that cannot be evaluated. ``guessed`` collects
    the rules that match on a bridge port whose name is unknown.
    """

    def __init__(
        self, path: BridgePath, state: ConntrackState | None = None, *, on_older_kernel: bool = False
    ) -> None:
        self.skipped: dict[str, None] = {}
        self.guessed: dict[str, None] = {}
        self._path = path
        self._state = state
        self._on_older_kernel = on_older_kernel

    def flatten(
        self, version: int, base: Chain, chains: dict[str, Chain], *, later: bool = False
    ) -> tuple[FlatRule, ...]:
        """Convert a netfilter base chain to a flat list of rules in which the first matching rule applies.

        Packets that match no rule are accepted. With ``later``, the result applies to all fragments of a
        datagram except the first. Raises TooManyRulesError.
        """
        messages = (ICMP, IGMP) if version == 4 else (ICMPV6,)
        found: list[FlatRule] = []
        for protocol, protocols, fields in (
            (UDP, exactly(Field.PROTOCOL, TCP, UDP), ALL_PORTS),
            (messages[-1], exactly(Field.PROTOCOL, *messages), _MESSAGES),
            (_PIM, exactly(Field.PROTOCOL, TCP, UDP, *messages, negated=True), ()),
        ):
            sample = self._sample(version, protocol, base)
            if later:
                resolver = _Resolver(self._path, version, sample.fragment(1), set(_COMMON), later=True)
            else:
                resolver = _Resolver(self._path, version, sample, {*_COMMON, *fields})
            resolved = {
                name: replace(chain, rules=list(map(resolver.resolve, chain.rules)))
                for name, chain in chains.items()
            }
            matcher = Matcher(PacketSets(version))
            try:
                start = matcher.exact(protocols)
                assert start is not None
                walk = SetWalk(matcher)
                steps = walk.trace(walk.pass_base(resolved[base.name], resolved), start, overlaps=True)
                found += self._flat_rules(matcher, steps, start, resolver, translates=base.translates)
            except (TooComplexError, RecursionError):
                raise TooManyRulesError from None
        return tuple(found)

    def _flat_rules(
        self,
        matcher: Matcher,
        steps: Iterator[Step],
        start: Packets,
        resolver: _Resolver,
        *,
        translates: bool,
    ) -> list[FlatRule]:
        sets, rules = matcher.sets, []
        version = exactly(Field.VERSION, sets.version)
        for rule, packets, _ in steps:
            if rule.text in resolver.guessed:
                self.guessed[rule.text] = None
            if rule.action in (RuleAction.ACCEPT, RuleAction.DROP):
                for region in sets.regions(packets):
                    ranges = (RangeCondition(field=key, ranges=tuple(own)) for key, own in region.items())
                    drops = rule.action is RuleAction.DROP
                    rules.append(FlatRule(conditions=(version, *ranges), drops=drops, text=rule.text))
                    if len(rules) > _MAX_FLAT_RULES:
                        raise TooManyRulesError
                if packets == start:
                    break  # later rules are unreachable
            elif rule.unknown_action is _SKIPPED and rule.text not in resolver.never:
                # Scenarios send no TCP, and Docker translates only the subnets of its own bridges.
                is_tcp = not sets.difference(packets, matcher.where(Field.PROTOCOL, TCP))
                if not is_tcp and (not translates or self._covers_host(sets, packets)):
                    self.skipped[rule.text] = None
        while rules and not rules[-1].drops:
            rules.pop()
        return rules

    def _covers_host(self, sets: PacketSets, packets: Packets) -> bool:
        """Return whether a host of the network can be the source of some of the packets."""
        sources = [(int(net[0]), int(net[-1])) for net in self._path.sources if net.version == sets.version]
        for region in sets.regions(packets):
            if Field.SOURCE not in region:
                return True
            for first, last in region[Field.SOURCE]:
                if any(first <= highest and lowest <= last for lowest, highest in sources):
                    return True
        return False

    def _sample(self, version: int, protocol: int, base: Chain) -> PacketState:
        """Return a sample packet for evaluating firewall conditions that are the same for all bridged
        packets.

        Such conditions test the interfaces or the connection state.
        """
        address = IPv4Address(1) if version == 4 else IPv6Address(1)
        packet = Packet(
            protocol=protocol,
            source=address,
            destination=address,
            message_type=_MLD_QUERY if protocol == ICMPV6 else None,
            state=self._state if protocol == UDP else None,
            fragments=(0, 0),  # flat rules cannot test the sizes
            on_older_kernel=self._on_older_kernel,
        )
        sample = PacketState(Direction.IN, packet, ())
        sample.values[Field.IN_INTERFACE] = "" if base.hook == "postrouting" else self._path.bridge
        sample.values[Field.OUT_INTERFACE] = "" if base.hook == "prerouting" else self._path.bridge
        sample.enter(base)
        return sample


@dataclass(slots=True)
class _Resolver:
    """Reduces rules to conditions on the ``variable`` fields. All other fields have the ``sample``'s values.

    ``guessed`` holds the texts of the rules that name a bridge port although the port's name is unknown.
    ``never`` holds those of the rules whose unknown matches are false. With ``later``, the sample is a
    fragment other than the first.
    """

    path: BridgePath
    version: int
    sample: PacketState
    variable: set[Field]
    later: bool = False
    guessed: set[str] = field(default_factory=set)
    never: set[str] = field(default_factory=set)

    def resolve(self, rule: FirewallRule) -> FirewallRule:
        """Return an equivalent rule without unknown parts, or else a rule that only reports its packets."""
        known = [condition for condition in rule.conditions if self._is_known(condition)]
        results = [self._result(match, rule) for match in rule.unknown_matches]
        plain = replace(rule, conditions=tuple(map(self._reduce, known)), unknown_matches=(), changing=())
        if rule.action is RuleAction.NOTHING:
            return replace(plain, unknown_action=None)
        if False in results:
            self.never.add(rule.text)
        modifies = rule.action in (RuleAction.UNKNOWN, RuleAction.SET_MARK, RuleAction.NO_TRACKING)
        if modifies or len(known) < len(rule.conditions) or not all(results):
            return replace(plain, action=RuleAction.UNKNOWN, unknown_action=_SKIPPED)
        return plain

    def _result(self, match: UnknownMatch, rule: FirewallRule) -> bool | None:
        if self.later and match.tests_fragments and match.assumed is not None:
            return not match.assumed
        if match.kind is not MatchKind.BRIDGE_PORT:
            return None if match.kind is MatchKind.RATE and match.assumed else match.assumed
        port = self.path.ingress if match.field is Field.IN_INTERFACE else self.path.egress
        if match.subject and not port:
            self.guessed.add(rule.text)
        return (not match.subject or _port_pattern(match.subject).holds(port)) is not match.negated

    def _is_known(self, condition: Condition) -> bool:
        for part in simple_conditions([condition]):
            is_masked = isinstance(part, RangeCondition) and part.bits != -1
            if part.field in _UNKNOWN_FIELDS or (is_masked and part.field in self.variable):
                return False
        return True

    def _reduce(self, condition: Condition) -> Condition:
        if not isinstance(condition, AnyOf):
            return self._reduce_part(condition)
        options = tuple(tuple(map(self._reduce_part, option)) for option in condition.options)
        return AnyOf(options=options, negated=condition.negated)

    def _reduce_part(self, condition: RangeCondition | NameCondition) -> RangeCondition | NameCondition:
        if condition.field in self.variable:
            return condition
        if condition.field not in _TYPED_ADDRESSES:
            return exactly(Field.VERSION, self.version, negated=not self.sample.matches(condition))
        if self.version == 4:
            broadcast = int(self.path.broadcast)
            types = {"broadcast": [(0, 0xFFFFFF), (broadcast, broadcast), (0xFFFFFFFF, 0xFFFFFFFF)]}
            types["multicast"] = [(0xE0000000, 0xEFFFFFFF)]
        else:
            types = {"unspec": [(0, 0)], "multicast": [(0xFF << 120, (1 << 128) - 1)]}
        # All other addresses are unicast, so a condition that they meet lists the exceptions.
        negated = condition.holds("host" if condition.field is Field.LINK_TYPE else "unicast")
        ranges = (span for name, spans in types.items() if condition.holds(name) != negated for span in spans)
        return RangeCondition(field=_TYPED_ADDRESSES[condition.field], ranges=tuple(ranges), negated=negated)
