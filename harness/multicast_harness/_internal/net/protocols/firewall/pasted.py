"""Lenient parsing of pasted rulesets, which may be incomplete or use unknown features.

A rule that the real tool would reject, or that needs missing context, is replaced with a placeholder rule
that may have any effect (``ANYTHING``). A chain that is referenced but not listed gets one placeholder rule.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable

from multicast_harness._internal.net.protocols.firewall.iptables import FAMILIES, Call, chains_of
from multicast_harness._internal.net.protocols.firewall.iptables_options import Spec, read_spec
from multicast_harness._internal.net.protocols.firewall.nft import Nft
from multicast_harness._internal.net.protocols.firewall.nft_statements import Statement
from multicast_harness._internal.net.protocols.firewall.outcomes import ANYTHING
from multicast_harness._internal.net.protocols.firewall.rules import (
    Action,
    Chain,
    FirewallRule,
    Ruleset,
    Tables,
    UnsupportedRuleError,
    loops,
)

_COUNTERS = re.compile(r"^\[\d+:\d+\]\s*")
_DEFINITION = re.compile(r"define\s+(\w+)")
_VARIABLE = re.compile(r"(?<=[\s{,=])\$(\w+)")
_TERMINAL_TARGETS = frozenset({"ACCEPT", "DROP", "RETURN"})
_HIDDEN = "its rules are not shown"


def _placeholder_rule(text: str, line: int) -> FirewallRule:
    return FirewallRule(text=text, action=Action.UNKNOWN, unsupported=(ANYTHING,), line=line)


def iptables_ruleset(tool: str, lines: Iterable[str]) -> Ruleset:
    """Parse ``iptables -S`` or ``iptables-save`` output. ``tool`` is iptables or ip6tables."""
    return Ruleset(iptables_tables(tool, lines))


def iptables_tables(tool: str, lines: Iterable[str]) -> Tables:
    """Like ``iptables_ruleset``, but return the tables."""
    tables: Tables = {}
    table = "filter"
    for number, line in enumerate(lines, start=1):
        words = line.split()
        if not words or words[0].startswith("#") or words == ["COMMIT"]:
            continue
        if line.startswith("*"):
            table = words[0][1:]
            continue
        try:
            chains = chains_of(tables, FAMILIES[tool], table, line)
        except UnsupportedRuleError:
            continue
        if line[:1] == ":" or words[0] in ("-P", "-N"):
            name = words[0][1:] if line[:1] == ":" else words[1] if len(words) > 1 else ""
            policy = words[1] if line[:1] == ":" and len(words) > 1 else words[2] if len(words) > 2 else ""
            _declare(chains, name, policy, line, number)
        else:
            _add(tables, chains, (tool, table), line, number)
    return _without_loops(tables)


def _declare(chains: dict[str, Chain], name: str, policy: str, line: str, number: int) -> None:
    chain = chains.get(name)
    if chain is None or not chain.hook:
        chains[name] = Chain(name=name)
    else:
        chain.accepts, chain.policy_text, chain.policy_line = policy != "DROP", line, number


def _add(tables: Tables, chains: dict[str, Chain], place: tuple[str, str], line: str, number: int) -> None:
    tool, table = place
    rule = _COUNTERS.sub("", line)
    shown = f"{tool} {rule}" if table == "filter" else f"{tool} -t {table} {rule}"
    spec: Spec | None = None
    try:
        spec = read_spec(tool, tuple(shlex.split(rule)), shown)
        spec.table = table
        _mark_listed(chains, spec.chain)
        if spec.action is None and spec.target not in _TERMINAL_TARGETS and spec.target not in chains:
            unlisted = _placeholder_rule(f"{shown} ({_HIDDEN})", number)
            chains[spec.target] = Chain(name=spec.target, rules=[unlisted])
        Call(tables, tool, spec, shown, number).run()
    except (UnsupportedRuleError, ValueError):
        # ValueError is raised for unclosed quotes.
        name = spec.chain if spec is not None else "".join(rule.split()[1:2])
        if name in chains:
            chains[name].rules.append(_placeholder_rule(shown, number))


def _mark_listed(chains: dict[str, Chain], name: str) -> None:
    """Record that the pasted ruleset lists the rules of a chain.

    The chain is created if necessary. If the chain has a placeholder for unlisted rules, the placeholder is
    removed.
    """
    chain = chains.setdefault(name, Chain(name=name))
    if chain.rules and chain.rules[0].text.endswith(f"({_HIDDEN})"):
        chain.rules.clear()


def nft_ruleset(text: str) -> Ruleset:
    """Parse the output of ``nft list ruleset``. Raises UnsupportedRuleError if it is not a ruleset."""
    return Ruleset(nft_tables(text))


def nft_tables(text: str) -> Tables:
    """Like ``nft_ruleset``, but return the tables."""
    tables: Tables = {}
    # A variable from another file is read as an unknown set, which affects only the rules that use it.
    defined = set(_DEFINITION.findall(text))
    text = _VARIABLE.sub(lambda match: match[0] if match[1] in defined else f"@{match[1]}", text)
    nft = _Nft(tables)
    nft.gather([text])
    nft.run(text)
    return _without_loops(tables)


class _Nft(Nft):
    def __init__(self, tables: Tables) -> None:
        super().__init__(tables)
        self._chains_by_place = tables

    def do(self, one: Statement) -> None:
        """Execute an nft statement.

        An unsupported rule is replaced with a placeholder rule that may have any effect.
        """
        try:
            super().do(one)
        except UnsupportedRuleError:
            chain = self._chains_by_place.get((one.family, one.table), {}).get(one.name)
            if one.kind == "rule" and chain is not None:
                chain.rules.append(_placeholder_rule(one.text, one.line))


def _without_loops(tables: Tables) -> Tables:
    """Replace the jumps that form a loop with placeholder rules.

    The real firewall tools would have rejected such jumps.
    """
    wrong = {id(rule) for rule in loops(tables)}
    if wrong:
        for chains in tables.values():
            for chain in chains.values():
                chain.rules = [
                    _placeholder_rule(rule.text, rule.line) if id(rule) in wrong else rule
                    for rule in chain.rules
                ]
    return tables
