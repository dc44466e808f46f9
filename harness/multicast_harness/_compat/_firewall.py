"""Adapters for the firewall functions of earlier releases."""

from __future__ import annotations

from multicast_harness._internal.net.protocols.firewall.pasted import parse_rules


def assumed_match(word: str, text: str) -> bool | None:
    """Return the usual result of the unsupported match ``word`` in the rule ``text``, or None."""
    tool, _, rule = text.partition(" ")
    if tool == "nft":
        family, table, chain = (*rule.split(), "", "", "", "", "")[2:5]
        lines = [f"add table {family} {table}", f"add chain {family} {table} {chain}", rule]
    else:
        tool, lines = (tool, [rule]) if tool in ("iptables", "ip6tables") else ("iptables", [text])
        lines = [*(f"*{name}" for name in lines[0].split()[1:2] if lines[0].startswith("-t ")), *lines]
    chains = (chain for table in parse_rules(tool, lines).tables.values() for chain in table.values())
    matches = (match for chain in chains for rule in chain.rules for match in rule.unknown_matches)
    return next((match.assumed for match in matches if word.startswith(match.name)), None)
