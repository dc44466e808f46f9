"""Evaluate packets against a firewall ruleset that may contain unsupported rules.

A packet either passes, is dropped, or has an undetermined outcome. This module is used for rulesets pasted
by the user, and for the rules of routers. For nodes, the model instead uses ``HostFirewall``, which
rejects rules that it cannot evaluate.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from .conditions import Field, NameCondition, RangeCondition, simple_conditions
from .packet import ICMPV6, IGMP, UDP, Direction, Packet
from .packet_state import FlowContext, IpSet, PacketState
from .rules import (
    HOOKS,
    MAX_RULES,
    ChainResult,
    Effect,
    FirewallRule,
    FirewallVerdict,
    PacketWalk,
    Ruleset,
    TooManyRulesError,
    UnsupportedRuleError,
)

__all__ = [
    "BRIDGED_HOOKS",
    "MASQUERADE",
    "MAX_RULES",
    "ChainResult",
    "FlowContext",
    "IpSet",
    "PacketOutcome",
    "TooManyRulesError",
    "chain_results",
    "exact_verdict",
    "matched_interfaces_and_sources",
    "outcome",
]

_PROTOCOLS = (IGMP, UDP, ICMPV6)
MASQUERADE = frozenset({"masquerade", "-j MASQUERADE"})
BRIDGED_HOOKS = ("prerouting", "forward", "postrouting")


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
    ruleset: Ruleset, packet: Packet, direction: Direction, context: FlowContext, fragment: int | None = None
) -> list[ChainResult]:
    """Evaluate a packet in each base chain of its path, as if the earlier chains had accepted it.

    ``fragment`` selects one of the packet's fragments by its number. Raises TooManyRulesError.
    """
    walk, state, results = PacketWalk(context), PacketState(direction, packet, context.own), []
    if fragment is not None:
        state = state.fragment(fragment)
    is_forwarded = context.is_bridged or context.routed_to
    for hook in BRIDGED_HOOKS if is_forwarded else HOOKS[direction]:
        if is_forwarded:
            # For a bridged packet, the bridge is the input and the output interface.
            outgoing = context.routed_to or packet.interface
            # In the last hook, only routed unicast still has its input interface (ip_output).
            has_input = hook != "postrouting" or (context.routed_to and not packet.destination.is_multicast)
            state.values[Field.IN_INTERFACE] = packet.interface if has_input else ""
            state.values[Field.OUT_INTERFACE] = "" if hook == "prerouting" else outgoing
        if context.routed_to and hook == "forward":
            state.values[Field.HOPS] = packet.hops - 1
        for chain, chains in ruleset.base_chains(packet.version, hook):
            results.append(walk.pass_base(state, chain, chains, ruleset.table_of(chains)))
    return results


def exact_verdict(
    ruleset: Ruleset, packet: Packet, direction: Direction, context: FlowContext
) -> FirewallVerdict:
    """Return the verdict for a packet of a host, or for a packet that it routes to ``context.routed_to``.

    Raises UnsupportedRuleError if an unsupported rule may act on the packet, and TooManyRulesError.
    """
    if context.routed_to:
        results = _routed_results(ruleset, packet, context)
    else:
        results = ruleset.local_results(direction, packet, context.own, context)
    for result in results:
        rule = result.unsupported
        if rule is not None and not (direction is Direction.OUT and _masquerades(rule, result)):
            part = f'"{rule.unsupported[0]}" in ' if rule.unsupported else ""
            raise UnsupportedRuleError(f'cannot evaluate {part}"{rule.text}"')
        if result.drop is not None:
            return FirewallVerdict(passes=False, by=result.drop.text, rule=result.drop)
    return FirewallVerdict(passes=True)


def _routed_results(ruleset: Ruleset, packet: Packet, context: FlowContext) -> Iterator[ChainResult]:
    # Connection tracking reassembles the fragments. Otherwise, each fragment must pass by itself.
    if not packet.fragments or ruleset.uses_conntrack(packet.version):
        yield from chain_results(ruleset, packet, Direction.IN, context)
        return
    for fragment in range(len(packet.fragments)):
        yield from chain_results(ruleset, packet, Direction.IN, context, fragment)


def _masquerades(rule: FirewallRule, result: ChainResult) -> bool:
    """Return whether a rule masquerades, which leaves the source of a host's own packets unchanged."""
    action = rule.unknown_action
    if action is None or action.effect is not Effect.TRANSLATES or rule.unknown_matches:
        return False
    return result.chain.hook == "postrouting" and action.name in MASQUERADE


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
            for condition in simple_conditions(rule.conditions):
                if condition.field is by_interface and isinstance(condition, NameCondition):
                    interfaces.update(dict.fromkeys(condition.names))
                elif condition.field is Field.SOURCE and isinstance(condition, RangeCondition):
                    sources.update(dict.fromkeys(condition.ranges))
    return tuple(interfaces), tuple(sources)
