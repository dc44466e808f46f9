"""Evaluate packets in the complete firewall of a node."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from ipaddress import ip_interface
from itertools import product

from multicast_harness._internal.assumptions import Assumption
from multicast_harness._internal.net.protocols.firewall.outcomes import (
    MASQUERADE,
    matched_interfaces_and_sources,
)
from multicast_harness._internal.net.protocols.firewall.packet import INTERFACE, Direction, OwnAddress, Packet
from multicast_harness._internal.net.protocols.firewall.packet_state import FlowContext, IpSet
from multicast_harness._internal.net.protocols.firewall.rules import (
    IP_HOOKS,
    ChainResult,
    Effect,
    Ruleset,
    TooManyRulesError,
    UnknownAction,
)
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.site.linux_commands import LinuxCommand
from multicast_harness._internal.site.openings import ChainAddress
from .loading import LabRules

_OTHER_INTERFACE = "?"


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
                self._evaluate(rules, direction, replace(packet, interface=port)) for port in bridge_ports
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
        for action, rule in self._translations(Direction.OUT, packet, "postrouting"):
            if action.name in MASQUERADE:
                replacements = {source != packet.source for source in masquerade_sources}
            elif action.source:
                replacements = {action.replaces_source(str(packet.source))}
            else:
                replacements = {True, False}
            if True in replacements:
                return rule if all(replacements) else replace(rule, passes=None)
            if rule.passes is False:
                break
        return None

    def destination_translation(self, direction: Direction, packet: Packet) -> Decision | None:
        """Return the rule that may give the first packet of a flow another destination or port, or None."""
        hook = "prerouting" if direction is Direction.IN else "output"
        return next((rule for _, rule in self._translations(direction, packet, hook)), None)

    def _translations(
        self, direction: Direction, packet: Packet, hook: str
    ) -> Iterator[tuple[UnknownAction, Decision]]:
        """Yield the NAT rules of a hook that may match. ``passes`` is None if the match is uncertain."""
        if hook not in self._nat_hooks:
            return
        for rules, result in self._chain_results(direction, packet):
            rule = result.translation or result.unsupported
            if rule is None or (action := rule.unknown_action) is None:
                continue
            if action.effect is not Effect.TRANSLATES or result.chain.hook != hook:
                continue
            if result.translation is None and not rule.unknown_matches:
                continue  # NAT skips an untracked packet.
            yield action, replace(rules.explain(rule.line), passes=False if result.translation else None)

    def _chain_results(self, direction: Direction, packet: Packet) -> Iterator[tuple[Filter, ChainResult]]:
        local = packet.destination if direction is Direction.IN else packet.source
        own = (*(self._addresses or ()), ip_interface(local))
        for rules in self._filters:
            context = FlowContext(sets=rules.sets, is_worst_case=False)
            with suppress(TooManyRulesError):  # ``decide`` reports such rules.
                for result in rules.ruleset.local_results(direction, packet, own, context):
                    yield rules, result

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
        decisions = [self._on_any_interface(rules, direction, packet) for rules in self._filters]
        dropped = [decision for decision in decisions if decision.passes is False]
        unknown = [decision for decision in decisions if decision.passes is None]
        return (*dropped, *unknown, Decision(True))[0]

    def _on_any_interface(self, rules: Filter, direction: Direction, packet: Packet) -> Decision:
        if packet.interface and (self._addresses is not None or packet.interface != INTERFACE):
            return self._evaluate(rules, direction, packet)
        named = matched_interfaces_and_sources(rules.ruleset, packet.version, direction, packet.protocol)[0]
        names = [name.removesuffix("*") for name in (_OTHER_INTERFACE, *named) if name not in {"", "*", "lo"}]
        decisions = [self._evaluate(rules, direction, replace(packet, interface=name)) for name in names]
        if len({decision.passes for decision in decisions}) == 1:
            return decisions[0]
        cause = next(decision for decision in decisions if not decision.passes)
        return replace(
            cause, passes=None, reason=f"{cause.reason} on some interfaces, and the interface is unknown"
        )

    def _evaluate(self, rules: Filter, direction: Direction, packet: Packet) -> Decision:
        local = packet.destination if direction is Direction.IN else packet.source
        own = (*(self._addresses or ()), ip_interface(local))
        try:
            verdict = rules.ruleset.evaluate(direction, packet, own, rules.sets)
        except TooManyRulesError:
            return replace(rules.explain(1), passes=None, reason="the rules are too many to evaluate")
        if verdict.rule is None:
            return Decision(True)
        decision = rules.explain(verdict.rule.line)
        if verdict.passes:
            return replace(
                decision, passes=None, reason=f"{decision.reason}, depending on an unknown condition"
            )
        return rules.doubt or decision


def removal_commands(old: NodeFirewall, new: NodeFirewall) -> tuple[LinuxCommand, ...]:
    """Return the commands that delete what only ``old`` has loaded. Run them after ``new.commands``."""
    return old.lab_rules.removal(new.lab_rules)
