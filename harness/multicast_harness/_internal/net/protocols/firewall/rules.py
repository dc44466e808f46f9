"""Tables, chains and rules as the kernel stores them, and their evaluation.

iptables, ip6tables and nft share one representation, because Debian's iptables also writes to nftables. A
packet traverses the base chains of each hook in priority order. Every chain must accept it, and a drop is
final (nft(8), "Chains"). The iptables priorities come from linux/netfilter_ipv4.h.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from functools import cached_property, lru_cache
from ipaddress import ip_address
from typing import assert_never

from .conditions import AnyOf, Condition, Field, MatchKind, UnknownMatch, simple_conditions
from .packet import ICMP, ICMPV6, IGMP, INTERFACE, UDP, Direction, OwnAddress, Packet
from .packet_state import FlowContext, IpSet, PacketState

CONNTRACK_PRIORITY = -200
"""The hook priority of connection tracking (NF_IP_PRI_CONNTRACK)."""
_FIRST_HOOKS = ("prerouting", "output")
MAX_RULES = 200_000
"""Maximum number of rules evaluated per packet. Repeated jumps between chains can take exponential time."""
HOOKS = {Direction.IN: ("prerouting", "input"), Direction.OUT: ("output", "postrouting")}
LOCAL_HOOKS = (*HOOKS[Direction.IN], *HOOKS[Direction.OUT])
IP_HOOKS = (*LOCAL_HOOKS, "forward")
IP_FAMILIES = {4: frozenset({"ip", "inet"}), 6: frozenset({"ip6", "inet"})}
_SEE_FRAGMENTS = {4: frozenset({"prerouting"}), 6: frozenset({"prerouting", "input"})}
"""The netfilter hooks that see individual IP fragments, by IP version.

These hooks see whole packets if conntrack has reassembled the fragments first (at priority -400).
"""
_SIMULATED_PROTOCOLS = (ICMP, IGMP, UDP, ICMPV6)
_CONTROL_ADDRESSES = ("01:80:c2:", "01:00:0c:")
"""The destinations of STP, LACP, LLDP and Cisco's protocols, to which no IP packet is sent."""
_ETHER_TYPES = frozenset({"ip", "ip6", "arp"})
_BELOW_LIMITS = FlowContext(is_worst_case=False)


class UnsupportedRuleError(Exception):
    """Raised when a firewall command cannot be evaluated.

    The message is a phrase such as ``cannot evaluate "-m u32" in ...``.
    """


class TooManyRulesError(Exception):
    """Raised when evaluating a packet exceeds the rule limit because chains jump to each other too often."""


class Action(Enum):
    """The action that a rule applies to a matching packet."""

    ACCEPT = "accept"
    DROP = "drop"
    RETURN = "return"
    JUMP = "jump"
    GOTO = "goto"
    NOTHING = "nothing"
    """The rule only counts or logs, and evaluation continues with the next rule."""
    NO_TRACKING = "no tracking"
    SET_MARK = "set mark"
    UNKNOWN = "unknown"


_MODIFIED = {Action.SET_MARK: frozenset({Field.MARK}), Action.NO_TRACKING: frozenset({Field.STATE})}


class Effect(Enum):
    """The possible effect of a target or statement that is not modelled."""

    MODIFIES = auto()
    """It changes the packet or its metadata, and evaluation continues."""
    RECORDS = auto()
    """It stores state that the rules for later packets can test, and evaluation continues."""
    TRANSLATES = auto()
    """It rewrites addresses or ports, and accepts the packet."""
    DECIDES = auto()
    """It may issue any verdict."""


@dataclass(frozen=True, slots=True, kw_only=True)
class UnknownAction:
    """A target or statement that is not modelled. Messages call it ``name``.

    ``fields`` lists the modelled fields that it may change. ``source`` is the new source address of a
    translation, if the rule specifies a single address.
    """

    name: str
    tokens: tuple[str, ...]
    effect: Effect
    fields: frozenset[Field] = frozenset()
    source: str = ""

    def replaces_source(self, address: str) -> bool:
        """Return whether the action certainly gives a packet from an address another source."""
        try:
            ends = [ip_address(end) for end in self.source.split("-")]
            own = ip_address(address)
        except ValueError:  # The rule specifies neither an address nor a range.
            return False
        return own.version == ends[0].version and not int(ends[0]) <= int(own) <= int(ends[-1])


def without_ports(target: str) -> str:
    """Return the address or the range in the target of a NAT rule, such as ``[fd00::1]:5405``."""
    if target.startswith("["):
        return target.rpartition("]")[0].replace("[", "").replace("]", "")
    is_ipv6 = target.count(":") > 1
    return target if is_ipv6 else target.partition(":")[0]


@dataclass(frozen=True, slots=True, kw_only=True)
class FirewallRule:
    """A firewall rule. Its original ``text`` serves only for quoting.

    ``target`` is the chain to jump to, ``mark`` is the value and mask for SET_MARK, and ``unknown_action``
    describes the action UNKNOWN. ``comment`` and ``remarks``, which holds the options for logging and for
    rejection messages, have no effect on whether packets pass. ``line`` is the number of the rule's first
    line in the text that was parsed, if it is known.
    """

    text: str
    conditions: tuple[Condition, ...] = ()
    unknown_matches: tuple[UnknownMatch, ...] = ()
    changing: tuple[tuple[Condition, str], ...] = ()
    """The conditions that test a set whose members change at run time, each with the set's declaration."""
    action: Action = Action.NOTHING
    target: str = ""
    mark: tuple[int, int] = (0, 0)
    unknown_action: UnknownAction | None = None
    comment: str = ""
    remarks: tuple[str, ...] = ()
    problem: str = ""
    """The reason why the real tool may reject the rule."""
    line: int = field(default=0, compare=False)

    @property
    def rejects(self) -> bool:
        """Whether the rule answers the packets that it drops with an ICMP error or a TCP reset."""
        return self.action is Action.DROP and not {"REJECT", "reject"}.isdisjoint(self.remarks)

    @property
    def unsupported(self) -> tuple[str, ...]:
        """The names of the matches and of the action that cannot be evaluated."""
        parts = (*self.unknown_matches, self.unknown_action)
        return tuple(dict.fromkeys(part.name for part in parts if part is not None))

    @property
    def effect(self) -> Effect | None:
        """The effect of the rule's unknown action, if it has such an action."""
        return None if self.unknown_action is None else self.unknown_action.effect

    @property
    def matches(self) -> tuple[object, ...]:
        """The fields that determine which packets the rule matches."""
        return self.conditions, self.unknown_matches, self.changing

    @property
    def behaviour(self) -> tuple[object, ...]:
        """The fields that determine the rule's effect on packets."""
        return self.matches, self.action, self.target, self.mark, self.unknown_action

    @property
    def content(self) -> tuple[object, ...]:
        """The fields that are compared when a firewall rule is deleted by repeating its specification."""
        return self.behaviour, self.comment, self.remarks

    @property
    def is_relevant(self) -> bool:
        """Whether the firewall rule can affect any packet in a simulated network.

        The rule must be able to match such a packet, and must do more than count or log.
        """
        return self.can_affect(_SIMULATED_PROTOCOLS)

    def can_affect(self, protocols: tuple[int | str, ...], interface: str = INTERFACE) -> bool:
        """Return whether the firewall rule can affect a packet of one of the IP protocols on an interface."""
        return (
            self.action is not Action.NOTHING
            and self.can_match(Field.PROTOCOL, protocols)
            and self.can_match(Field.IN_INTERFACE, (interface,))
            and self.can_match(Field.OUT_INTERFACE, (interface,))
        )

    def can_match(self, tested: Field, values: Collection[int | str]) -> bool:
        """Return whether the rule's conditions on a packet field allow one of the given values."""
        return all(
            isinstance(condition, AnyOf) or condition.field is not tested or any(map(condition.holds, values))
            for condition in self.conditions
        )


@dataclass(slots=True, kw_only=True)
class Chain:
    """A chain of firewall rules. Only base chains have a ``hook``.

    Among base chains with equal priority, the most recently created chain (highest ``born``) runs first.
    """

    name: str
    hook: str = ""
    priority: int = 0
    born: int = 0
    devices: tuple[str, ...] = ()
    """The interfaces of an ingress or egress hook."""
    is_dormant: bool = False
    translates: bool = False
    """Whether the chain has the type nat."""
    accepts: bool = True
    """Whether the chain's default policy is to accept. ``policy_text`` is the command that set the policy."""
    policy_text: str = ""
    policy_line: int = 0
    rules: list[FirewallRule] = field(default_factory=list)

    @property
    def precedes_conntrack(self) -> bool:
        """Whether this base chain runs before connection tracking, and therefore sees no connection state."""
        return self.hook in _FIRST_HOOKS and self.priority <= CONNTRACK_PRIORITY

    @property
    def policy(self) -> FirewallRule:
        """The default policy, as a rule without conditions."""
        text = self.policy_text or ("" if self.accepts else f"the policy of {self.name}")
        return _policy_rule(text, self.policy_line, accepts=self.accepts)


@lru_cache(maxsize=256)
def _policy_rule(text: str, line: int, *, accepts: bool) -> FirewallRule:
    return FirewallRule(text=text, action=Action.ACCEPT if accepts else Action.DROP, line=line)


Tables = dict[tuple[str, str], dict[str, Chain]]
"""Maps (family, table name) to that table's chains by name."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FirewallVerdict:
    """Whether a packet passes the firewall, and the text of the rule or policy that determined the verdict.

    ``by`` is empty if no rule or policy applied. If the verdict depends on an unknown match, ``is_certain``
    is false and the packet is assumed to pass.
    """

    passes: bool
    by: str = ""
    is_certain: bool = True
    rule: FirewallRule | None = field(default=None, compare=False, repr=False)
    """The rule or policy that drops the packet or may drop it."""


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
                    if rule.action is not Action.NOTHING:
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
        protocols = (*_SIMULATED_PROTOCOLS, *more_protocols)

        def applies(rule: FirewallRule) -> bool:
            return rule.can_affect(protocols, interface) and rule.can_match(Field.VERSION, versions)

        for (version, hook), bases in self._bases.items():
            for chain, chains in bases if hook in hooks and version in versions else ():
                inert = inert_chains(chains)
                seen.update(id(chains[name]) for name in inert)
                for rule in reachable_rules(chain, chains, seen, applies):
                    if rule.action is not Action.JUMP or rule.target not in inert:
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
            if is_inexact and rule.action is not Action.NOTHING:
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
            case Action.ACCEPT:
                result.accept, goes_on = result.accept or rule, False
            case Action.DROP:
                result.drop, goes_on = result.drop or rule, False
            case Action.RETURN:
                goes_on, may_return = False, True
            case Action.JUMP:
                goes_on = self._walk(chains[rule.target], chains, sure=sure)
            case Action.GOTO:
                goes_on, may_return = False, self._walk(chains[rule.target], chains, sure=sure)
            case Action.SET_MARK if sure:
                self._state.set_mark(*rule.mark)
            case Action.NO_TRACKING if sure:
                self._state.disable_tracking()
            case Action.SET_MARK | Action.NO_TRACKING | Action.UNKNOWN:
                self._state.uncertain |= modified_fields(rule)
                if rule.effect is Effect.TRANSLATES:
                    result.accept, goes_on = result.accept or rule, False
                    result.translation = rule if sure and self._state.tracked else None
                elif rule.effect is Effect.DECIDES:
                    result.accept, result.drop, may_return = result.accept or rule, result.drop or rule, True
            case Action.NOTHING:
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
            elif is_worst_case is None or rule.action is Action.NOTHING:
                results.append(None if match.assumed else match.assumed)
            else:
                self._result.limit = rule
                is_favourable = rule.action in (Action.ACCEPT, Action.RETURN)
                in_best_case = match.assumed if match.kind is MatchKind.RATE else is_favourable
                results.append(in_best_case is not is_worst_case)
        return False if False in results else None if None in results else True


def modified_fields(rule: FirewallRule) -> frozenset[Field]:
    """Return the packet fields that a rule may change before the next rule tests them."""
    if rule.unknown_action is not None:
        return rule.unknown_action.fields
    return _MODIFIED.get(rule.action, frozenset())


def loops(tables: Tables) -> Iterator[FirewallRule]:
    """Yield the jump rules that close a loop between chains. iptables and nft reject such loops."""
    for chains in tables.values():
        finished: set[str] = set()
        for start, chain in chains.items():
            path = {} if start in finished else {start: iter(chain.rules)}
            while path:
                rule = next(path[next(reversed(path))], None)
                if rule is None:
                    finished.add(path.popitem()[0])
                elif rule.target in path:
                    yield rule
                elif rule.target in chains and rule.target not in finished:
                    path[rule.target] = iter(chains[rule.target].rules)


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
    if matches_arp and ether_type == "ip" and rule.action is Action.DROP:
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


def inert_chains(chains: dict[str, Chain]) -> set[str]:
    """Return the names of the chains that return every packet unchanged, such as ufw's logging chains."""
    names = set()
    for name, chain in chains.items():
        if not chain.hook and all(map(_is_inert, chain.rules)):
            names.add(name)
    return names


def _is_inert(rule: FirewallRule) -> bool:
    # Any unknown match other than a rate limit may record state, as "recent" does.
    only_limits = all(match.kind is MatchKind.RATE for match in rule.unknown_matches)
    return rule.action in {Action.NOTHING, Action.RETURN} and only_limits


def reachable_rules(
    chain: Chain, chains: dict[str, Chain], seen: set[int], applies: Callable[[FirewallRule], bool]
) -> Iterator[FirewallRule]:
    """Yield the rules that ``applies`` selects in a chain and in the chains to which those rules jump."""
    if id(chain) in seen:
        return
    seen.add(id(chain))
    for rule in chain.rules:
        if applies(rule):
            yield rule
            if rule.action in (Action.JUMP, Action.GOTO) and rule.target in chains:
                yield from reachable_rules(chains[rule.target], chains, seen, applies)
