"""Rewrite the firewall rules of a host, so that they can be loaded in a lab.

Logging is removed, because it needs further kernel modules and can write to the audit log of the lab's host.
"""

from __future__ import annotations

import re
from collections.abc import Callable

OWNER_MARK = "# flags owner"
"""Replaces the flag of a table that only its owner can change. The table would vanish when nft exits."""

_NFT_FREE_TEXT = r'"[^"]*"|#.*'
_NFT_LOG_OPTION = (
    r'prefix\s*"[^"]*"|(?:prefix|level|group|snaplen|queue-threshold)\s+[^\s;}#"]+'
    r"|flags\s+(?:(?:tcp|ip)\s+)?\w+(?:\s*,\s*\w+)*"
)
_NFT_LOG = rf"(?<![^\s;{{}}\"])log(?:\s+(?:{_NFT_LOG_OPTION}))*(?![^\s;}}#])\s*"
_NFT_RULE_END = re.compile(r"$|[;}#]|comment\b")
_NFT_INTERFACE = r"(?<![io]if )(?<!addr )(?<!mark )(?<!\. )\b(?P<key>[io]if) (?P<operator>(?:[!=]= |vmap )?)"
"""Matches the start of a comparison with an interface index, but not the flags or the result of ``fib``."""

_XTABLES_STRING = r'"(?:[^"\\]|\\.)*"'
_XTABLES_VALUE = rf"(?:=|\s+)(?:{_XTABLES_STRING}|\S+)"
_XTABLES_TARGET = r"\s+(?:-j\s*|--jump[=\s]\s*)"
_XTABLES_LOG = (
    rf"{_XTABLES_TARGET}(?:AUDIT(?:\s+--type{_XTABLES_VALUE})?|LOG|NFLOG|ULOG|TRACE)(?!\S)"
    rf"|\s+--(?:log-(?:level|prefix)|(?:nf|u)log-[a-z]+){_XTABLES_VALUE}"
    r"|\s+--(?:log(?:-[a-z\d-]+)?|nflog)(?!\S)"
)
"""Matches a logging target, one of its options, or a watcher of ebtables."""

_Replacement = str | Callable[[re.Match[str]], str]


def _replace_log_statement(statement: re.Match[str]) -> str:
    """Return a counter if the statement ends its rule, because nft rejects a rule without any statement."""
    return "counter " if _NFT_RULE_END.match(statement.string, statement.end()) else ""


_NFT_REWRITES: tuple[tuple[str, _Replacement], ...] = (
    (_NFT_LOG, _replace_log_statement),
    (r"^(?P<indent>\s*)flags (?!.*dormant)(?:owner|persist).*", rf"\g<indent>{OWNER_MARK}"),
    # A match by name does not need the interface. An index is printed if the interface was deleted.
    (
        rf'{_NFT_INTERFACE}(?=(?:\{{ ?)?"|\{{ ?[a-zA-Z]|(?!(?:lo|v?map|oif)\b)[a-zA-Z])',
        r"\g<key>name \g<operator>",
    ),
    (rf"{_NFT_INTERFACE}(?P<index>\d+)\b", r'\g<key>name \g<operator>"\g<index>"'),
    # A recorded element must not expire during the experiments.
    (r"(?: timeout \w+)? expires \w+", " timeout 7d"),
)
"""The substitutions that make a rule loadable in another namespace without changing any verdict."""


def rewrite_for_lab(program: str, line: str) -> str:
    """Return a line of input for nft, ipset or a restore program, without its effects on the lab's host."""
    if program == "nft":
        for pattern, replacement in _NFT_REWRITES:
            line = _substitute(pattern, replacement, line, _NFT_FREE_TEXT)
    elif program == "ipset":
        line = re.sub(r"^(add .* timeout) \d+", r"\1 0", line)
    else:
        line = _substitute(_XTABLES_LOG, "", line, _XTABLES_STRING)
    return line.rstrip()


def _substitute(pattern: str, replacement: _Replacement, line: str, free_text: str) -> str:
    """Replace the matches of a pattern, except those that start inside a string or a comment."""

    def replace_match(match: re.Match[str]) -> str:
        if match["free_text"] is not None:
            return match[0]
        return match.expand(replacement) if isinstance(replacement, str) else replacement(match)

    return re.sub(f"(?P<free_text>{free_text})|{pattern}", replace_match, line)
