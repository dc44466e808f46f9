"""The hooks in which the kernel accepts a statement, a match or a target.

The kernel checks a rule against every base chain that can reach it. If one check fails, it rejects the whole
transaction, so none of the rules of an nft script or of iptables-restore are loaded.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import product

from .rules import IP_HOOKS, Chain, FirewallRule, Tables, UnmodelledEffect, loops, reachable_rules

_INCOMING = ("prerouting", "input", "forward")
_ROUTED = ("forward", "output", "postrouting")
_HOOKS = {
    **dict.fromkeys(("masquerade", "-j MASQUERADE"), ("postrouting",)),
    **dict.fromkeys(("snat", "-j SNAT"), ("input", "postrouting")),
    **dict.fromkeys(("dnat", "redirect", "-j DNAT", "-j REDIRECT"), ("prerouting", "output")),
    **dict.fromkeys(("tproxy", "-j TPROXY", "-m rpfilter"), ("prerouting",)),
    **dict.fromkeys(("synproxy", "-j SYNPROXY"), ("input", "forward")),
    **dict.fromkeys(("rt mtu", "--clamp-mss-to-pmtu"), _ROUTED),
    "reject": (*_INCOMING, "output"),
    "fwd": (),
    "-m mac": _INCOMING,
    "-m owner": ("output", "postrouting"),
}
_DOUBTFUL_HOOKS = {
    ("-m policy", "in"): _INCOMING,
    ("-m policy", "out"): _ROUTED,
    ("-m physdev", "--physdev-out"): (*_INCOMING, "postrouting"),
    ("-m physdev", "--physdev-is-out"): (*_INCOMING, "postrouting"),
    ("fib", "iif"): _INCOMING,
    ("fib", "oif"): ("prerouting",),
}
"""The hooks in which every kernel accepts a match that contains the given tokens."""
_MAX_JUMP_DEPTH = 15


def misplaced_rules(tables: Tables) -> Iterator[tuple[FirewallRule, str]]:
    """Yield each rule that is not valid in a base chain that can reach it, with the reason."""
    for chains in tables.values():
        for base in chains.values():
            if base.hook not in IP_HOOKS:
                continue
            for rule in reachable_rules(base, chains, set(), lambda _: True):
                if reason := _find_conflict(rule, base):
                    yield rule, reason


def placement_doubts(tables: Tables) -> Iterator[str]:
    """Yield the reasons why the kernel may reject the current jumps and positions of the rules."""
    yield from (f'the jump creates a loop in "{rule.text}"' for rule in loops(tables))
    yield from (f'{reason} in "{rule.text}"' for rule, reason in misplaced_rules(tables))
    for chains in tables.values():
        for base in chains.values():
            if base.hook:
                yield from _base_chain_doubts(base, chains)


def _base_chain_doubts(base: Chain, chains: dict[str, Chain]) -> Iterator[str]:
    for rule in reachable_rules(base, chains, set(), lambda _: True):
        for match, (tokens, hooks) in product(rule.unknown_matches, _DOUBTFUL_HOOKS.items()):
            if base.hook not in hooks and set(tokens) <= set(match.tokens):
                yield f'"{match.name}" may be invalid in the {base.hook} hook in "{rule.text}"'
    level = {base.name}
    for _ in range(_MAX_JUMP_DEPTH + 1):
        level = {rule.target for name in level for rule in chains[name].rules} & chains.keys()
    if level:
        yield f"the jumps from chain {base.name} are nested more than {_MAX_JUMP_DEPTH} levels deep"


def _find_conflict(rule: FirewallRule, base: Chain) -> str:
    if rule.effect is UnmodelledEffect.TRANSLATES and not base.translates:
        return "address translation requires a chain of the type nat"
    for name in _features(rule):
        if base.hook not in _HOOKS.get(name, IP_HOOKS):
            return f'"{name}" is not valid in the {base.hook} hook'
    return ""


def _features(rule: FirewallRule) -> Iterator[str]:
    yield from rule.unsupported
    if "reject" in rule.remarks:
        yield "reject"
    tokens = () if rule.unknown_action is None else rule.unknown_action.tokens
    if "--clamp-mss-to-pmtu" in tokens:
        yield "--clamp-mss-to-pmtu"
    if tokens[-2:] == ("rt", "mtu"):
        yield "rt mtu"
