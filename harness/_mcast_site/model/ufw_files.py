"""The files whose rules ufw loads before all others, and their effect on a listing of the loaded rules."""

from __future__ import annotations

from collections.abc import Sequence

from .firewall import parse_rule_lines
from .patches import find_hunks

UFW_FILES = {"iptables": "/etc/ufw/before.rules", "ip6tables": "/etc/ufw/before6.rules"}


def first_chain(tool: str, direction: str) -> str:
    """Return the chain of a file in ``UFW_FILES`` for the ``direction`` "in" or "out"."""
    return f"{'ufw6' if tool == 'ip6tables' else 'ufw'}-before-{direction}put"


def listing_after_reload(listing: str, old: str, new: str) -> str | None:
    """Return the output of iptables-save after ufw has loaded the new version of a file.

    Return None unless the new version only adds rules at the top of chains. The listing spells the other
    rules differently, so their positions in it are unknown.
    """
    old_lines, lines = old.split("\n"), listing.split("\n")
    for hunk in reversed(find_hunks(old, new)):
        if hunk.removed:
            return None
        for rule in reversed(hunk.added):
            words = rule.split()
            if not words or words[0].startswith("#"):
                continue
            chain = words[1] if words[0] == "-A" and len(words) > 1 else ""
            in_file, in_listing = _first_rule(old_lines, chain), _first_rule(lines, chain)
            if in_file is None or in_listing is None or in_file < hunk.start:
                return None
            lines.insert(in_listing, rule)
    return "\n".join(lines)


def _first_rule(lines: Sequence[str], chain: str) -> int | None:
    """Return the index of the first rule of a chain, or None if the chain has no rules."""
    for rule in parse_rule_lines("iptables", lines):
        if rule.is_rule and rule.place[1:] == ("filter", chain):
            return rule.line - 1
    return None
