"""Evaluate packets against a firewall ruleset that may contain unsupported rules.

A packet either passes, is dropped, or has an undetermined outcome. An unsupported match is evaluated as both
true and false, and the outcome is undetermined only if the two results differ. This module is used for
rulesets pasted by the user. Labs and the model instead use ``HostFirewall``, which rejects rules that it
cannot evaluate.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from ipaddress import ip_network

from multicast_harness._internal.net.protocols.firewall.conditions import (
    AnyOf,
    Condition,
    Field,
    NameCondition,
    RangeCondition,
)
from multicast_harness._internal.net.protocols.firewall.packet import (
    ICMPV6,
    IGMP,
    UDP,
    Direction,
    OwnAddress,
    Packet,
    State,
)
from multicast_harness._internal.net.protocols.firewall.rules import (
    HOOKS,
    Action,
    Chain,
    FirewallRule,
    PacketState,
    Ruleset,
)
from multicast_harness._internal.net.wire.membership import Address

ANYTHING = "anything"
"""A marker in a firewall rule's ``unsupported`` list. It means that the rule could have any effect."""
MAX_RULES = 200_000
"""Maximum number of rules evaluated per packet. Repeated jumps between chains can take exponential time."""
_PROTOCOLS = (IGMP, UDP, ICMPV6)
BRIDGED_HOOKS = ("prerouting", "forward", "postrouting")
_SET = re.compile(r"(! )?--match-set (\S+) (\S+)")
_TCP_FLAGS = re.compile(r"(! )?(?:--tcp-flags (\S+) (\S+)|--syn\b)")
_ALL_FLAGS = "FIN,SYN,RST,PSH,ACK,URG"
_RATE_MATCHES = ("-m limit", "-m hashlimit", "limit")
_RANDOM_MATCHES = ("-m statistic", "numgen", "meta random")
_SOURCE_NAT = ("-j SNAT", "-j MASQUERADE", "snat", "masquerade")
_ABOVE = re.compile(r"-above |\brate over ")
_MAY_TERMINATE = (
    *("-j NFQUEUE", "-j QUEUE", "-j CLUSTERIP", "-j SYNPROXY", "-j TPROXY"),
    *("queue", "synproxy", "tproxy", "vmap", "xt", ANYTHING),
)
"""The unsupported firewall targets and statements that may issue a verdict.

All other unsupported targets and statements are treated as non-terminal.
"""
_MARKS = ("-j CONNMARK", "-j MARK", "mark set", "meta mark")
_ASSUMED = (
    (re.compile(r"^-m rpfilter"), re.compile(r"--invert"), False),
    (re.compile(r"^-m rpfilter"), re.compile(r""), True),
    (re.compile(r"^fib saddr .* oif"), re.compile(r"\bmissing\b"), False),
    (re.compile(r"^fib saddr .* oif"), re.compile(r"\bexists\b"), True),
    (re.compile(r"^-m physdev"), re.compile(r"(?<!! )--physdev-is-bridged"), False),
    (re.compile(r"^-m policy"), re.compile(r"(?<!! )--pol ipsec"), False),
    (re.compile(r"^-m policy"), re.compile(r"(?<!! )--pol none"), True),
    (re.compile(r"^-m (?:connlimit|hashlimit)"), re.compile(r"-above "), False),
    (
        re.compile(r"^-m set"),
        re.compile(r"(?<!! )--match-set \S*(?i:black|block|ban|deny|drop|f2b)"),
        False,
    ),
    (re.compile(r"^-f$"), re.compile(r""), False),
)
"""The results assumed for unsupported firewall matches when a packet comes from a host on the same network.

Such packets pass the reverse path check, are not tunnelled, bridged or fragmented, stay below rate limits,
and come from an address that the host has not banned.
"""


class TooManyRulesError(Exception):
    """Raised when evaluating a packet exceeds the rule limit because chains jump to each other too often."""


class IpSet:
    """An IP set. Its entries are in ``ipset save`` format and are parsed on first use."""

    def __init__(self, entries: Sequence[str]) -> None:
        self._entries = entries

    @cached_property
    def _networks(self) -> dict[tuple[int, int, int], bool] | None:
        found: dict[tuple[int, int, int], bool] = {}
        for entry in self._entries:
            try:
                network = ip_network(entry.partition(" ")[0], strict=False)
            except ValueError:
                return None
            host_bits = network.max_prefixlen - network.prefixlen
            found[network.version, host_bits, int(network.network_address) >> host_bits] = (
                "nomatch" not in entry
            )
        return found

    def contains(self, address: Address) -> bool | None:
        """Return whether the set contains an address, or None if the set does not store addresses.

        The most specific entry takes precedence, and may be an exception (``nomatch``).
        """
        if (networks := self._networks) is None:
            return None
        keys = ((address.version, bits, int(address) >> bits) for bits in range(address.max_prefixlen + 1))
        return next((networks[key] for key in keys if key in networks), False)


@dataclass(frozen=True, slots=True, kw_only=True)
class FlowContext:
    """The host addresses, IP sets and options that are needed to evaluate firewall rules for a packet.

    ``sets`` maps the name of each IP set to its contents. If ``is_bridged`` is true, the packet's interface
    is a bridge that forwards the packet. ``is_worst_case`` specifies whether every rate limit is exceeded and
    every random match has the unfavourable result. If it is None, both results are possible. ``routed_to`` is
    the outgoing interface of a packet that the host routes.
    """

    own: tuple[OwnAddress, ...] = ()
    sets: Mapping[str, IpSet] = field(default_factory=dict)
    is_bridged: bool = False
    is_worst_case: bool | None = None
    routed_to: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class ChainResult:
    """The effect of one base chain on a packet. ``passes`` is None if the effect is undetermined.

    ``drop`` is the rule that drops the packet or may drop it, and ``limit`` is the last rate limit or random
    match. ``translation`` is the rule that rewrites the source address.
    """

    family: str
    table: str
    chain: Chain
    passes: bool | None
    drop: FirewallRule | None
    is_policy: bool
    limit: FirewallRule | None
    translation: FirewallRule | None


@dataclass(frozen=True, slots=True, kw_only=True)
class PacketOutcome:
    """The result of evaluating a packet against a ruleset that may contain unsupported rules.

    ``passes`` is None if the result is undetermined. ``by`` is the rule that drops the packet.
    """

    passes: bool | None
    by: str = ""


def outcome(ruleset: Ruleset, packet: Packet, direction: Direction = Direction.IN) -> PacketOutcome:
    """Evaluate an incoming or outgoing packet against a firewall ruleset. Raises TooManyRulesError."""
    results = chain_results(ruleset, packet, direction, FlowContext())
    for result in sorted(results, key=lambda result: result.passes is None):
        if result.drop is not None:
            return PacketOutcome(passes=result.passes, by=result.drop.text)
    return PacketOutcome(passes=True)


def chain_results(
    ruleset: Ruleset, packet: Packet, direction: Direction, context: FlowContext
) -> list[ChainResult]:
    """Evaluate a packet in each base chain of its path, as if the earlier chains had accepted it.

    Raises TooManyRulesError.
    """
    walk = _Walk(packet, direction, context)
    return [
        walk.pass_base(chain, chains, *ruleset.table_of(chains))
        for hook in (BRIDGED_HOOKS if context.is_bridged or context.routed_to else HOOKS[direction])
        for chain, chains in ruleset.base_chains(packet.version, hook)
    ]


class _Walk:
    """Evaluates a firewall ruleset for one packet, following all of the packet's possible paths at once."""

    def __init__(self, packet: Packet, direction: Direction, context: FlowContext) -> None:
        self._packet = packet
        self._context = context
        self._passage = PacketState(direction, packet, context.own)
        self._uncertain_fields: set[Field] = set()
        """The packet fields whose values are uncertain because a rule may have modified them."""
        self._left = MAX_RULES
        self._accepts = False
        self._drop: FirewallRule | None = None
        self._limit: FirewallRule | None = None
        self._translation: FirewallRule | None = None

    def pass_base(self, chain: Chain, chains: dict[str, Chain], family: str, table: str) -> ChainResult:
        """Evaluate a base chain. For a bridged packet, the bridge is the input and the output interface."""
        if self._context.is_bridged or self._context.routed_to:
            incoming = self._packet.interface
            outgoing = self._context.routed_to or incoming
            self._passage.values[Field.IN_INTERFACE] = "" if chain.hook == "postrouting" else incoming
            self._passage.values[Field.OUT_INTERFACE] = "" if chain.hook == "prerouting" else outgoing
        self._passage.enter(chain)
        self._accepts, self._drop, self._limit, self._translation = False, None, None, None
        reaches_policy = self._walk(chain, chains, sure=True)
        self._accepts |= reaches_policy and chain.accepts
        is_policy = reaches_policy and not chain.accepts and self._drop is None
        if is_policy:
            text = chain.policy_text or f"the policy of {chain.name}"
            self._drop = FirewallRule(text=text, action=Action.DROP, line=chain.policy_line)
        return ChainResult(
            family=family,
            table=table,
            chain=chain,
            passes=None if self._accepts and self._drop else self._accepts,
            drop=self._drop,
            is_policy=is_policy,
            limit=self._limit,
            translation=self._translation,
        )

    def _walk(self, chain: Chain, chains: dict[str, Chain], *, sure: bool) -> bool:
        """Evaluate a firewall chain, and return whether evaluation might return to the calling chain without
        a verdict.

        ``sure`` is true if the packet definitely reaches the chain. In that case, the changes that the
        chain's rules make to the packet definitely apply.
        """
        returns = False
        for rule in chain.rules:
            self._left -= 1
            if self._left < 0:
                raise TooManyRulesError
            met = self._matches(rule)
            if met is False:
                continue
            goes_on, may_return = self._act(rule, chains, sure=sure and met is True and not returns)
            returns |= may_return
            if met and not goes_on:
                return returns
        return True

    def _act(self, rule: FirewallRule, chains: dict[str, Chain], *, sure: bool) -> tuple[bool, bool]:
        """Apply a firewall rule's action.

        Return two flags: whether evaluation continues with the next rule, and whether control might return to
        the calling chain.
        """
        if sure and any(word.startswith(_SOURCE_NAT) for word in rule.unsupported):
            self._translation = self._translation or rule
        goes_on, may_return = True, False
        match rule.action:
            case Action.ACCEPT:
                self._accepts, goes_on = True, False
            case Action.DROP:
                self._drop, goes_on = self._drop or rule, False
            case Action.RETURN:
                goes_on, may_return = False, True
            case Action.JUMP:
                goes_on = self._walk(chains[rule.target], chains, sure=sure)
            case Action.GOTO:
                goes_on, may_return = False, self._walk(chains[rule.target], chains, sure=sure)
            case Action.NO_TRACKING | Action.SET_MARK:
                self._modify_packet(rule, sure=sure)
            case Action.UNKNOWN:
                may_return = self._do_unknown(rule)
            case Action.NOTHING:
                pass
        return goes_on, may_return

    def _modify_packet(self, rule: FirewallRule, *, sure: bool) -> None:
        if not sure:
            self._uncertain_fields.add(Field.MARK if rule.action is Action.SET_MARK else Field.STATE)
        elif rule.action is Action.SET_MARK:
            self._passage.set_mark(*rule.mark)
        else:
            self._passage.disable_tracking()

    def _do_unknown(self, rule: FirewallRule) -> bool:
        """Record the possible effects of a rule with an unsupported action.

        Return whether the action may return from the current chain.
        """
        if any(word.startswith(_MARKS) for word in rule.unsupported):
            self._uncertain_fields.add(Field.MARK)
        if not may_terminate(rule):
            return False
        self._accepts = True
        self._drop = self._drop or rule
        return True

    def _matches(self, rule: FirewallRule) -> bool | None:
        """Return whether the packet matches a rule, or None if that is unknown."""
        known = []
        for condition in rule.conditions:
            known.append(self._holds(condition))
            if known[-1] is False:
                return False
        if not self._has_tcp_flags(rule.text):
            return False
        known += [self._unsupported(word, rule) for word in rule.unsupported if _is_match(word, rule)]
        return False if False in known else None if None in known else True

    def _holds(self, condition: Condition) -> bool | None:
        if self._uncertain_fields and any(
            member.field in self._uncertain_fields for member in _members(condition)
        ):
            return None
        return self._passage.matches(condition)

    def _has_tcp_flags(self, text: str) -> bool:
        """Evaluate iptables TCP flag matches, assuming a SYN for a new connection and an ACK otherwise."""
        flags = {"SYN"} if self._packet.tracked_state is State.NEW else {"ACK"}
        for negated, mask, wanted in _TCP_FLAGS.findall(text):
            examined = set((mask or "FIN,SYN,RST,ACK").replace("ALL", _ALL_FLAGS).split(","))
            required = set((wanted or "SYN").replace("ALL", _ALL_FLAGS).split(",")) - {"NONE"}
            if (flags & examined == required) is bool(negated):
                return False
        return True

    def _unsupported(self, word: str, rule: FirewallRule) -> bool | None:
        is_variable = word.startswith(_RATE_MATCHES + _RANDOM_MATCHES) and rule.action is not Action.NOTHING
        if is_variable and self._context.is_worst_case is not None:
            return self._by_rate_or_chance(word, rule)
        if word.startswith("-m set") and (member := self._in_sets(rule.text)) is not None:
            return member
        if word.startswith("-m physdev") and self._context.is_bridged:
            is_port_specific = re.search(r"--physdev-(?:in|out) ", rule.text) is not None
            return False if is_port_specific else "! --physdev-is-" not in rule.text
        if word.startswith("tcp flags"):
            # nft rules that drop by TCP flags are assumed to target only malformed segments.
            return rule.action is not Action.DROP
        return assumed_match(word, rule.text)

    def _by_rate_or_chance(self, word: str, rule: FirewallRule) -> bool:
        self._limit = rule
        if word.startswith(_RANDOM_MATCHES):
            matches_in_worst_case = rule.action not in (Action.ACCEPT, Action.RETURN)
        else:
            matches_in_worst_case = _ABOVE.search(rule.text) is not None
        return matches_in_worst_case is self._context.is_worst_case

    def _in_sets(self, text: str) -> bool | None:
        """Evaluate the ``--match-set`` options of a rule. Return None unless they refer to address sets."""
        results = []
        for negated, name, side in _SET.findall(text):
            if name not in self._context.sets or side not in {"src", "dst"}:
                return None
            address = self._packet.source if side == "src" else self._packet.destination
            if (is_member := self._context.sets[name].contains(address)) is None:
                return None
            results.append(is_member is not bool(negated))
        return all(results) if results else None


def may_terminate(rule: FirewallRule) -> bool:
    """Return whether a rule has an unsupported target or statement that may issue a verdict."""
    return any(word.startswith(_MAY_TERMINATE) for word in rule.unsupported)


def _is_match(word: str, rule: FirewallRule) -> bool:
    """Return whether an unsupported token is a match condition and not an action."""
    return not word.startswith(("-j ", ANYTHING)) and rule.action is not Action.UNKNOWN


def assumed_match(word: str, text: str) -> bool | None:
    """Return the result to assume for a firewall match that cannot be evaluated.

    ``word`` is the unsupported match and ``text`` is the whole rule. Return None if no result can be assumed.
    """
    found = (
        holds
        for match_pattern, beside, holds in _ASSUMED
        if match_pattern.search(word) and beside.search(text)
    )
    return next(found, None)


def matched_interfaces_and_sources(
    ruleset: Ruleset, version: int, direction: Direction = Direction.IN, protocol: int = UDP
) -> tuple[tuple[str, ...], tuple[tuple[int, int], ...]]:
    """Return the interface names and source address ranges that are tested by the inbound or outbound
    firewall rules.

    Only the rules for membership messages, UDP and the given IP protocol are considered.
    """
    by_interface = Field.IN_INTERFACE if direction is Direction.IN else Field.OUT_INTERFACE
    interfaces: dict[str, None] = {}
    sources: dict[tuple[int, int], None] = {}
    seen: set[int] = set()
    waiting = [
        (chain, chains) for hook in HOOKS[direction] for chain, chains in ruleset.base_chains(version, hook)
    ]
    for chain, chains in waiting:
        if id(chain) in seen:
            continue
        seen.add(id(chain))
        for rule in chain.rules:
            if rule.target in chains:
                waiting.append((chains[rule.target], chains))
            if not rule.can_match(Field.PROTOCOL, (*_PROTOCOLS, protocol)):
                continue
            for condition in (member for whole in rule.conditions for member in _members(whole)):
                if condition.field is by_interface and isinstance(condition, NameCondition):
                    interfaces.update(dict.fromkeys(condition.names))
                elif condition.field is Field.SOURCE and isinstance(condition, RangeCondition):
                    sources.update(dict.fromkeys(condition.ranges))
    return tuple(interfaces), tuple(sources)


def _members(condition: Condition) -> Iterator[RangeCondition | NameCondition]:
    """Yield the individual conditions of which a condition consists."""
    for option in condition.options if isinstance(condition, AnyOf) else ((condition,),):
        yield from option
