"""Evaluate the firewall rules that a router's ``linux`` commands load, where no kernel applies them.

The model, the explanations and labs on a kernel without multicast routing share this evaluation.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import lru_cache

from ..config.linux_commands import firewall_call, is_legacy
from ..net.protocols.firewall.loading import load_ruleset
from ..net.protocols.firewall.outcomes import exact_verdict, on_possible_interfaces
from ..net.protocols.firewall.packet import Direction, Packet
from ..net.protocols.firewall.packet_state import FlowContext
from ..net.protocols.firewall.rules import (
    MAX_RULES,
    FirewallVerdict,
    RuleAction,
    TooManyRulesError,
    UnsupportedRuleError,
)
from ..net.protocols.firewall.ruleset import Ruleset
from .types.devices import FirewallCommand, HostCommand
from .types.model import ActionKind, Plan


def firewall_commands(commands: Sequence[HostCommand]) -> tuple[FirewallCommand, ...]:
    """Return the commands that change the IP firewall, in the form that the firewall evaluator reads."""
    found = []
    for command in commands:
        if (call := firewall_call(command)) is not None:
            tool, arguments, text = call
            found.append(FirewallCommand(tool=tool, arguments=arguments, text=text))
    return tuple(found)


def command_histories(plan: Plan, host: str) -> Iterator[tuple[float, tuple[HostCommand, ...]]]:
    """Yield the commands that are in effect on a host at the start and after each change, with the time.

    A host that boots keeps only its initial commands, which include those of the steps at time 0.
    """
    initial = commands = plan.host(host).commands
    yield 0.0, commands
    for action in plan.actions:
        if action.target != host or action.kind not in {ActionKind.LINUX, ActionKind.BOOT}:
            continue
        commands = initial if action.kind is ActionKind.BOOT else (*commands, *action.commands)
        if action.at_s == 0:
            initial = commands
        yield action.at_s, commands


def commands_at(plan: Plan, host: str, at_s: float) -> tuple[HostCommand, ...]:
    """Return the commands that are in effect on a host at a time."""
    return [commands for since_s, commands in command_histories(plan, host) if since_s <= max(at_s, 0)][-1]


def has_only_rules(plan: Plan, host: str) -> bool:
    """Return whether the Linux state of a host consists of firewall rules and nothing else."""
    planned = plan.host(host)
    steps = [action for action in plan.actions if action.kind is ActionKind.LINUX and action.target == host]
    if planned.files or not planned.managed or any(action.files for action in steps):
        return False
    commands = (*planned.commands, *(command for action in steps for command in action.commands))
    return len(firewall_commands(commands)) == len(commands)


class RouterFirewall:
    """The rules that a sequence of commands has loaded on a router, applied to one packet at a time."""

    def __init__(self, plan: Plan, router: str, commands: Sequence[HostCommand]) -> None:
        self._ruleset, self.problems = _load(tuple(commands))
        interfaces = plan.interfaces_of(router)
        self._addresses = tuple(address for host in interfaces for address in plan.addresses_of(host))

    @property
    def tracks_connections(self) -> bool:
        """Whether a rule depends on the state of a packet's connection."""
        return any(map(self._ruleset.uses_conntrack, (4, 6)))

    def on_possible_interfaces(self, packet: Packet, direction: Direction) -> list[Packet]:
        """Return a copy of a packet for each interface that the rules distinguish."""
        return list(on_possible_interfaces(self._ruleset, packet, direction).values())

    def fragment_filter(self, packet: Packet) -> str:
        """Return the dropping rule with a test for fragments that a fragmented packet reaches, or ""."""
        with suppress(TooManyRulesError):
            for result in self._ruleset.local_results(Direction.IN, packet, self._addresses, FlowContext()):
                rule = result.unsupported
                if (
                    rule is not None
                    and rule.action is RuleAction.DROP
                    and any(match.tests_fragments for match in rule.unknown_matches)
                    and self._ruleset.sees_fragments(packet.version, result.chain.hook)
                ):
                    return rule.text
        return ""

    def evaluate(
        self, packet: Packet, egress: str = "", direction: Direction = Direction.IN
    ) -> FirewallVerdict:
        """Return the verdict for a packet that arrives on its ``interface`` and is routed to ``egress``.

        Without ``egress``, the router itself receives or sends the packet, depending on ``direction``.
        Raises UnsupportedRuleError for an unsupported command, or an unsupported rule that may act on the
        packet.
        """
        if self.problems:
            raise UnsupportedRuleError(self.problems[0])
        try:
            return exact_verdict(
                self._ruleset, packet, direction, FlowContext(own=self._addresses, routed_to=egress)
            )
        except TooManyRulesError:
            msg = f"cannot evaluate more than {MAX_RULES} firewall rules for one packet"
            raise UnsupportedRuleError(msg) from None


def firewall_at(plan: Plan, node: str, at_s: float) -> RouterFirewall:
    """Load a node's rules in the order of a lab: its commands, its firewall, and then the timeline steps."""
    host = plan.host(node)
    rules = [HostCommand((rule.tool, *rule.arguments), rule.text) for rule in host.firewall]
    steps = commands_at(plan, node, at_s)[len(host.commands) :]
    return RouterFirewall(plan, node, (*host.commands, *rules, *steps))


@lru_cache(maxsize=64)
def _load(commands: tuple[HostCommand, ...]) -> tuple[Ruleset, tuple[str, ...]]:
    ruleset, problems = load_ruleset(firewall_commands(commands))
    if len({is_legacy(command) for command in commands if firewall_call(command)}) > 1:
        problems = (*problems, "cannot evaluate the rules of iptables-legacy together with other rules")
    return ruleset, problems
