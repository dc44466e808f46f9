"""Apply a sequence of firewall commands to empty tables."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING

from . import iptables
from .iptables_validation import IptablesValidator
from .nft import Nft
from .nft_statements import expand_variables
from .nft_validation import NftValidator
from .packet import INTERFACE
from .placement import misplaced_rules, placement_doubts
from .rules import IP_FAMILIES, Tables, UnsupportedRuleError, loops
from .ruleset import Ruleset

if TYPE_CHECKING:
    from .commands import Command


def load_ruleset(commands: Sequence[Command]) -> tuple[Ruleset, tuple[str, ...]]:
    """Apply firewall commands to empty tables and return the resulting ruleset.

    Also return an error message for each command that could not be applied.
    """
    tables, problems = _load_tables(commands)
    return Ruleset(tables), problems


def load_doubts(commands: Sequence[Command], interfaces: Collection[str] = (INTERFACE,)) -> tuple[str, ...]:
    """Return the reasons why the real tools may reject commands that ``load_ruleset`` accepts.

    Every token that is not known to be valid is a reason, even in a rule that is unreachable or is removed
    later. ``interfaces`` lists the interfaces that the host has in addition to lo.
    """
    tables: Tables = {}
    nft, xtables = NftValidator(tables, {"lo", *interfaces}), IptablesValidator(tables)
    # ``load_ruleset`` reports the errors.
    with suppress(UnsupportedRuleError):
        nft.gather([command.text for command in commands if command.tool == "nft"])
    for command in commands:
        with suppress(UnsupportedRuleError):
            if command.tool == "nft":
                nft.run(command.text)
            else:
                xtables.run(command)
    doubts = [*nft.doubts, *xtables.doubts, *placement_doubts(tables)]
    # iptables creates its chains on demand, and rejects a table that has rules which it cannot translate.
    for family, table in sorted(nft.used_tables & xtables.used_tables):
        doubts.append(f"both nft and iptables change the table {family} {table}")
    return tuple(dict.fromkeys(doubts))


def filters_link_layer(commands: Sequence[Command]) -> bool:
    """Return whether firewall commands create a table or chain that can filter frames such as ARP."""
    return any(_link_layer_filters(_load_tables(commands)[0]))


def _load_tables(commands: Sequence[Command]) -> tuple[Tables, tuple[str, ...]]:
    tables: Tables = {}
    found: dict[str, None] = {}
    nft = Nft(tables)
    try:
        scripts = [command.text for command in commands if command.tool == "nft"]
        for name in (name for script in scripts for name in expand_variables(script).undefined[:1]):
            found[f'cannot parse the nft ruleset: variable "{name}" is not defined'] = None
        nft.gather(scripts)
    except UnsupportedRuleError as error:
        found[str(error)] = None
    for command in commands:
        try:
            _run(tables, nft, command)
        except UnsupportedRuleError as error:
            found[str(error)] = None
    found |= dict.fromkeys(_link_layer_filters(tables))
    for rule in loops(tables):
        found[f'cannot apply "{rule.text}": the jump creates a loop'] = None
    for rule, reason in misplaced_rules(tables):
        found[f'cannot apply "{rule.text}": {reason}'] = None
    return tables, tuple(found)


def _link_layer_filters(tables: Tables) -> Iterator[str]:
    """Yield an error for each table or chain that filters frames below the IP layer."""
    for (family, table), chains in tables.items():
        if family not in IP_FAMILIES[4] | IP_FAMILIES[6]:
            yield f'cannot evaluate "table {family}" in "nft add table {family} {table}"'
            continue
        for chain in chains.values():
            if chain.devices:
                yield f'cannot evaluate "hook {chain.hook}" in "nft add chain {family} {table} {chain.name}"'


def _run(tables: Tables, nft: Nft, command: Command) -> None:
    match command.tool:
        case "iptables" | "ip6tables":
            iptables.call(tables, command.tool, command.arguments, str(command))
        case "iptables-restore" | "ip6tables-restore":
            iptables.restore(tables, command.tool.removesuffix("-restore"), command.text)
        case "nft":
            nft.run(command.text)
        case _:
            raise UnsupportedRuleError(f'cannot evaluate "{command.tool}"')
