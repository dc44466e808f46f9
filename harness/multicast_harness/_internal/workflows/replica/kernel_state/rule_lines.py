"""Locates the tables, chains and rules in the output of ``nft list ruleset`` and ``iptables-save``."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from multicast_harness._internal.site.firewall import count_open_braces

COUNTER = re.compile(r"^\[(\d{1,20}):\d+\] | \[(\d{1,20}):\d+\]$|\bcounter packets (\d{1,20}) bytes \d+ ?")
"""Matches the packet counter of an iptables rule, of an iptables policy, or of an nftables rule."""
_FAMILIES = {"iptables": "ip", "ip6tables": "ip6", "ebtables": "bridge"}
_SAVED_LINE = re.compile(r"(?:\[\d+:\d+\] )?(-A |-P |:)(\S+)")
_HOOK = re.compile(r"type \w+ hook (\w+)")


@dataclass(frozen=True, slots=True, kw_only=True)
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
        counter = COUNTER.search(self.text)
        return int(counter[counter.lastindex or 0]) if counter else None

    @property
    def bare(self) -> str:
        """The text without counters."""
        return COUNTER.sub("", self.text).strip()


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
                family=_FAMILIES[tool.partition("-")[0]],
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


def disable_rule(text: str) -> str:
    """Return a line without effect. An iptables rule stays as an empty rule, to preserve the rule numbers."""
    match = _SAVED_LINE.match(text)
    return f"-A {match[2]}" if match and match[1] == "-A " else ""
