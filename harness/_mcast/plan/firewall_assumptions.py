"""Assumptions about firewall rules that the model applies, although the real tools may reject them."""

from collections.abc import Iterator
from functools import lru_cache

from ..assumptions import AssumptionCode
from ..name_matching import format_names
from .types.conditional import AssumptionCondition, ConditionalAssumption
from .types.model import FirewallCommand, Plan
lazy from ..net.protocols.firewall.loading import load_doubts
lazy from ..secrets import redact
lazy from .router_rules import command_histories, firewall_commands


def unloadable_rules(plan: Plan) -> Iterator[ConditionalAssumption]:
    """Yield an assumption for each reason why a host's rules may fail to load.

    The assumptions apply only to predictions, because a lab loads the rules with the real tools.
    """
    hosts_by_doubt: dict[str, dict[str, None]] = {}
    for host, commands in command_sequences(plan):
        interfaces = frozenset(interface.interface for interface in plan.interfaces_of(host))
        for doubt in _find_doubts(commands, interfaces):
            hosts_by_doubt.setdefault(doubt, {})[host] = None
    for doubt, hosts in hosts_by_doubt.items():
        reason = f"the firewall rules of {format_names(list(hosts))} are assumed to load, but {redact(doubt)}"
        yield ConditionalAssumption(
            assumption=AssumptionCode.RULES_NOT_LOADED.assumption(file=str(plan.file), reason=reason),
            condition=AssumptionCondition.PREDICTED,
            subjects=(),
        )


def command_sequences(plan: Plan) -> Iterator[tuple[str, tuple[FirewallCommand, ...]]]:
    """Yield each sequence of firewall commands that is in effect at some time, with its host."""
    for host in plan.hosts:
        if host.firewall:
            yield host.owner, host.firewall
    for name in plan.linux_hosts:
        for _, commands in command_histories(plan, name):
            yield name, firewall_commands(commands)


@lru_cache(maxsize=64)
def _find_doubts(commands: tuple[FirewallCommand, ...], interfaces: frozenset[str]) -> tuple[str, ...]:
    return load_doubts(commands, interfaces)
