"""The firewall listings of a host: as parsed tables for evaluation, and as parsed lines for editing."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import pairwise

from _mcast.algorithms import reachable
from _mcast.config.rule_files import count_open_braces
from _mcast.net.protocols.firewall.conditions import Field, RangeCondition, UnknownMatch, simple_conditions
from _mcast.net.protocols.firewall.iptables import FAMILIES
from _mcast.net.protocols.firewall.nft_rules import read_rule
from _mcast.net.protocols.firewall.nft_sets import NamedSet
from _mcast.net.protocols.firewall.nft_statements import NftStatement, statements
from _mcast.net.protocols.firewall.pasted import iptables_tables, nft_tables
from _mcast.net.protocols.firewall.rules import (
    Chain,
    FirewallRule,
    RuleAction,
    Tables,
    UnmodelledEffect,
    UnsupportedRuleError,
)

IP_TOOLS = frozenset({"iptables", "ip6tables", "nft"})
"""The tools whose rules can be evaluated."""
_COUNTER = re.compile(r"^\[(\d{1,20}):\d+\] | \[(\d{1,20}):\d+\]$|\bcounter packets (\d{1,20}) bytes \d+ ?")
"""Matches the packet counter of an iptables rule, of an iptables policy, or of an nftables rule."""
_SAVED_LINE = re.compile(r"(?:\[\d+:\d+\] )?(-A |-P |:)(\S+)")
_FREE_TEXT = re.compile(r'"(?:[^"\\]|\\.)*"|(?<!\S)#.*|(?:--|(?<!-m )(?<!\S))comment [^\s"]+')
"""Matches a string or a comment."""
_HOOK = re.compile(r"type \w+ hook (\w+)")
_FROM_EBTABLES = {"-j": "-j", "--ip-src": "-s", "--ip-dst": "-d"} | {
    f"--{family}-{name}": option
    for family in ("ip", "ip6")
    for name, option in (("proto", "-p"), ("sport", "--sport"), ("dport", "--dport"))
}
"""The options of ebtables that are parsed, with their equivalents in iptables."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ListedRule:
    """A line of a ruleset in the syntax of iptables or of nft, and its line number in the input.

    ``shown`` describes a rule that was translated from a front end. ``packets`` is the rule's counter.
    """

    text: str
    line: int
    shown: str = ""
    packets: int | None = None


@dataclass(frozen=True, kw_only=True)
class Listing:
    """The output of one command that lists firewall rules, or one table of that output.

    Each table starts with a line such as ``*filter`` or ``table inet filter {``. ``is_legacy`` is true if
    iptables-legacy listed the rules. Such rules apply in addition to those of iptables-nft.
    """

    tool: str
    rules: tuple[ListedRule, ...]
    source: str = ""
    is_legacy: bool = False

    @cached_property
    def tables(self) -> tuple[Table, ...]:
        """The tables. For a tool whose rules cannot be evaluated, a single table holds all rules."""
        headers = self.matching(r"^(?:\*|table )") if self.tool in IP_TOOLS else []
        starts = sorted({*self.matching("^[^#]")[:1], *headers})
        return tuple(
            Table(tool=self.tool, rules=self.rules[start:end], source=self.source, is_legacy=self.is_legacy)
            for start, end in pairwise([*starts, len(self.rules)])
        )

    @property
    def text(self) -> str:
        """The text of all lines."""
        return "\n".join(rule.text for rule in self.rules)

    def matching(self, pattern: str) -> list[int]:
        """Return the indexes of the lines that match a regular expression, without strings and comments.

        This is for headers and for the tools that have no parser. Use ``Table.find`` for all other rules.
        """
        search = re.compile(pattern).search
        return [index for index, rule in enumerate(self.rules) if search(_FREE_TEXT.sub("#", rule.text))]

    def warns_of_iptables(self, table: Table) -> bool:
        """Return whether nft has printed its warning that iptables-nft manages a table."""
        warning = f"# Warning: table {' '.join(table.key)} is managed by iptables"
        return any(rule.text.lstrip().startswith(warning) for rule in self.rules)


class Table(Listing):
    """One iptables or nftables table. The ``line`` of a parsed rule is its 1-based position in ``rules``."""

    @property
    def key(self) -> tuple[str, str]:
        """The nftables family and the name of the table. The family is the tool if nftables has none."""
        words = self.rules[0].text.lstrip("*").partition("{")[0].split()
        if self.tool == "nft":
            return words[1] if len(words) > 2 else "ip", words[-1]
        return FAMILIES.get(self.tool, self.tool), "".join(words[:1])

    @property
    def is_complete(self) -> bool:
        """Whether the table has its closing line."""
        if self.tool == "nft":
            return self._open_braces <= 0
        return self.tool not in IP_TOOLS or bool(self.matching("^COMMIT$"))

    @property
    def _open_braces(self) -> int:
        return sum(count_open_braces(rule.text) for rule in self.rules)

    @cached_property
    def parsed(self) -> Tables | None:
        """The chains and rules, or None if the table cannot be parsed. A truncated table is closed."""
        if self.tool in FAMILIES:
            return iptables_tables(self.tool, (rule.text for rule in self.rules))
        try:
            return nft_tables(self.text + "\n}" * self._open_braces) if self.tool == "nft" else None
        except UnsupportedRuleError:
            return None

    @property
    def chains(self) -> dict[str, Chain]:
        """The parsed chains by name."""
        return (self.parsed or {}).get(self.key, {})

    def parsed_rules(self, *hooks: str) -> Iterator[FirewallRule]:
        """Yield the drop policies and the rules of the base chains of some hooks, or else of all chains."""
        for chain in self.chains.values():
            if not hooks or chain.hook in hooks:
                yield from chain.rules if chain.accepts else (chain.policy, *chain.rules)

    def find(self, test: Callable[[FirewallRule], object], *hooks: str) -> list[int]:
        """Return the indexes of the lines of the ``parsed_rules`` that pass a test."""
        return sorted({rule.line - 1 for rule in self.parsed_rules(*hooks) if test(rule)})

    def is_copy_of(self, other: Table) -> bool:
        """Return whether this table is nft's view of a table that iptables has listed.

        The iptables listing is preferred, because nft cannot print every iptables extension.
        """
        if (self.tool, self.key) != ("nft", other.key) or other.tool == "nft" or other.is_legacy:
            return False
        # A listing does not always name its back end, so the chains must also look alike.
        return all(_is_alike(chain, other.chains.get(name)) for name, chain in self.chains.items())


def may_drop(rule: FirewallRule) -> bool:
    """Return whether a rule drops packets or has an unknown verdict."""
    return rule.action is RuleAction.DROP or rule.effect is UnmodelledEffect.DECIDES


def tested_ranges(rule: FirewallRule, *fields: Field) -> Iterator[tuple[int, int]]:
    """Yield the ranges with which a rule compares some numeric packet fields."""
    for condition in simple_conditions(rule.conditions):
        if isinstance(condition, RangeCondition) and condition.field in fields:
            yield from condition.ranges


def _is_alike(chain: Chain, other: Chain | None) -> bool:
    if other is None or (chain.accepts, len(chain.rules)) != (other.accepts, len(other.rules)):
        return False
    actions = ({rule.action, twin.action} for rule, twin in zip(chain.rules, other.rules, strict=True))
    return all(len(pair - {RuleAction.UNKNOWN}) <= 1 for pair in actions)


@dataclass(frozen=True, kw_only=True)
class RuleLine:
    """A rule, or the line that declares a chain's hook and policy.

    ``tool`` is the program that changes the chain, such as ``nft`` or ``ip6tables-legacy``. ``family`` is the
    nftables family. ``hook`` is set only on the declaration of a base chain, and is empty otherwise.
    """

    tool: str
    family: str
    table: str
    chain: str
    line: int
    text: str
    is_rule: bool
    hook: str = ""

    @property
    def place(self) -> tuple[str, str, str]:
        """The family, the table and the chain."""
        return self.family, self.table, self.chain

    @property
    def packets(self) -> int | None:
        """The number of matched packets, or None if the line has no counter."""
        counter = _COUNTER.search(self.text)
        return int(counter[counter.lastindex or 0]) if counter else None

    @property
    def bare(self) -> str:
        """The text without counters."""
        return _COUNTER.sub("", self.text).strip()

    @cached_property
    def parsed(self) -> tuple[FirewallRule, ...]:
        """The parsed rule, with one item for each action. Named sets count as unknown matches.

        A line that cannot be parsed has the action UNKNOWN. Of an ebtables rule, only the IP protocol, the
        ports, the IPv4 addresses and the target are parsed.
        """
        if not self.is_rule:
            drops = re.search(r" DROP\b|policy drop", self.text)
            return (FirewallRule(text=self.text, action=RuleAction.DROP if drops else RuleAction.NOTHING),)
        rules: Sequence[FirewallRule] = ()
        if self.tool == "nft":
            with suppress(UnsupportedRuleError):
                rules = tuple(_read_alone(statements(f"add rule {' '.join(self.place)} {self.text}")[0]))
        else:
            tool, table, text = self.tool.partition("-")[0], self.table, self.bare
            if self.family == "bridge":
                options = re.findall(r"(?<!!) (-[-\w]+) (?!CONTINUE\b|[-!])(\S+)", text)
                kept = (f"{_FROM_EBTABLES[key]} {value}" for key, value in options if key in _FROM_EBTABLES)
                tool, table, text = "iptables", "filter", " ".join(("-A", self.chain, *kept))
            chains = iptables_tables(tool, [f"*{table}", text]).get((FAMILIES[tool], table), {})
            rules = chains[self.chain].rules if self.chain in chains else ()
        return tuple(rules) or (FirewallRule(text=self.text, action=RuleAction.UNKNOWN),)

    @property
    def actions(self) -> set[RuleAction]:
        """The actions of the rule or policy."""
        return {rule.action for rule in self.parsed}

    @property
    def targets(self) -> set[tuple[str, str, str]]:
        """The places that the rule jumps to. An unknown target of iptables or ebtables counts as a chain."""
        return {(self.family, self.table, rule.target) for rule in self.parsed if rule.target}


def _read_alone(statement: NftStatement) -> Iterator[FirewallRule]:
    """Parse an nft rule without the sets of its table. Raises UnsupportedRuleError."""
    names = [word[1:] for before, word in pairwise(statement.words) if word[0] == "@" and before != "vmap"]
    unknown = NamedSet(statement=statement, flags={"dynamic"})
    sets = {(statement.family, statement.table, name): unknown for name in names}
    for rule in read_rule(statement.words, statement, sets):
        known = tuple(condition for condition in rule.conditions if condition not in dict(rule.changing))
        lookups = (UnknownMatch(name="set", tokens=statement.words) for _ in rule.changing)
        yield replace(rule, conditions=known, unknown_matches=(*rule.unknown_matches, *lookups), changing=())


def reaching_hooks(rule: RuleLine, listing: Sequence[RuleLine]) -> set[str]:
    """Return the hooks of the base chains from which the lines of a listing lead to a rule."""
    callers: dict[tuple[str, str, str], set[tuple[str, str, str]]] = {}
    for other in listing:
        for target in other.targets:
            callers.setdefault(target, set()).add(other.place)
    reached = reachable([rule.place], lambda place: callers.get(place, ()))
    return {other.hook for other in listing if other.hook and other.place in reached}


def parse_rule_lines(tool: str, lines: Sequence[str]) -> list[RuleLine]:
    """Return the rules and chain declarations of a listing. Each rule of an anonymous chain is included."""
    return list(_parse_nft(lines) if tool == "nft" else _parse_saved(tool, lines))


def _parse_nft(lines: Sequence[str]) -> Iterator[RuleLine]:
    family = table = chain = ""
    depth = 0
    for number, line in enumerate(lines, 1):
        text, opened = line.strip(), count_open_braces(line)
        words = text.split()
        if depth == 0 and len(words) > 3:
            family, table = words[1:3]
        elif depth == 1:
            chain = words[1] if len(words) > 2 and words[0] == "chain" else ""
        elif chain and text and not opened:
            hook = _HOOK.match(text)
            yield RuleLine(
                tool="nft",
                family=family,
                table=table,
                chain=chain,
                line=number,
                text=text,
                is_rule=hook is None,
                hook=hook[1] if hook else "",
            )
        depth += opened


def _parse_saved(tool: str, lines: Sequence[str]) -> Iterator[RuleLine]:
    table = ""
    for number, text in enumerate(lines, 1):
        if text.startswith("*"):
            table = text[1:]
        elif match := _SAVED_LINE.match(text):
            is_rule, chain = match[1] == "-A ", match[2]
            is_built_in = chain in {"PREROUTING", "INPUT", "FORWARD", "OUTPUT", "POSTROUTING", "BROUTING"}
            yield RuleLine(
                tool=tool,
                family=FAMILIES.get(tool.partition("-")[0], "bridge"),
                table=table,
                chain=chain,
                line=number,
                text=text,
                is_rule=is_rule,
                hook=chain.lower() if is_built_in and not is_rule else "",
            )


def block_range(lines: Sequence[str], start: int) -> range:
    """Return the indexes of a line and, if the line opens a brace, of all lines up to the closing brace."""
    depth = 0
    for index in range(start, len(lines)):
        depth += count_open_braces(lines[index])
        if depth <= 0:
            return range(start, index + 1)
    return range(start, len(lines))


def without_counters(text: str) -> str:
    """Return a line of a listing without its packet and byte counts, in a form that can still be loaded."""
    return _COUNTER.sub(lambda found: "counter " if found[3] else "", text).rstrip()


def disable_rule(text: str) -> str:
    """Return a line without effect. An iptables rule stays as an empty rule, to preserve the rule numbers."""
    match = _SAVED_LINE.match(text)
    return f"-A {match[2]}" if match and match[1] == "-A " else ""
