"""Evaluates an access list as a firewall chain whose policy is to drop.

An entry is a pair of its conditions and whether it permits packets. Results name an entry by its position,
which starts at 1. Position 0 is the implicit deny. Each function may raise TooComplexError.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from _mcast.net.protocols.firewall.conditions import Field, RangeCondition
from _mcast.net.protocols.firewall.packet_sets import PacketSets
from _mcast.net.protocols.firewall.rules import Chain, FirewallRule, RuleAction
from _mcast.net.protocols.firewall.set_matching import Matcher
from _mcast.net.protocols.firewall.set_walk import SetWalk, changed_packets

_Entries = Sequence[tuple[tuple[RangeCondition, ...], bool]]
_Ranges = Mapping[Field, tuple[int, int]]


def _chain(entries: _Entries) -> Chain:
    rules = [
        FirewallRule(
            text="",
            conditions=conditions,
            action=RuleAction.ACCEPT if permits else RuleAction.DROP,
            line=line,
        )
        for line, (conditions, permits) in enumerate(entries, start=1)
    ]
    return Chain(name="", accepts=False, rules=rules)


def first_matches(entries: _Entries, packets: _Ranges) -> list[int]:
    """Return the entries that are the first match for some of the packets."""
    sets = PacketSets()
    scope = sets.intersection(*(sets.where(field, [span]) for field, span in packets.items()))
    walk = SetWalk(Matcher(sets), scope)
    return [step.rule.line for step in walk.trace(walk.pass_base(_chain(entries), {}), scope)]


def new_denials(old: _Entries, new: _Entries) -> Iterator[tuple[_Ranges, int, int]]:
    """Yield packets that only the new list denies, for each pair of an old entry and a new entry."""
    sets, chains = PacketSets(), (_chain(old), _chain(new))
    matcher = Matcher(sets)
    walk = SetWalk(matcher, changed_packets(matcher, chains[0].rules, chains[1].rules, frozenset()))
    before, after = (walk.pass_base(chain, {}) for chain in chains)
    for permit in walk.trace(before, sets.difference(before.accepted, after.accepted)):
        for deny in walk.trace(after, permit.packets):
            yield sets.example(deny.packets), permit.rule.line, deny.rule.line
