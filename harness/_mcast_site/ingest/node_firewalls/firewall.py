"""Evaluate packets in the complete firewall of a node."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from ipaddress import IPv4Address
from itertools import product

from _mcast.assumptions import Assumption
from _mcast.config.linux_commands import LinuxCommand
from _mcast.net.protocols.firewall.outcomes import (
    Extent,
    RuleEffect,
    flow_drops,
    host_results,
    matched_interfaces_and_sources,
    on_possible_interfaces,
    packet_drops,
    source_translation,
    translations,
)
from _mcast.net.protocols.firewall.packet import INTERFACE, Direction, OwnAddress, Packet
from _mcast.net.protocols.firewall.packet_state import FlowContext, IpSet
from _mcast.net.protocols.firewall.rules import IP_HOOKS, TooManyRulesError
from _mcast.net.protocols.firewall.ruleset import ChainResult, Ruleset
from _mcast.net.wire.membership import Address
from _mcast_site.model.openings import ChainAddress
from .loading import LabRules


@dataclass(frozen=True, slots=True)
class Decision:
    """Whether a packet passes, or None if that is unknown. Unless it passes, the rest names the cause."""

    passes: bool | None
    reason: str = ""
    file: str = ""
    line: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class Filter:
    """The rules of one tool. A packet must pass every filter of its node.

    ``explain`` returns the decision of the rule with a given line number, if that rule drops a packet.
    """

    ruleset: Ruleset
    explain: Callable[[int], Decision]
    sets: Mapping[str, IpSet] = field(default_factory=dict)
    doubt: Decision | None = None
    """The reason why a packet that the rules drop may pass nevertheless."""
    tool: str = ""
    """The program that changes the rules. It is empty if a front end generates them."""


class NodeFirewall:
    """The firewall of one node. ``compile_node_firewall`` creates the instances."""

    def __init__(
        self,
        *,
        filters: Sequence[Filter],
        lab_rules: Callable[[], LabRules],
        assumptions: Sequence[Assumption],
        gaps: Sequence[Assumption],
        addresses: Sequence[OwnAddress] | None,
    ) -> None:
        """``gaps`` are missing rules of any kind. ``addresses`` is None if the interfaces are unknown."""
        self._filters, self._lab_rules, self._gaps, self._addresses = filters, lab_rules, gaps, addresses
        self._assumptions = assumptions
        self._decisions: dict[tuple[Direction, Packet], Decision] = {}

    @cached_property
    def lab_rules(self) -> LabRules:
        """The commands and the tables for a lab, and the rules that a lab cannot have."""
        return self._lab_rules()

    @property
    def commands(self) -> tuple[LinuxCommand, ...]:
        """The commands that load the firewall. Each command replaces its tables atomically."""
        return self.lab_rules.commands

    @cached_property
    def assumptions(self) -> tuple[Assumption, ...]:
        """The guesses, the input that is not understood, and the rules that ``commands`` omits."""
        return tuple(dict.fromkeys((*self._assumptions, *self._gaps, *self.lab_rules.omissions)))

    @property
    def is_empty(self) -> bool:
        """Whether all built-in chains have no rules and accept every packet, as after a flush."""
        for rules, version, hook in product(self._filters, (4, 6), IP_HOOKS):
            if any(chain.rules or not chain.accepts for chain, _ in rules.ruleset.base_chains(version, hook)):
                return False
        return not self._gaps

    @property
    def has_rate_limit(self) -> bool:
        """Whether the rate of packets can decide if they pass."""
        return any(rules.ruleset.has_rate_limit for rules in self._filters)

    @property
    def may_drop_partly(self) -> bool:
        """Whether ``partial_drops`` can have a result."""
        return any(rules.ruleset.may_drop_partly for rules in self._filters)

    def distinct_sources(self) -> Iterator[IPv4Address]:
        """Yield IPv4 host addresses from each range that the rules for UDP and IGMP distinguish."""
        for rules, direction in product(self._filters, Direction):
            for first, last in matched_interfaces_and_sources(rules.ruleset, 4, direction)[1]:
                ends = (IPv4Address(end % (1 << 32)) for end in (first - 1, first, last, last + 1))
                yield from (end for end in ends if 0 < end.packed[0] < 224 and not end.is_loopback)

    def partial_drops(self, direction: Direction, packet: Packet) -> Iterator[tuple[Extent, Decision]]:
        """Yield the rules that pass a small packet, but not its flow at full size or at a high rate."""
        for rules in self._filters:
            for variant in self._variants(rules, direction, packet):
                with suppress(TooManyRulesError):  # ``decide`` reports such rules.
                    for drop in flow_drops(rules.ruleset, [variant], direction, self._context(rules)):
                        if drop.extent in {Extent.LARGE, Extent.SOME}:
                            yield drop.extent, rules.explain(drop.cause.line)

    def decide(self, direction: Direction, packet: Packet, bridge_ports: Sequence[str] = ()) -> Decision:
        """Return whether a packet passes. If its interface is empty, it may use any interface but lo.

        The result is unknown if a bridge table drops the packet on only some of the ``bridge_ports``.
        """
        if (direction, packet) not in self._decisions:
            self._decisions[direction, packet] = self._decide(direction, packet)
        decision = self._decisions[direction, packet]
        if not bridge_ports:
            return decision
        for rules in self.bridge_filters:
            on_ports = [
                self._evaluate(rules, direction, [replace(packet, interface=port)]) for port in bridge_ports
            ]
            if all(on_port.passes is False for on_port in on_ports):
                return on_ports[0]
            drops = [on_port for on_port in on_ports if not on_port.passes]
            if decision.passes and drops:
                decision = replace(drops[0], passes=None)
        return decision

    def dropping_chains(self, direction: Direction, packet: Packet) -> Iterator[ChainAddress]:
        """Yield the base chains that certainly drop a packet, and that a command can change."""
        for rules, result in self._chain_results(direction, packet):
            chain = ChainAddress(rules.tool, result.family, result.table, result.chain.name)
            if result.passes is False and chain.has_safe_names:
                yield chain

    def source_translation(self, packet: Packet, masquerade_sources: Collection[Address]) -> Decision | None:
        """Return the rule that replaces or may replace the source of the first packet of a flow, or None.

        Masquerading selects one of the ``masquerade_sources``.
        """
        if "postrouting" not in self._nat_hooks:
            return None
        owners = list(self._chain_results(Direction.OUT, packet))
        effect = source_translation((result for _, result in owners), str(packet.source), masquerade_sources)
        for rules, result in owners:
            if effect is not None and result is effect.result:
                return _explain_translation(rules, effect)
        return None

    def destination_translation(self, direction: Direction, packet: Packet) -> Decision | None:
        """Return the rule that may give the first packet of a flow another destination or port, or None."""
        hook = "prerouting" if direction is Direction.IN else "output"
        if hook not in self._nat_hooks:
            return None
        for rules, result in self._chain_results(direction, packet):
            for effect in translations([result], hook):
                return _explain_translation(rules, effect)
        return None

    def _chain_results(self, direction: Direction, packet: Packet) -> Iterator[tuple[Filter, ChainResult]]:
        for rules in self._filters:
            with suppress(TooManyRulesError):  # ``decide`` reports such rules.
                for result in host_results(rules.ruleset, packet, direction, self._context(rules)):
                    yield rules, result

    def _context(self, rules: Filter) -> FlowContext:
        return FlowContext(own=tuple(self._addresses or ()), sets=rules.sets, is_worst_case=False)

    @cached_property
    def _nat_hooks(self) -> set[str]:
        hooks = set()
        for rules, version, hook in product(self._filters, (4, 6), IP_HOOKS):
            if any(chain.translates for chain, _ in rules.ruleset.base_chains(version, hook)):
                hooks.add(hook)
        return hooks

    @cached_property
    def bridge_filters(self) -> list[Filter]:
        """The rules for the frames that the node sends or receives through a Linux bridge."""
        filters = []
        for rules in self._filters:
            ruleset = rules.ruleset.bridge_rules()
            if ruleset is not None:
                filters.append(replace(rules, ruleset=ruleset))
        return filters

    def _decide(self, direction: Direction, packet: Packet) -> Decision:
        if self._gaps:
            return Decision(None, self._gaps[0].reason, self._gaps[0].file, self._gaps[0].line)
        decisions = [
            self._evaluate(rules, direction, self._variants(rules, direction, packet))
            for rules in self._filters
        ]
        dropped = [decision for decision in decisions if decision.passes is False]
        unknown = [decision for decision in decisions if decision.passes is None]
        return (*dropped, *unknown, Decision(True))[0]

    def _variants(self, rules: Filter, direction: Direction, packet: Packet) -> list[Packet]:
        """Return a packet on each interface that it may use."""
        if packet.interface and (self._addresses is not None or packet.interface != INTERFACE):
            return [packet]
        return list(on_possible_interfaces(rules.ruleset, packet, direction).values())

    def _evaluate(self, rules: Filter, direction: Direction, variants: Sequence[Packet]) -> Decision:
        context = self._context(rules)
        try:
            drops = packet_drops([host_results(rules.ruleset, each, direction, context) for each in variants])
        except TooManyRulesError:
            return replace(rules.explain(1), passes=None, reason="the rules are too many to evaluate")
        if not drops:
            return Decision(True)
        extent, result, rule = drops[0]
        decision = rules.explain(rule.line)
        if result.passes is None:
            reason = f"{decision.reason}, depending on an unknown condition"
        elif extent is Extent.UNKNOWN:
            reason = f"{decision.reason} on some interfaces, and the interface is unknown"
        else:
            return rules.doubt or decision
        return replace(decision, passes=None, reason=reason)


def _explain_translation(rules: Filter, effect: RuleEffect) -> Decision:
    return replace(rules.explain(effect.rule.line), passes=None if effect.extent is Extent.UNKNOWN else False)


def removal_commands(old: NodeFirewall, new: NodeFirewall) -> tuple[LinuxCommand, ...]:
    """Return the commands that delete what only ``old`` has loaded. Run them after ``new.commands``."""
    return old.lab_rules.removal(new.lab_rules)
