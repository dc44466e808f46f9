"""Evaluate packets against a firewall ruleset that may contain unsupported rules.

A packet either passes, is dropped, or has an undetermined outcome. An unsupported match is evaluated as both
true and false, and the outcome is undetermined only if the two results differ. This module is used for
rulesets pasted by the user. Labs and the model instead use ``HostFirewall``, which rejects rules that it
cannot evaluate.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass

from multicast_harness._internal.net.protocols.firewall.conditions import (
    AnyOf,
    Condition,
    Field,
    NameCondition,
    RangeCondition,
)
from multicast_harness._internal.net.protocols.firewall.packet import ICMPV6, IGMP, UDP, Direction, Packet
from multicast_harness._internal.net.protocols.firewall.rules import (
    Action,
    Chain,
    FirewallRule,
    PacketState,
    Ruleset,
)

ANYTHING = "anything"
"""A marker in a firewall rule's ``unsupported`` list. It means that the rule could have any effect."""
MAX_RULES = 200_000
"""Maximum number of rules evaluated per packet. Repeated jumps between chains can take exponential time."""
_PROTOCOLS = (IGMP, UDP, ICMPV6)
_HOOKS = {Direction.IN: ("prerouting", "input"), Direction.OUT: ("output", "postrouting")}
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


@dataclass(frozen=True, slots=True, kw_only=True)
class PacketOutcome:
    """The result of evaluating a packet against a ruleset that may contain unsupported rules.

    ``passes`` is None if the result is undetermined. ``by`` is the rule that drops the packet.
    """

    passes: bool | None
    by: str = ""


def outcome(ruleset: Ruleset, packet: Packet, direction: Direction = Direction.IN) -> PacketOutcome:
    """Evaluate an incoming or outgoing packet against a firewall ruleset. Raises TooManyRulesError."""
    walk = _Walk(packet, direction)
    maybe = ""
    for hook in _HOOKS[direction]:
        for chain, chains in ruleset.base_chains(packet.version, hook):
            passes, drops = walk.pass_base(chain, chains)
            if not passes:
                return PacketOutcome(passes=False, by=drops or "")
            maybe = maybe or drops or ""
    return PacketOutcome(passes=None if maybe else True, by=maybe)


class _Walk:
    """Evaluates a firewall ruleset for one packet, following all of the packet's possible paths at once."""

    def __init__(self, packet: Packet, direction: Direction) -> None:
        self._passage = PacketState(direction, packet, ())
        self._uncertain_fields: set[Field] = set()
        """The packet fields whose values are uncertain because a rule may have modified them."""
        self._left = MAX_RULES
        self._accepts = False
        self._drops: str | None = None

    def pass_base(self, chain: Chain, chains: dict[str, Chain]) -> tuple[bool, str | None]:
        """Evaluate a base chain for the packet, and return the possible outcomes.

        The result is a pair: whether the chain might accept the packet, and the rule or policy that might
        drop the packet.
        """
        self._passage.enter(chain)
        self._accepts, self._drops = False, None
        if self._walk(chain, chains, sure=True):
            self._accepts |= chain.accepts
            if not chain.accepts and self._drops is None:
                self._drops = chain.policy_text or f"the policy of {chain.name}"
        return self._accepts, self._drops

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
        goes_on, may_return = True, False
        match rule.action:
            case Action.ACCEPT:
                self._accepts, goes_on = True, False
            case Action.DROP:
                self._drops, goes_on = self._drops or rule.text, False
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
        if not any(word.startswith(_MAY_TERMINATE) for word in rule.unsupported):
            return False
        self._accepts = True
        self._drops = self._drops or rule.text
        return True

    def _matches(self, rule: FirewallRule) -> bool | None:
        """Return whether the packet matches a rule, or None if that is unknown."""
        known = [self._holds(condition) for condition in rule.conditions]
        if False in known:
            return False
        known += [assumed_match(word, rule.text) for word in rule.unsupported if _is_match(word, rule)]
        if False in known:
            return False
        return None if None in known else True

    def _holds(self, condition: Condition) -> bool | None:
        fields = (
            {member.field for some in condition.options for member in some}
            if isinstance(condition, AnyOf)
            else {condition.field}
        )
        return None if fields & self._uncertain_fields else self._passage.matches(condition)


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
    ruleset: Ruleset, version: int, direction: Direction = Direction.IN
) -> tuple[tuple[str, ...], tuple[tuple[int, int], ...]]:
    """Return the interface names and source address ranges that are tested by the inbound or outbound
    firewall rules.
    """
    by_interface = Field.IN_INTERFACE if direction is Direction.IN else Field.OUT_INTERFACE
    interfaces: dict[str, None] = {}
    sources: dict[tuple[int, int], None] = {}
    seen: set[int] = set()
    waiting = [
        (chain, chains) for hook in _HOOKS[direction] for chain, chains in ruleset.base_chains(version, hook)
    ]
    for chain, chains in waiting:
        if id(chain) in seen:
            continue
        seen.add(id(chain))
        for rule in chain.rules:
            if rule.target in chains:
                waiting.append((chains[rule.target], chains))
            for condition in _individual_conditions(rule):
                if condition.field is by_interface and isinstance(condition, NameCondition):
                    interfaces.update(dict.fromkeys(condition.names))
                elif condition.field is Field.SOURCE and isinstance(condition, RangeCondition):
                    sources.update(dict.fromkeys(condition.ranges))
    return tuple(interfaces), tuple(sources)


def _individual_conditions(rule: FirewallRule) -> Iterator[RangeCondition | NameCondition]:
    """Yield the individual conditions of a firewall rule.

    Yield nothing if the rule's protocol can match neither membership queries nor UDP datagrams.
    """
    protocols = [
        condition
        for condition in rule.conditions
        if not isinstance(condition, AnyOf) and condition.field is Field.PROTOCOL
    ]
    if not all(any(map(condition.holds, _PROTOCOLS)) for condition in protocols):
        return
    for condition in rule.conditions:
        yield from (
            (member for some in condition.options for member in some)
            if isinstance(condition, AnyOf)
            else (condition,)
        )
