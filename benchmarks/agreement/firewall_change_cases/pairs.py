"""Pairs of rule sets, with the kernel's verdict on the change from the first to the second."""

import copy
import itertools
from collections.abc import Iterator
from dataclasses import dataclass
from random import Random

from benchmarks.agreement.firewall_change_cases.edits import edit
from benchmarks.agreement.firewall_change_cases.kernel import passed_packets
from benchmarks.agreement.firewall_change_cases.packets import Packet, draw_packet
from benchmarks.agreement.firewall_change_cases.rule_sets import HOOKS, Chain, Rule, RuleSet, draw_rule_set

DROPS_MORE, REJECTED, HARMLESS = "drops more", "rejected", "drops no more"
_PER_HOOK, _PER_RULE, _PER_CHANGED_RULE = 100, 25, 250
"""The numbers of packets. The packets for a rule are likely to match it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Pair:
    """Two versions of a file. ``example`` is a packet that only the old version passes."""

    file_name: str
    old: str
    new: str
    edits: tuple[str, ...]
    verdict: str
    example: Packet | None = None


def measure_pair(seed: int, number: int) -> Pair:
    """Generate a pair whose old version loads, and send the same packets through both versions."""
    for attempt in itertools.count():
        rng = Random(f"{seed} {number} {attempt}")
        old = draw_rule_set(rng)
        new = copy.deepcopy(old, {id(rng): rng})
        edits = tuple(edit(rng, new) for _ in range(rng.choice((1, 1, 1, 2))))
        if old.text() == new.text():
            continue
        packets = list(_draw_packets(rng, old, new))
        before = passed_packets(old.loader, old.text(), packets)
        if before is not None:
            break
    after = passed_packets(new.loader, new.text(), packets)
    dropped = sorted(before - after) if after is not None else []
    return Pair(
        file_name=old.file_name,
        old=old.text(),
        new=new.text(),
        edits=edits,
        verdict=REJECTED if after is None else DROPS_MORE if dropped else HARMLESS,
        example=packets[dropped[0] - 1] if dropped else None,
    )


def _draw_packets(rng: Random, old: RuleSet, new: RuleSet) -> Iterator[Packet]:
    family = {} if old.family == "inet" else {"version": [old.version]}
    before, after = list(_rules(old)), list(_rules(new))
    for chain, rule in [*before, *(entry for entry in after if not _contains(before, entry[1]))]:
        hints = dict(family)
        for match in rule.matches:
            hints.update(match.hints)
        is_unchanged = _contains(before, rule) and _contains(after, rule)
        for _ in range(_PER_RULE if is_unchanged else _PER_CHANGED_RULE):
            yield draw_packet(rng, chain.hook if chain.hook in HOOKS else rng.choice(HOOKS), hints)
    for hook in HOOKS:
        for _ in range(_PER_HOOK):
            yield draw_packet(rng, hook, family)


def _rules(rules: RuleSet) -> Iterator[tuple[Chain, Rule]]:
    for chain in rules.chains:
        for rule in chain.rules:
            yield chain, rule


def _contains(entries: list[tuple[Chain, Rule]], rule: Rule) -> bool:
    return any(other == rule for _, other in entries)
