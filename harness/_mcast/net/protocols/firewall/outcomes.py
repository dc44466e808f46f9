"""Evaluate packets against a firewall ruleset that may contain unsupported rules.

A packet either passes, is dropped, or has an undetermined outcome. This module is used for rulesets pasted
by the user, and for the rules of routers. For nodes, the model instead uses ``HostFirewall``, which
rejects rules that it cannot evaluate.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from enum import Enum, auto
from ipaddress import IPv4Address, IPv6Address, ip_interface
from typing import NamedTuple

from .conditions import Field, NameCondition, RangeCondition, simple_conditions
from .packet import ICMPV6, IGMP, UDP, Direction, Packet
from .packet_state import FlowContext, PacketState
from .rules import HOOKS, FirewallRule, FirewallVerdict, UnmodelledEffect, UnsupportedRuleError
from .ruleset import ChainResult, PacketWalk, Ruleset

_PROTOCOLS = (IGMP, UDP, ICMPV6)
MASQUERADE = frozenset({"masquerade", "-j MASQUERADE"})
BRIDGED_HOOKS = ("prerouting", "forward", "postrouting")
LARGE_SIZE = 1400
"""The size of a full message, in bytes."""


class Extent(Enum):
    """How much of a flow a firewall drops."""

    ALL = auto()
    LARGE = auto()
    SOME = auto()
    """A rate limit or a random match drops some packets."""
    TRANSLATED = auto()
    """The packets pass, but NAT changes their source address, so the peers reject them."""
    UNKNOWN = auto()
    """The result depends on something that the input does not show."""


class RuleEffect(NamedTuple):
    """A rule that drops or translates packets, and the result of its base chain."""

    extent: Extent
    result: ChainResult
    rule: FirewallRule

    @property
    def cause(self) -> FirewallRule:
        """The rule to cite. A rate limit often leaves the dropping to a later rule."""
        return self.result.limit if self.extent is Extent.SOME and self.result.limit else self.rule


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
    if drops := packet_drops([results]):
        return PacketOutcome(passes=drops[0].result.passes, by=drops[0].rule.text)
    return PacketOutcome(passes=True)


def flow_drops(
    ruleset: Ruleset, packets: Sequence[Packet], direction: Direction, context: FlowContext
) -> list[RuleEffect]:
    """Return the rules with the most severe effect on a flow, including its large packets and its rate.

    ``packets`` has a small packet for each interface and source that the flow may have. The result is empty
    if the whole flow passes. Raises TooManyRulesError.
    """

    def evaluate(variants: Iterable[Packet], *, is_worst_case: bool = False) -> list[list[ChainResult]]:
        load = replace(context, is_worst_case=is_worst_case)
        return [host_results(ruleset, packet, direction, load) for packet in variants]

    small = evaluate(packets)
    trials = {Extent.ALL: small}
    if ruleset.tests_length and all(packet.destination_port for packet in packets):
        trials[Extent.LARGE] = evaluate(replace(packet, size=LARGE_SIZE) for packet in packets)
    if any(result.limit for results in small for result in results):
        trials[Extent.SOME] = evaluate(packets, is_worst_case=True)
    for extent, alternatives in trials.items():
        drops = packet_drops(alternatives)
        if drops and drops[0].extent is Extent.ALL:
            return [drop._replace(extent=extent) for drop in drops]
    return packet_drops(small)


def packet_drops(alternatives: Sequence[Sequence[ChainResult]]) -> list[RuleEffect]:
    """Return the rules that drop a packet, given its results for each possible interface and source.

    The extent is unknown unless the packet is certainly dropped in every alternative.
    """
    certain = [[result for result in results if result.passes is False] for results in alternatives]
    extent = Extent.ALL if all(certain) else Extent.UNKNOWN
    for dropping, results in zip(certain, alternatives, strict=True):
        drops = [RuleEffect(extent, result, result.drop) for result in dropping or results if result.drop]
        if drops:
            return drops
    return []


def translations(results: Iterable[ChainResult], hook: str) -> Iterator[RuleEffect]:
    """Yield the NAT rules of a hook that match the first packet of a flow, or may match it."""
    for result in results:
        rule = result.translation or result.unsupported
        if rule is None or rule.effect is not UnmodelledEffect.TRANSLATES or result.chain.hook != hook:
            continue
        if result.translation is not None:
            yield RuleEffect(Extent.TRANSLATED, result, rule)
        elif rule.unknown_matches:  # Otherwise, the packet is untracked, and NAT skips it.
            yield RuleEffect(Extent.UNKNOWN, result, rule)


def source_translation(
    results: Iterable[ChainResult],
    source: str,
    masquerade_sources: Collection[IPv4Address | IPv6Address] = (),
) -> RuleEffect | None:
    """Return the rule that replaces or may replace the source of an outgoing flow, or None.

    Masquerading selects one of the ``masquerade_sources``.
    """
    for effect in translations(results, "postrouting"):
        action = effect.rule.unknown_action
        assert action is not None
        if action.name in MASQUERADE:
            replacements = {str(address) != source for address in masquerade_sources}
        elif action.source:
            replacements = {action.replaces_source(source)}
        else:
            replacements = {True, False}
        if True in replacements:
            return effect if all(replacements) else effect._replace(extent=Extent.UNKNOWN)
        if effect.extent is Extent.TRANSLATED:
            break
    return None


def on_possible_interfaces(ruleset: Ruleset, packet: Packet, direction: Direction) -> dict[str, Packet]:
    """Return a packet on each interface that the rules distinguish, except lo, by the pattern of its name.

    The first pattern is empty, and stands for all other interfaces.
    """
    patterns, _ = matched_interfaces_and_sources(ruleset, packet.version, direction, packet.protocol)
    packets = {"": replace(packet, interface="other0")}
    for pattern in patterns:
        if pattern not in {"", "lo", "*"}:
            packets[pattern] = replace(packet, interface=pattern.replace("*", "0"))
    return packets


def host_results(
    ruleset: Ruleset, packet: Packet, direction: Direction, context: FlowContext
) -> list[ChainResult]:
    """Like ``chain_results``, but the host also has the address at its own end of the packet."""
    local = packet.destination if direction is Direction.IN else packet.source
    if not (local.is_multicast or context.is_bridged):
        context = replace(context, own=(*context.own, ip_interface(local)))
    return chain_results(ruleset, packet, direction, context)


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
    if action is None or action.effect is not UnmodelledEffect.TRANSLATES or rule.unknown_matches:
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
