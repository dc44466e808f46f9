"""Lenient parsing of pasted rulesets, which may be incomplete or use unknown features.

A rule that the real tool would reject, or that needs missing context, is replaced with a placeholder rule
that may have any effect. A chain that is referenced but not listed gets one placeholder rule.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from .conditions import Field
from .iptables import Restore
from .iptables_options import Spec
from .nft import Nft
from .nft_sets import with_definitions
from .nft_statements import NftStatement
from .placement import misplaced_rules
from .rules import (
    Chain,
    FirewallRule,
    RuleAction,
    Tables,
    UnknownAction,
    UnmodelledEffect,
    UnsupportedRuleError,
    loops,
)


class Problem(NamedTuple):
    """The reason why the real tool may reject a line, whose number starts at 1."""

    line: int
    reason: str


class ParsedRules(NamedTuple):
    """The tables of a ruleset, and the problems of its rules and declarations."""

    tables: Tables
    problems: list[Problem]


def parse_rules(tool: str, lines: Iterable[str]) -> ParsedRules:
    """Parse the rules of iptables, ip6tables or nft.

    Raises UnsupportedRuleError if nft's braces or quotes are not closed.
    """
    parsed = ParsedRules({}, [])
    if tool == "nft":
        text, nft = "\n".join(lines), _Nft(parsed)
        nft.gather([text])
        nft.run(text)
    else:
        restore = _Restore(parsed, tool)
        for number, line in enumerate(lines, start=1):
            try:
                restore.load(line, number)
            except UnsupportedRuleError as error:
                parsed.problems.append(Problem(number, _reason(error)))
    in_loop = {id(rule) for rule in loops(parsed.tables)}
    for chain in (chain for chains in parsed.tables.values() for chain in chains.values()):
        for index, rule in enumerate(chain.rules):
            if id(rule) in in_loop:
                chain.rules[index] = _placeholder(rule.text, rule.line, "the jump creates a loop")
        parsed.problems.extend(Problem(rule.line, rule.problem) for rule in chain.rules if rule.problem)
    parsed.problems.extend(Problem(rule.line, reason) for rule, reason in misplaced_rules(parsed.tables))
    return parsed._replace(problems=list(dict.fromkeys(parsed.problems)))


def iptables_tables(tool: str, lines: Iterable[str]) -> Tables:
    """Parse ``iptables -S`` or ``iptables-save`` output. ``tool`` is iptables or ip6tables."""
    return parse_rules(tool, lines).tables


def nft_tables(text: str) -> Tables:
    """Parse the output of ``nft list ruleset``. Raises UnsupportedRuleError if it is not a ruleset."""
    return parse_rules("nft", [text]).tables


def _placeholder(text: str, line: int, problem: str, tokens: tuple[str, ...] = ()) -> FirewallRule:
    action = UnknownAction(
        name="anything",
        tokens=tokens or (text,),
        effect=UnmodelledEffect.DECIDES,
        fields=frozenset({Field.MARK}),
    )
    return FirewallRule(
        text=text, action=RuleAction.UNKNOWN, unknown_action=action, problem=problem, line=line
    )


def _reason(error: UnsupportedRuleError) -> str:
    """Return the message of an error without the rule, which may contain a secret and is quoted elsewhere."""
    message = str(error)
    return message.partition('" in "')[0] + '"' if '" in "' in message else message.rpartition('": ')[2]


class _Restore(Restore):
    def __init__(self, parsed: ParsedRules, tool: str) -> None:
        super().__init__(parsed.tables, tool, "filter")
        self._problems = parsed.problems
        self._hidden: set[int] = set()
        """The identities of the chains that are referenced, but have not been listed so far."""

    def load(self, line: str, number: int = 0) -> None:
        """Apply one line. A declaration shows that the chain's rules are listed."""
        if line.startswith(":"):
            self._mark_listed(self.chains(line).get(line.split(maxsplit=1)[0][1:]))
        super().load(line, number)

    def run(self, command: str, shown: str, number: int) -> None:
        """Apply a command, or put a placeholder in its chain."""
        try:
            super().run(command, shown, number)
        except UnsupportedRuleError as error:
            option, name, *_ = *command.split(), "", ""
            chain = self.chains(shown).get(name)
            if chain is None or option in ("-N", "-P"):
                raise
            position = len(chain.rules) if option == "-A" else 0
            chain.rules.insert(position, _placeholder(shown, number, _reason(error)))

    def apply(self, spec: Spec, shown: str, number: int) -> None:
        """Apply a command, and first create the chains that the listing does not declare."""
        chains = self.chains(shown)
        if self._mark_listed(chains.get(spec.chain)) and spec.command == "-N":
            return
        if spec.command in ("-A", "-I") and spec.chain not in chains:
            self._problems.append(Problem(number, f"chain {spec.chain} is not declared"))
            chains[spec.chain] = Chain(name=spec.chain)
        if spec.action is None and spec.target not in chains:
            self._problems.append(Problem(number, f"chain {spec.target} is not declared"))
            hidden = _placeholder(f"{shown} (its rules are not shown)", number, "", (spec.target,))
            chains[spec.target] = Chain(name=spec.target, rules=[hidden])
            self._hidden.add(id(chains[spec.target]))
        super().apply(spec, shown, number)

    def _mark_listed(self, chain: Chain | None) -> bool:
        """Remove the placeholder for the unlisted rules of a chain, and return whether it had one."""
        if chain is None or id(chain) not in self._hidden:
            return False
        self._hidden.remove(id(chain))
        chain.rules.clear()
        return True


class _Nft(Nft):
    def __init__(self, parsed: ParsedRules) -> None:
        super().__init__(parsed.tables)
        self._problems = parsed.problems

    def reject(self, statement: NftStatement, error: UnsupportedRuleError) -> None:
        """Record the problem of a statement, and put a placeholder in the chain that it concerns."""
        self._problems.append(Problem(statement.line, _reason(error)))
        chain = self._tables.get((statement.family, statement.table), {}).get(statement.name)
        if chain is not None and statement.kind in ("rule", "chain"):
            is_appended = statement.verb == "add" and {"handle", "position", "index"}.isdisjoint(
                statement.words[:1]
            )
            tokens = with_definitions((statement.verb, *statement.words), statement, self._sets)
            rule = _placeholder(statement.text, statement.line, _reason(error), tokens)
            chain.rules.insert(len(chain.rules) if is_appended else 0, rule)
