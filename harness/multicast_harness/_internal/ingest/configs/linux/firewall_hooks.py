"""Parser for the hooks of an interfaces file that add firewall rules."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass

from .commands import parse_firewall_hook, split_commands

_START = re.compile(r"\s*(?:pre-|post-)?up\s+")
_IGNORED_FAILURE = re.compile(r"\s*\|\|\s*true\s*$")
_SINGLE_RULE = re.compile(
    _START.pattern + r"(?:\S*/)?(?P<tool>ip6?tables) (?P<verb>-[AI]) (?P<rule>(?:IN|OUT)PUT -[\w .:,/!-]+)"
)
_SCRIPT = re.compile(r"(?:\S*/)?(?:ba|da)?sh|\S+\.sh|/(?!(?:usr/)?s?bin/)\S+")
"""Matches a shell, and any program outside the folders of the distribution."""
_ADDITIONS = frozenset({"-A", "--append", "add", "-P", "--policy"})
_INSERTIONS = frozenset({"-I", "--insert", "insert"})


@dataclass(frozen=True, slots=True, kw_only=True)
class DroppingHook:
    """A hook that adds a dropping rule or policy. ``prefix`` is its indentation and its keyword.

    ``command`` is empty unless the hook only runs iptables once. ``inserts`` is true if the rule can precede
    the existing rules.
    """

    prefix: str
    tool: str
    words: frozenset[str]
    inserts: bool
    command: tuple[str, ...]


def parse_dropping_hooks(line: str) -> list[DroppingHook]:
    """Return an entry for each command of a hook that makes a firewall drop packets."""
    start = _START.match(line)
    if start is None:
        return []
    hooks = []
    command = tuple(parse_firewall_hook(_IGNORED_FAILURE.sub("", line)))
    for program, *arguments in split_commands(line[start.end() :]):
        words = frozenset(word.strip("\"'") for word in arguments)
        tool = program.rpartition("/")[2].partition("-")[0]
        drops = any(word.upper() in {"DROP", "REJECT"} for word in words)
        inserts = not words.isdisjoint(_INSERTIONS)
        if tool in {"iptables", "ip6tables", "ebtables", "nft"} and drops and (inserts or words & _ADDITIONS):
            hooks.append(
                DroppingHook(prefix=start[0], tool=tool, words=words, inserts=inserts, command=command)
            )
    return hooks


def calls_script(line: str) -> bool:
    """Return whether a line is a hook that runs a script, which may add any rule."""
    start = _START.match(line)
    if start is None:
        return False
    return any(_SCRIPT.fullmatch(program) for program, *_ in split_commands(line[start.end() :]))


def inserts_accepting_rule(line: str) -> bool:
    """Return whether a line is a hook that inserts an accepting rule."""
    words = {word.strip("\"'") for word in line.split()}
    return bool(_START.match(line) and words & _INSERTIONS and words & {"ACCEPT", "accept"})


def only_drops(line: str) -> bool:
    """Return whether a line is a hook whose only effect is that iptables drops some packets."""
    return any(hook.command for hook in parse_dropping_hooks(line))


@dataclass(frozen=True, slots=True, kw_only=True)
class RuleCommands:
    """The commands that add, find and delete an iptables rule."""

    add: str
    check: str
    delete: str


def parse_last_rule(line: str, later_lines: Iterable[str]) -> RuleCommands | None:
    """Return the commands for a hook that only adds one rule, or None for any other line.

    The result is also None if a later line uses the same tool, because the order of the rules matters.
    """
    match = _SINGLE_RULE.fullmatch(_IGNORED_FAILURE.sub("", line))
    if match is None or any(match["tool"] in later for later in later_lines):
        return None
    add, check, delete = (f"{match['tool']} {verb} {match['rule']}" for verb in (match["verb"], "-C", "-D"))
    return RuleCommands(add=add, check=check, delete=delete)


def deletes_rule(line: str, chain: str) -> bool:
    """Return whether a line deletes an iptables rule from a chain, which fails if the rule is absent."""
    return re.search(rf"\s(?:-D|--delete)\s+{re.escape(chain)}\s", line) is not None
