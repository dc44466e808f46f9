"""Send a packet through the firewall tables of a host.

A packet traverses the base chains of each hook in priority order. Every chain must accept it, and a drop is
final (nft(8), "Chains").
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import assert_never

from .conditions import Field, MatchKind, UnknownMatch, simple_conditions
from .packet import INTERFACE, Direction, OwnAddress, Packet
from .packet_state import FlowContext, IpSet, PacketState
from .rules import (
    HOOKS,
    IP_FAMILIES,
    IP_HOOKS,
    LOCAL_HOOKS,
    MAX_RULES,
    SIMULATED_PROTOCOLS,
    Chain,
    FirewallRule,
    FirewallVerdict,
    RuleAction,
    Tables,
    TooManyRulesError,
    UnmodelledEffect,
    inert_chains,
    modified_fields,
    reachable_rules,
)

_SEE_FRAGMENTS = {4: frozenset({"prerouting"}), 6: frozenset({"prerouting", "input"})}
"""The netfilter hooks that see individual IP fragments, by IP version.

These hooks see whole packets if conntrack has reassembled the fragments first (at priority -400).
"""
_CONTROL_ADDRESSES = ("01:80:c2:", "01:00:0c:")
"""The destinations of STP, LACP, LLDP and Cisco's protocols, to which no IP packet is sent."""
_ETHER_TYPES = frozenset({"ip", "ip6", "arp"})
_BELOW_LIMITS = FlowContext(is_worst_case=False)


@dataclass(slots=True, kw_only=True)
class ChainResult:
    """The effect of one base chain on a packet.

    ``accept`` and ``drop`` are the first rules that may accept and drop the packet, and may stand for the
    policy. ``limit`` is the last rate limit or random match. ``translation`` is the rule that certainly
    translates the packet's addresses. ``unsupported`` is the last rule that may act on the packet, and whose
    match or action cannot be evaluated exactly.
    """

    family: str
    table: str
    chain: Chain
    accept: FirewallRule | None = None
    drop: FirewallRule | None = None
    is_policy: bool = False
    limit: FirewallRule | None = None
    translation: FirewallRule | None = None
    unsupported: FirewallRule | None = None

    @property
    def passes(self) -> bool | None:
        """Whether the packet passes the chain, or None if that is undetermined."""
        return None if self.accept and self.drop else self.drop is None


class Ruleset:
    """The firewall tables of one host, after all of the host's rules have been loaded.

    ``others`` holds tables that apply in addition even if they have the same name, as legacy tables do.
    """

    def __init__(self, tables: Tables, *others: Tables) -> None:
        named = [table for some in (tables, *others) for table in some.items()]
        self._bases: dict[tuple[int, str], tuple[tuple[Chain, dict[str, Chain]], ...]] = {}
        self._tables = [chains for _, chains in named]
        self._table_keys = {id(chains): key for key, chains in named}
        self._uses_conntrack = {
            version: any(_uses_conntrack(some, families) for some in (tables, *others))
            for version, families in IP_FAMILIES.items()
        }
        for version, families in IP_FAMILIES.items():
            for hook in IP_HOOKS:
                found = [
                    (chain, chains)
                    for (family, _), chains in named
                    if family in families
                    for chain in chains.values()
                    if chain.hook == hook and not chain.is_dormant
                ]
                found.sort(key=lambda base: (base[0].priority, -base[0].born))
                self._bases[version, hook] = tuple(found)

    def bridge_rules(self) -> Ruleset | None:
        """Return the tables of the bridge family as a ruleset for IP packets, or None if there are none."""
        tables: Tables = {}
        for chains in self._tables:
            family, name = self._table_keys[id(chains)]
            if family == "bridge":
                for ether_type in ("ip", "ip6"):
                    tables[ether_type, name] = _for_ether_type(chains, ether_type)
        return Ruleset(tables) if tables else None

    @property
    def has_rate_limit(self) -> bool:
        """Whether any rule that does more than log or count depends on the rate of packets."""
        return MatchKind.RATE in self._tested_properties

    @property
    def tests_length(self) -> bool:
        """Whether any such rule depends on the length of a packet."""
        return Field.LENGTH in self._tested_properties

    @property
    def may_drop_partly(self) -> bool:
        """Whether the rules may drop some packets of a flow, and accept others."""
        return self.has_rate_limit or self.tests_length or MatchKind.RANDOM in self._tested_properties

    @cached_property
    def _tested_properties(self) -> set[Field | MatchKind]:
        tested: set[Field | MatchKind] = set()
        for chains in self._tables:
            for chain in chains.values():
                for rule in chain.rules:
                    if rule.action is not RuleAction.NOTHING:
                        tested.update(match.kind for match in rule.unknown_matches)
                        tested.update(condition.field for condition in simple_conditions(rule.conditions))
        return tested

    def evaluate(
        self,
        direction: Direction,
        packet: Packet,
        own: Sequence[OwnAddress] = (),
        sets: Mapping[str, IpSet] | None = None,
    ) -> FirewallVerdict:
        """Return the verdict for a packet on a host that has the addresses ``own`` and the IP ``sets``.

        The traffic is assumed to stay below all rate limits. Raises TooManyRulesError.
        """
        by, doubt = "", None
        context = replace(_BELOW_LIMITS, sets=sets) if sets else _BELOW_LIMITS
        for result in self.local_results(direction, packet, own, context):
            if result.accept is not None:
                by = result.accept.text or by
                doubt = doubt or result.drop
            elif result.drop is not None:
                return FirewallVerdict(passes=False, by=result.drop.text, rule=result.drop)
        return FirewallVerdict(passes=True, by=by, is_certain=doubt is None, rule=doubt)

    def local_results(
        self, direction: Direction, packet: Packet, own: Sequence[OwnAddress], context: FlowContext
    ) -> Iterator[ChainResult]:
        """Yield the result of each base chain for a packet that the host itself receives or sends.

        A hook that precedes reassembly has a result for each fragment. Raises TooManyRulesError.
        """
        whole, walk = PacketState(direction, packet, own), PacketWalk(context)
        pieces = tuple(whole.fragment(number) for number in range(len(packet.fragments)))
        for hook in HOOKS[direction]:
            in_pieces = pieces and self.sees_fragments(packet.version, hook)
            for passage in pieces if in_pieces else (whole,):
                for chain, chains in self._bases[packet.version, hook]:
                    yield walk.pass_base(passage, chain, chains, self._table_keys[id(chains)])
            if in_pieces:
                whole.reassemble(pieces[0])

    def sees_fragments(self, version: int, hook: str) -> bool:
        """Return whether a hook precedes the reassembly of a host's own packets."""
        return hook in _SEE_FRAGMENTS[version] and not self._uses_conntrack[version]

    def base_chains(self, version: int, hook: str) -> tuple[tuple[Chain, dict[str, Chain]], ...]:
        """Return the base chains of a netfilter hook in evaluation order.

        Each base chain is paired with all chains of its table.
        """
        return self._bases[version, hook]

    def uses_conntrack(self, version: int) -> bool:
        """Return whether a rule makes the kernel track connections, and therefore reassemble fragments."""
        return self._uses_conntrack[version]

    def table_of(self, chains: dict[str, Chain]) -> tuple[str, str]:
        """Return the family and name of a table whose chains ``base_chains`` returned."""
        return self._table_keys[id(chains)]

    def reachable(
        self,
        more_protocols: tuple[int, ...] = (),
        *,
        interface: str = INTERFACE,
        hooks: Sequence[str] = LOCAL_HOOKS,
        versions: Collection[int] = (4, 6),
    ) -> Iterator[FirewallRule]:
        """Yield each firewall rule that packets to or from a simulated host can reach.

        The rules are yielded in order, without duplicates. ``more_protocols`` lists the IP protocols that
        the scenario sends in addition to the usual ones, and ``versions`` lists its IP versions. Chains that
        only log, and the jumps to them, are omitted.
        """
        seen: set[int] = set()
        protocols = (*SIMULATED_PROTOCOLS, *more_protocols)

        def applies(rule: FirewallRule) -> bool:
            return rule.can_affect(protocols, interface) and rule.can_match(Field.VERSION, versions)

        for (version, hook), bases in self._bases.items():
            if hook not in hooks or version not in versions:
                continue
            for chain, chains in bases:
                inert = inert_chains(chains)
                seen.update(id(chains[name]) for name in inert)
                for rule in reachable_rules(chain, chains, seen, applies):
                    if rule.action is not RuleAction.JUMP or rule.target not in inert:
                        yield rule


class PacketWalk:
    """Sends one packet through chains. An unknown match is evaluated as both true and false."""

    _state: PacketState
    _result: ChainResult

    def __init__(self, context: FlowContext) -> None:
        self._context = context
        self._left = MAX_RULES

    def pass_base(
        self, state: PacketState, chain: Chain, chains: dict[str, Chain], table: tuple[str, str]
    ) -> ChainResult:
        """Evaluate a base chain, and update the packet's state. Raises TooManyRulesError."""
        self._state = state
        self._result = result = ChainResult(family=table[0], table=table[1], chain=chain)
        state.enter(chain)
        if self._walk(chain, chains, sure=True):
            if chain.accepts:
                result.accept = result.accept or chain.policy
            elif result.drop is None:
                result.drop, result.is_policy = chain.policy, True
        return result

    def _walk(self, chain: Chain, chains: dict[str, Chain], *, sure: bool) -> bool:
        """Evaluate a chain, and return whether the packet may return to the calling chain.

        ``sure`` is true if the packet definitely reaches the chain. In that case, the changes that the
        chain's rules make to the packet definitely apply.
        """
        self._left -= len(chain.rules)
        if self._left < 0:
            raise TooManyRulesError
        returns = False
        for rule in chain.rules:
            met = self._state.matches_all(rule.conditions)
            # The members of a dynamic set can change, so such a rule may match later.
            is_inexact = rule.changing or (met is not False and (rule.unknown_matches or rule.unknown_action))
            if is_inexact and rule.action is not RuleAction.NOTHING:
                self._result.unsupported = rule
            if met is not False and rule.unknown_matches:
                met = self._unknown_matches(rule, met=met)
            if met is False:
                continue
            goes_on, may_return = self._act(rule, chains, sure=sure and met is True and not returns)
            returns |= may_return
            if met and not goes_on:
                return returns
        return True

    def _act(self, rule: FirewallRule, chains: dict[str, Chain], *, sure: bool) -> tuple[bool, bool]:
        """Apply a rule's action. Return whether the packet may reach the next rule, and may return."""
        result, goes_on, may_return = self._result, True, False
        match rule.action:
            case RuleAction.ACCEPT:
                result.accept, goes_on = result.accept or rule, False
            case RuleAction.DROP:
                result.drop, goes_on = result.drop or rule, False
            case RuleAction.RETURN:
                goes_on, may_return = False, True
            case RuleAction.JUMP:
                goes_on = self._walk(chains[rule.target], chains, sure=sure)
            case RuleAction.GOTO:
                goes_on, may_return = False, self._walk(chains[rule.target], chains, sure=sure)
            case RuleAction.SET_MARK if sure:
                self._state.set_mark(*rule.mark)
            case RuleAction.NO_TRACKING if sure:
                self._state.disable_tracking()
            case RuleAction.SET_MARK | RuleAction.NO_TRACKING | RuleAction.UNKNOWN:
                self._state.uncertain |= modified_fields(rule)
                if rule.effect is UnmodelledEffect.TRANSLATES:
                    result.accept, goes_on = result.accept or rule, False
                    result.translation = rule if sure and self._state.tracked else None
                elif rule.effect is UnmodelledEffect.DECIDES:
                    result.accept, result.drop, may_return = result.accept or rule, result.drop or rule, True
            case RuleAction.NOTHING:
                pass
            case _:
                assert_never(rule.action)
        return goes_on, may_return

    def _unknown_matches(self, rule: FirewallRule, *, met: bool | None) -> bool | None:
        """Combine the result of a rule's conditions with the results of its unknown matches."""
        results, is_worst_case = [met], self._context.is_worst_case
        for match in rule.unknown_matches:
            if match.kind not in (MatchKind.RATE, MatchKind.RANDOM):
                results.append(self._context.result(match, self._state))
            elif is_worst_case is None or rule.action is RuleAction.NOTHING:
                results.append(None if match.assumed else match.assumed)
            else:
                self._result.limit = rule
                is_favourable = rule.action in (RuleAction.ACCEPT, RuleAction.RETURN)
                in_best_case = match.assumed if match.kind is MatchKind.RATE else is_favourable
                results.append(in_best_case is not is_worst_case)
        return False if False in results else None if None in results else True


def _for_ether_type(chains: Mapping[str, Chain], ether_type: str) -> dict[str, Chain]:
    """Return the chains of a bridge table with the results of its Ethernet matches for one IP version."""
    settled = {}
    for name, chain in chains.items():
        rules = []
        for rule in chain.rules:
            matches = (_settle_match(match, rule, ether_type) for match in rule.unknown_matches)
            rules.append(replace(rule, unknown_matches=tuple(matches)))
        settled[name] = replace(chain, rules=rules)
    return settled


def _settle_match(match: UnknownMatch, rule: FirewallRule, ether_type: str) -> UnknownMatch:
    if match.tokens == ("ether", "daddr") and match.values:
        is_control = all(value.startswith(_CONTROL_ADDRESSES) for value in match.values)
        return replace(match, usual=False) if is_control else match
    if match.tokens != ("ether", "type") or not match.values or not _ETHER_TYPES.issuperset(match.values):
        return match
    matches_arp = ("arp" in match.values) is not match.negated
    if matches_arp and ether_type == "ip" and rule.action is RuleAction.DROP:
        return match  # IPv4 depends on ARP, which is not traced.
    return replace(match, usual=ether_type in match.values)


def _uses_conntrack(tables: Tables, families: frozenset[str]) -> bool:
    """Return whether any rule in the given nftables families causes the kernel to load connection
    tracking.
    """
    for (family, _), chains in tables.items():
        if family not in families:
            continue
        for chain in chains.values():
            simple = simple_conditions(condition for rule in chain.rules for condition in rule.conditions)
            if chain.translates or any(condition.field is Field.STATE for condition in simple):
                return True
    return False
